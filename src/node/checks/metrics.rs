//! The metrics of the background checks.

/// Pieces that this node has read.
pub const PIECES: &str = "trivet_checks_pieces_total";
/// Passes over a shard in which the replicas agreed.
pub const SHARD_PASSES: &str = "trivet_checks_shard_passes_total";
/// Passes over the store that found no damaged file.
pub const STORE_PASSES: &str = "trivet_checks_store_passes_total";
/// Comparisons of a piece that showed a difference.
pub const DIFFERENCES: &str = "trivet_checks_differences_total";
/// Cases of damage on this node.
pub const DAMAGE_FOUND: &str = "trivet_checks_damage_found_total";
/// Repairs on this node.
pub const REPAIRS: &str = "trivet_checks_repairs_total";

/// Registers the descriptions of the metrics.
pub fn describe() {
    metrics::describe_counter!(PIECES, "Pieces of replicas and of the store that this node has read for checks");
    metrics::describe_counter!(SHARD_PASSES, "Complete comparisons of shards led here in which the replicas agreed");
    metrics::describe_counter!(STORE_PASSES, "Complete readings of this node's store that found no damaged file");
    metrics::describe_counter!(
        DIFFERENCES,
        "Comparisons of pieces led here that showed a difference, confirmed or not"
    );
    metrics::describe_counter!(DAMAGE_FOUND, "Replicas and stores of this node that were found to be damaged");
    metrics::describe_counter!(REPAIRS, "Replacements of damaged replicas and stores that this node has begun");
}
