//! The answers of all transports share one budget of memory.

use std::time::Duration;

use futures::FutureExt;
use tonic::Streaming;
use tonic::transport::{Channel, Endpoint};
use trivet_wire::proto::queue::v1::{self as queue, queue_client::QueueClient};
use trivet_wire::proto::v1::kv_client::KvClient;
use trivet_wire::proto::v1::{Call, PipelineRequest, ScanRequest, ScanResponse, answer::Answer, call};

use super::client::{Connection, ask};
use crate::harness::{Cluster, batch, eventually, get, if_absent, put, refused, set};

const GET: &str = "GET /v1/tables/t/rows/large";

/// Begins downloads until the node refuses one. Each connection requests more than the kernel buffers.
async fn stall_downloads(port: u16) -> Vec<Connection> {
    let requests = format!("{GET} HTTP/1.1\r\nhost: localhost\r\n\r\n").repeat(32);
    let mut stalled = Vec::new();
    for _ in 0..200 {
        let mut connection = Connection::open(port).await.expect("connected");
        connection.write(requests.as_bytes()).await.expect("written");
        if connection.head().await.expect("a response").status == 429 {
            return stalled;
        }
        stalled.push(connection);
    }
    panic!("the node keeps 200 MiB of answers at once");
}

/// A connection on which the window of each stream takes only the beginning of its answer.
async fn narrow_channel(cluster: &Cluster) -> Channel {
    let endpoint = Endpoint::from_shared(format!("http://{}", cluster.node(1).address())).expect("valid");
    endpoint.initial_stream_window_size(4_096u32).connect().await.expect("connected")
}

/// Begins scans on one connection until the node refuses them.
async fn stall_scans(cluster: &Cluster) -> (Channel, Vec<tonic::Response<Streaming<ScanResponse>>>) {
    let channel = narrow_channel(cluster).await;
    let mut slow = KvClient::new(channel.clone());
    let mut stalled = Vec::new();
    while let Ok(scan) = slow.scan(ScanRequest { table: "t".into(), ..ScanRequest::default() }).await {
        stalled.push(scan);
        assert!(stalled.len() < 150, "the node keeps 150 MiB of answers at once");
    }
    (channel, stalled)
}

