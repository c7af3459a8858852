//! The log writer: one thread that makes the logs of all groups durable together.
//!
//! Groups submit appends, votes, truncations and purges. The queue is one FIFO, so the operations of a group keep their
//! order. The thread takes everything queued (up to a limit), writes it as one batch, publishes how far each group's
//! log is written, syncs once, and then completes the operations in order. Operations that arrive during a sync form
//! the next batch. If the appends contain several writes each, the thread first waits a moment for other groups that
//! will probably append soon ([`super::pace`]).
//!
//! *Written* is weaker than durable, but it is enough for applying an entry. Once an entry is in the store's
//! write-ahead log, its effects, which are written later, cannot become durable without it.
//!
//! A failed write or sync calls the fatal hook, which ends the process: after a failed sync the contents of the disk
//! are unknown, so nothing more may be acknowledged. Back-pressure is not applied here, because it would stop
//! heartbeats. The component that admits proposals applies it, by checking [`LogWriter::queue_bytes`].

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::BytesMut;
use parking_lot::{Condvar, Mutex, MutexGuard};
use tokio::sync::Notify;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Clock, Instant, simulation, spawn};
use trivet_base::types::ShardId;

use super::delays::{Delays, SyncTimes};
use super::log_queue::{BATCH_BYTES_MAX, LogChange, LogOp, LogQueue, QueuedOp};
use super::metrics::LogMetrics;
use super::pace::{BatchPacer, WritesPerAppend};
use super::written::Written;
use super::{Batch, Engine, Error, Family, FatalHook, Mutation, Result, abort_on_fatal, log_keys};

/// Interval at which an idle log writer checks whether a sync has failed in another thread.
const IDLE_CHECK_EVERY: Duration = Duration::from_secs(1);

struct WriterState {
    engine: Arc<dyn Engine>,
    writes_per_append: WritesPerAppend,
    queue: Mutex<LogQueue>,
    wake: Condvar,
    /// Wakes the task that replaces the thread in a simulation.
    woken: Notify,
    bytes: AtomicUsize,
    /// Time at which the writer began to write the current batch. `None` when no batch is being written or synced.
    outstanding: Mutex<Option<Instant>>,
    delays: Mutex<Delays>,
    sync_times: Mutex<SyncTimes>,
}

impl WriterState {
    /// Marks the writer as idle. Call it with the lock of the empty queue, between two batches.
    fn fall_asleep(&self, queue: &mut LogQueue) {
        // Bytes that are counted but not queued would cause back-pressure forever.
        let bytes = self.bytes.load(Ordering::Relaxed);
        assert!(bytes == 0, "the log writer's queue is empty, but {bytes} bytes count as queued");
        queue.asleep = true;
    }

    /// Records the start of a batch.
    fn begin_batch(&self, now: Instant) {
        let unfinished = self.outstanding.lock().replace(now);
        assert!(unfinished.is_none(), "a log batch begins before the one of {unfinished:?} is durable");
    }

    fn stop(&self) {
        self.queue.lock().stopping = true;
        self.wake();
    }

    fn wake(&self) {
        self.wake.notify_one();
        self.woken.notify_one();
    }
}

/// Ends the thread when the last [`LogWriter`] handle is dropped.
struct ThreadGuard {
    shared: Arc<WriterState>,
    thread: Mutex<Option<std::thread::JoinHandle<()>>>,
}

impl Drop for ThreadGuard {
    fn drop(&mut self) {
        self.shared.stop();
    }
}

/// A handle to the log writer; cheap to clone.
#[derive(Clone)]
pub struct LogWriter {
    shared: Arc<WriterState>,
    thread_guard: Arc<ThreadGuard>,
}

impl LogWriter {
    /// Starts the thread. A failed write or sync will end the process.
    pub fn start(engine: Arc<dyn Engine>) -> Result<LogWriter> {
        LogWriter::start_with(engine, abort_on_fatal())
    }

    /// Like [`LogWriter::start`], but calls the given hook after a failed write or sync. If the hook returns, the
    /// writer closes: all queued and later operations fail.
    pub fn start_with(engine: Arc<dyn Engine>, fatal: FatalHook) -> Result<LogWriter> {
        let shared = Arc::new(WriterState {
            engine,
            writes_per_append: WritesPerAppend::default(),
            queue: Mutex::default(),
            wake: Condvar::new(),
            woken: Notify::new(),
            bytes: AtomicUsize::new(0),
            outstanding: Mutex::new(None),
            delays: Mutex::default(),
            sync_times: Mutex::default(),
        });
        let worker = WriterThread { shared: shared.clone(), fatal, metrics: LogMetrics::new(), clock: Clock::system() };

        if simulation::active() {
            spawn(worker.run_as_task());
            return Ok(LogWriter {
                thread_guard: Arc::new(ThreadGuard { shared: shared.clone(), thread: Mutex::default() }),
                shared,
            });
        }

        let thread = std::thread::Builder::new()
            .name("log-writer".to_owned())
            .spawn(move || worker.run())
            .map_err(|error| Error::Io(format!("cannot start the log writer's thread: {error}")))?;
        let thread_guard = Arc::new(ThreadGuard { shared: shared.clone(), thread: Mutex::new(Some(thread)) });
        Ok(LogWriter { shared, thread_guard })
    }

