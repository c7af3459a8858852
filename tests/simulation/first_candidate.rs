//! Finds the moment at which a new shard depends on its first candidate.
//!
//! At that moment the other replicas have voted, but only the candidate knows the members of the group.

use trivet_base::types::ShardId;
use trivet_raft::Status;

use super::cluster::{Cluster, Member};

/// The position in the cluster of a node that is such a candidate now, if there is one.
pub fn find(cluster: &Cluster) -> Option<usize> {
    cluster.members.iter().position(|member| {
        let groups = member.node().map(|node| node.replicas().groups()).unwrap_or_default();
        groups.iter().any(|shard| {
            let own = shard.group().status();
            let mut others = cluster.members.iter().filter(|other| other.id != member.id);
            // A leader may have sent its first entry already.
            !own.voters.is_empty() && !own.is_leader() && others.all(|other| has_only_voted(other, shard.id()))
        })
    })
}

fn has_only_voted(member: &Member, shard: ShardId) -> bool {
    let status = member.node().and_then(|node| node.replicas().get(shard)).map(|shard| shard.group().status());
    status.is_some_and(|Status { term, voters, .. }| term > 0 && voters.is_empty())
}
