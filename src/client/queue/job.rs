//! Jobs as plain values: their states, limits, and the pause before a retry.

use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use trivet_base::types::{Error, Reason, Result, Timestamp, Versioned};

/// Longest key of a job, and longest name of a lease or its holder, in bytes.
pub const KEY_BYTES_MAX: usize = 512;
/// Longest body of a job, in bytes. Each step of a job writes its body again.
pub const BODY_BYTES_MAX: usize = 256 << 10;
/// Default number of attempts before a job becomes a dead letter.
pub const ATTEMPTS_DEFAULT: u32 = 16;
/// The highest priority of a job. The lowest, and the default, is 0.
pub const PRIORITY_MAX: u32 = 9;
/// Longest delay of a job.
pub const DELAY_MAX: Duration = Duration::from_secs(366 * 86_400);
/// How long a queue remembers the key of a job that is done or cancelled.
pub const DONE_KEPT: Duration = Duration::from_secs(86_400);
/// Default length of a lease.
pub const LEASE_DEFAULT: Duration = Duration::from_secs(30);
/// Shortest lease that a caller may request.
pub const LEASE_MIN: Duration = Duration::from_millis(100);
/// Longest lease. Longer work renews its lease.
pub const LEASE_MAX: Duration = Duration::from_secs(86_400);
/// First and longest pause after a failed attempt. Each pause is twice as long as the one before.
const PAUSE_FIRST: Duration = Duration::from_secs(1);
const PAUSE_LONGEST: Duration = Duration::from_secs(3_600);
/// The text of a failure is truncated to this many characters.
const ERROR_CHARS_MAX: usize = 500;
/// The error of an attempt whose lease has expired.
const EXPIRED: &str = "the lease expired: the worker stopped or took too long";

/// A job to put into a queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewJob {
    key: String,
    body: Bytes,
    delay: Duration,
    attempts_max: u32,
    priority: u32,
}

impl NewJob {
    /// A job that is due at once. The key identifies the job, for example by the id of its order.
    pub fn new(key: impl Into<String>, body: impl Into<Bytes>) -> NewJob {
        NewJob {
            key: key.into(),
            body: body.into(),
            delay: Duration::ZERO,
            attempts_max: ATTEMPTS_DEFAULT,
            priority: 0,
        }
    }

    /// Makes the job due after this time.
    pub fn after(self, delay: Duration) -> NewJob {
        NewJob { delay, ..self }
    }

    /// Makes the job a dead letter after this many failed attempts.
    pub fn attempts(self, attempts_max: u32) -> NewJob {
        NewJob { attempts_max, ..self }
    }

    /// Lets workers take the job before the due jobs with a lower priority. At most [`PRIORITY_MAX`]; the default is 0.
    pub fn priority(self, priority: u32) -> NewJob {
        NewJob { priority, ..self }
    }

    /// Checks the limits, and returns the job in its first state.
    pub(super) fn checked(self, now_ms: u64) -> Result<Job> {
        let NewJob { key, body, delay, attempts_max, priority } = self;
        check_name("the key of a job", &key)?;
        if body.len() > BODY_BYTES_MAX {
            let text = format!("a job has at most {BODY_BYTES_MAX} bytes: store the data in a table, and pass its key");
            return Err(Error::new(Reason::ValueTooLarge, text));
        }
        if attempts_max == 0 {
            return Err(Error::invalid("a job needs at least one attempt"));
        }
        check_priority(priority)?;

        let state = State::Waiting;
        let due_ms = now_ms + delay_ms(delay)?;
        let error = String::new();
        Ok(Job { key, body, state, due_ms, attempts: 0, attempts_max, error, token: 0, priority, row: None })
    }
}

/// A change of a waiting job. It needs at least one of its fields.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Reschedule {
    /// The new due time.
    pub due: Option<Due>,
    /// The new priority, at most [`PRIORITY_MAX`].
    pub priority: Option<u32>,
}

/// When a job is due: at most [`DELAY_MAX`] from now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Due {
    /// After this time.
    After(Duration),
    /// At this time, in milliseconds since 1970. A time in the past means at once.
    At(u64),
}

impl Due {
    /// Checks the limit, and returns the time in milliseconds since 1970.
    pub(super) fn checked(self, now_ms: u64) -> Result<u64> {
        let delay = match self {
            Due::After(delay) => delay,
            Due::At(due_ms) => Duration::from_millis(due_ms.saturating_sub(now_ms)),
        };
        Ok(now_ms + delay_ms(delay)?)
    }
}

