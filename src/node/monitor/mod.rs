//! What this node observes about its calls and about itself.
//!
//! Every call leaves one measurement (`calls`), which has three uses:
//! - `slow`: the slow log keeps the latest calls that took too long.
//! - `traces` selects the calls that become spans, and `otlp` sends these to a collector.
//! - `tables` counts the calls of each table, and `busiest` shows the counts as metrics.
//!
//! A call that is neither slow nor sampled allocates nothing here and takes no lock. Its key and its sender (`subject`)
//! are kept only in the memory of the slow log, never in the node's log, a span or a metric.
//!
//! `rows` estimates the rows of shards on request. `notices` holds the problems that higher modules find in this node.
//! `samples` keeps the last hour of the main metrics for the charts of the console.
//!
//! Out of scope: combining the observations of all nodes (`control`).

mod busiest;
mod calls;
pub mod metrics;
mod notices;
mod otlp;
mod rows;
mod samples;
mod slow;
mod subject;
mod tables;
mod traces;

pub use calls::{Arrival, Measured, Monitor, MonitorOptions, Usage};
pub use notices::Notices;
pub use otlp::Collector;
pub use rows::ShardSize;
pub use samples::{Bucket, SAMPLE_EVERY_MS, SAMPLES_KEPT_MS, Sample, Samples, SamplesAsk};
pub use slow::{SLOW_CALLS_MAX, SlowAsk};
pub use subject::{HasSubject, Subject};
pub use tables::{HealthAsk, LoadAsk, NodeLoad, Rates};
