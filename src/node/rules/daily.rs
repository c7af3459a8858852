//! Counts the calls of limits per day in the table `trivet.quotas`.
//!
//! Each rule, day and user (or address, or key) has one counter, and each call is an increment with an upper bound. So
//! the limit is exact for all nodes together, and survives whatever the rows of a table survive. A call that cannot be
//! counted fails.

use std::sync::{OnceLock, Weak};
use std::time::Duration;

use bytes::Bytes;
use chrono::DateTime;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use quick_cache::unsync::Cache;
use sha2::{Digest, Sha256};
use trivet_base::runtime::{Clock, Instant, random_u64, sleep};
use trivet_base::types::{
    Action, Class, Error, Kind, Operation, QUOTAS_TABLE, Rank, Read, ReadLevel, Reason, Request, RequestId, Response,
    Result, Versioned, Write,
};

use super::exact::{REFUSAL_KEPT_MAX, REFUSALS_MAX};
use super::tally::Counted;

const DAY_MS: u64 = 86_400_000;
/// A counter outlives its day, so that an operator can still read yesterday's.
const KEPT_MS: u64 = 2 * DAY_MS;
/// A longer user or key is replaced by its hash in the key of its counter.
const SUBJECT_BYTES_MAX: usize = 128;
/// How long a call waits until the cluster has replaced a dropped table of counters.
const TABLE_WAIT_MAX: Duration = Duration::from_secs(5);
/// Pause between two attempts to use that table.
const TABLE_PAUSE: Duration = Duration::from_millis(100);

/// Executes requests for rows. The router does that, which lies above this module.
pub(crate) trait CounterTable: Send + Sync {
    /// Executes a request for the table of the counters.
    fn execute(&self, request: Request, rank: Rank, deadline: Instant) -> BoxFuture<'_, Result<Response>>;
}

/// A call that needs a place within a limit per day.
pub struct DailyClaim<'a> {
    /// The name of the rule, with which the key of its counter begins.
    pub rule: &'a str,
    /// The user, address or key; empty if all calls share the limit.
    pub subject: Vec<u8>,
    /// Number of calls that are allowed in a day.
    pub allowed: u32,
    /// The number of calls that this one counts as.
    pub cost: u32,
    /// Decide, but count nothing.
    pub dry_run: bool,
    /// The rule only observes, so the call does not wait for a missing table.
    pub observes: bool,
}

impl DailyClaim<'_> {
    /// The key of the counter: `RULE/2026-11-27/SUBJECT`.
    fn row(&self, wall_ms: u64) -> Bytes {
        let time = i64::try_from(wall_ms).ok().and_then(DateTime::from_timestamp_millis).unwrap_or_default();
        let mut key = format!("{}/{}/", self.rule, time.date_naive()).into_bytes();
        if self.subject.len() <= SUBJECT_BYTES_MAX {
            key.extend(&self.subject);
        } else {
            key.extend(Sha256::digest(&self.subject).iter().flat_map(|byte| format!("{byte:02x}").into_bytes()));
        }
        key.into()
    }
}

/// The limits per day of a node.
pub struct DailyLimits {
    clock: Clock,
    rows: OnceLock<Weak<dyn CounterTable>>,
    /// When a counter was last seen at its limit, by its key and that limit. This shields the table from a flood.
    used_up: Mutex<Cache<(Bytes, u32), Instant>>,
}

impl DailyLimits {
    /// No call can be counted before [`DailyLimits::connect`].
    pub fn new(clock: Clock) -> DailyLimits {
        DailyLimits { clock, rows: OnceLock::new(), used_up: Mutex::new(Cache::new(REFUSALS_MAX)) }
    }

    /// Gives access to the counters.
    pub(crate) fn connect(&self, rows: Weak<dyn CounterTable>) {
        assert!(self.rows.set(rows).is_ok(), "the limits are connected only once");
    }

    /// Whether the limit has refused a call a moment ago, because nothing was left.
    pub fn is_used_up(&self, claim: &DailyClaim<'_>) -> bool {
        let seen = self.used_up.lock().get(&(claim.row(self.clock.wall_ms()), claim.allowed)).copied();
        seen.is_some_and(|seen| self.clock.now() < seen + REFUSAL_KEPT_MAX)
    }

