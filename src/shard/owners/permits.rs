//! Refuses the foreign writes that lack a permit, and lets their repeats wait for it outside the log.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::keyspace::SlotRange;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Instant, spawn_blocking};
use trivet_base::types::{Epoch, Error, Outcome, Reason, Result, Slot, Timestamp, Write};
use trivet_storage as storage;
use trivet_storage::mvcc::Version;

use super::state::OwnerCommand;
use crate::applying::ledger::Ledger;
use crate::applying::outcomes::Verdict;
use crate::applying::scratch::{Scratch, run_step};
use crate::handle::Shard;
use crate::proposing::command::Command;
use crate::proposing::proposer::PendingKind;
use crate::state::State;

/// Pause after a wait for permits has failed. With it, the router answers before the deadline. A repeat at the last
/// moment would leave the caller in doubt whether the write took effect.
const REPEAT_AFTER: Duration = Duration::from_millis(20);

impl Ledger {
    /// Refuses new versions of this shard's keys if an owner of theirs lacks its permit. Like a lock, this refusal has no
    /// effect and is no outcome.
    pub(crate) fn check_permits(
        &self,
        versions: &[(Bytes, Version)],
        scratch: &mut Scratch<'_>,
    ) -> storage::Result<Result<()>> {
        let Some(path) = &self.state.ownership.path else { return Ok(Ok(())) };
        // A table with one shard has no foreign rows, so its values need no parsing.
        if self.state.slots() == SlotRange::ALL {
            return Ok(Ok(()));
        }

        // Views contain an expired value until it is deleted, although commands see it as absent.
        let horizon = self.state.trimmable().expired_at();
        let mut missing = BTreeSet::new();
        for (key, version) in versions {
            run_step(scratch.is_full(), || -> storage::Result<()> {
                let replaced = scratch.newest(key, Timestamp::MAX, horizon)?.and_then(|stored| stored.value);
                let replaced = replaced.filter(|_| !planted::is(Bug::NoticeOnlyForNewOwner));
                scratch.read_bytes += replaced.as_ref().map_or(0, Bytes::len);

                let owners = version.value.iter().chain(&replaced).flat_map(|value| path.slots_of(value));
                missing.extend(owners.filter(|&owner| !self.state.accepts_owner(owner)));
                Ok(())
            })?;
        }

        if missing.is_empty() || planted::is(Bug::ForeignWriteWithoutNotice) {
            return Ok(Ok(()));
        }
        self.shared.missing_permits.note(&versions[0].0, Vec::from_iter(missing));
        Ok(Err(no_permit()))
    }

    /// Applies a command for the owner of the table. The caller has admitted the command.
    pub(crate) fn apply_ownership(&mut self, command: &OwnerCommand, stamped: Timestamp) -> Verdict {
        if self.state.sealed_for.is_some() {
            return Err(self.wrong_epoch());
        }

        let own = self.state.slots();
        let applied = Arc::make_mut(&mut self.state.ownership).apply(command, own);

        // Views then get a position in an empty shard too, so readers can tell it from a range that was reset.
        if self.state.last_timestamp == Timestamp::ZERO {
            self.advance(stamped);
        }
        Ok(Outcome { applied, ..self.done() })
    }
}

impl State {
    /// Whether the shard may write a value with this owner.
    fn accepts_owner(&self, owner: Slot) -> bool {
        self.ownership.path.is_none() || self.slots().contains(owner) || self.ownership.permits(owner)
    }
}

#[doc(hidden)]
impl Shard {
    /// Commits a command for the owner of the table, in the range with this epoch. Returns whether it took effect.
    ///
    /// Errors: as for [`Shard::write`].
    pub async fn change_ownership(&self, epoch: Epoch, command: OwnerCommand, deadline: Instant) -> Result<bool> {
        self.check_writable()?;
        let command = Command { epoch, owner: Some(Box::new(command)), ..Command::default() };
        Ok(self.enqueue(PendingKind::Command(command.to_log()), command.bytes(), deadline).await?.applied)
    }

    /// Waits until writes need permits, and returns their owners.
    pub async fn requested_permits(&self) -> BTreeSet<Slot> {
        self.shared.missing_permits.next_requests().await
    }

