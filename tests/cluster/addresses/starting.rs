//! A node that does not know its cluster yet denies nothing, and creates no second cluster.

use std::time::Duration;

use trivet_wire::proto::queue::v1::AcquireRequest;
use trivet_wire::proto::queue::v1::leases_client::LeasesClient;
use trivet_wire::proto::v1::rule_client::RuleClient;
use trivet_wire::proto::v1::{ListRulesRequest, TopologyRequest};

use super::with_a_value;
use crate::harness::{Cluster, client_options, eventually, http, with_long_deadline};

const EXIT_UNAVAILABLE: i32 = 4;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn a_node_that_restarts_alone_denies_no_table_rule_or_lease() {
    let mut cluster = with_a_value(3, "v").await;
    let rules = cluster.root().join("rules.toml");
    std::fs::write(&rules, r#"closed = { match = { table = "other" }, refuse = true }"#).expect("written");
    cluster.trivet(&["rule", "apply", rules.to_str().expect("a plain path")]).ok();
    let lease = AcquireRequest { name: "report".into(), holder: "app".into(), lease_ms: 3_600_000, wait_ms: 0 };
    LeasesClient::with_interceptor(cluster.bare(1), with_long_deadline).acquire(lease).await.expect("acquired");
    cluster.checksums_equal("t").await;

    cluster.ids().into_iter().for_each(|id| cluster.kill(id));
    cluster.start(1);
    http(cluster.node(1).http, "/livez").await;

    let mut refusals = 0;
    let topology = loop {
        if let Ok(rules) = RuleClient::new(cluster.bare(1)).list(ListRulesRequest::default()).await {
            assert_eq!(rules.into_inner().rules.len(), 1);
        }
        for command in [["lease", "show", "report"], ["get", "t", "k"]] {
            let ended = cluster.trivet(&[&command[..], &["--deadline", "200ms"]].concat());
            assert_eq!(ended.code, EXIT_UNAVAILABLE, "{command:?}: {}", ended.said());
        }

        match cluster.cluster(1).topology(TopologyRequest::default()).await {
            Ok(topology) => break topology.into_inner(),
            Err(status) => assert_eq!(status.code(), tonic::Code::Unavailable, "{status}"),
        }
        refusals += 1;
        assert!(refusals < 1_000, "the node does not load its catalog");
    };
    assert!(topology.tables.iter().any(|table| table.name == "t"), "{topology:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn a_node_that_is_cut_off_does_not_deny_a_table_that_it_has_missed() {
    let mut cluster = Cluster::of(3).await;
    cluster.kill(3);
    cluster
        .trivet(&["table", "create", "late", "--hash", "--shards", "1", "--replication", "1", "--deadline", "60s"])
        .ok();
    cluster.kill(1);
    cluster.kill(2);
    cluster.start(3);

    let client =
        trivet_client::Client::connect(&[cluster.node(3).address()], client_options()).await.expect("connected");
    let error = client.table("late").within(Duration::from_secs(2)).get("k").await.expect_err("no majority runs");
    assert!(error.is_outage(), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn nodes_with_empty_disks_create_no_cluster_beside_a_survivor() {
    let mut cluster = with_a_value(3, "v").await;
    for id in [1, 2] {
        let entry = cluster.node(id).entry.clone();
        cluster.wipe(id);
        cluster.node_mut(id).entry = entry;
    }
    cluster.start(1);
    cluster.start(2);

    let port = cluster.node(1).http;
    let waits = || async {
        let (status, body) = http(port, "/readyz").await;
        if status == 503 && body.contains("recover.md") { Ok(()) } else { Err(body) }
    };
    eventually("the node names the recovery", waits).await;

    // A recovery begins by stopping the survivor.
    cluster.kill(3);
    for _ in 0..20 {
        waits().await.expect("the node still waits");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}
