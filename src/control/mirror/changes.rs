//! Has the leader of shard 0 change the mirror row: on request, and to release history.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use trivet_base::catalog::change::{advance_mirror, change_mirror};
use trivet_base::runtime::{random_u64, sleep, timeout};
use trivet_base::types::{LinkId, MirrorChange, MirrorFacts, MirrorRow, Result, Timestamp};
use trivet_node::Node;
use trivet_node::peers::ask::Question;

use super::reports::report;
use crate::catalog_writes::fences::Unfenced;
use crate::catalog_writes::revisions::{wait_for_newest, wait_for_revision, wait_until_known};
use crate::catalog_writes::writer::CatalogWriter;
use crate::handle::Control;
use crate::links::wait_for_cluster_connection;
use crate::requests::ask_leader;

/// How long a change waits for the other nodes. It is short, because writes pause during a switch. Claims stop the
/// writes through a node that learns of the change later.
const KNOWN_TIMEOUT: Duration = Duration::from_millis(400);
/// Interval between checks of the history that the pair needs.
const RELEASE_WAIT: Duration = Duration::from_secs(10);

/// A request between nodes to change the mirror row.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct MirrorAsk {
    seen: LinkId,
    change: MirrorChange,
    /// The sender reads the cut, so that no change of the catalog waits for a table. A role never loses its cut.
    has_cut: bool,
}

impl Question for MirrorAsk {
    const KIND: &'static str = "mirror";
    /// The row after the change, and the revision of the catalog.
    type Answer = (Option<MirrorRow>, Timestamp);
}

impl Control {
    /// Changes the mirror row that the caller has `seen` with this link. Returns the new row, unless it was removed.
    ///
    /// Errors: `PRECONDITION_FAILED`, `INVALID_REQUEST`, `UNKNOWN_DOCUMENT`, `TABLE_IN_USE`.
    pub fn change_mirror(&self, seen: LinkId, change: MirrorChange) -> BoxFuture<'_, Result<Option<MirrorRow>>> {
        Box::pin(self::change(&self.node, seen, change))
    }
}

/// Changes the row that the caller has `seen` with this link, and waits until the nodes that respond know it.
pub async fn change(node: &Node, seen: LinkId, change: MirrorChange) -> Result<Option<MirrorRow>> {
    wait_for_newest(node).await?;
    let has_cut = change == MirrorChange::Promote && report(node).await?.is_some_and(|report| report.cut.is_some());

    // The trial shows whether a new mirror needs a connection.
    let (_, write) = change_mirror(&node.directory(), seen, &change, facts(node, has_cut))?;
    if let (MirrorChange::Create { connection, .. }, Some(_)) = (&change, write) {
        wait_for_cluster_connection(node, connection).await?;
    }

    let (row, revision) = ask_leader(node, &MirrorAsk { seen, change, has_cut }).await?;
    wait_for_revision(node, revision).await?;
    timeout(KNOWN_TIMEOUT, wait_until_known(node, revision)).await;
    Ok(row)
}

/// Writes the change, on the leader of shard 0.
pub async fn change_here(writer: &CatalogWriter, question: MirrorAsk) -> Result<(Option<MirrorRow>, Timestamp)> {
    let MirrorAsk { seen, change, has_cut } = question;
    loop {
        let mut row = None;
        // Only a discard takes names away. It gives up all tables of a cluster that accepts no writes.
        let written = writer.write_fenced(Unfenced::Accept, |directory| {
            let write;
            (row, write) = change_mirror(directory, seen, &change, facts(writer.node(), has_cut))?;
            Ok(write)
        });
        if written.await? {
            let (role, term) = row.as_ref().map(|row| (row.role.as_str(), row.term)).unzip();
            tracing::info!(change = change.name(), role, term, "changed the mirror row");
        }

        // Each write of a discard drops some tables, and the last one removes the row.
        if row.is_none() || change != MirrorChange::Discard {
            return Ok((row, writer.revision()));
        }
    }
}

fn facts(node: &Node, has_cut: bool) -> MirrorFacts {
    let cluster = node.directory().cluster().unwrap_or_default();
    MirrorFacts { cluster, now_ms: node.clock().wall_ms(), random: random_u64(), has_cut }
}

/// Releases the history before the newest cut, until the node begins to stop.
pub async fn keep_releasing(writer: Arc<CatalogWriter>) {
    let member = writer.node().member();
    let work = async {
        while !member.life().is_stopping() {
            sleep(RELEASE_WAIT).await;
            if member.leads_system()
                && let Err(error) = release_history(&writer).await
            {
                tracing::debug!(%error, "the history of the mirror could not be released; retrying");
            }
        }
    };
    member.life().run_until_stopping(work).await;
}

async fn release_history(writer: &CatalogWriter) -> Result<()> {
    let Some(report) = report(writer.node()).await? else { return Ok(()) };
    let link = report.row.link;
    let needed = report.needed_from();
    if advance_mirror(&writer.node().directory(), link, needed)?.is_some() {
        writer.write_if_due(|directory| advance_mirror(directory, link, needed)).await?;
    }
    Ok(())
}
