//! Compares and adds JSON numbers exactly, as decimals.

use std::cmp::Ordering;

use super::{DIGITS_MAX, scan};

/// Greatest exponent of an operand of a test.
pub const EXPONENT_MAX: i64 = 999_999_999;
/// Larger exponents count as this one. No document has enough digits to bring such a number near an operand.
const EXPONENT_CLAMP: i64 = 1 << 40;

/// A JSON number as it was written.
#[derive(Clone, Copy)]
pub struct Number<'a> {
    negative: bool,
    whole: &'a [u8],
    fraction: &'a [u8],
    exponent: i64,
}

impl<'a> Number<'a> {
    /// The JSON number `0`, without a sign, a fraction or an exponent.
    pub const ZERO: Number<'static> = Number { negative: false, whole: b"0", fraction: b"", exponent: 0 };

    /// `None` unless the text is exactly one JSON number.
    pub fn parse(json: &'a [u8]) -> Option<Number<'a>> {
        scan::number_end(json, 0).filter(|&end| end == json.len())?;

        let unsigned = json.strip_prefix(b"-").unwrap_or(json);
        let mut parts = unsigned.split(|byte| byte.eq_ignore_ascii_case(&b'e'));
        let mantissa = parts.next()?;
        let power = parts.next().unwrap_or_default();
        let mut parts = mantissa.split(|&byte| byte == b'.');
        let whole = parts.next()?;
        let fraction = parts.next().unwrap_or_default();

        let digits = power.iter().filter(|byte| byte.is_ascii_digit());
        let size = digits.fold(0_i64, |size, &digit| (size * 10 + i64::from(digit - b'0')).min(EXPONENT_CLAMP));
        let exponent = if power.starts_with(b"-") { -size } else { size };
        Some(Number { negative: json.starts_with(b"-"), whole, fraction, exponent })
    }

    /// A number that another syntax has spelled with these digits before and after its point. `None` if `whole` is
    /// empty, or if a byte is no digit.
    pub fn from_parts(negative: bool, whole: &'a [u8], fraction: &'a [u8], exponent: i32) -> Option<Number<'a>> {
        let is_valid = !whole.is_empty() && whole.iter().chain(fraction).all(u8::is_ascii_digit);
        is_valid.then_some(Number { negative, whole, fraction, exponent: exponent.into() })
    }

    /// The number in a *decimal text*, such as `19.90`, `-5` or `01067`. Views and filters take such a text for its number
    /// wherever they need one.
    pub fn in_text(text: &'a [u8]) -> Option<Number<'a>> {
        let unsigned = text.strip_prefix(b"-").unwrap_or(text);
        let (whole, fraction) = match unsigned.iter().position(|&byte| byte == b'.') {
            Some(point) if point + 1 == unsigned.len() => return None,
            Some(point) => (&unsigned[..point], &unsigned[point + 1..]),
            None => (unsigned, &[][..]),
        };
        Number::from_parts(unsigned.len() < text.len(), whole, fraction, 0)
    }

    /// The numbers in two decimal texts, if one of them has a fraction. Texts of only digits can be postal codes or years,
    /// whose ranges rely on the order of texts.
    pub fn in_amounts(one: &'a [u8], other: &'a [u8]) -> Option<(Number<'a>, Number<'a>)> {
        let numbers = Number::in_text(one).zip(Number::in_text(other));
        numbers.filter(|_| one.contains(&b'.') || other.contains(&b'.'))
    }

    /// The number as an integer, if it is one and its absolute value fits.
    pub fn integer(self) -> Option<i128> {
        let (sign, power, digits) = self.normalized();
        let zeros = u32::try_from(power - digits.len() as i64).ok()?;
        let size = digits.iter().try_fold(0_i128, |size, &digit| size.checked_mul(10)?.checked_add(digit.into()))?;
        Some(size.checked_mul(10_i128.checked_pow(zeros)?)? * i128::from(sign))
    }

    /// Whether every number can be compared with this one exactly.
    pub fn is_comparable(self) -> bool {
        self.exponent.abs() <= EXPONENT_MAX
    }

    fn digits(self) -> impl Iterator<Item = u8> {
        self.whole.iter().chain(self.fraction).map(|digit| digit - b'0')
    }

    /// The sign, the power of ten of the first significant digit, and the significant digits.
    fn normalized(self) -> (i8, i64, Vec<u8>) {
        let mut digits: Vec<u8> = self.digits().skip_while(|&digit| digit == 0).collect();
        let power = digits.len() as i64 - self.fraction.len() as i64 + self.exponent;
        while digits.last() == Some(&0) {
            digits.pop();
        }

        match (digits.is_empty(), self.negative) {
            (true, _) => (0, 0, digits),
            (false, true) => (-1, power, digits),
            (false, false) => (1, power, digits),
        }
    }

    /// The order by value.
    pub fn compare(self, other: Number<'_>) -> Ordering {
        let left = self.normalized();
        let right = other.normalized();
        if left.0 < 0 && right.0 < 0 { right.cmp(&left) } else { left.cmp(&right) }
    }

    /// The number of decimal places if the number is written without an exponent. Negative for `1e3`.
    fn places(self) -> i64 {
        self.fraction.len() as i64 - self.exponent
    }

    /// The number times ten to the power of `places`, which must be at least its own places.
    fn units(self, places: u32) -> Option<i128> {
        let written =
            self.digits().try_fold(0_i128, |units, digit| units.checked_mul(10)?.checked_add(digit.into()))?;
        if written == 0 {
            return Some(0);
        }

        let shift = u32::try_from(i64::from(places) - self.places()).ok()?;
        let units = written.checked_mul(10_i128.checked_pow(shift)?).filter(|&units| fits(units))?;
        Some(if self.negative { -units } else { units })
    }

    /// The exact sum, with as many decimal places as the number that has more, and without an exponent. `None` if that
    /// takes more than [`DIGITS_MAX`] digits.
    pub fn plus(self, other: Number<'_>) -> Option<String> {
        let places = u32::try_from(self.places().max(other.places()).max(0)).ok().filter(|&it| it <= DIGITS_MAX)?;
        let sum = self.units(places)?.checked_add(other.units(places)?).filter(|&sum| fits(sum))?;

        let sign = if sum < 0 { "-" } else { "" };
        let size = sum.unsigned_abs();
        let one = 10_u128.pow(places);
        Some(match places as usize {
            0 => format!("{sign}{size}"),
            width => format!("{sign}{}.{:0width$}", size / one, size % one),
        })
    }
}

fn fits(units: i128) -> bool {
    units.unsigned_abs() < 10_u128.pow(DIGITS_MAX)
}
