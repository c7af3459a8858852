//! What the runners report about a pair, and what a cluster reports to runners and operators.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{MirrorCause, MirrorCut, MirrorRow};
use crate::types::{
    ClusterId, DeclaredLocalities, Level, SeenRequests, TableDescriptor, TableId, Takeovers, Timestamp,
};

/// A status that is older than this many milliseconds has no runner. A change of runners takes less.
const STATUS_AGE_MS_MAX: u64 = 10_000;

/// What the runner of a mirror is doing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MirrorState {
    /// It has copied nothing in this term yet.
    #[default]
    Starting,
    /// It copies or compares whole tables.
    Copying,
    /// It copies changes.
    Following,
    /// It cannot continue without an operator.
    Stopped,
    /// No runner reports to this cluster.
    NotRunning,
}

impl MirrorState {
    /// The name of the state, as in JSON.
    pub fn as_str(self) -> &'static str {
        match self {
            MirrorState::Starting => "starting",
            MirrorState::Copying => "copying",
            MirrorState::Following => "following",
            MirrorState::Stopped => "stopped",
            MirrorState::NotRunning => "not_running",
        }
    }
}

/// The status that a runner writes about every second.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MirrorStatus {
    /// What the runner is doing.
    pub state: MirrorState,
    /// The name of the runner.
    pub runner: String,
    /// The primary's version at the newest stored cut. The primary keeps its history from there. Zero without a cut.
    pub source: Timestamp,
    /// The age of that cut when the status was written, in milliseconds.
    pub lag_ms: Option<u64>,
    /// The number of rows and changes that were copied in this term.
    pub rows: u64,
    /// The tables that are being copied or compared whole.
    pub copying: Vec<String>,
    /// The tables that the primary has dropped, and that stop the mirror.
    pub dropped: Vec<String>,
    /// The last tables that the primary has dropped, and that did not stop the mirror because they were empty.
    pub dropped_empty: Vec<String>,
    /// Why the runner has stopped, or why it is retrying. `None` while it works.
    pub error: Option<String>,
    /// The cause of `error`. Read it with [`MirrorStatus::cause()`].
    pub cause: Option<MirrorCause>,
    /// The [`MirrorRow::resumes`] that the runner has handled.
    pub resumes: u64,
    /// The [`MirrorRow::sweeps`] that the runner has completed.
    pub sweeps: u64,
    /// The result of the last comparison.
    pub verification: Option<MirrorVerification>,
    /// The obstacles and consequences of a switch. `None` until the runner has checked them.
    pub review: Option<SwitchReview>,
}

impl MirrorStatus {
    /// Why the runner has stopped or is retrying. A stored status may have an error without a cause.
    pub fn cause(&self) -> Option<MirrorCause> {
        self.cause.or_else(|| self.error.as_ref().map(|_| MirrorCause::Other))
    }
}

/// The result of the runner's last check whether the clusters can switch their roles.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct SwitchReview {
    /// When the check began, in milliseconds since 1970 by the mirror's clock. Zero before the first one.
    pub began_ms: u64,
    /// Why the runner would refuse a switch, with the next step.
    pub obstacle: Option<String>,
    /// What a switch would change for clients, because each cluster has its own rules, links and users.
    pub differences: Vec<String>,
}

impl SwitchReview {
    /// A review with these fields.
    pub fn new(began_ms: u64, obstacle: Option<String>, differences: Vec<String>) -> SwitchReview {
        SwitchReview { began_ms, obstacle, differences }
    }
}

/// The result of a comparison of both clusters at one cut.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MirrorVerification {
    /// The [`MirrorRow::verifies`] that the comparison answers.
    pub request: u64,
    /// The version in the primary.
    pub source: Timestamp,
    /// The version in the mirror.
    pub local: Timestamp,
    /// The number of compared tables.
    pub tables: u64,
    /// The number of compared rows.
    pub rows: u64,
    /// The number of differences.
    pub differences: u64,
    /// Some of the differences. They may contain keys.
    pub examples: Vec<String>,
    /// Why the comparison is incomplete.
    pub error: Option<String>,
}

