//! Reads the rows of tables. It uses prepared statements, because the text protocol rounds FLOAT.

use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use mysql_async::prelude::Queryable;
use mysql_async::{Conn, Value};

use super::catalog::Catalog;
use super::connect::{code, failure, quoted, within};
use super::keys::{self, Condition};
use super::session::{QUERY_TIMEOUT, unexpected};
use super::table::Table;
use super::value::INVALID;
use crate::context::Failure;
use crate::source::{CHUNK_BYTES_MAX, CHUNK_ROWS_MAX, Chunk, Shape, SourceRow};

/// The rows of the first chunk, while their size is unknown.
const FIRST_ROWS: usize = 16;
/// The values of keys in one query. MariaDB turns longer lists into subqueries.
const LOOKUP_VALUES_MAX: usize = 500;
/// The error for a column that has been dropped or renamed.
const UNKNOWN_COLUMN: u16 = 1054;

/// Reads rows over one connection.
pub struct Copier {
    catalog: Arc<Catalog>,
    conn: tokio::sync::Mutex<Conn>,
    /// The rows that will probably fit into the next chunk. The server sends all requested rows in any case.
    limit: AtomicUsize,
}

impl Copier {
    /// Reads the tables of this catalog.
    pub fn new(catalog: Arc<Catalog>, conn: Conn) -> Copier {
        Copier { catalog, conn: conn.into(), limit: FIRST_ROWS.into() }
    }

    /// Reads a chunk. It begins at the start of the table if the order of the keys has changed.
    pub async fn read(&self, index: usize, after: Option<&str>) -> Result<Chunk, Failure> {
        let limit = self.limit.load(Relaxed);
        let condition = |table: &Table| {
            let after = after.and_then(|position| keys::after(table, position));
            let (condition, mut parameters) = after.unwrap_or(("TRUE".into(), Vec::new()));
            parameters.push(limit.into());
            Some((format!("{condition} ORDER BY {} LIMIT ?", keys::order(table)), parameters))
        };
        let (mut rows, mut bytes, mut next) = (Vec::new(), 0, None);
        self.select(index, condition, |table, shape, values| {
            if next.is_none() {
                let row = convert(table, shape, values);
                bytes += row.bytes();
                rows.push(row);
                next = (rows.len() == limit || bytes >= CHUNK_BYTES_MAX).then(|| keys::position(table, values));
            }
        })
        .await?;
        if let Some(fitting) = (CHUNK_BYTES_MAX * rows.len()).checked_div(bytes) {
            self.limit.store(fitting.clamp(1, CHUNK_ROWS_MAX), Relaxed);
        }
        Ok(Chunk { rows, next: next.map(|position| position.ok_or_else(unexpected)).transpose()? })
    }

    /// Reads the rows that have exactly these primary keys.
    pub async fn look_up(&self, index: usize, keys: &[Vec<String>]) -> Result<Vec<SourceRow>, Failure> {
        let keys: Vec<Vec<String>> =
            keys.iter().map(|key| key.iter().map(|json| keys::unquoted(json)).collect()).collect();
        let (mut rows, mut wanted) = (Vec::new(), keys.iter().collect::<HashSet<_>>());
        let width = keys.first().map_or(1, |key| key.len().max(1));
        for part in keys.chunks(LOOKUP_VALUES_MAX.div_ceil(width)) {
            let take = |table: &Table, shape: &Shape, values: &[Value]| {
                if keys::key_of(table, values).is_some_and(|key| wanted.remove(&key)) {
                    rows.push(convert(table, shape, values));
                }
            };
            self.select(index, |table| keys::among(table, part), take).await?;
        }
        Ok(rows)
    }

    /// Runs a query, and repeats it once if DDL has removed one of its columns.
    async fn select(
        &self,
        index: usize,
        condition: impl Fn(&Table) -> Option<Condition>,
        mut take: impl FnMut(&Table, &Shape, &[Value]),
    ) -> Result<(), Failure> {
        let (scope, mut conn, mut may_repeat) = (&self.catalog.scope, self.conn.lock().await, true);
        loop {
            let missing = || Failure::restart(format!("the table {} is missing: restore it", scope.tables[index]));
            let table = self.catalog.table(index).ok_or_else(missing)?;
            let shape = Shape::new(scope, index, table.names())?;
            let Some((condition, parameters)) = condition(&table) else { return Ok(()) };
            let query =
                format!("SELECT {} FROM {} FORCE INDEX (PRIMARY) WHERE {condition}", columns(&table), table.quoted);
            let run = async {
                let mut result = conn.exec_iter(query, parameters).await?;
                while let Some(row) = result.next().await? {
                    let values: Vec<Value> = row.unwrap_raw().into_iter().map(|it| it.unwrap_or(Value::NULL)).collect();
                    take(&table, &shape, &values);
                }
                result.drop_result().await
            };
            match within(QUERY_TIMEOUT, run).await? {
                Err(error) if may_repeat && code(&error) == Some(UNKNOWN_COLUMN) => may_repeat = false,
                outcome => return outcome.map_err(failure),
            }
            self.catalog.invalidate(index);
            self.catalog.refresh().await?;
        }
    }
}

fn columns(table: &Table) -> String {
    let columns =
        table.columns.iter().map(|column| if column.is_needed { quoted(&column.name) } else { "NULL".into() });
    columns.chain(keys::label_numbers(table)).collect::<Vec<_>>().join(",")
}

fn convert(table: &Table, shape: &Shape, values: &[Value]) -> SourceRow {
    shape.row(&mut |index, out| table.columns[index].kind.write(values.get(index).ok_or(INVALID)?, out))
}
