//! Compiled definitions, which turn a change of one source row into effects on rows of the view.

use std::borrow::Cow;
use std::sync::Arc;

use bytes::Bytes;
use compact_str::CompactString;
use smallvec::SmallVec;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{CHANGED_FIELD, Edition, Level, Result, Timestamp};

use super::aggregates::Measure;
use super::contribution::{Contribution, Contributor, Findings, shared_members};
use super::decimal::Decimal;
use super::definition::{Definition, Function, Kind};
use super::effect::{Effect, FunctionKind, GroupValue, RowChange};
use super::gaps::{self, GapCause};
use super::group_keys::possible_rests;
use super::join_side::JoinSide;
use super::join_totals::JoinTotals;
use super::key;
use super::omissions::{self, Omissions};
use super::time_zone::TimeZones;

/// A compiled definition. Clones share the compiled expressions.
#[derive(Clone)]
pub struct Projector {
    kind: Kind,
    sources: ProjectorSources,
    /// The beginning of all tags, if the rows belong to a hidden step.
    tag_prefix: String,
    values: Arc<[GroupValue]>,
    parts: Vec<String>,
    /// The name of the field that holds the tag, or its first value, in the rows of groups.
    label: CompactString,
    /// The tag of the group that counts its omissions, unless another step counts them.
    omissions_tag: Option<Bytes>,
    /// The number of its step.
    step: usize,
    records_gaps: bool,
    /// Whether its documents are the rows of the view's own groups.
    reads_groups: bool,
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
    /// A group for each join value, with sums over its matches.
    Totals(Arc<JoinTotals>),
}

/// All that a view stores for one document.
#[non_exhaustive]
pub struct Derived {
    /// Its contributions in the order of their tags, including the one to the view's [`Omissions`]. Its gaps follow.
    pub parts: Vec<Contribution>,
    /// If the document is bad: the reason, which names fields but contains no values.
    pub bad: Option<String>,
    /// If the view counts it as used only in part: the reason.
    pub flaw: Option<String>,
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
    /// Compiles the declared sources of a definition that has no formulas.
    pub(crate) fn of_sources(
        definition: &Definition,
        edition: Edition,
        zones: &Arc<TimeZones>,
        tag_prefix: String,
    ) -> Result<Projector> {
        let shows_groups = tag_prefix.is_empty() && !definition.group_labels().is_empty();
        if shows_groups && !edition.gives_sql_results() {
            let feature = "views with group_by and whole_transactions = false";
            Level::PREVIOUS.require(Level::GROUPS_WITHOUT_CUTS, feature)?;
        }

        if definition.sources.iter().any(|source| source.with_changed_ms) && !edition.gives_sql_results() {
            Level::PREVIOUS.require(Level::CHANGE_TIMES, "views with with_changed_ms")?;
        }

        let sources = (0..definition.sources.len())
            .map(|number| Contributor::new(definition, number, edition, zones, &tag_prefix));
        let sources = sources.collect::<Result<Vec<_>>>()?;

        let counts_distinct = definition.counts_distinct();
        let measures = definition.measures()?.into_iter().zip(shared_members(definition)?);
        let values = measures.map(|((name, measure), shares_with)| {
            let what = match measure {
                Measure::Function(Function::Count) if !counts_distinct => FunctionKind::Count,
                Measure::Function(sum @ Function::Sum(_)) if sum.counts_values(edition) => FunctionKind::SumOrNull,
                Measure::Function(Function::Count | Function::Sum(_)) => FunctionKind::Sum,
                Measure::CountDistinct(_) | Measure::CountValues(_) => FunctionKind::Sum,
                Measure::Formula => unreachable!("the plan has replaced each formula by its functions"),
                Measure::Function(Function::Min(_)) => FunctionKind::Min,
                Measure::Function(Function::Max(_)) => FunctionKind::Max,
                Measure::Function(Function::Avg(_)) => FunctionKind::Avg,
            };
            GroupValue { name, what, shares_with }
        });

        // The rows of hidden groups have no labels. Their reader takes these from the tag, and their types from counts.
        let counted_fields = definition.group_labels().into_iter().filter(|_| edition.gives_sql_results());
        let number_counts = counted_fields.map(|label| {
            let (name, what) = if shows_groups { (label, FunctionKind::GroupLabel) } else { ("", FunctionKind::Sum) };
            GroupValue { name: name.to_owned(), what, shares_with: None }
        });
        let mut labels = definition.labels().into_iter().filter(|_| tag_prefix.is_empty());
        let label = labels.next().unwrap_or_default().into();
        // The labels come last, because the keys of members contain the position of their aggregate.
        let labels =
            labels.map(|label| GroupValue { name: label.to_owned(), what: FunctionKind::Label, shares_with: None });
        Ok(Projector {
            label,
            kind: definition.kind,
            values: values.chain(number_counts).chain(labels).collect(),
            parts: definition.sources.iter().filter_map(|source| source.part.clone()).collect(),
            sources: ProjectorSources::Declared { sources: sources.into(), counts_distinct },
            tag_prefix,
            omissions_tag: None,
            step: 0,
            records_gaps: definition.records_gaps(edition),
            reads_groups: false,
        })
    }

