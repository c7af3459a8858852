//! The service of orders. Only nodes run it, and only it writes its tables.
//!
//! Promises:
//! - An order is created once, however often it is submitted (`submissions`).
//! - An order changes only as its status and the shop's named steps allow, and it records every change (`changes`).
//! - A checkout takes stock once. Its order returns it once if it is cancelled or not paid in time (`timeouts`).
//! - An order is found by its id, whether it is live or archived, and in the list of its user (`reads`).
//! - Archiving changes no total (`archive`). All orders can be listed, counted and exported (`merchant`).
//! - An erasure removes the person and keeps the books, also after a restore (`erasure`).
//! - The orders that a promotion has lost come back once, with their stock (`losses`).
//! - Each call can be repeated after a crash of the caller or of a node, with the effect of one call.
//!
//! `rows` describes what the service stores, and `setup` its tables and views. `upgrade` takes over a shop of an earlier
//! release.
//!
//! A [`Shop`] reads and writes through the client inside its node, which passes plain values to the router. It keeps no
//! state that a call needs, so any node can serve any call. Where two calls conflict, the conditions of their writes decide.
//!
//! The command line uses three pure parts: the check of an imported document, the sorting of lost writes, and today's form
//! of a view's definition.
//!
//! Out of scope: payment and shipping themselves; prices, taxes and exchange rates; authorization; releasing a business
//! key for another order.

mod archive;
mod changes;
mod erasure;
mod losses;
mod merchant;
mod reads;
mod rows;
mod setup;
mod submissions;
#[cfg(test)]
mod tests;
mod timeouts;
mod upgrade;

pub use erasure::erasure_needs;
pub use losses::{COUNTER_TABLES, LostOrder, LostWrites, SortedLosses};
pub use merchant::goes_back;
pub use rows::keys::PREVIOUS_SETTINGS;
pub use setup::views::{is_view, is_view_of_orders, upgraded_view};
pub use setup::{set_up_names, set_up_needs};
pub use submissions::flaws::PLAUSIBLE_TIMES_MS;
pub use submissions::import::CheckedImport;

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use trivet_base::runtime::{Clock, Instant};
use trivet_base::types::{Action, Answer, Class, Error, Outcome, ReadLevel, Reason, Result, Transaction, Versioned};
use trivet_client::queue::{NewJob, Queue};
use trivet_client::{Client, OwnNode, ServiceWork, Table};
use trivet_wire::orders::tables::{
    ARCHIVE_BY_USER, ARCHIVE_STATS, INDEX_BY_CHANGE, INDEX_OF_ARCHIVE, ORDER_KEYS, ORDERS_ARCHIVE, PRODUCT_STOCK,
    USER_BALANCES,
};

use self::submissions::recent_sales::RecentSales;
use crate::setup::catalog::ShopTables;

/// Maximum number of queues whose handles are kept.
const QUEUES_MAX: usize = 64;
/// Maximum number of stocks and balances that an error names.
const COUNTERS_SHOWN_MAX: usize = 5;

/// The node that runs a shop.
pub trait ShopNode: OwnNode {
    /// The time of the last recovery from a lost quorum, in milliseconds since 1970; 0 if there was none.
    fn recovered_ms(&self) -> u64;
}

/// The orders of the cluster, for one caller. Clones share what they have learned.
#[derive(Clone)]
pub struct Shop {
    client: Client,
    max_source_age: Option<Duration>,
    /// The caller that request ids belong to. They do not collide with those of other owners.
    id_owner: Option<Arc<str>>,
    shared: Arc<SharedState>,
}

/// What all calls of a node share. None of it is needed for a right answer.
struct SharedState {
    node: Arc<dyn ShopNode>,
    /// The client without a caller.
    client: Client,
    clock: Clock,
    tables: Mutex<Option<Arc<ShopTables>>>,
    queues: Mutex<HashMap<String, Queue>>,
    /// Until this time, transitions assume that the shop has no named steps.
    without_steps_until: Mutex<Option<Instant>>,
    /// Until this time, timeouts assume that the cluster has had no further recovery from a lost quorum.
    without_recovery_until: Mutex<Option<Instant>>,
    /// Until this time, calls assume that the rows still have the current format.
    current_until: Mutex<Option<Instant>>,
    recent_sales: RecentSales,
}

impl Shop {
    /// The shop of a node. `client` is the client inside that node.
    pub fn new(node: Arc<dyn ShopNode>, client: Client, clock: Clock) -> Shop {
        let shared = SharedState {
            node,
            client: client.clone(),
            clock,
            tables: Mutex::default(),
            queues: Mutex::default(),
            without_steps_until: Mutex::default(),
            without_recovery_until: Mutex::default(),
            current_until: Mutex::default(),
            recent_sales: RecentSales::default(),
        };
        Shop { client: client.doing(ServiceWork::New), max_source_age: None, id_owner: None, shared: Arc::new(shared) }
    }

    /// The shop for a caller, whose class, end user, address and deadline `client` has.
    pub fn called_by(&self, client: &Client, id_owner: Option<&str>) -> Shop {
        let id_owner = id_owner.map(Arc::from);
        Shop { client: client.doing(ServiceWork::New), max_source_age: None, id_owner, shared: self.shared.clone() }
    }

