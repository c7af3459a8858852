//! Timestamps and durations as CEL specifies them, from the third edition on. The crate `cel` differs in three ways:
//! - It reads the parts of a timestamp at the offset that its text had, and not in UTC.
//! - It ignores the rest of a duration after a valid beginning, and calculates in floating point.
//! - Its `getMilliseconds` converts a whole duration, instead of returning the part below a second.

use cel::common::ast::CallExpr;
use cel::common::types::{CelDuration, CelString, CelTimestamp};
use cel::common::value::CowVal;
use cel::{Env, ExecutionError};
use chrono::TimeDelta;

use super::checks::METHODS_OF_TIMES;
use super::evaluation::{Evaluated, declare_function};
use super::syntax::wrap;

const IN_UTC: &str = "in UTC";
const BELOW_A_SECOND: &str = "below a second";
const DURATION: &str = "strict duration";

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

/// Declares the replacement functions.
pub fn declare(env: &mut Env) {
    declare_function(env, IN_UTC, 1, in_utc);
    declare_function(env, BELOW_A_SECOND, 1, below_a_second);
    declare_function(env, DURATION, 1, duration);
}

/// If this call reads a duration or a part of a time, makes it follow the specification.
pub fn replace(call: &mut CallExpr) {
    match (call.func_name.as_str(), &mut call.target) {
        ("duration", None) => DURATION.clone_into(&mut call.func_name),
        ("getMilliseconds", Some(target)) => wrap(target, BELOW_A_SECOND, []),
        (name, Some(target)) if METHODS_OF_TIMES.contains(&name) => wrap(target, IN_UTC, []),
        _ => {}
    }
}

/// Whether a text is `UTC`, or an offset from it such as `+02:00`.
pub fn is_zone(text: &str) -> bool {
    let is_offset = |(hours, minutes): (&str, &str)| {
        matches!(hours.parse::<i8>(), Ok(-23..=23)) && matches!(minutes.parse::<u8>(), Ok(0..=59))
    };
    text == "UTC" || text.split_once(':').is_some_and(is_offset)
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

fn duration<'b, 'v>(mut values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let value = values.swap_remove(0);
    if value.downcast_ref::<CelDuration>().is_some() {
        return Ok(value);
    }
    let parsed = value.downcast_ref::<CelString>().and_then(|text| nanoseconds(text.inner()));
    let parsed = parsed.ok_or_else(|| ExecutionError::function_error("duration", "the value is no duration"))?;
    Ok(CowVal::owned(CelDuration::from(TimeDelta::nanoseconds(parsed))))
}

/// Moves a timestamp to UTC. Other values stay as they are.
fn in_utc<'b, 'v>(mut values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let value = values.swap_remove(0);
    let time = value.downcast_ref::<CelTimestamp>().map(|time| time.inner().to_utc().fixed_offset());
    Ok(time.map_or(value, |time| CowVal::owned(CelTimestamp::from(time))))
}

/// Removes the whole seconds from a duration. Other values stay as they are.
fn below_a_second<'b, 'v>(mut values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let value = values.swap_remove(0);
    let part = value.downcast_ref::<CelDuration>().map(|duration| duration.inner().subsec_nanos());
    Ok(part.map_or(value, |part| CowVal::owned(CelDuration::from(TimeDelta::nanoseconds(part.into())))))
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
