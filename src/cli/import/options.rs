//! The options that say how a file is read. `import` and `order import` share them.

use super::cell::Mark;
use super::decode::Encoding;
use super::rows::{Format, Shape};

/// How a file is read.
#[derive(Clone, Debug, clap::Args)]
pub struct FileOptions {
    /// Input format [default: from the file name, otherwise from the first character]
    #[arg(long, value_enum)]
    format: Option<Format>,
    /// CSV: fields to import as text, even if they look like numbers or booleans
    #[arg(long, value_name = "FIELD", value_delimiter = ',')]
    text: Vec<String>,
    /// Character encoding, such as windows-1252 [default: from the byte-order mark, otherwise UTF-8]
    #[arg(long, value_name = "NAME", value_parser = Encoding::parse)]
    encoding: Option<Encoding>,
    /// CSV: the character between fields, or 'tab' [default: detected from the header]
    #[arg(long, value_name = "CHARACTER", value_parser = parse_separator)]
    separator: Option<char>,
    /// CSV: the decimal mark of numbers [default: detected from the values]
    #[arg(long, value_enum)]
    decimal: Option<Mark>,
    /// Number of lines to skip at the start of the file, such as a title above the header
    #[arg(long, value_name = "N", default_value_t = 0)]
    skip_lines: u64,
    /// CSV: column names for a file without a header; an empty name skips the column
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    columns: Option<Vec<String>>,
}

impl FileOptions {
    /// The shape with these options. `named` is the format that the name of the file suggests.
    pub fn shape(&self, named: Option<Format>) -> Shape {
        let FileOptions { format, text, encoding, separator, decimal, skip_lines, columns } = self.clone();
        Shape { format: format.or(named), text, encoding, separator, decimal, skip_lines, columns, ..Shape::default() }
    }
}

fn parse_separator(text: &str) -> Result<char, String> {
    let mut chars = text.chars();
    match (text, chars.next(), chars.next()) {
        ("tab" | "\\t", ..) => Ok('\t'),
        (_, Some(one), None) if one.is_ascii() && !one.is_ascii_alphanumeric() && !matches!(one, '"' | '\n' | '\r') => {
            Ok(one)
        }
        _ => Err("expected one character that is neither a letter, a digit nor a quote, or 'tab'".to_owned()),
    }
}
