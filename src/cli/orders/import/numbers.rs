//! Reads the numbers of a file exactly: money, quantities, and numbers that serve as ids.

use std::borrow::Cow;
use std::fmt;

use trivet_base::types::percent_encoded;
use trivet_client::orders::Amount;
use trivet_client::orders::checks::QUANTITY_MAX;

/// Number of decimal places that [`ExactDecimal`] keeps.
const PLACES: u32 = 20;
const ONE: i128 = 10_i128.pow(PLACES);
const HUNDREDTH: i128 = ONE / 100;
/// A floating-point number preserves an id of at most this many digits.
const FLOAT_DIGITS_MAX: usize = 15;

/// How an amount is rounded to two decimal places.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Rounding {
    /// 0.125 becomes 0.13
    HalfUp,
    /// 0.125 becomes 0.12, and 0.135 becomes 0.14
    HalfEven,
}

/// A decimal number with a sign.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ExactDecimal(i128);

impl ExactDecimal {
    /// Parses `-12`, `14.0000`, `.5` or `1.2E+03`; `None` for other texts and for too many digits.
    pub fn parse(text: &str) -> Option<ExactDecimal> {
        let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text);
        let (mantissa, exponent) = unsigned.split_once(['e', 'E']).unwrap_or((unsigned, "0"));
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        if whole.is_empty() && fraction.is_empty() {
            return None;
        }

        let fraction = fraction.trim_end_matches('0');
        let append = |sum: i128, digit: char| sum.checked_mul(10)?.checked_add(digit.to_digit(10)?.into());
        let digits = whole.chars().chain(fraction.chars()).try_fold(0, append)?;
        let shift = i64::from(PLACES) + i64::from(exponent.parse::<i16>().ok()?) - fraction.len() as i64;
        let units = digits.checked_mul(10_i128.checked_pow(shift.try_into().ok()?)?)?;
        Some(ExactDecimal(if text.starts_with('-') { -units } else { units }))
    }

    /// -1, 0 or 1.
    pub fn sign(self) -> i64 {
        self.0.signum() as i64
    }

    /// The number with the other sign.
    pub fn negated(self) -> ExactDecimal {
        ExactDecimal(-self.0)
    }

    /// The sum; `None` if it is too large.
    pub fn plus(self, other: ExactDecimal) -> Option<ExactDecimal> {
        self.0.checked_add(other.0).map(ExactDecimal)
    }

    /// The product; `None` if it is too large.
    pub fn times(self, factor: i64) -> Option<ExactDecimal> {
        self.0.checked_mul(factor.into()).map(ExactDecimal)
    }

    /// The number without its fraction.
    pub fn truncated(self) -> i64 {
        (self.0 / ONE) as i64
    }

    /// Whether the number has more than two decimal places.
    pub fn needs_rounding(self) -> bool {
        self.0 % HUNDREDTH != 0
    }

    /// The amount without its sign.
    pub fn amount(self, rounding: Option<Rounding>) -> Result<Amount, String> {
        let hundredths = (self.0 / HUNDREDTH).abs();
        let twice_rest = (self.0 % HUNDREDTH).abs() * 2;
        let rounds_up = match rounding {
            None if self.needs_rounding() => {
                return Err("has more than two decimal places: choose --round half-up or --round half-even".to_owned());
            }
            Some(Rounding::HalfEven) if twice_rest == HUNDREDTH => hundredths % 2 == 1,
            _ => twice_rest >= HUNDREDTH,
        };

        let amount = u64::try_from(hundredths + i128::from(rounds_up)).ok().and_then(Amount::of_hundredths);
        amount.ok_or_else(|| "is too large for an amount: check the column".to_owned())
    }
}

/// Writes a JSON number with at least two decimal places.
impl fmt::Display for ExactDecimal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = if self.0 < 0 { "-" } else { "" };
        let fraction = format!("{:0width$}", (self.0 % ONE).abs(), width = PLACES as usize);
        write!(f, "{sign}{}.{:0<2}", (self.0 / ONE).abs(), fraction.trim_end_matches('0'))
    }
}

/// Reads a number. Like all errors about values, the error continues a sentence that begins with the value.
pub fn exact(text: &str) -> Result<ExactDecimal, String> {
    ExactDecimal::parse(text.trim()).ok_or_else(|| {
        if text.contains(',') && ExactDecimal::parse(&text.trim().replace([',', '.'], "")).is_some() {
            "has a comma: write 1234.50, or give --decimal comma or --decimal point for a CSV file".to_owned()
        } else {
            format!("is not a number with up to {PLACES} decimal places: write it like 3 or -12.50, without a unit")
        }
    })
}

/// Reads a quantity, which is negative for a return, and 0 for a cancelled line.
pub fn quantity(text: &str) -> Result<i64, String> {
    let number = exact(text)?;
    if number.0 % ONE != 0 || (number.0 / ONE).abs() > QUANTITY_MAX.into() {
        return Err(format!("is not a quantity: write a whole number from 0 to {QUANTITY_MAX}, negative for a return"));
    }
    Ok(number.truncated())
}

/// Reads an id that may have passed through a floating-point number: `17850.0` is `17850`.
pub fn id(text: &str) -> Result<&str, String> {
    let is_digits = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    let whole = text.strip_suffix(".0").or_else(|| text.strip_suffix(",0")).filter(|whole| is_digits(whole));
    let has_exponent =
        text.contains(['e', 'E']) && text.contains(['+', '.', ',']) && text.replace(',', ".").parse::<f64>().is_ok();

    if has_exponent || whole.is_some_and(|whole| whole.len() > FLOAT_DIGITS_MAX) {
        return Err("is a floating-point number that may have lost digits: export the ids as text".to_owned());
    }
    Ok(whole.unwrap_or(text))
}

/// The order id for the id in a file: `FV/2024/1` gives `FV-2024-1`. A valid order id stays as it is.
pub fn order_id(id: &str) -> Cow<'_, str> {
    let is_allowed = |sign: char| sign.is_ascii_graphic() && !matches!(sign, '/' | '{' | '}');
    if id.chars().all(is_allowed) {
        return id.into();
    }

    let replace = |sign: char| match sign {
        _ if is_allowed(sign) => sign.to_string(),
        _ if sign.is_ascii() => "-".to_owned(),
        _ => percent_encoded(sign.to_string().as_bytes()),
    };
    id.chars().map(replace).collect()
}
