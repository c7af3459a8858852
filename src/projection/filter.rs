//! `where`: a CEL expression over a document (<https://cel.dev>), true for the documents that belong to the view.
//!
//! Expressions come from users, are stored in the catalog and run on the nodes that hold the sources. So an expression
//! is accepted only if it meets these rules:
//! - It uses only `doc`, `key` and the variables that `exists` and similar macros declare.
//! - It is shallow. Parsing and evaluation recurse with the depth of an expression, and a stack overflow ends the
//!   process: a few thousand characters of `1+1+1…` are enough. Brackets and chains of operators are counted before
//!   parsing. The depth of the tree is checked after parsing.
//! - It does not nest iterations. `exists` within `exists` takes time quadratic in the size of a document, and each
//!   further level is worse.
//! - It makes no lists. `map` and `filter` over an object give a list in the order of a hash table, which differs
//!   between nodes. But all nodes must agree on whether a document belongs to the view.
//! - It does not name time zones. Their rules change, so two builds could give different results.
//!
//! Function names are checked only when a view is created ([`Filter::check_functions`]). An existing view whose
//! definition names an unknown function is still maintained; documents for which the function is needed are bad
//! documents.
//!
//! The view's edition decides how numbers are calculated (`numbers`).
//!
//! Not limited: the cost of a single iteration, which can search a list with `in` at each step.

use std::collections::{BTreeSet, HashSet};
use std::sync::{Arc, LazyLock};

use cel::common::ast::{EntryExpr, Expr, IdedExpr, LiteralValue, operators};
use cel::parser::Parser;
use cel::{Context, Env, ExecutionError, Value};
use trivet_base::types::{Edition, Error, Result};

use super::numbers;
use super::selection::select;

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
const LINKS_MAX: usize = 256;
/// Names of CEL's types, which an expression may use besides variables.
const TYPES: &[&str] = &["bool", "bytes", "double", "dyn", "int", "list", "map", "null_type", "string", "type", "uint"];

/// Functions that are called without an object, such as `size(doc.tags)`. `has` is not listed, because the parser
/// replaces it.
const FUNCTIONS: &[&str] =
    &["bool", "bytes", "double", "dyn", "int", "matches", "size", "string", "type", "uint", "duration", "timestamp"];
/// Functions that are called on a value, such as `doc.status.startsWith('p')`. `exists` and similar macros are not
/// listed, because the parser replaces them.
const METHODS: &[&str] = &["contains", "endsWith", "matches", "size", "startsWith"];
/// Functions that are called on a timestamp, with a time zone if desired.
const METHODS_OF_TIMES: &[&str] = &[
    "getDate",
    "getDayOfMonth",
    "getDayOfWeek",
    "getDayOfYear",
    "getFullYear",
    "getHours",
    "getMilliseconds",
    "getMinutes",
    "getMonth",
    "getSeconds",
];
/// The [`FUNCTIONS`] that return timestamps and durations. The first edition does not have them.
const TIMES: &[&str] = &["duration", "timestamp"];
/// Replaces the names of [`TIMES`] in the first edition. No function has this name, so the call fails as unknown.
const UNKNOWN: &str = "no function";

/// The functions that expressions can call.
static ENVIRONMENT: LazyLock<Arc<Env>> = LazyLock::new(|| {
    let mut environment = Env::stdlib();
    numbers::declare(&mut environment);
    Arc::new(environment)
});

/// A compiled expression.
pub struct Filter {
    expression: IdedExpr,
    /// Fields that the expression selects. An error may name a missing field only if it is one of these, because any
    /// other name may be a user value.
    fields: HashSet<String>,
    /// The fields that the expression reads as `doc.name`. `None` if it needs the whole document, as `size(doc)` does.
    selected: Option<Vec<String>>,
}

