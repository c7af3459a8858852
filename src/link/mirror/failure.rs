//! Why a step of a mirror's runner has failed.

use trivet_base::types::{Error, MirrorCause, Reason};

/// A failure as the status shows it.
#[derive(Clone, Debug)]
pub struct MirrorFailure {
    /// The cause, for commands.
    pub cause: MirrorCause,
    /// The cause and the next step, for people.
    pub text: String,
    /// Whether the mirror needs an operator.
    pub stops: bool,
}

impl MirrorFailure {
    /// A failure that may pass by itself.
    pub fn passing(text: impl Into<String>) -> MirrorFailure {
        MirrorFailure { cause: MirrorCause::Other, text: text.into(), stops: false }
    }

    /// A failure that needs an operator.
    pub fn stop(cause: MirrorCause, text: impl Into<String>) -> MirrorFailure {
        MirrorFailure { cause, text: text.into(), stops: true }
    }

    /// An error of a cluster, which needs an operator if it has one of these reasons.
    pub fn stop_if(error: Error, reasons: &[Reason]) -> MirrorFailure {
        let cause =
            if error.reason == Reason::ApprovalRequired { MirrorCause::ApprovalRequired } else { MirrorCause::Other };
        MirrorFailure { cause, stops: reasons.contains(&error.reason), text: error.message }
    }

    /// Names the connection at which the failure has happened.
    pub fn at(self, connection: &str) -> MirrorFailure {
        MirrorFailure { text: format!("connection '{connection}': {}", self.text), ..self }
    }
}

impl From<Error> for MirrorFailure {
    fn from(error: Error) -> MirrorFailure {
        MirrorFailure::stop_if(error, &[])
    }
}
