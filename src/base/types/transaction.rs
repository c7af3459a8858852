//! A transaction as a plain value: a batch whose keys may lie in any tables and shards.

use bytes::Bytes;

use super::{Action, Condition, Error, Observed, Operation, Outcome, Reason, Request, RequestId, Result, Test, Verb};

/// Maximum number of conditions plus operations in one transaction.
pub const TRANSACTION_OPERATIONS_MAX: usize = 256;
/// Maximum number of bytes of keys and values in one transaction.
pub const TRANSACTION_BYTES_MAX: usize = 4 << 20;

/// An atomic batch over any keys of any tables. Its outcome is that of a [`Write`](super::Write).
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Transaction {
    /// Without an id, a retry could take effect a second time, so the sender must not retry.
    pub request: Option<RequestId>,
    /// The transaction takes effect only if all these conditions hold. Each comes with the name of its table.
    pub conditions: Vec<(String, Condition)>,
    /// The changes, in order, each with the name of its table. Each operation sees the effects of those before it.
    pub operations: Vec<(String, Operation)>,
}

/// The part of a transaction that kept it from being applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failed {
    /// The condition with this index did not hold.
    Condition(usize),
    /// The operation with this index was not possible: a sum beyond its bounds, or an expiry for an absent key.
    Operation(usize),
}

impl Failed {
    /// The failed part of a batch or transaction that has this number of conditions.
    pub fn of(observed: &Observed, conditions: usize) -> Failed {
        let index = observed.condition as usize;
        index.checked_sub(conditions).map_or(Failed::Condition(index), Failed::Operation)
    }
}

impl Transaction {
    /// Adds a condition that must hold for the transaction to take effect.
    pub fn when(mut self, table: impl Into<String>, key: impl Into<Bytes>, test: Test) -> Transaction {
        self.conditions.push((table.into(), Condition { key: key.into(), test }));
        self
    }

    /// Adds an operation, which sees the effects of those before it.
    pub fn then(mut self, table: impl Into<String>, key: impl Into<Bytes>, action: Action) -> Transaction {
        self.operations.push((table.into(), Operation { key: key.into(), action }));
        self
    }

    /// The part that failed according to an outcome of this transaction. `None` if it was applied.
    pub fn failed(&self, outcome: &Outcome) -> Option<Failed> {
        Some(Failed::of(outcome.observed.as_ref()?, self.conditions.len()))
    }

    /// Each table once, with what the transaction does there: it writes, or it only reads for a condition.
    pub fn tables(&self) -> Vec<(&str, Verb)> {
        let mut tables: Vec<(&str, Verb)> = Vec::new();
        for (at, (table, _)) in self.keys().enumerate() {
            if tables.iter().all(|(known, _)| *known != table) {
                tables.push((table, if at < self.operations.len() { Verb::Write } else { Verb::Read }));
            }
        }
        tables
    }

    /// The tables and keys of the operations, and then those of the conditions.
    pub fn keys(&self) -> impl Iterator<Item = (&str, &Bytes)> {
        let written = self.operations.iter().map(|(table, operation)| (table.as_str(), &operation.key));
        written.chain(self.conditions.iter().map(|(table, condition)| (table.as_str(), &condition.key)))
    }

    /// The first of the [keys](Transaction::keys). Its shard coordinates the transaction and stores the outcome.
    pub fn anchor(&self) -> Option<(&str, &Bytes)> {
        self.keys().next()
    }

    /// Like [`Transaction::anchor`], with the error for an empty transaction.
    pub fn require_anchor(&self) -> Result<(&str, &Bytes)> {
        let empty = || Error::new(Reason::BatchTooLarge, "a transaction needs at least one operation or condition");
        self.anchor().ok_or_else(empty)
    }
}

impl Request {
    /// Whether this is a batch, a transaction, a claim or a feed. Without a response, its effect is unknown.
    pub fn is_write(&self) -> bool {
        matches!(self, Request::Write(_) | Request::Transact(_) | Request::Claim(_) | Request::Feed(_))
    }
}
