//! Storage errors, each with the next step for the operator.

use std::path::{Path, PathBuf};

use trivet_base::types;

/// `Result` with this module's [`Error`].
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// Why a storage operation failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// Stored bytes differ from what was written. The replica that they belong to must not answer requests any more.
    #[error("corrupt storage: {0}; stop this node, and rejoin with an empty data directory if it persists")]
    Corruption(String),
    /// Recovery found fewer log records than had been made durable. The node must not vote with such a log.
    #[error(
        "the log in {directory} shrank: it was durable up to sequence {synced}, but only {recovered} could be \
         recovered; this node must not vote with it: rejoin with an empty data directory"
    )]
    LogShrank {
        /// Directory of the store.
        directory: PathBuf,
        /// Newest sequence number known to have been durable.
        synced: u64,
        /// Newest sequence number recovered.
        recovered: u64,
    },
    /// The directory is already open, in another process or in this one.
    #[error("the storage directory {0} is in use by another process; stop that one first or choose another directory")]
    Locked(PathBuf),
    /// The directory holds other files, or a store in a format that this build does not know.
    #[error("the storage directory {directory} cannot be used: {why}")]
    Foreign {
        /// Directory of the store.
        directory: PathBuf,
        /// Why the directory cannot be used.
        why: String,
    },
    /// No space left on the device.
    #[error("the disk is full: {0}; free some disk space and start the node again")]
    DiskFull(String),
    /// An input/output error of the operating system.
    #[error("storage input/output failed: {0}; check the disk and the permissions of the data directory")]
    Io(String),
    /// The log writer has stopped. The operation was not acknowledged.
    #[error("the log writer has stopped, because the node is stopping; use another node")]
    Stopped,
    /// The caller passed arguments that the engine cannot handle.
    #[error("invalid storage request: {0}")]
    Invalid(String),
}

impl Error {
    /// Creates an [`Error::Corruption`]. `what` names the damaged data without quoting values.
    pub fn corruption(what: impl Into<String>) -> Error {
        Error::Corruption(what.into())
    }

    /// Converts an operating-system error. `what` is the failed action, such as "cannot open", and `path` the file or
    /// directory.
    pub(super) fn io(what: &str, path: &Path, error: std::io::Error) -> Error {
        let text = format!("{what} {}: {error}", path.display());
        if error.kind() == std::io::ErrorKind::StorageFull { Error::DiskFull(text) } else { Error::Io(text) }
    }
}

impl From<rocksdb::Error> for Error {
    fn from(error: rocksdb::Error) -> Error {
        let kind = error.kind();
        let text = error.into_string();
        match kind {
            rocksdb::ErrorKind::Corruption => Error::Corruption(text),
            rocksdb::ErrorKind::InvalidArgument | rocksdb::ErrorKind::NotSupported => Error::Invalid(text),
            _ if text.contains("No space left on device") => Error::DiskFull(text),
            _ => Error::Io(text),
        }
    }
}

impl From<Error> for types::Error {
    fn from(error: Error) -> types::Error {
        let reason = match &error {
            Error::Corruption(_) | Error::LogShrank { .. } => types::Reason::Corruption,
            Error::DiskFull(_) => types::Reason::DiskFull,
            Error::Stopped => types::Reason::NotReady,
            Error::Locked(_) | Error::Foreign { .. } | Error::Io(_) | Error::Invalid(_) => types::Reason::Internal,
        };
        types::Error::new(reason, error.to_string())
    }
}

/// Converts the error of a decoder that has rejected stored bytes: these bytes are corrupt.
impl From<types::Error> for Error {
    fn from(error: types::Error) -> Error {
        Error::Corruption(error.message)
    }
}

/// Called when the log can no longer be made durable; it ends the process.
pub type FatalHook = std::sync::Arc<dyn Fn(&Error) + Send + Sync>;

/// The fatal hook of a running node: logs one line and aborts the process. After a failed sync the kernel may already
/// have dropped the written pages, so later acknowledgements could be false. A restart recovers what is really on the
/// disk.
pub fn abort_on_fatal() -> FatalHook {
    std::sync::Arc::new(|error| {
        tracing::error!(%error, "cannot make the log durable: ending the process, because later writes could be lost; check the disk, then start the node again");
        trivet_base::runtime::error_log::abort(&format!("trivet: cannot make the log durable: {error}"));
    })
}
