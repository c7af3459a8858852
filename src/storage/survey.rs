//! Measures how many of the stored bytes of a range are no longer needed, and when more of them expire.

use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::types::Timestamp;

use super::{Family, Reader, Result, mvcc};

/// Sizes found in a part of a range.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Survey {
    /// Bytes of all keys and values.
    pub bytes: u64,
    /// Bytes of the versions that no read at or after the horizon can see: replaced, deleted or expired.
    pub garbage_bytes: u64,
    /// The encoded key at which to continue. `None` at the end of the range.
    pub next: Option<Bytes>,
}

/// The time from the horizon to an expiry is rounded up to this many significant bits, which adds at most 3 %. So
/// [`ExpiringBytes`] has fewer than 2,048 entries.
const EXPIRY_BITS: u32 = 6;

/// The bytes of the values that are live at a horizon and expire later, by their rounded expiry.
#[derive(Debug, Default)]
pub struct ExpiringBytes(BTreeMap<u64, u64>);

impl ExpiringBytes {
    fn add(&mut self, horizon: Timestamp, expires_ms: u64, bytes: u64) {
        let left_ms = expires_ms.saturating_sub(horizon.millis());
        let low_bits = u64::MAX.checked_shr(left_ms.leading_zeros() + EXPIRY_BITS).unwrap_or(0);
        *self.0.entry(horizon.millis().saturating_add(left_ms | low_bits)).or_default() += bytes;
    }

    /// A time by which this many bytes have expired, in milliseconds since 1970. `None` if fewer ever expire.
    pub fn reached_ms(&self, bytes: u64) -> Option<u64> {
        let mut expired: u64 = 0;
        for (&at_ms, &more) in &self.0 {
            expired += more;
            if expired >= bytes {
                return Some(at_ms);
            }
        }
        None
    }
}

impl Survey {
    /// Measures the versions of `[start, end)`. Stops after about `versions_max` versions, but never between two
    /// versions of a key. Reads the disk.
    pub fn of(
        reader: &dyn Reader,
        start: &[u8],
        end: &[u8],
        horizon: Timestamp,
        versions_max: usize,
    ) -> Result<Survey> {
        Survey::with_expiring(reader, start, end, horizon, versions_max, &mut ExpiringBytes::default())
    }

    /// Like [`Survey::of`], and adds the values that expire after the horizon to `expiring`.
    #[doc(hidden)]
    pub fn with_expiring(
        reader: &dyn Reader,
        start: &[u8],
        end: &[u8],
        horizon: Timestamp,
        versions_max: usize,
        expiring: &mut ExpiringBytes,
    ) -> Result<Survey> {
        let mut survey = Survey::default();
        let mut seen = 0;
        // The current key, and whether its newest version at or before the horizon has been seen.
        let mut current_key: Option<Vec<u8>> = None;
        let mut settled = false;

        let mut cursor = reader.bulk_cursor(Family::Data, start, end);
        cursor.seek_first();
        while let Some((key, stored)) = cursor.entry() {
            let (encoded, timestamp) = mvcc::split(key)?;
            if current_key.as_deref() != Some(encoded) {
                if seen >= versions_max {
                    survey.next = Some(Bytes::copy_from_slice(encoded));
                    break;
                }
                current_key = Some(encoded.to_vec());
                settled = false;
            }

            let bytes = (key.len() + stored.len()) as u64;
            survey.bytes += bytes;
            if timestamp <= horizon {
                if settled || mvcc::lives_at(stored, horizon) == Some(false) {
                    survey.garbage_bytes += bytes;
                } else if let Some(expires_ms) = mvcc::expires_ms(stored) {
                    expiring.add(horizon, expires_ms, bytes);
                }
                settled = true;
            }

            seen += 1;
            cursor.next();
        }

        cursor.status()?;
        Ok(survey)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use trivet_base::keyspace::version;

    use super::super::mvcc::Version;
    use super::super::{Batch, Engine, Memory};
    use super::*;

    fn put(engine: &Arc<Memory>, key: u8, at: u64, value: Option<&'static str>, expires_ms: Option<u64>) {
        let timestamp = Timestamp::from_millis(at);
        let version = Version { timestamp, value: value.map(Into::into), expires_ms };
        let mut batch = Batch::new();
        batch.put(Family::Data, version::key(&[7, key], timestamp), version.encode());
        engine.write(batch).unwrap();
    }

    fn survey(engine: &Arc<Memory>, horizon: u64, versions_max: usize) -> Survey {
        let mut whole = Survey::default();
        let mut start = Bytes::from_static(&[7]);
        loop {
            let part = Survey::of(&**engine, &start, &[8], Timestamp::from_millis(horizon), versions_max).unwrap();
            whole.bytes += part.bytes;
            whole.garbage_bytes += part.garbage_bytes;
            match part.next {
                Some(next) => start = next,
                None => return whole,
            }
        }
    }

    #[test]
    fn versions_that_no_read_can_see_count_as_garbage() {
        let engine = Memory::new().unwrap();
        put(&engine, 1, 10, Some("old"), None);
        put(&engine, 1, 20, Some("new"), None);
        put(&engine, 2, 10, Some("was"), None);
        put(&engine, 2, 20, None, None);
        put(&engine, 3, 10, Some("ran out"), Some(15));
        put(&engine, 4, 10, Some("stays"), Some(90));
        let none = survey(&engine, 5, usize::MAX);
        assert_eq!(none.garbage_bytes, 0, "everything is after the horizon");
        let some = survey(&engine, 15, usize::MAX);
        let of = |value: &str, flags: usize| (2 + 8 + flags + value.len()) as u64;
        assert_eq!(some.garbage_bytes, of("ran out", 9));
        let most = survey(&engine, 25, usize::MAX);
        assert_eq!(most.garbage_bytes, of("old", 1) + of("was", 1) + of("", 1) + of("ran out", 9));
        assert_eq!(most.bytes, none.bytes);
    }

    #[test]
    fn only_live_values_count_as_expiring_and_never_too_early() {
        let engine = Memory::new().unwrap();
        put(&engine, 1, 10, Some("v"), Some(30));
        put(&engine, 1, 11, Some("v"), None);
        for (key, expires_ms) in [(2, 15), (3, 50), (4, 1_020), (5, u64::MAX)] {
            put(&engine, key, 10, Some("v"), Some(expires_ms));
        }

        let mut expiring = ExpiringBytes::default();
        Survey::with_expiring(&*engine, &[7], &[8], Timestamp::from_millis(20), usize::MAX, &mut expiring).unwrap();
        let row_bytes: u64 = 2 + 8 + 9 + 1;
        let reached = [1_u64, 2, 3, 4].map(|rows| expiring.reached_ms(rows * row_bytes));
        assert_eq!(reached, [Some(50), Some(1_027), Some(u64::MAX), None]);
    }

    #[test]
    fn sizes_measured_in_parts_add_up_to_the_size_of_the_whole_range() {
        let engine = Memory::new().unwrap();
        for key in 0..20 {
            for at in 1..6 {
                put(&engine, key, at, (key + at as u8).is_multiple_of(3).then_some("v"), None);
            }
        }
        for horizon in [0, 3, 9] {
            let whole = survey(&engine, horizon, usize::MAX);
            for versions_max in [1, 3, 5, 7, 50] {
                assert_eq!(survey(&engine, horizon, versions_max), whole, "{versions_max} at {horizon}");
            }
        }
    }
}
