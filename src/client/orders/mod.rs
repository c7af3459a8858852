//! Orders: a ready-made application that manages orders. It uses only tables, views and the routing client, to show
//! that an application needs nothing else.
//!
//! Promises:
//! - An order is created once, however often it is submitted.
//! - An order changes its status only by a transition that `state` lists, and its trace records every step.
//! - An order keeps the fields of its document that this module does not know (`own_fields`).
//! - Partial refunds never exceed the amount (`changes`), and named steps follow the rules of the shop (`steps`).
//! - A checkout takes stock once (`checkout`). Its order returns it once if it is cancelled or unpaid (`returns`),
//!   or at a named step (`stock`).
//! - After the data has gone back in time, no older timeout runs until an operator releases it (`timeout_hold`). The
//!   orders that a promotion has lost come back once, with their stock (`lost_writes`, `replay`).
//! - An order is found by its id, whether it is live or archived, and in the list of its user, newest first.
//! - All orders can be listed, counted and exported, and a user can be erased from them (`merchant`).
//! - Each call can be repeated after a crash of the caller or of a node at any point. The effect is the same as if the
//!   call had succeeded once, because the next call that finds an unfinished operation finishes it.
//!
//! | table | key | row |
//! |---|---|---|
//! | `orders` | order id | the order's document, including its trace (`document`) |
//! | `orders` | `{order id}/archived` | for an hour after archiving: a fence against delayed writes (`archive`) |
//! | `orders` | `{order id}/taken` | until payment or cancellation: what the checkout has taken (`returns`) |
//! | `orders` | `{/shop}/steps`, `{/shop}/whole_steps` | the named steps (`steps`) |
//! | `orders` | `{/shop}/expiry` | whether nodes run timeouts (`returns`) |
//! | `order_keys` | `key/BUSINESS KEY` | the order that the business key belongs to (`create`, `import`) |
//! | `order_keys` | `request/REQUEST ID` | for a week: the submission that was made under this request id |
//! | `orders_archive` | order id | the order's document, and the version that it had |
//! | `product_base`, `product_spec`, `product_price` | chosen by the writer | documents with a `product_id` |
//! | `product_stock`, `user_balances` | product id, user id | a decimal integer: pieces, or hundredths |
//!
//! The views `orders_by_user`, `user_stats` and `products` are derived from these tables (`schema`).
//!
//! How a call works: the service or the command line converts the request into a plain value, such as [`ListParams`].
//! [`Orders`] checks it and works on the tables through the routing client alone. This module keeps no state that a call needs,
//! so any node can serve any call. Where two calls could conflict, the conditions of their writes decide between them.
//!
//! Out of scope: payment and shipping themselves; prices, taxes and exchange rates; authorization; releasing a business
//! key for another order.

mod amount;
mod archive;
mod changes;
mod checkout;
mod convert;
mod create;
mod definitions;
mod document;
mod encoded_list;
mod flaws;
mod import;
mod keys;
mod lost_writes;
mod merchant;
mod own_fields;
mod page_token;
mod parsing;
mod read;
mod recent_sales;
mod replay;
mod returns;
pub mod schema;
mod state;
mod steps;
mod stock;
#[cfg(test)]
mod tests;
mod timeout_hold;
mod totals;
mod transition;
mod update;

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

