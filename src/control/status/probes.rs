//! Probes a page of Raft groups on request, and collects the nodes' counts of client calls. `trivet drill` uses both.
//!
//! The nodes divide the groups among them, differently for each request. So repeated requests test the path from every
//! node to every leader.

use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use trivet_base::runtime::random_u64;
use trivet_base::types::{NodeId, ShardId};
use trivet_node::Node;
use trivet_node::canaries::{CANARY_TIMEOUT, PROBED_GROUPS_MAX, ProbeAsk, groups_from};
use trivet_wire::admin::ProbeReport;

use crate::handle::Control;

/// Time for a node to respond after its canaries have timed out.
const RESPONSE_MARGIN: Duration = Duration::from_secs(1);

impl Control {
    /// Sends canaries to a page of Raft groups, from `first` on, and collects the nodes' counts of client calls.
    pub fn probe(&self, first: ShardId) -> BoxFuture<'_, ProbeReport> {
        Box::pin(probe(&self.node, first))
    }
}

/// Probes the groups from `first` on.
pub async fn probe(node: &Node, first: ShardId) -> ProbeReport {
    let directory = node.directory();
    let mut groups: Vec<ShardId> =
        groups_from(&directory, first).map(|group| group.id).take(PROBED_GROUPS_MAX + 1).collect();
    let next = groups.get(PROBED_GROUPS_MAX).copied();
    groups.truncate(PROBED_GROUPS_MAX);

    let nodes: Vec<NodeId> = directory.nodes().map(|row| row.id).collect();
    let offset = random_u64().checked_rem(nodes.len() as u64).unwrap_or(0) as usize;
    let mut asked = Vec::new();
    for (index, &id) in nodes.iter().enumerate() {
        let share =
            ProbeAsk(groups.iter().copied().skip((index + offset) % nodes.len()).step_by(nodes.len()).collect());
        let peers = node.member().peers();
        let timeout = CANARY_TIMEOUT + RESPONSE_MARGIN;
        asked.push(async move {
            if id == node.id() { peers.ask(id, &share).await } else { peers.ask_often(id, &share, timeout).await }
        });
    }

    let answers = join_all(asked).await;
    let missing = nodes.iter().zip(&answers).filter(|(_, answer)| answer.is_err()).map(|(id, _)| *id).collect();
    ProbeReport { nodes: answers.into_iter().flatten().collect(), missing, next }
}
