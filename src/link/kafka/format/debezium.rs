//! The rules of the format `debezium`.
//!
//! A deletion is an event `d` and then a tombstone, and compaction can leave only the tombstone. Without `REPLICA IDENTITY
//! FULL`, an update of PostgreSQL has no old row. That of a deletion then has the primary key, and *fillers* in all other
//! columns: null, the default, or the zero of the type.

use bytes::Bytes;
use serde_json::Value;

use super::decoder::{RecordDecoder, changed, deletion, letter, place};
use super::envelope::Envelope;
use super::mapping::{Fields, RecordKey};
use super::object::{Object, text};
use super::schema::{ConnectSchema, Encoding};
use super::warnings::{LastingWarning, Warning};
use crate::context::Failure;
use crate::kafka::message::TopicMessage;
use crate::source::{EventKind, FieldTexts, SourceKey, VagueDeletion};

/// Debezium adds fields with this prefix to the keys of merged tables. No row has them.
const ADDED_PREFIX: &str = "__dbz__";

impl RecordDecoder {
    /// The effect of a tombstone.
    pub(super) fn tombstone(&mut self, message: &TopicMessage<'_>, key: &RecordKey<'_>) -> EventKind {
        let follows_deletion = self.history.note(key, false);
        match self.key_alone(key) {
            Ok(key) if self.mapping.may_give(&key) => changed(Some(key), None),
            // A compacted topic accepts no record without a key, so such a tombstone has lost no event.
            _ if follows_deletion || matches!(key, RecordKey::Absent) => EventKind::Passed,
            // Without a template, no row was stored under an unusable key.
            _ if self.mapping.link.to.key.is_none() => EventKind::Passed,
            _ => {
                let why = "only the tombstone of a deletion is left, and its key identifies no single row, so that row \
                           may remain: use only the fields of the record's key in `to.key`";
                self.vague_deletion(message, key, None, why)
            }
        }
    }

    /// A deletion whose row the runner searches by the fields of the record's key, unless it has the `probable` key.
    fn vague_deletion(
        &mut self,
        message: &TopicMessage<'_>,
        key: &RecordKey<'_>,
        probable: Option<Bytes>,
        why: &str,
    ) -> EventKind {
        let mut fields = self.key_fields(key).unwrap_or_default();
        let count = fields.len();
        fields.retain(|name, _| !name.starts_with(ADDED_PREFIX) && !self.mapping.link.excludes(name));

        if fields.is_empty() {
            self.warnings.keep(LastingWarning::UnnamedRow);
            return probable.map_or(EventKind::Passed, |key| changed(Some(key), None));
        }
        EventKind::VaguelyDeleted(Box::new(VagueDeletion {
            deletes_match: probable.is_none() && fields.len() == count,
            probable_key: probable.map(SourceKey::Valid),
            fields,
            letter: letter(message, None, why.into()),
        }))
    }

    /// The fields of the row that a record's key shows.
    fn key_fields(&self, key: &RecordKey<'_>) -> Option<FieldTexts> {
        match (key, self.history.key_columns.as_deref()) {
            (RecordKey::Fields(fields), _) => {
                let names = fields.object.fields().map(|(name, _)| name);
                names.map(|name| Some((name.clone(), self.mapping.key_field(*fields, name).ok()?.into()))).collect()
            }
            (RecordKey::Plain(value), Some([name])) => {
                Some([(name.clone(), str::from_utf8(value).ok()?.into())].into())
            }
            _ => None,
        }
    }

