//! Metrics, health checks and logs for the operator, and the HTTP port that serves metrics and checks.
//!
//! Every module updates its metrics through the `metrics` facade. It declares and describes them next to the code that
//! they measure. [`declare`] registers the metrics at startup, and [`Recorder`] renders them as Prometheus text.
//!
//! [`Checks`] are named conditions: those of /livez say whether the process works, those of /readyz whether the node
//! should receive requests. [`Http`] serves metrics and checks on a port of its own, so they stay available while the
//! node is flooded with data requests. Logs go to standard error.
//!
//! `readiness` defines the checks. On a node with TLS, `guard` requires the right `monitor` for metrics and reports. It
//! passes the requests for data to `rest`.

mod allocations;
mod connections;
mod declare;
mod guard;
mod health;
mod http;
mod listener;
mod log_targets;
pub mod logs;
mod process;
mod recorder;

pub use allocations::CountingAllocator;
pub use declare::declare;
pub use health::{Checks, Finding, Probes};
pub use http::{Balancing, Endpoints, Http};
pub use process::{ProcessorTime, processor_time};
pub(crate) use process::{memory_limit, processor_reading};
pub use recorder::Recorder;

/// The metrics of this module.
pub mod metrics {
    pub use super::recorder::describe;
}
