//! PostgreSQL 14 or later as a source, and the connections of its sink.
//!
//! The operator creates a publication. The link creates one replication slot, and reads it with the plugin `pgoutput`.
//! A source has three sessions: one for the log, one for the rows of sweeps, and one for short queries. All receive
//! values as text under the same settings, so the copy and the log give equal bytes. tokio-postgres has neither
//! replication nor text results for queries with parameters, so only the sink uses it.
//!
//! | file | job |
//! |---|---|
//! | `connection`, `session`, `errors` | TLS, the login, queries, and their failures |
//! | `catalog`, `checks` | describe the tables, and find what prevents a link |
//! | `types`, `values` | convert the text of a column to JSON |
//! | `pgoutput`, `timelines`, `decoder`, `stream` | turn the log into events |
//! | `slot` | creates, acquires and removes the slot |
//! | `visibility`, `rows` | read the tables for sweeps |
//! | `server` | combines these parts into a source |
//!
//! Invariants
//! - The slot advances only to positions that the runner has confirmed.
//! - The log has no DDL. So each statement that can change documents or hide changes also changes a fingerprint.

mod catalog;
mod checks;
mod connection;
mod decoder;
mod errors;
mod pgoutput;
mod rows;
mod server;
mod session;
mod slot;
mod stream;
#[cfg(test)]
mod tests;
mod timelines;
mod types;
mod values;
mod visibility;

pub use self::connection::{connect, quoted};
pub use self::errors::failure;
pub use self::server::source;
pub use self::slot::{remove, retained};
