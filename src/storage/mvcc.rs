//! Reads versions: the newest one at a timestamp, a page of live rows, or a key's history.
//!
//! All functions take encoded keys and work on any [`Reader`]. A version is stored as
//!
//! ```text
//! data key  = encoded key ‖ !timestamp (u64 BE)           newest first
//! value     = 0 ‖ the value                                a value without expiry
//!           | 1                                            a deletion
//!           | 2 ‖ expires_ms (u64 BE) ‖ the value          a value readable before that millisecond since 1970
//!           | 4 ‖ origin ‖ the value                       as 0, with the request that wrote it
//!           | 6 ‖ expires_ms (u64 BE) ‖ origin ‖ the value as 2, with the request that wrote it
//! origin    = client (u64 BE) ‖ sequence (u64 BE) ‖ issued_ms (u64 BE) ‖ fingerprint (u32 BE)
//! ```
//!
//! Cost: `newest` is one prefix-bounded seek. `scan` steps over a few versions of a key and then seeks, so a key with a
//! long history costs no more than one with a short history. A page visits at most [`SCAN_STEPS_MAX`] entries. So a
//! page over many deleted keys ends early, and returns a position at which to continue.

use bytes::{Buf, BufMut, Bytes, BytesMut};
use trivet_base::keyspace::version;
use trivet_base::types::{RequestId, Timestamp};

use super::{Cursor, Error, Family, Lookup, Reader, Result, Tier};

/// Versions of one key to step over before seeking past the rest. A step costs about a tenth of a seek.
pub(crate) const STEPS_BEFORE_SEEK: u32 = 8;

/// Maximum number of entries looked at in one page: about 10 ms of work, so that a scan over deleted keys does not
/// occupy its thread for longer.
pub const SCAN_STEPS_MAX: u64 = 16_384;

/// Maximum number of rows, entries and bytes of a page that is read on the caller's thread.
const CACHED_ROWS_MAX: usize = 128;
const CACHED_STEPS_MAX: u64 = 512;
const CACHED_BYTES_MAX: usize = 128 << 10;
/// The rows of such a page share one allocation of this size, as far as they fit.
const CACHED_BUFFER_BYTES: usize = 16 << 10;

const VALUE: u8 = 0;
const DELETION: u8 = 1;
const EXPIRING: u8 = 2;
/// Added to `VALUE` or `EXPIRING` if the stored value includes its origin.
const ORIGIN: u8 = 4;
const EXPIRING_ORIGIN: u8 = EXPIRING + ORIGIN;
const ORIGIN_BYTES: usize = 28;
const EXPIRES_BYTES: usize = 8;

/// The request that wrote a version. It is stored with the version, which thus also records the request's outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Origin {
    /// The id by which a repeat of the request finds this version.
    pub request: RequestId,
    /// Fingerprint of the request's contents.
    pub fingerprint: u32,
}

impl Origin {
    /// The origin in a stored value, if it carries one.
    pub fn of(stored: &[u8]) -> Option<Origin> {
        let (&kind, rest) = stored.split_first()?;
        let mut rest = match kind.checked_sub(ORIGIN)? {
            VALUE => rest,
            EXPIRING => rest.get(EXPIRES_BYTES..)?,
            _ => return None,
        };

        (rest.len() >= ORIGIN_BYTES).then(|| Origin {
            request: RequestId { client: rest.get_u64(), sequence: rest.get_u64(), issued_ms: rest.get_u64() },
            fingerprint: rest.get_u32(),
        })
    }
}

/// One version of a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Version {
    /// Time of the write; it also identifies the version.
    pub timestamp: Timestamp,
    /// The value; `None` for a deletion.
    pub value: Option<Bytes>,
    /// Expiry in milliseconds since 1970. From then on the value counts as deleted.
    pub expires_ms: Option<u64>,
}

impl Version {
    /// Whether a reader at `now_ms` sees a value: the version is neither a deletion nor expired.
    pub fn lives_at(&self, now_ms: u64) -> bool {
        self.value.is_some() && self.expires_ms.is_none_or(|expires| expires > now_ms)
    }

    /// Encodes the stored value, without an origin.
    pub fn encode(&self) -> Bytes {
        self.encode_from(None)
    }

