//! Which tables and views existed at a moment, and which backups contain their rows.
//!
//! Between two backups, the rows of a table are known only if the later backup contains its changes. The times at which
//! tables and views were created, altered, dropped or renamed are never known. So names, settings and views come from
//! the earlier backup. `between` refuses unknown rows, and turns each other doubt into a note.

use std::collections::BTreeMap;

use trivet_base::catalog::change::name_of_next;
use trivet_base::catalog::rename_tables_of_view;
use trivet_base::types::Timestamp;

use super::RestoreRequest;
use crate::error::{BackupError, Cause, Result};
use crate::listing::{Backups, none_in};
use crate::manifest::{Backup, TableEntry, TableSettings, ViewEntry};
use crate::place::Place;
use crate::time;

/// The tables and views at a moment.
pub struct StateAtMoment<'a> {
    /// The time of the moment, in milliseconds since 1970.
    pub time_ms: u64,
    /// The last backup up to the moment. Rules and users come from it.
    pub base: &'a Backup,
    /// The first backup after the moment. `None` if the moment is that of `base`.
    pub next: Option<&'a Backup>,
    /// The tables that existed at the moment, as far as the backups show.
    pub tables: Vec<TableAtMoment<'a>>,
    /// The views. Their definitions use the names of `tables`.
    pub views: Vec<ViewEntry>,
    /// The views of `next`, with the same names for their sources.
    pub later_views: Vec<ViewEntry>,
    /// Tables and views that only a neighbouring backup contains, each with a sentence that says so.
    pub absent: Vec<(String, String)>,
}

/// A table that existed at the restored moment, and where its rows of that moment are.
pub struct TableAtMoment<'a> {
    /// The table's name in its last backup up to the moment.
    pub name: String,
    /// The table's name in the next backup, if it was renamed.
    pub later_name: Option<String>,
    /// The last backup that the restore of the table needs.
    pub backup: &'a Backup,
    /// The table's entry in that backup.
    pub entry: &'a TableEntry,
    /// The settings in the table's last backup up to the moment.
    pub settings: &'a TableSettings,
    /// The version up to which rows are restored.
    pub upto: Timestamp,
    /// How well the rows are known.
    pub coverage: RowCoverage<'a>,
}

