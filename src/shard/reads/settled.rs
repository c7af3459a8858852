//! Reads at the versions of a view's cut.
//!
//! A round has made the shards pass these versions, so any replica that has reached them can answer without a proof,
//! also a sealed one. A version may lie before the horizon if nothing was written in between. So an idle view needs no
//! new cuts.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use trivet_base::runtime::Instant;
use trivet_base::types::{Error, Reason, Result, RowPair, RowPairs, Timestamp, Versioned};
use trivet_projection::Snapshots;
use trivet_storage::Engine;
use trivet_storage::changes::{Interval, PageLimits};
use trivet_storage::mvcc::Version;
use trivet_storage::pairs::{self, PairQuery};

use super::{Lookups, PageRequest, ShardPage};
use crate::applying::evaluate::live;
use crate::handle::{Served, Shard};
use crate::transactions::KeySpan;

/// The rows that [`ShardSnapshots`] reads at once.
const BATCH: PageLimits = PageLimits { changes_max: 256, bytes_max: 256 << 10 };

#[doc(hidden)]
impl Shard {
    /// Reads encoded keys at a version. After each value, `should_continue` gets the bytes so far, and can end the
    /// read.
    pub async fn read_settled(
        &self,
        keys: &[Bytes],
        at: Timestamp,
        deadline: Instant,
        should_continue: impl Fn(usize) -> Result<bool>,
    ) -> Result<Served<Vec<Option<Versioned>>>> {
        self.await_resolved(KeySpan::Keys(keys), at, deadline).await?;

        let mut values = Vec::with_capacity(keys.len());
        let mut bytes = 0;
        let mut lookups = Lookups::new(&self.engine, keys, at);
        while let Some(version) = lookups.next().await? {
            let value = live(version, at.millis());
            bytes += value.as_ref().map_or(0, |found| found.value.len());
            values.push(value);
            if !should_continue(bytes)? {
                break;
            }
        }

        if let Some((first, last)) = keys.iter().min().zip(keys.iter().max()) {
            self.load.count(&keys[0]);
            self.check_history(first, &[&last[..], &[0]].concat(), at)?;
        }
        Ok(self.served(values, at, None, self.epoch()))
    }

    /// Reads one page at a version, whatever level the request names.
    pub async fn scan_settled(&self, page: PageRequest, at: Timestamp, deadline: Instant) -> Result<Served<ShardPage>> {
        self.await_resolved(KeySpan::Range(&page.start, &page.end), at, deadline).await?;
        let (found, _) = self.scan_at(&page, at, at.millis()).await?;
        self.check_history(&page.start, &page.end, at)?;
        Ok(self.served(found, at, None, self.epoch()))
    }

    /// The rows of a range at two versions, with the expired values that the shard keeps for views. After reading them,
    /// call [`Shard::check_history`] for both versions.
    pub async fn snapshots(
        &self,
        (start, end): &(Bytes, Bytes),
        interval: Interval,
        deadline: Instant,
    ) -> Result<ShardSnapshots> {
        self.await_resolved(KeySpan::Range(start, end), interval.upto, deadline).await?;
        let state = self.state();

        // The tail names the changed keys if it reaches back far enough. Otherwise they are searched in the storage.
        let commands = if interval.after == Timestamp::ZERO {
            None
        } else if state.written.any_between(interval.after, interval.upto) {
            let mut tail = self.shared.tail.lock();
            tail.after(interval.after, self.state().last_timestamp, self.clock.now(), usize::MAX).map(|(all, _)| all)
        } else {
            Some(Vec::new())
        };
        let recent = commands.map(|commands| {
            let within = commands.iter().take_while(|command| command.timestamp <= interval.upto);
            let versions = within.flat_map(|command| &command.versions).filter(|(key, _)| start <= key && key < end);
            let mut newest = BTreeMap::new();
            newest.extend(versions.cloned());
            newest
        });

        let expired_ms = state.keeps_expired_after.unwrap_or_default().millis();
        Ok(ShardSnapshots { engine: self.engine.clone(), interval, expired_ms, recent })
    }

