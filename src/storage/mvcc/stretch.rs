//! One range of the index of live keys: the keys that a scan of this range has to visit.
//!
//! Invariant: a key of the range that is not listed has no row for a reader that the stretch [serves](Stretch::serves).
//! A listed key has its newest version beside it. So a key that has died stays visible to readers at earlier versions,
//! until the stretch *forgets* it and stops serving those readers.

use std::collections::BTreeMap;
use std::ops::Bound::{Included, Unbounded};

use bytes::Bytes;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Epoch, ShardId, Timestamp};

use crate::budget::allocated;

/// The memory of a listed key without its bytes: an entry in a node of a tree that is half full.
const KEY_BYTES: usize = 88;
/// The memory of a stretch without its keys and bounds.
const STRETCH_BYTES: usize = 768;

/// The shard that scans. Shards have their own timestamps, so a stretch serves only the scope that has created it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ScanScope {
    /// The id of the shard.
    pub shard: ShardId,
    /// The epoch of its range.
    pub epoch: Epoch,
    /// The shard has to find the values that expire after this time, in order to delete them.
    pub keeps_expired_after: Option<Timestamp>,
}

impl ScanScope {
    /// The latest expiry that a stretch may forget, in milliseconds since 1970.
    fn forgotten_ms_max(&self) -> u64 {
        self.keeps_expired_after.map_or(u64::MAX, Timestamp::millis)
    }
}

/// The state that a scan reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ScanPosition {
    /// The shard that scans.
    pub scope: ScanScope,
    /// Later versions are invisible. No write of the range at or before this timestamp may be in progress.
    pub at: Timestamp,
    /// Values that have expired by this time are left out.
    pub now_ms: u64,
}

/// How long a version has a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lifetime {
    Unlimited,
    UntilMs(u64),
    Deleted,
}

/// The newest version of a listed key.
#[derive(Clone, Copy, Debug)]
pub(super) struct NewestVersion {
    pub timestamp: Timestamp,
    pub lifetime: Lifetime,
}

impl NewestVersion {
    /// When the key died, if it is dead at this position and the shard does not have to find it.
    fn death_before(&self, position: &ScanPosition) -> Option<Timestamp> {
        let expired_ms = position.now_ms.min(position.scope.forgotten_ms_max());
        match self.lifetime {
            _ if self.timestamp > position.at => None,
            Lifetime::Unlimited => None,
            Lifetime::UntilMs(expires_ms) if expires_ms > expired_ms => None,
            Lifetime::UntilMs(expires_ms) => Some(self.timestamp.max(Timestamp::from_millis(expires_ms))),
            Lifetime::Deleted => Some(self.timestamp),
        }
    }
}

/// The dead keys that stay listed, for readers at earlier versions. A key must meet both limits.
#[derive(Clone, Copy, Debug)]
pub(crate) struct KeptDeaths {
    /// Only so many of the latest stay.
    pub keys: usize,
    /// Only those stay that died less than this time before the position.
    pub for_ms: u64,
}

/// The keys that a scan has skipped.
#[derive(Default)]
pub(super) struct SkippedKeys {
    /// Their latest expiry. For forgotten keys, this is the latest in their whole stretch.
    pub ran_out_ms: Option<u64>,
    /// How many of those in the current stretch could be forgotten.
    pub needless: usize,
}

/// A range of encoded keys, with those that may have a row.
pub(super) struct Stretch {
    pub start: Bytes,
    pub end: Bytes,
    pub scope: ScanScope,
    /// When a scan created or last used the stretch, on the index's counter.
    pub used_at: u64,
    /// False while a scan reads the stored keys. Until then, the stretch only collects writes.
    pub is_complete: bool,
    /// The number of keys that were listed since the last call of [`Stretch::forget`].
    pub added: usize,
    /// The newest version of any forgotten key.
    since: Timestamp,
    /// The latest expiry of any forgotten key. In a quiet shard, it can be later than the newest version.
    expired_ms: u64,
    keys: BTreeMap<Box<[u8]>, NewestVersion>,
    key_bytes: usize,
}

impl Stretch {
    /// An incomplete stretch without keys.
    pub fn new(start: &[u8], end: &[u8], scope: ScanScope, used_at: u64) -> Stretch {
        Stretch {
            start: Bytes::copy_from_slice(start),
            end: Bytes::copy_from_slice(end),
            scope,
            used_at,
            is_complete: false,
            added: 0,
            since: Timestamp::ZERO,
            expired_ms: 0,
            keys: BTreeMap::new(),
            key_bytes: 0,
        }
    }

