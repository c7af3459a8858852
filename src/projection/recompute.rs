//! Computes the rows of a view from the rows of its sources alone.

use std::collections::BTreeMap;
use std::ops::Bound;

use bytes::Bytes;
use trivet_base::keyspace::prefix_end;
use trivet_base::types::{Edition, Error, Result};

use super::apply::{Members, apply};
use super::definition::Definition;
use super::effect::{Effect, coalesce};
use super::projector::Projector;

/// Number of effects that are collected before they are applied together.
const GATHERED_MAX: usize = 512;

/// Computes the rows of a view in memory, from the source rows that it is given.
pub struct Recompute {
    projector: Projector,
    gathered: Vec<Effect>,
    rows: MemoryRows,
}

/// Rows of a view in memory.
#[derive(Default)]
pub(crate) struct MemoryRows(pub BTreeMap<Bytes, Bytes>);

impl Recompute {
    /// A view without rows.
    pub fn compile(definition: &Definition, edition: Edition) -> Result<Recompute> {
        if definition.has_steps() || definition.has_formulas() {
            return Err(Error::invalid("a view with several steps cannot be computed row by row"));
        }
        let projector = Projector::compile(definition, edition)?;
        Ok(Recompute { projector, gathered: Vec::new(), rows: MemoryRows::default() })
    }

    /// Adds a row of source number `source`.
    pub fn add(&mut self, source: usize, key: &[u8], value: &[u8]) -> Result<()> {
        self.gathered.extend(self.projector.effects(source, key, None, Some(value)).effects);
        if self.gathered.len() >= GATHERED_MAX { self.apply_gathered() } else { Ok(()) }
    }

    fn apply_gathered(&mut self) -> Result<()> {
        self.rows.apply(&coalesce(std::mem::take(&mut self.gathered)))
    }

    /// All rows by key, hidden ones included.
    pub fn rows(mut self) -> Result<BTreeMap<Bytes, Bytes>> {
        self.apply_gathered()?;
        Ok(self.rows.0)
    }
}

impl MemoryRows {
    /// Applies effects, and keeps the changed rows.
    pub fn apply(&mut self, effects: &[Effect]) -> Result<()> {
        for (key, value) in apply(effects, self)? {
            match value {
                // A kept slice would keep its whole shared chunk.
                Some(value) => self.0.insert(Bytes::copy_from_slice(&key), Bytes::copy_from_slice(&value)),
                None => self.0.remove(&key),
            };
        }
        Ok(())
    }
}

impl Members for MemoryRows {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>> {
        Ok(self.0.get(key).cloned())
    }

    fn first(&self, prefix: &[u8], beyond: Option<&[u8]>) -> Result<Option<(Bytes, Bytes)>> {
        let from = beyond.map_or(Bound::Included(prefix), Bound::Excluded);
        let found = self.0.range::<[u8], _>((from, Bound::Unbounded)).next();
        Ok(found.filter(|(key, _)| key.starts_with(prefix)).map(|(key, value)| (key.clone(), value.clone())))
    }

    fn last(&self, prefix: &[u8], before: Option<&[u8]>) -> Result<Option<(Bytes, Bytes)>> {
        let end = prefix_end(prefix);
        let to = before.or(end.as_deref()).map_or(Bound::Unbounded, Bound::Excluded);
        let found = self.0.range::<[u8], _>((Bound::Included(prefix), to)).next_back();
        Ok(found.map(|(key, value)| (key.clone(), value.clone())))
    }
}
