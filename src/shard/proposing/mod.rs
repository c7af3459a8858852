//! Turns the commands of clients into log entries.
//!
//! The `proposer` collects each waiting `command` into a `proposal`, the content of one entry. `line` starts the
//! proposer and the read gate of a Raft group. The guests of a carrier share all three.

pub mod command;
pub mod line;
pub mod proposal;
pub mod proposer;