impl Filter {
    /// Compiles an expression over `doc` and `key`; an error says what is wrong with it.
    pub fn compile(expression: &str, edition: Edition) -> Result<Filter> {
        let mut expression = Filter::parse(expression)?;
        let mut fields = HashSet::new();
        let (mut selected, mut uses) = (Vec::new(), 0);
        let is_document = |part: &Expr| matches!(part, Expr::Ident(name) if name == "doc");
        parts(&mut expression, &mut |part| {
            uses += usize::from(is_document(part));
            if let Expr::Select(select) = part {
                fields.insert(select.field.clone());
                if is_document(&select.operand.expr) {
                    selected.push(select.field.clone());
                }
            }
            let Expr::Call(call) = part else { return Ok(()) };
            if edition.is_first() {
                if TIMES.contains(&call.func_name.as_str()) {
                    call.func_name = UNKNOWN.to_owned();
                }
            } else if let Some(name) = numbers::replace(&call.func_name) {
                call.func_name = name.to_owned();
            }
            Ok(())
        })?;
        Ok(Filter { expression, fields, selected: (selected.len() == uses).then_some(selected) })
    }

    /// Refuses functions that do not exist in this edition, and time zones given by name.
    pub fn check_functions(expression: &str, edition: Edition) -> Result<()> {
        parts(&mut Filter::parse(expression)?, &mut |part| {
            let Expr::Call(call) = part else { return Ok(()) };
            let name = call.func_name.as_str();
            // Operators are calls too, with names like `_+_`.
            if !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_') {
                return Ok(());
            }
            if edition.is_first() && TIMES.contains(&name) {
                let text = format!(
                    "`where` calls {name}, which nodes of version 0.1.0 do not know: upgrade all nodes of the cluster first"
                );
                return Err(Error::invalid(text));
            }
            let of_a_time = call.target.is_some() && METHODS_OF_TIMES.contains(&name);
            let known = if call.target.is_some() { METHODS } else { FUNCTIONS };
            if !of_a_time && !known.contains(&name) {
                let text = format!(
                    "`where` calls {name}, which does not exist. There are has(FIELD), {}; on a value .exists(NAME, \
                     CONDITION), .exists_one and .all in the same way, .{}; and on a timestamp .{}",
                    FUNCTIONS.join(", "),
                    METHODS.join(", ."),
                    METHODS_OF_TIMES.join(", .")
                );
                return Err(Error::invalid(text));
            }
            let is_offset = |zone: &IdedExpr| matches!(&zone.expr, Expr::Literal(LiteralValue::String(zone)) if zone.inner().contains(':'));
            if of_a_time && !call.args.iter().all(is_offset) {
                let text = format!(
                    "`where` calls {name} with a time zone by name, whose rules change: give its offset from UTC, as in \
                     {name}('+02:00')"
                );
                return Err(Error::invalid(text));
            }
            Ok(())
        })
    }

    /// The fields of the document that an expression needs, except those that it tests with `has`.
    pub fn fields(expression: &str) -> Result<BTreeSet<String>> {
        let (mut needed, mut asked_for) = (BTreeSet::new(), BTreeSet::new());
        parts(&mut Filter::parse(expression)?, &mut |part| {
            if let Some((path, is_asked_for)) = path_of(part) {
                (if is_asked_for { &mut asked_for } else { &mut needed }).insert(path);
            }
            Ok(())
        })?;
        let is_within = |path: &str, other: &str| path.strip_prefix(other).is_some_and(|rest| rest.starts_with('.'));
        let whole = needed.iter().filter(|path| !needed.iter().any(|longer| is_within(longer, path)));
        let sure = whole.filter(|path| !asked_for.iter().any(|asked| asked == *path || is_within(path, asked)));
        Ok(sure.cloned().collect())
    }

    fn parse(expression: &str) -> Result<IdedExpr> {
        if expression.len() > EXPRESSION_BYTES_MAX {
            let text = format!("`where` has {} bytes; at most {EXPRESSION_BYTES_MAX} are allowed", expression.len());
            return Err(Error::invalid(text));
        }
        let (nesting, links) = shape(expression);
        if nesting > NESTING_MAX {
            let text = format!("`where` has brackets nested more than {NESTING_MAX} deep");
            return Err(Error::invalid(text));
        }
        if links > LINKS_MAX {
            let text = format!("`where` has more than {LINKS_MAX} operators, fields and indexes in a chain");
            return Err(Error::invalid(text));
        }
        let expression = Parser::default().parse(expression).map_err(|error| {
            let error = error.to_string();
            let line = error.lines().next().unwrap_or_default();
            Error::invalid(format!("`where` is not a valid CEL expression: {line}"))
        })?;
        Looking::default().at(&expression)?;
        Ok(expression)
    }

    /// Whether a document belongs to the view; an error if the expression cannot be evaluated for it.
    pub fn passes(&self, key: &[u8], value: &[u8]) -> std::result::Result<bool, String> {
        // The document is known to be JSON. This fails only for a number beyond the floating-point range, or for deep
        // nesting.
        let document = self.read(value).ok_or_else(|| {
            "`where` cannot read the document: a number is too large, or the document is nested too deeply".to_owned()
        })?;
        let mut context = Context::with_env(ENVIRONMENT.clone());
        context.add_variable_from_value("doc", value_of(document));
        context.add_variable_from_value("key", String::from_utf8_lossy(key).into_owned());
        match Value::resolve(&self.expression, &context) {
            Ok(Value::Bool(passes)) => Ok(passes),
            Ok(_) => Err("`where` gives neither true nor false for the document".to_owned()),
            Err(ExecutionError::NoSuchKey(name)) if self.fields.contains(name.as_str()) => {
                Err(format!("the field {name}, which `where` needs, is missing"))
            }
            // The error may contain user values.
            Err(_) => {
                Err("`where` cannot be evaluated for the document: a field may be missing or of another type"
                    .to_owned())
            }
        }
    }

    /// Parses the part of a document that the expression needs. Converting a field to CEL values costs more than most
    /// expressions.
    fn read(&self, value: &[u8]) -> Option<serde_json::Value> {
        let selected = self.selected.as_ref().and_then(|names| select(value, names));
        selected.or_else(|| serde_json::from_slice(value).ok())
    }
}

