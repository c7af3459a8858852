//! Slow calls name their caller, end user and key, but only to callers that may read the table.

use std::time::Duration;

use serde_json::{Value, json};
use trivet_wire::proto::orders::v1::{CreateOrderRequest, orders_client::OrdersClient};
use trivet_wire::proto::queue::v1::{PutRequest, queue_client::QueueClient};
use trivet_wire::proto::v1::kv_client::KvClient;

use super::browser::Browser;
use crate::harness::{Cluster, Shim, eventually, http, put};
use crate::security::Secured;

const KEY: &str = "<img/src=x/onerror=document.body.remove()>secret";
const USER: &str = "</td><script>secret-ana</script>";

/// A node on which every write is slow. It is not started yet.
fn with_slow_writes(setting: &str) -> Option<(Cluster, Shim)> {
    let mut cluster =
        Cluster::of_nodes(1, |node| node.settings.extend(["log.slow_ms=100", setting].map(str::to_owned)));
    let shim = Shim::of_node(&mut cluster, 1)?;
    Some((cluster, shim))
}

fn for_user<T>(message: T) -> tonic::Request<T> {
    let mut request = tonic::Request::new(message);
    request.metadata_mut().insert(trivet_wire::USER_HEADER, USER.parse().expect("ASCII"));
    request
}

/// The rows of `trivet slow` with these options, for the caller with this token.
fn slow(secured: &Secured, token: &str, options: &str) -> Vec<Value> {
    let rows = secured.run(&format!("--ca ca --token-file {token} -o json slow {options}")).json();
    rows.as_array().expect("a list").clone()
}