    /// The effect of a record with a value.
    pub(super) fn event(
        &mut self,
        message: &TopicMessage<'_>,
        key: &RecordKey<'_>,
        event: &Object<'_>,
        schema: &ConnectSchema,
    ) -> Result<EventKind, Failure> {
        let operation = event.get("op").and_then(text).unwrap_or_default();
        self.history.note(key, operation == "d");
        match operation.as_str() {
            "c" | "r" | "u" | "d" => {}
            "m" => return Ok(EventKind::Passed),
            "t" => return self.truncation(message, event),
            _ if Envelope::recognise(event) == Some(Envelope::Unsupported) => {
                let why =
                    "links cannot apply the events of Canal or Maxwell: link the database itself, or use Debezium";
                return Ok(self.bad(message, key, why));
            }
            _ => {
                return Ok(self.bad(message, key, "the value has no known `op`: use format = \"json\" for plain rows"));
            }
        }

        if schema.encoding == Encoding::Plain && self.mapping.link.from.types.is_empty() {
            return Err(Failure::stop(format!(
                "the record at {} has no schema, so decimals and times cannot be recognised: declare their types in \
                 `from.types`, or one column as \"plain\" if the table has none, and run `trivet link alter`",
                place(message)
            )));
        }
        if self.is_check
            && let RecordKey::Fields(fields) = key
            && let Some(field) = self.mapping.fields_outside(fields.object).next()
        {
            self.warnings.add(Warning::FieldOutsideKey(field));
        }

        let before = event.get("before").and_then(Object::parse);
        let before = before.as_ref().map(|before| Fields { object: before, encoding: schema.encoding.field("before") });
        if operation == "d" {
            return Ok(self.deleted(message, key, before, event, schema));
        }

        let Some((json, after)) = event.get("after").and_then(|json| Some((json, Object::parse(json)?))) else {
            return Ok(self.bad(message, key, "the field `after` is not an object"));
        };
        let after = Fields { object: &after, encoding: schema.encoding.field("after") };
        let mut new = self.row(message, key, json, after);
        self.history.note_key_columns(key, after, &self.mapping);
        if operation != "u" {
            // An update of the primary key is a deletion and an insertion at the same position.
            let deleted_at = self.history.partial_deletion.take().filter(|_| !self.history.has_old_rows);
            if deleted_at.is_some() && deleted_at == log_position(event) {
                self.warn_of_nulls(after, schema);
            }
            return Ok(changed(None, Some(new)));
        }

        let old = self.old_key(key, before);
        self.history.has_old_rows = before.is_some();
        if before.is_none() {
            self.warn_of_nulls(after, schema);
            // The row may remain under its old key. A row whose old image has no valid key was never stored.
            if let Err(why) = &old {
                new.value = Err(why.clone());
            }
        }
        Ok(changed(old.ok(), Some(new)))
    }

    /// Warns if a null in an update without an old row may stand for an unchanged value. PostgreSQL's log omits such a value
    /// if it is stored outside its row. For numbers, bits and many arrays, Debezium then sends the same null as for NULL.
    fn warn_of_nulls(&mut self, row: Fields<'_>, schema: &ConnectSchema) {
        let is_doubtful = |name: &str| match schema.encoding {
            Encoding::Plain => self.mapping.encoding(row, name).may_lack_placeholder(),
            _ => schema.columns.get(name).is_some_and(|column| column.may_lack_placeholder),
        };
        let mut nulls = row.object.fields().filter(|(_, json)| *json == "null");
        if nulls.any(|(name, _)| !self.mapping.link.excludes(name) && is_doubtful(name)) {
            self.warnings.keep(LastingWarning::DoubtfulNull);
        }
    }

    /// The effect of the event `d`.
    fn deleted(
        &mut self,
        message: &TopicMessage<'_>,
        key: &RecordKey<'_>,
        before: Option<Fields<'_>>,
        event: &Object<'_>,
        schema: &ConnectSchema,
    ) -> EventKind {
        let partial = before.filter(|row| !is_whole(*row, event, schema));
        self.history.partial_deletion = partial.and_then(|_| log_position(event));

        let old = self.old_key(key, before);
        let Ok(old) = old else { return deletion(message, old) };
        self.compare_keys(key, &old);
        if self.key_alone(key).is_ok() || !partial.is_some_and(|row| self.may_have_filler(key, row, event, schema)) {
            return changed(Some(old), None);
        }

        if let Some(row) = before {
            self.history.note_key_columns(key, row, &self.mapping);
        }
        let why = "the deletion names no stored row, so its row may remain: PostgreSQL needs REPLICA IDENTITY FULL \
                   for the fields of `to.key` that the record's key lacks";
        self.vague_deletion(message, key, Some(old), why)
    }

