//! The metrics of the replicas of a node.

use trivet_base::limits::FreeSpace;

/// Early elections, started because the process of the leader's node had ended.
pub const TAKEN_OVER: &str = "trivet_node_shards_taken_over_total";
/// Replicas hosted by this node.
pub const REPLICAS: &str = "trivet_node_replicas";
/// Replicas of this node that lead their shard.
pub const LEADERS: &str = "trivet_node_leaders";
/// Replicas of this node that are guests of a carrier.
pub const GUESTS: &str = "trivet_node_guests";
/// Shards compacted because much of them was garbage.
pub const SHARDS_COMPACTED: &str = "trivet_node_shards_compacted_total";
/// The start of the last complete rewrite of the store.
pub(crate) const STORE_REWRITTEN: &str = "trivet_node_store_rewritten_timestamp_seconds";
/// Level of free disk space, as the number of a [`FreeSpace`].
pub const DISK_ROOM: &str = "trivet_node_disk_room";
/// Whether the disk is stalled.
pub const DISK_STALLED: &str = "trivet_node_disk_stalled";
/// Whether this node leaves the leaderships to others.
pub(crate) const GIVES_WAY: &str = "trivet_node_gives_way";
/// Writes refused because disks are nearly full.
pub const WRITES_REFUSED_FULL: &str = "trivet_node_writes_refused_disk_full_total";

/// Registers the descriptions of the metrics, and initial values for some.
pub fn describe() {
    metrics::describe_counter!(
        TAKEN_OVER,
        "Early elections, started because the process of the leader's node had ended"
    );
    metrics::describe_gauge!(REPLICAS, "Replicas hosted by this node");
    metrics::describe_gauge!(LEADERS, "Replicas of this node that lead their shard");
    metrics::describe_gauge!(GUESTS, "Replicas of this node that share the log of a carrier");
    metrics::describe_counter!(SHARDS_COMPACTED, "Shards compacted because much of them was garbage");
    metrics::describe_gauge!(
        STORE_REWRITTEN,
        "When the last complete daily rewrite of the store began, in seconds since 1970; 0 before the first one"
    );
    metrics::describe_gauge!(
        DISK_ROOM,
        "Free disk space: 2 enough, 1 little (this node leads no writes), 0 none (it accepts no log entries)"
    );
    metrics::describe_gauge!(DISK_STALLED, "Whether the disk is stalled (1): this node then transfers its leaderships");
    metrics::describe_gauge!(
        GIVES_WAY,
        "Whether this node leaves the leaderships to others (1), because of a slow disk or a broken link"
    );
    metrics::describe_counter!(WRITES_REFUSED_FULL, "Writes refused because disks are nearly full");
    metrics::gauge!(STORE_REWRITTEN).set(0.0);
    metrics::gauge!(DISK_ROOM).set(f64::from(FreeSpace::Enough as u8));
}
