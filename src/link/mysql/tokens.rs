//! Splits SQL into names and signs, without its comments and the contents of its strings.

use std::iter::from_fn;

/// The bits of `sql_mode` that change how quotes work.
const ANSI_QUOTES: u64 = 1 << 2;
const NO_BACKSLASH_ESCAPES: u64 = 1 << 20;

/// A part of a statement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SqlToken {
    /// A keyword, a number, or a name without quotes, in lower case.
    Word(String),
    /// A name in quotes.
    Quoted(String),
    /// Any other character. A string appears as its quote.
    Sign(char),
}

impl SqlToken {
    /// The name that the token may be.
    pub fn name(&self) -> Option<&str> {
        match self {
            SqlToken::Word(name) | SqlToken::Quoted(name) => Some(name),
            SqlToken::Sign(_) => None,
        }
    }

    /// The keyword that the token may be, or nothing.
    pub fn word(&self) -> &str {
        if let SqlToken::Word(word) = self { word } else { "" }
    }
}

/// The tokens of a statement that ran with this `sql_mode`.
pub fn tokens(mut rest: &str, mode: u64) -> impl Iterator<Item = SqlToken> {
    let is_letter = |c: char| c.is_ascii_alphanumeric() || c == '_' || c == '$' || !c.is_ascii();
    let mut is_in_code_comment = false;
    from_fn(move || {
        loop {
            rest = rest.trim_start_matches(|c| c <= ' ');
            let first = rest.chars().next()?;
            // The server executes the text in `/*!` and `/*M!` comments. Leading digits are a version number.
            if let Some(code) = rest.strip_prefix("/*!").or(rest.strip_prefix("/*M!")) {
                rest = code.trim_start_matches(|c: char| c.is_ascii_digit());
                is_in_code_comment = true;
            } else if let Some(after) = rest.strip_prefix("*/").filter(|_| is_in_code_comment) {
                rest = after;
                is_in_code_comment = false;
            } else if let Some(comment) = rest.strip_prefix("/*") {
                rest = comment.split_once("*/")?.1;
            } else if first == '#' || rest.strip_prefix("--").is_some_and(|after| after.starts_with(|c| c <= ' ')) {
                rest = rest.split_once('\n')?.1;
            } else if is_letter(first) {
                let (word, after) = rest.split_at(rest.find(|c| !is_letter(c)).unwrap_or(rest.len()));
                rest = after;
                return Some(SqlToken::Word(word.to_lowercase()));
            } else {
                rest = &rest[1..];
                if first == '`' || (first == '"' && mode & ANSI_QUOTES != 0) {
                    let name = until_quote(&mut rest, first, false)?;
                    return Some(SqlToken::Quoted(name.replace(&format!("{first}{first}"), &first.to_string())));
                }
                if first == '\'' || first == '"' {
                    until_quote(&mut rest, first, mode & NO_BACKSLASH_ESCAPES == 0)?;
                }
                return Some(SqlToken::Sign(first));
            }
        }
    })
}

fn until_quote<'a>(rest: &mut &'a str, quote: char, has_escapes: bool) -> Option<&'a str> {
    let text = *rest;
    let mut chars = text.char_indices();
    loop {
        let (at, c) = chars.next()?;
        if (c == '\\' && has_escapes) || (c == quote && chars.as_str().starts_with(quote)) {
            chars.next();
        } else if c == quote {
            *rest = chars.as_str();
            return Some(&text[..at]);
        }
    }
}
