//! Computes what one document contributes to a view: its tags, and its rows and sums under each of them.

mod aggregates;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use smallvec::SmallVec;
use trivet_base::types::{self, Edition, push_percent_encoded};

use super::aggregates::Measure;
use super::decimal::Decimal;
use super::definition::{BadDocuments, Definition, Kind};
use super::document::{Document, Scalar, scalar_of, without_mark, without_piece};
use super::elements::{DocumentFields, Element, Elements, counter_document, counter_of};
use super::gap_finder::GapFinder;
use super::group_keys::visible_rest;
use super::key::{self, VIEW_KEY_BYTES_MAX};
use super::number_texts::unsorted_text;
use super::order::{canonical_json, ordering, push_ordering, sort_value_in};
use super::source::{PartitionValue, Source};
use super::source_expressions::{DocumentRun, EvaluatedDocument, SourceExpressions, partition_path};
use super::spelling::Spelling;
use super::time_zone::TimeZones;
use super::validation::check_field_of_elements;

pub(crate) use aggregates::shared_members;

/// Memory reserved at once for the part of a key after its tag, in bytes.
const REST_BYTES_USUAL: usize = 80;
/// Longest encoded values of a group, in bytes. The key of its visible row contains them three times.
const GROUP_BYTES_MAX: usize = 1_000;
/// Maximum number of operations in all expressions of a source that counts as quick.
const QUICK_OPERATIONS_MAX: usize = 512;

/// An error says why a document is bad. It names fields and contains no values.
type Result<T> = std::result::Result<T, String>;

/// The contribution of one document to the rows with one tag, or to one of the groups under that tag.
#[derive(PartialEq, Eq)]
pub struct Contribution {
    /// The percent-encoded tag, without braces. It determines the shard of the rows.
    pub tag: Bytes,
    /// The encoded values of `group_by`, if the tag has several groups. Otherwise empty.
    pub(crate) group: Bytes,
    /// The rows that depend on this document alone. Each consists of the part of its key after the tag, and its value.
    pub(crate) rows: SmallVec<(Bytes, Bytes), 1>,
    /// How many documents or elements it adds to the count of a group.
    pub(crate) count: i64,
    pub(crate) sums: Vec<Decimal>,
}

/// What the evaluation of a document finds besides its contributions.
#[derive(Default)]
pub(crate) struct Findings {
    /// Its values for `count_distinct`, each as `SUM/TAG/VALUE`. SUM is the position of the count among the sums of the
    /// group.
    pub distinct: BTreeSet<String>,
    /// Why the first of its values that count as null could not be used.
    pub flaw: Option<String>,
    /// The same for each of its elements by index, and under `None` for the fields that all of them share.
    pub flaws: BTreeMap<Option<usize>, String>,
}

impl Findings {
    /// The flaw, as a sentence about the documents of this table.
    pub fn into_remark(self, table: &str) -> Option<String> {
        self.flaw.map(|why| format!("the view uses some documents of {table} only in part: {why}"))
    }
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
    /// Whether a value that cannot be used makes its document bad, because the view must stop at it.
    is_strict: bool,
    element_joins: Vec<String>,
    expressions: SourceExpressions,
    zones: Arc<TimeZones>,
    partition: Vec<TagValue>,
    /// If the groups of `group_by` lie under the tag of their partition: the source that describes their order.
    sorted_groups: Option<Source>,
    /// Present if the view records gaps.
    pub gap_finder: Option<GapFinder>,
}

/// One of the values of a tag.
struct TagValue {
    name: String,
    /// The path that reads it.
    path: String,
}

/// The elements of a document, in the order of their tags and their groups under these.
type ElementsByGroup<'a> = SmallVec<((String, String), Elements<'a>), 1>;

