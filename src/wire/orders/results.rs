//! What the calls of orders return.

use std::collections::BTreeSet;

use bytes::Bytes;
use trivet_base::types::{Error, Timestamp};

use super::{Order, Step};

/// What a setup has done with one table or view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Made {
    /// The table or view was created.
    Created,
    /// The table or view already existed.
    Present,
    /// The table or view is missing, and would be created without `dry_run`.
    Missing,
}

impl Made {
    /// The result as one word, for the command line.
    pub fn as_str(self) -> &'static str {
        match self {
            Made::Created => "created",
            Made::Present => "present",
            Made::Missing => "missing",
        }
    }
}

/// An order, its version, and where it was found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    /// The whole order, with its trace.
    pub order: Order,
    /// The version that the order's row in `orders` has, or had when the order was archived.
    pub version: Timestamp,
    /// Whether the order is in the archive.
    pub archived: bool,
}

impl Found {
    /// An order in the row of `orders` that has this version.
    #[doc(hidden)]
    pub fn live(order: Order, version: Timestamp) -> Found {
        Found { order: order.written_at(version), version, archived: false }
    }
}

/// The response to a submission.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Created {
    /// The order as it is now.
    pub found: Found,
    /// Whether another request had already submitted the order.
    pub duplicate: bool,
}

/// The response to a checkout. Only `Ordered` can have changed anything.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use = "the checkout may have been refused"]
pub enum CheckedOut {
    /// The order exists, and has taken its stock once.
    Ordered(Box<Created>),
    /// Too few pieces of a product are left. If several products are short, this is the first by id.
    Short {
        /// The product's key in the table `product_stock`.
        product_id: String,
        /// The number of pieces in all items with this product.
        wanted: u64,
        /// The number of pieces in stock.
        available: i64,
    },
    /// The user's balance is less than the debit.
    BalanceTooLow {
        /// The balance, in hundredths.
        available: i64,
    },
}

/// The response to a transition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Moved {
    /// The current order. If the request is a repeat, later requests may have changed the order since the step.
    pub found: Found,
    /// The step that the request made.
    pub step: Step,
    /// Whether an earlier attempt of this request had already made the step.
    pub repeated: bool,
}

/// The response to an update.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Updated {
    /// The current order. If the request is a repeat, later requests may have changed the order since.
    pub found: Found,
    /// Whether an earlier attempt of this request had already made the change.
    pub repeated: bool,
}

impl Updated {
    /// The response with this order.
    pub fn new(found: Found, repeated: bool) -> Updated {
        Updated { found, repeated }
    }
}

/// An order in a list, without its trace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedOrder {
    /// The order, without its trace and its changes.
    pub order: Order,
    /// The version of the order's row in the view. It does not work as `if_version`: use [`Order::revision`].
    pub version: Timestamp,
}

/// A page of a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listed {
    /// The orders, newest first.
    pub orders: Vec<ListedOrder>,
    /// The token for the next page; `None` at the end of the list.
    pub page_token: Option<Bytes>,
}

/// The number and the total amount of a user's orders.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UserStats {
    /// The buyer, as the request has named them.
    pub user_id: String,
    /// Number of orders that are neither cancelled nor refunded.
    pub orders: u64,
    /// The total amount of the counted orders after partial refunds, as a decimal number. Credit notes add nothing.
    pub spent: String,
    /// When the first of the counted orders was created, in milliseconds since 1970.
    pub first_ms: Option<u64>,
    /// When the last of the counted orders was created, in milliseconds since 1970.
    pub last_ms: Option<u64>,
    /// The newest version of the user's rows in the view; `None` for a user without live orders.
    pub version: Option<Timestamp>,
}

/// The parts of a product, each a JSON document.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Product {
    /// The value of `product_id` in all its parts.
    pub product_id: String,
    /// The document in `product_base`, with data such as the name; `None` if there is none.
    pub base: Option<String>,
    /// The document in `product_spec`; `None` if there is none.
    pub spec: Option<String>,
    /// The document in `product_price`; `None` if there is none.
    pub price: Option<String>,
    /// The version of the row in the view.
    pub version: Timestamp,
}

/// The totals of a user, with the credit notes. The sums cover only the orders in [`Totals::currency`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Totals {
    /// The number of orders, which includes credit notes, and what the user has spent.
    pub stats: UserStats,
    /// The sum of the credit notes, as a decimal number. `None` only from a node of an older release.
    pub credited: Option<String>,
    /// The currency of the newest counted order, if it names one.
    pub currency: Option<String>,
    /// The totals in each currency, sorted by it. Empty if no order names a currency.
    pub currencies: Vec<CurrencyTotals>,
    /// The sum of all refunds, also of the refunded orders. `None` only from a node of an older release.
    pub total_refunded: Option<String>,
}

/// The totals of a user's orders in one currency. The sums are decimal numbers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct CurrencyTotals {
    /// The currency; `None` for the orders that name none.
    pub currency: Option<String>,
    /// Number of orders that are neither cancelled nor refunded.
    pub orders: u64,
    /// The sum of their amounts, after partial refunds.
    pub spent: String,
    /// The sum of the credit notes among them.
    pub credited: String,
    /// `spent` minus `credited`. It can be negative.
    pub net: String,
    /// The sum of all refunds, also of the refunded orders.
    pub total_refunded: String,
    /// `spent` plus `total_refunded`: the amounts before all refunds.
    pub ordered: String,
}

