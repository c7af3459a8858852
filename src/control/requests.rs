//! Requests to other nodes: to the leader of shard 0, to all nodes, and for the report of one node.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use trivet_base::types::{NodeId, Result, ShardId};
use trivet_node::peers::ask::{ASK_TIMEOUT, Question, decode, encode};
use trivet_node::{Node, NodeReport, ReportAsk, ShardReport};

use crate::catalog_writes::conditions::{ConditionalAsk, Conditions};
use crate::catalog_writes::turns;

/// Timeout of a request for a change, on the node that received it from the client. It allows for elections.
pub const CHANGE_TIMEOUT: Duration = Duration::from_secs(20);
/// How long to wait for each node in [`gather`]. A client asks another node after two seconds.
pub const GATHER_TIMEOUT: Duration = Duration::from_millis(1_500);
/// Timeout of a request to a node that was silent lately and may be down.
const SILENT_NODE_TIMEOUT: Duration = Duration::from_millis(300);

/// Sends a request for a change to the leader of shard 0, which may be this node.
pub async fn ask_leader<Q: Question>(node: &Node, question: &Q) -> Result<Q::Answer> {
    if let Some(conditions) = Conditions::current() {
        let body = String::from_utf8_lossy(&encode(question)).into_owned();
        let wrapped = encode(&ConditionalAsk { conditions, kind: Q::KIND.to_owned(), body });
        let answer = turns::send(node, ConditionalAsk::KIND, &wrapped, CHANGE_TIMEOUT).await?;
        return decode(answer.as_bytes());
    }

    decode(turns::send(node, Q::KIND, &encode(question), CHANGE_TIMEOUT).await?.as_bytes())
}

/// Sends a request to all nodes. Returns the responses, and the nodes that gave none.
pub async fn gather<Q: Question>(node: &Node, question: &Q) -> (Vec<Q::Answer>, Vec<NodeId>) {
    let nodes: Vec<NodeId> = node.directory().nodes().map(|row| row.id).collect();
    let peers = node.member().peers();
    let answers = join_all(nodes.iter().map(|&id| peers.ask_for(id, question, GATHER_TIMEOUT))).await;
    let missing = nodes.iter().zip(&answers).filter(|(_, answer)| answer.is_err()).map(|(id, _)| *id).collect();
    (answers.into_iter().flatten().collect(), missing)
}

/// A node's report, if it answers.
pub async fn report_of(node: &Node, id: NodeId) -> Option<NodeReport> {
    node.member().peers().ask(id, &ReportAsk).await.ok()
}

/// The report of a node. A node that was silent lately gets less time to respond.
pub async fn report_within(node: &Node, id: NodeId) -> Option<NodeReport> {
    // Silent nodes are asked too, because they may lead new shards. A node also seems silent if this node has sent
    // it no requests lately.
    let timeout = if node.member().is_alive(id) { ASK_TIMEOUT } else { SILENT_NODE_TIMEOUT };
    node.member().peers().ask_for(id, &ReportAsk, timeout).await.ok()
}

/// The leader of a shard and its report. If several replicas claim to lead, the one with the newest term counts.
pub fn led_by(shard: ShardId, reports: &BTreeMap<NodeId, NodeReport>) -> Option<(NodeId, &ShardReport)> {
    let of_shard = |report: &&NodeReport| report.shards.binary_search_by_key(&shard, |known| known.shard).ok();
    (reports.values())
        .filter_map(|report| Some((report.node, &report.shards[of_shard(&report)?])))
        .filter(|(_, reported)| reported.is_leader())
        .max_by_key(|(_, reported)| reported.term)
}
