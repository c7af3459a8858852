//! Parses the CEL expressions (<https://cel.dev>) of all views, and evaluates those of the first five editions: `where`,
//! `partition_by` and computed fields. `expression` evaluates those of later editions.
//!
//! Expressions come from users, are stored in the catalog and run on the nodes that hold the sources. All nodes must
//! get the same result for a document. The crate `cel` parses and evaluates them. [`Filter::compile`] replaces some of
//! its functions, depending on the view's edition:
//!
//! | part | job | editions |
//! |---|---|---|
//! | `syntax` | parses, and limits the size and the depth | all |
//! | `checks` | refuses a new view whose expression fails for every document | all |
//! | `numbers` | decimal arithmetic on numbers of any kind | from the second |
//! | `patterns` | compiles each regular expression once; from the third edition on, reads it as RE2 does | all |
//! | `times` | times in UTC, and durations as CEL specifies them | from the third |
//! | `time_texts` | comparisons, `timestamp` and `date` read the times of SQL databases | from the fifth |
//! | `cost` | limits the steps of one evaluation | from the third |
//! | `tags` | the functions that `where` lacks | all |
//! | `exact`, `exact_values` | the arithmetic and the numbers of computed fields | from the fifth |
//! | `calculation` | translates `price * quantity` in an aggregate into CEL | from the fifth |
//!
//! `run` evaluates an expression for a document. `shortcut` evaluates simple conditions without the crate `cel`.
//! `evaluation` holds the state of one evaluation, and `selection` parses the fields that an expression needs.

mod calculation;
mod checks;
mod cost;
mod evaluation;
mod exact;
mod exact_values;
mod numbers;
mod patterns;
mod run;
mod selection;
mod shortcut;
mod syntax;
mod tags;
#[cfg(test)]
mod tests;
mod time_texts;
mod times;

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::fmt;
use std::sync::{Arc, LazyLock};

use cel::common::ast::{CallExpr, Expr, IdedExpr, LiteralValue, operators};
use cel::{Env, Value};
use trivet_base::types::{Edition, Error, Result};

pub use self::calculation::{
    calculation_in_cel, calculation_with_names, is_calculation, split_arguments, token_length,
};
use self::checks::TIMES;
pub use self::checks::{check_functions, check_literals};
use self::evaluation::EVALUATION;
pub use self::evaluation::STEPS_MAX;
pub use self::exact::parse_decimal;
pub use self::patterns::Pattern;
use self::patterns::Patterns;
pub use self::run::FilterRun;
use self::selection::{RESERVED, select};
use self::shortcut::Shortcut;
pub use self::syntax::{DEPTH_MAX, TYPES, parse_tree, too_deep};
#[cfg(test)]
pub use self::syntax::{EXPRESSION_BYTES_MAX, NESTING_MAX};
use self::syntax::{UsedVariables, parse, parse_with_uses, parts};
pub use self::times::nanoseconds;
use crate::document::Document;
use crate::time_zone::TimeZones;

/// Replaces the names of [`TIMES`] in the first edition. No function has this name, so the call fails as unknown.
const UNKNOWN: &str = "no function";

/// The functions that expressions can call.
static ENVIRONMENT: LazyLock<Arc<Env>> = LazyLock::new(|| {
    let mut environment = Env::stdlib();
    numbers::declare(&mut environment);
    patterns::declare(&mut environment);
    times::declare(&mut environment);
    time_texts::declare(&mut environment);
    cost::declare(&mut environment);
    tags::declare(&mut environment);
    exact::declare(&mut environment);
    Arc::new(environment)
});

/// The place of an expression in a definition.
#[derive(Clone, Default, PartialEq, Eq)]
pub enum ExpressionPlace {
    /// The condition of a source or of a join.
    #[default]
    Where,
    /// A value of `partition_by`.
    Partition,
    /// The computed field of this name.
    Field(String),
    /// This argument of an aggregate. Like a path, it gives null if a field is missing.
    Aggregate(String),
    /// The aggregate of this name, which is computed from others.
    Formula(String),
}

impl ExpressionPlace {
    /// The name by which paths read the result, if the expression is a computed field.
    pub fn computed_name(&self) -> Option<&str> {
        match self {
            ExpressionPlace::Where | ExpressionPlace::Partition => None,
            ExpressionPlace::Field(name) | ExpressionPlace::Aggregate(name) | ExpressionPlace::Formula(name) => {
                Some(name)
            }
        }
    }
}