/// Repeats a call until the slow log has one that matches the options. The log records only ten calls a second.
async fn recorded(secured: &Secured, options: &str, call: impl AsyncFn()) -> Value {
    eventually(options, || async {
        call().await;
        slow(secured, "owner", options).into_iter().next().ok_or("no such call")
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn slow_calls_show_keys_and_senders_only_to_readers_of_the_table() {
    let Some((cluster, shim)) = with_slow_writes("http_data=auto") else { return };
    let secured = Secured::prepare(cluster).start();
    secured.admin("table create carts --hash");
    secured.admin("order setup");
    secured.admin("role create carts --table carts --allow read");
    secured.admin("role create some_orders --table orders --prefix secret --allow read");
    let (owner, shop) = (secured.token("owner", "admin"), secured.token("shop", "admin"));
    let support = secured.token("support", "viewer --role carts --role some_orders");
    let channel = secured.channel(1, &shop).await;
    let job = |key: String| PutRequest { queue: "mails".into(), key, ..PutRequest::default() };
    QueueClient::new(channel.clone()).put(job("first".into())).await.expect("the queue is created");
    shim.delay_syncs(Duration::from_millis(150));

    let sender = |call: &Value| json!([call["table"], call["caller"], call["address"], call["user"]]);
    let call = recorded(&secured, "--method put --table carts", async || {
        KvClient::new(channel.clone()).put(for_user(put("carts", KEY, "v"))).await.expect("written");
    })
    .await;
    assert_eq!((sender(&call), &call["key"]), (json!(["carts", "shop", "127.0.0.1", USER]), &json!(KEY)));

    let call = recorded(&secured, "--method batch --table carts --end-user bo --prefix kkk", async || {
        secured.run(&format!("--ca ca --token-file shop --on-behalf-of bo put carts {} v", "k".repeat(500))).ok();
    })
    .await;
    assert_eq!(call["key"], "k".repeat(128) + "…");

    let fresh = || format!("secret-{}", crate::harness::now_ms());
    let call = recorded(&secured, "--method create_order", async || {
        let order = CreateOrderRequest {
            request_id: fresh(),
            business_key: fresh(),
            user_id: "ana".into(),
            amount: "1.00".into(),
            ..CreateOrderRequest::default()
        };
        OrdersClient::new(channel.clone()).create_order(for_user(order)).await.expect("created");
    })
    .await;
    assert_eq!(sender(&call), json!(["orders", "shop", "127.0.0.1", USER]));
    let call = recorded(&secured, "--method queue_put --prefix secret-", async || {
        QueueClient::new(channel.clone()).put(for_user(job(fresh()))).await.expect("queued");
    })
    .await;
    assert_eq!(sender(&call), json!(["queue.mails", "shop", "127.0.0.1", USER]));
    shim.delay_syncs(Duration::ZERO);

    for call in slow(&secured, "support", "--limit 1000") {
        let is_hidden = call["table"] != "carts";
        assert_eq!((&call["hidden"], call["key"].is_null()), (&json!(is_hidden), is_hidden), "{call}");
        assert_eq!(call["caller"].is_null() && call["user"].is_null(), is_hidden, "{call}");
    }
    for guess in ["--prefix secret-", "--table orders --caller shop", &format!("--table orders --end-user {USER}")] {
        assert!(!slow(&secured, "owner", guess).is_empty(), "{guess}");
        assert!(slow(&secured, "support", guess).is_empty(), "the filter {guess} reveals hidden details");
    }
    let calls = slow(&secured, "support", "--method put --cause disk");
    let groups = slow(&secured, "support", "--method put --cause disk --group");
    let worst = calls.iter().filter_map(|call| call["took_us"].as_u64()).max();
    let summary = |group: &Value| json!([group["table"], group["count"], group["worst_us"]]);
    assert_eq!(groups.iter().map(summary).collect::<Vec<_>>(), [json!(["carts", calls.len(), worst])]);
    assert!(secured.admin("slow --group").contains("queue.mails"));
    secured.refuses("--cert tls slow --cause luck", 2, "replication");

    for path in ["/metrics", "/api/v1/slow", "/api/v1/slow?key=secret"] {
        let header = format!("authorization: Bearer {owner}\r\n");
        let (status, body) = secured.http(true, &format!("GET {path}"), &header, "").await;
        assert!(status == 200 && !body.contains("secret"), "{path}: {body}");
    }
    assert!(!secured.0.node(1).log_tail(10_000).contains("secret"));

    let Some(browser) = Browser::start().await else { return };
    browser.open(&format!("https://127.0.0.1:{}/console/#slow", secured.0.node(1).http)).await;
    browser.click(".login [type=button]").await;
    browser.fill("token", &support).await;
    browser.click("[type=submit]:enabled").await;
    browser.shows(".groups", "create_order orders").await;
    browser.shows(".calls [data-name=Key]", "Hidden").await;
    browser.check("slow-calls").await;
    browser.click(".groups a[href*='method=put&']").await;
    browser.counts(".groups tbody tr", 1).await;
    browser.shows(".calls [data-name=Key]", KEY).await;
    browser.shows(".calls [data-name='End user']", USER).await;
    browser.counts("main img, main script", 0).await;
    browser.check("slow-calls-filtered").await;
    browser.fill("user", "\"><img src=y>&key=").await;
    browser.click(".filter [type=submit]").await;
    browser.shows(".empty", "No slow call matches").await;
    browser.click(".filter a").await;
    browser.shows(".groups", "queue_put queue.mails").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_port_that_serves_no_data_shows_no_keys_of_slow_calls() {
    let Some((mut cluster, shim)) = with_slow_writes("http_data=off") else { return };
    cluster.start(1);
    cluster.healthy().await;
    cluster.create_hash_table("carts", 1).await;
    shim.delay_syncs(Duration::from_millis(150));
    let port = cluster.node(1).http;
    let body = eventually("the call is listed", || async {
        cluster.kv(1).put(for_user(put("carts", KEY, "v"))).await.expect("written");
        let (_, body) = http(port, "/api/v1/slow?details=true&table=carts").await;
        if body.contains(r#""hidden":true"#) { Ok(body) } else { Err(body) }
    })
    .await;
    assert!(!body.contains("secret"), "{body}");
    assert!(cluster.trivet(&["slow"]).ok().contains(KEY), "the gRPC port serves data");
    for path in ["/api/v1/slow?cause=luck", "/api/v1/slow?limit=-1", "/api/v1/charts?last=long"] {
        assert_eq!(http(port, path).await.0, 400, "{path}");
    }
}
