//! Finds the value of a field among the lines of an order, and copies the fields that Trivet does not interpret.

use trivet_client::orders::own_fields::{CURRENCY_FIELD, LATE_PAYMENT_FIELD};

use super::{Converter, JsonObject, MappedRecords};
use crate::orders::import::mapping::{Origins, REFUNDED_FIELD};
use crate::orders::import::record::{Line, Value};

impl Converter {
    /// Adds the own fields that options name.
    pub(super) fn add_mapped(
        &self,
        object: &mut JsonObject,
        part: MappedRecords<'_>,
        except: &[&str],
    ) -> Result<(), String> {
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
    pub(super) fn add_rest(&self, object: &mut JsonObject, part: MappedRecords<'_>, used: &[&Origins]) {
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
    pub(super) fn values<'a>(&self, part: MappedRecords<'a>, field: &'a str) -> Vec<Value<'a>> {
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
    pub(in crate::orders::import) fn is_empty(&self, value: &Value<'_>) -> bool {
        value.is_empty(self.is_csv(value.line))
    }

    pub(super) fn is_csv(&self, line: Line) -> bool {
        if line.is_of_items() { self.notation.are_items_csv } else { self.notation.is_csv }
    }

    /// The value of a field, on which all lines that have one must agree.
    pub(super) fn optional<'a, T: PartialEq>(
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

    pub(super) fn required<'a, T: PartialEq>(
        &self,
        part: MappedRecords<'a>,
        field: &'a str,
        read: impl Fn(Value<'a>) -> Result<T, String>,
    ) -> Result<(T, Value<'a>), String> {
        self.optional(part, field, read)?.ok_or_else(|| part.lacks(field))
    }

    /// Takes a value without digits for no value, and otherwise fails with the error of reading it.
    pub(super) fn ignore_words<T>(
        &self,
        part: MappedRecords<'_>,
        field: &str,
        why: String,
    ) -> Result<Option<T>, String> {
        let values = part.records.iter().filter_map(|record| record.value(field, &part.origins[field]));
        let mut texts = values.filter_map(|value| value.text());
        if texts.any(|text| text.contains(|sign: char| sign.is_ascii_digit())) { Err(why) } else { Ok(None) }
    }
}

impl MappedRecords<'_> {
    /// Whether the file or an option has this field. It is then never derived from others.
    pub(super) fn expects(&self, field: &str) -> bool {
        let origin = &self.origins[field];
        origin.is_mapped
            || origin.default.is_some()
            || self.records.iter().any(|record| record.value(field, origin).is_some())
    }

    pub(super) fn lacks(&self, field: &str) -> String {
        let name = match field {
            "total" => "items.total",
            "order_id" if self.records[0].line.is_of_items() => "items.order_id",
            _ => field,
        };
        self.records[0].lacks(name, &self.origins[field])
    }
}
