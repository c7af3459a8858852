//! Sorts the writes that a promotion has lost by the orders that they belong to. `replay` brings these back.
//!
//! The last document of an order has its whole history. All rows of a transaction have one version. So a write of a
//! stock, a balance or a job belongs to an order if it has the version of that order's checkout or of the
//! return of its stock. The order itself names the jobs of its updates.
//!
//! A cancellation by a timeout is left out. The old primary may have run it while the new one took the payment.

mod replay;

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use serde::Deserialize;
use serde_json::value::RawValue;
use trivet_base::text;
use trivet_base::types::{Row, Timestamp, Versioned};
use trivet_client::queue;
use trivet_client::queue::{Job, State, queue_of_table};
use trivet_wire::orders::tables::{
    ORDER_KEYS, ORDERS, ORDERS_ARCHIVE, PRODUCT_STOCK, TIMEOUTS, TIMEOUTS_TABLE, USER_BALANCES,
};
use trivet_wire::orders::{Order, Status, Step};
use trivet_wire::proto::orders::v1;

use crate::changes::{stock, update};
use crate::rows::reservation::Reservation;
use crate::rows::{document, keys};
use crate::upgrade::previous;

/// The tables whose rows a replay writes.
const REPLAYED_TABLES: [&str; 6] = [ORDERS, ORDER_KEYS, ORDERS_ARCHIVE, PRODUCT_STOCK, USER_BALANCES, TIMEOUTS_TABLE];
/// The tables of counters.
pub const COUNTER_TABLES: [&str; 2] = [PRODUCT_STOCK, USER_BALANCES];

