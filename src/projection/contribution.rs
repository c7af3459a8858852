//! Computes what one document contributes to a view: its tags, and its rows and sums under each of them.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use trivet_base::types::{self, Edition, percent_encoded};

use super::aggregates::Measure;
use super::average::counted;
use super::computed::ComputedFields;
use super::decimal::Decimal;
use super::definition::{Definition, Function, Kind};
use super::document::{Document, Scalar, scalar_of, without_mark};
use super::elements::{DocumentFields, Element, counter_document, counter_of};
use super::filter::{ExpressionPlace, Filter, FilterRun};
use super::key::{self, VIEW_KEY_BYTES_MAX};
use super::order::{canonical_json, ordering, sort_value};
use super::source::{PartitionValue, Source};
use super::spelling::Spelling;
use super::time_zone::TimeZones;

/// Memory reserved at once for the part of a key after its tag, in bytes.
const REST_BYTES_USUAL: usize = 80;
/// Longest encoded values of a group, in bytes. The key of its visible row contains them three times.
const GROUP_BYTES_MAX: usize = 1_000;
/// Longest encoded value of `count_distinct` together with its group, in bytes.
const DISTINCT_BYTES_MAX: usize = 4_000;

/// An error says why a document is bad. It names fields and contains no values.
type Result<T> = std::result::Result<T, String>;

/// The contribution of one document to the rows with one tag.
#[derive(PartialEq, Eq)]
pub struct Contribution {
    /// The percent-encoded tag, without braces. It determines the shard of the rows.
    pub tag: Bytes,
    /// The rows that depend on this document alone. Each consists of the part of its key after the tag, and its value.
    pub(crate) rows: Vec<(Bytes, Bytes)>,
    /// How many documents or elements it adds to the count of a group.
    pub(crate) count: i64,
    pub(crate) sums: Vec<Decimal>,
}

/// A compiled source, which turns each of its rows into contributions.
pub(crate) struct Contributor {
    declared: Source,
    /// The position of the source in the definition.
    number: usize,
    /// `/NUMBER` if the view has several sources, otherwise empty.
    number_in_keys: String,
    kind: Kind,
    edition: Edition,
    measures: Vec<Measure>,
    counts_distinct: bool,
    /// The beginning of all tags, if the rows belong to a hidden step.
    tag_prefix: String,
    /// See [`shared_members`].
    shared: Vec<Option<u8>>,
    filter: Option<Filter>,
    computed: ComputedFields,
    /// The name of each value of the tag, and its expression unless it is a field.
    partition: Vec<(String, Option<Filter>)>,
}

/// The row whose contributions are being computed. `value` and `document` differ only for a counter.
struct SourceRow<'a> {
    key: &'a [u8],
    /// The value that a row of the view has without `include`.
    value: &'a [u8],
    /// The document that paths and expressions read.
    document: &'a [u8],
    fields: DocumentFields<'a>,
}

impl Contributor {
    /// Compiles source number `number` of a definition.
    pub fn new(
        definition: &Definition,
        number: usize,
        edition: Edition,
        zones: &Arc<TimeZones>,
        tag_prefix: &str,
    ) -> types::Result<Contributor> {
        let declared = definition.sources[number].clone();
        let compile = |text: &str, place| Filter::compile_for(text, declared.usage(place), edition, zones.clone());

        let mut partition = Vec::new();
        for value in declared.partition().iter() {
            partition.push(match value {
                PartitionValue::Field(path) => (path.clone(), None),
                PartitionValue::Computed { name, expression } => {
                    (name.clone(), Some(compile(expression, ExpressionPlace::Partition)?))
                }
            });
        }
        let filter = declared.filter.as_deref().map(|text| compile(text, ExpressionPlace::Where)).transpose()?;

        Ok(Contributor {
            number,
            number_in_keys: if definition.sources.len() > 1 { format!("/{number}") } else { String::new() },
            kind: definition.kind,
            edition,
            measures: definition.measures()?.into_iter().map(|(_, measure)| measure).collect(),
            counts_distinct: definition.counts_distinct(),
            tag_prefix: tag_prefix.to_owned(),
            shared: shared_members(definition, edition)?,
            filter,
            computed: ComputedFields::new(definition, &declared, edition, zones)?,
            partition,
            declared,
        })
    }

    /// Whether the tag is one field of the whole document, which [`Self::plain_tag`] reads.
    pub fn has_plain_tag(&self) -> bool {
        self.declared.has_plain_tag()
    }

    /// The tag that the field `partition_by` gives, whether or not the document belongs to the view.
    pub fn plain_tag(&self, value: &[u8]) -> Option<String> {
        let text = key::text_of(scalar_of(Document::parse(value).ok()?.raw(&self.declared.partition_by)?)?)?;
        Some(key::tag_of_text(&text))
    }

