//! One part of the row cache: its rows and pages, the memory that they take, and the counters that reveal concurrent writes.

use bytes::Bytes;
use quick_cache::Weighter;
use quick_cache::unsync::Cache;

use crate::mvcc::CachedPage;

/// Larger rows are not cached. Each would evict hundreds of small ones.
const ROW_BYTES_MAX: usize = 16 << 10;
/// The allocation in which `Bytes` counts the references to a row.
const REFERENCES_BYTES: usize = 32;
/// The index takes memory from the rows in this many steps, because each change of the capacity has a rounding error.
const INDEX_STEPS: usize = 64;
/// Number of write counters. A write also keeps concurrent readers of other keys with its counter from caching a row.
pub(super) const COUNTERS: usize = 64;

/// Maximum number of pages in one bucket. Each write to the bucket compares its key with all of them.
const BUCKET_PAGES_MAX: usize = 4;

/// What a segment keeps under one key.
enum Contents {
    /// The row of an encoded key in one allocation: `encoded key ‖ !timestamp ‖ stored value`.
    Row(Bytes),
    /// The pages of a bucket, the oldest first.
    Pages(Vec<CachedPage>),
}

#[derive(Clone)]
struct Allocated;

impl Weighter<Bytes, Contents> for Allocated {
    fn weight(&self, _: &Bytes, contents: &Contents) -> u64 {
        let bytes = match contents {
            Contents::Row(row) => crate::budget::allocated(row.len()),
            Contents::Pages(pages) => pages.iter().map(CachedPage::memory).sum(),
        };
        (bytes + REFERENCES_BYTES) as u64
    }
}

/// Rows by their encoded keys, and pages by their buckets.
pub(super) struct Segment {
    rows: Cache<Bytes, Contents, Allocated>,
    bytes_max: usize,
    /// The number of the last write, by the hash of its key.
    pub writes: [u64; COUNTERS],
}

impl Segment {
    /// An empty segment, whose rows and index take at most `bytes_max` together.
    pub fn new(bytes_max: usize) -> Segment {
        let rows = Cache::with_weighter(bytes_max as u64, Allocated);
        Segment { rows, bytes_max, writes: [0; COUNTERS] }
    }

    /// The row of an encoded key.
    pub fn get(&self, prefix: &[u8]) -> Option<&Bytes> {
        match self.rows.get(prefix)? {
            Contents::Row(row) => Some(row),
            Contents::Pages(_) => None,
        }
    }

    /// Calls `read` with the page of a range, if the bucket has one.
    pub fn read_page<T>(
        &mut self,
        bucket: &[u8],
        range: (&[u8], &[u8]),
        read: impl FnOnce(&mut CachedPage) -> Option<T>,
    ) -> Option<T> {
        let Contents::Pages(pages) = &mut *self.rows.get_mut(bucket)? else { return None };
        pages.iter_mut().find(|page| page.range() == range).and_then(read)
    }

    /// Adds a page to its bucket, in place of an earlier one of the same range.
    pub fn put_page(&mut self, bucket: &[u8], page: CachedPage) {
        let mut pages = self.take_pages(bucket);
        pages.retain(|known| known.range() != page.range());
        if pages.len() == BUCKET_PAGES_MAX {
            pages.remove(0);
        }

        pages.reserve_exact(1);
        pages.push(page);
        self.insert(Bytes::copy_from_slice(bucket), Contents::Pages(pages));
    }

    /// Calls `update` for each page of a bucket, and removes those for which it returns false.
    pub fn update_pages(&mut self, bucket: &[u8], update: impl FnMut(&mut CachedPage) -> bool) {
        let is_empty = match self.rows.peek_mut(bucket).as_deref_mut() {
            Some(Contents::Pages(pages)) => {
                pages.retain_mut(update);
                pages.is_empty()
            }
            _ => return,
        };

        if is_empty {
            self.remove(bucket);
        } else if self.rows.weight() > self.rows.capacity() {
            // A value that grows in place evicts nothing, unlike one that is replaced.
            let pages = Contents::Pages(self.take_pages(bucket));
            let is_no_use = true;
            let _ = self.rows.replace(Bytes::copy_from_slice(bucket), pages, is_no_use);
        }
    }

    /// Takes the pages out of a bucket. The empty bucket stays cached, so the cache remembers how often it is used.
    fn take_pages(&mut self, bucket: &[u8]) -> Vec<CachedPage> {
        match self.rows.peek_mut(bucket).as_deref_mut() {
            Some(Contents::Pages(pages)) => std::mem::take(pages),
            _ => Vec::new(),
        }
    }

    /// Replaces the row of an encoded key, or removes it if the new one is too large. The row is copied, because a slice
    /// of a larger buffer would keep memory that is not counted.
    pub fn put(&mut self, prefix: &[u8], key: &[u8], stored: &[u8]) {
        if key.len() + stored.len() > ROW_BYTES_MAX.min(self.rows.capacity() as usize / 2) {
            return self.remove(prefix);
        }

        let row = Bytes::from([key, stored].concat());
        self.insert(row.slice(..prefix.len()), Contents::Row(row));
    }

    fn insert(&mut self, key: Bytes, contents: Contents) {
        self.rows.insert(key, contents);

        // The cache weighs only the rows, so a growing index must lower its capacity.
        let index = self.index_bytes().next_multiple_of((self.bytes_max / INDEX_STEPS).max(1));
        let capacity = self.bytes_max.saturating_sub(index) as u64;
        if capacity < self.rows.capacity() {
            self.rows.set_capacity(capacity);
        }
    }

    /// Removes the row of an encoded key.
    pub fn remove(&mut self, prefix: &[u8]) {
        self.rows.remove(prefix);
    }

    /// Empties the segment, which counts as a write of every key with this number. Returns the old contents for the
    /// caller to free.
    pub fn take(&mut self, write: u64) -> Segment {
        let empty = Segment { writes: [write; COUNTERS], ..Segment::new(self.bytes_max) };
        std::mem::replace(self, empty)
    }

    /// Memory in use, in bytes.
    pub fn bytes(&self) -> u64 {
        self.rows.weight() + self.index_bytes() as u64
    }

    /// The index never shrinks, and its list of entries doubles when it is full.
    fn index_bytes(&self) -> usize {
        let used = self.rows.memory_used();
        2 * used.entries + used.map
    }
}
