//! Decides by majority which members' wall clocks are wrong, and which time a node stamps versions with.
//!
//! Each clock is given as the number of milliseconds by which it is ahead of this node's steady clock, which cannot be
//! set. For a correct clock, this number is constant.
//!
//! *A node's time* is the wall time that it stamps versions with (`runtime::Timekeeper`). It can differ from the wall
//! clock of the machine. Two rules correct it:
//!
//! - If the times of most nodes agree with each other but not with this node's time, this node's time is wrong, for
//!   example because the node was just started or was paused. The node adopts the majority's time at once.
//! - If the machine clocks of most members agree on a time that differs from this node's time, these clocks were all
//!   set to that time, rightly or wrongly. The node adopts the new time after [`NEW_TIME_AFTER`].
//!
//! Without a majority, a node that has a confirmed time keeps it. A node that has just started has none. It follows
//! most of the members that answer. If they do not agree either, its time is *contested*, and it writes nothing.

use std::time::{Duration, Instant};

use crate::types::TimeTrust;

/// Clocks agree if they differ by at most this many milliseconds. Synchronized clocks differ by far less. A difference
/// of this size hardly matters for a time to live or a history window.
pub const CLOCKS_AGREE_MS: u64 = 5_000;
/// If a machine's clock is off by more than this many milliseconds, the cluster status reports it, and its node stamps
/// versions with the majority's time.
pub const CLOCK_NOTED_MS: u64 = 500;
/// A node adopts a new time only after most machines have shown it for this long. Otherwise a time server that is wrong
/// for a moment would leave timestamps from the future behind.
pub const NEW_TIME_AFTER: Duration = Duration::from_secs(60);

/// The clocks of another member, in milliseconds by which they are ahead of this node's steady clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Clocks {
    /// The wall clock of the member's machine.
    pub machine: i64,
    /// The member's time, which it stamps versions with. `None` until a majority has confirmed this time since the
    /// member started.
    pub kept: Option<i64>,
}

/// The result of one comparison of the members' clocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Judgement {
    /// This node's time from now on, in milliseconds ahead of its steady clock.
    pub kept: i64,
    /// The time that the machine clocks of a majority agree on, in milliseconds ahead of this node's steady clock.
    pub agreed: Option<i64>,
    /// Whether the machine clocks of a majority agree on a time that differs from this node's time, and
    /// [`NEW_TIME_AFTER`] has not passed yet.
    pub disputed: bool,
}

/// Judges the members' clocks repeatedly, and remembers since when they disagree with this node's time.
#[derive(Debug, Default)]
pub struct ClockJudge {
    confirmed: bool,
    disputed_since: Option<Instant>,
    /// Whether most clocks agreed in the last comparison that another member answered. It matters until `confirmed`.
    answers_agreed: Option<bool>,
}

/// Whether two clocks agree. Both are given in milliseconds ahead of the same steady clock.
pub fn clocks_agree(one: i64, other: i64) -> bool {
    one.abs_diff(other) <= CLOCKS_AGREE_MS
}

/// Formats the difference between two clocks, for example "8.0 h ahead of" or "12.5 s behind".
pub fn apart(ahead_ms: i64) -> String {
    let seconds = ahead_ms.unsigned_abs() as f64 / 1e3;
    let (number, unit) = match seconds {
        hours if hours >= 3_600.0 => (hours / 3_600.0, "h"),
        minutes if minutes >= 120.0 => (minutes / 60.0, "min"),
        seconds => (seconds, "s"),
    };
    format!("{number:.1} {unit} {}", if ahead_ms < 0 { "behind" } else { "ahead of" })
}

/// The median of the largest set of clocks that agree, if the set holds more than half of all `members`.
fn majority(clocks: impl Iterator<Item = i64>, members: usize) -> Option<i64> {
    let mut clocks: Vec<i64> = clocks.collect();
    clocks.sort_unstable();
    let sets = (0..clocks.len()).map(|first| {
        let end = clocks.partition_point(|&clock| clock <= clocks[first] || clocks_agree(clock, clocks[first]));
        &clocks[first..end]
    });

    // If several sets are equally large, the one with the smallest spread wins.
    let spread = |set: &[i64]| set.last().zip(set.first()).map_or(0, |(last, first)| last.abs_diff(*first));
    let largest = sets.max_by_key(|set| (set.len(), std::cmp::Reverse(spread(set))))?;
    (2 * largest.len() > members).then(|| largest[(largest.len() - 1) / 2])
}

impl ClockJudge {
    /// Whether a majority has confirmed this node's time since it started.
    pub fn is_confirmed(&self) -> bool {
        self.confirmed
    }

