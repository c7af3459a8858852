//! The rules that the formats share, and those of `json`.
//!
//! The key and the value of a record may each have the wrapper of Kafka Connect. A record that a link has written is a
//! row of a table, so it has no wrapper and no placeholder, whatever it looks like.

use std::sync::Arc;

use bytes::Bytes;
use trivet_base::types::TopicFormat;

use super::envelope::{Envelope, without_excluded};
use super::history::DebeziumHistory;
use super::mapping::{Fields, RecordKey, RecordMapping, key_text};
use super::object::{Object, text};
use super::schema::{ConnectSchema, Encoding, LastSchema};
use super::warnings::{Warning, Warnings};
use crate::context::{Context, Failure};
use crate::kafka::message::TopicMessage;
use crate::source::{EventKind, SourceKey, SourceRow};

/// Decodes the records of one link.
#[derive(Clone)]
pub struct RecordDecoder {
    /// Whether `to.key` has given a row another key than a tombstone of its record would get. From then on, a plain key
    /// names no row, because the topic may have the id of a user where the template expects that of an order.
    pub keys_differ: bool,
    /// The number of partitions of the topic.
    pub partitions: usize,
    /// The warnings about the records so far.
    pub warnings: Warnings,
    pub(super) is_check: bool,
    pub(super) mapping: RecordMapping,
    pub(super) history: DebeziumHistory,
    key_schema: LastSchema,
    value_schema: LastSchema,
}

/// The key or the value of a record, without its wrapper.
struct RecordPart<'a> {
    json: &'a str,
    object: Option<Object<'a>>,
    /// The schema in the wrapper.
    schema: Option<Arc<ConnectSchema>>,
}

