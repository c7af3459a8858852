//! Compiles and evaluates all expressions of one source. Each computed field is evaluated before the expressions that
//! read it.

use std::collections::BTreeSet;

use compact_str::CompactString;
use smallvec::SmallVec;
use trivet_base::types::{self, Edition, Error};

use super::aggregates::Measure;
use super::definition::{AGGREGATES_MAX, Definition, Kind};
use super::document::Document;
use super::elements::{ComputedValues, DocumentFields, Element, Elements, WHOLE_DOCUMENT, path_inside};
use super::expression::{
    Evaluator, Expression, ExpressionNames, ExpressionPlace, ExpressionUsage, Failure, Outcome, calculation_with_names,
    compile, is_calculation, split_arguments,
};
use super::related::our_fields;
use super::source::{PartitionValue, Source};
use super::time_zone::TimeZones;
use super::validation::check_edition;

/// The compiled expressions of a source, or the condition of a join.
#[derive(Clone, Default)]
pub struct SourceExpressions {
    condition: Option<NamedExpression>,
    /// The computed fields, the values of `partition_by`, and the calculations in aggregates.
    computed: Vec<NamedExpression>,
    /// How many of the first of them the condition needs.
    before_condition: usize,
    /// For each join whose matches are only added up: an expression for the share of one match in each sum.
    totals: Vec<(String, Vec<Expression>)>,
}

#[derive(Clone)]
struct NamedExpression {
    /// The path that reads the result.
    name: String,
    expression: Expression,
    is_per_element: bool,
}

/// The elements of a document that pass `where`, and their computed fields.
#[derive(Default)]
pub struct EvaluatedDocument<'a> {
    pub elements: Elements<'a>,
    pub computed: Vec<ComputedValues<'a>>,
}

/// A document whose expressions are being evaluated.
pub struct DocumentRun<'r, 'a> {
    pub key: &'r [u8],
    pub fields: &'r DocumentFields<'a>,
    pub zones: &'r TimeZones,
}

/// The path that reads the expression at this position of `partition_by`. No definition can name it.
pub fn partition_path(place: usize) -> String {
    format!("\0{place}")
}

/// Compiles the calculation in an aggregate. After an error, the aggregate reads only a field of this name.
pub fn compile_calculation(
    source: &Source,
    calculation: &str,
    names: ExpressionNames<'_>,
) -> types::Result<Expression> {
    let translated = |part: &str| calculation_with_names(part, source.for_each.as_deref(), names.computed);
    let text = match &split_arguments(calculation).into_iter().map(translated).collect::<Vec<_>>()[..] {
        [one] => one.clone(),
        // `count_distinct(a, b)` counts the pairs in which neither value is null.
        several => format!("({}) == null ? null : {{'of': [{}]}}", several.join(") == null || ("), several.join(",")),
    };

    let usage = source.usage(ExpressionPlace::Aggregate(calculation.to_owned()));
    let expression = compile(&text, &usage, names)?;
    let reads_field = expression.reads_element() || !expression.document_fields().is_empty();
    match expression.mistake {
        Some(mistake) => Err(mistake),
        None if reads_field || !expression.computed_fields().is_empty() => Ok(expression),
        None => Err(usage.locate(Error::invalid("calculates with no field"))),
    }
}

impl SourceExpressions {
    /// Compiles the `where` of a join.
    pub fn of_condition(written: &str, edition: Edition) -> types::Result<SourceExpressions> {
        check_edition(edition)?;
        let mut expression = compile(written, &ExpressionUsage::default(), ExpressionNames::default())?;
        expression.follow(edition);
        let condition = NamedExpression { name: String::new(), expression, is_per_element: false };
        Ok(SourceExpressions { condition: Some(condition), ..SourceExpressions::default() })
    }

