//! Collects the commands of many clients into one proposal while the previous one is in flight.
//!
//! If a queue grows faster than its shard can commit, the shard refuses the least important writes
//! ([`Admission`](trivet_base::limits::Admission)). Writes whose callers have left are dropped before they are proposed.
//!
//! There is no timer. The commands that are queued while a proposal is being committed become the next proposal. So a
//! busy shard proposes large entries, and an idle shard responds at once. Only one proposal of a group is in flight: more
//! would each contain fewer commands, all groups share each sync anyway, and the bottleneck is the processor.
//!
//! The guests of a carrier share one proposer. Each has its own queue, and they take turns. While other guests wait, a
//! guest gets only a share of a proposal, so a guest with a backlog does not delay the others by more than that share.
//!
//! Commands that the state machine has deferred (`applying::work_limits`) return to the front of their queue.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use tokio::sync::{mpsc, oneshot};
use trivet_base::limits::Admission;
use trivet_base::runtime::{Clock, Instant, yield_now};
use trivet_base::types::{Epoch, Error, Outcome, Outcomes, Reason, ShardId, Timestamp};
use trivet_raft::{Group, ProposeError};
use trivet_storage::LogWriter;
use trivet_wire::proto::internal as log;

use crate::applying::outcomes::CARRYING_HISTORY_MS_MIN;
use crate::applying::redating::AHEAD_MS;
use crate::applying::work_limits::is_deferral;
use crate::handle::Shard;
use crate::metrics;
use crate::proposing::proposal;
use crate::shared::SharedState;

/// Maximum number of commands waiting to be proposed, per shard. Further writes are refused as overload.
const QUEUE_COMMANDS_MAX: usize = 8_192;
/// Maximum number of waiting commands of all guests of a carrier. A few flooded guests leave space for the others.
pub const LINE_COMMANDS_MAX: usize = 8 * QUEUE_COMMANDS_MAX;

/// Longest time that all writes of a shard may wait until they are proposed: much longer than a disk needs to sync.
const QUEUE_WAIT_MAX: Duration = Duration::from_millis(100);

/// Maximum number of turns that other tasks get before a proposal, as long as each turn queues further commands.
const YIELDS_MAX: usize = 4;
/// With this many commands, the fixed cost of an entry is too small a part to wait for more.
const COMMANDS_ENOUGH: usize = 64;

/// The limit of one proposal. A larger single command is proposed alone.
const PROPOSAL_MAX: ProposalSize = ProposalSize { commands: 1_024, bytes: 1 << 20 };
/// The limit of one guest's piece while other guests wait. A larger single command is the only one in its piece.
const SHARE_MAX: ProposalSize = ProposalSize { commands: 256, bytes: 256 << 10 };

/// A number of commands, and their approximate size in the log.
#[derive(Clone, Copy, Debug, Default)]
struct ProposalSize {
    commands: usize,
    bytes: usize,
}

impl ProposalSize {
    /// Whether a command of this many bytes may be added without exceeding `limit`. The first one always may.
    fn admits(self, bytes: usize, limit: ProposalSize) -> bool {
        self.commands == 0 || (self.commands < limit.commands && self.bytes + bytes <= limit.bytes)
    }

    fn add(&mut self, bytes: usize) {
        self.commands += 1;
        self.bytes += bytes;
    }
}

/// One shard as its proposer sees it.
pub struct ShardQueue {
    shard: ShardId,
    /// The epoch of a guest, which never changes while it is one. `None` for the shard that owns the group.
    guest: Option<Epoch>,
    shared: Arc<SharedState>,
    /// How long the table keeps replaced versions, in milliseconds.
    pub history_ms: AtomicU64,
    /// When the table was created, as a timestamp. Zero if that is not known.
    created: AtomicU64,
    /// Decides which writes the shard refuses.
    pub admission: Admission,
    /// Number of commands that wait to be proposed.
    queued: AtomicUsize,
}

