//! The versions of every key, collected from all answers.

use std::collections::{BTreeMap, HashMap, HashSet};

use serde_json::Value;

use super::{Found, is_page, rows};
use crate::history::{History, Kind, Operation};

/// One version of a key.
#[derive(Clone, Debug)]
pub struct Version<'a> {
    /// The number of the version.
    pub version: u64,
    /// The version's value; null for a deletion.
    pub value: &'a Value,
    /// When the write of the version began, if that is known.
    pub start: Option<u64>,
    /// When an answer first showed the version.
    pub seen: u64,
    /// Index of the write that made the version. If the write is unknown, index of an operation that showed the
    /// version.
    pub place: usize,
    /// Whether the version certainly exists. Deleting an absent key creates no version.
    pub certain: bool,
}

/// All versions of one key, ascending.
#[derive(Debug, Default)]
pub struct Key<'a> {
    /// The versions.
    pub versions: Vec<Version<'a>>,
    /// Entry `i` considers the versions from index `i` on that certainly exist. It is the index of the one that
    /// appeared first in an answer.
    pub earliest: Vec<Option<usize>>,
    /// The newest version that a `versions` operation returned, and the index of that operation.
    listed: Option<(u64, usize)>,
}

/// All writes of the history, whatever their outcome: puts by key and value, and deletions by key.
struct Written<'a> {
    puts: HashMap<(&'a str, &'a Value), usize>,
    deletes: HashMap<&'a str, Vec<usize>>,
}

/// The versions of all keys.
#[derive(Debug, Default)]
pub struct Truth<'a> {
    /// The versions of each key.
    pub keys: BTreeMap<&'a str, Key<'a>>,
}

/// The keys that a write concerns, with their new values.
fn written(operation: &Operation) -> Vec<(&str, &Value)> {
    match operation.f.as_str() {
        "put" | "delete" => vec![(&operation.key, &operation.input)],
        "batch" => {
            let pairs = operation.input.as_array().map(Vec::as_slice).unwrap_or_default();
            pairs.iter().filter_map(|pair| Some((pair.get(0)?.as_str()?, pair.get(1)?))).collect()
        }
        _ => Vec::new(),
    }
}

/// The versions that a `versions` operation returned, with their values.
fn listed(operation: &Operation) -> Vec<(u64, &Value)> {
    let rows = operation.output.as_array().map(Vec::as_slice).unwrap_or_default();
    rows.iter().filter_map(|row| Some((row.get(0)?.as_u64()?, row.get(1)?))).collect()
}