    /// The contributions of a source row, in the order of their tags. Empty if it does not belong to the view.
    ///
    /// Adds the row's values for `count_distinct` to `distinct`, each as `SUM/TAG/VALUE`. SUM is the position of the count
    /// among the sums of the group.
    pub fn contributions(
        &self,
        key: &[u8],
        value: &[u8],
        distinct: &mut BTreeSet<String>,
    ) -> Result<Vec<Contribution>> {
        if !self.declared.joins.is_empty()
            && let (Some(why), _) = without_mark(value)
        {
            return Err(why);
        }
        if !self.declared.counter {
            return self.of_document(key, value, value, distinct);
        }

        match counter_of(value) {
            Some(counter) => {
                self.of_document(key, counter.to_string().as_bytes(), counter_document(counter).as_bytes(), distinct)
            }
            // `where` can exclude the other rows of a table by their keys.
            None if self.filter.as_ref().is_some_and(|filter| filter.passes(key, b"{}") == Ok(false)) => Ok(Vec::new()),
            None => Err("it is not a counter (a decimal integer of 64 bits)".to_owned()),
        }
    }

    fn of_document<'a>(
        &'a self,
        key: &'a [u8],
        value: &'a [u8],
        document: &'a [u8],
        distinct: &mut BTreeSet<String>,
    ) -> Result<Vec<Contribution>> {
        let fields = DocumentFields::parse(document, self.declared.for_each.as_deref())?;
        let mut input = SourceRow { key, value, document, fields };
        let Some(elements) = self.passing_elements(&input)? else { return Ok(Vec::new()) };
        let computed = self.computed.evaluate(key, &input.fields, &elements)?;
        input.fields.computed = &computed;

        let by_tag = self.elements_by_tag(&input, elements)?;
        let mut all = Vec::with_capacity(by_tag.len());
        for (tag, elements) in by_tag {
            let count = if self.declared.distinct { 1 } else { elements.len() as i64 };
            let mut part = Contribution { tag: tag.into(), rows: Vec::new(), count, sums: Vec::new() };
            // The key of a group's hidden row of totals must not be too long either.
            check_key(&part.tag, &key::totals())?;
            match self.kind {
                Kind::Rekeyed => self.add_visible_rows(&mut part, &input, &elements)?,
                Kind::Aggregate => self.add_aggregates(&mut part, &input, &elements, distinct)?,
                Kind::Merged => {
                    let rest = [&key::members_of_part(self.number)[..], key].concat();
                    part.add_row(&input, rest, self.row(&input, &elements))?;
                }
            }
            all.push(part);
        }
        Ok(all)
    }

    /// The elements that pass `where`. `None` if it excludes the whole document.
    fn passing_elements<'a>(&self, input: &SourceRow<'a>) -> Result<Option<Vec<Element<'a>>>> {
        let mut condition = match &self.filter {
            Some(filter) if filter.uses_item() => filter.run_on(input.key, input.document)?,
            Some(filter) if !filter.passes_parsed(input.key, input.document, input.fields.document())? => {
                return Ok(None);
            }
            _ => return input.fields.elements().map(Some),
        };

        let mut passing = Vec::new();
        for element in input.fields.elements()? {
            if condition.passes(element.raw)? {
                passing.push(element);
            }
        }
        Ok(Some(passing))
    }

    /// Groups elements by their tags.
    fn elements_by_tag<'a>(
        &'a self,
        input: &SourceRow<'a>,
        elements: Vec<Element<'a>>,
    ) -> Result<BTreeMap<String, Vec<Element<'a>>>> {
        let mut by_tag: BTreeMap<String, Vec<Element<'a>>> = BTreeMap::new();
        let run = |filter: &'a Filter| filter.run_on(input.key, input.document);
        let runs = self.partition.iter().map(|(_, expression)| expression.as_ref().map(run).transpose());
        let mut runs: Vec<Option<FilterRun<'a>>> = runs.collect::<Result<_>>()?;

        for element in elements {
            let mut values: Vec<Cow<'a, str>> = Vec::with_capacity(runs.len());
            for ((name, _), run) in self.partition.iter().zip(&mut runs) {
                values.push(match run {
                    Some(run) => Cow::Owned(run.text(name, element.raw)?),
                    None => key::text_of(input.fields.scalar(name, &element)?)
                        .ok_or_else(|| format!("the field {name} is missing or empty"))?,
                });
            }
            for path in &self.declared.group_by {
                values.push(canonical_json(input.fields.scalar(path, &element)?));
            }

            let mut tag = key::tag_of_values(&values.iter().map(|value| &**value).collect::<Vec<&str>>());
            if !self.declared.group_by.is_empty() && tag.len() > GROUP_BYTES_MAX {
                return Err(format!("its values in partition_by and group_by have more than {GROUP_BYTES_MAX} bytes"));
            }
            tag.insert_str(0, &self.tag_prefix);
            input.fields.produce(tag.len())?;
            by_tag.entry(tag).or_default().push(element);
        }
        Ok(by_tag)
    }

    /// The value of the row for these elements: for all of them with `distinct`, otherwise for the first.
    fn row<'a>(&'a self, input: &SourceRow<'a>, elements: &[Element<'a>]) -> Bytes {
        match &self.declared.include {
            None => Bytes::copy_from_slice(input.value),
            Some(paths) if self.declared.distinct => input.fields.including_all(paths, elements).into(),
            Some(paths) => input.fields.including(paths, &elements[0]).into(),
        }
    }

    fn add_visible_rows<'a>(
        &'a self,
        part: &mut Contribution,
        input: &SourceRow<'a>,
        elements: &[Element<'a>],
    ) -> Result<()> {
        for together in elements.chunks(if self.declared.distinct { elements.len() } else { 1 }) {
            let mut rest = String::with_capacity(REST_BYTES_USUAL);
            let mut spellings = String::new();
            for (place, order) in self.declared.order_by.iter().enumerate() {
                let written = input.fields.scalar(&order.path, &together[0])?;
                let sorted = sort_value(&written, self.edition);
                rest.push(':');
                rest.push_str(&order_of(&sorted, order.descending, &order.path)?);
                spellings.extend(Spelling::between(place, &written, &sorted).map(|spelling| spelling.encode()));
            }

            rest.extend([spellings.as_str(), self.number_in_keys.as_str(), "/", &percent_encoded(input.key)]);
            if self.declared.has_row_per_element() {
                rest.push_str(&format!("/{:03}", together[0].index));
            }
            part.add_row(input, rest.into_bytes(), self.row(input, together))?;
        }
        Ok(())
    }

    fn add_aggregates<'a>(
        &'a self,
        part: &mut Contribution,
        input: &SourceRow<'a>,
        elements: &[Element<'a>],
        distinct: &mut BTreeSet<String>,
    ) -> Result<()> {
        for (place, measure) in self.measures.iter().enumerate() {
            let function = match measure {
                Measure::CountDistinct(path) => {
                    part.add_distinct_values(input, path, elements, distinct)?;
                    continue;
                }
                // Distinct values add to the count of their group too, so the documents need a sum of their own.
                Measure::Function(Function::Count) if self.counts_distinct => {
                    part.sums.push(counted(part.count as usize));
                    continue;
                }
                Measure::Function(function) => function,
            };

            let Some(path) = function.path().filter(|_| self.shared[place].is_none()) else { continue };
            let counts_once = self.declared.distinct && input.fields.in_element(path).is_none();
            let elements = if counts_once { &elements[..1] } else { elements };
            if matches!(function, Function::Sum(_) | Function::Avg(_)) {
                let (sum, values) = self.sum(input, path, elements)?;
                part.sums.push(sum);
                if matches!(function, Function::Avg(_)) {
                    part.sums.push(counted(values));
                }
            } else if let Some((order, raw)) =
                extreme(input, path, elements, matches!(function, Function::Max(_)), self.edition)?
            {
                // The elements of a document come and go together, so only its own extreme can become the group's.
                let members = key::members_of(place);
                let number = self.number_in_keys.as_bytes();
                let rest = [&members[..], order.as_bytes(), number, b"/", input.key].concat();
                part.add_row(input, rest, Bytes::copy_from_slice(raw.as_bytes()))?;
            }
        }
        Ok(())
    }

    /// The sum of a field, and the number of elements that have it.
    fn sum<'a>(&self, input: &SourceRow<'a>, path: &'a str, elements: &[Element<'a>]) -> Result<(Decimal, usize)> {
        let not_a_number = || format!("the field {path} is not a number");
        let mut sum = Decimal::default();
        let mut values = 0;
        for element in elements {
            let scalar = input.fields.scalar(path, element).map_err(|why| match input.fields.raw(path, element) {
                Some(raw) if raw.starts_with(['[', '{']) => not_a_number(),
                _ => why,
            })?;

            // The first edition refuses a number that later editions round. Its views must keep their rows.
            let addend = match scalar {
                Scalar::Nothing => continue,
                Scalar::Number(text) if self.edition.is_first() => Decimal::parse(text)
                    .ok_or_else(|| format!("the field {path} is too large to be added up, or has too many decimals"))?,
                Scalar::Number(text) => {
                    Decimal::nearest(text).ok_or_else(|| format!("the field {path} is too large to be added up"))?
                }
                Scalar::Text(text) if Decimal::nearest(&text).is_some() => {
                    return Err(format!("{}; convert its text with decimal(…)", not_a_number()));
                }
                _ => return Err(not_a_number()),
            };

            sum = sum.plus(addend);
            values += 1;
        }
        Ok((sum, values))
    }
}

