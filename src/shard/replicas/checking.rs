//! What the background checks of a node need from a replica: the checksum of one piece of its content, and a flag that
//! keeps a damaged replica from serving.

use std::sync::atomic::Ordering;
use std::time::Duration;

use trivet_base::runtime::Instant;
use trivet_base::types::{Error, Reason, Result};

use crate::handle::{Shard, WHOLE_SHARDS};
use crate::replicas::checksum::{self, PieceBounds, PieceSum};

impl Shard {
    /// Like [`Shard::checksum`], for one piece. Also returns how long the reading took.
    pub async fn piece_checksum(
        &self,
        name: u64,
        bounds: PieceBounds,
        deadline: Instant,
    ) -> Result<(PieceSum, Duration)> {
        let mark = self.wait_for_mark(name, deadline).await?;
        let clock = self.clock.clone();
        self.forget_mark(name);

        let read = WHOLE_SHARDS.run(move || {
            let began = clock.now();
            checksum::of_piece(&mark, &bounds).map(|sum| (sum, clock.now() - began))
        });
        let read = read.await;

        // The files of a replica that has ended may be removed in spite of the storage snapshot.
        Ok(read.filter(|_| !self.has_ended()).ok_or_else(|| self.ended())??)
    }

    /// Waits for a marked log position and drops the mark, so that it does not delay the trimming of history.
    pub async fn skip_checksum(&self, name: u64, deadline: Instant) -> Result<()> {
        self.wait_for_mark(name, deadline).await.map(|_| self.forget_mark(name))
    }

    /// Sets whether this replica is known to differ from the majority. It then refuses reads and writes, but still
    /// votes and applies its log.
    pub fn set_damaged(&self, is_damaged: bool) {
        self.shared.damaged.store(is_damaged, Ordering::Relaxed);
    }

    /// Whether this replica is known to differ from the majority.
    pub fn is_damaged(&self) -> bool {
        self.shared.damaged.load(Ordering::Relaxed)
    }

    /// Redirects a request if this replica is damaged.
    pub(crate) fn check_undamaged(&self) -> Result<()> {
        if !self.is_damaged() {
            return Ok(());
        }
        let leader = self.leader().filter(|(replica, _)| *replica != self.replica()).map(|(_, node)| node);
        let why = format!("this replica of {} is damaged; send the request to another replica", self.id);
        Err(Error::new(Reason::NotLeader, why).with_leader(leader))
    }
}
