//! The requests that the leaders of a table's shards send each other for its owner.

use std::sync::Arc;

use futures::StreamExt;
use serde::{Deserialize, Serialize};
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::SlotRange;
use trivet_base::runtime::Instant;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Error, Reason, Result, ShardDescriptor, ShardId, Timestamp};
use trivet_shard::{LocalViews, OwnerCommand, State};

use crate::membership::Member;
use crate::peers::ask::Question;

/// Maximum number of requests that one sender has in flight.
const REQUESTS_MAX: usize = 16;

/// Stores notices in the home of their owners.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct NoticeAsk {
    pub shard: ShardId,
    pub owners: Vec<SlotRange>,
    pub source: SlotRange,
    pub generation: u64,
}

impl Question for NoticeAsk {
    const KIND: &'static str = "owner_notice";
    /// False if the shard is not the home of all these owners.
    type Answer = bool;
}

impl NoticeAsk {
    pub async fn answer(self, member: &Member, deadline: Instant) -> Result<bool> {
        let NoticeAsk { shard, owners, source, generation } = self;
        let home = member.hosted(shard)?;
        home.change_ownership(home.epoch(), OwnerCommand::Notify { owners, source, generation }, deadline).await
    }
}

/// Requests what a shard stores for its owner, confirmed by a quorum.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct OwnershipAsk {
    shard: ShardId,
}

impl Question for OwnershipAsk {
    const KIND: &'static str = "ownership";
    type Answer = ShardOwnership;
}

impl OwnershipAsk {
    pub async fn answer(self, member: &Member, deadline: Instant) -> Result<ShardOwnership> {
        let shard = member.hosted(self.shard)?;
        shard.confirm(deadline).await?;
        ShardOwnership::of(&shard.state())
    }
}

/// A summary of the [`Ownership`](trivet_shard::Ownership) of one shard.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ShardOwnership {
    pub slots: SlotRange,
    pub path: Option<String>,
    pub is_retiring: bool,
    pub generation: u64,
    pub views: LocalViews,
    pub notices: usize,
}

impl ShardOwnership {
    fn of(state: &State) -> Result<ShardOwnership> {
        // The state of a sealed shard may live on elsewhere.
        if state.sealed_for.is_some() {
            return Err(shards_change());
        }

        let ownership = &state.ownership;
        Ok(ShardOwnership {
            slots: state.slots(),
            path: ownership.path.as_ref().map(|path| path.as_str().to_owned()),
            is_retiring: ownership.is_retiring,
            generation: ownership.generation,
            views: ownership.views.clone(),
            notices: ownership.notices.len(),
        })
    }

    /// Whether the shard checks this owner, and has not begun to give it up.
    pub fn is_active(&self, path: &str) -> bool {
        self.path.as_deref() == Some(path) && !self.is_retiring
    }
}

/// Revokes permits of a shard, and requests a version that covers their writes.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct RevokeAsk {
    pub shard: ShardId,
    /// The last generation to revoke, if any.
    pub generation: Option<u64>,
}

impl Question for RevokeAsk {
    const KIND: &'static str = "revoke_permits";
    type Answer = RevokedSource;
}

/// The answer to a [`RevokeAsk`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct RevokedSource {
    pub ownership: ShardOwnership,
    /// This version covers each write of an earlier generation, and each write from before the shard checked its path.
    pub written: Timestamp,
}

impl RevokeAsk {
    pub async fn answer(self, member: &Member, deadline: Instant) -> Result<RevokedSource> {
        let shard = member.hosted(self.shard)?;
        shard.confirm(deadline).await?;

        let before = shard.state();
        if let Some(generation) = self.generation.filter(|&it| it >= before.ownership.generation) {
            shard.change_ownership(before.epoch, OwnerCommand::Revoke(generation), deadline).await?;
        }
        let ownership = ShardOwnership::of(&shard.state())?;

        // A transaction that was prepared under a revoked permit can still commit.
        let written = if planted::is(Bug::LockedNoticeSkipped) {
            shard.state().resolved()
        } else {
            shard.await_transactions(deadline).await?;
            shard.state().last_timestamp
        };

        // A split would have taken locks away.
        if shard.epoch() != before.epoch {
            return Err(shards_change());
        }
        Ok(RevokedSource { ownership, written })
    }
}

/// Sends each request to the leader of its shard. The answers come in any order.
pub(super) async fn ask_leaders<Q: Question>(
    member: &Member,
    questions: Vec<(Arc<ShardDescriptor>, Q)>,
) -> Vec<Result<Q::Answer>> {
    let mut requests = Vec::with_capacity(questions.len());
    for (shard, question) in &questions {
        requests.push(member.unless_down(shard, member.ask_shard_leader(shard, question)));
    }
    futures::stream::iter(requests).buffer_unordered(REQUESTS_MAX).collect().await
}

/// What all shards of a table store for its owner.
pub(super) async fn ownership_of_all(member: &Member, table: &TableEntry) -> Result<Vec<ShardOwnership>> {
    let questions = table.shards.iter().map(|shard| (shard.clone(), OwnershipAsk { shard: shard.id })).collect();
    let shards = ask_leaders(member, questions).await.into_iter().collect::<Result<Vec<_>>>()?;

    // After a split that the catalog cache lacks, the answers leave a gap.
    if !SlotRange::ALL.is_covered_by(shards.iter().map(|shard| shard.slots)) {
        return Err(shards_change());
    }
    Ok(shards)
}

fn shards_change() -> Error {
    Error::new(Reason::WrongEpoch, "shards of the table are being split, merged or moved: try again")
}
