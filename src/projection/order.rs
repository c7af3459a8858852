//! Encodes JSON scalars as bytes that sort like the scalars: null, then false, true, numbers and strings. Numbers are
//! compared exactly, whatever their size; strings by their bytes. No encoding is a prefix of another, so the rest of a
//! key cannot change the order.

use std::borrow::Cow;

use trivet_base::document::Number;
use trivet_base::types::Edition;

use super::decimal::Digits;
use super::document::{Document, Scalar, elements_of, push_text, scalar_of};
use super::paths::OrderBy;
use super::spelling::Spelling;
use super::time_order::sort_text_of;

const NOTHING: u8 = 0x10;
const FALSE: u8 = 0x20;
const TRUE: u8 = 0x21;
const NUMBER: u8 = 0x30;
const STRING: u8 = 0x40;
const BELOW_ZERO: u8 = 1;
const ZERO: u8 = 2;
const ABOVE_ZERO: u8 = 3;
const HEX_DIGITS: &[u8; 16] = b"0123456789abcdef";
/// Memory reserved at once for an encoding, in bytes. It holds a time in milliseconds.
const ORDERING_BYTES_USUAL: usize = 48;
/// Maximum number of zeros between the digits of a decoded number and its point.
const ZEROS_MAX: usize = 20;

/// The value by which a scalar sorts. It differs from the scalar only for a time.
pub fn sort_value<'a>(scalar: &Scalar<'a>, edition: Edition) -> Scalar<'a> {
    let sorted = match scalar {
        Scalar::Text(text) => sort_text_of(text, edition.gives_sql_results()),
        _ => None,
    };
    sorted.map_or_else(|| scalar.clone(), |text| Scalar::Text(text.into()))
}

/// The value by which a scalar sorts in this field of `order_by`.
pub fn sort_value_in<'a>(order: &OrderBy, scalar: &'a Scalar<'_>, edition: Edition) -> Scalar<'a> {
    if order.is_extreme { sort_value(&numeric(scalar, edition), edition) } else { sort_value(scalar, edition) }
}

/// The scalar where a number is needed: a decimal text becomes its number, and any other scalar stays.
pub fn numeric<'a>(scalar: &'a Scalar<'_>, edition: Edition) -> Scalar<'a> {
    let is_decimal = |text: &str| Number::in_text(text.as_bytes()).is_some() && Digits::parse(text).is_some();
    match scalar {
        Scalar::Text(text) if edition.gives_sql_results() && is_decimal(text) => Scalar::Number(text),
        other => other.clone(),
    }
}

