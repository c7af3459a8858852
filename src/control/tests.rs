//! Lets a node crash after each of its first writes while it bootstraps or joins a cluster, and while replicas are
//! created or replaced. After a restart, the remaining steps must always lead to the same state.
//!
//! A [`House`] is a cluster of three nodes in a simulated [`world`], with storage in memory. Each start gives a node a
//! new [`Process`], which can end suddenly. Its [`Disk`] can stop accepting writes.

mod busy;
mod carriers;
mod catalog_cache;
mod changes;
mod copies;
mod elastic;
mod families;
mod hot_keys;
mod large_clusters;
mod links;
mod lost_coordinators;
mod merges;
mod reads;
mod recovery;
mod status;
mod turns;
mod view_reads;
mod views;
mod world;
mod zones;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::RwLock;
use trivet_base::catalog::{Directory, NodeState, change};
use trivet_base::runtime::Clock;
use trivet_base::types::{
    Action, Level, Limits, NodeId, Operation, Partitioning, Rank, Read, ReadLevel, Reason, ReplicaId, Request,
    RequestId, Response, Result, ShardDescriptor, ShardId, Slot, TableId, Write,
};
use trivet_node::membership::Bootstrap;
use trivet_node::peers::ask::{self, Answers, JoinAnswer, JoinAsk, Question};
use trivet_node::router::Context;
use trivet_node::views::ScrubOptions;
use trivet_node::{Node, NodeOptions, Processors};
use trivet_raft::{LogBounds, Timers};
use trivet_storage::{
    self as storage, Batch, Cursor, Engine, Family, Horizons, LogWriter, Lookup, Memory, Ranges, Reader, TableWriter,
    Tier,
};
use trivet_wire::admin::{NewTable, SplitPoint, SplitReport};

use self::world::{Process, now, pass};
use crate::Control;
use crate::placement::sizing::Sizes;

/// Timeout of all waits, in simulated time.
const TIMEOUT: Duration = Duration::from_secs(60);
const LOOK_EVERY: Duration = Duration::from_millis(50);
/// Time after which a silent node counts as lost. A crash and a restart take less.
const REPLACE_LOST_AFTER: Duration = Duration::from_secs(15);
/// The limit of a disk that accepts all writes.
const NO_END: u64 = u64::MAX;

/// A disk that accepts a given number of writes and fails all later ones.
struct Disk {
    memory: Arc<Memory>,
    /// The number of writes that the disk still accepts. Each write holds the read lock, so none is in flight after
    /// `cut_off`.
    left: RwLock<AtomicU64>,
}

impl Disk {
    fn take<T>(&self, work: impl FnOnce() -> storage::Result<T>) -> storage::Result<T> {
        let left = self.left.read();
        left.try_update(Ordering::Relaxed, Ordering::Relaxed, |left| {
            if left == NO_END { Some(left) } else { left.checked_sub(1) }
        })
        .map_err(|_| storage::Error::Stopped)?;
        work()
    }

    fn is_dead(&self) -> bool {
        self.left.read().load(Ordering::Relaxed) == 0
    }

    fn cut_off(&self) {
        self.left.write().store(0, Ordering::Relaxed);
    }
}

impl Reader for Disk {
    fn get(&self, family: Family, key: &[u8], tier: Tier) -> storage::Result<Lookup<Bytes>> {
        self.memory.get(family, key, tier)
    }

    fn first_version(&self, prefix: &[u8], from: &[u8], tier: Tier) -> storage::Result<Lookup<(Bytes, Bytes)>> {
        self.memory.first_version(prefix, from, tier)
    }

    fn cursor<'a>(&'a self, family: Family, start: &[u8], end: &[u8]) -> Box<dyn Cursor + 'a> {
        self.memory.cursor(family, start, end)
    }
}

impl Engine for Disk {
    fn write(&self, batch: Batch) -> storage::Result<()> {
        self.take(|| self.memory.write(batch))
    }

