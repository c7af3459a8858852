//! Canaries: reads and writes that a node sends by itself, to measure availability and latency without clients.
//!
//! - `probe`: sends one read and one write to the leader of a Raft group, and answers those of other nodes.
//! - `rotation`: probes one group after the other, in the background.
//! - `metrics`: the results of the rotation.
//!
//! A canary write is an empty log entry. A quorum stores it and the leader applies it, but it creates no version and
//! advances no timestamp. In a busy group, the
//! canary waits for the next entry of the clients instead. A canary read waits until a quorum has
//! confirmed the leader, like a linearizable read, but reads no row.
//!
//! The router selects the leader. The request travels over the service between nodes, so rules, quotas, the slow log
//! and the counts of calls and load never see it.
//!
//! Out of scope: combining the probes of all nodes for a drill (`control`).

pub mod metrics;
mod probe;
mod rotation;

pub(crate) use probe::CanaryAsk;
pub use probe::{CANARY_TIMEOUT, Canaries, PROBED_GROUPS_MAX, ProbeAsk, groups_from};
