//! The rules of the formats `json` and `debezium`.
//!
//! The key and the value of a record may each have the wrapper of Kafka Connect. A record that a link has written is a
//! row of a table, so it has no wrapper and no placeholder, whatever it looks like.

use std::sync::Arc;

use bytes::Bytes;
use trivet_base::types::{Link, TopicFormat};

use super::mapping::{Fields, Mapping, RecordKey, key_text};
use super::object::{Object, text};
use super::schema::{Encoding, LastSchema};
use crate::context::Failure;
use crate::kafka::message::Message;
use crate::source::{EventKind, SourceKey, SourceRow};

/// Decodes the records of one link.
#[derive(Clone)]
pub struct Decoder {
    /// Whether `to.key` has given a row another key than a tombstone of its record would get. From then on, a plain key
    /// names no row, because the topic may have the id of a user where the template expects that of an order.
    pub keys_differ: bool,
    mapping: Mapping,
    key_schema: LastSchema,
    value_schema: LastSchema,
}

/// The key or the value of a record, without its wrapper.
struct Part<'a> {
    json: &'a str,
    object: Option<Object<'a>>,
    /// The encoding that the wrapper describes.
    schema: Option<Arc<Encoding>>,
}

impl<'a> Part<'a> {
    fn parse(bytes: Option<&'a [u8]>, may_be_wrapped: bool, last: &mut LastSchema) -> Part<'a> {
        let json = bytes.and_then(|bytes| str::from_utf8(bytes).ok()).unwrap_or_default();
        let parse = |json: &'a str| if json.trim_start().starts_with('{') { Object::parse(json) } else { None };
        let object = parse(json);
        match object.as_ref().filter(|_| may_be_wrapped).and_then(Object::unwrapped) {
            Some((schema, json)) => Part { json, object: parse(json), schema: Some(last.parse(schema)) },
            None => Part { json, object, schema: None },
        }
    }

    fn encoding(&self) -> &Encoding {
        self.schema.as_deref().unwrap_or(&Encoding::Plain)
    }
}

impl Decoder {
    /// The decoder of a link. Stops the link if its definition is invalid.
    pub fn new(link: &Link) -> Result<Decoder, Failure> {
        let (mapping, schema) = (Mapping::new(link).map_err(Failure::stop)?, LastSchema::default());
        Ok(Decoder { keys_differ: false, mapping, key_schema: schema.clone(), value_schema: schema })
    }

    /// The effect of a record.
    pub fn decode(&mut self, message: &Message<'_>) -> Result<EventKind, Failure> {
        let is_foreign = message.stamp.is_none();
        let key = Part::parse(message.key, is_foreign, &mut self.key_schema);
        let value = Part::parse(message.value, is_foreign, &mut self.value_schema);
        let is_debezium = self.mapping.link.from.format == Some(TopicFormat::Debezium);
        let key = record_key(message, &key, is_debezium || self.mapping.link.to.key.is_some());
        if message.value.is_none() || (is_foreign && value.json.trim() == "null") {
            return Ok(if is_debezium { EventKind::Passed } else { deletion(message, self.key_alone(&key)) });
        }
        let Some(object) = &value.object else {
            return Ok(self.bad(message, &key, "the value is not a JSON object: write it with a JSON serializer"));
        };
        let fields = Fields(object, value.encoding());
        if is_debezium {
            return self.envelope(message, &key, fields);
        }
        Ok(changed(None, Some(self.row(message, &key, value.json, fields))))
    }

    fn envelope(
        &mut self,
        message: &Message<'_>,
        key: &RecordKey<'_>,
        value: Fields<'_>,
    ) -> Result<EventKind, Failure> {
        let Fields(envelope, schema) = value;
        let operation = envelope.get("op").and_then(text).unwrap_or_default();
        match operation.as_str() {
            "c" | "r" | "u" | "d" => {}
            "m" => return Ok(EventKind::Passed),
            "t" => {
                return Err(Failure::stop(format!(
                    "the source table was truncated at {}: remove the topic's records up to that event with \
                     kafka-delete-records, drop the link, truncate the table {}, and create the link again",
                    place(message),
                    self.mapping.link.to.table
                )));
            }
            _ => {
                return Ok(self.bad(message, key, "the value has no known `op`: use format = \"json\" for plain rows"));
            }
        }
        if *schema == Encoding::Plain && self.mapping.link.from.types.is_empty() {
            return Err(Failure::stop(format!(
                "the record at {} has no schema, so decimals and times cannot be recognised: create the link again \
                 with their types in `from.types`, or with one column as \"plain\" if the table has none",
                place(message)
            )));
        }
        let old = match envelope.get("before").and_then(Object::parse) {
            Some(before) => self.mapping.key_of_row(key, Fields(&before, schema.field("before"))),
            None => self.key_alone(key),
        };
        let old = old.map_err(|why| format!("the old key is unknown, as without REPLICA IDENTITY FULL: {why}"));
        if operation == "d" {
            return Ok(deletion(message, old));
        }
        let Some((json, after)) = envelope.get("after").and_then(|json| Some((json, Object::parse(json)?))) else {
            return Ok(self.bad(message, key, "the field `after` is not an object"));
        };
        let mut new = self.row(message, key, json, Fields(&after, schema.field("after")));
        // A row whose old image has no valid key was never stored. Without that image, it may remain under its old key.
        if let (Err(why), "u", None | Some("null")) = (&old, operation.as_str(), envelope.get("before")) {
            new.value = Err(why.clone());
        }
        Ok(changed(old.ok().filter(|_| operation == "u"), Some(new)))
    }

    fn row(&mut self, message: &Message<'_>, key: &RecordKey<'_>, json: &str, row: Fields<'_>) -> SourceRow {
        let built = match self.mapping.key_of_row(key, row) {
            Ok(built) => built,
            Err(why) => return letter(message, self.key_alone(key).ok(), why),
        };
        self.keys_differ |= matches!(key, RecordKey::Plain(_)) && self.key_alone(key).as_ref() != Ok(&built);
        let kept = if message.stamp.is_none() { self.mapping.kept(row) } else { Vec::new() };
        SourceRow { key: SourceKey::Valid(built), value: self.mapping.document(json, row, !kept.is_empty()), kept }
    }

    /// The key of a record that has no usable row.
    fn key_alone(&self, key: &RecordKey<'_>) -> Result<Bytes, String> {
        if self.keys_differ && matches!(key, RecordKey::Plain(_)) {
            return Err("the keys of this topic differ from `to.key`, so the record names no row: use JSON objects \
                        with the fields of `to.key` as keys, or remove `to.key`"
                .into());
        }
        self.mapping.key_of_record(key)
    }

    fn bad(&self, message: &Message<'_>, key: &RecordKey<'_>, why: &str) -> EventKind {
        changed(None, Some(letter(message, self.key_alone(key).ok(), why.into())))
    }
}

fn record_key<'a>(message: &Message<'_>, key: &'a Part<'a>, may_be_json: bool) -> RecordKey<'a> {
    let raw = || message.key.map(Bytes::copy_from_slice);
    let plain = match (&key.object, &key.schema) {
        (_, None) if !may_be_json => raw(),
        (Some(object), _) => return RecordKey::Fields(Fields(object, key.encoding())),
        (None, Some(encoding)) => key_text(key.json, encoding).map(Bytes::from),
        (None, None) => text(key.json).map(Bytes::from).or_else(raw),
    };
    plain.filter(|bytes| !bytes.is_empty()).map_or(RecordKey::Absent, RecordKey::Plain)
}

fn changed(old: Option<Bytes>, new: Option<SourceRow>) -> EventKind {
    EventKind::Changed { table: 0, old: old.map(SourceKey::Valid), new }
}

fn deletion(message: &Message<'_>, key: Result<Bytes, String>) -> EventKind {
    key.map_or_else(|why| changed(None, Some(letter(message, None, why))), |key| changed(Some(key), None))
}

fn letter(message: &Message<'_>, key: Option<Bytes>, why: String) -> SourceRow {
    let key = key.map_or_else(|| SourceKey::Missing(place(message)), SourceKey::Valid);
    SourceRow { key, value: Err(why), kept: Vec::new() }
}

fn place(message: &Message<'_>) -> String {
    format!("partition {} offset {}", message.partition, message.offset)
}
