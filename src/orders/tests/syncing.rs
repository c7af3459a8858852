//! Selections by the time of the last change, with and without the index.

use trivet_wire::orders::tables::INDEX_BY_CHANGE;
use trivet_wire::orders::{ArchiveParams, Counted, PageParams, ScanParams, Selection};

use super::*;

#[tokio::test(start_paused = true)]
async fn each_kind_of_change_is_selected_even_if_the_clock_of_its_node_lags() {
    for index in [false, true] {
        let store = Store::set_up(Level::NEWEST, SetUp { index, ..SetUp::default() }).await;
        store.order_moved_through("untouched", &[Status::Paid]).await;
        let mut ids = vec![store.order_moved_through("archived", &[Status::Cancelled]).await];
        for cart in ["refunded", "readdressed"] {
            ids.push(store.order_moved_through(cart, &[Status::Paid]).await);
        }

        store.pass_ms(1_000);
        store.lag_ms(900);
        store.orders.archive(&ArchiveParams::default()).await.expect("archived");
        store.update(&Update::new(&ids[1], "r", "desk").refunding(amount("1"))).await.expect("refunded");
        store.update(&Update::new(&ids[2], "r", "desk").setting(fields(r#"{"zip": 1}"#))).await.expect("set");

        let mut params = ScanParams::default();
        params.selection = Selection::all().changed_since(NOW_MS + 1_000);
        assert_eq!(store.orders.count(&params).await.expect("counted").body, Counted::Complete(3));
        for Found { order, .. } in store.orders.export(&params).await.expect("exported").body.orders {
            assert_eq!((order.updated_ms, order.changed_ms()), (NOW_MS, Some(NOW_MS + 1_000)));
            ids.retain(|id| *id != order.order_id);
        }
        assert_eq!((ids, store.seen().iter().any(|call| call.table == INDEX_BY_CHANGE)), (vec![], index));
    }
}

#[tokio::test(start_paused = true)]
async fn a_change_between_two_pages_hides_no_other_one_from_the_next_sync() {
    for index in [false, true] {
        let store = Store::set_up(Level::NEWEST, SetUp { index, ..SetUp::default() }).await;
        let older = store.order_moved_through("older", &[]).await;
        store.pass_ms(10);
        let newer = store.order_moved_through("newer", &[]).await;
        let mut params = PageParams::of(Selection::all().changed_since(0));
        params.page_size = 1;
        let first = store.orders.page(&params).await.expect("a page").body;

        // If the second page had the later change, the next sync would begin after the earlier one.
        for id in [&newer, &older] {
            store.pass_ms(10);
            store.lead(id, &["paid"]).await;
        }
        let second = store.orders.page(&params.at(first.page_token.expect("a token"))).await.expect("a page").body;
        let seen = [&first.orders[0].order, &second.orders[0].order].map(|order| (&order.order_id, order.changed_ms()));
        assert_eq!(seen, [(&newer, Some(NOW_MS + 10)), (&older, Some(NOW_MS))]);

        let next = store.orders.page(&PageParams::of(Selection::all().changed_since(NOW_MS + 10))).await;
        assert_eq!(
            Vec::from_iter(next.expect("a page").body.orders.iter().map(|it| it.order.status)),
            [Status::Paid; 2]
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_page_of_changes_has_the_archived_orders() {
    let store = Store::start().await;
    let id = store.order_moved_through("cart", &[Status::Cancelled]).await;
    store.pass_ms(10);
    store.orders.archive(&ArchiveParams::default()).await.expect("archived");

    let page = store.orders.page(&PageParams::of(Selection::all().changed_since(NOW_MS + 10))).await.expect("a page");
    assert_eq!(Vec::from_iter(page.body.orders.iter().map(|it| (&it.order.order_id, it.archived))), [(&id, true)]);
}

#[tokio::test(start_paused = true)]
async fn a_sync_from_before_a_restore_must_begin_again() {
    let store = Store::start().await;
    store.order_moved_through("kept", &[]).await;
    let backup = store.backup();
    store.pass_ms(10);
    store.order_moved_through("removed", &[]).await;
    store.restore(&backup);
    store.erase(EraseParams::again()).await.expect("ended");

    let since = async |ms| store.orders.page(&PageParams::of(Selection::all().changed_since(ms))).await;
    refused(since(NOW_MS + 10).await, Reason::CursorTrimmed);
    let all = since(0).await.expect("a page").body.orders;
    assert_eq!(all.len(), 1);
    assert_eq!(since(all[0].order.changed_ms().expect("a time")).await.expect("a page").body.orders, all);
}

#[tokio::test(start_paused = true)]
async fn a_sync_must_begin_again_before_the_catalog_records_a_recovery() {
    let store = Store::start().await;
    store.order_moved_through("kept", &[]).await;
    store.pass_ms(10);
    store.recover_at(NOW_MS + 10);

    let params = PageParams::of(Selection::all().changed_since(NOW_MS));
    refused(store.orders.page(&params).await, Reason::CursorTrimmed);
}
