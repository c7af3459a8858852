//! The log of one group: openraft's log storage, on top of the node's shared log writer.
//!
//! All changes (entries, votes, truncations and purges) are queued at the writer in openraft's order. Queued entries
//! are readable at once, from the cache. The writer's thread reports completions in the same order, when the batch is
//! durable. Only two of openraft's calls wait for the disk. One saves a vote, which must be durable before the
//! candidate gets it. The other reads entries that are no longer cached; it runs on the blocking pool.

use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use futures::future::Either;
use futures::{Stream, StreamExt};
use openraft::storage::{IOFlushed, LogState, RaftLogStorage};
use openraft::{OptionalSend, RaftLogReader};
use tokio::sync::{Notify, oneshot};
use tokio_util::sync::CancellationToken;
use trivet_base::runtime;
use trivet_base::types::ShardId;
use trivet_storage::budget::{self, Budgeted, Evict};
use trivet_storage::{self as storage, Engine, Family, LogChange, LogOp, LogWriter, Lookup, Tier, Written, log_keys};

use super::cache::{EntryCache, LogSizes};
use super::options::LogBounds;
use super::promises::Promises;
use super::types::{Command, LogEntry, LogId, Payload, TypeConfig, Vote};
use super::{codec, metrics};

/// Limit of a group's cache in bytes. It is many times what is usually in flight to the followers and to the state
/// machine. The caches of all groups also share [`budget::LOGS`].
const CACHE_BYTES_MAX: usize = 2 << 20;
/// Bytes after which one read of entries ends. So this is also the approximate size limit of an append request and of a
/// batch to apply.
pub(super) const READ_BYTES_MAX: usize = 1 << 20;
/// Number of newest entries that are read when the log is opened, to estimate its size.
const SAMPLE_ENTRIES: u64 = 64;

/// The log of one group. A clone is another handle of the same log.
#[derive(Clone)]
pub struct LogStore {
    shared: Arc<SharedLog>,
}

struct SharedLog {
    group: ShardId,
    engine: Arc<dyn Engine>,
    writer: LogWriter,
    written: Arc<Written>,
    bounds: LogBounds,
    /// Factor for the bounds of the log that is kept for lagging members.
    factor: AtomicU64,
    state: Budgeted<LogStoreState>,
    /// Notified when the log is large enough to be trimmed.
    full: Notify,
    /// Index of the last entry that every member of the group is known to hold; 0 if there is none.
    held: AtomicU64,
    promises: Promises,
    closed: CancellationToken,
    cache_reads: ::metrics::Counter,
    entries_appended: ::metrics::Counter,
}

struct LogStoreState {
    vote: Option<Vote>,
    purged: Option<LogId>,
    /// Log id of the last entry, or of the last purged one if the log is empty.
    last: Option<LogId>,
    cache: EntryCache,
    written: Arc<Written>,
    sizes: LogSizes,
    /// Whether `full` was notified since the last trim.
    notified: bool,
}

impl Evict for LogStoreState {
    fn memory(&self) -> usize {
        self.cache.bytes()
    }

    fn evict_to(&mut self, bytes_max: usize) {
        self.cache.shrink(bytes_max, self.written.index());
    }
}

fn next_index(id: Option<LogId>) -> u64 {
    id.map_or(0, |id| id.index + 1)
}

fn io_error(error: impl std::fmt::Display) -> io::Error {
    io::Error::other(error.to_string())
}

