//! The numbers of computed fields: decimals that keep all their digits.
//!
//! The limits and the rounding decide the rows of views, so they must stay the same.

use std::cmp::Ordering;
use std::fmt;

use num_bigint::{BigInt, Sign};
use trivet_base::runtime::planted::{self, Bug};

use super::decimal::{DIGITS, Digits};

/// Maximum number of digits on each side of the point. Every printed floating-point number has fewer.
pub const SIDE_DIGITS_MAX: u32 = 400;

/// `units` divided by ten to the power of `places`. The fraction ends with no zero, so each number has one form.
///
/// An operation gives `None` if its result passes [`SIDE_DIGITS_MAX`], or if it divides by zero.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExactNumber {
    units: BigInt,
    places: u32,
}

impl ExactNumber {
    fn new(mut units: BigInt, mut places: u32) -> Option<ExactNumber> {
        while places > 0 && &units % 10_u32 == BigInt::ZERO {
            units /= 10_u32;
            places -= 1;
        }

        let is_short = units.bits() <= u64::from(SIDE_DIGITS_MAX);
        let fits = is_short || units.magnitude() < power_of_ten(SIDE_DIGITS_MAX + places).magnitude();
        (fits && places <= SIDE_DIGITS_MAX).then_some(ExactNumber { units, places })
    }

    /// Parses a JSON number, which may have leading zeros.
    pub fn parse(text: &str) -> Option<ExactNumber> {
        let Digits { negative, point, digits } = Digits::parse(text)?;
        if point.abs() > i64::from(SIDE_DIGITS_MAX) {
            return None;
        }

        let units = BigInt::from_radix_be(if negative { Sign::Minus } else { Sign::Plus }, &digits, 10)?;
        let places = digits.len() as i64 - point;
        ExactNumber::new(units * power_of_ten((-places).max(0) as u32), places.max(0) as u32)
    }

    /// The number as an integer, if it is whole and small enough.
    pub fn to_integer(&self) -> Option<i128> {
        i128::try_from(&self.units).ok().filter(|_| self.places == 0)
    }

    /// A measure for the cost of an operation: roughly the number of digits.
    pub fn weight(&self) -> u64 {
        self.units.bits() / 3 + u64::from(self.places)
    }

    /// Adds without rounding. The sum has at most the places of the longer operand.
    pub fn plus(&self, other: &ExactNumber) -> Option<ExactNumber> {
        let (one, other, places) = self.aligned(other);
        ExactNumber::new(one + other, places)
    }

    /// Subtracts `other` without rounding.
    pub fn minus(&self, other: &ExactNumber) -> Option<ExactNumber> {
        self.plus(&other.negated())
    }

    /// Multiplies without rounding, so the places of the operands add up.
    pub fn times(&self, other: &ExactNumber) -> Option<ExactNumber> {
        let product = ExactNumber::new(&self.units * &other.units, self.places + other.places)?;
        if planted::is(Bug::ProductThroughDouble) {
            return ExactNumber::parse(&product.to_string().parse::<f64>().ok()?.to_string());
        }
        Some(product)
    }

    /// The quotient, rounded to [`DIGITS`] places like an average.
    pub fn divided_by(&self, other: &ExactNumber) -> Option<ExactNumber> {
        let (dividend, divisor, _) = self.aligned(other);
        let places = DIGITS as u32;
        ExactNumber::new(nearest_quotient(&(dividend * power_of_ten(places)), &divisor)?, places)
    }

    /// The remainder, which has the sign of the dividend.
    pub fn remainder(&self, other: &ExactNumber) -> Option<ExactNumber> {
        let (dividend, divisor, places) = self.aligned(other);
        if divisor == BigInt::ZERO { None } else { ExactNumber::new(dividend % divisor, places) }
    }

    /// The number with the opposite sign.
    pub fn negated(&self) -> ExactNumber {
        ExactNumber { units: -&self.units, places: self.places }
    }

    /// The nearest number with at most this many places; halves go away from zero.
    pub fn rounded(&self, places: u32) -> Option<ExactNumber> {
        let places = places.min(self.places);
        ExactNumber::new(nearest_quotient(&self.units, &power_of_ten(self.places - places))?, places)
    }

    /// The number without its fraction.
    pub fn truncated(&self) -> ExactNumber {
        ExactNumber { units: &self.units / power_of_ten(self.places), places: 0 }
    }

    /// The order of two numbers.
    pub fn compare(&self, other: &ExactNumber) -> Ordering {
        let (one, other, _) = self.aligned(other);
        one.cmp(&other)
    }

    /// The units of both numbers for the same number of places, and that number.
    fn aligned(&self, other: &ExactNumber) -> (BigInt, BigInt, u32) {
        let places = self.places.max(other.places);
        let units = |number: &ExactNumber| &number.units * power_of_ten(places - number.places);
        (units(self), units(other), places)
    }
}

impl From<i128> for ExactNumber {
    fn from(integer: i128) -> ExactNumber {
        ExactNumber { units: integer.into(), places: 0 }
    }
}

/// Writes JSON, without an exponent.
impl fmt::Display for ExactNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let places = self.places as usize;
        let digits = self.units.magnitude().to_str_radix(10);
        let (whole, fraction) = digits.split_at(digits.len().saturating_sub(places));

        let sign = if self.units.sign() == Sign::Minus { "-" } else { "" };
        let point = if places > 0 { "." } else { "" };
        write!(f, "{sign}{whole:0>1}{point}{fraction:0>places$}")
    }
}

fn power_of_ten(exponent: u32) -> BigInt {
    10_u64.checked_pow(exponent).map_or_else(|| BigInt::from(10_u32).pow(exponent), BigInt::from)
}

/// Divides, and rounds halves away from zero.
fn nearest_quotient(dividend: &BigInt, divisor: &BigInt) -> Option<BigInt> {
    if *divisor == BigInt::ZERO {
        return None;
    }
    let magnitude = (dividend.magnitude() * 2_u32 + divisor.magnitude()) / (divisor.magnitude() * 2_u32);
    Some(BigInt::from_biguint(dividend.sign() * divisor.sign(), magnitude))
}
