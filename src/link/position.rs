//! How far a link has come. A runner can continue from a position alone.

use serde::{Deserialize, Serialize};
use trivet_base::types::{Timestamp, hex_bytes};

/// A position in the records of a link.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// The number of records before this position, including markers.
    pub records: u64,
    /// How many of them are rows.
    pub rows: u64,
    /// The number of requests for a sweep that the last sweep has served.
    pub sweeps: u64,
    /// What the link sends next.
    pub phase: Phase,
    /// In a sweep: its snapshot. Afterwards: all changes up to this version lie before the position.
    pub version: Timestamp,
    /// The cursor of the scan or of the changes. Empty at the start of a phase.
    #[serde(with = "hex_bytes")]
    pub cursor: Vec<u8>,
    /// For files: the number of the last manifest before the position.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub manifest: Option<u64>,
    /// For a topic: the version of the last sweep, while a partition has no record of the link.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unfenced_sweep: Option<Timestamp>,
}

/// The phases of a link, in their order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Phase {
    /// Take a snapshot, and send the marker that begins the sweep.
    #[default]
    SweepBegin,
    /// Send the rows of the snapshot.
    Rows,
    /// Send the marker that ends the sweep.
    SweepEnd,
    /// Send the changes after the snapshot.
    Changes,
}