    /// Gives the reads this bound, or none: see [`Table::max_source_age`]. No link feeds the archive, so it has none.
    pub fn max_source_age(self, max_source_age: Option<Duration>) -> Shop {
        Shop { max_source_age, ..self }
    }

    /// A handle for the requests of one critical call, which an overloaded cluster accepts or refuses together. A class or
    /// user that the caller has set takes precedence.
    fn critical(&self, user: &str) -> Shop {
        self.with_client(self.client.with_defaults(Class::Critical, user))
    }

    /// A handle for work on orders that exist, which a full quota does not stop.
    fn continuing(&self) -> Shop {
        self.with_client(self.client.doing(ServiceWork::Begun))
    }

    fn with_client(&self, client: Client) -> Shop {
        Shop {
            client,
            max_source_age: self.max_source_age,
            id_owner: self.id_owner.clone(),
            shared: self.shared.clone(),
        }
    }

    fn now_ms(&self) -> u64 {
        self.shared.clock.wall_ms()
    }

    fn table(&self, name: &'static str) -> Table {
        let is_fed = || {
            ![ORDER_KEYS, ORDERS_ARCHIVE, ARCHIVE_BY_USER, ARCHIVE_STATS, INDEX_OF_ARCHIVE, INDEX_BY_CHANGE]
                .contains(&name)
        };
        match self.max_source_age {
            Some(age) if is_fed() => self.client.table(name).max_source_age(age),
            _ => self.client.table(name),
        }
    }

    /// The newest version of a row.
    async fn row(&self, table: &'static str, key: impl Into<Bytes>) -> Result<Option<Versioned>> {
        Ok(Box::pin(self.table(table).get_with(key, ReadLevel::Linearizable)).await?.body)
    }

    fn queue(&self, name: &str) -> Result<Queue> {
        let mut queues = self.shared.queues.lock();
        if !queues.contains_key(name) {
            if queues.len() == QUEUES_MAX {
                queues.clear();
            }
            queues.insert(name.to_owned(), self.shared.client.doing(ServiceWork::New).queue(name)?);
        }
        Ok(queues[name].called_like(&self.client))
    }

    async fn commit(&self, transaction: Transaction, jobs: &[(Queue, NewJob)]) -> Result<Answer<Outcome>> {
        let counters = counters_of(&transaction);
        match Box::pin(self.client.commit_with_jobs(transaction, jobs)).await {
            Err(error) if error.reason == Reason::NotAnInteger && !counters.is_empty() => {
                Err(Box::pin(self.name_counter(error, counters)).await)
            }
            result => result,
        }
    }

    /// Adds to a `NOT_AN_INTEGER` error the counter that holds no integer. A shard does not say which operation it has
    /// refused, so this reads the counters. If it finds none, as after an overflow, it names the candidates.
    async fn name_counter(&self, error: Error, mut counters: Vec<(&'static str, Bytes)>) -> Error {
        let is_integer = |value: &[u8]| std::str::from_utf8(value).is_ok_and(|text| text.parse::<i64>().is_ok());
        for (table, key) in counters.clone() {
            let Ok(answer) = self.table(table).get_with(key.clone(), ReadLevel::Linearizable).await else { break };
            if answer.body.is_some_and(|row| !is_integer(&row.value)) {
                counters = vec![(table, key)];
                break;
            }
        }

        Error { message: format!("{}; check {}", error.message, counter_names(&counters)), ..error }
    }
}

/// The tables and keys of the stocks and balances that a transaction changes.
fn counters_of(transaction: &Transaction) -> Vec<(&'static str, Bytes)> {
    let counters = transaction.operations.iter().filter_map(|(table, operation)| {
        let known = [PRODUCT_STOCK, USER_BALANCES].into_iter().find(|known| *known == table.as_str())?;
        let changes = !matches!(operation.action, Action::Add { delta: 0, .. });
        changes.then(|| (known, operation.key.clone()))
    });
    counters.collect()
}

/// Names the first few counters for a message.
fn counter_names(counters: &[(&'static str, Bytes)]) -> String {
    let shown = counters.iter().take(COUNTERS_SHOWN_MAX);
    let mut names: Vec<String> =
        shown.map(|(table, key)| format!("the key {:?} of {table}", String::from_utf8_lossy(key))).collect();
    if counters.len() > COUNTERS_SHOWN_MAX {
        names.push(format!("{} more", counters.len() - COUNTERS_SHOWN_MAX));
    }
    names.join(" or ")
}

/// Extends the error for a missing table with the command that creates it.
fn setup_hint(error: Error) -> Error {
    with_advice(error, "`trivet order setup`")
}

/// Like [`setup_hint`], for the tables of checkouts.
fn checkout_hint(error: Error) -> Error {
    with_advice(error, "`trivet order setup --checkout`")
}

fn with_advice(error: Error, command: &str) -> Error {
    match error.reason {
        Reason::UnknownTable => {
            let message = format!("{}; {command} creates the tables and views of orders", error.message);
            Error { message, ..error }
        }
        _ => error,
    }
}
