//! What a place remembers: the selection of tables, the keys, and the hold of its backups.
//!
//! A restore takes the newest backup of a place. So one backup with other options would decide what every later restore
//! brings back, and which key it needs.

use std::collections::BTreeSet;
use std::time::Duration;

use trivet_base::types::TableId;
use trivet_wire::admin::TableDetails;

use crate::cipher;
use crate::error::{BackupError, Cause, Result};
use crate::listing::Backups;
use crate::manifest::Backup;
use crate::place::Place;
use crate::take::BackupOptions;

/// The start of the names of the cluster's own tables. A backup of all tables can lack them.
const OWN_PREFIX: &str = "trivet.";

/// Refuses a backup whose keys differ from those of the newest encrypted backup, or that would be the first with keys.
pub fn check_keys(backups: &Backups, place: &Place, options: &BackupOptions) -> Result<()> {
    let is_encrypted = |backup: &&Backup| !backup.manifest.keys.is_empty() || backup.files().any(|file| file.encrypted);
    let keys = cipher::fingerprints(&options.keys);

    let (found, advice) = match backups.iter().rfind(is_encrypted).map(|backup| &backup.manifest.keys) {
        None if keys.is_empty() || backups.newest().is_none() => return Ok(()),
        None => ("are not encrypted", "leave out --encrypt-to"),
        Some(_) if keys.is_empty() => ("are encrypted", "add their --encrypt-to"),
        // Backups of 0.3.0 do not name their keys.
        Some(known) if known.is_empty() || *known == keys => return Ok(()),
        Some(_) => ("are encrypted for other keys", "give the same --encrypt-to"),
    };
    Err(refusal(place, found, advice))
}

/// Refuses a backup with another selection than that of the place. `existing` has the cluster's tables and views.
pub fn check_selection(
    backups: &Backups,
    place: &Place,
    options: &BackupOptions,
    cluster: &str,
    existing: &[TableDetails],
) -> Result<()> {
    let wanted: BTreeSet<String> = options.tables.iter().cloned().collect();
    let selection = match backups.iter().rev().find_map(|backup| backup.manifest.selection.clone()) {
        Some(recorded) => recorded,
        None => shown_selection(backups, &wanted, cluster, existing),
    };

    if selection == wanted {
        Ok(())
    } else if selection.is_empty() {
        Err(refusal(place, "are of the whole cluster", "leave out --table"))
    } else {
        let options: Vec<String> = selection.iter().map(|name| format!("--table {name}")).collect();
        Err(refusal(place, "are of selected tables", &format!("give {}", options.join(" "))))
    }
}

/// The selection of a place whose manifests record none. It is `wanted` if they allow that.
fn shown_selection(
    backups: &Backups,
    wanted: &BTreeSet<String>,
    cluster: &str,
    existing: &[TableDetails],
) -> BTreeSet<String> {
    let names = existing.iter().map(|details| &details.table.name);
    let contained: BTreeSet<String> =
        names.filter(|name| backups.iter().any(|backup| backup.contains(name))).cloned().collect();

    // Ids ascend, so a table with a lower id than one of the backup existed when the backup was taken.
    let has_skipped_a_table = |backup: &Backup| {
        let ids: BTreeSet<u32> = backup.manifest.tables.iter().map(|table| table.id).collect();
        let is_skipped = |TableDetails { table, .. }: &TableDetails| {
            let is_ordinary =
                table.view.is_none() && table.id != TableId::SYSTEM && !table.name.starts_with(OWN_PREFIX);
            is_ordinary && !ids.contains(&table.id.0) && Some(&table.id.0) < ids.last()
        };
        backup.manifest.cluster == cluster && existing.iter().any(is_skipped)
    };

    if contained.is_empty() || contained == *wanted {
        wanted.clone()
    } else if backups.iter().all(has_skipped_a_table) {
        contained
    } else {
        BTreeSet::new()
    }
}

/// The last `--hold` that was given for this place.
pub fn hold(backups: &Backups) -> Option<Duration> {
    let holding = backups.iter().filter(|backup| backup.manifest.hold_ms.is_some());
    holding.max_by_key(|backup| backup.manifest.sequence)?.manifest.hold_ms.map(Duration::from_millis)
}

fn refusal(place: &Place, found: &str, advice: &str) -> BackupError {
    BackupError::new(
        Cause::Refused,
        format!("the backups in {} {found}: {advice}, or use another place", place.shown()),
    )
}
