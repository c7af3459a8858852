//! The commands of the link that feeds a table.
//!
//! A *claim* makes one runner the only writer of the shard. A *feed* changes rows and the position of their range
//! together, if it has the token of the claim and begins at the range's position. So each change of a source takes effect
//! once, even if messages are late or duplicated. A refused feed is an ordinary outcome and changes nothing.
//!
//! Tokens order the runners of one link. Revisions of the catalog order links and clients: a claim names a revision at
//! which its link existed, and a client's write one at which the table had no link. The later revision wins. So the first
//! write after `link drop` ends the claim, and a node with an outdated catalog can neither write nor end a claim.
//!
//! Invariants
//! - Every applied feed gets a new timestamp, even without rows. A mark is such a timestamp.
//! - Every row gets a version, even the deletion of an absent key. So a repair sees that the key has changed.
//! - Claims and feeds apply only while the shard has no locks, which could become versions later.
//!
//! `state` has the claim and the positions, `apply` evaluates commands, and `codec` has their formats.

mod apply;
mod codec;
mod state;
#[cfg(test)]
mod tests;

use std::time::Duration;

use trivet_base::runtime::Instant;
use trivet_base::types::{Claim, Epoch, Fed, FedRange, Feed, LinkId, Outcome, Reason, Result, Role, Timestamp};

pub use self::state::Feeds;
use crate::handle::{Served, Shard, SourceProof};
use crate::proposing::command::Command;
use crate::proposing::proposer::PendingKind;

/// One command of a link.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "nearly all commands are feeds, and a command is boxed whole")]
pub enum FeedCommand {
    /// Claims the whole shard.
    Claim {
        /// The link whose runner becomes the only writer.
        link: LinkId,
        /// The token of the runner. A later runner of the same link has a greater one.
        token: u64,
        /// A revision of the catalog at which the link fed the table.
        revision: Timestamp,
    },
    /// Writes rows, whose keys are encoded.
    Feed(Feed),
}

impl FeedCommand {
    /// Approximate size in the log, in bytes.
    pub(super) fn bytes(&self) -> usize {
        match self {
            FeedCommand::Claim { .. } => 0,
            FeedCommand::Feed(feed) => feed.bytes() + 8 * (feed.rows.len() + feed.expires_ms.len()),
        }
    }
}

impl Shard {
    /// The link that has claimed the shard, and a revision of the catalog at which it fed the table.
    pub fn claimant(&self) -> Option<(LinkId, Timestamp)> {
        let state = self.shared.state.load();
        Some((state.feeds.link()?, state.feeds.revision))
    }

    /// Claims the shard for a link that fed its table at this `revision` of the catalog. Returns the ranges from
    /// [`Claim::start`] on.
    ///
    /// Errors: as for [`Shard::write`]; `KEY_LOCKED`; `PRECONDITION_FAILED` after a later claim or write.
    pub async fn claim(
        &self,
        epoch: Epoch,
        claim: &Claim,
        revision: Timestamp,
        deadline: Instant,
    ) -> Result<Served<Vec<FedRange>>> {
        let Claim { link, token, ref start } = *claim;
        self.commit_for_link(epoch, FeedCommand::Claim { link, token, revision }, deadline).await?;

        // Further entries may have been applied since the claim.
        let state = self.state();
        if !state.owns(start) {
            return Err(self.wrong_epoch());
        }
        if !state.feeds.is_claimed_by(link, token) {
            return Err(state::superseded());
        }
        Ok(self.served_to_link(state.feeds.ranges(start, &state.end), epoch))
    }

    /// Commits a feed with distinct, encoded keys that was routed by `epoch`.
    ///
    /// Errors: as for [`Shard::write`]; `KEY_LOCKED`; `INVALID_REQUEST` for a key outside the feed's range.
    pub async fn feed(&self, epoch: Epoch, feed: Feed, deadline: Instant) -> Result<Served<Fed>> {
        if let Some((first, _)) = feed.rows.first() {
            self.load.count(first);
            self.load.count_written(feed.rows.len());
        }

        // Wait outside the log, because the router would propose a refused feed again at once.
        self.check_writable()?;
        let released = self.await_state(|state| state.ownership.path.is_none(), deadline).await;
        if released.is_err_and(|error| error.reason == Reason::KeyLocked) {
            return Err(apply::owner_is_checked());
        }

        let outcome = self.commit_for_link(epoch, FeedCommand::Feed(feed), deadline).await?;
        Ok(self.served_to_link(apply::fed(&outcome), epoch))
    }

    async fn commit_for_link(&self, epoch: Epoch, command: FeedCommand, deadline: Instant) -> Result<Outcome> {
        self.check_writable()?;
        let unlocked = self.await_state(|state| !state.pending.has_locks(), deadline).await;
        unlocked.map_err(|error| if error.reason == Reason::TooStale { self.not_leader() } else { error })?;

        let command = Command { epoch, feed: Some(Box::new(command)), ..Command::default() };
        self.enqueue(PendingKind::Command(command.to_log()), command.bytes(), deadline).await
    }

    fn served_to_link<T>(&self, body: T, epoch: Epoch) -> Served<T> {
        Served {
            body,
            role: Role::Leader,
            as_of: self.state().last_timestamp,
            age: Some(Duration::ZERO),
            epoch,
            source: SourceProof::None,
        }
    }
}
