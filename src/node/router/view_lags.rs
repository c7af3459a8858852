//! Names the sources that a view lags behind, in errors and descriptions.

use std::sync::Arc;
use std::time::Duration;

use trivet_base::catalog::{Directory, TableEntry};
use trivet_base::keyspace::{KeyRange, Watermark};
use trivet_base::types::{Error, Reason, TableId, Timestamp};
use trivet_projection::stops_at_bad_documents;
use trivet_shard::Shard;

use super::view_proofs::{Proof, sections};

/// Retry delay for clients that read a lagging view.
const RETRY_WAIT: Duration = Duration::from_millis(50);
/// Maximum number of source ranges named in an error.
const NAMED_MAX: usize = 5;

/// A source that a view lags behind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SourceLag {
    /// The id of the source table.
    pub table: TableId,
    /// Whether the view is still copying the initial state of the source.
    pub building: bool,
}

/// The sources in which these sections have not reached a proof.
pub(super) fn lags_by_source(directory: &Directory, proof: &Proof, sections: &[Watermark]) -> Vec<SourceLag> {
    let mut lags: Vec<SourceLag> = Vec::new();
    for (keys, position) in proof.lags(sections) {
        let building = position == Timestamp::ZERO;
        let Some(table) = table_containing(directory, keys).map(|table| table.descriptor.id) else { continue };
        match lags.iter_mut().find(|lag| lag.table == table) {
            Some(lag) => lag.building |= building,
            None => lags.push(SourceLag { table, building }),
        }
    }
    lags
}

/// The error for a read that has waited too long. It names the sources that the view lags behind.
pub(super) fn behind(directory: &Directory, entry: &TableEntry, shard: &Shard, proof: Option<&Proof>) -> Error {
    let name = &entry.descriptor.name;
    if entry.descriptor.view.as_ref().is_some_and(|view| view.paused) {
        return paused(name).with_retry_after(RETRY_WAIT);
    }
    let Some(proof) = proof else {
        return Error::new(
            Reason::ViewBehind,
            format!("the sources of {name} did not report their newest versions in time; try again"),
        );
    };

    let mut lagging: Vec<String> = Vec::new();
    for (keys, _) in proof.lags(&sections(&shard.state())) {
        if let Some(source) = table_containing(directory, keys) {
            let range = source.layout.describe(&keys.start, &keys.end);
            lagging.push(format!("{} ({range})", source.descriptor.name));
        }
    }

    if lagging.is_empty() && !proof.beyond_cuts.is_empty() {
        let text = format!("{name} waits for the next cut of a link: see `trivet link list`, or read without a token");
        return Error::new(Reason::ViewBehind, text).with_retry_after(RETRY_WAIT);
    }
    if lagging.is_empty() {
        let text = format!("{name} was not as fresh as the read requires, but has caught up since; try again");
        return Error::new(Reason::ViewBehind, text).with_retry_after(RETRY_WAIT);
    }

    let more = lagging.len().saturating_sub(NAMED_MAX);
    lagging.truncate(NAMED_MAX);
    let mut text = format!("{name} is not as fresh as the read requires: it lags behind {}", lagging.join(", "));
    if more > 0 {
        text.push_str(&format!(" and {more} more"));
    }
    if entry.descriptor.view.as_ref().is_some_and(|view| stops_at_bad_documents(&view.definition)) {
        text.push_str(&format!("; `trivet view describe {name}` shows whether it has stopped at a bad document"));
    }
    Error::new(Reason::ViewBehind, text).with_retry_after(RETRY_WAIT)
}

/// The table that owns a range of encoded keys.
fn table_containing<'a>(directory: &'a Directory, keys: &KeyRange) -> Option<&'a Arc<TableEntry>> {
    directory.tables().find(|table| KeyRange::from(table.layout.table_range()).contains(&keys.start))
}

/// The error for a read that a paused view cannot serve.
pub(super) fn paused(name: &str) -> Error {
    Error::new(Reason::ViewBehind, format!("the view {name} is paused: `trivet view resume {name}` lets it catch up"))
}
