//! Remembers the leaders of the groups of which this node has no replica.
//!
//! Without a hint, two of three requests to such a group would first go to a follower.

use std::collections::HashMap;

use parking_lot::Mutex;
use trivet_base::types::{NodeId, ShardDescriptor, ShardId};

/// At this number of groups, the node forgets all hints. That also drops those of groups that have ended.
const HINTS_MAX: usize = 16_384;

/// The node that last answered as the leader of each group.
#[derive(Default)]
pub(crate) struct LeaderHints(Mutex<HashMap<ShardId, NodeId>>);

impl LeaderHints {
    /// The last leader of a shard's group, if it is still a member.
    pub fn get(&self, shard: &ShardDescriptor) -> Option<NodeId> {
        self.0.lock().get(&group_of(shard)).copied().filter(|&node| shard.replica_on(node).is_some())
    }

    /// Notes that a node has answered as the leader of a shard.
    pub fn note(&self, shard: &ShardDescriptor, leader: NodeId) {
        let mut hints = self.0.lock();
        if hints.len() >= HINTS_MAX {
            hints.clear();
        }
        hints.insert(group_of(shard), leader);
    }
}

fn group_of(shard: &ShardDescriptor) -> ShardId {
    shard.carrier.unwrap_or(shard.id)
}
