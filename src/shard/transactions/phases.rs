//! Applies the commands of transactions with two phases.

use std::collections::BTreeMap;

use bytes::Bytes;
use smallvec::SmallVec;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Error, Observed, Outcome, Reason, Timestamp, Versioned};
use trivet_storage as storage;

use super::joint::Neighbours;
use super::pending::{Decision, Effect, Lock};
use super::steps::{Attempt, Decide, Decided, TransactionStep, Vote};
use crate::applying::ledger::{ApplyBatch, Ledger};
use crate::applying::outcomes::{OutcomeRecord, Verdict};
use crate::proposing::command::Command;

impl Ledger {
    /// Applies a step of a transaction with two phases. The caller has admitted the command.
    pub(crate) fn apply_step(
        &mut self,
        command: &Command,
        step: &TransactionStep,
        stamped: Timestamp,
        neighbours: Option<&mut Neighbours<'_>>,
        work: &mut ApplyBatch<'_>,
    ) -> storage::Result<Verdict> {
        let is_owned = match step {
            TransactionStep::Decide(Decide { attempt, .. }) | TransactionStep::Resolve(attempt) => {
                self.state.owns(&attempt.anchor)
            }
            TransactionStep::Finish { keys, .. } => keys.iter().all(|key| self.state.owns(key)),
            TransactionStep::Prepare { .. } | TransactionStep::Forget(_) => self.state.sealed_for.is_none(),
            // The shard has left its carrier.
            TransactionStep::Joint { .. } => false,
        };
        if !is_owned {
            return Ok(Err(self.wrong_epoch()));
        }

        match step {
            TransactionStep::Prepare { attempt, since } => self.prepare(command, (attempt, *since), stamped, work),
            TransactionStep::Decide(decide) => self.decide(command, decide, stamped, neighbours, work),
            TransactionStep::Finish { attempt, version, keys } => self.finish(attempt, *version, keys, work).map(Ok),
            TransactionStep::Resolve(attempt) => Ok(Ok(self.resolve(attempt))),
            TransactionStep::Forget(attempts) => {
                attempts.iter().for_each(|attempt| self.state.pending.forget(attempt, &mut work.batch));
                Ok(Ok(self.done()))
            }
            TransactionStep::Joint { .. } => unreachable!("a joint transaction was refused above"),
        }
    }

    fn prepare(
        &mut self,
        command: &Command,
        (attempt, since): (&Attempt, Timestamp),
        stamped: Timestamp,
        work: &mut ApplyBatch<'_>,
    ) -> storage::Result<Verdict> {
        let pending = &self.state.pending;
        if let Err(refusal) = pending.check_unlocked(&command.write).and_then(|()| pending.check_space()) {
            return Ok(Err(refusal));
        }
        if let Err(refusal) = self.state.admit_write(&command.settings) {
            return Ok(Err(refusal));
        }

        let prepared = self.advance(stamped);
        let evaluated = self.evaluate(command, prepared, work)?;
        let outcome = match evaluated.verdict {
            Ok(outcome) if outcome.applied => outcome,
            failed => return Ok(failed),
        };

        // A permit is needed only now. Its notice stays until these locks have ended.
        if let Err(refusal) = self.check_permits(&evaluated.versions, &mut work.scratch)? {
            return Ok(Err(refusal));
        }

        // Each key gets one lock. The order matters: a stronger effect replaces a weaker one.
        let write = &command.write;
        let tested = if evaluated.valid_until_ms.is_some() { Effect::Exclusive } else { Effect::Shared };
        let mut effects: BTreeMap<&Bytes, Effect> =
            write.conditions.iter().map(|condition| (&condition.key, tested.clone())).collect();
        effects.extend(write.operations.iter().map(|operation| (&operation.key, Effect::Exclusive)));
        for ((key, version), &has_new_ttl) in evaluated.versions.iter().zip(&evaluated.new_ttls) {
            effects.insert(key, Effect::Write { version: version.clone(), has_new_ttl });
        }

        for (key, effect) in effects {
            let lock = Lock { attempt: attempt.clone(), since, prepared, effect };
            self.state.pending.lock(key.clone(), lock, &mut work.batch, &mut work.scratch.spill)?;
        }

        // The vote reports the earliest expiry as an observed value, from which `Vote::of` reads it.
        let expiring =
            |expires_ms| Versioned { timestamp: prepared, value: Bytes::new(), expires_ms: Some(expires_ms) };
        let observed = evaluated.valid_until_ms.map(|at| Observed { condition: 0, current: Some(expiring(at)) });
        Ok(Ok(Outcome { observed, ..outcome }))
    }

