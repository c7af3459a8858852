//! The command line: the subcommands of the `trivet` binary that call a cluster.
//!
//! Each subcommand prints its result on the standard output: as text and tables for people, or as JSON for programs.
//! Progress and errors go to the standard error. The process ends with one of the exit codes in [`common::exit`].
//!
//! JSON output follows these rules:
//!
//! - With `-o jsonl`, each row is a JSON document on its own line.
//! - With `-o json`, the rows of a table are printed the same way, but a list of tables, views, shards or nodes is one
//!   array.
//! - Versions are strings, because they do not fit into a JSON number.
//! - Bytes that are not UTF-8 are printed as hex, in a field whose name ends in `_hex`.
//!
//! How a command runs: the binary parses a [`Verb`], and [`run`] passes it to the module of its name. The module calls
//! the cluster through the Rust client, and formats the result with the pure functions in [`render`]. This crate cannot
//! run a node: the binary has the commands that do (`src/bin/trivet`).
//!
//! Retries, routing and deadlines are not implemented here, but in the client. The nodes check the requests.

#[macro_use]
pub mod common;

mod apply;
mod backup;
mod batch;
mod capacity;
mod checkpoint;
mod cluster;
mod data;
mod drill;
mod edit;
mod export;
mod export_fields;
#[doc(hidden)]
pub mod import;
mod lease;
mod link;
mod loads;
mod locality;
mod lookup;
mod merge;
mod mirror;
mod node;
mod orders;
mod queue;
pub mod render;
mod rollback;
mod rule;
mod scan;
mod security;
mod settings;
mod shard;
mod slow;
mod snapshot;
mod table;
mod verb;
mod view;
mod watch;
mod zone;

pub use backup::{StartCluster, TemporaryCluster};
pub use verb::{Verb, run};