/// Collects lost writes. It keeps the last state of each order and job in memory, and every write of a counter.
#[derive(Default)]
pub struct LostWrites {
    /// The last document of each order, by its id.
    documents: BTreeMap<Bytes, Versioned>,
    /// The last document of each order that had not been paid or cancelled yet.
    unpaid: BTreeMap<Bytes, Versioned>,
    /// The documents of the orders that were archived.
    archived: BTreeMap<Bytes, Versioned>,
    /// The orders whose last write is a deletion.
    deleted: BTreeSet<Bytes>,
    /// The versions of each order's row. A change of an order has the same version as its effect on the counters.
    versions: BTreeMap<Bytes, Vec<Timestamp>>,
    /// The rows that reserve business keys, each with the version of its first write.
    reservations: BTreeMap<Bytes, Versioned>,
    /// The jobs by key and queue, each with the version of its first write.
    jobs: BTreeMap<String, BTreeMap<String, (Timestamp, Job)>>,
    counters: Vec<(&'static str, Row)>,
    /// The values of the counters before their first lost write.
    counters_at_cut: BTreeMap<(&'static str, Bytes), String>,
    unreplayed: BTreeSet<String>,
    other_tables: BTreeSet<String>,
}

/// The lost writes, sorted for a replay.
pub struct SortedLosses {
    /// The orders. Those that return stock come first. Unpaid orders come last, because they have the weakest claim to it.
    pub orders: Vec<LostOrder>,
    /// A sentence for each write to a table of orders that belongs to no order.
    pub unreplayed: Vec<String>,
    /// The other tables that have lost writes.
    pub other_tables: BTreeSet<String>,
}

/// The last state of an order in the old primary.
pub struct LostOrder {
    /// The order in `document`.
    pub order: Order,
    document: Versioned,
    /// The row that reserves its business key, if that is lost too.
    reservation: Option<Bytes>,
    /// When its timeout is due, in milliseconds since 1970.
    timeout_ms: Option<u64>,
    /// The jobs of its checkout and of its updates that have not ended.
    jobs: Vec<v1::LostJob>,
}

impl From<&LostOrder> for v1::LostOrder {
    fn from(lost: &LostOrder) -> v1::LostOrder {
        v1::LostOrder {
            document: lost.document.value.clone(),
            reservation: lost.reservation.clone(),
            timeout_ms: lost.timeout_ms,
            jobs: lost.jobs.clone(),
        }
    }
}

/// The part of a row of the archive that a replay needs.
#[derive(Deserialize)]
struct ArchivedDocument {
    order: Box<RawValue>,
}

impl LostWrites {
    /// Adds a put or a deletion. Those of one key must come in order.
    pub fn add(&mut self, table: &str, row: Row) {
        if let Some(counters) = COUNTER_TABLES.into_iter().find(|known| *known == table) {
            self.counters.push((counters, row));
            return;
        }

        let Row { key, timestamp, value, expires_ms } = row;
        let stored = value.map(|value| Versioned { timestamp, value, expires_ms });
        match (table, stored) {
            (ORDERS, stored) => self.add_to_orders(key, timestamp, stored),
            (ORDER_KEYS, _) if [keys::STEPS, keys::TIMEOUTS_OFF, keys::KEPT_FIELDS].iter().any(|it| key == *it) => {
                self.add_setting(table, &key)
            }
            (ORDER_KEYS, Some(stored)) if key.starts_with(b"key/") => self.add_reservation(key, stored),
            (ORDER_KEYS, _) => drop(self.reservations.remove(&key)),
            (ORDERS_ARCHIVE, stored) => self.add_to_archive(key, stored),
            (_, stored) => self.add_to_other(table, &key, stored),
        }
    }

    /// Adds the value that a stock or a balance had before its first lost write.
    pub fn add_counter_at_cut(&mut self, table: &str, key: Bytes, value: String) {
        if let Some(counters) = COUNTER_TABLES.into_iter().find(|known| *known == table) {
            self.counters_at_cut.insert((counters, key), value);
        }
    }

    /// Adds the loss of a change of a table or view itself, such as `truncated`.
    pub fn add_table_change(&mut self, table: &str, change: &str) {
        if REPLAYED_TABLES.contains(&table) {
            self.unreplayed.insert(format!("the table {table} was {change}"));
        } else {
            self.other_tables.insert(table.to_owned());
        }
    }

    /// Records that the file has only the last value of each key of a table. Only stocks and balances need more.
    pub fn add_lack_of_history(&mut self, table: &str) {
        if COUNTER_TABLES.contains(&table) {
            self.unreplayed.insert(format!("{table} lacks its history, so writes that belong to no order are unknown"));
        }
    }

    fn add_setting(&mut self, table: &str, key: &[u8]) {
        self.unreplayed.insert(format!("the setting {} of {table} was changed", text::show(key)));
    }

    /// An upgrade or an erasure writes a reservation again, but only the first write belongs to the checkout.
    fn add_reservation(&mut self, key: Bytes, stored: Versioned) {
        let timestamp = self.reservations.get(&key).map_or(stored.timestamp, |first| first.timestamp);
        self.reservations.insert(key, Versioned { timestamp, ..stored });
    }

    fn add_to_orders(&mut self, key: Bytes, version: Timestamp, stored: Option<Versioned>) {
        if keys::PREVIOUS_SETTINGS.iter().any(|setting| key == *setting) {
            return self.add_setting(ORDERS, &key);
        }

        match (previous::is_bookkeeping(&key), stored) {
            (true, _) => {}
            (false, None) => drop(self.deleted.insert(key)),
            (false, Some(stored)) => {
                let order = document::decode::<Order>(ORDERS, &stored.value).ok();
                if order.as_ref().is_some_and(|order| order.status == Status::AwaitingPayment) {
                    self.unpaid.insert(key.clone(), stored.clone());
                }
                self.versions.entry(key.clone()).or_default().push(version);

                self.deleted.remove(&key);
                self.documents.insert(key, stored);
            }
        }
    }

    fn add_to_archive(&mut self, key: Bytes, stored: Option<Versioned>) {
        let copy = stored.and_then(|stored| {
            let ArchivedDocument { order } = serde_json::from_slice(&stored.value).ok()?;
            Some(Versioned { value: order.get().to_owned().into(), ..stored })
        });
        match copy {
            Some(copy) => drop(self.archived.insert(key, copy)),
            None => {
                self.unreplayed
                    .insert(format!("the row {} of {ORDERS_ARCHIVE} was deleted or edited", text::show(&key)));
            }
        }
    }

    fn add_to_other(&mut self, table: &str, key: &[u8], stored: Option<Versioned>) {
        let Some(name) = queue_of_table(table) else {
            self.other_tables.insert(table.to_owned());
            return;
        };

        // The other rows of a queue are indexes.
        let Some(stored) = stored else { return };
        let version = stored.timestamp;
        let Some(job) = queue::job_in_row(key, stored) else { return };
        let by_queue = self.jobs.entry(job.key.clone()).or_default();
        let first = by_queue.get(name).map_or(version, |(first, _)| *first);
        by_queue.insert(name.to_owned(), (first, job));
    }

    /// Assigns the writes to their orders.
    pub fn sorted(mut self) -> SortedLosses {
        for (id, copy) in std::mem::take(&mut self.archived) {
            self.deleted.remove(&id);
            self.documents.entry(id).or_insert(copy);
        }
        for id in &self.deleted {
            self.documents.remove(id);
            self.unreplayed.insert(format!("the order {} was deleted", text::show(id)));
        }

        let mut orders = Vec::new();
        let mut explained = BTreeSet::new();
        for (id, stored) in std::mem::take(&mut self.documents) {
            match document::decode::<Order>(ORDERS, &stored.value) {
                Ok(order) if id == order.order_id => {
                    let lost = self.assemble(order, stored, &mut explained);
                    orders.extend(self.before_timeout(lost));
                }
                _ => drop(self.unreplayed.insert(format!("the row {} of {ORDERS} is no order", text::show(&id)))),
            }
        }
        orders.sort_by_key(|lost| {
            (!stock::has_returned(&lost.order), lost.order.status == Status::AwaitingPayment, lost.document.timestamp)
        });

        let open_jobs = self.jobs.values().flatten().filter(|(name, (_, job))| *name != TIMEOUTS && is_open(job));
        self.other_tables.extend(open_jobs.map(|(name, _)| queue::table_of_queue(name)));

        let mut unreplayed = Vec::from_iter(self.unreplayed);
        unreplayed.extend(foreign_counter_writes(&self.counters, self.counters_at_cut, &explained));
        SortedLosses { orders, unreplayed, other_tables: self.other_tables }
    }

    /// The last state of an order before a timeout has cancelled it. `None` if that is its state at the cut.
    fn before_timeout(&mut self, lost: LostOrder) -> Option<LostOrder> {
        let is_timeout = |step: &Step| step.to == Status::Cancelled && step.who == crate::timeouts::WHO;
        // The earlier state lacks a late payment, and still names an erased user.
        let must_stay = lost.order.late_payment().is_some() || lost.order.is_erased();
        if !lost.order.trace.last().is_some_and(is_timeout) || must_stay {
            return Some(lost);
        }

        match self.unpaid.remove(lost.order.order_id.as_bytes()) {
            Some(document) => {
                let order = document::decode(ORDERS, &document.value).expect("the document was decoded before");
                Some(LostOrder { order, document, ..lost })
            }
            // Without the history, the file has only the last state of a new order.
            None => lost.reservation.is_some().then_some(lost),
        }
    }

    /// Collects the rows of an order, and adds the writes of counters that it has caused to `explained`.
    fn assemble(&mut self, order: Order, stored: Versioned, explained: &mut BTreeSet<CounterWrite>) -> LostOrder {
        let is_own = |row: &Versioned| Reservation::decode(&row.value).is_ok_and(|it| it.order_id == order.order_id);
        let reservation = self.reservations.get(&keys::reservation(&order.business_key)).cloned().filter(is_own);
        let created = reservation.as_ref().map(|row| row.timestamp);
        let versions = self.versions.remove(order.order_id.as_bytes()).unwrap_or_default();

        let buyer = &stock::buyer_of(&order);
        let balances = [keys::balance(buyer, None), keys::balance(buyer, order.currency().as_deref())];
        for version in created.into_iter().chain(versions) {
            let products = order.items.iter().map(|item| (PRODUCT_STOCK, &item.product_id));
            for (table, key) in products.chain(balances.iter().map(|key| (USER_BALANCES, key))) {
                explained.insert((table, key.clone().into(), version));
            }
        }

        let mut jobs = self.take_jobs_of_updates(&order);
        let mut timeout_ms = None;
        if let Some(by_queue) = self.jobs.get_mut(&order.order_id) {
            timeout_ms = by_queue.remove(TIMEOUTS).map(|(_, job)| job.due_ms);
            by_queue.retain(|name, (first, job)| {
                let is_of_checkout = Some(*first) == created;
                if is_of_checkout && is_open(job) {
                    jobs.push(lost_job(name, job, None));
                }
                !is_of_checkout
            });
        }
        LostOrder { order, document: stored, reservation: reservation.map(|row| row.value), timeout_ms, jobs }
    }

    /// Removes the jobs that the updates of an order have put, and returns those that have not ended.
    fn take_jobs_of_updates(&mut self, order: &Order) -> Vec<v1::LostJob> {
        let mut jobs = Vec::new();
        // A key can be used again, and the row then has the job of the later update.
        for change in order.changes().into_iter().rev() {
            for label in &change.jobs {
                let (queue, key) = update::locate_job(label, &order.order_id);
                let found = self.jobs.get_mut(&key).and_then(|by_queue| by_queue.remove(queue));
                if let Some((_, job)) = found.filter(|(_, job)| is_open(job)) {
                    jobs.push(lost_job(queue, &job, Some(change.request_id.clone())));
                }
            }
        }
        jobs
    }
}

/// The table, the key and the version of a write.
type CounterWrite = (&'static str, Bytes, Timestamp);

fn lost_job(queue: &str, job: &Job, request_id: Option<String>) -> v1::LostJob {
    let due_ms = if job.state == State::Waiting { job.due_ms } else { 0 };
    v1::LostJob { queue: queue.to_owned(), key: job.key.clone(), body: job.body.clone(), due_ms, request_id }
}

fn is_open(job: &Job) -> bool {
    !matches!(job.state, State::Done | State::Cancelled)
}

/// A sentence for each write of a counter that no order has caused, such as a delivery or a deposit.
fn foreign_counter_writes(
    writes: &[(&'static str, Row)],
    mut last: BTreeMap<(&'static str, Bytes), String>,
    explained: &BTreeSet<CounterWrite>,
) -> Vec<String> {
    let mut sentences = Vec::new();
    for (table, row) in writes {
        let value = row.value.as_ref().map_or("nothing".to_owned(), |value| text::show(value));
        let before = last.insert((*table, row.key.clone()), value.clone());
        if explained.contains(&(*table, row.key.clone(), row.timestamp)) {
            continue;
        }

        let before = before.unwrap_or_else(|| "its value at the cut".to_owned());
        sentences.push(format!("{table} {} went from {before} to {value} without an order", text::show(&row.key)));
    }
    sentences
}
