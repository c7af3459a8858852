//! The binaries of 0.4.0 and 0.5.0, and so their Rust clients, read and move the orders of this build and lose no field.

use serde_json::{Value, json};

use crate::binary::{RELEASE_0_4, RELEASE_0_5, released_binary};
use crate::harness::{Cluster, DEADLINE, eventually, finish, run};

const STEPS: &str = "packed = { status = 'paid', after = ['paid'] }";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice level-3"]
async fn the_released_binary_moves_new_orders_without_loss_and_its_views_have_right_totals() {
    let Some(released) = released_binary(RELEASE_0_4) else { return };
    let cluster = Cluster::relaxed(1).await;
    let new = |line: &str| cluster.trivet(&line.split(' ').chain(["-o", "json"]).collect::<Vec<_>>());
    let old = |line: &str| {
        let options = [format!("--deadline={}s", DEADLINE.as_secs()), "--output=json".to_owned()];
        finish(
            run(&released).args(options).args(line.split(' ')).env("TRIVET_ENDPOINTS", cluster.endpoints().join(",")),
        )
    };
    let create = |rest: &str| {
        let created = new(&format!("order create --user ana {rest}")).json();
        created["order"]["order_id"].as_str().expect("an id").to_owned()
    };
    let content = |id: &String| {
        let mut order = new(&format!("order get {id}")).json()["order"].take();
        for moving in ["status", "updated_ms", "trace"] {
            order[moving] = Value::Null;
        }
        order
    };
    let assert_totals = async |command: &str, net: Value| {
        let stats =
            eventually("the views are ready", || async { Some(new(command)).filter(|it| it.code == 0).ok_or(()) });
        let stats = stats.await.json();
        assert_eq!(json!([stats["spent"], old(command).json()["spent"], stats["net"]]), json!(["9.90", "9.90", net]));
    };

    old("order setup --shards 1 --archived-stats").ok();
    let file = cluster.root().join("steps.toml");
    std::fs::write(&file, STEPS).expect("written");
    cluster.trivet(&["order", "steps", "--set", file.to_str().expect("text")]).ok();

    let items = r#" --item tea:1:0 --item-fields {"merchant":"acme"}"#.repeat(1_000);
    let ids = [create(&format!("--key a --amount 14.0000{items}")), create("--key b --amount 3 --credit-note")];
    for id in &ids {
        old(&format!("order transition {id} paid")).ok();
    }
    let refund = format!("order update {} --to packed --refund 4.10 --request return", ids[0]);
    new(&refund).ok();

    for id in &ids {
        old(&format!("order transition {id} refunding")).ok();
        new(&format!("order update {id} --field tracking=JD1")).ok();
        let before = content(id);
        for status in ["paid", "shipped", "completed"] {
            old(&format!("order transition {id} {status}")).ok();
        }
        assert_eq!(content(id), before);
    }
    assert_eq!(new(&refund).json()["repeated"], true);

    assert_totals("order stats ana", Value::Null).await;
    assert_totals("order stats ana --with-archived", json!("6.90")).await;
    assert_eq!(old("order list ana").ok().lines().count(), 2);
    new("view drop user_stats --yes").ok();
    new("order setup").ok();
    assert_totals("order stats ana", json!("6.90")).await;

    let archived = old("order archive --older-than 0s").json();
    assert_eq!(json!([archived["examined"], archived["unreadable"]]), json!([2, 0]));
    assert_eq!(content(&ids[0])["items"][999]["merchant"], "acme");
    assert_totals("order stats ana --with-archived", json!("6.90")).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice level-3"]
async fn the_binary_of_0_4_keeps_currencies_users_jobs_and_the_state_of_the_stock() {
    moves_the_orders_of_a_merchant(RELEASE_0_4).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice level-4"]
async fn the_binary_of_0_5_keeps_currencies_users_jobs_and_the_state_of_the_stock() {
    moves_the_orders_of_a_merchant(RELEASE_0_5).await;
}

async fn moves_the_orders_of_a_merchant(release: &str) {
    let Some(released) = released_binary(release) else { return };
    let cluster = Cluster::relaxed(1).await;
    let new = |line: &str| cluster.trivet(&line.split(' ').chain(["-o", "json"]).collect::<Vec<_>>()).json();
    let old = |line: &str| {
        let mut command = run(&released);
        command.arg(format!("--deadline={}s", DEADLINE.as_secs())).args(line.split(' '));
        finish(command.env("TRIVET_ENDPOINTS", cluster.endpoints().join(","))).ok()
    };

    old("order setup --shards 1 --checkout");
    old("incr product_stock tea 1");
    let file = cluster.root().join("steps.toml");
    let steps = "sent = { status = 'awaiting_payment', after = ['awaiting_payment'], ends_timeout = true }
        back = { status = 'paid', after = ['paid'], returns_stock = true }
        refunded = { after = ['refunding'], returns_stock = true }
        completed = { after = ['paid', 'shipped'] }";
    std::fs::write(&file, steps).expect("written");
    cluster.trivet(&["order", "steps", "--set", file.to_str().expect("text")]).ok();

    let items = "--item tea --item post --no-stock post";
    let order = new(&format!("order checkout --user guest --key k --amount 5 --currency EUR {items} --pay-within 1ms"));
    let id = order["order"]["order_id"].as_str().expect("an id");
    new(&format!("order update {id} --to sent --user ana --job pack"));
    old("order expire --once");
    old(&format!("order transition {id} paid"));
    new(&format!("order update {id} --to back"));
    new("order erase --user ana --yes");

    let content = || {
        let mut order = new(&format!("order get {id}"))["order"].take();
        for moving in ["status", "updated_ms", "trace"] {
            order[moving] = Value::Null;
        }
        order
    };
    let before = content();
    for status in ["shipped", "completed", "refunding"] {
        old(&format!("order transition {id} {status}"));
    }
    assert_eq!(content(), before);

    new(&format!("order transition {id} refunded"));
    let refused = new("order checkout --user ben --key r --amount 5 --item tea");
    let refused = refused["order"]["order_id"].as_str().expect("an id");
    new(&format!("order update {refused} --to sent"));
    old(&format!("order transition {refused} cancelled"));
    assert_eq!(old("get product_stock tea").trim(), "1");
}
