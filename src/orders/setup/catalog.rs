//! What the catalog says about the tables of the shop. Calls read it from their node's memory, so it costs no request.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use trivet_base::catalog::Directory;
use trivet_base::types::ViewDescriptor;
use trivet_base::types::{Error, Reason, Result, ShardId, TableDescriptor};
use trivet_wire::orders::tables::ORDERS;

use super::views::Fit;
use crate::Shop;
use crate::setup::views;

/// How long a call waits for the newest catalog.
const CATCH_UP_MAX: Duration = Duration::from_secs(10);

/// The tables and views of the shop in one state of the catalog.
pub struct ShopTables {
    pub directory: Arc<Directory>,
    /// Whether the catalog marks `orders` as a table of the service. Then no node or program of an earlier release writes it.
    pub is_marked: bool,
    fits: BTreeMap<&'static str, Fit>,
}

impl ShopTables {
    fn of(directory: Arc<Directory>) -> ShopTables {
        let is_marked = directory.table_by_name(ORDERS).is_some_and(|table| table.descriptor.is_protected());
        let mut tables = ShopTables { directory, is_marked, fits: BTreeMap::new() };

        for name in views::VIEWS {
            let Some(table) = tables.descriptor(name) else { continue };
            let fit = match &table.view {
                Some(view) => views::fit(name, &view.definition, &tables.source_names(view)),
                None => Fit::Differs("is a table of your own".to_owned()),
            };
            tables.fits.insert(name, fit);
        }
        tables
    }

    pub fn descriptor(&self, name: &str) -> Option<&TableDescriptor> {
        self.directory.table_by_name(name).map(|table| &table.descriptor)
    }

    pub fn has(&self, name: &str) -> bool {
        self.descriptor(name).is_some()
    }

    pub fn source_names(&self, view: &ViewDescriptor) -> Vec<&str> {
        view.sources
            .iter()
            .map(|id| self.directory.descriptor(*id).map_or("a dropped table", |table| &table.name))
            .collect()
    }

    /// `None` if the view is missing.
    pub fn fit(&self, view: &str) -> Option<&Fit> {
        self.fits.get(view)
    }

    /// Refuses a view that lacks rows which the service reads. A missing view passes.
    pub fn check_view(&self, name: &str) -> Result<()> {
        let Some(Fit::Differs(difference)) = self.fit(name) else { return Ok(()) };
        let text = format!("{name} {difference}: rename or drop it, then run `trivet order setup`");
        Err(Error::new(Reason::TableExists, text))
    }

    /// Whether a view is in its current form, and was built.
    pub fn is_current(&self, name: &str) -> bool {
        self.fit(name) == Some(&Fit::Current) && self.is_built(name)
    }

    pub fn is_built(&self, name: &str) -> bool {
        self.view(name).is_some_and(|view| view.ready && !view.rebuilding)
    }

    /// Whether a call should prefer this view to a scan of its table.
    pub fn serves(&self, name: &str) -> bool {
        self.is_current(name) && self.view(name).is_some_and(ViewDescriptor::is_maintained)
    }

    pub fn view(&self, name: &str) -> Option<&ViewDescriptor> {
        self.descriptor(name)?.view.as_ref()
    }

    /// The Raft group that has a key.
    pub fn group_of(&self, table: &str, key: &[u8]) -> Option<ShardId> {
        let table = self.directory.table_by_name(table)?;
        let shard = table.shards.locate(&table.layout.encode(key));
        Some(shard.carrier.unwrap_or(shard.id))
    }
}

impl Shop {
    /// The tables as this node knows them.
    pub(crate) fn tables(&self) -> Arc<ShopTables> {
        let directory = self.shared.node.directory();
        let mut known = self.shared.tables.lock();
        known.take_if(|tables| !Arc::ptr_eq(&tables.directory, &directory));
        known.get_or_insert_with(|| Arc::new(ShopTables::of(directory))).clone()
    }

    /// The tables after every change that was acknowledged before.
    pub(crate) async fn newest_tables(&self) -> Result<Arc<ShopTables>> {
        self.shared.node.catch_up(self.shared.clock.now() + CATCH_UP_MAX).await?;
        Ok(self.tables())
    }
}
