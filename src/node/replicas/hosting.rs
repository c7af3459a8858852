//! Starts replicas on this node.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tokio::sync::{Notify, RwLock, mpsc};
use trivet_base::types::{Error, Reason, ReplicaId, Result, ShardId, TableId};
use trivet_raft::{GroupError, LogBounds, SnapshotError, Staged, Timers};
use trivet_shard::{EVENTS_MAX, Home, Record, Registry, ReplicaEvent, Shard, ShardOptions, State, Summary};
use trivet_storage::LogWriter;
use trivet_wire::proto::internal::{SnapshotHeader, Vote};

use super::busy::RunningSteps;
use super::fitness::Fitness;
use super::transport::ReplicaTransport;
use crate::membership::Member;
use crate::peers::PeerTransport;

/// Starts and stores the replicas of this node, and holds the state that the tasks of this module share.
pub struct Host {
    pub(super) member: Arc<Member>,
    pub(super) fitness: Arc<Fitness>,
    pub(super) writer: LogWriter,
    timers: Timers,
    log: LogBounds,
    /// Channel for reports that a split has created a replica here, or that a merge has absorbed one.
    events: mpsc::Sender<ReplicaEvent>,
    /// The long-running steps in progress.
    pub(super) busy: RunningSteps,
    /// Wakes the reconciler, so that it does not wait for its next regular round.
    pub(super) nudge: Notify,
    /// Notified when a replica was removed, so that its disk space can be reclaimed.
    pub(super) garbage: Notify,
    /// Keeps replicas from appearing or disappearing in the range of a snapshot while the snapshot is being installed.
    /// Creating or destroying a replica locks this exclusively; installing a snapshot usually shares the lock.
    pub(super) ranges: RwLock<()>,
    /// Held while a replica is started. Recovery, the reconciler and the task that handles splits may all try to start
    /// the same replica, and it must be started only once.
    starting: tokio::sync::Mutex<()>,
    /// Held while the traces of a replica that has ended are removed, and while the next replica of its shard is
    /// created.
    pub(super) succession: tokio::sync::Mutex<()>,
    /// Whether the next round of the reconciler has to look at guests and departures (`guests`).
    pub(super) guests_changed: AtomicBool,
}

impl Host {
    /// Returns a host without replicas, and the channel that reports replicas created by a split or absorbed by a
    /// merge.
    pub fn new(
        member: Arc<Member>,
        fitness: Arc<Fitness>,
        writer: LogWriter,
        (timers, log): (Timers, LogBounds),
    ) -> (Arc<Host>, mpsc::Receiver<ReplicaEvent>) {
        let (events, receiver) = mpsc::channel(EVENTS_MAX);
        let host = Host {
            member,
            fitness,
            writer,
            timers,
            log,
            events,
            busy: RunningSteps::default(),
            nudge: Notify::new(),
            garbage: Notify::new(),
            ranges: RwLock::default(),
            starting: tokio::sync::Mutex::default(),
            succession: tokio::sync::Mutex::default(),
            guests_changed: AtomicBool::new(true),
        };
        (Arc::new(host), receiver)
    }

    /// The replicas hosted here.
    pub fn replicas(&self) -> &Registry {
        self.member.replicas()
    }

    /// Starts a round of the reconciler now.
    pub fn nudge(&self) {
        self.nudge.notify_one();
    }

    /// Starts the replica that a stored record describes, and registers it. If it is already running, returns the
    /// running one.
    pub async fn start(&self, record: &Record) -> Result<Arc<Shard>> {
        let _one_at_a_time = self.starting.lock().await;
        let member = &self.member;
        if let Some(hosted) = self.replicas().get(record.shard).filter(|hosted| hosted.replica() == record.replica) {
            return Ok(hosted);
        }
        if member.life().is_stopped() {
            return Err(Error::new(Reason::NotReady, "the node is stopping"));
        }

        let options = ShardOptions {
            shard: record.shard,
            replica: record.replica,
            generation: record.generation,
            home: self.home(),
            fresh: State::fresh(record.table, record.start.clone(), record.end.clone(), record.epoch),
            timers: self.timers,
            log: self.log,
            history_ms: self.history_ms(record.table),
            clock: member.clock().clone(),
        };
        let peers = PeerTransport(member.peers().clone());
        let transport = Arc::new(ReplicaTransport { peers, damage: member.damage().clone() });
        let shard = Shard::start(options, member.engine().clone(), self.writer.clone(), transport).await.map_err(
            |error: GroupError| {
                Error::new(Reason::Corruption, format!("{} of {} cannot start: {error}", record.replica, record.shard))
            },
        )?;

        // Requests reach the replica once it is registered, so its restrictions are set first.
        if self.fitness.disk_is_stalled() {
            shard.group().set_automatic_campaigns(false);
        }
        member.damage().flag(&shard);
        self.follow_table(&shard);
        self.replicas().insert(shard.clone());
        self.guests_changed.fetch_or(shard.is_carrier(), Ordering::Relaxed);
        Ok(shard)
    }

    pub(super) fn home(&self) -> Home {
        Home { node: self.member.id(), incarnation: self.member.incarnation(), news: self.events.clone() }
    }

    /// Gives a replica the history window and the time of creation of its table.
    pub(super) fn follow_table(&self, shard: &Shard) {
        let table = shard.state().table;
        shard.set_history_ms(self.history_ms(table));
        shard.set_created(self.member.directory().created(table));
    }

    /// The history window of a table in milliseconds; unlimited if the catalog cache does not show the table.
    fn history_ms(&self, table: TableId) -> u64 {
        self.member.directory().table(table).map_or(u64::MAX, |table| table.descriptor.history_ms)
    }

    /// The local member of the group that a shard has in this generation. Requests about a group must not reach a
    /// guest, or a member of another group of the same shard.
    pub(super) fn member_of(&self, shard: ShardId, generation: u32) -> Result<Arc<Shard>> {
        let hosted = self.replicas().get(shard).filter(|hosted| hosted.generation() == Some(generation));
        let absent = || format!("{} hosts no member of the present group of {shard}", self.member.id());
        hosted.ok_or_else(|| Error::new(Reason::ShardNotHere, absent()))
    }

    /// The local replica that a snapshot was sent to.
    pub fn receiver_of(&self, header: &SnapshotHeader) -> Result<Arc<Shard>, SnapshotError> {
        let shard = ShardId(header.group);
        let replica = ReplicaId(header.to_replica);
        let hosted = self.replicas().get(shard).filter(|hosted| hosted.replica() == replica);
        hosted.ok_or_else(|| SnapshotError::Refused(format!("this node does not host {replica} of {shard}")))
    }

    /// Installs the received files of a snapshot, and returns the replica's vote. Do not
    /// cancel this future: the installation would continue without the lock on `ranges`.
    pub async fn install(
        &self,
        hosted: &Shard,
        header: SnapshotHeader,
        summary: &Summary,
        staged: Staged,
    ) -> Result<Vote, SnapshotError> {
        let alone = summary.concerns_others(&**self.member.engine());
        // If the snapshot replaces other replicas on this node, take the lock exclusively, so that none of them is
        // installing a snapshot of its own at the same time.
        if !alone.map_err(|error| SnapshotError::Refused(error.to_string()))? {
            let _shared = self.ranges.read().await;
            hosted.group().receive_snapshot(header, staged).await
        } else {
            let _alone = self.ranges.write().await;
            hosted.group().receive_snapshot(header, staged).await
        }
    }
}
