//! Archiving: which orders it moves, a crash at each write, overlapping runs, and reads afterwards.

use std::time::Duration;

use trivet_base::types::{ReadLevel, Reason};
use trivet_wire::admin::NewView;
use trivet_wire::orders::{ArchiveParams, Archived};

use super::*;

const DAY_MS: u64 = 86_400_000;

fn older_than_a_day() -> ArchiveParams {
    ArchiveParams { older_than: Duration::from_millis(DAY_MS), ..ArchiveParams::default() }
}

async fn archive(store: &Store, params: &ArchiveParams) -> Archived {
    store.orders.archive(params).await.expect("archived").body
}

/// Leaves an order in both tables.
async fn copy_to_archive(store: &Store, id: &str) {
    let found = store.orders.get(id, ReadLevel::Linearizable).await.expect("found").body;
    let copy = serde_json::json!({"order": found.order, "version": found.version.to_string(), "archived_ms": NOW_MS});
    store.direct(|tables| tables.put("orders_archive", id.to_owned(), copy.to_string()));
}

#[tokio::test(start_paused = true)]
async fn old_closed_orders_are_archived_and_stay_readable() {
    let store = Store::start().await;
    let old = store.order_moved_through("old", &[Status::Cancelled]).await;
    let open = store.order_moved_through("open", &[Status::Paid]).await;
    store.pass_ms(DAY_MS);
    let young = store.order_moved_through("young", &[Status::Cancelled]).await;
    let before = store.orders.get(&old, ReadLevel::Linearizable).await.expect("found").body;

    let planned = archive(&store, &ArchiveParams { dry_run: true, ..older_than_a_day() }).await;
    assert_eq!((planned.order_ids.as_slice(), planned.examined), (&[old.clone()][..], 3));
    assert!(store.direct(|tables| tables.order(&old)).is_some(), "a dry run moves nothing");

    let done = archive(&store, &older_than_a_day()).await;
    assert_eq!((done.order_ids.as_slice(), done.resumed, done.page_token), (&[old.clone()][..], 0, None));
    let found = store.orders.get(&old, ReadLevel::Any).await.expect("found").body;
    assert_eq!((&found.order, found.version, found.archived), (&before.order, before.version, true));
    for id in [&open, &young] {
        assert!(!store.orders.get(id, ReadLevel::Any).await.expect("found").body.archived);
    }
    assert_eq!(archive(&store, &older_than_a_day()).await.order_ids, Vec::<String>::new());
}

#[tokio::test(start_paused = true)]
async fn an_archived_order_cannot_change_or_be_created_again() {
    let store = Store::at(Level::PREVIOUS).await;
    let id = store.order_moved_through("cart-1", &[Status::Paid, Status::Shipped, Status::Completed]).await;
    store.pass_ms(DAY_MS);
    archive(&store, &older_than_a_day()).await;

    let message = refused(store.transition(&step(&id, Status::Refunding, "r")).await, Reason::PreconditionFailed);
    assert!(message.contains("archived as completed"), "{message}");
    let repeat = store.transition(&step(&id, Status::Completed, "cart-1 3")).await.expect("a repeat of its last step");
    assert!(repeat.repeated && repeat.found.archived);

    for wait_ms in [0, 2 * DAY_MS] {
        store.pass_ms(wait_ms);
        let again = store.create(&new_order("another", "cart-1")).await.expect("an answer");
        assert!(again.duplicate && again.found.archived);
        assert_eq!(again.found.order.order_id, id);
    }
    assert_eq!(store.keys("orders"), Vec::<String>::new(), "the fence has expired, too");
}

#[tokio::test(start_paused = true)]
async fn an_order_is_archived_even_if_its_damaged_archive_copy_is_deleted_concurrently() {
    let store = Store::start().await;
    let id = store.order_moved_through("cart-1", &[Status::Cancelled]).await;
    store.pass_ms(DAY_MS);
    store.direct(|tables| tables.put("orders_archive", id.clone(), "damaged"));
    let key = id.clone();
    store.before_write(1, move |tables| tables.delete("orders_archive", key.as_bytes()));
    assert_eq!(archive(&store, &older_than_a_day()).await.order_ids, std::slice::from_ref(&id));
    assert!(store.orders.get(&id, ReadLevel::Any).await.expect("found").body.archived);
}

