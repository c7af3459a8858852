//! Finds the leader of a shard, and sends it a request.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use serde::de::DeserializeOwned;
use trivet_base::runtime::{Instant, sleep, timeout_at};
use trivet_base::types::{Error, NodeId, Reason, Result, ShardDescriptor, ShardId, Timestamp};
use trivet_shard::Shard;

use super::member::Member;
use crate::peers::ask::{self, ASK_TIMEOUT, Question};

/// Wait between two attempts to reach the leader of shard 0.
const RETRY_WAIT: Duration = Duration::from_millis(50);
/// Timeout of a request to a shard whose majority seems to be down.
const DOWN_SHARD_TIMEOUT: Duration = Duration::from_millis(500);

/// Requests the newest revision of the catalog, confirmed by the leader of shard 0.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct RevisionAsk;

impl Question for RevisionAsk {
    const KIND: &'static str = "revision";
    type Answer = Timestamp;
}

impl Member {
    /// The local replica of shard 0.
    pub fn system_shard(&self) -> Result<Arc<Shard>> {
        self.replicas().get(ShardId::SYSTEM).ok_or_else(|| {
            Error::new(Reason::NotReady, "this node is not a member of a cluster yet; try again in a moment")
        })
    }

    /// The local replica of a shard. `None` if there is none, or if its epoch is older than the catalog's.
    ///
    /// A replica with an older epoch refuses all requests and may name the wrong leader. It can lag for a long time,
    /// for example while its disk is full.
    pub fn current_replica(&self, shard: &ShardDescriptor) -> Option<Arc<Shard>> {
        self.replicas().get(shard.id).filter(|replica| replica.epoch() >= shard.epoch)
    }

    /// The leader that the local replica of a shard knows. Without a replica: the last one that has answered, if it is
    /// alive.
    pub(crate) fn likely_leader(&self, shard: &ShardDescriptor) -> Option<NodeId> {
        match self.current_replica(shard) {
            Some(replica) => replica.leader().map(|(_, node)| node),
            None => self.leader_hints.get(shard).filter(|&node| node != self.id() && self.is_alive(node)),
        }
    }

    /// The node that leads shard 0, as far as this node knows.
    pub fn system_leader(&self) -> Option<NodeId> {
        self.replicas().get(ShardId::SYSTEM).and_then(|shard| shard.leader()).map(|(_, node)| node)
    }

    /// Whether this node leads shard 0.
    pub fn leads_system(&self) -> bool {
        self.replicas().get(ShardId::SYSTEM).is_some_and(|shard| shard.is_leader())
    }

    /// The newest revision of the catalog, confirmed by shard 0's leader.
    pub async fn newest_revision(&self) -> Result<Timestamp> {
        self.ask_system_leader(&RevisionAsk).await
    }

    /// Waits until the catalog cache contains every change acknowledged before the call. Only then does a missing table
    /// prove that the table does not exist.
    pub async fn catch_up_with_catalog(&self, deadline: Instant) -> Result<()> {
        let caught_up = timeout_at(deadline, async {
            let revision = self.newest_revision().await?;
            self.wait_for_revision(revision).await;
            Ok(())
        });
        let late = || Err(Error::new(Reason::DeadlineExceeded, "the catalog could not be read in time"));
        caught_up.await.unwrap_or_else(late)
    }

    /// Handles a [`RevisionAsk`] on the leader of shard 0: returns the newest revision of the catalog.
    pub async fn confirmed_revision(&self, deadline: Instant) -> Result<Timestamp> {
        let system = self.system_shard()?;
        system.confirm(deadline).await?;
        Ok(system.state().last_timestamp)
    }

    /// Sends a request to the leader of a shard. Tries the leader that this node knows, then the nodes in the
    /// descriptor. If one of them names another leader, that node is tried next, even if the descriptor does not list
    /// it. All replicas would agree with `CONFLICT` or `HISTORY_TRIMMED`, so these end the search. After any other
    /// error, the next node is tried. If all fail, the last error is returned.
    pub async fn ask_shard_leader<Q: Question>(&self, shard: &ShardDescriptor, question: &Q) -> Result<Q::Answer> {
        self.ask_shard_leader_encoded(shard, Q::KIND, ask::encode(question)).await
    }

    /// Like [`Member::ask_shard_leader`], with an encoded request.
    pub async fn ask_shard_leader_encoded<A: DeserializeOwned>(
        &self,
        shard: &ShardDescriptor,
        kind: &str,
        question: Bytes,
    ) -> Result<A> {
        self.ask_shard_leader_for(shard, kind, question, ASK_TIMEOUT).await
    }

