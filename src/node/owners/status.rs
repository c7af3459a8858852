//! Which views of a table should be local, and which are.

use trivet_base::catalog::{Directory, RowKey, TableEntry};
use trivet_base::types::{Result, TableId, ViewDescriptor};
use trivet_projection::OwnerPath;
use trivet_shard::LocalViews;

use super::questions::ownership_of_all;
use crate::membership::Member;
use crate::router::{owner_in_force, owner_path_of};

/// How far the shards of a table follow its owner.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct OwnerStatus {
    /// Whether all shards follow the catalog, and all suitable views are local.
    pub is_settled: bool,
    /// The views that are local in all shards.
    pub local_views: Vec<TableId>,
    /// The number of notices in all shards.
    pub notices: usize,
}

/// Asks every shard of a hash table. Fails if one does not answer.
pub async fn status(member: &Member, table: &TableEntry) -> Result<OwnerStatus> {
    let directory = member.directory();
    let path = desired_path(&directory, table.descriptor.id);
    let path = path.as_ref().map(OwnerPath::as_str);
    let desired = desired_views(&directory, table.descriptor.id);
    let shards = ownership_of_all(member, table).await?;

    let mut local = desired.clone();
    local.retain(|view, version| shards.iter().all(|shard| shard.views.get(view) == Some(version)));
    let has_path = shards.iter().all(|shard| shard.path.as_deref() == path && !shard.is_retiring);

    Ok(OwnerStatus {
        is_settled: has_path && local == desired,
        local_views: local.into_keys().collect(),
        notices: shards.iter().map(|shard| shard.notices).sum(),
    })
}

/// The path that the shards of a table should check. It comes from the same catalog as the [`desired_views`], so a shard
/// lists a view with SQL's results only under a path that covers its tags.
pub(super) fn desired_path(directory: &Directory, table: TableId) -> Option<OwnerPath> {
    owner_in_force(directory, table).map(|owner| OwnerPath::checked_at(directory.level().level, owner))
}

/// The views of a table that should be local. One that is not maintained would keep all notices.
pub(super) fn desired_views(directory: &Directory, table: TableId) -> LocalViews {
    let Some(path) = owner_in_force(directory, table) else { return LocalViews::new() };
    let is_suitable = |view: &ViewDescriptor| {
        let has_workers = view.ready && view.is_maintained() && !view.has_cuts();
        view.sources == [table] && has_workers && owner_path_of(view).as_deref() == Some(path)
    };

    let views = directory.tables().map(|entry| &entry.descriptor);
    let suitable = views.filter(|descriptor| descriptor.view.as_ref().is_some_and(is_suitable));
    suitable.filter_map(|view| Some((view.id, directory.version(&RowKey::Table(view.id))?))).collect()
}
