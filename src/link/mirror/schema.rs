//! A copy of a cluster's mirror row, tables and views. A refresh transfers the tables only if they have changed.

use std::collections::BTreeMap;

use trivet_base::types::{
    DeclaredLocalities, Level, MirrorRow, MirroredTable, Result, TableDescriptor, Timestamp, is_reserved_name,
};
use trivet_client::Client;

/// The part of a catalog that concerns the mirror.
#[derive(Clone, Default)]
pub struct ClusterSchema {
    /// The cluster's role in its pair. `None` if it has no pair.
    pub row: Option<MirrorRow>,
    /// The mirrored tables and views.
    pub all: Vec<MirroredTable>,
    /// Their families and owners. `None` if the caller may not see them.
    pub localities: Option<DeclaredLocalities>,
    /// The cluster's feature level.
    pub level: Level,
    /// The cluster's time at the last refresh, in milliseconds since 1970.
    pub now_ms: u64,
    /// When the cluster was last recovered from a lost quorum, or zero.
    pub recovered_ms: u64,
    /// The version from which the history is the cluster's own, after its last takeover.
    pub history_from: Timestamp,
    /// Changes with each change of a table or view, and with each recovery.
    pub fingerprint: Option<u64>,
    /// The tables and views that are no part of a cut.
    pub unmirrored: Vec<TableDescriptor>,
    /// The checksums of roles, users and tokens.
    pub access: BTreeMap<String, u32>,
}

impl ClusterSchema {
    /// Reads the catalog linearizably.
    pub async fn refresh(&mut self, client: &Client) -> Result<()> {
        let read = client.admin().mirror_schema(self.fingerprint).await?;
        self.row = read.row;
        self.level = read.level;
        self.now_ms = read.now_ms;
        self.recovered_ms = read.recovered_ms;
        self.history_from = read.history_from;
        self.unmirrored = read.unmirrored;
        self.access = read.access;
        if let Some(all) = read.tables {
            self.all = all;
            self.localities = read.localities;
            self.fingerprint = Some(read.fingerprint);
        }
        Ok(())
    }

    /// The tables, without the views.
    pub fn tables(&self) -> Vec<&TableDescriptor> {
        self.all.iter().map(|it| &it.table).filter(|table| table.view.is_none()).collect()
    }

    /// The table or view with this name.
    pub fn named(&self, name: &str) -> Option<&TableDescriptor> {
        self.all.iter().map(|it| &it.table).find(|table| table.name == name)
    }

    /// The table of leases or of daily counts, if the cluster has it.
    pub fn own_table(&self, name: &str) -> Option<&TableDescriptor> {
        self.unmirrored.iter().find(|table| table.name == name)
    }

    /// The names of the users' tables and views that a mirror omits.
    pub fn omitted(&self) -> impl Iterator<Item = &str> {
        self.unmirrored.iter().map(|table| table.name.as_str()).filter(|name| is_reserved_name(name))
    }

    /// The present as a snapshot of the tables, whatever the role of the cluster is.
    pub async fn snapshot(&self, client: &Client) -> Result<Timestamp> {
        let names: Vec<&str> = self.tables().into_iter().map(|table| table.name.as_str()).collect();
        client.beyond_cut().snapshot(&names).await
    }
}
