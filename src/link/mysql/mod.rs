//! MySQL and MariaDB as a source.
//!
//! A source has four connections to one server: for the binary log, for its end, for the definitions of tables, and for
//! their rows. It writes nothing. The log names its columns, so the link needs no history of schemas.
//!
//! | file | job |
//! |---|---|
//! | `connect`, `session` | open connections, bound their calls, and describe their errors |
//! | `check`, `filters`, `warnings` | the settings and rights that a link needs, and those that put it at risk |
//! | `gtid`, `server`, `xa` | GTIDs as cursors; the end of the log, and the part that reads can see |
//! | `tokens`, `table`, `catalog` | the present definitions of the linked tables |
//! | `foreign_keys` | which changes of other tables reach the linked ones |
//! | `unlogged` | notices tables that were replaced or emptied without an event |
//! | `charset`, `mapping`, `value` | the one conversion of values to JSON |
//! | `keys`, `copy` | read rows by their primary key |
//! | `binlog` | reads changes |
//! | `source` | offers these parts to the runner |
//! | `listing` | lists the tables of a database, for a printed definition |

mod binlog;
mod catalog;
mod charset;
mod check;
mod connect;
mod copy;
mod filters;
mod foreign_keys;
mod gtid;
mod keys;
mod listing;
mod mapping;
mod server;
mod session;
mod source;
mod table;
mod tokens;
mod unlogged;
mod value;
mod warnings;
mod xa;

pub use self::check::corrections;
pub use self::connect::{connect, failure, quoted};
pub use self::listing::list_tables;
pub use self::source::source;
