//! Reads the binary log, as a replica does.
//!
//! ```text
//!  wire --bytes--> frames --events--> decoder --rows--> transactions --committed rows--> log
//!                                     statement, targets, columns, side_effects, bookkeeping   what a statement changes
//!                                     table_map, images, cell, json, rows   the rows of linked tables
//!                                     parents, cascades   what foreign keys change
//!                                     trail   whether the log continues the applied history
//! ```
//!
//! `history` and `crashes` decide where the log begins, and whether it is complete. Only they, `requests`, `wire`,
//! `bookkeeping` and `log` wait for the server. The other files are pure, and read all input through `input`, which
//! checks each length. The client library has its own reader of the log, but that expands a compressed transaction in
//! one piece, misreads some values, and panics at others.

mod bookkeeping;
mod cascades;
mod cell;
mod columns;
mod crashes;
mod decoder;
mod fault;
mod frames;
mod history;
mod images;
mod input;
mod json;
mod log;
mod packed;
mod parents;
mod requests;
mod rows;
mod side_effects;
mod statement;
mod table_map;
mod targets;
#[cfg(test)]
mod tests;
mod trail;
mod transactions;
mod wire;

pub use self::history::begin;
pub use self::log::follow;
pub use self::requests::may_read;