impl Contribution {
    /// Collects the values of a field, and adds a sum of zero for their count. The step of the distinct values adds to
    /// that sum.
    fn add_distinct_values<'a>(
        &mut self,
        input: &SourceRow<'a>,
        path: &'a str,
        elements: &[Element<'a>],
        distinct: &mut BTreeSet<String>,
    ) -> Result<()> {
        for element in elements {
            let scalar = input.fields.scalar(path, element)?;
            if scalar == Scalar::Nothing {
                continue;
            }

            let value = key::tag_of_text(&canonical_json(scalar));
            let named = format!("{}/{}/{value}", self.sums.len(), String::from_utf8_lossy(&self.tag));
            if named.len() > DISTINCT_BYTES_MAX {
                return Err(format!("the field {path} is too long for count_distinct"));
            }
            input.fields.produce(named.len())?;
            distinct.insert(named);
        }
        self.sums.push(Decimal::default());
        Ok(())
    }

    /// What one distinct value adds to its group, which has this number of sums. It also counts as a document, so the
    /// totals stay until the value has left.
    pub(crate) fn of_distinct_value(named: &[u8], sum_count: usize) -> Option<Contribution> {
        let mut parts = std::str::from_utf8(named).ok()?.split('/');
        let mut sums = vec![Decimal::default(); sum_count];
        *sums.get_mut(parts.next()?.parse::<usize>().ok()?)? = counted(1);
        let tag = parts.next().filter(|tag| !tag.is_empty() && !tag.contains('{'))?;
        Some(Contribution { tag: tag.to_owned().into(), rows: Vec::new(), count: 1, sums })
    }

