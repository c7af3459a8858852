//! A request id has one effect and one result, whichever node gets the repeat and whatever happened in between.

use trivet_wire::proto::v1::{RequestId, WriteResponse};

use crate::harness::{Cluster, eventually, fresh_id, get, increment, now_ms, refused};

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_request_returns_the_first_result_and_has_no_second_effect() {
    let mut cluster = Cluster::relaxed_with_table(3).await;
    let id = fresh_id();
    let first = send(&cluster, 1, id).await;
    assert_eq!(first.integers[0].value, Some(7));

    for node in cluster.ids() {
        same(&first, &send(&cluster, node, id).await, "sent to another node");
    }

    let (leader, _) = cluster.leader("t", "counter").await;
    let other = leader % 3 + 1;
    cluster.transfer("t", "counter", other).await;
    same(&first, &send(&cluster, 1, id).await, "after a transfer of leadership");

    cluster.kill(other);
    let alive = other % 3 + 1;
    same(&first, &send(&cluster, alive, id).await, "after the leader was killed");
    cluster.start(other);
    cluster.healthy().await;

    for node in cluster.ids() {
        cluster.crash(node);
    }
    cluster.healthy().await;
    same(&first, &send(&cluster, 2, id).await, "after all nodes were killed");

    let found = cluster.kv(3).get(get("t", "counter")).await.expect("a read").into_inner().found.expect("counted");
    assert_eq!((found.value.as_ref(), found.version), (b"7".as_slice(), first.version));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn writes_that_may_have_taken_effect_are_reported_as_undetermined() {
    let cluster = Cluster::with_table(3).await;
    let (leader, _) = cluster.leader("t", "counter").await;
    let (asked, other) = (leader % 3 + 1, (leader + 1) % 3 + 1);
    let id = fresh_id();
    // The contacted node forwards the write to the paused leader and gets no answer. The paused leader may still
    // execute the write later. So the node must report an unknown outcome, although it no longer knows a leader in the
    // end.
    cluster.pause(leader);
    cluster.pause(other);
    let answer = cluster.kv(asked).increment(increment("t", "counter", 7, id)).await;
    cluster.resume(leader);
    cluster.resume(other);
    refused(answer, "RESULT_UNDETERMINED");

    cluster.healthy().await;
    let first = send(&cluster, asked, id).await;
    assert_eq!(first.integers[0].value, Some(7), "counted once, by the first attempt or by this one");
    same(&first, &send(&cluster, other, id).await, "once more");
    let found = cluster.kv(asked).get(get("t", "counter")).await.expect("a read").into_inner().found.expect("counted");
    assert_eq!((found.value.as_ref(), found.version), (b"7".as_slice(), first.version));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_request_sent_to_all_nodes_at_once_takes_effect_only_once() {
    let cluster = Cluster::relaxed_with_table(3).await;
    for _ in 0..20 {
        let id = fresh_id();
        let (a, b, c) = tokio::join!(send(&cluster, 1, id), send(&cluster, 2, id), send(&cluster, 3, id));
        same(&a, &b, "at the same time");
        same(&a, &c, "at the same time");
    }
    let found = cluster.kv(1).get(get("t", "counter")).await.expect("a read").into_inner().found.expect("counted");
    assert_eq!(found.value, "140", "20 increments of 7");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_request_id_that_expired_or_is_reused_with_another_payload_is_refused() {
    let cluster = Cluster::with_table(3).await;
    let id = fresh_id();
    send(&cluster, 1, id).await;
    refused(cluster.kv(2).increment(increment("t", "counter", 8, id)).await, "REQUEST_MISMATCH");

    let year_ms = 365 * 24 * 3_600 * 1_000;
    let old = RequestId { issued_ms: now_ms() - year_ms, ..fresh_id() };
    refused(cluster.kv(2).increment(increment("t", "counter", 7, old)).await, "REQUEST_EXPIRED");
    let found = cluster.kv(1).get(get("t", "counter")).await.expect("a read").into_inner().found.expect("counted");
    assert_eq!(found.value, "7", "neither had an effect");
}

/// Increments by 7, and retries with the same id until there is a response, as a client would.
async fn send(cluster: &Cluster, node: u64, id: RequestId) -> WriteResponse {
    eventually("the increment is answered", || async {
        cluster.kv(node).increment(increment("t", "counter", 7, id)).await.map(tonic::Response::into_inner)
    })
    .await
}

#[track_caller]
fn same(first: &WriteResponse, repeat: &WriteResponse, when: &str) {
    assert_eq!(
        (repeat.applied, repeat.version, &repeat.integers),
        (first.applied, first.version, &first.integers),
        "{when}"
    );
}
