//! Submissions in one call, own fields, checkouts, and totals with archived orders.

use std::time::Duration;

use trivet_base::types::{ReadLevel, Reason, Request, TRANSACTION_OPERATIONS_MAX};

use super::*;
use crate::orders::schema::{ARCHIVE_BY_USER, ORDERS_BY_USER};
use crate::orders::{
    ArchiveParams, CHECKOUT_JOBS_MAX, CHECKOUT_PRODUCTS_MAX, CheckoutJob, Expired, ListParams, OwnFields,
};

fn ordered(result: Result<CheckedOut>) -> Created {
    match result {
        Ok(CheckedOut::Ordered(created)) => *created,
        other => panic!("no order: {other:?}"),
    }
}

fn job(queue: &str) -> CheckoutJob {
    CheckoutJob { queue: queue.to_owned(), ..CheckoutJob::default() }
}

#[tokio::test(start_paused = true)]
async fn a_submission_is_one_call_and_finishes_what_the_three_writes_have_begun() {
    let store = Store::with_checkouts().await;

    let first = store.create(&new_order("r", "cart")).await.expect("created");
    assert_eq!(store.node.seen().len(), 1);
    assert_eq!(store.create_row_by_row(&new_order("r", "cart")).await.expect("a repeat"), first);
    refused(store.create_row_by_row(&new_order("r", "other")).await, Reason::RequestMismatch);
    refused(store.create(&other_content("r-2", "cart")).await, Reason::KeyTaken);

    let mut orders = 1;
    for (at, fault) in (0..3).flat_map(|at| [(at, Fault::Lost), (at, Fault::Unanswered)]) {
        for suffix in ["", " again"] {
            let key = format!("cart {orders}");
            store.fail(at, fault);
            store.create_row_by_row(&new_order(&key, &key)).await.expect_err("interrupted");
            let created = store.create(&new_order(&format!("{key}{suffix}"), &key)).await.expect("finished");
            assert_eq!(store.create_row_by_row(&new_order(&key, &key)).await.expect("a repeat").found, created.found);
            orders += 1;
            assert_eq!(store.direct(|tables| tables.keys("orders")).len(), orders);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn own_fields_are_content_and_survive_steps_lists_and_the_archive() {
    let fields = OwnFields::parse(r#"{"rate": 1.10, "address": {"city": "Graz"}}"#).expect("an object");
    let store = Store::start().await;
    let id = store.orders.create_with(&new_order("r", "cart"), &fields).await.expect("created");
    let id = id.body.found.order.order_id;
    refused(store.create(&new_order("r", "cart")).await, Reason::RequestMismatch);
    refused(store.create(&new_order("r-2", "cart")).await, Reason::KeyTaken);
    let moved = store.transition(&step(&id, Status::Cancelled, "no")).await.expect("cancelled");
    assert_eq!(moved.found.order.fields, fields);

    let row = store.direct(|tables| tables.get("orders", id.as_bytes())).expect("live");
    assert!(row.ends_with(br#","address":{"city":"Graz"},"rate":1.10}"#), "{row:?}");
    store.direct(|tables| tables.put(ORDERS_BY_USER, "{42}1", row));
    let listed = store.orders.list(&ListParams { user_id: "42".into(), ..ListParams::default() }).await;
    let listed = listed.expect("listed").body.orders.remove(0).order;
    assert_eq!((&listed.fields, listed.trace.len()), (&fields, 0));

    store.orders.archive(&ArchiveParams::default()).await.expect("archived");
    let found = store.orders.get(&id, ReadLevel::Linearizable).await.expect("found").body;
    assert_eq!((found.archived, &found.order.fields), (true, &fields));
}

#[tokio::test(start_paused = true)]
async fn a_checkout_takes_everything_in_one_call_or_names_what_is_short() {
    let store = Store::shop([3, 1, 2_000]).await;
    let short = store.checkout(&checkout("r", "cart", &[("b", 1), ("a", 1), ("b", 1)])).await;
    assert_eq!(short, Ok(CheckedOut::Short { product_id: "b".into(), wanted: 2, available: 1 }));
    let unknown = store.checkout(&checkout("r", "cart", &[("a", 1), ("c", 1)])).await;
    assert_eq!(unknown, Ok(CheckedOut::Short { product_id: "c".into(), wanted: 1, available: 0 }));
    assert_eq!((store.counts(), store.direct(|tables| tables.keys("order_keys").len())), ([3, 1, 2_000], 0));

    let wanted = Checkout { jobs: vec![job("mails")], ..checkout("r", "cart", &[("a", 2), ("b", 1)]) };
    let created = ordered(store.checkout(&wanted).await);
    assert_eq!((store.counts(), store.node.seen().len()), ([1, 0, 750], 3));
    assert_eq!(ordered(store.checkout(&wanted).await), created, "a repeat succeeds although b is sold out");
    let again = Checkout { order: NewOrder { request_id: "r-2".into(), ..wanted.order.clone() }, ..wanted.clone() };
    assert!(ordered(store.checkout(&again).await).duplicate);
    refused(store.checkout(&Checkout { debit: Amount::default(), ..again }).await, Reason::KeyTaken);
    refused(store.checkout(&checkout("r", "other", &[("a", 1)])).await, Reason::RequestMismatch);
    let poor = store.checkout(&checkout("r-3", "other", &[("a", 1)])).await;
    assert_eq!(poor, Ok(CheckedOut::BalanceTooLow { available: 750 }));
    store.create(&new_order("r-4", "plain")).await.expect("created");
    let taken = refused(store.checkout(&Checkout::of(new_order("r-5", "plain"))).await, Reason::KeyTaken);
    assert!(taken.contains("without a checkout"), "{taken}");
    assert_eq!(store.counts(), [1, 0, 750]);
}

#[tokio::test(start_paused = true)]
async fn an_invalid_checkout_writes_nothing() {
    let store = Store::shop([3, 1, 2_000]).await;
    let good = checkout("r", "cart", &[("a", 1)]);
    let many = (0..=CHECKOUT_JOBS_MAX).map(|number| job(&format!("q{number}"))).collect();
    let products: Vec<String> = (0..=CHECKOUT_PRODUCTS_MAX).map(|number| number.to_string()).collect();
    let of_item = |index, name| OwnFields::default().with_item(index, OwnFields::default().with_text(name, "x"));
    for wrong in [
        checkout("r", "cart", &Vec::from_iter(products.iter().map(|id| (id.as_str(), 1)))),
        Checkout { fields: of_item(0, "price"), ..good.clone() },
        Checkout { fields: of_item(1, "merchant"), ..good.clone() },
        checkout("r", "cart", &[]),
        Checkout { debit: Amount::parse("12.51").expect("an amount"), ..good.clone() },
        Checkout { pay_within: Duration::ZERO, ..good.clone() },
        Checkout { pay_within: Duration::MAX, ..good.clone() },
        Checkout { fields: OwnFields::default().with_text("status", "paid"), ..good.clone() },
        Checkout { jobs: many, ..good.clone() },
        Checkout { jobs: vec![job("mails"), job("mails")], ..good.clone() },
        Checkout { jobs: vec![job("order_timeouts")], ..good.clone() },
        Checkout { jobs: vec![job("no name")], ..good.clone() },
    ] {
        refused(store.checkout(&wrong).await, Reason::InvalidRequest);
    }
    assert_eq!(store.writes(), 0);
    // Three rows with conditions, what is taken, the balance, the best seller, the products, and the jobs with the timeout.
    const { assert!(6 + 1 + 1 + 1 + CHECKOUT_PRODUCTS_MAX + 4 * (CHECKOUT_JOBS_MAX + 1) <= TRANSACTION_OPERATIONS_MAX) };
}

#[tokio::test(start_paused = true)]
async fn a_checkout_begins_with_its_best_seller_and_still_names_the_first_short_product() {
    let store = Store::shop([3, 3, 9_000]).await;
    ordered(store.checkout(&checkout("r-1", "cart-1", &[("b", 1)])).await);
    ordered(store.checkout(&checkout("r-2", "cart-2", &[("a", 1), ("b", 1)])).await);
    assert_eq!(store.counts(), [2, 1, 6_500]);

    let last_request = store.node.seen().pop().expect("a call").request;
    let Request::Transact(transaction) = last_request else { panic!("a checkout is a transaction") };
    assert_eq!(transaction.anchor(), Some(("product_stock", &"b".into())));

    let both_short = store.checkout(&checkout("r-3", "cart-3", &[("a", 5), ("b", 5)])).await;
    assert_eq!(both_short, Ok(CheckedOut::Short { product_id: "a".into(), wanted: 5, available: 2 }));
    let one_short = store.checkout(&checkout("r-3", "cart-3", &[("a", 1), ("b", 5)])).await;
    assert_eq!(one_short, Ok(CheckedOut::Short { product_id: "b".into(), wanted: 5, available: 1 }));
}

#[tokio::test(start_paused = true)]
async fn a_payment_that_overtakes_the_timeout_keeps_the_stock() {
    let store = Store::shop([3, 1, 2_000]).await;
    let id = ordered(store.checkout(&checkout("r", "cart", &[("a", 2)])).await).found.order.order_id;
    assert_eq!(store.orders.expire(Duration::ZERO).await, Ok(vec![]));
    store.pass_ms(31 * 60_000);
    let paid = id.clone();
    // The first write takes the job, and the second one cancels.
    store.before_write(1, move |tables| tables.move_only_status(&paid, Status::Paid));
    assert_eq!(store.orders.expire(Duration::ZERO).await, Ok(vec![(id.clone(), Expired::Unchanged)]));
    assert_eq!((store.counts(), store.direct(|tables| tables.keys("orders"))), ([1, 1, 750], vec![id]));
}

#[tokio::test(start_paused = true)]
async fn totals_with_archived_orders_count_an_order_once_and_prefer_its_live_state() {
    let store = Store::with_checkouts().await;
    let order = |id: u32, status: &str| {
        format!(r#"{{"order_id":"{id}","status":"{status}","amount":{id}.1,"created_ms":{id}}}"#)
    };
    store.direct(|tables| {
        for (id, status) in [(2, "completed"), (3, "refunded"), (4, "paid")] {
            tables.put(ORDERS_BY_USER, format!("{{42}}{id}"), order(id, status));
        }
        for (id, status) in [(1, "completed"), (2, "completed"), (3, "completed"), (5, "cancelled")] {
            tables.put(ARCHIVE_BY_USER, format!("{{42}}{id}"), format!(r#"{{"order":{}}}"#, order(id, status)));
        }
    });
    let stats = store.orders.user_stats_with_archived("42", ReadLevel::Linearizable).await.expect("counted").body;
    assert_eq!((stats.orders, &*stats.spent, stats.first_ms, stats.last_ms), (3, "7.30", Some(1), Some(4)));
}
