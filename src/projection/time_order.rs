//! Gives times a text whose bytes sort by time.
//!
//! As written, `…00Z` sorts after `…00.1Z`, and offsets do not sort at all. The *sort text* of a time is the time in
//! UTC, without a zone and without trailing zeros: `2030-01-01T12:00:00.1`. It is still a text, so a prefix such as
//! `2030-01` bounds it, and `-infinity` and `infinity` sort before and after it as they are. As in SQL, a day
//! equals its midnight.

use super::time_text::{TimeReader, TimeText, YEAR_DIGITS_MAX};

/// Begins a number below zero. It sorts after `-infinity`, and before the digits.
const BELOW_ZERO: char = '.';
/// Begins a number with more digits than usual. It sorts after the digits, and before `infinity`.
const LONG: char = ':';
/// Separates a time from other text after it. It sorts before a further digit of the time, and before its point.
const BEFORE_REST: char = '!';
/// Ends a negative duration. It sorts after a further digit, and after the point.
const AFTER_NEGATIVE: char = '~';
const MIDNIGHT: &str = "00:00:00";
const DAY_MINUTES: i64 = 24 * 60;
const YEAR_OFFSET: i32 = 10_i32.pow(YEAR_DIGITS_MAX as u32);

/// The text by which a time sorts. `None` for any other text, which sorts as it is.
pub fn sort_text(text: &str) -> Option<String> {
    sort_text_of(text, true)
}

/// Like [`sort_text`]. Without `gives_sql_results`, a day sorts before its midnight, and a minute before its first second.
pub(crate) fn sort_text_of(text: &str, gives_sql_results: bool) -> Option<String> {
    // Each form begins with a number, which may have a sign.
    if !text.bytes().take(2).any(|byte| byte.is_ascii_digit()) {
        return None;
    }

    let time = TimeText::parse(text).and_then(TimeText::in_utc);
    let sorted =
        time.map(of_time).or_else(|| of_duration(text)).or_else(|| of_zoned_clock(text)).or_else(|| of_prefix(text));
    if !gives_sql_results {
        return sorted;
    }

    // Midnight takes the text of its day, and not the reverse, so that a day stays a prefix of all that begins with it.
    match sorted.as_deref().unwrap_or(text).split_once('T') {
        Some((day, _)) if sorted.is_none() && TimeText::parse(day).is_none_or(|day| day.clock.is_some()) => None,
        Some((day, clock)) if MIDNIGHT.starts_with(clock) => Some(day.to_owned()),
        Some((day, clock)) if is_minute(clock) => Some(format!("{day}T{clock}:00")),
        _ => sorted,
    }
}

fn is_minute(clock: &str) -> bool {
    let mut reader = TimeReader(clock);
    reader.number_after("", 23).and_then(|_| reader.number_after(":", 59)).is_some() && reader.0.is_empty()
}

fn of_time(time: TimeText<'_>) -> String {
    let TimeText { year, month, day, clock, rest } = time;
    let mut sorted = match year {
        ..0 => format!("{BELOW_ZERO}{:0YEAR_DIGITS_MAX$}-{month:02}-{day:02}", YEAR_OFFSET + year),
        0..=9_999 => format!("{year:04}-{month:02}-{day:02}"),
        _ => format!("{LONG}{year:0YEAR_DIGITS_MAX$}-{month:02}-{day:02}"),
    };

    if let Some(clock) = clock {
        sorted.push_str(&format!("T{:02}:{:02}:{:02}", clock.hour, clock.minute, clock.second));
        push_part(&mut sorted, '.', clock.fraction);
    }
    push_part(&mut sorted, BEFORE_REST, rest);
    sorted
}

/// A time without a day. MySQL's reach from `-838:59:59` to `838:59:59`.
fn of_duration(text: &str) -> Option<String> {
    let mut reader = TimeReader(text);
    let is_negative = reader.skip("-");
    let hours: u32 = Some(reader.digits()).filter(|digits| matches!(digits.len(), 2 | 3))?.parse().ok()?;
    let minutes = reader.number_after(":", 59)?;
    let seconds = reader.number_after(":", 59)?;
    let fraction = reader.fraction();
    if !reader.0.is_empty() {
        return None;
    }

    let mut clock = format!("{minutes:02}:{seconds:02}");
    push_part(&mut clock, '.', fraction);
    Some(match hours {
        _ if is_negative => format!("{BELOW_ZERO}{}{AFTER_NEGATIVE}", complement(&format!("{hours:03}:{clock}"))),
        0..=99 => format!("{hours:02}:{clock}"),
        _ => format!("{LONG}{hours}:{clock}"),
    })
}

/// A time with an offset but without a day, as PostgreSQL's `timetz`. In UTC, it can lie before 00:00 or after 24:00.
fn of_zoned_clock(text: &str) -> Option<String> {
    let mut reader = TimeReader(text);
    let local_minutes = 60 * reader.number_after("", 24)? + reader.number_after(":", 59)?;
    let seconds = reader.number_after(":", 59)?;
    let fraction = reader.fraction();
    let offset = reader.zone()??;
    if !reader.0.is_empty() {
        return None;
    }

    let utc_minutes = i64::from(local_minutes) - offset;
    let (mut sorted, minutes) = match utc_minutes {
        ..0 => (BELOW_ZERO.to_string(), utc_minutes + DAY_MINUTES),
        _ => (String::new(), utc_minutes),
    };
    sorted.push_str(&format!("{:02}:{:02}:{seconds:02}", minutes / 60, minutes % 60));
    push_part(&mut sorted, '.', fraction);
    Some(sorted)
}

/// A text that begins like a time with a blank, such as the bound `2030-01-01 12`. It gets the `T` that those times get.
fn of_prefix(text: &str) -> Option<String> {
    let (day, rest) = text.split_at_checked("YYYY-MM-DD".len())?;
    let clock = rest.strip_prefix(' ').filter(|clock| clock.starts_with(|sign: char| sign.is_ascii_digit()))?;
    TimeText::parse(day).map(|_| format!("{day}T{clock}"))
}

/// Replaces each digit by its difference from 9, which reverses the order.
fn complement(text: &str) -> String {
    text.bytes().map(|byte| char::from(if byte.is_ascii_digit() { b'0' + (b'9' - byte) } else { byte })).collect()
}

fn push_part(text: &mut String, separator: char, part: &str) {
    if !part.is_empty() {
        text.push(separator);
        text.push_str(part);
    }
}
