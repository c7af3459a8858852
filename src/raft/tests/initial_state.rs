//! Groups that start with members and a state, like the child of a split shard.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::time::Duration;

use trivet_base::keyspace::{side, version};
use trivet_base::runtime;
use trivet_base::types::{NodeId, ReplicaId, Timestamp};
use trivet_storage::{Batch, Family, log_keys};

use super::{Base, Cluster, Host, On, SHARD, TestMachine, prefix, simulate, until};
use crate::types::Vote;
use crate::{InitialState, LogBounds, codec, write_first_entry};

/// Adds replica 10n on node n. With `initial`, the replica starts with one inherited payload. Otherwise it needs a
/// snapshot first.
async fn add(cluster: &mut Cluster, on: On, node: u64, initial: Option<&InitialState>) {
    let base = Base::new(on);
    if let Some(initial) = initial {
        let mut batch = Batch::new();
        initial.put(&mut batch);
        batch.put(Family::Data, version::key(&prefix(SHARD), Timestamp(1)), "inherited");
        batch.put(Family::Data, side::applied(SHARD), initial.mark());
        base.engine().write(batch).expect("written");
    }
    let (node, replica) = (NodeId(node), ReplicaId(10 * node));
    let late = initial.is_none();
    let (stall, writer, group) = cluster.start_with(node, replica, &base, late).await;
    cluster.hosts.push(Host { node, replica, base, stall, writer, group });
}

fn initial(nodes: u64) -> InitialState {
    let members: BTreeMap<ReplicaId, NodeId> = (1..=nodes).map(|node| (ReplicaId(10 * node), NodeId(node))).collect();
    let voters: BTreeSet<ReplicaId> = members.keys().copied().collect();
    InitialState::new(SHARD, &voters, &members).expect("the members are valid")
}

