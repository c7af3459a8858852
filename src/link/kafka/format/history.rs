//! What the earlier events of Debezium in this start have shown.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};

use super::mapping::RecordKey;

/// Maximum number of deletions that wait for their tombstones. Debezium can be configured to send none.
const DELETIONS_MAX: usize = 10_000;
/// Maximum number of remembered rows. They take about 16 MiB.
const ROWS_MAX: usize = 1_000_000;

/// The history of one start. It has the hashes of the records' keys.
#[derive(Clone, Default)]
pub struct History {
    /// The keys whose last record is a deletion.
    deletions: BTreeSet<u64>,
    /// The keys whose last record is a put. `None` if the history lacks some of them.
    rows: Option<BTreeSet<u64>>,
    /// Whether the last update had its old row.
    pub has_old_rows: bool,
    /// The position in PostgreSQL's log of the last deletion that may lack its old row.
    pub partial_deletion: Option<u64>,
}

impl History {
    /// The history before the oldest record of a topic.
    pub fn complete() -> History {
        History { rows: Some(BTreeSet::new()), ..History::default() }
    }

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

    /// Notes a put whose deletion may not name its row.
    pub fn add_row(&mut self, key: &RecordKey<'_>) {
        self.rows.take_if(|rows| rows.len() == ROWS_MAX);
        if let Some(rows) = &mut self.rows {
            rows.insert(hash(key));
        }
    }

    /// Notes the deletion of such a row. Returns whether the topic may have put it.
    pub fn remove_row(&mut self, key: &RecordKey<'_>) -> bool {
        self.rows.as_mut().is_none_or(|rows| rows.remove(&hash(key)))
    }
}

/// The hash omits the schema and the names of the fields, because they change with the table.
fn hash(key: &RecordKey<'_>) -> u64 {
    let mut hasher = DefaultHasher::new();
    match key {
        RecordKey::Absent => {}
        RecordKey::Plain(bytes) => bytes.hash(&mut hasher),
        RecordKey::Fields(fields) => fields.0.0.iter().for_each(|(_, json)| json.hash(&mut hasher)),
    }
    hasher.finish()
}
