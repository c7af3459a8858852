//! Plans the steps for links. A link with another definition is altered if it can be, and otherwise dropped and created
//! again.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Deserialize;
use serde_json::{Map, Value, json};
use trivet_base::catalog::change::LINKS_MAX;
use trivet_base::types::{ConnectionKind, Link, LinkReport, LinkState};
use trivet_client::Admin;
use trivet_wire::proto::v1::step::Request;
use trivet_wire::proto::v1::{ChangeLinkRequest, CreateLinkRequest, LinkAction, ObjectKind};

use super::file::Name;
use super::link_effects;
use super::plan::ApplyPlan;
use crate::common::exit::{Ended, Stop};
use crate::link::uncovered_columns;

/// Drops links. This comes early, because an old link can prevent a new link or the time to live of its table.
pub fn drops(plan: &mut ApplyPlan<'_>) -> Ended<()> {
    let mut dropped = plan.pruned(ObjectKind::Link, &plan.file.links);
    let stored = stored(plan)?;
    for (place, link) in &plan.file.links {
        let name = place.get_ref();
        let Some((old, paused)) = stored.get(name) else { continue };
        let is_kept = normal(name, old) == normal(name, link) || changes_in_place(plan, name, old, link);
        match (is_kept, paused) {
            (true, false) => {}
            (true, true) => plan.warn(place, format!("the link {name} stays paused")),
            (false, false) => dropped.push(name.clone()),
            (false, true) => plan.refuse(
                place,
                format!("the link {name} is paused, and a new definition would start it: resume or drop it first"),
            ),
        }
    }

    for name in dropped {
        let expected = vec![plan.change(ObjectKind::Link, &name, None)];
        let request = Request::ChangeLink(ChangeLinkRequest { name, action: LinkAction::Drop.into() });
        plan.add(expected, request).loses("the link loses its position and its dead letters");
    }
    Ok(())
}

/// Whether the plan alters a link instead of dropping it and creating it again.
///
/// A link that gives up a table is dropped if an earlier step needs that table: to give it a time to live, or to let a
/// link with a smaller name feed it.
fn changes_in_place(plan: &ApplyPlan<'_>, name: &str, old: &Link, new: &Link) -> bool {
    let mut freed = old.table_names().filter(|table| old.is_source() && new.table_names().all(|kept| kept != *table));
    let is_needed = |table: &str| {
        let is_fed = |link: &Link| link.is_source() && link.table_names().any(|fed| fed == table);
        let expires = plan.file.tables.values().any(|it| it.new.name == table && it.ttl_ms.is_some());
        expires || plan.file.links.iter().any(|(other, link)| is_fed(link) && other.get_ref().as_str() < name)
    };
    old.fixed_difference(new, name).is_none() && !freed.any(is_needed)
}

/// Refuses a new link that takes the folder of a link that the plan drops. It would stop at that link's manifests.
pub async fn refuse_used_folders(plan: &mut ApplyPlan<'_>, admin: &Admin) -> Ended<()> {
    let is_new = |(place, _): &(&Name, &Link)| plan.object(ObjectKind::Link, place.get_ref()).is_none();
    let new: Vec<(&Name, &Link)> = plan.file.links.iter().filter(is_new).collect();
    if new.is_empty() || !plan.steps.iter().any(|step| matches!(step.request(), Some(Request::ChangeLink(_)))) {
        return Ok(());
    }

    for LinkReport { name, row, .. } in admin.links().await? {
        if plan.object(ObjectKind::Link, &name).is_some() || !row.kind.is_some_and(ConnectionKind::has_folders) {
            continue;
        }
        let folder = row.link.path(&name);
        for &(place, link) in &new {
            if link.to.connection == row.link.to.connection && link.path(place.get_ref()) == folder {
                let why = format!("the folder {folder} has the files of the present link {name}");
                plan.refuse(place, format!("{why}, which a new link cannot continue: set another `to.path`"));
            }
        }
    }
    Ok(())
}

/// Warns of the stopped links of the file that the plan keeps.
pub async fn warn_of_stops(plan: &mut ApplyPlan<'_>, admin: &Admin) {
    let is_kept = |place: &&Name| plan.object(ObjectKind::Link, place.get_ref()).is_some();
    let kept: Vec<&Name> = plan.file.links.keys().filter(is_kept).collect();
    if kept.is_empty() {
        return;
    }

    let reports = admin.links().await.unwrap_or_else(|error| {
        plan.warnings.push(format!("cannot check whether the links run ({error}); see `trivet link list`"));
        Vec::new()
    });
    for report in reports.into_iter().filter(|report| report.status.state == LinkState::Stopped) {
        if let Some(place) = kept.iter().find(|place| *place.get_ref() == report.name) {
            let why = report.status.error.unwrap_or_default();
            plan.warn(place, format!("the link {place} has stopped: {why}; see `trivet link describe {place}`"));
        }
    }
}

