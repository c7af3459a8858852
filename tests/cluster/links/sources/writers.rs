//! Seeded transactions on both servers of a case.
//!
//! Each row below [`SHARED`] has one table and one writer, and every write raises its `n`. So a history in which `n`
//! does not rise has repeated a change or gone back. Both writers put the other rows into any of their tables.

use std::collections::{HashMap, HashSet};
use std::ops::Range;
use std::time::Duration;

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use serde_json::Value;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use trivet_base::types::{ScanBounds, Timestamp};

use super::shop::Case;
use crate::harness::HEALTHY_WITHIN;
use crate::links::servers::Admin;

/// The ids of the rows that move and collide.
const SHARED: Range<u64> = 1_000_000..1_000_004;
/// Half of the writes go to this many rows of each table.
const HOT_ROWS: u64 = 4;
/// Pause between two transactions of a writer.
const PAUSE: Duration = Duration::from_millis(20);
/// Each writer deletes its shared rows after this many transactions, because a lasting collision stops the table.
const COLLIDING_TRANSACTIONS: u64 = 20;
/// The note of the rows of transactions that are rolled back.
const ABORTED: &str = "aborted";

/// Inserts this many rows into each of the four tables.
pub async fn fill(case: &Case<'_>, rows: u64) {
    for (server, table) in [(0, 0), (0, 1), (1, 0), (1, 1)] {
        let values: Vec<String> = (0..rows).map(|row| format!("({})", id_of(server, table, row))).collect();
        case.sql(server, &format!("INSERT INTO @_{table} (id) VALUES {}", values.join(","))).await;
    }
}

/// The statements that end all collisions of one server's tables.
pub fn delete_shared_rows(name: &str) -> String {
    [0, 1].map(|table| format!("DELETE FROM {name}_{table} WHERE id >= {}", SHARED.start)).join("; ")
}

fn id_of(server: usize, table: u64, row: u64) -> u64 {
    4 * row + 2 * table + server as u64
}

/// The running writers, each with its number of transactions.
pub struct Writers(Vec<(watch::Receiver<u64>, JoinHandle<()>)>);

impl Writers {
    /// Starts to change this many rows of each table. With `collide`, the writers also share some keys.
    pub fn start(cases: &[Case<'_>], rows: u64, collide: bool, seed: u64) -> Writers {
        let writers = cases.iter().flat_map(|case| [(case, 0), (case, 1)]).map(|(case, server)| {
            let (random, (sender, count)) = (SmallRng::seed_from_u64(seed ^ server as u64), watch::channel(0));
            let writer = Writer { name: case.name.clone(), server, rows, collide, random, n: 0 };
            (count, tokio::spawn(writer.run(case.servers[server].admin(), sender)))
        });
        Writers(writers.collect())
    }

    /// Waits until each writer has made further transactions.
    pub async fn advance(&self, transactions: u64) {
        let goals: Vec<_> = self.0.iter().map(|(count, _)| (count.clone(), *count.borrow() + transactions)).collect();
        for (mut count, goal) in goals {
            let reached = tokio::time::timeout(HEALTHY_WITHIN, count.wait_for(|count| *count >= goal)).await;
            reached.expect("the writer advances").expect("the writer runs");
        }
    }

    pub async fn finish(self) {
        for (count, task) in self.0 {
            drop(count);
            task.await.expect("the writer does not panic");
        }
    }
}

struct Writer {
    name: String,
    server: usize,
    rows: u64,
    collide: bool,
    random: SmallRng,
    n: u64,
}

impl Writer {
    /// Writes until the receiver is dropped, also across restarts of the server.
    async fn run(mut self, admin: Admin, count: watch::Sender<u64>) {
        let mut session = admin.session().await;
        while !count.is_closed() {
            tokio::time::sleep(PAUSE).await;
            let Ok(open) = &mut session else {
                session = admin.session().await;
                continue;
            };
            let mut statements = self.transaction();
            if count.borrow().is_multiple_of(COLLIDING_TRANSACTIONS) {
                statements = format!("{}; {statements}", delete_shared_rows(&self.name));
            }
            match open.try_query(&statements).await {
                Ok(_) => count.send_modify(|count| *count += 1),
                Err(error) => {
                    println!("  a writer of {} connects again: {error:.100}", self.name);
                    session = Err(error);
                }
            }
        }
    }

    fn transaction(&mut self) -> String {
        let (note, end) = if self.random.random_ratio(1, 10) { (ABORTED, "ROLLBACK") } else { ("kept", "COMMIT") };
        let statements: Vec<String> = (0..self.random.random_range(1..5)).map(|_| self.statement(note)).collect();
        format!("BEGIN; {}; {end}", statements.join("; "))
    }

    fn statement(&mut self, note: &str) -> String {
        self.n += 1;
        let table = self.random.random_range(0..2);
        let [id, other] = [(); 2].map(|()| match self.random.random_range(0..10) {
            0 if self.collide => self.random.random_range(SHARED),
            1..6 => id_of(self.server, table, self.random.random_range(0..HOT_ROWS)),
            _ => id_of(self.server, table, self.random.random_range(0..self.rows)),
        });
        let (table, n) = (format!("{}_{table}", self.name), self.n);
        let delete = format!("DELETE FROM {table} WHERE id = {id}");
        let update = format!("UPDATE {table} SET n = {n}, note = '{note}'");
        match self.random.random_range(0..8) {
            0 => delete,
            1 => format!("{delete}; {update}, id = {id} WHERE id = {other}"),
            2..5 => format!("{delete}; INSERT INTO {table} (id, n, note) VALUES ({id}, {n}, '{note}')"),
            _ => format!("{update} WHERE id = {id}"),
        }
    }
}

/// Checks all versions of the table after a snapshot: none repeats, goes back or was rolled back.
pub async fn assert_histories_rise(case: &Case<'_>, after: Timestamp) {
    let mut changes = case.table().changes(ScanBounds::All).after(after).follow();
    let (mut newest, mut compared) = (HashMap::new(), 0);
    let rows = case.table().scan(ScanBounds::All).collect().await.expect("scanned");
    let mut unseen: HashSet<_> = rows.into_iter().map(|row| (row.key, row.timestamp)).collect();
    loop {
        let page = changes.next_page().await.expect("a page of changes").body;
        for value in page.changes.iter().filter_map(|change| change.value.as_ref()) {
            let document: Value = serde_json::from_slice(value).expect("a document");
            assert_ne!(document["note"], ABORTED, "{document}");
            let [id, n] = ["id", "n"].map(|field| document[field].as_u64().expect("a number"));
            if let Some(before) = newest.insert(id, n).filter(|_| !SHARED.contains(&id)) {
                assert!(before < n, "{document} follows n = {before}");
                compared += 1;
            }
        }
        for change in &page.changes {
            unseen.remove(&(change.key.clone(), change.timestamp));
        }
        if unseen.is_empty() && page.changes.is_empty() {
            return assert!(compared > 0, "no key of {} has two versions", case.name);
        }
    }
}
