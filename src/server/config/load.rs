//! The sections of the configuration that limit the load from moves and from calls.

use serde::{Deserialize, Serialize};
use trivet_control::placement::balance::Bounds;
use trivet_node::Tuning;
use trivet_node::peers::SNAPSHOT_BYTES_PER_SECOND;

/// How fast replicas move between nodes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Balance {
    /// Maximum number of shards that the balancer moves at once; at most two of them move to or from one node. The value
    /// of the node that leads shard 0 applies.
    pub moves_max: u64,
    /// Maximum rate at which the node sends one snapshot to a new or lagging replica, in MiB per second.
    pub snapshot_mb_per_second: u64,
}

impl Default for Balance {
    fn default() -> Balance {
        let moves_max = Bounds::default().moves_max as u64;
        Balance { moves_max, snapshot_mb_per_second: SNAPSHOT_BYTES_PER_SECOND >> 20 }
    }
}

/// When the node refuses calls, in addition to its automatic protection from overload.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Overload {
    /// Maximum number of calls in progress on the node, including those that wait for changes or jobs. It limits their
    /// memory. Administrative calls have further places.
    pub calls_max: u64,
}

impl Default for Overload {
    fn default() -> Overload {
        Overload { calls_max: Tuning::CALLS_MAX as u64 }
    }
}
