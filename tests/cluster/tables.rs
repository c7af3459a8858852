//! Tables are created and dropped, all nodes agree on them, and any node serves any key.

use std::cell::Cell;

use serde_json::Value;
use trivet_wire::proto::v1::{CreateTableRequest, DropTableRequest, ListTablesRequest, Partitioning, StatusRequest};

use crate::harness::{Cluster, eventually, get, put, refused};

fn create(name: &str) -> CreateTableRequest {
    CreateTableRequest { name: name.into(), partitioning: Partitioning::Hash as i32, shards: 6, ..Default::default() }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_table_name_is_unique_and_can_be_reused_after_the_table_is_dropped() {
    let cluster = Cluster::relaxed(3).await;
    let made = cluster.tables(2).create(create("t")).await.expect("made").into_inner();
    assert_eq!((made.shards.len(), made.replication), (6, 3));
    for shard in &made.shards {
        let nodes: std::collections::BTreeSet<u64> = shard.replicas.iter().map(|replica| replica.node).collect();
        assert_eq!(nodes.len(), 3, "three replicas on three nodes: {shard:?}");
    }
    refused(cluster.tables(1).create(create("t")).await, "TABLE_EXISTS");

    // The table can be used immediately, through every node.
    for node in cluster.ids() {
        cluster.kv(node).put(put("t", format!("from-{node}"), "v")).await.expect("written");
    }
    cluster.tables(3).drop(DropTableRequest { name: "t".into(), ..Default::default() }).await.expect("dropped");
    for node in cluster.ids() {
        eventually("every node knows that the table was dropped", || async {
            match cluster.kv(node).get(get("t", "k")).await {
                Ok(_) => Err("the table still serves".to_owned()),
                Err(status) if crate::harness::reason(&status) == "UNKNOWN_TABLE" => Ok(()),
                Err(status) => Err(status.to_string()),
            }
        })
        .await;
    }
    let again = cluster.tables(1).create(create("t")).await.expect("the name is free again").into_inner();
    assert_ne!(again.id, made.id, "ids are never reused");
    assert_eq!(cluster.trivet(&["scan", "t", "--count"]).ok().trim(), "0", "the new table must be empty");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_dry_run_creates_no_table_and_invalid_table_definitions_are_refused() {
    let cluster = Cluster::of(3).await;
    let planned = cluster.tables(1).create(CreateTableRequest { dry_run: true, ..create("t") }).await.expect("a plan");
    assert_eq!(planned.into_inner().shards.len(), 6);
    let listed = cluster.tables(1).list(ListTablesRequest::default()).await.expect("a list").into_inner().tables;
    assert!(listed.iter().all(|table| table.name != "t"), "{listed:?}");

    let wide = CreateTableRequest { replication: 7, ..create("t") };
    refused(cluster.tables(1).create(wide).await, "NOT_ENOUGH_NODES");
    refused(cluster.tables(1).create(create("")).await, "INVALID_REQUEST");
    let unspecified = CreateTableRequest { partitioning: 0, ..create("t") };
    refused(cluster.tables(1).create(unspecified).await, "INVALID_REQUEST");
    refused(
        cluster.tables(1).drop(DropTableRequest { name: "nothing".into(), ..Default::default() }).await,
        "UNKNOWN_TABLE",
    );
    let usage = cluster.trivet(&["table", "create", "t", "--hash", "--range"]);
    assert_eq!(usage.code, 2, "{usage:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_node_that_has_just_started_never_lists_an_empty_cluster() {
    let mut cluster = Cluster::with_table(3).await;
    for round in 0..6 {
        let node = round % 3 + 1;
        cluster.crash(node);
        let listed =
            eventually("the node answers", || async { cluster.tables(node).list(ListTablesRequest::default()).await });
        assert_eq!(listed.await.into_inner().tables.len(), 1, "node {node}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn tables_are_renamed_altered_and_emptied_while_they_serve() {
    let cluster = Cluster::with_table(3).await;
    let load = crate::load::Load::start(&cluster, "t", 4).await;
    let trivet = |line: &str| cluster.trivet(&line.split(' ').collect::<Vec<_>>());
    let voters = async || {
        let shards = cluster.shards("t").await;
        shards.iter().map(|shard| shard.replicas.iter().filter(|replica| replica.voter).count()).collect::<Vec<_>>()
    };
    for replication in [1, 3] {
        trivet(&format!("table alter t --replication {replication}")).ok();
        trivet("cluster balance --wait 120s").ok();
        assert_eq!(voters().await, [replication; 8]);
    }
    load.assert_flawless(100).await;
    cluster.checksums_equal("t").await;

    // A view follows its source under the new name.
    trivet("table create orders --range --split m --history 2h").ok();
    trivet("put orders a {\"user\":1}").ok();
    let definition = cluster.root().join("view.json");
    let view = r#"{"name":"by_user","kind":"rekeyed","sources":[{"table":"orders","partition_by":"user"}]}"#;
    std::fs::write(&definition, view).expect("written");
    trivet(&format!("view create {} --wait", definition.display())).ok();
    trivet("table rename orders bills --yes").ok();
    assert_eq!(trivet("get orders a").code, 3);
    trivet("put bills z {\"user\":1}").ok();
    assert_eq!(trivet("scan by_user --tag 1 --count").ok().trim(), "2");
    let described = trivet("view describe by_user -o json").json();
    assert_eq!(described["sources"], serde_json::json!(["bills"]));
    trivet("view rebuild by_user --wait").ok();

    let refused = trivet("table truncate bills --yes");
    assert!(refused.err.contains("drop by_user first"), "{refused:?}");
    assert_eq!(trivet("del bills a --prefix").ok().trim(), "deleted 1 key");
    assert_eq!(trivet("scan by_user --tag 1 --count").ok().trim(), "1");
    trivet("view drop by_user").ok();
    trivet("table truncate bills --yes").ok();
    assert_eq!(trivet("scan bills --count").ok().trim(), "0");
    let described = trivet("table describe bills -o json").json();
    assert_eq!((described["shards"].as_array().map(Vec::len), &described["history_ms"]), (Some(2), &7_200_000.into()));
    trivet("put bills a 1").ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn the_list_of_tables_shows_which_one_is_written_most() {
    let cluster = Cluster::of(1).await;
    for table in ["busy", "idle"] {
        cluster.trivet(&["table", "create", table, "--hash"]).ok();
    }
    let mut writer =
        cluster.spawn(&["bench", "--table", "busy", "--mix", "write=1", "--clients", "2", "--time", "30s"]);
    eventually("the busy table comes first", || async {
        let listed = cluster.trivet(&["table", "list", "--sort", "writes", "-o", "json"]).json();
        let writes = |at: usize| listed[at]["writes_per_second"].as_u64().expect("a number");
        if listed[0]["name"] == "busy" && writes(0) > 0 && writes(1) == 0 { Ok(()) } else { Err(listed.to_string()) }
    })
    .await;
    writer.kill().expect("killed");
    writer.wait().expect("ended");
    assert!(cluster.trivet(&["table", "list", "--sort", "size"]).ok().contains("READS/S"));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn every_node_serves_every_key() {
    let cluster = Cluster::relaxed_with_table(3).await;
    let mut served_elsewhere = 0;
    for number in 0..30_u64 {
        let key = format!("key-{number}");
        let through = number % 3 + 1;
        let written = cluster.kv(through).put(put("t", &key, &key)).await.expect("written").into_inner();
        served_elsewhere += u32::from(written.header.expect("a header").node != through);
        for node in cluster.ids() {
            let found = cluster.kv(node).get(get("t", &key)).await.expect("a read").into_inner().found;
            assert_eq!(found.expect("written before").value, key, "read through node {node}");
        }
    }
    assert!(served_elsewhere > 0, "the contacted node led every key, so forwarding was not tested");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn shard_leaders_are_spread_over_the_nodes_and_leadership_can_be_transferred() {
    // The guests of a carrier would have one leader.
    let mut cluster = Cluster::of_nodes(3, |node| node.settings.push("carriers.gather_after_ms=0".into()));
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
    cluster.create_hash_table("t", 8).await;

    eventually("several nodes lead the eight shards", || async {
        let leaders: std::collections::BTreeSet<u64> =
            cluster.shards("t").await.iter().filter_map(|shard| shard.leader).collect();
        if leaders.len() >= 2 { Ok(()) } else { Err(leaders) }
    })
    .await;
    for to in cluster.ids() {
        cluster.transfer("t", "k", to).await;
        cluster.kv(to).put(put("t", "k", "v")).await.expect("the new leader serves");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn the_status_reports_no_missing_leader_while_leaderships_are_transferred() {
    let cluster = Cluster::with_table(3).await;
    let transferring = Cell::new(true);
    let transfer = async {
        for to in cluster.ids().into_iter().cycle().take(30) {
            cluster.transfer("t", "k", to).await;
        }
        transferring.set(false);
    };
    let observe = async {
        while transferring.get() {
            let status = cluster.cluster(1).status(StatusRequest {}).await.expect("a status").into_inner();
            assert!(status.findings.iter().all(|problem| problem.code != "NO_LEADER"), "{:?}", status.problems);
        }
    };
    tokio::join!(transfer, observe);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn list_commands_print_one_json_array_or_one_json_object_per_line() {
    let cluster = Cluster::with_table(3).await;
    let documents = |arguments: &[&str]| -> Vec<Value> {
        let printed = cluster.trivet(arguments).ok();
        printed.lines().map(|line| serde_json::from_str(line).expect("each line is a document")).collect()
    };
    for (verb, count) in [("table", 1), ("view", 0), ("shard", 8), ("node", 3)] {
        let array = documents(&[verb, "list", "-o", "json"]);
        assert_eq!(array.len(), 1, "{verb}");
        assert_eq!(array[0].as_array().expect("an array").len(), count, "{verb}");
        let lines = documents(&[verb, "list", "-o", "jsonl"]);
        assert!(lines.len() == count && lines.iter().all(Value::is_object), "{verb}: {lines:?}");
    }
    cluster.trivet(&["put", "t", "k", "v"]).ok();
    for format in ["json", "jsonl"] {
        assert_eq!(documents(&["scan", "t", "-o", format])[0]["value"], "v");
    }
}
