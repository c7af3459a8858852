//! The slots of order ids, equal ids, and a naive model of submissions in one transaction and row by row.

use std::collections::BTreeMap;

use trivet_base::keyspace::slot;
use trivet_base::types::{Reason, Request};

use super::model::numbers;
use super::*;
use crate::orders::{ArchiveParams, key_for, keys, new_request_id};

#[tokio::test(start_paused = true)]
async fn a_submission_with_a_derived_key_stays_in_one_slot_and_names_its_order_first() {
    let store = Store::with_checkouts().await;
    let key = key_for("42", "cart-1");
    let id = store.create(&new_order(&new_request_id(&key), &key)).await.expect("created").found.order.order_id;

    let seen = store.node.seen();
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

        let rows = store.direct(|tables| tables.keys("orders"));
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
    for seed in 0..8 {
        let mut random = numbers(seed);
        let store = Store::with_checkouts().await;

        let mut requests = BTreeMap::new();
        let mut orders = BTreeMap::new();

        for number in 0..80 {
            let user = USERS[random(3) as usize];
            let cart = format!("cart-{}", random(5));
            let key = if random(2) == 0 { key_for(USERS[random(3) as usize], &cart) } else { cart };
            let request = if random(2) == 0 { new_request_id(&key) } else { format!("r-{}", random(20)) };
            let mut new = new_order(&request, &key);
            new.submission.user_id = user.to_owned();

            let expected = if *requests.entry(request.clone()).or_insert((user, key.clone())) != (user, key.clone()) {
                Err(Reason::RequestMismatch)
            } else {
                let (owner, creator) = orders.entry(key).or_insert((user, request.clone()));
                if *owner == user { Ok(*creator != request) } else { Err(Reason::KeyTaken) }
            };

            // Either way may be interrupted, and either may repeat the request.
            let create = async |way: u64| match way {
                0 => store.create(&new).await,
                _ => store.create_row_by_row(&new).await,
            };
            if random(3) == 0 {
                store.fail(random(3) as usize, [Fault::Lost, Fault::Unanswered][random(2) as usize]);
                drop(create(random(2)).await);
                store.heal();
            }
            let result = create(random(2)).await;
            let is_duplicate = result.as_ref().map(|created| created.duplicate).map_err(|error| error.reason);
            assert_eq!(is_duplicate, expected, "seed {seed}, step {number}");
            assert_eq!(store.direct(|tables| tables.keys("orders")).len(), orders.len(), "seed {seed}, step {number}");
            if let Ok(created) = result {
                assert_eq!(slot(created.found.order.order_id.as_bytes()), slot(&keys::view_row(user)));
            }
        }
    }
}
