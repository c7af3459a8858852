//! Plans the steps for tables and views.
//!
//! A table is only created or altered. A view with another definition is replaced, and the old one serves meanwhile.

use serde_json::Value;
use trivet_base::catalog::change::{REPLICATION_DEFAULT, name_of_next};
use trivet_base::types::{Edition, Level, Result};
use trivet_client::{Admin, Client};
use trivet_projection::{Definition, Projector, StepInput, ViewPlan};
use trivet_wire::admin::{table_definition, view_definition};
use trivet_wire::proto::v1::step::Request;
use trivet_wire::proto::v1::{self, CatalogObject, ExpectedObject, ObjectKind};

use super::file::{DeclaredTable, DeclaredView, Name, history_ms};
use super::order_views;
use super::plan::ApplyPlan;
use crate::common::exit::Ended;
use crate::common::losses::Retention;
use crate::common::{text, time};
use crate::view::replacement::assess_replacement;
use crate::view::serving::{ServingView, read_definition};

/// Creates and alters tables.
pub fn tables(plan: &mut ApplyPlan<'_>) -> Ended<()> {
    for (place, DeclaredTable { new, ttl_ms, .. }) in &plan.file.tables {
        let name = &new.name;
        let desired = table_definition(new, *ttl_ms);
        let voters = new.replication.unwrap_or(REPLICATION_DEFAULT);

        match plan.read::<Value>(ObjectKind::Table, name)? {
            None if plan.object(ObjectKind::View, name).is_some() => {
                plan.refuse(place, format!("{name} is a view: drop it first, or choose another name"));
            }
            None => {
                let request = v1::CreateTableRequest {
                    default_ttl_ms: *ttl_ms,
                    replication: initial(voters),
                    ..new.clone().encode()
                };
                plan.add(vec![plan.change(ObjectKind::Table, name, Some(&desired))], Request::CreateTable(request));
            }
            Some(old) if ["partitioning", "group_delimiter"].iter().any(|field| old[field] != desired[field]) => {
                let advice = "write it as `trivet apply --export` does, or copy the rows to a new table";
                plan.refuse(place, format!("the partitioning of {name} cannot change: {advice}"));
            }
            Some(old) => {
                let differs = |field: &str| old[field] != desired[field];
                let moves_readers = differs("read_replicas") || differs("read_replica_zone");
                let request = v1::AlterTableRequest {
                    name: name.clone(),
                    default_ttl_ms: differs("ttl").then_some(ttl_ms.unwrap_or(0)),
                    read_replicas: moves_readers.then_some(new.read_replicas),
                    read_replica_zone: moves_readers.then(|| new.read_replica_zone.clone().unwrap_or_default()),
                    ..Default::default()
                };
                alter(plan, ObjectKind::Table, &old, &desired, request)?;
            }
        }
    }
    Ok(())
}

/// Warns of zones without a node. The cluster accepts them, and places the read replicas elsewhere.
pub async fn warn_of_zones(plan: &mut ApplyPlan<'_>, admin: &Admin) -> Ended<()> {
    let tables = plan.file.tables.iter();
    let zones: Vec<_> = tables.filter_map(|(place, it)| Some((place, it.new.read_replica_zone.as_ref()?))).collect();
    if zones.is_empty() {
        return Ok(());
    }

    let nodes = admin.topology().await?.nodes;
    for (place, zone) in zones {
        if !nodes.iter().any(|node| node.zone == *zone) {
            plan.warn(place, format!("no node is in the zone {zone}; `trivet zone list` shows the zones"));
        }
    }
    Ok(())
}

