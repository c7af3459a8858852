//! Gives a mirror the views of its primary. Each cluster builds their rows from its own tables.
//!
//! The mirror gets the definition that serves, and a replacement only once that serves on the primary. A view is recognised
//! by its definition and edition. So a renamed view keeps its rows, and a changed one serves until its replacement is built.

use std::collections::BTreeMap;

use serde_json::Value;
use trivet_base::catalog::change::name_of_next;
use trivet_base::types::{CutSchema, Edition, Error, LinkId, MirroredTable, Result, TableDescriptor, ViewDescriptor};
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
            Some(copy) if !copy.ready || !is_defined_as(copy, &original.definition) => ViewGap::Building,
            Some(copy) if copy.edition != original.edition => ViewGap::OtherEdition,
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

    let all = client.admin().mirror_schema(None).await?.tables.unwrap_or_default();
    let mut views: Vec<TableDescriptor> = all.into_iter().map(|it| it.table).filter(|it| it.view.is_some()).collect();
    // A replacement that is right also settles the view that it replaces, so replacements come first.
    views.sort_by_key(|view| final_name(view) == view.name);
    let mut spare = Vec::new();
    for view in views {
        let name = final_name(&view);
        if missing.get(name).is_some_and(|definition| has_definition(&view, definition, edition(name))) {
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
        let Some(index) = spare.iter().position(|view| has_definition(view, definition, edition(new_name))) else {
            return true;
        };
        let TableDescriptor { name, id, .. } = spare.swap_remove(index);
        renamings.push(Renaming { name, id, new_name: new_name.clone(), restart_history: false });
        false
    });

    let (replaced, dropped): (Vec<_>, Vec<_>) =
        spare.into_iter().partition(|view| missing.contains_key(&view.name) && !reads_outgoing(view));
    for view in dropped {
        change.drop_table(&view.name).await?;
    }
    rename(&change, renamings).await?;

    for (name, definition) in missing {
        let definition = named(&definition, &name);
        let replace = replaced.iter().any(|view| view.name == name);
        let view = NewView { definition, replication: None, history_ms: None, dry_run: false, replace };
        let with_name = |error: Error| Error::new(error.reason, format!("view {name}: {}", error.message));
        change.copy_view(view, edition(&name)).await.map_err(with_name)?;
    }
    Ok(())
}

/// The name that a view has once it is ready.
fn final_name(table: &TableDescriptor) -> &str {
    let replaces = table.view.as_ref().is_some_and(|view| view.replaces.is_some());
    table.name.strip_suffix(&name_of_next("")).filter(|_| replaces).unwrap_or(&table.name)
}

/// Whether a view has this definition, and this edition if one is given.
fn has_definition(table: &TableDescriptor, definition: &str, edition: Option<Edition>) -> bool {
    let Some(view) = &table.view else { return false };
    is_defined_as(view, definition) && edition.is_none_or(|edition| edition == view.edition)
}

/// Whether a view has this definition, apart from its name.
fn is_defined_as(view: &ViewDescriptor, definition: &str) -> bool {
    named(&view.definition, "") == named(definition, "")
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
