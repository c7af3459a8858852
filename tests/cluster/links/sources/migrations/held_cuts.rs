//! While the link copies a table, the views with cuts that read it keep their last whole cut. Other views stay fresh.

use std::time::Instant;

use serde_json::Value;

use super::case::{Case, Lock, head_of, items_of, order};
use super::comparisons::{Rows, View};

/// Gives the first two orders other items with the same sum.
const RELOAD_ITEMS: &str =
    "TRUNCATE @_items; INSERT INTO @_items (id, order_id, quantity) VALUES (13, 1, 5), (23, 2, 1), (24, 2, 4)";
const RELOAD_ORDERS: &str =
    "TRUNCATE @_orders; INSERT INTO @_orders (id, user_id, pieces, status) VALUES (1, 1, 5, 'paid'), (2, 1, 5, 'paid')";

/// The view of the coupons must show a new write, and the pages must still have these rows.
async fn assert_only_pages_are_held(case: Case<'_>, pages: &Rows, moment: Instant) {
    case.sql("UPDATE @_coupons SET percent = percent + 1").await;
    case.assert_fresh(View::Offers).await;
    case.assert_held(View::Pages, pages, moment).await;
}

/// Places an order whose items the link can get only from a copy.
async fn hold_items(case: Case<'_>, migration: &str, order: u32) -> Lock {
    let lock = case.change_and_lock("items", &format!("{migration}; {}", items_of(order))).await;
    case.sql(&head_of(order)).await;
    case.fresh_documents("@_orders").await;
    lock
}

pub async fn a_copy_holds_the_cut(case: Case<'_>) {
    let migrations = [
        RELOAD_ITEMS,
        case.choose(
            "ALTER TABLE @_items MODIFY size VARCHAR(9)",
            "ALTER TABLE @_items ALTER note TYPE text USING upper(note)",
        ),
        "ALTER TABLE @_items RENAME COLUMN spare TO reserve",
        "ALTER TABLE @_items DROP note, ADD note VARCHAR(9) DEFAULT 'again'",
    ];
    for (order, migration) in (3..).zip(migrations) {
        let pages = case.selected(View::Pages).await;
        let before = case.copies();
        let lock = hold_items(case, migration, order).await;
        assert_only_pages_are_held(case, &pages, Instant::now()).await;

        lock.release().await;
        case.assert_equal().await;
        let after = case.copies();
        assert_eq!([0, 1, 2].map(|table| after[table] > before[table]), [false, true, false], "{migration}");
    }
}

/// One transaction replaces all items. The view must never show old and new items together, however fast the copy is.
pub async fn reloads_in_one_transaction_appear_whole(case: Case<'_>) {
    for round in 1..=3 {
        let items =
            format!("SELECT {round} * 10000 + n, CASE WHEN n <= 2 THEN n END, 5 FROM generate_series(1, 1200) n");
        case.sql(&format!("TRUNCATE @_items; INSERT INTO @_items (id, order_id, quantity) {items}")).await;
        case.assert_equal().await;
    }
}

/// PostgreSQL's log shows neither the new values of the items nor the swap, but it shows the changes of the orders.
pub async fn changes_without_events_tear_no_order(case: Case<'_>) {
    for _ in 0..3 {
        case.sql("BEGIN; ALTER TABLE @_items ALTER quantity TYPE int USING quantity * 2; UPDATE @_orders SET pieces = pieces * 2; COMMIT").await;
        case.assert_equal().await;
    }

    let pages = case.selected(View::Pages).await;
    case.sql(&format!(
        "CREATE TABLE @_new (LIKE @_items INCLUDING ALL); INSERT INTO @_new SELECT * FROM @_items;
         ALTER TABLE @_items RENAME TO @_old; ALTER TABLE @_new RENAME TO @_items; {}",
        order(3)
    ))
    .await;
    let moment = Instant::now();
    case.fresh_documents("@_orders").await;
    assert_only_pages_are_held(case, &pages, moment).await;

    case.sql("ALTER PUBLICATION @ ADD TABLE @_items; GRANT SELECT ON @_items TO trivet").await;
    case.assert_equal().await;
}

/// The orders have advanced beyond the cut of the items, and then stop too. No cut in between is whole.
pub async fn overlapping_copies_hold_the_cut(case: Case<'_>, first_released: &str) {
    let pages = case.selected(View::Pages).await;
    let items = hold_items(case, RELOAD_ITEMS, 3).await;
    let moment = Instant::now();
    assert_only_pages_are_held(case, &pages, moment).await;

    let orders = case.change_and_lock("orders", &format!("{RELOAD_ORDERS}; {}", head_of(3))).await;
    assert_only_pages_are_held(case, &pages, moment).await;

    let (first, second) = if first_released == "items" { (items, orders) } else { (orders, items) };
    first.release().await;
    let released = case.named(&format!("@_{first_released}"));
    let is_other = |copy: &Value| copy["table"] != released;
    case.described("one table is copied", |link| link["copies"].as_array().is_some_and(|all| all.iter().all(is_other)))
        .await;
    case.assert_table(first_released, &[]).await;
    assert_only_pages_are_held(case, &pages, moment).await;

    second.release().await;
    case.assert_equal().await;
}

/// No logged write may follow the restore, so this case needs the server for itself.
pub async fn an_unlogged_restore_arrives(case: Case<'_>) {
    // The link attributes a recent creation time to the logged statement.
    case.until(
        "SELECT 1 FROM information_schema.TABLES
         WHERE TABLE_NAME = '@_items' AND CREATE_TIME < NOW() - INTERVAL 2 SECOND",
    )
    .await;
    case.assert_equal().await;

    case.sql(
        "SET sql_log_bin = 0; DROP TABLE @_items;
         CREATE TABLE @_items (id INT PRIMARY KEY, order_id INT, quantity INT, note VARCHAR(9) NOT NULL DEFAULT 'plain',
             size INT DEFAULT 4, spare INT DEFAULT 6);
         LOCK TABLES @_items WRITE; INSERT INTO @_items (id, order_id, quantity) VALUES (13, 1, 5), (23, 2, 5);
         UNLOCK TABLES",
    )
    .await;
    case.assert_equal().await;
}
