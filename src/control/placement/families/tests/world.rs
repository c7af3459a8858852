//! A naive cluster that carries out the steps of the three planners, and judges the result slot by slot.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use trivet_base::types::{Epoch, NodeId, ShardId, TableId};
use trivet_node::SpaceReport;

use super::super::survey::voters_of;
use super::super::{Family, FamilyPlanner, SLOTS, Situation};
use crate::placement::balance::simulation::Cluster;
use crate::placement::balance::{self, Faults, NodeState, ShardEntry, Step};
use crate::placement::carriers::{self, Carrier, Group};
use crate::placement::disks::Disks;
use crate::placement::homes::Arrangement;
use crate::placement::sizing::Sizes;

pub const GIB: u64 = 1 << 30;
/// The requests per second that make a log hot.
pub const HOT: u64 = 10_000;
/// The table outside the family.
const STRANGER: u32 = 99;
/// The cluster has settled after this many rounds without a step. Only `merge_after` is a longer wait.
const QUIET_ROUNDS: u32 = 14;
const ROUNDS_MAX: u32 = 600;

pub struct World {
    pub cluster: Cluster,
    pub family: Family,
    /// Requests per second to the family.
    pub load: u64,
    /// The size of one copy of the family.
    pub bytes: u64,
    /// The sizes of the disks that have a limit.
    pub disks: BTreeMap<NodeId, u64>,
    pub not_leading: BTreeSet<NodeId>,
    pub hot_keys: BTreeSet<ShardId>,
    pub now: Duration,
    /// The slots of all moved replicas of the family.
    pub moved_slots: usize,
    zones: u64,
    planner: FamilyPlanner,
    carrier_planner: carriers::Planner,
    carriers: BTreeMap<ShardId, Group>,
    last_id: u64,
}

impl World {
    /// A cluster with a new family, whose members were placed one by one with these numbers of shards.
    pub fn new(nodes: u64, zones: u64, members: &[u32]) -> World {
        let mut world = World {
            cluster: Cluster::default(),
            family: Family::default(),
            load: 0,
            bytes: GIB,
            disks: BTreeMap::new(),
            not_leading: BTreeSet::new(),
            hot_keys: BTreeSet::new(),
            now: Duration::ZERO,
            moved_slots: 0,
            zones,
            planner: FamilyPlanner::default(),
            carrier_planner: carriers::Planner::default(),
            carriers: BTreeMap::new(),
            last_id: 0,
        };
        world.add_nodes(nodes);
        world.cluster.add_table(STRANGER, 3, 3).unwrap();
        world.round();

        members.iter().for_each(|&shards| world.add_member(shards));
        world
    }

    pub fn add_nodes(&mut self, count: u64) {
        let first = self.cluster.inventory.nodes.len() as u64 + 1;
        (first..first + count).for_each(|id| self.cluster.add_node(id, &format!("z{}", id % self.zones), 1, false));
    }

    pub fn add_member(&mut self, shards: u32) {
        let table = TableId(self.family.tables.len() as u32 + 1);
        self.family.tables.insert(table);
        self.cluster.add_table(table.0, shards.into(), 3).unwrap();
        for (at, shard) in (0..).zip(self.cluster.inventory.shards.iter().filter(|shard| shard.table == table)) {
            self.family.slots.insert(shard.shard, at * SLOTS / shards..(at + 1) * SLOTS / shards);
        }
    }

    /// Lets another node plan, which knows nothing of the former decisions.
    pub fn change_planner(&mut self) {
        self.planner = FamilyPlanner::default();
        self.carrier_planner = carriers::Planner::default();
    }

    pub fn serving(&self) -> Vec<NodeId> {
        let serving = self.cluster.inventory.nodes.iter().filter(|node| node.standing == NodeState::Serving);
        serving.map(|node| node.node).collect()
    }

    pub fn members(&self) -> impl Iterator<Item = &ShardEntry> {
        self.cluster.inventory.shards.iter().filter(|shard| self.family.tables.contains(&shard.table))
    }

