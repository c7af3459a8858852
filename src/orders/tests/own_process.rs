//! Steps that end a timeout, return stock or skip a status; items without stock; and updates with jobs or another user.

use std::time::Duration;

use trivet_base::types::{ReadLevel, Reason};
use trivet_wire::orders::{Expired, Order, Steps, Update, UpdateJob};

use super::*;
use crate::upgrade::previous;

const START: [i64; 3] = [40, 40, 50_000];
/// In place of a step: the rejection of a refund.
const REJECTION: &str = "rejection";

pub(super) fn process() -> Steps {
    Steps::default()
        .with_step("sent", Status::AwaitingPayment, &["awaiting_payment"])
        .ending_timeout_at("sent")
        .with_step("back", Status::Paid, &["paid", "back"])
        .returning_stock_at("back")
        .with_step("restocked", Status::Cancelled, &["cancelled", "restocked"])
        .returning_stock_at("restocked")
        .with_restriction(Status::Refunded, &["refunding"])
        .returning_stock_at("refunded")
        .with_restriction(Status::Completed, &["paid", "shipped"])
}

async fn shop() -> Store {
    shop_at(Level::NEWEST).await
}

async fn shop_at(level: Level) -> Store {
    let store = Store::shop_at(level, START).await;
    store.orders.set_steps(process()).await.expect("valid");
    store
}

/// Checks out two pieces of `a`, and one of `b` without stock. Returns the order id.
async fn buy(store: &Store, cart: &str) -> String {
    let fields = OwnFields::default().without_stock(1);
    ordered(store.checkout(&Checkout { fields, ..checkout(cart, cart, &[("a", 2), ("b", 1)]) }).await)
        .found
        .order
        .order_id
}

async fn go(store: &Store, id: &str, to: &str, request: &str) -> Result<Order> {
    let update = Update::new(id, request, "shop");
    store.update(&if to == REJECTION { update.rejecting_refund() } else { update.moving_to(to) }).await
}

async fn run_timeouts(store: &Store) -> Vec<(String, Expired)> {
    store.pass_ms(2 * 3_600_000);
    store.orders.expire(Duration::ZERO).await.expect("no fault")
}

/// The naive state of one checkout.
#[derive(Default)]
struct NaiveCheckout {
    is_sent: bool,
    has_returned_pieces: bool,
    is_cancelled: bool,
    has_timed_out: bool,
}

#[tokio::test(start_paused = true)]
async fn any_sequence_of_steps_and_lost_writes_returns_the_stock_at_most_once() {
    const PLACES: [&str; 10] =
        ["sent", "paid", "cancelled", "back", "restocked", "refunding", "refunded", "completed", "paid", REJECTION];
    let mut reached = std::collections::BTreeSet::new();

    for course in Course::all(6, 40) {
        let mut random = numbers(course.seed);
        let store = shop_at(course.level).await;
        store.orders.expire_on_nodes(true).await.expect("no backlog");
        let mut orders = Vec::new();
        for cart in 0..6 {
            orders.push((buy(&store, &cart.to_string()).await, NaiveCheckout::default()));
        }

        for number in 0..90 {
            course.before_step(&store, number).await;
            let (id, naive) = &mut orders[random(6) as usize];
            let to = PLACES[random(PLACES.len() as u64) as usize];
            if random(3) == 0 {
                store.fail(0, Fault::any(&mut random));
                drop(go(&store, id, to, &number.to_string()).await);
                store.heal();
            }
            if go(&store, id, to, &number.to_string()).await.is_ok() {
                reached.insert(to);
                if to == "paid" && naive.has_timed_out {
                    assert_eq!(store.level(), Level::NEWEST, "{course:?}, step {number}");
                    *naive = NaiveCheckout::default();
                }
                naive.is_sent |= to == "sent";
                naive.is_cancelled |= to == "cancelled";
                naive.has_returned_pieces |= ["cancelled", "back", "refunded"].contains(&to);
            }

            if number == 20 {
                let unpaid =
                    |id: &str| store.direct(|tables| tables.order(id)).expect("live").status == Status::AwaitingPayment;
                for (_, naive) in orders.iter_mut().filter(|(id, naive)| unpaid(id) && !naive.is_sent) {
                    *naive = NaiveCheckout {
                        has_returned_pieces: true,
                        is_cancelled: true,
                        has_timed_out: true,
                        is_sent: false,
                    };
                }
                run_timeouts(&store).await;
            }

            let pieces = orders.iter().filter(|(_, naive)| !naive.has_returned_pieces).count() as i64;
            let debits = orders.iter().filter(|(_, naive)| !naive.is_cancelled).count() as i64;
            let expected = [START[0] - 2 * pieces, START[1], START[2] - 1_250 * debits];
            assert_eq!(store.counts(), expected, "{course:?}, step {number} to {to}");
        }
        course.finish(&store).await;
    }
    assert_eq!(reached.len(), 9, "{reached:?}");
}

