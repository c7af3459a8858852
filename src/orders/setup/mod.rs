//! Creates the tables and views of orders, and marks them in the catalog as one set.
//!
//! The store knows the shop only by this mark. It keeps clients from writing the tables, places them together, and takes
//! them whole in backups, restores and rollbacks.

pub mod catalog;
pub mod views;

use trivet_base::access::{Keys, Need, Right};
use trivet_base::types::{
    Error, Level, Partitioning, Reason, Result, Row, SHARDS_MAX, ScanBounds, SetMember, TableDescriptor,
};
use trivet_wire::admin::{NewTable, NewView};
use trivet_wire::orders::tables::{
    ARCHIVE_BY_USER, ARCHIVE_STATS, CHECKOUT_TABLES, INDEX_BY_CHANGE, INDEX_BY_STATUS, INDEX_BY_TIME, INDEX_OF_ARCHIVE,
    ORDER_KEYS, ORDERS, ORDERS_ARCHIVE, ORDERS_BY_USER, PRODUCT_BASE, PRODUCT_PRICE, PRODUCT_SPEC, PRODUCTS,
    TIMEOUTS_TABLE, USER_STATS,
};
use trivet_wire::orders::{Made, Order, SetUp};
use trivet_wire::proto::v1::CreateTableRequest;

use self::catalog::ShopTables;
use self::views::Fit;
use crate::Shop;
use crate::erasure::KeptFields;
use crate::rows::document;
use crate::upgrade::previous;

/// The name of the set.
const SET: &str = "orders";
/// The owner of a new table `orders`.
const OWNER: &str = "user_id";
/// The tables that every shop has.
pub const TABLES: [&str; 3] = [ORDERS, ORDER_KEYS, ORDERS_ARCHIVE];
/// The number of rows that show whether an existing table `orders` has orders.
const SAMPLED_ROWS: usize = 100;

/// The names of the tables, and then of the views, that a setup needs in a cluster at this level.
pub fn set_up_names(options: &SetUp, level: Level) -> Vec<&'static str> {
    let has_sets = level >= Level::TABLE_SETS;
    let groups: [(bool, &[&str]); 9] = [
        (true, &TABLES),
        (options.products, views::sources_of(PRODUCTS)),
        (options.checkout, &CHECKOUT_TABLES),
        (true, &[ORDERS_BY_USER, USER_STATS]),
        (options.products, &[PRODUCTS]),
        (has_sets || options.archived_stats, &[ARCHIVE_BY_USER]),
        (has_sets, &[ARCHIVE_STATS]),
        (options.index, &[INDEX_BY_TIME, INDEX_BY_STATUS, INDEX_OF_ARCHIVE]),
        (has_sets && options.index, &[INDEX_BY_CHANGE]),
    ];
    groups.into_iter().filter(|(is_wanted, _)| *is_wanted).flat_map(|(_, names)| names.iter().copied()).collect()
}

