//! Derives a view with cuts in *steps*. Each step turns the documents of its inputs into rows of the view's table, and
//! only the last step has visible rows.
//!
//! - `plan` and `joins` turn a definition into a list of `step`s, and `needs` finds the fields that each must keep.
//! - `reader` finds the documents that differ between two snapshots of an input. `matches` and `pieces` join them.
//! - `evaluation` runs all steps in memory.
//! - `table_fields` lists what a view reads from each table, for the links that feed these tables.

mod evaluation;
mod joins;
mod labels;
mod matches;
mod needs;
mod pieces;
mod plan;
mod reader;
mod step;
mod table_fields;
#[cfg(test)]
mod tests;

pub use evaluation::MemoryView;
pub(crate) use joins::only_feeds_for_each;
pub use matches::JoinForm;
pub(crate) use matches::Matches;
pub use plan::ViewPlan;
pub use reader::{InputReader, Snapshots, hidden_range_around};
pub use step::{StepInput, StepKind, ViewStep};
pub use table_fields::TableFields;
