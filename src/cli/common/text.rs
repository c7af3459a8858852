//! Converts keys and values between bytes and the text of a terminal.
//!
//! UTF-8 is shown as text; other bytes are shown as `0x` and hex digits. In JSON, text is in the fields `key` and
//! `value`, and other bytes are hex digits in `key_hex` and `value_hex`. So the JSON output is lossless and
//! unambiguous.

use std::borrow::Cow;

use bytes::Bytes;
use serde_json::{Map, Value};
pub use trivet_base::text::{count, hex, show, show_within, unhex};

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
    let mut quoted = false;
    let mut escaped = false;
    let keep = |c: &char| {
        let kept = quoted || !c.is_ascii_whitespace();
        quoted ^= *c == '"' && !escaped;
        escaped = quoted && *c == '\\' && !escaped;
        kept
    };
    json.chars().filter(keep).collect()
}

/// The bytes of an argument: its text, or with `as_hex` the bytes that its hex digits stand for.
pub fn argument(text: &str, as_hex: bool) -> Result<Bytes, String> {
    if as_hex { unhex(text) } else { Ok(Bytes::copy_from_slice(text.as_bytes())) }
}

#[cfg(test)]
mod tests {
    use super::*;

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
    fn json_output_puts_binary_data_in_separate_hex_fields() {
        let mut object = Map::new();
        insert(&mut object, "key", b"a");
        insert(&mut object, "value", &[0xff]);
        assert_eq!(Value::from(object).to_string(), r#"{"key":"a","value_hex":"ff"}"#);
    }
}
