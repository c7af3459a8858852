//! Lists the tables of a schema with their keys.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::identity::VERSION_WITH_GENERATED;
use super::session::PostgresSession;
use super::types::Types;
use super::values::Kind;
use crate::connections::Database;
use crate::context::Failure;
use crate::source::{LISTED_TABLES_MAX, ListedTable};

/// Reads only catalogs that every user may read.
const QUERY: &str = "SELECT to_json(ARRAY(
    SELECT json_build_object(
        'name', c.relname, 'is_deferrable', k.condeferrable IS TRUE,
        'has_children', c.relkind = 'r' AND EXISTS(SELECT FROM pg_inherits WHERE inhparent = c.oid),
        'primary', ARRAY(
            SELECT json_build_object(
                'name', attname, 'type_oid', atttypid::int8,
                'can_be_logged', attgenerated = '' OR current_setting('server_version_num')::int / 10000 >= $3::int)
            FROM pg_attribute WHERE attrelid = c.oid AND attnum = ANY(k.conkey)
            ORDER BY array_position(k.conkey, attnum)))
    FROM pg_class c
    JOIN pg_namespace n ON n.oid = c.relnamespace
    LEFT JOIN pg_constraint k ON conrelid = c.oid AND contype = 'p'
    WHERE n.nspname = $1 AND c.relkind IN ('r', 'p') AND NOT c.relispartition
    LIMIT $2::int))";

#[derive(Deserialize)]
struct KeyedTable {
    name: String,
    is_deferrable: bool,
    has_children: bool,
    primary: Vec<KeyColumn>,
}

#[derive(Deserialize)]
struct KeyColumn {
    name: String,
    type_oid: u32,
    can_be_logged: bool,
}

/// For the name of each table that `link check` would refuse, the cause and the next step.
pub type Refusals = BTreeMap<String, &'static str>;

/// The tables without their partitions: at least one, and at most one more than [`LISTED_TABLES_MAX`].
pub async fn list_tables(database: &Database, schema: &str) -> Result<(Vec<ListedTable>, Refusals), Failure> {
    let mut session = PostgresSession::open(database, "trivet", false).await?;
    let limit = (LISTED_TABLES_MAX + 1).to_string();
    let tables: Vec<KeyedTable> = session.query(QUERY, &[schema, &limit, &VERSION_WITH_GENERATED.to_string()]).await?;
    let oids = tables.iter().flat_map(|table| &table.primary).map(|column| column.type_oid).collect();
    let types = Types::load(&mut session, &oids).await?;
    session.close().await;
    if tables.is_empty() {
        return Err(Failure::stop("the schema has no table: correct its name, or the database in `url`".into()));
    }

    let refusals = tables.iter().filter_map(|table| Some((table.name.clone(), refusal(table, &types)?))).collect();
    // The log has cascaded changes. A key with further columns would need more than the default replica identity.
    let listed = |table: KeyedTable| ListedTable {
        name: table.name,
        primary: table.primary.into_iter().map(|column| column.name).collect(),
        parent_column: None,
    };
    Ok((tables.into_iter().map(listed).collect(), refusals))
}

fn refusal(table: &KeyedTable, types: &Types) -> Option<&'static str> {
    if table.has_children {
        Some("other tables inherit from it: link those tables")
    } else if table.is_deferrable {
        Some("its primary key is deferrable: make it NOT DEFERRABLE")
    } else if table.primary.iter().any(|column| !column.can_be_logged) {
        Some("the log lacks a generated column of its primary key: use another primary key")
    } else if table.primary.iter().any(|column| matches!(types.kind(column.type_oid), Kind::Json | Kind::Array(_))) {
        Some("its primary key has JSON or an array: use another primary key")
    } else {
        None
    }
}
