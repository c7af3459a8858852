//! Lists the tables of a database with their keys.

use mysql_async::Conn;
use mysql_async::prelude::Queryable;

use super::connect::{failure, is_denied, quoted, within};
use super::session::{self, QUERY_TIMEOUT, answer, row, texts};
use super::tokens::{SqlToken, tokens};
use crate::connections::Database;
use crate::context::Failure;
use crate::source::{LISTED_TABLES_MAX, ListedTable};

/// The types whose equal values always have the same JSON.
const EXACT_TYPES: [&str; 7] = ["tinyint", "smallint", "mediumint", "int", "bigint", "binary", "varbinary"];

/// The base tables that the user can see: at least one, and at most one more than [`LISTED_TABLES_MAX`].
pub async fn list_tables(database: &Database, schema: &str) -> Result<Vec<ListedTable>, Failure> {
    let mut conn = session::open(database).await?;
    let [account] = row(&mut conn, "SELECT CURRENT_USER()").await?;
    let (user, host) = account.rsplit_once('@').unwrap_or((&account, "%"));
    let grant = format!("GRANT SELECT ON {}.* TO {}@{};", quoted(schema), quoted(user), quoted(host));

    let query = format!(
        "SELECT TABLE_NAME FROM information_schema.TABLES \
         WHERE TABLE_SCHEMA = ? AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED') LIMIT {}",
        LISTED_TABLES_MAX + 1
    );
    let names = answer(conn.exec(query, (schema,))).await?;
    if names.is_empty() {
        return Err(Failure::stop(format!("the user sees no table in the schema: correct its name, or run\n{grant}")));
    }

    let mut tables = Vec::new();
    for [name] in names.iter().map(texts) {
        let table = within(QUERY_TIMEOUT, read_keys(&mut conn, schema, name)).await?;
        if table.as_ref().is_err_and(is_denied) {
            return Err(Failure::stop(format!("the user may not read all tables in the schema: run\n{grant}")));
        }
        tables.push(table.map_err(failure)?);
    }
    answer(conn.disconnect()).await?;
    Ok(tables)
}

async fn read_keys(conn: &mut Conn, schema: &str, name: String) -> mysql_async::Result<ListedTable> {
    let table = format!("{}.{}", quoted(schema), quoted(&name));
    let keys = conn.query(format!("SHOW KEYS FROM {table}")).await?;
    let of_primary = |[_, _, key, _, column]: [String; 5]| (key == "PRIMARY").then_some(column);
    let primary: Vec<String> = keys.iter().map(texts).filter_map(of_primary).collect();

    let columns = conn.query(format!("SHOW COLUMNS FROM {table}")).await?;
    let if_exact = |[column, declared, nullable]: [String; 3]| {
        let base = declared.split(['(', ' ']).next().unwrap_or_default();
        (nullable == "NO" && EXACT_TYPES.contains(&base)).then_some(column)
    };
    let exact: Vec<String> = columns.iter().map(texts).filter_map(if_exact).collect();

    // MariaDB's `information_schema` hides constraints from a user who may only read.
    let found = conn.query_first(format!("SHOW CREATE TABLE {table}")).await?;
    let [_, definition] = found.as_ref().map(texts).unwrap_or_default();
    let is_exact = |column: &String| exact.iter().any(|it| it.to_lowercase() == *column);
    let mut cascading = cascading_keys(&definition);
    cascading.retain(|columns| columns.iter().all(is_exact));

    // Only one foreign key can begin the key. One in the primary key most probably names the row's owner.
    let begins_a_key = |column: &&String| cascading.iter().any(|key| key.first() == Some(&column.to_lowercase()));
    let parent_column = primary.iter().chain(&exact).find(begins_a_key).cloned();
    Ok(ListedTable { name, primary, parent_column })
}

/// The columns of each foreign key with `ON DELETE CASCADE`, in lower case.
fn cascading_keys(definition: &str) -> Vec<Vec<String>> {
    let all: Vec<SqlToken> = tokens(definition, 0).collect();
    let words: Vec<&str> = all.iter().map(SqlToken::word).collect();

    let mut cascading = Vec::new();
    let mut last_key = Vec::new();
    for (index, phrase) in words.windows(3).enumerate() {
        match phrase {
            ["foreign", "key", _] => {
                let list = all[index + 2..].iter().take_while(|token| **token != SqlToken::Sign(')'));
                last_key = list.filter_map(SqlToken::name).map(str::to_lowercase).collect();
            }
            ["on", "delete", "cascade"] => cascading.push(last_key.clone()),
            _ => {}
        }
    }
    cascading
}
