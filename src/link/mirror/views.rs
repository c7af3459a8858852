//! Gives a mirror the views of its primary. Each cluster builds their rows from its own tables.
//!
//! A view is recognised by its definition. So a renamed view keeps its rows, and a changed one serves reads until its
//! replacement is built.

use std::collections::BTreeMap;

use serde_json::Value;
use trivet_base::catalog::change::name_of_next;
use trivet_base::types::{LinkId, MirroredTable, Result, TableDescriptor};
use trivet_client::Client;
use trivet_wire::admin::{NewView, Renaming};

use super::plan::OUTGOING;
use super::renames::rename;

/// The definition of each view, by name. A view that is being replaced has the definition of its replacement.
pub fn definitions(all: &[MirroredTable]) -> BTreeMap<String, String> {
    let mut views: Vec<_> = all.iter().filter_map(|it| Some((&it.table, it.table.view.as_ref()?))).collect();
    views.sort_by_key(|(_, view)| view.replaces.is_some());
    let mut definitions = BTreeMap::new();
    for (table, view) in views {
        definitions.insert(final_name(table).to_owned(), view.definition.clone());
    }
    // A table may have taken the name while the replacement was built.
    definitions.retain(|name, _| all.iter().all(|it| it.table.view.is_some() || it.table.name != *name));
    definitions
}

/// Creates, replaces, renames and drops views until the cluster has these. Their sources must have their names already.
pub async fn align(client: &Client, link: LinkId, wanted: &BTreeMap<String, String>) -> Result<()> {
    let (change, mut missing) = (client.admin().mirrored(link), wanted.clone());
    let all = client.admin().mirror_schema(None).await?.tables.unwrap_or_default();
    let mut views: Vec<TableDescriptor> = all.into_iter().map(|it| it.table).filter(|it| it.view.is_some()).collect();
    // A replacement that is right also settles the view that it replaces, so replacements come first.
    views.sort_by_key(|view| final_name(view) == view.name);
    let mut spare = Vec::new();
    for view in views {
        let name = final_name(&view);
        if missing.get(name).is_some_and(|definition| has(&view, definition)) {
            missing.remove(name);
        } else if name != view.name {
            change.drop_table(&view.name).await?;
        } else if missing.contains_key(name) || !wanted.contains_key(name) || reads_outgoing(&view) {
            spare.push(view);
        }
    }
    let mut renamings = Vec::new();
    missing.retain(|new_name, definition| {
        let Some(index) = spare.iter().position(|view| has(view, definition)) else { return true };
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
        let (definition, replace) = (named(&definition, &name), replaced.iter().any(|view| view.name == name));
        change
            .create_view(NewView { definition, replication: None, history_ms: None, dry_run: false, replace })
            .await?;
    }
    Ok(())
}

/// The name that a view has once it is ready.
fn final_name(table: &TableDescriptor) -> &str {
    let replaces = table.view.as_ref().is_some_and(|view| view.replaces.is_some());
    table.name.strip_suffix(&name_of_next("")).filter(|_| replaces).unwrap_or(&table.name)
}

/// Whether a view has this definition, apart from its name.
fn has(table: &TableDescriptor, definition: &str) -> bool {
    table.view.as_ref().is_some_and(|view| named(&view.definition, "") == named(definition, ""))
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
