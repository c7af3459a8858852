//! Suggests an owner for the tables whose views would gain from one.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::join_all;
use trivet_base::catalog::{Directory, TableEntry};
use trivet_base::types::{NodeId, Partitioning, QUEUE_TABLE_PREFIX};
use trivet_client::leftovers::is_leftover;
use trivet_node::Node;

use crate::schema::locality::views_by_owner;
use crate::schema::owner_samples::OwnerSample;

/// From this number of serving nodes on, the balancer can spread a table over disjoint groups.
const SPREADING_NODES: usize = 6;
/// Maximum number of pairs of a table and a path that one status examines.
const CANDIDATES_MAX: usize = 16;
/// The number of rows that show whether the keys of a table lie beside their owners, and the time for reading them.
const SAMPLE_ROWS: usize = 16;
const SAMPLE_TIME: Duration = Duration::from_millis(500);

/// A note with the command, for each owner that would help.
pub async fn suggestions(node: &Node) -> Vec<String> {
    let directory = node.directory();
    let mut candidates: BTreeMap<(&str, String), Vec<&str>> = BTreeMap::new();
    for entry in directory.tables().filter(|entry| lacks_owner(&directory, entry) && may_spread(&directory, entry)) {
        for (view, path) in views_by_owner(&directory, entry.descriptor.id) {
            candidates.entry((&entry.descriptor.name, path)).or_default().push(&view.name);
        }
    }

    // A service puts new rows beside the owners of its own views, whatever the stored ones do. So its tables need no
    // sample, and come first.
    let mark = |name: &str| directory.table_by_name(name).and_then(|entry| entry.descriptor.set.as_ref());
    let mut notes = Vec::new();
    candidates.retain(|(table, path), views| {
        let is_of_service = mark(table).is_some_and(|member| member.protected && member.family)
            && views.iter().any(|view| mark(view).is_some());
        notes.extend(is_of_service.then(|| note(table, path, views)));
        !is_of_service
    });

    let mut samples = Vec::new();
    for (table, path) in candidates.keys().take(CANDIDATES_MAX) {
        samples.push(OwnerSample::take(node, table, path, SAMPLE_ROWS, SAMPLE_TIME));
    }
    for (sample, ((table, path), views)) in join_all(samples).await.into_iter().zip(&candidates) {
        // If most rows are foreign, an owner slows the writes and saves the reads little.
        if sample.at_home * 2 > sample.owned {
            notes.push(note(table, path, views));
        }
    }
    notes
}

/// Whether a table has no owner, and one would take effect.
fn lacks_owner(directory: &Directory, entry: &TableEntry) -> bool {
    let table = &entry.descriptor;
    let is_ordinary = table.view.is_none() && !is_leftover(&table.name) && !table.name.starts_with(QUEUE_TABLE_PREFIX);
    let has_owner = directory.locality(table.id).is_some_and(|row| row.owner.is_some());
    is_ordinary && table.partitioning == Partitioning::Hash && !has_owner && directory.fed_by(table.id).is_none()
}

/// Whether the shards of a table have different voters, or the cluster is large enough for that.
fn may_spread(directory: &Directory, entry: &TableEntry) -> bool {
    let voters: BTreeSet<BTreeSet<NodeId>> = entry.shards.iter().map(|shard| shard.voter_nodes().collect()).collect();
    voters.len() > 1 || directory.nodes().filter(|node| node.standing.is_serving()).count() >= SPREADING_NODES
}

fn note(table: &str, path: &str, views: &[&str]) -> String {
    format!(
        "a fresh read of {} asks all shards of {table}; after `trivet table alter {table} --owner {path}`, it asks one",
        views.join(" or ")
    )
}
