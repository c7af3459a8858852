//! Evaluates an expression for one document, once for each element of its `for_each` list.

use cel::{Context, ExecutionError, Value};

use super::checks::TIMES;
use super::evaluation::{EVALUATION, Evaluation, STEPS_MAX};
use super::exact_values::{json_of, value_of_json, value_of_object};
use super::{ENVIRONMENT, ExpressionPlace, Filter, exact, tags, time_texts, value_of};
use crate::document::Document;

/// An expression and the document that it reads. All elements share one limit of steps.
///
/// An error says why the document is bad. It names fields and contains no values.
pub struct FilterRun<'a> {
    filter: &'a Filter,
    context: Context<'static, 'static>,
    evaluation: Option<Evaluation>,
    /// The result, if it is the same for all elements.
    known: Option<Value>,
}

impl<'a> FilterRun<'a> {
    pub(super) fn new(filter: &'a Filter, key: &[u8], value: &[u8]) -> Result<FilterRun<'a>, String> {
        let document = filter.read(value).ok_or_else(|| unreadable(filter))?;
        let mut run = FilterRun::without_document(filter, key)?;
        run.context.add_variable_from_value("doc", value_of(document));
        Ok(run)
    }

    pub(super) fn exact(filter: &'a Filter, key: &[u8], document: &Document<'_>) -> Result<FilterRun<'a>, String> {
        let document = value_of_object(document, filter.selected.as_deref(), 0).ok_or_else(|| unreadable(filter))?;
        let mut run = FilterRun::without_document(filter, key)?;
        run.context.add_variable_as_val("doc", document);
        Ok(run)
    }

    fn without_document(filter: &'a Filter, key: &[u8]) -> Result<FilterRun<'a>, String> {
        // Replacement characters would give different keys the same tag.
        if *filter.place() != ExpressionPlace::Where && filter.uses.key && std::str::from_utf8(key).is_err() {
            return Err(format!("its key, which {} needs, is not UTF-8", filter.place()));
        }

        let mut context = Context::with_env(ENVIRONMENT.clone());
        context.add_variable_from_value("key", String::from_utf8_lossy(key).into_owned());
        let evaluation = filter.patterns.clone().map(|patterns| Evaluation::new(patterns, filter.zones.clone()));
        if let Some(evaluation) = &evaluation {
            context.add_variable_as_val(EVALUATION, Box::new(evaluation.clone()));
        }
        Ok(FilterRun { filter, context, evaluation, known: None })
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

    /// The JSON text of a computed field, for the element with this JSON text.
    pub fn json(&mut self, item: &str) -> Result<String, String> {
        let filter = self.filter;
        if filter.uses.item {
            self.context.add_variable_as_val("item", value_of_json(item, 0).ok_or_else(|| unreadable(filter))?);
        }

        let place = filter.place();
        let result = match Value::resolve_val(&filter.expression, &self.context) {
            Err(ExecutionError::NoSuchKey(_)) if matches!(place, ExpressionPlace::Aggregate(_)) => {
                Ok(Some("null".to_owned()))
            }
            result => result.map(|value| json_of(value.as_ref())),
        };
        self.explain(result)?
            .ok_or_else(|| format!("{place} gives neither a text nor a number nor true, false or null"))
    }

    fn evaluate(&mut self, item: &str) -> Result<Value, String> {
        let filter = self.filter;
        if filter.uses.item {
            let item = serde_json::from_str(item).map_err(|_| unreadable(filter))?;
            self.context.add_variable_from_value("item", value_of(item));
        }
        self.explain(Value::resolve(&filter.expression, &self.context))
    }

    /// Turns the failure of an evaluation into the reason why the document is bad.
    fn explain<T>(&self, result: Result<T, ExecutionError>) -> Result<T, String> {
        let filter = self.filter;
        let place = filter.place();
        match result {
            // `||`, `&&` and iterations can hide the error of the step that passed the limit.
            _ if self.evaluation.as_ref().is_some_and(Evaluation::is_exhausted) => Err(format!(
                "{place} needs more than {STEPS_MAX} steps for the document: its lists or texts are too long for the \
                 expression"
            )),
            Ok(value) => Ok(value),
            Err(ExecutionError::NoSuchKey(name)) if filter.fields.contains(name.as_str()) => {
                Err(format!("the field {name}, which {place} needs, is missing"))
            }
            Err(ExecutionError::FunctionError { function, .. }) => Err(explain_failed_call(place, &function)),
            Err(_) => Err(not_evaluable(place)),
        }
    }
}

/// Why a document is bad if the function with this name has failed for it.
fn explain_failed_call(place: &ExpressionPlace, function: &str) -> String {
    match function {
        "matches" => format!("{place} calls matches with a pattern that is invalid or too large"),
        _ if TIMES.contains(&function) => format!("{place} calls {function} with a value that is no valid {function}"),
        tags::EXACT => tags::inexact_reason(),
        "date" => format!(
            "{place} calls date with a value that is no time in the years 1 to 9998: use whole milliseconds since \
             1970, a day such as 2026-03-02, or an RFC 3339 text with Z or an offset such as '+02:00' instead of \
             the name of a time zone"
        ),
        time_texts::DATE => format!(
            "{place} calls date with a value that is no time in the years 1 to 9999: use whole milliseconds since \
             1970, a day such as 2026-03-02, or a time such as 2026-03-02T12:00:00, with or without Z or an offset"
        ),
        _ if tags::NAMES.contains(&function) => {
            format!("{place} calls {function} with a value of another type, or out of range")
        }
        _ => exact::cause_of(function).map_or_else(|| not_evaluable(place), |cause| format!("{place} {cause}")),
    }
}

/// The reason for any other failure. It leaves out the interpreter's error, which may contain user values.
fn not_evaluable(place: &ExpressionPlace) -> String {
    format!("{place} cannot be evaluated for the document: a field may be missing or of another type")
}

/// The document is known to be JSON. Reading it fails only for a number beyond the floating-point range, or for deep
/// nesting.
fn unreadable(filter: &Filter) -> String {
    let place = filter.place();
    format!("{place} cannot read the document: a number is too large, or the document is nested too deeply")
}
