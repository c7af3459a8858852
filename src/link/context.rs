//! What sources and sinks know about their link, and how they fail.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use trivet_base::runtime::Clock;
use trivet_base::types::{Error, Link, LinkCause, LinkId};

/// Why a link cannot continue as it is.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Failure {
    /// The cause, for programs.
    pub cause: LinkCause,
    /// The cause and the next step, for people. It contains no address and no secret.
    pub text: String,
    /// Whether the link needs an operator. Otherwise the runner starts it again from its last delivered position.
    pub stops: bool,
    /// Whether only the read of one table has failed. The source stays usable, and the runner repeats that read.
    pub is_of_table: bool,
}

impl Failure {
    /// A failure after which the runner starts the link again.
    pub fn restart(text: String) -> Failure {
        Failure { cause: LinkCause::Other, text, stops: false, is_of_table: false }
    }

    /// A failure that holds up one table, such as a lock.
    pub(crate) fn of_table(text: String) -> Failure {
        Failure { is_of_table: true, ..Failure::restart(text) }
    }

    /// A failure that needs an operator.
    pub fn stop(text: String) -> Failure {
        Failure { stops: true, ..Failure::restart(text) }
    }

    /// Stops a link that cannot continue at its position.
    pub(crate) fn position_lost(text: String) -> Failure {
        Failure::stop(text).because(LinkCause::PositionLost)
    }

    /// Gives the failure its cause.
    pub(crate) fn because(self, cause: LinkCause) -> Failure {
        Failure { cause, ..self }
    }

    /// Names the connection at which the failure has happened.
    pub(crate) fn at(self, connection: &str) -> Failure {
        Failure { text: format!("connection '{connection}': {}", self.text), ..self }
    }
}

/// An error of the cluster never stops a link.
impl From<Error> for Failure {
    fn from(error: Error) -> Failure {
        Failure { cause: LinkCause::of(&error), ..Failure::restart(error.message) }
    }
}

/// The link that a source or a sink serves.
#[derive(Clone)]
pub struct Context {
    /// The name of the link.
    pub name: String,
    /// Distinguishes the link from earlier links with its name. It is the default id during a check.
    pub id: LinkId,
    /// The definition of the link.
    pub link: Link,
    /// The fencing token. Each start of the link, on any runner, has a greater one.
    pub token: u64,
    /// The source of all times and deadlines, which the simulation replaces.
    pub clock: Clock,
    /// Why the link is retrying.
    pub error: LastError,
    /// What an operator should know although the link works.
    pub notes: Notes,
}

impl Context {
    /// The context of `link check`, which has no cluster and changes nothing.
    pub fn for_check(name: &str, link: Link) -> Context {
        Context {
            name: name.to_owned(),
            id: LinkId::default(),
            link,
            token: 0,
            clock: Clock::system(),
            error: LastError::default(),
            notes: Notes::default(),
        }
    }

    /// Whether this is the context of `link check`.
    pub fn is_check(&self) -> bool {
        self.id == LinkId::default()
    }
}

/// The warnings that `link check` prints and the status shows. They contain no address and no secret.
#[derive(Clone, Default)]
pub struct Notes(Arc<Mutex<BTreeMap<String, Vec<String>>>>);

impl Notes {
    /// Replaces the warnings about a subject, such as one connection. Each names its cause and the next step.
    pub fn set(&self, subject: &str, warnings: Vec<String>) {
        self.0.lock().insert(subject.to_owned(), warnings);
    }

    /// The warnings about all subjects, ordered by subject.
    pub fn all(&self) -> Vec<String> {
        self.0.lock().values().flatten().cloned().collect()
    }
}

/// The error that the status of a link shows while it is retrying. It contains no address and no secret.
#[derive(Clone, Default)]
pub struct LastError(Arc<Mutex<Option<Failure>>>);

impl LastError {
    /// Records an error of the other system.
    pub fn set(&self, error: String) {
        self.note(Failure::restart(error));
    }

    /// Replaces the recorded failure, and keeps the cause of the new one.
    pub fn note(&self, failure: Failure) {
        *self.0.lock() = Some(failure);
    }

    /// Forgets the error. The runner does this when the link works again.
    pub fn clear(&self) {
        *self.0.lock() = None;
    }

    /// `None` while the link works.
    pub fn get(&self) -> Option<Failure> {
        self.0.lock().clone()
    }
}