    /// Queues an operation without waiting for the disk. Only a group's first operation reads the disk, to find the end
    /// of the group's log.
    pub fn submit(&self, op: LogOp) {
        let group = op.group;
        let bytes = op.change.bytes();
        let mut queue = self.shared.queue.lock();
        if queue.closed {
            drop(queue);
            return refuse(op);
        }

        let written = match queue.groups.get(&group) {
            Some(written) => written.clone(),
            None => {
                // Finding the end of the log reads the disk, so the lock must be free meanwhile.
                drop(queue);
                let written = self.written(group);
                queue = self.shared.queue.lock();
                if queue.closed {
                    drop(queue);
                    return refuse(op);
                }
                written
            }
        };

        let (generation, reaches) = written.submit(&op.change);
        let queued = self.shared.bytes.fetch_add(bytes, Ordering::Relaxed) + bytes;

        // If the thread delays its batch for some groups, wake it when the last of them has arrived.
        if !queue.awaited.is_empty() {
            queue.awaited.remove(&group);
            if op.change.is_urgent() || queued >= BATCH_BYTES_MAX {
                queue.awaited.clear();
            }
            queue.asleep |= queue.awaited.is_empty();
        }

        queue.ops.push_back(QueuedOp { op, written, generation, reaches, bytes });
        if queue.asleep {
            queue.asleep = false;
            drop(queue);
            self.shared.wake();
        }
    }

    /// Registers an append with this number of writes. The more writes an append has on average, the longer a batch
    /// waits for other groups.
    pub fn note_crowd(&self, writes: usize) {
        self.shared.writes_per_append.note(writes);
    }

    /// The written index of a group's log. The returned value stays up to date.
    pub fn written(&self, group: ShardId) -> Arc<Written> {
        if let Some(written) = self.shared.queue.lock().groups.get(&group) {
            return written.clone();
        }

        let last = last_index(&*self.shared.engine, group);
        let fresh = Written::new(last);
        self.shared.queue.lock().groups.entry(group).or_insert_with(|| Arc::new(fresh)).clone()
    }

    /// Removes the state of a group that has left this node. Call it after the group's last operation is done.
    pub fn forget(&self, group: ShardId) {
        self.shared.queue.lock().groups.remove(&group);
    }

    /// Bytes queued but not written yet. The component that admits proposals uses this number for back-pressure.
    pub fn queue_bytes(&self) -> usize {
        self.shared.bytes.load(Ordering::Relaxed)
    }

    /// Time at which the writer began to write the current batch. `None` while there is nothing to write. A time that
    /// is long ago reveals a stalled disk.
    pub fn outstanding_since(&self) -> Option<Instant> {
        *self.shared.outstanding.lock()
    }

    /// The part of the `last` time before `now` in which the disk was busy with slow batches.
    pub fn slow_within(&self, last: Duration, now: Instant) -> Duration {
        let delays = self.shared.delays.lock();
        delays.within(last, now, self.outstanding_since())
    }

    /// A sentence if several batches were slow lately.
    pub fn slowness(&self, now: Instant) -> Option<String> {
        self.shared.delays.lock().problem(now)
    }

    /// The usual duration of the latest syncs; `None` if there were hardly any lately.
    #[doc(hidden)]
    pub fn sync_time(&self, now: Instant) -> Option<Duration> {
        self.shared.sync_times.lock().usual(now)
    }

    /// Writes what is queued and ends the thread. Later operations fail with [`Error::Stopped`]. Blocks until the last
    /// batch is done.
    pub fn stop(&self) {
        self.shared.stop();
        if let Some(thread) = self.thread_guard.thread.lock().take() {
            // If the thread panicked, it has already called the fatal hook.
            let _ = thread.join();
        }
    }
}

/// Fails an operation because the writer has stopped.
fn refuse(op: LogOp) {
    if let Some(done) = op.done {
        done(Err(Error::Stopped));
    }
}

