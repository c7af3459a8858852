//! With `include`, the documents have only the listed columns, and the link ignores all others.

use serde_json::Value;

use super::additions::assert_fresh_while_held;
use super::case::{Case, LISTED, order};

fn migrations_of_other_columns(case: Case<'_>) -> [&'static str; 4] {
    [
        "ALTER TABLE @_items ADD remark VARCHAR(9) DEFAULT 'private'",
        "ALTER TABLE @_items RENAME COLUMN remark TO memo",
        case.choose(
            "ALTER TABLE @_items MODIFY size VARCHAR(20)",
            "ALTER TABLE @_items ALTER size TYPE text USING 'size ' || size",
        ),
        "ALTER TABLE @_items DROP spare",
    ]
}

/// Django drops a foreign key around each change of its column.
fn migrations_of_constraints(case: Case<'_>) -> [&'static str; 6] {
    let drop_key = case
        .choose("ALTER TABLE @_items DROP FOREIGN KEY @_of_order", "ALTER TABLE @_items DROP CONSTRAINT @_of_order");
    [
        "ALTER TABLE @_items ADD CONSTRAINT @_of_order FOREIGN KEY (order_id) REFERENCES @_orders (id)",
        drop_key,
        "ALTER TABLE @_items ADD CONSTRAINT @_of_order FOREIGN KEY (order_id) REFERENCES @_orders (id) ON DELETE CASCADE",
        drop_key,
        "ALTER TABLE @_items ADD CONSTRAINT @_positive CHECK (quantity > 0)",
        "ALTER TABLE @_items DROP CONSTRAINT @_positive",
    ]
}

/// The copies of all tables, and the updates and reads of the items.
fn work(case: Case<'_>) -> ([usize; 3], usize, usize) {
    let reads = case.reads_of_items();
    assert!(reads > 0, "the server's log shows the first copy");
    (case.copies(), case.updates("items"), reads)
}

pub async fn other_columns_cause_no_read(case: Case<'_>) {
    case.assert_equal_with(LISTED).await;
    let before = work(case);
    let migrations = migrations_of_other_columns(case).into_iter().chain(migrations_of_constraints(case));
    for (id, migration) in (3..).zip(migrations) {
        case.sql(migration).await;
        case.sql(&order(id)).await;
        case.assert_equal_with(LISTED).await;
        assert_eq!(work(case), before, "{migration}");
    }
}

pub async fn other_columns_cause_no_read_after_a_pause(case: Case<'_>) {
    let before = work(case);
    case.pause().await;
    for (id, migration) in (3..).zip(migrations_of_other_columns(case)) {
        case.sql(&order(id)).await;
        case.sql(migration).await;
    }

    case.resume();
    case.assert_equal_with(LISTED).await;
    assert_eq!(work(case), before);
}

pub async fn the_list_changes_without_a_copy(case: Case<'_>) {
    const COLUMN: &str = "@_wrapping";
    let gate = &case.deployment.gate;
    let longer = [LISTED, &[COLUMN]].concat();
    let copies = case.copies();
    case.sql(&format!("ALTER TABLE @_items ADD {COLUMN} INT DEFAULT 7")).await;
    case.assert_equal_with(LISTED).await;

    gate.hold(&case.named(COLUMN));
    case.run_with_file("link alter", &case.definition_with(&longer)).ok();
    assert_fresh_while_held(case, COLUMN, 3).await;
    gate.release(&case.named(COLUMN));
    case.assert_equal_with(&longer).await;

    case.run_with_file("link alter", &case.definition_with(LISTED)).ok();
    case.sql(&order(4)).await;
    case.assert_equal_with(LISTED).await;
    assert_eq!(case.copies(), copies);
}

pub async fn a_removed_column_stays_while_a_view_uses_it(case: Case<'_>) {
    let shorter = ["order_id", "quantity"];
    let copies = case.copies();
    case.run_with_file("link alter", &case.definition_with(&shorter)).ok();
    let has_warning = |link: &Value| link["warnings"].to_string().contains("while a view uses it");
    case.described("the link keeps the column", has_warning).await;
    case.sql(&order(3)).await;
    case.assert_equal_with(LISTED).await;

    case.run("view drop @_pages").ok();
    case.described("the link gives up the column", |link| !has_warning(link)).await;
    case.wait();
    case.assert_table("items", &shorter).await;
    assert_eq!(case.copies(), copies);
}

pub async fn an_absent_column_stops_the_link_until_it_is_added(case: Case<'_>) {
    let longer = [LISTED, &["colour"]].concat();
    let copies = case.copies();
    // On a busy machine, the command may return before the link has stopped.
    case.run_with_file("link alter", &case.definition_with(&longer));
    case.described("the link stops", |link| link["state"] == "stopped" && link["error"].to_string().contains("colour"))
        .await;
    case.sql(&order(3)).await;

    case.sql("ALTER TABLE @_items ADD colour VARCHAR(9) DEFAULT 'red'").await;
    case.resume();
    case.assert_equal_with(&longer).await;
    assert_eq!(case.copies(), copies);
}
