//! The money and the returned pieces of an order. All of it follows from the document, so stored orders need no rewrite.
//!
//! A refund by amount is a [`Change`](super::Change). A refund by status is the last step of the trace, and pays what is left.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::own_fields::{LATE_PAYMENT_FIELD, RETURNED_FIELD};
use super::{Amount, Order, Status};

/// What an order has cost, and what has become of the money. `received` is always `total_refunded` plus `kept`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Money {
    /// The amount over which the order was placed. It never changes.
    pub ordered: Amount,
    /// The money that has arrived: 0 until the payment.
    pub received: Amount,
    /// The sum of all refunds, by status or by amount.
    pub total_refunded: Amount,
    /// The money that the shop has of this order.
    pub kept: Amount,
}

/// Pieces that leave an order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ReturnedItem {
    /// The product of one of the order's items.
    pub product_id: String,
    /// The number of pieces.
    pub quantity: u32,
}

/// One refund, whole or partial, by status or by amount.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Refund {
    /// The time in milliseconds since 1970.
    pub at_ms: u64,
    /// The person or program that made the refund. Empty if an imported order does not say.
    pub who: String,
    /// The reason, as free text.
    pub note: String,
    /// The id of the request that made the refund. Empty if an imported order does not say.
    pub request_id: String,
    /// The refunded amount. It is 0 if only pieces came back.
    pub amount: Amount,
    /// The pieces that the refund has named.
    pub returns: Vec<ReturnedItem>,
}

impl Order {
    /// What was ordered, received, refunded and kept.
    pub fn money(&self) -> Money {
        let by_amount = self.refunded();
        let ordered = self.amount.saturating_add(by_amount);
        let is_unpaid = matches!(self.status, Status::AwaitingPayment | Status::Cancelled);

        // An imported order can be cancelled after a refund.
        let paid = self.late_payment().unwrap_or(if is_unpaid { Amount::default() } else { ordered });
        let received = paid.max(by_amount);
        let total_refunded = if self.status == Status::Refunded { received } else { by_amount };
        Money { ordered, received, total_refunded, kept: received.saturating_sub(total_refunded) }
    }

    /// The amount of a payment that has arrived after the cancellation, if any.
    pub fn late_payment(&self) -> Option<Amount> {
        self.service_field(LATE_PAYMENT_FIELD).unwrap_or_default()
    }

    /// Whether neither side owes the other anything: the status is [closed](Status::is_closed), and no late payment waits
    /// for its refund.
    pub fn is_closed(&self) -> bool {
        self.status.is_closed() && (self.status != Status::Cancelled || self.money().kept == Amount::default())
    }

    /// All refunds, oldest first. Their amounts add up to [`Money::total_refunded`]. Empty in the list of a user.
    pub fn refunds(&self) -> Vec<Refund> {
        if self.fields.unstored.is_listed {
            return Vec::new();
        }

        let changes = self.changes().into_iter().filter(|change| change.refund.is_some() || !change.returns.is_empty());
        let mut refunds = Vec::from_iter(changes.map(|change| Refund {
            at_ms: change.at_ms,
            who: change.who,
            note: change.note,
            request_id: change.request_id,
            amount: change.refund.unwrap_or_default(),
            returns: change.returns,
        }));

        let imported = refunds.iter().fold(self.refunded(), |rest, refund| rest.saturating_sub(refund.amount));
        if imported != Amount::default() {
            let at_ms = refunds.first().map_or(self.updated_ms, |first| first.at_ms.min(self.updated_ms));
            refunds.insert(0, Refund { at_ms, amount: imported, ..Refund::default() });
        }

        let amount = self.money().total_refunded.saturating_sub(self.refunded());
        if amount != Amount::default() {
            let texts = self.trace.last().map(|step| (step.who.clone(), step.note.clone(), step.request_id.clone()));
            let (who, note, request_id) = texts.unwrap_or_default();
            refunds.push(Refund { at_ms: self.updated_ms, who, note, request_id, amount, returns: Vec::new() });
        }

        // Pieces can still come back after the last money has.
        refunds.sort_by_key(|refund| refund.at_ms);
        refunds
    }

    /// For each item: how many of its pieces refunds have named. A warehouse ships only the others.
    pub fn returned(&self) -> Vec<u32> {
        let mut left = self.returned_by_product();
        let of_item = |item: &super::Item| {
            let Some(left) = left.get_mut(&item.product_id) else { return 0 };
            let pieces = item.quantity.min(u32::try_from(*left).unwrap_or(u32::MAX));
            *left -= u64::from(pieces);
            pieces
        };
        self.items.iter().map(of_item).collect()
    }

    /// The number of pieces that refunds have named, by product id.
    #[doc(hidden)]
    pub fn returned_by_product(&self) -> BTreeMap<String, u64> {
        self.service_field(RETURNED_FIELD).unwrap_or_default()
    }
}
