//! Submissions in one call, own fields, checkouts and their timeouts.

use std::collections::BTreeSet;
use std::time::Duration;

use trivet_base::types::{ReadLevel, Reason, Request, TRANSACTION_OPERATIONS_MAX};
use trivet_wire::orders::checks::{CHECKOUT_JOBS_MAX, CHECKOUT_PRODUCTS_MAX};
use trivet_wire::orders::tables::TIMEOUTS_TABLE;
use trivet_wire::orders::{ArchiveParams, CheckoutJob, Expired, SetUp, ids};

use super::*;

fn job(queue: &str) -> CheckoutJob {
    CheckoutJob { queue: queue.to_owned(), ..CheckoutJob::default() }
}

#[tokio::test(start_paused = true)]
async fn a_submission_is_one_call() {
    for level in LEVELS {
        let store = Store::at(level).await;
        store.create(&new_order("r", "cart")).await.expect("created");
        assert_eq!(store.seen().len(), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn own_fields_are_content_and_survive_steps_lists_and_the_archive() {
    let fields = OwnFields::parse(r#"{"rate": 1.10, "address": {"city": "Graz"}}"#).expect("an object");
    let store = Store::start().await;
    let id = store.create_with(&new_order("r", "cart"), &fields).await.expect("created").found.order.order_id;
    refused(store.create(&new_order("r", "cart")).await, Reason::RequestMismatch);
    refused(store.create(&new_order("r-2", "cart")).await, Reason::KeyTaken);
    let moved = store.transition(&step(&id, Status::Cancelled, "no")).await.expect("cancelled");
    assert_eq!(moved.found.order.fields, fields);

    let row = store.direct(|tables| tables.get("orders", id.as_bytes())).expect("live");
    assert!(row.ends_with(br#","address":{"city":"Graz"},"rate":1.10}"#), "{row:?}");
    let listed = store.list(&ListParams { user_id: "42".into(), ..ListParams::default() }).await;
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
    assert_eq!((store.counts(), store.keys(ORDER_KEYS)), ([3, 1, 2_000], vec![keys::FORMAT.to_owned()]));

    let wanted = Checkout { jobs: vec![job("mails")], ..checkout("r", "cart", &[("a", 2), ("b", 1)]) };
    let created = ordered(store.checkout(&wanted).await);
    assert_eq!((store.counts(), store.seen().len()), ([1, 0, 750], 3));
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
    // Four rows with conditions, the erased key, what is taken, the balance, the best seller, the products, and the jobs with
    // the timeout.
    const { assert!(8 + 1 + 1 + 1 + 1 + CHECKOUT_PRODUCTS_MAX + 4 * (CHECKOUT_JOBS_MAX + 1) <= TRANSACTION_OPERATIONS_MAX) };
}

#[tokio::test(start_paused = true)]
async fn a_checkout_begins_with_its_best_seller_and_still_names_the_first_short_product() {
    let store = Store::shop([3, 3, 9_000]).await;
    ordered(store.checkout(&checkout("r-1", "cart-1", &[("b", 1)])).await);
    ordered(store.checkout(&checkout("r-2", "cart-2", &[("a", 1), ("b", 1)])).await);
    assert_eq!(store.counts(), [2, 1, 6_500]);

    let last_request = store.seen().pop().expect("a call").request;
    let Request::Transact(transaction) = last_request else { panic!("a checkout is a transaction") };
    assert_eq!(transaction.anchor(), Some(("product_stock", &"b".into())));

    let both_short = store.checkout(&checkout("r-3", "cart-3", &[("a", 5), ("b", 5)])).await;
    assert_eq!(both_short, Ok(CheckedOut::Short { product_id: "a".into(), wanted: 5, available: 2 }));
    let one_short = store.checkout(&checkout("r-3", "cart-3", &[("a", 1), ("b", 5)])).await;
    assert_eq!(one_short, Ok(CheckedOut::Short { product_id: "b".into(), wanted: 5, available: 1 }));
}

#[tokio::test(start_paused = true)]
async fn a_payment_that_overtakes_the_timeout_keeps_the_stock() {
    for level in LEVELS {
        let store = Store::shop_at(level, [3, 1, 2_000]).await;
        let id = ordered(store.checkout(&checkout("r", "cart", &[("a", 2)])).await).found.order.order_id;
        assert_eq!(store.orders.expire(Duration::ZERO).await, Ok(vec![]));
        store.pass_ms(31 * 60_000);

        let paid = id.clone();
        // A cancellation begins with the stock that it returns.
        store.before_write_to(PRODUCT_STOCK, move |tables| assert!(tables.move_only_status(&paid, Status::Paid)));
        assert_eq!(store.orders.expire(Duration::ZERO).await, Ok(vec![(id.clone(), Expired::Unchanged)]));
        assert_eq!((store.counts(), store.keys("orders")), ([1, 1, 750], vec![id]));
    }
}

#[tokio::test(start_paused = true)]
async fn the_timeout_of_a_checkout_lies_in_the_group_of_its_user() {
    const SHARDS: u32 = 4;
    let store = Store::set_up(Level::NEWEST, SetUp { checkout: true, shards: SHARDS, ..SetUp::default() }).await;
    store.direct(|tables| tables.put(PRODUCT_STOCK, "a", "100"));
    let tables = store.orders.tables();

    let mut homes = BTreeSet::new();
    for number in 0..40 {
        let user = format!("user-{number}");
        let mut new = checkout(&user, &user, &[("a", 1)]).order;
        new.submission.user_id.clone_from(&user);
        let id = ordered(store.checkout(&Checkout::of(new)).await).found.order.order_id;

        // The tables of a family have the same ranges, so the same shard of the queue means the same group.
        let home = tables.group_of(TIMEOUTS_TABLE, &ids::view_row(&user));
        let transaction = store.seen().pop().and_then(|call| call.transaction()).expect("a write");
        let of_queue = transaction.keys().filter(|(table, _)| *table == TIMEOUTS_TABLE);
        let groups = BTreeSet::from_iter(of_queue.map(|(table, key)| tables.group_of(table, key)));
        assert_eq!((groups, tables.group_of(TIMEOUTS_TABLE, id.as_bytes())), ([home].into(), home), "{user}");
        homes.insert(home);
    }
    assert_eq!(homes.len(), SHARDS as usize);
}
