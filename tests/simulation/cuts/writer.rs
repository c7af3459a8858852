//! Changes the tables in transactions. Foreign keys change, dangle or are null, ids repeat, some documents are bad, and
//! some expire.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::{Value, json};
use trivet_base::runtime::sleep;
use trivet_base::types::{Action, Result, Transaction};

use super::journal::Commit;
use super::stage::Actor;
use super::{LINES, ORDERS, PRODUCTS, USERS, key_of, size_of_table};

/// Longest time to live, in milliseconds.
const TTL_MS_MAX: u64 = 1_000;

/// A row of a table, by its number.
type RowNumber = (&'static str, u64);

impl Actor {
    /// Writes until the clients must stop. Many writes are followed by a read.
    pub async fn keep_writing(mut self) {
        while !self.stop.is_cancelled() {
            sleep(self.random.span(Duration::ZERO, self.plan.think)).await;
            if self.change_some_rows().await.is_ok() && self.random.per_mille(400) {
                self.read_at_some_level().await;
            }
        }
    }

    /// Commits one transaction with random changes.
    pub async fn change_some_rows(&mut self) -> Result<()> {
        let tables = self.plan.tables();
        let mut changes = BTreeMap::new();
        for _ in 0..*self.random.pick(&[1, 1, 2, 4, 8]) {
            let table = *self.random.pick(&tables);
            let row = (table, self.random.below(size_of_table(table)));
            changes.insert(row, self.draw_change(row));
        }
        self.commit(changes).await
    }

    /// Gives one row a new document.
    pub async fn rewrite(&mut self, row: RowNumber) -> Result<()> {
        let change = put(self.draw_document(row), None);
        self.commit([(row, change)].into()).await
    }

    /// Gives every row of every table a new document.
    pub async fn fill_tables(&mut self) -> Result<()> {
        let changes = self.all_rows().into_iter().map(|row| (row, put(self.draw_document(row), None))).collect();
        self.commit(changes).await
    }

    /// Deletes every row of every table.
    pub async fn empty_tables(&self) -> Result<()> {
        self.commit(self.all_rows().into_iter().map(|row| (row, Action::Delete)).collect()).await
    }

    fn all_rows(&self) -> Vec<RowNumber> {
        let rows_of = |table| (0..size_of_table(table)).map(move |number| (table, number));
        self.plan.tables().into_iter().flat_map(rows_of).collect()
    }

    async fn commit(&self, changes: BTreeMap<RowNumber, Action>) -> Result<()> {
        let rows = changes.keys().map(|&(table, number)| (table, key_of(table, number))).collect();
        let mut transaction = Transaction::default();
        for ((table, number), action) in changes {
            transaction = transaction.then(table, key_of(table, number), action);
        }

        let committed = self.client.commit(transaction).await.map(|answer| answer.body.timestamp);
        self.report.event(format_args!("a transaction has ended: {:?}", committed.as_ref().map_err(|it| it.reason)));
        self.journal.lock().commits.push(Commit { acknowledged: self.report.micros(), version: committed?, rows });
        self.report.count("transactions under views with cuts");
        Ok(())
    }

    fn draw_change(&mut self, row: RowNumber) -> Action {
        // A row that expires before the first view begins is never deleted.
        let may_expire = self.journal.lock().are_views_built;
        match self.random.below(40) {
            0..4 => Action::Delete,
            4 => put("not JSON", None),
            5..8 if may_expire => {
                self.report.count("rows with a time to live");
                put(self.draw_document(row), Some(self.random.within(5, TTL_MS_MAX)))
            }
            _ => put(self.draw_document(row), None),
        }
    }

    /// Half of the documents differ from the last one of their row in one field only, so most steps stay as they are.
    fn draw_document(&mut self, row: RowNumber) -> Value {
        let mut document = self.draw_fields(row);
        let mut journal = self.journal.lock();
        if let Some(mut last) = journal.last_documents.remove(&row).filter(|_| self.random.per_mille(500)) {
            let fields: Vec<_> = document.as_object().expect("an object").iter().collect();
            let &(field, value) = self.random.pick(&fields);
            last[field] = value.clone();
            document = last;
        }
        journal.last_documents.insert(row, document.clone());

        if self.random.per_mille(500) {
            document.as_object_mut().expect("an object").retain(|_, value| !value.is_null());
        }
        document
    }

    fn draw_fields(&mut self, (table, number): RowNumber) -> Value {
        match table {
            ORDERS => json!({
                "id": if self.random.per_mille(120) { self.draw_order_id() } else { json!(number + 1) },
                "user_id": self.draw_reference(USERS),
                "day": self.random.within(1, 6),
                "state": self.random.pick(&["open", "open", "paid", "paid", "paid", "test"]),
            }),
            LINES => json!({
                "order_id": self.draw_order_id(),
                "product_id": self.draw_reference(PRODUCTS),
                "position": self.random.within(1, 4),
                "quantity": if self.random.per_mille(40) { json!("many") } else { json!(self.random.within(1, 9)) },
            }),
            USERS => json!({
                "name": format!("name {}", self.random.below(20)),
                "city": self.random.per_mille(930).then(|| *self.random.pick(&["oslo", "rome"])),
                "referrer_id": self.draw_reference(USERS),
            }),
            _ => json!({
                "title": format!("title {}", self.random.below(100)),
                "brand": self.random.pick(&["acme", "bolt"]),
                "price": self.random.within(1, 99),
                "seller_id": self.draw_reference(USERS),
            }),
        }
    }

    fn draw_order_id(&mut self) -> Value {
        let id = self.random.within(1, size_of_table(ORDERS));
        match self.random.below(12) {
            0 => Value::Null,
            1 => json!(id.to_string()),
            2 => json!(id as f64),
            _ => json!(id),
        }
    }

    fn draw_reference(&mut self, table: &str) -> Value {
        match self.random.below(15) {
            0 => Value::Null,
            1 => json!("nowhere"),
            _ => json!(key_of(table, self.random.below(size_of_table(table)))),
        }
    }
}

fn put(document: impl ToString, ttl_ms: Option<u64>) -> Action {
    Action::Put { value: document.to_string().into(), ttl_ms }
}
