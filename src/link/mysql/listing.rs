//! Lists the tables of a database with their keys and columns.

use mysql_async::Conn;
use mysql_async::prelude::Queryable;

use super::connect::{failure, is_denied, quoted, within};
use super::session::{self, QUERY_TIMEOUT, answer, row, texts};
use super::tokens::{SqlToken, tokens};
use crate::connections::Database;
use crate::context::Failure;
use crate::source::{Cascade, DescribedTable, LISTED_TABLES_MAX, Listing, NAMES_MAX};

/// The types whose equal values always have the same JSON.
const EXACT_TYPES: [&str; 7] = ["tinyint", "smallint", "mediumint", "int", "bigint", "binary", "varbinary"];
const ROWS_ESTIMATE: &str =
    "SELECT TABLE_ROWS FROM information_schema.TABLES WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ?";

/// Lists the base tables that the user can see, which are at least one. Describes the selected ones, or else all.
pub async fn list_tables(database: &Database, schema: &str, selected: &[&str]) -> Result<Listing, Failure> {
    let mut conn = session::open(database).await?;
    let [account] = row(&mut conn, "SELECT CURRENT_USER()").await?;
    let (user, host) = account.rsplit_once('@').unwrap_or((&account, "%"));
    let grant = format!("GRANT SELECT ON {}.* TO {}@{};", quoted(schema), quoted(user), quoted(host));

    let query = format!(
        "SELECT TABLE_NAME FROM information_schema.TABLES \
         WHERE TABLE_SCHEMA = ? AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED') LIMIT {NAMES_MAX}"
    );
    let found = answer(conn.exec(query, (schema,))).await?;
    let names: Vec<String> = found.iter().map(texts).map(|[name]| name).collect();
    if names.is_empty() {
        return Err(Failure::stop(format!("the user sees no table in the schema: correct its name, or run\n{grant}")));
    }

    let describes_all = selected.is_empty() && names.len() <= LISTED_TABLES_MAX;
    let mut tables = Vec::new();
    for name in names.iter().filter(|name| describes_all || selected.contains(&name.as_str())) {
        let table = within(QUERY_TIMEOUT, describe(&mut conn, schema, name)).await?;
        if table.as_ref().is_err_and(is_denied) {
            return Err(Failure::stop(format!("the user may not read all tables in the schema: run\n{grant}")));
        }
        tables.push(table.map_err(failure)?);
    }
    answer(conn.disconnect()).await?;
    Ok(Listing { names, tables, has_publications: false })
}

async fn describe(conn: &mut Conn, schema: &str, name: &str) -> mysql_async::Result<DescribedTable> {
    let quoted_name = format!("{}.{}", quoted(schema), quoted(name));
    let keys = conn.query(format!("SHOW KEYS FROM {quoted_name}")).await?;
    let of_primary = |[_, _, key, _, column]: [String; 5]| (key == "PRIMARY").then_some(column);
    let primary = keys.iter().map(texts).filter_map(of_primary).collect();

    let columns = conn.query(format!("SHOW COLUMNS FROM {quoted_name}")).await?;
    let names = columns.iter().map(texts).map(|[column]| column).collect();
    let if_exact = |[column, declared, nullable]: [String; 3]| {
        let base = declared.split(['(', ' ']).next().unwrap_or_default();
        (nullable == "NO" && EXACT_TYPES.contains(&base)).then_some(column)
    };
    let exact: Vec<String> = columns.iter().map(texts).filter_map(if_exact).collect();

    // MariaDB's `information_schema` hides constraints from a user who may only read.
    let found = conn.query_first(format!("SHOW CREATE TABLE {quoted_name}")).await?;
    let [_, definition] = found.as_ref().map(texts).unwrap_or_default();
    let mut table = DescribedTable::new(name.to_owned(), primary, names);
    table.cascades = cascades(schema, &definition);
    table.listed.parent_column = parent_column(&table, &exact);

    if table.listed.parent_column.is_some() {
        let found = conn.exec_first(ROWS_ESTIMATE, (schema, name)).await?;
        let [count] = found.as_ref().map(texts).unwrap_or_default();
        table.rows_estimate = count.parse().unwrap_or(0);
    }
    Ok(table)
}