impl LogStore {
    /// Recovers the log of a group from storage.
    pub fn open(
        group: ShardId,
        engine: Arc<dyn Engine>,
        writer: LogWriter,
        bounds: LogBounds,
    ) -> storage::Result<LogStore> {
        let corrupt = |error: codec::CodecError| storage::Error::corruption(format!("the log of {group}: {error}"));
        let stored = |key: Bytes| match engine.get(Family::Raft, &key, Tier::Disk)? {
            Lookup::Found(bytes) => Ok(Some(bytes)),
            Lookup::Missing | Lookup::NeedsDisk => Ok::<_, storage::Error>(None),
        };

        let vote = stored(log_keys::vote(group))?.map(codec::decode_vote).transpose().map_err(corrupt)?;
        let purged = stored(log_keys::purged(group))?.map(codec::decode_log_id).transpose().map_err(corrupt)?;
        let newest = newest_entry(&*engine, group).map_err(|error| storage::Error::corruption(error.to_string()))?;
        // Entries at or before the purged one do not belong to the log any more.
        let last = newest.map(|entry| entry.id).filter(|id| id.index >= next_index(purged)).or(purged);

        let written = writer.written(group);
        let state = LogStoreState {
            vote,
            purged,
            last,
            cache: EntryCache::default(),
            written: written.clone(),
            sizes: LogSizes::new(bounds.keep_bytes.min(bounds.held_keep_bytes)),
            notified: false,
        };
        let shared = SharedLog {
            group,
            engine,
            writer,
            written,
            bounds,
            factor: AtomicU64::new(1),
            state: Budgeted::new(&budget::LOGS, state),
            full: Notify::new(),
            held: AtomicU64::new(0),
            promises: Promises::new(vote),
            closed: CancellationToken::new(),
            cache_reads: ::metrics::counter!(metrics::CACHE_READS),
            entries_appended: ::metrics::counter!(metrics::ENTRIES_APPENDED),
        };

        let log = LogStore { shared: Arc::new(shared) };
        log.estimate_sizes().map_err(|error| storage::Error::corruption(error.to_string()))?;
        Ok(log)
    }

    /// Estimates the size of the recovered log from its newest entries.
    fn estimate_sizes(&self) -> io::Result<()> {
        let (first, end) = self.range();
        if first >= end {
            return Ok(());
        }

        let sample = self.read_stored(end.saturating_sub(SAMPLE_ENTRIES).max(first), end, READ_BYTES_MAX)?;
        let bytes: usize = sample.iter().map(|entry| entry.encoded.as_ref().map_or(0, Bytes::len)).sum();
        let average = (bytes / sample.len().max(1)) as u64;

        let mut state = self.shared.state.lock();
        (first..end).for_each(|index| state.sizes.push(index, average));
        Ok(())
    }

    /// The vote and the commit index that other replicas or clients may have seen.
    pub fn promises(&self) -> &Promises {
        &self.shared.promises
    }

    /// For a planted fault: if `leader` led before its restart, its next campaign is for the same term.
    pub fn repeat_term_of(&self, leader: trivet_base::types::ReplicaId) {
        let mut state = self.shared.state.lock();
        if let Some(vote) = state.vote.as_mut().filter(|vote| vote.committed && vote.leader_id.node_id == leader.0) {
            vote.leader_id.term -= 1;
        }
    }

    /// Size of the log in bytes.
    pub fn bytes(&self) -> u64 {
        self.shared.state.lock().sizes.bytes()
    }

    /// Keeps this many times as much log for lagging members as the bounds say.
    pub fn set_factor(&self, factor: u64) {
        self.shared.factor.store(factor, Ordering::Relaxed);
    }

    /// Waits until the log is large enough to be trimmed.
    pub async fn full(&self) {
        self.shared.full.notified().await;
    }

    /// Index of the last entry that every member is known to hold; 0 if there is none.
    pub fn held(&self) -> u64 {
        self.shared.held.load(Ordering::Relaxed)
    }

    /// Records that every member of the group holds the entries up to and including `index`. This is a hint: if a
    /// member that joins later needs these entries, it gets a snapshot.
    pub fn note_held(&self, index: u64) {
        self.shared.held.fetch_max(index, Ordering::Relaxed);
    }

    /// Index of the last applied entry that a trim may remove. None if there is too little to remove. A trim keeps the
    /// newest entries ([`LogBounds`]). It removes entries that some member lacks only if the log is too large, or if
    /// `all` is set.
    pub fn purgeable(&self, applied: u64, all: bool) -> Option<u64> {
        let bounds = &self.shared.bounds;
        let mut state = self.shared.state.lock();
        state.notified = false;

        let held = state.sizes.purgeable(bounds.held_keep_bytes, applied.min(self.held()));
        let factor = if all { 1 } else { self.shared.factor.load(Ordering::Relaxed) };
        let any = (all || state.sizes.bytes() > bounds.bytes_max.saturating_mul(factor))
            .then(|| state.sizes.purgeable(bounds.keep_bytes.saturating_mul(factor), applied))
            .flatten();
        held.max(any)
    }

