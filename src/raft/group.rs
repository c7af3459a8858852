//! The handle of one replica of one group: proposals, status, and messages from other replicas.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use openraft::errors::{ClientWriteError, Fatal, ForwardToLeader, InitializeError, RaftError};
use openraft::type_config::async_runtime::watch::WatchReceiver;
use openraft::{Instant as _, ServerState};
use prost::Message;
use tokio::sync::{oneshot, watch};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{self, Clock, Task};
use trivet_base::types::{NodeId, Outcomes, ReplicaId, ShardId};
use trivet_storage::{Engine, Family, LogWriter, Lookup, Tier, log_keys};
use trivet_wire::proto::internal as proto;

use super::apply::{Applier, SnapshotFiles};
use super::confirm::Confirmer;
use super::error::{GroupError, LeaderHint, ProposeError, SnapshotError};
use super::follower_needs::FollowerNeeds;
use super::log::LogStore;
use super::machine::{Cutter, Machine};
use super::network::{BehindFlag, Network};
use super::options::Options;
use super::pulse::{self, LeaderActivity};
use super::staged::Staged;
use super::status::{GroupRole, Status};
use super::transport::{Kind, Transport};
use super::types::{Command, Metrics, Raft, Snapshot, SnapshotMeta, TypeConfig, Vote};
use super::{codec, keeper, metrics, receive};

/// How long a stopping replica may take to finish its current batch. After that, it no longer waits for the log writer.
const STOP_GRACE: Duration = Duration::from_secs(1);

/// A log that serves many shards keeps at most this many times as much as the log of one. By default that is 1 GiB.
const LOG_FACTOR_MAX: u64 = 32;

/// One replica of one group. A clone is another handle of the same replica.
#[derive(Clone)]
pub struct Group {
    pub(super) inner: Arc<GroupInner>,
}

trivet_base::thread_safe!(Group: inner);

pub(super) struct GroupInner {
    pub(super) options: Options,
    pub(super) raft: Raft,
    pub(super) log: LogStore,
    cutter: Arc<dyn Cutter>,
    pub(super) status: watch::Sender<Status>,
    /// One more than the last applied index; 0 if nothing was applied. The channel closes when the state machine is
    /// dropped.
    applied: watch::Receiver<u64>,
    /// Held during a leadership transfer, so that only one runs at a time.
    pub(super) transferring: tokio::sync::Mutex<()>,
    /// Whether a voter has refused to vote for this replica because the voter's log is longer.
    pub(super) behind: BehindFlag,
    /// The vote that this replica had when it last refused a candidate with a shorter log.
    pub(super) refused_under: watch::Sender<Option<Vote>>,
    /// Whether this replica has recently received messages from a leader.
    pub(super) leader_activity: Arc<LeaderActivity>,
    pub(super) confirmer: Confirmer,
    pub(super) follower_needs: Arc<FollowerNeeds>,
    /// The background tasks of the replica.
    tasks: parking_lot::Mutex<Vec<Task<()>>>,
}