pub use amount::Amount;
pub use archive::{ARCHIVE_LIMIT_DEFAULT, ARCHIVE_LIMIT_MAX, ArchiveParams, Archived};
pub use changes::{CHANGES_BYTES_MAX, Change};
pub use checkout::{CHECKOUT_JOBS_MAX, CHECKOUT_PRODUCTS_MAX, CheckedOut, Checkout, CheckoutJob, PAY_WITHIN_DEFAULT};
pub use create::Created;
pub use document::{ITEMS_MAX, Item, Move, NewOrder, Order, QUANTITY_MAX, REFUNDS_MAX, Step, Submission};
pub use encoded_list::list_encoded;
pub use flaws::PLAUSIBLE_TIMES_MS;
pub use import::{CheckedImport, IMPORT_DOCUMENTS_MAX, ImportOutcome, Imported};
pub use keys::{ID_BYTES_MAX, NAME_BYTES_MAX, NOTE_BYTES_MAX, SETTING_KEYS, key_for, new_request_id};
pub use lost_writes::{COUNTER_TABLES, LostOrder, LostWrites, SortedLosses};
pub use merchant::{Counted, EraseParams, Erased, OrderPage, PageParams, ScanParams, Selection};
pub use own_fields::{CREDIT_FIELD, CURRENCY_FIELD, ITEM_FIELDS_BYTES_MAX, OWN_FIELDS_BYTES_MAX, OwnFields};
pub use read::{
    Found, ListParams, Listed, ListedOrder, PAGE_SIZE_DEFAULT, PAGE_SIZE_MAX, Product, ReadParams, UserStats,
};
pub use replay::{Replay, Replayed};
pub use returns::Expired;
pub use state::{EDGES, Status, Way, allowed};
pub use steps::{STEPS_MAX, StepRule, Steps};
pub use timeout_hold::TimeoutHold;
pub use totals::{CurrencyTotals, TOTALS_ORDERS_MAX, Totals};
pub use transition::{Moved, TransitionParams, Updated};
pub use update::{Update, UpdateJob};

use bytes::Bytes;
use parking_lot::Mutex;
use trivet_base::runtime::{Clock, Instant};
use trivet_base::types::{Action, Answer, Class, Error, Kind, Outcome, ReadLevel, Reason, Result, Transaction};

use self::recent_sales::RecentSales;
use crate::origin::CallOrigin;
use crate::queue::{NewJob, Queue};
use crate::{Client, Table};

/// Maximum number of queues whose handles are kept.
const QUEUES_MAX: usize = 64;
/// Maximum number of stocks and balances that an error names.
const COUNTERS_SHOWN_MAX: usize = 5;

/// The orders of one cluster. Keep it or clone it: clones share what they have learned about queues and products.
#[derive(Clone)]
pub struct Orders {
    client: Client,
    clock: Clock,
    timeout: Option<Duration>,
    max_source_age: Option<Duration>,
    /// See [`Orders::with_id_owner`].
    id_owner: Option<Arc<str>>,
    queues: Arc<Mutex<HashMap<String, Queue>>>,
    /// Until this time, transitions assume that the shop has no named steps.
    without_steps_until: Arc<Mutex<Option<Instant>>>,
    /// Until this time, timeouts assume that the cluster has had no further recovery from a lost quorum.
    without_recovery_until: Arc<Mutex<Option<Instant>>>,
    recent_sales: Arc<RecentSales>,
}

impl Orders {
    /// The orders of the cluster that this client is connected to.
    pub fn new(client: Client) -> Orders {
        Orders::with_clock(client, Clock::system())
    }

    /// Like [`Orders::new`], with the given clock.
    pub fn with_clock(client: Client, clock: Clock) -> Orders {
        Orders {
            client,
            clock,
            timeout: None,
            max_source_age: None,
            id_owner: None,
            queues: Arc::default(),
            without_steps_until: Arc::default(),
            without_recovery_until: Arc::default(),
            recent_sales: Arc::default(),
        }
    }

    /// Creates the tables and views that orders need: see [`schema::set_up`].
    pub async fn set_up(&self, options: &schema::SetUp) -> Result<Vec<(&'static str, schema::Made)>> {
        schema::set_up(&self.client, options).await
    }

    /// Returns a copy of this handle with this timeout for each table operation. One call may need several
    /// operations.
    pub fn within(&self, timeout: Duration) -> Orders {
        Orders { timeout: Some(timeout.min(crate::options::TIMEOUT_MAX)), ..self.clone() }
    }

