//! Finds the views of the shop's owner that would lose an order if it were archived.
//!
//! A view loses nothing if it excludes the order's document with the field `trivet_archived`, which no stored document
//! has. It also loses nothing if it gets the order back from its source `orders_archive`.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde_json::{Map, Value};
use trivet_base::types::{Edition, Error, Reason, Result, Row, TableDescriptor};
use trivet_projection::{Definition, Kind, MemoryView, Relevance, Source};
use trivet_wire::orders::tables::{ORDERS, ORDERS_ARCHIVE};

use crate::setup::catalog::ShopTables;
use crate::setup::views::Fit;

/// The number of orders in each page with which a view's source `orders_archive` is tried.
const TRIED_MAX: usize = 4;

/// A view that reads `orders`, and is none of the service.
pub struct OrderReader {
    name: String,
    definition: Definition,
    edition: Edition,
    /// The positions of `orders` and of the archive among its tables.
    live: usize,
    archive: Option<usize>,
    /// `None` if it is unknown which orders the view excludes.
    relevance: Option<Relevance>,
}

impl OrderReader {
    /// All such views of a shop.
    pub fn all(tables: &ShopTables) -> Result<Vec<OrderReader>> {
        tables.directory.tables().filter_map(|table| OrderReader::of(tables, &table.descriptor)).collect()
    }

    fn of(tables: &ShopTables, table: &TableDescriptor) -> Option<Result<OrderReader>> {
        let view = table.view.as_ref()?;
        let name = view.replaces.and_then(|id| tables.directory.descriptor(id)).map_or(&table.name, |it| &it.name);
        if matches!(tables.fit(name), Some(Fit::Current | Fit::Previous)) {
            return None;
        }

        let sources = tables.source_names(view);
        let live = sources.iter().position(|source| *source == ORDERS)?;
        let archive = sources.iter().position(|source| *source == ORDERS_ARCHIVE);
        Some(Definition::parse(&view.definition).map(|definition| {
            let relevance = Relevance::compile(&definition, live, view.edition).ok();
            OrderReader { name: table.name.clone(), definition, edition: view.edition, live, archive, relevance }
        }))
    }

    /// Refuses to archive the orders in these rows if the view would lose one without having chosen that.
    pub fn check<'r>(&self, rows: impl Iterator<Item = &'r Row>) -> Result<()> {
        let mut kept = rows.filter(|row| self.would_keep(row)).take(TRIED_MAX);
        if kept.all(|row| self.gets_from_archive(row)) {
            return Ok(());
        }

        let is_source = |source: &Source| source.table == ORDERS;
        let remedy = match self.archive {
            Some(_) => {
                "its source orders_archive must read each field within `order`, as in fields = { amount = \"doc.order.amount\" }"
            }
            None if self.definition.sources.iter().any(is_source) => {
                "choose live orders with where = \"!has(doc.trivet_archived)\", or add the source orders_archive, whose \
                 rows have the order in `order`"
            }
            None => "read orders in a join with where = \"!has(doc.trivet_archived)\", which a fetch cannot have",
        };
        Err(Error::new(
            Reason::PreconditionFailed,
            format!("the view {} would lose the archived orders: {remedy}", self.name),
        ))
    }

    fn would_keep(&self, row: &Row) -> bool {
        let fields = row.value.as_deref().unwrap_or_default().trim_ascii_start().strip_prefix(b"{").unwrap_or_default();
        let marked = [br#"{"trivet_archived":true,"#, fields].concat();
        self.relevance.as_ref().is_none_or(|relevance| relevance.may_affect(&row.key, &marked))
    }

    /// Whether the archived copy of an order gives the view a row if the live order does, with a value for each total.
    fn gets_from_archive(&self, row: &Row) -> bool {
        let Some(archive) = self.archive else { return false };
        let document = row.value.clone().unwrap_or_default();
        let copy = [br#"{"version":"0","archived_ms":0,"order":"#, &document[..], b"}"].concat();

        let Some(of_live) = self.first_row(self.live, &row.key, document) else { return true };
        let Some(of_copy) = self.first_row(archive, &row.key, copy.into()) else { return false };
        let has_value = |name: &String| of_copy.get(name).is_some_and(|value| !value.is_null());
        self.definition.kind != Kind::Aggregate
            || of_live.iter().all(|(name, value)| value.is_null() || has_value(name))
    }

    /// The first row that the view would have if its tables had only this one.
    fn first_row(&self, table: usize, key: &Bytes, value: Bytes) -> Option<Map<String, Value>> {
        let mut tables = vec![BTreeMap::new(); self.definition.source_tables().len()];
        tables[table].insert(key.clone(), value);

        let rows = MemoryView::compute(&self.definition, self.edition, tables).ok()?.rows().ok()?;
        Some(serde_json::from_slice(&rows.first()?.1).unwrap_or_default())
    }
}
