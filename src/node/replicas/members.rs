//! Changes the members of a group to those that the catalog wants, one step at a time, and removes replicas that are no
//! longer wanted.
//!
//! A replica moves in the following steps. Each is safe to repeat, so after a crash the next round simply continues.
//! 1. The catalog lists a new replica in place of the old one (`catalog::change::move_replica`).
//! 2. The new node creates the replica. The leader adds it to the group as a learner and sends it the data.
//! 3. When the learner has caught up, the leader replaces the voters through a joint configuration. A leader that is to
//!    be removed transfers its leadership first, so it leaves the group as a follower.
//! 4. The old replica receives no notification. It finds that the catalog no longer lists it, asks the leader whether
//!    it is still a member, and destroys itself if not.
//!
//! A voter of the catalog that is to become a learner leaves the group in step 3, and is added again in step 2. It
//! keeps its id, vote and log, because the catalog still lists it.
//!
//! Invariants
//! - A group never has fewer voters during a change: a replica that is to be removed keeps its vote until all desired
//!   voters have theirs. The only exception is a replica whose replacement is on the same node. It is removed first,
//!   once all other voters have caught up.
//! - A replica is destroyed only when its group has removed it and has not added it again. For the removal, a leader
//!   confirmed by a quorum must have applied a configuration without the replica. But a leader with an outdated catalog
//!   cache may have added the replica again, so the replica's own log must contain no later configuration that includes
//!   it. Then no quorum relies on anything that the replica has acknowledged. Its id is never used again, so it cannot
//!   vote twice.
//! - No member is added while the log still contains entries from before a split: a new replica could not apply them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use trivet_base::catalog::Directory;
use trivet_base::runtime::{Instant, spawn, timeout_at};
use trivet_base::types::{
    Error, NodeId, Reason, ReplicaDescriptor, ReplicaId, ReplicaRole, Result, ShardDescriptor, ShardId,
};
use trivet_raft::{ChangeError, Status};
use trivet_shard::Shard;

use super::busy::ReconcileStep;
use super::hosting::Host;
use super::removal;
use crate::peers::ask::Question;

/// A member has caught up if it lacks at most this many entries of the leader's log. It need not have all, because the
/// log of a busy shard grows during every round trip.
const CAUGHT_UP_WITHIN: u64 = 256;
/// Timeout of one step. After it, the reconciler determines the next step again.
const STEP_TIMEOUT: Duration = Duration::from_secs(10);

/// Asks the leader of a shard whether a replica is still a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct MemberAsk {
    /// A shard that the receiver leads.
    pub shard: ShardId,
    /// The sender's replica of the shard.
    pub replica: ReplicaId,
    /// The generation of the replica's group.
    #[serde(default)]
    pub generation: u32,
}

/// The response of a confirmed leader to [`MemberAsk`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct MemberAnswer {
    /// Whether the replica is a member. Also true while any change of members is in progress.
    pub member: bool,
    /// The index of the log entry that set the members.
    pub members_at: u64,
}

/// Starts the next step towards the desired members of a shard that this node leads. Returns at once.
pub fn align(host: &Arc<Host>, shard: &Arc<Shard>, descriptor: &Arc<ShardDescriptor>, status: &Status) {
    let Some(next) = next_step(descriptor, status, |node_id| host.member.is_alive(node_id)) else { return };

    // Add no member while the log still contains entries from before a split: the new replica would receive them, but
    // could not apply them.
    if matches!(next, MembershipStep::Add(..)) && shard.has_log_of_the_past() {
        return;
    }
    // The same holds while a change of a carrier's guests may be in the log, but not in a snapshot yet.
    if matches!(next, MembershipStep::Add(..))
        && descriptor.exchange.is_some()
        && shard.state().epoch <= descriptor.epoch
    {
        return;
    }

    let Some(begun) = host.busy.begin(ReconcileStep::Align, shard.id()) else { return };
    let host = host.clone();
    let shard = shard.clone();
    spawn(async move {
        tracing::info!(shard = %shard.id(), step = ?next, "changing members");
        let deadline = host.member.clock().now() + STEP_TIMEOUT;
        let done = timeout_at(deadline, apply_step(&shard, &next)).await;
        drop(begun);
        match done {
            // The next step may be possible at once.
            Some(Ok(())) => host.nudge(),
            Some(Err(error)) => tracing::debug!(shard = %shard.id(), %error, "members cannot be changed yet"),
            None => tracing::debug!(shard = %shard.id(), "a membership change is taking long"),
        }
    });
}

