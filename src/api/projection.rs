//! The public names of `trivet-projection`.

/// Derives the rows of a view from the rows of its sources. The functions are pure. View maintenance and the comparison
/// of a view with its sources use the same ones.
///
/// See [`trivet_projection`] for the full description.
pub mod projection {
    pub use trivet_projection::{
        Aggregate, BadDocuments, Census, Contribution, DEFINITION_BYTES_MAX, Definition, Effect, Fetch, Function, Join,
        KeyFormat, Kind, Members, OrderBy, PartitionValue, Preview, Projected, Projector, Recompute, RowChange, RowSum,
        Source, Surveyor, VIEW_KEY_BYTES_MAX, Window, apply, coalesce, hidden_prefix, hides, is_of_group,
        stops_at_bad_documents, tag_of_text, tag_of_values, values_of_tag,
    };
}
