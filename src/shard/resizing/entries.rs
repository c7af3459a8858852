//! Proposes the log entries that change the range, the epoch or the guests of a shard, and removes the log before them.

use trivet_base::runtime::Instant;
use trivet_base::types::Result;

use crate::handle::Shard;
use crate::proposing::proposal::{Abandon, Absorb, Exchange, Seal, Split};
use crate::proposing::proposer::PendingKind;

impl Shard {
    /// Splits the shard. `CONFLICT` and `WRONG_EPOCH` mean that the shard has changed since the split was planned, and
    /// that nothing happened.
    pub async fn split(&self, split: &Split, deadline: Instant) -> Result<()> {
        self.change(PendingKind::Split(split.to_log()), deadline).await
    }

    /// Seals the shard, so that the adjacent shard on the left can absorb it. `CONFLICT` and `WRONG_EPOCH` mean that
    /// the shard has changed since the merge was planned, and that nothing happened.
    pub async fn seal(&self, seal: Seal, deadline: Instant) -> Result<()> {
        self.change(PendingKind::Seal(seal.to_log()), deadline).await
    }

    /// Absorbs the adjacent shard on the right. On the node of every member of this group, a replica of that shard must
    /// be durably sealed. `CONFLICT` and `WRONG_EPOCH` mean that the shard has changed since the merge was planned, and
    /// that nothing happened.
    pub async fn absorb(&self, absorb: &Absorb, deadline: Instant) -> Result<()> {
        self.change(PendingKind::Absorb(absorb.to_log()), deadline).await
    }

    /// Aborts a merge: the shard continues with its own range, under a later epoch. `WRONG_EPOCH` means that the shard
    /// has changed since, and that nothing happened.
    pub async fn abandon(&self, abandon: Abandon, deadline: Instant) -> Result<()> {
        self.change(PendingKind::Abandon(abandon.to_log()), deadline).await
    }

    /// Changes the guests of a carrier. On the node of every member of this group, each joining shard must be durably
    /// sealed. `CONFLICT` and `WRONG_EPOCH` mean that the carrier has changed since, and that nothing happened.
    pub async fn exchange(&self, exchange: &Exchange, deadline: Instant) -> Result<()> {
        self.change(PendingKind::Exchange(exchange.to_log()), deadline).await
    }

    /// Commits an entry that changes the range, the epoch or the guests of a shard with its own group.
    async fn change(&self, kind: PendingKind, deadline: Instant) -> Result<()> {
        if self.carrier().is_some() {
            return Err(self.wrong_epoch());
        }
        if !self.is_leader() {
            return Err(self.not_leader());
        }
        self.enqueue(kind, 0, deadline).await.map(|_| ())
    }

    /// Whether this replica's log still holds entries from before the last change of the range.
    pub fn has_log_of_the_past(&self) -> bool {
        let divided_at = self.state().divided_at;
        divided_at > 0 && self.line.group.status().purged.is_none_or(|purged| purged < divided_at)
    }

    /// Removes the log entries from before the last change of the range, because a replica that is created later could
    /// not apply them.
    pub async fn forget_the_past(&self) {
        if self.has_log_of_the_past() {
            self.line.group.purge_through(self.state().divided_at).await;
        }
    }
}
