//! Describes tables with two queries. They lock no table, so they do not wait for DDL.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;
use sha2::{Digest, Sha256};
use trivet_base::types::{SourceTable, Template};

use super::errors::Error;
use super::session::Session;
use super::types::Types;
use crate::source::{Schema, Scope};

/// The bytes of a hash that a fingerprint keeps.
const FINGERPRINT_BYTES: usize = 12;
/// How often the tables are described while DDL drops one of their types between the two queries.
const ATTEMPTS_MAX: usize = 5;

/// The query of `catalog.sql`, after the definition of `published_schemas`.
macro_rules! query {
    ($schemas:literal) => {
        concat!("WITH published_schemas(oid, publication, schema) AS (", $schemas, ")\n", include_str!("catalog.sql"))
    };
}

/// The requested tables of a database.
pub struct Catalog {
    /// The publication, if it exists.
    pub publication: Option<Publication>,
    /// Each table, if it exists.
    pub tables: Vec<Option<Table>>,
    /// The types of their columns.
    pub types: Types,
    /// The quoted name of the user.
    pub user: String,
}

/// The options of a publication.
#[derive(Deserialize)]
pub struct Publication {
    /// Whether it has insertions, updates, deletions and truncations.
    pub has_all_operations: bool,
    /// Whether the changes of a partition have the name and the columns of its root.
    pub via_root: bool,
}

/// A table with its partitions.
#[derive(Deserialize)]
pub struct Table {
    /// The quoted name with its schema.
    pub name: String,
    /// The quoted name of its schema, if the user may not use it.
    pub denied_schema: Option<String>,
    /// `r` for a plain table, and `p` for a partitioned one.
    pub kind: char,
    /// Whether row security applies to the user.
    pub hides_rows: bool,
    /// The table itself and all its descendants.
    pub parts: Vec<Part>,
    /// The columns in their order.
    pub columns: Vec<Column>,
    /// The names of the columns of the primary key.
    pub primary: Vec<String>,
    /// Whether two rows can have the same primary key during a transaction.
    pub is_deferrable: bool,
    /// The schemas with the operators of the primary key, as a `search_path`.
    pub operator_schemas: String,
    /// The entries of the publication that cover the table.
    pub entries: Vec<Entry>,
    version: String,
}

/// A table or one of its descendants.
#[derive(Deserialize)]
pub struct Part {
    /// Its id.
    pub oid: u32,
    /// The quoted name with its schema.
    pub name: String,
    /// Whether it has `REPLICA IDENTITY FULL`.
    pub logs_old_rows: bool,
    /// Whether its changes reach the log.
    pub is_logged: bool,
    version: String,
}

/// A column of a table.
#[derive(Deserialize)]
pub struct Column {
    /// Its name.
    pub name: String,
    /// The id of its type.
    pub type_oid: u32,
    /// Whether the log has it. That is false for generated columns, unless the publication asks for them.
    pub is_logged: bool,
    /// Whether it is generated and stored.
    pub is_stored: bool,
    /// Whether the user may read it.
    pub is_readable: bool,
    version: String,
}

/// A table, a schema or all tables, as a publication lists them.
#[derive(Deserialize)]
pub struct Entry {
    /// The ancestor of a partition through which the entry covers it.
    pub ancestor: Option<String>,
    /// Whether it has a row filter or a column list.
    pub is_filtered: bool,
    version: String,
}

impl Catalog {
    /// Describes tables on a server with this major version.
    pub async fn load(
        session: &mut Session,
        version: u32,
        scope: &Scope,
        tables: &[SourceTable],
    ) -> Result<Catalog, Error> {
        let sql = match version {
            ..15 => query!("SELECT 0::oid, 0::oid, 0::oid"),
            _ => query!("SELECT oid, pnpubid, pnnspid FROM pg_publication_namespace"),
        };
        let names = serde_json::json!(Vec::from_iter(tables.iter().map(|table| [&table.schema, &table.name])));
        let mut attempts = 1;
        loop {
            let (user, publication, found): (_, _, Vec<Option<Table>>) =
                session.query(sql, &[&names.to_string(), publication(scope)]).await?;
            if found.len() != tables.len() {
                return Err(Error::malformed());
            }
            let oids: Vec<u32> =
                found.iter().flatten().flat_map(|table| &table.columns).map(|it| it.type_oid).collect();
            let types = Types::load(session, &oids).await?;
            if attempts == ATTEMPTS_MAX || oids.iter().all(|oid| !types.base_name(*oid).is_empty()) {
                return Ok(Catalog { publication, tables: found, types, user });
            }
            attempts += 1;
        }
    }
}

impl Table {
    /// The columns that the link reads.
    pub fn used_columns(&self, scope: &Scope) -> Vec<&Column> {
        let is_used = |column: &&Column| self.primary.contains(&column.name) || is_mapped(scope, &column.name);
        self.columns.iter().filter(|column| column.is_logged).filter(is_used).collect()
    }

    /// The description for the runner.
    pub fn schema(&self, scope: &Scope, types: &Types) -> Schema {
        let mut facts = vec![self.version.clone()];
        facts.extend(self.parts.iter().map(|part| part.version.clone()));
        facts.extend(self.entries.iter().map(|entry| entry.version.clone()));
        for Column { name, type_oid, version, .. } in self.used_columns(scope) {
            facts.push(format!("{name} {version} {:?} {}", types.kind(*type_oid), types.labels(*type_oid)));
        }
        Schema {
            columns: self.columns.iter().map(|column| column.name.clone()).collect(),
            primary: self.primary.clone(),
            fingerprint: STANDARD.encode(&Sha256::digest(facts.join("\0"))[..FINGERPRINT_BYTES]),
        }
    }
}

/// Whether the document or the key has a column.
pub fn is_mapped(scope: &Scope, column: &str) -> bool {
    let link = &scope.context.link;
    let has_column = |key: &str| Template::parse(key).is_ok_and(|key| key.fields().any(|field| field == column));
    !link.excludes(column) || link.to.key.as_deref().is_some_and(has_column)
}

/// The name of a link's publication.
pub fn publication(scope: &Scope) -> &str {
    scope.context.link.from.publication.as_deref().unwrap_or("trivet")
}
