//! Reads the rows of tables. It uses prepared statements, because the text protocol rounds FLOAT.

use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use mysql_async::prelude::Queryable;
use mysql_async::{Conn, Value};

use super::catalog::Catalog;
use super::connect::{code, failure, is_denied, quoted, within};
use super::keys::{self, Condition};
use super::session::{LOCKED, LockWait, QUERY_TIMEOUT, set_lock_wait, unexpected};
use super::table::{MysqlColumn, MysqlTable, is_missing};
use super::value::{INVALID, MysqlType};
use crate::context::Failure;
use crate::source::{CHUNK_BYTES_MAX, CHUNK_ROWS_MAX, Chunk, Found, Shape, SourceRow};

/// The rows of the first chunk, while their size is unknown.
const FIRST_ROWS: usize = 16;
/// The values of keys in one query. MariaDB turns longer lists into subqueries.
const LOOKUP_VALUES_MAX: usize = 500;
/// The errors for a column that has been dropped or renamed, and for a table that has just been rebuilt.
const CHANGED_TABLE: [u16; 2] = [1054, 1412];

/// Reads rows over one connection.
pub struct Copier {
    catalog: Arc<Catalog>,
    conn: tokio::sync::Mutex<Conn>,
    /// For each part of the link, the rows that will probably fit into its next chunk. The server sends all requested rows.
    limits: Vec<AtomicUsize>,
}

impl Copier {
    /// Reads the tables of this catalog.
    pub async fn new(catalog: Arc<Catalog>, mut conn: Conn) -> Result<Copier, Failure> {
        set_lock_wait(&mut conn, LockWait::Short).await?;
        let limits = catalog.scope.parts.iter().map(|_| FIRST_ROWS.into()).collect();
        Ok(Copier { catalog, conn: conn.into(), limits })
    }

    /// Reads a chunk. It begins at the start of the table if the order of the keys has changed.
    pub async fn read(&self, index: usize, after: Option<&str>) -> Result<Chunk, Failure> {
        let limit = self.limit(index).load(Relaxed);
        let condition = |table: &MysqlTable| {
            let after = after.and_then(|position| keys::after(table, position));
            let (condition, mut parameters) = after.unwrap_or(("TRUE".into(), Vec::new()));
            parameters.push(limit.into());
            vec![(format!("{condition} ORDER BY {} LIMIT ?", keys::order(table)), parameters)]
        };

        let mut rows = Vec::new();
        let mut bytes = 0;
        let mut next = None;
        self.select(index, condition, |table, shape, values| {
            if next.is_none() {
                let row = convert(table, shape, values);
                bytes += row.bytes();
                rows.push(row);
                next = (rows.len() == limit || bytes >= CHUNK_BYTES_MAX).then(|| keys::position(table, values));
            }
        })
        .await?;

        // Adapt the limit of the next chunk to the size of these rows.
        if let Some(fitting) = (CHUNK_BYTES_MAX * rows.len()).checked_div(bytes) {
            self.limit(index).store(fitting.clamp(1, CHUNK_ROWS_MAX), Relaxed);
        }
        Ok(Chunk { rows, next: next.map(|position| position.ok_or_else(unexpected)).transpose()? })
    }

    fn limit(&self, index: usize) -> &AtomicUsize {
        &self.limits[self.catalog.scope.part_of(index)]
    }

