//! The last hour of the main metrics of all nodes, in memory.
//!
//! Every node takes its samples at the same wall times, so the samples of different nodes can be added. A node also
//! keeps copies of the samples of the others, which therefore outlast a restart.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use trivet_base::types::NodeId;

use crate::peers::ask::Question;

/// Time between two samples of a node, in milliseconds.
pub const SAMPLE_EVERY_MS: u64 = 5_000;
/// How long a sample is kept, in milliseconds.
pub const SAMPLES_KEPT_MS: u64 = 3_600_000;

/// A node during the interval that ends at `at_ms`. A value is `None` if the node did not measure it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Sample {
    /// A multiple of [`SAMPLE_EVERY_MS`], in milliseconds since 1970.
    pub at_ms: u64,
    /// All calls that the node answered, including forwarded and administrative ones.
    pub calls_per_second: Option<f32>,
    /// Reads of tables that clients sent to this node.
    pub reads_per_second: Option<f32>,
    /// Writes of tables that clients sent to this node.
    pub writes_per_second: Option<f32>,
    /// Calls that failed or were refused.
    pub failures_per_second: Option<f32>,
    /// The durations of calls.
    pub call_times: Vec<Bucket>,
    /// The durations of disk syncs.
    pub sync_times: Vec<Bucket>,
    /// The largest lag of a view behind the shards that the node leads.
    pub view_lag_ms: Option<f32>,
    /// The number of shards that the node leads.
    pub leaders: Option<f32>,
    /// Processor time per second.
    pub cores: Option<f32>,
    /// Resident memory.
    pub memory_bytes: Option<f32>,
    /// Free disk space.
    pub free_bytes: Option<f32>,
}

/// A bucket of a histogram: its lower and upper bound in milliseconds, and the number of measurements between them.
/// The bounds of the last bucket are equal.
pub type Bucket = (f32, f32, u32);

/// Requests the samples that the receiver has of a node.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct SamplesAsk {
    /// The node that took the samples.
    pub node: NodeId,
    /// Only samples after this time.
    pub after_ms: u64,
}

impl Question for SamplesAsk {
    const KIND: &'static str = "samples";
    type Answer = Vec<Sample>;
}

/// The samples that this node knows, by node and time.
#[derive(Debug, Default)]
pub struct Samples(Mutex<BTreeMap<NodeId, BTreeMap<u64, Sample>>>);

impl Samples {
    /// Adds samples of a node. Drops those that are too old, and those that a wrong clock has put into the future.
    pub fn add(&self, node: NodeId, samples: impl IntoIterator<Item = Sample>, now_ms: u64) {
        let kept = now_ms.saturating_sub(SAMPLES_KEPT_MS)..=now_ms + SAMPLE_EVERY_MS;
        let aligned = samples.into_iter().filter(|sample| sample.at_ms.is_multiple_of(SAMPLE_EVERY_MS));

        let mut nodes = self.0.lock();
        let known = nodes.entry(node).or_default();
        known.extend(aligned.map(|sample| (sample.at_ms, sample)));
        known.retain(|at_ms, _| kept.contains(at_ms));
        nodes.retain(|_, known| known.last_key_value().is_some_and(|(newest, _)| newest >= kept.start()));
    }

    /// The time of the newest sample of a node; 0 without one.
    pub fn newest_ms(&self, node: NodeId) -> u64 {
        self.0.lock().get(&node).and_then(|known| known.keys().next_back().copied()).unwrap_or(0)
    }

    /// The requested samples, oldest first.
    pub fn of(&self, SamplesAsk { node, after_ms }: SamplesAsk) -> Vec<Sample> {
        let nodes = self.0.lock();
        let known = nodes.get(&node).into_iter().flat_map(|known| known.range(after_ms.saturating_add(1)..));
        known.map(|(_, sample)| sample.clone()).collect()
    }

    /// The nodes that have samples. They may have left the cluster.
    pub fn nodes(&self) -> Vec<NodeId> {
        self.0.lock().keys().copied().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_aligned_samples_of_the_last_hour_are_kept() {
        let samples = Samples::default();
        let now_ms = 2 * SAMPLES_KEPT_MS;
        let every_second = (0..3 * SAMPLES_KEPT_MS).step_by(1_000).map(|at_ms| Sample { at_ms, ..Sample::default() });
        samples.add(NodeId(1), every_second, now_ms);
        let after = |after_ms| samples.of(SamplesAsk { node: NodeId(1), after_ms }).len();
        assert_eq!((after(0), after(now_ms), after(u64::MAX)), (722, 1, 0));
        assert_eq!(samples.newest_ms(NodeId(1)), now_ms + SAMPLE_EVERY_MS);
        samples.add(NodeId(2), [], 2 * now_ms);
        assert!(samples.nodes().is_empty(), "a node that has left is forgotten");
    }
}
