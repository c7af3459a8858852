//! Converts a request from ProtoJSON to protobuf in one pass, and stops at its first fault or exceeded limit.
//!
//! This file walks through objects and lists, and `prost_reflect` converts the scalars. A whole message of that library
//! would need a hundred times the memory of its text. The result is the library's encoding, with the fields in the order of
//! their numbers, because stored idempotency keys have a hash of it.

use std::collections::BTreeMap;
use std::fmt::{self, Display};

use prost::Message;
use prost::encoding::bytes::encode as encode_bytes;
use prost_reflect::{DynamicMessage, FieldDescriptor, Kind, MessageDescriptor};
use serde::de::value::MapDeserializer;
use serde::de::{self, Deserialize, DeserializeSeed, Deserializer, MapAccess, SeqAccess, Unexpected, Visitor};
use serde_json::value::RawValue;
use trivet_base::types::{Error, Limits, Result};

use super::plain_json::{BASE64_SUFFIX, Dialect, FieldContent};
use crate::service::inbound::{ElementCount, ListLimit};

/// Maximum length of a number, a flag or the name of a variant. The error for a wrong one quotes it.
const WORD_BYTES_MAX: usize = 1 << 10;

/// Converts a request of this type.
///
/// Errors: `INVALID_REQUEST`, which names the wrong field; those of [`ElementCount::add`].
pub(super) fn to_protobuf(
    message: &MessageDescriptor,
    json: &[u8],
    dialect: Dialect,
    limits: &Limits,
) -> Result<Vec<u8>> {
    let mut conversion =
        Conversion { dialect, elements: ElementCount::new(limits), exceeded: None, path: String::new() };
    let mut reader = serde_json::Deserializer::from_slice(json);
    let converted =
        reader.deserialize_any(ObjectVisitor { conversion: &mut conversion, message }).and_then(|encoded| {
            reader.end()?;
            encoded.ok_or_else(|| de::Error::invalid_type(Unexpected::Unit, &"an object"))
        });

    converted.map_err(|error| {
        let place = conversion.path.strip_prefix('.').map(|path| format!("the field `{path}`: ")).unwrap_or_default();
        let invalid = || Error::invalid(format!("the body is no {} in ProtoJSON: {place}{error}", message.full_name()));
        conversion.exceeded.unwrap_or_else(invalid)
    })
}

/// The state of one conversion. It also has the details that an error of serde cannot carry.
struct Conversion<'a> {
    dialect: Dialect,
    elements: ElementCount<'a>,
    /// The limit that has ended the conversion.
    exceeded: Option<Error>,
    /// The place of the fault. Each level puts its part in front while the error passes it.
    path: String,
}

/// Encodes the fields of a message. Returns `None` for `null`.
struct ObjectVisitor<'a, 'b> {
    conversion: &'a mut Conversion<'b>,
    message: &'a MessageDescriptor,
}

/// Encodes the elements of a repeated field.
struct ListVisitor<'a, 'b> {
    conversion: &'a mut Conversion<'b>,
    field: &'a FieldDescriptor,
    content: Option<FieldContent>,
    /// The number of elements in all lists of the field's message.
    in_message: &'a mut usize,
}

/// Encodes a singular field, or one element of a repeated one. Returns no bytes for a field that is not set.
struct ValueSeed<'a, 'b> {
    conversion: &'a mut Conversion<'b>,
    field: &'a FieldDescriptor,
    /// How to read the value, unless it is in ProtoJSON.
    content: Option<FieldContent>,
}

/// The field with this name, and its form in plain JSON if the name selects that.
fn find_field(
    message: &MessageDescriptor,
    name: &str,
    dialect: Dialect,
) -> Option<(FieldDescriptor, Option<FieldContent>)> {
    let named = |name| message.get_field_by_json_name(name).or_else(|| message.get_field_by_name(name));
    match (dialect, name.strip_suffix(BASE64_SUFFIX)) {
        (Dialect::Proto, _) => Some((named(name)?, None)),
        (Dialect::Plain, Some(name)) => Some((named(name).filter(|field| field.kind() == Kind::Bytes)?, None)),
        (Dialect::Plain, None) => named(name).map(|field| (field.clone(), FieldContent::for_field(&field))),
    }
}

impl<'de> Visitor<'de> for ObjectVisitor<'_, '_> {
    type Value = Option<Vec<u8>>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_unit<E>(self) -> Result<Self::Value, E> {
        Ok(None)
    }

