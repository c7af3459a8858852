//! Decides which replicas and leaderships to move next, so that all replicas exist and are spread evenly again. The
//! decision depends on the cluster's inventory alone.
//!
//! [`plan`] is called repeatedly, each time with a new [`Inventory`], and returns the next few [`Step`]s. It stores
//! nothing. So nothing has to be undone when the cluster changes in between, or when another node continues the
//! planning.
//!
//! Needs, strongest first. A weaker need never undoes what a stronger one requires:
//!
//! 1. Replicas on lost nodes are replaced elsewhere. Draining nodes lose their leaderships, then their replicas
//!    (`repair`).
//! 2. Shards with fewer or more voters or read replicas than desired get the desired number (`copies`).
//! 3. A shard's voters are in distinct zones, if there are enough zones (`repair`).
//! 4. The shards of families are in their homes (`together`), and other replicas leave disks that are short of space
//!    (`space`). The weaker needs move no replica of a family.
//! 5. No node serves much more than its share of the requests (`load`).
//! 6. Replicas are spread evenly by capacity, within each table and over all tables (`even`, with the fair shares from
//!    `shares`).
//! 7. Leaders are spread evenly in the same way (`leadership`).
//!
//! Invariants
//! - Planning ends if nothing else changes the cluster. For each need, a number measures how far the cluster is from
//!   it. This number cannot decrease for ever. Every step lowers the number of its own need and raises that of no
//!   stronger need, so the cluster never returns to a former state. (`Measure` in the tests computes these numbers.)
//! - A shard has one change at a time, and never two replicas on one node. A shard without a leader, or with a voter
//!   that does not respond, is only repaired.
//! - The limits on simultaneous moves include the moves in progress, for the whole cluster and for each node.
//! - The result depends on the inventory alone, not on the order of its lists.
//!
//! How a plan is made: `model` turns the inventory into counts that treat moves in progress as done. Each need in turn
//! plans what it can and updates the counts, so later needs see the planned changes. Needs 1 to 4 and 6 come first, in
//! this order. Each of them waits until all changes of the ones before it have begun, because these changes may already
//! make the cluster even. Needs 5 and 7 come last and do not wait.
//!
//! Out of scope: shard 0, which has a replica on every node; how a step is carried out, and how often plans are made;
//! splitting and merging (`placement::sizing`).

#[cfg(test)]
mod busy;
mod copies;
mod even;
mod inventory;
mod leadership;
mod load;
mod model;
mod processors;
mod repair;
mod shares;
#[cfg(test)]
pub(crate) mod simulation;
mod space;
#[cfg(test)]
mod tests;
mod together;

use std::collections::BTreeSet;
use std::fmt;

use model::BalanceModel;
use trivet_base::types::{NodeId, ReplicaId, ShardId};

use super::disks::Disks;
use super::homes::Arrangement;

pub use inventory::{Inventory, Moving, NodeEntry, NodeState, ReplicaEntry, ShardEntry};
pub(crate) use processors::halvings;
pub use processors::{Processors, WORTH_SPLITTING, Work, work};

/// How much may move at once, and which differences are tolerated.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Bounds {
    /// Maximum number of shards that move at once, including moves in progress. With 0, nothing is moved.
    pub moves_max: usize,
    /// Maximum number of simultaneous moves to and from one node.
    pub moves_per_node_max: usize,
    /// Maximum number of leaderships transferred by one plan.
    pub transfers_max: usize,
    /// By how much a node's replicas may differ from its fair share, as a fraction of the share. A difference of one
    /// replica is always tolerated. So a new table needs no moves if [`place`](super::place) was called with an
    /// `epsilon` of 0. A larger `epsilon` may cause moves, because it limits only how far a node is above its share,
    /// not how far below.
    pub tolerance: f64,
    /// By how much a node's load may exceed its fair share before something is moved, as a fraction of the share.
    pub load_tolerance: f64,
    /// A node with at most this many requests per second never has too much load, however few the other nodes serve.
    pub load_min: u64,
}

impl Default for Bounds {
    fn default() -> Bounds {
        Bounds {
            moves_max: 8,
            moves_per_node_max: 2,
            transfers_max: 16,
            tolerance: super::EPSILON,
            load_tolerance: 0.3,
            load_min: 500,
        }
    }
}

