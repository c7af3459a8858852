//! The protobuf form of the commands, records and answers of transactions.

use bytes::Bytes;
use prost::Message;
use trivet_base::types::{Error, NodeId, Outcome, Reason, Result, ShardId, Timestamp};
use trivet_storage::mvcc::Version;
use trivet_wire::proto::internal::{self as log, transaction_step::Step};

use super::pending::{Decision, Effect, Lock};
use super::steps::{Attempt, Decide, Places, TransactionStep, Vote};
use crate::applying::outcomes::{OutcomeRecord, Verdict};

impl Attempt {
    fn to_log(&self) -> log::Attempt {
        log::Attempt { anchor: self.anchor.clone(), begun: self.begun.0, nonce: self.nonce }
    }

    fn from_log(attempt: log::Attempt) -> Attempt {
        Attempt { anchor: attempt.anchor, begun: Timestamp(attempt.begun), nonce: attempt.nonce }
    }
}

impl TransactionStep {
    pub(crate) fn to_log(&self) -> log::TransactionStep {
        let all = |attempts: &[Attempt]| attempts.iter().map(Attempt::to_log).collect();
        let (step, attempt) = match self {
            TransactionStep::Joint { others, now } => {
                (Step::Joint(log::Joint { others: others.iter().map(|shard| shard.0).collect(), now: now.0 }), None)
            }
            TransactionStep::Prepare { attempt, since } => (Step::PrepareSince(since.0), Some(attempt)),
            TransactionStep::Decide(decide) => {
                let form = log::Decide {
                    since: decide.since.0,
                    fingerprint: decide.fingerprint,
                    indexes: decide.places.indexes.clone(),
                    conditions: decide.places.conditions,
                    operations: decide.places.operations,
                    votes: encode_verdict(&decide.ballot.verdict),
                    valid_until_ms: decide.ballot.valid_until_ms,
                    locked: decide.locked.clone(),
                    forget: all(&decide.forget),
                };
                (Step::Decide(form), Some(&decide.attempt))
            }
            TransactionStep::Finish { attempt, version, keys } => {
                (Step::Finish(log::Finish { version: version.map(|at| at.0), keys: keys.clone() }), Some(attempt))
            }
            TransactionStep::Resolve(attempt) => (Step::Resolve(true), Some(attempt)),
            TransactionStep::Forget(attempts) => (Step::Forget(log::Forget { attempts: all(attempts) }), None),
        };
        log::TransactionStep { attempt: attempt.map(Attempt::to_log), step: Some(step) }
    }

    pub(crate) fn from_log(form: log::TransactionStep) -> Result<TransactionStep> {
        let attempt = Attempt::from_log(form.attempt.unwrap_or_default());
        let all = |attempts: Vec<log::Attempt>| attempts.into_iter().map(Attempt::from_log).collect();
        Ok(match form.step.ok_or_else(|| Error::internal("a step of a transaction in the log has no kind"))? {
            Step::Joint(log::Joint { others, now }) => {
                TransactionStep::Joint { others: others.into_iter().map(ShardId).collect(), now: Timestamp(now) }
            }
            Step::PrepareSince(since) => TransactionStep::Prepare { attempt, since: Timestamp(since) },
            Step::Decide(form) => TransactionStep::Decide(Decide {
                attempt,
                since: Timestamp(form.since),
                fingerprint: form.fingerprint,
                places: Places { indexes: form.indexes, conditions: form.conditions, operations: form.operations },
                ballot: Vote {
                    verdict: OutcomeRecord::decode(form.votes)?.verdict,
                    valid_until_ms: form.valid_until_ms,
                },
                locked: form.locked,
                forget: all(form.forget),
            }),
            Step::Finish(log::Finish { version, keys }) => {
                TransactionStep::Finish { attempt, version: version.map(Timestamp), keys }
            }
            Step::Resolve(_) => TransactionStep::Resolve(attempt),
            Step::Forget(log::Forget { attempts }) => TransactionStep::Forget(all(attempts)),
        })
    }
}

impl Lock {
    pub(crate) fn encode(&self) -> Bytes {
        let mut record = log::LockRecord {
            attempt: Some(self.attempt.to_log()),
            since: self.since.0,
            prepared: self.prepared.0,
            exclusive: self.effect != Effect::Shared,
            ..Default::default()
        };
        if let Effect::Write { version, has_new_ttl } = &self.effect {
            record.writes = true;
            record.has_new_ttl = *has_new_ttl;
            record.value = version.value.clone();
            record.expires_ms = version.expires_ms;
        }
        record.encode_to_vec().into()
    }

    pub(super) fn decode(bytes: Bytes) -> Result<Lock> {
        let record: log::LockRecord = decode(bytes)?;
        let prepared = Timestamp(record.prepared);
        let version = Version { timestamp: prepared, value: record.value, expires_ms: record.expires_ms };
        let effect = match (record.writes, record.exclusive) {
            (true, _) => Effect::Write { version, has_new_ttl: record.has_new_ttl },
            (false, true) => Effect::Exclusive,
            (false, false) => Effect::Shared,
        };
        let attempt = Attempt::from_log(record.attempt.unwrap_or_default());
        Ok(Lock { attempt, since: Timestamp(record.since), prepared, effect })
    }
}

impl Decision {
    pub(crate) fn encode(&self) -> Bytes {
        let attempt = Some(self.attempt.to_log());
        log::CommitRecord { attempt, version: self.version.0, locked: self.locked.clone() }.encode_to_vec().into()
    }

    pub(super) fn decode(bytes: Bytes) -> Result<Decision> {
        let log::CommitRecord { attempt, version, locked } = decode(bytes)?;
        Ok(Decision { attempt: Attempt::from_log(attempt.unwrap_or_default()), version: Timestamp(version), locked })
    }
}

/// Encodes the answer to a step for the node that has sent it.
pub fn encode_answer(answer: &Result<Outcome>) -> Bytes {
    let leader = answer.as_ref().err().and_then(|error| error.leader).map(|node| node.0);
    log::StepAnswer { verdict: encode_verdict(answer), leader }.encode_to_vec().into()
}

/// Decodes the answer to a step.
pub fn decode_answer(bytes: Bytes) -> Result<Outcome> {
    let log::StepAnswer { verdict, leader } = decode(bytes)?;
    OutcomeRecord::decode(verdict)?.verdict.map_err(|error| error.with_leader(leader.map(NodeId)))
}

fn encode_verdict(verdict: &Verdict) -> Bytes {
    let decided = verdict.as_ref().map_or(Timestamp::ZERO, |outcome| outcome.timestamp);
    OutcomeRecord { fingerprint: 0, decided, verdict: verdict.clone() }.encode()
}

fn decode<M: Message + Default>(bytes: Bytes) -> Result<M> {
    M::decode(bytes).map_err(|error| {
        Error::new(Reason::Corruption, format!("a record of a transaction cannot be decoded: {error}"))
    })
}
