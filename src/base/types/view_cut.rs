//! The cuts of a view, and the rows that differ between two of them.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::{TableId, Timestamp};

/// A state of a view that equals one snapshot of its tables. The default is the empty state before the first round.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ViewCut {
    /// The number of the round that leads to this cut.
    pub number: u64,
    /// The number of the cut from which that round begins; 0 if it derives all rows again.
    pub base: u64,
    /// The version of each table.
    pub tables: BTreeMap<TableId, Timestamp>,
    /// The version at which the view's shards have this state. Zero while the cut is only the goal of a round.
    pub local: Timestamp,
    /// The time of the last recovery from a lost quorum before all rows were derived; 0 if there was none.
    pub recovery_ms: u64,
}

impl ViewCut {
    /// The version of a table in this cut. Zero for a table that the cut lacks.
    pub fn version_of(&self, table: TableId) -> Timestamp {
        self.tables.get(&table).copied().unwrap_or_default()
    }

    /// The latest of the tables' versions.
    pub fn newest_version(&self) -> Timestamp {
        self.tables.values().copied().max().unwrap_or_default()
    }
}

/// The values of a key in an old and a new snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RowPair {
    /// The key.
    pub key: Bytes,
    /// The old value, if there was one.
    pub old: Option<Bytes>,
    /// The new value, if there is one.
    pub new: Option<Bytes>,
}

impl RowPair {
    /// The size of the key and both values.
    pub fn bytes(&self) -> usize {
        self.key.len() + self.old.iter().chain(&self.new).map(Bytes::len).sum::<usize>()
    }
}

/// The first pairs of a key range, in ascending order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RowPairs {
    /// The pairs. There may be none although the range has more.
    pub rows: Vec<RowPair>,
    /// The key at which the range continues; `None` at its end.
    pub next: Option<Bytes>,
}
