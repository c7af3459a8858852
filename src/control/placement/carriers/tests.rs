//! Runs the planner on a cluster that carries out every step at once.

use super::*;
use crate::placement::homes::Home;

struct Cluster {
    planner: Planner,
    sizes: Sizes,
    shards: Vec<Shard>,
    carriers: Vec<Carrier>,
    seconds: u64,
}

fn group(id: u64, nodes: [u64; 3], leader: u64) -> Group {
    let members = nodes.map(|node| (NodeId(node), true)).to_vec();
    Group { id: ShardId(id), members, leader: Some(NodeId(leader)), is_steady: true, is_hot: false }
}

impl Cluster {
    /// One shard for each set of nodes, with ids from 1.
    fn of(sets: &[[u64; 3]]) -> Cluster {
        let shard = |(&nodes, id): (&[u64; 3], u64)| Shard {
            group: group(id, nodes, nodes[0]),
            carrier: None,
            epoch: Epoch(1),
            has_left: false,
            bytes: 1,
            load: 100,
        };
        let shards = sets.iter().zip(1..).map(shard).collect();
        Cluster { planner: Planner::default(), sizes: Sizes::default(), shards, carriers: Vec::new(), seconds: 0 }
    }

    /// Makes each list of shards a family with one home.
    fn bind(&mut self, families: &[&[u64]]) {
        let home =
            |ids: &[u64]| Home { voters: FIRST.map(NodeId).into(), shards: ids.iter().copied().map(ShardId).collect() };
        let bound = families.concat().into_iter().map(ShardId).collect();
        let families = families.iter().map(|ids| vec![home(ids)]).collect();
        self.planner.arrange(Arrangement { families, bound, ..Arrangement::default() });
    }

    /// Plans once a second, and returns the number of steps.
    fn run(&mut self, seconds: u64) -> usize {
        let mut steps = 0;
        for _ in 0..seconds {
            self.seconds += 1;
            let plan = self.planner.plan(&self.shards, &self.carriers, &self.sizes, Duration::from_secs(self.seconds));
            steps += plan.steps.len();
            plan.steps.into_iter().for_each(|step| self.take(step));
        }
        steps
    }

    fn take(&mut self, step: Step) {
        match step {
            Step::Create(like, leader) => {
                let id = ShardId(1_000 * self.seconds + like.0);
                let group = Group { id, leader: Some(leader), ..self.shard(like).group.clone() };
                self.carriers.push(Carrier { group, is_changing: false, needs_snapshot: false });
            }
            Step::Join(carrier, shards) => shards.into_iter().for_each(|id| self.shard(id).carrier = Some(carrier)),
            Step::Leave(shards) => shards.into_iter().for_each(|id| {
                let shard = self.shard(id);
                shard.carrier = None;
                shard.has_left = true;
            }),
            Step::Transfer(carrier, to) => {
                self.carriers
                    .iter_mut()
                    .filter(|one| one.group.id == carrier)
                    .for_each(|one| one.group.leader = Some(to));
            }
            Step::Remove(carrier) => self.carriers.retain(|one| one.group.id != carrier),
        }
        for shard in &mut self.shards {
            if let Some(id) = shard.carrier {
                let carrier = self.carriers.iter().find(|one| one.group.id == id).expect("a guest has a carrier");
                assert_eq!(shard.group.members, carrier.group.members);
                shard.group.leader = carrier.group.leader;
            }
        }
    }

    fn shard(&mut self, id: ShardId) -> &mut Shard {
        &mut self.shards[usize::try_from(id.0 - 1).unwrap()]
    }

    /// The guests of each carrier.
    fn guests(&self) -> Vec<Vec<u64>> {
        let of = |carrier: &Carrier| {
            let guests = self.shards.iter().filter(|shard| shard.carrier == Some(carrier.group.id));
            guests.map(|shard| shard.group.id.0).collect()
        };
        self.carriers.iter().map(of).collect()
    }
}

const FIRST: [u64; 3] = [1, 2, 3];

#[test]
fn calm_shards_on_the_same_nodes_share_a_carrier_and_a_lone_shard_gets_none() {
    let mut cluster = Cluster::of(&[FIRST, [1, 2, 4], FIRST, [2, 3, 4], [1, 2, 4], FIRST]);
    cluster.shard(ShardId(6)).group.is_steady = false;
    assert_eq!(cluster.run(2), 0, "the shards have not been calm for long enough");
    cluster.run(5);
    assert_eq!(cluster.guests(), [[1, 3], [2, 5]]);
    assert_ne!(cluster.carriers[0].group.leader, cluster.carriers[1].group.leader);
    assert_eq!(cluster.run(100), 0);
}

