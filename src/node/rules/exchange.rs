//! Compares the counts of the nodes for limits that one node alone could exhaust.
//!
//! When a node receives more calls than its equal part of a limit, it sends its counts to all other nodes, at most ten
//! times a second, and they answer with theirs. From all counts, each node calculates its part of the limit
//! ([`part`](trivet_base::limits::part)).
//!
//! A node that reaches a majority divides the limit with the nodes that it reaches. Any other node uses its equal part,
//! so during a partition, all nodes together execute less than twice the limit.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use trivet_base::runtime::sleep;
use trivet_base::types::{Error, NodeId, Reason};

use super::Rules;
use super::quotas::{Demand, Quota};
use crate::peers::ask::Question;

/// Shortest interval between two comparisons.
const INTERVAL: Duration = Duration::from_millis(100);
/// Longest wait for the answer of a node.
const ANSWER_MAX: Duration = Duration::from_millis(200);

/// Sends the counts of a node to another one.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct DemandAsk {
    node: NodeId,
    demands: Vec<(Quota, Demand)>,
}

impl Question for DemandAsk {
    const KIND: &'static str = "demand";
    /// The counts of the receiver, in the same order.
    type Answer = Vec<Demand>;
}

impl Rules {
    /// Answers another node.
    pub fn answer_demand(&self, question: &DemandAsk) -> Vec<Demand> {
        self.counters.quotas.compare(question.node, &question.demands, self.member.clock().now())
    }
}

/// Compares counts whenever that is necessary.
pub async fn run(rules: Arc<Rules>) {
    loop {
        rules.counters.quotas.changed.notified().await;
        let demands = rules.counters.quotas.demands(rules.member.clock().now());
        if !demands.is_empty() {
            compare(&rules, demands).await;
            sleep(INTERVAL).await;
        }
    }
}

async fn compare(rules: &Rules, demands: Vec<(Quota, Demand)>) {
    let member = &rules.member;
    let others: Vec<NodeId> = member.directory().nodes().map(|row| row.id).filter(|id| *id != member.id()).collect();
    let question = DemandAsk { node: member.id(), demands };

    // The answers show which nodes this one reaches, so it asks the silent ones too.
    let asked = others.iter().map(|node| async {
        let answer = member.peers().ask_often(*node, &question, ANSWER_MAX).await;
        (*node, answer)
    });
    let answers = join_all(asked).await;

    // A node that refuses the request is reachable too.
    let is_silence = |error: &Error| matches!(error.reason, Reason::NotReady | Reason::DeadlineExceeded);
    let reached = answers.iter().filter(|(_, answer)| !answer.as_ref().is_err_and(is_silence)).count();
    rules.counters.quotas.set_isolated(2 * (reached + 1) <= others.len() + 1);

    let now = member.clock().now();
    for (node, answer) in answers {
        let Ok(counts) = answer else { continue };
        let counts: Vec<_> = question.demands.iter().map(|(quota, _)| *quota).zip(counts).collect();
        rules.counters.quotas.compare(node, &counts, now);
    }
}
