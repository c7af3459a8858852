//! One part of the row cache: its rows, the memory that they take, and the counters that reveal concurrent writes.

use bytes::Bytes;
use quick_cache::Weighter;
use quick_cache::unsync::Cache;

/// Larger rows are not cached. Each would evict hundreds of small ones.
const ROW_BYTES_MAX: usize = 16 << 10;
/// The allocation in which `Bytes` counts the references to a row.
const REFERENCES_BYTES: usize = 32;
/// The index takes memory from the rows in this many steps, because each change of the capacity has a rounding error.
const INDEX_STEPS: usize = 64;
/// Number of write counters. A write also keeps concurrent readers of other keys with its counter from caching a row.
pub(super) const COUNTERS: usize = 64;

#[derive(Clone)]
struct Allocated;

impl Weighter<Bytes, Bytes> for Allocated {
    fn weight(&self, _: &Bytes, row: &Bytes) -> u64 {
        (crate::budget::allocated(row.len()) + REFERENCES_BYTES) as u64
    }
}

/// Rows by their encoded keys. A row is one allocation, `encoded key ‖ !timestamp ‖ stored value`.
pub(super) struct Segment {
    rows: Cache<Bytes, Bytes, Allocated>,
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
        self.rows.get(prefix)
    }

    /// Replaces the row of an encoded key, or removes it if the new one is too large. The row is copied, because a slice
    /// of a larger buffer would keep memory that is not counted.
    pub fn put(&mut self, prefix: &[u8], key: &[u8], stored: &[u8]) {
        if key.len() + stored.len() > ROW_BYTES_MAX.min(self.rows.capacity() as usize / 2) {
            return self.remove(prefix);
        }

        let row = Bytes::from([key, stored].concat());
        self.rows.insert(row.slice(..prefix.len()), row);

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
