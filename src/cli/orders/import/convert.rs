//! Builds the stored document of an order from its records: one document, or one line for each item.
//!
//! Stored amounts and quantities have no sign. So an order with a negative amount becomes a credit note. An item
//! has at least one piece, so the lines with the quantity 0 go into an own field.

mod amount;
mod currency;
mod fields;
mod items;
mod signs;
mod values;

use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;

use trivet_client::orders::own_fields::{CREDIT_FIELD, CURRENCY_FIELD, RETURNED_FIELD};

use self::items::parse_items;
use self::signs::{SignedItem, has_negative_prices, is_credit};
use super::mapping::{OrderMapping, Origins};
use super::money::SeenSigns;
use super::numbers;
use super::record::{FileRecord, Value};
use crate::common::text;
use crate::import::cell::Mark;

/// A till stamps each line with its own time. Lines that are further apart belong to two orders with one id.
const LINES_APART_MAX_MS: u64 = 3_600_000;
/// The own field with the lines that have the quantity 0.
const CANCELLED_FIELD: &str = "cancelled_items";

/// How the files write their values.
pub struct Notation {
    /// Whether the file of the orders is CSV.
    pub is_csv: bool,
    /// Whether the file of `--items` is CSV.
    pub are_items_csv: bool,
    /// CSV columns whose ids stay as they are written.
    pub verbatim: Vec<String>,
    /// The value of `--decimal`.
    pub decimal: Option<Mark>,
    /// Columns that tell two orders with one id apart, in an export that can have such orders.
    pub identifying: Vec<String>,
}

/// Where the items of an order are.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ItemPlace {
    /// In a list within the order's only record.
    List,
    /// Each record of the order is an item.
    Lines,
    /// In the records from the file of `--items`, which follow that of the order.
    OtherFile,
}

/// Converts the records of one file.
pub struct Converter {
    /// Where each field gets its value.
    pub mapping: OrderMapping,
    notation: Notation,
    signs: SeenSigns,
    /// How often the converter has supplied or changed a value, by the kind of the change.
    remarks: RefCell<BTreeMap<String, u64>>,
    /// For each field, a note about its first id such as 17.850.
    formatted_ids: RefCell<BTreeMap<String, String>>,
    /// The error for the first time which shows that `--time-format` confuses day and month.
    wrong_format: OnceCell<String>,
}

/// The records of an order or of an item, with the origins of its fields. There is at least one record.
#[derive(Clone, Copy)]
struct MappedRecords<'a> {
    records: &'a [FileRecord<'a>],
    origins: &'a Origins,
}

/// A JSON object under construction.
#[derive(Default)]
pub struct JsonObject(Vec<(String, String)>);

impl Converter {
    /// A converter that has seen no records.
    pub fn new(mapping: OrderMapping, notation: Notation) -> Converter {
        Converter {
            mapping,
            notation,
            signs: SeenSigns::default(),
            remarks: RefCell::default(),
            formatted_ids: RefCell::default(),
            wrong_format: OnceCell::new(),
        }
    }

    /// Fails if a time so far has shown that the valid ones may have day and month exchanged.
    pub fn check_time_format(&self) -> Result<(), String> {
        self.wrong_format.get().cloned().map_or(Ok(()), Err)
    }

    /// Notes about the values that do not come from the file as they are.
    pub fn into_notes(self) -> Vec<String> {
        let remarks = self.remarks.take().into_iter();
        let remarks = remarks.map(|(what, count)| format!("{what} ({})", text::count(count, "time")));
        remarks.chain(self.formatted_ids.take().into_values()).chain(self.signs.note()).collect()
    }

    /// Whether the record is an item, and not a whole order.
    pub fn is_item(&self, record: &FileRecord<'_>) -> bool {
        let list = &self.mapping.order["items"];
        let product = &self.mapping.item["product_id"];
        let has_list = list.is_mapped || (!self.notation.is_csv && record.value("items", list).is_some());
        // The first line may be the summary of an order, which has no product.
        let has_column = self.notation.is_csv && product.is_mapped && list.default.is_none();
        let is_given = has_column || product.default.is_some() || product.expression.is_some();
        !has_list && (is_given || record.value("product_id", product).is_some())
    }

