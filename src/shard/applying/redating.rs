//! Lets a shard accept requests while its time is ahead of the clocks.
//!
//! The *time* of a shard is its last timestamp, which never goes back. A leader with a wrong clock may have set this
//! time hours ahead. The state machine measures the age of a request against the shard's time, so it would refuse every
//! request with a correct date (time of issue) as expired. It cannot make an exception, because replicas that run
//! different versions of Trivet must apply the same log in the same way. So the leader replaces the date in such a
//! request id before it proposes the write.
//!
//! Promise: a repeated request still finds the first outcome, because every leader changes the request's id in the same
//! way:
//! - All changed ids get one *common date*. It is ahead of the shard's time and of all dates that clients give, so it
//!   remains the newest date that the shard has seen. Every leader finds it in the applied state
//!   ([`State::issued_max_ms`]).
//! - Ids that differ only in their date stay distinct, because the original date is mixed into the sequence number.
//! - The leader does not change an id that the shard may have accepted before its time jumped ahead. The state machine
//!   refuses such an id as expired. The common date also encodes the last date of such ids, for later leaders that have
//!   not noticed the jump.
//!
//! Out of scope: a repeat may take effect again in two cases.
//! - The client's clock is ahead by more than [`CLOCKS_AGREE_MS`], and the shard's time jumped ahead between the
//!   attempts.
//! - Two shards whose time is ahead were merged between the attempts.

use parking_lot::Mutex;
use trivet_base::limits::CLOCKS_AGREE_MS;
use trivet_base::runtime::Instant;
use trivet_base::types::{Error, Reason, RequestId, Result, Timestamp};

use crate::handle::Shard;
use crate::state::{REQUEST_RETENTION_MS, State, dated_in_future, requests_from};

/// How far a shard's time must be ahead of the clocks before the leader changes request ids. A smaller difference does
/// no harm and soon disappears.
pub const AHEAD_MS: u64 = 60_000;
/// The common date, in milliseconds, is a multiple of this number plus an offset. The offset is another date, in
/// seconds and modulo this number: the leader does not change ids up to that date.
const DATE_STEP: u64 = 60_000;
/// How far the common date is ahead of the shard's time when it is chosen. The state machine still accepts a date this
/// far ahead, and no client gives such a date before the clocks have almost caught up with it.
const DATE_AHEAD_MS: u64 = REQUEST_RETENTION_MS - 3 * DATE_STEP;
/// If the newest date that the shard has seen is at least this far ahead of the shard's time, that date is the common
/// date. The limit is lower than [`DATE_AHEAD_MS`], because the shard's time may have advanced since the date was
/// chosen.
const DATE_AHEAD_LEAST_MS: u64 = DATE_AHEAD_MS / 2;

/// The last jump of the shard's time that this replica has noticed. `None` while the shard's time is not ahead of the
/// clocks.
#[derive(Debug, Default)]
pub struct LastTimeJump(Mutex<Option<TimeJump>>);

#[derive(Clone, Copy, Debug)]
struct TimeJump {
    /// The shard's time when this replica noticed the jump.
    time_ms: u64,
    /// The shard may have accepted ids with dates up to this one, so the leader does not change them.
    old_until_ms: u64,
}

impl LastTimeJump {
    /// Compares the shard's time with this node's wall time `now_ms`, and records a new jump. `first` means that this
    /// replica was just started.
    pub fn note(&self, state: &State, now_ms: u64, first: bool) {
        let time_ms = state.last_timestamp.millis();
        let mut jump = self.0.lock();
        if time_ms <= now_ms.saturating_add(AHEAD_MS) {
            *jump = None;
        } else if jump.is_none_or(|jump| time_ms > jump.time_ms.saturating_add(AHEAD_MS)) {
            let old_until_ms = match common_date(state) {
                // The common date encodes the last date that the leader does not change, but only modulo [`DATE_STEP`]
                // seconds. So take the last matching second before now.
                Some(date_ms) => {
                    let now_s = now_ms / 1_000;
                    now_s.saturating_sub((now_s % DATE_STEP + DATE_STEP - date_ms % DATE_STEP) % DATE_STEP) * 1_000
                }
                None if state.issued_max_ms <= now_ms => state.issued_max_ms,
                // Clients have also sent dates from the future, so the newest date gives no limit. The shard may have
                // accepted any id dated up to now.
                None => now_ms.saturating_add(if first { 0 } else { CLOCKS_AGREE_MS }),
            };
            *jump = Some(TimeJump { time_ms, old_until_ms });
        }
    }

