//! Every version of a key stays readable within the table's history window, and can be restored.

use trivet_base::types::Timestamp;
use trivet_wire::proto::v1::{
    CreateTableRequest, GetRequest, Partitioning, PutRequest, ReadLevel, RollbackRequest, read_level,
};

use crate::harness::{Cluster, eventually, fresh_id, get, now_ms, put, reason, refused};

#[tokio::test(flavor = "multi_thread")]
async fn old_versions_can_be_read_and_restored() {
    let mut cluster = Cluster::relaxed_with_table(3).await;
    let mut versions = Vec::new();
    for value in ["one", "two", "three"] {
        let written = cluster.kv(1).put(put("t", "k", value)).await.expect("written").into_inner();
        versions.push(written.version.to_string());
    }
    cluster.trivet(&["del", "t", "k"]).ok();
    assert_eq!(cluster.trivet(&["get", "t", "k"]).code, 3, "deleted: not found");

    for (version, value) in versions.iter().zip(["one", "two", "three"]) {
        assert_eq!(cluster.trivet(&["get", "t", "k", "--as-of", version]).ok().trim(), value);
    }
    let history = cluster.trivet(&["history", "t", "k"]).ok();
    for version in &versions {
        assert!(history.contains(version.as_str()), "{version} in {history}");
    }

    cluster.trivet(&["rollback", "t", "k", "--to", &versions[1]]).ok();
    assert_eq!(cluster.trivet(&["get", "t", "k"]).ok().trim(), "two");
    assert_eq!(
        cluster.trivet(&["get", "t", "k", "--as-of", &versions[0]]).ok().trim(),
        "one",
        "a rollback keeps older versions"
    );

    for node in cluster.ids() {
        cluster.crash(node);
    }
    cluster.healthy().await;
    assert_eq!(cluster.trivet(&["get", "t", "k", "--as-of", &versions[2]]).ok().trim(), "three", "after a crash");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn reads_of_versions_older_than_the_history_window_are_refused() {
    let cluster = Cluster::of(3).await;
    let request = CreateTableRequest {
        name: "t".into(),
        partitioning: Partitioning::Hash as i32,
        shards: 1,
        history_ms: Some(1_000),
        ..CreateTableRequest::default()
    };
    cluster.tables(1).create(request).await.expect("the table is created");
    let mut kv = cluster.kv(1);
    let first = kv.put(put("t", "k", "old")).await.expect("written").into_inner().version;
    kv.put(put("t", "k", "new")).await.expect("written");
    let as_of = |version| ReadLevel { level: Some(read_level::Level::AsOf(version)), ..Default::default() };
    let past = GetRequest { level: Some(as_of(first)), ..get("t", "k") };
    match kv.get(past.clone()).await {
        Ok(answer) => assert_eq!(answer.into_inner().found.expect("it was there").value, "old"),
        Err(status) => {
            assert_eq!(reason(&status), "HISTORY_TRIMMED", "{status:?}");
            assert!(now_ms() >= Timestamp(first).millis() + 1_000, "refused within the window: {status:?}");
        }
    }

    // Once the history window has moved past the first version, a read as of that version is refused, even if the
    // version is still stored by chance.
    let refusal = eventually("the history window has moved on", || async {
        match cluster.kv(2).get(past.clone()).await {
            Ok(answer) => Err(format!("{answer:?}")),
            Err(status) => Ok(status),
        }
    })
    .await;
    assert_eq!(reason(&refusal), "HISTORY_TRIMMED", "{refusal:?}");
    let rollback = RollbackRequest { table: "t".into(), key: "k".into(), to: first, request: Some(fresh_id()) };
    refused(kv.rollback(rollback).await, "HISTORY_TRIMMED");
    assert_eq!(kv.get(get("t", "k")).await.expect("a read").into_inner().found.expect("kept").value, "new");
}

#[tokio::test(flavor = "multi_thread")]
async fn no_node_returns_an_expired_value() {
    const TTL_MS: u64 = 300;
    let mut cluster = Cluster::relaxed_with_table(3).await;
    let mut request = put("t", "k", "v");
    request.ttl_ms = Some(3_600_000);
    cluster.kv(1).put(request).await.expect("written");
    let found = cluster.kv(2).get(get("t", "k")).await.expect("a read").into_inner().found.expect("still there");
    assert!(found.expires_ms.is_some());

    let brief = PutRequest { ttl_ms: Some(TTL_MS), ..put("t", "k", "v") };
    let version = cluster.kv(1).put(brief).await.expect("written").into_inner().version;
    let expires_ms = Timestamp(version).millis() + TTL_MS;
    eventually("the time to live ends", || async { (now_ms() > expires_ms).then_some(()).ok_or("not yet") }).await;
    for node in cluster.ids() {
        let found = cluster.kv(node).get(get("t", "k")).await.expect("a read").into_inner().found;
        assert!(found.is_none(), "node {node} returns an expired value");
    }
    cluster.crash(1);
    cluster.healthy().await;
    eventually("the expired value is still gone after a crash", || async {
        match cluster.kv(1).get(get("t", "k")).await.map_err(|e| e.to_string())?.into_inner().found {
            None => Ok(()),
            Some(_) => Err("the expired value has returned".to_owned()),
        }
    })
    .await;
}
