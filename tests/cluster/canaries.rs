//! Canaries measure the availability of every Raft group from every node, and leave no trace in data or load.

use std::collections::BTreeSet;

use trivet_base::types::ShardId;

use crate::harness::{Cluster, eventually, get, put};
use crate::load::connect;

/// Starts a node for each interval. Every shard keeps a group of its own.
async fn start(intervals_ms: &[u64]) -> Cluster {
    let mut cluster = Cluster::of_nodes(intervals_ms.len() as u64, |node| {
        node.settings.push(format!("checks.canary_every_ms={}", intervals_ms[node.id as usize - 1]));
        node.settings.push("carriers.gather_after_ms=0".to_owned());
    });
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
    cluster
}

/// Waits until a metric of a node has grown for reads and for writes.
async fn grows(cluster: &Cluster, node: u64, metric: &str) {
    for kind in ["read", "write"] {
        let series = format!("{metric}{{kind=\"{kind}\"}}");
        let before = cluster.metric(node, &series).await;
        eventually(&series, || async { (cluster.metric(node, &series).await > before).then_some(()).ok_or(before) })
            .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn canaries_reach_every_group_leave_no_trace_and_fail_without_a_quorum() {
    let mut cluster = start(&[50, 50, 0]).await;
    cluster.create_hash_table("t", 3).await;
    let written = cluster.kv(1).put(put("t", "k", "v")).await.expect("written").into_inner();
    let admin = connect(&cluster).await.admin();
    let shards = async || admin.status().await.expect("a status").tables.remove(0).shards;
    eventually("each log has grown", || async {
        let applied: Vec<_> = shards().await.iter().map(|shard| shard.applied).collect();
        if applied.iter().all(|&index| index > Some(15)) { Ok(()) } else { Err(applied) }
    })
    .await;
    grows(&cluster, 1, "trivet_canary_seconds_count").await;
    grows(&cluster, 2, "trivet_canary_seconds_count").await;
    assert_eq!(cluster.metric(3, "trivet_canaries_total").await, 0.0, "node 3 has no canaries");

    let report = admin.probe(ShardId::SYSTEM).await.expect("a report");
    assert_eq!(report.nodes.iter().map(|node| node.calls.calls).sum::<u64>(), 1, "only the put is a call");
    let loaded = shards().await.into_iter().filter(|shard| shard.load.is_some_and(|load| load.requests > 0));
    assert!(loaded.count() <= 1, "only the put is load");
    let read = cluster.kv(1).get(get("t", "k")).await.expect("read").into_inner();
    assert_eq!(read.header.expect("a header").as_of, written.version, "the shard has no newer version");
    cluster.checksums_equal("t").await;

    cluster.kill(2);
    cluster.kill(3);
    grows(&cluster, 1, "trivet_canary_failures_total").await;
    cluster.start(3);
    grows(&cluster, 1, "trivet_canary_seconds_count").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn pages_of_probes_read_and_write_every_shard_of_an_empty_table_once() {
    let cluster = start(&[0]).await;
    cluster.create_hash_table("t", 34).await;
    let admin = connect(&cluster).await.admin();
    let first = admin.probe(ShardId::SYSTEM).await.expect("a page");
    let second = admin.probe(first.next.expect("a page has 32 groups")).await.expect("a page");
    assert_eq!(second.next, None);
    let probes = first.nodes.into_iter().chain(second.nodes).flat_map(|node| node.probes);
    let found: Vec<_> = probes.map(|probe| (probe.group.0, probe.write, probe.failure)).collect();
    let shards: BTreeSet<u64> = cluster.shards("t").await.iter().map(|shard| shard.id).chain([0]).collect();
    assert_eq!(found, Vec::from_iter(shards.into_iter().flat_map(|id| [(id, false, None), (id, true, None)])));
}