    /// Compiles one of the sources of a definition that has no formulas.
    pub fn compile(definition: &Definition, source: &Source, edition: Edition) -> types::Result<SourceExpressions> {
        check_edition(edition)?;
        let computed: Vec<String> = source.fields.keys().cloned().collect();
        let element_joins = source.joins_beside_elements();
        let names = ExpressionNames { computed: &computed, fallbacks: &computed, element_joins: &element_joins };

        // A field such as `price = "decimal(doc.price)"` replaces a stored one, so `doc.price` never means itself.
        let mut fields = compile_fields(source, names)?;
        let is_circular = |field: &NamedExpression| needed_fields(&field.expression, &fields).contains(&field.name);
        let fallbacks: Vec<String> = fields.iter().filter(|it| !is_circular(it)).map(|it| it.name.clone()).collect();
        let names = ExpressionNames { fallbacks: &fallbacks, ..names };
        if fallbacks.len() < computed.len() {
            fields = compile_fields(source, names)?;
        }

        let compile_at = |text: &str, place| compile(text, &source.usage(place), names);
        let condition = source.filter.as_deref().map(|text| compile_at(text, ExpressionPlace::Where)).transpose()?;
        let needed_first = condition.as_ref().map(|it| needed_fields(it, &fields)).unwrap_or_default();
        let mut all = SourceExpressions { before_condition: needed_first.len(), ..SourceExpressions::default() };
        fields.sort_by_key(|field| !needed_first.contains(&field.name));
        all.add_in_order(fields)?;
        all.condition = condition.map(|expression| all.named(String::new(), expression));

        for (place, value) in source.partition().iter().enumerate() {
            if let PartitionValue::Computed { expression, .. } = value {
                all.add(partition_path(place), compile_at(expression, ExpressionPlace::Partition)?);
            }
        }
        for calculation in definition.calculations().into_iter().filter(|path| !source.fields.contains_key(path)) {
            if let Ok(expression) = compile_calculation(source, &calculation, names) {
                all.add(calculation, expression);
            }
        }

        all.condition.iter_mut().chain(&mut all.computed).for_each(|named| named.expression.follow(edition));
        all.replace_lists_by_totals(definition, source);
        Ok(all)
    }

    fn named(&self, name: String, expression: Expression) -> NamedExpression {
        let read = expression.computed_fields();
        let reads_element_field = self.computed.iter().any(|it| it.is_per_element && read.contains(it.name.as_str()));
        NamedExpression { name, is_per_element: reads_element_field || expression.reads_element(), expression }
    }

    fn add(&mut self, name: String, expression: Expression) {
        self.computed.push(self.named(name, expression));
    }

    /// Adds each field after those that it reads, and otherwise keeps their order.
    fn add_in_order(&mut self, mut waiting: Vec<NamedExpression>) -> types::Result<()> {
        while !waiting.is_empty() {
            let is_waiting = |name: &str| waiting.iter().any(|field| field.name == name);
            let ready =
                waiting.iter().position(|field| !field.expression.computed_fields().into_iter().any(is_waiting));
            let Some(ready) = ready else {
                let names: Vec<&str> = waiting.iter().map(|field| field.name.as_str()).collect();
                let text = format!("{} cannot be computed, because a value needs itself", names.join(", "));
                return Err(Error::invalid(format!("{text}: read a stored field as doc.NAME")));
            };
            let NamedExpression { name, expression, .. } = waiting.remove(ready);
            self.add(name, expression);
        }
        Ok(())
    }

    /// Makes the expressions read sums for each join with `many` whose list nothing else uses.
    fn replace_lists_by_totals(&mut self, definition: &Definition, source: &Source) {
        let beside = source.joins_beside_elements();
        let mut paths = self.stored_paths(definition, source);
        paths.extend(our_fields(&source.joins).cloned().chain(source.for_each.clone()));
        let shows_all = definition.kind != Kind::Aggregate && source.include.is_none();

        for (name, join) in &source.joins {
            let is_named = paths.iter().any(|path| path_inside(name, path).is_some());
            if !join.many || shows_all || is_named || name.contains('.') || beside.contains(name) {
                continue;
            }

            let mut replaced = self.clone();
            let mut summands = Vec::new();
            let mut all = replaced.condition.iter_mut().chain(&mut replaced.computed);
            if all.all(|it| it.expression.replace_by_totals(name, &mut summands)) && summands.len() <= AGGREGATES_MAX {
                *self = replaced;
                self.totals.push((name.clone(), summands));
            }
        }
    }

