//! Checks the responses that clients got against the final history of the tables of transactions.
//!
//! - **Timestamp order is a serial order.** The model gives each call the outcome that it got, from the versions before
//!   its timestamp. Each version has exactly one cause, and all versions of a call have one timestamp.
//! - **The order is strict.** Each call and each linearizable read of a key can be given one moment between its request
//!   and its response, so that conflicting ones follow each other as their timestamps do.
//! - **Every read shows one prefix of that order**, the one that it names. So it shows each transaction whole or not at
//!   all. The prefix is as fresh as the level requires and as the response states.
//! - **Snapshots, views and followers of changes** have every write that was acknowledged before.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::types::{Action, Outcome, ReadLevel, Timestamp, Versioned};

use super::naive::{self, Made};
use super::{Call, ChangesReading, DROPPED, Fate, History, Key, Reading, Snapshot, Versions, ViewReading, micros};
use crate::oracle::{Clocks, Found};

/// Clocks that differ by less than this must not cause `CLOCKS_APART`.
const CLOCKS_CLOSE_MS: i64 = 8_000;
/// How far a node's clock may be ahead of the others, after the node has compared it with them over the network.
const COMPARED_MS: u64 = 1_000;

/// The final history, with the call that made each version.
struct Explained<'a> {
    versions: &'a Versions,
    causes: BTreeMap<Key, BTreeMap<Timestamp, &'a Call>>,
    /// The calls that took effect, by their numbers.
    applied: BTreeMap<u64, (Timestamp, Made)>,
}

/// Checks everything that the clients recorded.
pub(super) fn judge(history: &History, versions: &Versions, clocks: Clocks) -> Result<(), String> {
    let explained = Explained::of(history, versions)?;
    for call in &history.calls {
        explained.refusal(call).map_err(|why| format!("{why}: {call:?}"))?;
    }
    for reading in &history.readings {
        explained.reading(reading, clocks).map_err(|why| format!("{why}: {reading:?}"))?;
    }
    explained.strict_order(history)?;
    for snapshot in &history.snapshots {
        explained.snapshot(snapshot).map_err(|why| format!("{why}: {snapshot:?}"))?;
    }
    for reading in &history.view_readings {
        explained.view_reading(reading).map_err(|why| format!("{why}: {reading:?}"))?;
    }
    for (table, pages) in &history.changes {
        explained.changes(table, pages).map_err(|why| format!("the follower of {table} {why}"))?;
    }
    if history.clocks_were_apart && clocks.skews_ms.1 - clocks.skews_ms.0 < CLOCKS_CLOSE_MS {
        return Err(format!("a transaction failed with CLOCKS_APART, but the clocks were close: {clocks:?}"));
    }
    Ok(())
}

/// The key whose condition or bound an outcome names.
fn failed_key(call: &Call, outcome: &Outcome) -> Option<Key> {
    let conditions = call.transaction.conditions.iter().map(|(table, condition)| Key::new(table, &condition.key));
    let operations = call.transaction.operations.iter().map(|(table, operation)| Key::new(table, &operation.key));
    conditions.chain(operations).nth(outcome.observed.as_ref()?.condition as usize)
}

/// A call or a read, for the check of the strict order.
struct Access {
    name: String,
    /// When it was sent, and when it was answered.
    during: (u64, Option<u64>),
    read: Vec<Key>,
    written: Vec<Key>,
}

