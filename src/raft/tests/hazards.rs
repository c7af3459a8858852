//! One test for each situation in which a group could lose an entry or apply it twice.

use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use prost::Message;
use tokio::sync::oneshot;
use trivet_base::runtime;
use trivet_base::types::{NodeId, ReplicaId};
use trivet_storage::{Batch, Engine, Family, log_keys};
use trivet_wire::proto::internal as proto;

use super::super::codec;
use super::{Base, Cluster, On, SHARD, TIMEOUT, index, simulate, stored_mark, until};
use crate::{GroupRole, Kind, LogBounds, ProposeError, ReadError};

async fn three_replicas_apply_the_same(on: On) {
    let cluster = Cluster::new(on, 3, 0, LogBounds::default()).await;
    let leader = cluster.leader().await;
    let group = &cluster.hosts[leader].group;
    // A new leader probes where the logs of its followers end, which may cause conflicts.
    cluster.agree_all(cluster.write("first").await).await;
    cluster.net.conflicts.store(0, Ordering::Relaxed);

    // All proposals are in flight at the same time. The log must contain them in call order.
    let proposals = (0..200u32).map(|number| group.propose(Bytes::from(number.to_be_bytes().to_vec())));
    let indexes: Vec<u64> =
        join_all(proposals).await.iter().map(|outcomes| index(outcomes.as_ref().expect("a quiet cluster"))).collect();
    assert!(indexes.is_sorted_by(|a, b| a < b), "{indexes:?}");
    let last = *indexes.last().expect("there are 200");
    let applied = cluster.agree_all(last).await;
    for (number, index) in (0..200u32).zip(&indexes) {
        assert_eq!(applied[index][..], number.to_be_bytes());
    }
    assert_eq!(cluster.net.conflicts.load(Ordering::Relaxed), 0, "requests arrive in the order sent");
    group.confirm().await.expect("it leads");
    let status = group.status();
    assert_eq!(status.voters.len(), 3);
    assert_eq!(status.leader, Some((cluster.hosts[leader].replica, cluster.hosts[leader].node)));
    until("the followers' progress is known", || group.status().matched.values().all(|at| *at >= Some(last))).await;
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn three_replicas_apply_the_same_entries_on_memory_storage() {
    let _simulation = simulate();
    three_replicas_apply_the_same(On::Memory).await;
}

#[tokio::test(start_paused = true)]
async fn three_replicas_apply_the_same_entries_on_rocksdb() {
    let _simulation = simulate();
    three_replicas_apply_the_same(On::Rocks).await;
}

#[tokio::test(start_paused = true)]
async fn followers_refuse_proposals_and_name_the_leader() {
    let _simulation = simulate();
    let cluster = Cluster::three().await;
    let leader = cluster.leader().await;
    let expected = Some((cluster.hosts[leader].replica, cluster.hosts[leader].node));
    for follower in cluster.others(leader) {
        let group = &cluster.hosts[follower].group;
        until("the follower knows its leader", || group.status().leader == expected).await;
        assert_eq!(group.propose(Bytes::from_static(b"x")).await, Err(ProposeError::NotLeader { leader: expected }));
        assert_eq!(group.confirm().await, Err(ReadError::NotLeader { leader: expected }));
    }
    let index = cluster.write("after").await;
    let applied = cluster.agree_all(index).await;
    assert!(applied.values().all(|payload| payload != "x"));
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_lost_unflushed_log_entries_in_a_crash_does_not_resume_leadership() {
    let _simulation = simulate();
    let mut cluster = Cluster::three().await;
    cluster.write("before").await;
    let old = cluster.leader().await;
    let term = cluster.hosts[old].status().term;
    // The leader's disk stalls, so its followers alone commit its proposals.
    cluster.hosts[old].stall.set(|disk| disk.syncs_stall = true);
    let acknowledged = index(&cluster.hosts[old].group.propose("acknowledged".into()).await.expect("two are a quorum"));
    cluster.crash(old, true).await;
    // Restart the leader so fast that its followers still follow it, and would refuse to vote for another replica.
    cluster.restart(old).await;
    let status = cluster.hosts[old].status();
    assert!(status.last_log < acknowledged, "the tail survived the crash, so this test proves nothing: {status:?}");
    assert!(!status.is_leader(), "{status:?}");
    let new = cluster.leader().await;
    let status = cluster.hosts[new].status();
    assert!(status.term > term, "a replica leads in the old term again: {status:?}");
    let index = cluster.write("after").await;
    let applied = cluster.agree_all(index).await;
    assert_eq!(applied.get(&acknowledged).map(|payload| &payload[..]), Some(&b"acknowledged"[..]));
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_replica_applies_no_entry_before_writing_it_to_its_own_log() {
    let _simulation = simulate();
    let mut cluster = Cluster::three().await;
    let first = cluster.write("before").await;
    cluster.agree_all(first).await;
    let leader = cluster.leader().await;
    cluster.hosts[leader].stall.set(|disk| disk.log_writes_stall = true);
    let group = cluster.hosts[leader].group.clone();
    let proposed = runtime::spawn(async move { group.propose("committed by the followers".into()).await });
    for follower in cluster.others(leader) {
        cluster.hosts[follower].group.wait_applied(first + 1).await.expect("the followers commit it");
    }
    runtime::sleep(Duration::from_millis(100)).await;
    let engine = cluster.hosts[leader].base.engine();
    let applied = |engine: &dyn Engine| {
        let mark = stored_mark(engine, SHARD).expect("something is applied");
        codec::decode_mark(mark).expect("a mark").0.expect("a position").index
    };
    assert_eq!(applied(&*engine), first, "the leader applied an entry that is not in its own log");
    assert!(!proposed.is_finished());
    // A crash here leaves a log and a state that match, and the other replicas send the missing entry again.
    cluster.crash(leader, true).await;
    cluster.restart(leader).await;
    cluster.agree_all(first + 1).await;
    assert!(matches!(proposed.await.expect("no panic"), Err(ProposeError::Stopped)));
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn after_a_crash_the_state_is_never_ahead_of_the_log() {
    let _simulation = simulate();
    let mut cluster = Cluster::three().await;
    for round in 0..6u64 {
        let leader = cluster.leader().await;
        let group = cluster.hosts[leader].group.clone();
        let load = runtime::spawn(async move {
            let mut number = 0u64;
            while group.propose(format!("{round}/{number}").into()).await.is_ok() {
                number += 1;
            }
        });
        runtime::sleep(Duration::from_millis(30 + 17 * round)).await;
        let at = usize::try_from(round).expect("small") % 3;
        cluster.crash(at, true).await;
        if let Base::Memory(memory) = &cluster.hosts[at].base {
            let mark = stored_mark(&**memory, SHARD).map(|mark| codec::decode_mark(mark).expect("a mark").0);
            let last = {
                let (start, end) = log_keys::entries_range(SHARD, 0, u64::MAX);
                let mut cursor = trivet_storage::Reader::cursor(&**memory, Family::Log, &start, &end);
                cursor.seek_last();
                let entry = cursor.entry().map(|(_, value)| Bytes::copy_from_slice(value));
                entry.map(|entry| codec::decode_entry(entry).expect("an entry").id)
            };
            assert!(mark.flatten() <= last, "the state is at {mark:?}, but the log ends at {last:?}");
        }
        cluster.restart(at).await;
        let settled = cluster.write(format!("settled {round}")).await;
        cluster.agree_all(settled).await;
        load.abort();
    }
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_proposal_discarded_by_a_leader_change_is_reported_as_undetermined() {
    let _simulation = simulate();
    let cluster = Cluster::three().await;
    let old = cluster.leader().await;
    let group = cluster.hosts[old].group.clone();
    cluster.isolate(old);
    let proposed = runtime::spawn(async move { group.propose("discarded".into()).await });
    let others = cluster.others(old);
    let new = cluster.leader_among(&others).await;
    let outcomes = cluster.hosts[new].group.propose("instead".into()).await.expect("it leads");
    assert!(!proposed.is_finished(), "the outcome is not known yet");
    // A leader without a quorum confirms no reads. After `election_max` without responses it also refuses proposals,
    // which then certainly have no effect.
    let refused = cluster.hosts[old].group.confirm().await;
    assert!(matches!(refused, Err(ReadError::NoQuorum)), "{refused:?}");
    let refused = cluster.hosts[old].group.propose("late".into()).await;
    assert!(matches!(refused, Err(ProposeError::NotLeader { .. })), "{refused:?}");
    cluster.net.heal();
    let proposed =
        runtime::timeout(TIMEOUT, proposed).await.expect("a response after the links are restored").expect("no panic");
    assert_eq!(proposed, Err(ProposeError::Undetermined));
    let applied = cluster.agree_all(index(&outcomes)).await;
    assert!(applied.values().all(|payload| payload != "discarded" && payload != "late"));
    cluster.stop().await;
}

/// A leader that resumes after a pause finds responses from before the pause. They must not confirm a read that was
/// requested after the pause.
#[tokio::test(start_paused = true)]
async fn a_leader_does_not_confirm_a_read_with_responses_to_earlier_requests() {
    let _simulation = simulate();
    let cluster = Cluster::three().await;
    let first = cluster.write("before").await;
    cluster.agree_all(first).await;
    let leader = cluster.leader().await;
    let [one, other] = cluster.others(leader)[..] else { panic!("three replicas have two followers") };
    let nodes = [one, other].map(|at| cluster.hosts[at].node);
    let me = cluster.hosts[leader].node;
    let group = cluster.hosts[leader].group.clone();
    cluster.net.faults.lock().hold.extend(nodes);
    let proposed = {
        let group = group.clone();
        runtime::spawn(async move { group.propose("answered".into()).await })
    };
    for other in cluster.others(leader) {
        let status = || cluster.hosts[other].group.status();
        until("the followers have the entry", || status().last_log > first).await;
    }
    let answered = |faults: &super::Faults, node| faults.held.iter().any(|held| held.from == node);
    until("the followers have responded", || nodes.iter().all(|node| answered(&cluster.net.faults.lock(), *node)))
        .await;
    // Sleep longer than the timeout of a heartbeat. Afterwards, the leader still waits for the held responses to the
    // entry, but not for those to heartbeats.
    runtime::sleep(2 * super::timers().heartbeat).await;
    // From here on, no follower receives the leader's messages.
    cluster.net.faults.lock().swallow.extend(nodes.map(|node| (me, node)));
    let asked = {
        let group = group.clone();
        runtime::spawn(async move { group.read_index_for_followers().await })
    };
    runtime::sleep(super::timers().heartbeat / 2).await;
    // The first follower's response commits the entry, and the leader announces that to the second follower. Then the
    // second follower's response to the entry arrives.
    cluster.net.release(nodes[0]);
    group.wait_applied(first + 1).await.expect("it is committed");
    runtime::sleep(super::timers().heartbeat / 2).await;
    cluster.net.release(nodes[1]);
    let confirmed = asked.await.expect("no panic");
    assert!(confirmed.is_err(), "confirmed without a response to the read request: {confirmed:?}");
    cluster.net.heal();
    proposed.await.expect("no panic").expect("it was committed");
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_stopped_replica_fails_all_pending_and_later_calls() {
    let _simulation = simulate();
    let cluster = Cluster::three().await;
    let leader = cluster.leader().await;
    let group = cluster.hosts[leader].group.clone();
    cluster.isolate(leader);
    let pending = {
        let group = group.clone();
        runtime::spawn(async move { group.propose("pending".into()).await })
    };
    let waiting = {
        let group = group.clone();
        runtime::spawn(async move { group.wait_applied(1_000_000).await })
    };
    runtime::sleep(Duration::from_millis(50)).await;
    let mut watch = group.watch();
    group.stop().await;
    assert_eq!(pending.await.expect("no panic"), Err(ProposeError::Stopped));
    assert!(waiting.await.expect("no panic").is_err());
    assert_eq!(group.propose("late".into()).await, Err(ProposeError::Stopped));
    assert_eq!(group.confirm().await, Err(ReadError::Stopped));
    assert_eq!(watch.borrow_and_update().part, GroupRole::Stopped);
    let (answer, answered) = oneshot::channel();
    let me = cluster.hosts[leader].replica;
    let vote = Some(proto::Vote { term: 1_000, node: 1, committed: true });
    let append = proto::AppendRequest { vote, ..Default::default() };
    group.receive(ReplicaId(20), me, Kind::Append, append.encode_to_vec().into(), answer);
    assert!(answered.await.expect("answered").is_err());
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn misdirected_and_malformed_messages_are_refused() {
    let _simulation = simulate();
    let cluster = Cluster::three().await;
    let group = &cluster.hosts[0].group;
    let term = group.status().term;
    let vote = Some(proto::Vote { term: term + 100, node: 99, committed: false });
    let request = Bytes::from(proto::VoteRequest { vote, last_log: None, leadership_transfer: true }.encode_to_vec());
    let ask = |to: u64, kind: Kind, payload: Bytes| {
        let (answer, answered) = oneshot::channel();
        group.receive(ReplicaId(99), ReplicaId(to), kind, payload, answer);
        async { answered.await.expect("every message gets a response") }
    };
    assert!(ask(99, Kind::Vote, request).await.is_err());
    for kind in [Kind::Append, Kind::Vote, Kind::PreVote, Kind::Transfer] {
        assert!(ask(10, kind, Bytes::from_static(b"\xff\xff\xff")).await.is_err());
        assert!(ask(10, kind, Bytes::new()).await.is_err(), "a message without a vote");
    }
    assert_eq!(group.status().term, term);
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn an_isolated_replica_does_not_raise_its_term() {
    let _simulation = simulate();
    let cluster = Cluster::three().await;
    let leader = cluster.leader().await;
    let term = cluster.hosts[leader].status().term;
    let alone = cluster.others(leader)[0];
    cluster.isolate(alone);
    // Long enough for several elections. A pre-vote that cannot be sent must count as refused, so the replica repeats
    // its pre-votes without ever raising its term.
    runtime::sleep(4 * super::timers().election_max).await;
    assert_eq!(cluster.hosts[alone].status().term, term);
    cluster.net.heal();
    let index = cluster.write("together again").await;
    cluster.agree_all(index).await;
    assert_eq!(cluster.hosts[leader].status().term, term, "the isolated replica must not depose the leader");
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn replication_resumes_after_a_link_has_lost_messages_silently() {
    let _simulation = simulate();
    let cluster = Cluster::three().await;
    let leader = cluster.leader().await;
    let deaf = cluster.others(leader)[0];
    let link = (cluster.hosts[leader].node, cluster.hosts[deaf].node);
    // The replica receives no heartbeats and starts pre-votes, but cannot win: the other voters still follow the
    // leader.
    cluster.net.faults.lock().swallow.insert(link);
    for number in 0..20 {
        cluster.write(format!("{number}")).await;
    }
    let index = cluster.write("swallowed").await;
    // The lost requests stay unanswered, so only the timeout for responses can end the stream.
    cluster.net.faults.lock().swallow.clear();
    cluster.agree_all(index).await;
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_replica_does_not_start_on_the_log_of_another_or_after_its_removal() {
    let _simulation = simulate();
    let cluster = Cluster::three().await;
    let host = &cluster.hosts[0];
    let engine = host.base.engine();
    let record = |replica: u64, tombstone: bool| {
        let record = proto::ReplicaRecord { shard: SHARD.0, replica, tombstone, ..Default::default() };
        let mut batch = Batch::new();
        batch.put(Family::Raft, log_keys::replica(SHARD), record.encode_to_vec());
        engine.write(batch).expect("written");
    };
    host.group.stop().await;
    let start = |replica: u64| {
        let options = crate::Options::new(SHARD, ReplicaId(replica), NodeId(1));
        let machine = Box::new(super::TestMachine::open(SHARD, engine.clone()));
        let transport = std::sync::Arc::new(super::Link { net: cluster.net.clone(), me: NodeId(1) });
        let clock = runtime::Clock::system();
        crate::Group::start(options, engine.clone(), host.writer.clone(), machine, transport, clock)
    };
    record(10, false);
    let refused = start(11).await.err().expect("the log belongs to replica 10");
    assert!(refused.to_string().contains("r10"), "{refused}");
    record(10, true);
    let refused = start(10).await.err().expect("replica 10 was destroyed");
    assert!(refused.to_string().contains("destroyed"), "{refused}");
    record(10, false);
    start(10).await.expect("the log belongs to replica 10").stop().await;
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn requests_that_overtake_each_other_do_not_count_as_a_lost_entry() {
    let _simulation = simulate();
    let cluster = Cluster::new(On::Memory, 3, 0, LogBounds::default()).await;
    cluster.agree_all(cluster.write("first").await).await;
    let at = cluster.leader().await;
    let leader = &cluster.hosts[at];
    let follower = &cluster.hosts[(at + 1) % 3];

    cluster.net.faults.lock().swallow.insert((leader.node, follower.node));
    cluster.write("second").await;
    let last = cluster.write("third").await;
    cluster.net.faults.lock().swallow.clear();

    let requests = std::mem::take(&mut cluster.net.faults.lock().swallowed);
    let mut conflicts = 0;
    for (request, sender) in requests.into_iter().rev() {
        let (answer, answered) = oneshot::channel();
        follower.group.receive(request.from, request.to, request.kind, request.payload, answer);
        let response = answered.await.expect("the follower runs").expect("it accepts the message");
        conflicts += u32::from(super::is_conflict(&response));
        let _ = sender.send(Ok(response));
    }

    assert!(conflicts > 0, "a request has overtaken the entry before it");
    cluster.agree_all(last).await;
    assert_eq!(leader.group.status().failure, None);
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_follower_answers_an_append_request_without_a_task() {
    let _simulation = simulate();
    let cluster = Cluster::three().await;
    cluster.agree_all(cluster.write("first").await).await;
    let at = cluster.leader().await;
    let follower = &cluster.hosts[(at + 1) % 3];

    cluster.net.faults.lock().swallow.insert((cluster.hosts[at].node, follower.node));
    cluster.write("second").await;
    let requests = std::mem::take(&mut cluster.net.faults.lock().swallowed);
    let mut requests = requests.into_iter().map(|(request, _)| request);
    let request = requests.find(|request| crate::carries_entries(request.kind, &request.payload)).expect("it was sent");

    let tasks = || tokio::runtime::Handle::current().metrics().num_alive_tasks();
    let before = tasks();
    let (answer, mut answered) = oneshot::channel();
    let responding = follower.group.receive_inline(request.from, request.to, request.kind, request.payload, answer);
    assert_eq!(tasks(), before);

    responding.expect("the entry is not durable yet").await;
    assert!(!super::is_conflict(&answered.try_recv().expect("answered").expect("accepted")));
    cluster.stop().await;
}