/// One change to make.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Create a replica of the same role on node `to`, then remove `replica`. If `replica` leads, its replacement
    /// becomes the leader.
    Move {
        /// The shard whose replica moves.
        shard: ShardId,
        /// The replica to remove.
        replica: ReplicaId,
        /// The node for the new replica. It has no replica of the shard yet.
        to: NodeId,
        /// The need that the move fulfils.
        why: Why,
    },
    /// Create one more replica.
    Add {
        /// The shard that gets the replica.
        shard: ShardId,
        /// The node of the new replica, which has no replica of the shard yet.
        to: NodeId,
        /// Whether the new replica votes. If not, it is a read replica.
        voter: bool,
        /// The need that the new replica fulfils.
        why: Why,
    },
    /// Remove a replica without a replacement.
    Remove {
        /// The shard that loses the replica.
        shard: ShardId,
        /// The replica to remove.
        replica: ReplicaId,
        /// The need that the removal fulfils.
        why: Why,
    },
    /// Transfer the leadership.
    Transfer {
        /// The shard that gets another leader. For a guest, its whole carrier does.
        shard: ShardId,
        /// The new leader's node, which has a voter.
        to: NodeId,
        /// The need that the transfer fulfils.
        why: Why,
    },
}

impl Step {
    /// The shard that the step changes.
    pub fn shard(&self) -> ShardId {
        match *self {
            Step::Move { shard, .. }
            | Step::Add { shard, .. }
            | Step::Remove { shard, .. }
            | Step::Transfer { shard, .. } => shard,
        }
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Step::Move { shard, replica, to, why } => write!(f, "move {replica} of {shard} to {to}: {why}"),
            Step::Add { shard, to, voter: true, why } => write!(f, "add a replica of {shard} on {to}: {why}"),
            Step::Add { shard, to, voter: false, why } => write!(f, "add a read replica of {shard} on {to}: {why}"),
            Step::Remove { shard, replica, why } => write!(f, "remove {replica} of {shard}: {why}"),
            Step::Transfer { shard, to, why } => write!(f, "let {to} lead {shard}: {why}"),
        }
    }
}

/// The need that a step fulfils.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Why {
    /// The replica's node is lost.
    NodeLost,
    /// The replica's or the leader's node drains.
    NodeDrains,
    /// The shard has fewer voters than desired.
    CopiesMissing,
    /// The shard has more voters than desired.
    CopiesSurplus,
    /// The shard has fewer read replicas than desired.
    ReadersMissing,
    /// The shard has more read replicas than desired.
    ReadersSurplus,
    /// Voters share a zone although another zone has fewer.
    ZonesUneven,
    /// A node holds too many replicas, or another too few. Also the reason of moves to a home, or off a filling disk.
    ReplicasUneven,
    /// A node leads too many shards, or another too few.
    LeadersUneven,
    /// A node serves too many requests.
    LoadUneven,
}

impl fmt::Display for Why {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Why::NodeLost => "its node is lost",
            Why::NodeDrains => "its node drains",
            Why::CopiesMissing => "it has fewer replicas than desired",
            Why::CopiesSurplus => "it has more replicas than desired",
            Why::ReadersMissing => "it has fewer read replicas than desired",
            Why::ReadersSurplus => "it has more read replicas than desired",
            Why::ZonesUneven => "its replicas could lie in more zones",
            Why::ReplicasUneven => "replicas are spread unevenly",
            Why::LeadersUneven => "leaders are spread unevenly",
            Why::LoadUneven => "its node serves too many requests",
        })
    }
}

/// A count on one node, compared with the node's fair share.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ShareOf {
    /// The replicas, leaderships or requests per second that the node has.
    pub count: u64,
    /// The node's fair share.
    pub fair: f64,
}

impl ShareOf {
    /// The count divided by the fair share. If the fair share is 0, the ratio is 1 for a count of 0, and infinite for
    /// any other.
    pub fn ratio(&self) -> f64 {
        if self.fair > 0.0 {
            self.count as f64 / self.fair
        } else if self.count == 0 {
            1.0
        } else {
            f64::INFINITY
        }
    }
}

