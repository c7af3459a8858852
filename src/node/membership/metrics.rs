//! The metrics of the cluster's members.

/// Seconds by which the machine's clock is ahead of the majority's.
pub const CLOCK_OFFSET: &str = "trivet_node_clock_offset_seconds";

/// Registers the descriptions of the metrics.
pub fn describe() {
    metrics::describe_gauge!(
        CLOCK_OFFSET,
        "Seconds by which this machine's clock is ahead of what a majority of the members agrees on"
    );
}
