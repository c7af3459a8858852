//! Carries out merges: the leader of the left shard makes its shard absorb the adjacent shard on the right, and every
//! node removes its replica of the absorbed shard.
//!
//! A merge has the following steps. Each is safe to repeat, and the next round of the reconciler continues after a
//! crash at any point.
//! 1. `control` writes the intended merge into the rows of both shards in the catalog, and assigns the right shard's
//!    replicas to the nodes of the left shard's replicas (`catalog::change::begin_merge`). `members` moves them there.
//! 2. When both groups have the desired members, the left shard's leader asks the right shard's leader to seal the
//!    right shard. A sealed shard serves no requests.
//! 3. The left shard's leader asks every node of its group whether the replica of the right shard there is sealed, and
//!    whether the seal is on disk.
//! 4. The left shard's leader proposes that its shard absorbs the right one; every replica applies this
//!    (`shard::merging`).
//! 5. The left shard's leader asks `control` to write the single remaining shard to the catalog (`finish_merge`), where
//!    clients find it.
//!
//! From step 2 to step 5 no shard serves the right range; clients notice this as a pause. So step 2 starts only when no
//! known obstacle remains for steps 3 and 4: all members have caught up and have just responded.
//!
//! If step 3 still fails, the left shard's leader aborts the merge instead of waiting until a failed node returns.
//! First the left shard's log records the abort. From then on the left shard never absorbs the right one. Next the
//! right shard's log records the abort, and the right shard serves its range again. Finally the catalog is updated
//! (`abandon_merge`). The client that requested the merge has to request it again.
//!
//! A merge is also aborted if one of the two shards was recovered from a lost quorum: the recovery has replaced the
//! members of this shard, and the shard must serve requests at once. If no replica of the right shard survives, only
//! the left shard and the catalog record the abort.

use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use trivet_base::catalog::{RecoveredReplica, RecoveryRow};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Instant, spawn, spawn_blocking, timeout_at};
use trivet_base::types::{
    Epoch, Error, MergeIntent, NodeId, Reason, ReplicaDescriptor, ReplicaId, ReplicaRole, Result, ShardDescriptor,
    ShardId,
};
use trivet_raft::Status;
use trivet_shard::{Abandon, Absorb, Seal, Shard};

use super::busy::ReconcileStep;
use super::hosting::Host;
use super::members::{are_as_wanted, has_caught_up};
use crate::peers::ask::Question;

/// Timeout for each log entry that a merge proposes.
pub(super) const PROPOSAL_TIMEOUT: Duration = Duration::from_secs(3);

/// Timeout for each member to confirm that it is sealed. It is short because no shard serves the range meanwhile.
pub(super) const MEMBER_TIMEOUT: Duration = Duration::from_secs(1);

/// Errors that prove that the receiver of [`SealAsk`] has not proposed a seal.
const NOTHING_DONE: [Reason; 4] = [Reason::Conflict, Reason::NotLeader, Reason::NoQuorum, Reason::ShardNotHere];

/// Notifies the leader of shard 0 that a merge is complete, or that it was aborted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct MergeEvent {
    /// The left shard.
    pub shard: ShardId,
    /// The left shard's epoch before the merge.
    pub epoch: Epoch,
    /// True if the shards were merged, false if the merge was aborted.
    pub merged: bool,
}

/// Tells the leader of the right shard to seal it.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct SealAsk {
    shard: ShardId,
    #[serde(default)]
    generation: u32,
    /// The current epoch of the right shard, and its epoch once sealed.
    epoch: Epoch,
    sealed: Epoch,
    /// The left shard.
    into: ShardId,
    /// The members that the right shard must have.
    replicas: Vec<ReplicaDescriptor>,
}

/// Asks a node whether its replica of the right shard is sealed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct SealedAsk {
    pub(super) shard: ShardId,
    pub(super) replica: ReplicaId,
    pub(super) into: ShardId,
    /// Index of the log entry that the replica must have applied. `None` only asks whether the replica exists.
    pub(super) index: Option<u64>,
}

/// Tells the leader of the right shard that the merge was aborted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ReleaseAsk {
    shard: ShardId,
    #[serde(default)]
    generation: u32,
    /// The epoch that the seal gives to the right shard.
    sealed: Epoch,
}

impl Question for MergeEvent {
    const KIND: &'static str = "merge_news";
    type Answer = ();
}

