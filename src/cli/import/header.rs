//! Detects the layout of a CSV file from its beginning: the separator, the column names and the decimal mark.
//!
//! The command line requires some columns, for example those in the key template. The separator is the one that gives a
//! header with all required columns. If a column differs from the command line only in letter case, it gets the name
//! from the command line. If the layout is ambiguous, the error names the option that resolves it.

use super::cell::{DecimalMark, Mark, shown_mark};
use super::decode::{DecodedText, HEAD_BYTES};
use super::records::{LineCounter, Records};
use super::rows::{LINE_FIELD, Shape};
use crate::common::text;

/// Candidate separators, in order of preference.
pub const SEPARATORS: [char; 4] = [',', ';', '\t', '|'];
/// Number of records to search for the header if the first record is not the header. The error message names the line
/// on which the header is.
const SEARCHED_RECORDS: usize = 30;
/// Maximum length of a list of column names in a message, in characters.
const NAMES_WIDTH: usize = 200;

/// A column of the file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CsvColumn {
    /// A column that becomes a field of the documents.
    Named(String),
    /// A column without a name in the header. It must be empty.
    Nameless,
    /// A column that the user chose to skip.
    Skipped,
}

/// The layout of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CsvLayout {
    /// Separator between two fields.
    pub separator: u8,
    /// Whether every separator is followed by a space.
    pub spaced: bool,
    /// One entry for each field of a record.
    pub columns: Vec<CsvColumn>,
    /// If the first rows leave it unknown, a later row can still set it.
    pub decimal: DecimalMark,
    /// Whether the first record is the header.
    pub in_file: bool,
    /// A note for the user about the column names.
    pub note: Option<String>,
}

/// The fields of a record and the line on which it starts.
struct CsvRecord {
    line: u64,
    fields: Vec<String>,
}

impl CsvLayout {
    /// Detects the layout from the next part of the text, without consuming it.
    pub fn read(
        text: &mut DecodedText,
        shape: &Shape,
        separator: Option<char>,
        lines: LineCounter,
    ) -> Result<CsvLayout, String> {
        // For most files the first line is enough. Only whole lines are split into records, because a record that is
        // cut off within quotes can look complete.
        let head = text.head(has_line);
        let end = head.iter().rposition(|byte| matches!(byte, b'\n' | b'\r')).map_or(0, |last| last + 1);
        let first = CsvLayout::detect(&head[..end], shape, separator, lines);
        if let Ok(header) = first
            && header.note.is_none()
            && header.separator == separator.unwrap_or(SEPARATORS[0]) as u8
            && (header.decimal == DecimalMark::Separated || shape.decimal.is_some())
        {
            return Ok(header);
        }

        // Any other layout needs more rows, although reading them may block on a pipe.
        let head = text.head(|_| false).to_vec();
        if let Some(trouble) = text.trouble().filter(|_| !has_line(&head)) {
            return Err(format!("line {}: {trouble}", lines.line));
        }
        if head.len() >= HEAD_BYTES && !has_line(&head) && shape.columns.is_none() {
            return Err(format!(
                "line {}: the header is longer than {HEAD_BYTES} bytes; shorten it, or import JSON documents",
                lines.line
            ));
        }
        CsvLayout::detect(&head, shape, separator, lines)
    }

    /// Detects the layout from the first part of a text.
    fn detect(head: &[u8], shape: &Shape, separator: Option<char>, lines: LineCounter) -> Result<CsvLayout, String> {
        let candidates = separator.map_or(SEPARATORS.to_vec(), |separator| vec![separator]);
        let mut layouts = Vec::new();
        let mut failure = None;
        for separator in candidates {
            match records(head, separator, lines) {
                Ok(records) => layouts.push((separator, records)),
                Err(error) => failure = failure.or(Some(error)),
            }
        }
        if let (true, Some(error)) = (layouts.is_empty(), &failure) {
            return Err(error.clone());
        }

        let required = required(shape);
        if required.is_empty() {
            // Every separator fits, so the one that gives the most columns comes first.
            layouts.sort_by_key(|(_, records)| std::cmp::Reverse(records.first().map(|record| record.fields.len())));
        }
        let found = match &shape.columns {
            Some(names) => with_names(&layouts, names, &required),
            None => with_header(&layouts, &required, shape),
        };
        // If no separator gives the required columns, report the first parse error, if there was one: a wrong quote is
        // the likely cause.
        let found = found.map_err(|error| failure.unwrap_or(error))?;

        let DetectedColumns { at, columns, note } = found;
        let (separator, records) = &layouts[at];
        let in_file = shape.columns.is_none();
        let decimal = match shape.decimal {
            Some(mark) => DecimalMark::Known(mark),
            None if *separator == ',' || shape.key.is_none() => DecimalMark::Separated,
            None => decimal_of(&records[usize::from(in_file)..], &columns, shape)?,
        };

        let first = String::from_utf8_lossy(head);
        let first = first.trim_start().lines().next().unwrap_or_default();
        let spaced = first.contains(*separator)
            && first.matches(*separator).count() == first.matches(&format!("{separator} ")).count();
        Ok(CsvLayout { separator: *separator as u8, spaced, columns, decimal, in_file, note })
    }
}

