//! Metrics of the client. Nodes report them too, because they forward requests through client connections.

/// Calls sent to nodes.
pub const CALLS: &str = "trivet_client_calls_total";
/// Messages that carried pipelined calls.
pub const FLUSHES: &str = "trivet_client_flushes_total";
/// Attempts after the first one of a call.
pub const RETRIES: &str = "trivet_client_retries_total";
/// Retries delayed because the retry budget was empty.
pub const THROTTLED: &str = "trivet_client_retries_throttled_total";
/// Attempts that got no response in time.
pub const TIMED_OUT: &str = "trivet_client_attempts_timed_out_total";
/// Requests for a newer cluster map.
pub const REFRESHES: &str = "trivet_client_topology_refreshes_total";
/// Connections that were opened, also after a break.
pub const CONNECTED: &str = "trivet_client_connections_made_total";
/// Connections that broke or could not be made.
pub const BROKEN: &str = "trivet_client_connections_broken_total";

/// Reads that used the near cache, by result.
pub const NEAR: &str = "trivet_near_total";
/// Keys whose callers share their reads now.
pub const HOT_KEYS: &str = "trivet_hot_keys";
/// Reads of hot keys that a shared request has answered.
pub const SHARED_READS: &str = "trivet_shared_reads_total";

/// Registers the descriptions of these metrics.
pub fn describe() {
    metrics::describe_counter!(CALLS, "Calls sent to nodes");
    metrics::describe_counter!(FLUSHES, "Messages sent on pipelined streams, each with one or more calls");
    metrics::describe_counter!(RETRIES, "Retried attempts of calls");
    metrics::describe_counter!(THROTTLED, "Retries delayed because the retry budget was empty");
    metrics::describe_counter!(TIMED_OUT, "Attempts that got no response in time");
    metrics::describe_counter!(REFRESHES, "Topology fetches");
    metrics::describe_counter!(CONNECTED, "Connections to nodes opened");
    metrics::describe_counter!(NEAR, "Reads that used the near cache, by result: hit or miss");
    metrics::describe_gauge!(HOT_KEYS, "Keys whose callers share their reads now");
    metrics::describe_counter!(SHARED_READS, "Reads of hot keys that a shared request has answered");
    metrics::describe_counter!(BROKEN, "Connections to nodes that broke or could not be opened");
}
