//! Gives a mirror the views of its primary. Each cluster builds their rows from its own tables.
//!
//! The mirror gets the definition that serves, and a replacement only once that serves on the primary. A view is recognised
//! by its definition and edition. So a renamed view keeps its rows, and a changed one serves until its replacement is built.
//!
//! A copy has the edition of its original, so both give the same results. The mirror's nodes migrate only retired views
//! by themselves, to the oldest edition that they can compute.

use std::collections::BTreeMap;

use serde_json::Value;
use trivet_base::catalog::change::name_of_next;
use trivet_base::types::{
    CutSchema, Edition, Error, Level, LinkId, MirroredTable, Reason, Result, TableDescriptor, ViewDescriptor,
};
use trivet_client::Client;
use trivet_wire::admin::{NewView, Renaming};

use super::pairing::OUTGOING;
use super::renames::rename;

/// The view that answers the reads of each name.
pub fn serving(all: &[MirroredTable]) -> BTreeMap<String, &ViewDescriptor> {
    by_name(all, |view| view.replaces.is_none())
}

/// Like [`serving`], once all replacements are built.
pub fn newest(all: &[MirroredTable]) -> BTreeMap<String, &ViewDescriptor> {
    by_name(all, |view| view.replaces.is_some())
}

fn by_name(all: &[MirroredTable], is_preferred: fn(&ViewDescriptor) -> bool) -> BTreeMap<String, &ViewDescriptor> {
    let mut views: Vec<_> = all.iter().filter_map(|it| Some((&it.table, it.table.view.as_ref()?))).collect();
    views.sort_by_key(|(_, view)| is_preferred(view));
    let mut named = BTreeMap::new();
    for (table, view) in views {
        named.insert(final_name(table).to_owned(), view);
    }
    // A table may have taken the name while the replacement was built.
    named.retain(|name, _| all.iter().all(|it| it.table.view.is_some() || it.table.name != *name));
    named
}

/// Why a view of the mirror does not answer like that of the primary.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ViewGap {
    /// It is missing, or being built.
    Building,
    /// An operator has paused it.
    Paused,
    /// It follows the rules of another release.
    OtherEdition,
}

/// The views that answer fresh reads on the primary, and other reads or none on the mirror.
pub fn gaps(theirs: &[MirroredTable], ours: &[MirroredTable]) -> Vec<(String, ViewGap)> {
    let copies = newest(ours);
    let gap = |(name, original): (String, &ViewDescriptor)| {
        let gap = match copies.get(&name) {
            _ if !original.ready || original.paused => return None,
            Some(copy) if copy.paused => ViewGap::Paused,
            Some(copy) if !copy.ready || copy.edition.is_retired() => ViewGap::Building,
            Some(copy) if !is_defined_as(copy, &original.definition, Some(original.edition)) => ViewGap::Building,
            Some(copy) if copy.edition != original.edition.max(Edition::Previous) => ViewGap::OtherEdition,
            Some(_) => return None,
            None => ViewGap::Building,
        };
        Some((name, gap))
    };
    serving(theirs).into_iter().filter_map(gap).collect()
}

