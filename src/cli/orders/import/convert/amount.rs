//! Finds the amount of an order: as the file states it, or as the sum of its items.

use trivet_client::orders::Status;

use super::signs::{SignedItem, check_cancelled_totals, sum};
use super::{Converter, ItemPlace, MappedRecords};
use crate::orders::import::numbers::ExactDecimal;

impl Converter {
    /// The exact amount of an order, and its stored form. A sum is rounded once.
    pub(super) fn amount(
        &self,
        part: MappedRecords<'_>,
        items: &[SignedItem<'_>],
        status: Status,
        place: ItemPlace,
    ) -> Result<(ExactDecimal, String), String> {
        let (exact, place) = if part.expects("amount") || (items.is_empty() && place != ItemPlace::OtherFile) {
            self.stated_amount(part, items)?
        } else {
            check_cancelled_totals(items, status)?;
            (sum(items)?, format!("line {}: amount (the sum of the items)", part.records[0].line))
        };
        let amount = exact.amount(self.mapping.rounding).map_err(|why| format!("{place}: {exact} {why}"))?;

        if !part.expects("amount") {
            let remark = match self.mapping.item.contains_key("total") {
                true => "amount is the sum of the items",
                false => "amount is the sum of price × quantity; for discounts or shipping, map items.total or amount",
            };
            self.remark(remark.to_owned());
        }
        if exact.needs_rounding() {
            self.remark("amount is rounded".to_owned());
        }
        Ok((exact, amount.to_string()))
    }

    /// The amount that the file states for an order, with its place.
    fn stated_amount(
        &self,
        part: MappedRecords<'_>,
        items: &[SignedItem<'_>],
    ) -> Result<(ExactDecimal, String), String> {
        let (exact, value) = match self.required(part, "amount", |value| self.money(value)) {
            Err(why) if !items.is_empty() && items.iter().all(SignedItem::is_cancelled) => {
                return Ok(self.ignore_words(part, "amount", why)?.unwrap_or_default());
            }
            stated => stated?,
        };

        // A column `amount` that is equal on all lines could also be the total of each line.
        let is_guessed = !part.origins["amount"].is_mapped && self.values(part, "amount").len() > 1;
        if is_guessed && sum(items) != Ok(exact) {
            let remedy = "give --map amount=amount or --map items.total=amount";
            return Err(value.error(&format!("may be the total of the order or of each line: {remedy}")));
        }
        Ok((exact, value.place()))
    }
}
