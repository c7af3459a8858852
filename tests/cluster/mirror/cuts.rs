//! Reads cuts, and compares tables with plain scans that share no code with the runner.

use std::collections::BTreeMap;

use serde_json::Value;
use trivet_base::types::{ReadLevel, ScanBounds, Timestamp};

use super::pair::{Region, text};

/// A value, and the time at which it expires.
pub type Stored = (String, Option<u64>);
pub type Content = BTreeMap<String, Stored>;

/// A version of the primary, and the version at which the mirror equals it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cut {
    pub source: Timestamp,
    pub local: Timestamp,
}

impl Cut {
    /// Reads the field `cut` or `took_over` of a status.
    pub fn of(field: &Value) -> Option<Cut> {
        Some(Cut { source: version(&field["source"])?, local: version(&field["local"])? })
    }

    /// Waits for a cut that is later than this version of the primary.
    pub async fn after(mirror: &Region, source: Timestamp) -> Cut {
        let is_later = |status: &Value| Cut::of(&status["cut"]).is_some_and(|cut| cut.source > source);
        Cut::of(&mirror.shows("a later cut", is_later).await["cut"]).expect("a cut")
    }

    /// Promotes a mirror, and returns the cut at which it took over.
    pub fn promote(mirror: &Region) -> Cut {
        Cut::of(&mirror.run("mirror promote --accept-loss -o json").json()["took_over"]).expect("a cut")
    }
}

pub fn version(field: &Value) -> Option<Timestamp> {
    field.as_str()?.parse().ok().map(Timestamp)
}

/// The rows of a table as of a version, or as an ordinary scan returns them.
pub async fn content(region: &Region, table: &str, at: Option<Timestamp>) -> Content {
    let level = at.map_or(ReadLevel::Linearizable, ReadLevel::AsOf);
    let rows = region.client.table(table).at(level).scan(ScanBounds::All).collect().await;
    let rows = rows.unwrap_or_else(|error| panic!("{table} in {} at {at:?}: {error}", region.name));
    rows.into_iter().map(|row| (text(&row.key), (text(&row.value.expect("a value")), row.expires_ms))).collect()
}

/// Fails with the first key that differs.
#[track_caller]
pub fn assert_same(found: &Content, expected: &Content, what: &str) {
    for key in found.keys().chain(expected.keys()) {
        assert_eq!(found.get(key), expected.get(key), "{what}: {key}; {} rows of {}", found.len(), expected.len());
    }
}
