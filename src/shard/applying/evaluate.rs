//! Evaluates one command: whether its conditions hold, which versions it writes, and its outcome.
//!
//! Evaluation has no side effects and only reads the state before the command. Everything it depends on is the same on
//! every replica: the log, the versions that the horizon protects, and the command's own timestamp as the current time.
//!
//! The messages of refusals are stored in outcome records. So they must never change: replicas of different releases would
//! store different records, and their checksums would differ.

use std::collections::HashMap;

use bytes::Bytes;
use smallvec::SmallVec;
use trivet_base::document::{self, TestedField};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{
    Action, Condition, Error, FieldTest, Observed, Outcome, Reason, Test, Timestamp, Versioned, Write,
};
use trivet_storage as storage;
use trivet_storage::mvcc::Version;

use crate::applying::outcomes::Verdict;
use crate::applying::scratch::{Scratch, is_settled, run_step};
use crate::applying::work_limits::CommandWork;
use crate::proposing::command::WriteSettings;

/// A command finds this many of its versions by comparing keys, which costs less than hashing them.
const UNINDEXED_VERSIONS_MAX: usize = 8;

/// The effects of a command, which the caller has yet to store.
pub struct Evaluated {
    /// The command's outcome, or its refusal.
    pub verdict: Verdict,
    /// The new versions, at most one per key. Empty unless the command was applied.
    pub versions: Vec<(Bytes, Version)>,
    /// For each version: whether its expiry counts from the command's timestamp.
    pub new_ttls: NewTtls,
    /// The earliest expiry of a value that the command has read. From then on, the command could have another effect.
    pub valid_until_ms: Option<u64>,
    /// The command's first key, if the command has found no version of it and writes one. Its row enters the row cache,
    /// because every replica will probably test it again. Further keys are often markers that no command reads again.
    /// Replicas differ in their settled versions, so only caches may use this.
    pub created_key: Option<Bytes>,
}

type NewTtls = SmallVec<bool, 16>;

impl Evaluated {
    /// Effects that rely on no stored value, and start no time to live.
    fn plain(verdict: Verdict, versions: Vec<(Bytes, Version)>) -> Evaluated {
        let new_ttls = smallvec::from_elem(false, versions.len());
        Evaluated { verdict, versions, new_ttls, valid_until_ms: None, created_key: None }
    }
}

/// Why the evaluation of a command ends early.
enum EarlyEnd {
    /// A condition or a bound does not hold for this state of its key.
    Unmet(Option<Versioned>),
    /// The command cannot run on this state. The error is stored as its outcome.
    Refused(Error),
    /// This node's storage has failed.
    Storage(storage::Error),
}

impl From<Error> for EarlyEnd {
    fn from(error: Error) -> EarlyEnd {
        EarlyEnd::Refused(error)
    }
}

/// A command while it is evaluated.
struct CommandEvaluation<'a, 'b> {
    settings: &'a WriteSettings,
    timestamp: Timestamp,
    horizon: &'a dyn Fn(&[u8]) -> Timestamp,
    scratch: &'a mut Scratch<'b>,
    /// The versions written so far, and the place of each key after the first [`UNINDEXED_VERSIONS_MAX`].
    versions: Vec<(Bytes, Version)>,
    by_key: HashMap<Bytes, usize>,
    new_ttls: NewTtls,
    valid_until_ms: Option<u64>,
    work: CommandWork,
    field_tests: HashMap<&'a [u8], FieldTests<'a>>,
    first_key: Option<&'a Bytes>,
    /// Whether a lookup has found no version of `first_key`.
    is_first_key_new: bool,
}

/// The conditions on the fields of one document, which share one scan of it.
#[derive(Default)]
struct FieldTests<'a> {
    tests: Vec<&'a FieldTest>,
    /// After the scan: the fields of the remaining tests.
    fields: Option<std::vec::IntoIter<TestedField>>,
}

impl<'a> FieldTests<'a> {
    fn by_key(conditions: &'a [Condition]) -> HashMap<&'a [u8], FieldTests<'a>> {
        let mut by_key: HashMap<_, FieldTests<'a>> = HashMap::new();
        for Condition { key, test } in conditions {
            if let Test::Field(test) = test {
                by_key.entry(&key[..]).or_default().tests.push(test);
            }
        }
        by_key
    }

    fn next_field(&mut self, value: &Bytes) -> Option<TestedField> {
        self.fields.get_or_insert_with(|| document::tested_fields(&self.tests, value).into_iter()).next()
    }
}

