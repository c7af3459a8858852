//! Adapts the plan of a table to a definition that an operator has altered.

use std::collections::BTreeSet;

use trivet_base::types::{Link, LinkSource, SourceTable};

use super::position::{CopyCause, FedDefinition, FeedPlan, TableSet};
use super::schemas::{checksums, known_schemas, matches_checksum};
use super::servers::{PartSources, Schemas};
use crate::progress::to_json;

impl FedDefinition {
    /// The present definition of a part.
    pub fn for_part(sources: &PartSources) -> FedDefinition {
        let link = &sources.part().link;
        let excluded: BTreeSet<String> = link.to.exclude.iter().map(|name| name.to_lowercase()).collect();
        let all_tables: BTreeSet<String> = sources.servers.scopes[0].tables.iter().map(ToString::to_string).collect();
        FedDefinition {
            tables: link.from.tables.clone().unwrap_or_default(),
            mapping: crc32fast::hash(&to_json(&(&link.to.key, excluded))),
            stream: crc32fast::hash(&to_json(&all_tables)),
        }
    }
}

/// Whether the logs may number the rows of a transaction differently than for this plan. `is_altered` says that the link
/// has ever been altered: plans of 0.4.0 have no definition.
pub fn has_other_stream(plan: &FeedPlan, sources: &PartSources, is_altered: bool) -> bool {
    plan.definition.as_ref().map_or(is_altered, |former| former.stream != FedDefinition::for_part(sources).stream)
}

/// Gives a stored plan the present definition, and plans the copies that this needs. With `skips_events`, all tables
/// need one.
pub fn adapt(plan: &mut FeedPlan, sources: &PartSources, schemas: &Schemas, is_altered: bool, skips_events: bool) {
    let present = FedDefinition::for_part(sources);
    let former = plan.definition.replace(present.clone());
    let keeps_rows = match &former {
        None => !is_altered,
        Some(former) if skips_events || former.mapping != present.mapping => false,
        Some(former) => former.tables == present.tables || renumber(plan, &former.tables, sources, schemas),
    };
    if keeps_rows {
        return;
    }

    // With the same names, a table that is missing must still be noticed.
    if former.is_none_or(|former| former.tables != present.tables) {
        plan.present = TableSet::default();
        plan.schemas.clear();
    }
    plan.stale = TableSet::default();
    plan.doubted = TableSet::default();
    plan.copy = None;
    plan.repair = None;
    plan.duplicate = None;
    (0..sources.count()).for_each(|table| plan.make_stale(table, CopyCause::Definition));
}

/// Adapts the plan to a definition that only adds names, so that only the new tables need a copy. Returns false after
/// any other change.
fn renumber(plan: &mut FeedPlan, former_pattern: &str, sources: &PartSources, schemas: &Schemas) -> bool {
    let link = &sources.part().link;
    let from = LinkSource { tables: Some(former_pattern.to_owned()), ..link.from.clone() };
    let (Ok(former), Ok(present)) = (Link { from, ..link.clone() }.source_tables(), link.source_tables()) else {
        return false;
    };
    let index_of = |name: &SourceTable| present.iter().position(|it| it == name);
    let Some(indexes) = former.iter().map(index_of).collect::<Option<Vec<usize>>>() else { return false };

    let servers = sources.servers.sources.len();
    let numbers: Vec<usize> =
        (0..servers).flat_map(|server| indexes.iter().map(move |index| server * sources.names + index)).collect();
    let former_schemas: Schemas = numbers.iter().map(|&table| schemas[table].clone()).collect();
    let mut by_server = former_schemas.chunks(former.len().max(1)).zip(&plan.schemas);
    if plan.schemas.len() != servers || !by_server.all(|(schemas, stored)| matches_checksum(schemas, *stored)) {
        return false;
    }

    let renumbered = |tables: &TableSet| tables.iter().filter_map(|table| numbers.get(table).copied()).collect();
    let copied: TableSet = plan.copy.take().map(|copy| renumbered(&copy.tables)).unwrap_or_default();
    plan.needs_update = plan.is_updating();
    plan.repair = None;
    plan.stale = renumbered(&plan.stale);
    plan.doubted = renumbered(&plan.doubted);
    plan.present = renumbered(&plan.present);
    plan.schemas = checksums(&known_schemas(plan, schemas), sources.names);
    copied.iter().for_each(|table| plan.make_stale(table, CopyCause::Definition));
    true
}
