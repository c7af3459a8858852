//! Reads the values that keys had at two timestamps, in one pass over their versions.
//!
//! The caller must check afterwards that the history reaches back to the older timestamp.

use bytes::Bytes;
use trivet_base::keyspace::version;
use trivet_base::types::{RowPair, RowPairs, Timestamp};

use super::changes::{Interval, PageLimits, VISITED_BYTES_MAX};
use super::mvcc::{SCAN_STEPS_MAX, STEPS_BEFORE_SEEK, Version, after_versions, split};
use super::{Cursor, Family, Reader, Result};

/// Which rows [`page`] reads.
pub struct PairQuery<'a> {
    /// The old and the new timestamp.
    pub interval: Interval,
    /// Values that had expired by then count as absent.
    pub expired_ms: u64,
    /// Selects rows by their encoded key, and by whether they have a version in the interval.
    pub is_wanted: &'a dyn Fn(&[u8], bool) -> bool,
    /// The size of a page.
    pub limits: PageLimits,
}

/// Reads the first pairs of `[start, end)`. Reads the disk: call it where blocking is allowed.
pub fn page(reader: &dyn Reader, start: &[u8], end: &[u8], query: &PairQuery<'_>) -> Result<RowPairs> {
    let Interval { after, upto } = query.interval;
    let mut cursor = reader.cursor(Family::Data, start, end);
    let mut page = RowPairs::default();
    let mut key = Vec::new();
    let mut bytes = 0;
    let mut visited_keys = 0;
    let mut visited_bytes = 0;

    cursor.seek_first();
    while let Some((data_key, stored)) = cursor.entry() {
        split(data_key)?.0.clone_into(&mut key);

        // Skipped keys count too, so a range without wanted rows still ends its page.
        let is_full = page.rows.len() >= query.limits.changes_max || bytes >= query.limits.bytes_max;
        if is_full || visited_keys >= SCAN_STEPS_MAX || visited_bytes >= VISITED_BYTES_MAX {
            page.next = Some(key.into());
            break;
        }
        visited_keys += 1;
        visited_bytes += stored.len();

        // The versions of a key lie newest first, so the cursor meets the new snapshot before the old one.
        let newest = move_to(&mut *cursor, &key, Some(upto))?;
        if newest.is_some_and(|written| (query.is_wanted)(&key, written > after)) {
            let new = live_value(&*cursor, newest, query.expired_ms)?;
            let replaced = move_to(&mut *cursor, &key, Some(after))?;
            let old = if replaced == newest { new.clone() } else { live_value(&*cursor, replaced, query.expired_ms)? };
            if old.is_some() || new.is_some() {
                let pair = RowPair { key: Bytes::copy_from_slice(&key), old, new };
                bytes += pair.bytes();
                page.rows.push(pair);
            }
        }
        move_to(&mut *cursor, &key, None)?;
    }

    cursor.status()?;
    Ok(page)
}

/// Moves forward to the newest version of a key at or before `at`, and returns its timestamp. If there is none, or if
/// `at` is `None`, moves past the key.
fn move_to(cursor: &mut dyn Cursor, key: &[u8], at: Option<Timestamp>) -> Result<Option<Timestamp>> {
    let mut steps = 0;
    while let Some((data_key, _)) = cursor.entry() {
        let (encoded, timestamp) = split(data_key)?;
        if encoded != key {
            break;
        }
        if Some(timestamp) <= at {
            return Ok(Some(timestamp));
        }

        steps += 1;
        if steps < STEPS_BEFORE_SEEK {
            cursor.next();
        } else {
            cursor.seek(&at.map_or_else(|| after_versions(key), |at| version::key(key, at)));
        }
    }
    Ok(None)
}

fn live_value(cursor: &dyn Cursor, found: Option<Timestamp>, expired_ms: u64) -> Result<Option<Bytes>> {
    let Some((timestamp, (_, stored))) = found.zip(cursor.entry()) else { return Ok(None) };
    let version = Version::decode(timestamp, Bytes::copy_from_slice(stored))?;
    Ok(if version.lives_at(expired_ms) { version.value } else { None })
}
