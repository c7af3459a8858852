//! Changes of rows of a view. They are self-contained, because the shard that applies them does not know the view's
//! definition.

use std::cell::RefCell;
use std::collections::hash_map::{Entry, HashMap};
use std::sync::Arc;

use bytes::{Buf, BufMut, Bytes};
use compact_str::CompactString;
use trivet_base::types::{Error, Result};

use super::decimal::Decimal;
use super::definition::{AGGREGATES_MAX, PATH_BYTES_MAX, SOURCES_MAX};
use super::groups::GROUP_FIELDS_MAX;
use super::key::{self, VIEW_KEY_BYTES_MAX};
use super::source::PARTITION_VALUES_MAX;

const FORMAT: u8 = 1;
/// Added to the kind of a value if the next byte is [`GroupValue::shares_with`].
const SHARES_MEMBERS: u8 = 128;
/// Maximum number of values in the row of a group: its aggregates, the further values of its tag, and one for each
/// field of `group_by`.
const VALUES_MAX: usize = AGGREGATES_MAX + PARTITION_VALUES_MAX + GROUP_FIELDS_MAX;
/// Approximate memory of an effect or of one of its values, besides texts, in bytes.
const FIXED_BYTES: usize = 64;

/// A change of view rows that have the same tag.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Effect {
    /// The tag, percent-encoded, without braces.
    pub tag: Bytes,
    /// What happens to a row with this tag.
    pub change: RowChange,
}

/// A change of rows of a view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RowChange {
    /// Write a row that depends on one document: a visible row of a re-keyed view, or a member.
    Put {
        /// The part of the row's key after the tag.
        rest: Bytes,
        /// The row's whole new value.
        value: Bytes,
    },
    /// Remove such a row. The shard writes a deletion even if the row does not exist.
    Delete {
        /// The part of the row's key after the tag.
        rest: Bytes,
    },
    /// Add to the totals of a group, and rewrite its row.
    Group {
        /// The encoded values of `group_by`, if the tag has several groups (from feature level 6). Otherwise empty.
        group: Bytes,
        /// The name of the field that holds the tag, or its first value, in the row.
        label: CompactString,
        /// The values in the row.
        told: Arc<[GroupValue]>,
        /// Number of documents added; negative if removed.
        count: i64,
        /// The numbers to add to each sum, in the order of the sums in `told`.
        sums: Vec<Decimal>,
    },
    /// Rewrite a merged document from its parts.
    Merge {
        /// The names of all parts.
        parts: Vec<String>,
        /// Whether a second member of a part is a gap. Needs feature level 6.
        has_sole_members: bool,
    },
}

/// One value in the row of a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupValue {
    /// The name of the value's field in the row.
    pub name: String,
    /// The function that computes the value.
    pub what: FunctionKind,
    /// For a minimum or maximum without members of its own: the position of the earlier value whose members it reads.
    pub(crate) shares_with: Option<u8>,
}

impl GroupValue {
    /// What the keys of the members of a minimum or maximum have after the tag. `place` is the position of this value.
    pub(crate) fn members(&self, place: usize) -> key::KeyPart {
        key::members_of(self.shares_with.map_or(place, usize::from))
    }
}

/// How a value in the row of a group is computed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FunctionKind {
    /// The number of documents.
    Count,
    /// A sum that is 0 without values, such as a count.
    Sum,
    /// The least value of a field.
    Min,
    /// The greatest value of a field.
    Max,
    /// The average of a field. It has two sums: of the field, and of the number of its values.
    Avg,
    /// The next value of a tag that has several.
    Label,
    /// The sum of a field, or null without values. It has the two sums of an average.
    SumOrNull,
    /// The next value of `group_by`. Its sum counts the documents that write it as a number. These sums come last.
    GroupLabel,
}

impl FunctionKind {
    /// Number of sums that the totals hold for a value of this kind.
    pub fn sums(self) -> usize {
        match self {
            FunctionKind::Sum | FunctionKind::GroupLabel => 1,
            FunctionKind::Avg | FunctionKind::SumOrNull => 2,
            FunctionKind::Count | FunctionKind::Min | FunctionKind::Max | FunctionKind::Label => 0,
        }
    }
}

impl Effect {
    /// Approximate size in memory and in a log, in bytes.
    pub fn bytes(&self) -> usize {
        let change = match &self.change {
            RowChange::Put { rest, value } => rest.len() + value.len(),
            RowChange::Delete { rest } => rest.len(),
            RowChange::Group { group, label, told: values, .. } => {
                group.len() + label.len() + values.iter().map(|value| FIXED_BYTES + value.name.len()).sum::<usize>()
            }
            RowChange::Merge { parts, .. } => parts.iter().map(String::len).sum(),
        };
        FIXED_BYTES + self.tag.len() + change
    }

    /// The form that log entries store. All releases must be able to read it.
    pub fn encode(&self) -> Bytes {
        let mut out = Vec::with_capacity(self.bytes());
        self.put(&mut out);
        out.into()
    }

