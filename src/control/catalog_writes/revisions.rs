//! Waits until the catalog cache of this node, or those of all nodes, have reached a revision.

use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use trivet_base::runtime::{Attempts, timeout};
use trivet_base::types::{Error, NodeId, Reason, Result, Timestamp};
use trivet_node::Node;

use crate::handle::Control;
use crate::requests::{CHANGE_TIMEOUT, report_within};

/// How long a change waits until the other nodes know about it.
const KNOWN_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a list of tables waits for the newest catalog.
const LIST_WAIT: Duration = Duration::from_secs(1);
/// Interval between checks.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

impl Control {
    /// Prepares for a list of all tables or views: updates this node's catalog cache if the catalog can be read soon.
    /// During an outage, the list may be older.
    ///
    /// Errors: `NOT_READY` if this node has just started and has not read the catalog yet, because its list would be
    /// empty.
    pub fn prepare_list(&self) -> BoxFuture<'_, Result<()>> {
        Box::pin(prepare_list(&self.node))
    }
}

/// Waits until this node's catalog cache contains every write acknowledged before the call. An older cache may
/// still list a dropped table whose name another table has now.
///
/// Errors: `NO_QUORUM` or `NOT_READY` if no node can report the newest revision; `TOO_STALE` if this node does not
/// receive it in time.
pub async fn wait_for_newest(node: &Node) -> Result<()> {
    let newest = node.member().newest_revision().await?;
    timeout(CHANGE_TIMEOUT, node.member().wait_for_revision(newest)).await.ok_or_else(|| {
        let text = "this node gets no updates of the catalog; send the request to another node";
        Error::new(Reason::TooStale, text)
    })
}

/// Waits until this node's catalog cache contains a change that has taken effect.
pub async fn wait_for_revision(node: &Node, revision: Timestamp) -> Result<()> {
    timeout(CHANGE_TIMEOUT, node.member().wait_for_revision(revision)).await.ok_or_else(|| {
        Error::new(
            Reason::ResultUndetermined,
            "the change was made, but this node's catalog cache does not show it yet",
        )
    })
}

/// Waits until this node has received this revision of the catalog and, up to a timeout, until every node that responds
/// has. A silent node may still lack it: only `fences` keep such a node away from a former table.
pub async fn wait_until_known(node: &Node, revision: Timestamp) {
    node.member().wait_for_revision(revision).await;

    let mut attempts = Attempts::within(node.clock(), KNOWN_TIMEOUT, POLL_INTERVAL);
    loop {
        let nodes: Vec<NodeId> = node.directory().nodes().map(|row| row.id).collect();
        let reports = join_all(nodes.into_iter().map(|id| report_within(node, id))).await;
        if reports.iter().flatten().all(|report| report.revision >= revision) {
            return;
        }
        if !attempts.wait_for_next().await {
            tracing::warn!(%revision, "some nodes have not received a change of the catalog yet");
            return;
        }
    }
}

/// Prepares for a list of all tables or views: updates this node's catalog cache if the catalog can be read soon.
pub async fn prepare_list(node: &Node) -> Result<()> {
    match timeout(LIST_WAIT, wait_for_newest(node)).await {
        Some(Ok(())) => Ok(()),
        _ if node.directory().revision() > Timestamp::ZERO => Ok(()),
        _ => Err(Error::new(Reason::NotReady, "this node has not read the catalog yet; use another node")),
    }
}
