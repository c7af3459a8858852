//! Rows that differ between replicas, although their files are intact.

use trivet_wire::proto::v1::TransferLeaderRequest;

use super::{DAMAGE_FOUND, REPAIRS, check_often, flip_in_rows, reaches, reports, run, total};
use crate::harness::{Cluster, eventually, get_any, put};
use crate::load::Load;

const VIEW: &str = r#"
name = "by_user"
kind = "rekeyed"
shards = 1

[[sources]]
table = "sales"
partition_by = "user"
"#;
const SALE: &str = r#"{"user":"ann","note":"fragile"}"#;

/// The value that a read at the level `any` gets from a node, and the node whose replica has answered.
async fn read_on(cluster: &Cluster, id: u64, table: &str, key: &str) -> (String, u64) {
    let answer = eventually("a read", || async { cluster.kv(id).get(get_any(table, key)).await }).await.into_inner();
    let value = String::from_utf8_lossy(&answer.found.expect("the row exists").value).into_owned();
    (value, answer.header.expect("a header").node)
}

/// The value in a node's own replica. Waits until that replica serves.
async fn own_value(cluster: &Cluster, id: u64, table: &str, key: &str) -> String {
    eventually("the node's replica answers", || async {
        let (value, node) = read_on(cluster, id, table, key).await;
        if node == id { Ok(value) } else { Err(node) }
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_flipped_bit_in_a_table_and_its_view_is_repaired_without_a_command() {
    let mut cluster = Cluster::of(3).await;
    cluster.create_hash_table("sales", 1).await;
    cluster.create_hash_table("t", 1).await;
    run(&cluster, &format!("put sales k {SALE}"));
    run(&cluster, "put t k fragile");
    let file = cluster.root().join("view.toml");
    std::fs::write(&file, VIEW).expect("written");
    cluster.trivet(&["view", "create", &file.to_string_lossy(), "--wait=120s"]).ok();
    for table in ["t", "sales", "by_user"] {
        cluster.gathered(table).await;
        cluster.checksums_equal(table).await;
    }
    flip_in_rows(&mut cluster, 3, "fragile").await;
    // The damaged replica of this table leads. The other two are guests.
    cluster.transfer("t", "k", 3).await;
    assert_eq!(own_value(&cluster, 3, "t", "k").await, "fragild");

    let load = Load::start(&cluster, "t", 2).await;
    check_often(&cluster);
    for table in ["t", "sales", "by_user"] {
        cluster.checksums_equal(table).await;
    }
    cluster.healthy().await;
    load.assert_flawless(1).await;
    for id in cluster.ids() {
        assert_eq!(own_value(&cluster, id, "t", "k").await, "fragile");
        assert_eq!(own_value(&cluster, id, "sales", "k").await, SALE);
        assert_eq!(cluster.metric(id, DAMAGE_FOUND).await, if id == 3 { 3.0 } else { 0.0 });
    }
    reaches(&cluster, REPAIRS, 1.0).await;
    assert!(cluster.node(3).log_tail(10_000).contains("this replica differs from the majority"));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_damaged_replica_is_isolated_but_kept_while_the_other_two_differ() {
    let mut cluster = Cluster::of(3).await;
    run(&cluster, "table create t --range");
    run(&cluster, "put t a early-row");
    run(&cluster, "put t z late-row");
    // These values put the two rows into different pieces.
    for number in 0..6 {
        let request = put("t", format!("m{number}"), vec![b'x'; 900_000]);
        eventually("a write", || async { cluster.kv(1).put(request.clone()).await }).await;
    }
    cluster.checksums_equal("t").await;
    flip_in_rows(&mut cluster, 3, "early-row").await;
    flip_in_rows(&mut cluster, 2, "late-row").await;
    cluster.transfer("t", "a", 3).await;

    check_often(&cluster);
    reports(&cluster, "REPLICAS_DIFFER", "no majority agrees").await;
    reports(&cluster, "REPLICA_DAMAGED", "agree on all its rows").await;
    let (leader, shard) = cluster.leader("t", "a").await;
    assert_ne!(leader, 3);
    eventually("the leadership cannot return", || async {
        match cluster.cluster(1).transfer_leader(TransferLeaderRequest { shard, to_node: 3 }).await {
            Err(refusal) if refusal.message().contains("is damaged") => Ok(()),
            other => Err(format!("{other:?}")),
        }
    })
    .await;
    assert_eq!((total(&cluster, DAMAGE_FOUND).await, total(&cluster, REPAIRS).await), (1.0, 0.0));

    // The setting of the cluster overrides this one, also while the node starts.
    cluster.node_mut(3).settings.push("checks.replicas_percent=0".to_owned());
    cluster.crash(3);
    reports(&cluster, "REPLICA_DAMAGED", "node 3").await;
    assert_eq!(cluster.metric(3, DAMAGE_FOUND).await, 0.0, "the node has remembered the damage");
    assert_eq!(read_on(&cluster, 3, "t", "a").await.0, "early-row");

    run(&cluster, "cluster settings set checks.replicas_percent=0");
    cluster.healthy().await;
    assert_eq!(own_value(&cluster, 3, "t", "a").await, "early-rov");
}