    /// Appends the form that log entries store.
    pub fn put(&self, out: &mut Vec<u8>) {
        out.push(FORMAT);
        put_bytes(out, &self.tag);

        match &self.change {
            RowChange::Put { rest, value } => {
                out.push(0);
                put_bytes(out, rest);
                put_bytes(out, value);
            }
            RowChange::Delete { rest } => {
                out.push(1);
                put_bytes(out, rest);
            }
            RowChange::Group { group, label, told: values, count, sums } => {
                if group.is_empty() {
                    out.push(2);
                } else {
                    out.push(5);
                    put_bytes(out, group);
                }
                put_bytes(out, label.as_bytes());
                out.put_i64(*count);
                put_count(out, values.len());
                for value in values.iter() {
                    match value.shares_with {
                        Some(place) => out.extend([value.what as u8 | SHARES_MEMBERS, place]),
                        None => out.push(value.what as u8),
                    }
                    put_bytes(out, value.name.as_bytes());
                }
                put_count(out, sums.len());
                sums.iter().for_each(|sum| out.put_slice(&sum.to_bytes()));
            }
            RowChange::Merge { parts, has_sole_members } => {
                out.push(if *has_sole_members { 4 } else { 3 });
                put_count(out, parts.len());
                parts.iter().for_each(|part| put_bytes(out, part.as_bytes()));
            }
        }
    }

    /// Reads the stored form of the first of several effects. `None` if it is invalid.
    pub fn take(from: &mut Bytes) -> Option<Effect> {
        take_effect(from)
    }

    /// Reads the stored form.
    pub fn decode(bytes: Bytes) -> Result<Effect> {
        let mut rest = bytes;
        let effect = take_effect(&mut rest).filter(|_| rest.is_empty());
        effect.ok_or_else(|| {
            Error::invalid(
                "a change to the rows of a view cannot be decoded; check that all nodes run compatible versions",
            )
        })
    }
}

fn take_effect(from: &mut Bytes) -> Option<Effect> {
    if from.try_get_u8().ok()? != FORMAT {
        return None;
    }
    let tag = take_bytes(from)?;
    // A brace in the tag would move the row to another tag.
    if tag.is_empty() || tag.iter().any(|byte| matches!(byte, b'{' | b'}')) {
        return None;
    }

    let rest_max = VIEW_KEY_BYTES_MAX.checked_sub(tag.len() + 2)?;
    let take_rest = |from: &mut Bytes| take_bytes(from).filter(|rest| rest.len() <= rest_max);
    let change = match from.try_get_u8().ok()? {
        0 => RowChange::Put { rest: take_rest(from)?, value: take_bytes(from)? },
        1 => RowChange::Delete { rest: take_rest(from)? },
        kind @ (2 | 5) => {
            // A control character in the group would give its hidden rows to another one.
            let is_encoded = |group: &Bytes| !group.is_empty() && group.iter().all(u8::is_ascii_graphic);
            let group = if kind == 5 { take_rest(from).filter(is_encoded)? } else { Bytes::new() };
            let label = take_text(from)?;
            let count = from.try_get_i64().ok()?;
            let values = take_group_values(from)?;

            let sum_count: usize = values.iter().map(|value| value.what.sums()).sum();
            let mut sums = Vec::with_capacity(sum_count);
            for _ in 0..take_count(from).filter(|&count| count == sum_count)? {
                let mut sum = [0; Decimal::BYTES];
                from.try_copy_to_slice(&mut sum).ok()?;
                sums.push(Decimal::from_bytes(sum)?);
            }
            RowChange::Group { group, label, told: values, count, sums }
        }
        kind @ (3 | 4) => {
            let mut parts = Vec::new();
            for _ in 0..take_count(from).filter(|&count| count <= SOURCES_MAX)? {
                parts.push(take_text(from)?.into());
            }
            RowChange::Merge { parts, has_sole_members: kind == 4 }
        }
        _ => return None,
    };
    Some(Effect { tag, change })
}

/// All groups of a view have the same values, so the thread remembers the last ones with their encoding.
fn take_group_values(from: &mut Bytes) -> Option<Arc<[GroupValue]>> {
    type Decoded = (Vec<u8>, Arc<[GroupValue]>);
    thread_local!(static LAST: RefCell<Option<Decoded>> = const { RefCell::new(None) });

    LAST.with_borrow_mut(|last| {
        if let Some((encoded, values)) = last.as_ref().filter(|(encoded, _)| from.starts_with(encoded)) {
            from.advance(encoded.len());
            return Some(values.clone());
        }

        let before = from.clone();
        let count = take_count(from).filter(|&count| count <= VALUES_MAX)?;
        let values: Arc<[GroupValue]> = (0..count).map(|_| take_group_value(from)).collect::<Option<_>>()?;
        *last = Some((before[..before.len() - from.len()].to_vec(), values.clone()));
        Some(values)
    })
}

