//! The two shards of the model. Each has one key.
//!
//! A state of a shard is its stored content. To apply a command, a real state machine opens this content, so every
//! step includes a restart. The results are cached, because many states of the model have the same state of a shard.

use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use trivet_base::keyspace::Layout;
use trivet_base::runtime::Clock;
use trivet_base::types::{Epoch, Incarnation, NodeId, Outcome, Partitioning, Result, ShardId, TableId, Timestamp};
use trivet_raft::{Entry, Machine};
use trivet_storage::{Batch, Engine, Family, Memory, mvcc};

use super::drivers::Message;
use crate::applying::machine::ShardMachine;
use crate::proposing::command::Command;
use crate::proposing::proposal::Proposal;
use crate::resizing::splitting::Home;
use crate::state::State;

/// The time of all clocks and request ids. The clocks differ only in the counters of their timestamps.
pub const NOW_MS: u64 = 1_700_000_000_000;
/// Bounds of all stored keys.
const FIRST: Bytes = Bytes::from_static(&[0]);
const END: Bytes = Bytes::from_static(&[0xFF; 5]);

/// The number of a state of a shard.
pub type StateId = usize;
/// The number of a result of a command.
pub type AnswerId = usize;

type Rows = Vec<(Bytes, Bytes)>;

fn layout(shard: usize) -> Layout {
    Layout { table: TableId(shard as u32 + 1), partitioning: Partitioning::Hash }
}

/// The encoded key of shard 0 or 1.
pub fn key(shard: usize) -> Bytes {
    layout(shard).encode(b"k")
}

/// A state of a shard.
pub struct StoredShard {
    shard: usize,
    rows: Rows,
    pub state: State,
    /// The versions of the shard's key, oldest first.
    pub versions: Vec<(Timestamp, i64)>,
    /// The known transitions from this state.
    next: Vec<(Message, (StateId, AnswerId))>,
}

/// All states of both shards that the search has reached. The first two are the empty shards.
pub struct Shards {
    engine: Arc<dyn Engine>,
    home: Home,
    clocks: [u64; 2],
    pub states: Vec<StoredShard>,
    by_rows: HashMap<Rows, StateId>,
    pub answers: Vec<Result<Outcome>>,
}

impl Shards {
    /// Empty shards, whose leaders' clocks are ahead by these numbers of timestamps.
    pub fn new(clocks: [u64; 2]) -> Shards {
        let empty = |shard: usize| {
            let (start, end) = layout(shard).table_range();
            let state = State::fresh(layout(shard).table, start, end, Epoch(1));
            StoredShard { shard, rows: Rows::new(), state, versions: Vec::new(), next: Vec::new() }
        };
        Shards {
            engine: Memory::new().expect("a temporary directory"),
            home: Home { node: NodeId(1), incarnation: Incarnation(1), news: tokio::sync::mpsc::channel(1).0 },
            clocks,
            states: vec![empty(0), empty(1)],
            by_rows: HashMap::new(),
            answers: Vec::new(),
        }
    }

    /// Gives equal answers the same number, so that states of the model are cheap to compare.
    pub fn number(&mut self, answer: Result<Outcome>) -> AnswerId {
        self.answers.iter().position(|known| *known == answer).unwrap_or_else(|| {
            self.answers.push(answer);
            self.answers.len() - 1
        })
    }

    /// Applies the command of a message to a state. Fails if the step violates an invariant of a single shard.
    pub fn apply(
        &mut self,
        from: StateId,
        message: Message,
        command: impl FnOnce(&Shards) -> Command,
    ) -> Result<(StateId, AnswerId), String> {
        if let Some((_, known)) = self.states[from].next.iter().find(|(known, _)| *known == message) {
            return Ok(*known);
        }

        let (stored, answer) = self.run(&self.states[from], command(self));
        super::checks::check_step(&self.states[from], &stored)?;
        let to = *self.by_rows.entry(stored.rows.clone()).or_insert(self.states.len());
        if to == self.states.len() {
            self.states.push(stored);
        }
        let result = (to, self.number(answer));
        self.states[from].next.push((message, result));
        Ok(result)
    }

    fn run(&self, before: &StoredShard, command: Command) -> (StoredShard, Result<Outcome>) {
        let engine = &self.engine;
        let shard = before.shard;
        let id = ShardId(before.shard as u64 + 1);
        let mut batch = Batch::new();
        batch.delete_range(Family::Data, FIRST, END);
        for (key, value) in &before.rows {
            batch.put(Family::Data, key.clone(), value.clone());
        }
        engine.write(batch).and_then(|()| engine.sync()).expect("storage works");

        let fresh = self.states[shard].state.clone();
        let machine = ShardMachine::open(id, engine.clone(), fresh, Clock::system(), self.home.clone());
        let mut machine = machine.expect("the state can be read");
        assert_eq!(machine.shared().state.load().pending, before.state.pending, "a restart keeps all records");

        let stamped = Timestamp(Timestamp::from_millis(NOW_MS).0 + self.clocks[shard]);
        let proposal = Proposal { stamped, commands: vec![command], ..Proposal::default() };
        let entry = Entry { index: 1, payload: Some(proposal.encode()), members_at: 0 };
        let answer =
            machine.apply(vec![entry], Bytes::from_static(b"mark")).expect("storage works").remove(0).remove(0);

        let mut rows = Rows::new();
        let mut cursor = engine.cursor(Family::Data, &FIRST, &END);
        cursor.seek_first();
        while let Some((key, value)) = cursor.entry() {
            rows.push((Bytes::copy_from_slice(key), Bytes::copy_from_slice(value)));
            cursor.next();
        }

        let versions = mvcc::history(&**engine, &key(shard), Timestamp::MAX, usize::MAX, usize::MAX);
        let versions = versions.expect("storage works").into_iter().rev().map(|version| {
            let text = version.value.expect("nothing is deleted");
            (version.timestamp, String::from_utf8_lossy(&text).parse().expect("an integer"))
        });
        let state = State::clone(&machine.shared().state.load());
        (StoredShard { shard, rows, state, versions: versions.collect(), next: Vec::new() }, answer)
    }
}
