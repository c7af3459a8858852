//! Turns the commands of clients into log entries.

pub mod command;
pub mod proposal;
pub mod proposer;
pub mod line;
