//! Compares the tables and the views of a case with `SELECT`, and checks their claims of freshness.

use std::time::Instant;

use serde_json::{Map, Value, json};
use trivet_base::types::{Reason, ScanBounds};
use trivet_client::Table;

use super::case::Case;
use super::deployment::{FIRST_COLUMNS, TABLES};
use crate::harness::{HEALTHY_WITHIN, eventually};

/// The rows of a view, as the texts of [`View::query`].
pub type Rows = Vec<Vec<String>>;

#[derive(Clone, Copy, Debug)]
pub enum View {
    /// Joins the orders with their items.
    Pages,
    /// Has cuts, and reads only the coupons.
    Offers,
}

impl View {
    fn name(self) -> &'static str {
        match self {
            View::Pages => "@_pages",
            View::Offers => "@_offers",
        }
    }

    fn query(self) -> &'static str {
        match self {
            View::Pages => {
                "SELECT o.id, o.pieces, i.id, i.quantity, i.note FROM @_orders o
                 LEFT JOIN @_items i ON i.order_id = o.id ORDER BY o.id, i.id"
            }
            View::Offers => "SELECT id, percent FROM @_coupons ORDER BY id",
        }
    }

    fn rows(self, documents: &[Value]) -> Rows {
        let mut rows = Vec::new();
        for document in documents {
            let View::Pages = self else {
                rows.push(texts(&[&document["id"], &document["percent"]]));
                continue;
            };
            assert_whole(document);
            for item in document["items"].as_array().expect("a list") {
                rows.push(texts(&[
                    &document["id"],
                    &document["pieces"],
                    &item["id"],
                    &item["quantity"],
                    &item["note"],
                ]));
            }
        }
        rows
    }
}

fn texts(values: &[&Value]) -> Vec<String> {
    values.iter().map(|value| value.as_str().map_or(value.to_string().to_uppercase(), String::from)).collect()
}

#[track_caller]
fn assert_whole(order: &Value) {
    let items = order["items"].as_array().expect("a list");
    let pieces: u64 = items.iter().filter_map(|item| item["quantity"].as_u64()).sum();
    assert_eq!(order["pieces"], pieces, "a partial order: {order}");
}

fn parse(document: &[u8]) -> Value {
    serde_json::from_slice(document).expect("JSON")
}

async fn scan(table: &Table) -> trivet_base::types::Result<Vec<Value>> {
    let rows = table.scan(ScanBounds::All).collect().await?;
    Ok(rows.iter().filter_map(|row| row.value.as_deref()).map(parse).collect())
}

impl Case<'_> {
    fn table(&self, name: &str) -> Table {
        self.deployment.client.table(self.named(name).as_str()).within(HEALTHY_WITHIN)
    }

    /// The documents of a table or a view, ordered by their ids.
    pub async fn documents(&self, name: &str) -> Vec<Value> {
        let mut documents = scan(&self.table(name)).await.expect("scanned");
        documents.sort_by_key(|document| document["id"].as_u64());
        documents
    }

    /// A table or a view must refuse a read, because a first copy lasts. Returns the documents that it has stored.
    pub async fn refused_documents(&self, name: &str) -> Vec<Value> {
        let refusal = scan(&self.table(name)).await.expect_err("the first copy lasts");
        assert!(refusal.message.contains("has not finished its first copy"), "{refusal}");

        let stored = self.deployment.client.beyond_cut().table(self.named(name).as_str());
        scan(&stored.within(HEALTHY_WITHIN)).await.expect("scanned")
    }

    /// Waits until a table or a view claims to have all commits so far, and returns the documents of that answer.
    pub async fn fresh_documents(&self, name: &str) -> Vec<Value> {
        let now = Instant::now();
        let read = || async { scan(&self.table(name).max_source_age(now.elapsed())).await };
        eventually(&self.named(&format!("{name} is fresh")), read).await
    }

    /// A read must fail if it demands the commits up to this moment.
    pub async fn assert_behind(&self, name: &str, moment: Instant) {
        let read = scan(&self.table(name).max_source_age(moment.elapsed())).await;
        assert_eq!(read.map_err(|error| error.reason), Err(Reason::SourceBehind), "{}", self.named(name));
    }

    /// The rows that the database has for a view.
    pub async fn selected(&self, view: View) -> Rows {
        self.query(view.query()).await
    }

    /// A bounded read of the view must soon succeed, and equal the database.
    pub async fn assert_fresh(&self, view: View) {
        let found = view.rows(&self.fresh_documents(view.name()).await);
        assert_eq!(found, self.selected(view).await, "{}", self.named(view.name()));
    }

    /// The view must still have these rows, and must not claim to have the commits up to this moment.
    pub async fn assert_held(&self, view: View, rows: &Rows, moment: Instant) {
        assert_eq!(view.rows(&self.documents(view.name()).await), *rows, "{}", self.named(view.name()));
        self.assert_behind(view.name(), moment).await;
    }

    /// Compares a table with these columns of its source, or with those of its creation if the list is empty.
    pub async fn assert_table(&self, table: &str, listed: &[&str]) {
        let catalog = format!(
            "SELECT column_name, data_type FROM information_schema.columns
             WHERE table_schema = 'shop' AND table_name = '@_{table}'"
        );
        let mut columns = self.query(&catalog).await;
        let is_listed = |name: &str| listed.iter().any(|listed| self.named(listed) == name);
        let is_first = |name: &str| listed.is_empty() && FIRST_COLUMNS.contains(&name);
        columns.retain(|column| column[0] == "id" || is_first(&column[0]) || is_listed(&column[0]));
        let names: Vec<&str> = columns.iter().map(|column| column[0].as_str()).collect();

        let mut expected = Vec::new();
        for row in self.query(&format!("SELECT {} FROM @_{table} ORDER BY id", names.join(", "))).await {
            let mut document = Map::from_iter([("_from".into(), json!(self.named(&format!("db/shop.@_{table}"))))]);
            for (column, text) in columns.iter().zip(row) {
                let value = match text.as_str() {
                    "NULL" => Value::Null,
                    _ if column[1].contains("int") => parse(text.as_bytes()),
                    _ => Value::String(text),
                };
                document.insert(column[0].clone(), value);
            }
            expected.push(Value::Object(document));
        }
        assert_eq!(self.documents(&format!("@_{table}")).await, expected);
    }

    /// Runs `link wait`, and compares all tables and both views.
    pub async fn assert_equal(&self) {
        self.assert_equal_with(&[]).await;
    }

    /// Like [`Case::assert_equal`], if the items have only these columns.
    pub async fn assert_equal_with(&self, listed: &[&str]) {
        self.wait();
        for table in TABLES {
            self.assert_table(table, if table == "items" { listed } else { &[] }).await;
        }

        self.assert_fresh(View::Pages).await;
        self.assert_fresh(View::Offers).await;
        self.assert_always_whole().await;
        self.described("no table waits", |link| link["copies"] == json!([])).await;
    }

    /// The history of a view has a version for each cut, so it shows a partial order that no reader has met.
    async fn assert_always_whole(&self) {
        let pages = self.table(View::Pages.name());
        for row in pages.scan(ScanBounds::All).collect().await.expect("scanned") {
            let versions = pages.history(row.key, None, 100).await.expect("a history").body.rows;
            versions.iter().filter_map(|version| version.value.as_deref()).for_each(|it| assert_whole(&parse(it)));
        }
    }
}
