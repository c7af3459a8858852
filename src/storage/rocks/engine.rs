//! The reads, writes and maintenance of an open store: [`Reader`] and [`Engine`] for [`Rocks`].

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use rocksdb::{IngestExternalFileOptions, SstFileWriter, WriteBatch};
use trivet_base::keyspace::{side, version};
use trivet_base::types::{Level, Timestamp};

use super::background::PACER;
use super::large_batch::{LARGE_BATCH_BYTES, LargeBatch};
use super::reader::{self, BlockCaching, RocksSnapshot};
use super::table::TableFile;
use super::{Rocks, options};
use crate::misses::Misses;
use crate::mvcc::{self, CachedPage, PageLookup, ScanLimits, Version};
use crate::probes::Probes;
use crate::{
    Batch, Cursor, Engine, Error, Family, Horizons, Lookup, Mutation, RESERVE_BYTES, RESERVE_PART, Ranges, Reader,
    Result, TableWriter, Tier, metrics, sweep,
};

/// Bytes that a change needs in a RocksDB write batch besides its key and value.
const CHANGE_OVERHEAD_BYTES: usize = 12;
/// Flushes stop pausing when the next memtable is this full, in percent. Writers wait when it is completely full.
const MEMTABLE_URGENT_PERCENT: usize = 75;
/// Compactions stop pausing when a family has this many files on level 0. RocksDB delays writers at 20.
const NEW_FILES_URGENT: u64 = 12;

impl Reader for Rocks {
    fn get(&self, family: Family, key: &[u8], tier: Tier) -> Result<Lookup<Bytes>> {
        self.reads.get(self.db(), self.database.family(family), key, tier)
    }

    fn first_version(&self, prefix: &[u8], from: &[u8], tier: Tier) -> Result<Lookup<(Bytes, Bytes)>> {
        self.rows.first_version(prefix, from, tier, |from| {
            let read =
                || reader::first_version(self.db(), self.database.family(Family::Data), None, prefix, from, tier);
            if tier == Tier::Cache { self.probes.run(read) } else { read() }
        })
    }

    fn seeker_in(&self, tier: Tier) -> crate::TierSeeker<'_> {
        // Creating an iterator costs as much as a seek. So it is kept until it may lack a write of the wanted key.
        let mut iterator = None;
        let mut created_after = 0;
        Box::new(move |key, at| {
            // Only the iterator gets the tier. With `Tier::Cache`, lookups of history would fill the row cache.
            let found = self.rows.first_version(key, &version::transient_key(key, at), Tier::Disk, |from| {
                iterator.take_if(|_| self.rows.may_have_changed(key, created_after));
                let iterator = iterator.get_or_insert_with(|| {
                    created_after = self.rows.last_write();
                    reader::versions(self.db(), self.database.family(Family::Data), None, tier)
                });
                reader::seek_version(iterator, key, from)
            });
            iterator.take_if(|_| matches!(found, Err(_) | Ok(Lookup::NeedsDisk)));
            found
        })
    }

    fn cursor<'a>(&'a self, family: Family, start: &[u8], end: &[u8]) -> Box<dyn Cursor + 'a> {
        reader::cursor(self.db(), self.database.family(family), None, start, end, BlockCaching::Keep)
    }

    fn bulk_cursor<'a>(&'a self, family: Family, start: &[u8], end: &[u8]) -> Box<dyn Cursor + 'a> {
        reader::cursor(self.db(), self.database.family(family), None, start, end, BlockCaching::Discard)
    }

    fn cached_cursor<'a>(&'a self, family: Family, start: &[u8], end: &[u8]) -> Option<Box<dyn Cursor + 'a>> {
        Some(reader::cursor(self.db(), self.database.family(family), None, start, end, BlockCaching::OnlyCached))
    }

    fn scan_probes(&self) -> Option<&Probes> {
        Some(&self.scan_probes)
    }

    fn live_keys(&self) -> Option<&mvcc::LiveKeys> {
        Some(&self.live_keys)
    }

    fn cached_page(&self, range: (&[u8], &[u8]), at: Timestamp, limits: ScanLimits) -> Option<PageLookup> {
        self.rows.find_page(range, at, limits)
    }

    fn cache_page(&self, page: CachedPage, writes: u64) {
        self.rows.put_page(page, writes);
    }

    fn spill_directory(&self) -> Option<PathBuf> {
        Some(self.staging())
    }
}

