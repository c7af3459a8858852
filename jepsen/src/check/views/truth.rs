//! All versions of every source row with their times, from the writes and from the lists of versions at the end.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use serde_json::Value;

use super::{Document, Found};
use crate::history::{History, Operation};

/// One version of a row.
#[derive(Clone, Debug)]
pub(super) struct Version<'a> {
    pub version: u64,
    /// `None` if the version is a deletion.
    pub document: Option<Document<'a>>,
    /// When the write of the version began.
    pub start: u64,
    /// Index of the write that made the version.
    pub place: usize,
}

/// An acknowledged write of one row.
#[derive(Clone, Copy, Debug)]
pub(super) struct Acknowledged {
    pub end: u64,
    pub version: u64,
    pub place: usize,
}

/// One row of a source.
#[derive(Debug, Default)]
pub(super) struct Row<'a> {
    /// The versions of the row, in ascending order.
    pub versions: Vec<Version<'a>>,
    /// Acknowledged writes, sorted by end time. Each entry holds the newest version acknowledged up to that time, which
    /// may come from another write.
    acknowledged: Vec<Acknowledged>,
    /// Acknowledged writes of each session.
    of_session: BTreeMap<u64, Vec<Acknowledged>>,
    /// Indexes into `versions`, by serial number.
    by_serial: HashMap<u64, usize>,
}

/// All rows of all sources. No key is in two sources.
#[derive(Debug, Default)]
pub(super) struct Truth<'a> {
    pub rows: BTreeMap<&'a str, Row<'a>>,
    /// Every document that a client tried to write, by its serial number: its key and the index of the write.
    pub wanted: HashMap<u64, (&'a str, usize)>,
}

/// The oldest version of a row that an answer may reflect, and the index of its write.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Least {
    pub version: u64,
    pub place: Option<usize>,
}

/// The rows that a write concerns, with their new documents.
fn written(operation: &Operation) -> Vec<(&str, &Value)> {
    if !matches!(operation.f.as_str(), "put" | "delete" | "batch") {
        return Vec::new();
    }
    let pairs = operation.input.as_array().map(Vec::as_slice).unwrap_or_default();
    pairs.iter().filter_map(|pair| Some((pair.get(0)?.as_str()?, pair.get(1)?))).collect()
}

/// The keys of all rows that a client tried to write, whatever the outcome.
pub fn keys(history: &History) -> BTreeSet<String> {
    history.operations.iter().flat_map(written).map(|(key, _)| key.to_owned()).collect()
}

impl<'a> Truth<'a> {
    /// Collects the versions, and reports those that contradict each other.
    pub fn of(history: &'a History, found: Found<'_>) -> Truth<'a> {
        let mut truth = Truth::default();
        let mut documents: HashMap<u64, &'a Value> = HashMap::new();
        // For each row, the first deletion that did not fail definitely.
        let mut deleted: HashMap<&str, (u64, usize)> = HashMap::new();
        let mut versions: BTreeMap<&'a str, BTreeMap<u64, Version<'a>>> = BTreeMap::new();
        for (place, operation) in history.operations.iter().enumerate() {
            for (key, document) in written(operation) {
                let parsed = Document::of(document);
                match parsed {
                    Some(parsed) => {
                        truth.wanted.insert(parsed.serial, (key, place));
                        documents.insert(parsed.serial, document);
                    }
                    None if operation.is_possible() => {
                        deleted.entry(key).or_insert((operation.start, place));
                    }
                    None => {}
                }
                let (Some(version), Some(end), true) = (operation.version(), operation.end, operation.is_ok()) else {
                    continue;
                };
                let made = Version { version, document: parsed, start: operation.start, place };
                versions.entry(key).or_default().insert(version, made);
                let row = truth.rows.entry(key).or_default();
                let acknowledged = Acknowledged { end, version, place };
                row.acknowledged.push(acknowledged);
                if let Some(session) = operation.number("session") {
                    row.of_session.entry(session).or_default().push(acknowledged);
                }
            }
        }
        for (place, list) in history.oks("versions") {
            let (key, listed) = (list.key.as_str(), versions_of(list));
            let known = versions.entry(key).or_default();
            for (version, made) in known.iter() {
                // Deleting an absent row creates no version, so the list may lack it.
                let is_consistent = match (&made.document, listed.get(version)) {
                    (Some(document), Some(serial)) => *serial == Some(document.serial),
                    (None, Some(serial)) => serial.is_none(),
                    (Some(_), None) => false,
                    (None, None) => true,
                };
                if !is_consistent {
                    let what = format!(
                        "version {version} was acknowledged, but the list of versions lacks it or has another value"
                    );
                    found(what, key, vec![made.place, place]);
                }
            }
            for (version, serial) in listed {
                if known.contains_key(&version) {
                    continue;
                }
                let made = match serial {
                    Some(serial) => truth.wanted.get(&serial).filter(|(of, _)| *of == key).map(|(_, writer)| {
                        let document = documents.get(&serial).and_then(|document| Document::of(document));
                        (document, history.operations[*writer].start, *writer)
                    }),
                    None => deleted.get(key).map(|(start, writer)| (None, *start, *writer)),
                };
                match made {
                    Some((document, start, place)) => {
                        known.insert(version, Version { version, document, start, place });
                    }
                    None => found(
                        format!("the list of versions has version {version}, but no client wrote it"),
                        key,
                        vec![place],
                    ),
                }
            }
        }
        for (key, versions) in versions {
            truth.rows.entry(key).or_default().settle(versions.into_values().collect());
        }
        truth
    }
}

