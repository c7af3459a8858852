//! Nodes die, freeze and restart while clients write: no call fails, and no effect is lost or doubled.

use std::time::Duration;

use crate::harness::{Cluster, eventually, rounds, wait};
use crate::load::Load;

/// Spreads the kills over the run of `trivet bench`. It is long enough for an election.
const PAUSE_BETWEEN: Duration = Duration::from_millis(1_500);

#[tokio::test(flavor = "multi_thread")]
async fn no_write_is_lost_when_nodes_are_killed_one_after_another() {
    let cluster = Cluster::relaxed_with_table(3).await;
    let load = Load::start(&cluster, "t", 3).await;
    kill_in_turn(cluster, load, rounds(3)).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn no_call_fails_when_nodes_are_killed_one_after_another() {
    let cluster = Cluster::with_table(3).await;
    let load = Load::through(cluster.default_client().await, "t", 8).await;
    kill_in_turn(cluster, load, rounds(10)).await;
}

/// Kills one node after the other. Each stays down until the others have served all workers.
async fn kill_in_turn(mut cluster: Cluster, load: Load, kills: u32) {
    for round in 0..kills {
        load.progress().await;
        let victim = u64::from(round % 3) + 1;
        cluster.kill(victim);
        load.progress().await;
        cluster.start(victim);
        cluster.healthy().await;
    }
    load.assert_flawless(50 * u64::from(kills)).await;
    cluster.checksums_equal("t").await;
}

/// Number of shards of the table whose leaders are killed.
const MANY_SHARDS: u32 = 48;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn followers_of_a_killed_leader_campaign_before_the_election_timeout() {
    let mut cluster = Cluster::of(3).await;
    cluster.create_hash_table("t", MANY_SHARDS).await;
    cluster.healthy().await;
    let load = Load::through(cluster.default_client().await, "t", 16).await;
    let taken = async |cluster: &Cluster, ids: &[u64]| {
        let mut taken = 0.0;
        for &id in ids {
            taken += cluster.metric(id, "trivet_node_shards_taken_over_total").await;
        }
        taken
    };
    for victim in [1, 2] {
        let led = cluster.metric(victim, "trivet_node_leaders").await;
        assert!(led >= 1.0, "node {victim} leads nothing");
        let others: Vec<u64> = cluster.ids().into_iter().filter(|&id| id != victim).collect();
        let before = taken(&cluster, &others).await;
        cluster.kill(victim);
        // The metric counts only shards whose followers campaigned early, not those that waited for the election
        // timeout.
        eventually("the others lead all shards", || async {
            let count = taken(&cluster, &others).await - before;
            let mut leaders = 0.0;
            for &id in &others {
                leaders += cluster.metric(id, "trivet_node_leaders").await;
            }
            let all = f64::from(MANY_SHARDS) + 1.0;
            if count >= 1.0 && leaders == all {
                Ok(())
            } else {
                Err(format!("{count} of {led} shards taken over, {leaders} shards have a leader"))
            }
        })
        .await;
        cluster.start(victim);
        cluster.healthy().await;
    }
    load.assert_flawless(500).await;
    cluster.checksums_equal("t").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn the_bench_command_finds_no_lost_or_doubled_writes_while_nodes_are_killed() {
    let mut cluster = Cluster::with_table(3).await;
    let journal = cluster.root().join("journal.jsonl");
    let journal = journal.to_str().expect("a temporary path is text");
    let bench = cluster.spawn(&[
        "bench",
        "--table",
        "t",
        "--verify",
        journal,
        "--concurrency",
        "16",
        "--time",
        "15s",
        "--deadline",
        "5s",
        "-o",
        "json",
    ]);
    for round in 0..3 {
        tokio::time::sleep(PAUSE_BETWEEN).await;
        let victim = round % 3 + 1;
        cluster.kill(victim);
        tokio::time::sleep(PAUSE_BETWEEN).await;
        cluster.start(victim);
        cluster.healthy().await;
    }
    let report = wait(bench, Duration::from_secs(120)).json();
    println!("  {report}");
    let number = |name: &str| report[name].as_u64().unwrap_or_else(|| panic!("no {name} in {report}"));
    for name in ["lost", "doubled", "phantom", "damaged", "unreadable", "refused", "unknown"] {
        assert_eq!(number(name), 0, "{name}");
    }
    assert!(report["violations"].as_array().is_some_and(Vec::is_empty), "{report}");
    assert!(report["failures"].as_object().is_some_and(serde_json::Map::is_empty), "{report}");
    assert!(number("acknowledged") > 500, "{report}");
    // After all nodes were killed once more, a second verification must still find every write.
    for id in cluster.ids() {
        cluster.kill(id);
    }
    for id in cluster.ids() {
        cluster.start(id);
    }
    cluster.healthy().await;
    cluster.trivet(&["bench", "--verify-only", journal]).ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn no_call_fails_when_the_process_of_a_leader_is_paused() {
    let cluster = Cluster::with_table(3).await;
    let load = Load::through(cluster.default_client().await, "t", 8).await;
    load.progress().await;
    for round in 0..rounds(1) {
        let (leader, _) = cluster.leader("t", &format!("counter-{}", round % 8)).await;
        cluster.pause(leader);
        // A call that waits for the paused node reaches its deadline in this time.
        tokio::time::sleep(Duration::from_secs(5)).await;
        load.progress().await;
        cluster.resume(leader);
        cluster.healthy().await;
    }
    load.assert_flawless(200).await;
    cluster.checksums_equal("t").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn no_write_is_lost_when_all_nodes_are_killed_at_once() {
    let mut cluster = Cluster::relaxed_with_table(3).await;
    let load = Load::start(&cluster, "t", 3).await;
    for _ in 0..rounds(1) {
        load.progress().await;
        for id in cluster.ids() {
            cluster.kill(id);
        }
        for id in cluster.ids() {
            cluster.start(id);
        }
        cluster.healthy().await;
    }
    load.assert_flawless(200).await;
    cluster.checksums_equal("t").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn no_call_fails_when_nodes_are_restarted_one_after_another() {
    let mut cluster = Cluster::with_table(3).await;
    let load = Load::through(cluster.default_client().await, "t", 8).await;
    for id in cluster.ids() {
        load.progress().await;
        assert_eq!(cluster.stop(id), 0, "SIGTERM ends a node with exit code 0:\n{}", cluster.node(id).log_tail(20));
        cluster.start(id);
        cluster.healthy().await;
    }
    load.assert_flawless(200).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn writes_fail_soon_without_a_quorum_and_succeed_again_when_it_returns() {
    let mut cluster = Cluster::with_table(3).await;
    cluster.trivet(&["put", "t", "before", "1"]).ok();
    cluster.kill(2);
    cluster.kill(3);
    let began = std::time::Instant::now();
    let refused = cluster.trivet(&["put", "t", "during", "1", "--deadline", "5s"]);
    assert_eq!(refused.code, 4, "unavailable has exit code 4: {refused:?}");
    assert!(began.elapsed() < Duration::from_secs(10), "took {:?}", began.elapsed());
    cluster.start(2);
    cluster.start(3);
    cluster.healthy().await;
    assert_eq!(cluster.trivet(&["get", "t", "before"]).ok().trim(), "1");
    cluster.trivet(&["put", "t", "after", "1"]).ok();
}
