//! The slots of order ids, equal ids, and a naive model of submissions.

use std::collections::BTreeMap;

use trivet_base::keyspace::slot;
use trivet_base::types::{Reason, Request};
use trivet_wire::orders::{ArchiveParams, ids, key_for, new_request_id};

use super::*;

#[tokio::test(start_paused = true)]
async fn a_submission_with_a_derived_key_stays_in_one_slot_and_names_its_order_first() {
    let store = Store::with_checkouts().await;
    let key = key_for("42", "cart-1");
    let id = store.create(&new_order(&new_request_id(&key), &key)).await.expect("created").found.order.order_id;

    let seen = store.seen();
    let Request::Transact(transaction) = &seen[0].request else { panic!("no transaction") };
    assert_eq!(transaction.anchor(), Some(("orders", &keys::order(&id))));
    assert!(transaction.keys().all(|(_, key)| slot(key) == slot(b"42")), "{transaction:?}");
}

#[tokio::test(start_paused = true)]
async fn a_submission_or_checkout_whose_order_id_is_taken_draws_another_one() {
    for is_checkout in [false, true] {
        let store = Store::shop([1, 1, 1_250]).await;
        store.before_write(0, |tables| tables.put("orders", tables.written_order(), "another order"));

        let cart = checkout("r-1", "cart-1", &[("a", 1)]);
        if is_checkout {
            assert!(matches!(store.checkout(&cart).await, Ok(CheckedOut::Ordered(_))));
        }
        let id = store.create(&cart.order).await.expect("created, or found").found.order.order_id;
        assert_eq!(slot(id.as_bytes()), slot(b"42"));

        let rows = store.keys("orders");
        let taken = rows.iter().find(|key| !key.contains(&id)).expect("the first id");
        assert_eq!(store.direct(|tables| tables.get("orders", taken.as_bytes())).expect("a row"), "another order");
    }
}

#[tokio::test(start_paused = true)]
async fn archiving_keeps_another_archived_order_with_the_same_id() {
    let store = Store::with_checkouts().await;
    let id = store.order_moved_through("cart-2", &[Status::Cancelled]).await;
    let mut other = store.direct(|tables| tables.order(&id)).expect("live");
    other.business_key = "cart-1".into();
    let copy = format!(r#"{{"order":{},"version":"0","archived_ms":0}}"#, serde_json::to_string(&other).expect("JSON"));
    store.direct(|tables| tables.put("orders_archive", id.clone(), copy.clone()));

    let done = store.orders.archive(&ArchiveParams::default()).await.expect("an answer").body;
    assert_eq!((done.order_ids.len(), done.unreadable), (0, 1));
    assert_eq!(store.direct(|tables| tables.get("orders_archive", id.as_bytes())).expect("a row"), copy);
    assert!(store.direct(|tables| tables.order(&id)).is_some());
}

#[tokio::test(start_paused = true)]
#[ignore = "slice models"]
async fn business_keys_and_request_ids_are_unique_across_users_after_any_sequence() {
    const USERS: [&str; 3] = ["42", "Müller", "a}b"];
    const STEPS: usize = 80;
    for course in Course::all(8, STEPS) {
        let mut random = numbers(course.seed);
        let store = Store::at(course.level).await;

        let mut requests = BTreeMap::new();
        let mut orders = BTreeMap::new();

        for number in 0..STEPS {
            course.before_step(&store, number).await;
            let user = USERS[random(3) as usize];
            let cart = format!("cart-{}", random(5));
            let key = if random(2) == 0 { key_for(USERS[random(3) as usize], &cart) } else { cart };
            let request = if random(2) == 0 { new_request_id(&key) } else { format!("r-{}", random(20)) };
            let mut new = new_order(&request, &key);
            new.submission.user_id = user.to_owned();

            // Only a request that creates an order uses up its id.
            let expected = if requests.get(&request).is_some_and(|first| *first != (user, key.clone())) {
                Err(Reason::RequestMismatch)
            } else {
                if !orders.contains_key(&key) {
                    requests.insert(request.clone(), (user, key.clone()));
                }
                let (owner, creator) = orders.entry(key).or_insert((user, request.clone()));
                if *owner == user { Ok(*creator != request) } else { Err(Reason::KeyTaken) }
            };

            if random(3) == 0 {
                store.fail(0, Fault::any(&mut random));
                store.create(&new).await.expect_err("interrupted");
            }
            let result = store.create(&new).await;
            let is_duplicate = result.as_ref().map(|created| created.duplicate).map_err(|error| error.reason);
            assert_eq!(is_duplicate, expected, "{course:?}, step {number}");
            assert_eq!(store.keys("orders").len(), orders.len(), "{course:?}, step {number}");
            if let Ok(created) = result {
                assert_eq!(slot(created.found.order.order_id.as_bytes()), slot(&ids::view_row(user)));
            }
        }
        course.finish(&store).await;
    }
}
