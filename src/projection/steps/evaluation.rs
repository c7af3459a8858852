//! Computes a view with all its steps and fetches in memory, from tables that fit there.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use trivet_base::keyspace::Layout;
use trivet_base::types::{Edition, Partitioning, Result, RowPair, RowPairs, TableId};

use super::plan::ViewPlan;
use super::reader::{InputReader, Snapshots};
use super::step::{StepInput, StepKind};
use crate::definition::Definition;
use crate::fetch::{Fetcher, row_too_large};
use crate::key::hides;
use crate::recompute::MemoryRows;

/// The order of a view's rows does not depend on its id.
pub(super) const LAYOUT: Layout = Layout { table: TableId(1), partitioning: Partitioning::Hash };
/// Rows that [`MemorySnapshots`] returns at once.
const BATCH_ROWS: usize = 3;

/// Values by key.
pub(super) type Table = BTreeMap<Bytes, Bytes>;

/// A view that was computed in memory.
pub struct MemoryView {
    /// The steps of the view.
    pub plan: ViewPlan,
    fetcher: Fetcher,
    tables: Vec<Table>,
    pub(super) stored: MemoryRows,
}

impl MemoryView {
    /// Computes the view. `tables` has the rows of each of the [`Definition::source_tables`].
    pub fn compute(
        definition: &Definition,
        edition: Edition,
        tables: Vec<BTreeMap<Bytes, Bytes>>,
    ) -> Result<MemoryView> {
        MemoryView::of_plan(ViewPlan::compile(definition, edition)?, definition, edition, tables)
    }

    /// Runs only the steps after the joins. `joined` has the documents of each source, with their matches.
    pub(crate) fn after_joins(definition: &Definition, edition: Edition, joined: Vec<Table>) -> Result<MemoryView> {
        let mut plan = ViewPlan::with_lists(definition, edition, true)?;
        let sources = plan.steps[plan.main].inputs[..definition.sources.len()].to_vec();
        for step in &mut plan.steps {
            if matches!(step.kind, StepKind::Join { .. }) {
                step.inputs.clear();
            }
            // The tables of the sources come first.
            for input in &mut step.inputs {
                *input = sources.iter().position(|known| known == input).map_or(*input, StepInput::Table);
            }
        }
        MemoryView::of_plan(plan, definition, edition, joined)
    }

    fn of_plan(plan: ViewPlan, definition: &Definition, edition: Edition, tables: Vec<Table>) -> Result<MemoryView> {
        let mut view =
            MemoryView { plan, fetcher: Fetcher::compile(definition, edition)?, tables, stored: MemoryRows::default() };

        for input in view.plan.waves().concat() {
            for (key, value) in view.documents(input)? {
                let effects = view.plan.effects(input, &RowPair { key, old: None, new: Some(value) }).effects;
                view.stored.apply(&ViewPlan::fold(effects))?;
            }
        }
        Ok(view)
    }

    /// The keys and documents of an input. A join gives its bad documents a mark, which projectors recognize.
    pub fn documents(&self, input: StepInput) -> Result<Vec<(Bytes, Bytes)>> {
        if let StepInput::Table(place) = input {
            return Ok(self.tables.get(place).cloned().into_iter().flatten().collect());
        }

        let snapshots = MemorySnapshots::new(&Table::new(), &self.stored.0);
        let mut reader = InputReader::new(&self.plan, input, LAYOUT, LAYOUT.table_range(), snapshots);
        let mut documents = Vec::new();
        while reader.position().is_some() {
            documents.extend(reader.advance()?.into_iter().filter_map(|document| Some((document.key, document.new?))));
        }
        Ok(documents)
    }

    /// All stored rows by key, hidden ones included.
    #[cfg(test)]
    pub(crate) fn all_rows(self) -> Table {
        self.stored.0
    }

    /// The visible rows without fetched fields, in the order of a scan.
    pub fn stored_rows(&self) -> Vec<(Bytes, Bytes)> {
        let mut rows: Vec<_> = self.stored.0.clone().into_iter().filter(|(key, _)| !hides(key)).collect();
        rows.sort_by_cached_key(|(key, _)| LAYOUT.encode(key));
        rows
    }

    /// The visible rows as readers get them, in the order of a scan.
    pub fn rows(&self) -> Result<Vec<(Bytes, Bytes)>> {
        let with_fetched = |row: (Bytes, Bytes)| {
            let mut page = self.fetcher.begin(std::slice::from_ref(&row));
            while let Some((table, keys)) = page.next_keys() {
                keys.iter().for_each(|key| page.add(key, self.tables.get(table).and_then(|rows| rows.get(key))));
            }
            Ok((row.0, page.finish().pop().ok_or_else(row_too_large)?))
        };
        self.stored_rows().into_iter().map(with_fetched).collect()
    }
}

/// Two snapshots in memory.
#[derive(Clone)]
pub(super) struct MemorySnapshots {
    /// In the order of their encoded keys.
    rows: Vec<RowPair>,
    begins_empty: bool,
}

impl MemorySnapshots {
    pub fn new(old: &Table, new: &Table) -> MemorySnapshots {
        let keys: BTreeSet<_> = old.keys().chain(new.keys()).map(|key| (LAYOUT.encode(key), key)).collect();
        let pair = |(encoded, key)| RowPair {
            key: encoded,
            old: old.get::<Bytes>(key).cloned(),
            new: new.get::<Bytes>(key).cloned(),
        };
        MemorySnapshots { rows: keys.into_iter().map(pair).collect(), begins_empty: old.is_empty() }
    }
}

impl Snapshots for MemorySnapshots {
    fn changed(&self, start: &Bytes, end: &Bytes, is_wanted: &dyn Fn(&[u8]) -> bool) -> Result<RowPairs> {
        let mut batch = self.rows(start, end)?;
        batch.rows.retain(|row| row.old != row.new && is_wanted(&row.key));
        Ok(batch)
    }

    fn rows(&self, start: &Bytes, end: &Bytes) -> Result<RowPairs> {
        let first = self.rows.partition_point(|row| row.key < *start);
        let mut within = self.rows[first..].iter().take_while(|row| row.key < *end);
        let rows = within.by_ref().take(BATCH_ROWS).cloned().collect();
        Ok(RowPairs { rows, next: within.next().map(|row| row.key.clone()) })
    }

    fn begins_empty(&self) -> bool {
        self.begins_empty
    }
}
