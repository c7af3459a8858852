//! The configuration of a node.

use std::time::Duration;

use trivet_base::runtime::Clock;
use trivet_base::types::{Limits, NodeId};
use trivet_raft::{LogBounds, Timers};

use super::report::ProcessorTime;
use super::sizes::Sizes;
use crate::membership::Bootstrap;
use crate::security::SecurityOptions;
use crate::views::ScrubOptions;

/// The options that a node is started with.
#[derive(Clone, Debug)]
pub struct NodeOptions {
    /// The node's id, chosen by its operator.
    pub id: NodeId,
    /// Address at which other nodes reach the node's gRPC server, `host:port`.
    pub address: String,
    /// Address of the node's HTTP server, `host:port`.
    pub http_address: String,
    /// The node's failure zone.
    pub zone: String,
    /// How the node becomes a member if its data directory is empty.
    pub bootstrap: Bootstrap,
    /// Raft's timers.
    pub timers: Timers,
    /// How much of each replica's log is kept.
    pub log: LogBounds,
    /// Bounds on requests.
    pub limits: Limits,
    /// How long a node may be silent before its replicas are rebuilt on other nodes.
    pub replace_lost_after: Duration,
    /// The limits at which shards are split and merged automatically.
    pub sizes: Sizes,
    /// How views are compared with their sources automatically.
    pub scrub: ScrubOptions,
    /// The node's processors, if their load can be read.
    pub processors: Option<Processors>,
    /// TLS and authentication; `None` for an open node.
    pub security: Option<SecurityOptions>,
    /// This program's version.
    pub version: String,
    /// The clocks that the node uses.
    pub clock: Clock,
}

/// The processors of a node.
#[derive(Clone, Copy, Debug)]
pub struct Processors {
    /// Number of threads that run the node. The node uses at most this many cores.
    pub threads: u32,
    /// Reads the processor time of these threads; `None` if the system does not provide it.
    pub read: fn() -> Option<ProcessorTime>,
}
