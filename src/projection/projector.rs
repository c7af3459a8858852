//! Compiled definitions, which turn a change of one source row into effects on rows of the view.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Edition, Result};

use super::aggregates::Measure;
use super::contribution::{Contribution, Contributor, shared_members};
use super::decimal::Decimal;
use super::definition::{Definition, Function, Kind};
use super::effect::{Effect, FunctionKind, GroupValue, RowChange};
use super::join_side::JoinSide;
use super::key;

/// A compiled definition. Clones share the compiled expressions.
#[derive(Clone)]
pub struct Projector {
    kind: Kind,
    sources: ProjectorSources,
    /// The beginning of all tags, if the rows belong to a hidden step.
    tag_prefix: String,
    values: Vec<GroupValue>,
    parts: Vec<String>,
    /// The name of the field that holds the tag, or its first value, in the rows of groups.
    label: String,
}

/// What a projector makes of its sources.
#[derive(Clone)]
enum ProjectorSources {
    /// The rows that the definition declares. If it has `count_distinct`, one more source has the distinct values.
    Declared { sources: Arc<[Contributor]>, counts_distinct: bool },
    /// A group for each value that these sources count.
    DistinctValues(Arc<[Contributor]>),
    /// The rows of both sides of a join.
    Join(Arc<[JoinSide; 2]>),
}

/// The result of projecting a change of a source row.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Projected {
    /// Effects on rows of the view.
    pub effects: Vec<Effect>,
    /// If the new document is bad: the reason, which names fields but contains no values.
    pub bad: Option<String>,
}

impl Projector {
    /// Compiles the declared sources of a definition.
    pub(crate) fn of_sources(definition: &Definition, edition: Edition, tag_prefix: String) -> Result<Projector> {
        let zones = Arc::new(definition.zone_offsets(edition)?);
        let sources = (0..definition.sources.len())
            .map(|number| Contributor::new(definition, number, edition, &zones, &tag_prefix));
        let sources = sources.collect::<Result<Vec<_>>>()?;

        let counts_distinct = definition.counts_distinct();
        let measures = definition.measures()?.into_iter().zip(shared_members(definition, edition)?);
        let values = measures.map(|((name, measure), shares_with)| {
            let what = match measure {
                Measure::Function(Function::Count) if !counts_distinct => FunctionKind::Count,
                Measure::Function(Function::Count | Function::Sum(_)) | Measure::CountDistinct(_) => FunctionKind::Sum,
                Measure::Function(Function::Min(_)) => FunctionKind::Min,
                Measure::Function(Function::Max(_)) => FunctionKind::Max,
                Measure::Function(Function::Avg(_)) => FunctionKind::Avg,
            };
            GroupValue { name, what, shares_with }
        });

        // The rows of hidden groups have no labels. Their reader takes these from the tag.
        let mut labels = definition.labels().into_iter().filter(|_| tag_prefix.is_empty());
        let label = labels.next().unwrap_or_default().to_owned();
        // The labels come last, because the keys of members contain the position of their aggregate.
        let labels =
            labels.map(|label| GroupValue { name: label.to_owned(), what: FunctionKind::Label, shares_with: None });
        Ok(Projector {
            label,
            kind: definition.kind,
            values: values.chain(labels).collect(),
            parts: definition.sources.iter().filter_map(|source| source.part.clone()).collect(),
            sources: ProjectorSources::Declared { sources: sources.into(), counts_distinct },
            tag_prefix,
        })
    }

    /// The step that collects the values of this projector's distinct counts.
    pub(crate) fn of_distinct_values(&self, tag_prefix: String) -> Projector {
        let ProjectorSources::Declared { sources, .. } = &self.sources else {
            unreachable!("only declared sources count values")
        };
        Projector::of_hidden_step(Kind::Aggregate, ProjectorSources::DistinctValues(sources.clone()), tag_prefix)
    }

    /// The step that stores both sides of a join.
    pub(crate) fn of_join(sides: [JoinSide; 2]) -> Projector {
        let tag_prefix = sides[0].tag_prefix.clone();
        Projector::of_hidden_step(Kind::Rekeyed, ProjectorSources::Join(Arc::new(sides)), tag_prefix)
    }

    fn of_hidden_step(kind: Kind, sources: ProjectorSources, tag_prefix: String) -> Projector {
        Projector { kind, sources, tag_prefix, values: Vec::new(), parts: Vec::new(), label: String::new() }
    }

