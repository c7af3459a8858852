//! Finds the versions that recent changes have replaced, once for all views of a source.
//!
//! The workers of these views read the same changes within a fraction of a second. The first one looks the replaced
//! versions up in the storage, on a blocking thread. The others find them in a cache, and need no such thread. The
//! workers of one replica take turns, because they would otherwise all miss the cache at the same moment.
//!
//! The cache needs no invalidation: the versions of a key are written in order, so the predecessor of a version never
//! changes. Trimming can remove it, but `changes` checks for that after each page, wherever the page came from.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, LazyLock};

use bytes::Bytes;
use parking_lot::Mutex;
use trivet_base::runtime::Pool;
use trivet_base::types::{Error, Result, Timestamp};
use trivet_storage::Engine;
use trivet_storage::budget::{REPLACED, allocated};
use trivet_storage::changes::ChangedVersion;
use trivet_storage::mvcc::Version;

use crate::applying::scratch::is_settled;
use crate::changes::page::{FollowRequest, ShardChanges};

/// Larger versions are not cached. Each would evict hundreds of small ones.
const VERSION_BYTES_MAX: usize = 64 << 10;
/// Approximate overhead of a cache entry, in bytes.
const ENTRY_BYTES: usize = 256;

/// The threads for the lookups of views. Each thread holds memory, and every source shard would otherwise start one.
static VIEW_THREADS: Pool = Pool::new(16);
/// The threads for the lookups of clients.
static CLIENT_THREADS: Pool = Pool::new(16);
static CACHE: LazyLock<Mutex<ReplacedCache>> = LazyLock::new(Mutex::default);
static NEXT_REPLICA: AtomicU64 = AtomicU64::new(0);

/// A change: the number of its replica, its timestamp and its encoded key.
type ChangeKey = (u64, Timestamp, Bytes);

/// The results of the latest lookups. Each is needed a few times and then never again, so age alone decides the
/// eviction: when the newer half is full, the older half is dropped.
#[derive(Default)]
struct ReplacedCache {
    newer: HashMap<ChangeKey, Option<Version>>,
    older: HashMap<ChangeKey, Option<Version>>,
    newer_bytes: usize,
    older_bytes: usize,
}

impl ReplacedCache {
    fn get(&self, replica: u64, change: &ChangedVersion) -> Option<Option<Version>> {
        let key = (replica, change.version.timestamp, change.key.clone());
        self.newer.get(&key).or_else(|| self.older.get(&key)).cloned()
    }

    fn insert(&mut self, replica: u64, change: &ChangedVersion, replaced: Option<&Version>) {
        let value = replaced.and_then(|version| version.value.as_deref());
        let bytes = ENTRY_BYTES + change.key.len() + allocated(value.map_or(0, <[u8]>::len));
        if bytes > VERSION_BYTES_MAX {
            return;
        }

        if self.newer_bytes + bytes > REPLACED.limit() / 2 {
            std::mem::swap(&mut self.newer, &mut self.older);
            self.newer.clear();
            self.older_bytes = std::mem::take(&mut self.newer_bytes);
        }
        self.newer_bytes += bytes;
        REPLACED.set_used(self.newer_bytes + self.older_bytes);

        // Slices would keep the larger buffers that they belong to in memory.
        let copy = replaced.map(|version| Version { value: value.map(Bytes::copy_from_slice), ..*version });
        self.newer.insert((replica, change.version.timestamp, Bytes::copy_from_slice(&change.key)), copy);
    }
}

/// Finds replaced versions for the consumers of one replica.
pub struct ReplacedVersions {
    /// The number of the replica in the cache.
    replica: u64,
    turn: tokio::sync::Mutex<()>,
}

impl Default for ReplacedVersions {
    fn default() -> ReplacedVersions {
        ReplacedVersions { replica: NEXT_REPLICA.fetch_add(1, Ordering::Relaxed), turn: tokio::sync::Mutex::default() }
    }
}

impl ReplacedVersions {
    /// Adds the replaced versions to a page that was made from the tail, except those that compaction may have dropped
    /// at `horizon`. Shortens the page if it gets too large.
    pub async fn add_to(
        &self,
        page: ShardChanges,
        request: &FollowRequest,
        engine: &Arc<dyn Engine>,
        horizon: Timestamp,
    ) -> Result<ShardChanges> {
        if page.changes.is_empty() {
            return Ok(page);
        }

        // Only view maintenance takes turns and fills the cache, so that no client can delay it.
        let replica = self.replica;
        let is_view = request.with_progress;
        let _turn = if is_view { Some(self.turn.lock().await) } else { None };

        let mut filling = PartialPage { page, done: 0, bytes: 0, bytes_max: request.limits.bytes_max, horizon };
        filling.add_cached(replica);
        if filling.next_change().is_none() {
            return Ok(filling.page);
        }

        let engine = engine.clone();
        let threads = if is_view { &VIEW_THREADS } else { &CLIENT_THREADS };
        let looked_up = threads.run(move || {
            let mut seek = engine.seeker();
            while let Some(change) = filling.next_change() {
                let replaced = seek(&change.key, change.version.timestamp.previous())?;
                if is_view {
                    CACHE.lock().insert(replica, change, replaced.as_ref());
                }
                filling.add(replaced);
                filling.add_cached(replica);
            }
            Ok(filling.page)
        });

        looked_up.await.ok_or_else(|| {
            Error::internal(
                "a lookup of replaced versions did not finish: the node is stopping or has failed; see its log",
            )
        })?
    }
}

