//! The newest versions of source shards, each confirmed by a quorum.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{join, join_all};
use trivet_base::keyspace::SlotRange;
use trivet_base::runtime::Instant;
use trivet_base::types::{Epoch, Error, NodeId, Reason, Result, ShardDescriptor, ShardId, Timestamp};
use trivet_shard::{Feeds, LocalViews, Shard, State};

use super::source_age::{SourceAge, has_its_link};
use crate::membership::Member;
use crate::peers::ask::Question;

/// How long a local replica of a source may take to prove that it is current. After that, the leader is asked.
const HERE_WAIT: Duration = Duration::from_millis(100);

/// Requests the newest versions of source shards from a node. An entry of the answer is `None` if the node does not
/// lead the shard or could not confirm the version.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct NewestAsk {
    /// The source shards.
    pub shards: Vec<ShardId>,
    /// Whether a reader waits until a view has applied these versions.
    pub awaited: bool,
}

impl Question for NewestAsk {
    const KIND: &'static str = "newest_of_several";
    type Answer = Vec<Option<NewestAnswer>>;
}

/// Requests the newest version of one source shard from its leader.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct NewestOfOneAsk(NewestAsk);

impl Question for NewestOfOneAsk {
    const KIND: &'static str = "newest";
    type Answer = NewestAnswer;
}

/// The newest version of a source shard.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct NewestAnswer {
    /// First encoded key of the shard.
    pub start: Vec<u8>,
    /// First encoded key after the shard.
    pub end: Vec<u8>,
    /// The newest version. It covers every write acknowledged before the request.
    pub at: Timestamp,
    /// The source age of that version, at a moment after the request.
    #[serde(default, skip_serializing_if = "SourceAge::is_unmarked")]
    pub source_age: SourceAge,
    /// The revision of the catalog that the claim of the shard names, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub claimed_at: Option<Timestamp>,
    /// The fence of the shard, if it has one. A view of the shard's table may have lost its name since that revision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fence: Option<Timestamp>,
    /// The version of the last write up to `at`.
    #[serde(default)]
    pub written: Option<Timestamp>,
    /// The cut of the link that feeds the shard, if it is readable. It has all changes that the source age promises.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link_cut: Option<Timestamp>,
    /// The mark of the shard, or zero if it has none. `None` unless its link has fed it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link_mark: Option<Timestamp>,
    /// What a local read needs, if the shard has local views.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) home: Option<HomeAnswer>,
}

/// What a shard stores as the home of its owners.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(super) struct HomeAnswer {
    /// Changes whenever notices are removed or a view becomes local.
    pub settled: (Epoch, u64),
    pub views: LocalViews,
    pub notices: Vec<NoticedSource>,
}

/// The slots of a source in which rows of some owners may have been written.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(super) struct NoticedSource {
    pub owners: SlotRange,
    pub source: SlotRange,
}

impl HomeAnswer {
    fn of(state: &State) -> Option<HomeAnswer> {
        let ownership = Some(&state.ownership).filter(|ownership| !ownership.views.is_empty())?;
        let notices =
            ownership.notices.iter().map(|it| NoticedSource { owners: it.owners, source: it.source }).collect();
        Some(HomeAnswer { settled: (state.epoch, ownership.changes), views: ownership.views.clone(), notices })
    }
}

impl NewestAnswer {
    /// The answer of a replica, once it has proven that it is current and its prepared transactions have ended.
    async fn confirm(member: &Member, replica: &Shard, awaited: bool, deadline: Instant) -> Result<NewestAnswer> {
        let earlier = replica.confirm_state(deadline, awaited).await?;
        if earlier.is_none() {
            replica.await_transactions(deadline).await?;
        }

        let state = replica.state();
        if state.sealed_for.is_some() {
            return Err(Error::new(Reason::WrongEpoch, format!("{} is being merged into another shard", replica.id())));
        }

        // Nobody needs to wait for the writes that were applied during the confirmation.
        let covering = earlier.as_ref().filter(|earlier| earlier.epoch == state.epoch).unwrap_or(&state);
        let source_age = SourceAge::measure(member, replica.id(), covering).await;
        let claimed_at = replica.claimant().map(|(_, revision)| revision);
        let feeds = Some(&covering.feeds).filter(|it| it.is_fed() && has_its_link(member, covering));
        Ok(NewestAnswer {
            start: state.start.to_vec(),
            end: state.end.to_vec(),
            at: covering.last_timestamp,
            written: Some(covering.written.last()),
            source_age,
            claimed_at,
            link_cut: feeds.and_then(Feeds::cut).filter(|cut| *cut >= covering.horizon),
            link_mark: feeds.map(|feeds| feeds.mark().unwrap_or_default()),
            home: HomeAnswer::of(&state),
            fence: Some(state.fence).filter(|&fence| fence != Timestamp::ZERO),
        })
    }
}

