//! Fuzzes the files that `trivet import` reads (CSV, JSON lines, exports and gzip), and the templates for keys.
//!
//! The first line of an input is the template. If it is empty, the file is an export. Letters before a tab in this line
//! say how the file is written and read (see `ReadOptions`). The rest of the input is the file.
//!
//! The result must be rows or an error. It must not depend on how the file is divided into reads. Line numbers never
//! decrease. Rows contain what the file says, and exports are imported unchanged.
#![no_main]

mod support;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io::{Cursor, Read, Write};

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use libfuzzer_sys::fuzz_target;
use serde_json::value::RawValue;
use serde_json::{Map, Value};
use trivet_base::types::Template;
use trivet_cli::common::text;
use trivet_cli::import::cell::Mark;
use trivet_cli::import::rows::{Format, Row, Rows, Shape};

/// Memory that every input may use, whatever its length: for two read buffers, for decompression, and for JSON that
/// takes much memory per byte.
const CONSTANT: usize = 8 << 20;

fuzz_target!(|data: &[u8]| support::with_memory_limit(data, CONSTANT, check));

/// How an input is read.
struct ReadOptions {
    /// The format of the file; `None` if the import detects it from the first character.
    format: Option<Format>,
    /// Whether numbers have a decimal comma.
    comma: bool,
    /// Maximum number of bytes per read. Small values place buffer boundaries everywhere.
    step: usize,
    /// Whether the file is compressed before it is read.
    packed: bool,
    /// Whether the first field of the template stays text.
    as_text: bool,
}

impl ReadOptions {
    fn of(letters: &str) -> ReadOptions {
        let has = |letter| letters.contains(letter);
        let step = letters.bytes().find(u8::is_ascii_digit).map_or(usize::MAX, |digit| usize::from(digit - b'0') + 1);
        let format = if has('j') { Format::Jsonl } else { Format::Csv };
        ReadOptions {
            format: (!has('u')).then_some(format),
            comma: has('c'),
            step,
            packed: has('z'),
            as_text: has('t'),
        }
    }
}

fn check(data: &[u8]) {
    let line = data.iter().position(|&byte| byte == b'\n').unwrap_or(data.len());
    let (head, file) = (&data[..line], data.get(line + 1..).unwrap_or_default());
    let Ok(head) = std::str::from_utf8(head) else { return };
    let (manner, template) = head.split_once('\t').unwrap_or(("", head));
    let manner = ReadOptions::of(manner);
    let key = match Template::parse(template) {
        Ok(template) => Some(template),
        Err(why) => {
            assert!(!why.is_empty());
            if !template.is_empty() {
                return;
            }
            None
        }
    };
    if let Some(key) = &key {
        template_round_trips(key);
    }
    let fields = key.iter().flat_map(Template::fields).map(str::to_owned);
    let shape = Shape {
        format: manner.format,
        text: fields.take(usize::from(manner.as_text)).collect(),
        key,
        decimal: manner.comma.then_some(Mark::Comma),
        ..Shape::default()
    };

    let gzipped = file.starts_with(&[0x1f, 0x8b]);
    let whole = read(file.to_vec(), usize::MAX, &shape);
    let pieces = read(file.to_vec(), manner.step, &shape);
    if gzipped && whole.1.is_some() {
        // A damaged gzip file always causes an error, but the number of rows before the error depends on how much is
        // decompressed at once.
        assert!(pieces.1.is_some() && whole.0.iter().zip(&pieces.0).all(|(one, two)| one == two));
    } else {
        assert_eq!(pieces, whole, "cut into reads of {} bytes", manner.step);
    }
    if manner.packed && !gzipped {
        assert_eq!(read(pack(file), manner.step, &shape), whole, "packed");
    }
    let lines: Vec<u64> = whole.0.iter().map(|row| row.line).collect();
    assert!(lines.is_sorted() && lines.first().is_none_or(|&line| line > 0));
    let says_where = |error: String| error.starts_with("line ") && !error.starts_with("line 0");
    assert!(whole.1.is_none_or(|error| error.starts_with("the file is ") || says_where(error)));
    match shape.format {
        Some(Format::Csv) if is_plain(file) && !has_totals(file, &shape) => csv_rows(file, &shape, &whole.0),
        Some(Format::Jsonl) if shape.key.is_some() => {
            whole.0.iter().for_each(|row| drop(serde_json::from_slice::<Map<String, Value>>(&row.value)));
        }
        _ => {}
    }
    exports_are_imported_unchanged(file);
}

/// Reads the file up to the first error. Returns the rows, and the error if there is one.
fn read(file: Vec<u8>, step: usize, shape: &Shape) -> (Vec<Row>, Option<String>) {
    let mut found = Vec::new();
    let mut rows = match Rows::new(Stepping { inner: Cursor::new(file), step }, shape.clone()) {
        Ok(rows) => rows,
        Err(error) => return (found, Some(error)),
    };
    while let Some(row) = rows.next() {
        match row {
            Ok(row) => found.push(row),
            Err(error) => return (found, Some(error)),
        }
    }
    assert!(rows.next().is_none_or(|row| row.is_err()), "a row follows the end of the file");
    (found, None)
}

/// Whether the import leaves out a line of totals, so that records and rows do not correspond.
fn has_totals(file: &[u8], shape: &Shape) -> bool {
    let Ok(mut rows) = Rows::new(Cursor::new(file.to_vec()), shape.clone()) else { return false };
    while let Some(Ok(_)) = rows.next() {}
    rows.lines_of_totals() > 0
}

/// A reader that returns at most `step` bytes at a time.
struct Stepping<R> {
    inner: R,
    step: usize,
}

