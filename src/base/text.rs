//! Shows bytes and counts in messages, and parses hex digits.

use std::fmt::Display;

use bytes::Bytes;

pub use crate::types::hex_bytes::encode as hex;

/// Formats bytes as one line for people: text with control characters escaped, or `0x` and hex digits.
pub fn show(bytes: &[u8]) -> String {
    match std::str::from_utf8(bytes) {
        Ok(text) => {
            let mut shown = String::with_capacity(text.len());
            for c in text.chars() {
                if c.is_control() { shown.extend(c.escape_default()) } else { shown.push(c) }
            }
            shown
        }
        Err(_) => format!("0x{}", hex(bytes)),
    }
}

/// Like [`show`], but cut to `width` characters, with an ellipsis at the end.
pub fn show_within(bytes: &[u8], width: Option<usize>) -> String {
    let shown = show(bytes);
    match width {
        Some(width) if shown.chars().count() > width => {
            shown.chars().take(width.saturating_sub(1)).chain(['…']).collect()
        }
        _ => shown,
    }
}

/// A count with its noun: `1 shard`, `2 shards`.
pub fn count<N: Display + PartialEq + From<u8>>(number: N, thing: &str) -> String {
    let plural = if number == N::from(1) { "" } else { "s" };
    format!("{number} {thing}{plural}")
}

/// Parses hex digits, with or without a leading `0x`.
pub fn unhex(text: &str) -> Result<Bytes, String> {
    let digits = text.strip_prefix("0x").unwrap_or(text).as_bytes();
    if !digits.len().is_multiple_of(2) || !digits.iter().all(u8::is_ascii_hexdigit) {
        return Err(format!(
            "'{}' is not hex: expected an even number of hex digits",
            show_within(text.as_bytes(), Some(40))
        ));
    }

    let nibble = |digit: u8| (digit as char).to_digit(16).unwrap_or_default() as u8;
    Ok(digits.as_chunks().0.iter().map(|&[high, low]| nibble(high) << 4 | nibble(low)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_line_prints_utf8_as_text_and_other_bytes_as_hex() {
        assert_eq!(show("grüße".as_bytes()), "grüße");
        assert_eq!(show(b"a\x1b[31m\n"), "a\\u{1b}[31m\\n");
        assert_eq!(show(&[0xff, 0x00]), "0xff00");
        assert_eq!(show_within("abcdef".as_bytes(), Some(4)), "abc…");
        assert_eq!(show_within("abcd".as_bytes(), Some(4)), "abcd");
    }

    #[test]
    fn counts_use_singular_and_plural() {
        assert_eq!([0_u64, 1, 2].map(|number| count(number, "row")), ["0 rows", "1 row", "2 rows"]);
    }

    #[test]
    fn bytes_survive_hex_encoding_and_decoding() {
        let all: Vec<u8> = (0..=255).collect();
        assert_eq!(unhex(&hex(&all)).expect("hex"), all);
        assert_eq!(unhex("0xFF00").expect("hex"), vec![0xff, 0]);
        assert!(unhex("abc").is_err());
        assert!(unhex("+1").is_err());
        assert!(unhex("zz").is_err());
    }
}
