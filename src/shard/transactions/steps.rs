//! The commands of transactions, and what their outcomes mean.

use bytes::Bytes;
use trivet_base::types::{Error, Kind, Outcome, Reason, Result, ShardId, Timestamp};

/// How far the version of a transaction may be ahead of both the coordinator's clock and its oldest shard.
pub const CLOCKS_APART_MS: u64 = 10_000;

/// One try of a transaction with two phases.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Attempt {
    /// The first encoded key of the transaction. The shard that owns it is the coordinator.
    pub anchor: Bytes,
    /// When the attempt began. The coordinator makes attempts void up to a time, so it needs no record for each.
    pub begun: Timestamp,
    /// A random number that tells attempts apart.
    pub nonce: u64,
}

/// What a command does for a transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TransactionStep {
    /// The command's write is a whole transaction, whose keys belong to guests of one carrier.
    Joint {
        /// The guests besides the one whose piece contains the command.
        others: Vec<ShardId>,
        /// The time of the leader's clock.
        now: Timestamp,
    },
    /// Evaluates the command's write and locks its keys. The outcome is a [`Vote`].
    Prepare {
        /// The attempt that will hold the locks.
        attempt: Attempt,
        /// The seniority of the attempt. It waits long only for attempts with a greater value.
        since: Timestamp,
    },
    /// Commits or declines a transaction. The command's write is the coordinator's part. The outcome is a [`Decided`].
    Decide(Decide),
    /// Ends the locks of an attempt.
    Finish {
        /// Only the locks of this attempt end.
        attempt: Attempt,
        /// The version of the transaction; `None` if the attempt is aborted.
        version: Option<Timestamp>,
        /// The encoded keys that the attempt has locked in this shard.
        keys: Vec<Bytes>,
    },
    /// Asks the coordinator about an attempt. If it is committed, the outcome is applied and has its version.
    /// Otherwise the attempt is void from now on.
    Resolve(Attempt),
    /// Removes the commit records of attempts that all shards have finished.
    Forget(Vec<Attempt>),
}

/// The command with which the coordinator commits or declines an attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decide {
    /// The attempt to decide. The coordinator refuses it if it is void.
    pub attempt: Attempt,
    /// As in [`TransactionStep::Prepare`].
    pub since: Timestamp,
    /// The fingerprint of the whole transaction.
    pub fingerprint: u32,
    /// Where the coordinator's part stands in the transaction.
    pub places: Places,
    /// The votes of the other shards, taken together.
    pub ballot: Ballot,
    /// The keys that the other shards have locked.
    pub locked: Vec<Bytes>,
    /// Commit records to remove, as by [`TransactionStep::Forget`].
    pub forget: Vec<Attempt>,
}

/// The places of one shard's conditions and operations in their transaction.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Places {
    /// For each condition and then each operation of the part: its index among all conditions and then all operations.
    pub indexes: Vec<u32>,
    /// Number of conditions in the transaction.
    pub conditions: u32,
    /// Number of operations in the transaction.
    pub operations: u32,
}

impl Places {
    /// Changes the indexes in the outcome of the part to those of the transaction.
    pub(super) fn widen(&self, mut outcome: Outcome) -> Outcome {
        if let Some(observed) = outcome.observed.as_mut() {
            observed.condition = self.indexes.get(observed.condition as usize).copied().unwrap_or(u32::MAX);
        }

        if !outcome.integers.is_empty() {
            let mut all = vec![None; self.operations as usize];
            let operations = self.indexes.iter().filter_map(|index| index.checked_sub(self.conditions));
            for (index, integer) in operations.zip(outcome.integers) {
                if let Some(place) = all.get_mut(index as usize) {
                    *place = integer;
                }
            }
            outcome.integers = all;
        }
        outcome
    }
}

/// The answer of a shard to [`TransactionStep::Prepare`], with the indexes of the whole transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Vote {
    /// The outcome that the part would have. If it is applied, the shard holds locks with the outcome's timestamp.
    pub verdict: Result<Outcome>,
    /// The earliest expiry of a value on which the verdict relies, in milliseconds since 1970.
    pub valid_until_ms: Option<u64>,
}

