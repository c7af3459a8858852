//! The tables and views of orders, and the function that creates them.
//!
//! The view definitions are texts, as a user would write them for `trivet view create`. They use the field names that
//! `document` writes. The views of the table `orders` skip the rows that are no orders: fences (see `archive`), the
//! settings of the shop, and lists of what checkouts have taken (see `returns`). Their keys begin with a brace.

use trivet_base::access::{Keys, Need, Right};
use trivet_base::types::{Error, Partitioning, Reason, Result, SHARDS_MAX, TableDescriptor};
use trivet_wire::admin::{NewTable, NewView};
use trivet_wire::proto::v1::CreateTableRequest;

use super::definitions;
use super::merchant::index::INDEX_VIEWS;
use crate::{Admin, Client};

/// Orders that are not archived, by order id.
pub const ORDERS: &str = "orders";
/// The owner of a new table [`ORDERS`].
pub const ORDERS_OWNER: &str = "user_id";
/// Used business keys and request ids.
pub const ORDER_KEYS: &str = "order_keys";
/// Archived orders, by order id.
pub const ORDERS_ARCHIVE: &str = "orders_archive";
/// Base data of products.
pub const PRODUCT_BASE: &str = "product_base";
/// Specifications of products: the part `spec` in the view [`PRODUCTS`].
pub const PRODUCT_SPEC: &str = "product_spec";
/// Prices of products: the part `price` in the view [`PRODUCTS`].
pub const PRODUCT_PRICE: &str = "product_price";
/// The tables that every setup creates.
pub const TABLES: [&str; 6] = [ORDERS, ORDER_KEYS, ORDERS_ARCHIVE, PRODUCT_BASE, PRODUCT_SPEC, PRODUCT_PRICE];

/// The number of pieces in stock, by product id.
pub const PRODUCT_STOCK: &str = "product_stock";
/// Balances in hundredths, by user id.
pub const USER_BALANCES: &str = "user_balances";
/// The queue with the timeouts of checkouts.
pub const TIMEOUTS: &str = "order_timeouts";
/// The table of the queue [`TIMEOUTS`].
pub const TIMEOUTS_TABLE: &str = "queue.order_timeouts";
/// The further tables that checkouts need.
pub const CHECKOUT_TABLES: [&str; 3] = [PRODUCT_STOCK, USER_BALANCES, TIMEOUTS_TABLE];

/// Orders by their user, newest first.
pub const ORDERS_BY_USER: &str = "orders_by_user";
/// Number and total amount of each user's orders.
pub const USER_STATS: &str = "user_stats";
/// Products, each with all its parts.
pub const PRODUCTS: &str = "products";

/// Archived orders by their user, for totals that include them.
pub const ARCHIVE_BY_USER: &str = "orders_archive_by_user";

/// The optional index of all orders: by their time of creation.
pub const INDEX_BY_TIME: &str = "order_index_by_time";
/// The optional index of all orders: by their status, and then by their time.
pub const INDEX_BY_STATUS: &str = "order_index_by_status";

const ARCHIVE_VIEW: (&str, &str) = (
    ARCHIVE_BY_USER,
    r#"name = "orders_archive_by_user"
kind = "rekeyed"
on_bad_document = "skip"

[[sources]]
table = "orders_archive"
partition_by = "order.user_id"
include = ["order.order_id", "order.status", "order.amount", "order.created_ms"]
"#,
);

/// The views that every setup creates, and their definitions. Each starts with as many shards as its first source has.
pub const VIEWS: [(&str, &str); 3] = [
    (
        ORDERS_BY_USER,
        r#"name = "orders_by_user"
kind = "rekeyed"
on_bad_document = "skip"

[[sources]]
table = "orders"
where = "!key.startsWith('{')"
partition_by = "user_id"
order_by = ["-created_ms"]
"#,
    ),
    (
        USER_STATS,
        r#"name = "user_stats"
kind = "aggregate"
on_bad_document = "skip"

[[sources]]
table = "orders"
where = "!key.startsWith('{') && doc.status != 'cancelled' && doc.status != 'refunded'"
partition_by = "user_id"

[aggregates]
orders = "count"
spent = "sum(amount)"
first = "min(created_ms)"
last = "max(created_ms)"
trivet_credit = "sum(trivet_credit)"
"#,
    ),
    (
        PRODUCTS,
        r#"name = "products"
kind = "merged"
on_bad_document = "skip"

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
    /// Also create the [`CHECKOUT_TABLES`].
    pub checkout: bool,
    /// Also create the view [`ARCHIVE_BY_USER`].
    pub archived_stats: bool,
    /// Also create the views [`INDEX_BY_TIME`] and [`INDEX_BY_STATUS`], with which pages and counts of all orders need no
    /// scan. Each new order then writes two more rows, and each change of status moves one.
    pub index: bool,
}

impl SetUp {
    fn tables(&self) -> impl Iterator<Item = &'static str> {
        TABLES.into_iter().chain(CHECKOUT_TABLES.into_iter().filter(|_| self.checkout))
    }

    /// The views, with their definitions.
    fn views(&self) -> Vec<(&'static str, &'static str)> {
        let index = INDEX_VIEWS.into_iter().filter(|_| self.index);
        VIEWS.into_iter().chain(self.archived_stats.then_some(ARCHIVE_VIEW)).chain(index).collect()
    }

    /// The names of all tables and views.
    #[doc(hidden)]
    pub fn names(&self) -> Vec<&'static str> {
        self.tables().chain(self.views().into_iter().map(|(name, _)| name)).collect()
    }

    /// The rights that the creation of these tables and views needs.
    #[doc(hidden)]
    pub fn needs(&self, missing: &[&'static str]) -> Vec<Need<'static>> {
        let views = self.views().into_iter().filter(|(name, _)| missing.contains(name));
        let reads = views.flat_map(|(_, definition)| sources_of(definition)).map(|source| (Right::Read, source));
        let rights = missing.iter().map(|name| (Right::Schema, *name)).chain(reads);
        rights.map(|(right, table)| Need::Table(right, table, Keys::ALL)).collect()
    }
}

/// Whether this is the name of a view that [`set_up`] can create.
#[doc(hidden)]
pub fn is_view(name: &str) -> bool {
    all_views().any(|(view, _)| view == name)
}

/// Whether orders read the view with this canonical definition: it has one of their names, and the rows that they need.
#[doc(hidden)]
pub fn is_view_of_orders(definition: &str) -> bool {
    needed_for(definition).is_some_and(|needed| definitions::fits(needed, definition))
}

/// Today's form of a view that the [`set_up`] of an older release has created, with the additions of its users. `None`
/// for any other canonical definition.
#[doc(hidden)]
pub fn completed_view(definition: &str) -> Option<String> {
    definitions::completed(needed_for(definition)?, definition)
}

/// The definition that orders need under the name of this canonical one.
fn needed_for(definition: &str) -> Option<&'static str> {
    let found: serde_json::Value = serde_json::from_str(definition).ok()?;
    all_views().find(|(name, _)| found["name"] == *name).map(|(_, needed)| needed)
}

