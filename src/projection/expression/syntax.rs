//! Parses an expression with the crate `cel`, and limits its size and its depth.
//!
//! Parsing and evaluation recurse with the depth of an expression, and a stack overflow ends the process: a few
//! thousand characters of `1+1+1…` are enough. Brackets and chains of operators are counted before parsing. The
//! compiler checks the depth of the tree.
//!
//! Stored definitions are parsed too, so these limits must never become stricter.

use cel::ParseErrors;
use cel::common::ast::IdedExpr;
use cel::parser::Parser;
use trivet_base::types::{Error, Result};

use crate::excerpt::{clipped, shortened};

/// Longest expression, in bytes.
pub const EXPRESSION_BYTES_MAX: usize = 4 << 10;
/// Maximum number of levels of nested brackets. The parser makes about a dozen nested calls for each level, and this
/// many levels fit on every stack.
pub const NESTING_MAX: usize = 8;
/// Maximum number of levels of the parsed expression. Each operator, field and index is one level above its operand.
/// Chains of `&&` and `||` need few levels, because the parser balances them.
pub const DEPTH_MAX: usize = 32;
/// Maximum number of operators, fields and indexes in a chain, counted before parsing. More than [`DEPTH_MAX`], since
/// the count only estimates the depth.
pub const CHAIN_LENGTH_MAX: usize = 256;
/// Names of CEL's types, which an expression may use besides variables.
pub const TYPES: &[&str] =
    &["bool", "bytes", "double", "dyn", "int", "list", "map", "null_type", "string", "type", "uint"];

/// Parses an expression within the limits on its text. The caller must limit the depth of the tree to [`DEPTH_MAX`].
pub fn parse_tree(expression: &str) -> Result<IdedExpr> {
    if expression.len() > EXPRESSION_BYTES_MAX {
        let text = format!("has {} bytes; at most {EXPRESSION_BYTES_MAX} are allowed", expression.len());
        return Err(Error::invalid(text));
    }

    // The parser itself could overflow the stack, so the depth is first estimated from the text.
    let (nesting, chain_length) = estimate_depth(expression);
    if nesting > NESTING_MAX {
        let text = format!("has brackets nested more than {NESTING_MAX} deep");
        return Err(Error::invalid(text));
    }
    if chain_length > CHAIN_LENGTH_MAX {
        let text = format!("has more than {CHAIN_LENGTH_MAX} operators, fields and indexes in a chain");
        return Err(Error::invalid(text));
    }

    Parser::default().parse(expression).map_err(|errors| syntax_error(expression, &errors))
}

/// The error for a tree with more than [`DEPTH_MAX`] levels.
pub fn too_deep() -> Error {
    Error::invalid(format!("is more than {DEPTH_MAX} operators, fields or indexes deep"))
}

/// Describes the first syntax error: its place, and the correction if the mistake is a common one.
fn syntax_error(expression: &str, errors: &ParseErrors) -> Error {
    const INVALID: &str = "is not a valid CEL expression";
    let Some(error) = errors.errors.iter().min_by_key(|error| error.pos) else { return Error::invalid(INVALID) };
    // The parser has a higher limit of its own, and its errors have no kinds.
    if error.msg.contains("Recursion limit") {
        return too_deep();
    }

    let line = error.pos.0.max(1).unsigned_abs();
    let column = error.pos.1.max(1).unsigned_abs();

    let rest: String = expression.lines().nth(line - 1).unwrap_or_default().chars().skip(column - 1).collect();
    let word = rest.split(|sign: char| !sign.is_ascii_alphabetic()).next().unwrap_or_default().to_ascii_lowercase();
    let is_unreadable = error.msg.contains("token recognition error");
    let cause = match (rest.chars().next(), word.as_str()) {
        (Some('='), _) if is_unreadable => "compare with ==".to_owned(),
        (Some('&'), _) if is_unreadable => "join conditions with &&".to_owned(),
        (Some('|'), _) if is_unreadable => "join conditions with ||".to_owned(),
        (_, "and") => "join conditions with &&".to_owned(),
        (_, "or") => "join conditions with ||".to_owned(),
        (Some(quote @ ('\'' | '"')), _) if is_unreadable && rest.contains('\\') && rest[1..].contains(quote) => {
            r"the text has an unknown escape sequence; write a pattern as a raw text, as in r'\d+'".to_owned()
        }
        (Some('\'' | '"'), _) if is_unreadable => "the text has no closing quote".to_owned(),
        (None, _) => "the expression is incomplete".to_owned(),
        _ if error.msg.starts_with("Syntax error") => format!("unexpected `{}`", shortened(&rest)),
        _ => clipped(&error.msg),
    };

    let place = if line > 1 { format!("line {line}, column {column}") } else { format!("column {column}") };
    Error::invalid(format!("{INVALID}: {place}: {cause}"))
}

/// Estimates the depth of an expression from its text: the levels of nested brackets, and the length of the longest
/// chain of operators, fields and indexes, in which each part contains the one before. Characters in string literals
/// count too. An estimate that is too high only refuses an unusual expression; one that is too low could overflow the
/// stack.
fn estimate_depth(expression: &str) -> (usize, usize) {
    let mut nesting = 0;
    let mut chain_length = 0;
    // The length of the current chain: first outside of all brackets, then in each open bracket.
    let mut open = vec![0_usize];

    for byte in expression.bytes() {
        match byte {
            b')' | b']' | b'}' if open.len() > 1 => {
                open.pop();
            }
            // The operands of these operators form separate chains.
            b'&' | b'|' | b',' => open.last_mut().into_iter().for_each(|chain_length| *chain_length = 0),
            b'+' | b'-' | b'*' | b'/' | b'%' | b'<' | b'>' | b'=' | b'!' | b'.' | b'?' | b':' | b'(' | b'[' | b'{' => {
                open.last_mut().into_iter().for_each(|chain_length| *chain_length += 1);
                chain_length = chain_length.max(open.iter().sum());
                if matches!(byte, b'(' | b'[' | b'{') {
                    open.push(0);
                }
            }
            _ => {}
        }
        nesting = nesting.max(open.len() - 1);
    }
    (nesting, chain_length)
}
