//! More seeds of the model, and the settings whose effects take many seconds.

use std::time::{Duration, Instant};

use futures::future::join_all;

use super::effects::{fill, reaches};
use super::{change, configured, logged, model};
use crate::harness::{Cluster, Shim, eventually, put};
use crate::load::connect;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice scale"]
async fn settings_agree_with_the_model_for_more_seeds() {
    for seed in 2..6 {
        model::run(seed, 4).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice scale"]
async fn a_busy_shard_splits_and_merges_again_by_the_settings() {
    let cluster = configured(1, "").await;
    cluster.create_hash_table("t", 1).await;
    let table = connect(&cluster).await.table("t");
    change(&cluster, "set split.requests_per_second=20").await;
    eventually("the shard is split", || async {
        join_all((0..50).map(|key| table.get(key.to_string()).into_future())).await;
        (cluster.shards("t").await.len() > 1).then_some(()).ok_or("one shard")
    })
    .await;
    change(&cluster, "set split.requests_per_second=100000 split.merge_after_ms=1000").await;
    let is_merged = || async { (cluster.shards("t").await.len() == 1).then_some(()).ok_or("several shards") };
    eventually("the shards are merged", is_merged).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn a_snapshot_keeps_to_its_rate() {
    const SENT: &str = "trivet_peer_snapshot_bytes_sent_total";
    const MIB: f64 = (1 << 20) as f64;
    let mut cluster = configured(1, "carriers.gather_after_ms=0").await;
    cluster.create_hash_table("t", 1).await;
    fill(&cluster, "t", 12).await;
    change(&cluster, "set balance.snapshot_mb_per_second=1").await;
    for id in [2, 3] {
        cluster.newcomer(id).start();
    }
    reaches(&cluster, SENT, MIB).await;
    let (began, before) = (Instant::now(), cluster.metric(1, SENT).await);
    assert!(before < 8.0 * MIB, "{before} bytes were sent at once");
    reaches(&cluster, SENT, before + 4.0 * MIB).await;
    // At most two transfers run at once. A slow machine only makes them longer.
    assert!(began.elapsed() >= Duration::from_millis(1_500), "{:?}", began.elapsed());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice scale"]
async fn a_stopping_node_aborts_calls_after_the_drain_time_of_the_cluster() {
    let mut cluster = Cluster::unstarted(1);
    let Some(shim) = Shim::of_node(&mut cluster, 1) else { return };
    cluster.start(1);
    cluster.healthy().await;
    cluster.create_hash_table("t", 1).await;
    change(&cluster, "set timers.drain_ms=7").await;
    shim.delay_syncs(Duration::from_secs(60));
    let (mut kv, mut request) = (cluster.kv(1), tonic::Request::new(put("t", "k", "v")));
    request.set_timeout(Duration::from_secs(60));
    tokio::spawn(async move { kv.put(request).await });
    reaches(&cluster, "trivet_calls_in_flight", 1.0).await;
    cluster.node(1).terminate();
    logged(&cluster, "did not finish within 7 ms").await;
}
