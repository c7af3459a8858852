//! Determines what the text of a CSV cell means: null, a boolean, a number or text.
//!
//! A value becomes a number only if other programs can read it without changing a digit: a whole number must fit into
//! 64 bits, any other number into a double. So a longer id stays text. `007` and `1E5` stay text too, because they may
//! be codes.
//!
//! Some values have two possible meanings: `1,234` can be 1234 or 1.234. The decimal mark of the file ([`DecimalMark`])
//! decides. If that mark is unknown, the value is [`Unclear`].

use std::borrow::Cow;

/// A double preserves a decimal number exactly if the number has at most this many significant digits.
const DECIMAL_DIGITS_MAX: usize = 15;
/// What people, statistics programs and databases write for a missing value, in lower case.
const PLACEHOLDERS: [&str; 15] =
    ["", "?", ".", "-", "--", "\u{2013}", "\u{2014}", "na", "n/a", "n.a.", "#n/a", "nan", "none", "null", "\\n"];

/// The decimal mark of a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Mark {
    /// 12.50
    Point,
    /// 12,50
    Comma,
}

/// The decimal mark of a file, as far as it is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DecimalMark {
    /// Fields are separated by commas: the decimal mark is the point, and `1,234` stays text, because it may be a list.
    Separated,
    /// The decimal mark was given by the user or detected from other values.
    Known(Mark),
    /// No value has shown the decimal mark so far.
    Unknown,
}

/// A value whose meaning depends on the decimal mark, which is not known.
#[derive(Debug, PartialEq, Eq)]
pub struct Unclear;

/// The meaning of a cell.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cell<'a> {
    /// An empty cell.
    Null,
    /// `true` or `false` in any letter case.
    Bool(bool),
    /// A number in JSON syntax.
    Number(Cow<'a, str>),
    /// Text, unchanged.
    Text(&'a str),
}

impl<'a> Cell<'a> {
    /// Determines the meaning of a cell.
    pub fn read(text: &'a str, decimal: DecimalMark) -> Result<Cell<'a>, Unclear> {
        let value = text.trim();
        Ok(match value.as_bytes().first() {
            None if text.is_empty() => Cell::Null,
            Some(b't' | b'T') if value.eq_ignore_ascii_case("true") => Cell::Bool(true),
            Some(b'f' | b'F') if value.eq_ignore_ascii_case("false") => Cell::Bool(false),
            Some(b'-' | b'0'..=b'9') => number(value, decimal)?.map_or(Cell::Text(text), Cell::Number),
            _ => Cell::Text(text),
        })
    }
}

/// How a column with cells of several types gets one type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mix {
    /// Its only texts are [placeholders](is_placeholder), which become null.
    Placeholders,
    /// All its cells become text.
    Text,
}

/// Whether this text stands for a missing value, or is the error of a spreadsheet's formula, such as `#DIV/0!`.
pub fn is_placeholder(text: &str) -> bool {
    let text = text.trim();
    let is_error = text.starts_with('#') && text.ends_with(['!', '?']);
    is_error || PLACEHOLDERS.iter().any(|known| text.eq_ignore_ascii_case(known))
}

/// The decimal mark that a number shows, such as the comma in `12,50`. `None` for `1,234`, which has two meanings.
pub fn shown_mark(text: &str) -> Option<Mark> {
    let text = text.trim();
    number(text, DecimalMark::Unknown).ok().flatten()?;
    match text.rfind(['.', ',']).map(|at| text.as_bytes()[at])? {
        b'.' => Some(Mark::Point),
        _ => Some(Mark::Comma),
    }
}

/// Parses a number and returns it in JSON syntax; `None` if the value is text.
fn number(text: &str, decimal: DecimalMark) -> Result<Option<Cow<'_, str>>, Unclear> {
    if text.bytes().all(|byte| byte.is_ascii_digit()) {
        return Ok(is_whole(text).then_some(Cow::Borrowed(text)));
    }

    let read = |mark| ParsedNumber::parse(text, mark);
    let found = match decimal {
        DecimalMark::Known(Mark::Point) => read('.'),
        DecimalMark::Known(Mark::Comma) => read(','),
        DecimalMark::Separated => read('.').filter(|reading| !reading.only_grouped),
        DecimalMark::Unknown => match (read('.'), read(',')) {
            (Some(point), Some(comma)) if point.number != comma.number => return Err(Unclear),
            (Some(one), _) | (_, Some(one)) if one.only_grouped => return Err(Unclear),
            (point, comma) => point.or(comma),
        },
    };
    Ok(found.map(|reading| reading.number))
}

/// A number, parsed with a given decimal mark.
struct ParsedNumber<'a> {
    number: Cow<'a, str>,
    /// Whether the number has thousands separators but no fraction, such as `1,234`. With the other decimal mark, such
    /// a text is a different number.
    only_grouped: bool,
}

