//! Splits of shards.
//!
//! A split begins and ends with one write to the catalog. The first write ([`begin_split`]) allocates the ids and
//! records the intent in the parent's row. From then on the parent's leader carries the split out in the shard's log.
//! The last write ([`finish_split`]) records the result: the parent's row with its new range, and the child's row.
//! Between the two writes, only the log shows whether the shard is split already.

use bytes::Bytes;

use super::{Draft, Write, refuse_carrier, refuse_guest, unknown_shard};
use crate::catalog::directory::Directory;
use crate::catalog::rows::Counter;
use crate::keyspace::Layout;
use crate::types::{
    Epoch, Error, Reason, ReplicaDescriptor, ReplicaId, Result, ShardDescriptor, ShardId, SplitIntent, TableId,
    TableState,
};

/// Requests that a shard is split at an encoded key. `automatic` marks an automatic split. Returns the intent, and the
/// write unless the same split is requested already.
///
/// Errors: `UNKNOWN_SHARD`; `UNKNOWN_TABLE` if the table is being dropped; `INVALID_REQUEST` if the shard cannot be
/// split at this key; `CONFLICT` if the shard is being merged, or split at another key.
pub fn begin_split(
    directory: &Directory,
    shard: ShardId,
    at: &Bytes,
    automatic: bool,
) -> Result<(SplitIntent, Option<Write>)> {
    let parent = splittable(directory, shard, at)?;
    if parent.merge.is_some() || parent.merging_into.is_some() {
        return Err(Error::new(Reason::Conflict, format!("{shard} is being merged; try again when that is done")));
    }
    if let Some(intent) = &parent.split {
        if intent.at == at[..] {
            return Ok((intent.clone(), None));
        }
        return Err(Error::new(Reason::Conflict, format!("{shard} is being split already; try again when it is done")));
    }

    // The child's replicas are created beside those of the parent, so no data moves.
    let mut draft = Draft::new(directory);
    let child = ShardId(draft.take(Counter::Shard));
    let beside = |replica: &ReplicaDescriptor, id: u64| ReplicaDescriptor { id: ReplicaId(id), ..*replica };
    let replicas = parent.replicas.iter().map(|replica| beside(replica, draft.take(Counter::Replica))).collect();
    let intent = SplitIntent { at: at.to_vec(), child, replicas, unasked: automatic };

    let changed = ShardDescriptor { split: Some(intent.clone()), ..ShardDescriptor::clone(parent) };
    draft.put_shard(&changed);
    Ok((intent, Some(draft.finish()?)))
}

/// Records that a shard was split as requested. `epoch` is the shard's epoch before the split. `None` if the split is
/// recorded already.
pub fn finish_split(directory: &Directory, shard: ShardId, epoch: Epoch) -> Result<Option<Write>> {
    let parent = directory.shard(shard).ok_or_else(|| unknown_shard(shard))?;
    let Some(intent) = parent.split.as_ref().filter(|_| parent.epoch == epoch) else { return Ok(None) };

    let next = Epoch(epoch.0 + 1);
    let range = (intent.at.clone(), parent.end.clone());
    let child = ShardDescriptor {
        epoch: next,
        unasked: intent.unasked,
        ..ShardDescriptor::new(intent.child, parent.table, range, intent.replicas.clone())
    };
    let changed =
        ShardDescriptor { end: intent.at.clone(), epoch: next, split: None, ..ShardDescriptor::clone(parent) };

    let mut draft = Draft::new(directory);
    draft.put_shard(&changed);
    draft.put_shard(&child);
    draft.finish().map(Some)
}

/// The shard, if it can be split at this key.
fn splittable<'a>(directory: &'a Directory, shard: ShardId, at: &Bytes) -> Result<&'a ShardDescriptor> {
    let parent = directory.shard(shard).ok_or_else(|| unknown_shard(shard))?;
    refuse_carrier(parent)?;
    if parent.table == TableId::SYSTEM {
        return Err(Error::invalid("the system table always has one shard"));
    }
    let table = directory.descriptor(parent.table).filter(|table| table.state == TableState::Ready);
    let Some(table) = table else {
        return Err(Error::new(Reason::UnknownTable, format!("the table of {shard} is being dropped")));
    };

    Layout::of(table).check_cut(&parent.start, &parent.end, at)?;
    refuse_guest(parent)?;
    Ok(parent)
}
