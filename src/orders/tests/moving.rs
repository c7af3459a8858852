//! Transitions: allowed and rejected ones, repeats, concurrent requests, and random sequences of calls that are checked
//! against the rules of the trace.

use proptest::prelude::*;
use trivet_base::types::{ReadLevel, Reason, Request, Timestamp};
use trivet_wire::orders::Order;

use super::*;
use crate::changes::state::{EDGES, Way};
use crate::changes::update::REFUNDS_MAX;

#[tokio::test(start_paused = true)]
async fn the_trace_of_an_order_records_every_status_change() {
    let store = Store::start().await;
    let id = store.order_moved_through("cart-1", &[]).await;
    for (to, number) in
        [Status::Paid, Status::Shipped, Status::Refunding, Status::Shipped, Status::Completed].into_iter().zip(1..)
    {
        store.pass_ms(1_000);
        let mut update = Update::from(&step(&id, to, &format!("r-{number}")));
        update.rejects_refund = number == 4;
        let moved = store.orders.transition(&update).await.expect("allowed").body;
        assert_eq!((moved.found.order.status, moved.step.to, moved.repeated), (to, to, false));
        assert_eq!(moved.found.order.updated_ms, NOW_MS + number * 1_000);
    }
    let found = store.orders.get(&id, ReadLevel::Linearizable).await.expect("found").body;
    let way: Vec<&str> = found.order.trace.iter().map(|step| step.to.as_str()).collect();
    assert_eq!(way, ["awaiting_payment", "paid", "shipped", "refunding", "shipped", "completed"]);
    let last = found.order.trace.last().expect("steps");
    assert_eq!((last.who.as_str(), last.note.as_str(), last.request_id.as_str()), ("shop", "a test", "r-5"));
}

#[tokio::test(start_paused = true)]
async fn a_payment_needs_no_linearizable_read() {
    let store = Store::start().await;
    let id = store.order_moved_through("cart-1", &[]).await;

    store.transition(&step(&id, Status::Paid, "pay")).await.expect("allowed");
    let is_linearizable = |request| matches!(request, Request::Read(read) if read.level == ReadLevel::Linearizable);
    assert!(!store.seen().into_iter().map(|seen| seen.request).any(is_linearizable));
}

#[tokio::test(start_paused = true)]
async fn an_outdated_read_decides_no_transition() {
    let store = Store::start().await;
    let known = store.order_moved_through("cart-1", &[]).await;
    store.freeze_replica();
    let unknown = store.order_moved_through("cart-2", &[]).await;

    for id in [&known, &unknown] {
        store.transition(&step(id, Status::Paid, "pay")).await.expect("allowed");
        assert!(store.transition(&step(id, Status::Paid, "pay")).await.expect("a repeat").repeated);
        refused(store.transition(&step(id, Status::Cancelled, "cancel")).await, Reason::PreconditionFailed);
        store.transition(&step(id, Status::Shipped, "ship")).await.expect("allowed");
    }

    store.freeze_replica();
    store.transition(&step(&known, Status::Completed, "done")).await.expect("allowed");
    let repeat = store.transition(&step(&known, Status::Paid, "pay")).await.expect("a repeat");
    assert_eq!(repeat.found.order.status, Status::Completed);
}

#[tokio::test(start_paused = true)]
async fn forbidden_order_transitions_leave_the_order_unchanged() {
    let store = Store::start().await;
    let id = store.order_moved_through("cart-1", &[Status::Paid, Status::Shipped, Status::Refunding]).await;
    let before = store.direct(|tables| tables.order(&id));
    for to in Status::ALL.into_iter().filter(|to| *to != Status::Refunded) {
        let message = refused(store.transition(&step(&id, to, "r")).await, Reason::PreconditionFailed);
        assert!(message.ends_with("from refunding it can go to refunded, or you can reject the refund"), "{message}");
    }
    assert_eq!(store.direct(|tables| tables.order(&id)), before);
}

