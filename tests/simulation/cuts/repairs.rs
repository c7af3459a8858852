//! Notices the repairs that nodes make by themselves. The comparison of a new view would otherwise hide wrong rounds.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use metrics::{Counter, Gauge, Histogram, Key, KeyName, Metadata, Recorder, SharedString, Unit};

/// Counts the rows that the comparisons of all nodes have found wrong, and drops all other metrics.
#[derive(Clone, Default)]
pub struct MismatchCounter(Arc<AtomicU64>);

impl MismatchCounter {
    /// Makes a new counter the recorder of this process.
    pub fn install() -> MismatchCounter {
        let counter = MismatchCounter::default();
        assert!(metrics::set_global_recorder(counter.clone()).is_ok(), "a process runs one seed");
        counter
    }

    /// Forgets the mismatches so far, after a deliberate damage.
    pub fn reset(&self) {
        self.0.store(0, Ordering::Relaxed);
    }

    /// Fails if there was a mismatch.
    pub fn check(&self) -> Result<(), String> {
        match self.0.load(Ordering::Relaxed) {
            0 => Ok(()),
            rows => Err(format!("the nodes have found {rows} wrong rows in a view that was not damaged")),
        }
    }
}

impl Recorder for MismatchCounter {
    fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
        if key.name() == "trivet_view_mismatches_total" { Counter::from_arc(self.0.clone()) } else { Counter::noop() }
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
