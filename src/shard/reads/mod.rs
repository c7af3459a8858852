//! Reads by one replica: of keys, of pages of a range and of histories, at every freshness level.
//!
//! A read first waits until the replica is as fresh as the read's level requires (`freshness`):
//! - `any` requires nothing.
//! - `max_age` requires a proof of age that is young enough. If there is none, the read waits for a new proof.
//! - `at_least` requires that the version in the session's token is applied. If this version does not arrive soon, the
//!   read waits for a new proof.
//! - `as_of` requires that the shard's timestamps have reached the requested time.
//! - `linearizable` requires a proof that was requested after the read arrived.
//!
//! Then the read takes the newest applied version (or the requested time, for `as_of`) as its position, and reads the
//! data there. Before it returns the data, it checks two conditions: the position must not be trimmed, and a value that
//! has expired for this reader must have expired for all later readers, also for those of views (`changes::expired`).
//!
//! If a transaction has locked one of the keys, the read waits for it (`transactions`). A read at level `any` shows the
//! state before the lock instead, and states no age.
//!
//! Two kinds of reads need a guarantee that no later version gets a timestamp at or before a given time:
//! - reads of a value that has expired by this node's clock, while the shard's last timestamp is before the expiry;
//! - `as_of` reads of a time after the shard's last timestamp.
//!
//! Only the leader can give this guarantee, by an entry in the log. Any other replica refuses such a read and names the
//! leader.
//!
//! `age` explains proofs, and `gate` obtains them. Four files have special reads: `cached` never waits, `settled`
//! reads at the versions of a view's cut, `snapshot` reads the later pages of a scan, and `sealed` reads the last state
//! of a sealed replica, which refuses the reads above. `lookups` and `pages` read the storage, within the memory that
//! the call may hold.
//!
//! `as_of` needs no proof, because timestamps in a shard only grow. Once a replica has applied a version from after the
//! requested time, nothing can be written at or before that time any more, neither in this shard nor in the children of
//! its splits.

pub mod age;
mod cached;
mod freshness;
pub mod gate;
mod lookups;
mod pages;
mod sealed;
mod settled;
mod snapshot;

use std::time::Duration;

use bytes::Bytes;
use trivet_base::read_allowance;
use trivet_base::runtime::{Instant, SEEN_AHEAD_MAX_MS, sleep, timeout_at};
use trivet_base::types::{Epoch, Error, ReadLevel, Reason, Result, Timestamp, Versioned};
use trivet_storage::mvcc::{self, Version};

use self::lookups::Lookups;
use self::pages::{PageMemory, read_page};
pub use self::settled::ShardSnapshots;
use crate::applying::evaluate::{live, within_history};
use crate::applying::scratch::is_settled;
use crate::handle::{Served, Shard, SourceProof};
use crate::proposing::proposer::PendingKind;
use crate::reads::age::AgeProof;
use crate::state::State;
use crate::transactions::KeySpan;

/// One page of one shard, with encoded keys.
#[derive(Clone, Debug, Default)]
pub struct ShardPage {
    /// The live rows, in the order of the scan. Empty if the request only counts them.
    pub rows: Vec<(Bytes, Version)>,
    /// Number of rows that the page covers, even if they are only counted and not returned.
    pub count: u64,
    /// The encoded key to continue from. `None` at the end of the range.
    pub next: Option<Bytes>,
}

/// A request for one page of a scan.
#[derive(Clone, Debug)]
pub struct PageRequest {
    /// Start of the range of encoded keys, which is within the shard.
    pub start: Bytes,
    /// Exclusive end of the range.
    pub end: Bytes,
    /// Return the rows in descending order.
    pub reverse: bool,
    /// Count the rows without returning them.
    pub count_only: bool,
    /// Maximum number of rows.
    pub rows_max: usize,
    /// The page ends after this many bytes.
    pub bytes_max: usize,
    /// How fresh the data must be.
    pub level: ReadLevel,
}

impl Shard {
    /// Reads the values of encoded keys.
    pub async fn read(
        &self,
        epoch: Epoch,
        keys: &[Bytes],
        level: ReadLevel,
        deadline: Instant,
    ) -> Result<Served<Vec<Option<Versioned>>>> {
        self.read_within(epoch, keys, level, deadline, |_| Ok(())).await
    }

