//! Data that has gone back in time cancels no order by itself, and the orders that a promotion has lost come back once.

use serde_json::{Value, json};

use super::pair::{Pair, Region};
use crate::harness::{Cluster, eventually, now_ms};

/// Creates the tables of checkouts, with ten pieces of tea.
fn open_shop(region: &Region) {
    region.run("order setup --checkout --shards 1").ok();
    region.run("order expire --on-nodes off").ok();
    region.run("incr product_stock tea 10").ok();
}

/// Checks out one piece, whose timeout is due at once. Returns the id of the order.
fn buy(region: &Region, cart: &str) -> String {
    let said =
        region.run(&format!("order checkout --user ana --key {cart} --amount 5 --item tea --pay-within 1ms")).ok();
    said.split(' ').nth(1).expect("an order id").to_owned()
}

fn pay(region: &Region, id: &str) {
    region.run(&format!("order transition {id} paid")).ok();
}

fn status(region: &Region, id: &str) -> String {
    let order: Value = serde_json::from_str(&region.run(&format!("get orders {id}")).ok()).expect("a document");
    order["status"].as_str().expect("a status").to_owned()
}

fn stock(region: &Region) -> String {
    region.run("get product_stock tea").ok().trim().to_owned()
}

/// The time from which a sync of changed orders continues.
fn synced_until(region: &Region) -> u64 {
    let changed_ms = |line: &str| serde_json::from_str::<serde_json::Value>(line).ok()?["trivet_changed_ms"].as_u64();
    region.run("order export --changed-since 0").ok().lines().filter_map(changed_ms).max().expect("an order")
}

fn assert_sync_begins_again(region: &Region, since_ms: u64) {
    let refused = region.run(&format!("order export --changed-since {since_ms}"));
    assert!(refused.code != 0 && refused.said().contains("CURSOR_TRIMMED"), "{refused:?}");
    region.run(&format!("order export --changed-since {}", synced_until(region))).ok();
}

/// Runs the timeouts until one has cancelled this order.
async fn expire(region: &Region, id: &str) {
    eventually("the order is cancelled", || async {
        region.run("order expire --once").ok();
        let status = status(region, id);
        if status == "cancelled" { Ok(()) } else { Err(status) }
    })
    .await;
}

async fn await_problem(region: &Region, is_shown: bool) {
    eventually("the status agrees with the hold", || async {
        let status = region.run("cluster status -o json").out;
        if status.contains("TIMEOUTS_HELD") == is_shown { Ok(()) } else { Err(status) }
    })
    .await;
}

