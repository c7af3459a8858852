//! Times and versions as a manifest stores them. Messages use the same form, so that `--as-of` accepts their times.

use std::num::ParseIntError;

use chrono::{DateTime, SecondsFormat, Utc};
use trivet_base::types::Timestamp;

/// Formats a time in RFC 3339 form, in UTC with milliseconds.
pub fn show_time_ms(ms: u64) -> String {
    let time = i64::try_from(ms).ok().and_then(DateTime::from_timestamp_millis);
    time.unwrap_or(DateTime::<Utc>::MAX_UTC).to_rfc3339_opts(SecondsFormat::Millis, true)
}

/// Parses the result of [`show_time_ms`].
pub fn parse_time_ms(text: &str) -> Option<u64> {
    u64::try_from(text.parse::<DateTime<Utc>>().ok()?.timestamp_millis()).ok()
}

/// Parses a version, which is stored as text because it does not fit into a JSON number.
pub fn parse_version(text: &str) -> Result<Timestamp, ParseIntError> {
    text.parse().map(Timestamp)
}