    /// Counts a call if today's limit allows it. A refused call may be repeated after midnight UTC.
    ///
    /// Errors: `NO_QUORUM` or `OVERLOADED` if the call cannot be counted.
    pub async fn count(&self, claim: &DailyClaim<'_>, class: Class, deadline: Instant) -> Result<Counted> {
        let wall_ms = self.clock.wall_ms();
        let tomorrow = Duration::from_millis(DAY_MS - wall_ms % DAY_MS);
        if self.is_used_up(claim) {
            return Ok(Counted { decision: Err(tomorrow), remaining: 0 });
        }

        let key = claim.row(wall_ms);
        let rank = Rank::new(class, random_u64());
        let (fits, used) = self.ask(claim, key.clone(), rank, deadline).await.map_err(|error| {
            // The call itself has not begun, so its error must not say that it may have had an effect.
            let reason = if error.kind() == Kind::BackOff { Reason::Overloaded } else { Reason::NoQuorum };
            let rule = claim.rule;
            let cause = error.message;
            let text =
                format!("the rule '{rule}' cannot count this call in {QUOTAS_TABLE} ({cause}): retry, or turn it off");
            Error::new(reason, text)
        })?;

        let remaining = claim.allowed.saturating_sub(u32::try_from(used.max(0)).unwrap_or(u32::MAX));
        if !fits && remaining == 0 {
            self.used_up.lock().insert((key, claim.allowed), self.clock.now());
        }
        Ok(Counted { decision: if fits { Ok(Duration::ZERO) } else { Err(tomorrow) }, remaining })
    }

    /// Whether the call fits into the limit, and the value of the counter afterwards.
    async fn ask(&self, claim: &DailyClaim<'_>, key: Bytes, rank: Rank, deadline: Instant) -> Result<(bool, i64)> {
        let not_ready = || Error::new(Reason::NotReady, "this node is starting or stopping");
        let rows = self.rows.get().and_then(Weak::upgrade).ok_or_else(not_ready)?;

        let delta = i64::from(claim.cost);
        let max = i64::from(claim.allowed);
        let request = if claim.dry_run {
            Request::Read(Read { keys: vec![key], level: ReadLevel::Linearizable, any_replica: false })
        } else {
            let id = RequestId { client: random_u64(), sequence: 1, issued_ms: self.clock.wall_ms() };
            let action = Action::Add { delta, min: None, max: Some(max), ttl_ms: Some(KEPT_MS) };
            Request::Write(Write {
                request: Some(id),
                conditions: Vec::new(),
                operations: vec![Operation { key, action }],
            })
        };

        // If the table of the counters was dropped, the cluster soon creates it again.
        let until = deadline.min(self.clock.now() + TABLE_WAIT_MAX);
        let may_wait = || !claim.observes && self.clock.now() + TABLE_PAUSE < until;
        let response = loop {
            match rows.execute(request.clone(), rank, deadline).await {
                Err(error) if matches!(error.reason, Reason::UnknownTable | Reason::ShardNotHere) && may_wait() => {
                    sleep(TABLE_PAUSE).await;
                }
                response => break response?,
            }
        };

        match response {
            Response::Values(values) => {
                let used = number(values.into_iter().next().and_then(|answer| answer.body));
                Ok((used.saturating_add(delta) <= max, used))
            }
            Response::Written(answer) if answer.body.applied => {
                Ok((true, answer.body.integers.first().copied().flatten().unwrap_or(max)))
            }
            Response::Written(answer) => Ok((false, number(answer.body.observed.and_then(|seen| seen.current)))),
            _ => Err(Error::internal("the response is of the wrong kind")),
        }
    }
}

fn number(counter: Option<Versioned>) -> i64 {
    counter.and_then(|counter| std::str::from_utf8(&counter.value).ok()?.parse().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_calendar_day_in_utc_has_its_own_counter_with_a_short_key() {
        let row = |subject: &str, wall_ms| {
            DailyClaim { rule: "api", subject: subject.into(), allowed: 1, cost: 1, dry_run: false, observes: false }
                .row(wall_ms)
        };
        assert_eq!(row("user-42", DAY_MS - 1), "api/1970-01-01/user-42");
        assert_eq!(row("user-42", DAY_MS), "api/1970-01-02/user-42");
        let [one, other] = ["a", "b"].map(|end| row(&("x".repeat(4_000) + end), 0));
        assert!(one != other && one.len() == "api/1970-01-01/".len() + 64);
    }
}
