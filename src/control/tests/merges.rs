//! Merges of adjacent shards while nodes crash, move replicas or lose their disks.

use trivet_base::types::{NodeId, Reason, ShardId, Slot};
use trivet_wire::admin::{SplitPoint, SplitReport};

use super::world::{now, pass};
use super::{House, LOOK_EVERY, NO_END, TIMEOUT};

const KEYS: [&str; 8] = ["a", "b", "c", "d", "e", "f", "g", "h"];

/// Requests a merge through the node `asked` until it is accepted, and restarts the victim whenever its disk fails.
fn want_merge(house: &mut House, victim: u64, asked: u64, left: ShardId, right: ShardId) {
    let deadline = now() + TIMEOUT;
    while let Err(error) = house.ask(asked, async |control| control.merge_shards(left, right, false).await) {
        // The first attempt may have completed the merge already.
        if error.reason == Reason::UnknownShard {
            return;
        }
        assert!(now() < deadline, "not wanted: {error}");
        house.restart_if_failed(victim);
    }
}

/// Waits until the catalog lists this many shards of the table and no replica of `right` is stored anywhere. If the
/// merge was aborted because a member crashed while the right shard was sealed, it is requested again.
fn until_merged(house: &mut House, victim: u64, left: ShardId, right: ShardId, shards: usize) {
    let deadline = now() + TIMEOUT;
    loop {
        house.restart_if_failed(victim);
        let lives = |id: &NodeId| {
            let record = trivet_shard::Record::load(&*house.machines[id].memory, right).expect("it reads");
            record.is_some_and(|record| !record.tombstone)
        };
        // All nodes must know of the merge, because a node with an old catalog cache still sees two shards.
        let all_know = house.machines.keys().all(|id| {
            let directory = house.life(id.0).and_then(|life| life.started.as_ref()).map(|(node, _)| node.directory());
            let table = directory.as_ref().and_then(|directory| directory.table_by_name("t"));
            table.is_some_and(|table| table.shards.len() == shards)
        });
        let still: Vec<u64> = house.machines.keys().filter(|id| lives(id)).map(|id| id.0).collect();
        let directory = house.node(victim % 3 + 1).directory();
        let known = directory.table_by_name("t").map_or(0, |table| table.shards.iter().len());
        if all_know && still.is_empty() {
            return;
        }
        if directory.shard(left).is_some_and(|left| left.merge.is_none()) && directory.shard(right).is_some() {
            want_merge(house, victim, victim % 3 + 1, left, right);
        }
        if now() >= deadline {
            panic!("{known} shards, and {right} is still on {still:?}:{}", replica_states(house, &[left, right]));
        }
        pass(LOOK_EVERY);
    }
}

/// The state of the replicas of some shards, a line each, for failure messages.
fn replica_states(house: &House, shards: &[ShardId]) -> String {
    let mut text = String::new();
    for &shard in shards {
        for id in house.machines.keys().filter(|id| house.life(id.0).is_some()) {
            let node = house.node(id.0);
            let wanted = node.directory().shard(shard).cloned();
            text += &format!("\n{id}, {shard}: wanted {wanted:?}");
            if let Some(replica) = node.replicas().get(shard) {
                let state = replica.state();
                let state = (state.epoch, state.sealed_for, state.divided_at);
                text += &format!("; is {:?}, epoch, sealed, divided {state:?}", replica.group().status());
            }
        }
    }
    text
}

fn split(house: &mut House, victim: u64, asked: u64, shard: ShardId) -> SplitReport {
    let half = SplitPoint::Slot(Slot(0x8000));
    let deadline = now() + TIMEOUT;
    loop {
        match house.ask(asked, async |control| control.split_shard(shard, half.clone(), false).await) {
            Ok(report) => return report,
            Err(error) => assert!(now() < deadline, "not split: {error}"),
        }
        house.restart_if_failed(victim);
    }
}

#[test]
#[ignore = "slice models"]
fn a_merge_completes_after_a_crash_at_any_step() {
    let mut house = House::founded();
    house.create(1, "t", 1);
    house.settle(1);
    let left = house.shards()[0].id;
    house.serves(&KEYS);
    // Together, these limits on writes make a disk fail at each step of the merge. The disk belongs in turn to the left
    // shard's leader, a follower, and the right shard's leader.
    for (round, writes) in [0, 1, 2, 3, 4, 5, 6, 8, 10, 13, 17, 0, 1, 2, 3, 4, 5, 7].into_iter().enumerate() {
        let right = split(&mut house, 1, 1 + round as u64 % 3, left).right.id;
        house.settle(1);
        house.serves(&KEYS);
        let leads = house.leader_of(left);
        let follows = house.leader_of(right) % 3 + 1;
        let victim = [leads, follows, house.leader_of(right)][round % 3];
        house.limit(victim, writes);
        want_merge(&mut house, victim, victim % 3 + 1, left, right);
        until_merged(&mut house, victim, left, right, 1);
        house.limit(victim, NO_END);
        house.settle(victim);
        house.serves(&KEYS);
        house.assert_equal();
        house.restart_changes_nothing(victim);
    }
}

