//! Builds the stored document of an order from its records: one document, or one line for each item.
//!
//! Stored amounts and quantities have no sign. So an order with a negative amount becomes a credit note.

use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;

use serde_json::value::RawValue;
use trivet_client::orders::{CREDIT_FIELD, PLAUSIBLE_TIMES_MS};

use super::mapping::{OrderMapping, Origins};
use super::numbers::{self, ExactDecimal};
use super::record::{FileRecord, Value};
use crate::common::text;
use crate::import::cell::{Cell, DecimalMark};

/// A till stamps each line with its own time. Lines that are further apart belong to two orders with one id.
const LINES_APART_MAX_MS: u64 = 3_600_000;

/// Converts the records of one file.
pub struct Converter {
    /// Where each field gets its value.
    pub mapping: OrderMapping,
    is_csv: bool,
    /// CSV columns whose ids stay as they are written.
    verbatim: Vec<String>,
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

/// An item with the signs of the file.
struct SignedItem<'a> {
    part: MappedRecords<'a>,
    quantity: (i64, Value<'a>),
    price: Option<(ExactDecimal, Value<'a>)>,
    total: Option<ExactDecimal>,
}

/// A JSON object under construction.
#[derive(Default)]
struct JsonObject(Vec<(String, String)>);

impl Converter {
    /// A converter for a CSV or JSON file. `verbatim` has the columns of `--text`.
    pub fn new(mapping: OrderMapping, is_csv: bool, verbatim: Vec<String>) -> Converter {
        Converter {
            mapping,
            is_csv,
            verbatim,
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
        remarks.chain(self.formatted_ids.take().into_values()).collect()
    }

    /// Whether the record is an item, and not a whole order.
    pub fn is_item(&self, record: &FileRecord<'_>) -> bool {
        let list = &self.mapping.order["items"];
        let product = &self.mapping.item["product_id"];
        let has_list = list.is_mapped || (!self.is_csv && record.value("items", list).is_some());
        !has_list && (record.value("product_id", product).is_some() || product.default.is_some())
    }

    /// The id of the order that a record belongs to.
    pub fn order_id(&self, record: &FileRecord<'_>) -> Result<String, String> {
        let part = MappedRecords { records: std::slice::from_ref(record), origins: &self.mapping.order };
        Ok(self.required(part, "order_id", |value| self.id(value))?.0)
    }

    /// The document of an order. `records` are its lines, or its one document.
    pub fn order(&self, records: &[FileRecord<'_>], are_items: bool) -> Result<String, String> {
        let part = MappedRecords { records, origins: &self.mapping.order };
        let mut order = JsonObject::default();
        let key_field = if part.expects("business_key") { "business_key" } else { "order_id" };
        for (name, field) in [("order_id", "order_id"), ("business_key", key_field), ("user_id", "user_id")] {
            order.add_text(name, &self.required(part, field, |value| self.id(value))?.0);
        }
        let (status, _) = self.required(part, "status", |value| value.read(|word| self.mapping.status(word)))?;
        order.add_text("status", status.as_str());

        let list = if are_items { String::new() } else { self.list(part)? };
        let listed = if are_items { Vec::new() } else { parse_items(&list, records[0].line)? };
        let items = if are_items { records } else { &listed };
        let items = items.iter().map(|record| self.item(record)).collect::<Result<Vec<_>, _>>()?;

        let (signed, amount) = self.amount(part, &items)?;
        let is_credit = is_credit(signed, &items)?;
        // A credit note stores its amount in `CREDIT_FIELD` instead.
        order.add("amount", if is_credit { "0.00" } else { &amount });
        let price_sign = if is_credit && has_negative_prices(&items) { -1 } else { 1 };
        let items = items.iter().map(|item| self.stored_item(item, price_sign, are_items));
        order.add("items", format!("[{}]", items.collect::<Result<Vec<_>, _>>()?.join(",")));

        let created_ms = self.time(part, "created_ms")?.ok_or_else(|| part.lacks("created_ms"))?;
        order.add("created_ms", created_ms);
        order.add("updated_ms", self.time(part, "updated_ms")?.unwrap_or(created_ms));
        if is_credit {
            self.remark("an order with a negative amount or negative quantities is a credit note".to_owned());
            order.add(CREDIT_FIELD, amount);
        }

        self.add_mapped(&mut order, part, &[])?;
        if !are_items {
            self.add_rest(&mut order, part, &[part.origins]);
        }
        Ok(order.into_json())
    }

    /// The JSON of an order's list of items. A CSV cell has it as a text.
    fn list(&self, part: MappedRecords<'_>) -> Result<String, String> {
        let unquoted =
            |value: Value<'_>| Ok(serde_json::from_str(value.json).unwrap_or_else(|_| value.json.to_owned()));
        let (list, _) = self.required(part, "items", unquoted)?;
        match part.records {
            [first, second, ..] => Err(format!(
                "line {}: line {} has the same order_id: remove one, or give --map product_id=COLUMN if they are items",
                second.line, first.line
            )),
            _ => Ok(list),
        }
    }

    fn item<'a>(&'a self, record: &'a FileRecord<'a>) -> Result<SignedItem<'a>, String> {
        let part = MappedRecords { records: std::slice::from_ref(record), origins: &self.mapping.item };
        let money = |value: Value<'_>| self.number(value, numbers::exact);
        // Without an option, a column `total` could also be the total of the order.
        let total = part.origins.contains_key("total").then(|| self.required(part, "total", money)).transpose()?;
        Ok(SignedItem {
            part,
            quantity: self.required(part, "quantity", |value| self.number(value, numbers::quantity))?,
            price: self.optional(part, "price", money)?,
            total: total.map(|(total, _)| total),
        })
    }

    fn stored_item(&self, item: &SignedItem<'_>, price_sign: i64, is_line: bool) -> Result<String, String> {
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

        self.add_mapped(&mut stored, item.part, &["price"])?;
        let used = [&self.mapping.item, &self.mapping.order];
        self.add_rest(&mut stored, item.part, if is_line { &used } else { &used[..1] });
        Ok(stored.into_json())
    }

    /// The exact amount of an order, and its stored form. A sum is rounded once.
    fn amount(&self, part: MappedRecords<'_>, items: &[SignedItem<'_>]) -> Result<(ExactDecimal, String), String> {
        let (exact, place) = if part.expects("amount") || items.is_empty() {
            let (exact, value) = self.required(part, "amount", |value| self.number(value, numbers::exact))?;
            // A column `amount` that is equal on all lines could also be the total of each line.
            let is_guessed = !part.origins["amount"].is_mapped && self.values(part, "amount").len() > 1;
            if is_guessed && sum(items) != Ok(exact) {
                let remedy = "give --map amount=amount or --map items.total=amount";
                return Err(value.error(&format!("may be the total of the order or of each line: {remedy}")));
            }
            (exact, value.place())
        } else {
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

    /// The earliest creation time, or the latest time of an update, among the lines of an order.
    fn time(&self, part: MappedRecords<'_>, field: &str) -> Result<Option<u64>, String> {
        let mut values = self.values(part, field);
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

    fn time_ms(&self, value: Value<'_>) -> Result<u64, String> {
        // A JSON field whose name states the unit may hold a placeholder, such as 1.
        let placeholder = value.json.parse().ok().filter(|ms| *ms < PLAUSIBLE_TIMES_MS.start);
        let placeholder =
            placeholder.filter(|_| value.column == Some(value.field) && self.mapping.times.time_format.is_none());

        let on_repeat =
            || self.remark("a time occurs twice, because the clocks went back; the earlier one counts".to_owned());
        let time = value.read(|text| self.mapping.times.read_ms(text, on_repeat));
        if time.is_err()
            && let Ok(Some(format)) = value.read(|text| Ok(self.mapping.times.corrected_format(text)))
        {
            self.wrong_format.get_or_init(|| {
                let why = value.error(&format!(
                    "has day and month in the other order: give --time-format '{format}', or correct it"
                ));
                format!("{why}\nnothing was imported, because the other times may be misread")
            });
        }
        time.or_else(|why| placeholder.ok_or(why))
    }

    /// Reads a number. The reader has not applied the file's decimal mark to a cell that has stayed a text.
    fn number<T>(&self, value: Value<'_>, parse: fn(&str) -> Result<T, String>) -> Result<T, String> {
        let is_text_cell = self.is_csv && value.column.is_some() && value.json.starts_with('"');
        value.read(|text| {
            let number = parse(text)?;
            if is_text_cell && Cell::read(text, DecimalMark::Unknown).is_err() {
                return Err("is a text whose point may separate thousands: remove the column from --text".to_owned());
            }
            Ok(number)
        })
    }

    fn id(&self, value: Value<'_>) -> Result<String, String> {
        let is_verbatim = match value.column {
            Some(column) if self.is_csv => self.verbatim.iter().any(|name| name == column),
            _ => value.json.starts_with('"'),
        };
        if is_verbatim {
            return value.read(|text| Ok(text.to_owned()));
        }

        let id = value.read(|text| numbers::id(text.trim()).map(str::to_owned))?;
        if id.contains(['.', ',']) && id.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'.' | b',')) {
            self.formatted_ids
                .borrow_mut()
                .entry(value.field.to_owned())
                .or_insert_with(|| value.error("looks like a formatted number; such ids keep their points and commas"));
        }
        Ok(id)
    }

    /// Adds the own fields that options name.
    fn add_mapped(&self, object: &mut JsonObject, part: MappedRecords<'_>, except: &[&str]) -> Result<(), String> {
        for field in part.origins.keys().filter(|field| !except.contains(&field.as_str())) {
            if !object.has(field)
                && let Some((json, _)) = self.optional(part, field, |value| Ok(value.json))?
            {
                object.add(field, json);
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
        let values: Vec<_> = values.filter(|value| !value.is_empty(self.is_csv)).collect();
        if !values.is_empty() {
            return values;
        }

        if let Some(column) = origin.column.as_ref().filter(|_| origin.is_mapped) {
            let result = origin.default.as_ref().map(|json| format!(", so {field} is {json}")).unwrap_or_default();
            self.remark(format!("{column} has no value{result}"));
        }
        origin.default.iter().map(|json| Value { json, line: part.records[0].line, field, column: None }).collect()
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
                    "business_key" | "user_id" | "status" => "correct one of them".to_owned(),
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
        self.records[0].lacks(if field == "total" { "items.total" } else { field }, &self.origins[field])
    }
}

impl JsonObject {
    fn add(&mut self, name: &str, json: impl ToString) {
        self.0.push((name.to_owned(), json.to_string()));
    }

    fn add_text(&mut self, name: &str, text: &str) {
        self.add(name, serde_json::Value::from(text));
    }

    fn has(&self, name: &str) -> bool {
        self.0.iter().any(|(known, _)| known == name)
    }

    fn into_json(self) -> String {
        let fields = self.0.into_iter().map(|(name, json)| format!("{}:{json}", serde_json::Value::from(name)));
        format!("{{{}}}", fields.collect::<Vec<_>>().join(","))
    }
}

fn parse_items(list: &str, line: u64) -> Result<Vec<FileRecord<'_>>, String> {
    let items: Vec<&RawValue> = serde_json::from_str(list)
        .map_err(|_| format!("line {line}: items is not a JSON list: name the list with --map items=FIELD"))?;
    items.into_iter().map(|item| FileRecord::parse(item.get().as_bytes(), line)).collect()
}

fn sum(items: &[SignedItem<'_>]) -> Result<ExactDecimal, String> {
    items.iter().try_fold(ExactDecimal::default(), |sum, item| {
        let total = match (item.total, item.price) {
            (Some(total), _) => Some(total),
            (None, Some((price, _))) => price.times(item.quantity.0),
            (None, None) => return Err(format!("{}; or map items.total or amount", item.part.lacks("price"))),
        };
        let line = item.part.records[0].line;
        total
            .and_then(|total| sum.plus(total))
            .ok_or_else(|| format!("line {line}: amount is too large: check the prices"))
    })
}

/// Whether a credit note writes the prices of its goods with a minus. Its quantities may have one too.
fn has_negative_prices(items: &[SignedItem<'_>]) -> bool {
    let mut values = items.iter().filter_map(|item| item.price?.0.times(item.quantity.0.abs()));
    values.try_fold(ExactDecimal::default(), ExactDecimal::plus).is_some_and(|sum| sum.sign() < 0)
}

/// Whether an order returns money or goods. Fails if its signs contradict each other.
fn is_credit(amount: ExactDecimal, items: &[SignedItem<'_>]) -> Result<bool, String> {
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
