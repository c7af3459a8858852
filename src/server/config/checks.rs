//! The section `[checks]` of the configuration.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use trivet_node::checks::CheckOptions;

/// The checks that a node runs in the background.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SelfChecks {
    /// The share of one core for checks of replicas and files, in percent; 0 turns these checks and repairs off.
    pub replicas_percent: u64,
    /// Time before the first check of a shard or of the files, and between two checks, in milliseconds.
    pub replicas_every_ms: u64,
    /// Time between two canary reads and writes of this node, in milliseconds; 0 turns them off.
    pub canary_every_ms: u64,
}

impl Default for SelfChecks {
    fn default() -> SelfChecks {
        SelfChecks { replicas_percent: 1, replicas_every_ms: 600_000, canary_every_ms: 2_000 }
    }
}

impl SelfChecks {
    /// The options for the comparisons of replicas.
    pub fn replicas(&self) -> CheckOptions {
        CheckOptions {
            // The configuration limits this value, so it fits.
            percent: u32::try_from(self.replicas_percent).unwrap_or(u32::MAX),
            every: Duration::from_millis(self.replicas_every_ms),
        }
    }
}
