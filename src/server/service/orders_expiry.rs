//! Runs the timeouts of checkouts, once the shop has asked for that with `trivet order expire --on-nodes on`.
//!
//! The node that leads the first shard of their queue does it. The queue leases each timeout, and a repeat has no second
//! effect, so a change of the leader needs no care. A cluster without this queue makes no request, and neither does a
//! mirror, which gets the cancellations of its primary.

use std::time::Duration;

use trivet_base::runtime::sleep;
use trivet_base::types::{Class, Level, Result};
use trivet_client::orders::Expired;
use trivet_client::orders::schema::TIMEOUTS;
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
        if let Err(error) = Box::pin(run_due(library, node)).await {
            tracing::debug!(%error, "cannot take the timeouts of checkouts, and will retry");
        }
    }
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
    let directory = node.directory();
    directory.level().level >= Level::ORDER_CHANGES
        && directory.passive_mirror().is_none()
        && led_queues(node).contains(TIMEOUTS)
}
