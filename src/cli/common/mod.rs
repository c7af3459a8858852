//! What all commands share: the common options and the connection that they describe (`global`, `identity`), exit codes
//! (`exit`), child processes (`child`), files with secrets (`files`), and the parsing and printing of text and times
//! (`text`, `time`).
//!
//! This module uses no command, so `backup`, `bench` and the commands of the binary can all use it.

#[macro_use]
mod output;

pub mod child;
pub mod exit;
pub mod files;
pub mod global;
#[doc(hidden)]
pub mod golden;
pub mod identity;
pub mod text;
pub mod time;
