//! Changing the members of a group, and transferring its leadership.

use std::collections::BTreeSet;
use std::time::Duration;

use openraft::errors::{ChangeMembershipError, ClientWriteError, RaftError};
use openraft::type_config::async_runtime::watch::WatchReceiver;
use openraft::{ChangeMembers, Instant as _, Precondition};
use trivet_base::runtime;
use trivet_base::types::{NodeId, ReplicaId};

use super::error::{ChangeError, GroupError, TransferError};
use super::follower_needs::BATCH_ENTRIES_MAX;
use super::group::Group;
use super::types::{LogId, Membership, Metrics, TransferRequest, TypeConfig, Vote};

/// Maximum number of entries by which the target of a transfer may lag. The target receives them before it campaigns.
///
/// Even a healthy follower lags: some entries are in flight, and a deferred follower also lacks its next batch.
const TRANSFER_LAG_MAX: u64 = 16 + BATCH_ENTRIES_MAX as u64;

type RaftWriteError = RaftError<TypeConfig, ClientWriteError<TypeConfig>>;

impl Group {
    /// Adds a replica without a vote. Returns when the change is committed, not when the replica has caught up
    /// ([`super::Status::matched`] shows that). Adding the same replica again changes nothing.
    pub async fn add_learner(&self, replica: ReplicaId, node: NodeId) -> Result<(), ChangeError> {
        let (at, membership) = self.members().await?;
        match membership.get_node(&replica.0) {
            Some(&there) if there == node => return Ok(()),
            Some(there) => {
                return Err(ChangeError::Invalid(format!(
                    "{replica} is already a member on {there}, and a replica cannot move: use a new replica id"
                )));
            }
            None => {}
        }
        self.change(at, ChangeMembers::AddNodes([(replica.0, node)].into())).await
    }

    /// Makes exactly these replicas the voters. New voters must already be members: add them as learners and let them
    /// catch up first. Former voters that are not in the set leave the group. Returns when the change is complete.
    pub async fn change_voters(&self, voters: BTreeSet<ReplicaId>) -> Result<(), ChangeError> {
        let (at, membership) = self.members().await?;
        let voters: BTreeSet<u64> = voters.into_iter().map(|replica| replica.0).collect();
        let now: BTreeSet<u64> = membership.voter_ids().collect();
        if now == voters && membership.get_joint_config().len() == 1 {
            return Ok(());
        }
        self.change(at, ChangeMembers::ReplaceAllVoters(voters)).await
    }

    /// Removes learners from the group. Replicas that are not members are ignored.
    pub async fn remove_learners(&self, replicas: BTreeSet<ReplicaId>) -> Result<(), ChangeError> {
        let (at, membership) = self.members().await?;
        let present: BTreeSet<u64> = (replicas.into_iter().map(|replica| replica.0))
            .filter(|replica| membership.get_node(replica).is_some())
            .collect();
        if present.is_empty() {
            return Ok(());
        }
        self.change(at, ChangeMembers::RemoveNodes(present)).await
    }

    /// Completes a change of voters that was interrupted by a loss of leadership. Does nothing if there is no such
    /// change.
    pub async fn finish_change(&self) -> Result<(), ChangeError> {
        let (at, membership) = self.members().await?;
        if membership.get_joint_config().len() <= 1 {
            return Ok(());
        }
        self.change(at, ChangeMembers::AddVoterIds(BTreeSet::new())).await
    }

    /// The members according to the newest configuration in this replica's log, and the log id of the entry that set
    /// them.
    async fn members(&self) -> Result<(Option<LogId>, Membership), ChangeError> {
        (self.inner.raft)
            .with_raft_state(|state| {
                let effective = state.membership_state.effective();
                (*effective.log_id(), effective.membership().clone())
            })
            .await
            .map_err(|_| ChangeError::Stopped)
    }