/// The text by which a scalar matches others in a join: `42`, `42.0` and `"42"` give the same. `None` for null.
pub fn matching_text(scalar: Scalar<'_>) -> Option<Cow<'_, str>> {
    match scalar {
        Scalar::Nothing => None,
        Scalar::Bool(value) => Some(value.to_string().into()),
        Scalar::Number(text) => Some(shortest_number(text)),
        Scalar::Text(text) => Some(text),
    }
}

/// The text of a scalar in the key of a table. A number keeps its digits, as in the keys that imports and links build.
pub fn key_text(scalar: Scalar<'_>) -> Option<Cow<'_, str>> {
    match scalar {
        Scalar::Number(written) => Some(written.into()),
        other => matching_text(other),
    }
}

/// Turns `42.0` into `42`. Spreadsheets write ids so in some columns, and keys have no type.
pub fn without_zero_fraction(text: Cow<'_, str>) -> Cow<'_, str> {
    let whole = text
        .trim_end_matches('0')
        .strip_suffix('.')
        .filter(|whole| text.ends_with('0') && whole.parse::<i128>().is_ok());
    whole.map(|whole| Cow::Owned(whole.to_owned())).unwrap_or(text)
}

/// The JSON of a scalar in a group or a distinct count, in one spelling for all equal values. As in a join, a text equals
/// the number whose shortest form it is.
pub fn canonical_json(scalar: Scalar<'_>, edition: Edition) -> Cow<'_, str> {
    let is_number = |text: &str| Number::parse(text.as_bytes()).is_some() && shortest_number(text) == text;
    match scalar {
        Scalar::Text(text) if !(edition.gives_sql_results() && is_number(&text)) => {
            let mut json = String::new();
            push_text(&mut json, &text);
            json.into()
        }
        other => matching_text(other).unwrap_or("null".into()),
    }
}

/// Like [`canonical_json`], for the JSON that an expression has computed. The evaluator limits its depth.
pub fn canonical_value(computed: &str, edition: Edition) -> Cow<'_, str> {
    if !edition.gives_sql_results() {
        return computed.into();
    }
    if let Some(scalar) = scalar_of(computed) {
        return canonical_json(scalar, edition);
    }

    let field = |(name, raw): (&str, &str)| {
        let mut json = String::new();
        push_text(&mut json, name);
        format!("{json}:{}", canonical_value(raw, edition))
    };
    match elements_of(computed) {
        Some(elements) => {
            let elements: Vec<_> = elements.into_iter().map(|raw| canonical_value(raw, edition)).collect();
            format!("[{}]", elements.join(",")).into()
        }
        None => {
            let fields: Vec<_> =
                Document::parse(computed.as_bytes()).unwrap_or_default().entries().map(field).collect();
            format!("{{{}}}", fields.join(",")).into()
        }
    }
}

/// A number with too many digits to compare stays as it is written.
fn shortest_number(written: &str) -> Cow<'_, str> {
    if written.len() <= ZEROS_MAX && written.bytes().all(|byte| byte.is_ascii_digit()) {
        return written.into();
    }
    let mut json = Vec::new();
    let decoded =
        ordering(&Scalar::Number(written), false).and_then(|hex| write_json(hex.as_bytes(), false, None, &mut json));
    decoded.and_then(|()| String::from_utf8(json).ok()).map_or(written.into(), Cow::Owned)
}

/// Passes the bytes of a scalar's encoding to `put`. `None` for a number with too many digits.
fn encode(scalar: &Scalar<'_>, mut put: impl FnMut(u8)) -> Option<()> {
    match scalar {
        Scalar::Nothing => put(NOTHING),
        Scalar::Bool(false) => put(FALSE),
        Scalar::Bool(true) => put(TRUE),
        Scalar::Number(text) => {
            let number = Digits::parse(text)?;
            put(NUMBER);
            if number.digits.is_empty() {
                put(ZERO);
                return Some(());
            }
            // With such zeros, equal numbers would have different encodings.
            assert!(
                number.digits.first() != Some(&0) && number.digits.last() != Some(&0),
                "a number of {} digits has leading or trailing zeros",
                number.digits.len()
            );

            // Write the position of the point first, with its sign bit flipped so that it sorts as unsigned bytes. Then
            // write the digits, each increased by one, so that all are greater than the 0 that ends them.
            let point = (i32::try_from(number.point).ok()? ^ i32::MIN).to_be_bytes();
            let size = point.into_iter().chain(number.digits.iter().map(|digit| digit + 1)).chain([0]);
            put(if number.negative { BELOW_ZERO } else { ABOVE_ZERO });
            size.for_each(|byte| put(if number.negative { !byte } else { byte }));
        }
        Scalar::Text(text) => {
            put(STRING);
            for byte in text.bytes() {
                put(byte);
                if byte == 0 {
                    put(0xFF);
                }
            }
            put(0);
            put(0);
        }
    }
    Some(())
}

/// Encodes a scalar as lower-case hex, with inverted bits for a descending order; `None` for a number with too many
/// digits.
pub fn ordering(scalar: &Scalar<'_>, descending: bool) -> Option<String> {
    let mut hex = String::with_capacity(ORDERING_BYTES_USUAL);
    push_ordering(&mut hex, scalar, descending).map(|()| hex)
}

/// Like [`ordering`], at the end of a text.
pub fn push_ordering(hex: &mut String, scalar: &Scalar<'_>, descending: bool) -> Option<()> {
    let flip = if descending { 0xFF } else { 0 };
    let digit = |half: u8| char::from(HEX_DIGITS[usize::from(half)]);
    encode(scalar, |byte| hex.extend([(byte ^ flip) >> 4, (byte ^ flip) & 0xF].map(digit)))
}

/// Appends the value that [`ordering`] has encoded to `out`, as JSON in this spelling. `None` if `hex` is no such
/// encoding.
pub fn write_json(hex: &[u8], descending: bool, spelling: Option<&Spelling>, out: &mut Vec<u8>) -> Option<()> {
    let flip = if descending { 0xFF } else { 0 };
    let half = |digit: u8| if digit > b'9' { (digit & 0x7) + 9 } else { digit & 0xF };
    let mut bytes = hex.as_chunks().0.iter().map(|&[high, low]| ((half(high) << 4) | half(low)) ^ flip);

    match bytes.next()? {
        NOTHING => out.extend_from_slice(b"null"),
        FALSE => out.extend_from_slice(b"false"),
        TRUE => out.extend_from_slice(b"true"),
        NUMBER if spelling.is_some() => {
            let mut text = Vec::new();
            spelling?.restore(&mut text);
            serde_json::to_writer(out, std::str::from_utf8(&text).ok()?).ok()?;
        }
        NUMBER => match bytes.next()? {
            ZERO => out.push(b'0'),
            ABOVE_ZERO => write_magnitude(bytes, 0, out)?,
            BELOW_ZERO => {
                out.push(b'-');
                write_magnitude(bytes, 0xFF, out)?;
            }
            _ => return None,
        },
        STRING => {
            let mut text = Vec::with_capacity(hex.len() / 2);
            loop {
                let byte = bytes.next()?;

                // Two zeros end the text. A zero within the text is followed by 0xFF, which this test consumes.
                if byte == 0 && bytes.next()? == 0 {
                    break;
                }
                text.push(byte);
            }

            if let Some(spelling) = spelling {
                spelling.restore(&mut text);
            }
            serde_json::to_writer(out, std::str::from_utf8(&text).ok()?).ok()?;
        }
        _ => return None,
    }
    Some(())
}

/// Appends an encoded number without its sign. It gets an exponent only if it would have many zeros otherwise.
fn write_magnitude(bytes: impl Iterator<Item = u8>, flip: u8, out: &mut Vec<u8>) -> Option<()> {
    let mut bytes = bytes.map(|byte| byte ^ flip);
    let point = i32::from_be_bytes([bytes.next()?, bytes.next()?, bytes.next()?, bytes.next()?]) ^ i32::MIN;

    let first = out.len();
    let places = point.unsigned_abs() as usize;
    let has_leading_zeros = point <= 0 && places <= ZEROS_MAX;
    if has_leading_zeros {
        out.extend_from_slice(b"0.");
        out.resize(out.len() + places, b'0');
    }
    // Each digit is stored increased by one, because the byte 0 ends the number.
    for byte in bytes.take_while(|&byte| byte != 0) {
        out.push((byte <= 10).then(|| b'0' + byte - 1)?);
    }
    let digits = out.len() - first;
    if has_leading_zeros {
        return Some(());
    }

    if point > 0 && places < digits {
        out.insert(first + places, b'.');
    } else if point > 0 && places <= digits + ZEROS_MAX {
        out.resize(first + places, b'0');
    } else {
        if digits > 1 {
            out.insert(first + 1, b'.');
        }
        out.extend_from_slice(format!("e{}", i64::from(point) - 1).as_bytes());
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use std::cmp::Ordering;

    use proptest::prelude::*;

    use super::*;

    fn number() -> impl Strategy<Value = String> {
        prop_oneof![
            any::<i64>().prop_map(|number| number.to_string()),
            any::<u64>().prop_map(|number| number.to_string()),
            (0..5_i64).prop_map(|near| ((1_i64 << 53) + near - 2).to_string()),
            (-9_999..9_999_i64, 0..6_usize).prop_map(|(number, digits)| {
                let sign = if number < 0 { "-" } else { "" };
                format!("{sign}{}.{:0digits$}", number.abs() / 7, number.abs(), digits = digits.max(1))
            }),
            (1..999_u32, -30..30_i32).prop_map(|(number, exponent)| format!("{number}e{exponent}")),
        ]
    }

    /// Integers near the limits of exact floating-point numbers and of 64-bit integers.
    fn near() -> impl Strategy<Value = i128> {
        let ends = [0, 1 << 53, 1 << 63, 1 << 64, -(1 << 53), -(1 << 63), 10_i128.pow(18), -10_i128.pow(18)];
        prop_oneof![
            (prop::sample::select(ends.to_vec()), -3..=3_i128).prop_map(|(end, beside)| end + beside),
            any::<i64>().prop_map(i128::from),
            any::<u64>().prop_map(i128::from),
        ]
    }

    /// Compares numbers by their digits, written out to the same length.
    fn compare(one: &str, other: &str) -> Ordering {
        let spread = |text: &str| {
            let number = Digits::parse(text).expect("a number");
            let mut digits = vec![0_u8; 400];
            for (place, digit) in number.digits.iter().enumerate() {
                digits[usize::try_from(200 - number.point).expect("small") + place] = *digit;
            }
            (number.negative, digits)
        };
        match (spread(one), spread(other)) {
            ((false, one), (false, other)) => one.cmp(&other),
            ((true, one), (true, other)) => other.cmp(&one),
            ((true, _), (false, _)) => Ordering::Less,
            ((false, _), (true, _)) => Ordering::Greater,
        }
    }

    proptest! {
        #[test]
        fn encoded_numbers_sort_by_value(one in number(), other in number()) {
            let code = |text: &str, descending| ordering(&Scalar::Number(text), descending).expect("few digits");
            prop_assert_eq!(code(&one, false).cmp(&code(&other, false)), compare(&one, &other));
            prop_assert_eq!(code(&one, true).cmp(&code(&other, true)), compare(&other, &one));
        }

        #[test]
        fn a_decoded_number_is_json_with_the_value_that_was_encoded(text in number(), descending in any::<bool>()) {
            let hex = ordering(&Scalar::Number(&text), descending).expect("few digits");
            let mut decoded = Vec::new();
            write_json(hex.as_bytes(), descending, None, &mut decoded).expect("an encoding");
            let decoded = String::from_utf8(decoded).expect("ASCII");
            prop_assert!(serde_json::from_str::<f64>(&decoded).is_ok(), "{}", decoded);
            prop_assert_eq!(compare(&decoded, &text), Ordering::Equal);
        }

        /// Compares the order with that of 128-bit integers, which share no code with the encoding.
        #[test]
        fn the_order_of_encoded_numbers_matches_integer_comparison(
            one in near(), other in near(), places in 0..20_usize, zeros in 0..3_usize, power in 0..9_i32,
        ) {
            // Two spellings of the same number, `units` / 10^`places`: written out, and with an exponent.
            let plain = |units: i128| {
                let digits = format!("{:0width$}", units.unsigned_abs(), width = places + 1);
                let (whole, fraction) = digits.split_at(digits.len() - places);
                let point = if places + zeros > 0 { "." } else { "" };
                format!("{}{whole}{point}{fraction}{}", if units < 0 { "-" } else { "" }, "0".repeat(zeros))
            };
            let powered = |units: i128| format!("{units}{}E-{}", "0".repeat(power as usize), places as i32 + power);
            let code = |text: String, descending| ordering(&Scalar::Number(&text), descending).expect("few digits");
            for descending in [false, true] {
                let order = if descending { other.cmp(&one) } else { one.cmp(&other) };
                prop_assert_eq!(code(plain(one), descending).cmp(&code(powered(other), descending)), order);
                prop_assert_eq!(code(powered(one), descending).cmp(&code(plain(other), descending)), order);
            }
        }

        #[test]
        fn encoded_strings_sort_like_the_original_strings(one in "[a-c\0]{0,4}", other in "[a-c\0]{0,4}", rest in "[a-z0-9/]{0,3}") {
            let code = |text: &str, descending| ordering(&Scalar::Text(text.into()), descending).expect("always");
            prop_assert_eq!((code(&one, false) + &rest).cmp(&(code(&other, false) + &rest)), one.cmp(&other));
            prop_assert_eq!((code(&one, true) + &rest).cmp(&(code(&other, true) + &rest)), other.cmp(&one));
        }
    }

    #[test]
    fn values_of_different_types_have_a_fixed_order() {
        let scalars = [
            Scalar::Nothing,
            Scalar::Bool(false),
            Scalar::Bool(true),
            Scalar::Number("-1e300"),
            Scalar::Number("-0.5"),
            Scalar::Number("0"),
            Scalar::Number("3"),
            Scalar::Text("".into()),
            Scalar::Text("a".into()),
        ];
        let codes: Vec<String> = scalars.iter().map(|scalar| ordering(scalar, false).expect("short")).collect();
        assert!(codes.is_sorted(), "{codes:?}");
        assert_eq!(codes[6], "3003800000010400");
        assert_eq!(ordering(&Scalar::Number("3"), true).as_deref(), Some("cffc7ffffffefbff"));
    }
}
