//! Explains in the user's terms why a shard does not serve: the errors name its table and the nodes that are down.

use trivet_base::catalog::Directory;
use trivet_base::types::{Error, NodeId, Reason, ReplicaRole, ShardDescriptor, ShardId, lost_majority};

use super::member::Member;

/// What a shard belongs to: `table stock`, `view totals` or `the catalog`.
fn owner(directory: &Directory, shard: &ShardDescriptor) -> String {
    match directory.descriptor(shard.table) {
        _ if shard.id == ShardId::SYSTEM => "the catalog".to_owned(),
        Some(table) => format!("{} {}", if table.view.is_some() { "view" } else { "table" }, table.name),
        None => format!("shard {}", shard.id.0),
    }
}

impl Member {
    /// The error for a shard whose leader this node does not know.
    pub fn no_leader(&self, shard: &ShardDescriptor) -> Error {
        let owner = owner(&self.directory(), shard);
        Error::new(Reason::NoQuorum, format!("{owner} has no leader right now; try again in a moment"))
    }

    /// A shard in the user's terms: `shard 5 of table stock`. A carrier belongs to no table.
    pub fn name_shard(&self, id: ShardId) -> String {
        let directory = self.directory();
        match directory.shard(id).filter(|shard| directory.descriptor(shard.table).is_some()) {
            Some(shard) => format!("shard {} of {}", id.0, owner(&directory, shard)),
            None => format!("shard {}", id.0),
        }
    }

    /// Like [`Member::explain_outage`], for a request that the leader of the catalog did not answer in time. Such a
    /// request asks every node.
    pub fn explain_catalog_outage(&self, error: Error) -> Error {
        let directory = self.directory();
        let Some(catalog) = directory.shard(ShardId::SYSTEM) else { return error };
        let asked: Vec<NodeId> = catalog.replicas.iter().map(|replica| replica.node).collect();
        self.explain_outage(error, catalog, &asked)
    }

    /// Replaces the message of the last error of a request if the shard has lost its majority. `unanswered` are the
    /// nodes that have not answered the request.
    pub fn explain_outage(&self, error: Error, shard: &ShardDescriptor, unanswered: &[NodeId]) -> Error {
        let is_led = self.replicas().get(shard.id).map(|replica| replica.group().is_led());
        if is_led == Some(true) {
            return error;
        }

        // A node is also silent if this node has had no reason to contact it. A voter without a leader contacts all
        // other voters.
        let votes = shard.replica_on(self.id()).is_some_and(|own| own.role == ReplicaRole::Voter);
        let was_contacted = |node: &NodeId| (votes && is_led.is_some()) || unanswered.contains(node);
        let voters = shard.replicas.iter().filter(|replica| replica.role == ReplicaRole::Voter);
        let nodes = voters.clone().map(|replica| replica.node);
        let down: Vec<NodeId> = nodes.filter(|node| was_contacted(node) && !self.is_alive(*node)).collect();

        match lost_majority(&owner(&self.directory(), shard), voters.count(), &down) {
            Some(outage) => error.caused_by(&format!("{outage}; `trivet cluster status` says what to do")),
            None => error,
        }
    }
}
