//! Campaigns early when the process of a leader's node has ended, without waiting for the election timeout.
//!
//! Usually a voter campaigns only when it has received no heartbeat for the length of the election timeout, because
//! silence can have many causes. But other nodes can see that a process has ended: its machine closes the connections
//! and refuses new ones. A process that starts again also announces this start (`lineage`). So this module probes a
//! node as soon as a connection to it breaks. If the node refuses connections or announces a new start, other voters
//! campaign at once for all shards that the node led, or may have been about to lead.
//!
//! The voters of a shard campaign one after the other, the one with the lowest id first. A later voter campaigns only
//! if it has not voted for an earlier one by then ([`Group::take_over`](trivet_raft::Group::take_over)), and it votes
//! only for candidates whose log is at least as long as its own. If several voters still campaign at the same time,
//! they campaign again after random pauses.
//!
//! In a busy group, the first candidate may lack the last entries. A voter with a longer log refuses it, and campaigns at
//! once. The first candidate then gives up, because another campaign would only depose the winner.
//!
//! If the node is in fact still running, this costs one election and nothing else. The votes of a majority still decide
//! what is committed and which replica leads, and linearizable reads ask a majority each time. [`TakeoverLimit`] limits
//! how often a node can be considered gone, and only a few elections run at the same time.
//!
//! Out of scope: a machine that has lost power, a network partition and a paused process. They neither refuse
//! connections nor announce a new start, so the voters wait for the election timeout.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::future::join_all;
use futures::stream::FuturesUnordered;
use tokio::sync::mpsc;
use trivet_base::runtime::{Instant, random_u64, sleep, spawn, timeout, timeout_at};
use trivet_base::types::{NodeId, ReplicaId};
use trivet_raft::{GroupRole, Status};
use trivet_shard::Shard;
use trivet_wire::Channel;
use trivet_wire::channel::is_unresolved;

use super::fitness::Fitness;
use super::metrics;
use crate::membership::Member;
use crate::peers::{Sign, endpoint};

/// Capacity of the queue of [`Sign`]s that a node may be gone. Each connection that breaks and each node that starts
/// adds at most one. If a sign is lost, the shards wait for the election timeout.
pub const SIGNS_MAX: usize = 64;
/// Pauses in milliseconds before each attempt to reach a node whose connection broke. The first attempt may still
/// succeed, because the machine accepts connections until the port of the ending process is closed.
const PROBES_MS: [u64; 5] = [0, 10, 40, 100, 250];
/// Timeout of one attempt to connect. A refusal takes one round trip.
const PROBE_TIMEOUT: Duration = Duration::from_millis(250);
/// Delay between the campaigns of successive voters of a shard. It is long enough for several disk syncs, so an earlier
/// voter usually wins before the next one campaigns.
const RANK_WAIT: Duration = Duration::from_millis(100);
/// Maximum number of undecided elections at the same time, for each position in the campaign order. The limit exists
/// because the elections compete for the same few disks.
const ELECTIONS_AT_ONCE_MAX: usize = 16;
/// Shortest wait, in milliseconds, before a candidate campaigns again; a random part of up to the same length is added.
const ELECTION_WAIT_MS: u64 = 100;
/// Maximum number of campaigns of one candidate per shard. After that, the shard waits for the election timeout.
const CAMPAIGNS_MAX: u32 = 4;
/// Limit on how often one node may be considered gone: this many times in a burst, then once per [`TAKEOVER_INTERVAL`].
/// A restart of the node counts once. Only a running node that repeatedly seems gone reaches the limit.
const TAKEOVER_BURST_MAX: u32 = 4;
const TAKEOVER_INTERVAL: Duration = Duration::from_secs(5);

/// Limits how often each node may be considered gone. For each node, the map has a time that moves forward by
/// [`TAKEOVER_INTERVAL`] whenever the node is considered gone. If it is too far in the future, the limit is reached.
#[derive(Debug, Default)]
struct TakeoverLimit(HashMap<NodeId, Instant>);

impl TakeoverLimit {
    /// Returns whether `node` may be considered gone once more. If so, this counts towards the limit.
    fn pass(&mut self, node: NodeId, now: Instant) -> bool {
        let due = self.0.entry(node).or_insert(now);
        if *due > now + TAKEOVER_INTERVAL * (TAKEOVER_BURST_MAX - 1) {
            return false;
        }
        *due = (*due).max(now) + TAKEOVER_INTERVAL;
        true
    }
}