/// Evaluates a command at `timestamp`. `horizon` gives the horizon of the shard that owns a key. An `Err` is a failure
/// of this node's storage, not of the command.
pub fn evaluate(
    write: &Write,
    settings: &WriteSettings,
    timestamp: Timestamp,
    horizon: &dyn Fn(&[u8]) -> Timestamp,
    scratch: &mut Scratch<'_>,
) -> storage::Result<Evaluated> {
    let mut outcome = Outcome { applied: true, timestamp, ..Outcome::default() };

    // Fast path for the most common command: a single put without a time to live.
    if let ([], [operation]) = (write.conditions.as_slice(), write.operations.as_slice())
        && let Action::Put { value, ttl_ms: None } = &operation.action
        && settings.default_ttls.is_empty()
    {
        let versions = vec![(operation.key.clone(), put(value.clone(), None, timestamp))];
        return Ok(Evaluated::plain(Ok(outcome), versions));
    }

    let mut evaluation = CommandEvaluation {
        settings,
        timestamp,
        horizon,
        scratch,
        versions: Vec::new(),
        by_key: HashMap::new(),
        new_ttls: NewTtls::new(),
        valid_until_ms: None,
        work: CommandWork::default(),
        field_tests: FieldTests::by_key(&write.conditions),
        first_key: write.keys().next(),
        is_first_key_new: false,
    };

    // An unmet condition or bound reports its index: the operations are numbered after the conditions.
    let mut done: u32 = 0;
    let tested = write.conditions.iter().try_for_each(|condition| {
        run_step(evaluation.scratch.is_full(), || evaluation.test(&condition.key, &condition.test))?;
        done += 1;
        Ok(())
    });
    let ended = tested.and_then(|()| {
        write.operations.iter().try_for_each(|operation| {
            let sum = run_step(evaluation.scratch.is_full(), || {
                evaluation.stage_operation(&operation.key, &operation.action)
            })?;
            if sum.is_some() {
                outcome.integers.resize(write.operations.len(), None);
                outcome.integers[done as usize - write.conditions.len()] = sum;
            }
            done += 1;
            Ok(())
        })
    });

    let created_key = evaluation.created_key();
    let CommandEvaluation { versions, new_ttls, valid_until_ms, .. } = evaluation;
    let verdict = match ended {
        Ok(()) => return Ok(Evaluated { verdict: Ok(outcome), versions, new_ttls, valid_until_ms, created_key }),
        Err(EarlyEnd::Unmet(current)) => {
            let observed = Some(Observed { condition: done, current });
            Ok(Outcome { applied: false, timestamp, integers: Vec::new(), observed })
        }
        Err(EarlyEnd::Refused(error)) => Err(error),
        Err(EarlyEnd::Storage(error)) => return Err(error),
    };
    Ok(Evaluated::plain(verdict, Vec::new()))
}

impl CommandEvaluation<'_, '_> {
    fn test(&mut self, key: &Bytes, test: &Test) -> Result<(), EarlyEnd> {
        // Conditions come before operations, so the command has no version of its own yet.
        let current = if *test == Test::Absent {
            let found = self.scratch.newest_unless_new(key).map_err(EarlyEnd::Storage)?;
            let newest = self.unless_settled(key, found);
            self.count_read(newest.as_ref());
            self.rely_on(key, newest)
        } else {
            self.current(key)?
        };

        let holds = match (test, &current) {
            (Test::Absent, _) => current.is_none(),
            (_, None) => false,
            (Test::Present, Some(_)) => true,
            (Test::Version(expected), Some(current)) => current.timestamp == *expected,
            (Test::Value(expected), Some(current)) => current.value == *expected,
            (Test::Field(test), Some(current)) => {
                self.work.rework(&current.value)?;
                let field = self.field_tests.get_mut(&key[..]).and_then(|tests| tests.next_field(&current.value));
                document::passes(test, &field.expect("the scan finds a field for each test"))
            }
        };
        if holds { Ok(()) } else { Err(EarlyEnd::Unmet(current)) }
    }

