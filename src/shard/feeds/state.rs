//! The claim of a shard, and the position, the mark and the cut of each part of its range.

use bytes::Bytes;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Error, FedRange, Feed, LinkId, Reason, Result, Timestamp};

use crate::proposing::command::WriteSettings;

/// Maximum number of parts into which feeds may divide a shard. A merge keeps the parts of both shards, because no
/// position may be lost. A feed of a range that a claim has just returned never adds a part.
pub(super) const PARTS_MAX: usize = 16;

/// What a shard knows about the link that feeds its table.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Feeds {
    /// The revision of the catalog that the newest claim, or the write that ended it, has named.
    pub(super) revision: Timestamp,
    pub(super) link: LinkId,
    pub(super) token: u64,
    /// Empty without a claim. Otherwise the parts cover the shard in order, and neighbours differ.
    pub(super) parts: Vec<FedPart>,
}

/// A range with one position, one mark and one cut.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct FedPart {
    pub range: FedRange,
    /// Zero if the range has no mark.
    pub mark: Timestamp,
    /// Zero if the range has no cut.
    pub cut: Timestamp,
}

impl FedPart {
    fn unfed(start: &Bytes, end: &Bytes) -> FedPart {
        FedPart {
            range: FedRange { start: start.clone(), end: end.clone(), position: Bytes::new() },
            mark: Timestamp::ZERO,
            cut: Timestamp::ZERO,
        }
    }
}

impl Feeds {
    /// The link that has claimed the shard. A dropped link stays here until the next write.
    pub fn link(&self) -> Option<LinkId> {
        (!self.parts.is_empty()).then_some(self.link)
    }

    /// Whether a link has fed the shard since its first claim.
    pub fn is_fed(&self) -> bool {
        self.parts.iter().any(|part| !part.range.position.is_empty() || part.cut != Timestamp::ZERO)
    }

    /// The oldest mark of the shard. `None` unless all its keys have one.
    pub fn mark(&self) -> Option<Timestamp> {
        self.parts.iter().map(|part| part.mark).min().filter(|&mark| mark != Timestamp::ZERO)
    }

    /// The newest [cut](Feed::cut) that the shard has received. `None` unless all its keys have one.
    pub fn cut(&self) -> Option<Timestamp> {
        let mut cuts = self.parts.iter().map(|part| part.cut);
        cuts.clone().max().filter(|_| cuts.all(|cut| cut != Timestamp::ZERO))
    }

    /// The positions within `[start, end)`, in as few ranges as possible.
    pub fn ranges(&self, start: &Bytes, end: &Bytes) -> Vec<FedRange> {
        let mut parts = split_off(&mut self.parts.clone(), start);
        split_off(&mut parts, end);
        for part in &mut parts {
            part.mark = Timestamp::ZERO;
            part.cut = Timestamp::ZERO;
        }
        coalesce(&mut parts);
        parts.into_iter().map(|part| part.range).collect()
    }

    pub(super) fn is_claimed_by(&self, link: LinkId, token: u64) -> bool {
        self.link() == Some(link) && (token == self.token || planted::is(Bug::OldFeedToken))
    }

    /// Applies a claim of the shard with this range.
    pub(super) fn claim(
        &mut self,
        link: LinkId,
        token: u64,
        revision: Timestamp,
        (start, end): (&Bytes, &Bytes),
    ) -> Result<()> {
        let is_same = self.link() == Some(link);
        if is_same && (token >= self.token || planted::is(Bug::OldFeedToken)) {
            self.token = token;
            self.revision = self.revision.max(revision);
        } else if !is_same && revision > self.revision {
            *self = Feeds { revision, link, token, parts: vec![FedPart::unfed(start, end)] };
        } else {
            return Err(superseded());
        }
        Ok(())
    }

    /// Gives the range of a feed its new position and mark. Returns false, and changes nothing, if the feed is refused.
    pub(super) fn advance(&mut self, feed: &Feed) -> bool {
        // Work on a copy, because the feed is also refused if it would leave too many parts.
        let mut parts = self.parts.clone();
        let after = split_off(&mut parts, &feed.end);
        let mut within = split_off(&mut parts, &feed.start);
        let is_at = !within.is_empty() && within.iter().all(|part| part.range.position == feed.from);
        if !is_at || !self.is_claimed_by(feed.link, feed.token) {
            return false;
        }

        for part in &mut within {
            // A slice would keep the whole log entry in memory.
            part.range.position = Bytes::copy_from_slice(&feed.to);
            part.mark = feed.mark.unwrap_or(part.mark);
            if feed.cut != Some(Timestamp::ZERO) {
                part.cut = feed.cut.unwrap_or_default();
            }
        }

        parts.extend(within.into_iter().chain(after));
        coalesce(&mut parts);
        let fits = parts.len() <= PARTS_MAX.max(self.parts.len());
        if fits {
            self.parts = parts;
        }
        fits
    }

