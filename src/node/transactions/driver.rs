//! Runs a transaction on the node that leads the shard of its first key.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::{join_all, try_join_all};
use tokio::sync::oneshot;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Instant, Wait, random_u64, sleep, spawn, waiting};
use trivet_base::types::{Error, Kind, Outcome, Rank, Reason, Result, ShardDescriptor, Timestamp, Write};
use trivet_shard::transactions::{
    Ballot, Coordinating, Decide, Decided, KeyAdmission, KeyClaim, TransactionStep, Vote, check_clocks, seniority,
};
use trivet_shard::{Command, Shard, attach_effects};

use super::parts::{self, TransactionPart};
use super::{Transactions, metrics};

/// The first and the longest pause after a conflict. Each pause is random, up to twice as long as the one before.
const CONFLICT_PAUSE: (Duration, Duration) = (Duration::from_millis(1), Duration::from_millis(32));
/// How long one call repeats attempts after conflicts. A node that has forwarded it waits a little longer.
const CONFLICTS_FOR: Duration = Duration::from_secs(1);
/// Timeout of the votes of one attempt.
const VOTES_TIMEOUT: Duration = Duration::from_millis(1_200);

/// The shards of a transaction, each with its keys. The first one is the coordinator.
type KeysByShard = Vec<(Arc<ShardDescriptor>, Vec<Bytes>)>;

/// What the driver of an attempt knows about its end.
enum AttemptEnd {
    Committed(Timestamp),
    Aborted,
    Unknown,
}

fn shards_changed() -> Error {
    Error::new(Reason::WrongEpoch, "the shards of the transaction have changed; try again")
}

impl Transactions {
    /// Commits a transaction on encoded keys. `shard` is the local replica of the shard that owns the first key.
    ///
    /// Errors: those of a write; `KEY_LOCKED` if other transactions were in the way for too long; `CLOCKS_APART`.
    pub async fn run(
        self: &Arc<Self>,
        shard: &Arc<Shard>,
        whole: &Command,
        rank: Rank,
        deadline: Instant,
    ) -> Result<Outcome> {
        let is_obstacle = |error: &Error| match error.reason {
            Reason::KeyLocked | Reason::ClocksApart => true,
            _ => matches!(error.kind(), Kind::Unavailable | Kind::Redirect) && shard.is_leader(),
        };
        match self.attempt_after_conflicts(shard, whole, rank, deadline).await {
            // A repeat gets its first answer even if the other shards cannot take part now.
            Err(error) if is_obstacle(&error) => Box::pin(shard.first_answer(whole)).await.unwrap_or(Err(error)),
            ended => ended,
        }
    }

    async fn attempt_after_conflicts(
        self: &Arc<Self>,
        shard: &Arc<Shard>,
        whole: &Command,
        rank: Rank,
        deadline: Instant,
    ) -> Result<Outcome> {
        let clock = self.member.clock();
        let until = deadline.min(clock.now() + CONFLICTS_FOR);
        let mut pause = CONFLICT_PAUSE.0;
        loop {
            let error = match self.attempt(shard, whole, rank, deadline).await {
                Err(error) if KeyAdmission::ends_call(&error, clock.now(), deadline) => return Err(error),
                Err(error) if matches!(error.reason, Reason::KeyLocked | Reason::Conflict) => error,
                ended => return ended,
            };

            ::metrics::counter!(metrics::CONFLICTS).increment(1);
            if clock.now() + 2 * pause >= until {
                return Err(Error::new(Reason::KeyLocked, error.message));
            }
            sleep(Duration::from_micros(random_u64() % pause.as_micros() as u64)).await;
            pause = CONFLICT_PAUSE.1.min(2 * pause);
        }
    }

