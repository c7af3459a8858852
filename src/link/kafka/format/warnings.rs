//! What an operator should know about records that are no dead letters.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use super::decoder::place;
use super::envelope::Envelope;
use crate::context::Notes;
use crate::kafka::message::Message;

/// The subject of the notes.
const SUBJECT: &str = "topic";
/// A warning repeats at most this many characters of the name of a field.
const NAME_CHARS_MAX: usize = 100;

/// A property of a record that may make the table wrong.
#[derive(Clone, Copy)]
pub enum Warning<'a> {
    /// The format `json` stores a whole change event.
    Envelope(Envelope),
    /// A value does not fit its type.
    Unconverted {
        /// The name of its field.
        field: &'a str,
        /// Its record.
        message: &'a Message<'a>,
    },
    /// An update has null in this field, which may stand for an unchanged value.
    DoubtfulNull(&'a str),
    /// `to.key` has this field, and the keys of Debezium lack it.
    FieldOutsideKey(&'a str),
    /// A deletion may not name its row, and the topic has not put that row.
    UnreadRow,
}

impl Warning<'_> {
    fn kind(self) -> &'static str {
        match self {
            Warning::Envelope(_) => "envelope",
            Warning::Unconverted { .. } => "type",
            Warning::DoubtfulNull(_) => "null",
            Warning::FieldOutsideKey(_) => "key",
            Warning::UnreadRow => "unread",
        }
    }

    fn text(self) -> String {
        match self {
            Warning::Envelope(Envelope::Debezium) => "the topic has events of Debezium, and the link stores them whole \
                instead of applying them: set `from.format = \"debezium\"` and start with an empty table, or keep whole \
                events with `from.format = \"json\"`"
                .into(),
            Warning::Envelope(Envelope::Unsupported) => "the topic has events of Canal or Maxwell, which links cannot \
                apply, so the link stores them whole: link the database itself, or use Debezium"
                .into(),
            Warning::Unconverted { field, message } => format!(
                "the field {:?} at {} does not fit its type, so the document has the value of the record: check \
                 `from.types` or the schema",
                shortened(field),
                place(message)
            ),
            Warning::DoubtfulNull(field) => format!(
                "an update has null in the field {:?}, which Debezium also sends for a large value that has not changed: \
                 unless Debezium reselects columns, give the source table REPLICA IDENTITY FULL",
                shortened(field)
            ),
            Warning::FieldOutsideKey(field) => format!(
                "the keys of the records lack the field {field:?} of `to.key`, so a deletion needs the whole old row: \
                 use REPLICA IDENTITY FULL on PostgreSQL and no compaction, or remove the field from `to.key`"
            ),
            Warning::UnreadRow => "a deletion may lack a field of `to.key`, and the topic has no earlier record of its row: \
                if the table is older than these records, that row may remain, so start with an empty table"
                .into(),
        }
    }
}

fn shortened(name: &str) -> String {
    name.chars().take(NAME_CHARS_MAX).collect()
}

/// Shows the first warning of each kind in the notes of the link.
#[derive(Clone)]
pub struct Warnings {
    notes: Notes,
    texts: BTreeMap<&'static str, String>,
}

impl Warnings {
    /// No warnings yet.
    pub fn new(notes: Notes) -> Warnings {
        Warnings { notes, texts: BTreeMap::new() }
    }

    /// Shows a warning, unless one of its kind is shown.
    pub fn add(&mut self, warning: Warning<'_>) {
        if let Entry::Vacant(entry) = self.texts.entry(warning.kind()) {
            entry.insert(warning.text());
            self.notes.set(SUBJECT, self.texts.values().cloned().collect());
        }
    }

    /// Removes the warnings of earlier starts, because the link reads all records again.
    pub fn forget_earlier(&self) {
        self.notes.set(SUBJECT, Vec::new());
    }
}