    /// Whether a key of the view belongs to the step of this projector.
    #[doc(hidden)]
    pub fn derives(&self, key: &[u8]) -> bool {
        if self.tag_prefix.is_empty() {
            return !key::has_hidden_tag(key);
        }
        key.get(1..).is_some_and(|tag| tag.starts_with(self.tag_prefix.as_bytes()))
    }

    /// A source whose tag is one field of the whole document.
    fn plain_source(&self, source: usize) -> Option<&Contributor> {
        let ProjectorSources::Declared { sources, .. } = &self.sources else { return None };
        sources.get(source).filter(|source| source.has_plain_tag())
    }

    /// Projects a change of one row of source number `source`. `before` and `after` are the row's values, `None` if
    /// there is no row. A bad document counts as no row. Rows and groups to which both values contribute the same get
    /// no effect.
    pub fn effects(&self, source: usize, key: &[u8], before: Option<&[u8]>, after: Option<&[u8]>) -> Projected {
        let mut projected = Projected::default();
        let old_parts = before.and_then(|value| self.contributions(source, key, value).ok()).unwrap_or_default();
        let new_parts = match after.map(|value| self.contributions(source, key, value)) {
            None => Vec::new(),
            Some(Ok(parts)) => parts,
            Some(Err(bad)) => {
                projected.bad = Some(bad);
                Vec::new()
            }
        };

        // Delete the rows that only the old document has, and write those that are new or differ.
        let effects = &mut projected.effects;
        let mut old_rows = BTreeMap::new();
        if !old_parts.is_empty() {
            let new_rows: BTreeMap<_, _> = rows_of(&new_parts).collect();
            for (row @ (tag, rest), value) in rows_of(&old_parts) {
                if new_rows.contains_key(&row) {
                    old_rows.insert(row, value);
                } else {
                    effects.push(Effect { tag: tag.clone(), change: RowChange::Delete { rest: rest.clone() } });
                }
            }
        }
        for ((tag, rest), value) in rows_of(&new_parts).filter(|(row, value)| old_rows.get(row) != Some(value)) {
            let change = RowChange::Put { rest: rest.clone(), value: value.clone() };
            effects.push(Effect { tag: tag.clone(), change });
        }

        // The rows of groups come last, because they are computed from the members that have just changed.
        let removed = except(&old_parts, &new_parts);
        let added = except(&new_parts, &old_parts);
        match self.kind {
            Kind::Rekeyed => {}
            Kind::Aggregate => {
                for (part, sign) in removed.map(|part| (part, -1)).chain(added.map(|part| (part, 1_i64))) {
                    let sums = part.sums.iter().map(|&sum| if sign < 0 { sum.negated() } else { sum }).collect();
                    effects.push(Effect { tag: part.tag.clone(), change: self.group_change(sign * part.count, sums) });
                }
            }
            Kind::Merged => {
                let mut tags: Vec<&Bytes> = removed.chain(added).map(|part| &part.tag).collect();
                tags.dedup();
                for tag in tags {
                    effects.push(Effect { tag: tag.clone(), change: self.group_change(0, Vec::new()) });
                }
            }
        }
        projected
    }

    /// The kind of the view.
    pub fn kind(&self) -> Kind {
        self.kind
    }

    /// The change that rewrites the row of an aggregate or a merged document. It adds to the totals of an aggregate.
    pub(crate) fn group_change(&self, count: i64, sums: Vec<Decimal>) -> RowChange {
        match self.kind {
            Kind::Merged => RowChange::Merge { parts: self.parts.clone() },
            _ => RowChange::Group { label: self.label.clone(), told: self.values.clone(), count, sums },
        }
    }

    /// Takes the contributions of an older edition, and drops the members that this projector shares between a minimum
    /// and a maximum. No reader sees them.
    pub(crate) fn without_shared_members(&self, mut parts: Vec<Contribution>) -> Vec<Contribution> {
        for (place, _) in self.values.iter().enumerate().filter(|(_, value)| value.shares_with.is_some()) {
            let prefix = key::members_of(place);
            parts.iter_mut().for_each(|part| part.rows.retain(|(rest, _)| !rest.starts_with(&prefix)));
        }
        parts
    }

    /// The number of sums in the totals of a group.
    pub(crate) fn sum_count(&self) -> usize {
        self.values.iter().map(|value| value.what.sums()).sum()
    }

    /// The sets of members from which the row of a group shows one each: the prefix of their keys after the tag, and
    /// whether the row shows the last member instead of the first.
    pub(crate) fn member_sets(&self) -> Vec<(Vec<u8>, bool)> {
        let extremes = self.values.iter().enumerate().filter_map(|(place, value)| match value.what {
            FunctionKind::Min => Some((value.members(place), false)),
            FunctionKind::Max => Some((value.members(place), true)),
            _ => None,
        });
        extremes.chain((0..self.parts.len()).map(|part| (key::members_of_part(part), false))).collect()
    }

