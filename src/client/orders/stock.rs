//! Decides what a change of an order does with the stock of its checkout.
//!
//! While an order is unpaid, the row `taken` decides (see `returns`). A named step can end the timeout, or return the
//! pieces after the payment. The order records that itself. The write that records a return also changes the stock, and
//! requires that the order is unchanged. So it takes effect once. The reservation of the business key then says what the
//! checkout has taken.

use serde::{Deserialize, Serialize};
use trivet_base::types::{Action, ReadLevel, Result, Transaction};

use super::create::Reservation;
use super::document::{self, Order};
use super::own_fields::STOCK_FIELD;
use super::returns::{self, TakenStock};
use super::schema::{ORDER_KEYS, ORDERS};
use super::steps::StepRule;
use super::{Orders, Status, keys};

/// What a step has done with the stock of an order. The state only advances.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum StockState {
    /// The unpaid order no longer expires.
    Kept,
    /// The pieces are back in stock.
    Returned,
}

/// What the write of an order must do besides.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StockEffect {
    Nothing,
    /// Deletes the row `taken`.
    Keep,
    /// Returns what the row `taken` lists.
    Cancel,
    /// Returns the pieces that the reservation lists.
    Return,
}

impl StockEffect {
    /// The effect of the changes that lead from one state of an order to another.
    pub(super) fn between(before: &Order, after: &Order) -> StockEffect {
        if after.stock() == Some(StockState::Returned) && !before.has_returned_stock() {
            return StockEffect::Return;
        }
        if before.status != Status::AwaitingPayment {
            return StockEffect::Nothing;
        }

        match after.status {
            Status::AwaitingPayment => StockEffect::Nothing,
            Status::Cancelled => StockEffect::Cancel,
            _ => StockEffect::Keep,
        }
    }
}

impl Order {
    pub(super) fn stock(&self) -> Option<StockState> {
        self.service_field(STOCK_FIELD).unwrap_or_default()
    }

    /// Whether the pieces are back, or the timeout will bring them back.
    pub(super) fn has_returned_stock(&self) -> bool {
        self.status == Status::Cancelled || self.stock() == Some(StockState::Returned)
    }

    /// Records what becomes of the stock of an order that has just moved to a place with this rule.
    pub(super) fn settle_stock(&mut self, rule: Option<&StepRule>) -> Result<()> {
        if rule.is_some_and(|rule| rule.returns_stock) && !self.has_returned_stock() {
            return self.advance_stock(Some(StockState::Returned));
        }
        self.advance_stock(rule.filter(|rule| rule.ends_timeout).map(|_| StockState::Kept))
    }

    /// Sets the state of the stock, unless the order has a later one.
    pub(super) fn advance_stock(&mut self, state: Option<StockState>) -> Result<()> {
        if state > self.stock() { self.fields.set(STOCK_FIELD, &state) } else { Ok(()) }
    }
}

impl Orders {
    /// Extends the transaction that writes `order` by an effect on its stock.
    pub(super) async fn with_stock_effect(
        &self,
        transaction: Transaction,
        order: &Order,
        effect: StockEffect,
    ) -> Result<Transaction> {
        let id = &order.order_id;
        match effect {
            StockEffect::Nothing => Ok(transaction),
            StockEffect::Keep => Ok(transaction.then(ORDERS, keys::taken(id), Action::Delete)),
            StockEffect::Cancel => match self.taken(id).await? {
                Some(taken) => returns::returning(transaction, id, &taken),
                None => Ok(transaction),
            },
            StockEffect::Return => {
                let mut transaction = transaction.then(ORDERS, keys::taken(id), Action::Delete);
                if let Some(taken) = self.checked_out(order).await? {
                    transaction.operations.splice(..0, taken.only_pieces().giving_back());
                }
                Ok(transaction)
            }
        }
    }

    /// What the checkout of an order has taken. `None` if no checkout has made the order.
    async fn checked_out(&self, order: &Order) -> Result<Option<TakenStock>> {
        let key = keys::reservation(&order.business_key);
        let Some(row) = self.table(ORDER_KEYS).get_with(key, ReadLevel::Linearizable).await?.body else {
            return Ok(None);
        };

        let reservation: Reservation = document::decode(ORDER_KEYS, &row.value)?;
        Ok(reservation.taken_stock().filter(|_| reservation.order_id == order.order_id))
    }
}
