//! Bootstraps a group on a replica that has voted before it had a log.
//!
//! The first candidate of a new group may get its votes and then lose its disk. The other replicas then know no
//! members, so they cannot campaign, and openraft refuses to bootstrap a replica that has voted. [`write_first_entry`]
//! writes the entry that the bootstrap would have written, and keeps the vote. That is safe: the entry has term 0, so
//! it takes effect only when a leader commits it, and every other leader replaces it.

use std::collections::BTreeMap;

use trivet_base::types::{NodeId, ReplicaId, ShardId};
use trivet_storage::{self as storage, Batch, Engine, Family, log_keys};

use super::codec;
use super::recovery::StoppedReplica;
use super::types::{LeaderId, LogEntry, LogId, Membership, Payload};

/// Writes the first members into the log of a stopped replica that has applied nothing. Does nothing if the log has an
/// entry. The log writer must have no queued operation of this group. Waits for the disk.
pub fn write_first_entry(
    engine: &dyn Engine,
    group: ShardId,
    replica: ReplicaId,
    members: &BTreeMap<ReplicaId, NodeId>,
) -> storage::Result<()> {
    if StoppedReplica::read(engine, group, None, drop)?.last.is_some() {
        return Ok(());
    }

    let members: BTreeMap<u64, NodeId> = members.iter().map(|(replica, &node)| (replica.0, node)).collect();
    let id = LogId::new(LeaderId { term: 0, node_id: replica.0 }, 0);
    let entry = LogEntry { id, payload: Payload::Membership(Membership::from(members)), encoded: None };

    let mut batch = Batch::new();
    batch.put(Family::Log, log_keys::entry(group, 0), codec::encode_entry(&entry));
    engine.write(batch)?;
    engine.sync()
}
