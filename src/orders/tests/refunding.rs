//! Refunds by amount and by status, returned items, and rejections.

use trivet_wire::orders::Steps;
use trivet_wire::orders::tables::ORDERS;

use super::*;

const START: [i64; 3] = [5, 5, 0];

/// A shop with these steps, and its paid order of three pieces of `a` in two items, and one of `b`.
async fn paid_order(steps: Steps) -> (Store, String) {
    let store = Store::shop(START).await;
    store.orders.set_steps(steps).await.expect("valid");
    let cart = Checkout::of(checkout("cart", "cart", &[("a", 2), ("b", 1), ("a", 1)]).order);
    let id = ordered(store.checkout(&cart).await).found.order.order_id;
    store.lead(&id, &["paid"]).await;
    (store, id)
}

fn request(id: &str, request_id: &str) -> Update {
    Update::new(id, request_id, "desk")
}

#[tokio::test(start_paused = true)]
async fn refunds_add_up_whatever_their_way_and_leave_nothing_to_ship() {
    let ways: [(&[&str], &[u64]); 3] = [(&[], &[1_250]), (&["2.50"], &[250, 1_000]), (&["2.50", "10"], &[250, 1_000])];
    for level in LEVELS {
        let store = Store::at(level).await;
        for (number, (parts, entries)) in ways.into_iter().enumerate() {
            let id = store.order_moved_through(&number.to_string(), &[Status::Paid]).await;
            for part in parts {
                store.update(&request(&id, part).refunding(amount(part))).await.expect("refunded");
            }
            if parts.len() < 2 {
                store.lead(&id, &["refunding", "refunded"]).await;
            }

            let order = store.found(&id).await.order;
            assert_eq!((order.status, money_of(&order)), (Status::Refunded, [1_250, 1_250, 1_250, 0]));
            assert_eq!(Vec::from_iter(order.refunds().iter().map(|refund| refund.amount.hundredths())), entries);
            store.refuses(&request(&id, "ship").moving_to("shipped")).await;
        }

        let totals = store.totals("42").await;
        assert_eq!((totals.stats.orders, totals.total_refunded.as_deref()), (0, Some("37.50")), "{level:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn stored_orders_of_the_previous_release_get_their_figures_without_a_rewrite() {
    let store = Store::at(Level::PREVIOUS).await;
    let stored = [("emptied", "paid", "0.00", "24.00"), ("granted", "refunded", "18.00", "6.00")];
    for (id, status, left, part) in stored {
        let document = format!(
            r#"{{"order_id":"{id}","business_key":"{id}","user_id":"42","status":"{status}","amount":{left},"items":[],
            "created_ms":5,"updated_ms":9,"trivet_refunded":{part},
            "trivet_changes":[{{"at_ms":7,"who":"desk","request_id":"r","refund":{part}}}]}}"#
        );
        store.direct(|tables| tables.put(ORDERS, id, document));
    }

    let before = stored.map(|(id, ..)| store.text(ORDERS, id));
    for _ in ["before the upgrade", "after it"] {
        for (id, ..) in stored {
            let order = store.found(id).await.order;
            assert_eq!(money_of(&order), [2_400, 2_400, 2_400, 0]);
            assert_eq!(order.refunds().iter().map(|refund| refund.amount.hundredths()).sum::<u64>(), 2_400);
        }
        assert_eq!(store.totals("42").await.total_refunded.as_deref(), Some("48.00"));
        let message = store.refuses(&request("emptied", "ship").moving_to("shipped")).await;
        assert!(message.contains("its whole amount is refunded"), "{message}");
        store.upgrade().await;
    }
    assert_eq!(stored.map(|(id, ..)| store.text(ORDERS, id)), before);
}

#[tokio::test(start_paused = true)]
async fn named_pieces_return_once_and_a_whole_refund_returns_only_the_rest() {
    let steps = Steps::default().with_restriction(Status::Refunded, &["refunding"]).returning_stock_at("refunded");
    let (store, id) = paid_order(steps).await;
    let line = request(&id, "line").refunding(amount("3")).returning("a", 1);
    store.fail(0, Fault::Unanswered);
    store.update(&line).await.expect_err("no answer");

    let order = store.update(&line).await.expect("a repeat");
    assert_eq!(
        (order.returned(), money_of(&order), store.counts()),
        (vec![1, 0, 0], [1_250, 1_250, 300, 950], [3, 4, 0])
    );
    refused(store.update(&line.returning("b", 1)).await, Reason::RequestMismatch);

    store.lead(&id, &["refunding", "refunded"]).await;
    assert_eq!(store.counts(), START);
    store.update(&request(&id, "parcel").returning("b", 1)).await.expect("recorded");
    assert_eq!(store.counts(), START);
}

