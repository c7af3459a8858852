//! Cuts and backups keep an order together with its business key, although the clocks differ.
//!
//! The two lie in different Raft groups, and the leader of the keys has a clock that is 300 ms ahead.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::{StreamExt, stream};
use serde_json::Value;
use tokio_util::sync::CancellationToken;
use trivet_base::types::Timestamp;
use trivet_client::orders::{Amount, Created, NewOrder, Orders, Submission};

use super::cuts::{Cut, content};
use super::pair::{Pair, Region};
use crate::harness::{Cluster, Shim, rounds};

const PAUSE: Duration = Duration::from_millis(20);
const REPEATS_AT_ONCE: usize = 8;

async fn submit(orders: &Orders, cart: &str, request: &str) -> Created {
    let submission = Submission {
        business_key: cart.to_owned(),
        user_id: "42".to_owned(),
        amount: Amount::parse("5").expect("an amount"),
        items: Vec::new(),
        created_ms: None,
    };
    orders.create(&NewOrder { request_id: format!("{request}-{cart}"), submission }).await.expect("submitted").body
}

/// Submits new orders until it is stopped, and returns their business keys.
async fn submit_until(orders: Orders, stop: CancellationToken) -> Vec<String> {
    let mut carts = Vec::new();
    while !stop.is_cancelled() {
        let cart = format!("cart-{}", carts.len());
        submit(&orders, &cart, "first").await;
        carts.push(cart);
        tokio::time::sleep(PAUSE).await;
    }
    carts
}

/// The id of each business key's order, from the tables with this prefix. Each order must have a key of its own.
async fn checked_orders(region: &Region, prefix: &str, at: Option<Timestamp>) -> BTreeMap<String, String> {
    let keys = content(region, &format!("{prefix}order_keys"), at).await;
    let mut found = BTreeMap::new();
    for (id, (document, _)) in content(region, &format!("{prefix}orders"), at).await {
        let document: Value = serde_json::from_str(&document).expect("JSON");
        let cart = document["business_key"].as_str().expect("a business key");
        let has_key = keys.get(&format!("key/{cart}")).is_some_and(|(reservation, _)| reservation.contains(&id));
        assert!(has_key, "{prefix}orders at {at:?} has {id} without its business key {cart}");
        assert_eq!(found.insert(cart.to_owned(), id), None, "{cart} has two orders");
    }
    assert!(!found.is_empty(), "{prefix}orders at {at:?} is empty");
    found
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn no_cut_or_backup_has_an_order_without_its_business_key_and_no_repeat_creates_a_second() {
    let mut cluster = Cluster::of_nodes(3, |node| node.settings.push("carriers.gather_after_ms=0".into()));
    let Some(shim) = Shim::of_node(&mut cluster, 1) else { return };
    let mut pair = Pair::on(cluster, Cluster::unstarted(1)).await;
    shim.shift_clock_ms(300);
    pair.east.run("cluster pause").ok();
    for (table, leader) in [("order_keys", 1), ("orders", 2), ("orders_archive", 3)] {
        pair.east.cluster.create_hash_table(table, 1).await;
        pair.east.cluster.transfer(table, "k", leader).await;
    }
    let orders = Orders::new(pair.east.client.clone());
    submit(&orders, "kept", "first").await;
    pair.mirror();

    let Pair { east, west } = &mut pair;
    let stop = CancellationToken::new();
    let submitter = tokio::spawn(submit_until(orders.clone(), stop.clone()));
    let (mut source, mut backups) = (Timestamp::ZERO, Vec::new());
    for round in 0..rounds(4) {
        let cut = Cut::after(west, source).await;
        source = cut.source;
        assert_eq!(checked_orders(west, "", Some(cut.local)).await, checked_orders(east, "", Some(source)).await);
        let region = if round.is_multiple_of(2) { &*west } else { &*east };
        region.run(&format!("backup backup-{round} --table orders --table order_keys")).ok();
        backups.push(region.cluster.root().join(format!("backup-{round}")));
    }
    west.kill_runner();
    submit(&orders, "lost", "first").await;
    stop.cancel();
    let mut carts = submitter.await.expect("every submission succeeds");
    carts.extend(["kept", "lost"].map(str::to_owned));
    east.kill();

    let cut = Cut::promote(west);
    let kept = &checked_orders(west, "", None).await;
    assert!(kept.contains_key("kept") && !kept.contains_key("lost"), "{kept:?}");
    let orders = &Orders::new(west.client.clone());
    let repeats = stream::iter(&carts).for_each_concurrent(REPEATS_AT_ONCE, |cart| async move {
        let (repeated, again) = (submit(orders, cart, "first").await.found, submit(orders, cart, "second").await);
        assert!(again.duplicate && again.found.order == repeated.order, "{repeated:?} {again:?}");
        match kept.get(cart) {
            Some(id) => assert_eq!(&repeated.order.order_id, id, "the order of {cart}"),
            None => assert!(repeated.version > cut.source, "{repeated:?} is not later than {cut:?}"),
        }
    });
    repeats.await;
    let all = checked_orders(west, "", None).await;
    assert_eq!(carts.iter().find(|cart| !all.contains_key(*cart)), None);

    for (number, backup) in backups.iter().enumerate() {
        let prefix = format!("backup{number}_");
        let tables = format!("--table orders={prefix}orders --table order_keys={prefix}order_keys");
        west.run(&format!("restore {} {tables}", backup.display())).ok();
        checked_orders(west, &prefix, None).await;
    }
}
