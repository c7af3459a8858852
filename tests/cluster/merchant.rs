//! What a merchant asks of all orders, on a real cluster: pages, counts, exports, currencies and erasure.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde_json::{Value, json};
use trivet_base::types::{ReadLevel, Reason};
use trivet_client::Client;
use trivet_client::orders::schema::{INDEX_BY_STATUS, INDEX_BY_TIME, SetUp};
use trivet_client::orders::{
    ArchiveParams, Found, ListParams, OrderPage, Orders, PageParams, Selection, Status, Update,
};
use trivet_wire::proto::orders::v1::EraseUserRequest;
use trivet_wire::proto::orders::v1::orders_client::OrdersClient;

use crate::harness::{Cluster, client_options, eventually, with_long_deadline};

const INDEX: [&str; 2] = [INDEX_BY_TIME, INDEX_BY_STATUS];
const DAY_MS: u64 = 86_400_000;
const FIRST_MS: u64 = 19_000 * DAY_MS;

/// The orders of a shop, as a naive program keeps them.
struct NaiveShop {
    /// The time, user and status of each order, and whether it is archived.
    orders: BTreeMap<String, (u64, String, Status, bool)>,
    random: u64,
}

impl NaiveShop {
    fn draw(&mut self, below: u64) -> u64 {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.random >> 33) % below
    }

    /// Imports orders of which many have the same time, with ids that look like dates or begin with each other.
    async fn import(&mut self, orders: &Orders, count: u64) {
        let mut documents: Vec<Bytes> = Vec::new();
        for _ in 0..count {
            let number = self.orders.len();
            let id = if number.is_multiple_of(2) { format!("2024-{number}") } else { format!("#{number}") };
            let created_ms = FIRST_MS + self.draw(9) * DAY_MS + self.draw(2);
            let user = format!("user {}", self.draw(3));
            let status = Status::ALL[self.draw(7) as usize];

            let document = json!({
                "order_id": id, "business_key": id, "user_id": user, "status": status, "amount": 1, "items": [],
                "created_ms": created_ms, "updated_ms": created_ms,
            });
            documents.push(document.to_string().into());
            self.orders.insert(id, (created_ms, user, status, false));
        }
        orders.import(&documents).await.expect("imported");
    }

    fn draw_selection(&mut self) -> Selection {
        let mut selection = Selection::all();
        for _ in 0..self.draw(3) {
            selection = selection.in_status(Status::ALL[self.draw(7) as usize]);
        }
        selection.since_ms = (self.draw(2) == 0).then(|| FIRST_MS + self.draw(5) * DAY_MS + self.draw(2));
        selection.until_ms = (self.draw(2) == 0).then(|| FIRST_MS + (3 + self.draw(6)) * DAY_MS + self.draw(2));
        selection.user_id = (self.draw(4) == 0).then(|| format!("user {}", self.draw(3)));
        if self.draw(3) == 0 { selection.with_archived() } else { selection.live_only() }
    }

    /// The selected ids, oldest first.
    fn select(&self, selection: &Selection) -> Vec<String> {
        let times = selection.since_ms.unwrap_or(0)..selection.until_ms.unwrap_or(u64::MAX);
        let mut selected = Vec::from_iter(self.orders.iter().filter(|(_, (created_ms, user, status, archived))| {
            times.contains(created_ms)
                && (selection.statuses.is_empty() || selection.statuses.contains(status))
                && selection.user_id.as_ref().is_none_or(|wanted| wanted == user)
                && !(selection.live_only && *archived)
        }));
        selected.sort_by_key(|(id, (created_ms, ..))| (*created_ms, *id));
        selected.into_iter().map(|(id, _)| id.clone()).collect()
    }

    /// Compares pages in both directions, counts and exports of drawn selections with the cluster.
    async fn compare(&mut self, orders: &Orders) {
        for _ in 0..10 {
            let mut params = PageParams::of(self.draw_selection());
            params.page_size = 3 + self.draw(20) as u32;
            params.oldest_first = self.draw(2) == 0;

            let mut expected = self.select(&params.selection);
            if !params.oldest_first {
                expected.reverse();
            }
            assert_pages(orders, &params, &expected).await;

            let mut selection = params.selection;
            selection.with_archived = false;
            let mut expected = self.select(&selection);
            assert_eq!(orders.count(&selection).await.expect("counted").body, expected.len() as u64, "{selection:?}");
            expected.sort();
            assert_eq!(exported(orders, &selection).await, expected, "{selection:?}");
        }
    }
}

