//! Changes of members and transfers of leadership.

use std::collections::BTreeSet;

use openraft::entry::RaftPayload;
use trivet_base::types::{NodeId, ReplicaId};

use super::super::types::{Membership, Payload};
use super::{Cluster, On, index, simulate, until};
use crate::{ChangeError, GroupRole, LogBounds, TransferError};

fn replicas(ids: &[u64]) -> BTreeSet<ReplicaId> {
    ids.iter().copied().map(ReplicaId).collect()
}

#[tokio::test(start_paused = true)]
async fn a_learner_can_catch_up_and_replace_a_voter() {
    let _simulation = simulate();
    let cluster = Cluster::new(On::Memory, 3, 1, LogBounds::default()).await;
    for number in 0..50 {
        cluster.write(format!("{number}")).await;
    }
    let leader = cluster.leader().await;
    let group = &cluster.hosts[leader].group;
    group.add_learner(ReplicaId(40), NodeId(4)).await.expect("added");
    group.add_learner(ReplicaId(40), NodeId(4)).await.expect("adding it again changes nothing");
    let moved = group.add_learner(ReplicaId(40), NodeId(9)).await;
    assert!(matches!(moved, Err(ChangeError::Invalid(_))), "a replica must not move to another node: {moved:?}");
    assert_eq!(group.status().learners.get(&ReplicaId(40)), Some(&NodeId(4)));
    until("the learner has caught up", || {
        let status = group.status();
        status.matched.get(&ReplicaId(40)).copied().flatten() >= Some(status.last_log)
    })
    .await;
    assert_eq!(cluster.hosts[3].status().part, GroupRole::Learner);

    let unknown = group.change_voters(replicas(&[10, 20, 77])).await;
    assert!(matches!(unknown, Err(ChangeError::Invalid(_))), "{unknown:?}");
    let none = group.change_voters(BTreeSet::new()).await;
    assert!(matches!(none, Err(ChangeError::Invalid(_))), "{none:?}");

    let gone = cluster.others(leader)[0];
    let gone_id = cluster.hosts[gone].replica;
    let mut voters = replicas(&[10, 20, 30, 40]);
    voters.remove(&gone_id);
    group.change_voters(voters.clone()).await.expect("changed");
    group.change_voters(voters.clone()).await.expect("a repeated change has no effect");
    let status = group.status();
    assert!(!status.joint);
    assert_eq!(status.voters.keys().copied().collect::<BTreeSet<_>>(), voters);
    assert!(status.learners.is_empty(), "a removed voter is still a member: {status:?}");

    let staying: Vec<usize> = (0..4).filter(|&at| at != gone).collect();
    let term = status.term;
    let last = cluster.write("by the new members").await;
    cluster.agree(&staying, last).await;
    assert_eq!(cluster.hosts[leader].status().term, term, "the removed replica must not depose the leader");
    let follower = &cluster.hosts[*staying.iter().find(|&&at| at != leader).expect("there are three")].group;
    let elsewhere = follower.add_learner(ReplicaId(50), NodeId(5)).await;
    assert!(matches!(elsewhere, Err(ChangeError::NotLeader { .. })), "{elsewhere:?}");
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn only_one_of_two_concurrent_member_changes_succeeds() {
    let _simulation = simulate();
    let cluster = Cluster::new(On::Memory, 3, 2, LogBounds::default()).await;
    let leader = cluster.leader().await;
    let group = &cluster.hosts[leader].group;
    group.add_learner(ReplicaId(40), NodeId(4)).await.expect("added");
    group.add_learner(ReplicaId(50), NodeId(5)).await.expect("added");
    let (one, other) = tokio::join!(
        group.change_voters(replicas(&[10, 20, 30, 40])),
        group.change_voters(replicas(&[10, 20, 30, 50]))
    );
    let (won, lost) = if one.is_ok() { (40, other) } else { (50, one) };
    // The error depends on when the losing change has read the members: before the first step of the winning change, or
    // between its two steps.
    assert!(matches!(lost, Err(ChangeError::Conflict(_) | ChangeError::Undetermined)), "{lost:?}");
    let status = group.status();
    assert!(!status.joint && status.voters.len() == 4 && status.voters.contains_key(&ReplicaId(won)), "{status:?}");
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_new_leader_can_complete_an_interrupted_member_change() {
    let _simulation = simulate();
    let cluster = Cluster::new(On::Memory, 3, 1, LogBounds::default()).await;
    let leader = cluster.leader().await;
    let group = &cluster.hosts[leader].group;
    group.finish_change().await.expect("no effect if there is no change to complete");
    group.add_learner(ReplicaId(40), NodeId(4)).await.expect("added");
    // Create the state that remains if a leader loses the leadership between the two steps of a change.
    let nodes = group.status().voters.into_iter().chain([(ReplicaId(40), NodeId(4))]);
    let nodes: std::collections::BTreeMap<u64, NodeId> = nodes.map(|(replica, node)| (replica.0, node)).collect();
    let joint = Membership::new(vec![[10, 20, 30].into(), [10, 20, 30, 40].into()], nodes).expect("valid");
    group.inner.raft.append_membership(joint, Payload::blank(), []).await.expect("committed");
    assert!(group.status().joint);
    let to = cluster.hosts[cluster.others(leader).into_iter().find(|&at| at != 3).expect("a voter")].replica;
    until("the others keep up", || {
        let status = group.status();
        status.matched.get(&to).copied().flatten() >= Some(status.last_log)
    })
    .await;
    group.transfer_leader(to).await.expect("transferred");
    let leader = cluster.leader().await;
    let group = &cluster.hosts[leader].group;
    assert!(group.status().joint, "the new leader still has the joint configuration");
    group.finish_change().await.expect("finished");
    let status = group.status();
    assert!(!status.joint && status.voters.len() == 4, "{status:?}");
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn leadership_is_transferred_only_to_a_voter_that_keeps_up() {
    let _simulation = simulate();
    let cluster = Cluster::new(On::Memory, 3, 1, LogBounds::default()).await;
    let leader = cluster.leader().await;
    let group = &cluster.hosts[leader].group;
    let [lagging, other] = [0, 1].map(|at| {
        let followers: Vec<usize> = (0..3).filter(|&at| at != leader).collect();
        followers[at]
    });
    let lagging = &cluster.hosts[lagging];
    let other_id = cluster.hosts[other].replica;
    assert_eq!(group.transfer_leader(ReplicaId(40)).await, Err(TransferError::NotAVoter));
    group.add_learner(ReplicaId(40), NodeId(4)).await.expect("added");
    assert_eq!(group.transfer_leader(ReplicaId(40)).await, Err(TransferError::NotAVoter));
    let elsewhere = cluster.hosts[other].group.transfer_leader(other_id).await;
    assert!(matches!(elsewhere, Err(TransferError::NotLeader { .. })), "{elsewhere:?}");

    // This member's disk stalls, so it receives entries but acknowledges none.
    lagging.stall.set(|disk| disk.syncs_stall = true);
    for number in 0..40 {
        group.propose(format!("{number}").into()).await.expect("two are a quorum");
    }
    let refused = group.transfer_leader(lagging.replica).await;
    assert!(matches!(refused, Err(TransferError::Lagging { behind }) if behind > 16), "{refused:?}");
    group.propose("still leading".into()).await.expect("a refused transfer changes nothing");
    lagging.stall.set(|disk| disk.syncs_stall = false);

    until("the other keeps up", || {
        let status = group.status();
        status.matched.get(&other_id).copied().flatten() >= Some(status.last_log)
    })
    .await;
    let term = group.status().term;
    group.transfer_leader(other_id).await.expect("transferred");
    let now = cluster.leader().await;
    assert_eq!(now, other);
    assert!(cluster.hosts[now].status().term > term);
    let written = cluster.hosts[now].group.propose("by the new leader".into()).await.expect("it leads");
    cluster.agree_all(index(&written)).await;
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_voter_can_campaign_before_the_election_timeout_even_if_its_leader_is_alive() {
    let _simulation = simulate();
    let cluster = Cluster::three().await;
    let leader = cluster.leader().await;
    cluster.agree_all(cluster.write("before").await).await;
    let [one, other] = cluster.others(leader)[..] else { panic!("three replicas") };
    let [leader_id, one_id, other_id] = [leader, one, other].map(|at| cluster.hosts[at].replica);
    let term = cluster.hosts[leader].status().term;

    let take_over = async |at: usize, gone| cluster.hosts[at].group.take_over(gone).await.expect("it runs");
    assert!(!take_over(one, other_id).await, "that replica does not lead");
    assert!(!take_over(leader, leader_id).await, "a replica cannot replace itself");
    assert_eq!(cluster.hosts[one].status().term, term);

    // The leader is alive and the voters follow it. They vote for this replica only because the vote request says that
    // the leadership is transferred.
    assert!(take_over(one, leader_id).await);
    until("the replica that campaigned leads", || cluster.hosts[one].status().is_leader()).await;
    assert!(cluster.hosts[one].status().term > term);
    let last = cluster.write("after an unnecessary election").await;
    let content = cluster.agree_all(last).await;
    assert!(content.values().any(|payload| payload == "before"), "{content:?}");

    cluster.isolate(one);
    assert!(take_over(other, one_id).await);
    until("the other leads", || cluster.hosts[other].status().is_leader()).await;
    assert!(
        !take_over(leader, one_id).await || cluster.hosts[leader].status().leader.is_none(),
        "that replica does not lead any more"
    );
    cluster.net.heal();
    let last = cluster.write("after").await;
    cluster.agree_all(last).await;
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_voter_with_a_shorter_log_learns_that_it_cannot_lead() {
    let _simulation = simulate();
    let cluster = Cluster::three().await;
    let leader = cluster.leader().await;
    cluster.agree_all(cluster.write("before").await).await;
    let [one, other] = cluster.others(leader)[..] else { panic!("three replicas") };
    let leader_id = cluster.hosts[leader].replica;

    let node = |at: usize| cluster.hosts[at].node;
    cluster.net.isolate(node(one), [node(leader)]);
    let missed = cluster.write("missing on one replica").await;
    cluster.agree(&[leader, other], missed).await;

    // To the other two replicas, this looks as if the leader's process had ended.
    cluster.isolate(leader);
    let take_over = async |at: usize| cluster.hosts[at].group.take_over(leader_id).await.expect("it runs");
    assert!(take_over(one).await);
    until("the replica learns that its log is shorter", || cluster.hosts[one].group.is_behind()).await;
    assert!(take_over(other).await);
    until("the replica with the longer log leads", || cluster.hosts[other].status().is_leader()).await;
    assert!(!cluster.hosts[other].group.is_behind());
    cluster.agree(&[one, other], missed).await;
    cluster.net.heal();
    cluster.agree_all(cluster.write("after").await).await;
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_voter_can_campaign_after_the_candidate_it_voted_for_becomes_unreachable() {
    let _simulation = simulate();
    let cluster = Cluster::three().await;
    let leader = cluster.leader().await;
    cluster.agree_all(cluster.write("before").await).await;
    let [one, other] = cluster.others(leader)[..] else { panic!("three replicas") };
    let [leader_id, one_id] = [leader, one].map(|at| cluster.hosts[at].replica);

    // `one` campaigns. The others receive its vote requests and grant their votes, but their responses are lost.
    // Automatic campaigns are off.
    let node = |at: usize| cluster.hosts[at].node;
    cluster.net.faults.lock().cut.extend([leader, other].map(|at| (node(at), node(one))));
    for at in [leader, other] {
        cluster.hosts[at].group.set_automatic_campaigns(false);
    }
    let term = cluster.hosts[other].status().term;
    assert!(cluster.hosts[one].group.take_over(leader_id).await.expect("it runs"));
    for at in [leader, other] {
        until("it has voted", || cluster.hosts[at].status().term > term).await;
        assert_eq!(cluster.hosts[at].status().leader, None);
    }
    cluster.isolate(one);

    let taken = cluster.hosts[other].group.take_over(leader_id).await.expect("it runs");
    assert!(!taken, "the replica does not follow the old leader any more");
    assert!(cluster.hosts[other].group.take_over(one_id).await.expect("it runs"));
    until("it leads", || cluster.hosts[other].status().is_leader()).await;
    cluster.net.heal();
    cluster.agree_all(cluster.write("after").await).await;
    cluster.stop().await;
}
