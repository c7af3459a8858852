//! The rows with which a table gives up its name. `control/catalog_writes/fences.rs` describes the steps.

use std::collections::BTreeMap;

use super::names::record_names;
use super::{Draft, REMOVALS_MAX, Write};
use crate::catalog::{Directory, RowKey, SeenRequests};
use crate::runtime::planted::{self, Bug};
use crate::types::{Error, Reason, Result, TableId, Timestamp};

/// A name that a write takes away from its table.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ReleasedName {
    /// The name, which is free or belongs to another table after the write.
    pub name: String,
    /// The table that has it before the write.
    pub table: TableId,
    /// The revision at which the table got the name.
    since: Timestamp,
}

/// Tables whose shards are fenced.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Fenced {
    /// The names that they give up.
    pub names: Vec<ReleasedName>,
    /// The version of their rows `fence/`.
    pub fence: Timestamp,
    /// The request ids that each table has seen.
    pub requests: BTreeMap<TableId, SeenRequests>,
    /// A version that all shards of each table have passed at the fence. Zero if a shard has reported none.
    pub passed: BTreeMap<TableId, Timestamp>,
}

impl Fenced {
    /// Reads the fence that [`begin_fence`] has written. The caller adds the requests as it fences the shards.
    ///
    /// Errors: `CONFLICT` if another leader has lifted it.
    pub fn begun(directory: &Directory, names: Vec<ReleasedName>) -> Result<Fenced> {
        let fence = names.first().and_then(|first| directory.version(&RowKey::Fence(first.table)));
        Ok(Fenced { fence: fence.ok_or_else(interrupted)?, names, requests: BTreeMap::new(), passed: BTreeMap::new() })
    }
}

/// The names for which a write needs a fence. This function inspects the finished write, so it covers every kind of
/// change.
pub fn released_names(directory: &Directory, write: &Write) -> Vec<ReleasedName> {
    let released = |key: &[u8]| {
        let row = RowKey::parse(key).ok()??;
        let since = directory.version(&row)?;
        let RowKey::TableName(name) = row else { return None };
        Some(ReleasedName { table: directory.named(&name)?, name, since })
    };
    write.operations.iter().filter_map(|operation| released(&operation.key)).collect()
}

/// Announces that these tables give up their names. Nodes that see this hold the tables' requests back.
pub fn begin_fence(directory: &Directory, names: &[ReleasedName]) -> Result<Write> {
    let mut draft = Draft::new(directory);
    for released in names {
        draft.put(&RowKey::Fence(released.table), &released.name);
    }
    draft.finish()
}

/// Completes the write that takes the names away. It ends the announcement, and takes effect only if that is unchanged.
///
/// Errors: `CONFLICT` if the fence was lifted, or if the write concerns other tables by now.
pub fn finish_fence(directory: &Directory, mut write: Write, fenced: &Fenced) -> Result<Write> {
    let is_announced =
        |released: &ReleasedName| directory.version(&RowKey::Fence(released.table)) == Some(fenced.fence);
    if released_names(directory, &write) != fenced.names || !fenced.names.iter().all(is_announced) {
        return Err(interrupted());
    }

    let mut draft = Draft::new(directory);
    for ReleasedName { name, table, .. } in &fenced.names {
        draft.delete(&RowKey::Fence(*table));

        if planted::is(Bug::FormerRequestsForgotten) {
            continue;
        }
        // Even an empty summary is stored: it explains why the repeat of a transaction has another fingerprint.
        let mut seen = fenced.requests.get(table).cloned().unwrap_or_default();
        if let Some(earlier) = directory.former_requests(name) {
            seen.merge(earlier);
        }
        draft.put(&RowKey::FormerRequests(name.clone()), &seen);
    }
    record_names(&mut draft, &write, fenced)?;

    // These rows do not count against `CHANGE_MAX`: a change that is allowed without a fence is allowed with one.
    write.conditions.extend(draft.conditions);
    write.operations.extend(draft.operations);
    Ok(write)
}

/// Deletes the rows `fence/` that failed changes have left behind, so their tables serve again. Returns `None` if no row
/// is abandoned.
pub fn lift_fences(directory: &Directory, is_abandoned: impl Fn(&TableId) -> bool) -> Result<Option<Write>> {
    delete_rows(directory, directory.fenced_tables().filter(is_abandoned).map(RowKey::Fence))
}

/// Deletes the summaries that were written before this time. `None` if there is none.
pub fn forget_requests(directory: &Directory, time_ms: u64) -> Result<Option<Write>> {
    let names = directory.former_requests_before(time_ms);
    delete_rows(directory, names.map(|name| RowKey::FormerRequests(name.to_owned())))
}

pub(super) fn delete_rows(directory: &Directory, rows: impl Iterator<Item = RowKey>) -> Result<Option<Write>> {
    let mut draft = Draft::new(directory);
    rows.take(REMOVALS_MAX).for_each(|row| draft.delete(&row));
    draft.finish_if_changed()
}

fn interrupted() -> Error {
    Error::new(Reason::Conflict, "another change of the table, or an election, has interrupted this change: try again")
}
