//! Admits a transaction to all its keys before it prepares anything.
//!
//! An attempt that waits at a shard (`turns`) holds locks in its other shards, and wastes their commands if it gives
//! up. So a node begins an attempt only when none of its undecided attempts conflicts with it. The other transactions
//! wait here, where waiting and giving up cost no message. At most one attempt of each node then waits to lock a hot
//! key, however many callers there are.
//!
//! A waiting transaction holds nothing in any shard, and an admitted one never waits here again. So admission adds no
//! deadlock, and a node that fails leaves nothing behind. No guarantee rests on it.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, VecDeque};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;
use trivet_base::runtime::{Clock, Instant, Wait, timeout_at, waiting};
use trivet_base::types::{Error, Reason, RequestId, Result, Write};

use super::key_queues::{KeyQueues, KeyUse, KeyUses, RUNNING, Ticket, key_uses};

/// A wait leaves this much of the call's time for the attempt, or half of the time if that is less. Otherwise a long
/// queue would admit only transactions that are about to time out.
const ATTEMPT_RESERVE: Duration = Duration::from_millis(500);
/// The pause before the repeat of a call that was not admitted. It is short, so that the keys do not fall idle.
const REPEAT_AFTER: Duration = Duration::from_millis(20);
/// Number of requests whose places a node remembers.
const REMEMBERED_MAX: usize = 16_384;

/// The queues of the transactions that one node coordinates.
#[derive(Default)]
pub struct KeyAdmission(Mutex<AdmissionState>);

#[derive(Default)]
struct AdmissionState {
    /// The token of a transaction is cancelled when it leaves.
    queues: KeyQueues<CancellationToken>,
    /// The ranks of the requests that have waited and were not admitted yet. Clients repeat a call every second, and a
    /// call that always began at the back of a longer queue would starve.
    ranks: BTreeMap<RequestId, u64>,
    /// The requests that have entered `ranks`, oldest first.
    remembered: VecDeque<RequestId>,
}

impl AdmissionState {
    fn remember(&mut self, request: RequestId, rank: u64) {
        if self.remembered.len() >= REMEMBERED_MAX
            && let Some(oldest) = self.remembered.pop_front()
        {
            self.ranks.remove(&oldest);
        }
        self.remembered.push_back(request);
        self.ranks.insert(request, rank);
    }
}

/// A transaction's place in the queues of a [`KeyAdmission`], until the value is dropped.
pub struct KeyClaim {
    admission: Arc<KeyAdmission>,
    keys: Vec<(Bytes, KeyUse)>,
    request: Option<RequestId>,
    ticket: Ticket,
    left: CancellationToken,
    has_waited: bool,
}

impl KeyAdmission {
    /// Waits until no earlier transaction of this node conflicts with `whole`. Keep the claim until the attempt is
    /// decided. `is_own` tells the keys of the coordinator, which the attempt does not lock.
    ///
    /// Errors: `KEY_LOCKED` with `retry_after`; `OVERLOADED`.
    pub async fn admit(
        self: &Arc<Self>,
        whole: &Write,
        is_own: impl Fn(&Bytes) -> bool,
        clock: &Clock,
        deadline: Instant,
    ) -> Result<KeyClaim> {
        let keys = key_uses(whole).map(|(key, key_use)| (key.clone(), KeyUse { locks: !is_own(key), ..key_use }));
        let mut claim = KeyClaim {
            admission: self.clone(),
            keys: keys.collect(),
            request: whole.request,
            ticket: Ticket::default(),
            left: CancellationToken::new(),
            has_waited: false,
        };
        let Some(wait_until) = claim.enter(clock.now(), deadline)? else { return Ok(claim) };

        claim.has_waited = true;
        while clock.now() < wait_until {
            let Some(blocker) = claim.run_or_find_blocker() else { return Ok(claim) };
            timeout_at(wait_until, waiting(Wait::Replication, pin!(blocker.cancelled()))).await;
        }
        Err(not_admitted())
    }

    /// Whether a call was not admitted, and has too little time to wait again. Only its client should repeat it then,
    /// with a new deadline.
    pub fn ends_call(error: &Error, now: Instant, deadline: Instant) -> bool {
        error.reason == Reason::KeyLocked && error.retry_after.is_some() && now + ATTEMPT_RESERVE >= deadline
    }
}

fn not_admitted() -> Error {
    let text = "earlier transactions wait for the same keys; try again, and see `trivet cluster status` if this lasts";
    Error::new(Reason::KeyLocked, text).with_retry_after(REPEAT_AFTER)
}

impl KeyClaim {
    /// Whether other transactions were in the way.
    pub fn has_waited(&self) -> bool {
        self.has_waited
    }

    fn uses(&self) -> impl KeyUses<'_> {
        self.keys.iter().map(|(key, key_use)| (key, *key_use))
    }

    /// Enters the queues. Returns the end of the wait, or `None` if the transaction is admitted at once.
    fn enter(&mut self, now: Instant, deadline: Instant) -> Result<Option<Instant>> {
        let mut state = self.admission.0.lock();
        let arrival = state.queues.next_arrival();

        // Full queues must not refuse a transaction on other keys. The shards bound the attempts that run.
        if state.queues.conflicts(self.uses(), Ticket { rank: arrival, arrival }).next().is_none() {
            self.ticket = Ticket { rank: RUNNING, arrival };
            state.queues.enter(self.uses(), self.ticket, &self.left);
            return Ok(None);
        }
        state.queues.check_space()?;

        let former_rank = self.request.and_then(|request| state.ranks.get(&request).copied());
        if let (Some(request), None) = (self.request, former_rank) {
            state.remember(request, arrival);
        }

        // The oldest requests have the least time. So a repeat may wait only with the full reserve.
        let time_left = deadline.saturating_duration_since(now);
        let (rank, reserve) = match former_rank {
            Some(rank) if time_left > ATTEMPT_RESERVE => (rank, ATTEMPT_RESERVE),
            Some(_) => return Err(not_admitted()),
            None => (arrival, ATTEMPT_RESERVE.min(time_left / 2)),
        };
        assert!(rank > RUNNING, "a waiting transaction counts as running");
        self.ticket = Ticket { rank, arrival };
        state.queues.enter(self.uses(), self.ticket, &self.left);
        Ok(Some(now + (time_left - reserve)))
    }

    /// Finds a transaction that is in the way. If none is, this one counts as running from now on.
    fn run_or_find_blocker(&mut self) -> Option<CancellationToken> {
        let mut state = self.admission.0.lock();
        // Each transaction waits for the nearest one, so that a decision does not wake the whole queue.
        if let Some(blocker) = state.queues.conflicts(self.uses(), self.ticket).next_back() {
            return Some(blocker.clone());
        }

        state.queues.leave(self.uses(), self.ticket);
        self.ticket.rank = RUNNING;
        state.queues.enter(self.uses(), self.ticket, &self.left);

        // A transaction that fails again and again, as with a lost shard, must not stay ahead of the others.
        if let Some(request) = &self.request {
            state.ranks.remove(request);
        }
        None
    }
}

impl Drop for KeyClaim {
    fn drop(&mut self) {
        self.admission.0.lock().queues.leave(self.uses(), self.ticket);
        self.left.cancel();
    }
}
