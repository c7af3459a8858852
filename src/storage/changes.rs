//! Finds the changes since a position. There is no separate change log, so the changes are read from the stored
//! versions.
//!
//! A *step* returns the versions of a key range whose timestamps lie in an interval `(after, upto]`. It reads the range
//! from its end to its start, so it returns the keys in descending order. The versions of one key are stored newest
//! first, so the step returns them oldest first. A page may end after any version, and the next page continues right
//! there. The next step covers a later interval. A change includes the version that it replaced, if the caller requests
//! this and the history still has that version.
//!
//! Cost: a step visits every key of the range, changed or not, like a count in descending order. It seeks only to skip
//! a long history, because a seek reads a block of every file. This is meant for consumers that have just started or
//! lag. Consumers that keep up get their changes from the tail of the shard (`shard`).
//!
//! This module does not check whether the history reaches back to `after`. Versions before the horizon may be trimmed,
//! so the caller must check the horizon after reading a page, as for any read in the past.

use bytes::Bytes;
use trivet_base::keyspace::version;
use trivet_base::types::Timestamp;

use super::mvcc::{self, SCAN_STEPS_MAX, STEPS_BEFORE_SEEK, Version};
use super::{Family, Lookup, Reader, Result, Tier};

/// A page ends after it has visited this many bytes, so that it ends soon also among large values.
pub(crate) const VISITED_BYTES_MAX: usize = 16 << 20;

/// A change: one version of a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangedVersion {
    /// The encoded key.
    pub key: Bytes,
    /// The version written. A deletion is a version without a value.
    pub version: Version,
    /// The version that `version` replaced. `None` if there was no such version, if it was trimmed, or if the caller
    /// did not request it.
    pub replaced: Option<Version>,
}

impl ChangedVersion {
    /// Size of the key and both values in bytes.
    pub fn bytes(&self) -> usize {
        let size = |version: &Version| version.value.as_ref().map_or(0, Bytes::len);
        self.key.len() + size(&self.version) + self.replaced.as_ref().map_or(0, size)
    }
}

/// The interval of timestamps from which changes are requested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Interval {
    /// Exclusive start: the caller already knows the versions up to this timestamp.
    pub after: Timestamp,
    /// Inclusive end.
    pub upto: Timestamp,
}

/// Limits of a page. The change that reaches a limit is still part of the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PageLimits {
    /// Number of changes after which the page ends.
    pub changes_max: usize,
    /// Bytes of keys and values after which the page ends.
    pub bytes_max: usize,
}

/// A page of the changes in an interval.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Page {
    /// The changes by descending key. Those of one key are oldest first.
    pub changes: Vec<ChangedVersion>,
    /// Exclusive end of the range for the next page. It can lie between two versions of a key. `None` if the interval
    /// has no more changes.
    pub next: Option<Bytes>,
}

/// Reads one page of the changes of `[start, before)` within an interval. With `with_replaced`, each change includes
/// the version that it replaced. Reads the disk: call it where blocking is allowed.
pub fn page(
    reader: &dyn Reader,
    (start, before): (&[u8], &[u8]),
    interval: Interval,
    with_replaced: bool,
    limits: PageLimits,
) -> Result<Page> {
    // No encoded key is a prefix of another. So this range contains all versions of the encoded keys in it, and nothing
    // else.
    let mut cursor = reader.cursor(Family::Data, start, before);
    let mut page = Page::default();
    let mut bytes = 0;
    let mut steps = 0;
    let mut visited_bytes = 0;
    // The last key of which a version was skipped, and the number of its skipped versions.
    let mut skipping = Vec::new();
    let mut skipped = 0;

    cursor.seek_last();
    while let Some((data_key, stored)) = cursor.entry() {
        let (encoded, timestamp) = mvcc::split(data_key)?;
        steps += 1;
        visited_bytes += stored.len();

        let is_outside = timestamp <= interval.after || timestamp > interval.upto;
        if is_outside && skipping != encoded {
            encoded.clone_into(&mut skipping);
            skipped = 0;
        }
        if is_outside && skipped < STEPS_BEFORE_SEEK {
            skipped += 1;
            cursor.previous();
        } else if timestamp <= interval.after {
            // This version is too old. Go to the oldest version of its key inside the interval, or to the previous key
            // if there is none.
            let from = version::key(encoded, interval.after.next());
            cursor.seek_back(&from);
        } else if timestamp > interval.upto {
            // This version is too new, and the remaining versions of its key are even newer. Go to the previous key.
            let first = version::lower(encoded);
            cursor.seek_back(&first);
            if cursor.entry().is_some_and(|(key, _)| key == &first[..]) {
                cursor.previous();
            }
        } else {
            let version = Version::decode(timestamp, Bytes::copy_from_slice(stored))?;
            let change = next_change(reader, &page, encoded, version, with_replaced)?;
            bytes += change.bytes();
            page.changes.push(change);

            if page.changes.len() >= limits.changes_max || bytes >= limits.bytes_max {
                page.next = Some(Bytes::copy_from_slice(data_key));
                break;
            }
            cursor.previous();
        }

        if (steps >= SCAN_STEPS_MAX || visited_bytes >= VISITED_BYTES_MAX)
            && let Some((data_key, _)) = cursor.entry()
        {
            // The next page ends before `next`. It must include the entry at the cursor, so append a zero byte to that
            // entry's key.
            let mut next = data_key.to_vec();
            next.push(0);
            page.next = Some(Bytes::from(next));
            break;
        }
    }

    cursor.status()?;
    let count = page.changes.len();
    let changes_max = limits.changes_max.max(1);
    assert!(count <= changes_max, "a page has {count} changes, but its limit is {changes_max}");
    Ok(page)
}

/// The change that follows those of `page`.
fn next_change(
    reader: &dyn Reader,
    page: &Page,
    encoded: &[u8],
    version: Version,
    with_replaced: bool,
) -> Result<ChangedVersion> {
    // The versions of a key come oldest first, so only the first one in a page needs a read for the replaced version.
    let previous = page.changes.last().filter(|last| last.key == encoded);
    let key = previous.map_or_else(|| Bytes::copy_from_slice(encoded), |previous| previous.key.clone());
    let replaced = match previous {
        _ if !with_replaced => None,
        Some(previous) => Some(previous.version.clone()),
        None => replaced_by(reader, &key, version.timestamp)?,
    };
    Ok(ChangedVersion { key, version, replaced })
}

/// The version of `key` that the version at `timestamp` replaced. `None` if there was no such version, or if it was
/// trimmed.
pub fn replaced_by(reader: &dyn Reader, key: &Bytes, timestamp: Timestamp) -> Result<Option<Version>> {
    match mvcc::newest(reader, key, timestamp.previous(), Tier::Disk)? {
        Lookup::Found(version) => Ok(Some(version)),
        Lookup::Missing | Lookup::NeedsDisk => Ok(None),
    }
}
