//! Makes the text of callers safe to print.

/// Maximum number of characters that are shown of one text.
const CHARACTERS_MAX: usize = 512;

/// Shortens a long text, and escapes its control characters.
pub fn printable(text: &str) -> String {
    let shown = |c: char| if c.is_control() { c.escape_default().to_string() } else { c.to_string() };
    let mut characters = text.chars();
    let start: String = characters.by_ref().take(CHARACTERS_MAX).map(shown).collect();
    if characters.next().is_some() { start + "…" } else { start }
}
