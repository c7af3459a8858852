//! The regular expressions of `matches`. A literal pattern is compiled once, with its expression.
//!
//! From the third edition on, patterns mean what they mean in RE2, as CEL specifies: `\d`, `\s`, `\w` and `\b` know
//! only ASCII. They also have a limited *size*: the number of characters and classes, with repetitions written out. A
//! search takes time in proportion to the size times the length of the text, and counts that as steps (`cost`). The
//! size comes from the syntax alone, so it does not depend on the version of the crate `regex`.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::{Arc, Mutex, PoisonError};

use cel::common::ast::{CallExpr, IdedExpr};
use cel::common::types::{CelBool, CelString, DYN_TYPE};
use cel::common::value::CowVal;
use cel::{Env, ExecutionError};
use regex::{Regex, RegexBuilder};
use regex_syntax::ast::{
    self, AssertionKind, Ast, ClassPerl, ClassPerlKind, ClassSet, ClassSetItem, RepetitionKind, RepetitionRange, Span,
};
use trivet_base::types::Edition;

use super::evaluation::{Evaluated, Evaluation, declare_function};
use super::syntax::literal_text;

/// Maximum size of all literal patterns of an expression together, and of each other pattern.
const SIZE_MAX: u64 = 4_096;
/// The first two editions have no such limit. They keep compiled patterns up to this size, and compile the others for
/// each document.
const KEPT_SIZE_MAX: u64 = 2 * SIZE_MAX;
/// Size of a class like `\pL`, which has hundreds of ranges.
const UNICODE_CLASS_SIZE: u64 = 20;
/// Size of a range beyond ASCII.
const UNICODE_RANGE_SIZE: u64 = 4;
/// Longest pattern that is no literal, in bytes.
const COMPUTED_BYTES_MAX: usize = 256;
/// A search takes a step for this many bytes of text, for each unit of the pattern's size.
const BYTES_PER_STEP: u64 = 16;
/// Steps of compiling a pattern that is no literal: for each pattern, and for each unit of its size.
const COMPILE_STEPS: (u64, u64) = (2_000, 400);
/// Limit on the memory of a compiled pattern. It is above what [`SIZE_MAX`] allows, so that only the size decides.
const COMPILED_BYTES_MAX: usize = 32 << 20;

/// Replaces `matches`.
const MATCHES: &str = "matches a compiled pattern";

/// A compiled pattern, or the reason why it is invalid.
type Compiled = Result<Arc<Pattern>, String>;

/// A compiled regular expression.
#[derive(Debug)]
pub struct Pattern {
    regex: Regex,
    size: u64,
}

impl Pattern {
    /// Compiles a literal by RE2's rules, and adds its size to that of the expression's other patterns.
    pub fn of_expression(written: &str, size: &mut u64) -> Compiled {
        let pattern = PatternSource::read(written, true)?.compile(SIZE_MAX.saturating_sub(*size))?;
        *size += pattern.size;
        Ok(pattern)
    }

    /// Compiles a pattern during an evaluation, if it is valid and the evaluation `can_spend` the steps.
    pub fn of_document(written: &str, can_spend: impl FnOnce(u64) -> bool) -> Option<Arc<Pattern>> {
        let source = (written.len() <= COMPUTED_BYTES_MAX).then(|| PatternSource::read(written, true))?;
        let size = source.as_ref().map_or(0, |source| source.size.min(SIZE_MAX));
        can_spend(COMPILE_STEPS.0 + COMPILE_STEPS.1 * size).then_some(source.ok()?)?.compile(SIZE_MAX).ok()
    }

    /// The steps that a search in this text counts.
    pub fn search_steps(&self, text: &str) -> u64 {
        1 + self.size * text.len() as u64 / BYTES_PER_STEP
    }

    /// Whether the pattern matches anywhere in the text.
    pub fn is_match(&self, text: &str) -> bool {
        self.regex.is_match(text)
    }
}

/// The compiled literal patterns of an expression.
#[derive(Debug)]
pub struct Patterns {
    /// Whether the rules of the third edition apply.
    strict: bool,
    compiled: HashMap<String, Compiled>,
    size: u64,
}

/// The last pattern that an evaluation has compiled. An iteration often uses the same one in each round.
#[derive(Debug, Default)]
pub struct LastPattern(Mutex<Option<(String, Compiled)>>);

/// Declares the function that replaces `matches`, also as a method.
pub fn declare(env: &mut Env) {
    declare_function(env, MATCHES, 3, matches);
    let declared = env.add_member_overload(MATCHES, "as a method", DYN_TYPE, vec![DYN_TYPE, DYN_TYPE], matches);
    declared.expect("CEL has no function of such a name");
}

/// Whether this is `text.matches(pattern)` or `matches(text, pattern)`.
pub fn is_match_call(call: &CallExpr) -> bool {
    call.func_name == "matches" && call.args.len() + usize::from(call.target.is_some()) == 2
}

impl Patterns {
    /// Starts without patterns. The edition decides whether RE2's rules and the limit on the size apply.
    pub fn new(edition: Edition) -> Patterns {
        Patterns { strict: edition >= Edition::Third, compiled: HashMap::new(), size: 0 }
    }

