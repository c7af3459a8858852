//! Checks two promises to users of a release: their programs and their data work with every later build.
//!
//! Each directory beside this file records one release and is named after its commit. It holds what the build offered
//! (flags, configuration, metrics, messages, routes, responses to every command, the libraries), the data, backups and
//! link files of a small cluster, a secured node, a mirror, and a node with links from databases. The tests compare the
//! binary under test with each record. Additions pass; anything missing or different is reported. `rolling` changes the
//! nodes of a running cluster from the binary of a release to the one under test and back.
//!
//! `tests/released/make NAME` records another release.
#![allow(clippy::disallowed_methods, reason = "the harness runs in real time, outside of the program that it tests")]

#[macro_use]
mod macros;
use macros::any;

#[path = "1b8ff36/client.rs"]
#[rustfmt::skip]
mod client_1b8ff36;
#[path = "1b8ff36/mocks.rs"]
#[rustfmt::skip]
mod mocks_1b8ff36;
#[path = "7d08f7a/client.rs"]
#[rustfmt::skip]
mod client_7d08f7a;
#[path = "7d08f7a/library.rs"]
#[rustfmt::skip]
mod library_7d08f7a;
#[path = "7d08f7a/mocks.rs"]
#[rustfmt::skip]
mod mocks_7d08f7a;
#[path = "5c46e29/client.rs"]
#[rustfmt::skip]
mod client_5c46e29;
#[path = "5c46e29/library.rs"]
#[rustfmt::skip]
mod library_5c46e29;
#[path = "5c46e29/mocks.rs"]
#[rustfmt::skip]
mod mocks_5c46e29;
#[path = "5c46e29/projection.rs"]
mod projection_5c46e29;
#[path = "0e98ba8/client.rs"]
#[rustfmt::skip]
mod client_0e98ba8;
#[path = "0e98ba8/library.rs"]
#[rustfmt::skip]
mod library_0e98ba8;
#[path = "0e98ba8/mocks.rs"]
#[rustfmt::skip]
mod mocks_0e98ba8;

mod archive;
mod binary;
mod config;
mod dialogue;
mod flags;
mod levels;
mod locality;
mod messages;
mod mirror;
mod order_placement;
mod orders;
mod owners;
mod record;
mod rolling;
mod routes;
mod runner;
mod secured;
mod services;
mod sources;
mod stored;
mod workloads;

// The test clusters, the self-checking load and the databases come from the cluster tests.
#[path = "../cluster/follower.rs"]
mod follower;
#[path = "../cluster/harness/mod.rs"]
#[allow(dead_code, unused_imports, reason = "the cluster tests use the rest")]
mod harness;
#[path = "../cluster/load.rs"]
mod load;
#[path = "../cluster/links/servers.rs"]
#[allow(dead_code, reason = "the cluster tests use the rest")]
mod servers;
#[path = "../cluster/shoppers.rs"]
mod shoppers;
