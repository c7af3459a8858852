//! Reads a page at the snapshot of its scan.
//!
//! Such a read differs from one `as_of` the same version in two ways, because the version of a quiet table can be old.
//! Rows expire by the time at which the scan began. And the version may lie before the horizon, if nothing was written in
//! between.

use trivet_base::runtime::Instant;
use trivet_base::types::{Epoch, ReadLevel, Result, Timestamp};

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
                (found, _) = self.scan_at(&page, at, at.millis()).await?;
            }
        }

        // As for every linearizable read, the views of the table must lose the rows that it has found expired.
        if self.read_deletes(ReadLevel::Linearizable, &state, ran_out_ms) {
            self.delete_for_page(&state, (&page, found.next.clone()), now_ms, deadline).await?;
        }

        self.check_history(&page.start, &page.end, at)?;
        Ok(self.served(found, at, None, epoch))
    }
}
