//! Limits of keys, values and batches. Requests beyond them are refused with a precise reason and have no effect.

use std::time::Duration;

use futures::future::join_all;
use trivet_base::types::{Action, Operation, Reason, Test, Write};
use trivet_wire::proto::v1::compare_and_swap_request::Expected;
use trivet_wire::proto::v1::{
    BatchGetRequest, CompareAndSwapRequest, IncrementAtLeastRequest, RollbackRequest, WriteRequest,
};

use crate::harness::{Cluster, batch, fresh_id, get, get_any, put, refused, set};
use crate::load::connect;

const KEY_MAX: usize = 4 << 10;
const VALUE_MAX: usize = 1 << 20;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn keys_and_values_of_any_bytes_are_stored_unchanged() {
    let cluster = Cluster::with_table(3).await;
    let every_byte: Vec<u8> = (0..=255).collect();
    let keys: Vec<Vec<u8>> = vec![
        vec![0],
        vec![0, 0, 0],
        vec![0xFF],
        vec![0xFF; KEY_MAX],
        vec![0; KEY_MAX],
        every_byte.clone(),
        b"{".to_vec(),
        b"{}".to_vec(),
        b"}{".to_vec(),
        "schlüssel ключ 钥匙".as_bytes().to_vec(),
    ];
    let values = [Vec::new(), every_byte.repeat(16), vec![0xFF; VALUE_MAX]];
    for (number, key) in keys.iter().enumerate() {
        let value = &values[number % values.len()];
        let through = number as u64 % 3 + 1;
        cluster.kv(through).put(put("t", key, value)).await.unwrap_or_else(|status| panic!("{number}: {status}"));
        for node in cluster.ids() {
            let answer = cluster.kv(node).get(get("t", key)).await.expect("a read").into_inner();
            assert_eq!(answer.found.expect("written").value, *value, "key {number} read through node {node}");
        }
    }
    assert_eq!(cluster.trivet(&["scan", "t", "--count"]).ok().trim(), keys.len().to_string());

    let keys_asked = keys.iter().map(|key| key.clone().into()).collect();
    let request = BatchGetRequest { table: "t".into(), keys: keys_asked, ..Default::default() };
    let answers = cluster.kv(3).batch_get(request).await.expect("keys of all shards in one call").into_inner().answers;
    for (number, answer) in answers.iter().enumerate() {
        assert_eq!(answer.found.as_ref().expect("written").value, values[number % values.len()], "key {number}");
    }
    assert_eq!(answers.len(), keys.len());
}

