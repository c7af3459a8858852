//! Data that is older than the previous release: the nodes serve none of it before they have migrated it, and continue
//! the migration after a crash.

use std::path::Path;
use std::time::{Duration, Instant};

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tonic_types::StatusExt;
use trivet_base::types::Level;

use crate::harness::{Cluster, HEALTHY_WITHIN, eventually, get_any, rounds};
use crate::killed::{assert_recovered, unpack};
use crate::levels::{level, marked_level};
use crate::record::{name, older_releases, recording};

/// The moments of a migration at which a test kills nodes, each with the longest further delay in milliseconds.
const STAGES: [(Stage, u64); 6] = [
    (Stage::Started, 200),
    (Stage::Marked, 20),
    (Stage::Started, 3_000),
    (Stage::Serving, 100),
    (Stage::Serving, 2_000),
    (Stage::Serving, 2_000),
];
/// Seeds of a short run. They take the older releases in turn.
const SEEDS: u32 = 4;
const POLL_EVERY: Duration = Duration::from_millis(5);

#[derive(Clone, Copy, Debug)]
enum Stage {
    /// The processes exist.
    Started,
    /// A node has marked its data directory as that of this build.
    Marked,
    /// A node answers reads. The views are rebuilt from then on.
    Serving,
}

/// The reason with which a node refuses a read of any age. `Ok(None)` if it answers, and an error if it is unreachable.
async fn refusal(cluster: &Cluster, id: u64) -> Result<Option<String>, tonic::Status> {
    match cluster.kv(id).get(get_any("rows", "put-0-0")).await {
        Ok(_) => Ok(None),
        Err(status) => status.get_details_error_info().map(|info| Some(info.reason)).ok_or(status),
    }
}

async fn reach(cluster: &Cluster, stage: Stage) {
    let deadline = Instant::now() + HEALTHY_WITHIN;
    for id in cluster.ids().into_iter().cycle() {
        let is_reached = match stage {
            Stage::Started => true,
            Stage::Marked => marked_level(cluster.node(id)) >= Level::PREVIOUS,
            Stage::Serving => matches!(refusal(cluster, id).await, Ok(None)),
        };
        if is_reached {
            return;
        }
        assert!(Instant::now() < deadline, "the migration does not reach the stage {stage:?}");
        tokio::time::sleep(POLL_EVERY).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_with_older_data_are_not_ready_until_they_have_raised_the_feature_level() {
    if recording().is_some() {
        return;
    }
    let release = older_releases().pop().expect("an older release");
    let mut stored = unpack(&release).await;
    let cluster = &mut stored.cluster;

    // One node has the row, but cannot raise the level without a majority.
    cluster.start(1);
    let refused = eventually("the node listens", || refusal(cluster, 1)).await;
    assert_eq!(refused.as_deref(), Some("NOT_READY"));

    // The migration does not wait for the third node.
    cluster.start(2);
    eventually("the node serves", || async {
        let refused = refusal(cluster, 1).await.expect("the node listens");
        refused.map_or(Ok(()), Err)
    })
    .await;
    assert_eq!(level(cluster), Level::NEWEST);

    cluster.start(3);
    assert_recovered(cluster, &release).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice released"]
async fn the_migration_of_older_data_continues_after_nodes_are_killed() {
    if recording().is_some() {
        return;
    }
    let chosen = std::env::var("TRIVET_SEED").ok().map(|seed| seed.parse().expect("TRIVET_SEED is a number"));
    let releases = older_releases();
    for seed in chosen.map_or(0..rounds(SEEDS), |seed: u32| seed..seed + 1) {
        migrate_under_kills(&releases[seed as usize % releases.len()], seed).await;
    }
}

async fn migrate_under_kills(release: &Path, seed: u32) {
    println!("  release {}, TRIVET_SEED={seed}", name(release));
    let mut random = StdRng::seed_from_u64(seed.into());
    let mut stored = unpack(release).await;
    stored.start();
    let cluster = &mut stored.cluster;

    for (stage, delay_ms_max) in STAGES {
        let delay = Duration::from_millis(random.random_range(0..=delay_ms_max));
        let mask: u64 = random.random_range(1..8);
        let victims = Vec::from_iter(cluster.ids().into_iter().filter(|id| mask & (1 << (id - 1)) != 0));

        reach(cluster, stage).await;
        tokio::time::sleep(delay).await;
        println!("    {delay:?} after {stage:?}: nodes {victims:?} are killed");
        for id in cluster.ids() {
            assert!(cluster.node(id).is_running(), "node {id} has ended by itself");
        }
        victims.iter().for_each(|&id| cluster.kill(id));
        victims.iter().for_each(|&id| cluster.start(id));
    }
    assert_recovered(cluster, release).await;
}
