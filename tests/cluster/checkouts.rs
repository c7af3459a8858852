//! Checkouts on a real cluster: exact stock, money, orders and jobs while nodes are killed, and the calls of gRPC and
//! the command line. `TRIVET_CHECKOUTS` sets the number of checkouts.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use futures::StreamExt;
use tonic_types::StatusExt;
use trivet_base::types::{Kind, Result, ScanBounds};
use trivet_client::Client;
use trivet_client::orders::{
    Amount, CheckedOut, Checkout, CheckoutJob, Item, Move, NewOrder, Order, Orders, OwnFields,
};
use trivet_client::orders::{Status, Submission, TransitionParams};
use trivet_wire::proto::orders::v1::orders_client::OrdersClient;
use trivet_wire::proto::orders::v1::{self as grpc, CheckoutRequest, CreateOrderRequest, UserStatsRequest};

use crate::harness::{Cluster, eventually, refused, root};
use crate::load::connect;

const PRODUCTS: u32 = 20;
const USERS: u32 = 50;
const CALLERS: usize = 128;
const KILLS: u32 = 2;
/// The price of a checkout in hundredths.
const PRICE: i64 = 300;

/// What the buyer with this number does after the checkout.
fn fate(number: u32) -> Option<Status> {
    match number % 20 {
        0 => Some(Status::Cancelled),
        1..=3 => Some(Status::Paid),
        _ => None,
    }
}

/// Whether the buyer lets the time to pay end.
fn is_late(number: u32) -> bool {
    number % 20 == 4
}

fn checkout_of(number: u32) -> Checkout {
    let first = number / 20 % PRODUCTS;
    let item = |product: u32, quantity| Item { product_id: format!("p-{}", product % PRODUCTS), quantity, price: None };
    let submission = Submission {
        business_key: number.to_string(),
        user_id: format!("u-{}", number % USERS),
        amount: Amount::of_hundredths(PRICE as u64).expect("an amount"),
        items: vec![item(first, 1), item(first + 1 + number % 7, 2)],
        created_ms: None,
    };
    Checkout {
        fields: OwnFields::default().with_text("currency", "EUR"),
        debit: submission.amount,
        pay_within: if is_late(number) { Duration::from_millis(1) } else { Duration::from_secs(3_600) },
        jobs: vec![CheckoutJob { queue: "mails".into(), ..CheckoutJob::default() }],
        order: NewOrder { request_id: format!("r-{number}"), submission },
    }
}

/// Repeats a call during an outage. Any other error fails the test.
async fn insist<T, F: Future<Output = Result<T>>>(call: impl Fn() -> F) -> T {
    let attempt = || async {
        let result = call().await;
        if let Err(error) = &result {
            assert!(!matches!(error.kind(), Kind::Invalid | Kind::NotFound | Kind::Internal), "{error}");
        }
        result
    };
    eventually("the call succeeds", attempt).await
}

/// Makes the checkout with this number and its next step. Returns the order id, unless something was short.
async fn buy(orders: Orders, number: u32) -> Option<String> {
    let checkout = checkout_of(number);
    let CheckedOut::Ordered(created) = insist(|| orders.checkout(&checkout)).await.body else { return None };
    assert!(!created.duplicate, "only this request submits {number}");
    let order_id = created.found.order.order_id;
    if let Some(to) = fate(number) {
        let step = Move { to, who: "test".into(), note: String::new(), request_id: "step".into() };
        let params = TransitionParams { order_id: order_id.clone(), step, if_version: None };
        insist(|| orders.transition(&params)).await;
    }
    Some(order_id)
}