impl Question for SealAsk {
    const KIND: &'static str = "seal";
    /// A replica that has applied the log up to this index is sealed.
    type Answer = u64;
}

impl Question for SealedAsk {
    const KIND: &'static str = "sealed";
    type Answer = ();
}

impl Question for ReleaseAsk {
    const KIND: &'static str = "release";
    type Answer = ();
}

/// Takes the next step of the merge that the catalog wants, if any. Only the left shard's leader calls this. Returns at
/// once.
pub fn advance(host: &Arc<Host>, shard: &Arc<Shard>, descriptor: &Arc<ShardDescriptor>) {
    let Some(intent) = descriptor.merge else { return };
    let Some(begun) = host.busy.begin(ReconcileStep::Merge, shard.id()) else { return };

    let host = host.clone();
    let shard = shard.clone();
    let descriptor = descriptor.clone();
    spawn(async move {
        let _begun = begun;
        if let Err(error) = carry_out(&host, &shard, &descriptor, intent).await {
            tracing::debug!(shard = %shard.id(), right = %intent.right, %error, "a merge is not done yet");
        }
    });
}

/// The progress of a merge, according to the left shard's log alone. A carrier's change of guests has the same stages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MergeStage {
    /// Not known yet: a leader that was just elected has not applied everything that the catalog already reflects.
    Unknown,
    /// The merge has neither happened nor been aborted.
    Open,
    Abandoned,
    Merged,
}

impl MergeStage {
    pub(super) fn from_epochs(state: Epoch, wanted: Epoch, sealed: Epoch) -> MergeStage {
        match state {
            _ if state == wanted => MergeStage::Open,
            _ if state == sealed => MergeStage::Abandoned,
            _ if state > sealed => MergeStage::Merged,
            _ => MergeStage::Unknown,
        }
    }
}

async fn carry_out(
    host: &Arc<Host>,
    shard: &Arc<Shard>,
    descriptor: &ShardDescriptor,
    intent: MergeIntent,
) -> Result<()> {
    let directory = host.member.directory();
    let Some(right) = directory.shard(intent.right) else { return Ok(()) };
    let recovery = directory.recovery();
    let stage = || MergeStage::from_epochs(shard.state().epoch, descriptor.epoch, intent.sealed);

    if stage() == MergeStage::Open {
        let concerned = recovery.is_some_and(|row| row.concerns(shard.id()) || row.concerns(right.id));
        let done = if concerned { Err(recovered()) } else { merge(host, shard, descriptor, right, intent).await };
        match done {
            Ok(true) => tracing::info!(shard = %shard.id(), right = %right.id, "two shards were merged"),
            Ok(false) => return Ok(()),
            Err(error) => {
                tracing::info!(shard = %shard.id(), right = %right.id, %error, "a merge cannot be completed and is aborted: request it again");
                let off = Abandon { epoch: descriptor.epoch, next: intent.sealed };
                shard.abandon(off, host.member.clock().now() + PROPOSAL_TIMEOUT).await?;
            }
        }
    }

    // Only the shard's log decides the result: a proposal that has timed out may still have committed.
    let merged = match stage() {
        MergeStage::Unknown | MergeStage::Open => return Ok(()),
        MergeStage::Merged => true,
        MergeStage::Abandoned => {
            release(host, right, intent.sealed, recovery).await?;
            false
        }
    };

    let event = MergeEvent { shard: shard.id(), epoch: descriptor.epoch, merged };
    host.member.ask_system_leader(&event).await
}

/// Tells the leader of a shard to seal it for `into`. A replica that has applied the returned index is sealed.
pub(super) async fn seal(host: &Host, shard: &ShardDescriptor, into: ShardId, sealed: Epoch) -> Result<u64> {
    let ShardDescriptor { id, generation, epoch, .. } = *shard;
    let question = SealAsk { shard: id, generation, epoch, sealed, into, replicas: shard.replicas.clone() };
    host.member.ask_shard_leader(shard, &question).await
}

/// Tells the leader of a shard that the shard will not be absorbed, so that it serves its range again.
pub(super) async fn release(
    host: &Host,
    shard: &ShardDescriptor,
    sealed: Epoch,
    recovery: Option<&RecoveryRow>,
) -> Result<()> {
    if recovery.is_some_and(|row| row.gone.contains(&shard.id)) {
        return Ok(());
    }
    let question = ReleaseAsk { shard: shard.id, generation: shard.generation, sealed };
    host.member.ask_shard_leader(&with_survivor(shard, recovery), &question).await
}

