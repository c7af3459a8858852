//! The offsets of a named time zone, in the form in which a definition stores them.
//!
//! Governments change their zones, so two builds can disagree on the day of a time. One node would then add a document
//! to one day, and another subtract it from the next. So only the node that creates a view reads its own database.
//!
//! The stored form is `OFFSET TIME:OFFSET TIME:OFFSET …`: the first offset, and each change. All numbers are seconds.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;

use chrono::{DateTime, FixedOffset, Offset, TimeZone};
use chrono_tz::Tz;

/// The years 1840 to 2100, in seconds since 1970. The database has no change outside them.
const SEARCHED: Range<i64> = -4_102_444_800..4_133_980_800;
/// No zone changes its offset twice within this many seconds.
const SEARCH_STEP: i64 = 86_400;

/// Time zones by their names.
pub type TimeZones = BTreeMap<String, ZoneOffsets>;

/// The offsets of a time zone from UTC.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ZoneOffsets {
    first: FixedOffset,
    /// In ascending order: a time in seconds since 1970, and the offset from then on.
    changes: Vec<(i64, FixedOffset)>,
}

impl ZoneOffsets {
    /// Reads a zone from the database of this build. `None` if it has no such zone.
    pub fn of_this_build(name: &str) -> Option<ZoneOffsets> {
        let zone: Tz = name.parse().ok()?;
        let offset_at = |seconds: i64| {
            let time = DateTime::from_timestamp(seconds, 0).unwrap_or_default();
            zone.offset_from_utc_datetime(&time.naive_utc()).fix()
        };

        // The database does not list its changes, so they are found by bisection.
        let first = offset_at(SEARCHED.start);
        let mut changes = Vec::new();
        let mut current = first;
        for mut after in SEARCHED.step_by(SEARCH_STEP as usize) {
            if offset_at(after) == current {
                continue;
            }
            let mut before = after - SEARCH_STEP;
            while after - before > 1 {
                let middle = before.midpoint(after);
                if offset_at(middle) == current { before = middle } else { after = middle }
            }
            current = offset_at(after);
            changes.push((after, current));
        }
        Some(ZoneOffsets { first, changes })
    }

    /// Reads the stored form. `None` if it is invalid.
    pub fn parse(stored: &str) -> Option<ZoneOffsets> {
        let offset_of = |seconds: &str| FixedOffset::east_opt(seconds.parse().ok()?);
        let mut words = stored.split(' ');
        let first = offset_of(words.next()?)?;

        let mut changes: Vec<(i64, FixedOffset)> = Vec::new();
        for word in words {
            let (time, offset) = word.split_once(':')?;
            changes.push((time.parse().ok()?, offset_of(offset)?));
        }
        changes.is_sorted_by(|one, next| one.0 < next.0).then_some(ZoneOffsets { first, changes })
    }

    /// The offset at a time in seconds since 1970.
    pub fn at(&self, seconds: i64) -> FixedOffset {
        let passed = self.changes.partition_point(|(time, _)| *time <= seconds);
        self.changes[..passed].last().map_or(self.first, |(_, offset)| *offset)
    }
}

/// Writes the stored form.
impl fmt::Display for ZoneOffsets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.first.local_minus_utc())?;
        self.changes.iter().try_for_each(|(time, offset)| write!(f, " {time}:{}", offset.local_minus_utc()))
    }
}
