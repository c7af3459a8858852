//! Shards share the log of a carrier: they join and leave it while clients work, and keep every promise as guests.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use trivet_wire::proto::v1::ShardInfo;

use crate::harness::{Cluster, binary, eventually, finish};
use crate::load::{Load, connect};
use crate::splits::{assert_all_there, fill, fill_with};

/// A cluster whose shards join a carrier at once, and again a second after they have left it.
async fn eager(nodes: u64) -> Cluster {
    let mut cluster = Cluster::of_nodes(nodes, |node| node.settings = vec!["carriers.gather_after_ms=100".into()]);
    for id in cluster.ids() {
        cluster.start(id);
    }
    cluster.healthy().await;
    cluster.create_hash_table("t", 8).await;
    cluster
}

async fn in_order(cluster: &Cluster) -> Vec<ShardInfo> {
    let mut shards = cluster.shards("t").await;
    shards.sort_by(|one, other| one.start.cmp(&other.start));
    shards
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn shards_gather_under_load_by_default_and_their_writes_share_entries() {
    let mut cluster = Cluster::with_table(3).await;
    let load = Load::start(&cluster, "t", 16).await;
    let keys = fill(&cluster, "t").await;
    let carrier = cluster.gathered("t").await;
    let leader = cluster.leader("t", "any").await.0;
    eventually("an entry concerns several guests", || async {
        let guests = cluster.metric(leader, "trivet_shard_proposal_guests_sum").await;
        let entries = cluster.metric(leader, "trivet_shard_proposal_guests_count").await;
        if guests > entries && entries > 100.0 { Ok(()) } else { Err((guests, entries)) }
    })
    .await;
    let described = cluster.trivet(&["shard", "describe", &carrier.to_string()]).ok();
    assert!(described.contains("(carrier)"), "{described}");

    for id in cluster.ids() {
        cluster.crash(id);
        cluster.healthy().await;
    }
    load.assert_flawless(300).await;
    cluster.ids().into_iter().for_each(|id| cluster.kill(id));
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
    assert_eq!(cluster.gathered("t").await, carrier);
    assert_all_there(&cluster, "t", &keys).await;
    cluster.checksums_equal("t").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn a_guest_leaves_to_be_split_merged_or_led_elsewhere_and_no_call_fails() {
    let cluster = eager(3).await;
    let keys = fill(&cluster, "t").await;
    let load = Load::through(cluster.default_client().await, "t", 8).await;
    let carrier = cluster.gathered("t").await;
    let first = in_order(&cluster).await[0].id.to_string();
    cluster.trivet(&["shard", "split", &first, "--dry-run"]).ok();
    assert_eq!(cluster.trivet(&["shard", "split", &carrier.to_string()]).code, 1);
    cluster.trivet(&["shard", "split", &first]).ok();
    cluster.gathered("t").await;
    let second = in_order(&cluster).await[1].id.to_string();
    cluster.trivet(&["shard", "merge", &first, &second, "--wait", "100s"]).ok();
    assert_eq!(cluster.gathered("t").await, carrier);

    cluster.trivet(&["cluster", "pause"]).ok();
    let leader = cluster.leader("t", "any").await.0;
    let to = leader % 3 + 1;
    cluster.trivet(&["shard", "transfer", &first, "--to", &to.to_string()]).ok();
    let described = cluster.trivet(&["shard", "describe", &first, "-o", "json"]).json();
    assert!(described["carrier"].is_null(), "{described}");
    assert_eq!(in_order(&cluster).await.iter().filter(|shard| shard.carrier == Some(carrier)).count(), 7);
    load.assert_flawless(300).await;
    assert_all_there(&cluster, "t", &keys).await;
    cluster.checksums_equal("t").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_wiped_node_receives_all_guests_and_a_dropped_table_leaves_the_others_alone() {
    let mut cluster = eager(3).await;
    cluster.create_hash_table("other", 3).await;
    let keys = fill(&cluster, "t").await;
    fill(&cluster, "other").await;
    assert_eq!(cluster.gathered("t").await, cluster.gathered("other").await);
    let load = Load::start(&cluster, "t", 4).await;
    cluster.wipe(2);
    cluster.start(2);
    cluster.healthy().await;
    cluster.checksums_equal("other").await;
    cluster.trivet(&["table", "drop", "other", "--yes"]).ok();
    for id in cluster.ids() {
        eventually("only the guests of the remaining table are left", || async {
            let guests = cluster.metric(id, "trivet_node_guests").await;
            if guests == 8.0 { Ok(()) } else { Err(guests) }
        })
        .await;
    }
    load.assert_flawless(100).await;
    assert_all_there(&cluster, "t", &keys).await;
    cluster.checksums_equal("t").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn guests_move_to_a_new_node_and_off_a_node_that_leaves() {
    let mut cluster = eager(3).await;
    let keys = fill(&cluster, "t").await;
    let before = cluster.gathered("t").await;
    let load = Load::start(&cluster, "t", 4).await;
    cluster.newcomer(4).start();
    eventually("the new node gets a shard", || async {
        let on_it = |shard: &ShardInfo| shard.replicas.iter().any(|replica| replica.node == 4);
        cluster.shards("t").await.iter().any(on_it).then_some(()).ok_or("none yet")
    })
    .await;
    cluster.trivet(&["node", "decommission", "3", "--wait", "120s"]).ok();
    assert_ne!(cluster.gathered("t").await, before);
    load.assert_flawless(100).await;
    assert_all_there(&cluster, "t", &keys).await;
    cluster.checksums_equal("t").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn guests_leave_a_hot_carrier_and_gather_under_other_leaders() {
    let settings = ["carriers.gather_after_ms=100", "split.requests_per_second=150"];
    let mut cluster = Cluster::of_nodes(3, |node| node.settings = settings.map(String::from).to_vec());
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
    cluster.create_hash_table("t", 8).await;
    cluster.gathered("t").await;
    let table = connect(&cluster).await.table("t");

    // 400 reads a second are too many for the carrier, but not for any of its guests.
    let (mut pace, deadline) =
        (tokio::time::interval(Duration::from_millis(250)), Instant::now() + Duration::from_secs(120));
    pace.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        pace.tick().await;
        let reads = (0..100).map(|key| table.get(key.to_string()).into_future());
        futures::future::try_join_all(reads).await.expect("no read fails");
        let shards = cluster.shards("t").await;
        assert_eq!(shards.len(), 8, "no shard is hot enough to be split");
        let guests = shards.iter().filter(|shard| shard.carrier.is_some());
        if guests.filter_map(|guest| guest.leader).collect::<BTreeSet<_>>().len() > 1 {
            break;
        }
        assert!(Instant::now() < deadline, "one node still leads all guests: {shards:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn all_guests_leave_when_gathering_is_turned_off() {
    let mut cluster = eager(3).await;
    let keys = fill(&cluster, "t").await;
    let carrier = cluster.gathered("t").await.to_string();
    for id in cluster.ids() {
        assert_eq!(cluster.stop(id), 0);
        cluster.node_mut(id).settings = vec!["carriers.gather_after_ms=0".into()];
        cluster.start(id);
        cluster.healthy().await;
    }
    eventually("the carrier is removed", || async {
        let described = cluster.trivet(&["shard", "describe", &carrier]);
        if described.err.contains("there is no shard") { Ok(()) } else { Err(described) }
    })
    .await;
    assert_all_there(&cluster, "t", &keys).await;
    cluster.checksums_equal("t").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn all_guests_are_recovered_from_one_replica_of_their_carrier() {
    let mut cluster = Cluster::relaxed_with_table(3).await;
    let keys = fill_with(&cluster, "t", 20).await;
    cluster.gathered("t").await;
    cluster.checksums_equal("t").await;
    cluster.ids().into_iter().for_each(|id| cluster.kill(id));
    let data = cluster.node(1).directory.display().to_string();
    let plan = cluster.root().join("plan.json").display().to_string();
    let recover = |arguments: &[&str]| finish(binary().args(["debug", "recover"]).args(arguments)).ok();
    let report = recover(&["plan", "--data", &data, "--lost", "2,3", "--save", &plan]);
    assert!(report.contains("2 shards lost their majority"), "the catalog and the carrier: {report}");
    recover(&["apply", &plan, "--data", &data, "--yes-i-accept-that-data-may-be-lost"]);
    cluster.start(1);
    for id in [4, 5] {
        cluster.newcomer(id).relax_timers();
        cluster.start(id);
    }
    cluster.healthy().await;
    assert_all_there(&cluster, "t", &keys).await;
    cluster.checksums_equal("t").await;
}
