//! Tables, shards and their members as described to clients.

use bytes::Bytes;
use trivet_base::types::{
    Epoch, Error, Incarnation, NodeId, Partitioning, ReplicaDescriptor, ReplicaId, ReplicaRole, Result,
    ShardDescriptor, ShardId, TableDescriptor, TableId, TableState, ViewDescriptor,
};

use super::table_requests::GROUP_DELIMITER_BYTES_MAX;
use crate::proto::v1;

/// A replica as described to clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplicaDetails {
    /// The replica's id in the group.
    pub id: ReplicaId,
    /// The node that hosts the replica.
    pub node: NodeId,
    /// Whether the replica votes.
    pub voter: bool,
}

/// A shard as described to clients. Fields that only a replica can fill are `None` if no replica was queried.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardDetails {
    /// The shard's id.
    pub id: ShardId,
    /// The shard's table.
    pub table: TableId,
    /// First encoded key of the shard's range.
    pub start: Bytes,
    /// First encoded key after the shard's range.
    pub end: Bytes,
    /// Increases with every change of the shard's range.
    pub epoch: Epoch,
    /// The shard's members.
    pub replicas: Vec<ReplicaDetails>,
    /// The last known leader, according to the node that answered.
    pub leader: Option<NodeId>,
    /// Raft term of the replica that was queried.
    pub term: Option<u64>,
    /// Index of the last entry in the log of the replica that was queried.
    pub last_log: Option<u64>,
    /// Index of the last entry that the queried replica has applied.
    pub applied: Option<u64>,
    /// Whether the Raft group has exactly the members listed here and no membership change in progress, according to
    /// its leader.
    pub settled: Option<bool>,
    /// What the shard holds and serves. Only the status of the cluster contains it.
    pub load: Option<ShardLoad>,
    /// The carrier whose Raft group the shard shares with other shards. `None` if the shard has a group of its own.
    pub carrier: Option<ShardId>,
}

/// The size and the requests of a shard.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ShardLoad {
    /// Approximate size on the disk of the shard's leader, in bytes.
    pub bytes: u64,
    /// Requests to all replicas of the shard since these were started.
    pub requests: u64,
    /// Keys written by clients, counted in the same way.
    pub written: u64,
}

impl ShardDetails {
    /// Describes a shard by its catalog row. The caller adds the leader and the log positions.
    pub fn of(shard: &ShardDescriptor) -> ShardDetails {
        let replicas = shard.replicas.iter().map(|replica| ReplicaDetails {
            id: replica.id,
            node: replica.node,
            voter: replica.role == ReplicaRole::Voter,
        });

        ShardDetails {
            id: shard.id,
            table: shard.table,
            start: Bytes::copy_from_slice(&shard.start),
            end: Bytes::copy_from_slice(&shard.end),
            epoch: shard.epoch,
            replicas: replicas.collect(),
            leader: None,
            term: None,
            last_log: None,
            applied: None,
            settled: None,
            load: None,
            carrier: shard.carrier,
        }
    }

    /// Returns a descriptor for routing. Its incarnations are zero and it has no initial members, because clients do
    /// not receive these.
    pub fn descriptor(&self) -> ShardDescriptor {
        let replicas = self.replicas.iter().map(|replica| ReplicaDescriptor {
            id: replica.id,
            node: replica.node,
            incarnation: Incarnation::default(),
            role: if replica.voter { ReplicaRole::Voter } else { ReplicaRole::Learner },
        });
        let range = (self.start.to_vec(), self.end.to_vec());
        ShardDescriptor { epoch: self.epoch, ..ShardDescriptor::new(self.id, self.table, range, replicas.collect()) }
    }
}

impl From<ShardDetails> for v1::ShardInfo {
    fn from(shard: ShardDetails) -> v1::ShardInfo {
        let replicas = shard.replicas.into_iter().map(|replica| v1::ReplicaInfo {
            id: replica.id.0,
            node: replica.node.0,
            voter: replica.voter,
        });

        v1::ShardInfo {
            id: shard.id.0,
            table: shard.table.0,
            start: shard.start,
            end: shard.end,
            epoch: shard.epoch.0,
            replicas: replicas.collect(),
            leader: shard.leader.map(|node| node.0),
            term: shard.term,
            last_log: shard.last_log,
            applied: shard.applied,
            settled: shard.settled,
            load: shard.load.map(|ShardLoad { bytes, requests, written }| v1::ShardLoad { bytes, requests, written }),
            carrier: shard.carrier.map(|carrier| carrier.0),
        }
    }
}

