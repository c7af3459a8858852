//! Changes the names and the settings of tables and views.

use std::collections::{BTreeMap, BTreeSet};

use super::links::{refuse_expiry, refuse_linked};
use super::locality::{LocalityChange, change_locality};
use super::migrations::drop_automatic_replacement;
use super::sets::{pass_marks, refuse_protected, stated_marks};
use super::tables::{READ_REPLICAS_MAX, REPLICATION_MAX, default_ttl, restart_history, unknown_table};
use super::{Draft, Write};
use crate::catalog::directory::{Directory, TableEntry};
use crate::catalog::rows::RowKey;
use crate::catalog::view_tables::rename_tables_of_view;
use crate::types::{Error, Reason, Result, SetMember, TableDescriptor, TableId, ViewDescriptor, check_table_name};

/// The settings of a table that change. `None` keeps a setting.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Alteration {
    /// The new name. The old name is free at once.
    pub name: Option<String>,
    /// Voters per shard. The balancer adds or removes them.
    pub replication: Option<u32>,
    /// How long replaced versions stay readable, in milliseconds.
    pub history_ms: Option<u64>,
    /// Time to live, in milliseconds, of later writes that name none. 0 removes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub default_ttl_ms: Option<u64>,
    /// Read replicas per shard. The balancer adds or removes them.
    pub read_replicas: Option<u32>,
    /// The preferred zone of new read replicas. Empty: no preference.
    pub read_replica_zone: Option<String>,
}

/// The new name of one table or view.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Renaming {
    /// The current name.
    pub name: String,
    /// The id of the table that the sender expects under this name.
    pub id: TableId,
    /// Must be unique among the tables that are renamed together. If it equals `name`, the renaming is skipped.
    pub new_name: String,
    /// Whether reads as of earlier moments are refused from now on, because the table did not have its new name then.
    /// They are refused in any case if another table had that name.
    pub restart_history: bool,
    /// The mark that the table gets with its new name. `None`: that of the table which gives up this name, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set: Option<SetMember>,
}

/// Changes a table or view. Returns its new descriptor, and the write if anything changes. If a table gets another name,
/// the definitions of the views that are derived from it change in the same write.
///
/// Errors: `UNKNOWN_TABLE`; `TABLE_EXISTS` if the new name is taken; `INVALID_REQUEST`; `READ_ONLY_TABLE` for the system
/// table, and for a new name or a time to live of a protected one; `TABLE_IN_USE` for a new name while the view is being
/// replaced, or while links need the table, and for a time to live while a link feeds it.
pub fn alter_table(
    directory: &Directory,
    name: &str,
    request: &Alteration,
) -> Result<(TableDescriptor, Option<Write>)> {
    alter_table_with_locality(directory, name, request, &LocalityChange::default())
}

/// Like [`alter_table`], and changes the family and the owner in the same write.
pub fn alter_table_with_locality(
    directory: &Directory,
    name: &str,
    request: &Alteration,
    locality: &LocalityChange,
) -> Result<(TableDescriptor, Option<Write>)> {
    let former = alterable(directory, name)?;
    let mut table = former.clone();

    if let Some(voters) = request.replication {
        if voters == 0 || voters > REPLICATION_MAX {
            return Err(Error::invalid(format!("a shard has 1 to {REPLICATION_MAX} voters, not {voters}")));
        }
        table.desired_replication = Some(voters);
        // The balancer removes no voter below this number.
        table.replication = table.replication.min(voters);
    }

    if let Some(readers) = request.read_replicas {
        if readers > READ_REPLICAS_MAX {
            return Err(Error::invalid(format!(
                "a shard has at most {READ_REPLICAS_MAX} read replicas, not {readers}"
            )));
        }

        let nodes = directory.nodes().filter(|node| node.standing.is_serving()).count();
        let needed = table.desired_voters().saturating_add(readers) as usize;
        if readers > table.read_replicas && needed > nodes {
            return Err(Error::new(
                Reason::NotEnoughNodes,
                format!(
                    "the voters and read replicas of a shard need {needed} nodes, but only {nodes} serve: add nodes first"
                ),
            ));
        }
        table.read_replicas = readers;
    }
    if let Some(zone) = &request.read_replica_zone {
        table.read_replica_zone = Some(zone.clone()).filter(|zone| !zone.is_empty());
    }

    table.history_ms = request.history_ms.unwrap_or(table.history_ms);
    if request.default_ttl_ms.is_some() {
        table.default_ttl_ms = default_ttl(request.default_ttl_ms, table.view.is_some())?;
        refuse_expiry(directory, &table)?;
        if table.default_ttl_ms.is_some() {
            refuse_protected(directory, &table, "have a default time to live")?;
        }
    }

    let mut draft = Draft::new(directory);
    if let Some(new) = request.name.as_deref().filter(|new| *new != name) {
        table = rename(&mut draft, vec![(table, new)], &BTreeMap::new())?.remove(0);
    }
    change_locality(&mut draft, &table, table.id, locality)?;

    if table != former {
        draft.put(&RowKey::Table(table.id), &table);
    }
    Ok((table, draft.finish_if_changed()?))
}

