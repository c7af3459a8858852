//! Repairs the rows of views after a node of another release has joined or left the cluster.
//!
//! Such a node may change the *edition* of a view: the set of rules by which documents become rows (`types::Edition`).
//! The stored rows then still follow the former edition. So this task starts a comparison of the view with its sources,
//! which repairs the rows. The leaders of the view's shards carry it out, whatever release they run. Without this task,
//! a view would be compared only every ten minutes.
//!
//! Every node watches for such changes, but only the leader of the catalog starts comparisons. A new leader does not
//! know whether the former one has done so after the latest change. So it compares the changed views once more.
//!
//! Out of scope: changes that happened before the leader's process started. The next regular comparison repairs the
//! rows that still follow the former edition.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use trivet_base::runtime::sleep;
use trivet_base::types::{Edition, TableId};
use trivet_node::Node;

use crate::schema::view_verification::repair_view;

/// Interval between checks.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Delay between a change and the comparison. In this time the other nodes learn of the change and begin to follow the
/// new edition.
const PROPAGATION_WAIT: Duration = Duration::from_secs(1);

/// Watches the editions of views until the node begins to stop.
pub async fn run(node: Arc<Node>) {
    // The edition that the rows of each view follow; `None` if it is unknown.
    let mut rows_of: HashMap<TableId, Option<Edition>> = HashMap::new();
    let rounds = async {
        loop {
            repair_changed_views(&node, &mut rows_of).await;
        }
    };
    node.member().life().run_until_stopping(rounds).await;
}

async fn repair_changed_views(node: &Node, rows_of: &mut HashMap<TableId, Option<Edition>>) {
    sleep(POLL_INTERVAL).await;

    let directory = node.directory();
    rows_of.retain(|view, _| directory.table(*view).is_some());

    // A view's edition stays unknown until a repair succeeds, so a failed repair is repeated.
    let mut changed = Vec::new();
    for entry in directory.tables() {
        let Some(view) = entry.descriptor.view.as_ref().filter(|view| view.ready && !view.paused) else { continue };
        let id = entry.descriptor.id;
        let now = view.edition.min(directory.edition());
        let known = rows_of.entry(id).or_insert(Some(view.edition));
        if *known != Some(now) {
            *known = None;
            changed.push((id, now));
        }
    }
    if changed.is_empty() || !node.member().leads_system() {
        return;
    }

    sleep(PROPAGATION_WAIT).await;
    for (view, edition) in changed {
        match repair_view(node, view).await {
            Ok(()) => {
                rows_of.insert(view, Some(edition));
            }
            Err(error) => tracing::debug!(%view, %error, "a view could not be compared; retrying"),
        }
    }
}
