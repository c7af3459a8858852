//! Nodes that start at the same time, and nodes that stop at the same time.

use std::time::Duration;

use crate::harness::{Cluster, Entry, Node, eventually, http};

/// Number of shards. Nodes that stop together must not transfer the leaderships of these shards.
const SHARDS: u32 = 48;
/// Maximum number of lines that a node may log when it stops, far fewer than there are shards.
const LINES_MAX: usize = 20;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn nodes_stopped_at_the_same_time_log_few_lines_and_work_again_after_a_restart() {
    let mut cluster = Cluster::of(3).await;
    cluster.create_hash_table("t", SHARDS).await;
    cluster.healthy().await;
    let mut changes = 0.0;
    for id in cluster.ids() {
        changes += cluster.metric(id, "trivet_raft_leader_changes_total").await;
    }
    assert!(changes >= f64::from(SHARDS), "{changes}");
    let lines = |cluster: &Cluster, id: u64| cluster.node(id).log_tail(usize::MAX).lines().count();
    let before: Vec<usize> = cluster.ids().into_iter().map(|id| lines(&cluster, id)).collect();
    cluster.ids().into_iter().for_each(|id| cluster.node(id).terminate());
    for (id, before) in cluster.ids().into_iter().zip(before) {
        assert_eq!(cluster.node_mut(id).ended(Duration::from_secs(30)), Some(0), "node {id}");
        let said = lines(&cluster, id) - before;
        assert!(said <= LINES_MAX, "node {id} logged {said} lines:\n{}", cluster.node(id).log_tail(said));
    }
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    // The table is created right after the start, when the catalog's leader has hardly any contact with the other nodes
    // yet.
    let made = cluster.trivet(&["table", "create", "wide", "--hash", "--replication", "3"]);
    assert_eq!(made.code, 0, "{made:?}");
    cluster.healthy().await;
    cluster.checksums_equal("t").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_table_created_during_bootstrap_gets_all_its_replicas() {
    let mut cluster = Cluster::of_nodes(3, Node::relax_timers);
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    let made = cluster.trivet(&["table", "create", "t", "--hash", "--deadline", "30s"]);
    assert_eq!(made.code, 0, "{made:?}");
    assert!(made.out.contains("3 voters each"), "{made:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn nodes_that_wait_for_the_lowest_initial_member_name_a_remedy_that_works() {
    let mut cluster = Cluster::unstarted(3);
    let others = [2, 3];
    others.into_iter().for_each(|id| cluster.start(id));
    let remedy = "restart the other nodes with a --found list without node 1 and add it later with --join";
    for port in others.map(|id| cluster.node(id).http) {
        eventually("/readyz names the cause and the remedy", || async {
            let (status, body) = http(port, "/readyz").await;
            let is_explained = body.contains("node 1 has the lowest id in --found") && body.contains(remedy);
            if status == 503 && is_explained { Ok(()) } else { Err(format!("{status}: {body}")) }
        })
        .await;
    }

    let list = others.map(|id| format!("{id}={}", cluster.node(id).address())).join(",");
    for id in others {
        cluster.stop(id);
        cluster.node_mut(id).entry = Entry::Founder(list.clone());
    }
    others.into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;

    let member = cluster.node(2).address();
    cluster.node_mut(1).entry = Entry::Join(member);
    cluster.start(1);
    cluster.healthy().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_without_a_quorum_is_not_ready_and_names_the_missing_nodes() {
    let mut cluster = Cluster::relaxed_with_table(3).await;
    let port = cluster.node(1).http;
    let ready = async |ready: u16, words: &str| {
        eventually("/readyz gives the expected response", || async {
            let (status, body) = http(port, "/readyz").await;
            if status == ready && body.contains(words) { Ok(()) } else { Err(format!("{status}: {body}")) }
        })
        .await;
    };
    ready(200, "ok").await;
    cluster.kill(2);
    cluster.trivet(&["put", "t", "k", "v", "--deadline", "30s"]).ok();
    ready(200, "ok").await;
    cluster.kill(3);
    ready(503, "nodes 2, 3 do not answer").await;
    cluster.start(3);
    ready(200, "ok").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn the_client_skips_unreachable_endpoints_and_reports_them_if_none_is_left() {
    let cluster = Cluster::with_table(1).await;
    let (dead, good) = (format!("127.0.0.1:{}", crate::harness::free_port()), cluster.node(1).address());
    // A label of more than 63 bytes fails in the resolver, without a query to a name server.
    let nowhere = format!("{}.invalid:7401", "n".repeat(64));
    for endpoints in [format!("{dead},{good}"), format!("{nowhere},{good}")] {
        cluster.trivet(&["put", "t", "k", "v", "--endpoints", &endpoints, "--deadline", "1s"]).ok();
    }
    let lost = cluster.trivet(&["get", "t", "k", "--endpoints", &dead, "--deadline", "1s"]);
    assert_eq!(lost.code, 4, "{lost:?}");
    assert!(lost.err.contains(&format!("{dead} refuses connections")), "{lost:?}");
    let unknown = cluster.trivet(&["get", "t", "k", "--endpoints", &nowhere, "--deadline", "1s"]);
    assert!(unknown.err.contains(&format!("{nowhere} has a name that cannot be resolved")), "{unknown:?}");
    let portless = cluster.trivet(&["get", "t", "k", "--endpoints", "localhost"]);
    assert!(portless.err.contains("host:port"), "{portless:?}");
}
