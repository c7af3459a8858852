//! JSON numbers as decimals, which are added exactly.
//!
//! A total must not depend on the order of addition, or a view could not be compared with its sources. And it must not
//! be silently wrong. So numbers are decimals with [`DIGITS`] digits after the point, never floating-point. Logs and
//! rows of views store this form, so its number of digits must stay the same.
//!
//! A number with more digits after the point is rounded by itself, before it is added ([`Decimal::nearest`]). So the
//! total of the rounded numbers is exact, and subtracting a number restores the total from before its addition. A
//! number that is too large is refused. A total may be larger than a single number. It would take 10^12 of the largest
//! numbers to exceed its range, and no table has so many rows.

use std::fmt::{self, NumBuffer};

use smallvec::SmallVec;

/// Maximum number of digits after the point.
pub const DIGITS: usize = 18;
/// Maximum number of digits before the point in a number that is added to a total.
pub const WHOLE_DIGITS_MAX: usize = 26;
/// Maximum number of digits before the point in a total.
const TOTAL_DIGITS_MAX: usize = 38;
/// Ten to the power of [`DIGITS`].
const SCALE: u64 = 1_000_000_000_000_000_000;

/// A decimal number: `whole` plus `parts` / [`SCALE`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Decimal {
    whole: i128,
    /// Less than [`SCALE`] and never negative: -0.5 is -1 plus one half.
    parts: u64,
}

impl Decimal {
    /// Length of the stored form, which [`Decimal::to_bytes`] returns.
    pub const BYTES: usize = 24;

    /// Parses a JSON number and rounds it to the nearest decimal, halves away from zero. `None` if it is not a number,
    /// or has more than [`WHOLE_DIGITS_MAX`] digits before the point.
    pub fn nearest(text: &str) -> Option<Decimal> {
        if let Some(count) = Decimal::of_count(text) {
            return Some(count);
        }

        let (number, _) = Digits::read(text)?;
        if number.point > WHOLE_DIGITS_MAX as i64 {
            return None;
        }

        let truncated = number.magnitude();
        let rounds_up = number.digit(number.point + DIGITS as i64) >= 5;
        let magnitude = if rounds_up { truncated.plus(Decimal { whole: 0, parts: 1 }) } else { truncated };
        Some(if number.negative { magnitude.negated() } else { magnitude })
    }

    /// Parses a total. It can be larger than a single number.
    pub fn parse_total(text: &str) -> Option<Decimal> {
        if let Some(count) = Decimal::of_count(text) {
            return Some(count);
        }

        let number = Digits::parse(text)?;
        let fraction = i64::try_from(number.digits.len()).ok()? - number.point;
        if number.point > TOTAL_DIGITS_MAX as i64 || fraction > DIGITS as i64 {
            return None;
        }
        let magnitude = number.magnitude();
        Some(if number.negative { magnitude.negated() } else { magnitude })
    }

    /// Parses a whole number of 64 bits without a sign. Most numbers are such counts.
    fn of_count(text: &str) -> Option<Decimal> {
        text.parse::<u64>().ok().filter(|_| !text.starts_with('+')).map(Decimal::from)
    }

    /// The exact sum, which does not depend on the order of the additions.
    pub fn plus(self, other: Decimal) -> Decimal {
        // Wraps on overflow, because a panic would stop the state machine. Only invalid bytes can contain totals that
        // are large enough to wrap.
        let whole = self.whole.wrapping_add(other.whole);
        let parts = self.parts + other.parts;
        if parts < SCALE {
            Decimal { whole, parts }
        } else {
            Decimal { whole: whole.wrapping_add(1), parts: parts - SCALE }
        }
    }

    /// The number with the opposite sign.
    pub fn negated(self) -> Decimal {
        let whole = self.whole.wrapping_neg();
        match self.parts {
            0 => Decimal { whole, parts: 0 },
            parts => Decimal { whole: whole.wrapping_sub(1), parts: SCALE - parts },
        }
    }

