//! The feature level of the cluster, and history that is kept for backups.

use std::time::Duration;

use trivet_base::types::{Level, Timestamp};

use crate::proto::v1;

/// The feature level of the cluster, and the newest one that it can have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct LevelReport {
    /// The level whose features the cluster may use.
    pub level: Level,
    /// The newest level that the builds of all nodes know.
    pub newest: Level,
    /// Number of nodes.
    pub nodes: u32,
}

impl From<LevelReport> for v1::UpgradeResponse {
    fn from(report: LevelReport) -> v1::UpgradeResponse {
        v1::UpgradeResponse { level: report.level.0, newest: report.newest.0, nodes: report.nodes }
    }
}

impl From<v1::UpgradeResponse> for LevelReport {
    fn from(report: v1::UpgradeResponse) -> LevelReport {
        LevelReport { level: Level(report.level), newest: Level(report.newest), nodes: report.nodes }
    }
}

/// A request to keep the history of tables for the backups in one place.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HistoryHold {
    /// The place. Each place has one hold, and a new one replaces it.
    pub place: String,
    /// The names of the tables.
    pub tables: Vec<String>,
    /// The version from which the history is kept. At most one day of history is kept beyond the window of each table.
    pub from: Timestamp,
    /// How long the hold lasts. Zero ends it.
    pub lasts: Duration,
    /// Whether a next backup is expected before the hold ends. If none is taken, the status of the cluster says so.
    pub awaits_next: bool,
}

impl From<v1::HoldHistoryRequest> for HistoryHold {
    fn from(request: v1::HoldHistoryRequest) -> HistoryHold {
        let v1::HoldHistoryRequest { place, tables, from, lasts_ms, awaits_next } = request;
        HistoryHold { place, tables, from: Timestamp(from), lasts: Duration::from_millis(lasts_ms), awaits_next }
    }
}

impl From<HistoryHold> for v1::HoldHistoryRequest {
    fn from(hold: HistoryHold) -> v1::HoldHistoryRequest {
        let HistoryHold { place, tables, from, lasts, awaits_next } = hold;
        let lasts_ms = u64::try_from(lasts.as_millis()).unwrap_or(u64::MAX);
        v1::HoldHistoryRequest { place, tables, from: from.0, lasts_ms, awaits_next }
    }
}
