//! How many voters the shards of a table have, and how many are desired.
//!
//! A table that is created while there are fewer nodes than desired voters begins with one voter per node.
//! `placement::balance` adds the others when nodes join. This module reports which voters are missing.

use trivet_base::catalog::Directory;
use trivet_base::catalog::change::{self, REPLICATION_DEFAULT};
use trivet_base::types::{ReplicaRole, Result, ShardDescriptor, ShardId, TableDescriptor, TableId};
use trivet_wire::admin::{ShardDetails, TableDetails};

use crate::writer::CatalogWriter;

/// Maximum number of tables that a note names. The note only counts the others.
const NAMED_MAX: usize = 3;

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
pub fn note(directory: &Directory) -> Option<String> {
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
    let serving = directory.nodes().filter(|node| node.standing.is_serving()).count();
    let remedy = match needed.saturating_sub(serving) {
        0 => "they are being added".to_owned(),
        1 => "add a node".to_owned(),
        more => format!("add {more} nodes"),
    };
    Some(format!("replicas are missing ({}): {remedy}", named.join(", ")))
}
