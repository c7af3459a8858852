//! Quotes parts of a definition in errors: briefly, and without control characters.

/// Characters of a name or a value that an error quotes.
const QUOTED_MAX: usize = 40;
/// Characters of a parser's message that an error repeats.
const MESSAGE_MAX: usize = 240;

/// The beginning of a name or a value.
pub fn shortened(text: &str) -> String {
    printable(text, QUOTED_MAX)
}

/// The beginning of a parser's message, which can contain any part of the definition.
pub fn clipped(message: &str) -> String {
    printable(message.trim(), MESSAGE_MAX)
}

/// The line and the column of a byte of a text, and the text around it.
pub fn place(text: &str, offset: usize) -> String {
    let offset = (0..=offset.min(text.len())).rfind(|&offset| text.is_char_boundary(offset)).unwrap_or(0);
    let (before, after) = text.split_at(offset);
    let line = 1 + before.matches('\n').count();
    let before = before.rsplit('\n').next().unwrap_or_default();
    let column = 1 + before.chars().count();

    let skipped = column.saturating_sub(QUOTED_MAX / 2);
    let around = before.chars().skip(skipped).chain(after.lines().next().unwrap_or_default().chars());
    let around = shortened(around.take(QUOTED_MAX + 1).collect::<String>().trim());
    match (around.is_empty(), skipped) {
        (true, _) => format!("line {line}, column {column}"),
        (false, 0) => format!("line {line}, column {column} (`{around}`)"),
        (false, _) => format!("line {line}, column {column} (`…{around}`)"),
    }
}

fn printable(text: &str, chars_max: usize) -> String {
    let mut out = String::new();
    for (count, sign) in text.chars().enumerate() {
        if count == chars_max {
            out.push('…');
            break;
        }
        if sign.is_control() { out.extend(sign.escape_debug()) } else { out.push(sign) }
    }
    out
}