#[test]
fn a_merge_waits_for_a_member_that_is_down() {
    let mut house = House::founded();
    house.create(1, "t", 2);
    house.settle(1);
    let shards = house.shards();
    let left = shards[0].id;
    let right = shards[1].id;
    house.serves(&KEYS);
    let victim = if house.leader_of(left) == 1 { 2 } else { 1 };
    // All members must respond before anything is sealed. So the merge waits for a node that is down.
    house.crash(victim);
    want_merge(&mut house, victim, 3, left, right);
    assert_eq!(house.shards().len(), 2);
    house.write_and_read("a").expect("nothing is sealed");
    house.start(victim, NO_END);
    until_merged(&mut house, victim, left, right, 1);
    house.settle(victim);
    // The merged shard is split and merged again while a node is wiped.
    let right = split(&mut house, victim, 3, left).right.id;
    house.wipe(victim);
    house.start(victim, NO_END);
    want_merge(&mut house, victim, 3, left, right);
    until_merged(&mut house, victim, left, right, 1);
    house.settle(victim);
    house.serves(&KEYS);
    house.assert_equal();
}

#[test]
fn before_a_merge_the_right_shard_moves_to_the_nodes_of_the_left_one() {
    let mut house = House::of(4);
    house.ask(3, async |control| control.set_balancing(true).await).expect("paused");
    house.create(1, "t", 2);
    house.settle(1);
    house.serves(&KEYS);
    let shards = house.shards();
    let left = &shards[0];
    let right = &shards[1];
    // Node `off` has no replica of the left shard. The test makes sure that the node has a replica of the right shard.
    // During the merge, the test moves a replica of the left shard to this node.
    let off = (1..=4).find(|&id| left.replica_on(NodeId(id)).is_none()).expect("one of four");
    if right.replica_on(NodeId(off)).is_none() {
        let from = right.replicas[0].node;
        house.ask(3, async |control| control.move_shard(right.id, from, NodeId(off), false).await).expect("wanted");
        house.settle(1);
    }
    want_merge(&mut house, 1, 3, left.id, right.id);
    let refused =
        house.ask(3, async |control| control.move_shard(right.id, left.replicas[0].node, NodeId(off), false).await);
    assert!(refused.is_err(), "the right shard can move only together with the left one");
    let from = left.replicas[2].node;
    let moved = house.ask(3, async |control| control.move_shard(left.id, from, NodeId(off), false).await);
    // The move may fail: the right shard's former replica may still be on the node, or the merge may be complete.
    drop(moved);
    until_merged(&mut house, 1, left.id, right.id, 1);
    house.settle(1);
    house.serves(&KEYS);
    house.assert_equal();
}

#[test]
fn an_invalid_merge_is_refused_and_changes_nothing() {
    let mut house = House::founded();
    house.create(1, "t", 3);
    house.settle(1);
    let shards = house.shards();
    let refused = |left: ShardId, right: ShardId, dry_run: bool| {
        let answer = house.ask(2, async |control| control.merge_shards(left, right, dry_run).await);
        answer.expect_err("refused").reason
    };
    for dry_run in [true, false] {
        assert_eq!(refused(shards[0].id, shards[2].id, dry_run), Reason::InvalidRequest, "no neighbours");
        assert_eq!(refused(shards[1].id, shards[0].id, dry_run), Reason::InvalidRequest, "the other way round");
        assert_eq!(refused(shards[1].id, shards[1].id, dry_run), Reason::InvalidRequest);
        assert_eq!(refused(ShardId(99), shards[1].id, dry_run), Reason::UnknownShard);
        assert_eq!(refused(shards[1].id, ShardId(99), dry_run), Reason::UnknownShard);
        assert_eq!(refused(ShardId::SYSTEM, shards[0].id, dry_run), Reason::InvalidRequest);
    }
    let shown = house.ask(2, async |control| control.merge_shards(shards[0].id, shards[1].id, true).await);
    assert_eq!(shown.expect("possible").end, shards[1].end);
    assert_eq!(house.shards(), shards);
}
