//! Splits JSON objects into fields. Values stay text, so numbers keep all digits.

use std::fmt;

use serde::de::{Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

/// The fields of an object in their order, each with the JSON of its value.
#[derive(Default)]
pub struct Object<'a>(pub Vec<(String, &'a str)>);

impl<'a> Object<'a> {
    /// `None` if the text is not one JSON object.
    pub fn parse(json: &'a str) -> Option<Object<'a>> {
        let mut parser = serde_json::Deserializer::from_str(json);
        parser.deserialize_map(Object::default()).ok().filter(|_| parser.end().is_ok())
    }

    /// Each field's name and JSON, in the order of the text.
    pub fn fields(&self) -> impl Iterator<Item = &(String, &'a str)> {
        self.0.iter()
    }

    /// The JSON of a field.
    pub fn get(&self, name: &str) -> Option<&'a str> {
        self.0.iter().rfind(|(field, _)| field == name).map(|(_, json)| *json)
    }

    /// The schema and the payload, if this is the wrapper of Kafka Connect.
    pub fn unwrapped(&self) -> Option<(&'a str, &'a str)> {
        let schema = self.get("schema").filter(|_| self.0.len() == 2)?;
        let is_schema = schema == "null" || (schema.starts_with('{') && schema.contains("\"type\""));
        is_schema.then_some((schema, self.get("payload")?))
    }
}

impl<'a> Visitor<'a> for Object<'a> {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'a>>(mut self, mut map: A) -> Result<Self, A::Error> {
        while let Some((name, value)) = map.next_entry::<String, &RawValue>()? {
            self.0.push((name, value.get()));
        }
        Ok(self)
    }
}

/// The content of a JSON string.
pub fn text(json: &str) -> Option<String> {
    serde_json::from_str(json).ok()
}
