//! The answers of all transports share one budget of memory.

use trivet::wire::proto::v1::{Call, PipelineRequest, ScanRequest, answer::Answer, call};

use super::client::{Connection, ask};
use crate::harness::{Cluster, eventually, get, put, refused};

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

    // The window of each stream takes only the beginning of its answer.
    let endpoint = tonic::transport::Endpoint::from_shared(format!("http://127.0.0.1:{}", cluster.node(1).grpc));
    let channel = endpoint.expect("valid").initial_stream_window_size(4_096u32).connect().await.expect("connected");
    let mut slow = trivet::wire::proto::v1::kv_client::KvClient::new(channel);
    let mut stalled = Vec::new();
    for _ in 0..150 {
        stalled.extend(slow.scan(ScanRequest { table: "t".into(), ..ScanRequest::default() }).await.ok());
    }
    assert!((128..150).contains(&stalled.len()), "{} scans have begun", stalled.len());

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

    drop((stalled, slow));
    await_large_read(port).await;
}

async fn await_large_read(port: u16) {
    eventually("the memory returns", || async {
        let status = ask(port, GET, &[], &[]).await.status;
        if status == 200 { Ok(()) } else { Err(status) }
    })
    .await;
}