    fn sync(&self) -> storage::Result<()> {
        self.take(|| self.memory.sync())
    }

    fn snapshot(&self) -> Arc<dyn Reader> {
        self.memory.snapshot()
    }

    fn table_writer(&self, path: &Path) -> storage::Result<Box<dyn TableWriter>> {
        self.memory.table_writer(path)
    }

    fn install(&self, name: &str, ranges: &Ranges, files: &[PathBuf]) -> storage::Result<()> {
        self.take(|| self.memory.install(name, ranges, files))
    }

    fn horizons(&self) -> &Horizons {
        self.memory.horizons()
    }

    fn staging(&self) -> PathBuf {
        self.memory.staging()
    }

    fn compact(&self, start: &[u8], end: &[u8]) -> storage::Result<()> {
        self.memory.compact(start, end)
    }

    fn free_bytes(&self) -> storage::Result<u64> {
        self.memory.free_bytes()
    }

    fn bytes_in(&self, start: &[u8], end: &[u8]) -> storage::Result<u64> {
        self.memory.bytes_in(start, end)
    }

    fn gauges(&self) -> Vec<(&'static str, f64)> {
        self.memory.gauges()
    }
}

/// One run of a node, from its start to its end.
struct Life {
    process: Process,
    disk: Arc<Disk>,
    /// `None` if the node failed to start.
    started: Option<(Arc<Node>, Arc<Control>)>,
}

/// A node: its address, its data, and its running process.
struct Machine {
    address: String,
    memory: Arc<Memory>,
    life: Option<Life>,
}

impl Machine {
    fn new() -> Machine {
        Machine { address: world::free_address(), memory: Memory::new().expect("a directory"), life: None }
    }
}

/// A cluster of three initial members and the nodes that joined them.
struct House {
    machines: BTreeMap<NodeId, Machine>,
    /// The setting `Sizes::gather_after` of the nodes that start.
    gather_after: Option<Duration>,
    /// The processors of the nodes that report their use. These nodes react to load at once.
    processors: BTreeMap<u64, Processors>,
    /// The node that joins as a spare.
    spare: Option<u64>,
    /// The zones of the nodes that have one.
    zones: BTreeMap<u64, &'static str>,
}

/// The initial members.
const FOUNDERS: std::ops::RangeInclusive<u64> = 1..=3;

impl House {
    fn new() -> House {
        world::enter();
        House {
            machines: FOUNDERS.map(|id| (NodeId(id), Machine::new())).collect(),
            gather_after: None,
            processors: BTreeMap::new(),
            spare: None,
            zones: BTreeMap::new(),
        }
    }

    /// A running cluster of this many nodes: the three initial members, and others that have joined them.
    fn of(nodes: u64) -> House {
        let mut house = House::founded();
        for id in 4..=nodes {
            house.machines.insert(NodeId(id), Machine::new());
            house.start(id, NO_END);
        }
        house.settle(1);
        house
    }

    /// A running cluster of three nodes.
    fn founded() -> House {
        let mut house = House::new();
        for id in 1..=3 {
            house.start(id, NO_END);
        }
        house.settle(1);
        house
    }