    /// Waits until the entry that this log currently has at `index` is in the store's write-ahead log. Anything written
    /// after that cannot become durable without the entry.
    pub async fn written(&self, index: u64) -> io::Result<()> {
        if index == 0 {
            // The written index of an empty log is 0 too, so it does not show whether entry 0 is written.
            return self.barrier().await;
        }

        let closed = pin!(self.shared.closed.cancelled());
        match futures::future::select(pin!(self.shared.written.wait(index)), closed).await {
            Either::Left(_) => Ok(()),
            Either::Right(_) => Err(io_error(storage::Error::Stopped)),
        }
    }

    /// The payload of the entry at `index`, if the cache has it.
    pub fn cached_payload(&self, index: u64) -> Option<Bytes> {
        match &self.shared.state.lock().cache.get(index)?.payload {
            Payload::Normal(command) => Some(command.0.clone()),
            Payload::Blank | Payload::Membership(_) => None,
        }
    }

    /// Ends all waits for entries that will never be written, because the replica or the log writer has stopped.
    pub fn close(&self) {
        self.shared.closed.cancel();
    }

    /// Waits until everything queued so far is durable.
    pub async fn barrier(&self) -> io::Result<()> {
        self.submit_and_wait(LogChange::Barrier).await
    }

    fn submit(&self, change: LogChange, done: Option<Box<dyn FnOnce(storage::Result<()>) + Send>>) {
        self.shared.writer.submit(LogOp { group: self.shared.group, change, done });
    }

    async fn submit_and_wait(&self, change: LogChange) -> io::Result<()> {
        let (sender, receiver) = oneshot::channel();
        self.submit(
            change,
            Some(Box::new(move |result| {
                let _ = sender.send(result);
            })),
        );
        match receiver.await {
            Ok(result) => result.map_err(io_error),
            Err(_) => Err(io_error(storage::Error::Stopped)),
        }
    }

    /// The range of the existing entries, `[first, end)`.
    fn range(&self) -> (u64, u64) {
        let state = self.shared.state.lock();
        (next_index(state.purged), next_index(state.last))
    }

    /// Reads the existing entries of `[start, end)`, up to about `bytes_max` bytes.
    async fn read(&self, start: u64, end: u64, bytes_max: usize) -> io::Result<Vec<LogEntry>> {
        // Entries from `boundary` on come from the cache. Take them now, before they can be evicted.
        let (start, end, boundary, cached) = {
            let state = self.shared.state.lock();
            let start = start.max(next_index(state.purged));
            let end = end.min(next_index(state.last));
            if start >= end {
                return Ok(Vec::new());
            }

            let boundary = state.cache.first().unwrap_or(end).min(end);
            let cached =
                if boundary < end { state.cache.read(start.max(boundary), end, bytes_max) } else { Vec::new() };
            (start, end, boundary, cached)
        };

        if start >= boundary {
            self.shared.cache_reads.increment(1);
            return Ok(cached);
        }

        ::metrics::counter!(metrics::DISK_READS).increment(1);
        let log = self.clone();
        let mut entries = runtime::spawn_blocking(move || log.read_stored(start, boundary.min(end), bytes_max))
            .await
            .map_err(io_error)??;

        // Add the cached entries only if there is no gap before them. If storage returned nothing, there is no gap: the
        // requested entries were purged since this read began, or the log begins later.
        if entries.last().is_none_or(|last| last.id.index + 1 == boundary) {
            entries.extend(cached);
        }
        Ok(entries)
    }

