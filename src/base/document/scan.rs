//! Checks JSON text (RFC 8259), finds the ends of its values, and decodes its strings.

use std::borrow::Cow;

#[cfg(test)]
thread_local! {
    /// The number of values that this thread has scanned.
    pub static SCANNED_VALUES: std::cell::Cell<usize> = const { std::cell::Cell::new(0) };
}

/// The value in `json` without the white space around it. `None` unless `json` is one valid value in UTF-8 with at most
/// `depth` levels of objects and lists.
pub fn single_value(json: &[u8], depth: usize) -> Option<&[u8]> {
    std::str::from_utf8(json).ok()?;
    let start = blank_end(json, 0);
    let end = value_end(json, start, depth)?;
    json.get(start..end).filter(|_| blank_end(json, end) == json.len())
}

/// The first position from `at` on that is no white space.
pub fn blank_end(json: &[u8], at: usize) -> usize {
    run_end(json, at, |byte| matches!(byte, b' ' | b'\t' | b'\n' | b'\r'))
}

fn run_end(json: &[u8], mut at: usize, belongs: impl Fn(u8) -> bool) -> usize {
    while json.get(at).is_some_and(|&byte| belongs(byte)) {
        at += 1;
    }
    at
}

/// The position after the value that begins at `at`. `None` if it is invalid or has more than `depth` levels.
pub fn value_end(json: &[u8], at: usize, depth: usize) -> Option<usize> {
    #[cfg(test)]
    SCANNED_VALUES.set(SCANNED_VALUES.get() + 1);
    let word = |word: &[u8]| json.get(at..)?.starts_with(word).then_some(at + word.len());
    match json.get(at)? {
        b'{' => container_end(json, at, b'}', depth.checked_sub(1)?),
        b'[' => container_end(json, at, b']', depth.checked_sub(1)?),
        b'"' => string_end(json, at),
        b't' => word(b"true"),
        b'f' => word(b"false"),
        b'n' => word(b"null"),
        _ => number_end(json, at),
    }
}

fn container_end(json: &[u8], start: usize, close: u8, depth: usize) -> Option<usize> {
    let mut at = blank_end(json, start + 1);
    if json.get(at) == Some(&close) {
        return Some(at + 1);
    }

    loop {
        if close == b'}' {
            at = colon_end(json, string_end(json, at)?)?;
        }
        at = blank_end(json, value_end(json, at, depth)?);
        match *json.get(at)? {
            b',' => at = blank_end(json, at + 1),
            byte => return (byte == close).then_some(at + 1),
        }
    }
}

/// The decoded name of the field that follows `start` and white space, and the position of its value.
pub fn field_name(json: &[u8], start: usize) -> Option<(Cow<'_, [u8]>, usize)> {
    let at = blank_end(json, start);
    let end = string_end(json, at)?;
    Some((decode_string(json.get(at..end)?), colon_end(json, end)?))
}

/// The position after a colon and the white space around it.
pub fn colon_end(json: &[u8], at: usize) -> Option<usize> {
    let at = blank_end(json, at);
    (json.get(at) == Some(&b':')).then(|| blank_end(json, at + 1))
}

/// The position after the string that begins at `start`.
pub fn string_end(json: &[u8], start: usize) -> Option<usize> {
    if json.get(start) != Some(&b'"') {
        return None;
    }

    let mut at = start + 1;
    loop {
        at = match *json.get(at)? {
            b'"' => return Some(at + 1),
            b'\\' => escape(json, at)?.1,
            0..0x20 => return None,
            _ => at + 1,
        };
    }
}

/// The position after the number that begins at `start`.
pub fn number_end(json: &[u8], start: usize) -> Option<usize> {
    let digits_end = |at| Some(run_end(json, at, |byte| byte.is_ascii_digit())).filter(|&end| end > at);
    let mut at = start + usize::from(json.get(start) == Some(&b'-'));
    at = if json.get(at) == Some(&b'0') { at + 1 } else { digits_end(at)? };
    if json.get(at) == Some(&b'.') {
        at = digits_end(at + 1)?;
    }
    if matches!(json.get(at), Some(b'e' | b'E')) {
        at = digits_end(at + 1 + usize::from(matches!(json.get(at + 1), Some(b'+' | b'-'))))?;
    }
    Some(at)
}

/// The UTF-16 code unit of the escape that begins at `at`, and the position after the escape.
fn escape(json: &[u8], at: usize) -> Option<(u32, usize)> {
    let byte = match json.get(at..at + 2)? {
        [b'\\', byte @ (b'"' | b'\\' | b'/')] => *byte,
        b"\\b" => 0x08,
        b"\\f" => 0x0C,
        b"\\n" => b'\n',
        b"\\r" => b'\r',
        b"\\t" => b'\t',
        b"\\u" => {
            let mut digits = json.get(at + 2..at + 6)?.iter();
            let unit = digits.try_fold(0_u32, |unit, &digit| Some(unit * 16 + char::from(digit).to_digit(16)?))?;
            return Some((unit, at + 6));
        }
        _ => return None,
    };
    Some((u32::from(byte), at + 2))
}

/// The characters of a valid JSON string, in UTF-8. A surrogate without a partner is encoded like any other code point.
/// So the order of the bytes is that of the code points.
pub fn decode_string(string: &[u8]) -> Cow<'_, [u8]> {
    let text = string.get(1..string.len().saturating_sub(1)).unwrap_or_default();
    if !text.contains(&b'\\') {
        return Cow::Borrowed(text);
    }

    let mut decoded = Vec::with_capacity(text.len());
    let mut at = 0;
    while let Some(&byte) = text.get(at) {
        let Some((mut point, end)) = escape(text, at) else {
            decoded.push(byte);
            at += 1;
            continue;
        };
        at = end;

        // A high surrogate and a following low one form one code point.
        if let (0xD800..0xDC00, Some((low @ 0xDC00..0xE000, end))) = (point, escape(text, at)) {
            point = 0x1_0000 + (point - 0xD800) * 0x400 + (low - 0xDC00);
            at = end;
        }

        match char::from_u32(point) {
            Some(character) => decoded.extend(character.encode_utf8(&mut [0; 4]).bytes()),
            None => decoded.extend([0xED, 0x80 | ((point >> 6) & 0x3F) as u8, 0x80 | (point & 0x3F) as u8]),
        }
    }
    Cow::Owned(decoded)
}

/// A text as a JSON string.
pub fn encode_string(text: &str) -> Vec<u8> {
    let mut string = vec![b'"'];
    for byte in text.bytes() {
        match byte {
            b'"' | b'\\' => string.extend([b'\\', byte]),
            0..0x20 => string.extend(format!("\\u{byte:04x}").bytes()),
            _ => string.push(byte),
        }
    }
    string.push(b'"');
    string
}
