//! Chooses the error of a call whose attempts have all failed.
//!
//! If an attempt at a write may have taken effect, the final error says so ([`Attempts`]). `client::retry` applies the
//! same rule to the attempts of a client.

use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Attempts, Error, KnownOutage, NodeId, Reason};

/// What a call remembers about its failed attempts, to choose its final error.
#[derive(Debug, Default)]
pub(super) struct RouteFailures {
    pub attempts: Attempts,
    /// The last refusal by a leader whose disk was full, or whose key was locked.
    cause: Option<Error>,
    outage: KnownOutage,
    /// The nodes that could not be reached or could not serve, each once.
    pub unanswered: Vec<NodeId>,
}

impl RouteFailures {
    /// Records a failed attempt that is followed by another.
    pub fn note(&mut self, error: &Error) {
        self.attempts.note(error);
        self.outage.note(error);
        if matches!(error.reason, Reason::DiskFull | Reason::KeyLocked) {
            self.cause = Some(error.clone());
        }
    }

    /// The error to return when the last attempt failed with `error`.
    pub fn last_word(self, error: Error) -> Error {
        // A timeout or a missing leader at the end says less than the reason that a leader gave.
        let says_little = matches!(error.reason, Reason::DeadlineExceeded | Reason::NoQuorum | Reason::NotLeader);
        let error = self.cause.filter(|_| says_little).unwrap_or(error);
        let error = if planted::is(Bug::ForgottenAttempt) { error } else { self.attempts.last_word(error) };
        self.outage.explain(error)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn last_word(reasons: &[Reason]) -> Reason {
        let mut failures = RouteFailures::default();
        let error = |reason: &Reason| Error::new(*reason, "for a test");
        let (last, before) = reasons.split_last().expect("an attempt");
        before.iter().for_each(|reason| failures.note(&error(reason)));
        failures.last_word(error(last)).reason
    }

    #[test]
    fn a_write_error_is_definite_only_if_no_attempt_can_have_taken_effect() {
        use Reason::*;
        for last in [NotLeader, NoQuorum, DeadlineExceeded, DiskFull, NotReady, ShardNotHere, WrongEpoch, Overloaded] {
            assert_eq!(last_word(&[NotLeader, last]), last);
            assert_eq!(last_word(&[ResultUndetermined, last]), ResultUndetermined, "{last:?}");
            assert_eq!(last_word(&[ResultUndetermined, NotLeader, last]), ResultUndetermined, "{last:?}");
        }
        for last in [RequestExpired, ValueTooLarge, InvalidRequest, WrongCluster, Internal] {
            assert_eq!(last_word(&[ResultUndetermined, last]), ResultUndetermined, "{last:?}");
            assert_eq!(last_word(&[last]), last);
        }
        assert_eq!(last_word(&[ResultUndetermined]), ResultUndetermined);
    }

    #[test]
    fn a_rejection_by_the_shard_is_definite_even_after_an_undetermined_attempt() {
        use Reason::*;
        assert_eq!(last_word(&[ResultUndetermined, NotAnInteger]), NotAnInteger);
        assert_eq!(last_word(&[ResultUndetermined, RequestMismatch]), RequestMismatch);
    }

    #[test]
    fn a_full_disk_is_reported_rather_than_a_missing_leader() {
        use Reason::*;
        assert_eq!(last_word(&[DiskFull, NotLeader]), DiskFull);
        assert_eq!(last_word(&[DiskFull, DeadlineExceeded]), DiskFull);
        assert_eq!(last_word(&[DiskFull, NotReady]), NotReady);
        assert_eq!(last_word(&[DiskFull, ResultUndetermined, NoQuorum]), ResultUndetermined);
    }
}