/// A cluster's mirror row with all that the runners have reported in its term.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MirrorReport {
    /// The cluster that reports.
    pub cluster: ClusterId,
    /// Its time, in milliseconds since 1970.
    pub now_ms: u64,
    /// The role and the term of the reporting cluster.
    pub row: MirrorRow,
    /// The cut at which the cluster answers reads, if its role has one.
    pub cut: Option<MirrorCut>,
    /// The last status of the mirror's runner, or the default if there is none.
    pub status: MirrorStatus,
    /// The milliseconds since that status was written, or else since the role began.
    pub status_age_ms: u64,
    /// The status of this cluster's own runner while the cluster is no mirror. `None` unless it is recent.
    pub standby: Option<MirrorStatus>,
}

impl MirrorReport {
    /// Whether a status of this age shows that its runner is running.
    pub fn is_recent(age_ms: u64) -> bool {
        age_ms <= STATUS_AGE_MS_MAX
    }

    /// What the mirror's runner is doing now.
    pub fn state(&self) -> MirrorState {
        if MirrorReport::is_recent(self.status_age_ms) { self.status.state } else { MirrorState::NotRunning }
    }

    /// The version of this cluster from which the pair still needs the history. Zero if it is not known.
    pub fn needed_from(&self) -> Timestamp {
        let needed =
            if self.row.is_primary() { Some(self.status.source) } else { self.cut.as_ref().map(|cut| cut.local) };
        // The hold never goes back, so one wrong status with a future version would end it for good.
        needed.unwrap_or_default().min(Timestamp::from_millis(self.now_ms))
    }

    /// The lag of the mirror now. It grows while no runner reports. `None` if no cut is known.
    pub fn lag(&self) -> Option<Duration> {
        let reported = self.status.lag_ms.map(|lag_ms| lag_ms.saturating_add(self.status_age_ms));
        let of_cut = self.cut.as_ref().map(|cut| self.now_ms.saturating_sub(cut.requested_ms));
        of_cut.or(reported).map(Duration::from_millis)
    }
}

/// A cluster's mirror row and its mirrored tables and views, at one revision of its catalog.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MirrorSchema {
    /// The cluster that this answer describes.
    pub cluster: ClusterId,
    /// Its time, in milliseconds since 1970.
    pub now_ms: u64,
    /// Its row, if it is part of a pair.
    pub row: Option<MirrorRow>,
    /// When it was last recovered from a lost quorum, in milliseconds since 1970. Zero if it never was.
    pub recovered_ms: u64,
    /// If two answers have the same fingerprint, no table or view was created, changed or dropped between them.
    pub fingerprint: u64,
    /// The tables and views by id. `None` if the caller knows this fingerprint.
    pub tables: Option<Vec<MirroredTable>>,
    /// Its feature level.
    pub level: Level,
    /// The version from which all history is the cluster's own. Zero if it has never taken over.
    pub history_from: Timestamp,
    /// The periods in which it was a mirror.
    pub takeovers: Takeovers,
    /// The tables and views that are no part of a cut.
    pub unmirrored: Vec<TableDescriptor>,
    /// For `role`, `user` and `token`: a checksum of their names and rights. No secret affects it.
    pub access: BTreeMap<String, u32>,
    /// Empty unless the caller has requested it.
    pub survey: ShardSurvey,
    /// The families and owners of `tables`. `None` without `tables`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub localities: Option<DeclaredLocalities>,
}

/// What only the shards of the mirrored tables know.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ShardSurvey {
    /// The source age of each table that a link feeds, in milliseconds, if it is known.
    pub source_ages_ms: BTreeMap<TableId, Option<u64>>,
    /// The requests that the shards may have applied.
    pub requests: SeenRequests,
}

/// A table or view that a mirror copies.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MirroredTable {
    /// Its row in the catalog, with the definition of a view.
    pub table: TableDescriptor,
    /// The number of its shards, which does not affect the fingerprint.
    pub shards: u32,
    /// When it was created. Zero if the catalog does not say.
    pub created: Timestamp,
}
