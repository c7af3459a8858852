//! Feeds: ranges of a view that a worker updates together, because they are at the same position in a part of a source.
//!
//! Feeds that reach the same position are joined, so that each page is read and projected only once, for all of them.

use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::keyspace::KeyRange;
use trivet_base::runtime::Instant;
use trivet_base::types::{Position, Timestamp};

/// A feed: ranges of the view that are at the same position in the same part of the source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ViewFeed {
    pub source: KeyRange,
    pub position: Position,
    pub views: Vec<KeyRange>,
    /// Whether the last page was full, so that many changes remain. Feeds at later positions do not wait for such a
    /// feed.
    pub is_far_behind: bool,
    /// When the last page was read.
    pub read: Option<Instant>,
    /// The stored positions of the ranges that the last pages have skipped, by their first keys.
    pub quiet: BTreeMap<Bytes, Timestamp>,
    /// Until this time, pages may skip the ranges on which they have no effect, even without delivery marks.
    pub skips_until: Option<Instant>,
}

impl ViewFeed {
    /// A feed of ranges that have stored this position.
    pub fn at(source: KeyRange, position: Position, views: Vec<KeyRange>) -> ViewFeed {
        ViewFeed {
            source,
            position,
            views,
            is_far_behind: false,
            read: None,
            quiet: BTreeMap::new(),
            skips_until: None,
        }
    }

    /// Moves a new feed on to a delivery mark. Its ranges have no effects up to there.
    pub fn quiet_until(self, mark: Timestamp) -> ViewFeed {
        assert!(self.position.step.is_none() && self.position.after < mark, "{:?} is not before {mark}", self.position);
        let quiet = self.views.iter().map(|view| (view.start.clone(), self.position.after)).collect();
        ViewFeed { position: Position::after(mark), quiet, ..self }
    }

    /// The position that a range of the feed has stored.
    pub fn stored(&self, view: &KeyRange) -> Position {
        self.quiet.get(&view.start).map_or_else(|| self.position.clone(), |since| Position::after(*since))
    }

    /// Removes `some` ranges of the view from the feed, starting with number `first` and wrapping around. Returns them
    /// and, if ranges are left, the remaining feed.
    pub fn take_ranges(mut self, first: u64, some: usize) -> (Vec<LostRange>, Option<ViewFeed>) {
        let count = self.views.len();
        let first = usize::try_from(first % count.max(1) as u64).expect("less than the number of ranges");
        self.views.rotate_left(first);

        let rest = self.views.split_off(some.min(count));
        let lost = std::mem::replace(&mut self.views, rest);
        for view in &lost {
            self.quiet.remove(&view.start);
        }

        let lost = lost.into_iter().map(|view| LostRange { view, source: self.source.clone() }).collect();
        (lost, (!self.views.is_empty()).then_some(self))
    }
}

/// A range of the view whose position in a range of the source is unknown, so that the worker has to request it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct LostRange {
    pub view: KeyRange,
    pub source: KeyRange,
}

/// Joins feeds at the same position if they read the same part of the source, or if they read adjacent parts for the
/// same ranges of the view.
pub(super) fn join(feeds: &mut Vec<ViewFeed>) {
    let mut joined: Vec<ViewFeed> = Vec::with_capacity(feeds.len());
    for feed in feeds.drain(..) {
        let same = joined.iter_mut().find(|known| known.source == feed.source && known.position == feed.position);
        match same {
            Some(known) => {
                known.views.extend(feed.views);
                known.is_far_behind &= feed.is_far_behind;
                known.read = known.read.max(feed.read);
                known.quiet.extend(feed.quiet);
                known.skips_until = known.skips_until.min(feed.skips_until);
            }
            None => joined.push(feed),
        }
    }

    // Sorting makes the lists of ranges comparable, and puts each part of the source after its left neighbour.
    joined.iter_mut().for_each(|feed| feed.views.sort());
    joined.sort_by(|one, other| one.source.cmp(&other.source));
    for feed in joined {
        let beside = feeds.iter_mut().find(|known| {
            let between_steps = feed.position.step.is_none() && feed.position != Position::BEGINNING;
            known.source.end == feed.source.start
                && known.position == feed.position
                && between_steps
                && known.views == feed.views
                && known.quiet == feed.quiet
        });
        match beside {
            Some(known) => known.source.end = feed.source.end,
            None => feeds.push(feed),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn feed(source: (&'static str, &'static str), after: u64, views: &[(&'static str, &'static str)]) -> ViewFeed {
        let views = views.iter().map(|&(start, end)| KeyRange::new(start, end)).collect();
        ViewFeed::at(KeyRange::new(source.0, source.1), Position::after(Timestamp(after)), views)
    }

    #[test]
    fn taking_ranges_out_of_a_view_feed_neither_loses_nor_duplicates_any() {
        const NAMES: [&str; 10] = ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j"];
        let whole = feed(("", ""), 7, &NAMES.map(|name| (name, name)));
        let mut asked = std::collections::BTreeSet::new();
        for first in [0, 3, 6, u64::MAX - 6] {
            let (lost, rest) = whole.clone().take_ranges(first, 3);
            assert_eq!(lost.len(), 3);
            let mut all: Vec<_> = lost.iter().map(|lost| lost.view.clone()).collect();
            asked.extend(all.clone());
            all.extend(rest.expect("seven ranges are left").views);
            all.sort();
            assert_eq!(all, whole.views, "each range is there once");
        }
        assert_eq!(asked.len(), whole.views.len());
        let (lost, rest) = whole.take_ranges(5, usize::MAX);
        assert_eq!((lost.len(), rest), (10, None));
    }

    #[test]
    fn view_feeds_at_the_same_source_position_are_joined() {
        let mut feeds = vec![
            feed(("m", "z"), 5, &[("2", "3"), ("1", "2")]),
            feed(("a", "m"), 5, &[("1", "2")]),
            feed(("a", "m"), 5, &[("2", "3")]),
            feed(("a", "m"), 4, &[("3", "4")]),
        ];
        join(&mut feeds);
        assert_eq!(
            feeds,
            [feed(("a", "m"), 5, &[("1", "2"), ("2", "3")]), feed(("a", "m"), 4, &[("3", "4")])].map(|mut feed| {
                if feed.position.after == Timestamp(5) {
                    feed.source.end = "z".into();
                }
                feed
            })
        );
    }
}