    fn add_row(&mut self, input: &SourceRow<'_>, rest: Vec<u8>, value: Bytes) -> Result<()> {
        check_key(&self.tag, &rest)?;
        input.fields.produce(self.tag.len() + rest.len() + value.len())?;
        self.rows.push((rest.into(), value));
        Ok(())
    }
}

fn check_key(tag: &[u8], rest: &[u8]) -> Result<()> {
    if tag.len() + 2 + rest.len() > VIEW_KEY_BYTES_MAX {
        return Err(format!("the key of its row in the view would be longer than {VIEW_KEY_BYTES_MAX} bytes"));
    }
    Ok(())
}

/// The least or the greatest value of a field: its encoding for keys, and its text. The first of equal values counts.
fn extreme<'a>(
    input: &SourceRow<'a>,
    path: &'a str,
    elements: &[Element<'a>],
    greatest: bool,
    edition: Edition,
) -> Result<Option<(String, &'a str)>> {
    let mut found: Option<(String, &'a str)> = None;
    for element in elements {
        let scalar = input.fields.scalar(path, element)?;
        if scalar == Scalar::Nothing {
            continue;
        }

        let order = order_of(&sort_value(&scalar, edition), false, path)?;
        if found.as_ref().is_none_or(|(known, _)| if greatest { order > *known } else { order < *known }) {
            found = Some((order, input.fields.raw(path, element).unwrap_or("null")));
        }
    }
    Ok(found)
}

/// For each aggregate: if it is a minimum or maximum, the position of an earlier one that has the same members.
pub(crate) fn shared_members(definition: &Definition, edition: Edition) -> types::Result<Vec<Option<u8>>> {
    // A document with a list offers another element for the minimum than for the maximum.
    let may_share = edition.shares_members() && definition.sources.iter().all(|source| source.for_each.is_none());
    let aggregates = definition.measures()?;
    let field_at = |place: usize| match &aggregates[place].1 {
        Measure::Function(Function::Min(path) | Function::Max(path)) if may_share => Some(path),
        _ => None,
    };

    let first_with_field = |place| {
        let field = field_at(place)?;
        let first = (0..place).find(|earlier| field_at(*earlier) == Some(field))?;
        u8::try_from(first).ok()
    };
    Ok((0..aggregates.len()).map(first_with_field).collect())
}

pub(crate) fn order_of(scalar: &Scalar<'_>, descending: bool, path: &str) -> Result<String> {
    ordering(scalar, descending).ok_or_else(|| format!("the field {path} has too many digits to order rows by it"))
}
