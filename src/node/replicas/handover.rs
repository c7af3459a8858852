//! Transfers leaderships to other nodes: one on request, all of them before the node stops or while it is unfit to
//! lead.
//!
//! A node that is about to stop notifies the others first, and learns from their responses which of them are stopping
//! too. No leadership is transferred to those nodes, so nodes that stop at the same time do not pass leaderships around
//! among themselves. If no node can take a leadership, this node keeps it until it stops.
//!
//! After a restart, the replicas of a node lag for a moment. If the next node stopped in that moment, its shards would
//! have no majority that is up to date, and writes would wait. So a stopping node first waits until its shards have
//! such a majority without it, if running nodes can provide one soon.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::StreamExt;
use futures::future::join_all;
use tokio::sync::watch;
use trivet_base::runtime::{Instant, sleep};
use trivet_base::types::{Error, LeaderPriority, NodeId, Reason, ReplicaId, Result, ShardId};
use trivet_raft::{Status, TransferError};

use super::vitals::PeerVitals;
use crate::membership::{Member, MemberClocks};
use crate::peers::ask::Question;

/// How long an orderly stop waits for other nodes to take the leaderships.
const HANDOVER_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of transfers in flight at the same time. The limit exists because their elections compete for the
/// same few disks. A shard whose transfer has to wait keeps serving.
const HANDOVERS_AT_ONCE_MAX: usize = 16;
/// Pause between two rounds of transfers while this node still leads shards.
const HANDOVER_WAIT: Duration = Duration::from_millis(50);
/// Maximum number of transfers of one shard during a stop. Another node may transfer the leadership back.
const HANDOVERS_PER_SHARD_MAX: u32 = 3;
/// How long an orderly stop waits for lagging replicas on other nodes.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(10);
/// Interval at which a stopping node checks the lagging replicas on other nodes.
const CATCH_UP_STEP: Duration = Duration::from_millis(100);
/// A replica that lacks at most this many log entries counts as up to date. It receives them in a few milliseconds.
const CAUGHT_UP_ENTRIES: u64 = 256;
/// The priority of a voter counts only if it lacks at most this many entries, because a transfer to it must succeed.
/// This is more than the batch that a deferred follower lacks, and less than the lag that a transfer allows.
const PRIORITY_LAG_MAX: u64 = 16;
/// Timeout of the notification that this node stops.
const NOTIFY_TIMEOUT: Duration = Duration::from_millis(250);
/// How long after its notification a node counts as stopping, unless it starts again earlier.
const LEAVING_MAX: Duration = Duration::from_secs(30);

/// Notifies a node that the sender is stopping. The answer is whether the receiver is stopping too.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct StoppingAsk(NodeId);

impl From<NodeId> for StoppingAsk {
    fn from(sender: NodeId) -> StoppingAsk {
        StoppingAsk(sender)
    }
}

impl Question for StoppingAsk {
    const KIND: &'static str = "stopping";
    type Answer = bool;
}

/// Asks a node how many of the shards that it leads would lose their majority for a moment if the sender stopped now,
/// because other replicas are catching up.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct NeededAsk(NodeId);

impl Question for NeededAsk {
    const KIND: &'static str = "needed";
    type Answer = u32;
}

/// Tells the leader of a shard to transfer its leadership.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct TransferAsk {
    /// A shard that the receiver leads.
    pub shard: ShardId,
    /// The node that is to lead.
    #[serde(rename = "argument")]
    pub to: NodeId,
}

impl Question for TransferAsk {
    const KIND: &'static str = "transfer";
    type Answer = ();
}

/// The other nodes that are stopping, each with the time of its notification.
#[derive(Debug)]
struct StoppingNodes(watch::Sender<BTreeMap<NodeId, Instant>>);

impl Default for StoppingNodes {
    fn default() -> StoppingNodes {
        StoppingNodes(watch::Sender::new(BTreeMap::new()))
    }
}

impl StoppingNodes {
    fn note(&self, node: NodeId, now: Instant) {
        self.0.send_modify(|leaving| {
            leaving.insert(node, now);
        });
    }

    /// Forgets that a node is stopping, because it has started again.
    fn forget(&self, node: NodeId) {
        self.0.send_if_modified(|leaving| leaving.remove(&node).is_some());
    }