    async fn attempt(
        self: &Arc<Self>,
        shard: &Arc<Shard>,
        whole: &Command,
        rank: Rank,
        deadline: Instant,
    ) -> Result<Outcome> {
        if !shard.is_leader() {
            return Err(shard.not_leader());
        }
        self.fitness.refuse_batch(shard, &whole.write)?;
        shard.admit(rank)?;
        shard.await_permits(&whole.write, deadline).await?;

        let shards = parts::by_shard(&self.member.directory(), whole.write.keys())?;
        let Some(((first, _), others)) = shards.split_first().filter(|((first, _), _)| first.id == shard.id()) else {
            return Err(shards_changed());
        };

        self.count_attempt(first.table, &whole.write, others.len());
        if others.is_empty() {
            let served = shard.commit(&mut Command { epoch: first.epoch, ..whole.clone() }, deadline).await?;
            self.paths.shard.increment(1);
            return Ok(served.body);
        }

        self.partners.lock().count(first.table, others.iter().map(|(other, _)| other.table), self.member.clock().now());

        // Guests of one carrier share a log, so one entry commits the transaction in all of them.
        if let Some(guests) = self.guests_beside(shard, others) {
            // One guest after the other would take so long that the first permits are revoked again.
            let permits = Vec::from_iter(guests.iter().map(|guest| guest.await_permits(&whole.write, deadline)));
            try_join_all(permits).await?;

            for (guest, (_, keys)) in guests.iter().zip(others) {
                guest.admit(rank)?;
                guest.load().count(&keys[0]);
                guest.await_unlocked(&whole.write, None, deadline).await?;
            }

            let all = Vec::from_iter([&**shard].into_iter().chain(guests.iter().map(Arc::as_ref)));
            let attached = attach_effects(&all, &whole.write, deadline).await;

            let others = guests.iter().map(|guest| guest.id()).collect();
            let now = self.member.clock().stamp();
            let step = Some(Box::new(TransactionStep::Joint { others, now }));
            return shard
                .transact(Command { step, attached, ..whole.clone() }, deadline)
                .await
                .inspect(|_| self.paths.carrier.increment(1));
        }

        // Boxed, so that the two cheaper paths do not copy its large future.
        let outcome = Box::pin(self.in_two_phases(shard, whole, shards, deadline)).await?;
        self.paths.phases.increment(1);
        Ok(outcome)
    }

    /// The local replicas of the other shards, if they are all guests of the same carrier as `shard`.
    fn guests_beside(&self, shard: &Shard, others: &[(Arc<ShardDescriptor>, Vec<Bytes>)]) -> Option<Vec<Arc<Shard>>> {
        let carrier = shard.carrier()?;
        let is_beside = |guest: &Arc<Shard>| guest.carrier() == Some(carrier) && !guest.has_ended();
        others.iter().map(|(other, _)| self.member.replicas().get(other.id).filter(is_beside)).collect()
    }

    /// Waits until no undecided attempt of this node conflicts with a transaction.
    async fn claim_keys(
        &self,
        shard: &Shard,
        whole: &Write,
        shards: &KeysByShard,
        deadline: Instant,
    ) -> Result<KeyClaim> {
        let is_own = |key: &Bytes| parts::lies_in(&shards[0].0, key);
        let claim = self.admission.admit(whole, is_own, self.member.clock(), deadline).await?;
        if !claim.has_waited() {
            return Ok(claim);
        }

        // After an election or a split, the whole queue would otherwise prepare in vain.
        if !shard.is_leader() {
            return Err(shard.not_leader());
        }
        let directory = self.member.directory();
        for (planned, keys) in shards {
            let current = parts::locate(&directory, &keys[0])?;
            if (current.id, current.epoch) != (planned.id, planned.epoch) {
                return Err(shards_changed());
            }
        }
        Ok(claim)
    }

    /// Runs one attempt in a task of its own, which ends its locks after the answer, and even if the caller has left.
    async fn in_two_phases(
        self: &Arc<Self>,
        shard: &Arc<Shard>,
        whole: &Command,
        shards: KeysByShard,
        deadline: Instant,
    ) -> Result<Outcome> {
        let claim = self.claim_keys(shard, &whole.write, &shards, deadline).await?;
        let coordinating = shard.coordinate(shards[0].1[0].clone())?;
        // A node keeps the replica of a dropped table only for the attempts that it knows. So check that the table
        // still exists, now that the attempt is registered.
        parts::locate(&self.member.directory(), &coordinating.attempt.anchor)?;

        let (answer, answered) = oneshot::channel();
        let this = self.clone();
        let shard = shard.clone();
        let whole = whole.clone();
        spawn(async move {
            let parts = shards.into_iter().map(|(shard, _)| parts::part(shard, &whole.write)).collect();
            let mut locked = Vec::new();
            let decided = this.decide(&shard, (&whole, parts), &coordinating, &mut locked, deadline).await;
            // The next attempt can prepare its other keys while this one finishes.
            drop(claim);

            let end = match &decided {
                Ok(Decided { outcome, is_committed: true }) => AttemptEnd::Committed(outcome.timestamp),
                Err(error) if error.kind().leaves_open() => AttemptEnd::Unknown,
                Ok(_) | Err(_) => AttemptEnd::Aborted,
            };
            let _ = answer.send(decided.map(|decided| decided.outcome));

            let attempt = coordinating.attempt.clone();
            // If this fails, the sweepers end the attempt.
            let _ = match end {
                AttemptEnd::Committed(at) => this.deliver(&shard, attempt, at, &locked).await,
                AttemptEnd::Aborted => this.finish(&attempt, None, &locked).await,
                AttemptEnd::Unknown => {
                    drop(coordinating);
                    this.resolve(&attempt, &locked).await
                }
            };
        });
        waiting(Wait::Replication, answered).await.unwrap_or_else(|_| {
            let text = "the node stopped while the transaction was in flight; repeat it with the same request id";
            Err(Error::new(Reason::ResultUndetermined, text))
        })
    }

