//! Evaluates one command: whether its conditions hold, which versions it writes, and its outcome.
//!
//! Evaluation has no side effects and only reads the state before the command. Everything it depends on is the same on
//! every replica: the log, the versions that the horizon protects, and the command's own timestamp as the current time.
//!
//! The messages of refusals are stored in outcome records. So they must never change: replicas of different releases would
//! store different records, and their checksums would differ.

use std::collections::{BTreeMap, HashMap};

use bytes::Bytes;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Action, Error, Observed, Outcome, Reason, Test, Timestamp, Versioned, Write};
use trivet_storage::mvcc::Version;
use trivet_storage::{self as storage, Lookup, Reader, Tier, mvcc};

use super::outcomes::Verdict;

/// The state as the commands of one batch see it: versions written by earlier commands of the batch, on top of the
/// stored ones.
pub struct Scratch<'a> {
    reader: &'a dyn Reader,
    /// Versions that the batch has written and that are not in `found` yet. The most common writes are unconditional
    /// and need no lookup, so most batches never fill `found`.
    written: Vec<(Bytes, Version)>,
    /// The versions that the batch has written to each key, oldest first. All of them are kept, because a rollback may
    /// restore a version that a later command has replaced.
    found: BTreeMap<Bytes, Vec<Version>>,
}

/// Whether compaction may have dropped this version, the newest one of its key. Compaction drops deletions and expired
/// values at or before the horizon. Some replicas may still have the version and others not, so all replicas must treat
/// it as absent.
pub fn is_settled(version: &Version, horizon: Timestamp) -> bool {
    version.timestamp <= horizon && !version.lives_at(horizon.millis())
}

/// An evaluated command.
pub struct Decided {
    /// The command's outcome, or its refusal.
    pub verdict: Verdict,
    /// The new versions, at most one per key. Empty unless the command was applied.
    pub versions: Vec<(Bytes, Version)>,
}

impl<'a> Scratch<'a> {
    /// Creates a `Scratch` for a new batch. It contains only the stored versions.
    pub fn new(reader: &'a dyn Reader) -> Scratch<'a> {
        Scratch { reader, written: Vec::new(), found: BTreeMap::new() }
    }

    /// Makes versions visible to the commands that follow.
    pub fn write(&mut self, versions: Vec<(Bytes, Version)>) {
        self.written.extend(versions);
    }

    /// Moves all versions of the batch into `found`.
    fn index(&mut self) {
        for (key, version) in self.written.drain(..) {
            self.found.entry(key).or_default().push(version);
        }
    }

    /// The newest version of a key at or before `at`. It may be a deletion, but not one that compaction may have
    /// dropped ([`is_settled`]).
    pub(super) fn newest(
        &mut self,
        key: &Bytes,
        at: Timestamp,
        horizon: Timestamp,
    ) -> storage::Result<Option<Version>> {
        self.index();
        if let Some(versions) = self.found.get(key)
            && let Some(version) = versions.iter().rfind(|version| version.timestamp <= at)
        {
            return Ok(Some(version.clone()).filter(|version| !is_settled(version, horizon)));
        }
        match mvcc::newest(self.reader, key, at, Tier::Disk)? {
            Lookup::Found(version) => Ok(Some(version).filter(|version| !is_settled(version, horizon))),
            Lookup::Missing => Ok(None),
            Lookup::NeedsDisk => unreachable!("a read of the disk tier always finds the answer"),
        }
    }
}

/// Rows read per page when looking for the first or last row of a range. The first page has only one row, because this
/// row is nearly always the result.
const EDGE_ROWS: usize = 8;

impl Scratch<'_> {
    /// The keys of `[start, end)` that the batch has changed, in order, with their newest values. Call `index` first.
    fn changed(&self, start: &Bytes, end: &Bytes) -> impl DoubleEndedIterator<Item = (&Bytes, Option<&Bytes>)> {
        let changed = self.found.range(start.clone()..end.max(start).clone());
        changed.map(|(key, versions)| (key, versions.last().and_then(|version| version.value.as_ref())))
    }

