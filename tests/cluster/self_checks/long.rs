//! The slower tests of the checks: a damaged catalog, a compaction that meets damage, and a changing cluster.

use std::time::Duration;

use super::files::{flip_in_file, noise};
use super::{SHARD_PASSES, check_often, flip_in_rows, gets_a_new_store, reaches, run, total};
use crate::harness::{Cluster, eventually, now_ms, put, rounds};
use crate::load::Load;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice scale"]
async fn a_node_whose_catalog_differs_gets_a_new_store_and_no_call_fails() {
    let mut cluster = Cluster::of(3).await;
    cluster.create_hash_table("t", 2).await;
    // A changed digit leaves the row readable.
    let created = format!("\"created_ms\":{}", now_ms() / 100_000_000_000);
    flip_in_rows(&mut cluster, 3, &created).await;
    run(&cluster, "shard transfer 0 --to 3");
    let load = Load::start(&cluster, "t", 2).await;
    check_often(&cluster);
    gets_a_new_store(&cluster).await;
    load.assert_flawless(1).await;
    run(&cluster, "shard checksum 0");
    cluster.checksums_equal("t").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice scale"]
async fn a_node_that_a_compaction_has_ended_replaces_its_store_at_the_next_start() {
    let mut cluster = Cluster::of(3).await;
    cluster.node_mut(3).settings = vec!["write_buffer_mb=4".to_owned()];
    flip_in_file(&mut cluster).await;
    for number in (0..2_000).take_while(|_| cluster.node(3).is_running()) {
        let request = put("t", format!("other-{number}"), noise(number, 256 << 10));
        eventually("a write", || async { cluster.kv(1).put(request.clone()).await }).await;
    }
    cluster.node_mut(3).ended(Duration::from_secs(30)).expect("the compaction ends the node");
    cluster.start(3);
    gets_a_new_store(&cluster).await;
    cluster.checksums_equal("t").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice scale"]
async fn expiry_transactions_splits_merges_and_crashes_cause_no_difference() {
    let mut cluster = Cluster::of(3).await;
    run(&cluster, "table create t --hash --shards 1 --history 1s");
    run(&cluster, "table create emptied --hash --shards 1 --history 1s");
    // Without carriers, transactions take locks.
    run(&cluster, "cluster settings set carriers.gather_after_ms=0");
    check_often(&cluster);
    for round in 0..u64::from(rounds(2)) {
        let load = "bench --table t --keys 200 --mix write=1,transact=1 --concurrency 4 --warm-up 0s --time 6s";
        let load = cluster.spawn(&load.split(' ').collect::<Vec<_>>());
        run(&cluster, "put emptied k v");
        run(&cluster, "put t brief v --ttl 1s");
        run(&cluster, &format!("shard split {}", cluster.shards("t").await[0].id));
        reaches(&cluster, SHARD_PASSES, total(&cluster, SHARD_PASSES).await + 10.0).await;
        let halves = cluster.shards("t").await;
        run(&cluster, &format!("shard merge {} {} --wait 60s", halves[0].id, halves[1].id));
        run(&cluster, "table truncate emptied --yes");
        crate::harness::wait(load, Duration::from_secs(120)).ok();
        reaches(&cluster, SHARD_PASSES, total(&cluster, SHARD_PASSES).await + 10.0).await;
        assert_eq!(total(&cluster, "trivet_checks_differences_total").await, 0.0);
        cluster.crash(round % 3 + 1);
        cluster.healthy().await;
    }
}
