//! The loads of one client that are in progress, so that the callers of a key can wait for the same one.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::watch;
use trivet_base::types::{Error, Reason, Result};

use super::outcome::{LoadError, Loaded};

/// Maximum number of keys that one client loads at the same time. Loads outlive cancelled callers, so the number of
/// callers does not limit them.
const FLIGHTS_MAX: usize = 65_536;

/// A table and a key.
type FlightKey = (Arc<str>, Bytes);

/// The flights that callers can still join.
#[derive(Clone, Default)]
pub(crate) struct Flights(Arc<Mutex<BTreeMap<FlightKey, FlightWaiter>>>);

/// The value or error that all callers of a flight receive.
#[derive(Clone)]
pub(super) struct FlightResult {
    pub(super) result: Result<Loaded, LoadError>,
    /// Whether the result also holds for callers that began after the flight. A delete may precede their calls.
    pub(super) is_shareable: bool,
}

/// Whether a caller has started a flight or found one in progress.
pub(super) enum Joined {
    /// The caller must run the flight.
    First(Flight, FlightWaiter),
    Later(FlightWaiter),
}

/// The right to load a key. Dropping it closes the flight, also if the runtime stops its task.
pub(super) struct Flight {
    flights: Flights,
    /// `None` once the flight is closed.
    subject: Option<FlightKey>,
    ended: watch::Sender<Option<FlightResult>>,
}

/// A caller's handle to a flight. Dropping it does not stop the load.
#[derive(Clone)]
pub(super) struct FlightWaiter(watch::Receiver<Option<FlightResult>>);

impl Flights {
    pub(super) fn join(&self, table: &Arc<str>, key: &Bytes) -> Result<Joined> {
        let subject = (table.clone(), key.clone());
        let mut open = self.0.lock();
        if let Some(waiter) = open.get(&subject) {
            return Ok(Joined::Later(waiter.clone()));
        }

        if open.len() >= FLIGHTS_MAX {
            let text = format!("this client already loads {FLIGHTS_MAX} keys: make fewer calls, or lower load_timeout");
            return Err(Error::new(Reason::Overloaded, text));
        }

        let (ended, receiver) = watch::channel(None);
        open.insert(subject.clone(), FlightWaiter(receiver.clone()));
        Ok(Joined::First(Flight { flights: self.clone(), subject: Some(subject), ended }, FlightWaiter(receiver)))
    }
}

impl Flight {
    /// Admits no further callers.
    pub(super) fn close(&mut self) {
        if let Some(subject) = self.subject.take() {
            self.flights.0.lock().remove(&subject);
        }
    }

    /// Sends the result to all callers.
    pub(super) fn end(mut self, ended: FlightResult) {
        self.close();
        self.ended.send_replace(Some(ended));
    }
}

impl Drop for Flight {
    fn drop(&mut self) {
        self.close();
    }
}

impl FlightWaiter {
    pub(super) async fn wait(mut self) -> FlightResult {
        let ended = self.0.wait_for(Option::is_some).await.ok().and_then(|ended| ended.clone());
        ended.unwrap_or_else(|| {
            let error = Error::new(Reason::NotReady, "the runtime of the load has stopped: try again");
            FlightResult { result: Err(error.into()), is_shareable: false }
        })
    }
}
