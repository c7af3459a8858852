//! The locks and commit records of one shard.
//!
//! Each is stored under its key (`side::pending`), so it follows the key through splits, merges and snapshots. The
//! applied state also holds them all in memory, where readers find them at the same log position as the data.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use trivet_base::keyspace::side::{self, PendingKind};
use trivet_base::types::{Error, Reason, Result, Timestamp, Write};
use trivet_storage::mvcc::Version;
use trivet_storage::{self as storage, Batch, Family, Reader, Spill};

use super::steps::Attempt;

/// Maximum number of locks, and of commit records, in one shard.
const RECORDS_MAX: usize = 16_384;
/// A shard accepts no further locks while their values have this many bytes.
const LOCKED_BYTES_MAX: usize = 64 << 20;

/// The lock of one attempt on one key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lock {
    /// The holder of the lock. Its anchor leads to the coordinator.
    pub attempt: Attempt,
    /// The seniority of the attempt. Only attempts with a smaller value wait long for this lock.
    pub since: Timestamp,
    /// The timestamp of the lock. The version of the transaction is not earlier.
    pub prepared: Timestamp,
    /// What the transaction does to the key.
    pub effect: Effect,
}

/// What a prepared transaction does to a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// It relies on the key's state. Others may read the key and rely on it too.
    Shared,
    /// It leaves the key as it is, but nobody else may read it. Its value might expire for such a reader.
    Exclusive,
    /// It writes a version.
    Write {
        /// The version, as it would be at the timestamp of the lock.
        version: Version,
        /// Whether the expiry counts from the version, and so moves with it.
        has_new_ttl: bool,
    },
}

impl Lock {
    /// Whether the lock may become a version.
    pub fn writes(&self) -> bool {
        matches!(self.effect, Effect::Write { .. })
    }

    /// The version that the lock becomes if its transaction commits at `at`.
    pub(super) fn version_at(&self, at: Timestamp) -> Option<Version> {
        let Effect::Write { version, has_new_ttl } = &self.effect else { return None };
        let later_ms = if *has_new_ttl { at.millis().saturating_sub(self.prepared.millis()) } else { 0 };
        let expires_ms = version.expires_ms.map(|expires_ms| expires_ms.saturating_add(later_ms));
        Some(Version { timestamp: at, value: version.value.clone(), expires_ms })
    }

    fn bytes(&self) -> usize {
        let Effect::Write { version, .. } = &self.effect else { return 0 };
        version.value.as_ref().map_or(0, Bytes::len)
    }
}

/// A commit record: the coordinator keeps it until all other shards have finished the transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decision {
    /// The attempt that has committed.
    pub attempt: Attempt,
    /// The version of the transaction.
    pub version: Timestamp,
    /// The encoded keys that other shards have locked.
    pub locked: Vec<Bytes>,
}

/// Records by their encoded key and the nonce of their attempt. A copy shares the map until it changes.
type Records<T> = Arc<BTreeMap<(Bytes, u64), Arc<T>>>;

/// The transactions that have not ended in a shard.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Pending {
    /// No attempt that began at or before this timestamp can commit here any more.
    pub voided: Timestamp,
    locks: Records<Lock>,
    decisions: Records<Decision>,
    /// Whether storage has records that are not in memory yet.
    is_unloaded: bool,
}

impl Pending {
    /// The part that an encoded state contains. If the shard has records, the caller must call [`Pending::load`] next.
    pub(crate) fn stored(voided: Timestamp, has_records: bool) -> Pending {
        Pending { voided, is_unloaded: has_records, ..Pending::default() }
    }

    /// Reads the records of the encoded keys `[start, end)`, if there are any.
    pub(crate) fn load(&mut self, reader: &dyn Reader, start: &[u8], end: &[u8]) -> storage::Result<()> {
        if !std::mem::take(&mut self.is_unloaded) {
            return Ok(());
        }

        let (start, end) = side::pending_range(start, end);
        let mut cursor = reader.cursor(Family::Data, &start, &end);
        let mut spill = Spill::new(reader);
        cursor.seek_first();
        while let Some((key, value)) = cursor.entry() {
            let (key, kind, nonce) = side::pending_split(key)
                .ok_or_else(|| storage::Error::corruption("the key of a transaction's record cannot be decoded"))?;
            let place = (Bytes::copy_from_slice(key), nonce);
            let value = spill.hold(Bytes::copy_from_slice(value))?;
            match kind {
                PendingKind::Lock => drop(Arc::make_mut(&mut self.locks).insert(place, Lock::decode(value)?.into())),
                PendingKind::Decision => {
                    drop(Arc::make_mut(&mut self.decisions).insert(place, Decision::decode(value)?.into()));
                }
            }
            cursor.next();
        }
        cursor.status()
    }

    /// Whether the shard has neither locks nor commit records.
    pub fn is_empty(&self) -> bool {
        self.locks.is_empty() && self.decisions.is_empty() && !self.is_unloaded
    }

    /// Whether any key is locked.
    pub fn has_locks(&self) -> bool {
        !self.locks.is_empty()
    }