    /// All rows of `[start, end)`, or `None` if one page with these limits does not hold them.
    pub(super) fn rows(
        &mut self,
        start: &Bytes,
        end: &Bytes,
        limits: mvcc::ScanLimits,
    ) -> storage::Result<Option<BTreeMap<Bytes, Bytes>>> {
        self.index();
        if self.changed(start, end).nth(limits.rows_max).is_some() {
            return Ok(None);
        }
        let page = mvcc::scan_ascending(self.reader, start, end, Timestamp::MAX, 0, limits)?;
        if page.next.is_some() {
            return Ok(None);
        }
        let mut rows: BTreeMap<Bytes, Bytes> =
            page.rows.into_iter().filter_map(|(key, version)| Some((key, version.value?))).collect();
        for (key, value) in self.changed(start, end) {
            match value {
                Some(value) => rows.insert(key.clone(), value.clone()),
                None => rows.remove(key),
            };
        }
        Ok(Some(rows))
    }

    /// The keys of up to `rows_max` rows of `[start, end)`.
    pub(super) fn first_keys(&mut self, start: &Bytes, end: &Bytes, rows_max: usize) -> storage::Result<Vec<Bytes>> {
        self.index();
        let above = self.changed(start, end).filter(|(_, value)| value.is_some());
        let mut keys: Vec<Bytes> = above.map(|(key, _)| key.clone()).take(rows_max).collect();
        let mut from = Some(start.clone());
        while let Some(start) = from.filter(|_| keys.len() < rows_max) {
            let limits = mvcc::ScanLimits { rows_max, bytes_max: usize::MAX, count_only: false };
            let page = mvcc::scan_ascending(self.reader, &start, end, Timestamp::MAX, 0, limits)?;
            let known = page.rows.into_iter().map(|(key, _)| key).filter(|key| !self.found.contains_key(key));
            keys.extend(known.take(rows_max - keys.len()));
            from = page.next;
        }
        Ok(keys)
    }

    /// The first row of `[start, end)`, or the last one if `last` is set.
    pub(super) fn edge(&mut self, start: &Bytes, end: &Bytes, last: bool) -> storage::Result<Option<(Bytes, Bytes)>> {
        self.index();
        let mut above = self.changed(start, end).filter_map(|(key, value)| Some((key.clone(), value?.clone())));
        let above = if last { above.next_back() } else { above.next() };
        let mut limits = mvcc::ScanLimits { rows_max: 1, bytes_max: usize::MAX, count_only: false };
        let (mut start, mut end) = (start.clone(), end.clone());
        let stored = loop {
            let page = mvcc::scan(self.reader, &start, &end, Timestamp::MAX, 0, last, limits)?;
            // Skip the keys that the batch has changed, because `above` was chosen from their new versions.
            let found = page.rows.into_iter().find(|(key, _)| !self.found.contains_key(key));
            if let Some((key, version)) = found {
                break version.value.map(|value| (key, value));
            }
            limits.rows_max = EDGE_ROWS;
            match page.next {
                Some(next) if last => end = next,
                Some(next) => start = next,
                None => break None,
            }
        };
        Ok(match (above, stored) {
            (Some(one), Some(other)) => Some(if (one.0 < other.0) != last { one } else { other }),
            (one, other) => one.or(other),
        })
    }
}

/// The versions that one command has written so far, with an index by key.
#[derive(Default)]
struct Staged {
    versions: Vec<(Bytes, Version)>,
    by_key: HashMap<Bytes, usize>,
}

impl Staged {
    fn find(&self, key: &Bytes) -> Option<&Version> {
        self.by_key.get(key).map(|&at| &self.versions[at].1)
    }

    fn put(&mut self, key: Bytes, version: Version) {
        match self.by_key.get(&key) {
            Some(&at) => self.versions[at].1 = version,
            None => {
                self.by_key.insert(key.clone(), self.versions.len());
                self.versions.push((key, version));
            }
        }
    }
}

/// A version as a reader at `now_ms` sees it: deletions and expired values are absent.
fn live(version: Option<&Version>, now_ms: u64) -> Option<Versioned> {
    let version = version?;
    let value = version.value.as_ref()?;
    if version.expires_ms.is_some_and(|expires| expires <= now_ms) {
        return None;
    }
    Some(Versioned { timestamp: version.timestamp, value: value.clone(), expires_ms: version.expires_ms })
}

