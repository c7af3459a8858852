//! Creates the handles of replicas: starts a replica with a Raft group, and opens the guests of a carrier.

use std::sync::Arc;

use trivet_base::runtime::Clock;
use trivet_base::types::{Epoch, ReplicaId, ShardId};
use trivet_raft::{Group, GroupError, LogBounds, Timers, Transport};
use trivet_storage::{Engine, LogWriter};

use crate::applying::machine::ShardMachine;
use crate::applying::redating::LastTimeJump;
use crate::changes::searches::Searches;
use crate::changes::trimming::Pins;
use crate::handle::{GroupRelation, Shard};
use crate::proposing::line::Line;
use crate::proposing::proposer::ShardQueue;
use crate::resizing::load::Load;
use crate::resizing::splitting::Home;
use crate::shared::SharedState;
use crate::state::State;

/// The epoch of a shard whose range has never changed.
const FIRST_EPOCH: Epoch = Epoch(1);

/// Options of a replica.
#[derive(Clone, Debug)]
pub struct ShardOptions {
    /// The id of the shard, which also names its Raft group.
    pub shard: ShardId,
    /// Id of this replica in its group.
    pub replica: ReplicaId,
    /// The generation of the group (`ShardDescriptor::generation`).
    pub generation: u32,
    /// The node that hosts the replica, and a channel to notify this node when a split creates another replica or a
    /// merge ends one.
    pub home: Home,
    /// The initial state, if the replica has applied nothing yet.
    pub fresh: State,
    /// The intervals of Raft's heartbeats and elections.
    pub timers: Timers,
    /// How much of the log to keep.
    pub log: LogBounds,
    /// The table's history window in milliseconds.
    pub history_ms: u64,
    /// The node's clock, for timestamps, deadlines and proofs of age.
    pub clock: Clock,
}

impl Shard {
    /// Recovers the replica from storage and joins its group.
    pub async fn start(
        options: ShardOptions,
        engine: Arc<dyn Engine>,
        writer: LogWriter,
        transport: Arc<dyn Transport>,
    ) -> Result<Arc<Shard>, GroupError> {
        let clock = options.clock.clone();
        let late = options.fresh.epoch > FIRST_EPOCH;
        let machine =
            ShardMachine::open(options.shard, engine.clone(), options.fresh, clock.clone(), options.home.clone())
                .map_err(|error| GroupError::Start(error.to_string()))?;
        let shared = machine.shared();
        let relation = machine.guests().map_or(GroupRelation::Own(options.generation), GroupRelation::Carrier);

        let mut raft_options = trivet_raft::Options::new(options.shard, options.replica, options.home.node);
        raft_options.timers = options.timers;
        raft_options.log = options.log;
        // If the shard's range has changed since the shard was created, the first log entries belong to a range that
        // this replica never had. So the replica must install a snapshot before it applies any entry.
        raft_options.begins_with_snapshot = shared.state.load().mark.is_none() && late;

        let group = Group::start(
            raft_options,
            engine.clone(),
            writer.clone(),
            Box::new(machine),
            transport.clone(),
            clock.clone(),
        )
        .await?;

        let line = Arc::new(Line::start(group, shared.clone(), writer, transport, &clock));
        Ok(Shard::assemble(line, options.shard, relation, shared, options.history_ms, engine, clock))
    }

    fn assemble(
        line: Arc<Line>,
        id: ShardId,
        relation: GroupRelation,
        shared: Arc<SharedState>,
        history_ms: u64,
        engine: Arc<dyn Engine>,
        clock: Clock,
    ) -> Arc<Shard> {
        let ahead = LastTimeJump::default();
        ahead.note(&shared.state.load(), clock.wall_ms(), true);
        let shard_queue = Arc::new(ShardQueue::new(
            id,
            matches!(relation, GroupRelation::Guest),
            shared.clone(),
            history_ms,
            clock.now(),
        ));

        Arc::new(Shard {
            id,
            relation,
            line,
            shard_queue,
            shared,
            engine,
            clock,
            pins: Pins::default(),
            searches: Searches::default(),
            ahead,
            load: Load::default(),
            coordination: Default::default(),
            turns: Default::default(),
            covered: Default::default(),
            attached: Default::default(),
        })
    }

    /// The guests of a carrier for which `known` returns no handle yet. Their history is unlimited until it is set.
    pub fn new_guests(&self, known: impl Fn(ShardId) -> Option<Arc<Shard>>) -> Vec<Arc<Shard>> {
        let GroupRelation::Carrier(guests) = &self.relation else { return Vec::new() };
        let all = guests.all();
        self.group().keep_log_for(all.len());

        let is_new = |(id, shared): &(ShardId, Arc<SharedState>)| {
            known(*id).is_none_or(|known| !Arc::ptr_eq(&known.shared, shared))
        };
        let handle = |(id, shared)| {
            Shard::assemble(
                self.line.clone(),
                id,
                GroupRelation::Guest,
                shared,
                u64::MAX,
                self.engine.clone(),
                self.clock.clone(),
            )
        };
        all.into_iter().filter(is_new).map(handle).collect()
    }
}
