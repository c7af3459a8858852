//! Queues the writers of each key at the leader, so that transactions on a hot key wait instead of starting again.
//!
//! The queues are only in memory, and no guarantee rests on them: the log still refuses a write that meets a lock.
//! They stay short, because each node sends only one attempt at a time to lock a key (`admission`).
//!
//! An attempt enters the queues of all its keys when it begins, and every shard orders attempts by that time. So an
//! attempt usually waits only for earlier ones, and such waits form no cycle. A delayed message can let a later attempt
//! lock a key first. Every deadlock contains a wait for such an attempt, so this wait is short ([`DEADLOCK_TIMEOUT`]).
//!
//! A plain write and a coordinator's part lock nothing. They wait only for locks, and never for each other.

use std::collections::VecDeque;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Clock, Instant, random_u64};
use trivet_base::types::{Reason, Result, Timestamp, Write};

use super::key_queues::{KeyQueues, RUNNING, Ticket, key_uses};
use super::pending::locked;
use super::steps::Attempt;
use super::waiting::{HEADROOM, LOCK_WAIT_MAX};
use crate::handle::Shard;
use crate::state::State;

/// Longest wait of an attempt. A client repeats its call after a second, and the decision must come before that.
const TURN_TIMEOUT: Duration = Duration::from_millis(750);
/// Longest wait of an attempt for one that began later.
const DEADLOCK_TIMEOUT: Duration = Duration::from_millis(50);
/// No attempt waits for a lock of this age. Its coordinator has failed, and each waiting attempt locks further keys.
const ABANDONED_AFTER_MS: u64 = 2_000;
/// How far a wrong clock can move an attempt forward or back in a queue.
const SKEW_MAX_US: u64 = 250_000;
/// Random ticks tell the attempts of one microsecond apart.
const TICKS_PER_US: u64 = 1_024;
/// Number of aborted attempts that a shard remembers.
const ABORTED_MAX: usize = 1_024;

/// The seniority of an attempt that begins now. Its steps and locks store it in their field `since`.
///
/// It falls as time passes, because nodes of all releases let only the smaller value wait for long.
pub fn seniority(clock: &Clock) -> Timestamp {
    Timestamp(u64::MAX - ticks(clock).saturating_add(random_u64() % TICKS_PER_US))
}

fn ticks(clock: &Clock) -> u64 {
    clock.machine_us().saturating_mul(TICKS_PER_US)
}

/// The seniority of the first lock that is in the way of a write.
fn first_lock(state: &State, write: &Write) -> Option<Timestamp> {
    state.pending.conflicts(write).next().map(|lock| lock.since)
}

/// The queues of one shard.
#[derive(Default)]
pub(crate) struct Turns {
    /// Each writer with its seniority. A `Prepare` is running from its proposal until its locks are applied.
    queues: Mutex<KeyQueues<Timestamp>>,
    /// Notifies when a writer has left the queues.
    left: watch::Sender<()>,
    /// The nonces of the latest aborted attempts.
    aborted: Mutex<VecDeque<u64>>,
}

impl Turns {
    /// Keeps a queued `Prepare` of this attempt from locking its keys, which only a sweeper would release.
    pub(super) fn note_aborted(&self, attempt: &Attempt) {
        let mut aborted = self.aborted.lock();
        aborted.truncate(ABORTED_MAX - 1);
        aborted.push_front(attempt.nonce);
    }
}

/// Whether a writer leaves locks behind.
#[derive(Clone, Copy)]
enum WriterKind {
    Locking,
    Immediate,
}

/// A writer's place in the queues of its keys, until the value is dropped.
pub struct Turn<'a> {
    shard: &'a Shard,
    write: &'a Write,
    ticket: Ticket,
    /// `None` for a writer without locks in other shards.
    since: Option<Timestamp>,
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        self.shard.turns.queues.lock().leave(key_uses(self.write), self.ticket);
        self.shard.turns.left.send_replace(());
    }
}

