//! Reads the rows of a table through the index of its primary key.

use serde::de::IgnoredAny;

use super::catalog::Table;
use super::connection::quoted;
use super::errors::Error;
use super::session::Session;
use super::types::Types;
use super::values::{self, Kind};
use crate::context::Failure;
use crate::source::{CHUNK_BYTES_MAX, CHUNK_ROWS_MAX, Chunk, Scope, Shape, SourceRow};

/// The class of the SQLSTATEs of values that do not fit their types.
const BAD_VALUE: &str = "22";

/// A column of the primary key.
struct KeyColumn {
    /// Its index among the selected columns.
    index: usize,
    name: String,
    type_name: String,
}

/// The queries for one table.
pub struct Reader {
    shape: Shape,
    kinds: Vec<Option<Kind>>,
    key: Vec<KeyColumn>,
    select: String,
    operator_schemas: String,
}

impl Reader {
    /// A reader for the table with this index in the scope, which has passed the checks.
    pub fn new(scope: &Scope, index: usize, table: &Table, types: &Types) -> Result<Reader, Failure> {
        let columns = table.used_columns(scope);
        let key_column = |name: &String| {
            let index = columns.iter().position(|column| column.name == *name).ok_or_else(Error::malformed)?;
            Ok(KeyColumn { index, name: quoted(name), type_name: types.base_name(columns[index].type_oid).to_owned() })
        };
        let list = Vec::from_iter(columns.iter().map(|column| format!("t.{}", quoted(&column.name)))).join(", ");
        Ok(Reader {
            shape: Shape::new(scope, index, columns.iter().map(|column| column.name.clone()).collect())?,
            kinds: columns.iter().map(|column| types.kind(column.type_oid)).collect(),
            key: table.primary.iter().map(key_column).collect::<Result<_, Error>>()?,
            select: format!("SELECT {list} FROM {} t", table.name),
            operator_schemas: table.operator_schemas.clone(),
        })
    }

    /// Reads the next chunk. Its `next` has the names and types of the key, and the texts of the last row's key. The
    /// reading begins again if the key has changed, because the order may have changed too.
    pub async fn read(&self, session: &mut Session, after: Option<&str>) -> Result<Chunk, Error> {
        let after = after.and_then(|after| serde_json::from_str::<(String, Vec<Vec<u8>>)>(after).ok());
        let after = after.filter(|(key, _)| *key == self.typed_key()).map(|(_, texts)| texts).unwrap_or_default();
        let condition = if after.is_empty() { String::new() } else { self.condition(">", "$") };
        let order = self.list(|_, column| format!("t.{}", column.name));
        let sql = format!("{} {condition} ORDER BY {order} LIMIT {CHUNK_ROWS_MAX}", self.select);
        let (mut chunk, mut bytes) = (Chunk::default(), 0);
        let mut visit = |texts: &[Option<&[u8]>]| {
            let row = self.row(texts);
            bytes += row.bytes();
            chunk.rows.push(row);
            if chunk.rows.len() >= CHUNK_ROWS_MAX || bytes >= CHUNK_BYTES_MAX {
                let last = Vec::from_iter(self.key.iter().map(|column| texts.get(column.index)));
                chunk.next = Some(serde_json::json!([self.typed_key(), last]).to_string());
            }
            chunk.next.is_none()
        };
        self.find_operators(session).await?;
        session.fetch(&sql, &after, &mut visit).await?;
        Ok(chunk)
    }

    /// Reads the rows with these keys. If the server refuses a value, the reader halves the list until it finds the key.
    pub async fn look_up(&self, session: &mut Session, keys: &[Vec<String>]) -> Result<Vec<SourceRow>, Error> {
        let arrays = self.list(|number, _| format!("pg_catalog.unnest(${number}::pg_catalog.text[])"));
        let (names, condition) = (self.list(|number, _| format!("c{number}")), self.condition("=", "k.c"));
        // LIMIT makes the server search the index once for each key.
        let sql =
            format!("SELECT r.* FROM ROWS FROM ({arrays}) k({names}), LATERAL ({} {condition} LIMIT 1) r", self.select);
        let keys: Vec<Vec<String>> = keys.iter().filter_map(|key| self.elements(key)).collect();
        let (mut rows, mut lists) = (Vec::new(), Vec::from_iter(keys.chunks(CHUNK_ROWS_MAX)));
        self.find_operators(session).await?;
        while let Some(list) = lists.pop() {
            let array =
                |at: usize| format!("{{{}}}", Vec::from_iter(list.iter().map(|key| key[at].as_str())).join(","));
            let parameters: Vec<_> = (0..self.key.len()).map(|at| array(at).into_bytes()).collect();
            let mut found = Vec::new();
            let mut visit = |texts: &[Option<&[u8]>]| {
                found.push(self.row(texts));
                true
            };
            match session.fetch(&sql, &parameters, &mut visit).await {
                Ok(()) => rows.append(&mut found),
                Err(error) if !error.is(BAD_VALUE) => return Err(error),
                Err(_) if list.len() > 1 => lists.extend(list.chunks(list.len().div_ceil(2))),
                Err(_) => {}
            }
        }
        Ok(rows)
    }

    /// The values of a key as elements of arrays. `None` if the key does not fit the columns.
    fn elements(&self, key: &[String]) -> Option<Vec<String>> {
        let element = |(column, json): (&KeyColumn, &String)| {
            let text = self.kinds[column.index].as_ref()?.input(json)?;
            Some(format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\"")))
        };
        (key.len() == self.key.len()).then(|| self.key.iter().zip(key).map(element).collect())?
    }

    /// Without the operators of its extension, a type such as `citext` would compare in another order than its index.
    async fn find_operators(&self, session: &mut Session) -> Result<(), Error> {
        let sql = "SELECT pg_catalog.to_json(pg_catalog.set_config('search_path', $1, false))";
        session.query::<IgnoredAny>(sql, &[&self.operator_schemas]).await.map(drop)
    }

    /// Compares the key with the values whose names are `prefix` and a number.
    fn condition(&self, operator: &str, prefix: &str) -> String {
        let values = self.list(|number, column| format!("{prefix}{number}::{}", column.type_name));
        format!("WHERE ({}) {operator} ({values})", self.typed_key())
    }

    /// A domain over an enum has no operators, so the columns are cast to their base types. The index still applies.
    fn typed_key(&self) -> String {
        self.list(|_, column| format!("t.{}::{}", column.name, column.type_name))
    }

    fn list(&self, item: impl Fn(usize, &KeyColumn) -> String) -> String {
        Vec::from_iter((1..).zip(&self.key).map(|(number, column)| item(number, column))).join(", ")
    }

    fn row(&self, texts: &[Option<&[u8]>]) -> SourceRow {
        self.shape.row(&mut |column, out| {
            values::write(self.kinds[column].as_ref(), *texts.get(column).ok_or("the server sent no value")?, out)
        })
    }
}
