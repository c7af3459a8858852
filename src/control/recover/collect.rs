//! Collects from one stopped node what a recovery plan needs, as one small file.
//!
//! A killed node has rarely applied the whole logs of its replicas. It applies the rest when it starts again. So
//! ranges, epochs and the catalog are collected as they will be after the whole log is applied.

use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::catalog::{Directory, RecoveryRow};
use trivet_base::keyspace::Layout;
use trivet_base::types::hex_bytes;
use trivet_base::types::{
    Action, ClusterId, Epoch, Error, Incarnation, NodeId, Reason, ReplicaId, Result, ShardId, TableId, Test, Timestamp,
    Write,
};
use trivet_node::membership::{Identity, recovery};
use trivet_raft::StoppedReplica;
use trivet_shard::Survivor;
use trivet_storage::{Reader, mvcc};

/// Name and version of the file format. Other versions are refused.
const FORMAT: &str = "trivet survivor 1";
/// Maximum number of rows of the catalog that are read at once.
const PAGE_ROWS: usize = 1_024;
/// Maximum number of bytes of the catalog that are read at once.
const PAGE_BYTES: usize = 4 << 20;

/// The data of one stopped node that recovery needs.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Collected {
    format: String,
    /// The cluster that the node belongs to.
    pub cluster: ClusterId,
    /// The id under which the node has joined the cluster.
    pub node: NodeId,
    /// Identifies the node's data directory.
    pub incarnation: Incarnation,
    /// The last recovery that the node took part in.
    pub recovery: Option<RecoveryRow>,
    /// The revision of the node's catalog cache, after everything in the log of shard 0 is applied.
    pub revision: Timestamp,
    /// The rows of the catalog cache: key, version, value.
    pub catalog: Vec<(String, Timestamp, String)>,
    /// The node's replicas, ordered by shard.
    pub replicas: Vec<Replica>,
}

/// One replica on a stopped node.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Replica {
    /// The shard or carrier whose group the replica belongs to.
    pub shard: ShardId,
    /// The replica's id before the recovery.
    pub replica: ReplicaId,
    /// The shard's table. A carrier has a reserved id.
    pub table: TableId,
    /// First encoded key that the replica owns, after everything in its log is applied.
    #[serde(with = "hex_bytes")]
    pub start: Vec<u8>,
    /// First encoded key after the replica's range, after everything in its log is applied.
    #[serde(with = "hex_bytes")]
    pub end: Vec<u8>,
    /// The replica's epoch, after everything in its log is applied.
    pub epoch: Epoch,
    /// If the shard is sealed for a merge after everything in its log is applied: the left neighbour that will absorb
    /// it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sealed_for: Option<ShardId>,
    /// The generation of the replica's group.
    #[serde(default)]
    pub generation: u32,
    /// The newest version that the replica has applied.
    pub newest: Timestamp,
    /// The replica's log and Raft state.
    pub log: StoppedReplica,
}

impl Collected {
    /// Reads a store. The result stays the same until the node is started again.
    pub fn from_store(reader: &dyn Reader) -> Result<Collected> {
        let identity = Identity::load(reader)?.ok_or_else(|| {
            Error::invalid(
                "this data directory belongs to no cluster, because its node never joined one: \
                 leave it out, it holds no data",
            )
        })?;
        let survivors = Survivor::load_all(reader)?;

        // Read the applied rows of the catalog, and replay the writes that are only in its log.
        let system = survivors.iter().find(|survivor| survivor.record.shard == ShardId::SYSTEM);
        let applied = system.map_or(Timestamp::ZERO, Survivor::newest);
        let mut catalog = catalog_rows(reader, applied)?;
        for (at, write) in system.into_iter().flat_map(|system| &system.writes) {
            replay_write(&mut catalog, *at, write)?;
        }
        let catalog = catalog.into_iter().map(|(key, (version, value))| (key, version, value));

        let replicas = survivors.iter().map(|survivor| Replica {
            shard: survivor.record.shard,
            replica: survivor.record.replica,
            table: survivor.record.table,
            start: survivor.end.start.to_vec(),
            end: survivor.end.end.to_vec(),
            epoch: survivor.end.epoch,
            sealed_for: survivor.end.sealed_for,
            generation: survivor.record.generation,
            newest: survivor.newest(),
            log: survivor.log.clone(),
        });
        Ok(Collected {
            format: FORMAT.to_owned(),
            cluster: identity.cluster,
            node: identity.node,
            incarnation: identity.incarnation,
            recovery: recovery::load(reader)?,
            revision: system.map_or(Timestamp::ZERO, |system| system.end.last_timestamp),
            catalog: catalog.collect(),
            replicas: replicas.collect(),
        })
    }

