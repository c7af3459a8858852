//! Following the changes of a table on real nodes: `watch`, pages and streams.

use std::time::Instant;

use serde_json::Value;
use trivet_base::types::ScanBounds;
use trivet_wire::proto::v1::{self, ChangesRequest};

use crate::follower::{END_WITHIN, EVERY};
use crate::harness::{Cluster, refused};
use crate::load::connect;

/// Parses the output of a `watch` that ended by itself.
fn lines(said: &str) -> Vec<Value> {
    said.lines().map(|line| serde_json::from_str(line).expect("a line of JSON")).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn the_watch_command_resumes_at_its_checkpoint_and_shows_replaced_values() {
    let cluster = Cluster::with_table(Cluster::affordable_size()).await;
    let table = connect(&cluster).await.table("t");
    table.put("before", "0").await.expect("written");
    let place = cluster.root().join("place");
    let place = place.to_str().expect("plain");
    for number in 1..=5 {
        table.put("k", number.to_string()).await.expect("written");
    }
    table.delete("k").await.expect("deleted");
    // `--after 1` returns all changes from the beginning. A later start would depend on the shards' clocks. `--prefix`
    // is allowed in a hash table too, where it only filters the keys.
    let all = ["watch", "t", "--after", "1", "--prefix", "k", "--previous", "--limit", "6", "-o", "json"];
    let received = lines(&cluster.trivet(&all).ok());
    let values: Vec<_> = received.iter().map(|line| line["value"].as_str().map(str::to_owned)).collect();
    assert_eq!(values[..5], [1, 2, 3, 4, 5].map(|number: u64| Some(number.to_string())));
    assert_eq!(received[0]["previous"], Value::Null);
    assert_eq!(received[4]["previous"]["value"], "4");
    assert_eq!((&received[5]["deleted"], &received[5]["previous"]["value"]), (&true.into(), &"5".into()));
    let deletions = ["watch", "t", "--after", "1", "--only", "deletes", "--limit", "1", "-o", "json"];
    assert_eq!(lines(&cluster.trivet(&deletions).ok())[0]["key"], "k");
    table.put("{a}x", "7").await.expect("written");
    let tagged = ["watch", "t", "--after", "1", "--tag", "a", "--only", "puts", "--limit", "1", "-o", "json"];
    assert_eq!(lines(&cluster.trivet(&tagged).ok())[0]["value"], "7");

    // The first run stores its position. The second run receives only what was written after it.
    let kept = ["watch", "t", "--prefix", "k", "--checkpoint", place, "--after", "1", "--limit", "6", "-o", "json"];
    assert_eq!(lines(&cluster.trivet(&kept).ok()).len(), 6);
    table.put("k", "6").await.expect("written");
    let kept = ["watch", "t", "--prefix", "k", "--checkpoint", place, "--limit", "1", "-o", "json"];
    let received = lines(&cluster.trivet(&kept).ok());
    assert_eq!((received.len(), &received[0]["value"]), (1, &"6".into()));

    // `watch` refuses a checkpoint that belongs to other keys, an invalid cursor, and an unknown table.
    for (arguments, complaint) in [
        (&["watch", "t", "--checkpoint", place, "--tag", "a"][..], "another job"),
        (&["watch", "t", "--resume", "0102"], "cursor"),
        (&["watch", "nothing"], "there is no table \"nothing\""),
    ] {
        let refused = cluster.trivet(arguments);
        assert!(refused.code != 0 && refused.err.contains(complaint), "{arguments:?}: {}", refused.said());
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_change_stream_includes_writes_made_after_its_start_but_before_the_first_read() {
    let cluster = Cluster::with_table(3).await;
    let table = connect(&cluster).await.table("t");
    for number in 0..20 {
        let key = format!("k-{number}");
        let mut followed = table.changes(ScanBounds::All).every(EVERY).follow();
        let written = table.put(key.clone(), "v").await.expect("written").body.timestamp;
        let begun = Instant::now();
        while !followed
            .next_page()
            .await
            .expect("the stream continues")
            .body
            .changes
            .iter()
            .any(|received| received.timestamp == written)
        {
            assert!(begun.elapsed() < END_WITHIN, "the change of {key} does not arrive");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_change_stream_fails_with_unknown_table_after_the_table_is_dropped() {
    let cluster = Cluster::with_table(3).await;
    let table = connect(&cluster).await.table("t");
    let mut followed = table.changes(ScanBounds::All).every(EVERY).follow();
    followed.next_page().await.expect("it is there");
    cluster.trivet(&["table", "drop", "t", "--yes"]).ok();
    let begun = Instant::now();
    let error = loop {
        match followed.next_page().await {
            Err(error) => break error,
            Ok(_) => assert!(begun.elapsed() < END_WITHIN, "the follower gets no error"),
        }
    };
    assert_eq!(error.reason, trivet_base::types::Reason::UnknownTable, "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn change_stream_resumes_from_its_cursor_at_another_node() {
    let mut cluster = Cluster::relaxed_with_table(3).await;
    let table = connect(&cluster).await.table("t");
    let asked = || ChangesRequest { table: "t".to_owned(), with_previous: true, wait_ms: 100, ..Default::default() };
    let mut stream = cluster.kv(2).changes(asked()).await.expect("it is there").into_inner();
    let first = stream.message().await.expect("the stream continues").expect("a page comes even without changes");
    assert!(first.changes.is_empty());
    for number in 0..40 {
        table.put(format!("k-{}", number % 10), number.to_string()).await.expect("written");
    }
    let mut received: Vec<v1::Change> = Vec::new();
    let mut cursor = first.cursor;
    while received.len() < 25 {
        let page = stream.message().await.expect("the stream continues").expect("there is more");
        received.extend(page.changes);
        cursor = page.cursor;
    }
    // Kill the node that sends the stream, so that the stream ends. Another node must continue from the cursor.
    cluster.kill(2);
    assert!(eventually_ends(stream).await, "the stream has ended");
    table.delete("k-0").await.expect("deleted");
    let mut stream = cluster.kv(3).changes(ChangesRequest { cursor, ..asked() }).await.expect("taken").into_inner();
    while received.len() < 41 {
        let page = stream.message().await.expect("the stream continues").expect("there is more");
        received.extend(page.changes);
        assert!(page.header.is_some() && !page.cursor.is_empty());
    }
    for key in 0..10_u64 {
        let key = format!("k-{key}");
        let of: Vec<_> = received.iter().filter(|change| change.key == key.as_bytes()).collect();
        let values: Vec<_> = of.iter().filter_map(|change| change.value.as_ref()).map(|value| number(value)).collect();
        assert!(values.len() == 4 && values.is_sorted_by(|one, next| one + 10 == *next), "{key}: {values:?}");
        let replaced = of.iter().map(|change| change.previous.as_ref().map(|before| before.version));
        let before = std::iter::once(None).chain(of.iter().map(|change| Some(change.version)));
        assert!(replaced.eq(before.take(of.len())), "{key}: {of:?}");
    }
    let deletions: Vec<_> = received.iter().filter(|change| change.value.is_none()).collect();
    assert!(matches!(&deletions[..], [only] if only.key == "k-0"), "{deletions:?}");
    let unknown = cluster.kv(3).changes(ChangesRequest { table: "nothing".to_owned(), ..asked() }).await;
    refused(unknown, "UNKNOWN_TABLE");
}

fn number(value: &[u8]) -> u64 {
    std::str::from_utf8(value).ok().and_then(|text| text.parse().ok()).expect("a number was written")
}

/// Whether a stream ends within [`END_WITHIN`], with or without an error.
async fn eventually_ends(mut stream: tonic::Streaming<v1::ChangesResponse>) -> bool {
    let ends = async { while let Ok(Some(_)) = stream.message().await {} };
    tokio::time::timeout(END_WITHIN, ends).await.is_ok()
}
