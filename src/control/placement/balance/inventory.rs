//! The planner's input: nodes, shards, and which node holds and leads what.

use trivet_base::types::{NodeId, ReplicaId, ShardId, TableId};

use super::Processors;

/// The inventory of a cluster at one moment, as far as the planner needs it. The order of the lists does not matter.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Inventory {
    /// Every node in the catalog. A replica on any other node counts as lost.
    pub nodes: Vec<NodeEntry>,
    /// Every shard of every table that serves requests. Shard 0 may be included and is ignored.
    pub shards: Vec<ShardEntry>,
}

/// Whether a node keeps its replicas, or why they have to leave it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum NodeState {
    /// An ordinary member.
    Serving,
    /// The operator has requested that the node's replicas move away.
    Draining,
    /// The node has been silent for longer than the delay after which its replicas are replaced elsewhere.
    Lost,
}

/// A node of the catalog, with what the balancer has observed about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeEntry {
    /// The id by which replicas and steps name the node.
    pub node: NodeId,
    /// The node's failure zone.
    pub zone: String,
    /// The node's weight relative to other nodes: 1 for an ordinary node; with 0 it is treated as draining. Values
    /// above [`CAPACITY_MAX`](crate::placement::CAPACITY_MAX) have the same effect as `CAPACITY_MAX`.
    pub capacity: u32,
    /// Whether the node's replicas may stay.
    pub standing: NodeState,
    /// Whether the node has responded lately. A node that is silent but not lost yet neither gets nor gives replicas,
    /// because it will most likely return before a copy would be complete.
    pub reachable: bool,
    /// Whether the operator has requested that the node's replicas move away. Always true for a draining node, and
    /// possible for a lost one.
    pub leaves: bool,
    /// A hot spare: it gets replicas only to replace those of lost or draining nodes, and then keeps them.
    pub spare: bool,
    /// The node's recent processor use, if it reports that.
    pub processors: Option<Processors>,
}

/// A member of a shard's group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplicaEntry {
    /// The replica's id in the group.
    pub replica: ReplicaId,
    /// The node that holds the replica. It counts as lost if the inventory does not list it.
    pub node: NodeId,
    /// Whether the replica votes.
    pub voter: bool,
    /// Whether it is a read replica. A new voter that its group has not accepted yet is neither.
    pub reader: bool,
}

/// A move in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Moving {
    /// The replica that is being replaced.
    pub replica: ReplicaId,
    /// The node of the new replica.
    pub to: NodeId,
}

/// A shard with its present members, its desired numbers of replicas, and its load.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardEntry {
    /// The id by which steps name the shard.
    pub shard: ShardId,
    /// The shards of one table are spread evenly before all tables together are.
    pub table: TableId,
    /// The members of the shard's group. During a move, the new replica may or may not be listed.
    pub replicas: Vec<ReplicaEntry>,
    /// The desired number of voters, reached once there are enough nodes.
    pub desired: usize,
    /// The desired number of read replicas.
    pub desired_readers: usize,
    /// The preferred zone of the read replicas.
    pub reader_zone: Option<String>,
    /// The least number of voters. A voter on a draining node is removed if no other node can take it, but only while
    /// the shard has more voters than this.
    pub least: usize,
    /// The node that leads the shard, if that is known.
    pub leader: Option<NodeId>,
    /// The carrier whose guest the shard is, or which it is joining. A guest's leader is that of its carrier, so it is
    /// not moved to even out leaders or load (`placement::carriers`).
    pub carrier: Option<ShardId>,
    /// Bytes that the shard holds.
    pub bytes: u64,
    /// Requests per second, averaged over some tens of seconds.
    pub load: u64,
    /// Whether a change of the shard is in progress. Until it ends, no further change is planned, and the shard counts
    /// as moving.
    pub busy: bool,
    /// The move in progress, if the change is a move. All counts treat the move as done.
    pub moving: Option<Moving>,
}

impl ShardEntry {
    /// Whether a change of the shard is in progress.
    pub fn is_busy(&self) -> bool {
        self.busy || self.moving.is_some()
    }
}