/// A step towards the desired members of a group.
#[derive(Clone, Debug, PartialEq, Eq)]
enum MembershipStep {
    /// Complete a joint configuration that was started.
    Finish,
    /// Remove learners that are not wanted.
    Remove(BTreeSet<ReplicaId>),
    /// Add a learner.
    Add(ReplicaId, NodeId),
    /// Make these replicas the voters.
    Vote(BTreeSet<ReplicaId>),
    /// Transfer the leadership to this replica.
    HandOver(ReplicaId),
}

async fn apply_step(shard: &Shard, next: &MembershipStep) -> Result<()> {
    let group = shard.group();
    let changed = match next.clone() {
        MembershipStep::Finish => group.finish_change().await,
        MembershipStep::Remove(replicas) => group.remove_learners(replicas).await,
        MembershipStep::Add(replica, node) => group.add_learner(replica, node).await,
        MembershipStep::Vote(voters) => group.change_voters(voters).await,
        MembershipStep::HandOver(to) => {
            return group.transfer_leader(to).await.map_err(|error| Error::new(Reason::Conflict, error.to_string()));
        }
    };
    changed.map_err(|error: ChangeError| Error::new(Reason::Conflict, error.to_string()))
}

/// The next step towards the desired members. `None` if the members are as desired, or if the leader has to wait.
/// `is_alive` returns whether a node is alive.
fn next_step(
    descriptor: &ShardDescriptor,
    status: &Status,
    is_alive: impl Fn(NodeId) -> bool,
) -> Option<MembershipStep> {
    if status.joint {
        return Some(MembershipStep::Finish);
    }

    let is_wanted = |replica: &ReplicaId| descriptor.replicas.iter().any(|wanted| wanted.id == *replica);
    let unwanted: BTreeSet<ReplicaId> = status.learners.keys().copied().filter(|learner| !is_wanted(learner)).collect();
    if !unwanted.is_empty() {
        return Some(MembershipStep::Remove(unwanted));
    }
    let is_member = |replica: &ReplicaId| status.node_of(*replica).is_some();
    if let Some(missing) = descriptor.replicas.iter().find(|wanted| !is_member(&wanted.id)) {
        return Some(MembershipStep::Add(missing.id, missing.node));
    }

    let caught_up = |replica: &ReplicaId| has_caught_up(*replica, status);
    let votes = |replica: &ReplicaId| status.voters.contains_key(replica);
    let wanted: BTreeSet<ReplicaId> = (descriptor.replicas.iter())
        .filter(|replica| replica.role == ReplicaRole::Voter)
        .map(|replica| replica.id)
        .collect();
    let ready: BTreeSet<ReplicaId> =
        wanted.iter().copied().filter(|replica| votes(replica) || caught_up(replica)).collect();
    let current: BTreeSet<ReplicaId> = status.voters.keys().copied().collect();

    // The old voters stay until all desired ones are ready, so the group never shrinks during a move.
    let mut target: BTreeSet<ReplicaId> =
        if ready == wanted { wanted.clone() } else { ready.union(&current).copied().collect() };

    // If a replica is to be replaced on the same node, the replacement cannot be created before the old replica is
    // removed. So the old one loses its vote first, but only when all other voters have caught up.
    let waits_for = |node: NodeId| {
        descriptor
            .replicas
            .iter()
            .any(|wanted| wanted.node == node && !ready.contains(&wanted.id) && !votes(&wanted.id))
    };
    let in_the_way = |replica: &ReplicaId| !is_wanted(replica) && status.node_of(*replica).is_some_and(&waits_for);
    let rest: BTreeSet<ReplicaId> = target.iter().copied().filter(|replica| !in_the_way(replica)).collect();
    if !rest.is_empty() && rest.iter().all(caught_up) {
        target = rest;
    }
    if target.is_empty() || target == current {
        return None;
    }

    if !target.contains(&status.replica) {
        // Choose as successor the replica with the longest log among those that stay and can lead.
        let stays = current.iter().filter(|&voter| target.contains(voter) && caught_up(voter));
        let alive = stays.filter(|voter| status.node_of(**voter).is_some_and(&is_alive));
        if let Some(&successor) = alive.max_by_key(|voter| status.matched.get(voter).copied().flatten()) {
            return Some(MembershipStep::HandOver(successor));
        }

        // No replica can take the leadership yet. So this replica keeps its vote until another voter can lead.
        target.insert(status.replica);
        if target == current {
            return None;
        }
    }

    let mut losers = current.difference(&target);
    assert!(
        losers.all(|voter| !wanted.contains(voter)),
        "a desired voter would lose its vote: {current:?} to {target:?}"
    );
    Some(MembershipStep::Vote(target))
}

