//! Reads the binary log, as a replica does.
//!
//! ```text
//!  wire --bytes--> frames --events--> decoder --rows--> transactions --committed rows--> log
//!                                     statement, rows, table_map, cell, json
//! ```
//!
//! Only `wire` and `log` wait for the server. The other files are pure, and read all input through `input`, which
//! checks each length. The client library has its own reader of the log, but that expands a compressed transaction in
//! one piece, misreads some values, and panics at others.

mod cell;
mod decoder;
mod fault;
mod frames;
mod input;
mod json;
mod log;
mod packed;
mod rows;
mod statement;
mod table_map;
#[cfg(test)]
mod tests;
mod transactions;
mod wire;

pub use self::log::{follow, may_read};
