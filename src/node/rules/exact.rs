//! Counts the calls of small limits exactly, whichever nodes receive them.
//!
//! A hash of the rule and the user or address ranks all nodes. The first two nodes that respond are the *counters* of
//! that limit. A call is admitted if both admit it, one after the other, so the first one orders concurrent calls.
//!
//! The limit holds as long as one of the two has seen all calls of the period. So one node may be down or restart. If
//! both have missed calls, as on the small side of a partition, they admit up to the whole limit again. A call never
//! fails because a node is down.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use quick_cache::unsync::Cache;
use trivet_base::runtime::{Instant, sleep, spawn};
use trivet_base::types::{NodeId, Reason, Result};

use super::tally::{Counted, ExactClaim, Tally};
use crate::membership::Member;
use crate::peers::ask::Question;

/// Number of nodes that count each call.
const COUNTERS: usize = 2;
/// Longest wait for the answer of a node. A client abandons an attempt after a second.
const ANSWER_MAX: Duration = Duration::from_millis(400);
/// Interval between checks whether a skipped node responds again.
const PROBE_EVERY: Duration = Duration::from_secs(1);
/// Longest time for which a node repeats a refusal without asking the counters. This shields them from a flood.
pub(super) const REFUSAL_KEPT_MAX: Duration = Duration::from_secs(1);
/// Maximum number of refusals that a node keeps.
pub(super) const REFUSALS_MAX: usize = 4_096;

/// A request to a counter.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CountAsk {
    /// Decide about this call.
    Take(ExactClaim),
    /// Forget this call.
    Release(ExactClaim),
    /// Only respond.
    Probe,
}

impl Question for CountAsk {
    const KIND: &'static str = "count";
    type Answer = Counted;
}

/// The last refusal of a limit.
#[derive(Clone, Copy)]
struct RecentRefusal {
    claim: ExactClaim,
    at: Instant,
    retry_after: Duration,
    remaining: u32,
}

/// The exact limits of a node.
pub struct ExactLimits {
    member: Arc<Member>,
    tally: Tally,
    /// Each of these nodes has one task that probes it.
    skipped: Mutex<BTreeSet<NodeId>>,
    refusals: Mutex<Cache<u64, RecentRefusal>>,
}

impl ExactLimits {
    /// No call has been counted yet.
    pub fn new(member: Arc<Member>) -> Arc<ExactLimits> {
        let refusals = Mutex::new(Cache::new(REFUSALS_MAX));
        Arc::new(ExactLimits { member, tally: Tally::default(), skipped: Mutex::default(), refusals })
    }

    /// Answers a node, which may be this one.
    pub fn answer(&self, question: CountAsk) -> Counted {
        match question {
            CountAsk::Take(claim) => return self.tally.count(&claim, self.member.clock().now()),
            CountAsk::Release(claim) => self.tally.release(&claim),
            CountAsk::Probe => {}
        }
        Counted::FREE
    }

    /// Decides about a call.
    pub async fn take(self: &Arc<Self>, claim: ExactClaim) -> Counted {
        if let Some(refusal) = self.recent_refusal(&claim) {
            return refusal;
        }

        // The task continues if the caller gives up. Otherwise callers with short deadlines would never find out that a
        // node is silent.
        let decided = spawn(self.clone().ask_counters(claim)).await;
        decided.unwrap_or(Counted { decision: Err(PROBE_EVERY), remaining: 0 })
    }

    fn recent_refusal(&self, claim: &ExactClaim) -> Option<Counted> {
        let refusal = *self.refusals.lock().get(&claim.key)?;
        let age = self.member.clock().now().saturating_duration_since(refusal.at);
        let is_alike = ExactClaim { call: claim.call, ..refusal.claim } == *claim;
        let repeated = || Counted { decision: Err(refusal.retry_after - age), remaining: refusal.remaining };
        (is_alike && age < refusal.retry_after.min(REFUSAL_KEPT_MAX)).then(repeated)
    }

    async fn ask_counters(self: Arc<Self>, claim: ExactClaim) -> Counted {
        let mut admitted = Vec::new();
        let mut all = Counted::FREE;
        let nodes = ranked(claim.key, self.member.directory().nodes().map(|row| row.id));
        for node in nodes {
            match self.ask(node, CountAsk::Take(claim)).await {
                None => {}
                Some(counted @ Counted { decision: Ok(_), .. }) => {
                    admitted.push(node);
                    all = all.and(counted);
                }
                Some(counted @ Counted { decision: Err(retry_after), remaining }) => {
                    // The call will not run, so it must not use up the limit on the nodes that have admitted it.
                    for node in admitted {
                        self.ask(node, CountAsk::Release(claim)).await;
                    }
                    let refusal = RecentRefusal { claim, at: self.member.clock().now(), retry_after, remaining };
                    self.refusals.lock().insert(claim.key, refusal);
                    return counted;
                }
            }

            if admitted.len() == COUNTERS {
                break;
            }
        }
        all
    }

    /// The answer of a node. `None` if the node is skipped.
    async fn ask(self: &Arc<Self>, node: NodeId, question: CountAsk) -> Option<Counted> {
        if node == self.member.id() {
            return Some(self.answer(question));
        }
        if self.skipped.lock().contains(&node) {
            return None;
        }

        // The kept connection can be older than the node's last start. At worst, the repeat counts a call twice.
        let answer = match self.send(node, question).await {
            Err(error) if error.reason == Reason::NotReady => self.send(node, question).await,
            answer => answer,
        };
        if answer.is_err() && self.skipped.lock().insert(node) {
            let limits = self.clone();
            spawn(async move { limits.member.life().run_until_stopping(limits.probe(node)).await });
        }
        answer.ok()
    }

    async fn send(&self, node: NodeId, question: CountAsk) -> Result<Counted> {
        self.member.peers().ask_often(node, &question, ANSWER_MAX).await
    }

    /// Skips a node until it responds or leaves the cluster.
    async fn probe(&self, node: NodeId) {
        while self.member.directory().node(node).is_some() && self.send(node, CountAsk::Probe).await.is_err() {
            sleep(PROBE_EVERY).await;
        }
        self.skipped.lock().remove(&node);
    }
}

/// The nodes in the order in which they count the calls of a limit (rendezvous hashing). A node that joins or leaves
/// does not change the order of the others.
fn ranked(key: u64, nodes: impl Iterator<Item = NodeId>) -> Vec<NodeId> {
    let mut nodes: Vec<NodeId> = nodes.collect();
    nodes.sort_by_cached_key(|node| super::hash_of(&(key, node.0)));
    nodes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limits_are_spread_over_the_nodes_and_a_new_node_replaces_at_most_one_counter() {
        let mut first = [0; 3];
        for key in 0..3_000 {
            let three = ranked(key, (0..3).map(NodeId));
            let four = ranked(key, (0..4).rev().map(NodeId));
            first[three[0].0 as usize] += 1;
            assert!(four[..COUNTERS].contains(&three[0]), "{three:?} and {four:?}");
        }
        assert!(first.iter().all(|limits| (850..1_150).contains(limits)), "{first:?}");
    }
}