/// The last index in a group's stored log, 0 if the log is empty. A read error also returns 0. When the group starts,
/// it reads the same entries and reports the error.
fn last_index(engine: &dyn Engine, group: ShardId) -> u64 {
    let (start, end) = log_keys::entries_range(group, 0, u64::MAX);
    let mut cursor = engine.cursor(Family::Log, &start, &end);
    cursor.seek_last();
    cursor.entry().and_then(|(key, _)| log_keys::entry_split(key)).map_or(0, |(_, index)| index)
}

struct WriterThread {
    shared: Arc<WriterState>,
    fatal: FatalHook,
    metrics: LogMetrics,
    clock: Clock,
}

impl WriterThread {
    fn run(self) {
        let alarm = PanicAlarm(&self);
        let mut pace = BatchPacer::new(self.clock.now());
        while let Some(ops) = self.take(&mut pace) {
            if let Err((error, ops)) = self.process(ops) {
                (self.fatal)(&error);
                self.close(ops, &error);
                break;
            }
        }

        self.close(Vec::new(), &Error::Stopped);
        drop(alarm);
    }

    /// The writer's loop in a simulation, where it runs as a task. The simulation determines how long disk writes and
    /// syncs take.
    async fn run_as_task(self) {
        loop {
            let taken = {
                let mut queue = self.shared.queue.lock();
                let idle = queue.ops.is_empty();
                if idle {
                    self.shared.fall_asleep(&mut queue);
                } else {
                    queue.asleep = false;
                }
                match idle {
                    false => Some(queue.take_batch()),
                    true if queue.stopping => break,
                    true => None,
                }
            };
            let Some(ops) = taken else {
                self.shared.woken.notified().await;
                continue;
            };

            self.shared.begin_batch(self.clock.now());
            simulation::disk_writes().await;
            let written = match self.write(ops) {
                Ok(written) => written,
                Err((error, ops)) => return self.close(ops, &error),
            };

            simulation::disk_syncs().await;
            if let Err((error, ops)) = self.finish(written) {
                return self.close(ops, &error);
            }
            *self.shared.outstanding.lock() = None;
        }
        self.close(Vec::new(), &Error::Stopped);
    }

    /// Takes everything queued, up to the limit. `None` when the writer must stop and nothing is left, or when the
    /// store is broken.
    fn take(&self, pace: &mut BatchPacer) -> Option<Vec<QueuedOp>> {
        let mut queue = self.shared.queue.lock();
        while queue.ops.is_empty() {
            if queue.stopping {
                return None;
            }
            self.shared.fall_asleep(&mut queue);
            let is_idle = self.shared.wake.wait_for(&mut queue, IDLE_CHECK_EVERY).timed_out();
            queue.asleep = false;

            // A store can also break in a flush or a compaction, while no write would notice it.
            if is_idle && let Err(error) = self.shared.engine.ensure_unbroken() {
                drop(queue);
                (self.fatal)(&error);
                self.close(Vec::new(), &error);
                return None;
            }
        }

        self.wait_for_busy_groups(&mut queue, pace);
        let ops = queue.take_batch();
        drop(queue);
        pace.took(ops.iter().map(|queued| queued.op.group), self.clock.now(), &self.shared.writes_per_append);
        Some(ops)
    }

    /// Under load, delays the next batch for a moment, so that the other busy groups share its sync.
    fn wait_for_busy_groups(&self, queue: &mut MutexGuard<'_, LogQueue>, pace: &BatchPacer) {
        let now = self.clock.now();
        let Some(due) = pace.due(&self.shared.writes_per_append).filter(|&due| due > now) else { return };
        let is_full = queue.ops.iter().map(|queued| queued.bytes).sum::<usize>() >= BATCH_BYTES_MAX;
        if is_full || queue.ops.iter().any(|queued| queued.op.change.is_urgent()) {
            return;
        }

        queue.awaited = pace.expected(queue.ops.iter().map(|queued| queued.op.group));
        while !queue.awaited.is_empty() && !queue.stopping {
            let left = due.saturating_duration_since(self.clock.now());
            if left.is_zero() || self.shared.wake.wait_for(queue, left).timed_out() {
                break;
            }
        }
        queue.awaited.clear();
    }

    fn process(&self, ops: Vec<QueuedOp>) -> Result<(), (Error, Vec<QueuedOp>)> {
        self.shared.begin_batch(self.clock.now());
        let written = self.write(ops)?;
        self.finish(written)?;

        // Under this lock, so that `slow_within` counts the batch exactly once.
        let mut delays = self.shared.delays.lock();
        if let Some(began) = self.shared.outstanding.lock().take() {
            delays.note(began, self.clock.now());
        }
        Ok(())
    }

