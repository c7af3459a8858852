//! How long a call may take.
//!
//! The caller sets a timeout: for a unary call in gRPC's `grpc-timeout` header, and on a pipelined stream in the call
//! itself. Without it, the timeout is [`DEFAULT`]. It is never longer than [`MAX`], so that an abandoned call does not
//! use resources for long. A few methods whose work takes minutes have a higher limit.

use std::time::Duration;

use tonic::metadata::MetadataMap;
use trivet_base::types::{Error, Reason};

/// Default timeout of a call. It allows for an election and a retry.
pub const DEFAULT: Duration = Duration::from_secs(10);
/// Maximum timeout of a call.
pub const MAX: Duration = Duration::from_secs(60);
/// A call ends this long before the caller's deadline, so that the caller receives the response before its own timeout.
/// For timeouts below 100 ms, a tenth of the timeout is used instead.
const HEADROOM: Duration = Duration::from_millis(10);

/// Whether a call that is not completed in time may have an effect.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Effect {
    /// The call has no effect, because it only reads.
    None,
    /// The call may have changed something, or may change it later.
    Change,
}

impl Effect {
    /// The error for a call that was not completed in time. Its message is `unanswered` if the call only reads, and
    /// `unconfirmed` if it may have changed something.
    pub fn too_late(self, unanswered: &str, unconfirmed: &str) -> Error {
        match self {
            Effect::None => Error::new(Reason::DeadlineExceeded, unanswered),
            Effect::Change => Error::new(Reason::ResultUndetermined, unconfirmed),
        }
    }
}

/// The timeout of a call. `requested` is the timeout that the caller set, if any.
pub fn granted(requested: Option<Duration>) -> Duration {
    requested.map_or(DEFAULT, |requested| granted_within(requested, MAX))
}

/// The timeout of a call to a method whose limit is `max` instead of [`MAX`].
pub fn granted_within(requested: Duration, max: Duration) -> Duration {
    requested.min(max).saturating_sub(HEADROOM.min(requested / 10))
}

/// Reads the caller's timeout from the headers of a call. An invalid value is ignored, as in the gRPC library.
pub fn requested(metadata: &MetadataMap) -> Option<Duration> {
    parse(metadata.get("grpc-timeout")?.to_str().ok()?)
}

/// Parses at most eight digits and a unit.
fn parse(text: &str) -> Option<Duration> {
    let (digits, unit) = text.split_at_checked(text.len().checked_sub(1)?)?;
    if digits.is_empty() || digits.len() > 8 || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }

    let count: u64 = digits.parse().ok()?;
    match unit {
        "H" => Some(Duration::from_secs(count * 3_600)),
        "M" => Some(Duration::from_secs(count * 60)),
        "S" => Some(Duration::from_secs(count)),
        "m" => Some(Duration::from_millis(count)),
        "u" => Some(Duration::from_micros(count)),
        "n" => Some(Duration::from_nanos(count)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn grpc_timeout_headers_are_parsed() {
        let seconds = |text| parse(text).map(|time| time.as_secs_f64());
        for (text, expected) in [("1H", 3600.0), ("2M", 120.0), ("3S", 3.0), ("4m", 0.004), ("5u", 5e-6), ("7n", 7e-9)]
        {
            assert_eq!(seconds(text), Some(expected), "{text}");
        }
        assert_eq!(parse("99999999H"), Some(Duration::from_secs(99_999_999 * 3_600)));
        for wrong in ["", "S", "1", "1x", "123456789S", "-1S", "1.5S", "+1S", "é", "1é"] {
            assert_eq!(parse(wrong), None, "{wrong}");
        }
        let mut metadata = MetadataMap::new();
        assert_eq!(requested(&metadata), None);
        metadata.insert("grpc-timeout", "250m".parse().expect("ASCII"));
        assert_eq!(requested(&metadata), Some(Duration::from_millis(250)));
    }

    #[test]
    fn a_call_gets_a_bounded_deadline_that_leaves_time_for_the_response() {
        assert_eq!(granted(None), DEFAULT);
        assert_eq!(granted(Some(Duration::from_secs(1))), Duration::from_millis(990));
        assert_eq!(granted(Some(Duration::from_millis(20))), Duration::from_millis(18));
        assert_eq!(granted(Some(Duration::ZERO)), Duration::ZERO);
        assert!(granted(Some(Duration::from_secs(1 << 40))) <= MAX);
        let minutes = |minutes: u64| Duration::from_secs(60 * minutes);
        assert!(granted_within(minutes(5), minutes(10)) > minutes(4));
        assert!(granted_within(minutes(50), minutes(10)) <= minutes(10));
    }
}
