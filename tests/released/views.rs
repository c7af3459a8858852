//! The views of a release move to the results of this build by themselves.

use std::path::Path;

use serde_json::{Value, json};

use crate::binary::{older_binary, previous_binary, say};
use crate::dialogue::ask;
use crate::harness::{Cluster, binary_path, eventually};
use crate::load::connect;
use crate::pair::Pair;
use crate::runner::Runner;

/// The previous release divides whole numbers without a remainder in `where`, so it leaves out the documents with n = 1.
const HALVES: &str = "kind = 'rekeyed'\nsources = [{ table = 't', partition_by = 'user', where = 'doc.n / 2 > 0' }]";
/// Has the same rows in all releases.
const TOTALS: &str = "kind = 'aggregate'\naggregates.n = 'sum(n)'\nsources = [{ table = 't', partition_by = 'user' }]";
/// `user_stats` of 0.4.0, with an aggregate of its user.
const OLD_USER_STATS: &str = r#"kind = "aggregate"
[[sources]]
table = "orders"
where = "!key.startsWith('{') && doc.status != 'cancelled' && doc.status != 'refunded'"
partition_by = "user_id"
[aggregates]
orders = "count"
spent = "sum(amount)"
first = "min(created_ms)"
last = "max(created_ms)"
largest = "max(amount)"
"#;

/// A cluster of a release, with the hash table `t`.
async fn cluster_of(release: &Path, nodes: u64) -> Cluster {
    let mut cluster = Cluster::of_nodes(nodes, |node| node.program = release.to_owned());
    for id in cluster.ids() {
        cluster.node_mut(id).relax_timers();
        cluster.start(id);
    }
    cluster.healthy().await;
    cluster.create_hash_table("t", 2).await;
    cluster
}

/// Stops all nodes, and starts them with the binary under test.
fn restart_with_this_build(cluster: &mut Cluster) {
    for id in cluster.ids() {
        cluster.kill(id);
    }
    for id in cluster.ids() {
        cluster.node_mut(id).program = binary_path();
        cluster.start(id);
    }
}

fn create(cluster: &Cluster, program: &Path, name: &str, definition: &str, flags: &[&str]) {
    let file = cluster.root().join("view.toml");
    std::fs::write(&file, format!("name = '{name}'\nshards = 1\n{definition}")).expect("written");
    say(cluster, program, &[&["view", "create", file.to_str().expect("text")], flags].concat());
}

/// Writes five documents, of which the previous release leaves three out of [`HALVES`].
fn fill(cluster: &Cluster, program: &Path) {
    for (key, n) in [("a", 1), ("b", 1), ("c", 1), ("d", 2), ("e", 3)] {
        say(cluster, program, &["put", "t", key, &json!({"user": key, "n": n}).to_string()]);
    }
}

/// Waits until the description of a view meets a condition, and returns it.
async fn described(cluster: &Cluster, view: &str, is_awaited: impl Fn(&Value) -> bool) -> Value {
    eventually(&format!("the state of {view}"), || async {
        let said = cluster.trivet(&["view", "describe", view, "-o", "json"]);
        serde_json::from_str(&said.out).ok().filter(&is_awaited).ok_or(said)
    })
    .await
}

async fn rebuilt(cluster: &Cluster, view: &str) -> Value {
    described(cluster, view, |view| view["rebuild"]["changed_rows"].is_u64()).await
}

