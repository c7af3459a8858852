//! Combines the links in the catalog with the statuses that their runners have written.

use futures::future::BoxFuture;
use trivet_base::types::{
    Error, LINKS_TABLE, LinkReport, LinkRow, LinkState, LinkStatus, Reason, Result, Verification, Versioned,
};
use trivet_node::Node;

use super::table;
use crate::catalog_writes::revisions::wait_for_newest;
use crate::handle::Control;
use crate::printable::printable;

/// Maximum number of lines of an error. `link check` shows all of them.
const ERROR_LINES_MAX: usize = 24;
/// Maximum number of warnings of a link.
const WARNINGS_MAX: usize = 16;

impl Control {
    /// All links in this node's catalog cache, by name, each with its newest status.
    ///
    /// Errors: `NOT_READY` until this node has the catalog; the reason why the statuses could not be read in a second.
    pub fn links(&self) -> BoxFuture<'_, Result<Vec<LinkReport>>> {
        Box::pin(reports(&self.node))
    }

    /// Like [`Control::links`], with every change of a link that was acknowledged before the call. Runners need that,
    /// because they ask different nodes, and an older list would undo a pause. Fails while the catalog has no leader.
    pub fn newest_links(&self) -> BoxFuture<'_, Result<Vec<LinkReport>>> {
        Box::pin(async {
            wait_for_newest(&self.node).await?;
            self.links().await
        })
    }
}

/// All links in this node's catalog cache, each with its newest status. Without links, it reads nothing.
pub async fn reports(node: &Node) -> Result<Vec<LinkReport>> {
    let directory = node.directory();
    // A runner would conclude from an empty list that its links were dropped.
    if directory.cluster().is_none() {
        return Err(Error::new(Reason::NotReady, "this node has not read the catalog yet; use another node"));
    }

    let keys = directory.links().map(|(_, row)| row.id.status_key()).collect();
    let statuses = table::read(node, keys).await?;

    let now_ms = node.clock().wall_ms();
    let reports = directory.links().zip(statuses).map(|((name, row), stored)| {
        // Only the primary of a pair runs its links.
        let paused = row.paused || directory.passive_mirror().is_some();
        report(name, &LinkRow { paused, ..row.clone() }, stored, now_ms)
    });
    Ok(reports.collect())
}

/// The report on one link. An unreadable status counts as none.
pub(super) fn report(name: &str, row: &LinkRow, stored: Option<Versioned>, now_ms: u64) -> LinkReport {
    let parsed = stored.map(|stored| (serde_json::from_slice::<LinkStatus>(&stored.value), stored.timestamp));
    let (mut status, written_ms) = match parsed {
        None => (LinkStatus::default(), row.created_ms),
        Some((Ok(status), version)) => (status, version.millis()),
        Some((Err(_), _)) => {
            let error =
                format!("the status in {LINKS_TABLE} cannot be read: run the same release on runners and nodes");
            (LinkStatus { error: Some(error), ..LinkStatus::default() }, row.created_ms)
        }
    };

    // `link wait` must not return before the tables answer.
    if status.state == LinkState::Following && row.uncopied_tables().next().is_some() {
        status.state = LinkState::Sweeping;
    }

    // Runners are ordinary clients, so escape and limit every text that they have written.
    status.runner = printable(&status.runner);
    status.error = status.error.as_deref().map(printable_lines);
    status.warnings = status.warnings.iter().take(WARNINGS_MAX).map(|warning| printable_lines(warning)).collect();
    status.copies.truncate(row.link.table_names().count());
    for copy in &mut status.copies {
        copy.table = printable(&copy.table);
        copy.reason = printable(&copy.reason);
        copy.error = copy.error.as_deref().map(printable_lines);
    }
    if let Some(Verification { examples, .. }) = &mut status.verification {
        *examples = examples.iter().take(Verification::EXAMPLES_MAX).map(|example| printable(example)).collect();
    }

    LinkReport { name: name.to_owned(), row: row.clone(), status, status_age_ms: now_ms.saturating_sub(written_ms) }
}

/// An error keeps its lines, because an operator copies statements from it.
fn printable_lines(text: &str) -> String {
    let mut lines = text.lines();
    let mut shown: Vec<String> = lines.by_ref().take(ERROR_LINES_MAX).map(printable).collect();
    shown.extend(lines.next().map(|_| "… `trivet link check` shows the rest".to_owned()));
    shown.join("\n")
}
