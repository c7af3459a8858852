//! Adds up the items of an order, and decides by their signs whether it is a credit note.

use std::collections::BTreeMap;

use trivet_client::orders::Status;

use super::{Converter, MappedRecords};
use crate::orders::import::numbers::ExactDecimal;
use crate::orders::import::record::Value;

/// An item with the signs of the file.
pub(super) struct SignedItem<'a> {
    pub part: MappedRecords<'a>,
    pub quantity: (i64, Value<'a>),
    pub price: Option<(ExactDecimal, Value<'a>)>,
    pub total: Option<ExactDecimal>,
}

impl SignedItem<'_> {
    pub fn is_cancelled(&self) -> bool {
        self.quantity.0 == 0
    }

    /// The sign of the money of a line that adds pieces to its order; 0 for any other line.
    fn sign_of_sale(&self) -> i64 {
        let money = self.total.or(self.price.map(|(price, _)| price));
        money.filter(|_| self.quantity.0 > 0).map_or(0, |money| money.sign())
    }
}

impl Converter {
    /// Fails if a line gives money back for a product that another line sells. Its pieces would count as sold twice.
    pub(super) fn check_no_refund_line(&self, items: &[SignedItem<'_>]) -> Result<(), String> {
        let product =
            |item: &SignedItem<'_>| Ok::<_, String>(self.required(item.part, "product_id", |id| self.id(id))?.0);
        let mut negative = BTreeMap::new();
        for item in items.iter().filter(|item| item.sign_of_sale() < 0) {
            negative.insert(product(item)?, item.quantity.1);
        }
        if negative.is_empty() {
            return Ok(());
        }

        for sale in items.iter().filter(|item| item.sign_of_sale() > 0) {
            if let Some(refund) = negative.get(&product(sale)?) {
                return Err(refund.error(&format!(
                    "has negative money for the product that line {} sells: give a refund an order id of its own, and a \
                     discount a product id of its own",
                    sale.quantity.1.line
                )));
            }
        }
        Ok(())
    }
}

/// A line without pieces may be a fee, or a cancelled line that has kept its total.
pub(super) fn check_cancelled_totals(items: &[SignedItem<'_>], status: Status) -> Result<(), String> {
    let has_total = |item: &&SignedItem<'_>| item.is_cancelled() && item.total.is_some_and(|total| total.sign() != 0);
    match items.iter().find(has_total).filter(|_| status != Status::Cancelled) {
        Some(item) => Err(item.quantity.1.error(
            "has a total, which may or may not count: map amount, or give an expression for quantity or items.total",
        )),
        None => Ok(()),
    }
}

/// Adds up the items, for an order whose file has no amount.
pub(super) fn sum(items: &[SignedItem<'_>]) -> Result<ExactDecimal, String> {
    items.iter().try_fold(ExactDecimal::default(), |sum, item| {
        let total = match (item.total, item.price) {
            (Some(total), _) => Some(total),
            (None, _) if item.is_cancelled() => Some(ExactDecimal::default()),
            (None, Some((price, _))) => price.times(item.quantity.0),
            (None, None) => return Err(format!("{}; or map items.total or amount", item.part.lacks("price"))),
        };
        let line = item.part.records[0].line;
        total
            .and_then(|total| sum.plus(total))
            .ok_or_else(|| format!("line {line}: amount is too large: check the prices"))
    })
}

/// Whether the items add up to a negative amount when the signs of their quantities are ignored.
pub(super) fn has_negative_prices(items: &[SignedItem<'_>]) -> bool {
    let mut values = items.iter().filter_map(|item| item.price?.0.times(item.quantity.0.abs()));
    values.try_fold(ExactDecimal::default(), ExactDecimal::plus).is_some_and(|sum| sum.sign() < 0)
}

/// Whether an order returns money or goods. Fails if its signs contradict each other.
pub(super) fn is_credit(amount: ExactDecimal, items: &[SignedItem<'_>]) -> Result<bool, String> {
    let with_sign = |sign| items.iter().find(|item| item.quantity.0.signum() == sign).map(|item| item.quantity.1);
    match (with_sign(-1), with_sign(1)) {
        (None, _) => Ok(amount.sign() < 0),
        (Some(returned), Some(sold)) => Err(returned.error(&format!(
            "is a return, but line {} of the same order has a sale: give the returns an order id of their own",
            sold.line
        ))),
        (Some(returned), None) if amount.sign() > 0 => {
            Err(returned.error(&format!("is a return, but the amount {amount} is positive: correct one of the signs")))
        }
        (Some(_), None) => Ok(true),
    }
}