    /// All locks, in the order of their encoded keys.
    pub fn locks(&self) -> impl Iterator<Item = (&Bytes, &Lock)> {
        self.locks.iter().map(|((key, _), lock)| (key, &**lock))
    }

    /// All commit records, in the order of their anchors.
    pub fn decisions(&self) -> impl Iterator<Item = &Decision> {
        self.decisions.values().map(|decision| &**decision)
    }

    /// The commit record of an attempt.
    pub fn decision(&self, attempt: &Attempt) -> Option<&Decision> {
        self.decisions.get(&(attempt.anchor.clone(), attempt.nonce)).map(|decision| &**decision)
    }

    /// The locks on one encoded key.
    pub(crate) fn locks_on(&self, key: &Bytes) -> impl Iterator<Item = &Lock> {
        self.locks.range((key.clone(), 0)..=(key.clone(), u64::MAX)).map(|(_, lock)| &**lock)
    }

    /// The locks on the encoded keys `[start, end)`.
    pub(crate) fn locks_within(&self, start: &Bytes, end: &Bytes) -> impl Iterator<Item = &Lock> {
        self.locks.range((start.clone(), 0)..(end.max(start).clone(), 0)).map(|(_, lock)| &**lock)
    }

    /// The locks that keep a write from being evaluated.
    pub(crate) fn conflicts<'a>(&'a self, write: &'a Write) -> impl Iterator<Item = &'a Lock> {
        let written = write.operations.iter().flat_map(|operation| self.locks_on(&operation.key));
        let tested = write.conditions.iter().flat_map(|condition| self.locks_on(&condition.key));
        written.chain(tested.filter(|lock| lock.effect != Effect::Shared))
    }

    /// Refuses a write that meets a lock.
    pub(crate) fn check_unlocked(&self, write: &Write) -> Result<()> {
        if self.has_locks() && self.conflicts(write).next().is_some() { Err(locked()) } else { Ok(()) }
    }

    /// Refuses a further transaction if too many have not ended.
    pub(super) fn check_space(&self) -> Result<()> {
        let bytes: usize = self.locks.values().map(|lock| lock.bytes()).sum();
        if self.locks.len().max(self.decisions.len()) < RECORDS_MAX && bytes < LOCKED_BYTES_MAX {
            return Ok(());
        }
        Err(Error::new(Reason::Overloaded, "too many transactions have not ended in this shard; slow down"))
    }

    pub(super) fn lock(
        &mut self,
        key: Bytes,
        lock: Lock,
        batch: &mut Batch,
        spill: &mut Spill<'_>,
    ) -> storage::Result<()> {
        batch.put(Family::Data, side::pending(&key, PendingKind::Lock, lock.attempt.nonce), spill.hold(lock.encode())?);
        Arc::make_mut(&mut self.locks).insert((key, lock.attempt.nonce), Arc::new(lock));
        Ok(())
    }

    /// Removes and returns the lock of an attempt on a key.
    pub(super) fn unlock(&mut self, key: &Bytes, attempt: &Attempt, batch: &mut Batch) -> Option<Arc<Lock>> {
        let lock = Arc::make_mut(&mut self.locks).remove(&(key.clone(), attempt.nonce))?;
        batch.delete(Family::Data, side::pending(key, PendingKind::Lock, attempt.nonce));
        Some(lock)
    }

    pub(super) fn commit(&mut self, decision: Decision, batch: &mut Batch) {
        let Attempt { anchor, nonce, .. } = decision.attempt.clone();
        batch.put(Family::Data, side::pending(&anchor, PendingKind::Decision, nonce), decision.encode());
        Arc::make_mut(&mut self.decisions).insert((anchor, nonce), Arc::new(decision));
    }

    pub(super) fn forget(&mut self, attempt: &Attempt, batch: &mut Batch) {
        if Arc::make_mut(&mut self.decisions).remove(&(attempt.anchor.clone(), attempt.nonce)).is_some() {
            batch.delete(Family::Data, side::pending(&attempt.anchor, PendingKind::Decision, attempt.nonce));
        }
    }

    /// Removes and returns the records from the encoded key `at` on, for the child of a split.
    pub(crate) fn split_off(&mut self, at: &Bytes) -> Pending {
        let locks = Arc::new(Arc::make_mut(&mut self.locks).split_off(&(at.clone(), 0)));
        let decisions = Arc::new(Arc::make_mut(&mut self.decisions).split_off(&(at.clone(), 0)));
        Pending { locks, decisions, ..self.clone() }
    }

    /// Adds the records of a shard that this one absorbs.
    pub(crate) fn append(&mut self, other: Pending) {
        assert!(!other.is_unloaded, "a shard absorbs another one whose locks are not loaded");
        self.voided = self.voided.max(other.voided);
        Arc::make_mut(&mut self.locks).append(&mut Arc::unwrap_or_clone(other.locks));
        Arc::make_mut(&mut self.decisions).append(&mut Arc::unwrap_or_clone(other.decisions));
    }
}

/// The error for a request that has met a lock.
pub(super) fn locked() -> Error {
    Error::new(
        Reason::KeyLocked,
        "a transaction has locked a key and has not ended; try again, and see `trivet cluster status` if this lasts",
    )
}
