//! What a cluster remembers of the times in which it was a mirror.
//!
//! A mirror's versions tell when it copied a row, not when a client wrote it. So its state at a time can lack earlier
//! writes, and contain parts of transactions. Only its cuts are states that the primary had.

use serde::{Deserialize, Serialize};

use super::{MirrorCut, MirrorRow};
use crate::types::Timestamp;

/// Maximum number of periods that the catalog keeps apart. Beyond it, the two oldest become one.
const PERIODS_MAX: usize = 16;

/// Lower bounds for the writes of a cluster that has taken over from another one. They outlast the pair.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WriteFloor {
    /// When the cluster took over, in milliseconds since 1970. The other cluster may have applied an older request.
    pub requests_from_ms: u64,
    /// The other cluster's version at the last cut. New versions are later.
    pub versions_after: Timestamp,
}

/// The versions between two terms as the primary.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CopiedPeriod {
    /// The last version of the cluster's own history. Zero if it began as a mirror.
    pub after: Timestamp,
    /// The version from which the history is the cluster's own again.
    pub until: Timestamp,
    /// The cluster's version at the last cut.
    pub last_cut: Timestamp,
}

impl CopiedPeriod {
    /// The period of a cluster that still has this role, and this newest cut.
    pub fn of_mirror(row: &MirrorRow, cut: &MirrorCut) -> CopiedPeriod {
        let after = row.cut.as_ref().map_or(Timestamp::ZERO, |first| first.local);
        CopiedPeriod { after, until: cut.restored.unwrap_or(cut.local), last_cut: cut.local }
    }

    /// Whether this moment lies in the period and is not known to be a cut.
    pub fn lacks_state_at(&self, at: Timestamp) -> bool {
        // A moment in the first millisecond of 1970 means the empty table.
        let is_within = at.millis() > 0 && self.after < at && at < self.until;
        is_within && at != self.last_cut && !MirrorCut::is_marked(at)
    }
}

/// The row of the catalog that the takeovers of a cluster leave.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Takeovers {
    /// The bounds from the last takeover.
    #[serde(flatten)]
    pub floor: WriteFloor,
    /// The periods, oldest first. A takeover of version 0.4.0 leaves none.
    #[serde(default)]
    copied: Vec<CopiedPeriod>,
}

impl Takeovers {
    /// The row of a cluster that has never taken over.
    pub(crate) const NONE: Takeovers =
        Takeovers { floor: WriteFloor { requests_from_ms: 0, versions_after: Timestamp::ZERO }, copied: Vec::new() };

    /// The row after a mirror with the row `before` has become the primary with the row `after`.
    pub fn with(&self, before: &MirrorRow, after: &MirrorRow) -> Takeovers {
        let cut = after.cut.as_ref().expect("a cluster takes over at a cut");
        let floor = WriteFloor {
            requests_from_ms: self.floor.requests_from_ms.max(after.since_ms),
            versions_after: self.floor.versions_after.max(cut.source),
        };

        let mut copied: Vec<CopiedPeriod> = self.periods().collect();
        copied.push(CopiedPeriod::of_mirror(before, cut));
        if copied.len() > PERIODS_MAX {
            let oldest = copied.remove(0);
            copied[0].after = oldest.after;
        }
        Takeovers { floor, copied }
    }

    /// The period that [lacks the state](CopiedPeriod::lacks_state_at) at this moment.
    pub fn lacking_state_at(&self, at: Timestamp) -> Option<CopiedPeriod> {
        self.periods().find(|period| period.lacks_state_at(at))
    }

    /// The version from which all history is the cluster's own. Zero if it has never taken over.
    pub fn own_history_from(&self) -> Timestamp {
        self.periods().last().map_or(Timestamp::ZERO, |period| period.until)
    }

    /// After a takeover of version 0.4.0, all history before its time counts as copied.
    fn periods(&self) -> impl Iterator<Item = CopiedPeriod> {
        let until = Timestamp::from_millis(self.floor.requests_from_ms);
        let is_unrecorded = self.copied.is_empty() && until > Timestamp::ZERO;
        let assumed = CopiedPeriod { after: Timestamp::ZERO, until, last_cut: Timestamp::ZERO };
        is_unrecorded.then_some(assumed).into_iter().chain(self.copied.iter().copied())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn time(ms: u64) -> Timestamp {
        Timestamp::from_millis(ms).end_of_millisecond()
    }

    fn row_at(local: Timestamp) -> MirrorRow {
        let cut = MirrorCut { local, ..MirrorCut::default() };
        MirrorRow { cut: Some(cut), since_ms: local.millis() + 1, ..MirrorRow::default() }
    }

    fn after_terms_as_mirror(terms: impl IntoIterator<Item = (u64, u64)>) -> Takeovers {
        let take_over = |known: Takeovers, (from, to)| known.with(&row_at(time(from)), &row_at(time(to).previous()));
        terms.into_iter().fold(Takeovers::default(), take_over)
    }

    #[test]
    fn only_the_times_as_a_mirror_lack_their_state_and_no_cut_does() {
        let takeovers = after_terms_as_mirror([(100, 200), (300, 400)]);
        let lacking: Vec<u64> = (0..500).filter(|&ms| takeovers.lacking_state_at(time(ms)).is_some()).collect();
        assert_eq!(lacking, Vec::from_iter((101..200).chain(301..400)));

        assert!((0..500).all(|ms| takeovers.lacking_state_at(time(ms).previous()).is_none()));
        assert_eq!(takeovers.own_history_from(), time(400).previous());
    }

    #[test]
    fn the_row_is_bounded_and_forgets_no_period() {
        let terms: Vec<(u64, u64)> = (1..100).map(|term| (10 * term, 10 * term + 5)).collect();
        let takeovers = after_terms_as_mirror(terms.clone());
        assert_eq!(takeovers.copied.len(), PERIODS_MAX);
        assert!(terms.iter().all(|&(from, _)| takeovers.lacking_state_at(time(from + 1)).is_some()));
    }

    #[test]
    fn the_row_of_version_0_4_ends_the_copied_history_at_its_time_and_that_version_reads_the_new_row() {
        let released: Takeovers = serde_json::from_str(r#"{"requests_from_ms":5000,"versions_after":7}"#).unwrap();
        let later = released.with(&row_at(time(6_000)), &row_at(time(7_000)));
        for takeovers in [&released, &later] {
            assert!(takeovers.lacking_state_at(time(4_999)).is_some());
            assert!(takeovers.lacking_state_at(time(5_000)).is_none());
        }

        let floor: WriteFloor = serde_json::from_str(&serde_json::to_string(&later).unwrap()).unwrap();
        assert_eq!(floor, WriteFloor { requests_from_ms: 7_001, versions_after: Timestamp(7) });
    }
}
