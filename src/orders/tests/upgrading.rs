//! The upgrade of a shop of version 0.6: its rows, its settings, its views and its timeouts, whichever write fails.

use std::time::Duration;

use trivet_base::types::Reason;
use trivet_wire::orders::tables::{ARCHIVE_BY_USER, ARCHIVE_STATS, ORDERS, ORDERS_ARCHIVE, USER_STATS};
use trivet_wire::orders::{ArchiveParams, Expired, Steps, Update};

use super::own_process::process;
use super::*;
use crate::changes::steps::plain_part;

const START: [i64; 3] = [20, 20, 90_000];
/// The counts while two checkouts keep what they have taken.
const AFTER_TWO: [i64; 3] = [18, 20, 87_500];

async fn buy(store: &Store, cart: &str) -> String {
    ordered(store.checkout(&checkout(cart, cart, &[("a", 1)])).await).found.order.order_id
}

/// A shop of the previous release with steps in two rows. Returns the ids of an unpaid checkout, of a paid one that has moved
/// to another user, and of an archived one.
async fn old_shop(ran_timeouts: bool) -> (Store, [String; 3]) {
    let store = Store::shop_at(Level::PREVIOUS, START).await;
    store.orders.expire_on_nodes(ran_timeouts).await.expect("no backlog");
    store.direct(|tables| {
        tables.put(ORDERS, keys::PREVIOUS_STEPS, serde_json::to_vec(&plain_part(&process())).expect("JSON"));
        tables.put(ORDERS, keys::PREVIOUS_WHOLE_STEPS, serde_json::to_vec(&process()).expect("JSON"));
    });

    let ids = [buy(&store, "unpaid").await, buy(&store, "paid").await, buy(&store, "archived").await];
    store.orders.update(&Update::new(&ids[1], "pay", "shop").moving_to("paid").for_user("ana")).await.expect("paid");
    store.transition(&step(&ids[2], Status::Cancelled, "no")).await.expect("cancelled");
    store.orders.archive(&ArchiveParams::default()).await.expect("archived");
    (store, ids)
}

