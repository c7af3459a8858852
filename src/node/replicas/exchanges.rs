//! Carries out the changes of a carrier's guests that the catalog wants. The carrier's leader takes all steps. Each is
//! safe to repeat, and the next round of the reconciler continues after a crash at any point.
//!
//! Shards *join* by the steps of a merge (`merges`), with the carrier in the place of the left shard:
//! 1. `control` writes the intent into the rows of the carrier and the shards (`catalog::change::begin_joining`).
//! 2. The leader of each shard seals it. A sealed shard serves no requests.
//! 3. The node of each member of the carrier confirms that its replicas of all these shards are durably sealed.
//! 4. One entry of the carrier's log makes them its guests.
//! 5. `control` writes the result to the catalog, where clients find the new epochs.
//!
//! If step 2, 3 or 4 fails, or if a member is missing, the leader aborts the change like a merge. It never waits for a
//! member, because no guest can leave while the change is open.
//!
//! Guests *leave* by one entry, which needs only the carrier's quorum and is never aborted. Their new groups begin with
//! the members that the carrier really has. The reconciler then adds the other desired members.

use std::sync::Arc;

use futures::future::{join_all, try_join_all};
use trivet_base::catalog::Directory;
use trivet_base::runtime::{Instant, spawn, timeout_at};
use trivet_base::types::{
    Epoch, Error, ExchangeIntent, NodeId, Reason, ReplicaDescriptor, ReplicaId, Result, ShardDescriptor, ShardId,
};
use trivet_raft::Status;
use trivet_shard::{Abandon, ChildReplica, Exchange, Leaver, Shard};

use super::busy::ReconcileStep;
use super::hosting::Host;
use super::merges::{self, MEMBER_TIMEOUT, MergeStage, PROPOSAL_TIMEOUT, SealedAsk};
use crate::peers::ask::Question;

/// Notifies the leader of shard 0 that a change of guests is complete, or that it was aborted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ExchangeEvent {
    /// The carrier whose guests were to change.
    pub carrier: ShardId,
    /// The carrier's epoch before the change.
    pub epoch: Epoch,
    /// False if the change was aborted.
    pub done: bool,
}

impl Question for ExchangeEvent {
    const KIND: &'static str = "exchange_news";
    type Answer = ();
}

/// Asks a node whether its replicas of all joining shards are sealed.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct AllSealedAsk(pub Vec<SealedAsk>);

impl Question for AllSealedAsk {
    const KIND: &'static str = "all_sealed";
    type Answer = ();
}

/// Asks a node whether its replica of a carrier has durably applied the log up to an index.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct StoredAsk {
    /// A carrier of which the receiver has a replica.
    pub carrier: ShardId,
    /// The carrier's replica on the node.
    pub replica: ReplicaId,
    /// The index of the last log entry that must be durable.
    pub index: u64,
}

impl Question for StoredAsk {
    const KIND: &'static str = "stored";
    type Answer = ();
}

/// Takes the next step of the change of guests that the catalog wants, if any. Only the carrier's leader calls this.
/// Returns at once.
pub fn advance(host: &Arc<Host>, carrier: &Arc<Shard>, directory: &Arc<Directory>) {
    if directory.shard(carrier.id()).is_none_or(|row| row.exchange.is_none()) {
        return;
    }

    let Some(begun) = host.busy.begin(ReconcileStep::Exchange, carrier.id()) else { return };
    let host = host.clone();
    let carrier = carrier.clone();
    let directory = directory.clone();
    spawn(async move {
        let _begun = begun;
        if let Err(error) = carry_out(&host, &carrier, &directory).await {
            tracing::debug!(carrier = %carrier.id(), %error, "a change of guests is not done yet");
        }
    });
}

