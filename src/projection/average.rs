//! Averages. The totals of a group hold the exact sum and the number of values, so only the shown quotient is rounded.

use std::iter::repeat;

use super::decimal::{DIGITS, Decimal};

/// A number of values, in the form in which totals hold it.
pub fn counted(values: usize) -> Decimal {
    Decimal::from(values as u64)
}

/// Divides a sum by the number of its values, and rounds to [`DIGITS`] digits after the point, halves away from zero.
/// `None` if there are no values, or if the totals are damaged.
pub fn average(sum: Decimal, values: Decimal) -> Option<Decimal> {
    let divisor = u128::from(values.to_string().parse::<u64>().ok().filter(|&values| values > 0)?);
    let sum = sum.to_string();
    let (sign, digits) = sum.strip_prefix('-').map_or(("", sum.as_str()), |digits| ("-", digits));
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));

    // Long division. One more digit than is shown decides the rounding.
    let mut quotient = sign.to_owned();
    let mut rest = 0;
    for digit in whole.bytes().chain(fraction.bytes().chain(repeat(b'0')).take(DIGITS + 1)) {
        rest = rest * 10 + u128::from(digit - b'0');
        quotient.push(char::from(b'0' + (rest / divisor) as u8));
        rest %= divisor;
    }
    quotient.insert(sign.len() + whole.len(), '.');

    // Rounding can make a value, and so an average, one digit longer than `nearest` accepts.
    Decimal::nearest(&quotient).or_else(|| Decimal::parse_total(&quotient))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn averages_are_rounded_to_18_digits_with_halves_away_from_zero() {
        for (sum, values, shown) in [
            ("38.32", 2, "19.16"),
            ("2", 3, "0.666666666666666667"),
            ("-1", 3, "-0.333333333333333333"),
            ("0.000000000000000001", 2, "0.000000000000000001"),
            ("-0.000000000000000001", 2, "-0.000000000000000001"),
            ("-0.000000000000000001", 3, "0"),
            ("2e26", 2, "100000000000000000000000000"),
            ("5", 0, ""),
        ] {
            let found = average(Decimal::parse_total(sum).expect("a number"), counted(values));
            assert_eq!(found.map(|found| found.to_string()).unwrap_or_default(), shown, "{sum} / {values}");
        }
    }

    proptest! {
        #[test]
        fn averages_match_rounded_integer_division(cents in any::<i64>(), values in 1..100_000_usize) {
            let (units, divisor) = (i128::from(cents) * 10_i128.pow(16), values as i128);
            let nearest = units.signum() * ((2 * units.abs() + divisor) / (2 * divisor));
            let sum = Decimal::parse_total(&format!("{cents}e-2")).expect("a number");
            prop_assert_eq!(average(sum, counted(values)), Decimal::parse_total(&format!("{nearest}e-18")));
        }
    }
}
