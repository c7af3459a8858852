//! Groups that start with members and a state instead of an empty log, such as the group of a split's child.
//!
//! Such a group starts at the same position on every replica: after a virtual first entry, which sets the members. This
//! entry has term 0 and no leader. It was never written, and counts as purged in every log. So each replica starts as a
//! follower that has applied this entry. A replica that is added later must begin with a snapshot, because the first
//! entry does not exist in any log.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use trivet_base::types::{NodeId, ReplicaId, ShardId};
use trivet_storage::{Batch, Family, log_keys};

use super::codec;
use super::types::{LeaderId, LogId, Membership, StoredMembership};

/// The start position and the members of a group that starts with a state.
pub struct InitialState {
    shard: ShardId,
    at: LogId,
    membership: StoredMembership,
}

impl InitialState {
    /// Describes a group with these members. Returns the reason as text if the members are invalid.
    pub fn new(
        shard: ShardId,
        voters: &BTreeSet<ReplicaId>,
        members: &BTreeMap<ReplicaId, NodeId>,
    ) -> Result<InitialState, String> {
        let at = LogId::new(LeaderId { term: 0, node_id: 0 }, 0);
        let voters: BTreeSet<u64> = voters.iter().map(|replica| replica.0).collect();
        if voters.is_empty() {
            return Err(format!("{shard} cannot be created without voters"));
        }

        let members: BTreeMap<u64, NodeId> = members.iter().map(|(replica, &node)| (replica.0, node)).collect();
        let membership = Membership::new(vec![voters], members).map_err(|error| error.to_string())?;
        Ok(InitialState { shard, at, membership: StoredMembership::new(Some(at), membership) })
    }

    /// The start position and the members, encoded as the mark that the state machine stores with its state.
    pub fn mark(&self) -> Bytes {
        codec::encode_mark(Some(&self.at), &self.membership)
    }

    /// Adds the start position of the log to a batch. The same batch must also store the initial state of the state
    /// machine and its mark ([`InitialState::mark`]). The group must not have a log yet.
    pub fn put(&self, batch: &mut Batch) {
        batch.put(Family::Raft, log_keys::purged(self.shard), codec::encode_log_id(&self.at));
    }
}
