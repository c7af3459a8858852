//! The text of values inside stored fingerprints.
//!
//! Checkpoint files, the staging tables of restores and linked tables each store a fingerprint, and continue only if a
//! later build computes the same one. So these texts are a stored format. They look like Rust's `Debug` output, but
//! must not come from it: a renamed variant, a new field or a new version of a library would change them.

use bytes::Bytes;

use crate::types::Timestamp;

/// A value that can be a part of a stored fingerprint.
pub trait FingerprintText {
    /// The text that every build writes for this value.
    fn fingerprint_text(&self) -> String;
}

impl FingerprintText for u32 {
    fn fingerprint_text(&self) -> String {
        self.to_string()
    }
}

impl FingerprintText for Timestamp {
    fn fingerprint_text(&self) -> String {
        format!("{}.{}", self.millis(), self.counter())
    }
}

impl FingerprintText for &str {
    fn fingerprint_text(&self) -> String {
        let mut escaped = String::new();
        for character in self.chars() {
            match character {
                '\'' => escaped.push(character),
                // Unicode's tables decide which characters are invisible, and so get an escape.
                _ => escaped.extend(character.escape_debug()),
            }
        }
        format!("\"{escaped}\"")
    }
}

impl FingerprintText for String {
    fn fingerprint_text(&self) -> String {
        self.as_str().fingerprint_text()
    }
}

impl FingerprintText for Bytes {
    fn fingerprint_text(&self) -> String {
        let mut escaped = String::new();
        for byte in self {
            match byte {
                0 => escaped.push_str("\\0"),
                b'\'' => escaped.push('\''),
                _ => escaped.extend(byte.escape_ascii().map(char::from)),
            }
        }
        format!("b\"{escaped}\"")
    }
}

impl<T: FingerprintText> FingerprintText for Option<T> {
    fn fingerprint_text(&self) -> String {
        match self {
            Some(value) => format!("Some({})", value.fingerprint_text()),
            None => "None".to_owned(),
        }
    }
}

impl<T: FingerprintText> FingerprintText for Vec<T> {
    fn fingerprint_text(&self) -> String {
        let items: Vec<String> = self.iter().map(T::fingerprint_text).collect();
        format!("[{}]", items.join(", "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_have_the_texts_that_the_releases_stored() {
        let text = "ü's \"\\\t\n\0\u{7f}e\u{301}\u{a0}";
        assert_eq!(text.fingerprint_text(), r#""ü's \"\\\t\n\0\u{7f}e\u{301}\u{a0}""#);

        let bytes = Bytes::from_static(b"a' \"\\\t\r\n\0\x01\x7f\xff");
        assert_eq!(bytes.fingerprint_text(), r#"b"a' \"\\\t\r\n\0\x01\x7f\xff""#);

        assert_eq!(vec![Some(23_u32), None].fingerprint_text(), "[Some(23), None]");
        assert_eq!(Vec::<u32>::new().fingerprint_text(), "[]");
    }
}
