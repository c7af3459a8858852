//! Reads the texts in which databases and applications write dates and times.
//!
//! | form | examples |
//! |---|---|
//! | day | `2030-01-01`, `0044-03-15 BC`, `-0043-03-15`, `+10000-01-01` |
//! | time without a zone, which counts as UTC | `2030-01-01T12:00:00.1`, `2030-01-01 12:00:00` |
//! | instant | `2030-01-01T12:00:00.100Z`, `2030-01-01T14:00+02:00`, `2030-01-01 14:00:00+02` |
//!
//! Other forms would change the rows of existing views.

use chrono::{DateTime, Datelike, NaiveDate, TimeDelta, Timelike, Utc};

/// PostgreSQL's time after all others.
pub const INFINITY: &str = "infinity";
/// PostgreSQL's time before all others.
pub const MINUS_INFINITY: &str = "-infinity";
/// Maximum number of digits of a year. PostgreSQL's last one is 5874897.
pub const YEAR_DIGITS_MAX: usize = 7;
const NANOSECOND_DIGITS: usize = 9;

/// A day with or without a time, as a text writes it. The calendar may lack the day: MySQL has `0000-00-00`.
#[derive(Clone, Copy)]
pub struct TimeText<'a> {
    /// The year, where 0 is 1 BC.
    pub year: i32,
    /// The month, 0 to 12.
    pub month: u32,
    /// The day of the month, 0 to 31.
    pub day: u32,
    /// The time of the day.
    pub clock: Option<ClockText<'a>>,
    /// Other text after the zone, such as `#17` in `2030-01-01T12:00:00Z#17`.
    pub rest: &'a str,
}

/// A time of a day.
#[derive(Clone, Copy, Default)]
pub struct ClockText<'a> {
    /// The hour, 0 to 23.
    pub hour: u32,
    /// The minute, 0 to 59.
    pub minute: u32,
    /// The second, or 60 for a leap second.
    pub second: u32,
    /// The digits after the point, without trailing zeros.
    pub fraction: &'a str,
    /// The zone's offset from UTC, in minutes.
    offset: Option<i64>,
}

impl<'a> TimeText<'a> {
    /// Reads a text of one of the forms at the top of this file.
    pub fn parse(text: &'a str) -> Option<TimeText<'a>> {
        let mut reader = TimeReader(text);
        let sign = reader.sign();
        let digits = Some(reader.digits()).filter(|digits| (4..=YEAR_DIGITS_MAX).contains(&digits.len()))?;
        let month = reader.number_after("-", 12)?;
        let day = reader.number_after("-", 31)?;
        let has_clock = reader.0 != " BC" && ["T", "t", " "].into_iter().any(|separator| reader.skip(separator));
        let clock = if has_clock { Some(reader.clock()?) } else { None };

        let written: i32 = digits.parse().ok()?;
        let (year, rest) = match (sign, reader.0) {
            (None, " BC") => (1 - written, ""),
            // Such a text is more often the number of an article than a day after the year 9999.
            (None, _) if digits.len() > 4 && !has_clock => return None,
            (sign, rest) => (sign.unwrap_or(1) * written, rest),
        };
        let has_zone = clock.is_some_and(|clock| clock.offset.is_some());
        (rest.is_empty() || has_zone).then_some(TimeText { year, month, day, clock, rest })
    }

    /// The same time in UTC. `None` if it has an offset, and the calendar lacks its day.
    pub fn in_utc(self) -> Option<TimeText<'a>> {
        let clock = self.clock.unwrap_or_default();
        let Some(offset) = clock.offset.filter(|offset| *offset != 0) else { return Some(self) };

        let local =
            NaiveDate::from_ymd_opt(self.year, self.month, self.day)?.and_hms_opt(clock.hour, clock.minute, 0)?;
        let utc = local.checked_sub_signed(TimeDelta::minutes(offset))?;
        let clock = ClockText { hour: utc.hour(), minute: utc.minute(), offset: Some(0), ..clock };
        Some(TimeText { year: utc.year(), month: utc.month(), day: utc.day(), clock: Some(clock), ..self })
    }

    /// The instant, which is midnight for a day. `None` if other text follows, or if the calendar lacks the time.
    pub fn instant(self) -> Option<DateTime<Utc>> {
        let utc = self.in_utc().filter(|time| time.rest.is_empty())?;
        let clock = utc.clock.unwrap_or_default();
        let nanoseconds = format!("{:0<NANOSECOND_DIGITS$.NANOSECOND_DIGITS$}", clock.fraction).parse().ok()?;

        let day = NaiveDate::from_ymd_opt(utc.year, utc.month, utc.day)?;
        Some(day.and_hms_nano_opt(clock.hour, clock.minute, clock.second, nanoseconds)?.and_utc())
    }
}

/// The part of a text that is still to be read.
pub struct TimeReader<'a>(pub &'a str);

impl<'a> TimeReader<'a> {
    /// Skips a prefix, and returns whether the text has it.
    pub fn skip(&mut self, prefix: &str) -> bool {
        self.0.strip_prefix(prefix).inspect(|rest| self.0 = rest).is_some()
    }

    /// Reads all leading digits.
    pub fn digits(&mut self) -> &'a str {
        let (digits, rest) = self.0.split_at(self.0.bytes().take_while(u8::is_ascii_digit).count());
        self.0 = rest;
        digits
    }

    /// Reads a separator and a number of two digits. Reads nothing if they are missing, or if the number is too great.
    pub fn number_after(&mut self, separator: &str, greatest: u32) -> Option<u32> {
        let (digits, rest) = self.0.strip_prefix(separator)?.split_at_checked(2)?;
        let is_numeric = digits.bytes().all(|byte| byte.is_ascii_digit());
        let number = digits.parse().ok().filter(|number| is_numeric && *number <= greatest)?;
        self.0 = rest;
        Some(number)
    }

    /// Reads a point and its digits, if there is a point. Returns the digits without trailing zeros.
    pub fn fraction(&mut self) -> &'a str {
        if self.skip(".") { self.digits().trim_end_matches('0') } else { "" }
    }

    fn sign(&mut self) -> Option<i32> {
        [("-", -1), ("+", 1)].into_iter().find_map(|(prefix, sign)| self.skip(prefix).then_some(sign))
    }

    fn clock(&mut self) -> Option<ClockText<'a>> {
        let hour = self.number_after("", 23)?;
        let minute = self.number_after(":", 59)?;
        let second = self.number_after(":", 60);
        let fraction = if second.is_some() { self.fraction() } else { "" };
        let offset = self.zone()?;

        // Without seconds and a zone, the text is a prefix of the times in this minute.
        let second = second.or(offset.map(|_| 0))?;
        Some(ClockText { hour, minute, second, fraction, offset })
    }

    /// Reads the offset from UTC in minutes, if there is one. `None` if it is malformed.
    pub fn zone(&mut self) -> Option<Option<i64>> {
        Some(match self.sign() {
            Some(sign) => Some(i64::from(sign) * self.offset_minutes()?),
            None => (self.skip("Z") || self.skip("z")).then_some(0),
        })
    }

    /// Reads `02:00`. `0200` and `02` count only at the end, because an id that follows a time can begin like them.
    fn offset_minutes(&mut self) -> Option<i64> {
        let hours = self.number_after("", 23)?;
        let minutes = self.number_after(":", 59).or_else(|| {
            let minutes = self.number_after("", 59).unwrap_or(0);
            self.0.is_empty().then_some(minutes)
        })?;
        Some(i64::from(60 * hours + minutes))
    }
}