    /// Stages one operation. Returns the sum of an increment.
    fn stage_operation(&mut self, key: &Bytes, action: &Action) -> Result<Option<i64>, EarlyEnd> {
        let timestamp = self.timestamp;
        match action {
            Action::Put { value, ttl_ms } => self.create(key, value.clone(), *ttl_ms),
            Action::Delete => {
                // Deleting an absent key writes no version. Deleting an expired value writes one, so that the history
                // shows the deletion.
                if self.newest(key)?.is_some_and(|version| version.value.is_some()) {
                    self.replace(key, Version { timestamp, value: None, expires_ms: None }, false);
                }
            }
            Action::Increment { delta } => return self.add(key, *delta, (None, None), None).map(Some),
            Action::Add { delta, min, max, ttl_ms } => return self.add(key, *delta, (*min, *max), *ttl_ms).map(Some),
            Action::Rollback { to } => self.roll_back(key, *to)?,
            Action::Patch { changes } => {
                let absent = "the key is absent, so there is no document to patch; nothing was changed";
                let before = self.current(key)?.ok_or_else(|| Error::new(Reason::NotADocument, absent))?;
                self.work.rework(&before.value)?;
                let value = document::patched(&before.value, changes, self.settings.value_bytes_max)?;
                let value = self.hold(value)?;
                self.stage(key, Version { timestamp, value: Some(value), expires_ms: before.expires_ms });
            }
            Action::Replace { value } => {
                let before = self.current(key)?.ok_or(EarlyEnd::Unmet(None))?;
                self.stage(key, Version { timestamp, value: Some(value.clone()), expires_ms: before.expires_ms });
            }
            Action::Expire { ttl_ms } => {
                let before = self.current(key)?.ok_or(EarlyEnd::Unmet(None))?;
                self.work.rework(&before.value)?;
                let value = self.hold(before.value)?;
                self.replace(key, put(value, *ttl_ms, timestamp), ttl_ms.is_some());
            }
        }
        Ok(None)
    }

    /// Restores the value that the key had at the time `to`, unless that value has expired since.
    fn roll_back(&mut self, key: &Bytes, to: Timestamp) -> Result<(), EarlyEnd> {
        let timestamp = self.timestamp;
        let horizon = (self.horizon)(key);

        // Every key is absent at version 0, so that needs no history. Entries without `limits_work` get neither this
        // exception nor the limit on restored bytes, because replicas of older releases must apply them alike.
        if to != Timestamp::ZERO || !self.settings.limits_work {
            within_history(to, horizon, timestamp)?;
        }

        let then = self.scratch.newest(key, to, horizon).map_err(EarlyEnd::Storage)?;
        self.count_read(then.as_ref());
        let then = live(then, timestamp.millis().max(to.millis()));
        if let Some(then) = then.as_ref().filter(|_| self.settings.limits_work) {
            self.work.restore(&then.value)?;
        }

        let expires_ms = then.as_ref().and_then(|then| then.expires_ms);
        let value = then.map(|then| self.hold(then.value)).transpose()?;
        self.rely_until(expires_ms);
        self.replace(key, Version { timestamp, value, expires_ms }, false);
        Ok(())
    }

    fn add(
        &mut self,
        key: &Bytes,
        delta: i64,
        (min, max): (Option<i64>, Option<i64>),
        ttl_ms: Option<u64>,
    ) -> Result<i64, EarlyEnd> {
        let before = match self.current(key)? {
            None if planted::is(Bug::TtlResurrection) => live(self.newest(key)?, 0),
            before => before,
        };

        let refuse = || {
            Error::new(
                Reason::NotAnInteger,
                "the value is not a decimal integer of 64 bits, or the sum would not be; nothing was changed",
            )
        };
        let parse = |before: &Versioned| std::str::from_utf8(&before.value).ok()?.parse::<i64>().ok();
        let sum = i128::from(before.as_ref().map_or(Some(0), parse).ok_or_else(refuse)?) + i128::from(delta);
        if min.is_some_and(|min| sum < min.into()) || max.is_some_and(|max| sum > max.into()) {
            return Err(EarlyEnd::Unmet(before));
        }

        let sum = i64::try_from(sum).map_err(|_| refuse())?;
        let value = Bytes::from(sum.to_string());
        match before {
            None => self.create(key, value, ttl_ms),
            Some(Versioned { expires_ms, .. }) => {
                self.stage(key, Version { timestamp: self.timestamp, value: Some(value), expires_ms });
            }
        }
        Ok(sum)
    }

    /// The newest version of a key, including those of this command.
    fn newest(&mut self, key: &Bytes) -> Result<Option<Version>, EarlyEnd> {
        let newest = match self.place_of(key) {
            Some(at) => Some(self.versions[at].1.clone()),
            None => {
                let found = self.scratch.newest_with_settled(key, Timestamp::MAX).map_err(EarlyEnd::Storage)?;
                self.unless_settled(key, found)
            }
        };
        self.count_read(newest.as_ref());
        Ok(newest)
    }

