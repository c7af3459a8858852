//! What the runner needs from a sink.

use bytes::Bytes;
use futures::future::BoxFuture;
use trivet_base::types::{Difference, Row, Timestamp};

pub use crate::context::{Context, Failure};
use crate::position::Position;
use crate::record::Record;

/// Writes records to another system.
///
/// After a temporary failure, a sink retries and reports the cause in [`Context::error`], or restarts the link. The runner
/// may drop a future at any time. After that, or after a [`Failure`], it drops the sink too.
pub trait Sink: Send {
    /// Returns the position at which the link continues. That is `saved`, unless the target has stored a later one.
    /// The runner calls this once, before it sends.
    fn resume(&mut self, saved: Position) -> BoxFuture<'_, Result<Position, Failure>>;

    /// Sends the records that lead to the position `after`. They are rows, in the order of versions for each key, or a
    /// single marker. Without changes, the runner calls this with no records about twice a second.
    fn send<'a>(&'a mut self, records: &'a [Record], after: &'a Position) -> BoxFuture<'a, Result<Sent, Failure>>;

    /// The value of [`Position::manifest`] after a resumption or a delivery.
    fn manifest(&self) -> Option<u64> {
        None
    }

    /// The same for [`Position::unfenced_sweep`].
    fn unfenced_sweep(&self) -> Option<Timestamp> {
        None
    }

    /// The further operations of a sink that writes to a table.
    fn as_table(&mut self) -> Option<&mut dyn TableSink> {
        None
    }
}

/// A sink whose target has transactions, and one readable row for each key.
pub trait TableSink: Send {
    /// Notes that an operator has requested a sweep, so that [`Sink::resume`] accepts a target in any state.
    fn expect_sweep(&mut self);

    /// Commits after [`Sent::Uncommitted`].
    fn commit(&mut self) -> BoxFuture<'_, Result<(), Failure>>;

    /// Writes and commits the rows of dead letters. The position stays.
    fn repeat<'a>(&'a mut self, records: &'a [Record]) -> BoxFuture<'a, Result<Vec<Refused>, Failure>>;

    /// The other key that maps to the same row, if there is one.
    fn twin(&mut self, key: &[u8]) -> Option<Bytes>;

    /// Returns the keys of the rows that the target lacks, or has with other values.
    fn compare<'a>(&'a mut self, rows: &'a [Row]) -> BoxFuture<'a, Result<Vec<(Bytes, Difference)>, Failure>>;

    /// Lists the next keys of the target, in its own order. The list is empty at the end.
    fn keys<'a>(&'a mut self, after: Option<&'a TargetKey>) -> BoxFuture<'a, Result<Vec<TargetKey>, Failure>>;

    /// Removes rows that [`TableSink::keys`] has listed. Returns those that stay.
    fn remove<'a>(&'a mut self, keys: &'a [TargetKey]) -> BoxFuture<'a, Result<Vec<Refused>, Failure>>;
}

/// Identifies a row of the target.
#[derive(Clone, Debug)]
pub struct TargetKey {
    /// The values of its primary key.
    pub columns: Vec<Vec<u8>>,
    /// The key that maps to the row, if there is one.
    pub key: Option<Bytes>,
}

/// The result of [`Sink::send`].
#[derive(Debug, PartialEq, Eq)]
pub enum Sent {
    /// The target has all records up to the position, except these of the last call.
    Delivered(Vec<Refused>),
    /// The sink keeps records in memory. Such a sink never refuses a row.
    Buffered,
    /// Like `Delivered`, once [`TableSink::commit`] has succeeded.
    Uncommitted(Vec<Refused>),
}

/// A row that the target has refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refused {
    /// Its index in the records of the call.
    pub index: usize,
    /// The reason, in at most a few hundred bytes.
    pub reason: String,
    /// Whether a defect of the target may be the cause, so that the link tries the row again by itself.
    pub is_retried: bool,
}

impl Refused {
    /// A row that is itself the cause.
    pub fn bad_row(index: usize, reason: String) -> Refused {
        Refused { index, reason, is_retried: false }
    }
}
