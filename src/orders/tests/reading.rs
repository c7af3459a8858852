//! Reads of orders, lists by user, totals and products.

use std::time::Duration;

use bytes::Bytes;
use trivet_base::types::{ReadLevel, Reason, Request, Timestamp, Token};
use trivet_wire::orders::{Totals, TotalsParams};

use super::*;

/// Stores orders of a user with these statuses, the oldest first. Their ids are `o-0`, `o-1` and so on.
fn store_orders(store: &Store, user: &str, statuses: &[Status]) {
    store.direct(|tables| {
        for (status, number) in statuses.iter().zip(0_u64..) {
            let created_ms = NOW_MS + number;
            let order = serde_json::json!({
                "order_id": format!("o-{number}"), "business_key": format!("cart-{number}"), "user_id": user,
                "status": status, "amount": 1.5, "items": [], "created_ms": created_ms, "updated_ms": created_ms,
            });
            tables.put("orders", format!("{number} of {user}"), order.to_string());
        }
    });
}

async fn totals(store: &Store, user: &str, level: ReadLevel) -> Result<Totals> {
    Ok(store.orders.totals(&TotalsParams::of(user, level)).await?.body)
}

fn params(user: &str, page_size: u32) -> ListParams {
    ListParams { user_id: user.to_owned(), page_size, ..ListParams::default() }
}

fn ids(listed: &Listed) -> Vec<&str> {
    listed.orders.iter().map(|listed| listed.order.order_id.as_str()).collect()
}