    /// Tells the projector that its documents are the rows of the view's own groups.
    pub(crate) fn after_groups(self) -> Projector {
        Projector { reads_groups: true, ..self }
    }

    /// Makes the projector count its omissions, as the step of this number.
    pub(crate) fn for_step(self, step: usize) -> Projector {
        // The step of the groups counts the documents whose values are collected.
        let counts = !matches!(self.sources, ProjectorSources::DistinctValues(_));
        Projector { omissions_tag: counts.then(|| omissions::tag_of_step(step)), step, ..self }
    }

    /// The key of the hidden row with the [`Omissions`] of this step. The row is absent while there are none. `None` if
    /// the step counts none.
    pub fn omissions_key(&self) -> Option<Bytes> {
        self.omissions_tag.as_ref().map(|tag| key::under(tag, b""))
    }

    /// The step that adds up the matches of a join.
    pub(crate) fn of_totals(totals: JoinTotals) -> Projector {
        let sum = |place: usize| GroupValue { name: place.to_string(), what: FunctionKind::Sum, shares_with: None };
        let values = (0..totals.sum_count()).map(sum).collect();
        let tag_prefix = totals.side.tag_prefix.clone();
        let sources = ProjectorSources::Totals(Arc::new(totals));
        Projector { values, ..Projector::of_hidden_step(Kind::Aggregate, sources, tag_prefix) }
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
        Projector {
            kind,
            sources,
            tag_prefix,
            values: Arc::default(),
            parts: Vec::new(),
            label: CompactString::default(),
            omissions_tag: None,
            step: 0,
            records_gaps: false,
            reads_groups: false,
        }
    }

    /// The side of a join that reads this input.
    pub(crate) fn join_side(&self, input: usize) -> Option<&JoinSide> {
        if let ProjectorSources::Join(sides) = &self.sources { sides.get(input) } else { None }
    }

    /// Whether a key of the view belongs to the step of this projector.
    #[doc(hidden)]
    pub fn derives(&self, key: &[u8]) -> bool {
        if let Some(tag) = key.get(1..).filter(|tag| omissions::is_tag(tag)) {
            let rest = self.omissions_tag.as_ref().and_then(|own| tag.strip_prefix(&own[..]));
            return rest.is_some_and(|rest| rest.starts_with(b"}"));
        }
        // Hidden steps too record their gaps under visible tags.
        if let Some(step) = key::split_key(key).and_then(|(_, rest)| gaps::step_of(rest)) {
            return step == self.step;
        }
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

    /// Whether a source reads the times of its versions.
    pub fn reads_versions(&self, source: usize) -> bool {
        let ProjectorSources::Declared { sources, .. } = &self.sources else { return false };
        sources.get(source).is_some_and(Contributor::reads_versions)
    }

    /// Whether a small document takes only microseconds, and its effects follow from its key and value alone.
    pub fn is_quick(&self) -> bool {
        matches!(&self.sources, ProjectorSources::Declared { sources, .. } if matches!(&sources[..], [only] if only.is_quick()))
    }

    /// The document that a source reads in this version of a row.
    pub fn document_in<'a>(&self, source: usize, value: &'a [u8], version: Timestamp) -> Cow<'a, [u8]> {
        let fields = self.reads_versions(source).then(|| value.trim_ascii_start().strip_prefix(b"{")).flatten();
        let Some(fields) = fields else { return Cow::Borrowed(value) };

