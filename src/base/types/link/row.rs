//! A link in the catalog: its id, and the requests of operators.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::{ConnectionKind, Link};
use crate::types::{TableDescriptor, TableId, Timestamp};

/// A random number that distinguishes a link from all others with its name, also in other clusters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct LinkId(pub u64);

impl LinkId {
    /// The name of the link's replication slot on the PostgreSQL server with this index in `from.connections`.
    pub fn slot(self, connection_index: usize) -> String {
        format!("trivet_{self}_{connection_index}")
    }
}

impl fmt::Display for LinkId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// How often operators have requested each action. The runner counts the requests that it has handled in the same way.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LinkRequests {
    /// Requests to copy all rows again.
    pub sweeps: u64,
    /// Requests to retry the dead letters.
    pub retries: u64,
    /// Requests to continue after a pause or a stop.
    pub resumes: u64,
    /// Requests to compare the table with the database.
    pub verifies: u64,
    /// Changes of the definition.
    #[serde(skip_serializing_if = "is_zero")]
    pub alterations: u64,
    /// Requests to forget the dead letters.
    #[serde(skip_serializing_if = "is_zero")]
    pub dismissals: u64,
}

fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// A command for an existing link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LinkAction {
    /// Copy nothing until the link is resumed.
    Pause,
    /// Continue after a pause or a stop.
    Resume,
    /// Copy all rows again.
    Sweep,
    /// Send the rows of the dead letters again. A link from a database repairs all rows that differ.
    Retry,
    /// Compare the table with the database, and change neither.
    Verify,
    /// Remove the link. The target keeps its data.
    Drop,
}

/// The time in which a link fills a table for the first time, so that the table lacks rows of its source.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FirstCopy {
    /// The last revision of the catalog before the table joined the link.
    pub began: Timestamp,
    /// A version at which the table had all rows. `None` while the copy lasts.
    pub ended: Option<Timestamp>,
}

impl FirstCopy {
    /// Whether the table may lack rows at this version. [`Timestamp::MAX`] stands for the present.
    pub fn covers(self, version: Timestamp) -> bool {
        self.began < version && self.ended.is_none_or(|ended| version < ended)
    }
}

/// A link in the catalog.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkRow {
    /// Tells this link from an earlier one of the same name.
    pub id: LinkId,
    /// The definition as the operator last wrote it.
    pub link: Link,
    /// The kind that its connections had when it was created, if known.
    #[serde(default)]
    pub kind: Option<ConnectionKind>,
    /// The table that the definition names, or the first one. Tables keep their names while a link uses them.
    pub table: TableId,
    /// When the link was created, in milliseconds since 1970.
    pub created_ms: u64,
    /// Whether an operator has paused the link.
    pub paused: bool,
    /// The requests of operators.
    pub requests: LinkRequests,
    /// The table keeps its history from this version on. It follows [`super::LinkStatus::keep_from`].
    pub keep_from: Timestamp,
    /// The first copies of the tables that it feeds, by name. A table without an entry counts as copied. Only nodes
    /// know this field.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub first_copies: BTreeMap<String, FirstCopy>,
}

impl LinkRow {
    /// Whether the link sends or feeds this table.
    pub fn uses(&self, table: &TableDescriptor) -> bool {
        self.table == table.id || self.link.tables.contains_key(&table.name)
    }

    /// The tables whose first copy has not ended.
    pub fn uncopied_tables(&self) -> impl Iterator<Item = (&str, FirstCopy)> {
        self.first_copies.iter().filter(|(_, copy)| copy.ended.is_none()).map(|(table, copy)| (table.as_str(), *copy))
    }
}
