//! Submitting orders: repeats, duplicates, different content, and a crash at each of the three writes.

use trivet_base::types::{Class, ReadLevel, Reason, Request};

use super::*;
use crate::fake::Importance;
use crate::orders::keys;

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
    assert_eq!(store.direct(|tables| tables.keys("orders")).len(), 1);

    let other = store.create(&new_order("r-3", "cart-2")).await.expect("another order");
    assert_ne!(other.found.order.order_id, order.order_id);
}

#[tokio::test(start_paused = true)]
async fn responses_about_orders_have_a_header_with_timestamp_and_age() {
    let store = Store::start().await;
    let answer = store.orders.create(&new_order("r-1", "cart-1")).await.expect("created");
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
    assert_eq!(store.direct(|tables| tables.keys("orders")), [id]);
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

/// Lets each of the three writes fail in turn, because its request or its response is lost. Then the same request or a
/// different one submits the order again.
#[tokio::test(start_paused = true)]
async fn an_order_submission_interrupted_at_any_write_is_completed_by_the_next_one() {
    for again in ["r-1", "r-2"] {
        for at in 0..3 {
            for fault in [Fault::Lost, Fault::Unanswered] {
                let case = format!("write {at} {fault:?}, then {again}");
                let store = Store::start().await;
                store.fail(at, fault);
                store.create_row_by_row(&new_order("r-1", "cart-1")).await.expect_err(&case);
                let reserved = at == 2 || (at == 1 && fault == Fault::Unanswered);
                store.pass_ms(60_000);

                let finished = store.create(&new_order(again, "cart-1")).await.expect(&case);
                assert_eq!(finished.duplicate, reserved && again == "r-2", "{case}");
                let order = finished.found.order;
                let made_ms = if reserved { NOW_MS } else { NOW_MS + 60_000 };
                assert_eq!(order.created_ms, made_ms, "{case}: a reservation fixes the time of the order");
                let maker = if reserved { "r-1" } else { again };
                assert_eq!(order.trace[0].request_id, maker, "{case}");
                assert_eq!(store.direct(|tables| tables.keys("orders")), [order.order_id.as_str()], "{case}");
                assert_eq!(store.create(&new_order(again, "cart-1")).await.expect(&case).found.order, order, "{case}");
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn an_interrupted_order_submission_keeps_its_request_id_and_business_key_reserved() {
    let store = Store::start().await;
    store.fail(2, Fault::Lost);
    store.create_row_by_row(&new_order("r-1", "cart-1")).await.expect_err("interrupted");
    refused(store.create(&other_content("r-1", "cart-1")).await, Reason::RequestMismatch);
    refused(store.create(&other_content("r-2", "cart-1")).await, Reason::KeyTaken);
    assert_eq!(store.direct(|tables| tables.keys("orders")).len(), 0);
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
    store.fail(2, Fault::Unanswered);
    store.create_row_by_row(&new_order("r-1", "cart-1")).await.expect_err("interrupted");
    let id = store.direct(|tables| tables.keys("orders")).remove(0);
    store.transition(&step(&id, Status::Paid, "pay")).await.expect("allowed");
    let created = store.create(&new_order("r-1", "cart-1")).await.expect("a repeat");
    assert_eq!((created.found.order.status, created.duplicate), (Status::Paid, false));
}

/// A request is delayed between its lookup and its write. Meanwhile another request creates the order, which is then
/// closed and archived.
#[tokio::test(start_paused = true)]
async fn a_delayed_submission_does_not_recreate_an_archived_order() {
    let store = Store::start().await;
    store.fail(2, Fault::Lost);
    store.create_row_by_row(&new_order("r-1", "cart-1")).await.expect_err("reserved, not written");
    // The call below tries the transaction, the claim and the reservation. This closure runs before it writes the order.
    store.before_write(3, |tables| {
        let row = tables.keys("order_keys").into_iter().find(|key| key.starts_with("key/")).expect("reserved");
        let row = tables.get("order_keys", row.as_bytes()).expect("reserved");
        let reserved: serde_json::Value = serde_json::from_slice(&row).expect("JSON");
        let id = reserved["order_id"].as_str().expect("an id").to_owned();
        let order = serde_json::json!({
            "order_id": id, "business_key": "cart-1", "user_id": "42", "status": "cancelled", "amount": 12.5,
            "items": [], "created_ms": NOW_MS, "updated_ms": NOW_MS,
        });
        let copy = serde_json::json!({"order": order, "version": "7", "archived_ms": NOW_MS});
        tables.put("orders_archive", id.clone(), copy.to_string());
        tables.put("orders", keys::fence(&id), "{}");
    });
    let created = store.create(&new_order("r-2", "cart-1")).await.expect("an answer");
    assert!(created.duplicate && created.found.archived);
    assert_eq!((created.found.order.status, created.found.version.0), (Status::Cancelled, 7));
    assert!(store.direct(|tables| tables.order(&created.found.order.order_id)).is_none(), "it stays archived");
}

/// The request is suspended for two hours, but the fence of an archived order lasts only for one hour.
#[tokio::test(start_paused = true)]
async fn an_order_submission_delayed_for_hours_does_not_create_the_order() {
    let store = Store::start().await;
    store.fail(2, Fault::Lost);
    store.create_row_by_row(&new_order("r-1", "cart-1")).await.expect_err("reserved, not written");

    let clock = store.clock.clone();
    let two_hours = 2 * 3_600_000;
    store.before_write(2, move |tables| {
        tables.pass_ms_afterwards(two_hours);
        clock.set_wall_ms(NOW_MS + two_hours);
    });
    store.create(&new_order("r-1", "cart-1")).await.expect_err("too late");
    assert_eq!(store.direct(|tables| tables.keys("orders")), [] as [String; 0]);
    store.create(&new_order("r-1", "cart-1")).await.expect("the next call finishes it");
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
    let store = Store::with(&["t"]).await;
    let message = refused(store.create(&new_order("r-1", "cart-1")).await, Reason::UnknownTable);
    assert!(message.ends_with("`trivet order setup` creates the tables and views of orders"), "{message}");
}

#[tokio::test(start_paused = true)]
async fn an_order_submission_that_fails_after_reserving_its_key_has_an_undetermined_result() {
    let store = Store::with(&["order_keys"]).await;
    let message = refused(store.create_row_by_row(&new_order("r-1", "cart-1")).await, Reason::ResultUndetermined);
    assert!(message.contains("`trivet order setup`"), "{message}");
}

#[tokio::test(start_paused = true)]
async fn all_steps_of_an_order_submission_have_the_same_critical_rank() {
    let store = Store::start().await;
    store.fail(2, Fault::Lost);
    store.create_row_by_row(&new_order("r-1", "b-1")).await.expect_err("reserved, not written");
    let earlier = store.node.seen().len();

    store.create(&new_order("r-1", "b-1")).await.expect("finished");
    let writes = store
        .node
        .seen()
        .into_iter()
        .skip(earlier)
        .filter(|seen| matches!(seen.request, Request::Write(_) | Request::Transact(_)));
    let sent: Vec<Importance> = writes.map(|seen| seen.importance).collect();
    assert!(sent.len() >= 4, "{sent:?}");
    assert!(matches!(sent[0], Importance::Rank(Some(rank)) if rank.class() == Class::Critical), "{sent:?}");
    assert!(sent.iter().all(|one| *one == sent[0]), "{sent:?}");
}
