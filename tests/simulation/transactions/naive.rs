//! A naive model of a transaction: its outcome and its versions, given the history before it. It shares no code with
//! Trivet.

use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::types::{
    Action, Comparison, FieldChange, FieldEdit, FieldTest, Observed, Outcome, Test, Timestamp, Transaction, Versioned,
};

use super::{DROPPED, Key, Versions};
use crate::oracle::Found;

/// The versions that a transaction makes.
pub(super) type Made = BTreeMap<Key, Found>;

/// A document: its partition in the view, the call that wrote it last, and a number that patches add to.
pub(super) fn document(partition: &str, by: i64, n: i64) -> Bytes {
    format!(r#"{{"p":"{partition}","by":{by},"n":{n}}}"#).into()
}

/// A number in a JSON object.
pub(super) fn field(document: &[u8], name: &str) -> Option<i64> {
    serde_json::from_slice::<serde_json::Value>(document).ok()?.get(name)?.as_i64()
}

fn integer(text: &[u8]) -> i64 {
    String::from_utf8_lossy(text).parse().expect("clients write integers here")
}

/// The newest version of a key at or before `at`.
pub(super) fn newest<'a>(versions: &'a Versions, key: &Key, at: Timestamp) -> Option<(Timestamp, &'a Found)> {
    versions.get(key)?.range(..=at).next_back().map(|(version, found)| (*version, found))
}

/// The value of a version at the time `now_ms`; `None` if it is deleted or expired.
pub(super) fn live(state: Option<(Timestamp, &Found)>, now_ms: u64) -> Option<Versioned> {
    let (timestamp, Found { value, expires_ms }) = state?;
    let value = value.clone().filter(|_| expires_ms.is_none_or(|expires| expires > now_ms))?;
    Some(Versioned { timestamp, value, expires_ms: *expires_ms })
}

/// Whether a condition holds for a value.
pub(super) fn holds(test: &Test, current: Option<&Versioned>) -> bool {
    let Some(current) = current else { return *test == Test::Absent };
    match test {
        Test::Absent => false,
        Test::Present => true,
        Test::Version(version) => current.timestamp == *version,
        Test::Value(value) => current.value == *value,
        Test::Field(test) => {
            let FieldTest { path, comparison, operand } = &**test;
            field(&current.value, path).is_some_and(|number| match comparison {
                Comparison::Less => number < integer(operand),
                Comparison::GreaterOrEqual => number >= integer(operand),
                other => unreachable!("clients here do not test for {other:?}"),
            })
        }
    }
}

fn patched(key: &Key, before: &[u8], changes: &[FieldChange]) -> Bytes {
    let [FieldChange { edit: FieldEdit::Set(by), .. }, FieldChange { edit: FieldEdit::Add(more), .. }] = changes else {
        unreachable!("a patch here sets `by` and adds to `n`")
    };
    document(&key.partition(), integer(by), field(before, "n").unwrap_or(0) + integer(more.as_bytes()))
}

/// Evaluates a transaction at a version, on the history before that version. It skips the conditions and operations
/// whose keys are not `included`. Returns `None` if a patch finds no document.
pub(super) fn evaluate(
    transaction: &Transaction,
    timestamp: Timestamp,
    versions: &Versions,
    included: impl Fn(&Key) -> bool,
) -> Option<(Outcome, Made)> {
    let now_ms = timestamp.millis();
    let stored = |key: &Key| newest(versions, key, timestamp.previous());
    let not_applied = |index: usize, current| {
        let observed = Some(Observed { condition: u32::try_from(index).expect("small"), current });
        Some((Outcome { applied: false, timestamp, integers: Vec::new(), observed }, Made::new()))
    };
    for (index, (table, condition)) in transaction.conditions.iter().enumerate() {
        let key = Key::new(table, &condition.key);
        let current = live(stored(&key), now_ms);
        if included(&key) && !holds(&condition.test, current.as_ref()) {
            return not_applied(index, current);
        }
    }
    let (mut made, mut integers) = (Made::new(), vec![None; transaction.operations.len()]);
    for (index, (table, operation)) in transaction.operations.iter().enumerate() {
        let key = Key::new(table, &operation.key);
        if table == DROPPED || !included(&key) {
            continue;
        }
        let state = made.get(&key).map(|found| (timestamp, found)).or(stored(&key));
        let current = live(state, now_ms);
        let position = transaction.conditions.len() + index;
        let after = |ttl_ms: &Option<u64>| ttl_ms.map(|ttl| now_ms + ttl);
        let number = || current.as_ref().map_or(0, |current| integer(&current.value));
        let (value, expires_ms) = match &operation.action {
            Action::Put { value, ttl_ms } => (Some(value.clone()), after(ttl_ms)),
            Action::Delete if state.is_none_or(|(_, found)| found.value.is_none()) => continue,
            Action::Delete => (None, None),
            Action::Increment { delta } => {
                let sum = number() + delta;
                integers[index] = Some(sum);
                (Some(sum.to_string().into()), current.and_then(|current| current.expires_ms))
            }
            Action::Add { delta, min, max, ttl_ms } => {
                let sum = number() + delta;
                if min.is_some_and(|min| sum < min) || max.is_some_and(|max| sum > max) {
                    return not_applied(position, current);
                }
                integers[index] = Some(sum);
                (Some(sum.to_string().into()), current.map_or(after(ttl_ms), |current| current.expires_ms))
            }
            Action::Patch { changes } => {
                let current = current?;
                (Some(patched(&key, &current.value, changes)), current.expires_ms)
            }
            Action::Expire { ttl_ms } => match current {
                Some(current) => (Some(current.value), after(ttl_ms)),
                None => return not_applied(position, None),
            },
            Action::Replace { value } => match current {
                Some(current) => (Some(value.clone()), current.expires_ms),
                None => return not_applied(position, None),
            },
            Action::Rollback { to } => live(newest(versions, &key, *to), now_ms)
                .map_or((None, None), |then| (Some(then.value), then.expires_ms)),
        };
        made.insert(key, Found { value, expires_ms });
    }
    if integers.iter().all(Option::is_none) {
        integers.clear();
    }
    Some((Outcome { applied: true, timestamp, integers, observed: None }, made))
}
