//! The next expiries of a shard's rows, within a limit on memory.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use bytes::Bytes;
use trivet_storage::budget::Evict;

/// Approximate memory of an entry beside its key, in bytes.
const ENTRY_BYTES: usize = 160;

/// The rows that expire first. If they do not fit, the latest are forgotten, and a scan has to find them again.
pub(super) struct Expiries {
    by_time: BTreeSet<(u64, Bytes)>,
    by_key: BTreeMap<Bytes, u64>,
    bytes: usize,
    bytes_max: usize,
    /// The earliest expiry that was forgotten since the last scan began.
    forgotten_ms: Option<u64>,
    /// The postponed rows have expired at the start of this range or later, and are due by its end.
    postponed_ms: Option<RangeInclusive<u64>>,
}

impl Expiries {
    /// An empty set that takes at most `bytes_max` bytes of memory.
    pub fn new(bytes_max: usize) -> Expiries {
        Expiries {
            by_time: BTreeSet::new(),
            by_key: BTreeMap::new(),
            bytes: 0,
            bytes_max,
            forgotten_ms: None,
            postponed_ms: None,
        }
    }

    /// Notes the newest version of a key: when it expires, or `None` if it is a deletion or never expires.
    pub fn note(&mut self, key: &[u8], expires_ms: Option<u64>) {
        if let Some((key, known_ms)) = self.by_key.remove_entry(key) {
            self.bytes -= ENTRY_BYTES + key.len();
            self.by_time.remove(&(known_ms, key));
        }
        let Some(expires_ms) = expires_ms else { return };

        // A copy, because the key may be a part of a large buffer.
        let key = Bytes::copy_from_slice(key);
        self.bytes += ENTRY_BYTES + key.len();
        self.by_key.insert(key.clone(), expires_ms);
        self.by_time.insert((expires_ms, key));
        self.evict_to(self.bytes_max);
    }

    /// The keys of up to `rows_max` rows that have expired.
    pub fn due(&self, now_ms: u64, rows_max: usize) -> Vec<Bytes> {
        let due = self.by_time.iter().take_while(|(expires_ms, _)| *expires_ms <= now_ms);
        due.take(rows_max).map(|(_, key)| key.clone()).collect()
    }

    /// Makes an expired row due again at a later time.
    pub fn postpone(&mut self, key: &[u8], due_ms: u64) {
        let latest_ms = self.postponed_ms.as_ref().map_or(due_ms, |known| due_ms.max(*known.end()));
        self.postponed_ms = Some(self.earliest_ms().unwrap_or_default()..=latest_ms);
        self.note(key, Some(due_ms));
    }

    /// No known row expires before this time.
    pub fn earliest_ms(&self) -> Option<u64> {
        let &(first_ms, _) = self.by_time.first()?;
        let postponed = self.postponed_ms.as_ref().filter(|postponed| postponed.contains(&first_ms));
        Some(postponed.map_or(first_ms, |postponed| *postponed.start()))
    }

    /// Whether a forgotten row may have expired. If so, the caller must note all rows again.
    pub fn begin_scan_if_needed(&mut self, now_ms: u64) -> bool {
        self.forgotten_ms.take_if(|forgotten_ms| *forgotten_ms <= now_ms).is_some()
    }
}

impl Evict for Expiries {
    fn memory(&self) -> usize {
        self.bytes
    }

    /// Keeps the first expiry, so that every scan leads to a deletion.
    fn evict_to(&mut self, bytes_max: usize) {
        while self.bytes > bytes_max
            && self.by_time.len() > 1
            && let Some((last_ms, key)) = self.by_time.pop_last()
        {
            self.bytes -= ENTRY_BYTES + key.len();
            self.by_key.remove(&key);
            self.forgotten_ms = Some(self.forgotten_ms.map_or(last_ms, |known_ms| known_ms.min(last_ms)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_expiry_is_found_on_time_although_few_fit_into_memory() {
        let mut expiries = Expiries::new(5 * (ENTRY_BYTES + 1));
        let mut stored: BTreeMap<u8, Option<u64>> = BTreeMap::new();
        let mut scans = 0;
        let mut deleted = 0;
        for now_ms in 0..2_000_u64 {
            let key = (now_ms * now_ms % 53) as u8;
            let expires_ms = (now_ms % 7 != 0).then_some(now_ms + 1 + now_ms * 31 % 40);
            stored.insert(key, expires_ms);
            expiries.note(&[key], expires_ms);
            if now_ms % 10 == 0 {
                expiries.evict_to(0);
                assert!(expiries.memory() <= ENTRY_BYTES + 1);
            }
            loop {
                for key in expiries.due(now_ms, usize::MAX) {
                    assert!(stored.remove(&key[0]).flatten().is_some_and(|expires_ms| expires_ms <= now_ms));
                    expiries.note(&key, None);
                    deleted += 1;
                }
                if !expiries.begin_scan_if_needed(now_ms) {
                    break;
                }
                scans += 1;
                stored.iter().for_each(|(key, expires_ms)| expiries.note(&[*key], *expires_ms));
            }
            assert!(stored.values().flatten().all(|expires_ms| *expires_ms > now_ms), "at {now_ms}");
            assert!(expiries.by_key.len() <= 5 && expiries.by_key.len() == expiries.by_time.len());
        }
        assert!(scans > 10 && deleted > 100, "{scans} scans, {deleted} deletions");
    }
}
