//! Submitting orders: repeats, duplicates, different content, lost writes, and the reservations that version 0.6 has left.

use trivet_base::types::{Class, ReadLevel, Reason};

use super::*;

#[tokio::test(start_paused = true)]
async fn an_order_submitted_repeatedly_is_created_once() {
    let store = Store::start().await;
    let first = store.create(&new_order("r-1", "cart-1")).await.expect("created");
    assert!(!first.duplicate);
    let order = &first.found.order;
    assert_eq!((order.status, order.created_ms, order.updated_ms), (Status::AwaitingPayment, NOW_MS, NOW_MS));
    assert_eq!((order.trace.len(), order.trace[0].from), (1, None));
    assert_eq!(store.direct(|tables| tables.order(&order.order_id)).as_ref(), Some(order));

    store.pass_ms(5_000);
    assert_eq!(store.create(&new_order("r-1", "cart-1")).await.expect("a repeat"), first);
    let duplicate = store.create(&new_order("r-2", "cart-1")).await.expect("a duplicate");
    assert_eq!((duplicate.duplicate, &duplicate.found), (true, &first.found));
    assert_eq!(store.keys("orders").len(), 1);

    let other = store.create(&new_order("r-3", "cart-2")).await.expect("another order");
    assert_ne!(other.found.order.order_id, order.order_id);
}

#[tokio::test(start_paused = true)]
async fn responses_about_orders_have_a_header_with_timestamp_and_age() {
    let store = Store::start().await;
    let answer = store.orders.create(new_order("r-1", "cart-1"), OwnFields::default(), false).await.expect("created");
    assert_eq!(answer.header.as_of, answer.body.found.version);
    assert!(answer.header.age.is_some());
    let read = store.orders.get(&answer.body.found.order.order_id, ReadLevel::Any).await.expect("found");
    assert_eq!(read.body.version, answer.body.found.version);
}

#[tokio::test(start_paused = true)]
async fn reusing_a_request_id_or_business_key_for_a_different_order_is_rejected() {
    let store = Store::start().await;
    let id = store.create(&new_order("r-1", "cart-1")).await.expect("created").found.order.order_id;
    refused(store.create(&other_content("r-1", "cart-1")).await, Reason::RequestMismatch);
    refused(store.create(&new_order("r-1", "cart-2")).await, Reason::RequestMismatch);
    let taken = refused(store.create(&other_content("r-2", "cart-1")).await, Reason::KeyTaken);
    assert!(taken.contains(&id), "{taken}");
    assert_eq!(store.keys("orders"), [id]);
    assert_eq!(store.direct(|tables| tables.get("order_keys", &keys::reservation("cart-2"))), None);
}

#[tokio::test(start_paused = true)]
async fn invalid_order_submissions_write_nothing() {
    let store = Store::start().await;
    let mut new = new_order("r-1", "cart-1");
    new.submission.user_id.clear();
    refused(store.create(&new).await, Reason::InvalidRequest);
    new = new_order("", "cart-1");
    refused(store.create(&new).await, Reason::InvalidRequest);
    assert_eq!(store.writes(), 0);
}

#[tokio::test(start_paused = true)]
async fn a_request_id_cannot_be_reused_for_another_order_that_exists() {
    for level in LEVELS {
        let store = Store::at(level).await;
        for (request, cart) in [("r-1", "cart-1"), ("r-2", "cart-2")] {
            store.create(&new_order(request, cart)).await.expect("created");
        }
        refused(store.create(&new_order("r-1", "cart-2")).await, Reason::RequestMismatch);
    }
}

