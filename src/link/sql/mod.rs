//! Write-behind: keeps a table in MySQL, MariaDB or PostgreSQL equal to a table of Trivet.
//!
//! One transaction writes a chunk of rows and the position after it, so each change takes effect once. Databases round,
//! cut and pad values without an error. So the sink reads each row back before it commits, and refuses it if it differs.
//!
//! | file | job |
//! |---|---|
//! | `session` | runs statements on either database |
//! | `fault` | sorts their errors by cause |
//! | `numbers` | compares numbers and JSON without losing digits |
//! | `kind` | converts fields to the values of columns, and compares them |
//! | `schema` | reads the columns of a table, and finds what makes it unsuitable |
//! | `keys` | maps keys to primary keys, and back |
//! | `uniform` | the second spelling of keys with rare times |
//! | `mapping` | maps documents to rows |
//! | `statements` | reads, writes and deletes many rows |
//! | `batch` | applies or compares a chunk |
//! | `isolation` | finds the bad rows of a chunk |
//! | `fence` | the link's row in `trivet_links`: token and position |
//! | `writer` | the sink, and `link check` |

mod batch;
mod fault;
mod fence;
mod isolation;
mod keys;
mod kind;
mod mapping;
mod numbers;
mod schema;
mod session;
mod statements;
mod uniform;
mod writer;

pub use session::Dialect;
pub use writer::{check, sink};
