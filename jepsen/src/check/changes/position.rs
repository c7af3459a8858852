//! The position of a follower: which version of each key it received last, and which one it must receive next.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::truth::{Key, Truth};
use super::{Found, Row};

/// A follower's position in the versions of one key.
#[derive(Clone, Debug)]
struct KeyPosition<'a> {
    /// Index of the next version that the follower must receive.
    next: usize,
    /// The last version that the follower received, its value, and the page that had it.
    last: Option<(u64, &'a Value, usize)>,
}

/// A follower's positions in the versions of all keys of a table.
#[derive(Clone)]
pub struct Positions<'a> {
    truth: &'a Truth<'a>,
    keys: BTreeMap<&'a str, KeyPosition<'a>>,
}

impl<'a> Positions<'a> {
    /// The positions of a follower that started at the time `begun`. If the time is unknown, the follower need not
    /// receive any version.
    pub fn begin(truth: &'a Truth<'a>, letter: char, begun: Option<u64>) -> Positions<'a> {
        let keys = truth.of_table(letter).map(|(key, Key { versions, .. })| {
            // The follower must receive all versions from the first one whose write began after the follower's start.
            let later = |start: Option<u64>| start.zip(begun).is_some_and(|(start, begun)| start > begun);
            let next = versions.iter().position(|version| later(version.start)).unwrap_or(versions.len());
            (key, KeyPosition { next, last: None })
        });
        Positions { truth, keys: keys.collect() }
    }

    /// Checks a change that the follower received, and advances the follower's position in the versions of the key.
    pub fn take(&mut self, (key, version, value): Row<'a>, previous: &Value, page: usize, found: Found<'_>) {
        let (Some(position), Some(known)) = (self.keys.get_mut(key), self.truth.keys.get(key)) else {
            found(format!("it received version {version} of a key in another table"), key, vec![page]);
            return;
        };
        if let Some((last, _, by)) = position.last
            && last >= version
        {
            found(format!("it received version {version} after version {last}"), key, vec![by, page]);
            return;
        }
        let versions = &known.versions;
        let at = versions.partition_point(|known| known.version < version);
        let passed = versions.iter().take(at).skip(position.next);
        // If the follower last received a value of this key, the next version certainly exists, even if it is a
        // deletion.
        let has_value = position.last.is_some_and(|(_, value, _)| !value.is_null());
        if let Some(missed) =
            passed.clone().find(|version| version.certain).or(passed.clone().next().filter(|_| has_value))
        {
            let what = format!("it did not receive version {}, but the later version {version}", missed.version);
            found(what, key, vec![missed.place, page]);
        }
        match position.last {
            Some((last, last_value, by)) => {
                let replaced = if last_value.is_null() { Value::Null } else { json!([last, last_value]) };
                if *previous != replaced {
                    let what =
                        format!("version {version} replaced {replaced}, but the page says that it replaced {previous}");
                    found(what, key, vec![by, page]);
                }
            }
            None if !previous.is_null() => {
                let number = previous.get(0).and_then(Value::as_u64).unwrap_or(u64::MAX);
                let before = versions.binary_search_by_key(&number, |version| version.version).map(|at| &versions[at]);
                let newest = versions[..at].iter().rev().find(|version| version.certain);
                let what = format!("the page says that version {version} replaced {previous}");
                if number >= version {
                    found(format!("{what}, which is not older"), key, vec![page]);
                } else if let Ok(before) = before
                    && previous.get(1) != Some(before.value)
                {
                    found(
                        format!("{what}, but that version has the value {}", before.value),
                        key,
                        vec![before.place, page],
                    );
                } else if let Some(newest) = newest.filter(|newest| newest.version > number) {
                    found(
                        format!("{what}, but version {} lies between", newest.version),
                        key,
                        vec![newest.place, page],
                    );
                }
            }
            None => {}
        }
        *position = KeyPosition { next: at + 1, last: Some((version, value, page)) };
    }

    /// Checks that the follower has received all versions that existed before this time.
    pub fn late(&self, moment: u64, page: usize, found: Found<'_>) {
        for (key, position) in &self.keys {
            let Some(known) = self.truth.keys.get(key) else { continue };
            let has_value = position.last.is_some_and(|(_, value, _)| !value.is_null());
            let first = known.earliest.get(position.next).copied().flatten();
            let deleted = Some(position.next).filter(|&next| has_value && next < known.versions.len());
            let missed = first.into_iter().chain(deleted).map(|at| &known.versions[at]);
            if let Some(missed) = missed.min_by_key(|missed| missed.seen).filter(|missed| missed.seen < moment) {
                let (version, seen) = (missed.version, missed.seen / 1_000);
                let what = format!(
                    "a page covers all changes before {} us, but lacks version {version}, which existed at {seen} us",
                    moment / 1_000
                );
                found(what, key, vec![missed.place, page]);
            }
        }
    }
}
