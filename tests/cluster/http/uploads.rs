//! The requests of all transports share one budget of memory.

use futures::StreamExt;
use trivet_wire::proto::v1::{Call, PipelineRequest, answer::Answer, call};

use super::client::{Connection, ask};
use crate::harness::{Cluster, batch, eventually, put, refused, set};

const PUT: &str = "PUT /v1/tables/t/rows/k";

/// Begins uploads of 1 MiB until the node refuses one.
async fn stall_uploads(port: u16) -> Vec<Connection> {
    let head = format!("{PUT} HTTP/1.1\r\nhost: localhost\r\nexpect: 100-continue\r\ncontent-length: 1048576\r\n\r\n");
    let mut stalled = Vec::new();
    for _ in 0..200 {
        let mut connection = Connection::open(port).await.expect("connected");
        connection.write(head.as_bytes()).await.expect("written");
        if connection.head().await.expect("a response").status == 429 {
            return stalled;
        }
        stalled.push(connection);
    }
    panic!("the node accepts 200 MiB of uploads at once");
}

#[tokio::test(flavor = "multi_thread")]
async fn slow_uploads_hold_off_large_requests_of_all_transports_but_no_small_ones() {
    let cluster = Cluster::with_table(1).await;
    let port = cluster.node(1).http;
    let mut kv = cluster.kv(1);
    let large = vec![b'x'; 1 << 20];
    let small = &large[..50_000];

    let stalled = stall_uploads(port).await;
    ask(port, PUT, &[], &large).await.fails(429, "OVERLOADED");
    assert_eq!(ask(port, PUT, &[], small).await.status, 204);
    refused(kv.put(put("t", "k", &large)).await, "OVERLOADED");
    kv.put(put("t", "k", small)).await.expect("a small call passes");

    let write = |id, value: &[u8]| Call {
        id,
        call: Some(call::Call::Write(batch("t", vec![], vec![set("k", value)]))),
        ..Call::default()
    };
    let calls = futures::stream::iter([PipelineRequest { calls: vec![write(1, &large), write(2, small)] }]);
    let mut stream = kv.pipeline(calls.chain(futures::stream::pending())).await.expect("a stream").into_inner();
    let mut answers = Vec::new();
    while answers.len() < 2 {
        answers.extend(stream.message().await.expect("no failure").expect("open").answers);
    }
    assert!(
        matches!(&answers[0].answer, Some(Answer::Failure(failure)) if failure.reason == "OVERLOADED"),
        "{answers:?}"
    );
    assert!(matches!(&answers[1].answer, Some(Answer::Write(outcome)) if outcome.applied), "{answers:?}");

    drop(stalled);
    eventually("all memory returns, although the stream is open", || async {
        let count = stall_uploads(port).await.len();
        if count == 128 { Ok(()) } else { Err(count) }
    })
    .await;
}
