//! A group that has lost its quorum continues from one replica under a new id, and its former members cannot affect it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime;
use trivet_base::types::{NodeId, ReplicaId};
use trivet_storage::Batch;

use super::{Cluster, On, SHARD, content, simulate, stored_mark, until};
use crate::{LogBounds, StoppedReplica};

fn remains(cluster: &Cluster, at: usize) -> StoppedReplica {
    let engine = cluster.hosts[at].base.engine();
    StoppedReplica::read(&*engine, SHARD, stored_mark(&*engine, SHARD), |_| ()).expect("it can be read")
}

fn values(content: &BTreeMap<u64, Bytes>) -> Vec<&[u8]> {
    content.values().map(|value| &value[..]).collect()
}

async fn recovered(on: On) {
    let mut cluster = Cluster::new(on, 3, 0, LogBounds::default()).await;
    let leader = cluster.leader().await;
    let behind = cluster.others(leader)[0];
    let index = cluster.write("first").await;
    cluster.agree_all(index).await;
    cluster.crash(behind, false).await;
    let index = cluster.write("second").await;
    cluster.agree(&cluster.others(behind), index).await;
    for at in cluster.others(behind) {
        cluster.crash(at, false).await;
    }

    let left = behind;
    let lost = cluster.others(behind);
    let last = remains(&cluster, left);
    let newest = remains(&cluster, lost[0]);
    assert!(last.last < newest.last, "the replica that crashed first lags: {last:?} {newest:?}");
    let all: BTreeSet<ReplicaId> = [10, 20, 30].map(ReplicaId).into();
    assert_eq!(last.quorums, std::slice::from_ref(&all), "it knows the members");
    let own = cluster.hosts[left].replica;
    assert!(!last.has_quorum(|id| id == own) && last.has_quorum(|id| id != own));

    let new_id = ReplicaId(70);
    let mut batch = Batch::new();
    last.take_over(SHARD, new_id, cluster.hosts[left].node, vec!["recovered".into()], &mut batch);
    let engine = cluster.hosts[left].base.engine();
    engine.write(batch).expect("written");
    engine.sync().expect("synced");
    let after = remains(&cluster, left);
    assert_eq!(after.quorums, [BTreeSet::from([new_id])]);
    assert!(after.last > last.last && after.last.is_some_and(|end| end.leader == new_id), "{after:?}");

    // The replica elects itself and accepts writes. Entries that it lacked are lost.
    cluster.hosts[left].replica = new_id;
    cluster.restart(left).await;
    assert_eq!(cluster.leader().await, left);
    let index = cluster.write("third").await;
    assert_eq!(values(&cluster.agree(&[left], index).await), [&b"first"[..], b"recovered", b"third"]);

    // The two other former members restart and elect a leader. None of their messages affects the recovered replica.
    let term = cluster.hosts[left].status().term;
    for &at in &lost {
        cluster.restart(at).await;
    }
    let other = cluster.leader_among(&lost).await;
    for _ in 0..3 {
        cluster.hosts[other].group.propose("elsewhere".into()).await.expect("the former members still have a majority");
    }
    runtime::sleep(Duration::from_millis(500)).await;
    assert_eq!(cluster.hosts[left].status().term, term, "no message of the former members has raised the term");
    assert!(cluster.hosts[left].status().is_leader());
    for &at in &lost {
        cluster.crash(at, false).await;
    }

    // New members join as in any group.
    cluster.add(on, NodeId(4), ReplicaId(40)).await;
    cluster.hosts[left].group.add_learner(ReplicaId(40), NodeId(4)).await.expect("added");
    until("the new member has caught up", || {
        let status = cluster.hosts[left].status();
        status.matched.get(&ReplicaId(40)).copied().flatten().is_some_and(|matched| matched >= index)
    })
    .await;
    cluster.hosts[left]
        .group
        .change_voters([new_id, ReplicaId(40)].into())
        .await
        .expect("the new member becomes a voter");
    cluster.agree(&[left, 3], index).await;
    assert_eq!(values(&content(&*cluster.hosts[3].base.engine(), SHARD)), [&b"first"[..], b"recovered", b"third"]);
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_group_without_quorum_can_be_recovered_from_one_replica_on_memory_storage() {
    let _simulation = simulate();
    recovered(On::Memory).await;
}

#[tokio::test(start_paused = true)]
async fn a_group_without_quorum_can_be_recovered_from_one_replica_on_rocksdb() {
    let _simulation = simulate();
    recovered(On::Rocks).await;
}
