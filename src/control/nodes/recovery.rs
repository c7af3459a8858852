//! Completes a recovery from a lost quorum once the nodes run again (see the module `recover`).
//!
//! The command `trivet debug recover apply` leaves one replica of each recovered shard, the surviving one, and a record
//! of the recovery on every node that took part. The leader of shard 0 then does the rest:
//! 1. It marks the views as `REBUILDING`, and copies its node's record to the catalog.
//! 2. It waits until the surviving replica of a shard leads, and until the catalog shows the end of any merge or split
//!    of the shard. Then it updates the shard's row, which now lists the surviving replica, and new replicas in place
//!    of the lost ones. The nodes create these like any other new replicas.
//! 3. It removes each lost node from the catalog once no shard has a replica there.
//!
//! One write updates the row of a shard and removes the shard from the recovery's list of open shards. So a new leader
//! continues where the former one stopped.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use trivet_base::catalog::{Directory, RecoveryRow, change};
use trivet_base::types::{NodeId, Result, ShardId, TableState, ViewDescriptor};
use trivet_node::{NodeReport, ShardReport};

use crate::age::age_text;
use crate::catalog_writes::writer::CatalogWriter;
use crate::requests::report_of;

/// How long the cluster's status mentions a recovery, in milliseconds: a week.
const MENTIONED_MS: u64 = 7 * 24 * 3_600 * 1_000;

/// Copies this node's record of a recovery to the catalog, if the catalog does not have it yet.
pub async fn record(writer: &CatalogWriter) -> Result<()> {
    let node = writer.node();
    if let Some(mine) = node.member().recovery() {
        let known = |row: &RecoveryRow| row.made_ms >= mine.made_ms;
        if !node.directory().recovery().is_some_and(known) {
            // Suspend the views first: once the catalog has the record, no leader comes here again.
            suspend_views(writer).await?;
            writer.write_if_due(|directory| change::note_recovery(directory, mine)).await?;
            tracing::warn!(lost = mine.lost.len(), shards = mine.shards.len(), "recovered from a lost quorum");
        }
    }
    Ok(())
}

/// Takes the views out of service until they are compared and repaired, because they can show writes that their sources
/// have lost. So can a view that is still being built. A view with cuts notices the recovery by itself.
pub(crate) async fn suspend_views(writer: &CatalogWriter) -> Result<()> {
    let suspend = |view: &mut ViewDescriptor| {
        view.ready = false;
        view.rebuilding = true;
    };

    let directory = writer.node().directory();
    for entry in directory.tables() {
        let table = &entry.descriptor;
        if table.state == TableState::Ready && table.view.as_ref().is_some_and(|view| !view.has_cuts()) {
            writer.write_if_due(|directory| Ok(change::change_view(directory, &table.name, suspend)?.1)).await?;
        }
    }
    Ok(())
}

/// Does the next step of a recovery, on the leader of shard 0.
pub async fn advance_recovery(writer: &CatalogWriter) -> Result<()> {
    record(writer).await?;

    let directory = writer.node().directory();
    let Some(row) = directory.recovery() else { return Ok(()) };
    adopt_survivors(writer, row).await?;
    if row.shards.is_empty() {
        remove_lost_nodes(writer, &directory, row).await?;
    }
    Ok(())
}

/// Updates the catalog's rows of those recovered shards whose surviving replica is the leader.
async fn adopt_survivors(writer: &CatalogWriter, row: &RecoveryRow) -> Result<()> {
    let mut reports: BTreeMap<NodeId, NodeReport> = BTreeMap::new();
    for id in row.shards.iter().map(|recovered| recovered.heir.node).collect::<BTreeSet<_>>() {
        if let Some(report) = report_of(writer.node(), id).await {
            reports.insert(id, report);
        }
    }

    for recovered in &row.shards {
        let survivor = recovered.heir;
        let report = reports.get(&survivor.node).into_iter().flat_map(|report| &report.shards);
        let mut mine = report.filter(|report| report.shard == recovered.shard && report.replica == survivor.id);

        // The replica's epoch is final only after the replica has applied its log, because the log may contain a split.
        let leads = |report: &&ShardReport| report.is_leader() && report.members_applied;
        let Some(led) = mine.find(leads) else { continue };
        if writer.write_if_due(|directory| change::adopt_survivor(directory, recovered.shard, led.epoch)).await? {
            tracing::info!(
                shard = %recovered.shard, replica = %survivor.id, node = %survivor.node,
                "a shard was recovered from one surviving replica"
            );
        }
    }
    Ok(())
}

/// Removes the lost nodes on which no replica is placed any more.
async fn remove_lost_nodes(writer: &CatalogWriter, directory: &Directory, row: &RecoveryRow) -> Result<()> {
    let node = writer.node();
    for lost in &row.lost {
        let there = directory.node(lost.node).is_some_and(|node| node.incarnation == lost.incarnation);
        let mut others = directory.groups().filter(|shard| shard.id != ShardId::SYSTEM);
        if !there || others.any(|shard| shard.replica_on(lost.node).is_some()) {
            continue;
        }

        let now_ms = node.clock().wall_ms();
        let is_alive = |id| node.member().is_alive(id);
        writer.write_if_due(|directory| change::remove_node(directory, lost.node, now_ms, is_alive)).await?;
        tracing::info!(node = %lost.node, "removed a lost node from the catalog");
    }
    Ok(())
}

/// Whether a recovery has given up a node. It can never return, but stays listed until other nodes have its replicas.
pub fn is_given_up(directory: &Directory, node: NodeId) -> bool {
    directory
        .recovery()
        .zip(directory.node(node))
        .is_some_and(|(recovery, row)| recovery.has_lost(node, row.incarnation))
}

/// Notes about the last recovery for the cluster's status.
pub fn notes(directory: &Directory, now_ms: u64) -> Vec<String> {
    let recent = |row: &&RecoveryRow| now_ms.saturating_sub(row.made_ms) < MENTIONED_MS;
    let Some(row) = directory.recovery().filter(recent) else { return Vec::new() };

    let names = row.lost.iter().map(|lost| lost.node.0.to_string()).collect::<Vec<_>>().join(", ");
    let age = age_text(Duration::from_millis(now_ms.saturating_sub(row.made_ms)));
    let mut notes = vec![format!(
        "the cluster was recovered from a lost quorum {age} ago, without nodes {names}: acknowledged writes may be \
         missing"
    )];

    if !row.shards.is_empty() {
        notes.push(format!(
            "{} recovered shards have no leader yet: start the nodes that hold their surviving replicas",
            row.shards.len()
        ));
    }
    notes
}
