//! Wall clocks that are wrong by hours. In a cluster, the node with the wrong clock reports it and leads no shard, so
//! no new version gets a future timestamp. A single node continues to work after its clock is corrected.

use trivet_wire::proto::v1::WriteResponse;

use crate::harness::{Cluster, Shim, eventually, fresh_id, get, http, increment, now_ms, put, reason};
use crate::load::Load;

const HOURS: i64 = 8;
/// How far a version may be ahead of this machine's clock, in milliseconds.
const AHEAD_MAX_MS: u64 = 5_000;

/// How far the version of a write is ahead of this machine's clock, in milliseconds.
fn ahead_ms(written: tonic::Response<WriteResponse>) -> u64 {
    (written.into_inner().version >> 16).saturating_sub(now_ms())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn a_node_with_a_wrong_clock_transfers_its_leaderships_and_no_call_fails() {
    const SHARDS: u32 = 6;
    let mut cluster = Cluster::unstarted(3);
    let Some(shim) = Shim::of_node(&mut cluster, 3) else { return };
    for id in cluster.ids() {
        cluster.start(id);
    }
    cluster.healthy().await;
    cluster.create_hash_table("t", SHARDS).await;
    cluster.trivet(&["put", "t", "kept", "v", "--ttl", "1h"]).ok();
    let load = Load::through(cluster.default_client().await, "t", 8).await;
    for hours in [HOURS, -HOURS] {
        for number in 0..8 {
            cluster.transfer("t", &format!("counter-{number}"), 3).await;
        }
        shim.shift_clock(hours);
        let direction = if hours > 0 { "ahead of" } else { "behind" };
        let expected = format!("the clock is {HOURS}.0 h {direction} the clocks of the other members");
        eventually("the node reports its clock and the others lead all shards", || async {
            let (code, text) = http(cluster.node(3).http, "/readyz").await;
            let led = cluster.metric(1, "trivet_node_leaders").await + cluster.metric(2, "trivet_node_leaders").await;
            let offset = cluster.metric(3, "trivet_node_clock_offset_seconds").await;
            let noticed = code == 503 && text.contains(&expected) && offset.abs() > 3_600.0;
            let so = noticed && led == f64::from(SHARDS + 1);
            if so { Ok(()) } else { Err(format!("{code} {text} off by {offset} s, the others lead {led}")) }
        })
        .await;
        let seen = cluster.unhealthy().await.expect("a clock that is hours off is a problem");
        assert!(seen.contains(&format!("node 3: {expected}")), "{seen}");
        shim.shift_clock(0);
        cluster.healthy().await;
    }
    for number in 0..16 {
        let key = format!("after-{number}");
        let written =
            cluster.kv(3).put(put("t", &key, "v")).await.expect("a request with the current time is accepted");
        assert!(ahead_ms(written) < AHEAD_MAX_MS, "{key} has a version of the future");
    }
    assert!(cluster.trivet(&["get", "t", "kept"]).ok().contains('v'), "a value with a time to live is still there");
    load.assert_flawless(200).await;
    cluster.checksums_equal("t").await;
}

/// Asserts that a call had no effect, and may be repeated. The node retries it, so the last attempt can meet the deadline.
fn assert_held_back<T: std::fmt::Debug>(answer: Result<T, tonic::Status>) {
    let status = answer.expect_err("the time is contested");
    assert!(["NOT_READY", "DEADLINE_EXCEEDED"].iter().any(|expected| reason(&status) == *expected), "{status:?}");
}

/// Two of three nodes return, and the clock of one is hours ahead. Node 1 has founded the cluster alone, so its start
/// options name no other node.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn nothing_is_written_and_nothing_expires_while_two_started_nodes_disagree_on_the_time() {
    let mut cluster = Cluster::unstarted(1);
    let Some(shim) = Shim::of_node(&mut cluster, 1) else { return };
    cluster.start(1);
    for id in [2, 3] {
        cluster.healthy().await;
        cluster.newcomer(id);
        cluster.start(id);
    }
    cluster.healthy().await;
    cluster.create_hash_table("t", 1).await;
    cluster.trivet(&["cluster", "status", "--wait", "60s"]).ok();
    cluster.trivet(&["put", "t", "session", "v", "--ttl", "1h"]).ok();
    cluster.checksums_equal("t").await;

    cluster.ids().into_iter().for_each(|id| cluster.kill(id));
    shim.shift_clock(HOURS);
    cluster.start(1);
    cluster.start(2);
    for leader in [2, 1] {
        cluster.transfer("t", "other", leader).await;
        let mut undated = put("t", "k", "v");
        undated.request = None;
        let writes = [undated, put("t", "k", "v")].map(|write| {
            let mut node = cluster.kv(leader);
            async move { node.put(write).await }
        });
        futures::future::join_all(writes).await.into_iter().for_each(assert_held_back);
    }
    assert_held_back(cluster.kv(1).get(get("t", "session")).await);
    let (code, text) = http(cluster.node(2).http, "/readyz").await;
    assert!(code == 503 && text.contains("so this node writes nothing"), "{code} {text}");

    // The third node decides the dispute, although the clock is still wrong.
    cluster.start(3);
    for id in cluster.ids() {
        let written = eventually("writes work", || async { cluster.kv(id).put(put("t", "k", "v")).await }).await;
        assert!(ahead_ms(written) < AHEAD_MAX_MS, "node {id} has stamped a version of the future");
    }
    assert!(cluster.trivet(&["get", "t", "session"]).ok().contains('v'));
}

/// A single node has stored timestamps of the future, because its clock was hours ahead.
#[tokio::test(flavor = "multi_thread")]
async fn a_shard_with_future_timestamps_works_after_the_clock_is_corrected() {
    let mut cluster = Cluster::unstarted(1);
    let Some(shim) = Shim::of_node(&mut cluster, 1) else { return };
    shim.shift_clock(HOURS);
    cluster.start(1);
    cluster.healthy().await;
    cluster.create_hash_table("t", 1).await;
    let mut undated = put("t", "old", "v");
    undated.request = None;
    let written = cluster.kv(1).put(undated).await.expect("written");
    assert!(ahead_ms(written) > 3_600_000, "the clock of the node was hours ahead");
    cluster.stop(1);

    shim.shift_clock(0);
    cluster.start(1);
    cluster.healthy().await;
    let status = cluster.trivet(&["cluster", "status"]).ok();
    assert!(status.contains("h ahead of the clocks, because a clock was wrong"), "{status}");
    cluster.kv(1).put(put("t", "new", "v")).await.expect("a request with the current time is accepted");
    let mut lasting = put("t", "lasting", "v");
    lasting.ttl_ms = Some(60_000);
    cluster.kv(1).put(lasting).await.expect("written");
    let request = fresh_id();
    for _ in 0..2 {
        // In the second round, the node has restarted, so it knows the request only from its log.
        let sum = cluster.kv(1).increment(increment("t", "sum", 7, request)).await.expect("a repeat is answered");
        assert_eq!(sum.into_inner().integers[0].value, Some(7));
        cluster.crash(1);
        cluster.healthy().await;
    }
    for key in ["old", "new", "lasting"] {
        assert!(cluster.trivet(&["get", "t", key]).ok().contains('v'), "{key}");
    }
}