        let separator = if fields.trim_ascii_start().starts_with(b"}") { "" } else { "," };
        Cow::Owned([format!(r#"{{"{CHANGED_FIELD}":{}{separator}"#, version.millis()).as_bytes(), fields].concat())
    }

    /// Projects a change of one row of source number `source`. `before` and `after` are the row's values, `None` if
    /// there is no row. A bad document counts as no row. Rows and groups to which both values contribute the same get
    /// no effect.
    pub fn effects(&self, source: usize, key: &[u8], before: Option<&[u8]>, after: Option<&[u8]>) -> Projected {
        let old_parts = before.map(|value| self.derive(source, key, value).parts).unwrap_or_default();
        let new = after.map(|value| self.derive(source, key, value));
        let (new_parts, bad) = new.map(|Derived { parts, bad, .. }| (parts, bad)).unwrap_or_default();
        let mut projected = Projected { effects: Vec::new(), bad };
        if old_parts == new_parts {
            return projected;
        }

        // Delete the rows that only the old document has, and write those that are new or differ.
        let effects = &mut projected.effects;
        let old_rows = SortedRows::of(&old_parts);
        let new_rows = SortedRows::of(if old_parts.is_empty() { &[] } else { &new_parts });
        for ((tag, rest), _) in rows_of(&old_parts).filter(|(row, _)| new_rows.get(*row).is_none()) {
            effects.push(Effect { tag: tag.clone(), change: RowChange::Delete { rest: rest.clone() } });
        }
        for ((tag, rest), value) in rows_of(&new_parts).filter(|(row, value)| old_rows.get(*row) != Some(value)) {
            let change = RowChange::Put { rest: rest.clone(), value: value.clone() };
            effects.push(Effect { tag: tag.clone(), change });
        }

        // The rows of groups come last, because they are computed from the members that have just changed.
        let [old_parts, new_parts] = [&old_parts, &new_parts].map(|all| &all[..all.partition_point(|it| !it.is_gap())]);
        let has_group = |part: &&Contribution| self.kind_of(&part.tag) != Kind::Rekeyed;
        let removed = old_parts.iter().filter(has_group).filter(|part| differs(part, new_parts));
        let added = new_parts.iter().filter(has_group).filter(|part| differs(part, old_parts));
        let mut merged = None;
        for (part, sign) in removed.map(|part| (part, -1)).chain(added.map(|part| (part, 1_i64))) {
            if self.kind_of(&part.tag) == Kind::Merged && merged.replace(&part.tag) == Some(&part.tag) {
                continue;
            }
            let sums = part.sums.iter().map(|&sum| if sign < 0 { sum.negated() } else { sum }).collect();
            let change = self.group_change(&part.tag, part.group.clone(), sign * part.count, sums);
            effects.push(Effect { tag: part.tag.clone(), change });
        }
        projected
    }

    /// The kind of the view.
    pub fn kind(&self) -> Kind {
        self.kind
    }

    /// The kind of the rows with this tag.
    pub(crate) fn kind_of(&self, tag: &[u8]) -> Kind {
        if omissions::is_tag(tag) { Kind::Aggregate } else { self.kind }
    }

    /// The change that rewrites the row of an aggregate or a merged document. It adds to the totals of an aggregate.
    pub(crate) fn group_change(&self, tag: &[u8], group: Bytes, count: i64, sums: Vec<Decimal>) -> RowChange {
        match self.kind {
            _ if omissions::is_tag(tag) => omissions::group_change(count, sums),
            Kind::Merged => RowChange::Merge { parts: self.parts.clone(), has_sole_members: self.records_gaps },
            _ => RowChange::Group { group, label: self.label.clone(), told: self.values.clone(), count, sums },
        }
    }

    /// The number of values that tell the groups of one tag apart. 0 if a tag has at most one group.
    pub(crate) fn group_fields(&self) -> usize {
        self.values.iter().filter(|value| value.what == FunctionKind::GroupLabel).count()
    }

    /// The keys, after the tag, of which the visible row of a group has one. Its totals decide which.
    pub(crate) fn visible_rests(&self, group: &[u8]) -> Vec<Vec<u8>> {
        if group.is_empty() { vec![Vec::new()] } else { possible_rests(group, self.group_fields()) }
    }

    /// The number of sums in the totals of the group with this tag.
    pub(crate) fn sum_count(&self, tag: &[u8]) -> usize {
        if omissions::is_tag(tag) {
            return omissions::SUM_COUNT;
        }
        self.values.iter().map(|value| value.what.sums()).sum()
    }

    /// The sets of members from which the row of a group shows one each: the prefix of their keys after the tag and
    /// the group, and whether the row shows the last member instead of the first.
    pub(crate) fn member_sets(&self) -> Vec<(Vec<u8>, bool)> {
        let extremes = self.values.iter().enumerate().filter_map(|(place, value)| match value.what {
            FunctionKind::Min => Some((value.members(place).to_vec(), false)),
            FunctionKind::Max => Some((value.members(place).to_vec(), true)),
            _ => None,
        });
        extremes
            .chain((0..self.parts.len()).map(|part| (key::members_of_part(part, self.records_gaps), false)))
            .collect()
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

    /// Like [`Self::may_have_tag`], for all the parts of [`Self::derive`].
    #[doc(hidden)]
    pub fn may_derive_tag(&self, source: usize, value: &[u8], is_wanted: impl Fn(&[u8]) -> bool) -> bool {
        // The field alone gives neither the tag of a hidden step, nor the gap of a document that a join has marked.
        let is_unknown = !self.tag_prefix.is_empty() || value.starts_with(b"!");
        is_unknown
            || self.omissions_tag.as_deref().is_some_and(&is_wanted)
            || self.may_have_tag(source, value, is_wanted)
    }

    /// All that the view stores for a document.
    #[doc(hidden)]
    pub fn derive(&self, source: usize, key: &[u8], value: &[u8]) -> Derived {
        let mut findings = Findings::default();
        let (mut parts, bad) = match self.examine(source, key, value, &mut findings) {
            Ok(parts) => (parts, None),
            Err(why) => (Vec::new(), Some(why)),
        };

        if let Some(tag) = self.omissions_tag.as_ref().filter(|_| bad.is_some() || findings.flaw.is_some()) {
            let sums = Omissions { documents: bad.is_some().into(), values: bad.is_none().into() }.sums();
            let place = parts.partition_point(|part| part.tag < *tag);
            parts.insert(place, Contribution::new(tag.clone(), Vec::new(), 1, sums));

            if let ProjectorSources::Declared { sources, .. } = &self.sources
                && let Some(finder) = sources.get(source).and_then(|source| source.gap_finder.as_ref())
            {
                let source = (!self.reads_groups).then_some(source);
                let cause = GapCause { step: self.step, source, key, piece: None };
                parts.extend(finder.gaps(cause, value, bad.as_deref(), &findings));
            }
        }
        let flaw = findings.flaw.filter(|_| bad.is_none() && self.omissions_tag.is_some());
        Derived { parts, bad, flaw }
    }

    /// The contributions of a document, one for each of its tags and groups. Empty if it does not belong to the view.
    /// An error says why the document is bad, without its values.
    pub fn contributions(
        &self,
        source: usize,
        key: &[u8],
        value: &[u8],
    ) -> std::result::Result<Vec<Contribution>, String> {
        self.examine(source, key, value, &mut Findings::default())
    }

    /// Like [`Self::contributions`], and adds to the findings about the document.
    pub(crate) fn examine(
        &self,
        source: usize,
        key: &[u8],
        value: &[u8],
        findings: &mut Findings,
    ) -> std::result::Result<Vec<Contribution>, String> {
        let parts = match &self.sources {
            ProjectorSources::Declared { sources, counts_distinct } => match sources.get(source) {
                Some(source) => source.contributions(key, value, findings)?,
                None if *counts_distinct => Vec::from_iter(Contribution::of_distinct_value(key, self.sum_count(b""))),
                None => Vec::new(),
            },
            // The step of the groups reports a bad document.
            ProjectorSources::DistinctValues(sources)
                if sources[source].contributions(key, value, findings).is_err() =>
            {
                Vec::new()
            }
            ProjectorSources::DistinctValues(_) => {
                let tags = findings.distinct.iter().map(|named| Bytes::from(format!("{}{named}", self.tag_prefix)));
                tags.map(|tag| Contribution::new(tag, Vec::new(), 1, Vec::new())).collect()
            }
            ProjectorSources::Join(sides) => sides[source].contributions(key, value, findings),
            ProjectorSources::Totals(totals) => totals.contributions(key, value, findings)?,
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
            let declared = self.sum_count(tag);
            assert!(sums.len() == declared, "a document adds to {} sums, but its group has {declared}", sums.len());
        }
    }
}

/// The tag of a row, and the rest of its key.
type RowKey<'a> = (&'a Bytes, &'a Bytes);

/// The rows of some contributions, with their values.
fn rows_of(parts: &[Contribution]) -> impl Iterator<Item = (RowKey<'_>, &Bytes)> {
    parts.iter().flat_map(|part| part.rows.iter().map(move |(rest, value)| ((&part.tag, rest), value)))
}

/// The same in the order of their keys. Most documents have too few rows to need an allocation.
struct SortedRows<'a>(SmallVec<(RowKey<'a>, &'a Bytes), 4>);

impl<'a> SortedRows<'a> {
    fn of(parts: &'a [Contribution]) -> SortedRows<'a> {
        let mut rows = SmallVec::from_iter(rows_of(parts));
        rows.sort_by_key(|(key, _)| *key);
        SortedRows(rows)
    }

    /// The value of the last row with this key.
    fn get(&self, key: RowKey<'_>) -> Option<&'a Bytes> {
        let (found, value) = self.0[..self.0.partition_point(|(known, _)| *known <= key)].last()?;
        (*found == key).then_some(value)
    }
}

/// Whether a contribution has no equal among `others`, which are in the order of their tags and groups.
fn differs(part: &Contribution, others: &[Contribution]) -> bool {
    let found = others.binary_search_by_key(&(&part.tag, &part.group), |other| (&other.tag, &other.group));
    let Ok(place) = found else { return true };
    let other = &others[place];
    let ignores_members = planted::is(Bug::UnmovedExtreme) && !part.sums.is_empty();
    part.count != other.count || part.sums != other.sums || (part.rows != other.rows && !ignores_members)
}
