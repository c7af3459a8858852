//! Evaluates the most common conditions without the interpreter, which allocates for every variable and call.
//!
//! A shortcut compares texts with `==`, `!=` and `startsWith`, and combines the results with `!`, `&&` and `||`. A text
//! is a literal, `key`, or a field of `doc`. These operations mean the same in all editions.
//!
//! A shortcut gives the interpreter's result or none. It gives none if a field is missing or is not a text, so the
//! interpreter alone decides which documents are bad.

use cel::common::ast::{Expr, IdedExpr, LiteralValue, operators};

/// Maximum size of a key and its document together, in bytes. A shortcut counts no steps. Up to this size, even the
/// longest expression stays below their limit: it has under 1,024 operands, and each takes at most 8,192 steps.
pub const INPUT_BYTES_MAX: usize = 16 << 10;

/// A condition on texts.
pub enum Shortcut {
    /// `a == b`
    Equal(TextOperand, TextOperand),
    /// `a.startsWith(b)`
    StartsWith(TextOperand, TextOperand),
    /// `!a`
    Not(Box<Shortcut>),
    /// `a && b`
    And(Box<Shortcut>, Box<Shortcut>),
    /// `a || b`
    Or(Box<Shortcut>, Box<Shortcut>),
}

/// A text in a condition.
pub enum TextOperand {
    /// A text in the expression.
    Literal(String),
    /// The key of the row.
    Key,
    /// The field of the document at this path.
    Field(Vec<String>),
}

impl Shortcut {
    /// Translates an expression that still has CEL's own operators. `None` if a part of it needs the interpreter.
    pub fn translate(expression: &IdedExpr) -> Option<Shortcut> {
        let Expr::Call(call) = &expression.expr else { return None };
        let boxed = |part| Shortcut::translate(part).map(Box::new);
        let equal = |left, right| Some(Shortcut::Equal(TextOperand::translate(left)?, TextOperand::translate(right)?));
        Some(match (call.func_name.as_str(), call.target.as_deref(), &call.args[..]) {
            (operators::EQUALS, None, [left, right]) => equal(left, right)?,
            (operators::NOT_EQUALS, None, [left, right]) => Shortcut::Not(Box::new(equal(left, right)?)),
            (operators::LOGICAL_NOT, None, [inner]) => Shortcut::Not(boxed(inner)?),
            (operators::LOGICAL_AND, None, [left, right]) => Shortcut::And(boxed(left)?, boxed(right)?),
            (operators::LOGICAL_OR, None, [left, right]) => Shortcut::Or(boxed(left)?, boxed(right)?),
            ("startsWith", Some(text), [prefix]) => {
                Shortcut::StartsWith(TextOperand::translate(text)?, TextOperand::translate(prefix)?)
            }
            _ => return None,
        })
    }

    /// Whether the condition holds. `None` if the interpreter must decide. `text_at` finds the text at a path of `doc`.
    pub fn holds<'a>(&'a self, key: &'a str, text_at: &impl Fn(&[String]) -> Option<&'a str>) -> Option<bool> {
        Some(match self {
            Shortcut::Equal(left, right) => left.text(key, text_at)? == right.text(key, text_at)?,
            Shortcut::StartsWith(text, prefix) => text.text(key, text_at)?.starts_with(prefix.text(key, text_at)?),
            Shortcut::Not(inner) => !inner.holds(key, text_at)?,
            Shortcut::And(left, right) => left.holds(key, text_at)? && right.holds(key, text_at)?,
            Shortcut::Or(left, right) => left.holds(key, text_at)? || right.holds(key, text_at)?,
        })
    }
}

impl TextOperand {
    fn translate(expression: &IdedExpr) -> Option<TextOperand> {
        match &expression.expr {
            Expr::Literal(LiteralValue::String(text)) => Some(TextOperand::Literal(text.inner().to_owned())),
            Expr::Ident(name) if name == "key" => Some(TextOperand::Key),
            Expr::Ident(name) if name == "doc" => Some(TextOperand::Field(Vec::new())),
            Expr::Select(select) if !select.test => {
                let TextOperand::Field(mut path) = TextOperand::translate(&select.operand)? else { return None };
                path.push(select.field.clone());
                Some(TextOperand::Field(path))
            }
            _ => None,
        }
    }