impl Group {
    /// Recovers a replica from storage and starts it. A replica that followed a leader follows it for another
    /// `election_max`, unless that leader campaigns or is replaced by [`Group::take_over`].
    pub async fn start(
        options: Options,
        engine: Arc<dyn Engine>,
        writer: LogWriter,
        machine: Box<dyn Machine>,
        transport: Arc<dyn Transport>,
        clock: Clock,
    ) -> Result<Group, GroupError> {
        let config = options.config()?;
        check_log_owner(&*engine, &options)?;
        let log = LogStore::open(options.shard, engine.clone(), writer, options.log)
            .map_err(|error| GroupError::Start(error.to_string()))?;
        if planted::is(Bug::LeaderRestore) {
            log.repeat_term_of(options.replica);
        }

        let cutter = machine.cutter();
        let (applier, applied) = Applier::open(options.shard, machine, engine, log.clone())
            .map_err(|error| GroupError::Start(error.to_string()))?;

        let Options { shard, replica, timers, .. } = options;
        let behind = BehindFlag::default();
        let confirmer = Confirmer::new(transport.clone(), clock.clone());
        let network = Network::new(shard, replica, timers, log.clone(), behind.clone(), transport, clock.clone());
        let follower_needs = network.follower_needs.clone();
        let raft = Raft::new(options.replica.0, config, network, log.clone(), applier)
            .await
            .map_err(|error| GroupError::Start(error.to_string()))?;

        // Wait for openraft's first report, which contains the recovered state. Until then, openraft reports the state
        // of an empty replica.
        let mut report = raft.metrics();
        report.changed().await.map_err(|_| GroupError::Start("openraft stopped immediately".to_owned()))?;
        let status = watch::Sender::new(status_of(&options, &raft.metrics().borrow_watched()));

        let inner = Arc::new(GroupInner {
            options,
            raft,
            log,
            cutter,
            status,
            applied,
            transferring: tokio::sync::Mutex::new(()),
            behind,
            refused_under: watch::Sender::default(),
            leader_activity: Arc::default(),
            confirmer,
            follower_needs,
            tasks: parking_lot::Mutex::default(),
        });
        *inner.tasks.lock() = vec![keeper::spawn(&inner), pulse::spawn(&inner, &clock)];
        Ok(Group { inner })
    }

    /// The shard that the group replicates.
    pub fn shard(&self) -> ShardId {
        self.inner.options.shard
    }

    /// The id by which the other members address this replica.
    pub fn replica(&self) -> ReplicaId {
        self.inner.options.replica
    }

    /// Bootstraps a new group. `members` are the first members of the shard: this replica and others that have no log
    /// yet either. Each of them may make this call with the same members, and may repeat it after it has succeeded.
    /// The call has no effect on a replica that has voted; see [`write_first_entry`](super::write_first_entry).
    pub async fn found(&self, members: BTreeMap<ReplicaId, NodeId>) -> Result<(), GroupError> {
        let members: BTreeMap<u64, NodeId> = members.into_iter().map(|(replica, node)| (replica.0, node)).collect();
        match self.inner.raft.initialize(members).await {
            Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => Ok(()),
            Err(RaftError::APIError(
                error @ (InitializeError::NotInMembers(_) | InitializeError::InvalidMembership(_)),
            )) => Err(GroupError::Start(error.to_string())),
            Err(RaftError::Fatal(_)) => Err(GroupError::Stopped),
        }
    }

    /// Campaigns at once, without a pre-vote. Meant for a group without a leader, such as one that a split has just
    /// created. If there is a leader, this call may depose it, but does no other harm.
    pub async fn campaign(&self) -> Result<(), GroupError> {
        self.inner.raft.trigger().elect(false).await.map_err(|_| GroupError::Stopped)
    }

    /// Proposes bytes for the state machine, waits until this replica has applied them, and returns their outcomes.
    /// Successive calls are logged in call order, even if earlier proposals are still in flight. Dropping the future
    /// does not withdraw the proposal: its outcome is then unknown.
    pub async fn propose(&self, payload: Bytes) -> Result<Outcomes, ProposeError> {
        self.propose_as(payload, false).await
    }

    /// Like [`Group::propose`]. Followers without readers may apply a routine proposal a fraction of a second late.
    #[doc(hidden)]
    pub async fn propose_as(&self, payload: Bytes, is_routine: bool) -> Result<Outcomes, ProposeError> {
        self.inner.follower_needs.note_proposal(is_routine);

        // Without `unconstrained`, tokio's cooperative scheduling could make openraft's queue appear to be full, and a
        // later proposal could overtake this one.
        match tokio::task::unconstrained(self.inner.raft.client_write(Command(payload))).await {
            Ok(written) => Ok(written.data),
            // Only this error proves that the proposal has no effect: openraft returns it before it appends anything.
            Err(RaftError::APIError(ClientWriteError::ForwardToLeader(forward))) => {
                Err(ProposeError::NotLeader { leader: self.hint(&forward) })
            }
            Err(RaftError::APIError(
                ClientWriteError::LogEntryDiscarded(_)
                | ClientWriteError::ChangeMembershipError(_)
                | ClientWriteError::PreconditionFailed(_),
            )) => {
                ::metrics::counter!(metrics::UNDETERMINED).increment(1);
                Err(ProposeError::Undetermined)
            }
            Err(RaftError::Fatal(_)) => Err(ProposeError::Stopped),
        }
    }

