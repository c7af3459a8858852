//! Creates and removes carriers, and changes their guests.
//!
//! A change of guests begins and ends with one write, like a merge. The first ([`begin_joining`], [`begin_leaving`])
//! records the intent in the carrier's row, and the carrier's leader carries it out. The last ([`finish_exchange`])
//! records the result in the rows of the carrier and the shards. A carrier has one such change at a time.
//!
//! The row of a guest names its carrier and lists no replicas. The [`Directory`] shows those of the carrier.

use super::{Draft, Write, unknown_shard};
use crate::catalog::directory::Directory;
use crate::catalog::rows::{Counter, RowKey};
use crate::keyspace::side;
use crate::types::{
    Epoch, Error, ExchangeIntent, NodeId, Reason, ReplicaDescriptor, ReplicaId, ReplicaRole, Result, ShardDescriptor,
    ShardId, TableId,
};

/// Maximum number of shards that join in one change. They serve no requests until all of them are sealed.
pub const JOINING_MAX: usize = 32;
/// Maximum number of guests that leave in one change. Each node starts their replicas one after the other.
const LEAVING_MAX: usize = 32;

/// Creates a carrier without guests on the nodes of the shard `like`. Its voter on `leader` bootstraps it.
///
/// Errors: `UNKNOWN_SHARD`.
pub fn create_carrier(directory: &Directory, like: ShardId, leader: NodeId) -> Result<(ShardId, Write)> {
    let like = directory.shard(like).ok_or_else(|| unknown_shard(like))?;

    let mut draft = Draft::new(directory);
    let id = ShardId(draft.take(Counter::Shard));
    let mut replicas = replicas_on_same_nodes(&mut draft, &like.replicas);
    // The first voter of the list bootstraps the group.
    replicas.sort_by_key(|replica| (replica.role != ReplicaRole::Voter, replica.node != leader));
    replicas.iter().for_each(|replica| draft.rely_on(&RowKey::Node(replica.node)));
    let founders = replicas.iter().filter(|one| one.role == ReplicaRole::Voter).map(|one| one.id).collect();

    let (start, end) = side::carrier_range(id);
    let row = ShardDescriptor::new(id, TableId::CARRIERS, (start.to_vec(), end.to_vec()), replicas);
    draft.put_fresh(&RowKey::Shard(row.table, id), &ShardDescriptor { founders, ..row });
    Ok((id, draft.finish()?))
}

/// Requests that up to [`JOINING_MAX`] of these shards become guests of a carrier. Leaves out shards that are changing,
/// are guests already, or are on other nodes than the carrier. `None` if no shard is left. Call it only for groups that
/// have been seen running, because the write marks them as bootstrapped.
///
/// Errors: `UNKNOWN_SHARD`; `CONFLICT` if the guests of the carrier are changing.
pub fn begin_joining(directory: &Directory, carrier: ShardId, shards: &[ShardId]) -> Result<Option<Write>> {
    let row = changeable_carrier(directory, carrier)?;

    let is_beside = |one: &ReplicaDescriptor| {
        row.replica_on(one.node).is_some_and(|there| (there.incarnation, there.role) == (one.incarnation, one.role))
    };
    let joining = shards.iter().filter_map(|&shard| directory.serving(shard)).filter(|shard| {
        let is_free = shard.id != ShardId::SYSTEM && shard.carrier.is_none() && !shard.is_changing();
        is_free && shard.replicas.len() == row.replicas.len() && shard.replicas.iter().all(is_beside)
    });
    let joining: Vec<_> = joining.take(JOINING_MAX).collect();
    let Some(newest) = joining.iter().map(|shard| shard.epoch).max() else { return Ok(None) };

    let mut draft = Draft::new(directory);
    for &shard in &joining {
        draft.put_shard(&ShardDescriptor {
            founded: true,
            merging_into: Some(carrier),
            ..ShardDescriptor::clone(shard)
        });
    }

    let joining = joining.iter().map(|shard| shard.id).collect();
    let intent = ExchangeIntent { sealed: next(newest.max(row.epoch)), joining, leaving: Vec::new() };
    draft.put_shard(&ShardDescriptor { founded: true, exchange: Some(intent), ..row.clone() });
    draft.finish().map(Some)
}