/// Evaluates a command at `timestamp`. An `Err` is a failure of this node's storage, not of the command.
pub fn evaluate(
    write: &Write,
    timestamp: Timestamp,
    horizon: Timestamp,
    scratch: &mut Scratch<'_>,
) -> storage::Result<Decided> {
    let now_ms = timestamp.millis();
    for (position, condition) in write.conditions.iter().enumerate() {
        let current = live(scratch.newest(&condition.key, Timestamp::MAX, horizon)?.as_ref(), now_ms);
        let holds = match &condition.test {
            Test::Version(expected) => current.as_ref().is_some_and(|current| current.timestamp == *expected),
            Test::Absent => current.is_none(),
            Test::Present => current.is_some(),
            Test::Value(expected) => current.as_ref().is_some_and(|current| current.value == *expected),
        };
        if !holds {
            let observed = Some(Observed { condition: position as u32, current });
            let outcome = Outcome { applied: false, timestamp, integers: Vec::new(), observed };
            return Ok(Decided { verdict: Ok(outcome), versions: Vec::new() });
        }
    }

    // Fast path for the most common command, a single put, which needs no `Staged`.
    if let [operation] = write.operations.as_slice()
        && let Action::Put { value, ttl_ms } = &operation.action
    {
        let version = put(value.clone(), *ttl_ms, timestamp);
        let outcome = Outcome { applied: true, timestamp, integers: Vec::new(), observed: None };
        return Ok(Decided { verdict: Ok(outcome), versions: vec![(operation.key.clone(), version)] });
    }

    let mut staged = Staged::default();
    let mut integers = Vec::new();
    for operation in &write.operations {
        let key = &operation.key;
        let mut integer = None;
        match &operation.action {
            Action::Put { value, ttl_ms } => staged.put(key.clone(), put(value.clone(), *ttl_ms, timestamp)),
            Action::Delete => {
                let before = match staged.find(key) {
                    Some(version) => Some(version.clone()),
                    None => scratch.newest(key, Timestamp::MAX, horizon)?,
                };
                // Deleting an absent key writes no version. Deleting an expired value writes one, so that the history
                // shows the deletion.
                if before.is_some_and(|version| version.value.is_some()) {
                    staged.put(key.clone(), Version { timestamp, value: None, expires_ms: None });
                }
            }
            Action::Increment { delta } => {
                let before = match staged.find(key) {
                    Some(version) => live(Some(version), now_ms),
                    None => live(scratch.newest(key, Timestamp::MAX, horizon)?.as_ref(), now_ms),
                };
                let before = match before {
                    None if planted::is(Bug::TtlResurrection) => {
                        live(scratch.newest(key, Timestamp::MAX, horizon)?.as_ref(), 0)
                    }
                    before => before,
                };
                match increment(before.as_ref(), *delta) {
                    Ok(sum) => {
                        let value = Bytes::from(sum.to_string());
                        let expires_ms = before.and_then(|before| before.expires_ms);
                        staged.put(key.clone(), Version { timestamp, value: Some(value), expires_ms });
                        integer = Some(sum);
                    }
                    Err(error) => return Ok(Decided { verdict: Err(error), versions: Vec::new() }),
                }
            }
            Action::Rollback { to } => {
                if let Err(error) = within_history(*to, horizon, timestamp) {
                    return Ok(Decided { verdict: Err(error), versions: Vec::new() });
                }
                // Restore the value that the key had at the time `to`, unless that value has expired since.
                let then = live(scratch.newest(key, *to, horizon)?.as_ref(), now_ms.max(to.millis()));
                let (value, expires_ms) = match then {
                    Some(then) => (Some(then.value), then.expires_ms),
                    None => (None, None),
                };
                staged.put(key.clone(), Version { timestamp, value, expires_ms });
            }
        }
        integers.push(integer);
    }
    if integers.iter().all(Option::is_none) {
        integers.clear();
    }
    let outcome = Outcome { applied: true, timestamp, integers, observed: None };
    Ok(Decided { verdict: Ok(outcome), versions: staged.versions })
}