    /// The last date of ids that the shard may have accepted before its time jumped ahead. `None` if the shard's time
    /// is not ahead of the clocks.
    fn old_until_ms(&self) -> Option<u64> {
        self.0.lock().map(|jump| jump.old_until_ms)
    }
}

/// The common date, if one has been chosen.
fn common_date(state: &State) -> Option<u64> {
    let least_ms = state.last_timestamp.millis().saturating_add(DATE_AHEAD_LEAST_MS);
    Some(state.issued_max_ms).filter(|&newest_ms| newest_ms >= least_ms)
}

/// Chooses a common date that lies a little over [`DATE_AHEAD_MS`] ahead of the shard's time, and whose offset encodes
/// `old_until_ms`.
fn first_date(state: &State, old_until_ms: u64) -> u64 {
    let step = state.last_timestamp.millis().saturating_add(DATE_AHEAD_MS) / DATE_STEP + 1;
    step.saturating_mul(DATE_STEP).saturating_add(old_until_ms.div_ceil(1_000) % DATE_STEP)
}

/// The id with the common date. The original date is mixed into the sequence number.
fn redated(request: RequestId, date_ms: u64) -> RequestId {
    RequestId { sequence: request.sequence ^ request.issued_ms.rotate_left(32), issued_ms: date_ms, ..request }
}

