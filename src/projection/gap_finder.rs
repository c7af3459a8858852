//! Finds the partitions to which a document belongs although the view cannot use it, or one of its values.
//!
//! It reads the document a second time, and evaluates only `partition_by` and those conditions of `where` that are
//! certain. So a doubt about `where` keeps the document. A document or an element without a partition leaves no gap.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use trivet_base::types::Edition;

use super::contribution::{Contribution, Findings};
use super::document::{scalar_of, without_mark, without_piece};
use super::elements::{DocumentFields, Element, Elements, PRODUCED_BYTES_MAX, read_counter};
use super::expression::{Evaluator, Expression};
use super::gaps::GapCause;
use super::key;
use super::source::Source;
use super::source_expressions::{DocumentRun, EvaluatedDocument, SourceExpressions};
use super::time_zone::TimeZones;

/// What one source needs to find the gaps of its documents.
pub(crate) struct GapFinder {
    for_each: Option<String>,
    element_joins: Vec<String>,
    is_joined: bool,
    is_counter: bool,
    /// Whether a join gives the list of `for_each`.
    joins_list: bool,
    /// The paths that read the values of `partition_by`.
    partition: Vec<String>,
    partition_expressions: SourceExpressions,
    conditions: Vec<Condition>,
    zones: Arc<TimeZones>,
    edition: Edition,
}

/// One of the conditions that `&&` joins in `where`. It reads no computed field.
struct Condition {
    test: Expression,
    reads_element: bool,
    reads_match: bool,
}

impl GapFinder {
    /// `partition` has the paths that read the values of `partition_by`.
    pub fn new(
        source: &Source,
        expressions: &SourceExpressions,
        partition: Vec<String>,
        zones: &Arc<TimeZones>,
        edition: Edition,
    ) -> GapFinder {
        let outermost = |path: &str| path.split('.').next().unwrap_or_default().to_owned();
        let joined: Vec<String> = source.joins.iter().map(|(name, _)| outermost(name)).collect();
        let condition = |test: Expression| {
            let is_joined = |field: &str| field.is_empty() || joined.iter().any(|name| name == field);
            let reads_match = test.document_fields().into_iter().any(is_joined);
            Condition { reads_element: test.reads_element(), reads_match, test }
        };
        let conditions = expressions.conditions().into_iter().filter(|test| test.computed_fields().is_empty());

        GapFinder {
            for_each: source.for_each.clone(),
            element_joins: source.joins_beside_elements(),
            is_joined: !joined.is_empty(),
            is_counter: source.counter,
            joins_list: source.for_each.as_deref().is_some_and(|list| joined.contains(&outermost(list))),
            partition_expressions: expressions.only(partition.iter()),
            partition,
            conditions: conditions.map(condition).collect(),
            zones: zones.clone(),
            edition,
        }
    }

    /// The gaps of a document, in the order of their tags. If it is `bad`, all its partitions have one. Otherwise
    /// the `findings` say which of its elements have a flaw.
    pub fn gaps(&self, cause: GapCause<'_>, value: &[u8], bad: Option<&str>, findings: &Findings) -> Vec<Contribution> {
        let (piece, value) = if self.is_joined { without_piece(value) } else { (None, value) };
        let (mark, value) = if self.is_joined { without_mark(value) } else { (None, value) };
        let value = read_counter(value, self.is_counter);
        let Ok(mut fields) = DocumentFields::parse(&value, self.for_each.as_deref()) else { return Vec::new() };
        fields.element_joins = &self.element_joins;

        let why_of = |element: &Element<'_>| {
            let flaw = findings.flaws.get(&Some(element.index)).or(findings.flaws.get(&None));
            bad.or(flaw.map(String::as_str))
        };
        let mut elements = self.possible_elements(cause.key, &fields, mark.is_some());
        elements.retain(|element| why_of(element).is_some());

        let run = DocumentRun { key: cause.key, fields: &fields, zones: &self.zones };
        let EvaluatedDocument { computed, elements } = self.partition_expressions.compute_for(run, elements);
        fields.computed = &computed;

        let mut reasons = BTreeMap::new();
        for element in &elements {
            if let Some((tag, why)) = self.tag_of(&fields, element).zip(why_of(element)) {
                reasons.entry(tag).or_insert(why);
            }
        }

        let cause = GapCause { piece, ..cause };
        let mut bytes = 0;
        let fits = |gap: &Contribution| {
            bytes += gap.tag.len() + gap.rows.iter().map(|(rest, value)| rest.len() + value.len()).sum::<usize>();
            bytes <= PRODUCED_BYTES_MAX
        };
        reasons.into_iter().filter_map(|(tag, why)| cause.row(tag, why)).take_while(fits).collect()
    }

    /// The elements that `where` may keep. A document that a join has marked as bad can lack matches.
    fn possible_elements<'a>(&self, key: &[u8], fields: &DocumentFields<'a>, is_marked: bool) -> Elements<'a> {
        let listed = fields.elements_up_to(usize::MAX).ok();
        let listed = listed.filter(|elements| !(elements.is_empty() && is_marked && self.joins_list));
        let are_elements_certain = listed.is_some() && !is_marked;
        // Without its list, a document still has the partition that its own fields give.
        let mut elements = listed.unwrap_or_else(|| [Element::unknown()].into());

        for Condition { test, reads_element, reads_match } in &self.conditions {
            if (*reads_match && is_marked) || (*reads_element && !are_elements_certain) {
                continue;
            }
            let mut evaluator = Evaluator::new(test, key, fields.document(), &[], &self.zones);
            let mut rejected = Vec::new();
            for element in &elements {
                let outcome = evaluator.test(element);
                rejected.extend((outcome.result != Some(true) && outcome.failure.is_none()).then_some(element.index));
            }
            elements.retain(|element| rejected.binary_search(&element.index).is_err());
        }
        elements
    }

    /// The tag of the visible rows of an element.
    fn tag_of<'a>(&'a self, fields: &DocumentFields<'a>, element: &Element<'a>) -> Option<String> {
        let text = |path: &'a String| key::text_in_tag(scalar_of(fields.raw(path, element)?)?, self.edition);
        let values = self.partition.iter().map(text).collect::<Option<Vec<Cow<'a, str>>>>()?;
        Some(key::tag_of_values(&values.iter().map(|value| &**value).collect::<Vec<&str>>()))
    }
}
