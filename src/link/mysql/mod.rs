//! MySQL and MariaDB as a source.
//!
//! A source has four connections to one server: for the binary log, for its end, for the definitions of tables, and for
//! their rows. It writes nothing. The log names its columns, so the link needs no history of schemas.
//!
//! | file | job |
//! |---|---|
//! | `connect`, `session` | open connections, bound their calls, and describe their errors |
//! | `check` | the settings and rights that a link needs |
//! | `gtid`, `server` | GTIDs as cursors; the end of the log, and the part that reads can see |
//! | `tokens`, `table`, `catalog` | the present definitions of the linked tables |
//! | `charset`, `value` | the one conversion of values to JSON |
//! | `keys`, `copy` | read rows by their primary key |
//! | `binlog` | reads changes |
//! | `source` | offers these parts to the runner |

mod binlog;
mod catalog;
mod charset;
mod check;
mod connect;
mod copy;
mod gtid;
mod keys;
mod server;
mod session;
mod source;
mod table;
mod tokens;
mod value;

pub use self::connect::{connect, failure, quoted};
pub use self::source::source;