    /// Starts a node whose disk accepts this many writes.
    fn start(&mut self, id: u64, writes: u64) {
        let founders = self.machines.iter().filter(|(id, _)| FOUNDERS.contains(&id.0));
        let peers: BTreeMap<_, _> = founders.map(|(&id, machine)| (id, machine.address.clone())).collect();
        let bootstrap = if FOUNDERS.contains(&id) {
            Bootstrap::Found { peers }
        } else {
            Bootstrap::Join { addresses: peers.into_values().collect() }
        };
        let machine = self.machines.get_mut(&NodeId(id)).expect("a node");
        let memory = machine.memory.clone();
        let disk = Arc::new(Disk { memory, left: RwLock::new(writes.into()) });
        let process = Process::start(machine.address.clone());
        let processors = self.processors.get(&id).copied();
        // With reports of processor time, only these make a shard hot, however fast a test reads.
        let by_processors = Sizes { split_observations: 1, split_load: u64::MAX, ..Sizes::default() };
        let sizes = if processors.is_some() { by_processors } else { Sizes::default() };
        let join_as = if self.spare == Some(id) { NodeState::Spare } else { NodeState::Serving };
        let options = NodeOptions {
            id: NodeId(id),
            address: machine.address.clone(),
            http_address: String::new(),
            zone: self.zones.get(&id).copied().unwrap_or_default().to_owned(),
            bootstrap,
            timers: Timers {
                heartbeat: Duration::from_millis(200),
                election_min: Duration::from_millis(300),
                election_max: Duration::from_millis(600),
            },
            log: LogBounds::default(),
            limits: Limits::default(),
            replace_lost_after: REPLACE_LOST_AFTER,
            sizes: Sizes { gather_after: self.gather_after, ..sizes },
            scrub: ScrubOptions::default(),
            security: None,
            processors,
            version: "test".to_owned(),
            clock: Clock::system(),
        };
        let started = process.block_on(async {
            let writer = LogWriter::start_with(disk.clone(), Arc::new(|_| {})).expect("a task");
            let node = Node::start_as(join_as, options, disk.clone(), writer).await.ok()?;
            let control = Control::start(node.clone());
            process.serve(node.clone());
            Some((node, control))
        });
        machine.life = Some(Life { process, disk, started });
    }

    /// Lets the node's disk accept this many more writes.
    fn limit(&self, id: u64, writes: u64) {
        let disk = &self.life(id).expect("it runs").disk;
        let left = disk.left.write();
        // A disk that has failed stays failed: its node must be started again.
        if left.load(Ordering::Relaxed) > 0 {
            left.store(writes, Ordering::Relaxed);
        }
    }

    /// Drops a table, and repeats the request until it succeeds.
    fn drop_table(&self, name: &str) {
        let deadline = now() + TIMEOUT;
        while self.ask(3, async |control| control.drop_table(name, false).await).is_err() {
            assert!(now() < deadline, "the table stays");
        }
    }

    /// Ends a node as a power failure does: writes that were not synced are lost.
    fn crash(&mut self, id: u64) {
        let machine = self.machines.get_mut(&NodeId(id)).expect("a node");
        let Some(life) = machine.life.take() else { return };
        life.disk.cut_off();
        drop(life.started);
        life.process.kill();
        machine.memory.crash();
    }

    /// Stops a node and replaces its disk with an empty one.
    fn wipe(&mut self, id: u64) {
        self.crash(id);
        self.machines.get_mut(&NodeId(id)).expect("a node").memory = Memory::new().expect("a directory");
    }

    /// Restarts a node if its disk has failed. Returns whether it had failed.
    fn restart_if_failed(&mut self, id: u64) -> bool {
        let dead = self.life(id).is_some_and(|life| life.disk.is_dead());
        if dead {
            self.crash(id);
            self.start(id, NO_END);
        }
        dead
    }

    fn life(&self, id: u64) -> Option<&Life> {
        self.machines[&NodeId(id)].life.as_ref()
    }

    fn node(&self, id: u64) -> &Arc<Node> {
        let started = self.life(id).and_then(|life| life.started.as_ref());
        &started.expect("the node runs").0
    }

    /// Calls `question` with the control of a node, in that node's process.
    fn ask<T>(&self, id: u64, question: impl AsyncFnOnce(&Control) -> T) -> T {
        let life = self.life(id).expect("the node runs");
        let (_, control) = life.started.as_ref().expect("it got that far");
        life.process.block_on(question(control))
    }

