//! The leader of a busy shard is killed while a deferred follower lacks acknowledged writes.
//!
//! The other follower must lead soon, even if it is the deferred one's turn first, and no write may be lost.

use std::time::Duration;

use futures::future::try_join_all;
use trivet_base::runtime::{sleep, timeout};
use trivet_base::types::ShardId;
use trivet_client::Client;
use trivet_raft::Status;

use super::cluster::{Cluster, Member};
use super::entropy::Random;
use super::invariants::Watch;
use super::nemesis::Nemesis;
use super::network::Network;
use super::plan::Plan;
use super::run::{Report, form};
use super::workload::TABLE;

/// The nodes check themselves and choose their leaders in this time.
const SETTLED_AFTER: Duration = Duration::from_secs(10);
/// Time limit for a follower to be deferred.
const BUSY_WITHIN: Duration = Duration::from_secs(30);
/// Time limit for the election. The second voter's turn would come after 100 ms.
const ELECTED_WITHIN: Duration = Duration::from_millis(80);
/// With this many writers, the next entry follows each commit at once.
const WRITERS: u64 = 8;
/// Each writer ends after this number of writes.
const WRITES: u64 = 100;
const STEP: Duration = Duration::from_millis(1);

/// Runs the scenario.
pub async fn phases(seed: u64, plan: &Plan, report: &Report) -> Result<(), String> {
    let network = Network::new(Random::new(seed, 2), plan.weather);
    let mut cluster = Cluster::start(plan, network, report.clone(), Random::new(seed, 3));
    let mut watch = Watch::new(report.clone());
    let mut nemesis = Nemesis::new(plan, Random::new(seed, 4), report.clone(), &cluster);
    let (scope, client) = form(plan, &mut cluster, &mut watch, &mut nemesis, report).await?.remove(0);
    sleep(SETTLED_AFTER).await;

    let writers = scope.spawn(try_join_all((0..WRITERS).map(|writer| write_and_read(client.clone(), writer))));
    let shard = shard_of_table(&cluster.members[0]).ok_or("the table has no shard")?;
    let (leader, deferred) =
        timeout(BUSY_WITHIN, lagging_follower(&cluster, shard)).await.ok_or("no follower is deferred")?;

    // The positions 0, 1 and 2 add up to 3.
    let needed = 3 - leader - deferred;
    let replica_of = |at: usize| status(&cluster.members[at], shard).map(|status| status.replica);
    if replica_of(deferred) < replica_of(needed) {
        report.count("deferred followers that campaigned first");
    }
    cluster.crash(leader);
    let Member { id, address, .. } = &cluster.members[leader];
    cluster.network.dies(*id, address, false);

    sleep(ELECTED_WITHIN).await;
    if !status(&cluster.members[needed], shard).is_some_and(|status| status.is_leader()) {
        return Err(format!("the follower with the longest log does not lead after {ELECTED_WITHIN:?}"));
    }
    writers.await.map_err(|error| error.to_string())?.map(drop)
}

/// Writes one key after the other, and then reads them all.
async fn write_and_read(client: Client, writer: u64) -> Result<(), String> {
    let table = client.table(TABLE);
    let numbers = writer * WRITES..(writer + 1) * WRITES;
    for number in numbers.clone() {
        table.put(number.to_string(), "written").await.map_err(|error| format!("a write fails: {error}"))?;
    }

    for number in numbers {
        let answer = table.get(number.to_string()).await.map_err(|error| format!("a read fails: {error}"))?;
        answer.body.ok_or(format!("the acknowledged write {number} is lost"))?;
    }
    Ok(())
}

/// Waits until a follower lacks committed entries. Returns the positions of the leader and of that follower.
async fn lagging_follower(cluster: &Cluster, shard: ShardId) -> (usize, usize) {
    loop {
        sleep(STEP).await;
        let all: Vec<Status> = cluster.members.iter().filter_map(|member| status(member, shard)).collect();
        let Some(leader) = all.iter().position(Status::is_leader) else { continue };
        if let Some(deferred) = all.iter().position(|follower| follower.last_log + 2 < all[leader].committed) {
            return (leader, deferred);
        }
    }
}

fn shard_of_table(member: &Member) -> Option<ShardId> {
    Some(member.node()?.directory().table_by_name(TABLE)?.shards.iter().next()?.id)
}

fn status(member: &Member, shard: ShardId) -> Option<Status> {
    Some(member.node()?.replicas().get(shard)?.group().status())
}