fn ids(page: &OrderPage) -> Vec<String> {
    page.orders.iter().map(|found| found.order.order_id.clone()).collect()
}

/// Goes to the last page, and back to the first.
async fn assert_pages(orders: &Orders, params: &PageParams, expected: &[String]) {
    let mut pages = vec![orders.page(params).await.expect("listed").body];
    while let Some(token) = pages[pages.len() - 1].page_token.clone() {
        pages.push(orders.page(&params.at(token)).await.expect("listed").body);
    }
    assert_eq!(Vec::from_iter(pages.iter().flat_map(ids)), expected, "{params:?}");

    let mut page = pages.pop().expect("a page");
    while let Some(earlier) = pages.pop() {
        let later = ids(&page);
        page = orders.page(&params.at(page.previous_token.expect("a token"))).await.expect("listed").body;
        assert_eq!(ids(&page), ids(&earlier), "{params:?}");

        let forward = orders.page(&params.at(page.page_token.clone().expect("a token"))).await.expect("listed").body;
        assert_eq!(ids(&forward), later, "{params:?}");
    }
    assert_eq!(page.previous_token, None, "{params:?}");
}

async fn exported(orders: &Orders, selection: &Selection) -> Vec<String> {
    let mut page = orders.export(selection, None).await.expect("exported").body;
    let mut all = ids(&page);
    while let Some(token) = page.page_token {
        page = orders.export(selection, Some(&token)).await.expect("exported").body;
        all.extend(ids(&page));
    }
    all.sort();
    all
}

async fn connect(cluster: &Cluster) -> Orders {
    Orders::new(Client::connect(&cluster.endpoints(), client_options()).await.expect("connected"))
}

fn run(cluster: &Cluster, line: &str) -> crate::harness::Finished {
    cluster.trivet(&Vec::from_iter(line.split(' ')))
}

/// Runs a command that creates an order, and returns its id.
fn place(cluster: &Cluster, line: &str) -> String {
    run(cluster, &format!("order {line} -o json")).json()["order"]["order_id"].as_str().expect("an id").to_owned()
}