/// The column that could begin the keys of a table, so that one prefix finds the children of a deleted parent.
fn parent_column(table: &DescribedTable, exact: &[String]) -> Option<String> {
    let is_exact = |column: &String| exact.iter().any(|it| it.to_lowercase() == *column);
    let deleting = table.cascades.iter().filter(|key| key.deletes && key.columns.iter().all(is_exact));
    let first_columns: Vec<&String> = deleting.filter_map(|key| key.columns.first()).collect();

    // Only one foreign key can begin the key. One in the primary key most probably names the row's owner.
    table.listed.primary.iter().chain(exact).find(|column| first_columns.contains(&&column.to_lowercase())).cloned()
}

/// The foreign keys with an action in the result of `SHOW CREATE TABLE`.
fn cascades(schema: &str, definition: &str) -> Vec<Cascade> {
    let all: Vec<SqlToken> = tokens(definition, 0).collect();
    all.split(|token| token.word() == "foreign").skip(1).filter_map(|key| cascade(schema, key)).collect()
}

/// Reads `KEY (columns) REFERENCES parent (columns) actions`.
fn cascade(schema: &str, key: &[SqlToken]) -> Option<Cascade> {
    let names = |part: &[SqlToken]| -> Vec<String> {
        let quoted = part.iter().filter(|token| matches!(token, SqlToken::Quoted(_)));
        quoted.filter_map(SqlToken::name).map(str::to_lowercase).collect()
    };

    let mut parts = key.split(|token| matches!(token, SqlToken::Sign('(' | ')'))).skip(1);
    let columns = names(parts.next()?);
    let parent = match &names(parts.next()?)[..] {
        [name] => Some(name.clone()),
        [other, name] if *other == schema.to_lowercase() => Some(name.clone()),
        _ => None,
    };
    let referenced = names(parts.next()?);

    let actions: Vec<&str> = parts.next()?.iter().map(SqlToken::word).take_while(|word| !word.is_empty()).collect();
    let deletes = actions.windows(2).any(|pair| pair == ["delete", "cascade"]);
    let changes_children = actions.contains(&"cascade") || actions.contains(&"set");
    changes_children.then_some(Cascade { columns, parent, referenced, deletes })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_foreign_keys_that_change_children_count() {
        let definition = "CREATE TABLE `t` (`at` timestamp ON UPDATE now() COMMENT 'foreign key',
            CONSTRAINT `a` FOREIGN KEY (`orderId`, `shop`) REFERENCES `Orders` (`id`, `shop`) ON DELETE CASCADE,
            CONSTRAINT `b` FOREIGN KEY (`kept`) REFERENCES `orders` (`id`) ON DELETE NO ACTION,
            CONSTRAINT `c` FOREIGN KEY (`town`) REFERENCES `maps`.`towns` (`id`) ON DELETE SET NULL,
            CONSTRAINT `d` FOREIGN KEY (`code`) REFERENCES `shop`.`coupons` (`code`) ON UPDATE CASCADE,
            CONSTRAINT `e` FOREIGN KEY (`plain`) REFERENCES `orders` (`id`)) DEFAULT CHARACTER SET utf8mb4";
        let shown = |key: Cascade| {
            let parent = key.parent.unwrap_or_default();
            format!("{} -> {parent}({}) {}", key.columns.join(","), key.referenced.join(","), key.deletes)
        };
        assert_eq!(
            Vec::from_iter(cascades("shop", definition).into_iter().map(shown)),
            ["orderid,shop -> orders(id,shop) true", "town -> (id) false", "code -> coupons(code) false"]
        );
    }
}
