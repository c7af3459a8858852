//! Parses some fields of a document, and checks the others without storing them.
//!
//! A field that `serde_json::Value` cannot hold makes a document bad, even if `where` does not use this field. All
//! builds must agree on bad documents. So the other fields pass through the same parser, with the same limits.
//! `serde::de::IgnoredAny` would accept more: any number, any depth, and half of a surrogate pair.

use std::fmt;

use serde::Deserialize;
use serde::de::{Deserializer, Error, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Value};

use crate::document::Text;

/// `serde_json::Value` gives a special meaning to field names with this prefix.
pub const RESERVED: &str = "$serde_json::";

/// Parses only the named fields of a document, and returns them as an object. If this returns `None`, the caller must
/// parse the whole document, which may still be valid.
pub fn select(document: &[u8], names: &[String]) -> Option<Value> {
    let mut parser = serde_json::Deserializer::from_str(std::str::from_utf8(document).ok()?);
    let fields = parser.deserialize_map(FieldSelection(names)).ok()?;
    parser.end().ok()?;
    Some(Value::Object(fields))
}

struct FieldSelection<'a>(&'a [String]);

impl<'de> Visitor<'de> for FieldSelection<'_> {
    type Value = Map<String, Value>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut fields = Map::new();
        while let Some(Text(name)) = map.next_key()? {
            if name.starts_with(RESERVED) {
                return Err(A::Error::custom("a field has a reserved name"));
            }
            if self.0.iter().any(|selected| *selected == name) {
                fields.insert(name.into_owned(), map.next_value()?);
            } else {
                map.next_value::<SkippedValue>()?;
            }
        }
        Ok(fields)
    }
}

/// Any value that `serde_json::Value` can hold.
struct SkippedValue;

impl<'de> Deserialize<'de> for SkippedValue {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<SkippedValue, D::Error> {
        deserializer.deserialize_any(SkippedValue)
    }
}

impl<'de> Visitor<'de> for SkippedValue {
    type Value = SkippedValue;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a value")
    }

    fn visit_unit<E>(self) -> Result<SkippedValue, E> {
        Ok(SkippedValue)
    }

    fn visit_bool<E>(self, _: bool) -> Result<SkippedValue, E> {
        Ok(SkippedValue)
    }

    fn visit_i64<E>(self, _: i64) -> Result<SkippedValue, E> {
        Ok(SkippedValue)
    }

    fn visit_u64<E>(self, _: u64) -> Result<SkippedValue, E> {
        Ok(SkippedValue)
    }

    fn visit_f64<E>(self, _: f64) -> Result<SkippedValue, E> {
        Ok(SkippedValue)
    }

    fn visit_str<E>(self, _: &str) -> Result<SkippedValue, E> {
        Ok(SkippedValue)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<SkippedValue, A::Error> {
        while items.next_element::<SkippedValue>()?.is_some() {}
        Ok(SkippedValue)
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<SkippedValue, A::Error> {
        FieldSelection(&[]).visit_map(map).map(|_| SkippedValue)
    }
}
