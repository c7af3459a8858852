//! Derives the rows of a view from the rows of its sources. The functions are pure. View maintenance and the comparison
//! of a view with its sources use the same ones.
//!
//! A [`Definition`] says which documents belong to a view, and which tag and which order its rows have. (The tag of a
//! row determines its shard.) A [`Projector`] is a compiled definition: it turns a change of one source row into
//! [`Effect`]s on rows of the view. [`apply`] applies effects to the stored rows. It needs nothing else, so the view's
//! shard can replay effects from its log without the definition. [`Recompute`] computes the rows of a view from the
//! rows of its sources alone.
//!
//! Releases differ in how they read documents. The view's edition (`types::Edition`) says which rules apply.
//!
//! Guarantee: a view is byte for byte what [`Recompute`] makes of the current sources. It does not matter how the
//! sources came to this state, or how their changes were batched and folded ([`coalesce`]). Everything is
//! deterministic: no clock, no randomness, no floating-point sums.
//!
//! All rows of a view under one tag lie in one shard and are changed together. Besides the visible rows there are
//! hidden ones under the same tag ([`hides`]). They hold the totals of a group, and values of single documents, called
//! *members*. When the minimum or maximum of a group or a part of a merged document is removed, the next one is found
//! among the members.
//!
//! Not here: reading changes and sending effects (`views`), storing them (`shard::views`).

mod apply;
mod census;
mod decimal;
mod definition;
mod document;
mod effect;
mod filter;
mod key;
mod numbers;
mod order;
mod projector;
mod recompute;
mod selection;
#[cfg(test)]
mod tests;

pub use apply::{Members, apply};
pub use census::{Census, Surveyor};
pub use definition::{
    Aggregate, BadDocuments, DEFINITION_BYTES_MAX, Definition, Function, Kind, OrderBy, Source, stops_at_bad_documents,
};
pub use effect::{Effect, RowChange, coalesce};
pub use key::{VIEW_KEY_BYTES_MAX, hidden_prefix, hides, tag_of_text};
pub use projector::{Projected, Projector};
pub use recompute::Recompute;
