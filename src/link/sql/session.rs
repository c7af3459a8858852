//! A connection to either database. Values travel as parameters, and return as text or bytes.

use std::collections::HashMap;
use std::time::Duration;

use bytes::BytesMut;
use mysql_async::prelude::Queryable;
use tokio_postgres::types::{Format, FromSql, IsNull, ToSql, Type, to_sql_checked};
use trivet_base::runtime::timeout;
use trivet_base::types::SourceTable;

use super::fault::SqlFault;
use crate::connections::Database;
use crate::context::Failure;
use crate::{mysql, postgres};

/// How long a statement may take.
const ANSWER_MAX: Duration = Duration::from_secs(60);
/// The timeouts release the locks of a frozen runner that has no successor.
const MYSQL_SETTINGS: &str = "SET SESSION sql_mode = 'STRICT_ALL_TABLES,NO_AUTO_VALUE_ON_ZERO', \
    sql_quote_show_create = 1, sql_safe_updates = 0, sql_select_limit = 18446744073709551615, \
    innodb_lock_wait_timeout = 10, lock_wait_timeout = 10, wait_timeout = 30, net_read_timeout = 30, net_write_timeout = 30";
/// Without `enable_seqscan`, a plan that was made for the empty table would scan the full one.
const POSTGRES_SETTINGS: &str = "SET lock_timeout = '10s'; SET idle_in_transaction_session_timeout = '30s'; \
    SET default_transaction_isolation = 'read committed'; SET enable_seqscan = off; SET jit = off; SET row_security = off";

/// The kind of database.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    /// MySQL or MariaDB.
    Mysql,
    /// PostgreSQL, through tokio-postgres.
    Postgres,
}

impl Dialect {
    pub(super) fn quoted(self, name: &str) -> String {
        match self {
            Dialect::Mysql => mysql::quoted(name),
            Dialect::Postgres => postgres::quoted(name),
        }
    }

    pub(super) fn table(self, table: &SourceTable) -> String {
        format!("{}.{}", self.quoted(&table.schema), self.quoted(&table.name))
    }

    /// Returns a function that yields the placeholders of one statement, in order.
    pub(super) fn placeholders(self) -> impl FnMut() -> String {
        let mut count = 0;
        move || {
            count += 1;
            if self == Dialect::Mysql { "?".to_owned() } else { format!("${count}") }
        }
    }
}

/// A parameter. PostgreSQL parses a text as the type of its column.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Value {
    /// NULL, also for an absent field.
    Null,
    /// MySQL may compare a text with an integer as floating-point numbers, so integers keep their type.
    Integer(i128),
    /// The text of a value of any type.
    Text(String),
    /// A binary value, which travels without conversion.
    Bytes(Vec<u8>),
}

/// A row of a result.
pub type Cells = Vec<Option<Vec<u8>>>;

/// A connection of a sink, with its prepared statements.
pub enum SqlSession {
    /// The library caches the prepared statements.
    Mysql(mysql_async::Conn),
    /// With the prepared statements. A link has a few dozen.
    Postgres(Box<tokio_postgres::Client>, HashMap<String, tokio_postgres::Statement>),
}

impl SqlSession {
    /// Connects, and overrides the server's defaults on which the sink depends.
    pub async fn open(dialect: Dialect, database: &Database) -> Result<SqlSession, Failure> {
        let (mut session, settings): (_, &[&str]) = match dialect {
            Dialect::Mysql => (
                SqlSession::Mysql(mysql::connect(database).await?),
                &[MYSQL_SETTINGS, "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED"],
            ),
            Dialect::Postgres => (
                SqlSession::Postgres(Box::new(postgres::connect(database).await?), HashMap::new()),
                &[POSTGRES_SETTINGS],
            ),
        };

        for setting in settings {
            session.run(setting).await?;
        }
        Ok(session)
    }

    /// The kind of database.
    pub fn dialect(&self) -> Dialect {
        if matches!(self, SqlSession::Mysql(_)) { Dialect::Mysql } else { Dialect::Postgres }
    }

    /// MySQL closes a session that sends a larger packet. The limit is fixed when the session begins.
    pub async fn packet_bytes_max(&mut self) -> Result<usize, SqlFault> {
        let found = match self.dialect() {
            Dialect::Mysql => self.texts("SELECT @@max_allowed_packet", &[]).await?.pop(),
            Dialect::Postgres => None,
        };
        Ok(found.and_then(|[bytes]| bytes.parse().ok()).unwrap_or(usize::MAX))
    }