    fn has(&self, node: NodeId, now: Instant) -> bool {
        self.0.borrow().get(&node).is_some_and(|since| now.saturating_duration_since(*since) < LEAVING_MAX)
    }
}

/// Transfers the leaderships of this node.
pub struct Handover {
    member: Arc<Member>,
    clocks: Arc<MemberClocks>,
    leaving: StoppingNodes,
    /// Whether this node has a replica that is known to be damaged.
    pub(super) damaged: AtomicBool,
    pub(super) vitals: PeerVitals,
}

impl Handover {
    /// Creates a `Handover` that knows of no stopping node yet.
    pub fn new(member: Arc<Member>, clocks: Arc<MemberClocks>) -> Handover {
        let (leaving, vitals) = Default::default();
        Handover { member, clocks, leaving, damaged: AtomicBool::new(false), vitals }
    }

    /// Records that another node is stopping; returns whether this one is stopping too.
    pub fn note_leaving(&self, StoppingAsk(node): StoppingAsk) -> bool {
        self.leaving.note(node, self.member.clock().now());
        self.member.life().is_stopping()
    }

    /// Forgets that a node is stopping, because it has started again.
    pub fn note_start(&self, node: NodeId) {
        self.leaving.forget(node);
    }

    /// Refuses a transfer that the target would undo because of an evacuation or the preferred zone.
    pub fn check_priority(&self, from: NodeId, to: NodeId) -> Result<()> {
        let directory = self.member.directory();
        if directory.zones().is_empty() || (from == self.member.id() && self.damaged.load(Ordering::Relaxed)) {
            return Ok(());
        }

        let now_ms = self.member.clock().wall_ms();
        let state = match directory.leader_priority(to, now_ms) {
            priority if priority >= directory.leader_priority(from, now_ms) => return Ok(()),
            LeaderPriority::Evacuated => "is evacuated",
            LeaderPriority::Draining => "drains",
            LeaderPriority::Normal | LeaderPriority::Preferred => "is outside the preferred zone",
        };
        Err(Error::invalid(format!(
            "node {} {state}, so it would transfer the leadership away again: choose another node (`trivet zone list`)",
            to.0
        )))
    }

    /// Answers a [`TransferAsk`]: transfers the leadership of a shard led here to its voter on the requested node.
    pub async fn transfer(&self, TransferAsk { shard, to }: TransferAsk) -> Result<()> {
        let hosted = self.member.hosted(shard)?;
        let status = hosted.group().status();
        if !status.is_leader() {
            return Err(Error::new(Reason::NotLeader, format!("{} does not lead {shard}", self.member.id()))
                .with_leader(status.leader.map(|(_, node)| node)));
        }
        if to == self.member.id() {
            return Ok(());
        }

        // Refuse a target that would give the leadership away again: each transfer costs an election.
        self.check_priority(self.member.id(), to)?;
        if self.clocks.is_wrong_on(to) {
            return Err(Error::new(
                Reason::Conflict,
                format!(
                    "the clock of {to} is wrong, so it would transfer the leadership away again: correct its clock first"
                ),
            ));
        }
        if self.vitals.gives_way(to, self.member.clock().now()) {
            let text = format!(
                "{to} has had a slow disk or a broken link, so it would transfer the leadership away again: choose another node"
            );
            return Err(Error::new(Reason::Conflict, text));
        }

        let target = status.voters.iter().find(|&(_, &node)| node == to).map(|(&replica, _)| replica);
        let target = target.ok_or_else(|| {
            Error::new(Reason::InvalidRequest, format!("{to} hosts no voter of {shard}; choose a node that does"))
        })?;
        if self.leaving.has(to, self.member.clock().now()) {
            return Err(Error::new(Reason::Conflict, format!("{to} is stopping; choose another node")));
        }
        if self.member.is_damaged_on(to, hosted.group().shard()).await {
            return Err(Error::new(Reason::Conflict, format!("the replica on {to} is damaged; choose another node")));
        }

        hosted.group().transfer_leader(target).await.map_err(|error| Error::new(Reason::Conflict, error.to_string()))
    }

