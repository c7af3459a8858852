//! Carries out splits: the leader of a shard proposes the split, and every node hosts the child replicas created on it.
//!
//! A split has the following steps. Each is safe to repeat, and the next round of the reconciler continues after a
//! crash at any point.
//! 1. `control` writes the intended split into the parent's row in the catalog, with the ids of the child and its
//!    replicas (`catalog::change::begin_split`).
//! 2. The parent's leader proposes the split once the group has the members that the row lists.
//! 3. Every replica applies it: one batch shrinks the parent and creates the child (`shard::splitting`).
//! 4. The child replica on the same node as the parent's leader campaigns, so that the child has a leader at once.
//! 5. The parent's leader asks `control` to write both shards to the catalog (`finish_split`), where clients find them.
//!
//! After step 3 every replica of the parent removes its log up to the split (`forget`). So a member that is added later
//! starts from a snapshot. It could not apply the older entries, because they refer to the parent's former range.
//!
//! From step 3 to step 5 the parent refuses requests that were routed by its former range, and no request is routed to
//! the child. Writers notice this as a short pause.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc;
use trivet_base::runtime::spawn;
use trivet_base::types::{Epoch, ReplicaRole, Result, ShardDescriptor, ShardId, SplitIntent};
use trivet_raft::Status;
use trivet_shard::{ChildReplica, ReplicaEvent, Shard, Split, State};

use super::busy::ReconcileStep;
use super::hosting::Host;
use super::removal::remove_absorbed;
use super::{guests, members};
use crate::peers::ask::Question;

/// Timeout for the log entry that splits the shard.
const SPLIT_TIMEOUT: Duration = Duration::from_secs(3);

/// Notifies the leader of shard 0 that a shard was split.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct SplitEvent {
    /// The shard that was split, called the parent.
    pub shard: ShardId,
    /// The parent's epoch before the split.
    pub epoch: Epoch,
}

impl Question for SplitEvent {
    const KIND: &'static str = "split_news";
    type Answer = ();
}

/// Starts the child replicas that splits create on this node, and removes the replicas that a merge has absorbed, until
/// the node stops.
pub async fn handle_replica_events(host: Arc<Host>, mut events: mpsc::Receiver<ReplicaEvent>) {
    loop {
        let event = tokio::select! {
            event = events.recv() => event,
            () = host.member.life().stopped() => None,
        };
        let created = match event {
            Some(ReplicaEvent::Born(created)) => created,
            Some(ReplicaEvent::Absorbed(shard)) => {
                remove_absorbed(&host, shard).await;
                host.nudge();
                continue;
            }
            Some(ReplicaEvent::Guests) => {
                guests::settle(&host).await;
                host.nudge();
                continue;
            }
            None => return,
        };

        tracing::info!(parent = %created.parent, shard = %created.record.shard, replica = %created.record.replica, "a shard was split");
        match host.start(&created.record).await {
            Ok(child) => {
                // Only the replica beside the parent's leader campaigns, so that the votes are not split.
                if host.replicas().get(created.parent).is_some_and(|parent| parent.is_leader())
                    && let Err(error) = child.group().campaign().await
                {
                    tracing::warn!(shard = %child.id(), %error, "cannot start the first election of a new shard at once; the shard elects a leader after the election timeout");
                }
            }
            Err(error) => {
                tracing::error!(shard = %created.record.shard, %error, "cannot start a replica that a split has created; trying again")
            }
        }

        if let Some(parent) = host.replicas().get(created.parent) {
            forget(&host, &parent);
        }
        host.nudge();
    }
}

/// If the replica has applied a split, starts to remove the log entries from before the split. Every replica does this,
/// not only the leader. Returns at once.
pub fn forget(host: &Arc<Host>, shard: &Arc<Shard>) {
    if !shard.has_log_of_the_past() {
        return;
    }
    let Some(begun) = host.busy.begin(ReconcileStep::Forget, shard.id()) else { return };
    let shard = shard.clone();
    spawn(async move {
        let _begun = begun;
        shard.forget_the_past().await;
    });
}

