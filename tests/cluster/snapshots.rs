//! Scans and exports read one snapshot, and views show whole transactions, without any option.

use std::time::Duration;

use serde_json::Value;
use trivet_base::keyspace::CursorCut;
use trivet_base::types::{ReadLevel, ScanBounds, ScanRequest};
use trivet_client::{Client, Scan};

use crate::harness::{Cluster, Node, eventually};
use crate::mirror::pair::Region;

const KEYS: [&str; 6] = ["{a}1", "{a}2", "{a}3", "b", "c", "d"];

async fn start(table_options: &str) -> (Region, Client) {
    // A shard that joins a carrier forgets its pins until the next page.
    let without_carriers = |node: &mut Node| {
        node.relax_timers();
        node.settings.push("carriers.gather_after_ms=0".to_owned());
    };
    let shop = Region::new("shop", Cluster::of_nodes(1, without_carriers)).await;
    shop.run(format!("table create t --hash --shards 3 {table_options}").trim_end()).ok();
    let client = shop.cluster.default_client().await;
    put_all(&client, "old").await;
    (shop, client)
}

async fn put_all(client: &Client, value: &'static str) {
    for key in KEYS {
        client.table("t").put(key, value).await.unwrap();
    }
}

/// A scan that has returned its first row.
async fn begun(client: &Client, bounds: ScanBounds, level: ReadLevel) -> Scan {
    let mut scan = client.table("t").scan_with(ScanRequest { bounds, level, rows_max: 1, ..ScanRequest::default() });
    assert_eq!(scan.next_page().await.unwrap().unwrap().body.rows.len(), 1);
    scan
}

async fn remaining_values(scan: Scan) -> Vec<String> {
    let rows = scan.collect().await.unwrap();
    rows.into_iter().map(|row| String::from_utf8(row.value.unwrap().to_vec()).unwrap()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn later_pages_show_the_moment_of_the_first_unless_the_level_is_weaker() {
    let (_shop, client) = start("").await;
    let whole = begun(&client, ScanBounds::All, ReadLevel::Linearizable).await;
    let tag = begun(&client, ScanBounds::Tag("a".into()), ReadLevel::Linearizable).await;
    let weak = begun(&client, ScanBounds::All, ReadLevel::MaxAge(Duration::ZERO)).await;

    put_all(&client, "new").await;
    client.table("t").put("{a}4", "new").await.unwrap();
    assert_eq!(remaining_values(whole).await, ["old"; 5]);
    assert_eq!(remaining_values(tag).await, ["old"; 2]);
    assert_eq!(remaining_values(weak).await, ["new"; 6]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_snapshot_of_a_quiet_table_lacks_the_rows_that_have_expired_since_its_last_write() {
    let (shop, client) = start("").await;
    shop.run("put t {a}9 gone --ttl 300ms").ok();
    // Any read of the row would move the time of its shard.
    tokio::time::sleep(Duration::from_millis(400)).await;

    assert_eq!(
        remaining_values(begun(&client, ScanBounds::Tag("a".into()), ReadLevel::Linearizable).await).await,
        ["old"; 2]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_snapshot_keeps_a_row_that_was_renewed_before_its_expiry() {
    let (shop, client) = start("").await;
    let table = client.table("t");
    shop.run("put t {a}8 expires --ttl 8s").ok();
    shop.run("put t {a}9 renewed --ttl 8s").ok();
    let expires_ms = table.get("{a}9").await.unwrap().body.unwrap().expires_ms.unwrap();

    let request = ScanRequest { bounds: ScanBounds::Tag("a".into()), rows_max: 3, ..ScanRequest::default() };
    let cursor = table.scan_page(request.clone()).await.unwrap().body.cursor.unwrap();
    let renewal = table.put("{a}9", "new").await.unwrap().body.timestamp;
    assert!(renewal.millis() < expires_ms, "the machine is too slow for this test");
    tokio::time::sleep(Duration::from_millis(expires_ms - renewal.millis() + 100)).await;

    // This is the cursor of a scan that begins at the expiry, while the renewal is not applied yet.
    let late = CursorCut { began_ms: Some(expires_ms), ..CursorCut::in_cursor(&cursor).unwrap() };
    let cursor = Some(late.add_to(&CursorCut::remove_from(cursor)));
    assert_eq!(remaining_values(table.scan_with(ScanRequest { cursor, ..request })).await, ["renewed"]);
}

/// The horizon moves every 30 seconds.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_running_scan_holds_its_snapshot_beyond_the_history() {
    let (shop, client) = start("--history 1s").await;
    shop.run("table create idle --hash --shards 1 --history 1s").ok();
    let first = client.table("idle").put("k", "1").await.unwrap().body.timestamp;
    let scan = begun(&client, ScanBounds::All, ReadLevel::Linearizable).await;

    let until = std::time::Instant::now() + Duration::from_secs(55);
    while client.table("idle").get_with("k", ReadLevel::AsOf(first)).await.is_ok() {
        assert!(std::time::Instant::now() < until, "the table without a scan keeps its history");
        client.table("idle").put("k", "2").await.unwrap();
        put_all(&client, "new").await;
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    assert_eq!(remaining_values(scan).await, ["old"; 5]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_view_has_cuts_unless_it_opts_out_or_is_local() {
    let (shop, client) = start("").await;
    shop.run("table create u --hash --shards 2").ok();
    shop.run(r#"put u k {"user":"ana"}"#).ok();
    for (name, option) in [("v", ""), ("fast", "whole_transactions = false")] {
        let sources = "sources = [{ table = 'u', partition_by = 'user' }]";
        shop.write("v.toml", &format!("name = '{name}'\nkind = 'rekeyed'\nshards = 1\n{option}\n{sources}\n"));
        shop.run("view create v.toml --wait").ok();
    }
    shop.run("order setup --shards 1").ok();

    let with_cuts = async || {
        let tables = client.admin().mirror_schema(None).await.unwrap().tables.unwrap();
        Vec::from_iter(tables.into_iter().filter(|it| it.table.has_cuts()).map(|it| it.table.name))
    };
    assert_eq!(with_cuts().await, ["v"]);

    let altered = shop.run("table alter u --owner user").ok();
    assert!(altered.contains("local views: fast, v\n"), "{altered}");
    assert!(with_cuts().await.is_empty());

    shop.run("table alter u --no-owner").ok();
    eventually("the view has cuts again", || async {
        let names = with_cuts().await;
        if names == ["v"] { Ok(()) } else { Err(names) }
    })
    .await;
    let row: Value = shop.run("lookup v ana -o json").json();
    assert_eq!(row["source_key"], "k", "{row}");
}