impl Engine for Rocks {
    fn write(&self, batch: Batch) -> Result<()> {
        self.write_and_cache(batch, &[])
    }

    fn write_and_cache(&self, batch: Batch, created: &[Bytes]) -> Result<()> {
        if batch.is_empty() {
            return Ok(());
        }
        self.ensure_unbroken()?;

        let families = [Family::Log, Family::Raft, Family::Data].map(|family| self.database.family(family));
        let bytes: usize = batch.changes.iter().map(|change| change.bytes() + CHANGE_OVERHEAD_BYTES).sum();
        if bytes > LARGE_BATCH_BYTES
            && let Some(large) = LargeBatch::if_large(&batch)
        {
            return large.install(self, &self.table_options());
        }

        let mut writes = WriteBatch::with_capacity_bytes(bytes);
        for change in &batch.changes {
            match change {
                Mutation::Put(family, key, value) => writes.put_cf(families[*family as usize], key, value),
                Mutation::Delete(family, key) => writes.delete_cf(families[*family as usize], key),
                Mutation::DeleteRange(family, start, end) if start < end => {
                    writes.delete_range_cf(families[*family as usize], start, end);
                }
                Mutation::DeleteRange(..) => {}
            }
        }

        self.preparer.note_batch(writes.size_in_bytes());
        let written = self.preparer.paused(|| self.db().write_opt(writes, &self.writes));
        PACER.written(bytes);
        self.rows.written(&batch, created);
        match written {
            Ok(()) => self.live_keys.written(&batch),
            Err(_) => self.live_keys.clear(),
        }
        // After a failed flush RocksDB fails all writes. If that stops all replicas, the log writer writes no more.
        written.map_err(Error::from).inspect_err(|error| self.break_if_io(error))
    }

    fn sync(&self) -> Result<()> {
        self.ensure_unbroken()?;

        // Get the number before the sync. Every write up to it is already in the log's buffer, so the sync covers it.
        let sequence = self.db().latest_sequence_number();
        let pending = self.database.horizons.before_sync();
        if sequence > self.synced.load(Ordering::Acquire) {
            let flushed = self.db().flush_wal(true).map_err(Error::from);
            let marked = flushed.and_then(|()| self.database.directory.lock().mark.raise(sequence));
            marked.inspect_err(|error| self.break_with(error))?;
            self.synced.fetch_max(sequence, Ordering::AcqRel);
            self.preparer.after_sync();
        }

        self.database.horizons.after_sync(pending);
        Ok(())
    }

    fn ensure_unbroken(&self) -> Result<()> {
        self.broken.get().cloned().map_or(Ok(()), Err)
    }

    fn newest_versions(
        &self,
        wanted: &[(Bytes, Timestamp)],
        each: &mut dyn FnMut(Result<Option<Version>>) -> ControlFlow<()>,
    ) {
        // All lookups begin before the iterator exists. Otherwise its state could put a replaced row into the cache.
        let begun: Vec<_> = wanted.iter().map(|(key, _)| self.rows.begin(key)).collect();
        let create = || reader::versions(self.db(), self.database.family(Family::Data), None, Tier::Disk);
        let mut iterator = None;

        let _ = wanted.iter().zip(begun).try_for_each(|((key, at), cached)| {
            let read = |from: &[u8]| reader::seek_version(iterator.get_or_insert_with(create), key, from);
            let found = self.rows.finish(cached, key, &version::transient_key(key, *at), read);
            // A damaged block must not fail the keys of other readers.
            iterator.take_if(|_| found.is_err());
            each(found.and_then(mvcc::from_disk))
        });
    }

