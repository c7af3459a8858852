//! The metrics of shards.

/// Commands applied (as leader or follower).
pub const COMMANDS_APPLIED: &str = "trivet_shard_commands_applied_total";
/// Writes whose attached effects a view has taken, counted for each view.
pub const ATTACHED_UPDATES: &str = "trivet_shard_attached_view_updates_total";
/// Commands answered from their stored outcome.
pub const REPEATS: &str = "trivet_shard_repeated_requests_total";
/// Commands in one proposal.
pub const PROPOSAL_COMMANDS: &str = "trivet_shard_proposal_commands";
/// Guests that one proposal of a carrier concerns.
pub const PROPOSAL_GUESTS: &str = "trivet_shard_proposal_guests";
/// Number of reads, and of other replicas' requests, that one confirmation of leadership has served.
pub const GATE_READS: &str = "trivet_shard_gate_reads";
/// Requests for a proof of age that followers and learners have sent to their leader.
pub const PROOFS_ASKED: &str = "trivet_shard_proofs_asked_total";
/// Keys read on a thread that may wait for the disk.
pub const READS_FROM_DISK: &str = "trivet_shard_reads_from_disk_total";
/// Memory of the recent changes of all replicas.
pub const RECENT_CHANGES_BYTES: &str = "trivet_shard_recent_changes_bytes";
/// Pages of changes that were searched among the stored versions.
pub const CHANGE_SEARCHES: &str = "trivet_shard_change_searches_total";
/// Commands refused because the shard's queue or the log writer's queue was full.
pub const OVERLOADED: &str = "trivet_shard_overloaded_total";
/// Shortest time that commands have waited in a queue, one value for each tenth of a second, by queue.
pub const QUEUE_WAIT: &str = "trivet_queue_wait_seconds";
/// Calls that were dropped before any work, because their callers had left, by the place where they waited.
pub const ABANDONED: &str = "trivet_abandoned_total";

/// Registers the descriptions of the metrics.
pub fn describe() {
    metrics::describe_counter!(COMMANDS_APPLIED, "Commands applied by replicas of this node");
    metrics::describe_counter!(
        ATTACHED_UPDATES,
        "Writes that have updated a local view in their own log entry, counted for each view by every replica"
    );
    metrics::describe_counter!(REPEATS, "Commands answered from the stored outcome of their request id");
    metrics::describe_histogram!(PROPOSAL_COMMANDS, "Commands in one log entry");
    metrics::describe_histogram!(PROPOSAL_GUESTS, "Guests that one log entry of a carrier concerns");
    metrics::describe_histogram!(
        GATE_READS,
        "Number of waiting reads, including requests of other replicas, that one confirmation of leadership has served"
    );
    metrics::describe_counter!(
        PROOFS_ASKED,
        "Requests for a proof of how old their data is, sent by followers and learners to their leader"
    );
    metrics::describe_counter!(READS_FROM_DISK, "Keys read on a thread that may wait for the disk");
    metrics::describe_gauge!(
        RECENT_CHANGES_BYTES,
        metrics::Unit::Bytes,
        "Memory of the recent changes that replicas keep for views, watches, links and a mirror"
    );
    metrics::describe_counter!(
        CHANGE_SEARCHES,
        "Pages of changes that were no longer in memory, so that a replica had to read its keys to find them"
    );
    metrics::describe_histogram!(
        QUEUE_WAIT,
        metrics::Unit::Seconds,
        "Shortest wait in each tenth of a second: of pipelined calls for their next turn (call), of tasks for the processor \
         (task), of writes for the next log entry of their shard (log)."
    );
    metrics::describe_counter!(
        ABANDONED,
        "Calls dropped before any work because their callers had left, while they waited for the processor (call), for \
         the log (log) or for a confirmation of leadership (read)"
    );

    // Create each labelled series now, so that it is exported before its first event.
    for queue in ["call", "task", "log"] {
        let _ = metrics::histogram!(QUEUE_WAIT, "queue" => queue);
    }
    for place in ["call", "log", "read"] {
        metrics::counter!(ABANDONED, "where" => place).increment(0);
    }

    metrics::describe_counter!(
        OVERLOADED,
        "Commands refused because a queue of a shard or of the log writer was full, or because writes waited too long"
    );
}
