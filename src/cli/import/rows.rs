//! Reads the rows of a file as keys and values: CSV with a header, JSON documents, or the output of `trivet export`.

use std::collections::BTreeMap;
use std::io::{self, Read};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use trivet_base::types::Template;

use super::cell::{Mark, Mix};
use super::decode::{DecodedText, Encoding};
use super::documents::Documents;
use super::header::column_names;
use super::input::Input;
use super::records::{LineCounter, skip_line};
use super::table::CsvRows;

/// In a key template, `#line` means the line number, unless the row has a field of that name.
pub const LINE_FIELD: &str = "#line";

/// Input formats.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Format {
    /// Fields with a separator between them, below a header line
    Csv,
    /// JSON objects, one per line or in an array
    Jsonl,
}

impl Format {
    /// The format that the file name suggests.
    pub fn from_file_name(path: &Path) -> Option<Format> {
        let name = path.file_name()?.to_str()?.to_ascii_lowercase();
        let name = name.strip_suffix(".gz").unwrap_or(&name);
        match name.rsplit_once('.')?.1 {
            "csv" | "tsv" | "tab" => Some(Format::Csv),
            "jsonl" | "ndjson" | "json" => Some(Format::Jsonl),
            _ => None,
        }
    }
}

/// How rows are converted to keys and values.
#[derive(Clone, Debug, Default)]
pub struct Shape {
    /// Input format; `None`: detected from the first character.
    pub format: Option<Format>,
    /// Template for the keys; `None`: the file is an export and contains keys and values.
    pub key: Option<Template>,
    /// CSV fields that stay text.
    pub text: Vec<String>,
    /// Encoding of a file without a byte-order mark; `None`: UTF-8 or UTF-16, detected from the first bytes.
    pub encoding: Option<Encoding>,
    /// CSV separator; `None`: detected from the header.
    pub separator: Option<char>,
    /// CSV decimal mark; `None`: detected from the values.
    pub decimal: Option<Mark>,
    /// CSV column names; `None`: taken from the header.
    pub columns: Option<Vec<String>>,
    /// Number of lines to skip above the header.
    pub skip_lines: u64,
    /// Whether the keys and values of an exported CSV file are hex digits.
    pub hex: bool,
    /// CSV columns that `--map` needs.
    pub mapped: Vec<String>,
    /// CSV columns that stay text if the file has them.
    pub optional_text: Vec<String>,
    /// CSV cells that count as empty.
    pub nulls: Vec<String>,
    /// CSV columns whose cells have several types.
    pub mixed: BTreeMap<String, Mix>,
    /// JSON: an object that begins with a list of this name only wraps the documents in that list.
    pub wrapper: Option<&'static str>,
    /// JSON: the path of the lists whose elements are the documents.
    pub list: Option<String>,
    /// Whether an empty file of unknown format has no rows. Otherwise it is a CSV file that lacks its header.
    pub may_be_empty: bool,
}

impl Shape {
    /// Whether the values of a CSV column stay text.
    pub(super) fn is_text(&self, column: &str) -> bool {
        self.text.iter().chain(&self.optional_text).any(|name| name == column)
    }
}

/// A row that is ready to be written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// The line on which the row starts, counted from 1.
    pub line: u64,
    /// Made from the template of `--key`, or taken from an export.
    pub key: Bytes,
    /// A JSON document, or any bytes from an export.
    pub value: Bytes,
    /// When the row expires, in milliseconds since 1970.
    pub expires_ms: Option<u64>,
}

/// Reads the rows of a file one by one.
pub struct Rows {
    shape: Shape,
    source: RowParser,
    ended: bool,
}

enum RowParser {
    Table(Box<CsvRows>),
    Documents(Box<Documents>),
}

/// A file whose format is known. The rest of its shape can still depend on its header.
pub struct OpenedFile {
    text: DecodedText,
    lines: LineCounter,
    format: Format,
}

impl OpenedFile {
    /// Opens a file. `read_bytes` counts the bytes read from disk.
    pub(crate) fn open(input: &Input, shape: &Shape, read_bytes: Arc<AtomicU64>) -> Result<OpenedFile, String> {
        OpenedFile::new(Counting { inner: input.reader()?, read_bytes }, shape)
    }