    fn text<'a>(&'a self, key: &'a str, text_at: &impl Fn(&[String]) -> Option<&'a str>) -> Option<&'a str> {
        match self {
            TextOperand::Literal(text) => Some(text),
            TextOperand::Key => Some(key),
            TextOperand::Field(path) => text_at(path.as_slice()),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::sample::select;
    use trivet_base::types::Edition;

    use super::super::Filter;
    use crate::document::Document;

    fn condition() -> impl Strategy<Value = String> {
        let operand = || select(vec!["key", "doc.a", "doc.a", "doc.b", "doc.c.a", "doc", "''", "'a'", "'ä'", "'1'"]);
        let comparison = (operand(), 0..3, operand()).prop_map(|(left, operator, right)| match operator {
            0 => format!("{left} == {right}"),
            1 => format!("{left} != {right}"),
            _ => format!("{left}.startsWith({right})"),
        });
        comparison.prop_recursive(3, 8, 2, |inner| {
            (inner.clone(), 0..4, inner).prop_map(|(left, operator, right)| match operator {
                0 => format!("!({left})"),
                1 => format!("({left}) && ({right})"),
                2 => format!("{left} && {right}"),
                _ => format!("{left} || {right}"),
            })
        })
    }

    fn document() -> impl Strategy<Value = String> {
        let value = || {
            prop_oneof![
                5 => select(vec![r#""""#, r#""a""#, r#""\u0061""#, r#""äb""#, r#""1""#, r#""1.0""#]),
                1 => select(vec!["1", "null", "true", r#"["a"]"#, "{}", "1e999", r#""\ud800""#]),
            ]
        };
        (value(), value(), select(vec!["a", "b", "b", "c", "unused"]), value())
            .prop_map(|(a, inner, name, last)| format!(r#"{{"a":{a},"c":{{"a":{inner}}},"{name}":{last}}}"#))
    }

    #[test]
    fn the_usual_condition_on_orders_needs_no_interpreter() {
        let text = "!key.startsWith('{') && doc.status != 'cancelled' && doc.status != 'refunded'";
        let filter = Filter::compile(text, Edition::NEWEST).expect("an expression");
        assert_eq!(filter.passes_shortcut(b"o", br#"{"status":"paid"}"#), Some(true));
        assert_eq!(filter.passes_shortcut(b"o", br#"{"status":"refunded"}"#), Some(false));
        assert_eq!(filter.passes_shortcut(b"{o}", b"{}"), Some(false));
        assert_eq!(filter.passes_shortcut(b"o", b"{}"), None);
    }

    #[test]
    fn only_a_document_that_may_be_unreadable_is_parsed_again() {
        let filter = Filter::compile("doc.status == 'paid'", Edition::NEWEST).expect("an expression");
        let passes_with = |other: &str| {
            let text = format!(r#"{{"status":"paid","other":{other}}}"#);
            let document = Document::parse(text.as_bytes()).expect("a document");
            filter.passes_compact(b"o", &document)
        };
        assert_eq!(passes_with(r#"[{"price":1.50,"currency":"$"}]"#), Some(true));
        assert_eq!(passes_with(r#"1,"status":"shipped""#), Some(false));

        let long = "9".repeat(400);
        let deep = ["[".repeat(130), "]".repeat(130)].concat();
        let reserved = r#"{"$serde_json::private::RawValue":"["}"#;
        for other in ["1e400", r#""\ud800""#, reserved, long.as_str(), deep.as_str()] {
            assert_eq!(passes_with(other), None, "{other}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn a_shortcut_agrees_with_the_interpreter(
            condition in condition(),
            edition in select(vec![Edition::First, Edition::Second, Edition::Third, Edition::NEWEST]),
            rows in prop::collection::vec((select(vec![&b"a"[..], b"ab", b"1", b"\xc3\xa4", b"\xc3"]), document()), 20),
        ) {
            let filter = Filter::compile(&condition, edition).expect("an expression");
            prop_assert!(filter.shortcut.is_some());
            for (key, document) in rows {
                let interpreted = filter.run_on(key, document.as_bytes()).and_then(|mut run| run.passes(""));
                if let Ok(parsed) = Document::parse(document.as_bytes()) {
                    let passes = filter.passes_parsed(key, document.as_bytes(), &parsed);
                    prop_assert_eq!(&passes, &interpreted, "{:?} {}", key, document);
                }
                prop_assert_eq!(filter.passes(key, document.as_bytes()), interpreted, "{:?} {}", key, document);
            }
        }
    }
}
