//! Turns the commands of clients into log entries.

pub mod command;
pub mod line;
pub mod proposal;
pub mod proposer;