/// The names in the header, without consuming the text. Empty if the text has no readable header.
pub fn column_names(text: &mut DecodedText, separator: Option<char>) -> Vec<String> {
    // The first line may only name the separator.
    let head = text.head(has_line);
    let is_hint = |record: &CsvRecord| record.fields[0].to_ascii_lowercase().starts_with("sep=");
    let header = |separator| records(head, separator, LineCounter::at(1)).ok()?.into_iter().find(|it| !is_hint(it));

    let separators = separator.map_or(SEPARATORS.to_vec(), |separator| vec![separator]);
    let widest = separators.into_iter().rev().filter_map(header).max_by_key(|record| record.fields.len());
    widest.iter().flat_map(|record| &record.fields).map(|name| name.trim().to_owned()).collect()
}

/// Whether the text contains a complete line that is not empty.
pub fn has_line(head: &[u8]) -> bool {
    head.trim_ascii_start().iter().any(|byte| matches!(byte, b'\n' | b'\r'))
}

/// The columns, and the index of the separator with which they were found.
struct DetectedColumns {
    at: usize,
    columns: Vec<CsvColumn>,
    note: Option<String>,
}

/// Splits the first part of a text into records. Errors after the first record are ignored here; the reader of the
/// whole text reports them.
fn records(head: &[u8], separator: char, lines: LineCounter) -> Result<Vec<CsvRecord>, String> {
    let mut reader = reader(Records::new(DecodedText::in_memory(head.to_vec()), separator as u8, false, lines));
    let mut record = csv::StringRecord::new();
    let mut found = Vec::new();
    let cut_off = head.len() >= HEAD_BYTES;

    loop {
        match reader.read_record(&mut record) {
            Ok(true) if record.iter().all(|field| field.trim().is_empty()) => {}
            Ok(true) => found
                .push(CsvRecord { line: reader.get_ref().line(), fields: record.iter().map(str::to_owned).collect() }),
            Err(error) if found.is_empty() => return Err(error.to_string()),
            Ok(false) | Err(_) => {
                found.truncate(if cut_off { found.len().max(2) - 1 } else { found.len() });
                return Ok(found);
            }
        }
    }
}

/// Creates a `csv` reader that splits records into fields.
pub fn reader(records: Records) -> csv::Reader<Records> {
    let separator = records.separator();
    csv::ReaderBuilder::new().has_headers(false).flexible(true).delimiter(separator).from_reader(records)
}

/// The required columns, each with the names that it may have.
fn required(shape: &Shape) -> Vec<Vec<String>> {
    let one = |name: &str| vec![name.to_owned()];
    let mut required: Vec<_> = match &shape.key {
        Some(template) => template.fields().filter(|name| *name != LINE_FIELD).map(one).collect(),
        None => ["key", "value"].map(|name| vec![name.to_owned(), format!("{name}_hex")]).into(),
    };
    required.extend(shape.text.iter().chain(&shape.mapped).map(|name| one(name)));
    required
}

/// Returns the first required column that `names` does not contain.
fn missing<'a>(names: &[String], required: &'a [Vec<String>], same: fn(&str, &str) -> bool) -> Option<&'a str> {
    let there = |any_of: &&Vec<String>| any_of.iter().any(|name| names.iter().any(|known| same(known.trim(), name)));
    required.iter().find(|any_of| !there(any_of)).map(|any_of| &*any_of[0])
}

fn same(one: &str, other: &str) -> bool {
    one == other
}

fn same_letters(one: &str, other: &str) -> bool {
    one.to_lowercase() == other.to_lowercase()
}