/// Requests that some of these shards leave a carrier, and get groups of their own on the same nodes. `None` if none of
/// them is its guest.
///
/// Errors: `UNKNOWN_SHARD`; `CONFLICT` if the guests of the carrier are changing, or if it is being recovered.
pub fn begin_leaving(directory: &Directory, carrier: ShardId, shards: &[ShardId]) -> Result<Option<Write>> {
    let row = changeable_carrier(directory, carrier)?;
    let guests = shards.iter().filter_map(|&shard| directory.serving(shard)).filter(|one| one.carrier == Some(carrier));
    let mut draft = Draft::new(directory);
    let leaving: Vec<_> =
        guests.take(LEAVING_MAX).map(|guest| (guest.id, replicas_on_same_nodes(&mut draft, &row.replicas))).collect();
    if leaving.is_empty() {
        return Ok(None);
    }

    let intent = ExchangeIntent { sealed: next(row.epoch), joining: Vec::new(), leaving };
    draft.put_shard(&ShardDescriptor { exchange: Some(intent), ..row.clone() });
    draft.finish().map(Some)
}

/// Records that a change of guests is `done`, or was aborted. `epoch` is the carrier's epoch before the change. `None`
/// if that is recorded already.
pub fn finish_exchange(directory: &Directory, carrier: ShardId, epoch: Epoch, done: bool) -> Result<Option<Write>> {
    let Some(row) = directory.shard(carrier).filter(|row| row.epoch == epoch) else { return Ok(None) };
    let Some(intent) = &row.exchange else { return Ok(None) };
    let mut draft = Draft::new(directory);

    // A shard has no row if its table was dropped meanwhile.
    for shard in intent.joining.iter().filter_map(|&shard| directory.shard(shard)) {
        let mut shard =
            ShardDescriptor { epoch: next(intent.sealed), merging_into: None, ..ShardDescriptor::clone(shard) };
        if done {
            shard.carrier = Some(carrier);
            shard.replicas = Vec::new();
        }
        draft.put_shard(&shard);
    }

    for (shard, replicas) in intent.leaving.iter().filter(|_| done) {
        let Some(guest) = directory.shard(*shard) else { continue };
        let epoch = next(guest.epoch);
        let generation = guest.generation + 1;
        let replicas = replicas.clone();
        draft.put_shard(&ShardDescriptor {
            epoch,
            generation,
            replicas,
            carrier: None,
            ..ShardDescriptor::clone(guest)
        });
    }

    let epoch = if done { next(intent.sealed) } else { intent.sealed };
    draft.put_shard(&ShardDescriptor { epoch, exchange: None, ..ShardDescriptor::clone(row) });
    draft.finish().map(Some)
}

/// Removes a carrier that has no guests and still has this epoch. `None` otherwise. Call it only when a majority of its
/// voters has durably applied the epoch, because the nodes remove lagging replicas with their former guests.
pub fn remove_carrier(directory: &Directory, carrier: ShardId, epoch: Epoch) -> Result<Option<Write>> {
    let is_unused = |row: &ShardDescriptor| row.is_carrier() && row.epoch == epoch && row.exchange.is_none();
    if !directory.shard(carrier).is_some_and(|row| is_unused(row)) || directory.guests_of(carrier).next().is_some() {
        return Ok(None);
    }

    let mut draft = Draft::new(directory);
    draft.delete(&RowKey::Shard(TableId::CARRIERS, carrier));
    draft.finish().map(Some)
}

/// The row of a carrier whose guests may change now.
fn changeable_carrier(directory: &Directory, carrier: ShardId) -> Result<&ShardDescriptor> {
    let row = directory.shard(carrier).filter(|row| row.is_carrier()).ok_or_else(|| unknown_shard(carrier))?;
    if row.exchange.is_some() || directory.recovery().is_some_and(|recovery| recovery.concerns(carrier)) {
        return Err(Error::new(Reason::Conflict, format!("the carrier {carrier} is changing; try again in a moment")));
    }
    Ok(row)
}

/// New replicas on the same nodes, with the same roles.
fn replicas_on_same_nodes(draft: &mut Draft<'_>, replicas: &[ReplicaDescriptor]) -> Vec<ReplicaDescriptor> {
    replicas.iter().map(|&one| ReplicaDescriptor { id: ReplicaId(draft.take(Counter::Replica)), ..one }).collect()
}

fn next(epoch: Epoch) -> Epoch {
    Epoch(epoch.0 + 1)
}