/// Creates, replaces, renames and drops views until the cluster has these. Their sources must have their names already.
pub async fn align(client: &Client, link: LinkId, schema: &CutSchema) -> Result<()> {
    let wanted = &schema.views;
    let edition = |name: &str| schema.editions.get(name).copied();
    let change = client.admin().mirrored(link);
    let mut missing = wanted.clone();

    let ours = client.admin().mirror_schema(None).await?;
    let is_copy =
        |view: &TableDescriptor, name: &str, definition: &str| is_copy(view, definition, edition(name), ours.level);
    // An automatic replacement ends with any change of its view.
    let all = ours.tables.iter().flatten().map(|it| it.table.clone());
    let mut views: Vec<TableDescriptor> = all.filter(|it| it.view.is_some() && !it.is_automatic()).collect();
    // A replacement that is right also settles the view that it replaces, so replacements come first.
    views.sort_by_key(|view| final_name(view) == view.name);
    let mut spare = Vec::new();
    for view in views {
        let name = final_name(&view);
        if missing.get(name).is_some_and(|definition| is_copy(&view, name, definition)) {
            missing.remove(name);
        } else if name != view.name {
            change.drop_table(&view.name).await?;
        } else if missing.contains_key(name) || !wanted.contains_key(name) || reads_outgoing(&view) {
            spare.push(view);
        }
    }

    // A spare view with a missing definition is renamed, so that it keeps its rows.
    let mut renamings = Vec::new();
    missing.retain(|new_name, definition| {
        let Some(index) = spare.iter().position(|view| is_copy(view, new_name, definition)) else {
            return true;
        };
        let TableDescriptor { name, id, .. } = spare.swap_remove(index);
        renamings.push(Renaming { name, id, new_name: new_name.clone(), restart_history: false, set: None });
        false
    });

    let (replaced, dropped): (Vec<_>, Vec<_>) =
        spare.into_iter().partition(|view| missing.contains_key(&view.name) && !reads_outgoing(view));
    for view in dropped {
        change.drop_table(&view.name).await?;
    }
    rename(&change, renamings).await?;

    for (name, definition) in missing {
        let is_retired = edition(&name).is_some_and(Edition::is_retired);
        let definition = named(&definition, &name);
        let replace = replaced.iter().any(|view| view.name == name);
        let view = NewView { definition, replication: None, history_ms: None, dry_run: false, replace };
        match change.copy_view(view, edition(&name)).await {
            // The tables must not wait for this view. `mirror verify` and `mirror switch` report that it is missing.
            Err(error) if is_retired && error.reason == Reason::InvalidRequest => {
                tracing::warn!(view = name, %error, "the mirror cannot build a view: correct it on the primary");
                if replace {
                    change.drop_table(&name).await?;
                }
            }
            copied => copied.map_err(|error| Error::new(error.reason, format!("view {name}: {}", error.message)))?,
        }
    }
    Ok(())
}

/// The name that a view has once it is ready.
fn final_name(table: &TableDescriptor) -> &str {
    let replaces = table.view.as_ref().is_some_and(|view| view.replaces.is_some());
    table.name.strip_suffix(&name_of_next("")).filter(|_| replaces).unwrap_or(&table.name)
}

/// Whether a view of a mirror at this level is the copy of one with this definition, and with this edition if it is known.
fn is_copy(table: &TableDescriptor, definition: &str, edition: Option<Edition>, level: Level) -> bool {
    let Some(view) = &table.view else { return false };
    let has_edition = |original: Edition| {
        view.edition == original.for_copy(level) || (view.edition.is_retired() && original.is_retired())
    };
    is_defined_as(view, definition, edition) && edition.is_none_or(has_edition)
}

/// Whether a view has this definition of an original with this edition, apart from its name.
pub fn is_defined_as(view: &ViewDescriptor, definition: &str, edition: Option<Edition>) -> bool {
    match edition {
        Some(edition) if edition.is_retired() => migrated(&view.definition) == migrated(definition),
        Some(edition) if view.edition < edition => {
            with_former_default(&view.definition) == with_former_default(definition)
        }
        _ => named(&view.definition, "") == named(definition, ""),
    }
}

/// A definition without its name, and with the `on_bad_document` that a mirror at the previous level adds to it.
fn with_former_default(definition: &str) -> Value {
    let Ok(Value::Object(mut fields)) = serde_json::from_str(&named(definition, "")) else { return definition.into() };
    fields.entry("on_bad_document").or_insert_with(|| "skip".into());
    Value::Object(fields)
}

/// A form of a definition that is the same before and after the migration of a retired view.
fn migrated(definition: &str) -> String {
    let Ok(Value::Object(mut fields)) = serde_json::from_str(definition) else { return definition.to_owned() };
    // The node that builds the view derives the latter two from the expressions.
    fields.retain(|field, _| !["name", "time_zones", "whole_transactions"].contains(&field.as_str()));
    Value::Object(fields).to_string()
}

/// Whether a view would prevent the drop of a table.
fn reads_outgoing(table: &TableDescriptor) -> bool {
    table.view.as_ref().is_some_and(|view| view.definition.contains(OUTGOING))
}

/// The definition with another name.
pub fn named(definition: &str, name: &str) -> String {
    let Ok(Value::Object(mut fields)) = serde_json::from_str(definition) else { return definition.to_owned() };
    fields.insert("name".into(), name.into());
    Value::Object(fields).to_string()
}
