//! Sorts the errors of both databases by their cause: a row, the server, or either.

use crate::context::Failure;
use crate::{mysql, postgres};

/// The SQLSTATEs and their classes that describe a server or a session: connections, transactions, logins, deadlocks,
/// resources, locks, shutdowns, files, damaged data, and an exhausted sequence.
const SERVER_STATES: [&str; 20] = [
    "08", "25", "26", "28", "3B", "3D", "40", "53", "55006", "55P03", "57", "58", "70100", "72000", "F0", "XA",
    "HY001", "XX001", "XX002", "2200H",
];
/// MySQL gives many such errors a general SQLSTATE, so their numbers count.
const MYSQL_SERVER_ERRORS: [&[u16]; 6] = [
    // Disks, files and storage engines.
    &[1004, 1015, 1016, 1021, 1024, 1026, 1030, 1034, 1114, 1180, 1181, 1194, 1195, 1296, 1297, 1598, 1712, 1877],
    // Memory and other limits.
    &[1037, 1038, 1041, 1135, 1197, 1206, 1226, 1461, 1467, 1637, 1705, 3170],
    // Locks, conflicts and timeouts.
    &[1020, 1205, 1213, 1223, 1969, 3024, 3058, 3572],
    // Read-only servers, and replication.
    &[1036, 1290, 1792, 1836, 1874, 3100, 3101],
    // Rights, also those of the definer of a trigger.
    &[1044, 1045, 1227, 1370, 1419, 1449, 3118, 4151],
    // A table that is being altered.
    &[1412, 1615],
];
/// Smaller numbers come from the operating system or a storage engine.
const MYSQL_ERROR_FIRST: u16 = 1000;

/// Why a statement has failed.
pub enum SqlFault {
    /// The database has rejected a row.
    Rejected(Rejection),
    /// The error does not say whether a row or the server is the cause. It has a description for each case.
    Unexplained(Rejection, Failure),
    /// The user lacks a right.
    Denied(Failure),
    /// No row is the cause.
    Failed(Failure),
}

/// Why the database does not take a row.
pub struct Rejection {
    /// The reason, without any value.
    pub reason: String,
    /// The server's words, which may name the column. They can contain values, so they are never shown.
    pub hint: String,
    /// Whether the type of a column cannot hold a value.
    pub is_invalid_value: bool,
    /// See [`Refused::is_retried`](crate::sink::Refused::is_retried).
    pub is_retried: bool,
}

impl Rejection {
    /// A rejection that has nothing to do with the type of a column.
    pub fn because(reason: String) -> Rejection {
        Rejection { reason, hint: String::new(), is_invalid_value: false, is_retried: false }
    }

    fn from_sqlstate(state: &str, hint: &str) -> Rejection {
        let cause = match state {
            "22001" => "a value is too long",
            "22003" | "22008" => "a value is out of range",
            "22007" | "22009" | "22018" | "22P02" | "42601" | "01000" => {
                "a value is not valid for the type of its column"
            }
            "22012" => "the row causes a division by zero",
            "22021" => "a text contains a NUL character, which the database cannot store",
            "22P05" => "a text contains a NUL character, or one that the database's encoding lacks",
            "22032" => "a value is not valid JSON for the database",
            "2202E" => "the dimensions of an array do not match",
            "22004" | "23502" => "the row violates a constraint: a value must not be NULL",
            "23503" => "the row violates a foreign key",
            "23505" | "23P01" => "the row conflicts with another one in an index",
            "23000" | "23514" => "the row violates a constraint",
            "42000" | "54000" => "the row is too large for the table or an index",
            "54001" => "a value or a trigger is nested too deeply",
            "45000" | "P0001" => return Rejection::by_trigger(state, false),
            _ => "the database has rejected a value",
        };
        let reason = format!("{cause} (SQLSTATE {state})");
        Rejection { reason, hint: hint.to_owned(), is_invalid_value: state.starts_with("22"), is_retried: false }
    }

    /// A trigger that chooses no usual code for a bad row may report a temporary state.
    fn by_trigger(state: &str, is_retried: bool) -> Rejection {
        Rejection { is_retried, ..Rejection::because(format!("a trigger has refused the row (SQLSTATE {state})")) }
    }

