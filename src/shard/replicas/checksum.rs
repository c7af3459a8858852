//! The checksum of a shard's content at one position of its log. It is equal on all replicas.
//!
//! It covers the *logical* content, not the bytes that happen to be on a disk:
//! - every version after the horizon;
//! - of the older versions, only the newest of each key, and only if it is a value that has not expired;
//! - the outcome records of requests that may still be repeated;
//! - the claim and the positions of a link;
//! - the locks and commit records of transactions. The versions of a locked key are left out, because the storage
//!   snapshot may already contain the version that the lock becomes.
//!
//! So it makes no difference which versions compaction has already dropped. A request for a checksum also reads the
//! replica's log to find damage there. The log is not part of the checksum.

use std::collections::BTreeSet;

use prost::Message;
use trivet_base::keyspace::{side, version};
use trivet_base::types::{ShardId, Timestamp};
use trivet_storage::mvcc::Version;
use trivet_storage::{self as storage, Family, Reader, log_keys};

use crate::applying::outcomes::OutcomeRecord;
use crate::shared::ChecksumMark;
use crate::state::State;

/// The checksum of one replica at one log position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Checksum {
    /// Index of the last log entry that the checksum covers.
    pub index: u64,
    /// CRC-32 over keys, timestamps and values in key order.
    pub checksum: u32,
    /// Number of versions that the checksum covers.
    pub versions: u64,
}

/// The part of a shard that one checksum covers: a range of storage keys. Outcome records sort after all versions.
#[derive(Clone, Debug)]
pub struct PieceBounds {
    /// The first key. The piece that begins with the empty key also covers transactions and links.
    pub from: Vec<u8>,
    /// The first key after the piece. `None` for the end of the shard.
    pub until: Option<Vec<u8>>,
    /// The reading stops early when the entries that it has passed have this weight.
    pub weight_max: usize,
}

impl PieceBounds {
    /// The cost of reading a stored entry, in bytes.
    pub fn weight_of(key: &[u8], value: &[u8]) -> usize {
        /// The step to an entry costs about as much as reading this many bytes.
        const STEP_BYTES: usize = 128;
        key.len() + value.len() + STEP_BYTES
    }
}

/// The checksum of one piece.
#[derive(Clone, Debug)]
pub struct PieceSum {
    /// Covers the entries that were read, up to `stopped_at`.
    pub sum: Checksum,
    /// The first key that was not read, if the reading has stopped early.
    pub stopped_at: Option<Vec<u8>>,
    /// The error of the first entry that cannot be decoded. Such entries count as content.
    undecodable: Option<storage::Error>,
}

/// Computes the checksum at a marked log position. This reads the whole shard, so call it where blocking is allowed.
pub fn of_shard(mark: &ChecksumMark) -> storage::Result<Checksum> {
    let whole = of_piece(mark, &PieceBounds { from: Vec::new(), until: None, weight_max: usize::MAX })?;
    whole.undecodable.map_or(Ok(whole.sum), Err)
}

