//! Leaderships, reads and links leave a zone and return, while all nodes run.

use std::collections::BTreeSet;

use tonic_health::pb::health_client::HealthClient;
use tonic_health::pb::{HealthCheckRequest, health_check_response::ServingStatus};
use trivet_base::types::ReadLevel;
use trivet_client::Client;

use super::{leaders, readiness, says, started, unstarted};
use crate::harness::{eventually, http};
use crate::link_nodes::{assert_delivers, create_link, prepare, run};
use crate::load::{Load, connect};

/// Waits until exactly these nodes answer a series of reads that any replica could serve.
async fn readers_are(client: &Client, expected: impl Iterator<Item = u64>) {
    let expected: BTreeSet<u64> = expected.collect();
    eventually("the expected replicas answer", || async {
        let mut nodes = BTreeSet::new();
        for _ in 0..30 {
            nodes.insert(client.table("t").get_with("k", ReadLevel::Any).await.expect("read").header.node.0);
        }
        if nodes == expected { Ok(()) } else { Err(nodes) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_carrier_leaves_an_evacuated_zone_and_goes_to_the_preferred_one_while_balancing_is_paused() {
    let mut cluster = unstarted(100);
    cluster.ids().into_iter().for_each(|id| cluster.node_mut(id).relax_timers());
    let cluster = started(cluster).await;
    cluster.create_hash_table("t", 4).await;
    let carrier = cluster.gathered("t").await;
    says(&cluster, "cluster pause", 0, "").await;
    let (client, load) = (connect(&cluster).await, Load::start(&cluster, "t", 2).await);
    let (node, shard) = cluster.leader("t", "k").await;
    let at = node as usize - 1;

    says(&cluster, &format!("zone evacuate z{node} --dry-run"), 0, "would move").await;
    assert_eq!(client.admin().zones().await.expect("a report").evacuations, []);
    says(&cluster, &format!("zone evacuate z{node}"), 0, "no shard needs the evacuated nodes").await;
    leaders(&client, "the zone leads nothing", |led| led[at] == 0).await;
    readiness(&cluster, node, 503, "is evacuated").await;
    assert_eq!(http(cluster.node(node).http, "/readyz?level=any").await.0, 200);
    eventually("gRPC health and the metrics show the evacuation", || async {
        let health = HealthClient::new(cluster.bare(node)).check(HealthCheckRequest::default()).await;
        let health = health.expect("an answer").into_inner().status();
        let page = cluster.metrics(node).await;
        let is_shown = page.lines().any(|line| line.contains("code=\"EVACUATED\"") && line.ends_with(" 1"));
        if is_shown && health == ServingStatus::NotServing { Ok(()) } else { Err((is_shown, health)) }
    })
    .await;
    says(&cluster, "cluster status", 0, &format!("warning: zone z{node} is evacuated")).await;
    says(&cluster, &format!("shard transfer {shard} --to {node}"), 1, "is evacuated").await;
    says(&cluster, &format!("zone prefer z{node}"), 1, "down, evacuated or draining").await;
    readers_are(&client, (1..=3).filter(|&other| other != node)).await;

    says(&cluster, &format!("zone serve z{node}"), 0, "").await;
    readiness(&cluster, node, 200, "ok").await;
    readers_are(&client, 1..=3).await;
    says(&cluster, &format!("zone prefer z{node}"), 0, "serving, preferred").await;
    leaders(&client, "the zone leads everything", |led| led[at] == 5).await;
    load.assert_flawless(5).await;
    assert_eq!(cluster.gathered("t").await, carrier, "no guest has left");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn balancing_returns_leaders_only_after_the_evacuation_has_expired_and_a_draining_node_is_not_ready() {
    let cluster = started(unstarted(0)).await;
    let client = connect(&cluster).await;
    says(&cluster, "zone evacuate --node 1 --for 1h", 0, "node 1 is evacuated until 2").await;
    cluster.create_hash_table("t", 6).await;
    eventually("the balancer plans no leader for node 1", || async {
        match client.admin().balance().await {
            Ok(report) if report.settled && report.nodes.iter().map(|node| node.leaders).eq([0, 3, 3]) => Ok(()),
            other => Err(other),
        }
    })
    .await;
    says(&cluster, "get system zones", 0, "until_ms").await;
    says(&cluster, "zone evacuate --node 1 --for 100ms", 0, "").await;
    readiness(&cluster, 1, 200, "ok").await;
    says(&cluster, "get system zones", 3, "").await;

    says(&cluster, "node drain 2", 0, "").await;
    readiness(&cluster, 2, 503, "this node drains").await;
    leaders(&client, "node 1 leads in place of node 2", |led| led[0] > 0 && led[1] == 0).await;
    says(&cluster, "node serve 2", 0, "").await;
    readiness(&cluster, 2, 200, "ok").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_link_leaves_an_evacuated_node_only_while_another_runner_can_take_it() {
    let mut cluster = unstarted(0);
    prepare(&mut cluster, &[1, 2]);
    let mut cluster = started(cluster).await;
    create_link(&cluster, |line| run(&cluster, line)).await;
    assert_delivers(&cluster, |line| run(&cluster, line), "before");
    let is_first = run(&cluster, "link describe out -o json").json()["runner"] == "node-1";
    let (holder, other) = if is_first { (1, 2) } else { (2, 1) };
    says(&cluster, &format!("zone evacuate z{holder}"), 0, "").await;
    says(&cluster, "link describe out -o json", 0, &format!("node-{other}")).await;
    cluster.stop(other);
    says(&cluster, "link describe out -o json", 0, &format!("node-{holder}")).await;
    assert_delivers(&cluster, |line| run(&cluster, line), "after");
}