#[tokio::test(flavor = "multi_thread")]
async fn unread_http_answers_use_the_budget_until_their_connections_close() {
    let cluster = Cluster::with_table(1).await;
    let port = cluster.node(1).http;
    cluster.kv(1).put(put("t", "large", vec![b'x'; 1 << 20])).await.expect("written");

    drop(stall_downloads(port).await);
    await_large_read(port).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn unread_grpc_answers_hold_off_only_the_large_reads_of_clients() {
    let cluster = Cluster::with_table(1).await;
    let port = cluster.node(1).http;
    let mut kv = cluster.kv(1);
    let large = vec![b'x'; 1 << 20];
    kv.put(put("t", "large", &large)).await.expect("written");

    let stalled = stall_scans(&cluster).await;
    assert!(stalled.1.len() >= 128, "only {} scans have begun", stalled.1.len());

    ask(port, GET, &[], &[]).await.fails(429, "OVERLOADED");
    refused(kv.get(get("t", "large")).await.map(drop), "OVERLOADED");
    kv.put(put("t", "small", &large[..50_000])).await.expect("a write passes");
    kv.get(get("t", "small")).await.expect("a small read passes");

    for (key, forwarded, passes) in [("large", false, false), ("large", true, true), ("small", false, true)] {
        let calls = vec![Call { call: Some(call::Call::Get(get("t", key))), forwarded, ..Call::default() }];
        let requests = futures::stream::iter([PipelineRequest { calls }]);
        let mut stream = kv.pipeline(requests).await.expect("a stream").into_inner();
        let mut answers = Vec::new();
        while answers.is_empty() {
            answers = stream.message().await.expect("no failure").expect("open").answers;
        }
        match &answers[0].answer {
            Some(Answer::Failure(failure)) => assert!(!passes && failure.reason == "OVERLOADED", "{failure:?}"),
            _ => assert!(passes, "a client gets a large value"),
        }
    }

    drop(stalled);
    await_large_read(port).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_used_budget_refuses_the_large_answers_of_all_services_and_a_take_before_its_effect() {
    let cluster = Cluster::with_table(1).await;
    let (mut kv, mut queues) = (cluster.kv(1), QueueClient::new(cluster.bare(1)));
    kv.put(put("t", "large", vec![b'x'; 1 << 20])).await.expect("written");
    let body = vec![b'x'; 200_000].into();
    queues
        .put(queue::PutRequest { queue: "q".into(), key: "j".into(), body, ..Default::default() })
        .await
        .expect("put");
    let (greedy, _stalled) = stall_scans(&cluster).await;

    let job = queue::JobRequest { queue: "q".into(), key: "j".into() };
    refused(queues.get(job).await.map(drop), "OVERLOADED");
    refused(kv.batch(batch("t", vec![if_absent("large")], vec![set("large", "")])).await.map(drop), "OVERLOADED");
    ask(cluster.node(1).http, "GET /openapi.json", &[], &[]).await.fails(429, "OVERLOADED");
    for path in ["GET /readyz", "GET /metrics"] {
        assert_eq!(ask(cluster.node(1).http, path, &[], &[]).await.status, 200, "{path}");
    }

    let take = queue::TakeRequest { queue: "q".into(), wait_ms: 10_000, ..Default::default() };
    refused(QueueClient::new(greedy).take(take.clone()).await.map(drop), "OVERLOADED");
    let jobs = queues.take(take).await.expect("a caller that reads gets its job").into_inner().jobs;
    assert_eq!(Vec::from_iter(jobs.iter().map(|job| (job.attempts, job.body.len()))), [(1, 200_000)]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_used_budget_closes_http_connections_that_do_not_read() {
    let cluster = Cluster::with_table(1).await;
    let port = cluster.node(1).http;
    cluster.kv(1).put(put("t", "large", vec![b'x'; 1 << 20])).await.expect("written");

    // The kernel buffers the first answers of a connection. So each attempt uses up what has become free.
    let stalled = tokio::sync::Mutex::new(Vec::new());
    eventually("the node closes a connection", || async {
        let mut stalled = stalled.lock().await;
        stalled.extend(stall_downloads(port).await);
        for connection in stalled.iter_mut() {
            if connection.write(b"\r\n").await.is_err() {
                return Ok(());
            }
        }
        Err(stalled.len())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_used_budget_closes_a_grpc_connection_that_does_not_read_but_no_slow_one() {
    let cluster = Cluster::with_table(1).await;
    let port = cluster.node(1).http;
    cluster.kv(1).put(put("t", "large", vec![b'x'; 1 << 20])).await.expect("written");

    // This reader holds most of the budget, and is the first to be closed if the node overlooks its progress.
    let mut slow = KvClient::new(narrow_channel(&cluster).await);
    let mut scans = Vec::new();
    for _ in 0..100 {
        scans.push(slow.scan(ScanRequest { table: "t".into(), ..ScanRequest::default() }).await.expect("it begins"));
    }
    let (_channel, mut stalled) = stall_scans(&cluster).await;

    let mut reading = scans.pop().expect("a scan").into_inner();
    let trickle = async {
        // Each poll takes one window, so the page needs minutes.
        while reading.message().now_or_never().is_none() {
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    };
    tokio::select! {
        () = await_large_read(port) => {}
        () = trickle => panic!("the slow scan has ended"),
    }

    let page = reading.message().await.expect("the slow connection stays open");
    assert_eq!(page.expect("a page").rows.len(), 1);
    assert!(stalled[0].get_mut().message().await.is_err(), "the stalled connection is still open");
}

async fn await_large_read(port: u16) {
    eventually("the memory returns", || async {
        let status = ask(port, GET, &[], &[]).await.status;
        if status == 200 { Ok(()) } else { Err(status) }
    })
    .await;
}