/// Like [`of_shard`], for one piece.
pub fn of_piece(mark: &ChecksumMark, bounds: &PieceBounds) -> storage::Result<PieceSum> {
    let state = &mark.state;
    let mut hasher = crc32fast::Hasher::new();
    let mut add = |key: &[u8], value: &[u8]| {
        hasher.update(&(key.len() as u64).to_be_bytes());
        hasher.update(key);
        hasher.update(&(value.len() as u64).to_be_bytes());
        hasher.update(value);
    };

    // Locks, commit records and claims come from the applied state, and only the first piece covers them.
    if bounds.from.is_empty() {
        state.pending.locks().for_each(|(key, lock)| add(key, &lock.encode()));
        state.pending.decisions().for_each(|decision| add(&[], &decision.encode()));
        if let Some(feeds) = state.feeds.to_log() {
            add(&[], &feeds.encode_to_vec());
        }
    }

    let mut content = LogicalContent::starting_at(mark, &bounds.from)?;
    let mut versions = 0;
    let mut weight = 0;
    let mut stopped_at = None;
    let mut undecodable = None;
    let outcomes = side::outcome_range(&state.start, &state.end);
    'ranges: for (start, end, is_version) in [(&state.start, &state.end, true), (&outcomes.0, &outcomes.1, false)] {
        let start = bounds.from.as_slice().max(&start[..]);
        let end = bounds.until.as_deref().map_or(&end[..], |until| until.min(&end[..]));
        let mut cursor = mark.reader.cursor(Family::Data, start, end);
        cursor.seek_first();
        while let Some((key, value)) = cursor.entry() {
            if weight >= bounds.weight_max {
                stopped_at = Some(key.to_vec());
                break 'ranges;
            }
            weight += PieceBounds::weight_of(key, value);

            // An undecodable entry counts as content, so the damage shows as a different checksum.
            let counts = if is_version { content.has_version(key, value) } else { content.has_outcome(key, value) };
            if counts != Ok(false) {
                add(key, value);
                versions += u64::from(is_version);
            }
            if let Err(error) = counts {
                undecodable.get_or_insert(error);
            }
            cursor.next();
        }
        cursor.status()?;
    }

    Ok(PieceSum { sum: Checksum { index: mark.index, checksum: hasher.finalize(), versions }, stopped_at, undecodable })
}

/// Decides which stored entries are logical content. It must get the versions in key order.
struct LogicalContent<'a> {
    state: &'a State,
    locked: BTreeSet<&'a [u8]>,
    /// The last encoded key that had a version at or before the horizon.
    settled: Vec<u8>,
}

