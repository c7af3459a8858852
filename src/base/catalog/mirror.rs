//! What the mirror row means for the tables of a cluster.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use super::directory::{Directory, TableEntry};
use super::rows::{Counter, RowKey};
use crate::types::{LinkId, MirrorRow, MirrorSchema, MirroredTable, TableId, is_mirrored};

impl Directory {
    /// The mirror row, if its role refuses the writes of clients.
    pub fn passive_mirror(&self) -> Option<&MirrorRow> {
        self.mirror().filter(|row| !row.is_primary())
    }

    /// The mirror row, if only its link may write to this table.
    pub fn feeding_mirror(&self, table: TableId) -> Option<&MirrorRow> {
        self.passive_mirror().filter(|_| self.has_mirrored_rows(table))
    }

    /// The only id that may write to this table. A mirror suspends the table's own link.
    pub fn fed_by(&self, table: TableId) -> Option<LinkId> {
        self.feeding_mirror(table).map(|row| row.link).or_else(|| Some(self.feeding_link(table)?.1.id))
    }

    /// The tables and views that a mirror copies, by id.
    pub fn mirrored_tables(&self) -> impl Iterator<Item = &Arc<TableEntry>> {
        self.tables().filter(|entry| is_mirrored(&entry.descriptor.name))
    }

    /// Describes the cluster to a runner, without the tables if their fingerprint is `known`.
    pub fn mirror_schema(&self, known: Option<u64>, now_ms: u64) -> MirrorSchema {
        let recovered_ms = self.recovery().map_or(0, |recovery| recovery.made_ms);
        // The counter and the versions also reveal a change that was undone.
        let mut hasher = DefaultHasher::new();
        (self.cluster(), recovered_ms, self.next_id(Counter::Table)).hash(&mut hasher);
        for id in self.tables().map(|entry| entry.descriptor.id) {
            (id, self.version(&RowKey::Table(id))).hash(&mut hasher);
        }
        let fingerprint = hasher.finish();
        let describe = |entry: &Arc<TableEntry>| MirroredTable {
            table: entry.descriptor.clone(),
            shards: entry.shards.len() as u32,
            created: self.created(entry.descriptor.id),
        };
        let tables = (known != Some(fingerprint)).then(|| self.mirrored_tables().map(describe).collect());
        let (cluster, row) = (self.cluster().unwrap_or_default(), self.mirror().cloned());
        MirrorSchema { cluster, now_ms, row, recovered_ms, fingerprint, tables }
    }

    /// Whether a mirror copies the rows of this table. Each cluster derives the rows of views itself.
    pub fn has_mirrored_rows(&self, table: TableId) -> bool {
        self.descriptor(table).is_some_and(|table| table.view.is_none() && is_mirrored(&table.name))
    }
}
