//! *Plain JSON*: ProtoJSON in which keys, values and operands stand as they are, without base64 or a second layer of quotes.
//!
//! Documents pass as raw text in both directions, so their numbers keep their digits.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use prost::encoding::bytes::encode as encode_bytes;
use prost_reflect::{DynamicMessage, FieldDescriptor, Kind, ReflectMessage, Value};
use serde::ser::{Error as _, Serialize, SerializeMap, Serializer};
use serde_json::value::RawValue;

/// Follows the name of a field whose bytes are not UTF-8.
pub(super) const BASE64_SUFFIX: &str = "Base64";

/// The form of the JSON of a call.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Dialect {
    Proto,
    Plain,
}

/// What a field holds, if plain JSON writes it in another way than ProtoJSON.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FieldContent {
    /// A text, which a request may also give as a number.
    Text,
    /// The value of a row or the body of a job: a document, or any text.
    Value,
    /// JSON of any type, such as the operand of a test.
    Json,
    /// The own fields of an order or an item.
    Fields,
}

impl FieldContent {
    pub(super) fn for_field(field: &FieldDescriptor) -> Option<FieldContent> {
        match (field.kind(), field.parent_message().name(), field.name()) {
            // Callers only pass these back.
            (Kind::Bytes, _, "cursor" | "page_token" | "previous_token" | "request") => None,
            (Kind::Bytes, _, "value" | "new_value" | "if_value" | "replace" | "body" | "order_by") => Some(Self::Value),
            (Kind::Bytes, ..) => Some(Self::Text),
            (Kind::String, "FieldTest", "path") => None,
            (Kind::String, "FieldTest", _) | (Kind::String, "FieldChange", "set") => Some(Self::Json),
            (Kind::String, _, "fields") if !field.is_list() => Some(Self::Fields),
            (Kind::String, ..) => Some(Self::Text),
            _ => None,
        }
    }

    /// Encodes a value of a request, as a message with only this field.
    pub(super) fn encode(self, field: &FieldDescriptor, json: &RawValue) -> Result<Vec<u8>, String> {
        let json = json.get();
        let text = match (self, json.as_bytes().first()) {
            (FieldContent::Json, _) => json.to_owned(),
            (_, Some(b'"')) => serde_json::from_str(json).map_err(|error| error.to_string())?,
            (_, Some(b'n')) if field.kind() == Kind::String && !field.is_list() => return Ok(Vec::new()),
            (_, Some(b'n')) => return Err("null is no key or value: leave the field out".into()),
            (FieldContent::Text, Some(b'{' | b'[')) => return Err("send a text or a number".into()),
            _ => json.to_owned(),
        };

        let mut encoded = Vec::new();
        if !text.is_empty() || field.supports_presence() || field.is_list() {
            encode_bytes(field.number(), &text.into_bytes(), &mut encoded);
        }
        Ok(encoded)
    }
}

/// A response, with the fields that have their default value.
pub(super) struct PlainMessage<'a>(pub(super) &'a DynamicMessage);

/// A field of a response, or one element of it.
#[derive(Clone, Copy)]
struct PlainValue<'a> {
    field: &'a FieldDescriptor,
    value: &'a Value,
    content: Option<FieldContent>,
}

impl Serialize for PlainMessage<'_> {
    fn serialize<S: Serializer>(&self, writer: S) -> Result<S::Ok, S::Error> {
        let mut object = writer.serialize_map(None)?;
        for field in self.0.descriptor().fields().filter(|it| !it.supports_presence() || self.0.has_field(it)) {
            let value = self.0.get_field(&field);
            let shown = PlainValue { field: &field, value: &value, content: FieldContent::for_field(&field) };

            if shown.content.is_some() && is_binary(&value) {
                let name = format!("{}{BASE64_SUFFIX}", field.json_name());
                object.serialize_entry(&name, &PlainValue { content: None, ..shown })?;
            } else {
                object.serialize_entry(field.json_name(), &shown)?;
            }
        }
        object.end()
    }
}

fn is_binary(value: &Value) -> bool {
    match value {
        Value::Bytes(bytes) => str::from_utf8(bytes).is_err(),
        Value::List(values) => values.iter().any(is_binary),
        _ => false,
    }
}

impl PlainValue<'_> {
    fn serialize_text<S: Serializer>(&self, text: &str, writer: S) -> Result<S::Ok, S::Error> {
        let may_embed = match self.content {
            Some(FieldContent::Fields) if text.is_empty() => return writer.serialize_map(Some(0))?.end(),
            Some(FieldContent::Json | FieldContent::Fields) => true,
            Some(FieldContent::Value) => text.trim_start().starts_with(['{', '[']),
            _ => false,
        };
        match may_embed.then(|| serde_json::from_str::<&RawValue>(text)) {
            Some(Ok(document)) => document.serialize(writer),
            _ => writer.serialize_str(text),
        }
    }
}

impl Serialize for PlainValue<'_> {
    fn serialize<S: Serializer>(&self, writer: S) -> Result<S::Ok, S::Error> {
        match self.value {
            Value::Message(message) => PlainMessage(message).serialize(writer),
            Value::List(values) => writer.collect_seq(values.iter().map(|value| PlainValue { value, ..*self })),
            Value::Map(_) => Err(S::Error::custom("the public messages have no maps")),
            Value::String(text) => self.serialize_text(text, writer),
            Value::Bytes(bytes) => match self.content.and_then(|_| str::from_utf8(bytes).ok()) {
                Some(text) => self.serialize_text(text, writer),
                None => writer.serialize_str(&STANDARD.encode(bytes)),
            },
            Value::EnumNumber(number) => match self.field.kind().as_enum().and_then(|kind| kind.get_value(*number)) {
                Some(variant) => writer.serialize_str(variant.name()),
                None => number.serialize(writer),
            },
            Value::I64(number) => writer.collect_str(number),
            Value::U64(number) => writer.collect_str(number),
            Value::I32(number) => number.serialize(writer),
            Value::U32(number) => number.serialize(writer),
            Value::F32(number) => number.serialize(writer),
            Value::F64(number) => number.serialize(writer),
            Value::Bool(flag) => flag.serialize(writer),
        }
    }
}
