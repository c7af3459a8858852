//! The metrics of view maintenance.

/// View workers: one for each view and each shard of its sources that this node leads.
pub const VIEW_WORKERS: &str = "trivet_view_workers";
/// View updates that shards of views have applied.
pub const VIEW_INTAKES: &str = "trivet_view_intakes_total";
/// View updates that shards of views have refused.
pub const VIEW_INTAKES_REFUSED: &str = "trivet_view_intakes_refused_total";
/// Documents that could not be applied to a view.
pub const VIEW_BAD_DOCUMENTS: &str = "trivet_view_bad_documents_total";
/// Bad documents that a view leaves out now.
pub const VIEW_OMITTED_DOCUMENTS: &str = "trivet_view_omitted_documents";
/// Documents in a view with an unusable value that counts as null.
pub const VIEW_OMITTED_VALUES: &str = "trivet_view_omitted_values";
/// How often a source had already trimmed changes that a view still needed.
pub const VIEW_FELL_BEHIND: &str = "trivet_view_fell_behind_total";
/// Rows of views compared with their sources.
pub const VIEW_ROWS_VERIFIED: &str = "trivet_view_rows_verified_total";
/// Rows of sources that comparisons of views have scanned.
pub const VIEW_SOURCE_ROWS_SCANNED: &str = "trivet_view_source_rows_scanned_total";
/// Rows of views that differed from their sources.
pub const VIEW_MISMATCHES: &str = "trivet_view_mismatches_total";
/// Rows of views repaired.
pub const VIEW_REPAIRS: &str = "trivet_view_repairs_total";
/// Automatic comparisons of views with their sources.
pub const VIEW_SCRUBS: &str = "trivet_view_scrubs_total";
/// Seconds a view lags behind its sources.
pub const VIEW_LAG: &str = "trivet_view_lag_seconds";

/// Registers the descriptions of the metrics.
pub fn describe() {
    metrics::describe_gauge!(VIEW_WORKERS, "View workers: one for each view and each shard of its sources led here");
    metrics::describe_counter!(VIEW_INTAKES, "View updates that shards of views have applied");
    metrics::describe_counter!(VIEW_INTAKES_REFUSED, "View updates that shards of views have refused");
    metrics::describe_counter!(VIEW_BAD_DOCUMENTS, "Documents that could not be applied to a view, by view");
    metrics::describe_counter!(
        VIEW_FELL_BEHIND,
        "How often a source had already trimmed changes that a view still needed"
    );
    metrics::describe_gauge!(VIEW_OMITTED_DOCUMENTS, "Bad documents that the view leaves out; one node reports them");
    metrics::describe_gauge!(
        VIEW_OMITTED_VALUES,
        "Documents in the view with an unusable value that counts as null; one node reports them"
    );
    metrics::describe_counter!(VIEW_ROWS_VERIFIED, "Rows of views compared with their sources");
    metrics::describe_counter!(VIEW_SOURCE_ROWS_SCANNED, "Rows of sources that comparisons of views have scanned");
    metrics::describe_counter!(VIEW_MISMATCHES, "Rows of views that differed from their sources");
    metrics::describe_counter!(VIEW_REPAIRS, "Rows of views repaired");
    metrics::describe_counter!(VIEW_SCRUBS, "Automatic comparisons of views with their sources");
    metrics::describe_gauge!(VIEW_LAG, "Seconds the view lags behind the source shards led by this node");
}
