//! Lets the attempts of one transaction with jobs count once for the limits of rules.
//!
//! A client sends such a transaction again after each rehearsal, and when the floor of a lane has moved. The node does not
//! have to trust the client for this. An attempt without an effect leaves a record of the limits that have counted it. One
//! further attempt can use the record, if it has the expected request id and the same keys outside of queues. So one count
//! admits at most one applied transaction. Rules that refuse decide about every attempt.

use std::collections::{BTreeSet, HashMap};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::Instant;
use trivet_base::types::{RequestId, Response, Result, Transaction};
use trivet_client::queue::{next_attempt_id, queue_of_table};
use trivet_node::rules::CountedLimits;

/// Maximum number of attempts that count once. It exceeds the rehearsals, lanes and conflicts of any call.
const ATTEMPTS_MAX: u32 = 128;
/// How long after its first attempt a call may continue. Otherwise a caller could save up its counts.
const CALL_TIME_MAX: Duration = Duration::from_secs(60);
/// A record is kept for at least this many newer ones, and at most twice as many.
const RECORDS_MAX: usize = 4_096;

/// The calls that a further attempt may continue.
#[derive(Default)]
pub struct TransactionAttempts {
    /// The newer and the older records, by the expected request id and a hash of the keys.
    records: Mutex<[HashMap<(RequestId, u64), TransactionAttempt>; 2]>,
}

/// What one attempt of a transaction passes on to the next.
#[derive(Debug)]
pub struct TransactionAttempt {
    /// The limits that have counted this attempt or an earlier one.
    pub counted: CountedLimits,
    id: RequestId,
    keys: u64,
    number: u32,
    expires: Instant,
}

impl TransactionAttempts {
    /// Begins an attempt, which may continue an earlier one. `None` for a transaction without a request id.
    pub fn begin(&self, transaction: &Transaction, now: Instant) -> Option<Box<TransactionAttempt>> {
        let id = transaction.request?;
        let keys = hash_of_keys(transaction);
        let recorded = self.records.lock().iter_mut().find_map(|records| records.remove(&(id, keys)));

        let first = || TransactionAttempt {
            counted: CountedLimits::default(),
            id,
            keys,
            number: 1,
            expires: now + CALL_TIME_MAX,
        };
        Some(Box::new(recorded.filter(|attempt| now < attempt.expires).unwrap_or_else(first)))
    }

    /// Records an attempt that has certainly had no effect.
    pub fn finish(&self, attempt: TransactionAttempt, result: &Result<Response>) {
        let id = match result {
            _ if attempt.counted.is_empty() || attempt.number >= ATTEMPTS_MAX => return,
            Ok(Response::Written(outcome)) if !outcome.body.applied => next_attempt_id(attempt.id),
            Err(error) if !error.kind().leaves_open() => attempt.id,
            _ => return,
        };

        let [newer, older] = &mut *self.records.lock();
        if newer.len() >= RECORDS_MAX {
            *older = std::mem::take(newer);
        }
        newer.insert((id, attempt.keys), TransactionAttempt { id, number: attempt.number + 1, ..attempt });
    }
}

/// A hash of the keys that all attempts of a transaction have.
fn hash_of_keys(transaction: &Transaction) -> u64 {
    let keys: BTreeSet<_> = transaction.keys().filter(|(table, _)| queue_of_table(table).is_none()).collect();
    let mut hasher = DefaultHasher::new();
    keys.hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;
    use trivet_base::types::{Action, Error, Rank, Reason, Request};
    use trivet_node::router::Context;

    use super::*;
    use crate::service::testing;

    #[tokio::test(start_paused = true)]
    async fn only_one_attempt_with_the_same_keys_continues_an_attempt_without_an_effect() {
        let attempts = TransactionAttempts::default();
        let now = Clock::system().now();
        let write = Request::Write(Default::default());
        let applied = testing::echo_node().execute("t", write, Context::new(now, Rank::TOP)).await;
        let Ok(Response::Written(mut outcome)) = applied.clone() else { panic!("{applied:?}") };
        outcome.body.applied = false;
        let unapplied = Ok(Response::Written(outcome));
        let failed = |reason| Err(Error::new(reason, "for a test"));

        let is_counted = |id, key: &'static str, at, result: &Result<Response>| {
            let transaction = Transaction { request: Some(id), ..Transaction::default() };
            let attempt = attempts.begin(&transaction.then("t", key, Action::Delete), at).expect("it has an id");
            let is_first = attempt.counted.is_empty();
            attempt.counted.insert(1);
            attempts.finish(*attempt, result);
            is_first
        };
        let first = |sequence| RequestId { client: 1, sequence, issued_ms: 1 };
        let second = |sequence| next_attempt_id(first(sequence));

        assert!(is_counted(first(1), "k", now, &failed(Reason::UnknownTable)));
        assert!(!is_counted(first(1), "k", now, &unapplied));
        assert!(is_counted(second(1), "other", now, &applied));
        assert!(!is_counted(second(1), "k", now, &applied));
        assert!(is_counted(second(1), "k", now, &applied), "the record is used");
        assert!(is_counted(next_attempt_id(second(1)), "k", now, &applied), "an applied attempt ends the call");

        assert!(is_counted(first(2), "k", now, &failed(Reason::ResultUndetermined)));
        assert!(is_counted(first(2), "k", now, &unapplied));
        assert!(is_counted(second(2), "k", now + CALL_TIME_MAX, &applied));

        let counts = (0..2 * ATTEMPTS_MAX).filter(|_| is_counted(first(3), "k", now, &failed(Reason::KeyLocked)));
        assert_eq!(counts.count(), 2);
    }
}
