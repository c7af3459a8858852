//! The handle through which a node uses one of its replicas: it reports the replica's role, commits writes and view
//! updates, and stops the replica. `replicas::start` creates the handle, and each feature adds its own methods.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use prost::Message;
use tokio::sync::{mpsc, oneshot, watch};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Clock, Instant, Pool, Wait, timeout_at, waiting};
use trivet_base::types::{
    Epoch, Error, NodeId, Outcome, Rank, Reason, ReplicaId, Result, Role, ShardId, TableId, TimeTrust, Timestamp, Write,
};
use trivet_raft::{Group, GroupRole, Kind};
use trivet_storage::Engine;
use trivet_wire::proto::internal::ConfirmQuestion;

use crate::applying::redating::LastTimeJump;
use crate::attached::{AttachedViews, attach_effects};
use crate::carrier::Guests;
use crate::changes::awaited::Awaited;
use crate::changes::marks::MarkCommand;
use crate::changes::searches::Searches;
use crate::changes::trimming::Pins;
use crate::proposing::command::Command;
use crate::proposing::line::Line;
use crate::proposing::proposer::{PendingEntry, PendingKind, ShardQueue};
use crate::reads::gate::GateRequest;
use crate::resizing::load::Load;
use crate::shared::SharedState;
use crate::state::State;
use crate::transactions::{Coordination, CoveredProofs, Turns};
use crate::views::{RoundCommand, ViewCommand};
use crate::{faults, metrics};

/// The threads for work that reads a whole shard on request: checksums, and searches for the middle.
pub(super) static WHOLE_SHARDS: Pool = Pool::new(4);

/// Retry delay for writers when a shard's queue is full.
pub(super) const OVERLOADED_RETRY: Duration = Duration::from_millis(50);
/// Maximum number of bytes waiting for the node's log writer. If more are waiting, new writes are refused, so that a
/// slow disk throttles the clients instead of filling the memory.
const LOG_QUEUE_BYTES_MAX: usize = 64 << 20;

/// One replica of one shard: a member of the shard's own group, or a guest of a carrier's replica.
pub struct Shard {
    pub(super) id: ShardId,
    pub(super) relation: GroupRelation,
    pub(super) line: Arc<Line>,
    pub(super) shard_queue: Arc<ShardQueue>,
    pub(super) shared: Arc<SharedState>,
    pub(super) engine: Arc<dyn Engine>,
    pub(super) clock: Clock,
    pub(super) pins: Pins,
    pub(super) searches: Searches,
    pub(super) ahead: LastTimeJump,
    pub(super) load: Load,
    pub(super) coordination: Coordination,
    pub(super) turns: Turns,
    pub(super) covered: CoveredProofs,
    pub(super) attached: AttachedViews,
}

trivet_base::thread_safe!(
    Shard: id, relation, line, shard_queue, shared, engine, clock, pins, searches, ahead, load, coordination, turns,
    covered, attached
);

/// The relation of a shard to the group that serves it.
pub(super) enum GroupRelation {
    /// The group is the shard's own, of this generation.
    Own(u32),
    /// The shard is a carrier.
    Carrier(Arc<Guests>),
    /// The shard is a guest.
    Guest,
}

/// A replica's response, with the values for the response header.
#[derive(Clone, Debug)]
pub struct Served<T> {
    /// The values, the page or the outcome that the request has asked for.
    pub body: T,
    /// The replica's role in its group when it answered.
    pub role: Role,
    /// The newest version that the replica has applied.
    pub as_of: Timestamp,
    /// Proven upper bound of the age of the replica's state, if there is a proof.
    pub age: Option<Duration>,
    /// The epoch of the range that served the request.
    pub epoch: Epoch,
    /// What proves the source age of the response.
    pub source: SourceProof,
}

/// What proves the source age of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SourceProof {
    /// The source age is unknown.
    None,
    /// The response shows a state of a table with this [mark](trivet_base::types::Feed::mark).
    Mark(Timestamp),
    /// The response has every change that the sources of links had committed at this time.
    Time(Instant),
}

impl Shard {
    /// Ends the guests of a carrier that `is_removed` accepts, without an entry. They become departures whose data the
    /// node removes. No snapshot of the carrier may be installed meanwhile.
    pub fn remove_guests(&self, is_removed: impl Fn(ShardId) -> bool) -> Result<()> {
        let GroupRelation::Carrier(guests) = &self.relation else { return Ok(()) };
        Ok(guests.remove(&*self.engine, is_removed)?)
    }

    /// Ends a guest whose table was dropped, by an entry of its carrier. The entry has no effect while the guest has
    /// commit records.
    pub async fn retire(&self, deadline: Instant) -> Result<()> {
        assert!(self.carrier().is_some(), "{} is retired, but is no guest", self.id);
        self.check_writable()?;
        self.enqueue(PendingKind::Retire, 0, deadline).await.map(|_| ())
    }