/// Creates, alters and replaces views.
pub async fn views(plan: &mut ApplyPlan<'_>, client: &Client) -> Ended<()> {
    for (place, declared) in &plan.file.views {
        let name = place.get_ref();
        let Some(view) = &order_views::view_to_reach(plan, place, declared) else { continue };
        let desired = view_definition(&view.definition.to_json(), view.replication, view.history_ms);
        let Some(mut old) = plan.read::<Value>(ObjectKind::View, name)? else {
            create_view(plan, place, view, &desired, false);
            continue;
        };

        let with_settings = |old: &Value| view_definition(&old.to_string(), view.replication, view.history_ms);
        let object = plan.object(ObjectKind::View, name).cloned().unwrap_or_default();
        let mut is_replaced = !object.replaced.is_empty();
        let mut is_paused = object.paused;

        // A replacement inherits the settings of the view that serves, so alter that view first.
        if !derives_alike(&old, &view.definition) || old != with_settings(&old) {
            if is_replaced {
                // A new replacement begins paused only if the view that serves is paused.
                is_paused = object.replaced_paused;
            }
            abort_replacement(plan, name);
            old = plan.read(ObjectKind::View, name)?.unwrap_or(old);
            let request = v1::AlterTableRequest { name: name.clone(), ..Default::default() };
            alter(plan, ObjectKind::View, &old, &with_settings(&old), request)?;
            is_replaced = !derives_alike(&old, &view.definition);
            if is_replaced && object.paused && !is_paused {
                let next = name_of_next(name);
                plan.refuse(
                    place,
                    format!("{next} is paused, and a new definition would start it: resume or drop it first"),
                );
            } else if is_replaced {
                create_view(plan, place, view, &desired, true);
                note_risks(plan, place, &object, &view.definition, client).await;
            }
        }

        if is_paused && is_replaced {
            let next = name_of_next(name);
            plan.warn(
                place,
                format!("the new definition of the view {name} is paused; `trivet view resume {next}` builds it"),
            );
        } else if is_paused {
            plan.warn(place, format!("the view {name} stays paused"));
        }
    }
    Ok(())
}

/// Drops the views that the file omits, apart from those of the order service.
pub fn prune_views(plan: &mut ApplyPlan<'_>) {
    let mut omitted = plan.pruned(ObjectKind::View, &plan.file.views);
    omitted.retain(|name| !order_views::belongs_to_orders(plan, name));

    for name in omitted {
        abort_replacement(plan, &name);
        let expected = vec![plan.change(ObjectKind::View, &name, None)];
        plan.add(expected, Request::DropTable(v1::DropTableRequest { name, ..Default::default() }))
            .loses("reads of the view fail");
    }
}

/// The number of voters in a request for a new table. Only the default may exceed the number of nodes.
fn initial(voters: u32) -> u32 {
    if voters == REPLICATION_DEFAULT { 0 } else { voters }
}

/// Adds the step that alters the settings of a table or view, if they differ. The caller has filled `request` with the
/// settings that views lack.
fn alter(
    plan: &mut ApplyPlan<'_>,
    kind: ObjectKind,
    old: &Value,
    new: &Value,
    mut request: v1::AlterTableRequest,
) -> Ended<()> {
    if old == new {
        return Ok(());
    }

    let number = |definition: &Value, field: &str| definition[field].as_u64().unwrap_or(0) as u32;
    let old_ms = history_ms(old["history"].as_str())?;
    let new_ms = history_ms(new["history"].as_str())?;
    request.replication = number(new, "replication");
    request.history_ms = Some(new_ms);
    let shards = text::count(plan.object(kind, &request.name).map_or(0, |object| object.shards), "shard");
    let step = plan.add(vec![plan.change(kind, &request.name, Some(new))], Request::AlterTable(request));

    if ["replication", "read_replicas"].iter().any(|field| number(new, field) > number(old, field)) {
        step.causes(format!("copies {shards} to further nodes"));
    }
    if number(new, "replication") < number(old, "replication") {
        step.loses("with fewer voters, the loss of a node can stop a shard");
    }

    let retention = |table: &Value, history_ms| {
        let ttl = table["ttl"].as_str().and_then(|ttl| time::parse_duration(ttl).ok());
        Retention { history_ms, ttl_ms: ttl.map(|ttl| ttl.as_millis() as u64) }
    };
    retention(old, old_ms).losses(retention(new, new_ms)).into_iter().for_each(|loss| step.loses(loss));
    Ok(())
}