pub(super) fn recovered() -> Error {
    Error::new(Reason::Conflict, "one of the two shards was recovered from a lost quorum")
}

/// The shard's descriptor, with the surviving replica added if the shard was recovered from a lost quorum. That replica
/// may be on a node that the catalog does not list for the shard.
fn with_survivor(shard: &ShardDescriptor, recovery: Option<&RecoveryRow>) -> ShardDescriptor {
    let mut shard = shard.clone();
    if let Some(recovered) = recovery.and_then(|row| row.of(shard.id)) {
        let RecoveredReplica { id, node, incarnation } = recovered.heir;
        shard.replicas.push(ReplicaDescriptor { id, node, incarnation, role: ReplicaRole::Voter });
    }
    shard
}

/// Seals the right shard and absorbs it. Returns false if the merge cannot begin yet. After an error the right shard
/// may be sealed, so the caller tries to abort the merge.
async fn merge(
    host: &Arc<Host>,
    shard: &Arc<Shard>,
    descriptor: &ShardDescriptor,
    right: &ShardDescriptor,
    intent: MergeIntent,
) -> Result<bool> {
    let status = shard.group().status();
    let is_sealed = || {
        let beside = host.replicas().get(right.id);
        beside.is_some_and(|beside| beside.state().sealed_for == Some(shard.id()))
    };
    let are_sealed = async |index: Option<u64>| {
        let beside = right.replicas.iter().map(|replica| {
            let question = SealedAsk { shard: right.id, replica: replica.id, into: shard.id(), index };
            async move { host.member.peers().ask_for(replica.node, &question, MEMBER_TIMEOUT).await }
        });
        try_join_all(beside).await
    };

    // A sealed shard serves nothing. So the merge may wait before the seal, but not after it.
    let lies_beside = |member: &NodeId| right.replica_on(*member).is_some();
    let ready = is_ready(&descriptor.replicas, &status)
        && status.voters.values().chain(status.learners.values()).all(lies_beside);
    if !is_sealed() && (!ready || are_sealed(None).await.is_err()) {
        return Ok(false);
    }
    if !ready {
        return Err(Error::new(
            Reason::Conflict,
            "the members of the left shard have changed since the right one was sealed",
        ));
    }

    let index = match seal(host, right, shard.id(), intent.sealed).await {
        Ok(index) => index,
        // This error proves that the receiver has not proposed a seal.
        Err(error) if NOTHING_DONE.contains(&error.reason) && !is_sealed() => return Ok(false),
        Err(error) => return Err(error),
    };
    are_sealed(Some(index)).await?;

    // Every member now has the seal on disk. The next entry commits the merge.
    let absorb = Absorb {
        epoch: descriptor.epoch,
        right: right.id,
        sealed: intent.sealed,
        end: right.end.clone().into(),
        members_at: status.members_at,
    };
    shard.absorb(&absorb, host.member.clock().now() + PROPOSAL_TIMEOUT).await?;
    Ok(true)
}

/// Whether a leader's group has exactly these members and, as far as the leader knows, all of them have caught up.
pub(super) fn is_ready(wanted: &[ReplicaDescriptor], status: &Status) -> bool {
    let has_all = |replica: &ReplicaDescriptor| replica.id == status.replica || has_caught_up(replica.id, status);
    are_as_wanted(wanted, status) && wanted.iter().all(has_all)
}

impl Host {
    /// Seals the right shard, on its leader. Refuses if the members differ from the listed ones or one of them lags. A
    /// replica that has applied the log up to the returned index is sealed.
    pub async fn seal(&self, question: SealAsk, deadline: Instant) -> Result<u64> {
        let shard = self.member_of(question.shard, question.generation)?;
        if !shard.is_leader() {
            return Err(Error::new(Reason::NotLeader, format!("{} does not lead {}", self.member.id(), shard.id()))
                .with_leader(shard.leader().map(|(_, leader)| leader)));
        }

        let status = shard.group().status();
        let state = shard.state();
        if (state.sealed_for, state.epoch) != (Some(question.into), question.sealed) {
            if !is_ready(&question.replicas, &status) {
                return Err(Error::new(
                    Reason::Conflict,
                    format!("{} does not have all desired members yet", shard.id()),
                ));
            }
            let SealAsk { epoch, sealed, into, .. } = question;
            let seal = Seal { epoch, sealed, into, members_at: status.members_at };
            shard.seal(seal, deadline).await?;
        }
        Ok(shard.group().applied())
    }

