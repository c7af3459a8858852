//! Recognizes the lines of totals in a CSV file.
//!
//! Such a line begins with a word such as `Total` or with an empty cell, and has no other words. That alone proves
//! nothing, because a brand can have this name. So its numbers must also be the sums of their columns.

use super::cell::Cell;

/// The words with which spreadsheets label totals, in lower case.
const LABELS: [&str; 24] = [
    "total",
    "totals",
    "subtotal",
    "sum",
    "summe",
    "gesamt",
    "gesamtsumme",
    "zwischensumme",
    "ergebnis",
    "gesamtergebnis",
    "totale",
    "totales",
    "totaal",
    "totalt",
    "totaux",
    "somme",
    "suma",
    "summa",
    "razem",
    "celkem",
    "toplam",
    "итого",
    "合計",
    "合计",
];
/// A spreadsheet rounds a sum to cents.
const ROUNDING: f64 = 0.005_1;
/// The relative error of a sum of many doubles.
const IMPRECISION: f64 = 1e-10;
/// Without a label, a line must sum up this many rows. The sum of fewer rows is often chance.
const UNLABELLED_ROWS_MIN: u64 = 3;

/// What a line is.
#[derive(Debug, PartialEq, Eq)]
pub enum LineKind {
    /// An ordinary row.
    Row,
    /// The sums of rows above it.
    Totals,
    /// It has the label and the form of totals, but other numbers.
    Unclear,
    /// It has the sums, but also the form of a row, such as that of a brand `Total`. Only as the last line is it totals.
    TotalsIfLast,
    /// It follows such a line.
    AfterUnclear,
}

/// The sums of the rows so far.
#[derive(Default)]
pub struct ColumnSums {
    columns: Vec<ColumnSum>,
    rows: u64,
    must_end: bool,
}

#[derive(Clone, Default)]
struct ColumnSum {
    all: f64,
    /// The sum of the rows since the last line of totals.
    section: f64,
    has_gaps: bool,
    has_text: bool,
}

impl ColumnSums {
    /// Judges the next line, and adds it to the sums if it is a row.
    pub fn add(&mut self, cells: &[Cell<'_>]) -> LineKind {
        self.columns.resize(self.columns.len().max(cells.len()), ColumnSum::default());
        let kind = if self.must_end { LineKind::AfterUnclear } else { self.judge(cells) };
        self.must_end = kind == LineKind::TotalsIfLast;
        if kind != LineKind::Row {
            self.columns.iter_mut().for_each(|column| column.section = 0.0);
            return kind;
        }

        self.rows += 1;
        for (column, cell) in self.columns.iter_mut().zip(cells) {
            let number = number(cell).unwrap_or_default();
            column.all += number;
            column.section += number;
            column.has_gaps |= *cell == Cell::Null;
            column.has_text |= matches!(cell, Cell::Text(_));
        }
        kind
    }

    fn judge(&self, cells: &[Cell<'_>]) -> LineKind {
        let first = cells.iter().position(|cell| *cell != Cell::Null).unwrap_or_default();
        let has_label = matches!(cells.get(first), Some(Cell::Text(text)) if is_label(text));
        if self.rows == 0 || !(has_label || first > 0) {
            return LineKind::Row;
        }

        let rest = || cells.iter().zip(&self.columns).skip(first + usize::from(has_label));
        let values = rest().filter(|(cell, _)| **cell != Cell::Null).count();
        let sums = rest().filter(|(cell, column)| number(cell).is_some_and(|number| column.has_sum(number))).count();
        if values == 0 || rest().any(|(cell, _)| is_word(cell)) {
            let is_label_among_numbers = has_label && !self.columns[first].has_text;
            return if is_label_among_numbers && sums > 0 { LineKind::Totals } else { LineKind::Row };
        }

        if !has_label {
            let is_totals = sums == values && !self.columns[0].has_gaps && self.rows >= UNLABELLED_ROWS_MIN;
            return if is_totals { LineKind::Totals } else { LineKind::Row };
        }

        let has_new_gap = cells.iter().zip(&self.columns).any(|(cell, column)| *cell == Cell::Null && !column.has_gaps);
        let is_unlike_rows = has_new_gap || !self.columns[first].has_text;
        let is_one_word = matches!(cells[first], Cell::Text(label) if !label.trim().contains(' '));
        match is_unlike_rows {
            true if sums > 0 => LineKind::Totals,
            true => LineKind::Unclear,
            false if sums < values || self.rows == 1 => LineKind::Row,
            false if is_one_word => LineKind::TotalsIfLast,
            false => LineKind::Totals,
        }
    }
}

impl ColumnSum {
    fn has_sum(&self, number: f64) -> bool {
        [self.all, self.section].iter().any(|sum| (sum - number).abs() <= ROUNDING + sum.abs() * IMPRECISION)
    }
}

fn number(cell: &Cell<'_>) -> Option<f64> {
    if let Cell::Number(number) = cell { number.parse().ok() } else { None }
}

/// An amount with a currency sign is no word.
fn is_word(cell: &Cell<'_>) -> bool {
    matches!(cell, Cell::Bool(_)) || matches!(cell, Cell::Text(text) if text.contains(char::is_alphabetic))
}

/// Accepts `Total:`, and the labels of groups, such as `Grand Total` and `East Total`.
fn is_label(text: &str) -> bool {
    let last = text.trim().trim_end_matches(':').split_whitespace().next_back().unwrap_or_default();
    LABELS.contains(&last.to_lowercase().as_str())
}
