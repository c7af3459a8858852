//! Reads one page of the rows that are visible at a timestamp, in either direction.

use bytes::{BufMut, Bytes, BytesMut};
use trivet_base::keyspace::version;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::Timestamp;

use super::cached_page::{CachedPage, PageLookup};
use super::live_keys::IndexAdvice;
use super::skipping::Skipper;
use super::stretch::{Lifetime, ScanPosition};
use super::{SCAN_STEPS_MAX, STEPS_BEFORE_SEEK, Version, lifetime, lives_at, pass_versions, split};
use crate::{Cursor, Error, Family, Reader, Result, Tier};

/// Maximum number of rows, entries and bytes of a page that is read on the caller's thread.
const CACHED_ROWS_MAX: usize = 128;
const CACHED_STEPS_MAX: u64 = 512;
const CACHED_BYTES_MAX: usize = 128 << 10;
/// The rows of a short page share allocations of up to this size.
const BUFFER_BYTES_MAX: usize = 16 << 10;
/// A shared allocation has this many spare bytes for each row, because later rows may be longer than the first.
const ROW_SPARE_BYTES: usize = 48;

/// Limits of one page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ScanLimits {
    /// Maximum number of rows, at least 1.
    pub rows_max: usize,
    /// Bytes of keys and values after which the page ends. The row that crosses the limit is included.
    pub bytes_max: usize,
    /// Count the rows instead of returning them; `bytes_max` is then ignored.
    pub count_only: bool,
}

/// One page of a scan.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ScanResult {
    /// Live rows in scan order: encoded key and version. Empty with `count_only`.
    pub rows: Vec<(Bytes, Version)>,
    /// Number of live rows, with `count_only` too.
    pub count: u64,
    /// Where the scan continues: the start of the next page in an ascending scan, its exclusive end in a descending
    /// scan. `None` at the end of the range.
    pub next: Option<Bytes>,
    /// Latest expiry time among the values that were left out because they had expired. The caller uses it to ensure
    /// that these values stay expired for all later readers.
    pub ran_out_ms: Option<u64>,
}

/// Reads one page of the rows of `[start, end)` as of the timestamp `at`, without deletions and without values that had
/// expired by `now_ms`; in descending order if `reverse`. Reads the disk: call it where blocking is allowed.
pub fn scan(
    reader: &dyn Reader,
    start: &[u8],
    end: &[u8],
    at: Timestamp,
    now_ms: u64,
    reverse: bool,
    limits: ScanLimits,
) -> Result<ScanResult> {
    // No encoded key is a prefix of another. So `[start, end)` contains all versions of the encoded keys in it, and
    // nothing else.
    let mut page = PageBuilder::new(at, now_ms, limits);
    page.fill(&mut *reader.cursor(Family::Data, start, end), reverse)?;
    Ok(page.result)
}

/// Like [`scan`], in ascending order.
pub fn scan_ascending(
    reader: &dyn Reader,
    start: &[u8],
    end: &[u8],
    at: Timestamp,
    now_ms: u64,
    limits: ScanLimits,
) -> Result<ScanResult> {
    let reverse = false;
    scan(reader, start, end, at, now_ms, reverse, limits)
}

/// A [`scan`] of the newest versions, expired ones included. Returns `None` if the tier cannot answer.
pub(crate) fn scan_newest(
    reader: &dyn Reader,
    (start, end): (&[u8], &[u8]),
    reverse: bool,
    limits: ScanLimits,
    tier: Tier,
) -> Result<Option<ScanResult>> {
    if tier == Tier::Disk {
        return scan(reader, start, end, Timestamp::MAX, 0, reverse, limits).map(Some);
    }

    let Some(mut cursor) = reader.cached_cursor(Family::Data, start, end) else { return Ok(None) };
    let mut page = PageBuilder::new(Timestamp::MAX, 0, limits);
    // The scan of the disk meets any real error again, and reports it.
    let filled = page.fill(&mut *cursor, reverse);
    let is_whole = filled.is_ok() || planted::is(Bug::PartlyCachedPage);
    Ok(is_whole.then_some(page.result))
}

