//! Evaluates an expression for one document, once for each element of its `for_each` list.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use smallvec::SmallVec;

use compact_str::CompactString;

use super::failure::{Failure, StepCount};
use super::functions::{CallContext, call};
use super::operators::{calculate, equals, sure_order};
use super::patterns::Pattern;
use super::place::ExpressionPlace;
use super::tree::{Arithmetic, Comparison, Constant, Dialect, Expression, Function, Node, Operation, Reduction, Walk};
use super::value::{SharedText, Value};
use crate::document::Document;
use crate::elements::{ComputedValues, Element, WHOLE_DOCUMENT};
use crate::time_zone::TimeZones;

/// Longest value of a computed field, in bytes of JSON. Another limit would change the rows of existing views.
const COMPUTED_BYTES_MAX: usize = 16 << 10;

type Evaluated<'a> = Result<Value<'a>, Failure>;

/// The result of an expression for one element.
pub struct Outcome<T> {
    pub result: T,
    /// The first calculation that has failed, and whose null can have changed the result.
    pub failure: Option<Failure>,
}

/// An expression and the document that it reads. All elements share one limit of steps.
pub struct Evaluator<'a> {
    expression: &'a Expression,
    key: &'a [u8],
    document: &'a Document<'a>,
    computed: &'a [ComputedValues<'a>],
    element: &'a Element<'a>,
    context: CallContext<'a>,
    /// The lists and objects that were converted, each with the address of its text.
    converted: Vec<(usize, Value<'a>)>,
    /// The current elements of the enclosing iterations, the innermost last.
    variables: Vec<Value<'a>>,
    last_pattern: Option<(SharedText<'a>, Option<Arc<Pattern>>)>,
    failure: Option<Failure>,
}

impl<'a> Evaluator<'a> {
    /// `computed` holds the computed fields that the expression reads.
    pub fn new(
        expression: &'a Expression,
        key: &'a [u8],
        document: &'a Document<'a>,
        computed: &'a [ComputedValues<'a>],
        zones: &'a TimeZones,
    ) -> Evaluator<'a> {
        Evaluator {
            expression,
            key,
            document,
            computed,
            element: &WHOLE_DOCUMENT,
            context: CallContext { dialect: expression.dialect, zones, steps: StepCount::default() },
            converted: Vec::new(),
            variables: Vec::new(),
            last_pattern: None,
            failure: None,
        }
    }

    /// Evaluates a condition. The result is `None` if it is null.
    pub fn test(&mut self, element: &'a Element<'a>) -> Outcome<Option<bool>> {
        self.begin(element);
        let result = self.truth(&self.expression.root);
        self.outcome(result)
    }

    /// Evaluates the expression to a JSON text.
    pub fn json(&mut self, element: &'a Element<'a>) -> Outcome<CompactString> {
        self.begin(element);
        let json = self.value(&self.expression.root).to_json(COMPUTED_BYTES_MAX);
        if json.is_none() {
            self.fail(Failure::NoJson);
        }
        self.outcome(json.unwrap_or_else(|| "null".into()))
    }

    fn begin(&mut self, element: &'a Element<'a>) {
        self.element = element;
        self.failure = None;
    }

    fn outcome<T>(&self, result: T) -> Outcome<T> {
        // `coalesce`, `&&` and `||` can hide the failure of the step that has passed the limit.
        let failure = if self.context.steps.is_exhausted() { Some(Failure::TooManySteps) } else { self.failure };
        Outcome { result, failure }
    }

    fn fail(&mut self, failure: Failure) -> Value<'a> {
        self.failure.get_or_insert(failure);
        Value::Unknown
    }

    /// The value of a node. A failure gives null.
    fn value(&mut self, node: &'a Node) -> Value<'a> {
        self.context.steps.spend(1).and_then(|()| self.evaluate(node)).unwrap_or_else(|failure| self.fail(failure))
    }

    /// The value of a node whose null the expression expects, so that a failure is no surprise.
    fn optional_value(&mut self, node: &'a Node) -> Value<'a> {
        let earlier = self.failure;
        let value = self.value(node);
        if value.is_null() {
            self.failure = earlier;
        }
        value
    }

    fn truth(&mut self, node: &'a Node) -> Option<bool> {
        match self.value(node) {
            Value::Bool(value) => return Some(value),
            Value::Unknown | Value::Null => {}
            _ => drop(self.fail(Failure::NoBoolean)),
        }
        None
    }

    fn evaluate(&mut self, node: &'a Node) -> Evaluated<'a> {
        let operands = &node.operands[..];
        match &node.operation {
            Operation::Constant(constant) => Ok(value_of(constant)),
            Operation::Key => self.key(),
            Operation::Item => Ok(self.convert(Some(self.element.raw))),
            Operation::Document => Ok(self.whole_document()),
            Operation::Field(name) => Ok(self.convert(self.document.field(name))),
            Operation::ElementMatch(name) => Ok(self.convert(self.element.matched(name))),
            Operation::Computed(name) => Ok(self.computed_field(name)),
            Operation::FieldOrComputed(name) => Ok(match self.document.field(name) {
                None => self.computed_field(name),
                stored => self.convert(stored),
            }),
            Operation::Variable(outward) => Ok(self.variables[self.variables.len() - 1 - outward].clone()),

            Operation::Select(name) => {
                let object = self.value(&operands[0]);
                self.select(&object, name)
            }
            Operation::SelectEach(name) => self.select_each(&operands[0], name),
            Operation::List => self.list(operands),
            Operation::Object => self.object(operands),

            Operation::And => Ok(self.connect(operands, false)),
            Operation::Or => Ok(self.connect(operands, true)),
            Operation::Choose => {
                let chosen = if self.truth(&operands[0]) == Some(true) { 1 } else { 2 };
                Ok(self.value(&operands[chosen]))
            }
            Operation::IsNull => Ok(Value::Bool(self.optional_value(&operands[0]).is_null())),
            Operation::Coalesce => Ok(self.coalesce(operands)),

            Operation::Walk(walk) => self.walk(*walk, &operands[0], &operands[1]),
            Operation::Compare(comparison) => self.compare(*comparison, operands),
            Operation::In => self.is_in(operands),
            Operation::Matches(pattern) => self.matches(pattern.as_ref(), operands),
            Operation::Call(function) => self.call(*function, operands),
            Operation::Total(place) => self.total(*place, operands),
            Operation::Invalid => Err(Failure::InvalidCall),
        }
    }

    fn key(&self) -> Evaluated<'a> {
        match std::str::from_utf8(self.key) {
            Ok(key) => Ok(Value::Text(SharedText::Borrowed(key))),
            // In other places, replacement characters would give different keys the same value.
            Err(_) if self.expression.place != ExpressionPlace::Where => Err(Failure::KeyIsNoText),
            Err(_) => Ok(Value::computed_text(&String::from_utf8_lossy(self.key))),
        }
    }

    /// The value of a JSON text. An iteration can read the same long text often, so it is converted only once.
    fn convert(&mut self, raw: Option<&'a str>) -> Value<'a> {
        const SHORT_BYTES: usize = 64;
        match raw {
            None => Value::Unknown,
            Some(raw) if raw.len() <= SHORT_BYTES && !raw.starts_with(['[', '{']) => Value::from_json(raw),
            Some(raw) => self.converted_once(raw.as_ptr().addr(), || Value::from_json(raw)),
        }
    }

    fn whole_document(&mut self) -> Value<'a> {
        let document = self.document;
        self.converted_once(0, || Value::from_document(document))
    }

    fn converted_once(&mut self, address: usize, convert: impl FnOnce() -> Value<'a>) -> Value<'a> {
        match self.converted.binary_search_by_key(&address, |(known, _)| *known) {
            Ok(place) => self.converted[place].1.clone(),
            Err(place) => {
                let value = convert();
                self.converted.insert(place, (address, value.clone()));
                value
            }
        }
    }

    fn computed_field(&mut self, name: &str) -> Value<'a> {
        let values = self.computed.iter().find(|values| values.name == name);
        self.convert(values.and_then(|values| values.text_for(self.element)).filter(|text| *text != "null"))
    }

    /// The result of a calculation with this null.
    fn propagated(&self, null: &Value<'a>) -> Value<'a> {
        if self.context.dialect == Dialect::Field { null.clone() } else { Value::Unknown }
    }

    fn select(&self, object: &Value<'a>, name: &str) -> Evaluated<'a> {
        match object {
            Value::Object(fields) => Ok(fields.get(name).cloned().unwrap_or_default()),
            Value::Unknown | Value::Null => Ok(self.propagated(object)),
            Value::List(_) => Err(Failure::FieldOfList),
            _ => Err(Failure::NoObject),
        }
    }

    fn select_each(&mut self, operand: &'a Node, name: &str) -> Evaluated<'a> {
        let outer = self.value(operand);
        let Value::List(elements) = &outer else { return self.select(&outer, name) };

        let mut fields = Vec::new();
        for element in elements.iter() {
            let field = self.select(element, name).unwrap_or_else(|failure| self.fail(failure));
            let values = if let Value::List(inner) = &field { &inner[..] } else { std::slice::from_ref(&field) };
            self.context.steps.copy_values(values.len().max(1))?;
            fields.extend_from_slice(values);
        }
        Ok(Value::List(fields.into()))
    }

    fn list(&mut self, operands: &'a [Node]) -> Evaluated<'a> {
        Ok(Value::List(operands.iter().map(|operand| self.value(operand)).collect()))
    }

    fn object(&mut self, operands: &'a [Node]) -> Evaluated<'a> {
        let mut fields = BTreeMap::new();
        for [name, value] in operands.as_chunks().0 {
            let name = self.value(name).field_name().ok_or(Failure::NoObject)?;
            self.context.steps.copy_text(name.len())?;
            fields.insert(name, self.value(value));
        }
        Ok(Value::Object(Rc::new(fields)))
    }

    /// `||` if one side that is true `decides` the result, and otherwise `&&`.
    fn connect(&mut self, operands: &'a [Node], decides: bool) -> Value<'a> {
        let earlier = self.failure;
        let left = self.truth(&operands[0]);
        if left == Some(decides) {
            return Value::Bool(decides);
        }

        let after_left = std::mem::replace(&mut self.failure, earlier);
        let right = self.truth(&operands[1]);
        if right == Some(decides) {
            return Value::Bool(decides);
        }
        self.failure = after_left.or(self.failure);
        left.and(right).map_or(Value::Unknown, Value::Bool)
    }

    fn coalesce(&mut self, operands: &'a [Node]) -> Value<'a> {
        let (last, others) = operands.split_last().expect("coalesce has arguments");
        let first = others.iter().map(|operand| self.optional_value(operand)).find(|value| !value.is_null());
        first.unwrap_or_else(|| self.value(last))
    }

    /// The elements of a list, or the names of an object. A missing list is empty.
    fn elements(&mut self, list: &'a Node) -> Result<Rc<[Value<'a>]>, Failure> {
        match self.value(list) {
            Value::List(elements) => Ok(elements),
            Value::Unknown | Value::Null => Ok(Rc::default()),
            Value::Object(fields) => {
                self.context.steps.copy_values(fields.len())?;
                Ok(fields.keys().cloned().map(Value::Text).collect())
            }
            _ => Err(Failure::NoList),
        }
    }

    fn walk(&mut self, walk: Walk, list: &'a Node, body: &'a Node) -> Evaluated<'a> {
        let elements = self.elements(list)?;
        let earlier = self.failure;
        let mut kept = Vec::new();
        let mut passed = 0;

        for element in elements.iter() {
            self.context.steps.spend(1)?;
            self.variables.push(element.clone());
            let mapped = (walk == Walk::Map).then(|| self.value(body));
            let truth = if mapped.is_some() { Some(true) } else { self.truth(body) };
            self.variables.pop();

            match (walk, truth) {
                (Walk::Exists, Some(true)) => {
                    self.failure = earlier;
                    return Ok(Value::Bool(true));
                }
                (Walk::All, Some(false) | None) => return Ok(Value::Bool(false)),
                (Walk::Filter | Walk::Map, Some(true)) => {
                    self.context.steps.copy_values(1)?;
                    kept.push(mapped.unwrap_or_else(|| element.clone()));
                }
                _ => passed += i128::from(truth == Some(true)),
            }
        }

        Ok(match walk {
            Walk::Exists | Walk::All => Value::Bool(walk == Walk::All),
            Walk::Count => Value::Int(passed),
            Walk::Filter | Walk::Map => Value::List(kept.into()),
        })
    }

    /// Whether a comparison with this value has no result. In the previous dialects, it has one for a null that a
    /// document holds, except in a formula.
    fn is_unknown(&self, value: &Value<'a>) -> bool {
        let is_sql =
            self.context.dialect == Dialect::Sql || matches!(self.expression.place, ExpressionPlace::Formula(_));
        if is_sql { value.is_null() } else { matches!(value, Value::Unknown) }
    }

    /// The result of a test for equality between values whose types do not compare.
    fn of_other_types(&self) -> Result<bool, Failure> {
        if self.context.dialect == Dialect::Sql { Err(Failure::NoOrder) } else { Ok(false) }
    }

    fn compare(&mut self, comparison: Comparison, operands: &'a [Node]) -> Evaluated<'a> {
        let left = self.value(&operands[0]);
        let right = self.value(&operands[1]);
        if self.is_unknown(&left) || self.is_unknown(&right) {
            return Ok(Value::Unknown);
        }

        let CallContext { dialect, steps, .. } = &self.context;
        let holds: fn(Ordering) -> bool = match comparison {
            Comparison::Equal | Comparison::NotEqual => {
                let is_equal = equals(&left, &right, *dialect, steps)?.map_or_else(|| self.of_other_types(), Ok)?;
                return Ok(Value::Bool(is_equal == (comparison == Comparison::Equal)));
            }
            _ if left.is_null() || right.is_null() => {
                return Ok(if *dialect == Dialect::Field { Value::Bool(false) } else { Value::Unknown });
            }
            Comparison::Less => Ordering::is_lt,
            Comparison::LessOrEqual => Ordering::is_le,
            Comparison::Greater => Ordering::is_gt,
            Comparison::GreaterOrEqual => Ordering::is_ge,
        };
        Ok(Value::Bool(holds(sure_order(&left, &right, *dialect, steps)?)))
    }

    fn is_in(&mut self, operands: &'a [Node]) -> Evaluated<'a> {
        let sought = self.value(&operands[0]);
        // A list that is written in place needs no shared memory. It takes the same steps.
        let mut listed = SmallVec::<Value<'a>, 4>::new();
        let container = if matches!(operands[1].operation, Operation::List) && self.context.steps.spend(1).is_ok() {
            listed.extend(operands[1].operands.iter().map(|element| self.value(element)));
            Value::Null
        } else {
            self.value(&operands[1])
        };
        if self.is_unknown(&sought) {
            return Ok(Value::Unknown);
        }

        let elements = match &container {
            Value::List(elements) => &elements[..],
            Value::Unknown | Value::Null => &listed[..],
            Value::Object(fields) => {
                return Ok(Value::Bool(sought.field_name().is_some_and(|name| fields.contains_key(&*name))));
            }
            _ => return Err(Failure::NoList),
        };

        let mut has_same_type = elements.is_empty();
        for element in elements {
            match equals(&sought, element, self.context.dialect, &self.context.steps)? {
                Some(true) => return Ok(Value::Bool(true)),
                is_equal => has_same_type |= is_equal.is_some(),
            }
        }

        // A null in the list could be the sought value.
        if self.context.dialect == Dialect::Sql && elements.iter().any(Value::is_null) {
            return Ok(Value::Unknown);
        }
        if has_same_type { Ok(Value::Bool(false)) } else { self.of_other_types().map(Value::Bool) }
    }

    fn matches(&mut self, literal: Option<&Arc<Pattern>>, operands: &'a [Node]) -> Evaluated<'a> {
        let text = self.value(&operands[0]);
        let pattern = match literal {
            Some(pattern) => pattern.clone(),
            None => match self.value(&operands[1]) {
                Value::Text(written) => self.compile_pattern(written)?,
                Value::Unknown | Value::Null => return Ok(Value::Unknown),
                _ => return Err(Failure::InvalidPattern),
            },
        };
        if text.is_null() {
            return Ok(Value::Unknown);
        }

        let text = text.text().ok_or(Failure::Argument("matches"))?;
        self.context.steps.spend(pattern.search_steps(text))?;
        Ok(Value::Bool(pattern.is_match(text)))
    }

    /// Compiles a pattern of the document. An iteration often uses the same one in each round.
    fn compile_pattern(&mut self, written: SharedText<'a>) -> Result<Arc<Pattern>, Failure> {
        self.context.steps.read(written.len())?;
        if self.last_pattern.as_ref().is_none_or(|(known, _)| *known != written) {
            let pattern = Pattern::of_document(&written, |steps| self.context.steps.spend(steps).is_ok());
            self.last_pattern = Some((written, pattern));
        }
        self.last_pattern.as_ref().and_then(|(_, pattern)| pattern.clone()).ok_or(Failure::InvalidPattern)
    }

    fn call(&mut self, function: Function, operands: &'a [Node]) -> Evaluated<'a> {
        let mut arguments: [Value<'a>; 3] = Default::default();
        for (argument, operand) in arguments.iter_mut().zip(operands) {
            *argument = self.value(operand);
        }
        if matches!(function, Function::Reduce(Reduction::Sum | Reduction::Avg | Reduction::Count)) {
            arguments[0] = self.only_numbers(std::mem::take(&mut arguments[0]))?;
        }
        let arguments = &arguments[..operands.len()];

        let mut nulls = arguments.iter().filter(|argument| argument.is_null());
        let null = nulls.clone().find(|null| matches!(null, Value::Unknown)).or(nulls.next());
        match null {
            Some(null) if !matches!(function, Function::Type | Function::Dyn | Function::Reduce(_)) => {
                Ok(self.propagated(null))
            }
            _ => call(function, arguments, &self.context),
        }
    }

    /// Removes the elements that a sum cannot use. Like an aggregate, the sum then adds the others.
    fn only_numbers(&mut self, list: Value<'a>) -> Evaluated<'a> {
        let dialect = self.context.dialect;
        let is_usable = |value: &Value<'a>| value.is_null() || value.numeric(dialect).is_number();
        match &list {
            Value::List(elements) if !elements.iter().all(is_usable) => {
                self.context.steps.copy_values(elements.len())?;
                self.fail(Failure::NoNumber);
                Ok(Value::List(elements.iter().filter(|value| is_usable(value)).cloned().collect()))
            }
            _ => Ok(list),
        }
    }

    /// Reads what a step has added up for the matches of a join. A sample has the list of the matches instead.
    fn total(&mut self, place: usize, operands: &'a [Node]) -> Evaluated<'a> {
        let totals = self.value(&operands[0]);
        let sum_at = |place: usize| match &totals {
            Value::Object(sums) => sums.get(place.to_string().as_str()).cloned().unwrap_or_default(),
            _ => Value::Int(0),
        };

        let sum = sum_at(place);
        match &operands[1].operation {
            _ if matches!(totals, Value::List(_)) => Ok(self.value(&operands[1])),
            Operation::Walk(Walk::Exists) => Ok(Value::Bool(sum.integer() != Some(0))),
            Operation::Walk(Walk::All) => Ok(Value::Bool(sum.integer() == Some(0))),
            Operation::Call(Function::Reduce(_)) if sum_at(place + 1).integer() == Some(0) => Ok(Value::default()),
            Operation::Call(Function::Reduce(Reduction::Avg)) => {
                calculate(Arithmetic::Divide, &sum, &sum_at(place + 1), Dialect::Field, &self.context.steps)
            }
            _ => Ok(sum),
        }
    }
}

/// The value of a literal.
pub fn value_of(constant: &Constant) -> Value<'_> {
    match constant {
        Constant::Null => Value::Null,
        Constant::Bool(value) => Value::Bool(*value),
        Constant::Int(number) => Value::Int(*number),
        Constant::Decimal(number) => Value::Decimal(number.clone()),
        Constant::Text(text) => Value::Text(SharedText::Borrowed(text)),
        Constant::Bytes(bytes) => Value::Bytes(bytes[..].into()),
        Constant::Type(name) => Value::Type(name),
    }
}
