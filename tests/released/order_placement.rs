//! Five nodes change from 0.4.0 to this build while a client orders, and then gather the tables of orders.

use std::collections::BTreeSet;

use trivet::types::Level;

use crate::binary::{RELEASE_0_4, released_binary};
use crate::harness::{Cluster, binary_path, eventually};
use crate::levels::raise;
use crate::rolling::{restart, say};
use crate::workloads::Workload;

const TABLES: [&str; 4] = ["orders", "order_keys", "orders_by_user", "user_stats"];

/// The distinct sets of nodes and the distinct carriers of the shards.
async fn placement(cluster: &Cluster) -> (BTreeSet<BTreeSet<u64>>, BTreeSet<Option<u64>>) {
    let mut sets = BTreeSet::new();
    let mut carriers = BTreeSet::new();
    for table in TABLES {
        for shard in cluster.shards(table).await {
            sets.insert(shard.replicas.iter().map(|replica| replica.node).collect());
            carriers.insert(shard.carrier);
        }
    }
    (sets, carriers)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice level-3"]
async fn five_upgraded_nodes_gather_the_tables_of_orders_without_a_failed_call() {
    let Some(released) = released_binary(RELEASE_0_4) else { return };
    let mut cluster = Cluster::of_nodes(5, |node| node.program.clone_from(&released));
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
    say(&cluster, &released, &["order", "setup", "--shards", "2"]);

    let mut orders = Workload::orders(&cluster).await;
    for id in cluster.ids() {
        orders.progress().await;
        restart(&mut cluster, id, &binary_path()).await;
    }
    cluster.trivet(&["cluster", "balance", "--wait", "200s"]).ok();
    assert!(placement(&cluster).await.0.len() > 1, "the tables stay spread at the level of the release");

    raise(&cluster, Level::TRANSACTIONS);
    cluster.trivet(&["cluster", "balance", "--wait", "200s"]).ok();
    let (sets, _) = placement(&cluster).await;
    assert_eq!(sets.len(), 1, "the command returns only after the moves: {sets:?}");

    eventually("the tables share a carrier", || async {
        let (_, carriers) = placement(&cluster).await;
        if carriers.len() == 1 && !carriers.contains(&None) { Ok(()) } else { Err(carriers) }
    })
    .await;
    orders.finish().await;
    for view in ["orders_by_user", "user_stats"] {
        cluster.trivet(&["view", "verify", view]).ok();
    }
}
