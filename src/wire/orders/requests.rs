//! What the calls of orders take.

use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use trivet_base::types::{ReadLevel, Timestamp};

use super::{Amount, Item, OwnFields, ReturnedItem, Status};

/// Default of [`Checkout::pay_within`].
pub const PAY_WITHIN_DEFAULT: Duration = Duration::from_secs(30 * 60);
/// Default number of orders in a page.
pub const PAGE_SIZE_DEFAULT: u32 = 50;
/// Maximum number of orders in a page.
pub const PAGE_SIZE_MAX: u32 = 500;
/// Default for the number of orders archived in one call.
pub const ARCHIVE_LIMIT_DEFAULT: u32 = 500;
/// Maximum number of orders archived in one call.
pub const ARCHIVE_LIMIT_MAX: u32 = 1_000;

/// Chooses the tables and views that a setup creates.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct SetUp {
    /// Number of shards that each table starts with; 0 means the default for new tables.
    pub shards: u32,
    /// Return what would be created, and create nothing.
    pub dry_run: bool,
    /// Also create the tables and the queue of checkouts.
    pub checkout: bool,
    /// Create the views of the archive. From feature level 6 on, every setup does.
    pub archived_stats: bool,
    /// Also create the index, with which pages and counts of all orders need no scan. Each new order then writes three
    /// more rows, and each change moves one or two.
    pub index: bool,
    /// Also create the tables and the view of products.
    pub products: bool,
    /// If given, it replaces the list of the own fields that an erasure keeps, such as `vat`, `address.country` or
    /// `items.vat_rate`. Until it was given once, an erasure that would remove a field fails.
    pub keep: Option<Vec<String>>,
}

/// The content of a submission, without the request id.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Submission {
    /// The submitter's own unique name for the order, such as the number of a cart.
    pub business_key: String,
    /// The buyer, in 1 to 256 bytes.
    pub user_id: String,
    /// The total amount. It need not be the sum of the prices of the items.
    pub amount: Amount,
    /// The ordered products, at most 1,000. Only a checkout needs at least one.
    pub items: Vec<Item>,
    /// When the order was placed, in milliseconds since 1970; `None` means now.
    pub created_ms: Option<u64>,
}

/// A submission and its request id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewOrder {
    /// Identifies the request when it is repeated.
    pub request_id: String,
    /// The content of the order.
    pub submission: Submission,
}

/// A request for a checkout.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checkout {
    /// The order and the request id. The order needs at least one item.
    pub order: NewOrder,
    /// The own fields of the order and of its items. They also mark the items [without stock](OwnFields::without_stock).
    pub fields: OwnFields,
    /// The amount to take from the user's balance. With 0, the user needs no balance.
    pub debit: Amount,
    /// After this time, a timeout cancels the order unless it is paid.
    pub pay_within: Duration,
    /// The jobs to put, at most one for each queue.
    pub jobs: Vec<CheckoutJob>,
}

/// A job that a checkout puts. Its key is the order id.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct CheckoutJob {
    /// The name of the queue. A missing queue is created.
    pub queue: String,
    /// The bytes that the worker of the job receives.
    pub body: Bytes,
    /// The job is due after this time.
    pub delay: Duration,
}

impl Checkout {
    /// A checkout without own fields, debit or jobs.
    pub fn of(order: NewOrder) -> Checkout {
        let fields = OwnFields::default();
        let debit = Amount::default();
        Checkout { order, fields, debit, pay_within: PAY_WITHIN_DEFAULT, jobs: Vec::new() }
    }
}

/// A request for one change of status. The trace records it as a [`Step`](super::Step).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Move {
    /// The status after the step. The current status must allow it.
    pub to: Status,
    /// The person or program that makes the step.
    pub who: String,
    /// The reason, as free text.
    pub note: String,
    /// Identifies the request when it is repeated.
    pub request_id: String,
}