    /// Like [`Shard::read`]. After each value, calls `hold` with the bytes of all values so far, and stops if it fails.
    pub async fn read_within(
        &self,
        epoch: Epoch,
        keys: &[Bytes],
        level: ReadLevel,
        deadline: Instant,
        hold: impl Fn(usize) -> Result<()>,
    ) -> Result<Served<Vec<Option<Versioned>>>> {
        if let Some(first) = keys.first() {
            self.load.count(first);
        }
        let proof = self.await_freshness(level, epoch, deadline).await?;

        loop {
            let state = self.state();
            if state.epoch != epoch || !keys.iter().all(|key| state.owns(key)) {
                return Err(self.wrong_epoch());
            }
            let (at, now_ms) = self.position(level, KeySpan::Keys(keys), &state, deadline).await?;

            let mut values = Vec::with_capacity(keys.len());
            let mut ran_out_ms = None;
            let mut bytes = 0;
            let mut expired = Vec::new();
            let mut lookups = Lookups::new(&self.engine, keys, at);
            while let Some(version) = lookups.next().await? {
                let version = version.filter(|version| version.value.is_some());
                if let Some(version) = version.as_ref().filter(|version| !version.lives_at(now_ms)) {
                    ran_out_ms = ran_out_ms.max(version.expires_ms);
                    let kept = version.expires_ms.filter(|_| state.keeps_expired(version.expires_ms));
                    expired.extend(kept.map(|expires_ms| (keys[values.len()].clone(), expires_ms)));
                }

                let value = live(version, now_ms);
                bytes += value.as_ref().map_or(0, |found| found.value.len());
                hold(bytes)?;
                values.push(value);
            }

            // Read again if the log first had to record an expiry, or if the horizon has passed the position.
            if self.ensure_expiry_logged(level, &state, ran_out_ms, deadline).await?
                && self.is_still_readable(level, at, epoch)?
            {
                if self.read_deletes(level, &state, ran_out_ms) {
                    Box::pin(self.delete_for_read(epoch, &expired, deadline)).await?;
                }
                return Ok(self.served_at(values, (level, at), &state, proof));
            }
        }
    }

    /// Reads one page of a range that lies within the shard.
    pub async fn scan(&self, epoch: Epoch, page: PageRequest, deadline: Instant) -> Result<Served<ShardPage>> {
        self.scan_with(epoch, page, false, deadline).await
    }

    /// Reads one page. If `is_stored` is set, the page includes the expired values that the shard keeps.
    pub(super) async fn scan_with(
        &self,
        epoch: Epoch,
        page: PageRequest,
        is_stored: bool,
        deadline: Instant,
    ) -> Result<Served<ShardPage>> {
        let level = page.level;
        let proof = self.await_freshness(level, epoch, deadline).await?;

        loop {
            let state = self.state();
            if state.epoch != epoch || !state.owns_all(&page.start, &page.end) {
                return Err(self.wrong_epoch());
            }

            let (at, now_ms) = self.position(level, KeySpan::Range(&page.start, &page.end), &state, deadline).await?;
            let now_ms = state.keeps_expired_after.filter(|_| is_stored).map_or(now_ms, Timestamp::millis);
            let (found, ran_out_ms) = self.scan_at(&page, at, now_ms).await?;

            // Read again in the same cases as `read_within`.
            if self.ensure_expiry_logged(level, &state, ran_out_ms, deadline).await?
                && self.is_still_readable(level, at, epoch)?
            {
                if self.read_deletes(level, &state, ran_out_ms) {
                    Box::pin(self.delete_for_page(&state, (&page, found.next.clone()), now_ms, deadline)).await?;
                }
                return Ok(self.served_at(found, (level, at), &state, proof));
            }
        }
    }

    /// Reads a page at a position. Also returns the latest expiry among the expired values that were left out. That may
    /// omit the values whose expiry is in the log, unless the shard keeps them.
    pub(super) async fn scan_at(
        &self,
        page: &PageRequest,
        at: Timestamp,
        now_ms: u64,
    ) -> Result<(ShardPage, Option<u64>)> {
        let PageRequest { reverse, rows_max, bytes_max, count_only, .. } = *page;
        let limits = mvcc::ScanLimits { rows_max, bytes_max, count_only };
        let position = mvcc::ScanPosition { scope: self.scan_scope(), at, now_ms };
        let scan = mvcc::IndexedScan { position, reverse, limits };

        let scanned = match scan.read_cached(&*self.engine, &page.start, &page.end) {
            Some(scanned) => scanned,
            None => {
                let prepare = |bytes_max| {
                    let engine = self.engine.clone();
                    let page = page.clone();
                    let scan = mvcc::IndexedScan { limits: mvcc::ScanLimits { bytes_max, ..limits }, ..scan };
                    move || scan.read(&*engine, &page.start, &page.end)
                };
                read_page(bytes_max, prepare).await?
            }
        };

        read_allowance::hold(scanned.bytes()).await;
        Ok((ShardPage { rows: scanned.rows, count: scanned.count, next: scanned.next }, scanned.ran_out_ms))
    }