    /// If this is a call of `matches`: compiles its pattern if that is a literal, and makes the call use the result.
    pub fn replace(&mut self, call: &mut CallExpr) {
        if !is_match_call(call) {
            return;
        }
        if let Some(pattern) = call.args.last().and_then(literal_text) {
            // The call reports an invalid pattern for each document that needs it.
            let _ = self.add(pattern);
        }
        MATCHES.clone_into(&mut call.func_name);
        call.args.push(IdedExpr { id: 0, expr: Evaluation::argument() });
    }

    /// Compiles a literal pattern. An error says why it is invalid.
    pub fn add(&mut self, pattern: &str) -> Result<(), String> {
        if let Some(known) = self.compiled.get(pattern) {
            return known.clone().map(|_| ());
        }

        let compiled = match PatternSource::read(pattern, self.strict) {
            Ok(source) if !self.strict && self.size.saturating_add(source.size) > KEPT_SIZE_MAX => return Ok(()),
            Ok(source) => source.compile(SIZE_MAX.saturating_sub(self.size)),
            Err(why) => Err(why),
        };
        self.size += compiled.as_ref().map_or(0, |pattern| pattern.size);
        self.compiled.insert(pattern.to_owned(), compiled.clone());
        compiled.map(|_| ())
    }
}

/// A pattern in the syntax of the crate `regex`.
struct PatternSource {
    text: String,
    size: u64,
    strict: bool,
}

impl PatternSource {
    fn read(pattern: &str, strict: bool) -> Result<PatternSource, String> {
        let tree = ast::parse::Parser::new().parse(pattern).map_err(|error| error.kind().to_string())?;
        let mut analysis = PatternAnalysis { strict, edits: Vec::new(), has_set_operation: false };
        let size = analysis.size(&tree);

        let mut text = pattern.to_owned();
        if strict {
            if analysis.has_set_operation {
                return Err("a class contains [, &&, -- or ~~; put a backslash before these characters".to_owned());
            }
            analysis.edits.into_iter().rev().for_each(|(place, new)| text.replace_range(place, new));
        }
        Ok(PatternSource { text, size, strict })
    }

    fn compile(self, size_max: u64) -> Compiled {
        let mut builder = RegexBuilder::new(&self.text);
        if self.strict {
            if self.size > size_max {
                return Err(format!(
                    "it is too large; with their repetitions written out, the patterns of an expression may have \
                     {SIZE_MAX} characters"
                ));
            }
            builder.size_limit(COMPILED_BYTES_MAX);
        }

        // The last line of the message is the cause. The others repeat the pattern.
        let cause = |error: regex::Error| {
            error.to_string().lines().last().unwrap_or_default().trim_start_matches("error: ").to_owned()
        };
        Ok(Arc::new(Pattern { regex: builder.build().map_err(cause)?, size: self.size }))
    }
}

/// Measures a pattern, and finds the parts that RE2 reads differently from the crate `regex`.
struct PatternAnalysis {
    strict: bool,
    /// Places in the pattern, in ascending order, and the texts that give them RE2's meaning.
    edits: Vec<(Range<usize>, &'static str)>,
    /// Whether a class has an operator that is plain text in RE2.
    has_set_operation: bool,
}

impl PatternAnalysis {
    /// The parser limits the depth of the tree.
    fn size(&mut self, tree: &Ast) -> u64 {
        let size = match tree {
            Ast::Empty(_) | Ast::Flags(_) | Ast::Literal(_) | Ast::Dot(_) => 1,
            Ast::Assertion(assertion) => {
                match assertion.kind {
                    AssertionKind::WordBoundary => self.edit(assertion.span, r"(?-u:\b)"),
                    AssertionKind::NotWordBoundary => self.edit(assertion.span, r"(?-u:\B)"),
                    AssertionKind::WordBoundaryStartAngle => self.edit(assertion.span, "[<]"),
                    AssertionKind::WordBoundaryEndAngle => self.edit(assertion.span, "[>]"),
                    _ => {}
                }
                1
            }
            Ast::ClassUnicode(_) => UNICODE_CLASS_SIZE,
            Ast::ClassPerl(class) => self.perl_class(class),
            Ast::ClassBracketed(class) => self.set(&class.kind),
            Ast::Repetition(repetition) => {
                let times = match repetition.op.kind {
                    RepetitionKind::Range(
                        RepetitionRange::Exactly(times)
                        | RepetitionRange::AtLeast(times)
                        | RepetitionRange::Bounded(_, times),
                    ) => times.max(1),
                    _ => 1,
                };
                self.size(&repetition.ast).saturating_mul(times.into())
            }
            Ast::Group(group) => self.size(&group.ast),
            Ast::Alternation(all) => all.asts.iter().map(|part| self.size(part)).fold(0, u64::saturating_add),
            Ast::Concat(all) => all.asts.iter().map(|part| self.size(part)).fold(0, u64::saturating_add),
        };
        size.max(1)
    }