#[tokio::test(start_paused = true)]
async fn an_order_is_in_exactly_one_table_whichever_write_fails() {
    for (level, at) in LEVELS.into_iter().flat_map(|level| [(level, 0), (level, 1)]) {
        for fault in [Fault::Lost, Fault::Unanswered] {
            let store = Store::at(level).await;
            let id = store.order_moved_through("cart-1", &[Status::Cancelled]).await;
            store.pass_ms(DAY_MS);
            store.fail(at, fault);
            let has_failed = store.orders.archive(&older_than_a_day()).await.is_err();
            let places = ["orders", "orders_archive"];
            let found = places.map(|table| store.direct(|tables| tables.get(table, id.as_bytes())).is_some());
            let stays = (at, fault) == (0, Fault::Lost);
            assert_eq!((found, has_failed), ([stays, !stays], at == 0), "write {at} {fault:?}");
            let has_fence = store.keys("orders").contains(&format!("{{{id}}}/archived"));
            assert_eq!(has_fence, !stays && level == Level::PREVIOUS);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_changed_order_gets_no_archive_copy() {
    let store = Store::with_checkouts().await;
    let id = store.order_moved_through("cart-1", &[Status::Paid, Status::Shipped, Status::Completed]).await;
    store.pass_ms(DAY_MS);
    store.before_write(0, move |tables| assert!(tables.move_only_status(&id, Status::Refunding)));
    let done = archive(&store, &older_than_a_day()).await;
    assert_eq!((done.changed, done.order_ids.len()), (1, 0));
    assert_eq!(store.keys("orders_archive"), Vec::<String>::new());
}

#[tokio::test(start_paused = true)]
async fn an_order_that_is_stored_in_both_tables_is_archived_with_its_live_state() {
    for is_refunded in [false, true] {
        let store = Store::with_checkouts().await;
        let id = store.order_moved_through("cart-1", &[Status::Paid, Status::Shipped, Status::Completed]).await;
        store.pass_ms(DAY_MS);
        copy_to_archive(&store, &id).await;
        if is_refunded {
            for (to, request) in [(Status::Refunding, "ask"), (Status::Refunded, "grant")] {
                store.transition(&step(&id, to, request)).await.expect("moved");
            }
            store.pass_ms(DAY_MS);
        }

        let done = archive(&store, &older_than_a_day()).await;
        assert_eq!((done.order_ids.len(), done.resumed), (1, u32::from(!is_refunded)));
        let found = store.orders.get(&id, ReadLevel::Any).await.expect("found").body;
        assert_eq!((found.archived, found.order.status == Status::Refunded), (true, is_refunded));
    }
}

#[tokio::test(start_paused = true)]
async fn an_order_in_both_tables_stays_if_it_changes_before_its_removal() {
    let store = Store::start().await;
    let id = store.order_moved_through("cart-1", &[Status::Paid, Status::Shipped, Status::Completed]).await;
    store.pass_ms(DAY_MS);
    copy_to_archive(&store, &id).await;

    let changing = id.clone();
    store.before_write(1, move |tables| assert!(tables.move_only_status(&changing, Status::Refunding)));
    let done = archive(&store, &older_than_a_day()).await;
    assert_eq!((done.changed, done.order_ids.len()), (1, 0));
    let found = store.orders.get(&id, ReadLevel::Any).await.expect("found").body;
    assert_eq!((found.order.status, found.archived), (Status::Refunding, false));
}

/// A run is delayed after it has read an order. Meanwhile the order changes, and another run archives it.
#[tokio::test(start_paused = true)]
async fn a_delayed_archive_run_does_not_overwrite_a_newer_archive_copy() {
    let store = Store::start().await;
    let id = store.order_moved_through("cart-1", &[Status::Cancelled]).await;
    store.pass_ms(DAY_MS);
    let key = id.clone();
    store.before_write(0, move |tables| {
        let value = tables.get("orders", key.as_bytes()).expect("there");
        let order: serde_json::Value = serde_json::from_slice(&value).expect("JSON");
        let newer = serde_json::json!({"order": order, "version": u64::MAX.to_string(), "archived_ms": 1});
        tables.put("orders_archive", key.clone(), newer.to_string());
        tables.delete("orders", key.as_bytes());
    });
    let done = archive(&store, &older_than_a_day()).await;
    assert_eq!((done.changed, done.order_ids.len()), (1, 0));
    assert_eq!(store.orders.get(&id, ReadLevel::Any).await.expect("found").body.version.0, u64::MAX);
}

#[tokio::test(start_paused = true)]
async fn overlapping_archive_runs_move_each_order_once() {
    let store = Store::start().await;
    let mut ids = Vec::new();
    for number in 0..10 {
        ids.push(store.order_moved_through(&format!("cart-{number}"), &[Status::Cancelled]).await);
    }
    store.pass_ms(DAY_MS);
    let params = older_than_a_day();
    let (one, other) = futures::join!(archive(&store, &params), archive(&store, &params));
    let mut moved = [one.order_ids, other.order_ids].concat();
    moved.sort_unstable();
    ids.sort_unstable();
    assert_eq!(moved, ids);
    assert_eq!(store.keys("orders_archive"), ids);
}

#[tokio::test(start_paused = true)]
async fn an_archive_run_continues_at_the_page_token_of_the_previous_one() {
    let store = Store::start().await;
    for number in 0..7 {
        store.order_moved_through(&format!("cart-{number}"), &[Status::Cancelled]).await;
        store.order_moved_through(&format!("open-{number}"), &[]).await;
    }
    store.direct(|tables| tables.put("orders", "o-zzz", "no order at all"));
    store.pass_ms(DAY_MS);
    for dry_run in [true, false] {
        let mut params = ArchiveParams { limit: 2, dry_run, ..older_than_a_day() };
        let mut moved = Vec::new();
        let mut examined = 0;
        let mut unreadable = 0;
        loop {
            let done = archive(&store, &params).await;
            assert!(done.order_ids.len() <= 2);
            moved.extend(done.order_ids);
            examined += done.examined;
            unreadable += done.unreadable;
            params.page_token = done.page_token;
            if params.page_token.is_none() {
                break;
            }
        }
        moved.sort_unstable();
        moved.dedup();
        assert_eq!((moved.len(), examined, unreadable), (7, 15, 1), "dry run: {dry_run}");
    }
    assert!(store.direct(|tables| tables.get("orders", b"o-zzz")).is_some(), "the invalid row is kept");

    let params = ArchiveParams { limit: 2, ..older_than_a_day() };
    store.order_moved_through("more", &[Status::Cancelled]).await;
    let foreign = Some(keys::user_tag("foreign"));
    refused(store.orders.archive(&ArchiveParams { page_token: foreign, ..params }).await, Reason::InvalidCursor);
}

#[tokio::test(start_paused = true)]
async fn archiving_is_refused_while_a_view_would_lose_the_order_without_having_chosen_that() {
    for (source, is_refused) in [
        (r#""table":"orders""#, true),
        (r#""table":"orders","where":"doc.status == 'cancelled'""#, true),
        (r#""table":"orders","where":"doc.status == 'paid'""#, false),
        (r#""table":"orders","where":"!has(doc.trivet_archived)""#, false),
    ] {
        let store = Store::start().await;
        let id = store.order_moved_through("cart-1", &[Status::Cancelled]).await;
        let view = format!(r#"{{"name":"mine","kind":"rekeyed","sources":[{{{source},"partition_by":"status"}}]}}"#);
        store.orders.client.admin().create_view(NewView::of(&view)).await.expect("created");

        let result = store.orders.archive(&ArchiveParams::default()).await;
        assert_eq!(
            result.err().map(|error| error.reason),
            is_refused.then_some(Reason::PreconditionFailed),
            "{source}"
        );
        assert_eq!(store.direct(|tables| tables.order(&id)).is_some(), is_refused, "{source}");
    }
}