    /// How far this node may rely on its time.
    #[doc(hidden)]
    pub fn trust(&self) -> TimeTrust {
        match (self.confirmed, self.answers_agreed) {
            (true, _) | (false, Some(true)) => TimeTrust::Trusted,
            (false, Some(false)) => TimeTrust::Contested,
            (false, None) => TimeTrust::Unchecked,
        }
    }

    /// Compares the clocks of the members and decides what this node's time is from now on.
    ///
    /// `machine` is this machine's wall clock, and `kept` is this node's time, both in milliseconds ahead of the steady
    /// clock. `others` contains the clocks of the members that answered. `members` counts all members, including this
    /// one.
    pub fn judge(
        &mut self,
        (machine, kept): (i64, i64),
        others: &[Clocks],
        members: usize,
        now: impl Into<Instant>,
    ) -> Judgement {
        let now = now.into();
        let machines = others.iter().map(|clocks| clocks.machine).chain([machine]);
        let agreed = majority(machines.clone(), members);
        // If this machine's clock is close to the right time, use this clock.
        let followed = |right: i64| if machine.abs_diff(right) <= CLOCK_NOTED_MS { machine } else { right };
        let confirmed = others.iter().filter_map(|clocks| clocks.kept);

        if !self.confirmed {
            // The cluster's versions are already stamped with the confirmed times of other members, so a majority of
            // these times decides. The machine clocks count only if there is no such majority.
            let right = majority(confirmed.clone(), confirmed.count()).or(agreed);
            self.confirmed = right.is_some();

            // The voters of a shard can be a minority of the members, and must work if their clocks agree.
            let likely = majority(machines, others.len() + 1).filter(|_| !others.is_empty());
            if !others.is_empty() {
                self.answers_agreed = Some(likely.is_some());
            }
            return Judgement { kept: followed(right.or(likely).unwrap_or(kept)), agreed, disputed: false };
        }

        let others_keep = majority(confirmed.chain([kept]), members).filter(|&right| !clocks_agree(right, kept));
        let (kept, disputed) = match agreed {
            Some(agreed) if clocks_agree(agreed, kept) => (followed(agreed), false),
            Some(agreed) => {
                let since = *self.disputed_since.get_or_insert(now);
                let believed = now.saturating_duration_since(since) >= NEW_TIME_AFTER;
                if believed { (followed(agreed), false) } else { (others_keep.unwrap_or(kept), true) }
            }
            None => (followed(others_keep.unwrap_or(kept)), false),
        };

        if !disputed {
            self.disputed_since = None;
        }
        Judgement { kept, agreed, disputed }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOURS: i64 = 8 * 3_600_000;

    fn running(machine: i64, kept: i64) -> Clocks {
        Clocks { machine, kept: Some(kept) }
    }

    fn started(machine: i64) -> Clocks {
        Clocks { machine, kept: None }
    }

    /// Compares the clocks once. `confirmed` means that a majority has already confirmed this node's time; otherwise
    /// the node was just started.
    #[allow(clippy::disallowed_methods, reason = "any start time will do")]
    fn judge(confirmed: bool, mine: (i64, i64), others: &[Clocks], members: usize) -> Judgement {
        ClockJudge { confirmed, ..ClockJudge::default() }.judge(mine, others, members, Instant::now())
    }

    #[test]
    fn one_wrong_clock_does_not_shift_version_timestamps() {
        for off in [HOURS, -HOURS] {
            let of_the_wrong_one = judge(true, (off, 0), &[running(3, 3), running(-2, -2)], 3);
            assert_eq!(of_the_wrong_one, Judgement { kept: -2, agreed: Some(-2), disputed: false });
            let of_another = judge(true, (3, 3), &[running(off, 0), running(-2, -2)], 3);
            assert_eq!(of_another, Judgement { kept: 3, agreed: Some(-2), disputed: false });
        }
    }

    #[test]
    fn a_node_that_starts_with_a_wrong_clock_adopts_the_majority_time() {
        let at_start = |machine, others: &[Clocks]| judge(false, (machine, machine), others, 3).kept;
        assert_eq!(at_start(HOURS, &[running(3, 3), running(0, 0)]), 0);
        assert_eq!(at_start(HOURS, &[running(3, 3)]), 3, "one confirmed member is enough");
        assert_eq!(at_start(HOURS, &[running(HOURS, 3), running(HOURS, 0)]), 0, "kept times come first");
        // All members start at once, and most machine clocks are right.
        assert_eq!(at_start(HOURS, &[started(3), started(0)]), 0);
        assert_eq!(at_start(1, &[started(3), started(HOURS)]), 1);
    }

    #[test]
    fn a_node_that_started_alone_adopts_the_majority_time_when_others_respond() {
        let mut first = ClockJudge::default();
        #[allow(clippy::disallowed_methods, reason = "any start time will do")]
        let now = Instant::now();
        assert_eq!(first.judge((HOURS, HOURS), &[], 3, now).kept, HOURS);
        assert!(!first.is_confirmed());
        // The node adopts the others' time as soon as they answer.
        assert_eq!(first.judge((HOURS, HOURS), &[started(0), started(0)], 3, now).kept, 0);
        assert!(first.is_confirmed());
    }

    #[test]
    #[allow(clippy::disallowed_methods, reason = "any start time will do")]
    fn a_started_node_trusts_its_time_only_if_most_answers_agree() {
        use TimeTrust::{Contested, Trusted, Unchecked};
        let after = |comparisons: &[&[Clocks]], members: usize| {
            let mut judge = ClockJudge::default();
            let compare = |kept, others: &&[Clocks]| judge.judge((HOURS, kept), others, members, Instant::now()).kept;
            let kept = comparisons.iter().fold(HOURS, compare);
            (judge.trust(), kept)
        };

        assert_eq!(after(&[&[]], 1), (Trusted, HOURS));
        assert_eq!(after(&[&[]], 3), (Unchecked, HOURS));
        assert_eq!(after(&[&[started(0)]], 3), (Contested, HOURS));
        assert_eq!(after(&[&[started(0)], &[]], 3), (Contested, HOURS), "a lost answer decides nothing");
        assert_eq!(after(&[&[started(0)], &[started(HOURS)]], 3), (Trusted, HOURS));
        assert_eq!(after(&[&[started(0)], &[started(0), started(0)]], 3), (Trusted, 0));
        assert_eq!(after(&[&[started(HOURS)], &[started(0)]], 3), (Trusted, HOURS), "a confirmed time stays");
        assert_eq!(after(&[&[started(0), started(0)]], 9), (Trusted, 0), "a minority of the members agrees");
    }

    #[test]
    fn a_node_that_was_paused_adopts_the_majority_time_at_once() {
        let paused = judge(true, (0, -HOURS), &[running(0, 0), running(0, 0)], 3);
        assert_eq!((paused.kept, paused.agreed), (0, Some(0)));
    }

    #[test]
    #[allow(clippy::disallowed_methods, reason = "any start time will do")]
    fn a_node_adopts_a_clock_change_of_most_machines_only_after_a_minute() {
        let began = Instant::now();
        let second = Duration::from_secs(1);
        for members in [1, 3] {
            let mut judge = ClockJudge { confirmed: true, ..ClockJudge::default() };
            let mut at = |machine: i64, seconds: u32| {
                let others = vec![running(machine, 0); members - 1];
                judge.judge((machine, 0), &others, members, began + second * seconds)
            };
            let disputed = Judgement { kept: 0, agreed: Some(HOURS), disputed: true };
            assert_eq!(at(HOURS, 0), disputed);
            assert_eq!(at(HOURS, 45), disputed);
            assert_eq!(at(0, 46), Judgement { kept: 0, agreed: Some(0), disputed: false });
            assert_eq!(at(HOURS, 50), disputed, "the minute starts again");
            assert_eq!(at(HOURS, 109), disputed);
            assert_eq!(at(HOURS, 110), Judgement { kept: HOURS, agreed: Some(HOURS), disputed: false });
        }
    }

    #[test]
    fn without_a_majority_a_node_keeps_its_own_time() {
        let alone = judge(true, (HOURS, 0), &[], 3);
        assert_eq!(alone, Judgement { kept: 0, agreed: None, disputed: false });
        let two = judge(true, (HOURS, 0), &[running(0, 0)], 2);
        assert_eq!(two, Judgement { kept: 0, agreed: None, disputed: false });
        assert_eq!(judge(true, (200, 0), &[], 3).kept, 200, "a small correction is followed");
    }

    #[test]
    fn clock_differences_are_formatted_with_unit_and_direction() {
        let said = [HOURS, -45_000, 1_234, -600_000].map(apart);
        assert_eq!(said, ["8.0 h ahead of", "45.0 s behind", "1.2 s ahead of", "10.0 min behind"]);
    }

    #[test]
    fn the_largest_set_of_agreeing_clocks_determines_the_majority_time() {
        let of = |clocks: &[i64], members| majority(clocks.iter().copied(), members);
        assert_eq!(of(&[], 1), None);
        assert_eq!(of(&[7], 1), Some(7));
        assert_eq!(of(&[0, 1, 2, HOURS, -HOURS], 5), Some(1));
        assert_eq!(of(&[0, 1, HOURS, HOURS + 1], 4), None);
        assert_eq!(of(&[-4_000, 0, 4_500], 3), Some(-4_000));
        assert_eq!(of(&[i64::MIN, i64::MAX, 0], 3), None, "extreme clocks do not overflow");
    }
}
