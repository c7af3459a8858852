//! Checks two promises: the data of every release opens whole, and a cluster rolls from the previous release and back.
//!
//! Each directory beside this file records the data of one release, and is named after its commit. It holds the files,
//! backups and link files of a small cluster, three nodes that were killed during writes, a secured node, a mirror, and a
//! node with links from databases. The tests open each record with the binary under test, and compare what a client reads
//! with what the release showed. `migration` interrupts the opening of older data.
//!
//! `rolling` changes the nodes of a running cluster from the binary of the previous release to the one under test and
//! back. `refusals` tries the upgrades that must fail.
//!
//! `tests/released/make COMMIT` records another release.
#![allow(clippy::disallowed_methods, reason = "the harness runs in real time, outside of the program that it tests")]

mod archive;
mod binary;
mod dialogue;
mod killed;
mod levels;
mod migration;
mod mirror;
mod record;
mod refusals;
mod rolling;
mod runner;
mod secured;
mod sources;
mod stored;
mod views;
mod workloads;

// The test clusters, the self-checking load and the databases come from the cluster tests.
#[path = "../cluster/follower.rs"]
mod follower;
#[path = "../cluster/harness/mod.rs"]
#[allow(dead_code, unused_imports, reason = "the cluster tests use the rest")]
mod harness;
#[path = "../cluster/load.rs"]
mod load;
#[path = "../cluster/mirror/pair.rs"]
#[allow(dead_code, reason = "the cluster tests use the rest")]
mod pair;
#[path = "../cluster/links/servers.rs"]
#[allow(dead_code, reason = "the cluster tests use the rest")]
mod servers;
#[path = "../cluster/shoppers.rs"]
#[allow(dead_code, reason = "the cluster tests use the rest")]
mod shoppers;
