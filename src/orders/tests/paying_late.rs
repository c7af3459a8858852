//! Payments that arrive after a timeout or a cancellation.

use trivet_wire::orders::{ArchiveParams, Found, UpdateJob};

use super::*;

const START: [i64; 3] = [2, 0, 500];

/// A shop whose checkout of two pieces has timed out. It costs 12.50, of which the balance had paid 5.00.
async fn timed_out(level: Level) -> (Store, String) {
    let store = Store::shop_at(level, START).await;
    let cart = Checkout { debit: amount("5"), ..checkout("cart", "cart", &[("a", 2)]) };
    let id = ordered(store.checkout(&cart).await).found.order.order_id;
    store.time_out().await;
    assert_eq!(store.counts(), START);
    (store, id)
}

fn payment(id: &str, request_id: &str) -> Update {
    Update::new(id, request_id, "bank").moving_to("paid").putting(UpdateJob::new("mails", "ship it"))
}

#[tokio::test(start_paused = true)]
async fn a_payment_revives_an_order_with_its_stock_and_its_debit_once() {
    let (store, id) = timed_out(Level::NEWEST).await;
    store.fail(0, Fault::Unanswered);
    store.update(&payment(&id, "pay")).await.expect_err("no answer");

    let order = store.update(&payment(&id, "pay")).await.expect("a repeat");
    assert_eq!((order.status, money_of(&order), store.counts()), (Status::Paid, [1_250, 1_250, 0, 1_250], [0, 0, 0]));
    assert!(store.refuses(&payment(&id, "again")).await.contains("the order is paid"));
}

#[tokio::test(start_paused = true)]
async fn without_its_stock_or_its_debit_a_payment_is_recorded_for_a_refund_and_the_call_fails() {
    for (table, key, low) in [(PRODUCT_STOCK, "a", "1"), (USER_BALANCES, "42", "499")] {
        let (store, id) = timed_out(Level::NEWEST).await;
        store.before_write(0, move |tables| tables.put(table, key, low));
        let error = store.update(&payment(&id, "pay")).await.expect_err("not revived");
        let order = Found::of_refusal(&error).expect("the current order").order;
        assert_eq!((order.status, money_of(&order)), (Status::Cancelled, [1_250, 750, 0, 750]));
        assert_eq!((store.text(table, key), store.keys("queue.mails")), (low.to_owned(), vec![]));

        // The shop may have begun the refund, so new stock revives nothing.
        store.direct(|tables| tables.put(table, key, "900"));
        let counts = store.counts();
        for request_id in ["pay", "again"] {
            assert!(store.refuses(&payment(&id, request_id)).await.ends_with("do not ship it, and refund 7.50"));
        }
        assert_eq!(store.orders.archive(&ArchiveParams::default()).await.expect("examined").body.order_ids, [""; 0]);
        store.refuses(&Update::new(&id, "all", "desk").refunding(amount("7.51"))).await;

        store.lead(&id, &["refunding"]).await;
        assert_eq!(store.totals("42").await.stats.spent, "0.00");
        store.lead(&id, &["refunded"]).await;
        assert_eq!((money_of(&store.found(&id).await.order), store.counts()), ([1_250, 750, 750, 0], counts));
        assert_eq!(store.totals("42").await.total_refunded.as_deref(), Some("7.50"));
    }
}

#[tokio::test(start_paused = true)]
async fn a_payment_revives_no_order_that_someone_has_cancelled() {
    let store = Store::with_checkouts().await;
    let id = store.order_moved_through("cart", &[Status::Cancelled]).await;
    store.refuses(&Update::new(&id, "early", "desk").moving_to("refunding")).await;

    refused(store.update(&payment(&id, "pay")).await, Reason::PreconditionFailed);
    let order = store.update(&Update::new(&id, "back", "desk").refunding(amount("12.50"))).await.expect("refunded");
    assert_eq!((order.status, money_of(&order)), (Status::Refunded, [1_250, 1_250, 1_250, 0]));
}

#[tokio::test(start_paused = true)]
async fn a_late_payment_needs_the_newest_level_and_is_recorded_in_the_archive_too() {
    let (store, id) = timed_out(Level::PREVIOUS).await;
    assert!(store.refuses(&payment(&id, "pay")).await.ends_with("cancelled is final"));

    store.upgrade().await;
    store.orders.archive(&ArchiveParams::default()).await.expect("archived");
    let refusal = store.orders.update(&payment(&id, "pay")).await.expect_err("an archived order does not revive");
    let found = Found::of_refusal(&refusal).expect("the order");
    let kept = found.order.money().kept;
    assert!(found.archived && found.order.status == Status::Cancelled && kept.hundredths() > 0, "{found:?}");
    assert_eq!(store.found(&id).await, found);

    let asked = Update::new(&id, "ask", "desk").moving_to("refunding");
    assert!(store.refuses(&asked).await.contains("archived orders cannot change"));
    store.orders.update(&Update::new(&id, "back", "desk").refunding(kept)).await.expect("refunded");
    let found = store.found(&id).await;
    assert_eq!(
        (found.archived, found.order.status, found.order.money().total_refunded),
        (true, Status::Refunded, kept)
    );
}