async fn await_views(cluster: &Cluster) {
    eventually("the views are ready", || async {
        let views = run(cluster, "view list -o json").ok();
        if views.contains("BUILDING") { Err(views) } else { Ok(()) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn pages_counts_and_exports_agree_with_a_naive_shop_with_and_without_the_index() {
    let mut cluster = Cluster::relaxed(3).await;
    // With so many shards, a count or an export takes several calls.
    cluster.create_hash_table("orders_archive", 18).await;
    let orders = connect(&cluster).await;
    let mut set_up = SetUp { shards: 2, checkout: true, ..SetUp::default() };
    orders.set_up(&set_up).await.expect("set up");
    await_views(&cluster).await;

    let mut shop = NaiveShop { orders: BTreeMap::new(), random: 7 };
    shop.import(&orders, 60).await;
    shop.compare(&orders).await;

    for id in orders.archive(&ArchiveParams::default()).await.expect("archived").body.order_ids {
        shop.orders.get_mut(&id).expect("known").3 = true;
    }
    shop.import(&orders, 90).await;
    shop.compare(&orders).await;

    set_up.index = true;
    orders.set_up(&set_up).await.expect("set up");
    await_views(&cluster).await;
    let orders = connect(&cluster).await;
    for id in shop.select(&Selection::all().in_status(Status::Paid)) {
        orders
            .update(&Update::new(&id, "ship", "shop").moving_to("shipped").for_user("user 0"))
            .await
            .expect("allowed");
        let (_, user, status, _) = shop.orders.get_mut(&id).expect("known");
        "user 0".clone_into(user);
        *status = Status::Shipped;
    }
    cluster.kill(1);
    shop.compare(&orders).await;

    for view in INDEX {
        run(&cluster, &format!("view pause {view}")).ok();
    }
    shop.import(&orders, 5).await;
    let all = Selection::all().with_archived();
    assert_pages(&orders, &PageParams::of(all.clone()), &Vec::from_iter(shop.select(&all).into_iter().rev())).await;
    assert_eq!(orders.count(&all).await.expect("counted").body, shop.select(&all).len() as u64);

    // The client still knows of the views.
    for view in INDEX {
        run(&cluster, &format!("view drop {view} --yes")).ok();
    }
    shop.compare(&orders).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_merchant_finds_counts_and_changes_orders_without_the_raw_tables() {
    let cluster = Cluster::relaxed(1).await;
    run(&cluster, "order setup --checkout").ok();
    run(&cluster, "incr product_stock tea 5").ok();
    await_views(&cluster).await;

    let guest = place(
        &cluster,
        "checkout --user guest --key g --amount 10 --currency EUR --item tea --item post --no-stock post",
    );
    let yen = place(&cluster, "create --user ana --key y --amount 1500 --currency JPY --created 2024-01-01T00:00:00Z");
    assert_eq!(run(&cluster, "order list --count").ok(), "2\n");
    assert_eq!(run(&cluster, "order get --key y -o json").json()["order"]["order_id"], yen);
    assert_eq!(run(&cluster, "order get --key x").code, 3);

    let orders = connect(&cluster).await;
    let listed = orders.list(&ListParams { user_id: "guest".into(), ..ListParams::default() }).await.expect("listed");
    let revision = listed.body.orders[0].order.revision();
    let update = format!("order update {guest} --user ana --to paid --job pack --if-revision {revision}");
    run(&cluster, &update).ok();
    assert!(run(&cluster, &update).said().contains("`if_revision` does not match"));
    assert!(run(&cluster, "queue take pack").ok().contains(&guest));
    assert_eq!(run(&cluster, "order list guest -o json").ok(), "");

    let revisions = ["list ana --limit 1", "list --limit 1", "get --key g"];
    let revisions = revisions.map(|read| run(&cluster, &format!("order {read} -o json")).json()["revision"].take());
    assert_eq!(json!(revisions), json!([4, 4, 4]));

    let totals = |options: &str| {
        let stats = run(&cluster, &format!("order stats ana -o json{options}")).json();
        let currencies = stats["currencies"].as_array().expect("a list").iter();
        let currencies: Vec<Value> = currencies.map(|it| json!([it["currency"], it["spent"]])).collect();
        json!([stats["orders"], stats["currency"], stats["spent"], currencies])
    };
    let expected = json!([2, "EUR", "10.00", [["EUR", "10.00"], ["JPY", "1500.00"]]]);
    assert_eq!([totals(""), totals(" --level any")], [expected.clone(), expected.clone()]);

    for status in ["paid", "shipped", "completed"] {
        run(&cluster, &format!("order transition {yen} {status}")).ok();
    }
    run(&cluster, "order archive --older-than 0s").ok();
    assert_eq!([totals(""), totals(" --level any")], [expected.clone(), expected]);
    assert_eq!(totals(" --live-only"), json!([1, "EUR", "10.00", [["EUR", "10.00"]]]));
    for (line, lines) in
        [("export", 2), ("export --live-only", 1), ("list -o json", 1), ("list --with-archived -o json", 2)]
    {
        assert_eq!(run(&cluster, &format!("order {line}")).ok().lines().count(), lines, "{line}");
    }
    assert_eq!(run(&cluster, "order list --count").ok(), "2\n");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_interrupted_erasure_continues_and_leaves_only_what_the_books_need() {
    let cluster = Cluster::relaxed(1).await;
    run(&cluster, "order setup --checkout --shards 2").ok();
    run(&cluster, "incr product_stock tea 5").ok();
    run(&cluster, "incr user_balances secret-guest 500").ok();

    let items =
        r#"--item tea --item-fields {"engraving":"secret","total":4.125} --item post --item-fields {} --no-stock post"#;
    let checkout = format!("checkout --user secret-guest --key g --amount 5 --debit 5 --currency EUR {items}");
    let unpaid = place(&cluster, &checkout);
    run(&cluster, &format!("order update {unpaid} --user secret-ana --who secret-ana --note secret")).ok();
    let create = "create --user secret-ana --key a --amount 7 --field mail=secret --field currency=USD";
    let archived = place(&cluster, create);
    place(&cluster, create);
    run(&cluster, &format!("order update {archived} --field mail=secret-2 --to cancelled --note secret")).ok();
    run(&cluster, "order archive --older-than 0s").ok();
    let other = place(&cluster, "create --user ben --key b --amount 1 --field mail=ben");
    let moved = place(&cluster, "create --user secret-ana --key m --amount 1");
    run(&cluster, &format!("order update {moved} --user ben")).ok();

    let rows = || {
        ["orders", "order_keys", "orders_archive"].map(|table| run(&cluster, &format!("scan {table} -o jsonl")).ok())
    };
    let before = rows();
    let dry_run = run(&cluster, "order erase --user secret-ana --dry-run -o json").json();
    assert_eq!(json!([dry_run["order_ids"], dry_run["open"]]), json!([[unpaid, archived, moved], 2]));
    assert_eq!(dry_run["removed_fields"], json!(["items.engraving", "mail"]));
    assert_eq!(run(&cluster, "order erase --user secret-ana").code, 2);
    assert_eq!(run(&cluster, "order erase --user secret-ana --yes").code, 3);
    assert_eq!(rows(), before);

    for id in [&unpaid, &moved] {
        run(&cluster, &format!("order transition {id} cancelled")).ok();
    }
    assert_eq!(run(&cluster, "scan product_stock -o json").json()["value"], "5");
    assert_eq!(run(&cluster, "get user_balances secret-guest").ok().trim(), "500");
    run(&cluster, "order setup --keep=").ok();

    let orders = connect(&cluster).await;
    run(&cluster, "table create orders.replaced-1 --hash").ok();
    assert!(run(&cluster, "order erase --user secret-ana --yes").said().contains("drop orders.replaced-1"));
    run(&cluster, "table drop orders.replaced-1 --yes").ok();

    // One call does not reach so many orders.
    let document = |number: u32| {
        let order = json!({
            "order_id": number.to_string(), "business_key": number.to_string(), "user_id": "secret-ana",
            "status": "completed", "amount": 1, "items": [], "created_ms": FIRST_MS, "updated_ms": FIRST_MS,
        });
        Bytes::from(order.to_string())
    };
    for some in Vec::from_iter((0..270).map(document)).chunks(90) {
        orders.import(some).await.expect("imported");
    }

    let request = EraseUserRequest { user_id: "secret-ana".into(), ..Default::default() };
    let mut service = OrdersClient::with_interceptor(cluster.bare(1), with_long_deadline);
    let mut part = service.erase_user(request.clone()).await.expect("begun").into_inner();
    // The first calls only check the orders.
    while part.order_ids.is_empty() {
        let request = EraseUserRequest { page_token: part.page_token.expect("a token"), ..request.clone() };
        part = service.erase_user(request).await.expect("continued").into_inner();
    }
    assert!(part.page_token.is_some() && rows().concat().contains("secret"), "{part:?}");
    run(&cluster, "order erase --user secret-ana --yes").ok();
    assert!(!rows().concat().contains("secret"), "{:#?}", rows());

    let get = async |id: &str| orders.get(id, ReadLevel::Linearizable).await.expect("found").body;
    let Found { order, archived: is_archived, .. } = get(&archived).await;
    assert!(is_archived && order.is_erased(), "{order:?}");
    assert_eq!(get(&unpaid).await.order.fields.of_item(0).to_string(), r#"{"total":4.125}"#);
    assert_eq!([order.amount.to_string(), order.own_fields().to_string()], ["7.00", r#"{"currency":"USD"}"#]);
    assert_eq!(get(&other).await.order.fields.get("mail"), Some(r#""ben""#));
    assert!(!get(&moved).await.order.is_erased());

    for repeat in [create, &checkout] {
        assert!(run(&cluster, &format!("order {repeat}")).said().contains(Reason::KeyTaken.as_str()));
    }
    assert_eq!(run(&cluster, "scan product_stock -o json").json()["value"], "5");
    assert!(!rows().concat().contains("secret"), "{:#?}", rows());
}
