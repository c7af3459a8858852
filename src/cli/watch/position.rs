//! The position of a watch, which can lie within a page of changes.
//!
//! A cursor exists only for the end of a page. If `--limit` cuts a page, the position is the cursor before the page and
//! a digest of each change that was delivered from it. A count would not do, because the same cursor can give another
//! page the next time. The digests leave the position when the cursor passes their changes.

use std::collections::BTreeSet;
use std::fmt;

use bytes::Bytes;
use sha2::{Digest, Sha256};
use trivet_base::types::{Change, ChangesPage, Timestamp};

use crate::common::{text, time};

/// Prefix of a start that is a version.
const AFTER: &str = "after-";

/// Where the changes begin.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WatchStart {
    /// After the page with this cursor.
    Cursor(Bytes),
    /// After this version.
    After(Timestamp),
}

/// The position of a watch. Its text is the start, followed by a dot and hex digits for each digest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WatchPosition {
    /// All changes before this were delivered.
    pub start: WatchStart,
    /// The digests of the changes after the start that were delivered too.
    delivered: BTreeSet<u64>,
}

impl WatchPosition {
    /// The position before all changes after `start`.
    pub fn at(start: WatchStart) -> WatchPosition {
        WatchPosition { start, delivered: BTreeSet::new() }
    }

    /// Parses a position as `--cursors` prints it and a checkpoint stores it.
    pub fn parse(text: &str) -> Result<WatchPosition, String> {
        let mut parts = text.split('.');
        let first = parts.next().unwrap_or_default();
        let start = match first.strip_prefix(AFTER) {
            Some(version) => WatchStart::After(time::parse_version(version)?),
            None => WatchStart::Cursor(text::unhex(first)?),
        };
        let delivered: Result<_, _> = parts.map(|part| u64::from_str_radix(part, 16)).collect();
        Ok(WatchPosition {
            start,
            delivered: delivered.map_err(|_| "the cursor is damaged: pass it as it was printed")?,
        })
    }

    /// Moves past up to `limit` new changes of the next page, and returns them.
    pub fn advance(&mut self, page: ChangesPage, limit: usize) -> Vec<Change> {
        let ChangesPage { mut changes, cursor } = page;
        let mut repeated = Vec::new();
        if !self.delivered.is_empty() {
            let (old, new): (Vec<Change>, _) =
                changes.into_iter().partition(|change| self.delivered.contains(&digest(change)));
            repeated = old;
            changes = new;
        }

        // The cursor may advance only if the whole page is delivered.
        if changes.len() > limit {
            changes.truncate(limit);
            self.delivered.extend(changes.iter().map(digest));
        } else {
            self.start = WatchStart::Cursor(cursor);
            for change in &repeated {
                self.delivered.remove(&digest(change));
            }
        }
        changes
    }
}

impl fmt::Display for WatchPosition {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.start {
            WatchStart::Cursor(cursor) => formatter.write_str(&text::hex(cursor))?,
            WatchStart::After(version) => write!(formatter, "{AFTER}{version}")?,
        }
        self.delivered.iter().try_for_each(|digest| write!(formatter, ".{digest:x}"))
    }
}

/// Identifies a change by its key and its version.
fn digest(change: &Change) -> u64 {
    let hash = Sha256::new().chain_update(change.timestamp.0.to_be_bytes()).chain_update(&change.key).finalize();
    hash.iter().take(8).fold(0, |digest, byte| (digest << 8) | u64::from(*byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHARDS: usize = 3;
    const CHANGES: u8 = 20;

    /// Runs watches with small limits over shards whose pages come in any order and size. The cursor has one byte for
    /// each shard: the number of its changes that were passed.
    #[test]
    fn watches_that_stop_within_pages_deliver_each_change_once_and_in_order() {
        for seed in 1..200_u64 {
            let mut state = seed;
            let mut below = |bound: usize| {
                state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
                (state >> 33) as usize % bound
            };
            let mut saved = WatchPosition::at(WatchStart::After(Timestamp(0))).to_string();
            let mut seen: [Vec<u64>; SHARDS] = Default::default();
            for _ in 0..100 {
                let mut position = WatchPosition::parse(&saved).expect("a position");
                let mut cursor = match &position.start {
                    WatchStart::Cursor(cursor) => cursor.to_vec(),
                    WatchStart::After(_) => vec![0; SHARDS],
                };
                let mut left = 1 + below(3);
                while left > 0 && cursor != [CHANGES; SHARDS] {
                    let shard = below(SHARDS);
                    let from = cursor[shard];
                    let to = CHANGES.min(cursor[shard] + below(8) as u8);
                    cursor[shard] = to;
                    let change = |version: u8| Change {
                        key: vec![shard as u8].into(),
                        timestamp: Timestamp(version.into()),
                        value: None,
                        expires_ms: None,
                        previous: None,
                    };
                    let page = ChangesPage { changes: (from..to).map(change).collect(), cursor: cursor.clone().into() };
                    let delivered = position.advance(page, left);
                    left -= delivered.len();
                    seen[shard].extend(delivered.iter().map(|change| change.timestamp.0));
                }
                saved = position.to_string();
            }
            assert!(seen.iter().all(|seen| seen.iter().copied().eq(0..u64::from(CHANGES))), "seed {seed}: {seen:?}");
            assert_eq!(saved, text::hex(&[CHANGES; SHARDS]), "no digest is left");
        }
    }
}