impl<'a> Explained<'a> {
    /// Finds the cause of every version.
    fn of(history: &'a History, versions: &'a Versions) -> Result<Explained<'a>, String> {
        let mut explained = Explained { versions, causes: BTreeMap::new(), applied: BTreeMap::new() };
        for call in &history.calls {
            let Fate::Answered(_, outcome @ Outcome { applied: true, .. }) = &call.fate else { continue };
            match naive::evaluate(&call.transaction, outcome.timestamp, versions, |_| true) {
                Some((expected, made)) if expected == *outcome => explained.take(call, outcome.timestamp, made)?,
                expected => return Err(format!("the model gives {expected:?} for {call:?}")),
            }
        }
        let all = versions.iter().flat_map(|(key, all)| all.keys().map(move |version| (*version, key)));
        for (version, key) in all.collect::<BTreeSet<_>>() {
            if explained.cause(key, version).is_some() {
                continue;
            }
            let found = &versions[key][&version];
            let would_make = |call: &'a Call| {
                let (_, made) = naive::evaluate(&call.transaction, version, versions, |_| true)?;
                (made.get(key) == Some(found)).then_some((call, made))
            };
            let is_whole = |made: &Made| made.iter().all(|(key, found)| explained.stored(key, version) == Some(found));
            let open = history.calls.iter().filter(|call| matches!(call.fate, Fate::Unknown));
            let open = open.filter(|call| !explained.applied.contains_key(&call.id));
            let Some((call, made)) = open.filter_map(would_make).find(|(_, made)| is_whole(made)) else {
                let suspects: Vec<_> = history.calls.iter().filter_map(would_make).collect();
                return Err(format!(
                    "no call explains {key:?} at {version:?}, {found:?}; it would be a part of: {suspects:?}"
                ));
            };
            explained.take(call, version, made)?;
        }
        Ok(explained)
    }

    fn stored(&self, key: &Key, version: Timestamp) -> Option<&'a Found> {
        self.versions.get(key)?.get(&version)
    }

    fn cause(&self, key: &Key, version: Timestamp) -> Option<&'a Call> {
        self.causes.get(key)?.get(&version).copied()
    }

    /// Records a call as the cause of its versions.
    fn take(&mut self, call: &'a Call, version: Timestamp, made: Made) -> Result<(), String> {
        for key in call.transaction.keys().map(|(table, name)| Key::new(table, name)) {
            // This also rejects a version of another call at this timestamp, for a key that this call has only read.
            let (expected, stored) = (made.get(&key), self.stored(&key, version));
            if expected != stored {
                return Err(format!("{key:?} has {stored:?} at {version:?} instead of {expected:?}, by {call:?}"));
            }
        }
        for key in made.keys() {
            if let Some(other) = self.causes.entry(key.clone()).or_default().insert(version, call) {
                return Err(format!("calls {} and {} both wrote {key:?} at {version:?}", other.id, call.id));
            }
        }
        self.applied.insert(call.id, (version, made));
        Ok(())
    }

    /// The newest version of a key that was acknowledged before a time; zero if there is none.
    fn acknowledged(&self, key: &Key, before: u64) -> Timestamp {
        let mut all = self.causes.get(key).into_iter().flatten();
        all.rfind(|(_, call)| call.answered().is_some_and(|at| at < before)).map_or(Timestamp::ZERO, |(at, _)| *at)
    }

    /// The values that a key which never expires may have had between two times.
    fn values_during(&self, key: &Key, from: u64, at: u64) -> Vec<Option<Versioned>> {
        let oldest = self.acknowledged(key, from);
        let possible = self.causes.get(key).into_iter().flat_map(|all| all.range(oldest..));
        let possible = possible.filter(|(_, call)| call.from <= at);
        let values = possible.map(|(version, _)| naive::live(naive::newest(self.versions, key, *version), 0));
        (oldest == Timestamp::ZERO).then_some(None).into_iter().chain(values).collect()
    }

    /// Checks the reason for which a call was not applied. The shards of a transaction with two phases test their keys
    /// at different timestamps, so the outcome says only what its own key held.
    fn refusal(&self, call: &Call) -> Result<(), String> {
        match &call.fate {
            Fate::Answered(at, outcome) if !outcome.applied => {
                let named = outcome.observed.as_ref().map_or(0, |observed| observed.condition as usize);
                for (table, condition) in call.transaction.conditions.iter().take(named) {
                    let key = Key::new(table, &condition.key);
                    let holds = |value: &Option<Versioned>| naive::holds(&condition.test, value.as_ref());
                    if !key.expires() && !self.values_during(&key, call.from, *at).iter().any(holds) {
                        return Err(format!("the outcome names a later failure, but {condition:?} never held"));
                    }
                }
                let failed = failed_key(call, outcome);
                let included = |key: &Key| call.plain || Some(key) == failed.as_ref();
                match naive::evaluate(&call.transaction, outcome.timestamp, self.versions, included) {
                    Some((expected, _)) if expected == *outcome => Ok(()),
                    expected => Err(format!("the model gives {expected:?}")),
                }
            }
            Fate::NoDocument(at) => {
                let operations = call.transaction.operations.iter();
                let mut patches = operations.filter(|(_, operation)| matches!(operation.action, Action::Patch { .. }));
                let was_absent = |key: &Key| self.values_during(key, call.from, *at).contains(&None);
                match patches.any(|(table, operation)| was_absent(&Key::new(table, &operation.key))) {
                    true => Ok(()),
                    false => Err("a patch found no document, but there was one all the time".to_owned()),
                }
            }
            _ => Ok(()),
        }
    }

    fn reading(&self, reading: &Reading, clocks: Clocks) -> Result<(), String> {
        let Reading { from, at, level, as_of, age, found, least, is_scan } = reading;
        // The prefix that the response must show, and the latest time by which its values may have expired.
        let (cut, latest_ms) = match level {
            ReadLevel::AsOf(moment) => (*moment, moment.millis()),
            ReadLevel::Linearizable if !is_scan => (*as_of, as_of.next().millis()),
            _ => (*as_of, clocks.began_ms.saturating_add_signed(clocks.skews_ms.1) + at / 1_000 + COMPARED_MS),
        };
        let allowed = match level {
            ReadLevel::Linearizable => Some(0),
            ReadLevel::MaxAge(age) => Some(micros(*age)),
            _ => None,
        };
        let age = age.filter(|_| !matches!(level, ReadLevel::AsOf(_))).into_iter().chain(allowed).min();
        for (key, value) in found {
            let state = naive::newest(self.versions, key, cut);
            if ![cut.millis(), latest_ms.max(cut.millis())].iter().any(|now| naive::live(state, *now) == *value) {
                return Err(format!("a read differs from the final history, in which {key:?} is {state:?}"));
            }
            let acknowledged = age.map(|age| self.acknowledged(key, from.saturating_sub(age)));
            if let Some(version) = acknowledged.max(least.get(key).copied()).filter(|version| *version > cut) {
                return Err(format!("a read is too old: it must show version {version:?} of {key:?}"));
            }
        }
        Ok(())
    }

    /// The calls and the linearizable reads of single keys, in timestamp order. At one timestamp, reads come last.
    fn accesses(&self, history: &History) -> Vec<Access> {
        let mut all = Vec::new();
        for call in &history.calls {
            let (name, during) = (format!("call {}", call.id), (call.from, call.answered()));
            if let Some((version, made)) = self.applied.get(&call.id) {
                let read = call.transaction.keys().filter(|(table, _)| *table != DROPPED);
                let read = read.map(|(table, name)| Key::new(table, name)).collect();
                all.push(((*version, false), Access { name, during, read, written: made.keys().cloned().collect() }));
            } else if let Fate::Answered(_, outcome) = &call.fate {
                let read = failed_key(call, outcome).into_iter().collect();
                all.push(((outcome.timestamp.previous(), true), Access { name, during, read, written: Vec::new() }));
            }
        }
        let linearizable = history.readings.iter().filter(|reading| reading.level == ReadLevel::Linearizable);
        for Reading { from, at, as_of, found, .. } in linearizable.filter(|reading| reading.found.len() == 1) {
            let (name, read) = (format!("a read of {found:?}"), found.keys().cloned().collect());
            all.push(((*as_of, true), Access { name, during: (*from, Some(*at)), read, written: Vec::new() }));
        }
        all.sort_by_key(|(place, _)| *place);
        all.into_iter().map(|(_, access)| access).collect()
    }

    /// Gives each access the earliest moment that its request and the conflicting accesses before it allow. If that
    /// moment is after its response, no serial order agrees with real time.
    fn strict_order(&self, history: &History) -> Result<(), String> {
        let accesses = self.accesses(history);
        // For each key: the moment of its last write, and the latest moment of any access. Each moment comes with the
        // access that was sent then.
        let mut last_write: BTreeMap<&Key, (u64, &str)> = BTreeMap::new();
        let mut last_access: BTreeMap<&Key, (u64, &str)> = BTreeMap::new();
        for Access { name, during: (from, answered), read, written } in &accesses {
            let conflicts = read.iter().map(|key| last_write.get(key));
            let conflicts = conflicts.chain(written.iter().map(|key| last_access.get(key)));
            let moment = conflicts.flatten().copied().fold((*from, name.as_str()), Ord::max);
            if let Some(answered) = answered.filter(|answered| *answered < moment.0) {
                let (sent, other) = moment;
                return Err(format!(
                    "{name} was answered at {answered} us, but it is ordered after {other}, sent at {sent} us"
                ));
            }
            last_write.extend(written.iter().map(|key| (key, moment)));
            for key in read {
                let last = last_access.entry(key).or_insert(moment);
                *last = moment.max(*last);
            }
        }
        Ok(())
    }

    fn snapshot(&self, Snapshot { from, tables, version }: &Snapshot) -> Result<(), String> {
        let mut keys = self.versions.keys().filter(|key| tables.contains(&key.table.as_str()));
        match keys.find(|key| self.acknowledged(key, *from) > *version) {
            Some(key) => Err(format!("a snapshot lacks version {:?} of {key:?}", self.acknowledged(key, *from))),
            None => Ok(()),
        }
    }

    fn view_reading(&self, ViewReading { from, at, document, author }: &ViewReading) -> Result<(), String> {
        let values = self.values_during(document, *from, *at).into_iter();
        let authors: Vec<_> = values.map(|value| naive::field(&value?.value, "by").map(i64::unsigned_abs)).collect();
        match authors.contains(author) {
            true => Ok(()),
            false => Err(format!("the view shows none of the calls {authors:?}, whose documents were current")),
        }
    }

    /// Checks that a follower received every version of a table once and in order, and no later than a page stated.
    fn changes(&self, table: &str, pages: &[ChangesReading]) -> Result<(), String> {
        let keys = self.versions.keys().filter(|key| key.table == table);
        let mut received: BTreeMap<Key, Timestamp> = keys.map(|key| (key.clone(), Timestamp::ZERO)).collect();
        for ChangesReading { changes, proven } in pages {
            for change in changes {
                let key = Key::new(table, &change.key);
                let last = received.insert(key.clone(), change.timestamp).unwrap_or_default();
                let next = self.versions.get(&key).and_then(|all| all.range(last.next()..).next());
                let found = Found { value: change.value.clone(), expires_ms: change.expires_ms };
                if next != Some((&change.timestamp, &found)) {
                    return Err(format!("received {change:?}, but the next version is {next:?}"));
                }
            }
            let Some(proven) = proven else { continue };
            if let Some((key, last)) = received.iter().find(|(key, last)| self.acknowledged(key, *proven) > **last) {
                return Err(format!("had {key:?} only up to {last:?}, but a page stated all until {proven} us"));
            }
        }
        for (key, last) in &received {
            if let Some(missing) = self.versions[key].range(last.next()..).next() {
                return Err(format!("never received {missing:?} of {key:?}"));
            }
        }
        Ok(())
    }
}