impl fmt::Display for ExpressionPlace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ExpressionPlace::Where => f.write_str("`where`"),
            ExpressionPlace::Partition => f.write_str("`partition_by`"),
            // Only the field for an expression of `group_by` has a dot, after the name of that setting.
            ExpressionPlace::Field(name) if name.contains('.') => write!(f, "`{name}`"),
            ExpressionPlace::Field(name) => write!(f, "`fields.{name}`"),
            ExpressionPlace::Formula(name) => write!(f, "`aggregates.{name}`"),
            ExpressionPlace::Aggregate(calculation) => write!(f, "`{calculation}`"),
        }
    }
}

/// How a definition uses an expression. The default is a `where` without `for_each`.
#[derive(Clone, Default)]
pub struct ExpressionUsage {
    /// Decides which functions and numbers the expression has.
    pub place: ExpressionPlace,
    /// Whether its source has `for_each`, so that the variable `item` exists.
    pub has_item: bool,
}

impl ExpressionUsage {
    /// Completes an error of the parser or of the checks. Their sentences lack the subject: the place of the expression.
    pub fn locate(&self, error: Error) -> Error {
        Error::new(error.reason, format!("{} {}", self.place, error.message))
    }

    /// Gives a part of the `written` expression the functions and the numbers that this place has.
    fn adapt(&self, part: &mut Expr, written: &str) -> Result<()> {
        if matches!(self.place, ExpressionPlace::Aggregate(_)) {
            exact::add_only_numbers(part);
        }
        if self.place.computed_name().is_some() {
            exact::replace_has(part);
            exact::select_through_null(part);
        }

        match (&self.place, part) {
            (ExpressionPlace::Partition, Expr::Call(call)) => tags::replace(call).map(|()| tags::require_exact(call)),
            (ExpressionPlace::Where | ExpressionPlace::Partition, _) => Ok(()),
            (_, Expr::Call(call)) => tags::replace(call).and_then(|()| exact::replace(call)),
            (_, part) => exact::replace_literal(part, written),
        }
    }

    fn parse(&self, expression: &str) -> Result<(IdedExpr, UsedVariables)> {
        let (expression, uses) = parse_with_uses(expression).map_err(|error| self.locate(error))?;
        if uses.item && !self.has_item {
            let text = format!("{} uses the name 'item', which only a source with for_each has", self.place);
            return Err(Error::invalid(text));
        }
        Ok((expression, uses))
    }
}

/// A compiled expression.
pub struct Filter {
    expression: IdedExpr,
    usage: ExpressionUsage,
    uses: UsedVariables,
    /// Fields that the expression selects. An error may name a missing field only if it is one of these, because any
    /// other name may be a user value.
    fields: HashSet<String>,
    /// The fields that the expression reads as `doc.name`. `None` if it needs the whole document, as `size(doc)` does.
    selected: Option<Vec<String>>,
    /// The compiled patterns. `None` if the expression calls no function that needs an `Evaluation`.
    patterns: Option<Arc<Patterns>>,
    zones: Arc<TimeZones>,
    /// The same condition in a form that needs no interpreter, if it has one.
    shortcut: Option<Shortcut>,
}

impl Filter {
    /// Compiles a `where` of a source without `for_each`.
    #[cfg(test)]
    pub fn compile(expression: &str, edition: Edition) -> Result<Filter> {
        Filter::compile_for(expression, ExpressionUsage::default(), edition, Arc::default())
    }

    /// Compiles an expression; an error says what is wrong with it.
    pub fn compile_for(
        written: &str,
        usage: ExpressionUsage,
        edition: Edition,
        zones: Arc<TimeZones>,
    ) -> Result<Filter> {
        let (mut expression, uses) = usage.parse(written)?;
        let shortcut = Shortcut::translate(&expression);

        let mut fields = HashSet::new();
        let mut selected = Vec::new();
        let mut reads = 0;
        let is_document = |part: &Expr| matches!(part, Expr::Ident(name) if name == "doc");
        parts(&mut expression, &mut |part| {
            reads += usize::from(is_document(part));
            if let Expr::Select(select) = part {
                fields.insert(select.field.clone());
                if is_document(&select.operand.expr) {
                    selected.push(select.field.clone());
                }
            }
            Ok(())
        })?;

        // The steps must be counted while the expression still has CEL's own operators.
        if edition >= Edition::Third {
            cost::count_steps(&mut expression)?;
        }

        let mut patterns = Patterns::new(edition);
        let mut has_state = false;
        parts(&mut expression, &mut |part| {
            has_state |= matches!(part, Expr::Ident(name) if name == EVALUATION);
            usage.adapt(part, written).map_err(|error| usage.locate(error))?;
            let Expr::Call(call) = part else { return Ok(()) };
            patterns.replace(call);
            replace_for_edition(call, edition);
            Ok(())
        })?;

        // The selected fields suffice only if each use of `doc` selects a field.
        let selected = (selected.len() == reads).then_some(selected);
        let patterns = has_state.then(|| Arc::new(patterns));
        Ok(Filter { expression, usage, uses, fields, selected, patterns, zones, shortcut })
    }

