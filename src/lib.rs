//! Trivet is a sharded, replicated key-value database for online shops, with orders, transactions and views.
//!
//! Applications begin at [`client::Client`]. Without the default feature `server`, this crate is the client alone and
//! needs neither RocksDB nor openraft.
//!
//! This crate exports the calls that docs/build/rust.md shows, and the types of their parameters and results. The code
//! is in the crates beside this file, which docs/internals/architecture.md explains. Their other names are internal.

mod api;

#[cfg(feature = "server")]
pub use api::server::{server, testing};
pub use api::{
    base::{keyspace, types},
    client::{client, orders, queue},
    wire::wire,
};
