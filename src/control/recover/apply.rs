//! Applies one node's part of a recovery plan. All changes are in one batch, so a crash leaves either all or none of
//! them.

use trivet_base::catalog::{RecoveredReplica, RecoveredShard, RecoveryRow};
use trivet_base::types::{ReplicaId, Result, ShardId, Timestamp};
use trivet_node::membership::recovery;
use trivet_shard::Survivor;
use trivet_storage::{Batch, Engine};

use super::collect::{Collected, refused};
use super::plan::Plan;

/// How far the clock of the machine that made the plan may be ahead of this machine's clock, in milliseconds. Recovered
/// shards give every later write a timestamp after the plan's time. With a plan from the far future, they would refuse
/// every new write as expired.
const AHEAD_MAX_MS: u64 = 60_000;

/// A replica that gets a new id, so that the members of its former group cannot reach it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplicaChange {
    /// The recovered shard that the replica belongs to.
    pub shard: ShardId,
    /// The replica's former id.
    pub from: ReplicaId,
    /// The replica's new id.
    pub to: ReplicaId,
    /// True if the replica keeps its data and becomes the only member of its group. Otherwise it starts empty and
    /// receives all data.
    pub heir: bool,
}

/// The result of [`apply`]. After a dry run, it contains the changes that would be made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Applied {
    /// The node's part of the plan was applied already, so nothing changed.
    Before,
    /// These replicas were changed.
    Now(Vec<ReplicaChange>),
}

/// Applies a node's part of a plan. With `dry_run` it only returns what it would change. A repeated call, for example
/// after a crash, recognizes a part that was applied already. `now_ms` is the current time in milliseconds since 1970.
///
/// Errors, after which nothing has changed: the store belongs to another cluster or to a node that the plan does not
/// contain; the store has changed since the plan was made; or the clock of one of the two machines is wrong.
pub fn apply(engine: &dyn Engine, plan: &Plan, now_ms: u64, dry_run: bool) -> Result<Applied> {
    if plan.recovery.made_ms > now_ms + AHEAD_MAX_MS {
        return Err(refused(
            "by this machine's clock, the plan is from the future: correct the clocks of both machines, then plan \
             again",
        ));
    }

    // Look for the recovery's id before comparing digests, because applying the plan has changed the digest.
    let collected = Collected::from_store(engine)?;
    let mine = plan.part_of(&collected)?;
    if collected.recovery.as_ref().is_some_and(|recovery| recovery.id == plan.recovery.id) {
        return Ok(Applied::Before);
    }
    if collected.digest() != mine.digest {
        return Err(refused(format!(
            "the store of {} has changed since it was collected for this plan, probably because the node was started: \
             stop all nodes, then collect and plan again",
            collected.node
        )));
    }

    let now = Timestamp::from_millis(plan.recovery.made_ms);
    let mut batch = Batch::new();
    let mut changes = Vec::new();
    for survivor in Survivor::load_all(engine)? {
        let shard = survivor.record.shard;
        let Some(recovered) = plan.recovery.shards.iter().find(|recovered| recovered.shard == shard) else { continue };
        let Some((replica, keeps_data)) = replica_here(recovered, &collected) else { continue };
        if keeps_data {
            survivor.take_over(replica.id, replica.node, now, recovered.released, &mut batch);
        } else {
            survivor.reset(replica.id, &mut batch);
        }
        changes.push(ReplicaChange { shard, from: survivor.record.replica, to: replica.id, heir: keeps_data });
    }

    // Keep the lost nodes of the previous recovery in the record, so that they are still refused. Its unfinished shards
    // are not kept, because the plan or the catalog contains them.
    let given_up = collected.recovery.as_ref().map_or_else(|| plan.recovery.clone(), |it| plan.recovery.after(it));
    recovery::put(&RecoveryRow { shards: plan.recovery.shards.clone(), ..given_up }, &mut batch);

    if !dry_run {
        engine.write(batch)?;
        engine.sync()?;
    }
    Ok(Applied::Now(changes))
}

/// The replica that a recovered shard gets on a node, and whether the shard continues from this replica.
fn replica_here(recovered: &RecoveredShard, node: &Collected) -> Option<(RecoveredReplica, bool)> {
    let here = |replica: &RecoveredReplica| replica.node == node.node && replica.incarnation == node.incarnation;
    if here(&recovered.heir) {
        return Some((recovered.heir, true));
    }
    recovered.others.iter().copied().find(here).map(|other| (other, false))
}
