//! Timestamps and durations. A text that is a time counts as a timestamp wherever one is needed.

use std::ops::RangeInclusive;

use chrono::{DateTime, Datelike, FixedOffset, TimeDelta, Timelike, Utc};

use super::failure::Failure;
use super::literals::nanoseconds;
use super::tree::{Arithmetic, TimePart};
use super::value::Value;
use crate::exact_number::ExactNumber;
use crate::time_text::{INFINITY, MINUS_INFINITY, TimeText};
use crate::time_zone::TimeZones;

/// The years that a timestamp can have.
const YEARS: RangeInclusive<i32> = 1..=9_999;
/// 1980-01-01T00:00:00Z. As seconds, this number lies after the year 9999.
const MILLIS_IN_1980: i128 = 315_532_800_000;
const FIRST_TIMESTAMP: &str = "0001-01-01T00:00:00Z";
const LAST_TIMESTAMP: &str = "9999-12-31T23:59:59.999999999Z";

/// A timestamp, or a time in a text.
pub fn time_of(value: &Value<'_>) -> Option<DateTime<Utc>> {
    let text = match value {
        Value::Time(time) => return Some(*time),
        Value::Text(text) if &**text == INFINITY => LAST_TIMESTAMP,
        Value::Text(text) if &**text == MINUS_INFINITY => FIRST_TIMESTAMP,
        other => other.text()?,
    };
    let in_rfc_3339 = DateTime::parse_from_rfc3339(text).ok().map(|time| time.to_utc());
    in_rfc_3339.or_else(|| TimeText::parse(text)?.instant()).filter(is_in_range)
}

fn is_in_range(time: &DateTime<Utc>) -> bool {
    YEARS.contains(&time.year())
}

/// The whole milliseconds of a number for `date`. A number before 1980 is refused: it almost surely counts seconds.
pub fn recent_millis<'a>(millis: &ExactNumber) -> Result<Value<'a>, Failure> {
    match millis.truncated().to_integer() {
        Some(millis @ MILLIS_IN_1980..) => Ok(Value::Int(millis)),
        Some(_) => Err(Failure::EarlyDate),
        None => Err(Failure::NoTime("date")),
    }
}

/// The result of `timestamp`. A number means seconds since 1970.
pub fn timestamp(value: &Value<'_>) -> Option<DateTime<Utc>> {
    let Some(seconds) = value.number() else { return time_of(value) };
    DateTime::from_timestamp(seconds.truncated().to_integer()?.try_into().ok()?, 0).filter(is_in_range)
}

/// A duration, or a text such as `1h30m`.
pub fn duration_of(value: &Value<'_>) -> Option<TimeDelta> {
    match value {
        Value::Duration(length) => Some(*length),
        other => nanoseconds(other.text()?).map(TimeDelta::nanoseconds),
    }
}

/// Parses `UTC`, or an offset from it such as `+02:00`.
pub fn offset_of(zone: &str) -> Option<FixedOffset> {
    let (hours, minutes) = if zone == "UTC" { ("0", "0") } else { zone.split_once(':')? };
    let sign = if hours.starts_with('-') { -1 } else { 1 };
    let hours = hours.parse::<i8>().ok()?.unsigned_abs();
    let minutes = minutes.parse::<u8>().ok().filter(|minutes| *minutes < 60)?;
    FixedOffset::east_opt(sign * (i32::from(hours) * 3_600 + i32::from(minutes) * 60))
}

/// A time at the offset that a further argument gives: `UTC`, an offset, or the name of one of the `zones`.
fn local_time(time: DateTime<Utc>, zone: Option<&Value<'_>>, zones: &TimeZones) -> Option<DateTime<FixedOffset>> {
    let Some(zone) = zone else { return Some(time.fixed_offset()) };
    let zone = zone.text()?;
    let offset = offset_of(zone).or_else(|| Some(zones.get(zone)?.at(time.timestamp())))?;
    Some(time.with_timezone(&offset))
}

/// The result of `date`. A number means milliseconds since 1970.
pub fn date(value: &Value<'_>, zone: Option<&Value<'_>>, zones: &TimeZones) -> Option<String> {
    if let Some(infinity @ (INFINITY | MINUS_INFINITY)) = value.text() {
        return Some(infinity.to_owned());
    }

    let written = value.text().and_then(TimeText::parse);
    // MySQL writes zeros for an unknown month or day.
    if let Some(TimeText { year: year @ 0..=9_999, month, day, rest: "", .. }) = written
        && (month == 0 || day == 0)
    {
        return Some(format!("{year:04}-{month:02}-{day:02}"));
    }

    let time = match value.integer() {
        Some(millis) => DateTime::from_timestamp_millis(millis.try_into().ok()?).filter(is_in_range)?,
        None => time_of(value)?,
    };
    // A plain day has no time, so an offset does not move it.
    let has_clock = written.is_none_or(|written| written.clock.is_some());
    let local = local_time(time, zone.filter(|_| has_clock), zones)?;
    Some(format!("{:04}-{:02}-{:02}", local.year(), local.month(), local.day()))
}

/// The result of a method such as `getHours`.
pub fn part_of(part: TimePart, value: &Value<'_>, zone: Option<&Value<'_>>, zones: &TimeZones) -> Option<i64> {
    let Some(time) = time_of(value) else { return part_of_duration(part, duration_of(value)?) };
    let local = local_time(time, zone, zones)?;
    Some(match part {
        TimePart::Date => local.day().into(),
        TimePart::DayOfMonth => local.day0().into(),
        TimePart::DayOfWeek => local.weekday().num_days_from_sunday().into(),
        TimePart::DayOfYear => local.ordinal0().into(),
        TimePart::FullYear => local.year().into(),
        TimePart::Hours => local.hour().into(),
        TimePart::Milliseconds => local.timestamp_subsec_millis().into(),
        TimePart::Minutes => local.minute().into(),
        TimePart::Month => local.month0().into(),
        TimePart::Seconds => local.second().into(),
    })
}

fn part_of_duration(part: TimePart, length: TimeDelta) -> Option<i64> {
    match part {
        TimePart::Hours => Some(length.num_hours()),
        TimePart::Minutes => Some(length.num_minutes()),
        TimePart::Seconds => Some(length.num_seconds()),
        TimePart::Milliseconds => Some(length.subsec_millis().into()),
        _ => None,
    }
}

/// Adds or subtracts timestamps and durations. `None` for other values, and for a result out of range.
pub fn calculate<'a>(operator: Arithmetic, left: &Value<'_>, right: &Value<'_>) -> Option<Value<'a>> {
    let moved = |time: &Value<'_>, by: TimeDelta| time_of(time)?.checked_add_signed(by).filter(is_in_range);
    let is_sum = matches!(operator, Arithmetic::Add | Arithmetic::AddNumbers);

    match (left, right) {
        _ if !is_sum && operator != Arithmetic::Subtract => None,
        (Value::Duration(one), Value::Duration(other)) => {
            one.checked_add(&if is_sum { *other } else { -*other }).map(Value::Duration)
        }
        (time, Value::Duration(length)) => moved(time, if is_sum { *length } else { -*length }).map(Value::Time),
        (Value::Duration(length), time) if is_sum => moved(time, *length).map(Value::Time),
        _ if is_sum => None,
        (later, earlier) => Some(Value::Duration(time_of(later)? - time_of(earlier)?)),
    }
}
