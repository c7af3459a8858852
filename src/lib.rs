//! Trivet: a distributed sharded key-value store. Each replica can prove an upper bound for the age of its data.
//!
//! The modules are arranged in floors (layers), lowest first. A module imports only modules of lower floors, never
//! another one of its own floor; `tests/tidy.rs` checks this. docs/internals/architecture.md describes the modules in the same
//! order.
#![warn(missing_docs)]

// Floor 0: shared types
pub mod types;

// Floor 1: roles, key encoding and sharding, retry budget and disk reserve, view projections, time and tasks
pub mod access;
pub mod keyspace;
pub mod limits;
#[cfg(feature = "server")]
pub mod projection;
pub mod runtime;

// Floor 2: replica placement, storage, wire format
#[cfg(feature = "server")]
pub mod placement;
#[cfg(feature = "server")]
pub mod storage;
pub mod wire;

// Floor 3: the client, which routes requests, and the replicated log of one Raft group
pub mod client;
#[cfg(feature = "server")]
pub mod raft;

// Floor 4: the rows of the system table, orders and queues (which use only the client), and the replicated
// key-value state machine
pub mod catalog;
pub mod orders;
pub mod queue;
#[cfg(feature = "server")]
pub mod shard;

// Floor 5: streams and requests between nodes
#[cfg(feature = "server")]
pub mod peers;

// Floor 6: this node as a member of its cluster
#[cfg(feature = "server")]
pub mod membership;

// Floor 7: measurements of calls; the replicas of this node and their leaderships; rules for calls; TLS and identities
#[cfg(feature = "server")]
pub mod monitor;
#[cfg(feature = "server")]
pub mod replicas;
#[cfg(feature = "server")]
pub mod rules;
#[cfg(feature = "server")]
pub mod security;

// Floor 8: routes each request to a replica that can answer it
#[cfg(feature = "server")]
pub mod router;

// Floor 9: view maintenance
#[cfg(feature = "server")]
pub mod views;

// Floor 10: the node, which combines the floors below it
#[cfg(feature = "server")]
pub mod node;

// Floor 11: decides where replicas go; recovers a lost quorum on stopped nodes
#[cfg(feature = "server")]
pub mod control;
#[cfg(feature = "server")]
pub mod recover;

// Floor 12: the web console; metrics, health checks and logs (`ops`); the gRPC service
#[cfg(feature = "server")]
pub mod console;
#[cfg(feature = "server")]
pub mod ops;
#[cfg(feature = "server")]
pub mod service;

// Floor 13: the composition root: configuration, startup and shutdown
#[cfg(feature = "server")]
pub mod server;

// Floor 14: a cluster of one node for tests of other programs; entry points of the fuzz targets
#[cfg(all(feature = "server", feature = "fuzzing"))]
#[doc(hidden)]
pub mod fuzzing;
#[cfg(feature = "server")]
pub mod testing;

/// Compiles the example of the README.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
