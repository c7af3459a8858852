//! Shards are split while clients work: no call fails, no effect is lost or doubled, and scans lose and repeat no key.

use std::collections::BTreeSet;

use trivet_wire::proto::v1::{CreateTableRequest, Partitioning, ScanRequest};

use crate::harness::{Cluster, put, rounds};
use crate::load::{Load, connect};

const KEYS: u64 = 400;

/// Writes `KEYS` keys, and returns them.
pub async fn fill(cluster: &Cluster, table: &str) -> BTreeSet<String> {
    fill_with(cluster, table, KEYS).await
}

/// Writes this many keys, and returns them.
pub async fn fill_with(cluster: &Cluster, table: &str, count: u64) -> BTreeSet<String> {
    let client = connect(cluster).await;
    let handle = client.table(table);
    let mut keys = BTreeSet::new();
    for number in 0..count {
        let key = format!("key-{number:05}");
        handle.put(key.clone(), "v".repeat(200)).await.expect("written");
        keys.insert(key);
    }
    keys
}

/// Checks that every key can be read, which also shows that every shard has a leader.
pub async fn assert_all_there(cluster: &Cluster, table: &str, keys: &BTreeSet<String>) {
    let client = connect(cluster).await;
    for key in keys {
        let found = client.table(table).get(key.clone()).await.expect("read").body;
        assert!(found.is_some(), "{key} is lost");
    }
}

/// Creates a range table.
pub async fn create_range_table(cluster: &Cluster, name: &str) {
    let request = CreateTableRequest {
        name: name.to_owned(),
        partitioning: Partitioning::Range.into(),
        ..CreateTableRequest::default()
    };
    cluster.tables(1).create(request).await.expect("a range table");
}

/// Scans a whole table page by page, each page through the next node, and calls `between` after each page. Every key
/// must appear once, and in order if the table is ordered.
pub async fn scan_while(
    cluster: &Cluster,
    (table, ordered, reverse): (&str, bool, bool),
    keys: &BTreeSet<String>,
    mut between: impl AsyncFnMut(u64),
) {
    let nodes: Vec<u64> = cluster.ids().into_iter().collect();
    let mut request = ScanRequest { table: table.into(), limit: 40, reverse, ..ScanRequest::default() };
    let mut found = Vec::new();
    for turn in 0.. {
        let mut asked = cluster.kv(nodes[turn % nodes.len()]);
        let page = asked.scan_page(request.clone()).await.expect("a page").into_inner();
        found.extend(page.rows.iter().map(|row| String::from_utf8_lossy(&row.key).into_owned()));
        let Some(cursor) = page.cursor else { break };
        request.cursor = cursor;
        between(turn as u64).await;
        assert!((turn as u64) < KEYS, "the scan does not end");
    }
    assert_eq!(found.len(), keys.len(), "no key is lost or repeated");
    if ordered {
        let mut expected: Vec<String> = keys.iter().cloned().collect();
        if reverse {
            expected.reverse();
        }
        assert_eq!(found, expected, "the keys must be in order");
    }
    assert_eq!(found.into_iter().collect::<BTreeSet<_>>(), *keys);
}

