//! Foreign keys whose effects the log omits. Each table has the columns `id` and `up`, which refers to its parent.

use serde_json::Value;

use super::fixture::Fixture;
use crate::links::servers::Engine;

/// Each linked table with its key.
const LINKED: [(&str, &str); 7] = [
    ("orders", "{id}"),
    ("items", "{{{up}}}/{id}"),
    ("notes", "{id}"),
    ("offers", "{id}"),
    ("tree", "{id}"),
    ("scans", "{up}/{id}"),
    ("visits", "{id}"),
];
/// The link omits `users`, `coupons` and `files`, and its user may not read the database `private`.
const TABLES: &str = "CREATE TABLE users (id INT PRIMARY KEY, name TEXT);
    CREATE TABLE orders (id INT PRIMARY KEY, up INT, v INT, FOREIGN KEY (up) REFERENCES users (id) ON DELETE CASCADE);
    CREATE TABLE items (id INT PRIMARY KEY, up INT,
        CONSTRAINT of_order FOREIGN KEY (up) REFERENCES orders (id) ON DELETE CASCADE ON UPDATE CASCADE);
    CREATE TABLE notes (id INT PRIMARY KEY, up INT, FOREIGN KEY (up) REFERENCES items (id) ON DELETE SET NULL);
    CREATE TABLE coupons (Code VARCHAR(9) PRIMARY KEY) CHARSET latin1;
    CREATE TABLE offers (id INT PRIMARY KEY, up VARCHAR(9),
        FOREIGN KEY (up) REFERENCES coupons (Code) ON DELETE SET NULL) CHARSET latin1;
    CREATE TABLE tree (id INT PRIMARY KEY, up INT, FOREIGN KEY (up) REFERENCES tree (id) ON DELETE CASCADE);
    CREATE TABLE files (id BINARY(3) PRIMARY KEY);
    CREATE TABLE scans (id BINARY(3) PRIMARY KEY, up BINARY(3), FOREIGN KEY (up) REFERENCES files (id) ON DELETE CASCADE);
    CREATE TABLE visits (id INT PRIMARY KEY, up INT);
    CREATE DATABASE private; CREATE TABLE private.lands (id INT PRIMARY KEY);
    CREATE TABLE private.towns (id INT PRIMARY KEY, up INT, FOREIGN KEY (up) REFERENCES lands (id) ON DELETE CASCADE);
    INSERT INTO users VALUES (1, 'a'), (2, 'b'), (3, 'c'), (4, 'd');
    INSERT INTO orders SELECT id, id, 0 FROM users; INSERT INTO orders SELECT id + 4, 4, 0 FROM users;
    INSERT INTO orders SELECT id + 8, 4, 0 FROM users;
    INSERT INTO items SELECT 10 * id, id FROM orders UNION SELECT 10 * id + 1, id FROM orders;
    INSERT INTO notes SELECT id, id FROM items;
    INSERT INTO coupons VALUES ('SALE'), ('été'), ('kept'); INSERT INTO offers VALUES (1, 'sale '), (2, 'ÉTÉ'), (3, 'kept');
    INSERT INTO tree VALUES (1, NULL), (2, 1), (3, 2), (4, NULL);
    INSERT INTO files VALUES (x'ffff00'), (x'010000'); INSERT INTO scans SELECT id, id FROM files;
    INSERT INTO private.lands VALUES (1), (2); INSERT INTO private.towns VALUES (1, 1), (2, 2);
    INSERT INTO visits VALUES (1, 1), (2, 2)";

/// Runs statements, and compares all tables. Rows with negative ids are not logged, and must be absent.
async fn follows(fixture: &Fixture, statements: &str) {
    fixture.server.sql(statements).await;
    assert_equal(fixture, statements).await;
}

async fn assert_equal(fixture: &Fixture, step: &str) {
    fixture.site.wait("shop").ok();
    let text = |value: &Value| value.as_str().map_or(value.to_string().to_uppercase(), String::from);
    let row = |document: &Value| vec![text(&document["id"]), text(&document["up"])];
    for (table, _) in LINKED {
        let documents = fixture.documents(table).await;
        let mut found: Vec<_> = documents.values().map(|it| row(&serde_json::from_str(it).expect("JSON"))).collect();
        let query = match table {
            "scans" => "SELECT TO_BASE64(id), TO_BASE64(up) FROM scans".into(),
            _ => format!("SELECT id, up FROM {table} WHERE id > 0"),
        };
        let mut expected = fixture.server.query(&query).await;
        found.sort();
        expected.sort();
        assert_eq!(found, expected, "{table} after {step}");
    }
}

