//! Finds what a new definition of a link does to other links, to views, and to the readers of its tables.
//!
//! A derived file has the same name for its link whatever it was derived from. So it can take tables from views
//! that it does not mention.

use std::collections::BTreeMap;

use trivet_base::types::{Edition, Link};
use trivet_client::Admin;
use trivet_projection::Definition;
use trivet_wire::proto::v1::ObjectKind;

use super::file::Name;
use super::links::stored;
use super::plan::ApplyPlan;
use crate::common::exit::Ended;
use crate::view::across_links;
use crate::view::serving::ServingView;

/// A message names at most this many tables.
const SHOWN_TABLES_MAX: usize = 3;

/// Refuses a link whose tables another link from the same database feeds, and says how to merge the two.
pub fn refuse_shared_tables(plan: &mut ApplyPlan<'_>, place: &Name, link: &Link) -> Ended<()> {
    if link.tables.is_empty() {
        return Ok(());
    }

    for (name, (other, _)) in stored(plan)? {
        let shared: Vec<&str> = other.table_names().filter(|table| link.tables.contains_key(*table)).collect();
        if name == *place.get_ref() || other.from.connections != link.from.connections || shared.is_empty() {
            continue;
        }

        let own: Vec<&str> = other.table_names().filter(|table| !shared.contains(table)).collect();
        let advice = if plan.file.links.contains_key(name.as_str()) {
            format!("keep these entries in [links.{name}], or move them in two runs: first remove them, then add them")
        } else {
            merge_advice(place, &name, &own)
        };
        plan.refuse(place, format!("the link {name} feeds {} already: {advice}", shown(&shared)));
    }
    Ok(())
}

/// The steps that give `link` the tables of `other`. `own` are those that only `other` has.
fn merge_advice(link: &Name, other: &str, own: &[&str]) -> String {
    let completion = match own {
        [] => String::new(),
        _ => format!("add {} to {link} if you still need new rows there, ", shown(own)),
    };
    format!(
        "to keep both links, remove these entries from the file. To merge them, {completion}run `trivet link check` \
         on the file and follow it, run `trivet link drop {other} --yes`, and apply the file at once. The tables keep \
         their rows, and are behind until {link} has copied them"
    )
}

/// What the readers of a link's tables lose if it gets the definition `new`.
pub fn losses(plan: &ApplyPlan<'_>, old: &Link, new: &Link) -> Vec<String> {
    let mut losses = Vec::new();
    if new.tables.is_empty() {
        return losses;
    }

    let old_keys: BTreeMap<String, Option<String>> =
        old.parts().into_iter().map(|part| (part.to.table, part.to.key)).collect();
    for (table, entry) in &new.tables {
        if let Some(Some(key)) = old_keys.get(table).filter(|key| key.as_ref() != Some(&entry.key)) {
            losses.push(format!("{table} gets other keys, unless its entry keeps key = {key:?}"));
        }
    }

    let is_fed =
        |table: &str| plan.file.links.values().any(|it| it.is_source() && it.table_names().any(|t| t == table));
    let freed: Vec<&str> = old.table_names().filter(|table| !is_fed(table)).collect();
    if !freed.is_empty() {
        losses.push(format!("no link feeds {} any more", shown(&freed)));
    }

    for view in remaining_views(plan) {
        let lost: Vec<&str> = view.source_tables().into_iter().filter(|table| freed.contains(table)).collect();
        if !lost.is_empty() {
            losses.push(format!(
                "the view {} loses the changes of {}, unless you derive the file from that view too",
                view.name,
                lost.join(", ")
            ));
        }
    }
    losses
}

/// The views as the whole plan leaves them.
fn remaining_views(plan: &ApplyPlan<'_>) -> Vec<Definition> {
    let is_kept = |name: &&String| !plan.options.prune && !plan.file.views.contains_key(name.as_str());
    let kept = plan.names(ObjectKind::View).filter(is_kept).filter_map(|name| plan.object(ObjectKind::View, name));
    let declared = plan.file.views.values().map(|view| view.definition.clone());
    kept.filter_map(ServingView::from_object).map(|view| view.definition).chain(declared).collect()
}

/// Refuses to wait for a table that may itself wait for a view: the view's replacement would come only after that table.
pub async fn refuse_waits_for_old_views(plan: &mut ApplyPlan<'_>, admin: &Admin) -> Ended<()> {
    let stored = stored(plan)?;
    let mut losers = Vec::new();
    for place in plan.file.views.keys() {
        let Some(view) = plan.object(ObjectKind::View, place.get_ref()).and_then(ServingView::from_object) else {
            continue;
        };
        for (name, new) in &plan.file.links {
            let Some((old, _)) = stored.get(name.get_ref()) else { continue };
            let used = view.definition.table_fields(Edition::Current).unwrap_or_default();
            let is_lost = |table: &str, column: &str| !omits(old, table, column) && omits(new, table, column);
            let losing = used.into_iter().filter(|it| it.named.iter().any(|column| is_lost(&it.table, column)));
            losers.extend(losing.map(|used| (place, used.table)));
        }
    }
    if losers.is_empty() {
        return Ok(());
    }

    let copies = Vec::from_iter(admin.links().await?.into_iter().flat_map(|report| report.status.copies));
    for (view, table) in losers {
        if let Some(error) = copies.iter().find(|copy| copy.table == table).and_then(|copy| copy.error.as_ref()) {
            let advice =
                format!("If the column is gone for good, run `trivet view drop {view}`, and apply the file again");
            plan.refuse(
                view,
                format!(
                    "the present view {view} uses a column that the file omits, and {table} waits: {error}. {advice}"
                ),
            );
        }
    }
    Ok(())
}

/// Whether the `include` of a table keeps a column out. The link adds `_from` and `_also` itself.
fn omits(link: &Link, table: &str, column: &str) -> bool {
    link.tables.get(table).is_some_and(|entry| {
        let is_listed = entry.include.iter().any(|name| name.to_lowercase() == column.to_lowercase());
        let is_in_key = entry.key.contains(&format!("{{{column}}}"));
        !entry.include.is_empty() && !is_listed && !is_in_key && !["_from", "_also"].contains(&column)
    })
}

/// Warns of the file's views whose tables come through different links after the plan.
pub fn warn_of_views_across_links(plan: &mut ApplyPlan<'_>) -> Ended<()> {
    let links: BTreeMap<String, Link> = stored(plan)?.into_iter().map(|(name, (link, _))| (name, link)).collect();
    for (place, view) in &plan.file.views {
        if let Some(warning) = across_links::warning(&view.definition, &links) {
            plan.warn(place, warning);
        }
    }
    Ok(())
}

fn shown(tables: &[&str]) -> String {
    let first = tables[..tables.len().min(SHOWN_TABLES_MAX)].join(", ");
    match tables.len().saturating_sub(SHOWN_TABLES_MAX) {
        0 => first,
        more => format!("{first} and {more} more"),
    }
}
