//! Followers and read replicas answer reads, state the maximum age of their answers, and refuse reads whose freshness
//! they cannot prove.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use tonic::Request;
use trivet_client::{Client, Options, ReadFrom};
use trivet_wire::proto::v1::{
    GetRequest, GetResponse, Header, ReadLevel, Role, ShardInfo, WriteResponse, read_level::Level,
};

use crate::harness::{Cluster, client_options, eventually, get, put, rounds};

/// A read that the replica on the contacted node should answer itself.
fn here(key: &str, level: Option<Level>) -> GetRequest {
    GetRequest { level: Some(ReadLevel { level, any_replica: true, ..Default::default() }), ..get("t", key) }
}

fn header(answer: &GetResponse) -> &Header {
    answer.header.as_ref().expect("every answer has a header")
}

fn value(answer: &GetResponse) -> Option<&[u8]> {
    answer.found.as_ref().map(|found| &found.value[..])
}

/// Writes through any node, and returns the version.
async fn write(cluster: &Cluster, key: &str, value: &str) -> u64 {
    let request = put("t", key, value);
    let write = || async { cluster.kv(cluster.some_node()).put(request.clone()).await };
    let answer: WriteResponse = eventually("the value is written", write).await.into_inner();
    answer.version
}

/// Four nodes, and a table of one shard with three voters and a read replica.
async fn with_a_read_replica() -> Cluster {
    let cluster = Cluster::of(4).await;
    let create = ["table", "create", "t", "--hash", "--shards", "1", "--replication", "3", "--read-replicas", "1"];
    cluster.trivet(&create).ok();
    cluster.healthy().await;
    cluster
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn every_replica_serves_every_read_level_and_states_the_age_of_its_data() {
    let cluster = with_a_read_replica().await;
    let shard = cluster.shards("t").await.remove(0);
    let voters: BTreeMap<u64, bool> = shard.replicas.iter().map(|replica| (replica.node, replica.voter)).collect();
    assert_eq!(voters.values().filter(|voter| !**voter).count(), 1, "{voters:?}");
    assert_eq!(voters.len(), 4, "each replica is on its own node");
    // Each replica answers reads itself once it has caught up with its leader.
    for &node in voters.keys() {
        eventually("the replica answers by itself", || async {
            let answer = cluster.kv(node).get(here("k", None)).await?.into_inner();
            if header(&answer).node == node { Ok(()) } else { Err(tonic::Status::unavailable("another answered")) }
        })
        .await;
    }
    let mut own = 0;
    for round in 0..rounds(20) {
        let text = format!("v{round}");
        let version = write(&cluster, "k", &text).await;
        for (&node, &voter) in &voters {
            let levels = [
                None,
                Some(Level::AtLeast(version)),
                Some(Level::AsOf(version)),
                Some(Level::MaxAgeMs(0)),
                Some(Level::Any(true)),
            ];
            for level in levels {
                let asked = Instant::now();
                let answer = cluster.kv(node).get(here("k", level)).await.expect("answered").into_inner();
                let took = asked.elapsed();
                let said = header(&answer);
                assert!(said.as_of >= version, "node {node} at {level:?}: {said:?}");
                assert_eq!(value(&answer), Some(text.as_bytes()), "node {node} at {level:?}");
                if said.node == node {
                    own += 1;
                    assert!(voter || said.role() == Role::Learner, "{said:?}");
                    assert!(!voter || said.role() != Role::Learner, "{said:?}");
                }
                if matches!(level, None | Some(Level::MaxAgeMs(_))) {
                    let age = Duration::from_micros(said.age_us.expect("a proven age"));
                    assert!(age <= took, "the read took {took:?}, but the answer states an age of {age:?}");
                }
            }
        }
    }
    // A replica forwards a read if it is too slow to prove its age, but that must be rare.
    assert!(own >= rounds(20) * 4 * 5 / 2, "replicas answered only {own} reads themselves");
    // A replica must not request proofs of its age while it gets no reads.
    let asked = async || {
        let mut sum = 0.0;
        for node in cluster.ids() {
            sum += cluster.metric(node, "trivet_shard_proofs_asked_total").await;
        }
        sum
    };
    let (leader, _) = cluster.leader("t", "k").await;
    let before = asked().await;
    assert!(before > 0.0);
    for _ in 0..50 {
        write(&cluster, "k", "v").await;
        cluster.kv(leader).get(get("t", "k")).await.expect("answered");
    }
    assert_eq!(asked().await, before, "reads at the leader and writes need no proof of a follower's age");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn read_replicas_are_added_and_removed_while_a_table_serves() {
    let cluster = Cluster::of(4).await;
    cluster.trivet(&["table", "create", "t", "--hash", "--shards", "2"]).ok();
    write(&cluster, "k", "v").await;
    for readers in [1, 0] {
        cluster.trivet(&["table", "alter", "t", "--read-replicas", &readers.to_string()]).ok();
        eventually("each shard has the desired read replicas", || async {
            let shards = cluster.shards("t").await;
            let learners = |shard: &ShardInfo| shard.replicas.iter().filter(|replica| !replica.voter).count();
            if shards.iter().all(|shard| learners(shard) == readers) { Ok(()) } else { Err(format!("{shards:?}")) }
        })
        .await;
        cluster.healthy().await;
    }
    let refused = cluster.trivet(&["table", "alter", "t", "--read-replicas", "17"]);
    assert!(refused.code == 1 && refused.err.contains("at most 16"), "{refused:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_isolated_replica_states_the_age_of_its_data_and_refuses_reads_of_newer_data() {
    let cluster = Cluster::relaxed(3).await;
    cluster.trivet(&["table", "create", "t", "--hash", "--shards", "1"]).ok();
    write(&cluster, "k", "v").await;
    let (leader, _) = cluster.leader("t", "k").await;
    let alone = cluster.ids().into_iter().find(|&node| node != leader).expect("a follower");
    eventually("the follower has proven its age", || async {
        let answer = cluster.kv(alone).get(here("k", Some(Level::AtLeast(0)))).await?.into_inner();
        cluster.kv(alone).get(here("k", None)).await?;
        header(&answer).age_us.ok_or_else(|| tonic::Status::unavailable("no age yet")).map(|_| ())
    })
    .await;
    let others: Vec<u64> = cluster.ids().into_iter().filter(|&node| node != alone).collect();
    others.iter().for_each(|&node| cluster.pause(node));
    let paused = Instant::now();
    eventually("the stated age grows", || async {
        let answer = cluster.kv(alone).get(here("k", Some(Level::Any(true)))).await?.into_inner();
        assert_eq!((header(&answer).node, value(&answer)), (alone, Some(&b"v"[..])));
        let age = Duration::from_micros(header(&answer).age_us.expect("an age was proven before the pause"));
        // While the others are paused, the replica can only get a proof that was already in flight.
        if age >= Duration::from_secs(1) && paused.elapsed() >= Duration::from_secs(1) {
            return Ok(());
        }
        Err(tonic::Status::unavailable(format!("{age:?}")))
    })
    .await;
    for level in [None, Some(Level::MaxAgeMs(100))] {
        let mut question = Request::new(here("k", level));
        question.set_timeout(Duration::from_secs(1));
        let refused = cluster.kv(alone).get(question).await.expect_err("the replica cannot prove that age");
        println!("  {level:?}: {refused}");
    }
    let old =
        cluster.kv(alone).get(here("k", Some(Level::MaxAgeMs(600_000)))).await.expect("the replica can prove that age");
    assert_eq!(header(&old.into_inner()).node, alone);
    others.iter().for_each(|&node| cluster.resume(node));
    eventually("the replica is fresh again", || async {
        let answer = cluster.kv(alone).get(here("k", Some(Level::MaxAgeMs(500)))).await?.into_inner();
        if header(&answer).node == alone { Ok(()) } else { Err(tonic::Status::unavailable("another answered")) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_session_token_makes_the_writes_of_another_client_visible_on_any_replica() {
    const ROUNDS_MAX: u32 = 3_000;
    let cluster = with_a_read_replica().await;
    let client = async |read_from| {
        let options = Options { read_from, ..client_options() };
        Client::connect(&cluster.endpoints(), options).await.expect("connected")
    };
    let writer = client(ReadFrom::Leader).await.session();
    let readers = [client(ReadFrom::Nearest).await.session(), client(ReadFrom::LeastLoaded).await.session()];
    let mut copies = 0;
    // A slow replica forwards its reads, so the rounds continue until replicas have answered enough of them.
    for round in 0..rounds(ROUNDS_MAX) {
        if round >= rounds(60) && copies >= rounds(60) / 4 {
            break;
        }
        if round < rounds(60) && round % 20 == 10 {
            let shard = cluster.shards("t").await.iter().map(|shard| (shard.epoch, shard.id)).min().expect("a shard").1;
            cluster.trivet(&["shard", "split", &shard.to_string()]).ok();
        }
        let (key, text) = (format!("key-{}", round % 16), format!("v{round}"));
        writer.table("t").put(key.clone(), text.clone()).await.expect("written");
        for reader in &readers {
            reader.catch_up(writer.token());
            let answer = reader.table("t").get(key.clone()).await.expect("read");
            let found = answer.body.map(|found| found.value);
            assert_eq!(found.as_deref(), Some(text.as_bytes()), "round {round}: {:?}", answer.header);
            copies += u32::from(answer.header.role != trivet_base::types::Role::Leader);
        }
    }
    assert!(copies >= rounds(60) / 4, "only {copies} reads were answered by followers and learners");
    cluster.healthy().await;
    let shards = cluster.shards("t").await;
    assert!(shards.len() > 3);
    for shard in &shards {
        let learners = shard.replicas.iter().filter(|replica| !replica.voter).count();
        assert_eq!(
            (shard.replicas.len(), learners),
            (4, 1),
            "both shards of a split must have a read replica: {shard:?}"
        );
    }
    cluster.checksums_equal("t").await;
}
