//! The limits by which shards split, merge and join carriers. A node is configured with them, and `placement` applies
//! them.

use std::time::Duration;

/// The limits for splitting, merging and gathering shards.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sizes {
    /// Bytes above which a shard is split.
    pub split_bytes: u64,
    /// Requests per second above which a shard is split, if that helps.
    pub split_load: u64,
    /// Whether a shard is also split if it needs more processor time than its leader's node has.
    pub split_for_work: bool,
    /// A shard is split for its load after this many observations with too much load. `placement` counts them.
    pub split_observations: u32,
    /// How long two adjacent shards must have been small and had little load before they are merged.
    pub merge_after: Duration,
    /// How long a shard must not have changed before it joins a carrier. `None`: every shard has a group of its own.
    pub gather_after: Option<Duration>,
}

impl Default for Sizes {
    fn default() -> Sizes {
        Sizes {
            split_bytes: 256 << 20,
            split_load: 5_000,
            split_for_work: true,
            split_observations: 10,
            merge_after: Duration::from_secs(3_600),
            gather_after: Some(Duration::from_secs(2)),
        }
    }
}

impl Sizes {
    /// Whether a shard has too much load: too many requests a second, or more work than its leader's processors can do.
    pub fn are_exceeded(&self, load: u64, work: Work) -> bool {
        load > self.split_load || (self.split_for_work && work.is_too_much)
    }
}

/// The work that a shard causes on its leader's node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Work {
    /// Processor time spent on the shard, in thousandths of the time that makes a shard worth a split.
    pub weight: u64,
    /// Whether the leader's node or the shard's log is at its limit, while some node has enough time left for a split
    /// to help.
    pub is_too_much: bool,
}
