//! Queues the writers of each key at the leader, so that transactions on a hot key wait instead of starting again.
//!
//! The queues are only in memory, and no guarantee rests on them: the log still refuses a write that meets a lock.
//!
//! An attempt enters the queues of all its keys when it begins, and every shard orders attempts by that time. So an
//! attempt usually waits only for earlier ones, and such waits form no cycle. A delayed message can let a later attempt
//! lock a key first. Every deadlock contains a wait for such an attempt, so this wait is short ([`DEADLOCK_TIMEOUT`]).
//!
//! A plain write and a coordinator's part lock nothing. They wait only for locks, and never for each other.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::watch;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Clock, Instant, random_u64};
use trivet_base::types::{Error, Reason, Result, Timestamp, Write};

use super::pending::locked;
use super::steps::Attempt;
use super::waiting::{HEADROOM, LOCK_WAIT_MAX};
use crate::handle::{OVERLOADED_RETRY, Shard};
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
/// Maximum number of entries in all queues of a shard.
const ENTRIES_MAX: usize = 65_536;
/// Number of aborted attempts that a shard remembers.
const ABORTED_MAX: usize = 1_024;
/// The rank of a `Prepare` that is proposed, but whose locks are not applied yet.
const PROPOSED: u64 = 0;

/// The seniority of an attempt that begins now. Its steps and locks store it in their field `since`.
///
/// It falls as time passes, because nodes of all releases let only the smaller value wait for long.
pub fn seniority(clock: &Clock) -> Timestamp {
    Timestamp(u64::MAX - ticks(clock).saturating_add(random_u64() % TICKS_PER_US))
}

fn ticks(clock: &Clock) -> u64 {
    clock.machine_us().saturating_mul(TICKS_PER_US)
}

/// The place of a writer in the queues of its keys. The least ticket is first.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Ticket {
    rank: u64,
    arrival: u64,
}

/// What a writer does with one key.
struct KeyUse {
    since: Timestamp,
    /// False if the writer only tests the key.
    changes: bool,
}

#[derive(Default)]
struct KeyQueues {
    entries: BTreeMap<(Bytes, Ticket), KeyUse>,
    arrivals: u64,
}

impl KeyQueues {
    fn enter(&mut self, write: &Write, ticket: Ticket, since: Timestamp) {
        for (key, changes) in key_uses(write) {
            self.entries.entry((key.clone(), ticket)).or_insert(KeyUse { since, changes });
        }
    }

    fn leave(&mut self, write: &Write, ticket: Ticket) {
        for key in write.keys() {
            self.entries.remove(&(key.clone(), ticket));
        }
    }

    /// The seniority of the first writer before a ticket that conflicts with a write.
    fn first_conflict(&self, write: &Write, before: Ticket) -> Option<Timestamp> {
        key_uses(write).find_map(|(key, changes)| {
            let mut ahead = self.entries.range((key.clone(), Ticket::default())..(key.clone(), before));
            ahead.find(|(_, other)| changes || other.changes).map(|(_, other)| other.since)
        })
    }

    /// The seniority of a proposed `Prepare` that conflicts with a write.
    fn proposed_conflict(&self, write: &Write) -> Option<Timestamp> {
        self.first_conflict(write, Ticket { rank: PROPOSED, arrival: u64::MAX })
    }
}

/// Each key of a write, and whether the write changes it. The changed keys come first.
fn key_uses(write: &Write) -> impl Iterator<Item = (&Bytes, bool)> {
    let changed = write.operations.iter().map(|operation| (&operation.key, true));
    changed.chain(write.conditions.iter().map(|condition| (&condition.key, false)))
}

/// The seniority of the first lock that is in the way of a write.
fn first_lock(state: &State, write: &Write) -> Option<Timestamp> {
    state.pending.conflicts(write).next().map(|lock| lock.since)
}

/// The queues of one shard.
#[derive(Default)]
pub(crate) struct Turns {
    queues: Mutex<KeyQueues>,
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
        self.shard.turns.queues.lock().leave(self.write, self.ticket);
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

    /// Finds what is in the way. If nothing is, a locking writer counts as proposed from now on.
    fn take_or_find_blocker(&mut self, kind: WriterKind) -> Option<Blocker> {
        // A `Prepare` leaves the queues after its locks are applied. So read the state while the queues cannot change.
        let mut queues = self.shard.turns.queues.lock();
        if let Some(since) = first_lock(&self.shard.state(), self.write) {
            return Some(Blocker { since, is_lock: true });
        }

        let ahead = match kind {
            WriterKind::Locking => queues.first_conflict(self.write, self.ticket),
            WriterKind::Immediate => queues.proposed_conflict(self.write),
        };
        if let (None, WriterKind::Locking) = (ahead, kind) {
            queues.leave(self.write, self.ticket);
            self.ticket.rank = PROPOSED;
            queues.enter(self.write, self.ticket, self.since.unwrap_or_default());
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
        let rank = begun.clamp(now.saturating_sub(skew), now.saturating_add(skew)).max(PROPOSED + 1);

        let mut queues = self.turns.queues.lock();
        if queues.entries.len() >= ENTRIES_MAX {
            let text = "too many writes wait for locks in this shard; slow down";
            return Err(Error::new(Reason::Overloaded, text).with_retry_after(OVERLOADED_RETRY));
        }
        queues.arrivals += 1;
        let ticket = Ticket { rank, arrival: queues.arrivals };

        // A plain write waits for any attempt. So it gets the least seniority, for which no attempt waits long.
        queues.enter(write, ticket, since.unwrap_or_default());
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
        let is_proposed = !queues.entries.is_empty() && queues.proposed_conflict(write).is_some();
        !is_proposed && self.state().pending.check_unlocked(write).is_ok()
    }
}
