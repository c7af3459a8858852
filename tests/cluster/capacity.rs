//! `trivet cluster capacity` on a real cluster. Other programs may use all of the machine, so the test checks that the
//! verdicts follow from the reported numbers. `cluster/benchmark capacity` compares the numbers with a measurement.

use serde_json::{Value, json};

use crate::harness::{Cluster, eventually};

fn list<'a>(report: &'a Value, name: &str) -> &'a [Value] {
    report[name].as_array().map_or(&[], Vec::as_slice)
}

/// Waits for a report with all measurements, in which exactly the losses of these nodes and zones end a quorum.
async fn report_with_fatal_losses(cluster: &Cluster, expected: Value) -> Value {
    eventually("the report names the losses that end a quorum", || async {
        let said = cluster.trivet(&["cluster", "capacity", "--check", "--json"]);
        let report: Value = serde_json::from_str(&said.out).map_err(|_| said.said())?;
        assert_eq!(said.code, if report["survives"] == true { 0 } else { 5 }, "{report}");
        let fatal = list(&report, "losses").iter().filter(|loss| loss["quorum"] == false);
        let fatal: Value =
            fatal.map(|loss| loss[if loss["node"].is_null() { "zone" } else { "node" }].clone()).collect();
        if fatal == expected && report["nodes_needed"].is_u64() { Ok(report) } else { Err(said.out) }
    })
    .await
}

/// Waits until exactly one of these nodes shows the metrics, and finds that the cluster does not survive a loss.
async fn one_node_warns(cluster: &Cluster, nodes: &[u64]) {
    eventually("the leader of the catalog shows the metrics", || async {
        let mut shown = Vec::new();
        for &node in nodes {
            let recommended = cluster.metric(node, "trivet_capacity_nodes_recommended").await;
            if !recommended.is_nan() {
                shown.push((recommended >= 3.0, cluster.metric(node, "trivet_capacity_survives").await));
            }
        }
        if shown == [(true, 0.0)] { Ok(()) } else { Err(format!("{shown:?}")) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn the_report_follows_zones_copies_and_dead_nodes() {
    let zone = |node: u64| if node == 3 { "zone=west" } else { "zone=east" };
    let mut cluster = Cluster::of_nodes(3, |node| node.settings.push(zone(node.id).to_owned()));
    for id in cluster.ids() {
        cluster.start(id);
    }
    cluster.healthy().await;
    cluster.create_hash_table("t", 4).await;
    cluster.gathered("t").await;

    let report = report_with_fatal_losses(&cluster, json!(["east"])).await;
    assert_eq!((list(&report, "losses").len(), &report["survives"]), (5, &json!(false)), "{report}");
    assert!(report["notes"].to_string().contains("nodes 1, 2, 3: on one machine"), "{report}");
    let number = |value: &Value| value.as_f64().expect("a number");
    for loss in list(&report, "losses").iter().filter(|loss| loss["node"].is_u64()) {
        let peak = number(&loss["peak_share"]);
        assert_eq!(loss["survives"], loss["processor"] == true && loss["disk"] == true, "{report}");
        // JSON may change the last digit of a number.
        assert!(if loss["processor"] == true { peak < 0.801 } else { peak > 0.799 }, "{report}");
        for node in list(&report, "nodes").iter().filter(|node| node["node"] != loss["node"]) {
            assert!(number(&node["cores_used"]) / number(&node["cores_available"]) < peak + 0.001, "{report}");
            assert!(number(&node["disk_left_bytes"]) > 0.0 && node["disk_fills"].is_null(), "{report}");
        }
    }
    one_node_warns(&cluster, &[1, 2, 3]).await;

    cluster.trivet(&["cluster", "pause"]).ok();
    cluster.trivet(&["table", "create", "single", "--hash", "--shards", "1", "--replication", "1"]).ok();
    let (holder, _) = cluster.leader("single", "k").await;
    let fatal = if holder == 3 { json!([3, "east", "west"]) } else { json!([holder, "east"]) };
    report_with_fatal_losses(&cluster, fatal).await;

    cluster.kill(3);
    let report = report_with_fatal_losses(&cluster, json!([1, 2, "east"])).await;
    assert_eq!((&report["nodes"][2]["state"], &report["nodes_serving"]), (&json!("down"), &json!(3)), "{report}");

    // The report needs no quorum.
    cluster.kill(2);
    report_with_fatal_losses(&cluster, json!([1, "east"])).await;
    let text = cluster.trivet(&["cluster", "capacity"]).ok();
    assert!(text.starts_with("survives the loss of any node or zone: no\n"), "{text}");
    assert!(text.contains("the catalog and other shards have no quorum"), "{text}");
}
