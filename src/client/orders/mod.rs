//! Orders: a ready-made application that manages orders. It uses only tables, views and the routing client, to show
//! that an application needs nothing else.
//!
//! Promises:
//! - An order is created once, however often it is submitted.
//! - An order changes its status only by a transition that `state` lists, and its trace records every step.
//! - An order is found by its id, whether it is live or archived, and in the list of its user, newest first.
//! - Each call can be repeated after a crash of the caller or of a node at any point. The effect is the same as if the
//!   call had succeeded once, because the next call that finds an unfinished operation finishes it.
//!
//! | table | key | row |
//! |---|---|---|
//! | `orders` | order id | the order's document, including its trace (`document`) |
//! | `orders` | `{order id}/archived` | for an hour after archiving: a fence against delayed writes (`archive`) |
//! | `order_keys` | `key/BUSINESS KEY` | the order that the business key belongs to (`create`) |
//! | `order_keys` | `request/REQUEST ID` | for a week: the submission that was made under this request id |
//! | `orders_archive` | order id | the order's document, and the version that it had |
//! | `product_base`, `product_spec`, `product_price` | chosen by the writer | documents with a `product_id` |
//!
//! The views `orders_by_user`, `user_stats` and `products` are derived from these tables (`schema`).
//!
//! How a call works: the service or the command line converts the request into a plain value, such as [`ListParams`].
//! [`Orders`] checks it and works on the tables through the routing client alone. This module has no lock and no state,
//! so any node can serve any call. Where two calls could conflict, the conditions of their writes decide between them.
//!
//! Out of scope: payment, stock and shipping themselves; authorization; releasing a business key for another order;
//! totals over archived orders.

mod amount;
mod archive;
mod convert;
mod create;
mod document;
mod former_names;
mod keys;
mod page_token;
mod read;
pub mod schema;
mod state;
#[cfg(test)]
mod tests;
mod transition;

use std::time::Duration;

pub use amount::Amount;
pub use archive::{ARCHIVE_LIMIT_DEFAULT, ARCHIVE_LIMIT_MAX, ArchiveParams, Archived};
pub use create::Created;
pub use document::{ITEMS_MAX, Item, Move, NewOrder, Order, QUANTITY_MAX, REFUNDS_MAX, Step, Submission};
#[doc(hidden)]
pub use former_names::*;
pub use keys::{ID_BYTES_MAX, NAME_BYTES_MAX, NOTE_BYTES_MAX};
pub use read::{
    Found, ListParams, Listed, ListedOrder, PAGE_SIZE_DEFAULT, PAGE_SIZE_MAX, Product, ReadParams, UserStats,
};
pub use state::{EDGES, Status, Way, allowed};
pub use transition::{Moved, TransitionParams};

use trivet_base::runtime::Clock;
use trivet_base::types::{Class, Error, Kind, Reason};

use crate::{Client, Table};

/// The orders of one cluster. Cheap to clone.
#[derive(Clone)]
pub struct Orders {
    client: Client,
    clock: Clock,
    timeout: Option<Duration>,
}

impl Orders {
    /// The orders of the cluster that this client is connected to.
    pub fn new(client: Client) -> Orders {
        Orders::with_clock(client, Clock::system())
    }

    /// Like [`Orders::new`], with the given clock.
    pub fn with_clock(client: Client, clock: Clock) -> Orders {
        Orders { client, clock, timeout: None }
    }

    /// Returns a copy of this handle with this timeout for each table operation. One call may need several
    /// operations.
    pub fn within(&self, timeout: Duration) -> Orders {
        Orders { timeout: Some(timeout), ..self.clone() }
    }

    /// Returns a copy of this handle for a caller that has this class and acts on behalf of this user, where it says so:
    /// see [`Table::class`] and [`Table::on_behalf_of`].
    pub fn called_by(&self, class: Option<Class>, user: Option<&str>) -> Orders {
        Orders { client: self.client.called_by(class, user), ..self.clone() }
    }

    /// Returns a copy of this handle for the steps of one critical call, which an overloaded cluster accepts or refuses
    /// together. What the caller has said about itself remains.
    fn critical(&self, user: &str) -> Orders {
        Orders { client: self.client.unless_said(Class::Critical, user), ..self.clone() }
    }

    fn table(&self, name: &'static str) -> Table {
        let table = self.client.table(name);
        match self.timeout {
            Some(timeout) => table.within(timeout),
            None => table,
        }
    }
}

/// Extends the error for a missing table with the command that creates it.
fn hint(error: Error) -> Error {
    match error.reason {
        Reason::UnknownTable => {
            let message = format!("{}; `trivet order setup` creates the tables and views of orders", error.message);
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