    /// Index of the last entry applied here; 0 if there is none.
    pub fn applied(&self) -> u64 {
        self.inner.applied.borrow().saturating_sub(1)
    }

    /// Waits until the entry at `index` is applied here. Has no timeout.
    pub async fn wait_applied(&self, index: u64) -> Result<(), GroupError> {
        let mut applied = self.inner.applied.clone();
        applied.wait_for(|&next| next > index).await.map(|_| ()).map_err(|_| GroupError::Stopped)
    }

    /// The current status of this replica.
    pub fn status(&self) -> Status {
        status_of(&self.inner.options, &self.inner.raft.metrics().borrow_watched())
    }

    /// Whether the group has a leader that a majority follows, as far as this replica can tell. A follower must have
    /// received a message from its leader recently, and a leader must have recent responses from a majority. So the
    /// result is false on a replica that has just started.
    pub fn is_led(&self) -> bool {
        let metrics = self.inner.raft.metrics();
        let metrics = metrics.borrow_watched();
        if metrics.running_state.is_err() {
            return false;
        }

        match metrics.state {
            ServerState::Leader => {
                let alone = metrics.membership_config.voter_ids().count() <= 1;
                let timeout = 2 * self.inner.options.timers.election_max;
                alone || metrics.last_quorum_acked.is_some_and(|at| at.elapsed() <= timeout)
            }
            ServerState::Follower | ServerState::Learner => {
                metrics.current_leader.is_some() && self.inner.leader_activity.is_steady()
            }
            ServerState::Candidate | ServerState::Shutdown => false,
        }
    }

    /// Watches changes of term, leader, role and members. The log positions in the status are those at the last such
    /// change.
    pub fn watch(&self) -> watch::Receiver<Status> {
        self.inner.status.subscribe()
    }

    /// Accepts a message from another replica and sends the response through `answer`. Never blocks. The caller must
    /// pass the messages of one sender in the order of their arrival, and this order is kept. If the message is
    /// refused, the response is an error with the reason.
    pub fn receive(
        &self,
        from: ReplicaId,
        to: ReplicaId,
        kind: Kind,
        payload: Bytes,
        answer: oneshot::Sender<Result<Bytes, String>>,
    ) {
        if let Some(responding) = self.receive_inline(from, to, kind, payload, answer) {
            runtime::spawn(responding);
        }
    }

    /// Like [`Group::receive`], but starts no task. Unless the response was sent at once, the caller must run the
    /// returned future. Dropping that future may lose the message.
    #[doc(hidden)]
    #[must_use]
    pub fn receive_inline(
        &self,
        from: ReplicaId,
        to: ReplicaId,
        kind: Kind,
        payload: Bytes,
        answer: oneshot::Sender<Result<Bytes, String>>,
    ) -> Option<BoxFuture<'static, ()>> {
        if to != self.replica() {
            let _ = answer.send(Err(format!("a message from {from} for {to} reached {}", self.replica())));
            return None;
        }

        let empty = self.inner.options.begins_with_snapshot && *self.inner.applied.borrow() == 0;
        if empty && receive::contains_first_entries(kind, &payload) {
            // The leader repeats the request until it has purged the start of its log. Then it sends a snapshot.
            let _ = answer.send(Err(format!("{to} needs a snapshot before its first log entry")));
            return None;
        }