#[tokio::test(start_paused = true)]
async fn a_repeated_order_transition_is_applied_only_once() {
    let store = Store::start().await;
    let id = store.order_moved_through("cart-1", &[]).await;
    let first = store.transition(&step(&id, Status::Paid, "pay")).await.expect("allowed");
    let writes = store.writes();
    let again = store.transition(&step(&id, Status::Paid, "pay")).await.expect("a repeat");
    assert_eq!((again.step, again.found, again.repeated), (first.step.clone(), first.found, true));
    assert_eq!(store.writes(), writes);

    store.transition(&step(&id, Status::Shipped, "ship")).await.expect("allowed");
    let later = store.transition(&step(&id, Status::Paid, "pay")).await.expect("a late repeat");
    assert_eq!((later.step, later.found.order.status), (first.step, Status::Shipped));

    refused(store.transition(&step(&id, Status::Completed, "pay")).await, Reason::RequestMismatch);
    let mut by_another = step(&id, Status::Paid, "pay");
    by_another.step.who = "thief".into();
    refused(store.transition(&by_another).await, Reason::RequestMismatch);
    refused(store.transition(&step(&id, Status::Completed, "create cart-1")).await, Reason::RequestMismatch);
}

#[tokio::test(start_paused = true)]
async fn an_order_transition_can_be_retried_after_a_lost_request_or_response() {
    for fault in [Fault::Lost, Fault::Unanswered] {
        let store = Store::start().await;
        let id = store.order_moved_through("cart-1", &[]).await;
        store.fail(0, fault);
        store.transition(&step(&id, Status::Paid, "pay")).await.expect_err("interrupted");
        let moved = store.transition(&step(&id, Status::Paid, "pay")).await.expect("finished");
        assert_eq!(moved.repeated, fault == Fault::Unanswered);
        assert_eq!(moved.found.order.trace.len(), 2, "{fault:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_order_transition_can_require_a_version_of_the_order() {
    let store = Store::start().await;
    let created = store.create(&new_order("r-1", "cart-1")).await.expect("created");
    let id = created.found.order.order_id;
    let params = |version| TransitionParams { if_version: Some(version), ..step(&id, Status::Paid, "pay") };
    let message =
        refused(store.transition(&params(Timestamp(created.found.version.0 + 1))).await, Reason::PreconditionFailed);
    assert!(message.contains(&format!("version {}", created.found.version)), "{message}");
    store.transition(&params(created.found.version)).await.expect("the version it has");
    store.transition(&params(created.found.version)).await.expect("a repeat, though the version has changed");
}

#[tokio::test(start_paused = true)]
async fn concurrent_order_transitions_do_not_overwrite_each_other() {
    let store = Store::start().await;
    let id = store.order_moved_through("cart-1", &[]).await;
    let intruding = id.clone();
    store.before_write(0, move |tables| {
        let mut order = tables.order(&intruding).expect("there");
        order.items.clear();
        tables.put("orders", intruding.clone(), serde_json::to_vec(&order).expect("written"));
    });
    let moved = store.transition(&step(&id, Status::Paid, "pay")).await.expect("tried again");
    assert!(moved.found.order.items.is_empty(), "the retry keeps the other client's change");

    let rivals = ["a", "b", "c", "d"].map(|name| step(&id, Status::Shipped, name));
    let answers = futures::future::join_all(rivals.iter().map(|params| store.transition(params))).await;
    assert_eq!(answers.iter().filter(|answer| answer.is_ok()).count(), 1);
    for answer in answers.into_iter().filter(|answer| answer.is_err()) {
        refused(answer, Reason::PreconditionFailed);
    }
}

#[tokio::test(start_paused = true)]
async fn invalid_order_transition_requests_are_rejected() {
    let store = Store::start().await;
    refused(store.transition(&step("o-none", Status::Paid, "r")).await, Reason::UnknownDocument);
    for id in ["", "{o-1}", "o 1"] {
        refused(store.transition(&step(id, Status::Paid, "r")).await, Reason::InvalidRequest);
    }
    refused(store.transition(&step("o-1", Status::Paid, "")).await, Reason::InvalidRequest);
    let mut long = step("o-1", Status::Paid, "r");
    long.step.note = "n".repeat(1_025);
    refused(store.transition(&long).await, Reason::InvalidRequest);
    store.direct(|tables| tables.put("orders", "o-1", "not an order, and it holds a secret"));
    let message = refused(store.transition(&step("o-1", Status::Paid, "r")).await, Reason::PreconditionFailed);
    assert!(message.contains("table orders") && !message.contains("secret"), "{message}");
}

/// Checks that the trace starts with the initial status, that every step continues from the one before by an allowed
/// transition, and that the last step leads to the order's status.
fn check_trace(order: &Order) -> std::result::Result<(), TestCaseError> {
    let mut at = None;
    let mut origin = None;
    let mut time = 0;
    for step in &order.trace {
        prop_assert_eq!(step.from, at);
        match step.from {
            None => prop_assert_eq!(step.to, Status::AwaitingPayment),
            Some(from) => {
                let of_late_payment = [
                    (Status::Cancelled, Status::Refunding, Way::Reverse),
                    (Status::Refunding, Status::Cancelled, Way::Back),
                ];
                let mut edges = EDGES.iter().chain(of_late_payment.iter().filter(|_| order.late_payment().is_some()));
                let edge = edges.find(|(start, end, _)| (*start, *end) == (from, step.to));
                let Some((_, _, way)) = edge else {
                    return Err(TestCaseError::fail(format!("a forbidden step: {step:?}")));
                };
                prop_assert!(
                    *way != Way::Back || origin == Some(step.to),
                    "back to a status in which no refund was requested"
                );
                origin = (step.to == Status::Refunding).then_some(from);
            }
        }
        prop_assert!(step.at_ms >= time);
        at = Some(step.to);
        time = step.at_ms;
    }
    prop_assert_eq!(at, Some(order.status));
    prop_assert_eq!(time, order.updated_ms);
    prop_assert!(order.trace.len() <= 2 * REFUNDS_MAX + 6);
    let mut requests: Vec<&str> = order.trace.iter().map(|step| step.request_id.as_str()).collect();
    requests.sort_unstable();
    requests.dedup();
    prop_assert_eq!(requests.len(), order.trace.len(), "a request made two steps");
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    /// Makes random calls, including repeats and failures. After each call, the trace must lead to the order's status,
    /// and a returned step must be in the trace.
    #[test]
    fn random_transitions_and_failures_keep_the_trace_of_an_order_consistent(
        calls in proptest::collection::vec((0_usize..10, 0_u32..30, 0_u32..6, 0_u64..5_000), 1..60)
    ) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
        runtime.expect("a runtime").block_on(async {
            let store = Store::start().await;
            let id = store.order_moved_through("cart-1", &[]).await;
            for (to, request, fault, pass_ms) in calls {
                store.pass_ms(pass_ms);
                match fault {
                    0 => store.fail(0, Fault::Lost),
                    1 => store.fail(0, Fault::Unanswered),
                    _ => {}
                }
                let rejects_refund = to >= Status::ALL.len();
                let to = Status::ALL[if rejects_refund { to - 6 } else { to }];
                let mut update = Update::from(&step(&id, to, &format!("r-{request}")));
                update.rejects_refund = rejects_refund;
                let answer = store.orders.transition(&update).await.map(|answer| answer.body);
                let order = store.direct(|tables| tables.order(&id)).expect("there");
                check_trace(&order)?;
                if let Ok(moved) = answer {
                    prop_assert_eq!(&moved.found.order, &order);
                    prop_assert!(order.trace.contains(&moved.step));
                    prop_assert_eq!(moved.step.to, to);
                }
            }
            Ok(())
        })?;
    }
}
