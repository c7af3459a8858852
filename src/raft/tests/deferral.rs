//! The followers that a busy group does not need for its majority.

use std::time::Duration;

use trivet_base::runtime::{self, Clock};

use super::{Cluster, DISK_PACE, On, ROUND_TRIP, STALLING_PACE, TIMEOUT, simulate};
use crate::LogBounds;
use crate::commit_delay::BUSY_REQUESTS;
use crate::follower_needs::BATCH_ENTRIES_MAX;
use crate::network::deferral::{STALL_MAX, STALL_MIN, STALL_ROUND_TRIPS};

const WRITES: u64 = 4 * BUSY_REQUESTS as u64;
const USUAL_WRITE_MAX: Duration = ROUND_TRIP.saturating_mul(8);
/// The deferred followers of [`BusyGroup::of`] take up to this long for a sync.
const DEFERRED_SYNC: Duration = ROUND_TRIP.saturating_mul(3);
const STALL: Duration = DEFERRED_SYNC.saturating_add(ROUND_TRIP).saturating_mul(STALL_ROUND_TRIPS);
const DELAYED_WRITE_MAX: Duration = USUAL_WRITE_MAX.saturating_add(STALL.saturating_mul(2));

/// A busy group whose slower followers are deferred.
struct BusyGroup {
    cluster: Cluster,
    leader: usize,
    needed: Vec<usize>,
    deferred: Vec<usize>,
}

impl BusyGroup {
    async fn of(voters: u64) -> BusyGroup {
        BusyGroup::with_syncs(voters, ROUND_TRIP, DEFERRED_SYNC).await
    }

    /// The arguments are the longest syncs of the majority, and of the other followers.
    async fn with_syncs(voters: u64, needed_sync: Duration, deferred_sync: Duration) -> BusyGroup {
        let cluster = Cluster::new(On::Memory, voters, 0, LogBounds::default()).await;
        let leader = cluster.leader().await;
        let mut needed = cluster.others(leader);
        let deferred = needed.split_off(needed.len() / 2);

        for host in &cluster.hosts {
            let mut pace = DISK_PACE;
            pace.write = Duration::ZERO;
            pace.sync = if deferred.iter().any(|&at| cluster.hosts[at].node == host.node) {
                deferred_sync
            } else {
                needed_sync
            };
            host.stall.writer_scope.set_pace(pace);
        }

        let busy = BusyGroup { cluster, leader, needed, deferred };
        busy.write(WRITES).await;
        busy
    }

    /// Makes one write after the other, and returns the duration of each.
    async fn write(&self, count: u64) -> Vec<Duration> {
        let mut durations = Vec::new();
        for _ in 0..count {
            let began = Clock::system().now();
            self.cluster.hosts[self.leader].group.propose("put".into()).await.expect("it leads");
            durations.push(Clock::system().now() - began);
        }
        durations
    }

    async fn frames_of_writes(&self) -> u64 {
        let before = self.cluster.net.faults.lock().frames;
        self.write(WRITES).await;
        self.cluster.net.faults.lock().frames - before
    }

    fn stall(&self, at: usize) {
        let mut pace = STALLING_PACE;
        pace.write = Duration::ZERO;
        self.cluster.hosts[at].stall.writer_scope.set_pace(pace);
    }

    fn lag(&self, at: usize) -> u64 {
        self.cluster.hosts[self.leader].status().last_log - self.cluster.hosts[at].status().last_log
    }

    async fn write_until_follower_lags(&self) {
        for _ in 0..WRITES {
            if self.lag(self.deferred[0]) > 2 {
                return;
            }
            self.write(1).await;
        }
        panic!("the deferred follower gets each entry at once");
    }
}