    /// The id that the file gives to the order of a record.
    pub fn order_id(&self, record: &mut FileRecord<'_>) -> Result<String, String> {
        let origins = if record.line.is_of_items() { &self.mapping.item } else { &self.mapping.order };
        let records = std::slice::from_mut(record);
        if self.mapping.has_expressions
            && let Some(expression) = &origins["order_id"].expression
        {
            self.compute("order_id", expression, records)?;
        }
        Ok(self.required(MappedRecords { records, origins }, "order_id", |value| self.id(value))?.0)
    }

    /// The document of an order. `records` are its lines, or its one document.
    pub fn order(&self, records: &mut [FileRecord<'_>], place: ItemPlace) -> Result<String, String> {
        self.signs.begin_order();
        let (records, other_file) = records.split_at_mut(records.partition_point(|record| !record.line.is_of_items()));
        check_count(records, other_file, place)?;
        self.check_one_order(records)?;
        if self.mapping.has_expressions {
            self.compute_all(&self.mapping.order, records)?;
            self.compute_items(if place == ItemPlace::Lines { records } else { other_file })?;
        }

        let part = MappedRecords { records, origins: &self.mapping.order };
        let mut order = JsonObject::default();
        let lost_id = self.add_ids(&mut order, part)?;
        let (status, _) = self.required(part, "status", |value| value.read(|word| self.mapping.status(word)))?;
        order.add_text("status", status.as_str());

        let list = if place == ItemPlace::List { self.list(part)? } else { String::new() };
        let mut listed = if place == ItemPlace::List { parse_items(&list, records[0].line)? } else { Vec::new() };
        self.compute_items(&mut listed)?;
        let has_summary = place == ItemPlace::Lines && self.begins_with_summary(records);
        let items: &[FileRecord<'_>] = match place {
            ItemPlace::List => &listed,
            ItemPlace::Lines if has_summary => &records[1..],
            ItemPlace::Lines => records,
            ItemPlace::OtherFile => self.joined(part, other_file)?,
        };
        let items = items.iter().map(|record| self.item(record)).collect::<Result<Vec<_>, _>>()?;
        self.check_no_refund_line(&items)?;

        let (signed, amount) = self.amount(part, &items, status, place)?;
        let is_credit = is_credit(signed, &items)?;
        // A credit note stores its amount in `CREDIT_FIELD` instead.
        order.add("amount", if is_credit { "0.00" } else { &amount });
        let price_sign = if is_credit && has_negative_prices(&items) { -1 } else { 1 };
        let stored = |are_cancelled: bool| -> Result<String, String> {
            let chosen = items.iter().filter(|item| item.is_cancelled() == are_cancelled);
            let chosen = chosen.map(|item| self.stored_item(item, price_sign, place));
            Ok(format!("[{}]", chosen.collect::<Result<Vec<_>, _>>()?.join(",")))
        };
        order.add("items", stored(false)?);

        let created_ms = self.time(part, "created_ms")?.ok_or_else(|| part.lacks("created_ms"))?;
        order.add("created_ms", created_ms);
        order.add("updated_ms", self.time(part, "updated_ms")?.unwrap_or(created_ms));
        if is_credit {
            self.remark("an order with a negative amount or negative quantities is a credit note".to_owned());
            order.add(CREDIT_FIELD, amount);
        }
        if items.iter().any(SignedItem::is_cancelled) {
            self.remark(format!("an order keeps its lines with the quantity 0 in {CANCELLED_FIELD}"));
            order.add(CANCELLED_FIELD, stored(true)?);
        }
        if let Some(returned) = self.returned(&items)? {
            order.add(RETURNED_FIELD, returned);
        }
        if let Some(id) = lost_id {
            order.add_text("source_order_id", &id);
        }

        // The currency comes after all amounts, because their signs must fit it.
        self.add_mapped(&mut order, part, &[CURRENCY_FIELD])?;
        if let Some(code) = self.currency(part, &items, place)? {
            order.add_text(CURRENCY_FIELD, &code);
        }
        if place != ItemPlace::Lines {
            self.add_rest(&mut order, part, &[part.origins]);
        } else if has_summary {
            self.remark("a first line without a product, and with the pieces of all others, is no item".to_owned());
            self.add_rest(&mut order, part, &[part.origins, &self.mapping.item]);
        }
        Ok(order.into_json())
    }

    /// Fails if the lines belong to several orders. Any advice about a single field would merge them.
    fn check_one_order(&self, records: &[FileRecord<'_>]) -> Result<(), String> {
        for column in &self.notation.identifying {
            let cells = records.iter().filter_map(|record| record.cell(column, column));
            let mut cells = cells.filter(|cell| !self.is_empty(cell));
            let Some(first) = cells.next() else { continue };
            if let Some(other) = cells.find(|other| !other.json.eq_ignore_ascii_case(first.json)) {
                return Err(other.error(&format!(
                    "shows another order with the same name as that on line {}: rename one of them, on all its lines",
                    first.line
                )));
            }
        }
        Ok(())
    }

    /// Adds the ids of an order. Returns the id that it has in the file, if none of them keeps that.
    fn add_ids(&self, order: &mut JsonObject, part: MappedRecords<'_>) -> Result<Option<String>, String> {
        let read = |field| self.required(part, field, |value| self.id(value)).map(|(id, _)| id);
        let written = read("order_id")?;
        let id = numbers::order_id(&written);
        let key = if part.expects("business_key") { read("business_key")? } else { written.clone() };
        order.add_text("order_id", &id);
        order.add_text("business_key", &key);
        order.add_text("user_id", &read("user_id")?);

        if id == written {
            return Ok(None);
        }
        self.remark(
            "order_id has a hyphen for each slash, brace or blank, and %XX for letters outside ASCII".to_owned(),
        );
        Ok((key != written).then_some(written))
    }

    /// The earliest creation time, or the latest time of an update, among the lines of an order. A line may list
    /// the times of several updates.
    fn time(&self, part: MappedRecords<'_>, field: &str) -> Result<Option<u64>, String> {
        let mut values = self.values(part, field);
        if field == "updated_ms" {
            values = values.into_iter().flat_map(Value::elements).filter(|value| !self.is_empty(value)).collect();
        }
        values.dedup_by_key(|value| value.json);
        let times = values.into_iter().map(|value| Ok((self.time_ms(value)?, value)));
        let mut times = times.collect::<Result<Vec<_>, String>>()?;
        times.sort_by_key(|(ms, _)| *ms);

        let (Some((first_ms, first)), Some((last_ms, last))) = (times.first(), times.last()) else { return Ok(None) };
        if field == "updated_ms" {
            return Ok(Some(*last_ms));
        }
        if last_ms - first_ms > LINES_APART_MAX_MS {
            let earlier = format!("{} on line {}", first.shown(), first.line);
            return Err(last.error(&format!("is over an hour after {earlier}: correct the time or the order id")));
        }
        Ok(Some(*first_ms))
    }

    fn remark(&self, what: String) {
        *self.remarks.borrow_mut().entry(what).or_default() += 1;
    }
}

impl JsonObject {
    /// Appends a field.
    pub fn add(&mut self, name: &str, json: impl ToString) {
        self.0.push((name.to_owned(), json.to_string()));
    }

    /// Appends a field whose value is a text.
    pub fn add_text(&mut self, name: &str, text: &str) {
        self.add(name, serde_json::Value::from(text));
    }

    fn has(&self, name: &str) -> bool {
        self.0.iter().any(|(known, _)| known == name)
    }

    /// The text of the object.
    pub fn into_json(self) -> String {
        let fields = self.0.into_iter().map(|(name, json)| format!("{}:{json}", serde_json::Value::from(name)));
        format!("{{{}}}", fields.collect::<Vec<_>>().join(","))
    }
}

/// Checks that an order has one record, unless its records are its items.
fn check_count(records: &[FileRecord<'_>], other_file: &[FileRecord<'_>], place: ItemPlace) -> Result<(), String> {
    match (records, other_file) {
        ([], [item, ..]) => Err(format!(
            "line {}: order_id: no order has this id: add the order, or check --map items.order_id=COLUMN",
            item.line
        )),
        ([first, second, ..], _) if place != ItemPlace::Lines => {
            let other =
                if place == ItemPlace::List { ", or give --map product_id=COLUMN if they are items" } else { "" };
            Err(format!("line {}: line {} has the same order_id: remove one{other}", second.line, first.line))
        }
        _ => Ok(()),
    }
}