        receive::dispatch(&self.inner, kind, payload, answer)
    }

    /// Installs a completely received snapshot: `header` describes it, and `staged` has its files in order. An
    /// installation that has begun continues if the future is dropped, and keeps the files. Returns this replica's
    /// vote, which shows the sender whether it still leads.
    pub async fn receive_snapshot(
        &self,
        header: proto::SnapshotHeader,
        staged: Staged,
    ) -> Result<proto::Vote, SnapshotError> {
        let files = SnapshotFiles::received(header.snapshot_id.clone(), header.summary.clone(), staged);
        if header.group != self.shard().0 || header.to_replica != self.replica().0 {
            return Err(SnapshotError::Refused("it is for another replica".to_owned()));
        }

        let refused = |error: codec::CodecError| SnapshotError::Refused(error.to_string());
        let vote = codec::vote_from_proto(header.vote).map_err(refused)?;
        let mark = header.mark.ok_or_else(|| SnapshotError::Refused("its log position is missing".to_owned()))?;
        let (applied, last_membership) = codec::mark_from_proto(mark).map_err(refused)?;
        let Some(last) = applied else {
            return Err(SnapshotError::Refused("its log position is empty".to_owned()));
        };

        // openraft panics on a snapshot that fails one of the next two checks. No leader sends such a snapshot, but a
        // misdirected or forged message may contain one.
        if last.leader_id > vote.leader_id {
            return Err(SnapshotError::Refused("its last entry is from a later leader than its sender".to_owned()));
        }
        let committed = self.inner.raft.metrics().borrow_watched().local_committed;
        if committed.is_some_and(|committed| last > committed && last.index <= committed.index) {
            return Err(SnapshotError::Refused("it contradicts an entry that is committed here".to_owned()));
        }

        // The state machine must check the snapshot now: openraft cannot refuse it later.
        let cutter = self.inner.cutter.clone();
        let summary = header.summary;
        let verdict = runtime::spawn_blocking(move || cutter.may_install(&summary)).await;
        match verdict {
            Ok(Ok(Ok(()))) => {}
            Ok(Ok(Err(why))) => return Err(SnapshotError::Refused(why)),
            Ok(Err(error)) => return Err(SnapshotError::Refused(error.to_string())),
            Err(_) => return Err(SnapshotError::Stopped),
        }

        let meta = SnapshotMeta { last_log_id: Some(last), last_membership };
        let snapshot = Snapshot { meta, snapshot: files };
        match self.inner.raft.install_full_snapshot(vote, snapshot).await {
            Ok(response) => {
                ::metrics::counter!(metrics::SNAPSHOTS_INSTALLED).increment(1);
                Ok(codec::vote_to_proto(&response.vote))
            }
            Err(_) => Err(SnapshotError::Stopped),
        }
    }

    /// Size of the log in bytes. After a restart it is an estimate for the recovered entries, and exact for those
    /// appended since.
    pub fn log_bytes(&self) -> u64 {
        self.inner.log.bytes()
    }

    /// Keeps as much log for lagging members as this many shards would keep in logs of their own, up to a limit.
    pub fn keep_log_for(&self, shards: usize) {
        self.inner.log.set_factor((shards as u64).clamp(1, LOG_FACTOR_MAX));
    }

    /// Makes the applied state durable, then removes the log entries before it, except for the newest ones. The group
    /// does this automatically when its log has grown ([`super::LogBounds`]).
    pub async fn snapshot_and_purge(&self) {
        keeper::trim(&self.inner, true).await;
    }

    /// Makes the applied state durable and removes the log up to and including `index`, which must have been applied.
    /// Members that still lack these entries get a snapshot.
    pub async fn purge_through(&self, index: u64) {
        keeper::purge(&self.inner, index).await;
    }

    /// Stops the replica and waits until its state machine is dropped, so nothing is written afterwards. Pending
    /// proposals fail with [`ProposeError::Stopped`]. Transfer the leadership before this call, and stop the log writer
    /// after it.
    pub async fn stop(&self) {
        let mut applied = self.inner.applied.clone();
        let mut ended = pin!(async {
            let _ = self.inner.raft.shutdown().await;
            // `shutdown` does not wait until the state machine is dropped. This function must wait for that, because
            // its caller may then delete the replica's data.
            while applied.changed().await.is_ok() {}
        });

        if runtime::timeout(STOP_GRACE, &mut ended).await.is_none() {
            // The state machine is probably waiting for a log writer that has stopped. End that wait.
            self.inner.log.close();
            ended.await;
        }

        let tasks = std::mem::take(&mut *self.inner.tasks.lock());
        for task in tasks {
            let _ = task.await;
        }
    }

    /// The leader that openraft names when it refuses a request. None if that is this replica itself.
    pub(super) fn hint(&self, forward: &ForwardToLeader<TypeConfig>) -> LeaderHint {
        let leader = ReplicaId(forward.leader_id?);
        (leader != self.replica()).then_some(())?;
        let node = forward.leader_node.or_else(|| self.inner.status.borrow().node_of(leader))?;
        Some((leader, node))
    }
}

