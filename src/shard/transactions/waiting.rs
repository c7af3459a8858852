//! How readers wait for locks, outside the log. Writers wait in queues (`turns`).
//!
//! A reader needs every acknowledged write, and a locked key may belong to an acknowledged transaction. So it waits
//! for the locks that it finds. New locks may come meanwhile, and it must not wait for ever. So it then fixes a
//! position, and waits only for the locks that can still become versions at or before that position.

use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Instant, Wait, timeout_at, waiting};
use trivet_base::types::{Reason, Result, Timestamp};

use super::pending::{Effect, Lock, locked};
use crate::handle::Shard;
use crate::reads::age::AgeProof;
use crate::state::State;

/// Longest wait of one request for locks. The caller may then repeat the request, perhaps at another replica.
pub(super) const LOCK_WAIT_MAX: Duration = Duration::from_secs(1);
/// Longest wait of a follower, which may be cut off from its leader.
const FOLLOWER_WAIT_MAX: Duration = Duration::from_millis(300);
/// A wait ends this long before the deadline, so that the caller learns the cause.
pub(super) const HEADROOM: Duration = Duration::from_millis(20);

/// The encoded keys that a read concerns.
#[derive(Clone, Copy)]
pub(crate) enum KeySpan<'a> {
    Keys(&'a [Bytes]),
    Range(&'a Bytes, &'a Bytes),
}

impl KeySpan<'_> {
    /// The timestamp of the oldest lock on these keys that `counts` accepts.
    fn oldest(self, state: &State, counts: fn(&Lock) -> bool) -> Option<Timestamp> {
        let pending = Some(&state.pending).filter(|pending| pending.has_locks())?;
        let prepared = |lock: &Lock| counts(lock).then_some(lock.prepared);
        match self {
            KeySpan::Keys(keys) => keys.iter().flat_map(|key| pending.locks_on(key)).filter_map(prepared).min(),
            KeySpan::Range(start, end) => pending.locks_within(start, end).filter_map(prepared).min(),
        }
    }

    /// The timestamp of the oldest lock that readers of these keys must wait for.
    pub fn blocked_since(self, state: &State) -> Option<Timestamp> {
        self.oldest(state, |lock| lock.effect != Effect::Shared && !planted::is(Bug::ReadPassesLock))
    }

    /// The timestamp up to which these keys get no further versions.
    pub fn resolved(self, state: &State) -> Timestamp {
        self.oldest(state, Lock::writes).map_or(state.last_timestamp, Timestamp::previous)
    }
}

impl Shard {
    /// Waits until `is_free` accepts the applied state.
    ///
    /// Errors: `KEY_LOCKED` after a while, or `TOO_STALE` on a follower.
    pub(crate) async fn await_state(&self, is_free: impl Fn(&State) -> bool, deadline: Instant) -> Result<()> {
        let now = self.clock.now();
        let longest = if self.is_leader() { LOCK_WAIT_MAX } else { FOLLOWER_WAIT_MAX };
        let latest = deadline.checked_sub(HEADROOM).unwrap_or(now).min(now + longest);

        let mut applied = self.applied();
        loop {
            applied.borrow_and_update();
            if self.has_ended() {
                return Err(self.ended());
            }
            let state = self.state();
            if state.sealed_for.is_some() {
                return Err(self.wrong_epoch());
            }
            if is_free(&state) {
                return Ok(());
            }

            let changed = timeout_at(latest, waiting(Wait::Replication, std::pin::pin!(applied.changed()))).await;
            if !matches!(changed, Some(Ok(()))) {
                // A follower may just lack the entry that ends the wait, so it refers the caller to the leader.
                let mut error = locked();
                if !self.is_leader() {
                    error.reason = Reason::TooStale;
                    error.leader = self.leader().map(|(_, node)| node);
                }
                return Err(error);
            }
        }
    }

    /// Waits until no lock can become a version of these keys at or before `at`. The shard must have passed `at`.
    pub(crate) async fn unlocked_until(&self, span: KeySpan<'_>, at: Timestamp, deadline: Instant) -> Result<()> {
        self.await_state(|state| span.blocked_since(state).is_none_or(|since| since > at), deadline).await
    }

    /// Waits for the locks that `state` has on these keys. Returns a position that includes their transactions, and
    /// the time for deciding which values have expired.
    pub(crate) async fn after_locks(
        &self,
        span: KeySpan<'_>,
        state: &State,
        deadline: Instant,
    ) -> Result<(Timestamp, u64)> {
        self.unlocked_until(span, state.last_timestamp, deadline).await?;

        let state = self.state();
        let at = state.last_timestamp;
        match (span, span.blocked_since(&state)) {
            // The new lock came after the read began, and after every version of its key.
            (KeySpan::Keys([_]), Some(since)) if since > state.horizon => {
                return Ok((since.previous(), since.millis()));
            }
            (_, Some(_)) => self.unlocked_until(span, at, deadline).await?,
            (_, None) => {}
        }
        Ok((at, self.clock.wall_ms().max(at.millis())))
    }

    /// Waits for the end of the transactions that this replica has prepared so far. Its last timestamp then covers
    /// their versions.
    pub async fn await_transactions(&self, deadline: Instant) -> Result<()> {
        let state = self.state();
        if !state.pending.has_locks() || planted::is(Bug::NewestSkipsLocks) {
            return Ok(());
        }
        Box::pin(self.await_state(|now| now.resolved() >= state.last_timestamp, deadline)).await
    }
}

/// Finds the proof of age that a page of changes may state while keys are locked.
///
/// A proof covers acknowledged transactions that are still locks here, and whose versions are not known yet. So two
/// things must happen after the proof: these locks end, and then the resolved timestamp passes all versions so far.
#[derive(Default)]
pub(crate) struct CoveredProofs(Mutex<ProofStages>);

#[derive(Default)]
struct ProofStages {
    /// A proof, with the last timestamp at its time.
    locked: Option<(AgeProof, Timestamp)>,
    /// A proof whose writes all have versions, and a timestamp that covers these versions. The resolved timestamp has
    /// not reached it yet.
    finished: Option<(AgeProof, Timestamp)>,
    /// The newest such proof whose timestamp the resolved timestamp has reached.
    reached: Option<(AgeProof, Timestamp)>,
}

impl CoveredProofs {
    /// Takes the newest proof and a state that was read after it. Returns a proof, and the position that a page needs
    /// for it.
    pub fn advance(&self, proof: AgeProof, state: &State) -> Option<(AgeProof, Timestamp)> {
        let mut stages = self.0.lock();
        let resolved = state.resolved();

        let is_reached = |(_, at): &mut (AgeProof, Timestamp)| *at <= resolved;
        stages.reached = stages.finished.take_if(is_reached).or(stages.reached);
        if stages.finished.is_none() {
            stages.finished = stages.locked.take_if(is_reached).map(|(proof, _)| (proof, state.last_timestamp));
        }
        stages.locked.get_or_insert((proof, state.last_timestamp));
        stages.reached.filter(|(reached, _)| reached.epoch == proof.epoch)
    }
}