    /// The numbers of the family's carriers, of its sets of nodes, and of its leaders.
    pub fn spread(&self) -> (usize, usize, usize) {
        let carriers: BTreeSet<_> = self.members().map(|shard| shard.carrier).collect();
        let sets: BTreeSet<_> = self.members().map(voters_of).collect();
        let leaders: BTreeSet<_> = self.members().map(|shard| shard.leader).collect();
        (carriers.len(), sets.len(), leaders.len())
    }

    pub fn bytes_on(&self, node: NodeId) -> u64 {
        let held = self.cluster.inventory.shards.iter().filter(|shard| voters_of(shard).contains(&node));
        held.map(|shard| shard.bytes).sum()
    }

    /// Runs until nothing changes any more, and checks the result. Returns the last round with a step.
    pub fn settle(&mut self) -> u32 {
        let mut last = 0;
        for round in 1..ROUNDS_MAX {
            if self.round() > 0 {
                last = round;
            } else if round >= last + QUIET_ROUNDS {
                self.check();
                return last;
            }
        }
        panic!("the placement keeps changing: {:?}", self.planner);
    }

    fn check(&self) {
        let serving = self.serving();
        let zones: BTreeSet<u64> = serving.iter().map(|node| node.0 % self.zones).collect();
        for shard in &self.cluster.inventory.shards {
            let copies = shard.desired.min(serving.len());
            assert_eq!(self.cluster.zones_of(shard), (copies.min(zones.len()), copies), "{shard:?}");
        }

        // Wherever a shard begins, all members have that slot on its carrier.
        let hashed = || self.members().filter_map(|shard| Some((shard, self.family.slots.get(&shard.shard)?)));
        for (shard, slots) in hashed() {
            let beside = hashed().filter(|(_, other)| other.contains(&slots.start));
            let carriers: BTreeSet<_> = beside.map(|(other, _)| other.carrier).collect();
            assert!(shard.carrier.is_some() && carriers.len() == 1, "slot {}: {carriers:?}", slots.start);
        }
    }

    /// One second of the cluster. Returns the number of steps.
    pub fn round(&mut self) -> usize {
        self.now += Duration::from_secs(1);
        let all_slots = u64::from(SLOTS) * self.family.tables.len() as u64;
        for shard in &mut self.cluster.inventory.shards {
            let Some(slots) = self.family.slots.get(&shard.shard) else { continue };
            shard.load = self.load * slots.len() as u64 / all_slots;
            shard.bytes = self.bytes * slots.len() as u64 / all_slots;
        }

        let inventory = &self.cluster.inventory;
        let space =
            |node: NodeId, size: u64| SpaceReport { free: size.saturating_sub(self.bytes_on(node)), reserve: GIB / 4 };
        let disks = Disks::new(self.disks.iter().map(|(&node, &size)| (node, space(node, size))), inventory);
        let faults = Faults { disks, not_leading: self.not_leading.clone(), ..Faults::default() };
        let sizes = Sizes {
            split_load: HOT,
            split_for_work: false,
            split_observations: 3,
            gather_after: Some(Duration::from_secs(1)),
            ..Sizes::default()
        };

        let situation =
            Situation { inventory, faults: &faults, sizes: &sizes, hot_keys: &self.hot_keys, now: self.now };
        let arrangement = self.planner.plan(std::slice::from_ref(&self.family), &situation);
        let steps = balance::plan_around(&faults, &arrangement, inventory, &self.cluster.bounds).steps;

        // A change of replicas keeps its shard busy for one further round.
        self.cluster.inventory.shards.iter_mut().for_each(|shard| shard.busy = false);
        steps.iter().for_each(|step| self.take(*step));
        arrangement.cuts.iter().for_each(|&(shard, slot)| self.cut(shard, slot.0.into()));
        steps.len() + arrangement.cuts.len() + self.change_carriers(arrangement, &sizes)
    }

    fn take(&mut self, step: Step) {
        let mut shard = self.cluster.shard(step.shard()).clone();
        match step {
            Step::Transfer { to, .. } => return self.transfer(shard.carrier.unwrap_or(shard.shard), to),
            Step::Add { to, .. } => shard.replicas.push(self.cluster.replica(to, true)),
            Step::Remove { replica, .. } => shard.replicas.retain(|one| one.replica != replica),
            Step::Move { replica, to, .. } => {
                assert!(self.serving().contains(&to) && !voters_of(&shard).contains(&to), "{step}");
                self.cluster.node(to.0).spare = false;
                self.moved_slots += self.family.slots.get(&shard.shard).map_or(0, |slots| slots.len());

                let moved = shard.replicas.iter_mut().find(|one| one.replica == replica).unwrap();
                shard.leader = shard.leader.map(|leader| if leader == moved.node { to } else { leader });
                moved.node = to;
            }
        }
        *self.cluster.shard(step.shard()) = ShardEntry { carrier: None, busy: true, ..shard };
    }

