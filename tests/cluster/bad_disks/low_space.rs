//! The two ways out of nearly full disks that lose no table: deleting rows, and adding nodes.

use std::collections::BTreeSet;
use std::time::Duration;

use trivet_base::types::{Action, Error, Reason, Transaction};

use super::{NEARLY_FULL_BYTES, SmallDisk, start_on_small_disks};
use crate::harness::{Cluster, Node, eventually};
use crate::rules::client;

/// Between the reserve of a small disk and its half.
const LITTLE_BYTES: u64 = 40 << 20;
/// Above the reserve, but too little for a node to keep its replicas.
const SHORT_BYTES: u64 = 68 << 20;

fn is_disk_full(error: &Error) -> bool {
    error.reason == Reason::DiskFull
}

async fn three_small_disks() -> Option<(Cluster, Vec<SmallDisk>)> {
    start_on_small_disks(Cluster::of_nodes(3, Node::relax_timers), &[1, 2, 3]).await
}

/// Fills the disks of the first nodes, and waits until these report this `trivet_node_disk_room`.
async fn fill_to(cluster: &Cluster, disks: &[SmallDisk], free_bytes: u64, level: f64) {
    for (id, disk) in (1..).zip(disks) {
        eventually("the node has noticed its disk", || async {
            disk.fill_but(free_bytes);
            let reported = cluster.metric(id, "trivet_node_disk_room").await;
            if reported == level { Ok(()) } else { Err(reported) }
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn deletions_work_and_views_follow_them_while_half_of_the_reserve_is_left() {
    let Some((cluster, disks)) = three_small_disks().await else { return };
    let run = |line: &str| cluster.trivet(&line.split(' ').collect::<Vec<_>>());
    let client = client(&cluster).await;
    cluster.create_hash_table("t", 2).await;
    for key in ["a", "b", "c", "d"] {
        client.table("t").put(key, r#"{"user":"ana"}"#).await.expect("written");
    }
    let view = cluster.root().join("view.toml");
    let definition = "name = 'by_user'\nkind = 'rekeyed'\n[[sources]]\ntable = 't'\npartition_by = 'user'";
    std::fs::write(&view, definition).expect("written");
    run(&format!("view create {} --wait 60s", view.display())).ok();

    fill_to(&cluster, &disks, LITTLE_BYTES, 1.0).await;
    // A node repeats a refused write until its deadline.
    let table = client.table("t").within(Duration::from_secs(1));
    eventually("a put is refused", || async {
        table.put("d", r#"{"user":"ana"}"#).await.err().filter(is_disk_full).ok_or("not refused")
    })
    .await;
    run("del t a").ok();
    let both = Transaction::default().then("t", "b", Action::Delete).then("t", "c", Action::Delete);
    assert!(client.commit(both).await.expect("deleted").body.applied);
    assert_eq!(run("scan by_user --count").ok().trim(), "1");

    // The other nodes are no majority with enough space, so node 1 would have to store each deletion.
    fill_to(&cluster, &disks[..1], NEARLY_FULL_BYTES, 0.0).await;
    eventually("deletions are refused", || async {
        table.delete("d").await.err().filter(is_disk_full).ok_or("not refused")
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_order_tables_move_to_an_added_node_before_their_disk_is_full() {
    let Some((mut cluster, disks)) = three_small_disks().await else { return };
    cluster.trivet(&["order", "setup", "--products", "--shards", "1", "--deadline", "60s"]).ok();
    fill_to(&cluster, &disks[..1], SHORT_BYTES, 2.0).await;
    cluster.newcomer(4).relax_timers();
    cluster.start(4);
    cluster.healthy().await;

    // The node frees space while its replicas leave, so the disk must keep filling.
    let tables = ["orders", "order_keys", "orders_by_user", "product_base"];
    let nodes_of = async |table: &str| {
        let shards = cluster.shards(table).await;
        BTreeSet::from_iter(shards.iter().flat_map(|shard| &shard.replicas).map(|replica| replica.node))
    };
    for table in tables {
        eventually("the table has left node 1", || async {
            disks[0].fill_but(SHORT_BYTES);
            let nodes = nodes_of(table).await;
            if nodes == BTreeSet::from([2, 3, 4]) { Ok(()) } else { Err((table, nodes)) }
        })
        .await;
    }

    // The balancer settles, although node 1 then has far less than its share of the replicas.
    cluster.trivet(&["cluster", "balance", "--wait", "180s"]).ok();
    for table in tables {
        assert_eq!(nodes_of(table).await, BTreeSet::from([2, 3, 4]), "{table}");
    }
}
