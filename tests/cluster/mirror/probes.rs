//! The health checks of a cluster in each role.

use tonic_health::pb::health_client::HealthClient;
use tonic_health::pb::{HealthCheckRequest, health_check_response::ServingStatus};

use super::pair::{Pair, Region};
use crate::harness::{eventually, http};

/// The path and the gRPC name of each check, from the weakest on.
const PROBES: [(&str, &str); 3] =
    [("/readyz?level=any", "trivet.level.any"), ("/readyz", ""), ("/readyz?writes", "trivet.writes")];

async fn passes(region: &Region, expected: [bool; 3]) {
    for ((path, service), passes) in PROBES.into_iter().zip(expected) {
        eventually(path, || async {
            let (status, body) = http(region.cluster.node(1).http, path).await;
            let request = HealthCheckRequest { service: service.to_owned() };
            let health = HealthClient::new(region.cluster.bare(1)).check(request).await.expect("a known name");
            let serves = health.into_inner().status() == ServingStatus::Serving;
            let is_right = if passes { status == 200 } else { status == 503 && body.starts_with("role: ") };
            (is_right && serves == passes).then_some(()).ok_or((region.name, body, serves))
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn the_probes_follow_the_role_and_an_unready_fenced_cluster_can_rejoin() {
    let Pair { east, west } = Pair::mirrored(1).await;
    passes(&east, [true, true, true]).await;
    passes(&west, [true, true, false]).await;

    west.run("mirror promote --accept-loss").ok();
    passes(&east, [true, false, false]).await;
    passes(&west, [true, true, true]).await;

    east.run("mirror rejoin --save lost --connections connections.toml").ok();
    passes(&east, [true, true, false]).await;
}