    /// The key of a row before its update or deletion.
    fn old_key(&self, key: &RecordKey<'_>, before: Option<Fields<'_>>) -> Result<Bytes, String> {
        let old = before.map_or_else(|| self.key_alone(key), |before| self.mapping.key_of_row(key, before));
        old.map_err(|why| format!("the old key is unknown, as without REPLICA IDENTITY FULL: {why}"))
    }

    /// Whether `to.key` may have taken a filler from the old row of a deletion.
    fn may_have_filler(
        &self,
        key: &RecordKey<'_>,
        row: Fields<'_>,
        event: &Object<'_>,
        schema: &ConnectSchema,
    ) -> bool {
        let no_fields = Object::default();
        let in_key = match key {
            RecordKey::Fields(fields) => fields.object,
            RecordKey::Plain(_) => &no_fields,
            // PostgreSQL publishes the deletions of a table without a key only with the whole row.
            RecordKey::Absent => return false,
        };

        // Without a schema, any value may be a default.
        let is_postgres = || source_field(event, "connector").is_some_and(|name| name == "postgresql");
        if schema.encoding == Encoding::Plain && !self.history.has_old_rows && is_postgres() {
            return true;
        }

        self.mapping.fields_outside(in_key).any(|name| {
            let value = row.object.get(name).and_then(|json| serde_json::from_str::<Value>(json).ok());
            value.as_ref() == schema.columns.get(name).and_then(|column| column.default.as_ref())
                || self.mapping.key_field(row, name).is_ok_and(|it| is_zero(&it))
        })
    }

    /// The effect of `TRUNCATE`. The event has no order with the records of other partitions, and a topic with another name
    /// than Debezium's own may have the rows of further tables.
    fn truncation(&self, message: &TopicMessage<'_>, event: &Object<'_>) -> Result<EventKind, Failure> {
        let field = |name| source_field(event, name);
        let names = [field("name"), field("schema").or_else(|| field("db")), field("table")];
        let own_topic = names.into_iter().collect::<Option<Vec<_>>>().map(|names| names.join("."));

        let obstacle = match self.partitions {
            1 if own_topic == self.mapping.link.from.topic => return Ok(EventKind::Emptied),
            1 => "the topic may have the rows of other tables",
            _ => "the topic has several partitions",
        };
        Err(Failure::stop(format!(
            "the source table was truncated at {}, and {obstacle}: let Debezium take a snapshot into a new or emptied \
             topic, drop the link, truncate the table {}, and create the link from that topic",
            place(message),
            self.mapping.link.to.table
        )))
    }
}

/// Whether the old row of a deletion certainly has no filler. A replica identity other than `FULL` has no nullable column.
fn is_whole(row: Fields<'_>, event: &Object<'_>, schema: &ConnectSchema) -> bool {
    let is_real = |(name, json): &(String, &str)| {
        let column = schema.columns.get(name).filter(|column| column.is_nullable && *json != "null");
        column.is_some_and(|column| column.default.is_none() || column.default != serde_json::from_str(json).ok())
    };
    row.object.fields().any(is_real) || matches!(source_field(event, "connector").as_deref(), Some("mysql" | "mariadb"))
}

fn log_position(event: &Object<'_>) -> Option<u64> {
    Object::parse(event.get("source")?)?.get("lsn")?.parse().ok()
}

fn source_field(event: &Object<'_>, name: &str) -> Option<String> {
    text(Object::parse(event.get("source")?)?.get(name)?)
}

/// Whether a part of a key is the zero of its type.
fn is_zero(text: &str) -> bool {
    text == "false" || text.starts_with("1970-01-01") || text.chars().all(|c| "0.:-".contains(c))
}