/// The state of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum State {
    /// The job waits for its due time or for a worker.
    Waiting,
    /// A worker has taken the job.
    Leased,
    /// The last attempt has failed. The job stays until it is revived or cancelled.
    Dead,
    /// A worker has acknowledged the job.
    Done,
    /// A caller has cancelled the job.
    Cancelled,
}

impl State {
    /// The name in rows, commands and errors.
    pub fn as_str(self) -> &'static str {
        match self {
            State::Waiting => "waiting",
            State::Leased => "leased",
            State::Dead => "dead",
            State::Done => "done",
            State::Cancelled => "cancelled",
        }
    }

    /// Whether a worker gets the job at its due time.
    pub(super) fn is_scheduled(self) -> bool {
        matches!(self, State::Waiting | State::Leased)
    }

    /// Whether the job never changes again.
    pub(super) fn is_final(self) -> bool {
        matches!(self, State::Done | State::Cancelled)
    }
}

/// A job in a queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Job {
    /// Identifies the job in its queue.
    pub key: String,
    /// The content. Empty once the job is done or cancelled.
    pub body: Bytes,
    /// The state when the job was read. It decides what `due_ms` means.
    pub state: State,
    /// When a waiting job is due, when the lease of a leased job ends, or when any other job got its state. In
    /// milliseconds since 1970.
    pub due_ms: u64,
    /// How often workers have taken the job.
    pub attempts: u32,
    /// The job becomes a dead letter after this many attempts.
    pub attempts_max: u32,
    /// Why the latest failed attempt failed. Empty if none has.
    pub error: String,
    /// The fencing token of the newest delivery: the version of the write that took the job. 0 before the first one.
    pub token: u64,
    /// Workers get the due jobs with the highest priority first.
    pub priority: u32,
    /// The row that this value was read from.
    pub(super) row: Option<Versioned>,
}

impl Job {
    /// Names this delivery, to acknowledge, fail or renew it.
    pub fn receipt(&self) -> Receipt {
        Receipt { key: self.key.clone(), token: self.token, row: self.row.clone() }
    }

    /// The job after a worker has found it due: leased, or dead if the lease of its last attempt has expired.
    pub(super) fn taken(&self, now_ms: u64, lease_ms: u64) -> Job {
        let error = match self.state {
            State::Leased => EXPIRED.to_owned(),
            _ => self.error.clone(),
        };
        let job = Job { error, ..self.clone() };

        if self.attempts >= self.attempts_max {
            return Job { state: State::Dead, due_ms: now_ms, ..job };
        }
        Job { state: State::Leased, due_ms: now_ms + lease_ms, attempts: self.attempts + 1, token: 0, ..job }
    }

    /// The token of the next delivery, in a shard whose time has reached `shard_ms`. The row stores it, so it also holds in
    /// a mirror. It is at most the version of that row.
    pub(super) fn next_token(&self, shard_ms: u64) -> u64 {
        let version = self.row.as_ref().map_or(0, |row| row.timestamp.0);
        version.max(self.token).saturating_add(1).max(Timestamp::from_millis(shard_ms).0)
    }

    /// Whether the job is a dead letter only because no result of its last attempt has arrived.
    pub(super) fn has_expired(&self) -> bool {
        self.state == State::Dead && self.error == EXPIRED
    }

    /// The job after a failed attempt.
    pub(super) fn failed(&self, error: &str, now_ms: u64, pause_ms: u64) -> Job {
        let is_last = self.attempts >= self.attempts_max;
        let (state, due_ms) = if is_last { (State::Dead, now_ms) } else { (State::Waiting, now_ms + pause_ms) };
        Job { state, due_ms, error: error.chars().take(ERROR_CHARS_MAX).collect(), ..self.clone() }
    }

    /// The job in a final state.
    pub(super) fn ended(&self, state: State, now_ms: u64) -> Job {
        Job { state, due_ms: now_ms, body: Bytes::new(), ..self.clone() }
    }

    /// The default pause after the current attempt has failed. `random` shortens it by up to a half, so that jobs that
    /// fail together do not return together.
    pub(super) fn pause_ms(&self, random: u64) -> u64 {
        let doubled = PAUSE_FIRST.saturating_mul(2u32.saturating_pow(self.attempts.saturating_sub(1)));
        let longest = doubled.min(PAUSE_LONGEST).as_millis() as u64;
        longest - random % (longest / 2)
    }
}

