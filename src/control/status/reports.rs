//! Collects the reports for the status. The nodes report at different moments, and a transfer of leadership takes some
//! milliseconds. So one round can find no leader for a healthy shard, and further rounds tell this from an outage.
//! Likewise, a shard that joins or leaves a carrier has other replicas a moment before the catalog lists them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use trivet_base::catalog::Directory;
use trivet_base::runtime::{sleep, timeout_at};
use trivet_base::types::{NodeId, ReplicaId, ShardDescriptor};
use trivet_node::{Node, NodeReport, ReportAsk};

use crate::requests::{GATHER_TIMEOUT, gather, led_by};
use crate::sharding::copies::has_majority;

/// The reports of the nodes that respond.
pub type Reports = BTreeMap<NodeId, NodeReport>;

/// Pause before the second round. It doubles with each further one.
const FIRST_PAUSE: Duration = Duration::from_millis(20);

/// The catalog, and the reports about its shards. A shard that has a majority lacks a leader in them only if no round
/// found one within [`GATHER_TIMEOUT`].
pub async fn collect(node: &Node) -> (Arc<Directory>, Reports) {
    let deadline = node.clock().now() + GATHER_TIMEOUT;
    let (mut directory, mut reports) = round(node).await;

    let mut pause = FIRST_PAUSE;
    while directory.shards().any(|shard| is_in_transition(shard, &reports)) {
        let next = async {
            sleep(pause).await;
            round(node).await
        };
        let Some((newer_directory, mut newer)) = timeout_at(deadline, next).await else { break };
        keep_leaders(&reports, &mut newer);
        directory = newer_directory;
        reports = newer;
        pause *= 2;
    }
    (directory, reports)
}

async fn round(node: &Node) -> (Arc<Directory>, Reports) {
    let directory = node.directory();
    let (reports, _) = gather(node, &ReportAsk).await;
    (directory, reports.into_iter().map(|report| (report.node, report)).collect())
}

/// Whether a shard has a majority, but no leader of the group that the catalog lists.
fn is_in_transition(shard: &ShardDescriptor, reports: &Reports) -> bool {
    let is_listed = |member: &ReplicaId| shard.replicas.iter().any(|replica| replica.id == *member);
    let is_led =
        led_by(shard.id, reports).is_some_and(|(_, led)| led.voters.iter().chain(&led.learners).any(is_listed));
    has_majority(shard, |node| reports.contains_key(&node)) && !is_led
}

/// Takes over the older report of each leader that has no successor yet. Otherwise every round of a busy balancer would
/// miss another leader.
fn keep_leaders(older: &Reports, newer: &mut Reports) {
    for (node, report) in older {
        for led in report.shards.iter().filter(|replica| replica.is_leader()) {
            if led_by(led.shard, newer).is_some() {
                continue;
            }
            let Some(shards) = newer.get_mut(node).map(|report| &mut report.shards) else { continue };
            match shards.binary_search_by_key(&led.shard, |replica| replica.shard) {
                Ok(at) if shards[at].failure.is_none() => shards[at] = led.clone(),
                _ => {}
            }
        }
    }
}
