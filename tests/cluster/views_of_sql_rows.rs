//! Views of the rows that links write: their times in texts, and several rows that belong to one merged document.

use serde_json::{Value, json};
use trivet_base::types::Lookup;
use trivet_client::Client;
use trivet_wire::admin::NewView;

use crate::harness::{Cluster, Finished, eventually};
use crate::load::connect;

/// In ascending order.
const TIMES: [&str; 4] =
    ["2030-01-01T12:00:00Z", "2030-01-01T14:00:00.100+02:00", "2030-01-01T12:00:00.12", "2030-01-01T12:00:00.123Z"];
const BY_DAY: &str = "name = 'v'\nkind = 'rekeyed'\nshards = 1\n[[sources]]\ntable = 't'\n\
                      partition_by = { day = 'date(doc.at)' }\norder_by = ['at']\n";

/// The times that a lookup finds, as their keys spell them.
async fn times(client: &Client, lookup: Lookup) -> Vec<Value> {
    let rows = client.table("v").lookup(lookup).collect_view_rows().await.expect("a lookup");
    rows.iter().map(|row| serde_json::from_slice::<Value>(&row.key.order_by).expect("JSON")["at"].clone()).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_view_orders_times_by_time_in_any_spelling() {
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("t", 2).await;
    let client = connect(&cluster).await;
    for (number, at) in TIMES.iter().enumerate() {
        client.table("t").put(format!("k{number}"), json!({"at": at}).to_string()).await.expect("written");
    }
    let day = || Lookup::of(["2030-01-01"]);

    client.admin().create_view(NewView::of(BY_DAY)).await.expect("created");
    eventually("the view is ready", || async {
        let said = cluster.trivet(&["view", "describe", "v"]).ok();
        if said.contains("READY") { Ok(()) } else { Err(said) }
    })
    .await;
    assert_eq!(times(&client, day()).await, TIMES);
    assert_eq!(
        times(&client, day().above("at", TIMES[0]).at_most("at", "2030-01-01T12:00:00.120Z")).await,
        TIMES[1..3]
    );
    cluster.trivet(&["view", "verify", "v"]).ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_merged_view_warns_only_while_it_hides_rows() {
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("orders", 1).await;
    cluster.create_hash_table("items", 4).await;
    let client = connect(&cluster).await;
    let items = client.table("items");
    client.table("orders").put("o1", r#"{"id":1}"#).await.expect("written");
    for (key, order, is_gift) in [("a", 1, false), ("b", 1, false), ("c", 1, true), ("d", 2, false)] {
        items.put(key, json!({"order": order, "gift": is_gift}).to_string()).await.expect("written");
    }

    let file = cluster.root().join("pages.toml");
    let definition = "name = 'pages'\nkind = 'merged'\nshards = 1\nsources = [\
                      { table = 'orders', as = 'order', partition_by = 'id' }, \
                      { table = 'items', as = 'item', partition_by = 'order', where = '!doc.gift' }]";
    std::fs::write(&file, definition).expect("a file is written");
    let path = file.to_string_lossy();
    for command in
        [&["view", "create", &*path, "--dry-run"][..], &["view", "create", &*path], &["view", "describe", "pages"]]
    {
        let Finished { code, err, .. } = cluster.trivet(command);
        assert!(code == 0 && err.contains("several rows of items") && err.contains("rekeyed"), "{command:?}: {err}");
        assert!(!err.contains("rows of orders"), "{command:?}: {err}");
    }

    // The gift still has the tag of another item, but does not belong to the view.
    items.delete("b").await.expect("deleted");
    let described = cluster.trivet(&["view", "describe", "pages"]);
    assert!(described.code == 0 && described.err.is_empty(), "{described:?}");
}