/// Finds a separator with which the first record contains all required columns, and takes the columns from that record.
fn with_header(
    layouts: &[(char, Vec<CsvRecord>)],
    required: &[Vec<String>],
    shape: &Shape,
) -> Result<DetectedColumns, String> {
    for (other_case, alike) in [(false, same as fn(&str, &str) -> bool), (true, same_letters)] {
        for (at, (_, records)) in layouts.iter().enumerate() {
            let Some(header) = records.first() else { return Err("the file is empty".to_owned()) };
            if missing(&header.fields, required, alike).is_none() {
                let mut names: Vec<String> = header.fields.iter().map(|name| name.trim().to_owned()).collect();
                let note = other_case.then(|| follow_letter_case(&mut names, required));
                let columns = columns(&names, CsvColumn::Nameless).map_err(|error| {
                    format!(
                        "line {line}: the header {error}; name the columns with --skip-lines {line} --columns NAME,… (an \
                         empty name leaves a column out)",
                        line = header.line
                    )
                })?;
                return Ok(DetectedColumns { at, columns, note });
            }
        }
    }

    // No separator gives the required columns. The message shows the header as split by the separator that gives the
    // most fields.
    let fields = |records: &[CsvRecord]| records[0].fields.len();
    let (_, records) = layouts.iter().rev().max_by_key(|(_, records)| fields(records)).ok_or("no separator")?;
    let header = &records[0];
    let names: Vec<&str> = header.fields.iter().map(|name| name.trim()).filter(|name| !name.is_empty()).collect();

    let below = layouts.iter().flat_map(|(_, records)| records.iter().take(SEARCHED_RECORDS));
    let below = below
        .filter(|record| missing(&record.fields, required, same_letters).is_none())
        .map(|record| record.line)
        .min();
    let advice = match below {
        _ if shape.key.is_none() => "if the file is not a complete export, define the keys with --key".to_owned(),
        Some(line) => format!("line {line} has it: skip the lines above it with --skip-lines {}", line - 1),
        None if !shape.mapped.is_empty() => {
            "choose among these with --map FIELD=COLUMN, or name the columns of a file without a header with --columns"
                .to_owned()
        }
        None => {
            "skip lines above the header with --skip-lines, or name the columns of a file without one with --columns"
                .to_owned()
        }
    };

    Err(format!(
        "line {}: the header has no column '{}'; it has {}; {advice}",
        header.line,
        missing(&header.fields, required, same_letters).unwrap_or_default(),
        text::show_within(names.join(", ").as_bytes(), Some(NAMES_WIDTH)),
    ))
}

/// Takes the column names from the command line, and finds a separator that splits the first record into the same
/// number of fields.
fn with_names(
    layouts: &[(char, Vec<CsvRecord>)],
    names: &[String],
    required: &[Vec<String>],
) -> Result<DetectedColumns, String> {
    if let Some(name) = missing(names, required, same) {
        return Err(format!("--columns does not contain the required column '{name}'"));
    }
    let columns = columns(names, CsvColumn::Skipped).map_err(|error| format!("--columns {error}"))?;

    let fits =
        |(_, records): &(char, Vec<CsvRecord>)| records.first().is_none_or(|record| record.fields.len() == names.len());
    match layouts.iter().position(fits) {
        Some(at) => Ok(DetectedColumns { at, columns, note: None }),
        None => {
            let most =
                layouts.iter().filter_map(|(_, records)| records.first()).max_by_key(|record| record.fields.len());
            let (line, fields) = most.map_or((1, 0), |record| (record.line, record.fields.len()));
            Err(format!("line {line}: the row has {}, --columns names {}", text::count(fields, "field"), names.len()))
        }
    }
}

/// Makes columns from names. A duplicate name is an error.
fn columns(names: &[String], nameless: CsvColumn) -> Result<Vec<CsvColumn>, String> {
    for (at, name) in names.iter().enumerate() {
        if let Some(before) = names[..at].iter().position(|known| known == name && !name.is_empty()) {
            return Err(format!("has two columns named '{name}', {} and {}", before + 1, at + 1));
        }
    }

    let column = |name: &String| if name.is_empty() { nameless.clone() } else { CsvColumn::Named(name.clone()) };
    Ok(names.iter().map(column).collect())
}

/// Renames the columns to the letter case used on the command line, and returns a note about it.
fn follow_letter_case(names: &mut [String], required: &[Vec<String>]) -> String {
    let required: Vec<&str> = required.iter().flatten().map(|name| &**name).collect();
    let all_lower = required.iter().all(|name| *name == name.to_lowercase());
    for name in names.iter_mut() {
        match required.iter().find(|required| same_letters(required, name)) {
            Some(given) => *name = (*given).to_owned(),
            None if all_lower => *name = name.to_lowercase(),
            None => {}
        }
    }

    let names = text::show_within(names.join(", ").as_bytes(), Some(NAMES_WIDTH));
    format!("the letter case of the header differs from the command line; the fields of the documents are {names}")
}

/// Detects the decimal mark from the first rows.
fn decimal_of(rows: &[CsvRecord], columns: &[CsvColumn], shape: &Shape) -> Result<DecimalMark, String> {
    let mut seen: [Option<(Mark, u64, &str)>; 2] = [None, None];
    for row in rows {
        for (field, column) in row.fields.iter().zip(columns) {
            let CsvColumn::Named(name) = column else { continue };
            if shape.is_text(name) {
                continue;
            }
            if let Some(mark) = shown_mark(field) {
                seen[mark as usize].get_or_insert((mark, row.line, name.as_str()));
            }
        }
    }

    match seen {
        [Some((_, point_line, point)), Some((_, comma_line, comma))] => Err(format!(
            "line {comma_line}: column '{comma}' has a decimal comma, but column '{point}' has a decimal point on line {point_line}; choose --decimal comma or --decimal point: values with the other mark stay text"
        )),
        [Some((mark, ..)), None] | [None, Some((mark, ..))] => Ok(DecimalMark::Known(mark)),
        [None, None] => Ok(DecimalMark::Unknown),
    }
}
