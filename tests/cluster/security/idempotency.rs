//! Each user and token has its own idempotency keys.

use std::collections::BTreeMap;

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};
use trivet_wire::proto::orders::v1::TransitionRequest;
use trivet_wire::proto::orders::v1::orders_client::OrdersClient;
use trivet_wire::proto::v1::RequestId;
use trivet_wire::proto::v1::kv_client::KvClient;

use super::Secured;
use super::approvals::log_in;
use crate::harness::{Cluster, Node, eventually, increment, now_ms, refused};

/// The files with the secrets of the token `shop`, the user `shop`, and the token `till`.
const CALLERS: [&str; 3] = ["shop", "login", "till"];

async fn cluster() -> Secured {
    let cluster = Secured::of(1);
    cluster.admin("table create t --hash --shards 1");
    cluster.admin("user create shop --role admin --password-file password");
    log_in(&cluster, "shop", "login").await;
    cluster.token("shop", "admin");
    cluster.token("till", "admin");
    cluster
}

async fn post(cluster: &Secured, caller: &str, key: &str, path: &str, body: Value) -> Value {
    let headers = format!("authorization: Bearer {}\r\nidempotency-key: {key}\r\n", cluster.read(caller).trim());
    let (_, response) = cluster.http(true, &format!("POST {path}"), &headers, &body.to_string()).await;
    serde_json::from_str(response.split_once("\r\n\r\n").expect("a body").1).expect("JSON")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn an_increment_counts_once_for_each_caller_and_key() {
    let cluster = cluster().await;
    let add =
        async |caller, key| post(&cluster, caller, key, "/v1/tables/t/rows/n/increment", json!({ "by": 1 })).await;
    let time = now_ms();
    let uuid = format!("{:08x}-{:04x}-7000-8000-000000000001", time >> 16, time & 0xffff);

    let mut random = StdRng::seed_from_u64(1);
    let mut sums = BTreeMap::new();
    for _ in 0..40 {
        let caller = CALLERS[random.random_range(0..3)];
        let key = ["a", "b", uuid.as_str()][random.random_range(0..3)];
        let next = sums.len() + 1;
        let sum = *sums.entry((caller, key)).or_insert(next);
        assert_eq!(add(caller, key).await["value"], sum.to_string(), "{caller} with {key}");
    }

    // The row and the request id that 0.4.0 makes for the key `order-17` of `shop`.
    let row = json!({ "issued_ms": time, "payload": "4d88211ed737f39d2574c31eaa3ebdb0" });
    cluster.admin(&format!("put trivet.idempotency e0f17bd06dad679fc8631ff9b5e5f9be {row}"));
    let id = RequestId { client: 0xe0f1_7bd0_6dad_679f, sequence: 0xc863_1ff9_b5e5_f9be, issued_ms: time };
    let mut kv = KvClient::new(cluster.channel(1, cluster.read("shop").trim()).await);
    kv.increment(increment("t", "n", 1, id)).await.expect("applied");
    for caller in ["login", "shop"] {
        assert_eq!(add(caller, "order-17").await["value"], (sums.len() + 1).to_string(), "{caller}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn callers_submit_and_move_orders_with_the_same_key() {
    let cluster = cluster().await;
    cluster.admin("order setup");
    let call = async |caller: &str, key: &str, method: &str, body| {
        post(&cluster, caller, key, &format!("/trivet.orders.v1.Orders/{method}"), body).await
    };
    let order = |key: &str| json!({ "businessKey": key, "userId": "42", "amount": "5" });

    for caller in [CALLERS, CALLERS].concat() {
        let created = call(caller, "1", "CreateOrder", order(caller)).await;
        assert_eq!(created["duplicate"], false, "{caller}: {created}");
        assert_eq!(call(caller, "1", "CreateOrder", order("other")).await["reason"], "REQUEST_MISMATCH");
    }

    for (caller, duplicate) in [("shop", false), ("till", true), ("shop", false), ("till", true)] {
        assert_eq!(call(caller, "3", "CreateOrder", order("shared")).await["duplicate"], duplicate, "{caller}");
    }

    let created = call("shop", "2", "CreateOrder", order("moved")).await;
    let step =
        |to: &str| json!({ "orderId": created["order"]["orderId"], "to": format!("ORDER_STATUS_{to}"), "who": "w" });
    assert_eq!(call("shop", "2", "Transition", step("PAID")).await["reason"], "REQUEST_MISMATCH");
    for repeated in [false, true] {
        for (caller, to) in [("login", "PAID"), ("till", "SHIPPED")] {
            let moved = call(caller, "2", "Transition", step(to)).await;
            assert_eq!(moved["repeated"], repeated, "{caller}: {moved}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn a_repeat_with_the_new_secret_of_a_token_takes_no_second_effect() {
    let cluster = Secured::of(1);
    cluster.admin("table create t --hash --shards 1");
    cluster.admin("order setup --deadline 60s");
    cluster.write("old", &cluster.admin("token create shop --role admin --expires 90d"));
    let order = cluster.admin("order create --user ana --key cart-1 --amount 50");
    let order = order.split_whitespace().nth(1).expect("the id of the order");
    cluster.admin(&format!("order transition {order} paid --who till"));

    let write_once = async |secret: &str| {
        let refund = json!({ "orderId": order, "who": "returns", "refund": "10" });
        let refunded = post(&cluster, secret, "return-81", "/trivet.orders.v1.Orders/UpdateOrder", refund).await;
        assert_eq!(refunded["order"]["refunded"], "10.00", "{secret}: {refunded}");
        let sum = post(&cluster, secret, "visit", "/v1/tables/t/rows/n/increment", json!({ "by": 1 })).await;
        assert_eq!(sum["value"], "1", "{secret}: {sum}");
    };
    write_once("old").await;

    // The answer to the first renewal is lost.
    cluster.refuses("--cert tls token create shop --role admin", 1, "trivet token renew");
    cluster.admin("token renew shop");
    let renewed = cluster.run("--cert tls token renew shop --output json").json();
    assert!(renewed["expires"].is_string(), "{renewed}");
    cluster.write("new", renewed["token"].as_str().expect("a secret"));
    write_once("new").await;
    write_once("old").await;
    assert!(cluster.read("node1/audit.log").contains("RenewToken"));

    cluster.admin("backup place --users");
    let restored = Secured::of(1);
    restored.admin(&format!("restore {} --users --table t", cluster.path("place")));
    assert!(!restored.admin("token list").contains("shop~old"));
    restored.write("new", &cluster.read("new"));
    restored.run("--ca ca/ca.crt --token-file new get t n").ok();

    let is_valid = |secret: &str| cluster.run(&format!("--ca ca/ca.crt --token-file {secret} get t n")).code == 0;
    cluster.admin("token revoke shop~old1");
    assert_eq!(["old", "new"].map(is_valid), [false, true]);
    cluster.write("newest", &cluster.admin("token renew shop"));
    cluster.admin("token revoke shop");
    assert_eq!(["new", "newest"].map(is_valid), [false, false]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn a_change_of_an_order_through_a_follower_keeps_the_keys_the_rights_and_the_audit_record_of_its_caller() {
    let cluster = Secured::prepare(Cluster::of_nodes(3, Node::relax_timers)).start();
    let shop = cluster.token("shop", "admin");
    cluster.token("till", "admin");
    let viewer = cluster.token("looker", "viewer");
    for line in ["order setup --shards 1", "cluster balance --wait 60s", "cluster pause", "auth audit --writes orders"]
    {
        cluster.admin(line);
    }
    let order = json!({ "businessKey": "cart", "userId": "42", "amount": "5" });
    let created = post(&cluster, "shop", "create", "/trivet.orders.v1.Orders/CreateOrder", order).await;
    let id = &created["order"]["orderId"];

    let (shard, ..) = cluster.client(&shop).await.locate("orders", b"any").expect("a shard");
    eventually("node 2 leads", || async {
        let moved = cluster.run(&format!("--cert tls shard transfer {} --to 2", shard.0));
        if moved.code == 0 { Ok(()) } else { Err(moved) }
    })
    .await;

    let step = async |caller, to: &str| {
        let body = json!({ "orderId": id, "to": format!("ORDER_STATUS_{to}"), "who": "w" });
        post(&cluster, caller, "same", "/trivet.orders.v1.Orders/Transition", body).await
    };
    assert_eq!(step("looker", "PAID").await["reason"], "PERMISSION_DENIED");
    for repeated in [false, true] {
        for (caller, to) in [("shop", "PAID"), ("till", "SHIPPED")] {
            let moved = step(caller, to).await;
            assert_eq!(moved["repeated"], repeated, "{caller}: {moved}");
        }
    }

    let logs = [1, 2, 3].map(|node| cluster.read(&format!("node{node}/audit.log"))).concat();
    let records = logs.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    let steps = records
        .filter(|record| record["event"] == "change" && record["method"] == "/trivet.orders.v1.Orders/Transition");
    let callers: Vec<Value> = steps.map(|record| record["caller"].clone()).collect();
    assert_eq!(callers, ["token:shop", "token:till", "token:shop", "token:till"]);

    // Only a node may say that it has checked the caller.
    for token in [&viewer, &shop] {
        let mut request = tonic::Request::new(TransitionRequest::default());
        request.metadata_mut().insert("trivet-forwarded-for", "127.0.0.1".parse().expect("ASCII"));
        refused(OrdersClient::new(cluster.channel(2, token).await).transition(request).await, "PERMISSION_DENIED");
    }
}