#[tokio::test(flavor = "multi_thread")]
async fn invalid_requests_are_refused_with_the_right_reason_and_change_nothing() {
    let cluster = Cluster::relaxed_with_table(3).await;
    for node in cluster.ids() {
        let mut kv = cluster.kv(node);
        refused(kv.put(put("t", "", "v")).await, "EMPTY_KEY");
        refused(kv.get(get("t", "")).await, "EMPTY_KEY");
        refused(kv.put(put("t", vec![b'k'; KEY_MAX + 1], "v")).await, "KEY_TOO_LARGE");
        refused(kv.put(put("t", "k", vec![b'v'; VALUE_MAX + 1])).await, "VALUE_TOO_LARGE");
        refused(kv.get(get("no-such-table", "k")).await, "UNKNOWN_TABLE");
        refused(kv.get(get_any("no-such-table", "k")).await, "UNKNOWN_TABLE");
        refused(kv.put(put("no-such-table", "k", "v")).await, "UNKNOWN_TABLE");
        refused(kv.batch(batch("t", Vec::new(), Vec::new())).await, "BATCH_TOO_LARGE");
        let many = (0..=1_024).map(|n| set(format!("{{a}}{n}"), "v")).collect();
        refused(kv.batch(batch("t", Vec::new(), many)).await, "BATCH_TOO_LARGE");
        let wide = (0..5).map(|n| set(format!("{{a}}{n}"), vec![b'v'; 900 << 10])).collect();
        refused(kv.batch(batch("t", Vec::new(), wide)).await, "BATCH_TOO_LARGE");
        let hollow = WriteRequest { operations: vec![Default::default()], ..batch("t", Vec::new(), Vec::new()) };
        let status = kv.batch(hollow).await.expect_err("an operation without a key or an action");
        assert_eq!(status.code(), tonic::Code::InvalidArgument, "{status:?}");
    }
    assert_eq!(cluster.trivet(&["scan", "t", "--count"]).ok().trim(), "0");
    let empty = cluster.trivet(&["get", "t", ""]);
    assert!(matches!(empty.code, 1 | 2), "{empty:?}");
    assert!(empty.err.contains("empty") || empty.err.contains("EMPTY"), "{empty:?}");
    assert_eq!(cluster.trivet(&["get", "t", "absent"]).code, 3, "not found");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn incrementing_a_value_that_is_not_an_integer_is_refused() {
    let cluster = Cluster::with_table(3).await;
    cluster.trivet(&["put", "t", "word", "seven"]).ok();
    let refusal = cluster.trivet(&["incr", "t", "word"]);
    assert_eq!(refusal.code, 1, "{refusal:?}");
    assert!(refusal.err.contains("NOT_AN_INTEGER"), "{refusal:?}");
    cluster.trivet(&["put", "t", "last", &i64::MAX.to_string()]).ok();
    assert_eq!(cluster.trivet(&["incr", "t", "last"]).code, 1, "beyond the range of 64 bits");
    assert_eq!(cluster.trivet(&["get", "t", "last"]).ok().trim(), i64::MAX.to_string());
    assert_eq!(cluster.trivet(&["incr", "t", "new"]).ok().trim(), "1");
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_decrements_never_go_below_the_minimum() {
    const STOCK: usize = 10;
    let cluster = Cluster::relaxed_with_table(3).await;
    cluster.trivet(&["put", "t", "stock", &STOCK.to_string()]).ok();
    let table = connect(&cluster).await.table("t");
    let take_one = || IncrementAtLeastRequest {
        table: "t".into(),
        key: "stock".into(),
        delta: -1,
        min: 0,
        request: Some(fresh_id()),
    };
    // Half of the requests come from the Rust client, half from bare gRPC through any node.
    let by_client = join_all((0..STOCK).map(|_| async {
        let answer = table.increment_at_least("stock", -1, 0).await.expect("an answer").body;
        (answer.applied, answer.integers.len())
    }));
    let by_grpc = join_all((0..STOCK).map(|number| {
        let mut kv = cluster.kv(number as u64 % 3 + 1);
        async move {
            let answer = kv.increment_at_least(take_one()).await.expect("an answer").into_inner();
            (answer.applied, answer.integers.len())
        }
    }));
    let (by_client, by_grpc) = tokio::join!(by_client, by_grpc);
    let taken =
        by_client.into_iter().chain(by_grpc).inspect(|(applied, sums)| assert_eq!(usize::from(*applied), *sums));
    assert_eq!(taken.filter(|(applied, _)| *applied).count(), STOCK);

    let refused = cluster.trivet(&["incr", "t", "stock", "-1", "--min", "0"]);
    assert_eq!((refused.code, refused.out.trim()), (3, "not applied: the sum would be below 0; the value is 0"));
    assert_eq!(cluster.trivet(&["incr", "t", "stock", "3", "--min", "0"]).ok().trim(), "3");
    // A repeated request returns the first result and has no second effect.
    let once = take_one();
    for node in cluster.ids() {
        let answer = cluster.kv(node).increment_at_least(once.clone()).await.expect("an answer").into_inner();
        assert_eq!(answer.integers[0].value, Some(2));
    }
    cluster.trivet(&["put", "t", "word", "seven"]).ok();
    let refusal = cluster.trivet(&["incr", "t", "word", "--min", "0"]);
    assert!(refusal.code == 1 && refusal.err.contains("NOT_AN_INTEGER"), "{refusal:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn compare_and_swap_can_set_a_time_to_live() {
    let cluster = Cluster::with_table(3).await;
    cluster.trivet(&["cas", "t", "lock", "me", "--absent", "--ttl", "1h"]).ok();
    assert!(cluster.trivet(&["get", "t", "lock", "-o", "json"]).ok().contains("\"expires\""));
    let swap = CompareAndSwapRequest {
        table: "t".into(),
        key: "lock".into(),
        expected: Some(Expected::Value("me".into())),
        new_value: Some("you".into()),
        request: Some(fresh_id()),
        ttl_ms: Some(3_600_000),
    };
    assert!(cluster.kv(2).compare_and_swap(swap).await.expect("an answer").into_inner().applied);
    let found = cluster.kv(3).get(get("t", "lock")).await.expect("a read").into_inner().found.expect("written");
    assert!(found.value == "you" && found.expires_ms.is_some(), "{found:?}");
    let table = connect(&cluster).await.table("t");
    let swapped = table.compare_and_swap_ttl("lock", Test::Present, "they", Duration::from_secs(3_600)).await;
    assert!(swapped.expect("an answer").body.applied);
    assert!(table.get("lock").await.expect("a read").body.expect("written").expires_ms.is_some());
}

#[tokio::test(flavor = "multi_thread")]
async fn single_rollbacks_of_large_values_all_succeed_but_one_batch_of_too_many_is_refused() {
    let cluster = Cluster::with_table(1).await;
    let table = connect(&cluster).await.table("t").within(Duration::from_secs(60));
    let to = table.put("k", vec![b'v'; VALUE_MAX]).await.unwrap().body.timestamp;
    let rollback = Operation { key: "k".into(), action: Action::Rollback { to } };
    let refusal = table.batch(Write { operations: vec![rollback; 65], ..Default::default() }).await;
    assert_eq!(refusal.unwrap_err().reason, Reason::BatchTooLarge);

    // This client does not retry, so the node itself must propose the deferred commands again.
    let request = RollbackRequest { table: "t".into(), key: "k".into(), to: to.0, request: None };
    let singles =
        vec![(cluster.kv(1), request); 24].into_iter().map(async |(mut kv, request)| kv.rollback(request).await);
    let versions = join_all(singles).await.into_iter().map(|answer| answer.unwrap().into_inner().version);
    assert_eq!(versions.collect::<std::collections::BTreeSet<_>>().len(), 24);
}
