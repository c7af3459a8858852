//! Fields of items, credit notes, partial refunds, named steps, and the hand-over of timeouts to the nodes.

use std::time::Duration;

use trivet_base::types::{ReadLevel, Reason};
use trivet_wire::orders::checks::ITEMS_MAX;
use trivet_wire::orders::{ArchiveParams, Imported, Steps, TotalsParams, Update};

use super::*;

#[tokio::test(start_paused = true)]
async fn a_checkout_of_the_most_items_keeps_their_fields_as_content() {
    let store = Store::shop([1_000, 0, 2_000]).await;
    let plain = checkout("r", "cart", &[("a", 1); ITEMS_MAX]);
    let own = OwnFields::default().with_item(999, fields(r#"{"total": 957.5770}"#));
    let wanted = Checkout { fields: own.clone(), ..plain.clone() };

    let first = store.checkout(&wanted).await;
    assert_eq!(store.checkout(&wanted).await, first);
    refused(store.checkout(&plain).await, Reason::RequestMismatch);

    let Ok(CheckedOut::Ordered(created)) = first else { panic!("{first:?}") };
    let id = created.found.order.order_id;
    assert_eq!(store.transition(&step(&id, Status::Paid, "p")).await.expect("paid").found.order.fields, own);
    let row = store.direct(|tables| tables.get("orders", id.as_bytes())).expect("live");
    assert!(String::from_utf8_lossy(&row).contains(r#"{"product_id":"a","quantity":1,"total":957.5770}]"#));
}

#[tokio::test(start_paused = true)]
async fn concurrent_refunds_never_exceed_the_amount_and_each_request_id_has_one_content() {
    let store = Store::with_checkouts().await;
    let id = store.order_moved_through("cart", &[Status::Paid]).await;
    let refund = |request: &str, part: &str| Update::new(&id, request, "desk").refunding(amount(part));

    let requests = ["a", "b", "c", "d"].map(|request| refund(request, "5"));
    let results = futures::future::join_all(requests.iter().map(|update| store.orders.update(update))).await;
    assert_eq!(results.iter().flatten().count(), 2);

    let order = store.orders.update(&refund("rest", "2.50")).await.expect("refunded").body.found.order;
    assert_eq!((order.amount, order.refunded()), (amount("0"), amount("12.50")));
    refused(store.orders.update(&refund("rest", "1")).await, Reason::RequestMismatch);
    refused(store.orders.update(&refund("cart 1", "1")).await, Reason::RequestMismatch);
    refused(store.transition(&step(&id, Status::Shipped, "rest")).await, Reason::RequestMismatch);
    assert!(store.create(&new_order("again", "cart")).await.expect("the first amount counts").duplicate);
}

#[tokio::test(start_paused = true)]
async fn invalid_updates_and_steps_write_nothing() {
    let store = Store::with_checkouts().await;
    let id = store.order_moved_through("cart", &[Status::Paid]).await;
    let update = |request| Update::new(&id, request, "desk");
    let large = |name| OwnFields::default().with_text(name, &"x".repeat(10_000));
    store.orders.update(&update("first").setting(large("a"))).await.expect("set");
    let writes = store.writes();

    for wrong in [
        update("r"),
        update("r").refunding(amount("0")),
        update("r").moving_to("unknown"),
        update("r").setting(large("b")),
        update("r").setting(fields(r#"{"amount": 1}"#)),
        update("r").setting(fields(r#"{"trivet_refunded": null}"#)),
    ] {
        refused(store.orders.update(&wrong).await, Reason::InvalidRequest);
    }
    for (name, status, after) in [
        ("Packed", Status::Paid, &["paid"][..]),
        ("packed", Status::Paid, &[]),
        ("packed", Status::Paid, &["picked"]),
        ("packed", Status::Paid, &["shipped"]),
        ("shipped", Status::Paid, &["paid"]),
        ("paid", Status::Paid, &["awaiting_payment"]),
        ("fraud", Status::Cancelled, &["awaiting_payment"]),
    ] {
        refused(store.orders.set_steps(Steps::default().with_step(name, status, after)).await, Reason::InvalidRequest);
    }

    assert_eq!(store.writes(), writes);
}

#[tokio::test(start_paused = true)]
async fn a_shop_without_steps_makes_one_read_and_one_write_for_a_transition() {
    let store = Store::with_checkouts().await;
    store.order_moved_through("first", &[Status::Paid, Status::Shipped]).await;
    let before = store.seen().len();
    store.order_moved_through("second", &[Status::Paid, Status::Shipped, Status::Completed]).await;
    assert_eq!(store.seen().len() - before, 1 + 3 * 2);
}

#[tokio::test(start_paused = true)]
async fn a_recent_change_keeps_an_order_out_of_the_archive_and_can_be_repeated_there() {
    let store = Store::with_checkouts().await;
    let id = store.order_moved_through("cart", &[Status::Paid, Status::Shipped, Status::Completed]).await;
    let refund = Update::new(&id, "r", "desk").refunding(amount("1"));
    let params = ArchiveParams { older_than: Duration::from_secs(60), ..ArchiveParams::default() };
    for archived in [0, 1] {
        store.pass_ms(60_000);
        store.orders.update(&refund).await.expect("refunded");
        assert_eq!(store.orders.archive(&params).await.expect("examined").body.order_ids.len(), archived);
    }
    assert!(store.orders.update(&refund).await.expect("a repeat").body.repeated);
}

#[tokio::test(start_paused = true)]
async fn a_credit_note_has_its_amount_as_content_and_lowers_the_totals() {
    for level in LEVELS {
        let store = Store::at(level).await;
        let create = async |new| store.orders.create(new, OwnFields::default(), true).await;
        let note = create(new_order("r", "note")).await.expect("created").body.found.order;
        refused(create(other_content("r-2", "note")).await, Reason::KeyTaken);

        let both = serde_json::to_string(&note).expect("JSON").replace("0.00", "1.00");
        let imported = store.orders.import(vec![both.into()]).await.expect("answered").remove(0).imported;
        assert!(matches!(imported, Imported::Rejected(_)), "{imported:?}");

        let totals = store.orders.totals(&TotalsParams::of("42", ReadLevel::Linearizable)).await.expect("counted").body;
        assert_eq!(totals.net().as_deref(), Some("-12.50"));
    }
}

#[tokio::test(start_paused = true)]
async fn the_nodes_take_over_no_backlog_of_timeouts() {
    for level in LEVELS {
        let store = Store::shop_at(level, [3, 1, 2_000]).await;
        assert_eq!(store.orders.expires_on_nodes().await, Ok(level == Level::NEWEST));
        store.orders.expire_on_nodes(false).await.expect("stopped");
        ordered(store.checkout(&checkout("r", "cart", &[("a", 1)])).await);
        store.pass_ms(86_400_000);
        refused(store.orders.expire_on_nodes(true).await, Reason::PreconditionFailed);

        store.orders.expire(Duration::ZERO).await.expect("cancelled");
        for on in [true, false] {
            store.orders.expire_on_nodes(on).await.expect("changed");
            assert_eq!(store.orders.expires_on_nodes().await, Ok(on));
        }
    }
}