/// A [`scan`] that skips dead keys by the reader's index of live keys, and counts in the metrics.
///
/// [`ScanResult::ran_out_ms`] may lack the expiries up to the position's timestamp, unless the shard keeps their values.
/// It may be that of an expired value beside the range.
#[derive(Clone, Copy, Debug)]
pub struct IndexedScan {
    /// The state to read.
    pub position: ScanPosition,
    /// Read in descending order.
    pub reverse: bool,
    /// Where the page ends.
    pub limits: ScanLimits,
}

impl IndexedScan {
    /// Reads one page of `[start, end)`. Reads the disk: call it where blocking is allowed.
    pub fn read(&self, reader: &dyn Reader, start: &[u8], end: &[u8]) -> Result<ScanResult> {
        let writes = match self.look_up(reader, (start, end)) {
            Some(PageLookup::Hit(result)) => return Ok(result),
            Some(PageLookup::Miss(writes)) => Some(writes),
            None => None,
        };

        let mut page = self.page(reader, start, end);
        let filled = page.fill(&mut *reader.cursor(Family::Data, start, end), self.reverse);
        count_entries(reader, page.steps);

        filled?;
        page.cache(reader, (start, end), writes);
        page.finish(reader, |start, end| Some(reader.cursor(Family::Data, start, end)))
    }

    /// Like [`IndexedScan::read`], without blocking. Returns `None` if the page is long, or probably needs the disk.
    pub fn read_cached(&self, reader: &dyn Reader, start: &[u8], end: &[u8]) -> Option<ScanResult> {
        if self.limits.rows_max > CACHED_ROWS_MAX {
            return None;
        }

        let writes = match self.look_up(reader, (start, end)) {
            Some(PageLookup::Hit(result)) => return Some(result),
            Some(PageLookup::Miss(writes)) => Some(writes),
            None => None,
        };

        // A scan seeks in every file, so a failed attempt costs nearly as much as the scan that follows it.
        let attempt = || self.read_block_cache(reader, (start, end), writes);
        match reader.scan_probes() {
            Some(probes) => probes.run_scan(|| Ok(attempt())).ok()?,
            None => attempt(),
        }
    }

    /// Reads a page that the row cache lacks, if it is short and its blocks are in memory.
    fn read_block_cache(
        &self,
        reader: &dyn Reader,
        (start, end): (&[u8], &[u8]),
        writes: Option<u64>,
    ) -> Option<ScanResult> {
        let mut page = self.page(reader, start, end);
        page.steps_max = CACHED_STEPS_MAX;
        page.limits.bytes_max = self.limits.bytes_max.min(CACHED_BYTES_MAX);
        let filled = page.fill(&mut *reader.cached_cursor(Family::Data, start, end)?, self.reverse);
        count_entries(reader, page.steps);

        // `read` meets any real error again, and reports it.
        filled.ok()?;
        if page.result.next.is_some() && !page.has_all_rows() {
            return None;
        }
        page.cache(reader, (start, end), writes);
        page.finish(reader, |start, end| reader.cached_cursor(Family::Data, start, end)).ok()
    }

    /// Asks the row cache for the page. `None` if it does not keep such pages.
    fn look_up(&self, reader: &dyn Reader, range: (&[u8], &[u8])) -> Option<PageLookup> {
        let is_short = (1..=CACHED_ROWS_MAX).contains(&self.limits.rows_max);
        if self.reverse || self.limits.count_only || !is_short {
            return None;
        }

        let found = reader.cached_page(range, self.position.at, self.limits)?;
        if let (PageLookup::Hit(result), Some(index)) = (&found, reader.live_keys()) {
            index.metrics.rows.increment(result.count);
        }
        Some(found)
    }

    fn page<'a>(&self, reader: &'a dyn Reader, start: &'a [u8], end: &'a [u8]) -> PageBuilder<'a> {
        let mut page = PageBuilder::new(self.position.at, self.position.now_ms, self.limits);
        page.skipper = reader.live_keys().map(|index| Skipper::new(index, self.position, (start, end), self.reverse));
        page.buffer = (self.limits.rows_max <= CACHED_ROWS_MAX).then(BytesMut::new);
        page
    }
}

fn count_entries(reader: &dyn Reader, entries: u64) {
    if let Some(index) = reader.live_keys() {
        index.metrics.entries.increment(entries);
    }
}

