//! Tables whose shards lie in several Raft groups: what their views cost, and what a lost group takes with it.

mod costs;
mod foreign_rows;
mod growth;
mod outages;
mod recovery;

use std::collections::BTreeSet;

use futures::future::join_all;
use trivet_base::keyspace::slot;
use trivet_base::types::{NodeId, ScanBounds, ShardId};
use trivet_client::Client;
use trivet_wire::proto::v1::ShardInfo;

use crate::harness::{Cluster, eventually};
use crate::load::connect;
use crate::shoppers::ORDER_VIEWS;

const LOCAL_READS: &str = "trivet_view_local_reads_total";
const ASKED_SHARDS: &str = "trivet_view_proof_shards_total";
const NOTICES: &str = "trivet_owner_notices_total";

/// A name with this prefix that lies in the shard number `index` of a new hash table with so many shards.
pub fn name_in(prefix: &str, index: usize, shards: usize) -> String {
    let first_slot = |index: usize| (index << u16::BITS) / shards;
    let slots = first_slot(index)..first_slot(index + 1);
    let mut names = (0..u32::MAX).map(|number| format!("{prefix}-{number}"));
    names.find(|name| slots.contains(&usize::from(slot(name.as_bytes()).0))).expect("the shard has a slot")
}

fn create_view(cluster: &Cluster, definition: &str) {
    let file = cluster.root().join("view.toml");
    std::fs::write(&file, definition).expect("written");
    cluster.trivet(&["view", "create", &file.to_string_lossy(), "--wait=120s"]).ok();
}

/// Creates the table `t`, and its view `by_user`.
pub async fn create_table_with_view(cluster: &Cluster, shards: u32) {
    cluster.create_hash_table("t", shards).await;
    let source = "[[sources]]\ntable = 't'\npartition_by = 'user'";
    create_view(cluster, &format!("name = 'by_user'\nkind = 'rekeyed'\nshards = {shards}\n{source}"));
}

/// A document of `t`.
pub fn row_of(user: &str) -> String {
    serde_json::json!({"user": user}).to_string()
}

/// The number of rows in a fresh list of `by_user`.
pub async fn listed(client: &Client, user: &str) -> trivet_base::types::Result<usize> {
    Ok(client.table("by_user").scan(ScanBounds::Tag(user.to_owned().into())).collect().await?.len())
}

async fn shards_in_order(cluster: &Cluster, table: &str) -> Vec<ShardInfo> {
    let mut shards = cluster.shards(table).await;
    shards.sort_by(|one, other| one.start.cmp(&other.start));
    shards
}

fn hosts_of(shard: &ShardInfo) -> BTreeSet<u64> {
    shard.replicas.iter().map(|replica| replica.node).collect()
}

/// The nodes of each carrier of the orders, in the order of the slots. Fails unless each slot has the same carrier in all
/// tables of the order job.
async fn order_groups(cluster: &Cluster) -> Result<Vec<BTreeSet<u64>>, String> {
    let mut layouts = Vec::new();
    for table in ["orders", "order_keys"].into_iter().chain(ORDER_VIEWS) {
        let mut shards = shards_in_order(cluster, table).await;
        shards.dedup_by_key(|shard| shard.carrier);
        // An encoded key begins with the id of its table.
        let part =
            |shard: &ShardInfo| Some((shard.start[size_of::<u32>()..].to_vec(), shard.carrier?, hosts_of(shard)));
        let layout: Option<Vec<_>> = shards.iter().map(part).collect();
        layouts.push(layout.ok_or_else(|| format!("a shard of {table} has no carrier"))?);
    }

    layouts.dedup();
    match layouts.as_slice() {
        [layout] => Ok(layout.iter().map(|(_, _, hosts)| hosts.clone()).collect()),
        _ => Err(format!("the tables differ: {layouts:?}")),
    }
}

/// Moves the shards of a table, in key order, to these sets of nodes. Balancing must be paused.
async fn place(cluster: &Cluster, table: &str, groups: &[[u64; 3]]) {
    let shards = shards_in_order(cluster, table).await;
    assert_eq!(shards.len(), groups.len(), "the shards of {table}");

    let admin = &connect(cluster).await.admin();
    let moves = shards.iter().zip(groups).map(|(shard, group)| async move {
        let id = ShardId(shard.id);
        let hosts = hosts_of(shard);
        let wanted = BTreeSet::from(*group);
        for (&from, &to) in hosts.difference(&wanted).zip(wanted.difference(&hosts)) {
            admin.move_shard(id, NodeId(from), NodeId(to), false).await.expect("the move begins");
            eventually("the replica has moved", || async {
                let details = admin.shard(id).await.map_err(|error| error.to_string())?;
                let has_left = details.replicas.iter().all(|replica| replica.node != NodeId(from));
                if has_left && details.settled == Some(true) { Ok(()) } else { Err(format!("{details:?}")) }
            })
            .await;
        }
    });
    join_all(moves).await;
}
