//! Evacuations together with each other, with drains and with dead nodes.

use super::{leaders, readiness, says, started, unstarted};
use crate::harness::Cluster;
use crate::load::connect;

/// Number of shards for which nodes 1 and 2 have campaigned early.
async fn early_campaigns(cluster: &Cluster) -> f64 {
    let name = "trivet_node_shards_taken_over_total";
    cluster.metric(1, name).await + cluster.metric(2, name).await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn the_last_zone_cannot_leave_and_evacuated_nodes_lead_when_it_dies() {
    let mut cluster = started(unstarted(0)).await;
    cluster.create_hash_table("t", 3).await;
    let client = connect(&cluster).await;
    for (line, code, words) in [
        ("zone evacuate z9", 1, "choose one of z1, z2, z3"),
        ("zone evacuate --node 9", 3, "9"),
        ("zone evacuate z1 --node 1", 2, "cannot be used with"),
        ("zone evacuate z1 --for 0s", 1, "from 1 ms"),
        ("zone evacuate z1", 0, "no shard needs"),
        ("zone serve --node 1", 1, "`trivet zone serve z1`"),
        ("zone evacuate z2 --dry-run", 0, "no quorum for 4 shards: 0, 1, 2, 3"),
        ("zone evacuate z2", 0, "no quorum for 4 shards"),
        ("zone evacuate z3 --dry-run", 1, "node 1 is evacuated, node 2 is evacuated"),
        ("node drain 3", 1, "the last node in service"),
    ] {
        says(&cluster, line, code, words).await;
    }
    leaders(&client, "the last zone leads everything", |led| led == [0, 0, 4]).await;

    let before = early_campaigns(&cluster).await;
    cluster.kill(3);
    leaders(&client, "the evacuated nodes lead", |led| led[0] + led[1] == 4).await;
    client.table("t").put("k", "v").await.expect("written");
    assert_eq!(early_campaigns(&cluster).await, before);
    says(&cluster, "zone serve z2", 0, "").await;
    leaders(&client, "the node in service leads", |led| led == [0, 4, 0]).await;
    says(&cluster, "zone evacuate z2 --dry-run", 1, "node 1 is evacuated, node 3 is down").await;

    // A dead zone can be evacuated, and learns that when it returns.
    says(&cluster, "zone evacuate z3", 0, "0 of 1").await;
    cluster.start(3);
    readiness(&cluster, 3, 503, "zone z3 is evacuated").await;
}