impl Shard {
    /// The id with which to propose a request. It differs from the original id only if the shard's time is so far ahead
    /// of the clocks that the state machine would wrongly refuse the original id as expired.
    ///
    /// Errors if the id's date is far in the future: `NOT_READY` while most machine clocks agree on a time that this
    /// node has not adopted yet, otherwise `INVALID_REQUEST`. Also the errors of [`Shard::confirm`], and
    /// `NOT_READY` while this node cannot rely on its time.
    pub(crate) async fn date(&self, request: RequestId, deadline: Instant) -> Result<RequestId> {
        self.check_time()?;
        let now_ms = self.clock.wall_ms();
        if request.issued_ms > now_ms.saturating_add(REQUEST_RETENTION_MS) {
            let disputed = self.clock.keeper().is_some_and(|keeper| keeper.is_disputed());
            let why = "the date of the request matches a new time that the cluster's clocks have shown for less than a minute; retry the request: it is accepted once the clocks have kept this time for a minute";
            return Err(if disputed { Error::new(Reason::NotReady, why) } else { dated_in_future() });
        }

        // Keep the id if it has really expired, or if the shard accepts it as it is.
        let mut state = self.state();
        let expired = request.issued_ms < requests_from(Timestamp::from_millis(now_ms));
        if expired || request.issued_ms >= state.requests_from_ms {
            return Ok(request);
        }

        self.ahead.note(&state, now_ms, false);
        let Some(old_until_ms) = self.ahead.old_until_ms().filter(|&until_ms| request.issued_ms > until_ms) else {
            return Ok(request);
        };

        if common_date(&state).is_none() {
            // A former leader may have chosen the common date in an entry that this replica has not applied yet, so
            // catch up first.
            self.confirm(deadline).await?;
            state = self.state();
        }
        Ok(redated(request, common_date(&state).unwrap_or_else(|| first_date(&state, old_until_ms))))
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::types::{Epoch, TableId};

    use super::*;

    const NOW_MS: u64 = 1_700_000_000_000;
    const HOURS_MS: u64 = 8 * 3_600_000;

    /// A shard whose time is hours ahead. Its newest request was dated `issued_max_ms`.
    fn ahead(issued_max_ms: u64) -> State {
        let last_timestamp = Timestamp::from_millis(NOW_MS + HOURS_MS);
        let fresh = State::fresh(TableId(1), "a".into(), "z".into(), Epoch(1));
        State { last_timestamp, requests_from_ms: requests_from(last_timestamp), issued_max_ms, ..fresh }
    }

    fn old_until_ms(state: &State, now_ms: u64, first: bool) -> Option<u64> {
        let jump = LastTimeJump::default();
        jump.note(state, now_ms, first);
        jump.old_until_ms()
    }

    #[test]
    fn the_replacement_date_for_request_ids_is_accepted_and_stays_the_same() {
        for old_until_ms in [0, NOW_MS, NOW_MS + 59_999_000] {
            let mut state = ahead(NOW_MS);
            assert_eq!(common_date(&state), None);
            let date_ms = first_date(&state, old_until_ms);
            assert!(date_ms >= state.requests_from_ms);
            assert!(date_ms <= state.last_timestamp.millis() + REQUEST_RETENTION_MS);
            state.issued_max_ms = date_ms;
            state.last_timestamp = Timestamp::from_millis(state.last_timestamp.millis() + 3 * DATE_STEP);
            assert_eq!(common_date(&state), Some(date_ms));
        }
    }

    #[test]
    fn request_ids_stay_distinct_after_their_dates_are_replaced() {
        let id = |sequence, issued_ms| RequestId { client: 1, sequence, issued_ms };
        let all = [id(1, NOW_MS), id(1, NOW_MS + 1), id(2, NOW_MS), id(2, NOW_MS + 1)].map(|id| redated(id, 60_000));
        for (at, one) in all.iter().enumerate() {
            assert!(all[..at].iter().all(|other| other != one));
            assert_eq!((one.client, one.issued_ms), (1, 60_000));
        }
    }

    #[test]
    fn requests_that_may_have_taken_effect_keep_their_date() {
        let last_taken_ms = NOW_MS - 500;
        assert_eq!(old_until_ms(&ahead(last_taken_ms), NOW_MS, true), Some(last_taken_ms));
        assert_eq!(old_until_ms(&ahead(last_taken_ms), NOW_MS + HOURS_MS, true), None, "the clocks have caught up");
        // Clients have sent dates from the future too.
        let theirs = ahead(NOW_MS + HOURS_MS);
        assert_eq!(old_until_ms(&theirs, NOW_MS, true), Some(NOW_MS));
        assert_eq!(old_until_ms(&theirs, NOW_MS, false), Some(NOW_MS + CLOCKS_AGREE_MS));
    }

    #[test]
    fn a_restart_does_not_change_which_request_dates_a_replica_replaces() {
        let before = ahead(NOW_MS - 500);
        let after = ahead(first_date(&before, NOW_MS - 500));
        for later_ms in [1, 10_000, 900_000, HOURS_MS / 2] {
            assert_eq!(old_until_ms(&after, NOW_MS + later_ms, true), Some(NOW_MS), "to the second");
        }
    }

    #[test]
    fn a_replica_notices_when_the_timestamps_of_its_shard_jump_ahead_again() {
        let jump = LastTimeJump::default();
        let later_ms = NOW_MS + 3_600_000;
        jump.note(&ahead(NOW_MS), NOW_MS, true);
        jump.note(&ahead(NOW_MS + 5), later_ms, false);
        assert_eq!(jump.old_until_ms(), Some(NOW_MS), "the shard's time has not moved");
        let further = State { last_timestamp: Timestamp::from_millis(NOW_MS + 2 * HOURS_MS), ..ahead(later_ms - 5) };
        jump.note(&further, later_ms, false);
        assert_eq!(jump.old_until_ms(), Some(later_ms - 5));
    }
}