pub async fn run(engine: Engine) {
    let Some(fixture) = Fixture::start(engine, &LINKED.map(|(table, _)| table), &[], false).await else { return };
    let Fixture { site, server } = &fixture;
    server.sql(TABLES).await;
    let parts = LINKED.map(|(table, key)| format!("tables.{table} = {{ from = 'shop.{table}', key = '{key}' }}\n"));
    let definition = format!("[links.shop]\nfrom.connections = ['db']\n{}", parts.concat());
    site.create(&definition).ok();
    assert_equal(&fixture, "the copy").await;

    // The comparison of a whole table would find these rows.
    server.sql("SET sql_log_bin = 0; INSERT INTO items VALUES (-1, 12); INSERT INTO offers VALUES (-1, NULL)").await;
    for statements in [
        "DELETE FROM orders WHERE id = 1; DELETE FROM coupons WHERE Code = 'sale'; DELETE FROM files WHERE id > x'f0'",
        "REPLACE INTO orders VALUES (5, 4, 1); UPDATE orders SET v = 2; UPDATE users SET name = 'x'",
        "BEGIN; DELETE FROM orders WHERE id = 6; INSERT INTO orders VALUES (6, 4, 0); INSERT INTO items VALUES (60, 6); COMMIT",
        "XA START 'x'; DELETE FROM orders WHERE id = 7; XA END 'x'; XA PREPARE 'x'; XA COMMIT 'x'",
        "SET foreign_key_checks = 0; DELETE FROM users WHERE id = 3; ALTER TABLE users ADD age INT",
    ] {
        follows(&fixture, statements).await;
    }
    server.sql("DELETE FROM items WHERE id < 0; DELETE FROM offers WHERE id < 0").await;

    for statements in [
        "DELETE FROM users WHERE id = 2; DELETE FROM tree WHERE id = 1; DELETE FROM coupons WHERE Code = 'été'",
        "UPDATE orders SET id = 80 WHERE id = 8",
        "SET binlog_format = STATEMENT; DELETE FROM coupons",
        "SET binlog_row_image = MINIMAL; DELETE FROM files",
        "RENAME TABLE users TO people; INSERT INTO people (id) VALUES (9); UPDATE orders SET up = 9 WHERE id = 9",
        "DELETE FROM people WHERE id = 9",
        "ALTER TABLE visits ADD FOREIGN KEY (up) REFERENCES private.towns (id) ON DELETE CASCADE",
        "DELETE FROM private.lands WHERE id = 1",
    ] {
        follows(&fixture, statements).await;
    }

    let said = site.check(&definition).said();
    server.sql(said.lines().find(|line| line.starts_with("GRANT SELECT ON `private`.`towns`")).expect(&said)).await;
    follows(&fixture, "GRANT SELECT ON private.lands TO trivet; DELETE FROM private.lands").await;
    site.described("shop", "the warning ends", |it| !it.to_string().contains("foreign keys of")).await;

    if !fixture.is_mysql() {
        let versioned = "CREATE TABLE guests (id INT PRIMARY KEY) WITH SYSTEM VERSIONING; INSERT INTO guests VALUES (1), (2);
            CREATE OR REPLACE TABLE visits (id INT PRIMARY KEY, up INT, FOREIGN KEY (up) REFERENCES guests (id) ON DELETE CASCADE);
            INSERT INTO visits VALUES (1, 1), (2, 2)";
        follows(&fixture, versioned).await;
        follows(&fixture, "DELETE FROM guests WHERE id = 1").await;
    }

    // The link never sees the key that has acted.
    site.run("link pause shop").ok();
    server.sql("DELETE FROM orders WHERE id = 10; ALTER TABLE items DROP FOREIGN KEY of_order").await;
    site.run("link resume shop").ok();
    assert_equal(&fixture, "the key was dropped").await;
    site.run("link verify shop").ok();
}