async fn has_rows(cluster: &Cluster, view: &str, rows: u64) {
    eventually(&format!("{view} has {rows} rows"), || async {
        let said = cluster.trivet(&["scan", view, "--count"]);
        if said.out.trim() == rows.to_string() { Ok(()) } else { Err(said) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice upgrades"]
async fn raising_the_level_rebuilds_views_under_writes_and_after_a_killed_leader() {
    let Some(release) = previous_binary() else { return };
    let mut cluster = cluster_of(&release, 3).await;
    fill(&cluster, &release);
    create(&cluster, &release, "halves", HALVES, &["--wait"]);
    create(&cluster, &release, "totals", TOTALS, &["--wait"]);
    create(&cluster, &release, "paused", HALVES, &["--wait", "--history", "3h"]);
    say(&cluster, &release, &["view", "pause", "paused"]);
    say(&cluster, &release, &["order", "setup", "--shards", "1"]);
    let place = cluster.root().join("place");
    let place = place.to_str().expect("text");
    say(&cluster, &release, &["backup", place, "--table", "t", "--table", "halves"]);

    // The results stay until the level is raised.
    restart_with_this_build(&mut cluster);
    cluster.healthy().await;
    has_rows(&cluster, "halves", 2).await;
    let orders = described(&cluster, "orders_by_user", |view| view["state"] == "READY").await;
    assert_eq!(described(&cluster, "halves", |_| true).await["rebuild"], Value::Null);

    // Each read must see the write before it, whichever view answers.
    let client = connect(&cluster).await;
    let (finish, mut finished) = tokio::sync::oneshot::channel::<()>();
    let writer = tokio::spawn(async move {
        let mut reads = 0;
        for n in 2.. {
            let written = client.table("t").put("e", json!({"user": "e", "n": n}).to_string()).await;
            if let (Ok(_), Ok(read)) = (written, client.table("totals").get("{e}").await) {
                let row: Value = serde_json::from_slice(&read.body.expect("a row").value).expect("JSON");
                assert_eq!(row["n"], n);
                reads += 1;
            }
            if finished.try_recv().is_ok() {
                break;
            }
        }
        reads
    });

    let leader = cluster.trivet(&["cluster", "status", "-o", "json"]).json()["system"]["leader"].as_u64();
    cluster.trivet(&["cluster", "upgrade"]).ok();
    described(&cluster, "halves", |view| view["rebuild"]["summary"].as_str().is_some_and(|it| !it.contains("turn")))
        .await;
    cluster.kill(leader.expect("a leader"));

    assert_eq!(rebuilt(&cluster, "halves").await["rebuild"]["changed_rows"], 3);
    assert_eq!(rebuilt(&cluster, "totals").await["rebuild"]["changed_rows"], 0);
    let paused = rebuilt(&cluster, "paused").await;
    assert_eq!((&paused["state"], &paused["table"]["history_ms"]), (&json!("PAUSED"), &json!(3 * 3_600_000)));
    finish.send(()).expect("the writer runs");
    assert!(writer.await.expect("all reads are fresh") > 0);

    cluster.start(leader.expect("a leader"));
    cluster.healthy().await;
    has_rows(&cluster, "halves", 5).await;
    for view in ["halves", "totals"] {
        cluster.trivet(&["view", "verify", view]).ok();
    }
    let same = described(&cluster, "orders_by_user", |view| view["rebuild"].is_null()).await;
    assert_eq!(same["table"]["id"], orders["table"]["id"], "orders_by_user needs no rebuild");

    // A restored view has the new results from the start.
    cluster.trivet(&["view", "drop", "halves"]).ok();
    let restored = cluster.trivet(&["restore", place, "--table", "halves"]);
    assert!(restored.code == 0 && restored.said().contains("gets the results of this release"), "{restored:?}");
    has_rows(&cluster, "halves", 5).await;
    assert_eq!(described(&cluster, "halves", |_| true).await["rebuild"], Value::Null);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice upgrades"]
async fn retired_views_are_rebuilt_or_refuse_reads_and_name_the_correction() {
    let Some(release) = older_binary() else { return };
    let mut cluster = cluster_of(&release, 1).await;
    for table in ["u", "orders"] {
        cluster.create_hash_table(table, 1).await;
    }
    say(&cluster, &release, &["put", "t", "a", r#"{"user":"a","n":1,"coupon":null,"gift":null}"#]);
    say(&cluster, &release, &["put", "t", "b", r#"{"user":"b","n":2,"coupon":"X","gift":null}"#]);
    say(&cluster, &release, &["put", "u", "bad", "no JSON"]);
    say(&cluster, &release, &["put", "u", "good", r#"{"user":"a"}"#]);

    // This release takes a null for present, and an unknown function for the name of a field.
    let having = |field: &str| HALVES.replace("doc.n / 2 > 0", &format!("has(doc.{field})"));
    create(&cluster, &release, "coupons", &having("coupon"), &["--wait"]);
    create(&cluster, &release, "gifts", &having("gift"), &["--wait"]);
    create(&cluster, &release, "invalid", &TOTALS.replace("sum(n)", "sum(nvl(n, 0))"), &["--wait"]);
    create(&cluster, &release, "user_stats", OLD_USER_STATS, &["--wait"]);
    say(&cluster, &release, &["order", "setup", "--shards", "1"]);
    say(&cluster, &release, &["order", "create", "--user", "ana", "--key", "cart", "--amount", "7"]);

    // The operator's replacement waits at the bad document.
    let stopping = "kind = 'rekeyed'\non_bad_document = 'stop'\nsources = [{ table = 'u', partition_by = 'user' }]";
    create(&cluster, &release, "changed", TOTALS, &["--wait"]);
    create(&cluster, &release, "changed", stopping, &["--replace"]);

    let place = cluster.root().join("place");
    let place = place.to_str().expect("text");
    say(&cluster, &release, &["backup", place, "--table", "t", "--table", "invalid", "--table", "coupons"]);
    restart_with_this_build(&mut cluster);

    assert_eq!(rebuilt(&cluster, "coupons").await["rebuild"]["changed_rows"], 1);
    has_rows(&cluster, "coupons", 1).await;
    assert_eq!(ask(&cluster, "await_shop 2>&1"), "");
    has_rows(&cluster, "orders_by_user", 1).await;
    assert_eq!(cluster.trivet(&["order", "stats", "ana", "-o", "json"]).json()["credited"], "0.00");
    assert!(cluster.trivet(&["lookup", "user_stats", "ana", "--full"]).ok().contains(r#""largest":7"#));

    for (view, correction) in [("invalid", "nvl"), ("gifts", "trivet view rebuild gifts --yes")] {
        let stopped = described(&cluster, view, |view| view["rebuild"]["stopped"] == true).await;
        assert!(stopped["warnings"][0].as_str().is_some_and(|it| it.contains(correction)), "{stopped}");
        let status = cluster.trivet(&["cluster", "status"]);
        assert!(status.code != 0 && status.said().contains(correction), "{status:?}");
    }
    for view in ["invalid", "gifts", "changed"] {
        let refused = cluster.trivet(&["scan", view, "--level", "any", "--deadline", "3s"]);
        assert!(refused.code != 0 && refused.err.contains("rebuilt after an upgrade"), "{refused:?}");
    }
    cluster.trivet(&["put", "t", "c", r#"{"user":"b","n":3}"#]).ok();

    create(&cluster, &binary_path(), "invalid", TOTALS, &["--replace", "--wait"]);
    cluster.trivet(&["view", "rebuild", "gifts", "--yes", "--wait"]).ok();
    cluster.trivet(&["del", "u", "bad"]).ok();
    cluster.healthy().await;
    for (view, rows) in [("invalid", 2), ("gifts", 0), ("changed", 1)] {
        has_rows(&cluster, view, rows).await;
    }

    // The view that does not compile is named, and the other one is restored.
    for view in ["invalid", "coupons", "gifts", "changed"] {
        cluster.trivet(&["view", "drop", view]).ok();
    }
    cluster.trivet(&["table", "drop", "t", "--yes"]).ok();
    let restored = cluster.trivet(&["restore", place, "--yes"]);
    assert!(restored.code == 5 && restored.said().contains("the view invalid is left out"), "{restored:?}");
    has_rows(&cluster, "coupons", 1).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice upgrades"]
async fn a_mirror_gives_the_results_of_its_primary_before_and_after_the_upgrade() {
    let Some(release) = previous_binary() else { return };
    let primary = cluster_of(&release, 1).await;
    fill(&primary, &release);
    create(&primary, &release, "halves", HALVES, &["--wait"]);
    say(&primary, &release, &["order", "setup", "--shards", "1"]);

    let mut pair = Pair::idle(primary, Cluster::unstarted(1)).await;
    pair.west.start_runner().await;
    pair.mirror();
    let Pair { east, west } = &mut pair;
    has_rows(&west.cluster, "halves", 2).await;
    let orders = described(&west.cluster, "orders_by_user", |view| view["state"] == "READY").await;

    let previous_runner = Runner::start(&east.cluster, 1).await;
    restart_with_this_build(&mut east.cluster);
    east.cluster.healthy().await;
    has_rows(&west.cluster, "halves", 2).await;

    let refused = east.run("cluster upgrade");
    assert!(refused.code != 0 && refused.err.contains("a runner of the mirror does not know"), "{refused:?}");
    previous_runner.stop();
    eventually("the level is raised without the runner", || async {
        let raised = east.run("cluster upgrade");
        if raised.code == 0 { Ok(()) } else { Err(raised) }
    })
    .await;
    assert_eq!(rebuilt(&west.cluster, "halves").await["rebuild"]["changed_rows"], 3);
    eventually("the mirror equals its primary", || async {
        let verified = west.run("mirror verify");
        if verified.code == 0 { Ok(()) } else { Err(verified) }
    })
    .await;
    assert_eq!(described(&west.cluster, "orders_by_user", |_| true).await["table"]["id"], orders["table"]["id"]);
}
