//! Merges of adjacent shards: checks the request and writes the desired state; the nodes carry it out.

use trivet_base::catalog::{Directory, change};
use trivet_base::types::{Error, NodeId, Reason, Result, ShardId, Timestamp, Write};
use trivet_node::peers::ask::Question;
use trivet_node::replicas::MergeNews;
use trivet_wire::admin::ShardDetails;

use super::{Control, VERB_TIMEOUT};

/// A request between nodes to merge two shards.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub(super) struct MergeAsk {
    pub(super) left: ShardId,
    pub(super) right: ShardId,
}

impl Question for MergeAsk {
    const KIND: &'static str = "merge";
    type Answer = Timestamp;
}

impl Control {
    /// Requests that a shard absorbs its right neighbour. Returns when this node's catalog cache shows the request.
    ///
    /// Both shards keep serving while the replicas of the right one move to the nodes of the left one. Shortly
    /// afterwards they become one shard. If a member fails at that point, the merge is aborted, both shards keep their
    /// ranges, and the client has to request the merge again. If this merge was requested already, the call succeeds
    /// again. With `dry_run` it returns what the left shard would become.
    ///
    /// Errors: `UNKNOWN_SHARD`; `INVALID_REQUEST` if the right shard does not follow the left one; `CONFLICT` if one of
    /// them is being split, or merged with another; `NO_QUORUM` if one of them has no leader.
    pub async fn merge_shards(&self, left: ShardId, right: ShardId, dry_run: bool) -> Result<ShardDetails> {
        let wish = MergeAsk { left, right };
        // The shards may have been split or merged since this node's catalog cache was updated.
        self.hear_newest().await?;
        let (one, other) = (self.descriptor(left)?, self.descriptor(right)?);
        // Refuses shards without a leader: a group that never had one must first be bootstrapped by its initial
        // members.
        self.leader_of(&one).await?;
        self.leader_of(&other).await?;
        if dry_run {
            self.check_merge(wish).await?;
            let mut details = self.details_of(&one);
            details.end = other.end.clone().into();
            return Ok(details);
        }
        let revision = self.node.member().ask_system_leader_for(&wish, VERB_TIMEOUT).await?;
        self.hear_of(revision).await?;
        Ok(self.details_of(&*self.descriptor(left)?))
    }

    /// Writes the desired merge, on the leader of shard 0. Returns a revision of the catalog that contains it.
    pub(super) async fn merge_here(&self, wish: MergeAsk) -> Result<Timestamp> {
        self.check_merge(wish).await?;
        let begin = || self.change(|directory| Ok(wanted(directory, wish)?.map(|write| ((), write))));
        let begun = self.apart(&[wish.left, wish.right], begin).await?;
        if begun.is_some() {
            tracing::info!(shard = %wish.left, right = %wish.right, "merging two shards");
        }
        Ok(self.node.directory().revision())
    }

    /// Checks that two shards can be merged: each node that would get a replica of the right shard must be able to take
    /// it.
    async fn check_merge(&self, wish: MergeAsk) -> Result<()> {
        let directory = self.node.directory();
        let begins = match wanted(&directory, wish) {
            Err(error) if self.is_due_to_carrier(&[wish.left, wish.right], &error) => true,
            write => write?.is_some(),
        };
        if begins {
            for node in newcomers(&directory, wish) {
                self.is_free_for(wish.right, node).await?;
            }
        }
        Ok(())
    }

    /// Records in the catalog, on the leader of shard 0, that two shards were merged or that their merge was aborted.
    pub(super) async fn note_merge(&self, news: MergeNews) -> Result<()> {
        let noted = self
            .change(|directory| {
                let note = if news.merged { change::finish_merge } else { change::abandon_merge };
                let write = note(directory, news.shard, news.epoch)?;
                Ok(write.map(|write| ((), write)))
            })
            .await?;
        if noted.is_some() {
            tracing::info!(shard = %news.shard, merged = news.merged, "a merge has ended");
        }
        Ok(())
    }
}

/// The write that requests the merge; `None` if it is requested already.
fn wanted(directory: &Directory, wish: MergeAsk) -> Result<Option<Write>> {
    let known = |shard: ShardId| {
        directory.shard(shard).ok_or_else(|| Error::new(Reason::UnknownShard, format!("there is no shard {shard}")))
    };
    let (left, right) = (known(wish.left)?, known(wish.right)?);
    if left.table != right.table || left.end != right.start {
        return Err(Error::invalid(format!(
            "{} does not begin where {} ends: only adjacent shards can be merged, the left one named first; `trivet shard list` \
             shows their order",
            right.id, left.id
        )));
    }
    change::begin_merge(directory, left.id).map(|(_, write)| write)
}

/// The nodes on which the right shard needs a new replica.
fn newcomers(directory: &Directory, wish: MergeAsk) -> Vec<NodeId> {
    let (Some(left), Some(right)) = (directory.shard(wish.left), directory.shard(wish.right)) else {
        return Vec::new();
    };
    let nodes = left.replicas.iter().map(|replica| replica.node);
    nodes.filter(|&node| right.replica_on(node).is_none()).collect()
}