/// Asserts that the timeout of this order waits, and that the timeout of a new checkout runs.
async fn assert_held(region: &Region, id: &str, cart: &str) {
    expire(region, &buy(region, cart)).await;
    assert_eq!(status(region, id), "awaiting_payment");

    let held = region.run("order expire --release --dry-run -o json").json();
    assert!(held["unpaid"].as_array().expect("a list").contains(&json!(id)), "{held}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_promotion_holds_the_timeouts_and_a_replay_brings_back_payments_and_stock_once() {
    let mut pair = Pair::of(1).await;
    open_shop(&pair.east);
    let [paid, unpaid] = ["paid", "unpaid"].map(|cart| buy(&pair.east, cart));
    pair.mirror();
    let Pair { east, west } = &mut pair;
    west.catch_up();
    west.kill_runner();

    pay(east, &paid);
    let [sold, open] = ["sold", "open"].map(|cart| buy(east, cart));
    pay(east, &sold);
    let since_ms = synced_until(east);
    east.kill();
    let promoted = west.run("mirror promote --accept-loss").ok();
    assert_sync_begins_again(west, since_ms);
    assert_held(west, &paid, "later").await;
    assert!(promoted.contains("order expire --release"), "{promoted}");
    await_problem(west, true).await;

    east.start().await;
    west.start().await;
    east.write("peer.toml", &west.connection());
    east.run("mirror rejoin --save lost.jsonl --connections peer.toml").ok();
    let saved = east.read("lost.jsonl");
    west.write("lost.jsonl", &saved);
    west.write("part.jsonl", saved.trim_end().rsplit_once('\n').expect("several lines").0);
    west.fails("order import part.jsonl --replay", 1, "is incomplete");

    // The stock is enough for the paid one of the two lost checkouts.
    west.run("put product_stock tea 1").ok();
    let short = format!("order {open}: it takes 1 of product_stock tea, which has 0");
    west.fails("order import lost.jsonl --replay --dry-run", 6, &short);
    assert_eq!(stock(west), "1");
    west.fails("order import lost.jsonl --replay", 6, &short);
    west.run("incr product_stock tea 3").ok();
    for (created, present) in [(json!([open]), 2), (json!([]), 3)] {
        let replayed = west.run("order import lost.jsonl --replay -o json").json();
        assert_eq!((&replayed["created"], &replayed["present"]), (&created, &json!(present)), "{replayed}");
    }
    assert_held(west, &open, "last").await;
    assert_eq!(stock(west), "2");
    west.catch_up();
    east.run("mirror verify").ok();

    west.run("order expire --release").ok();
    expire(west, &unpaid).await;
    expire(west, &open).await;
    assert_eq!([status(west, &paid), status(west, &sold), stock(west)], ["paid", "paid", "4"]);
    await_problem(west, false).await;

    // A switch loses nothing, so it holds nothing.
    let switched = buy(west, "switched");
    east.switch().await;
    expire(east, &switched).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_replay_shows_the_amount_of_a_lost_delivery() {
    let mut pair = Pair::of(1).await;
    open_shop(&pair.east);
    pair.east.run("put product_stock tea 7").ok();
    pair.mirror();
    let Pair { east, west } = &mut pair;
    west.catch_up();
    west.kill_runner();

    east.run("incr product_stock tea 20").ok();
    west.run("mirror promote --accept-loss").ok();
    east.write("peer.toml", &west.connection());
    east.run("mirror rejoin --save lost.jsonl --connections peer.toml").ok();

    west.write("lost.jsonl", &east.read("lost.jsonl"));
    west.fails("order import lost.jsonl --replay", 6, "product_stock tea went from 7 to 27 without an order");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn restores_and_rollbacks_hold_the_timeouts_of_the_orders_that_they_bring_back() {
    let shop = &Region::new("shop", Cluster::unstarted(1)).await;
    open_shop(shop);
    let id = &buy(shop, "cart");
    shop.run("backup place").ok();

    shop.run("restore place --table orders=orders_copy").ok();
    assert_eq!(shop.run("order expire --release -o json").json()["released"], 0, "a copy beside the orders");
    for (number, tables) in ["--table orders", "--table orders --table queue.order_timeouts"].into_iter().enumerate() {
        pay(shop, id);
        let restored = shop.run(&format!("restore place --replace {tables}"));
        assert!(restored.code == 0 && restored.err.contains("order expire --release"), "{restored:?}");
        assert_held(shop, id, &format!("restored-{number}")).await;
        shop.run("order expire --release").ok();
    }

    let before = shop.run("snapshot").ok();
    for (number, tables) in [&["orders"][..], &["orders", "queue.order_timeouts"]].into_iter().enumerate() {
        pay(shop, id);
        if tables.len() > 1 {
            // The timeout ends, so only the rollback of its queue brings it back.
            shop.run("order expire --once").ok();
        }
        for table in tables {
            shop.run(&format!("rollback {table} --all --to {} --yes", before.trim())).ok();
        }
        assert_held(shop, id, &format!("rolled-back-{number}")).await;
        shop.run("order expire --release").ok();
    }
    expire(shop, id).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn an_unpaid_order_gets_a_timeout_if_it_comes_back_or_its_queue_was_dropped() {
    let shop = &Region::new("shop", Cluster::unstarted(1)).await;
    open_shop(shop);
    let id = &buy(shop, "cart");
    shop.run("backup place").ok();
    let before = shop.run("snapshot").ok();
    let rollback = format!("rollback orders --all --to {} --yes", before.trim());

    // A restore replaces the history, so the rollback comes first.
    for (number, command) in [&rollback, "restore place --replace --table orders"].into_iter().enumerate() {
        expire(shop, id).await;
        shop.run(command).ok();
        await_problem(shop, true).await;
        assert_held(shop, id, &format!("orders-{number}")).await;
        shop.run("order expire --release").ok();
    }
    expire(shop, id).await;

    let later = &buy(shop, "later");
    shop.run("table drop queue.order_timeouts --yes").ok();
    shop.run("order setup --checkout").ok();
    assert_eq!(shop.run("order expire --release -o json").json()["released"], 1);
    expire(shop, later).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_restore_does_not_choose_between_a_promoted_cluster_and_its_unfenced_primary() {
    let mut pair = Pair::mirrored(1).await;
    let Pair { east, west } = &mut pair;
    let place = east.cluster.root().join("place").display().to_string();
    let backup = format!("backup {place} --table t");
    east.run("put t price 1").ok();
    west.catch_up();
    west.kill_runner();
    east.kill_runner();

    west.run("mirror promote --accept-loss").ok();
    west.run("put t price 2").ok();
    west.run(&backup).ok();
    east.run(&format!("{backup} --keep 1ms")).ok();

    let restore = format!("restore {place} --table t=copy");
    let refused = west.run(&restore);
    assert!(refused.code != 0 && refused.err.contains("has taken over"), "{refused:?}");
    let time = refused.err.split("--as-of ").nth(1).and_then(|rest| rest.split(' ').next()).expect("a time");
    west.run(&format!("{restore} --as-of {time}")).ok();
    assert_eq!(west.run("get copy price").ok().trim(), "2");

    west.run(&backup).ok();
    west.run(&format!("restore {place} --table t=newest")).ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn the_nodes_of_a_restored_cluster_run_only_new_timeouts_and_a_drill_passes() {
    let Pair { east, west } = &Pair::idle(Cluster::unstarted(1), Cluster::unstarted(1)).await;
    open_shop(east);
    let id = &buy(east, "cart");
    let place = east.cluster.root().join("place").display().to_string();
    east.run(&format!("backup {place}")).ok();
    west.run(&format!("restore {place}")).ok();
    assert_sync_begins_again(west, synced_until(east));
    west.run("order expire --on-nodes on").ok();

    let later = buy(west, "later");
    let cancelled = |id: String| async move {
        let is_cancelled = || async { (status(west, &id) == "cancelled").then_some(()).ok_or("not yet") };
        eventually("the nodes cancel the order", is_cancelled).await;
    };
    cancelled(later).await;
    assert_eq!(status(west, id), "awaiting_payment");
    await_problem(west, true).await;

    west.run("backup held").ok();
    for place in ["held", &place] {
        assert!(west.run(&format!("backup verify {place} --restore")).ok().contains("all equal"));
    }
    west.run("order expire --release").ok();
    cancelled(id.clone()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_recovery_from_a_lost_quorum_holds_the_timeouts_once() {
    let mut shop = Region::new("shop", Cluster::unstarted(3)).await;
    open_shop(&shop);
    let id = buy(&shop, "cart");
    shop.cluster.gathered("orders").await;
    eventually("all replicas have the checkout", || async {
        let compared = shop.run("shard checksum --all");
        if compared.code == 0 { Ok(()) } else { Err(compared) }
    })
    .await;

    let since_ms = synced_until(&shop);
    shop.recover();
    assert_sync_begins_again(&shop, since_ms);
    assert_held(&shop, &id, "later").await;
    await_problem(&shop, true).await;
    shop.run("order expire --release").ok();
    await_problem(&shop, false).await;
    expire(&shop, &id).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_restore_prefers_the_newer_data_to_the_later_backup_of_a_stopped_mirror() {
    let mut pair = Pair::mirrored(1).await;
    let Pair { east, west } = &mut pair;
    east.run("put t price 1").ok();
    west.catch_up();
    west.kill_runner();
    east.run("put t price 2").ok();

    let metric = "trivet_last_backup_timestamp_seconds";
    assert_eq!(east.cluster.metric(1, metric).await, 0.0);
    let began = (now_ms() / 1_000) as f64;
    let place = east.cluster.root().join("place").display().to_string();
    for region in [&*east, &*west] {
        region.run(&format!("backup {place} --table t")).ok();
    }
    east.run(&format!("restore {place} --table t=copy")).ok();
    assert_eq!(east.run("get copy price").ok().trim(), "2");

    eventually("the metric has the time of the backup", || async {
        let seconds = east.cluster.metric(1, metric).await;
        if seconds >= began - 60.0 { Ok(()) } else { Err(seconds) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn an_export_carries_the_named_steps_and_the_choice_of_timeouts_to_another_cluster() {
    let Pair { east, west } = &Pair::idle(Cluster::unstarted(1), Cluster::unstarted(1)).await;
    open_shop(east);
    east.write("steps.json", r#"{"packed":{"status":"paid","after":["paid"]}}"#);
    east.run("order steps --set steps.json").ok();

    let file = east.run("apply --export").ok();
    east.write("shop.toml", &file);
    east.run("apply shop.toml --check").ok();
    west.write("shop.toml", &file);
    west.run("apply shop.toml").ok();
    west.run("order setup --checkout").ok();
    assert!(west.run("order steps").ok().contains("packed"), "{file}");
    assert_eq!(west.run("order expire --on-nodes show -o json").json()["on_nodes"], false);
}
