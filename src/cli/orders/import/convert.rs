//! Builds the stored document of an order from its records: one document, or one line for each item.
//!
//! Stored amounts and quantities have no sign. So an order with a negative amount becomes a credit note. An item
//! has at least one piece, so the lines with the quantity 0 go into an own field.

mod currency;
mod signs;
mod values;

use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;

use serde_json::value::RawValue;
use trivet_client::orders::Status;
use trivet_client::orders::own_fields::{CREDIT_FIELD, CURRENCY_FIELD, LATE_PAYMENT_FIELD, RETURNED_FIELD};

use self::signs::{SignedItem, check_cancelled_totals, has_negative_prices, is_credit, sum};
use super::mapping::{OrderMapping, Origins, REFUNDED_FIELD};
use super::money::SeenSigns;
use super::numbers::{self, ExactDecimal};
use super::record::{FileRecord, Line, Value};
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

    /// Whether the first of several lines only sums up the others, as in the reports of eBay.
    fn begins_with_summary(&self, records: &[FileRecord<'_>]) -> bool {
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

    fn compute_items(&self, items: &mut [FileRecord<'_>]) -> Result<(), String> {
        let mut items = items.chunks_mut(1).take_while(|_| self.mapping.has_expressions);
        items.try_for_each(|item| self.compute_all(&self.mapping.item, item))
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

    /// The JSON of an order's list of items. A CSV cell has it as a text.
    fn list(&self, part: MappedRecords<'_>) -> Result<String, String> {
        let unquoted =
            |value: Value<'_>| Ok(serde_json::from_str(value.json).unwrap_or_else(|_| value.json.to_owned()));
        Ok(self.required(part, "items", unquoted)?.0)
    }

    /// The items from the second file. If none is there, the files may be joined by the wrong columns.
    fn joined<'a>(&self, part: MappedRecords<'_>, items: &'a [FileRecord<'a>]) -> Result<&'a [FileRecord<'a>], String> {
        if items.is_empty() && part.origins["items"].default.is_none() {
            let remedy = "check --map items.order_id=COLUMN, or accept such orders with --default 'items=[]'";
            return Err(format!("line {}: order_id: no line of --items has this id: {remedy}", part.records[0].line));
        }
        Ok(items)
    }

    fn item<'a>(&'a self, record: &'a FileRecord<'a>) -> Result<SignedItem<'a>, String> {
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

    /// Takes a value without digits for no value, and otherwise fails with the error of reading it.
    fn ignore_words<T>(&self, part: MappedRecords<'_>, field: &str, why: String) -> Result<Option<T>, String> {
        let values = part.records.iter().filter_map(|record| record.value(field, &part.origins[field]));
        let mut texts = values.filter_map(|value| value.text());
        if texts.any(|text| text.contains(|sign: char| sign.is_ascii_digit())) { Err(why) } else { Ok(None) }
    }

    /// The JSON of the pieces that have left the order, by product; `None` if there are none.
    fn returned(&self, items: &[SignedItem<'_>]) -> Result<Option<serde_json::Value>, String> {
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

    fn stored_item(&self, item: &SignedItem<'_>, price_sign: i64, place: ItemPlace) -> Result<String, String> {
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

    /// The exact amount of an order, and its stored form. A sum is rounded once.
    fn amount(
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

    /// Adds the own fields that options name.
    fn add_mapped(&self, object: &mut JsonObject, part: MappedRecords<'_>, except: &[&str]) -> Result<(), String> {
        for field in part.origins.keys().filter(|field| !except.contains(&field.as_str())) {
            if !object.has(field)
                && let Some((_, value)) = self.optional(part, field, |value| Ok(value.json))?
            {
                match field.as_str() {
                    _ if part.origins[field].is_matched => object.add(field, self.without_text_marker(value)),
                    REFUNDED_FIELD | LATE_PAYMENT_FIELD if value.is_text() || value.expression.is_some() => {
                        object.add(field, self.stored_amount(value)?)
                    }
                    _ => object.add(field, value.json),
                }
            }
        }
        Ok(())
    }

    /// Adds the columns that no field uses. A name that is taken gets a prefix.
    fn add_rest(&self, object: &mut JsonObject, part: MappedRecords<'_>, used: &[&Origins]) {
        let fields = &part.records[0].fields;
        let mut rest = Vec::new();
        for (column, json) in fields {
            let mut origins = used.iter().flat_map(|origins| origins.values());
            if self.mapping.omitted.contains(column) || origins.any(|origin| origin.column.as_ref() == Some(column)) {
                continue;
            }

            let mut name = column.clone();
            while part.origins.contains_key(&name)
                || object.has(&name)
                || (name != *column && fields.contains_key(&name))
            {
                name.insert_str(0, "source_");
            }
            rest.push((name, (*json).to_owned()));
        }
        object.0.extend(rest);
    }

    /// The values of a field that are not empty, or else its default.
    fn values<'a>(&self, part: MappedRecords<'a>, field: &'a str) -> Vec<Value<'a>> {
        let origin = &part.origins[field];
        let values = part.records.iter().filter_map(|record| record.value(field, origin));
        let values: Vec<_> = values.filter(|value| !self.is_empty(value)).collect();
        if !values.is_empty() {
            return values;
        }

        let expression = origin.expression.as_ref().and(origin.default.as_ref()).map(|_| "the expression");
        if let Some(column) = origin.column.as_deref().filter(|_| origin.is_mapped).or(expression) {
            let result = origin.default.as_ref().map(|json| format!(", so {field} is {json}")).unwrap_or_default();
            self.remark(format!("{column} has no value{result}"));
        }
        let line = part.records[0].line;
        origin.default.iter().map(|json| Value { json, line, field, column: None, expression: None }).collect()
    }

    /// Whether the file means "no value".
    pub(super) fn is_empty(&self, value: &Value<'_>) -> bool {
        value.is_empty(self.is_csv(value.line))
    }

    fn is_csv(&self, line: Line) -> bool {
        if line.is_of_items() { self.notation.are_items_csv } else { self.notation.is_csv }
    }

    /// The value of a field, on which all lines that have one must agree.
    fn optional<'a, T: PartialEq>(
        &self,
        part: MappedRecords<'a>,
        field: &'a str,
        read: impl Fn(Value<'a>) -> Result<T, String>,
    ) -> Result<Option<(T, Value<'a>)>, String> {
        let mut values = self.values(part, field).into_iter();
        let Some(first) = values.next() else { return Ok(None) };
        let agreed = read(first)?;

        for other in values.filter(|other| other.json != first.json) {
            if read(other)? != agreed {
                let remedy = match field {
                    "amount" => "map the total of a line to items.total".to_owned(),
                    "business_key" | "user_id" | "status" | CURRENCY_FIELD | REFUNDED_FIELD | LATE_PAYMENT_FIELD => {
                        "correct one of them".to_owned()
                    }
                    _ => format!("map the column to items.{field}"),
                };
                let earlier = format!("{} on line {}", first.shown(), first.line);
                return Err(other.error(&format!("differs from {earlier} of the same order: {remedy}")));
            }
        }
        Ok(Some((agreed, first)))
    }

    fn required<'a, T: PartialEq>(
        &self,
        part: MappedRecords<'a>,
        field: &'a str,
        read: impl Fn(Value<'a>) -> Result<T, String>,
    ) -> Result<(T, Value<'a>), String> {
        self.optional(part, field, read)?.ok_or_else(|| part.lacks(field))
    }

    fn remark(&self, what: String) {
        *self.remarks.borrow_mut().entry(what).or_default() += 1;
    }
}

impl MappedRecords<'_> {
    /// Whether the file or an option has this field. It is then never derived from others.
    fn expects(&self, field: &str) -> bool {
        let origin = &self.origins[field];
        origin.is_mapped
            || origin.default.is_some()
            || self.records.iter().any(|record| record.value(field, origin).is_some())
    }

    fn lacks(&self, field: &str) -> String {
        let name = match field {
            "total" => "items.total",
            "order_id" if self.records[0].line.is_of_items() => "items.order_id",
            _ => field,
        };
        self.records[0].lacks(name, &self.origins[field])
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

fn parse_items(list: &str, line: Line) -> Result<Vec<FileRecord<'_>>, String> {
    let items: Vec<&RawValue> = serde_json::from_str(list)
        .map_err(|_| format!("line {line}: items is not a JSON list: name the list with --map items=FIELD"))?;
    items.into_iter().map(|item| FileRecord::parse(item.get().as_bytes(), line)).collect()
}