/// Converts a document to CEL values. Integers become `int`, like those in an expression, so that `doc.n + 1` can be
/// evaluated. Only integers that are too large for `int` become `uint`.
fn value_of(json: serde_json::Value) -> Value {
    use serde_json::Value as Json;
    match json {
        Json::Null => Value::Null,
        Json::Bool(value) => Value::Bool(value),
        Json::Number(number) => match (number.as_i64(), number.as_u64()) {
            (Some(number), _) => Value::Int(number),
            (None, Some(number)) => Value::UInt(number),
            (None, None) => Value::Float(number.as_f64().unwrap_or(f64::NAN)),
        },
        Json::String(text) => Value::from(text),
        Json::Array(items) => Value::from(items.into_iter().map(value_of).collect::<Vec<_>>()),
        Json::Object(fields) => {
            let fields = fields.into_iter().map(|(name, value)| (name, value_of(value)));
            Value::from(fields.collect::<std::collections::HashMap<_, _>>())
        }
    }
}

/// Estimates the depth of an expression from its text: the levels of nested brackets, and the length of the longest
/// chain of operators, fields and indexes, in which each part contains the one before. Characters in string literals
/// count too. An estimate that is too high only refuses an unusual expression; one that is too low could overflow the
/// stack.
fn shape(expression: &str) -> (usize, usize) {
    let (mut nesting, mut links) = (0, 0);
    // The length of the current chain: first outside of all brackets, then in each open bracket.
    let mut open = vec![0_usize];
    for byte in expression.bytes() {
        match byte {
            b')' | b']' | b'}' if open.len() > 1 => {
                open.pop();
            }
            // The operands of these operators form separate chains.
            b'&' | b'|' | b',' => open.last_mut().into_iter().for_each(|links| *links = 0),
            b'+' | b'-' | b'*' | b'/' | b'%' | b'<' | b'>' | b'=' | b'!' | b'.' | b'?' | b':' | b'(' | b'[' | b'{' => {
                open.last_mut().into_iter().for_each(|links| *links += 1);
                links = links.max(open.iter().sum());
                if matches!(byte, b'(' | b'[' | b'{') {
                    open.push(0);
                }
            }
            _ => {}
        }
        nesting = nesting.max(open.len() - 1);
    }
    (nesting, links)
}