/// The row whose contributions are being computed.
struct SourceRow<'a> {
    key: &'a [u8],
    /// The value that a row of the view has without `include`.
    value: &'a [u8],
    /// If the document has only one of the many matches of a join: the name of that match.
    piece: Option<&'a str>,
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

        let mut partition = Vec::new();
        for (place, value) in declared.partition().iter().enumerate() {
            let path = match value {
                PartitionValue::Field(path) => path.clone(),
                PartitionValue::Computed { .. } => partition_path(place),
            };
            partition.push(TagValue { name: value.name().to_owned(), path });
        }

        let expressions = SourceExpressions::compile(definition, &declared, edition)?;
        for name in expressions.fields_of_elements().filter(|_| declared.distinct) {
            check_field_of_elements(&declared, name)?;
        }

        let gap_finder = definition.records_gaps(edition).then(|| {
            let paths = partition.iter().map(|value| value.path.clone()).collect();
            GapFinder::new(&declared, &expressions, paths, zones, edition)
        });

        let sorted_groups = definition.sorted_groups().filter(|_| tag_prefix.is_empty());
        Ok(Contributor {
            gap_finder,
            sorted_groups: sorted_groups.and_then(|mut sorted| sorted.sources.pop()),
            number,
            number_in_keys: if definition.sources.len() > 1 { format!("/{number}") } else { String::new() },
            kind: definition.kind,
            edition,
            measures: definition.measures()?.into_iter().map(|(_, measure)| measure).collect(),
            counts_distinct: definition.counts_distinct(),
            tag_prefix: tag_prefix.to_owned(),
            shared: shared_members(definition)?,
            is_strict: definition.on_bad_document == BadDocuments::Stop,
            element_joins: declared.joins_beside_elements(),
            expressions,
            zones: zones.clone(),
            partition,
            declared,
        })
    }

    pub fn reads_versions(&self) -> bool {
        self.declared.with_changed_ms
    }

    /// Whether the tag is one field of the whole document, which [`Self::plain_tag`] reads.
    pub fn has_plain_tag(&self) -> bool {
        self.declared.has_plain_tag() && (self.declared.group_by.is_empty() || self.sorted_groups.is_some())
    }

    /// See [`Projector::is_quick`](crate::Projector::is_quick).
    pub fn is_quick(&self) -> bool {
        let operations: Option<usize> = self.expressions.iter().map(|expression| expression.operations_max()).sum();
        self.declared.has_plain_tag()
            && !self.reads_versions()
            && operations.is_some_and(|it| it <= QUICK_OPERATIONS_MAX)
    }

    /// The tag that the field `partition_by` gives, whether or not the document belongs to the view.
    pub fn plain_tag(&self, value: &[u8]) -> Option<String> {
        let scalar = scalar_of(Document::parse(value).ok()?.raw(&self.declared.partition_by)?)?;
        Some(key::tag_of_text(&key::text_in_tag(scalar, self.edition)?))
    }

    /// The contributions of a source row, in the order of their tags and groups. Empty if it does not belong to the
    /// view.
    pub fn contributions(&self, key: &[u8], value: &[u8], findings: &mut Findings) -> Result<Vec<Contribution>> {
        // A join has read a counter as a document already.
        let is_joined = !self.declared.joins.is_empty();
        let (piece, value) = if is_joined { without_piece(value) } else { (None, value) };
        if is_joined && let (Some(why), _) = without_mark(value) {
            return self.of_unreadable(key, why);
        }
        if is_joined || !self.declared.counter {
            return self.of_document(key, value, value, piece, findings);
        }

        let Some(counter) = counter_of(value) else {
            return self.of_unreadable(key, "it is not a counter (a decimal integer of 64 bits)".to_owned());
        };
        self.of_document(key, counter.to_string().as_bytes(), counter_document(counter).as_bytes(), None, findings)
    }

    /// A row that is no document is bad, unless `where` excludes it by its key.
    fn of_unreadable(&self, key: &[u8], why: String) -> Result<Vec<Contribution>> {
        if self.expressions.excludes_key(key, &self.zones) { Ok(Vec::new()) } else { Err(why) }
    }

    fn of_document<'a>(
        &'a self,
        key: &'a [u8],
        value: &'a [u8],
        document: &'a [u8],
        piece: Option<&'a str>,
        findings: &mut Findings,
    ) -> Result<Vec<Contribution>> {
        let mut fields = match DocumentFields::parse(document, self.declared.for_each.as_deref()) {
            Ok(fields) => fields,
            Err(why) => return self.of_unreadable(key, why),
        };
        fields.element_joins = &self.element_joins;

        let mut input = SourceRow { key, value, piece, fields };
        let run = DocumentRun { key, fields: &input.fields, zones: &self.zones };
        let EvaluatedDocument { computed, elements } = self.expressions.evaluate(run)?;
        if elements.is_empty() {
            return Ok(Vec::new());
        }
        input.fields.computed = &computed;

        let by_group = self.elements_by_group(&input, elements)?;
        let mut all = Vec::with_capacity(by_group.len());
        for ((tag, group), elements) in by_group {
            let count = if self.declared.distinct { 1 } else { elements.len() as i64 };
            let mut part =
                Contribution { tag: tag.into(), group: group.into(), rows: SmallVec::new(), count, sums: Vec::new() };
            // The key of a group's hidden row of totals must not be too long either.
            check_key(&part.tag, &key::in_group(&part.group, key::TOTALS))?;
            input.fields.turn_to(elements.first());
            match self.kind {
                Kind::Rekeyed => self.add_visible_rows(&mut part, &input, &elements)?,
                Kind::Aggregate => self.add_aggregates(&mut part, &input, &elements, findings)?,
                Kind::Merged => self.add_part(&mut part, &input, &elements)?,
            }
            all.push(part);
        }

        findings.flaw = input.fields.flaw();
        findings.flaws = input.fields.take_flaws();
        findings.flaw.take_if(|_| self.is_strict).map_or(Ok(all), Err)
    }

    fn elements_by_group<'a>(&'a self, input: &SourceRow<'a>, elements: Elements<'a>) -> Result<ElementsByGroup<'a>> {
        let mut by_group = ElementsByGroup::new();
        for element in elements {
            input.fields.turn_to(Some(&element));
            let values = self.partition.iter().map(|value| value.text(input, &element, self.edition));
            let mut values = match values.collect::<Result<SmallVec<Cow<'a, str>, 2>>>() {
                Ok(values) => values,
                Err(why) => {
                    input.fields.note_flaw(why);
                    continue;
                }
            };
            for (place, path) in self.declared.group_by.iter().enumerate() {
                let value = input.fields.scalar(path, &element)?;
                if let Some(sorted) = self.sorted_groups.as_ref().filter(|_| self.gap_finder.is_some())
                    && let Some(why) = unsorted_text(sorted, &sorted.order_by[place], &value)
                {
                    input.fields.note_flaw(why);
                }
                values.push(canonical_json(value, self.edition));
            }

            let values: SmallVec<&str, 2> = values.iter().map(|value| &**value).collect();
            let mut tag = key::tag_of_values(&values);
            if !self.declared.group_by.is_empty() && tag.len() > GROUP_BYTES_MAX {
                return Err(format!("its values in partition_by and group_by have more than {GROUP_BYTES_MAX} bytes"));
            }
            tag.insert_str(0, &self.tag_prefix);
            input.fields.produce(tag.len())?;

            let place = if self.sorted_groups.is_some() { self.tag_and_group(&values)? } else { (tag, String::new()) };
            by_group.push((place, [element].into()));
        }

        // The sort is stable, so the elements of a group keep their order.
        by_group.sort_by(|(one, _), (other, _)| one.cmp(other));
        by_group.dedup_by(|(place, elements), (first_place, all)| {
            let is_same = place == first_place;
            if is_same {
                all.append(elements);
            }
            is_same
        });

        // An element without a partition is left out. Its document is bad if no other element has one.
        by_group.is_empty().then(|| input.fields.flaw()).flatten().map_or(Ok(by_group), Err)
    }

    /// The tag and the group for the values of `partition_by` and `group_by`. An error if these give the visible row no
    /// key.
    fn tag_and_group(&self, values: &[&str]) -> Result<(String, String)> {
        let (partition, group) = values.split_at(self.partition.len());
        let tag = key::tag_of_values(partition);
        let rest = visible_rest(group).ok_or("a value of group_by has too many digits to order rows by it")?;
        check_key(tag.as_bytes(), &rest)?;
        Ok((tag, key::tag_of_values(group)))
    }

    /// The value of the row for these elements: for all of them with `distinct`, otherwise for the first.
    fn row<'a>(&'a self, input: &SourceRow<'a>, elements: &[Element<'a>]) -> Bytes {
        match &self.declared.include {
            None => Bytes::copy_from_slice(input.value),
            Some(paths) if self.declared.distinct => input.fields.including_all(paths, elements).into(),
            Some(paths) => input.fields.including(paths, &elements[0]).into(),
        }
    }

    /// Adds the member from which a merged document can take its part.
    fn add_part<'a>(&'a self, part: &mut Contribution, input: &SourceRow<'a>, elements: &[Element<'a>]) -> Result<()> {
        let is_sole = self.gap_finder.is_some();
        let row = self.row(input, elements);
        let differs = |other: &[Element<'a>]| self.row(input, other) != row;
        if is_sole && !self.declared.distinct && self.declared.include.is_some() && elements[1..].chunks(1).any(differs)
        {
            input.fields.note_flaw("several of its elements belong to one merged document".to_owned());
        }

        let mut rest = [&key::members_of_part(self.number, is_sole)[..], input.key].concat();
        rest.extend(input.piece.into_iter().flat_map(|piece| [0].into_iter().chain(piece.bytes())));
        part.add_row(input, rest, row)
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
                if self.gap_finder.is_some()
                    && let Some(why) = unsorted_text(&self.declared, order, &written)
                {
                    input.fields.note_flaw(why);
                }

                let sorted = sort_value_in(order, &written, self.edition);
                rest.push(':');
                push_ordering(&mut rest, &sorted, order.descending).ok_or_else(|| too_many_digits(&order.path))?;
                spellings.extend(Spelling::between(place, &written, &sorted).map(|spelling| spelling.encode()));
            }

            rest.extend([spellings.as_str(), self.number_in_keys.as_str(), "/"]);
            push_percent_encoded(&mut rest, input.key);
            if self.declared.has_row_per_element() {
                rest.push_str(&format!("/{:03}", together[0].index));
                rest.extend(input.piece.into_iter().flat_map(|piece| ["/", piece]));
            }
            part.add_row(input, rest.into_bytes(), self.row(input, together))?;
        }
        Ok(())
    }
}

impl TagValue {
    /// The text of this value in the tag of an element. A row cannot do without it.
    fn text<'a>(&'a self, input: &SourceRow<'a>, element: &Element<'a>, edition: Edition) -> Result<Cow<'a, str>> {
        let TagValue { name, path } = self;
        let scalar = input.fields.raw(path, element).map(|raw| input.fields.scalar_in(raw, name)).transpose()?;
        let text = scalar.and_then(|scalar| key::text_in_tag(scalar, edition));
        text.ok_or_else(|| format!("the field {name} is missing or empty"))
    }
}

impl Contribution {
    /// A contribution to a tag that has at most one group.
    pub(crate) fn new(tag: Bytes, rows: Vec<(Bytes, Bytes)>, count: i64, sums: Vec<Decimal>) -> Contribution {
        Contribution { tag, group: Bytes::new(), rows: rows.into(), count, sums }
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

pub(crate) fn order_of(scalar: &Scalar<'_>, descending: bool, path: &str) -> Result<String> {
    ordering(scalar, descending).ok_or_else(|| too_many_digits(path))
}

fn too_many_digits(path: &str) -> String {
    format!("the field {path} has too many digits to order rows by it")
}
