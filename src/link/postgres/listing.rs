//! Lists the tables of a schema with their keys and columns.

use serde::Deserialize;

use super::identity::VERSION_WITH_GENERATED;
use super::session::PostgresSession;
use super::types::Types;
use super::values::Kind;
use crate::connections::Database;
use crate::context::Failure;
use crate::source::{DescribedTable, LISTED_TABLES_MAX, Listing, NAMES_MAX};

/// Both queries read only catalogs that every user may read.
const NAMES: &str = "SELECT to_json(ARRAY(
    SELECT c.relname FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE n.nspname = $1 AND c.relkind IN ('r', 'p') AND NOT c.relispartition
    LIMIT $2::int))";
/// Describes the tables in the JSON list $2.
const TABLES: &str = "SELECT to_json(ARRAY(
    SELECT json_build_object(
        'name', c.relname, 'is_deferrable', k.condeferrable IS TRUE,
        'has_children', c.relkind = 'r' AND EXISTS(SELECT FROM pg_inherits WHERE inhparent = c.oid),
        'primary', ARRAY(
            SELECT attname FROM pg_attribute WHERE attrelid = c.oid AND attnum = ANY(k.conkey)
            ORDER BY array_position(k.conkey, attnum)),
        'columns', ARRAY(
            SELECT json_build_object(
                'name', attname, 'type_oid', atttypid::int8,
                'can_be_logged', attgenerated = ''
                    OR (attgenerated = 's' AND current_setting('server_version_num')::int / 10000 >= $3::int))
            FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped ORDER BY attnum))
    FROM pg_class c
    JOIN pg_namespace n ON n.oid = c.relnamespace
    LEFT JOIN pg_constraint k ON conrelid = c.oid AND contype = 'p'
    WHERE n.nspname = $1 AND c.relname::text IN (SELECT json_array_elements_text($2::json))))";

#[derive(Deserialize)]
struct KeyedTable {
    name: String,
    is_deferrable: bool,
    has_children: bool,
    primary: Vec<String>,
    columns: Vec<ListedColumn>,
}

#[derive(Deserialize)]
struct ListedColumn {
    name: String,
    type_oid: u32,
    can_be_logged: bool,
}

impl KeyedTable {
    fn key_columns(&self) -> impl Iterator<Item = &ListedColumn> {
        self.columns.iter().filter(|column| self.primary.contains(&column.name))
    }
}

/// Lists the tables without their partitions, which are at least one. Describes the selected ones, or else all.
pub async fn list_tables(database: &Database, schema: &str, selected: &[&str]) -> Result<Listing, Failure> {
    let mut session = PostgresSession::open(database, "trivet", false).await?;
    let names: Vec<String> = session.query(NAMES, &[schema, &NAMES_MAX.to_string()]).await?;

    let describes_all = selected.is_empty() && names.len() <= LISTED_TABLES_MAX;
    let described = names.iter().map(String::as_str).filter(|name| describes_all || selected.contains(name));
    let described = serde_json::Value::from_iter(described).to_string();
    let version = VERSION_WITH_GENERATED.to_string();
    let tables: Vec<KeyedTable> = session.query(TABLES, &[schema, &described, &version]).await?;

    let oids = tables.iter().flat_map(KeyedTable::key_columns).map(|column| column.type_oid).collect();
    let types = Types::load(&mut session, &oids).await?;
    session.close().await;
    if names.is_empty() {
        return Err(Failure::stop("the schema has no table: correct its name, or the database in `url`".into()));
    }

    let tables = tables.into_iter().map(|table| describe(table, &types)).collect();
    Ok(Listing { names, tables, has_publications: true })
}

/// The log has the effects of foreign keys, so the description needs none.
fn describe(table: KeyedTable, types: &Types) -> DescribedTable {
    let refusal = refusal(&table, types);
    let unlogged = table.columns.iter().filter(|it| !it.can_be_logged).map(|it| it.name.clone()).collect();
    let columns = table.columns.into_iter().map(|column| column.name).collect();
    DescribedTable { refusal, unlogged, ..DescribedTable::new(table.name, table.primary, columns) }
}

/// Why `link check` would refuse a table, and the next step.
fn refusal(table: &KeyedTable, types: &Types) -> Option<&'static str> {
    if table.has_children {
        Some("other tables inherit from it: link those tables")
    } else if table.is_deferrable {
        Some("its primary key is deferrable: make it NOT DEFERRABLE")
    } else if table.key_columns().any(|column| !column.can_be_logged) {
        Some("the log lacks a generated column of its primary key: use another primary key")
    } else if table.key_columns().any(|column| matches!(types.kind(column.type_oid), Kind::Json | Kind::Array(_))) {
        Some("its primary key has JSON or an array: use another primary key")
    } else {
        None
    }
}
