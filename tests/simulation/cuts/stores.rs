//! Reads the cuts of views and the versions of tables from the disks of the nodes. No compaction runs on these, so they
//! also have the versions that clients can no longer read.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use serde_json::Value;
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::version;
use trivet_base::types::{TableId, Timestamp};
use trivet_node::Node;
use trivet_projection::CUT_KEY;
use trivet_shard::Shard;
use trivet_shard::decode_cut;
use trivet_storage::mvcc::{self, Version};
use trivet_storage::{Family, Reader};

use super::stage::Actor;
use super::{key_of, size_of_table};
use crate::cluster::RunningNode;
use crate::invariants;

/// All versions of all rows, by table and key.
pub type TableHistories = BTreeMap<&'static str, BTreeMap<String, BTreeMap<Timestamp, Version>>>;

/// A running replica of a table or a view.
pub struct HostedReplica {
    pub host: RunningNode,
    pub entry: Arc<TableEntry>,
    pub shard: Arc<Shard>,
}

impl HostedReplica {
    /// The newest rows, including hidden ones, but without the row of cuts.
    pub fn rows(&self) -> BTreeMap<Bytes, Bytes> {
        let state = self.shard.state();
        let mut rows = invariants::rows(&*self.host.engine, &self.entry.layout, &state.start, &state.end);
        rows.remove(CUT_KEY);
        rows
    }

    fn versions(&self, key: &[u8], rows_max: usize) -> Vec<Version> {
        mvcc::history(&*self.host.engine, &self.entry.layout.encode(key), Timestamp::MAX, rows_max, usize::MAX)
            .expect("the memory engine can be read")
    }
}

impl Actor {
    /// The running replicas of the table or view that has this name on their nodes.
    pub fn replicas_of(&self, name: &str) -> Vec<HostedReplica> {
        self.replicas(|entry| entry.descriptor.name == name)
    }

    fn replicas(&self, is_wanted: impl Fn(&TableEntry) -> bool) -> Vec<HostedReplica> {
        let mut replicas = Vec::new();
        for host in self.nodes.lock().values() {
            let directory = host.node.directory();
            for shard in host.node.replicas().all() {
                let entry = directory.table(shard.state().table).filter(|entry| is_wanted(entry));
                replicas.extend(entry.map(|entry| HostedReplica { host: host.clone(), entry: entry.clone(), shard }));
            }
        }
        replicas
    }

    /// Copies the shards and the newest cuts of all views into the journal, which outlasts a replaced view.
    pub fn note_cuts(&self, cuts_max: usize) {
        let mut journal = self.journal.lock();
        for replica in self.replicas(|entry| entry.descriptor.view.is_some()) {
            let table = replica.entry.descriptor.id;
            journal.shards.entry(replica.shard.id()).or_insert_with(|| (table, replica.entry.layout.clone()));

            let cuts = journal.cuts.entry(table).or_default();
            for version in replica.versions(CUT_KEY, cuts_max) {
                let cut = decode_cut(&version.value.expect("no cut is deleted")).expect("a cut can be decoded");
                match cuts.insert(cut.local, cut.clone()) {
                    None => {
                        self.report.event(format_args!("{table} has {cut:?}"));
                        self.report.count("cuts of views");
                    }
                    Some(other) if other != cut => self.report.violation(format!("{cut:?} replaces {other:?}")),
                    Some(_) => {}
                }
            }
        }
    }

    /// Adds all versions of the tables and views to the trace, which then shows the first step that went wrong.
    pub fn trace_stored_versions(&self) {
        let replicas = self.replicas(|entry| entry.descriptor.id != TableId::SYSTEM);
        for HostedReplica { host, entry, shard } in replicas.iter().filter(|replica| replica.shard.is_leader()) {
            let state = shard.state();
            let mut cursor = host.engine.cursor(Family::Data, &state.start, &state.end);
            cursor.seek_first();
            while let Some((data_key, stored)) = cursor.entry() {
                let (encoded, at) = version::split(data_key).expect("the key of a version");
                let key = entry.layout.decode(encoded).expect("a key of the table");
                let value = Version::decode(at, Bytes::copy_from_slice(stored)).expect("a version").value;
                self.report.event(format_args!(
                    "{} of {} stores {key:?} at {at:?}: {value:?}",
                    shard.id(),
                    state.table
                ));
                cursor.next();
            }
        }
    }

    /// The versions that any replica of the tables has.
    pub fn table_histories(&self) -> TableHistories {
        let mut histories = TableHistories::new();
        for table in self.plan.tables() {
            let replicas = self.replicas_of(table);
            for key in (0..size_of_table(table)).map(|number| key_of(table, number)) {
                let versions = replicas.iter().flat_map(|replica| replica.versions(key.as_bytes(), usize::MAX));
                let versions = versions.map(|version| (version.timestamp, version)).collect();
                histories.entry(table).or_default().insert(key, versions);
            }
        }
        histories
    }
}

/// Whether a node drives a round that has not ended.
pub fn drives_round(node: &Node) -> bool {
    let directory = node.directory();
    node.replicas().all().iter().filter(|shard| shard.is_leader()).any(|shard| {
        let state = shard.state();
        state.rounds.goal.is_some()
            && directory.table(state.table).is_some_and(|view| state.owns(&view.layout.encode(CUT_KEY)))
    })
}

/// A stored value as the model sees it. Anything but JSON becomes a text.
pub fn document(value: &[u8]) -> Value {
    serde_json::from_slice(value).unwrap_or_else(|_| String::from_utf8_lossy(value).into())
}
