//! Reads a page at the snapshot of its scan.
//!
//! Such a read differs from one `as_of` the same version in two ways, because the version of a quiet table can be old.
//! Rows expire by the time at which the scan began. And the version may lie before the horizon, if nothing was written in
//! between.

use trivet_base::keyspace::prefix_end;
use trivet_base::runtime::Instant;
use trivet_base::types::{Epoch, Error, ReadLevel, Reason, Result, Timestamp};

use super::{PageRequest, ShardPage};
use crate::handle::{Served, Shard};
use crate::transactions::KeySpan;

impl Shard {
    /// Reads one page at a version, whatever level the request names. It leaves out the rows that had expired when the
    /// scan began.
    ///
    /// Errors: `HISTORY_TRIMMED`, and those of [`Shard::scan`].
    pub async fn scan_snapshot(
        &self,
        epoch: Epoch,
        page: PageRequest,
        (at, began_ms): (Timestamp, u64),
        deadline: Instant,
    ) -> Result<Served<ShardPage>> {
        let level = ReadLevel::AsOf(at);
        self.await_freshness(level, epoch, deadline).await?;
        let state = self.state();
        if state.epoch != epoch || !state.owns_all(&page.start, &page.end) {
            return Err(self.wrong_epoch());
        }

        let span = KeySpan::Range(&page.start, &page.end);
        if at > state.last_timestamp {
            self.check_clock(at)?;
            self.position(level, span, &state, deadline).await?;
        } else {
            self.unlocked_until(span, at, deadline).await?;
        }

        // The time comes from a client's cursor, and must not move the time of the shard into the future.
        let now_ms = began_ms.min(self.clock.wall_ms()).max(at.millis());
        let (mut found, ran_out_ms) = self.scan_at(&page, at, now_ms).await?;

        // Later readers must agree that these rows have expired. A write may have been just in time to renew one.
        if let Some(ran_out) = ran_out_ms.map(Timestamp::from_millis).filter(|ran_out| *ran_out > at) {
            self.pass(ran_out, deadline).await?;
            if self.state().written.any_between(at, ran_out) {
                found = self.scan_with_renewed(&page, at, ran_out).await?;
            }
        }

        // As for every linearizable read, the views of the table must lose the rows that it has found expired.
        if self.read_deletes(ReadLevel::Linearizable, &state, ran_out_ms) {
            self.delete_for_page(&state, (&page, found.next.clone()), now_ms, deadline).await?;
        }

        self.check_history(&page.start, &page.end, at)?;
        Ok(self.served(found, at, None, epoch))
    }

    /// Reads a page at a version, without the rows that have expired until `until`. A row stays if it was written again
    /// before its expiry.
    async fn scan_with_renewed(&self, page: &PageRequest, at: Timestamp, until: Timestamp) -> Result<ShardPage> {
        let with_rows = PageRequest { count_only: false, ..page.clone() };
        let (ShardPage { rows: stored, next, .. }, _) = self.scan_at(&with_rows, at, at.millis()).await?;

        let mut rows = Vec::new();
        for (key, version) in stored {
            if let Some(expiry) = version.expires_ms.map(Timestamp::from_millis).filter(|expiry| *expiry <= until) {
                let end = prefix_end(&key).expect("an encoded key ends with the byte 01");
                let only_key = PageRequest { start: key.clone(), end, ..with_rows.clone() };
                let just_before = Timestamp(expiry.0 - 1);
                let (last_seen, _) = self.scan_at(&only_key, just_before, just_before.millis()).await?;
                if last_seen.rows.iter().any(|(_, last)| last.timestamp == version.timestamp) {
                    continue;
                }
            }
            rows.push((key, version));
        }

        let count = rows.len() as u64;
        Ok(ShardPage { rows: if page.count_only { Vec::new() } else { rows }, count, next })
    }

    /// Refuses a snapshot that comes from a shard whose time is far ahead. Passing it would spread that time.
    fn check_clock(&self, at: Timestamp) -> Result<()> {
        if self.clock.is_near(at) {
            return Ok(());
        }
        let ahead_ms = at.millis().saturating_sub(self.clock.wall_ms());
        let text = format!(
            "the snapshot of the scan is {ahead_ms} ms ahead of this node's clock: correct the clocks of the nodes and \
             try again, or read at max-age=0s"
        );
        Err(Error::new(Reason::DeadlineExceeded, text))
    }
}
