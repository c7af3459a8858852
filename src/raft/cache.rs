//! The newest entries of a log in decoded form, and the size of the log in bytes.
//!
//! Replication reads each entry once per follower, and applying reads it once more. Readers that keep up find the
//! entries in this cache. The cache also makes an entry readable before it is on disk, so an entry is evicted only
//! after the log writer has written it.

use std::collections::VecDeque;

use trivet_storage::budget::allocated;

use super::types::LogEntry;

/// The newest entries of the log, without gaps.
#[derive(Debug, Default)]
pub struct EntryCache {
    entries: VecDeque<LogEntry>,
    bytes: usize,
}

fn size(entry: &LogEntry) -> usize {
    /// Approximate size of an entry in a read, besides its encoded bytes.
    const OVERHEAD: usize = 128;
    OVERHEAD + entry.encoded.as_ref().map_or(0, |bytes| bytes.len())
}

/// The memory of an entry, with its place in a queue that may be half empty.
fn memory(entry: &LogEntry) -> usize {
    2 * size_of::<LogEntry>() + entry.encoded.as_ref().map_or(0, |bytes| allocated(bytes.len()))
}

impl EntryCache {
    /// Index of the oldest entry in the cache.
    pub fn first(&self) -> Option<u64> {
        self.entries.front().map(|entry| entry.id.index)
    }

    /// The entry with this index, if the cache has it.
    pub fn get(&self, index: u64) -> Option<&LogEntry> {
        self.entries.get(usize::try_from(index.checked_sub(self.first()?)?).ok()?)
    }

    /// Memory of the cached entries in bytes.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// Adds an entry. After the installation of a snapshot, there can be a gap between the newest cached entry and this
    /// one. The cached entries are then useless and are dropped.
    pub fn push(&mut self, entry: LogEntry) {
        if self.entries.back().is_some_and(|last| last.id.index + 1 != entry.id.index) {
            self.entries.clear();
            self.bytes = 0;
        }
        self.bytes += memory(&entry);
        self.entries.push_back(entry);
    }

    /// Drops the entries from `index` on.
    pub fn truncate(&mut self, index: u64) {
        while self.entries.back().is_some_and(|last| last.id.index >= index) {
            self.bytes -= self.entries.pop_back().as_ref().map_or(0, memory);
        }
    }

    /// Drops the entries up to and including `index`.
    pub fn purge(&mut self, index: u64) {
        while self.entries.front().is_some_and(|first| first.id.index <= index) {
            self.bytes -= self.entries.pop_front().as_ref().map_or(0, memory);
        }
    }

    /// Drops the oldest entries until at most `bytes_max` bytes are cached. Keeps the entries after the index
    /// `written`, because the log writer has not written them yet.
    pub fn shrink(&mut self, bytes_max: usize, written: u64) {
        // The written index of an empty log is 0 too, so it does not show whether entry 0 is written.
        if written == 0 || self.bytes <= bytes_max {
            return;
        }

        while self.bytes > bytes_max && self.entries.front().is_some_and(|first| first.id.index <= written) {
            self.bytes -= self.entries.pop_front().as_ref().map_or(0, memory);
        }
        self.entries.shrink_to(3 * self.entries.len());
    }

    /// The entries of `[start, end)`. Stops after the entry that reaches `bytes_max` bytes, so it returns at least one
    /// unless `bytes_max` is 0. `start` must not be before the oldest cached entry.
    pub fn read(&self, start: u64, end: u64, bytes_max: usize) -> Vec<LogEntry> {
        let Some(first) = self.first() else { return Vec::new() };
        debug_assert!(start >= first);
        let skip = usize::try_from(start - first).unwrap_or(usize::MAX);
        let count = usize::try_from(end.saturating_sub(start)).unwrap_or(usize::MAX);

        let mut bytes = 0;
        (self.entries.iter().skip(skip).take(count))
            .take_while(|entry| {
                let full = bytes >= bytes_max;
                bytes += size(entry);
                !full
            })
            .cloned()
            .collect()
    }
}

/// The size of a log in bytes, with the positions at which it can be trimmed. Only one position per `step` bytes is
/// stored, so a trim can keep up to one step more than requested.
#[derive(Debug)]
pub struct LogSizes {
    step: u64,
    /// Stored positions in ascending order: an index, and the total bytes up to and including its entry.
    steps: VecDeque<(u64, u64)>,
    /// Total bytes before the first remaining entry.
    base: u64,
    total: u64,
}

/// [`LogSizes::new`] divides the number of bytes to keep by this number to get `step`. A larger divisor makes trims more
/// precise.
const STEPS: u64 = 64;

impl LogSizes {
    /// The size of an empty log. Later trims will keep about `keep_bytes` bytes, which determines `step`.
    pub fn new(keep_bytes: u64) -> LogSizes {
        LogSizes { step: (keep_bytes / STEPS).max(1), steps: VecDeque::new(), base: 0, total: 0 }
    }

    /// Size of the log in bytes.
    pub fn bytes(&self) -> u64 {
        self.total - self.base
    }