    /// The number of listed keys.
    pub fn listed(&self) -> usize {
        self.keys.len()
    }

    /// The memory in use, in bytes.
    pub fn memory(&self) -> usize {
        STRETCH_BYTES + self.start.len() + self.end.len() + self.key_bytes
    }

    /// Whether all keys that are not listed are dead at this position.
    pub fn serves(&self, position: &ScanPosition) -> bool {
        let is_recent = self.since <= position.at && self.expired_ms <= position.now_ms;
        self.is_complete && (is_recent || planted::is(Bug::LaterDeletionSkipped))
    }

    /// Lists a key with this version, unless it is listed with a newer one.
    pub fn list(&mut self, encoded: &[u8], version: NewestVersion) {
        match self.keys.get_mut(encoded) {
            Some(listed) if listed.timestamp > version.timestamp => {}
            Some(listed) => *listed = version,
            None => {
                self.keys.insert(encoded.into(), version);
                self.key_bytes += key_memory(encoded);
                self.added += 1;
            }
        }
    }

    /// Whether a key is listed with a version after `timestamp`.
    pub fn lists_after(&self, encoded: &[u8], timestamp: Timestamp) -> bool {
        self.keys.get(encoded).is_some_and(|listed| listed.timestamp > timestamp)
    }

    /// The first key from `from` on that may have a row. `bound` is the start of a reverse scan, or the end of another.
    pub fn next_to_visit(
        &self,
        (from, bound): (&[u8], &[u8]),
        reverse: bool,
        position: &ScanPosition,
        skipped: &mut SkippedKeys,
    ) -> Option<&[u8]> {
        // The reader may have to log an expiry that the stretch has forgotten.
        if self.expired_ms > position.at.millis() {
            skipped.ran_out_ms = skipped.ran_out_ms.max(Some(self.expired_ms));
        }

        let mut may_have_row = |version: &NewestVersion| {
            match version.lifetime {
                _ if version.timestamp > position.at && !planted::is(Bug::LaterDeletionSkipped) => return true,
                Lifetime::Unlimited => return true,
                Lifetime::UntilMs(expires_ms) if expires_ms > position.now_ms => return true,
                Lifetime::UntilMs(expires_ms) => skipped.ran_out_ms = skipped.ran_out_ms.max(Some(expires_ms)),
                Lifetime::Deleted => {}
            }
            skipped.needless += usize::from(version.death_before(position).is_some());
            false
        };

        let found = if reverse {
            let keys = self.keys.range::<[u8], _>((Unbounded, Included(from))).rev();
            keys.take_while(|(key, _)| key[..] >= *bound).find(|(_, version)| may_have_row(version))
        } else {
            let keys = self.keys.range::<[u8], _>((Included(from), Unbounded));
            keys.take_while(|(key, _)| key[..] < *bound).find(|(_, version)| may_have_row(version))
        };
        found.map(|(key, _)| &key[..])
    }

    /// Forgets the keys that are dead at this position, except for the `kept` ones.
    pub fn forget(&mut self, position: &ScanPosition, kept: KeptDeaths) {
        self.added = 0;
        let mut deaths = Vec::from_iter(self.keys.values().filter_map(|version| version.death_before(position)));
        let by_count = deaths.len().checked_sub(kept.keys + 1).map(|last| *deaths.select_nth_unstable(last).1);
        let by_age = position.at.millis().checked_sub(kept.for_ms).map(Timestamp::from_millis);
        let Some(last_forgotten) = by_count.max(by_age) else { return };

        self.keys.retain(|key, version| {
            if version.death_before(position).is_none_or(|death| death > last_forgotten) {
                return true;
            }

            self.since = self.since.max(version.timestamp);
            if let Lifetime::UntilMs(expires_ms) = version.lifetime {
                self.expired_ms = self.expired_ms.max(expires_ms);
            }
            self.key_bytes -= key_memory(key);
            false
        });
    }

    /// Adds the range and the keys of a stretch that touches this one, or that has collected later writes of it.
    pub fn absorb(&mut self, other: Stretch) {
        assert!(other.start <= self.end && self.start <= other.end, "two joined stretches leave a gap");
        for (key, version) in &other.keys {
            self.list(key, *version);
        }

        self.start = other.start.min(self.start.clone());
        self.end = other.end.max(self.end.clone());
        self.since = self.since.max(other.since);
        self.expired_ms = self.expired_ms.max(other.expired_ms);
        self.used_at = self.used_at.max(other.used_at);
    }
}

fn key_memory(encoded: &[u8]) -> usize {
    KEY_BYTES + allocated(encoded.len())
}
