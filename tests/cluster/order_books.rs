//! The books of a shop after the payment: refunds, returns, late money, changes, exports, currencies and erasures.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use prost::Message;
use serde_json::{Value, json};
use tonic_types::StatusExt;
use trivet_base::types::Reason;
use trivet_client::orders::schema::INDEX_BY_CHANGE;
use trivet_client::orders::{Found, Orders, PageParams, Selection, Status, Update};
use trivet_wire::proto::orders::v1::orders_client::OrdersClient;
use trivet_wire::proto::orders::v1::{OrderStatus, StoredOrder, TransitionRequest};

use crate::harness::{Cluster, DEADLINE, Node, eventually, wait, with_long_deadline};
use crate::http::client::{JSON, ask};
use crate::mirror::pair::Region;

const FIRST_MS: u64 = 1_700_000_000_000;

/// A shop on so many nodes, with five pieces of tea and five cups.
async fn open_shop(nodes: u64, options: &str) -> Region {
    let shop = Region::new("shop", Cluster::of_nodes(nodes, Node::relax_timers)).await;
    shop.run(format!("order setup --shards 1 --checkout {options}").trim_end()).ok();
    for product in ["tea", "cup"] {
        shop.run(&format!("incr product_stock {product} 5")).ok();
    }
    await_views(&shop).await;
    shop
}

async fn await_views(shop: &Region) {
    eventually("the views are ready", || async {
        let views = shop.run("view list -o json").ok();
        if views.contains("BUILDING") { Err(views) } else { Ok(()) }
    })
    .await;
}

/// Runs an `order` command that prints one order as JSON.
#[track_caller]
fn order(shop: &Region, line: &str) -> Value {
    shop.run(&format!("order {line} -o json")).json()
}

/// Runs a command that creates an order, and moves that through these statuses. Returns its id.
#[track_caller]
fn place(shop: &Region, line: &str, statuses: &[&str]) -> String {
    let id = order(shop, line)["order"]["order_id"].as_str().expect("an id").to_owned();
    for status in statuses {
        shop.run(&format!("order transition {id} {status}")).ok();
    }
    id
}

/// Runs a change that its order must refuse with these words. Returns that order.
#[track_caller]
fn refusal(shop: &Region, line: &str, words: &str) -> Value {
    let refused = shop.run(&format!("order {line} -o json"));
    assert!(refused.code == 3 && refused.err.contains(words), "{line}: {refused:?}");
    let printed = refused.json_whatever();
    assert_eq!(printed["refused"], true);
    printed
}

/// What was ordered, received, refunded and kept.
fn sums(money: &Value) -> [f64; 4] {
    ["ordered", "received", "total_refunded", "kept"].map(|name| money[name].as_f64().expect("an amount"))
}

fn counter(shop: &Region, table: &str, key: &str) -> i64 {
    shop.run(&format!("get {table} {key}")).ok().trim().parse().expect("a number")
}

fn stock(shop: &Region) -> [i64; 2] {
    ["tea", "cup"].map(|product| counter(shop, "product_stock", product))
}