/// A node's replicas, leaderships and load, as if the moves in progress were complete.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct NodeParts {
    /// The node's id in the inventory.
    pub node: NodeId,
    /// Voters and read replicas on the node, without that of shard 0.
    pub replicas: ShareOf,
    /// Shards that the node leads. The fair share depends on capacity alone, even if the node has too few voters to
    /// lead so many.
    pub leaders: ShareOf,
    /// Requests per second to the shards that the node leads, plus a quarter of the requests to the shards that it
    /// follows.
    pub load: ShareOf,
}

/// The next changes.
#[derive(Clone, Debug, PartialEq)]
pub struct Plan {
    /// Steps that may all begin now, the strongest need first.
    pub steps: Vec<Step>,
    /// The needs that no step can meet, each with its remedy in one sentence.
    pub stuck: Vec<String>,
    /// Whether no change is in progress, planned or waiting. If so, new steps will come only after the cluster has
    /// changed, or after an operator has resolved what is stuck.
    pub settled: bool,
    /// The nodes in the order of their ids, as they are before the steps.
    pub nodes: Vec<NodeParts>,
}

impl Plan {
    /// The nodes with the lowest and the highest ratio of `part` to its fair share. Nodes whose fair share is 0 are
    /// left out.
    pub fn extremes(&self, part: impl Fn(&NodeParts) -> ShareOf) -> Option<(NodeParts, NodeParts)> {
        let shared = || self.nodes.iter().filter(|node| part(node).fair > 0.0).copied();
        let order = |one: &NodeParts, two: &NodeParts| part(one).ratio().total_cmp(&part(two).ratio());
        Some((shared().min_by(order)?, shared().max_by(order)?))
    }
}

/// The nodes that respond, but must get no replicas or no leaderships.
#[derive(Clone, Debug, Default)]
pub(crate) struct Faults {
    /// Nodes with a full disk. They get neither replicas nor leaderships.
    pub full: BTreeSet<NodeId>,
    /// Nodes with a stalled disk, a wrong clock or a low priority. They get no leaderships.
    pub not_leading: BTreeSet<NodeId>,
    /// The free space of all nodes.
    pub disks: Disks,
}

/// Decides on the next steps.
pub fn plan(inventory: &Inventory, bounds: &Bounds) -> Plan {
    plan_around(&Faults::default(), &Arrangement::default(), inventory, bounds)
}

/// Like [`plan`], for a cluster in which some nodes have faults, and the shards of families have homes.
pub(crate) fn plan_around(faults: &Faults, arrangement: &Arrangement, inventory: &Inventory, bounds: &Bounds) -> Plan {
    let mut model = BalanceModel::new(faults, arrangement, inventory, bounds);
    let nodes = parts(&model);

    // If a need has to wait, the weaker needs up to `spread_replicas` are skipped. Otherwise their moves could use up
    // the limits, or move the very replicas that the stronger need will move.
    let mut waits = repair::leave_nodes(&mut model);
    copies::remove_surplus(&mut model);
    waits = waits
        || copies::add_voters(&mut model)
        || copies::add_readers(&mut model)
        || repair::spread_over_zones(&mut model)
        || together::move_home(&mut model, arrangement)
        || space::relieve_disks(&mut model);
    if !waits {
        // Compute the shares again. They leave out the replicas on hot spares, and the steps planned so far may have
        // changed the number of these replicas.
        model.share_out();
        even::spread_replicas(&mut model);
    }

    load::spread_load(&mut model);
    leadership::spread_leaders(&mut model);

    Plan {
        settled: model.steps.is_empty() && !model.busy && !model.held_back,
        steps: model.steps,
        stuck: model.stuck,
        nodes,
    }
}

fn parts(model: &BalanceModel<'_>) -> Vec<NodeParts> {
    let leaders: u64 = model.nodes.iter().map(|node| node.led).sum();
    let part_of = |whole: u64, capacity: u64| {
        if model.serving_capacity == 0 { 0.0 } else { whole as f64 * capacity as f64 / model.serving_capacity as f64 }
    };

    (model.nodes.iter())
        .map(|node| {
            let capacity = if model.serves(node) { node.capacity } else { 0 };
            NodeParts {
                node: node.id,
                replicas: ShareOf { count: node.held, fair: node.share },
                leaders: ShareOf { count: node.led, fair: part_of(leaders, capacity) },
                load: ShareOf {
                    count: node.load / load::LEADING,
                    fair: part_of(model.total_load, capacity) / load::LEADING as f64,
                },
            }
        })
        .collect()
}
