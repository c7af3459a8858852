//! Compiles and evaluates the computed fields of a source in the fifth edition: those in `fields`, and the calculations
//! in aggregates.

use std::sync::Arc;

use trivet_base::types::{self, Edition, Error};

use super::definition::Definition;
use super::elements::{ComputedValues, DocumentFields, Element, path_inside};
use super::excerpt::shortened;
use super::filter::{self, ExpressionPlace, ExpressionUsage, Filter, calculation_in_cel, is_calculation};
use super::source::Source;
use super::time_zone::TimeZones;

/// Longest value of a computed field, in bytes of JSON. Another limit would change the rows of existing views.
const COMPUTED_BYTES_MAX: usize = 16 << 10;

/// The compiled computed fields of a source.
#[derive(Default)]
pub struct ComputedFields(Vec<(String, Filter)>);

impl ComputedFields {
    /// Compiles the computed fields of one of the definition's sources.
    pub fn new(
        definition: &Definition,
        source: &Source,
        edition: Edition,
        zones: &Arc<TimeZones>,
    ) -> types::Result<ComputedFields> {
        let mut compiled = Vec::new();
        for (text, usage) in definition.expressions_of(source, edition) {
            let Some(name) = usage.place.computed_name().map(str::to_owned) else { continue };
            let filter = Filter::compile_for(&text, usage, edition, zones.clone())?;
            if matches!(filter.place(), ExpressionPlace::Aggregate(_)) {
                check_operands(source, &name, &text)?;
            } else if source.distinct && filter.uses_item() {
                check_field_of_elements(source, &name)?;
            }
            compiled.push((name, filter));
        }
        Ok(ComputedFields(compiled))
    }

    /// Computes the fields for these elements of a document. An error says why the document is bad.
    pub fn evaluate<'a>(
        &'a self,
        key: &[u8],
        fields: &DocumentFields<'_>,
        elements: &[Element<'_>],
    ) -> Result<Vec<ComputedValues<'a>>, String> {
        let mut all = Vec::new();
        if elements.is_empty() {
            return Ok(all);
        }

        for (name, filter) in &self.0 {
            // A field of a document can have a name such as `km/h`.
            if matches!(filter.place(), ExpressionPlace::Aggregate(_)) && fields.has(name, elements) {
                continue;
            }

            let mut run = filter.run_exactly_on(key, fields.document())?;
            let mut values = ComputedValues { name, is_per_element: filter.uses_item(), texts: Vec::new() };
            for element in if filter.uses_item() { elements } else { &elements[..1] } {
                let text = run.json(element.raw)?;
                if text.len() > COMPUTED_BYTES_MAX {
                    return Err(format!("{} gives more than {COMPUTED_BYTES_MAX} bytes", filter.place()));
                }
                fields.produce(text.len())?;
                values.texts.resize(element.index, String::new());
                values.texts.push(text);
            }
            all.push(values);
        }
        Ok(all)
    }
}

/// Refuses a calculation that names a computed field, because it would read the document's field of that name.
fn check_operands(source: &Source, calculation: &str, expression: &str) -> types::Result<()> {
    let operands = Filter::fields(expression, None)?;
    let Some(name) = operands.iter().find(|name| source.fields.contains_key(*name)) else { return Ok(()) };
    Err(Error::invalid(format!(
        "the aggregate of '{}' calculates with the computed field {name}, but expressions see only the document: write \
         the whole calculation as another entry of fields",
        shortened(calculation)
    )))
}

/// Checks the uses of a field that differs between the elements which `distinct` puts into one row.
pub fn check_field_of_elements(source: &Source, name: &str) -> types::Result<()> {
    if source.order_by.iter().any(|order| order.path == name) {
        return Err(Error::invalid(format!(
            "with distinct, a row holds several elements, so order_by cannot name {name}: use a field without `item`"
        )));
    }

    let in_list = format!("{}.{name}", source.for_each.as_deref().unwrap_or_default());
    let included = source.include.as_deref().unwrap_or_default();
    let overlaps = |path: &String| path_inside(path, &in_list).or(path_inside(&in_list, path)).is_some();
    if included.iter().any(|path| path == name) && included.iter().any(overlaps) {
        return Err(Error::invalid(format!(
            "with distinct, rows hold {name} as {}, which include covers already: name single fields of the elements",
            shortened(&in_list)
        )));
    }
    Ok(())
}

/// The expression for the calculation in an aggregate. After an error, the aggregate reads only a field of this name.
///
/// So these checks decide the rows of views: within an edition, they must keep accepting the same calculations.
pub fn expression_of_calculation(source: &Source, calculation: &str) -> types::Result<(String, ExpressionUsage)> {
    let text = calculation_in_cel(calculation, source.for_each.as_deref());
    let usage = source.usage(ExpressionPlace::Aggregate(calculation.to_owned()));

    Filter::check_syntax(&text, &usage)?;
    filter::check_functions(&text, &usage, Edition::Fifth).map_err(|error| usage.locate(error))?;
    if !text.contains("doc") && !text.contains("item") {
        return Err(usage.locate(Error::invalid("calculates with no field")));
    }
    Ok((text, usage))
}

impl Definition {
    /// All expressions that a view of one of the first five editions evaluates for a source.
    pub(crate) fn expressions_of(&self, source: &Source, edition: Edition) -> Vec<(String, ExpressionUsage)> {
        let mut all: Vec<_> = source.expressions().map(|(text, usage)| (text.to_owned(), usage)).collect();
        if edition.calculates_in_aggregates() {
            let calculations = self.aggregated_paths().into_iter().filter(|path| is_calculation(path));
            all.extend(calculations.filter_map(|calculation| expression_of_calculation(source, &calculation).ok()));
        }
        all
    }
}
