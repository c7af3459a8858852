//! Seeded sequences of checkouts, payments, cancellations, timeouts and archiving, with lost writes and unfinished steps.
//! The stock and the balance must equal a naive count of the orders, in each format and during an upgrade.
//!
//! Further sequences update one order while its shop changes the named steps. The order must equal a naive one.

use std::time::Duration;

use trivet_base::types::ReadLevel;
use trivet_wire::orders::{ArchiveParams, CheckoutJob, Expired, Order, Steps, Update};

use super::*;
use crate::rows::reservation::Reservation;
use crate::upgrade::previous;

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
    let reservation = Some(Reservation::decode(&row).expect("valid")).filter(|it| it.debit.is_some())?;
    let found = store.orders.get(&reservation.order_id, ReadLevel::Linearizable).await;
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
    for course in Course::all(SEEDS, STEPS) {
        let _seeded = seed_service(course.seed);
        let mut random = numbers(course.seed);
        let store = Store::shop_at(course.level, START).await;

        for number in 0..STEPS {
            course.before_step(&store, number).await;
            let cart = random(CARTS);
            let before = store.counts();
            let id = order_of(&store, cart).await.map(|order| order.order_id);
            if random(4) == 0 {
                store.fail(random(3) as usize, Fault::any(&mut random));
            }
            let to = [Status::Paid, Status::Cancelled][random(2) as usize];
            match (random(12), id) {
                (0, _) => drop(store.create(&checkout_of(cart, random(2)).order).await),
                (1, _) => {
                    store.pass_ms(20 * 60_000);
                    // A take writes to each lane of the queue before the first timeout runs.
                    store.fail(random(32) as usize, Fault::any(&mut random));
                    results.extend(store.orders.expire(Duration::ZERO).await.unwrap_or_default());
                }
                (2, _) => drop(store.orders.archive(&ArchiveParams::default()).await),
                (3..=5, Some(id)) => drop(store.transition(&step(&id, to, &format!("s-{number}"))).await),
                // No program of an earlier release can write a marked table.
                (6..=8, Some(id)) if !store.orders.tables().is_marked => {
                    store.direct(|tables| tables.move_only_status(&id, to));
                }
                (_, id) => {
                    let fits = id.is_some() || before.iter().zip(cost(cart)).all(|(left, cost)| *left >= cost);
                    if let Ok(answer) = store.checkout(&checkout_of(cart, random(2))).await {
                        assert_eq!(matches!(answer, CheckedOut::Ordered(_)), fits, "{course:?}, step {number}");
                    }
                }
            }
            store.heal();
            // A cancellation that has changed only the status returns its stock only with the timeout or the upgrade.
            let is_pending = |order: &Order| {
                let by_old = order.trace.last().is_some_and(|step| step.request_id == "old");
                by_old && store.direct(|tables| tables.get("orders", &previous::taken_key(&order.order_id))).is_some()
            };
            let expected = left(&store, |order| order.status != Status::Cancelled || is_pending(order)).await;
            assert_eq!(store.counts(), expected, "{course:?}, step {number}");
            assert!(expected.iter().all(|count| *count >= 0), "{course:?}, step {number}");
        }

        course.finish(&store).await;
        store.orders.release_timeouts().await.expect("released");
        store.pass_ms(2 * 3_600_000);
        results.extend(store.orders.expire(Duration::ZERO).await.expect("no fault"));
        assert_eq!(store.counts(), left(&store, |order| order.status == Status::Paid).await, "{course:?}");
        let mut ids = Vec::new();
        for cart in 0..CARTS {
            ids.extend(order_of(&store, cart).await.map(|order| order.order_id));
        }
        let (rows, mails) = store.direct(|tables| (tables.keys("orders"), tables.keys("queue.mails")));
        let mut mails: Vec<&str> = mails.iter().filter_map(|key| key.strip_prefix("job/")?.get(3..)).collect();
        mails.sort_unstable();
        ids.sort_unstable();
        assert_eq!(mails, ids, "{course:?}");
        assert!(!rows.iter().any(|key| key.ends_with("/taken")), "{course:?}: {rows:?}");
    }
    for wanted in [Expired::Cancelled, Expired::Returned, Expired::Unchanged] {
        assert!(results.iter().any(|(_, result)| *result == wanted), "no sequence has reached {wanted:?}");
    }
}

/// The targets of updates, each with its status.
const PLACES: [(&str, Status); 7] = [
    ("paid", Status::Paid),
    ("packed", Status::Paid),
    ("shipped", Status::Shipped),
    ("delivered", Status::Completed),
    ("completed", Status::Completed),
    ("refunding", Status::Refunding),
    ("returned", Status::Refunding),
];

fn shop_steps() -> Steps {
    Steps::default()
        .with_step("packed", Status::Paid, &["paid"])
        .with_restriction(Status::Shipped, &["packed"])
        .with_step("delivered", Status::Completed, &["shipped"])
        .with_step("returned", Status::Refunding, &["refunding", "delivered"])
}

