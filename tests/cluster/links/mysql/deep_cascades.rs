//! Cascades through four linked tables. The link follows them from row to row, and reads no whole table.

use std::collections::BTreeSet;

use rustix::process::Signal;
use serde_json::Value;

use super::fixture::Fixture;
use crate::harness::eventually;
use crate::links::servers::Engine;

/// Each table refers to the one before it by the column `up`.
const TABLES: [&str; 4] = ["orders", "items", "options", "notes"];
const ORDERS: u32 = 300;
/// Each row has two children, so the items are the smallest table of children.
const ITEMS: u32 = 2 * ORDERS;
/// No logged statement writes this value to the column `v`.
const UNLOGGED_VALUE: u32 = 99;

#[derive(Clone, Copy)]
pub enum Keys {
    Numbers,
    /// The children spell the keys of their parents in another case.
    Texts,
}

impl Keys {
    fn declared(self) -> &'static str {
        match self {
            Keys::Numbers => "INT",
            Keys::Texts => "VARCHAR(9)",
        }
    }

    fn id(self, number: u32) -> String {
        match self {
            Keys::Numbers => number.to_string(),
            Keys::Texts => format!("'k{number}'"),
        }
    }

    /// The values of a row.
    fn row(self, id: u32, parent: u32) -> String {
        format!("({}, {}, 0)", self.id(id), self.id(parent).to_uppercase())
    }

    fn delete(self, table: &str, id: u32) -> String {
        format!("DELETE FROM {table} WHERE id = {}", self.id(id))
    }
}

/// Creates and links the tables. Row `n` has the children `2n` and `2n + 1`.
async fn link(fixture: &Fixture, keys: Keys) {
    let mut definition = "[links.shop]\nfrom.connections = ['db']\n".to_owned();
    for (level, table) in TABLES.into_iter().enumerate() {
        let action = if table == "notes" { "SET NULL" } else { "CASCADE" };
        let refers =
            |parent: usize| format!(", FOREIGN KEY (up) REFERENCES {} (id) ON DELETE {action}", TABLES[parent]);
        let foreign_key = level.checked_sub(1).map(refers).unwrap_or_default();
        let key = keys.declared();
        fixture.server.sql(&format!("CREATE TABLE {table} (id {key} PRIMARY KEY, up {key}, v INT{foreign_key})")).await;

        let rows: Vec<String> = (0..ORDERS << level).map(|id| keys.row(id, id / 2)).collect();
        fixture.server.sql(&format!("INSERT INTO {table} VALUES {}", rows.join(", "))).await;
        definition += &format!("tables.{table} = {{ from = 'shop.{table}', key = '{{id}}' }}\n");
    }
    fixture.site.create(&definition).ok();
    fixture.site.wait("shop").ok();
}

/// Changes the descendants of order 0 outside the log. Only a read of these rows could bring the value to Trivet.
async fn set_unlogged(fixture: &Fixture, keys: Keys, value: u32) {
    let updates = TABLES.map(|table| format!("UPDATE {table} SET v = {value} WHERE id = {}", keys.id(0)));
    fixture.server.sql(&format!("SET sql_log_bin = 0; {}", updates.join("; "))).await;
}

/// Runs `link wait`, and compares all tables. No document may have the unlogged value.
async fn assert_equal(fixture: &Fixture, step: &str) {
    fixture.site.wait("shop").ok();
    let text = |value: &Value| value.as_str().map_or(value.to_string().to_uppercase(), String::from);
    for table in TABLES {
        let mut found = Vec::new();
        for document in fixture.documents(table).await.values() {
            let document: Value = serde_json::from_str(document).expect("JSON");
            assert_ne!(document["v"], UNLOGGED_VALUE, "the link has read all {table} after {step}");
            found.push(vec![text(&document["id"]), text(&document["up"])]);
        }

        let expected = fixture.server.query(&format!("SELECT id, up FROM {table}")).await;
        let found = BTreeSet::from_iter(found);
        let expected = BTreeSet::from_iter(expected);
        let differences: Vec<_> = found.symmetric_difference(&expected).take(10).collect();
        assert!(differences.is_empty(), "{table} after {step}: {differences:?}");
    }
}

/// The rows that scans of Trivet's tables find while the link applies these statements.
async fn rows_scanned_for(fixture: &Fixture, statements: &str) -> f64 {
    let scanned = || fixture.site.cluster.metric(1, "trivet_storage_scan_rows_total");
    let before = scanned().await;
    fixture.server.sql(statements).await;
    fixture.site.wait("shop").ok();
    scanned().await - before
}

async fn only_affected_rows_are_read(fixture: &Fixture, keys: Keys) {
    set_unlogged(fixture, keys, UNLOGGED_VALUE).await;
    fixture.server.sql(&keys.delete("orders", 1)).await;
    assert_equal(fixture, "the first cascade").await;

    let moved_items = format!("INSERT INTO items VALUES {}, {}", keys.row(6, 4), keys.row(7, 4));
    let returned_option = format!("INSERT INTO options VALUES {}", keys.row(12, 7));
    let new_item = format!("INSERT INTO items VALUES {}", keys.row(9_000, 8));
    let new_option = format!("INSERT INTO options VALUES {}", keys.row(9_000, 9_000));
    for statements in [
        keys.delete("orders", 2),
        // The items return under another order. Their former options stay deleted, except for one.
        format!("BEGIN; {}; {moved_items}; {returned_option}; COMMIT", keys.delete("orders", 3)),
        keys.delete("orders", 4),
        // The item has left the order when that is deleted.
        format!("UPDATE items SET up = {} WHERE id = {}; {}", keys.id(6), keys.id(10), keys.delete("orders", 5)),
        keys.delete("orders", 6),
        format!("{}; {}", keys.delete("items", 14), keys.delete("options", 30)),
        // These rows exist only within their transaction.
        format!("BEGIN; {new_item}; {new_option}; {}; COMMIT", keys.delete("orders", 8)),
    ] {
        let scanned = rows_scanned_for(fixture, &statements).await;
        assert_equal(fixture, &statements).await;
        assert!(scanned < f64::from(ITEMS / 2), "{scanned} rows were scanned for {statements}");
    }
    set_unlogged(fixture, keys, 0).await;
}

async fn the_next_runner_completes_a_cascade(fixture: &mut Fixture, keys: Keys) {
    // The lock keeps the first runner from looking up the last level.
    let mut session = fixture.server.session().await;
    fixture.site.signal("first", Signal::STOP);
    session.sql(&format!("{}; LOCK TABLES notes WRITE", keys.delete("orders", 20))).await;
    fixture.site.signal("first", Signal::CONT);
    let order = keys.id(20).replace('\'', "");
    eventually("the order is deleted", || async {
        if fixture.documents("orders").await.contains_key(&order) { Err(&order) } else { Ok(()) }
    })
    .await;

    fixture.site.end_runner("first", Signal::KILL);
    session.sql("UNLOCK TABLES").await;
    session.sql(&format!("{}; INSERT INTO items VALUES {}", keys.delete("orders", 21), keys.row(42, 22))).await;
    fixture.site.start_runner("first").await;
    assert_equal(fixture, "the restart").await;

    session.sql(&keys.delete("orders", 22)).await;
    assert_equal(fixture, "a cascade after the restart").await;
}

pub async fn run(engine: Engine, keys: Keys) {
    let Some(mut fixture) = Fixture::start(engine, &TABLES, &[], false).await else { return };
    link(&fixture, keys).await;
    only_affected_rows_are_read(&fixture, keys).await;
    the_next_runner_completes_a_cascade(&mut fixture, keys).await;
}
