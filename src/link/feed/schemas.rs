//! Follows the schemas of the source tables, and waits for tables that are missing or cannot be read.
//!
//! A change that leaves the stored values right costs no copy. A repair gives the documents their new fields, while the
//! table keeps getting marks.
//!
//! A table that was there and is missing keeps its rows, and the source age grows. A swap by two renames or the restore of
//! a dump soon brings it back. Only one of several tables on a server counts as dropped, such as that of an old month.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use super::feeder::Feeder;
use super::position::{CopyCause, FeedPlan};
use super::servers::{Schemas, obstacles};
use super::suitability;
use super::writer::FeedWriter;
use crate::context::Failure;
use crate::progress::to_json;
use crate::source::{KnownLayout, LayoutChange, Schema};

/// How long one of several tables must be missing before the link deletes its rows.
const MISSING_WAIT: Duration = Duration::from_secs(15);
/// Maximum number of columns whose forms a link saves. All tables get an equal share.
const SAVED_COLUMNS_MAX: usize = 16_384;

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

fn known_layout(schema: &Schema) -> Option<KnownLayout> {
    schema.obstacle.is_none().then(|| KnownLayout::of(&schema.layout))
}

/// The fields that the documents of all readable tables have.
fn common_fields(schemas: &Schemas) -> BTreeSet<String> {
    let mut layouts = schemas.iter().flatten().filter(|schema| schema.obstacle.is_none()).map(|schema| &schema.layout);
    let Some(first) = layouts.next() else { return BTreeSet::new() };
    first.names().filter(|name| layouts.clone().all(|layout| layout.has(name))).cloned().collect()
}

/// Whether some table of these schemas lacks a field that the documents have had.
pub fn lose_fields(former: &Schemas, present: &Schemas) -> bool {
    !common_fields(former).is_subset(&common_fields(present))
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
        let changed: Vec<usize> = (0..self.schemas.len()).filter(has_changed).collect();

        let saved = self.sources.part().columns.lock().clone();
        let layout = saved.layout.as_ref().filter(|_| saved.schemas == plan.schemas && self.schemas.len() == 1);
        changed.into_iter().for_each(|table| self.note_change(table, layout));
        self.note_tables(&saved.layout.iter().flat_map(KnownLayout::names).cloned().collect());
    }

    /// Brings new schemas into the plan.
    pub fn note_schemas(&mut self, schemas: &Arc<Schemas>) {
        let former = std::mem::replace(&mut self.schemas, schemas.clone());
        for (table, (former, present)) in former.iter().zip(schemas.iter()).enumerate() {
            if !continues(present.as_ref(), former.as_ref()) {
                self.note_change(table, former.as_ref().and_then(known_layout).as_ref());
            }
        }
        self.note_tables(&common_fields(&former));
    }

    /// Plans what a table needs whose schema has changed from this layout.
    fn note_change(&mut self, table: usize, former: Option<&KnownLayout>) {
        let plan = &mut self.position.plan;
        let part = self.sources.part();
        let present = self.schemas[table].as_ref();
        let change =
            former.zip(present).map(|(former, present)| former.change_to(&present.layout, |it| part.omits(it)));

        match change {
            // The link forgets a dropped excluded column only when a sweep begins.
            Some(LayoutChange::None) => plan.needs_update |= !part.link.to.exclude.is_empty(),
            Some(LayoutChange::Fields(added)) => {
                plan.needs_update = true;
                plan.new_fields.extend(added);
            }
            _ if plan.present.contains(table) => plan.make_stale(table, CopyCause::Schema),
            _ if present.is_some() => plan.make_stale(table, CopyCause::NewTable),
            _ => {}
        }
    }

    /// Notes which tables exist, and which must wait. `former_fields` are those of the documents before these schemas.
    fn note_tables(&mut self, former_fields: &BTreeSet<String>) {
        let plan = &mut self.position.plan;
        for (table, _) in obstacles(&self.schemas) {
            plan.make_stale(table, CopyCause::Schema);
        }

        let is_expected = |&table: &usize| self.schemas[table].is_some() || plan.present.contains(table);
        plan.present = (0..self.schemas.len()).filter(is_expected).collect();
        plan.schemas = checksums(&self.schemas, self.sources.names);
        self.save_layout();
        self.check_definition(former_fields);

        let now = self.context.clock.now();
        self.missing_since = self.missing_tables().first().map(|_| self.missing_since.unwrap_or(now));
        suitability::warn(&self.sources, &self.schemas);
    }

    /// Remembers the layout of a single source table, so that a migration during a pause needs no copy either.
    fn save_layout(&self) {
        let columns_max = SAVED_COLUMNS_MAX / self.sources.servers.parts().len();
        let only = self.schemas.first().and_then(Option::as_ref).filter(|_| self.schemas.len() == 1);

        let mut known = self.sources.part().columns.lock();
        known.layout = only.filter(|schema| schema.layout.fields.len() <= columns_max).and_then(known_layout);
        known.schemas = known.layout.iter().flat_map(|_| self.position.plan.schemas.clone()).collect();
    }

    /// Makes the part wait if the names of a new table match nothing, or if a view would lose a column.
    pub fn check_definition(&mut self, former_fields: &BTreeSet<String>) {
        let mut fields = common_fields(&self.schemas);
        fields.extend(former_fields.iter().cloned());
        let lost_column = self.check_viewed_columns(&fields);

        let plan = &mut self.position.plan;
        let wrong_name =
            plan.is_unchecked.then(|| suitability::check_new(&self.sources, &self.schemas).err()).flatten();
        plan.is_unchecked = wrong_name.is_some();

        if lost_column.is_some() {
            (0..self.schemas.len()).for_each(|table| plan.make_stale(table, CopyCause::Schema));
        }
        self.misfit = wrong_name.or(lost_column);
    }

    /// Whether the changes of a table are unusable now. It is stale then, so a copy replaces them.
    pub fn skips_rows(&self, table: usize) -> bool {
        let has_obstacle = self.schemas.get(table).and_then(Option::as_ref).is_some_and(|it| it.obstacle.is_some());
        has_obstacle || self.misfit.is_some() || self.position.plan.duplicate.is_some()
    }

    /// The tables that were there and are missing now.
    fn missing_tables(&self) -> Vec<usize> {
        self.position.plan.present.iter().filter(|&table| self.schemas[table].is_none()).collect()
    }

    /// Why the part makes no progress, if it waits.
    pub fn obstacle(&self) -> Option<String> {
        self.source_obstacle().or_else(|| self.position.plan.duplicate.clone())
    }

    /// The same, if it waits for a table that it cannot read.
    pub fn source_obstacle(&self) -> Option<String> {
        if let Some((_, obstacle)) = obstacles(&self.schemas).next() {
            return Some(obstacle.to_owned());
        }
        if self.misfit.is_some() {
            return self.misfit.clone();
        }

        let name = self.origins.name(*self.missing_tables().first()?)?;
        let link = &self.context.name;
        let step = if self.sources.servers.parts().len() > 1 && self.schemas.iter().all(Option::is_none) {
            format!("remove `tables.{}` from the definition, and run `trivet link alter`", self.table.name())
        } else {
            format!("run `trivet link sweep {link}` to continue without its rows")
        };
        Some(format!("the table {name} is missing: the link continues when it is back, or {step}"))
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