impl ShardQueue {
    /// The queue of a guest, or of the shard that owns the group.
    pub fn new(shard: ShardId, is_guest: bool, shared: Arc<SharedState>, history_ms: u64, now: Instant) -> ShardQueue {
        ShardQueue {
            shard,
            guest: is_guest.then(|| shared.state.load().epoch),
            shared,
            history_ms: AtomicU64::new(history_ms),
            created: AtomicU64::new(0),
            admission: Admission::new(QUEUE_WAIT_MAX, now),
            queued: AtomicUsize::new(0),
        }
    }

    /// The earliest timestamp of the shard's next entry, if this node's time is `wall`.
    fn earliest(&self, wall: Timestamp) -> Timestamp {
        let earliest = wall.max(self.shared.state.load().last_timestamp);

        // A creation that is further ahead would make the shard refuse the request ids of its first writes.
        let created = Timestamp(self.created.load(Ordering::Relaxed));
        let is_near = created.millis() < wall.millis().saturating_add(AHEAD_MS);
        if is_near { earliest.max(created.next()) } else { earliest }
    }

    /// Reserves a place in the shard's queue. `None` if the queue is full.
    pub fn place(self: &Arc<ShardQueue>) -> Option<QueueSlot> {
        let place = QueueSlot(self.clone());
        (self.queued.fetch_add(1, Ordering::Relaxed) < QUEUE_COMMANDS_MAX).then_some(place)
    }
}

impl Shard {
    /// Sets when the table was created. This replica then stamps only later versions, even if its clock is behind.
    #[doc(hidden)]
    pub fn set_created(&self, created: Timestamp) {
        self.shard_queue.created.store(created.0, Ordering::Relaxed);
    }
}

/// A place in the queue of a shard, until this value is dropped.
pub struct QueueSlot(Arc<ShardQueue>);

impl Drop for QueueSlot {
    fn drop(&mut self) {
        self.0.queued.fetch_sub(1, Ordering::Relaxed);
    }
}

/// A queued command, and where to send its outcome.
pub struct PendingEntry {
    /// Names the shard, and counts the command against the limit of its queue.
    pub place: QueueSlot,
    /// The entry to propose.
    pub kind: PendingKind,
    /// Approximate size in bytes.
    pub bytes: usize,
    /// When the entry was queued. The shard refuses writes if entries wait too long.
    pub since: Instant,
    /// Receives the outcome. If the caller has dropped the receiver, a command is not proposed.
    pub answer: oneshot::Sender<Result<Outcome, Error>>,
}

/// Kinds of entries that can be proposed.
pub enum PendingKind {
    /// A write, or a command of a transaction, a view or a link. One proposal can hold many.
    Command(log::Command),
    /// Trim versions that were replaced at or before this timestamp.
    Horizon(Timestamp),
    /// Keep expired values until they are deleted.
    KeepExpired,
    /// Give all later versions timestamps after this one, because a reader relies on that.
    Passed(Timestamp),
    /// Mark this log position for a checksum, under this name.
    Checksum(u64),
    /// Split the shard.
    Split(log::Split),
    /// Seal the shard, so that the adjacent shard on the left can absorb it.
    Seal(log::Seal),
    /// Absorb the adjacent shard on the right.
    Absorb(log::Absorb),
    /// Abort a merge.
    Abandon(log::Abandon),
    /// Change the guests of a carrier.
    Exchange(log::Exchange),
    /// End a guest whose table was dropped.
    Retire,
    /// Change nothing, as a canary does. It shares the next proposal, so it delays no command.
    Empty,
}

