//! Ends the migration of a view: its replacement takes over, or is dropped.

use super::tables::{name_of_next, take_place};
use super::{Draft, Write};
use crate::catalog::directory::Directory;
use crate::catalog::rows::RowKey;
use crate::types::{ChangedRows, Migration, Result, TableDescriptor, TableState, ViewDescriptor};

/// The replacement of a view that is being built, if there is one.
pub fn replacement_of<'a>(directory: &'a Directory, view: &TableDescriptor) -> Option<&'a TableDescriptor> {
    let next = &directory.table_by_name(&name_of_next(&view.name))?.descriptor;
    (next.view.as_ref()?.replaces == Some(view.id)).then_some(next)
}

/// Like [`mark_ready`](super::mark_ready), for a replacement in a newer edition, which stores the `changed` rows, or
/// with other cuts. An automatic one also takes the settings and the pause that the former view has now.
pub fn finish_migration(
    directory: &Directory,
    seen: &TableDescriptor,
    changed: Option<ChangedRows>,
) -> Result<Option<(String, Write)>> {
    let Some(mut next) = unchanged(directory, seen).cloned() else { return Ok(None) };
    let Some(view) = &mut next.view else { return Ok(None) };

    let former = view.replaces.and_then(|former| directory.descriptor(former));
    if let Some(former) = former.filter(|_| view.is_automatic()) {
        view.paused = former.view.as_ref().is_some_and(|former| former.paused);
        next.history_ms = former.history_ms;
        next.desired_replication = Some(former.desired_voters());
        next.replication = next.replication.min(former.desired_voters());
        next.read_replicas = former.read_replicas;
        next.read_replica_zone.clone_from(&former.read_replica_zone);
    }

    view.migration = changed.map(Migration::Done);
    take_place(directory, next).map(Some)
}

/// Changes the descriptor of a view, and drops its automatic replacement. `None` if the descriptor is no longer as
/// `seen`.
pub fn end_migration(
    directory: &Directory,
    seen: &TableDescriptor,
    change: impl FnOnce(&mut ViewDescriptor),
) -> Result<Option<Write>> {
    let Some(mut table) = unchanged(directory, seen).cloned() else { return Ok(None) };
    let Some(view) = &mut table.view else { return Ok(None) };
    change(view);

    let mut draft = Draft::new(directory);
    drop_automatic_replacement(&mut draft, &table);
    draft.put(&RowKey::Table(table.id), &table);
    draft.finish().map(Some)
}

/// Drops the replacement that the cluster has begun for this view, which must not hold up an operator's change.
pub(super) fn drop_automatic_replacement(draft: &mut Draft<'_>, view: &TableDescriptor) {
    if let Some(next) = replacement_of(draft.directory, view).filter(|next| next.is_automatic()) {
        draft.put(&RowKey::Table(next.id), &TableDescriptor { state: TableState::Dropping, ..next.clone() });
        draft.delete(&RowKey::TableName(next.name.clone()));
    }
}

fn unchanged<'a>(directory: &'a Directory, seen: &TableDescriptor) -> Option<&'a TableDescriptor> {
    directory.descriptor(seen.id).filter(|now| now.state == TableState::Ready && now.view == seen.view)
}
