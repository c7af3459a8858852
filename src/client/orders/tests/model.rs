//! Seeded sequences of checkouts, payments, cancellations, timeouts and archiving, with lost writes and clients of 0.3.0.
//! The stock and the balance must equal a naive count of the orders.

use std::time::Duration;

use trivet_base::types::ReadLevel;

use super::*;
use crate::orders::{ArchiveParams, CheckoutJob, Expired, Order, keys};

const SEEDS: u64 = 8;
const STEPS: usize = 80;
const CARTS: u64 = 14;
const START: [i64; 3] = [12, 9, 9_000];

/// The pieces of `a` and `b` and the hundredths that a cart takes.
fn cost(cart: u64) -> [i64; 3] {
    [1 + cart as i64 % 3, 1 + cart as i64 % 2, 1_250]
}

fn checkout_of(cart: u64, request: u64) -> Checkout {
    let [a, b, _] = cost(cart);
    let plain = checkout(&format!("r-{cart}-{request}"), &cart.to_string(), &[("a", a as u32), ("b", b as u32)]);
    Checkout { jobs: vec![CheckoutJob { queue: "mails".into(), ..CheckoutJob::default() }], ..plain }
}

/// The order of a cart, if a checkout has made one.
async fn order_of(store: &Store, cart: u64) -> Option<Order> {
    let row = store.direct(|tables| tables.get("order_keys", &keys::reservation(&cart.to_string())))?;
    let row: serde_json::Value = serde_json::from_slice(&row).expect("JSON");
    row.get("checkout")?;
    let found = store.orders.get(row["order_id"].as_str().expect("an id"), ReadLevel::Linearizable).await;
    Some(found.expect("the transaction has written the order too").body.order)
}

/// The counts that remain if the orders keep their cost for which `keeps` holds.
async fn left(store: &Store, keeps: impl Fn(&Order) -> bool) -> [i64; 3] {
    let mut left = START;
    for cart in 0..CARTS {
        if order_of(store, cart).await.is_some_and(|order| keeps(&order)) {
            left = std::array::from_fn(|at| left[at] - cost(cart)[at]);
        }
    }
    left
}

#[tokio::test(start_paused = true)]
#[ignore = "slice models"]
async fn stock_and_balance_equal_a_count_of_the_orders_after_any_sequence() {
    let mut results = Vec::new();
    for seed in 0..SEEDS {
        let mut state = seed;
        let mut random = |below: u64| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            (state >> 33) % below
        };
        let store = Store::shop(START).await;
        let old = store.without_transactions().await;
        for number in 0..STEPS {
            let (cart, before) = (random(CARTS), store.counts());
            let id = order_of(&store, cart).await.map(|order| order.order_id);
            if random(4) == 0 {
                store.fail(random(3) as usize, [Fault::Lost, Fault::Unanswered][random(2) as usize]);
            }
            let to = [Status::Paid, Status::Cancelled][random(2) as usize];
            match (random(12), id) {
                (0, _) => drop(old.create(&checkout_of(cart, random(2)).order).await),
                (1, _) => {
                    store.pass_ms(20 * 60_000);
                    old.pass_ms(0);
                    results.extend(store.orders.expire(Duration::ZERO).await.unwrap_or_default());
                }
                (2, _) => drop(store.orders.archive(&ArchiveParams::default()).await),
                (3..=5, Some(id)) => drop(store.transition(&step(&id, to, &format!("s-{number}"))).await),
                (6..=8, Some(id)) => store.direct(|tables| tables.move_as_released(&id, to)),
                (_, id) => {
                    let fits = id.is_some() || before.iter().zip(cost(cart)).all(|(left, cost)| *left >= cost);
                    if let Ok(answer) = store.checkout(&checkout_of(cart, random(2))).await {
                        assert_eq!(matches!(answer, CheckedOut::Ordered(_)), fits, "seed {seed}, step {number}");
                    }
                }
            }
            store.heal();
            // A cancellation by a client of 0.3.0 returns its stock only with the timeout.
            let is_pending = |order: &Order| {
                let by_old = order.trace.last().is_some_and(|step| step.request_id == "old");
                by_old && store.direct(|tables| tables.get("orders", &keys::taken(&order.order_id))).is_some()
            };
            let expected = left(&store, |order| order.status != Status::Cancelled || is_pending(order)).await;
            assert_eq!(store.counts(), expected, "seed {seed}, step {number}");
            assert!(expected.iter().all(|count| *count >= 0), "seed {seed}, step {number}");
        }
        store.pass_ms(2 * 3_600_000);
        results.extend(store.orders.expire(Duration::ZERO).await.expect("no fault"));
        assert_eq!(store.counts(), left(&store, |order| order.status == Status::Paid).await, "seed {seed}");
        let mut ids = Vec::new();
        for cart in 0..CARTS {
            ids.extend(order_of(&store, cart).await.map(|order| order.order_id));
        }
        let (rows, mails) = store.direct(|tables| (tables.keys("orders"), tables.keys("queue.mails")));
        let mut mails: Vec<&str> = mails.iter().filter_map(|key| key.strip_prefix("job/")?.get(3..)).collect();
        mails.sort_unstable();
        ids.sort_unstable();
        assert_eq!(mails, ids, "seed {seed}");
        assert!(!rows.iter().any(|key| key.ends_with("/taken")), "seed {seed}: {rows:?}");
    }
    for wanted in [Expired::Cancelled, Expired::Returned, Expired::Unchanged] {
        assert!(results.iter().any(|(_, result)| *result == wanted), "no sequence has reached {wanted:?}");
    }
}
