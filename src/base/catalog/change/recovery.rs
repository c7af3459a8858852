//! Records a recovery from a lost quorum in the catalog.
//!
//! The first write ([`note_recovery`]) records the recovery itself: the nodes that were given up, and the lowest ids
//! that may be allocated from now on, because the lost part of the catalog may have allocated lower ones. Then one
//! write for each recovered shard ([`adopt_survivor`]) records that its group continues from one replica, and requests
//! new replicas in place of all others. The planner then moves the replicas that are placed on lost nodes, as it does
//! after any failure.
//!
//! A recovery ends splits and merges that were in progress. The leader of a merge's left shard aborts the merge
//! (`replicas::merges`). After that, [`adopt_survivor`] enters the surviving replicas in the rows of both shards. If no
//! replica of the left shard survives, [`note_recovery`] removes the merge from both rows. A split that the surviving
//! log does not contain will not happen, so it is removed from the shard's row.

use std::sync::Arc;

use super::votes::SYSTEM_VOTERS_MAX;
use super::{Draft, Write};
use crate::catalog::directory::Directory;
use crate::catalog::rows::{Counter, NextIds, RecoveredReplica, RecoveredShard, RecoveryRow, RowKey};
use crate::types::{Epoch, ReplicaDescriptor, ReplicaId, ReplicaRole, Result, ShardDescriptor, ShardId, TableId};

/// Records a recovery. `None` if this one, or a later one, is recorded already.
pub fn note_recovery(directory: &Directory, recovery: &RecoveryRow) -> Result<Option<Write>> {
    let before = directory.recovery();
    if before.is_some_and(|before| before.made_ms >= recovery.made_ms) {
        return Ok(None);
    }
    let row = before.map_or_else(|| recovery.clone(), |before| recovery.after(before));
    let mut draft = Draft::new(directory);

    skip_lost_ids(&mut draft, row.next_ids);
    release_partners(&mut draft, &row.gone);
    draft.put(&RowKey::Recovery, &row);
    draft.finish().map(Some)
}

/// Raises the counters above the ids that the lost part of the catalog may have allocated.
fn skip_lost_ids(draft: &mut Draft<'_>, mut least: NextIds) {
    // Plans of 0.3.0 took the reserved table id of carriers for an allocated one.
    if least.table > u64::from(TableId::RESERVED) {
        least.table = 0;
    }
    for (counter, least) in
        [(Counter::Table, least.table), (Counter::Shard, least.shard), (Counter::Replica, least.replica)]
    {
        if draft.directory.next_id(counter) < least {
            draft.counters.insert(counter, least);
        }
    }
}

/// Ends the merges and exchanges of the shards and carriers that are `gone`, because no replica is left to end them.
fn release_partners(draft: &mut Draft<'_>, gone: &[ShardId]) {
    let directory = draft.directory;
    let is_gone = |shard: &&Arc<ShardDescriptor>| gone.contains(&shard.id);
    for left in directory.shards().filter(is_gone) {
        let Some(intent) = left.merge else { continue };
        draft.put_shard(&ShardDescriptor { merge: None, ..ShardDescriptor::clone(left) });
        if let Some(right) = directory.shard(intent.right) {
            draft.put_shard(&ShardDescriptor { merging_into: None, ..ShardDescriptor::clone(right) });
        }
    }

    for carrier in directory.carriers().filter(is_gone) {
        let joining = carrier.exchange.iter().flat_map(|intent| &intent.joining);
        for shard in joining.filter_map(|&shard| directory.shard(shard)) {
            draft.put_shard(&ShardDescriptor { merging_into: None, ..ShardDescriptor::clone(shard) });
        }
        if carrier.exchange.is_some() {
            draft.put_shard(&ShardDescriptor { exchange: None, ..ShardDescriptor::clone(carrier) });
        }
    }
}