impl From<v1::ShardInfo> for ShardDetails {
    fn from(shard: v1::ShardInfo) -> ShardDetails {
        let replicas = shard.replicas.into_iter().map(|replica| ReplicaDetails {
            id: ReplicaId(replica.id),
            node: NodeId(replica.node),
            voter: replica.voter,
        });

        ShardDetails {
            id: ShardId(shard.id),
            table: TableId(shard.table),
            start: shard.start,
            end: shard.end,
            epoch: Epoch(shard.epoch),
            replicas: replicas.collect(),
            leader: shard.leader.map(NodeId),
            term: shard.term,
            last_log: shard.last_log,
            applied: shard.applied,
            settled: shard.settled,
            load: shard.load.map(|v1::ShardLoad { bytes, requests, written }| ShardLoad { bytes, requests, written }),
            carrier: shard.carrier.map(ShardId),
        }
    }
}

/// A table with its shards.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TableDetails {
    /// The table. On a client, the table's state is always ready and its view descriptor is empty. Only
    /// [`ViewDetails`](super::ViewDetails) has the definition of a view.
    pub table: TableDescriptor,
    /// The table's shards, in the order of their ranges.
    pub shards: Vec<ShardDetails>,
}

impl From<TableDetails> for v1::TableInfo {
    fn from(details: TableDetails) -> v1::TableInfo {
        let (partitioning, group_delimiter) = encode_partitioning(details.table.partitioning);
        v1::TableInfo {
            id: details.table.id.0,
            name: details.table.name,
            partitioning: partitioning.into(),
            group_delimiter,
            replication: details.table.replication,
            read_replicas: details.table.read_replicas,
            read_replica_zone: details.table.read_replica_zone,
            history_ms: details.table.history_ms,
            default_ttl_ms: details.table.default_ttl_ms,
            shards: details.shards.into_iter().map(Into::into).collect(),
            view: details.table.view.is_some(),
            desired_replication: details.table.desired_replication,
            owner: None,
            family: Vec::new(),
            set: details.table.set.map(Into::into),
        }
    }
}

impl TryFrom<v1::TableInfo> for TableDetails {
    type Error = Error;

    fn try_from(info: v1::TableInfo) -> Result<TableDetails> {
        let table = TableDescriptor {
            id: TableId(info.id),
            name: info.name,
            partitioning: decode_partitioning(info.partitioning, info.group_delimiter)?,
            replication: info.replication,
            desired_replication: info.desired_replication,
            read_replicas: info.read_replicas,
            read_replica_zone: info.read_replica_zone,
            history_ms: info.history_ms,
            default_ttl_ms: info.default_ttl_ms,
            state: TableState::Ready,
            view: info.view.then(routing_view_descriptor),
            set: info.set.map(Into::into),
        };
        Ok(TableDetails { table, shards: info.shards.into_iter().map(Into::into).collect() })
    }
}

/// An empty descriptor. It only marks a table as a view, for clients that do not know the definition.
pub(super) fn routing_view_descriptor() -> ViewDescriptor {
    ViewDescriptor::default()
}

/// Converts the partitioning to its protobuf form.
pub(super) fn encode_partitioning(partitioning: Partitioning) -> (v1::Partitioning, Option<String>) {
    match partitioning {
        Partitioning::Hash => (v1::Partitioning::Hash, None),
        Partitioning::Range { group_delimiter } => (v1::Partitioning::Range, group_delimiter),
    }
}

/// Converts the partitioning from its protobuf form.
pub(super) fn decode_partitioning(number: i32, group_delimiter: Option<String>) -> Result<Partitioning> {
    match v1::Partitioning::try_from(number) {
        Ok(v1::Partitioning::Hash) if group_delimiter.is_some() => Err(Error::invalid(
            "only range tables have a group delimiter; a hash table groups keys by their tag, as in {user:42}:cart",
        )),
        Ok(v1::Partitioning::Hash) => Ok(Partitioning::Hash),
        Ok(v1::Partitioning::Range) => match group_delimiter.as_deref().map(str::len) {
            Some(0) => Err(Error::invalid("the group delimiter is empty: leave it out for a table without groups")),
            Some(length) if length > GROUP_DELIMITER_BYTES_MAX => Err(Error::invalid(format!(
                "a group delimiter of {length} bytes; at most {GROUP_DELIMITER_BYTES_MAX} are allowed"
            ))),
            _ => Ok(Partitioning::Range { group_delimiter }),
        },
        Ok(v1::Partitioning::Unspecified) | Err(_) => {
            Err(Error::invalid("partitioning is missing or unknown: set HASH or RANGE"))
        }
    }
}