/// Takes the next step of the split that the catalog wants, if any. Only the shard's leader calls this. Returns at
/// once.
pub fn advance(host: &Arc<Host>, shard: &Arc<Shard>, descriptor: &Arc<ShardDescriptor>) {
    let Some(intent) = descriptor.split.clone() else { return };
    let Some(begun) = host.busy.begin(ReconcileStep::Split, shard.id()) else { return };

    let host = host.clone();
    let shard = shard.clone();
    let descriptor = descriptor.clone();
    spawn(async move {
        let _begun = begun;
        if let Err(error) = carry_out(&host, &shard, &descriptor, &intent).await {
            tracing::debug!(shard = %shard.id(), %error, "a split is not done yet");
        }
    });
}

async fn carry_out(
    host: &Arc<Host>,
    shard: &Arc<Shard>,
    descriptor: &ShardDescriptor,
    intent: &SplitIntent,
) -> Result<()> {
    if shard.state().epoch == descriptor.epoch {
        let Some(split) = proposal(descriptor, intent, &shard.group().status()) else { return Ok(()) };
        shard.split(&split, host.member.clock().now() + SPLIT_TIMEOUT).await?;
    }

    if !has_happened(descriptor, intent, &shard.state()) {
        return Ok(());
    }
    let event = SplitEvent { shard: shard.id(), epoch: descriptor.epoch };
    host.member.ask_system_leader(&event).await
}

/// Whether the shard's state shows the intended split. A leader that was just elected may not have applied everything
/// that the catalog already reflects; in that case the state has an older epoch.
fn has_happened(descriptor: &ShardDescriptor, intent: &SplitIntent, state: &State) -> bool {
    state.epoch == Epoch(descriptor.epoch.0 + 1) && state.end == intent.at[..]
}

/// The split to propose; `None` while the group's members differ from those in the catalog, or are changing.
fn proposal(descriptor: &ShardDescriptor, intent: &SplitIntent, status: &Status) -> Option<Split> {
    if !members::are_as_wanted(&descriptor.replicas, status) {
        return None;
    }

    let child = |parent: &trivet_base::types::ReplicaDescriptor| {
        let beside = intent.replicas.iter().find(|replica| replica.node == parent.node)?;
        let voter = parent.role == ReplicaRole::Voter;
        let replica = beside.id;
        let node = beside.node;
        let incarnation = beside.incarnation;
        Some(ChildReplica { replica, node, incarnation, voter })
    };
    let replicas: Option<Vec<ChildReplica>> = descriptor.replicas.iter().map(child).collect();

    Some(Split {
        epoch: descriptor.epoch,
        at: intent.at.clone().into(),
        child: intent.child,
        members_at: status.members_at,
        replicas: replicas?,
    })
}

#[cfg(test)]
mod tests {
    use trivet_base::types::TableId;

    use super::*;

    #[test]
    fn a_split_counts_as_done_when_the_shard_has_its_new_range_and_epoch() {
        let intent = SplitIntent { at: vec![5], child: ShardId(9), replicas: Vec::new(), unasked: false };
        let range = (vec![1], vec![8]);
        let mut descriptor = ShardDescriptor::new(ShardId(7), TableId(1), range, Vec::new());
        descriptor.epoch = Epoch(4);
        let state = |epoch: u64, end: u8| State::fresh(TableId(1), vec![1].into(), vec![end].into(), Epoch(epoch));
        assert!(has_happened(&descriptor, &intent, &state(5, 5)));
        assert!(!has_happened(&descriptor, &intent, &state(4, 8)), "not yet");
        assert!(!has_happened(&descriptor, &intent, &state(3, 8)), "the leader has not applied its whole log yet");
        assert!(!has_happened(&descriptor, &intent, &state(5, 8)), "something else has raised the epoch");
    }
}
