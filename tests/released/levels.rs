//! Raises the feature level of a released cluster, and checks that builds refuse data of a level that they do not know.

use std::path::PathBuf;

use trivet::types::Level;

use crate::archive::Stored;
use crate::binary::newest_binary;
use crate::harness::{Cluster, binary_path, eventually};
use crate::load::Load;
use crate::record::{recording, releases};
use crate::stored::ARCHIVE;

/// File in the data directory that names the feature level.
const MARK: &str = "store/FORMAT";

/// Text of the file [`MARK`] at a level.
fn mark(level: Level) -> String {
    format!("trivet storage {}\n", level.0 + 1)
}

/// Checks that the data directories of all nodes name this level.
#[track_caller]
fn assert_marked(cluster: &Cluster, level: Level) {
    for id in cluster.ids() {
        let found = std::fs::read_to_string(cluster.node(id).directory.join(MARK)).expect("a file");
        assert_eq!(found, mark(level), "node {id}");
    }
}

/// The feature level of a cluster whose nodes all run the binary under test.
fn level(cluster: &Cluster) -> Level {
    let offered = cluster.trivet(&["cluster", "upgrade", "--dry-run", "-o", "json"]).json();
    assert_eq!(offered["newest"], Level::NEWEST.0, "{offered}");
    serde_json::from_value(offered["level"].clone()).expect("a level")
}

