//! The caches of all shards of a node stay within their shares of `memory_mb`, and evictions change no result.

mod reads;

use futures::{StreamExt, stream};
use serde_json::json;
use trivet_wire::proto::v1::WriteRequest;

use crate::harness::{Cluster, batch, eventually, if_absent, set};
use crate::load::connect;

const SHARDS: u32 = 8;
/// The rows take 10 MiB. Those of each shard would fit into its own caches.
const ROWS: usize = 320;
const PADDING_BYTES: usize = 32 << 10;
const CALLERS: usize = 8;
const VIEW: &str = "name = 'v'\nkind = 'aggregate'\nshards = 1\naggregates = { rows = 'count' }\n\
                    [[sources]]\ntable = 't'\npartition_by = 'user'";

/// The used bytes of a share, and its limit.
async fn share_of(cluster: &Cluster, node: u64, share: &str) -> (f64, f64) {
    let used = cluster.metric(node, &format!("trivet_memory_used_bytes{{share=\"{share}\"}}")).await;
    let limit = cluster.metric(node, &format!("trivet_memory_limit_bytes{{share=\"{share}\"}}")).await;
    (used, limit)
}

/// Sends a write, and returns whether it is reported as applied.
async fn is_applied(cluster: &Cluster, write: &WriteRequest) -> bool {
    let answer = eventually("the write is answered", || async { cluster.kv(1).batch(write.clone()).await }).await;
    answer.into_inner().applied
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn caches_stay_within_a_small_budget_and_replicas_with_different_budgets_agree() {
    let mut cluster = Cluster::of_nodes(3, |node| {
        let memory_mb = if node.id == 1 { 160 } else { 1_536 };
        node.relax_timers();
        node.settings.extend([format!("memory_mb={memory_mb}"), "carriers.gather_after_ms=0".into()]);
    });
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
    cluster.create_hash_table("t", SHARDS).await;
    let file = cluster.root().join("view.toml");
    std::fs::write(&file, VIEW).expect("a file is written");
    cluster.trivet(&["view", "create", &file.to_string_lossy(), "--wait"]).ok();

    let table = connect(&cluster).await.table("t");
    let keys: Vec<String> = (0..ROWS).map(|row| format!("k{row}")).collect();
    let document = json!({"user": "u", "padding": "x".repeat(PADDING_BYTES)}).to_string();
    let puts = stream::iter(keys.iter().chain(&keys)).for_each_concurrent(CALLERS, |key| async {
        table.put(key.clone(), document.clone()).await.expect("written");
    });
    puts.await;

    // The outcome of an unmet condition contains the value. Each id is made just before its write, because the requests
    // of one millisecond are evicted together.
    let mut inserts = Vec::new();
    for key in &keys[..ROWS / 2] {
        let insert = batch("t", vec![if_absent(key)], vec![set(key, "{}")]);
        assert!(!is_applied(&cluster, &insert).await);
        inserts.push(insert);
    }

    for share in ["logs", "outcomes"] {
        eventually(share, || async {
            let (used, limit) = share_of(&cluster, 1, share).await;
            let (unlimited, _) = share_of(&cluster, 2, share).await;
            let is_bounded = limit / 2.0 < used && used <= limit && unlimited > 2.0 * limit;
            is_bounded.then_some(()).ok_or(format!("{used} of {limit} bytes, and {unlimited} with a large budget"))
        })
        .await;
    }
    let (changes, limit) = share_of(&cluster, 1, "changes").await;
    assert!(changes <= limit && limit <= f64::from(8 << 20), "{changes} of {limit} bytes");

    // A replica that took an evicted request for a new one would now insert its row.
    for (key, insert) in keys.iter().zip(&inserts).take(ROWS / 8) {
        table.delete(key.clone()).await.expect("deleted");
        assert!(!is_applied(&cluster, insert).await);
    }
    cluster.checksums_equal("t").await;
    cluster.checksums_equal("v").await;
    cluster.trivet(&["view", "verify", "v"]).ok();
}
