//! Confirms that a replica leads, for linearizable reads (ReadIndex).
//!
//! openraft's confirmation sends a heartbeat to every member, and passes through the core of each. But a read needs only
//! one fact: after it began, a majority of the voters had not voted for a later leader. So a leader that openraft has
//! confirmed once makes further confirmations *directly*:
//!
//! 1. It checks that its vote and its members have not changed since ([`Promises::revision`]).
//! 2. It takes the highest commit index that it has applied or sent. No client can have seen a later entry.
//! 3. It sends its vote to as few voters as a majority needs. They compare it with their own as soon as it arrives.
//!
//! The request is an append request without entries, like a heartbeat.
//!
//! openraft confirms in all other cases: in a new term, while members change, and if a voter refuses or is late. So all
//! errors are openraft's. Time only decides which voters are asked, never whether the leadership is confirmed.
//!
//! [`Promises::revision`]: super::promises::Promises::revision

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use openraft::ReadPolicy;
use openraft::errors::{LinearizableReadError, RaftError};
use parking_lot::Mutex;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{self, Clock};
use trivet_base::types::{NodeId, ReplicaId};

use super::codec;
use super::error::ReadError;
use super::group::Group;
use super::transport::{Kind, Outgoing, Transport};

/// Shortest wait for the voters of a direct confirmation, before openraft asks all voters too.
const WAIT_MIN: Duration = Duration::from_millis(5);
/// After this many direct confirmations, the leader asks all voters once, to find the fastest ones again.
pub(super) const ROUNDS_WITH_SAME_VOTERS_MAX: u32 = 64;

type Voter = (ReplicaId, NodeId);

/// The state of one replica's direct confirmations.
pub struct Confirmer {
    transport: Arc<dyn Transport>,
    clock: Clock,
    leadership: Mutex<Option<Leadership>>,
}

impl Confirmer {
    /// The state of a replica that openraft has not confirmed yet.
    pub fn new(transport: Arc<dyn Transport>, clock: Clock) -> Confirmer {
        Confirmer { transport, clock, leadership: Mutex::default() }
    }
}

/// A leadership that openraft has confirmed.
struct Leadership {
    /// The revision of the promises for which the other fields hold.
    revision: u64,
    /// openraft's read index. It includes the term's first entry, and so all that earlier leaders have committed.
    index_min: u64,
    request: Bytes,
    /// The other voters. Those that responded to the last confirmation come first.
    voters: Vec<Voter>,
    /// Confirmations until all voters are asked again.
    rounds_left: u32,
    /// The duration of the last direct confirmation.
    round_trip: Duration,
}

/// One direct confirmation.
struct ConfirmationRound {
    index: u64,
    request: Bytes,
    asked: Vec<Voter>,
    /// The number of voters that form a majority with the leader.
    needed: usize,
    wait: Duration,
}

impl Group {
    /// Confirms with a quorum that this replica leads (ReadIndex), and waits until everything committed before the call
    /// is applied here. A read of local state after that is linearizable. One call can serve all reads that arrived
    /// before it.
    pub async fn confirm(&self) -> Result<(), ReadError> {
        let index = self.read_index().await?;
        self.wait_applied(index).await.map_err(|_| ReadError::Stopped)
    }

    /// The first half of [`Group::confirm`]: confirms the leadership and returns an index. A replica that has applied
    /// this index has a state that is no older than this call.
    pub async fn read_index(&self) -> Result<u64, ReadError> {
        let Some(round) = self.begin_round() else { return Box::pin(self.confirm_first()).await };
        let mut direct = pin!(self.ask_voters(&round).fuse());
        if runtime::timeout(round.wait, &mut direct).await == Some(true) {
            return Ok(round.index);
        }

        // A voter has refused or is late. Race the round against openraft, and ask all voters in the next round.
        if let Some(leadership) = &mut *self.inner.confirmer.leadership.lock() {
            leadership.rounds_left = 0;
        }
        tokio::select! {
            biased;
            true = direct => Ok(round.index),
            index = Box::pin(self.ask_openraft()) => index,
        }
    }

    /// Like [`Group::read_index`], but always with a heartbeat to all members. The heartbeat tells them the commit index,
    /// so they can apply the returned index without further delay.
    pub async fn read_index_for_followers(&self) -> Result<u64, ReadError> {
        self.inner.follower_needs.note_read(self.inner.confirmer.clock.now());
        self.ask_openraft().await
    }

