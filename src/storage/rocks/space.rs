//! Frees the disk space of deleted data.
//!
//! A range deletion only hides data. The bytes remain in memory, in the write-ahead log and in table files until these
//! files are rewritten, which never happens on an idle store. Two steps free the space:
//!
//! [`Rocks::remove_files`] deletes table files that lie entirely inside deleted ranges. It writes only a record of the
//! manifest, so it also works on a full disk. It deletes neither the newest files (level 0), nor files that extend
//! beyond the ranges, nor the write-ahead log.
//!
//! [`Rocks::reclaim`] rewrites these remaining files. Compaction keeps everything that is not deleted, so this is safe
//! at any time, even if a new replica already uses the range. Each flush or compaction starts only if its largest
//! possible output fits on the disk, because a flush that fills the disk would end the node.

use std::os::unix::fs::MetadataExt;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use rocksdb::{ReadOptions, ReadTier};
use trivet_base::keyspace::side;

use super::super::{Batch, Engine, Error, Family, Mutation, Ranges, Reader, Result, log_keys};
use super::{Rocks, options};

/// Minimum garbage, in bytes, for which files are rewritten. Less is left to the next regular compaction, also because
/// the measured size of a range is accurate only to a few blocks.
const GARBAGE_BYTES_MIN: u64 = 8 << 20;
/// If the rewrite is not urgent, files are rewritten only when at least one quarter of their bytes is garbage.
const GARBAGE_PART: u64 = 4;
/// Disk space left for the write-ahead log and the manifest while files are rewritten.
const MARGIN_BYTES: u64 = 4 << 20;

/// Size of the write-ahead log's files below which truncating them is not worthwhile.
const LOG_BYTES_MIN: u64 = 8 << 20;
/// Unit in which the system reports the disk space of a file.
const BLOCK_BYTES: u64 = 512;

impl Rocks {
    /// Deletes the table files that lie entirely inside the range deletions of a batch. The batch must be durable.
    ///
    /// This may delete the file that contains the range deletion itself, while older data of the range remains in a
    /// file that extends beyond the range. So the range deletions are written once more.
    pub(super) fn remove_files(&self, deleted: &Batch) -> Result<()> {
        let mut again = Batch::new();
        for change in &deleted.changes {
            if let Mutation::DeleteRange(family, start, end) = change
                && start < end
            {
                // RocksDB syncs its manifest here, but does not remember a failure.
                let removed = self.db().delete_file_in_range_cf(self.database.family(*family), start, end);
                removed.map_err(Error::from).inspect_err(|error| self.break_if_io(error))?;
                again.changes.push(change.clone());
            }
        }

        self.write(again)?;
        self.sync()
    }

    /// Rewrites the files that hold deleted data; see [`Engine::reclaim`].
    pub(super) fn rewrite_deleted(&self, unowned: &Ranges, urgent: bool) -> Result<bool> {
        if self.is_held() {
            return Ok(false);
        }
        if !self.flush_all()? {
            return Ok(false);
        }

        if self.log_bytes() >= LOG_BYTES_MIN {
            self.truncate_log_files()?;
        }

        // `&` runs the second rewrite even if the first one lacks the disk space.
        Ok(self.rewrite_log(urgent)? & self.rewrite_data(unowned, urgent)?)
    }

    /// Flushes all families, so that RocksDB can free the files of the write-ahead log. Returns false if the disk has
    /// too little free space.
    fn flush_all(&self) -> Result<bool> {
        self.sync()?;

        // The smaller families are flushed first: this may free older files, whose space the next flush may need.
        for family in [Family::Raft, Family::Log, Family::Data] {
            let most = self.property(family, "rocksdb.cur-size-all-mem-tables");
            if !self.fits(family, ReadTier::Memtable, most)? {
                return Ok(false);
            }
            self.flush(family)?;
        }
        Ok(true)
    }

    /// Removes all earlier records from the files of the write-ahead log, also from those that are kept for reuse.
    /// Returns false if the disk has too little free space.
    pub(super) fn clear_write_ahead_log(&self) -> Result<bool> {
        // A file is reused only when its records are flushed, and RocksDB frees it in the background. So one round may
        // miss a file that holds old records.
        for _ in 0..2 {
            if !self.flush_all()? {
                return Ok(false);
            }
            self.truncate_log_files()?;
        }
        Ok(true)
    }

    /// Disk space of the write-ahead log's files, including those kept for reuse.
    fn log_bytes(&self) -> u64 {
        let Ok(files) = std::fs::read_dir(self.path.join("db")) else { return 0 };
        let logs = files.flatten().filter(|file| file.path().extension().is_some_and(|extension| extension == "log"));
        // A file deleted in the meantime takes no space.
        logs.filter_map(|file| file.metadata().ok()).map(|metadata| metadata.blocks() * BLOCK_BYTES).sum()
    }

    /// Shrinks the files of the write-ahead log. RocksDB keeps old files at full size and overwrites them. When it
    /// switches to the next file, it truncates the previous one after its last record. So this function makes RocksDB
    /// switch files until every file has been truncated.
    fn truncate_log_files(&self) -> Result<()> {
        for _ in 0..=options::RECYCLED_LOG_FILES {
            let mut nothing = Batch::new();
            // No key is empty, so this deletes nothing. But RocksDB switches to another file only after a write.
            nothing.delete(Family::Raft, Bytes::new());
            self.write(nothing)?;
            self.sync()?;
            self.flush(Family::Raft)?;
        }
        Ok(())
    }