    /// Reads the rows that have exactly these primary keys.
    pub async fn look_up(&self, index: usize, keys: &[Vec<String>]) -> Result<Found, Failure> {
        let keys: Vec<Vec<String>> =
            keys.iter().map(|key| key.iter().map(|json| keys::unquoted(json)).collect()).collect();

        let mut uncertain: Vec<usize> = Vec::new();
        let conditions = |table: &MysqlTable| {
            let all: Vec<_> = keys.iter().map(|key| keys::spellings(table, key)).collect();
            uncertain = (0..all.len()).filter(|&key| !all[key].is_complete).collect();
            let known: Vec<Vec<Value>> = all.into_iter().flat_map(|spellings| spellings.list).collect();
            let parts = known.chunks(LOOKUP_VALUES_MAX.div_ceil(table.primary.len().max(1)));
            parts.map(|part| keys::among(table, part)).collect()
        };

        let mut rows = Vec::new();
        let mut unmatched: HashSet<_> = keys.iter().collect();
        let take = |table: &MysqlTable, shape: &Shape, values: &[Value]| {
            if keys::key_of(table, values).is_some_and(|key| unmatched.remove(&key)) {
                rows.push(convert(table, shape, values));
            }
        };
        self.select(index, conditions, take).await?;
        let unknown = uncertain.into_iter().filter(|&key| unmatched.contains(&keys[key])).collect();
        Ok(Found { rows, unknown })
    }

    /// Runs a query for each condition.
    async fn select(
        &self,
        index: usize,
        mut conditions: impl FnMut(&MysqlTable) -> Vec<Condition>,
        mut take: impl FnMut(&MysqlTable, &Shape, &[Value]),
    ) -> Result<(), Failure> {
        let scope = &self.catalog.scope;
        let name = &scope.tables[index];
        let mut conn = self.conn.lock().await;
        let table = self.catalog.table(index).ok_or_else(|| self.changed(index))?;
        if let Some(obstacle) = table.obstacle(name) {
            return Err(Failure::of_table(obstacle));
        }

        let shape = table.shape(scope, index).map_err(|misfit| Failure::of_table(misfit.text))?;
        let start = format!("SELECT {} FROM {} FORCE INDEX (PRIMARY)", columns(&table), table.quoted);
        for (condition, parameters) in conditions(&table) {
            let run = async {
                let mut result = conn.exec_iter(format!("{start} WHERE {condition}"), parameters).await?;
                while let Some(row) = result.next().await? {
                    let values: Vec<_> = row.unwrap_raw().into_iter().map(|it| it.unwrap_or(Value::NULL)).collect();
                    take(&table, &shape, &values);
                }
                result.drop_result().await
            };
            within(QUERY_TIMEOUT, run).await?.map_err(|error| self.failure_of_read(index, error))?;
        }
        Ok(())
    }

    fn failure_of_read(&self, index: usize, error: mysql_async::Error) -> Failure {
        let name = &self.catalog.scope.tables[index];
        if code(&error) == Some(LOCKED) {
            return Failure::of_table(format!(
                "another session locks the table {name}: the link continues when that lock ends"
            ));
        }

        let has_changed = code(&error).is_some_and(|code| CHANGED_TABLE.contains(&code));
        if has_changed || is_missing(&error) || is_denied(&error) { self.changed(index) } else { failure(error) }
    }

    /// Makes the runner read the table's definition again, and then the rows.
    fn changed(&self, index: usize) -> Failure {
        self.catalog.invalidate(index);
        let name = &self.catalog.scope.tables[index];
        Failure::of_table(format!("{name} was changed or dropped while the link read it: the link tries again"))
    }
}

fn columns(table: &MysqlTable) -> String {
    let expression = |column: &MysqlColumn| match column.kind {
        _ if !column.is_needed => "NULL".into(),
        MysqlType::Other => format!("CONVERT({} USING utf8mb4)", quoted(&column.name)),
        _ => quoted(&column.name),
    };
    table.columns.iter().map(expression).chain(keys::label_numbers(table)).collect::<Vec<_>>().join(",")
}

fn convert(table: &MysqlTable, shape: &Shape, values: &[Value]) -> SourceRow {
    shape.row(&mut |index, out| {
        let column = &table.columns[index];
        let value = values.get(index).ok_or(INVALID)?;
        // With replacement characters, two rows could share a key.
        if column.is_key {
            return column.kind.write(value, out);
        }
        column.kind.write_or_replace(value, out);
        Ok(())
    })
}
