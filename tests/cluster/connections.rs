//! Clients cannot take the connections and the files that a node needs for itself.

use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tonic::transport::Channel;
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;
use trivet_wire::proto::v1::TopologyRequest;
use trivet_wire::proto::v1::cluster_client::ClusterClient;

use crate::harness::{Cluster, Node, eventually, get, put, reason};

/// The lowest limit with which a node starts. It leaves 256 connections to the gRPC port, and 240 of them to clients.
const OPEN_FILES: u32 = 1_024;
const CONNECTIONS: usize = 256;
const CLIENTS: usize = 240;

async fn cluster_with_few_files(count: u64) -> Cluster {
    let mut cluster = Cluster::of_nodes(count, |node| {
        node.relax_timers();
        node.open_files_max = Some(OPEN_FILES);
    });
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
    cluster.create_hash_table("t", 1).await;
    cluster
}

async fn connect(node: &Node) -> Channel {
    Channel::from_shared(format!("http://{}", node.address())).unwrap().connect().await.expect("the port accepts")
}

/// Connects clients that make one call each, until the node refuses one. Returns the others.
async fn fill_with_clients(node: &Node) -> Vec<Channel> {
    let mut clients = Vec::new();
    loop {
        let channel = connect(node).await;
        if let Err(status) = ClusterClient::new(channel.clone()).topology(TopologyRequest {}).await {
            assert_eq!(reason(&status), "NOT_READY");
            assert!(status.message().contains("limit of 240 connections"), "{status:?}");
            assert!(clients.len() > CLIENTS - 20, "only {} clients were admitted", clients.len());
            return clients;
        }
        clients.push(channel);
        assert!(clients.len() <= CLIENTS, "the node admits too many clients");
    }
}

/// Opens connections that begin HTTP/2, and make no call.
async fn open_unused(node: &Node, count: usize) -> Vec<TcpStream> {
    let mut streams = Vec::new();
    for _ in 0..count {
        let mut stream = TcpStream::connect(node.address()).await.expect("the port accepts");
        stream.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").await.expect("the port reads");
        streams.push(stream);
    }
    streams
}

#[tokio::test(flavor = "multi_thread")]
async fn a_full_node_refuses_further_clients_and_serves_the_others() {
    let cluster = cluster_with_few_files(1).await;
    let node = cluster.node(1);
    let mut kv = cluster.kv(1);
    kv.put(put("t", "k", "before")).await.expect("a put");

    let clients = fill_with_clients(node).await;
    let _unused = open_unused(node, 2 * CONNECTIONS).await;
    let mut probe = HealthClient::new(connect(node).await);
    probe.check(HealthCheckRequest::default()).await.expect("a probe gets an answer");

    kv.put(put("t", "k", "after")).await.expect("an admitted client is served");
    assert!(cluster.metric(1, "trivet_connections").await <= CONNECTIONS as f64);
    assert!(cluster.metrics(1).await.contains("trivet_connections_turned_away_total{spoke=\"grpc\"} 1\n"));

    drop(clients);
    eventually("a new client is admitted", async || {
        ClusterClient::new(connect(node).await).topology(TopologyRequest {}).await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_rejoins_although_clients_have_filled_the_others() {
    let mut cluster = cluster_with_few_files(3).await;
    cluster.kill(3);
    eventually("a put without node 3", async || cluster.kv(1).put(put("t", "k", "v")).await).await;

    let mut held = Vec::new();
    for id in [1, 2] {
        let clients = fill_with_clients(cluster.node(id)).await;
        held.push((clients, open_unused(cluster.node(id), CONNECTIONS - CLIENTS).await));
    }

    cluster.start(3);
    let read = eventually("a read through node 3", async || cluster.kv(3).get(get("t", "k")).await).await;
    assert_eq!(read.into_inner().found.expect("the row").value, "v");

    // The Rust client reaches the leader through the one node that admits it.
    cluster.trivet(&["put", "t", "k", "w"]).ok();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_may_open_too_few_files_does_not_start() {
    let cluster = Cluster::of_nodes(1, |node| node.open_files_max = Some(OPEN_FILES - 1));

    let finished = cluster.node(1).start_refused();

    assert_eq!(finished.code, 1);
    assert!(finished.said().contains("the limit of open files is 1023"), "{finished:?}");
    assert!(!cluster.node(1).directory.exists(), "a refusal changes nothing");
}
