//! The pages of orders: lists, counts, the search, one order, and the refusals of their calls.

use serde_json::{Value, json};

use super::browser::{Browser, ENTER};
use super::{log_in, open};
use crate::harness::{Cluster, eventually};
use crate::security::Secured;

const MARKUP: &str = "<img src=x onerror=document.body.remove()>";
const IDS: &str = ".listed td:first-child > a";
/// The number of imported orders. They fill two pages and a part of a third.
const IMPORTED: u64 = 60;

/// Records the requests of the page in `requests`. A call whose method is in `replies` gets the next of its responses
/// from there, each a status and a body.
const INTERCEPT: &str = "(() => {
    const send = fetch;
    Object.assign(window, { requests: [], replies: {} });
    window.fetch = async (url, options) => {
        const name = url.split('/').at(-1);
        requests.push(name);
        const [status, body] = replies[name]?.shift() ?? [];
        return status ? Response.json(body, { status }) : send(url, options);
    };
})()";

fn run(cluster: &Cluster, line: &str) -> String {
    cluster.trivet(&line.split(' ').collect::<Vec<_>>()).ok()
}

/// Submits an order with these options, and returns its id.
fn create(cluster: &Cluster, options: &str) -> String {
    run(cluster, &format!("order create {options}")).split(' ').nth(1).expect("an order id").to_owned()
}

async fn requests_of(browser: &Browser, name: &str) -> u64 {
    browser.value(&format!("requests.filter((name) => name === {name:?}).length")).await.as_u64().expect("a number")
}

async fn reply(browser: &Browser, method: &str, responses: Value) {
    browser.value(&format!("replies.{method} = {responses}")).await;
}

/// Waits until the console knows of this table or view.
async fn knows(browser: &Browser, table: &str) {
    browser.visit("tables").await;
    browser.counts(&format!("td a[href='#rows?table={table}']"), 1).await;
}

/// Waits until the console shows this state of a view.
async fn index_is(browser: &Browser, view: &str, state: &str) {
    browser.visit("tables").await;
    browser.shows(&format!("tr:has(a[href='#rows?table={view}']) [data-name=State]"), state).await;
}