/// Handles the [`Sign`]s that other nodes may be gone, until this node stops.
pub async fn run(takeover: Arc<Takeover>, mut signs: mpsc::Receiver<Sign>) {
    let member = &takeover.member;
    let watch = async {
        let mut limit = TakeoverLimit::default();
        let mut probed = HashSet::new();
        let mut probes = FuturesUnordered::new();
        loop {
            let gone = tokio::select! {
                Some(sign) = signs.recv() => match sign {
                    Sign::StartedAgain(peer) => Some(peer),
                    Sign::LinkBroke(peer) => {
                        if probed.insert(peer) {
                            probes.push(probe(member.clone(), peer));
                        }
                        None
                    }
                },
                Some((peer, refused)) = probes.next() => {
                    probed.remove(&peer);
                    if let Some(at) = refused {
                        member.peers().silence(peer, at);
                    }
                    refused.and(Some(peer))
                }
                else => return,
            };

            // A broken connection and the announcement of a new start may both report the end of the same process. The
            // second report usually finds no shards left to campaign for, and does not count towards the limit.
            let gone = gone.filter(|&gone| !takeover.led_from(gone).is_empty());
            if let Some(gone) = gone.filter(|&gone| limit.pass(gone, member.clock().now())) {
                let takeover = takeover.clone();
                spawn(async move { takeover.take_over(gone).await });
            }
        }
    };
    member.life().run_until_stopping(watch).await;
}

/// Checks whether a node refuses connections; if it does, returns the time of the refusal.
async fn probe(member: Arc<Member>, peer: NodeId) -> (NodeId, Option<Instant>) {
    for pause in PROBES_MS.map(Duration::from_millis) {
        sleep(pause).await;
        if connection_error(&member, peer).await.is_some_and(|error| is_refusal(&*error)) {
            return (peer, Some(member.clock().now()));
        }
    }
    (peer, None)
}

/// Tries once to connect to a node. `None` if that succeeds or times out, or if the node has no address.
async fn connection_error(member: &Member, peer: NodeId) -> Option<Box<dyn std::error::Error + Send + Sync>> {
    let address = member.peers().address(peer)?;
    let endpoint = endpoint(&address).ok()?;
    let connecting = Channel::connect_as(&member.options().credentials, &address, &endpoint);
    timeout(PROBE_TIMEOUT, connecting).await?.err()
}

