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
//! | `charset` | converts the texts of databases that are not in UTF-8 |
//! | `catalog`, `description`, `fingerprint`, `rewrites` | describe the tables |
//! | `settings`, `checks`, `identity`, `problems` | find what prevents a link, and safe statements that correct it |
//! | `types`, `values`, `conversion` | convert the texts of a row to its key and its document |
//! | `receiver`, `pgoutput`, `timelines`, `decoder`, `stream` | turn the log into events |
//! | `history` | checks that the server has the applied log |
//! | `slot` | creates, acquires and removes the slot |
//! | `shared` | the state that the source and its log share |
//! | `visibility`, `rows` | read the tables for sweeps |
//! | `server` | combines these parts into a source |
//! | `listing` | lists the tables of a schema, for a printed definition |
//! | `script` | finds the statements for `link check --sql` |
//!
//! Invariants
//! - The slot advances only to positions that the runner has confirmed.
//! - The log has no DDL. So each statement that can change documents or hide changes changes a fingerprint, or
//!   shows in the log's announcement of a table.

mod catalog;
mod charset;
mod checks;
mod connection;
mod conversion;
mod decoder;
mod description;
mod errors;
mod fingerprint;
mod history;
mod identity;
mod listing;
mod pgoutput;
mod problems;
mod receiver;
mod rewrites;
mod rows;
mod script;
mod server;
mod session;
mod settings;
mod shared;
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
pub use self::listing::list_tables;
pub use self::script::corrections;
pub use self::server::source;
pub use self::slot::{remove, retained};
