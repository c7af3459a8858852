//! A table without writes gives the space of its expired rows back, on every replica.

use crate::harness::{Cluster, eventually, put};

const ROWS: usize = 20;
const VALUE_BYTES: usize = 100 << 10;
/// The horizon of an idle shard moves after half a minute, and each node then needs up to two scans.
const POLLS_MAX: usize = 1_200;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice costs"]
async fn all_replicas_compact_a_quiet_table_after_its_rows_have_expired() {
    let cluster = Cluster::relaxed(3).await;
    cluster.trivet(&["table", "create", "t", "--hash", "--ttl", "20s", "--history", "1s"]).ok();
    for number in 0..ROWS {
        cluster.kv(1).put(put("t", format!("{{user}}{number}"), "x".repeat(VALUE_BYTES))).await.expect("written");
    }

    for _ in 0..POLLS_MAX {
        if compactions(&cluster, 1).await > 0 {
            break;
        }
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }

    for node in cluster.ids() {
        eventually("the node compacts the shard once", || async {
            let count = compactions(&cluster, node).await;
            if count == 1 { Ok(()) } else { Err(count) }
        })
        .await;
    }
}

async fn compactions(cluster: &Cluster, node: u64) -> u64 {
    cluster.metric(node, "trivet_node_shards_compacted_total").await as u64
}
