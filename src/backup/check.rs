//! Checks that the files on which a new backup relies are still there and undamaged.
//!
//! In a directory, every file is read and its checksum is compared. A bucket checks its own storage and charges for
//! downloads. So there, a file is read only if the listing does not show it as it was written.

use std::collections::{BTreeMap, HashMap};

use futures::{StreamExt, stream};
use indicatif::HumanBytes;

use crate::error::{Cause, Result};
use crate::listing::Backups;
use crate::manifest::{Backup, FileEntry, MANIFEST};
use crate::meter::Meter;
use crate::place::{ListedFile, Place};
use crate::rows;

/// Maximum number of files that are read at the same time.
const READS_MAX: usize = 2;

/// Checks files in one place. Each check returns the first fault, and fails only if the place does not respond.
pub struct ChainChecker<'a> {
    place: &'a Place,
    meter: &'a Meter,
    /// The files in the folders of a bucket that were listed so far.
    listings: HashMap<String, BTreeMap<String, ListedFile>>,
    /// The length of the files that were read so far.
    bytes: u64,
}

impl<'a> ChainChecker<'a> {
    /// A checker that has seen nothing yet.
    pub fn new(place: &'a Place, meter: &'a Meter) -> ChainChecker<'a> {
        ChainChecker { place, meter, listings: HashMap::new(), bytes: 0 }
    }

    /// Checks everything that a restore of this table from `last` needs.
    pub async fn chain(&mut self, backups: &Backups, last: &Backup, table: &str) -> Result<Option<String>> {
        let chain = match backups.chain(last, table) {
            Ok(chain) => chain,
            Err(error) => return Ok(Some(error.to_string())),
        };

        for (backup, entry) in chain {
            if let Some(fault) = self.files(&backup.name, entry.files.iter().collect()).await? {
                return Ok(Some(fault));
            }
        }
        Ok(None)
    }

    /// Checks these files in a folder.
    pub async fn files(&mut self, folder: &str, mut files: Vec<&FileEntry>) -> Result<Option<String>> {
        let place = self.place;
        if place.is_bucket() && !files.is_empty() {
            if !self.listings.contains_key(folder) {
                self.listings.insert(folder.to_owned(), place.files(folder).await?);
            }

            // The manifest is written last, so a newer file was replaced after the backup.
            let listing = &self.listings[folder];
            let completed_ms = listing.get(MANIFEST).map_or(u64::MAX, |manifest| manifest.written_ms);
            let is_unchanged = |file: &FileEntry| {
                listing
                    .get(&file.name)
                    .is_some_and(|entry| entry.bytes == file.bytes && entry.written_ms <= completed_ms)
            };
            files.retain(|file| !is_unchanged(file));
        }

        let reads: Vec<_> = files.into_iter().map(|file| rows::read_checked(place, folder, file)).collect();
        let mut reads = stream::iter(reads).buffered(READS_MAX);
        while let Some(read) = reads.next().await {
            match read {
                Ok(content) => self.bytes += content.len() as u64,
                Err(error) if error.cause == Cause::Damaged => return Ok(Some(error.to_string())),
                Err(error) => return Err(error),
            }
            self.meter.set(format!("checking earlier backups: {} read", HumanBytes(self.bytes)));
        }
        Ok(None)
    }
}
