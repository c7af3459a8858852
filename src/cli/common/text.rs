//! Converts keys and values between bytes and the text of a terminal.
//!
//! UTF-8 is shown as text; other bytes are shown as `0x` and hex digits. In JSON, text is in the fields `key` and
//! `value`, and other bytes are hex digits in `key_hex` and `value_hex`. So the JSON output is lossless and
//! unambiguous.

use std::borrow::Cow;
use std::fmt::Display;

use bytes::Bytes;
use serde_json::{Map, Value};
pub use trivet_base::types::hex_bytes::encode as hex;

/// Formats bytes as one line for people: text with control characters escaped, or `0x` and hex digits.
pub fn show(bytes: &[u8]) -> String {
    match std::str::from_utf8(bytes) {
        Ok(text) => {
            let mut shown = String::with_capacity(text.len());
            for c in text.chars() {
                if c.is_control() { shown.extend(c.escape_default()) } else { shown.push(c) }
            }
            shown
        }
        Err(_) => format!("0x{}", hex(bytes)),
    }
}

/// Like [`show`], but cut to `width` characters, with an ellipsis at the end.
pub fn show_within(bytes: &[u8], width: Option<usize>) -> String {
    let shown = show(bytes);
    match width {
        Some(width) if shown.chars().count() > width => {
            shown.chars().take(width.saturating_sub(1)).chain(['…']).collect()
        }
        _ => shown,
    }
}

/// Adds bytes to a JSON object as the field `name`, or as hex in `name_hex` if they are not UTF-8.
pub fn insert(object: &mut Map<String, Value>, name: &str, bytes: &[u8]) {
    match std::str::from_utf8(bytes) {
        Ok(text) => object.insert(name.to_owned(), Value::from(text)),
        Err(_) => object.insert(format!("{name}_hex"), Value::from(hex(bytes))),
    };
}

/// Prefix of an exported CSV cell that a spreadsheet would otherwise run as a formula.
const GUARD: &str = "''";

/// Adds `GUARD` to the text of a CSV cell if a spreadsheet would run it as a formula. Many spreadsheets split lines at
/// semicolons, so the text after each semicolon is guarded too. [`unguarded`] removes the guards.
pub fn guarded(text: &str) -> Cow<'_, str> {
    let guarded = after_semicolons(text, guard);
    if is_formula(text) { Cow::Owned(format!("{GUARD}{guarded}")) } else { guarded }
}

/// Removes the guards that [`guarded`] added.
pub fn unguarded(cell: &str) -> Cow<'_, str> {
    after_semicolons(unguard(cell), |part| Cow::Borrowed(unguard(part)))
}

fn guard(text: &str) -> Cow<'_, str> {
    if is_formula(text) { Cow::Owned(format!("{GUARD}{text}")) } else { Cow::Borrowed(text) }
}

fn unguard(cell: &str) -> &str {
    cell.strip_prefix(GUARD).filter(|text| is_formula(text)).unwrap_or(cell)
}

/// Replaces each part of a text that follows a semicolon.
fn after_semicolons<'a>(text: &'a str, replace: fn(&'a str) -> Cow<'a, str>) -> Cow<'a, str> {
    let Some((first, rest)) = text.split_once(';') else { return Cow::Borrowed(text) };
    Cow::Owned(rest.split(';').fold(first.to_owned(), |joined, part| joined + ";" + &replace(part)))
}

/// Whether a spreadsheet would run the text as a formula. Leading [`GUARD`]s are ignored. Signed numbers and lone signs
/// are not formulas.
fn is_formula(text: &str) -> bool {
    let text = text.trim_start_matches(GUARD).trim_start();
    let Some(rest) = text.strip_prefix(['=', '+', '-', '@', '＝', '＋', '－', '＠']) else { return false };
    let is_number = rest.starts_with(|c: char| c.is_ascii_digit()) && rest.parse::<f64>().is_ok();
    rest.contains(char::is_alphanumeric) && !(is_number && text.starts_with(['+', '-']))
}

/// Removes the whitespace between the tokens of a JSON text. Strings and numbers stay as they are.
pub fn compact_json(json: &str) -> String {
    let (mut quoted, mut escaped) = (false, false);
    let keep = |c: &char| {
        let kept = quoted || !c.is_ascii_whitespace();
        quoted ^= *c == '"' && !escaped;
        escaped = quoted && *c == '\\' && !escaped;
        kept
    };
    json.chars().filter(keep).collect()
}

