//! The warning about keys that the server compares more loosely than Trivet.

use super::fixture::{Fixture, definition};
use crate::links::servers::Engine;

const TABLES: &str = "CREATE TABLE products (id VARCHAR(9) PRIMARY KEY);
    CREATE TABLE items (id INT PRIMARY KEY, sku VARCHAR(9), note VARCHAR(9), FOREIGN KEY (sku) REFERENCES products (id));
    CREATE TABLE padded (id VARCHAR(9) COLLATE utf8mb4_bin PRIMARY KEY);
    CREATE TABLE exact (id VARCHAR(9) COLLATE utf8mb4_nopad_bin PRIMARY KEY);
    CREATE TABLE codes (id CHAR(9) COLLATE ascii_bin PRIMARY KEY);
    CREATE TABLE numbers (id INT PRIMARY KEY, name VARCHAR(9) UNIQUE)";

pub async fn run(engine: Engine) {
    let Some(Fixture { site, server }) = Fixture::start(engine, &["t"], &[], false).await else { return };
    server.sql(TABLES).await;

    for (table, is_loose) in
        [("products", true), ("padded", true), ("exact", false), ("codes", false), ("numbers", false)]
    {
        let said = site.check(&definition("t", &format!("shop.{table}"), "{id}")).said();
        assert!(said.contains("works") && said.contains("collation") == is_loose, "{table}: {said}");
    }
    let said = site.create(&definition("t", "shop.items", "{id}")).said();
    assert!(said.contains("the collation or type of the key columns shop.items.sku ignores"), "{said}");
}
