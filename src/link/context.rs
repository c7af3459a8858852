//! What sources and sinks know about their link, and how they fail.

use std::sync::Arc;

use parking_lot::Mutex;
use trivet_base::runtime::Clock;
use trivet_base::types::{Error, Link, LinkId};

/// Why a link cannot continue as it is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failure {
    /// The runner starts the link again from its last delivered position.
    Restart(String),
    /// The link needs an operator. The text names the cause and the next step.
    Stop(String),
}

impl Failure {
    /// Names the connection at which the failure has happened.
    pub(crate) fn at(mut self, connection: &str) -> Failure {
        let (Failure::Restart(why) | Failure::Stop(why)) = &mut self;
        why.insert_str(0, &format!("connection '{connection}': "));
        self
    }
}

/// An error of the cluster never stops a link.
impl From<Error> for Failure {
    fn from(error: Error) -> Failure {
        Failure::Restart(error.message)
    }
}

/// The link that a source or a sink serves.
#[derive(Clone)]
pub struct Context {
    /// The name of the link.
    pub name: String,
    /// Its id.
    pub id: LinkId,
    /// Its definition.
    pub link: Link,
    /// The fencing token. Each start of the link, on any runner, has a greater one.
    pub token: u64,
    /// The runner's clock.
    pub clock: Clock,
    /// Why the link is retrying.
    pub error: LastError,
}

/// The error that the status of a link shows while it is retrying. It contains no address and no secret.
#[derive(Clone, Default)]
pub struct LastError(Arc<Mutex<Option<String>>>);

impl LastError {
    /// Records an error.
    pub fn set(&self, error: String) {
        *self.0.lock() = Some(error);
    }

    /// Forgets the error. The runner does this when the link works again.
    pub fn clear(&self) {
        *self.0.lock() = None;
    }

    /// The last error.
    pub fn get(&self) -> Option<String> {
        self.0.lock().clone()
    }
}
