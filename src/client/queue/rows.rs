//! The rows of a queue (docs/internals/formats.md). `L` is the lane, one hex digit.
//!
//! | key | value |
//! |---|---|
//! | `job/{L}KEY` | the [`JobSummary`] as one line of JSON, then the body |
//! | `due/{L}TIME/KEY` | the summary of a waiting or leased job; these rows are the lane's *schedule* |
//! | `dead/{L}KEY` | the summary of a dead letter |
//! | `held/{L}KEY` | empty; the job is in no schedule (`hold`) |
//! | `priority/{L}P/TIME/KEY` | a copy of the row `due/` of a job with the priority `P` above 0: a further schedule |
//! | `head/{L}`, `floor/{L}` | where the schedules begin (`head`) |
//! | `priorities/{L}`, `stamp/{L}` | which further schedules exist, and whether they have new rows (`priority`) |
//!
//! The job's row is the truth. The rows `due/`, `priority/` and `dead/` are indexes, and change in the same batch.

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use trivet_base::keyspace::tag;
use trivet_base::types::{Action, Condition, Error, Operation, Result, Row, Test, Versioned, Write};

use super::job::{DONE_KEPT, Job, State};

/// Number of lanes, and so the greatest number of shards that a queue can use. It is part of the stored format.
pub(super) const LANES: usize = 16;
/// The prefix of the schedules that have all jobs.
pub(super) const DUE: &str = "due/";
/// Digits of a time in a key: enough for every timestamp.
const TIME_DIGITS: usize = 15;
/// A time after that of every job.
pub(super) const NEVER_MS: u64 = 10u64.pow(TIME_DIGITS as u32) - 1;

/// A part of a queue whose rows share a tag. The number is below [`LANES`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Lane(pub(super) usize);

impl Lane {
    /// Hashes the tag of a job's key, so jobs with the same tag share a lane.
    pub(super) fn for_job(key: &str) -> Lane {
        Lane(crc32fast::hash(tag(key.as_bytes())) as usize % LANES)
    }

    /// All lanes, beginning with the number `first`.
    pub(super) fn all_from(first: usize) -> impl Iterator<Item = Lane> {
        (0..LANES).map(move |step| Lane(first.wrapping_add(step) % LANES))
    }

    /// The key of a row of this lane.
    pub(super) fn key(self, kind: &str, rest: &str) -> Bytes {
        format!("{kind}/{{{:x}}}{rest}", self.0).into()
    }

    /// The key of a position in the schedule of all jobs.
    pub(super) fn due(self, position: &SchedulePosition) -> Bytes {
        self.key("due", &format!("{:0TIME_DIGITS$}/{}", position.due_ms, position.key))
    }
}

/// The waiting and leased jobs of a lane by due time: those with this priority, or for the priority 0 all of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Schedule {
    pub(super) lane: Lane,
    pub(super) priority: u32,
}

impl Schedule {
    /// The key of the index row at a position. The time has a fixed width, so the keys sort by due time.
    pub(super) fn key(self, position: &SchedulePosition) -> Bytes {
        let SchedulePosition { due_ms, key } = position;
        match self.priority {
            0 => self.lane.due(position),
            priority => self.lane.key("priority", &format!("{priority}/{due_ms:0TIME_DIGITS$}/{key}")),
        }
    }

    /// Decodes the key of a row of this schedule.
    pub(super) fn position(self, key: &[u8]) -> Option<SchedulePosition> {
        let (_, rest) = std::str::from_utf8(key).ok()?.split_once('}')?;
        let time_and_job = if self.priority == 0 { rest } else { rest.split_once('/')?.1 };
        let (time, job) = time_and_job.split_once('/')?;
        let position = SchedulePosition { due_ms: time.parse().ok()?, key: job.to_owned() };
        (Lane::for_job(job) == self.lane && self.key(&position) == key).then_some(position)
    }

    /// Whether a job belongs at this position.
    pub(super) fn has(self, job: &Job, position: &SchedulePosition) -> bool {
        job.state.is_scheduled() && job.due_ms == position.due_ms && [0, job.priority].contains(&self.priority)
    }
}

/// A position in a schedule. Positions have the same order as their keys.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct SchedulePosition {
    pub(super) due_ms: u64,
    pub(super) key: String,
}

impl SchedulePosition {
    /// The position before all jobs that are due at this time.
    pub(super) fn at(due_ms: u64) -> SchedulePosition {
        SchedulePosition { due_ms, key: String::new() }
    }

    /// Decodes the key of a row `due/`.
    pub(super) fn parse(key: &[u8]) -> Option<(Lane, SchedulePosition)> {
        let digit = char::from(*key.get(DUE.len() + 1)?).to_digit(LANES as u32)?;
        let lane = Lane(digit as usize);
        Some((lane, Schedule { lane, priority: 0 }.position(key)?))
    }
}