    /// Waits until this node's replica of the right shard is sealed and the seal is on disk.
    pub async fn sealed(&self, question: SealedAsk, deadline: Instant) -> Result<()> {
        self.all_sealed(&[question], deadline).await
    }

    /// Like [`Host::sealed`] for several shards, with one sync.
    pub async fn all_sealed(&self, questions: &[SealedAsk], deadline: Instant) -> Result<()> {
        for question in questions {
            self.has_applied_seal(question, deadline).await?;
        }
        if questions.iter().any(|question| question.index.is_some()) { self.sync().await } else { Ok(()) }
    }

    /// Makes everything durable that the replicas of this node have applied.
    pub(super) async fn sync(&self) -> Result<()> {
        let engine = self.member.engine().clone();
        Ok(spawn_blocking(move || engine.sync()).await.map_err(|_| Error::internal("a sync was cancelled"))??)
    }

    async fn has_applied_seal(&self, question: &SealedAsk, deadline: Instant) -> Result<()> {
        let shard = self.member.hosted(question.shard)?;
        if shard.replica() != question.replica {
            let why = format!("{} hosts another replica of {}", self.member.id(), shard.id());
            return Err(Error::new(Reason::ShardNotHere, why));
        }

        let Some(index) = question.index else { return Ok(()) };
        let applied = timeout_at(deadline, shard.group().wait_applied(index)).await;
        let late = || {
            Error::new(
                Reason::DeadlineExceeded,
                format!("{} of {} lags and has not applied the seal in time", shard.replica(), shard.id()),
            )
        };
        applied.ok_or_else(late)?.map_err(|error| Error::new(Reason::NotReady, error.to_string()))?;

        if shard.state().sealed_for != Some(question.into) && !planted::is(Bug::UnsealedMerge) {
            return Err(Error::new(Reason::Conflict, format!("{} is not sealed", shard.id())));
        }
        Ok(())
    }

    /// Aborts the merge on the leader of the right shard, so that the shard serves its range again. A seal that is
    /// still in flight then has no effect.
    pub async fn release(&self, question: ReleaseAsk, deadline: Instant) -> Result<()> {
        let shard = self.member_of(question.shard, question.generation)?;
        let epoch = shard.state().epoch;
        if epoch > question.sealed {
            return Ok(());
        }
        shard.abandon(Abandon { epoch, next: Epoch(question.sealed.0 + 1) }, deadline).await
    }
}

#[cfg(test)]
mod tests {
    use super::super::members::tests::{real, wanted};
    use super::*;

    #[test]
    fn no_shard_is_sealed_for_a_merge_while_a_replica_is_missing_or_lags() {
        let members = wanted(&[11, 12], &[13]).replicas;
        assert!(is_ready(&members, &real(11, &[11, 12], &[13], &[])));
        assert!(is_ready(&members, &real(11, &[11, 12], &[13], &[11])), "the leader always has its whole log");
        assert!(!is_ready(&members, &real(11, &[11, 14], &[13], &[])), "a member is to be exchanged");
        assert!(!is_ready(&members, &real(11, &[11, 12, 13], &[], &[])), "one is to have no vote");
        assert!(!is_ready(&members, &real(11, &[11, 12], &[13], &[13])), "one is far behind");
        let joint = Status { joint: true, ..real(11, &[11, 12], &[13], &[]) };
        assert!(!is_ready(&members, &joint), "members are being exchanged");
    }

    #[test]
    fn the_epoch_of_the_left_shard_shows_the_stage_of_a_merge() {
        let intent = MergeIntent { right: ShardId(9), sealed: Epoch(6) };
        let stage = |state: u64| MergeStage::from_epochs(Epoch(state), Epoch(4), intent.sealed);
        assert_eq!([stage(4), stage(6), stage(7)], [MergeStage::Open, MergeStage::Abandoned, MergeStage::Merged]);
        // An epoch older than the catalog's does not show whether the merge has happened or was aborted.
        assert_eq!([stage(3), stage(1)], [MergeStage::Unknown, MergeStage::Unknown]);
    }
}