#[tokio::test(start_paused = true)]
async fn an_upgrade_leaves_only_orders_and_keeps_all_else_whichever_write_fails() {
    for fault in [Fault::Lost, Fault::Unanswered] {
        for at in 0.. {
            let case = format!("write {at} {fault:?}");
            let (store, [unpaid, paid, archived]) = old_shop(false).await;
            let documents =
                || [(ORDERS, &unpaid), (ORDERS, &paid), (ORDERS_ARCHIVE, &archived)].map(|it| store.text(it.0, it.1));
            let before = documents();

            store.raise_level();
            store.fail(at, fault);
            let is_complete = store.orders.upgrade().await.is_ok();
            store.heal();
            assert_eq!(store.orders.steps().await.expect(&case).body, process(), "{case}");
            assert_eq!(buy(&store, "unpaid").await, unpaid, "{case}");

            store.upgrade().await;
            let mut live = [unpaid.clone(), paid.clone()];
            live.sort_unstable();
            assert_eq!((store.keys(ORDERS), documents(), store.counts()), (live.into(), before, AFTER_TWO), "{case}");
            assert_eq!(store.orders.steps().await.expect(&case).body, process(), "{case}");
            assert_eq!(store.orders.unpaid_while_held().await, Ok(vec![unpaid]), "{case}");

            let rows = store.keys(ORDER_KEYS);
            assert!(rows.contains(&format!("{{42}}/moved/{paid}")), "{case}: {rows:?}");
            assert!(!rows.iter().any(|key| store.text(ORDER_KEYS, key).contains("user_id")), "{case}");
            let expiry = store.direct(|tables| tables.expiry(ORDER_KEYS, b"request/paid"));
            assert_eq!(expiry, Some(NOW_MS + 7 * 86_400_000), "{case}");
            let tables = store.orders.tables();
            assert!([USER_STATS, ARCHIVE_STATS, ARCHIVE_BY_USER].iter().all(|view| tables.serves(view)), "{case}");

            if is_complete {
                assert!(at > 10, "the faults have met only {at} writes");
                break;
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn an_upgrade_writes_nothing_below_its_level_or_a_second_time() {
    let (store, _) = old_shop(true).await;
    for _ in ["below the level", "a second time"] {
        let writes = store.writes();
        store.orders.upgrade().await.expect("nothing to do");
        assert_eq!(store.writes(), writes);
        store.upgrade().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_shop_that_never_ran_timeouts_holds_those_of_its_unpaid_checkouts_until_their_release() {
    let (store, [unpaid, ..]) = old_shop(false).await;
    store.raise_level();
    store.fail(0, Fault::Unanswered);
    store.orders.upgrade().await.expect_err("interrupted after the marks");
    assert_eq!(store.orders.expires_on_nodes().await, Ok(false));
    refused(store.orders.release_timeouts().await, Reason::NotReady);

    let later = buy(&store, "later").await;
    store.upgrade().await;
    assert_eq!((store.orders.expires_on_nodes().await, store.orders.held_timeouts().await), (Ok(true), Ok(1)));

    store.pass_ms(3_600_000);
    let mut expired = store.orders.expire(Duration::ZERO).await.expect("no fault");
    expired.retain(|(_, result)| *result != Expired::Unchanged);
    assert_eq!((expired, store.counts()), (vec![(later, Expired::Cancelled)], AFTER_TWO));

    assert_eq!(store.orders.release_timeouts().await, Ok(1));
    store.pass_ms(60_000);
    assert_eq!(store.orders.expire(Duration::ZERO).await, Ok(vec![(unpaid, Expired::Cancelled)]));
    assert_eq!(store.counts(), [19, 20, 88_750]);
}

#[tokio::test(start_paused = true)]
async fn a_shop_that_ran_timeouts_holds_none_and_runs_them_throughout_its_upgrade() {
    for at in 0.. {
        let (store, [unpaid, ..]) = old_shop(true).await;
        store.raise_level();
        store.fail(at, Fault::Unanswered);
        let is_complete = store.orders.upgrade().await.is_ok();
        store.heal();
        let runs_meanwhile = store.orders.expires_on_nodes().await;

        store.upgrade().await;
        assert_eq!((runs_meanwhile, store.orders.held_timeouts().await), (Ok(true), Ok(0)), "write {at}");
        store.pass_ms(3_600_000);
        assert!(store.orders.expire(Duration::ZERO).await.expect("no fault").contains(&(unpaid, Expired::Cancelled)));
        if is_complete {
            break;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn settings_that_change_during_an_upgrade_stay() {
    let (store, _) = old_shop(true).await;
    store.raise_level();
    store.orders.set_steps(Steps::default()).await.expect("removed");
    store.orders.expire_on_nodes(false).await.expect("stopped");

    store.upgrade().await;
    assert_eq!(store.orders.steps().await.expect("read").body, Steps::default());
    assert_eq!(store.orders.expires_on_nodes().await, Ok(false));
}

#[tokio::test(start_paused = true)]
async fn an_upgrade_returns_the_stock_that_a_cancelled_order_has_kept_even_in_the_archive() {
    for is_archived in [false, true] {
        let store = Store::shop_at(Level::PREVIOUS, START).await;
        let id = buy(&store, "cart").await;
        assert!(store.direct(|tables| tables.move_only_status(&id, Status::Cancelled)));
        if is_archived {
            store.orders.archive(&ArchiveParams::default()).await.expect("archived");
        }

        store.upgrade().await;
        store.pass_ms(3_600_000);
        store.orders.expire(Duration::ZERO).await.expect("no fault");
        assert_eq!(store.counts(), START, "archived: {is_archived}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_upgrade_returns_that_stock_also_if_a_late_payment_was_refunded_before() {
    let store = Store::shop_at(Level::PREVIOUS, START).await;
    let cart = Checkout::of(checkout("cart", "cart", &[("a", 1)]).order);
    let id = ordered(store.checkout(&cart).await).found.order.order_id;
    assert!(store.direct(|tables| tables.move_only_status(&id, Status::Cancelled)));

    store.raise_level();
    refused(store.transition(&step(&id, Status::Paid, "pay")).await, Reason::PreconditionFailed);
    store.lead(&id, &["refunding", "refunded"]).await;
    store.upgrade().await;
    assert_eq!(store.counts(), START);
}