#[tokio::test(start_paused = true)]
async fn a_refund_beyond_the_money_or_the_items_of_an_order_changes_nothing() {
    let (store, id) = paid_order(Steps::default()).await;
    store.update(&request(&id, "first").refunding(amount("10")).returning("a", 2)).await.expect("refunded");
    let unpaid = store.order_moved_through("unpaid", &[]).await;

    for (wrong, cause) in [
        (request(&id, "r").refunding(amount("2.51")).returning("a", 1), "only 2.50 are left"),
        (request(&id, "r").refunding(amount("1")).returning("b", 1).returning("a", 2), "only 1 are left"),
        (request(&id, "r").returning("c", 1), "no such item"),
        (request(&id, "r").refunding(amount("1")).moving_to("refunding"), "a refund by amount is final"),
        (request(&id, "r").rejecting_refund(), "no refund to reject"),
        (request(&unpaid, "r").returning("p-1", 1), "no payment to refund"),
    ] {
        let message = store.refuses(&wrong).await;
        assert!(message.contains(cause), "{message}");
    }
    for wrong in [request(&id, "r").returning("a", 0), request(&id, "r").returning("a", 1).returning("a", 1)] {
        refused(store.update(&wrong).await, Reason::InvalidRequest);
    }

    store.update(&request(&id, "rest").returning("a", 1).returning("b", 1)).await.expect("returned");
    let message = store.refuses(&request(&id, "ship").moving_to("shipped")).await;
    assert!(message.contains("all its goods are returned"), "{message}");
}

#[tokio::test(start_paused = true)]
async fn the_grant_of_a_part_does_not_refund_the_rest() {
    let store = Store::start().await;
    let id = store.order_moved_through("cart", &[Status::Paid, Status::Refunding]).await;
    let part = request(&id, "part").refunding(amount("2.50"));

    let message = store.refuses(&part.clone().moving_to("refunded")).await;
    assert!(message.contains("the remaining 10.00"), "{message}");
    let order = store.update(&part.rejecting_refund()).await.expect("granted");
    assert_eq!((order.status, money_of(&order)), (Status::Paid, [1_250, 1_250, 250, 1_000]));
}

#[tokio::test(start_paused = true)]
async fn postage_alone_does_not_ship() {
    let store = Store::shop(START).await;
    let cart = checkout("cart", "cart", &[("a", 1), ("postage", 1)]);
    let cart = Checkout { fields: OwnFields::default().without_stock(1), ..Checkout::of(cart.order) };
    let id = ordered(store.checkout(&cart).await).found.order.order_id;
    store.lead(&id, &["paid"]).await;

    store.update(&request(&id, "line").returning("a", 1)).await.expect("returned");
    let message = store.refuses(&request(&id, "ship").moving_to("shipped")).await;
    assert!(message.contains("all its goods are returned"), "{message}");
}

#[tokio::test(start_paused = true)]
async fn no_item_returns_while_nodes_of_the_previous_release_could_return_it_again() {
    let store = Store::at(Level::PREVIOUS).await;
    let id = store.order_moved_through("cart", &[Status::Paid]).await;
    let before = store.contents();
    let error = store.update(&request(&id, "r").returning("p-1", 1)).await.expect_err("refused");
    assert!(error.message.contains("level"), "{error}");
    assert_eq!(store.contents(), before);
}

#[tokio::test(start_paused = true)]
async fn only_a_rejection_ends_a_refund_and_it_takes_the_returned_stock_again() {
    let steps = Steps::default().with_step("back", Status::Refunding, &["refunding"]).returning_stock_at("back");
    let (store, id) = paid_order(steps).await;
    store.lead(&id, &["refunding", "back"]).await;
    store.refuses(&request(&id, "second webhook").moving_to("paid")).await;
    store.refuses(&request(&id, "no").rejecting_refund().moving_to("shipped")).await;

    let rejection = request(&id, "no").rejecting_refund();
    store.direct(|tables| tables.put(PRODUCT_STOCK, "b", "0"));
    let message = store.refuses(&rejection).await;
    assert!(message.contains("the stock no longer has them"), "{message}");

    store.direct(|tables| tables.put(PRODUCT_STOCK, "b", "1"));
    for _ in ["the request", "its repeat"] {
        assert_eq!(
            (store.update(&rejection).await.expect("rejected").status, store.counts()),
            (Status::Paid, [2, 0, 0])
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_rejection_takes_no_stock_that_had_returned_before_the_refund() {
    let steps = Steps::default().with_step("back", Status::Paid, &["paid"]).returning_stock_at("back");
    let (store, id) = paid_order(steps).await;
    store.lead(&id, &["back", "refunding"]).await;

    let order = store.update(&request(&id, "no").rejecting_refund()).await.expect("rejected");
    assert_eq!((order.step().as_deref(), store.counts()), (Some("back"), START));
}