/// A job without its key and body.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct JobSummary {
    pub(super) state: State,
    pub(super) due_ms: u64,
    attempts: u32,
    attempts_max: u32,
    /// Length of the body.
    pub(super) bytes: u32,
    /// Missing after a delivery by a client up to version 0.4.0. The version of the row is then the token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    token: Option<u64>,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    error: String,
    #[serde(default, skip_serializing_if = "is_zero")]
    priority: u32,
    /// The CRC-32 of the body that a done or cancelled job had. Missing if a client up to version 0.6.0 has ended it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    body_crc: Option<u32>,
}

fn is_zero(number: &u32) -> bool {
    *number == 0
}

impl JobSummary {
    /// Decodes a row of an index.
    pub(super) fn from_index_row(row: &Row) -> Result<JobSummary> {
        from_json(&row.key, row.value.as_deref().unwrap_or_default())
    }
}

/// The key of a job's row.
pub fn job_key(key: &str) -> Bytes {
    Lane::for_job(key).key("job", key)
}

/// The key of a job's row in an index, if it has one.
pub(super) fn index_key(job: &Job) -> Option<Bytes> {
    let lane = Lane::for_job(&job.key);
    match job.state {
        State::Waiting | State::Leased => {
            Some(lane.due(&SchedulePosition { due_ms: job.due_ms, key: job.key.clone() }))
        }
        State::Dead => Some(lane.key("dead", &job.key)),
        State::Done | State::Cancelled => None,
    }
}

/// The key of a job's row in the schedule of its priority, if it has one.
fn priority_key(job: &Job) -> Option<Bytes> {
    (job.priority > 0 && job.state.is_scheduled()).then(|| {
        let schedule = Schedule { lane: Lane::for_job(&job.key), priority: job.priority };
        schedule.key(&SchedulePosition { due_ms: job.due_ms, key: job.key.clone() })
    })
}

/// Splits a job's row into summary and body. The job keeps the row, whose version its next step tests.
pub(super) fn decode(key: &str, row: Versioned) -> Result<Job> {
    let (JobSummary { state, due_ms, attempts, attempts_max, token, error, priority, .. }, body) = split(key, &row)?;
    let token = token.unwrap_or(if state == State::Leased { row.timestamp.0 } else { 0 });
    Ok(Job { key: key.to_owned(), body, state, due_ms, attempts, attempts_max, error, token, priority, row: Some(row) })
}

/// Whether the job in a row is known to have been put with another body than this one.
pub(super) fn has_other_body(key: &str, row: &Versioned, body: &[u8]) -> Result<bool> {
    let (summary, stored) = split(key, row)?;
    if summary.state.is_final() {
        return Ok(summary.body_crc.is_some_and(|crc| crc != crc32fast::hash(body)));
    }
    Ok(stored != body)
}

fn split(key: &str, row: &Versioned) -> Result<(JobSummary, Bytes)> {
    let end = row.value.iter().position(|byte| *byte == b'\n').ok_or_else(|| foreign(&job_key(key)))?;
    Ok((from_json(&job_key(key), &row.value[..end])?, row.value.slice(end + 1..)))
}

/// The job in a row of a queue's table. `None` for all other rows.
pub fn job_in_row(key: &[u8], row: Versioned) -> Option<Job> {
    let (_lane, job) = std::str::from_utf8(key).ok()?.strip_prefix("job/{")?.split_once('}')?;
    decode(job, row).ok()
}

/// Adds a step of a job to a batch. The batch then applies only if the job is still `old`. Returns the new value of the
/// job's row.
pub(super) fn step(write: &mut Write, old: Option<&Job>, new: &Job) -> Bytes {
    let Job { state, due_ms, attempts, attempts_max, priority, .. } = *new;
    let bytes = new.body.len() as u32;
    let token = Some(new.token).filter(|token| *token != 0);
    let error = new.error.clone();
    let body_crc = old.filter(|_| state.is_final()).map(|old| crc32fast::hash(&old.body));
    let summary =
        to_json(&JobSummary { state, due_ms, attempts, attempts_max, bytes, token, error, priority, body_crc });
    let value = Bytes::from([&summary[..], b"\n", &new.body].concat());

    let ttl_ms = state.is_final().then_some(DONE_KEPT.as_millis() as u64);
    let key = job_key(&new.key);
    write.conditions.push(unchanged(key.clone(), old.and_then(|old| old.row.as_ref())));
    write.operations.push(Operation { key, action: Action::Put { value: value.clone(), ttl_ms } });

    // The index rows change in the same batch. The deletions come first, because a new row may have the same key.
    let left = [old.and_then(index_key), old.and_then(priority_key)].into_iter().flatten();
    write.operations.extend(left.map(|key| Operation { key, action: Action::Delete }));
    if let Some(key) = priority_key(new) {
        write.operations.push(put(key, summary.clone()));
        let stamp = Lane::for_job(&new.key).key("stamp", "");
        if write.operations.iter().all(|operation| operation.key != stamp) {
            write.operations.push(put(stamp, Bytes::new()));
        }
    }
    write.operations.extend(index_key(new).map(|key| put(key, summary)));
    value
}

