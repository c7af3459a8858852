//! Records which partitions of a view lack a document or a value, so that their reads can fail.
//!
//! Such a document leaves a *gap*: a hidden row under the tag of each partition that it belongs to (`gap_finder`). So a
//! read finds the gap in the shard and at the version of its own rows, and the gap ends with the document's correction.
//!
//! Two documents for one part of a merged document are a gap too. Neither can know of the other, so this gap has no row
//! of its own. The members of the part show it.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use trivet_base::text::show;

use super::contribution::Contribution;
use super::excerpt::clipped;
use super::join_side::stable_hash;
use super::key::{self, GAP, HIDDEN, SOLE_MEMBER, VIEW_KEY_BYTES_MAX};

/// A document of which a partition lacks everything, or a value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Gap {
    /// The position of its source in the definition. `None` for the row of one of the view's own groups.
    pub source: Option<usize>,
    /// The beginning of its key, as people read it.
    pub key: String,
    /// Why the view cannot use it. Names fields and keys, and contains no values.
    pub why: String,
}

/// The document that leaves gaps, and the step that records them.
pub(crate) struct GapCause<'a> {
    pub step: usize,
    /// As in [`Gap`].
    pub source: Option<usize>,
    pub key: &'a [u8],
    /// Tells apart the pieces of one document.
    pub piece: Option<&'a str>,
}

impl GapCause<'_> {
    /// The row of the gap in one partition. `None` if the tag leaves no space in a key.
    pub fn row(&self, tag: String, why: &str) -> Option<Contribution> {
        // A hash, because a key that is too long can be the very reason.
        let name = stable_hash(&[self.piece.unwrap_or_default().as_bytes(), b"\0", self.key].concat());
        let name = format!("{}:{}/{name:016x}", self.step, self.source.unwrap_or_default());
        let rest = [&[HIDDEN, GAP], name.as_bytes()].concat();

        let gap = Gap { source: self.source, key: clipped(&show(self.key)), why: why.to_owned() };
        let value = serde_json::to_vec(&gap).expect("a gap is plain data");
        let fits = tag.len() + 2 + rest.len() <= VIEW_KEY_BYTES_MAX;
        fits.then(|| Contribution::new(tag.into(), vec![(rest.into(), value.into())], 0, vec![]))
    }
}

impl Contribution {
    /// Whether it is the row of a gap, which adds nothing to a group.
    pub(crate) fn is_gap(&self) -> bool {
        self.rows.first().is_some_and(|(rest, _)| is_gap_rest(rest))
    }
}

/// If a key with this part after the tag is that of a gap: the step that records it.
pub(crate) fn step_of(rest: &[u8]) -> Option<usize> {
    let number = rest.strip_prefix(&[HIDDEN, GAP])?.split(|&byte| byte == b':').next()?;
    std::str::from_utf8(number).ok()?.parse().ok()
}

/// Whether a key with this part after the tag is that of a gap.
pub(crate) fn is_gap_rest(rest: &[u8]) -> bool {
    rest.starts_with(&[HIDDEN, GAP])
}

/// Finds the gaps among the stored rows of a view, which it gets in ascending or descending order.
#[derive(Default)]
pub struct GapSearch {
    /// The key of the last member of a merged document.
    member: Option<Bytes>,
}

impl GapSearch {
    /// The range of the keys that can show the gaps of the partition with this tag.
    pub fn range_of(tag: &[u8]) -> (Bytes, Bytes) {
        (key::under(tag, &[HIDDEN, SOLE_MEMBER]), key::under(tag, &[HIDDEN, GAP + 1]))
    }

    /// Whether a key lies in such a range.
    pub fn examines(key: &[u8]) -> bool {
        key::split_key(key).is_some_and(|(_, rest)| matches!(rest, [HIDDEN, SOLE_MEMBER | GAP, ..]))
    }

    /// Adds the next row, and returns the gap that it shows.
    pub fn add(&mut self, key: &Bytes, value: &[u8]) -> Option<Gap> {
        if is_gap_rest(key::split_key(key)?.1) {
            let why = "the record of its omission is damaged, which `trivet view verify --repair` corrects".to_owned();
            return Some(serde_json::from_slice(value).unwrap_or(Gap { source: None, key: "?".to_owned(), why }));
        }

        let (tag, source, own) = sole_member(key)?;
        let former = self.member.replace(key.clone())?;
        let (.., other) = sole_member(&former).filter(|other| (other.0, other.1) == (tag, source))?;
        let why = format!(
            "{} belongs to the same merged document, which takes one row of each source",
            clipped(&show(own.min(other)))
        );
        Some(Gap { source: Some(source), key: clipped(&show(own.max(other))), why })
    }
}

/// The tag, the source and the document's key of a member that must be the only one of its part.
fn sole_member(key: &[u8]) -> Option<(&[u8], usize, &[u8])> {
    let (tag, rest) = key::split_key(key)?;
    let mut names = rest.strip_prefix(&[HIDDEN, SOLE_MEMBER])?.splitn(2, |&byte| byte == b'/');
    let source = std::str::from_utf8(names.next()?).ok()?.parse().ok()?;
    Some((tag, source, names.next()?))
}