impl<'a> LogicalContent<'a> {
    fn starting_at(mark: &'a ChecksumMark, from: &[u8]) -> storage::Result<LogicalContent<'a>> {
        let state = &mark.state;
        let mut settled = Vec::new();
        // A piece may begin among the versions of a key, after the one that hides the rest.
        if let Some((encoded, _)) = version::split(from) {
            let mut before = mark.reader.cursor(Family::Data, &version::key(encoded, state.horizon), from);
            before.seek_first();
            before.status()?;
            if before.entry().is_some() {
                settled.extend_from_slice(encoded);
            }
        }
        Ok(LogicalContent { state, locked: state.pending.locks().map(|(key, _)| &key[..]).collect(), settled })
    }

    fn has_version(&mut self, key: &[u8], value: &[u8]) -> storage::Result<bool> {
        let (encoded, timestamp) =
            version::split(key).ok_or_else(|| storage::Error::corruption("a key in family Data has no timestamp"))?;
        if timestamp > self.state.last_timestamp || self.locked.contains(encoded) || self.settled == encoded {
            return Ok(false);
        }
        if timestamp > self.state.horizon {
            return Ok(true);
        }

        // This is the key's newest version at or before the horizon. Compaction may have dropped the older ones.
        encoded.clone_into(&mut self.settled);
        lives_at(self.state.horizon, timestamp, value)
    }

    fn has_outcome(&self, key: &[u8], value: &[u8]) -> storage::Result<bool> {
        let record = OutcomeRecord::decode(bytes::Bytes::copy_from_slice(value)).map_err(storage::Error::from)?;
        let (_, request) = side::outcome_split(key)
            .ok_or_else(|| storage::Error::corruption("the key of an outcome record cannot be decoded"))?;
        Ok(request.issued_ms >= self.state.requests_from_ms && record.decided <= self.state.last_timestamp)
    }
}

/// Reads the whole log of a group to find damage, and returns the number of entries. The log is not part of the
/// checksum, because each replica purges its own log at its own time. Some entries are needed only when another member
/// lags, so damage to them would otherwise stay unnoticed until then. Call it where blocking is allowed.
pub fn read_log(reader: &dyn Reader, group: ShardId) -> storage::Result<u64> {
    let (start, end) = log_keys::entries_range(group, 0, u64::MAX);
    let mut entries = 0;
    let mut cursor = reader.cursor(Family::Log, &start, &end);

    cursor.seek_first();
    while cursor.entry().is_some() {
        entries += 1;
        cursor.next();
    }
    cursor.status()?;
    Ok(entries)
}

/// Whether a key's newest version at or before the horizon counts as content. It does if it is a value that had not
/// expired at the horizon.
fn lives_at(horizon: Timestamp, timestamp: Timestamp, value: &[u8]) -> storage::Result<bool> {
    let version = Version::decode(timestamp, bytes::Bytes::copy_from_slice(value))?;
    Ok(version.value.is_some() && version.expires_ms.is_none_or(|expires| expires > horizon.millis()))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::sync::Arc;

    use proptest::collection::vec;
    use proptest::prelude::*;
    use trivet_base::runtime::Clock;
    use trivet_base::types::{Epoch, TableId};
    use trivet_storage::{Batch, Engine, Memory};

    use super::*;

    /// [`read_log`] finds damage that would otherwise stay unnoticed, because most log entries are read again only when
    /// a member lags.
    #[test]
    fn reading_the_whole_log_finds_damaged_entries() {
        let directory = tempfile::tempdir().expect("a directory");
        let open = || storage::Rocks::open(&storage::Options::new(directory.path())).expect("it opens");
        let engine = open();
        let group = ShardId(7);
        for index in 0..2000_u64 {
            let mut batch = Batch::new();
            let noise: Vec<u8> = (0..200).map(|at| (index as u8).wrapping_mul(31) ^ at).collect();
            batch.put(Family::Log, log_keys::entry(group, index), noise);
            engine.write(batch).expect("it takes it");
        }
        engine.sync().expect("it syncs");
        drop(engine);
        // At the next start, RocksDB writes the content of the write-ahead log into table files.
        drop(open());
        let tables = std::fs::read_dir(directory.path().join("db")).expect("a directory");
        let tables = tables.map(|entry| entry.expect("an entry").path());
        let table = tables
            .filter(|path| path.extension().is_some_and(|extension| extension == "sst"))
            .max_by_key(|path| path.metadata().expect("a file").len())
            .expect("a table file");
        assert_eq!(read_log(&*open(), group).expect("it is whole"), 2000);
        let mut bytes = std::fs::read(&table).expect("a file");
        let middle = bytes.len() / 2;
        bytes[middle] ^= 1;
        std::fs::write(&table, bytes).expect("it is written");
        assert!(matches!(read_log(&*open(), group), Err(storage::Error::Corruption(_))));
    }

    fn put(engine: &dyn Engine, key: u8, version: &Version) {
        let mut batch = Batch::new();
        batch.put(Family::Data, version::key(&[1, key], version.timestamp), version.encode());
        engine.write(batch).expect("memory takes it");
    }

    fn sum(engine: &Arc<Memory>, horizon: Timestamp) -> Checksum {
        of_shard(&mark(engine, horizon)).expect("readable")
    }

    fn mark(engine: &Arc<Memory>, horizon: Timestamp) -> ChecksumMark {
        let mut state = State::fresh(TableId(1), vec![1].into(), vec![2].into(), Epoch(1));
        state.horizon = horizon;
        state.last_timestamp = Timestamp::MAX;
        let noted = Clock::system().now();
        ChecksumMark { name: 1, index: 9, reader: engine.snapshot(), state, noted }
    }

    fn version(time: u64, value: Option<&'static str>, expires: Option<u64>) -> Version {
        // Times are whole milliseconds, so that expiry and horizon can coincide.
        let timestamp = Timestamp::from_millis(time);
        Version { timestamp, value: value.map(Into::into), expires_ms: expires }
    }

    fn any_version() -> impl Strategy<Value = (u8, u64, Version)> {
        let value = prop::sample::select(vec![None, Some("v"), Some("w")]);
        (0..5u8, 1..40u64, value, prop::option::of(1..44u64)).prop_map(|(key, time, value, expires)| {
            (key, time, version(time, value, expires.filter(|_| value.is_some())))
        })
    }

    proptest! {
        #[test]
        fn a_shard_checksum_covers_exactly_the_versions_that_readers_can_see(
            written in vec(any_version(), 0..60), horizon in 0..44u64, drops in vec(any::<bool>(), 60),
            weight_max in 1..1_000_usize,
        ) {
            let (whole, trimmed) = (Memory::new().unwrap(), Memory::new().unwrap());
            let mut keys: BTreeMap<u8, BTreeMap<u64, Version>> = BTreeMap::new();
            for (key, time, version) in written {
                keys.entry(key).or_default().insert(time, version);
            }
            let mut counted = 0;
            for (key, versions) in &keys {
                let newest = versions.range(..=horizon).next_back();
                let newest_is_dead = newest.is_some_and(|(_, version)| !version.lives_at(horizon));
                for (position, (time, version)) in versions.iter().enumerate() {
                    put(&*whole, *key, version);
                    let beneath = newest.is_some_and(|(newest, _)| time < newest);
                    let dead = newest.is_some_and(|(newest, _)| time == newest) && newest_is_dead;
                    // `trimmed` lacks some versions that compaction may drop. Compaction drops a deletion or an expired
                    // value only together with all older versions of the key.
                    if !(dead || beneath && (newest_is_dead || drops[position % drops.len()])) {
                        put(&*trimmed, *key, version);
                    }
                    counted += u64::from(!beneath && !dead);
                }
            }
            let horizon = Timestamp::from_millis(horizon);
            prop_assert_eq!(sum(&whole, horizon), sum(&trimmed, horizon));
            prop_assert_eq!(sum(&whole, horizon).versions, counted);

            // The pieces that one replica chooses are equal on the other, and cover each version once.
            for (leader, follower) in [(&whole, &trimmed), (&trimmed, &whole)] {
                let (mut next, mut covered) = (Some(Vec::new()), 0);
                while let Some(from) = next {
                    let bounds = PieceBounds { from, until: None, weight_max };
                    let led = of_piece(&mark(leader, horizon), &bounds).unwrap();
                    let bounds = PieceBounds { until: led.stopped_at.clone(), weight_max: usize::MAX, ..bounds };
                    prop_assert_eq!(of_piece(&mark(follower, horizon), &bounds).unwrap().sum, led.sum);
                    prop_assert!(led.sum.versions <= 8);
                    (next, covered) = (led.stopped_at, covered + led.sum.versions);
                }
                prop_assert_eq!(covered, counted);
            }
        }
    }

    #[test]
    fn a_shard_checksum_depends_on_keys_timestamps_values_and_expiry_times() {
        let sum = |versions: &[(u8, Version)]| {
            let engine = Memory::new().unwrap();
            for (key, version) in versions {
                put(&*engine, *key, version);
            }
            sum(&engine, Timestamp::from_millis(5))
        };
        let base = sum(&[(1, version(2, Some("v"), None)), (2, version(8, Some("w"), None))]);
        assert_eq!(base.versions, 2);
        for other in [
            [(1, version(2, Some("x"), None)), (2, version(8, Some("w"), None))],
            [(1, version(3, Some("v"), None)), (2, version(8, Some("w"), None))],
            [(1, version(2, Some("v"), None)), (3, version(8, Some("w"), None))],
            [(1, version(2, Some("v"), None)), (2, version(9, Some("w"), None))],
            [(1, version(2, Some("v"), None)), (2, version(8, Some("w"), Some(9)))],
            [(1, version(2, Some("v"), None)), (2, version(8, None, None))],
        ] {
            assert_ne!(sum(&other).checksum, base.checksum, "{other:?}");
        }
        let older =
            [(1, version(2, Some("v"), None)), (1, version(1, Some("old"), None)), (2, version(8, Some("w"), None))];
        assert_eq!(sum(&older), base, "versions replaced before the horizon do not count");
    }
}
