//! Converts between the JSON of the protocol and the client's types.

use std::time::Duration;

use bytes::Bytes;
use serde_json::{Value, json};
use trivet_base::types::{Action, Condition, Operation, Test, Timestamp};

/// An answer shows only the length of a longer value.
const SHOWN_BYTES_MAX: usize = 10_000;

pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is no text"))
}

pub fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

pub fn duration(value: &Value) -> Option<Duration> {
    value.as_u64().map(Duration::from_millis)
}

pub fn version(value: &Value) -> Option<Timestamp> {
    value.as_str().map(|text| Timestamp(text.parse().expect("a version")))
}

pub fn optional_bytes(value: &Value) -> Option<Bytes> {
    (!value.is_null()).then(|| bytes(value))
}

pub fn bytes(value: &Value) -> Bytes {
    if let Some(count) = value["repeat"].as_u64() {
        return vec![b'x'; count as usize].into();
    }
    match (value.get("hex"), value.get("json")) {
        (Some(digits), _) => from_hex(text(digits)),
        (_, Some(document)) => document.to_string().into(),
        _ => text(value).to_owned().into(),
    }
}

pub fn from_hex(digits: &str) -> Bytes {
    (0..digits.len()).step_by(2).map(|at| u8::from_str_radix(&digits[at..at + 2], 16).expect("hex digits")).collect()
}

pub fn to_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat()
}

pub fn show(bytes: &[u8]) -> Value {
    if bytes.len() > SHOWN_BYTES_MAX {
        return json!({ "bytes": bytes.len() });
    }
    str::from_utf8(bytes).map_or_else(|_| json!({ "hex": to_hex(bytes) }), Value::from)
}

pub fn row(key: &[u8], value: Option<&[u8]>, version: Timestamp) -> Value {
    json!({ "key": show(key), "value": value.map(show), "version": version.0.to_string() })
}

/// The condition in an object with `if_version`, `if_value` or `if_absent`.
pub fn condition(object: &Value) -> Option<Condition> {
    let test = version(&object["if_version"])
        .map(Test::Version)
        .or_else(|| optional_bytes(&object["if_value"]).map(Test::Value))
        .or_else(|| object.get("if_absent").map(|_| Test::Absent))?;
    Some(Condition { key: bytes(&object["key"]), test })
}

pub fn operation(object: &Value) -> Operation {
    let action = match (optional_bytes(&object["put"]), object["increment"].as_i64()) {
        (Some(value), _) => Action::Put { value, ttl_ms: None },
        (_, Some(delta)) => Action::Increment { delta },
        _ => Action::Delete,
    };
    Operation { key: bytes(&object["key"]), action }
}