impl<'a> Truth<'a> {
    /// Collects the versions, and reports those that contradict each other.
    pub fn of(history: &'a History, found: Found<'_>) -> Truth<'a> {
        let mut all = BTreeMap::new();
        let mut contradicted = HashSet::new();
        let mut record = |key: &'a str, shown: Version<'a>| {
            let known =
                all.entry(key).or_insert_with(BTreeMap::new).entry(shown.version).or_insert_with(|| shown.clone());
            if known.value != shown.value && contradicted.insert((key, shown.version)) {
                let what = format!("version {} has two values: {} and {}", shown.version, known.value, shown.value);
                found(what, key, vec![known.place, shown.place]);
            }
            known.seen = known.seen.min(shown.seen);
            known.certain |= shown.certain;
        };
        // The writes come first, so that findings name the write of a version and not a read.
        for (place, operation) in history.operations.iter().enumerate().filter(|(_, operation)| operation.is_ok()) {
            let (Some(version), Some(seen)) = (operation.version(), operation.end) else { continue };
            for (key, value) in written(operation) {
                let (start, certain) = (Some(operation.start), !value.is_null());
                record(key, Version { version, value, start, seen, place, certain });
            }
        }
        for (place, operation) in history.operations.iter().enumerate().filter(|(_, operation)| operation.is_ok()) {
            let Some(seen) = operation.end else { continue };
            let shown = |version, value| Version { version, value, start: None, seen, place, certain: true };
            if is_page(operation) {
                rows(operation).for_each(|(key, version, value)| record(key, shown(version, value)));
            } else if operation.f == "versions" {
                listed(operation)
                    .into_iter()
                    .for_each(|(version, value)| record(&operation.key, shown(version, value)));
            }
        }
        let written = Written::of(history);
        let mut truth = Truth::default();
        for (key, versions) in all {
            let mut versions: Vec<Version<'a>> = versions.into_values().collect();
            written.explain(history, key, &mut versions, found);
            let mut earliest = vec![None; versions.len()];
            let mut first: Option<usize> = None;
            for (at, version) in versions.iter().enumerate().rev() {
                if version.certain && first.is_none_or(|first| version.seen < versions[first].seen) {
                    first = Some(at);
                }
                earliest[at] = first;
            }
            truth.keys.insert(key, Key { versions, earliest, listed: None });
        }
        truth.lists(history, found);
        truth
    }

    /// Number of versions that certainly exist.
    pub fn count(&self) -> usize {
        self.keys.values().map(|key| key.versions.iter().filter(|version| version.certain).count()).sum()
    }

    /// The keys of a table.
    pub fn of_table(&self, letter: char) -> impl Iterator<Item = (&'a str, &Key<'a>)> {
        self.keys.iter().filter(move |(key, _)| key.starts_with(letter)).map(|(key, versions)| (*key, versions))
    }

    /// For each key of a table, the newest version that a `versions` operation returned: the key, the index of that
    /// operation, the version, and its value.
    pub fn newest(&self, letter: char) -> impl Iterator<Item = (&'a str, usize, u64, &'a Value)> {
        self.of_table(letter).filter_map(|(key, versions)| {
            let (version, list) = versions.listed?;
            let at = versions.versions.binary_search_by_key(&version, |version| version.version).ok()?;
            Some((key, list, version, versions.versions[at].value))
        })
    }

    /// Checks the lists of versions: a version that an answer showed is in every later list that reaches back to it.
    fn lists(&mut self, history: &'a History, found: Found<'_>) {
        let mut missed = HashSet::new();
        for (place, list) in history.oks("versions") {
            let Some(key) = self.keys.get_mut(list.key.as_str()) else { continue };
            let rows = listed(list);
            // A list may end at the horizon, so older versions may be missing.
            let (Some((newest, _)), Some((oldest, _))) = (rows.first(), rows.last()) else { continue };
            if key.listed.is_none_or(|(version, _)| version < *newest) {
                key.listed = Some((*newest, place));
            }
            let there: HashSet<u64> = rows.iter().map(|(version, _)| *version).collect();
            for version in key.versions.iter().filter(|version| version.version >= *oldest) {
                let should = version.certain && version.seen < list.start && !there.contains(&version.version);
                if should && missed.insert((&list.key, version.version)) {
                    let what = format!("a later list of versions lacks version {}", version.version);
                    found(what, &list.key, vec![version.place, place]);
                }
            }
        }
    }
}

impl<'a> Written<'a> {
    fn of(history: &'a History) -> Written<'a> {
        let mut all = Written { puts: HashMap::new(), deletes: HashMap::new() };
        for (place, operation) in history.operations.iter().enumerate() {
            for (key, value) in written(operation) {
                if value.is_null() {
                    all.deletes.entry(key).or_default().push(place);
                } else {
                    all.puts.insert((key, value), place);
                }
            }
        }
        all
    }

    /// Finds the write of each version that is known only from lists and pages, and reports versions that no write can
    /// have created.
    fn explain(&self, history: &History, key: &str, versions: &mut [Version<'_>], found: Found<'_>) {
        let mut once: HashMap<&Value, (u64, usize)> = HashMap::new();
        for version in versions {
            let Version { version: number, value, place, .. } = *version;
            if !value.is_null()
                && let Some((other, by)) = once.insert(value, (number, place))
            {
                found(format!("value {value} has two versions: {other} and {number}"), key, vec![by, place]);
                continue;
            }
            if version.start.is_some() {
                continue;
            }
            let shown = format!("an answer shows version {number} with value {value}");
            if value.is_null() {
                let mut deletes = self.deletes.get(key).into_iter().flatten().map(|&at| &history.operations[at]);
                if !deletes.any(|delete| delete.outcome == Kind::Info && delete.start <= version.seen) {
                    found(format!("{shown}, but no client deleted the key"), key, vec![place]);
                }
                continue;
            }
            let Some(&by) = self.puts.get(&(key, value)) else {
                found(format!("{shown}, but no client wrote it"), key, vec![place]);
                continue;
            };
            let write = &history.operations[by];
            if write.outcome == Kind::Fail {
                found(format!("{shown}, but its write had failed definitely"), key, vec![by, place]);
            } else if write.is_ok() {
                found(
                    format!("{shown}, but its write was acknowledged as version {:?}", write.version()),
                    key,
                    vec![by, place],
                );
            } else if write.start > version.seen {
                found(format!("{shown}, but its write began only later"), key, vec![by, place]);
            } else {
                version.start = Some(write.start);
            }
        }
    }
}
