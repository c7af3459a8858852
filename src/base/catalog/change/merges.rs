//! Merges of adjacent shards.
//!
//! A merge begins and ends with one write to the catalog, like a split. The first write ([`begin_merge`]) records the
//! intent in the rows of both shards, and places the right shard's members on the nodes of the left one. From then on
//! the leaders of both shards carry the merge out.
//!
//! The last write records the result. If the merge is complete ([`finish_merge`]), the left shard's row gets the range
//! of both shards, and the right shard's row is deleted. If the merge was aborted ([`abandon_merge`]), both rows get
//! the shards' new epochs.
//!
//! Between the two writes, neither shard is split, merged with another or moved independently. If a replica of the left
//! shard has to move, the right shard's replica moves with it (`replicas::move_replica`).

use super::{Draft, Write, refuse_carrier, refuse_guest, unknown_shard};
use crate::catalog::directory::Directory;
use crate::catalog::rows::{Counter, RowKey};
use crate::types::{
    Epoch, Error, MergeIntent, Reason, ReplicaDescriptor, ReplicaId, Result, ShardDescriptor, ShardId, TableId,
    TableState,
};

/// Requests that a shard absorbs its right neighbour. Returns the intent, and the write unless the merge is requested
/// already. Call it only for shards whose groups have been seen running, because the write marks them as bootstrapped.
///
/// Errors: `UNKNOWN_SHARD`; `UNKNOWN_TABLE` if the table is being dropped; `INVALID_REQUEST` if there is no shard to
/// the right; `CONFLICT` if one of the two is being split, or merged with another.
pub fn begin_merge(directory: &Directory, shard: ShardId) -> Result<(MergeIntent, Option<Write>)> {
    let left = directory.shard(shard).ok_or_else(|| unknown_shard(shard))?;
    refuse_carrier(left)?;
    if left.table == TableId::SYSTEM {
        return Err(Error::invalid("the system table always has one shard"));
    }
    if directory.descriptor(left.table).is_none_or(|table| table.state != TableState::Ready) {
        return Err(Error::new(Reason::UnknownTable, format!("the table of {shard} is being dropped")));
    }
    if let Some(intent) = left.merge {
        return Ok((intent, None));
    }

    let Some(right) = directory.shards_of(left.table).find(|other| other.start == left.end) else {
        return Err(Error::invalid(format!(
            "{shard} is the last shard of its table, so it has no right neighbour to absorb; `trivet shard list` \
             shows their order"
        )));
    };
    for one in [left, right] {
        refuse_guest(one)?;
        if one.is_changing() {
            let why = format!("{} is being split or merged already; try again when that is done", one.id);
            return Err(Error::new(Reason::Conflict, why));
        }
    }

    // Each replica of the left shard absorbs one on its own node. So the right shard gets the same placement, and keeps
    // the replicas that are already there.
    let mut draft = Draft::new(directory);
    let intent = MergeIntent { right: right.id, sealed: Epoch(left.epoch.max(right.epoch).0 + 1) };
    let replicas = left.replicas.iter().map(|member| {
        let there = right.replica_on(member.node).filter(|there| there.incarnation == member.incarnation);
        let id = there.map_or_else(|| ReplicaId(draft.take(Counter::Replica)), |there| there.id);
        ReplicaDescriptor { id, ..*member }
    });
    let replicas = replicas.collect();

    let right =
        ShardDescriptor { replicas, founded: true, merging_into: Some(left.id), ..ShardDescriptor::clone(right) };
    let left = ShardDescriptor { founded: true, merge: Some(intent), ..ShardDescriptor::clone(left) };
    draft.put_shard(&left);
    draft.put_shard(&right);
    Ok((intent, Some(draft.finish()?)))
}

/// Records that a shard has absorbed its right neighbour. `epoch` is the shard's epoch before the merge. `None` if the
/// merge is recorded already.
pub fn finish_merge(directory: &Directory, shard: ShardId, epoch: Epoch) -> Result<Option<Write>> {
    let left = directory.shard(shard).ok_or_else(|| unknown_shard(shard))?;
    let Some(intent) = left.merge.filter(|_| left.epoch == epoch) else { return Ok(None) };
    let Some(right) = directory.shard(intent.right) else {
        return Err(Error::internal(format!(
            "{shard} should absorb {}, which has no row in the catalog",
            intent.right
        )));
    };

    let one = ShardDescriptor {
        end: right.end.clone(),
        epoch: Epoch(intent.sealed.0 + 1),
        merge: None,
        ..ShardDescriptor::clone(left)
    };

    let mut draft = Draft::new(directory);
    draft.put_shard(&one);
    draft.delete(&RowKey::Shard(right.table, right.id));
    draft.finish().map(Some)
}

/// Records that the merge of a shard was aborted. `epoch` is the shard's epoch before the merge. `None` if the abort is
/// recorded already.
pub fn abandon_merge(directory: &Directory, shard: ShardId, epoch: Epoch) -> Result<Option<Write>> {
    let left = directory.shard(shard).ok_or_else(|| unknown_shard(shard))?;
    let Some(intent) = left.merge.filter(|_| left.epoch == epoch) else { return Ok(None) };
    let Some(right) = directory.shard(intent.right) else {
        return Err(Error::internal(format!(
            "{shard} should have absorbed {}, which has no row in the catalog",
            intent.right
        )));
    };

    let left = ShardDescriptor { epoch: intent.sealed, merge: None, ..ShardDescriptor::clone(left) };
    let epoch = Epoch(intent.sealed.0 + 1);
    let right = ShardDescriptor { epoch, merging_into: None, ..ShardDescriptor::clone(right) };

    let mut draft = Draft::new(directory);
    draft.put_shard(&left);
    draft.put_shard(&right);
    draft.finish().map(Some)
}
