//! Tables that `link check` refuses, and rows that become dead letters.

use std::sync::Arc;
use std::time::Duration;

use super::{Engine, Shop, definition, plain};

/// A value that no reason, status or log may show.
pub const PRIVATE: &str = "private-4711";

pub async fn check_refuses_unsuitable_tables(shop: Arc<Shop>) {
    let to = |table: &str| definition("checked", &format!("table = 'shop.{table}', key = '{{id}}', exclude = ['x']"));
    let common = [
        ("(id INT)", "no primary key"),
        ("(id INT, b INT, PRIMARY KEY (id, b))", "\"{id}/{b}\""),
        ("(id INT PRIMARY KEY, b INT UNIQUE)", "unique index"),
        ("(id CHAR(4) PRIMARY KEY)", "trailing spaces"),
        ("(id FLOAT PRIMARY KEY)", "cannot hold keys"),
        ("(id INT PRIMARY KEY, x INT NOT NULL)", "give it a default"),
    ];
    let mysql = vec![
        ("(id VARCHAR(9) PRIMARY KEY)", "ignore case"),
        ("(id VARCHAR(9) COLLATE utf8mb4_bin PRIMARY KEY)", "trailing spaces"),
        ("(id BLOB, PRIMARY KEY (id(4)))", "only a prefix"),
    ];
    let postgres = vec![
        ("(id TEXT COLLATE loose PRIMARY KEY)", "ignore case"),
        ("(id INT PRIMARY KEY DEFERRABLE)", "deferrable"),
        ("(id INT PRIMARY KEY, b INT, EXCLUDE (b WITH =))", "unique index"),
        ("(id INT PRIMARY KEY); CREATE RULE skip AS ON UPDATE TO bad9 DO INSTEAD NOTHING", "rule 'skip'"),
    ];
    let setup = shop.either(
        "CREATE TABLE weak (id INT PRIMARY KEY) ENGINE = MyISAM",
        "CREATE UNLOGGED TABLE weak (id INT PRIMARY KEY);
         CREATE COLLATION loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false)",
    );
    shop.server.sql(setup).await;
    let refuses = |table: &str, words: &str| {
        let checked = shop.site.check(&to(table));
        assert!(checked.code != 0 && checked.said().contains(words), "{words}: {checked:?}");
    };
    for (number, (columns, words)) in common.into_iter().chain(shop.either(mysql, postgres)).enumerate() {
        shop.server.sql(&format!("CREATE TABLE bad{number} {columns}")).await;
        refuses(&format!("bad{number}"), words);
    }
    refuses("absent", "no table shop.absent");
    shop.server.sql("CREATE TABLE child (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES checked (id))").await;
    refuses("child", "foreign key");
    shop.follow_advice(&to("checked"), "foreign key").await;
    shop.follow_advice(&to("weak"), shop.either("no transactions", "unlogged")).await;
    shop.follow_advice(&plain("checked").replace("'db'", "'reader'"), "GRANT INSERT, UPDATE, DELETE").await;
    if shop.server.engine == Engine::Postgres {
        shop.put("checked", "1", "{}").await;
        shop.site.create(&to("weak")).ok();
        shop.assert_letters("checked", &[]).await;
        shop.server
            .sql("ALTER TABLE weak ENABLE ROW LEVEL SECURITY; CREATE POLICY sees ON weak FOR SELECT USING (true)")
            .await;
        shop.table("checked").delete("1").await.expect("deleted");
        shop.site.fails("link wait checked", 1, "BYPASSRLS");
        shop.follow_advice(&to("weak"), "connection 'db': shop.weak has row security").await;
    }
}