    // The default would quote the whole string.
    fn visit_str<E: de::Error>(self, _: &str) -> Result<Self::Value, E> {
        Err(E::invalid_type(Unexpected::Other("string"), &self))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Self::Value, A::Error> {
        let ObjectVisitor { conversion, message } = self;
        let mut fields = BTreeMap::<u32, Vec<u8>>::new();
        let mut in_message = 0;

        while let Some(name) = entries.next_key::<String>()? {
            let Some((field, content)) = find_field(message, &name, conversion.dialect) else {
                return refuse(format_args!("unrecognized field name '{name:.64}'"));
            };
            if fields.contains_key(&field.number()) {
                return refuse(format_args!("`{name}` occurs twice"));
            }

            let encoded = match field.is_list() {
                true => entries.next_value_seed(ListVisitor {
                    conversion,
                    field: &field,
                    content,
                    in_message: &mut in_message,
                }),
                false => entries.next_value_seed(ValueSeed { conversion, field: &field, content }),
            };
            let encoded = encoded.inspect_err(|_| conversion.path.insert_str(0, &format!(".{name}")))?;
            fields.insert(field.number(), encoded);

            let is_set = |case: &FieldDescriptor| fields.get(&case.number()).is_some_and(|encoded| !encoded.is_empty());
            if let Some(oneof) = field.containing_oneof().filter(|oneof| oneof.fields().filter(is_set).count() > 1) {
                return refuse(format_args!("multiple fields provided for oneof '{}'", oneof.name()));
            }
        }
        Ok(Some(Vec::from_iter(fields.into_values()).concat()))
    }
}

impl<'de> DeserializeSeed<'de> for ListVisitor<'_, '_> {
    type Value = Vec<u8>;

    fn deserialize<D: Deserializer<'de>>(self, reader: D) -> Result<Vec<u8>, D::Error> {
        reader.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for ListVisitor<'_, '_> {
    type Value = Vec<u8>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list")
    }

    fn visit_unit<E>(self) -> Result<Vec<u8>, E> {
        Ok(Vec::new())
    }

    fn visit_str<E: de::Error>(self, _: &str) -> Result<Vec<u8>, E> {
        Err(E::invalid_type(Unexpected::Other("string"), &self))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Vec<u8>, A::Error> {
        let ListVisitor { conversion, field, content, in_message } = self;
        let limit = ListLimit::for_message(field.parent_message().full_name());

        let mut encoded = Vec::new();
        for at in 0_usize.. {
            let item = items.next_element_seed(ValueSeed { conversion, field, content });
            let Some(item) = item.inspect_err(|_| conversion.path.insert_str(0, &format!("[{at}]")))? else { break };
            encoded.extend_from_slice(&item);

            *in_message += 1;
            if let Err(error) = conversion.elements.add(limit, *in_message) {
                return refuse(conversion.exceeded.insert(error));
            }
        }
        Ok(encoded)
    }
}

impl<'de> DeserializeSeed<'de> for ValueSeed<'_, '_> {
    type Value = Vec<u8>;

    fn deserialize<D: Deserializer<'de>>(self, reader: D) -> Result<Vec<u8>, D::Error> {
        let ValueSeed { conversion, field, content } = self;
        if let Some(content) = content {
            return content.encode(field, <&RawValue>::deserialize(reader)?).or_else(refuse);
        }

        let Kind::Message(message) = field.kind() else {
            let hint =
                if field.kind() == Kind::Bytes { "; send bytes as a string in base64, or use ?plain=true" } else { "" };
            return scalar(field, <&RawValue>::deserialize(reader)?)
                .or_else(|error| refuse(format_args!("{error}{hint}")));
        };

        let mut encoded = Vec::new();
        match reader.deserialize_any(ObjectVisitor { conversion, message: &message })? {
            Some(inner) => encode_bytes(field.number(), &inner, &mut encoded),
            None if field.is_list() => return refuse("a list cannot contain null"),
            None => {}
        }
        Ok(encoded)
    }
}

/// Encodes a value that is no message, as a message with only this field.
fn scalar(field: &FieldDescriptor, json: &RawValue) -> serde_json::Result<Vec<u8>> {
    let is_text = matches!(field.kind(), Kind::String | Kind::Bytes) && json.get().starts_with('"');
    if !is_text && json.get().len() > WORD_BYTES_MAX {
        return refuse("the value has another type, or is too long");
    }

    // Through a `Value`, so that an error has no position within this value, and gets that within the body.
    let value: serde_json::Value = serde_json::from_str(json.get())?;
    let value = if field.is_list() { serde_json::Value::Array(vec![value]) } else { value };
    let object = MapDeserializer::<_, serde_json::Error>::new(std::iter::once((field.name(), value)));
    Ok(DynamicMessage::deserialize(field.parent_message().clone(), object)?.encode_to_vec())
}

fn refuse<T, E: de::Error>(why: impl Display) -> Result<T, E> {
    Err(E::custom(why))
}

#[cfg(test)]
mod tests;
