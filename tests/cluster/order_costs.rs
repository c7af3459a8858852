//! A call of the order service reads about as many rows as it returns, also while the shop sells.

use bytes::Bytes;
use serde_json::json;
use trivet_base::types::ReadLevel;
use trivet_client::orders::{
    Amount, ArchiveParams, EraseParams, ListParams, NewOrder, Orders, PageParams, Selection, SetUp, Status, Submission,
    Update,
};

use crate::harness::{Cluster, eventually};
use crate::load::connect;

const DAY_MS: u64 = 86_400_000;
const FIRST_MS: u64 = 19_000 * DAY_MS;
const ORDERS: u64 = 6_000;
const ORDERS_OF_DAY: u64 = 40;
/// The background work of the node only adds to the counts, so the cheapest round counts.
const ROUNDS: u64 = 3;

/// The user `large` has most orders. Each user `small-N` has ten. Every third order is closed, and gets archived.
fn document(number: u64) -> Bytes {
    let user = if number < 10 * ROUNDS { format!("small-{}", number / 10) } else { "large".to_owned() };
    let status = if number.is_multiple_of(3) { "completed" } else { "paid" };
    let created_ms = FIRST_MS + number / ORDERS_OF_DAY * DAY_MS + number;
    let currency = if number.is_multiple_of(2) { "EUR" } else { "USD" };
    let order = json!({
        "order_id": number.to_string(), "business_key": number.to_string(), "user_id": user, "status": status,
        "amount": 1, "items": [], "created_ms": created_ms, "updated_ms": created_ms, "trivet_currency": currency,
    });
    order.to_string().into()
}

struct Shop {
    cluster: Cluster,
    orders: Orders,
    sales: u64,
}

impl Shop {
    async fn filled() -> Shop {
        let cluster = Cluster::relaxed(1).await;
        let orders = Orders::new(connect(&cluster).await);
        orders.set_up(&SetUp::default()).await.expect("set up");
        for some in Vec::from_iter((0..ORDERS).map(document)).chunks(100) {
            orders.import(some).await.expect("imported");
        }

        let mut params = ArchiveParams::default();
        loop {
            params.page_token = orders.archive(&params).await.expect("archived").body.page_token;
            if params.page_token.is_none() {
                break;
            }
        }

        // This page makes the node and the client know the shop without its index.
        orders.page(&PageParams::default()).await.expect("listed");
        cluster.trivet(&["order", "setup", "--index"]).ok();
        eventually("the index is built", || async {
            Some(cluster.trivet(&["view", "list"]).ok()).filter(|views| !views.contains("BUILDING")).ok_or(())
        })
        .await;
        Shop { cluster, orders, sales: 0 }
    }

    async fn sell(&mut self) {
        self.sales += 1;
        let key = format!("sale-{}", self.sales);
        let amount = Amount::parse("1").expect("an amount");
        let submission =
            Submission { business_key: key.clone(), user_id: "large".into(), amount, items: vec![], created_ms: None };
        self.orders.create(&NewOrder { request_id: key, submission }).await.expect("created");
    }

    async fn read_rows(&self) -> f64 {
        self.cluster.metric(1, "trivet_storage_scan_rows_total").await
    }

    /// Checks the size of a call's result, and the number of rows that the node reads for it after a sale.
    async fn assert_cost(&mut self, name: &str, size: usize, rows_max: u32, call: impl AsyncFn(&Orders, u64) -> usize) {
        let mut least = f64::MAX;
        for round in 0..ROUNDS {
            self.sell().await;
            let before = self.read_rows().await;
            assert_eq!(call(&self.orders, round).await, size, "{name}");
            least = least.min(self.read_rows().await - before);
        }
        println!("{name}: {least} rows");
        assert!((1.0..=rows_max.into()).contains(&least), "{name} has read {least} rows");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice costs"]
async fn pages_counts_exports_totals_and_erasures_read_only_the_rows_that_they_concern() {
    let mut shop = Shop::filled().await;
    let day = || Selection::all().since(FIRST_MS + 70 * DAY_MS).until(FIRST_MS + 71 * DAY_MS);
    let of_day = ORDERS_OF_DAY as usize;

    for selection in [Selection::all(), Selection::all().in_status(Status::Paid), Selection::all().with_archived()] {
        let mut params = PageParams::of(selection);
        params.page_size = 50;
        let page = async |orders: &Orders, _| orders.page(&params).await.expect("listed").body.orders.len();
        shop.assert_cost("a page", 50, 500, page).await;
    }

    let count = async |orders: &Orders, _| orders.count(&day()).await.expect("counted").body as usize;
    shop.assert_cost("the count of a day", of_day, 150, count).await;
    let export = async |orders: &Orders, _| orders.export(&day(), None).await.expect("exported").body.orders.len();
    shop.assert_cost("the export of a day", of_day, 300, export).await;

    let totals = async |orders: &Orders, _| {
        let totals = orders.totals("large", ReadLevel::Linearizable).await.expect("read").body;
        assert!(totals.stats.orders > ORDERS - 10 * ROUNDS, "{totals:?}");
        totals.currencies.len()
    };
    shop.assert_cost("the totals", 3, 40, totals).await;

    let params = ListParams { user_id: "small-0".into(), statuses: vec![Status::Paid], ..ListParams::default() };
    let by_status = async |orders: &Orders, _| orders.list(&params).await.expect("listed").body.orders.len();
    shop.assert_cost("a user's orders in one status", 6, 10, by_status).await;

    // An erasure needs closed orders.
    for number in (0..10 * ROUNDS).filter(|number| !number.is_multiple_of(3)) {
        let refund =
            Update::new(&number.to_string(), "refund", "desk").refunding(Amount::parse("1").expect("an amount"));
        shop.orders.update(&refund).await.expect("refunded");
    }
    let erasure = async |orders: &Orders, round| {
        orders.erase(&EraseParams::of(&format!("small-{round}"))).await.expect("erased").body.order_ids.len()
    };
    shop.assert_cost("an erasure", 10, 500, erasure).await;
}