/// Names one delivery of a job.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Receipt {
    pub(super) key: String,
    pub(super) token: u64,
    /// The job's row at the delivery, if known. It saves a read.
    pub(super) row: Option<Versioned>,
}

impl Receipt {
    /// Names a delivery to another process by [`Job::key`] and [`Job::token`].
    pub fn new(key: impl Into<String>, token: u64) -> Receipt {
        Receipt { key: key.into(), token, row: None }
    }
}

/// Checks a key or a name. `what` is the subject of the error message.
pub(super) fn check_name(what: &str, name: &str) -> Result<()> {
    let reason = match name.len() {
        0 => Reason::EmptyKey,
        length if length > KEY_BYTES_MAX => Reason::KeyTooLarge,
        _ if name.contains(char::is_control) => Reason::InvalidRequest,
        _ => return Ok(()),
    };
    Err(Error::new(reason, format!("{what} must have 1 to {KEY_BYTES_MAX} bytes, and no control characters")))
}

pub(super) fn check_priority(priority: u32) -> Result<()> {
    if priority > PRIORITY_MAX {
        return Err(Error::invalid(format!("a priority must be 0 to {PRIORITY_MAX}; workers get the highest first")));
    }
    Ok(())
}

/// Checks a delay, and returns it in milliseconds.
pub(super) fn delay_ms(delay: Duration) -> Result<u64> {
    if delay > DELAY_MAX {
        return Err(Error::invalid("a delay must be at most 366 days"));
    }
    Ok(delay.as_millis() as u64)
}

/// Checks the length of a lease, and returns it in milliseconds.
pub(super) fn lease_ms(lease: Duration) -> Result<u64> {
    if !(LEASE_MIN..=LEASE_MAX).contains(&lease) {
        return Err(Error::invalid("a lease must last from 100 ms to one day; renew it for longer work"));
    }
    Ok(lease.as_millis() as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn jobs_beyond_the_limits_are_refused() {
        let reason = |new: NewJob| new.checked(0).err().map(|error| error.reason);
        assert_eq!(reason(NewJob::new("k".repeat(KEY_BYTES_MAX), vec![0; BODY_BYTES_MAX]).after(DELAY_MAX)), None);
        assert_eq!(reason(NewJob::new("", "")), Some(Reason::EmptyKey));
        assert_eq!(reason(NewJob::new("k".repeat(KEY_BYTES_MAX + 1), "")), Some(Reason::KeyTooLarge));
        assert_eq!(reason(NewJob::new("k", vec![0; BODY_BYTES_MAX + 1])), Some(Reason::ValueTooLarge));
        let plain = NewJob::new("k", "");
        assert_eq!(reason(plain.clone().priority(PRIORITY_MAX)), None);
        assert_eq!(reason(plain.clone().priority(PRIORITY_MAX + 1)), Some(Reason::InvalidRequest));
        for wrong in [NewJob::new("a\0b", ""), plain.clone().attempts(0), plain.after(Duration::MAX)] {
            assert_eq!(reason(wrong), Some(Reason::InvalidRequest));
        }
    }

    #[test]
    fn failures_and_expired_leases_both_use_up_the_attempts() {
        let first = NewJob::new("k", "b").attempts(2).checked(0).expect("valid").taken(10, 100);
        assert_eq!((first.state, first.due_ms, first.attempts), (State::Leased, 110, 1));
        let failed = first.failed(&"é".repeat(9_000), 20, 5);
        assert_eq!((failed.state, failed.due_ms, failed.error.chars().count()), (State::Waiting, 25, ERROR_CHARS_MAX));
        for second in [failed.taken(30, 100), first.taken(110, 100)] {
            assert_eq!((second.state, second.attempts), (State::Leased, 2));
            assert_eq!((second.failed("e", 500, 5).state, second.taken(500, 100).state), (State::Dead, State::Dead));
        }
    }

    #[test]
    fn the_pause_before_a_retry_doubles_up_to_an_hour() {
        let job = NewJob::new("k", "").checked(0).expect("valid");
        let pause = |attempts, random| Job { attempts, ..job.clone() }.pause_ms(random);
        assert_eq!(
            [1, 2, 3, 13, u32::MAX].map(|attempts| pause(attempts, 0)),
            [1_000, 2_000, 4_000, 3_600_000, 3_600_000]
        );
        assert_eq!(pause(1, 499), 501);
    }
}