    /// The number in units of its last digit, modulo a positive number.
    pub(crate) fn residue(self, modulus: u64) -> u64 {
        let whole = self.whole.rem_euclid(i128::from(modulus)).cast_unsigned();
        let units = whole * u128::from(SCALE) + u128::from(self.parts);
        u64::try_from(units % u128::from(modulus)).expect("a remainder is less than its modulus")
    }

    /// The form stored in an effect.
    pub fn to_bytes(self) -> [u8; Decimal::BYTES] {
        assert!(self.parts < SCALE, "a decimal has {} parts, so its stored form cannot be read", self.parts);
        let mut bytes = [0; Decimal::BYTES];
        bytes[..16].copy_from_slice(&self.whole.to_be_bytes());
        bytes[16..].copy_from_slice(&self.parts.to_be_bytes());
        bytes
    }

    /// Reads the form stored in an effect; `None` if it is invalid.
    pub fn from_bytes(bytes: [u8; Decimal::BYTES]) -> Option<Decimal> {
        let (whole, parts) = bytes.split_at(16);
        let whole = i128::from_be_bytes(whole.try_into().ok()?);
        let parts = u64::from_be_bytes(parts.try_into().ok()?);
        (parts < SCALE).then_some(Decimal { whole, parts })
    }
}

impl From<u64> for Decimal {
    fn from(whole: u64) -> Decimal {
        Decimal { whole: whole.into(), parts: 0 }
    }
}

/// Writes JSON, without trailing zeros.
impl fmt::Display for Decimal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (sign, whole, parts) = match (self.whole, self.parts) {
            (whole @ 0.., parts) => ("", whole.unsigned_abs(), parts),
            (whole, 0) => ("-", whole.unsigned_abs(), 0),
            (whole, parts) => ("-", whole.wrapping_add(1).unsigned_abs(), SCALE - parts),
        };
        f.write_str(sign)?;
        f.write_str(whole.format_into(&mut NumBuffer::new()))?;
        if parts == 0 {
            return Ok(());
        }

        let mut fraction = parts;
        let mut digits = DIGITS;
        while fraction.is_multiple_of(10) {
            fraction /= 10;
            digits -= 1;
        }
        write!(f, ".{fraction:0digits$}")
    }
}

/// A number of any size: 0.d1d2d3… times ten to the power of `point`, without leading or trailing zeros.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Digits {
    /// Whether the number is below zero.
    pub negative: bool,
    /// The position of the decimal point, counted from the first digit; 0 for the number zero.
    pub point: i64,
    /// The digits; empty for zero.
    pub digits: SmallVec<u8, 24>,
}

/// Maximum number of digits of a number that can be compared. Every 64-bit number has fewer, even a floating-point
/// number that is written out in full.
pub const COMPARED_DIGITS_MAX: usize = 800;
/// Maximum distance between the first digit of a number and its decimal point.
const POINT_MAX: i64 = 100_000;
/// The limit to which exponents are clamped. No text has enough digits to offset a larger exponent.
const EXPONENT_MAX: i64 = 1 << 40;

impl Digits {
    /// Parses a JSON number. `None` if it is not a number, or has more than [`COMPARED_DIGITS_MAX`] digits or an
    /// exponent beyond [`POINT_MAX`].
    pub fn parse(text: &str) -> Option<Digits> {
        let (number, exponent) = Digits::read(text)?;
        let bounds = -POINT_MAX..=POINT_MAX;
        let within = number.digits.len() <= COMPARED_DIGITS_MAX
            && bounds.contains(&number.point)
            && (number.digits.is_empty() || bounds.contains(&exponent));
        within.then_some(number)
    }

