//! Sends a canary to the leader of a Raft group, and answers the canaries that reach this node.
//!
//! A canary retries like a client's call. So an election shows as latency, and only an outage that outlasts a client's
//! deadline shows as a failure.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use trivet_base::catalog::Directory;
use trivet_base::runtime::{Backoff, Instant, Live, sleep};
use trivet_base::types::{NodeId, Rank, Reason, Result, ShardDescriptor, ShardId};
use trivet_wire::admin::{NodeProbes, Probe};

use crate::membership::Member;
use crate::peers::ask::Question;
use crate::replicas::Fitness;
use crate::router::{Context, Routing};

/// A canary fails after this time, which is the default deadline of a client's call.
pub const CANARY_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of groups that one request probes.
pub const PROBED_GROUPS_MAX: usize = 32;
/// Timeout of one attempt: a node that hangs must not use up the whole deadline.
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(1_500);
/// First and longest wait between two attempts.
const RETRY_WAIT_FIRST: Duration = Duration::from_millis(2);
const RETRY_WAIT_MAX: Duration = Duration::from_millis(250);

/// Asks the leader of a group to confirm a read, or to commit an empty entry.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub(crate) struct CanaryAsk {
    group: ShardId,
    write: bool,
}

impl Question for CanaryAsk {
    const KIND: &'static str = "canary";
    type Answer = ();
}

/// Asks a node to probe the listed shards now, and to return its counts of client calls.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct ProbeAsk(pub Vec<ShardId>);

impl Question for ProbeAsk {
    const KIND: &'static str = "probe";
    type Answer = NodeProbes;
}

/// The groups that canaries visit, by id, from `first` on. A carrier stands for all its guests.
pub fn groups_from(directory: &Directory, first: ShardId) -> impl Iterator<Item = &Arc<ShardDescriptor>> {
    directory.groups().filter(move |group| group.id >= first && group_of(directory, group.id).is_some())
}

/// The group that serves a shard now. `None` if the shard is gone, or its table serves no requests.
fn group_of(directory: &Directory, shard: ShardId) -> Option<&Arc<ShardDescriptor>> {
    let row = directory.serving(shard).or_else(|| directory.shard(shard).filter(|row| row.is_carrier()))?;
    row.carrier.map_or(Some(row), |carrier| directory.shard(carrier))
}

/// The canaries of this node.
pub struct Canaries {
    pub(super) member: Arc<Member>,
    routing: Arc<Routing>,
    fitness: Arc<Fitness>,
    /// The interval of the rotation; zero while it is off.
    pub(super) interval: Live<Duration>,
}

impl Canaries {
    /// The node answers canaries at once, but sends none in the background before [`Canaries::start`].
    pub(crate) fn new(member: Arc<Member>, routing: Arc<Routing>, fitness: Arc<Fitness>) -> Canaries {
        Canaries { member, routing, fitness, interval: Live::default() }
    }

    /// Sends a read and a write to each group, all at the same time. A group has no results if it has ended meanwhile,
    /// or if its leader runs a release without canaries.
    pub(crate) async fn probe(&self, groups: &[ShardId]) -> Vec<Probe> {
        let mut sent = Vec::new();
        for &group in groups.iter().take(PROBED_GROUPS_MAX) {
            sent.extend([false, true].map(|write| self.send(CanaryAsk { group, write })));
        }
        join_all(sent).await.into_iter().flatten().collect()
    }

    async fn send(&self, CanaryAsk { group, write }: CanaryAsk) -> Option<Probe> {
        let clock = self.member.clock();
        let began = clock.now();
        let context = Context::new(began + CANARY_TIMEOUT, Rank::TOP);

        let mut hint = None;
        let mut failed = None;
        let mut backoff = Backoff::new(RETRY_WAIT_FIRST, RETRY_WAIT_MAX);
        let failure = loop {
            // The shard may have joined a carrier since the last attempt.
            let current = group_of(&self.member.directory(), group)?.clone();
            let leader = self.routing.leader_of(&current, hint, failed, &context);
            let answer = match leader {
                Some(node) => self.attempt(node, CanaryAsk { group: current.id, write }, context.deadline).await,
                None => Err(self.member.no_leader(&current)),
            };

            let Err(error) = answer else { break None };

            // The leader runs a release without canaries, which is no outage.
            if error.reason == Reason::InvalidRequest {
                return None;
            }

            let wait = backoff.next();
            if clock.now() + wait >= context.deadline {
                break Some(error.reason.as_str().to_owned());
            }

            hint = error.leader.filter(|&node| node != self.member.id());
            failed = leader;
            sleep(wait).await;
        };

        let took_us = u64::try_from((clock.now() - began).as_micros()).unwrap_or(u64::MAX);
        Some(Probe { group, write, took_us, failure })
    }

    async fn attempt(&self, node: NodeId, canary: CanaryAsk, deadline: Instant) -> Result<()> {
        if node == self.member.id() {
            return self.answer(canary, deadline).await;
        }
        let timeout = ATTEMPT_TIMEOUT.min(deadline.saturating_duration_since(self.member.clock().now()));
        self.member.peers().ask_often(node, &canary, timeout).await
    }

    /// Answers a canary on the leader of its group. A full or stalled disk refuses it like a client's write.
    pub(crate) async fn answer(&self, canary: CanaryAsk, deadline: Instant) -> Result<()> {
        let shard = self.member.hosted(canary.group)?;
        if !canary.write {
            return shard.confirm(deadline).await;
        }

        self.fitness.refuse_write(&shard)?;
        shard.commit_empty(deadline).await
    }
}
