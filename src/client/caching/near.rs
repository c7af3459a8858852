//! Recent answers in the client's memory (a near cache).
//!
//! An entry is one more copy that knows its age. The client subtracts the age in the answer from the time at which it
//! sent the read; the entry contains every write acknowledged before that time. So it can answer a `max_age` read while
//! it is young enough, and nothing needs to invalidate it.
//!
//! - Callers that need a key at the same time share one read of the cluster. A caller waits at most once, and not for
//!   long.
//! - An entry in use is read again in the background before it is too old, each after another part of its life, so that
//!   many entries do not expire together.
//! - The cache also stores that a key has no value.
//! - It does not store answers without a proven age, degraded answers, or values with a time to live. Otherwise an
//!   expired value could return. Only `get_or_load` uses such values, because its entries state how long they are fresh.

use std::collections::HashMap;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use quick_cache::Weighter;
use quick_cache::sync::{Cache, EntryAction, EntryResult};
use tokio_util::sync::CancellationToken;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{self, Clock, Instant, random_u64, timeout_at};
use trivet_base::types::{Answer, Read, ReadLevel, Request, Result, TableId, Versioned, Write};

use crate::origin::CallOrigin;
use crate::{Table, metrics};

/// Reads that allow a shorter age do not use the cache, because their callers could rarely share an entry.
const AGE_MIN: Duration = Duration::from_millis(20);
/// Longest wait for another caller's read of the same key.
const SHARED_MAX: Duration = Duration::from_millis(100);
/// For this long, a key whose answer cannot be stored is read without the cache.
const BYPASS_UNCACHEABLE: Duration = Duration::from_secs(10);
/// For this long, a key that this client has written is read without the cache. After that, all replicas have probably
/// applied the write.
const BYPASS_WRITTEN: Duration = Duration::from_secs(1);
/// Memory of an entry besides its key and value, in bytes.
const OVERHEAD_BYTES: usize = 256;
/// Expected size of an entry, in bytes. Determines how much memory the cache reserves for its index.
const ENTRY_BYTES: usize = 1_024;

/// Identifies an entry. It has the table's id, because a name can pass to another table.
pub(crate) type Key = (TableId, Bytes);
/// The answer to a read of one key.
pub(crate) type Found = Answer<Option<Versioned>>;

/// The cache of a client.
pub(crate) struct NearCache {
    cache: Cache<Key, NearEntry, EntryWeight>,
    /// The keys that callers are reading now. Each token fires when the read has ended.
    reading: Mutex<HashMap<Key, CancellationToken>>,
    clock: Clock,
}

#[derive(Clone)]
enum NearEntry {
    Stored(NearCopy),
    /// Until this time, the key is read without the cache.
    Bypassed(Instant),
}

/// A copy of an answer, with the proof of its age.
#[derive(Clone)]
struct NearCopy {
    answer: Found,
    /// The answer contains every write that was acknowledged before this time.
    proven: Instant,
    /// The part of the allowed age after which the key is read again.
    renewal: f64,
    /// Whether a background read of the key has been started.
    renewed: bool,
}

#[derive(Clone)]
struct EntryWeight;

impl Weighter<Key, NearEntry> for EntryWeight {
    fn weight(&self, key: &Key, entry: &NearEntry) -> u64 {
        let value = match entry {
            NearEntry::Stored(NearCopy { answer: Answer { body: Some(found), .. }, .. }) => found.value.len(),
            _ => 0,
        };
        (OVERHEAD_BYTES + key.1.len() + value) as u64
    }
}

/// How a caller gets a key that is not in the cache.
enum OnMiss<'a> {
    /// It reads the key for all callers. The read ends when this is dropped.
    First(ReadInProgress<'a>),
    /// Another caller reads the key until this fires.
    Join(CancellationToken),
    /// It reads the key for itself.
    Alone,
}

struct ReadInProgress<'a> {
    near: &'a NearCache,
    key: Key,
}

impl Drop for ReadInProgress<'_> {
    fn drop(&mut self) {
        if let Some(ended) = self.near.reading.lock().remove(&self.key) {
            ended.cancel();
        }
    }
}