fn documents(shop: &Region, line: &str) -> Vec<Value> {
    shop.run(line).ok().lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn refunds_and_returns_count_once_although_the_leader_is_killed() {
    let mut shop = open_shop(3, "").await;
    let id = place(&shop, "checkout --user ana --key cart --amount 24 --item tea:3:6 --item cup:1:6", &["paid"]);
    let refund = |number: u32| format!("order update {id} --refund 6 --return tea --who desk --request r-{number}");
    shop.run(&refund(1)).ok();

    // The outcome of this attempt is open.
    let leader = shop.cluster.leader("orders", &id).await.0;
    let attempt = shop.spawn(&refund(2));
    shop.cluster.kill(leader);
    wait(attempt, DEADLINE);
    shop.run(&refund(2)).ok();
    for number in [1, 2] {
        let said = shop.run(&refund(number)).ok();
        assert!(said.starts_with("had updated") && said.contains("(12.00 "), "{said}");
    }
    assert_eq!(stock(&shop), [4, 4]);

    let before = order(&shop, &format!("get {id}"));
    assert_eq!((sums(&before["money"]), &before["returned"]), ([24.0, 24.0, 12.0, 12.0], &json!([2, 0])));
    for (change, words) in [
        ("--refund 12.01", "only 12.00 are left"),
        ("--refund 1 --return tea:2", "only 1 are left"),
        ("--refund 1 --return jug", "no such item"),
        ("--reject-refund", "no refund to reject"),
    ] {
        assert_eq!(refusal(&shop, &format!("update {id} {change}"), words)["version"], before["version"]);
    }

    shop.run(&format!("order transition {id} refunding")).ok();
    assert_eq!(refusal(&shop, &format!("transition {id} paid"), "reject the refund")["order"]["status"], "refunding");
    assert_eq!(order(&shop, &format!("update {id} --reject-refund"))["order"]["status"], "paid");
    assert_eq!(stock(&shop), [4, 4]);

    let closed = order(&shop, &format!("update {id} --refund 12 --return tea --return cup"));
    assert_eq!((&closed["order"]["status"], sums(&closed["money"])), (&json!("refunded"), [24.0, 24.0, 24.0, 0.0]));
    assert_eq!(closed["refunds"].as_array().map(Vec::len), Some(3));
    assert_eq!(stock(&shop), [5, 5]);
    refusal(&shop, &format!("transition {id} shipped"), "refunded is final");

    let [shown, trace] = ["get", "trace"].map(|command| shop.run(&format!("order {command} {id}")).ok());
    assert!(shown.contains("by desk for 1 x tea") && shown.contains("3 x tea at 6.00, 3 returned"), "{shown}");
    assert!(trace.contains("refund rejected") && trace.contains("12.00, 1 x tea, 1 x cup"), "{trace}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_late_payment_revives_its_order_or_waits_for_a_refund() {
    let shop = open_shop(1, "").await;
    let buy = |key: &str, item: &str| {
        place(&shop, &format!("checkout --user ana --key {key} --amount 9 --item {item} --pay-within 1ms"), &[])
    };
    let [revived, sold_out] = [buy("a", "tea"), buy("b", "cup:5")];
    eventually("the orders have timed out", || async { Some(stock(&shop)).filter(|it| *it == [5, 5]).ok_or(()) }).await;
    place(&shop, "checkout --user ben --key c --amount 2 --item cup", &[]);

    assert_eq!(order(&shop, &format!("transition {revived} paid"))["order"]["status"], "paid");
    for _repeat in 0..2 {
        let late = refusal(&shop, &format!("transition {sold_out} paid"), "do not ship it");
        assert_eq!((&late["order"]["status"], late["late_payment"].as_f64()), (&json!("cancelled"), Some(9.0)));
        assert_eq!(sums(&late["money"]), [9.0, 9.0, 0.0, 9.0]);
    }
    assert!(shop.run(&format!("order get {sold_out}")).ok().contains("received 9.00 after the cancellation"));

    assert_eq!(sums(&order(&shop, &format!("update {sold_out} --refund 9"))["money"]), [9.0, 9.0, 9.0, 0.0]);
    assert_eq!(stock(&shop), [4, 4]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refusal_carries_its_order_on_the_stream_over_grpc_and_over_http() {
    let shop = open_shop(1, "").await;
    let orders = Orders::new(shop.client.clone());
    let mut service = OrdersClient::with_interceptor(shop.cluster.bare(1), with_long_deadline);

    for (key, letters) in [("small", 1), ("large", 10_000)] {
        let text = "x".repeat(letters);
        let id = place(&shop, &format!("create --user ana --key {key} --amount 7.50 --field text={text}"), &["paid"]);

        let error = orders.update(&Update::new(&id, "again", "till").moving_to("paid")).await.expect_err("paid");
        let found = Found::of_refusal(&error).expect("an order");
        assert_eq!((error.reason, found.order.status), (Reason::PreconditionFailed, Status::Paid));
        assert_eq!(found.order.fields.get("text"), Some(&*format!("{text:?}")));
        assert_eq!(found.order.changed_ms(), Some(found.version.millis()));

        let request = TransitionRequest {
            order_id: id.clone(),
            to: OrderStatus::Paid.into(),
            who: "till".into(),
            request_id: "again".into(),
            ..Default::default()
        };
        let status = service.transition(request).await.expect_err("paid");
        let info = status.get_details_error_info().expect("details");
        assert_eq!(json!(info.metadata), json!({"status": "paid", "revision": "3", "kept": "7.50"}), "{key}");
        let trailer = status.metadata().get_bin("trivet-subject-bin").map(|value| value.to_bytes().expect("base64"));
        let stored = trailer.map(|bytes| StoredOrder::decode(bytes).expect("an order").order.expect("an order"));
        assert_eq!(stored.map(|order| order.order_id), (key == "small").then(|| id.clone()));

        let body = json!({"orderId": id, "to": "paid", "who": "till", "requestId": "again"}).to_string();
        let call = "POST /trivet.orders.v1.Orders/UpdateOrder";
        let reply = ask(shop.cluster.node(1).http, call, &[JSON, "trivet-timeout: 60s"], body.as_bytes()).await;
        reply.fails(412, "PRECONDITION_FAILED");
        let sent = reply.json()["order"].take();
        assert_eq!(json!([sent["orderId"], sent["status"], sent["kept"]]), json!([id, "ORDER_STATUS_PAID", "7.50"]));
        assert!(sent["fields"].as_str().is_some_and(|fields| fields.contains(&text)), "{sent}");
    }
}

/// Imports paid orders whose ids are these numbers. They were placed long ago.
async fn import(orders: &Orders, numbers: std::ops::Range<u64>) {
    let document = |number: u64| {
        let order = json!({
            "order_id": number.to_string(), "business_key": number.to_string(), "user_id": format!("u{}", number % 2),
            "status": "paid", "amount": 4, "items": [], "created_ms": FIRST_MS + number, "updated_ms": FIRST_MS + number,
        });
        Bytes::from(order.to_string())
    };
    for some in Vec::from_iter(numbers.map(document)).chunks(100) {
        orders.import(some).await.expect("imported");
    }
}

/// The ids in the export of all changes since a time, with the time of each.
fn changes(shop: &Region, since_ms: u64) -> BTreeMap<String, u64> {
    let change = |order: &Value| {
        (order["order_id"].as_str().expect("an id").to_owned(), order["trivet_changed_ms"].as_u64().expect("a time"))
    };
    documents(shop, &format!("order export --changed-since {since_ms}")).iter().map(change).collect()
}

/// Compares the export, the count and the pages of the changes since a time with these ids.
async fn assert_changed(shop: &Region, since_ms: u64, live: &[&str], archived: &[&str]) {
    let all = BTreeSet::from_iter(live.iter().chain(archived).map(|id| id.to_string()));
    assert_eq!(BTreeSet::from_iter(changes(shop, since_ms).into_keys()), all);
    assert_eq!(order(shop, &format!("list --changed-since {since_ms} --count"))["count"], all.len());

    let orders = Orders::new(shop.client.clone());
    let mut params = PageParams::of(Selection::all().changed_since(since_ms));
    params.page_size = 2;
    params.oldest_first = true;
    let mut listed = Vec::new();
    loop {
        let page = orders.page(&params).await.expect("listed").body;
        listed.extend(page.orders.into_iter().map(|found| found.order.order_id));
        let Some(token) = page.page_token else { break };
        params = params.at(token);
    }
    let mut by_age = Vec::from_iter(all);
    by_age.sort_by_key(|id| id.parse::<u64>().expect("a number"));
    assert_eq!(listed, by_age);

    let live_only = documents(shop, &format!("order list --changed-since {since_ms} --live-only -o json"));
    assert_eq!(live_only.len(), live.len());
    let of_user = documents(shop, &format!("order list u0 --changed-since {since_ms} -o json"));
    assert_eq!(of_user.len(), by_age.iter().filter(|id| id.ends_with(['0', '2', '4', '6', '8'])).count());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sync_finds_every_kind_of_change_with_and_without_the_index() {
    const ORDERS: u64 = 1_000;
    let shop = open_shop(1, "").await;
    let orders = Orders::new(shop.client.clone());
    import(&orders, 0..ORDERS).await;
    shop.run("order update 4 --refund 4").ok();

    let first = changes(&shop, 0);
    assert_eq!(first.len() as u64, ORDERS);
    let since_ms = first["4"] + 1;
    assert_changed(&shop, first["4"], &["4"], &[]).await;
    assert_changed(&shop, since_ms, &[], &[]).await;

    for line in
        ["update 1 --refund 1", "update 2 --field address=new", "transition 3 shipped", "archive --older-than 0s"]
    {
        shop.run(&format!("order {line}")).ok();
    }
    import(&orders, ORDERS..ORDERS + 1).await;
    assert_changed(&shop, since_ms, &["1", "2", "3", "1000"], &["4"]).await;
    assert_eq!(order(&shop, "get 2")["order"]["updated_ms"], FIRST_MS + 2);

    shop.run("order setup --index").ok();
    await_views(&shop).await;
    assert_changed(&shop, since_ms, &["1", "2", "3", "1000"], &["4"]).await;

    for line in ["update 5 --field address=new", "update 1 --refund 3", "archive --older-than 0s"] {
        shop.run(&format!("order {line}")).ok();
    }
    import(&orders, ORDERS + 1..ORDERS + 2).await;
    assert_changed(&shop, since_ms, &["2", "3", "5", "1000", "1001"], &["1", "4"]).await;
    assert_eq!(changes(&shop, 0).len() as u64, ORDERS + 2);
    shop.run(&format!("view verify {INDEX_BY_CHANGE}")).ok();

    // The background work of the node only adds to the counts, and a busy node may scan, so the cheapest round counts.
    let read_rows = || shop.cluster.metric(1, "trivet_storage_scan_rows_total");
    for call in ["export", "list --count", "list"] {
        eventually(&format!("`order {call}` reads few rows"), || async {
            let before = read_rows().await;
            shop.run(&format!("order {call} --changed-since {since_ms}")).ok();
            let rows = read_rows().await - before;
            println!("{call}: {rows} rows");
            if (1.0..=150.0).contains(&rows) { Ok(()) } else { Err(rows) }
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn apply_keeps_the_index_by_change_and_refuses_another_definition() {
    let shop = open_shop(1, "--index").await;
    let exported = shop.run("apply --export").ok();
    assert!(exported.contains(INDEX_BY_CHANGE) && exported.contains("with_changed_ms"), "{exported}");
    shop.write("shop.toml", &exported);
    let before = shop.run("table list -o json").json();
    shop.run("apply shop.toml").ok();
    let ids =
        |tables: &Value| Vec::from_iter(tables.as_array().expect("a list").iter().map(|table| table["id"].clone()));
    assert_eq!(ids(&shop.run("table list -o json").json()), ids(&before));

    shop.write("shop.toml", &exported.replace("with_changed_ms = true", "with_changed_ms = false"));
    let refused = shop.run("apply shop.toml --yes");
    assert!(refused.code != 0 && refused.said().contains("orders read the view order_index_by_change"), "{refused:?}");
}

/// The rows of a CSV file, each by the names of the columns.
fn sheet_rows(text: &str) -> Vec<BTreeMap<String, String>> {
    let mut lines = vec![vec![String::new()]];
    let mut is_quoted = false;
    let mut signs = text.strip_suffix('\n').expect("a last line break").chars().peekable();
    while let Some(sign) = signs.next() {
        let line = lines.last_mut().expect("a line");
        match sign {
            '"' if !is_quoted || signs.next_if_eq(&'"').is_none() => is_quoted = !is_quoted,
            ',' if !is_quoted => line.push(String::new()),
            '\n' if !is_quoted => lines.push(vec![String::new()]),
            _ => line.last_mut().expect("a cell").push(sign),
        }
    }

    let header = lines.remove(0);
    assert!(lines.iter().all(|line| line.len() == header.len()), "{text}");
    lines.into_iter().map(|line| header.iter().cloned().zip(line).collect()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_as_csv_has_the_money_and_keeps_text_as_text() {
    let shop = open_shop(1, "").await;
    assert_eq!(shop.run("order export --format csv").ok().lines().count(), 1, "an empty shop has only the header");

    let fields = json!({
        "vat": -1.5, "address": {"zip": "01067"}, "card": "4111111111111111", "phone": "+4915112345",
        "note": "say \"hi\",\nthen;=A1", "gift": "@SUM(A1)",
    });
    let create = ["order", "create", "--user", "=1+1", "--key", "007", "--amount", "24", "--currency", "EUR"];
    let more =
        ["--item", "tea:2:12", "--created", "2026-01-31T12:00:00Z", "--fields", &fields.to_string(), "-o", "json"];
    let created = shop.cluster.trivet(&[&create[..], &more].concat()).json();
    let id = created["order"]["order_id"].as_str().expect("an id");
    shop.run(&format!("order transition {id} paid")).ok();
    let changed_ms = order(&shop, &format!("update {id} --refund 12 --return tea"))["changed_ms"].to_string();

    let said = shop.run("order export books.csv --fields vat,address.zip,card,phone,note,gift,vta");
    assert!(said.err.contains("no exported order has the field vta") && !said.err.contains("field vat"), "{said:?}");
    assert_eq!(said.ok(), "exported 1 order to books.csv\n");
    let rows = sheet_rows(&shop.read("books.csv"));
    assert_eq!(rows.len(), 1);
    for (column, cell) in [
        ("order_id", id),
        ("business_key", "'007"),
        ("user_id", "''=1+1"),
        ("status", "paid"),
        ("currency", "EUR"),
        ("ordered", "24.00"),
        ("received", "24.00"),
        ("total_refunded", "12.00"),
        ("kept", "12.00"),
        ("created", "2026-01-31T12:00:00.000Z"),
        ("changed_ms", &changed_ms),
        ("items", r#"[{"product_id":"tea","quantity":2,"price":12.00,"trivet_returned":1}]"#),
        ("vat", "-1.5"),
        ("address.zip", "'01067"),
        ("card", "'4111111111111111"),
        ("phone", "'+4915112345"),
        ("note", "say \"hi\",\nthen;''=A1"),
        ("gift", "''@SUM(A1)"),
    ] {
        assert_eq!(rows[0][column], cell, "{column}");
    }

    let all_fields = sheet_rows(&shop.run("order export --format csv").ok())[0]["fields"].replace(";''", ";");
    assert_eq!(serde_json::from_str::<Value>(&all_fields).expect("JSON"), fields);
    shop.fails("order export books.csv", 1, "--force");
    shop.fails("order export books.csv --force --step unknown", 1, "unknown");
    assert_eq!(sheet_rows(&shop.read("books.csv")), rows);
    shop.fails("order export --fields vat", 2, "--format csv");
}

#[tokio::test(flavor = "multi_thread")]
async fn totals_and_exports_add_up_all_refunds_also_after_archiving_and_an_import() {
    let shop = open_shop(1, "").await;
    let sell = |key: &str, rest: &str, statuses: &[&str]| {
        place(&shop, &format!("create --user ana --key {key} --amount {rest}"), statuses)
    };
    sell("by-status", "24 --currency EUR", &["paid", "refunding", "refunded"]);
    let by_amount = sell("by-amount", "24 --currency EUR", &["paid"]);
    let mixed = sell("mixed", "24 --currency EUR", &["paid"]);
    let yen = sell("yen", "1500 --currency JPY", &["paid", "shipped", "completed"]);
    for change in [
        format!("{by_amount} --refund 24"),
        format!("{mixed} --refund 6"),
        format!("{mixed} --to refunding"),
        format!("{mixed} --to refunded"),
        format!("{yen} --refund 500"),
    ] {
        shop.run(&format!("order update {change}")).ok();
    }

    let assert_books = |shop: &Region| {
        let stats = order(shop, "stats ana");
        let of_currency = |it: &Value| json!([it["currency"], it["ordered"], it["total_refunded"], it["spent"]]);
        let currencies: Value = stats["currencies"].as_array().expect("a list").iter().map(of_currency).collect();
        let yen = json!(["JPY", "1500.00", "500.00", "1000.00"]);
        assert_eq!(currencies, json!([["EUR", "72.00", "72.00", "0.00"], yen]));
        assert_eq!(of_currency(&stats), yen);
        let text = shop.run("order stats ana").ok();
        assert!(text.contains("refunded  72.00 EUR") && text.contains("refunded  500.00 JPY"), "{text}");

        let mut exported = documents(shop, "order export");
        exported.sort_by_key(|order| order["business_key"].to_string());
        let money = Vec::from_iter(exported.iter().map(|order| sums(&order["trivet_money"])));
        let whole = [24.0, 24.0, 24.0, 0.0];
        assert_eq!(money, [whole, whole, whole, [1500.0, 1500.0, 500.0, 1000.0]]);
        assert!(exported.iter().all(|order| order.get("trivet_changed_ms").is_none()), "{exported:?}");
        exported
    };
    let live = assert_books(&shop);
    assert!(shop.run("order archive --older-than 0s").ok().starts_with("archived 4 orders"));
    assert_eq!(assert_books(&shop), live);

    let copy = open_shop(1, "").await;
    copy.write("orders.jsonl", &shop.run("order export --changed-since 0").ok());
    copy.run("order import orders.jsonl").ok();
    assert_eq!(assert_books(&copy), live);
    let stored = copy.run("scan orders -o json").ok();
    assert!(!stored.contains("trivet_money") && !stored.contains("trivet_changed_ms"), "{stored}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_balance_pays_in_one_currency_and_gets_its_debit_back() {
    let shop = open_shop(1, "").await;
    shop.run("incr user_balances ana 1000").ok();
    let buy = |key: &str, currency: &str| {
        format!("checkout --user ana --key {key} --amount 4 --debit 4 --currency {currency} --item tea")
    };
    let euros = place(&shop, &buy("a", "EUR"), &[]);
    shop.fails(&format!("order {}", buy("b", "USD")), 3, "the balance is too low");
    assert_eq!((counter(&shop, "user_balances", "ana"), stock(&shop)), (600, [4, 5]));

    shop.run("incr user_balances {ana}/USD 500").ok();
    let dollars = place(&shop, &buy("b", "USD"), &[]);
    let balances = || ["ana", "{ana}/USD"].map(|key| counter(&shop, "user_balances", key));
    assert_eq!(balances(), [600, 100]);

    for (id, expected) in [(dollars, [600, 500]), (euros, [1000, 500])] {
        shop.run(&format!("order transition {id} cancelled")).ok();
        assert_eq!(balances(), expected);
    }
}

/// The tables and views that have this text in a key or a value.
fn tables_with(shop: &Region, text: &str) -> Vec<String> {
    let tables = shop.run("table list -o json").json();
    let names = tables.as_array().expect("a list").iter().map(|table| table["name"].as_str().expect("a name"));
    let names = BTreeSet::from_iter(names);
    assert!(["orders", "order_keys", "user_stats", INDEX_BY_CHANGE].iter().all(|name| names.contains(name)));

    let has_text = |name: &&str| shop.run(&format!("scan {name} -o json")).ok().contains(text);
    names.into_iter().filter(has_text).map(str::to_owned).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erasure_keeps_the_books_and_holds_after_a_restore_and_a_rollback() {
    let shop = open_shop(1, "--index").await;
    let content = r#"--user secret-ana --amount 12 --item tea --fields {"vat":1.92,"address":{"country":"DE","street":"secret"}}"#;
    let [first, second] = ["1", "2"].map(|cart| format!("checkout --key secret-ana@example.org/{cart} {content}"));
    let archived = place(&shop, &first, &["paid", "shipped", "completed"]);
    shop.run("order archive --older-than 0s").ok();
    let open = place(&shop, &second, &["paid"]);

    let erase = "order erase --user secret-ana --yes";
    let planned = shop.run("order erase --user secret-ana --dry-run").ok();
    assert!(planned.contains("1 open order will refuse") && planned.contains("fields address, vat"), "{planned}");
    shop.fails(erase, 3, "it is paid");
    shop.run(&format!("order update {open} --refund 12 --note secret")).ok();
    shop.fails(erase, 3, "--keep");
    shop.run("order setup --keep vat,address.country").ok();

    shop.run("backup place").ok();
    let before = shop.run("snapshot").ok().trim().to_owned();
    assert!(tables_with(&shop, "secret").contains(&"order_keys".to_owned()));
    let erased = shop.run(&format!("{erase} -o json")).json();
    assert_eq!(erased["removed_fields"], json!(["address.street"]));

    let assert_erased = |when: &str| {
        assert_eq!(tables_with(&shop, "secret"), Vec::<String>::new(), "{when}");
        for (id, refunded) in [(&archived, 0.0), (&open, 12.0)] {
            let found = order(&shop, &format!("get {id}"));
            let kept = json!([found["order"]["user_id"], found["order"]["vat"], found["order"]["address"]]);
            assert_eq!(kept, json!([erased["new_user_id"], 1.92, {"country": "DE"}]), "{when}");
            assert_eq!(sums(&found["money"]), [12.0, 12.0, refunded, 12.0 - refunded], "{when}");
        }
        for repeat in [&first, &second] {
            shop.fails(&format!("order {repeat}"), 1, "KEY_TAKEN");
        }
        assert!(tables_with(&shop, &open).contains(&"trivet.erasures".to_owned()), "{when}");
        assert_eq!(shop.run("order erase --again").ok(), "all earlier erasures still hold\n", "{when}");
    };
    assert_erased("after the erasure");

    let rolled_back = shop.run(&format!("rollback orders --all --to {before} --yes"));
    assert!(rolled_back.code == 0 && rolled_back.err.contains("repeated in 2 orders"), "{rolled_back:?}");
    assert_erased("after the rollback");

    let restored = shop.run("restore place --replace --yes");
    assert!(restored.said().contains("repeated in 2 orders"), "{restored:?}");
    restored.ok();
    await_views(&shop).await;
    assert_erased("after the restore");
    shop.fails("order erase --again --user secret-ana", 2, "--again");
}
