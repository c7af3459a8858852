//! The shards of one table, as real state machines. Each step opens its machine anew, as after a restart.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use trivet_base::keyspace::Layout;
use trivet_base::runtime::Clock;
use trivet_base::types::{
    Epoch, Incarnation, NodeId, Outcome, Outcomes, Partitioning, Reason, ReplicaId, ShardId, TableId, Timestamp,
};
use trivet_raft::{Entry, Machine};
use trivet_storage::{Engine, Memory, mvcc};

use crate::applying::machine::ShardMachine;
use crate::proposing::proposal::Proposal;
use crate::replicas::checksum;
use crate::{Absorb, ChildReplica, Command, Home, Record, Seal, Split, State};

const NOW_MS: u64 = 1_700_000_000_000;

/// The encoded key with this number.
pub fn key(number: usize) -> Bytes {
    Layout { table: TableId(1), partitioning: Partitioning::Range { group_delimiter: None } }
        .encode(format!("{number:02}").as_bytes())
}

pub struct Shards {
    engine: Arc<dyn Engine>,
    /// The shard of each key.
    owners: Vec<ShardId>,
    index: u64,
}

impl Shards {
    /// One shard with this many keys.
    pub fn new(keys: usize) -> Shards {
        let mut shards = Shards { engine: Memory::new().unwrap(), owners: vec![ShardId(1); keys], index: 1 };
        shards.propose(0, Proposal::default());
        shards
    }

    /// The keys of the shard that owns the key `at`. All methods name a shard in this way.
    pub fn range(&self, at: usize) -> Range<usize> {
        let is_same = |owner: &ShardId| *owner == self.owners[at];
        self.owners.iter().position(is_same).unwrap()..self.owners.iter().rposition(is_same).unwrap() + 1
    }

    fn open(&self, at: usize, engine: &Arc<dyn Engine>) -> ShardMachine {
        let fresh = State::fresh(TableId(1), key(self.range(at).start), key(self.range(at).end), Epoch(1));
        let home = Home { node: NodeId(1), incarnation: Incarnation(1), news: tokio::sync::mpsc::channel(1).0 };
        ShardMachine::open(self.owners[at], engine.clone(), fresh, Clock::system(), home).unwrap()
    }

    pub fn state(&self, at: usize) -> State {
        State::load(&*self.engine, self.owners[at]).unwrap().unwrap()
    }

    pub fn propose(&mut self, at: usize, proposal: Proposal) -> (Outcomes, ShardMachine) {
        self.index += 1;
        let payload =
            Proposal { stamped: Timestamp(Timestamp::from_millis(NOW_MS).0 + self.index), ..proposal }.encode();
        crate::fuzz::check(&payload);
        let mut machine = self.open(at, &self.engine);
        let entry = Entry { index: self.index, payload: Some(payload), members_at: 0 };
        (machine.apply(vec![entry], "mark".into()).unwrap().remove(0), machine)
    }

    pub fn run(&mut self, at: usize, command: Command) -> Result<Outcome, Reason> {
        let commands = vec![Command { epoch: self.state(at).epoch, ..command }];
        self.propose(at, Proposal { commands, ..Proposal::default() }).0.remove(0).map_err(|error| error.reason)
    }

    /// Splits a shard before this key.
    pub fn split(&mut self, at: usize) {
        let child = ShardId(self.index);
        let end = self.range(at).end;
        let replica =
            ChildReplica { replica: ReplicaId(child.0), node: NodeId(1), incarnation: Incarnation(1), voter: true };
        let split = Split { epoch: self.state(at).epoch, at: key(at), child, members_at: 0, replicas: vec![replica] };
        self.propose(at, Proposal { split: Some(split), ..Proposal::default() }).0.remove(0).unwrap();
        self.owners[at..end].fill(child);
    }

    /// Merges the shard that begins with this key into the one before.
    pub fn merge(&mut self, at: usize) {
        let left = self.state(at - 1);
        let right = self.state(at);
        let into = self.owners[at - 1];
        let keys = self.range(at);
        let sealed = Epoch(left.epoch.max(right.epoch).0 + 1);
        let seal = Seal { epoch: right.epoch, sealed, into, members_at: 0 };
        self.propose(at, Proposal { seal: Some(seal), ..Proposal::default() }).0.remove(0).unwrap();
        let absorb = Absorb { epoch: left.epoch, right: self.owners[at], sealed, end: right.end, members_at: 0 };
        self.propose(at - 1, Proposal { absorb: Some(absorb), ..Proposal::default() }).0.remove(0).unwrap();
        self.owners[keys].fill(into);
    }

    /// Continues on an empty node that has received a snapshot of each shard.
    pub fn move_by_snapshots(&mut self) {
        let engine: Arc<dyn Engine> = Memory::new().unwrap();
        for at in (0..self.owners.len()).filter(|&at| self.range(at).start == at) {
            if let Some(record) = Record::load(&*self.engine, self.owners[at]).unwrap() {
                record.store(&*engine).unwrap();
            }
            let directory = tempfile::tempdir().unwrap();
            let mut cut = self.open(at, &self.engine).cutter().cut(directory.path()).unwrap();
            let files = std::iter::from_fn(|| cut.next_file().unwrap()).collect();
            self.open(at, &engine).install("test", &cut.summary(), files).unwrap();
        }
        self.engine = engine;
    }

    pub fn checksum(&mut self, at: usize) -> u32 {
        let (_, machine) = self.propose(at, Proposal { checksum: Some(1), ..Proposal::default() });
        let mark = machine.shared().marks.lock().pop().unwrap();
        checksum::of_shard(&mark).unwrap().checksum
    }

    /// The versions of a key, oldest first.
    pub fn versions(&self, at: usize) -> Vec<(Timestamp, Option<Bytes>)> {
        let versions = mvcc::history(&*self.engine, &key(at), Timestamp::MAX, usize::MAX, usize::MAX).unwrap();
        versions.into_iter().rev().map(|version| (version.timestamp, version.value)).collect()
    }
}