    fn misses(&self) -> Option<&Arc<Misses>> {
        Some(&self.misses)
    }

    fn snapshot(&self) -> Arc<dyn Reader> {
        Arc::new(RocksSnapshot::new(self.database.clone()))
    }

    fn table_writer(&self, path: &Path) -> Result<Box<dyn TableWriter>> {
        Ok(Box::new(TableFile::create(self.table_options(), path)?))
    }

    fn install(&self, name: &str, ranges: &Ranges, files: &[PathBuf]) -> Result<()> {
        let _hurry = PACER.hurry();
        let _one_at_a_time = self.replacing.lock();

        // The ingested files are durable at once, so earlier writes must become durable first.
        self.sync()?;
        let mut paths = self.write_deletions(name, ranges).inspect_err(|error| self.break_if_io(error))?;
        paths.extend_from_slice(files);
        if paths.is_empty() {
            return Ok(());
        }

        let mut options = IngestExternalFileOptions::default();
        options.set_move_files(true);
        options.set_snapshot_consistency(true);
        options.set_allow_global_seqno(true);
        options.set_allow_blocking_flush(true);
        let data = self.database.family(Family::Data);
        let ingested = self.preparer.paused(|| self.db().ingest_external_file_cf_opts(data, &options, paths.clone()));
        // The files bypass `write`, so any cached row may be outdated.
        self.rows.clear();
        self.live_keys.clear();
        ingested.map_err(Error::from).inspect_err(|error| self.break_if_io(error))?;

        for path in &paths {
            match std::fs::remove_file(path) {
                Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                    return Err(Error::io("cannot remove", path, error));
                }
                _ => {}
            }
        }

