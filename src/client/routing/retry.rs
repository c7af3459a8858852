//! Decides what to do after a failed attempt. The decisions are pure functions, so each of them can be tested.
//!
//! After a definite failure, which had no effect, the next attempt may go to any node. A write with an undetermined
//! result may have taken effect. It is retried only if it has a request id, so that a retry has no second effect, and
//! from then on it decides the final error ([`Attempts`]).

use std::time::Duration;

use trivet_base::runtime::{Backoff, Instant, jitter};
use trivet_base::types::{Attempts, Error, Kind, KnownOutage, NodeId, Reason};

/// Timeout of the first attempts. A healthy node responds much faster, and a hung node delays a call by no more than
/// this.
const ATTEMPT: Duration = Duration::from_secs(1);
/// Number of attempts with the timeout [`ATTEMPT`]. After that, the timeout doubles each time. Two attempts suffice if
/// one node hangs and the next one is healthy.
const QUICK_TIMEOUTS: u32 = 2;
/// Number of retries, such as redirects, that a call may make without a pause. If it needs more, the cluster is still
/// changing.
const HOPS_MAX: u32 = 3;
/// First and longest pause between attempts. They are short compared with an election, which takes one to two seconds,
/// so that the client notices the new leader quickly.
const PAUSE_FIRST: Duration = Duration::from_millis(20);
const PAUSE_LONGEST: Duration = Duration::from_millis(100);
/// First and longest pause after refusals because of overload. Each is twice as long as the one before, so that many
/// waiting calls cost little.
const REFUSED_FIRST: Duration = Duration::from_millis(200);
const REFUSED_LONGEST: Duration = Duration::from_secs(2);
/// No further attempt is made if less time than this is left until the deadline. In so little time, a write would
/// probably get no response, and a definite failure would become an undetermined one. For timeouts below a second, the
/// limit is a tenth of the timeout.
const ATTEMPT_MIN: Duration = Duration::from_millis(100);
/// Pause before a retry when the retry budget is empty.
const PAUSE_THROTTLED: Duration = Duration::from_millis(500);
/// Longest pause that a server can request.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(1);
/// How often a call is retried if nodes do not know a table that the client's cluster map contains. This happens while
/// the catalog cache of a node lags.
const UNKNOWN_TABLE_MAX: u32 = 8;

/// The next step after a failed attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum AfterFailure {
    /// Report this error.
    Fail(Error),
    /// Retry at once.
    Again,
    /// Fetch a newer cluster map, then retry.
    Refresh,
    /// Pause for this long, then retry. The pause may end early if the shard's leader answers another call.
    Pause(Duration),
    /// The call was refused because of overload: pause for this long, then retry if the budget allows it.
    BackOff(Duration),
}

/// Record of the failed attempts of one call. It determines the next step.
#[derive(Debug)]
pub(crate) struct RetryState {
    pauses: Backoff,
    /// Pauses after refusals because of overload.
    refusal_pauses: Backoff,
    hops: u32,
    timeouts: u32,
    unknown_table: u32,
    /// Number of refusals because of overload.
    refusals: u32,
    count: u32,
    attempts: Attempts,
    outage: KnownOutage,
    /// Whether the call can be retried even if an attempt took effect: it changes nothing, or has a request id.
    repeatable: bool,
    /// No further attempt starts after this time.
    last_call: Instant,
    /// The node that the next attempt should avoid, if possible.
    pub(crate) avoid: Option<NodeId>,
    /// Whether the next attempt must go to the leader, even if the read's level allows any replica.
    pub(crate) leader_only: bool,
    last: Option<Error>,
}