    /// For a carrier: a log index after which no transaction over its guests concerns this shard of a dropped table.
    /// `None` while the shard is a guest.
    pub fn last_joint(&self, shard: ShardId, table: TableId) -> Option<u64> {
        let GroupRelation::Carrier(guests) = &self.relation else { return None };
        guests.last_joint(shard, table)
    }

    /// The carrier, if this replica is a guest.
    pub fn carrier(&self) -> Option<ShardId> {
        matches!(self.relation, GroupRelation::Guest).then(|| self.group().shard())
    }

    /// Whether this is a replica of a carrier.
    pub fn is_carrier(&self) -> bool {
        matches!(self.relation, GroupRelation::Carrier(_))
    }

    /// The generation of the shard's own group. `None` for a guest.
    pub fn generation(&self) -> Option<u32> {
        match self.relation {
            GroupRelation::Own(generation) => Some(generation),
            GroupRelation::Carrier(_) => Some(0),
            GroupRelation::Guest => None,
        }
    }

    /// The id of the shard. A guest keeps its own, which differs from that of its group.
    pub fn id(&self) -> ShardId {
        self.id
    }

    /// The id of this replica in its group.
    pub fn replica(&self) -> ReplicaId {
        self.group().replica()
    }

    /// The counts of this replica's requests, and a sample of their keys.
    pub fn load(&self) -> &Load {
        &self.load
    }

    /// How often this replica has had the leadership confirmed for reads. Guests share the count of their carrier.
    pub fn confirmations(&self) -> u64 {
        self.line.proofs.attempts()
    }

    /// The replica's Raft group: leadership, membership, and messages from the other members.
    pub fn group(&self) -> &Group {
        &self.line.group
    }

    /// Handles a message from another replica of the group, like [`Group::receive`]. Requests for a confirmed index are
    /// handled differently: they wait at the gate, together with this replica's own readers.
    pub fn receive(
        &self,
        from: ReplicaId,
        to: ReplicaId,
        kind: Kind,
        payload: Bytes,
        answer: oneshot::Sender<std::result::Result<Bytes, String>>,
    ) {
        if kind != Kind::ReadIndex {
            return self.line.group.receive(from, to, kind, payload, answer);
        }

        let question = ConfirmQuestion::decode(payload);
        let refusal = if to != self.replica() {
            format!("{from} sent a request for {to} to the wrong replica, {}", self.replica())
        } else if !self.is_leader() {
            format!("{to} does not lead {}", self.id)
        } else if let Ok(ConfirmQuestion { awaited }) = question {
            let Err(error) = self.line.gate.try_send(GateRequest::Replica { answer, awaited }) else { return };
            if let GateRequest::Replica { answer, .. } = error.into_inner() {
                let _ = answer.send(Err("too many reads wait for this shard".to_owned()));
            }
            return;
        } else {
            "the request cannot be decoded; check that all nodes run compatible versions".to_owned()
        };
        let _ = answer.send(Err(refusal));
    }

    /// The applied state at this moment. Later entries do not change the returned value.
    pub fn state(&self) -> Arc<State> {
        self.shared.state.load_full()
    }

    /// The epoch of the applied state.
    pub fn epoch(&self) -> Epoch {
        self.shared.state.load().epoch
    }

    /// The storage engine, for reads that need no particular freshness.
    pub fn engine(&self) -> &Arc<dyn Engine> {
        &self.engine
    }

    /// Notifies when new versions were applied.
    pub fn applied(&self) -> watch::Receiver<Timestamp> {
        self.shared.applied.subscribe()
    }

    /// Says whether a reader waits until views have applied this shard's changes.
    pub fn awaited(&self) -> &Awaited {
        &self.line.awaited
    }

    /// Sets the table's history window.
    pub fn set_history_ms(&self, history_ms: u64) {
        self.shard_queue.history_ms.store(history_ms, Ordering::Relaxed);
    }

    /// Whether this replica leads, as far as it knows.
    pub fn is_leader(&self) -> bool {
        self.line.status.borrow().is_leader()
    }

    /// The leader, as far as this replica knows.
    pub fn leader(&self) -> Option<(ReplicaId, NodeId)> {
        self.line.status.borrow().leader
    }

    pub(super) fn role(&self) -> Role {
        match self.line.status.borrow().part {
            GroupRole::Leader => Role::Leader,
            GroupRole::Learner => Role::Learner,
            GroupRole::Follower | GroupRole::Candidate | GroupRole::Stopped => Role::Follower,
        }
    }

