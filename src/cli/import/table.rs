//! Reads the rows of a CSV file. Each row becomes a document with typed fields. In a file that `trivet export` wrote,
//! each row contains a key and its value instead.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::cell::{Cell, DecimalMark, Mix, Unclear, is_placeholder, shown_mark};
use super::decode::DecodedText;
use super::header::{CsvColumn, CsvLayout, SEPARATORS, has_line, reader};
use super::records::{LineCounter, Records, skip_line};
use super::rows::{LINE_FIELD, Row, Shape};
use super::totals::{ColumnSums, LineKind};
use crate::common::{text, time};

/// Maximum number of columns with mixed types that are listed after an import.
const MIXED_NAMED_MAX: usize = 10;
const UNCLEAR_TOTALS: &str = "the line looks like totals, but it does not have the sums of the rows above; remove it, \
                              or move it directly below the header if it is a row";
const AFTER_UNCLEAR_TOTALS: &str =
    "the line above can be totals or a row; remove it, or move it directly below the header if it is a row";

/// The rows of a CSV file.
pub struct CsvRows {
    reader: csv::Reader<Records>,
    record: csv::StringRecord,
    header: CsvLayout,
    /// For each column, its name and the types of its values.
    tallies: Vec<ColumnTypes>,
    sums: ColumnSums,
    /// The number of lines of totals, and the first one.
    pub totals: Option<(u64, u64)>,
}

/// A document as JSON, and its key fields as text.
type Document<'n> = (String, Vec<(&'n str, String)>);

/// The types of the values in a column.
#[derive(Debug, Default)]
struct ColumnTypes {
    name: String,
    name_json: String,
    as_text: bool,
    /// What [`Shape::mixed`] says about the column.
    known_mix: Option<Mix>,
    /// The first line with a text that cannot stand for a missing value.
    first_word: Option<u64>,
    /// The first lines with a text, a number and a boolean.
    first_lines: [Option<u64>; 3],
}

impl CsvRows {
    /// Reads the header of a text. `lines` contains the line number of the text's next byte.
    pub fn open(mut text: DecodedText, shape: &Shape, mut lines: LineCounter) -> Result<CsvRows, String> {
        let named = separator_line(text.head(has_line));
        if named.is_some() {
            skip_line(&mut text, &mut lines)?;
        }
        let header = CsvLayout::read(&mut text, shape, shape.separator.or(named), lines)?;

        let tallies = header.columns.iter().map(|column| {
            let name = if let CsvColumn::Named(name) = column { name.clone() } else { String::new() };
            ColumnTypes {
                name_json: serde_json::Value::from(&*name).to_string(),
                as_text: shape.is_text(&name),
                known_mix: shape.mixed.get(&name).copied(),
                name,
                ..ColumnTypes::default()
            }
        });
        let tallies = tallies.collect();

        let mut reader = reader(Records::new(text, header.separator, header.spaced, lines));
        let mut record = csv::StringRecord::new();
        // The header is the first record that is not blank.
        if header.in_file {
            while reader.read_record(&mut record).map_err(|error| error.to_string())? && is_blank(&record) {}
        }
        Ok(CsvRows { reader, record, header, tallies, sums: ColumnSums::default(), totals: None })
    }

    /// The next row; `None` at the end. Errors start with their line number. The boolean says whether more rows may
    /// follow.
    pub fn next(&mut self, shape: &Shape) -> Option<(Result<Row, String>, bool)> {
        loop {
            match self.reader.read_record(&mut self.record) {
                Ok(false) => return None,
                Err(error) => return Some((Err(error.to_string()), false)),
                // Skip blank rows. In an export, skip a row only if all its fields are empty, because a key may consist
                // of spaces.
                Ok(true)
                    if self.record.iter().all(str::is_empty) || (shape.key.is_some() && is_blank(&self.record)) => {}
                Ok(true) if self.is_footer() => return None,
                Ok(true) => {
                    let line = self.reader.get_ref().line();
                    let row = match self.kind_of_line(shape) {
                        LineKind::Row => self.row(shape, line),
                        LineKind::Totals | LineKind::TotalsIfLast => {
                            self.totals.get_or_insert((0, line)).0 += 1;
                            continue;
                        }
                        LineKind::Unclear => Err(UNCLEAR_TOTALS.to_owned()),
                        LineKind::AfterUnclear => Err(AFTER_UNCLEAR_TOTALS.to_owned()),
                    };
                    return Some((row.map_err(|error| format!("line {line}: {error}")), true));
                }
            }
        }
    }

