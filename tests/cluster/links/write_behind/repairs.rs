//! Rows that arrive without an operator: after the repair of a trigger, under a second spelling, or with JSON's null.

use std::sync::Arc;

use serde_json::Value;
use tokio::task::JoinSet;

use super::{Engine, Shop, definition, finish, plain};

/// The row 1 needs a missing table, and 2 raises a code of its own while another table is empty.
const MYSQL_TRIGGER: &str = "CREATE TRIGGER @ BEFORE INSERT ON @ FOR EACH ROW BEGIN
        IF NEW.id = 1 THEN INSERT INTO @_audit VALUES (1); END IF;
        IF NEW.id = 2 AND NOT EXISTS (SELECT 1 FROM @_open) THEN SIGNAL SQLSTATE 'U0001'; END IF;
    END";
const POSTGRES_TRIGGER: &str = "CREATE FUNCTION @() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        IF NEW.id = 1 THEN INSERT INTO shop.@_audit VALUES (1); END IF;
        IF NEW.id = 2 AND NOT EXISTS (SELECT 1 FROM shop.@_open) THEN RAISE SQLSTATE 'U0001'; END IF;
        RETURN NEW;
    END $$;
    CREATE TRIGGER @ BEFORE INSERT ON @ FOR EACH ROW EXECUTE FUNCTION @()";

/// `more` has further lines of the definition.
async fn rows_arrive_once_after_the_repair_of_a_trigger(shop: Arc<Shop>, name: &str, more: &str) {
    let named = |text: &str| text.replace('@', name);
    shop.server.sql(&named("CREATE TABLE @ (id INT PRIMARY KEY); CREATE TABLE @_open (id INT)")).await;
    shop.server.sql(&named(shop.either(MYSQL_TRIGGER, POSTGRES_TRIGGER))).await;
    for key in ["1", "2", "3"] {
        shop.put(name, key, "{}").await;
    }

    shop.site.create(&(plain(name) + more)).ok();
    let has_failed = |link: &Value| link["error"].is_string() || link["state"] == "following";
    shop.site.described(name, "the trigger has failed", has_failed).await;
    assert_ne!(shop.site.run(&named("link wait @ --timeout 3s")).code, 0);

    shop.server.sql(&named("CREATE TABLE @_audit (id INT); INSERT INTO @_open VALUES (1)")).await;
    shop.assert_letters(name, &[]).await;
    assert_eq!(shop.shown(&named("SELECT * FROM @ ORDER BY id")).await, "1 2 3");
    assert_eq!(shop.shown(&named("SELECT * FROM @_audit")).await, "1");
}

async fn a_rare_time_has_two_spellings_and_one_row(shop: Arc<Shop>) {
    let [uniform, of_source] = shop.either(["2030-01-00T12:00:00", "2030-01-00 12:00:00"], ["infinityZ", "infinity"]);
    let other = shop.either("0000-00-00T00:00:00", "0044-03-15T12:00:00 BCZ");
    let kind = shop.either("DATETIME", "TIMESTAMPTZ");
    let query = "SELECT n FROM rare ORDER BY n";
    shop.server.sql(&format!("CREATE TABLE rare (id {kind} PRIMARY KEY, n INT)")).await;

    shop.put("rare", other, r#"{"n": 0}"#).await;
    shop.put("rare", uniform, r#"{"n": 1}"#).await;
    shop.site.create(&plain("rare")).ok();
    shop.site.run("link sweep rare").ok();
    shop.assert_letters("rare", &[]).await;
    assert_eq!(shop.verify("rare"), [0; 3]);

    for (deleted, left) in [(of_source, "0 1"), (uniform, "0 2")] {
        shop.put("rare", of_source, r#"{"n": 2}"#).await;
        shop.assert_letters("rare", &[(of_source, "spell")]).await;
        assert_eq!(shop.shown(query).await, "0 1");

        shop.table("rare").delete(deleted).await.expect("deleted");
        shop.assert_letters("rare", &[]).await;
        assert_eq!(shop.shown(query).await, left);
    }
}

async fn null_is_json_where_sql_forbids_it_and_a_text_keeps_bounds(shop: Arc<Shop>) {
    let table = "CREATE DOMAIN tree AS JSONB NOT NULL DEFAULT '1';
        CREATE TABLE trees (id INT PRIMARY KEY, a JSON NOT NULL, b tree, c JSONB, list INT[], filled tree)";
    shop.server.sql(table).await;
    shop.put("trees", "1", r#"{"a": null, "b": null, "c": null, "list": "[0:1]={4,5}"}"#).await;

    shop.site.create(&definition("trees", "table = 'shop.trees', key = '{id}', exclude = ['filled']")).ok();
    shop.assert_letters("trees", &[]).await;
    assert_eq!(shop.shown("SELECT a, b, c IS NULL, list, filled FROM trees").await, "null,null,t,[0:1]={4,5},1");
}

async fn run(engine: Engine) {
    let tables = ["checked", "passing", "stopping", "rare", "trees"];
    let Some(shop) = Shop::start(engine, &tables).await.map(Arc::new) else { return };
    let mut cases = JoinSet::new();
    cases.spawn(rows_arrive_once_after_the_repair_of_a_trigger(shop.clone(), "passing", ""));
    cases.spawn(rows_arrive_once_after_the_repair_of_a_trigger(shop.clone(), "stopping", "on_bad_row = 'stop'"));
    cases.spawn(a_rare_time_has_two_spellings_and_one_row(shop.clone()));
    if engine == Engine::Postgres {
        cases.spawn(null_is_json_where_sql_forbids_it_and_a_text_keeps_bounds(shop.clone()));
    }
    finish(cases).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn rows_need_no_operator_for_mariadb() {
    run(Engine::Mariadb).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn rows_need_no_operator_for_postgres() {
    run(Engine::Postgres).await;
}