    /// Records that an entry was appended.
    pub fn push(&mut self, index: u64, bytes: u64) {
        self.total += bytes;
        let before = self.steps.back().map_or(self.base, |&(_, bytes)| bytes);
        if self.total - before >= self.step {
            self.steps.push_back((index, self.total));
        }
    }

    /// Records that the entries from `index` on were removed. Afterwards, the size is only accurate to one step,
    /// because the exact size is known only at the stored positions.
    pub fn truncate(&mut self, index: u64) {
        let mut is_truncated = false;
        while self.steps.back().is_some_and(|&(at, _)| at >= index) {
            self.steps.pop_back();
            is_truncated = true;
        }
        if is_truncated {
            self.total = self.steps.back().map_or(self.base, |&(_, bytes)| bytes);
        }
    }

    /// Records that the entries up to and including `index` were removed. With `all`, the log is now empty.
    pub fn purge(&mut self, index: u64, all: bool) {
        while let Some(&(at, bytes)) = self.steps.front() {
            if at > index {
                break;
            }
            self.base = bytes;
            self.steps.pop_front();
        }

        if all {
            self.steps.clear();
            self.base = self.total;
        }
    }

    /// Index of the last entry that can be removed, with all entries before it, so that at least `keep_bytes` bytes
    /// remain. It is never greater than `applied`.
    pub fn purgeable(&self, keep_bytes: u64, applied: u64) -> Option<u64> {
        (self.steps.iter().rev())
            .find(|&&(at, bytes)| at <= applied && self.total - bytes >= keep_bytes)
            .map(|&(at, _)| at)
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use openraft::entry::RaftEntry;

    use super::super::types::{Command, LeaderId, LogId, Payload};
    use super::*;

    fn entry(index: u64, length: usize) -> LogEntry {
        let id = LogId::new(LeaderId { term: 1, node_id: 1 }, index);
        let mut entry = LogEntry::new(id, Payload::Normal(Command(Bytes::new())));
        entry.encoded = Some(vec![0; length].into());
        entry
    }

    fn indexes(entries: &[LogEntry]) -> Vec<u64> {
        entries.iter().map(|entry| entry.id.index).collect()
    }

    #[test]
    fn log_entries_are_not_evicted_from_the_cache_before_they_are_written() {
        let mut cache = EntryCache::default();
        (10..20).for_each(|index| cache.push(entry(index, 1_000)));
        cache.shrink(0, 14);
        assert_eq!(cache.first(), Some(15));
        cache.shrink(3 * memory(&entry(0, 1_000)), 19);
        assert_eq!(cache.first(), Some(17));
        cache.shrink(0, 19);
        assert_eq!((cache.first(), cache.bytes()), (None, 0));

        cache.push(entry(0, 1_000));
        cache.shrink(0, 0);
        assert_eq!(cache.first(), Some(0));
    }

    #[test]
    fn log_cache_reads_end_with_the_entry_that_reaches_the_byte_limit() {
        let mut cache = EntryCache::default();
        (5..15).for_each(|index| cache.push(entry(index, 1_000)));
        assert_eq!(indexes(&cache.read(5, 15, usize::MAX)), (5..15).collect::<Vec<_>>());
        assert_eq!(indexes(&cache.read(7, 9, usize::MAX)), [7, 8]);
        assert_eq!(indexes(&cache.read(7, 15, 0)), Vec::<u64>::new());
        assert_eq!(indexes(&cache.read(7, 15, 1)), [7]);
        assert_eq!(indexes(&cache.read(7, 15, 2_000)), [7, 8]);
        assert_eq!(indexes(&cache.read(14, 30, usize::MAX)), [14]);
    }

    #[test]
    fn cached_log_entries_stay_contiguous_after_truncation_purging_and_gaps() {
        let mut cache = EntryCache::default();
        (1..=9).for_each(|index| cache.push(entry(index, 10)));
        cache.truncate(7);
        cache.push(entry(7, 10));
        cache.purge(3);
        assert_eq!(indexes(&cache.read(4, 100, usize::MAX)), [4, 5, 6, 7]);
        cache.push(entry(100, 10));
        assert_eq!((cache.first(), cache.bytes()), (Some(100), memory(&entry(100, 10))));
    }

    #[test]
    fn log_trimming_keeps_at_least_the_requested_number_of_bytes() {
        let mut sizes = LogSizes::new(6_400);
        for index in 0..1_000 {
            sizes.push(index, 50);
        }
        assert_eq!(sizes.bytes(), 50_000);
        let upto = sizes.purgeable(6_400, u64::MAX).expect("there is more than enough");
        assert!((999 - upto) * 50 >= 6_400 && (999 - upto) * 50 <= 6_400 + 2 * 100, "{upto}");
        assert!(sizes.purgeable(6_400, 100).expect("something is applied") <= 100);
        assert_eq!(sizes.purgeable(60_000, u64::MAX), None);
        sizes.purge(upto, false);
        assert_eq!(sizes.bytes(), (999 - upto) * 50);
        sizes.truncate(950);
        assert!(sizes.bytes() <= (950 - upto) * 50);
        sizes.purge(2_000, true);
        assert_eq!(sizes.bytes(), 0);
        sizes.push(2_001, 70);
        assert_eq!(sizes.bytes(), 70);
    }
}