/// Whether a view derives its rows by this definition. An older release may have stored it in another form.
fn derives_alike(stored: &Value, definition: &Definition) -> bool {
    read_definition(stored, &definition.name, definition.shards)
        .is_some_and(|stored| stored.difference(definition).is_none())
}

fn create_view(plan: &mut ApplyPlan<'_>, place: &Name, view: &DeclaredView, desired: &Value, replace: bool) {
    let name = place.get_ref();
    let definition = &view.definition;
    if plan.object(ObjectKind::Table, name).is_some() {
        return plan.refuse(place, format!("{name} is a table: choose another name for the view"));
    }

    let edition = Edition::of_level(plan.options.level);
    if let Err(error) = check_definition(definition, plan.options.level) {
        plan.refuse(place, format!("view {name}: {}", error.message));
    }
    definition.remarks(&[], edition).into_iter().for_each(|warning| plan.warn(place, warning));

    // The step also expects the sources, so it fails if one of them changes after the planning.
    let sources = definition.source_tables();
    let mut expected = vec![plan.change(ObjectKind::View, name, Some(desired))];
    expected.extend(sources.iter().map(|source| plan.need_table(place, source)));
    let request = v1::CreateViewRequest {
        definition: definition.to_json(),
        replication: if replace { 0 } else { initial(view.replication) },
        history_ms: Some(view.history_ms),
        dry_run: false,
        replace,
    };

    let empty = sources.iter().find(|source| replace && plan.creates_table(source));
    let step = plan.add(expected, Request::CreateView(request));
    step.causes(format!("reads all rows of {}", read_tables(definition, edition).join(", ")));
    if replace {
        step.causes("the old view serves until the new one is ready");
    }
    if let Some(table) = empty {
        step.loses(&format!(
            "the view then reads the new, empty table {table}; if a table was renamed, correct the file"
        ));
    }
}

/// Fails if a cluster at this feature level would refuse the definition.
fn check_definition(definition: &Definition, level: Level) -> Result<()> {
    let edition = Edition::of_level(level);
    definition.check_expressions(edition)?;

    let stored = definition.clone().for_edition(edition)?;
    Projector::compile(&stored, edition).map(drop)
}

/// The tables from which a view is built. It does not scan those that it only fetches.
fn read_tables(definition: &Definition, edition: Edition) -> Vec<&str> {
    let steps = definition.has_fetches().then(|| ViewPlan::compile(definition, edition).ok()).flatten();
    let is_read = |place: usize| steps.as_ref().is_none_or(|steps| steps.reads(StepInput::Table(place)));
    let tables = definition.source_tables().into_iter().enumerate();
    tables.filter(|(place, _)| is_read(*place)).map(|(_, table)| table).collect()
}

/// Notes what the last step, which replaces the view `old`, would do to its rows.
async fn note_risks(plan: &mut ApplyPlan<'_>, place: &Name, old: &CatalogObject, new: &Definition, client: &Client) {
    // An invalid definition, or one with a table that does not exist yet, cannot be tried.
    let step = plan.steps.last_mut().filter(|step| plan.obstacles.is_empty() && !step.destroys);
    let Some((step, old)) = step.zip(ServingView::from_object(old)) else { return };

    let risks = assess_replacement(client, &old, new).await;
    risks.losses.iter().for_each(|loss| step.loses(loss));
    risks.warnings.into_iter().for_each(|warning| plan.warn(place, warning));
}

/// Drops the unfinished replacement of a view, if it has one.
fn abort_replacement(plan: &mut ApplyPlan<'_>, name: &str) {
    let Some(view) = plan.object(ObjectKind::View, name).filter(|view| !view.replaced.is_empty()) else { return };
    let expected = vec![ExpectedObject { after: view.replaced.clone(), ..plan.keep(ObjectKind::View, name) }];
    let request = v1::DropTableRequest { name: name_of_next(name), ..Default::default() };
    plan.add(expected, Request::DropTable(request)).causes(format!("drops the unfinished {}", name_of_next(name)));
}