fn all_views() -> impl Iterator<Item = (&'static str, &'static str)> {
    VIEWS.into_iter().chain([ARCHIVE_VIEW]).chain(INDEX_VIEWS)
}

/// What [`set_up`] has done with one table or view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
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
/// It checks all names and rights before it creates anything. A new table [`ORDERS`] gets the owner `user_id`.
///
/// Errors: `TABLE_EXISTS` if one of the names belongs to a table of another kind or to a view that does not fit (see
/// [`check_views`]), and the errors of creating a table or view.
pub async fn set_up(client: &Client, options: &SetUp) -> Result<Vec<(&'static str, Made)>> {
    check_views(&client.admin(), &options.names()).await?;

    let planned = create_all(client, &SetUp { dry_run: true, ..options.clone() }).await?;
    let missing: Vec<&str> = planned.iter().filter(|(_, made)| *made == Made::Missing).map(|(name, _)| *name).collect();
    if options.dry_run || missing.is_empty() {
        return Ok(planned);
    }

    let rights = client.admin().rights().await?;
    options.needs(&missing).into_iter().try_for_each(|need| rights.require(need))?;
    create_all(client, options).await
}

/// The source tables of one of the definitions in this file.
fn sources_of(definition: &str) -> impl Iterator<Item = &str> {
    definition.lines().filter_map(|line| line.strip_prefix("table = ")).map(|name| name.trim_matches('"'))
}

async fn create_all(client: &Client, options: &SetUp) -> Result<Vec<(&'static str, Made)>> {
    let mut made = Vec::new();
    for name in options.tables() {
        made.push((name, table(client, name, options).await?));
    }
    for (name, definition) in options.views() {
        made.push((name, view(client, name, definition, options).await?));
    }
    Ok(made)
}

/// Checks that the views with these names have the rows that orders read. A missing view passes.
///
/// Errors: `TABLE_EXISTS` if a view has another definition, or follows a table that has been renamed.
pub async fn check_views(admin: &Admin, names: &[&str]) -> Result<()> {
    let views = admin.views().await?;
    let mut wrong = Vec::new();
    for (name, needed) in all_views().filter(|(name, _)| names.contains(name)) {
        let view = views.iter().find(|view| view.table.table.name == name);
        let difference = view.and_then(|view| definitions::difference(needed, &view.definition, &view.sources));
        wrong.extend(difference.map(|difference| format!("the view {name} {difference}")));
    }

    let which = match wrong.len() {
        0 => return Ok(()),
        1 => "it",
        _ => "them",
    };
    let text = format!("{}: rename or drop {which}, then run `trivet order setup`", wrong.join("; "));
    Err(Error::new(Reason::TableExists, text))
}

async fn table(client: &Client, name: &'static str, options: &SetUp) -> Result<Made> {
    let admin = client.admin();
    let fits = |table: &TableDescriptor| table.partitioning == Partitioning::Hash && table.view.is_none();
    if let Some(made) = check_existing(&admin, name, "hash table", fits, options).await? {
        return Ok(made);
    }

    let owner = (name == ORDERS).then(|| ORDERS_OWNER.to_owned());
    made(admin.create_table_from(&CreateTableRequest { owner, ..NewTable::hash(name, options.shards).encode() }).await)
}

/// Creates one view from its definition, if the view is missing.
async fn view(client: &Client, name: &'static str, definition: &str, options: &SetUp) -> Result<Made> {
    let admin = client.admin();
    if let Some(made) = check_existing(&admin, name, "view", |table| table.view.is_some(), options).await? {
        return Ok(made);
    }

    // A view lies where its source does, so further shards would only cost processor time.
    let source = sources_of(definition).next().expect("each view of orders has a source");
    let shards = admin.table(source).await?.shards.len().clamp(1, SHARDS_MAX as usize);
    made(admin.create_view(NewView::of(&format!("shards = {shards}\n{definition}"))).await)
}

/// Looks up a table or view. Returns `None` if it does not exist and must be created, and an error if the name belongs
/// to a table of another kind.
async fn check_existing(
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
        for (name, definition) in all_views() {
            assert!(definition.starts_with(&format!("name = \"{name}\"\n")), "{definition}");
            let sources: Vec<&str> = sources_of(definition).collect();
            assert!(!sources.is_empty());
            for source in sources {
                assert!(TABLES.contains(&source), "{source}");
            }
        }
    }
}