    /// Proposes a change that takes effect only if the entry `at` is still the last one that has set the members.
    async fn change(&self, at: Option<LogId>, change: ChangeMembers<u64, NodeId>) -> Result<(), ChangeError> {
        let guard = Precondition::LastMembershipLogId { last_membership_log_id: at };
        match self.inner.raft.change_membership_if(change, false, [guard]).await {
            Ok(_) => Ok(()),
            Err(error) => Err(self.classify_failure(at, error).await),
        }
    }

    /// Converts the error of a failed change. openraft may change voters in two steps, and does not say which one failed.
    /// But if the first step was committed, the entry `at` is no longer the last one that has set the members.
    async fn classify_failure(&self, at: Option<LogId>, error: RaftWriteError) -> ChangeError {
        let definite = match error {
            RaftError::Fatal(_) => return ChangeError::Stopped,
            RaftError::APIError(ClientWriteError::LogEntryDiscarded(_)) => return ChangeError::Undetermined,
            RaftError::APIError(ClientWriteError::ForwardToLeader(forward)) => {
                ChangeError::NotLeader { leader: self.hint(&forward) }
            }
            RaftError::APIError(ClientWriteError::PreconditionFailed(error)) => {
                ChangeError::Conflict(error.to_string())
            }
            RaftError::APIError(ClientWriteError::ChangeMembershipError(error)) => match error {
                ChangeMembershipError::InProgress(_) | ChangeMembershipError::UncommittedLeaderLog(_) => {
                    ChangeError::Conflict(error.to_string())
                }
                ChangeMembershipError::EmptyMembership(_)
                | ChangeMembershipError::LearnerNotFound(_)
                | ChangeMembershipError::UnsupportedMembershipTransition(_)
                | ChangeMembershipError::UnprovenReadWriteIntersection(_)
                | ChangeMembershipError::WriteVoterWithoutReceiveLogs(_)
                | ChangeMembershipError::UserDefined(_)
                | ChangeMembershipError::NodeMetadataChanged(_) => ChangeError::Invalid(error.to_string()),
            },
        };

        match self.members().await {
            Ok((now, _)) if now == at => definite,
            // Only the first step can be invalid, so this call has changed nothing. The members differ because of
            // another change.
            Ok(_) if matches!(definite, ChangeError::Invalid(_)) => definite,
            Ok(_) => ChangeError::Undetermined,
            Err(error) => error,
        }
    }

    /// Transfers the leadership to a voter that has caught up and responds, and returns when a new leader is known.
    /// From the start of the transfer, this replica accepts no proposals and confirms no reads.
    pub async fn transfer_leader(&self, to: ReplicaId) -> Result<(), TransferError> {
        let Ok(_busy) = self.inner.transferring.try_lock() else { return Err(TransferError::Busy) };
        let mut metrics = self.inner.raft.metrics();
        let before = metrics.borrow_watched().clone();
        self.check_transfer_target(&before, to)?;
        if to == self.replica() {
            return Ok(());
        }

        // The new revision ends the direct confirmations of this leadership.
        self.inner.raft.trigger().transfer_leader(to.0).await.map_err(|_| TransferError::Stopped)?;
        self.inner.log.promises().revise();
        self.inner.follower_needs.end_pauses();

        let timers = self.inner.options.timers;
        // The target waits up to `election_min` for the last entries. If the target does not campaign by then, another
        // voter does within `election_max`.
        let timeout: Duration = timers.election_min + timers.election_max;
        let taken = runtime::timeout(timeout, async {
            loop {
                if metrics.changed().await.is_err() {
                    return Err(TransferError::Stopped);
                }
                let now = metrics.borrow_watched();
                let elected = now.current_leader.is_some_and(|leader| leader != self.replica().0);
                if elected && now.current_term > before.current_term {
                    return Ok(());
                }
            }
        });
        taken.await.unwrap_or(Err(TransferError::NotTaken))
    }

