//! How a command ends: one exit code for each outcome that a script may need to tell apart.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::fmt;

use trivet_base::runtime::error_log;
use trivet_base::types::{Error, Kind, MissingCredential, Reason};

/// The exit codes of all commands. The numbers are part of the public interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Exit {
    /// The command has done its work.
    Ok = 0,
    /// A failure that has no code of its own.
    Error = 1,
    /// Invalid command line.
    Usage = 2,
    /// The table, key or other object does not exist, or a condition did not hold.
    NotFound = 3,
    /// No node answered in time, or the outcome of a write is unknown.
    Unavailable = 4,
    /// The cluster answers but is not healthy.
    Unhealthy = 5,
    /// Verification found a mismatch: data that was read back or compared is wrong.
    Mismatch = 6,
    /// A right or an approval is missing, a rule refuses the call, or the table is read-only.
    Denied = 7,
}

impl From<Exit> for std::process::ExitCode {
    fn from(exit: Exit) -> Self {
        (exit as u8).into()
    }
}

/// Lets a panic end the whole process, not only its task. Other processes replace one that is down. They would not
/// replace one that still runs after a part of it has failed.
pub fn abort_on_panic() {
    // The default hook writes directly to the standard error, and would wait for a reader that has stopped.
    std::panic::set_hook(Box::new(|panic| {
        let mut message = format!("thread '{}' {panic}", std::thread::current().name().unwrap_or("<unnamed>"));
        let backtrace = Backtrace::capture();
        if backtrace.status() == BacktraceStatus::Captured {
            message += &format!("\nstack backtrace:\n{backtrace}");
        }
        error_log::abort(&message);
    }));
}

/// Why a command did not succeed: a message for people and an exit code for scripts.
#[derive(Debug)]
pub struct Stop {
    /// The code with which the process ends. It is `Ok` after a closed pipe.
    pub exit: Exit,
    /// One sentence; empty if the output already says everything.
    pub message: String,
}

/// Result of a command: its exit code, or the error that stopped it.
pub type Ended<T = Exit> = Result<T, Stop>;

impl Stop {
    /// A failure with this message.
    pub fn error(message: impl Into<String>) -> Stop {
        Stop { exit: Exit::Error, message: message.into() }
    }

    /// An invalid command line, with this message.
    pub fn usage(message: impl Into<String>) -> Stop {
        Stop { exit: Exit::Usage, message: message.into() }
    }

    /// Puts the subject of the error in front of the message.
    pub fn about(mut self, what: impl fmt::Display) -> Stop {
        self.message = format!("{what}: {}", self.message);
        self
    }
}

impl From<Error> for Stop {
    fn from(error: Error) -> Stop {
        let exit = match (error.reason, error.kind()) {
            (Reason::ReadOnlyTable | Reason::RefusedByRule | Reason::Unauthenticated | Reason::PermissionDenied, _) => {
                Exit::Denied
            }
            (Reason::ApprovalRequired, _) => Exit::Denied,
            (Reason::PreconditionFailed, _) => Exit::NotFound,
            (_, Kind::NotFound) => Exit::NotFound,
            (_, Kind::Invalid | Kind::Corrupt | Kind::Internal) => Exit::Error,
            (_, Kind::Redirect | Kind::Refresh | Kind::BackOff | Kind::Unavailable | Kind::Undetermined) => {
                Exit::Unavailable
            }
        };

        // Nodes answer programs in any language, so only the command line names its flags.
        let advice = match MissingCredential::behind(&error) {
            Some(MissingCredential::Tls) => " (give --ca FILE)",
            Some(MissingCredential::Identity) => " (run `trivet login`, set TRIVET_TOKEN, or give --cert DIR)",
            Some(MissingCredential::IdentityForAccess) => " (run `trivet login`, or give --cert DIR)",
            None => "",
        };
        Stop { exit, message: format!("{error}{advice}") }
    }
}

impl From<std::io::Error> for Stop {
    /// A closed pipe (`trivet scan … | head`) is not an error: the reader has all that it wants. So the command prints
    /// no message and exits with success.
    fn from(error: std::io::Error) -> Stop {
        if error.kind() == std::io::ErrorKind::BrokenPipe {
            Stop { exit: Exit::Ok, message: String::new() }
        } else {
            Stop::error(error.to_string())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Scripts depend on these exit codes, so any change to this list must be deliberate.
    #[test]
    fn error_reasons_map_to_documented_exit_codes() {
        let of = |code: Exit| -> String {
            let reasons = Reason::ALL.iter().filter(|reason| Stop::from(Error::new(**reason, "")).exit == code);
            reasons.map(|reason| reason.as_str()).collect::<Vec<_>>().join(" ")
        };
        assert_eq!(of(Exit::NotFound), "UNKNOWN_TABLE UNKNOWN_NODE UNKNOWN_SHARD UNKNOWN_DOCUMENT PRECONDITION_FAILED");
        assert_eq!(
            of(Exit::Unavailable),
            "NOT_LEADER WRONG_EPOCH SHARD_NOT_HERE NO_QUORUM TOO_STALE OVERLOADED NOT_READY DEADLINE_EXCEEDED \
             RESULT_UNDETERMINED DISK_FULL VIEW_BEHIND RATE_LIMITED KEY_LOCKED SOURCE_BEHIND CONFLICT"
        );
        assert_eq!(
            of(Exit::Denied),
            "READ_ONLY_TABLE REFUSED_BY_RULE UNAUTHENTICATED PERMISSION_DENIED APPROVAL_REQUIRED"
        );
    }

    #[test]
    fn a_closed_output_pipe_is_not_an_error() {
        let stop = Stop::from(std::io::Error::from(std::io::ErrorKind::BrokenPipe));
        assert_eq!((stop.exit, stop.message.as_str()), (Exit::Ok, ""));
    }
}