    /// The size of a class, to which ASCII adds nothing.
    fn set(&mut self, set: &ClassSet) -> u64 {
        match set {
            ClassSet::Item(item) => self.item(item),
            ClassSet::BinaryOp(operation) => {
                self.has_set_operation = true;
                self.set(&operation.lhs) + self.set(&operation.rhs)
            }
        }
    }

    fn item(&mut self, item: &ClassSetItem) -> u64 {
        match item {
            ClassSetItem::Empty(_) | ClassSetItem::Ascii(_) => 0,
            ClassSetItem::Literal(literal) => u64::from(!literal.c.is_ascii()),
            ClassSetItem::Range(range) => UNICODE_RANGE_SIZE * u64::from(!range.end.c.is_ascii()),
            ClassSetItem::Unicode(_) => UNICODE_CLASS_SIZE,
            ClassSetItem::Perl(class) => self.perl_class(class),
            ClassSetItem::Bracketed(class) => {
                self.has_set_operation = true;
                self.set(&class.kind)
            }
            ClassSetItem::Union(union) => union.items.iter().map(|item| self.item(item)).sum(),
        }
    }

    fn perl_class(&mut self, class: &ClassPerl) -> u64 {
        let ascii = match (&class.kind, class.negated) {
            (ClassPerlKind::Digit, false) => "[0-9]",
            (ClassPerlKind::Digit, true) => "[^0-9]",
            (ClassPerlKind::Space, false) => r"[\t\n\f\r\x20]",
            (ClassPerlKind::Space, true) => r"[^\t\n\f\r\x20]",
            (ClassPerlKind::Word, false) => "[0-9A-Za-z_]",
            (ClassPerlKind::Word, true) => "[^0-9A-Za-z_]",
        };
        self.edit(class.span, ascii);
        if self.strict { 0 } else { UNICODE_CLASS_SIZE }
    }

    fn edit(&mut self, span: Span, text: &'static str) {
        self.edits.push((span.start.offset..span.end.offset, text));
    }
}

fn matches<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let evaluation = Evaluation::from_arguments(&values);
    let texts = values[0].downcast_ref::<CelString>().zip(values[1].downcast_ref::<CelString>());
    let (text, pattern) = texts.ok_or_else(|| ExecutionError::function_error("where", "matches needs two texts"))?;

    let (patterns, _) = evaluation.patterns();
    if patterns.strict {
        evaluation.spend(|| pattern.inner().len() as u64 / BYTES_PER_STEP)?;
    }
    let compiled = match patterns.compiled.get(pattern.inner()) {
        Some(compiled) => compiled.clone(),
        None => computed(evaluation, pattern.inner())?,
    };
    let pattern = compiled.map_err(|why| ExecutionError::function_error("matches", why))?;

    // Count the search before it runs, so that one beyond the limit never begins.
    if patterns.strict {
        evaluation.spend(|| pattern.search_steps(text.inner()))?;
    }
    Ok(CowVal::owned(CelBool::from(pattern.is_match(text.inner()))))
}

/// Compiles a pattern during an evaluation.
fn computed(evaluation: &Evaluation, pattern: &str) -> Result<Compiled, ExecutionError> {
    let (&Patterns { strict, .. }, LastPattern(last)) = evaluation.patterns();
    if strict && pattern.len() > COMPUTED_BYTES_MAX {
        return Ok(Err("it is too long".to_owned()));
    }

    let mut last = last.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some((_, compiled)) = last.as_ref().filter(|(known, _)| known == pattern) {
        return Ok(compiled.clone());
    }

    let source = PatternSource::read(pattern, strict);
    if strict {
        let size = source.as_ref().map_or(0, |source| source.size.min(SIZE_MAX));
        evaluation.spend(|| COMPILE_STEPS.0 + COMPILE_STEPS.1 * size)?;
    }
    let compiled = source.and_then(|source| source.compile(SIZE_MAX));
    *last = Some((pattern.to_owned(), compiled.clone()));
    Ok(compiled)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_size_of_a_pattern_counts_its_repetitions() {
        let size = |pattern, strict| PatternSource::read(pattern, strict).expect("valid").size;
        assert_eq!(size(r"^[\w.+-]{1,64}@[\w.-]+$", true), 68);
        assert_eq!(size(r"\w{10}", false), 10 * UNICODE_CLASS_SIZE);
        assert_eq!(size(r"(ab|[\pLä]){3}", true), 3 * (3 + UNICODE_CLASS_SIZE));
        assert_eq!(size("((((){99999}){99999}){99999}){99999}", true), u64::MAX);
    }

    #[test]
    fn literal_patterns_are_compiled_once_in_all_editions() {
        for edition in [Edition::First, Edition::Second, Edition::Third] {
            let mut patterns = Patterns::new(edition);
            assert_eq!(patterns.add("a{3000}").and(patterns.add("a{3000}")), Ok(()));
            assert_eq!((patterns.compiled.len(), patterns.size), (1, 3_000));
            assert_eq!(patterns.add("b{6000}").is_ok(), edition < Edition::Third);
            assert_eq!(patterns.size, 3_000);
        }
    }
}
