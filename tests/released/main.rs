//! Checks two promises to users of a release: their programs and their data work with every later build.
//!
//! Each directory beside this file records one release and is named after its commit. It holds what the build offered
//! (flags, configuration, metrics, messages, responses to every command, the Rust library), the data and backups of a
//! small cluster, and a secured node. The tests compare the binary under test with each record. Additions pass;
//! anything missing or different is reported. `rolling` changes the nodes of a running cluster from the binary of the
//! newest release to the one under test and back.
//!
//! `tests/released/make NAME` records another release.
#![allow(clippy::disallowed_methods, reason = "the harness runs in real time, outside of the program that it tests")]

#[macro_use]
mod macros;
use macros::any;

#[path = "1b8ff36/client.rs"]
#[rustfmt::skip]
mod client_1b8ff36;
#[path = "7d08f7a/client.rs"]
#[rustfmt::skip]
mod client_7d08f7a;
#[path = "7d08f7a/library.rs"]
#[rustfmt::skip]
mod library_7d08f7a;

mod archive;
mod binary;
mod config;
mod dialogue;
mod flags;
mod levels;
mod messages;
mod record;
mod rolling;
mod secured;
mod stored;

// The test clusters and the self-checking load come from the cluster tests.
#[path = "../cluster/follower.rs"]
mod follower;
#[path = "../cluster/harness/mod.rs"]
#[allow(dead_code, unused_imports, reason = "the cluster tests use the rest")]
mod harness;
#[path = "../cluster/load.rs"]
mod load;