#[test]
fn a_shard_that_has_left_waits_longer_and_an_empty_carrier_is_removed() {
    let mut cluster = Cluster::of(&[FIRST; 2]);
    cluster.run(5);
    cluster.take(Step::Leave(vec![ShardId(1)]));
    assert_eq!(cluster.run(15), 0);
    cluster.run(10);
    assert_eq!(cluster.guests(), [[1, 2]]);
    cluster.sizes.gather_after = None;
    cluster.run(3);
    assert!(cluster.carriers.is_empty());
}

#[test]
fn a_hot_carrier_splits_by_load_and_its_parts_merge_when_it_has_long_been_cool() {
    let mut cluster = Cluster::of(&[FIRST; 4]);
    cluster.run(5);
    cluster.carriers[0].group.is_hot = true;
    assert_eq!(cluster.run(9), 0, "a short peak changes nothing");
    cluster.run(1);
    cluster.carriers[0].group.is_hot = false;
    assert_eq!(cluster.guests(), [[3, 4]]);
    cluster.run(3_000);
    assert_eq!(cluster.guests(), [[3, 4], [1, 2]]);
    assert_ne!(cluster.carriers[0].group.leader, cluster.carriers[1].group.leader);
    cluster.run(1_000);
    assert_eq!(cluster.guests(), [[1, 2, 3, 4]]);
}

#[test]
fn a_guest_with_most_of_the_load_leaves_alone_and_stays_alone() {
    let mut cluster = Cluster::of(&[FIRST; 4]);
    cluster.run(5);
    cluster.shard(ShardId(3)).load = 10_000;
    cluster.carriers[0].group.is_hot = true;
    cluster.run(10);
    cluster.carriers[0].group.is_hot = false;
    cluster.shard(ShardId(3)).group.is_hot = true;
    cluster.run(5_000);
    assert_eq!(cluster.guests(), [[1, 2, 4]]);
}

#[test]
fn a_carrier_with_too_many_bytes_splits_once() {
    let mut cluster = Cluster::of(&[FIRST; 6]);
    cluster.run(5);
    cluster.shards.iter_mut().for_each(|shard| shard.bytes = BYTES_MAX / 5);
    cluster.run(60);
    assert_eq!(cluster.guests(), [[4, 5, 6], [1, 2, 3]]);
    assert_eq!(cluster.run(5_000), 0);
}

#[test]
fn the_guests_of_a_large_carrier_leave_if_a_member_needs_a_snapshot() {
    let mut cluster = Cluster::of(&[FIRST; 2]);
    cluster.run(5);
    cluster.carriers[0].needs_snapshot = true;
    assert_eq!(cluster.run(5), 0, "a small carrier is sent whole");
    cluster.shard(ShardId(1)).bytes = SNAPSHOT_BYTES_MAX;
    cluster.run(3);
    assert!(cluster.carriers.is_empty() && cluster.shards.iter().all(|shard| shard.carrier.is_none()));
}

#[test]
fn bound_shards_stay_on_a_hot_carrier_and_return_soon_after_a_change() {
    let mut cluster = Cluster::of(&[FIRST; 5]);
    cluster.bind(&[&[1, 2, 3]]);
    cluster.run(10);

    cluster.carriers[0].group.is_hot = true;
    cluster.run(100);
    assert_eq!(cluster.guests(), [vec![1, 2, 3], vec![4, 5]]);

    cluster.take(Step::Leave(vec![ShardId(2)]));
    cluster.shard(ShardId(2)).group = Group { is_hot: true, ..group(2, FIRST, 3) };
    cluster.run(3);
    assert_eq!(cluster.guests()[0], [1, 2, 3]);

    cluster.bind(&[&[1, 2, 3, 4]]);
    cluster.run(5);
    assert_eq!(cluster.guests(), [vec![1, 2, 3, 4], vec![5]]);
    assert_eq!(cluster.run(100), 0);
}

#[test]
fn two_families_share_a_carrier_unless_it_has_been_hot() {
    let mut cluster = Cluster::of(&[FIRST; 4]);
    cluster.bind(&[&[1, 2], &[3, 4]]);
    cluster.run(10);
    assert_eq!(cluster.guests(), [[1, 2, 3, 4]]);

    cluster.carriers[0].group.is_hot = true;
    cluster.run(30);
    assert_eq!(cluster.guests(), [[1, 2], [3, 4]]);
    assert_ne!(cluster.carriers[0].group.leader, cluster.carriers[1].group.leader);

    cluster.carriers[0].group.is_hot = false;
    cluster.run(3_700);
    assert_eq!(cluster.guests(), [[1, 2, 3, 4]]);
}