    /// Campaigns at once in place of a leader that is gone, as if that leader had transferred its leadership to this
    /// replica. Voters grant their votes even if they still follow the old leader, but only if this replica's log is at
    /// least as long as theirs. Returns false if this replica is not a voter, or if `gone` is neither its leader nor
    /// the candidate for which it has voted.
    ///
    /// This is safe whether or not the leader is gone, because this replica needs the votes of a majority. If the
    /// leader is still there, it only loses the leadership. This would be unsafe with read leases: until its lease
    /// ends, a leader would serve reads without asking the others, although there is a new leader. Here, every
    /// linearizable read asks a majority instead.
    pub async fn take_over(&self, gone: ReplicaId) -> Result<bool, GroupError> {
        let known = (self.inner.raft)
            .with_raft_state(|state| {
                let members = state.membership_state.effective().membership();
                (*state.vote_ref(), state.log_ids.last().copied(), members.clone())
            })
            .await;
        let (vote, last_log, members) = known.map_err(|_| GroupError::Stopped)?;

        // `gone` may also be a candidate for which this replica has voted (an uncommitted vote). The candidate may have
        // died before it became leader, or before it announced that.
        let waits_for_it = vote.leader_id.node_id == gone.0 && gone != self.replica();
        if !waits_for_it || !members.voter_ids().any(|voter| voter == self.replica().0) {
            return Ok(false);
        }

        self.inner.behind.clear();
        // openraft waits until the log is durable up to this position under the given vote. If the vote is uncommitted,
        // no entry was written under it, so there is no position to wait for. The vote itself is durable, and so are
        // all entries, because they were written before it.
        let durable = last_log.filter(|_| vote.committed);
        let request = TransferRequest::new(vote, self.replica().0, durable);
        let taken = self.inner.raft.handle_transfer_leader(request).await.map_err(|_| GroupError::Stopped)?;
        Ok(taken.is_ok())
    }

    /// Whether a voter with a longer log has refused to vote for this replica since the last call of
    /// [`Group::take_over`]. This replica then cannot lead, and another campaign would only disturb the replicas that
    /// can.
    pub fn is_behind(&self) -> bool {
        self.inner.behind.is_set()
    }

    /// Waits until this replica has refused a candidate with a shorter log, and has voted for no other one since.
    pub async fn await_refusal_of_shorter_log(&self) {
        let has_same_vote = |refused: &Option<Vote>| refused.is_some() && *refused == self.inner.log.promises().vote();
        let _ = self.inner.refused_under.subscribe().wait_for(has_same_vote).await;
    }

    /// Sets whether this replica campaigns automatically. It votes in any case, and accepts a leadership that is
    /// transferred to it.
    pub fn set_automatic_campaigns(&self, enabled: bool) {
        self.inner.raft.runtime_config().elect(enabled);
    }

    /// Checks whether `to` could become leader at once, according to openraft's report.
    fn check_transfer_target(&self, metrics: &Metrics, to: ReplicaId) -> Result<(), TransferError> {
        let (Some(replication), Some(heartbeat)) = (&metrics.replication, &metrics.heartbeat) else {
            let membership = metrics.membership_config.membership();
            let leader = (metrics.current_leader)
                .filter(|&leader| leader != self.replica().0)
                .and_then(|leader| Some((ReplicaId(leader), *membership.get_node(&leader)?)));
            return Err(TransferError::NotLeader { leader });
        };
        if !metrics.membership_config.voter_ids().any(|voter| voter == to.0) {
            return Err(TransferError::NotAVoter);
        }
        if to == self.replica() {
            return Ok(());
        }

        let next = |index: Option<u64>| index.map_or(0, |index| index + 1);
        let matched = replication.get(&to.0).copied().flatten().map(|id| id.index);
        let behind = next(metrics.last_log_index).saturating_sub(next(matched));
        if behind > TRANSFER_LAG_MAX {
            return Err(TransferError::Lagging { behind });
        }

        let acknowledged = heartbeat.get(&to.0).copied().flatten();
        let timeout = self.inner.options.timers.election_min;
        match acknowledged {
            Some(at) if at.elapsed() <= timeout => Ok(()),
            _ => Err(TransferError::Silent),
        }
    }
}
