//! The adapter between openraft and the state machine of one group. It applies committed entries, returns their
//! outcomes, and provides and installs snapshots.
//!
//! openraft passes committed entries as a stream. All entries that are ready, up to a limit in bytes, are applied in
//! one call of the state machine, which writes them as one storage batch. If their effects are large, the state machine
//! ends the batch early and is called again. Proposers get their responses after the batch is written.
//!
//! Before that call, the last of these entries must be in this node's own write-ahead log. This matters on a leader:
//! its followers alone can commit an entry that its own log writer still holds in memory. If the leader applied the
//! entry at once, a crash could leave the entry's effects but not the entry. The state would be ahead of the log, and
//! the replica could not start again.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use futures::{FutureExt, Stream, StreamExt};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{OptionalSend, RaftSnapshotBuilder};
use parking_lot::Mutex;
use tokio::sync::watch;
use trivet_base::runtime;
use trivet_base::types::ShardId;
use trivet_storage::{self as storage, Engine};

use super::log::LogStore;
use super::machine::{Cut, Cutter, Entry, Machine};
use super::staged::Staged;
use super::types::{LogId, Payload, Snapshot, SnapshotMeta, StoredMembership, TypeConfig};
use super::{codec, metrics};

/// Size in bytes at which a batch of entries is full. Larger batches would save nothing and delay reads.
const APPLY_BYTES_MAX: usize = 1 << 20;

/// The state machine of a group, in the form that openraft requires.
pub struct Applier {
    shard: ShardId,
    /// `None` only while a task on the blocking pool uses the state machine to install a snapshot. The lock is never
    /// contended. Its only purpose is to make this type `Sync` although a state machine need not be `Sync`.
    machine: Mutex<Option<Box<dyn Machine>>>,
    cutter: Arc<dyn Cutter>,
    engine: Arc<dyn Engine>,
    /// None only in tests that apply entries which are in no log.
    log: Option<LogStore>,
    applied: Option<LogId>,
    membership: StoredMembership,
    /// One more than the last applied index; 0 if nothing was applied.
    progress: watch::Sender<u64>,
    batch_entries: ::metrics::Histogram,
}

fn io_error(error: impl std::fmt::Display) -> io::Error {
    io::Error::other(error.to_string())
}

fn corrupt(error: codec::CodecError) -> storage::Error {
    storage::Error::corruption(error.to_string())
}

fn decode_position(mark: Option<Bytes>) -> storage::Result<(Option<LogId>, StoredMembership)> {
    mark.filter(|mark| !mark.is_empty())
        .map_or(Ok(Default::default()), |mark| codec::decode_mark(mark).map_err(corrupt))
}

impl Applier {
    /// Creates the adapter at the position that the state machine has recovered. The receiver follows that position: it
    /// contains one more than the last applied index.
    pub fn open(
        shard: ShardId,
        machine: Box<dyn Machine>,
        engine: Arc<dyn Engine>,
        log: impl Into<Option<LogStore>>,
    ) -> storage::Result<(Applier, watch::Receiver<u64>)> {
        let (applied, membership) = decode_position(machine.mark())?;
        let progress = watch::Sender::new(applied.map_or(0, |id| id.index + 1));
        let receiver = progress.subscribe();

        let cutter = machine.cutter();
        let machine = Mutex::new(Some(machine));
        let batch_entries = ::metrics::histogram!(metrics::APPLY_ENTRIES);
        let applier =
            Applier { shard, machine, cutter, engine, log: log.into(), applied, membership, progress, batch_entries };
        Ok((applier, receiver))
    }

    fn publish_position(&mut self, applied: Option<LogId>) {
        self.applied = applied;
        self.progress.send_replace(applied.map_or(0, |id| id.index + 1));
    }