impl NearCache {
    /// A cache for this many bytes.
    pub(crate) fn new(bytes: usize, clock: Clock) -> NearCache {
        let cache = Cache::with_weighter((bytes / ENTRY_BYTES).max(1), bytes as u64, EntryWeight);
        NearCache { cache, reading: Mutex::default(), clock }
    }

    /// Returns a copy that is at most this old, and whether the caller should read the key again in the background.
    fn find(&self, key: &Key, age_max: Duration) -> Option<(Found, bool)> {
        let now = self.clock.now();
        // Most lookups find an entry that needs no renewal. They take only a shared lock.
        let NearEntry::Stored(found) = self.cache.get(key)? else { return None };
        let age = found.age(now);
        if age > age_max {
            return None;
        }

        let is_due = |stored: &NearCopy| !stored.renewed && age.div_duration_f64(age_max) > stored.renewal;
        let renew = is_due(&found) && self.claim_renewal(key, is_due);
        Some((found.aged(age), renew))
    }

    /// Marks a copy as renewed if it is still due. Of several concurrent callers, only one gets `true`.
    fn claim_renewal(&self, key: &Key, is_due: impl Fn(&NearCopy) -> bool) -> bool {
        let claimed = self.cache.entry(key, Some(Duration::ZERO), |_, entry| {
            let NearEntry::Stored(stored) = entry else { return EntryAction::Retain(false) };
            let renew = is_due(stored);
            stored.renewed |= renew;
            EntryAction::Retain(renew)
        });
        matches!(claimed, EntryResult::Retained(true))
    }

    fn start(&self, key: &Key) -> OnMiss<'_> {
        if let Some(NearEntry::Bypassed(until)) = self.cache.get(key)
            && self.clock.now() < until
        {
            return OnMiss::Alone;
        }

        let mut reading = self.reading.lock();
        if let Some(ended) = reading.get(key) {
            return OnMiss::Join(ended.clone());
        }
        reading.insert(key.clone(), CancellationToken::new());
        OnMiss::First(ReadInProgress { near: self, key: key.clone() })
    }

    /// Stores the answer to a read that was sent at this time, unless the entry is fresher or the key bypasses the
    /// cache.
    fn store(&self, key: &Key, answer: &Found, sent_at: Instant) {
        let now = self.clock.now();
        let new = match answer.header.age.and_then(|age| sent_at.checked_sub(age)) {
            _ if answer.header.degraded => return,
            None => NearEntry::Bypassed(now + BYPASS_UNCACHEABLE),
            Some(proven) => {
                let mut answer = answer.clone();
                if let Some(found) = &mut answer.body {
                    // The value is a part of a message with other answers, which would stay in memory.
                    found.value = Bytes::copy_from_slice(&found.value);
                }
                let renewal = 0.5 + (random_u64() % 1_000) as f64 / 2_000.0;
                NearEntry::Stored(NearCopy { answer, proven, renewal, renewed: false })
            }
        };

        let key = (key.0, Bytes::copy_from_slice(&key.1));
        let stored = self.cache.entry(&key, Some(Duration::ZERO), |_, entry| {
            let keeps = match (&*entry, &new) {
                (NearEntry::Bypassed(until), _) => now < *until,
                (NearEntry::Stored(old), NearEntry::Stored(new)) => {
                    old.proven > new.proven && !new.is_nearer_to_source(old)
                }
                (NearEntry::Stored(_), NearEntry::Bypassed(_)) => false,
            };
            if !keeps {
                *entry = new.clone();
            }
            EntryAction::Retain(())
        });
        if let EntryResult::Vacant(slot) = stored {
            let _ = slot.insert(new);
        }
    }

    /// Removes the copy of a key that this client writes. The key then bypasses the cache for a while, so that a read
    /// that misses the write cannot bring the old value back.
    pub(crate) fn forget(&self, key: &Key) {
        if self.cache.contains_key(key) || self.reading.lock().contains_key(key) {
            self.cache.insert(key.clone(), NearEntry::Bypassed(self.clock.now() + BYPASS_WRITTEN));
        }
    }
}

impl NearCopy {
    /// The answer when it has this age. Its source age has grown by as much as its age.
    fn aged(self, age: Duration) -> Found {
        let mut answer = self.answer;
        let grown = age.saturating_sub(answer.header.age.replace(age).unwrap_or_default());
        answer.header.source_age = answer.header.source_age.map(|then| then.saturating_add(grown));
        answer
    }