/// Reads all pages of a list. Returns the order ids and the number of pages.
async fn all(store: &Store, mut params: ListParams) -> (Vec<String>, usize) {
    let mut found = Vec::new();
    let mut pages = 0;
    loop {
        let page = store.list(&params).await.expect("a page").body;
        assert!(page.orders.len() <= params.page_size as usize);
        found.extend(ids(&page).into_iter().map(str::to_owned));
        pages += 1;
        params.page_token = page.page_token;
        if params.page_token.is_none() {
            return (found, pages);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_page_of_large_orders_stays_within_the_message_size_limit() {
    const ORDERS: usize = 12;
    let store = Store::start().await;
    store.direct(|tables| {
        for number in 0..ORDERS {
            let order = serde_json::json!({
                "order_id": format!("o-{number}"), "business_key": "k".repeat(400_000), "user_id": "42",
                "status": Status::Paid, "amount": 1.5, "items": [], "created_ms": NOW_MS, "updated_ms": NOW_MS,
            });
            tables.put("orders_by_user", format!("{{42}}:{number:02}"), order.to_string());
        }
    });
    let (found, pages) = all(&store, params("42", 100)).await;
    assert_eq!((found.len(), pages), (ORDERS, 4), "three orders reach a mebibyte");
}

#[tokio::test(start_paused = true)]
async fn a_users_orders_are_listed_newest_first_page_by_page() {
    let store = Store::start().await;
    store_orders(&store, "4{2}/ü", &[Status::Paid; 7]);
    store_orders(&store, "43", &[Status::Paid; 2]);
    let (found, pages) = all(&store, params("4{2}/ü", 3)).await;
    assert_eq!(found, ["o-6", "o-5", "o-4", "o-3", "o-2", "o-1", "o-0"]);
    assert_eq!(pages, 3);
    assert_eq!(all(&store, params("43", 2)).await, (vec!["o-1".into(), "o-0".into()], 1));
    assert_eq!(all(&store, params("nobody", 2)).await, (vec![], 1));
}

#[tokio::test(start_paused = true)]
async fn a_status_filter_returns_all_matching_orders() {
    let store = Store::start().await;
    let statuses: Vec<Status> =
        (0..100).map(|at| if at % 10 == 0 { Status::Refunding } else { Status::Paid }).collect();
    store_orders(&store, "42", &statuses);
    let expected: Vec<String> = (0..10).rev().map(|at| format!("o-{}", at * 10)).collect();
    for page_size in [1, 2, 3, 10, 50] {
        let filtered = ListParams { statuses: vec![Status::Refunding, Status::Refunded], ..params("42", page_size) };
        assert_eq!(all(&store, filtered).await.0, expected, "pages of {page_size}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_page_of_filtered_orders_can_be_empty_before_the_end_of_the_list() {
    let store = Store::start().await;
    store_orders(&store, "42", &[Status::Paid; 100]);
    store.examine_at_most(1);
    let filtered = ListParams { statuses: vec![Status::Cancelled], ..params("42", 1) };
    let page = store.list(&filtered).await.expect("a page").body;
    assert!(page.orders.is_empty() && page.page_token.is_some(), "an empty page is not the last one");
    assert_eq!(all(&store, filtered).await, (vec![], 100_usize.div_ceil(32)));
}

#[tokio::test(start_paused = true)]
async fn a_page_token_of_another_request_is_rejected() {
    let store = Store::start().await;
    store_orders(&store, "42", &[Status::Paid; 5]);
    store_orders(&store, "43", &[Status::Paid; 5]);
    let token = store.list(&params("42", 2)).await.expect("a page").body.page_token.expect("there is more");
    let with = |params: ListParams| ListParams { page_token: Some(token.clone()), ..params };
    let next = store.list(&with(params("42", 3))).await.expect("the next page, of another size").body;
    assert_eq!(ids(&next), ["o-2", "o-1", "o-0"]);
    let filtered = ListParams { statuses: vec![Status::Paid], ..params("42", 2) };
    for other in [params("43", 2), filtered] {
        refused(store.list(&with(other)).await, Reason::InvalidCursor);
    }
    for altered in [token.slice(1..), Bytes::from_static(b"x"), [&token[..], b"x"].concat().into()] {
        let params = ListParams { page_token: Some(altered), ..params("42", 2) };
        refused(store.list(&params).await, Reason::InvalidCursor);
    }
}

#[tokio::test(start_paused = true)]
async fn a_list_with_an_invalid_row_fails_and_names_it() {
    let store = Store::start().await;
    store_orders(&store, "42", &[Status::Paid; 2]);
    store.direct(|tables| tables.put("orders_by_user", "{42}:0/broken", "{\"order_id\":"));
    let message = refused(store.list(&params("42", 10)).await, Reason::PreconditionFailed);
    assert!(message.contains("{42}:0/broken"), "{message}");
    refused(store.list(&params("", 1)).await, Reason::InvalidRequest);
}

#[tokio::test(start_paused = true)]
async fn order_lists_and_user_totals_are_read_at_the_requested_read_level() {
    let store = Store::start().await;
    let levels = [
        ReadLevel::Linearizable,
        ReadLevel::AtLeast(Token { timestamp: Timestamp(7) }),
        ReadLevel::MaxAge(Duration::from_secs(2)),
        ReadLevel::Any,
    ];
    for level in levels {
        store.list(&ListParams { level, ..params("42", 1) }).await.expect("a page");
        totals(&store, "42", level).await.expect("totals");
    }

    let of_live_orders = store.seen().into_iter().filter(|seen| seen.table != "orders_archive_stats");
    let seen = of_live_orders.map(|seen| match seen.request {
        Request::Scan(scan) => (seen.table, scan.level),
        other => panic!("{other:?}"),
    });
    let expected =
        levels.into_iter().flat_map(|level| ["orders_by_user", "user_stats"].map(|it| (it.to_owned(), level)));
    assert_eq!(Vec::from_iter(seen), Vec::from_iter(expected));
}

#[tokio::test(start_paused = true)]
async fn order_totals_of_a_user_are_exact_and_zero_for_an_unknown_user() {
    let store = Store::start().await;
    let row = r#"{"user_id":"a/b","orders":3,"spent":9007199254740993.50,"first":17,"last":19}"#;
    store.direct(|tables| tables.put("user_stats", "{a%2Fb}:row", row));
    let stats = totals(&store, "a/b", ReadLevel::Any).await.expect("totals").stats;
    assert_eq!((stats.orders, stats.spent.as_str()), (3, "9007199254740993.50"));
    assert_eq!((stats.first_ms, stats.last_ms), (Some(17), Some(19)));
    let none = totals(&store, "c", ReadLevel::Any).await.expect("totals").stats;
    assert_eq!((none.orders, none.spent.as_str(), none.version), (0, "0.00", None));
    store.direct(|tables| tables.put("user_stats", "{c}:row", "{}"));
    refused(totals(&store, "c", ReadLevel::Any).await, Reason::PreconditionFailed);
}

#[tokio::test(start_paused = true)]
async fn a_product_is_returned_even_if_some_of_its_parts_are_missing() {
    let store = Store::start().await;
    let row = r#"{"base":{"name":"Tea"},"price":{"amount":4.10}}"#;
    store.direct(|tables| tables.put("products", "{p-1}", row));
    let product = store.orders.product("p-1", ReadLevel::Any).await.expect("found").body;
    assert_eq!(product.base.as_deref(), Some(r#"{"name":"Tea"}"#));
    assert_eq!((product.spec, product.price.as_deref()), (None, Some(r#"{"amount":4.10}"#)));
    refused(store.orders.product("p-2", ReadLevel::Any).await, Reason::UnknownDocument);
    refused(store.orders.product("", ReadLevel::Any).await, Reason::InvalidRequest);
}

#[tokio::test(start_paused = true)]
async fn reading_a_nonexistent_order_returns_an_error() {
    let store = Store::start().await;
    refused(store.orders.get("o-1", ReadLevel::Linearizable).await, Reason::UnknownDocument);
    refused(store.orders.get("{o-1}/archived", ReadLevel::Any).await, Reason::InvalidRequest);
}

#[tokio::test(start_paused = true)]
async fn totals_count_an_order_in_both_tables_once_and_prefer_its_live_state() {
    let store = Store::at(Level::PREVIOUS).await;
    let order = |id: u32, status: &str| {
        let rest = format!(r#""status":"{status}","amount":{id}.1,"items":[],"created_ms":{id},"updated_ms":{id}"#);
        format!(r#"{{"order_id":"{id}","business_key":"{id}","user_id":"42",{rest}}}"#)
    };
    store.direct(|tables| {
        for (id, status) in [(2, "completed"), (3, "refunded"), (4, "paid")] {
            tables.put("orders", id.to_string(), order(id, status));
        }
        for (id, status) in [(1, "completed"), (2, "completed"), (3, "completed"), (5, "cancelled")] {
            let copy = format!(r#"{{"order":{},"version":"1","archived_ms":9}}"#, order(id, status));
            tables.put("orders_archive", id.to_string(), copy);
        }
    });

    let mut params = TotalsParams::of("42", ReadLevel::Linearizable);
    params.with_archived = Some(true);
    for _ in ["before the upgrade", "after it"] {
        let stats = store.orders.totals(&params).await.expect("counted").body.stats;
        assert_eq!((stats.orders, &*stats.spent, stats.first_ms, stats.last_ms), (3, "7.30", Some(1), Some(4)));
        store.upgrade().await;
    }
}
