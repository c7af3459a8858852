//! The binary of 0.4.0, and so its Rust client, reads and moves the orders of this build and loses no field.

use serde_json::{Value, json};

use crate::binary::{RELEASE_0_4, released_binary};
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