    /// Whether this answer has a smaller source age and no older state. Reads that share a replica's proof of age differ
    /// only in that.
    fn is_nearer_to_source(&self, other: &NearCopy) -> bool {
        let source_time = |stored: &NearCopy| {
            let header = &stored.answer.header;
            stored.proven.checked_add(header.age?)?.checked_sub(header.source_age?)
        };
        self.answer.header.as_of >= other.answer.header.as_of && source_time(self) > source_time(other)
    }

    fn age(&self, now: Instant) -> Duration {
        if planted::is(Bug::CopyNeverAges) {
            return self.answer.header.age.unwrap_or_default();
        }
        now.saturating_duration_since(self.proven)
    }
}

impl Table {
    /// Reads a key, given in its stored form, from the near cache if an entry is young enough.
    pub(crate) async fn get_near(&self, key: Bytes, age_max: Duration) -> Result<Found> {
        let level = ReadLevel::MaxAge(age_max);
        let (Some(near), Some(table)) = (&self.core.near, self.core.table_id(&self.name)) else {
            return self.get_from_cluster(key, level).await;
        };
        if age_max < AGE_MIN {
            return self.get_from_cluster(key, level).await;
        }

        let cache_key = (table, key.clone());
        let begun = self.core.clock.now();
        let deadline = begun + self.timeout;
        if let Some(answer) = self.find_near(near, &cache_key, age_max) {
            return Ok(answer);
        }

        ::metrics::counter!(metrics::NEAR, "result" => "miss").increment(1);
        match near.start(&cache_key) {
            OnMiss::First(_reading) => {
                let answer = self.get_from_cluster(key, level).await?;
                self.store_near(near, &cache_key, &answer, begun);
                return Ok(answer);
            }
            OnMiss::Join(ended) => {
                let _ = timeout_at(deadline.min(begun + SHARED_MAX), ended.cancelled()).await;
                if let Some(answer) = self.find_near(near, &cache_key, age_max) {
                    return Ok(answer);
                }
            }
            OnMiss::Alone => {}
        }

        // The cache cannot help, so the caller reads for itself in its remaining time.
        let rest = deadline.saturating_duration_since(self.core.clock.now());
        self.within(rest).get_from_cluster(key, level).await
    }

    /// Reads many keys, given in their stored form. Asks the cluster only for those without a young enough entry.
    pub(crate) async fn batch_get_near(&self, keys: &[Bytes], age_max: Duration) -> Result<Vec<Found>> {
        let near = self.core.near.as_ref().filter(|_| age_max >= AGE_MIN);
        let (Some(near), Some(table)) = (near, self.core.table_id(&self.name)) else {
            return self.batch_get_from_cluster(keys).await;
        };

        let copies: Vec<_> = keys.iter().map(|key| self.find_near(near, &(table, key.clone()), age_max)).collect();
        let missing = keys.iter().zip(&copies).filter(|(_, copy)| copy.is_none());
        let missing: Vec<Bytes> = missing.map(|(key, _)| key.clone()).collect();
        ::metrics::counter!(metrics::NEAR, "result" => "miss").increment(missing.len() as u64);

        let sent_at = self.core.clock.now();
        let starts: Vec<_> = missing.iter().map(|key| near.start(&(table, key.clone()))).collect();
        let answers = self.batch_get_from_cluster(&missing).await?;
        for (start, answer) in starts.iter().zip(&answers) {
            if let OnMiss::First(reading) = start {
                self.store_near(near, &reading.key, answer, sent_at);
            }
        }

        let mut answers = answers.into_iter();
        Ok(copies.into_iter().filter_map(|copy| copy.or_else(|| answers.next())).collect())
    }

    /// Returns a copy that is at most this old. If it is due, reads the key again in the background.
    fn find_near(&self, near: &NearCache, cache_key: &Key, age_max: Duration) -> Option<Found> {
        let (answer, renew) = near.find(cache_key, age_max)?;
        if !answer.header.is_within_source_age(self.max_source_age) || !self.may_copy(&answer) {
            return None;
        }

        ::metrics::counter!(metrics::NEAR, "result" => "hit").increment(1);
        self.note(&answer.header);
        if renew {
            // The renewal serves all callers, so it has neither the session nor the user of this one.
            let mut table = Table::new(self.core.clone(), self.name.clone(), None, CallOrigin::default());
            table.checks_expiry_itself = self.checks_expiry_itself;
            let cache_key = cache_key.clone();
            runtime::spawn(async move { table.renew_near(cache_key, age_max).await });
        }
        Some(answer)
    }

