//! Automatic work of the leader of shard 0 on the catalog and on new views.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use trivet_base::catalog::change;
use trivet_base::runtime::{Instant, sleep, spawn, timeout};
use trivet_base::types::{LINKS_TABLE, NodeId, Result, TableId};

use crate::catalog_writes::writer::{CatalogWriter, STEP_TIMEOUT};
use crate::nodes::{levels, recovery};
use crate::requests::report_of;
use crate::schema::views::{mark_ready_if_verified, unready_views};
use crate::sharding::copies;
use crate::{links, zones};

/// Interval between checks of the catalog.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long the catalog keeps the request ids of a former table. An id may be dated one retention time ahead, and is valid
/// for another. The third is a margin for the clocks of the nodes.
const FORMER_REQUESTS_KEPT_MS: u64 = 3 * trivet_shard::REQUEST_RETENTION_MS;
/// How long the catalog remembers which table had a name that is now free: 30 days.
const FREE_NAME_KEPT_MS: u64 = 30 * 86_400_000;

/// Interval between checks of new views.
const VIEWS_WAIT: Duration = Duration::from_millis(200);
/// Interval after a failed check. It is longer because the check may have been expensive.
const VIEWS_FAILED_WAIT: Duration = Duration::from_secs(1);
/// A check that fails after this time is logged as a warning.
const LONG_CHECK: Duration = Duration::from_secs(60);
/// Maximum number of views checked at the same time. It is small because each comparison holds rows in memory.
const VIEWS_AT_ONCE: usize = 4;

/// Does the catalog's automatic work until the node begins to stop.
pub async fn run(writer: Arc<CatalogWriter>) {
    let node = writer.node();
    let mut for_links = None;
    let mut for_mirror = None;
    while !node.member().life().is_stopping() {
        sleep(POLL_INTERVAL).await;
        if !node.member().leads_system() {
            continue;
        }

        // This work has its own task, because it waits for a table. A cluster that never had a runner needs none.
        if for_links.is_none() && node.directory().name_is_taken(LINKS_TABLE) {
            for_links = Some(spawn(links::duty::run(writer.clone())));
        }
        if for_mirror.is_none() && node.directory().mirror().is_some() {
            for_mirror = Some(spawn(crate::mirror::keep_releasing(writer.clone())));
        }

        if let Err(error) = maintain_catalog(&writer).await {
            tracing::debug!(%error, "automatic work on the catalog failed; retrying");
        }
    }

    for task in for_links.into_iter().chain(for_mirror) {
        let _ = task.await;
    }
}

/// Lifts abandoned fences until the node begins to stop. Tables wait for this task, so it waits for no other work.
pub async fn lift_fences(writer: Arc<CatalogWriter>) {
    let member = writer.node().member();
    let mut changes = member.directory_changes();
    let lifting = async {
        while changes.wait_for(|_| member.directory().fenced_tables().next().is_some()).await.is_ok() {
            sleep(POLL_INTERVAL).await;
            if member.leads_system()
                && let Err(error) = writer.lift_abandoned_fences().await
            {
                tracing::debug!(%error, "a fence could not be lifted; retrying");
            }
        }
    };
    member.life().run_until_stopping(lifting).await;
}

/// Checks new views until the node begins to stop. This is a separate task because comparing a view with its sources
/// may take long. Several views are checked at the same time, so that a view with unreachable sources does not block
/// the others.
pub async fn check_new_views(writer: Arc<CatalogWriter>) {
    let node = writer.node();
    let mut checks = FuturesUnordered::new();
    let mut busy: HashSet<TableId> = HashSet::new();
    let mut last_checked: HashMap<TableId, Instant> = HashMap::new();
    loop {
        tokio::select! {
            Some(view) = checks.next() => { busy.remove(&view); }
            () = sleep(VIEWS_WAIT) => {}
            () = node.member().life().stopping() => return,
        }

        let mut unready = if node.member().leads_system() { unready_views(node) } else { Vec::new() };
        last_checked.retain(|view, _| unready.contains(view));
        unready.retain(|view| !busy.contains(view));
        // The view that was checked longest ago comes first.
        unready.sort_by_key(|view| last_checked.get(view).copied());

        for view in unready.into_iter().take(VIEWS_AT_ONCE - busy.len()) {
            busy.insert(view);
            last_checked.insert(view, node.clock().now());
            let writer = &writer;
            checks.push(async move {
                let began = node.clock().now();
                let wait = match mark_ready_if_verified(writer, view).await {
                    Ok(()) => VIEWS_WAIT,
                    Err(error) if node.clock().now() - began >= LONG_CHECK => {
                        tracing::warn!(%view, %error, "a long comparison of a new view failed; it begins again");
                        VIEWS_FAILED_WAIT
                    }
                    Err(error) => {
                        tracing::debug!(%view, %error, "a new view could not be checked; retrying");
                        VIEWS_FAILED_WAIT
                    }
                };
                sleep(wait).await;
                view
            });
        }
    }
}

