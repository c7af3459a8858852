//! Orders as CSV for a spreadsheet: one row for each order, in which the text of users stays text.

use serde::Serialize;
use trivet_client::orders::{Found, Item, Money, Order, OwnFields};

use super::render::json_text;
use crate::common::exit::Ended;
use crate::common::text;
use crate::common::time::show_time_ms;
use crate::export::csv_line;
use crate::export_fields;

/// The columns before those of the own fields.
const COLUMNS: [&str; 17] = [
    "order_id",
    "business_key",
    "user_id",
    "status",
    "step",
    "archived",
    "currency",
    "ordered",
    "received",
    "total_refunded",
    "kept",
    "credit",
    "created",
    "updated",
    "changed",
    "changed_ms",
    "items",
];
/// Spreadsheets show a longer whole number as 1.2E+11, and save it so.
const DIGITS_MAX: usize = 11;

/// The layout of the rows.
pub struct Sheet<'a> {
    /// The fields that have columns of their own. Without any, one column has all own fields as JSON.
    fields: &'a [String],
    /// For each of them: whether a row has had a value.
    has_value: Vec<bool>,
}

/// An item in the column `items`.
#[derive(Serialize)]
struct SheetItem<'a> {
    #[serde(flatten)]
    item: &'a Item,
    #[serde(skip_serializing_if = "Option::is_none")]
    trivet_returned: Option<u32>,
    #[serde(flatten)]
    fields: &'a OwnFields,
}

impl<'a> Sheet<'a> {
    /// A sheet with columns for these fields.
    pub fn new(fields: &'a [String]) -> Sheet<'a> {
        Sheet { fields, has_value: vec![false; fields.len()] }
    }

    /// The line with the names of the columns.
    pub fn header(&self) -> Ended<Vec<u8>> {
        let own = self.fields.iter().map(String::as_str).chain(self.fields.is_empty().then_some("fields"));
        let mut line = Vec::new();
        csv_line(COLUMNS.into_iter().chain(own), &mut line)?;
        Ok(line)
    }

    /// Appends the row of an order.
    pub fn row(&mut self, Found { order, archived, .. }: &Found, into: &mut Vec<u8>) -> Ended<()> {
        let Money { ordered, received, total_refunded, kept, .. } = order.money();
        let fixed: [String; COLUMNS.len()] = [
            as_text(order.order_id.clone()),
            as_text(order.business_key.clone()),
            as_text(order.user_id.clone()),
            order.status.to_string(),
            as_text(order.step().unwrap_or_default()),
            archived.to_string(),
            as_text(order.currency().unwrap_or_default()),
            ordered.to_string(),
            received.to_string(),
            total_refunded.to_string(),
            kept.to_string(),
            order.credit().map(|credit| credit.to_string()).unwrap_or_default(),
            show_time_ms(order.created_ms),
            show_time_ms(order.updated_ms),
            order.changed_ms().map(show_time_ms).unwrap_or_default(),
            order.changed_ms().map(|ms| ms.to_string()).unwrap_or_default(),
            items(order)?,
        ];

        let own = self.own_cells(order)?;
        let cells = Vec::from_iter(fixed.iter().chain(&own).map(|cell| text::guarded(cell)));
        csv_line(cells.iter().map(|cell| &**cell), into)
    }

    fn own_cells(&mut self, order: &Order) -> Ended<Vec<String>> {
        if self.fields.is_empty() {
            return Ok(vec![order.own_fields().to_string()]);
        }

        let document = json_text(order)?;
        let cells = export_fields::cells_with(self.fields, order.order_id.as_bytes(), document.as_bytes(), as_text)?;
        self.has_value.iter_mut().zip(&cells).for_each(|(has_value, cell)| *has_value |= !cell.is_empty());
        Ok(cells)
    }

    /// The chosen fields that no row has had.
    pub fn empty_columns(&self) -> impl Iterator<Item = &String> {
        self.fields.iter().zip(&self.has_value).filter(|(_, has_value)| !**has_value).map(|(field, _)| field)
    }
}

fn items(order: &Order) -> Ended<String> {
    let items = order.items.iter().zip(order.returned()).enumerate().map(|(index, (item, returned))| SheetItem {
        item,
        trivet_returned: Some(returned).filter(|pieces| *pieces > 0),
        fields: order.fields.of_item(index),
    });
    json_text(&Vec::from_iter(items))
}

/// Puts an apostrophe before a text that a spreadsheet would change, because it takes it for a number, a date or a time.
fn as_text(text: String) -> String {
    let is_digit = |sign: char| sign.is_ascii_digit();
    let is_numeric =
        text.contains(is_digit) && text.chars().all(|sign| is_digit(sign) || " +-.,/:%()eE".contains(sign));
    let stays = text.chars().all(is_digit) && text.len() <= DIGITS_MAX && (text == "0" || !text.starts_with('0'));
    if is_numeric && !stays { format!("'{text}") } else { text }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_text_that_a_spreadsheet_would_change_gets_an_apostrophe() {
        for changed in
            ["01067", "4111111111111111", "+4915112345", "1e5", "1.10", "2024-1", "3/4", "12:30", "(5)", " 7"]
        {
            assert_eq!(as_text(changed.to_owned()), format!("'{changed}"));
        }
        for same in ["", "0", "42", "99999999999", "cart-17", "e", "-", "7 Mill Lane"] {
            assert_eq!(as_text(same.to_owned()), same);
        }
    }
}