async fn rows(client: &Client, table: &str) -> BTreeMap<String, String> {
    let all = || async {
        let (mut scan, mut rows) = (client.table(table).scan(ScanBounds::All), Vec::new());
        while let Some(page) = scan.next_page().await? {
            rows.extend(page.body.rows);
        }
        Result::Ok(rows)
    };
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    insist(all).await.into_iter().map(|row| (text(&row.key), text(&row.value.unwrap_or_default()))).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice scale"]
async fn checkouts_end_with_exact_stock_money_orders_and_jobs_while_nodes_are_killed() {
    let count: u32 = std::env::var("TRIVET_CHECKOUTS").map_or(10_000, |text| text.parse().expect("a number"));
    let mut cluster = Cluster::of(3).await;
    cluster.trivet(&["order", "setup", "--shards", "2", "--checkout"]).ok();
    cluster.create_hash_table("queue.mails", 1).await;
    cluster.trivet(&["view", "create", &root().join("cluster/demo/pieces_sold.toml").display().to_string()]).ok();
    let client = connect(&cluster).await;
    // One product and one user have too little. All others have enough for every checkout.
    let start = |prefix: &str, names: u32, little: i64, enough: i64| -> BTreeMap<String, i64> {
        (0..names).map(|number| (format!("{prefix}-{number}"), if number == 5 { little } else { enough })).collect()
    };
    let mut stock = start("p", PRODUCTS, i64::from(count / 40), 2 * i64::from(count));
    let mut balances = start("u", USERS, PRICE + 1, PRICE * i64::from(count));
    for (table, numbers) in [("product_stock", &stock), ("user_balances", &balances)] {
        let table = client.table(table);
        for (key, number) in numbers {
            insist(|| table.put(key.clone(), number.to_string())).await;
        }
    }
    cluster.gathered("queue.mails").await;

    let (orders, done) = (Orders::new(client.clone()), Arc::new(AtomicU32::new(0)));
    let (buyers, counted) = (orders.clone(), done.clone());
    let buying = futures::stream::iter(0..count).map(move |number| buy(buyers.clone(), number));
    let buying = buying.buffer_unordered(CALLERS).inspect(move |_| _ = counted.fetch_add(1, Ordering::Relaxed));
    let buying = tokio::spawn(buying.collect::<Vec<_>>());
    let worker = orders.clone();
    let expiring = tokio::spawn(async move {
        loop {
            insist(|| worker.expire(Duration::from_secs(1))).await;
        }
    });
    for kill in 1..=KILLS {
        while done.load(Ordering::Relaxed) < count * kill / (KILLS + 1) && !buying.is_finished() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        let leader = cluster.leader("product_stock", "p-0").await.0;
        cluster.crash(leader);
    }
    let promised: BTreeSet<String> = buying.await.expect("no panic").into_iter().flatten().collect();
    println!("  {} of {count} checkouts have an order", promised.len());
    assert!((count as usize / 2..count as usize).contains(&promised.len()), "most, but not all, find their stock");
    eventually("all timeouts that are due have run", || async {
        let all = rows(&client, "orders").await;
        let orders = all.values().filter_map(|row| serde_json::from_str::<Order>(row).ok());
        let unpaid = orders.filter(|order| order.status == Status::AwaitingPayment);
        let late = unpaid.filter(|order| order.business_key.parse().is_ok_and(is_late)).count();
        if late == 0 { Ok(()) } else { Err(late) }
    })
    .await;
    assert!(!expiring.is_finished(), "the worker has failed");
    expiring.abort();

    let (mut ids, mut keys) = (BTreeSet::new(), BTreeSet::new());
    let all = rows(&client, "orders").await;
    for row in all.values() {
        let order: Order = serde_json::from_str(row).expect("an order");
        let number: u32 = order.business_key.parse().expect("a number");
        let without_step = if is_late(number) { Status::Cancelled } else { Status::AwaitingPayment };
        assert_eq!(order.status, fate(number).unwrap_or(without_step), "{row}");
        assert_eq!(order.fields.get("currency"), Some("\"EUR\""), "{row}");
        assert!(keys.insert(number), "two orders have the business key {number}");
        if order.status != Status::Cancelled {
            *balances.get_mut(&order.user_id).expect("a user") -= PRICE;
            for item in &order.items {
                *stock.get_mut(&item.product_id).expect("a product") -= i64::from(item.quantity);
            }
        }
        ids.insert(order.order_id);
    }
    assert!(ids == promised, "{} orders for {} promises", ids.len(), promised.len());
    for (table, expected) in [("product_stock", stock), ("user_balances", balances)] {
        let found = rows(&client, table).await.into_iter().map(|(key, row)| (key, row.parse().expect("a number")));
        assert_eq!(found.collect::<BTreeMap<String, i64>>(), expected, "{table}");
        assert!(expected.values().all(|number| *number >= 0), "{expected:?}");
    }
    for queue in ["queue.mails", "queue.order_timeouts"] {
        let rows = rows(&client, queue).await;
        let jobs = rows.keys().filter_map(|key| Some(key.strip_prefix("job/")?.split_once('}')?.1.to_owned()));
        assert!(jobs.collect::<BTreeSet<_>>() == ids, "{queue} must have one job for each order");
    }
    let mails = client.queue("mails").expect("a name");
    assert_eq!(insist(|| mails.count(None)).await.ready, ids.len() as u64);
    cluster.healthy().await;
    for view in ["orders_by_user", "user_stats", "pieces_sold"] {
        cluster.trivet(&["view", "verify", view]).ok();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn grpc_and_the_command_line_check_out_cancel_and_count_archived_orders() {
    let cluster = Cluster::of(1).await;
    let run = |line: &str| cluster.trivet(&line.split(' ').collect::<Vec<_>>());
    let buy = |rest: &str| run(&format!("order checkout --user ana --amount 5 {rest}"));
    run("order setup --shards 1").ok();
    for early in [buy("--key a --item tea"), run("order expire --once")] {
        assert!(early.code == 3 && early.err.contains("order setup --checkout"), "{early:?}");
    }
    run("order setup --checkout").ok();
    run("order expire --on-nodes off").ok();
    run("put product_stock tea 3").ok();
    run("put user_balances ana 700").ok();

    let mut service = OrdersClient::new(cluster.bare(1));
    let request = |key: &str, quantity, fields: &str| CheckoutRequest {
        order: Some(CreateOrderRequest {
            request_id: key.into(),
            business_key: key.into(),
            user_id: "ana".into(),
            amount: "5".into(),
            items: vec![grpc::Item { product_id: "tea".into(), quantity, ..Default::default() }],
            fields: fields.into(),
            ..Default::default()
        }),
        debit: "5".into(),
        jobs: vec![grpc::CheckoutJob { queue: "mails".into(), ..Default::default() }],
        ..Default::default()
    };
    refused(service.checkout(request("a", 2, "[]")).await, "INVALID_REQUEST");
    // The first checkout also creates its queue, which may exceed the node's default deadline.
    let first = eventually("the checkout is answered", || async {
        service.clone().checkout(request("a", 2, r#"{"rate": 1.10}"#)).await
    });
    let order = first.await.into_inner().order.expect("an order");
    assert_eq!(order.fields, r#"{"rate":1.10}"#);
    let details = |status: tonic::Status| {
        let info = status.get_details_error_info().expect("details");
        assert_eq!((status.code(), &*info.reason), (tonic::Code::FailedPrecondition, "PRECONDITION_FAILED"));
        serde_json::json!(info.metadata)
    };
    let short = service.checkout(request("b", 2, "")).await.expect_err("short");
    assert_eq!(details(short), serde_json::json!({ "product_id": "tea", "wanted": "2", "available": "1" }));
    let poor = service.checkout(request("b", 1, "")).await.expect_err("too little money");
    assert_eq!(details(poor), serde_json::json!({ "balance": "200" }));
    // The node has executed the requests of these calls without a connection to itself.
    assert_eq!(cluster.metric(1, "trivet_client_calls_total").await, 0.0);
    let short = buy("--key b --item tea:2");
    assert!(short.code == 3 && short.err.contains("tea is short: 2 wanted, 1 in stock"), "{short:?}");

    let late = buy("--key b --item tea --debit 2 --pay-within 1ms --field currency=EUR -o json").json();
    assert_eq!(late["order"]["currency"], "EUR");
    eventually("the timeout runs", || async {
        Some(run("order expire --once").ok()).filter(|said| said.contains("cancelled")).ok_or(())
    })
    .await;
    assert_eq!([run("get product_stock tea").ok().trim(), run("get user_balances ana").ok().trim()], ["1", "200"]);
    for to in ["paid", "shipped", "completed"] {
        run(&format!("order transition {} {to}", order.order_id)).ok();
    }
    let listed = eventually("the view is ready", || async {
        Some(run("order list ana -o json")).filter(|listed| listed.code == 0).ok_or(())
    })
    .await;
    assert!(listed.out.contains(r#""rate":1.10"#) && !listed.out.contains("trace"), "{listed:?}");
    run("order archive --older-than 0s").ok();
    for (live_only, expected) in [(true, (0, "0.00")), (false, (1, "5.00"))] {
        let stats = eventually("the views are ready", || {
            let (mut service, user_id) = (service.clone(), "ana".to_owned());
            async move { service.user_stats(UserStatsRequest { user_id, live_only, ..Default::default() }).await }
        });
        let stats = stats.await.into_inner();
        assert_eq!((stats.orders, stats.spent.as_str()), expected);
    }
    assert_eq!(run("order stats ana --with-archived -o json").json()["spent"], "5.00");

    for repeated in ["--field a=2", r#"--fields {"a":2}"#] {
        let twice = buy(&format!("--key c --item tea --field a=1 {repeated}"));
        assert!(twice.code == 2 && twice.err.contains("given twice"), "{twice:?}");
    }
    let first = buy(r#"--key c --item tea --debit 1 --fields {"ad":{"a":1,"b":2}} -o json"#).json();
    let again = buy(r#"--key c --item tea --debit 1 --fields {"ad":{"b":2,"a":1}}"#).ok();
    assert!(again.starts_with("submitted before as"), "{again}");

    run("put product_stock cup many").ok();
    run("put product_stock tea 1").ok();
    let no_stock = buy("--key d --item cup --item tea");
    assert!(no_stock.err.contains(r#"check the key "cup" of product_stock"#), "{no_stock:?}");
    assert!(!no_stock.err.contains(r#""tea""#), "{no_stock:?}");
    run("put user_balances ana much").ok();
    let id = first["order"]["order_id"].as_str().expect("an id");
    let no_balance = run(&format!("order transition {id} cancelled"));
    assert!(no_balance.err.contains(r#"check the key "ana" of user_balances"#), "{no_balance:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn the_nodes_expire_unpaid_checkouts_once_although_the_one_in_charge_is_killed() {
    let mut cluster = Cluster::relaxed(3).await;
    let run = |cluster: &Cluster, line: &str| cluster.trivet(&line.split(' ').collect::<Vec<_>>());
    let buy = |cluster: &Cluster, key: u32, within: &str| {
        let line = format!("order checkout --user ana --amount 5 --item tea --key {key} --pay-within {within} -o json");
        run(cluster, &line).json()["order"]["order_id"].as_str().expect("an id").to_owned()
    };
    run(&cluster, "order setup --shards 1 --checkout").ok();
    run(&cluster, "incr product_stock tea 10").ok();

    assert_eq!(run(&cluster, "order expire --on-nodes show -o json").json()["on_nodes"], true);
    run(&cluster, "order expire --on-nodes off").ok();
    let (paid, waiting) = (buy(&cluster, 0, "1ms"), buy(&cluster, 1, "1h"));
    run(&cluster, &format!("order transition {paid} paid")).ok();
    assert_eq!(run(&cluster, "order expire --on-nodes show -o json").json()["on_nodes"], false);
    run(&cluster, "order expire --on-nodes on").ok();

    let mut unpaid: Vec<String> = (2..6).map(|key| buy(&cluster, key, "1s")).collect();
    let leader = cluster.leader("queue.order_timeouts", "any").await.0;
    cluster.kill(leader);
    unpaid.push(buy(&cluster, 6, "1ms"));

    let unpaid = unpaid.iter().map(|id| (id, "cancelled"));
    for (id, status) in unpaid.chain([(&paid, "paid"), (&waiting, "awaiting_payment")]) {
        eventually("the order has its status", || async {
            let found = run(&cluster, &format!("order get {id}"));
            if found.out.contains(status) { Ok(()) } else { Err(found) }
        })
        .await;
    }
    assert_eq!(run(&cluster, "get product_stock tea").ok().trim(), "8");
}