    /// Refuses a client's write whose node did not know the link of the claim yet. The node then tries again, and finds
    /// the link in its catalog.
    pub(crate) fn check_write(&self, settings: &WriteSettings) -> Result<()> {
        if self.link().is_some() && settings.unfed_at.is_some_and(|revision| revision <= self.revision) {
            let text = "a link has claimed the table since the write was routed; nothing was changed: try again";
            return Err(Error::new(Reason::WrongEpoch, text));
        }
        Ok(())
    }

    /// Ends the claim if a write shows that the link was dropped.
    pub(crate) fn release(&mut self, settings: &WriteSettings) {
        if let Some(revision) = settings.unfed_at.filter(|&revision| self.link().is_some() && revision > self.revision)
        {
            *self = Feeds { revision, ..Feeds::default() };
        }
    }

    /// Removes and returns the right part, for the child of a split.
    pub(crate) fn split_off(&mut self, at: &Bytes) -> Feeds {
        Feeds { parts: split_off(&mut self.parts, at), ..*self }
    }

    /// Adds the shard `[middle, end)` to the shard `[start, middle)`. The later claim, or end of a claim, covers both.
    pub(crate) fn append(&mut self, mut right: Feeds, [start, middle, end]: [&Bytes; 3]) {
        if self.link() != right.link() {
            let (earlier, later, unfed) = match self.revision < right.revision {
                true => (&mut *self, &right, FedPart::unfed(start, middle)),
                false => (&mut right, &*self, FedPart::unfed(middle, end)),
            };
            *earlier = Feeds { parts: later.link().map(|_| unfed).into_iter().collect(), ..*later };
        }

        self.revision = self.revision.max(right.revision);
        self.token = self.token.max(right.token);
        self.parts.append(&mut right.parts);
        coalesce(&mut self.parts);
    }
}

/// Removes and returns the parts from the key `at` on.
fn split_off(parts: &mut Vec<FedPart>, at: &Bytes) -> Vec<FedPart> {
    let mut right = parts.split_off(parts.partition_point(|part| part.range.end <= *at));
    if let Some(first) = right.first_mut().filter(|first| first.range.start < *at) {
        let mut left = first.clone();
        left.range.end = Bytes::copy_from_slice(at);
        first.range.start = left.range.end.clone();
        parts.push(left);
    }
    right
}

/// Joins neighbours that have the same position, mark and cut.
fn coalesce(parts: &mut Vec<FedPart>) {
    parts.dedup_by(|next, part| {
        assert!(part.range.end == next.range.start, "the parts of a fed shard have a gap");
        let is_equal = (next.mark, next.cut) == (part.mark, part.cut) && next.range.position == part.range.position;
        if is_equal {
            part.range.end = next.range.end.clone();
        }
        is_equal
    });
}

/// The refusal of a claim.
pub(super) fn superseded() -> Error {
    Error::new(Reason::PreconditionFailed, "a later runner has claimed the table, or the link was dropped")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cut_survives_new_runners_splits_and_merges_but_not_a_runner_without_cuts() {
        let [start, middle, end] = ["a", "m", "z"].map(Bytes::from);
        let feed = |token, end: &Bytes, cut: Option<u64>| Feed {
            token,
            start: start.clone(),
            end: end.clone(),
            cut: cut.map(Timestamp),
            ..Feed::default()
        };
        let mut feeds = Feeds::default();
        for (token, cut) in [(1, 7), (2, 0)] {
            feeds.claim(LinkId::default(), token, Timestamp(1), (&start, &end)).unwrap();
            assert!(feeds.advance(&feed(token, &end, Some(cut))));
        }

        let right = feeds.split_off(&middle);
        assert_eq!(right.cut(), Some(Timestamp(7)));
        assert!(feeds.advance(&feed(2, &middle, Some(9))));
        feeds.append(right, [&start, &middle, &end]);
        assert_eq!(Feeds::from_log(feeds.to_log().unwrap()).cut(), Some(Timestamp(9)));
        assert_eq!(feeds.ranges(&start, &end).len(), 1);

        assert!(feeds.advance(&feed(2, &middle, None)));
        assert_eq!(feeds.cut(), None);
    }
}
