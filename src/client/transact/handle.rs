//! The handle through which the closure of a transaction reads and writes.

use std::ops::{Bound, RangeBounds};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use trivet_base::runtime::Instant;
use trivet_base::types::{
    Action, Condition, Error, FieldChange, Operation, Reason, Result, TRANSACTION_OPERATIONS_MAX, Test, Versioned,
};

use super::buffer::TransactionBuffer;
use crate::Client;
use crate::queue::{NewJob, Queue};
use crate::table::edits::{Counter, millis};

/// One run of the closure of [`Client::transact`]. Clones belong to the same run. Writes take effect at the commit, in
/// their order.
///
/// # Panics
///
/// All methods panic if they are used after the closure has returned.
#[derive(Clone)]
pub struct Tx {
    client: Client,
    deadline: Instant,
    /// `None` after the run.
    buffer: Arc<Mutex<Option<TransactionBuffer>>>,
}

impl Tx {
    pub(super) fn new(client: Client, deadline: Instant) -> Tx {
        Tx { client, deadline, buffer: Arc::new(Mutex::new(Some(TransactionBuffer::default()))) }
    }

    /// Ends the run.
    pub(super) fn end(self) -> TransactionBuffer {
        self.buffer.lock().take().expect("a run ends once")
    }

    fn with<T>(&self, work: impl FnOnce(&mut TransactionBuffer) -> T) -> T {
        work(self.buffer.lock().as_mut().expect("a transaction is used after its closure has returned"))
    }

    /// Reads a key, with the writes of this run. The transaction commits only if the stored key stays unchanged. A
    /// value that this run has written has no version and no expiry yet: they are zero and `None`.
    ///
    /// Errors: those of [`Table::get`](crate::Table::get); `READ_ONLY_TABLE` for a view; `BATCH_TOO_LARGE` after 256
    /// keys; the error with which the commit would refuse an earlier write of this run to the key.
    pub async fn get(&self, table: &str, key: impl Into<Bytes>) -> Result<Option<Versioned>> {
        let key = key.into();
        if let Some(state) = self.with(|buffer| buffer.state(table, &key)) {
            return state;
        }

        let handle =
            self.client.table(table).within(self.deadline.saturating_duration_since(self.client.clock().now()));
        let answer = handle.get(key.clone()).await;
        // The client knows the table only after the read.
        if handle.is_view() {
            let text = format!("{table} is a view and lags behind its sources: read the sources in a transaction");
            return Err(Error::new(Reason::ReadOnlyTable, text));
        }

        let answer = answer?;
        self.with(|buffer| {
            if buffer.reads() >= TRANSACTION_OPERATIONS_MAX && buffer.state(table, &key).is_none() {
                let text =
                    format!("a transaction reads at most {TRANSACTION_OPERATIONS_MAX} keys: use a snapshot for more");
                return Err(Error::new(Reason::BatchTooLarge, text));
            }
            buffer.note(table, key.clone(), answer.body, answer.header.as_of);
            buffer.state(table, &key).expect("the key was read")
        })
    }

    /// Makes the transaction fail with `PRECONDITION_FAILED` unless the stored key passes a test. This is no read, so
    /// other changes of the key cause no conflict.
    pub fn require(&self, table: &str, key: impl Into<Bytes>, test: Test) {
        self.with(|buffer| buffer.required.push((table.to_owned(), Condition { key: key.into(), test })));
    }

    /// Sets a key.
    pub fn put(&self, table: &str, key: impl Into<Bytes>, value: impl Into<Bytes>) {
        self.push(table, key.into(), Action::Put { value: value.into(), ttl_ms: None });
    }

    /// Sets a key with a time to live.
    pub fn put_ttl(&self, table: &str, key: impl Into<Bytes>, value: impl Into<Bytes>, ttl: Duration) {
        self.push(table, key.into(), Action::Put { value: value.into(), ttl_ms: Some(millis(ttl)) });
    }

    /// Deletes a key at the commit. The key need not exist.
    pub fn delete(&self, table: &str, key: impl Into<Bytes>) {
        self.push(table, key.into(), Action::Delete);
    }

    /// Adds to a decimal integer. This is no read, so it does not conflict with other increments of the key.
    pub fn increment(&self, table: &str, key: impl Into<Bytes>, delta: i64) {
        self.push(table, key.into(), Action::Increment { delta });
    }

    /// Like [`Tx::increment`], but the transaction fails if the sum lies outside `bounds`, such as `0..`.
    pub fn increment_within(&self, table: &str, key: impl Into<Bytes>, delta: i64, bounds: impl RangeBounds<i64>) {
        let limit = |bound: Bound<&i64>, inwards: i64| match bound {
            Bound::Included(limit) => Some(*limit),
            Bound::Excluded(limit) => Some(limit.saturating_add(inwards)),
            Bound::Unbounded => None,
        };
        let min = limit(bounds.start_bound(), 1);
        let max = limit(bounds.end_bound(), -1);
        self.increment_with(table, key, delta, Counter { min, max, ttl: None });
    }

    /// Like [`Tx::increment_within`], with the bounds and the time to live of a counter.
    pub fn increment_with(&self, table: &str, key: impl Into<Bytes>, delta: i64, counter: Counter) {
        let Counter { min, max, ttl } = counter;
        self.push(table, key.into(), Action::Add { delta, min, max, ttl_ms: ttl.map(millis) });
    }

    /// Changes fields of a JSON object, without a read.
    pub fn patch(&self, table: &str, key: impl Into<Bytes>, changes: Vec<FieldChange>) {
        self.push(table, key.into(), Action::Patch { changes });
    }

    /// Gives a key this time to live, or with `None` removes its expiry. The transaction fails if the key is absent.
    pub fn expire(&self, table: &str, key: impl Into<Bytes>, ttl: Option<Duration>) {
        self.push(table, key.into(), Action::Expire { ttl_ms: ttl.map(millis) });
    }

    /// Puts a job. The transaction fails if the queue already knows the job's key.
    pub fn put_job(&self, queue: &Queue, job: NewJob) {
        self.with(|buffer| buffer.jobs.push((queue.clone(), job)));
    }

    fn push(&self, table: &str, key: Bytes, action: Action) {
        self.with(|buffer| buffer.operations.push((table.to_owned(), Operation { key, action })));
    }
}
