//! Decides what a change of an order does with the stock and the debit of its checkout.
//!
//! What an order *holds* follows from its document and its reservation. The write that changes the order also adds the
//! difference to the counters, and requires that the order is unchanged. So each piece returns once, whatever the way.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use trivet_base::types::{Action, Operation, Result, Transaction};
use trivet_wire::orders::own_fields::{RETURNED_FIELD, STOCK_FIELD};
use trivet_wire::orders::tables::{ORDERS, PRODUCT_STOCK, USER_BALANCES};
use trivet_wire::orders::{Amount, Item, Order, OwnFields, Status, StepRule};

use crate::Shop;
use crate::rows::keys;
use crate::rows::reservation::Reservation;
use crate::upgrade::previous;

/// What a checkout takes, or what its order still holds.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct TakenStock {
    /// The number of pieces, by product id.
    pub(crate) products: BTreeMap<String, u64>,
    /// The key of the balance that pays the debit.
    #[serde(rename = "buyer")]
    pub(crate) balance: String,
    pub(crate) debit: Amount,
}

impl TakenStock {
    pub fn new(items: &[Item], fields: &OwnFields, balance: String, debit: Amount) -> TakenStock {
        let mut products = BTreeMap::new();
        for (_, item) in items.iter().enumerate().filter(|(index, _)| fields.has_stock(*index)) {
            *products.entry(item.product_id.clone()).or_default() += u64::from(item.quantity);
        }
        TakenStock { products, balance, debit }
    }

    /// What an order holds of its checkout. `None` if no checkout has made the order.
    pub fn held_by(order: &Order, reservation: &Reservation) -> Option<TakenStock> {
        let debit = reservation.debit?;
        let debit = if was_cancelled(order) { Amount::default() } else { debit };
        let balance = keys::balance(&buyer_of(order), reservation.balance_currency.as_deref());
        let mut held = TakenStock::new(&order.items, &order.fields, balance, debit);

        let returned = order.returned_by_product();
        let has_none = has_returned(order);
        for (product_id, pieces) in &mut held.products {
            *pieces = if has_none { 0 } else { pieces.saturating_sub(returned.get(product_id).copied().unwrap_or(0)) };
        }
        Some(held)
    }

    /// The operations that take the pieces of each product, and then the debit.
    pub(crate) fn taking(&self) -> impl Iterator<Item = (String, Operation)> {
        self.counts().filter_map(|(table, key, count)| adding(table, key, -count))
    }

    /// The operations that undo those of [`TakenStock::taking`].
    pub(crate) fn giving_back(&self) -> impl Iterator<Item = (String, Operation)> {
        self.counts().filter_map(|(table, key, count)| adding(table, key, count))
    }

    /// The operations after which the same order holds `next`.
    fn becoming<'a>(&'a self, next: &'a TakenStock) -> impl Iterator<Item = (String, Operation)> {
        assert!(self.products.keys().eq(next.products.keys()), "no change of an order touches its items");
        let pairs = self.counts().zip(next.counts());
        pairs.filter_map(|((table, key, before), (_, _, after))| adding(table, key, before - after))
    }

    fn counts(&self) -> impl Iterator<Item = (&'static str, &str, i64)> {
        let pieces = self.products.iter().map(|(id, &count)| (PRODUCT_STOCK, id.as_str(), count));
        let money = (USER_BALANCES, self.balance.as_str(), self.debit.hundredths());
        pieces.chain([money]).map(|(table, key, count)| (table, key, i64::try_from(count).unwrap_or(i64::MAX)))
    }
}

/// The operation that changes a counter, if `delta` is not 0. It takes no counter below 0.
fn adding(table: &str, key: &str, delta: i64) -> Option<(String, Operation)> {
    let action = Action::Add { delta, min: (delta < 0).then_some(0), max: None, ttl_ms: None };
    (delta != 0).then(|| (table.to_owned(), Operation { key: key.to_owned().into(), action }))
}

/// The first user of an order. The debit came from the balance of this user.
pub fn buyer_of(order: &Order) -> String {
    order.changes().into_iter().find_map(|change| change.former_user_id).unwrap_or_else(|| order.user_id.clone())
}

/// What a step has done with the stock of an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum StockState {
    /// The unpaid order no longer expires.
    Kept,
    /// The pieces are back in stock.
    Returned,
}

pub(crate) fn state_of(order: &Order) -> Option<StockState> {
    order.service_field(STOCK_FIELD).unwrap_or_default()
}

/// Whether a cancellation has returned the pieces and the debit. The refund of a late payment changes only the status.
fn was_cancelled(order: &Order) -> bool {
    order.status == Status::Cancelled || order.late_payment().is_some()
}

/// Whether all pieces are back.
pub(crate) fn has_returned(order: &Order) -> bool {
    was_cancelled(order) || state_of(order) == Some(StockState::Returned)
}

/// A cheap test that is true only if two states of an order hold the same.
fn hold_the_same(one: &Order, other: &Order) -> bool {
    let facts = |order| (was_cancelled(order), has_returned(order));
    facts(one) == facts(other) && one.fields.get(RETURNED_FIELD) == other.fields.get(RETURNED_FIELD)
}

/// Records what becomes of the stock of an order that has just moved to a place with this rule.
pub(crate) fn settle(order: &mut Order, rule: Option<&StepRule>) -> Result<()> {
    if rule.is_some_and(|rule| rule.returns_stock) && !has_returned(order) {
        return set_state(order, Some(StockState::Returned));
    }
    let kept = rule.filter(|rule| rule.ends_timeout).map(|_| StockState::Kept);
    set_state(order, kept.max(state_of(order)))
}

pub(crate) fn set_state(order: &mut Order, state: Option<StockState>) -> Result<()> {
    if state == state_of(order) {
        return Ok(());
    }
    order.fields.remove(STOCK_FIELD);
    state.map_or(Ok(()), |state| order.fields.set(STOCK_FIELD, &state))
}

impl Shop {
    /// Extends the transaction that changes an order by its effect on the counters. These operations come first.
    pub(crate) async fn with_stock_effect(
        &self,
        mut transaction: Transaction,
        before: &Order,
        after: &Order,
    ) -> Result<Transaction> {
        // A timeout that found this row of a cancelled order would return the stock again. The row of a paid order can wait for
        // the upgrade or the timeout, so that a payment writes only one row.
        let ends_wait = before.status == Status::AwaitingPayment && after.status != Status::AwaitingPayment;
        if ends_wait && (after.status == Status::Cancelled || !self.tables().is_marked) {
            transaction = transaction.then(ORDERS, previous::taken_key(&after.order_id), Action::Delete);
        }
        if hold_the_same(before, after) {
            return Ok(transaction);
        }

        let Some((reservation, _)) = Box::pin(self.reservation_of(after)).await? else { return Ok(transaction) };
        let held = |order| TakenStock::held_by(order, &reservation);
        if let Some((before, after)) = held(before).zip(held(after)) {
            // As the first key, a stock is not locked.
            transaction.operations.splice(..0, before.becoming(&after));
        }
        Ok(transaction)
    }
}