    /// Refuses a client's write of this rank with `OVERLOADED` if writes wait too long to be proposed.
    pub fn admit(&self, rank: Rank) -> Result<()> {
        if self.shard_queue.admission.admits(rank, || self.clock.now()) {
            return Ok(());
        }
        ::metrics::counter!(metrics::OVERLOADED).increment(1);
        let text = "the shard cannot keep up with its writes and serves more important ones first: retry later";
        Err(Error::new(Reason::Overloaded, text).with_retry_after(OVERLOADED_RETRY))
    }

    /// Commits a batch on encoded keys that was routed by `epoch`.
    ///
    /// Errors: `NOT_LEADER`, `OVERLOADED` and `WRONG_EPOCH` (the write had no effect), `RESULT_UNDETERMINED` (the
    /// outcome is unknown, for example because the deadline passed while the write was in flight), and the errors of
    /// the state machine, such as `REQUEST_EXPIRED`.
    pub async fn write(&self, epoch: Epoch, write: Write, deadline: Instant) -> Result<Served<Outcome>> {
        self.commit(&mut Command::of(epoch, write), deadline).await
    }

    /// Like [`Shard::write`], for a plain write with settings. It first waits for the locks on its keys.
    ///
    /// The call takes the write out of `command`. The command is borrowed, because the future would hold an owned one
    /// twice.
    pub async fn commit(&self, command: &mut Command, deadline: Instant) -> Result<Served<Outcome>> {
        self.check_writable()?;
        if planted::is(Bug::ConditionBeforeLog) {
            faults::evaluate_conditions_early(self, &mut command.write)?;
        }

        self.count_and_date(&mut command.write, deadline).await?;
        self.await_permits(&command.write, deadline).await?;
        if self.shared.state.load().pending.has_locks() {
            Box::pin(self.await_unlocked(&command.write, None, deadline)).await?;
        }

        command.attached = attach_effects(&[self], &command.write, deadline).await;

        let epoch = command.epoch;
        let kind = PendingKind::Command(command.to_log());
        let bytes = command.bytes();
        command.write = Write::default();
        command.attached = None;
        let outcome = self.enqueue(kind, bytes, deadline).await?;

        let as_of = self.shared.state.load().last_timestamp.max(outcome.timestamp);
        Ok(Served {
            body: outcome,
            role: Role::Leader,
            as_of,
            age: Some(Duration::ZERO),
            epoch,
            source: SourceProof::None,
        })
    }

    /// Waits for the commit of a new entry: the next proposal of the group, or else an empty one. The call changes
    /// nothing, not even the last timestamp, and does not count as load.
    ///
    /// Errors: as for [`Shard::write`].
    pub async fn commit_empty(&self, deadline: Instant) -> Result<()> {
        self.check_writable()?;
        self.enqueue(PendingKind::Empty, 0, deadline).await.map(|_| ())
    }

    /// Refuses a write unless this replica leads and serves its keys.
    pub(super) fn check_writable(&self) -> Result<()> {
        if !self.is_leader() {
            return Err(self.not_leader());
        }
        if self.shared.state.load().sealed_for.is_some() || self.has_left() {
            // The state machine would refuse the write too, but the group of a sealed shard may no longer be able to
            // commit entries.
            return Err(self.wrong_epoch());
        }
        self.check_undamaged()
    }

    /// Counts a write as load, and dates its request.
    pub(super) async fn count_and_date(&self, write: &mut Write, deadline: Instant) -> Result<()> {
        if let Some(first) = write.operations.first() {
            self.load.count(&first.key);
            self.load.count_written(write.operations.len());
        }
        if let Some(request) = write.request {
            write.request = Some(self.date(request, deadline).await?);
        }
        Ok(())
    }

    /// Commits one command of view maintenance that was routed by `epoch`. The outcome says whether the command took
    /// effect.
    ///
    /// Errors: as for [`Shard::write`].
    pub async fn apply_to_view(&self, epoch: Epoch, command: ViewCommand, deadline: Instant) -> Result<Outcome> {
        if !self.is_leader() {
            return Err(self.not_leader());
        }
        if !command.lies_within(&self.state()) {
            return Err(self.wrong_epoch());
        }

        let command = Command { epoch, view: Some(command), ..Command::default() };
        self.enqueue(PendingKind::Command(command.to_log()), command.bytes(), deadline).await
    }

    /// Like [`Shard::apply_to_view`], for a view with cuts.
    #[doc(hidden)]
    pub async fn apply_round(&self, command: Box<RoundCommand>, deadline: Instant) -> Result<Outcome> {
        let state = self.state();
        if !self.is_leader() {
            return Err(self.not_leader());
        }
        if !command.lies_within(&state) {
            return Err(self.wrong_epoch());
        }

        // Later steps read the rows that the round writes.
        self.hold_recent_changes(state.rounds.cut.local);
        let command = Command { epoch: state.epoch, round: Some(command), ..Command::default() };
        self.enqueue(PendingKind::Command(command.to_log()), command.bytes(), deadline).await
    }

