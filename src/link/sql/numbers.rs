//! Compares numbers and JSON by their meaning. Only a number that the database stores as a double passes through `f64`.

use std::collections::BTreeMap;

use serde_json::value::RawValue;
use trivet_base::document::Number;

/// JSON that is nested deeper is equal only if its text is.
const DEPTH_MAX: usize = 100;
/// MySQL's parser of JSON can miss the nearest double by this many steps.
const PARSER_ERROR_MAX: u64 = 3;

/// A change of numbers that belongs to the type of a column, and so makes no dead letter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rounding {
    /// The column stores the nearest value of its type.
    None,
    /// MySQL's `DOUBLE(M,D)` and `FLOAT(M,D)` store a number near the right one, and show it with this many decimals.
    Decimals(usize),
    /// MySQL's JSON can change the last digit of a double.
    MysqlJson,
}

/// The fields of a JSON object, each with its original text.
pub type Fields<'a> = BTreeMap<String, &'a RawValue>;

/// Parses a number such as `-1.50e3`. Unlike JSON, SQL also allows `007` and `7.`.
pub fn parse_number(text: &str) -> Option<Number<'_>> {
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let unsigned = mantissa.strip_prefix('-').unwrap_or(mantissa);
    let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
    Number::from_parts(text.starts_with('-'), whole.as_bytes(), fraction.as_bytes(), exponent.parse().ok()?)
}

/// Whether two texts are the same number.
pub fn same_number(one: &str, other: &str) -> bool {
    parse_number(one).zip(parse_number(other)).is_some_and(|(one, other)| one.compare(other).is_eq())
}

/// Whether two texts are the same JSON, apart from spaces, escapes, the order of fields and the spelling of numbers.
pub fn same_json(one: &str, other: &str) -> bool {
    same_within(one.trim(), other.trim(), same_number, DEPTH_MAX)
}

/// Like [`same_json`], but allows for [`Rounding::MysqlJson`].
pub fn same_mysql_json(stored: &str, sent: &str) -> bool {
    let same = |stored: &str, sent: &str| same_number(stored, sent) || is_parsed_double(stored, sent);
    same_within(stored.trim(), sent.trim(), same, DEPTH_MAX)
}

/// Whether `sent` is the text of a double, in its shortest form or with 17 digits, and `stored` is a neighbouring double.
fn is_parsed_double(stored: &str, sent: &str) -> bool {
    let (Ok(stored_double), Ok(double)) = (stored.parse::<f64>(), sent.parse::<f64>()) else { return false };
    let fits_double = same_number(sent, &format!("{double:e}")) || same_number(sent, &format!("{double:.16e}"));
    let is_stored_as_double = stored.contains(['.', 'e']);
    fits_double && is_stored_as_double && stored_double.to_bits().abs_diff(double.to_bits()) <= PARSER_ERROR_MAX
}

fn same_within(one: &str, other: &str, same_numbers: fn(&str, &str) -> bool, depth: usize) -> bool {
    fn both<'a, T: serde::Deserialize<'a>>(one: &'a str, other: &'a str) -> Option<(T, T)> {
        serde_json::from_str(one).ok().zip(serde_json::from_str(other).ok())
    }

    let same = |(one, other): (&RawValue, &RawValue)| {
        depth > 0 && same_within(one.get(), other.get(), same_numbers, depth - 1)
    };
    match one.bytes().next() {
        _ if one == other => true,
        Some(b'{') => both::<Fields<'_>>(one, other).is_some_and(|(one, other)| {
            one.keys().eq(other.keys()) && one.into_values().zip(other.into_values()).all(same)
        }),
        Some(b'[') => both::<Vec<&RawValue>>(one, other)
            .is_some_and(|(one, other)| one.len() == other.len() && one.into_iter().zip(other).all(same)),
        Some(b'"') => both::<String>(one, other).is_some_and(|(one, other)| one == other),
        _ => same_numbers(one, other),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_is_equal_exactly_within_each_group() {
        let groups: [&[&str]; 10] = [
            &["0", "-0.00", "0e9"],
            &["150", "1.5e2", "150.0", "1500E-1"],
            &["-150"],
            &["\"150\""],
            &["9007199254740993"],
            &["9007199254740992"],
            &["1e99999999999"],
            &[r#"{"a":[1,"é"],"b":null}"#, r#"{"b": null, "a": [1.0, "\u00e9"]}"#],
            &[r#"{"a":[1],"b":null}"#],
            &[r#"{"a":[1],"c":null}"#],
        ];
        let all = || groups.iter().flat_map(|group| group.iter().map(move |text| (group, text)));
        for ((group, one), (other_group, other)) in all().flat_map(|one| all().map(move |other| (one, other))) {
            assert_eq!(same_json(one, other), group == other_group, "{one} {other}");
        }
    }

    #[test]
    fn mysql_may_change_only_the_last_place_of_a_double() {
        for (stored, sent, is_same) in [
            ("[124.9381]", "[124.93809999999999]", true),
            ("0.1", "0.10000000000000001", true),
            ("124.9381", "124.9380999999999", false),
            ("0.12345678901234568", "0.12345678901234567890123", false),
            ("9007199254740992.0", "9007199254740993.0", false),
            ("9007199254740993", "9007199254740992", false),
            ("-0.5", "0.5", false),
        ] {
            assert_eq!(same_mysql_json(stored, sent), is_same, "{stored} {sent}");
        }
    }

    #[test]
    fn only_whole_numbers_that_fit_are_integers() {
        let integer = |text| parse_number(text)?.integer();
        assert_eq!(["-1.20e2", "0.0", "7"].map(integer), [Some(-120), Some(0), Some(7)]);
        assert_eq!(["007", "7.", "0.07e+2"].map(integer), [Some(7); 3]);
        assert_eq!(integer("170141183460469231731687303715884105727.00"), Some(i128::MAX));
        assert_eq!(["1.5", "1e39", "1e2147483647", "", "-", "1x"].map(integer), [None; 6]);
    }
}