    /// Parses the content of a file that [`to_json`](Collected::to_json) has made.
    pub fn from_json(text: &str) -> Result<Collected> {
        let collected: Collected = serde_json::from_str(text).map_err(|error| {
            Error::invalid(format!("this file was not written by `trivet debug recover collect`: {error}"))
        })?;
        if collected.format != FORMAT {
            return Err(Error::invalid(format!(
                "the file has the format {:?}, but this build reads {FORMAT:?}: collect and plan with the same version",
                collected.format
            )));
        }
        Ok(collected)
    }

    /// Returns the file's content.
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("plain data")
    }

    /// A checksum of the content. It detects a different store, and a store that has changed because its node was
    /// started again. The chance that a difference goes unnoticed is one in four billion.
    pub fn digest(&self) -> u32 {
        crc32fast::hash(self.to_json().as_bytes())
    }

    /// The node's replica of a shard.
    pub fn replica(&self, shard: ShardId) -> Option<&Replica> {
        self.replicas.iter().find(|replica| replica.shard == shard)
    }

    /// The node's catalog cache.
    pub fn directory(&self) -> Result<Directory> {
        let bytes = |text: &String| Bytes::copy_from_slice(text.as_bytes());
        let rows = self.catalog.iter().map(|(key, version, value)| (bytes(key), *version, bytes(value)));
        Directory::from_rows(self.revision, rows)
    }
}

/// Rows of the system table: version and value by key.
type CatalogRows = BTreeMap<String, (Timestamp, String)>;

/// The rows of the system table at a revision.
fn catalog_rows(reader: &dyn Reader, revision: Timestamp) -> Result<CatalogRows> {
    let layout = Layout::system();
    let (mut start, end) = layout.table_range();
    let mut rows = CatalogRows::new();

    loop {
        let limits = mvcc::ScanLimits { rows_max: PAGE_ROWS, bytes_max: PAGE_BYTES, count_only: false };
        let page = mvcc::scan_ascending(reader, &start, &end, revision, 0, limits)?;
        for (encoded, version) in page.rows {
            let Some(value) = version.value else { continue };
            // Rows of unknown kinds are not always text. They are skipped, because recovery does not need them.
            let key = String::from_utf8(layout.decode(&encoded)?.to_vec());
            if let (Ok(key), Ok(value)) = (key, String::from_utf8(value.to_vec())) {
                rows.insert(key, (version.timestamp, value));
            }
        }

        match page.next {
            Some(next) => start = next,
            None => return Ok(rows),
        }
    }
}

/// Applies a write that is in the catalog's log but not in its rows yet. Supports only what writes to the catalog
/// contain: they put and delete rows if certain rows have not changed.
fn replay_write(rows: &mut CatalogRows, at: Timestamp, write: &Write) -> Result<()> {
    let layout = Layout::system();
    // Keys of unknown kinds are not always text. Their rows are not among `rows`.
    let text =
        |encoded: &[u8]| -> Result<Option<String>> { Ok(String::from_utf8(layout.decode(encoded)?.to_vec()).ok()) };

    for condition in &write.conditions {
        let version = text(&condition.key)?.and_then(|key| rows.get(&key)).map(|(version, _)| *version);
        let holds = match condition.test {
            Test::Version(wanted) => version == Some(wanted),
            Test::Absent => version.is_none(),
            _ => {
                return Err(refused(
                    "the catalog's log has a write that this version cannot read: use the version that the nodes ran",
                ));
            }
        };
        if !holds {
            return Ok(());
        }
    }

    for operation in &write.operations {
        let Some(key) = text(&operation.key)? else { continue };
        match &operation.action {
            Action::Put { value, .. } => {
                if let Ok(value) = String::from_utf8(value.to_vec()) {
                    rows.insert(key, (at, value));
                }
            }
            Action::Delete => drop(rows.remove(&key)),
            _ => {
                return Err(refused(
                    "the catalog's log has a write that this version cannot read: use the version that the nodes ran",
                ));
            }
        }
    }
    Ok(())
}

impl Replica {
    /// Whether a shard can continue from this replica: the replica needs a log and a membership configuration.
    pub fn holds_something(&self) -> bool {
        self.log.last.is_some() && !self.log.quorums.is_empty()
    }
}

/// An error for the operator.
pub(super) fn refused(why: impl Into<String>) -> Error {
    Error::new(Reason::InvalidRequest, why)
}