struct PageBuilder<'a> {
    result: ScanResult,
    bytes: usize,
    /// The number of visited entries.
    steps: u64,
    steps_max: u64,
    /// The rest of the allocation that the rows share. `None` if each row owns its memory, so that it can be kept alone.
    buffer: Option<BytesMut>,
    skipper: Option<Skipper<'a>>,
    /// Whether the newest version of each visited key is a row of the page.
    has_only_newest_rows: bool,
    at: Timestamp,
    now_ms: u64,
    limits: ScanLimits,
}

impl PageBuilder<'_> {
    fn new(at: Timestamp, now_ms: u64, limits: ScanLimits) -> Self {
        PageBuilder {
            result: ScanResult::default(),
            bytes: 0,
            steps: 0,
            steps_max: SCAN_STEPS_MAX,
            buffer: None,
            skipper: None,
            has_only_newest_rows: true,
            at,
            now_ms,
            limits: ScanLimits { rows_max: limits.rows_max.max(1), ..limits },
        }
    }

    fn fill(&mut self, cursor: &mut dyn Cursor, reverse: bool) -> Result<()> {
        let mut current_key: Vec<u8> = Vec::new();
        let mut value: Vec<u8> = Vec::new();
        if reverse {
            cursor.seek_last()
        } else {
            cursor.seek_first()
        }

        // Each turn begins at the first entry of a key, in the order of the scan.
        while let Some((key, stored)) = cursor.entry() {
            let (encoded, timestamp) = split(key)?;

            // A page ends only between two keys, and only after its first key. So every page makes progress.
            if self.is_full() {
                if !reverse {
                    encoded.clone_into(&mut current_key);
                }
                self.result.next = Some(current_key.into());
                break;
            }

            if let Some(skipper) = &mut self.skipper
                && let advice @ (IndexAdvice::Seek | IndexAdvice::End) = skipper.advise(encoded)
            {
                self.steps += 1;
                if advice == IndexAdvice::End {
                    break;
                }
                skipper.seek(cursor);
                continue;
            }

            encoded.clone_into(&mut current_key);
            let steps_before = self.steps;
            let state = if reverse {
                self.read_from_oldest(cursor, &current_key, &mut value)?
            } else if timestamp > self.at {
                self.read_older(cursor, &current_key)?
            } else {
                let state = self.add_visible(encoded, timestamp, stored)?;
                self.steps += 1 + pass_versions(cursor, &current_key)?;
                state
            };

            self.has_only_newest_rows &= state == KeyState::Live && timestamp <= self.at;
            if state == KeyState::Dead
                && let Some(skipper) = &mut self.skipper
            {
                skipper.note_dead(&current_key, self.steps - steps_before);
            }
        }

        let count = self.result.count;
        let rows_max = self.limits.rows_max as u64;
        assert!(count <= rows_max, "a page of a scan has {count} rows, but its limit is {rows_max}");
        cursor.status()
    }

    /// Reads a key whose newest version is too new, and moves on to the next key.
    fn read_older(&mut self, cursor: &mut dyn Cursor, encoded: &[u8]) -> Result<KeyState> {
        self.steps += 1;
        cursor.seek(&version::key(encoded, self.at));

        match cursor.entry() {
            Some((key, stored)) if split(key)?.0 == encoded => {
                let state = self.add_visible(encoded, split(key)?.1, stored)?;
                self.steps += 1 + pass_versions(cursor, encoded)?;
                Ok(state)
            }
            _ => Ok(KeyState::Unwritten),
        }
    }

    /// Reads a key from its oldest version on, and moves on to the previous key. `value` is scratch space.
    fn read_from_oldest(&mut self, cursor: &mut dyn Cursor, encoded: &[u8], value: &mut Vec<u8>) -> Result<KeyState> {
        let mut found: Option<Timestamp> = None;
        let mut passed = 0;

        while let Some((key, stored)) = cursor.entry() {
            let (reached, timestamp) = split(key)?;
            if reached != encoded {
                break;
            }
            self.steps += 1;
            passed += 1;

            if timestamp <= self.at {
                found = Some(timestamp);
                stored.clone_into(value);
            }
            if passed <= STEPS_BEFORE_SEEK {
                cursor.previous();
                continue;
            }

            // The key has a long history. Seek to its visible version, unless the cursor has passed that.
            if timestamp < self.at {
                cursor.seek(&version::key(encoded, self.at));
                // Another seek would clear the cursor's error.
                let Some((key, stored)) = cursor.entry() else { break };
                self.steps += 1;
                found = Some(split(key)?.1);
                stored.clone_into(value);
            }
            cursor.seek_back(encoded);
        }

        found.map_or(Ok(KeyState::Unwritten), |timestamp| self.add_visible(encoded, timestamp, value))
    }

    /// Adds the visible version of a key to the page, unless it is a deletion or has expired.
    fn add_visible(&mut self, encoded: &[u8], timestamp: Timestamp, stored: &[u8]) -> Result<KeyState> {
        match lifetime(stored) {
            Lifetime::Deleted => return Ok(KeyState::Dead),
            Lifetime::UntilMs(expires_ms) if expires_ms <= self.now_ms => {
                self.result.ran_out_ms = self.result.ran_out_ms.max(Some(expires_ms));
                return Ok(KeyState::Dead);
            }
            Lifetime::UntilMs(_) | Lifetime::Unlimited => {}
        }

        if !self.limits.count_only {
            let (key, copied) = self.copy_row(encoded, stored);
            self.result.rows.push((key, Version::decode(timestamp, copied)?));
            self.bytes += encoded.len() + stored.len();
        } else if lives_at(stored, timestamp).is_none() {
            return Err(Error::corruption(format!("the version {timestamp} of a key is malformed")));
        }
        self.result.count += 1;
        Ok(KeyState::Live)
    }

    fn copy_row(&mut self, encoded: &[u8], stored: &[u8]) -> (Bytes, Bytes) {
        let length = encoded.len() + stored.len();
        let Some(buffer) = self.buffer.as_mut().filter(|_| length <= BUFFER_BYTES_MAX / 4) else {
            return (Bytes::copy_from_slice(encoded), Bytes::copy_from_slice(stored));
        };

        if buffer.capacity() < length {
            let rows_left = self.limits.rows_max - self.result.rows.len();
            *buffer = BytesMut::with_capacity((rows_left * (length + ROW_SPARE_BYTES)).min(BUFFER_BYTES_MAX));
            self.result.rows.reserve(rows_left);
        }

        buffer.put_slice(encoded);
        let key = buffer.split().freeze();
        buffer.put_slice(stored);
        (key, buffer.split().freeze())
    }

    fn has_all_rows(&self) -> bool {
        self.result.count >= self.limits.rows_max as u64
    }

    fn is_full(&self) -> bool {
        self.has_all_rows()
            || (!self.result.rows.is_empty() && self.bytes >= self.limits.bytes_max)
            || self.steps >= self.steps_max
    }

    /// Offers the page to the row cache, if its lookup there has found the write counter at `writes`.
    fn cache(&self, reader: &dyn Reader, range: (&[u8], &[u8]), writes: Option<u64>) {
        let is_whole = self.has_all_rows() || self.result.next.is_none();
        if let Some(writes) = writes.filter(|_| self.has_only_newest_rows && is_whole)
            && let Some(page) = CachedPage::of(range, &self.result, self.limits.rows_max)
        {
            reader.cache_page(page, writes);
        }
    }

    /// Completes an indexed page, and lets the index learn from it. `open` creates a cursor for a range.
    fn finish<'c>(
        mut self,
        reader: &dyn Reader,
        open: impl Fn(&[u8], &[u8]) -> Option<Box<dyn Cursor + 'c>>,
    ) -> Result<ScanResult> {
        if let Some((skipper, index)) = self.skipper.as_ref().zip(reader.live_keys()) {
            self.result.ran_out_ms = self.result.ran_out_ms.max(skipper.ran_out_ms());
            // Writes may have added entries since the page was read.
            skipper.learn((self.result.count, self.result.next.as_deref()), 2 * self.steps_max, open)?;
            index.metrics.rows.increment(self.result.count);
        }
        Ok(self.result)
    }
}

/// What a key is at the timestamp of a scan.
#[derive(Clone, Copy, PartialEq, Eq)]
enum KeyState {
    Live,
    /// Deleted or expired.
    Dead,
    /// All its versions are later.
    Unwritten,
}
