//! What the earlier events of Debezium in this start have shown.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};

use super::mapping::{Fields, RecordKey, RecordMapping};

/// Maximum number of deletions that wait for their tombstones. Debezium can be configured to send none.
const DELETIONS_MAX: usize = 10_000;

/// The history of one start. It has the hashes of the records' keys.
#[derive(Clone, Default)]
pub struct DebeziumHistory {
    /// The keys whose last record is a deletion.
    deletions: BTreeSet<u64>,
    /// The columns that have had the value of each plain key. `None` before the first such key.
    pub key_columns: Option<Vec<String>>,
    /// Whether the last update had its old row.
    pub has_old_rows: bool,
    /// The position in PostgreSQL's log of the last deletion that may lack its old row.
    pub partial_deletion: Option<u64>,
}

impl DebeziumHistory {
    /// Notes a record. Returns whether the last one with its key was a deletion.
    pub fn note(&mut self, key: &RecordKey<'_>, is_deletion: bool) -> bool {
        let follows_deletion = !self.deletions.is_empty() && self.deletions.remove(&hash(key));
        if is_deletion {
            if self.deletions.len() == DELETIONS_MAX {
                self.deletions.pop_first();
            }
            self.deletions.insert(hash(key));
        }
        follows_deletion
    }

    /// Notes which columns of a row have the value of its plain key.
    pub fn note_key_columns(&mut self, key: &RecordKey<'_>, row: Fields<'_>, mapping: &RecordMapping) {
        let RecordKey::Plain(key) = key else { return };
        let columns =
            self.key_columns.get_or_insert_with(|| row.object.fields().map(|(name, _)| name.clone()).collect());
        columns.retain(|name| mapping.key_field(row, name).is_ok_and(|text| text.as_bytes() == &key[..]));
    }
}

/// The hash omits the schema and the names of the fields, because they change with the table.
fn hash(key: &RecordKey<'_>) -> u64 {
    let mut hasher = DefaultHasher::new();
    match key {
        RecordKey::Absent => {}
        RecordKey::Plain(bytes) => bytes.hash(&mut hasher),
        RecordKey::Fields(fields) => fields.object.fields().for_each(|(_, json)| json.hash(&mut hasher)),
    }
    hasher.finish()
}
