//! Computes what the elements of one document add to the aggregates of a group.

use std::collections::BTreeSet;

use bytes::Bytes;
use trivet_base::types::{self, Edition};

use super::{Contribution, Contributor, Findings, Result, SourceRow, order_of};
use crate::aggregates::Measure;
use crate::average::counted;
use crate::decimal::Decimal;
use crate::definition::{Definition, Function};
use crate::document::{Scalar, scalar_of};
use crate::elements::Element;
use crate::key;
use crate::number_texts::unordered_text;
use crate::order::{canonical_json, canonical_value, numeric, sort_value};

/// Longest encoded value of `count_distinct` together with its group, in bytes.
const DISTINCT_BYTES_MAX: usize = 4_000;

impl Contributor {
    pub(super) fn add_aggregates<'a>(
        &'a self,
        part: &mut Contribution,
        input: &SourceRow<'a>,
        elements: &[Element<'a>],
        findings: &mut Findings,
    ) -> Result<()> {
        part.sums.reserve(2 * self.measures.len() + self.declared.group_by.len());
        for (place, measure) in self.measures.iter().enumerate() {
            let function = match measure {
                Measure::CountDistinct(path) => {
                    part.add_distinct_values(input, path, elements, self.edition, &mut findings.distinct)?;
                    continue;
                }
                Measure::CountValues(path) => {
                    let values = self.values(input, path, elements).filter(|raw| *raw != "null");
                    part.sums.push(counted(values.count()));
                    continue;
                }
                Measure::Formula => unreachable!("the plan has replaced each formula by its functions"),
                // Distinct values add to the count of their group too, so the documents need a sum of their own.
                Measure::Function(Function::Count) if self.counts_distinct => {
                    part.sums.push(counted(part.count as usize));
                    continue;
                }
                Measure::Function(function) => function,
            };

            let Some(path) = function.path() else { continue };
            let values = self.values(input, path, elements);
            if matches!(function, Function::Sum(_) | Function::Avg(_)) {
                let (sum, count) = self.sum(input, path, values)?;
                part.sums.push(sum);
                part.sums.extend(function.counts_values(self.edition).then(|| counted(count)));
                continue;
            }

            // A minimum and a maximum that share their members need two only for a document with several values.
            let shared = self.shared[place].map(usize::from);
            if shared.is_some() && self.values(input, path, elements).nth(1).is_none() {
                continue;
            }
            // The elements of a document come and go together, so only its own extreme can become the group's.
            if let Some((order, raw)) =
                extreme(input, path, values, matches!(function, Function::Max(_)), self.edition)?
            {
                let members = key::in_group(&part.group, &key::members_of(shared.unwrap_or(place)));
                let number = self.number_in_keys.as_bytes();
                let piece = input.piece.map(|piece| format!("#{piece}")).unwrap_or_default();
                let rest = [&members[..], order.as_bytes(), piece.as_bytes(), number, b"/", input.key].concat();
                if shared.is_none() || part.rows.iter().all(|(known, _)| *known != rest) {
                    part.add_row(input, rest, Bytes::copy_from_slice(raw.as_bytes()))?;
                }
            }
        }

        // These counts decide the types of the values in the row of the group (`group_keys`).
        for path in self.declared.group_by.iter().filter(|_| self.edition.gives_sql_results()) {
            let values = elements.iter().filter_map(|element| scalar_of(input.fields.raw(path, element)?));
            part.sums.push(counted(values.filter(|value| matches!(value, Scalar::Number(_))).count()));
        }
        Ok(())
    }

    /// The texts of the values that an aggregate reads. With `distinct`, a field of the document counts once.
    fn values<'a>(
        &self,
        input: &SourceRow<'a>,
        path: &'a str,
        elements: &[Element<'a>],
    ) -> impl Iterator<Item = &'a str> {
        let counts_once = self.declared.distinct && input.fields.in_element(path).is_none();
        let elements = if counts_once { &elements[..1] } else { elements };
        elements.iter().flat_map(move |element| input.fields.values(path, element))
    }

    /// The sum of the values of a field, and their number.
    fn sum<'a>(
        &self,
        input: &SourceRow<'a>,
        path: &str,
        values: impl Iterator<Item = &'a str>,
    ) -> Result<(Decimal, usize)> {
        let mut sum = Decimal::default();
        let mut count = 0;
        for raw in values {
            input.fields.produce(if raw.starts_with(['[', '{']) { 0 } else { raw.len() })?;
            match self.addend(raw, path) {
                Ok(None) => {}
                Ok(Some(addend)) => {
                    sum = sum.plus(addend);
                    count += 1;
                }
                Err(why) => input.fields.note_flaw(why),
            }
        }
        Ok((sum, count))
    }

    /// The number in the text of a field. `None` for null.
    fn addend(&self, raw: &str, path: &str) -> Result<Option<Decimal>> {
        match scalar_of(raw).as_ref().map(|scalar| numeric(scalar, self.edition)) {
            Some(Scalar::Nothing) => Ok(None),
            Some(Scalar::Number(text)) => {
                Decimal::nearest(text).map(Some).ok_or_else(|| format!("the field {path} is too large to be added up"))
            }
            other => {
                let unordered = other.and_then(|value| unordered_text(path, &value));
                Err(unordered.unwrap_or_else(|| format!("the field {path} is not a number")))
            }
        }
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
        edition: Edition,
        distinct: &mut BTreeSet<String>,
    ) -> Result<()> {
        for raw in elements.iter().flat_map(|element| input.fields.values(path, element)) {
            // A computed object holds the values of `count_distinct(a, b)`.
            let is_object = raw.starts_with('{') && input.fields.is_computed(path);
            let json = if is_object {
                canonical_value(raw, edition)
            } else {
                canonical_json(input.fields.scalar_in(raw, path)?, edition)
            };
            if json == "null" {
                continue;
            }

            let value = key::tag_of_text(&json);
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
        Some(Contribution::new(tag.to_owned().into(), Vec::new(), 1, sums))
    }
}

/// The least or the greatest value of a field: its encoding for keys, and its text. The first of equal values counts.
fn extreme<'a>(
    input: &SourceRow<'a>,
    path: &str,
    values: impl Iterator<Item = &'a str>,
    greatest: bool,
    edition: Edition,
) -> Result<Option<(String, &'a str)>> {
    let mut found: Option<(String, &'a str)> = None;
    for raw in values {
        let scalar = input.fields.scalar_in(raw, path)?;
        if scalar == Scalar::Nothing {
            continue;
        }
        if let Some(why) = unordered_text(path, &scalar).filter(|_| edition.gives_sql_results()) {
            input.fields.note_flaw(why);
            continue;
        }

        let order = order_of(&sort_value(&numeric(&scalar, edition), edition), false, path)?;
        if found.as_ref().is_none_or(|(known, _)| if greatest { order > *known } else { order < *known }) {
            found = Some((order, raw));
        }
    }
    Ok(found)
}

/// For each aggregate: if it is a minimum or maximum, the position of an earlier one that has the same members.
pub(crate) fn shared_members(definition: &Definition) -> types::Result<Vec<Option<u8>>> {
    // A document with a list offers another element for the minimum than for the maximum.
    let may_share = definition.sources.iter().all(|source| source.for_each.is_none());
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
