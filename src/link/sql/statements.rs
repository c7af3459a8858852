//! Reads, writes and deletes many rows of a table. The number of rows in a statement is a power of two, so a session
//! prepares few statements.

use std::collections::HashMap;

use super::fault::{Rejection, SqlFault};
use super::mapping::TableMapping;
use super::schema::{TargetColumn, TargetSchema};
use super::session::{Cells, Dialect, SqlSession, Value};

/// The limits of one statement. A single row may exceed the bytes.
const ROWS_MAX: usize = 256;
const PARAMETERS_MAX: usize = 16_384;
const BYTES_MAX: usize = 1 << 20;
/// Upper bounds of what MySQL's protocol adds to a packet, and to each parameter.
const PACKET_OVERHEAD: usize = 16;
const PARAMETER_OVERHEAD: usize = 12;
/// Number of keys in a page.
const PAGE_KEYS: usize = 2_000;

/// A table in a session. Rows are slices of values that begin with the primary key.
pub struct TargetTable {
    /// The connection, on which the caller begins and ends transactions.
    pub session: SqlSession,
    /// The table for which the session has prepared its statements. They keep the types of their parameters.
    pub schema: TargetSchema,
    /// How the link fills it.
    pub mapping: TableMapping,
    /// See [`SqlSession::packet_bytes_max`].
    pub packet_bytes_max: usize,
    /// Whether a row or a key has not fitted the table since `schema` was last confirmed.
    pub has_refused: bool,
    /// Whether the present rows are dead letters already, so that their failure says nothing about the table.
    pub is_repeating: bool,
}

/// An end of a table, in the order of its primary key.
#[derive(Clone, Copy)]
pub enum End {
    /// The smallest key.
    First,
    /// The greatest key.
    Last,
}

impl TargetTable {
    /// Inserts or updates rows.
    pub async fn upsert(&mut self, rows: &[&[Value]]) -> Result<(), SqlFault> {
        let statement = |dialect: Dialect, mapping: &TableMapping, count| {
            let mut next = dialect.placeholders();
            let rows = joined(0..count, ",", |_| format!("({})", joined(&mapping.columns, ",", |_| next())));
            upsert(dialect, mapping, &format!("VALUES {rows}"))
        };
        self.for_rows(rows, self.mapping.columns.len(), statement).await.map(drop)
    }

    /// Writes the row at one end of the table again. In an empty table, the statement runs without a row.
    pub async fn rewrite(&mut self, end: End) -> Result<(), SqlFault> {
        let dialect = self.session.dialect();
        let mapping = &self.mapping;
        let name = |column: &TargetColumn| format!("t.{}", dialect.quoted(&column.name));
        let direction = if matches!(end, End::First) { "ASC" } else { "DESC" };
        let order = joined(mapping.key_columns(), ", ", |column| format!("{} {direction}", name(column)));

        // The aliases keep the names in MySQL's clause for duplicates unambiguous.
        let columns =
            joined(mapping.columns.iter().enumerate(), ", ", |(at, column)| format!("{} AS trivet_{at}", name(column)));
        let row = format!("SELECT {columns} FROM {} t ORDER BY {order} LIMIT 1", dialect.table(&mapping.table));
        self.session.run(&upsert(dialect, mapping, &format!("SELECT * FROM ({row}) trivet_row WHERE true"))).await
    }

    /// Deletes rows by the primary keys that they are stored with.
    pub async fn delete(&mut self, rows: &[&[Value]]) -> Result<(), SqlFault> {
        let statement = |dialect: Dialect, mapping: &TableMapping, count| {
            format!("DELETE FROM {} WHERE {}", dialect.table(&mapping.table), has_key(dialect, mapping, count))
        };
        self.for_rows(rows, self.mapping.key_length, statement).await.map(drop)
    }

    /// For each row, reads the first `width` columns of the stored row with exactly the same primary key.
    pub async fn read(&mut self, rows: &[&[Value]], width: usize) -> Result<Vec<Option<Cells>>, SqlFault> {
        let statement = |dialect, mapping: &TableMapping, count| {
            format!("{} WHERE {}", select(dialect, mapping, width), has_key(dialect, mapping, count))
        };
        let found = self.for_rows(rows, self.mapping.key_length, statement).await?.into_iter();
        let mut found: HashMap<_, _> = found.map(|row| (self.mapping.stored_key(row.iter().flatten()), row)).collect();
        Ok(rows.iter().map(|row| found.remove(&row[..self.mapping.key_length])).collect())
    }

    /// Lists the primary keys that follow this one, or the first ones if it is empty.
    pub async fn keys(&mut self, after: &[Value]) -> Result<Vec<Cells>, SqlFault> {
        let dialect = self.session.dialect();
        let columns = self.mapping.key_columns();
        let name = |column: &TargetColumn| format!("t.{}", dialect.quoted(&column.name));
        let order = joined(columns, ", ", name);

        let mut next = parameters(dialect);
        let (condition, values) = match dialect {
            _ if after.is_empty() => ("true".to_owned(), Vec::new()),
            Dialect::Postgres => (format!("({order}) > ({})", joined(columns, ", ", next)), after.iter().collect()),
            // MySQL uses no index for a comparison of rows.
            Dialect::Mysql => {
                let condition = joined(0..columns.len(), " OR ", |last| {
                    joined(0..=last, " AND ", |at| {
                        format!("{} {} {}", name(&columns[at]), if at == last { '>' } else { '=' }, next(&columns[at]))
                    })
                });
                (condition, (0..after.len()).flat_map(|last| &after[..=last]).collect())
            }
        };

        let select = select(dialect, &self.mapping, columns.len());
        self.session.query(&format!("{select} WHERE {condition} ORDER BY {order} LIMIT {PAGE_KEYS}"), &values).await
    }

