//! The rule that keeps the errors of retried writes true, for clients and for nodes that forward requests.

use super::error::Error;

/// The failed attempts of one call.
///
/// If an error says that nothing happened, this must be true of *all* attempts, not only of the last. So after an
/// attempt that may have taken effect, only two results are returned unchanged: a success, and a refusal by the shard
/// itself for this request id. Every other error becomes `RESULT_UNDETERMINED`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Attempts {
    open: bool,
}

impl Attempts {
    /// Records a failed attempt that is followed by another.
    pub fn note(&mut self, error: &Error) {
        self.open |= error.kind().leaves_open();
    }

    /// Whether one of the attempts may have taken effect.
    pub fn may_have_taken_effect(self) -> bool {
        self.open
    }

    /// The error to return when the last attempt failed with `error`.
    pub fn last_word(self, error: Error) -> Error {
        if self.open { error.of_repeat() } else { error }
    }
}