    /// Returns copies that are at most this old, for a read that no replica answers. `None` unless each key has one.
    pub(crate) fn copies_for(&self, request: &Request, age_max: Duration) -> Option<Vec<Found>> {
        let (Some(near), Request::Read(Read { keys, .. })) = (&self.core.near, request) else { return None };
        let table = self.core.table_id(&self.name)?;

        let copy = |key: &Bytes| {
            let NearEntry::Stored(stored) = near.cache.get(&(table, key.clone()))? else { return None };
            let age = stored.age(near.clock.now());
            (age <= age_max && self.may_copy(&stored.answer)).then(|| stored.aged(age))
        };
        keys.iter().map(copy).collect()
    }

    /// Whether this handle stores and accepts copies of this answer.
    fn may_copy(&self, answer: &Found) -> bool {
        self.checks_expiry_itself || answer.body.as_ref().is_none_or(|found| found.expires_ms.is_none())
    }

    fn store_near(&self, near: &NearCache, cache_key: &Key, answer: &Found, sent_at: Instant) {
        if self.may_copy(answer) {
            near.store(cache_key, answer, sent_at);
        } else {
            let key = (cache_key.0, Bytes::copy_from_slice(&cache_key.1));
            near.cache.insert(key, NearEntry::Bypassed(near.clock.now() + BYPASS_UNCACHEABLE));
        }
    }

    async fn renew_near(&self, cache_key: Key, age_max: Duration) {
        let sent_at = self.core.clock.now();
        // If this fails, a caller reads the key when the entry is too old.
        let level = ReadLevel::MaxAge(age_max / 4);
        if let Ok(answer) = self.get_from_cluster(cache_key.1.clone(), level).await
            && let Some(near) = &self.core.near
        {
            self.store_near(near, &cache_key, &answer, sent_at);
        }
    }

    /// The cache keys of the entries that a write changes.
    pub(crate) fn near_keys(&self, write: &Write) -> Vec<Key> {
        let table = self.core.near.as_ref().and_then(|_| self.core.table_id(&self.name));
        let Some(table) = table else { return Vec::new() };
        write.operations.iter().map(|operation| (table, operation.key.clone())).collect()
    }