    fn scan_scope(&self) -> mvcc::ScanScope {
        let state = self.shared.state.load();
        mvcc::ScanScope { shard: self.id(), epoch: state.epoch, keeps_expired_after: state.keeps_expired_after }
    }

    /// The versions of one encoded key, newest first, as far back as the history window reaches. Stops after `rows_max`
    /// versions or `bytes_max` bytes of values.
    pub async fn history(
        &self,
        epoch: Epoch,
        key: Bytes,
        before: Timestamp,
        (rows_max, bytes_max): (usize, usize),
        deadline: Instant,
    ) -> Result<Served<Vec<Version>>> {
        let proof = self.await_freshness(ReadLevel::Linearizable, epoch, deadline).await?;
        self.unlocked_until(KeySpan::Keys(std::slice::from_ref(&key)), self.state().last_timestamp, deadline).await?;
        let state = self.state();
        if state.epoch != epoch || !state.owns(&key) {
            return Err(self.wrong_epoch());
        }

        let before = before.min(Timestamp(state.rounds.visible_until().0.saturating_add(1)));
        let prepare = |bytes_max| {
            let engine = self.engine.clone();
            let key = key.clone();
            move || mvcc::history(&*engine, &key, before, rows_max, bytes_max)
        };
        let mut versions = read_page(bytes_max, prepare).await?;
        read_allowance::hold(versions.bytes()).await;

        // Of the versions at or before the horizon, only the newest is certain to exist on every replica, so leave out
        // the older ones. Read the horizon after the versions: it may have advanced while the read waited for the disk.
        self.is_still_readable(ReadLevel::Linearizable, Timestamp::MAX, epoch)?;
        let horizon = self.state().horizon;
        if let Some(position) = versions.iter().position(|version| version.timestamp <= horizon) {
            versions.truncate(position + 1);
            versions.truncate(position + usize::from(!is_settled(&versions[position], horizon)));
        }
        Ok(self.served(versions, state.last_timestamp, proof, epoch))
    }

    /// The position to read at, and the current time for deciding which values have expired. Unless the read names a
    /// time, the position is the newest applied version. So the response shows one consistent state, and a session's
    /// token covers everything that the session has seen.
    async fn position(
        &self,
        level: ReadLevel,
        span: KeySpan<'_>,
        state: &State,
        deadline: Instant,
    ) -> Result<(Timestamp, u64)> {
        let now_ms = self.clock.wall_ms().max(state.last_timestamp.millis());
        let at = match level {
            // Every table is empty at version 0, so this read needs no history.
            ReadLevel::AsOf(Timestamp::ZERO) => return Ok((Timestamp::ZERO, 0)),
            ReadLevel::AsOf(at) => at,
            _ if span.blocked_since(state).is_none() => return Ok((state.last_timestamp, now_ms)),
            // A merge can raise the horizon beyond a lock.
            ReadLevel::Any => return Ok((span.resolved(state).max(state.horizon), now_ms)),
            _ => return Box::pin(self.after_locks(span, state, deadline)).await,
        };

        let now_ms = if at.millis() > now_ms { Box::pin(self.await_clock(at, deadline)).await? } else { now_ms };
        within_history(at, state.horizon, Timestamp::from_millis(now_ms).end_of_millisecond())?;

        // Nothing may be written at or before `at` any more. Otherwise the same read could return something else later.
        Box::pin(self.pass(at, deadline)).await?;
        Box::pin(self.unlocked_until(span, at, deadline)).await?;
        Ok((at, at.millis()))
    }