/// Changes the row of a recovered shard so that it names the surviving replica. Call it once that replica leads and has
/// applied its whole log; `epoch` is the shard's epoch at that time. `None` if the row names the replica already, or if
/// the end of a merge or a split must be recorded first.
pub fn adopt_survivor(directory: &Directory, shard: ShardId, epoch: Epoch) -> Result<Option<Write>> {
    let Some(row) = directory.recovery() else { return Ok(None) };
    let Some(recovered) = row.of(shard) else { return Ok(None) };

    let mut draft = Draft::new(directory);
    if let Some(known) = directory.shard(shard) {
        let is_split = known.split.is_some() && epoch > known.epoch;
        // A guest is recovered only if it has left its carrier, and the catalog does not show that yet.
        let changes_carrier = known.exchange.is_some() || known.carrier.is_some();
        if known.merge.is_some() || known.merging_into.is_some() || is_split || changes_carrier {
            return Ok(None);
        }

        // If a merge has ended since `epoch` was reported, the row has a later epoch.
        let epoch = epoch.max(known.epoch);
        let mut changed = ShardDescriptor { epoch, founded: true, split: None, ..ShardDescriptor::clone(known) };
        if shard == ShardId::SYSTEM {
            changed.replicas = system_replicas(recovered);
        } else {
            rebuild_around_survivor(&mut draft, &mut changed.replicas, recovered.heir);
        }
        draft.put_shard(&changed);
    } else if !directory.was_dropped(shard) {
        // The shard is the child of a split, and the split is not recorded yet.
        return Ok(None);
    }

    let rest = row.shards.iter().filter(|known| known.shard != shard).cloned().collect();
    draft.put(&RowKey::Recovery, &RecoveryRow { shards: rest, ..row.clone() });
    draft.finish().map(Some)
}

/// The replicas of shard 0: one on each surviving node.
fn system_replicas(recovered: &RecoveredShard) -> Vec<ReplicaDescriptor> {
    let all = std::iter::once(&recovered.heir).chain(&recovered.others);
    let role = |number: usize| if number < SYSTEM_VOTERS_MAX { ReplicaRole::Voter } else { ReplicaRole::Learner };
    let descriptor = |(number, replica): (usize, &RecoveredReplica)| ReplicaDescriptor {
        id: replica.id,
        node: replica.node,
        incarnation: replica.incarnation,
        role: role(number),
    };
    all.enumerate().map(descriptor).collect()
}

/// Updates the list of replicas in the row of a recovered shard. The surviving replica becomes a voter, at the position
/// of the replica that the row lists on its node. Every other replica is replaced by a new one on the same node with
/// the same role.
fn rebuild_around_survivor(draft: &mut Draft<'_>, replicas: &mut Vec<ReplicaDescriptor>, survivor: RecoveredReplica) {
    let directory = draft.directory;
    let lost = |replica: &ReplicaDescriptor| {
        directory.recovery().is_some_and(|row| row.has_lost(replica.node, replica.incarnation))
    };

    // The row may list no replica on that node, because the surviving replica was being moved away. In that case the
    // surviving replica takes the place of a lost voter.
    let place = (replicas.iter().position(|replica| replica.node == survivor.node))
        .or_else(|| replicas.iter().position(|replica| lost(replica) && replica.role == ReplicaRole::Voter));
    let former = place.map(|at| replicas[at].role);

    for (at, replica) in replicas.iter_mut().enumerate() {
        if Some(at) != place {
            replica.id = ReplicaId(draft.take(Counter::Replica));
            replica.incarnation = directory.node(replica.node).map_or(replica.incarnation, |row| row.incarnation);
        }
    }

    let survivor = ReplicaDescriptor {
        id: survivor.id,
        node: survivor.node,
        incarnation: survivor.incarnation,
        role: ReplicaRole::Voter,
    };
    match place {
        Some(at) => replicas[at] = survivor,
        None => replicas.push(survivor),
    }

    // If the surviving replica was a learner, a voter becomes a learner instead, so that the numbers of voters and
    // learners stay the same.
    if former == Some(ReplicaRole::Learner)
        && let Some(voter) =
            replicas.iter_mut().find(|replica| replica.id != survivor.id && replica.role == ReplicaRole::Voter)
    {
        voter.role = ReplicaRole::Learner;
    }
}