/// Refuses to start on the log of another replica or of a destroyed one. In both cases a replica could vote twice.
fn check_log_owner(engine: &dyn Engine, options: &Options) -> Result<(), GroupError> {
    let start = |error: &dyn std::fmt::Display| GroupError::Start(error.to_string());
    let key = log_keys::replica(options.shard);
    let Lookup::Found(bytes) = engine.get(Family::Raft, &key, Tier::Disk).map_err(|error| start(&error))? else {
        return Ok(());
    };
    let record = proto::ReplicaRecord::decode(bytes).map_err(|error| start(&error))?;

    if record.tombstone {
        return Err(GroupError::Start(format!(
            "{} of {} was destroyed on this node, and its id must not be used again",
            ReplicaId(record.replica),
            options.shard
        )));
    }
    if record.replica != options.replica.0 {
        return Err(GroupError::Start(format!(
            "the log of {} here belongs to {}, not to {}",
            options.shard,
            ReplicaId(record.replica),
            options.replica
        )));
    }
    Ok(())
}

/// Converts openraft's report into a status.
pub(super) fn status_of(options: &Options, metrics: &Metrics) -> Status {
    let membership = metrics.membership_config.membership();
    let voter_ids: BTreeSet<u64> = membership.voter_ids().collect();
    let mut voters = BTreeMap::new();
    let mut learners = BTreeMap::new();
    for (&replica, &node) in membership.nodes() {
        let members = if voter_ids.contains(&replica) { &mut voters } else { &mut learners };
        members.insert(ReplicaId(replica), node);
    }

    let failure = match &metrics.running_state {
        Ok(()) | Err(Fatal::Stopped) => None,
        Err(fatal) => Some(fatal.to_string()),
    };
    let part = match metrics.state {
        _ if metrics.running_state.is_err() => GroupRole::Stopped,
        ServerState::Leader => GroupRole::Leader,
        ServerState::Follower => GroupRole::Follower,
        ServerState::Candidate => GroupRole::Candidate,
        ServerState::Learner => GroupRole::Learner,
        ServerState::Shutdown => GroupRole::Stopped,
    };

    let leader = metrics.current_leader.and_then(|leader| Some((ReplicaId(leader), *membership.get_node(&leader)?)));
    let matched = metrics.replication.iter().flatten();
    Status {
        replica: options.replica,
        term: metrics.current_term,
        leader,
        part,
        last_log: metrics.last_log_index.unwrap_or(0),
        committed: metrics.local_committed.map_or(0, |id| id.index),
        applied: metrics.last_applied.map_or(0, |id| id.index),
        snapshot: metrics.snapshot.map(|id| id.index),
        purged: metrics.purged.map(|id| id.index),
        voters,
        learners,
        members_at: metrics.membership_config.log_id().as_ref().map_or(0, |id| id.index),
        joint: membership.get_joint_config().len() > 1,
        matched: matched.map(|(&replica, id)| (ReplicaId(replica), id.map(|id| id.index))).collect(),
        failure,
    }
}
