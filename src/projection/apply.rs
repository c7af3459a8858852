//! Applies effects, which are changes of view rows (see `effect`), to the rows that a shard of the view holds.
//!
//! The result is deterministic, and stored data never cause an error: a damaged row counts as missing. A deletion is
//! written even if the row does not exist. So each row that an effect names gets a version with the effect's timestamp.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt::{Display, Write};
use std::ops::Bound;

use bytes::Bytes;
use serde_json::value::RawValue;
use smallvec::SmallVec;
use trivet_base::transient;
use trivet_base::types::Result;

use super::average::average;
use super::decimal::Decimal;
use super::document::push_text;
use super::effect::{Effect, FunctionKind, GroupValue, RowChange};
use super::gaps::is_gap_rest;
use super::group_keys::{shown_values, visible_rest};
use super::groups::GROUP_FIELDS_MAX;
use super::key::{self, TagValues};

/// Memory reserved at once for each value in the row of a group, in bytes.
const VALUE_BYTES_USUAL: usize = 24;
/// The same for each number in its totals.
const SUM_BYTES_USUAL: usize = 12;
/// The totals of a group need no allocation for this number of sums.
const SUMS_USUAL: usize = 16;

/// The rows that a shard of the view holds.
pub trait Members {
    /// The value of a row.
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>>;
    /// The first row whose key begins with `prefix` and is greater than `beyond`.
    fn first(&self, prefix: &[u8], beyond: Option<&[u8]>) -> Result<Option<(Bytes, Bytes)>>;
    /// The last row whose key begins with `prefix` and is less than `before`.
    fn last(&self, prefix: &[u8], before: Option<&[u8]>) -> Result<Option<(Bytes, Bytes)>>;

    /// Returns a value that equals a computed row. A short effect can compute a large row, so a store may move it out
    /// of memory.
    fn hold(&self, row: Bytes) -> Result<Bytes> {
        Ok(row)
    }

    /// Learns that the partition with this tag has a gap, so that its reads must look for one.
    fn note_gap(&self, _tag: &[u8]) {}
}

/// Applies effects and returns the changed rows by key; the value `None` means that the row is deleted. Keys and values
/// may be [`transient`] strings.
pub fn apply(effects: &[Effect], rows: &dyn Members) -> Result<BTreeMap<Bytes, Option<Bytes>>> {
    let mut rows = RowOverlay { rows, changed: BTreeMap::new() };
    for effect in effects {
        match &effect.change {
            RowChange::Put { rest, value } => {
                if is_gap_rest(rest) {
                    rows.rows.note_gap(&effect.tag);
                }
                rows.set(key::transient_under(&effect.tag, rest), Some(value.clone()));
            }
            RowChange::Delete { rest } => rows.set(key::transient_under(&effect.tag, rest), None),
            RowChange::Group { group, label, told: values, count, sums } => {
                let layout = GroupLayout { tag: &effect.tag, group, label, values };
                rows.add_to_group(&layout, effect.totals_key(), *count, sums)?;
            }
            RowChange::Merge { parts, has_sole_members } => {
                let row = rows.merged(&effect.tag, parts, *has_sole_members)?;
                rows.set_computed(effect.key(), row)?;
            }
        }
    }

    // A repair relies on this: it leaves a row alone only if the row has a newer version.
    debug_assert!(effects.iter().all(|it| rows.changed.contains_key(&it.key())), "an effect did not write its row");
    Ok(rows.changed)
}

/// The totals of a group, kept in a hidden row as `COUNT SUM SUM …`, each number written as in the visible row. An
/// average, and a sum that can be null, has two: of its field, and of the number of values.
pub(crate) struct GroupTotals {
    pub count: i64,
    pub sums: SmallVec<Decimal, SUMS_USUAL>,
}

impl GroupTotals {
    /// Reads totals with this number of sums; `None` if the row is damaged.
    pub fn parse(stored: &[u8], sums: usize) -> Option<GroupTotals> {
        let mut words = std::str::from_utf8(stored).ok()?.split(' ');
        let count = words.next()?.parse().ok()?;
        let mut read = SmallVec::new();
        for word in words {
            read.push(Decimal::parse_total(word)?);
        }
        (read.len() == sums).then_some(GroupTotals { count, sums: read })
    }

    fn encode(&self) -> Bytes {
        transient::build(SUM_BYTES_USUAL * (1 + self.sums.len()), |out| {
            push(out, self.count);
            self.sums.iter().for_each(|sum| push(out, format_args!(" {sum}")));
        })
    }
}

type NumberFlags = SmallVec<bool, GROUP_FIELDS_MAX>;