    /// Removes entries, so that a client sees its own writes sooner.
    pub(crate) fn forget_near(&self, keys: &[Key]) {
        if let Some(near) = &self.core.near {
            keys.iter().for_each(|key| near.forget(key));
        }
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::types::{ClusterId, Epoch, Header, NodeId, Response, Role, ShardId, Timestamp};

    use super::*;
    use crate::fake::{Act, FakeNode};
    use crate::tests::one_shard;
    use crate::{Caching, Client, Options};

    const AGE: Duration = Duration::from_secs(10);

    fn key() -> Key {
        (TableId(2), Bytes::from_static(b"k"))
    }

    fn found(version: u64, age_ms: Option<u64>, expires_ms: Option<u64>) -> Found {
        let header = Header {
            cluster: ClusterId(1),
            node: NodeId(1),
            shard: ShardId(1),
            epoch: Epoch(1),
            role: Role::Follower,
            as_of: Timestamp(version),
            age: age_ms.map(Duration::from_millis),
            degraded: false,
            source_age: None,
        };
        Answer { header, body: Some(Versioned { timestamp: Timestamp(version), value: "v".into(), expires_ms }) }
    }

    fn version(near: &NearCache) -> Option<u64> {
        near.find(&key(), AGE).map(|(answer, _)| answer.header.as_of.0)
    }

    #[tokio::test(start_paused = true)]
    async fn the_source_age_of_a_copy_grows_until_a_fresher_answer_replaces_it() {
        let near = NearCache::new(1 << 20, Clock::system());
        let store = |version, age_ms| {
            let mut answer = found(version, Some(age_ms), None);
            answer.header.source_age = Some(Duration::from_secs(1));
            near.store(&key(), &answer, near.clock.now());
        };
        let seconds =
            || near.find(&key(), AGE).and_then(|(answer, _)| answer.header.source_age).map(|age| age.as_secs());
        store(2, 3_000);
        runtime::sleep(Duration::from_secs(5)).await;
        store(1, 8_500);
        assert_eq!(seconds(), Some(6));
        store(3, 8_500);
        assert_eq!(seconds(), Some(1));
    }

    #[tokio::test(start_paused = true)]
    async fn a_copy_answers_until_it_is_too_old_and_states_its_age() {
        let near = NearCache::new(1 << 20, Clock::system());
        near.store(&key(), &found(1, Some(3_000), None), near.clock.now());
        runtime::sleep(Duration::from_secs(5)).await;
        let (answer, _) = near.find(&key(), AGE).expect("young enough");
        let age = answer.header.age.expect("a proven age");
        assert!((8_000..8_100).contains(&age.as_millis()), "{age:?}");
        assert!(near.find(&key(), AGE / 2).is_none());
        runtime::sleep(Duration::from_secs(3)).await;
        assert!(near.find(&key(), AGE).is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn an_older_answer_replaces_nothing_and_a_written_key_stays_away() {
        let near = NearCache::new(1 << 20, Clock::system());
        let begun = near.clock.now();
        runtime::sleep(Duration::from_millis(50)).await;
        near.store(&key(), &found(2, Some(0), None), near.clock.now());
        near.store(&key(), &found(1, Some(0), None), begun);
        assert_eq!(version(&near), Some(2));
        near.forget(&key());
        assert_eq!(version(&near), None);
        near.store(&key(), &found(2, Some(0), None), near.clock.now());
        assert_eq!(version(&near), None, "a replica may not have applied the write");
        runtime::sleep(BYPASS_WRITTEN).await;
        near.store(&key(), &found(3, Some(0), None), near.clock.now());
        assert_eq!(version(&near), Some(3));
    }

    #[tokio::test(start_paused = true)]
    async fn callers_of_a_missing_entry_share_one_read() {
        let near = NearCache::new(1 << 20, Clock::system());
        let OnMiss::First(reading) = near.start(&key()) else { panic!("nobody reads the key yet") };
        let OnMiss::Join(ended) = near.start(&key()) else { panic!("another caller reads it") };
        assert!(!ended.is_cancelled());
        drop(reading);
        assert!(ended.is_cancelled(), "also if the first caller gives up");
        assert!(matches!(near.start(&key()), OnMiss::First(_)));
        near.store(&key(), &found(1, None, None), near.clock.now());
        assert!(version(&near).is_none() && matches!(near.start(&key()), OnMiss::Alone));
    }

    #[tokio::test(start_paused = true)]
    async fn only_get_or_load_uses_copies_of_values_with_a_time_to_live() {
        let mut answer = found(1, Some(0), Some(5));
        answer.body.as_mut().expect("a value").value = "trivet-cache/1 value 9000000000000 0\nv".into();
        let node = FakeNode::start(move |_| Act::Answer(Ok(Response::Values(vec![answer.clone()]))));
        node.set_topology(one_shard(&[&node]));
        let options = Options { near_cache_bytes: 1 << 20, deadline: Duration::MAX, ..Options::default() };
        let client = Client::connect(std::slice::from_ref(&node.address), options).await.expect("connected");
        let table = client.table("t").within(Duration::MAX).at(ReadLevel::MaxAge(AGE));

        for _ in 0..3 {
            table.get_or_load("k", Caching::new(AGE), async { Err("not needed") }).await.expect("a hit");
        }
        assert_eq!(node.seen().len(), 1);

        table.batch_get(&["k".into()]).await.expect("read");
        table.get("k").await.expect("read");
        assert_eq!(node.seen().len(), 3);
    }

    #[tokio::test(start_paused = true)]
    async fn one_caller_renews_an_entry_before_it_is_too_old() {
        let near = NearCache::new(1 << 20, Clock::system());
        near.store(&key(), &found(1, Some(0), None), near.clock.now());
        let renewals = |near: &NearCache| (0..10).filter(|_| near.find(&key(), AGE).expect("young enough").1).count();
        runtime::sleep(AGE / 3).await;
        assert_eq!(renewals(&near), 0);
        runtime::sleep(AGE.mul_f64(0.666)).await;
        assert_eq!(renewals(&near), 1);
    }
}
