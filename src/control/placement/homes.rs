//! Where the shards of families belong. `families` decides it, and `balance` and `carriers` bring them there.

use std::collections::BTreeSet;

use trivet_base::types::{NodeId, ShardId, Slot};

/// One set of nodes with one carrier, and the shards of a family that belong there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Home {
    /// The nodes of the voters. There are fewer than desired if the cluster has too few nodes.
    pub voters: BTreeSet<NodeId>,
    /// In the order of their slots. They move in this order, so that few slices are apart at a time.
    pub shards: Vec<ShardId>,
}

/// The desired placement of all families.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Arrangement {
    /// The homes of each family.
    pub families: Vec<Vec<Home>>,
    /// The shards that have a home or will get one. They never move or split by themselves for evenness or load.
    pub bound: BTreeSet<ShardId>,
    /// The shards that reach into several homes, each with the slot before which it is cut next.
    pub cuts: Vec<(ShardId, Slot)>,
    /// Whether a family has no homes yet, because its load is still being measured.
    pub is_undecided: bool,
}

impl Arrangement {
    /// The homes of all families.
    pub fn homes(&self) -> impl Iterator<Item = &Home> {
        self.families.iter().flatten()
    }

    /// Whether every bound shard has its home, although it may not have arrived there.
    pub fn is_complete(&self) -> bool {
        self.cuts.is_empty() && !self.is_undecided
    }
}
