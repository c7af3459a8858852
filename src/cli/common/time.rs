//! Parses and prints times.
//!
//! All options read a time with [`parse_moment_ms`]. Files use the stricter [`parse_time_ms`].

use chrono::{DateTime, SecondsFormat, Utc};
use trivet_base::types::Timestamp;
pub use trivet_base::types::{parse_duration, show_duration_ms};

/// The forms of a moment, for errors.
const MOMENT_EXAMPLES: &str = "2026-01-31T12:00:00Z, 2026-01-31T12:00:00.250+02:00 or 2026-01-31";
/// The time of the greatest version, in milliseconds since 1970.
const VERSION_MS_MAX: u64 = u64::MAX >> u16::BITS;

/// The value of `restore --as-of`. For the backups of a mirror, a time and a version differ even if they give one number.
#[derive(Clone, Copy, Debug)]
pub struct AsOf {
    /// The version, or the last version of the time's millisecond.
    pub version: Timestamp,
    /// Whether the user has given a time.
    pub is_time: bool,
}

/// Like [`parse_version_or_time`], and keeps which of them the text is.
pub fn parse_as_of(text: &str) -> Result<AsOf, String> {
    if !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit()) {
        return Ok(AsOf { version: parse_version(text)?, is_time: false });
    }

    let Some(ms) = parse_moment_ms(text).ok().filter(|ms| *ms < VERSION_MS_MAX) else {
        return Err(format!("'{text}' is neither a version (a number) nor a time such as {MOMENT_EXAMPLES}"));
    };
    Ok(AsOf { version: Timestamp::from_millis(ms + 1).previous(), is_time: true })
}

/// Parses a version or a moment. A moment means the newest possible version of its millisecond.
pub fn parse_version_or_time(text: &str) -> Result<Timestamp, String> {
    Ok(parse_as_of(text)?.version)
}

/// Parses a moment into milliseconds since 1970: a time in RFC 3339 form, or a day, which means its start in UTC.
pub fn parse_moment_ms(text: &str) -> Result<u64, String> {
    parse_time_ms(text)
        .or_else(|_| parse_time_ms(&format!("{text}T00:00:00Z")))
        .map_err(|_| format!("'{text}' is not a time: write it like {MOMENT_EXAMPLES}"))
}

/// Parses a time in RFC 3339 form into milliseconds since 1970. Also accepts the years after 9999, which
/// [`show_time_ms`] prints with a plus sign.
pub fn parse_time_ms(text: &str) -> Result<u64, String> {
    let distant = || {
        let time = text.parse::<DateTime<Utc>>().ok().filter(|_| text.starts_with('+'))?;
        u64::try_from(time.timestamp_millis()).ok()
    };
    parse_rfc3339(text)
        .or_else(distant)
        .ok_or_else(|| format!("'{text}' is not a time: write it like 2026-01-31T12:00:00.250Z"))
}

/// Parses a version in its printed form: one decimal number.
pub fn parse_version(text: &str) -> Result<Timestamp, String> {
    text.parse()
        .map(Timestamp)
        .map_err(|_| format!("'{text}' is not a version: versions are numbers, as printed by `get -o json`"))
}

/// Milliseconds since 1970 of an RFC 3339 time; `None` if the text is not such a time, or the time is before 1970.
fn parse_rfc3339(text: &str) -> Option<u64> {
    u64::try_from(DateTime::parse_from_rfc3339(text).ok()?.timestamp_millis()).ok()
}

/// Formats the age of an answer.
pub fn show_age(age: std::time::Duration) -> String {
    match age.as_secs() {
        0 => format!("{:.1} ms", age.as_micros() as f64 / 1_000.0),
        _ => format!("{} s", age.as_millis().div_ceil(1_000)),
    }
}

/// Formats a time in RFC 3339 form, in UTC with milliseconds.
pub fn show_time_ms(ms: u64) -> String {
    let time = i64::try_from(ms).ok().and_then(DateTime::from_timestamp_millis);
    time.unwrap_or(DateTime::<Utc>::MAX_UTC).to_rfc3339_opts(SecondsFormat::Millis, true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_parsed_in_utc_and_with_an_offset() {
        assert_eq!(parse_rfc3339("1970-01-01T00:00:00Z"), Some(0));
        assert_eq!(parse_rfc3339("2000-02-29T23:59:59.5Z"), Some(951_868_799_500));
        assert_eq!(parse_rfc3339("2026-01-31T12:00:00.250+02:00"), parse_rfc3339("2026-01-31T10:00:00.250Z"));
        for wrong in [
            "2026-02-30T00:00:00Z",
            "2026-01-31T12:00:00",
            "2026-01-31",
            "2026-13-01T00:00:00Z",
            "1969-12-31T23:59:59Z",
            "2026-01-31T12:00:00.Z",
            "2026-01-31T12:00:00+2:00",
            "2026-01-31T+1:00:00Z",
        ] {
            assert_eq!(parse_rfc3339(wrong), None, "{wrong}");
        }
        for ms in [0, 951_868_799_500, 1_795_000_000_123, 4_102_444_800_000, 253_402_300_799_999] {
            assert_eq!(parse_rfc3339(&show_time_ms(ms)), Some(ms));
        }
        assert_eq!(show_time_ms(951_868_799_500), "2000-02-29T23:59:59.500Z");
        assert!(show_time_ms(u64::MAX).starts_with('+'), "the latest time that can be shown");
        for ms in [253_402_300_800_000, u64::MAX] {
            let shown = show_time_ms(ms);
            assert_eq!(parse_time_ms(&shown).map(show_time_ms), Ok(shown), "an export can be imported");
        }
    }

    #[test]
    fn a_day_is_a_time_and_a_number_is_a_version() {
        assert_eq!(parse_moment_ms("1970-01-02"), Ok(86_400_000));
        assert!(parse_as_of("2026-01-31").expect("a day").is_time);
        assert!(!parse_as_of("20260131").expect("a version").is_time);
    }

    #[test]
    fn a_point_in_time_includes_all_versions_written_in_its_millisecond() {
        let at = parse_version_or_time("2000-02-29T23:59:59.500Z").expect("a time");
        assert_eq!((at.millis(), at.counter()), (951_868_799_500, u16::MAX));
        assert_eq!(parse_version_or_time("77"), Ok(Timestamp(77)));
        assert!(parse_version_or_time("yesterday").is_err());
        assert!(parse_version_or_time("+20000-01-01T00:00:00Z").is_err(), "no version has this time");
        assert!(parse_version_or_time("99999999999999999999999").is_err());
    }
}
