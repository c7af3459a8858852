//! The metrics of canaries. The objectives and their alerts are defined on them.

use std::time::Duration;

use metrics::{Unit, counter, describe_counter, describe_histogram, histogram};
use trivet_wire::admin::Probe;

/// Canaries that have ended, by kind.
pub const CANARIES: &str = "trivet_canaries_total";
/// Canaries that failed, by kind.
pub const FAILURES: &str = "trivet_canary_failures_total";
/// The duration of successful canaries, by kind.
pub const SECONDS: &str = "trivet_canary_seconds";

/// Registers the metrics with their descriptions and labels.
pub fn describe() {
    describe_counter!(CANARIES, "Canary reads and writes of this node, by kind");
    describe_counter!(FAILURES, "Canaries that did not succeed within 5 s, by kind");
    describe_histogram!(SECONDS, Unit::Seconds, "Duration of successful canaries including retries, by kind");
    for kind in ["read", "write"] {
        counter!(CANARIES, "kind" => kind).increment(0);
        counter!(FAILURES, "kind" => kind).increment(0);
        let _ = histogram!(SECONDS, "kind" => kind);
    }
}

/// Counts a canary that has ended.
pub(super) fn record(probe: &Probe) {
    let kind = if probe.write { "write" } else { "read" };
    counter!(CANARIES, "kind" => kind).increment(1);
    match &probe.failure {
        Some(reason) => {
            tracing::debug!(shard = probe.group.0, kind, %reason, "a canary failed");
            counter!(FAILURES, "kind" => kind).increment(1);
        }
        None => histogram!(SECONDS, "kind" => kind).record(Duration::from_micros(probe.took_us)),
    }
}
