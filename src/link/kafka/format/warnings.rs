//! What an operator should know about records that are no dead letters.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use super::decoder::place;
use super::envelope::Envelope;
use crate::context::Notes;
use crate::kafka::message::TopicMessage;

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
        /// The record that has the value.
        message: &'a TopicMessage<'a>,
    },
    /// `to.key` has this field, and the keys of Debezium lack it.
    FieldOutsideKey(&'a str),
}

/// A warning that no later record can disprove. The cursor keeps it until the next sweep.
#[derive(Clone, Copy)]
pub enum LastingWarning {
    /// An update has a null that may stand for an unchanged value.
    DoubtfulNull,
    /// A deletion names neither the key nor a stored field of its row.
    UnnamedRow,
    /// The link has ignored a record without an origin.
    LateOrCopied,
}

impl LastingWarning {
    const ALL: [LastingWarning; 3] =
        [LastingWarning::DoubtfulNull, LastingWarning::UnnamedRow, LastingWarning::LateOrCopied];

    /// The name of the stream that stores this warning in a cursor.
    pub fn name(self) -> &'static str {
        match self {
            LastingWarning::DoubtfulNull => "null",
            LastingWarning::UnnamedRow => "unnamed",
            LastingWarning::LateOrCopied => "late",
        }
    }

    fn text(self) -> &'static str {
        match self {
            LastingWarning::DoubtfulNull => {
                "an update without its old row has a null, which Debezium also sends for a large array or number that \
                 has not changed: if the source table has such values, give it REPLICA IDENTITY FULL or let Debezium \
                 reselect columns"
            }
            LastingWarning::UnnamedRow => {
                "a deletion names no field that the documents have, so its row may remain: use JSON objects as the keys \
                 of the records, exclude none of their fields, and start with an empty table"
            }
            LastingWarning::LateOrCopied => {
                "the link has ignored records of a replaced runner of release 0.4.0: if a program has copied them from \
                 other partitions, rows may differ, so upgrade the runners of the writing link and sweep that link"
            }
        }
    }
}

impl Warning<'_> {
    fn kind(self) -> &'static str {
        match self {
            Warning::Envelope(_) => "envelope",
            Warning::Unconverted { .. } => "type",
            Warning::FieldOutsideKey(_) => "key",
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
            Warning::FieldOutsideKey(field) => format!(
                "the keys of the records lack the field {field:?} of `to.key`, so a deletion needs the whole old row: \
                 use REPLICA IDENTITY FULL on PostgreSQL and no compaction, or remove the field from `to.key`"
            ),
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
    /// The lasting warnings that the cursor lacks.
    unsaved: Vec<LastingWarning>,
}

impl Warnings {
    /// No warnings yet.
    pub fn new(notes: Notes) -> Warnings {
        Warnings { notes, texts: BTreeMap::new(), unsaved: Vec::new() }
    }

    /// Shows a warning, unless one of its kind is shown.
    pub fn add(&mut self, warning: Warning<'_>) {
        self.show(warning.kind(), || warning.text());
    }

    /// Shows a warning that later starts must show too.
    pub fn keep(&mut self, warning: LastingWarning) {
        if self.show(warning.name(), || warning.text().into()) {
            self.unsaved.push(warning);
        }
    }

    /// Shows the lasting warnings that earlier starts have saved.
    pub fn restore(&mut self, is_saved: impl Fn(&LastingWarning) -> bool) {
        for warning in LastingWarning::ALL.into_iter().filter(is_saved) {
            self.show(warning.name(), || warning.text().into());
        }
    }

    /// The new lasting warnings since the last call.
    pub fn take_unsaved(&mut self) -> impl Iterator<Item = LastingWarning> {
        self.unsaved.drain(..)
    }

    /// Returns whether the kind is new.
    fn show(&mut self, kind: &'static str, text: impl FnOnce() -> String) -> bool {
        let Entry::Vacant(entry) = self.texts.entry(kind) else { return false };
        entry.insert(text());
        self.notes.set(SUBJECT, self.texts.values().cloned().collect());
        true
    }

    /// Removes the warnings of earlier starts, because the link reads all records again.
    pub fn forget_earlier(&self) {
        self.notes.set(SUBJECT, Vec::new());
    }
}
