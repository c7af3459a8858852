//! The values of computed fields: converts between JSON texts and CEL values without floating point.
//!
//! A whole number of 64 bits is always an `int` or a `uint`, however it was written or computed. So CEL's own equality
//! and indexes work. Every other number is an [`ExactNumber`].

use std::any::Any;
use std::collections::HashMap;

use cel::common::types::{CelBool, CelInt, CelList, CelMap, CelMapKey, CelNull, CelString, CelUInt, Type};
use cel::common::value::{StaticVal, Val};
use serde_json::value::RawValue;

use crate::document::{Document, Scalar, push_text, scalar_of};
use crate::exact_number::ExactNumber;

/// Maximum depth of a value that an expression reads. Each level parses its text again.
const VALUE_DEPTH_MAX: usize = 32;

impl Val for ExactNumber {
    fn get_type(&self) -> &Type {
        Self::cel_type()
    }

    fn cel_type() -> &'static Type {
        static TYPE: Type = Type::new_unspecified_type("decimal");
        &TYPE
    }

    fn equals(&self, other: &dyn Val) -> bool {
        other.downcast_ref::<ExactNumber>() == Some(self)
    }

    fn clone_as_boxed<'v>(&self) -> Box<dyn Val + 'v>
    where
        Self: 'v,
    {
        Box::new(self.clone())
    }

    fn as_any(&self) -> Option<&dyn Any> {
        Some(self)
    }
}

impl StaticVal for ExactNumber {}

/// The number in a value, if it holds one.
pub fn number_of(value: &dyn Val) -> Option<ExactNumber> {
    let signed = value.downcast_ref::<CelInt>().map(|number| i128::from(*number.inner()));
    let integer = signed.or_else(|| value.downcast_ref::<CelUInt>().map(|number| i128::from(*number.inner())));
    integer.map(ExactNumber::from).or_else(|| value.downcast_ref::<ExactNumber>().cloned())
}

/// The value that holds a number.
pub fn value_of_number(number: ExactNumber) -> Box<dyn Val> {
    match number.to_integer().map(|integer| (i64::try_from(integer), u64::try_from(integer))) {
        Some((Ok(signed), _)) => Box::new(CelInt::from(signed)),
        Some((_, Ok(unsigned))) => Box::new(CelUInt::from(unsigned)),
        _ => Box::new(number),
    }
}

/// Converts the `selected` fields of an object at this depth, or all of them.
pub fn value_of_object(object: &Document<'_>, selected: Option<&[String]>, depth: usize) -> Option<Box<dyn Val>> {
    let mut fields: HashMap<CelMapKey<'static>, Box<dyn Val>> = HashMap::new();
    for (name, raw) in object.entries() {
        if selected.is_none_or(|selected| selected.iter().any(|wanted| wanted == name)) {
            fields.insert(name.to_owned().into(), value_of_json(raw, depth + 1)?);
        }
    }
    Some(Box::new(CelMap::from(fields)))
}

/// Converts a JSON text at this depth. `None` if a number has too many digits, or if the value is too deep.
pub fn value_of_json(raw: &str, depth: usize) -> Option<Box<dyn Val>> {
    match scalar_of(raw) {
        Some(Scalar::Nothing) => Some(Box::new(CelNull)),
        Some(Scalar::Bool(value)) => Some(Box::new(CelBool::from(value))),
        Some(Scalar::Text(text)) => Some(Box::new(CelString::from(text.into_owned()))),
        Some(Scalar::Number(text)) => match text.parse::<i64>() {
            Ok(integer) => Some(Box::new(CelInt::from(integer))),
            Err(_) => ExactNumber::parse(text).map(value_of_number),
        },
        None if depth >= VALUE_DEPTH_MAX => None,
        None if raw.starts_with('{') => value_of_object(&serde_json::from_str(raw).ok()?, None, depth),
        None => {
            let items: Vec<&RawValue> = serde_json::from_str(raw).ok()?;
            let items: Option<Vec<_>> = items.into_iter().map(|item| value_of_json(item.get(), depth + 1)).collect();
            Some(Box::new(CelList::from(items?)))
        }
    }
}

/// The JSON of a text, a number, true, false or null. `None` for other values.
pub fn json_of(value: &dyn Val) -> Option<String> {
    if let Some(text) = value.downcast_ref::<CelString>() {
        let mut json = String::new();
        push_text(&mut json, text.inner());
        return Some(json);
    }
    if let Some(holds) = value.downcast_ref::<CelBool>() {
        return Some(holds.inner().to_string());
    }
    if value.downcast_ref::<CelNull>().is_some() {
        return Some("null".to_owned());
    }
    number_of(value).map(|number| number.to_string())
}
