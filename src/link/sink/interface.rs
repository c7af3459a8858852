//! What the runner needs from a sink.

use std::sync::Arc;

use futures::future::BoxFuture;
use parking_lot::Mutex;
use trivet_base::runtime::Clock;
use trivet_base::types::{Link, LinkId};

use crate::position::Position;
use crate::record::Record;

/// Writes records to another system.
///
/// A sink retries temporary failures without end, and reports them in [`Context::error`]. The runner may drop a future
/// at any time. After that, or after a [`Failure`], it drops the sink too.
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
}

/// The result of [`Sink::send`].
#[derive(Debug, PartialEq, Eq)]
pub enum Sent {
    /// The target has all records up to the position, except these of the last call.
    Delivered(Vec<Refused>),
    /// The sink keeps records in memory. Such a sink never refuses a row.
    Buffered,
}

/// A row that the target has refused.
#[derive(Debug, PartialEq, Eq)]
pub struct Refused {
    /// Its index in the records of the call.
    pub index: usize,
    /// The reason, in at most a few hundred bytes.
    pub reason: String,
}

/// Why a link cannot continue as it is.
#[derive(Debug, PartialEq, Eq)]
pub enum Failure {
    /// The runner starts the link again from its last delivered position.
    Restart(String),
    /// The link needs an operator. The text names the cause and the next step.
    Stop(String),
}

/// The link that a sink serves.
#[derive(Clone)]
pub struct Context {
    /// The name of the link.
    pub name: String,
    /// Its id.
    pub id: LinkId,
    /// Its definition.
    pub link: Link,
    /// The runner's clock.
    pub clock: Clock,
    /// Why the sink is retrying.
    pub error: LastError,
}

/// The error that the status of a link shows while its sink is retrying. It contains no address and no secret.
#[derive(Clone, Default)]
pub struct LastError(Arc<Mutex<Option<String>>>);

impl LastError {
    /// Records an error.
    pub fn set(&self, error: String) {
        *self.0.lock() = Some(error);
    }

    /// Forgets the error. The runner does this whenever the sink has finished a call.
    pub fn clear(&self) {
        *self.0.lock() = None;
    }

    /// The last error.
    pub fn get(&self) -> Option<String> {
        self.0.lock().clone()
    }
}