    /// Like [`Member::ask_shard_leader_encoded`], with a timeout for each attempt.
    pub(crate) async fn ask_shard_leader_for<A: DeserializeOwned>(
        &self,
        shard: &ShardDescriptor,
        kind: &str,
        question: Bytes,
        timeout: Duration,
    ) -> Result<A> {
        let mut last = self.no_leader(shard);
        let mut left: Vec<NodeId> = shard.replicas.iter().map(|replica| replica.node).collect();
        // The last node is asked first, and a silent one would take the whole timeout.
        left.sort_by_key(|&node| self.is_alive(node));

        let mut asked = BTreeSet::new();
        let mut hint = self.likely_leader(shard);
        // The loop ends, because each node is asked at most once.
        while let Some(next) = hint.take().or_else(|| left.pop()) {
            if !asked.insert(next) {
                continue;
            }
            match self.peers().ask_encoded(next, kind, question.clone(), timeout).await {
                Ok(answer) => {
                    self.leader_hints.note(shard, next);
                    return Ok(answer);
                }
                Err(error) if matches!(error.reason, Reason::Conflict | Reason::HistoryTrimmed) => return Err(error),
                Err(error) => {
                    hint = error.leader;
                    last = error;
                }
            }
        }

        Err(self.explain_outage(last, shard, &Vec::from_iter(asked)))
    }

    /// Awaits a request to a shard, but not for long while this node hears from no majority of its voters. So work for
    /// many shards does not wait for the timeouts of one. The request is still sent, because the leader may answer.
    pub(crate) async fn unless_down<T>(
        &self,
        shard: &ShardDescriptor,
        request: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        let mut request = std::pin::pin!(request);
        // The loop ends with the request, which has its own timeouts.
        loop {
            if let Some(answer) = timeout_at(self.clock().now() + DOWN_SHARD_TIMEOUT, request.as_mut()).await {
                return answer;
            }
            if self.seems_down(shard) {
                return Err(self.no_leader(shard));
            }
        }
    }

    /// Whether no majority of a shard's voters is alive, as far as this node knows.
    #[doc(hidden)]
    pub fn seems_down(&self, shard: &ShardDescriptor) -> bool {
        let alive = shard.voter_nodes().filter(|&node| node == self.id() || self.is_alive(node)).count();
        2 * alive <= shard.voter_nodes().count()
    }

    /// Sends a request to the leader of shard 0. If the leader changes, retries with the new one until a timeout.
    pub async fn ask_system_leader<Q: Question>(&self, question: &Q) -> Result<Q::Answer> {
        self.ask_system_leader_for(question, ASK_TIMEOUT).await
    }

    /// Like [`Member::ask_system_leader`], with a timeout for each attempt.
    pub async fn ask_system_leader_for<Q: Question>(&self, question: &Q, timeout: Duration) -> Result<Q::Answer> {
        self.ask_system_leader_noting(question, timeout, |_| ()).await
    }

    /// Like [`Member::ask_system_leader_for`], and passes the error of each attempt to `note_failure`.
    pub async fn ask_system_leader_noting<Q: Question>(
        &self,
        question: &Q,
        timeout: Duration,
        mut note_failure: impl FnMut(&Error) + Send,
    ) -> Result<Q::Answer> {
        let deadline = self.clock().now() + timeout.max(2 * ASK_TIMEOUT);
        let mut last = Error::new(Reason::NoQuorum, "the catalog has no leader right now; try again in a moment");
        let mut hint = None;
        let mut others = self.peers().known().into_iter().filter(|&node| node != self.id()).cycle();

        while self.clock().now() < deadline {
            // If this node's replica of shard 0 was removed from the group, it receives no messages and knows no new
            // leader. In that case any other node can name the leader.
            let known = hint.take().or_else(|| self.system_leader());
            if let Some(leader) = known.or_else(|| others.next()) {
                match self.peers().ask_for(leader, question, timeout).await.inspect_err(&mut note_failure) {
                    Ok(answer) => return Ok(answer),
                    Err(error) if known.is_none() || matches!(error.reason, Reason::NotLeader | Reason::NotReady) => {
                        hint = error.leader.filter(|&node| node != leader);
                        last = error;
                    }
                    Err(error) => {
                        last = error;
                        break;
                    }
                }
            }
            sleep(RETRY_WAIT).await;
        }

        Err(self.explain_catalog_outage(last))
    }
}
