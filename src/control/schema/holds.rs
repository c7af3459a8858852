//! Keeps the history of tables for backups, beyond the tables' own history windows.
//!
//! A hold is a row of the catalog. The leader of each shard reads it whenever it trims history (`shard::trimming`).

use std::time::Duration;

use futures::future::BoxFuture;
use trivet_base::catalog::{Directory, HoldRow, change};
use trivet_base::types::{Result, Timestamp};
use trivet_node::Node;
use trivet_node::peers::ask::Question;
use trivet_wire::admin::HistoryHold;

use crate::age::age_text;
use crate::catalog_writes::revisions::wait_until_known;
use crate::catalog_writes::writer::CatalogWriter;
use crate::handle::Control;
use crate::printable::printable;
use crate::requests::ask_leader;

/// A request between nodes to keep history for a backup.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct HoldAsk {
    place: String,
    tables: Vec<String>,
    from: Timestamp,
    lasts_ms: u64,
    awaits_next: bool,
}

impl Question for HoldAsk {
    const KIND: &'static str = "hold";
    type Answer = Timestamp;
}

impl Control {
    /// Keeps history for the backups in a place, or stops keeping it. Replaces the previous hold of the same place.
    ///
    /// Errors: `UNKNOWN_TABLE`; `INVALID_REQUEST` if there are too many holds.
    pub fn hold_history(&self, hold: HistoryHold) -> BoxFuture<'_, Result<()>> {
        Box::pin(hold_history(&self.node, hold))
    }
}

/// Keeps history for the backups in a place, or stops keeping it.
pub async fn hold_history(node: &Node, hold: HistoryHold) -> Result<()> {
    let HistoryHold { place, tables, from, lasts, awaits_next } = hold;
    let lasts_ms = u64::try_from(lasts.as_millis()).unwrap_or(u64::MAX);
    let question = HoldAsk { place, tables, from, lasts_ms, awaits_next };
    let revision = ask_leader(node, &question).await?;
    // A shard whose leader does not know the hold yet could still trim the history.
    wait_until_known(node, revision).await;
    Ok(())
}

/// Writes the hold, on the leader of shard 0.
pub async fn hold_here(writer: &CatalogWriter, request: HoldAsk) -> Result<Timestamp> {
    let HoldAsk { place, tables, from, lasts_ms, awaits_next } = request;
    let now_ms = writer.node().clock().wall_ms();
    let until_ms = now_ms.saturating_add(lasts_ms);

    writer
        .write_if_due(|directory| {
            let id = |name: &String| {
                let entry = directory.table_by_name(name).ok_or_else(|| change::unknown_table(name))?;
                Ok(entry.descriptor.id)
            };
            let tables = tables.iter().map(id).collect::<Result<Vec<_>>>()?;
            let hold = HoldRow { tables, from, until_ms, awaits_next };
            let hold = (lasts_ms > 0).then_some(&hold);
            change::hold_history(directory, &place, hold, now_ms)
        })
        .await?;
    Ok(writer.revision())
}

/// The time of the data in the last complete backup, in milliseconds since 1970. 0 if none is known.
pub fn last_backup_ms(directory: &Directory) -> u64 {
    directory.holds().find(|(name, _)| *name == HoldRow::LAST_BACKUP).map_or(0, |(_, hold)| hold.from.millis())
}

/// A note for each place whose next backup is overdue.
pub fn notes(directory: &Directory, now_ms: u64) -> Vec<String> {
    let overdue = directory.holds().filter(|(_, hold)| hold.awaits_next && hold.until_ms <= now_ms);
    let note = |(place, hold): (&str, &HoldRow)| {
        let late = age_text(Duration::from_millis(now_ms - hold.until_ms));
        // Any user with the right `backup` chooses this name, and a client may print it as it is.
        let place = printable(place);
        format!(
            "the next backup to {place} is {late} overdue: run `trivet backup` again. It may contain all rows, because \
             the history since the last one is no longer kept"
        )
    };
    overdue.map(note).collect()
}