    /// Transfers all leaderships before a stop, while the node keeps serving. A shard whose leadership could not be
    /// transferred before the timeout elects a new leader after the stop.
    pub async fn hand_over(&self) {
        self.notify_of_stop().await;
        // During this wait, the node still does all its work, such as the maintenance of views.
        self.wait_for_majorities().await;
        self.member.life().begin_to_stop();

        let deadline = self.member.clock().now() + HANDOVER_TIMEOUT;
        let mut handed: HashMap<ShardId, u32> = HashMap::new();
        loop {
            let passed =
                self.pass_on(|shard, _| handed.get(&shard).is_none_or(|&times| times < HANDOVERS_PER_SHARD_MAX));
            let passed = passed.await;
            if passed.is_empty() || self.member.clock().now() >= deadline {
                return;
            }

            let taken = passed.into_iter().filter(|(_, taken)| *taken);
            taken.for_each(|(shard, _)| *handed.entry(shard).or_default() += 1);
            sleep(HANDOVER_WAIT).await;
        }
    }

    /// Answers a [`NeededAsk`].
    pub fn needed(&self, NeededAsk(node): NeededAsk) -> u32 {
        let now = self.member.clock().now();
        let gone = |other: NodeId| other == node || self.leaving.has(other, now);
        let present = |other: NodeId| other == self.member.id() || self.member.peers().is_alive(other);
        let replicas = self.member.replicas().groups();
        let statuses = replicas.iter().map(|shard| shard.group().status()).filter(Status::is_leader);
        statuses.filter(|status| needs_for_majority(status, node, gone, present)).count() as u32
    }

    /// Waits until no shard needs this node any more, but only for a short time.
    async fn wait_for_majorities(&self) {
        let deadline = self.member.clock().now() + CATCH_UP_TIMEOUT;
        let question = NeededAsk(self.member.id());
        let peers = self.member.peers();
        let mut is_logged = false;
        while self.member.clock().now() < deadline {
            let others = peers.known().into_iter().filter(|&node| node != self.member.id() && peers.is_alive(node));
            let requests =
                others.map(|node| async move { peers.ask_for(node, &question, NOTIFY_TIMEOUT).await.unwrap_or(0) });
            let needed = self.needed(question) + join_all(requests).await.into_iter().sum::<u32>();
            if needed == 0 {
                return;
            }

            if !std::mem::replace(&mut is_logged, true) {
                tracing::info!(shards = needed, "waiting with the stop until other replicas have caught up");
            }
            sleep(CATCH_UP_STEP).await;
        }
    }

    /// Notifies the other nodes that this one stops, and learns which of them are stopping too.
    async fn notify_of_stop(&self) {
        let others: Vec<NodeId> =
            self.member.peers().known().into_iter().filter(|&node| node != self.member.id()).collect();
        let question = StoppingAsk::from(self.member.id());
        let peers = self.member.peers();
        let requests = others.iter().map(|&node| peers.ask_for(node, &question, NOTIFY_TIMEOUT));
        for (&node, answer) in others.iter().zip(join_all(requests).await) {
            if answer == Ok(true) {
                self.leaving.note(node, self.member.clock().now());
            }
        }
    }