/// Proposes the queued commands until the last sender of the queue is dropped. `owner` is the state of the group's own shard.
pub async fn run(
    group: Group,
    owner: Arc<SharedState>,
    writer: LogWriter,
    clock: Clock,
    mut queue: mpsc::Receiver<PendingEntry>,
) {
    let mut waiting = ProposerQueues::default();
    let histograms = ProposalHistograms::look_up();
    let mut has_one_writer = false;
    loop {
        if waiting.turns.is_empty() {
            match queue.recv().await {
                Some(pending) => waiting.push(pending),
                None => return,
            }
        }
        // A yield wakes another thread, which is the greater cost for a lone writer.
        if !has_one_writer {
            yield_to_writers(&queue).await;
        }
        while waiting.commands < LINE_COMMANDS_MAX
            && let Ok(pending) = queue.try_recv()
        {
            waiting.push(pending);
        }

        let wall = clock.stamp();
        let (mut proposal, answers) = waiting.gather(wall, clock.now());
        let canaries = std::mem::take(&mut waiting.canaries);
        if answers.is_empty() && canaries.is_empty() {
            continue;
        }
        if answers.is_empty() {
            proposal.stamped = wall.0;
        } else {
            histograms.record(&proposal);
            writer.note_crowd(answers.len());
        }

        proposal.new_keys_at = owner.new_keys_at.swap(0, Ordering::Relaxed);

        // Every node follows the catalog through its own replica.
        let is_routine = group.shard() != ShardId::SYSTEM && has_only_plain_writes(&proposal);

        // Only one proposal is in flight. The commands that arrive during this wait form the next one.
        let outcomes = group.propose_as(proposal::encode(&proposal), is_routine).await;
        has_one_writer = answers.len() == 1 && queue.is_empty();
        for canary in canaries {
            let _ = canary.send(outcomes.as_ref().map(|_| Outcome::default()).map_err(refusal));
        }
        waiting.distribute(outcomes, proposal, answers);
    }
}

/// Lets other ready tasks queue their commands, including tasks that still have to read a request from a socket.
async fn yield_to_writers<T>(queue: &mpsc::Receiver<T>) {
    for _ in 0..YIELDS_MAX {
        let queued = queue.len();
        yield_now().await;
        if queue.len() == queued || queue.len() >= COMMANDS_ENOUGH {
            return;
        }
    }
}

/// Whether a proposal has only writes outside of transactions. Followers may wait for all other entries without asking
/// their leader, for example for a split, the end of a lock or the update of a view.
fn has_only_plain_writes(proposal: &log::Proposal) -> bool {
    if !proposal.pieces.is_empty() {
        return proposal.pieces.iter().all(|piece| piece.proposal.as_ref().is_some_and(has_only_plain_writes));
    }

    let is_plain = |it: &log::Command| !it.operations.is_empty() && it.step.is_none() && it.attached.is_empty();
    !proposal.commands.is_empty() && proposal.commands.iter().all(is_plain)
}

/// The histograms of proposals. A proposer looks them up in the registry only once.
struct ProposalHistograms {
    commands: ::metrics::Histogram,
    guests: ::metrics::Histogram,
}

impl ProposalHistograms {
    fn look_up() -> ProposalHistograms {
        ProposalHistograms {
            commands: ::metrics::histogram!(metrics::PROPOSAL_COMMANDS),
            guests: ::metrics::histogram!(metrics::PROPOSAL_GUESTS),
        }
    }

    fn record(&self, proposal: &log::Proposal) {
        let pieces = proposal.pieces.iter().filter_map(|piece| piece.proposal.as_ref());
        let commands: usize = pieces.chain([proposal]).map(|part| part.commands.len()).sum();
        self.commands.record(commands as f64);
        if !proposal.pieces.is_empty() {
            self.guests.record(proposal.pieces.len() as f64);
        }
    }
}

/// What remains of a [`PendingEntry`] while its proposal is in flight.
struct ProposedEntry {
    shard_queue: Arc<ShardQueue>,
    is_command: bool,
    bytes: usize,
    since: Instant,
    answer: oneshot::Sender<Result<Outcome, Error>>,
}

type Answers = Vec<ProposedEntry>;

/// The commands that wait for the next proposals.
#[derive(Default)]
struct ProposerQueues {
    /// The queue of each shard, by its id and its epoch as a guest. No queue is empty.
    queues: BTreeMap<(ShardId, Option<Epoch>), VecDeque<PendingEntry>>,
    /// The keys of `queues`, in the order of their turns.
    turns: VecDeque<(ShardId, Option<Epoch>)>,
    commands: usize,
    /// The canaries, which need only the commit of any proposal.
    canaries: Vec<oneshot::Sender<Result<Outcome, Error>>>,
}