    /// Parses a JSON number with any number of digits, and returns its exponent too; `None` if it is not a number.
    fn read(text: &str) -> Option<(Digits, i64)> {
        let (negative, rest) = text.strip_prefix('-').map_or((false, text), |rest| (true, rest));
        let (mantissa, exponent) = rest.split_once(['e', 'E']).unwrap_or((rest, "0"));
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let all_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
        let power = exponent.strip_prefix(['+', '-']).unwrap_or(exponent);
        if whole.is_empty() || power.is_empty() || ![whole, fraction, power].into_iter().all(all_digits) {
            return None;
        }

        let written = || whole.bytes().chain(fraction.bytes()).map(|byte| byte - b'0');
        let zeros = written().take_while(|&digit| digit == 0).count();
        let mut digits = SmallVec::from_iter(written().skip(zeros));
        while digits.last() == Some(&0) {
            digits.pop();
        }
        if digits.is_empty() {
            // Zero, whatever the exponent.
            return Some((Digits { negative: false, point: 0, digits }, 0));
        }

        // JSON sets no bound on an exponent, so it may exceed an `i64`.
        let beyond = if exponent.starts_with('-') { -EXPONENT_MAX } else { EXPONENT_MAX };
        let exponent = exponent.parse::<i64>().unwrap_or(beyond).clamp(-EXPONENT_MAX, EXPONENT_MAX);
        let point = i64::try_from(whole.len()).ok()? - i64::try_from(zeros).ok()? + exponent;
        Some((Digits { negative, point, digits }, exponent))
    }

    /// The digit at an index, counted from the first that is not zero; 0 where there is none.
    fn digit(&self, place: i64) -> u64 {
        usize::try_from(place).ok().and_then(|place| self.digits.get(place)).map_or(0, |&digit| u64::from(digit))
    }

