//! What a runner reports about a link, and what the cluster concludes from it.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{LinkCause, LinkRequests, LinkRow, Verification};
use crate::types::Timestamp;

/// A link whose status is older than this many milliseconds has no runner. A change of runners takes less.
const STATUS_AGE_MS_MAX: u64 = 10_000;

/// What a link is doing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LinkState {
    /// The link is new, and has copied nothing yet.
    #[default]
    Starting,
    /// The link copies all rows.
    Sweeping,
    /// The link copies changes.
    Following,
    /// An operator has paused the link.
    Paused,
    /// The link cannot continue without an operator.
    Stopped,
    /// No runner reports on the link.
    NotRunning,
}

impl LinkState {
    /// The name of the state, as in JSON.
    pub fn as_str(self) -> &'static str {
        match self {
            LinkState::Starting => "starting",
            LinkState::Sweeping => "sweeping",
            LinkState::Following => "following",
            LinkState::Paused => "paused",
            LinkState::Stopped => "stopped",
            LinkState::NotRunning => "not_running",
        }
    }
}

/// The status that a runner writes every second.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LinkStatus {
    /// What the link is doing.
    pub state: LinkState,
    /// The name of the runner.
    pub runner: String,
    /// The link has delivered, or recorded as a dead letter, all writes that were acknowledged this many milliseconds
    /// before the status was written. Until the first sweep ends, this is the time since the link was created.
    pub lag_ms: u64,
    /// The number of rows and changes that the link has copied, without repetitions.
    pub rows: u64,
    /// The number of dead letters.
    pub bad_rows: u64,
    /// Why the link has stopped, or why it is retrying. `None` while it works.
    pub error: Option<String>,
    /// The cause of the error. A stored status may lack it, so prefer [`LinkStatus::cause`].
    pub cause: Option<LinkCause>,
    /// The requests of operators that the runner has handled. A sweep counts when it begins.
    pub handled: LinkRequests,
    /// The link needs the table's history from this version on. Zero before the first sweep.
    pub keep_from: Timestamp,
    /// The number of rows that repairs have corrected.
    pub mismatches: u64,
    /// How often a row had the same key as a row of another table of the source.
    pub collisions: u64,
    /// For PostgreSQL as a source: the log that a server keeps for the link.
    pub retained: Option<RetainedLog>,
    /// The result of the last comparison that an operator has requested.
    pub verification: Option<Verification>,
    /// For a link from a database: the tables that it is copying, or that wait for their copy.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub copies: Vec<LinkCopy>,
    /// What an operator should know about a link that works, each with its next step.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// Why a link copies a table, and how far it is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct LinkCopy {
    /// The name of Trivet's table.
    pub table: String,
    /// The cause, for people.
    pub reason: String,
    /// The number of rows that the copy has read from the database.
    pub rows_read: u64,
    /// The database's estimate of all its rows. Zero if it has none.
    pub rows_estimate: u64,
    /// The number of Trivet's rows that the copy has then looked up, to find the deleted ones.
    pub rows_checked: u64,
    /// What the table waits for, with the next step. The link's other tables continue. `None` while the copy advances.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

impl LinkStatus {
    /// The cause of the error. `None` only while the link works.
    pub fn cause(&self) -> Option<LinkCause> {
        self.error.as_ref().map(|_| self.cause.unwrap_or(LinkCause::Other))
    }
}

/// The log that a database keeps for a link.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RetainedLog {
    /// The size of the log that the database cannot discard yet.
    pub bytes: u64,
    /// The size at which the database discards it. Zero if there is no limit.
    pub bytes_max: u64,
}

impl RetainedLog {
    /// Whether the log has reached half of its limit.
    pub fn is_high(self) -> bool {
        self.bytes_max > 0 && self.bytes >= self.bytes_max.div_ceil(2)
    }
}

/// A link with its last status.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkReport {
    /// The name of the link.
    pub name: String,
    /// Its row in the catalog.
    pub row: LinkRow,
    /// Its last status, or the default if no runner has written one.
    pub status: LinkStatus,
    /// The milliseconds since the status was written, or else since the link was created.
    pub status_age_ms: u64,
}

impl LinkReport {
    /// What the link is doing now.
    pub fn state(&self) -> LinkState {
        match (self.status_age_ms > STATUS_AGE_MS_MAX, self.row.paused) {
            (false, _) => self.status.state,
            (true, true) => LinkState::Paused,
            (true, false) => LinkState::NotRunning,
        }
    }

    /// The lag now. It grows while no runner reports.
    pub fn lag(&self) -> Duration {
        Duration::from_millis(self.status.lag_ms.saturating_add(self.status_age_ms))
    }
}
