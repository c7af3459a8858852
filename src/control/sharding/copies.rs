//! How many voters the shards of a table have, and how many are desired.
//!
//! A table that is created while there are fewer nodes than desired voters begins with one voter per node.
//! `placement::balance` adds the others when nodes join. This module reports which voters are missing, and which
//! can be replaced.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use trivet_base::catalog::change::{self, REPLICATION_DEFAULT};
use trivet_base::catalog::{Directory, NodeState};
use trivet_base::types::{NodeId, ReplicaRole, Result, ShardDescriptor, ShardId, TableDescriptor, TableId, in_words};
use trivet_node::Node;
use trivet_wire::admin::{ShardDetails, TableDetails};

use crate::catalog_writes::writer::CatalogWriter;
use crate::nodes::recovery::is_given_up;

/// Maximum number of tables that a note names. The note only counts the others.
const NAMED_MAX: usize = 3;

/// The remedy if no node can take a replica.
pub const ADD_A_NODE: &str = "add a node with `trivet serve --join`";

/// Whether most of a shard's voters are on nodes that respond.
pub fn has_majority(shard: &ShardDescriptor, responds: impl Fn(NodeId) -> bool) -> bool {
    let voters = shard.replicas.iter().filter(|replica| replica.role == ReplicaRole::Voter);
    2 * voters.filter(|voter| responds(voter.node)).count() > voters_of(shard) as usize
}

/// What can become of a node's replicas if it leaves. The catalog is not counted.
#[derive(Clone, Copy, Debug, Default)]
pub struct DrainProspects {
    /// Replicas that another node can take now.
    pub replaceable: usize,
    /// Replicas whose shards have no majority.
    pub without_majority: usize,
    /// Replicas that no other node can take.
    pub without_target: usize,
    /// The replicas without a target that a drain removes, because their tables were created with fewer voters.
    pub dispensable: usize,
}

impl DrainProspects {
    /// The prospects of the replicas on `node`.
    pub fn for_node(directory: &Directory, node: NodeId, responds: impl Fn(NodeId) -> bool) -> DrainProspects {
        let staying = directory.nodes().filter(|row| row.standing != NodeState::Draining && responds(row.id));
        let targets: Vec<NodeId> = staying.map(|row| row.id).collect();

        let mut prospects = DrainProspects::default();
        for shard in directory.shards().filter(|shard| shard.id != ShardId::SYSTEM) {
            let Some(replica) = shard.replica_on(node) else { continue };
            if !has_majority(shard, &responds) {
                prospects.without_majority += 1;
            } else if targets.iter().any(|&target| shard.replica_on(target).is_none()) {
                prospects.replaceable += 1;
            } else {
                let least = directory.descriptor(shard.table).map_or(0, |table| table.replication);
                prospects.without_target += 1;
                prospects.dispensable += usize::from(replica.role == ReplicaRole::Voter && voters_of(shard) > least);
            }
        }
        prospects
    }
}

/// Adds the desired number of voters to the rows of tables that older builds wrote without it.
pub async fn note_desired(writer: &CatalogWriter) -> Result<()> {
    if change::note_desired(&writer.node().directory())?.is_some() {
        writer.write_if_due(change::note_desired).await?;
    }
    Ok(())
}

/// The current number of voters of a table's shards; the lowest one if the shards differ.
pub fn voters(directory: &Directory, table: &TableDescriptor) -> u32 {
    let least = match directory.table(table.id) {
        Some(entry) => entry.shards.iter().map(|shard| voters_of(shard)).min(),
        // Only a table that does not serve needs a search among the shards of all tables.
        None => directory.shards_of(table.id).map(|shard| voters_of(shard)).min(),
    };
    least.unwrap_or(table.replication)
}

fn voters_of(shard: &ShardDescriptor) -> u32 {
    shard.replicas.iter().filter(|replica| replica.role == ReplicaRole::Voter).count() as u32
}

/// A table as clients see it: `replication` is the number of voters that its shards have now, not at creation.
pub fn details(table: &TableDescriptor, shards: Vec<ShardDetails>) -> TableDetails {
    let voters = |shard: &ShardDetails| shard.replicas.iter().filter(|replica| replica.voter).count() as u32;
    let replication = shards.iter().map(voters).min().unwrap_or(table.replication);
    TableDetails { table: TableDescriptor { replication, ..table.clone() }, shards }
}

/// A note with the remedy that names the tables with missing voters; `None` if no voter is missing.
pub fn note(node: &Node, directory: &Directory) -> Option<String> {
    // `trivet dev` is meant to run alone.
    if node.tuning().is_for_development.load(Ordering::Relaxed) && directory.nodes().count() <= 1 {
        return None;
    }

    let catalog =
        directory.shard(ShardId::SYSTEM).map(|system| ("the catalog", voters_of(system), REPLICATION_DEFAULT));
    let tables = directory.tables().map(|entry| &entry.descriptor).filter(|table| table.id != TableId::SYSTEM);
    let tables = tables.map(|table| (table.name.as_str(), voters(directory, table), table.desired_voters()));
    let lacking: Vec<_> = catalog.into_iter().chain(tables).filter(|(_, voters, desired)| voters < desired).collect();
    let needed = lacking.iter().map(|(_, _, desired)| *desired as usize).max()?;

    let mut named: Vec<String> = (lacking.iter().take(NAMED_MAX))
        .map(|(name, voters, desired)| format!("{name} has {voters} of {desired}"))
        .collect();
    if lacking.len() > NAMED_MAX {
        named.push(format!("{} other tables lack replicas", lacking.len() - NAMED_MAX));
    }

    let serving =
        directory.nodes().filter(|node| node.standing.is_serving() && !is_given_up(directory, node.id)).count();
    let remedy = match needed.saturating_sub(serving) {
        0 => "they are being added".to_owned(),
        1 => "add a node".to_owned(),
        more => format!("add {more} nodes"),
    };
    Some(format!("replicas are missing ({}): {remedy}", named.join(", ")))
}

/// Whether a table lacks voters although serving nodes are left for them.
pub fn can_add_voters(directory: &Directory) -> bool {
    let serving = directory.nodes().filter(|node| node.standing.is_serving()).count() as u32;
    let mut tables = directory.tables().map(|entry| &entry.descriptor).filter(|table| table.id != TableId::SYSTEM);
    tables.any(|table| voters(directory, table) < table.desired_voters().min(serving))
}

/// Names shards by their tables: `the catalog and 5 shards of carts and stock`, or `shard 7 of stock`.
pub fn name_shards(directory: &Directory, shards: &[ShardId]) -> String {
    let of_tables: Vec<ShardId> = shards.iter().copied().filter(|&shard| shard != ShardId::SYSTEM).collect();
    let table = |shard: &ShardId| Some(directory.descriptor(directory.shard(*shard)?.table)?.name.as_str());
    let tables = in_words(&Vec::from_iter(of_tables.iter().filter_map(table).collect::<BTreeSet<_>>()));
    let catalog = if of_tables.len() < shards.len() { "the catalog and " } else { "" };
    match of_tables[..] {
        [] => "the catalog".to_owned(),
        [shard] => format!("{catalog}shard {} of {tables}", shard.0),
        _ => format!("{catalog}{} shards of {tables}", of_tables.len()),
    }
}