    /// The absolute value, cut off after [`DIGITS`] digits behind the point. The number must have at most 38 digits
    /// before the point.
    fn magnitude(&self) -> Decimal {
        assert!(self.point <= TOTAL_DIGITS_MAX as i64, "a decimal cannot have {} digits before the point", self.point);
        let whole = (0..self.point).fold(0_i128, |whole, place| whole * 10 + i128::from(self.digit(place)));
        let behind = self.point..self.point + DIGITS as i64;
        let parts = behind.fold(0_u64, |parts, place| parts * 10 + self.digit(place));
        Decimal { whole, parts }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn decimals_are_parsed_and_added_exactly() {
        for (text, shown) in [
            ("0", "0"),
            ("-0.0", "0"),
            ("0e-99999999999999999999", "0"),
            ("12.50", "12.5"),
            ("1e2", "100"),
            ("1E+2", "100"),
            ("1.25E-2", "0.0125"),
            ("-7", "-7"),
            ("-0.5", "-0.5"),
            ("-7.25", "-7.25"),
            ("0.000000000000000001", "0.000000000000000001"),
            ("18446744073709551615", "18446744073709551615"),
            ("-9223372036854775808", "-9223372036854775808"),
            ("99999999999999999999.999999999999999999", "99999999999999999999.999999999999999999"),
            ("-99999999999999999999.999999999999999999", "-99999999999999999999.999999999999999999"),
        ] {
            let number = Decimal::parse_total(text).unwrap_or_else(|| panic!("{text}"));
            assert_eq!(number.to_string(), shown, "{text}");
            assert_eq!(Decimal::from_bytes(number.to_bytes()), Some(number), "{text}");
        }
        for text in ["", "-", "x", "1.2.3", "1e", "1e+", "1e1.5", "1e+-2", "NaN", "\"5\"", "true", "+1"] {
            assert_eq!(Digits::parse(text), None, "{text}");
        }
        for text in ["1e38", "0.0000000000000000001", "1e400", "1e-400"] {
            assert_eq!(Decimal::parse_total(text), None, "{text}");
        }
        let tenth = Decimal::parse_total("0.1").expect("a number");
        let total = (0..30).fold(Decimal::default(), |total, _| total.plus(tenth));
        assert_eq!(total.to_string(), "3");
        assert_eq!(total.plus(total.negated()), Decimal::default());
        assert_eq!(Decimal::from_bytes([0xFF; Decimal::BYTES]), None, "too many parts");
    }

    #[test]
    fn numbers_are_rounded_to_18_decimal_places() {
        let long = format!("0.{}", "3".repeat(2_000));
        for (text, shown) in [
            ("0.0033333333333333335", "0.003333333333333334"),
            ("-0.0033333333333333335", "-0.003333333333333334"),
            ("3.3333333333333337e-06", "0.000003333333333333"),
            ("0.0000000000000000005", "0.000000000000000001"),
            ("0.00000000000000000049999", "0"),
            ("-0.00000000000000000049999", "0"),
            ("0.9999999999999999995", "1"),
            ("-1.9999999999999999995", "-2"),
            ("5e-324", "0"),
            ("1e-99999999999999999999", "0"),
            ("1e26", ""),
            ("1.7976931348623157e308", ""),
            ("1e99999999999999999999", ""),
            ("99999999999999999999999999", "99999999999999999999999999"),
            (&long, "0.333333333333333333"),
            ("x", ""),
        ] {
            let nearest = Decimal::nearest(text);
            assert_eq!(nearest.map(|number| number.to_string()).unwrap_or_default(), shown, "{text}");
            assert_eq!(nearest.and_then(|number| Decimal::from_bytes(number.to_bytes())), nearest, "{text}");
        }
    }

    #[test]
    fn numbers_with_exponents_out_of_range_are_refused() {
        for exponent in ["9223372036854775807", "-9223372036854775808", "99999999999999999999", "-100001"] {
            assert_eq!(Digits::parse(&format!("1e{exponent}")), None, "{exponent}");
        }
    }

    #[test]
    fn totals_may_exceed_the_limit_of_single_numbers() {
        let largest = Decimal::parse_total("99999999999999999999.999999999999999999").expect("a number");
        let total = (0..1_000_000).fold(Decimal::default(), |total, _| total.plus(largest));
        assert_eq!(total.to_string(), "99999999999999999999999999.999999999999");
        assert_eq!(Decimal::parse_total(&total.to_string()), Some(total));
        assert_eq!(Decimal::nearest(&total.plus(total).to_string()), None);
    }

    proptest! {
        /// Parses a number with `truncated` digits too many, and compares the result with rounding in integer
        /// arithmetic.
        #[test]
        fn decimal_rounding_matches_integer_rounding(units in any::<i64>(), truncated in 1..=18_u32) {
            let scale = 10_i64.pow(truncated);
            let (kept, rest) = (units / scale, units % scale);
            let nearest = kept + if i128::from(rest).abs() * 2 >= i128::from(scale) { rest.signum() } else { 0 };
            let written = Decimal::nearest(&format!("{units}e-{}", DIGITS as u32 + truncated));
            prop_assert_eq!(written, Decimal::parse_total(&format!("{nearest}e-{DIGITS}")));
        }

        /// Adds integers that are written with a decimal point before their last `places` digits, and compares the
        /// result with the sum of the integers.
        #[test]
        fn decimal_sums_match_integer_sums(numbers in prop::collection::vec(any::<i64>(), 0..9), places in 0..=18_u32) {
            let write = |units: i128| {
                let sign = if units < 0 { "-" } else { "" };
                let (units, scale) = (units.unsigned_abs(), 10_u128.pow(places));
                format!("{sign}{}.{:0width$}", units / scale, units % scale, width = places.max(1) as usize)
            };
            let sum = numbers.iter().fold(Decimal::default(), |sum, &number| {
                sum.plus(Decimal::parse_total(&write(number.into())).expect("it fits"))
            });
            let expected: i128 = numbers.iter().map(|&number| i128::from(number)).sum();
            prop_assert_eq!(Decimal::parse_total(&write(expected)), Some(sum));
            prop_assert_eq!(Decimal::parse_total(&sum.to_string()), Some(sum));
            prop_assert_eq!(sum.negated().negated(), sum);
        }
    }
}
