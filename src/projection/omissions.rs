//! Counts the documents that a view leaves out, and those of which it ignores a value.
//!
//! Each step keeps its counts as one hidden group. A document adds to it like to any other group, so the counts are
//! exact, and comparisons check and repair them.

use std::ops::AddAssign;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::average::counted;
use super::decimal::Decimal;
use super::effect::{FunctionKind, GroupValue, RowChange};

/// The beginning of the group's tag, which the number of its step follows.
const TAG_PREFIX: &str = "\u{1}omitted";
/// The number of sums in the group.
pub(crate) const SUM_COUNT: usize = 2;

/// What a view lacks of its sources.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Omissions {
    /// The bad documents, which the view leaves out.
    pub documents: u64,
    /// The other documents with a value that the view cannot use, and counts as null.
    pub values: u64,
}

impl Omissions {
    /// Reads the row at [`Projector::omissions_key`](crate::Projector::omissions_key). `None` if it is damaged.
    pub fn parse(row: &[u8]) -> Option<Omissions> {
        serde_json::from_slice(row).ok()
    }

    /// The counts as the sums of the group.
    pub(crate) fn sums(self) -> Vec<Decimal> {
        vec![counted(self.documents as usize), counted(self.values as usize)]
    }
}

impl AddAssign for Omissions {
    fn add_assign(&mut self, other: Omissions) {
        self.documents = self.documents.saturating_add(other.documents);
        self.values = self.values.saturating_add(other.values);
    }
}

/// The tag of the group that has the counts of a step.
pub(crate) fn tag_of_step(step: usize) -> Bytes {
    format!("{TAG_PREFIX}{step}").into()
}

/// Whether a tag is that of such a group. The view's own kind does not apply to it.
pub(crate) fn is_tag(tag: &[u8]) -> bool {
    tag.starts_with(TAG_PREFIX.as_bytes())
}

/// The change that adds to the counts.
pub(crate) fn group_change(count: i64, sums: Vec<Decimal>) -> RowChange {
    let value = |name: &str| GroupValue { name: name.to_owned(), what: FunctionKind::Sum, shares_with: None };
    let values = vec![value("documents"), value("values")];
    RowChange::Group { group: Bytes::new(), label: "".into(), told: values.into(), count, sums }
}