/// Checks that the features of [`Level::TRANSACTIONS`] are refused with the way out, and write nothing.
fn assert_refuses_transactions(cluster: &Cluster) {
    let assert_refused = |command: &[&str]| {
        let refused = cluster.trivet(command);
        let names_remedy = refused.err.contains("run `trivet cluster upgrade` first");
        assert!(refused.code == 1 && names_remedy, "{command:?}: {refused:?}");
    };
    assert_refused(&["table", "create", "too-early", "--hash", "--ttl", "1h"]);
    cluster.trivet(&["table", "create", "too-early", "--hash"]).ok();
    assert_refused(&["table", "alter", "too-early", "--ttl", "1h"]);
    let path = cluster.root().join("too-early.jsonl");
    let file = path.to_str().expect("text");
    for (command, lines) in [
        (&["transact", file][..], r#"{"table": "too-early", "put": "k", "value": "{}"}"#),
        (&["transact", file], r#"{"queue":"too-early","job":"a"}"#),
        (&["batch", "too-early", file], "{\"put\": \"k\", \"value\": {}}\n{\"patch\": \"k\", \"set\": {\"a\": 1}}"),
    ] {
        std::fs::write(&path, lines).expect("written");
        assert_refused(command);
    }
    assert_eq!(cluster.trivet(&["get", "too-early", "k"]).code, 3);
    cluster.trivet(&["table", "drop", "too-early", "--yes"]).ok();

    // Without this table, a checkout reports the missing table instead of the level.
    cluster.trivet(&["table", "create", "product_stock", "--hash"]).ok();
    cluster.trivet(&["incr", "product_stock", "tea", "10"]).ok();
    assert_refused(&["order", "checkout", "--user", "dora", "--key", "too-early", "--amount", "1", "--item", "tea:1"]);
    assert_eq!(cluster.trivet(&["get", "product_stock", "tea"]).ok().trim(), "10");
    cluster.trivet(&["table", "drop", "product_stock", "--yes"]).ok();

    for queue in ["queue.too-early", "queue.order_timeouts"] {
        let described = cluster.trivet(&["table", "describe", queue]);
        assert_eq!(described.code, 3, "a refused transaction must not create {queue}: {described:?}");
    }
}

/// Checks that the views of [`Level::VIEW_CUTS`] are refused with the way out.
fn assert_refuses_views_with_cuts(cluster: &Cluster) {
    let path = cluster.root().join("too-early.toml");
    for (top, source) in [
        ("aggregates.n = 'count'", "partition_by = 'a', join.j = { table = 'plain', on = { a = 'b' } }"),
        ("aggregates.n = 'count'", "partition_by = 'a', fetch.f = { table = 'plain', key = '{a}', include = ['b'] }"),
        ("aggregates.n = 'count'", "partition_by = 'a', group_by = ['b']"),
        ("aggregates.n = 'count'", "partition_by = []"),
        ("aggregates.n = 'count_distinct(b)'", "partition_by = 'a'"),
        ("aggregates.n = 'count'\nwhole_transactions = true", "partition_by = 'a'"),
    ] {
        let view =
            format!("name = 'too-early'\nkind = 'aggregate'\n{top}\nsources = [{{ table = 'plain', {source} }}]");
        std::fs::write(&path, &view).expect("written");
        let refused = cluster.trivet(&["view", "create", path.to_str().expect("text")]);
        assert!(refused.code == 1 && refused.err.contains("run `trivet cluster upgrade` first"), "{view}: {refused:?}");
    }
}

/// Checks that the owners and families of [`Level::OWNERS`] are refused with the way out, and create no table.
fn assert_refuses_owners_and_families(cluster: &Cluster) {
    for option in ["--owner=user", "--beside=orders"] {
        let refused = cluster.trivet(&["table", "create", "too-early", "--hash", option]);
        assert!(refused.code == 1 && refused.err.contains("run `trivet cluster upgrade` first"), "{refused:?}");
        assert_eq!(cluster.trivet(&["table", "describe", "too-early"]).code, 3, "{option}");
    }
}

/// Checks that the view `by_note` of a release leaves out a row with a time to live until the view is rebuilt.
async fn assert_only_a_rebuild_adds_expiring_rows(cluster: &Cluster) {
    // The keys share a shard, so a view that has applied the second write has also applied the first.
    cluster.trivet(&["put", "plain", "{ttl}:1", r#"{"note":"ttl","amount":1}"#, "--ttl", "1h"]).ok();
    cluster.trivet(&["put", "plain", "{ttl}:2", r#"{"note":"ttl","amount":10}"#]).ok();
    let sum_becomes = async |expected: f64| {
        eventually("the view has the expected sum", || async {
            let found = cluster.trivet(&["get", "by_note", "{ttl}"]);
            let row: serde_json::Value = serde_json::from_str(&found.out).unwrap_or_default();
            if row["sum"].as_f64() == Some(expected) { Ok(()) } else { Err((expected, found)) }
        })
        .await;
    };
    sum_becomes(10.0).await;
    cluster.trivet(&["view", "rebuild", "by_note", "--wait=120s"]).ok();
    sum_becomes(11.0).await;
}

/// Raises the feature level from `from` to the newest one, which may be the same. A second attempt changes nothing.
pub fn raise(cluster: &Cluster, from: Level) {
    assert_eq!(level(cluster), from);
    // The dry run has changed nothing.
    assert_marked(cluster, from);
    if from < Level::TRANSACTIONS {
        assert_refuses_transactions(cluster);
    }
    if from < Level::VIEW_CUTS {
        assert_refuses_views_with_cuts(cluster);
    }
    if from < Level::OWNERS {
        assert_refuses_owners_and_families(cluster);
    }
    for _ in 0..2 {
        let said = cluster.trivet(&["cluster", "upgrade"]).ok();
        assert!(said.contains(&format!("the cluster is at {}", Level::NEWEST)), "{said}");
    }
    assert_marked(cluster, Level::NEWEST);
}

/// Starts from the stored cluster of release 0.1.0, which has no carriers, and whose balancing is paused.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice released"]
async fn shards_of_the_first_release_gather_under_load_after_the_feature_level_is_raised() {
    if recording().is_some() {
        return;
    }
    let mut stored = Stored::unpack(3, &releases()[0].join(ARCHIVE)).await;
    stored.start();
    let cluster = &mut stored.cluster;
    cluster.healthy().await;
    let offered = cluster.trivet(&["cluster", "upgrade", "--dry-run"]).ok();
    assert!(offered.contains(&format!("{}, and {} is available", Level::FIRST, Level::NEWEST)), "{offered}");
    let rows = |cluster: &Cluster| cluster.trivet(&["scan", "ordered", "-o", "json"]).ok();
    let before = rows(cluster);

    let load = Load::start(cluster, "plain", 6).await;
    raise(cluster, Level::FIRST);
    assert!(cluster.shards("plain").await.iter().all(|shard| shard.carrier.is_none()), "balancing is still paused");
    cluster.trivet(&["cluster", "resume"]).ok();
    for table in ["plain", "ordered"] {
        cluster.gathered(table).await;
    }
    for id in cluster.ids() {
        assert_eq!(cluster.stop(id), 0, "node {id} must stop cleanly");
        cluster.start(id);
        cluster.healthy().await;
    }
    load.assert_flawless(100).await;
    assert_eq!(rows(cluster), before);
    cluster.checksums_equal("plain").await;
    for view in ["by_note", "orders_by_user", "user_stats"] {
        cluster.trivet(&["view", "verify", view]).ok();
    }
    assert_only_a_rebuild_adds_expiring_rows(cluster).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn builds_refuse_data_of_a_later_feature_level() {
    assert_refuses_a_later_level(binary_path()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice released"]
async fn the_newest_release_refuses_data_of_a_later_feature_level() {
    if let Some(released) = newest_binary() {
        assert_refuses_a_later_level(released).await;
    }
}

/// The mark alone protects the data from an older build. The test writes the mark that the next level will have.
async fn assert_refuses_a_later_level(program: PathBuf) {
    let mut cluster = Cluster::of(1).await;
    assert_eq!(cluster.stop(1), 0);
    assert_marked(&cluster, Level::NEWEST);
    let later = Level(Level::NEWEST.0 + 1);
    std::fs::write(cluster.node(1).directory.join(MARK), mark(later)).expect("written");

    cluster.node_mut(1).program = program;
    let refused = cluster.node(1).start_refused();
    assert!(refused.code != 0 && refused.err.contains("use the build that wrote it"), "{refused:?}");
    assert_marked(&cluster, later);
}
