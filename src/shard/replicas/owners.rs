//! The owners of the ranges on this node: replicas with a group of their own, guests of carriers, and former guests.
//!
//! Each key on a node has at most one owner. A range passes from one owner to the next in one storage batch, so a
//! storage snapshot always shows exactly one of them.

use bytes::Bytes;
use prost::Message;
use trivet_base::keyspace::side;
use trivet_base::types::{ShardId, TableId};
use trivet_storage::{self as storage, Engine, Family, Ranges, Reader, log_keys};
use trivet_wire::proto::internal as log;

use crate::state::State;

/// How a shard is present on this node. Each kind has its state under another storage key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OwnerKind {
    /// A member of the shard's own group.
    Replica,
    /// A guest of a carrier.
    Guest,
    /// A former guest (`carrier::Departure`).
    Departure,
}

/// A shard whose data this node stores under the encoded keys `[start, end)`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RangeOwner {
    pub shard: ShardId,
    pub kind: OwnerKind,
    pub start: Bytes,
    pub end: Bytes,
}

impl RangeOwner {
    /// Whether the owner has a part of `[start, end)`.
    pub fn overlaps(&self, start: &[u8], end: &[u8]) -> bool {
        &self.start[..] < end && start < &self.end[..]
    }
}

/// Reads all values in a range of keys that end with the id of a shard.
pub(crate) fn by_shard(
    reader: &dyn Reader,
    family: Family,
    (start, end): (Bytes, Bytes),
) -> storage::Result<Vec<(ShardId, Bytes)>> {
    let mut found = Vec::new();
    let mut cursor = reader.cursor(family, &start, &end);
    cursor.seek_first();
    while let Some((key, value)) = cursor.entry() {
        let shard = side::shard_of(key).ok_or_else(|| storage::Error::corruption("a stored key names no shard"))?;
        found.push((shard, Bytes::copy_from_slice(value)));
        cursor.next();
    }
    cursor.status()?;
    Ok(found)
}

/// The stored states of the guests in a range of keys.
pub(crate) fn guests(reader: &dyn Reader, range: (Bytes, Bytes)) -> storage::Result<Vec<(ShardId, State)>> {
    let stored = by_shard(reader, Family::Data, range)?;
    stored.into_iter().map(|(shard, bytes)| Ok((shard, State::decode(bytes)?))).collect()
}

/// All owners on this node, except for those of the ranges of carriers, which hold no keys.
pub(crate) fn all(engine: &dyn Engine) -> storage::Result<Vec<RangeOwner>> {
    let damaged = |error| storage::Error::corruption(format!("the record of a replica cannot be decoded: {error}"));

    // One snapshot for all three kinds, because a range may pass from one kind to another meanwhile.
    let reader = &*engine.snapshot();
    let mut owners = Vec::new();
    for (shard, bytes) in by_shard(reader, Family::Raft, log_keys::replicas_range())? {
        let record = log::ReplicaRecord::decode(bytes).map_err(damaged)?;
        if !record.tombstone && TableId(record.table) != TableId::CARRIERS {
            // A replica that has applied nothing owns the range in its record.
            let state = State::load(reader, shard)?;
            let (start, end) = state.map_or((record.start, record.end), |state| (state.start, state.end));
            owners.push(RangeOwner { shard, kind: OwnerKind::Replica, start, end });
        }
    }

    for (shard, State { start, end, .. }) in guests(reader, side::all_guests())? {
        owners.push(RangeOwner { shard, kind: OwnerKind::Guest, start, end });
    }
    for (shard, bytes) in by_shard(reader, Family::Data, side::all_departures())? {
        let State { start, end, .. } = State::decode(log::Departure::decode(bytes).map_err(damaged)?.state)?;
        owners.push(RangeOwner { shard, kind: OwnerKind::Departure, start, end });
    }
    Ok(owners)
}

/// Finds an owner of a part of `[start, end)` other than the replica of `shard`.
pub fn other_owner(engine: &dyn Engine, shard: ShardId, start: &[u8], end: &[u8]) -> storage::Result<Option<ShardId>> {
    let is_other = |owner: &RangeOwner| owner.shard != shard || owner.kind != OwnerKind::Replica;
    Ok(all(engine)?.into_iter().find(|owner| is_other(owner) && owner.overlaps(start, end)).map(|owner| owner.shard))
}

/// The ranges of encoded keys that have no owner on this node, ascending.
pub fn unowned(engine: &dyn Engine) -> storage::Result<Ranges> {
    let mut taken: Ranges = all(engine)?.into_iter().map(|owner| (owner.start, owner.end)).collect();
    taken.sort();

    let mut unowned = Ranges::new();
    let mut from = Bytes::new();
    for (start, end) in taken {
        if from < start {
            unowned.push((from.clone(), start));
        }
        from = from.max(end);
    }

    let end = Bytes::copy_from_slice(&TableId::RESERVED.to_be_bytes());
    if from < end {
        unowned.push((from, end));
    }
    Ok(unowned)
}
