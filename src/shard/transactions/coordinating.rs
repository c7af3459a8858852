//! What a leader knows about its transactions outside the log, and how it proposes their steps.

use std::collections::BTreeSet;
use std::sync::Arc;

use parking_lot::Mutex;
use trivet_base::runtime::{Instant, random_u64, spawn_blocking};
use trivet_base::types::{Error, Outcome, Reason, Result};

use super::steps::{Attempt, TransactionStep};
use crate::applying::outcomes;
use crate::handle::{OVERLOADED_RETRY, Shard};
use crate::proposing::command::Command;
use crate::proposing::proposer::PendingKind;

/// Maximum number of attempts that one replica coordinates at a time.
const ATTEMPTS_MAX: usize = 4_096;

/// The attempts of which a replica knows more than its log.
#[derive(Default)]
pub(crate) struct Coordination {
    /// The nonces of the attempts that this node drives.
    running: Mutex<BTreeSet<u64>>,
    /// Committed attempts that all shards have finished.
    delivered: Mutex<BTreeSet<Attempt>>,
}

/// An attempt that this node drives, until the value is dropped.
pub struct Coordinating {
    shard: Arc<Shard>,
    /// Names the attempt in all its steps, locks and records.
    pub attempt: Attempt,
}

impl Drop for Coordinating {
    fn drop(&mut self) {
        self.shard.coordination.running.lock().remove(&self.attempt.nonce);
    }
}

impl Shard {
    /// Begins an attempt of a transaction whose first encoded key belongs to this shard.
    pub fn coordinate(self: &Arc<Self>, anchor: bytes::Bytes) -> Result<Coordinating> {
        let begun = self.clock.stamp().max(self.state().pending.voided.next());
        let attempt = Attempt { anchor, begun, nonce: random_u64() };

        let mut running = self.coordination.running.lock();
        if running.len() >= ATTEMPTS_MAX {
            let text = "too many transactions wait for this shard; slow down";
            return Err(Error::new(Reason::Overloaded, text).with_retry_after(OVERLOADED_RETRY));
        }
        running.insert(attempt.nonce);
        Ok(Coordinating { shard: self.clone(), attempt })
    }

    /// Whether this node still drives the attempt.
    pub fn coordinates(&self, attempt: &Attempt) -> bool {
        self.coordination.running.lock().contains(&attempt.nonce)
    }

    /// Notes that all shards have finished a committed attempt. A later command removes its commit record.
    pub fn note_delivered(&self, attempt: Attempt) {
        self.coordination.delivered.lock().insert(attempt);
    }

    /// The delivered attempts that still have commit records.
    pub fn delivered(&self) -> BTreeSet<Attempt> {
        let state = self.state();
        let mut delivered = self.coordination.delivered.lock();
        delivered.retain(|attempt| state.pending.decision(attempt).is_some());
        delivered.clone()
    }

    /// Whether another shard may still need to learn of a commit from this replica. It must not be removed until then.
    pub fn owes_decisions(&self) -> bool {
        let is_running = !self.coordination.running.lock().is_empty();
        is_running || self.state().pending.decisions().count() > self.delivered().len()
    }

    /// The first answer to a transaction, if this replica has stored one. `None` does not prove that there is none,
    /// because the replica may lag.
    pub async fn first_answer(&self, whole: &Command) -> Option<Result<Outcome>> {
        let place = (whole.write.keys().next()?.clone(), whole.write.request?);
        let engine = self.engine.clone();
        let carried_until = self.state().carried_until;
        let stored = spawn_blocking(move || outcomes::stored(&*engine, &place, carried_until)).await.ok()?;
        stored.ok()?.map(|record| record.answer(whole.fingerprint()))
    }

    /// Commits one step of a transaction. The command's keys must belong to the shard, whatever its epoch is.
    ///
    /// Errors: as for [`Shard::write`]; `KEY_LOCKED`; `CONFLICT` if an attempt cannot commit, or if it cannot be
    /// resolved because it is still running.
    pub async fn transact(&self, mut command: Command, deadline: Instant) -> Result<Outcome> {
        self.check_writable()?;
        command.epoch = self.epoch();

        match command.step.as_deref_mut() {
            Some(TransactionStep::Decide(decide)) => {
                decide.forget = std::mem::take(&mut *self.coordination.delivered.lock()).into_iter().collect();
            }
            Some(TransactionStep::Resolve(attempt)) => {
                if let Some(decision) = self.state().pending.decision(attempt) {
                    return Ok(Outcome { applied: true, timestamp: decision.version, ..Outcome::default() });
                }
                if self.coordinates(attempt) {
                    return Err(Error::new(Reason::Conflict, "the transaction is still running"));
                }
            }
            Some(TransactionStep::Finish { attempt, version: None, .. }) => self.turns.note_aborted(attempt),
            _ => {}
        }
        self.count_and_date(&mut command.write, deadline).await?;

        // A new attempt would need the permits of all its shards at once, so only this step is repeated. The deadline
        // ends the loop.
        loop {
            match self.propose_step(&command, deadline).await {
                Err(error) if self.has_lacked_permit(&error, command.write.keys()) => {}
                ended => return ended,
            }
        }
    }

    /// Waits until nothing is in the way of a step, and commits it.
    async fn propose_step(&self, command: &Command, deadline: Instant) -> Result<Outcome> {
        self.await_permits_of_step(&command.write, deadline).await?;

        // A `Prepare` keeps its turn until its locks are applied, so that no later writer passes it.
        let write = &command.write;
        let mut _turn = None;
        match command.step.as_deref() {
            Some(TransactionStep::Prepare { attempt, since }) => {
                _turn = Some(Box::pin(self.await_turn_to_lock(write, attempt, *since, deadline)).await?);
            }
            Some(TransactionStep::Decide(decide)) => self.await_unlocked(write, Some(decide.since), deadline).await?,
            _ => self.await_unlocked(write, None, deadline).await?,
        }
        self.enqueue(PendingKind::Command(command.to_log()), command.bytes(), deadline).await
    }
}