impl RetryState {
    /// Starts the record of a call. `repeatable` means that the request changes nothing or has a request id, so that a
    /// retry has no second effect.
    pub(crate) fn new(repeatable: bool, now: Instant, deadline: Instant) -> RetryState {
        let timeout = deadline.saturating_duration_since(now);
        RetryState {
            pauses: Backoff::new(PAUSE_FIRST, PAUSE_LONGEST),
            refusal_pauses: Backoff::new(REFUSED_FIRST, REFUSED_LONGEST),
            hops: 0,
            timeouts: 0,
            unknown_table: 0,
            refusals: 0,
            count: 0,
            attempts: Attempts::default(),
            outage: KnownOutage::default(),
            repeatable,
            last_call: now + timeout.saturating_sub(ATTEMPT_MIN.min(timeout / 10)),
            avoid: None,
            leader_only: false,
            last: None,
        }
    }

    /// The time until which the next attempt waits for its response.
    pub(crate) fn attempt_until(&self, now: Instant, deadline: Instant) -> Instant {
        let doublings = (self.timeouts + 1).saturating_sub(QUICK_TIMEOUTS).min(8);
        deadline.min(now + ATTEMPT * (1 << doublings))
    }

    /// Records the failure of an attempt at `node` and returns the next step.
    pub(crate) fn record_failure(&mut self, error: Error, node: NodeId, now: Instant) -> AfterFailure {
        self.count += 1;
        self.outage.note(&error);
        self.avoid = None;

        let next = match error.kind() {
            Kind::Invalid | Kind::Internal => AfterFailure::Fail(self.last_word(error.clone())),
            // A read does not wait for a mirror, and all nodes would give the same answer.
            Kind::Unavailable if error.reason == Reason::SourceBehind => {
                AfterFailure::Fail(self.last_word(error.clone()))
            }
            Kind::NotFound => {
                self.unknown_table += 1;
                if error.reason == Reason::UnknownTable && self.unknown_table <= UNKNOWN_TABLE_MAX {
                    AfterFailure::Refresh
                } else {
                    AfterFailure::Fail(self.last_word(error.clone()))
                }
            }
            Kind::Redirect => {
                self.leader_only |= error.reason == Reason::TooStale;
                // Avoid this node, unless the error names a different node as the leader.
                self.avoid = Some(node).filter(|node| error.leader.is_none() || error.leader == Some(*node));
                if self.avoid.is_none() || error.reason == Reason::TooStale {
                    self.hop(AfterFailure::Again, &error)
                } else {
                    AfterFailure::Pause(self.pause(&error))
                }
            }
            Kind::Refresh => self.hop(AfterFailure::Refresh, &error),
            // The limit would refuse the call again before `retry_after`, so that pause is neither capped nor
            // shortened.
            Kind::BackOff if error.reason == Reason::RateLimited => {
                self.refusals += 1;
                let retry_after = error.retry_after.unwrap_or_default();
                AfterFailure::BackOff(self.refusal_pauses.next().max(retry_after))
            }
            Kind::BackOff if error.reason != Reason::Overloaded => AfterFailure::Pause(self.pause(&error)),
            Kind::BackOff => {
                self.refusals += 1;
                let retry_after = error.retry_after.unwrap_or_default().min(RETRY_AFTER_MAX);
                AfterFailure::BackOff(self.refusal_pauses.next().max(jitter(retry_after)))
            }
            Kind::Unavailable | Kind::Corrupt | Kind::Undetermined => {
                self.avoid = Some(node);
                self.attempts.note(&error);
                let open = self.attempts.may_have_taken_effect();
                match error.reason {
                    _ if open && !self.repeatable => AfterFailure::Fail(error.clone()),
                    // The cluster cannot serve the request now, whichever node is asked.
                    Reason::NoQuorum | Reason::DiskFull => AfterFailure::Pause(self.pause(&error)),
                    // The attempt timed out or the node is unavailable: try the next node without a pause.
                    reason => {
                        self.timeouts += u32::from(reason == Reason::DeadlineExceeded || open);
                        self.hop(AfterFailure::Again, &error)
                    }
                }
            }
        };

        assert!(
            self.repeatable || !self.attempts.may_have_taken_effect() || matches!(next, AfterFailure::Fail(_)),
            "a write without a request id may have taken effect, but the next step is {next:?}"
        );
        self.last = Some(error);

        // A call that has no time left for its retry fails now, instead of after the pause.
        match next {
            AfterFailure::Fail(error) => AfterFailure::Fail(error),
            AfterFailure::Pause(pause) | AfterFailure::BackOff(pause) if now + pause >= self.last_call => {
                AfterFailure::Fail(self.give_up())
            }
            _ if self.is_late(now) => AfterFailure::Fail(self.give_up()),
            other => other,
        }
    }

