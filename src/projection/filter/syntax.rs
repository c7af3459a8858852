//! Parses an expression, and refuses it unless it meets these rules:
//! - It uses only `doc`, `key`, `item` and the variables that `exists` and similar macros declare.
//! - It is shallow. Parsing and evaluation recurse with the depth of an expression, and a stack overflow ends the
//!   process: a few thousand characters of `1+1+1…` are enough. Brackets and chains of operators are counted before
//!   parsing. The depth of the tree is checked after parsing.
//! - It does not nest iterations. `exists` within `exists` takes time quadratic in the size of a document, and each
//!   further level is worse.
//! - It makes no lists. `map` and `filter` over an object give a list in the order of a hash table, which differs
//!   between nodes. But all nodes must agree on whether a document belongs to the view.
//!
//! Stored definitions are parsed too, so these rules must never become stricter. `checks` has the rules for new views.

use cel::ParseErrors;
use cel::common::ast::{CallExpr, EntryExpr, Expr, IdedExpr, LiteralValue};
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

/// Parses an expression, and checks it against the rules at the top of this file.
pub fn parse(expression: &str) -> Result<IdedExpr> {
    parse_with_uses(expression).map(|(expression, _)| expression)
}

/// The variables that an expression uses besides `doc`.
#[derive(Clone, Copy, Default)]
pub struct UsedVariables {
    /// The key of the row.
    pub key: bool,
    /// The element of the list in `for_each`.
    pub item: bool,
}

/// Like [`parse`], and also returns which variables the expression uses.
pub fn parse_with_uses(expression: &str) -> Result<(IdedExpr, UsedVariables)> {
    let expression = parse_tree(expression)?;
    let mut checker = SyntaxChecker::default();
    checker.check(&expression)?;
    let uses = checker.uses;
    Ok((expression, uses))
}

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

/// Visits all parts of an expression, each before the parts inside it.
pub fn parts(part: &mut IdedExpr, each: &mut dyn FnMut(&mut Expr) -> Result<()>) -> Result<()> {
    each(&mut part.expr)?;
    let mut of_entry = |entry: &mut EntryExpr| match entry {
        EntryExpr::StructField(field) => parts(&mut field.value, each),
        EntryExpr::MapEntry(entry) => parts(&mut entry.key, each).and_then(|()| parts(&mut entry.value, each)),
    };
    match &mut part.expr {
        Expr::Unspecified | Expr::Literal(_) | Expr::Ident(_) => Ok(()),
        Expr::Select(select) => parts(&mut select.operand, each),
        Expr::List(list) => list.elements.iter_mut().try_for_each(|element| parts(element, each)),
        Expr::Call(call) => {
            call.target.iter_mut().try_for_each(|target| parts(target, each))?;
            call.args.iter_mut().try_for_each(|argument| parts(argument, each))
        }
        Expr::Map(map) => map.entries.iter_mut().try_for_each(|entry| of_entry(&mut entry.expr)),
        Expr::Struct(made) => made.entries.iter_mut().try_for_each(|entry| of_entry(&mut entry.expr)),
        Expr::Comprehension(walk) => {
            [&mut walk.iter_range, &mut walk.accu_init, &mut walk.loop_cond, &mut walk.loop_step, &mut walk.result]
                .into_iter()
                .try_for_each(|part| parts(part, each))
        }
    }
}

/// Replaces a part of an expression by a call of this function. The part is the first argument, and `more` follow.
pub fn wrap(part: &mut IdedExpr, function: &str, more: impl IntoIterator<Item = Expr>) {
    let more = more.into_iter().map(|expr| IdedExpr { id: 0, expr });
    let args = std::iter::once(std::mem::take(part)).chain(more).collect();
    part.expr = Expr::Call(CallExpr { func_name: function.to_owned(), target: None, args });
}

/// The text of a string literal; `None` for any other part of an expression.
pub fn literal_text(part: &IdedExpr) -> Option<&str> {
    match &part.expr {
        Expr::Literal(LiteralValue::String(text)) => Some(text.inner()),
        _ => None,
    }
}

/// Checks an expression against the rules at the top of this file.
#[derive(Default)]
struct SyntaxChecker<'a> {
    depth: usize,
    /// Variables that are declared by the macros (`exists` and similar ones) around the current part.
    named: Vec<&'a str>,
    is_in_iteration: bool,
    uses: UsedVariables,
}

impl<'a> SyntaxChecker<'a> {
    fn check(&mut self, part: &'a IdedExpr) -> Result<()> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return Err(too_deep());
        }

        match &part.expr {
            Expr::Unspecified | Expr::Literal(_) => {}
            Expr::Ident(name) => self.name(name)?,
            Expr::Select(select) => self.check(&select.operand)?,
            Expr::List(list) => list.elements.iter().try_for_each(|element| self.check(element))?,
            Expr::Call(call) => {
                call.target.iter().try_for_each(|target| self.check(target))?;
                call.args.iter().try_for_each(|argument| self.check(argument))?;
            }
            Expr::Map(map) => map.entries.iter().try_for_each(|entry| self.entry(&entry.expr))?,
            Expr::Struct(made) => made.entries.iter().try_for_each(|entry| self.entry(&entry.expr))?,
            Expr::Comprehension(walk) => {
                if self.is_in_iteration {
                    let text = "iterates over a list within another iteration, which takes the square of the \
                                document's size: do not nest exists, exists_one and all";
                    return Err(Error::invalid(text));
                }
                if matches!(walk.accu_init.expr, Expr::List(_)) {
                    let text = "makes a list with map or filter: use exists, exists_one or all instead";
                    return Err(Error::invalid(text));
                }

                self.check(&walk.iter_range)?;
                self.check(&walk.accu_init)?;
                let known = self.named.len();
                self.named.extend([walk.iter_var.as_str(), walk.accu_var.as_str()]);
                self.named.extend(walk.iter_var2.as_deref());
                self.is_in_iteration = true;
                [&walk.loop_cond, &walk.loop_step, &walk.result].into_iter().try_for_each(|part| self.check(part))?;
                self.is_in_iteration = false;
                self.named.truncate(known);
            }
        }

        self.depth -= 1;
        Ok(())
    }

    fn entry(&mut self, entry: &'a EntryExpr) -> Result<()> {
        match entry {
            EntryExpr::StructField(field) => self.check(&field.value),
            EntryExpr::MapEntry(entry) => self.check(&entry.key).and_then(|()| self.check(&entry.value)),
        }
    }

    fn name(&mut self, name: &str) -> Result<()> {
        if self.named.contains(&name) {
            return Ok(());
        }
        self.uses.key |= name == "key";
        self.uses.item |= name == "item";
        if matches!(name, "doc" | "key" | "item") || TYPES.contains(&name) {
            return Ok(());
        }

        let name = shortened(name);
        let text =
            format!("uses the unknown name '{name}': use `doc`, the document, `key`, its key, or with for_each `item`");
        Err(Error::invalid(text))
    }
}