/// Creates and alters links.
pub fn creations(plan: &mut ApplyPlan<'_>) -> Ended<()> {
    let stored = stored(plan)?;
    for (place, link) in &plan.file.links {
        let name = place.get_ref();
        let old = stored.get(name).map(|(old, _)| old);
        if old.is_some_and(|old| normal(name, old) == normal(name, link) || !changes_in_place(plan, name, old, link)) {
            continue;
        }

        link_effects::refuse_shared_tables(plan, place, link)?;

        let mut losses = old.map(|old| link_effects::losses(plan, old, link)).unwrap_or_default();
        losses.extend(old.iter().flat_map(|old| uncovered_columns(old, link)));

        // An altered link stays paused, so the expected definition must say so.
        let mut after = json!(link);
        if stored.get(name).is_some_and(|(_, paused)| *paused) {
            after["paused"] = true.into();
        }
        let mut expected = vec![plan.change(ObjectKind::Link, name, Some(&after))];
        for name in link.table_names() {
            let table: Value = plan.read(ObjectKind::Table, name)?.unwrap_or_default();
            if link.is_source() && table["ttl"].as_str().is_some_and(|ttl| ttl != "never") {
                plan.refuse(place, format!("a link cannot feed {name}, which has a `ttl`: remove it"));
            }
            expected.push(plan.need_table(place, name));
        }

        let request = CreateLinkRequest { alter: old.is_some(), ..CreateLinkRequest::of(name, link) };
        let step = plan.add(expected, Request::CreateLink(request));
        if let Some(cost) = copied(name, old, link) {
            step.causes(cost);
        }
        losses.iter().for_each(|loss| step.loses(loss));
    }

    let links = plan.names(ObjectKind::Link).count();
    if links > LINKS_MAX {
        plan.obstacles.push(format!("there would be {links} links, but at most {LINKS_MAX} are allowed: remove some"));
    }
    Ok(())
}

/// What a link copies when it gets a definition. `None` if it only continues.
fn copied(name: &str, old: Option<&Link>, link: &Link) -> Option<String> {
    let Some(old) = old.filter(|old| !old.sweeps_for(link)) else {
        let [from, to] = link.ends();
        return Some(format!("copies all rows from {from} to {to}"));
    };

    let mappings = |link: Link| {
        let mapping = |part: Link| {
            let include = link.tables.get(part.table()).map(|entry| entry.include.clone()).unwrap_or_default();
            (part.to.table, part.from.tables, part.to.key, part.to.exclude, include)
        };
        Vec::from_iter(link.parts().into_iter().map(mapping))
    };
    let kept = mappings(normal(name, old));
    let changed = mappings(normal(name, link)).into_iter().filter(|part| !kept.contains(part));
    let tables: Vec<String> = changed.map(|(table, ..)| table).collect();
    (!tables.is_empty()).then(|| format!("copies the rows of {}", tables.join(", ")))
}

/// The links after the steps so far, and whether each is paused.
pub fn stored(plan: &ApplyPlan<'_>) -> Ended<BTreeMap<String, (Link, bool)>> {
    let read = |name: &String| {
        let mut fields: Map<String, Value> = plan.read(ObjectKind::Link, name)?.unwrap_or_default();
        let paused = fields.remove("paused").is_some();
        let link =
            Link::deserialize(Value::from(fields)).map_err(|error| Stop::error(error.to_string()).about(name))?;
        Ok((name.clone(), (link, paused)))
    };
    plan.names(ObjectKind::Link).map(read).collect()
}

/// A form for comparisons, in which units, stated defaults and the order of columns make no difference.
fn normal(name: &str, link: &Link) -> Link {
    let mut normal = link.clone();
    let in_ms = |time: Duration| Some(time.as_millis().to_string());
    normal.max_lag = in_ms(link.max_lag());
    normal.to.interval = in_ms(link.interval());
    normal.from.sweep_every = in_ms(link.sweep_every());

    normal.to.path = Some(link.path(name).to_owned());
    normal.from.format.get_or_insert_default();
    normal.to.exclude.sort();
    for table in normal.tables.values_mut() {
        table.exclude.sort();
        table.include.sort();
    }
    normal
}