/// A count with its noun: `1 shard`, `2 shards`.
pub fn count<N: Display + PartialEq + From<u8>>(number: N, thing: &str) -> String {
    let plural = if number == N::from(1) { "" } else { "s" };
    format!("{number} {thing}{plural}")
}

/// Parses hex digits, with or without a leading `0x`.
pub fn unhex(text: &str) -> Result<Bytes, String> {
    let digits = text.strip_prefix("0x").unwrap_or(text).as_bytes();
    if !digits.len().is_multiple_of(2) || !digits.iter().all(u8::is_ascii_hexdigit) {
        return Err(format!(
            "'{}' is not hex: expected an even number of hex digits",
            show_within(text.as_bytes(), Some(40))
        ));
    }
    let nibble = |digit: u8| (digit as char).to_digit(16).unwrap_or_default() as u8;
    Ok(digits.chunks_exact(2).map(|pair| nibble(pair[0]) << 4 | nibble(pair[1])).collect())
}

/// The bytes of an argument: its text, or with `as_hex` the bytes that its hex digits stand for.
pub fn argument(text: &str, as_hex: bool) -> Result<Bytes, String> {
    if as_hex { unhex(text) } else { Ok(Bytes::copy_from_slice(text.as_bytes())) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_line_prints_utf8_as_text_and_other_bytes_as_hex() {
        assert_eq!(show("grüße".as_bytes()), "grüße");
        assert_eq!(show(b"a\x1b[31m\n"), "a\\u{1b}[31m\\n");
        assert_eq!(show(&[0xff, 0x00]), "0xff00");
        assert_eq!(show_within("abcdef".as_bytes(), Some(4)), "abc…");
        assert_eq!(show_within("abcd".as_bytes(), Some(4)), "abcd");
    }

    #[test]
    fn counts_use_singular_and_plural() {
        assert_eq!([0_u64, 1, 2].map(|number| count(number, "row")), ["0 rows", "1 row", "2 rows"]);
    }

    #[test]
    fn exported_csv_cells_are_never_formulas_and_are_restored_on_import() {
        for formula in
            ["=1+1", "=cmd|'/C calc'!A0", "+1+1", "-2+3", "@SUM(A1)", "\t=1+1", " =A1", "＝1+1", "- item", "+49 151 1"]
        {
            assert_eq!(guarded(formula), format!("''{formula}"));
        }
        for plain in
            ["", "-", "---", "-5", "+4915112345", "-1.5e3", "a=b", "'=1+1", "it's", "''", "{\"a\":\"=1\"}", "''x"]
        {
            assert_eq!(guarded(plain), plain);
        }
        assert_eq!(guarded("a;=A1;-5;@b"), "a;''=A1;-5;''@b");
        for text in
            ["=1", "''=1", "''''=1", "'''=1", "'=1", "''-", "'' =1", "' '=1", "-5", "''+5", "a;=A1", "=;a", "=a;''=b;"]
        {
            assert_eq!(unguarded(&guarded(text)), text);
        }
    }

    #[test]
    fn compacting_json_keeps_spaces_inside_strings() {
        let json = "{ \"a b\" : [ 1.10 ,\n\t\"c \\\" , \\\\\" , 2 ] }\r\n";
        assert_eq!(compact_json(json), "{\"a b\":[1.10,\"c \\\" , \\\\\",2]}");
    }

    #[test]
    fn bytes_survive_hex_encoding_and_decoding() {
        let all: Vec<u8> = (0..=255).collect();
        assert_eq!(unhex(&hex(&all)).expect("hex"), all);
        assert_eq!(unhex("0xFF00").expect("hex"), vec![0xff, 0]);
        assert!(unhex("abc").is_err());
        assert!(unhex("+1").is_err());
        assert!(unhex("zz").is_err());
    }

    #[test]
    fn json_output_puts_binary_data_in_separate_hex_fields() {
        let mut object = Map::new();
        insert(&mut object, "key", b"a");
        insert(&mut object, "value", &[0xff]);
        assert_eq!(Value::from(object).to_string(), r#"{"key":"a","value_hex":"ff"}"#);
    }
}