/// A page whose first `done` changes have their replaced versions.
struct PartialPage {
    page: ShardChanges,
    done: usize,
    /// The size of the first `done` changes.
    bytes: usize,
    bytes_max: usize,
    horizon: Timestamp,
}

impl PartialPage {
    fn next_change(&self) -> Option<&ChangedVersion> {
        self.page.changes.get(self.done)
    }

    /// Completes the next change, and ends the page after it if the page is full.
    fn add(&mut self, replaced: Option<Version>) {
        let change = &mut self.page.changes[self.done];
        change.replaced = replaced.filter(|replaced| !is_settled(replaced, self.horizon));
        self.bytes += change.bytes();
        self.done += 1;
        if self.bytes >= self.bytes_max && self.next_change().is_some() {
            self.page.truncate(self.done);
        }
    }

    /// Completes changes up to the first one that the cache does not know.
    fn add_cached(&mut self, replica: u64) {
        let cache = CACHE.lock();
        while let Some(replaced) = self.next_change().and_then(|change| cache.get(replica, change)) {
            self.add(replaced);
        }
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::keyspace::version;
    use trivet_base::types::{Position, TableId};
    use trivet_storage::changes::PageLimits;
    use trivet_storage::{Batch, Family, Memory};

    use super::*;

    /// A change of the only key.
    fn change(at: u64) -> ChangedVersion {
        let version = Version { timestamp: Timestamp(at), value: Some(vec![0; 1_000].into()), expires_ms: None };
        ChangedVersion { key: crate::views::layout(TableId(7)).encode(b"k"), version, replaced: None }
    }

    fn storage(versions: &[u64]) -> Arc<dyn Engine> {
        let engine: Arc<dyn Engine> = Memory::new().expect("a temporary directory");
        let mut batch = Batch::new();
        for change in versions.iter().copied().map(change) {
            batch.put(Family::Data, version::key(&change.key, change.version.timestamp), change.version.encode());
        }
        engine.write(batch).expect("storage works");
        engine
    }

    /// The timestamps of the versions that the changes 1 to `last` replaced, or 0, and the position after the page.
    async fn read(
        replica: &ReplacedVersions,
        engine: &Arc<dyn Engine>,
        last: u64,
        bytes_max: usize,
    ) -> (Vec<u64>, u64) {
        let request = FollowRequest {
            start: Bytes::new(),
            end: Bytes::new(),
            position: Position::BEGINNING,
            with_replaced: true,
            limits: PageLimits { changes_max: 100, bytes_max },
            until: None,
            with_progress: true,
        };
        let page = ShardChanges { changes: (1..=last).map(change).collect(), position: Position::after(Timestamp(9)) };
        let page = replica.add_to(page, &request, engine, Timestamp::ZERO).await.expect("storage works");
        let times = page.changes.into_iter().map(|change| change.replaced.map_or(0, |version| version.timestamp.0));
        (times.collect(), page.position.after.0)
    }

    #[tokio::test]
    async fn the_views_of_one_replica_look_up_a_replaced_version_once() {
        let replica = ReplacedVersions::default();
        let full = storage(&[1, 2, 3, 4]);
        let empty = storage(&[]);
        let all = usize::MAX;
        // The second view gets an empty storage, so it can find the versions only in the cache.
        let both = futures::future::join(read(&replica, &full, 3, all), read(&replica, &empty, 3, all)).await;
        assert_eq!(both, ((vec![0, 1, 2], 9), (vec![0, 1, 2], 9)));
        assert_eq!(read(&replica, &full, 4, all).await.0, [0, 1, 2, 3]);
        assert_eq!(read(&ReplacedVersions::default(), &empty, 3, all).await.0, [0, 0, 0]);
    }

    #[tokio::test]
    async fn a_page_ends_at_the_same_change_with_and_without_cached_versions() {
        let replica = ReplacedVersions::default();
        let engine = storage(&[1, 2, 3, 4]);
        for _ in 0..2 {
            assert_eq!(read(&replica, &engine, 4, 2_500).await, (vec![0, 1], 2));
        }
    }

    #[test]
    fn the_cache_keeps_only_the_latest_replaced_versions() {
        let mut cache = ReplacedCache::default();
        let last = REPLACED.limit() as u64 / 1_000;
        (0..=last).map(change).for_each(|change| cache.insert(0, &change, Some(&change.version)));
        assert_eq!([0, last - 1_000, last].map(|at| cache.get(0, &change(at)).is_some()), [false, true, true]);
    }
}