    /// Whether the current record begins the closing lines of one of eBay's reports. It is too short to be a row.
    fn is_footer(&self) -> bool {
        self.record.len() < self.header.columns.len() && self.record.get(1) == Some("record(s) downloaded")
    }

    fn kind_of_line(&mut self, shape: &Shape) -> LineKind {
        // An export has no totals, and its keys may be any words.
        if shape.key.is_none() {
            return LineKind::Row;
        }
        let cell = |field| Cell::read(field, self.header.decimal).unwrap_or(Cell::Text(field));
        let cells: Vec<Cell<'_>> = self.record.iter().map(cell).collect();
        self.sums.add(&cells)
    }

    fn row(&mut self, shape: &Shape, line: u64) -> Result<Row, String> {
        let columns = &self.header.columns;
        let needed = columns.iter().rposition(|column| *column != CsvColumn::Nameless).map_or(0, |last| last + 1);
        if !(needed..=columns.len()).contains(&self.record.len()) {
            return Err(format!(
                "the row has {}, but the header has {}",
                text::count(self.record.len(), "field"),
                columns.len()
            ));
        }

        let has_value =
            |(column, field): (&CsvColumn, &str)| *column == CsvColumn::Nameless && !field.trim().is_empty();
        let nameless = columns.iter().zip(&self.record).position(has_value);
        if let Some(at) = nameless {
            return Err(format!(
                "column {} has a value, but no name in the header; name the columns with --columns, and skip the header \
                 with --skip-lines (an empty name leaves a column out)",
                at + 1
            ));
        }

        match &shape.key {
            Some(template) => {
                let (document, keys) =
                    self.document(line, &shape.nulls, |name| template.fields().any(|field| field == name))?;
                let key = template.key(|name| {
                    let found = keys.iter().find(|(known, _)| *known == name);
                    match found {
                        Some((_, value)) => Ok(value.as_str().into()),
                        None if name == LINE_FIELD => Ok(line.to_string().into()),
                        None => Err(format!("no column '{name}'")),
                    }
                })?;
                Ok(Row { line, key, value: document.into(), expires_ms: None })
            }
            None => self.exported(line, shape.hex),
        }
    }

    /// Converts the current record to a document.
    fn document(&mut self, line: u64, nulls: &[String], in_key: impl Fn(&str) -> bool) -> Result<Document<'_>, String> {
        let mut document = String::from("{");
        let mut keys = Vec::new();
        for (tally, field) in self.tallies.iter_mut().zip(&self.record).filter(|(tally, _)| !tally.name.is_empty()) {
            let plain = &*text::unguarded(field);
            let cell = if nulls.iter().any(|null| null == plain.trim()) {
                Cell::Null
            } else if tally.as_text || plain.len() < field.len() {
                Cell::Text(plain)
            } else {
                Cell::read(plain, self.header.decimal).map_err(|Unclear| {
                    format!(
                        "column '{name}' has an ambiguous number: 1.234 or 1,234 can mean 1234 or 1 and a fraction; choose --decimal point or --decimal comma, or keep the column as text with --text {name}",
                        name = tally.name
                    )
                })?
            };

            // The first number that shows a decimal mark decides for the rest of the file.
            if self.header.decimal == DecimalMark::Unknown
                && let Some(mark) = matches!(cell, Cell::Number(_)).then(|| shown_mark(plain)).flatten()
            {
                self.header.decimal = DecimalMark::Known(mark);
            }
            tally.add(&cell, line, in_key(&tally.name));
            let cell = match (tally.known_mix, cell) {
                (_, Cell::Null) | (Some(Mix::Placeholders), Cell::Text(_)) => Cell::Null,
                (Some(Mix::Text), _) => Cell::Text(plain),
                (_, cell) => cell,
            };

            if document.len() > 1 {
                document.push(',');
            }
            document.push_str(&tally.name_json);
            document.push(':');
            match &cell {
                Cell::Null => document.push_str("null"),
                Cell::Bool(truth) => document.push_str(if *truth { "true" } else { "false" }),
                Cell::Number(number) => document.push_str(number),
                Cell::Text(text) => document.push_str(&serde_json::Value::from(*text).to_string()),
            }

            if in_key(&tally.name) {
                let value = match cell {
                    Cell::Null => String::new(),
                    Cell::Bool(truth) => truth.to_string(),
                    Cell::Number(number) => number.into_owned(),
                    Cell::Text(text) => text.to_owned(),
                };
                keys.push((&*tally.name, value));
            }
        }