    /// Whether these values fit into one packet.
    fn can_send(&self, values: &[Value]) -> bool {
        PACKET_OVERHEAD + size(values) <= self.packet_bytes_max
    }

    /// Runs statements whose parameters are the first `width` values of each row.
    async fn for_rows(
        &mut self,
        mut rows: &[&[Value]],
        width: usize,
        statement: impl Fn(Dialect, &TableMapping, usize) -> String,
    ) -> Result<Vec<Cells>, SqlFault> {
        let mut found = Vec::new();
        while !rows.is_empty() {
            let most = rows_in_statement(rows, width, BYTES_MAX.min(self.packet_bytes_max));
            // The text of the statement travels in a packet of its own.
            let counts = (0..=most.ilog2()).rev().map(|power| 1_usize << power);
            let fitting = counts
                .map(|count| (count, statement(self.session.dialect(), &self.mapping, count)))
                .find(|(_, text)| PACKET_OVERHEAD + text.len() <= self.packet_bytes_max);
            let Some((count, statement)) = fitting.filter(|_| self.can_send(&rows[0][..width])) else {
                let limit = self.packet_bytes_max;
                let reason = format!("the row exceeds the database's max_allowed_packet of {limit} bytes: raise it");
                return Err(SqlFault::Rejected(Rejection::because(reason)));
            };

            let (part, rest) = rows.split_at(count);
            let values: Vec<&Value> = part.iter().flat_map(|row| &row[..width]).collect();
            found.extend(self.session.query(&statement, &values).await?);
            rows = rest;
        }
        Ok(found)
    }
}

/// An upper bound of the bytes that these parameters take.
fn size(values: &[Value]) -> usize {
    let bytes = |value: &Value| match value {
        Value::Text(text) => text.len(),
        Value::Bytes(bytes) => bytes.len(),
        Value::Integer(number) if i64::try_from(*number).is_err() => number.to_string().len(),
        Value::Null | Value::Integer(_) => size_of::<u64>(),
    };
    values.iter().map(|value| PARAMETER_OVERHEAD + bytes(value)).sum()
}

fn rows_in_statement(rows: &[&[Value]], width: usize, bytes_max: usize) -> usize {
    let mut bytes = PACKET_OVERHEAD;
    let fitting = rows.iter().take(ROWS_MAX.min(PARAMETERS_MAX / width)).take_while(|row| {
        bytes += size(&row[..width]);
        bytes <= bytes_max
    });
    1 << fitting.count().max(1).ilog2()
}

fn joined<T>(items: impl IntoIterator<Item = T>, separator: &str, text: impl FnMut(T) -> String) -> String {
    items.into_iter().map(text).collect::<Vec<_>>().join(separator)
}

/// Yields the placeholders for comparisons with columns.
fn parameters(dialect: Dialect) -> impl FnMut(&TargetColumn) -> String {
    let mut next = dialect.placeholders();
    move |column| match &column.cast {
        Some(cast) => format!("CAST({} AS {cast})", next()),
        None => next(),
    }
}

fn select(dialect: Dialect, mapping: &TableMapping, width: usize) -> String {
    let columns = joined(&mapping.columns[..width], ", ", |column| column.read.clone());
    format!("SELECT {columns} FROM {} t", dialect.table(&mapping.table))
}

fn has_key(dialect: Dialect, mapping: &TableMapping, count: usize) -> String {
    let mut next = parameters(dialect);
    match mapping.key_columns() {
        [only] => format!("{} IN ({})", dialect.quoted(&only.name), joined(0..count, ",", |_| next(only))),
        columns => joined(0..count, " OR ", |_| {
            joined(columns, " AND ", |column| format!("{} = {}", dialect.quoted(&column.name), next(column)))
        }),
    }
}

/// `rows` is a list of values, or a query.
fn upsert(dialect: Dialect, mapping: &TableMapping, rows: &str) -> String {
    let name = |column: &TargetColumn| dialect.quoted(&column.name);
    let insert = format!("INSERT INTO {} ({})", dialect.table(&mapping.table), joined(&mapping.columns, ", ", name));
    let key: Vec<String> = mapping.key_columns().iter().map(name).collect();
    let others: Vec<String> =
        mapping.columns[mapping.key_length..].iter().filter(|column| !column.is_fixed).map(name).collect();

    if dialect == Dialect::Mysql {
        let set =
            joined(if others.is_empty() { &key } else { &others }, ", ", |name| format!("{name} = VALUES({name})"));
        return format!("{insert} {rows} ON DUPLICATE KEY UPDATE {set}");
    }

    let set = joined(&others, ", ", |name| format!("{name} = excluded.{name}"));
    let action = if others.is_empty() { "NOTHING".to_owned() } else { format!("UPDATE SET {set}") };
    format!("{insert} OVERRIDING SYSTEM VALUE {rows} ON CONFLICT ({}) DO {action}", key.join(", "))
}
