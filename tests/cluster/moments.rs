//! Moments: snapshots name the present and are causal, and a table answers only for the time in which it existed.

use std::time::Duration;

use trivet_base::types::{ReadLevel, Reason, ScanBounds, Timestamp};
use trivet_wire::proto::v1::{ChangesRequest, SnapshotRequest, TransferLeaderRequest};

use crate::harness::{Cluster, Shim, eventually, get, now_ms, put, refused};
use crate::load::connect;

#[tokio::test(flavor = "multi_thread")]
async fn snapshots_name_the_present_and_new_tables_refuse_earlier_moments_and_cursors() {
    let cluster = Cluster::with_table(1).await;
    let client = connect(&cluster).await;
    let table = client.table("t");
    let before_ms = now_ms();
    let empty = client.snapshot(&["t"]).await.unwrap();
    assert!(empty.millis() >= before_ms, "{empty:?}");
    assert!(client.snapshot(&["t"]).await.unwrap().millis() > empty.millis());
    table.put("k", "25").await.unwrap();
    let full = client.snapshot(&["t"]).await.unwrap();
    let now = ChangesRequest { table: "t".into(), ..ChangesRequest::default() };
    let cursor = cluster.kv(1).changes_page(now.clone()).await.unwrap().into_inner().cursor;

    // History follows a table to its new name.
    cluster.trivet(&["table", "rename", "t", "u"]).ok();
    assert_eq!(cluster.trivet(&["get", "u", "k", "--as-of", &full.to_string()]).ok().trim(), "25");
    cluster.trivet(&["table", "rename", "u", "t"]).ok();

    cluster.trivet(&["table", "truncate", "t", "--yes"]).ok();
    let table = connect(&cluster).await.table("t");
    // The newest version in a response is readable, although the table is empty.
    let newest = table.get_with("k", ReadLevel::Linearizable).await.unwrap().header.as_of;
    assert_eq!(table.at(ReadLevel::AsOf(newest)).get("k").await.unwrap().body, None);
    table.put("k", "7").await.unwrap();
    let at = full.to_string();
    for (command, reason) in [
        (&["get", "t", "k", "--as-of", &at][..], "HISTORY_TRIMMED"),
        (&["export", "t", "--as-of", &at], "HISTORY_TRIMMED"),
        (&["rollback", "t", "k", "--to", &at], "HISTORY_TRIMMED"),
        (&["watch", "t", "--after", &at, "--limit", "1"], "CURSOR_TRIMMED"),
    ] {
        let said = cluster.trivet(command).said();
        assert!(said.contains(reason) && said.contains("emptied"), "{command:?}: {said}");
    }
    assert_eq!(cluster.trivet(&["get", "t", "k"]).ok().trim(), "7");
    assert!(cluster.trivet(&["watch", "t", "--after", "0", "--limit", "1"]).ok().contains('7'));
    let mut followed = table.changes(ScanBounds::All).after(full).follow();
    assert_eq!(followed.next_page().await.unwrap_err().reason, Reason::CursorTrimmed);

    // The first table of another cluster has the same id.
    let other = Cluster::with_table(1).await;
    refused(other.kv(1).changes_page(ChangesRequest { cursor, ..now }).await, "CURSOR_TRIMMED");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_node_with_an_outdated_catalog_neither_denies_a_table_nor_leaves_it_out_of_a_snapshot() {
    let mut cluster = Cluster::of(3).await;
    cluster.kill(3);
    eventually("a table without node 3", || async {
        let created = cluster.trivet(&["table", "create", "t", "--hash"]).said();
        if created.contains("TABLE_EXISTS") { Ok(()) } else { Err(created) }
    })
    .await;
    cluster.kill(1);
    cluster.kill(2);
    cluster.start(3);
    for tables in [vec!["t".to_owned()], Vec::new()] {
        eventually("an answer of node 3", || async {
            let mut request = tonic::Request::new(SnapshotRequest { tables: tables.clone(), beyond_cut: false });
            request.set_timeout(Duration::from_secs(2));
            let status = cluster.kv(3).snapshot(request).await.expect_err("the node cannot know the tables");
            assert_ne!(status.code(), tonic::Code::NotFound, "{status}");
            // Only the node's own errors have details.
            if status.details().is_empty() { Err(status) } else { Ok(()) }
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn a_write_gets_a_later_version_than_its_causes_although_a_clock_is_ahead() {
    let mut cluster = Cluster::of_nodes(3, |node| {
        node.settings.push("carriers.gather_after_ms=0".into());
    });
    let Some(shim) = Shim::of_node(&mut cluster, 1) else { return };
    for id in cluster.ids() {
        cluster.start(id);
    }
    cluster.healthy().await;
    shim.shift_clock_ms(300);
    cluster.trivet(&["cluster", "pause"]).ok();
    for (table, leader) in [("causes", 1), ("effects", 2)] {
        cluster.create_hash_table(table, 1).await;
        cluster.transfer(table, "k", leader).await;
    }
    let client = connect(&cluster).await;
    for _ in 0..20 {
        let cause = client.table("causes").put("k", "v").await.unwrap().body.timestamp;
        let effect = client.table("effects").put("k", "v").await.unwrap().body.timestamp;
        assert!(cause < effect, "{cause:?} {effect:?}");
    }
    // Every shard can be read at a version of the node whose clock is ahead, but not far in the future.
    let cause = client.table("causes").put("k", "v").await.unwrap().body.timestamp;
    assert!(client.table("effects").get_with("k", ReadLevel::AsOf(cause)).await.unwrap().body.is_some());
    let later = ReadLevel::AsOf(Timestamp::from_millis(now_ms() + 60_000));
    assert_eq!(client.table("effects").get_with("k", later).await.unwrap_err().reason, Reason::InvalidRequest);
    // Other clients name what they have seen. A version from the far future has no effect.
    for (ahead_ms, is_followed) in [(900, true), (3_600_000, false)] {
        let seen = Timestamp::from_millis(now_ms() + ahead_ms).0;
        let mut request = tonic::Request::new(put("effects", "k", "v"));
        request.metadata_mut().insert("trivet-seen", seen.into());
        let version = cluster.kv(3).put(request).await.unwrap().into_inner().version;
        assert_eq!(version > seen, is_followed);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn pages_of_changes_that_do_not_wait_still_get_through_a_large_table() {
    const ROWS: usize = 40;
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("t", 1).await;
    let table = connect(&cluster).await.table("t").within(Duration::from_secs(60));
    for number in 0..ROWS {
        table.put(number.to_string(), vec![b'v'; 1_000_000]).await.unwrap();
    }
    let after = table.put("before", "v").await.unwrap().body.timestamp.0;
    table.put("changed", "v").await.unwrap();
    let first = ChangesRequest { table: "t".into(), after: Some(after), ..ChangesRequest::default() };
    let request = std::sync::Mutex::new(first);
    let keys = eventually("the change arrives", || async {
        let asked = request.lock().unwrap().clone();
        let page = cluster.kv(1).changes_page(asked.clone()).await.unwrap().into_inner();
        *request.lock().unwrap() = ChangesRequest { cursor: page.cursor, after: None, ..asked };
        let keys: Vec<_> = page.changes.into_iter().map(|change| change.key).collect();
        if keys.is_empty() { Err("none yet") } else { Ok(keys) }
    })
    .await;
    assert_eq!(keys, ["changed"]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_table_keeps_its_first_versions_although_the_clock_of_its_creator_was_ahead() {
    // The clocks still count as equal, so neither is corrected.
    const AHEAD_MS: u64 = 4_000;
    let mut cluster = Cluster::of_nodes(2, |node| node.settings.push("carriers.gather_after_ms=0".into()));
    let Some(shim) = Shim::of_node(&mut cluster, 1) else { return };
    shim.shift_clock_ms(AHEAD_MS as i64);
    for id in cluster.ids() {
        cluster.start(id);
    }
    eventually("node 1 leads the catalog", || async {
        cluster.cluster(1).transfer_leader(TransferLeaderRequest { shard: 0, to_node: 1 }).await
    })
    .await;
    cluster.create_hash_table("t", 1).await;
    let created_ms = now_ms() + AHEAD_MS;
    cluster.transfer("t", "k", 2).await;
    let table = connect(&cluster).await.table("t");
    let first = table.put("k", "first").await.unwrap().body.timestamp;
    table.put("k", "second").await.unwrap();

    eventually("all clocks pass the creation", || async { (now_ms() > created_ms).then_some(()).ok_or("not yet") })
        .await;
    assert_eq!(table.get_with("k", ReadLevel::AsOf(first)).await.unwrap().body.unwrap().value, "first");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn the_history_of_a_name_begins_again_when_it_passes_to_another_table() {
    let cluster = Cluster::of(1).await;
    let run = |line: &str| cluster.trivet(&Vec::from_iter(line.split(' ')));
    let client = connect(&cluster).await;

    for (name, frees_name) in [("a", "rename a a_old"), ("b", "drop b --yes")] {
        for (table, price) in [(name, 10), ("next", 12)] {
            cluster.create_hash_table(table, 2).await;
            run(&format!("put {table} lamp {price}")).ok();
        }
        let at = client.snapshot(&[name]).await.unwrap();
        run(&format!("table {frees_name}")).ok();
        run(&format!("table rename next {name} --yes")).ok();

        // The version that a response names stays usable, also after a write.
        let read = cluster.kv(1).get(get(name, "lamp")).await.unwrap().into_inner();
        let named = read.header.expect("a header").as_of;
        run(&format!("put {name} lamp 13")).ok();
        assert_eq!(run(&format!("get {name} lamp --as-of {named}")).ok().trim(), "12");
        assert!(run(&format!("watch {name} --after {named} --limit 1")).ok().contains("lamp"));

        for (line, reason) in [
            (format!("get {name} lamp --as-of {at}"), "HISTORY_TRIMMED"),
            (format!("export {name} --as-of {at}"), "HISTORY_TRIMMED"),
            (format!("rollback {name} lamp --to {at}"), "HISTORY_TRIMMED"),
            (format!("watch {name} --after {at} --limit 1"), "CURSOR_TRIMMED"),
        ] {
            let said = run(&line).said();
            assert!(said.contains(reason) && said.contains("another table"), "{line}: {said}");
        }

        // Under an unused name, the table has its whole history. Under this name, the gap remains.
        run(&format!("table rename {name} {name}_unused --yes")).ok();
        assert_eq!(run(&format!("get {name}_unused lamp --as-of {at}")).ok().trim(), "12");
        run(&format!("table rename {name}_unused {name} --yes")).ok();
        assert!(run(&format!("get {name} lamp --as-of {at}")).said().contains("HISTORY_TRIMMED"));
    }

    // A table that gets its own name back keeps its history.
    let at = client.snapshot(&["a_old"]).await.unwrap();
    run("table rename a_old aside --yes").ok();
    run("table rename aside a_old --yes").ok();
    assert_eq!(run(&format!("get a_old lamp --as-of {at}")).ok().trim(), "10");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn emptied_and_restored_tables_keep_their_first_versions_although_the_catalog_is_ahead() {
    const AHEAD_MS: u64 = 15_000;
    let mut cluster = Cluster::of_nodes(1, |_| {});
    let Some(shim) = Shim::of_node(&mut cluster, 1) else { return };
    let place = cluster.root().join("place").display().to_string();
    cluster.start(1);
    cluster.healthy().await;
    cluster.create_hash_table("restored", 1).await;
    cluster.trivet(&["backup", &place]).ok();

    cluster.kill(1);
    shim.shift_clock_ms(AHEAD_MS as i64);
    cluster.start(1);
    cluster.healthy().await;
    cluster.create_hash_table("emptied", 1).await;
    let caught_up_ms = now_ms() + AHEAD_MS;

    cluster.kill(1);
    shim.shift_clock_ms(0);
    cluster.start(1);
    cluster.healthy().await;
    cluster.trivet(&["table", "truncate", "emptied", "--yes"]).ok();
    cluster.trivet(&["restore", &place, "--replace"]).ok();

    let client = connect(&cluster).await;
    let mut firsts = Vec::new();
    for name in ["emptied", "restored"] {
        firsts.push((name, client.table(name).put("lamp", "10").await.unwrap().body.timestamp));
    }
    eventually("the clock catches up", || async { (now_ms() > caught_up_ms).then_some(()).ok_or("not yet") }).await;

    for (name, first) in firsts {
        client.table(name).put("lamp", "1").await.unwrap();
        cluster.trivet(&["rollback", name, "lamp", "--to", &first.to_string()]).ok();
        assert_eq!(cluster.trivet(&["get", name, "lamp"]).ok().trim(), "10");
    }
}