    /// Encodes the stored value. A deletion includes no origin.
    pub fn encode_from(&self, origin: Option<&Origin>) -> Bytes {
        let Some(value) = &self.value else { return Bytes::from_static(&[DELETION]) };

        let mut bytes = BytesMut::with_capacity(1 + EXPIRES_BYTES + ORIGIN_BYTES + value.len());
        let carries = if origin.is_some() { ORIGIN } else { 0 };
        match self.expires_ms {
            None => bytes.put_u8(VALUE + carries),
            Some(expires) => {
                bytes.put_u8(EXPIRING + carries);
                bytes.put_u64(expires);
            }
        }

        if let Some(origin) = origin {
            bytes.put_u64(origin.request.client);
            bytes.put_u64(origin.request.sequence);
            bytes.put_u64(origin.request.issued_ms);
            bytes.put_u32(origin.fingerprint);
        }
        bytes.put_slice(value);
        bytes.freeze()
    }

    /// Decodes a stored value.
    pub fn decode(timestamp: Timestamp, mut stored: Bytes) -> Result<Version> {
        let malformed = || Error::corruption(format!("the version {timestamp} of a key is malformed"));
        let kind = stored.try_get_u8().map_err(|_| malformed())?;
        let expires_ms = match kind {
            VALUE | ORIGIN => None,
            EXPIRING | EXPIRING_ORIGIN => Some(stored.try_get_u64().map_err(|_| malformed())?),
            DELETION if stored.is_empty() => return Ok(Version { timestamp, value: None, expires_ms: None }),
            _ => return Err(malformed()),
        };

        if kind >= ORIGIN {
            if stored.len() < ORIGIN_BYTES {
                return Err(malformed());
            }
            stored.advance(ORIGIN_BYTES);
        }
        Ok(Version { timestamp, value: Some(stored), expires_ms })
    }
}

/// Whether a stored value is neither a deletion nor expired at `horizon`. `None` if it cannot be decoded.
pub(super) fn lives_at(stored: &[u8], horizon: Timestamp) -> Option<bool> {
    match stored.split_first()? {
        (&(VALUE | ORIGIN), _) => Some(true),
        (&DELETION, []) => Some(false),
        (&(EXPIRING | EXPIRING_ORIGIN), rest) => Some(u64::from_be_bytes(*rest.first_chunk::<8>()?) > horizon.millis()),
        _ => None,
    }
}

/// Splits a data key. A key without a timestamp is corrupt, because a table's range holds only versions.
pub(crate) fn split(key: &[u8]) -> Result<(&[u8], Timestamp)> {
    version::split(key).ok_or_else(|| Error::corruption("a key in family Data has no timestamp"))
}

/// The newest version of a key at or before `at`. It may be a deletion or an expired value.
pub fn newest(reader: &dyn Reader, encoded: &[u8], at: Timestamp, tier: Tier) -> Result<Lookup<Version>> {
    match reader.first_version(encoded, &version::key(encoded, at), tier)? {
        Lookup::Found((key, stored)) => {
            let (_, timestamp) = split(&key)?;
            Version::decode(timestamp, stored).map(Lookup::Found)
        }
        Lookup::Missing => Ok(Lookup::Missing),
        Lookup::NeedsDisk => Ok(Lookup::NeedsDisk),
    }
}

/// Decodes the result of [`Reader::first_version`] with [`Tier::Disk`].
pub(super) fn from_disk(lookup: Lookup<(Bytes, Bytes)>) -> Result<Option<Version>> {
    match lookup {
        Lookup::Found((key, stored)) => Version::decode(split(&key)?.1, stored).map(Some),
        Lookup::Missing => Ok(None),
        Lookup::NeedsDisk => Err(Error::Io("a read from the disk ended without an answer; try again".into())),
    }
}

/// Finds the version of a key that this request wrote between `from` and `to` (inclusive). Returns its timestamp and
/// its origin. Every version of the interval is read, so keep the interval short. Reads the disk.
pub fn written_by(
    reader: &dyn Reader,
    encoded: &[u8],
    request: &RequestId,
    from: Timestamp,
    to: Timestamp,
) -> Result<Option<(Timestamp, Origin)>> {
    let mut end = version::key(encoded, from).to_vec();
    end.push(0);
    let mut cursor = reader.cursor(Family::Data, &version::key(encoded, to), &end);

    cursor.seek_first();
    while let Some((key, stored)) = cursor.entry() {
        if let Some(origin) = Origin::of(stored)
            && origin.request == *request
        {
            return Ok(Some((split(key)?.1, origin)));
        }
        cursor.next();
    }

    cursor.status()?;
    Ok(None)
}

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
    Page::new(now_ms, limits).fill(&mut *reader.cursor(Family::Data, start, end), at, reverse)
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
    let mut page = Page { steps_max: CACHED_STEPS_MAX, buffer, ..Page::new(now_ms, limits) };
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

