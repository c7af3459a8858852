//! Automatic work of the leader of shard 0 on the catalog and on new views.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use trivet_base::catalog::change;
use trivet_base::runtime::{Instant, sleep, timeout};
use trivet_base::types::{NodeId, Result, TableId};

use super::{Control, STEP_TIMEOUT, copies, recovery};

/// Interval between checks of the catalog.
const LOOK_WAIT: Duration = Duration::from_millis(100);

/// Interval between checks of new views.
const VIEWS_WAIT: Duration = Duration::from_millis(200);
/// Interval after a failed check. It is longer because the check may have been expensive.
const VIEWS_FAILED_WAIT: Duration = Duration::from_secs(1);
/// Maximum number of views checked at the same time. It is small because each comparison holds rows in memory.
const VIEWS_AT_ONCE: usize = 4;

/// Does the catalog's automatic work until the node begins to stop.
pub async fn run(control: Arc<Control>) {
    while !control.node.member().life().is_stopping() {
        sleep(LOOK_WAIT).await;
        if !control.node.member().leads_system() {
            continue;
        }
        if let Err(error) = look(&control).await {
            tracing::debug!(%error, "automatic work on the catalog failed; retrying");
        }
    }
}

/// Checks new views until the node begins to stop. This is a separate task because comparing a view with its sources
/// may take long. Several views are checked at the same time, so that a view with unreachable sources does not block
/// the others.
pub async fn look_after_views(control: Arc<Control>) {
    let mut looking = FuturesUnordered::new();
    let mut busy: HashSet<TableId> = HashSet::new();
    let mut looked: HashMap<TableId, Instant> = HashMap::new();
    loop {
        tokio::select! {
            Some(view) = looking.next() => { busy.remove(&view); }
            () = sleep(VIEWS_WAIT) => {}
            () = control.node.member().life().stopping() => return,
        }
        let mut unready = if control.node.member().leads_system() { control.unready_views() } else { Vec::new() };
        looked.retain(|view, _| unready.contains(view));
        unready.retain(|view| !busy.contains(view));
        // The view that was checked longest ago comes first.
        unready.sort_by_key(|view| looked.get(view).copied());
        for view in unready.into_iter().take(VIEWS_AT_ONCE - busy.len()) {
            busy.insert(view);
            looked.insert(view, control.node.clock().now());
            let control = &control;
            looking.push(async move {
                let wait = match control.look_after_view(view).await {
                    Ok(()) => VIEWS_WAIT,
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

async fn look(control: &Control) -> Result<()> {
    let directory = control.node.directory();
    if directory.cluster().is_none() {
        return found(control).await;
    }
    if let Err(error) = recovery::look(control).await {
        tracing::debug!(%error, "a recovery could not continue; retrying");
    }
    let stale: Option<NodeId> = directory.stale_replicas().map(|(_, replica)| replica.node).next();
    if let Some(node) = stale
        && directory.node(node).is_some()
    {
        control
            .change(|directory| Ok(change::replace_stale_replicas(directory, node)?.map(|write| ((), write))))
            .await?;
    }
    copies::note_desired(control).await?;
    let dropping: Option<TableId> = directory.dropping().map(|table| table.id).next();
    if let Some(table) = dropping {
        finish_drop(control, table).await?;
    }
    Ok(())
}

/// Writes the first rows of a cluster: its id, its first member, and shard 0.
async fn found(control: &Control) -> Result<()> {
    let deadline = control.node.clock().now() + STEP_TIMEOUT;
    let directory = control.fresh_directory(deadline).await?;
    let Some(identity) = control.node.member().identity() else { return Ok(()) };
    if directory.cluster().is_some() {
        return Ok(());
    }
    let mut write =
        change::bootstrap_cluster(identity.cluster, control.node.clock().wall_ms(), &[control.node.member().row()])?;
    if control.node.gatekeeper().is_some_and(|keeper| keeper.enforces()) {
        change::enforce_from_the_start(&mut write);
    }
    // If the write was not applied, another leader was faster. The catalog cache will show its rows.
    control.write(write, deadline).await.map(|_| ())
}

/// Removes the rows of a dropped table once no node that responds holds a replica of it. (A node that is down deletes
/// its replicas when it returns, because by then the catalog shows that their shards were dropped.)
async fn finish_drop(control: &Control, table: TableId) -> Result<()> {
    let directory = control.node.directory();
    let shards: Vec<_> = directory.shards_of(table).map(|shard| shard.id).collect();
    for row in directory.nodes() {
        let report = timeout(STEP_TIMEOUT, control.report_of(row.id)).await.flatten();
        let holds = |id| report.as_ref().is_some_and(|report| report.shards.iter().any(|shard| shard.shard == id));
        if shards.iter().any(|&id| holds(id)) {
            return Ok(());
        }
    }
    control
        .change(|directory| {
            // Another leader may have finished the drop already.
            if directory.descriptor(table).is_none() {
                return Ok(None);
            }
            change::finish_drop(directory, table).map(|write| Some(((), write)))
        })
        .await?;
    Ok(())
}