    fn transfer(&mut self, log: ShardId, to: NodeId) {
        assert!(!self.not_leading.contains(&to), "{to} must not lead");
        self.carriers.entry(log).and_modify(|carrier| carrier.leader = Some(to));
        let shards = self.cluster.inventory.shards.iter_mut();
        shards.filter(|shard| shard.carrier.unwrap_or(shard.shard) == log).for_each(|shard| shard.leader = Some(to));
    }

    fn cut(&mut self, shard: ShardId, at: u32) {
        let child = ShardId(self.cluster.inventory.shards.len() as u64 + 1);
        let slots = self.family.slots[&shard].clone();
        assert!(slots.start < at && at < slots.end);
        self.family.slots.extend([(shard, slots.start..at), (child, at..slots.end)]);

        let parent = self.cluster.shard(shard);
        parent.carrier = None;
        parent.busy = true;
        let child = ShardEntry { shard: child, ..parent.clone() };
        self.cluster.inventory.shards.push(child);
    }

    fn group_of(&self, shard: &ShardEntry) -> Group {
        let members = voters_of(shard).into_iter().map(|node| (node, true)).collect();
        self.judged(Group { id: shard.shard, members, leader: shard.leader, is_steady: !shard.busy, is_hot: false })
    }

    fn judged(&self, group: Group) -> Group {
        let serves = |&(node, _): &(NodeId, bool)| {
            self.cluster.inventory.nodes[node.0 as usize - 1].standing == NodeState::Serving
        };
        Group { is_steady: group.is_steady && group.members.iter().all(serves), ..group }
    }

    fn change_carriers(&mut self, arrangement: Arrangement, sizes: &Sizes) -> usize {
        let shard = |entry: &ShardEntry| {
            let ShardEntry { carrier, bytes, load, .. } = *entry;
            carriers::Shard { group: self.group_of(entry), carrier, epoch: Epoch(1), has_left: false, bytes, load }
        };
        let carrier = |group: &Group| {
            let load: u64 =
                self.members().filter(|shard| shard.carrier == Some(group.id)).map(|shard| shard.load).sum();
            let group = self.judged(Group { is_hot: load > HOT, ..group.clone() });
            Carrier { group, is_changing: false, needs_snapshot: false }
        };
        let shards: Vec<_> = self.cluster.inventory.shards.iter().map(shard).collect();
        let known: Vec<_> = self.carriers.values().map(carrier).collect();

        self.carrier_planner.avoid_leaders(self.not_leading.clone());
        self.carrier_planner.arrange(arrangement);
        let steps = self.carrier_planner.plan(&shards, &known, sizes, self.now).steps;
        let group_of = |id: ShardId| &shards.iter().find(|shard| shard.group.id == id).unwrap().group;
        for step in steps.iter().cloned() {
            match step {
                carriers::Step::Create(like, leader) => {
                    self.last_id += 1;
                    let id = ShardId(1_000_000 + self.last_id);
                    self.carriers.insert(id, Group { id, leader: Some(leader), ..group_of(like).clone() });
                }
                carriers::Step::Join(carrier, guests) => {
                    for guest in guests {
                        assert_eq!(group_of(guest).members, self.carriers[&carrier].members);
                        assert_eq!(self.cluster.shard(guest).carrier.replace(carrier), None);
                        self.cluster.shard(guest).leader = self.carriers[&carrier].leader;
                    }
                }
                carriers::Step::Leave(guests) => {
                    guests.into_iter().for_each(|id| self.cluster.shard(id).carrier = None)
                }
                carriers::Step::Transfer(carrier, to) => self.transfer(carrier, to),
                carriers::Step::Remove(carrier) => drop(self.carriers.remove(&carrier)),
            }
        }
        steps.len()
    }
}
