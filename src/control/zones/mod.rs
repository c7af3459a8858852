//! Evacuations and the preferred zone.
//!
//! The leader of shard 0 only writes the desired state. Each node then transfers its own leaderships (`leaders`), so
//! neither the limits of the balancer nor a pause of it delay them. `report` describes the progress.

mod leaders;
mod report;

use std::collections::BTreeSet;

use futures::future::BoxFuture;
use trivet_base::catalog::{Directory, change};
use trivet_base::runtime::timeout;
use trivet_base::types::{NodeId, Result, Timestamp, ZoneChange, ZoneReport};
use trivet_node::Node;
use trivet_node::peers::ask::Question;

pub use self::leaders::{PriorityAsk, outranked, priority_here, run};
pub use self::report::{critical, note, pending_changes, problems};
use crate::catalog_writes::revisions::{prepare_list, wait_for_newest, wait_for_revision, wait_until_known};
use crate::catalog_writes::writer::CatalogWriter;
use crate::handle::Control;
use crate::requests::{GATHER_TIMEOUT, ask_leader};

/// A request between nodes for a change. The answer says whether anything has changed, and has the revision.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct ZonesAsk {
    change: ZoneChange,
    /// The nodes that have just responded to the sender.
    alive: BTreeSet<NodeId>,
}

impl Question for ZonesAsk {
    const KIND: &'static str = "zones";
    type Answer = (bool, Timestamp);
}

impl Control {
    /// The nodes with their zones and leaderships, the evacuations and the preferred zone.
    pub fn zones(&self) -> BoxFuture<'_, Result<ZoneReport>> {
        Box::pin(zones(&self.node))
    }

    /// Begins or ends an evacuation, or sets the preferred zone. The leaderships move afterwards.
    ///
    /// Errors: `UNKNOWN_NODE`; `INVALID_REQUEST` for an unknown zone, or if a shard would have no live voter in service.
    pub fn change_zones(&self, change: ZoneChange, dry_run: bool) -> BoxFuture<'_, Result<ZoneReport>> {
        Box::pin(change_zones(&self.node, change, dry_run))
    }
}

/// The state of all zones. It needs no quorum.
pub async fn zones(node: &Node) -> Result<ZoneReport> {
    let began = node.clock().now();
    let (prepared, reports) = futures::join!(prepare_list(node), report::collect(node));
    prepared?;
    Ok(report::describe_with_lag(node, &node.directory(), &reports, began).await)
}

/// Makes a change, or only checks it. The report has the leaderships from before the change.
pub async fn change_zones(node: &Node, change: ZoneChange, dry_run: bool) -> Result<ZoneReport> {
    wait_for_newest(node).await?;
    let began = node.clock().now();
    let reports = report::collect(node).await;
    let directory = node.directory();
    let now_ms = node.clock().wall_ms();
    let alive = reports.keys().copied().collect();

    // The leader checks again. This result serves a dry run.
    let row = change::plan_zones(&directory, &change, now_ms, &alive)?;
    if dry_run {
        let changed = row != *directory.zones();
        let report = report::describe_with_lag(node, &directory.with_zones(row), &reports, began).await;
        return Ok(ZoneReport { changed, ..report });
    }

    let (changed, revision) = ask_leader(node, &ZonesAsk { change, alive }).await?;
    wait_for_revision(node, revision).await?;

    let directory = node.directory();
    // The nodes of a failing zone must not delay the answer for long.
    let known = timeout(GATHER_TIMEOUT, wait_until_known(node, revision));
    let (report, _) = futures::join!(report::describe_with_lag(node, &directory, &reports, began), known);
    Ok(ZoneReport { changed, ..report })
}

/// Writes a change, on the leader of shard 0.
pub async fn change_here(writer: &CatalogWriter, ZonesAsk { change, alive }: ZonesAsk) -> Result<(bool, Timestamp)> {
    let build = |directory: &Directory| {
        let row = change::plan_zones(directory, &change, writer.node().clock().wall_ms(), &alive)?;
        change::set_zones(directory, &row)
    };
    let changed = writer.write_if_due(build).await?;
    if changed {
        tracing::info!(?change, "changed an evacuation or the preferred zone");
    }
    Ok((changed, writer.revision()))
}

/// Removes the evacuations that have ended from the catalog, on the leader of shard 0.
pub async fn remove_ended(writer: &CatalogWriter) -> Result<()> {
    let node = writer.node();
    let build =
        |directory: &Directory| change::set_zones(directory, &change::current_zones(directory, node.clock().wall_ms()));
    let directory = node.directory();
    if !directory.zones().is_empty() && build(&directory)?.is_some() && writer.write_if_due(build).await? {
        tracing::info!("an evacuation has ended");
    }
    Ok(())
}