/// Asks the leader whether the group has removed this replica, which the catalog does not list. If so, destroys the
/// replica. Returns at once.
pub fn retire(host: &Arc<Host>, shard: &Arc<Shard>, descriptor: &Arc<ShardDescriptor>) {
    let Some(begun) = host.busy.begin(ReconcileStep::Retire, shard.id()) else { return };
    let host = host.clone();
    let shard = shard.clone();
    let descriptor = descriptor.clone();
    spawn(async move {
        let _begun = begun;
        if let Err(error) = leave(&host, &shard, &descriptor).await {
            tracing::debug!(shard = %shard.id(), replica = %shard.replica(), %error, "a replica cannot be removed yet");
        }
    });
}

async fn leave(host: &Arc<Host>, shard: &Arc<Shard>, descriptor: &ShardDescriptor) -> Result<()> {
    let question = MemberAsk { shard: shard.id(), replica: shard.replica(), generation: descriptor.generation };
    let answer: MemberAnswer = host.member.ask_shard_leader(descriptor, &question).await?;
    if answer.member {
        return Ok(());
    }
    removal::dissolve(host, shard, answer.members_at).await
}

/// Whether the catalog's group may still count on this node's vote. A removed replica receives no notification, so this
/// asks the leader.
pub async fn may_vote_in_catalog(host: &Host, directory: &Directory) -> bool {
    let Ok(system) = host.member.system_shard() else { return false };
    let Some(descriptor) = directory.shard(ShardId::SYSTEM) else { return false };
    if !system.group().status().voters.contains_key(&system.replica()) {
        return false;
    }

    let question = MemberAsk { shard: system.id(), replica: system.replica(), generation: descriptor.generation };
    let answer = host.member.ask_shard_leader(descriptor, &question).await;
    !matches!(answer, Ok(MemberAnswer { member: false, .. }))
}

/// Whether a leader's group has exactly the desired members and no membership change in progress.
pub fn are_as_wanted(wanted: &[ReplicaDescriptor], status: &Status) -> bool {
    let of_role = |role: ReplicaRole| -> BTreeMap<ReplicaId, NodeId> {
        let of_role = wanted.iter().filter(|replica| replica.role == role);
        of_role.map(|replica| (replica.id, replica.node)).collect()
    };
    !status.joint && status.voters == of_role(ReplicaRole::Voter) && status.learners == of_role(ReplicaRole::Learner)
}

/// Whether a member has the whole log of the leader, except for a few entries that may be in flight.
pub fn has_caught_up(replica: ReplicaId, status: &Status) -> bool {
    let matched = status.matched.get(&replica).copied().flatten();
    matched.is_some_and(|matched| matched + CAUGHT_UP_WITHIN >= status.last_log)
}

impl Question for MemberAsk {
    const KIND: &'static str = "member";
    type Answer = MemberAnswer;
}

impl Host {
    /// Answers whether a replica is a member of a group that this node leads. Fails with `NOT_LEADER` if another node
    /// leads the group.
    pub async fn member(&self, question: MemberAsk, deadline: Instant) -> Result<MemberAnswer> {
        let shard = self.member_of(question.shard, question.generation)?;
        shard.confirm(deadline).await?;

        let status = shard.group().status();
        let settled = !status.joint && status.members_at <= status.applied;
        let member = !settled || status.node_of(question.replica).is_some();
        Ok(MemberAnswer { member, members_at: status.members_at })
    }
}

#[cfg(test)]
pub(super) mod tests {
    use trivet_base::types::{Incarnation, TableId};
    use trivet_raft::GroupRole;

    use super::*;

    /// A shard with these desired replicas. Replica `n` is on node `n % 10`.
    pub fn wanted(voters: &[u64], learners: &[u64]) -> ShardDescriptor {
        let replica = |role: ReplicaRole| {
            move |&id: &u64| ReplicaDescriptor {
                id: ReplicaId(id),
                node: NodeId(id % 10),
                incarnation: Incarnation(1),
                role,
            }
        };
        let voters = voters.iter().map(replica(ReplicaRole::Voter));
        let replicas = voters.chain(learners.iter().map(replica(ReplicaRole::Learner))).collect();
        ShardDescriptor { founded: true, ..ShardDescriptor::new(ShardId(9), TableId(1), (vec![1], vec![2]), replicas) }
    }

    /// The status of the leader `leader`. All members have its whole log, except for the `lagging` ones.
    pub fn real(leader: u64, voters: &[u64], learners: &[u64], lagging: &[u64]) -> Status {
        let places = |ids: &[u64]| ids.iter().map(|&id| (ReplicaId(id), NodeId(id % 10))).collect();
        let matched = |&id: &u64| (ReplicaId(id), if lagging.contains(&id) { None } else { Some(1_000) });
        Status {
            replica: ReplicaId(leader),
            term: 3,
            leader: Some((ReplicaId(leader), NodeId(leader % 10))),
            part: GroupRole::Leader,
            last_log: 1_000,
            committed: 1_000,
            applied: 1_000,
            snapshot: None,
            purged: None,
            voters: places(voters),
            learners: places(learners),
            members_at: 7,
            joint: false,
            matched: voters.iter().chain(learners).map(matched).collect(),
            failure: None,
        }
    }

