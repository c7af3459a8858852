//! Limits such as `20/s per user`.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::types::{Error, Result};

/// The hash table with the counts of the limits per day.
pub const QUOTAS_TABLE: &str = "trivet.quotas";

/// How many calls are allowed in each period.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct RateLimit {
    /// The calls that one period allows; at least one.
    pub calls: u32,
    /// The time over which calls are counted.
    pub period: Period,
    /// Which calls share the limit.
    pub per: Sharing,
}

/// The period of a limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Period {
    /// A sliding second, written `s`.
    Second,
    /// A sliding minute, written `min`.
    Minute,
    /// A sliding hour, written `h`.
    Hour,
    /// A calendar day in UTC.
    Day,
}

impl Period {
    const ALL: [(Period, &'static str, u64); 4] = [
        (Period::Second, "s", 1),
        (Period::Minute, "min", 60),
        (Period::Hour, "h", 3_600),
        (Period::Day, "day", 86_400),
    ];

    /// How long the period is.
    pub fn length(self) -> Duration {
        let seconds = Period::ALL.iter().find(|(period, ..)| *period == self).map_or(1, |(.., seconds)| *seconds);
        Duration::from_secs(seconds)
    }
}

/// Which calls share a limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sharing {
    /// Each end user has a limit of its own. Calls without a user share one.
    User,
    /// Each address has a limit of its own.
    Address,
    /// All calls share the limit.
    All,
    /// Each key of each table has a limit of its own.
    Key,
}

impl FromStr for RateLimit {
    type Err = Error;

    /// Parses `20/s per user`, `600/min per address` or `1000/s`.
    fn from_str(text: &str) -> Result<RateLimit> {
        let invalid = || {
            Error::invalid(format!(
                "'{text}' is not a limit: write for example 20/s per user, 600/min per key, or 1000/day"
            ))
        };

        let (rate, per) = text.split_once(" per ").unwrap_or((text, "all"));
        let (calls, unit) = rate.split_once('/').ok_or_else(invalid)?;
        let calls = calls.trim().parse().ok().filter(|calls| *calls > 0).ok_or_else(invalid)?;
        let period = Period::ALL.iter().find(|(_, name, _)| *name == unit.trim()).ok_or_else(invalid)?.0;
        let per = match per.trim() {
            "user" => Sharing::User,
            "address" => Sharing::Address,
            "key" => Sharing::Key,
            "all" => Sharing::All,
            _ => return Err(invalid()),
        };
        Ok(RateLimit { calls, period, per })
    }
}

impl fmt::Display for RateLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let unit = Period::ALL.iter().find(|(period, ..)| *period == self.period).map_or("s", |(_, name, _)| *name);
        write!(f, "{}/{unit}", self.calls)?;
        match self.per {
            Sharing::User => write!(f, " per user"),
            Sharing::Address => write!(f, " per address"),
            Sharing::Key => write!(f, " per key"),
            Sharing::All => Ok(()),
        }
    }
}

impl TryFrom<String> for RateLimit {
    /// Only the explanation: it becomes a part of another error.
    type Error = String;

    fn try_from(text: String) -> Result<RateLimit, String> {
        text.parse().map_err(|error: Error| error.message)
    }
}

impl From<RateLimit> for String {
    fn from(limit: RateLimit) -> String {
        limit.to_string()
    }
}
