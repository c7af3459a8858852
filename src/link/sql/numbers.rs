//! Compares numbers and JSON by their meaning. No number passes through `f64`.

use std::collections::BTreeMap;

use serde_json::value::RawValue;

/// JSON that is nested deeper is equal only if its text is.
const DEPTH_MAX: usize = 100;

/// The fields of a JSON object, each with its original text.
pub type Fields<'a> = BTreeMap<String, &'a RawValue>;

/// A decimal number. Equal numbers have equal fields.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Number {
    is_negative: bool,
    /// Without leading and trailing zeros.
    digits: String,
    exponent: i64,
}

impl Number {
    /// Parses a number such as `-1.50e3`.
    pub fn parse(text: &str) -> Option<Number> {
        let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let (unsigned, exponent) = (mantissa.strip_prefix('-').unwrap_or(mantissa), exponent.parse::<i32>().ok()?);
        let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
        let all = [whole, fraction].concat();
        if whole.is_empty() || !all.bytes().all(|byte| byte.is_ascii_digit()) {
            return None;
        }
        let leading = all.trim_end_matches('0');
        if leading.is_empty() {
            return Some(Number::default());
        }
        let exponent = i64::from(exponent) + i64::try_from(whole.len()).ok()? - i64::try_from(leading.len()).ok()?;
        Some(Number { is_negative: text.starts_with('-'), digits: leading.trim_start_matches('0').into(), exponent })
    }

    /// The number as an integer, if it is one and fits.
    pub fn integer(&self) -> Option<i128> {
        let digits: i128 = if self.digits.is_empty() { 0 } else { self.digits.parse().ok()? };
        let size = digits.checked_mul(10_i128.checked_pow(self.exponent.try_into().ok()?)?)?;
        Some(if self.is_negative { -size } else { size })
    }
}

/// Whether two texts are the same number.
pub fn same_number(one: &str, other: &str) -> bool {
    Number::parse(one).is_some_and(|one| Some(one) == Number::parse(other))
}

/// Whether two texts are the same JSON, apart from spaces, escapes, the order of fields and the spelling of numbers.
pub fn same_json(one: &str, other: &str) -> bool {
    same_within(one.trim(), other.trim(), DEPTH_MAX)
}

fn same_within(one: &str, other: &str, depth: usize) -> bool {
    fn both<'a, T: serde::Deserialize<'a>>(one: &'a str, other: &'a str) -> Option<(T, T)> {
        serde_json::from_str(one).ok().zip(serde_json::from_str(other).ok())
    }
    let same = |(one, other): (&RawValue, &RawValue)| depth > 0 && same_within(one.get(), other.get(), depth - 1);
    match one.bytes().next() {
        _ if one == other => true,
        Some(b'{') => both::<Fields<'_>>(one, other).is_some_and(|(one, other)| {
            one.keys().eq(other.keys()) && one.into_values().zip(other.into_values()).all(same)
        }),
        Some(b'[') => both::<Vec<&RawValue>>(one, other)
            .is_some_and(|(one, other)| one.len() == other.len() && one.into_iter().zip(other).all(same)),
        Some(b'"') => both::<String>(one, other).is_some_and(|(one, other)| one == other),
        _ => same_number(one, other),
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
    fn only_whole_numbers_that_fit_are_integers() {
        let integer = |text| Number::parse(text)?.integer();
        assert_eq!(["-1.20e2", "0.0", "7"].map(integer), [Some(-120), Some(0), Some(7)]);
        assert_eq!(["1.5", "1e39", "1e2147483647", "", "-", "1x"].map(integer), [None; 6]);
    }
}