impl<'a> ParsedNumber<'a> {
    fn parse(text: &'a str, mark: char) -> Option<ParsedNumber<'a>> {
        let (sign, digits) = text.strip_prefix('-').map_or(("", text), |digits| ("-", digits));
        let (mantissa, exponent) = split_exponent(digits);
        let (whole, fraction) = match mantissa.split_once(mark) {
            Some((whole, fraction)) => (whole, Some(fraction)),
            None => (mantissa, None),
        };
        let is_fraction = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
        if !fraction.is_none_or(is_fraction) || (!exponent.is_empty() && whole.len() != 1) {
            return None;
        }

        let plain = ungroup(whole)?;
        let grouped = plain.len() != whole.len();
        // Phone numbers and codes can contain spaces, too. So digits with spaces between them are a number only if they
        // have a fraction.
        if grouped && fraction.is_none() && !whole.contains(['.', ',']) {
            return None;
        }

        let number: Cow<'a, str> = match fraction {
            None if exponent.is_empty() => Some(format!("{sign}{plain}")).filter(|number| is_whole(number))?.into(),
            _ if !grouped && mark == '.' => Cow::Borrowed(text),
            None => format!("{sign}{plain}{exponent}").into(),
            Some(fraction) => format!("{sign}{plain}.{fraction}{exponent}").into(),
        };

        ((fraction.is_none() && exponent.is_empty()) || fits_double(&number))
            .then_some(ParsedNumber { number, only_grouped: grouped && fraction.is_none() })
    }
}

/// Splits off an exponent in the form that programs write, such as `E+05` or `e-7`. An `E` without a sign may be part
/// of a code, such as `1E5`.
fn split_exponent(digits: &str) -> (&str, &str) {
    let Some(at) = digits.find(['e', 'E']) else { return (digits, "") };
    let power = digits[at + 1..].strip_prefix(['+', '-']).unwrap_or_default();
    let is_power = (1..=3).contains(&power.len()) && power.bytes().all(|byte| byte.is_ascii_digit());
    if is_power { digits.split_at(at) } else { (digits, "") }
}

/// Removes thousands separators; `None` if the text is not a whole number.
fn ungroup(whole: &str) -> Option<Cow<'_, str>> {
    let is_digits = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    let mark = match whole.find(|c: char| !c.is_ascii_digit()) {
        None => return (is_digits(whole) && (whole.len() == 1 || !whole.starts_with('0'))).then_some(whole.into()),
        Some(at) => whole[at..].chars().next()?,
    };

    // The thousands separators are point, comma, spaces (non-breaking ones in France) and apostrophes (Switzerland).
    if !matches!(mark, '.' | ',' | ' ' | '\u{a0}' | '\u{202f}' | '\'' | '\u{2019}') {
        return None;
    }

    let groups: Vec<&str> = whole.split(mark).collect();
    let fits = (1..=3).contains(&groups[0].len()) && !groups[0].starts_with('0');
    let fits = fits && groups.iter().all(|group| is_digits(group)) && groups[1..].iter().all(|group| group.len() == 3);
    let is_address = mark == '.' && groups.len() == 4 && groups.iter().all(|group| group.parse::<u8>().is_ok());
    (fits && !is_address).then(|| groups.concat().into())
}

/// Whether the text is a 64-bit integer without leading zeros. Refuses "-0", because it would be printed as 0.
fn is_whole(text: &str) -> bool {
    let digits = text.strip_prefix('-').unwrap_or(text);
    (digits.len() == 1 || !digits.starts_with('0')) && text != "-0" && text.parse::<i64>().is_ok()
}