/// The rights that the creation of these tables and views needs. The two views that each archive has count as a part of it.
pub fn set_up_needs(missing: &[&'static str]) -> Vec<Need<'static>> {
    let is_of_archive = |name: &str| [ARCHIVE_BY_USER, ARCHIVE_STATS].contains(&name);
    let own_views = missing.iter().filter(|name| views::is_view(name) && !is_of_archive(name));
    let sources = own_views.flat_map(|name| views::sources_of(name));
    let changed = |name: &&'static str| if is_of_archive(name) { ORDERS_ARCHIVE } else { *name };
    let rights =
        missing.iter().map(|name| (Right::Schema, changed(name))).chain(sources.map(|source| (Right::Read, *source)));
    rights.map(|(right, table)| Need::Table(right, table, Keys::ALL)).collect()
}

/// The mark of a table or view. The products are no part of the set.
fn mark_of(name: &str) -> Option<SetMember> {
    let member = SetMember::of(SET);
    match name {
        ORDERS | ORDER_KEYS => Some(member.protected().in_family()),
        ORDERS_ARCHIVE => Some(member.protected()),
        PRODUCT_BASE | PRODUCT_SPEC | PRODUCT_PRICE | PRODUCTS => None,
        _ if CHECKOUT_TABLES.contains(&name) => Some(member.in_family()),
        _ => Some(member),
    }
}

fn is_hash_table(table: &TableDescriptor) -> bool {
    table.partitioning == Partitioning::Hash && table.view.is_none()
}

impl ShopTables {
    /// Whether the cluster has the tables of a shop.
    pub fn has_shop(&self) -> bool {
        TABLES.into_iter().all(|name| self.descriptor(name).is_some_and(is_hash_table))
    }

    /// The tables and views of the shop that lack their mark. A stock without the queue of timeouts is not the shop's.
    fn missing_marks(&self) -> Vec<(&'static str, SetMember)> {
        let of_checkouts = CHECKOUT_TABLES.into_iter().filter(|_| self.has(TIMEOUTS_TABLE));
        let fitting =
            views::VIEWS.into_iter().filter(|name| matches!(self.fit(name), Some(Fit::Current | Fit::Previous)));

        let missing = |name| {
            let mark = mark_of(name)?;
            (!self.descriptor(name)?.is_marked_as(&mark)).then_some((name, mark))
        };
        TABLES.into_iter().chain(of_checkouts).chain(fitting).filter_map(missing).collect()
    }
}

impl Shop {
    /// Creates the missing tables and views, and leaves existing ones unchanged. It checks all names before it creates
    /// anything. After an interruption, call it again.
    ///
    /// Errors: `TABLE_EXISTS` if a table or view of the caller's own has one of the names; those of creating a table or view.
    pub async fn set_up(&self, options: &SetUp) -> Result<Vec<(&'static str, Made)>> {
        let tables = self.newest_tables().await?;
        let level = tables.directory.level().level;
        let names = set_up_names(options, level);
        self.check_names(&tables, &names).await?;
        let kept = options.keep.clone().map(KeptFields::new).transpose()?;

        let mut made = Vec::new();
        for name in names {
            let result = match (tables.has(name), options.dry_run) {
                (true, _) => Made::Present,
                (false, true) => Made::Missing,
                (false, false) if views::is_view(name) => self.create_view(name, level).await?,
                (false, false) => self.create_table(name, options.shards, level).await?,
            };
            made.push((name, result));
        }

        if !options.dry_run && level >= Level::TABLE_SETS {
            self.mark_tables().await?;
            // A new shop has no rows of an earlier release, so this is quick.
            if !tables.has(ORDERS) {
                Box::pin(self.upgrade()).await?;
            }
        }
        if let Some(kept) = kept.filter(|_| !options.dry_run) {
            self.keep_in_erasures(&kept).await?;
        }
        Ok(made)
    }

    async fn check_names(&self, tables: &ShopTables, names: &[&str]) -> Result<()> {
        let refusal = |name: &str, what: &str| {
            let text =
                format!("orders need the name {name}, but {what} has it: rename that with `trivet table rename`");
            Err(Error::new(Reason::TableExists, text))
        };
        for name in names {
            tables.check_view(name)?;
            if !views::is_view(name) && tables.descriptor(name).is_some_and(|table| !is_hash_table(table)) {
                return refusal(name, "a range table or a view");
            }
        }

        if tables.has(ORDERS) && !tables.has(ORDER_KEYS) {
            let sample =
                Box::pin(self.table(ORDERS).scan(ScanBounds::All).limit(SAMPLED_ROWS as u64).collect()).await?;
            let is_order =
                |row: &Row| document::decode::<Order>(ORDERS, row.value.as_deref().unwrap_or_default()).is_ok();
            if !sample.iter().all(|row| is_order(row) || previous::is_bookkeeping(&row.key)) {
                return refusal(ORDERS, "a table with rows of your own");
            }
        }
        Ok(())
    }

    async fn create_table(&self, name: &'static str, shards: u32, level: Level) -> Result<Made> {
        let request = CreateTableRequest {
            owner: (name == ORDERS).then(|| OWNER.to_owned()),
            set: mark_of(name).filter(|_| level >= Level::TABLE_SETS).map(Into::into),
            ..NewTable::hash(name, shards).encode()
        };
        made(self.client.admin().create_table_from(&request).await)
    }

    pub(crate) async fn create_view(&self, name: &'static str, level: Level) -> Result<Made> {
        // A view lies where its source does, so further shards would only cost processor time. The archive begins empty.
        let source = views::sources_of(name)[0];
        let shards = if source == ORDERS_ARCHIVE { 1 } else { self.client.admin().table(source).await?.shards.len() };

        let mut definition = views::definition_at(level, name);
        definition["shards"] = shards.clamp(1, SHARDS_MAX as usize).into();
        made(self.client.admin().create_view(NewView::of(&definition.to_string())).await)
    }

    /// Marks the tables and views of the shop that lack their mark.
    pub(crate) async fn mark_tables(&self) -> Result<()> {
        let marks = self.newest_tables().await?.missing_marks();
        if !marks.is_empty() {
            self.client.admin().mark_sets(&marks).await?;
            self.newest_tables().await?;
        }
        Ok(())
    }

    /// Marks the tables if the cluster allows that, so that no upgrade can begin during a write of a setting. Returns
    /// whether they are marked.
    pub(crate) async fn mark_if_possible(&self) -> Result<bool> {
        let tables = self.newest_tables().await?;
        if tables.has_shop() && tables.directory.level().level >= Level::TABLE_SETS {
            self.mark_tables().await?;
        }
        Ok(self.tables().is_marked)
    }

    /// Whether [`Shop::mark_tables`] would change anything, as far as this node knows.
    pub(crate) fn lacks_marks(&self) -> bool {
        !self.tables().missing_marks().is_empty()
    }
}

pub fn made<T>(created: Result<T>) -> Result<Made> {
    match created {
        Ok(_) => Ok(Made::Created),
        // Another process has created the table or view at the same time.
        Err(error) if error.reason == Reason::TableExists => Ok(Made::Present),
        Err(error) => Err(error),
    }
}
