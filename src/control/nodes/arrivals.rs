//! Finds the nodes that can hold new replicas, including nodes that are still starting.
//!
//! A table may be created while the cluster is still starting. At that time, the leader of the catalog may not have
//! heard from all nodes, and some initial members may not have joined yet. The table would be refused for lack of
//! nodes, or get too few replicas. So the leader first sends a request to each node that it has not heard from. For a
//! few seconds after its own start, it also waits for nodes that are still to join.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::join_all;
use trivet_base::runtime::{Instant, sleep};
use trivet_base::types::NodeId;
use trivet_node::Node;
use trivet_node::membership::Bootstrap;

/// A node waits for other starting nodes only during this time after its own start.
const STARTING_MAX: Duration = Duration::from_secs(5);
/// Timeout of the request to a node that was silent lately.
const ANSWER_TIMEOUT: Duration = Duration::from_millis(500);
/// Interval between checks.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Returns the nodes that can be reached. If this node has just `started`, it first waits until `needed` nodes can be
/// reached, or all nodes if there are fewer.
pub async fn arrivals(node: &Node, started: Instant, needed: usize) -> BTreeSet<NodeId> {
    loop {
        let directory = node.directory();
        let nodes: Vec<(NodeId, &str)> = directory.nodes().map(|row| (row.id, row.address.as_str())).collect();
        let mut reachable: BTreeSet<NodeId> =
            nodes.iter().map(|&(id, _)| id).filter(|&id| node.member().is_alive(id)).collect();

        if reachable.len() < needed.min(nodes.len()) {
            let silent: Vec<_> = nodes.iter().filter(|(id, _)| !reachable.contains(id)).collect();
            let asked = silent.iter().map(|(_, address)| node.member().peers().who_is_at(address, ANSWER_TIMEOUT));
            let answers = join_all(asked).await.into_iter().flatten();
            let cluster = node.member().identity().map(|identity| identity.cluster);
            reachable.extend(answers.filter(|answer| answer.cluster == cluster).map(|answer| answer.node));
        }

        // Initial members that have neither joined nor left are probably still starting.
        let to_come = match &node.options().bootstrap {
            Bootstrap::Found { peers } => {
                let absent = |id: &&NodeId| directory.node(**id).is_none() && directory.left(**id).is_none();
                peers.keys().filter(absent).count()
            }
            Bootstrap::Join { .. } => 0,
        };

        let complete = reachable.len() >= needed.min(nodes.len() + to_come);
        if complete || node.clock().now().saturating_duration_since(started) >= STARTING_MAX {
            return reachable;
        }
        sleep(POLL_INTERVAL).await;
    }
}