    /// The tag of the rows that a document contributes to, or the least of several; `None` if it does not belong to the
    /// view. An error says why the document is bad, without its values.
    pub fn tag_of(&self, source: usize, key: &[u8], value: &[u8]) -> std::result::Result<Option<Bytes>, String> {
        Ok(self.contributions(source, key, value)?.into_iter().next().map(|part| part.tag))
    }

    /// The tag that a document has if it belongs to the view and is not bad. This costs a small part of
    /// [`Self::tag_of`], because it reads only the field `partition_by`. `None` if the document can have no tag, or if
    /// the tags of this source are more than one field of the document.
    pub fn possible_tag(&self, source: usize, value: &[u8]) -> Option<String> {
        self.plain_source(source)?.plain_tag(value)
    }

    /// A cheap test that is false only if the document has no tag for which `is_wanted` is true.
    pub fn may_have_tag(&self, source: usize, value: &[u8], is_wanted: impl FnOnce(&[u8]) -> bool) -> bool {
        self.plain_source(source).is_none()
            || self.possible_tag(source, value).is_some_and(|tag| is_wanted(tag.as_bytes()))
    }

    /// The contributions of a document, one for each of its tags. Empty if it does not belong to the view. An error
    /// says why the document is bad, without its values.
    pub fn contributions(
        &self,
        source: usize,
        key: &[u8],
        value: &[u8],
    ) -> std::result::Result<Vec<Contribution>, String> {
        let mut distinct = BTreeSet::new();
        let parts = match &self.sources {
            ProjectorSources::Declared { sources, counts_distinct } => match sources.get(source) {
                Some(source) => source.contributions(key, value, &mut distinct)?,
                None if *counts_distinct => Vec::from_iter(Contribution::of_distinct_value(key, self.sum_count())),
                None => Vec::new(),
            },
            // The step of the groups reports a bad document.
            ProjectorSources::DistinctValues(sources)
                if sources[source].contributions(key, value, &mut distinct).is_err() =>
            {
                Vec::new()
            }
            ProjectorSources::DistinctValues(_) => {
                let tags = distinct.iter().map(|named| Bytes::from(format!("{}{named}", self.tag_prefix)));
                tags.map(|tag| Contribution { tag, rows: Vec::new(), count: 1, sums: Vec::new() }).collect()
            }
            ProjectorSources::Join(sides) => Vec::from_iter(sides[source].contribution(key, value)),
        };

        parts.iter().for_each(|part| self.assert_valid(part));
        Ok(parts)
    }

    /// Asserts that the view's shard can decode the effects of a contribution, and that readers see only the right
    /// rows. The messages contain no keys or values, because logs must not.
    fn assert_valid(&self, part: &Contribution) {
        let Contribution { tag, rows, sums, .. } = part;
        assert!(
            !tag.is_empty() && !tag.iter().any(|byte| matches!(byte, b'{' | b'}')),
            "a tag of {} bytes is empty or contains a brace",
            tag.len()
        );

        // Only a re-keyed view shows single documents.
        let hidden = rows.iter().filter(|(rest, _)| key::hides_rest(rest)).count();
        let members = if self.kind == Kind::Rekeyed { 0 } else { rows.len() };
        assert!(hidden == members, "{hidden} rows of a document are hidden, but {members} are members");
        if self.kind == Kind::Aggregate {
            let declared = self.sum_count();
            assert!(sums.len() == declared, "a document adds to {} sums, but its group has {declared}", sums.len());
        }
    }
}

/// The rows of some contributions: the tag with the rest of the key, and the value.
fn rows_of(parts: &[Contribution]) -> impl Iterator<Item = ((&Bytes, &Bytes), &Bytes)> {
    parts.iter().flat_map(|part| part.rows.iter().map(move |(rest, value)| ((&part.tag, rest), value)))
}

/// The contributions that have no equal among `others`, which are in the order of their tags.
fn except<'a>(parts: &'a [Contribution], others: &'a [Contribution]) -> impl Iterator<Item = &'a Contribution> {
    parts.iter().filter(|part| {
        let Ok(place) = others.binary_search_by(|other| other.tag.cmp(&part.tag)) else { return true };
        let other = &others[place];
        let ignores_members = planted::is(Bug::UnmovedExtreme) && !part.sums.is_empty();
        part.count != other.count || part.sums != other.sums || (part.rows != other.rows && !ignores_members)
    })
}
