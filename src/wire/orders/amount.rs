//! Amounts of money, stored as whole hundredths and never as floating-point numbers.
//!
//! In a document, an amount is a JSON number with two decimal places (`12.50`). So views add amounts exactly, and
//! people can read the documents. Left out: currencies, and amounts whose smallest unit is not a hundredth.

use std::fmt;

use serde::de::Error as _;
use serde::ser::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::RawValue;
use trivet_base::types::{Error, Result};

/// Maximum number of digits before the decimal point. Small enough that the sum over all orders of a user never
/// overflows.
#[doc(hidden)]
pub const WHOLE_DIGITS_MAX: usize = 12;

/// Maximum length of a printed amount: the digits of any `u64`, and the decimal point.
const PRINTED_BYTES_MAX: usize = 21;

/// A non-negative amount.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Amount {
    hundredths: u64,
}

impl Amount {
    /// The amount of this many hundredths, or `None` if it is too large.
    pub fn of_hundredths(hundredths: u64) -> Option<Amount> {
        (hundredths / 100 < 10_u64.pow(WHOLE_DIGITS_MAX as u32)).then_some(Amount { hundredths })
    }

    /// The amount in hundredths.
    pub fn hundredths(self) -> u64 {
        self.hundredths
    }

    /// The sum, or the greatest amount if that is less.
    pub fn saturating_add(self, other: Amount) -> Amount {
        let greatest = 10_u64.pow(WHOLE_DIGITS_MAX as u32) * 100 - 1;
        Amount { hundredths: greatest.min(self.hundredths + other.hundredths) }
    }

    /// The difference, or 0 if `other` is greater.
    pub fn saturating_sub(self, other: Amount) -> Amount {
        Amount { hundredths: self.hundredths.saturating_sub(other.hundredths) }
    }

    /// Parses `12`, `12.5`, `12.50` or `12.5000`. It never rounds.
    pub fn parse(text: &str) -> Result<Amount> {
        let split = text.find('.').and_then(|point| text.split_at_checked(point + ".00".len()));
        match split {
            Some((amount, rest)) if rest.bytes().all(|digit| digit == b'0') => Amount::parse_stored(amount),
            _ => Amount::parse_stored(text),
        }
    }

    /// Parses an amount of a document. Released clients read no third decimal place there, not even a zero.
    #[doc(hidden)]
    pub fn parse_stored(text: &str) -> Result<Amount> {
        if text.starts_with('-') {
            return Err(Error::invalid("an amount cannot be negative: to return money, use a refund or a credit note"));
        }

        let form = "an amount is a decimal number with at most two decimal places, such as 12.50";
        let (whole, places) = match text.split_once('.') {
            Some((_, "")) => return Err(Error::invalid(form)),
            Some(parts) => parts,
            None => (text, ""),
        };
        let digits = |part: &str| part.bytes().all(|byte| byte.is_ascii_digit());
        if whole.is_empty() || !digits(whole) || !digits(places) || places.len() > 2 {
            return Err(Error::invalid(form));
        }

        let whole = whole.trim_start_matches('0');
        if whole.len() > WHOLE_DIGITS_MAX {
            return Err(Error::invalid(format!(
                "an amount has at most {WHOLE_DIGITS_MAX} digits before the decimal point"
            )));
        }

        let number = |part: &str| part.bytes().fold(0_u64, |sum, digit| sum * 10 + u64::from(digit - b'0'));
        let hundredths = number(places) * if places.len() == 1 { 10 } else { 1 };
        Ok(Amount { hundredths: number(whole) * 100 + hundredths })
    }

    /// Writes the amount with two decimal places to the end of `buffer`, and returns that text.
    fn print(self, buffer: &mut [u8; PRINTED_BYTES_MAX]) -> &str {
        let point = PRINTED_BYTES_MAX - ".00".len();
        let mut start = PRINTED_BYTES_MAX;
        let mut rest = self.hundredths;
        while rest > 0 || start >= point {
            start -= 1;
            if start == point {
                buffer[start] = b'.';
            } else {
                buffer[start] = b'0' + (rest % 10) as u8;
                rest /= 10;
            }
        }
        std::str::from_utf8(&buffer[start..]).expect("digits are ASCII")
    }
}

impl fmt::Display for Amount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut buffer = [0; PRINTED_BYTES_MAX];
        f.write_str(self.print(&mut buffer))
    }
}

impl Serialize for Amount {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut buffer = [0; PRINTED_BYTES_MAX];
        let number: &RawValue = serde_json::from_str(self.print(&mut buffer)).map_err(S::Error::custom)?;
        number.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Amount {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Amount, D::Error> {
        let raw = Box::<RawValue>::deserialize(deserializer)?;
        Amount::parse_stored(raw.get()).map_err(|error| D::Error::custom(error.message))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn amounts_are_parsed_exactly_and_printed_with_two_decimal_places() {
        for (text, expected) in [
            ("12", "12.00"),
            ("12.5", "12.50"),
            ("0.05", "0.05"),
            ("007", "7.00"),
            ("14.0000", "14.00"),
            ("9.9500", "9.95"),
            ("999999999999.99", "999999999999.99"),
            ("0", "0.00"),
        ] {
            assert_eq!(Amount::parse(text).map(|amount| amount.to_string()).as_deref(), Ok(expected), "{text}");
        }
        for wrong in [
            "",
            "-1",
            "-0.01",
            "+1",
            "1.",
            ".5",
            "1.234",
            "1.2301",
            "1.2é",
            "1e3",
            "1,5",
            "1 000",
            "1000000000000",
            "ten",
            "١",
        ] {
            assert!(Amount::parse(wrong).is_err(), "{wrong}");
        }
        assert!(Amount::parse("-1").expect_err("negative").message.contains("negative"));
        assert!(serde_json::from_str::<Amount>("14.0000").is_err(), "released clients cannot read it");
    }

    proptest! {
        #[test]
        fn amounts_keep_their_exact_value_in_json(hundredths in 0_u64..100_000_000_000_000) {
            let amount = Amount::of_hundredths(hundredths).expect("in bounds");
            let text = serde_json::to_string(&amount).expect("written");
            let expected = format!("{}.{:02}", hundredths / 100, hundredths % 100);
            prop_assert_eq!(&text, &expected);
            prop_assert_eq!(&text, &amount.to_string());
            prop_assert_eq!(serde_json::from_str::<Amount>(&text).expect("read"), amount);
        }
    }
}
