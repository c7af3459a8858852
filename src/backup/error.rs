//! Why a backup or a restore fails: a cause for programs, and a text for people.

use std::fmt::{self, Display};

use trivet_base::types::{Error, Kind, Reason};

/// The result of a backup, a restore or one of their steps.
pub type Result<T, E = BackupError> = std::result::Result<T, E>;

/// The cause of a [`BackupError`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cause {
    /// A call to the cluster has failed.
    Cluster(Box<Error>),
    /// The options are invalid, or the key does not fit.
    InvalidOptions,
    /// A place, backup, table or view does not exist.
    NotFound,
    /// The backups or the cluster do not allow the request, for example because a name is taken.
    Refused,
    /// Tables or views have changed during the run, or have lost their history. Another run may succeed.
    Conflict,
    /// Another process writes to the place.
    Busy,
    /// The cluster answers, but the work does not advance.
    Stalled,
    /// The caller has stopped the run.
    Interrupted,
    /// The place or a key file cannot be read or written.
    Store,
    /// A file is missing or damaged, or restored data differs from it.
    Damaged,
    /// Only a newer release can read the backup.
    NewerFormat,
    /// Data cannot be encoded or decoded.
    Internal,
}

/// A failed backup or restore. Its text names the cause and the next step.
#[derive(Clone, Debug)]
pub struct BackupError {
    /// The kind of failure, on which a program can decide.
    pub cause: Cause,
    /// The text before the description.
    context: String,
    /// The description of the cause.
    description: String,
    /// The text after the description.
    advice: String,
}

impl BackupError {
    /// An error whose text is only `description`. Callers further up can add a subject and advice.
    pub fn new(cause: Cause, description: impl Into<String>) -> BackupError {
        BackupError { cause, context: String::new(), description: description.into(), advice: String::new() }
    }

    /// The text of the error, with another description of its cause.
    pub fn reworded(&self, description: &str) -> String {
        format!("{}{description}{}", self.context, self.advice)
    }

    /// The reason for which a call to the cluster has failed.
    pub fn reason(&self) -> Option<Reason> {
        match &self.cause {
            Cause::Cluster(error) => Some(error.reason),
            _ => None,
        }
    }

    /// Whether an outage or an overload of the cluster can cause this error.
    pub fn is_outage(&self) -> bool {
        match &self.cause {
            Cause::Cluster(error) => matches!(
                error.kind(),
                Kind::Redirect | Kind::Refresh | Kind::BackOff | Kind::Unavailable | Kind::Undetermined
            ),
            cause => *cause == Cause::Stalled,
        }
    }

    pub(crate) fn internal(error: impl Display) -> BackupError {
        BackupError::new(Cause::Internal, error.to_string())
    }

    /// Puts the subject of the error in front of its text.
    pub(crate) fn about(self, subject: impl Display) -> BackupError {
        self.after(format!("{subject}: "))
    }

    /// Puts `context`, which ends with a separator, in front of the text.
    pub(crate) fn after(self, context: String) -> BackupError {
        BackupError { context: context + &self.context, ..self }
    }

    /// Appends `advice`, which begins with a separator, to the text.
    pub(crate) fn advise(self, advice: impl Display) -> BackupError {
        BackupError { advice: format!("{}{advice}", self.advice), ..self }
    }
}

impl Display for BackupError {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.reworded(&self.description))
    }
}

impl std::error::Error for BackupError {}

impl From<Error> for BackupError {
    fn from(error: Error) -> BackupError {
        let description = error.to_string();
        BackupError::new(Cause::Cluster(Box::new(error)), description)
    }
}

impl From<std::io::Error> for BackupError {
    /// Converts the errors of compression and encryption, which work in memory.
    fn from(error: std::io::Error) -> BackupError {
        BackupError::internal(error)
    }
}