async fn starts_with_initial_state(on: On) {
    let initial = initial(3);
    let mut cluster = Cluster { net: Default::default(), bounds: LogBounds::default(), hosts: Vec::new() };
    for node in 1..=3 {
        add(&mut cluster, on, node, Some(&initial)).await;
    }
    let status = cluster.hosts[0].status();
    assert_eq!((status.voters.len(), status.applied, status.purged), (3, 0, Some(0)), "{status:?}");
    cluster.hosts[1].group.campaign().await.expect("it runs");
    let leader = cluster.leader().await;
    let index = cluster.write("first").await;
    let content = cluster.agree_all(index).await;
    assert_eq!(content.values().map(|value| &value[..]).collect::<Vec<_>>(), [&b"inherited"[..], b"first"]);

    // After a restart, the group behaves like any other.
    let follower = cluster.others(leader)[0];
    cluster.crash(follower, false).await;
    cluster.restart(follower).await;
    let index = cluster.write("second").await;
    assert_eq!(cluster.agree_all(index).await.len(), 3);

    // A replica without the initial state needs a snapshot, because no log contains the first entry.
    add(&mut cluster, on, 4, None).await;
    let leader = cluster.leader().await;
    cluster.hosts[leader].group.add_learner(ReplicaId(40), NodeId(4)).await.expect("added");
    let content = cluster.agree_all(index).await;
    assert_eq!(content.len(), 3, "the snapshot contains the inherited payload");
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_group_with_initial_state_can_elect_a_leader_and_add_members() {
    let _simulation = simulate();
    starts_with_initial_state(On::Memory).await;
}

#[tokio::test(start_paused = true)]
async fn a_group_with_initial_state_can_elect_a_leader_and_add_members_on_rocksdb() {
    let _simulation = simulate();
    starts_with_initial_state(On::Rocks).await;
}

#[tokio::test(start_paused = true)]
async fn a_member_without_the_initial_state_gets_a_snapshot() {
    let _simulation = simulate();
    let initial = initial(3);
    let mut cluster = Cluster { net: Default::default(), bounds: LogBounds::default(), hosts: Vec::new() };
    add(&mut cluster, On::Memory, 1, Some(&initial)).await;
    add(&mut cluster, On::Memory, 2, Some(&initial)).await;
    // This happens if the third node has missed the split: it has installed a snapshot of the parent shard from after
    // the split. So its replica of the new shard starts empty.
    add(&mut cluster, On::Memory, 3, None).await;
    cluster.hosts[0].group.campaign().await.expect("it runs");
    let index = cluster.write("first").await;
    cluster.agree_all(index).await;
    until("the third replica is a voter", || cluster.hosts[2].status().voters.len() == 3).await;
    // The third replica's vote counts: while one of the other two is isolated, it completes the majority.
    cluster.isolate(1);
    let at = cluster.leader_among(&[0, 2]).await;
    cluster.hosts[at].group.propose("second".into()).await.expect("two of three");
    cluster.net.heal();
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn an_empty_replica_refuses_log_entries_until_it_has_received_a_snapshot() {
    let _simulation = simulate();
    let mut cluster = Cluster::three().await;
    for number in 0..20 {
        cluster.write(format!("{number}")).await;
    }
    add(&mut cluster, On::Memory, 4, None).await;
    let leader = cluster.leader_among(&[0, 1, 2]).await;
    let group = cluster.hosts[leader].group.clone();
    group.add_learner(ReplicaId(40), NodeId(4)).await.expect("added");
    let index = cluster.write("later").await;
    cluster.agree(&[0, 1, 2], index).await;
    // The leader still has the start of its log, and the new replica refuses it.
    runtime::sleep(Duration::from_secs(1)).await;
    assert_eq!((cluster.hosts[3].content().len(), cluster.hosts[3].status().applied), (0, 0));
    // Once the start of the log is purged, the leader sends a snapshot.
    for host in &cluster.hosts[..3] {
        host.group.purge_through(index).await;
    }
    cluster.agree_all(index).await;
    assert!(cluster.net.snapshots.load(Ordering::Relaxed) > 0);
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn invalid_initial_members_are_refused() {
    let _simulation = simulate();
    let members: BTreeMap<ReplicaId, NodeId> = BTreeMap::from([(ReplicaId(1), NodeId(1))]);
    assert!(InitialState::new(SHARD, &BTreeSet::new(), &members).is_err(), "no voters");
    assert!(
        InitialState::new(SHARD, &BTreeSet::from([ReplicaId(2)]), &members).is_err(),
        "a voter that is not a member"
    );
    // The state machine can read the initial mark.
    let base = Base::new(On::Memory);
    let mut batch = Batch::new();
    initial(1).put(&mut batch);
    batch.put(Family::Data, side::applied(SHARD), initial(1).mark());
    base.engine().write(batch).expect("written");
    assert_eq!(TestMachine::open(SHARD, base.engine()).mark, Some(initial(1).mark()));
}

#[tokio::test(start_paused = true)]
async fn replicas_that_voted_for_a_lost_first_candidate_elect_another_leader() {
    let _simulation = simulate();
    let mut cluster = Cluster { net: Default::default(), bounds: LogBounds::default(), hosts: Vec::new() };
    let members: BTreeMap<ReplicaId, NodeId> = (1..=3).map(|node| (ReplicaId(10 * node), NodeId(node))).collect();
    for (at, node) in [(0, 2), (1, 3)] {
        cluster.add(On::Memory, NodeId(node), ReplicaId(10 * node)).await;
        cluster.crash(at, false).await;
        let mut batch = Batch::new();
        batch.put(Family::Raft, log_keys::vote(SHARD), codec::encode_vote(&Vote::new(1, 10)));
        cluster.hosts[at].base.engine().write(batch).expect("written");
        cluster.restart(at).await;
        cluster.hosts[at].group.found(members.clone()).await.expect("it runs");
        assert!(cluster.hosts[at].status().voters.is_empty(), "openraft refuses the bootstrap");
    }
    // In the second round the logs have entries, which must stay.
    for round in 1..=2 {
        for at in 0..2 {
            cluster.crash(at, false).await;
            let host = &cluster.hosts[at];
            write_first_entry(&*host.base.engine(), SHARD, host.replica, &members).expect("written");
            cluster.restart(at).await;
        }
        let index = cluster.write("payload").await;
        assert!(cluster.agree_all(index).await.len() >= round);
    }
    cluster.stop().await;
}