    /// The newest version of a key before this command, from what a lookup has found.
    fn unless_settled(&mut self, key: &Bytes, found: Option<Version>) -> Option<Version> {
        if self.first_key == Some(key) {
            self.is_first_key_new = found.is_none();
        }
        found.filter(|version| !is_settled(version, (self.horizon)(key)))
    }

    fn created_key(&mut self) -> Option<Bytes> {
        let key = self.first_key.filter(|_| self.is_first_key_new)?;
        self.place_of(key).map(|_| key.clone())
    }

    fn count_read(&mut self, version: Option<&Version>) {
        self.scratch.read_bytes += version.and_then(|version| version.value.as_ref()).map_or(0, Bytes::len);
    }

    /// The value of a key, on which the command relies from now on.
    fn current(&mut self, key: &Bytes) -> Result<Option<Versioned>, EarlyEnd> {
        let newest = self.newest(key)?;
        Ok(self.rely_on(key, newest))
    }

    fn rely_on(&mut self, key: &Bytes, newest: Option<Version>) -> Option<Versioned> {
        let current = live(newest, self.timestamp.millis());
        let is_stored = |_: &u64| self.place_of(key).is_none_or(|at| !self.new_ttls[at]);
        let expires_ms = current.as_ref().and_then(|found| found.expires_ms).filter(is_stored);
        self.rely_until(expires_ms);
        current
    }

    /// Notes that the command would have another effect from this expiry on.
    fn rely_until(&mut self, expires_ms: Option<u64>) {
        self.valid_until_ms = self.valid_until_ms.into_iter().chain(expires_ms).min();
    }

    /// Stages a value with this time to live, or else with the default of its table.
    fn create(&mut self, key: &Bytes, value: Bytes, ttl_ms: Option<u64>) {
        let ttl_ms = ttl_ms.or_else(|| self.settings.default_ttl_ms(key));
        self.replace(key, put(value, ttl_ms, self.timestamp), ttl_ms.is_some());
    }

    /// Stages a version that does not keep the expiry of the one before.
    fn replace(&mut self, key: &Bytes, version: Version, has_new_ttl: bool) {
        let at = self.stage(key, version);
        self.new_ttls[at] = has_new_ttl;
    }

    /// The place of a key among the staged versions.
    fn place_of(&self, key: &Bytes) -> Option<usize> {
        let among_first = self.versions.iter().take(UNINDEXED_VERSIONS_MAX).position(|(staged, _)| staged == key);
        among_first.or_else(|| self.by_key.get(key).copied())
    }

    /// Stages a version, and returns its index in `versions`.
    fn stage(&mut self, key: &Bytes, version: Version) -> usize {
        if let Some(at) = self.place_of(key) {
            self.versions[at].1 = version;
            return at;
        }

        let at = self.versions.len();
        if at >= UNINDEXED_VERSIONS_MAX {
            self.by_key.insert(key.clone(), at);
        }
        self.versions.push((key.clone(), version));
        self.new_ttls.push(false);
        at
    }

    /// Bounds the memory of a new value that is no part of the log entry.
    fn hold(&mut self, value: Bytes) -> Result<Bytes, EarlyEnd> {
        self.scratch.spill.hold(value).map_err(EarlyEnd::Storage)
    }
}

/// A version as a reader at `now_ms` sees it: deletions and expired values are absent.
pub fn live(version: Option<Version>, now_ms: u64) -> Option<Versioned> {
    let Version { timestamp, value, expires_ms } = version.filter(|version| version.lives_at(now_ms))?;
    Some(Versioned { timestamp, value: value?, expires_ms })
}