    /// Stores a delivery mark for the range with this epoch.
    ///
    /// Errors: as for [`Shard::write`].
    #[doc(hidden)]
    pub async fn mark_delivered(&self, epoch: Epoch, mark: MarkCommand, deadline: Instant) -> Result<()> {
        self.check_writable()?;
        let command = Command { epoch, delivered: Some(Box::new(mark)), ..Command::default() };
        self.enqueue(PendingKind::Command(command.to_log()), command.bytes(), deadline).await.map(drop)
    }

    /// Refuses a log entry while this node cannot rely on its time. Each entry advances the shard's time for good, and
    /// values expire and history is trimmed by that time. The only voter of a group need not wait for another node.
    pub(crate) fn check_time(&self) -> Result<()> {
        if self.clock.trust() == TimeTrust::Unchecked && self.line.status.borrow().voters.len() > 1 {
            let text = "this node has not compared its clock with that of another node yet; try again in a moment";
            return Err(Error::new(Reason::NotReady, text));
        }
        self.clock.check_uncontested()
    }

    /// Queues an entry for the proposer, and waits for its outcome.
    pub(super) async fn enqueue(&self, kind: PendingKind, bytes: usize, deadline: Instant) -> Result<Outcome> {
        let since = self.clock.now();
        if since >= deadline {
            return Err(Error::new(
                Reason::DeadlineExceeded,
                "the deadline had passed before the request began; use a longer deadline",
            ));
        }
        self.check_time()?;
        if self.line.writer.queue_bytes() > LOG_QUEUE_BYTES_MAX {
            ::metrics::counter!(metrics::OVERLOADED).increment(1);
            return Err(Error::new(Reason::Overloaded, "the disk cannot keep up with the writes; slow down")
                .with_retry_after(OVERLOADED_RETRY));
        }

        let full = || {
            ::metrics::counter!(metrics::OVERLOADED).increment(1);
            Error::new(Reason::Overloaded, "too many writes wait for this shard; slow down")
                .with_retry_after(OVERLOADED_RETRY)
        };
        let place = self.shard_queue.place().ok_or_else(full)?;
        let (answer, outcome) = oneshot::channel();
        self.line.queue.try_send(PendingEntry { place, kind, bytes, since, answer }).map_err(|error| match error {
            mpsc::error::TrySendError::Full(_) => full(),
            mpsc::error::TrySendError::Closed(_) => {
                Error::new(Reason::NotReady, "the replica has stopped; send the request to another replica")
            }
        })?;

        // The entry may commit from here on, so a failure leaves its outcome unknown.
        match timeout_at(deadline, waiting(Wait::Replication, outcome)).await {
            Some(Ok(outcome)) => outcome,
            Some(Err(_)) => Err(Error::new(
                Reason::ResultUndetermined,
                "the replica stopped while the write was in flight; repeat it with the same request id",
            )),
            None => Err(Error::new(
                Reason::ResultUndetermined,
                "the deadline passed while the write was in flight; it may or may not take effect: repeat it with the same request id",
            )),
        }
    }

    /// Stops the replica. Its data stays, but reads that are still running fail, because the caller may remove the data
    /// next. A guest only stops serving; a carrier stops all its guests.
    pub async fn stop(&self) {
        self.shared.end();
        if self.carrier().is_none() {
            self.line.group.stop().await;
        }
    }

    /// Whether the replica was stopped, or is a guest that has left its carrier. Readers check this after reading.
    pub fn has_ended(&self) -> bool {
        self.shared.has_ended() || self.line.owner.has_ended()
    }

    /// Whether the replica is a guest that has left its carrier.
    pub(super) fn has_left(&self) -> bool {
        matches!(self.relation, GroupRelation::Guest) && self.shared.has_ended()
    }

    /// The error of a replica that has ended.
    pub(super) fn ended(&self) -> Error {
        if self.has_left() {
            return self.wrong_epoch();
        }
        let why = format!("this node's replica of {} was stopped; send the request to another replica", self.id);
        Error::new(Reason::ShardNotHere, why)
    }

    #[doc(hidden)]
    pub fn not_leader(&self) -> Error {
        Error::new(Reason::NotLeader, format!("this replica does not lead {}", self.id))
            .with_leader(self.leader().map(|(_, node)| node))
    }

    pub(super) fn wrong_epoch(&self) -> Error {
        Error::new(
            Reason::WrongEpoch,
            format!("the range of {} has changed since the request was routed; fetch the topology again", self.id),
        )
    }
}