    /// Answers [`Shard::requested_permits`] with the owners whose home is down. Transactions stop waiting for these.
    pub fn note_homes_down(&self, requested: &BTreeSet<Slot>, down: Vec<Slot>) {
        self.shared.missing_permits.note_homes_down(requested, down);
    }

    /// Requests the permits that a deletion of these rows needs, without waiting. Returns the keys that lack theirs.
    pub async fn request_permits_to_delete(&self, keys: &[Bytes]) -> Result<Vec<Bytes>> {
        let state = self.state();
        let Some(path) = state.ownership.path.clone() else { return Ok(Vec::new()) };

        let engine = self.engine.clone();
        let keys = keys.to_vec();
        let search = move || -> storage::Result<Vec<(Bytes, Slot)>> {
            let mut stored = Scratch::new(&*engine);
            let mut lacking = Vec::new();
            for key in keys {
                let version = stored.newest(&key, Timestamp::MAX, state.trimmable().expired_at())?;
                let owners = version.and_then(|version| version.value).into_iter().flat_map(|it| path.slots_of(&it));
                lacking.extend(owners.filter(|&owner| !state.accepts_owner(owner)).map(|owner| (key.clone(), owner)));
            }
            Ok(lacking)
        };

        let (mut keys, owners): (Vec<Bytes>, Vec<Slot>) =
            spawn_blocking(search).await.map_err(|_| self.ended())??.into_iter().unzip();
        self.shared.missing_permits.request(&owners);
        keys.dedup();
        Ok(keys)
    }

    /// Whether a write to these keys has failed because this shard lacks a permit. Its repeat waits for the permit.
    pub(crate) fn has_lacked_permit<'a>(&self, error: &Error, keys: impl Iterator<Item = &'a Bytes>) -> bool {
        error.reason == Reason::KeyLocked && self.shared.missing_permits.has_refused(keys)
    }

    /// If this write was refused for lack of permits, requests them and waits for them.
    ///
    /// Errors: `KEY_LOCKED` after a while; `NOT_LEADER`.
    pub async fn await_permits(&self, write: &Write, deadline: Instant) -> Result<()> {
        let owners = self.shared.missing_permits.take(write.keys());
        if owners.is_empty() {
            return Ok(());
        }
        Box::pin(self.await_permits_of(&owners, deadline)).await
    }

    /// Like [`Shard::await_permits`], but fails at once if the home of an owner is down. The transaction of the step
    /// may hold locks in other shards, and their readers would wait with it.
    pub(crate) async fn await_permits_of_step(&self, write: &Write, deadline: Instant) -> Result<()> {
        let owners = self.shared.missing_permits.take(write.keys());
        if owners.is_empty() {
            return Ok(());
        }

        let home_down = self.shared.missing_permits.until_home_is_down(&owners);
        tokio::select! {
            biased;
            ended = Box::pin(self.await_permits_of(&owners, deadline)) => ended,
            () = Box::pin(home_down) => Err(no_permit().with_retry_after(REPEAT_AFTER)),
        }
    }

    async fn await_permits_of(&self, owners: &[Slot], deadline: Instant) -> Result<()> {
        let generation = self.state().ownership.generation;
        self.shared.missing_permits.request(owners);

        // After a revocation, the permits may never come. The next refusal requests them again.
        let has_ended = |state: &State| {
            state.ownership.generation != generation || owners.iter().all(|&owner| state.accepts_owner(owner))
        };

        // The answer must reach the caller in time, perhaps through another node.
        let now = self.clock.now();
        let until = now + deadline.saturating_duration_since(now) / 2;
        self.await_state(has_ended, until).await.map_err(|error| match error.reason {
            Reason::KeyLocked => no_permit().with_retry_after(REPEAT_AFTER),
            Reason::TooStale => self.not_leader(),
            _ => error,
        })
    }
}

fn no_permit() -> Error {
    let text = "the owner of the row lies in another shard, which has not confirmed the write yet; this attempt \
                changed nothing: try again, and see `trivet cluster status` if this lasts";
    Error::new(Reason::KeyLocked, text)
}