impl Turn<'_> {
    /// Waits until nothing is in the way of the write.
    async fn wait(&mut self, kind: WriterKind, deadline: Instant) -> Result<()> {
        let shard = self.shard;
        let write = self.write;
        let wait_max = if self.since.is_some() { TURN_TIMEOUT } else { LOCK_WAIT_MAX };
        let deadline = deadline.min(shard.clock.now() + wait_max);
        let mut left = shard.turns.left.subscribe();
        let mut last_blocker = None;
        let mut wait_until = deadline;

        loop {
            left.borrow_and_update();
            let Some(Blocker { since, is_lock }) = self.take_or_find_blocker(kind) else { return Ok(()) };

            // Each new blocker restarts the timeout. Every deadlock contains a wait for a later attempt, so that is
            // short.
            if last_blocker.replace(since) != Some(since) {
                let may_deadlock = self.since.is_some_and(|own| own >= since);
                let timeout = if may_deadlock { DEADLOCK_TIMEOUT } else { wait_max };
                wait_until = deadline.min(shard.clock.now() + timeout + HEADROOM);
            }

            let lock = is_lock.then_some(since);
            let waited = tokio::select! {
                biased;
                waited = shard.await_state(|state| first_lock(state, write) != lock, wait_until) => waited,
                _ = left.changed(), if !is_lock => Ok(()),
            };
            waited.map_err(|error| if error.reason == Reason::TooStale { shard.not_leader() } else { error })?;
        }
    }

    /// Finds what is in the way. If nothing is, a locking writer counts as running from now on.
    fn take_or_find_blocker(&mut self, kind: WriterKind) -> Option<Blocker> {
        // A `Prepare` leaves the queues after its locks are applied. So read the state while the queues cannot change.
        let mut queues = self.shard.turns.queues.lock();
        if let Some(since) = first_lock(&self.shard.state(), self.write) {
            return Some(Blocker { since, is_lock: true });
        }

        let before = match kind {
            WriterKind::Locking => self.ticket,
            WriterKind::Immediate => Ticket::AFTER_RUNNING,
        };
        let ahead = queues.conflicts(key_uses(self.write), before).next().copied();
        if let (None, WriterKind::Locking) = (ahead, kind) {
            queues.leave(key_uses(self.write), self.ticket);
            self.ticket.rank = RUNNING;
            queues.enter(key_uses(self.write), self.ticket, &self.since.unwrap_or_default());
        }
        ahead.map(|since| Blocker { since, is_lock: false })
    }
}

/// A lock or a queued writer that is in the way.
struct Blocker {
    since: Timestamp,
    is_lock: bool,
}

impl Shard {
    /// Enters the queues of a write's keys, so that no later attempt locks them. An attempt names its [`seniority`].
    ///
    /// Errors: `KEY_LOCKED` if an attempt would wait for an abandoned lock; `OVERLOADED`.
    #[doc(hidden)]
    pub fn reserve_turn<'a>(&'a self, write: &'a Write, since: Option<Timestamp>) -> Result<Turn<'a>> {
        let abandoned_ms = self.clock.wall_ms().saturating_sub(ABANDONED_AFTER_MS);
        if since.is_some() && self.state().pending.conflicts(write).any(|lock| lock.prepared.millis() < abandoned_ms) {
            return Err(locked());
        }

        let now = ticks(&self.clock);
        let skew = SKEW_MAX_US * TICKS_PER_US;
        let begun = since.map_or(now, |since| u64::MAX - since.0);
        let rank = begun.clamp(now.saturating_sub(skew), now.saturating_add(skew)).max(RUNNING + 1);

        let mut queues = self.turns.queues.lock();
        queues.check_space()?;
        let ticket = Ticket { rank, arrival: queues.next_arrival() };

        // A plain write waits for any attempt. So it gets the least seniority, for which no attempt waits long.
        queues.enter(key_uses(write), ticket, &since.unwrap_or_default());
        Ok(Turn { shard: self, write, ticket, since })
    }

    /// Waits until an attempt may lock the keys of a write. Keep the turn until the locks are applied.
    pub(super) async fn await_turn_to_lock<'a>(
        &'a self,
        write: &'a Write,
        attempt: &Attempt,
        since: Timestamp,
        deadline: Instant,
    ) -> Result<Turn<'a>> {
        let mut turn = self.reserve_turn(write, Some(since))?;
        turn.wait(WriterKind::Locking, deadline).await?;

        if self.turns.aborted.lock().contains(&attempt.nonce) { Err(locked()) } else { Ok(turn) }
    }

    /// Waits until no lock is in the way of a write. A transaction that holds other locks names their value `since`.
    /// It waits long only for locks with a greater value, so deadlocks end soon.
    ///
    /// Errors: `KEY_LOCKED`, `OVERLOADED`.
    pub async fn await_unlocked(&self, write: &Write, since: Option<Timestamp>, deadline: Instant) -> Result<()> {
        if self.is_unlocked(write) || (since.is_none() && planted::is(Bug::WriteIgnoresLock)) {
            return Ok(());
        }

        let mut turn = self.reserve_turn(write, since)?;
        Box::pin(turn.wait(WriterKind::Immediate, deadline)).await
    }

    fn is_unlocked(&self, write: &Write) -> bool {
        let queues = self.turns.queues.lock();
        let is_proposed =
            !queues.is_empty() && queues.conflicts(key_uses(write), Ticket::AFTER_RUNNING).next().is_some();
        !is_proposed && self.state().pending.check_unlocked(write).is_ok()
    }
}