impl ProposerQueues {
    fn push(&mut self, pending: PendingEntry) {
        if matches!(pending.kind, PendingKind::Empty) {
            return self.canaries.push(pending.answer);
        }
        self.queue_for(&pending.place).push_back(pending);
    }

    /// Counts one more command, and returns the queue to which the caller must add it.
    fn queue_for(&mut self, place: &QueueSlot) -> &mut VecDeque<PendingEntry> {
        let key = (place.0.shard, place.0.guest);
        let queue = self.queues.entry(key).or_default();
        if queue.is_empty() {
            self.turns.push_back(key);
        }
        self.commands += 1;
        queue
    }

    /// Sends each writer its outcome, and queues the deferred commands again.
    fn distribute(&mut self, outcomes: Result<Outcomes, ProposeError>, proposal: log::Proposal, answers: Answers) {
        let outcomes = match outcomes {
            // The proposal contained no command, only a horizon, a passed time or a checksum mark. The caller only
            // needs to know that the entry was applied.
            Ok(outcomes) if outcomes.is_empty() => vec![Ok(Outcome::default()); answers.len()],
            Ok(outcomes) => outcomes,
            Err(error) => vec![Err(refusal(&error)); answers.len()],
        };
        assert_eq!(outcomes.len(), answers.len(), "apply returns one outcome for each command of a proposal");

        let pieces = proposal.pieces.into_iter().filter_map(|piece| piece.proposal);
        let mut commands = proposal.commands.into_iter().chain(pieces.flat_map(|part| part.commands));
        let mut deferred = Vec::new();
        for (outcome, ProposedEntry { shard_queue, is_command, bytes, since, answer }) in
            outcomes.into_iter().zip(answers)
        {
            let command = if is_command { commands.next() } else { None };
            if outcome.as_ref().is_err_and(is_deferral)
                && let Some((command, place)) = command.zip(shard_queue.place())
            {
                deferred.push(PendingEntry { place, kind: PendingKind::Command(command), bytes, since, answer });
            } else {
                let _ = answer.send(outcome);
            }
        }

        for pending in deferred.into_iter().rev() {
            self.queue_for(&pending.place).push_front(pending);
        }
    }

    /// Takes the commands of the next proposal. Returns the proposal, and the channels for its outcomes in order. There
    /// are no channels if all callers have left.
    fn gather(&mut self, wall: Timestamp, now: Instant) -> (log::Proposal, Answers) {
        let mut builder = ProposalBuilder { wall, now, size: ProposalSize::default(), answers: Vec::new() };
        let mut proposal = log::Proposal::default();
        let share = if self.turns.len() > 1 { SHARE_MAX } else { PROPOSAL_MAX };
        for _ in 0..self.turns.len() {
            let Some(&key @ (shard, guest)) = self.turns.front() else { break };
            let queue = self.queues.get_mut(&key).expect("each turn has a queue");
            // An entry about the carrier itself must contain no pieces of guests, so it waits for the next proposal.
            let is_own = guest.is_none() && !proposal.pieces.is_empty();
            if is_own || queue.front().is_some_and(|first| !builder.size.admits(first.bytes, PROPOSAL_MAX)) {
                break;
            }

            let before = queue.len();
            let part = builder.take(queue, share);
            self.commands -= before - queue.len();
            self.turns.pop_front();
            if queue.is_empty() {
                self.queues.remove(&key);
            } else {
                self.turns.push_back(key);
            }

            match (part, guest) {
                (None, _) => {}
                (Some(part), None) => return (part, builder.answers),
                (part, Some(epoch)) => {
                    proposal.pieces.push(log::Piece { shard: shard.0, epoch: epoch.0, proposal: part })
                }
            }
        }
        (proposal, builder.answers)
    }
}

/// A proposal that is being put together.
struct ProposalBuilder {
    wall: Timestamp,
    now: Instant,
    size: ProposalSize,
    answers: Answers,
}

