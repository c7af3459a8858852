//! Finds the items of an order, and builds their stored form.

use std::collections::BTreeMap;

use serde_json::value::RawValue;
use trivet_client::orders::own_fields::RETURNED_FIELD;

use super::signs::SignedItem;
use super::{Converter, ItemPlace, JsonObject, MappedRecords};
use crate::orders::import::numbers;
use crate::orders::import::record::{FileRecord, Line, Value};

impl Converter {
    /// Whether the first of several lines only sums up the others, as in the reports of eBay.
    pub(super) fn begins_with_summary(&self, records: &[FileRecord<'_>]) -> bool {
        let product = &self.mapping.item["product_id"];
        let is_plain = product.default.is_none() && product.expression.is_none();
        if records.len() < 3 || !is_plain {
            return false;
        }
        let part = MappedRecords { records: &records[..1], origins: &self.mapping.item };
        if !self.values(part, "product_id").is_empty() {
            return false;
        }

        let pieces = |record| {
            let part = MappedRecords { records: std::slice::from_ref(record), ..part };
            self.required(part, "quantity", |value| self.number(value, numbers::quantity))
                .ok()
                .map(|(pieces, _)| pieces)
        };
        let of_others: Option<i64> = records[1..].iter().map(pieces).sum();
        of_others.is_some() && of_others == pieces(&records[0])
    }

    pub(super) fn compute_items(&self, items: &mut [FileRecord<'_>]) -> Result<(), String> {
        let mut items = items.chunks_mut(1).take_while(|_| self.mapping.has_expressions);
        items.try_for_each(|item| self.compute_all(&self.mapping.item, item))
    }

    /// The JSON of an order's list of items. A CSV cell has it as a text.
    pub(super) fn list(&self, part: MappedRecords<'_>) -> Result<String, String> {
        let unquoted =
            |value: Value<'_>| Ok(serde_json::from_str(value.json).unwrap_or_else(|_| value.json.to_owned()));
        Ok(self.required(part, "items", unquoted)?.0)
    }

    /// The items from the second file. If none is there, the files may be joined by the wrong columns.
    pub(super) fn joined<'a>(
        &self,
        part: MappedRecords<'_>,
        items: &'a [FileRecord<'a>],
    ) -> Result<&'a [FileRecord<'a>], String> {
        if items.is_empty() && part.origins["items"].default.is_none() {
            let remedy = "check --map items.order_id=COLUMN, or accept such orders with --default 'items=[]'";
            return Err(format!("line {}: order_id: no line of --items has this id: {remedy}", part.records[0].line));
        }
        Ok(items)
    }

    pub(super) fn item<'a>(&'a self, record: &'a FileRecord<'a>) -> Result<SignedItem<'a>, String> {
        let part = MappedRecords { records: std::slice::from_ref(record), origins: &self.mapping.item };
        let money = |value: Value<'_>| self.money(value);
        let quantity = self.required(part, "quantity", |value| self.number(value, numbers::quantity))?;
        // Without an option, a column `total` could also be the total of the order.
        let total = part.origins.contains_key("total").then(|| self.required(part, "total", money)).transpose();
        let price = self.optional(part, "price", money);

        // A cancelled line often has no price, or words such as "Not Available".
        let (total, price) = match quantity.0 {
            0 => (total.or_else(|why| self.ignore_words(part, "total", why))?, price.unwrap_or_default()),
            _ => (total?, price?),
        };
        Ok(SignedItem { part, quantity, price, total: total.map(|(total, _)| total) })
    }

    /// The JSON of the pieces that have left the order, by product; `None` if there are none.
    pub(super) fn returned(&self, items: &[SignedItem<'_>]) -> Result<Option<serde_json::Value>, String> {
        let mut returned = BTreeMap::<String, i64>::new();
        for item in items.iter().filter(|item| item.part.origins.contains_key(RETURNED_FIELD)) {
            let pieces = self.optional(item.part, RETURNED_FIELD, |value| self.number(value, numbers::quantity))?;
            let Some((pieces, value)) = pieces.filter(|(pieces, _)| *pieces != 0) else { continue };
            if !(1..=item.quantity.0).contains(&pieces) {
                return Err(value.error(&format!("is not from 0 to the quantity {}: correct it", item.quantity.0)));
            }
            let (product, _) = self.required(item.part, "product_id", |value| self.id(value))?;
            *returned.entry(product).or_default() += pieces;
        }
        Ok((!returned.is_empty()).then(|| serde_json::Value::from_iter(returned)))
    }

    pub(super) fn stored_item(
        &self,
        item: &SignedItem<'_>,
        price_sign: i64,
        place: ItemPlace,
    ) -> Result<String, String> {
        let mut stored = JsonObject::default();
        stored.add_text("product_id", &self.required(item.part, "product_id", |value| self.id(value))?.0);
        stored.add("quantity", item.quantity.0.abs());

        if let Some((price, value)) = item.price {
            let is_discount = price.sign() == -price_sign;
            if !is_discount {
                stored.add("price", price.amount(self.mapping.rounding).map_err(|why| value.error(&why))?);
            }
            if is_discount || price.needs_rounding() {
                self.remark("an item keeps a discount or a price with more than two places in exact_price".to_owned());
                stored.add("exact_price", price);
            }
        }
        if let Some(total) = item.total {
            stored.add("total", total);
        }

        let except: &[&str] = match place {
            ItemPlace::OtherFile => &["price", RETURNED_FIELD, "order_id"],
            _ => &["price", RETURNED_FIELD],
        };
        self.add_mapped(&mut stored, item.part, except)?;
        let used = [&self.mapping.item, &self.mapping.order];
        self.add_rest(&mut stored, item.part, if place == ItemPlace::Lines { &used } else { &used[..1] });
        Ok(stored.into_json())
    }
}

pub(super) fn parse_items(list: &str, line: Line) -> Result<Vec<FileRecord<'_>>, String> {
    let items: Vec<&RawValue> = serde_json::from_str(list)
        .map_err(|_| format!("line {line}: items is not a JSON list: name the list with --map items=FIELD"))?;
    items.into_iter().map(|item| FileRecord::parse(item.get().as_bytes(), line)).collect()
}
