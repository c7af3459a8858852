//! Retention (`--keep`): which backups are removed, and when a new chain begins so that old ones can go.
//!
//! Promise: a backup that stays keeps everything that it needs, even if the removal is interrupted.
//!
//! These backups stay, with all that they continue:
//! - those taken within the time to keep, and the newest one;
//! - the newest one of each table that the cluster still has, because a run with `--table` does not replace it;
//! - the newest one of a promoted cluster, because a later one of its old primary does not replace it;
//! - those in folders that a user has renamed.

use std::collections::BTreeSet;
use std::time::Duration;

use trivet_base::text;
use trivet_base::types::show_duration_ms;

use crate::error::Result;
use crate::listing::Backups;
use crate::manifest::{Backup, MANIFEST, folder_time_ms};
use crate::meter::Meter;
use crate::place::Place;

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// The names of these backups and of all that they continue, directly or not. Some may be missing or damaged.
fn needed_by<'a>(backups: &'a Backups, first: impl IntoIterator<Item = &'a Backup>) -> BTreeSet<&'a str> {
    let mut open: Vec<&str> = first.into_iter().map(|backup| backup.name.as_str()).collect();
    let mut needed = BTreeSet::new();
    while let Some(name) = open.pop() {
        if needed.insert(name) {
            open.extend(backups.named(name).into_iter().flat_map(Backup::continued));
        }
    }
    needed
}

/// Whether the next backup must contain all rows instead of continuing `bases`: it would need a backup that is older
/// than half of `keep`. So no backup stays longer than one and a half times `keep`.
///
/// All tables begin their new chains together, because a folder can only be removed as a whole.
pub fn is_chain_too_old<'a>(
    backups: &'a Backups,
    bases: impl IntoIterator<Item = &'a Backup>,
    keep: Duration,
    now_ms: u64,
) -> bool {
    let mut needed = needed_by(backups, bases).into_iter().filter_map(|name| backups.named(name));
    needed.any(|backup| now_ms.saturating_sub(backups.taken_ms(backup)) >= millis(keep) / 2)
}

/// The folders that can be removed, in the order of their removal: a backup comes before those that it continues.
/// `tables` has the names of the cluster's tables.
pub fn obsolete<'a>(backups: &'a Backups, tables: &[String], keep: Duration, now_ms: u64) -> Vec<&'a str> {
    let is_young = |time_ms: u64| time_ms >= now_ms.saturating_sub(millis(keep));
    let stays = |backup: &&Backup| is_young(backups.taken_ms(backup)) || folder_time_ms(&backup.name).is_none();
    let newest_of = |table: &String| backups.iter().rfind(|backup| backup.table(table).is_some());
    let mut kept: Vec<&Backup> =
        backups.iter().filter(stays).chain(backups.newest()).chain(tables.iter().filter_map(newest_of)).collect();
    kept.extend(backups.of_successor());

    // A backup without a readable manifest may be repaired, and can then need any earlier one.
    let needed = needed_by(backups, kept.iter().copied());
    let damaged =
        backups.damaged().iter().filter(|it| it.is_newer || is_young(it.time_ms) || needed.contains(&*it.name));
    let lost = backups.unfinished().iter().filter(|name| needed.contains(name.as_str()));
    let unknown_ms = damaged.map(|it| it.time_ms).chain(lost.filter_map(|name| folder_time_ms(name))).max();
    let is_before_unknown = |time_ms: u64| Some(time_ms) <= unknown_ms;
    kept.extend(backups.iter().filter(|backup| is_before_unknown(backup.time_ms())));

    let needed = needed_by(backups, kept);
    let unreadable = backups.damaged().iter().map(|damaged| &damaged.name).chain(backups.unfinished());
    let is_old = |name: &&String| folder_time_ms(name).is_some_and(|ms| !is_young(ms) && !is_before_unknown(ms));
    let names = backups.iter().rev().map(|backup| &backup.name).chain(unreadable.filter(is_old));
    names.map(String::as_str).filter(|name| !needed.contains(name)).collect()
}

/// Removes the obsolete backups of a place.
pub async fn remove_obsolete(
    place: &Place,
    tables: &[String],
    keep: Duration,
    now_ms: u64,
    meter: &Meter,
) -> Result<()> {
    let backups = Backups::load(place).await?;
    let names = obsolete(&backups, tables, keep, now_ms);

    let is_kept = |name: &str| !names.contains(&name);
    assert!(backups.newest().is_none_or(|newest| is_kept(&newest.name)), "the newest backup stays");
    for backup in backups.iter().filter(|backup| is_kept(&backup.name)) {
        assert!(backup.continued().all(is_kept), "{} stays, so all that it continues stays", backup.name);
    }

    for name in &names {
        meter.set(format!("removing the old backup {name}"));
        // Without its manifest, a folder is no backup any more. The next run removes what an interruption leaves of it.
        place.remove(&format!("{name}/{MANIFEST}")).await?;
        place.remove_folder(name).await?;
    }

    if !names.is_empty() {
        let count = text::count(names.len(), "backup");
        let keep = show_duration_ms(millis(keep));
        meter.milestone(&format!("removed {count} older than {keep}"));
    }
    Ok(())
}