    /// Applies these entries in as few batches as possible, and sends the outcomes to their proposers.
    async fn apply_run(&mut self, run: Vec<EntryResponder<TypeConfig>>) -> io::Result<()> {
        let Some(last) = run.last().map(|(entry, _)| entry.id) else { return Ok(()) };
        if let Some(log) = &self.log {
            log.written(last.index).await?;
        }

        let mut memberships = Vec::new();
        let mut entries = Vec::with_capacity(run.len());
        let mut responders = Vec::with_capacity(run.len());
        let mut members_at = self.membership.log_id().as_ref().map_or(0, |id| id.index);
        for (entry, responder) in run {
            let payload = match entry.payload {
                Payload::Normal(command) => Some(command.0),
                Payload::Blank => None,
                Payload::Membership(members) => {
                    members_at = entry.id.index;
                    memberships.push((members_at, StoredMembership::new(Some(entry.id), members)));
                    None
                }
            };
            entries.push(Entry { index: entry.id.index, payload, members_at });
            responders.push((entry.id, responder));
        }

        let following = self.log.as_ref().and_then(|log| log.cached_payload(last.index + 1));

        // The state machine may end its batch after any entry, so it needs the mark for any number of entries.
        loop {
            let position_after = |count: usize| {
                let id = responders[count - 1].0;
                let changed = memberships.iter().rfind(|(index, _)| *index <= id.index);
                (id, changed.map_or(&self.membership, |(_, membership)| membership))
            };
            let mark_after = |count: usize| {
                let (id, membership) = position_after(count);
                codec::encode_mark(Some(&id), membership)
            };

            let machine = self.machine.get_mut().as_mut().expect("the machine is absent only during an installation");
            let outcomes = machine.apply_some(&entries, following.as_ref(), &mark_after).map_err(io_error)?;
            let count = outcomes.len();
            assert!((1..=entries.len()).contains(&count), "a machine returns one list of outcomes per applied entry");
            self.batch_entries.record(count as f64);

            // Publish the applied position first, so that it includes an entry by the time the entry's proposer gets the
            // response.
            let (id, membership) = position_after(count);
            if !memberships.is_empty() {
                self.membership = membership.clone();
            }
            self.publish_position(Some(id));
            for (outcomes, (_, responder)) in outcomes.into_iter().zip(responders.drain(..count)) {
                if let Some(responder) = responder {
                    responder.send(outcomes);
                }
            }

            entries.drain(..count);
            if entries.is_empty() {
                return Ok(());
            }
            runtime::yield_now().await;
        }
    }
}

fn encoded_size(entry: &EntryResponder<TypeConfig>) -> usize {
    entry.0.encoded.as_ref().map_or(0, Bytes::len)
}

