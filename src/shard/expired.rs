//! Keeps expired values for views.
//!
//! An expiry is no change, and compaction normally drops an expired value once the horizon has passed it. A view that
//! contains the value would never learn of that. So a source shard of such a view keeps every value that expires after
//! [`State::keeps_expired_after`](crate::State) until a deletion replaces it, and its leader writes these deletions.
//!
//! Only compaction, the replaced versions of changes and [`Shard::scan_stored`] know of this. For commands, other reads
//! and checksums, a value is absent once it has expired.

use trivet_base::runtime::Instant;
use trivet_base::types::{Epoch, Result, Timestamp};

use super::handle::{Served, Shard};
use super::proposer::PendingKind;
use super::reads::{PageRequest, ShardPage};

impl Shard {
    /// Makes the shard keep expired values from now on, if it does not yet. Returns the time after which a value must
    /// expire to be kept. The cluster must be at `Level::TRANSACTIONS`.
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
}
