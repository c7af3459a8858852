//! Decides when a node that still works should leave the leaderships to others. `vitals` supplies the facts.
//!
//! Both ailments are relative, so a fault that all nodes share moves no leadership:
//!
//! - *A slow disk*: its syncs take at least [`SLOW_SYNC`], and [`SLOWER_FACTOR`] times as long as those of most nodes
//!   with which it shares groups.
//! - *A broken link*: this node gets no answers from a node that a third one reaches. That node cannot follow this one,
//!   and the third can lead both.
//!
//! An ailment must last for [`SLOW_DISK_AFTER`] or [`BROKEN_LINK_AFTER`]. When it has ended, the node keeps giving way for
//! a time that doubles with each relapse. So a disk that is slow only while its node leads causes few transfers.

use std::time::Duration;

use trivet_base::runtime::Instant;

/// A disk whose syncs are shorter is never slow. A rotating disk needs a fifth of this.
pub(super) const SLOW_SYNC: Duration = Duration::from_millis(50);
/// A slow disk needs at least this many times as long as the others.
const SLOWER_FACTOR: u32 = 4;
/// How long a disk must be slow. A shorter delay costs less than the elections.
pub(super) const SLOW_DISK_AFTER: Duration = Duration::from_secs(2);
/// How long a link must be broken. The nodes notice the end or the start of a node up to three seconds apart.
pub(super) const BROKEN_LINK_AFTER: Duration = Duration::from_secs(4);
/// Shortest and longest time for which a node gives way after an ailment has ended.
const HOLD_MIN: Duration = Duration::from_secs(15);
const HOLD_MAX: Duration = Duration::from_secs(8 * 60);
/// An ailment is a relapse unless the node has been fit for this long.
const RELAPSE_WITHIN: Duration = Duration::from_secs(10 * 60);

/// Whether syncs that take `own` are much slower than those of most `others`.
pub(super) fn is_much_slower(own: Duration, others: impl Iterator<Item = Duration>) -> bool {
    let (faster, similar): (Vec<_>, Vec<_>) = others.partition(|other| other.saturating_mul(SLOWER_FACTOR) <= own);
    own >= SLOW_SYNC && faster.len() > similar.len()
}

/// The course of one ailment.
#[derive(Debug)]
pub(super) struct Ailment {
    /// How long the symptom must last.
    after: Duration,
    /// Since when every check has found the symptom.
    symptom_since: Option<Instant>,
    /// The node gives way, or gave way, until this time.
    until: Option<Instant>,
    hold: Duration,
}

impl Ailment {
    /// An ailment that begins when its symptom has lasted for `after`.
    pub fn new(after: Duration) -> Ailment {
        Ailment { after, symptom_since: None, until: None, hold: HOLD_MIN }
    }

    /// Records the result of a check. Returns whether the node gives way.
    pub fn judge(&mut self, has_symptom: bool, now: Instant) -> bool {
        self.symptom_since = has_symptom.then(|| self.symptom_since.unwrap_or(now));

        let gives_way = self.until.is_some_and(|until| now < until);
        let begins = !gives_way && self.is_acute(now);
        if begins {
            let is_relapse = self.until.is_some_and(|until| now < until + RELAPSE_WITHIN);
            self.hold = if is_relapse { HOLD_MAX.min(2 * self.hold) } else { HOLD_MIN };
        }
        if begins || (gives_way && has_symptom) {
            self.until = Some(now + self.hold);
        }
        begins || gives_way
    }

    /// Whether the symptom is present, and has lasted long enough.
    pub fn is_acute(&self, now: Instant) -> bool {
        self.symptom_since.is_some_and(|since| now >= since + self.after)
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn a_disk_is_slow_only_beside_mostly_faster_ones() {
        let is_slow = |own: u64, others: &[u64]| {
            is_much_slower(Duration::from_millis(own), others.iter().copied().map(Duration::from_millis))
        };
        assert!(is_slow(400, &[2, 100]) && is_slow(50, &[1]) && is_slow(400, &[1, 1, 1, 400]));
        assert!(!is_slow(400, &[390, 410]), "all disks are slow");
        assert!(!is_slow(400, &[2, 400]), "each commit needs a slow disk anyway");
        assert!(!is_slow(49, &[1, 1]) && !is_slow(400, &[]));
    }

    #[test]
    fn a_disk_that_is_slow_only_under_leadership_causes_ever_fewer_transfers() {
        let began = Clock::system().now();
        let mut ailment = Ailment::new(SLOW_DISK_AFTER);
        let mut leads = true;
        let mut transfers = Vec::new();
        for second in 0..2_000 {
            let gives_way = ailment.judge(leads, began + Duration::from_secs(second));
            transfers.extend((leads && gives_way).then_some(second));
            leads = !gives_way;
        }
        assert_eq!(transfers, [2, 20, 53, 116, 239, 482, 965, 1_448, 1_931]);
    }

    /// The verdict for each second, computed one period of giving way after the other.
    fn naive_verdicts(symptoms: &[bool]) -> Vec<bool> {
        let seconds = |time: Duration| time.as_secs() as usize;
        let after = seconds(SLOW_DISK_AFTER);
        let has_lasted = |at: &usize| symptoms[at - after..=*at].iter().all(|&symptom| symptom);

        let mut verdicts = vec![false; symptoms.len()];
        let mut last_end = None;
        let mut hold = 0;
        while let Some(begin) = (last_end.unwrap_or(after)..symptoms.len()).find(has_lasted) {
            let is_relapse = last_end.is_some_and(|end| begin - end < seconds(RELAPSE_WITHIN));
            hold = if is_relapse { seconds(HOLD_MAX).min(2 * hold) } else { seconds(HOLD_MIN) };
            let is_over = |at: &usize| !symptoms[at - hold + 1..*at].contains(&true);
            let end = (begin + hold..symptoms.len()).find(is_over).unwrap_or(symptoms.len());
            verdicts[begin..end].fill(true);
            last_end = Some(end);
        }
        verdicts
    }

    #[test]
    fn verdicts_equal_those_of_a_naive_model() {
        for seed in 0..200_u64 {
            let mut state = seed;
            let mut below = |limit: u64| {
                state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
                (state >> 33) % limit
            };
            let run = |_| [vec![true; below(6) as usize], vec![false; 1 << below(11)]].concat();
            let symptoms: Vec<bool> = (0..20).flat_map(run).collect();

            let began = Clock::system().now();
            let mut ailment = Ailment::new(SLOW_DISK_AFTER);
            let judge = |(second, &symptom): (u64, &bool)| ailment.judge(symptom, began + Duration::from_secs(second));
            let verdicts: Vec<bool> = (0..).zip(&symptoms).map(judge).collect();
            assert!(verdicts == naive_verdicts(&symptoms), "seed {seed}");
        }
    }
}
