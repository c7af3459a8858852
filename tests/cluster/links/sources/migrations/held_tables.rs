//! A table that the link cannot read holds up only itself and its views, and continues without an operator.

use std::time::Instant;

use serde_json::json;

use super::case::{Case, order};
use super::comparisons::View;

const CREATE_COUPONS: &str = "CREATE TABLE @_coupons (id INT PRIMARY KEY, shop INT, percent INT)";

/// Runs an obstacle that concerns the coupons. They must keep their rows and wait, while orders arrive.
async fn assert_only_coupons_wait<T>(case: Case<'_>, obstacle: impl Future<Output = T>, words: &[&str]) -> T {
    let offers = case.selected(View::Offers).await;
    let result = obstacle.await;
    let moment = Instant::now();
    case.reports("coupons", words).await;

    case.sql(&order(3)).await;
    case.assert_fresh(View::Pages).await;
    case.assert_held(View::Offers, &offers, moment).await;
    case.assert_behind("@_coupons", moment).await;
    result
}

/// The link must be able to copy the items, whatever its other tables wait for.
async fn assert_items_are_copied(case: Case<'_>) {
    case.sql("ALTER TABLE @_items RENAME COLUMN spare TO reserve").await;
    case.sql(&order(4)).await;
    case.assert_fresh(View::Pages).await;
    case.assert_table("items", &[]).await;
}

pub async fn a_dropped_table_waits_and_the_others_are_verified(case: Case<'_>) {
    assert_only_coupons_wait(case, case.sql("DROP TABLE @_coupons"), &["missing"]).await;

    let rows = case.query("SELECT id FROM @_orders UNION ALL SELECT id FROM @_items").await.len();
    let verified = case.run("link verify @ --timeout 60s");
    assert_eq!(verified.code, 4, "{verified:?}");
    for words in [&format!("compared {rows} rows"), "link alter", "@_coupons"] {
        assert!(verified.said().contains(&case.named(words)), "{words}: {verified:?}");
    }

    case.sql(&format!("{CREATE_COUPONS}; INSERT INTO @_coupons VALUES (3, 1, 30)")).await;
    case.assert_equal().await;
}

pub async fn a_renamed_key_column_holds_its_table(case: Case<'_>) {
    let rename = case.sql("ALTER TABLE @_coupons RENAME COLUMN id TO code; INSERT INTO @_coupons VALUES (3, 1, 30)");
    assert_only_coupons_wait(case, rename, &["id"]).await;

    case.sql("ALTER TABLE @_coupons RENAME COLUMN code TO id").await;
    case.assert_equal().await;
}

pub async fn an_unsuitable_table_waits(case: Case<'_>) {
    let (spoil, words, correct) = case.choose(
        ("ALTER TABLE @_coupons ENGINE = MyISAM", "InnoDB", "ALTER TABLE @_coupons ENGINE = InnoDB"),
        ("REVOKE SELECT ON @_coupons FROM trivet; TRUNCATE @_coupons", "SELECT", "GRANT SELECT ON @_coupons TO trivet"),
    );
    assert_only_coupons_wait(case, case.sql(spoil), &[words]).await;

    case.sql("INSERT INTO @_coupons VALUES (3, 1, 30)").await;
    case.sql(correct).await;
    case.assert_equal().await;
}

pub async fn a_locked_table_waits(case: Case<'_>) {
    let fill = "INSERT INTO @_coupons VALUES (3, 1, 30)";
    let reload = async {
        if case.is_postgres() {
            return case.change_and_lock("coupons", &format!("TRUNCATE @_coupons; {fill}")).await;
        }
        // The link may copy the empty table before a dump locks it, so the table is replaced during a pause.
        case.pause().await;
        let lock = "LOCK TABLES @_coupons WRITE; ALTER TABLE @_coupons DISABLE KEYS";
        let lock = case.begin_reload(&format!("DROP TABLE @_coupons; {CREATE_COUPONS}; {lock}; {fill}")).await;
        case.resume();
        lock
    };
    let lock = assert_only_coupons_wait(case, reload, &[]).await;
    assert_items_are_copied(case).await;

    lock.release().await;
    case.assert_equal().await;
}

pub async fn an_open_transaction_holds_up_only_its_table(case: Case<'_>) {
    let mut report = case.deployment.server.session().await;
    report.sql(&case.named("BEGIN; INSERT INTO @_coupons VALUES (3, 1, 30)")).await;
    assert_items_are_copied(case).await;
    case.assert_fresh(View::Offers).await;

    // Another key needs a copy of the table that the transaction has written to.
    let definition = case.definition().replace("coupons.key = '{id}'", "coupons.key = 'c{id}'");
    case.run_with_file("link alter", &definition).ok();
    case.reports("coupons", &["transaction"]).await;
    case.sql("ALTER TABLE @_items RENAME COLUMN reserve TO spare").await;
    case.sql(&order(5)).await;
    case.assert_fresh(View::Pages).await;

    report.sql("COMMIT").await;
    case.assert_equal().await;
}

/// Adds the table `gifts` of this schema to the link. It must wait with these words, while orders arrive.
async fn add_waiting_gifts(case: Case<'_>, command: &str, schema: &str, words: &[&str]) {
    case.deployment.site.cluster.create_hash_table(&case.named("@_gifts"), 1).await;
    let entry = format!("tables.@_gifts = {{ from = '{schema}.@_gifts', key = '{{id}}' }}\n");
    case.run_with_file(command, &(case.definition() + &entry)).ok();
    case.reports("gifts", words).await;

    case.sql(&order(3)).await;
    case.assert_fresh(View::Pages).await;
    case.assert_fresh(View::Offers).await;
}

pub async fn a_table_waits_for_its_migration(case: Case<'_>, command: &str) {
    add_waiting_gifts(case, command, "shop", &["@_gifts"]).await;

    case.sql("CREATE TABLE @_gifts (id INT PRIMARY KEY); INSERT INTO @_gifts VALUES (1)").await;
    case.assert_equal().await;
    case.assert_table("gifts", &[]).await;
}

pub async fn a_table_waits_for_its_right(case: Case<'_>) {
    case.sql("CREATE SCHEMA @; CREATE TABLE @.@_gifts (id INT PRIMARY KEY); INSERT INTO @.@_gifts VALUES (1)").await;
    add_waiting_gifts(case, "link alter", "@", &["GRANT"]).await;

    case.sql(case.choose("DO 0", "GRANT USAGE ON SCHEMA @ TO trivet")).await;
    case.sql("GRANT SELECT ON @.@_gifts TO trivet").await;
    case.assert_equal().await;
    assert_eq!(case.documents("@_gifts").await, [json!({ "id": 1, "_from": case.named("db/@.@_gifts") })]);
}

pub async fn a_new_link_with_a_missing_table_stops(case: Case<'_>) {
    case.deployment.site.cluster.create_hash_table(&case.named("@_gifts"), 1).await;
    let link = "[links.@_new]\nfrom.connections = ['db']\ntables.@_gifts = { from = 'shop.@_gifts', key = '{id}' }\n";

    // The command may return before or after the link has stopped.
    case.run_with_file("link create", link);
    case.deployment.site.fails(&case.named("link wait @_new --timeout 60s"), 1, &case.named("@_gifts"));
    assert_eq!(case.deployment.site.describe(&case.named("@_new"))["state"], "stopped");
    case.run("link drop @_new --yes").ok();
}