    /// Waits until node 3 reports a healthy cluster of all nodes, and restarts the `victim` whenever its disk fails.
    fn settle(&mut self, victim: u64) {
        let deadline = now() + TIMEOUT;
        loop {
            self.restart_if_failed(victim);
            let revision = self.node(3).directory().revision();
            let status = self.ask(3, async |control| control.status().await);
            if status.is_complete() && status.nodes.len() == self.machines.len() {
                // Node 3's catalog cache may have been older than that of other nodes. Only a report from the newest
                // revision counts.
                let newest = self.ask(3, async |control| control.node.member().newest_revision().await);
                if newest.as_ref().is_ok_and(|newest| revision >= *newest) {
                    return;
                }
            }
            assert!(now() < deadline, "not healthy: {:?}", status.problems);
            pass(LOOK_EVERY);
        }
    }

    /// Creates a hash table through node 3, and restarts the victim whenever its disk fails.
    fn create(&mut self, victim: u64, name: &str, shards: u32) {
        let deadline = now() + TIMEOUT;
        loop {
            let request = NewTable::hash(name, shards);
            match self.ask(3, async |control| control.create_table(request).await.map(|_| ())) {
                Ok(()) => return,
                Err(error) if error.reason == Reason::TableExists => return,
                Err(error) => assert!(now() < deadline, "no table: {error}"),
            }
            self.restart_if_failed(victim);
        }
    }

    fn execute(&self, id: u64, request: Request) -> Result<Response> {
        self.execute_at(id, request, None)
    }

    /// Sends a request that can state the id of its table, as some clients do.
    fn execute_at(&self, id: u64, request: Request, table: Option<TableId>) -> Result<Response> {
        let life = self.life(id).expect("the node runs");
        let node = self.node(id);
        let deadline = node.clock().now() + Duration::from_secs(3);
        let context = Context { forwarded: true, table, ..Context::new(deadline, Rank::TOP) };
        life.process.block_on(node.router().execute("t", request, context))
    }

    /// Writes a key and reads it back on the leader of its shard. (Nodes cannot forward here, since no data port is
    /// served.) Tries again, as a client does, if the leader changes.
    fn write_and_read(&self, key: &'static str) -> Result<()> {
        let value = Bytes::from_static(b"v");
        let put = Action::Put { value: value.clone(), ttl_ms: None };
        let issued_ms = self.node(3).clock().wall_ms();
        let request = RequestId { client: trivet_base::runtime::random_u64(), sequence: 1, issued_ms };
        let operations = vec![Operation { key: key.into(), action: put }];
        let write = Write { request: Some(request), conditions: vec![], operations };
        let read = Read { keys: vec![key.into()], level: ReadLevel::Linearizable, any_replica: false };
        let stray = Write { request: None, ..write.clone() };
        self.ask_leader(key, &Request::Write(write))?;
        let Response::Values(values) = self.ask_leader(key, &Request::Read(read))? else {
            panic!("a read is answered")
        };
        assert_eq!(values[0].body.as_ref().map(|found| &found.value), Some(&value));
        // A request is refused, and nothing is written, if its table id is not that of the table with this name.
        if let Some(leader) = self.leader_now(self.shard_of(key).id) {
            let refused = self.execute_at(leader, Request::Write(stray), Some(TableId(9_999)));
            assert_eq!(refused.err().map(|error| error.reason), Some(Reason::ShardNotHere));
        }
        Ok(())
    }

    /// Restarts a node, which then repeats the steps that it took last, and checks that this changes nothing.
    fn restart_changes_nothing(&mut self, id: u64) {
        let before = replicas_on(self, id);
        self.crash(id);
        self.start(id, NO_END);
        self.settle(id);
        assert_eq!(replicas_on(self, id), before);
        self.assert_equal();
    }

