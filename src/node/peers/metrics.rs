//! The metrics of the traffic between nodes.

/// Frames sent to peers.
pub const FRAMES_SENT: &str = "trivet_peer_frames_sent_total";
/// Histogram: frames in one flush to a peer.
pub const FLUSH_FRAMES: &str = "trivet_peer_flush_frames";
/// Connections to peers that broke.
pub const LINKS_BROKEN: &str = "trivet_peer_links_broken_total";
/// Frames refused: wrong cluster, wrong node, unknown group or replica.
pub const FRAMES_REFUSED: &str = "trivet_peer_frames_refused_total";
/// Snapshots received and installed.
pub const SNAPSHOTS_RECEIVED: &str = "trivet_peer_snapshots_received_total";
/// Bytes of snapshots sent.
pub const SNAPSHOT_BYTES_SENT: &str = "trivet_peer_snapshot_bytes_sent_total";

/// Registers the descriptions of the metrics.
pub fn describe() {
    metrics::describe_counter!(FRAMES_SENT, "Raft messages sent to other nodes");
    metrics::describe_histogram!(FLUSH_FRAMES, "Raft messages sent to another node in one batch");
    metrics::describe_counter!(LINKS_BROKEN, "Connections to other nodes that broke");
    metrics::describe_counter!(
        FRAMES_REFUSED,
        "Messages from other nodes refused: wrong cluster, node, group or replica"
    );
    metrics::describe_counter!(SNAPSHOTS_RECEIVED, "Snapshots received and installed");
    metrics::describe_counter!(SNAPSHOT_BYTES_SENT, "Bytes of snapshots sent to other nodes");
}
