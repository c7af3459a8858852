//! Keeps expired values for views.
//!
//! An expiry is no change, and compaction normally drops an expired value once the horizon has passed it. A view that
//! contains the value would never learn of that. So a source shard of such a view keeps every value that expires after
//! [`State::keeps_expired_after`](crate::State) until a deletion replaces it, and its leader writes these deletions.
//!
//! Only compaction, the replaced versions of changes and [`Shard::scan_stored`] know of this. For commands, other reads
//! and checksums, a value is absent once it has expired.
//!
//! A read that finds such a value has it deleted before it answers. The deletion is then an acknowledged write, so the
//! read levels of views cover it, and no linearizable lookup shows a row that its table has reported as absent.

use bytes::Bytes;
use trivet_base::runtime::Instant;
use trivet_base::types::{
    Action, Condition, Epoch, Observed, Operation, ReadLevel, Reason, Result, Test, Timestamp, Write,
};

use crate::handle::{Served, Shard};
use crate::proposing::proposer::PendingKind;
use crate::reads::{PageRequest, ShardPage};
use crate::state::State;

/// Maximum number of expired rows in one deletion. A page that finds more deletes none.
const DELETED_ROWS_MAX: usize = 256;
/// The rows and bytes that the search for the expired rows of a page reads at once.
const SEARCHED_ROWS_MAX: usize = 4_096;
const SEARCHED_BYTES_MAX: usize = 1 << 20;

impl State {
    /// Whether views may contain a value with this expiry until it is deleted.
    pub(crate) fn keeps_expired(&self, expires_ms: Option<u64>) -> bool {
        self.keeps_expired_after.is_some_and(|after| expires_ms > Some(after.millis()))
    }
}

impl Shard {
    /// Makes the shard keep expired values from now on, if it does not yet. Returns the time after which a value must
    /// expire to be kept.
    ///
    /// Errors: as for [`Shard::write`].
    pub async fn keep_expired(&self, deadline: Instant) -> Result<Timestamp> {
        if let Some(after) = self.state().keeps_expired_after {
            return Ok(after);
        }
        if !self.is_leader() {
            return Err(self.not_leader());
        }
        if self.is_sealed() || self.has_left() {
            return Err(self.wrong_epoch());
        }

        self.enqueue(PendingKind::KeepExpired, 0, deadline).await?;
        self.state().keeps_expired_after.ok_or_else(|| self.wrong_epoch())
    }

    /// Like [`Shard::scan`], but the page also has the expired values that the shard keeps.
    pub async fn scan_stored(&self, epoch: Epoch, page: PageRequest, deadline: Instant) -> Result<Served<ShardPage>> {
        if self.state().keeps_expired_after.is_none() {
            // This replica may lack only the entry that makes the shard keep them.
            self.confirm(deadline).await?;
        }
        self.scan_with(epoch, page, true, deadline).await
    }

    /// Deletes rows that have expired at `earliest_ms` or later. If one of them has a live value again, returns that
    /// value and the index of its key, and the caller must repeat the call for the others.
    ///
    /// Errors: as for [`Shard::write`].
    pub async fn delete_expired(
        &self,
        epoch: Epoch,
        keys: &[Bytes],
        earliest_ms: u64,
        deadline: Instant,
    ) -> Result<Option<Observed>> {
        // A deletion alone writes no version if the value expired before the history begins. After a put, it always
        // does, even if a reader has deleted the row meanwhile.
        let needs_put = || earliest_ms <= self.state().horizon.millis();
        loop {
            let has_put = needs_put();
            let mut write = Write::default();
            for key in keys {
                write.conditions.push(Condition { key: key.clone(), test: Test::Absent });
                let put = has_put.then(|| Action::Put { value: Bytes::new(), ttl_ms: None });
                let actions = put.into_iter().chain([Action::Delete]);
                write.operations.extend(actions.map(|action| Operation { key: key.clone(), action }));
            }

            let outcome = match self.write(epoch, write, deadline).await {
                // No router repeats this write. The repeat waits for the permits of foreign rows.
                Err(error) if self.has_lacked_permit(&error, keys.iter()) => continue,
                written => written?.body,
            };

            // Repeat with the put if the horizon has passed the expiry meanwhile.
            if !outcome.applied || has_put == needs_put() {
                return Ok(outcome.observed);
            }
        }
    }

    /// Whether a read must delete the expired values that it has left out. `latest_ms` is their latest expiry.
    ///
    /// Only its link or mirror writes to a claimed shard, and a nearly full disk must not stop reads.
    pub(crate) fn read_deletes(&self, level: ReadLevel, state: &State, latest_ms: Option<u64>) -> bool {
        state.keeps_expired(latest_ms)
            && !matches!(level, ReadLevel::Any | ReadLevel::AsOf(_))
            && self.claimant().is_none()
            && self.engine.free_bytes().ok() > self.engine.reserve_bytes().ok()
    }

    /// Deletes the rows that a read has found expired, each given with its expiry.
    pub(crate) async fn delete_for_read(&self, epoch: Epoch, rows: &[(Bytes, u64)], deadline: Instant) -> Result<()> {
        for rows in rows.chunks(DELETED_ROWS_MAX) {
            let earliest_ms = rows.iter().map(|(_, expires_ms)| *expires_ms).min().unwrap_or_default();
            let mut keys: Vec<Bytes> = rows.iter().map(|(key, _)| key.clone()).collect();
            while !keys.is_empty() {
                match self.delete_expired(epoch, &keys, earliest_ms, deadline).await {
                    Ok(None) => break,
                    Ok(Some(rewritten)) => drop(keys.swap_remove(rewritten.condition as usize)),
                    // The client can simply send its read again.
                    Err(error) if error.reason == Reason::ResultUndetermined => return Err(self.not_leader()),
                    Err(error) => return Err(error),
                }
            }
        }
        Ok(())
    }

    /// Deletes the rows that a page has left out because they had expired by `now_ms`. The page ended at `next`.
    ///
    /// A page leaves a mass expiry to the leader's own task, because scans would fail until all those rows are deleted.
    pub(crate) async fn delete_for_page(
        &self,
        state: &State,
        (page, next): (&PageRequest, Option<Bytes>),
        now_ms: u64,
        deadline: Instant,
    ) -> Result<()> {
        self.check_writable()?;

        let mut rest = PageRequest {
            reverse: false,
            count_only: false,
            rows_max: SEARCHED_ROWS_MAX,
            bytes_max: SEARCHED_BYTES_MAX,
            ..page.clone()
        };
        match next {
            Some(next) if page.reverse => rest.start = next,
            Some(next) => rest.end = next,
            None => {}
        }

        let kept_after_ms = state.keeps_expired_after.map_or(now_ms, Timestamp::millis);
        let mut expired = Vec::new();
        loop {
            let (stored, _) = self.scan_at(&rest, self.state().last_timestamp, kept_after_ms).await?;
            let expiring = stored.rows.into_iter().filter_map(|(key, version)| Some((key, version.expires_ms?)));
            expired.extend(expiring.filter(|(_, expires_ms)| *expires_ms <= now_ms));
            if expired.len() > DELETED_ROWS_MAX {
                return Ok(());
            }

            let Some(next) = stored.next else { break };
            rest.start = next;
        }
        self.delete_for_read(state.epoch, &expired, deadline).await
    }
}