fn put(value: Bytes, ttl_ms: Option<u64>, timestamp: Timestamp) -> Version {
    let expires_ms = ttl_ms.map(|ttl| timestamp.millis().saturating_add(ttl));
    Version { timestamp, value: Some(value), expires_ms }
}

fn increment(before: Option<&Versioned>, delta: i64) -> Result<i64, Error> {
    let refuse = || {
        Error::new(
            Reason::NotAnInteger,
            "the value is not a decimal integer of 64 bits, or the sum would not be; nothing was changed",
        )
    };
    let number = match before {
        None => 0,
        Some(before) => {
            std::str::from_utf8(&before.value).ok().and_then(|text| text.parse().ok()).ok_or_else(refuse)?
        }
    };
    i64::checked_add(number, delta).ok_or_else(refuse)
}

/// Checks that the state at `at` can be read: it is not before the horizon and not after `now`.
pub fn within_history(at: Timestamp, horizon: Timestamp, now: Timestamp) -> Result<(), Error> {
    if at < horizon {
        return Err(Error::new(
            Reason::HistoryTrimmed,
            format!("history reaches back to version {horizon}; {at} is older"),
        ));
    }
    if at > now {
        return Err(Error::invalid(format!("version {at} lies in the future")));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use trivet_base::types::{BoundedIncrement, Operation};
    use trivet_storage::Memory;

    use super::*;

    /// These messages are stored in outcome records, so all builds must write the same.
    #[test]
    fn refused_writes_have_the_messages_of_the_first_release() {
        let engine = Memory::new().expect("a temporary directory");
        let mut scratch = Scratch::new(&*engine);
        let key = Bytes::from_static(b"k");
        scratch.write(vec![(key.clone(), put("text".into(), None, Timestamp(1)))]);
        let rollback = |to: u64| Action::Rollback { to: Timestamp(to) };
        for (action, message) in [
            (
                Action::Increment { delta: 1 },
                "the value is not a decimal integer of 64 bits, or the sum would not be; nothing was changed",
            ),
            (rollback(4), "history reaches back to version 5; 4 is older"),
            (rollback(10), "version 10 lies in the future"),
        ] {
            let operations = vec![Operation { key: key.clone(), action }];
            let write = Write { request: None, conditions: Vec::new(), operations };
            let decided = evaluate(&write, Timestamp(9), Timestamp(5), &mut scratch).expect("readable");
            assert_eq!(decided.verdict.expect_err("refused").message, message);
        }
    }

    fn integer() -> impl Strategy<Value = i64> {
        prop_oneof![any::<i64>(), -5..5_i64, Just(i64::MIN), Just(i64::MIN + 1), Just(i64::MAX), Just(i64::MAX - 1),]
    }

    proptest! {
        #[test]
        fn an_increment_with_a_lower_bound_is_applied_only_if_the_sum_reaches_the_bound(
            before in prop::option::of(integer()),
            delta in integer(),
            min in integer(),
        ) {
            let engine = Memory::new().expect("a temporary directory");
            let mut scratch = Scratch::new(&*engine);
            let key = Bytes::from_static(b"k");
            if let Some(before) = before {
                scratch.write(vec![(key.clone(), put(before.to_string().into(), Some(1 << 40), Timestamp(1)))]);
            }
            let write = BoundedIncrement { key: key.clone(), delta, min }.write(None);
            let decided = evaluate(&write, Timestamp(2), Timestamp::ZERO, &mut scratch).expect("readable");
            let sum = before.unwrap_or(0).checked_add(delta).filter(|sum| *sum >= min);
            match (sum, decided.verdict) {
                (Some(sum), Ok(outcome)) => {
                    prop_assert!(outcome.applied);
                    prop_assert_eq!(outcome.integers[0], Some(sum));
                    let expires_ms = before.map(|_| 1 << 40);
                    let version = Version { timestamp: Timestamp(2), value: Some(sum.to_string().into()), expires_ms };
                    prop_assert_eq!(decided.versions, vec![(key, version)]);
                }
                (None, Err(error)) => {
                    prop_assert_eq!(error.reason, Reason::NotAnInteger);
                    prop_assert!(decided.versions.is_empty());
                }
                (sum, verdict) => prop_assert!(false, "{:?} {:?}", sum, verdict),
            }
        }
    }
}
