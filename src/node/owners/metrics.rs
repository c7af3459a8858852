//! The metrics of owners.

/// Notices that the shards led by this node have stored in other shards.
pub const NOTICES: &str = "trivet_owner_notices_total";

/// Registers the descriptions of the metrics.
pub fn describe() {
    metrics::describe_counter!(NOTICES, "Notices that writes to foreign rows have left in the shards of their owners");
    metrics::counter!(NOTICES).increment(0);
}
