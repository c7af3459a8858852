//! Invariants of the locks and commit records of transactions, checked on every replica throughout a run.
//!
//! - A replica has the same locks and commit records in memory as in storage.
//! - A locked key has no version at or after the timestamp of its lock.
//! - No attempt commits after its coordinator has made it void.
//! - Each key that a committed attempt writes is still locked by it, or has the attempt's version.
//! - No version appears at or before a timestamp that the replica has reported as resolved.
//! - When all is quiet, no lock or commit record is left ([`left_over`]).

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use trivet_base::keyspace::side::{self, PendingKind};
use trivet_base::keyspace::version;
use trivet_base::types::{Epoch, ShardId, Timestamp};
use trivet_shard::State;
use trivet_storage::{Engine, Family};

use super::TABLES;
use crate::cluster::{Cluster, Member};
use crate::network::Host;
use crate::run::Report;

/// Number of the newest commits whose keys are checked. Older ones are covered by the check of the final history.
const COMMITS_MAX: usize = 64;

/// What the last look at a replica found.
struct Before {
    voided: Timestamp,
    /// The nonces of the commit records.
    decisions: BTreeSet<u64>,
    resolved: Timestamp,
    /// Number of versions at or before `resolved`.
    versions: usize,
}

/// Where a lock was first seen.
struct Sighting {
    prepared: Timestamp,
    writes: bool,
    /// The epoch and the range of its shard then; `None` once the lock was counted as outliving them.
    home: Option<(Epoch, Bytes, Bytes)>,
}

/// Checks the invariants, and remembers the facts that later checks need.
#[derive(Default)]
pub struct Locks {
    /// By node, number of the node's start, shard and epoch.
    before: BTreeMap<(Host, u64, ShardId, Epoch), Before>,
    /// By the nonce of the attempt and the encoded key.
    locks: BTreeMap<(u64, Bytes), Sighting>,
    /// The locked keys of committed attempts, by their versions and nonces.
    commits: BTreeMap<(Timestamp, u64), Vec<Bytes>>,
}

/// The stored keys in a range of family `Data`.
fn stored_keys(engine: &dyn Engine, start: &[u8], end: &[u8]) -> Vec<Bytes> {
    let mut keys = Vec::new();
    let mut cursor = engine.cursor(Family::Data, start, end);
    cursor.seek_first();
    while let Some((key, _)) = cursor.entry() {
        keys.push(Bytes::copy_from_slice(key));
        cursor.next();
    }
    keys
}

impl Locks {
    /// Checks the replica of a shard on a node. `stored` is its applied state in storage.
    pub fn look(&mut self, member: &Member, shard: ShardId, stored: &State, report: &Report) -> Result<(), String> {
        let Some(node) = member.node() else { return Ok(()) };
        let is_ours = node.directory().descriptor(stored.table).is_some_and(|it| TABLES.contains(&it.name.as_str()));
        let replica = node.replicas().get(shard).filter(|_| is_ours);
        // The keys of a sealed shard may belong to another one already.
        let is_current = |state: &State| state.epoch == stored.epoch && state.sealed_for.is_none();
        let Some(state) = replica.map(|replica| replica.state()).filter(|state| is_current(state)) else {
            return Ok(());
        };
        let engine: &dyn Engine = &**member.engine();
        let keys = stored_keys(engine, &state.start, &state.end);
        let versions: BTreeSet<(&[u8], Timestamp)> = keys.iter().filter_map(|key| version::split(key)).collect();
        memory_equals_storage(engine, &state)
            .and_then(|()| self.check_locks(&state, &versions, report))
            .and_then(|()| self.check_commits(&state, &versions))
            .and_then(|()| self.check_progress((member.id, member.starts, shard, state.epoch), &state, &versions))
            .map_err(|why| format!("in {shard}, {why}"))
    }

