//! Tests the order service on a real cluster, also while nodes are killed. The clients are the command line and bare
//! gRPC through any node.

use tonic::transport::Channel;
use trivet_wire::proto::orders::v1::orders_client::OrdersClient;
use trivet_wire::proto::orders::v1::{
    CreateOrderRequest, GetOrderRequest, GetProductRequest, ListUserOrdersRequest, ListUserOrdersResponse, OrderStatus,
    TransitionRequest, UserStatsRequest,
};
use trivet_wire::proto::v1::{ReadLevel, read_level::Level};

use crate::harness::{Cluster, eventually, put, refused, rounds};
use crate::load::connect;

async fn with_orders() -> Cluster {
    let cluster = Cluster::of(3).await;
    cluster.trivet(&["order", "setup", "--shards", "3", "--products"]).ok();
    cluster
}

fn orders(cluster: &Cluster, node: u64) -> OrdersClient<Channel> {
    OrdersClient::new(cluster.bare(node))
}

fn submission(request: &str, key: &str, amount: &str) -> CreateOrderRequest {
    CreateOrderRequest {
        request_id: request.into(),
        business_key: key.into(),
        user_id: "42".into(),
        amount: amount.into(),
        ..Default::default()
    }
}

fn step(order: &str, to: OrderStatus, request: &str) -> TransitionRequest {
    TransitionRequest {
        order_id: order.into(),
        to: to.into(),
        who: "test".into(),
        request_id: request.into(),
        ..Default::default()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_command_line_can_create_an_order_change_its_status_and_archive_it() {
    let cluster = Cluster::of(Cluster::affordable_size()).await;
    let early = cluster.trivet(&["order", "create", "--user", "42", "--key", "cart-17", "--amount", "12.50"]);
    assert_eq!(early.code, 3, "{early:?}");
    assert!(early.err.contains("trivet order setup"), "{}", early.err);
    let planned = cluster.trivet(&["order", "setup", "--dry-run"]).ok();
    assert_eq!(planned.matches("missing").count(), planned.lines().count() - 1, "{planned}");
    let made = cluster.trivet(&["order", "setup", "--shards", "3"]).ok();
    assert!(made.contains("orders_archive") && !made.contains("missing"), "{made}");
    let again = cluster.trivet(&["order", "setup"]).ok();
    assert!(!again.contains("created"), "{again}");

    let create = |amount: &str, extra: &[&str]| {
        let fixed = ["order", "create", "--user", "42", "--key", "cart-17", "--item", "p-1:2:6.25", "--amount", amount];
        cluster.trivet(&[&fixed[..], extra].concat())
    };
    let created = create("12.50", &["-o", "json"]).json();
    let id = created["order"]["order_id"].as_str().expect("an id").to_owned();
    assert_eq!(created["duplicate"], false);
    assert_eq!(create("12.50", &["-o", "json"]).json()["duplicate"], true);
    let taken = create("13", &[]);
    assert_eq!(taken.code, 1, "{taken:?}");
    assert!(taken.err.contains("KEY_TAKEN") && taken.err.contains(&id), "{}", taken.err);

    let forbidden = cluster.trivet(&["order", "transition", &id, "completed"]);
    assert_eq!(forbidden.code, 3, "{forbidden:?}");
    assert!(forbidden.err.contains("from awaiting_payment it can go to paid, cancelled"), "{}", forbidden.err);
    for to in ["paid", "shipped", "completed"] {
        cluster.trivet(&["order", "transition", &id, to, "--who", "till", "--request", to]).ok();
    }
    let repeat = cluster.trivet(&["order", "transition", &id, "paid", "--who", "till", "--request", "paid"]).ok();
    assert!(repeat.starts_with("had moved to paid: "), "{repeat}");
    let trace = cluster.trivet(&["order", "trace", &id]).ok();
    assert_eq!(trace.lines().count(), 5, "{trace}");

    let kept = cluster.trivet(&["order", "archive", "--older-than", "1h", "-o", "json"]).json();
    assert_eq!((kept["examined"].as_u64(), kept["order_ids"].as_array().map(Vec::len)), (Some(1), Some(0)));
    let moved = cluster.trivet(&["order", "archive", "--older-than", "0s"]).ok();
    assert!(moved.starts_with("archived 1 order of 1 examined"), "{moved}");
    let found = cluster.trivet(&["order", "get", &id, "-o", "json"]).json();
    assert_eq!((found["archived"].as_bool(), found["order"]["status"].as_str()), (Some(true), Some("completed")));
    assert_eq!(found["order"]["trace"].as_array().map(Vec::len), Some(4));
    assert_eq!(create("12.50", &["-o", "json"]).json()["archived"], true);
    assert_eq!(cluster.trivet(&["order", "transition", &id, "refunding"]).code, 3);
    assert_eq!(cluster.trivet(&["order", "get", "o-none"]).code, 3);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn every_node_serves_orders_to_plain_grpc_clients() {
    let cluster = Cluster::relaxed(3).await;
    cluster.trivet(&["order", "setup", "--shards", "1"]).ok();
    let created = orders(&cluster, 1).create_order(submission("r-1", "cart-1", "5")).await.expect("created");
    let created = created.into_inner();
    let id = created.order.clone().expect("an order").order_id;
    for (node, (to, number)) in cluster
        .ids()
        .into_iter()
        .zip([OrderStatus::Paid, OrderStatus::Shipped, OrderStatus::Completed].into_iter().zip(1..))
    {
        let moved = orders(&cluster, node).transition(step(&id, to, &format!("s-{number}"))).await.expect("allowed");
        assert!(moved.into_inner().header.expect("a header").as_of > created.version);
        let question = GetOrderRequest { order_id: id.clone(), level: None, ..Default::default() };
        let found = orders(&cluster, node % 3 + 1).get_order(question).await.expect("found").into_inner();
        assert_eq!(found.order.expect("an order").status(), to, "read through the next node");
    }
    let other = orders(&cluster, 2).create_order(submission("r-1", "cart-1", "6")).await;
    refused(other, "REQUEST_MISMATCH");
    refused(orders(&cluster, 3).create_order(submission("r-2", "cart-1", "6")).await, "KEY_TAKEN");
    refused(orders(&cluster, 1).create_order(submission("r-3", "cart-3", "-6")).await, "INVALID_REQUEST");
    refused(orders(&cluster, 2).transition(step(&id, OrderStatus::Paid, "s-9")).await, "PRECONDITION_FAILED");
    refused(orders(&cluster, 2).transition(step(&id, OrderStatus::Unspecified, "s-9")).await, "INVALID_REQUEST");
    let question = GetOrderRequest { order_id: "o-none".into(), level: None, ..Default::default() };
    refused(orders(&cluster, 3).get_order(question).await, "UNKNOWN_DOCUMENT");
}

fn at(level: Level) -> Option<ReadLevel> {
    Some(ReadLevel { level: Some(level), ..Default::default() })
}

/// A user's orders with their statuses, in the order of the list, read page by page.
async fn list(
    client: &mut OrdersClient<Channel>,
    user: &str,
    statuses: &[OrderStatus],
    page_size: u32,
    version: u64,
) -> Result<Vec<(String, OrderStatus)>, tonic::Status> {
    let mut all = Vec::new();
    let mut token = None;
    loop {
        let request = ListUserOrdersRequest {
            user_id: user.to_owned(),
            statuses: statuses.iter().map(|&status| status.into()).collect(),
            page_size,
            page_token: token.unwrap_or_default(),
            since_ms: None,
            until_ms: None,
            level: at(Level::AtLeast(version)),
        };
        let ListUserOrdersResponse { orders, page_token, unreadable, .. } =
            client.list_user_orders(request).await?.into_inner();
        assert_eq!(unreadable, 0);
        assert!(orders.len() <= page_size as usize);
        for order in orders.into_iter().filter_map(|listed| listed.order) {
            assert_eq!(order.user_id, user);
            all.push((order.order_id.clone(), order.status()));
        }
        token = page_token;
        if token.is_none() {
            return Ok(all);
        }
    }
}

/// User names as they occur in practice, and one whose characters could end the tag of its key.
const USERS: [&str; 4] = ["42", "Jane Doe", "Zoë/{x}%", "a b"];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn order_lists_and_totals_include_new_orders_at_once_for_any_user_name() {
    let cluster = with_orders().await;
    for (user, number) in USERS.into_iter().zip(0_u64..) {
        let (mut writer, mut reader) = (orders(&cluster, 1 + number % 3), orders(&cluster, 1 + (number + 1) % 3));
        let mut expected: Vec<(String, OrderStatus)> = Vec::new();
        let mut version = 0;
        for cart in 0..5 {
            let key = format!("{user} {cart}");
            let submission = CreateOrderRequest {
                user_id: user.into(),
                created_ms: Some(1_000 + cart),
                ..submission(&key, &key, "2.5")
            };
            let made = eventually("created", || {
                let (mut writer, submission) = (writer.clone(), submission.clone());
                async move { writer.create_order(submission).await }
            })
            .await
            .into_inner();
            version = made.version;
            expected.insert(0, (made.order.expect("an order").order_id, OrderStatus::AwaitingPayment));
            // The user's list at another node shows the new order immediately, and no order of another user.
            let listed = list(&mut reader, user, &[], 50, version).await.expect("listed");
            assert_eq!(listed, expected, "{user}");
        }
        let id = expected[2].0.clone();
        version = version
            .max(writer.transition(step(&id, OrderStatus::Paid, "pay")).await.expect("paid").into_inner().version);
        expected[2].1 = OrderStatus::Paid;
        let id = expected[4].0.clone();
        let cancelled =
            writer.transition(step(&id, OrderStatus::Cancelled, "no")).await.expect("cancelled").into_inner();
        version = version.max(cancelled.version);
        expected[4].1 = OrderStatus::Cancelled;
        for page_size in [1, 2, 5] {
            assert_eq!(list(&mut reader, user, &[], page_size, version).await.expect("listed"), expected, "{user}");
        }
        let paid = list(&mut reader, user, &[OrderStatus::Paid], 2, version).await.expect("listed");
        assert_eq!(paid, [expected[2].clone()]);
        let (since_ms, until_ms) = (Some(1_002), Some(1_004));
        let period = ListUserOrdersRequest { user_id: user.into(), since_ms, until_ms, ..Default::default() };
        let period = reader.list_user_orders(period).await.expect("listed").into_inner().orders;
        let created = period.into_iter().filter_map(|listed| Some(listed.order?.created_ms));
        assert_eq!(created.collect::<Vec<_>>(), [1_003, 1_002], "{user}");
        let request =
            UserStatsRequest { user_id: user.into(), level: at(Level::AtLeast(version)), ..Default::default() };
        let stats = reader.user_stats(request).await.expect("answered").into_inner();
        assert_eq!((stats.orders, stats.spent.as_str()), (4, "10.00"), "the cancelled one does not count: {user}");
        assert_eq!((stats.first_ms, stats.last_ms), (Some(1_001), Some(1_004)));
    }
    // A page token is valid only for the list that it came from.
    let page = |user: &str, page_token| ListUserOrdersRequest {
        user_id: user.into(),
        page_size: 2,
        page_token,
        ..Default::default()
    };
    let first = orders(&cluster, 1).list_user_orders(page("42", Vec::new().into())).await.expect("a page").into_inner();
    let token = first.page_token.expect("there is more");
    refused(orders(&cluster, 2).list_user_orders(page("a b", token)).await, "INVALID_CURSOR");
    refused(orders(&cluster, 2).list_user_orders(page("42", vec![7; 9].into())).await, "INVALID_CURSOR");
    let said = cluster.trivet(&["view", "verify", "orders_by_user"]);
    assert_eq!(said.code, 0, "{}", said.said());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_product_can_be_read_without_a_quorum_and_the_response_states_the_age_of_the_data() {
    let mut cluster = with_orders().await;
    let product = "Tea & Co/7";
    let document = |field: &str| format!(r#"{{"product_id":"{product}",{field}}}"#);
    let (base, price) = (document(r#""name":"Tea""#), document(r#""amount":6.25"#));
    let kv = cluster.kv(1);
    for (table, key, value) in [("product_base", "b", &base), ("product_price", "x", &price)] {
        eventually("written", || {
            let (mut kv, put) = (kv.clone(), put(table, key, value));
            async move { kv.put(put).await }
        })
        .await;
    }
    let request = |level| GetProductRequest { product_id: product.into(), level };
    let whole = orders(&cluster, 2).get_product(request(None)).await.expect("answered").into_inner();
    assert_eq!((whole.base.as_deref(), whole.spec, whole.price.as_deref()), (Some(&*base), None, Some(&*price)));
    // Every node's replica has the product, and its response states an age.
    for id in cluster.ids() {
        eventually("the node's replica has the product", || {
            let (mut client, request) = (orders(&cluster, id), request(at(Level::Any(true))));
            async move {
                let answer = client.get_product(request).await.map_err(|status| status.to_string())?.into_inner();
                let header = answer.header.unwrap_or_default();
                // Another replica may have answered, so the call is repeated.
                let its_own = header.node == id && header.age_us.is_some() && answer.price.is_some();
                if its_own { Ok(()) } else { Err(format!("{header:?}")) }
            }
        })
        .await;
    }
    cluster.kill(1);
    cluster.kill(2);
    let mut last = orders(&cluster, 3);
    let old = eventually("the node that is left answers", || {
        let (mut client, request) = (last.clone(), request(at(Level::Any(true))));
        async move { client.get_product(request).await }
    })
    .await
    .into_inner();
    assert_eq!((old.base.as_deref(), old.price.as_deref()), (Some(&*base), Some(&*price)));
    println!("  its age is {:?} us", old.header.as_ref().and_then(|header| header.age_us));
    assert!(old.header.and_then(|header| header.age_us).is_some(), "the answer must state its age");
    let mut strict = tonic::Request::new(request(None));
    strict.set_timeout(std::time::Duration::from_secs(3));
    let strict = last.get_product(strict).await;
    assert!(strict.is_err(), "the newest state cannot be known without a quorum: {strict:?}");
    let mut young = tonic::Request::new(request(at(Level::MaxAgeMs(1))));
    young.set_timeout(std::time::Duration::from_secs(3));
    let young = last.get_product(young).await;
    assert!(young.is_err(), "no replica can prove such a small age: {young:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn each_order_is_created_exactly_once_while_nodes_are_killed() {
    let mut cluster = with_orders().await;
    for round in 0..rounds(3) {
        let victim = u64::from(round) % 3 + 1;
        let asked = victim % 3 + 1;
        // Start calls that are in flight when the test kills a node. Each call is repeated with its request id until it
        // succeeds.
        let (clients, numbers) = (orders(&cluster, asked), 0..20);
        let calls = numbers.map(|number| {
            let (mut client, key) = (clients.clone(), format!("cart-{round}-{number}"));
            tokio::spawn(async move {
                let created = eventually("created", || {
                    let (mut client, submission) = (client.clone(), submission(&key, &key, "5"));
                    async move { client.create_order(submission).await }
                })
                .await
                .into_inner();
                assert!(!created.duplicate, "only this request submits {key}");
                let id = created.order.expect("an order").order_id;
                let paid = eventually("paid", || {
                    let (mut client, step) = (client.clone(), step(&id, OrderStatus::Paid, "pay"));
                    async move { client.transition(step).await }
                })
                .await;
                let paid = paid.into_inner();
                assert_eq!(paid.order.expect("an order").trace.len(), 2);
                let listed = eventually("listed", || {
                    let mut client = client.clone();
                    async move { list(&mut client, "42", &[], 100, paid.version).await }
                })
                .await;
                assert!(listed.contains(&(id.clone(), OrderStatus::Paid)), "{id} is not paid in its user's list");
                client.create_order(submission(&format!("{key} again"), &key, "5")).await.map(|again| {
                    let again = again.into_inner();
                    assert!(again.duplicate);
                    assert_eq!(again.order.expect("an order").order_id, id);
                })
            })
        });
        let calls: Vec<_> = calls.collect();
        cluster.crash(victim);
        for call in calls {
            // Each task ends with a submission that is not repeated after an error, so it may fail during the election.
            let _ = call.await.expect("no panic");
        }
        cluster.healthy().await;
    }
    let expected = 20 * rounds(3) as usize;
    let rows = cluster.trivet(&["scan", "orders", "--count"]).ok();
    assert_eq!(rows.trim(), expected.to_string(), "there must be one order per business key");
    cluster.checksums_equal("orders").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn order_commands_import_orders_respect_a_limit_and_notice_wrong_views() {
    let cluster = Cluster::of(1).await;
    let run = |line: &str| cluster.trivet(&line.split(' ').collect::<Vec<_>>());
    let file = |name: &str, text: &str| {
        let path = cluster.root().join(name);
        std::fs::write(&path, text).expect("written");
        path.display().to_string()
    };
    run("order setup").ok();

    let rest = r#""status":"paid","amount":1.50,"items":[],"created_ms":1,"updated_ms":1,"currency":"EUR""#;
    let order = |n: u32| format!(r#"{{"order_id":"x-{n}","business_key":"cart-{n}","user_id":"u{n}",{rest}}}"#) + "\n";
    let good: String = (0..300).map(order).collect();
    let flawed = file("flawed.jsonl", &format!("{{\"order_id\":\"y\"}}\n{good}{{}}\n"));
    let first = run(&format!("order import {flawed}"));
    assert!(first.code == 1 && first.out.starts_with("imported 300 orders"), "{first:?}");
    assert!(
        ["line 1: user_id is missing", "line 302", "rejected 2"].iter().all(|said| first.err.contains(said)),
        "{first:?}"
    );
    run("order transition x-7 shipped").ok();
    let again = run(&format!("order import {} -o json", file("good.jsonl", &good))).json();
    assert_eq!((again["imported"].as_u64(), again["present"].as_u64()), (Some(0), Some(300)));
    assert!(
        run("order create --user u7 --key cart-7 --amount 1.50").ok().starts_with("submitted before as x-7 shipped")
    );
    assert!(run("get orders x-7").ok().contains(r#""currency":"EUR""#));

    // Earlier releases let users write such a row.
    let raw = connect(&cluster).await.overriding_protection().table("orders");
    raw.put("z", r#"{"order_id":"z","user_id":"u7","created_ms":1}"#).await.expect("written");
    eventually("the list fails at the invalid row", || async {
        let listed = run("order list u7");
        if listed.err.contains("/z of orders_by_user is not a valid order") { Ok(()) } else { Err(listed) }
    })
    .await;
    raw.delete("z").await.expect("deleted");
    assert!(run("order list u7").ok().contains("x-7"));

    // A submission that a limit refuses leaves nothing behind.
    let rule = "[slow]\nmatch = { user = 'ana', verb = 'write' }\nlimit = '1/h'";
    run(&format!("rule apply {}", file("rule.toml", rule))).ok();
    for (cart, passes) in [("a", true), ("b", false)] {
        let created = run(&format!("order create --user ana --key {cart} --amount 1"));
        let has_key = run(&format!("get order_keys key/{cart}")).code == 0;
        assert_eq!([created.code == 0, has_key], [passes; 2], "{created:?}");
    }

    for (period, is_listed) in
        [("--since 2020-01-01", true), ("--until 2020-01-01", false), ("--since 2200-01-01", false)]
    {
        assert_eq!(run(&format!("order list ana {period}")).ok().contains("awaiting_payment"), is_listed, "{period}");
    }

    let refused = run("table rename orders orders_old --yes");
    assert!(refused.err.contains("belongs to the service orders"), "{refused:?}");
    run("view drop orders_by_user").ok();
    let view = "name = 'orders_by_user'\nkind = 'rekeyed'\n[[sources]]\ntable = 'orders'\npartition_by = 'user_id'";
    run(&format!("view create {}", file("view.toml", view))).ok();
    for line in ["order setup", "order list u7"] {
        let refused = run(line);
        assert!(refused.code != 0 && refused.err.contains("orders_by_user has another definition"), "{refused:?}");
    }
}