    /// The paths in the settings of the source and in the aggregates, other than computed ones.
    pub fn stored_paths(&self, definition: &Definition, source: &Source) -> BTreeSet<String> {
        let named = source.paths().into_iter().chain(definition.aggregated_paths());
        named.filter(|path| !self.computes(path)).collect()
    }

    /// Whether this path reads a computed field or a calculation.
    pub fn computes(&self, path: &str) -> bool {
        self.computed.iter().any(|field| field.name == path)
    }

    /// The names of the computed fields that differ between the elements of `for_each`.
    pub fn fields_of_elements(&self) -> impl Iterator<Item = &str> {
        self.computed.iter().filter(|field| field.is_per_element).map(|field| field.name.as_str())
    }

    /// The condition, and all computed values.
    pub fn iter(&self) -> impl Iterator<Item = &Expression> {
        self.condition.iter().chain(&self.computed).map(|named| &named.expression)
    }

    /// If the matches of this join are only added up: the share of one match in each sum.
    pub fn summands_of(&self, join: &str) -> Option<&[Expression]> {
        self.totals.iter().find(|(name, _)| name == join).map(|(_, summands)| &summands[..])
    }

    /// Only the computed fields among these paths, and those that they need.
    pub fn only<'p>(&self, paths: impl Iterator<Item = &'p String>) -> SourceExpressions {
        let mut needed: BTreeSet<String> = paths.cloned().collect();
        for field in self.computed.iter().rev() {
            if needed.contains(&field.name) {
                needed.extend(field.expression.computed_fields().into_iter().map(str::to_owned));
            }
        }
        let computed = self.computed.iter().filter(|field| needed.contains(&field.name)).cloned().collect();
        SourceExpressions { computed, ..SourceExpressions::default() }
    }

    /// Whether `where` excludes each document with this key, so that an unreadable one is not bad.
    pub fn excludes_key(&self, key: &[u8], zones: &TimeZones) -> bool {
        let document = Document::default();
        let mut tests = self.condition.iter().flat_map(|condition| condition.expression.tests_of_key());
        tests.any(|test| Evaluator::new(&test, key, &document, &[], zones).test(&WHOLE_DOCUMENT).result == Some(false))
    }

    /// The conditions that `&&` joins in `where`.
    pub fn conditions(&self) -> Vec<Expression> {
        self.condition.iter().flat_map(|condition| condition.expression.tests()).collect()
    }

    /// Computes the fields of these elements. It keeps no element if that exceeds a limit.
    pub fn compute_for<'a>(&'a self, run: DocumentRun<'_, 'a>, elements: Elements<'a>) -> EvaluatedDocument<'a> {
        let mut document = EvaluatedDocument { elements, computed: Vec::new() };
        run.compute(&self.computed, &mut document).map(|()| document).unwrap_or_default()
    }

    /// Selects the elements of a document, and computes their fields. An error says why the document is bad. A value
    /// that cannot be computed is null, and the fields of the run note why.
    pub fn evaluate<'a>(&'a self, run: DocumentRun<'_, 'a>) -> Result<EvaluatedDocument<'a>, String> {
        let (first, others) = self.computed.split_at(self.before_condition);
        let mut document = EvaluatedDocument::default();

        match &self.condition {
            None => document.elements = run.fields.elements()?,
            Some(condition) => {
                // A document that `where` excludes as a whole needs no valid list.
                let is_whole = !condition.is_per_element && run.fields.has_list();
                document.elements = if is_whole { [Element::default()].into() } else { run.fields.elements()? };
                run.compute(first, &mut document)?;
                run.select(condition, &mut document)?;
                if is_whole && !document.elements.is_empty() {
                    document.elements = run.fields.elements()?;
                }
            }
        }
        run.compute(others, &mut document)?;
        Ok(document)
    }
}

