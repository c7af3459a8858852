//! Ages as text.

use std::time::Duration;

/// A duration of minutes, hours or days, for notes about something that has happened.
pub fn age_text(age: Duration) -> String {
    match age.as_secs() / 60 {
        minutes @ ..120 => format!("{minutes} minutes"),
        minutes @ ..2_880 => format!("{} hours", minutes / 60),
        minutes => format!("{} days", minutes / 1_440),
    }
}