    /// Checks the syntax of an expression, without compiling it.
    pub fn check_syntax(written: &str, usage: &ExpressionUsage) -> Result<()> {
        let (mut expression, _) = usage.parse(written)?;
        parts(&mut expression, &mut |part| usage.adapt(part, written).map_err(|error| usage.locate(error)))
    }

    /// The names of the time zones in the calls of `date`.
    pub fn zone_names(expression: &str) -> Result<Vec<String>> {
        let mut names = Vec::new();
        parts(&mut parse(expression)?, &mut |part| {
            if let Expr::Call(call) = part {
                names.extend(tags::zone_named_in(call).map(str::to_owned));
            }
            Ok(())
        })?;
        Ok(names)
    }

    /// The fields of the document that an expression needs, except those that it tests with `has`. With the `list` of
    /// `for_each`, these include the fields of `item`.
    pub fn fields(expression: &str, list: Option<&str>) -> Result<BTreeSet<String>> {
        let mut needed = BTreeSet::new();
        let mut tested = BTreeSet::new();
        parts(&mut parse(expression)?, &mut |part| {
            if let Some((path, is_tested)) = path_of(part, list) {
                (if is_tested { &mut tested } else { &mut needed }).insert(path);
            }
            Ok(())
        })?;

        let is_within = |path: &str, other: &str| path.strip_prefix(other).is_some_and(|rest| rest.starts_with('.'));
        let whole = needed.iter().filter(|path| !needed.iter().any(|longer| is_within(longer, path)));
        let sure = whole.filter(|path| !tested.iter().any(|outer| outer == *path || is_within(path, outer)));
        Ok(sure.cloned().collect())
    }

    /// All paths whose values can change the result. The empty path means the whole document. A path that is only
    /// compared with null ends with `..`.
    pub fn read_paths(expression: &str, list: Option<&str>) -> Result<BTreeSet<String>> {
        let mut variables = BTreeMap::from([("doc".to_owned(), String::new())]);
        variables.extend(list.map(|list| ("item".to_owned(), list.to_owned())));

        // How often each path occurs, other than as the beginning of a longer one.
        let mut uses: BTreeMap<String, i32> = BTreeMap::new();
        let mut count = |path: Option<String>, change: i32| {
            if let Some(path) = path {
                *uses.entry(path).or_default() += change;
            }
        };

        parts(&mut parse(expression)?, &mut |part| {
            count(selected_path(part, &variables), 1);
            match part {
                // The whole list counts as read, so the paths in its elements only help to refuse missing fields.
                Expr::Comprehension(walk) if !["doc", "item"].contains(&walk.iter_var.as_str()) => {
                    let list = selected_path(&walk.iter_range.expr, &variables);
                    variables.remove(&walk.iter_var);
                    variables.extend(list.map(|list| (walk.iter_var.clone(), list)));
                }
                Expr::Select(select) if !select.field.contains('.') => {
                    count(selected_path(&select.operand.expr, &variables), -1)
                }
                Expr::Call(call) if [operators::EQUALS, operators::NOT_EQUALS].contains(&call.func_name.as_str()) => {
                    if let [operand, IdedExpr { expr: Expr::Literal(LiteralValue::Null), .. }] = &call.args[..] {
                        let path = selected_path(&operand.expr, &variables);
                        count(path.as_ref().map(|path| format!("{path}..")), 1);
                        count(path, -1);
                    }
                }
                _ => {}
            }
            Ok(())
        })?;
        Ok(uses.into_iter().filter(|(_, count)| *count > 0).map(|(path, _)| path).collect())
    }

    /// Whether the result depends on the element of the list in `for_each`.
    pub fn uses_item(&self) -> bool {
        self.uses.item
    }

    /// Whether a document belongs to the view; an error if the expression cannot be evaluated for it. The expression
    /// must not use `item`.
    pub fn passes(&self, key: &[u8], value: &[u8]) -> std::result::Result<bool, String> {
        self.passes_shortcut(key, value).map_or_else(|| self.run_on(key, value)?.passes(""), Ok)
    }