/// A request to change the status of an order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransitionParams {
    /// The order to change. It must not be archived.
    pub order_id: String,
    /// The new status, with the request id and the texts for the trace.
    pub step: Move,
    /// If given, the step is only made if the order has this version.
    pub if_version: Option<Timestamp>,
}

/// A request to move an order, refund a part of it, set own fields, change its user or put jobs. All requested changes apply atomically.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Update {
    /// The order to change. It must not be archived.
    pub order_id: String,
    /// Identifies the request when it is repeated. It must be unique within the order.
    pub request_id: String,
    /// The person or program that makes the change.
    pub who: String,
    /// The reason, as free text.
    pub note: String,
    /// If given, the change is only made if the order has this version.
    pub if_version: Option<Timestamp>,
    /// The status or named step to move to.
    pub to: Option<String>,
    /// The part of the amount to refund.
    pub refund: Option<Amount>,
    /// The own fields to set. A null removes its field.
    pub fields: OwnFields,
    /// If given, the change is only made if the order has this [revision](super::Order::revision).
    pub if_revision: Option<u32>,
    /// The user to move the order to.
    pub user_id: Option<String>,
    /// The jobs to put, at most eight.
    pub jobs: Vec<UpdateJob>,
    /// The pieces to take off the order.
    pub returns: Vec<ReturnedItem>,
    /// Whether to reject the refund in progress.
    pub rejects_refund: bool,
}

/// A job that an update puts. If its queue still knows its key, the update fails with `PRECONDITION_FAILED`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct UpdateJob {
    /// The name of the queue. A missing queue is created.
    pub queue: String,
    /// Tells apart the jobs of one order in one queue. The job's key is `ORDER_ID/NAME`, or without a name the order id.
    pub name: Option<String>,
    /// The bytes that the worker of the job receives.
    pub body: Bytes,
    /// The job is due after this time.
    pub delay: Duration,
}

impl UpdateJob {
    /// A job that is due at once, and whose key is the order id.
    pub fn new(queue: &str, body: impl Into<Bytes>) -> UpdateJob {
        UpdateJob { queue: queue.to_owned(), name: None, body: body.into(), delay: Duration::ZERO }
    }

    /// Gives the job the key `ORDER_ID/NAME`.
    pub fn named(self, name: &str) -> UpdateJob {
        UpdateJob { name: Some(name.to_owned()), ..self }
    }

    /// Makes the job due after this time.
    pub fn after(self, delay: Duration) -> UpdateJob {
        UpdateJob { delay, ..self }
    }

    /// The job as [`Change::jobs`](super::Change::jobs) records it.
    #[doc(hidden)]
    pub fn label(&self) -> String {
        self.name.as_ref().map_or_else(|| self.queue.clone(), |name| format!("{}/{name}", self.queue))
    }
}

impl From<&TransitionParams> for Update {
    fn from(params: &TransitionParams) -> Update {
        let Move { to, who, note, request_id } = &params.step;
        let update = Update::new(&params.order_id, request_id, who).moving_to(to.as_str());
        Update { note: note.clone(), if_version: params.if_version, ..update }
    }
}

impl Update {
    /// A request that changes nothing yet.
    pub fn new(order_id: &str, request_id: &str, who: &str) -> Update {
        Update {
            order_id: order_id.to_owned(),
            request_id: request_id.to_owned(),
            who: who.to_owned(),
            note: String::new(),
            if_version: None,
            to: None,
            refund: None,
            fields: OwnFields::default(),
            if_revision: None,
            user_id: None,
            jobs: Vec::new(),
            returns: Vec::new(),
            rejects_refund: false,
        }
    }

    /// Moves the order to this status or named step.
    pub fn moving_to(self, place: &str) -> Update {
        Update { to: Some(place.to_owned()), ..self }
    }

    /// Adds a refund, which lowers the order's amount. The order must be paid. If nothing is left, it becomes refunded.
    pub fn refunding(self, part: Amount) -> Update {
        Update { refund: Some(part), ..self }
    }

