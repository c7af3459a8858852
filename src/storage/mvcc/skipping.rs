//! How one page uses the index of live keys, and adds its own range to it.
//!
//! A page asks the index only after it has met a dead key. So a scan of live rows takes no lock.

use super::live_keys::{IndexAdvice, LiveKeys};
use super::stretch::{NewestVersion, ScanPosition, SkippedKeys, Stretch};
use super::{lifetime, pass_versions, split};
use crate::{Cursor, Result};

/// Maximum number of separate ranges that one page adds to the index.
const CLAIMS_MAX: usize = 8;
/// The last bytes of every encoded key.
const KEY_END: [u8; 2] = [0, 1];
/// The length of the shortest encoded key: a table's id and [`KEY_END`].
const KEY_BYTES_MIN: usize = 6;

/// Skips the dead keys of one page.
pub(super) struct Skipper<'a> {
    index: &'a LiveKeys,
    position: ScanPosition,
    start: &'a [u8],
    end: &'a [u8],
    reverse: bool,
    /// The last advice.
    advice: IndexAdvice,
    is_after_dead_key: bool,
    target: Vec<u8>,
    skipped: SkippedKeys,
    /// The visited entries of dead keys that lie in no stretch.
    dead_entries: u64,
    /// Whether both bounds may become those of a stretch.
    has_sound_bounds: bool,
}

impl<'a> Skipper<'a> {
    /// Begins a page of the range `[start, end)`.
    pub fn new(index: &'a LiveKeys, position: ScanPosition, (start, end): (&'a [u8], &'a [u8]), reverse: bool) -> Self {
        Skipper {
            index,
            position,
            start,
            end,
            reverse,
            advice: IndexAdvice::Unindexed,
            is_after_dead_key: false,
            target: Vec::new(),
            skipped: SkippedKeys::default(),
            dead_entries: 0,
            has_sound_bounds: false,
        }
    }

    /// What the page should do at this key.
    pub fn advise(&mut self, encoded: &[u8]) -> IndexAdvice {
        if self.is_after_dead_key || self.advice != IndexAdvice::Unindexed {
            let rest = (encoded, if self.reverse { self.start } else { self.end });
            self.advice = self.index.advise(rest, self.reverse, &self.position, &mut self.skipped, &mut self.target);
        }
        self.is_after_dead_key = false;
        self.advice
    }

    /// Follows the advice [`IndexAdvice::Seek`].
    pub fn seek(&self, cursor: &mut dyn Cursor) {
        if self.reverse { cursor.seek_back(&self.target) } else { cursor.seek(&self.target) }
    }

    /// Notes that the page has visited this many entries of a dead key.
    pub fn note_dead(&mut self, encoded: &[u8], entries: u64) {
        self.is_after_dead_key = true;
        if self.advice != IndexAdvice::Unindexed {
            return;
        }

        if self.dead_entries == 0 {
            self.has_sound_bounds = is_between_keys(self.start, encoded) && is_between_keys(self.end, encoded);
        }
        self.dead_entries += entries;
    }

    /// No skipped value expired after this time, except those that the shard has logged and does not keep.
    pub fn ran_out_ms(&self) -> Option<u64> {
        self.skipped.ran_out_ms
    }

    /// Indexes the range of a page with `rows` rows that has ended at `next`, if it had many dead keys. `open` creates
    /// a cursor for a range, and each visits about `entries_max` entries at most.
    pub fn learn<'c>(
        &self,
        (rows, next): (u64, Option<&[u8]>),
        entries_max: u64,
        open: impl Fn(&[u8], &[u8]) -> Option<Box<dyn Cursor + 'c>>,
    ) -> Result<()> {
        let thresholds = &self.index.thresholds;
        let tolerated = thresholds.dead_entries + thresholds.dead_entries_per_row * rows;
        if self.dead_entries <= tolerated || !self.has_sound_bounds {
            return Ok(());
        }

        let mut start = next.filter(|_| self.reverse).unwrap_or(self.start).to_vec();
        let end = next.filter(|_| !self.reverse).unwrap_or(self.end);
        for _ in 0..CLAIMS_MAX {
            let Some(mut stretch) = self.index.claim(&start, end, self.position.scope) else { break };
            start = stretch.end.to_vec();

            // The page's own cursor is older than the claim, so it may lack a write that the claim has not collected.
            let cursor = open(&stretch.start, &stretch.end);
            let listed = cursor.map_or(Ok(0), |mut cursor| list_keys(&mut *cursor, &mut stretch, entries_max));
            stretch.forget(&self.position, thresholds.kept_by_scans);
            self.index.finish(stretch);
            self.index.metrics.entries.increment(listed?);
        }
        Ok(())
    }
}

/// Lists the keys of a cursor, and marks the stretch as complete if it reaches the end. Returns the visited entries.
fn list_keys(cursor: &mut dyn Cursor, stretch: &mut Stretch, entries_max: u64) -> Result<u64> {
    let mut entries = 0;
    let mut current_key: Vec<u8> = Vec::new();

    cursor.seek_first();
    while let Some((key, stored)) = cursor.entry() {
        if entries >= entries_max {
            return Ok(entries);
        }
        let (encoded, timestamp) = split(key)?;
        stretch.list(encoded, NewestVersion { timestamp, lifetime: lifetime(stored) });
        encoded.clone_into(&mut current_key);
        entries += 1 + pass_versions(cursor, &current_key)?;
    }

    cursor.status()?;
    stretch.is_complete = true;
    Ok(entries)
}

/// Whether a bound cannot lie among the versions of one key. A client's cursor can name any bound, and a stretch with
/// such a bound would hide the key from other clients.
///
/// The bound must not continue an encoded key. A slot can look like the end of a key, but no prefix of the stored key
/// `sample` is a key.
fn is_between_keys(bound: &[u8], sample: &[u8]) -> bool {
    let mut prefixes = (KEY_BYTES_MIN..bound.len()).map(|length| &bound[..length]);
    prefixes.all(|prefix| !prefix.ends_with(&KEY_END) || (sample.starts_with(prefix) && sample != prefix))
}