/// The condition that a key still has this row.
pub(super) fn unchanged(key: Bytes, row: Option<&Versioned>) -> Condition {
    Condition { key, test: row.map_or(Test::Absent, |row| Test::Version(row.timestamp)) }
}

pub(super) fn put(key: Bytes, value: Bytes) -> Operation {
    Operation { key, action: Action::Put { value, ttl_ms: None } }
}

pub(super) fn to_json(value: &impl Serialize) -> Bytes {
    serde_json::to_vec(value).expect("numbers and strings can be written as JSON").into()
}

pub(super) fn from_json<T: DeserializeOwned>(key: &[u8], value: &[u8]) -> Result<T> {
    serde_json::from_slice(value).map_err(|_| foreign(key))
}

/// The error for a row that this module has not written.
pub(super) fn foreign(key: &[u8]) -> Error {
    let key = key.escape_ascii();
    Error::invalid(format!("the row '{key}' lacks the format of queues and leases: delete it, or roll it back"))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use trivet_base::types::Timestamp;

    use super::*;
    use crate::queue::NewJob;

    #[test]
    fn the_stored_form_of_a_job_does_not_change() {
        let waiting = NewJob::new("123456789", "a\nb").checked(1_700_000_000_000).expect("valid");
        let mut write = Write::default();
        let value = step(&mut write, Some(&waiting), &waiting.taken(1_700_000_000_000, 500));
        let keys: Vec<&Bytes> = write.operations.iter().map(|operation| &operation.key).collect();
        assert_eq!(keys, ["job/{6}123456789", "due/{6}001700000000000/123456789", "due/{6}001700000000500/123456789"]);
        let summary = r#"{"state":"leased","due_ms":1700000000500,"attempts":1,"attempts_max":16,"bytes":3}"#;
        assert_eq!(value, format!("{summary}\na\nb"));
        let read = decode("123456789", Versioned { timestamp: Timestamp(77), value, expires_ms: None }).expect("a job");
        assert_eq!((read.token, &read.body[..]), (77, &b"a\nb"[..]));
    }

    #[test]
    fn another_body_is_recognized_also_after_the_job_has_ended() {
        let row = |value| Versioned { timestamp: Timestamp(77), value, expires_ms: None };
        let differs = |value: Bytes| {
            ["first", "other", ""].map(|body| has_other_body("k", &row(value.clone()), body.as_bytes()).expect("a job"))
        };
        let waiting = NewJob::new("k", "first").checked(0).expect("valid");

        assert_eq!(differs(step(&mut Write::default(), None, &waiting)), [false, true, true]);
        for state in [State::Done, State::Cancelled] {
            let ended = step(&mut Write::default(), Some(&waiting), &waiting.ended(state, 1));
            assert_eq!(differs(ended), [false, true, true]);
        }

        // A retry must not fail because the row has no checksum.
        let bare = "{\"state\":\"done\",\"due_ms\":1,\"attempts\":1,\"attempts_max\":16,\"bytes\":0}\n";
        assert_eq!(differs(bare.into()), [false; 3]);
    }

    #[test]
    fn a_job_with_a_priority_is_also_in_the_schedule_of_all_jobs() {
        let waiting = NewJob::new("123456789", "").priority(7).checked(1_700_000_000_000).expect("valid");
        let mut write = Write::default();
        let value = step(&mut write, None, &waiting);
        let keys: Vec<&Bytes> = write.operations.iter().map(|operation| &operation.key).collect();
        let copy = "priority/{6}7/001700000000000/123456789";
        let due = "due/{6}001700000000000/123456789";
        assert_eq!(keys, ["job/{6}123456789", copy, "stamp/{6}", due]);
        assert!(value.ends_with(b"\"bytes\":0,\"priority\":7}\n"), "{value:?}");
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn the_keys_of_a_schedule_keep_their_lane_and_order(
            one in (0..NEVER_MS, "[a{}/é]{1,6}"),
            other in (0..NEVER_MS, "[a{}/é]{1,6}"),
        ) {
            let [one, other] = [one, other].map(|(due_ms, key)| SchedulePosition { due_ms, key });
            let lane = Lane::for_job(&one.key);
            let (due, job) = (lane.due(&one), job_key(&one.key));
            prop_assert_eq!(tag(&due), tag(&job));
            prop_assert_eq!(due.cmp(&lane.due(&other)), one.cmp(&other));
            let urgent = Schedule { lane, priority: 9 };
            prop_assert_eq!(urgent.position(&urgent.key(&one)), Some(one.clone()));
            prop_assert_eq!(SchedulePosition::parse(&due), Some((lane, one)));
        }
    }
}