/// Splits a shard of a table at its middle, with the command line. Chooses the shard with the lowest epoch, so that all
/// shards are split in turn. Returns the ids of its left and its right part.
pub async fn split_one(cluster: &Cluster, table: &str) -> (u64, u64) {
    let shards = cluster.shards(table).await;
    let oldest = shards.iter().min_by_key(|shard| (shard.epoch, shard.id)).expect("a table has shards").id;
    let report = cluster.trivet(&["shard", "split", &oldest.to_string(), "-o", "json"]).json();
    let id = |part: &str| report[part]["id"].as_u64().unwrap_or_else(|| panic!("no {part} in {report}"));
    assert_eq!(id("left"), oldest);
    (id("left"), id("right"))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn shards_are_split_under_load_and_no_call_fails() {
    let cluster = Cluster::with_table(3).await;
    let keys = fill(&cluster, "t").await;
    let before = cluster.shards("t").await.len();
    let load = Load::start(&cluster, "t", 8).await;
    let more = rounds(9) as usize;
    for _ in 0..more {
        split_one(&cluster, "t").await;
    }
    load.assert_flawless(300).await;
    let shards = cluster.shards("t").await;
    assert_eq!(shards.len(), before + more);
    cluster.healthy().await;
    cluster.checksums_equal("t").await;
    assert_all_there(&cluster, "t", &keys).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn no_call_fails_when_nodes_are_killed_during_shard_splits() {
    let mut cluster = Cluster::with_table(3).await;
    fill(&cluster, "t").await;
    let before = cluster.shards("t").await.len();
    let load = Load::through(cluster.default_client().await, "t", 8).await;
    let turns = rounds(6);
    for turn in 0..turns {
        let victim = u64::from(turn % 3) + 1;
        let shards = cluster.shards("t").await;
        let target = shards.iter().min_by_key(|shard| (shard.epoch, shard.id)).expect("a shard").id.to_string();
        // Kill a node at some moment during the split.
        let command = cluster.spawn(&["shard", "split", &target, "--deadline", "30s"]);
        tokio::time::sleep(std::time::Duration::from_millis(u64::from(turn) * 7)).await;
        cluster.kill(victim);
        let said = crate::harness::wait(command, std::time::Duration::from_secs(60));
        load.progress().await;
        cluster.start(victim);
        cluster.healthy().await;
        println!("  turn {turn}: exit code {}: {}", said.code, said.said().trim());
    }
    load.assert_flawless(300).await;
    cluster.healthy().await;
    let after = cluster.shards("t").await.len();
    assert!(after > before && after <= before + turns as usize, "{before} shards became {after}");
    cluster.checksums_equal("t").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_scan_returns_each_key_once_while_shards_are_split() {
    let cluster = Cluster::with_table(3).await;
    create_range_table(&cluster, "ordered").await;
    for (table, ordered) in [("t", false), ("ordered", true)] {
        let keys = fill(&cluster, table).await;
        // Only a range table can be read from its end.
        for reverse in [false, true].into_iter().filter(|reverse| ordered || !reverse) {
            scan_while(&cluster, (table, ordered, reverse), &keys, async |turn| {
                if turn % 3 == 0 {
                    split_one(&cluster, table).await;
                }
            })
            .await;
        }
        cluster.checksums_equal(table).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn manual_splits_keep_keys_with_the_same_prefix_together_and_invalid_ones_are_refused() {
    let cluster = Cluster::relaxed(3).await;
    cluster.trivet(&["table", "create", "users", "--range", "--group-delimiter", ":"]).ok();
    for key in ["anna:1", "anna:2", "berta:1", "carla:1", "carla:2"] {
        cluster.kv(1).put(put("users", key, "v")).await.expect("written");
    }
    let shard = cluster.shards("users").await[0].id.to_string();
    let said = cluster.trivet(&["shard", "split", &shard, "--at", "carla:2", "--dry-run"]).ok();
    assert!(said.contains("would keep") && said.contains("\"carla:\""), "{said}");
    assert_eq!(cluster.shards("users").await.len(), 1, "a dry run changes nothing");

    let said = cluster.trivet(&["shard", "split", &shard, "--at", "carla:2"]).ok();
    assert!(said.contains("keys before \"carla:\""), "a group stays whole: {said}");
    // A repeated request finds the split done and changes nothing.
    let again = cluster.trivet(&["shard", "split", &shard, "--at", "carla:2"]).ok();
    assert_eq!(again, said);
    assert_eq!(cluster.shards("users").await.len(), 2);

    for (arguments, code, words) in [
        (vec!["shard", "split", "99"], 3, "no shard"),
        (vec!["shard", "split", &shard, "--at", "zoe:1"], 1, "inside"),
        (vec!["shard", "split", &shard, "--slot", "7"], 1, "no slots"),
        (vec!["shard", "split", &shard, "--slot", "7", "--at", "x"], 2, "cannot be used with"),
        (vec!["shard", "split", &shard, "--slot", "65536"], 2, "65536"),
    ] {
        let refused = cluster.trivet(&arguments);
        assert_eq!(refused.code, code, "{arguments:?}: {refused:?}");
        assert!(refused.said().contains(words), "{arguments:?}: {refused:?}");
    }
    let value = cluster.trivet(&["get", "users", "carla:1"]).ok();
    assert_eq!(value.trim(), "v");
}