    /// Waits until this node's clock reaches `version`, and returns the time. Another leader's clock may be ahead by up
    /// to [`SEEN_AHEAD_MAX_MS`]. For a later version, this returns at once, and the caller refuses the read.
    async fn await_clock(&self, version: Timestamp, deadline: Instant) -> Result<u64> {
        let now_ms = self.clock.wall_ms();
        let ahead_ms = version.millis().saturating_sub(now_ms);
        if ahead_ms > SEEN_AHEAD_MAX_MS {
            return Ok(now_ms);
        }

        timeout_at(deadline, sleep(Duration::from_millis(ahead_ms))).await.map(|()| version.millis()).ok_or_else(|| {
            let text = format!("version {version} is {ahead_ms} ms ahead of this node's clock: try again");
            Error::new(Reason::DeadlineExceeded, text)
        })
    }

    /// Makes sure that a value which has expired for this reader has also expired for all later readers, on every
    /// replica and whatever their clocks say. For this, the log must record that the expiry time has passed, before the
    /// response is sent. One entry covers all expired values. Reads at [`ReadLevel::Any`] do not promise this.
    ///
    /// Returns false if this call has written the entry. Then the caller must read again at the new position, so that
    /// the reader's token covers the entry.
    async fn ensure_expiry_logged(
        &self,
        level: ReadLevel,
        state: &State,
        ran_out_ms: Option<u64>,
        deadline: Instant,
    ) -> Result<bool> {
        match (level, ran_out_ms.map(Timestamp::from_millis)) {
            (ReadLevel::Any | ReadLevel::AsOf(_), _) | (_, None) => Ok(true),
            (_, Some(ran_out)) if state.last_timestamp >= ran_out => Ok(true),
            (_, Some(ran_out)) => Box::pin(self.pass(ran_out, deadline)).await.map(|()| false),
        }
    }

    /// Makes sure that no later version gets a timestamp at or before `moment`. If necessary, appends an entry to the
    /// log for this.
    ///
    /// Errors: `NOT_LEADER` if the entry is needed and this replica does not lead.
    pub async fn pass(&self, moment: Timestamp, deadline: Instant) -> Result<()> {
        if self.state().last_timestamp >= moment {
            return Ok(());
        }
        if !self.is_leader() {
            return Err(self.not_leader());
        }

        match self.enqueue(PendingKind::Passed(moment), 0, deadline).await {
            Ok(_) => Ok(()),
            // A read has no effect that could be undetermined, so the client can simply send it again.
            Err(error) if error.reason == Reason::ResultUndetermined => Err(self.not_leader()),
            Err(error) => Err(error),
        }
    }

    /// Whether the versions at the position `at` cannot have been trimmed during the read. If the result is `false`,
    /// the horizon has passed the position, and the data must be read again at a newer one.
    ///
    /// Errors: `HISTORY_TRIMMED` if the horizon has passed the time of an `as_of` read. `WRONG_EPOCH` if the range has
    /// changed, because the keys may belong to a child now, and this shard's log guarantees nothing for the child.
    /// `SHARD_NOT_HERE` if the replica was stopped, because its data may have been removed during the read.
    fn is_still_readable(&self, level: ReadLevel, at: Timestamp, epoch: Epoch) -> Result<bool> {
        if self.has_ended() {
            return Err(self.ended());
        }
        let state = self.state();
        if state.epoch != epoch {
            return Err(self.wrong_epoch());
        }

        match level {
            ReadLevel::AsOf(Timestamp::ZERO) => Ok(true),
            ReadLevel::AsOf(at) => within_history(at, state.horizon, Timestamp::MAX).map(|()| true),
            _ => Ok(state.horizon <= at),
        }
    }

    /// The response to a read at this level and position, which began at `state`.
    fn served_at<T>(
        &self,
        body: T,
        (level, at): (ReadLevel, Timestamp),
        state: &State,
        proof: Option<AgeProof>,
    ) -> Served<T> {
        match level {
            ReadLevel::AsOf(_) => self.served(body, state.last_timestamp, proof, state.epoch),
            // A position before a lock may lack an acknowledged transaction.
            _ if at < state.last_timestamp => self.served(body, at, None, state.epoch),
            _ => {
                let source = state.feeds.mark().map_or(SourceProof::None, SourceProof::Mark);
                Served { source, ..self.served(body, at, proof, state.epoch) }
            }
        }
    }

    pub(super) fn served<T>(&self, body: T, as_of: Timestamp, proof: Option<AgeProof>, epoch: Epoch) -> Served<T> {
        let age = proof.map(|proof| self.clock.now().saturating_duration_since(proof.requested_at));
        Served { body, role: self.role(), as_of, age, epoch, source: SourceProof::None }
    }
}
