//! Adds and removes replicas of shards, until each shard has the desired number.
//!
//! A table that is created on too few nodes begins with fewer voters per shard than desired. Its row stores the desired
//! number (`desired_replication`) and the number at creation (`replication`). Voters are added one at a time
//! ([`add_replica`]). A voter beyond `replication` is removed ([`remove_replica`]) if its node drains and no other node
//! can take it. Read replicas are added and removed in the same way when an operator changes their number.
//!
//! Older builds did not store the desired number in the rows. [`note_desired`] adds it.

use super::replicas::existing_node;
use super::{Draft, Write, refuse_carrier, refuse_guest, unknown_shard};
use crate::catalog::directory::Directory;
use crate::catalog::rows::{Counter, NodeState, RowKey};
use crate::types::{
    Error, NodeId, Reason, ReplicaDescriptor, ReplicaId, ReplicaRole, Result, ShardDescriptor, ShardId,
    TableDescriptor, TableId, TableState,
};

/// Voters per shard if the request does not set a number.
pub const REPLICATION_DEFAULT: u32 = 3;

/// Maximum number of table rows to which one write of [`note_desired`] adds the desired number.
const NOTED_MAX: usize = super::CHANGE_MAX / 4;

/// Requests one more replica of a shard, on a node that has none of it. `None` if the shard has as many replicas of this
/// role as desired. Call it only for a shard whose group has been seen running, because the write marks the group as
/// bootstrapped.
///
/// Errors: `UNKNOWN_NODE`, `UNKNOWN_SHARD`; `UNKNOWN_TABLE` if the table is being dropped; `INVALID_REQUEST` if the
/// node has a replica of the shard; `CONFLICT` while the shard is being split or merged.
pub fn add_replica(directory: &Directory, shard: ShardId, to: NodeId, role: ReplicaRole) -> Result<Option<Write>> {
    let row = existing_node(directory, to)?;
    let (table, mut changed) = changeable_shard(directory, shard)?;

    let desired = match role {
        ReplicaRole::Voter => table.desired_voters(),
        ReplicaRole::Learner => table.read_replicas,
    };
    if count(&changed, role) >= desired {
        return Ok(None);
    }
    if changed.replica_on(to).is_some() {
        return Err(Error::invalid(format!("{shard} has a replica on {to} already")));
    }

    let mut draft = Draft::new(directory);
    let id = ReplicaId(draft.take(Counter::Replica));
    changed.replicas.push(ReplicaDescriptor { id, node: to, incarnation: row.incarnation, role });
    draft.rely_on(&RowKey::Node(to));
    draft.put_shard(&changed);
    draft.finish().map(Some)
}

/// Removes a replica of a shard. `None` if the shard has no replica with this id, no more voters than at creation, or no
/// more read replicas than desired.
///
/// Errors: as [`add_replica`].
pub fn remove_replica(directory: &Directory, shard: ShardId, replica: ReplicaId) -> Result<Option<Write>> {
    let (table, mut changed) = changeable_shard(directory, shard)?;
    let Some(at) = changed.replicas.iter().position(|member| member.id == replica) else { return Ok(None) };
    let role = changed.replicas.remove(at).role;

    let least = match role {
        ReplicaRole::Voter => table.replication,
        ReplicaRole::Learner => table.read_replicas,
    };
    if count(&changed, role) < least {
        return Ok(None);
    }

    let mut draft = Draft::new(directory);
    draft.put_shard(&changed);
    draft.finish().map(Some)
}

/// Adds the desired number of voters to the rows of tables that do not store it. `None` if all of them do.
pub fn note_desired(directory: &Directory) -> Result<Option<Write>> {
    let mut draft = Draft::new(directory);
    let lacking = directory.tables().map(|entry| &entry.descriptor);
    let lacking = lacking.filter(|table| table.id != TableId::SYSTEM && table.desired_replication.is_none());
    for table in lacking.take(NOTED_MAX) {
        let desired_replication = Some(guess_desired(directory, table));
        draft.put(&RowKey::Table(table.id), &TableDescriptor { desired_replication, ..table.clone() });
    }
    draft.finish_if_changed()
}

/// Estimates the desired number of voters of a table whose row does not store it. If the cluster had more nodes than
/// the table got voters, the nodes did not limit the number of voters, so it is the desired one. Otherwise the cluster
/// may have been too small, so at least three voters are desired.
///
/// The ids of replicas show which nodes existed when the table was created: each node got its replica of the catalog
/// when it joined, and ids only grow.
fn guess_desired(directory: &Directory, table: &TableDescriptor) -> u32 {
    let first = directory.shards_of(table.id).flat_map(|shard| &shard.founders).min();
    let system = directory.shard(ShardId::SYSTEM);
    let serves = |node: NodeId| directory.node(node).is_some_and(|row| row.standing != NodeState::Spare);
    let nodes_then = system
        .into_iter()
        .flat_map(|system| &system.replicas)
        .filter(|replica| serves(replica.node) && first.is_some_and(|first| replica.id < *first));

    if nodes_then.count() > table.replication as usize {
        table.replication
    } else {
        table.replication.max(REPLICATION_DEFAULT)
    }
}

/// Returns the table of a shard, and a copy of the shard's row for the caller to change. The copy is marked as
/// bootstrapped.
fn changeable_shard(directory: &Directory, shard: ShardId) -> Result<(&TableDescriptor, ShardDescriptor)> {
    let row = directory.shard(shard).ok_or_else(|| unknown_shard(shard))?;
    refuse_carrier(row)?;
    refuse_guest(row)?;
    if shard == ShardId::SYSTEM {
        return Err(Error::invalid("the system table has a replica on every node"));
    }

    let table = directory.descriptor(row.table).filter(|table| table.state == TableState::Ready);
    let Some(table) = table else {
        return Err(Error::new(Reason::UnknownTable, format!("the table of {shard} is being dropped")));
    };
    if row.is_changing() {
        return Err(Error::new(
            Reason::Conflict,
            format!("{shard} is being split or merged; try again when that is done"),
        ));
    }

    Ok((table, ShardDescriptor { founded: true, ..ShardDescriptor::clone(row) }))
}

fn count(shard: &ShardDescriptor, role: ReplicaRole) -> u32 {
    shard.replicas.iter().filter(|replica| replica.role == role).count() as u32
}