    /// Whether it is too late for another attempt.
    pub(crate) fn is_late(&self, now: Instant) -> bool {
        now >= self.last_call
    }

    /// Whether an earlier attempt was not answered in time.
    pub(crate) fn has_timed_out(&self) -> bool {
        self.timeouts > 0
    }

    /// Whether an attempt was refused because of overload.
    pub(crate) fn was_refused(&self) -> bool {
        self.refusals > 0
    }

    /// The pause before the budget for refused calls is checked again. It ends at the latest when a retry would be too
    /// late.
    pub(crate) fn refused_again(&mut self, now: Instant) -> Duration {
        self.refusal_pauses.next().min(self.last_call.saturating_duration_since(now))
    }

    /// The pause before a retry that the budget does not allow yet.
    pub(crate) fn throttled(&self) -> Duration {
        jitter(PAUSE_THROTTLED)
    }

    /// The error for a table that is still missing after the cluster map was refreshed.
    pub(crate) fn no_such_table(&self, table: &str) -> Error {
        let text = format!("there is no table \"{table}\": create it first, or check the name");
        self.last_word(Error::new(Reason::UnknownTable, text))
    }

    /// The error to report when the deadline does not allow another attempt.
    pub(crate) fn give_up(&self) -> Error {
        let Some(last) = &self.last else {
            return Error::new(Reason::DeadlineExceeded, "the deadline passed before the first attempt");
        };

        let reason = if self.attempts.may_have_taken_effect() { Reason::ResultUndetermined } else { last.reason };
        let mut error = self.outage.explain(Error { reason, ..last.clone() });
        if self.count > 1 {
            error.message += &format!(" (gave up after {} attempts)", self.count);
        }
        error
    }

    /// Returns `then`, or a pause if the call has already made [`HOPS_MAX`] retries without one.
    fn hop(&mut self, then: AfterFailure, error: &Error) -> AfterFailure {
        self.hops += 1;
        if self.hops <= HOPS_MAX {
            return then;
        }

        // Each pause allows one more retry without a pause.
        self.hops = HOPS_MAX - 1;
        AfterFailure::Pause(self.pause(error))
    }

    fn pause(&mut self, error: &Error) -> Duration {
        let retry_after = error.retry_after.unwrap_or_default().min(RETRY_AFTER_MAX);
        self.pauses.next().max(jitter(retry_after))
    }

