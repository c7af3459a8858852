//! Derives from the mirror row which tables are copied, and which writer may change them.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use serde_json::json;

use super::directory::{Directory, TableEntry};
use super::rows::{Counter, RowKey};
use crate::types::{
    LEASES_TABLE, LinkId, MirrorRow, MirrorSchema, MirroredTable, SeenRequests, ShardSurvey, TableId, is_mirrored,
};

/// The name under which the catalog keeps the request ids of a former primary. No table can have it.
pub(super) const FORMER_PRIMARY: &str = "*";

impl Directory {
    /// The mirror row, if its role refuses the writes of clients.
    pub fn passive_mirror(&self) -> Option<&MirrorRow> {
        self.mirror().filter(|row| !row.is_primary())
    }

    /// The mirror row, if only its link may write to this table.
    pub fn feeding_mirror(&self, table: TableId) -> Option<&MirrorRow> {
        self.passive_mirror().filter(|_| self.has_mirrored_rows(table))
    }

    /// The mirror row, if its role refuses the writes of clients to this table. Only a primary grants leases.
    pub fn refusing_mirror(&self, table: TableId) -> Option<&MirrorRow> {
        let row = self.passive_mirror()?;
        let has_leases = self.named(LEASES_TABLE) == Some(table);
        (has_leases || self.has_mirrored_rows(table)).then_some(row)
    }

    /// The requests that a former primary may have applied, although they are dated after the takeover.
    pub fn requests_of_former_primary(&self) -> Option<&SeenRequests> {
        self.former_requests(FORMER_PRIMARY)
    }

    /// The only id that may write to this table. A mirror suspends the table's own link.
    pub fn fed_by(&self, table: TableId) -> Option<LinkId> {
        self.refusing_mirror(table).map(|row| row.link).or_else(|| Some(self.feeding_link(table)?.1.id))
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
            if let Some(version) = self.version(&RowKey::Locality(id)) {
                version.hash(&mut hasher);
            }
        }
        let level = self.level().level;
        level.0.hash(&mut hasher);
        let fingerprint = hasher.finish();

        let describe = |entry: &Arc<TableEntry>| MirroredTable {
            table: entry.descriptor.clone(),
            shards: entry.shards.len() as u32,
            created: self.created(entry.descriptor.id),
        };
        let tables = (known != Some(fingerprint)).then(|| self.mirrored_tables().map(describe).collect());
        let localities = tables.is_some().then(|| self.declared_localities(is_mirrored));
        let cluster = self.cluster().unwrap_or_default();
        let row = self.mirror().cloned();
        let unmirrored = self.tables().map(|entry| &entry.descriptor).filter(|table| !is_mirrored(&table.name));
        MirrorSchema {
            cluster,
            now_ms,
            row,
            recovered_ms,
            fingerprint,
            tables,
            level,
            history_from: self.takeovers().own_history_from(),
            takeovers: self.takeovers().clone(),
            unmirrored: unmirrored.cloned().collect(),
            access: self.access_checksums(),
            survey: ShardSurvey::default(),
            localities,
        }
    }

    /// See [`MirrorSchema::access`].
    fn access_checksums(&self) -> BTreeMap<String, u32> {
        let policy = self.policy();
        let users: Vec<_> = policy.users.iter().map(|(name, user)| (name, &user.roles)).collect();
        let tokens: Vec<_> = policy.program_tokens().map(|(name, token)| (name, &token.roles)).collect();

        let lists = [("role", json!(policy.roles)), ("user", json!(users)), ("token", json!(tokens))];
        lists.map(|(kind, list)| (kind.to_owned(), crc32fast::hash(list.to_string().as_bytes()))).into()
    }

    /// Whether a mirror copies the rows of this table. Each cluster derives the rows of views itself.
    pub fn has_mirrored_rows(&self, table: TableId) -> bool {
        self.descriptor(table).is_some_and(|table| table.view.is_none() && is_mirrored(&table.name))
    }
}