    /// Like [`Self::passes`], for a caller that has parsed `value` as `document`.
    pub fn passes_parsed(
        &self,
        key: &[u8],
        value: &[u8],
        document: &Document<'_>,
    ) -> std::result::Result<bool, String> {
        self.passes_compact(key, document).map_or_else(|| self.passes(key, value), Ok)
    }

    /// Evaluates a shortcut on the top-level fields of a compact document, without parsing it again.
    fn passes_compact(&self, key: &[u8], document: &Document<'_>) -> Option<bool> {
        // Only a reserved name can make a compact document unreadable (see `selection`).
        let text = document.compact_text().filter(|text| !text.contains(RESERVED))?;
        let text_at = |path: &[String]| match path {
            [name] => document.field(name)?.strip_prefix('"')?.strip_suffix('"'),
            _ => None,
        };
        self.shortcut_for(key, text.as_bytes())?.holds(std::str::from_utf8(key).ok()?, &text_at)
    }

    /// Evaluates the condition without the interpreter. Returns `None` if the interpreter must decide.
    fn passes_shortcut(&self, key: &[u8], value: &[u8]) -> Option<bool> {
        let shortcut = self.shortcut_for(key, value)?;
        // An unreadable document is bad even if the condition uses only the key.
        let document = self.read(value)?;
        let text_at = |path: &[String]| path.iter().try_fold(&document, |value, name| value.get(name))?.as_str();
        shortcut.holds(std::str::from_utf8(key).ok()?, &text_at)
    }

    fn shortcut_for(&self, key: &[u8], value: &[u8]) -> Option<&Shortcut> {
        self.shortcut.as_ref().filter(|_| key.len() + value.len() <= shortcut::INPUT_BYTES_MAX)
    }

    /// Reads a document, to evaluate the expression for its elements.
    pub fn run_on(&self, key: &[u8], value: &[u8]) -> std::result::Result<FilterRun<'_>, String> {
        FilterRun::new(self, key, value)
    }

    /// Like [`Self::run_on`], for a computed field.
    pub fn run_exactly_on(&self, key: &[u8], document: &Document<'_>) -> std::result::Result<FilterRun<'_>, String> {
        FilterRun::exact(self, key, document)
    }

    /// The setting that holds the expression. The reasons for bad documents name it.
    pub fn place(&self) -> &ExpressionPlace {
        &self.usage.place
    }

    /// Parses the part of a document that the expression needs. Converting a field to CEL values costs more than most
    /// expressions.
    fn read(&self, value: &[u8]) -> Option<serde_json::Value> {
        let selected = self.selected.as_ref().and_then(|names| select(value, names));
        selected.or_else(|| serde_json::from_slice(value).ok())
    }
}

/// Gives a call the times and the arithmetic of an edition. The order matters: `time_texts` takes over comparisons that
/// `numbers` would replace otherwise.
fn replace_for_edition(call: &mut CallExpr, edition: Edition) {
    if edition >= Edition::Third {
        times::replace(call);
    }
    if edition.reads_time_texts() {
        time_texts::replace(call);
    }
    if edition.is_first() {
        if TIMES.contains(&call.func_name.as_str()) {
            call.func_name = UNKNOWN.to_owned();
        }
    } else if let Some(name) = numbers::replace(&call.func_name, edition) {
        call.func_name = name.to_owned();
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

/// The path of a part such as `doc`, `doc.order.id` or `item.price`.
fn selected_path(part: &Expr, variables: &BTreeMap<String, String>) -> Option<String> {
    match part {
        Expr::Ident(name) => variables.get(name).cloned(),
        Expr::Select(select) => {
            let outer = selected_path(&select.operand.expr, variables)?;
            Some(if outer.is_empty() { select.field.clone() } else { format!("{outer}.{}", select.field) })
        }
        _ => None,
    }
}

/// If this part of an expression is a field of the document: the field's path, and whether the expression only tests
/// that the field exists.
fn path_of(part: &Expr, list: Option<&str>) -> Option<(String, bool)> {
    let within = |operand: &IdedExpr, field: &str| match &operand.expr {
        Expr::Ident(name) if name == "doc" => Some(field.to_owned()),
        Expr::Ident(name) if name == "item" => Some(format!("{}.{field}", list?)),
        operand => path_of(operand, list).map(|(path, _)| format!("{path}.{field}")),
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
