//! Finds the one currency of an order: in its field, in the columns `currency`, and in the signs of its amounts.

use trivet_client::orders::own_fields::{CURRENCY_FIELD, MONEY_FIELD};

use super::signs::SignedItem;
use super::{Converter, ItemPlace, MappedRecords};
use crate::orders::import::money::currency_code;
use crate::orders::import::record::{FileRecord, Value};

impl Converter {
    /// Whether a document needs its field `currency` to get a currency. An order that Trivet has written stays as it is.
    pub fn adds_currency(&self, record: &FileRecord<'_>) -> bool {
        let is_settled = [CURRENCY_FIELD, MONEY_FIELD, "trace"].iter().any(|field| record.fields.contains_key(*field));
        !is_settled && self.currency_cells(record).next().is_some()
    }

    /// The currency of an order. Call it after all amounts are read, because their signs must fit.
    pub(super) fn currency(
        &self,
        part: MappedRecords<'_>,
        items: &[SignedItem<'_>],
        place: ItemPlace,
    ) -> Result<Option<String>, String> {
        let (mut stated, default) = match self.optional(part, CURRENCY_FIELD, |value| value.read(currency_code))? {
            Some((code, value)) if value.is_default() => (None, Some(code)),
            stated => (stated, None),
        };

        // The field outranks a column `currency` beside it, which may be that of a payout.
        let is_outranked = stated.is_some() || part.origins[CURRENCY_FIELD].is_mapped;
        let of_order = part.records.iter().filter(|_| !is_outranked);
        let of_items = items.iter().flat_map(|item| item.part.records).filter(|_| place != ItemPlace::Lines);
        let mut cells = Vec::from_iter(of_order.flat_map(|record| self.currency_cells(record)));
        cells.extend(of_items.flat_map(|record| self.currency_cells(record)));

        for cell in cells {
            let code = cell.read(currency_code)?;
            let (agreed, first) = stated.get_or_insert_with(|| (code.clone(), cell));
            if *agreed != code {
                let earlier = format!("{} on line {}", first.shown(), first.line);
                return Err(cell.error(&format!(
                    "differs from {earlier} of the same order: correct it, or give each currency an order of its own"
                )));
            }
        }
        self.signs.currency(stated.map(|(code, _)| code), default)
    }

    fn currency_cells<'a>(&'a self, record: &'a FileRecord<'a>) -> impl Iterator<Item = Value<'a>> {
        let columns = record.fields.keys().filter(|column| self.mapping.is_currency_column(column));
        columns.filter_map(|column| record.cell(CURRENCY_FIELD, column)).filter(|cell| !self.is_empty(cell))
    }
}