    /// Takes these pieces off the order. Those that its checkout has taken return to the stock.
    pub fn returning(mut self, product_id: &str, quantity: u32) -> Update {
        self.returns.push(ReturnedItem { product_id: product_id.to_owned(), quantity });
        self
    }

    /// Rejects the refund in progress, so that the order gets its former status again. An order that was imported as
    /// refunding, without a trace, needs that status in [`Update::moving_to`].
    pub fn rejecting_refund(self) -> Update {
        Update { rejects_refund: true, ..self }
    }

    /// Sets these own fields.
    pub fn setting(self, fields: OwnFields) -> Update {
        Update { fields, ..self }
    }

    /// Moves the order to this user, such as the account that a guest has opened.
    pub fn for_user(self, user_id: &str) -> Update {
        Update { user_id: Some(user_id.to_owned()), ..self }
    }

    /// Also puts this job.
    pub fn putting(mut self, job: UpdateJob) -> Update {
        self.jobs.push(job);
        self
    }

    /// Makes the change only if the order has this [revision](super::Order::revision).
    pub fn if_revision(self, revision: u32) -> Update {
        Update { if_revision: Some(revision), ..self }
    }
}

/// A request for one order, for one product, or for the totals of one user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadParams {
    /// The id of the order, product or user.
    pub id: String,
    /// How fresh the data must be.
    pub level: ReadLevel,
}

/// A request for a page of a user's orders.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct ListParams {
    /// The buyer whose orders are listed. An unknown one has an empty list.
    pub user_id: String,
    /// Return only orders in one of these statuses; if empty, all orders.
    pub statuses: Vec<Status>,
    /// Return only orders that were created at or after this time, in milliseconds since 1970.
    pub since_ms: Option<u64>,
    /// Return only orders that were created before this time, in milliseconds since 1970.
    pub until_ms: Option<u64>,
    /// Maximum number of orders in the page; 0 means [`PAGE_SIZE_DEFAULT`].
    pub page_size: u32,
    /// The token of the page before; `None` for the first page.
    pub page_token: Option<Bytes>,
    /// How fresh the view must be.
    pub level: ReadLevel,
}

/// A request to archive orders.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct ArchiveParams {
    /// Archive closed orders that have not changed for this long.
    pub older_than: Duration,
    /// Return the orders that would be archived, and change nothing.
    pub dry_run: bool,
    /// Maximum number of orders to archive; 0 means [`ARCHIVE_LIMIT_DEFAULT`].
    pub limit: u32,
    /// The token that the last call returned; `None` for the first call.
    pub page_token: Option<Bytes>,
}

/// A request to erase a user.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct EraseParams {
    /// The user to erase.
    pub user_id: String,
    /// Return the orders that would be erased, and change nothing.
    pub dry_run: bool,
    /// The token of the call before; `None` for the first call.
    pub page_token: Option<Bytes>,
    /// In place of a user: repeat all earlier erasures of this cluster.
    pub again: bool,
}

impl EraseParams {
    /// The request to repeat all earlier erasures of this cluster, as a restore does.
    pub fn again() -> EraseParams {
        EraseParams { again: true, ..EraseParams::of("") }
    }

    /// The request for the first call.
    pub fn of(user_id: &str) -> EraseParams {
        EraseParams { user_id: user_id.to_owned(), dry_run: false, page_token: None, again: false }
    }

    /// The same request as a dry run.
    pub fn dry_run(self) -> EraseParams {
        EraseParams { dry_run: true, ..self }
    }
}

/// A request for the totals of a user.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TotalsParams {
    /// The buyer.
    pub user_id: String,
    /// How fresh the totals must be.
    pub level: ReadLevel,
    /// Whether archived orders count. `None` leaves it to the cluster, which counts them from feature level 6 on.
    pub with_archived: Option<bool>,
}

impl TotalsParams {
    /// The request for all orders of this user.
    pub fn of(user_id: &str, level: ReadLevel) -> TotalsParams {
        TotalsParams { user_id: user_id.to_owned(), level, with_archived: None }
    }
}