    /// Tries once to transfer each leadership to a live voter on a node that `may` accepts. Returns each shard that has
    /// such a voter, and whether its transfer succeeded.
    pub async fn pass_on(&self, may: impl Fn(ShardId, NodeId) -> bool) -> Vec<(ShardId, bool)> {
        let mut transfers = Vec::new();
        let directory = self.member.directory();
        let now_ms = self.member.clock().wall_ms();
        let now = self.member.clock().now();
        for shard in self.member.replicas().groups() {
            let status = shard.group().status();
            if !status.is_leader() {
                continue;
            }

            // The up-to-date voter with the highest priority, or else the one whose log is closest to the leader's.
            // A voter that gives way comes last.
            let best = (status.matched.iter())
                .filter(|&(replica, _)| *replica != status.replica)
                .filter_map(|(replica, matched)| {
                    let node = *status.voters.get(replica)?;
                    let can =
                        self.member.peers().is_alive(node) && !self.leaving.has(node, now) && may(shard.id(), node);
                    let matched = matched.unwrap_or(0);
                    let is_up_to_date = matched + PRIORITY_LAG_MAX >= status.last_log;
                    let priority = is_up_to_date.then(|| directory.leader_priority(node, now_ms));
                    let keeps_it = !self.vitals.gives_way(node, now);
                    can.then_some(((keeps_it, priority, matched), *replica, node))
                })
                .max();
            let Some((_, target, node)) = best else { continue };

            let mut leaving = self.leaving.0.subscribe();
            transfers.push(async move {
                let taken = tokio::select! {
                    taken = shard.group().transfer_leader(target) => taken,
                    // The target has started to stop and will not take the leadership.
                    _ = leaving.wait_for(|leaving| leaving.get(&node).is_some_and(|&since| since >= now)) => {
                        Err(TransferError::NotTaken)
                    }
                };
                if let Err(error) = &taken {
                    tracing::debug!(shard = %shard.id(), %error, "leadership not transferred yet");
                }
                (shard.id(), taken.is_ok())
            });
        }

        futures::stream::iter(transfers).buffer_unordered(HANDOVERS_AT_ONCE_MAX).collect().await
    }
}

/// Whether a shard would have no up-to-date majority without `node`, but will have one soon: enough voters run on nodes
/// that are `present` and not `gone`, and some of these voters are still catching up. `status` is that of the leader.
fn needs_for_majority(
    status: &Status,
    node: NodeId,
    gone: impl Fn(NodeId) -> bool,
    present: impl Fn(NodeId) -> bool,
) -> bool {
    if !status.voters.values().any(|&voter| voter == node) {
        return false;
    }

    let majority = status.voters.len() / 2 + 1;
    let running = status.voters.iter().filter(|&(_, &voter)| !gone(voter) && present(voter));
    let up_to_date = |replica: &ReplicaId| {
        let matched = status.matched.get(replica).copied().flatten();
        let is_close = matched >= status.purged && matched.unwrap_or(0) + CAUGHT_UP_ENTRIES >= status.last_log;
        *replica == status.replica || is_close
    };
    let ready = running.clone().filter(|&(replica, _)| up_to_date(replica)).count();
    ready < majority && running.count() >= majority
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;
    use trivet_raft::GroupRole;

    use super::*;

    #[test]
    fn a_stopping_node_is_needed_only_while_a_running_replica_catches_up() {
        let voters = (1..=3).map(|id| (ReplicaId(id), NodeId(id))).collect();
        let status = |matched: u64| Status {
            replica: ReplicaId(1),
            term: 1,
            leader: Some((ReplicaId(1), NodeId(1))),
            part: GroupRole::Leader,
            last_log: 10_000,
            committed: 10_000,
            applied: 10_000,
            snapshot: None,
            purged: None,
            voters: BTreeMap::clone(&voters),
            learners: BTreeMap::new(),
            members_at: 0,
            joint: false,
            matched: BTreeMap::from([(ReplicaId(2), Some(10_000)), (ReplicaId(3), Some(matched))]),
            failure: None,
        };
        let stops = |status: &Status, node: u64, down: &[u64]| {
            needs_for_majority(status, NodeId(node), |other| other == NodeId(node), |other| !down.contains(&other.0))
        };
        assert!(stops(&status(20), 2, &[]), "replica 3 is catching up");
        assert!(!stops(&status(9_900), 2, &[]), "it has caught up");
        assert!(stops(&Status { purged: Some(9_950), ..status(9_900) }, 2, &[]), "it needs a snapshot");
        assert!(!stops(&status(20), 3, &[]), "the others are a majority");
        assert!(!stops(&status(20), 2, &[3]), "waiting does not help while node 3 is down");
        assert!(!stops(&status(20), 4, &[]), "it has no vote");
    }

    #[test]
    fn a_node_counts_as_stopping_until_it_restarts_or_30_s_have_passed() {
        let now = Clock::system().now();
        let leaving = StoppingNodes::default();
        leaving.note(NodeId(2), now);
        leaving.note(NodeId(3), now);
        leaving.forget(NodeId(3));
        assert!(leaving.has(NodeId(2), now) && !leaving.has(NodeId(3), now));
        assert!(!leaving.has(NodeId(2), now + LEAVING_MAX));
    }
}
