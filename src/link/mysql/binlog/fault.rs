//! The reasons why a link cannot continue in the log.

use crate::context::Failure;
use crate::source::Scope;

/// A reason to stop. Tables are named by their index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BinlogFault {
    /// An event has a wrong checksum or form.
    Damaged,
    /// An event has this unknown type.
    Unknown(u8),
    /// The server reports that it could not log some changes.
    Incident,
    /// A change has no GTID, or one that the link has passed.
    NoGtid,
    /// A row lacks columns, or has only the difference of a JSON value.
    PartialRow(usize),
    /// The log does not name the columns of a table.
    NoNames(usize),
    /// A rollback concerns rows that the link no longer holds back.
    LateRollback,
    /// The server no longer has the log after the position.
    Purged,
    /// The server has another history than the one that the link has applied.
    Diverged,
}

impl BinlogFault {
    /// The cause and the next step.
    pub fn failure(self, scope: &Scope) -> Failure {
        let cause = match self {
            BinlogFault::Damaged => "the binary log has an event that links cannot read:".into(),
            BinlogFault::Unknown(kind) => format!("the binary log has an event of the unknown type {kind}:"),
            BinlogFault::Incident => "the server reports that its binary log lacks changes:".into(),
            BinlogFault::NoGtid => "the binary log has a transaction without a new GTID: keep gtid_mode (MySQL) or \
                              gtid_strict_mode (MariaDB) on, and"
                .into(),
            BinlogFault::PartialRow(table) => format!(
                "the binary log has a partial row of {}: make all sessions use binlog_row_image = FULL without \
                 PARTIAL_JSON, and",
                scope.tables[table]
            ),
            BinlogFault::NoNames(table) => {
                format!(
                    "the binary log does not name the columns of {}: set binlog_row_metadata = FULL, and",
                    scope.tables[table]
                )
            }
            BinlogFault::LateRollback => {
                "a large transaction has rolled back rows that the table may already have:".into()
            }
            BinlogFault::Purged => "the server has purged or lost the binary log after the link's position:".into(),
            BinlogFault::Diverged => {
                "the server lacks transactions that the link has applied, as after a failover or a reset \
                                of its log: resume the link when the server has them, or"
                    .into()
            }
        };
        Failure::position_lost(format!(
            "{cause} run `trivet link sweep {}` to copy the tables again",
            scope.context.name
        ))
    }
}