    async fn ask_openraft(&self) -> Result<u64, ReadError> {
        let error = match self.inner.raft.get_read_linearizer(ReadPolicy::ReadIndex).await {
            Ok(linearizer) => return Ok(linearizer.read_log_id().index()),
            Err(error) => error,
        };

        // A leader without a quorum must stop sending, so that its followers can elect another one.
        *self.inner.confirmer.leadership.lock() = None;
        Err(match error {
            RaftError::APIError(LinearizableReadError::ForwardToLeader(forward)) => {
                ReadError::NotLeader { leader: self.hint(&forward) }
            }
            RaftError::APIError(LinearizableReadError::QuorumNotEnough(_)) => ReadError::NoQuorum,
            RaftError::Fatal(_) => ReadError::Stopped,
        })
    }

    /// Lets openraft confirm the leadership, and remembers it unless the members are changing.
    async fn confirm_first(&self) -> Result<u64, ReadError> {
        // Read first, so that any change during this call makes the result outdated.
        let revision = self.inner.log.promises().revision();
        let index_min = self.ask_openraft().await?;

        let state = self.inner.raft.with_raft_state(|state| {
            let members = state.membership_state.effective();
            let is_committed = members.log_id() == state.membership_state.committed().log_id();
            (*state.vote_ref(), members.membership().clone(), is_committed)
        });

        let me = self.replica().0;
        if let Ok((vote, members, true)) = state.await
            && let [voters] = &members.get_joint_config()[..]
            && vote.committed
            && vote.leader_id.node_id == me
            && voters.contains(&me)
        {
            let others = members.nodes().filter(|&(&replica, _)| replica != me && voters.contains(&replica));
            let others: Vec<Voter> = others.map(|(&replica, &node)| (ReplicaId(replica), node)).collect();
            assert_eq!(others.len() + 1, voters.len(), "every voter has a node");
            *self.inner.confirmer.leadership.lock() = Some(Leadership {
                revision,
                index_min,
                request: codec::encode_confirmation(&vote),
                voters: others,
                rounds_left: 0,
                round_trip: Duration::ZERO,
            });
        }
        Ok(index_min)
    }

    /// Plans a direct confirmation. `None` if openraft has not confirmed the present vote and members.
    fn begin_round(&self) -> Option<ConfirmationRound> {
        let promises = self.inner.log.promises();
        let committed = if planted::is(Bug::IndexFromApplied) { self.applied() } else { promises.committed() };
        let mut leadership = self.inner.confirmer.leadership.lock();
        let leadership = leadership.as_mut().filter(|leadership| leadership.revision == promises.revision())?;

        let needed = leadership.voters.len().div_ceil(2);
        let asked = if leadership.rounds_left == 0 { leadership.voters.len() } else { needed };
        leadership.rounds_left = leadership.rounds_left.checked_sub(1).unwrap_or(ROUNDS_WITH_SAME_VOTERS_MAX);

        Some(ConfirmationRound {
            index: committed.max(leadership.index_min),
            request: leadership.request.clone(),
            asked: leadership.voters[..asked].to_vec(),
            needed,
            wait: (2 * leadership.round_trip).max(WAIT_MIN).min(self.inner.options.timers.heartbeat),
        })
    }

    /// Whether enough voters accept the leader's vote. Has no timeout.
    async fn ask_voters(&self, round: &ConfirmationRound) -> bool {
        let Confirmer { transport, clock, leadership } = &self.inner.confirmer;
        let group = self.shard();
        let from = self.replica();
        let sent = clock.now();

        let mut responses = FuturesUnordered::new();
        for &(to, node) in &round.asked {
            let request = Outgoing { group, from, to, kind: Kind::Append, payload: round.request.clone() };
            responses.push(transport.send(node, request).map(move |response| (to, response)));
        }

        let mut accepting = Vec::new();
        while accepting.len() < round.needed {
            let Some((voter, response)) = responses.next().await else { return false };
            if let Ok(Ok(payload)) = response
                && let Ok(Ok(_)) = codec::decode_append_response(payload, None, None)
            {
                accepting.push(voter);
            }
        }

        // The next rounds go only to the voters that responded first.
        if let Some(leadership) = &mut *leadership.lock() {
            leadership.voters.sort_by_key(|(voter, _)| !accepting.contains(voter));
            leadership.round_trip = clock.now() - sent;
        }
        true
    }
}