impl RaftStateMachine<TypeConfig> for Applier {
    type SnapshotData = SnapshotFiles;
    type SnapshotBuilder = SnapshotBarrier;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), io::Error> {
        Ok((self.applied, self.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> Result<(), io::Error>
    where
        S: Stream<Item = Result<EntryResponder<TypeConfig>, io::Error>> + Unpin + OptionalSend,
    {
        while let Some(first) = entries.next().await {
            // Wait only for the first entry of a batch, and add those that are ready.
            let first = first?;
            let mut bytes = encoded_size(&first);
            let mut run = vec![first];
            let mut more = true;
            while bytes < APPLY_BYTES_MAX {
                match entries.next().now_or_never() {
                    Some(Some(entry)) => {
                        let entry = entry?;
                        bytes += encoded_size(&entry);
                        run.push(entry);
                    }
                    Some(None) => {
                        more = false;
                        break;
                    }
                    None => break,
                }
            }

            self.apply_run(run).await?;
            if !more {
                break;
            }
            // Without this yield, a replica that catches up would occupy its thread the whole time.
            tokio::task::yield_now().await;
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBarrier {
        let meta = SnapshotMeta { last_log_id: self.applied, last_membership: self.membership.clone() };
        SnapshotBarrier { meta, log: self.log.clone() }
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, mut snapshot: SnapshotFiles) -> Result<(), io::Error> {
        // The log may have been truncated for this snapshot, and the truncation may still be queued. If the snapshot
        // became durable first, a crash would leave a log that contradicts the state.
        if let Some(log) = &self.log {
            log.barrier().await?;
        }

        let mut machine = self.machine.get_mut().take().expect("only one installation at a time");
        let name = snapshot.name.clone();
        let summary = snapshot.summary.clone();
        let (machine, result) = runtime::spawn_blocking(move || {
            let result = snapshot.collect().and_then(|files| machine.install(&name, &summary, files));
            drop(snapshot);
            (machine, result)
        })
        .await
        .map_err(io_error)?;

        // Put the state machine back even if the installation has failed.
        let mark = machine.mark();
        *self.machine.get_mut() = Some(machine);
        result.map_err(io_error)?;

        let (applied, membership) = decode_position(mark).map_err(io_error)?;
        if applied != meta.last_log_id {
            return Err(io_error(format!(
                "the snapshot of {} has a log position that differs from the one in its header",
                self.shard
            )));
        }

        self.membership = membership;
        self.publish_position(applied);
        Ok(())
    }

    /// A snapshot of the current state. Position and content come from the same storage snapshot. None if nothing was
    /// applied yet. In that case nothing was purged either, so no follower needs a snapshot.
    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>, io::Error> {
        if self.applied.is_none() {
            return Ok(None);
        }

        let name = format!("cut-{}-{:016x}", self.shard, runtime::random_u64());
        let directory = self.engine.staging().join(&name);
        let cut = self.cutter.cut(&directory).map_err(io_error)?;

        let (last_log_id, last_membership) = decode_position(Some(cut.mark().clone())).map_err(io_error)?;
        let meta = SnapshotMeta { last_log_id, last_membership };
        Ok(Some(Snapshot { meta, snapshot: SnapshotFiles::cut(name, directory, cut) }))
    }
}

/// The snapshot builder that openraft requires. It writes no snapshot. It only makes the applied state durable, so that
/// the log entries before it may be removed.
pub struct SnapshotBarrier {
    meta: SnapshotMeta,
    log: Option<LogStore>,
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBarrier {
    type SnapshotData = SnapshotFiles;

    async fn build_snapshot(&mut self) -> Result<Snapshot, io::Error> {
        // State and log share one write-ahead log. So the barrier that makes the log durable makes the state durable
        // too.
        if let Some(log) = &self.log {
            log.barrier().await?;
        }
        ::metrics::counter!(metrics::SNAPSHOTS_BUILT).increment(1);
        Ok(Snapshot { meta: self.meta.clone(), snapshot: SnapshotFiles::none() })
    }
}

/// The data of a snapshot: either a [`Cut`], whose files are not written yet, or files on this node's disk. The files
/// are deleted when this value is dropped.
pub struct SnapshotFiles {
    /// Unique name, used in logs and by storage.
    pub name: String,
    /// The state machine's summary of the snapshot, see [`Cutter::may_install`].
    pub summary: Bytes,
    cut: Option<(PathBuf, Box<dyn Cut>)>,
    staged: Option<Staged>,
}

impl SnapshotFiles {
    fn none() -> SnapshotFiles {
        SnapshotFiles { name: String::new(), summary: Bytes::new(), cut: None, staged: None }
    }

    fn cut(name: String, directory: PathBuf, cut: Box<dyn Cut>) -> SnapshotFiles {
        SnapshotFiles { name, summary: cut.summary(), cut: Some((directory, cut)), staged: None }
    }

    /// A snapshot whose files were received from another replica.
    pub fn received(name: String, summary: Bytes, staged: Staged) -> SnapshotFiles {
        SnapshotFiles { name, summary, cut: None, staged: Some(staged) }
    }

    /// Takes out the [`Cut`] and creates the directory for its files. The directory is deleted when this value is
    /// dropped. None if there is no `Cut`. Blocks on the disk.
    pub fn take_cut(&mut self) -> storage::Result<Option<Box<dyn Cut>>> {
        let Some((directory, cut)) = self.cut.take() else { return Ok(None) };
        let staged = Staged::create(directory.clone())
            .map_err(|error| storage::Error::Io(format!("cannot create {}: {error}", directory.display())))?;
        self.staged = Some(staged);
        Ok(Some(cut))
    }

    /// Returns all files. If there is a [`Cut`], its files are written first. Blocks on the disk.
    fn collect(&mut self) -> storage::Result<Vec<PathBuf>> {
        let cut = self.take_cut()?;
        let Some(staged) = &mut self.staged else { return Ok(Vec::new()) };

        if let Some(mut cut) = cut {
            while let Some(file) = cut.next_file()? {
                staged.push(file);
            }
        }
        Ok(staged.files().to_vec())
    }
}
