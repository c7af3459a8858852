//! The events of a log, and the rows that they carry.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;

use super::Span;

/// A chunk of a table, or a list of events, takes no further row once it has this many rows.
pub const CHUNK_ROWS_MAX: usize = 4_000;
/// The same for the bytes of its keys and documents.
pub const CHUNK_BYTES_MAX: usize = 2 << 20;
/// The least size at which a queue counts an event.
pub const EVENT_BYTES_MIN: usize = CHUNK_BYTES_MAX / CHUNK_ROWS_MAX;

/// One entry of a log, with its place in that log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The part of the log that has been read with this event. A shard whose cursor contains it has the event. So the
    /// end of the span must be the same whenever the event is read.
    pub span: Span,
    /// The effect on the linked tables.
    pub kind: EventKind,
}

/// What an event does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// A row has changed. Only committed changes are events.
    Changed {
        /// The table. Zero for a topic.
        table: usize,
        /// The key before an update or a deletion.
        old: Option<SourceKey>,
        /// The row after an insertion or an update.
        new: Option<SourceRow>,
    },
    /// A row of a topic was deleted, and the source cannot trust its key.
    VaguelyDeleted(Box<VagueDeletion>),
    /// All rows of a topic were deleted.
    Emptied,
    /// Rows of these tables may have changed without events, as by `TRUNCATE` or `ALTER TABLE`.
    Altered(Vec<usize>),
    /// A foreign key may have changed rows of a table without events. The span must be empty, and the event must precede
    /// the one whose span has the parent row.
    Cascaded {
        /// The table of the children.
        table: usize,
        /// The deleted parent row. `None` if any row may have changed, or if children may have got new primary keys.
        parent: Option<Reference>,
    },
    /// A cascade may have deleted parent rows in a linked table, and thereby changed their children. The span is empty,
    /// and begins the transaction. The event follows those of the cascade, and also precedes any row of the parent table.
    Descended(Arc<ParentKey>),
    /// The next rows of a table have further or fewer columns than its schema, and all their values are right. The span
    /// must be empty.
    Reshaped(usize),
    /// Only the cursor advances, as at the end of a transaction.
    Passed,
}

/// Fields by name, each with the text that it would have in a key.
pub type FieldTexts = BTreeMap<String, String>;

/// What a topic says about a deleted row whose key it does not show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VagueDeletion {
    /// The key to delete, if the table has it. Otherwise the runner searches the row.
    pub probable_key: Option<SourceKey>,
    /// Fields that the document of the row has.
    pub fields: FieldTexts,
    /// Whether the only row with these fields is certainly the deleted one.
    pub deletes_match: bool,
    /// The dead letter if a row with these fields may remain.
    pub letter: SourceRow,
}

impl EventKind {
    /// Whether a foreign key may have changed rows without events.
    pub fn is_cascade(&self) -> bool {
        matches!(self, EventKind::Cascaded { .. } | EventKind::Descended(_))
    }
}

/// The values by which rows refer to a parent row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reference {
    /// The columns of the foreign key, in the table of the children.
    pub columns: Arc<[String]>,
    /// The JSON of each value, as the documents of the children have it.
    pub values: Vec<String>,
    /// Whether every child has exactly this JSON. False for texts, because a collation makes different ones equal.
    pub is_exact: bool,
    /// Whether the parent was deleted under `ON DELETE CASCADE`. Otherwise its children may only have changed.
    pub deletes_children: bool,
}

/// A foreign key between two linked tables. The parent is the only source table of its part.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ParentKey {
    /// The index of the parent table in the scope.
    pub parent: usize,
    /// The columns of the key in that table.
    pub referenced: Vec<String>,
    /// The index of the child table in the scope.
    pub child: usize,
    /// The columns of the key in that table.
    pub columns: Arc<[String]>,
    /// As [`Reference::is_exact`].
    pub is_exact: bool,
    /// Whether the deletion of a parent deletes its children. Otherwise it changes them.
    pub deletes_children: bool,
}

/// The key of a row of a source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SourceKey {
    /// The key in Trivet's table.
    Valid(Bytes),
    /// The row has no valid key. The text names it in its dead letter.
    Missing(String),
}

/// A row as Trivet would store it, from either a log or a read of its table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SourceRow {
    /// The key in Trivet, or a description of a row that has no valid key.
    pub key: SourceKey,
    /// Its document, or why it is a dead letter. The reason repeats no value.
    pub value: Result<Bytes, String>,
    /// The fields of the document that keep their stored values, because the log lacks them. The document has
    /// a placeholder for each. If the table lacks the values, the runner looks the row of a database up.
    pub kept: Vec<String>,
}

impl SourceKey {
    /// The key, if the row has one.
    pub fn valid(&self) -> Option<&Bytes> {
        if let SourceKey::Valid(key) = self { Some(key) } else { None }
    }

    /// The key, or the name of a row without one.
    pub fn as_bytes(&self) -> &[u8] {
        match self {
            SourceKey::Valid(key) => key,
            SourceKey::Missing(name) => name.as_bytes(),
        }
    }
}

impl SourceRow {
    /// Makes the runner look the row up in its database, because the log has a wrong value or one that the source cannot
    /// convert. The document must have the primary key.
    pub fn to_be_looked_up(self) -> SourceRow {
        // No stored document has a field with an empty name.
        SourceRow { kept: vec![String::new()], ..self }
    }

    /// The size of its key and its document.
    pub fn bytes(&self) -> usize {
        self.key.as_bytes().len() + self.value.as_ref().map_or_else(String::len, Bytes::len)
    }
}

impl Event {
    /// The size at which a queue counts it.
    pub fn queued_bytes(&self) -> usize {
        self.bytes().max(EVENT_BYTES_MIN)
    }

    /// The size of its keys and its document.
    pub fn bytes(&self) -> usize {
        match &self.kind {
            EventKind::Changed { old, new, .. } => {
                old.as_ref().map_or(0, |key| key.as_bytes().len()) + new.as_ref().map_or(0, SourceRow::bytes)
            }
            EventKind::Cascaded { parent, .. } => parent.iter().flat_map(|it| &it.values).map(String::len).sum(),
            EventKind::VaguelyDeleted(deletion) => {
                let key_bytes = deletion.probable_key.as_ref().map_or(0, |key| key.as_bytes().len());
                let field_bytes: usize = deletion.fields.iter().map(|(name, text)| name.len() + text.len()).sum();
                key_bytes + field_bytes + deletion.letter.bytes()
            }
            EventKind::Emptied
            | EventKind::Altered(_)
            | EventKind::Descended(_)
            | EventKind::Reshaped(_)
            | EventKind::Passed => 0,
        }
    }
}
