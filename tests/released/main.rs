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
