//! The timestamp that identifies a version: a 64-bit hybrid logical clock reading.

use std::fmt;

/// A hybrid logical clock reading (Kulkarni et al. 2014): 48 bits of milliseconds since 1970, 16 bits of counter.
///
/// The timestamps of a shard only grow, whatever the clocks do: the leader stamps each log entry with the time at which
/// it proposes the entry. A replica that applies the entry uses `max(stamped, last + 1)`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, serde::Serialize, serde::Deserialize)]
#[serde(transparent)]
pub struct Timestamp(pub u64);

impl Timestamp {
    /// Before every version.
    pub const ZERO: Timestamp = Timestamp(0);
    /// After every version; as a read position it means "the newest".
    pub const MAX: Timestamp = Timestamp(u64::MAX);
    /// The gRPC metadata in which a write names the newest version that its caller has seen.
    pub const SEEN_HEADER: &str = "trivet-seen";
    const COUNTER_BITS: u32 = 16;

    /// The first timestamp of a millisecond (milliseconds since 1970; anything beyond 48 bits saturates).
    pub fn from_millis(millis: u64) -> Timestamp {
        if millis >> 48 != 0 { Timestamp::MAX } else { Timestamp(millis << Self::COUNTER_BITS) }
    }

    /// Milliseconds since 1970.
    pub fn millis(self) -> u64 {
        self.0 >> Self::COUNTER_BITS
    }

    /// Counter that distinguishes the versions of one millisecond.
    pub fn counter(self) -> u16 {
        self.0 as u16
    }

    /// The last timestamp of the same millisecond.
    pub fn end_of_millisecond(self) -> Timestamp {
        Timestamp(self.0 | u64::from(u16::MAX))
    }

    /// The next timestamp. Panics at the end of time (year 10889), which no clock reaches.
    pub fn next(self) -> Timestamp {
        Timestamp(self.0.checked_add(1).expect("timestamps do not run out"))
    }

    /// The previous timestamp; `ZERO` stays `ZERO`.
    pub fn previous(self) -> Timestamp {
        Timestamp(self.0.saturating_sub(1))
    }
}

/// Prints one decimal number, the form in which users enter and see versions.
impl fmt::Display for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl fmt::Debug for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.millis(), self.counter())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_hold_milliseconds_and_a_counter() {
        let t = Timestamp::from_millis(1_700_000_000_123);
        assert_eq!(t.millis(), 1_700_000_000_123);
        assert_eq!(t.counter(), 0);
        assert_eq!(t.next().counter(), 1);
        assert_eq!(t.next().previous(), t);
        assert_eq!(Timestamp::from_millis(1 << 48), Timestamp::MAX);
        assert_eq!(Timestamp::ZERO.previous(), Timestamp::ZERO);
    }
}
