//! The databases that `binlog_do_db` and `binlog_ignore_db` keep out of the log.
//!
//! The server filters a row by its table, but a statement by the default database of its session.

use super::catalog::TableNameIndex;

const ADVICE: &str = "remove binlog_do_db and binlog_ignore_db from the server's configuration, and restart it";

/// The filters of a server. Only a restart changes them.
#[derive(Default)]
pub struct Filters {
    only: String,
    ignored: String,
}

impl Filters {
    /// The filters in the status of the log.
    pub fn new([_, _, only, ignored]: [String; 4]) -> Filters {
        Filters { only, ignored }
    }

    /// Whether the log has all databases.
    pub fn are_empty(&self) -> bool {
        self.only.is_empty() && self.ignored.is_empty()
    }

    /// Why the link cannot follow the tables of a database.
    pub fn problem(&self, names: &TableNameIndex, schema: &str) -> Option<String> {
        let is_in = |list: &str| list.split(',').any(|name| names.folded(name) == names.folded(schema));
        let is_omitted = if self.only.is_empty() { is_in(&self.ignored) } else { !is_in(&self.only) };
        is_omitted.then(|| format!("the binary log omits the database {schema}: {ADVICE}"))
    }

    /// The cost for the databases that the log has.
    pub fn warning(&self) -> Option<String> {
        (!self.are_empty()).then(|| {
            format!(
                "the binary log omits TRUNCATE and other statements of a session whose default database it filters, \
                 so the link compares all tables after each TRUNCATE, ALTER TABLE and RENAME TABLE on the server: {ADVICE}"
            )
        })
    }
}
