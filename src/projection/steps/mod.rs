//! Derives a view with cuts in *steps*. Each step turns the documents of its inputs into rows of the view's table, and
//! only the last step has visible rows.
//!
//! - `plan` turns a definition into steps, and `needs` finds the fields that each must keep.
//! - `reader` finds the documents that differ between two snapshots of an input, and `matches` joins them.
//! - `evaluation` runs all steps in memory.

mod evaluation;
mod matches;
mod needs;
mod plan;
mod reader;
#[cfg(test)]
mod tests;

pub use evaluation::MemoryView;
pub(crate) use matches::Matches;
pub use plan::{StepInput, StepKind, ViewPlan, ViewStep};
pub use reader::{InputReader, Snapshots, hidden_range_around};
