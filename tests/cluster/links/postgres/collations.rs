//! The warning about keys that the server compares more loosely than Trivet.

use super::{Fixture, definition, on_each_version};

const TABLES: &str = "CREATE EXTENSION citext SCHEMA public;
    CREATE TABLE products (id citext PRIMARY KEY);
    CREATE TABLE items (id int PRIMARY KEY, sku citext REFERENCES products, note citext);
    CREATE TABLE padded (id char(9) PRIMARY KEY);
    CREATE TABLE exact (id text PRIMARY KEY, mail citext UNIQUE)";
/// Some builds of the server lack ICU.
const ICU_TABLE: &str = "CREATE COLLATION loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
    CREATE TABLE collated (id text COLLATE loose PRIMARY KEY)";

on_each_version!(a_link_warns_of_keys_whose_collation_is_loose);

async fn a_link_warns_of_keys_whose_collation_is_loose(version: Option<u32>) {
    let Some(Fixture { site, server }) = Fixture::on(version, &["t"]).await else { return };
    server.sql(TABLES).await;

    let mut tables = vec![("products", true), ("padded", true), ("exact", false)];
    if server.value("SELECT count(*) FROM pg_collation WHERE collprovider = 'i'").await != "0" {
        server.sql(ICU_TABLE).await;
        tables.push(("collated", true));
    }

    for (table, is_loose) in tables {
        let said = site.check(&definition("t", table)).said();
        assert!(said.contains("works") && said.contains("collation") == is_loose, "{table}: {said}");
    }
    let said = site.create(&definition("t", "items")).said();
    assert!(said.contains("the collation or type of the key columns shop.items.sku ignores"), "{said}");
}