/// How well the rows of a table at a moment are known.
pub enum RowCoverage<'a> {
    /// The backups contain exactly these rows.
    Exactly,
    /// The table has lost its name before this next backup, which therefore lacks its changes.
    Gone(&'a Backup),
    /// This next backup has all rows of the table instead of its changes.
    Unknown(&'a Backup),
}

/// The time of a backup, as `backup list` shows it.
pub fn time_of(backup: &Backup) -> String {
    time::show_time_ms(backup.time_ms())
}

/// Refuses to choose between the backups of a promoted cluster and the later ones of its old primary.
pub fn check_one_primary(backups: &Backups) -> Result<()> {
    let Some((promoted, last)) = backups.of_successor().zip(backups.newest()) else { return Ok(()) };

    let message = format!(
        "the last backup is of cluster {}, but the promoted cluster {} has taken over from it: add --as-of {} for the \
         promoted cluster's newest backup, or --as-of {} for the last one",
        last.manifest.cluster,
        promoted.manifest.cluster,
        time_of(promoted),
        time_of(last)
    );
    Err(BackupError::new(Cause::Refused, message))
}

/// Whether a view was being built to replace another one when the backup was taken.
pub fn is_replacement(view: &ViewEntry) -> bool {
    view.definition["name"].as_str().is_some_and(|name| name_of_next(name) == view.name)
}

/// The definition of a view over sources that may have other names.
pub fn with_sources(definition: &serde_json::Value, names: &BTreeMap<&str, &str>) -> serde_json::Value {
    let mut definition = definition.clone();
    rename_tables_of_view(&mut definition, |old| names.get(old).copied());
    definition
}

impl<'a> StateAtMoment<'a> {
    /// The state at the requested moment, or that of the newest backup.
    pub fn at(backups: &'a Backups, place: &Place, request: &RestoreRequest) -> Result<StateAtMoment<'a>> {
        let all: Vec<&Backup> = backups.iter().collect();
        let Some(&newest) = all.last() else {
            return Err(backups.damaged().last().map_or_else(|| none_in(place), |damaged| damaged.error()));
        };
        let refuse_damaged = || backups.damaged_after(newest).last().map_or(Ok(()), |damaged| Err(damaged.error()));
        let Some(moment) = request.as_of else {
            return refuse_damaged().map(|()| StateAtMoment::in_backup(newest, &all[..all.len() - 1]));
        };

        // A time means the last version of its millisecond. If it is the time of a backup, it means this backup.
        let is_time = !request.as_of_is_version && moment.counter() == u16::MAX;
        if let Some(at) = all.iter().rposition(|backup| is_time && backup.time_ms() == moment.millis()) {
            return Ok(StateAtMoment::in_backup(all[at], &all[..at]));
        }

        // The rows of a mirror are older than their version.
        let has_other_time = |backup: &Backup| is_time && backup.manifest.of_mirror;
        let reaches = |backup: &&Backup| {
            let is_too_old = has_other_time(backup) && backup.time_ms() < moment.millis();
            backup.version >= moment && !is_too_old
        };
        let Some(at) = all.iter().position(reaches) else {
            refuse_damaged()?;
            let message = format!(
                "the newest backup is as of {}: restore that time or an earlier one, or take a backup now, \
                 without --full and --keep",
                time_of(newest)
            );
            return Err(BackupError::new(Cause::NotFound, message));
        };

        match all[..at].last() {
            _ if all[at].version == moment && !has_other_time(all[at]) => {
                Ok(StateAtMoment::in_backup(all[at], &all[..at]))
            }
            Some(_) => Ok(StateAtMoment::between(&all[..at], &all[at..], moment)),
            None => Err(BackupError::new(
                Cause::Refused,
                format!("the first backup is as of {}: restore that time or a later one", time_of(all[at])),
            )),
        }
    }

    /// The state at exactly the version of a backup. `earlier` only serves to report the tables that have gone.
    fn in_backup(backup: &'a Backup, earlier: &[&'a Backup]) -> StateAtMoment<'a> {
        let source = |entry: &'a TableEntry| TableAtMoment::exactly(&entry.name, backup, entry, backup.version);
        let mut absent = Vec::new();
        if let Some(previous) = earlier.last() {
            let is_gone = |table: &&TableEntry| {
                backup.table(&table.name).is_none() && same_table(previous, table, backup).is_none()
            };
            for TableEntry { name, .. } in previous.manifest.tables.iter().filter(is_gone) {
                let why = format!("{name} is not in this backup; --as-of {} restores it", time_of(previous));
                absent.push((name.clone(), why));
            }
        }

        let tables = backup.manifest.tables.iter().map(source).collect();
        let views = backup.manifest.views.clone();
        StateAtMoment {
            time_ms: backup.time_ms(),
            base: backup,
            next: None,
            tables,
            views,
            later_views: Vec::new(),
            absent,
        }
    }

    /// The state at a moment between the last of `earlier` and the first of `later`.
    fn between(earlier: &[&'a Backup], later: &[&'a Backup], moment: Timestamp) -> StateAtMoment<'a> {
        let before = earlier[earlier.len() - 1];
        let next = later[0];

        // The changes of a table are in the first later backup that contains it, which need not be the next one.
        let mut tables: Vec<TableAtMoment<'a>> = Vec::new();
        for table in &before.manifest.tables {
            let found = later.iter().find_map(|&backup| Some((backup, same_table(before, table, backup)?)));
            let unknown = |coverage| TableAtMoment {
                coverage,
                ..TableAtMoment::exactly(&table.name, before, table, before.version)
            };
            let source = match found {
                Some((backup, entry)) if entry.continues.is_some() => {
                    TableAtMoment::exactly(&table.name, backup, entry, moment)
                }
                Some((backup, entry)) if entry.name == table.name => unknown(RowCoverage::Unknown(backup)),
                Some((backup, _)) => unknown(RowCoverage::Gone(backup)),
                None => unknown(RowCoverage::Gone(next)),
            };
            let later_name = found.map(|(_, entry)| entry.name.clone()).filter(|name| *name != table.name);
            tables.push(TableAtMoment { later_name, settings: &table.settings, ..source });
        }

        // A table that `before` lacks can be restored only if it continues an older backup.
        let mut absent = Vec::new();
        let time = time_of(next);
        let is_new =
            |table: &&TableEntry| before.table(&table.name).is_none() && same_table(next, table, before).is_none();
        for table in next.manifest.tables.iter().filter(is_new) {
            let name = &table.name;
            if table.continues.is_some() {
                let last = earlier.iter().rev().find_map(|&backup| same_table(next, table, backup)).unwrap_or(table);
                tables.push(TableAtMoment {
                    settings: &last.settings,
                    ..TableAtMoment::exactly(name, next, table, moment)
                });
            } else {
                let why = format!("{name} is left out: its first backup is later; --as-of {time} restores it");
                absent.push((name.clone(), why));
            }
        }

        let renamed: BTreeMap<&str, &str> =
            tables.iter().filter_map(|table| Some((table.later_name.as_deref()?, table.name.as_str()))).collect();
        let views = before.manifest.views.clone();
        let with_earlier_names =
            |view: &ViewEntry| ViewEntry { definition: with_sources(&view.definition, &renamed), ..view.clone() };
        let later_views: Vec<ViewEntry> = next.manifest.views.iter().map(with_earlier_names).collect();
        for ViewEntry { name, .. } in
            later_views.iter().filter(|view| views.iter().all(|earlier| earlier.name != view.name))
        {
            let why = format!("the view {name} is left out: its first backup is later; --table {name} restores it");
            absent.push((name.clone(), why));
        }

        StateAtMoment { time_ms: moment.millis(), base: before, next: Some(next), tables, views, later_views, absent }
    }

    /// Adds the view with this name if only the next backup contains it.
    pub fn include_later_view(&mut self, name: &str) {
        if self.is_absent(name) {
            self.views.extend(self.later_views.iter().find(|view| view.name == name).cloned());
            self.absent.retain(|(absent, _)| self.views.iter().all(|view| view.name != *absent));
        }
    }

    /// Whether only a neighbouring backup contains this table or view.
    pub fn is_absent(&self, name: &str) -> bool {
        self.absent.iter().any(|(absent, _)| absent == name)
    }

    /// The table with this name at the moment, or else the one that has it in the next backup.
    pub fn table(&self, name: &str) -> Option<&TableAtMoment<'a>> {
        let renamed = || self.tables.iter().find(|table| table.later_name.as_deref() == Some(name));
        self.tables.iter().find(|table| table.name == name).or_else(renamed)
    }
}

impl<'a> TableAtMoment<'a> {
    fn exactly(name: &str, backup: &'a Backup, entry: &'a TableEntry, upto: Timestamp) -> TableAtMoment<'a> {
        let settings = &entry.settings;
        TableAtMoment {
            name: name.to_owned(),
            later_name: None,
            backup,
            entry,
            settings,
            upto,
            coverage: RowCoverage::Exactly,
        }
    }
}

/// The entry in `other` of a table of `backup`, under whatever name.
fn same_table<'a>(backup: &Backup, table: &TableEntry, other: &'a Backup) -> Option<&'a TableEntry> {
    let is_same_cluster = backup.manifest.cluster == other.manifest.cluster;
    other.manifest.tables.iter().find(|entry| is_same_cluster && entry.id == table.id)
}
