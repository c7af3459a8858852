//! Describes tables with two queries. They lock no table, so they do not wait for DDL.
//!
//! `fingerprint` explains the fields `version` and `released_version`.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use serde::Deserialize;
use trivet_base::types::Template;

use super::conversion::{Conversion, UnloggedColumn};
use super::errors::Error;
use super::session::PostgresSession;
use super::types::Types;
use crate::context::Failure;
use crate::source::Scope;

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
    /// Each table, if it exists and fits the definition.
    pub tables: Vec<Option<LinkedTable>>,
    /// The tables that do not fit it, by their index in the scope, each with its id and the cause.
    pub misfits: BTreeMap<usize, (u32, Failure)>,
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
    /// The number of its tables. `None` if it has all tables of the database or of a schema.
    pub listed_tables: Option<usize>,
}

/// A table, as the link maps it.
pub struct LinkedTable {
    /// The table as the server describes it.
    pub table: PostgresTable,
    /// Converts the values of [`PostgresTable::logged_columns`].
    pub conversion: Conversion,
    /// The generated columns that the definition names.
    pub unlogged: Vec<UnloggedColumn>,
}

/// A table with its partitions.
#[derive(Deserialize)]
pub struct PostgresTable {
    /// The object id, which a rename keeps.
    pub oid: u32,
    /// The quoted name with its schema.
    pub name: String,
    /// The quoted name of its schema, if the user may not use it.
    pub denied_schema: Option<String>,
    /// `r` for a plain table, and `p` for a partitioned one.
    pub kind: char,
    /// The oldest transaction that was running during this description.
    pub oldest_running: u64,
    /// Whether row security applies to the user.
    pub hides_rows: bool,
    /// The table itself and all its descendants, in the order of their ids.
    pub parts: Vec<TablePart>,
    /// The columns in their order.
    pub columns: Vec<PostgresColumn>,
    /// The names of the columns of the primary key.
    pub primary: Vec<String>,
    /// Whether two rows can have the same primary key during a transaction.
    pub is_deferrable: bool,
    /// The schemas with the operators of the primary key, as a `search_path`.
    pub operator_schemas: String,
    /// The entries of the publication that cover the table.
    pub entries: Vec<PublicationEntry>,
    /// The ids of the table, of its primary key and of the publication, and the options of the publication.
    pub version: String,
    /// The same in release 0.4.0.
    pub released_version: String,
}

/// A table or one of its descendants.
#[derive(Deserialize)]
pub struct TablePart {
    /// The object id, by which the log announces it.
    pub oid: u32,
    /// The quoted name with its schema.
    pub name: String,
    /// False if only its partitions have rows. Its replica identity then has no effect.
    pub has_rows: bool,
    /// The number of its rows in the server's statistics.
    pub rows_estimate: u64,
    /// Whether its changes reach the log.
    pub is_logged: bool,
    /// Which columns of an old row the log has.
    pub identity: ReplicaIdentity,
    /// The columns of [`ReplicaIdentity::Index`]. None are left once the index has been dropped.
    pub identity_columns: Vec<String>,
    /// Whether a publication has only some of its columns. The link's own entry for the table does not count.
    pub has_column_list: bool,
    /// Whether it was certainly created as a partition and has its first file, so that the log has all its rows.
    pub began_empty: bool,
    /// Its id, its file, and the transaction that has attached it.
    pub version: String,
    /// The same in release 0.4.0.
    pub released_version: String,
}

/// The columns of an old row that the log has.
#[derive(Clone, Copy, Deserialize, PartialEq, Eq)]
pub enum ReplicaIdentity {
    /// Those of the primary key.
    #[serde(rename = "d")]
    Default,
    /// All columns.
    #[serde(rename = "f")]
    Full,
    /// Those of an index.
    #[serde(rename = "i")]
    Index,
    /// No column, so the server refuses updates and deletions of a published table.
    #[serde(rename = "n")]
    Nothing,
}

/// A column of a table.
#[derive(Deserialize)]
pub struct PostgresColumn {
    /// The name, without quotes.
    pub name: String,
    /// Its number, which no later column of the table gets.
    pub number: u16,
    /// From `pg_attribute.atttypid`.
    pub type_oid: u32,
    /// Whether the log has it. That is false for generated columns, unless the publication asks for them.
    pub is_logged: bool,
    /// Whether it is generated and stored.
    pub is_stored: bool,
    /// Whether it belongs to a foreign key.
    pub is_referring: bool,
    /// Whether its collation can call different texts equal.
    pub has_loose_collation: bool,
    /// Whether the user may read it.
    pub is_readable: bool,
    /// The transaction that has last changed it, which was its version in release 0.4.0.
    pub released_version: String,
}

