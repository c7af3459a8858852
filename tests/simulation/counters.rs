//! Sums some counters of all nodes. They show what clients cannot see, such as a repair or the path of a read.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use metrics::{Counter, Gauge, Histogram, Key, KeyName, Metadata, Recorder, SharedString, Unit};

/// Reads of a view that did not ask all shards of its source.
pub const LOCAL_READS: &str = "trivet_view_local_reads_total";
/// Notices of writes to foreign rows.
pub const NOTICES: &str = "trivet_owner_notices_total";
/// Workers that have reset ranges of their views.
pub const RESETS: &str = "trivet_view_fell_behind_total";
/// Writes whose attached effects a replica of a view has taken.
pub const ATTACHED: &str = "trivet_shard_attached_view_updates_total";
/// Rows of views that a comparison has found wrong.
const MISMATCHES: &str = "trivet_view_mismatches_total";

/// Records the counters that this module names, and drops all other metrics.
#[derive(Clone)]
pub struct NodeCounters(BTreeMap<&'static str, Arc<AtomicU64>>);

impl NodeCounters {
    /// Makes new counters the recorder of this process.
    pub fn install() -> NodeCounters {
        let counters = NodeCounters(
            [LOCAL_READS, NOTICES, RESETS, ATTACHED, MISMATCHES].map(|name| (name, Arc::default())).into(),
        );
        assert!(metrics::set_global_recorder(counters.clone()).is_ok(), "a process runs one seed");
        counters
    }

    /// The sum of a counter over all nodes.
    pub fn sum(&self, name: &str) -> u64 {
        self.0[name].load(Ordering::Relaxed)
    }

    /// Forgets the mismatches so far, after a deliberate damage.
    pub fn forget_mismatches(&self) {
        self.0[MISMATCHES].store(0, Ordering::Relaxed);
    }

    /// Fails if there was a mismatch. The automatic repair of a new view would otherwise hide wrong maintenance.
    pub fn check_mismatches(&self) -> Result<(), String> {
        match self.sum(MISMATCHES) {
            0 => Ok(()),
            rows => Err(format!("the nodes have found {rows} wrong rows in a view that was not damaged")),
        }
    }
}

impl Recorder for NodeCounters {
    fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
        self.0.get(key.name()).map_or_else(Counter::noop, |sum| Counter::from_arc(sum.clone()))
    }

    fn register_gauge(&self, _: &Key, _: &Metadata<'_>) -> Gauge {
        Gauge::noop()
    }

    fn register_histogram(&self, _: &Key, _: &Metadata<'_>) -> Histogram {
        Histogram::noop()
    }

    fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
}
