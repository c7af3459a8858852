//! Evacuates a zone that leads 1,000 shards. `--nocapture` shows the time.

use std::time::{Duration, Instant};

use super::{leaders, says, started, unstarted};
use crate::link_nodes::run;
use crate::load::{Load, connect};

/// How long the zone must stay without leaders: several rounds of the balancer.
const WATCH_FOR: Duration = Duration::from_secs(10);

/// Each table has 50 shards.
async fn evacuate(tables: u32, gather_after_ms: u32) {
    let cluster = started(unstarted(gather_after_ms)).await;
    for name in (0..tables).map(|number| format!("t{number}")) {
        cluster.create_hash_table(&name, 50).await;
        if gather_after_ms > 0 {
            cluster.gathered(&name).await;
        }
    }
    let (client, shards) = (connect(&cluster).await, 50 * tables);
    says(&cluster, "zone prefer z1", 0, "").await;
    leaders(&client, "the zone leads everything", |led| led[0] == shards + 1).await;
    let load = Load::start(&cluster, "t0", 4).await;

    let began = Instant::now();
    let evacuated = run(&cluster, "zone evacuate z1 -o json").json();
    println!("{shards} shards changed leaders in {:.2?} (gather_after_ms = {gather_after_ms})", began.elapsed());
    assert_eq!(evacuated["zones"][0]["nodes"][0]["leaders"], 0);

    let began = Instant::now();
    while began.elapsed() < WATCH_FOR {
        let report = client.admin().zones().await.expect("a report");
        assert_eq!(report.nodes[0].leaders, 0, "a leadership has moved back");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    let report = load.assert_flawless(100).await;
    println!("{} calls; the longest took {:.2?}", report.calls, report.longest_call);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice scale"]
async fn a_thousand_guests_change_leaders_without_a_failed_call_and_none_moves_back() {
    evacuate(20, 100).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice scale"]
async fn a_thousand_groups_change_leaders_without_a_failed_call_and_none_moves_back() {
    evacuate(20, 0).await;
}
