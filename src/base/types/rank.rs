//! How important a call is. An overloaded node refuses the least important calls first.

use std::str::FromStr;
use std::sync::atomic::{AtomicU64, Ordering};

use super::{Error, Request, Result};

/// Number of ranks in a class. An overloaded node can refuse one part in this many of a class.
const LOTS: u16 = 128;
/// A user keeps the same rank within the class for this long.
const SAME_RANK_MS: u64 = 10 * 60 * 1_000;
/// A scan of at most this many rows probably fills a page for a waiting user.
const SHORT_SCAN_ROWS: usize = 100;

/// How important a call is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Class {
    /// Work that can wait, such as exports and backups. Refused first.
    Bulk,
    /// Everything else.
    Normal,
    /// Calls that a business depends on, such as orders and payments. Refused last.
    Critical,
}

impl Class {
    /// All classes, the least important first.
    pub const ALL: [Class; 3] = [Class::Bulk, Class::Normal, Class::Critical];

    /// The name on the wire, in commands and in metrics.
    pub fn as_str(self) -> &'static str {
        match self {
            Class::Bulk => "bulk",
            Class::Normal => "normal",
            Class::Critical => "critical",
        }
    }

    /// The class of a request whose caller states none: counts, and scans without a limit of at most 100 rows, are
    /// `Bulk`. All other requests are `Normal`.
    pub fn of(request: &Request) -> Class {
        match request {
            Request::Scan(scan) if scan.count_only || !(1..=SHORT_SCAN_ROWS).contains(&scan.rows_max) => Class::Bulk,
            _ => Class::Normal,
        }
    }
}

impl FromStr for Class {
    type Err = Error;

    fn from_str(text: &str) -> Result<Class> {
        Class::ALL
            .into_iter()
            .find(|class| class.as_str() == text)
            .ok_or_else(|| Error::invalid("unknown class: use critical, normal or bulk"))
    }
}

/// The place of a call among all calls. Calls with a higher rank are refused later.
///
/// Within a class, all calls on behalf of one user have the same rank for ten minutes, so that an overloaded cluster
/// serves some users completely instead of all users partly. Calls without a user get changing ranks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Rank(u16);

impl Rank {
    /// The highest rank. Calls of the cluster itself have it, and are never refused.
    pub const TOP: Rank = Rank(1 + 3 * LOTS);

    /// The rank for one lot of a class. Lots that differ by one lead to different ranks.
    pub fn new(class: Class, lot: u64) -> Rank {
        Rank(1 + LOTS * class as u16 + (lot % u64::from(LOTS)) as u16)
    }

    /// A rank for a call without a user. `drawn` counts the calls. Successive calls are distributed evenly over the
    /// class.
    pub fn drawn(class: Class, drawn: &AtomicU64) -> Rank {
        /// Has no factor in common with [`LOTS`], and is about 0.618 of it.
        const STEP: u64 = 79;
        Rank::new(class, drawn.fetch_add(1, Ordering::Relaxed).wrapping_mul(STEP))
    }

    /// The rank of all calls on behalf of this user at this wall time. It is the same on all machines.
    pub fn of_user(class: Class, user: &str, wall_ms: u64) -> Rank {
        let mut hash = crc32fast::Hasher::new();
        hash.update(&(wall_ms / SAME_RANK_MS).to_le_bytes());
        hash.update(user.as_bytes());
        Rank::new(class, (hash.finalize() >> 16).into())
    }

    /// The class that the rank belongs to.
    pub fn class(self) -> Class {
        let class = usize::from((self.0 - 1) / LOTS);
        Class::ALL.get(class).copied().unwrap_or(Class::Critical)
    }

    /// The rank as a number from 1 to that of [`Rank::TOP`].
    pub const fn number(self) -> u16 {
        self.0
    }

    /// The rank with this number. `None` if there is none.
    pub fn from_number(number: u32) -> Option<Rank> {
        u16::try_from(number).ok().map(Rank).filter(|rank| (1..=Rank::TOP.0).contains(&rank.0))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;
    use crate::types::{Read, ScanRequest};

    #[test]
    fn every_rank_of_a_class_is_above_those_of_less_important_classes() {
        for (lower, higher) in [(Class::Bulk, Class::Normal), (Class::Normal, Class::Critical)] {
            let highest = (0..500).map(|lot| Rank::new(lower, lot)).max();
            assert!(highest < (0..500).map(|lot| Rank::new(higher, lot)).min());
        }
        assert!((0..500).all(|lot| Rank::new(Class::Critical, lot) < Rank::TOP));
        for class in Class::ALL {
            assert!((0..500).all(|lot| Rank::new(class, lot).class() == class));
            assert_eq!(class.as_str().parse(), Ok(class));
        }
        assert!("vip".parse::<Class>().is_err());
    }

    #[test]
    fn a_user_has_one_rank_for_ten_minutes_and_users_have_different_ranks() {
        let at = 1_790_000_000_000 / SAME_RANK_MS * SAME_RANK_MS;
        let rank = |user: &str, wall_ms| Rank::of_user(Class::Normal, user, wall_ms);
        assert_eq!(rank("user-42", at), rank("user-42", at + SAME_RANK_MS - 1));
        assert_eq!(rank("user-42", at).number(), 255, "all builds must agree");
        let later: HashSet<_> = (0..20).map(|n| rank("user-42", at + n * SAME_RANK_MS)).collect();
        assert!(later.len() > 10, "no user is refused for ever");
        let users: HashSet<_> = (0..2_000).map(|n| rank(&format!("user-{n}"), at)).collect();
        assert_eq!(users.len(), usize::from(LOTS));
    }

    #[test]
    fn calls_without_a_user_are_distributed_evenly() {
        let drawn = AtomicU64::new(0);
        let ranks: HashSet<_> = (0..LOTS).map(|_| Rank::drawn(Class::Normal, &drawn)).collect();
        assert_eq!(ranks.len(), usize::from(LOTS));
    }

    #[test]
    fn invalid_rank_numbers_are_refused() {
        assert_eq!(Rank::from_number(0), None);
        assert_eq!(Rank::from_number(u32::from(Rank::TOP.number()) + 1), None);
        assert_eq!(Rank::from_number(u32::MAX), None);
        assert_eq!(Rank::from_number(Rank::TOP.number().into()), Some(Rank::TOP));
    }

    #[test]
    fn long_scans_are_bulk_work_unless_the_caller_says_otherwise() {
        let scan = |rows_max, count_only| Request::Scan(ScanRequest { rows_max, count_only, ..ScanRequest::default() });
        assert_eq!(Class::of(&scan(0, false)), Class::Bulk);
        assert_eq!(Class::of(&scan(1_000, false)), Class::Bulk);
        assert_eq!(Class::of(&scan(20, true)), Class::Bulk);
        assert_eq!(Class::of(&scan(20, false)), Class::Normal);
        let read = Read { keys: vec![], level: Default::default(), any_replica: false };
        assert_eq!(Class::of(&Request::Read(read)), Class::Normal);
    }
}
