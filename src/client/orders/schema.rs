//! The tables and views of orders, and the function that creates them.
//!
//! The view definitions are texts, as a user would write them for `trivet view create`. They use the field names that
//! `document` writes. The views of the table `orders` skip its fences: rows that stop a delayed request from creating
//! an archived order again (see `archive`). The key of a fence begins with a brace.

use trivet_base::types::{Error, Partitioning, Reason, Result, TableDescriptor};
use trivet_wire::admin::{NewTable, NewView};

use crate::{Admin, Client};

/// Orders that are not archived, by order id.
pub const ORDERS: &str = "orders";
/// Used business keys and request ids.
pub const ORDER_KEYS: &str = "order_keys";
/// Archived orders, by order id.
pub const ORDERS_ARCHIVE: &str = "orders_archive";
/// Base data of products.
pub const PRODUCT_BASE: &str = "product_base";
/// Specifications of products.
pub const PRODUCT_SPEC: &str = "product_spec";
/// Prices of products.
pub const PRODUCT_PRICE: &str = "product_price";
/// All tables.
pub const TABLES: [&str; 6] = [ORDERS, ORDER_KEYS, ORDERS_ARCHIVE, PRODUCT_BASE, PRODUCT_SPEC, PRODUCT_PRICE];

/// Orders by their user, newest first.
pub const ORDERS_BY_USER: &str = "orders_by_user";
/// Number and total amount of each user's orders.
pub const USER_STATS: &str = "user_stats";
/// Products, each with all its parts.
pub const PRODUCTS: &str = "products";

/// The views and their definitions.
pub const VIEWS: [(&str, &str); 3] = [
    (
        ORDERS_BY_USER,
        r#"name = "orders_by_user"
kind = "rekeyed"
shards = 8

[[sources]]
table = "orders"
where = "!key.startsWith('{')"
partition_by = "user_id"
order_by = ["-created_ms"]
include = ["order_id", "business_key", "user_id", "status", "amount", "items", "created_ms", "updated_ms"]
"#,
    ),
    (
        USER_STATS,
        r#"name = "user_stats"
kind = "aggregate"

[[sources]]
table = "orders"
where = "!key.startsWith('{') && doc.status != 'cancelled' && doc.status != 'refunded'"
partition_by = "user_id"

[aggregates]
orders = "count"
spent = "sum(amount)"
first = "min(created_ms)"
last = "max(created_ms)"
"#,
    ),
    (
        PRODUCTS,
        r#"name = "products"
kind = "merged"

[[sources]]
table = "product_base"
partition_by = "product_id"
as = "base"

[[sources]]
table = "product_spec"
partition_by = "product_id"
as = "spec"

[[sources]]
table = "product_price"
partition_by = "product_id"
as = "price"
"#,
    ),
];

/// Options of [`set_up`].
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct SetUp {
    /// Number of shards that each table starts with; 0 means the default for new tables.
    pub shards: u32,
    /// Return what would be created, and create nothing.
    pub dry_run: bool,
}

/// What [`set_up`] has done with one table or view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Made {
    /// The table or view was created.
    Created,
    /// The table or view already existed.
    Present,
    /// The table or view is missing, and would be created without `dry_run`.
    Missing,
}

impl Made {
    /// The result as one word, for the command line.
    pub fn as_str(self) -> &'static str {
        match self {
            Made::Created => "created",
            Made::Present => "present",
            Made::Missing => "missing",
        }
    }
}

/// Creates the missing tables and views, and leaves existing ones unchanged. After an interruption, call it again.
///
/// Errors: `TABLE_EXISTS` if one of the names belongs to a table of another kind, and the errors of creating a table or
/// view.
pub async fn set_up(client: &Client, options: &SetUp) -> Result<Vec<(&'static str, Made)>> {
    let mut made = Vec::new();
    for name in TABLES {
        made.push((name, table(client, name, options).await?));
    }
    for (name, definition) in VIEWS {
        made.push((name, view(client, name, definition, options).await?));
    }
    Ok(made)
}

async fn table(client: &Client, name: &'static str, options: &SetUp) -> Result<Made> {
    let admin = client.admin();
    let fits = |table: &TableDescriptor| table.partitioning == Partitioning::Hash && table.view.is_none();
    if let Some(made) = there(&admin, name, "hash table", fits, options).await? {
        return Ok(made);
    }
    made(admin.create_table(NewTable::hash(name, options.shards)).await)
}

/// Creates one view from its definition, if the view is missing.
async fn view(client: &Client, name: &'static str, definition: &str, options: &SetUp) -> Result<Made> {
    let admin = client.admin();
    if let Some(made) = there(&admin, name, "view", |table| table.view.is_some(), options).await? {
        return Ok(made);
    }
    made(admin.create_view(NewView::of(definition)).await)
}

/// Looks up a table or view. Returns `None` if it does not exist and must be created, and an error if the name belongs
/// to a table of another kind.
async fn there(
    admin: &Admin,
    name: &str,
    wanted: &str,
    fits: impl FnOnce(&TableDescriptor) -> bool,
    options: &SetUp,
) -> Result<Option<Made>> {
    match admin.table(name).await {
        Ok(details) if fits(&details.table) => Ok(Some(Made::Present)),
        Ok(_) => {
            let text = format!("{name} exists but is not the {wanted} that orders need under this name: drop it first");
            Err(Error::new(Reason::TableExists, text))
        }
        Err(error) if error.reason == Reason::UnknownTable => Ok(options.dry_run.then_some(Made::Missing)),
        Err(error) => Err(error),
    }
}

fn made<T>(created: Result<T>) -> Result<Made> {
    match created {
        Ok(_) => Ok(Made::Created),
        // Another process has created the table or view at the same time.
        Err(error) if error.reason == Reason::TableExists => Ok(Made::Present),
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_order_view_definition_names_its_view_and_existing_source_tables() {
        for (name, definition) in VIEWS {
            assert!(definition.starts_with(&format!("name = \"{name}\"\n")), "{definition}");
            let sources: Vec<&str> = definition.lines().filter_map(|line| line.strip_prefix("table = ")).collect();
            assert!(!sources.is_empty());
            for source in sources {
                assert!(TABLES.contains(&source.trim_matches('"')), "{source}");
            }
        }
    }
}
