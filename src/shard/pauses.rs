//! The longest spans of a shard's history in which nothing was written.
//!
//! While the horizon lies in a pause, the rows of each moment in this pause stay whole. So the cut of a quiet view stays
//! readable until its replacement leaves the history. Only reads use the pauses, and a forgotten one only makes a read
//! fail earlier. So replicas may differ in them, as they do beside a build that stores none.

use trivet_base::types::Timestamp;

/// Maximum number of pauses that a shard remembers. A forgotten one is shorter than a fifteenth of the kept history.
const PAUSES_MAX: usize = 16;

/// No version lies strictly between these two timestamps. The default is empty.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Pause {
    pub from: Timestamp,
    pub to: Timestamp,
}

impl Pause {
    fn length(&self) -> u64 {
        self.to.0.saturating_sub(self.from.0)
    }

    /// The span that both pauses share, which may be empty.
    pub(crate) fn overlap(self, other: Pause) -> Pause {
        Pause { from: self.from.max(other.from), to: self.to.min(other.to) }
    }
}

/// Some pauses, the longest first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Pauses([Pause; PAUSES_MAX]);

impl Pauses {
    pub(crate) fn iter(&self) -> impl Iterator<Item = Pause> {
        self.0.into_iter().take_while(|pause| pause.length() > 0)
    }

    /// Adds a pause. If there are too many, the shortest is forgotten.
    pub(crate) fn add(&mut self, pause: Pause) {
        if let Some(place) = self.0.iter().position(|known| known.length() < pause.length()) {
            self.0[place..].rotate_right(1);
            self.0[place] = pause;
        }
    }

    /// Shortens the pause into which a transaction has written late.
    pub(crate) fn interrupt(&mut self, version: Timestamp) {
        let contains = |pause: &Pause| pause.from < version && version < pause.to;
        if self.0.iter().any(contains) {
            *self = self
                .iter()
                .map(|pause| if contains(&pause) { Pause { from: version, ..pause } } else { pause })
                .collect();
        }
    }

    /// Forgets the pauses that the horizon has passed.
    pub(crate) fn trim(&mut self, horizon: Timestamp) {
        *self = self.iter().filter(|pause| horizon < pause.to).collect();
    }

    pub(crate) fn to_log(self) -> Vec<u64> {
        self.iter().flat_map(|pause| [pause.from.0, pause.to.0]).collect()
    }

    pub(crate) fn from_log(stored: &[u64]) -> Pauses {
        stored.as_chunks().0.iter().map(|&[from, to]| Pause { from: Timestamp(from), to: Timestamp(to) }).collect()
    }
}

impl FromIterator<Pause> for Pauses {
    fn from_iter<I: IntoIterator<Item = Pause>>(all: I) -> Pauses {
        let mut pauses = Pauses::default();
        all.into_iter().for_each(|pause| pauses.add(pause));
        pauses
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use trivet_base::types::{Epoch, TableId};

    use super::*;
    use crate::state::State;

    fn minute(number: u64) -> Timestamp {
        Timestamp::from_millis(number * 60_000)
    }

    fn written(start: &'static str, end: &'static str, minutes: impl IntoIterator<Item = u64>) -> State {
        let mut state = State::fresh(TableId(4), start.into(), end.into(), Epoch(1));
        minutes.into_iter().for_each(|number| state.written.note(minute(number)));
        state
    }

    #[test]
    fn the_rows_of_a_quiet_shard_stay_readable_until_their_replacement_leaves_the_history() {
        // Far more short pauses follow than the shard remembers.
        let mut state = written("a", "z", [1].into_iter().chain(120..=179));
        state.raise_horizon(minute(119));
        let mut state = State::decode(state.encode()).expect("decoded");
        assert!(state.has_rows_at(b"a", b"z", minute(1)));
        assert!(!state.has_rows_at(b"a", b"z", minute(1).previous()));

        state.raise_horizon(minute(120));
        assert!(!state.has_rows_at(b"a", b"z", minute(1)));
        assert!(state.has_rows_at(b"a", b"z", minute(120)));
    }

    #[test]
    fn a_merge_keeps_the_pauses_that_both_shards_share() {
        let mut both = written("a", "m", [1, 120, 122, 124]);
        both.take_past(written("m", "z", [2, 3]));
        both.raise_horizon(minute(100));
        assert_eq!([2, 3].map(|number| both.has_rows_at(b"a", b"z", minute(number))), [false, true]);
    }

    proptest! {
        /// The minutes come in any order, as those of transactions that finish late do.
        #[test]
        fn no_pause_hides_a_version_that_may_be_trimmed(
            left in prop::collection::vec(1..200_u64, 0..40),
            right in prop::collection::vec(1..200_u64, 0..4),
            sorted in 0..40_usize,
            horizon in 1..200_u64,
        ) {
            let mut left = left;
            let sorted = sorted.min(left.len());
            left[..sorted].sort_unstable();
            let mut both = written("a", "m", left.clone());
            both.take_past(written("m", "z", right.clone()));
            both.raise_horizon(minute(horizon));

            prop_assert_eq!(&State::decode(both.encode()).expect("decoded"), &both);
            for at in 1..200 {
                let is_replaced = left.iter().chain(&right).any(|&version| at < version && version <= horizon);
                prop_assert!(!(is_replaced && both.has_rows_at(b"a", b"z", minute(at))), "minute {}", at);
            }
        }
    }
}