    /// Returns an error if the entries do not begin at `start`, unless the log ends there. Neither a state machine nor
    /// a follower's log may skip an entry.
    fn check_no_gap(&self, start: u64, end: u64, entries: Vec<LogEntry>) -> io::Result<Vec<LogEntry>> {
        let begins = match entries.first() {
            Some(first) => first.id.index == start,
            None => start >= end.min(self.range().1),
        };
        if begins {
            Ok(entries)
        } else {
            Err(io_error(format!("entry {start} is missing in the log of {}", self.shared.group)))
        }
    }

    /// Reads the entries of `[start, end)` from storage, up to about `bytes_max` bytes. Returns at least one entry if
    /// there is one.
    fn read_stored(&self, start: u64, end: u64, bytes_max: usize) -> io::Result<Vec<LogEntry>> {
        let (from, to) = log_keys::entries_range(self.shared.group, start, end);
        let mut cursor = self.shared.engine.cursor(Family::Log, &from, &to);
        cursor.seek_first();

        let mut entries = Vec::<LogEntry>::new();
        let mut bytes = 0;
        while let Some((_, value)) = cursor.entry() {
            if bytes >= bytes_max && !entries.is_empty() {
                break;
            }
            bytes += value.len();
            let entry = codec::decode_entry(Bytes::copy_from_slice(value)).map_err(io_error)?;
            if entries.last().is_some_and(|last| last.id.index + 1 != entry.id.index) {
                return Err(io_error(format!("the log of {} lacks the entry before {}", self.shared.group, entry.id)));
            }
            entries.push(entry);
            cursor.next();
        }

        cursor.status().map_err(io_error)?;
        Ok(entries)
    }
}

/// The newest stored entry of a group.
fn newest_entry(engine: &dyn Engine, group: ShardId) -> io::Result<Option<LogEntry>> {
    let (from, to) = log_keys::entries_range(group, 0, u64::MAX);
    let mut cursor = engine.cursor(Family::Log, &from, &to);
    cursor.seek_last();
    let entry = cursor.entry().map(|(_, value)| codec::decode_entry(Bytes::copy_from_slice(value)));
    cursor.status().map_err(io_error)?;
    entry.transpose().map_err(io_error)
}

/// Returns an entry with its encoded bytes. If the entry was not encoded yet, its payload becomes a slice of these
/// bytes.
fn encoded(mut entry: LogEntry) -> (LogEntry, Bytes) {
    if let Some(bytes) = &entry.encoded {
        let bytes = bytes.clone();
        return (entry, bytes);
    }

    let bytes = codec::encode_entry(&entry);
    if let Payload::Normal(command) = &mut entry.payload {
        // The payload is the last field of the message.
        *command = Command(bytes.slice(bytes.len() - command.0.len()..));
    }
    entry.encoded = Some(bytes.clone());
    (entry, bytes)
}

