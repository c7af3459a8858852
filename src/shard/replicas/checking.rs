//! What the checks of a node need from a replica: the checksum of its content or of one piece, and a flag that keeps a
//! damaged replica from serving.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use trivet_base::runtime::{Instant, timeout_at};
use trivet_base::types::{Error, Reason, Result};

use crate::handle::{Shard, WHOLE_SHARDS};
use crate::proposing::proposer::PendingKind;
use crate::replicas::checksum::{self, Checksum, PieceBounds, PieceSum};
use crate::shared::ChecksumMark;

impl Shard {
    /// Marks a log position for a checksum, under this name. Every replica can then compute its checksum at this
    /// position.
    pub async fn note_checksum(&self, name: u64, deadline: Instant) -> Result<()> {
        if !self.is_leader() {
            return Err(self.not_leader());
        }
        self.enqueue(PendingKind::Checksum(name), 0, deadline).await.map(|_| ())
    }

    /// Waits until this replica has applied the log position that was marked as `name`.
    async fn wait_for_mark(&self, name: u64, deadline: Instant) -> Result<Arc<ChecksumMark>> {
        let mut marked = self.shared.marked.subscribe();
        loop {
            marked.borrow_and_update();
            let found = self.shared.marks.lock().iter().find(|mark| mark.name == name).cloned();
            if let Some(mark) = found {
                return Ok(mark);
            }

            if self.has_ended() {
                return Err(self.ended());
            }
            let waited = timeout_at(deadline, marked.changed()).await;
            if !matches!(waited, Some(Ok(()))) {
                return Err(Error::new(
                    Reason::DeadlineExceeded,
                    "the replica did not reach the log position of the checksum before the deadline; try again later",
                ));
            }
        }
    }

    fn forget_mark(&self, name: u64) {
        self.shared.marks.lock().retain(|kept| kept.name != name);
    }

    /// Computes the checksum at the log position that was marked as `name`. First waits until this replica has applied
    /// that position.
    pub async fn checksum(&self, name: u64, deadline: Instant) -> Result<Checksum> {
        let mark = self.wait_for_mark(name, deadline).await?;
        let sum = {
            let mark = mark.clone();
            let group = self.group().shard();
            WHOLE_SHARDS
                .run(move || {
                    checksum::read_log(&*mark.reader, group)?;
                    checksum::of_shard(&mark)
                })
                .await
                .ok_or_else(|| {
                    Error::internal("a checksum did not finish: the node is stopping or has failed; see its log")
                })??
        };

        self.forget_mark(name);
        Ok(sum)
    }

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
