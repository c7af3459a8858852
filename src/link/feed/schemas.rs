//! Follows the schemas of the source tables, and waits for tables that are missing or cannot be read.
//!
//! A table that was there and is missing keeps its rows, and the source age grows. A swap by two renames or the restore of
//! a dump soon brings it back. Only one of several tables on a server counts as dropped, such as that of an old month.

use std::sync::Arc;
use std::time::Duration;

use super::feeder::Feeder;
use super::position::{CopyCause, FeedPlan};
use super::servers::{Schemas, obstacles};
use super::suitability;
use super::writer::FeedWriter;
use crate::context::Failure;
use crate::progress::to_json;
use crate::source::Schema;

/// How long one of several tables must be missing before the link deletes its rows.
const MISSING_WAIT: Duration = Duration::from_secs(15);

/// For each server, a checksum of the schemas of its tables.
pub fn checksums(schemas: &Schemas, names: usize) -> Vec<u32> {
    schemas.chunks(names.max(1)).map(|schemas| checksum(schemas, None)).collect()
}

/// The checksum of one server's tables, with their present fingerprints or with the earlier ones at an index.
fn checksum(schemas: &[Option<Schema>], earlier: Option<usize>) -> u32 {
    let fields = schemas.iter().map(|schema| {
        let schema = schema.as_ref()?;
        let fingerprint = earlier.and_then(|index| schema.earlier.get(index)).unwrap_or(&schema.fingerprint);
        Some((&schema.columns, &schema.primary, fingerprint))
    });
    crc32fast::hash(&to_json(&fields.collect::<Vec<_>>()))
}

/// Whether the stored checksum of one server matches its schemas, or earlier forms of them that need no copy.
pub fn matches_checksum(schemas: &[Option<Schema>], stored: u32) -> bool {
    let indexes = 0..schemas.iter().flatten().map(|schema| schema.earlier.len()).max().unwrap_or(0);
    [None].into_iter().chain(indexes.map(Some)).any(|earlier| checksum(schemas, earlier) == stored)
}

/// Whether a table has its former schema, or has changed in a way that needs no copy.
fn continues(present: Option<&Schema>, former: Option<&Schema>) -> bool {
    let (Some(present), Some(former)) = (present, former) else { return present == former };
    let is_known = present.fingerprint == former.fingerprint || present.earlier.contains(&former.fingerprint);
    is_known && (&present.columns, &present.primary) == (&former.columns, &former.primary)
}

/// The schemas without the tables that the plan does not know yet.
pub fn known_schemas(plan: &FeedPlan, schemas: &Schemas) -> Schemas {
    let if_known = |(table, schema): (usize, &Option<Schema>)| schema.clone().filter(|_| plan.present.contains(table));
    schemas.iter().enumerate().map(if_known).collect()
}

impl FeedWriter<'_> {
    /// Brings the schemas of a start into the plan. A change on a server counts for all its tables, unless tables have
    /// only appeared.
    pub fn note_first_schemas(&mut self) {
        let plan = &self.position.plan;
        let names = self.sources.names;
        let known = known_schemas(plan, &self.schemas);
        let by_server = known.chunks(names.max(1)).zip(&plan.schemas);
        let are_same: Vec<bool> = by_server.map(|(schemas, stored)| matches_checksum(schemas, *stored)).collect();

        let has_changed = |&table: &usize| match are_same.get(table / names) {
            None => false,
            Some(is_same) => !is_same || plan.present.contains(table) != self.schemas[table].is_some(),
        };
        self.note_changes((0..self.schemas.len()).filter(has_changed).collect());
    }

    /// Brings new schemas into the plan.
    pub fn note_schemas(&mut self, schemas: &Arc<Schemas>) {
        let former = std::mem::replace(&mut self.schemas, schemas.clone());
        let has_changed = |&table: &usize| !continues(schemas[table].as_ref(), former[table].as_ref());
        self.note_changes((0..schemas.len()).filter(has_changed).collect());
    }

    fn note_changes(&mut self, changed: Vec<usize>) {
        let plan = &mut self.position.plan;
        for table in changed {
            let cause = if plan.present.contains(table) { CopyCause::Schema } else { CopyCause::NewTable };
            if plan.present.contains(table) || self.schemas[table].is_some() {
                plan.make_stale(table, cause);
            }
        }

        for (table, _) in obstacles(&self.schemas) {
            plan.make_stale(table, CopyCause::Schema);
        }

        let is_expected = |&table: &usize| self.schemas[table].is_some() || plan.present.contains(table);
        plan.present = (0..self.schemas.len()).filter(is_expected).collect();
        plan.schemas = checksums(&self.schemas, self.sources.names);

        let now = self.context.clock.now();
        self.missing_since = self.missing_tables().first().map(|_| self.missing_since.unwrap_or(now));
        suitability::warn(&self.sources, &self.schemas);
    }

    /// The tables that were there and are missing now.
    fn missing_tables(&self) -> Vec<usize> {
        self.position.plan.present.iter().filter(|&table| self.schemas[table].is_none()).collect()
    }

    /// Why the part makes no progress, if it waits for a table.
    pub fn obstacle(&self) -> Option<String> {
        if let Some((_, obstacle)) = obstacles(&self.schemas).next() {
            return Some(obstacle.to_owned());
        }

        let name = self.origins.name(*self.missing_tables().first()?)?;
        let link = &self.context.name;
        Some(format!(
            "the table {name} is missing: the link continues when it is back, or run `trivet link sweep {link}` to \
             continue without its rows"
        ))
    }
}

impl Feeder<'_> {
    /// Stops waiting for the missing tables that were dropped beside others. The next copy deletes their rows.
    pub async fn accept_dropped_tables(&self) -> Result<(), Failure> {
        let mut writer = self.writer.lock().await;
        if writer.missing_since.is_none_or(|since| self.context.clock.now() < since + MISSING_WAIT) {
            return Ok(());
        }

        writer.missing_since = Some(self.context.clock.now());
        for table in writer.missing_tables() {
            let first = self.sources.server_of(table) * self.sources.names;
            let has_others = writer.schemas[first..][..self.sources.names].iter().any(Option::is_some);
            if has_others && self.sources.is_gone(table).await? {
                tracing::info!(link = self.context.name, table = writer.origins.name(table), "a source table is gone");
                let plan = &mut writer.position.plan;
                plan.present = plan.present.iter().filter(|&other| other != table).collect();
                plan.make_stale(table, CopyCause::DroppedTable);
            }
        }
        Ok(())
    }
}
