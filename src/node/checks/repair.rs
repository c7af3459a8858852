//! What a node does about its damaged replicas: it transfers their leaderships, and requests new replicas.
//!
//! A damaged replica keeps its vote until its group removes it, so the damage costs no quorum. It may even have to win
//! an election, if it has the longest log. It then serves nothing, and transfers the leadership again.
//!
//! A node learns about new replicas from its replica of the catalog. If that one is damaged, the node needs a new
//! store.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use serde::{Deserialize, Serialize};
use trivet_base::types::{Error, NodeId, Reason, ReplicaId, Result, ShardId};
use trivet_shard::Shard;

use super::answering::AgreedAsk;
use super::{Checks, IDLE_WAIT, metrics};
use crate::peers::ask::Question;

/// Interval at which a node with damage looks at its leaderships.
const ISOLATE_EVERY: Duration = Duration::from_millis(200);
/// Timeout of the request for a new replica. A guest leaves its carrier meanwhile.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);

/// Asks the leader of shard 0 to replace a damaged replica by a new one on the same node.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct NewReplicaAsk {
    /// The shard whose rows are damaged on the sender's node.
    pub shard: ShardId,
    /// The damaged replica. For a guest, it is the replica of the carrier.
    pub replica: ReplicaId,
}

impl Question for NewReplicaAsk {
    const KIND: &'static str = "new_replica";
    type Answer = ();
}

/// Asks any member whether all shards can do without the store of this node. `CONFLICT` says why not.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct NewStoreAsk(pub NodeId);

impl Question for NewStoreAsk {
    const KIND: &'static str = "new_store";
    type Answer = ();
}

/// Handles damage without end.
pub(super) async fn run(checks: &Checks) {
    tokio::join!(isolate(checks), replace(checks));
}

/// Keeps the damaged replicas from serving and from leading.
async fn isolate(checks: &Checks) {
    let member = &checks.member;
    let damage = checks.member.damage();
    loop {
        // A merge or a snapshot may have changed the range of a replica.
        member.replicas().all().iter().for_each(|shard| damage.flag(shard));
        if member.system_shard().is_ok_and(|system| system.is_damaged()) {
            damage.note_store("its catalog differs from that of the majority".to_owned());
        }

        let own = member.damage_report();
        checks.fitness.set_damaged(own.store || !own.shards.is_empty());

        let led = member.replicas().groups().into_iter().filter(|group| own.covers(group.id()) && group.is_leader());
        let mut targets: Vec<NodeId> = led.flat_map(|group| group.group().status().voters.into_values()).collect();
        targets.retain(|&node| node != member.id() && member.is_alive(node));
        targets.sort();
        targets.dedup();

        if !targets.is_empty() {
            let ask = |node| async move { Some((node, member.damage_on(node, IDLE_WAIT).await?)) };
            let others: BTreeMap<_, _> = join_all(targets.into_iter().map(ask)).await.into_iter().flatten().collect();
            let is_better = |group, to| own.covers(group) && others.get(&to).is_some_and(|other| !other.covers(group));
            // A node with a full disk or a wrong clock may return the leadership, so it is the last choice.
            let best = checks.handover.pass_on(|group, to| is_better(group, to) && checks.fitness.can_lead(to)).await;
            if best.is_empty() {
                checks.handover.pass_on(is_better).await;
            }
        }

        checks.pause(if damage.is_empty() { IDLE_WAIT } else { ISOLATE_EVERY }).await;
    }
}

/// Requests new replicas in place of the damaged ones.
async fn replace(checks: &Checks) {
    loop {
        checks.pause(IDLE_WAIT).await;
        if checks.member.damage().of_store().is_some() {
            continue;
        }

        let mut obstacle = None;
        for shard in checks.member.replicas().all() {
            if shard.is_damaged() && shard.id() != ShardId::SYSTEM {
                obstacle = obstacle.or(request_replacement(checks, &shard).await.err());
            }
        }
        checks.set_obstacle(obstacle.map(|error| error.message));
    }
}

async fn request_replacement(checks: &Checks, shard: &Shard) -> Result<()> {
    let member = &checks.member;
    let id = shard.id();
    let replica = shard.replica();
    let directory = member.directory();

    // The reconciler removes a replica that the catalog does not list.
    let Some(row) = directory.serving(id).filter(|row| row.replicas.iter().any(|listed| listed.id == replica)) else {
        return Ok(());
    };

    // The new replica is a copy of the leader, so the leader's rows must be right.
    if !member.ask_shard_leader(row, &AgreedAsk(id)).await? {
        let why = format!("the other voters of shard {} must all run, and agree on all its rows", id.0);
        return Err(Error::new(Reason::Conflict, why));
    }

    if member.damage().is_checked() {
        member.ask_system_leader_for(&NewReplicaAsk { shard: id, replica }, REQUEST_TIMEOUT).await?;
        tracing::warn!(shard = %id, %replica, "replacing a damaged replica by a copy from the leader");
        ::metrics::counter!(metrics::REPAIRS).increment(1);
    }
    Ok(())
}
