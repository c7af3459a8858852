//! The values of expressions, and their conversion from and to JSON. No number passes through floating point.

use std::borrow::{Borrow, Cow};
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::fmt::{NumBuffer, Write as _};
use std::ops::Deref;
use std::rc::Rc;

use chrono::{DateTime, TimeDelta, Timelike, Utc};
use compact_str::CompactString;
use serde_json::value::RawValue;
use trivet_base::document::Number;

use super::tree::Dialect;
use crate::document::{Document, Scalar, push_text, scalar_of};
use crate::exact_number::ExactNumber;

/// Maximum depth of a value that an expression reads or returns. Each level parses its text again.
const VALUE_DEPTH_MAX: usize = 32;

/// A value. A clone shares its texts and elements.
#[derive(Clone, Debug, Default)]
pub enum Value<'a> {
    /// SQL's null: a missing field, or a calculation without a result.
    #[default]
    Unknown,
    /// The null that a document or an expression writes. It differs from `Unknown` only in the previous `Dialect`s.
    Null,
    Bool(bool),
    /// A number that is written or computed without a point.
    Int(i128),
    Decimal(ExactNumber),
    Text(SharedText<'a>),
    Bytes(Rc<[u8]>),
    Time(DateTime<Utc>),
    Duration(TimeDelta),
    Type(&'static str),
    List(Rc<[Value<'a>]>),
    Object(Rc<BTreeMap<SharedText<'a>, Value<'a>>>),
    /// A number with too many digits, or a value that is nested too deeply. Each calculation with it fails.
    Unreadable,
}

/// A text of the document or the expression, or one that was computed.
#[derive(Clone, Debug)]
pub enum SharedText<'a> {
    Borrowed(&'a str),
    Computed(Rc<str>),
}

impl<'a> Value<'a> {
    /// Converts a valid JSON text.
    pub fn from_json(raw: &'a str) -> Value<'a> {
        Value::at_depth(raw, 1)
    }

    /// Converts all fields of a document.
    pub fn from_document(document: &Document<'a>) -> Value<'a> {
        Value::object_at_depth(document, 0)
    }

    fn at_depth(raw: &'a str, depth: usize) -> Value<'a> {
        let value = match scalar_of(raw) {
            Some(Scalar::Nothing) => Some(Value::Null),
            Some(Scalar::Bool(value)) => Some(Value::Bool(value)),
            Some(Scalar::Text(text)) => Some(Value::Text(text.into())),
            Some(Scalar::Number(text)) => Value::from_number(text),
            None if depth >= VALUE_DEPTH_MAX => None,
            None if raw.starts_with('{') => {
                serde_json::from_str(raw).ok().map(|object| Value::object_at_depth(&object, depth))
            }
            None => serde_json::from_str::<Vec<&RawValue>>(raw).ok().map(|elements| {
                Value::List(elements.into_iter().map(|element| Value::at_depth(element.get(), depth + 1)).collect())
            }),
        };
        value.unwrap_or(Value::Unreadable)
    }

    fn object_at_depth(object: &Document<'a>, depth: usize) -> Value<'a> {
        let mut fields = BTreeMap::new();
        for (name, raw) in object.shared_entries() {
            fields.insert(SharedText::from(name), Value::at_depth(raw, depth + 1));
        }
        Value::Object(Rc::new(fields))
    }

    /// A text that was computed.
    pub fn computed_text(text: &str) -> Value<'a> {
        Value::Text(SharedText::Computed(text.into()))
    }

    /// Whether this is null of either kind.
    pub fn is_null(&self) -> bool {
        matches!(self, Value::Unknown | Value::Null)
    }

    /// The number, whichever form it has.
    pub fn number(&self) -> Option<Cow<'_, ExactNumber>> {
        match self {
            Value::Int(number) => Some(Cow::Owned(ExactNumber::from(*number))),
            Value::Decimal(number) => Some(Cow::Borrowed(number)),
            _ => None,
        }
    }

    /// The value where a number is needed: a decimal text becomes its number, and any other value stays.
    pub fn numeric(&self, dialect: Dialect) -> Cow<'_, Value<'a>> {
        match self {
            Value::Text(text) if dialect == Dialect::Sql && Number::in_text(text.as_bytes()).is_some() => {
                Cow::Owned(Value::from_number(text).unwrap_or(Value::Unreadable))
            }
            _ => Cow::Borrowed(self),
        }
    }

    fn from_number(text: &str) -> Option<Value<'a>> {
        text.parse().ok().map(Value::Int).or_else(|| ExactNumber::parse(text).map(Value::Decimal))
    }

    /// Whether this is a number of either form.
    pub fn is_number(&self) -> bool {
        matches!(self, Value::Int(_) | Value::Decimal(_))
    }

    /// The number, if it is whole. `7.0` is whole too.
    pub fn integer(&self) -> Option<i128> {
        match self {
            Value::Int(number) => Some(*number),
            Value::Decimal(number) => number.to_integer(),
            _ => None,
        }
    }

    /// The text, if this is one.
    pub fn text(&self) -> Option<&str> {
        if let Value::Text(text) = self { Some(text) } else { None }
    }

    /// The result of `string` for a number, a boolean, a timestamp or a duration.
    pub fn formatted(&self) -> Option<String> {
        let fraction = |nanoseconds: u32| format!(".{nanoseconds:09}").trim_end_matches(['0', '.']).to_owned();
        Some(match self {
            Value::Bool(value) => value.to_string(),
            Value::Int(number) => number.to_string(),
            Value::Decimal(number) => number.to_string(),
            // A leap second has more than a billion nanoseconds.
            Value::Time(time) => {
                format!("{}{}Z", time.format("%Y-%m-%dT%H:%M:%S"), fraction(time.nanosecond() % 1_000_000_000))
            }
            Value::Duration(length) => {
                let sign = if *length < TimeDelta::zero() { "-" } else { "" };
                let length = length.abs();
                format!("{sign}{}{}s", length.num_seconds(), fraction(length.subsec_nanos().unsigned_abs()))
            }
            _ => return None,
        })
    }

    /// The JSON text. `None` if JSON has no such value, or if the text would exceed `bytes_max`.
    pub fn to_json(&self, bytes_max: usize) -> Option<CompactString> {
        let mut json = CompactString::default();
        self.write_json(&mut json, bytes_max, 0)?;
        (json.len() <= bytes_max).then_some(json)
    }

    fn write_json(&self, json: &mut CompactString, bytes_max: usize, depth: usize) -> Option<()> {
        if json.len() > bytes_max || depth > VALUE_DEPTH_MAX {
            return None;
        }

        match self {
            Value::Unknown | Value::Null => json.push_str("null"),
            Value::Int(number) => json.push_str(number.format_into(&mut NumBuffer::new())),
            Value::Decimal(number) => write!(json, "{number}").ok()?,
            Value::Text(text) if text.len() > bytes_max => return None,
            Value::Text(text) => push_text(json, text),
            Value::Time(_) => push_text(json, &self.formatted()?),
            // Seconds sort and add up, unlike a text such as `90s`.
            Value::Duration(_) => json.push_str(self.formatted()?.trim_end_matches('s')),
            Value::List(elements) => {
                json.push('[');
                for (index, element) in elements.iter().enumerate() {
                    json.extend((index > 0).then_some(','));
                    element.write_json(json, bytes_max, depth + 1)?;
                }
                json.push(']');
            }
            Value::Object(fields) => {
                json.push('{');
                for (index, (name, value)) in fields.iter().enumerate() {
                    json.extend((index > 0).then_some(','));
                    push_text(json, name);
                    json.push(':');
                    value.write_json(json, bytes_max, depth + 1)?;
                }
                json.push('}');
            }
            _ => json.push_str(&self.formatted()?),
        }
        Some(())
    }

    /// The name of the field that this value selects in an object. The names for numbers and booleans begin with a
    /// zero byte, because `{1: 'a'}` has no field `'1'`.
    pub fn field_name(&self) -> Option<SharedText<'a>> {
        match self {
            Value::Text(name) => Some(name.clone()),
            Value::Bool(_) | Value::Int(_) | Value::Decimal(_) => {
                Some(SharedText::Computed(format!("\0{}", self.formatted()?).into()))
            }
            _ => None,
        }
    }
}

impl<'a> From<Cow<'a, str>> for SharedText<'a> {
    fn from(text: Cow<'a, str>) -> SharedText<'a> {
        match text {
            Cow::Borrowed(text) => SharedText::Borrowed(text),
            Cow::Owned(text) => SharedText::Computed(text.into()),
        }
    }
}

impl Deref for SharedText<'_> {
    type Target = str;

    fn deref(&self) -> &str {
        match self {
            SharedText::Borrowed(text) => text,
            SharedText::Computed(text) => text,
        }
    }
}

impl Borrow<str> for SharedText<'_> {
    fn borrow(&self) -> &str {
        self
    }
}

impl PartialEq for SharedText<'_> {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl Eq for SharedText<'_> {}

impl PartialOrd for SharedText<'_> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for SharedText<'_> {
    fn cmp(&self, other: &Self) -> Ordering {
        (**self).cmp(&**other)
    }
}