/// Whether a double preserves all digits of a decimal number.
fn fits_double(number: &str) -> bool {
    let significant = |text: &str| -> String {
        let digits = text.bytes().take_while(|byte| !matches!(byte, b'e' | b'E')).filter(u8::is_ascii_digit);
        let digits: String = digits.map(char::from).collect();
        digits.trim_start_matches('0').trim_end_matches('0').to_owned()
    };

    let Some(double) = number.parse::<f64>().ok().filter(|double| double.is_finite()) else { return false };
    let digits = significant(number);
    (digits.is_empty() || double != 0.0)
        && (digits.len() <= DECIMAL_DIGITS_MAX || digits == significant(&format!("{double:e}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    const COMMA: DecimalMark = DecimalMark::Known(Mark::Comma);
    const POINT: DecimalMark = DecimalMark::Known(Mark::Point);

    /// The meaning of a cell, as JSON.
    fn read(text: &str, decimal: DecimalMark) -> String {
        match Cell::read(text, decimal) {
            Ok(Cell::Null) => "null".to_owned(),
            Ok(Cell::Bool(truth)) => truth.to_string(),
            Ok(Cell::Number(number)) => {
                assert!(serde_json::from_str::<serde_json::Number>(&number).is_ok(), "{number} is no number of JSON");
                number.into_owned()
            }
            Ok(Cell::Text(text)) => format!("'{text}'"),
            Err(Unclear) => "unclear".to_owned(),
        }
    }

    #[test]
    fn imported_numbers_keep_their_original_digits() {
        for text in
            ["0", "7", "-9223372036854775808", "479386071891505153", "1.10", "2.50", "0.5", "-0.25", "1.250E+01"]
        {
            assert_eq!(read(text, DecimalMark::Separated), text);
        }
        // A double preserves the digits of these numbers, although they have more than 15.
        assert_eq!(read("0.30000000000000004", DecimalMark::Separated), "0.30000000000000004");
        assert_eq!(read("3.3333333333333337e-06", DecimalMark::Separated), "3.3333333333333337e-06");
        assert_eq!(read(" 12.50 ", DecimalMark::Separated), "12.50");
    }

    #[test]
    fn import_keeps_codes_like_007_and_numbers_beyond_double_precision_as_text() {
        for text in [
            "007",
            "01569",
            "-0",
            "1e5",
            "1E5",
            "+4915112345",
            "+1",
            ".5",
            "5.",
            "--1",
            "1.2.3",
            "-",
            "1.",
            "00.5",
            "9223372036854775808",
            "11898508762506083287",
            "0.12345678901234567890",
            "1E+999",
            "12E+05",
            "NaN",
            "inf",
            "2024-03-13",
            "1/2",
            "12:30",
            "$12.50",
            "12.50 kg",
            "١٢",
            "1-2",
            "e+05",
        ] {
            assert_eq!(read(text, DecimalMark::Separated), format!("'{text}'"));
            assert_eq!(read(text, POINT), format!("'{text}'"));
        }
    }

    #[test]
    fn imported_booleans_may_have_any_letter_case() {
        assert_eq!(
            ["true", "TRUE", "True", "FALSE", "false"].map(|text| read(text, POINT)),
            ["true", "true", "true", "false", "false"]
        );
        assert_eq!(["", " ", "truely", "T"].map(|text| read(text, POINT)), ["null", "' '", "'truely'", "'T'"]);
    }

    #[test]
    fn a_known_decimal_mark_resolves_ambiguous_imported_numbers() {
        let table = [
            // Each line: the text, then its meaning if fields are separated by commas, if the decimal mark is a point,
            // if it is a comma, and if it is unknown.
            ("12,50", "'12,50'", "'12,50'", "12.50", "12.50"),
            ("12.50", "12.50", "12.50", "'12.50'", "12.50"),
            ("1,234", "'1,234'", "1234", "1.234", "unclear"),
            ("1.234", "1.234", "1.234", "1234", "unclear"),
            ("0,125", "'0,125'", "'0,125'", "0.125", "0.125"),
            ("1,234.56", "1234.56", "1234.56", "'1,234.56'", "1234.56"),
            ("-1.234,56", "'-1.234,56'", "'-1.234,56'", "-1234.56", "-1234.56"),
            ("1.234.567", "'1.234.567'", "'1.234.567'", "1234567", "unclear"),
            ("1\u{202f}234,5", "'1\u{202f}234,5'", "'1\u{202f}234,5'", "1234.5", "1234.5"),
            ("1'234.50", "1234.50", "1234.50", "'1'234.50'", "1234.50"),
            ("030 123 456", "'030 123 456'", "'030 123 456'", "'030 123 456'", "'030 123 456'"),
            ("10 115", "'10 115'", "'10 115'", "'10 115'", "'10 115'"),
            ("192.168.100.200", "'192.168.100.200'", "'192.168.100.200'", "'192.168.100.200'", "'192.168.100.200'"),
            ("13.03.2024", "'13.03.2024'", "'13.03.2024'", "'13.03.2024'", "'13.03.2024'"),
            ("1,25E+03", "'1,25E+03'", "'1,25E+03'", "1.25E+03", "1.25E+03"),
        ];
        for (text, separated, point, comma, unknown) in table {
            assert_eq!(read(text, DecimalMark::Separated), separated, "{text} in a comma-separated file");
            assert_eq!(read(text, POINT), point, "{text} with a decimal point");
            assert_eq!(read(text, COMMA), comma, "{text} with a decimal comma");
            assert_eq!(read(text, DecimalMark::Unknown), unknown, "{text} with nothing known");
        }
        let marks = ["12,50", "12.50", "1.234", "1.234,5", "7", "13.03.2024", "1,234,567"].map(shown_mark);
        let point = Some(Mark::Point);
        let comma = Some(Mark::Comma);
        assert_eq!(marks, [comma, point, None, comma, None, None, None]);
    }
}
