//! The fields that an application adds to an order, such as an address or a currency.
//!
//! They stand beside the other fields of the order's document, so a view names them like any field. Their values are
//! kept as JSON text, so numbers keep all their digits.

use std::collections::BTreeMap;
use std::fmt;

use serde::ser::{Error as _, SerializeMap};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::RawValue;
use trivet_base::types::{Error, Result};

use super::keys::{self, NAME_BYTES_MAX};

/// Maximum number of bytes of the names and values of a new order's own fields.
pub const OWN_FIELDS_BYTES_MAX: usize = 16 << 10;
/// The fields that every order has, apart from its trace.
pub(super) const FIXED: [&str; 8] =
    ["order_id", "business_key", "user_id", "status", "amount", "items", "created_ms", "updated_ms"];

/// The own fields of an order, sorted by name. Each value is a JSON text.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct OwnFields(BTreeMap<String, String>);

impl OwnFields {
    /// Parses a JSON object.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub fn parse(object: &str) -> Result<OwnFields> {
        serde_json::from_str(object).map_err(|error| {
            let (line, column) = (error.line(), error.column());
            Error::invalid(format!(
                r#"the own fields are not a JSON object (line {line}, column {column}): write {{"currency": "EUR"}}"#
            ))
        })
    }

    /// Sets a field to a text.
    pub fn with_text(mut self, name: &str, text: &str) -> OwnFields {
        self.0.insert(name.to_owned(), serde_json::Value::from(text).to_string());
        self
    }

    /// The value of a field, as JSON text.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// All names, each with its value as JSON text.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// Whether there are no fields.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn insert(&mut self, name: String, value: &RawValue) {
        self.0.insert(name, without_blanks(value.get()));
    }

    /// Whether both have the same names and values. The order of the fields in an object does not count.
    pub(super) fn has_content(&self, other: &OwnFields) -> bool {
        self.0.keys().eq(other.0.keys())
            && self
                .0
                .values()
                .zip(other.0.values())
                .all(|(a, b)| a == b || with_sorted_fields(a) == with_sorted_fields(b))
    }

    /// Rejects fields that a new order cannot have.
    pub(super) fn check(&self) -> Result<()> {
        for name in self.0.keys() {
            keys::check_text("the name of an own field", name, NAME_BYTES_MAX)?;
            if name == "trace" || FIXED.contains(&name.as_str()) {
                return Err(Error::invalid(format!("every order has the field `{name}`: give your own another name")));
            }
        }
        let bytes: usize = self.iter().map(|(name, value)| name.len() + value.len()).sum();
        if bytes > OWN_FIELDS_BYTES_MAX {
            let text = format!("the own fields have {bytes} bytes; at most {OWN_FIELDS_BYTES_MAX} are allowed");
            return Err(Error::invalid(text));
        }
        Ok(())
    }
}

/// Removes the white space outside of strings. So the layout does not make a repeated submission differ.
fn without_blanks(json: &str) -> String {
    let (mut in_string, mut escaped) = (false, false);
    let is_kept = |character: &char| {
        in_string ^= *character == '"' && !escaped;
        escaped = *character == '\\' && !escaped;
        in_string || !character.is_ascii_whitespace()
    };
    json.chars().filter(is_kept).collect()
}

/// Sorts the fields of all objects in a JSON text without blanks. It does not recurse, because the depth has no limit.
fn with_sorted_fields(json: &str) -> String {
    fn name_of(field: &str) -> Option<String> {
        serde_json::Deserializer::from_str(field).into_iter::<String>().next()?.ok()
    }
    // For each open object or list: the text up to its opening bracket, and its complete members.
    let mut open: Vec<(String, Vec<String>)> = Vec::new();
    let (mut text, mut in_string, mut escaped) = (String::new(), false, false);
    for character in json.chars() {
        in_string ^= character == '"' && !escaped;
        escaped = character == '\\' && !escaped;
        if !in_string && matches!(character, ',' | '}' | ']') {
            let Some((start, mut members)) = open.pop() else { return json.to_owned() };
            members.push(std::mem::take(&mut text));
            if character == ',' {
                open.push((start, members));
                continue;
            }
            if character == '}' {
                members.sort_by_cached_key(|field| name_of(field));
            }
            text = start;
            text.push_str(&members.join(","));
        }
        text.push(character);
        if !in_string && matches!(character, '{' | '[') {
            open.push((std::mem::take(&mut text), Vec::new()));
        }
    }
    text
}

/// Writes the fields as one JSON object.
impl fmt::Display for OwnFields {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&serde_json::to_string(self).map_err(|_| fmt::Error)?)
    }
}

impl Serialize for OwnFields {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut object = serializer.serialize_map(Some(self.0.len()))?;
        for (name, value) in self.iter() {
            object.serialize_entry(name, serde_json::from_str::<&RawValue>(value).map_err(S::Error::custom)?)?;
        }
        object.end()
    }
}

impl<'de> Deserialize<'de> for OwnFields {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<OwnFields, D::Error> {
        let raw = BTreeMap::<String, Box<RawValue>>::deserialize(deserializer)?;
        Ok(OwnFields(raw.into_iter().map(|(name, value)| (name, without_blanks(value.get()))).collect()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn own_fields_keep_their_digits_and_texts_but_not_their_layout() {
        let parsed = OwnFields::parse("{\"z\": 1.50, \"a\": {\"b\\\\\" :\n[1e400, \"c \\\" d\"]}}").expect("an object");
        assert_eq!(parsed.to_string(), r#"{"a":{"b\\":[1e400,"c \" d"]},"z":1.50}"#);
        assert_eq!(parsed.with_text("z", "x\"").get("z"), Some(r#""x\"""#));
        for wrong in ["", "[]", "1", "{", "{\"a\":}"] {
            assert!(OwnFields::parse(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn the_order_of_fields_is_not_content_but_digits_and_the_order_of_lists_are() {
        let fields = |value: &str| OwnFields::parse(&format!(r#"{{"ad":{value}}}"#)).expect("an object");
        let first = fields(r#"{"a":1.0,"b":[{"c":"},\"[","d":{}},2]}"#);
        assert!(first.has_content(&fields(r#"{"b":[{"d":{},"c":"},\"["},2],"a":1.0}"#)));
        assert!(!first.has_content(&fields(r#"{"a":1.00,"b":[{"c":"},\"[","d":{}},2]}"#)));
        assert!(!first.has_content(&fields(r#"{"a":1.0,"b":[2,{"c":"},\"[","d":{}}]}"#)));
        assert!(!first.has_content(&first.clone().with_text("more", "")));
    }

    #[test]
    fn own_fields_cannot_replace_fixed_ones_or_exceed_their_limit() {
        let check = |name: &str, bytes: usize| OwnFields::default().with_text(name, &"x".repeat(bytes)).check();
        assert_eq!(check("a", OWN_FIELDS_BYTES_MAX - 3), Ok(()));
        for (name, bytes) in [("a", OWN_FIELDS_BYTES_MAX - 2), ("", 1), ("status", 1), ("trace", 1)] {
            assert!(check(name, bytes).is_err(), "{name}");
        }
    }
}
