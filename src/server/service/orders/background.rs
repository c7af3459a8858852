//! What the nodes do for the shop without a call: they upgrade it, and run the timeouts of its checkouts.
//!
//! The node that leads the first shard of a table does the work on it. A repeat has no second effect, so a change of the leader
//! needs no care. A cluster without these tables makes no request, and neither does a mirror, which follows its primary.

use std::time::Duration;

use trivet_base::runtime::sleep;
use trivet_base::text;
use trivet_base::types::{Class, ProblemCode, Result};
use trivet_node::Node;
use trivet_orders::Shop;
use trivet_wire::orders::Expired;
use trivet_wire::orders::tables::{ORDER_KEYS, TIMEOUTS_TABLE};

use crate::service::library::Library;

/// Pause after a round that has found no due timeout.
const TIMEOUTS_PAUSE: Duration = Duration::from_secs(5);
/// Pause between two looks for a shop to upgrade.
const UPGRADE_PAUSE: Duration = Duration::from_secs(2);

/// Does this work again and again.
pub async fn run_in_background(library: &Library) {
    let Some((node, _)) = library.edge().entry_point().node() else { return };
    futures::future::join(keep_upgraded(library, node), keep_expiring(library, node)).await;
}

async fn keep_upgraded(library: &Library, node: &Node) {
    loop {
        sleep(UPGRADE_PAUSE).await;
        if is_in_charge(node, ORDER_KEYS)
            && let Err(error) = Box::pin(library.shop(Class::Normal).upgrade()).await
        {
            tracing::info!(%error, "cannot check or finish the upgrade of the orders, and will retry");
        }
    }
}

async fn keep_expiring(library: &Library, node: &Node) {
    loop {
        sleep(TIMEOUTS_PAUSE).await;
        if !is_in_charge(node, TIMEOUTS_TABLE) {
            node.notices().set(ProblemCode::TimeoutsHeld, None);
            continue;
        }

        let shop = library.shop(Class::Normal);
        if let Err(error) = Box::pin(report_held(&shop, node)).await {
            tracing::debug!(%error, "cannot count the held timeouts of checkouts, and will retry");
        }
        if let Err(error) = Box::pin(run_due(&shop, node)).await {
            tracing::debug!(%error, "cannot take the timeouts of checkouts, and will retry");
        }
    }
}

/// Reports held timeouts as a problem, including those of a new recovery.
async fn report_held(shop: &Shop, node: &Node) -> Result<()> {
    shop.notice_recovery().await?;
    let held = shop.held_timeouts().await?;
    let sentence = || format!("{} of checkouts must wait for an operator", text::count(held, "timeout"));
    node.notices().set(ProblemCode::TimeoutsHeld, (held > 0).then(sentence));
    Ok(())
}

async fn run_due(shop: &Shop, node: &Node) -> Result<()> {
    while is_in_charge(node, TIMEOUTS_TABLE) && shop.expires_on_nodes().await? {
        let handled = shop.expire(Duration::ZERO).await?;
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

fn is_in_charge(node: &Node, table: &str) -> bool {
    let directory = node.directory();
    let first = directory.table_by_name(table).and_then(|table| node.replicas().get(table.shards.iter().next()?.id));
    directory.passive_mirror().is_none() && first.is_some_and(|shard| shard.is_leader())
}