/// Whether a chain of errors contains a refused connection. A machine refuses a connection when no process listens on
/// the port.
fn is_refusal(error: &(dyn std::error::Error + 'static)) -> bool {
    std::iter::successors(Some(error), |error| error.source())
        .filter_map(|error| error.downcast_ref::<io::Error>())
        .any(|error| error.kind() == io::ErrorKind::ConnectionRefused)
}

/// Returns the replica on the node `gone` that led the shard, and the number of voters that campaign before the local
/// replica. If no leader is known, the voter on `gone` counts as the leader, because it may have been about to win an
/// election. `None` if the local replica must not campaign.
fn rank(status: &Status, gone: NodeId) -> Option<(ReplicaId, usize)> {
    let mine = status.replica;
    let leader = match status.leader {
        Some((leader, at)) => (at == gone).then_some(leader)?,
        None => status.voters.iter().find_map(|(&voter, &at)| (at == gone).then_some(voter))?,
    };
    if leader == mine || !status.voters.contains_key(&mine) {
        return None;
    }

    // Voters campaign in order of their ids, the lowest first. If the next voter campaigns too early and in the same
    // term, it can still win: voters may switch to a candidate with a higher id.
    Some((leader, status.voters.keys().filter(|&&voter| voter < mine && voter != leader).count()))
}

/// Campaigns for the shards of nodes that are gone.
pub struct Takeover {
    member: Arc<Member>,
    fitness: Arc<Fitness>,
}

impl Takeover {
    /// Creates a `Takeover` that campaigns only while the node is fit to lead.
    pub fn new(member: Arc<Member>, fitness: Arc<Fitness>) -> Takeover {
        Takeover { member, fitness }
    }

    /// Whether so many voters of the catalog are known to be stopped that no node can have a quorum. A node that is
    /// merely cut off gets no such proof.
    #[doc(hidden)]
    pub async fn is_catalog_majority_stopped(&self) -> bool {
        let Ok(system) = self.member.system_shard() else { return false };
        let voters: Vec<NodeId> = system.group().status().voters.values().copied().collect();

        let is_stopped = |peer: NodeId| async move {
            let error = connection_error(&self.member, peer).await;
            error.is_some_and(|error| is_refusal(&*error) || is_unresolved(&*error))
        };
        let others = voters.iter().copied().filter(|&voter| voter != self.member.id());
        let stopped = join_all(others.map(is_stopped)).await.into_iter().filter(|&is_stopped| is_stopped).count();
        2 * stopped >= voters.len()
    }

    /// The shards that the node `gone` led and that have a voter here, each with the replica that led it. The key is
    /// the number of voters that campaign before the local one.
    fn led_from(&self, gone: NodeId) -> BTreeMap<usize, Vec<(Arc<Shard>, ReplicaId)>> {
        let mut ranks: BTreeMap<usize, Vec<(Arc<Shard>, ReplicaId)>> = BTreeMap::new();
        for shard in self.member.replicas().groups() {
            if let Some((leader, rank)) = rank(&shard.group().status(), gone) {
                ranks.entry(rank).or_default().push((shard, leader));
            }
        }
        ranks
    }

    /// Campaigns for every shard that the node `gone` led and that has a voter here, after the voters with lower ids.
    /// If the node is still running, this costs one election per shard and nothing else.
    pub async fn take_over(&self, gone: NodeId) {
        let now_ms = self.member.clock().wall_ms();
        let is_evacuated = self.member.directory().evacuation_of(self.member.id(), now_ms).is_some();
        if is_evacuated || self.fitness.was_unfit_lately() {
            // This node should not lead, so it leaves the campaign to the next voter in the order.
            return;
        }

        let ranks = self.led_from(gone);
        if ranks.is_empty() {
            return;
        }

        tracing::info!(node = %gone, shards = ranks.values().map(Vec::len).sum::<usize>(), "campaigning for shards of a dead node");
        let began = self.member.clock().now();
        // For each position in the campaign order, the elections start at a fixed time. They do not wait for earlier
        // elections, because some of those may be slow.
        let turns = ranks.into_iter().map(|(rank, shards)| async move {
            let turn = began + RANK_WAIT * u32::try_from(rank).unwrap_or(u32::MAX);
            let elections = FuturesUnordered::from_iter(shards.into_iter().map(|(shard, leader)| async move {
                timeout_at(turn, shard.group().await_refusal_of_shorter_log()).await;
                (shard, leader)
            }));
            elections.for_each_concurrent(ELECTIONS_AT_ONCE_MAX, |(shard, leader)| campaign(shard, leader)).await;
        });
        futures::future::join_all(turns).await;
    }
}

/// The next step of a voter that has campaigned and still knows of no new leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CampaignStep {
    /// Give up: another voter has a longer log, so this one cannot win.
    Leave,
    /// Wait: another candidate may be about to win.
    Wait,
    CampaignAgain,
}

/// The state of a voter's campaign.
#[derive(Clone, Copy)]
struct Campaign {
    /// The voter was refused because its log is shorter.
    behind: bool,
    /// The voter has already waited once.
    waited: bool,
}

impl CampaignStep {
    /// The next action of a voter in role `part`.
    fn choose(part: GroupRole, Campaign { behind, waited }: Campaign) -> CampaignStep {
        if behind {
            // This voter cannot win, and another campaign would depose the winner.
            CampaignStep::Leave
        } else if part != GroupRole::Candidate && !waited {
            // This voter has voted for another candidate, whose first message as leader may be in flight.
            CampaignStep::Wait
        } else {
            CampaignStep::CampaignAgain
        }
    }
}