fn take_group_value(from: &mut Bytes) -> Option<GroupValue> {
    let kind = from.try_get_u8().ok()?;
    let shares_with = if kind & SHARES_MEMBERS == 0 { None } else { Some(from.try_get_u8().ok()?) };
    let what = match kind & !SHARES_MEMBERS {
        0 => FunctionKind::Count,
        1 => FunctionKind::Sum,
        2 => FunctionKind::Min,
        3 => FunctionKind::Max,
        4 => FunctionKind::Avg,
        5 => FunctionKind::Label,
        6 => FunctionKind::SumOrNull,
        7 => FunctionKind::GroupLabel,
        _ => return None,
    };
    Some(GroupValue { name: take_text(from)?.into(), what, shares_with })
}

fn put_count(out: &mut Vec<u8>, count: usize) {
    out.put_u32(u32::try_from(count).expect("an effect is small"));
}

fn put_bytes(out: &mut Vec<u8>, bytes: &[u8]) {
    put_count(out, bytes.len());
    out.put_slice(bytes);
}

/// Reads a count. A count above the number of remaining bytes is refused, so a forged count reserves little memory.
fn take_count(from: &mut Bytes) -> Option<usize> {
    usize::try_from(from.try_get_u32().ok()?).ok().filter(|&count| count <= from.len())
}

fn take_bytes(from: &mut Bytes) -> Option<Bytes> {
    let length = take_count(from)?;
    Some(from.split_to(length))
}

fn take_text(from: &mut Bytes) -> Option<CompactString> {
    let name = take_bytes(from).filter(|name| name.len() <= PATH_BYTES_MAX)?;
    CompactString::from_utf8(name).ok()
}

/// Folds a list of effects into a shorter one with the same result: of several effects on one row, only the last
/// remains, and several effects on one group are added.
pub fn coalesce(effects: Vec<Effect>) -> Vec<Effect> {
    let mut places: HashMap<(Bytes, Bytes, Option<Bytes>), usize> = HashMap::with_capacity(effects.len());
    let mut rows: Vec<Effect> = Vec::with_capacity(effects.len());
    // Effects that rewrite a row from hidden rows come after all changes of these hidden rows.
    let mut groups: Vec<Effect> = Vec::new();

    for effect in effects {
        let (list, rest) = match &effect.change {
            RowChange::Put { rest, .. } | RowChange::Delete { rest } => (&mut rows, Some(rest.clone())),
            RowChange::Group { .. } | RowChange::Merge { .. } => (&mut groups, None),
        };
        match places.entry((effect.tag.clone(), effect.group(), rest)) {
            Entry::Occupied(place) if list[*place.get()].can_fold(&effect.change) => {
                list[*place.get()].fold(effect.change)
            }
            place => {
                place.insert_entry(list.len());
                list.push(effect);
            }
        }
    }

    rows.extend(groups);
    rows
}

impl Effect {
    /// The key of the row that the effect sets, removes or rewrites. For one of several groups under a tag, that is the
    /// key of the totals, because the key of the visible row depends on them.
    pub fn key(&self) -> Bytes {
        match &self.change {
            RowChange::Put { rest, .. } | RowChange::Delete { rest } => key::under(&self.tag, rest),
            RowChange::Group { group, .. } if !group.is_empty() => Bytes::copy_from_slice(&self.totals_key()),
            RowChange::Group { .. } | RowChange::Merge { .. } => key::under(&self.tag, b""),
        }
    }

    /// The key of the hidden row that holds the totals of the effect's group, if it changes one. It is a transient string.
    #[doc(hidden)]
    pub fn totals_key(&self) -> Bytes {
        key::transient_under(&self.tag, &key::in_group(&self.group(), key::TOTALS))
    }

    /// The group whose totals the effect changes, if its tag has several. Otherwise empty.
    fn group(&self) -> Bytes {
        if let RowChange::Group { group, .. } = &self.change { group.clone() } else { Bytes::new() }
    }

    /// Whether applying the effect searches the members of its tag.
    pub fn reads_members(&self) -> bool {
        match &self.change {
            RowChange::Put { .. } | RowChange::Delete { .. } => false,
            RowChange::Group { told: values, .. } => {
                values.iter().any(|value| matches!(value.what, FunctionKind::Min | FunctionKind::Max))
            }
            RowChange::Merge { .. } => true,
        }
    }

    /// Whether `next`, a change of the same row, can be folded into this one. Changes of a group cannot be folded if
    /// they come from two different definitions.
    fn can_fold(&self, next: &RowChange) -> bool {
        match (&self.change, next) {
            (
                RowChange::Group { label, told: values, .. },
                RowChange::Group { label: next_label, told: next_values, .. },
            ) => (label, values) == (next_label, next_values),
            (RowChange::Group { .. }, _) | (_, RowChange::Group { .. }) => false,
            _ => true,
        }
    }

    fn fold(&mut self, next: RowChange) {
        match (&mut self.change, next) {
            (RowChange::Group { count, sums, .. }, RowChange::Group { count: more, sums: others, .. }) => {
                *count = count.saturating_add(more);
                for (sum, other) in sums.iter_mut().zip(others) {
                    *sum = sum.plus(other);
                }
            }
            (known, next) => *known = next,
        }
    }
}
