//! Nodes restart at new addresses, alone or together, and find each other again. The submodules test clients that reach
//! a single address, and nodes that answer there before they know their cluster.

mod one_address;
mod starting;

use std::time::Duration;

use trivet_client::Client;

use crate::harness::{Cluster, Entry, client_options, eventually, http};

/// Stops all nodes at the same time.
fn stop_all(cluster: &mut Cluster) {
    for id in cluster.ids() {
        cluster.node(id).terminate();
    }
    for id in cluster.ids() {
        assert_eq!(cluster.node_mut(id).ended(Duration::from_secs(30)), Some(0), "node {id}");
    }
}

async fn with_a_value(nodes: u64, value: &str) -> Cluster {
    let cluster = Cluster::with_table(nodes).await;
    cluster.trivet(&["put", "t", "k", value]).ok();
    cluster
}

#[track_caller]
fn assert_value(cluster: &Cluster, value: &str) {
    assert_eq!(cluster.trivet(&["get", "t", "k"]).ok().trim(), value);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restarted_node_updates_its_address_in_the_catalog() {
    let mut cluster = with_a_value(1, "v").await;
    for entry in [Entry::Join(String::new()), cluster.node(1).entry.clone()] {
        cluster.stop(1);
        cluster.node_mut(1).take_new_ports();
        cluster.node_mut(1).entry = entry;
        cluster.start(1);
        cluster.healthy().await;
        assert_value(&cluster, "v");
        let address = cluster.node(1).address();
        eventually("the catalog lists the new address", || async {
            let listed = cluster.trivet(&["node", "list"]).ok();
            if listed.contains(&address) { Ok(()) } else { Err(listed) }
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn nodes_with_new_addresses_find_each_other_through_one_node() {
    let mut cluster = with_a_value(3, "v").await;
    stop_all(&mut cluster);
    cluster.ids().into_iter().for_each(|id| cluster.node_mut(id).take_new_ports());
    // Node 1 starts without the addresses of the others, and they know only the new address of node 1. When they
    // connect, node 1 learns their addresses.
    let first = cluster.node(1).address();
    cluster.node_mut(1).entry = Entry::Join(String::new());
    for id in [2, 3] {
        cluster.node_mut(id).entry = Entry::Join(first.clone());
    }
    cluster.start(1);
    let http_port = cluster.node(1).http;
    eventually("the node names the missing nodes", || async {
        let (status, body) = http(http_port, "/readyz").await;
        if status == 503 && body.contains("nodes 2, 3") && body.contains("--join") { Ok(()) } else { Err(body) }
    })
    .await;
    cluster.start(3);
    cluster.start(2);
    cluster.healthy().await;
    assert_value(&cluster, "v");
    cluster.checksums_equal("t").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_node_with_a_new_address_rejoins_although_the_others_know_only_the_old_one() {
    let mut cluster = with_a_value(3, "v").await;
    stop_all(&mut cluster);
    cluster.node_mut(2).take_new_ports();
    // All nodes keep the list of initial members, which has the old address of node 2. Node 3 stays down at first.
    cluster.start(1);
    cluster.start(2);
    eventually("two of three serve", || async {
        let got = cluster.trivet(&["get", "t", "k", "--endpoints", &cluster.node(1).address()]);
        if got.code == 0 { Ok(()) } else { Err(got.said()) }
    })
    .await;
    cluster.start(3);
    cluster.healthy().await;
    assert_value(&cluster, "v");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn clusters_that_swap_their_addresses_stay_separate() {
    let (mut red, mut blue) = (with_a_value(2, "red").await, with_a_value(2, "blue").await);
    let client = Client::connect(&red.endpoints(), client_options()).await.expect("connected");
    let table = client.table("t");
    let read = table.get("k").await.expect("read").body;
    assert_eq!(read.expect("there").value, "red");
    stop_all(&mut red);
    stop_all(&mut blue);
    for id in red.ids() {
        std::mem::swap(&mut red.node_mut(id).grpc, &mut blue.node_mut(id).grpc);
    }
    for cluster in [&mut red, &mut blue] {
        let endpoints = cluster.endpoints().join(",");
        for id in cluster.ids() {
            cluster.node_mut(id).entry = Entry::Join(endpoints.clone());
            cluster.start(id);
        }
    }
    red.healthy().await;
    blue.healthy().await;
    assert_value(&red, "red");
    assert_value(&blue, "blue");
    // The client still uses the old addresses, which belong to nodes of the other cluster now.
    let misled = table.within(Duration::from_secs(2)).put("k", "from a client of red").await;
    assert!(misled.is_err(), "{misled:?}");
    assert_value(&blue, "blue");
}