    /// The final error of the call if its last attempt failed with `error`.
    pub(crate) fn last_word(&self, error: Error) -> Error {
        self.attempts.last_word(error)
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    const ONE: NodeId = NodeId(1);

    /// A call whose attempts all fail at the same time, five seconds before the deadline.
    struct Case {
        retries: RetryState,
        now: Instant,
    }

    impl Case {
        fn new(repeatable: bool) -> Case {
            let now = Clock::system().now();
            Case { retries: RetryState::new(repeatable, now, now + Duration::from_secs(5)), now }
        }

        fn record_failure(&mut self, error: Error) -> AfterFailure {
            self.retries.record_failure(error, ONE, self.now)
        }
    }

    fn error(reason: Reason) -> Error {
        Error::new(reason, "for a test")
    }

    fn is_pause(next: &AfterFailure) -> bool {
        matches!(next, AfterFailure::Pause(_))
    }

    #[test]
    fn the_client_follows_a_limited_number_of_leader_hints_without_a_pause() {
        let mut case = Case::new(true);
        let hint = || error(Reason::NotLeader).with_leader(Some(NodeId(2)));
        for _ in 0..HOPS_MAX {
            assert_eq!(case.record_failure(hint()), AfterFailure::Again);
            assert_eq!(case.retries.avoid, None);
        }
        assert!(is_pause(&case.record_failure(hint())));
        assert_eq!(case.record_failure(hint()), AfterFailure::Again, "one more after the pause");
        assert!(is_pause(&case.record_failure(hint())));
    }

    #[test]
    fn the_client_pauses_and_avoids_a_node_that_names_no_other_leader() {
        for error in [error(Reason::NotLeader), error(Reason::NotLeader).with_leader(Some(ONE))] {
            let mut case = Case::new(true);
            assert!(is_pause(&case.record_failure(error)));
            assert_eq!(case.retries.avoid, Some(ONE));
        }
    }

    #[test]
    fn a_read_refused_as_too_stale_is_retried_at_the_leader() {
        let mut case = Case::new(true);
        assert_eq!(case.record_failure(error(Reason::TooStale)), AfterFailure::Again);
        assert!(case.retries.leader_only);
    }

    #[test]
    fn the_client_refreshes_the_topology_when_a_shard_range_has_changed() {
        for reason in [Reason::WrongEpoch, Reason::ShardNotHere] {
            assert_eq!(Case::new(true).record_failure(error(reason)), AfterFailure::Refresh);
        }
    }

    #[test]
    fn invalid_requests_and_internal_errors_are_not_retried() {
        for reason in [Reason::KeyTooLarge, Reason::CrossShard, Reason::Internal, Reason::UnknownShard] {
            assert_eq!(Case::new(true).record_failure(error(reason)), AfterFailure::Fail(error(reason)));
        }
    }

    #[test]
    fn a_request_to_an_unknown_table_is_retried_a_limited_number_of_times() {
        let mut case = Case::new(true);
        for _ in 0..UNKNOWN_TABLE_MAX {
            assert_eq!(case.record_failure(error(Reason::UnknownTable)), AfterFailure::Refresh);
        }
        assert!(matches!(case.record_failure(error(Reason::UnknownTable)), AfterFailure::Fail(_)));
    }

    #[test]
    fn an_undetermined_write_without_a_request_id_is_not_retried() {
        let mut case = Case::new(false);
        assert_eq!(case.record_failure(error(Reason::NotReady)), AfterFailure::Again, "a definite failure");
        let undetermined = error(Reason::ResultUndetermined);
        assert_eq!(case.record_failure(undetermined.clone()), AfterFailure::Fail(undetermined));
    }

    #[test]
    fn an_undetermined_write_stays_undetermined_unless_the_shard_refuses_the_retry() {
        let mut case = Case::new(true);
        assert_eq!(case.record_failure(error(Reason::ResultUndetermined)), AfterFailure::Again);
        assert!(is_pause(&case.record_failure(error(Reason::NoQuorum))));
        assert_eq!(case.retries.give_up().reason, Reason::ResultUndetermined);
        for reason in [Reason::RequestExpired, Reason::ValueTooLarge, Reason::Internal, Reason::UnknownShard] {
            let AfterFailure::Fail(reported) = case.record_failure(error(reason)) else {
                panic!("{reason:?} is final")
            };
            assert_eq!(reported.reason, Reason::ResultUndetermined, "{reason:?}");
        }
        // NOT_AN_INTEGER is the shard's own refusal. If an earlier attempt had taken effect, the shard would have
        // returned that attempt's outcome.
        let AfterFailure::Fail(reported) = case.record_failure(error(Reason::NotAnInteger)) else { panic!("final") };
        assert_eq!(reported.reason, Reason::NotAnInteger);
    }

    #[test]
    fn a_call_whose_attempts_all_had_no_effect_returns_a_definite_error() {
        let mut case = Case::new(true);
        case.record_failure(error(Reason::NoQuorum));
        case.record_failure(error(Reason::NotReady));
        let reported = case.retries.give_up();
        assert_eq!(reported.reason, Reason::NotReady);
        assert!(reported.message.contains("2 attempts"), "{reported}");
    }

    #[test]
    fn a_lost_majority_is_reported_even_if_the_last_attempt_went_to_a_node_that_is_down() {
        let outage = trivet_base::types::lost_majority("table t", 2, &[NodeId(2)]).expect("one of two");
        let mut case = Case::new(true);
        case.record_failure(Error::new(Reason::NoQuorum, &outage));
        case.record_failure(error(Reason::NotReady));
        let expected = Error::new(Reason::NotReady, format!("{outage} (gave up after 2 attempts)"));
        assert_eq!(case.retries.give_up(), expected);
    }

    #[test]
    fn no_attempt_starts_with_too_little_time_left() {
        let mut case = Case::new(true);
        let record_failure = |case: &mut Case, reason, millis| {
            case.retries.record_failure(error(reason), ONE, case.now + Duration::from_millis(millis))
        };
        assert_eq!(record_failure(&mut case, Reason::NotReady, 4_800), AfterFailure::Again);
        assert!(is_pause(&record_failure(&mut case, Reason::NoQuorum, 4_800)));
        let late = record_failure(&mut case, Reason::NotReady, 4_900);
        assert!(matches!(late, AfterFailure::Fail(reported) if reported.reason == Reason::NotReady));
        let too_late_after_the_pause = record_failure(&mut case, Reason::NoQuorum, 4_895);
        assert!(
            matches!(too_late_after_the_pause, AfterFailure::Fail(reported) if reported.reason == Reason::NoQuorum)
        );
        let now = case.now;
        let short = Duration::from_millis(50);
        assert!(!RetryState::new(true, now, now + short).is_late(now + Duration::from_millis(44)));
        assert!(RetryState::new(true, now, now + short).is_late(now + Duration::from_millis(46)));
    }

    #[test]
    fn retry_pauses_are_bounded_and_respect_the_pause_that_a_server_requests() {
        let mut case = Case::new(true);
        for _ in 0..50 {
            let AfterFailure::Pause(pause) = case.record_failure(error(Reason::NoQuorum)) else { panic!("a pause") };
            assert!(pause >= PAUSE_FIRST / 2 && pause <= PAUSE_LONGEST, "{pause:?}");
        }
        let asked = error(Reason::Overloaded).with_retry_after(Duration::from_millis(400));
        let AfterFailure::BackOff(pause) = case.record_failure(asked) else { panic!("a pause") };
        assert!(pause >= Duration::from_millis(200) && pause <= Duration::from_millis(400));
        let asked = error(Reason::Overloaded).with_retry_after(Duration::from_secs(3_600));
        let AfterFailure::BackOff(pause) = case.record_failure(asked) else { panic!("a pause") };
        assert!(pause <= RETRY_AFTER_MAX);
        let limited = error(Reason::RateLimited).with_retry_after(Duration::from_secs(2));
        let AfterFailure::BackOff(pause) = case.record_failure(limited) else { panic!("a pause") };
        assert_eq!(pause, Duration::from_secs(2));
        let limited = error(Reason::RateLimited).with_retry_after(Duration::from_secs(3_600));
        assert!(matches!(case.record_failure(limited), AfterFailure::Fail(_)), "the deadline is earlier");
    }

    #[test]
    fn attempt_timeouts_start_at_one_second_and_double_from_the_third_attempt_on() {
        let mut case = Case::new(true);
        let far = case.now + Duration::from_secs(60);
        let wait = |case: &Case| case.retries.attempt_until(case.now, far) - case.now;
        for seconds in [1, 1, 2, 4] {
            assert_eq!(wait(&case), Duration::from_secs(seconds));
            case.record_failure(error(Reason::ResultUndetermined));
        }
        let near = case.now + Duration::from_millis(300);
        assert_eq!(case.retries.attempt_until(case.now, near), near);
        let mut elsewhere = Case::new(true);
        elsewhere.record_failure(error(Reason::NotReady));
        elsewhere.record_failure(error(Reason::NotReady));
        assert_eq!(wait(&elsewhere), Duration::from_secs(1), "a refusal takes no time");
    }
}
