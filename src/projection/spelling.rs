//! Records in a key how a document writes a time, because the key sorts by another text (`time_order`).
//!
//! A spelling is `;PLACE,KEPT,SUFFIX`: the value at this place of `order_by` is the first KEPT bytes of its sort text,
//! and then SUFFIX, which is percent-encoded. So an instant in UTC needs only `;0,19,Z`. Spellings follow all encoded
//! values, so that the next field orders equal times however they are written. A decimal text that sorts as a number is
//! all suffix.

use trivet_base::types::{percent_decoded, percent_encoded};

use super::document::Scalar;

/// Begins each spelling.
pub const SPELLING_START: u8 = b';';

/// The difference between a text as it is written and its sort text.
pub struct Spelling {
    /// The place of the text in `order_by`.
    pub place: usize,
    kept: usize,
    suffix: Vec<u8>,
}

impl Spelling {
    /// The spelling of the value at this place of `order_by`. `None` if the value sorts as it is written.
    pub fn between(place: usize, written: &Scalar<'_>, sorted: &Scalar<'_>) -> Option<Spelling> {
        let (written, sorted) = match (written, sorted) {
            (Scalar::Text(written), Scalar::Text(sorted)) => (&**written, &**sorted),
            (Scalar::Text(written), Scalar::Number(_)) => (&**written, ""),
            _ => return None,
        };
        let kept = written.bytes().zip(sorted.bytes()).take_while(|(one, other)| one == other).count();
        (written != sorted).then(|| Spelling { place, kept, suffix: written.as_bytes()[kept..].to_vec() })
    }

    /// The form in a key.
    pub fn encode(&self) -> String {
        format!(";{},{},{}", self.place, self.kept, percent_encoded(&self.suffix).replace(';', "%3B"))
    }

    /// Reads the form in a key, after its [`SPELLING_START`].
    pub fn decode(stored: &[u8]) -> Option<Spelling> {
        let mut parts = std::str::from_utf8(stored).ok()?.splitn(3, ',');
        let place = parts.next()?.parse().ok()?;
        let kept = parts.next()?.parse().ok()?;
        Some(Spelling { place, kept, suffix: percent_decoded(parts.next()?.as_bytes())? })
    }

    /// Turns the sort text into the text as it is written.
    pub fn restore(&self, text: &mut Vec<u8>) {
        text.truncate(self.kept);
        text.extend_from_slice(&self.suffix);
    }
}