async fn carry_out(host: &Host, carrier: &Shard, directory: &Directory) -> Result<()> {
    let Some(row) = directory.shard(carrier.id()) else { return Ok(()) };
    let Some(intent) = &row.exchange else { return Ok(()) };
    let deadline = || host.member.clock().now() + PROPOSAL_TIMEOUT;
    let stage = || MergeStage::from_epochs(carrier.state().epoch, row.epoch, intent.sealed);

    if stage() == MergeStage::Open {
        let status = carrier.group().status();
        let exchange = Exchange {
            epoch: row.epoch,
            sealed: intent.sealed,
            members_at: status.members_at,
            joining: intent.joining.clone(),
            leaving: leavers(directory, intent, &status),
        };

        if intent.joining.is_empty() {
            if status.joint {
                return Ok(());
            }
            carrier.exchange(&exchange, deadline()).await?;
        } else {
            let joined = async {
                seal_all(host, directory, row, intent, &status).await?;
                carrier.exchange(&exchange, deadline()).await
            };
            if let Err(error) = joined.await {
                tracing::info!(carrier = %row.id, %error, "shards cannot join their carrier now");
                carrier.abandon(Abandon { epoch: row.epoch, next: intent.sealed }, deadline()).await?;
            }
        }
    }

    // Only the carrier's log decides the result: a proposal that has timed out may still have committed.
    let done = match stage() {
        MergeStage::Unknown | MergeStage::Open => return Ok(()),
        MergeStage::Merged => true,
        MergeStage::Abandoned => {
            let serving = intent.joining.iter().filter_map(|&shard| directory.serving(shard));
            let released = serving.map(|shard| merges::release(host, shard, intent.sealed, directory.recovery()));
            // One shard without a leader must not keep the others sealed.
            join_all(released).await.into_iter().collect::<Result<()>>()?;
            false
        }
    };

    host.member.ask_system_leader(&ExchangeEvent { carrier: row.id, epoch: row.epoch, done }).await
}

/// The leaving guests, each with those of its desired members that are on the node of a member of the carrier.
fn leavers(directory: &Directory, intent: &ExchangeIntent, status: &Status) -> Vec<Leaver> {
    let member = |&ReplicaDescriptor { id, node, incarnation, .. }: &ReplicaDescriptor| {
        let voter = status.voters.values().any(|&there| there == node);
        let learner = status.learners.values().any(|&there| there == node);
        (voter || learner).then_some(ChildReplica { replica: id, node, incarnation, voter })
    };
    let leaver = |(shard, replicas): &(ShardId, Vec<ReplicaDescriptor>)| {
        let generation = directory.shard(*shard)?.generation + 1;
        Some(Leaver { shard: *shard, generation, replicas: replicas.iter().filter_map(member).collect() })
    };
    intent.leaving.iter().filter_map(leaver).collect()
}

/// Seals all joining shards, and waits until the seals are durable on the node of every member of the carrier.
async fn seal_all(
    host: &Host,
    directory: &Directory,
    carrier: &ShardDescriptor,
    intent: &ExchangeIntent,
    status: &Status,
) -> Result<()> {
    let conflict = |why: &str| Error::new(Reason::Conflict, why);
    let shards: Option<Vec<_>> = intent.joining.iter().map(|&shard| directory.serving(shard)).collect();
    let shards = shards.ok_or_else(|| conflict("the table of a joining shard was dropped"))?;

    let is_recovered = |shard: ShardId| directory.recovery().is_some_and(|row| row.concerns(shard));
    if is_recovered(carrier.id) || intent.joining.iter().copied().any(is_recovered) {
        return Err(merges::recovered());
    }
    if !merges::is_ready(&carrier.replicas, status) {
        return Err(conflict("a member of the carrier is missing or lags"));
    }

    let ask = async |node: NodeId, indexes: &[Option<u64>]| {
        let one = |(shard, &index): (&&Arc<ShardDescriptor>, &Option<u64>)| {
            Some(SealedAsk { shard: shard.id, replica: shard.replica_on(node)?.id, into: carrier.id, index })
        };
        let questions: Option<Vec<SealedAsk>> = shards.iter().zip(indexes).map(one).collect();
        let questions = questions.ok_or_else(|| conflict("a joining shard is not on all nodes of the carrier"))?;
        host.member.peers().ask_for(node, &AllSealedAsk(questions), MEMBER_TIMEOUT).await
    };
    let nodes: Vec<NodeId> = carrier.replicas.iter().map(|replica| replica.node).collect();

    // Seal nothing unless all nodes have just responded.
    let unsealed = vec![None; shards.len()];
    try_join_all(nodes.iter().map(|&node| ask(node, &unsealed))).await?;
    let sealed = try_join_all(shards.iter().map(|shard| merges::seal(host, shard, carrier.id, intent.sealed))).await?;
    let indexes: Vec<Option<u64>> = sealed.into_iter().map(Some).collect();
    try_join_all(nodes.iter().map(|&node| ask(node, &indexes))).await.map(drop)
}

impl Host {
    /// Answers a [`StoredAsk`]: waits until the replica has applied the index and that is on disk.
    pub async fn stored(&self, question: StoredAsk, deadline: Instant) -> Result<()> {
        let carrier = self.member.hosted(question.carrier)?;
        let applied = timeout_at(deadline, carrier.group().wait_applied(question.index)).await;
        if carrier.replica() != question.replica || !matches!(applied, Some(Ok(()))) {
            let why = format!("{} of {} has not applied the entry {}", question.replica, carrier.id(), question.index);
            return Err(Error::new(Reason::NotReady, why));
        }
        self.sync().await
    }
}