/// Renames tables and views in one write. One may get the name that another gives up. The definitions of views change
/// with the names of their sources. Returns `None` if no name changes.
///
/// Errors: those of [`alter_table`]; `UNKNOWN_TABLE` also if a name belongs to a table with another id.
pub fn rename_tables(directory: &Directory, renamings: &[Renaming]) -> Result<Option<Write>> {
    let mut tables = Vec::with_capacity(renamings.len());
    for Renaming { name, id, new_name, .. } in renamings.iter().filter(|renaming| renaming.name != renaming.new_name) {
        check_table_name(name)?;
        let table = alterable(directory, name)?;
        if table.id != *id {
            let text = format!("{name} is another table by now: it was dropped, truncated or renamed meanwhile");
            return Err(Error::new(Reason::UnknownTable, text));
        }
        tables.push((table, new_name.as_str()));
    }

    let mut draft = Draft::new(directory);
    for table in rename(&mut draft, tables, &stated_marks(renamings))? {
        draft.put(&RowKey::Table(table.id), &table);
    }
    for renaming in renamings.iter().filter(|it| it.restart_history && it.name != it.new_name) {
        restart_history(&mut draft, renaming.id);
    }
    draft.finish_if_changed()
}

/// The descriptor of a table or view that may be changed.
fn alterable(directory: &Directory, name: &str) -> Result<TableDescriptor> {
    let entry = directory.table_by_name(name).ok_or_else(|| unknown_table(name))?;
    if entry.descriptor.id == TableId::SYSTEM {
        let text = "the system table holds the state of the cluster and cannot be altered";
        return Err(Error::new(Reason::ReadOnlyTable, text));
    }
    Ok(entry.descriptor.clone())
}

/// Gives each table its new name. Writes the rows of the names, and those of other views whose definitions change.
/// Returns the new descriptors of the tables, which the caller writes. `marks` has the stated marks of new names.
fn rename(
    draft: &mut Draft<'_>,
    tables: Vec<(TableDescriptor, &str)>,
    marks: &BTreeMap<&str, &SetMember>,
) -> Result<Vec<TableDescriptor>> {
    let directory = draft.directory;
    let names: BTreeMap<String, &str> = tables.iter().map(|(table, new)| (table.name.clone(), *new)).collect();
    let new_names: BTreeSet<&str> = names.values().copied().collect();
    if new_names.len() < tables.len() {
        return Err(Error::invalid("a table or a new name occurs twice: give each table one name of its own"));
    }

    let replaces = |entry: &TableDescriptor| entry.view.as_ref().and_then(|view| view.replaces);
    for (table, new) in &tables {
        check_table_name(new)?;
        refuse_linked(directory, table)?;
        if directory.name_is_taken(new) && !names.contains_key(*new) {
            return Err(Error::new(Reason::TableExists, format!("there is a table {new} already")));
        }
        let is_replaced_by = |other: &TableDescriptor| replaces(other) == Some(table.id) && !other.is_automatic();
        if replaces(table).is_some() || directory.tables().any(|other| is_replaced_by(&other.descriptor)) {
            let text = format!("{} is being replaced: wait until the new view is ready", table.name);
            return Err(Error::new(Reason::TableInUse, text));
        }
        drop_automatic_replacement(draft, table);
    }

    // The definition of a view names its sources, so it must change in the same write.
    let ids: BTreeSet<TableId> = tables.iter().map(|(table, _)| table.id).collect();
    for TableEntry { descriptor, .. } in directory.tables().map(|entry| &**entry) {
        let is_derived = descriptor.view.iter().flat_map(|view| &view.sources).any(|source| ids.contains(source));
        let is_dropped = replaces(descriptor).is_some_and(|former| ids.contains(&former));
        if is_derived && !is_dropped && !ids.contains(&descriptor.id) {
            draft.put(&RowKey::Table(descriptor.id), &with_names(descriptor.clone(), &names)?);
        }
    }

    // A name that passes to another table keeps its row, which the next loop overwrites.
    for old in names.keys().filter(|old| !new_names.contains(old.as_str())) {
        draft.delete(&RowKey::TableName(old.clone()));
    }
    for (table, new) in &tables {
        draft.put(&RowKey::TableName((*new).to_owned()), &table.id);
    }

    let mut renamed = tables.into_iter().map(|(table, _)| with_names(table, &names)).collect::<Result<Vec<_>>>()?;
    pass_marks(draft, &mut renamed, marks)?;
    Ok(renamed)
}

/// Replaces the old names in a descriptor by the new ones: its own, and for a view those of its tables.
fn with_names(mut table: TableDescriptor, names: &BTreeMap<String, &str>) -> Result<TableDescriptor> {
    let own = names.get(&table.name).copied();
    if let Some(view) = &mut table.view {
        let mut definition = definition_of(view)?;
        if let Some(own) = own {
            definition["name"] = own.into();
        }
        rename_tables_of_view(&mut definition, |old| names.get(old).copied());
        view.definition = definition.to_string();
    }

    if let Some(own) = own {
        own.clone_into(&mut table.name);
    }
    Ok(table)
}

/// The definition of a view, which is stored as canonical JSON. The order of its fields is kept.
fn definition_of(view: &ViewDescriptor) -> Result<serde_json::Value> {
    let damaged = |error| Error::internal(format!("the stored definition of a view is not JSON: {error}"));
    serde_json::from_str(&view.definition).map_err(damaged)
}
