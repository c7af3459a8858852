//! Runs the timeouts of checkouts, once the shop has asked for that with `trivet order expire --on-nodes on`.
//!
//! The node that leads the first shard of their queue does it. The queue leases each timeout, and a repeat has no second
//! effect, so a change of the leader needs no care. A cluster without this queue makes no request, and neither does a
//! mirror, which gets the cancellations of its primary.
//!
//! The same node holds the older timeouts after a recovery from a lost quorum, and reports held timeouts as a problem. It
//! does both also if other processes run the timeouts.

use std::time::Duration;

use trivet_base::runtime::sleep;
use trivet_base::text;
use trivet_base::types::{Class, ProblemCode, Result};
use trivet_client::orders::schema::TIMEOUTS;
use trivet_client::orders::{Expired, TimeoutHold};
use trivet_node::Node;

use super::library::Library;
use super::queue_gauges::led_queues;

/// Pause after a round that has found nothing to do.
const PAUSE: Duration = Duration::from_secs(5);

/// Looks for due timeouts again and again.
pub async fn run(library: &Library) {
    let Some((node, _)) = library.edge().entry_point().node() else { return };
    loop {
        sleep(PAUSE).await;
        match Box::pin(count_held(library, node)).await {
            Ok(held) => {
                let sentence = || format!("{} of checkouts must wait for an operator", text::count(held, "timeout"));
                node.notices().set(ProblemCode::TimeoutsHeld, (held > 0).then(sentence));
            }
            Err(error) => tracing::debug!(%error, "cannot count the held timeouts of checkouts, and will retry"),
        }
        if let Err(error) = Box::pin(run_due(library, node)).await {
            tracing::debug!(%error, "cannot take the timeouts of checkouts, and will retry");
        }
    }
}

/// The number of held timeouts, including those of a new recovery. 0 on a node that is not in charge.
async fn count_held(library: &Library, node: &Node) -> Result<usize> {
    if !is_in_charge(node) {
        return Ok(0);
    }

    let recorded_ms = node.directory().recovery().map(|recovery| recovery.made_ms);
    let recovered_ms = recorded_ms.max(node.member().recovery().map(|recovery| recovery.made_ms));
    let orders = library.orders().await?.called_by(Some(Class::Normal), None);
    let hold = TimeoutHold::new(&orders)?;
    hold.hold_after_recovery(recovered_ms.unwrap_or(0)).await?;
    hold.count().await
}

async fn run_due(library: &Library, node: &Node) -> Result<()> {
    while is_in_charge(node) {
        let orders = library.orders().await?.called_by(Some(Class::Normal), None);
        if !orders.expires_on_nodes().await? {
            break;
        }

        let handled = orders.expire(Duration::ZERO).await?;
        if handled.is_empty() {
            break;
        }
        for (order, expired) in handled {
            if let Expired::Failed(error) = expired {
                tracing::warn!(order, %error, "the timeout of a checkout has failed, and is repeated later");
            }
        }
    }
    Ok(())
}

fn is_in_charge(node: &Node) -> bool {
    node.directory().passive_mirror().is_none() && led_queues(node).contains(TIMEOUTS)
}
