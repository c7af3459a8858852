//! Reads one page of the rows that are visible at a timestamp, in either direction.

use bytes::{BufMut, Bytes, BytesMut};
use trivet_base::keyspace::version;
use trivet_base::types::Timestamp;

use super::{SCAN_STEPS_MAX, STEPS_BEFORE_SEEK, Version, after_versions, lives_at, split};
use crate::{Cursor, Error, Family, Reader, Result};

/// Maximum number of rows, entries and bytes of a page that is read on the caller's thread.
const CACHED_ROWS_MAX: usize = 128;
const CACHED_STEPS_MAX: u64 = 512;
const CACHED_BYTES_MAX: usize = 128 << 10;
/// The rows of a page from the caches share one allocation of this size, as far as they fit.
const CACHED_BUFFER_BYTES: usize = 16 << 10;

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
    PageBuilder::new(now_ms, limits).fill(&mut *reader.cursor(Family::Data, start, end), at, reverse)
}

/// Like [`scan`], without blocking. Returns `None` if the page is long, or needs the disk: then call [`scan`].
pub fn scan_cached(
    reader: &dyn Reader,
    start: &[u8],
    end: &[u8],
    at: Timestamp,
    now_ms: u64,
    reverse: bool,
    limits: ScanLimits,
) -> Option<ScanResult> {
    if limits.rows_max > CACHED_ROWS_MAX {
        return None;
    }
    let mut cursor = reader.cached_cursor(Family::Data, start, end)?;

    let limits = ScanLimits { bytes_max: limits.bytes_max.min(CACHED_BYTES_MAX), ..limits };
    let buffer = BytesMut::with_capacity(CACHED_BUFFER_BYTES);
    let mut page = PageBuilder { steps_max: CACHED_STEPS_MAX, buffer, ..PageBuilder::new(now_ms, limits) };
    page.result.rows.reserve(limits.rows_max);

    // `scan` meets any real error again, and reports it.
    let result = page.fill(&mut *cursor, at, reverse).ok()?;
    let is_complete = result.next.is_none() || result.count >= limits.rows_max.max(1) as u64;
    is_complete.then_some(result)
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

struct PageBuilder {
    result: ScanResult,
    bytes: usize,
    steps: u64,
    steps_max: u64,
    buffer: BytesMut,
    now_ms: u64,
    limits: ScanLimits,
}

impl PageBuilder {
    fn new(now_ms: u64, limits: ScanLimits) -> PageBuilder {
        let result = ScanResult::default();
        PageBuilder { result, bytes: 0, steps: 0, steps_max: SCAN_STEPS_MAX, buffer: BytesMut::new(), now_ms, limits }
    }

    fn fill(mut self, cursor: &mut dyn Cursor, at: Timestamp, reverse: bool) -> Result<ScanResult> {
        if reverse {
            fill_descending(cursor, at, &mut self)?
        } else {
            fill_ascending(cursor, at, &mut self)?
        }
        cursor.status()?;

        let count = self.result.count;
        let rows_max = self.limits.rows_max.max(1) as u64;
        assert!(count <= rows_max, "a page of a scan has {count} rows, but its limit is {rows_max}");
        Ok(self.result)
    }

    fn copy(&mut self, bytes: &[u8]) -> Bytes {
        if self.buffer.capacity() <= bytes.len() {
            return Bytes::copy_from_slice(bytes);
        }
        self.buffer.put_slice(bytes);
        self.buffer.split().freeze()
    }

    fn is_full(&self) -> bool {
        self.result.count >= self.limits.rows_max.max(1) as u64
            || (!self.result.rows.is_empty() && self.bytes >= self.limits.bytes_max)
            || self.steps >= self.steps_max
    }

    /// Adds the visible version of a key to the page, unless it is a deletion or has expired.
    fn add_visible(&mut self, encoded: &[u8], timestamp: Timestamp, stored: &[u8]) -> Result<()> {
        if self.limits.count_only {
            let now = Timestamp::from_millis(self.now_ms);
            let alive = lives_at(stored, now)
                .ok_or_else(|| Error::corruption(format!("the version {timestamp} of a key is malformed")))?;
            self.result.count += u64::from(alive);
            if alive {
                return Ok(());
            }
        }

        let version = Version::decode(timestamp, self.copy(stored))?;
        if version.lives_at(self.now_ms) {
            self.bytes += encoded.len() + stored.len();
            let key = self.copy(encoded);
            self.result.rows.push((key, version));
            self.result.count += 1;
        } else {
            self.result.ran_out_ms = self.result.ran_out_ms.max(version.expires_ms);
        }
        Ok(())
    }
}

fn fill_ascending(cursor: &mut dyn Cursor, at: Timestamp, page: &mut PageBuilder) -> Result<()> {
    // The last key whose visible version was found. Its older versions are skipped.
    let mut decided: Vec<u8> = Vec::new();
    let mut any_decided = false;
    let mut passed = 0;

    cursor.seek_first();
    while let Some((key, stored)) = cursor.entry() {
        page.steps += 1;
        let (encoded, timestamp) = split(key)?;
        if any_decided && decided == encoded {
            passed += 1;
            if passed < STEPS_BEFORE_SEEK {
                cursor.next();
            } else {
                let past = after_versions(encoded);
                cursor.seek(&past);
            }
            continue;
        }

        // A page ends only between two keys, and only after its first key. So every page makes progress.
        if page.is_full() {
            page.result.next = Some(Bytes::copy_from_slice(encoded));
            return Ok(());
        }

        if timestamp > at {
            // This version is too new. Seek to the newest one at or before `at`.
            let from = version::key(encoded, at);
            cursor.seek(&from);
            match cursor.entry() {
                Some((key, stored)) if split(key)?.0 == &from[..from.len() - 8] => {
                    let (encoded, timestamp) = split(key)?;
                    page.add_visible(encoded, timestamp, stored)?;
                }
                _ => {
                    page.steps += 1;
                    continue;
                }
            }
            decided.clear();
            decided.extend_from_slice(&from[..from.len() - 8]);
        } else {
            page.add_visible(encoded, timestamp, stored)?;
            decided.clear();
            decided.extend_from_slice(encoded);
        }

        any_decided = true;
        passed = 0;
        cursor.next();
    }
    Ok(())
}

fn fill_descending(cursor: &mut dyn Cursor, at: Timestamp, page: &mut PageBuilder) -> Result<()> {
    let mut current_key: Vec<u8> = Vec::new();
    let mut best: Vec<u8> = Vec::new();

    cursor.seek_last();
    loop {
        // Here the cursor is at the oldest version of the next key in descending order.
        let Some((key, _)) = cursor.entry() else { return Ok(()) };
        let (encoded, _) = split(key)?;
        if page.is_full() {
            page.result.next = Some(Bytes::copy_from_slice(&current_key));
            return Ok(());
        }
        current_key.clear();
        current_key.extend_from_slice(encoded);

        // Go from old to new, and keep the newest version at or before `at`.
        let mut found: Option<Timestamp> = None;
        let mut passed = 0;
        while let Some((key, stored)) = cursor.entry() {
            let (encoded, timestamp) = split(key)?;
            if encoded != current_key || timestamp > at {
                break;
            }
            page.steps += 1;
            passed += 1;
            if passed > STEPS_BEFORE_SEEK {
                let newest = version::key(&current_key, at);
                cursor.seek(&newest);
                if let Some((key, stored)) = cursor.entry() {
                    found = Some(split(key)?.1);
                    best.clear();
                    best.extend_from_slice(stored);
                }
                break;
            }
            found = Some(timestamp);
            best.clear();
            best.extend_from_slice(stored);
            cursor.previous();
        }
        if let Some(timestamp) = found {
            page.add_visible(&current_key, timestamp, &best)?;
        }

        // Go to the previous key: step over the remaining versions of this one, or seek if there are many.
        let mut passed = 0;
        while let Some((key, _)) = cursor.entry() {
            if split(key)?.0 != current_key {
                break;
            }
            page.steps += 1;
            passed += 1;
            if passed < STEPS_BEFORE_SEEK {
                cursor.previous();
            } else {
                cursor.seek_back(&current_key);
            }
        }
    }
}