fn put(value: Bytes, ttl_ms: Option<u64>, timestamp: Timestamp) -> Version {
    let expires_ms = ttl_ms.map(|ttl| timestamp.millis().saturating_add(ttl));
    Version { timestamp, value: Some(value), expires_ms }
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
    use trivet_base::types::{Operation, TableId};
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
            let decided = evaluate(&write, &WriteSettings::default(), Timestamp(9), &|_| Timestamp(5), &mut scratch)
                .expect("readable");
            assert_eq!(decided.verdict.expect_err("refused").message, message);
        }
    }

    /// Evaluates operations on a key that has `before` until the millisecond 500, at the millisecond 100.
    fn after(before: Option<&'static str>, settings: &WriteSettings, actions: Vec<Action>) -> Evaluated {
        let engine = Memory::new().expect("a temporary directory");
        let mut scratch = Scratch::new(&*engine);
        let key = Bytes::from_static(b"\0\0\0\x07k");
        scratch
            .write(before.map(|value| (key.clone(), put(value.into(), Some(500), Timestamp(1)))).into_iter().collect());
        let operations = actions.into_iter().map(|action| Operation { key: key.clone(), action }).collect();
        let write = Write { operations, ..Write::default() };
        evaluate(&write, settings, Timestamp::from_millis(100), &|_| Timestamp::ZERO, &mut scratch).expect("readable")
    }

    #[test]
    fn only_a_new_value_gets_a_new_time_to_live() {
        let settings =
            WriteSettings { default_ttls: vec![(TableId(6), 1), (TableId(7), 30)], ..WriteSettings::default() };
        let add = |ttl_ms| Action::Add { delta: 1, min: None, max: None, ttl_ms };
        let put = |ttl_ms| Action::Put { value: "1".into(), ttl_ms };
        for (before, actions, expires_ms, is_new) in [
            (None, vec![add(None)], Some(130), true),
            (None, vec![add(Some(5)), add(Some(9))], Some(105), true),
            (Some("1"), vec![add(Some(5))], Some(500), false),
            (Some("1"), vec![put(None)], Some(130), true),
            (Some("1"), vec![put(Some(5)), Action::Expire { ttl_ms: None }], None, false),
            (Some("1"), vec![Action::Expire { ttl_ms: Some(7) }], Some(107), true),
            (Some("1"), vec![put(Some(5)), Action::Replace { value: "2".into() }], Some(105), true),
            (Some("1"), vec![Action::Expire { ttl_ms: None }, Action::Replace { value: "2".into() }], None, false),
        ] {
            let evaluated = after(before, &settings, actions.clone());
            let found = (evaluated.versions[0].1.expires_ms, evaluated.new_ttls[0]);
            assert_eq!(found, (expires_ms, is_new), "{actions:?}");
        }
    }

    #[test]
    fn a_rollback_is_valid_only_until_the_restored_value_expires() {
        let rollback = Action::Rollback { to: Timestamp(1) };
        assert_eq!(after(Some("1"), &WriteSettings::default(), vec![rollback]).valid_until_ms, Some(500));
    }

    #[test]
    fn a_sum_outside_its_bounds_names_its_operation_and_changes_nothing() {
        let add = |delta| Action::Add { delta, min: Some(0), max: Some(9), ttl_ms: None };
        for delta in [-6, 5, i64::MAX, i64::MIN] {
            let evaluated = after(Some("4"), &WriteSettings::default(), vec![add(1), add(delta)]);
            let observed = evaluated.verdict.expect("no error").observed.expect("not applied");
            assert_eq!((observed.condition, evaluated.versions), (1, Vec::new()));
        }
        let evaluated = after(Some("4"), &WriteSettings::default(), vec![add(5), add(-9)]);
        assert_eq!(evaluated.verdict.expect("no error").integers, [Some(9), Some(0)]);
        assert_eq!(evaluated.valid_until_ms, Some(500));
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
            let action = Action::Add { delta, min: Some(min), max: None, ttl_ms: None };
            let write = Write { operations: vec![Operation { key: key.clone(), action }], ..Write::default() };
            let decided = evaluate(&write, &WriteSettings::default(), Timestamp(2), &|_| Timestamp::ZERO, &mut scratch).expect("readable");
            let sum = before.unwrap_or(0).checked_add(delta).filter(|sum| *sum >= min);
            match (sum, decided.verdict) {
                (Some(sum), Ok(outcome)) => {
                    prop_assert!(outcome.applied);
                    prop_assert_eq!(outcome.integers[0], Some(sum));
                    let expires_ms = before.map(|_| 1 << 40);
                    let version = Version { timestamp: Timestamp(2), value: Some(sum.to_string().into()), expires_ms };
                    prop_assert_eq!(decided.versions, vec![(key, version)]);
                }
                (None, Ok(outcome)) => {
                    prop_assert!(i128::from(before.unwrap_or(0)) + i128::from(delta) < min.into());
                    prop_assert!(!outcome.applied && decided.versions.is_empty());
                    let observed = outcome.observed.expect("the value").current.map(|current| current.value);
                    prop_assert_eq!(observed, before.map(|before| Bytes::from(before.to_string())));
                }
                (None, Err(error)) => {
                    prop_assert!(delta > 0 && before.unwrap_or(0).checked_add(delta).is_none());
                    prop_assert_eq!(error.reason, Reason::NotAnInteger);
                    prop_assert!(decided.versions.is_empty());
                }
                (sum, verdict) => prop_assert!(false, "{:?} {:?}", sum, verdict),
            }
        }
    }
}