/// Where the rows of a group lie, and what its visible row contains. The fields are those of [`RowChange::Group`].
struct GroupLayout<'a> {
    tag: &'a [u8],
    group: &'a [u8],
    label: &'a str,
    values: &'a [GroupValue],
}

impl<'a> GroupLayout<'a> {
    fn names_of(&self, kind: FunctionKind) -> impl Iterator<Item = &str> {
        self.values.iter().filter(move |value| value.what == kind).map(|value| value.name.as_str())
    }

    /// For each value of `group_by`: whether a document in these totals writes it as a number.
    fn numbers_in(&self, totals: &GroupTotals) -> NumberFlags {
        let first = totals.sums.len().saturating_sub(self.names_of(FunctionKind::GroupLabel).count());
        totals.sums[first..].iter().map(|numbers| *numbers != Decimal::default()).collect()
    }

    /// The JSON of the values of `group_by` that the visible row shows.
    fn shown_with(&self, numbers: &NumberFlags) -> TagValues<'a> {
        if self.group.is_empty() { TagValues::new() } else { shown_values(self.group, numbers.iter().copied()) }
    }

    /// The key of the visible row that shows these values of `group_by`.
    fn key_with(&self, shown: &[Cow<'_, str>]) -> Bytes {
        let rest = if shown.is_empty() { None } else { visible_rest(shown) };
        key::transient_under(self.tag, &rest.unwrap_or_default())
    }
}

/// One end of a range of rows.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RangeEnd {
    First,
    Last,
}

/// The stored rows, overlaid with the changes made so far.
struct RowOverlay<'a> {
    rows: &'a dyn Members,
    changed: BTreeMap<Bytes, Option<Bytes>>,
}