async fn search(browser: &Browser, text: &str) {
    browser.fill("search", text).await;
    browser.press(ENTER).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_console_lists_counts_finds_and_shows_orders() {
    let Some(browser) = Browser::start().await else { return };
    let cluster = Cluster::of(1).await;
    open(&browser, &cluster, 1).await;
    browser.value(INTERCEPT).await;
    browser.visit("orders").await;
    browser.shows(".off", "Run trivet order setup").await;
    browser.check("orders-not-set-up").await;

    run(&cluster, "order setup --shards 2");
    knows(&browser, "order_keys").await;
    browser.visit("orders").await;
    browser.shows(".empty", "No orders yet").await;

    import(&cluster);
    browser.click(".reload").await;
    pages_lead_in_both_directions(&browser).await;
    only_a_click_reads_or_counts(&browser).await;
    a_long_scan_names_the_next_step(&browser).await;

    run(&cluster, "order setup --index");
    for view in ["order_index_by_time", "order_index_by_status", "order_index_by_change"] {
        index_is(&browser, view, "Healthy").await;
    }
    browser.visit("orders").await;
    pages_lead_in_both_directions(&browser).await;
    browser.counts(".listed .card > small", 0).await;

    the_search_finds_ids_keys_and_users(&browser, &cluster).await;
    an_order_shows_all_its_parts(&browser, &cluster).await;
    credit_notes_and_erased_orders_are_marked(&browser, &cluster).await;
    a_late_payment_is_shown_and_found_by_its_time(&browser, &cluster).await;
    a_list_names_the_view_that_it_waits_for(&browser, &cluster).await;
}

/// Imports orders whose numbers grow with their time. Every second one is paid, and every third is of the user `u-0`.
fn import(cluster: &Cluster) {
    let line = |number: u64| {
        let order = json!({
            "order_id": format!("n-{number}"),
            "business_key": format!("cart-{number}"),
            "user_id": format!("u-{}", number % 3),
            "status": if number.is_multiple_of(2) { "paid" } else { "completed" },
            "amount": 10 + number,
            "items": [{ "product_id": "tea", "quantity": 1 }],
            "created_ms": 1_700_000_000_000 + 60_000 * number,
        });
        format!("{order}\n")
    };

    let file = cluster.root().join("orders.jsonl");
    std::fs::write(&file, (0..IMPORTED).map(line).collect::<String>()).expect("written");
    cluster.trivet(&["order", "import", &file.to_string_lossy()]).ok();
}

/// The ids of the imported orders whose numbers are multiples of `step`, newest first.
fn newest(step: u64) -> Vec<String> {
    (0..IMPORTED).rev().filter(|number| number.is_multiple_of(step)).map(|number| format!("n-{number}")).collect()
}

async fn lists(browser: &Browser, ids: &[String]) {
    browser.until(IDS, &format!("{ids:?}"), |shown| shown == ids).await;
    browser.arrives("orders").await;
}

async fn pages_lead_in_both_directions(browser: &Browser) {
    let all = newest(1);
    let pages: Vec<_> = all.chunks(25).collect();
    lists(browser, pages[0]).await;

    for (link, page) in [("next", 1), ("next", 2), ("previous", 1), ("previous", 0), ("next", 1), ("first", 0)] {
        browser.click(&format!(".pager .{link}")).await;
        lists(browser, pages[page]).await;
        browser.counts(".pager .previous", usize::from(page > 0)).await;
        browser.counts(".pager .next", usize::from(page < 2)).await;
    }
    browser.check("orders").await;

    browser.click(".tabs a[href$='status=paid']").await;
    lists(browser, &newest(2)[..25]).await;
    browser.click(".pager .next").await;
    lists(browser, &newest(2)[25..]).await;
    browser.click(".count").await;
    browser.shows(".total", "30 orders in all").await;
}

async fn only_a_click_reads_or_counts(browser: &Browser) {
    browser.go("orders?status=refunded").await;
    browser.shows(".empty", "No order has this status").await;

    browser.value("requests.length = 0").await;
    browser.go("orders").await;
    browser.shows(".listed .card > small", "trivet order setup --index").await;
    // A live page would load again within this many refreshes.
    eventually("ten refreshes", || async { (requests_of(browser, "cluster").await >= 10).then_some(()).ok_or(()) })
        .await;
    assert_eq!(requests_of(browser, "ListOrders").await, 1);
    assert_eq!(requests_of(browser, "CountOrders").await, 0);
}

/// These responses need a huge shop, so the test supplies them.
async fn a_long_scan_names_the_next_step(browser: &Browser) {
    let unfinished = json!([409, { "pageToken": "AAAA" }]);
    reply(browser, "CountOrders", json!(vec![&unfinished; 64])).await;
    browser.click(".count").await;
    browser.shows("[role=alert]", "run trivet order list --count").await;

    reply(browser, "CountOrders", json!([unfinished, [200, { "count": "250000" }]])).await;
    browser.click(".count").await;
    browser.shows(".total", "250,000 orders in all").await;
    browser.counts("[role=alert]", 0).await;

    let too_many = "the shop has too many orders for a list without an index: run `trivet order setup --index`";
    for (status, reason, message) in [(412, "PRECONDITION_FAILED", too_many), (504, "DEADLINE_EXCEEDED", "too late")] {
        browser.go("orders?page=AAAA").await;
        browser.shows("[role=alert]", "start again from the first page").await;

        reply(browser, "ListOrders", json!([[status, { "reason": reason, "message": message }]])).await;
        browser.click(".tabs a").await;
        browser.shows("[role=alert]", "run trivet order setup --index").await;
        browser.counts("input[name=search]", 1).await;
    }
}

async fn the_search_finds_ids_keys_and_users(browser: &Browser, cluster: &Cluster) {
    for (text, label, id) in [("n-7", "with this id", "n-7"), ("cart-8", "with this business key", "n-8")] {
        search(browser, text).await;
        browser.shows(".match h2", label).await;
        assert_eq!(browser.texts(".match td:first-child > a").await, [id]);
        browser.counts(".listed, [role=alert]", 0).await;
    }

    search(browser, "u-0").await;
    lists(browser, &newest(3)).await;
    browser.click(".tabs a[href$='status=paid']").await;
    lists(browser, &newest(6)).await;
    browser.click(".count").await;
    browser.shows(".total", "10 orders in all").await;

    // One text can be the id of an order, the key of another, and a user.
    let by_key = create(cluster, "--user n-7 --key n-7 --amount 1");
    search(browser, "n-7").await;
    lists(browser, std::slice::from_ref(&by_key)).await;
    assert_eq!(browser.texts(".match td:first-child > a").await, ["n-7", &by_key]);
    browser.check("orders-search").await;

    // No order id can have these characters.
    search(browser, "{a b}/ü").await;
    browser.shows(".empty", "No order has this id, business key or user").await;
    browser.counts("[role=alert]", 0).await;
    browser.go("order?id=none").await;
    browser.shows("[role=alert]", "check the id").await;
}

async fn an_order_shows_all_its_parts(browser: &Browser, cluster: &Cluster) {
    let steps = cluster.root().join("steps.toml");
    std::fs::write(&steps, "packed = { status = 'paid', after = ['paid'] }").expect("written");
    cluster.trivet(&["order", "steps", "--set", &steps.to_string_lossy()]).ok();

    let items = r#"--item tea:2:6.25 --item post:1:4.90 --no-stock post --item-fields {"size":"L"} --item-fields {}"#;
    let fields = r#"--fields {"points":1152921504606846977,"zip":"01067","gift":true}"#;
    let id = create(cluster, &format!("--user guest --key web-1 --amount 17.40 --currency EUR {items} {fields}"));
    cluster.trivet(&["order", "transition", &id, "paid", "--who", "till", "--note", MARKUP]).ok();
    run(cluster, &format!(r#"order update {id} --to packed --who bo --fields {{"gift":null,"box":7}} --job labels"#));
    run(cluster, &format!("order update {id} --refund 2.50 --return tea --user ana --who support"));

    browser.go("orders").await;
    browser.shows(".listed tr:first-child [data-name=Amount]", "14.90 EUR").await;
    browser.click(IDS).await;
    for (part, texts) in [
        ("h1", &[&id, "Paid"][..]),
        (".order .facts", &["ana", "web-1", "after refunds\n14.90 EUR", "Step\npacked", "Last change"]),
        (".order .facts", &["Ordered\n17.40 EUR", "Received\n17.40 EUR", "Refunded\n2.50 EUR", "Kept\n14.90 EUR"]),
        (".refunds li", &["2.50 EUR by support", "Returned 1 × tea"]),
        (".items", &["tea 1 returned\nsize: L", "6.25 EUR", "post Without stock"]),
        (".fields", &["points\n1152921504606846977", "zip\n01067", "box\n7"]),
        (".trace li:first-child", &["Paid by till", MARKUP]),
        (".updates li:first-child", &["by support", "Refunded 2.50 EUR", "from the user guest to ana"]),
        (".updates li:last-child", &["Moved to packed", "Set box to 7", "Removed gift", "Put the job labels"]),
    ] {
        for text in texts {
            browser.shows(part, text).await;
        }
    }
    assert!(!browser.texts("main").await.concat().contains("trivet_"), "reserved fields are no own fields");
    browser.counts("main img", 0).await;
    browser.check("order").await;

    browser.click(".order .facts a").await;
    lists(browser, &[id]).await;
}

async fn credit_notes_and_erased_orders_are_marked(browser: &Browser, cluster: &Cluster) {
    let credit = create(cluster, "--user cy --key return-1 --amount 1500 --credit-note --currency JPY");
    run(cluster, &format!("order transition {credit} cancelled"));
    run(cluster, "order erase --user cy --yes");
    browser.go(&format!("order?id={credit}")).await;
    browser.shows(".order .facts", "Credit note\n-1500.00 JPY").await;
    browser.shows(".notice", "was erased").await;
    browser.check("erased-order").await;

    run(cluster, "order archive --older-than 1d");
    browser.go("orders?search=cart-1").await;
    browser.shows(".match", "Archived").await;
    browser.click(".match a").await;
    browser.shows("h1", "Archived").await;
    browser.shows(".order .facts", "11.00").await;
}

async fn a_late_payment_is_shown_and_found_by_its_time(browser: &Browser, cluster: &Cluster) {
    run(cluster, "order create --user dee --key late-1 --amount 8 --created 2020-01-01");
    let late = create(cluster, "--user dee --key late-2 --amount 9 --created 2020-01-01");
    run(cluster, &format!("order transition {late} cancelled"));
    let refused = cluster.trivet(&["order", "transition", &late, "paid", "-o", "json"]).json_whatever();

    // The field has the time of the browser's zone.
    let local = format!("{0} - new Date({0}).getTimezoneOffset() * 60000", refused["changed_ms"]);
    let since = browser.value(&format!("new Date({local}).toISOString().slice(0, -1)")).await;
    browser.go(&format!("orders?changed={}", since.as_str().expect("a time"))).await;
    lists(browser, std::slice::from_ref(&late)).await;
    browser.click(".count").await;
    browser.shows(".total", "1 order in all").await;
    browser.click(".tabs a[href$='status=paid']").await;
    browser.shows(".empty", "No order with this status has changed").await;
    browser.go("orders?changed=soon").await;
    browser.shows("[role=alert]", "is not valid").await;

    browser.go(&format!("order?id={late}")).await;
    browser.shows(".late", "Do not ship the order, and refund 9.00").await;
    browser.shows(".updates", "Received 9.00 after the cancellation").await;
    browser.check("late-payment").await;
}

async fn a_list_names_the_view_that_it_waits_for(browser: &Browser, cluster: &Cluster) {
    run(cluster, "view pause order_index_by_time");
    index_is(browser, "order_index_by_time", "Paused").await;
    reply(browser, "ListOrders", json!([[504, { "reason": "DEADLINE_EXCEEDED", "message": "too late" }]])).await;
    browser.visit("orders").await;
    browser.shows("[role=alert]", "The view order_index_by_time is paused").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_pages_of_orders_need_the_rights_on_their_tables() {
    let Some(browser) = Browser::start().await else { return };
    let cluster = Secured::of(1);
    for line in [
        "order setup",
        "order create --user private --key cart-1 --amount 12.50",
        "role create support --table orders,orders_archive,order_keys --allow read",
        "user create ana --role viewer,support --password-file password",
        "user create bo --role viewer --password-file password",
    ] {
        cluster.admin(line);
    }
    browser.open(&format!("https://127.0.0.1:{}/", cluster.0.node(1).http)).await;

    log_in(&browser, "ana").await;
    knows(&browser, "order_keys").await;
    browser.visit("orders").await;
    browser.click(".count").await;
    browser.shows(".total", "1 order in all").await;
    search(&browser, "private").await;
    browser.shows(".listed h2", "private").await;
    let id = browser.texts(IDS).await.concat();
    search(&browser, "cart-1").await;
    browser.click(".match a").await;
    browser.shows(".order", "12.50").await;

    browser.click(".session button").await;
    log_in(&browser, "bo").await;
    for hash in ["orders", "orders?search=cart-1", &format!("order?id={id}")] {
        browser.go(hash).await;
        browser.shows("[role=alert]", "lacks the right 'read' on orders: ask an administrator").await;
        assert!(!browser.texts("main").await.concat().contains("private"), "{hash}");
        browser.check("orders-denied").await;
    }
}