impl<'a> DocumentRun<'_, 'a> {
    fn compute(&self, all: &'a [NamedExpression], document: &mut EvaluatedDocument<'a>) -> Result<(), String> {
        document.computed.reserve(all.len());
        for NamedExpression { name, expression, is_per_element } in all {
            let elements = &document.elements[..];
            // A field of a document can have a name such as `km/h`.
            let is_stored =
                matches!(expression.place, ExpressionPlace::Aggregate(_)) && self.fields.has(name, elements);
            if elements.is_empty() || is_stored {
                continue;
            }

            let mut texts = SmallVec::new();
            let mut evaluator =
                Evaluator::new(expression, self.key, self.fields.document(), &document.computed, self.zones);
            for element in if *is_per_element { elements } else { &elements[..1] } {
                let Outcome { result, failure } = evaluator.json(element);
                self.fields.turn_to(is_per_element.then_some(element));
                self.note(expression, failure)?;
                self.fields.produce(result.len())?;
                texts.resize(element.index, CompactString::default());
                texts.push(result);
            }
            document.computed.push(ComputedValues { name, is_per_element: *is_per_element, texts });
        }
        Ok(())
    }

    /// Keeps the elements that pass the condition. The document is bad if a failure has cost it all its elements.
    fn select(&self, named: &NamedExpression, document: &mut EvaluatedDocument<'a>) -> Result<(), String> {
        let condition = &named.expression;
        let mut evaluator = Evaluator::new(condition, self.key, self.fields.document(), &document.computed, self.zones);
        let mut rejected = SmallVec::<usize, 1>::new();
        let mut is_undecided = false;
        for element in &document.elements {
            let Outcome { result, failure } = evaluator.test(element);
            let passes = result == Some(true);
            self.fields.turn_to(named.is_per_element.then_some(element));
            self.note(condition, failure)?;
            is_undecided |= failure.is_some() || result.is_none();
            rejected.extend((!passes).then_some(element.index));
        }

        document.elements.retain(|element| rejected.binary_search(&element.index).is_err());
        match self.fields.flaw() {
            Some(why) if is_undecided && document.elements.is_empty() => Err(why),
            _ => Ok(()),
        }
    }

    fn note(&self, expression: &Expression, failure: Option<Failure>) -> Result<(), String> {
        let Some(failure) = failure else { return Ok(()) };
        let why = format!("{} {failure}", expression.place);
        if failure == Failure::TooManySteps {
            return Err(why);
        }
        self.fields.note_flaw(why);
        Ok(())
    }
}

fn compile_fields(source: &Source, names: ExpressionNames<'_>) -> types::Result<Vec<NamedExpression>> {
    let compile_field = |(name, text): (&String, &String)| {
        let place = if source.has_formulas { ExpressionPlace::Formula } else { ExpressionPlace::Field };
        let expression = compile(text, &source.usage(place(name.clone())), names)?;
        Ok(NamedExpression { name: name.clone(), expression, is_per_element: false })
    };
    source.fields.iter().map(compile_field).collect()
}

/// The names of the computed fields that an expression reads, directly or through others.
fn needed_fields(expression: &Expression, fields: &[NamedExpression]) -> BTreeSet<String> {
    let mut needed = BTreeSet::new();
    let mut unread = vec![expression];
    while let Some(expression) = unread.pop() {
        for name in expression.computed_fields() {
            if needed.insert(name.to_owned()) {
                unread.extend(fields.iter().find(|field| field.name == name).map(|field| &field.expression));
            }
        }
    }
    needed
}

impl Definition {
    /// The arguments of the aggregates that may be calculations.
    pub(crate) fn calculations(&self) -> BTreeSet<String> {
        let calculation = |(_, measure): (String, Measure)| {
            let argument = measure.path()?;
            let compares = argument.contains(['<', '>']) || argument.contains("==") || argument.contains("!=");
            let is_calculated = match split_arguments(argument).len() {
                1 => {
                    compares
                        || is_calculation(argument)
                        || argument.starts_with("doc.")
                        || argument.starts_with("item.")
                }
                _ => matches!(measure, Measure::CountDistinct(_)),
            };
            is_calculated.then(|| argument.to_owned())
        };
        self.measures().unwrap_or_default().into_iter().filter_map(calculation).collect()
    }
}