impl<'a> RecordPart<'a> {
    fn parse(bytes: Option<&'a [u8]>, may_be_wrapped: bool, last: &mut LastSchema) -> RecordPart<'a> {
        let json = bytes.and_then(|bytes| str::from_utf8(bytes).ok()).unwrap_or_default();
        let parse = |json: &'a str| if json.trim_start().starts_with('{') { Object::parse(json) } else { None };
        let object = parse(json);
        match object.as_ref().filter(|_| may_be_wrapped).and_then(Object::unwrapped) {
            Some((schema, json)) => RecordPart { json, object: parse(json), schema: Some(last.parse(schema)) },
            None => RecordPart { json, object, schema: None },
        }
    }

    fn encoding(&self) -> &Encoding {
        self.schema.as_deref().map_or(&Encoding::Plain, |schema| &schema.encoding)
    }
}

impl RecordDecoder {
    /// The decoder of a link. Stops the link if its definition is invalid.
    pub fn new(context: &Context) -> Result<RecordDecoder, Failure> {
        Ok(RecordDecoder {
            keys_differ: false,
            partitions: 0,
            warnings: Warnings::new(context.notes.clone()),
            is_check: context.is_check(),
            mapping: RecordMapping::new(&context.link).map_err(Failure::stop)?,
            history: DebeziumHistory::default(),
            key_schema: LastSchema::default(),
            value_schema: LastSchema::default(),
        })
    }

    /// The effect of a record.
    pub fn decode(&mut self, message: &TopicMessage<'_>) -> Result<EventKind, Failure> {
        let is_foreign = message.stamp.is_none();
        let key = RecordPart::parse(message.key, is_foreign, &mut self.key_schema);
        let value = RecordPart::parse(message.value, is_foreign, &mut self.value_schema);
        let is_debezium = self.mapping.link.from.format == Some(TopicFormat::Debezium);
        let key = record_key(message, &key, is_debezium || self.mapping.link.to.key.is_some());

        if message.value.is_none() || (is_foreign && value.json.trim() == "null") {
            return Ok(if is_debezium {
                self.tombstone(message, &key)
            } else {
                deletion(message, self.key_alone(&key))
            });
        }

        let Some(object) = &value.object else {
            return Ok(self.bad(message, &key, "the value is not a JSON object: write it with a JSON serializer"));
        };
        if is_debezium {
            return self.event(message, &key, object, value.schema.as_deref().unwrap_or(&ConnectSchema::default()));
        }
        let fields = Fields { object, encoding: value.encoding() };
        Ok(changed(None, Some(self.plain_row(message, &key, value.json, fields))))
    }

    /// Reads the last record that an earlier start has applied, because the next one may depend on it.
    pub fn recall(&mut self, message: &TopicMessage<'_>) {
        let keys_differ = self.keys_differ;
        // The record has had its effect, and the cursor has its consequences for keys.
        let _ = self.decode(message);
        self.keys_differ = keys_differ;
    }

    /// The row of a record in the format `json`.
    fn plain_row(&mut self, message: &TopicMessage<'_>, key: &RecordKey<'_>, json: &str, row: Fields<'_>) -> SourceRow {
        let Some(envelope) = Envelope::recognise(row.object) else { return self.row(message, key, json, row) };
        if self.is_check || self.mapping.link.from.format.is_none() {
            self.warnings.add(Warning::Envelope(envelope));
        }

        let Some(json) = without_excluded(json, &self.mapping.link) else { return self.row(message, key, json, row) };
        match Object::parse(&json) {
            Some(object) => self.row(message, key, &json, Fields { object: &object, encoding: row.encoding }),
            None => {
                letter(message, self.key_alone(key).ok(), "the event is invalid without its excluded fields".into())
            }
        }
    }

    /// The key and the document of a row.
    pub(super) fn row(
        &mut self,
        message: &TopicMessage<'_>,
        key: &RecordKey<'_>,
        json: &str,
        row: Fields<'_>,
    ) -> SourceRow {
        let built = match self.mapping.key_of_row(key, row) {
            Ok(built) => built,
            Err(why) => return letter(message, self.key_alone(key).ok(), why),
        };
        self.compare_keys(key, &built);

        let kept = if message.stamp.is_none() { self.mapping.kept(row) } else { Vec::new() };
        let document = self.mapping.document(json, row, !kept.is_empty());
        if let Some(field) = document.as_ref().ok().and_then(|(_, unconverted)| unconverted.first()) {
            self.warnings.add(Warning::Unconverted { field, message });
        }
        let value = document.map(|(bytes, _)| bytes);
        SourceRow { key: SourceKey::Valid(built), value, kept }
    }

    /// Notes whether the key of a row differs from the one that a tombstone of its record would get.
    pub(super) fn compare_keys(&mut self, key: &RecordKey<'_>, of_row: &Bytes) {
        self.keys_differ |= matches!(key, RecordKey::Plain(_)) && self.key_alone(key).as_ref() != Ok(of_row);
    }

    /// The key of a record that has no usable row.
    pub(super) fn key_alone(&self, key: &RecordKey<'_>) -> Result<Bytes, String> {
        if self.keys_differ && matches!(key, RecordKey::Plain(_)) {
            return Err("the keys of this topic differ from `to.key`, so the record names no row: use JSON objects \
                        with the fields of `to.key` as keys, or remove `to.key`"
                .into());
        }
        self.mapping.key_of_record(key)
    }

    pub(super) fn bad(&self, message: &TopicMessage<'_>, key: &RecordKey<'_>, why: &str) -> EventKind {
        changed(None, Some(letter(message, self.key_alone(key).ok(), why.into())))
    }
}

fn record_key<'a>(message: &TopicMessage<'_>, key: &'a RecordPart<'a>, may_be_json: bool) -> RecordKey<'a> {
    let raw = || message.key.map(Bytes::copy_from_slice);
    let plain = match (&key.object, &key.schema) {
        (_, None) if !may_be_json => raw(),
        (Some(object), _) => return RecordKey::Fields(Fields { object, encoding: key.encoding() }),
        (None, Some(schema)) => key_text(key.json, &schema.encoding).map(Bytes::from),
        (None, None) => text(key.json).map(Bytes::from).or_else(raw),
    };
    plain.filter(|bytes| !bytes.is_empty()).map_or(RecordKey::Absent, RecordKey::Plain)
}

pub(super) fn changed(old: Option<Bytes>, new: Option<SourceRow>) -> EventKind {
    EventKind::Changed { table: 0, old: old.map(SourceKey::Valid), new }
}

pub(super) fn deletion(message: &TopicMessage<'_>, key: Result<Bytes, String>) -> EventKind {
    key.map_or_else(|why| changed(None, Some(letter(message, None, why))), |key| changed(Some(key), None))
}

pub(super) fn letter(message: &TopicMessage<'_>, key: Option<Bytes>, why: String) -> SourceRow {
    let key = key.map_or_else(|| SourceKey::Missing(place(message)), SourceKey::Valid);
    SourceRow { key, value: Err(why), kept: Vec::new() }
}

pub(super) fn place(message: &TopicMessage<'_>) -> String {
    format!("partition {} offset {}", message.partition, message.offset)
}
