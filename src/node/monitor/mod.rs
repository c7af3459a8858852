//! What this node observes about its calls and about itself.
//!
//! Every call leaves one measurement (`calls`), which has three uses:
//! - `slow`: the slow log keeps the latest calls that took too long.
//! - `traces` selects the calls that become spans, and `otlp` sends these to a collector.
//! - `tables` counts the calls of each table, and `busiest` shows the counts as metrics.
//!
//! A call that is neither slow nor sampled allocates nothing here and takes no lock. No measurement contains a key.
//!
//! `rows` estimates the rows of shards on request. `notices` holds the problems that higher modules find in this node.
//!
//! Out of scope: combining the observations of all nodes (`control`).

mod busiest;
mod calls;
pub mod metrics;
mod notices;
mod otlp;
mod rows;
mod slow;
mod tables;
mod traces;

pub use calls::{Arrival, Measured, Monitor, MonitorOptions, Usage};
pub use notices::Notices;
pub use otlp::Collector;
pub use rows::ShardSize;
pub use slow::{SLOW_CALLS_MAX, SlowAsk};
pub use tables::{LoadAsk, NodeLoad, Rates};
