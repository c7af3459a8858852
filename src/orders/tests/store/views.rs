//! The rows of a view. Before each read, it applies what has changed in its sources.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use bytes::Bytes;
use trivet_base::catalog::Directory;
use trivet_base::types::{Result, Timestamp, Versioned, ViewDescriptor};
use trivet_projection::{Definition, KeyFormat, Members, Projector, apply, coalesce, hides};

use super::rows::{Rows, Table};

pub struct DerivedView {
    pub descriptor: ViewDescriptor,
    pub format: KeyFormat,
    /// The rows that readers see.
    pub visible: Table,
    projector: Projector,
    /// The rows of each source that were applied, and the version of the last write before that.
    sources: Vec<Table>,
    version: Option<Timestamp>,
    rows: AllRows,
}

/// The rows of a view, hidden ones included.
#[derive(Default)]
struct AllRows(BTreeMap<Bytes, Bytes>);

impl DerivedView {
    pub fn new(descriptor: &ViewDescriptor) -> DerivedView {
        let definition = Definition::parse(&descriptor.definition).expect("a definition");
        DerivedView {
            descriptor: descriptor.clone(),
            format: KeyFormat::of(&definition).in_edition(descriptor.edition),
            visible: Table::new(),
            projector: Projector::compile(&definition, descriptor.edition).expect("a view of one step"),
            sources: vec![Table::new(); descriptor.sources.len()],
            version: None,
            rows: AllRows::default(),
        }
    }

    pub fn catch_up(&mut self, rows: &Rows, directory: &Directory) {
        if self.version.replace(rows.version) == Some(rows.version) {
            return;
        }

        let mut effects = Vec::new();
        for (number, (id, applied)) in self.descriptor.sources.iter().zip(&mut self.sources).enumerate() {
            let name = &directory.descriptor(*id).expect("a source").name;
            let current = Table::from_iter(rows.all(name).map(|(key, row)| (key.clone(), row.clone())));
            let changed = applied.keys().chain(current.keys()).filter(|key| applied.get(*key) != current.get(*key));

            for key in BTreeSet::from_iter(changed) {
                let [before, after] = [applied.get(key), current.get(key)]
                    .map(|row| row.map(|row| self.projector.document_in(number, &row.value, row.timestamp)));
                effects.extend(self.projector.effects(number, key, before.as_deref(), after.as_deref()).effects);
            }
            *applied = current;
        }

        for (key, value) in apply(&coalesce(effects), &self.rows).expect("applied") {
            match value {
                Some(value) => self.rows.0.insert(key, value),
                None => self.rows.0.remove(&key),
            };
        }

        let stored = |value: &Bytes| Versioned { timestamp: rows.version, value: value.clone(), expires_ms: None };
        let visible = self.rows.0.iter().filter(|(key, _)| !hides(key));
        self.visible = visible.map(|(key, value)| (key.clone(), stored(value))).collect();
    }
}

impl AllRows {
    fn within<'a>(&'a self, prefix: &'a [u8]) -> impl Iterator<Item = (Bytes, Bytes)> + 'a {
        let rows = self.0.range::<[u8], _>((Bound::Included(prefix), Bound::Unbounded));
        rows.take_while(move |(key, _)| key.starts_with(prefix)).map(|(key, value)| (key.clone(), value.clone()))
    }
}

impl Members for AllRows {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>> {
        Ok(self.0.get(key).cloned())
    }

    fn first(&self, prefix: &[u8], beyond: Option<&[u8]>) -> Result<Option<(Bytes, Bytes)>> {
        Ok(self.within(prefix).find(|(key, _)| beyond.is_none_or(|beyond| key[..] > *beyond)))
    }

    fn last(&self, prefix: &[u8], before: Option<&[u8]>) -> Result<Option<(Bytes, Bytes)>> {
        Ok(self.within(prefix).take_while(|(key, _)| before.is_none_or(|before| key[..] < *before)).last())
    }
}