#[tokio::test(start_paused = true)]
async fn an_interrupted_order_submission_writes_all_of_its_rows_or_none() {
    for (level, fault) in LEVELS.into_iter().flat_map(|level| [(level, Fault::Lost), (level, Fault::Unanswered)]) {
        for again in ["r-1", "r-2"] {
            let case = format!("{level:?}, {fault:?}, then {again}");
            let store = Store::at(level).await;
            let settings = store.keys(ORDER_KEYS).len();
            store.fail(0, fault);
            store.create(&new_order("r-1", "cart-1")).await.expect_err(&case);

            let is_written = fault == Fault::Unanswered;
            let rows = (store.keys("orders").len(), store.keys(ORDER_KEYS).len() - settings);
            assert_eq!(rows, if is_written { (1, 2) } else { (0, 0) }, "{case}");

            let finished = store.create(&new_order(again, "cart-1")).await.expect(&case);
            assert_eq!(finished.duplicate, is_written && again == "r-2", "{case}");
            assert_eq!(store.keys("orders"), [finished.found.order.order_id], "{case}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_reservation_without_its_order_is_finished_by_the_next_submission() {
    for (again, is_upgraded) in [("r-1", false), ("r-2", false), ("r-1", true), ("r-2", true)] {
        let case = format!("{again}, upgraded: {is_upgraded}");
        let store = Store::at(Level::PREVIOUS).await;
        store.reserve_without_order(&new_order("r-1", "cart-1"), "o-left");
        if is_upgraded {
            store.upgrade().await;
        }

        refused(store.orders.get_by_key("cart-1", ReadLevel::Linearizable).await, Reason::UnknownDocument);
        refused(store.create(&other_content("r-1", "cart-1")).await, Reason::RequestMismatch);
        refused(store.create(&new_order("r-1", "cart-2")).await, Reason::RequestMismatch);
        refused(store.create(&other_content("r-2", "cart-1")).await, Reason::KeyTaken);
        assert!(store.keys("orders").is_empty(), "{case}");

        let finished = store.create(&new_order(again, "cart-1")).await.expect(&case);
        assert_eq!(store.keys("orders"), ["o-left"], "{case}");
        assert_eq!(store.create(&new_order(again, "cart-1")).await.expect(&case), finished, "{case}");
    }
}

#[tokio::test(start_paused = true)]
async fn concurrent_submissions_with_the_same_business_key_create_one_order() {
    let store = Store::start().await;
    let submissions: Vec<NewOrder> = (0..20).map(|number| new_order(&format!("r-{number}"), "cart-1")).collect();
    let made = futures::future::join_all(submissions.iter().map(|new| store.create(new))).await;
    let made: Vec<Created> = made.into_iter().map(|created| created.expect("an answer")).collect();
    assert!(made.iter().all(|created| created.found.order == made[0].found.order));
    assert_eq!(made.iter().filter(|created| !created.duplicate).count(), 1);
}

#[tokio::test(start_paused = true)]
async fn a_repeated_order_submission_returns_the_current_state_of_the_order() {
    let store = Store::start().await;
    store.fail(0, Fault::Unanswered);
    store.create(&new_order("r-1", "cart-1")).await.expect_err("interrupted");
    let id = store.keys("orders").remove(0);
    store.transition(&step(&id, Status::Paid, "pay")).await.expect("allowed");
    let created = store.create(&new_order("r-1", "cart-1")).await.expect("a repeat");
    assert_eq!((created.found.order.status, created.duplicate), (Status::Paid, false));
}

/// A request that finishes a reservation is delayed before its write. Meanwhile another request creates the order, which is
/// then closed and archived.
#[tokio::test(start_paused = true)]
async fn a_delayed_submission_does_not_recreate_an_archived_order() {
    let store = Store::start().await;
    store.reserve_without_order(&new_order("r-1", "cart-1"), "o-left");
    // The first write finds the reservation, and the second one has the order.
    store.before_write(1, |tables| {
        let order = serde_json::json!({
            "order_id": "o-left", "business_key": "cart-1", "user_id": "42", "status": "cancelled", "amount": 12.5,
            "items": [], "created_ms": NOW_MS, "updated_ms": NOW_MS,
        });
        let copy = serde_json::json!({"order": order, "version": "7", "archived_ms": NOW_MS});
        tables.put("orders_archive", "o-left", copy.to_string());
    });

    let created = store.create(&new_order("r-2", "cart-1")).await.expect("an answer");
    assert!(created.duplicate && created.found.archived);
    assert_eq!((created.found.order.status, created.found.version.0), (Status::Cancelled, 7));
    assert!(store.keys("orders").is_empty(), "it stays archived");
}

#[tokio::test(start_paused = true)]
async fn request_ids_expire_after_a_week_and_business_keys_never() {
    let store = Store::start().await;
    let id = store.create(&new_order("r-1", "cart-1")).await.expect("created").found.order.order_id;
    store.pass_ms(8 * 86_400_000);
    store.create(&new_order("r-1", "cart-2")).await.expect("a new use of the id");
    let duplicate = store.create(&new_order("r-9", "cart-1")).await.expect("a duplicate");
    assert_eq!((duplicate.found.order.order_id, duplicate.duplicate), (id, true));
}

#[tokio::test(start_paused = true)]
async fn the_error_for_missing_order_tables_names_the_setup_command() {
    let store = Store::empty(Level::NEWEST);
    let message = refused(store.create(&new_order("r-1", "cart-1")).await, Reason::UnknownTable);
    assert!(message.ends_with("`trivet order setup` creates the tables and views of orders"), "{message}");
}

#[tokio::test(start_paused = true)]
async fn all_steps_of_an_order_submission_have_the_same_critical_rank() {
    let store = Store::start().await;
    store.reserve_without_order(&new_order("r-1", "b-1"), "o-left");
    store.create(&new_order("r-1", "b-1")).await.expect("finished");

    let ranks = Vec::from_iter(store.seen().into_iter().map(|seen| seen.rank));
    assert!(ranks.len() >= 4 && ranks[0].class() == Class::Critical, "{ranks:?}");
    assert!(ranks.iter().all(|rank| *rank == ranks[0]), "{ranks:?}");
}