    fn new(source: impl Read + Send + 'static, shape: &Shape) -> Result<OpenedFile, String> {
        let mut text = DecodedText::open(source, shape.encoding)?;
        let mut lines = LineCounter::at(1);
        for _ in 0..shape.skip_lines {
            if !skip_line(&mut text, &mut lines)? {
                return Err(format!("--skip-lines {} skips the whole file", shape.skip_lines));
            }
        }

        let format = shape.format.unwrap_or_else(|| {
            let head = text.head(|head| !head.trim_ascii_start().is_empty());
            match head.trim_ascii_start().first() {
                Some(b'{' | b'[') => Format::Jsonl,
                None if shape.may_be_empty => Format::Jsonl,
                _ => Format::Csv,
            }
        });
        Ok(OpenedFile { text, lines, format })
    }

    /// The names of the columns; `None` for JSON.
    pub fn columns(&mut self, shape: &Shape) -> Option<Vec<String>> {
        let names = || shape.columns.clone().unwrap_or_else(|| column_names(&mut self.text, shape.separator));
        (self.format == Format::Csv).then(names)
    }

    /// Begins to read the rows.
    pub fn rows(self, shape: Shape) -> Result<Rows, String> {
        let OpenedFile { text, lines, format } = self;
        let source = match format {
            Format::Csv => RowParser::Table(Box::new(CsvRows::open(text, &shape, lines)?)),
            Format::Jsonl => RowParser::Documents(Box::new(Documents::new(text, lines, &shape))),
        };
        Ok(Rows { shape, source, ended: false })
    }
}

impl Rows {
    /// Reads rows from any source.
    pub fn new(source: impl Read + Send + 'static, shape: Shape) -> Result<Rows, String> {
        OpenedFile::new(source, &shape)?.rows(shape)
    }

    /// The next row; `None` at the end. An error starts with its line number.
    #[allow(clippy::should_implement_trait, reason = "callers use the reader between two rows")]
    pub fn next(&mut self) -> Option<Result<Row, String>> {
        if self.ended {
            return None;
        }

        let next = match &mut self.source {
            RowParser::Table(table) => table.next(&self.shape),
            RowParser::Documents(documents) => documents.next(&self.shape),
        };
        self.ended = next.as_ref().is_none_or(|(_, more)| !more);
        next.map(|(row, _)| row)
    }

    /// Keeps the last row, which starts on this line, from deciding the types of the columns.
    pub fn disregard(&mut self, line: u64) {
        if let RowParser::Table(table) = &mut self.source {
            table.disregard(line);
        }
    }

    /// The format of the file.
    pub fn format(&self) -> Format {
        match self.source {
            RowParser::Table(_) => Format::Csv,
            RowParser::Documents(_) => Format::Jsonl,
        }
    }

    /// Notes for the user about how the values read so far were interpreted.
    pub fn notes(&self) -> Vec<String> {
        match &self.source {
            RowParser::Table(table) => table.notes(),
            RowParser::Documents(_) => Vec::new(),
        }
    }

    /// The CSV columns whose values so far have several types, and that [`Shape::mixed`] must therefore name.
    pub fn mixed_columns(&self) -> BTreeMap<String, Mix> {
        match &self.source {
            RowParser::Table(table) => table.mixed_columns(),
            RowParser::Documents(_) => BTreeMap::new(),
        }
    }

    /// The number of lines of totals that were left out so far.
    pub fn lines_of_totals(&self) -> u64 {
        match &self.source {
            RowParser::Table(table) => table.totals.map_or(0, |(count, _)| count),
            RowParser::Documents(_) => 0,
        }
    }

    /// Whether the rows so far are changes of a table, as links write them.
    pub fn are_changes(&self) -> bool {
        matches!(&self.source, RowParser::Documents(documents) if documents.are_changes())
    }
}

/// Counts the bytes read, for the progress bar.
struct Counting<R> {
    inner: R,
    read_bytes: Arc<AtomicU64>,
}

