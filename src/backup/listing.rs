//! All backups of a place: the readable ones in their order, the damaged and unfinished ones, and their chains.
//!
//! A damaged manifest affects only its own backup and those that continue it.

use std::collections::{BTreeSet, HashMap};

use futures::{StreamExt, stream};
use trivet_base::types::Timestamp;

use crate::error::{BackupError, Cause, Result};
use crate::manifest::{
    Backup, MANIFEST, MANIFEST_BYTES_MAX, Manifest, ManifestFault, TableEntry, decode, folder_time_ms,
};
use crate::order;
use crate::place::Place;

/// Maximum number of manifests that are read at the same time.
const READS_MAX: usize = 8;
/// A folder whose time is this far in the future, in milliseconds, comes from a wrong clock.
const FUTURE_MS_MAX: u64 = 24 * 3_600_000;

/// A backup whose manifest cannot be used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DamagedBackup {
    /// The name of its folder.
    pub name: String,
    /// The time in the name of its folder, in milliseconds since 1970.
    pub time_ms: u64,
    /// The fault, and its remedy.
    pub message: String,
    /// Whether the manifest has a format that only a newer release can read.
    pub is_newer: bool,
}

impl DamagedBackup {
    /// The error of a command that needs this backup.
    pub fn error(&self) -> BackupError {
        BackupError::new(if self.is_newer { Cause::NewerFormat } else { Cause::Damaged }, &self.message)
    }
}

/// The backups of a place.
#[derive(Debug, Default)]
pub struct Backups {
    /// The readable backups, oldest first.
    all: Vec<Backup>,
    /// The position of each in `all`.
    index: HashMap<String, usize>,
    /// When the manifest of each was written.
    written_ms: HashMap<String, u64>,
    damaged: Vec<DamagedBackup>,
    unfinished: Vec<String>,
}

impl Backups {
    /// Reads the manifests. Fails only if the place does not respond.
    pub async fn load(place: &Place) -> Result<Backups> {
        let read = |name: String| async move {
            let stored = place.read(&format!("{name}/{MANIFEST}"), MANIFEST_BYTES_MAX).await;
            (name, stored)
        };
        let mut folders = stream::iter(place.top().await?.folders).map(read).buffered(READS_MAX);

        let mut readable = Vec::new();
        let mut damaged = Vec::new();
        let mut unfinished = Vec::new();
        while let Some((name, stored)) = folders.next().await {
            // A folder with another name counts only if it contains a backup, which its user may have renamed.
            let time_ms = folder_time_ms(&name);
            let file = format!("{name}/{MANIFEST} in {}", place.shown());
            let remedy = "restore this file from another copy, or remove its folder and take a new backup";
            let (message, is_newer) = match stored {
                Ok(None) => {
                    unfinished.extend(time_ms.map(|_| name));
                    continue;
                }
                Ok(Some(stored)) => match decode(&name, &stored.content) {
                    Ok(backup) => {
                        readable.push((backup, stored.written_ms));
                        continue;
                    }
                    Err(ManifestFault::Damaged(why)) => (format!("{file} is damaged ({why}): {remedy}"), false),
                    Err(ManifestFault::Newer(format)) => {
                        (format!("a newer release has written {file} (format {format}): use that release"), true)
                    }
                },
                Err(error) if error.cause == Cause::Damaged => (format!("{error}; {remedy}"), false),
                Err(error) => return Err(error),
            };
            damaged.extend(time_ms.map(|time_ms| DamagedBackup { name, time_ms, message, is_newer }));
        }
        Ok(Backups::new(readable, damaged, unfinished))
    }

    /// Puts backups in order. Each readable one comes with the time at which its manifest was written.
    pub fn new(readable: Vec<(Backup, u64)>, damaged: Vec<DamagedBackup>, unfinished: Vec<String>) -> Backups {
        let written_ms = readable.iter().map(|(backup, ms)| (backup.name.clone(), *ms)).collect();
        let all = order::sorted(readable.into_iter().map(|(backup, _)| backup).collect(), &written_ms);
        let index = all.iter().enumerate().map(|(at, backup)| (backup.name.clone(), at)).collect();
        Backups { all, index, written_ms, damaged, unfinished }
    }