impl Vote {
    /// The vote in the answer of the shard whose part has these places. Fails if the shard has not voted.
    pub fn of(answer: Result<Outcome>, places: &Places) -> Result<Vote> {
        match answer {
            Ok(mut outcome) => {
                // A prepared part observes the value that expires first.
                let applied = outcome.applied;
                let expiring = outcome.observed.take_if(|_| applied);
                let valid_until_ms = expiring.and_then(|observed| observed.current?.expires_ms);
                Ok(Vote { verdict: Ok(places.widen(outcome)), valid_until_ms })
            }
            Err(error) if error.kind() == Kind::Invalid => Ok(Vote { verdict: Err(error), valid_until_ms: None }),
            Err(error) => Err(error),
        }
    }
}

/// Several votes taken together: applied if all are, with the latest timestamp and all sums. Otherwise the first failure.
pub type Ballot = Vote;

impl Ballot {
    /// The ballot without votes.
    pub fn empty() -> Ballot {
        Vote { verdict: Ok(Outcome { applied: true, ..Outcome::default() }), valid_until_ms: None }
    }

    /// Adds a vote.
    pub fn and(self, other: Vote) -> Ballot {
        let valid_until_ms = self.valid_until_ms.into_iter().chain(other.valid_until_ms).min();
        let verdict = match (self.verdict, other.verdict) {
            (Ok(mut one), Ok(other)) if one.applied && other.applied => {
                one.timestamp = one.timestamp.max(other.timestamp);
                one.integers.resize(one.integers.len().max(other.integers.len()), None);
                one.integers.iter_mut().zip(other.integers).for_each(|(sum, other)| *sum = sum.or(other));
                Ok(one)
            }
            (one, other) => first_failure(one, other),
        };
        Vote { verdict, valid_until_ms }
    }
}

/// Of two verdicts, the one to report: the first condition or bound that failed, or else an error.
pub fn first_failure(one: Result<Outcome>, other: Result<Outcome>) -> Result<Outcome> {
    let rank = |verdict: &Result<Outcome>| match verdict {
        Ok(Outcome { observed: Some(observed), .. }) => (0, observed.condition),
        Err(_) => (1, 0),
        Ok(_) => (2, 0),
    };
    if rank(&other) < rank(&one) { other } else { one }
}

/// The answer of the coordinator to [`TransactionStep::Decide`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decided {
    /// The outcome of the request.
    pub outcome: Outcome,
    /// Whether this attempt has committed. False if an earlier attempt of the request has, although `outcome` is
    /// applied.
    pub is_committed: bool,
}

impl Decided {
    /// Reads the outcome of the command.
    pub fn of(outcome: Outcome) -> Decided {
        Decided { is_committed: outcome.applied, outcome: Outcome { applied: outcome.observed.is_none(), ..outcome } }
    }

    /// The outcome of a command that has found the outcome of an earlier attempt. It is never applied. An outcome that
    /// really was not applied names its condition, so [`Decided::of`] can tell the two apart.
    pub(super) fn repeated(first: Outcome) -> Outcome {
        Outcome { applied: false, ..first }
    }
}

/// Checks that a transaction may have a version as late as `newest`. Otherwise one shard whose time is far ahead would
/// take the others into the future, where their values expire early.
pub fn check_clocks(newest: Timestamp, oldest: Timestamp, now: Timestamp) -> Result<()> {
    let ahead_ms = newest.millis().saturating_sub(oldest.max(now).millis());
    if ahead_ms <= CLOCKS_APART_MS {
        return Ok(());
    }

    Err(Error::new(
        Reason::ClocksApart,
        format!(
            "one shard of the transaction has versions {} s ahead of the clocks; nothing was changed: correct the \
             clocks of the nodes, and wait until they have reached these versions",
            ahead_ms / 1_000
        ),
    ))
}