    /// Waits until the replica has all versions of these keys up to `at`.
    async fn await_resolved(&self, span: KeySpan<'_>, at: Timestamp, deadline: Instant) -> Result<()> {
        self.check_undamaged()?;
        let state = self.state();
        let is_within = match span {
            KeySpan::Keys(keys) => keys.iter().all(|key| state.start <= *key && *key < state.end),
            KeySpan::Range(start, end) => state.start <= *start && *end <= state.end,
        };
        if !is_within {
            return Err(self.wrong_epoch());
        }

        if span.resolved(&state) < at {
            Box::pin(self.await_state(|now| span.resolved(now) >= at, deadline)).await?;
        }
        Ok(())
    }

    /// Checks after a read that the replica still has the rows of `[start, end)` as they were at a version.
    ///
    /// Errors: `HISTORY_TRIMMED`, `WRONG_EPOCH`, `SHARD_NOT_HERE`.
    pub fn check_history(&self, start: &[u8], end: &[u8], at: Timestamp) -> Result<()> {
        if self.has_ended() {
            return Err(self.ended());
        }
        let state = self.state();
        if start < &state.start[..] || &state.end[..] < end || self.has_left() {
            return Err(self.wrong_epoch());
        }

        if Timestamp::ZERO < at && !state.has_rows_at(start, end, at) {
            let text = format!(
                "the view needs version {at}, but history reaches back to {}: begin the read again at a later one",
                state.horizon
            );
            return Err(Error::new(Reason::HistoryTrimmed, text));
        }
        Ok(())
    }
}

/// The rows of a shard at two versions. Its methods read the disk: call them where blocking is allowed.
pub struct ShardSnapshots {
    engine: Arc<dyn Engine>,
    interval: Interval,
    expired_ms: u64,
    /// The newest version of each changed key, unless the changes must be searched in the storage.
    recent: Option<BTreeMap<Bytes, Version>>,
}

impl ShardSnapshots {
    /// Whether both versions are known to have the same rows.
    pub fn are_equal(&self) -> bool {
        self.recent.as_ref().is_some_and(BTreeMap::is_empty)
    }

    fn search(&self, start: &[u8], end: &[u8], is_wanted: &dyn Fn(&[u8], bool) -> bool) -> Result<RowPairs> {
        let query = PairQuery { interval: self.interval, expired_ms: self.expired_ms, is_wanted, limits: BATCH };
        Ok(pairs::page(&*self.engine, start, end, &query)?)
    }
}

impl Snapshots for ShardSnapshots {
    fn changed(&self, start: &Bytes, end: &Bytes, is_wanted: &dyn Fn(&[u8]) -> bool) -> Result<RowPairs> {
        let Some(recent) = &self.recent else {
            return self.search(start, end, &|key, is_written| is_written && is_wanted(key));
        };
        let value_of = |version: Option<Version>| live(version, self.expired_ms).map(|found| found.value);

        let mut seek = self.engine.seeker();
        let mut batch = RowPairs::default();
        let mut bytes = 0;
        for (key, version) in recent.range::<Bytes, _>(start..end).filter(|(key, _)| is_wanted(key)) {
            if batch.rows.len() >= BATCH.changes_max || bytes >= BATCH.bytes_max {
                batch.next = Some(key.clone());
                break;
            }

            let old = value_of(seek(key, self.interval.after)?);
            let pair = RowPair { key: key.clone(), old, new: value_of(Some(version.clone())) };
            bytes += pair.bytes();
            batch.rows.push(pair);
        }
        Ok(batch)
    }

    fn rows(&self, start: &Bytes, end: &Bytes) -> Result<RowPairs> {
        self.search(start, end, &|_, _| true)
    }

    fn begins_empty(&self) -> bool {
        self.interval.after == Timestamp::ZERO
    }
}
