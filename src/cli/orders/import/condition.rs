//! Decides by the expression of `--where` which lines of a file belong to orders.
//!
//! A view leaves out a document for which its condition is null. Here that is an error: many exports have the fields of
//! an order only on its first line, and the order would lose its other items.

use std::collections::BTreeSet;

use super::convert::JsonObject;
use super::expression::{self, Expression};
use super::record::{FileRecord, without_formula};

/// The compiled value of `--where`.
pub struct Condition {
    expression: Expression,
    is_csv: bool,
}

impl Condition {
    /// Compiles a condition. `header` is `None` for a JSON file.
    pub fn compile(text: &str, header: Option<&[String]>) -> Result<Condition, String> {
        if !expression::reads_doc(text) {
            return Err(r#"--where reads no column: write it like 'doc.Type == "Order"'"#.to_owned());
        }
        let expression = Expression::compile(text, 0, header).map_err(|why| format!("--where: {why}"))?;
        Ok(Condition { expression, is_csv: header.is_some() })
    }

    /// The columns that it names.
    pub fn columns(&self) -> &BTreeSet<String> {
        &self.expression.columns
    }

    /// Whether a line passes. The error starts with its number.
    pub fn keeps(&self, record: &FileRecord<'_>) -> Result<bool, String> {
        let mut document = JsonObject::default();
        let columns = record.fields.keys().filter(|name| self.expression.reads_all || self.columns().contains(*name));
        for column in columns {
            let Some(cell) = record.cell(column, column).filter(|cell| !cell.is_empty(self.is_csv)) else { continue };
            match cell.text().filter(|_| self.is_csv && cell.is_text()) {
                Some(text) => document.add_text(column, without_formula(&text)),
                None => document.add(column, cell.json),
            }
        }

        let failed = |why: &str| format!("line {}: --where: {why}", record.line);
        match self.expression.evaluate(&document.into_json()).map_err(|why| failed(&why))?.as_str() {
            "true" => Ok(true),
            "false" => Ok(false),
            "null" => Err(failed(
                "the condition reads an empty value, so it is neither true nor false: \
                 select by a column that every line fills, or test the value with has()",
            )),
            _ => Err(failed("the result is neither true nor false: write a comparison")),
        }
    }
}
