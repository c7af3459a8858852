//! The public names of `trivet-control`.

/// Changes the desired state of the cluster, which the catalog holds.
///
/// See [`trivet_control`] for the full description.
pub mod control {
    pub use trivet_control::{
        Capacity, Conditions, Control, DiskReading, LOGIN_LASTS, ProcessorReading, change_plans, step_is_done,
        without_key,
    };

    pub use crate::{placement, recover};
}

/// Where replicas go, as pure functions.
///
/// See [`trivet_control::placement`] for the full description.
pub mod placement {
    pub use trivet_control::placement::{CAPACITY_MAX, Candidate, EPSILON, place, place_readers};

    /// Decides which replicas and leaderships to move next, so that all replicas exist and are spread evenly again. The
    /// decision depends on the cluster's inventory alone.
    ///
    /// See [`trivet_control::placement::balance`] for the full description.
    pub mod balance {
        pub use trivet_control::placement::balance::{
            Bounds, Inventory, Moving, NodeEntry, NodeParts, NodeState, Plan, Processors, ReplicaEntry, ShardEntry,
            ShareOf, Step, WORTH_SPLITTING, Why, Work, plan, work,
        };
    }

    /// Decides which shards share the log of a carrier.
    ///
    /// See [`trivet_control::placement::carriers`] for the full description.
    pub mod carriers {
        pub use trivet_control::placement::carriers::{Carrier, Group, Members, Plan, Planner, Shard, Step};
    }

    /// Decides when a shard is split automatically, and when two are merged: by their bytes and by their load.
    ///
    /// See [`trivet_control::placement::sizing`] for the full description.
    pub mod sizing {
        pub use trivet_control::placement::sizing::{
            HotFor, KeySample, Neighbours, Observed, SAMPLE_MAX, SAMPLE_MIN, SIDE_PERCENT_MAX, Sizes, Split,
            merge_wanted, split_wanted,
        };
    }
}

/// Recovery from the permanent loss of a majority of a shard's replicas, on stopped nodes.
///
/// See [`trivet_control::recover`] for the full description.
pub mod recover {
    pub use trivet_control::recover::{
        Applied, Collected, Fate, Plan, PlannedNode, PlannedShard, Replica, ReplicaChange, Rest, apply, open,
    };
}
