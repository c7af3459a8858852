//! Derives the rows of a view from the rows of its sources. The functions are pure. View maintenance and the comparison
//! of a view with its sources use the same ones.
//!
//! A [`Definition`] says which documents belong to a view, and which tag and which order its rows have. (The tag of a
//! row determines its shard.) A [`Projector`] is a compiled definition: it turns a change of one source row into
//! [`Effect`]s on rows of the view. [`apply`] applies effects to the stored rows. It needs nothing else, so the view's
//! shard can replay effects from its log without the definition. [`Recompute`] computes the rows of a view from the
//! rows of its sources alone, and a [`Window`] computes as many of them as fit into a limit on memory. A [`Preview`]
//! does that for a sample of documents.
//!
//! A document makes one [`Contribution`] to each of its tags. With `for_each`, it has a tag for each element of a list.
//! The order is `join`, `for_each`, `where` and the computed fields (`source_expressions`), and then the tags and rows.
//! Joins, distinct counts, `formulas` and the `groups` of a view with cuts need several projectors (`steps`), and
//! `fetch` adds fields when a row is read. Each projector counts its bad documents in a hidden group ([`Omissions`]),
//! and records a [`Gap`] in each partition that lacks one of them.
//!
//! A view's `types::Edition` says whether it gives the results of SQL or those of the previous release. The definition
//! of an even older view is still parsed, and its stored effects still apply, but compiling it fails.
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
//! Not here: reading changes and sending effects (`node::views`), storing them (`shard::views`).

mod aggregates;
mod apply;
mod average;
mod census;
mod checksum;
mod contribution;
mod decimal;
mod definition;
mod document;
mod effect;
mod elements;
mod exact_number;
mod excerpt;
mod expression;
mod fetch;
mod formulas;
mod gap_finder;
mod gaps;
mod group_keys;
mod groups;
mod join_advice;
mod join_order;
mod join_side;
mod join_totals;
mod join_values;
mod key;
mod lookup;
mod number_texts;
mod omissions;
mod order;
mod owner;
mod paths;
mod preparation;
mod preview;
mod projector;
mod recompute;
mod related;
mod relevance;
mod replacement;
mod row_shape;
mod sample;
mod source;
mod source_expressions;
mod spelling;
mod sql_changes;
mod steps;
#[cfg(test)]
mod tests;
mod time_order;
mod time_text;
mod time_zone;
mod validation;
mod warnings;
mod window;

pub use apply::{Members, apply};
pub use census::{Census, Surveyor};
pub use checksum::{StoredRows, StoredSum, Suspects, ViewSum};
pub use contribution::Contribution;
pub use definition::{
    Aggregate, BadDocuments, DEFINITION_BYTES_MAX, Definition, Function, Kind, stops_at_bad_documents,
};
pub use effect::{Effect, RowChange, coalesce};
pub use fetch::{FetchPage, Fetcher, row_too_large};
pub use gaps::{Gap, GapSearch};
pub use key::{
    CUT_KEY, VIEW_KEY_BYTES_MAX, hidden_prefix, hides, split_key, tag_of_text, tag_of_values, values_of_tag,
};
pub use lookup::{KeyFormat, TypeProbe};
pub use omissions::Omissions;
pub use owner::OwnerPath;
pub use preview::Preview;
pub use projector::{Derived, Projected, Projector};
pub use recompute::Recompute;
pub use related::{Fetch, Join};
pub use relevance::Relevance;
pub use replacement::{ReplacementRisks, ReplacementSample};
pub use row_shape::RowShape;
pub use sample::{ChangeCost, MatchFindings, SampleLimits, SampleRead, Sampler, ViewCost, ViewSample};
pub use source::{OrderBy, PartitionValue, Source};
pub use steps::{
    InputReader, JoinForm, MemoryView, Snapshots, StepInput, StepKind, TableFields, ViewPlan, ViewStep,
    hidden_range_around,
};
pub use time_order::sort_text;
pub use warnings::SharedTagSearch;
pub use window::{RowSum, Window, is_of_group};