        self.sync()?;
        tracing::info!(name, files = files.len(), "installed the files of a snapshot");
        Ok(())
    }

    fn horizons(&self) -> &Horizons {
        &self.database.horizons
    }

    fn staging(&self) -> PathBuf {
        self.database.directory.lock().staging()
    }

    fn level(&self) -> Level {
        self.database.directory.lock().level
    }

    fn raise_level(&self, level: Level) -> Result<()> {
        let mut directory = self.database.directory.lock();
        let gains_zstd = directory.level < Level::PREVIOUS && level >= Level::PREVIOUS;
        directory.raise_level(level).inspect_err(|error| self.break_if_io(error))?;
        drop(directory);

        if gains_zstd {
            let changed = self.db().set_options_cf(self.database.family(Family::Data), &[options::ZSTD_ON_LAST_LEVEL]);
            changed.map_err(Error::from).inspect_err(|error| self.break_if_io(error))?;
        }
        Ok(())
    }

    fn compact(&self, start: &[u8], end: &[u8]) -> Result<()> {
        let _hurry = PACER.hurry();
        self.sync()?;
        {
            let _not_while_replacing = self.replacing.lock();
            sweep::sweep(self, self.horizons(), start, end)?;
        }

        self.compact_range(Family::Data, Some((start, end)))?;
        let beside = [side::outcome_range(start, end), side::pending_range(start, end)];
        beside.iter().try_for_each(|(start, end)| self.compact_range(Family::Data, Some((&start[..], &end[..]))))
    }

    fn erase(&self, batch: Batch) -> Result<()> {
        // Wait for a running sweep. Otherwise it could still delete keys of this range after a new replica has written
        // there.
        let _one_at_a_time = self.replacing.lock();
        self.write(batch.clone())?;
        self.erased.store(self.db().latest_sequence_number(), Ordering::Release);
        self.sync()?;
        self.remove_files(&batch)
    }

    fn reclaim(&self, unowned: &Ranges, urgent: bool) -> Result<bool> {
        let _hurry = PACER.hurry();
        self.rewrite_deleted(unowned, urgent)
    }

    fn rewrite_logs(&self) -> Result<bool> {
        let _hurry = PACER.hurry();
        Ok(self.clear_write_ahead_log()? && self.compact_log()?)
    }

    fn free_bytes(&self) -> Result<u64> {
        let space = self.device()?;
        Ok(space.f_bavail.saturating_mul(space.f_frsize))
    }

    fn reserve_bytes(&self) -> Result<u64> {
        let space = self.device()?;
        Ok(RESERVE_BYTES.min(space.f_blocks.saturating_mul(space.f_frsize) / RESERVE_PART))
    }

    fn bytes_in(&self, start: &[u8], end: &[u8]) -> Result<u64> {
        Ok(self.file_bytes(Family::Data, &[(start, end)]))
    }

    fn yield_processor(&self) {
        let spare = |family, memtable_bytes: usize| {
            if self.property(family, "rocksdb.num-files-at-level0") >= NEW_FILES_URGENT {
                return 0;
            }
            let flushing = self.property(family, "rocksdb.num-immutable-mem-table") > 0;
            let filled = if flushing { self.property(family, "rocksdb.cur-size-active-mem-table") } else { 0 };
            (memtable_bytes / 100 * MEMTABLE_URGENT_PERCENT).saturating_sub(filled as usize)
        };

        let memtable = self.options.memtable_bytes();
        // Family `Raft` gets few of the bytes, but its flush waits behind those of the other families.
        let urgent = spare(Family::Raft, self.options.raft_memtable_bytes()) == 0;
        PACER.slow_down(if urgent { 0 } else { spare(Family::Log, memtable).min(spare(Family::Data, memtable)) });
    }

    fn gauges(&self) -> Vec<(&'static str, f64)> {
        let property = |family, name: &str| self.property(family, name) as f64;
        let sum =
            |name: &str| [Family::Log, Family::Raft, Family::Data].map(|family| property(family, name)).iter().sum();

        vec![
            (metrics::MEMTABLE_BYTES, sum("rocksdb.cur-size-all-mem-tables")),
            (metrics::LOG_TABLE_BYTES, property(Family::Log, "rocksdb.total-sst-files-size")),
            (metrics::DATA_TABLE_BYTES, property(Family::Data, "rocksdb.total-sst-files-size")),
            (metrics::DATA_KEYS, property(Family::Data, "rocksdb.estimate-num-keys")),
            (metrics::COMPACTION_PENDING_BYTES, sum("rocksdb.estimate-pending-compaction-bytes")),
            (metrics::WRITES_STOPPED, property(Family::Data, "rocksdb.is-write-stopped")),
            (metrics::SNAPSHOTS, property(Family::Data, "rocksdb.num-snapshots")),
            (metrics::BLOCK_CACHE_BYTES, self.database.cache.get_usage() as f64),
            (metrics::ROW_CACHE_BYTES, self.rows.bytes() as f64),
            (metrics::FREE_BYTES, self.free_bytes().map_or(f64::NAN, |free| free as f64)),
        ]
    }
}

impl Rocks {
    /// For each range, writes a table file that contains only the deletion of this range. An install ingests these
    /// files.
    fn write_deletions(&self, name: &str, ranges: &Ranges) -> Result<Vec<PathBuf>> {
        let options = self.table_options();
        let staging = self.staging();
        let mut paths = Vec::with_capacity(ranges.len());
        for (number, (start, end)) in ranges.iter().enumerate() {
            if start >= end {
                continue;
            }

            let path = staging.join(format!("{name}.deletion-{number}.sst"));
            let mut writer = SstFileWriter::create(&options);
            writer.open(&path)?;
            writer.delete_range(start, end)?;
            writer.finish()?;
            paths.push(path);
        }
        Ok(paths)
    }
}
