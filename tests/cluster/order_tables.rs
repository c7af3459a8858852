//! The tables of orders as one protected set: what users can do with them, and what they see in them.

use std::sync::atomic::{AtomicU32, Ordering};

use serde_json::json;

use crate::harness::{Cluster, Node, eventually};
use crate::mirror::pair::Region;

async fn start() -> Region {
    Region::new("shop", Cluster::of_nodes(1, Node::relax_timers)).await
}

async fn shop_with_tea() -> Region {
    let shop = start().await;
    shop.run("order setup --shards 1 --checkout").ok();
    shop.run("incr product_stock tea 5").ok();
    shop
}

/// Checks out one piece of tea, and returns the order id.
fn buy(shop: &Region, key: &str, within: &str) -> String {
    let created =
        shop.run(&format!("order checkout --user ana --key {key} --amount 5 --item tea --pay-within {within} -o json"));
    created.json()["order"]["order_id"].as_str().expect("an id").to_owned()
}

fn stock(shop: &Region) -> String {
    shop.run("get product_stock tea").ok().trim().to_owned()
}

fn assert_refused(shop: &Region, line: &str, cause: &str) {
    let said = shop.run(line);
    assert!(said.code != 0 && said.err.contains(cause), "{line}: {said:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn readers_of_orders_see_only_orders_and_writers_are_refused() {
    let shop = shop_with_tea().await;
    let before = shop.client.table("orders").get("none").await.expect("read").header.as_of;
    shop.write("steps.toml", "[packed]\nstatus = 'paid'\nafter = ['paid']\n");
    shop.run("order steps --set steps.toml").ok();
    let ids = ["paid", "cancelled", "unpaid"].map(|key| buy(&shop, key, "1h"));
    shop.run(&format!("order transition {} paid", ids[0])).ok();
    shop.run(&format!("order transition {} cancelled", ids[1])).ok();

    let id = &ids[0];
    for line in [
        &format!("put orders {id} paid"),
        &format!("del orders {id}"),
        "del order_keys key/paid",
        "put queue.order_timeouts k v",
    ] {
        assert_refused(&shop, line, "belongs to the service orders");
    }
    assert_refused(&shop, "table alter orders --ttl 1h", "belongs to the service orders");

    assert_eq!(shop.run("scan orders --count").ok().trim(), "3");
    let changed = shop.run(&format!("watch orders --after {before} --limit 5 -o json")).ok();
    assert!(changed.lines().all(|line| ids.iter().any(|id| line.contains(&format!(r#""key":"{id}""#)))), "{changed}");

    // The nodes run the timeouts without being asked to.
    let late = buy(&shop, "late", "1ms");
    eventually("the stock is back", || async { Some(stock(&shop)).filter(|stock| stock == "3").ok_or(()) }).await;
    assert_eq!(shop.run(&format!("order get {late} -o json")).json()["order"]["status"], "cancelled");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restore_of_orders_brings_their_keys_and_their_stock() {
    let shop = shop_with_tea().await;
    let first = buy(&shop, "first", "1h");
    shop.run("backup place --table orders").ok();
    let lost = buy(&shop, "second", "1h");

    shop.run("restore place --table orders --replace --yes").ok();
    assert_eq!(stock(&shop), "4");
    assert_eq!(buy(&shop, "first", "1h"), first);
    assert_ne!(buy(&shop, "second", "1h"), lost);
    assert_eq!(stock(&shop), "3");
    assert_refused(&shop, &format!("del orders {first}"), "belongs to the service orders");
}

#[tokio::test(flavor = "multi_thread")]
async fn archiving_is_refused_while_a_view_would_lose_orders() {
    let shop = shop_with_tea().await;
    let id = buy(&shop, "cart", "1h");
    shop.run(&format!("order transition {id} cancelled")).ok();

    let create = |name: &str, sources: &str| {
        let definition =
            format!("name = '{name}'\nkind = 'aggregate'\naggregates.spent = 'sum(amount)'\nsources = [{sources}]");
        shop.write("view.toml", &definition);
        shop.run("view create view.toml --wait").ok();
    };
    let live = "table = 'orders', partition_by = 'user_id'";
    create("losing", &format!("{{ {live} }}"));
    let fields = "fields = { user_id = 'doc.order.user_id', amount = 'doc.order.amount' }";
    create("whole", &format!("{{ {live} }}, {{ table = 'orders_archive', {fields}, partition_by = 'user_id' }}"));
    create("chosen", &format!("{{ {live}, where = '!has(doc.trivet_archived)' }}"));
    create("open", &format!("{{ {live}, where = \"doc.status == 'paid'\" }}"));

    assert_refused(&shop, "order archive --older-than 0s", "the view losing would lose");
    assert_eq!(shop.run("scan orders_archive --count").ok().trim(), "0");

    shop.run("view drop losing --yes").ok();

    for (partition, cause) in [("'user_id'", "no row"), ("{ user_id = 'doc.order.user_id' }", "no amount")] {
        create("careless", &format!("{{ {live} }}, {{ table = 'orders_archive', partition_by = {partition} }}"));
        let said = shop.run("order archive --older-than 0s");
        assert!(said.err.contains("must read each field within `order`"), "{cause}: {said:?}");
        shop.run("view drop careless --yes").ok();
    }
    shop.run("order archive --older-than 0s").ok();
    assert_eq!(shop.run("get whole {ana}").json()["spent"].as_f64(), Some(5.0));
    assert_eq!(shop.run("scan chosen --count").ok().trim(), "0");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_set_up_leaves_own_tables_of_orders_and_products_alone() {
    let shop = start().await;
    for table in ["orders", "products"] {
        shop.run(&format!("table create {table} --hash --shards 1")).ok();
        shop.run(&format!("put {table} own 1")).ok();
    }

    assert_refused(&shop, "order setup", "a table with rows of your own");
    assert_eq!(shop.run("table list -o json").json().as_array().map(Vec::len), Some(2));
    shop.run("put orders own 2").ok();

    shop.run("table rename orders sales --yes").ok();
    shop.run("order setup --shards 1").ok();
    assert_refused(&shop, "order setup --products", "products is a table of your own");
    shop.run("order create --user ana --key cart --amount 5").ok();
    shop.run("put products own 2").ok();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_full_quota_refuses_new_orders_but_no_payment_and_no_erasure() {
    let shop = shop_with_tea().await;
    let id = buy(&shop, "cart", "1h");
    shop.write("rules.toml", "[shop]\nmatch = { table = 'order*' }\nquota = '100B'\n");
    shop.run("rule apply rules.toml").ok();

    let probes = AtomicU32::new(0);
    eventually("the quota refuses new orders", || async {
        let key = probes.fetch_add(1, Ordering::Relaxed);
        let created = shop.run(&format!("order create --user ben --key {key} --amount 1"));
        if created.err.contains("REFUSED_BY_RULE") { Ok(()) } else { Err(created) }
    })
    .await;

    for status in ["paid", "shipped", "completed"] {
        shop.run(&format!("order transition {id} {status}")).ok();
    }
    assert_eq!(shop.run("order erase --user ana --yes -o json").json()["order_ids"], json!([id]));
}
