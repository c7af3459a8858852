//! Decides what a change of an order does with the stock of its checkout.
//!
//! The order has the pieces and the buyer, and its reservation has the debit. A cancellation returns both. A named step can
//! end the timeout, or return the pieces after the payment. The write that records a return also changes the stock, and
//! requires that the order is unchanged. So it takes effect once.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use trivet_base::types::{Action, Operation, Result, Transaction};
use trivet_wire::orders::own_fields::STOCK_FIELD;
use trivet_wire::orders::tables::{ORDERS, PRODUCT_STOCK, USER_BALANCES};
use trivet_wire::orders::{Amount, Item, Order, OwnFields, Status, StepRule};

use crate::Shop;
use crate::rows::reservation::Reservation;
use crate::upgrade::previous;

/// What a checkout takes.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct TakenStock {
    /// The number of pieces, by product id.
    pub(crate) products: BTreeMap<String, u64>,
    pub(crate) buyer: String,
    debit: Amount,
}

impl TakenStock {
    pub fn new(items: &[Item], fields: &OwnFields, buyer: &str, debit: Amount) -> TakenStock {
        let mut products = BTreeMap::new();
        for (_, item) in items.iter().enumerate().filter(|(index, _)| fields.has_stock(*index)) {
            *products.entry(item.product_id.clone()).or_default() += u64::from(item.quantity);
        }
        TakenStock { products, buyer: buyer.to_owned(), debit }
    }

    /// What the checkout of an order has taken. `None` if no checkout has made the order.
    pub fn of(order: &Order, reservation: &Reservation) -> Option<TakenStock> {
        Some(TakenStock::new(&order.items, &order.fields, &buyer_of(order), reservation.debit?))
    }

    /// The operations that take the pieces of each product, and then the debit.
    pub(crate) fn taking(&self) -> impl Iterator<Item = (String, Operation)> {
        self.additions(-1, Some(0))
    }

    /// The operations that undo those of [`TakenStock::taking`].
    pub(crate) fn giving_back(&self) -> impl Iterator<Item = (String, Operation)> {
        self.additions(1, None)
    }

    pub(crate) fn only_pieces(self) -> TakenStock {
        TakenStock { debit: Amount::default(), ..self }
    }

    pub(crate) fn only_debit(self) -> TakenStock {
        TakenStock { products: BTreeMap::new(), ..self }
    }

    fn additions(&self, sign: i64, min: Option<i64>) -> impl Iterator<Item = (String, Operation)> {
        let pieces = self.products.iter().map(|(id, &count)| (PRODUCT_STOCK, id, count));
        let money = (USER_BALANCES, &self.buyer, self.debit.hundredths());
        pieces.chain([money]).filter(|(_, _, count)| *count > 0).map(move |(table, id, count)| {
            let delta = sign * i64::try_from(count).unwrap_or(i64::MAX);
            let action = Action::Add { delta, min, max: None, ttl_ms: None };
            (table.to_owned(), Operation { key: id.clone().into(), action })
        })
    }
}

/// The user who has placed an order, and whose balance has paid its debit.
pub fn buyer_of(order: &Order) -> String {
    order.changes().into_iter().find_map(|change| change.former_user_id).unwrap_or_else(|| order.user_id.clone())
}

/// What a step has done with the stock of an order. The state only advances.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum StockState {
    /// The unpaid order no longer expires.
    Kept,
    /// The pieces are back in stock.
    Returned,
}

/// What the write of an order must do besides.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StockEffect {
    Nothing,
    /// The order keeps its stock for good.
    Keep,
    /// Returns the pieces and the debit.
    Cancel,
    /// Returns the pieces.
    Return,
}

impl StockEffect {
    /// The effect of the changes that lead from one state of an order to another.
    pub(crate) fn between(before: &Order, after: &Order) -> StockEffect {
        if state_of(after) == Some(StockState::Returned) && !has_returned(before) {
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

pub(crate) fn state_of(order: &Order) -> Option<StockState> {
    order.service_field(STOCK_FIELD).unwrap_or_default()
}

/// Whether the pieces are back, or the timeout will bring them back.
pub(crate) fn has_returned(order: &Order) -> bool {
    order.status == Status::Cancelled || state_of(order) == Some(StockState::Returned)
}

/// Records what becomes of the stock of an order that has just moved to a place with this rule.
pub(crate) fn settle(order: &mut Order, rule: Option<&StepRule>) -> Result<()> {
    if rule.is_some_and(|rule| rule.returns_stock) && !has_returned(order) {
        return advance(order, Some(StockState::Returned));
    }
    advance(order, rule.filter(|rule| rule.ends_timeout).map(|_| StockState::Kept))
}

/// Sets the state of the stock, unless the order has a later one.
pub(crate) fn advance(order: &mut Order, state: Option<StockState>) -> Result<()> {
    if state > state_of(order) { order.fields.set(STOCK_FIELD, &state) } else { Ok(()) }
}

impl Shop {
    /// Extends the transaction that writes `order` by an effect on its stock.
    pub(crate) async fn with_stock_effect(
        &self,
        transaction: Transaction,
        order: &Order,
        effect: StockEffect,
    ) -> Result<Transaction> {
        if effect == StockEffect::Nothing {
            return Ok(transaction);
        }

        // A node that has not heard of an upgrade yet can still write this row, so it is deleted in every format.
        let mut transaction = transaction.then(ORDERS, previous::taken_key(&order.order_id), Action::Delete);
        if effect == StockEffect::Keep {
            return Ok(transaction);
        }

        let reserved = Box::pin(self.reservation_of(order)).await?;
        if let Some(taken) = reserved.and_then(|(reservation, _)| TakenStock::of(order, &reservation)) {
            let returned = if effect == StockEffect::Cancel { taken } else { taken.only_pieces() };
            // As the first key, a stock is not locked.
            transaction.operations.splice(..0, returned.giving_back());
        }
        Ok(transaction)
    }
}
