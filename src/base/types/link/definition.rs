//! The definition of a link, and its row in the catalog.

use std::fmt;
use std::ops::RangeInclusive;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::types::rule::check_name;
use crate::types::{Error, Result, TableId, Timestamp, check_table_name, parse_duration, show_duration_ms};

/// Maximum length of `to.path`, in bytes.
const PATH_BYTES_MAX: usize = 200;
/// The default of `to.interval`, and the allowed values in milliseconds.
const INTERVAL_DEFAULT: Duration = Duration::from_secs(60);
const INTERVAL_MS: RangeInclusive<u64> = 100..=3_600_000;
/// The default of `max_lag`, and the allowed values in milliseconds.
const LAG_DEFAULT: Duration = Duration::from_secs(300);
const LAG_MS: RangeInclusive<u64> = 5_000..=86_400_000;

/// The definition of a link, as an operator writes it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Link {
    /// Where the rows come from.
    pub from: LinkSource,
    /// Where the rows go.
    pub to: LinkTarget,
    /// What the link does if the target refuses a row.
    #[serde(default)]
    pub on_bad_row: OnBadRow,
    /// The lag above which the cluster reports a problem, such as "5m".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_lag: Option<String>,
}

/// The source of a link.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table such as { table = \"orders\" }")]
pub struct LinkSource {
    /// The name of a table.
    pub table: String,
}

/// The target of a link.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table such as { connection = \"search\" }")]
pub struct LinkTarget {
    /// The name of a connection of the runners.
    pub connection: String,
    /// For files and S3: the folder below the connection's directory. `None`: the name of the link.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// For files and S3: how long a file collects records, such as "60s".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub interval: Option<String>,
}

/// What a link does if the target refuses a row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum OnBadRow {
    /// Record a dead letter, and continue.
    #[default]
    Record,
    /// Record a dead letter, and stop until an operator resumes the link.
    Stop,
}

impl Link {
    /// Checks the link and its name, without the catalog and the connections.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub fn check(&self, name: &str) -> Result<()> {
        check_name(name, "a link")?;
        self.check_fields(name).map_err(|error| Error::invalid(format!("link '{name}': {}", error.message)))
    }

    fn check_fields(&self, name: &str) -> Result<()> {
        check_table_name(&self.from.table)?;
        Link::check_connection_name(&self.to.connection)?;
        check_duration("to.interval", self.to.interval.as_deref(), INTERVAL_MS)?;
        check_duration("max_lag", self.max_lag.as_deref(), LAG_MS)?;
        if name.starts_with(['.', '-']) {
            return Err(Error::invalid("begin its name with a letter or a digit"));
        }
        let path = self.path(name);
        let is_plain = |part: &str| !part.starts_with('.') && check_name(part, "a folder").is_ok();
        if path.len() > PATH_BYTES_MAX || !path.split('/').all(is_plain) {
            return Err(Error::invalid(format!(
                "`to.path` must be a folder below the connection's directory, such as \"shop/orders\": use at most \
                 {PATH_BYTES_MAX} letters, digits, '-', '_', '.' and '/', and begin no part with '.'"
            )));
        }
        Ok(())
    }

    /// Checks the name of a connection. The error does not repeat it, because it may be a URL with a password.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub fn check_connection_name(name: &str) -> Result<()> {
        let text = "a connection has a short name of letters, digits, '-', '_' and '.': write its URL only into the \
                    field `url` of the connections file";
        check_name(name, "a connection").map_err(|_| Error::invalid(text))
    }

    /// The folder of the files of the link with this name.
    pub fn path<'a>(&'a self, name: &'a str) -> &'a str {
        self.to.path.as_deref().unwrap_or(name)
    }

    /// How long a file collects records.
    pub fn interval(&self) -> Duration {
        duration_of(self.to.interval.as_deref()).unwrap_or(INTERVAL_DEFAULT)
    }

    /// The lag above which the cluster reports a problem. The default allows for `to.interval`.
    pub fn max_lag(&self) -> Duration {
        duration_of(self.max_lag.as_deref()).unwrap_or_else(|| LAG_DEFAULT.max(2 * self.interval()))
    }
}

fn duration_of(text: Option<&str>) -> Option<Duration> {
    parse_duration(text?).ok()
}

fn check_duration(field: &str, text: Option<&str>, allowed_ms: RangeInclusive<u64>) -> Result<()> {
    let Some(text) = text else { return Ok(()) };
    let duration = parse_duration(text).map_err(|why| Error::invalid(format!("`{field}`: {why}")))?;
    if u64::try_from(duration.as_millis()).is_ok_and(|ms| allowed_ms.contains(&ms)) {
        return Ok(());
    }
    let (least, most) = (show_duration_ms(*allowed_ms.start()), show_duration_ms(*allowed_ms.end()));
    Err(Error::invalid(format!("`{field}` must lie between {least} and {most}")))
}

/// A random number that distinguishes a link from all others with its name, also in other clusters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct LinkId(pub u64);

impl fmt::Display for LinkId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// How often operators have requested each action. The runner counts the requests that it has handled in the same way.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LinkRequests {
    /// Requests to send all rows again.
    pub sweeps: u64,
    /// Requests to send the dead letters again.
    pub retries: u64,
    /// Requests to continue after a pause or a stop.
    pub resumes: u64,
}

/// A command for an existing link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LinkAction {
    /// Send nothing until the link is resumed.
    Pause,
    /// Continue after a pause or a stop.
    Resume,
    /// Send all rows again.
    Sweep,
    /// Send the rows of the dead letters again.
    Retry,
    /// Remove the link. The target keeps its data.
    Drop,
}

/// A link in the catalog.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkRow {
    /// The id of the link.
    pub id: LinkId,
    /// Its definition.
    pub link: Link,
    /// The table that the definition names.
    pub table: TableId,
    /// When the link was created, in milliseconds since 1970.
    pub created_ms: u64,
    /// Whether an operator has paused the link.
    pub paused: bool,
    /// The requests of operators.
    pub requests: LinkRequests,
    /// The table keeps its history from this version on. It follows [`super::LinkStatus::keep_from`].
    pub keep_from: Timestamp,
}