    /// Prepares the other shards, and lets the coordinator decide. Adds the keys that may be locked to `locked`.
    async fn decide(
        &self,
        shard: &Shard,
        (whole, mut parts): (&Command, Vec<TransactionPart>),
        Coordinating { attempt, .. }: &Coordinating,
        locked: &mut Vec<Bytes>,
        deadline: Instant,
    ) -> Result<Decided> {
        let clock = self.member.clock();
        let command = |write, step| Command { write, settings: whole.settings.clone(), ..Command::of_step(step) };

        // A later attempt that locked the coordinator's keys now could end up waiting for this one.
        let own = parts.remove(0);
        let since = seniority(clock);
        let _turn = shard.reserve_turn(&own.write, Some(since))?;

        let until = deadline.min(clock.now() + VOTES_TIMEOUT);
        let prepare = |part: &TransactionPart| {
            command(part.write.clone(), TransactionStep::Prepare { attempt: attempt.clone(), since })
        };
        let answers = join_all(parts.iter().map(|part| self.send(&part.shard, prepare(part), until))).await;

        let mut ballot = Ballot::empty();
        let mut missing = None;
        let mut oldest = shard.state().last_timestamp;
        for (part, answer) in parts.iter().zip(answers) {
            // A shard whose answer was lost may hold locks too.
            if answer.as_ref().map_or_else(|error| error.kind().leaves_open(), |outcome| outcome.applied) {
                locked.extend(part.write.keys().cloned());
            }
            match Vote::of(answer, &part.places) {
                Ok(vote) => {
                    oldest = vote.verdict.as_ref().map_or(oldest, |outcome| oldest.min(outcome.timestamp));
                    ballot = ballot.and(vote);
                }
                Err(_) if planted::is(Bug::CommitWithoutVote) => {}
                Err(error) => missing = Some(self.without_vote(error, &part.shard)),
            }
        }

        if let Some(error) = missing {
            return Err(error);
        }
        let newest = ballot.verdict.as_ref().map_or(Timestamp::ZERO, |outcome| outcome.timestamp);
        check_clocks(newest.max(shard.state().last_timestamp), oldest, clock.stamp())?;

        // The coordinator writes its keys without locks, so its local views can take their rows in the same entry.
        let write = Write { request: whole.write.request, ..own.write.clone() };
        let attached = attach_effects(&[shard], &write, deadline).await;
        let decide = Decide {
            attempt: attempt.clone(),
            since,
            fingerprint: whole.fingerprint(),
            places: own.places,
            ballot,
            locked: locked.clone(),
            forget: Vec::new(),
        };

        // This entry of the coordinator's log commits or aborts the transaction.
        let deciding = Command { attached, ..command(write, TransactionStep::Decide(decide)) };
        shard.transact(deciding, deadline).await.map(Decided::of)
    }

    /// The error of an attempt in which a shard has not voted. The attempt cannot commit, so its result is certain.
    fn without_vote(&self, error: Error, shard: &ShardDescriptor) -> Error {
        match error.kind() {
            Kind::BackOff | Kind::Refresh => Error { leader: None, ..error },
            _ if error.reason == Reason::DiskFull => error,
            _ => self.member.explain_outage(Error { leader: None, ..self.member.no_leader(shard) }, shard, &[]),
        }
    }
}