    fn unexplained(code: &str) -> Rejection {
        let reason = format!(
            "the database fails with this row, but not without it ({code}): check the table's triggers, generated \
             columns and indexes"
        );
        Rejection { is_retried: true, ..Rejection::because(reason) }
    }
}

impl From<SqlFault> for Failure {
    fn from(fault: SqlFault) -> Failure {
        match fault {
            SqlFault::Rejected(Rejection { reason, .. }) => {
                Failure::restart(format!("{reason}: see the log of the database"))
            }
            SqlFault::Unexplained(_, failure) | SqlFault::Denied(failure) | SqlFault::Failed(failure) => failure,
        }
    }
}

fn describes_server(state: &str) -> bool {
    SERVER_STATES.iter().any(|prefix| state.starts_with(prefix))
}

impl From<mysql_async::Error> for SqlFault {
    fn from(error: mysql_async::Error) -> SqlFault {
        let mysql_async::Error::Server(server) = &error else { return SqlFault::Failed(mysql::failure(error)) };
        let code = server.code;
        let state = server.state.as_str();
        let hint = server.message.as_str();
        let is_listed = code < MYSQL_ERROR_FIRST || MYSQL_SERVER_ERRORS.iter().any(|codes| codes.contains(&code));

        SqlFault::Rejected(match (code, state.get(..2)) {
            (1142 | 1143, _) => return SqlFault::Denied(mysql::failure(error)),
            // A trigger that signals class 45 may choose any number.
            (_, Some("45")) => Rejection::by_trigger(state, false),
            _ if is_listed || describes_server(state) => return SqlFault::Failed(mysql::failure(error)),
            (1643 | 1644, class) => Rejection::by_trigger(state, !matches!(class, Some("22" | "23"))),
            // No default, no partition, or a failed check.
            (1364 | 1526 | 3819, _) => Rejection::from_sqlstate("23000", hint),
            (1267 | 1270 | 1271 | 1300 | 1366 | 1525 | 3854 | 3988, _) => Rejection {
                reason: format!(
                    "a value is not valid for the type or the character set of its column (SQLSTATE {state})"
                ),
                hint: hint.to_owned(),
                is_invalid_value: true,
                is_retried: false,
            },
            // A value that would be cut.
            (1265, _) => Rejection { is_invalid_value: true, ..Rejection::from_sqlstate(state, hint) },
            // 1118 is a row that is too large.
            (1118, _) | (_, Some("22" | "23")) => Rejection::from_sqlstate(state, hint),
            _ => return SqlFault::Unexplained(Rejection::unexplained(&format!("error {code}")), mysql::failure(error)),
        })
    }
}

impl From<tokio_postgres::Error> for SqlFault {
    fn from(error: tokio_postgres::Error) -> SqlFault {
        let Some(server) = error.as_db_error() else { return SqlFault::Failed(postgres::failure(error)) };
        let state = server.code().code();
        let place = server.where_().unwrap_or_default();
        let describes_row = matches!(state.get(..2), Some("21" | "22" | "23" | "54" | "P0"));
        let is_raised = server.routine() == Some("exec_stmt_raise");

        SqlFault::Rejected(match state {
            _ if describes_server(state) => return SqlFault::Failed(postgres::failure(error)),
            _ if is_raised => Rejection::by_trigger(state, !describes_row),
            _ if server.routine() == Some("check_enable_rls") => {
                let advice = "give the user BYPASSRLS, or disable row security for that table";
                return SqlFault::Denied(Failure::stop(format!("{}: {advice}", server.message())));
            }
            "42501" => return SqlFault::Denied(postgres::failure(error)),
            // The parsers of some types report a bad parameter as a syntax error or an internal error.
            "42601" | "XX000" if place.contains('$') => {
                Rejection { is_invalid_value: true, ..Rejection::from_sqlstate(state, place) }
            }
            _ if describes_row => Rejection::from_sqlstate(state, place),
            _ => {
                return SqlFault::Unexplained(
                    Rejection::unexplained(&format!("SQLSTATE {state}")),
                    postgres::failure(error),
                );
            }
        })
    }
}