impl Totals {
    /// Totals with this sum of credit notes.
    pub fn new(stats: UserStats, credited: Option<String>) -> Totals {
        Totals { stats, credited, currency: None, currencies: Vec::new(), total_refunded: None }
    }

    /// What the user has spent, plus all refunds.
    pub fn ordered(&self) -> Option<String> {
        let refunded = hundredths_of_sum(self.total_refunded.as_ref()?)?;
        hundredths_of_sum(&self.stats.spent)?.checked_add(refunded).map(sum_of_hundredths)
    }

    /// What the user has spent, minus the credit notes. It can be negative.
    pub fn net(&self) -> Option<String> {
        let net = hundredths_of_sum(&self.stats.spent)?.checked_sub(hundredths_of_sum(self.credited.as_ref()?)?);
        net.map(sum_of_hundredths)
    }
}

/// Reads a sum of amounts, which has at most two decimal places and can be greater than any amount.
pub fn hundredths_of_sum(sum: &str) -> Option<i128> {
    let (whole, places) = sum.split_once('.').unwrap_or((sum, ""));
    (places.len() <= 2).then(|| format!("{whole}{places:0<2}").parse().ok())?
}

/// Writes a sum of amounts with two decimal places.
pub fn sum_of_hundredths(hundredths: i128) -> String {
    let sign = if hundredths < 0 { "-" } else { "" };
    let size = hundredths.unsigned_abs();
    format!("{sign}{}.{:02}", size / 100, size % 100)
}

/// The result of one call.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Archived {
    /// Number of order rows examined.
    pub examined: u64,
    /// The orders that were archived, or that would be with `dry_run`.
    pub order_ids: Vec<String>,
    /// Number of archived orders that another run had already copied.
    pub resumed: u32,
    /// Orders skipped because they changed during the call.
    pub changed: u32,
    /// Rows skipped because they are not valid order documents, or because another archived order has their id.
    pub unreadable: u32,
    /// The token for the next call; `None` when all orders have been examined.
    pub page_token: Option<Bytes>,
}

/// A page of whole orders. It can be short or even empty without being the last one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct OrderPage {
    /// The orders, with their traces.
    pub orders: Vec<Found>,
    /// The token for the next page; `None` at the end.
    pub page_token: Option<Bytes>,
    /// The token for the page before; `None` at the start, and in an export.
    pub previous_token: Option<Bytes>,
}

/// The result of one call of a count.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Counted {
    /// The number of all selected orders.
    Complete(u64),
    /// The token for the next call.
    Unfinished(Bytes),
}

/// What an erasure has done, or would do.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Erased {
    /// The orders of the user, live or archived, and those that have moved from the user to another one.
    pub order_ids: Vec<String>,
    /// In a dry run: how many of them are not [closed](Order::is_closed). An erasure fails until they are.
    pub open: u32,
    /// The random id that they have in place of the user's. `None` in a dry run.
    pub new_user_id: Option<String>,
    /// The token for the next call; `None` when the erasure is complete.
    pub page_token: Option<Bytes>,
    /// The paths of the own fields that they lose, such as `address` or `items.engraving`.
    pub removed_fields: BTreeSet<String>,
}

impl Erased {
    /// Adds the result of the next call.
    #[doc(hidden)]
    pub fn add(&mut self, part: Erased) {
        self.order_ids.extend(part.order_ids);
        self.open += part.open;
        self.removed_fields.extend(part.removed_fields);
        self.new_user_id = part.new_user_id;
        self.page_token = part.page_token;
    }
}

/// What an import has done with one document.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Imported {
    /// The order was written.
    Written,
    /// A live or archived order has this id and this business key. It was left unchanged.
    Present,
    /// The document is not a valid order, or its id or business key belongs to another order. The text says which.
    Rejected(String),
}

/// The result for one imported document.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ImportOutcome {
    /// The effect of the import.
    pub imported: Imported,
    /// For an order that was present: the fields of the document that have another value there.
    pub differences: Vec<String>,
}

impl ImportOutcome {
    /// The result without differences.
    pub fn of(imported: Imported) -> ImportOutcome {
        ImportOutcome { imported, differences: Vec::new() }
    }
}

/// What a timeout has done with an order whose time to pay has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Expired {
    /// The order was unpaid. It is now cancelled, and its stock and debit are returned.
    Cancelled,
    /// The order was cancelled, but still had its stock and debit. They are now returned.
    Returned,
    /// The order was paid, has already returned its stock, or no longer expires; or its timeout waits for an operator.
    Unchanged,
    /// The attempt has failed. The queue repeats it later.
    Failed(Error),
}

/// What a replay has done with one order, or would do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Replayed {
    /// The order was missing, and exists now.
    Created,
    /// The order has got the steps and changes that it lacked.
    Updated,
    /// The order lacks nothing.
    Present,
    /// The order stays as it is, for this reason.
    Refused(String),
}
