//! Lets only the mirror's runner change the tables and views of a cluster that is not the primary.
//!
//! The check looks at the finished write, so it covers every kind of request. The write then depends on the
//! mirror row, so it cannot race a change of the role. Replicas, shards and the state of a view are local, and
//! any caller may change them.

use trivet_base::catalog::{Directory, RowKey, decode_row};
use trivet_base::types::{
    Action, Error, LinkId, MirrorRow, Operation, Reason, Result, TableDescriptor, TableId, Write, is_mirrored,
    is_reserved_name,
};

/// Checks that a runner which knows the mirror row with this `link` may still change tables.
pub fn require_role(directory: &Directory, link: LinkId) -> Result<()> {
    let text = "the cluster has taken another role meanwhile; `trivet mirror status` shows it";
    let row = directory.passive_mirror().filter(|row| row.link == link);
    row.map(drop).ok_or_else(|| Error::new(Reason::PreconditionFailed, text))
}

/// Checks the write of any other caller. Returns whether it is allowed only in the present role.
///
/// Errors: `READ_ONLY_TABLE`; `INVALID_REQUEST` if a primary would get a table that its mirror omits.
pub fn check(directory: &Directory, write: &Write) -> Result<bool> {
    let tables: Vec<TableDescriptor> = write.operations.iter().filter_map(table_of).collect();
    let mut changes = tables.iter().map(|new| (directory.descriptor(new.id), new));

    // A view takes the place of another one when it is ready, in each cluster by itself.
    let ends_replacement =
        changes.clone().any(|(old, new)| old.and_then(replaced).is_some() && replaced(new).is_none());
    let mirror_key = RowKey::Mirror.encode();
    if ends_replacement || write.operations.iter().any(|operation| operation.key == mirror_key) {
        return Ok(false);
    }

    tables.iter().try_for_each(|table| check_name(directory, table))?;
    let changes_table = changes.any(|(old, new)| {
        old.into_iter().chain([new]).any(|table| is_mirrored(&table.name)) && old.is_none_or(|old| differs(old, new))
    });
    let is_copied = changes_table || write.operations.iter().any(sets_locality);

    match directory.passive_mirror() {
        Some(row) if is_copied => {
            let role = row.role.in_words();
            let text = format!("this cluster is {role}, so its tables and views cannot change: use the primary");
            Err(Error::new(Reason::ReadOnlyTable, text))
        }
        _ => Ok(is_copied),
    }
}

fn check_name(directory: &Directory, table: &TableDescriptor) -> Result<()> {
    let name = &table.name;
    let is_new = !directory.name_is_taken(name) && directory.descriptor(table.id).is_none_or(|old| old.name != *name);
    if is_new && is_reserved_name(name) && directory.mirror().is_some_and(MirrorRow::is_primary) {
        let text = format!("the mirror would not copy {name}: choose a name that does not begin with 'trivet.'");
        return Err(Error::invalid(text));
    }
    Ok(())
}

/// The table whose row an operation writes.
fn table_of(operation: &Operation) -> Option<TableDescriptor> {
    match (RowKey::parse(&operation.key), &operation.action) {
        (Ok(Some(key @ RowKey::Table(_))), Action::Put { value, .. }) => decode_row(&key, value).ok(),
        _ => None,
    }
}

/// Whether an operation changes a family or an owner. A deletion only completes a drop.
fn sets_locality(operation: &Operation) -> bool {
    matches!((RowKey::parse(&operation.key), &operation.action), (Ok(Some(RowKey::Locality(_))), Action::Put { .. }))
}

fn replaced(table: &TableDescriptor) -> Option<TableId> {
    table.view.as_ref()?.replaces
}

/// Whether a table changes in something that a mirror copies. A view's definition changes only with a name.
fn differs(old: &TableDescriptor, new: &TableDescriptor) -> bool {
    (&old.name, &old.state, old.history_ms, old.default_ttl_ms, &old.set)
        != (&new.name, &new.state, new.history_ms, new.default_ttl_ms, &new.set)
}
