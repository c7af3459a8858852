//! The part of a node in links. The node copies no rows itself, so that no row and no other system can end it.
//!
//! - `settings`: the two files of the runner.
//! - `child`: the runner as a child process; `supervisor`: keeps one such process running.
//! - `series`: the metrics of all links, wherever their runners are.

mod child;
mod series;
mod settings;
mod supervisor;

pub(crate) use series::LinkMetrics;
pub use settings::Links;
pub(crate) use supervisor::RunnerSupervisor;