    /// Writes and reads all these keys.
    fn serves(&self, keys: &[&'static str]) {
        for key in keys {
            self.write_and_read(key).expect("it serves");
        }
    }

    fn ask_leader(&self, key: &'static str, request: &Request) -> Result<Response> {
        // The errors after which a client tries again: a node may not know the current leader or the current shards.
        let again = [Reason::NotLeader, Reason::NoQuorum, Reason::WrongEpoch, Reason::ShardNotHere];
        let deadline = now() + TIMEOUT;
        loop {
            // A split or merge may have given the key to another shard.
            let leader = self.leader_now(self.shard_of(key).id);
            let Some(leader) = leader else {
                assert!(now() < deadline, "nobody leads the shard of {key}");
                pass(LOOK_EVERY);
                continue;
            };
            match self.execute(leader, request.clone()) {
                Err(error) if again.contains(&error.reason) && now() < deadline => {
                    pass(LOOK_EVERY);
                }
                answer => return answer,
            }
        }
    }

    fn shards(&self) -> Vec<Arc<ShardDescriptor>> {
        let directory = self.node(3).directory();
        directory.table_by_name("t").expect("the table").shards.iter().cloned().collect()
    }

    fn shard_of(&self, key: &str) -> Arc<ShardDescriptor> {
        let directory = self.node(3).directory();
        let table = directory.table_by_name("t").expect("the table");
        table.shards.locate(&table.layout.encode(&Bytes::copy_from_slice(key.as_bytes()))).clone()
    }

    fn leader_now(&self, shard: ShardId) -> Option<u64> {
        let leads = |id: &u64| {
            let started = self.life(*id).and_then(|life| life.started.as_ref());
            started.is_some_and(|(node, _)| node.replicas().get(shard).is_some_and(|replica| replica.is_leader()))
        };
        self.machines.keys().map(|node| node.0).find(|id| leads(id))
    }

    fn leader_of(&self, shard: ShardId) -> u64 {
        let deadline = now() + TIMEOUT;
        loop {
            if let Some(id) = self.leader_now(shard) {
                return id;
            }
            assert!(now() < deadline, "{shard} has no leader");
            pass(LOOK_EVERY);
        }
    }

    /// Waits until all replicas of every shard have the same content.
    fn assert_equal(&self) {
        for shard in self.shards() {
            let deadline = now() + TIMEOUT;
            loop {
                let report = self.ask(3, async |control| control.checksum(shard.id).await);
                if report.as_ref().is_ok_and(|report| report.equal && report.replicas.len() == 3) {
                    break;
                }
                assert!(now() < deadline, "{report:?}");
                pass(LOOK_EVERY);
            }
        }
    }
}

impl Drop for House {
    fn drop(&mut self) {
        for id in self.machines.keys().copied().collect::<Vec<_>>() {
            self.crash(id.0);
        }
    }
}

fn replicas_on(house: &House, node: u64) -> Vec<ReplicaId> {
    let on_node = |shard: &Arc<ShardDescriptor>| shard.replica_on(NodeId(node)).map(|replica| replica.id);
    house.shards().iter().filter_map(on_node).collect()
}

#[test]
fn bootstrap_and_table_creation_complete_after_a_crash_at_any_step() {
    // The disk of the first initial member fails in every other round, and the disk of a node that joins it in the
    // others. The limits on writes are close together at first, because most steps are among the first writes.
    for (round, writes) in [0, 1, 2, 3, 4, 5, 7, 9, 12, 16, 22, 30].into_iter().enumerate() {
        let victim = 1 + round as u64 % 2;
        let mut house = House::new();
        for id in 1..=3 {
            house.start(id, if id == victim { writes } else { NO_END });
        }
        house.settle(victim);
        house.create(victim, "t", 2);
        house.settle(victim);
        let clusters: Vec<_> =
            (1..=3).map(|id| house.node(id).member().identity().expect("a member").cluster).collect();
        assert!(clusters.iter().all(|cluster| *cluster == clusters[0]), "one cluster, not {clusters:?}");
        house.write_and_read("k").expect("it serves");
        house.assert_equal();
        // The node repeats its steps at a restart. They must not change anything.
        let before = replicas_on(&house, victim);
        house.crash(victim);
        house.start(victim, NO_END);
        house.settle(victim);
        assert_eq!(replicas_on(&house, victim), before, "{writes} writes");
    }
}

#[test]
fn the_repair_of_a_wiped_node_completes_after_a_crash_at_any_step() {
    let mut house = House::founded();
    house.create(2, "t", 2);
    house.settle(2);
    for writes in [0, 1, 2, 4, 7, 11, 17] {
        house.write_and_read("k").expect("it serves");
        let before = replicas_on(&house, 2);
        house.wipe(2);
        house.start(2, writes);
        house.settle(2);
        let deadline = now() + TIMEOUT;
        while replicas_on(&house, 2).iter().any(|replica| before.contains(replica)) {
            assert!(now() < deadline, "the replicas of the lost disk are still wanted");
            house.restart_if_failed(2);
            pass(LOOK_EVERY);
        }
        house.settle(2);
        house.assert_equal();
    }
}

#[test]
fn a_split_completes_after_a_crash_at_any_step() {
    let mut house = House::founded();
    // Together, these limits on writes make the disk fail at every step of the leader and of a follower.
    for (round, writes) in [0, 1, 2, 3, 4, 6, 8, 11].into_iter().enumerate() {
        if round > 0 {
            house.drop_table("t");
        }
        house.create(1, "t", 1);
        house.settle(1);
        let parent = house.shards()[0].id;
        house.serves(&["a", "b", "c", "d"]);
        let leader = house.leader_of(parent);
        let victim = if round % 2 == 0 { leader } else { leader % 3 + 1 };
        let asked = victim % 3 + 1;
        house.limit(victim, writes);
        let deadline = now() + TIMEOUT;
        loop {
            let half = SplitPoint::Slot(Slot(0x8000));
            match house.ask(asked, async |control| control.split_shard(parent, half, false).await) {
                Ok(SplitReport { left, right }) => {
                    assert_eq!((left.id, &left.end, left.epoch), (parent, &right.start, right.epoch));
                    break;
                }
                Err(error) => assert!(now() < deadline, "not split: {error}"),
            }
            house.restart_if_failed(victim);
        }
        house.limit(victim, NO_END);
        house.settle(victim);
        assert_eq!(house.shards().len(), 2, "{writes} writes");
        house.serves(&["a", "b", "c", "d", "e", "f", "g", "h"]);
        house.assert_equal();
        house.restart_changes_nothing(victim);
    }
}

#[test]
fn a_wiped_node_gets_both_parts_of_a_shard_that_was_split_during_its_outage() {
    let mut house = House::founded();
    house.create(1, "t", 1);
    house.settle(1);
    let parent = house.shards()[0].id;
    house.serves(&["a", "b", "c", "d"]);
    let victim = if house.leader_of(parent) == 1 { 2 } else { 1 };
    house.crash(victim);
    let report = house.ask(3, async |control| control.split_shard(parent, SplitPoint::Middle, false).await);
    let SplitReport { right, .. } = report.expect("two of three split it");
    house.write_and_read("e").expect("both parts serve");
    house.wipe(victim);
    house.start(victim, NO_END);
    house.settle(victim);
    house.assert_equal();
    // The new shards can be split again, even by a request to the node that was down.
    let report = house.ask(victim, async |control| control.split_shard(right.id, SplitPoint::Middle, false).await);
    report.expect("a split can be requested through the node that was wiped");
    house.settle(victim);
    assert_eq!(house.shards().len(), 3);
    house.assert_equal();
}

#[test]
fn an_invalid_split_is_refused_and_changes_nothing() {
    let mut house = House::founded();
    house.create(1, "t", 2);
    house.settle(1);
    let shards = house.shards();
    let refused = |shard: ShardId, at: SplitPoint, dry_run: bool| {
        let report = house.ask(2, async |control| control.split_shard(shard, at, dry_run).await);
        report.expect_err("refused").reason
    };
    for dry_run in [true, false] {
        assert_eq!(refused(ShardId(99), SplitPoint::Middle, dry_run), Reason::UnknownShard);
        assert_eq!(refused(ShardId::SYSTEM, SplitPoint::Key("node/".into()), dry_run), Reason::InvalidRequest);
        assert_eq!(refused(shards[0].id, SplitPoint::Slot(Slot(0)), dry_run), Reason::InvalidRequest);
        assert_eq!(refused(shards[0].id, SplitPoint::Slot(Slot(0x9000)), dry_run), Reason::InvalidRequest);
        assert_eq!(refused(shards[0].id, SplitPoint::Slot(Slot(0x8000)), dry_run), Reason::InvalidRequest, "its end");
        assert_eq!(refused(shards[0].id, SplitPoint::Middle, dry_run), Reason::InvalidRequest, "it is empty");
    }
    let report =
        house.ask(2, async |control| control.split_shard(shards[0].id, SplitPoint::Slot(Slot(0x4000)), true).await);
    assert_eq!(report.expect("possible").left.epoch.0, 2);
    assert_eq!(house.shards(), shards);
}

/// An isolated node may still know a dropped table whose name another table has now.
#[test]
fn an_isolated_node_does_not_describe_a_table_from_its_cache() {
    let mut house = House::founded();
    house.create(1, "t", 1);
    house.settle(1);
    let describe = |house: &House| house.ask(3, async |control| control.describe_table("t").await);
    assert!(describe(&house).is_ok());
    house.crash(1);
    house.crash(2);
    let refused = describe(&house).expect_err("no node can report the newest revision").reason;
    assert!(matches!(refused, Reason::NoQuorum | Reason::NotReady | Reason::NotLeader), "{refused:?}");
    assert_eq!(house.shards().len(), 1, "node 3 still knows the table from its cache");
    house.start(1, NO_END);
    house.start(2, NO_END);
    house.settle(1);
    assert!(describe(&house).is_ok());
}

#[test]
fn a_join_request_is_forwarded_at_most_once() {
    let house = House::founded();
    let leader = house.leader_of(ShardId::SYSTEM);
    let follower = leader % 3 + 1;
    // A join request comes from a new node, or from a member that forwards it because it believes that the receiver is
    // the leader. A forwarded request must not be forwarded again. Otherwise two members that believe this of each
    // other would forward it for ever. And a member that believes itself to be the leader, between two elections, would
    // recurse until its stack overflows.
    let join = |id: u64, passed_on: bool| {
        let row = house.node(follower).member().row();
        let body = ask::encode(&JoinAsk { cluster: None, row, passed_on, level: Level::NEWEST });
        house.ask(id, async |control| control.answer(JoinAsk::KIND, body).await)
    };
    assert!(matches!(ask::decode(&join(follower, false).expect("passed on")), Ok(JoinAnswer::Member { .. })));
    assert!(matches!(ask::decode(&join(leader, true).expect("it leads")), Ok(JoinAnswer::Member { .. })));
    let refused = join(follower, true).expect_err("it does not lead");
    assert_eq!((refused.reason, refused.leader), (Reason::NotLeader, Some(NodeId(leader))));
}

#[test]
fn a_new_shard_starts_even_if_the_replica_that_should_bootstrap_it_is_lost() {
    let mut house = House::founded();
    house.crash(2);
    // The crashed node is the one that should bootstrap the shards. This happens if a node fails just when it is chosen
    // for that.
    let new = change::NewTable {
        name: "t".to_owned(),
        partitioning: Partitioning::Hash,
        shards: 3,
        split_points: Vec::new(),
        replication: 3,
        desired_replication: 3,
        read_replicas: 0,
        read_replica_zone: None,
        history_ms: 0,
        default_ttl_ms: None,
        view: None,
        empties: false,
        set: None,
    };
    let nodes = [2, 1, 3].map(NodeId).to_vec();
    let build = |directory: &Directory| {
        let placed = |shards: &[ShardId]| Ok(shards.iter().map(|_| nodes.clone()).collect());
        change::create_table(directory, &new, placed).map(|creation| Some(((), creation.write)))
    };
    let deadline = now() + TIMEOUT;
    while ![1, 3].iter().any(|&id| house.ask(id, async |control| control.writer.change(build).await).is_ok()) {
        assert!(now() < deadline, "the table is not created");
        pass(LOOK_EVERY);
    }
    house.wipe(2);
    house.start(2, NO_END);
    house.settle(2);
    let replaced = |shard: &Arc<ShardDescriptor>| shard.replicas.iter().all(|replica| replica.id != shard.founders[0]);
    assert!(house.shards().iter().all(replaced), "the lost replicas were the initial members of the shards");
    for key in ["a", "b", "c", "d", "e", "f", "g"] {
        house.write_and_read(key).expect("every shard serves");
    }
    house.assert_equal();
}

#[test]
fn a_returning_node_gets_its_replicas_of_tables_created_while_it_was_down() {
    let mut house = House::founded();
    house.crash(2);
    let deadline = now() + TIMEOUT;
    while [1, 3].iter().any(|&id| house.node(id).member().is_alive(NodeId(2))) {
        assert!(now() < deadline, "it is not missed");
        pass(LOOK_EVERY);
    }
    house.create(2, "t", 4);
    for shard in house.shards() {
        assert_eq!(shard.replicas.len(), 3, "{shard:?}");
        assert_ne!(shard.replicas[0].node, NodeId(2), "the bootstrapping replica is on the stopped node");
    }
    house.write_and_read("before").expect("two of three serve");
    house.start(2, NO_END);
    house.settle(2);
    house.write_and_read("after").expect("all serve");
    house.assert_equal();
}

#[test]
fn a_node_low_on_disk_space_leads_no_shard_and_writes_fail_when_all_nodes_are_low() {
    let mut house = House::founded();
    house.create(1, "t", 3);
    house.settle(1);
    let set_free = |house: &House, id: u64, mib: u64| house.machines[&NodeId(id)].memory.set_free_bytes(mib << 20);
    let until = |house: &House, what: &str, so: &dyn Fn(&House) -> bool| {
        let deadline = now() + TIMEOUT;
        while !so(house) {
            assert!(now() < deadline, "{what}");
            pass(LOOK_EVERY);
        }
    };
    let leads =
        |house: &House, id: u64| house.node(id).replicas().all().iter().filter(|shard| shard.is_leader()).count();

    set_free(&house, 1, 200);
    until(&house, "node 1 yields", &|house| leads(house, 1) == 0 && leads(house, 2) + leads(house, 3) == 4);
    assert_eq!(house.node(1).fitness().space().check().expect_err("too little").reason, Reason::DiskFull);
    house.write_and_read("k").expect("the others serve");
    let steps = house.ask(3, async |control| control.balance(None).await).expect("a report").steps;
    assert!(steps.iter().all(|step| !step.contains("node 1")), "{steps:?}");

    for id in [2, 3] {
        set_free(&house, id, 100);
        until(&house, "it is noticed", &|house| house.node(id).fitness().space().check().is_err());
    }
    let refused = house.write_and_read("k").expect_err("no room anywhere");
    assert_eq!(refused.reason, Reason::DiskFull, "{refused}");
    let read = Read { keys: vec!["k".into()], level: ReadLevel::Linearizable, any_replica: false };
    until(&house, "reads go on", &|house| {
        house.execute(house.leader_of(house.shard_of("k").id), Request::Read(read.clone())).is_ok()
    });
    let status = house.ask(3, async |control| control.status().await);
    assert_eq!(status.problems.iter().filter(|problem| problem.contains("disk is nearly full")).count(), 3);

    for id in 1..=3 {
        set_free(&house, id, 10_000);
    }
    house.settle(1);
    until(&house, "writes go on", &|house| house.write_and_read("k").is_ok());
}
