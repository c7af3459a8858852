//! A node that runs, but lacks the data that the stop of another node needs.

use std::time::{Duration, Instant};

use super::{readiness, says, started, unstarted};
use crate::harness::http;
use crate::load::connect;

/// More than a log keeps, so that the node needs a snapshot.
const MEGABYTES: u32 = 60;
/// Shorter than the replay of the catalog.
const PROBE_PAUSE: Duration = Duration::from_millis(2);
/// The moment between the storage and the other checks is short, so one start can miss it.
const STARTS: u32 = 10;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_node_without_its_cluster_passes_no_probe_while_it_starts() {
    let mut cluster = unstarted(0);
    for _ in 0..STARTS {
        cluster.start(3);
        let probes = async {
            loop {
                let (status, text) = http(cluster.node(3).http, "/readyz").await;
                assert_eq!(status, 503, "{text}");
                if text.contains("not a member") {
                    break;
                }
            }
        };
        tokio::time::timeout(crate::harness::HEALTHY_WITHIN, probes).await.expect("the node starts");
        cluster.kill(3);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn every_check_before_a_restart_waits_for_a_node_that_needs_a_snapshot() {
    let mut cluster = started(unstarted(0)).await;
    cluster.create_hash_table("t", 1).await;
    // A node that learned of the limit only after its start could have the snapshot by then.
    says(&cluster, "cluster settings set balance.snapshot_mb_per_second=1", 0, "").await;
    cluster.healthy().await;
    assert_eq!(cluster.stop(3), 0);

    let table = connect(&cluster).await.table("t").within(crate::harness::DEADLINE);
    let value: Vec<u8> = (0..125_000).flat_map(|_| trivet_base::runtime::random_u64().to_le_bytes()).collect();
    for key in 0..MEGABYTES {
        table.put(key.to_string(), value.clone()).await.expect("written");
    }

    for (is_wiped, words) in [(false, "node 3 has not caught up with shard 1"), (true, "REPLICA_JOINING")] {
        says(&cluster, "cluster settings set balance.snapshot_mb_per_second=1", 0, "").await;
        if is_wiped {
            // The node then starts during the shard's election.
            cluster.transfer("t", "0", 3).await;
            cluster.kill(3);
            cluster.wipe(3);
        }
        cluster.start(3);

        // A single passed probe lets an orchestrator stop the next node.
        let probes = async {
            let began = Instant::now();
            let mut previous = String::new();
            loop {
                let (status, text) = http(cluster.node(3).http, "/readyz").await;
                assert_eq!(status, 503, "wiped: {is_wiped}; after {:?} and {previous:?}", began.elapsed());
                previous = text;
                tokio::time::sleep(PROBE_PAUSE).await;
            }
        };
        tokio::select! {
            () = probes => {}
            () = readiness(&cluster, 3, 503, "replicas: node 3 has not caught up with shard 1 of t") => {}
        }

        assert_eq!(http(cluster.node(3).http, "/readyz?level=any").await.0, 200);
        says(&cluster, "cluster status --wait 1s", 5, words).await;
        says(&cluster, "zone evacuate z2 --dry-run", 0, "no quorum for 1 shard: 1").await;
        says(&cluster, "cluster capacity --check", 5, "shard 1 has no quorum").await;

        says(&cluster, "cluster settings set balance.snapshot_mb_per_second=500", 0, "").await;
        cluster.healthy().await;
        readiness(&cluster, 3, 200, "ok").await;
        says(&cluster, "zone evacuate z2 --dry-run", 0, "no shard needs").await;
    }
}
