//! A moment at which the tables of both clusters are equal.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::types::{DeclaredLocalities, Edition, SeenRequests, SetMember, TableId, Timestamp};

/// This cluster's tables at `local` equal the peer's tables at `source`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct MirrorCut {
    /// The version in the peer.
    pub source: Timestamp,
    /// The version in this cluster.
    pub local: Timestamp,
    /// The cut has all writes that the peer had acknowledged at this time of this cluster, in milliseconds since 1970.
    pub requested_ms: u64,
    /// The peer's table for each local table. A table that is missing here is not part of the cut.
    pub tables: BTreeMap<TableId, TableId>,
    /// The tables and views as they were at the cut.
    #[serde(default)]
    pub schema: CutSchema,
    /// The local tables that a link feeds in the peer. Each has the changes that its sources had committed at this time
    /// of this cluster, if that time is known.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub fed_until_ms: BTreeMap<TableId, Option<u64>>,
    /// The requests that the primary may have applied up to the cut.
    #[serde(default, skip_serializing_if = "SeenRequests::is_empty")]
    pub requests: SeenRequests,
    /// After a promotion: the version from which this cluster's tables equal the cut again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restored: Option<Timestamp>,
}

/// The mirrored parts of the definitions of tables and views. A rollback to the cut restores them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct CutSchema {
    /// The name of each local table.
    pub names: BTreeMap<TableId, String>,
    /// The history window and the default time to live of each table and view, in milliseconds.
    pub settings: BTreeMap<String, (u64, Option<u64>)>,
    /// The definition of each view.
    pub views: BTreeMap<String, String>,
    /// The edition of each view on the primary. Empty in the cuts of 0.4.0.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub editions: BTreeMap<String, Edition>,
    /// The families and owners. `None` if the primary or the runner cannot have any; the local ones then stay.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub localities: Option<DeclaredLocalities>,
    /// The mark of each table and view that belongs to a set.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub sets: BTreeMap<String, SetMember>,
}

impl MirrorCut {
    /// The local version of a cut at this snapshot, after writes up to `written`.
    ///
    /// A snapshot ends its millisecond, and so does a time. A cut is one version earlier, so that nodes can tell it from
    /// a time without a list of all cuts. Only a write with the snapshot's own version prevents that.
    pub fn mark(snapshot: Timestamp, written: Timestamp) -> Timestamp {
        snapshot.previous().max(written).min(snapshot)
    }

    /// Whether a version has the form that [`MirrorCut::mark`] gives.
    pub fn is_marked(version: Timestamp) -> bool {
        version == version.end_of_millisecond().previous()
    }

    /// The same cut as the peer stores it, with a time of the peer.
    pub fn reversed(&self, requested_ms: u64) -> MirrorCut {
        let tables = self.tables.iter().map(|(&local, &source)| (source, local)).collect();
        let names = self.schema.names.iter().filter_map(|(id, name)| Some((*self.tables.get(id)?, name.clone())));
        let schema = CutSchema { names: names.collect(), ..self.schema.clone() };
        let fed_until_ms = self.fed_until_ms.keys().filter_map(|id| Some((*self.tables.get(id)?, None))).collect();
        let requests = self.requests.clone();

        MirrorCut {
            source: self.local,
            local: self.source,
            requested_ms,
            tables,
            schema,
            fed_until_ms,
            requests,
            restored: None,
        }
    }
}