    /// Runs a statement without parameters.
    pub async fn run(&mut self, statement: &str) -> Result<(), SqlFault> {
        match self {
            SqlSession::Mysql(connection) => answered(connection.query_drop(statement)).await,
            SqlSession::Postgres(client, _) => answered(client.batch_execute(statement)).await,
        }
    }

    /// Runs a prepared statement. On PostgreSQL, its results must be texts or bytes.
    pub async fn query(&mut self, statement: &str, values: &[&Value]) -> Result<Vec<Cells>, SqlFault> {
        match self {
            SqlSession::Mysql(connection) => {
                let values: Vec<_> = values.iter().copied().map(to_mysql).collect();
                let rows: Vec<mysql_async::Row> = answered(connection.exec(statement, values)).await?;
                Ok(rows.into_iter().map(|row| row.unwrap().into_iter().map(from_mysql).collect()).collect())
            }
            SqlSession::Postgres(client, prepared) => {
                if !prepared.contains_key(statement) {
                    prepared.insert(statement.to_owned(), answered(client.prepare(statement)).await?);
                }

                let values: Vec<_> = values.iter().map(|&value| value as &(dyn ToSql + Sync)).collect();
                let rows = answered(client.query(&prepared[statement], &values)).await?;
                let cell =
                    |row: &tokio_postgres::Row, index| Ok(row.try_get::<_, Option<Raw>>(index)?.map(|raw| raw.0));
                rows.iter().map(|row| (0..row.len()).map(|index| cell(row, index)).collect()).collect()
            }
        }
    }

    /// Runs a statement whose parameters and results are texts. NULL becomes the empty text.
    pub async fn texts<const N: usize>(
        &mut self,
        statement: &str,
        texts: &[&str],
    ) -> Result<Vec<[String; N]>, SqlFault> {
        let values: Vec<Value> = texts.iter().map(|&text| Value::Text(text.to_owned())).collect();
        let rows = self.query(statement, &Vec::from_iter(&values)).await?;
        let text = |row: &Cells, index: usize| {
            String::from_utf8_lossy(row.get(index).and_then(Option::as_deref).unwrap_or_default()).into_owned()
        };
        Ok(rows.iter().map(|row| std::array::from_fn(|index| text(row, index))).collect())
    }
}

async fn answered<T, E: Into<SqlFault>>(call: impl Future<Output = Result<T, E>>) -> Result<T, SqlFault> {
    let silent = || format!("the database has not answered within {ANSWER_MAX:?}: check its load and the network");
    timeout(ANSWER_MAX, call).await.ok_or_else(|| SqlFault::Failed(Failure::restart(silent())))?.map_err(Into::into)
}

fn to_mysql(value: &Value) -> mysql_async::Value {
    match value {
        Value::Null => mysql_async::Value::NULL,
        Value::Integer(number) => match (i64::try_from(*number), u64::try_from(*number)) {
            (Ok(signed), _) => signed.into(),
            (_, Ok(unsigned)) => unsigned.into(),
            _ => number.to_string().into(),
        },
        Value::Text(text) => text.into(),
        Value::Bytes(bytes) => bytes.into(),
    }
}

fn from_mysql(value: mysql_async::Value) -> Option<Vec<u8>> {
    match value {
        mysql_async::Value::NULL => None,
        mysql_async::Value::Bytes(bytes) => Some(bytes),
        number => Some(number.as_sql(true).into_bytes()),
    }
}

type AnyError = Box<dyn std::error::Error + Sync + Send>;

impl ToSql for Value {
    fn to_sql(&self, _: &Type, out: &mut BytesMut) -> Result<IsNull, AnyError> {
        match self {
            Value::Null => return Ok(IsNull::Yes),
            Value::Integer(number) => out.extend_from_slice(number.to_string().as_bytes()),
            Value::Text(text) => out.extend_from_slice(text.as_bytes()),
            Value::Bytes(bytes) => out.extend_from_slice(bytes),
        }
        Ok(IsNull::No)
    }

    fn accepts(_: &Type) -> bool {
        true
    }

    fn encode_format(&self, _: &Type) -> Format {
        if matches!(self, Value::Bytes(_)) { Format::Binary } else { Format::Text }
    }

    to_sql_checked!();
}

struct Raw(Vec<u8>);

impl FromSql<'_> for Raw {
    fn from_sql(_: &Type, raw: &[u8]) -> Result<Raw, AnyError> {
        Ok(Raw(raw.to_vec()))
    }

    fn accepts(_: &Type) -> bool {
        true
    }
}