    fn ids(ids: &[u64]) -> BTreeSet<ReplicaId> {
        ids.iter().copied().map(ReplicaId).collect()
    }

    fn next(descriptor: &ShardDescriptor, status: &Status) -> Option<MembershipStep> {
        next_step(descriptor, status, |_| true)
    }

    #[test]
    fn a_new_replica_replaces_an_old_voter_only_after_it_has_caught_up() {
        let shard = wanted(&[1, 2, 14], &[]);
        assert_eq!(next(&shard, &real(1, &[1, 2, 3], &[], &[])), Some(MembershipStep::Add(ReplicaId(14), NodeId(4))));
        assert_eq!(next(&shard, &real(1, &[1, 2, 3], &[14], &[14])), None, "it catches up");
        assert_eq!(next(&shard, &real(1, &[1, 2, 3], &[14], &[])), Some(MembershipStep::Vote(ids(&[1, 2, 14]))));
        let joint = Status { joint: true, ..real(1, &[1, 2, 3, 14], &[], &[]) };
        assert_eq!(next(&shard, &joint), Some(MembershipStep::Finish));
        assert_eq!(next(&shard, &real(1, &[1, 2, 14], &[], &[])), None);
    }

    #[test]
    fn a_leader_transfers_its_leadership_before_it_is_removed() {
        let shard = wanted(&[1, 2, 14], &[]);
        let leader = real(3, &[1, 2, 3], &[14], &[2]);
        assert_eq!(next(&shard, &leader), Some(MembershipStep::HandOver(ReplicaId(1))), "to one that keeps up");
        let alone = next_step(&shard, &leader, |node| node != NodeId(1));
        assert_eq!(
            alone,
            Some(MembershipStep::Vote(ids(&[1, 2, 3, 14]))),
            "no remaining voter can take over the leadership: add votes first"
        );
        // A shard with a single replica: the new one becomes a voter before the old one is removed.
        let shard = wanted(&[14], &[]);
        assert_eq!(next(&shard, &real(3, &[3], &[14], &[])), Some(MembershipStep::Vote(ids(&[3, 14]))));
        assert_eq!(next(&shard, &real(3, &[3, 14], &[], &[])), Some(MembershipStep::HandOver(ReplicaId(14))));
        assert_eq!(next(&shard, &real(14, &[3, 14], &[], &[])), Some(MembershipStep::Vote(ids(&[14]))));
    }

    #[test]
    fn no_old_voter_is_removed_before_all_new_voters_have_joined() {
        let shard = wanted(&[1, 14, 15], &[]);
        let status = real(1, &[1, 2, 3], &[14, 15], &[15]);
        assert_eq!(next(&shard, &status), Some(MembershipStep::Vote(ids(&[1, 2, 3, 14]))));
        assert_eq!(next(&shard, &real(1, &[1, 2, 3, 14], &[15], &[15])), None);
        assert_eq!(next(&shard, &real(1, &[1, 2, 3, 14], &[15], &[])), Some(MembershipStep::Vote(ids(&[1, 14, 15]))));
    }

    #[test]
    fn a_replica_is_removed_before_its_replacement_on_the_same_node_becomes_a_voter() {
        // Replica 13 is to replace replica 3 on node 3.
        let shard = wanted(&[1, 2, 13], &[]);
        assert_eq!(next(&shard, &real(1, &[1, 2, 3], &[13], &[13])), Some(MembershipStep::Vote(ids(&[1, 2]))));
        assert_eq!(next(&shard, &real(1, &[1, 2, 3], &[13], &[2, 13])), None, "not while another is away");
        assert_eq!(next(&shard, &real(3, &[1, 2, 3], &[13], &[13])), Some(MembershipStep::HandOver(ReplicaId(2))));
        assert_eq!(next(&shard, &real(1, &[1, 2], &[13], &[])), Some(MembershipStep::Vote(ids(&[1, 2, 13]))));
        assert_eq!(next(&wanted(&[13], &[]), &real(3, &[3], &[13], &[13])), None, "the last one stays");
    }

    #[test]
    fn learners_are_added_and_removed() {
        let shard = wanted(&[1, 2, 3], &[4]);
        assert_eq!(next(&shard, &real(1, &[1, 2, 3], &[5, 4], &[])), Some(MembershipStep::Remove(ids(&[5]))));
        assert_eq!(next(&shard, &real(1, &[1, 2, 3], &[], &[])), Some(MembershipStep::Add(ReplicaId(4), NodeId(4))));
        assert_eq!(next(&shard, &real(1, &[1, 2, 3], &[4], &[])), None, "it stays without a vote");
    }
}