pub async fn rows_that_survive_their_deletion_are_dead_letters(shop: Arc<Shop>) {
    let guards = shop.either(
        "CREATE TRIGGER keep BEFORE DELETE ON kept FOR EACH ROW IF OLD.n > 0 THEN SIGNAL SQLSTATE '45000'; END IF",
        "CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
         CREATE TRIGGER keep BEFORE DELETE ON kept FOR EACH ROW WHEN (OLD.n = 1) EXECUTE FUNCTION keep();
         CREATE RULE keep AS ON DELETE TO kept WHERE OLD.n = 2 DO INSTEAD NOTHING",
    );
    shop.server.sql(&format!("CREATE TABLE kept (id {} PRIMARY KEY, n INT); {guards}", shop.exact_text())).await;
    for key in ["0", "1", "2"] {
        shop.put("kept", key, &format!(r#"{{"n": {key}}}"#)).await;
    }
    shop.site.create(&plain("kept")).ok();
    shop.assert_letters("kept", &[]).await;
    for key in ["0", "1", "2"] {
        shop.table("kept").delete(key).await.expect("deleted");
    }
    let expected = [("1", "a trigger"), ("2", "a trigger"), ("3", "a trigger"), ("()", "link sweep")];
    shop.assert_letters("kept", &expected[..2]).await;

    // No key maps to an empty text.
    shop.server.sql("INSERT INTO kept VALUES ('3', 1), ('4', 0), ('', 1)").await;
    shop.site.run("link sweep kept").ok();
    shop.assert_letters("kept", &expected).await;
    shop.server.sql("UPDATE kept SET n = 0").await;
    for (command, left) in [("link retry kept", &expected[3..]), ("link sweep kept", &[])] {
        shop.site.run(command);
        shop.assert_letters("kept", left).await;
        assert_eq!(shop.server.query("SELECT id FROM kept").await.len(), left.len());
    }
}

pub async fn packets_fit_and_reasons_name_the_cause(shop: Arc<Shop>) {
    let rest = shop.either("LONGTEXT); SET GLOBAL max_allowed_packet = 65536", "TEXT)");
    shop.server.sql(&format!("CREATE TABLE large (id INT PRIMARY KEY, v {rest}")).await;
    for (key, bytes) in [30_000, 30_000, 30_000, 30_000, 65_536, 65_488].into_iter().enumerate() {
        shop.put("large", &key.to_string(), &format!(r#"{{"v": "{}"}}"#, "v".repeat(bytes))).await;
    }
    shop.put("large", "6", r#"{"v": "a\u0000"}"#).await;
    shop.site.create(&plain("large")).ok();
    shop.assert_letters("large", &[shop.either(("4", "max_allowed_packet of 65536"), ("6", "NUL character"))]).await;
    assert_eq!(shop.server.value("SELECT count(*) FROM large").await, "6");
    if shop.server.engine != Engine::Postgres {
        shop.server.sql("SET GLOBAL max_allowed_packet = DEFAULT").await;
        shop.site.run("link retry large");
        shop.assert_letters("large", &[]).await;
    }
}

pub async fn bad_rows_are_dead_letters_until_corrected(shop: Arc<Shop>) {
    let automatic = shop.either("AUTO_INCREMENT", "GENERATED ALWAYS AS IDENTITY");
    let columns =
        "n INT NOT NULL CHECK (n > 0), d DATE, own INT DEFAULT 5, twice INT GENERATED ALWAYS AS (2 * n) STORED";
    shop.server.sql(&format!("CREATE TABLE letters (id INT {automatic} PRIMARY KEY, {columns})")).await;
    shop.put("letters", "0", r#"{"id": 0, "n": 1, "d": "2030-01-01"}"#).await;
    shop.put("letters", "1", r#"{"n": 1, "own": 9, "card": 9, "twice": 9, "_from": "x"}"#).await;
    shop.site.create(&definition("letters", "table = 'shop.letters', key = '{id}', exclude = ['own', 'card']")).ok();
    shop.assert_letters("letters", &[]).await;

    let private = format!(r#"{{"n": 1, "d": "{PRIVATE}"}}"#);
    let bad = [
        ("1", r#"{"n": -1}"#, "violates a constraint"),
        ("2", "[1]", "not a JSON object"),
        ("3", "{}", "'n' is NOT NULL"),
        ("4", r#"{"n": 1, "id": 5}"#, "differs from the key"),
        ("5", &private, "column 'd'"),
        ("6", r#"{"n": 3, "fresh": 7}"#, "'fresh' has no column"),
    ];
    let mut expected = vec![("7", "time to live")];
    shop.table("letters").put_ttl("7", r#"{"n": 1}"#, Duration::from_secs(3_600)).await.expect("written");
    for (key, value, words) in bad {
        shop.put("letters", key, value).await;
        expected.push((key, words));
    }
    shop.put("letters", "0", r#"{"n": 2}"#).await;
    shop.assert_letters("letters", &expected).await;
    assert_eq!(shop.shown("SELECT * FROM letters ORDER BY id").await, "0,2,NULL,5,4 1,1,NULL,5,2");

    shop.server.sql("ALTER TABLE letters ADD COLUMN fresh INT").await;
    shop.put("letters", "8", r#"{"n": 1, "fresh": 8}"#).await;
    shop.assert_letters("letters", &expected).await;
    shop.site.run("link retry letters");
    expected.pop();
    shop.assert_letters("letters", &expected).await;
    assert_eq!(shop.shown("SELECT id, fresh FROM letters WHERE id > 1 ORDER BY id").await, "6,7 8,8");
}
