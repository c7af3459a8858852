//! The regular expressions of `matches`. A literal pattern is compiled once, with its expression.
//!
//! Patterns mean what they mean in RE2, as CEL specifies: `\d`, `\s`, `\w` and `\b` know only ASCII. They also have a
//! limited *size*: the number of characters and classes, with repetitions written out. A search takes time in
//! proportion to the size times the length of the text, and counts that as steps. The size comes from the syntax alone,
//! so it does not depend on the version of the crate `regex`.

use std::ops::Range;
use std::sync::Arc;

use regex::{Regex, RegexBuilder};
use regex_syntax::ast::{
    self, AssertionKind, Ast, ClassPerl, ClassPerlKind, ClassSet, ClassSetItem, RepetitionKind, RepetitionRange, Span,
};

/// Maximum size of all literal patterns of an expression together, and of each other pattern.
const SIZE_MAX: u64 = 4_096;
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
        let pattern = PatternSource::read(written)?.compile(SIZE_MAX.saturating_sub(*size))?;
        *size += pattern.size;
        Ok(pattern)
    }

    /// Compiles a pattern during an evaluation, if it is valid and the evaluation `can_spend` the steps.
    pub fn of_document(written: &str, can_spend: impl FnOnce(u64) -> bool) -> Option<Arc<Pattern>> {
        let source = (written.len() <= COMPUTED_BYTES_MAX).then(|| PatternSource::read(written))?;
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

/// A pattern in the syntax of the crate `regex`.
struct PatternSource {
    text: String,
    size: u64,
}

impl PatternSource {
    fn read(pattern: &str) -> Result<PatternSource, String> {
        let tree = ast::parse::Parser::new().parse(pattern).map_err(|error| error.kind().to_string())?;
        let mut analysis = PatternAnalysis { edits: Vec::new(), has_set_operation: false };
        let size = analysis.size(&tree);

        let mut text = pattern.to_owned();
        if analysis.has_set_operation {
            return Err("a class contains [, &&, -- or ~~; put a backslash before these characters".to_owned());
        }
        analysis.edits.into_iter().rev().for_each(|(place, new)| text.replace_range(place, new));
        Ok(PatternSource { text, size })
    }

    fn compile(self, size_max: u64) -> Compiled {
        if self.size > size_max {
            return Err(format!(
                "it is too large; with their repetitions written out, the patterns of an expression may have \
                     {SIZE_MAX} characters"
            ));
        }

        // The last line of the message is the cause. The others repeat the pattern.
        let cause = |error: regex::Error| {
            error.to_string().lines().last().unwrap_or_default().trim_start_matches("error: ").to_owned()
        };
        let regex = RegexBuilder::new(&self.text).size_limit(COMPILED_BYTES_MAX).build().map_err(cause)?;
        Ok(Arc::new(Pattern { regex, size: self.size }))
    }
}

/// Measures a pattern, and finds the parts that RE2 reads differently from the crate `regex`.
struct PatternAnalysis {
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
        0
    }

    fn edit(&mut self, span: Span, text: &'static str) {
        self.edits.push((span.start.offset..span.end.offset, text));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_size_of_a_pattern_counts_its_repetitions() {
        let size = |pattern| PatternSource::read(pattern).expect("valid").size;
        assert_eq!(size(r"^[\w.+-]{1,64}@[\w.-]+$"), 68);
        assert_eq!(size(r"(ab|[\pLä]){3}"), 3 * (3 + UNICODE_CLASS_SIZE));
        assert_eq!(size("((((){99999}){99999}){99999}){99999}"), u64::MAX);
    }

    #[test]
    fn the_literal_patterns_of_an_expression_share_one_limit() {
        let mut size = 0;
        assert!(Pattern::of_expression("a{3000}", &mut size).is_ok());
        assert!(Pattern::of_expression("b{3000}", &mut size).is_err_and(|why| why.contains("too large")));
        assert_eq!(size, 3_000);
    }
}