#[derive(Clone, Copy)]
struct NaiveOrder {
    place: (&'static str, Status),
    before_refund: (&'static str, Status),
    hundredths: u64,
    tracking: Option<usize>,
}

impl NaiveOrder {
    fn rejected(self, to: Status) -> Option<NaiveOrder> {
        let is_allowed = self.place.1 == Status::Refunding && to == self.before_refund.1;
        is_allowed.then_some(NaiveOrder { place: self.before_refund, ..self })
    }

    fn moved(self, to: (&'static str, Status), has_steps: bool) -> Option<NaiveOrder> {
        let (from, status) = self.place;
        if status == Status::Paid && to.1 == Status::Shipped && self.hundredths == 0 {
            return None;
        }

        let is_allowed = match (from, to.0) {
            ("awaiting_payment", "paid") | ("packed", "shipped") | ("shipped", "completed") => true,
            ("paid" | "packed" | "shipped" | "delivered" | "completed", "refunding") => true,
            ("paid", "packed") | ("shipped", "delivered") | ("refunding" | "delivered", "returned") => has_steps,
            ("paid", "shipped") => !has_steps,
            _ => false,
        };
        let before_refund = if status == Status::Refunding { self.before_refund } else { self.place };
        is_allowed.then_some(NaiveOrder { place: to, before_refund, ..self })
    }

    fn refunded(self, part: u64) -> Option<NaiveOrder> {
        let hundredths = self.hundredths.checked_sub(part).filter(|_| self.place.1 != Status::AwaitingPayment)?;
        Some(NaiveOrder { hundredths, ..self })
    }

    fn assert_equals(self, order: &Order, context: &str) {
        let place = order.step().unwrap_or_else(|| order.status.to_string());
        assert_eq!((place.as_str(), order.status), self.place, "{context}");
        assert_eq!(order.amount.hundredths(), self.hundredths, "{context}");
        assert_eq!(order.refunded().hundredths(), 1_250 - self.hundredths, "{context}");
        assert_eq!(order.fields.get("tracking").and_then(|json| json.parse().ok()), self.tracking, "{context}");
    }
}

#[tokio::test(start_paused = true)]
#[ignore = "slice models"]
async fn an_order_equals_a_naive_one_after_any_sequence_of_updates() {
    let mut reached = Vec::new();
    for course in Course::all(2 * SEEDS, STEPS) {
        let mut random = numbers(course.seed);
        let store = Store::at(course.level).await;
        let id = store.order_moved_through("cart", &[]).await;
        let start = ("awaiting_payment", Status::AwaitingPayment);
        let mut naive = NaiveOrder { place: start, before_refund: start, hundredths: 1_250, tracking: None };
        let mut has_steps = false;
        let mut made = Vec::new();

        for number in 0..STEPS {
            course.before_step(&store, number).await;
            let context = format!("{course:?}, step {number}");
            let to = PLACES[random(PLACES.len() as u64) as usize];
            store.pass_ms(1);
            match random(10) {
                0 => {
                    has_steps = random(4) > 0;
                    store.orders.set_steps(if has_steps { shop_steps() } else { Steps::default() }).await.expect("set");
                }
                1..=3 => {
                    // The earliest releases reject a refund by a plain move, and ship whatever the amount is.
                    let moved = NaiveOrder { hundredths: 1, ..naive }.moved((to.1.as_str(), to.1), false);
                    let moved = moved.map(|moved| NaiveOrder { hundredths: naive.hundredths, ..moved });
                    let expected = naive.rejected(to.1).or(moved);
                    assert_eq!(
                        store.direct(|tables| tables.move_only_status(&id, to.1)),
                        expected.is_some(),
                        "{context}"
                    );
                    naive = expected.unwrap_or(naive);
                }
                4 if !made.is_empty() => {
                    let repeat = store.orders.update(&made[random(made.len() as u64) as usize]).await;
                    assert!(repeat.expect(&context).body.repeated, "{context}");
                }
                _ => {
                    let mut update = Update::new(&id, &number.to_string(), "shop");
                    let mut expected = Some(naive);
                    if random(3) == 0 {
                        let part = 125 * (1 + random(4));
                        (update.refund, expected) = (Amount::of_hundredths(part), naive.refunded(part));
                    }
                    if random(6) == 0 {
                        update = update.rejecting_refund();
                        expected = expected.and_then(|naive| naive.rejected(naive.before_refund.1));
                    } else if update.refund.is_none() || random(2) == 0 {
                        update = update.moving_to(to.0);
                        // A refund by amount is final, so it cannot begin a refund that could be rejected.
                        let contradicts = update.refund.is_some() && to.0 == "refunding";
                        expected = expected.filter(|_| !contradicts).and_then(|naive| naive.moved(to, has_steps));
                    } else if let Some(naive) = expected.as_mut().filter(|naive| naive.hundredths == 0) {
                        naive.place = ("refunded", Status::Refunded);
                    }
                    if random(3) == 0 {
                        let tracking = (random(3) > 0).then_some(number);
                        let json = serde_json::json!({"tracking": tracking}).to_string();
                        update.fields = OwnFields::parse(&json).expect("an object");
                        expected = expected.map(|naive| NaiveOrder { tracking, ..naive });
                    }

                    if random(3) == 0 {
                        store.fail(0, Fault::any(&mut random));
                        store.orders.update(&update).await.expect_err("refused or interrupted");
                        store.heal();
                    }
                    let result = store.orders.update(&update).await;
                    assert_eq!(result.is_ok(), expected.is_some(), "{update:?}: {result:?}");
                    made.extend(expected.map(|_| update));
                    naive = expected.unwrap_or(naive);
                }
            }

            let order = store.direct(|tables| tables.order(&id)).expect("live");
            naive.assert_equals(&order, &context);
            naive.assert_equals(&order.into_listed().expect("valid"), &context);
            reached.push(naive.place);
        }
        course.finish(&store).await;
    }
    assert!(PLACES.iter().all(|place| reached.contains(place)), "the sequences have missed a step");
}