fn bounds(range: &impl RangeBounds<u64>) -> (u64, u64) {
    let start = match range.start_bound() {
        Bound::Included(&start) => start,
        Bound::Excluded(&start) => start.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let end = match range.end_bound() {
        Bound::Included(&end) => end.saturating_add(1),
        Bound::Excluded(&end) => end,
        Bound::Unbounded => u64::MAX,
    };
    (start, end)
}

impl RaftLogReader<TypeConfig> for LogStore {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: R,
    ) -> Result<Vec<LogEntry>, io::Error> {
        let (start, end) = bounds(&range);
        self.read(start, end, usize::MAX).await
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Result<Vec<LogEntry>, io::Error> {
        let entries = self.read(start, end, READ_BYTES_MAX).await?;
        self.check_no_gap(start, end, entries)
    }

    async fn entries_stream<R: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: R,
    ) -> impl Stream<Item = Result<LogEntry, io::Error>> + OptionalSend {
        let (start, end) = bounds(&range);
        let log = self.clone();

        futures::stream::unfold(Some(start), move |next| {
            let log = log.clone();
            async move {
                let start = next.filter(|&start| start < end)?;
                let read = log.read(start, end, READ_BYTES_MAX).await;
                let (chunk, next) = match read.and_then(|entries| log.check_no_gap(start, end, entries)) {
                    Ok(entries) => {
                        let next = entries.last()?.id.index + 1;
                        (entries.into_iter().map(Ok).collect(), Some(next))
                    }
                    Err(error) => (vec![Err(error)], None),
                };
                Some((futures::stream::iter(chunk), next))
            }
        })
        .flatten()
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, io::Error> {
        Ok(self.shared.state.lock().vote)
    }
}

impl RaftLogStorage<TypeConfig> for LogStore {
    type LogReader = LogStore;

    async fn get_log_state(&mut self) -> Result<LogState<TypeConfig>, io::Error> {
        let state = self.shared.state.lock();
        Ok(LogState { last_purged_log_id: state.purged, last_log_id: state.last })
    }

    async fn get_log_reader(&mut self) -> LogStore {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), io::Error> {
        self.promises().note_vote(Some(*vote));
        self.submit_and_wait(LogChange::Vote(codec::encode_vote(vote))).await?;
        self.shared.state.lock().vote = Some(*vote);
        Ok(())
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<(), io::Error> {
        self.promises().note_committed(committed);
        Ok(())
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<TypeConfig>) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = LogEntry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut appended = Vec::new();
        {
            let mut state = self.shared.state.lock();
            for entry in entries {
                if matches!(entry.payload, Payload::Membership(_)) {
                    self.promises().revise();
                }
                let (entry, bytes) = encoded(entry);
                state.last = Some(entry.id);
                state.sizes.push(entry.id.index, bytes.len() as u64);
                appended.push((entry.id.index, bytes));
                state.cache.push(entry);
            }

            state.evict_to(CACHE_BYTES_MAX);
            let LogBounds { bytes_max, held_bytes_max, .. } = self.shared.bounds;
            if !state.notified && state.sizes.bytes() > bytes_max.min(held_bytes_max) {
                state.notified = true;
                self.shared.full.notify_one();
            }
        }

        self.shared.entries_appended.increment(appended.len() as u64);
        self.submit(
            LogChange::Append(appended),
            Some(Box::new(move |result| callback.io_completed(result.map_err(io_error)))),
        );
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> Result<(), io::Error> {
        let from = next_index(last);
        {
            let mut state = self.shared.state.lock();
            if from >= next_index(state.last) {
                return Ok(());
            }

            state.last = last.max(state.purged);
            state.cache.truncate(from);
            state.sizes.truncate(from);
        }

        // As soon as this is queued, `written` no longer counts the removed entries.
        self.submit(LogChange::Truncate { from }, None);
        Ok(())
    }

    async fn purge(&mut self, upto: LogId) -> Result<(), io::Error> {
        {
            let mut state = self.shared.state.lock();
            if state.purged >= Some(upto) {
                return Ok(());
            }

            state.purged = Some(upto);
            state.last = state.last.max(Some(upto));
            state.cache.purge(upto.index);
            let empty = state.last == Some(upto);
            state.sizes.purge(upto.index, empty);
        }

        self.submit(LogChange::Purge { upto: upto.index, state: codec::encode_log_id(&upto) }, None);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use openraft::entry::RaftEntry;

    use super::super::types::LeaderId;
    use super::*;

    #[test]
    fn the_payload_of_a_log_entry_shares_memory_with_its_encoded_form() {
        for length in [0, 1, 127, 128, 100_000] {
            let id = LogId::new(LeaderId { term: 3, node_id: 9 }, 70_000);
            let payload = Bytes::from((0..length).map(|i| i as u8).collect::<Vec<_>>());
            let (entry, bytes) = encoded(LogEntry::new(id, Payload::Normal(Command(payload.clone()))));
            assert_eq!(entry.payload, Payload::Normal(Command(payload)));
            let Payload::Normal(command) = &entry.payload else { unreachable!("the payload is a proposal") };
            assert!(length == 0 || command.0.as_ptr_range().end == bytes.as_ptr_range().end);
            let again = codec::decode_entry(bytes.clone()).expect("it was just encoded");
            assert_eq!(again, entry);
            assert_eq!(encoded(again).1, bytes);
        }
    }
}
