//! Copies the samples of the other nodes. The charts of a node that has failed are the ones that an operator needs.

use std::time::Duration;

use futures::future::join_all;
use trivet_base::types::NodeId;
use trivet_node::Node;
use trivet_node::monitor::SamplesAsk;

/// How long to wait for the samples of a node. The charts show a gap until a later request succeeds.
const COPY_TIMEOUT: Duration = Duration::from_secs(1);

/// The result of the last round of requests.
#[derive(Default)]
pub(super) struct SampleCopies {
    /// When the round began, in milliseconds since 1970.
    pub requested_ms: u64,
    /// Whether another node has returned the samples that this node lost when it stopped.
    restored: bool,
}

impl SampleCopies {
    /// Requests the new samples of all other nodes.
    pub async fn renew(&self, node: &Node) -> SampleCopies {
        let requested_ms = node.clock().wall_ms();
        let members: Vec<NodeId> = node.directory().nodes().map(|row| row.id).collect();
        let others: Vec<NodeId> = members.iter().copied().filter(|id| *id != node.id()).collect();

        let newer = |id: &NodeId| copy(node, *id, *id, node.monitor().samples().newest_ms(*id));
        let answered = join_all(others.iter().map(newer)).await;
        let responding: Vec<NodeId> =
            others.into_iter().zip(answered).filter_map(|(id, ok)| ok.then_some(id)).collect();

        // After a restart, one responding node supplies the samples of this node and of the silent ones.
        let mut restored = self.restored;
        if let Some(from) = responding.first().filter(|_| !restored) {
            let lost = members.iter().filter(|id| !responding.contains(id));
            restored = !join_all(lost.map(|of| copy(node, *from, *of, 0))).await.contains(&false);
        }
        SampleCopies { requested_ms, restored }
    }
}

/// Copies the samples that the node `from` has of the node `of`. Returns whether it responded.
async fn copy(node: &Node, from: NodeId, of: NodeId, after_ms: u64) -> bool {
    let answer = node.member().peers().ask_for(from, &SamplesAsk { node: of, after_ms }, COPY_TIMEOUT).await;
    answer.map(|samples| node.monitor().samples().add(of, samples, node.clock().wall_ms())).is_ok()
}