    /// Returns a copy of this handle whose reads have this bound, or none: see [`Table::max_source_age`]. The bound does
    /// not apply to the archive, which no link feeds.
    pub fn max_source_age(&self, age: impl Into<Option<Duration>>) -> Orders {
        Orders { max_source_age: age.into(), ..self.clone() }
    }

    /// Returns a copy of this handle whose calls have this class and this end user, where given: see [`Table::class`]
    /// and [`Table::on_behalf_of`].
    pub fn called_by(&self, class: Option<Class>, user: Option<&str>) -> Orders {
        Orders { client: self.client.called_by(class, user), ..self.clone() }
    }

    /// See [`Client::called_from`].
    #[doc(hidden)]
    pub fn called_from(self, address: Option<IpAddr>) -> Orders {
        Orders { client: self.client.called_from(address), ..self }
    }

    /// Returns a handle whose request ids do not collide with those of other owners.
    #[doc(hidden)]
    pub fn with_id_owner(self, owner: Option<&str>) -> Orders {
        Orders { id_owner: owner.map(Arc::from), ..self }
    }

    /// The key of the row that stores the submission made under a request id.
    fn claim_key(&self, request_id: &str) -> Bytes {
        self.id_owner.as_ref().map_or_else(|| keys::claim(request_id), |owner| keys::claim_of(owner, request_id))
    }

    /// Returns a copy of this handle for the requests of one critical call, which an overloaded cluster accepts or
    /// refuses together. A class or user that the caller has set takes precedence.
    fn critical(&self, user: &str) -> Orders {
        Orders { client: self.client.with_defaults(Class::Critical, user), max_source_age: None, ..self.clone() }
    }

    /// The deadline of an operation that begins now.
    fn deadline(&self) -> Instant {
        self.client.clock().now() + self.timeout.unwrap_or(self.client.deadline())
    }

    fn table(&self, name: &'static str) -> Table {
        let mut table = self.client.table(name);
        table.max_source_age =
            self.max_source_age.filter(|_| ![schema::ORDERS_ARCHIVE, schema::ARCHIVE_BY_USER].contains(&name));
        match self.timeout {
            Some(timeout) => table.within(timeout),
            None => table,
        }
    }

    fn queue(&self, name: &str) -> Result<Queue> {
        let mut queues = self.queues.lock();
        if !queues.contains_key(name) {
            if queues.len() == QUEUES_MAX {
                queues.clear();
            }
            // Other callers share the handle, so it must not keep the class and the user of this one.
            let anonymous = Client { origin: CallOrigin::default(), ..self.client.clone() };
            queues.insert(name.to_owned(), anonymous.queue(name)?);
        }

        let origin = &self.client.origin;
        Ok(queues[name].called_by(origin.class, origin.user.as_deref()).called_from(origin.address))
    }

    async fn commit(&self, transaction: Transaction, jobs: &[(Queue, NewJob)]) -> Result<Answer<Outcome>> {
        let deadline = self.deadline();
        let counters = counters_of(&transaction);
        match Box::pin(self.client.commit_with_jobs_until(transaction, jobs, deadline)).await {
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
        let known =
            [schema::PRODUCT_STOCK, schema::USER_BALANCES].into_iter().find(|known| *known == table.as_str())?;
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

/// Converts the error of a submission that fails after its first steps have taken effect. Most error reasons promise
/// that the call had no effect. That would be wrong here, so the reason becomes `RESULT_UNDETERMINED`. A repeat with
/// the same request id finishes the work.
fn unfinished(error: Error) -> Error {
    match error.kind() {
        Kind::Redirect | Kind::Refresh | Kind::BackOff | Kind::Unavailable | Kind::Corrupt | Kind::NotFound => {
            let message =
                format!("the submission was started but not finished: {error}; repeat it with the same request id");
            Error { reason: Reason::ResultUndetermined, message, ..error }
        }
        _ => error,
    }
}
