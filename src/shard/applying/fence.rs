//! The fence of a shard: a revision of the catalog that a node must know before it may use the shard.
//!
//! A node finds a table by its name in a catalog cache, which may be outdated. So the catalog first announces that the
//! table will give up its name, and an entry in the log of each shard raises the fence to the revision of that
//! announcement (`control/catalog_writes/fences.rs`). A write names the revision of its node, and the state machine
//! refuses an older one. A reading node compares its revision with the fence itself.
//!
//! A fence is never removed. If the table keeps its name or gets another one, later revisions pass it. The child of a split
//! inherits it, and a merge keeps the greater one.

use std::sync::Arc;
use std::time::Duration;

use trivet_base::catalog::SeenRequests;
use trivet_base::runtime::{Attempts, Instant, spawn_blocking};
use trivet_base::types::{Epoch, Error, Reason, Result, Timestamp};

use crate::applying::ledger::{ApplyBatch, Ledger};
use crate::applying::outcomes::{self, Verdict};
use crate::handle::Shard;
use crate::proposing::command::{Command, WriteSettings};
use crate::proposing::proposer::PendingKind;
use crate::state::{REQUEST_RETENTION_MS, State};

/// Interval between checks whether the transactions have ended. A delivery changes no applied state to wait for.
const DELIVERY_POLL: Duration = Duration::from_millis(5);

impl State {
    /// Refuses a client's write whose node has missed the fence, or the claim of a link.
    pub(crate) fn check_write(&self, settings: &WriteSettings) -> Result<()> {
        if settings.unfed_at.is_some_and(|revision| revision < self.fence) {
            return Err(name_changes());
        }
        self.feeds.check_write(settings)
    }

    /// Checks a write, and ends the claim of a dropped link.
    pub(crate) fn admit_write(&mut self, settings: &WriteSettings) -> Result<()> {
        self.check_write(settings).map(|()| self.feeds.release(settings))
    }
}

impl Ledger {
    /// Raises the fence, and notes the requests that came before it. The caller has admitted the command.
    pub(crate) fn apply_fence(&mut self, fence: Timestamp, work: &ApplyBatch<'_>) -> Verdict {
        if self.state.sealed_for.is_some() {
            return Err(self.wrong_epoch());
        }
        self.state.fence = self.state.fence.max(fence);
        *self.shared.before_fence.lock() = work.recent.seen_by(&self.state);
        Ok(self.done())
    }
}

impl Shard {
    /// The [fence](State::fence) of the applied state.
    pub fn fence(&self) -> Timestamp {
        self.shared.state.load().fence
    }

    /// Raises the fence of the range with this epoch. A damaged replica does so too, so that its table can be replaced.
    ///
    /// Errors: as for [`Shard::write`].
    pub async fn raise_fence(&self, epoch: Epoch, fence: Timestamp, deadline: Instant) -> Result<()> {
        assert!(fence != Timestamp::ZERO, "{} is fenced without a revision", self.id);
        if !self.is_leader() {
            return Err(self.not_leader());
        }
        self.serving_state(epoch)?;

        let command = Command { epoch, fence, ..Command::default() };
        self.enqueue(PendingKind::Command(command.to_log()), command.bytes(), deadline).await.map(drop)
    }

    /// After [`Shard::raise_fence`], waits until the shard has no locks and has delivered its decisions. Returns the
    /// request ids that it has seen.
    ///
    /// Errors: `CONFLICT` if a transaction is still open at the deadline; `WRONG_EPOCH` if the shard's range has changed.
    pub async fn settle_behind_fence(&self, epoch: Epoch, deadline: Instant) -> Result<SeenRequests> {
        // Read this first: an equal epoch afterwards shows that the summary covers the whole range.
        let seen = self.shared.before_fence.lock().clone();
        let mut attempts = Attempts::until(&self.clock, deadline, DELIVERY_POLL);
        while self.has_open_transactions(&*self.serving_state(epoch)?) {
            if !attempts.wait_for_next().await {
                return Err(Error::new(Reason::Conflict, "one of its transactions waits for another shard"));
            }
        }

        // A date this far ahead comes from `redating`, not from a client. Reporting it would block the table's name for
        // as long as the shard's time is ahead.
        let now_ms = self.clock.wall_ms();
        if seen.newest_ms() > now_ms.saturating_add(REQUEST_RETENTION_MS) {
            return Ok(SeenRequests::all_before(now_ms));
        }
        if seen.before_ms() <= now_ms {
            return Ok(seen);
        }

        // The cache has evicted a request of a client whose clock is ahead, so the summary would block all clients
        // until that date. The stored records can name this one client instead.
        let engine = self.engine.clone();
        let state = self.serving_state(epoch)?;
        let stored = spawn_blocking(move || outcomes::seen_on_disk(&*engine, &state)).await;
        self.serving_state(epoch)?;
        match stored {
            Ok(Ok(Some(stored))) if stored.before_ms() < seen.before_ms() => Ok(stored),
            _ => Ok(seen),
        }
    }

    fn has_open_transactions(&self, state: &State) -> bool {
        let delivered = self.delivered();
        state.pending.has_locks() || state.pending.decisions().any(|decision| !delivered.contains(&decision.attempt))
    }

    /// The applied state, if this replica still serves the range with this epoch.
    fn serving_state(&self, epoch: Epoch) -> Result<Arc<State>> {
        let state = self.state();
        if state.epoch != epoch || state.sealed_for.is_some() || self.has_ended() {
            return Err(self.wrong_epoch());
        }
        Ok(state)
    }
}

/// The refusal of a request whose table may be giving up its name. Nodes and clients try again.
pub fn name_changes() -> Error {
    let text = "the table is being dropped, emptied, renamed or replaced, or this node has missed such a change: try \
                again, and see `trivet cluster status` if this lasts";
    Error::new(Reason::WrongEpoch, text)
}
