//! Clients that reach the cluster only through a forwarded port or a load balancer.

use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};

use futures::{StreamExt, stream};
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tonic::transport::Endpoint;
use tonic::{Status, Streaming};
use trivet_client::{Client, Options};
use trivet_wire::proto::queue::v1::ReceiveRequest;
use trivet_wire::proto::queue::v1::queue_client::QueueClient;
use trivet_wire::proto::v1::cluster_client::ClusterClient;
use trivet_wire::proto::v1::kv_client::KvClient;
use trivet_wire::proto::v1::{ChangesRequest, StatusRequest};

use super::{assert_value, with_a_value};
use crate::harness::{Cluster, Entry, HEALTHY_WITHIN, eventually, reason};

/// Forwards each new connection to the loopback port that `target` holds at that time. Returns its own address. Each open
/// connection holds a reference to `target`.
async fn start_balancer(target: Arc<AtomicU16>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("bound").to_string();
    tokio::spawn(async move {
        while let Ok((mut caller, _)) = listener.accept().await {
            let node = TcpStream::connect(("127.0.0.1", target.load(Ordering::Relaxed)));
            let open = target.clone();
            tokio::spawn(async move {
                let _open = open;
                copy_bidirectional(&mut caller, &mut node.await?).await
            });
        }
    });
    address
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn commands_work_through_the_endpoint_if_the_advertised_address_belongs_to_another_cluster() {
    // Two regions with the same inner names: here, the address that `far` advertises leads to `near`.
    let mut far = Cluster::unstarted(1);
    let near = with_a_value(1, "near").await;
    let taken = near.node(1).address();
    far.node_mut(1).settings.push(format!("advertise={taken}"));
    far.node_mut(1).entry = Entry::Founder(format!("1={taken}"));
    far.start(1);
    far.healthy().await;

    let run = |command: &[&str]| far.trivet(&[command, &["--deadline", "60s"]].concat()).ok();
    run(&["table", "create", "t", "--hash", "--shards", "2"]);
    run(&["put", "t", "k", "far"]);
    assert_value(&far, "far");
    assert!(run(&["scan", "t"]).contains("far"));

    let place = far.root().join("backups");
    let place = place.to_str().expect("a plain path");
    run(&["backup", place]);
    run(&["restore", place, "--table", "t=copy"]);
    assert_eq!(run(&["get", "copy", "k"]).trim(), "far");
    assert_value(&near, "near");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn a_grpc_client_behind_a_balancer_leaves_a_node_that_is_no_longer_ready() {
    let cluster = Cluster::of(3).await;
    let target = Arc::new(AtomicU16::new(cluster.node(3).grpc));
    let balancer =
        Endpoint::from_shared(format!("http://{}", start_balancer(target.clone()).await)).expect("an address");
    let channel = balancer.connect().await.expect("connected");
    let client = ClusterClient::new(channel.clone());
    let entry_node = || async { client.clone().status(StatusRequest {}).await.map(|status| status.into_inner().node) };
    assert_eq!(entry_node().await.expect("answered"), 3);

    cluster.trivet(&["queue", "put", "q", "a", "x", "--deadline", "60s"]).ok();
    let requests = stream::iter([ReceiveRequest { queue: "q".into(), ..Default::default() }]).chain(stream::pending());
    let mut jobs = QueueClient::new(channel.clone()).receive(requests).await.expect("opened").into_inner();
    let request = ChangesRequest { table: "queue.q".into(), ..Default::default() };
    let mut changes = KvClient::new(channel).changes(request).await.expect("opened").into_inner();

    // The balancer notices the loss of readiness later than the node.
    let is_unready = || async {
        let (status, _) = crate::harness::http(cluster.node(3).http, "/readyz").await;
        if status == 503 { Ok(()) } else { Err(status) }
    };
    cluster.trivet(&["zone", "evacuate", "--node", "3", "--deadline", "60s"]).ok();
    eventually("the node is not ready", is_unready).await;
    assert_eq!(eventually("the node still answers", entry_node).await, 3);
    target.store(cluster.node(1).grpc, Ordering::Relaxed);

    eventually("the client reaches a ready node", || async {
        let node = entry_node().await;
        if matches!(node, Ok(1)) { Ok(()) } else { Err(format!("{node:?}")) }
    })
    .await;

    // The streams would otherwise stay on the old connection.
    assert_eq!(reason(&failure_of(&mut jobs).await), "NOT_READY");
    assert_eq!(reason(&failure_of(&mut changes).await), "NOT_READY");
}

async fn failure_of<T>(responses: &mut Streaming<T>) -> Status {
    let failure = async {
        loop {
            match responses.message().await {
                Ok(response) => assert!(response.is_some(), "the stream has ended without an error"),
                Err(status) => return status,
            }
        }
    };
    tokio::time::timeout(HEALTHY_WITHIN, failure).await.expect("the stream ends")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn a_dropped_connection_closes_its_socket() {
    let cluster = with_a_value(1, "v").await;
    let target = Arc::new(AtomicU16::new(cluster.node(1).grpc));
    let balancer = start_balancer(target.clone()).await;
    let unconnected = Arc::strong_count(&target);

    let client = Client::connect(&[balancer], Options::default()).await.expect("connected");
    client.table("t").get("k").await.expect("read");
    assert!(Arc::strong_count(&target) > unconnected);

    drop(client);
    eventually("the socket is closed", || async {
        let open = Arc::strong_count(&target) - unconnected;
        if open == 0 { Ok(()) } else { Err(open) }
    })
    .await;
}