#[tokio::test(start_paused = true)]
async fn a_timeout_does_not_cancel_an_order_that_is_sent_while_it_runs() {
    let store = shop().await;
    let id = buy(&store, "cart").await;
    go(&store, &id, "sent", "send").await.expect("allowed");
    let sent = store.direct(|tables| tables.get("orders", id.as_bytes())).expect("a row");

    // The step takes effect just before each write of the timeout in turn, until it comes too late.
    for nth in 0.. {
        let store = shop().await;
        let other = buy(&store, "cart").await;
        let writes = store.writes();
        let sent = String::from_utf8_lossy(&sent).replace(&id, &other);
        let key = other.clone();
        store.before_write(nth, move |tables| {
            if tables.order(&key).is_some_and(|order| order.status == Status::AwaitingPayment) {
                tables.put("orders", key, sent);
            }
        });
        run_timeouts(&store).await;

        let order = store.orders.get(&other, ReadLevel::Linearizable).await.expect("found").body.order;
        assert_eq!(order.status == Status::Cancelled, order.changes().is_empty(), "before write {nth}");
        if order.status == Status::Cancelled {
            // Only the acknowledgement of the job follows the cancellation.
            assert_eq!(nth, store.writes() - writes - 1);
            break;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_step_that_gets_its_effect_later_also_ends_the_timeouts_of_its_orders() {
    let store = Store::shop(START).await;
    let plain = Steps::default().with_step("sent", Status::AwaitingPayment, &["awaiting_payment"]);
    store.orders.set_steps(plain.clone()).await.expect("valid");
    let expiring = buy(&store, "first").await;
    go(&store, &expiring, "sent", "send").await.expect("allowed");
    assert_eq!(run_timeouts(&store).await, [(expiring, Expired::Cancelled)]);

    let id = buy(&store, "second").await;
    go(&store, &id, "sent", "send").await.expect("allowed");
    store.orders.set_steps(plain.ending_timeout_at("sent")).await.expect("valid");
    assert_eq!(run_timeouts(&store).await, [(id.clone(), Expired::Unchanged)]);
    go(&store, &id, "cancelled", "refused at the door").await.expect("allowed");
    assert_eq!(store.counts(), START);
}

#[tokio::test(start_paused = true)]
async fn the_timeout_of_a_sent_order_changes_nothing_and_needs_no_release() {
    let store = shop_at(Level::PREVIOUS).await;
    let id = buy(&store, "cart").await;
    go(&store, &id, "sent", "send").await.expect("allowed");

    assert!(store.direct(|tables| tables.get("orders", &previous::taken_key(&id))).is_some());
    assert!(store.orders.unpaid_while_held().await.expect("listed").is_empty());
    assert_eq!(run_timeouts(&store).await, [(id, Expired::Unchanged)]);
}

#[tokio::test(start_paused = true)]
async fn steps_are_written_as_one_row_and_also_read_from_two() {
    let store = shop_at(Level::PREVIOUS).await;
    let download =
        process().with_step("mailed", Status::Completed, &["paid"]).with_step("read", Status::Completed, &["mailed"]);
    store.orders.set_steps(download.clone()).await.expect("valid");
    assert_eq!(store.orders.steps().await.expect("read").body, download);

    assert_eq!(store.keys("orders"), [keys::PREVIOUS_STEPS]);

    let plain = r#"{"sent": {"status": "awaiting_payment", "after": ["awaiting_payment"]}}"#;
    let whole =
        Steps::default().with_step("sent", Status::AwaitingPayment, &["awaiting_payment"]).ending_timeout_at("sent");
    store.direct(|tables| {
        tables.put("orders", keys::PREVIOUS_STEPS, plain);
        tables.put("orders", keys::PREVIOUS_WHOLE_STEPS, serde_json::to_vec(&whole).expect("JSON"));
    });
    assert_eq!(store.orders.steps().await.expect("read").body, whole);

    store.direct(|tables| tables.put("orders", keys::PREVIOUS_STEPS, "{}"));
    assert_eq!(store.orders.steps().await.expect("read").body, Steps::default());

    for wrong in [
        process().ending_timeout_at("back"),
        process().returning_stock_at("sent"),
        process().returning_stock_at("completed"),
    ] {
        refused(store.orders.set_steps(wrong).await, Reason::InvalidRequest);
    }
}

#[tokio::test(start_paused = true)]
async fn an_update_puts_its_jobs_once_and_only_if_it_is_applied() {
    let store = shop().await;
    let id = buy(&store, "cart").await;
    let jobs = || {
        let keys = store.keys("queue.mails");
        Vec::from_iter(keys.iter().filter_map(|key| key.strip_prefix("job/")?.get(3..)).map(str::to_owned))
    };
    let with_job = |request: &str, to: &str| {
        Update::new(&id, request, "till").moving_to(to).putting(UpdateJob::new("mails", to.to_owned()))
    };

    refused(store.orders.update(&with_job("early", "shipped")).await, Reason::PreconditionFailed);
    refused(store.orders.update(&with_job("stale", "paid").if_revision(1)).await, Reason::PreconditionFailed);
    assert!(jobs().is_empty());

    let pay = with_job("pay", "paid").if_revision(2).for_user("ana");
    store.fail(0, Fault::Unanswered);
    store.orders.update(&pay).await.expect_err("no answer");
    let repeat = store.orders.update(&pay).await.expect("answered").body;
    assert!(repeat.repeated && repeat.found.order.user_id == "ana", "{repeat:?}");
    assert_eq!(jobs(), std::slice::from_ref(&id));
    refused(store.orders.update(&pay.for_user("ben")).await, Reason::RequestMismatch);

    let message = refused(store.orders.update(&with_job("ship", "shipped")).await, Reason::PreconditionFailed);
    assert!(message.contains("another name"), "{message}");
    let named =
        Update::new(&id, "ship", "till").moving_to("shipped").putting(UpdateJob::new("mails", "").named("shipped"));
    store.orders.update(&named).await.expect("another key");
    assert!(jobs().contains(&format!("{id}/shipped")));
}