    fn decide(
        &mut self,
        command: &Command,
        decide: &Decide,
        stamped: Timestamp,
        neighbours: Option<&mut Neighbours<'_>>,
        work: &mut ApplyBatch<'_>,
    ) -> storage::Result<Verdict> {
        let Decide { attempt, fingerprint, ballot, .. } = decide;
        decide.forget.iter().for_each(|attempt| self.state.pending.forget(attempt, &mut work.batch));

        let request = command.write.request;
        if let Some(first) = self.first_outcome(&attempt.anchor, request, *fingerprint, work)?
            && !planted::is(Bug::TransactionTwice)
        {
            return Ok(first.map(Decided::repeated));
        }

        let pending = &self.state.pending;
        let again = |why: &str| Ok(Err(Error::new(Reason::Conflict, format!("{why}; nothing was changed: try again"))));
        if attempt.begun <= pending.voided && !planted::is(Bug::VoidCommits) {
            return again("the transaction took too long, and its locks were released");
        }
        if let Err(refusal) = pending.check_unlocked(&command.write).and_then(|()| pending.check_space()) {
            return Ok(Err(refusal));
        }
        if let Err(refusal) = self.state.admit_write(&command.settings) {
            return Ok(Err(refusal));
        }

        // The version must not lie before any lock: readers of the other shards have relied on that.
        let floor = ballot.verdict.as_ref().ok().filter(|outcome| outcome.applied).map(|outcome| outcome.timestamp);
        let floor = floor.unwrap_or_default();
        let version = self.advance(if planted::is(Bug::CommitBeforePrepare) { stamped } else { stamped.max(floor) });
        if ballot.valid_until_ms.is_some_and(|until_ms| until_ms <= version.millis()) {
            return again("a value expired during the transaction");
        }

        let evaluated = self.evaluate(command, version, work)?;
        let own = Vote { verdict: evaluated.verdict.map(|outcome| decide.places.widen(outcome)), valid_until_ms: None };
        // A failure keeps the timestamp at which its key was tested.
        let at_version =
            |outcome: Outcome| if outcome.applied { Outcome { timestamp: version, ..outcome } } else { outcome };
        let verdict = own.and(ballot.clone()).verdict.map(at_version);

        if verdict.as_ref().is_ok_and(|outcome| outcome.applied) {
            if let Err(refusal) = self.check_permits(&evaluated.versions, &mut work.scratch)? {
                return Ok(Err(refusal));
            }

            if let Some(neighbours) = neighbours {
                let mut attached = SmallVec::new();
                self.check_attached(command, &evaluated.versions, &mut work.scratch, &mut attached)?;
                self.apply_attached((&command.write, &attached), version, neighbours, work)?;
            }

            // This is the commit. The record lets the other shards finish, even if the driver fails now.
            self.store_versions(version, evaluated.versions, None, work)?;
            work.created.extend(evaluated.created_key);
            if !planted::is(Bug::DecisionForgotten) {
                let decision = Decision { attempt: attempt.clone(), version, locked: decide.locked.clone() };
                self.state.pending.commit(decision, &mut work.batch);
            }
        }

        let record = OutcomeRecord { fingerprint: *fingerprint, decided: version, verdict: verdict.clone() };
        self.store_outcome(&attempt.anchor, request, record, false, work)?;
        Ok(verdict)
    }

    fn finish(
        &mut self,
        attempt: &Attempt,
        version: Option<Timestamp>,
        keys: &[Bytes],
        work: &mut ApplyBatch<'_>,
    ) -> storage::Result<Outcome> {
        let mut versions = Vec::new();
        for key in keys {
            let Some(lock) = self.state.pending.unlock(key, attempt, &mut work.batch) else { continue };
            // A later lock stems from a repeated Prepare, which came after the first locks had become versions.
            let Some(at) = version.filter(|&at| lock.prepared <= at || planted::is(Bug::CommitBeforePrepare)) else {
                continue;
            };
            self.state.last_timestamp = self.state.last_timestamp.max(at);
            versions.extend(lock.version_at(at).map(|version| (key.clone(), version)));
        }

        if let Some(at) = version.filter(|_| !versions.is_empty()) {
            self.store_versions(at, versions, None, work)?;
            self.state.note_late_version(at);
        }
        Ok(self.done())
    }

    fn resolve(&mut self, attempt: &Attempt) -> Outcome {
        let pending = &mut self.state.pending;
        let version = pending.decision(attempt).map(|decision| decision.version);
        if version.is_none() {
            pending.voided = pending.voided.max(attempt.begun);
        }
        Outcome { applied: version.is_some(), timestamp: version.unwrap_or_default(), ..Outcome::default() }
    }
}
