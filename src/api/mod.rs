//! The list of public names, with one file for each crate.
//!
//! An item that is `pub` in its crate is visible to the other crates of the workspace. Programs see it only if it is
//! listed here. List an item if the manual shows it, or if a call of the manual takes or returns it. List single items,
//! never a module or a glob. The binary and the tests import items from their crates.
//!
//! A listed type brings all its `pub` methods and fields. Mark a new type `#[non_exhaustive]` before you list it.
#![allow(clippy::module_inception, reason = "a file is named after its crate, and a module after its public path")]

pub mod base;
pub mod client;
#[cfg(feature = "server")]
pub mod server;
pub mod wire;
