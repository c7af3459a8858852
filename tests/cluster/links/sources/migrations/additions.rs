//! A migration that leaves the old values valid causes no copy, and costs no freshness.

use super::case::{Case, order};
use super::comparisons::View;
use super::deployment::Deployment;

/// The new column whose query the gate holds back.
const ADDED: &str = "@_wrapping";
/// The columns of the items with the new one.
const LONGER: &[&str] = &["order_id", "quantity", "note", "size", "spare", ADDED];

pub async fn additive_migrations_copy_nothing(case: Case<'_>) {
    let migrations = [
        "ALTER TABLE @_items ADD remark TEXT",
        "ALTER TABLE @_orders ADD channel VARCHAR(9) NOT NULL DEFAULT 'web'",
        case.choose(
            "ALTER TABLE @_orders MODIFY status ENUM('new', 'paid', 'lost') DEFAULT 'new'",
            "ALTER TYPE @_status ADD VALUE 'lost'",
        ),
        case.choose(
            "ALTER TABLE @_items MODIFY note VARCHAR(200) NOT NULL DEFAULT 'plain'",
            "ALTER TABLE @_items ALTER note TYPE varchar(200)",
        ),
        case.choose(
            "ALTER TABLE @_items MODIFY note VARCHAR(200) NULL DEFAULT 'plain'",
            "ALTER TABLE @_items ALTER note DROP NOT NULL",
        ),
        "ALTER TABLE @_items ADD FOREIGN KEY (order_id) REFERENCES @_orders (id) ON DELETE CASCADE",
    ];
    let copies = case.copies();
    for (id, migration) in (3..).zip(migrations) {
        case.sql(migration).await;
        case.sql(&order(id)).await;
        case.assert_equal().await;
        assert_eq!(case.copies(), copies, "{migration}");
    }

    // These writes need the migrations.
    case.sql("UPDATE @_orders SET status = 'lost' WHERE id = 1; DELETE FROM @_orders WHERE id = 3").await;
    case.sql("UPDATE @_items SET note = NULL WHERE id = 11; UPDATE @_items SET note = REPEAT('x', 99) WHERE id = 12")
        .await;
    case.assert_equal().await;
    assert_eq!(case.copies(), copies);
}

pub async fn rewrites_copy_nothing(case: Case<'_>) {
    let copies = case.copies();
    for (id, rewrite) in [
        (3, "VACUUM FULL @_items"),
        (4, "CLUSTER @_orders USING @_orders_pkey"),
        // The next rewrite stores this default, which the catalog shows as a change of the column.
        (5, "ALTER TABLE @_items ADD gift INT NOT NULL DEFAULT 0"),
        (6, "VACUUM FULL @_items"),
    ] {
        case.sql(rewrite).await;
        case.sql(&order(id)).await;
        case.assert_equal().await;
        assert_eq!(case.copies(), copies, "{rewrite}");
    }

    case.sql("ALTER TABLE @_items ALTER size TYPE int USING size + 1").await;
    case.assert_equal().await;
}

/// Adds a column that the gate holds back, and places an order at once.
async fn add_held_column(case: Case<'_>) {
    case.deployment.gate.hold(&case.named(ADDED));
    case.sql(&format!("ALTER TABLE @_items ADD {ADDED} INT DEFAULT 7; {}", order(3))).await;
}

/// Asks a running link for that column. The alteration restarts the link, which compares the whole table if it has not yet
/// stored that the migration explains the table's new creation time.
async fn ask_for_column(case: Case<'_>) {
    case.fresh_documents("@_items").await;
    case.run_with_file("link alter", &case.definition_with(LONGER)).ok();
}

/// Orders must arrive while the link waits for the old rows of the new column, and `link wait` must not return.
pub async fn assert_fresh_while_held(case: Case<'_>, column: &str, next_order: u32) {
    case.deployment.gate.await_query(&case.named(column)).await;
    case.assert_fresh(View::Pages).await;
    case.sql(&order(next_order)).await;
    case.assert_fresh(View::Pages).await;
    case.fresh_documents("@_items").await;

    let waited = case.run("link wait @ --timeout 1s");
    assert_eq!(waited.code, 4, "{waited:?}");
    assert!(case.updates("items") > 0);
}

async fn release_and_compare(case: Case<'_>, copies: [usize; 3]) {
    case.deployment.gate.release(&case.named(ADDED));
    case.assert_equal_with(LONGER).await;
    assert_eq!(case.copies(), copies);
}

pub async fn orders_arrive_while_a_column_is_filled_in(case: Case<'_>) {
    let copies = case.copies();
    add_held_column(case).await;
    ask_for_column(case).await;
    assert_fresh_while_held(case, ADDED, 4).await;
    release_and_compare(case, copies).await;
}

pub async fn a_column_from_a_pause_is_filled_in(case: Case<'_>) {
    let copies = case.copies();
    case.pause().await;
    case.sql(&order(5)).await;
    add_held_column(case).await;
    case.run_with_file("link alter", &case.definition_with(LONGER)).ok();
    case.resume();

    assert_fresh_while_held(case, ADDED, 4).await;
    release_and_compare(case, copies).await;
}

pub async fn the_next_runner_fills_in_a_column(deployment: &mut Deployment, name: &str) {
    let case = deployment.case(name);
    let copies = case.copies();
    add_held_column(case).await;
    ask_for_column(case).await;
    assert_fresh_while_held(case, ADDED, 4).await;

    deployment.kill_runner();
    let case = deployment.case(name);
    deployment.gate.hold(&case.named(ADDED));
    case.sql(&format!("{}; ALTER TABLE @_orders ADD channel INT DEFAULT 1; {}", order(5), order(6))).await;
    deployment.start_runner().await;

    let case = deployment.case(name);
    assert_fresh_while_held(case, ADDED, 7).await;
    release_and_compare(case, copies).await;
}
