//! Changes the name and the settings of a table or view.

use super::tables::{READ_REPLICAS_MAX, REPLICATION_MAX, unknown_table};
use super::{Draft, Write};
use crate::catalog::directory::Directory;
use crate::catalog::rows::RowKey;
use crate::types::{Error, Reason, Result, TableDescriptor, TableId, ViewDescriptor, check_table_name};

/// The settings of a table that change. `None` keeps a setting.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Alteration {
    /// The new name. The old name is free at once.
    pub name: Option<String>,
    /// Voters per shard. The balancer adds or removes them.
    pub replication: Option<u32>,
    /// How long replaced versions stay readable, in milliseconds.
    pub history_ms: Option<u64>,
    /// Read replicas per shard. The balancer adds or removes them.
    pub read_replicas: Option<u32>,
    /// The preferred zone of new read replicas. Empty: no preference.
    pub read_replica_zone: Option<String>,
}

/// Changes a table or view. Returns its new descriptor, and the write if anything changes. If a table gets another name,
/// the definitions of the views that are derived from it change in the same write.
///
/// Errors: `UNKNOWN_TABLE`; `TABLE_EXISTS` if the new name is taken; `INVALID_REQUEST`; `READ_ONLY_TABLE` for the system
/// table; `TABLE_IN_USE` for a new name while the view is being replaced.
pub fn alter_table(
    directory: &Directory,
    name: &str,
    request: &Alteration,
) -> Result<(TableDescriptor, Option<Write>)> {
    let entry = directory.table_by_name(name).ok_or_else(|| unknown_table(name))?;
    let mut table = entry.descriptor.clone();
    if table.id == TableId::SYSTEM {
        let text = "the system table holds the state of the cluster and cannot be altered";
        return Err(Error::new(Reason::ReadOnlyTable, text));
    }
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
    let mut draft = Draft::new(directory);
    if let Some(new) = request.name.as_deref().filter(|new| *new != name) {
        rename(&mut draft, &mut table, new)?;
    }
    if table == entry.descriptor {
        return Ok((table, None));
    }
    draft.put(&RowKey::Table(table.id), &table);
    Ok((table, Some(draft.finish()?)))
}

fn rename(draft: &mut Draft<'_>, table: &mut TableDescriptor, new: &str) -> Result<()> {
    check_table_name(new)?;
    let directory = draft.directory;
    if directory.name_is_taken(new) {
        return Err(Error::new(Reason::TableExists, format!("there is a table {new} already")));
    }
    let replaces = |entry: &TableDescriptor| entry.view.as_ref().and_then(|view| view.replaces);
    if replaces(table).is_some() || directory.tables().any(|other| replaces(&other.descriptor) == Some(table.id)) {
        let text = format!("{} is being replaced: wait until the new view is ready", table.name);
        return Err(Error::new(Reason::TableInUse, text));
    }
    let old = std::mem::replace(&mut table.name, new.to_owned());
    if let Some(view) = &mut table.view {
        let mut definition = definition_of(view)?;
        definition["name"] = new.into();
        view.definition = definition.to_string();
    }
    for derived in directory.tables() {
        let mut descriptor = derived.descriptor.clone();
        let Some(view) = descriptor.view.as_mut().filter(|view| view.sources.contains(&table.id)) else { continue };
        let mut definition = definition_of(view)?;
        for source in definition["sources"].as_array_mut().into_iter().flatten() {
            if source["table"] == old.as_str() {
                source["table"] = new.into();
            }
        }
        view.definition = definition.to_string();
        draft.put(&RowKey::Table(descriptor.id), &descriptor);
    }
    draft.delete(&RowKey::TableName(old));
    draft.put(&RowKey::TableName(new.to_owned()), &table.id);
    Ok(())
}

/// The definition of a view, which is stored as canonical JSON. The order of its fields is kept.
fn definition_of(view: &ViewDescriptor) -> Result<serde_json::Value> {
    let damaged = |error| Error::internal(format!("the stored definition of a view is not JSON: {error}"));
    serde_json::from_str(&view.definition).map_err(damaged)
}
