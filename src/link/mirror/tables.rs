//! Creates, renames, alters and drops the tables of a mirror.
//!
//! The cut cannot hide such changes. So names change only just before a cut, and a table is dropped only after a cut
//! without it. Replicas and later splits are each cluster's own choice.

use std::collections::BTreeMap;

use trivet_base::keyspace::Layout;
use trivet_base::types::{
    CutSchema, LinkId, Partitioning, ReadLevel, Reason, Result, SHARDS_MAX, ScanBounds, TableDescriptor, TableId,
    Timestamp,
};
use trivet_client::Client;
use trivet_wire::admin::{NewTable, Renaming, TableChange};

use super::pairing::{OUTGOING, incoming};
use super::renames::rename;
use super::rows::TableSnapshot;
use super::schema::ClusterSchema;
use super::{locality, sets, views};

/// Creates the local table for a source, with about the same shards.
pub async fn create(
    client: &Client,
    link: LinkId,
    ours: &ClusterSchema,
    source: &TableSnapshot,
) -> Result<TableDescriptor> {
    let TableDescriptor { id, name, partitioning, history_ms, default_ttl_ms, .. } = source.table.clone();
    let name = if ours.named(&name).is_some() { incoming(id) } else { name };
    let single = NewTable { partitioning, history_ms, ..NewTable::hash(name, 1) };

    let points = source.split_points(SHARDS_MAX as usize).await?;
    let layout = Layout::of(&source.table);
    let mut table = NewTable { shards: u32::try_from(points.len() + 1).unwrap_or(SHARDS_MAX), ..single.clone() };
    if table.partitioning != Partitioning::Hash {
        table.split_points = points.iter().filter_map(|point| layout.decode(point).ok()).collect();
    }

    let change = client.admin().mirrored(link);
    match change.create_table(table, default_ttl_ms).await {
        // The shards of the primary exceed a limit of this cluster.
        Err(error) if matches!(error.reason, Reason::InvalidRequest | Reason::KeyTooLarge) => {
            Ok(change.create_table(single, default_ttl_ms).await?.table)
        }
        created => Ok(created?.table),
    }
}

/// The schema of the primary for a cut in which the local tables have these sources.
pub fn describe(theirs: &ClusterSchema, sources: &BTreeMap<TableId, TableId>) -> CutSchema {
    let all: BTreeMap<_, _> = theirs.all.iter().map(|it| (it.table.id, &it.table)).collect();
    let views = views::serving(&theirs.all);
    let editions = views.iter().map(|(name, view)| (name.clone(), view.edition));
    CutSchema {
        names: sources.iter().filter_map(|(&local, source)| Some((local, all.get(source)?.name.clone()))).collect(),
        settings: all.values().map(|it| (it.name.clone(), (it.history_ms, it.default_ttl_ms))).collect(),
        views: views.iter().map(|(name, view)| (name.clone(), view.definition.clone())).collect(),
        editions: editions.collect(),
        localities: theirs.localities.clone(),
        sets: all.values().filter_map(|it| Some((it.name.clone(), it.set.clone()?))).collect(),
    }
}

/// Gives the local tables their wanted names and settings, and sets the others aside. Then aligns the views.
pub async fn align(client: &Client, link: LinkId, ours: &mut ClusterSchema, wanted: &CutSchema) -> Result<()> {
    let change = client.admin().mirrored(link);
    let mut renamings = Vec::new();
    ours.refresh(client).await?;
    for table in ours.tables() {
        let new_name = wanted.names.get(&table.id).cloned().unwrap_or_else(|| format!("{OUTGOING}{}", table.id.0));
        // Rename a view that has the new name. A drop names no id, so a delayed one would hit the table.
        if let Some(id) = ours.named(&new_name).filter(|holder| holder.view.is_some()).map(|view| view.id) {
            let aside = format!("mirror.view-{}", id.0);
            renamings.push(Renaming { name: new_name.clone(), id, new_name: aside, restart_history: false, set: None });
        }
        if new_name != table.name {
            renamings.push(Renaming {
                name: table.name.clone(),
                id: table.id,
                new_name,
                restart_history: false,
                set: None,
            });
        }
    }

    rename(&change, renamings).await?;
    views::align(client, link, wanted).await?;

    ours.refresh(client).await?;
    for (name, &(history_ms, default_ttl_ms)) in &wanted.settings {
        if ours.named(name).is_some_and(|it| (it.history_ms, it.default_ttl_ms) != (history_ms, default_ttl_ms)) {
            let settings = TableChange { table: name.clone(), history_ms: Some(history_ms), ..TableChange::default() };
            change.alter_table(settings, default_ttl_ms).await?;
        }
    }
    sets::align(&change, ours, wanted).await?;
    locality::align(&change, ours, wanted).await
}

/// Whether a table has no rows, neither at the cut `at` nor among those that have arrived since.
pub async fn is_empty(client: &Client, table: &TableDescriptor, at: Timestamp) -> Result<bool> {
    let table = client.beyond_cut().table_with_id(&table.name, table.id).await?;
    for level in [ReadLevel::Linearizable, ReadLevel::AsOf(at)] {
        let mut scan = table.at(level).scan(ScanBounds::All);
        while let Some(page) = scan.next_page().await? {
            if !page.body.rows.is_empty() {
                return Ok(false);
            }
        }
    }
    Ok(true)
}

/// Drops the tables that were set aside. `sources` has the tables of the stored cut.
pub async fn drop_outgoing(
    client: &Client,
    link: LinkId,
    ours: &ClusterSchema,
    sources: &BTreeMap<TableId, TableId>,
) -> Result<()> {
    for table in ours.tables() {
        if table.name.starts_with(OUTGOING) && !sources.contains_key(&table.id) {
            client.admin().mirrored(link).drop_table(&table.name).await?;
        }
    }
    Ok(())
}
