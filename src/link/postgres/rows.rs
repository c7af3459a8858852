//! Reads the rows of a table through the index of its primary key.

use serde::de::IgnoredAny;

use super::catalog::{LinkedTable, PostgresColumn};
use super::connection::quoted;
use super::conversion::Conversion;
use super::errors::{Error, UNTRANSLATABLE};
use super::pgoutput::Datum;
use super::session::PostgresSession;
use super::types::Types;
use super::values::Kind;
use crate::source::{CHUNK_BYTES_MAX, CHUNK_ROWS_MAX, Chunk, Found, SourceRow};

/// The class of the SQLSTATEs of values that do not fit their types.
const BAD_VALUE: &str = "22";
/// The SQLSTATE with which some types of extensions refuse a value.
const BAD_SYNTAX: &str = "42601";
/// How long a read waits for a lock. All tables share its session.
const LOCK_WAIT_MAX: &str = "250ms";

/// A column of the primary key.
struct KeyColumn {
    /// Its index among the selected columns.
    index: usize,
    name: String,
    type_name: String,
    kind: Kind,
}

/// The queries for one table.
pub struct RowReader {
    conversion: Conversion,
    key: Vec<KeyColumn>,
    select: String,
    operator_schemas: String,
}

impl RowReader {
    /// A reader for a table that has passed the checks.
    pub fn new(linked: LinkedTable, types: &Types) -> Result<RowReader, Error> {
        let table = &linked.table;
        let key_column = |name: &String| {
            let found = table.logged_columns().enumerate().find(|(_, column)| column.name == *name);
            let (index, column) = found.ok_or_else(Error::malformed)?;
            let type_name = types.base_name(column.type_oid).to_owned();
            Ok(KeyColumn { index, name: quoted(name), type_name, kind: types.kind(column.type_oid) })
        };

        // The user may lack the right to read an excluded column.
        let item =
            |it: &PostgresColumn| if linked.uses(it) { format!("t.{}", quoted(&it.name)) } else { "NULL".to_owned() };
        let list = Vec::from_iter(table.logged_columns().map(item)).join(", ");
        Ok(RowReader {
            key: table.primary.iter().map(key_column).collect::<Result<_, Error>>()?,
            select: format!("SELECT {list} FROM {} t", table.name),
            operator_schemas: table.operator_schemas.clone(),
            conversion: linked.conversion,
        })
    }

    /// Reads the next chunk. Its `next` has the names, types and encoding of the key, and the texts of the last row's
    /// key. The reading begins again if the key has changed, because the order may have changed too.
    pub async fn read(&self, session: &mut PostgresSession, after: Option<&str>) -> Result<Chunk, Error> {
        let key_form = self.typed_key() + &session.charset.name;
        let after = after.and_then(|after| serde_json::from_str::<(String, Vec<Vec<u8>>)>(after).ok());
        let after = after.filter(|(key, _)| *key == key_form).map(|(_, texts)| texts).unwrap_or_default();

        let condition = if after.is_empty() { String::new() } else { self.condition(">", "$") };
        let order = self.list(|_, column| format!("t.{}", column.name));
        let sql = format!("{} {condition} ORDER BY {order} LIMIT {CHUNK_ROWS_MAX}", self.select);

        let mut chunk = Chunk::default();
        let mut bytes = 0;
        let mut visit = |texts: &[Option<&[u8]>]| {
            let row = self.row(texts);
            bytes += row.as_ref().map_or(0, SourceRow::bytes);
            chunk.rows.extend(row);
            if chunk.rows.len() >= CHUNK_ROWS_MAX || bytes >= CHUNK_BYTES_MAX {
                let last = Vec::from_iter(self.key.iter().map(|column| texts.get(column.index)));
                chunk.next = Some(serde_json::json!([key_form, last]).to_string());
            }
            chunk.next.is_none()
        };

        self.prepare_session(session).await?;
        session.fetch(&sql, &after, &mut visit).await?;
        Ok(chunk)
    }

    /// Reads the rows with these keys. If the server refuses a value, the reader halves the list until it finds the key.
    pub async fn look_up(&self, session: &mut PostgresSession, keys: &[Vec<String>]) -> Result<Found, Error> {
        let arrays = self.list(|number, _| format!("pg_catalog.unnest(${number}::pg_catalog.text[])"));
        let names = self.list(|number, _| format!("c{number}"));
        let condition = self.condition("=", "k.c");
        // LIMIT makes the server search the index once for each key.
        let sql =
            format!("SELECT r.* FROM ROWS FROM ({arrays}) k({names}), LATERAL ({} {condition} LIMIT 1) r", self.select);
        let numbered = |(index, key): (usize, &Vec<String>)| Some((index, self.elements(key)?));
        let keys: Vec<(usize, Vec<String>)> = keys.iter().enumerate().filter_map(numbered).collect();

        let mut found = Found::default();
        let mut lists = Vec::from_iter(keys.chunks(CHUNK_ROWS_MAX));
        self.prepare_session(session).await?;
        while let Some(list) = lists.pop() {
            let elements = |at: usize| Vec::from_iter(list.iter().map(|(_, key)| key[at].as_str())).join(",");
            let array = |at: usize| session.charset.encode(&format!("{{{}}}", elements(at))).into_owned();
            let parameters: Vec<_> = (0..self.key.len()).map(array).collect();
            let mut rows = Vec::new();
            let mut visit = |texts: &[Option<&[u8]>]| {
                rows.extend(self.row(texts));
                true
            };

            match session.fetch(&sql, &parameters, &mut visit).await {
                Ok(()) => found.rows.append(&mut rows),
                Err(error) if !error.is(BAD_VALUE) && !error.is(BAD_SYNTAX) => return Err(error),
                Err(_) if list.len() > 1 => lists.extend(list.chunks(list.len().div_ceil(2))),
                // These errors do not prove that the key is at fault, so its row may exist.
                Err(error) if error.is(BAD_SYNTAX) || UNTRANSLATABLE.iter().any(|code| error.is(code)) => {
                    found.unknown.push(list[0].0);
                }
                Err(_) => {}
            }
        }
        Ok(found)
    }

    /// The values of a key as elements of arrays. `None` if the key does not fit the columns.
    fn elements(&self, key: &[String]) -> Option<Vec<String>> {
        let element = |(column, json): (&KeyColumn, &String)| {
            let text = column.kind.input(json)?;
            Some(format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\"")))
        };
        (key.len() == self.key.len()).then(|| self.key.iter().zip(key).map(element).collect())?
    }

    /// Limits the wait for locks, and finds the operators of the key. Without those of its extension, a type such as
    /// `citext` would compare in another order than its index.
    async fn prepare_session(&self, session: &mut PostgresSession) -> Result<(), Error> {
        let sql = "SELECT pg_catalog.json_build_array(
            pg_catalog.set_config('search_path', $1, false), pg_catalog.set_config('lock_timeout', $2, false))";
        session.query::<IgnoredAny>(sql, &[&self.operator_schemas, LOCK_WAIT_MAX]).await.map(drop)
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

    /// `None` only if the server has sent too few columns.
    fn row(&self, texts: &[Option<&[u8]>]) -> Option<SourceRow> {
        self.conversion.row(&|index| texts.get(index).copied().map(Datum::Value))
    }
}