    /// Compacts family `Log` if that frees enough space. It always compacts the whole family, because little of it is
    /// still needed.
    fn rewrite_log(&self, urgent: bool) -> Result<bool> {
        let total = self.property(Family::Log, "rocksdb.total-sst-files-size");
        let alive = self.file_bytes(Family::Log, &self.groups()?);
        if !is_worth_rewriting(total.saturating_sub(alive), total, urgent) {
            return Ok(true);
        }
        self.compact_log()
    }

    /// Compacts all of family `Log`. Returns false if the disk has too little free space.
    pub(super) fn compact_log(&self) -> Result<bool> {
        // A compaction keeps everything that a snapshot sees, even purged entries.
        let most = match self.snapshots() {
            0 => self.file_bytes(Family::Log, &self.groups()?),
            _ => self.property(Family::Log, "rocksdb.total-sst-files-size"),
        };
        if !self.fits(Family::Log, ReadTier::All, most)? {
            return Ok(false);
        }
        self.compact_range(Family::Log, None)?;
        Ok(true)
    }

    fn rewrite_data(&self, unowned: &Ranges, urgent: bool) -> Result<bool> {
        let stored = unowned.iter().flat_map(|(start, end)| side::stored(start, end));
        let ranges: Ranges = stored.filter(|(start, end)| start < end).collect();
        let garbage = self.file_bytes(Family::Data, &ranges);
        let files = self.files_rewritten(&ranges)?;
        if !is_worth_rewriting(garbage, files, urgent) {
            return Ok(true);
        }
        if !self.fits(Family::Data, ReadTier::All, files.saturating_sub(garbage))? {
            return Ok(false);
        }

        tracing::info!(garbage, files, "rewriting files to free the disk space of removed data");
        for (start, end) in &ranges {
            if self.file_bytes(Family::Data, &[(start, end)]) > 0 {
                self.compact_range(Family::Data, Some((&start[..], &end[..])))?;
            }
        }
        Ok(true)
    }

    fn snapshots(&self) -> u64 {
        self.property(Family::Data, "rocksdb.num-snapshots")
    }

    /// Whether a snapshot older than the last removal still needs the removed data. Rewriting files would then only
    /// take more space.
    fn is_held(&self) -> bool {
        let oldest = self.property(Family::Data, "rocksdb.oldest-snapshot-sequence");
        self.snapshots() > 0 && oldest < self.erased.load(Ordering::Acquire)
    }

    /// Size of the files that a compaction of these ranges of family `Data` reads: all files of level 0 and of the
    /// first level below it, and the files of the other levels that overlap the ranges.
    fn files_rewritten(&self, ranges: &Ranges) -> Result<u64> {
        let name = options::name(Family::Data);
        let files: Vec<_> =
            self.db().live_files()?.into_iter().filter(|file| file.column_family_name == name).collect();

        let below = files.iter().map(|file| file.level).filter(|&level| level > 0).min();
        let overlaps = |file: &rocksdb::LiveFile| {
            let (Some(first), Some(last)) = (&file.start_key, &file.end_key) else { return true };
            ranges.iter().any(|(start, end)| start <= last && first < end)
        };
        let read = files.iter().filter(|file| file.level == 0 || Some(file.level) == below || overlaps(file));
        Ok(read.map(|file| file.size as u64).sum())
    }

    /// The ranges of family `Log` that hold entries, one per group.
    fn groups(&self) -> Result<Ranges> {
        let mut groups = Ranges::new();
        let mut cursor = self.cursor(Family::Log, b"", &[0xFF; log_keys::ENTRY_BYTES + 1]);
        cursor.seek_first();
        while let Some((first, _)) = cursor.entry() {
            // An invalid key gets a range of its own. Reporting it is the task of the log's readers.
            let range = match log_keys::entry_split(first) {
                Some((group, index)) => log_keys::entries_range(group, index, u64::MAX),
                None => (Bytes::copy_from_slice(first), [first, &[0]].concat().into()),
            };
            cursor.seek(&range.1);
            groups.push(range);
        }

        cursor.status()?;
        Ok(groups)
    }

    /// Approximate size of ranges in table files, in bytes, including deleted data.
    pub(super) fn file_bytes(&self, family: Family, ranges: &[(impl AsRef<[u8]>, impl AsRef<[u8]>)]) -> u64 {
        let ranges: Vec<_> =
            ranges.iter().map(|(start, end)| rocksdb::Range::new(start.as_ref(), end.as_ref())).collect();
        self.db().get_approximate_sizes_cf(self.database.family(family), &ranges).into_iter().sum()
    }

    /// Whether the disk has enough free space to rewrite data of a family. `most` is an upper limit for the size of the
    /// new files. If the disk lacks that much space, the function adds up the live entries in `tier`, which gives a
    /// closer limit.
    fn fits(&self, family: Family, tier: ReadTier, most: u64) -> Result<bool> {
        let free_space = self.free_bytes()?.saturating_sub(MARGIN_BYTES);
        if most <= free_space {
            return Ok(true);
        }
        if self.snapshots() > 0 {
            return Ok(false);
        }

        let mut options = ReadOptions::default();
        options.set_total_order_seek(true);
        options.set_read_tier(tier);
        let mut entries = self.db().raw_iterator_cf_opt(self.database.family(family), options);
        entries.seek_to_first();

        let mut alive = 0;
        // The loop ends when the entries exceed the free space. On a full disk this happens soon.
        while alive <= free_space
            && let Some((key, value)) = entries.item()
        {
            alive += (key.len() + value.len()) as u64;
            entries.next();
        }
        entries.status()?;
        Ok(alive <= free_space)
    }
}

fn is_worth_rewriting(garbage: u64, files: u64, urgent: bool) -> bool {
    garbage >= GARBAGE_BYTES_MIN && (urgent || garbage >= files / GARBAGE_PART)
}