impl ProposalBuilder {
    /// Takes the commands of one shard, up to `share`. Drops clients' commands whose callers have left. Returns `None` if
    /// no other command was queued.
    fn take(&mut self, queue: &mut VecDeque<PendingEntry>, share: ProposalSize) -> Option<log::Proposal> {
        let mut part = log::Proposal::default();
        let mut size = ProposalSize::default();
        let mut last = None;
        while let Some(pending) = queue.front() {
            let alone = !matches!(pending.kind, PendingKind::Command(_));
            if !alone && pending.answer.is_closed() {
                ::metrics::counter!(metrics::ABANDONED, "where" => "log").increment(1);
                queue.pop_front();
                continue;
            }

            let fits = size.admits(pending.bytes, share) && self.size.admits(pending.bytes, PROPOSAL_MAX);
            if !fits || (alone && size.commands > 0) {
                break;
            }

            let Some(PendingEntry { place, kind, bytes, since, answer }) = queue.pop_front() else { break };
            size.add(bytes);
            self.size.add(bytes);
            self.answers.push(ProposedEntry { shard_queue: place.0.clone(), is_command: !alone, bytes, since, answer });
            last = Some((place, since));
            match kind {
                PendingKind::Command(command) => part.commands.push(command),
                PendingKind::Horizon(timestamp) => part.horizon = Some(timestamp.0),
                PendingKind::KeepExpired => part.keep_expired = true,
                PendingKind::Passed(timestamp) => part.passed = Some(timestamp.0),
                PendingKind::Checksum(name) => part.checksum = Some(name),
                PendingKind::Split(request) => part.split = Some(request),
                PendingKind::Seal(request) => part.seal = Some(request),
                PendingKind::Absorb(request) => part.absorb = Some(request),
                PendingKind::Abandon(request) => part.abandon = Some(request),
                PendingKind::Exchange(request) => part.exchange = Some(request),
                PendingKind::Retire => part.retire = true,
                PendingKind::Empty => unreachable!("canaries wait outside of the queues"),
            }
            if alone {
                break;
            }
        }

        let (place, newest) = last?;
        let shard_queue = &place.0;
        // If this node's clock is behind the shard's last timestamp, use that timestamp. The state machine gives
        // commands later timestamps in any case, but it also uses `stamped` to refuse requests that were issued far in
        // the future.
        part.stamped = shard_queue.earliest(self.wall).0;
        part.versions_carry_outcomes = shard_queue.history_ms.load(Ordering::Relaxed) >= CARRYING_HISTORY_MS_MIN;

        shard_queue.admission.complete(u32::try_from(size.commands).unwrap_or(u32::MAX));
        // If this proposal has space for all commands, they wait only for the disk and the followers. Refusing some would
        // not help the others.
        let wait = if queue.is_empty() { Duration::ZERO } else { self.now.saturating_duration_since(newest) };
        if let Some(shortest) = shard_queue.admission.note_wait(wait, self.now) {
            ::metrics::histogram!(metrics::QUEUE_WAIT, "queue" => "log").record(shortest);
        }
        Some(part)
    }
}