/// Campaigns in one shard until the shard has a new leader, this voter cannot win, or [`CAMPAIGNS_MAX`] is reached.
async fn campaign(shard: Arc<Shard>, leader: ReplicaId) {
    match shard.group().take_over(leader).await {
        Ok(true) => ::metrics::counter!(metrics::TAKEN_OVER).increment(1),
        Ok(false) => return,
        Err(error) => return tracing::debug!(shard = %shard.id(), %error, "cannot campaign"),
    }

    let mut status = shard.group().watch();
    let mut waited = false;
    for _ in 1..CAMPAIGNS_MAX {
        let wait = Duration::from_millis(ELECTION_WAIT_MS + random_u64() % ELECTION_WAIT_MS);
        let decided = status.wait_for(|status| status.leader.is_some_and(|(now, _)| now != leader));
        if timeout(wait, decided).await.is_some() {
            return;
        }

        let part = status.borrow().part;
        match CampaignStep::choose(part, Campaign { behind: shard.group().is_behind(), waited }) {
            CampaignStep::Leave => return,
            CampaignStep::Wait => waited = true,
            // Several candidates may have split the votes of this term. The next campaign uses a higher term.
            CampaignStep::CampaignAgain => {
                if shard.group().campaign().await.is_err() {
                    return;
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn early_elections_are_rate_limited_for_each_node() {
        let mut limit = TakeoverLimit::default();
        let began = Clock::system().now();
        let passed = |limit: &mut TakeoverLimit, node: u64, every: Duration, signs: u32| {
            (0..signs).filter(|&sign| limit.pass(NodeId(node), began + every * sign)).count()
        };
        // A node seems to be gone ten times a second, for ten minutes.
        let flapping = passed(&mut limit, 1, Duration::from_millis(100), 6_000);
        assert_eq!(flapping, 600 / TAKEOVER_INTERVAL.as_secs() as usize + TAKEOVER_BURST_MAX as usize - 1);
        assert_eq!(passed(&mut limit, 2, TAKEOVER_INTERVAL, 100), 100, "every node has its own");
        assert_eq!(passed(&mut limit, 3, Duration::ZERO, 100), TAKEOVER_BURST_MAX as usize);
    }

    #[test]
    fn only_a_refused_connection_shows_that_a_process_has_ended() {
        #[derive(Debug, thiserror::Error)]
        #[error("transport error")]
        struct Chained(#[source] io::Error);
        let chained = |kind: io::ErrorKind| Chained(kind.into());
        assert!(is_refusal(&io::Error::from(io::ErrorKind::ConnectionRefused)));
        assert!(is_refusal(&chained(io::ErrorKind::ConnectionRefused)));
        for other in [io::ErrorKind::TimedOut, io::ErrorKind::ConnectionReset, io::ErrorKind::HostUnreachable] {
            assert!(!is_refusal(&chained(other)), "{other}");
        }
    }

    #[test]
    fn a_candidate_campaigns_again_unless_another_voter_has_a_longer_log() {
        use CampaignStep::*;
        assert_eq!(
            CampaignStep::choose(GroupRole::Candidate, Campaign { behind: false, waited: false }),
            CampaignAgain,
            "no other voter campaigned"
        );
        assert_eq!(CampaignStep::choose(GroupRole::Candidate, Campaign { behind: true, waited: false }), Leave);
        assert_eq!(CampaignStep::choose(GroupRole::Follower, Campaign { behind: true, waited: true }), Leave);
        assert_eq!(
            CampaignStep::choose(GroupRole::Follower, Campaign { behind: false, waited: false }),
            Wait,
            "another has its vote"
        );
        assert_eq!(
            CampaignStep::choose(GroupRole::Follower, Campaign { behind: false, waited: true }),
            CampaignAgain,
            "and did not win"
        );
    }

    #[test]
    fn voters_campaign_in_order_of_their_ids() {
        let status = |mine: u64, leader: u64| Status {
            replica: ReplicaId(mine),
            term: 3,
            leader: Some((ReplicaId(leader), NodeId(leader / 10))),
            part: GroupRole::Follower,
            last_log: 9,
            committed: 9,
            applied: 9,
            snapshot: None,
            purged: None,
            voters: [10, 20, 30, 40, 50].map(|id| (ReplicaId(id), NodeId(id / 10))).into(),
            learners: [(ReplicaId(60), NodeId(6))].into(),
            members_at: 1,
            joint: false,
            matched: BTreeMap::new(),
            failure: None,
        };
        let ranks = |leader: u64| {
            [10, 20, 30, 40, 50, 60].map(|mine| rank(&status(mine, leader), NodeId(2)).map(|(_, rank)| rank))
        };
        assert_eq!(ranks(20), [Some(0), None, Some(1), Some(2), Some(3), None]);
        assert_eq!(ranks(30), [None; 6], "led from elsewhere");
        let unled = |mine: u64, gone| rank(&Status { leader: None, ..status(mine, 30) }, NodeId(gone));
        assert_eq!(unled(10, 2), Some((ReplicaId(20), 0)), "the voter on the dead node may have been about to lead");
        assert_eq!(unled(10, 6), None, "that one has no vote");
    }
}
