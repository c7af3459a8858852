//! Evaluates an expression for one document, once for each element of its `for_each` list.

use cel::{Context, ExecutionError, Value};

use super::checks::TIMES;
use super::evaluation::{EVALUATION, Evaluation, STEPS_MAX};
use super::{ENVIRONMENT, Filter, tags, time_texts, value_of};

/// An expression and the document that it reads. All elements share one limit of steps.
///
/// An error says why the document is bad. It names fields and contains no values.
pub struct Run<'a> {
    filter: &'a Filter,
    context: Context<'static, 'static>,
    evaluation: Option<Evaluation>,
    /// The result, if it is the same for all elements.
    known: Option<Value>,
}

impl<'a> Run<'a> {
    pub(super) fn new(filter: &'a Filter, key: &[u8], value: &[u8]) -> Result<Run<'a>, String> {
        let document = filter.read(value).ok_or_else(|| unreadable(filter))?;
        // Replacement characters would give different keys the same tag.
        if filter.usage.is_partition && filter.uses.key && std::str::from_utf8(key).is_err() {
            return Err("its key, which `partition_by` needs, is not UTF-8".to_owned());
        }
        let mut context = Context::with_env(ENVIRONMENT.clone());
        context.add_variable_from_value("doc", value_of(document));
        context.add_variable_from_value("key", String::from_utf8_lossy(key).into_owned());
        let evaluation = filter.patterns.clone().map(Evaluation::new);
        if let Some(evaluation) = &evaluation {
            context.add_variable_as_val(EVALUATION, Box::new(evaluation.clone()));
        }
        Ok(Run { filter, context, evaluation, known: None })
    }

    /// Whether the element with this JSON text belongs to the view.
    pub fn passes(&mut self, item: &str) -> Result<bool, String> {
        match self.evaluate(item)? {
            Value::Bool(passes) => Ok(passes),
            _ => Err("`where` gives neither true nor false for the document".to_owned()),
        }
    }

    /// The value called `name` in the tag of the element with this JSON text.
    pub fn text(&mut self, name: &str, item: &str) -> Result<String, String> {
        let value = match &self.known {
            Some(known) => known.clone(),
            None => self.evaluate(item)?,
        };
        let text = match &value {
            Value::String(text) if !text.is_empty() => String::clone(text),
            Value::Bool(value) => value.to_string(),
            Value::Int(number) => number.to_string(),
            Value::UInt(number) => number.to_string(),
            // Adding zero turns -0 into 0.
            Value::Float(number) if tags::is_exact(*number) => (number + 0.0).to_string(),
            // Different numbers would share the tag of the rounded one.
            Value::Float(number) if number.is_finite() => return Err(tags::inexact_reason()),
            _ => {
                return Err(format!(
                    "{name} in `partition_by` is empty, or neither a text nor a number nor true or false"
                ));
            }
        };
        self.known = (!self.filter.uses.item).then_some(value);
        Ok(text)
    }

    fn evaluate(&mut self, item: &str) -> Result<Value, String> {
        let filter = self.filter;
        if filter.uses.item {
            let item = serde_json::from_str(item).map_err(|_| unreadable(filter))?;
            self.context.add_variable_from_value("item", value_of(item));
        }
        let place = filter.usage.place();
        match Value::resolve(&filter.expression, &self.context) {
            // `||`, `&&` and iterations can hide the error of the step that passed the limit.
            _ if self.evaluation.as_ref().is_some_and(Evaluation::is_exhausted) => Err(format!(
                "{place} needs more than {STEPS_MAX} steps for the document: its lists or texts are too long for the \
                 expression"
            )),
            Ok(value) => Ok(value),
            Err(ExecutionError::NoSuchKey(name)) if filter.fields.contains(name.as_str()) => {
                Err(format!("the field {name}, which {place} needs, is missing"))
            }
            Err(ExecutionError::FunctionError { function, .. }) if function == "matches" => {
                Err(format!("{place} calls matches with a pattern that is invalid or too large"))
            }
            Err(ExecutionError::FunctionError { function, .. }) if TIMES.contains(&function.as_str()) => {
                Err(format!("{place} calls {function} with a value that is no valid {function}"))
            }
            Err(ExecutionError::FunctionError { function, .. }) if function == tags::EXACT => {
                Err(tags::inexact_reason())
            }
            Err(ExecutionError::FunctionError { function, .. }) if function == "date" => Err(format!(
                "{place} calls date with a value that is no time in the years 1 to 9998: use whole milliseconds since \
                 1970, a day such as 2026-03-02, or an RFC 3339 text with Z or an offset such as '+02:00' instead of \
                 the name of a time zone"
            )),
            Err(ExecutionError::FunctionError { function, .. }) if function == time_texts::DATE => Err(format!(
                "{place} calls date with a value that is no time in the years 1 to 9999: use whole milliseconds since \
                 1970, a day such as 2026-03-02, or a time such as 2026-03-02T12:00:00, with or without Z or an offset"
            )),
            Err(ExecutionError::FunctionError { function, .. }) if tags::NAMES.contains(&function.as_str()) => {
                Err(format!("{place} calls {function} with a value of another type, or out of range"))
            }
            // The error may contain user values.
            Err(_) => {
                Err(format!("{place} cannot be evaluated for the document: a field may be missing or of another type"))
            }
        }
    }
}

/// The document is known to be JSON. Reading it fails only for a number beyond the floating-point range, or for deep
/// nesting.
fn unreadable(filter: &Filter) -> String {
    let place = filter.usage.place();
    format!("{place} cannot read the document: a number is too large, or the document is nested too deeply")
}