/// The versions in a list, each with its serial number, or `None` for a deletion.
fn versions_of(list: &Operation) -> BTreeMap<u64, Option<u64>> {
    let rows = list.output.as_array().map(Vec::as_slice).unwrap_or_default();
    rows.iter().filter_map(|row| Some((row.get(0)?.as_u64()?, row.get(1)?.as_u64()))).collect()
}

/// Sorts the writes by end time, and gives each entry the newest version acknowledged up to that time.
fn settle(acknowledged: &mut [Acknowledged]) {
    acknowledged.sort_unstable_by_key(|one| (one.end, one.version));
    let mut newest: Option<Acknowledged> = None;
    for one in acknowledged {
        let best = newest.filter(|best| best.version >= one.version).unwrap_or(*one);
        (one.version, one.place) = (best.version, best.place);
        newest = Some(*one);
    }
}

fn before(acknowledged: &[Acknowledged], moment: u64) -> Least {
    let end = acknowledged.partition_point(|one| one.end < moment);
    acknowledged[..end].last().map_or(Least::default(), |one| Least { version: one.version, place: Some(one.place) })
}

impl<'a> Row<'a> {
    fn settle(&mut self, versions: Vec<Version<'a>>) {
        settle(&mut self.acknowledged);
        self.of_session.values_mut().for_each(|own| settle(own));
        self.by_serial =
            versions.iter().enumerate().filter_map(|(at, made)| Some((made.document?.serial, at))).collect();
        self.versions = versions;
    }

    /// The newest version that was acknowledged before this time.
    pub fn before(&self, moment: u64) -> Least {
        before(&self.acknowledged, moment)
    }

    /// The newest version that a session had written before this time.
    pub fn own_before(&self, session: u64, moment: u64) -> Least {
        self.of_session.get(&session).map_or(Least::default(), |own| before(own, moment))
    }

    /// The version with this serial number.
    pub fn with_serial(&self, serial: u64) -> Option<&Version<'a>> {
        self.by_serial.get(&serial).and_then(|&at| self.versions.get(at))
    }

    /// The states of the row that an answer can show if it arrived at the time `end` and must reflect the version
    /// `least` or a later one. `None` stands for an absent row.
    pub fn possible(&self, least: Least, end: u64) -> impl Iterator<Item = Option<&Document<'a>>> {
        let from = self.versions.partition_point(|made| made.version < least.version);
        let later = self.versions[from..].iter().filter(move |made| made.start < end);
        let never = (least.version == 0).then_some(None);
        never.into_iter().chain(later.map(|made| made.document.as_ref()))
    }
}