    /// Writes a batch. Afterwards readers see its changes, but they are not durable yet.
    fn write(&self, ops: Vec<QueuedOp>) -> Result<WrittenBatch, (Error, Vec<QueuedOp>)> {
        let bytes: usize = ops.iter().map(|queued| queued.bytes).sum();
        let needs_sync = ops.iter().any(|queued| queued.op.change.needs_sync());
        self.metrics.batch_operations.record(ops.len() as f64);
        self.metrics.batch_bytes.record(bytes as f64);

        let begun = self.clock.now();
        if let Err(error) = self.shared.engine.write(combine_into_batch(&ops)) {
            return Err((error, ops));
        }
        let left = self.shared.bytes.fetch_sub(bytes, Ordering::Relaxed) - bytes;
        self.metrics.queue_bytes.set(left as f64);

        // From here on, the replicas may apply the entries.
        for queued in &ops {
            queued.written.publish(queued.generation, queued.reaches);
        }
        let written = self.clock.now();
        self.metrics.write_seconds.record(written.duration_since(begun));

        let mut ops = ops;
        complete_early(&mut ops);
        Ok(WrittenBatch { ops, needs_sync, written })
    }

    /// Makes a written batch durable and completes its operations in order.
    fn finish(&self, batch: WrittenBatch) -> Result<(), (Error, Vec<QueuedOp>)> {
        let WrittenBatch { mut ops, needs_sync, written } = batch;
        if needs_sync {
            if let Err(error) = self.shared.engine.sync() {
                return Err((error, ops));
            }
            let synced = self.clock.now();
            self.metrics.sync_seconds.record(synced - written);
            self.shared.sync_times.lock().note(synced, synced - written);
        }
        complete(&mut ops);
        Ok(())
    }

    /// Closes the queue: the `taken` and the queued operations fail with `error`, and later ones are rejected.
    fn close(&self, taken: Vec<QueuedOp>, error: &Error) {
        let left = {
            let mut queue = self.shared.queue.lock();
            queue.closed = true;
            std::mem::take(&mut queue.ops)
        };
        self.shared.bytes.store(0, Ordering::Relaxed);

        for queued in taken.into_iter().chain(left) {
            if let Some(done) = queued.op.done {
                done(Err(error.clone()));
            }
        }
    }
}

/// A batch that is written but not durable yet.
struct WrittenBatch {
    ops: Vec<QueuedOp>,
    needs_sync: bool,
    written: Instant,
}

/// Reports success to the callers, in order.
fn complete(ops: &mut [QueuedOp]) {
    for queued in ops {
        if let Some(done) = queued.op.done.take() {
            done(Ok(()));
        }
    }
}

/// Two planted faults, which test builds can enable to check that the tests find them. Both report success before the
/// sync.
fn complete_early(ops: &mut [QueuedOp]) {
    if planted::is(Bug::AckBeforeSync) {
        complete(ops);
    } else if planted::is(Bug::CallbacksOutOfOrder)
        && let Some(newest) = ops.last_mut()
    {
        complete(std::slice::from_mut(newest));
    }
}

/// Closes the writer if its thread panics. Otherwise all groups would wait forever.
struct PanicAlarm<'a>(&'a WriterThread);

impl Drop for PanicAlarm<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let error = Error::Io("the thread of the log writer panicked".to_owned());
            (self.0.fatal)(&error);
            self.0.close(Vec::new(), &error);
        }
    }
}

/// Combines the operations into one batch, in order. The values are shared, not copied.
fn combine_into_batch(ops: &[QueuedOp]) -> Batch {
    let entries: usize = ops
        .iter()
        .map(|queued| match &queued.op.change {
            LogChange::Append(entries) => entries.len(),
            _ => 1,
        })
        .sum();
    let mut batch = Batch { changes: Vec::with_capacity(entries) };

    // All entry keys share one allocation.
    let mut keys = BytesMut::with_capacity(entries * log_keys::ENTRY_BYTES);
    for QueuedOp { op, .. } in ops {
        match &op.change {
            LogChange::Append(entries) => {
                for (index, entry) in entries {
                    keys.extend_from_slice(&log_keys::entry_array(op.group, *index));
                    batch.changes.push(Mutation::Put(Family::Log, keys.split().freeze(), entry.clone()));
                }
            }
            LogChange::Vote(vote) => batch.put(Family::Raft, log_keys::vote(op.group), vote.clone()),
            LogChange::Truncate { from } => {
                let (start, end) = log_keys::entries_range(op.group, *from, u64::MAX);
                batch.delete_range(Family::Log, start, end);
            }
            LogChange::Purge { upto, state } => {
                let (start, end) = log_keys::entries_range(op.group, 0, upto.saturating_add(1));
                batch.delete_range(Family::Log, start, end);
                batch.put(Family::Raft, log_keys::purged(op.group), state.clone());
            }
            LogChange::Barrier => {}
        }
    }
    batch
}
