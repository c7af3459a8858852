//! Parses and formats the options that say how fresh a read must be, and which replica answers it.

use std::time::Duration;

use trivet_base::types::{ReadLevel, Token};
use trivet_client::ReadFrom;

use super::time;

/// Parses a read level: `linearizable`, `any`, `max-age=2s` or `at-least=VERSION`.
pub fn parse_level(text: &str) -> Result<ReadLevel, String> {
    match text {
        "linearizable" => Ok(ReadLevel::Linearizable),
        "any" => Ok(ReadLevel::Any),
        _ => match text.split_once('=') {
            Some(("max-age", age)) => time::parse_duration(age).map(ReadLevel::MaxAge),
            Some(("at-least", version)) => {
                time::parse_version(version).map(|timestamp| ReadLevel::AtLeast(Token { timestamp }))
            }
            _ => Err(format!("'{text}' is not a read level: write linearizable, any, max-age=2s or at-least=VERSION")),
        },
    }
}

/// Parses the preferred replica for reads: `leader`, `nearest` or `least-loaded`.
pub fn parse_read_from(text: &str) -> Result<ReadFrom, String> {
    let all = [ReadFrom::Leader, ReadFrom::Nearest, ReadFrom::LeastLoaded];
    all.into_iter()
        .find(|which| show_read_from(*which) == text)
        .ok_or_else(|| format!("'{text}' is not a replica choice: write leader, nearest or least-loaded"))
}

/// Formats the preferred replica for reads. [`parse_read_from`] can read the result.
pub fn show_read_from(which: ReadFrom) -> &'static str {
    match which {
        ReadFrom::Leader => "leader",
        ReadFrom::Nearest => "nearest",
        ReadFrom::LeastLoaded => "least-loaded",
    }
}

/// Formats a read level. [`parse_level`] can read the result, except for `as-of`, which has its own flag.
pub fn show_level(level: ReadLevel) -> String {
    match level {
        ReadLevel::Linearizable => "linearizable".to_owned(),
        ReadLevel::Any => "any".to_owned(),
        ReadLevel::MaxAge(age) => format!("max-age={}", time::show_duration_ms(age.as_millis() as u64)),
        ReadLevel::AtLeast(token) => format!("at-least={}", token.timestamp),
        ReadLevel::AsOf(at) => format!("as-of={at}"),
    }
}

/// Parses the age of an answer that is good enough during an outage.
pub fn parse_age(text: &str) -> Result<Duration, String> {
    if text == "any" { Ok(Duration::MAX) } else { time::parse_duration(text) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn printed_read_levels_can_be_parsed() {
        for text in ["linearizable", "any", "max-age=2s", "max-age=1h30m", "at-least=117637120008060935"] {
            assert_eq!(parse_level(text).map(show_level).as_deref(), Ok(text));
        }
        for wrong in
            ["", "strong", "max-age", "max-age=", "max-age=5", "at-least", "at-least=", "at-least=2s", "as-of=5"]
        {
            assert!(parse_level(wrong).is_err(), "{wrong}");
        }
    }
}