/// Converts a failed proposal into the writer's error.
fn refusal(error: &ProposeError) -> Error {
    match error {
        ProposeError::NotLeader { leader } => {
            Error::new(Reason::NotLeader, "this replica does not lead the shard; nothing was written")
                .with_leader(leader.map(|(_, node)| node))
        }
        ProposeError::Undetermined => Error::new(
            Reason::ResultUndetermined,
            "leadership changed while the write was in flight; it may or may not have taken effect: repeat it with \
             the same request id",
        ),
        ProposeError::Stopped => Error::new(
            Reason::ResultUndetermined,
            "the replica stopped while the write was in flight; repeat it with the same request id",
        ),
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use futures::FutureExt;
    use trivet_base::types::TableId;

    use super::*;
    use crate::State;
    use crate::applying::work_limits::deferral;

    type Callers = Vec<oneshot::Receiver<Result<Outcome, Error>>>;

    fn shard_queue(shard: u64, is_guest: bool) -> Arc<ShardQueue> {
        let shared = Arc::new(SharedState::new(State::fresh(TableId(1), Bytes::new(), Bytes::new(), Epoch(1))));
        Arc::new(ShardQueue::new(ShardId(shard), is_guest, shared, 0, Clock::system().now()))
    }

    fn queue(
        waiting: &mut ProposerQueues,
        shard_queue: &Arc<ShardQueue>,
        kind: impl Fn() -> PendingKind,
        count: usize,
        bytes: usize,
    ) -> Callers {
        let one = |_| {
            let (answer, caller) = oneshot::channel();
            let place = shard_queue.place().expect("the queue has space");
            waiting.push(PendingEntry { place, kind: kind(), bytes, since: Clock::system().now(), answer });
            caller
        };
        (0..count).map(one).collect()
    }

    fn write() -> PendingKind {
        PendingKind::Command(log::Command::default())
    }

    /// The guests of the next proposal, each with its number of commands.
    fn next(waiting: &mut ProposerQueues) -> Vec<(u64, usize)> {
        let (proposal, _) = waiting.gather(Timestamp::ZERO, Clock::system().now());
        proposal
            .pieces
            .into_iter()
            .map(|piece| (piece.shard, piece.proposal.unwrap_or_default().commands.len()))
            .collect()
    }

    #[test]
    fn a_guest_with_a_backlog_gets_only_its_share_while_another_guest_waits() {
        let mut waiting = ProposerQueues::default();
        let import = shard_queue(1, true);
        let steady = shard_queue(2, true);
        let _import = queue(&mut waiting, &import, write, 100, 64 << 10);
        let _steady = queue(&mut waiting, &steady, write, 1, 100);
        assert_eq!(next(&mut waiting), [(1, 4), (2, 1)]);
        assert_eq!(next(&mut waiting), [(1, 16)]);
    }

    #[test]
    fn guests_that_do_not_fit_into_a_proposal_come_first_in_the_next() {
        let mut waiting = ProposerQueues::default();
        let _callers: Vec<_> =
            (1..=6).map(|id| queue(&mut waiting, &shard_queue(id, true), write, 2, 256 << 10)).collect();
        assert_eq!(next(&mut waiting), [(1, 1), (2, 1), (3, 1), (4, 1)]);
        assert_eq!(next(&mut waiting), [(5, 1), (6, 1), (1, 1), (2, 1)]);
    }

    #[test]
    fn writes_whose_callers_have_left_are_not_proposed() {
        let mut waiting = ProposerQueues::default();
        let guest = shard_queue(1, true);
        drop(queue(&mut waiting, &guest, write, 1, 10));
        let _waits = queue(&mut waiting, &guest, write, 1, 10);
        assert_eq!(next(&mut waiting), [(1, 1)]);
        drop(queue(&mut waiting, &guest, || PendingKind::Horizon(Timestamp(5)), 1, 10));
        assert_eq!(next(&mut waiting), [(1, 0)], "the shard needs its own entries even if nobody waits for them");
        assert_eq!(next(&mut waiting), []);
    }

    #[test]
    fn deferred_commands_come_first_in_the_next_proposal_and_keep_their_order() {
        let mut waiting = ProposerQueues::default();
        let guest = shard_queue(2, true);
        let numbered = |epoch| move || PendingKind::Command(log::Command { epoch, ..log::Command::default() });
        let _horizon = queue(&mut waiting, &shard_queue(1, true), || PendingKind::Horizon(Timestamp(5)), 1, 0);
        let mut callers = [1, 2, 3].map(|number| queue(&mut waiting, &guest, numbered(number), 1, 1).remove(0));
        let (proposal, answers) = waiting.gather(Timestamp::ZERO, Clock::system().now());
        let _later = queue(&mut waiting, &guest, numbered(4), 1, 1);

        let outcomes = vec![Ok(Outcome::default()), Ok(Outcome::default()), Err(deferral()), Err(deferral())];
        waiting.distribute(Ok(outcomes), proposal, answers);
        assert_eq!(callers.each_mut().map(|caller| caller.try_recv().is_ok()), [true, false, false]);
        let (mut proposal, _) = waiting.gather(Timestamp::ZERO, Clock::system().now());
        let commands = proposal.pieces.remove(0).proposal.expect("a part").commands;
        assert_eq!(commands.iter().map(|command| command.epoch).collect::<Vec<_>>(), [2, 3, 4]);
    }

    #[tokio::test]
    async fn the_proposer_yields_again_only_while_a_small_queue_grows() {
        for (commands_per_turn, expected_turns) in [(0, 1), (1, YIELDS_MAX), (COMMANDS_ENOUGH / 2, 2)] {
            let (writer, commands) = mpsc::channel(QUEUE_COMMANDS_MAX);
            let mut yielding = std::pin::pin!(yield_to_writers(&commands));
            let mut turns = 0;
            while yielding.as_mut().now_or_never().is_none() {
                turns += 1;
                (0..commands_per_turn).for_each(|_| writer.try_send(()).expect("the queue has space"));
            }
            assert_eq!(turns, expected_turns);
        }
    }

    #[test]
    fn a_canary_does_not_divide_a_proposal() {
        let mut waiting = ProposerQueues::default();
        let guest = shard_queue(1, true);
        let _callers = [write, || PendingKind::Empty, write].map(|kind| queue(&mut waiting, &guest, kind, 1, 0));
        assert_eq!((next(&mut waiting), waiting.canaries.len()), (vec![(1, 2)], 1));
    }

    #[test]
    fn a_flooded_guest_fills_only_its_own_queue() {
        let mut waiting = ProposerQueues::default();
        let flooded = shard_queue(1, true);
        let _callers = queue(&mut waiting, &flooded, write, QUEUE_COMMANDS_MAX, 1);
        assert!(flooded.place().is_none() && shard_queue(2, true).place().is_some());
        next(&mut waiting);
        assert!(flooded.place().is_some());
    }

    #[test]
    fn a_change_of_guests_is_an_entry_of_its_own() {
        let mut waiting = ProposerQueues::default();
        let _first = queue(&mut waiting, &shard_queue(1, true), write, 1, 1);
        let _change =
            queue(&mut waiting, &shard_queue(9, false), || PendingKind::Exchange(log::Exchange::default()), 1, 0);
        let _last = queue(&mut waiting, &shard_queue(2, true), write, 1, 1);
        assert_eq!(next(&mut waiting), [(1, 1)]);
        let (proposal, answers) = waiting.gather(Timestamp::ZERO, Clock::system().now());
        assert!(proposal.exchange.is_some() && proposal.pieces.is_empty() && answers.len() == 1);
        assert_eq!(next(&mut waiting), [(2, 1)]);
    }

    #[test]
    fn any_other_entry_beside_plain_writes_makes_a_proposal_urgent_for_followers() {
        let put = || log::Command { operations: vec![log::Operation::default()], ..log::Command::default() };
        let is_plain_with = |other: &dyn Fn() -> PendingKind| {
            let mut waiting = ProposerQueues::default();
            let _put = queue(&mut waiting, &shard_queue(1, true), || PendingKind::Command(put()), 1, 1);
            let _other = queue(&mut waiting, &shard_queue(2, true), other, 1, 1);
            has_only_plain_writes(&waiting.gather(Timestamp::ZERO, Clock::system().now()).0)
        };

        assert!(is_plain_with(&|| PendingKind::Command(put())));
        assert!(!is_plain_with(&|| PendingKind::Command(log::Command { step: Some(Box::default()), ..put() })));
        assert!(!is_plain_with(&|| PendingKind::Command(log::Command { fence: 1, ..log::Command::default() })));
        assert!(!is_plain_with(&|| PendingKind::Command(log::Command { attached: "effects".into(), ..put() })));
        assert!(!is_plain_with(&|| PendingKind::Checksum(1)));
    }
}
