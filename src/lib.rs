//! Trivet is a sharded, replicated key-value database for online shops, with orders, transactions and views.
//!
//! Applications begin at [`client::Client`]. Without the default feature `server`, this crate is the client alone and
//! needs neither RocksDB nor openraft.
//!
//! The code is in the crates beside this file, which docs/internals/architecture.md explains. `src/api/` lists each of
//! their names that programs may use. All other names of those crates are internal.

mod api;

pub use api::{
    base::{access, catalog, keyspace, limits, runtime, types},
    client::{client, orders, queue},
    wire::wire,
};
#[cfg(feature = "server")]
pub use api::{
    control::{control, placement, recover},
    node::{membership, monitor, node, peers, replicas, router, rules, security, views},
    projection::projection,
    raft::raft,
    server::{console, ops, server, service, testing},
    shard::shard,
    storage::storage,
};

#[cfg(feature = "server")]
#[doc(hidden)]
pub mod fuzzing;