struct Page {
    result: ScanResult,
    bytes: usize,
    steps: u64,
    steps_max: u64,
    buffer: BytesMut,
    now_ms: u64,
    limits: ScanLimits,
}

impl Page {
    fn new(now_ms: u64, limits: ScanLimits) -> Page {
        let result = ScanResult::default();
        Page { result, bytes: 0, steps: 0, steps_max: SCAN_STEPS_MAX, buffer: BytesMut::new(), now_ms, limits }
    }

    fn fill(mut self, cursor: &mut dyn Cursor, at: Timestamp, reverse: bool) -> Result<ScanResult> {
        if reverse {
            descend(cursor, at, &mut self)?
        } else {
            ascend(cursor, at, &mut self)?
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
    fn take(&mut self, encoded: &[u8], timestamp: Timestamp, stored: &[u8]) -> Result<()> {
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

fn ascend(cursor: &mut dyn Cursor, at: Timestamp, page: &mut Page) -> Result<()> {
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
                    page.take(encoded, timestamp, stored)?;
                }
                _ => {
                    page.steps += 1;
                    continue;
                }
            }
            decided.clear();
            decided.extend_from_slice(&from[..from.len() - 8]);
        } else {
            page.take(encoded, timestamp, stored)?;
            decided.clear();
            decided.extend_from_slice(encoded);
        }

        any_decided = true;
        passed = 0;
        cursor.next();
    }
    Ok(())
}

fn descend(cursor: &mut dyn Cursor, at: Timestamp, page: &mut Page) -> Result<()> {
    let mut key_in_hand: Vec<u8> = Vec::new();
    let mut best: Vec<u8> = Vec::new();

    cursor.seek_last();
    loop {
        // Here the cursor is at the oldest version of the next key in descending order.
        let Some((key, _)) = cursor.entry() else { return Ok(()) };
        let (encoded, _) = split(key)?;
        if page.is_full() {
            page.result.next = Some(Bytes::copy_from_slice(&key_in_hand));
            return Ok(());
        }
        key_in_hand.clear();
        key_in_hand.extend_from_slice(encoded);

        // Go from old to new, and keep the newest version at or before `at`.
        let mut found: Option<Timestamp> = None;
        let mut passed = 0;
        while let Some((key, stored)) = cursor.entry() {
            let (encoded, timestamp) = split(key)?;
            if encoded != key_in_hand || timestamp > at {
                break;
            }
            page.steps += 1;
            passed += 1;
            if passed > STEPS_BEFORE_SEEK {
                let newest = version::key(&key_in_hand, at);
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
            page.take(&key_in_hand, timestamp, &best)?;
        }

        // Go to the previous key: step over the remaining versions of this one, or seek if there are many.
        let mut passed = 0;
        while let Some((key, _)) = cursor.entry() {
            if split(key)?.0 != key_in_hand {
                break;
            }
            page.steps += 1;
            passed += 1;
            if passed < STEPS_BEFORE_SEEK {
                cursor.previous();
            } else {
                cursor.seek_back(&key_in_hand);
            }
        }
    }
}

/// A key that sorts after all versions of `encoded` and before the next encoded key.
pub(crate) fn after_versions(encoded: &[u8]) -> Bytes {
    let mut key = BytesMut::with_capacity(encoded.len() + 9);
    key.put_slice(encoded);
    key.put_u64(u64::MAX);
    key.put_u8(0);
    key.freeze()
}

/// Versions of a key older than `before` (`Timestamp::MAX` for all), newest first, deletions included. The list ends
/// after `rows_max` versions, or when their values reach `bytes_max` bytes. Reads the disk.
pub fn history(
    reader: &dyn Reader,
    encoded: &[u8],
    before: Timestamp,
    rows_max: usize,
    bytes_max: usize,
) -> Result<Vec<Version>> {
    if before == Timestamp::ZERO {
        return Ok(Vec::new());
    }

    let mut cursor = reader.cursor(Family::Data, &version::key(encoded, before.previous()), &after_versions(encoded));
    let mut versions = Vec::new();
    let mut bytes = 0;

    cursor.seek_first();
    while versions.len() < rows_max
        && bytes < bytes_max
        && let Some((key, stored)) = cursor.entry()
    {
        let (_, timestamp) = split(key)?;
        let version = Version::decode(timestamp, Bytes::copy_from_slice(stored))?;
        bytes += version.value.as_ref().map_or(0, Bytes::len);
        versions.push(version);
        cursor.next();
    }

    cursor.status()?;
    Ok(versions)
}
