//! Views with a row for each element of a list, several values in a tag, averages and counters, and the preview of
//! `view create --dry-run`.

use std::process::Command;

use serde_json::json;
use trivet_base::types::{Reason, ScanBounds};

use crate::harness::{Cluster, binary_path, finish, root};
use crate::load::connect;

/// The comparison with SQLite takes one in so many of the demo's orders.
const EVERY: &str = "50";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn views_give_the_answers_of_sqlite_on_the_demo_orders() {
    let cluster = Cluster::of(1).await;
    let mut script = Command::new("python3");
    script.arg(root().join("tests/cluster/view_kinds/test_sqlite.py")).arg(EVERY);
    let said = finish(script.env("TRIVET_BIN", binary_path()).env("TRIVET_ENDPOINTS", cluster.node(1).address())).ok();
    assert_eq!(said.matches("rows equal SQLite's").count(), 7, "{said}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_view_of_long_lists_is_previewed_built_in_small_pages_and_maintained() {
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("t", 1).await;
    let client = connect(&cluster).await;
    // The rows of two such documents exceed the limit of a page.
    let large = |tag: u64| json!({"list": vec![tag; 100], "text": "x".repeat(25_000)}).to_string();
    for key in ["a", "b", "c"] {
        client.table("t").put(key, large(1)).await.expect("written");
    }
    client.table("t").put("long", json!({"list": vec![1; 100_000]}).to_string()).await.expect("written");
    let file = cluster.root().join("view.toml");
    let definition =
        "name = 'v'\nkind = 'rekeyed'\nshards = 2\n[[sources]]\ntable = 't'\nfor_each = 'list'\npartition_by = 'list'";
    std::fs::write(&file, definition).expect("a file is written");
    let create = |more: &[&str]| cluster.trivet(&[&["view", "create", &*file.to_string_lossy()][..], more].concat());

    let said = create(&["--dry-run"]).ok();
    for expected in ["1 of 4 documents is bad", "more than 1000 elements", "{1}/a/009", "nothing done"] {
        assert!(said.contains(expected), "{expected}: {said}");
    }
    let preview = &create(&["--dry-run", "--sample", "2", "-o", "json"]).json()["preview"];
    assert_eq!((&preview["documents"]["looked_at"], &preview["documents"]["complete"]), (&json!(2), &json!(false)));
    assert_eq!(client.admin().views().await.expect("listed").len(), 0);

    let said = create(&["--wait"]).ok();
    assert!(said.contains("1 of 4 documents is bad"), "{said}");
    cluster.trivet(&["view", "pause", "v"]).ok();
    client.table("t").put("a", large(2)).await.expect("written");
    client.table("t").put("b", large(2)).await.expect("written");
    client.table("t").put("c", json!({"list": vec![1; 1_001]}).to_string()).await.expect("written");
    client.table("t").put("long", r#"{"list":[2]}"#).await.expect("written");
    let verified = cluster.trivet(&["view", "verify", "v"]);
    assert!(verified.code == 0 && verified.err.contains("view v is paused"), "{verified:?}");
    cluster.trivet(&["view", "resume", "v"]).ok();
    for (tag, rows) in [("1", Err(Reason::ViewIncomplete)), ("2", Ok(201))] {
        let found = client.table("v").scan(ScanBounds::Tag(tag.into())).collect().await;
        assert_eq!(found.map(|found| found.len()).map_err(|error| error.reason), rows, "tag {tag}");
    }
    cluster.trivet(&["view", "verify", "v"]).ok();
}
