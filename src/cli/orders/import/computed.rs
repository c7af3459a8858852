//! Evaluates the expressions of a mapping for the records of an order or of an item.
//!
//! Exports often write the fields of an order only on its first line. So an expression sees each line with its empty
//! cells filled from the other lines. The results must agree, like the values of a column.

use std::collections::BTreeSet;

use trivet_client::orders::own_fields::LATE_PAYMENT_FIELD;

use super::convert::{Converter, JsonObject};
use super::expression::Expression;
use super::mapping::{Origins, REFUNDED_FIELD};
use super::money::WrittenMoney;
use super::numbers;
use super::record::{FileRecord, Value};

/// The expressions for these fields get `$2.70` as a number.
const MONEY_FIELDS: [&str; 5] = ["amount", "price", "total", REFUNDED_FIELD, LATE_PAYMENT_FIELD];
const ID_FIELDS: [&str; 4] = ["order_id", "business_key", "user_id", "product_id"];

impl Converter {
    /// Stores the results of all expressions among `origins` in the records.
    pub(super) fn compute_all(&self, origins: &Origins, records: &mut [FileRecord<'_>]) -> Result<(), String> {
        for (field, origin) in origins {
            if let Some(expression) = &origin.expression {
                self.compute(field, expression, records)?;
            }
        }
        Ok(())
    }

    /// Stores the result of one expression in each record.
    pub(super) fn compute(
        &self,
        field: &str,
        expression: &Expression,
        records: &mut [FileRecord<'_>],
    ) -> Result<(), String> {
        let documents = self.documents(field, expression, records)?;
        let mut last: Option<(String, String)> = None;
        for (record, document) in records.iter_mut().zip(documents) {
            let result = match last {
                Some((same, result)) if same == document => result,
                _ => expression.evaluate(&document).map_err(|why| format!("line {}: {field}: {why}", record.line))?,
            };
            record.computed.push((expression.number, result.clone()));
            last = Some((document, result));
        }
        Ok(())
    }

    /// For each record, the `doc` of an expression. It has no empty fields, so they are null as in SQL.
    fn documents(
        &self,
        field: &str,
        expression: &Expression,
        records: &[FileRecord<'_>],
    ) -> Result<Vec<String>, String> {
        let mut columns: BTreeSet<&String> = expression.columns.iter().collect();
        if expression.reads_all {
            columns.extend(records.iter().flat_map(|record| record.fields.keys()));
        }

        let mut documents: Vec<JsonObject> = records.iter().map(|_| JsonObject::default()).collect();
        for column in columns {
            let cells = records.iter().map(|record| record.cell(field, column).filter(|cell| !self.is_empty(cell)));
            let Some(first) = cells.clone().flatten().next() else { continue };
            for (document, cell) in documents.iter_mut().zip(cells) {
                document.add(column, self.input(cell.unwrap_or(first))?);
            }
        }
        Ok(documents.into_iter().map(JsonObject::into_json).collect())
    }

    /// The JSON of a cell, as an expression gets it.
    fn input(&self, cell: Value<'_>) -> Result<String, String> {
        let Some(text) = cell.text().filter(|_| cell.is_text()) else {
            if ID_FIELDS.contains(&cell.field) && cell.text().is_some() {
                cell.read(|digits| numbers::id(digits).map(drop))?;
            }
            return Ok(cell.json.to_owned());
        };

        if MONEY_FIELDS.contains(&cell.field) && WrittenMoney::parse(&text).is_some() {
            return Ok(self.money(cell)?.to_string());
        }
        Ok(self.without_text_marker(cell))
    }
}