/// Queries the shards concurrently. The answers keep the order of the request, with `None` for a shard that fails.
pub async fn answer_several(member: &Member, question: NewestAsk, deadline: Instant) -> Vec<Option<NewestAnswer>> {
    let asked = question.shards.iter().map(|&shard| newest_here(member, shard, question.awaited, deadline));
    let mut answers: Vec<_> = join_all(asked).await.into_iter().map(Result::ok).collect();

    // A local read asks one shard. Other reads have no use for the notices.
    if answers.len() > 1 {
        answers.iter_mut().flatten().for_each(|answer| answer.home = None);
    }
    answers
}

/// Answers a [`NewestOfOneAsk`].
pub async fn answer_one(
    member: &Member,
    NewestOfOneAsk(question): NewestOfOneAsk,
    deadline: Instant,
) -> Result<NewestAnswer> {
    let [shard] = question.shards[..] else {
        return Err(Error::invalid("a request for the newest version must name exactly one shard"));
    };
    newest_here(member, shard, question.awaited, deadline).await
}

/// The newest version of a shard that this node leads.
async fn newest_here(member: &Member, shard: ShardId, awaited: bool, deadline: Instant) -> Result<NewestAnswer> {
    let replica = member.hosted(shard)?;
    if !replica.is_leader() {
        return Err(replica.not_leader());
    }
    NewestAnswer::confirm(member, &replica, awaited, deadline).await
}

/// Requests the newest versions of these shards with few messages. If this node hosts a replica of a shard, the replica
/// confirms its newest version itself, over the existing connection to its leader. The other shards are grouped by
/// their likely leaders, and each of these nodes gets one request. If a shard is still without an answer, its
/// current leader gets a separate request.
pub async fn newest_of_shards(
    member: &Member,
    shards: impl Iterator<Item = &Arc<ShardDescriptor>>,
    awaited: bool,
) -> Result<Vec<NewestAnswer>> {
    let mut here = Vec::new();
    let mut of_nodes: BTreeMap<NodeId, Vec<&Arc<ShardDescriptor>>> = BTreeMap::new();
    let mut alone = Vec::new();
    let mut count = 0;
    for shard in shards {
        count += 1;
        match member.current_replica(shard) {
            Some(replica) => here.push((replica, shard)),
            None => match member.likely_leader(shard).or_else(|| shard.voter_nodes().next()) {
                Some(leader) => of_nodes.entry(leader).or_default().push(shard),
                None => alone.push(shard),
            },
        }
    }

    let deadline = member.clock().now() + HERE_WAIT;
    let proven = here.into_iter().map(|(replica, shard)| async move {
        (NewestAnswer::confirm(member, &replica, awaited, deadline).await.ok(), shard)
    });
    let asked = of_nodes.into_iter().map(|(leader, shards)| async move {
        let question = NewestAsk { shards: shards.iter().map(|shard| shard.id).collect(), awaited };
        let answer = member.peers().ask(leader, &question).await;
        let answers = answer.ok().filter(|answers| answers.len() == shards.len());
        answers.unwrap_or_else(|| vec![None; shards.len()]).into_iter().zip(shards)
    });
    let (proven, asked) = join(join_all(proven), join_all(asked)).await;

    let mut newest = Vec::new();
    for (answer, shard) in proven.into_iter().chain(asked.into_iter().flatten()) {
        match answer {
            Some(answer) => newest.push(answer),
            None => alone.push(shard),
        }
    }

    // Only an error of this last resort fails the call.
    let asked = alone.into_iter().map(|shard| async move {
        let question = NewestOfOneAsk(NewestAsk { shards: vec![shard.id], awaited });
        member.ask_shard_leader(shard, &question).await
    });
    for answer in join_all(asked).await {
        newest.push(answer?);
    }

    assert!(newest.len() == count, "{} newest versions were collected for {count} shards", newest.len());
    Ok(newest)
}
