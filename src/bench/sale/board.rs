//! The live table of a sale: one row each second.

use std::collections::BTreeSet;
use std::time::Duration;

use parking_lot::Mutex;
use serde_json::{Map, Value};
use trivet_base::runtime::{Clock, sleep_until};
use trivet_base::types::{Class, Header};

use trivet_cli::common::exit::Ended;

/// The columns: their titles, and their names in JSON.
const COLUMNS: [(&str, &str); 10] = [
    ("second", "second"),
    ("buyers/s", "buyers_per_s"),
    ("   sold", "sold"),
    ("orders/s", "orders_per_s"),
    (" orders", "orders"),
    ("refused: critical", "refused_critical"),
    ("normal", "refused_normal"),
    ("  bulk", "refused_bulk"),
    ("stock age ms", "stock_age_ms"),
    ("degraded", "degraded"),
];

/// Counts what buyers report, and remembers the winners for the proof.
pub struct Board(Mutex<SaleFigures>);

#[derive(Default)]
struct SaleFigures {
    rows: u64,
    /// The buyers who were promised an item, and those who have an order.
    winners: BTreeSet<String>,
    ordered: BTreeSet<String>,
    second: Second,
}

/// The events since the last row.
#[derive(Default)]
struct Second {
    buyers: u64,
    orders: u64,
    /// Calls that failed after all retries of the client, by class.
    refused: [u64; 3],
    /// The greatest proven age of the stock on a product page.
    age: Duration,
    degraded: u64,
}

impl Board {
    pub fn new() -> Board {
        Board(Mutex::default())
    }

    pub fn note_page(&self, stock: &Header) {
        let second = &mut self.0.lock().second;
        second.age = second.age.max(stock.age.unwrap_or_default());
        second.degraded += u64::from(stock.degraded);
    }

    pub fn note_refusal(&self, class: Class) {
        self.0.lock().second.refused[class as usize] += 1;
    }

    /// Counts a finished checkout. `winner` is the buyer's name if the checkout reserved an item.
    pub fn note_buyer(&self, winner: Option<String>) {
        let mut figures = self.0.lock();
        figures.second.buyers += 1;
        figures.winners.extend(winner);
    }

    pub fn note_order(&self, user: &str) {
        let mut figures = self.0.lock();
        figures.second.orders += u64::from(figures.ordered.insert(user.to_owned()));
    }

    /// The buyers who were promised an item, sorted.
    pub fn winners(&self) -> Vec<String> {
        self.0.lock().winners.iter().cloned().collect()
    }

    /// Prints a row each second. Ends only with an error.
    pub async fn show(&self, json: bool) -> Ended<()> {
        if !json {
            say!("{}", COLUMNS.map(|(title, _)| title).join("  "));
        }

        let mut due = Clock::system().now();
        loop {
            due += Duration::from_secs(1);
            sleep_until(due).await;
            self.print(json)?;
        }
    }

    /// Prints the events since the last row.
    pub fn print(&self, json: bool) -> Ended<()> {
        let mut figures = self.0.lock();
        figures.rows += 1;
        let Second { buyers, orders, refused: [bulk, normal, critical], age, degraded } =
            std::mem::take(&mut figures.second);

        let sold = figures.winners.len() as u64;
        let ordered = figures.ordered.len() as u64;
        let age = age.as_millis() as u64;
        let cells =
            COLUMNS.iter().zip([figures.rows, buyers, sold, orders, ordered, critical, normal, bulk, age, degraded]);

        if json {
            let fields: Map<_, _> = cells.map(|((_, name), cell)| ((*name).to_owned(), cell.into())).collect();
            say!("{}", Value::from(fields));
        } else {
            let cells: Vec<_> =
                cells.map(|((title, _), cell)| format!("{cell:>width$}", width = title.len())).collect();
            say!("{}", cells.join("  "));
        }
        Ok(())
    }
}