impl<R: Read> Read for Counting<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.inner.read(buffer)?;
        self.read_bytes.fetch_add(read as u64, Ordering::Relaxed);
        Ok(read)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    const CLEAN: &str = "id,name,amount,paid,note\n1001,Müller,12.50,true,\"a, \"\"b\"\"\nc\"\n1002,José,0.5,false,\n";

    /// The keys and values that an import of `CLEAN` must give.
    fn clean() -> Vec<(String, String)> {
        let first = r#"{"id":1001,"name":"Müller","amount":12.50,"paid":true,"note":"a, \"b\"\nc"}"#;
        let second = r#"{"id":1002,"name":"José","amount":0.5,"paid":false,"note":null}"#;
        vec![("1001".to_owned(), first.to_owned()), ("1002".to_owned(), second.to_owned())]
    }

    fn shape(format: Format, key: &str) -> Shape {
        let key = if key.is_empty() { None } else { Some(Template::parse(key).expect("a template")) };
        Shape { format: Some(format), key, ..Shape::default() }
    }

    fn csv() -> Shape {
        shape(Format::Csv, "{id}")
    }

    fn jsonl() -> Shape {
        shape(Format::Jsonl, "{id}")
    }

    /// Returns a few bytes per read, as a pipe may.
    struct Dripping(io::Cursor<Vec<u8>>, usize);

    impl Read for Dripping {
        fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
            let length = buffer.len().min(self.1);
            self.0.read(&mut buffer[..length])
        }
    }

    type Found = Vec<Result<(u64, String, String), String>>;

    fn read(rows: Result<Rows, String>) -> Found {
        let mut rows = match rows {
            Ok(rows) => rows,
            Err(error) => return vec![Err(error)],
        };
        let text = |bytes: Bytes| String::from_utf8(bytes.to_vec()).expect("text");
        std::iter::from_fn(|| rows.next())
            .map(|row| row.map(|row| (row.line, text(row.key), text(row.value))))
            .collect()
    }

    /// Returns the line, key and value of each row, or its error. Also checks that reading a few bytes at a time gives
    /// the same result.
    fn rows(data: impl Into<Vec<u8>>, shape: Shape) -> Found {
        let data = io::Cursor::new(data.into());
        let whole = read(Rows::new(data.clone(), shape.clone()));
        for step in 1..=8 {
            assert_eq!(read(Rows::new(Dripping(data.clone(), step), shape.clone())), whole, "{step} bytes at a time");
        }
        whole
    }

    /// Returns the keys and values of a file, which must have no errors.
    fn good(data: impl Into<Vec<u8>>, shape: Shape) -> Vec<(String, String)> {
        let rows = rows(data, shape).into_iter();
        rows.map(|row| row.expect("a good row")).map(|(_, key, value)| (key, value)).collect()
    }

    /// Returns the first error of a file, which must have one.
    fn error(data: impl Into<Vec<u8>>, shape: Shape) -> String {
        rows(data, shape).into_iter().find_map(Result::err).expect("the file is refused")
    }

    fn utf16(text: &str) -> Vec<u8> {
        text.encode_utf16().flat_map(u16::to_le_bytes).collect()
    }

    #[test]
    fn csv_variants_of_different_spreadsheets_give_the_same_rows() {
        let semicolons =
            "id;name;amount;paid;note\r\n1001;Müller;12,50;TRUE;\"a, \"\"b\"\"\nc\"\r\n1002;José;0,5;False;\r\n";
        let forms: [(&str, Vec<u8>); 13] = [
            ("as it is", CLEAN.into()),
            ("byte-order mark", format!("\u{feff}{CLEAN}").into()),
            ("UTF-16", utf16(&format!("\u{feff}{CLEAN}"))),
            ("UTF-16 without a mark", utf16(CLEAN)),
            ("semicolons and decimal commas", semicolons.into()),
            ("a line that names the separator", format!("sep=;\r\n{semicolons}").into()),
            ("old line ends", semicolons.replace("\r\n", "\r").into()),
            ("tabs", CLEAN.replace(',', "\t").replace("a\t", "a,").into()),
            ("blanks after separators", CLEAN.replace(',', ", ").replace("a,  ", "a, ").into()),
            ("an empty column", CLEAN.replace("note\n", "note,\n").replace("c\"\n", "c\",\n").into()),
            ("empty rows", format!("\n,,,,\n{CLEAN},,,,\n   \n\n").into()),
            ("names in capitals", CLEAN.replace("id,name,amount,paid,note", "ID,NAME,AMOUNT,PAID,NOTE").into()),
            ("no line end at the end", CLEAN.trim_end().into()),
        ];
        for (form, data) in forms {
            assert_eq!(good(data, csv()), clean(), "{form}");
        }
    }

    #[test]
    fn invalid_utf_8_is_an_error_that_suggests_an_encoding() {
        let windows: Vec<u8> = CLEAN.chars().map(|c| c as u8).collect();
        let dos: Vec<u8> = CLEAN
            .chars()
            .map(|c| {
                if c == 'ü' {
                    0x81
                } else if c == 'é' {
                    0x82
                } else {
                    c as u8
                }
            })
            .collect();
        let named = |name| Shape { encoding: Some(Encoding::parse(name).expect("an encoding")), ..csv() };
        assert_eq!(good(windows.clone(), named("windows-1252")), clean());
        assert_eq!(good(dos, named("cp850")), clean());
        assert!(Encoding::parse("klingon").is_err_and(|error| error.contains("windows-1252")));

        let refused = error(windows, csv());
        assert!(refused.starts_with("line 2: not UTF-8") && refused.contains("--encoding windows-1252"), "{refused}");
        assert!(error(b"id\n1\n\xc3\xbc\n\xff\n", csv()).starts_with("line 4: an invalid character"));
        assert!(error(b"n\xfcmber\n1\n", csv()).starts_with("line 1: not UTF-8"));
        assert!(error(b"PK\x03\x04...", csv()).contains("save the sheet as CSV"));
    }

    #[test]
    fn imported_numbers_keep_their_digits_in_keys_and_in_values() {
        let table = "id,version,code,upc\n1.10,1.10,1E5,012345678901\n1.1,2.50,007,7\n";
        assert_eq!(
            good(table, csv()),
            [
                ("1.10".to_owned(), r#"{"id":1.10,"version":1.10,"code":"1E5","upc":"012345678901"}"#.to_owned()),
                ("1.1".to_owned(), r#"{"id":1.1,"version":2.50,"code":"007","upc":7}"#.to_owned()),
            ]
        );
        let lines =
            ["{\"id\":12345678901234567890123}", "{\"id\":12345678901234567890124}", "{\"id\":1.10}", "{\"id\":1E5}"];
        let keys: Vec<String> = good(lines.join("\n"), jsonl()).into_iter().map(|(key, _)| key).collect();
        assert_eq!(keys, ["12345678901234567890123", "12345678901234567890124", "1.10", "1E5"]);
    }

    #[test]
    fn unclosed_quotes_are_refused_with_their_line_number() {
        let open = "id,note\r\n1,ok\r\n2,\"needs a ladder\r\n3,ok\r\n";
        // After the open quote, the file ends, or another row follows whose quotes close it.
        for rest in ["", "4,\"ok\"\r\n", "4,\",ok\"\r\n", "4,\"a, b\"\r\n"] {
            let refused = error(format!("{open}{rest}"), csv());
            assert!(refused.starts_with("line 3: a quote opens here and is not closed"), "{rest}: {refused}");
        }
        // The quotes of the header are checked, too. The first seven bytes of this header look like a complete record.
        let refused = error("id,\"n\n\"ote\n1,ok\n", csv());
        assert!(refused.starts_with("line 1: a quote opens here and is not closed"), "{refused}");
        // Quotes within one line are interpreted as spreadsheets do.
        let inches = "id,size\n1,5\" pipe\n2,\"6\"\" pipe\"\n3,\"7\" pipe\n4, \"8, 9\" \n";
        let sizes: Vec<String> = good(inches, csv()).into_iter().map(|(_, value)| value).collect();
        let expected = [r#"5\" pipe"#, r#"6\" pipe"#, "7 pipe", "8, 9"];
        let expected = expected.iter().zip(1..).map(|(size, id)| format!("{{\"id\":{id},\"size\":\"{size}\"}}"));
        assert_eq!(sizes, expected.collect::<Vec<_>>());
    }

    #[test]
    fn a_quote_that_never_ends_does_not_fill_memory() {
        let endless = io::Cursor::new(b"id,n\n1,2\n3,\"").chain(io::repeat(b'x'));
        let mut rows = Rows::new(endless, csv()).expect("a header");
        assert!(rows.next().expect("a row").is_ok());
        assert!(rows.next().expect("a row").is_err_and(|error| error.starts_with("line 3: a quote opens here")));
        assert!(rows.next().is_none());
        let mut rows = Rows::new(io::Cursor::new(b"{\"id\":[").chain(io::repeat(b'1')), jsonl()).expect("a file");
        assert_eq!(rows.next(), Some(Err("line 1: the document is longer than 16777216 bytes".to_owned())));
    }

    #[test]
    fn import_errors_name_the_correct_line_with_every_line_ending() {
        for end in ["\n", "\r\n", "\r"] {
            let short = ["id,n", "1,1", "", "2,2", "3", ""].join(end);
            assert_eq!(error(short, csv()), "line 5: the row has 1 field, but the header has 2");
        }
        assert_eq!(error("id,n\n,4\n", csv()), "line 2: the field 'id' of the key is empty");
        for long in ["id,n\n1,2,3\n", "id,n\n1,2,\n"] {
            assert_eq!(error(long, csv()), "line 2: the row has 3 fields, but the header has 2");
        }
        assert!(error(",id\n1,2\n", csv()).starts_with("line 2: column 1 has a value, but no name in the header"));
        assert!(error("id,x,id\n", csv()).starts_with("line 1: the header has two columns named 'id', 1 and 3; name"));
        assert_eq!(error("", csv()), "the file is empty");
        let wide: String = (0..20_000).map(|column| format!(",c{column}")).collect();
        let refused = read(Rows::new(io::Cursor::new(format!("id{wide}\n").into_bytes()), csv())).remove(0);
        assert!(refused.expect_err("too wide").starts_with("line 1: the header is longer than 65536 bytes"));
    }

    #[test]
    fn lines_above_the_header_are_skipped_on_request() {
        let titled = format!("Orders of 2024,,,,\n\"as of\ntoday\",,,,\n\n{CLEAN}");
        let refused = error(titled.clone(), csv());
        assert!(
            refused.starts_with("line 1: the header has no column 'id'; it has Orders of 2024; line 5 "),
            "{refused}"
        );
        assert!(refused.ends_with("--skip-lines 4"), "{refused}");
        assert_eq!(good(titled, Shape { skip_lines: 4, ..csv() }), clean());
        assert!(error("a,b\n1,2\n", csv()).contains("--columns"));
        let columns = |names: &[&str]| Some(names.iter().map(|name| (*name).to_owned()).collect());
        let rows = good("0;7;x\n1;8;y\n", Shape { columns: columns(&["", "id", "n"]), ..csv() });
        assert_eq!(rows[1], ("8".to_owned(), r#"{"id":8,"n":"y"}"#.to_owned()));
        let refused = error("0;7;x\n", Shape { columns: columns(&["id", "n"]), ..csv() });
        assert_eq!(refused, "line 1: the row has 3 fields, --columns names 2");
        assert_eq!(error("id\n", Shape { skip_lines: 2, ..csv() }), "--skip-lines 2 skips the whole file");
    }

    #[test]
    fn errors_about_ambiguous_numbers_name_the_import_option_to_set() {
        let table = "id;amount\n1;1.234\n";
        let refused = error(table, csv());
        assert!(refused.starts_with("line 2: column 'amount' has an ambiguous number: 1.234"), "{refused}");
        let with = |decimal| good(table, Shape { decimal: Some(decimal), ..csv() }).remove(0).1;
        assert_eq!(with(Mark::Point), r#"{"id":1,"amount":1.234}"#);
        assert_eq!(with(Mark::Comma), r#"{"id":1,"amount":1234}"#);
        assert_eq!(
            good(table, Shape { text: vec!["amount".to_owned()], ..csv() })[0].1,
            r#"{"id":1,"amount":"1.234"}"#
        );
        // `0,5` shows the decimal mark, so `1.234` is no longer ambiguous.
        assert_eq!(good("id;amount\n1;1.234\n2;0,5\n", csv())[0].1, r#"{"id":1,"amount":1234}"#);
        assert_eq!(good("id;amount\n1;1.234\n2;0.5\n", csv())[0].1, r#"{"id":1,"amount":1.234}"#);
        let refused = error("id;amount;version\n1;0,5;1.10\n", csv());
        assert!(refused.starts_with("line 2: column 'amount' has a decimal comma") && refused.contains("--decimal"));
    }

    #[test]
    fn an_imported_column_with_several_types_gets_one() {
        let table = "id,zip,flag,n\n1,01569,TRUE,NA\n2,80331,1,2\n3,,,3\n4,,, ?\n";
        let mut rows = Rows::new(table.as_bytes(), csv()).expect("a header");
        while rows.next().is_some() {}
        let mixed = rows.mixed_columns();
        assert_eq!(Vec::from_iter(mixed.keys()), ["flag", "n", "zip"]);

        let values: Vec<String> = good(table, Shape { mixed, ..csv() }).into_iter().map(|(_, value)| value).collect();
        let expected = [
            r#"{"id":1,"zip":"01569","flag":"TRUE","n":null}"#,
            r#"{"id":2,"zip":"80331","flag":"1","n":2}"#,
            r#"{"id":3,"zip":null,"flag":null,"n":3}"#,
            r#"{"id":4,"zip":null,"flag":null,"n":null}"#,
        ];
        assert_eq!(values, expected);
    }

    #[test]
    fn a_line_between_rows_that_can_be_a_row_or_totals_is_refused() {
        let table = "brand,n\nShell,2\nBP,3\nTotal,5\nEsso,4\n";
        let mut rows = Rows::new(table.as_bytes(), shape(Format::Csv, "{brand}")).expect("a header");
        let errors: Vec<String> = std::iter::from_fn(|| rows.next()).filter_map(Result::err).collect();
        assert!(matches!(&errors[..], [error] if error.starts_with("line 5: the line above")), "{errors:?}");
    }

    #[test]
    fn a_line_of_totals_is_no_imported_row() {
        let lines = |table: &str| {
            let keys = good(table, shape(Format::Csv, "{#line}")).into_iter().map(|(key, _)| key);
            keys.collect::<Vec<_>>().join(" ")
        };
        for (table, expected) in [
            ("id,name,amount\n1,tea,0.1\n2,cup,0.2\nTotal,,0.30\n", "2 3"),
            ("id;name;amount\n1;tea;1.000,50\n2;cup;2,25\n;Summe:;1.002,75\n", "2 3"),
            ("brand,n\nShell,3\nAral,4\nGRAND TOTAL,7\n", "2 3"),
            ("zone,shop,n\nE,a,1\nE,b,2\nE Total,,3\nW,c,5\nW Total,,5\nGrand Total,,8\n", "2 3 5"),
            ("id,name,n\n1,a,2\n2,b,3\nGrand Total,2 items,5\n", "2 3"),
            ("name,n\na,1\nb,2\nc,4\n,7\n", "2 3 4"),
            // These only resemble totals.
            ("brand,n\nShell,3\nAral,4\nTotal,5\n", "2 3 4"),
            ("brand,n\nShell,1\nTotal,1\n", "2 3"),
            ("brand,land,n\nShell,NL,3\nAral,DE,4\nTotal,FR,7\n", "2 3 4"),
            ("name,n\na,1\nb,1\n,2\n", "2 3 4"),
            ("id,name,amount\nTotal,,9\n1,tea,1\n", "2 3"),
        ] {
            assert_eq!(lines(table), expected, "{table}");
        }
        for total in ["9", "$3.00"] {
            let refused = error(format!("id,name,amount\n1,tea,1\n2,cup,2\nTotal,,{total}\n"), csv());
            assert!(refused.starts_with("line 4: the line looks like totals"), "{refused}");
        }
    }

    #[test]
    fn imported_changes_must_belong_to_one_table() {
        let change = |table: &str| {
            format!(r#"{{"type":"put","table":"{table}","version":"1","expires_ms":null,"key":"k","value":"v"}}"#)
                + "\n"
        };
        let mut rows = Rows::new(io::Cursor::new(change("a").repeat(2)), shape(Format::Jsonl, "")).expect("a file");
        assert!(rows.next().is_some_and(|row| row.is_ok()) && rows.are_changes());
        let refused = error(change("a") + &change("b"), shape(Format::Jsonl, ""));
        assert!(refused.starts_with("line 2: the file has changes of several tables"), "{refused}");
    }

    #[test]
    fn an_import_notes_another_letter_case_of_the_header() {
        let mut rows = Rows::new("ID,Zip\n1,7\n".as_bytes(), csv()).expect("a header");
        assert_eq!(rows.next().expect("a row").expect("good").value, "{\"id\":1,\"zip\":7}");
        assert!(rows.notes()[0].ends_with("the fields of the documents are id, zip"));
    }

    #[test]
    fn json_lines_and_json_arrays_are_imported_as_the_same_rows() {
        let lines = "{\"id\": \"a\",  \"n\": 1.0}\n\n {\"id\": 5}  \r\n{\"id\":true}";
        let expected =
            [(1, "a", "{\"id\": \"a\",  \"n\": 1.0}"), (3, "5", "{\"id\": 5}"), (4, "true", "{\"id\":true}")];
        let expected = expected.map(|(line, key, value)| Ok((line, key.to_owned(), value.to_owned())));
        assert_eq!(rows(lines, jsonl()), expected);
        let documents = ["{\"id\":1,\"t\":\"a ]}\\\"\"}", "{\"id\":2,\"t\":[{}]}"];
        let expected = [("1".to_owned(), documents[0].to_owned()), ("2".to_owned(), documents[1].to_owned())];
        let pretty = "{\r\n  \"id\": 1,\r\n  \"t\": \"a ]}\\\"\"\r\n}\r\n{\n\"id\": 2,\n\"t\": [\n{}\n]\n}\n";
        for form in [
            documents.join("\n"),
            documents.join("\r"),
            documents.join(""),
            format!("[{}]", documents.join(",")),
            format!("[{},\n {}]\n", documents[0], documents[1]),
            format!("{},\n{},\n", documents[0], documents[1]),
            format!("\u{feff}{}", documents.join("\n")),
            pretty.to_owned(),
        ] {
            assert_eq!(good(form.clone(), jsonl()), expected, "{form}");
            assert_eq!(good(utf16(&form), jsonl()), expected, "{form}");
            assert_eq!(good(form, Shape { format: None, ..jsonl() }), expected);
        }
    }

    #[test]
    fn errors_in_imported_json_name_the_line_but_not_the_values() {
        let lines = "{\"id\":1}\n{\"secret\nnull\n{\"id\":[]}\n{}\n{\"id\":1,\n\"n\":NaN}\n";
        let errors: Vec<String> = rows(lines, jsonl()).into_iter().filter_map(Result::err).collect();
        assert_eq!(
            errors[..4],
            [
                "line 2: expected one JSON object: it ends early at column 8",
                "line 3: expected one JSON object: found another type of value at column 4",
                "line 4: the field 'id' of the key is neither text nor a number",
                "line 5: the field 'id' of the key is missing; the document has no fields",
            ]
        );
        assert!(errors[4].starts_with("line 7: expected one JSON object: JSON has no NaN"), "{}", errors[4]);
        assert!(
            error("[{\"id\":1},\n{\"id\":2}", jsonl()).starts_with("line 1: the array that begins here does not end")
        );
        assert!(error("{\"id\":1\n{\"id\":2}\n{\"id\":3}\n", jsonl()).starts_with("line 2: "));
    }

    #[test]
    fn import_keys_can_contain_the_line_number() {
        let pair = |key: &str, value: &str| [(key.to_owned(), value.to_owned())];
        for table in ["a,b\n\n7,8\n", "a;b\n\n7;8\n"] {
            assert_eq!(good(table, shape(Format::Csv, "{#line}")), pair("3", r#"{"a":7,"b":8}"#));
        }
        assert_eq!(good("\n{\"a\":7}", shape(Format::Jsonl, "{a}/{#line}")), pair("7/2", r#"{"a":7}"#));
        assert_eq!(good("#line\n7\n", shape(Format::Csv, "{#line}"))[0].0, "7");
    }

    #[test]
    fn wrapped_lists_of_documents_are_imported_page_after_page() {
        let wrapped = Shape { wrapper: Some("orders"), ..jsonl() };
        let pages =
            "{ \"orders\" :\n[{\"id\":1},\n{\"id\":2}], \"next\": [\"}\"]\n}{\"orders\":[{\"id\":3}]}\n{\"id\":4}";
        let lines: Vec<u64> = rows(pages, wrapped.clone()).into_iter().map(|row| row.expect("a row").0).collect();
        assert_eq!(lines, [2, 3, 4, 5]);
        assert!(error("{\"orders\":[{\"id\":1}", wrapped).contains("cut off"));
    }

    #[test]
    fn nested_lists_of_documents_are_imported_by_their_path() {
        let nested = Shape { list: Some("payload.Orders".to_owned()), ..jsonl() };
        let pages = concat!(
            "[{\"Orders\": [{\"id\":0}], \"payload\": {\"next\": \"\\\"Orders\\\":[\", \"Orders2\": [{\"id\":0}],\n",
            "\"Orders\" : [{\"id\":1},\n{\"id\":2}], \"more\": [{\"id\":0}]}},\n",
            "{\"payload\":{\"Orders\":[]}}]{\"payload\":{\"Orders\":[{\"id\":3}]}}"
        );
        let found = rows(pages, nested.clone()).into_iter().map(|row| row.expect("a row"));
        assert_eq!(found.map(|(line, id, _)| format!("{line}:{id}")).collect::<Vec<_>>(), ["2:1", "3:2", "4:3"]);

        for (text, expected) in [
            ("{\"payload\":{\"Orders\":[{\"id\":1}", "cut off"),
            ("{\"payload\":{\"Orders\":[{\"id\":1}]", "cut off"),
            ("{\"payload\":{\"orders\":[]}}", "has no list payload.Orders"),
            (&"[".repeat(200), "levels"),
        ] {
            assert!(error(text, nested.clone()).contains(expected), "{text}");
        }
    }

    #[test]
    fn exports_are_imported_unchanged() {
        let lines = "{\"key\":\"a\",\"version\":\"7\",\"value\":\"v\"}\n{\"key_hex\":\"61\",\"value_hex\":\"76\"}\n{\"id\":1}\n";
        let found = rows(lines, shape(Format::Jsonl, ""));
        assert_eq!(found[..2], [Ok((1, "a".to_owned(), "v".to_owned())), Ok((2, "a".to_owned(), "v".to_owned()))]);
        assert!(found[2].as_ref().is_err_and(|error| error.contains("--key")));
        let pair = |key: &str, value: &str| (key.to_owned(), value.to_owned());
        let table = "key,value\na, 1.10\n ,\n''=1,''+2-1\n'=1,\"x\r\ny\"\n";
        let expected = [pair("a", " 1.10"), pair(" ", ""), pair("=1", "+2-1"), pair("'=1", "x\r\ny")];
        assert_eq!(good(table, shape(Format::Csv, "")), expected);
        assert_eq!(good("key_hex,value_hex\n61,\n", shape(Format::Csv, "")), [pair("a", "")]);
        let digits = Shape { hex: true, ..shape(Format::Csv, "") };
        assert_eq!(good("key,value\n61,\n", digits.clone()), [pair("a", "")]);
        assert!(error("key,value\n6x,\n", digits).contains("line 2"));

        let time = "1970-01-01T00:00:01.500Z";
        for (data, format) in [
            (format!("{{\"key\":\"a\",\"value\":\"v\",\"expires\":\"{time}\"}}\n"), Format::Jsonl),
            (format!("key,value,expires\na,v,{time}\n"), Format::Csv),
        ] {
            let mut rows = Rows::new(io::Cursor::new(data), shape(format, "")).expect("an export");
            assert_eq!(rows.next().expect("a row").expect("a good one").expires_ms, Some(1_500));
        }
    }

    #[test]
    fn gzip_is_recognised_by_its_first_bytes() {
        let pack = |text: &str| {
            let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
            packed.write_all(text.as_bytes()).expect("memory");
            packed.finish().expect("memory")
        };
        let two_members = [pack("\u{feff}id\n1\n"), pack("2\n")].concat();
        assert_eq!(good(two_members.clone(), csv()).len(), 2);
        let cut = error(&two_members[..two_members.len() - 9], csv());
        assert_eq!(cut, "line 4: the compressed data ends early: the file is cut off");
    }

    #[test]
    fn the_file_name_determines_the_import_format() {
        for (name, format) in [
            ("a.csv", Some(Format::Csv)),
            ("a.CSV.gz", Some(Format::Csv)),
            ("a.tsv", Some(Format::Csv)),
            ("a.jsonl.gz", Some(Format::Jsonl)),
            ("a.txt", None),
        ] {
            assert_eq!(Format::from_file_name(Path::new(name)), format, "{name}");
        }
    }
}