        document.push('}');
        Ok((document, keys))
    }

    /// Reads the key and value of an exported row.
    fn exported(&self, line: u64, hex: bool) -> Result<Row, String> {
        let field = |name: &str| {
            let at = self.tallies.iter().position(|tally| tally.name == name);
            at.and_then(|at| self.record.get(at))
        };
        let bytes = |name: &str| match field(name) {
            Some(digits) if hex => text::unhex(&text::unguarded(digits)),
            Some(text) => Ok(Bytes::copy_from_slice(text::unguarded(text).as_bytes())),
            None => text::unhex(field(&format!("{name}_hex")).unwrap_or_default()),
        };

        let expires = field("expires").filter(|time| !time.is_empty());
        let expires_ms = expires.map(|time| time::parse_time_ms(&text::unguarded(time))).transpose()?;
        Ok(Row { line, key: bytes("key")?, value: bytes("value")?, expires_ms })
    }

    /// Forgets the types in the last row, which starts on this line.
    pub fn disregard(&mut self, line: u64) {
        for tally in &mut self.tallies {
            for first in tally.first_lines.iter_mut().chain([&mut tally.first_word]) {
                *first = first.filter(|first| *first != line);
            }
        }
    }

    /// The columns whose values so far have several types.
    pub fn mixed_columns(&self) -> BTreeMap<String, Mix> {
        self.tallies.iter().filter_map(|tally| Some((tally.name.clone(), tally.mix()?))).collect()
    }

    /// Notes for the user about how the values were interpreted.
    pub fn notes(&self) -> Vec<String> {
        let mut notes: Vec<String> = self.header.note.iter().cloned().collect();
        notes
            .extend(self.totals.map(|(count, first)| {
                format!("left out {} of totals, first line {first}", text::count(count, "line"))
            }));

        let mixed: Vec<&ColumnTypes> = self.tallies.iter().filter(|tally| tally.known_mix.is_some()).collect();
        notes.extend(mixed.iter().take(MIXED_NAMED_MAX).map(|tally| {
            if tally.known_mix == Some(Mix::Placeholders) {
                return format!("column '{}' has null for its cells such as NA", tally.name);
            }
            let kinds = ["text", "a number", "a boolean"].into_iter().zip(tally.first_lines);
            let kinds: Vec<String> =
                kinds.filter_map(|(kind, line)| Some(format!("{kind} on line {}", line?))).collect();
            format!("column '{}' is text in all rows, because it has {}", tally.name, kinds.join(" and "))
        }));

        if mixed.len() > MIXED_NAMED_MAX {
            notes.push(format!(
                "another {} had cells of several types",
                text::count(mixed.len() - MIXED_NAMED_MAX, "column")
            ));
        }
        notes
    }
}

impl ColumnTypes {
    fn add(&mut self, cell: &Cell<'_>, line: u64, is_in_key: bool) {
        if matches!(cell, Cell::Text(text) if is_in_key || !is_placeholder(text)) {
            self.first_word.get_or_insert(line);
        }
        let kind = match cell {
            Cell::Null => return,
            Cell::Text(_) => 0,
            Cell::Number(_) => 1,
            Cell::Bool(_) => 2,
        };
        self.first_lines[kind].get_or_insert(line);
    }

    fn mix(&self) -> Option<Mix> {
        match self.first_lines.map(|line| line.is_some()) {
            [true, true, false] | [true, false, true] if self.first_word.is_none() => Some(Mix::Placeholders),
            [true, true, _] | [true, _, true] | [_, true, true] => Some(Mix::Text),
            _ => None,
        }
    }
}

/// Reads the separator from a first line such as `sep=;`, which is meant for Excel.
fn separator_line(head: &[u8]) -> Option<char> {
    let line = head.split(|byte| matches!(byte, b'\n' | b'\r')).next()?;
    let line = std::str::from_utf8(line).ok()?.trim_matches('"');
    let named = line.get(..4).filter(|start| start.eq_ignore_ascii_case("sep=")).and(line.get(4..))?;
    // If a spreadsheet has saved the file again, separators may follow on this line.
    let mut chars = named.chars();
    chars.next().filter(|separator| separator.is_ascii() && chars.all(|rest| SEPARATORS.contains(&rest)))
}

fn is_blank(record: &csv::StringRecord) -> bool {
    record.iter().all(|field| field.trim().is_empty())
}