async fn maintain_catalog(writer: &CatalogWriter) -> Result<()> {
    let directory = writer.node().directory();
    if directory.cluster().is_none() {
        return bootstrap_catalog(writer).await;
    }

    // A recovery that cannot continue must not hold up the other work.
    if let Err(error) = recovery::advance_recovery(writer).await {
        tracing::debug!(%error, "a recovery could not continue; retrying");
    }

    levels::migrate(writer).await?;

    // Each task checks the catalog cache first, because even a write that changes nothing asks a quorum.
    let stale: Option<NodeId> = directory.stale_replicas().map(|(_, replica)| replica.node).next();
    if let Some(id) = stale
        && directory.node(id).is_some()
    {
        writer.write_if_due(|directory| change::replace_stale_replicas(directory, id)).await?;
    }

    copies::note_desired(writer).await?;
    zones::remove_ended(writer).await?;

    let forgotten_ms = writer.node().clock().wall_ms().saturating_sub(FORMER_REQUESTS_KEPT_MS);
    if directory.former_requests_before(forgotten_ms).next().is_some() {
        writer.write_if_due(|directory| change::forget_requests(directory, forgotten_ms)).await?;
    }

    let released_ms = writer.node().clock().wall_ms().saturating_sub(FREE_NAME_KEPT_MS);
    if directory.names_released_before(released_ms).next().is_some() {
        writer.write_if_due(|directory| change::forget_names(directory, released_ms)).await?;
    }

    let dropping: Option<TableId> = directory.dropping().map(|table| table.id).next();
    if let Some(table) = dropping {
        finish_drop(writer, table).await?;
    }
    Ok(())
}

/// Writes the first rows of a cluster: its id, its first member, and shard 0.
async fn bootstrap_catalog(writer: &CatalogWriter) -> Result<()> {
    let node = writer.node();
    let deadline = node.clock().now() + STEP_TIMEOUT;
    let directory = writer.fresh_directory(deadline).await?;
    let Some(identity) = node.member().identity() else { return Ok(()) };
    if directory.cluster().is_some() {
        return Ok(());
    }

    let mut write = change::bootstrap_cluster(identity.cluster, node.clock().wall_ms(), &[node.member().row()])?;
    if node.gatekeeper().is_some_and(|keeper| keeper.enforces()) {
        change::enforce_from_the_start(&mut write);
    }

    // If the write was not applied, another leader was faster. The catalog cache will show its rows.
    writer.write(write, deadline).await.map(|_| ())
}

/// Removes the rows of a dropped table once no node that responds holds a replica of it. (A node that is down deletes
/// its replicas when it returns, because by then the catalog shows that their shards were dropped.)
async fn finish_drop(writer: &CatalogWriter, table: TableId) -> Result<()> {
    let node = writer.node();
    let directory = node.directory();
    let shards: Vec<_> = directory.shards_of(table).map(|shard| shard.id).collect();

    // A silent node counts as empty, so that it cannot hold up the drop.
    for row in directory.nodes() {
        let report = timeout(STEP_TIMEOUT, report_of(node, row.id)).await.flatten();
        let holds = |id| report.as_ref().is_some_and(|report| report.shards.iter().any(|shard| shard.shard == id));
        if shards.iter().any(|&id| holds(id)) {
            return Ok(());
        }
    }

    writer
        .write_if_due(|directory| {
            // Another leader may have finished the drop already.
            if directory.descriptor(table).is_none() {
                return Ok(None);
            }
            change::finish_drop(directory, table).map(Some)
        })
        .await?;
    Ok(())
}
