//! Transfers the leaderships of this node to voters with a higher [`LeaderPriority`]. Every node runs this.
//!
//! The unit is the Raft group, so a carrier moves with all its guests in one election. A node asks the others for
//! their priorities before each round. So it gives nothing to a node that is down or unfit, and two nodes with different
//! catalog caches or clocks cannot pass a leadership back and forth. Without a better voter, the node keeps leading.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::future::join_all;
use trivet_base::catalog::{Directory, NodeState};
use trivet_base::runtime::{Instant, sleep};
use trivet_base::types::{LeaderPriority, NodeId, ShardId};
use trivet_node::Node;
use trivet_node::peers::ask::Question;
use trivet_node::replicas::TransferAsk;

use crate::catalog_writes::writer::CatalogWriter;

/// Interval between rounds.
const ROUND_WAIT: Duration = Duration::from_millis(100);
/// Pause after a round that left some leaderships here.
const RETRY_WAIT: Duration = Duration::from_millis(400);
/// How long a node may take to report its priority.
const PRIORITY_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum number of transfers in flight. Their elections compete for the same disks.
const TRANSFERS_AT_ONCE_MAX: usize = 32;
/// A node counts as preferred only after it has run this long, so a node that crashes repeatedly attracts nothing.
const PREFERRED_AFTER: Duration = Duration::from_secs(5);

/// Asks a node for the priority with which it accepts leaderships. `None`: it accepts none.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct PriorityAsk;

impl Question for PriorityAsk {
    const KIND: &'static str = "leader_priority";
    type Answer = Option<LeaderPriority>;
}

/// Answers a [`PriorityAsk`], on a node that has run since `started`.
pub fn priority_here(node: &Node, started: Instant) -> Option<LeaderPriority> {
    let priority = node.directory().leader_priority(node.id(), node.clock().wall_ms());
    let is_new = node.clock().now() < started + PREFERRED_AFTER;
    node.fitness().accepts_leaderships().then_some(if is_new { priority.min(LeaderPriority::Normal) } else { priority })
}

/// Whether a node transfers its own leaderships. Without evacuations and a preference, a drain belongs to the balancer
/// until the node holds only the catalog, so that `cluster pause` can stop it.
pub fn follows_priorities(directory: &Directory, node: NodeId) -> bool {
    let draining = directory.node(node).filter(|row| row.standing == NodeState::Draining);
    !directory.zones().is_empty()
        || draining
            .is_some_and(|row| directory.shards_on(node, row.incarnation).all(|(one, _)| one.id == ShardId::SYSTEM))
}

/// The nodes to which the balancer must give no leadership, because one of the `fit` nodes has a higher priority.
pub fn outranked(directory: &Directory, now_ms: u64, fit: impl Iterator<Item = NodeId>) -> BTreeSet<NodeId> {
    if directory.zones().is_empty() {
        return BTreeSet::new();
    }
    let priority = |node| directory.leader_priority(node, now_ms);
    let best = fit.map(priority).fold(LeaderPriority::Normal, Ord::max);
    directory.nodes().map(|row| row.id).filter(|&node| priority(node) < best).collect()
}

/// Transfers leaderships until the node begins to stop.
pub async fn run(writer: Arc<CatalogWriter>) {
    let node = writer.node();
    let mut changes = node.member().directory_changes();
    let rounds = async {
        loop {
            if follows_priorities(&node.directory(), node.id()) {
                // The wait also lets the change that begins an evacuation return before the catalog's leader changes.
                sleep(ROUND_WAIT).await;
                if !round(&writer).await {
                    sleep(RETRY_WAIT).await;
                }
            } else if changes.changed().await.is_err() {
                return;
            }
        }
    };
    node.member().life().run_until_stopping(rounds).await;
}

/// Tries once to transfer each leadership that has a better voter. Returns whether all have moved.
async fn round(writer: &CatalogWriter) -> bool {
    let node = writer.node();
    let directory = node.directory();
    let now_ms = node.clock().wall_ms();
    let own = directory.leader_priority(node.id(), now_ms);
    let is_better = |other: &NodeId| directory.leader_priority(*other, now_ms) > own;
    if !directory.nodes().any(|row| is_better(&row.id)) {
        return true;
    }

    let mut groups: Vec<(ShardId, Vec<NodeId>)> = Vec::new();
    for shard in node.replicas().groups().iter().filter(|shard| shard.is_leader()) {
        let voters = directory.shard(shard.id()).map(|row| row.voter_nodes().filter(is_better).collect::<Vec<_>>());
        groups.extend(voters.filter(|voters| !voters.is_empty()).map(|voters| (shard.id(), voters)));
    }

    // Each candidate confirms its priority, because its catalog cache or clock may differ from this node's.
    let asked: BTreeSet<NodeId> = groups.iter().flat_map(|(_, voters)| voters.iter().copied()).collect();
    let answers = join_all(asked.into_iter().filter(|&other| node.member().is_alive(other)).map(|other| async move {
        let priority = node.member().peers().ask_for(other, &PriorityAsk, PRIORITY_TIMEOUT).await.ok()??;
        (priority > own).then_some((other, priority))
    }));
    let accepting = answers.await.into_iter().flatten().collect();

    order_successors(&mut groups, &accepting);
    let transfers: Vec<_> = groups.into_iter().map(|(shard, successors)| transfer(writer, shard, successors)).collect();
    let moved: Vec<bool> = futures::stream::iter(transfers).buffer_unordered(TRANSFERS_AT_ONCE_MAX).collect().await;
    !moved.contains(&false)
}

/// Keeps the accepting voters of each group, the best first. Nodes of equal priority take turns.
fn order_successors(groups: &mut [(ShardId, Vec<NodeId>)], accepting: &BTreeMap<NodeId, LeaderPriority>) {
    let mut given: BTreeMap<NodeId, usize> = BTreeMap::new();
    for (_, voters) in groups {
        voters.retain(|voter| accepting.contains_key(voter));
        voters.sort_by_key(|voter| (Reverse(accepting[voter]), given.get(voter).copied(), *voter));
        if let Some(&first) = voters.first() {
            *given.entry(first).or_default() += 1;
        }
    }
}

/// Transfers a leadership to the first successor that takes it. The group refuses a lagging one at once.
async fn transfer(writer: &CatalogWriter, shard: ShardId, successors: Vec<NodeId>) -> bool {
    for to in successors {
        let transferred = match shard == ShardId::SYSTEM {
            true => writer.hand_over(to).await,
            false => writer.node().handover().transfer(TransferAsk { shard, to }).await,
        };
        match transferred {
            Ok(()) => return true,
            Err(error) => tracing::debug!(%shard, %to, %error, "leadership not transferred yet"),
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_highest_priority_comes_first_and_equal_nodes_take_turns() {
        use LeaderPriority::{Normal, Preferred};
        let groups = |lists: [&[u64]; 4]| lists.map(|ids| (ShardId(1), ids.iter().copied().map(NodeId).collect()));
        let accepting = [(NodeId(1), Normal), (NodeId(2), Preferred), (NodeId(3), Preferred)].into();
        let mut ordered = groups([&[1, 2, 3], &[1, 2, 3], &[4, 1], &[4]]);
        order_successors(&mut ordered, &accepting);
        assert_eq!(ordered, groups([&[2, 3, 1], &[3, 2, 1], &[1], &[]]));
    }
}