/// A table, a schema or all tables, as a publication lists them.
#[derive(Deserialize)]
pub struct PublicationEntry {
    /// The ancestor of a partition through which the entry covers it.
    pub ancestor: Option<String>,
    /// Whether it names one table.
    pub is_listed: bool,
    /// Whether it has a row filter or a column list.
    pub is_filtered: bool,
    /// Its ids. For a schema, also the transaction that has put the table there.
    pub version: String,
    /// The same in release 0.4.0.
    pub released_version: String,
}

impl Catalog {
    /// Describes these tables of the scope, on a server with this major version.
    pub async fn load(
        session: &mut PostgresSession,
        version: u32,
        scope: &Scope,
        indexes: Range<usize>,
    ) -> Result<Catalog, Failure> {
        let sql = match version {
            ..15 => query!("SELECT 0::oid, 0::oid, 0::oid"),
            _ => query!("SELECT oid, pnpubid, pnnspid FROM pg_publication_namespace"),
        };
        let names = scope.tables[indexes.clone()].iter().map(|table| [&table.schema, &table.name]);
        let names = serde_json::json!(Vec::from_iter(names)).to_string();

        let mut attempts = 1;
        loop {
            let (user, publication, found): (_, _, Vec<Option<PostgresTable>>) =
                session.query(sql, &[&names, publication(scope)]).await?;
            if found.len() != indexes.len() {
                return Err(Error::malformed().into());
            }

            let columns = found.iter().flatten().flat_map(|table| &table.columns);
            let oids: BTreeSet<u32> = columns.map(|column| column.type_oid).collect();
            let types = Types::load(session, &oids).await?;
            if attempts == ATTEMPTS_MAX || oids.iter().all(|oid| !types.base_name(*oid).is_empty()) {
                let mut misfits = BTreeMap::new();
                let link = |(index, table): (usize, Option<PostgresTable>)| {
                    let oid = table.as_ref()?.oid;
                    LinkedTable::new(scope, index, table?, &types).map_err(|it| misfits.insert(index, (oid, it))).ok()
                };
                let tables = indexes.zip(found).map(link).collect();
                return Ok(Catalog { publication, tables, misfits, types, user });
            }
            attempts += 1;
        }
    }
}

impl PostgresTable {
    /// The columns that the log has.
    pub fn logged_columns(&self) -> impl Iterator<Item = &PostgresColumn> {
        self.columns.iter().filter(|column| column.is_logged)
    }
}

impl LinkedTable {
    /// Maps the table with this index in the scope. Fails if the definition does not fit the columns.
    pub fn new(scope: &Scope, index: usize, table: PostgresTable, types: &Types) -> Result<LinkedTable, Failure> {
        let definition = scope.definition(index);
        if !definition.to.exclude.is_empty() {
            let id = |column: &PostgresColumn| format!("{:08x} {} {}", table.oid, column.number, scope.connection);
            let columns = table.columns.iter().map(|column| (id(column), column.name.clone())).collect();
            scope.parts[scope.part_of(index)].exclusions.lock().note_ids(definition, columns);
        }

        let key = Template::parse(definition.to.key.as_deref().unwrap_or_default()).map_err(Failure::stop)?;
        let is_named = |name: &str| definition.excludes(name) || key.fields().any(|field| field == name);
        let unlogged = table.columns.iter().enumerate().filter(|(_, it)| !it.is_logged && is_named(&it.name));
        let unlogged: Vec<_> = unlogged.map(|(place, it)| UnloggedColumn { place, name: it.name.clone() }).collect();

        let logged = table.logged_columns().map(|column| (column.name.clone(), types.kind(column.type_oid)));
        let conversion = Conversion::new(scope, index, logged.collect(), &unlogged, types.charset.clone())?;
        let conversion = conversion.with_primary_key(&table.primary);
        Ok(LinkedTable { table, conversion, unlogged })
    }

    /// Whether the link reads a column.
    pub fn uses(&self, column: &PostgresColumn) -> bool {
        column.is_logged && (self.conversion.uses(&column.name) || self.table.primary.contains(&column.name))
    }

    /// The columns that the link reads.
    pub fn used_columns(&self) -> impl Iterator<Item = &PostgresColumn> {
        self.table.columns.iter().filter(|column| self.uses(column))
    }
}

/// The name of a link's publication.
pub fn publication(scope: &Scope) -> &str {
    scope.context.link.from.publication.as_deref().unwrap_or("trivet")
}
