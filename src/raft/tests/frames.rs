//! The number of requests and of storage batches that a write costs.

use std::time::Duration;

use trivet_base::runtime;

use super::{Cluster, simulate};
use crate::commit_delay::{BUSY_REQUESTS, REPEAT_MAX};

const WRITES: u64 = 2 * BUSY_REQUESTS as u64;
const WRITE_GAP: Duration = Duration::from_millis(100);

/// The requests of slow writes, including the heartbeats of that time.
async fn frames_of_slow_writes(cluster: &Cluster, is_routine: bool) -> u64 {
    let leader = &cluster.hosts[cluster.leader().await].group;
    let before = cluster.net.faults.lock().frames;
    for _ in 0..WRITES {
        leader.propose_as("put".into(), is_routine).await.expect("it leads");
        runtime::sleep(WRITE_GAP).await;
    }
    cluster.net.faults.lock().frames - before
}

#[tokio::test(start_paused = true)]
async fn a_slow_put_takes_one_frame_for_each_follower_unless_they_have_readers() {
    let _simulation = simulate();
    let cluster = Cluster::three().await;
    let leader = &cluster.hosts[cluster.leader().await].group;
    let urgent = frames_of_slow_writes(&cluster, false).await;

    let before = cluster.net.faults.lock().frames;
    runtime::sleep(WRITE_GAP * WRITES as u32).await;
    let heartbeats = cluster.net.faults.lock().frames - before;

    // The first round makes the writes steady.
    frames_of_slow_writes(&cluster, true).await;
    let routine = frames_of_slow_writes(&cluster, true).await;
    assert!(routine <= heartbeats + 2 * WRITES + WRITES / 4, "{routine} frames with up to {heartbeats} heartbeats");

    leader.read_index_for_followers().await.expect("it leads");
    let with_readers = frames_of_slow_writes(&cluster, true).await;
    assert!(urgent.min(with_readers) > routine + WRITES, "{urgent} and {with_readers} frames against {routine}");

    cluster.agree_all(leader.applied()).await;
    cluster.stop().await;
}

/// How often a follower applies entries during quick writes.
async fn batches_of_quick_writes(cluster: &Cluster) -> usize {
    let leader = cluster.leader().await;
    let follower = &cluster.hosts[cluster.others(leader)[0]].group;
    let mut positions = Vec::new();
    for _ in 0..WRITES {
        cluster.hosts[leader].group.propose("put".into()).await.expect("it leads");
        positions.push(follower.applied());
    }
    positions.dedup();
    positions.len()
}

#[tokio::test(start_paused = true)]
async fn followers_without_readers_apply_the_entries_of_a_busy_group_together() {
    let _simulation = simulate();
    let cluster = Cluster::three().await;
    let leader = &cluster.hosts[cluster.leader().await].group;

    // The first round makes the group busy.
    batches_of_quick_writes(&cluster).await;
    let together = batches_of_quick_writes(&cluster).await;

    // The last entries need no heartbeat.
    runtime::sleep(4 * REPEAT_MAX).await;
    assert!(cluster.hosts.iter().all(|host| host.group.applied() == leader.applied()));

    leader.read_index_for_followers().await.expect("it leads");
    batches_of_quick_writes(&cluster).await;
    let with_readers = batches_of_quick_writes(&cluster).await;
    assert!(4 * together < 3 * with_readers, "{together} batches against {with_readers}");
    cluster.stop().await;
}
