//! Finds the backups that can be restored although others are damaged, and the folders that damage affects.

use std::collections::{BTreeSet, HashMap};

use crate::error::{Cause, Result};
use crate::listing::Backups;
use crate::manifest::{Backup, FileEntry};
use crate::meter::Meter;
use crate::rows::BackupReader;

/// Checks backups by the checksums of their files. It reads each file at most once.
pub struct DamageSurvey<'a> {
    reader: &'a BackupReader,
    backups: &'a Backups,
    meter: &'a Meter,
    /// Whether a file is undamaged, by its folder and name.
    files: HashMap<(&'a str, &'a str), bool>,
}

impl<'a> DamageSurvey<'a> {
    /// A survey that has read nothing yet.
    pub fn new(reader: &'a BackupReader, backups: &'a Backups, meter: &'a Meter) -> DamageSurvey<'a> {
        DamageSurvey { reader, backups, meter, files: HashMap::new() }
    }

    /// Records the state of a file that the caller has read.
    pub fn record(&mut self, backup: &'a Backup, file: &'a FileEntry, is_undamaged: bool) {
        self.files.insert((&backup.name, &file.name), is_undamaged);
    }

    /// Whether the tables and the other parts of a backup that `has_table` and `has_extra` select can be restored.
    pub async fn is_restorable(
        &mut self,
        backup: &'a Backup,
        has_table: impl Fn(&str) -> bool,
        has_extra: impl Fn(&str) -> bool,
    ) -> Result<bool> {
        let extras = backup.manifest.extras.iter().filter(|(kind, _)| has_extra(kind));
        let mut files: Vec<(&'a Backup, &'a FileEntry)> = extras.map(|(_, file)| (backup, file)).collect();
        for table in backup.manifest.tables.iter().filter(|table| has_table(&table.name)) {
            let Ok(chain) = self.backups.chain(backup, &table.name) else { return Ok(false) };
            files
                .extend(chain.into_iter().flat_map(|(owner, entry)| entry.files.iter().map(move |file| (owner, file))));
        }

        for (owner, file) in files {
            if !self.is_undamaged(owner, file).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    async fn is_undamaged(&mut self, backup: &'a Backup, file: &'a FileEntry) -> Result<bool> {
        if let Some(&known) = self.files.get(&(backup.name.as_str(), file.name.as_str())) {
            return Ok(known);
        }

        self.meter.set(format!("looking for an undamaged backup: checking {}", backup.name));
        let is_undamaged = match self.reader.check(backup, file).await {
            Ok(()) => true,
            Err(error) if error.cause == Cause::Damaged => false,
            Err(error) => return Err(error),
        };

        self.record(backup, file, is_undamaged);
        Ok(is_undamaged)
    }

    /// The folders that cannot be restored completely, and those that continue them. The place is undamaged without
    /// them. Folders of a newer release are not among them.
    pub async fn affected_folders(&mut self) -> Result<BTreeSet<&'a str>> {
        let backups = self.backups;
        let damaged = backups.damaged().iter().filter(|damaged| !damaged.is_newer);
        let mut affected: BTreeSet<&str> = damaged.map(|damaged| damaged.name.as_str()).collect();

        // The oldest backup comes first, so one pass follows the damage along each chain.
        for backup in backups.iter() {
            let continues_one = backup.continued().any(|name| affected.contains(name));
            if continues_one || !self.is_restorable(backup, |_| true, |_| true).await? {
                affected.insert(&backup.name);
            }
        }
        Ok(affected)
    }
}
