//! Reads compact JSON in place: JSON without white space, escape sequences, exponents, very long numbers and deep
//! nesting.
//!
//! Each method returns `None` for anything else, whether or not it is valid JSON. The caller then uses the full parser.

/// Maximum number of nested objects and lists in a skipped value.
const DEPTH_MAX: usize = 16;
/// Maximum number of digits on each side of a decimal point. Such a number is within the range of an `f64`.
const DIGITS_MAX: usize = 64;
/// The lowest bit of each byte in a word.
const LOW_BITS: u64 = u64::from_le_bytes([1; 8]);
/// The highest bit of each byte in a word.
const HIGH_BITS: u64 = LOW_BITS << 7;

/// A position in a JSON text. It is unspecified after a method has returned `None`.
pub struct CompactJson<'a> {
    text: &'a str,
    at: usize,
}

impl<'a> CompactJson<'a> {
    /// Begins at the start of a text.
    #[inline]
    pub fn new(text: &'a str) -> CompactJson<'a> {
        CompactJson { text, at: 0 }
    }

    /// The number of bytes that were read.
    #[inline]
    pub fn position(&self) -> usize {
        self.at
    }

    /// The text between this position and the current one.
    #[inline]
    pub fn since(&self, start: usize) -> Option<&'a str> {
        self.text.get(start..self.at)
    }

    /// The unread bytes.
    #[inline]
    pub fn rest(&self) -> &'a [u8] {
        &self.text.as_bytes()[self.at..]
    }

    /// Skips `literal` if it comes next. Inlining replaces the call of `memcmp` by a comparison with a constant.
    #[inline(always)]
    pub fn skip(&mut self, literal: &str) -> bool {
        let is_next = self.rest().starts_with(literal.as_bytes());
        if is_next {
            self.at += literal.len();
        }
        is_next
    }

    /// Skips `literal`, which must come next.
    #[inline(always)]
    pub fn after(&mut self, literal: &str) -> Option<&mut Self> {
        if self.skip(literal) { Some(self) } else { None }
    }

    /// Reads a string, and returns it without its quotes.
    #[inline]
    pub fn string(&mut self) -> Option<&'a str> {
        let start = self.after("\"")?.at;
        self.at += count_plain_bytes(self.rest());
        let string = self.since(start)?;
        self.skip("\"").then_some(string)
    }

    /// Reads a number without a sign, as it is written.
    #[inline]
    pub fn number(&mut self) -> Option<&'a str> {
        let start = self.at;
        if !self.skip("0") {
            self.skip_digits()?;
        }
        if self.skip(".") {
            self.skip_digits()?;
        }
        self.since(start)
    }

    /// Reads a list. `element` reads each of its elements.
    pub fn list(&mut self, element: impl FnMut(&mut Self) -> Option<()>) -> Option<()> {
        self.after("[")?.members("]", element)
    }

    /// Reads an object. `field` gets the name of each field, and reads its value.
    pub fn object(&mut self, mut field: impl FnMut(&mut Self, &'a str) -> Option<()>) -> Option<()> {
        self.after("{")?.members("}", |json| {
            let name = json.string()?;
            field(json.after(":")?, name)
        })
    }

    /// Checks and skips any value.
    #[inline]
    pub fn skip_value(&mut self) -> Option<()> {
        self.skip_nested(DEPTH_MAX)
    }

    fn skip_nested(&mut self, depth: usize) -> Option<()> {
        match *self.rest().first()? {
            b'"' => self.string().map(|_| ()),
            b'0'..=b'9' => self.number().map(|_| ()),
            b'-' => self.after("-")?.number().map(|_| ()),
            b'[' => self.list(|json| json.skip_nested(depth.checked_sub(1)?)),
            b'{' => self.object(|json, _| json.skip_nested(depth.checked_sub(1)?)),
            _ => (self.skip("null") || self.skip("true") || self.skip("false")).then_some(()),
        }
    }

    #[inline(always)]
    fn members(&mut self, closing: &str, mut member: impl FnMut(&mut Self) -> Option<()>) -> Option<()> {
        if self.skip(closing) {
            return Some(());
        }

        loop {
            member(self)?;
            if !self.skip(",") {
                return self.skip(closing).then_some(());
            }
        }
    }

    #[inline]
    fn skip_digits(&mut self) -> Option<()> {
        let count = count_digits(self.rest());
        self.at += count;
        (1..=DIGITS_MAX).contains(&count).then_some(())
    }
}

/// The number of bytes before the first quote, backslash or control character.
#[inline]
fn count_plain_bytes(bytes: &[u8]) -> usize {
    let below = |word: u64, limit: u64| word.wrapping_sub(LOW_BITS * limit) & !word;
    let equal = |word: u64, byte: u8| below(word ^ (LOW_BITS * u64::from(byte)), 1);
    count_unmarked(bytes, |word| below(word, 0x20) | equal(word, b'"') | equal(word, b'\\'))
}

/// The number of leading digits.
#[inline]
fn count_digits(bytes: &[u8]) -> usize {
    count_unmarked(bytes, |word| {
        let values = word ^ (LOW_BITS * u64::from(b'0'));
        values | values.wrapping_add(LOW_BITS * (0x80 - 10))
    })
}

/// Counts the bytes before the first marked one, eight at a time. `mark` gets a little-endian word, and marks a byte by
/// its highest bit. It must mark zero, which pads the last word. Carries may mark further bytes after the first.
#[inline(always)]
fn count_unmarked(bytes: &[u8], mark: impl Fn(u64) -> u64) -> usize {
    let unmarked = |word: u64| (mark(word) & HIGH_BITS).trailing_zeros() as usize / 8;

    let mut rest = bytes;
    while let Some((word, later)) = rest.split_first_chunk::<8>() {
        let count = unmarked(u64::from_le_bytes(*word));
        if count < 8 {
            return bytes.len() - rest.len() + count;
        }
        rest = later;
    }

    let last = rest.iter().rfold(0_u64, |word, &byte| (word << 8) | u64::from(byte));
    bytes.len() - rest.len() + unmarked(last)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counting_by_words_agrees_with_counting_by_bytes() {
        for filler in [b' ', b'#', b'0', b'9', b']', 0xFF] {
            for (at, byte) in (0..19_usize).flat_map(|at| (0..=u8::MAX).map(move |byte| (at, byte))) {
                let mut text = [filler; 19];
                text[at] = byte;

                for bytes in [&text[..at], &text[..=at], &text[..]] {
                    let plain = bytes.iter().take_while(|&&byte| !matches!(byte, b'"' | b'\\' | 0..0x20)).count();
                    let digits = bytes.iter().take_while(|byte| byte.is_ascii_digit()).count();
                    assert_eq!((count_plain_bytes(bytes), count_digits(bytes)), (plain, digits), "{bytes:?}");
                }
            }
        }
    }
}
