//! Tables that `link check` refuses, and rows that become dead letters.

use std::sync::Arc;
use std::time::Duration;

use super::{Shop, definition, plain};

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
    let mysql = [
        ("(id VARCHAR(9) PRIMARY KEY)", "ignore case"),
        ("(id VARCHAR(9) COLLATE utf8mb4_bin PRIMARY KEY)", "trailing spaces"),
        ("(id BLOB, PRIMARY KEY (id(4)))", "only a prefix"),
    ];
    let postgres = [
        ("(id TEXT COLLATE loose PRIMARY KEY)", "ignore case"),
        ("(id INT PRIMARY KEY DEFERRABLE)", "deferrable"),
        ("(id INT PRIMARY KEY, b INT, EXCLUDE (b WITH =))", "unique index"),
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