    fn check_locks(
        &mut self,
        state: &State,
        versions: &BTreeSet<(&[u8], Timestamp)>,
        report: &Report,
    ) -> Result<(), String> {
        for (key, lock) in state.pending.locks() {
            if let Some((_, version)) = versions.range((&key[..], lock.prepared)..=(&key[..], Timestamp::MAX)).next() {
                return Err(format!("{key:?} has the version {version:?} despite {lock:?}"));
            }
            let sighting = self.locks.entry((lock.attempt.nonce, key.clone())).or_insert_with(|| {
                report.count(if lock.writes() { "locks for writes checked" } else { "locks for conditions checked" });
                let home = Some((state.epoch, state.start.clone(), state.end.clone()));
                Sighting { prepared: lock.prepared, writes: lock.writes(), home }
            });
            if let Some((_, start, end)) = sighting.home.take_if(|(epoch, ..)| *epoch < state.epoch) {
                report.count(if start < state.start || state.end < end {
                    "locks that outlived a split"
                } else {
                    "locks that outlived a merge or a change of carrier"
                });
            }
        }
        Ok(())
    }

    fn check_commits(&mut self, state: &State, versions: &BTreeSet<(&[u8], Timestamp)>) -> Result<(), String> {
        for decision in state.pending.decisions() {
            self.commits.entry((decision.version, decision.attempt.nonce)).or_insert_with(|| decision.locked.clone());
        }
        while self.commits.len() > COMMITS_MAX {
            self.commits.pop_first();
        }
        for (&(version, nonce), keys) in &self.commits {
            for key in keys.iter().filter(|key| state.owns(key)) {
                let Some(sighting) = self.locks.get(&(nonce, key.clone())) else { continue };
                if version < sighting.prepared {
                    return Err(format!("{key:?} was locked at {:?} for the version {version:?}", sighting.prepared));
                }
                let is_due = sighting.writes && sighting.prepared <= state.last_timestamp;
                let is_locked = state.pending.locks().any(|(of, lock)| of == key && lock.attempt.nonce == nonce);
                if is_due && !is_locked && !versions.contains(&(&key[..], version)) {
                    return Err(format!("{key:?} has neither the lock nor the version of the commit at {version:?}"));
                }
            }
        }
        Ok(())
    }

    /// Compares a replica with the last look at it.
    fn check_progress(
        &mut self,
        place: (Host, u64, ShardId, Epoch),
        state: &State,
        versions: &BTreeSet<(&[u8], Timestamp)>,
    ) -> Result<(), String> {
        let (voided, resolved) = (state.pending.voided, state.resolved());
        let until = |at: Timestamp| versions.iter().filter(|(_, version)| *version <= at).count();
        let decisions = state.pending.decisions().map(|decision| decision.attempt.nonce).collect();
        let now = Before { voided, decisions, resolved, versions: until(resolved) };
        let Some(before) = self.before.insert(place, now) else { return Ok(()) };
        let mut new = state.pending.decisions().filter(|decision| !before.decisions.contains(&decision.attempt.nonce));
        if let Some(decision) = new.find(|decision| decision.attempt.begun <= before.voided) {
            return Err(format!("attempts until {:?} were void, but then came {decision:?}", before.voided));
        }
        if resolved < before.resolved || until(before.resolved) > before.versions {
            return Err(format!("{:?} was resolved, but the versions until then are not final", before.resolved));
        }
        Ok(())
    }
}

fn memory_equals_storage(engine: &dyn Engine, state: &State) -> Result<(), String> {
    let locks = state.pending.locks().map(|(key, lock)| side::pending(key, PendingKind::Lock, lock.attempt.nonce));
    let attempts = state.pending.decisions().map(|decision| &decision.attempt);
    let decisions = attempts.map(|attempt| side::pending(&attempt.anchor, PendingKind::Decision, attempt.nonce));
    let mut in_memory: Vec<Bytes> = locks.chain(decisions).collect();
    in_memory.sort();
    let (start, end) = side::pending_range(&state.start, &state.end);
    let stored = stored_keys(engine, &start, &end);
    match in_memory == stored {
        true => Ok(()),
        false => Err(format!("the records of transactions are {in_memory:?} in memory, but {stored:?} in storage")),
    }
}

/// Describes a replica that has a lock or a commit record; `None` if no replica has one.
pub fn left_over(cluster: &Cluster) -> Option<String> {
    cluster.members.iter().filter_map(Member::node).find_map(|node| {
        let replica = node.replicas().all().into_iter().find(|replica| !replica.state().pending.is_empty())?;
        Some(format!("{} on {} still has {:?}", replica.id(), node.id(), replica.state().pending))
    })
}
