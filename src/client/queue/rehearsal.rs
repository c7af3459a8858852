//! Finds out whether a transaction would be applied, before a queue is created for its jobs.
//!
//! A rehearsal is the transaction with a last part that always fails. So it changes nothing, and its outcome names the
//! first part that fails. The added part needs no further right, and the first key stays the same.

use trivet_base::types::{Action, Outcome, RequestId, Test, Transaction};

/// Maximum number of rehearsals of one transaction. The first one finds any condition or bound that fails.
const REHEARSALS_MAX: usize = 8;

/// A transaction that is never applied.
pub(super) struct Rehearsal {
    transaction: Transaction,
    /// The index of the first added part, as an outcome counts it.
    added_at: usize,
}

impl Rehearsal {
    /// The rehearsals of a transaction, in their order. There are none if the state of its keys cannot make it fail, or if
    /// only its queue can store its outcome.
    pub fn all(transaction: &Transaction) -> Vec<Rehearsal> {
        let Transaction { request, conditions, operations } = transaction;
        if operations.is_empty() && request.is_some() {
            return Vec::new();
        }

        // The added part hides the errors of other shards, such as `NOT_AN_INTEGER`. So each key gets its turn.
        let mut all = Vec::new();
        let is_blind =
            |action: &Action| matches!(action, Action::Put { .. } | Action::Delete | Action::Rollback { .. });
        for (table, operation) in
            operations.iter().filter(|(_, operation)| !is_blind(&operation.action)).take(REHEARSALS_MAX)
        {
            let deleted = transaction.clone().then(table, operation.key.clone(), Action::Delete);
            let failing = deleted.then(table, operation.key.clone(), Action::Expire { ttl_ms: None });
            all.push(Rehearsal { transaction: failing, added_at: conditions.len() + operations.len() });
        }

        if all.is_empty()
            && let Some((table, condition)) = conditions.first()
        {
            let absent = transaction.clone().when(table, condition.key.clone(), Test::Absent);
            let failing = absent.when(table, condition.key.clone(), Test::Present);
            all.push(Rehearsal { transaction: failing, added_at: conditions.len() });
        }
        all
    }

    /// The transaction to send under this id.
    pub fn with_id(&self, id: RequestId) -> Transaction {
        Transaction { request: Some(id), ..self.transaction.clone() }
    }

    /// Whether a part of the caller's transaction has failed. The outcome is then also that of this transaction.
    pub fn has_failed(&self, outcome: &Outcome) -> bool {
        outcome.observed.as_ref().is_some_and(|observed| (observed.condition as usize) < self.added_at)
    }
}
