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
//!
//! The scans of clients ([`IndexedScan`]) also skip dead keys by an index in memory (`live_keys`, `stretch`,
//! `skipping`), and find short pages in the row cache (`cached_page`). The state machine scans without both, so replicas
//! cannot diverge through them.

mod cached_page;
mod live_keys;
mod scans;
mod skipping;
mod stretch;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use trivet_base::keyspace::version;
use trivet_base::transient;
use trivet_base::types::{RequestId, Timestamp};

pub use self::cached_page::{CachedPage, PageLookup};
pub(crate) use self::live_keys::IndexThresholds;
pub use self::live_keys::LiveKeys;
pub(crate) use self::scans::scan_newest;
pub use self::scans::{IndexedScan, ScanLimits, ScanResult, scan, scan_ascending};
use self::stretch::Lifetime;
pub use self::stretch::{ScanPosition, ScanScope};
use super::{Cursor, Error, Family, Lookup, Reader, Result, Tier};

/// Versions of one key to step over before seeking past the rest. A step costs about a tenth of a seek.
pub(crate) const STEPS_BEFORE_SEEK: u32 = 8;

/// Maximum number of entries looked at in one page: about 10 ms of work, so that a scan over deleted keys does not
/// occupy its thread for longer.
pub const SCAN_STEPS_MAX: u64 = 16_384;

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

    /// Encodes the stored value, as a [`transient`] string. A deletion includes no origin.
    pub fn encode_from(&self, origin: Option<&Origin>) -> Bytes {
        let Some(value) = &self.value else { return Bytes::from_static(&[DELETION]) };

        let head_bytes = 1 + self.expires_ms.map_or(0, |_| EXPIRES_BYTES) + origin.map_or(0, |_| ORIGIN_BYTES);
        let carries = if origin.is_some() { ORIGIN } else { 0 };
        transient::build(head_bytes + value.len(), |bytes| {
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
        })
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

/// How long a stored value has a row. A malformed one counts as live, so that a scan decodes it and reports the error.
fn lifetime(stored: &[u8]) -> Lifetime {
    match stored {
        [DELETION] => Lifetime::Deleted,
        [EXPIRING | EXPIRING_ORIGIN, rest @ ..] => {
            rest.first_chunk().map_or(Lifetime::Unlimited, |expires| Lifetime::UntilMs(u64::from_be_bytes(*expires)))
        }
        _ => Lifetime::Unlimited,
    }
}

/// The expiry of a stored value, if it has one.
pub(super) fn expires_ms(stored: &[u8]) -> Option<u64> {
    match lifetime(stored) {
        Lifetime::UntilMs(expires_ms) => Some(expires_ms),
        Lifetime::Deleted | Lifetime::Unlimited => None,
    }
}

/// Splits a data key. A key without a timestamp is corrupt, because a table's range holds only versions.
pub(crate) fn split(key: &[u8]) -> Result<(&[u8], Timestamp)> {
    version::split(key).ok_or_else(|| Error::corruption("a key in family Data has no timestamp"))
}

/// The newest version of a key at or before `at`. It may be a deletion or an expired value.
pub fn newest(reader: &dyn Reader, encoded: &[u8], at: Timestamp, tier: Tier) -> Result<Lookup<Version>> {
    match reader.first_version(encoded, &version::transient_key(encoded, at), tier)? {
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

/// A key that sorts after all versions of `encoded` and before the next encoded key.
pub(crate) fn after_versions(encoded: &[u8]) -> Bytes {
    let mut key = BytesMut::with_capacity(encoded.len() + 9);
    key.put_slice(encoded);
    key.put_u64(u64::MAX);
    key.put_u8(0);
    key.freeze()
}

/// Moves a cursor from a version of `encoded` to the next key. Returns the number of older versions that it visits.
fn pass_versions(cursor: &mut dyn Cursor, encoded: &[u8]) -> Result<u64> {
    let mut passed = 0;
    cursor.next();
    while let Some((key, _)) = cursor.entry()
        && split(key)?.0 == encoded
    {
        passed += 1;
        if passed < STEPS_BEFORE_SEEK {
            cursor.next();
        } else {
            cursor.seek(&after_versions(encoded));
        }
    }
    Ok(passed.into())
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