impl RowOverlay<'_> {
    fn set(&mut self, key: Bytes, value: Option<Bytes>) {
        self.changed.insert(key, value);
    }

    fn set_computed(&mut self, key: Bytes, row: Option<Bytes>) -> Result<()> {
        let row = row.map(|row| self.rows.hold(row)).transpose()?;
        self.set(key, row);
        Ok(())
    }

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>> {
        match self.changed.get(key) {
            Some(value) => Ok(value.clone()),
            None => self.rows.get(key),
        }
    }

    /// The value of the first or the last row whose key begins with `prefix`. Rows that are not JSON are skipped: they
    /// would damage the row that their value is written into.
    fn edge(&self, prefix: &[u8], end: RangeEnd) -> Result<Option<Bytes>> {
        let last = end == RangeEnd::Last;
        let from = self.changed.range::<[u8], _>((Bound::Included(prefix), Bound::Unbounded));
        let changed = from.take_while(|(key, _)| key.starts_with(prefix));
        let mut usable = changed.filter_map(|(key, value)| Some((key, value.as_ref().filter(|value| is_json(value))?)));
        let above = if last { usable.last() } else { usable.next() };

        let mut beyond: Option<Bytes> = None;
        let stored = loop {
            let found = if last {
                self.rows.last(prefix, beyond.as_deref())?
            } else {
                self.rows.first(prefix, beyond.as_deref())?
            };
            match found {
                // Skip changed rows, because they were searched above, and rows that are not JSON.
                Some((key, value)) if self.changed.contains_key(&key) || !is_json(&value) => beyond = Some(key),
                found => break found,
            }
        };

        Ok(match (above, stored) {
            (Some(one), Some(other)) => Some(if (*one.0 < other.0) != last { one.1.clone() } else { other.1 }),
            (Some((_, value)), None) => Some(value.clone()),
            (None, other) => other.map(|(_, value)| value),
        })
    }

    /// Adds to the totals of a group, and rewrites or removes its rows.
    fn add_to_group(
        &mut self,
        layout: &GroupLayout<'_>,
        totals_key: Bytes,
        count: i64,
        sums: &[Decimal],
    ) -> Result<()> {
        let stored = self.get(&totals_key)?.and_then(|stored| GroupTotals::parse(&stored, sums.len()));
        let former_numbers = stored.as_ref().map(|totals| layout.numbers_in(totals));

        let mut totals = stored
            .unwrap_or_else(|| GroupTotals { count: 0, sums: smallvec::from_elem(Decimal::default(), sums.len()) });
        totals.count = totals.count.saturating_add(count);
        for (total, sum) in totals.sums.iter_mut().zip(sums) {
            *total = total.plus(*sum);
        }

        let numbers = layout.numbers_in(&totals);
        let shown = layout.shown_with(&numbers);
        let formerly_shown =
            former_numbers.filter(|former| *former != numbers).map(|former| layout.shown_with(&former));
        if totals.count <= 0 {
            self.set(totals_key, None);
            self.set(layout.key_with(&formerly_shown.unwrap_or(shown)), None);
            return Ok(());
        }

        if let Some(former) = formerly_shown.filter(|former| *former != shown) {
            self.set(layout.key_with(&former), None);
        }
        let row = self.group(layout, &shown, &totals)?;
        self.set(totals_key, Some(totals.encode()));
        self.set_computed(layout.key_with(&shown), Some(row))
    }

    fn group(&self, layout: &GroupLayout<'_>, shown: &[Cow<'_, str>], totals: &GroupTotals) -> Result<Bytes> {
        // The row begins with the values of its tag and those of `group_by`, and the aggregates follow.
        let &GroupLayout { tag, group, label, values } = layout;
        let further = layout.names_of(FunctionKind::Label);
        let labels: SmallVec<&str, 2> =
            std::iter::once(label).filter(|label| !label.is_empty()).chain(further).collect();
        let mut out = String::with_capacity(VALUE_BYTES_USUAL * (1 + values.len()));
        for (label, value) in labels.iter().zip(key::borrowed_values_of_tag(tag, labels.len())) {
            out.push(if out.is_empty() { '{' } else { ',' });
            push_text(&mut out, label);
            out.push(':');
            push_text(&mut out, &value);
        }
        for (label, json) in layout.names_of(FunctionKind::GroupLabel).zip(shown) {
            out.push(if out.is_empty() { '{' } else { ',' });
            push_text(&mut out, label);
            out.push(':');
            out.push_str(json);
        }

        let mut sums = totals.sums.iter().copied();
        let mut next_sum = || sums.next().unwrap_or_default();
        let is_label = |value: &GroupValue| matches!(value.what, FunctionKind::Label | FunctionKind::GroupLabel);
        for (place, value) in values.iter().enumerate().filter(|(_, value)| !is_label(value)) {
            out.push(if out.is_empty() { '{' } else { ',' });
            push_text(&mut out, &value.name);
            out.push(':');
            match value.what {
                FunctionKind::Label | FunctionKind::GroupLabel => {}
                FunctionKind::Count => push(&mut out, totals.count),
                FunctionKind::Sum => push(&mut out, next_sum()),
                FunctionKind::SumOrNull => match (next_sum(), next_sum()) {
                    (_, values) if values == Decimal::default() => out.push_str("null"),
                    (sum, _) => push(&mut out, sum),
                },
                FunctionKind::Avg => match average(next_sum(), next_sum()) {
                    Some(mean) => push(&mut out, mean),
                    None => out.push_str("null"),
                },
                FunctionKind::Min | FunctionKind::Max => {
                    let prefix = key::transient_under(tag, &key::in_group(group, &value.members(place)));
                    let end = if value.what == FunctionKind::Max { RangeEnd::Last } else { RangeEnd::First };
                    out.push_str(&String::from_utf8_lossy(self.edge(&prefix, end)?.as_deref().unwrap_or(b"null")));
                }
            }
        }

        out.push_str(if out.is_empty() { "{}" } else { "}" });
        Ok(transient::copy(out.as_bytes()))
    }

    /// Whether the keys of several rows begin with `prefix`.
    fn has_several(&self, prefix: &[u8]) -> Result<bool> {
        let from = self.changed.range::<[u8], _>((Bound::Included(prefix), Bound::Unbounded));
        let changed = from.take_while(|(key, _)| key.starts_with(prefix));
        let mut count = changed.filter(|(_, value)| value.is_some()).take(2).count();

        let mut beyond: Option<Bytes> = None;
        while count < 2
            && let Some((key, _)) = self.rows.first(prefix, beyond.as_deref())?
        {
            count += usize::from(!self.changed.contains_key(&key));
            beyond = Some(key);
        }
        Ok(count >= 2)
    }

    fn merged(&self, tag: &Bytes, parts: &[String], has_sole_members: bool) -> Result<Option<Bytes>> {
        let mut out: Vec<u8> = Vec::new();
        for (place, part) in parts.iter().enumerate() {
            let prefix = key::under(tag, &key::members_of_part(place, has_sole_members));
            if let Some(document) = self.edge(&prefix, RangeEnd::First)? {
                if has_sole_members && self.has_several(&prefix)? {
                    self.rows.note_gap(tag);
                }

                out.push(if out.is_empty() { b'{' } else { b',' });
                let mut name = String::new();
                push_text(&mut name, part);
                out.extend_from_slice(name.as_bytes());
                out.push(b':');
                out.extend_from_slice(&document);
            }
        }

        if out.is_empty() {
            return Ok(None);
        }
        out.push(b'}');
        Ok(Some(out.into()))
    }
}

fn push(out: &mut impl Write, value: impl Display) {
    write!(out, "{value}").expect("a string accepts any text");
}

fn is_json(value: &Bytes) -> bool {
    serde_json::from_slice::<&RawValue>(value).is_ok()
}
