//! Percent-encoding of bytes for use in keys, shared by the components that build such keys and those that look them
//! up.

/// Encodes bytes as readable ASCII. `%`, `{`, `}`, `/`, blanks, control characters and non-ASCII bytes become `%XX`. So
/// the result contains neither braces, which would mark a tag, nor the separator `/`.
pub fn percent_encoded(bytes: &[u8]) -> String {
    let mut out = String::new();
    push_percent_encoded(&mut out, bytes);
    out
}

/// Like [`percent_encoded`], at the end of a text.
#[doc(hidden)]
pub fn push_percent_encoded(out: &mut String, bytes: &[u8]) {
    let digit = |value: u8| char::from(b"0123456789ABCDEF"[usize::from(value)]);
    let replaced = bytes.iter().filter(|&&byte| needs_percent(byte)).count();

    out.reserve_exact(bytes.len() + 2 * replaced);
    for &byte in bytes {
        match needs_percent(byte) {
            true => out.extend(['%', digit(byte >> 4), digit(byte & 0xF)]),
            false => out.push(char::from(byte)),
        }
    }
}

/// Whether [`percent_encoded`] replaces this byte.
pub(crate) fn needs_percent(byte: u8) -> bool {
    matches!(byte, b'%' | b'{' | b'}' | b'/' | 0..=0x20 | 0x7F..)
}

/// Decodes percent-encoded text. None if a `%` is not followed by two hex digits.
pub fn percent_decoded(text: &[u8]) -> Option<Vec<u8>> {
    let mut out = Vec::with_capacity(text.len());
    let mut rest = text;
    while let Some((&byte, after)) = rest.split_first() {
        if byte != b'%' {
            out.push(byte);
            rest = after;
            continue;
        }

        let (code, after) = after.split_at_checked(2)?;
        let digits =
            std::str::from_utf8(code).ok().filter(|code| code.bytes().all(|digit| digit.is_ascii_hexdigit()))?;
        out.push(u8::from_str_radix(digits, 16).ok()?);
        rest = after;
    }
    Some(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn special_bytes_are_percent_encoded() {
        for (text, written) in [
            ("42", "42"),
            ("a{b}/c%d", "a%7Bb%7D%2Fc%25d"),
            ("größe\n", "gr%C3%B6%C3%9Fe%0A"),
            ("a/ä {%}", "a%2F%C3%A4%20%7B%25%7D"),
            ("Jane Doe", "Jane%20Doe"),
            ("\x7f~!", "%7F~!"),
        ] {
            assert_eq!(percent_encoded(text.as_bytes()), written);
            assert_eq!(percent_decoded(written.as_bytes()).as_deref(), Some(text.as_bytes()));
        }
        for text in ["%", "a%2", "%+1", "%G0", "%é"] {
            assert_eq!(percent_decoded(text.as_bytes()), None, "{text}");
        }
    }
}
