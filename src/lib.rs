//! Trivet: a distributed sharded key-value store. Each replica can prove an upper bound for the age of its data.
//!
//! Applications begin at [`client::Client`]. Without the default feature `server`, this crate is the client alone and
//! needs neither RocksDB nor openraft.
//!
//! The code is in the crates beside this file, which docs/internals/architecture.md explains. This crate gives their
//! modules the paths that programs use.

#[doc(inline)]
pub use {
    trivet_base::{access, catalog, keyspace, limits, runtime, types},
    trivet_client::{self as client, orders, queue},
    trivet_wire as wire,
};
#[cfg(feature = "server")]
#[doc(inline)]
pub use {
    trivet_control::{self as control, placement, recover},
    trivet_node::{self as node, membership, monitor, peers, replicas, router, rules, security, views},
    trivet_projection as projection, trivet_raft as raft,
    trivet_server::{self as server, console, ops, service, testing},
    trivet_shard as shard, trivet_storage as storage,
};

#[cfg(feature = "server")]
#[doc(hidden)]
pub mod fuzzing;
