//! A short page in the row cache: the first rows of a range, such as the newest orders of one user.
//!
//! Invariant: the page has the newest version of every key from its start up to where it continues. Each of them is a
//! value without expiry. So the page answers any reader whose timestamp is at or after all of these versions. A write that
//! would break the invariant removes the page.

use bytes::{BufMut, Bytes};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::Timestamp;

use super::Version;
use super::scans::{ScanLimits, ScanResult};
use crate::budget::allocated;

/// Maximum size of the keys and values of a page. Each write of one of its rows copies all of them.
const PAGE_BYTES_MAX: usize = 32 << 10;
/// A scan with a lower limit of bytes could end before the page does.
const SCAN_BYTES_MIN: usize = 2 * PAGE_BYTES_MAX;
/// A page is removed after this many writes without a read.
const UNREAD_WRITES_MAX: u32 = 16;
/// The memory of a page besides its keys and rows.
const FIXED_BYTES: usize = size_of::<CachedPage>() + 192;

/// What the row cache knew of a range when a scan began.
#[derive(Debug)]
#[non_exhaustive]
pub enum PageLookup {
    /// The result of the scan.
    Hit(ScanResult),
    /// The cache cannot answer, and the range's write counter had this value.
    Miss(u64),
}

/// The first rows of a range of encoded keys.
#[derive(Debug)]
pub struct CachedPage {
    start: Box<[u8]>,
    end: Box<[u8]>,
    /// Where the range continues. `None` if the page has all of its rows.
    next: Option<Bytes>,
    /// The key and the value of each row. In one buffer, they cost a reader few misses of the processor's cache.
    bytes: Bytes,
    rows: Vec<RowPlace>,
    /// Maximum number of rows. If a write adds one more, the last row is dropped.
    rows_max: usize,
    unread_writes: u32,
}

/// The sizes of a row in the buffer of its page, and its version.
#[derive(Clone, Copy, Debug)]
struct RowPlace {
    key_bytes: usize,
    value_bytes: usize,
    timestamp: Timestamp,
}

impl RowPlace {
    fn bytes(&self) -> usize {
        self.key_bytes + self.value_bytes
    }
}

impl CachedPage {
    /// Copies the result of an ascending scan that has met only newest versions, and no dead key. `None` if the rows are
    /// too large, or if one expires.
    pub(super) fn of((start, end): (&[u8], &[u8]), result: &ScanResult, rows_max: usize) -> Option<CachedPage> {
        let mut rows = Vec::with_capacity(result.rows.len());
        for (key, version) in &result.rows {
            let value = version.value.as_ref().filter(|_| version.expires_ms.is_none())?;
            rows.push(RowPlace { key_bytes: key.len(), value_bytes: value.len(), timestamp: version.timestamp });
        }

        let length: usize = rows.iter().map(RowPlace::bytes).sum();
        if length > PAGE_BYTES_MAX {
            return None;
        }
        let mut bytes = Vec::with_capacity(length);
        for (key, version) in &result.rows {
            bytes.put_slice(key);
            bytes.put_slice(version.value.as_deref()?);
        }

        let next = result.next.as_deref().map(Bytes::copy_from_slice);
        Some(CachedPage {
            start: start.into(),
            end: end.into(),
            next,
            bytes: bytes.into(),
            rows,
            rows_max,
            unread_writes: 0,
        })
    }

    /// The range that the page begins.
    pub(crate) fn range(&self) -> (&[u8], &[u8]) {
        (&self.start, &self.end)
    }

    /// The memory in use, in bytes.
    pub(crate) fn memory(&self) -> usize {
        let bounds = self.start.len() + self.end.len() + self.next.as_ref().map_or(0, Bytes::len);
        FIXED_BYTES + bounds + allocated(self.bytes.len()) + allocated(self.rows.capacity() * size_of::<RowPlace>())
    }

    /// The result of an ascending scan of the range at a timestamp. `None` if the page cannot tell.
    pub(crate) fn read(&mut self, at: Timestamp, limits: ScanLimits) -> Option<ScanResult> {
        let count = limits.rows_max.min(self.rows.len());
        let has_enough_rows = count == limits.rows_max || self.next.is_none();
        let is_visible = self.rows[..count].iter().all(|row| row.timestamp <= at) || planted::is(Bug::CachedPageTooNew);
        if !has_enough_rows || !is_visible || limits.bytes_max < SCAN_BYTES_MIN {
            return None;
        }
        self.unread_writes = 0;

        let mut rest = self.bytes.clone();
        let mut rows = Vec::with_capacity(count);
        for &RowPlace { key_bytes, value_bytes, timestamp } in &self.rows[..count] {
            let key = rest.split_to(key_bytes);
            rows.push((key, Version { timestamp, value: Some(rest.split_to(value_bytes)), expires_ms: None }));
        }

        let next = self.rows.get(count).map(|row| rest.slice(..row.key_bytes)).or_else(|| self.next.clone());
        Some(ScanResult { rows, count: count as u64, next, ran_out_ms: None })
    }

    /// Whether a version of this encoded key concerns the page.
    pub(crate) fn covers(&self, encoded: &[u8]) -> bool {
        *self.start <= *encoded && encoded < self.next.as_deref().unwrap_or(&self.end)
    }

    /// Adds a stored version of a key that the page covers. Returns false if the page must be removed instead.
    pub(crate) fn write(&mut self, encoded: &[u8], timestamp: Timestamp, stored: &Bytes) -> bool {
        let Ok(Version { value: Some(value), expires_ms: None, .. }) = Version::decode(timestamp, stored.clone())
        else {
            return planted::is(Bug::CachedPageKeepsDeletedRow);
        };
        self.unread_writes += 1;
        if self.unread_writes > UNREAD_WRITES_MAX || value.len() > PAGE_BYTES_MAX {
            return false;
        }

        // A batch has the versions of one key in descending order of time.
        let (place, offset) = self.place_of(encoded);
        let replaced = self.rows.get(place).copied().filter(|row| self.bytes[offset..][..row.key_bytes] == *encoded);
        let written = RowPlace { key_bytes: encoded.len(), value_bytes: value.len(), timestamp };
        match replaced {
            Some(row) if row.timestamp > timestamp => return true,
            Some(_) => self.rows[place] = written,
            None => self.rows.insert(place, written),
        }

        // The page then continues at the row that no longer fits.
        let mut later = &self.bytes[offset + replaced.map_or(0, |row| row.bytes())..];
        if self.rows.len() > self.rows_max {
            let last = self.rows.pop().expect("the page has more rows than its limit");
            if place == self.rows.len() {
                self.next = Some(Bytes::copy_from_slice(encoded));
                return true;
            }

            let (kept, dropped) = later.split_at(later.len() - last.bytes());
            self.next = Some(Bytes::copy_from_slice(&dropped[..last.key_bytes]));
            later = kept;
        }

        self.bytes = [&self.bytes[..offset], encoded, &value, later].concat().into();
        self.bytes.len() <= PAGE_BYTES_MAX
    }

    /// The number of the first row at or after a key, and where it begins in the buffer.
    fn place_of(&self, encoded: &[u8]) -> (usize, usize) {
        let mut offset = 0;
        for (place, row) in self.rows.iter().enumerate() {
            if self.bytes[offset..][..row.key_bytes] >= *encoded {
                return (place, offset);
            }
            offset += row.bytes();
        }
        (self.rows.len(), offset)
    }
}