    /// The readable backups, from the oldest data to the newest. Their versions need not ascend.
    pub fn iter(&self) -> std::slice::Iter<'_, Backup> {
        self.all.iter()
    }

    /// The readable backup with the newest data. See also [`Backups::damaged_after`].
    pub fn newest(&self) -> Option<&Backup> {
        self.all.last()
    }

    /// The newest backup of a promoted cluster, if its old primary has taken [the newest one](Backups::newest).
    pub(crate) fn of_successor(&self) -> Option<&Backup> {
        order::of_successor(&self.all)
    }

    /// The readable backup in this folder.
    pub fn named(&self, name: &str) -> Option<&Backup> {
        self.index.get(name).map(|at| &self.all[*at])
    }

    /// The backups whose manifests cannot be used, by name.
    pub fn damaged(&self) -> &[DamagedBackup] {
        &self.damaged
    }

    /// The damaged backups that may have been taken after this one.
    pub fn damaged_after<'a>(&'a self, backup: &'a Backup) -> impl Iterator<Item = &'a DamagedBackup> {
        self.damaged.iter().filter(move |damaged| {
            let is_known =
                backup.manifest.follows.contains(&damaged.name) || backup.continued().any(|name| name == damaged.name);
            // 0.3.0 dates a backup of empty tables 1970.
            !is_known && (damaged.time_ms >= backup.time_ms() || damaged.time_ms == 0)
        })
    }

    /// The folders without a manifest, by name: their backups are unfinished, or have lost their manifests.
    pub fn unfinished(&self) -> &[String] {
        &self.unfinished
    }

    /// A sentence for each damaged or unfinished backup, and for each gap in a chain.
    pub fn notes(&self) -> Vec<String> {
        let mut notes: Vec<String> = self.damaged().iter().map(|damaged| damaged.message.clone()).collect();
        notes.extend(self.unfinished().iter().map(|name| {
            format!("{name} has no manifest: its backup is running, was interrupted, or has lost this file")
        }));

        let gaps: BTreeSet<&str> =
            self.iter().flat_map(Backup::continued).filter(|name| self.named(name).is_none()).collect();
        notes.extend(gaps.into_iter().map(|name| {
            format!(
                "the backups that continue {name} cannot be restored without it: restore its folder from another copy"
            )
        }));
        notes
    }

    /// When a backup was taken, in milliseconds since 1970. A backup of 0.3.0 or of a mirror can be much younger than
    /// its time.
    pub fn taken_ms(&self, backup: &Backup) -> u64 {
        let written_ms = self.written_ms.get(&backup.name).filter(|_| !backup.is_numbered());
        let folder_ms = folder_time_ms(&backup.name).filter(|_| backup.manifest.of_mirror);
        backup.time_ms().max(written_ms.copied().or(folder_ms).unwrap_or(0))
    }

    /// The number of the next backup. It skips those that damaged backups may have.
    pub fn next_sequence(&self) -> u64 {
        let last = self.all.iter().map(|backup| backup.manifest.sequence).max().unwrap_or(0);
        last.saturating_add(1 + self.damaged.len() as u64)
    }

    /// Whether all readable backups were taken before the unfinished one with this manifest began.
    pub fn are_before(&self, unfinished: &Manifest) -> bool {
        self.all.iter().all(|backup| match backup.manifest.sequence {
            0 => unfinished.follows.contains(&backup.name),
            sequence => sequence < unfinished.sequence,
        })
    }

    /// The backups that the next one lists in [`Manifest::follows`].
    pub fn unnumbered(&self) -> Vec<String> {
        let readable = self.all.iter().filter(|backup| !backup.is_numbered()).map(|backup| &backup.name);
        self.damaged.iter().map(|damaged| &damaged.name).chain(readable).cloned().collect()
    }

    /// The time of the next backup, whose version is given. It is later than the time of every other folder.
    pub fn next_time_ms(&self, version: Timestamp, now_ms: u64) -> u64 {
        let names = self.index.keys().chain(self.damaged.iter().map(|damaged| &damaged.name)).chain(&self.unfinished);
        let times: BTreeSet<u64> = names.filter_map(|name| folder_time_ms(name)).collect();
        let last_ms = times.range(..now_ms.max(version.millis()) + FUTURE_MS_MAX).next_back().copied().unwrap_or(0);

        let mut time_ms = if version.millis() > last_ms { version.millis() } else { now_ms.max(last_ms + 1) };
        while times.contains(&time_ms) {
            time_ms += 1;
        }
        time_ms
    }

    /// The backups that together contain a table of `last`, oldest first, and their entries of the table. The first one
    /// contains all rows.
    pub fn chain<'a>(&'a self, last: &'a Backup, name: &str) -> Result<Vec<(&'a Backup, &'a TableEntry)>> {
        let absent = || BackupError::new(Cause::Refused, format!("the backup {} has no table '{name}'", last.name));
        let mut oldest = (last, last.table(name).ok_or_else(absent)?);
        let mut chain = vec![oldest];

        while let Some(before) = &oldest.1.continues {
            let (later, table) = oldest;
            // A backup continues only older ones, so the loop ends.
            let is_older = self.index.get(before) < self.index.get(&later.name);
            let backup =
                self.named(before).filter(|backup| is_older && backup.manifest.cluster == later.manifest.cluster);
            let found = backup.and_then(|backup| Some((backup, backup.table(name).filter(|it| it.id == table.id)?)));
            oldest = found.ok_or_else(|| self.missing(name, before))?;
            chain.push(oldest);
        }

        chain.reverse();
        Ok(chain)
    }

    fn missing(&self, table: &str, backup: &str) -> BackupError {
        if let Some(damaged) = self.damaged.iter().find(|damaged| damaged.name == backup) {
            return damaged.error().about(format!("later backups of {table} continue {backup}"));
        }
        let message = format!(
            "the backup {backup} of {table} is missing, but later backups continue it: restore its folder from another \
             copy, or take a new backup"
        );
        BackupError::new(Cause::Damaged, message)
    }
}

/// The error for a place without backups.
pub fn none_in(place: &Place) -> BackupError {
    BackupError::new(
        Cause::NotFound,
        format!(
            "there are no backups in {}: name the place that `trivet backup` wrote to, not a folder in it",
            place.shown()
        ),
    )
}
