//! Lists the tables of a schema with their keys.

use super::session::Session;
use crate::connections::Database;
use crate::context::Failure;
use crate::source::{LISTED_TABLES_MAX, ListedTable};

/// Every user may read these catalogs.
const QUERY: &str = "SELECT to_json(ARRAY(
    SELECT json_build_array(c.relname, ARRAY(
        SELECT attname FROM pg_attribute WHERE attrelid = c.oid AND attnum = ANY(k.conkey)
        ORDER BY array_position(k.conkey, attnum)))
    FROM pg_class c
    JOIN pg_namespace n ON n.oid = c.relnamespace
    LEFT JOIN pg_constraint k ON conrelid = c.oid AND contype = 'p'
    WHERE n.nspname = $1 AND c.relkind IN ('r', 'p') AND NOT c.relispartition
    LIMIT $2::int))";

/// The tables without their partitions: at least one, and at most one more than [`LISTED_TABLES_MAX`].
pub async fn list_tables(database: &Database, schema: &str) -> Result<Vec<ListedTable>, Failure> {
    let mut session = Session::open(database, "trivet", false).await?;
    let limit = (LISTED_TABLES_MAX + 1).to_string();
    let tables: Vec<(String, Vec<String>)> = session.query(QUERY, &[schema, &limit]).await?;
    session.close().await;
    if tables.is_empty() {
        return Err(Failure::stop("the schema has no table: correct its name, or the database in `url`".into()));
    }

    // The log has cascaded changes. A key with further columns would need more than the default replica identity.
    Ok(tables.into_iter().map(|(name, primary)| ListedTable { name, primary, parent_column: None }).collect())
}