impl<R: Read> Read for Stepping<R> {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        let length = buffer.len().min(self.step);
        self.inner.read(&mut buffer[..length])
    }
}

fn pack(file: &[u8]) -> Vec<u8> {
    let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
    packed.write_all(file).expect("writing to memory succeeds");
    packed.finish().expect("writing to memory succeeds")
}

/// Reconstructs the text of a template from a key made with it, and checks that the text parses to the same template.
fn template_round_trips(template: &Template) {
    const MARK: &str = "\u{1}";
    let made = template.key(|_| Ok(Cow::Borrowed(MARK))).expect("every field is there");
    let made = std::str::from_utf8(&made).expect("a key made of text is text");
    let names: Vec<&str> = template.fields().collect();
    assert!(!names.is_empty() && names.iter().all(|name| !name.is_empty()));
    if made.matches(MARK).count() == names.len() {
        let mut literals = made.split(MARK).map(|text| text.replace('{', "{{").replace('}', "}}"));
        let mut written = literals.next().expect("splitting gives at least one part");
        for (name, literal) in names.iter().zip(literals) {
            written.push_str(&format!("{{{name}}}{literal}"));
        }
        assert_eq!(Template::parse(&written).as_ref(), Ok(template), "{written}");
    }
    assert!(template.key(|_| Ok(Cow::Borrowed(""))).is_err(), "an empty field must be refused in a key");
    assert_eq!(template.key(|_| Err("gone".to_owned())), Err("gone".to_owned()));
}

/// Whether a file contains nothing that the import reads differently from the `csv` crate.
fn is_plain(file: &[u8]) -> bool {
    let special = |byte: &u8| !byte.is_ascii() || matches!(byte, b' ' | b';' | b'\t' | b'|' | b'=' | 0x0b | 0x0c | 0);
    !file.starts_with(&[0x1f, 0x8b]) && !file.iter().any(special)
}

/// Compares each row with the CSV record that it was made from.
fn csv_rows(file: &[u8], shape: &Shape, rows: &[Row]) {
    let mut reader = csv::ReaderBuilder::new().has_headers(false).flexible(true).from_reader(file);
    let mut records = reader.records().map_while(Result::ok).filter(|record| !record.iter().all(str::is_empty));
    let Some(names) = records.next() else { return assert!(rows.is_empty()) };
    let wanted = shape.key.iter().flat_map(Template::fields).chain(shape.text.iter().map(String::as_str));
    if !wanted.into_iter().all(|field| names.iter().any(|name| name == field)) {
        return;
    }
    for row in rows {
        let record = records.next().expect("a record for each row");
        let Some(template) = &shape.key else { continue };
        let document: BTreeMap<String, &RawValue> = serde_json::from_slice(&row.value).expect("a document is JSON");
        let said = |name: &str| {
            let value = document.get(name).ok_or_else(|| "no such field".to_owned())?.get();
            Ok(serde_json::from_str::<String>(value).map_or(Cow::Borrowed(value), Cow::Owned))
        };
        assert_eq!(Ok(&row.key), template.key(said).as_ref());
        // The import trims the names of columns.
        for (name, text) in names.iter().map(str::trim).zip(&record).filter(|(name, _)| !name.is_empty()) {
            let value = document.get(name).expect("every column is a field").get();
            nothing_is_lost(value, text);
            assert!(!shape.text.iter().any(|kept| kept == name) || value.starts_with('"'));
        }
    }
}

/// Checks that a JSON value has the same content as the text of its CSV field.
fn nothing_is_lost(value: &str, text: &str) {
    match value.as_bytes()[0] {
        b'n' => assert_eq!(text, ""),
        b't' | b'f' => assert!(text.trim().eq_ignore_ascii_case(value)),
        b'"' => assert_eq!(serde_json::from_str::<String>(value).expect("text"), text::unguarded(text)),
        _ => {
            let digits = |text: &str| text.chars().filter(|c| !matches!(c, '.' | ',' | '\'')).collect::<String>();
            assert_eq!(digits(value), digits(text.trim()));
        }
    }
}

/// Writes rows of any bytes as `trivet export` does. The import must return the same rows: all of them from JSON lines,
/// and rows of text also from CSV.
fn exports_are_imported_unchanged(bytes: &[u8]) {
    let mut input = support::Pieces(&bytes[..bytes.len().min(400)]);
    let (mut lines, mut table) = (String::new(), csv::Writer::from_writer(Vec::new()));
    let (mut all, mut texts) = (Vec::new(), Vec::new());
    table.write_record(["key", "value"]).expect("writing to memory succeeds");
    while !input.0.is_empty() {
        let (key, value) = (input.piece(), input.piece());
        let mut line = Map::new();
        text::insert(&mut line, "key", key);
        text::insert(&mut line, "value", value);
        lines.push_str(&Value::from(line).to_string());
        lines.push('\n');
        let row = (Bytes::copy_from_slice(key), Bytes::copy_from_slice(value));
        if let (false, Ok(key), Ok(value)) = (key.is_empty(), std::str::from_utf8(key), std::str::from_utf8(value)) {
            table.write_record([&*text::guarded(key), &*text::guarded(value)]).expect("writing to memory succeeds");
            texts.push(row.clone());
        }
        all.push(row);
    }
    let table = table.into_inner().expect("writing to memory succeeds");
    for (file, format, expected) in [(lines.into_bytes(), Format::Jsonl, all), (table, Format::Csv, texts)] {
        let shape = Shape { format: Some(format), ..Shape::default() };
        let (rows, error) = read(file, usize::MAX, &shape);
        assert_eq!(error, None);
        assert_eq!(rows.into_iter().map(|row| (row.key, row.value)).collect::<Vec<_>>(), expected);
    }
}
