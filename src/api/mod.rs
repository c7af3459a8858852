//! The list of public names, with one file for each crate.
//!
//! An item that is `pub` in its crate is visible to the other crates of the workspace. Programs see it only if it is
//! listed here, and after a release it must stay. So list single items, never a module or a glob. Tests that need an
//! unlisted item import it from its crate.
//!
//! A listed type brings all its `pub` methods and fields. Mark a new type `#[non_exhaustive]` before you list it.
#![allow(deprecated, reason = "former names stay public")]
#![allow(clippy::module_inception, reason = "a file is named after its crate, and a module after its public path")]

pub mod base;
pub mod client;
pub mod wire;

#[cfg(feature = "server")]
pub mod control;
#[cfg(feature = "server")]
pub mod node;
#[cfg(feature = "server")]
pub mod projection;
#[cfg(feature = "server")]
pub mod raft;
#[cfg(feature = "server")]
pub mod server;
#[cfg(feature = "server")]
pub mod shard;
#[cfg(feature = "server")]
pub mod storage;
