//! Direct confirmations of a leader: they need few requests, and never confirm a leader that was replaced.

use std::collections::BTreeSet;

use trivet_base::runtime;

use super::{Cluster, On, TIMEOUT, simulate, until};
use crate::confirm::ROUNDS_WITH_SAME_VOTERS_MAX;
use crate::{LogBounds, ReadError};

#[tokio::test(start_paused = true)]
async fn a_leader_asks_only_as_many_voters_as_a_majority_needs() {
    let _simulation = simulate();
    for (voters, needed) in [(1, 0), (2, 1), (3, 1), (4, 2), (5, 2)] {
        let cluster = Cluster::new(On::Memory, voters, 0, LogBounds::default()).await;
        cluster.agree_all(cluster.write("first").await).await;
        let leader = &cluster.hosts[cluster.leader().await].group;
        let mut asked = BTreeSet::new();
        for _ in 0..2 * ROUNDS_WITH_SAME_VOTERS_MAX {
            cluster.net.faults.lock().confirmations = 0;
            leader.confirm().await.expect("it leads");
            asked.insert(cluster.net.faults.lock().confirmations);
        }
        assert_eq!(asked, BTreeSet::from([needed, voters - 1]), "{voters} voters");
        cluster.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_leader_is_confirmed_while_any_one_voter_is_silent() {
    let _simulation = simulate();
    let cluster = Cluster::three().await;
    let leader = cluster.leader().await;
    for silent in cluster.others(leader).repeat(2) {
        cluster.net.heal();
        cluster.net.faults.lock().swallow.insert((cluster.hosts[leader].node, cluster.hosts[silent].node));
        for _ in 0..3 {
            assert_eq!(runtime::timeout(TIMEOUT, cluster.hosts[leader].group.confirm()).await, Some(Ok(())));
        }
    }
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn voters_do_not_confirm_a_leader_after_they_have_elected_another() {
    let _simulation = simulate();
    let cluster = Cluster::three().await;
    cluster.write("first").await;
    let old = cluster.leader().await;
    cluster.net.faults.lock().only_confirmations = Some(cluster.hosts[old].node);
    cluster.leader_among(&cluster.others(old)).await;
    assert!(cluster.hosts[old].status().is_leader(), "the old leader knows nothing of the election");
    cluster.net.faults.lock().confirmations = 0;
    assert_eq!(cluster.hosts[old].group.confirm().await, Err(ReadError::NoQuorum));
    assert!(cluster.net.faults.lock().confirmations > 0, "it has asked a voter");
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn former_voters_do_not_confirm_a_leader() {
    let _simulation = simulate();
    let cluster = Cluster::new(On::Memory, 3, 2, LogBounds::default()).await;
    cluster.write("first").await;
    let leader = &cluster.hosts[cluster.leader().await];
    let new = &cluster.hosts[3..];
    for host in new {
        leader.group.add_learner(host.replica, host.node).await.expect("it leads");
    }
    leader.group.confirm().await.expect("it leads");
    let voters = new.iter().chain([leader]).map(|host| host.replica).collect();
    leader.group.change_voters(voters).await.expect("it leads");
    cluster.net.isolate(leader.node, new.iter().map(|host| host.node));
    assert_eq!(leader.group.confirm().await, Err(ReadError::NoQuorum));
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn the_read_index_includes_an_entry_that_only_followers_have_applied() {
    let _simulation = simulate();
    let cluster = Cluster::three().await;
    let first = cluster.write("first").await;
    let at = cluster.leader().await;
    let leader = &cluster.hosts[at];
    let follower = &cluster.hosts[cluster.others(at)[0]];
    leader.stall.set(|disk| disk.log_writes_stall = true);
    let group = leader.group.clone();
    runtime::spawn(async move { group.propose("second".into()).await });
    until("a follower has applied the entry", || follower.group.applied() > first).await;
    assert_eq!((leader.group.applied(), leader.group.read_index().await), (first, Ok(first + 1)));
    cluster.stop().await;
}
