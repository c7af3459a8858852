//! A lease has one holder at a time, and each holder has a greater token.

use trivet::wire::proto::queue::v1::leases_client::LeasesClient;
use trivet::wire::proto::queue::v1::{AcquireRequest, ReleaseRequest, RenewLeaseRequest};

use crate::harness::{Cluster, HEALTHY_WITHIN, eventually, refused, wait};

#[tokio::test(flavor = "multi_thread")]
async fn a_lease_survives_its_leader_and_fences_its_former_holder() {
    let mut cluster = Cluster::of(3).await;
    let channels = [1, 2, 3].map(|id| cluster.bare(id));
    let node = |id: u64| LeasesClient::new(channels[id as usize - 1].clone());
    let acquire = async |id: u64, wait_ms| {
        let request = AcquireRequest { name: "l".into(), holder: format!("h{id}"), lease_ms: 3_600_000, wait_ms };
        let answer = node(id).acquire(request).await.expect("an answer").into_inner();
        (answer.granted, answer.lease.expect("a lease"))
    };
    let answers = futures::future::join_all([1, 2, 3].map(|id| acquire(id, 0))).await;
    assert_eq!(answers.iter().filter(|(granted, _)| *granted).count(), 1);
    let first = answers[0].1.clone();
    assert!(answers.iter().all(|(_, lease)| *lease == first), "{answers:?}");

    let (leader, _) = cluster.leader("trivet.leases", "l").await;
    cluster.kill(leader);
    let id = leader % 3 + 1;
    assert_eq!(acquire(id, 0).await, (false, first.clone()));
    let renew = RenewLeaseRequest { name: "l".into(), token: first.token, lease_ms: 300 };
    assert_eq!(node(id).renew(renew.clone()).await.expect("renewed").into_inner().token, first.token);
    let (granted, second) = acquire(id, u64::MAX).await;
    assert!(granted && second.token > first.token);
    refused(node(id).renew(renew).await, "PRECONDITION_FAILED");
    for (token, released) in [(first.token, false), (second.token, true), (second.token, false)] {
        let answer = node(id).release(ReleaseRequest { name: "l".into(), token }).await.expect("an answer");
        assert_eq!(answer.into_inner().released, released);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_command_runs_only_while_it_holds_its_lease() {
    let mut cluster = Cluster::of(1).await;
    assert_eq!(cluster.trivet(&["lease", "show", "l"]).code, 3);
    let first = cluster.trivet(&["lease", "run", "l", "--", "sh", "-c", "echo $TRIVET_LEASE_TOKEN; exit 9"]);
    assert!(first.code == 9 && first.out.trim().parse::<u64>().is_ok(), "{first:?}");

    let holder =
        cluster.spawn(&["lease", "run", "l", "--lease", "5s", "--holder", "me", "--", "sh", "-c", "sleep 600; true"]);
    let expires_after = |least_ms: u64| {
        let shown = cluster.trivet(&["lease", "show", "l", "-o", "json"]);
        let expires_ms = (shown.code == 0).then(|| shown.json()["expires_ms"].as_u64()).flatten();
        std::future::ready(expires_ms.filter(|ms| *ms > least_ms).ok_or(expires_ms))
    };
    let expires_ms = eventually("the command holds the lease", || expires_after(0)).await;
    eventually("the lease is renewed", || expires_after(expires_ms + 1_000)).await;
    let busy = cluster.trivet(&["lease", "run", "l", "--", "echo", "ran"]);
    assert!(busy.code == 3 && busy.out.is_empty() && busy.err.contains("me holds the lease l"), "{busy:?}");

    cluster.kill(1);
    // This also waits for `sleep`, which has the same output.
    let ended = wait(holder, HEALTHY_WITHIN);
    assert!(ended.code == 3 && ended.err.contains("not renewed in time"), "{ended:?}");
}
