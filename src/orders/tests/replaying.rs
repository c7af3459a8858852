//! The replay of lost orders. The old primary is the model: after a replay, the new one has its orders and its stock.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::types::{ReadLevel, Row, ScanBounds};
use trivet_wire::orders::tables::{CHECKOUT_TABLES, ORDERS, ORDERS_ARCHIVE};
use trivet_wire::orders::{ArchiveParams, CheckoutJob, Expired, Replayed, Update, UpdateJob};

use super::*;
use crate::{LostWrites, SortedLosses};

type Rows = BTreeMap<(&'static str, Bytes), Row>;

async fn rows_of(store: &Store) -> Rows {
    let mut rows = Rows::new();
    for table in [ORDERS, ORDER_KEYS, ORDERS_ARCHIVE, "queue.mails"].into_iter().chain(CHECKOUT_TABLES) {
        let found = store.orders.table(table).scan(ScanBounds::All).collect().await.expect("scanned");
        rows.extend(found.into_iter().map(|row| ((table, row.key.clone()), row)));
    }
    rows
}

/// The old primary after the cut, and the new primary, which has its rows of the cut.
struct Promotion {
    old: Store,
    new: Store,
    seen: Rows,
    lost: LostWrites,
}

impl Promotion {
    async fn of(old: Store) -> Promotion {
        let new = Store::at(old.level()).await;
        let seen = rows_of(&old).await;
        for ((table, _), row) in &seen {
            new.direct(|tables| tables.copy(table, row.clone()));
        }
        Promotion { old, new, seen, lost: LostWrites::default() }
    }

    /// Saves the last call of the old primary as lost.
    async fn lose(&mut self) {
        let now = rows_of(&self.old).await;
        let timestamp = now.values().map(|row| row.timestamp).max().expect("rows");
        for (place, row) in self.seen.iter().filter(|(place, _)| !now.contains_key(*place)) {
            self.lost.add(place.0, Row { timestamp, value: None, ..row.clone() });
        }
        for (place, row) in now.iter().filter(|(place, row)| self.seen.get(*place) != Some(*row)) {
            self.lost.add(place.0, row.clone());
        }
        self.seen = now;
    }

    fn losses(&mut self) -> SortedLosses {
        std::mem::take(&mut self.lost).sorted()
    }
}

/// Replays two orders in each call.
async fn replay(store: &Store, losses: &SortedLosses, dry_run: bool) -> Result<Vec<Replayed>> {
    let mut results = Vec::new();
    let mut planned = Vec::new();
    for some in losses.orders.chunks(2) {
        let request = v1::ReplayOrdersRequest { orders: some.iter().map(Into::into).collect(), dry_run, planned };
        let response = store.orders.replay(request).await?;
        results.extend(response.results.into_iter().map(Replayed::from));
        planned = response.planned;
    }
    Ok(results)
}

async fn buy(store: &Store, cart: &str, items: &[(&str, u32)]) -> Option<String> {
    let jobs = vec![CheckoutJob { queue: "mails".into(), ..CheckoutJob::default() }];
    match store.checkout(&Checkout { jobs, ..checkout(cart, cart, items) }).await.expect("answered") {
        CheckedOut::Ordered(created) => Some(created.found.order.order_id),
        _ => None,
    }
}

/// Makes one call of a shop. The order may refuse it.
async fn act(store: &Store, ids: &mut Vec<String>, number: u64) {
    let request = format!("r-{number}");
    let kind = if ids.is_empty() { 0 } else { number % 14 };
    if kind < 3 {
        return ids.extend(buy(store, &request, &[("a", 1 + (number % 2) as u32), ("b", 1)]).await);
    }

    let update = Update::new(&ids[(number / 14) as usize % ids.len()], &request, "shop");
    let update = match kind {
        3..=5 => update.moving_to("paid"),
        6 => update.moving_to("cancelled"),
        7 => update.moving_to("shipped"),
        8 => update.moving_to("refunding"),
        9 => update.refunding(Amount::parse("1").expect("an amount")),
        10 => update.setting(OwnFields::default().with_text("tracking", &request)),
        11 => update.returning("a", 1),
        12 => update.rejecting_refund(),
        _ => return drop(store.orders.archive(&ArchiveParams::default()).await.expect("archived")),
    };
    drop(store.orders.update(&update).await);
}

#[tokio::test(start_paused = true)]
async fn a_replay_leads_to_the_orders_and_the_stock_of_the_old_primary_whichever_write_fails() {
    // In a course with an upgrade, the new primary makes it while it replays the rows of the previous format.
    for course in Course::all(12, 6) {
        let mut source = numbers(course.seed);
        let mut random = move || source(1 << 31);

        let old = Store::shop_at(course.level, [8, 6, 90_000]).await;
        let mut ids = Vec::new();
        for _ in 0..6 {
            act(&old, &mut ids, random()).await;
        }
        let mut promotion = Promotion::of(old).await;
        for _ in 0..20 {
            act(&promotion.old, &mut ids, random()).await;
            promotion.lose().await;
        }

        let losses = promotion.losses();
        let Promotion { old, new, .. } = &promotion;
        assert!(losses.unreplayed.is_empty() && losses.other_tables.is_empty(), "{course:?}: {:?}", losses.unreplayed);
        let planned = replay(new, &losses, true).await.expect("planned");
        assert_eq!(new.writes(), 0, "a dry run only reads");
        assert!(!planned.iter().any(|result| matches!(result, Replayed::Refused(_))), "{course:?}: {planned:?}");

        for number in 0..6 {
            course.before_step(new, number).await;
            new.fail(number / 2, [Fault::Lost, Fault::Unanswered][random() as usize % 2]);
            drop(replay(new, &losses, false).await);
            new.heal();
        }
        replay(new, &losses, false).await.expect("replayed");
        course.finish(new).await;
        let again = replay(new, &losses, false).await.expect("repeated");
        assert!(again.iter().all(|result| *result == Replayed::Present), "{course:?}: {again:?}");

        assert_eq!(new.counts(), old.counts(), "{course:?}");
        for id in &ids {
            let order =
                async |store: &Store| store.orders.get(id, ReadLevel::Linearizable).await.expect("found").body.order;
            assert_eq!(order(new).await, order(old).await, "{course:?}");
        }
        let keys = |store: &Store, table: &str, part: &str| {
            Vec::from_iter(store.keys(table).into_iter().filter(|key| key.contains(part)))
        };
        if new.level() == old.level() {
            assert_eq!(keys(new, ORDERS, "/taken"), keys(old, ORDERS, "/taken"), "{course:?}");
        }
        assert_eq!(keys(new, "queue.mails", "job/"), keys(old, "queue.mails", "job/"), "{course:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_replay_continues_what_the_shop_has_entered_again_and_refuses_what_contradicts_it() {
    let old = Store::shop([9, 1, 90_000]).await;
    let mut ids = Vec::new();
    for cart in ["repaid", "cancelled", "refunded"] {
        ids.extend(buy(&old, cart, &[("a", 1)]).await);
    }
    old.transition(&step(&ids[2], Status::Paid, "early")).await.expect("paid");
    let refund = |request| Update::new(&ids[2], request, "shop").refunding(Amount::parse("2").expect("an amount"));

    let mut promotion = Promotion::of(old).await;
    for (id, to) in [(&ids[0], Status::Paid), (&ids[0], Status::Shipped), (&ids[1], Status::Paid)] {
        promotion.old.transition(&step(id, to, to.as_str())).await.expect("moved");
        promotion.lose().await;
    }
    promotion.old.orders.update(&refund("lost")).await.expect("refunded");
    promotion.lose().await;
    for (cart, product) in [("sold out", "b"), ("bought again", "a")] {
        buy(&promotion.old, cart, &[(product, 1)]).await.expect("in stock");
        promotion.lose().await;
    }
    promotion.old.direct(|tables| tables.put(PRODUCT_STOCK, "a", "50"));
    promotion.lose().await;

    let losses = promotion.losses();
    let new = &promotion.new;
    new.transition(&step(&ids[0], Status::Paid, "again")).await.expect("paid");
    new.transition(&step(&ids[1], Status::Cancelled, "no")).await.expect("cancelled");
    new.orders.update(&refund("again")).await.expect("refunded");
    buy(new, "other", &[("b", 1)]).await.expect("in stock");
    buy(new, "bought again", &[("a", 1)]).await.expect("in stock");

    let before = new.counts();
    let planned = replay(new, &losses, true).await.expect("planned");
    let results = replay(new, &losses, false).await.expect("replayed");
    assert_eq!((&planned, &results[0], new.counts()), (&results, &Replayed::Updated, before));
    let reasons = ["has become cancelled", "other changes", "product_stock b, which has 0", "now belongs to order"];
    assert_eq!(results.len(), 1 + reasons.len());
    for (result, reason) in results[1..].iter().zip(reasons) {
        assert!(matches!(result, Replayed::Refused(text) if text.contains(reason)), "{result:?}");
    }

    let trace = new.direct(|tables| tables.order(&ids[0])).expect("an order").trace;
    assert_eq!(Vec::from_iter(trace.iter().map(|step| step.request_id.as_str())), ["repaid", "again", "shipped"]);
    assert_eq!(losses.unreplayed, ["product_stock a went from 5 to 50 without an order"]);
}

#[tokio::test(start_paused = true)]
async fn a_dry_run_counts_the_stock_of_earlier_orders_and_a_paid_order_comes_first() {
    let mut promotion = Promotion::of(Store::shop([3, 0, 90_000]).await).await;
    let mut ids = Vec::new();
    for cart in ["first", "second", "paid"] {
        ids.extend(buy(&promotion.old, cart, &[("a", 1)]).await);
        promotion.lose().await;
    }
    promotion.old.transition(&step(&ids[2], Status::Paid, "pay")).await.expect("paid");
    promotion.lose().await;

    let losses = promotion.losses();
    let new = &promotion.new;
    let later = buy(new, "later", &[("a", 1)]).await.expect("in stock");
    let planned = replay(new, &losses, true).await.expect("planned");
    assert!(matches!(planned[..], [Replayed::Created, Replayed::Created, Replayed::Refused(_)]), "{planned:?}");
    assert_eq!((replay(new, &losses, false).await, &losses.orders[0].order.order_id), (Ok(planned), &ids[2]));

    new.pass_ms(31 * 60_000);
    assert_eq!(new.orders.expire(Duration::ZERO).await, Ok(vec![(later, Expired::Cancelled)]));
    assert_eq!(new.orders.expire(Duration::ZERO).await, Ok(vec![]));
    assert_eq!(new.orders.unpaid_while_held().await, Ok(vec![ids[0].clone()]));
    assert_eq!(new.orders.release_timeouts().await, Ok(1));
    new.pass_ms(60_000);
    assert_eq!(new.orders.expire(Duration::ZERO).await, Ok(vec![(ids[0].clone(), Expired::Cancelled)]));
    assert_eq!(new.counts()[0], 2);
}

#[tokio::test(start_paused = true)]
async fn a_timeout_that_the_old_primary_has_run_cancels_no_order() {
    let old = Store::shop([5, 0, 90_000]).await;
    let paid_here = buy(&old, "paid here", &[("a", 1)]).await.expect("in stock");
    let unpaid = buy(&old, "unpaid", &[("a", 1)]).await.expect("in stock");
    let mut promotion = Promotion::of(old).await;
    promotion.old.pass_ms(31 * 60_000);
    let late = buy(&promotion.old, "late", &[("a", 1)]).await.expect("in stock");
    promotion.lose().await;
    for count in [2, 1] {
        assert_eq!(promotion.old.orders.expire(Duration::ZERO).await.expect("expired").len(), count);
        promotion.lose().await;
        promotion.old.pass_ms(31 * 60_000);
    }

    let losses = promotion.losses();
    let new = &promotion.new;
    new.transition(&step(&paid_here, Status::Paid, "pay")).await.expect("paid");
    assert_eq!(replay(new, &losses, false).await, Ok(vec![Replayed::Created]));

    let status = |id: &str| new.direct(|tables| tables.order(id)).expect("an order").status;
    assert_eq!([status(&unpaid), status(&late)], [Status::AwaitingPayment; 2]);
    assert_eq!(new.orders.unpaid_while_held().await, Ok(vec![late]));
    assert_eq!(new.counts()[0], 2);
}

#[tokio::test(start_paused = true)]
async fn a_replay_repeats_what_steps_have_done_with_stock_timeouts_jobs_and_users() {
    let ways: [&[&str]; 4] = [&["sent"], &["sent", "cancelled"], &["paid", "back"], &["paid", "refunding", "refunded"]];
    let cases = ways.into_iter().flat_map(|way| [(way, false), (way, true)]);
    for (level, (way, is_checkout_lost)) in cases.flat_map(|case| LEVELS.map(|level| (level, case))) {
        let old = Store::shop_at(level, [9, 9, 9_000]).await;
        old.orders.set_steps(super::own_process::process()).await.expect("valid");
        let early = if is_checkout_lost { None } else { buy(&old, "cart", &[("a", 2)]).await };
        let mut promotion = Promotion::of(old).await;
        let id =
            if is_checkout_lost { buy(&promotion.old, "cart", &[("a", 2)]).await } else { early }.expect("in stock");
        promotion.lose().await;

        let first =
            Update::new(&id, "first", "shop").for_user("ana").putting(UpdateJob::new("mails", "").named("hello"));
        for update in [first].into_iter().chain(way.iter().map(|to| Update::new(&id, to, "shop").moving_to(to))) {
            promotion.old.orders.update(&update).await.expect("allowed");
            promotion.lose().await;
        }

        let losses = promotion.losses();
        assert!(losses.unreplayed.is_empty() && losses.other_tables.is_empty(), "{way:?}: {:?}", losses.unreplayed);
        let Promotion { old, new, .. } = &promotion;
        assert!(matches!(
            replay(new, &losses, false).await.expect("replayed")[..],
            [Replayed::Created | Replayed::Updated]
        ));
        assert_eq!(replay(new, &losses, false).await.expect("replayed"), [Replayed::Present]);

        let state = |store: &Store| {
            let jobs = store.keys("queue.mails").into_iter().filter(|key| key.starts_with("job/"));
            (store.counts(), store.direct(|tables| (tables.order(&id), tables.keys(ORDERS))), Vec::from_iter(jobs))
        };
        assert_eq!(state(new), state(old), "{way:?}, {is_checkout_lost}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_lost_checkout_keeps_its_jobs_if_the_old_primary_has_upgraded_its_reservation_since() {
    let mut promotion = Promotion::of(Store::shop_at(Level::PREVIOUS, [9, 9, 9_000]).await).await;
    let id = buy(&promotion.old, "cart", &[("a", 2)]).await.expect("in stock");
    promotion.lose().await;
    promotion.old.upgrade().await;
    promotion.lose().await;

    let losses = promotion.losses();
    assert!(losses.unreplayed.is_empty() && losses.other_tables.is_empty(), "{:?}", losses.unreplayed);
    let Promotion { old, new, .. } = &promotion;
    new.upgrade().await;
    assert_eq!(replay(new, &losses, false).await, Ok(vec![Replayed::Created]));
    assert_eq!(new.counts(), old.counts());
    assert!(new.keys("queue.mails").iter().any(|key| key.starts_with("job/") && key.ends_with(&id)));
}

#[tokio::test(start_paused = true)]
async fn a_replay_repeats_a_late_payment_unless_the_new_primary_has_treated_it_differently() {
    for (revives_there, is_repeated_here) in [(true, false), (false, false), (true, true), (false, true)] {
        let old = Store::shop([1, 0, 0]).await;
        let cart = Checkout::of(checkout("cart", "cart", &[("a", 1)]).order);
        let id = ordered(old.checkout(&cart).await).found.order.order_id;
        old.time_out().await;
        old.direct(|tables| tables.put(PRODUCT_STOCK, "a", u8::from(revives_there).to_string()));

        let mut promotion = Promotion::of(old).await;
        let pay = |request| Update::new(&id, request, "bank").moving_to("paid");
        assert_eq!(promotion.old.update(&pay("lost")).await.is_ok(), revives_there);
        promotion.lose().await;
        let losses = promotion.losses();
        assert_eq!(losses.unreplayed, [""; 0]);

        let Promotion { old, new, .. } = &promotion;
        if is_repeated_here {
            new.direct(|tables| tables.put(PRODUCT_STOCK, "a", u8::from(!revives_there).to_string()));
            assert_eq!(new.update(&pay("again")).await.is_ok(), !revives_there);
            let before = new.contents();
            let results = replay(new, &losses, false).await.expect("answered");
            assert!(matches!(&results[..], [Replayed::Refused(why)] if why.contains("late payment")), "{results:?}");
            assert_eq!(new.contents(), before);
        } else {
            assert_eq!(replay(new, &losses, false).await, Ok(vec![Replayed::Updated]));
            assert_eq!((new.found(&id).await.order, new.counts()), (old.found(&id).await.order, old.counts()));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_replay_brings_back_no_user_that_was_erased_after_a_timeout() {
    let mut promotion = Promotion::of(Store::shop([1, 0, 9_000]).await).await;
    let id = buy(&promotion.old, "ana's cart", &[("a", 1)]).await.expect("in stock");
    promotion.lose().await;
    promotion.old.time_out().await;
    promotion.lose().await;
    promotion.old.erase(EraseParams::of("42")).await.expect("erased");
    promotion.lose().await;

    let losses = promotion.losses();
    let Promotion { old, new, .. } = &promotion;
    assert_eq!(replay(new, &losses, false).await, Ok(vec![Replayed::Created]));
    assert_eq!((new.found(&id).await.order, new.counts()), (old.found(&id).await.order, old.counts()));
    assert_eq!(new.rows_with("ana"), []);
}

#[tokio::test(start_paused = true)]
async fn a_replay_lets_no_balance_pay_in_two_currencies() {
    let cart = |currency| Checkout {
        fields: OwnFields::default().with_currency(currency),
        ..checkout(currency, currency, &[("a", 1)])
    };
    for is_replayed_first in [true, false] {
        let mut promotion = Promotion::of(Store::shop([9, 0, 5_000]).await).await;
        ordered(promotion.old.checkout(&cart("EUR")).await);
        promotion.lose().await;
        let (losses, new) = (promotion.losses(), &promotion.new);

        if is_replayed_first {
            assert_eq!(replay(new, &losses, false).await, Ok(vec![Replayed::Created]));
            assert_eq!(new.checkout(&cart("USD")).await, Ok(CheckedOut::BalanceTooLow { available: 0 }));
        } else {
            ordered(new.checkout(&cart("USD")).await);
            let results = replay(new, &losses, false).await.expect("answered");
            assert!(matches!(&results[..], [Replayed::Refused(why)] if why.contains("now pays in USD")), "{results:?}");
        }
        assert_eq!(new.counts(), [8, 0, 3_750]);
    }
}
