//! Parses the texts that `decimal` and `duration` convert.

use crate::exact_number::ExactNumber;

/// The units of durations, in nanoseconds. The micro sign and the Greek letter look alike.
const UNITS: [(&str, i128); 8] = [
    ("ns", 1),
    ("us", 1_000),
    ("\u{b5}s", 1_000),
    ("\u{3bc}s", 1_000),
    ("ms", 1_000_000),
    ("s", 1_000_000_000),
    ("m", 60_000_000_000),
    ("h", 3_600_000_000_000),
];
/// Digits after the point that count in a duration. Further ones are worth less than a nanosecond.
const FRACTION_DIGITS_MAX: usize = 18;

/// Parses the text that `decimal` converts.
pub fn parse_decimal(text: &str) -> Option<ExactNumber> {
    let text = text.trim_ascii();
    ExactNumber::parse(text.strip_prefix('+').filter(|rest| !rest.starts_with('-')).unwrap_or(text))
}

/// Parses a duration such as `-1h30.5m`. `None` if any of the text is invalid, or the duration exceeds 292 years.
pub fn nanoseconds(text: &str) -> Option<i64> {
    let mut rest = text.strip_prefix(['-', '+']).unwrap_or(text);
    // Zero is the only duration that needs no unit.
    if rest == "0" {
        return Some(0);
    }

    let is_numeric = |sign: char| sign.is_ascii_digit() || sign == '.';
    let value = |digits: &str| if digits.is_empty() { Some(0) } else { digits.parse::<u64>().ok().map(i128::from) };
    let mut sum = 0_i128;
    loop {
        let (number, after) = rest.split_at(rest.find(|sign| !is_numeric(sign))?);
        let (unit, after) = after.split_at(after.find(is_numeric).unwrap_or(after.len()));
        let &(_, unit) = UNITS.iter().find(|(name, _)| *name == unit)?;
        let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
        if fraction.contains('.') || whole.len() + fraction.len() == 0 {
            return None;
        }

        let fraction = &fraction[..fraction.len().min(FRACTION_DIGITS_MAX)];
        sum = sum.checked_add(value(whole)? * unit + value(fraction)? * unit / 10_i128.pow(fraction.len() as u32))?;
        rest = after;
        if rest.is_empty() {
            return i64::try_from(if text.starts_with('-') { -sum } else { sum }).ok();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duration_is_parsed_completely_and_exactly() {
        for (text, expected) in [
            ("0", 0),
            ("-0", 0),
            ("+1h30m", 5_400_000_000_000),
            ("-1m.5s", -60_500_000_000),
            ("0.29s", 290_000_000),
            ("1.s1ms1us1ns", 1_001_001_001),
            ("0.0000000019999999999999999999s", 1),
            ("-9223372036854775808ns", i64::MIN),
        ] {
            assert_eq!(nanoseconds(text), Some(expected), "{text}");
        }
        for text in ["", "-", "1", "h", ".s", "1.2.3s", "1h ", " 1h", "1h30", "1d", "1H", "--1s", "infs", "2562048h"] {
            assert_eq!(nanoseconds(text), None, "{text}");
        }
    }
}
