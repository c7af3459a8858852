//! Errors that no list knows, and columns that the database fills.

use std::sync::Arc;

use super::{Engine, Shop, definition, plain};

/// The row 1 calls a missing routine, and 2 raises a code of its own. `state` makes all rows call that routine, or makes
/// the row 3 meet a full disk.
const MYSQL_GUARD: &str = "CREATE TRIGGER guard BEFORE INSERT ON guarded FOR EACH ROW BEGIN
        IF NEW.n = 1 OR (SELECT state FROM guard) = 'broken' THEN CALL absent(); END IF;
        IF NEW.n = 2 THEN SIGNAL SQLSTATE 'U0001'; END IF;
        IF NEW.n = 3 AND (SELECT state FROM guard) = 'full' THEN SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 1114; END IF;
    END;
    CREATE TRIGGER guard_deletion BEFORE DELETE ON guarded FOR EACH ROW CALL absent()";
const POSTGRES_GUARD: &str = "CREATE FUNCTION guard() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        IF TG_OP = 'DELETE' OR NEW.n = 1 OR (SELECT state FROM shop.guard) = 'broken' THEN PERFORM absent(); END IF;
        IF NEW.n = 2 THEN RAISE SQLSTATE 'U0001'; END IF;
        IF NEW.n = 3 AND (SELECT state FROM shop.guard) = 'full' THEN RAISE disk_full; END IF;
        RETURN NEW;
    END $$;
    CREATE TRIGGER guard BEFORE INSERT OR DELETE ON guarded FOR EACH ROW EXECUTE FUNCTION guard()";

async fn put_guarded(shop: &Shop, key: &str, number: u32) {
    shop.put("guarded", key, &format!(r#"{{"n": {number}}}"#)).await;
}

async fn put_filled(shop: &Shop, key: &str, serial: u32, edits: u32) {
    shop.put("filled", key, &format!(r#"{{"serial": {serial}, "edits": {edits}}}"#)).await;
}

pub async fn only_an_error_that_depends_on_the_row_makes_a_dead_letter(shop: Arc<Shop>) {
    let tables =
        "CREATE TABLE guarded (id INT PRIMARY KEY, n INT); CREATE TABLE guard (id INT PRIMARY KEY, state TEXT)";
    shop.server.sql(&format!("{tables}; INSERT INTO guard VALUES (1, '')")).await;
    shop.server.sql(shop.either(MYSQL_GUARD, POSTGRES_GUARD)).await;

    // The first bad row meets an empty table, and the second one a table with rows.
    let code = shop.either("error 1305", "SQLSTATE 42883");
    let letters = [("1", code), ("2", "a trigger has refused the row (SQLSTATE U0001)"), ("4", code), ("5", code)];
    put_guarded(&shop, "1", 1).await;
    shop.site.create(&plain("guarded")).ok();
    shop.await_letters("guarded", &letters[..1]).await;
    put_guarded(&shop, "2", 2).await;
    put_guarded(&shop, "5", 0).await;
    shop.await_letters("guarded", &letters[..2]).await;
    put_guarded(&shop, "4", 1).await;
    shop.table("guarded").delete("5").await.expect("deleted");
    shop.await_letters("guarded", &letters).await;

    for (state, key, words) in
        [("broken", "6", shop.either("1305", "absent")), ("full", "7", shop.either("1114", "disk_full"))]
    {
        shop.server.sql(&format!("UPDATE guard SET state = '{state}'")).await;
        put_guarded(&shop, key, 3).await;
        shop.site.described("guarded", "it retries", |link| link["error"].to_string().contains(words)).await;
        shop.server.sql("UPDATE guard SET state = ''").await;
        shop.await_letters("guarded", &letters).await;
    }
    assert_eq!(shop.shown("SELECT * FROM guarded ORDER BY id").await, "5,0 6,3 7,3");

    if shop.server.engine == Engine::Mysql {
        shop.server.sql("ALTER TABLE guarded ADD who TEXT, ADD who_bin BINARY(16) AS (UUID_TO_BIN(who)) STORED").await;
        shop.put("guarded", "8", r#"{"who": "nobody"}"#).await;
        shop.await_letters("guarded", &[&letters[..], &[("8", "error 1411")]].concat()).await;
    }
}

pub async fn a_bad_row_blocks_no_table_that_rejects_updates(shop: Arc<Shop>) {
    let mysql = "CREATE TRIGGER odd BEFORE INSERT ON ledger FOR EACH ROW IF NEW.n = 1 THEN CALL absent(); END IF;
        CREATE TRIGGER sealed BEFORE UPDATE ON ledger FOR EACH ROW SIGNAL SQLSTATE '45000'";
    let postgres = "CREATE FUNCTION sealed() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
            IF NEW.n = 1 THEN PERFORM absent(); END IF;
            IF TG_OP = 'UPDATE' THEN RAISE 'sealed'; END IF;
            RETURN NEW;
        END $$;
        CREATE TRIGGER sealed BEFORE INSERT OR UPDATE ON ledger FOR EACH ROW EXECUTE FUNCTION sealed()";
    shop.server.sql("CREATE TABLE ledger (id INT PRIMARY KEY, n INT)").await;
    shop.server.sql(shop.either(mysql, postgres)).await;

    shop.put("ledger", "1", "{}").await;
    shop.site.create(&plain("ledger")).ok();
    shop.assert_letters("ledger", &[]).await;
    shop.put("ledger", "2", r#"{"n": 1}"#).await;
    shop.await_letters("ledger", &[("2", "fails with this row")]).await;
}

pub async fn columns_that_the_database_fills_are_named(shop: Arc<Shop>) {
    let table = "CREATE TABLE filled (id INT PRIMARY KEY, serial INT GENERATED ALWAYS AS IDENTITY, edits INT);
        CREATE FUNCTION count_edit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.edits = OLD.edits + 1; RETURN NEW; END';
        CREATE TRIGGER counter BEFORE UPDATE ON filled FOR EACH ROW EXECUTE FUNCTION count_edit()";
    shop.server.sql(table).await;
    let checked = shop.site.check(&plain("filled"));
    assert!(checked.code == 0 && checked.said().contains("the trigger 'counter'"), "{checked:?}");

    for key in ["1", "2", "3"] {
        put_filled(&shop, key, 70, 0).await;
    }
    shop.site.create(&plain("filled")).ok();
    shop.assert_letters("filled", &[]).await;

    put_filled(&shop, "1", 70, 1).await;
    put_filled(&shop, "2", 71, 1).await;
    put_filled(&shop, "3", 70, 0).await;
    shop.put("filled", "4", "{}").await;
    let letters = [("2", "identity column 'serial'"), ("3", "if the trigger 'counter' sets it"), ("4", "`to.exclude`")];
    shop.assert_letters("filled", &letters).await;
    assert_eq!(shop.shown("SELECT * FROM filled ORDER BY id").await, "1,70,1 2,70,0 3,70,0");

    shop.alter("filled", &definition("filled", "table = 'shop.filled', key = '{id}', exclude = ['serial', 'edits']"));
    shop.assert_letters("filled", &[]).await;
}
