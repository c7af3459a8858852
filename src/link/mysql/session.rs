//! A connection of a source, whose results do not depend on the server's defaults.

use std::time::Duration;

use mysql_async::prelude::Queryable;
use mysql_async::{Conn, OptsBuilder, Row, Value};

use super::connect::{connect_with, failure, within};
use crate::connections::Database;
use crate::context::Failure;

/// The time for one query with its result.
pub const QUERY_TIMEOUT: Duration = Duration::from_secs(60);
/// The error after a session has waited too long for a lock.
pub const LOCKED: u16 = 1205;
/// The protocol's limit. A row can be larger than the server's `max_allowed_packet`.
const PACKET_BYTES_MAX: usize = 1 << 30;
/// Texts arrive in the character set of their column, as in the log. Keys may have any date that a table can store.
const SETTINGS: [&str; 2] = [
    "SET character_set_results = binary, sql_mode = 'ALLOW_INVALID_DATES', sql_quote_show_create = 1, \
     sql_select_limit = 18446744073709551615, sql_big_selects = 1, max_sort_length = 8192, completion_type = 0, \
     lock_wait_timeout = 50, wait_timeout = 2000000",
    "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED, READ ONLY",
];

/// How long a session waits for a locked table. All tables of a link share its sessions.
#[derive(Clone, Copy)]
pub enum LockWait {
    /// MySQL waits a second nevertheless.
    None = 0,
    /// Outlasts the lock of an ordinary migration.
    Short = 1,
    /// The wait of the [`SETTINGS`].
    Long = 50,
}

/// Sets the wait of a session.
pub async fn set_lock_wait(conn: &mut Conn, wait: LockWait) -> Result<(), Failure> {
    answer(conn.query_drop(format!("SET lock_wait_timeout = {}", wait as u8))).await
}

/// Opens a read-only connection with the [`SETTINGS`].
pub async fn open(database: &Database) -> Result<Conn, Failure> {
    let options = OptsBuilder::default().max_allowed_packet(Some(PACKET_BYTES_MAX)).setup(SETTINGS.to_vec());
    connect_with(database, options).await
}

/// Waits for the result of a query.
pub async fn answer<T>(query: impl Future<Output = mysql_async::Result<T>>) -> Result<T, Failure> {
    within(QUERY_TIMEOUT, query).await?.map_err(failure)
}

/// The first columns of a row as texts. NULL and missing columns are empty.
pub fn texts<const N: usize>(row: &Row) -> [String; N] {
    std::array::from_fn(|index| match row.as_ref(index) {
        None | Some(Value::NULL) => String::new(),
        Some(Value::Bytes(bytes)) => String::from_utf8_lossy(bytes).into_owned(),
        Some(number) => number.as_sql(true),
    })
}

/// Runs a query without parameters.
pub async fn rows<const N: usize>(conn: &mut Conn, query: &str) -> Result<Vec<[String; N]>, Failure> {
    Ok(answer(conn.query(query)).await?.iter().map(texts).collect())
}

/// Runs a query that has one row.
pub async fn row<const N: usize>(conn: &mut Conn, query: &str) -> Result<[String; N], Failure> {
    rows(conn, query).await?.pop().ok_or_else(unexpected)
}

/// The failure for an answer that has the wrong form.
pub fn unexpected() -> Failure {
    Failure::restart("the database has sent an unexpected answer: connect to it directly, without a proxy".into())
}

/// Builds a list for SQL, such as `?,?,?`.
pub fn repeated(expression: &str, count: usize, separator: &str) -> String {
    vec![expression; count].join(separator)
}