/// If this part of an expression is a field of the document: the field's path, and whether the expression only tests
/// that the field exists.
fn path_of(part: &Expr) -> Option<(String, bool)> {
    let within = |operand: &IdedExpr, field: &str| match &operand.expr {
        Expr::Ident(name) if name == "doc" => Some(field.to_owned()),
        operand => path_of(operand).map(|(path, _)| format!("{path}.{field}")),
    };
    match part {
        Expr::Select(select) => Some((within(&select.operand, &select.field)?, select.test)),
        Expr::Call(call) if call.func_name == operators::INDEX => match &call.args[..] {
            [operand, IdedExpr { expr: Expr::Literal(LiteralValue::String(field)), .. }] => {
                Some((within(operand, field.inner())?, false))
            }
            _ => None,
        },
        _ => None,
    }
}

/// Visits all parts of an expression, each before the parts inside it.
fn parts(part: &mut IdedExpr, each: &mut dyn FnMut(&mut Expr) -> Result<()>) -> Result<()> {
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

/// Checks an expression against the rules at the top of this file.
#[derive(Default)]
struct Looking<'a> {
    depth: usize,
    /// Variables that are declared by the macros (`exists` and similar ones) around the current part.
    named: Vec<&'a str>,
    walks: bool,
}

impl<'a> Looking<'a> {
    fn at(&mut self, part: &'a IdedExpr) -> Result<()> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            let text = format!("`where` is more than {DEPTH_MAX} operators, fields or indexes deep");
            return Err(Error::invalid(text));
        }
        match &part.expr {
            Expr::Unspecified | Expr::Literal(_) => {}
            Expr::Ident(name) => self.name(name)?,
            Expr::Select(select) => self.at(&select.operand)?,
            Expr::List(list) => list.elements.iter().try_for_each(|element| self.at(element))?,
            Expr::Call(call) => {
                call.target.iter().try_for_each(|target| self.at(target))?;
                call.args.iter().try_for_each(|argument| self.at(argument))?;
            }
            Expr::Map(map) => map.entries.iter().try_for_each(|entry| self.entry(&entry.expr))?,
            Expr::Struct(made) => made.entries.iter().try_for_each(|entry| self.entry(&entry.expr))?,
            Expr::Comprehension(walk) => {
                if self.walks {
                    let text = "`where` iterates over a list within another iteration, which takes the square of the \
                                document's size: do not nest exists, exists_one and all";
                    return Err(Error::invalid(text));
                }
                if matches!(walk.accu_init.expr, Expr::List(_)) {
                    let text = "`where` makes a list with map or filter: use exists, exists_one or all instead";
                    return Err(Error::invalid(text));
                }
                self.at(&walk.iter_range)?;
                self.at(&walk.accu_init)?;
                let known = self.named.len();
                self.named.extend([walk.iter_var.as_str(), walk.accu_var.as_str()]);
                self.named.extend(walk.iter_var2.as_deref());
                self.walks = true;
                [&walk.loop_cond, &walk.loop_step, &walk.result].into_iter().try_for_each(|part| self.at(part))?;
                self.walks = false;
                self.named.truncate(known);
            }
        }
        self.depth -= 1;
        Ok(())
    }

    fn entry(&mut self, entry: &'a EntryExpr) -> Result<()> {
        match entry {
            EntryExpr::StructField(field) => self.at(&field.value),
            EntryExpr::MapEntry(entry) => self.at(&entry.key).and_then(|()| self.at(&entry.value)),
        }
    }

    fn name(&self, name: &str) -> Result<()> {
        if matches!(name, "doc" | "key") || TYPES.contains(&name) || self.named.contains(&name) {
            return Ok(());
        }
        let text = format!("`where` uses the unknown name '{name}': use `doc`, the document, or `key`, its key");
        Err(Error::invalid(text))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DOCUMENT: &str = r#"{"status":"paid","amount":7,"owed":-7,"share":1.5,"large":18446744073709551615,
        "tags":["new","red"],"lines":[{"n":1},{"n":5}],"by":{"a":1,"b":"x","c":5}}"#;

    fn result_in(edition: Edition, expression: &str) -> std::result::Result<bool, String> {
        let filter = Filter::compile(expression, edition).unwrap_or_else(|error| panic!("{error}"));
        filter.passes(b"o1", DOCUMENT.as_bytes())
    }

    /// The result of an expression, which must be the same in all editions.
    fn result_of(expression: &str) -> std::result::Result<bool, String> {
        let result_of = result_in(Edition::First, expression);
        assert_eq!(result_of, result_in(Edition::Second, expression), "{expression}");
        result_of
    }

    #[test]
    fn where_expressions_evaluate_to_true_false_or_an_error() {
        for (expression, passes) in [
            ("doc.status != 'test' && doc.amount > 5 && !key.startsWith('x')", true),
            ("doc.status == 'test'", false),
            ("key == 'o1'", true),
            ("has(doc.missing) && doc.missing > 5", false),
            ("!has(doc.missing)", true),
            ("doc.missing == 1 || doc.amount == 7", true),
            ("doc['status'] in ['paid', 'sent']", true),
            ("doc.status.matches('^p')", true),
            ("doc.large > 0 && doc.large == 18446744073709551615u", true),
            ("type(doc.amount) == int && type(doc.share) == double", true),
            ("'red' in doc.tags && size(doc.tags) == 2", true),
        ] {
            assert_eq!(result_of(expression), Ok(passes), "{expression}");
        }
        for expression in ["doc.missing == 1", "doc.amount", "doc.status > 5", "1 / 0 == 1", "doc.status.matches('(')"]
        {
            assert!(result_of(expression).is_err(), "{expression}");
        }
        let filter = Filter::compile("true", Edition::NEWEST).expect("CEL");
        assert!(filter.passes(b"o", br#"{"n":1e400}"#).expect_err("beyond").contains("too large"));
        assert!(filter.passes(b"o", b"{").is_err());
    }

    #[test]
    fn where_expressions_read_only_the_fields_that_they_select() {
        let read = |expression: &str| {
            let filter = Filter::compile(expression, Edition::NEWEST).expect("CEL");
            filter.read(br#"{"a":1,"b":{"c":2},"d":[3]}"#).expect("a document").to_string()
        };
        assert_eq!(read("key == 'o1'"), "{}");
        assert_eq!(read("has(doc.a) && doc.b.c == doc.missing"), r#"{"a":1,"b":{"c":2}}"#);
        assert_eq!(read("doc.d.exists(n, n == doc.a)"), r#"{"a":1,"d":[3]}"#);
        for whole in ["doc.a == size(doc)", "doc['a'] == 1", "'a' in doc", "doc.all(name, true)", "[doc][0].a == 1"] {
            assert_eq!(read(whole), r#"{"a":1,"b":{"c":2},"d":[3]}"#, "{whole}");
        }
    }

    /// Builds that parse the whole document must agree with this one on which documents are bad.
    #[test]
    fn fields_that_a_where_expression_does_not_select_can_make_a_document_bad() {
        let filter = Filter::compile("doc.a == 1", Edition::NEWEST).expect("CEL");
        let whole = Filter { selected: None, ..Filter::compile("doc.a == 1", Edition::NEWEST).expect("CEL") };
        let nested = (120..135).map(|depth| format!("{}{}", "[".repeat(depth), "]".repeat(depth)));
        let values = [
            "null",
            r#"[true,-1,1.5,18446744073709551616,"\n",{"b":{}}]"#,
            "[1e400]",
            r#""\ud800""#,
            r#"{"\ud800":1}"#,
            r#"2,"\u0061":2"#,
            r#"{"$serde_json::private::RawValue":"["}"#,
        ];
        let documents = nested.chain(values.map(str::to_owned)).map(|value| format!(r#"{{"a":1,"b":{value}}}"#));
        for document in documents.chain([r#"{"$serde_json::private::RawValue":"{\"a\":1}"}"#.to_owned()]) {
            assert_eq!(filter.passes(b"o", document.as_bytes()), whole.passes(b"o", document.as_bytes()), "{document}");
        }
    }

    #[test]
    fn where_expressions_can_combine_integers_from_documents_with_literals() {
        for expression in
            ["doc.amount + 1 == 8", "doc.amount * 2 - 1 == 13", "doc.owed + doc.amount == 0", "-doc.amount < 0"]
        {
            assert_eq!(result_of(expression), Ok(true), "{expression}");
        }
    }

    #[test]
    fn where_expressions_can_mix_number_types_in_arithmetic() {
        for expression in [
            "doc.amount * 1.1 > 7.0 && doc.amount * 1.1 == 7.7",
            "doc.amount + 0.5 == 7.5 && 0.5 + doc.amount == 7.5 && doc.amount - 0.5 == 6.5",
            "doc.amount / 2.0 == 3.5 && 7.7 / doc.amount == 1.1",
            "doc.share + doc.amount == 8.5 && -doc.share < doc.owed + 6",
            "0.1 + 0.2 == 0.3 && 1.1 * 3 == 3.3 && 0.3 / 0.1 == 3",
            "doc.amount % 2.5 == 2 && 5.5 % doc.amount == 5.5",
            "doc.large + 1 == 18446744073709551616.0 && doc.large - 1u == 18446744073709551614u",
            "-doc.large < doc.owed && doc.large * doc.large > doc.large",
            "9007199254740993 > 9007199254740992.0 && 9007199254740993 != 9007199254740992.0",
            "1e300 + 1 == 1e300 && 1e300 * 1e-300 == 1 && 1e308 * 10 > 1e308",
            "size(doc.tags) * 1.5 == 3",
            "timestamp('2026-01-02T03:04:05Z') - timestamp('2026-01-01T03:04:05Z') == duration('24h')",
            "timestamp(doc.amount * 86400).getDate() == 8",
            "timestamp('2026-01-01T00:30:00Z').getHours('-01:00') == 23",
        ] {
            assert_eq!(result_in(Edition::Second, expression), Ok(true), "{expression}");
            assert!(result_in(Edition::First, expression) != Ok(true), "{expression}");
        }
        let compared =
            "doc.large < 1e300 && -1e300 < doc.large && 6.5 < doc.amount && doc.amount < 7.5 && doc.owed < -6.5";
        assert_eq!(result_of(compared), Ok(true));
        // Two whole numbers give a whole number in all editions.
        assert_eq!(result_of("doc.amount / 2 == 3 && doc.owed / 2 == -3 && doc.owed % 4 == -3"), Ok(true));
        for expression in ["doc.share / 0 > 1", "doc.share % 0 > 1", "doc.share > 'a'", "doc.status * 2 == 4"] {
            assert!(result_in(Edition::Second, expression).is_err(), "{expression}");
        }
    }

    #[test]
    fn errors_about_unknown_functions_name_the_function() {
        let refused = |edition: Edition, expression: &str| {
            let checked = Filter::check_functions(expression, edition);
            checked.err().map(|error| error.message).unwrap_or_default()
        };
        for (expression, says) in [
            ("lower(doc.status) == 'paid'", "calls lower, which does not exist"),
            ("doc.status.lower() == 'paid'", "calls lower, which does not exist"),
            ("contains(doc.status, 'a')", "calls contains"),
            ("doc.tags.exists(tag, tag.int() == 1)", "calls int"),
            ("doc.status == now()", "size, string"),
            ("timestamp(doc.at).getHours('Europe/Paris') == 1", "a time zone by name"),
            ("timestamp(doc.at).getHours(doc.zone) == 1", "a time zone by name"),
        ] {
            let message = refused(Edition::NEWEST, expression);
            assert!(message.contains(says), "{expression}: {message}");
        }
        let times = "timestamp('2026-01-02T03:04:05Z').getHours('+02:00') == 5";
        assert_eq!(refused(Edition::NEWEST, times), "");
        assert!(refused(Edition::First, times).contains("version 0.1.0"));
        // Checks that CEL has all functions that the message lists: a call with wrong arguments must fail because of
        // its arguments, not because the function is unknown.
        let context = Context::with_env(ENVIRONMENT.clone());
        let calls = FUNCTIONS.iter().map(|name| format!("{name}({{}}, {{}}, {{}})"));
        let methods = METHODS.iter().chain(METHODS_OF_TIMES).map(|name| format!("{{}}.{name}({{}}, {{}}, {{}})"));
        for call in calls.chain(methods) {
            assert!(!refused(Edition::NEWEST, &call).contains("does not exist"), "{call}");
            let expression = Parser::default().parse(&call).expect("CEL");
            let error = Value::resolve(&expression, &context).expect_err("no function takes these");
            assert!(!matches!(error, ExecutionError::UndeclaredReference(_)), "{call}: {error}");
        }
    }

    #[test]
    fn where_expressions_can_iterate_over_lists_and_objects() {
        for (expression, passes) in [
            ("doc.tags.exists(tag, tag == 'red')", true),
            ("doc.lines.all(line, line.n > 1)", false),
            ("doc.lines.exists_one(line, line.n > 1)", true),
            ("doc.lines.all(line, line.n > 0) && doc.tags.exists(line, line == doc.tags[0])", true),
        ] {
            assert_eq!(result_of(expression), Ok(passes), "{expression}");
        }
        // An object is iterated in any order, but the result is always the same.
        for _ in 0..100 {
            assert_eq!(result_of("doc.by.exists(name, doc.by[name] > 3)"), Ok(true));
            assert!(result_of("doc.by.all(name, doc.by[name] > 0)").is_err());
            assert_eq!(result_of("doc.by.all(name, doc.by[name] != 5)"), Ok(false));
            assert!(result_of("doc.by.exists_one(name, doc.by[name] > 3)").is_err());
        }
    }

    #[test]
    fn errors_for_invalid_where_expressions_name_the_cause() {
        let deep = |open: &str, inside: &str, close: &str, times: usize| {
            format!("{}{inside}{}", open.repeat(times), close.repeat(times))
        };
        for (bad, says) in [
            ("", "not a valid CEL"),
            ("doc.a ==", "not a valid CEL"),
            ("dok.a == 1", "'dok'"),
            ("doc.tags.exists(tag, tog == 'x')", "'tog'"),
            ("doc.tags.exists(tag, true) && tag == 'x'", "'tag'"),
            ("{'a': b}.a == 1", "'b'"),
            ("doc.a.all(x, doc.b.exists(y, x == y))", "square"),
            ("doc.a.map(x, x)[0] == 1", "makes a list"),
            ("doc.a.filter(x, x > 1).size() == 1", "makes a list"),
            (&format!("doc.a == '{}'", "x".repeat(EXPRESSION_BYTES_MAX)), "bytes"),
            (&deep("(", "true", ")", NESTING_MAX + 1), "brackets nested"),
            (&deep("[", "1", "]", NESTING_MAX + 1), "brackets nested"),
            (&deep("(", "", "", 4_000), "brackets nested"),
            (&deep("", "1", "+1", DEPTH_MAX), "32 operators"),
            (&deep("", "1", "+1", LINKS_MAX - 1), "32 operators"),
            (&deep("", "1", " in 1", 800), "32 operators"),
            (&deep("!-", "1", "", 2_000), "in a chain"),
            (&deep("(1+1+1+", "1", "+1+1+1)", NESTING_MAX), "32 operators"),
            (&deep("", "1", "+1", 2_040), "in a chain"),
            (&deep("", "1", "<1", 2_040), "in a chain"),
            (&deep("", "doc", "[0]", 1_300), "in a chain"),
            (&deep("", "doc", ".a", 2_000), "in a chain"),
            (&deep("true?true:", "true", "", DEPTH_MAX), "32 operators"),
        ] {
            let error = Filter::compile(bad, Edition::NEWEST).err().unwrap_or_else(|| panic!("taken: {bad:.60}"));
            assert!(error.message.contains(says), "{bad:.60}: {error}");
        }
    }

    /// The deepest allowed expressions must fit on the stack of a test thread, which has the default size.
    #[test]
    fn where_expressions_with_the_maximum_nesting_depth_can_be_evaluated() {
        let chain = format!("1{} == {DEPTH_MAX} - 1", "+1".repeat(DEPTH_MAX - 2));
        assert_eq!(result_of(&chain), Ok(true));
        let brackets = format!("{}true{}", "(".repeat(NESTING_MAX), ")".repeat(NESTING_MAX));
        assert_eq!(result_of(&brackets), Ok(true));
        let both = format!("{}1{} == 22", "(1+1+1+".repeat(NESTING_MAX - 1), ")".repeat(NESTING_MAX - 1));
        assert_eq!(result_of(&both), Ok(true));
        let wide = format!("true{}", " && doc.amount == 7".repeat(200));
        assert_eq!(result_of(&wide), Ok(true));
    }
}
