//! The times of a shard's feeds, in bounded memory.

use std::collections::VecDeque;
use std::time::Duration;

use trivet_base::runtime::Instant;
use trivet_base::types::Timestamp;

/// Maximum number of feeds remembered for one shard.
const FEEDS_MAX: usize = 64;
/// Feeds up to this long before the mark are kept, for followers that have an earlier mark.
const BEFORE_MARK: Duration = Duration::from_secs(2);

/// Pairs of a version and a time, ascending in both. No feed from that version on was acknowledged before that time.
#[derive(Clone, Default)]
pub(super) struct Timeline(VecDeque<(Timestamp, Instant)>);

impl Timeline {
    /// Adds a feed. The time of the shard's `mark` stays exact, however long the mark stands still.
    pub(super) fn add(&mut self, version: Timestamp, time: Instant, mark: Option<Timestamp>) {
        if self.reaches(version) {
            return;
        }

        let time = self.0.back().map_or(time, |&(_, last)| last.max(time));
        if let Some(marked) = mark.and_then(|mark| self.time_of(mark)) {
            let outdated = self.0.partition_point(|&(_, time)| time + BEFORE_MARK < marked);
            self.0.drain(..outdated);
        }

        if self.0.len() >= FEEDS_MAX {
            let marked = mark.and_then(|mark| self.place_of(mark));
            let places = (1..self.0.len() - 1).filter(|&place| Some(place) != marked);
            if let Some(place) = densest(places, |place| self.0[place].1, time) {
                self.0.remove(place);
            }
        }

        self.0.push_back((version, time));
        assert!(self.0.len() <= FEEDS_MAX, "{} feeds of a shard are remembered", self.0.len());
    }

    /// The latest known time before the acknowledgement of this feed.
    pub(super) fn time_of(&self, version: Timestamp) -> Option<Instant> {
        self.place_of(version).map(|place| self.0[place].1)
    }

    /// The version of the newest known feed.
    pub(super) fn newest(&self) -> Option<Timestamp> {
        self.0.back().map(|&(version, _)| version)
    }

    /// Whether this feed or a later one is known.
    pub(super) fn reaches(&self, version: Timestamp) -> bool {
        self.newest() >= Some(version)
    }

    /// The feeds that give the times of this mark and of later ones.
    pub(super) fn since(&self, mark: Timestamp) -> impl Iterator<Item = (Timestamp, Instant)> {
        self.0.iter().skip(self.place_of(mark).unwrap_or(0)).copied()
    }

    fn place_of(&self, version: Timestamp) -> Option<usize> {
        self.0.partition_point(|&(known, _)| known <= version).checked_sub(1)
    }
}

/// Chooses the entry to drop from a full list of ascending times: the one whose neighbours are closest to each other in
/// proportion to their age. So the age grows by a similar factor from each entry to the next older one.
pub fn densest(places: impl Iterator<Item = usize>, time: impl Fn(usize) -> Instant, now: Instant) -> Option<usize> {
    let gap = |place: usize| {
        let older = time(place - 1);
        let newer = time(place + 1);
        (newer - older).div_duration_f64((now - older).max(Duration::from_nanos(1)))
    };
    places.min_by(|&one, &other| gap(one).total_cmp(&gap(other)))
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    const EVERY: Duration = Duration::from_millis(5);

    #[test]
    fn the_age_of_a_mark_is_never_too_small_and_at_most_a_third_too_great() {
        let began = Clock::system().now();
        for lag in [1, 50, 2_000] {
            let mut timeline = Timeline::default();
            let mut mark = None;
            for feed in 0..5_000u32 {
                let now = began + EVERY * feed;
                timeline.add(Timestamp(feed.into()), now, mark);
                if let Some(marked) = feed.checked_sub(lag).filter(|marked| marked % 50 == 0) {
                    let stated = now - timeline.time_of(*mark.insert(Timestamp(marked.into()))).expect("a time");
                    assert!((EVERY * lag..=EVERY * lag * 4 / 3).contains(&stated), "{stated:?} at {feed}, lag {lag}");
                }
            }
        }
    }

    #[test]
    fn an_unchanged_mark_keeps_its_time() {
        let mut timeline = Timeline::default();
        let began = Clock::system().now();
        let mark = Timestamp(20);
        for feed in 10..2_000u32 {
            timeline.add(Timestamp(feed.into()), began + EVERY * feed, (feed > 20).then_some(mark));
        }
        assert_eq!(timeline.since(mark).next(), Some((mark, began + EVERY * 20)));
        assert_eq!(timeline.time_of(Timestamp(9)), None, "another leader has proposed this feed");
    }
}