#[tokio::test(start_paused = true)]
async fn deferred_followers_get_their_entries_in_batches_unless_they_have_readers() {
    let _simulation = simulate();
    for voters in [3, 5] {
        let busy = BusyGroup::of(voters).await;
        let half = voters / 2;
        let frames = busy.frames_of_writes().await;
        assert!(frames < half * WRITES * 3 / 2, "{frames} frames for {WRITES} writes and {voters} voters");

        for _ in 0..WRITES {
            busy.write(1).await;
            assert!(busy.deferred.iter().all(|&at| busy.lag(at) <= BATCH_ENTRIES_MAX as u64 + 1));
        }

        let leader = &busy.cluster.hosts[busy.leader].group;
        leader.read_index_for_followers().await.expect("it leads");
        assert!(busy.frames_of_writes().await >= 2 * half * WRITES);

        busy.cluster.agree_all(leader.applied()).await;
        busy.cluster.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_group_with_slow_disks_also_defers_a_follower() {
    let _simulation = simulate();
    let slowest_sync = 36 * ROUND_TRIP;
    let busy = BusyGroup::with_syncs(3, 12 * ROUND_TRIP, slowest_sync).await;
    let frames = busy.frames_of_writes().await;
    assert!(frames < WRITES * 7 / 4, "{frames} frames for {WRITES} writes");

    busy.write_until_follower_lags().await;
    busy.cluster.isolate(busy.needed[0]);
    let durations = busy.write(1).await;
    assert!(durations[0] <= USUAL_WRITE_MAX + 2 * (STALL_MAX + slowest_sync), "{durations:?}");
    busy.cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_stalled_or_lost_follower_of_the_majority_delays_one_write_briefly() {
    let _simulation = simulate();
    for is_lost in [false, true] {
        let busy = BusyGroup::of(3).await;
        busy.write_until_follower_lags().await;
        if is_lost {
            busy.cluster.isolate(busy.needed[0]);
        } else {
            busy.stall(busy.needed[0]);
        }

        let durations = busy.write(WRITES).await;
        assert!(durations[0] <= DELAYED_WRITE_MAX, "{durations:?}");
        assert!(durations[1..].iter().all(|&duration| duration <= USUAL_WRITE_MAX), "{durations:?}");
        busy.cluster.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn the_followers_commit_a_write_while_the_disk_of_the_leader_stalls() {
    let _simulation = simulate();
    let busy = BusyGroup::of(3).await;
    busy.write_until_follower_lags().await;
    busy.stall(busy.leader);

    // A leader applies no entry that its log writer has not taken, so only its first write can succeed.
    let durations = busy.write(1).await;
    assert!(durations[0] <= DELAYED_WRITE_MAX, "{durations:?}");
    busy.cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn no_write_is_lost_if_any_replica_loses_power_during_a_pause() {
    let _simulation = simulate();
    for crashed in 0..3 {
        let mut busy = BusyGroup::of(3).await;
        busy.write_until_follower_lags().await;
        let acknowledged = busy.cluster.hosts[busy.leader].content();

        busy.cluster.crash(crashed, true).await;
        busy.cluster.leader_among(&busy.cluster.others(crashed)).await;
        busy.cluster.restart(crashed).await;

        let last = busy.cluster.write("last").await;
        let mut content = busy.cluster.agree_all(last).await;
        content.remove(&last);
        assert_eq!(content, acknowledged);
        busy.cluster.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_deferred_follower_takes_over_the_leadership_by_a_transfer() {
    let _simulation = simulate();
    let busy = BusyGroup::of(3).await;
    busy.write_until_follower_lags().await;

    let target = &busy.cluster.hosts[busy.deferred[0]];
    busy.cluster.hosts[busy.leader].group.transfer_leader(target.replica).await.expect("it lags only a little");
    assert_eq!(busy.cluster.leader().await, busy.deferred[0]);
    busy.cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_voter_learns_that_it_has_refused_a_deferred_follower() {
    let _simulation = simulate();
    let busy = BusyGroup::of(3).await;
    busy.write_until_follower_lags().await;
    busy.cluster.isolate(busy.leader);

    let hosts = &busy.cluster.hosts;
    let gone = &hosts[busy.leader];
    let needed = &hosts[busy.needed[0]].group;
    assert!(runtime::timeout(STALL_MIN, needed.await_refusal_of_shorter_log()).await.is_none());

    assert!(hosts[busy.deferred[0]].group.take_over(gone.replica).await.expect("it runs"));
    runtime::timeout(TIMEOUT, needed.await_refusal_of_shorter_log()).await.expect("its log is longer");

    assert_eq!(busy.cluster.leader_among(&busy.cluster.others(busy.leader)).await, busy.needed[0]);
    assert!(runtime::timeout(STALL_MIN, needed.await_refusal_of_shorter_log()).await.is_none(), "it has voted again");
    busy.cluster.agree(&busy.cluster.others(busy.leader), gone.group.applied()).await;
    busy.cluster.stop().await;
}
