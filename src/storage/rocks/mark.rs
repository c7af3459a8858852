//! The mark: the position up to which the log is known to have been durable.
//!
//! RocksDB's recovery drops everything after a bad record, as it must after a torn write. So a flipped bit in the
//! middle of the log would silently remove acknowledged entries. The mark reveals this: it is the newest sequence
//! number that a successful sync covered.
//!
//! The mark is written after each sync of the log, but its own file is synced only at every [`UPDATES_PER_SYNC`]th
//! write. So the mark always survives the end of the process, and after a power failure it may be a few hundred syncs
//! old. An old mark detects fewer losses, but never gives a false alarm.
//!
//! ```text
//! file SYNCED = two slots of 512 bytes, written alternately, so that a torn write leaves the other slot intact
//! slot        = "TRIVMARK" ‖ sequence (u64 BE) ‖ CRC-32 of the 16 bytes before (u32 BE) ‖ zeros
//! ```

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use trivet_base::runtime::files::{Survives, replace_file};

use super::super::{Error, Result};

const NAME: &str = "SYNCED";
const MAGIC: &[u8; 8] = b"TRIVMARK";
const SLOT_BYTES: usize = 512;
/// Number of updates after which the mark itself is synced. These syncs add only a fraction of a percent to those of
/// the log.
const UPDATES_PER_SYNC: u32 = 512;

/// The mark of an open store.
pub(super) struct SyncMark {
    path: PathBuf,
    file: File,
    sequence: u64,
    slot: u64,
    updates: u32,
}

impl SyncMark {
    /// Whether the directory holds a mark.
    pub(super) fn exists(directory: &Path) -> bool {
        directory.join(NAME).exists()
    }

    /// Creates the mark of a new store, durable at sequence 0.
    pub(super) fn create(directory: &Path) -> Result<SyncMark> {
        let path = directory.join(NAME);
        let slots = [slot_of(0), slot_of(0)].concat();
        replace_file(&path, &slots, Survives::PowerLoss).map_err(|error| Error::io("cannot create", &path, error))?;
        SyncMark::open(directory)
    }

    /// Opens the mark of an existing store.
    pub(super) fn open(directory: &Path) -> Result<SyncMark> {
        let path = directory.join(NAME);
        let file = File::options()
            .read(true)
            .write(true)
            .open(&path)
            .map_err(|error| Error::io("cannot open", &path, error))?;

        let newest = (0..2).filter_map(|slot| read_slot(&file, slot).map(|sequence| (sequence, slot))).max();
        let Some((sequence, slot)) = newest else {
            return Err(Error::Corruption(format!("{} holds no valid sequence number", path.display())));
        };
        Ok(SyncMark { path, file, sequence, slot: 1 - slot, updates: 0 })
    }

    /// The newest sequence number known to be durable.
    pub(super) fn sequence(&self) -> u64 {
        self.sequence
    }

    /// Records that everything up to `sequence` is durable.
    pub(super) fn raise(&mut self, sequence: u64) -> Result<()> {
        if sequence <= self.sequence {
            return Ok(());
        }

        self.write(sequence)?;
        self.updates += 1;
        if self.updates >= UPDATES_PER_SYNC {
            self.sync()?;
        }
        Ok(())
    }

    /// Makes the mark itself durable.
    pub(super) fn sync(&mut self) -> Result<()> {
        self.updates = 0;
        self.file.sync_data().map_err(|error| Error::io("cannot sync", &self.path, error))
    }

    fn write(&mut self, sequence: u64) -> Result<()> {
        self.file
            .write_all_at(&slot_of(sequence), self.slot * SLOT_BYTES as u64)
            .map_err(|error| Error::io("cannot write", &self.path, error))?;
        self.sequence = sequence;
        self.slot = 1 - self.slot;
        Ok(())
    }
}

fn slot_of(sequence: u64) -> [u8; SLOT_BYTES] {
    let mut slot = [0; SLOT_BYTES];
    slot[..8].copy_from_slice(MAGIC);
    slot[8..16].copy_from_slice(&sequence.to_be_bytes());
    let sum = crc32fast::hash(&slot[..16]);
    slot[16..20].copy_from_slice(&sum.to_be_bytes());
    slot
}

fn read_slot(file: &File, slot: u64) -> Option<u64> {
    let mut bytes = [0; 20];
    file.read_exact_at(&mut bytes, slot * SLOT_BYTES as u64).ok()?;
    let (body, sum) = bytes.split_at(16);
    let (magic, sequence) = body.split_at(8);
    let intact = magic == MAGIC && crc32fast::hash(body).to_be_bytes() == sum;
    intact.then(|| u64::from_be_bytes(sequence.try_into().expect("sixteen less eight is eight")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_sync_position_falls_back_to_the_previous_one_if_it_is_damaged() {
        let directory = tempfile::tempdir().unwrap();
        assert!(!SyncMark::exists(directory.path()));
        let mut mark = SyncMark::create(directory.path()).unwrap();
        for sequence in [3, 9, 4, 9, 12] {
            mark.raise(sequence).unwrap();
        }
        drop(mark);
        assert_eq!(SyncMark::open(directory.path()).unwrap().sequence(), 12);

        // If the newest slot is damaged, the older one is used. The sequence 12 was the third write, so it is in the
        // first slot.
        let path = directory.path().join(NAME);
        let mut bytes = std::fs::read(&path).unwrap();
        bytes[10] ^= 1;
        std::fs::write(&path, &bytes).unwrap();
        let mut mark = SyncMark::open(directory.path()).unwrap();
        assert_eq!(mark.sequence(), 9);
        mark.raise(20).unwrap();
        assert_eq!(SyncMark::open(directory.path()).unwrap().sequence(), 20);

        std::fs::write(&path, vec![0; 1024]).unwrap();
        assert!(matches!(SyncMark::open(directory.path()), Err(Error::Corruption(_))));
    }
}
