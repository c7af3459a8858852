//! A lease has one holder at a time, and each holder has a greater token.

use std::process::Stdio;

use rustix::process::{Pid, Signal, kill_process};
use trivet_wire::proto::queue::v1::leases_client::LeasesClient;
use trivet_wire::proto::queue::v1::{AcquireRequest, ReleaseRequest, RenewLeaseRequest};

use crate::harness::{Cluster, HEALTHY_WITHIN, binary_path, eventually, refused, run, wait, with_long_deadline};

#[tokio::test(flavor = "multi_thread")]
async fn a_lease_survives_its_leader_and_fences_its_former_holder() {
    let mut cluster = Cluster::relaxed(3).await;
    let channels = [1, 2, 3].map(|id| cluster.bare(id));
    let node = |id: u64| LeasesClient::with_interceptor(channels[id as usize - 1].clone(), with_long_deadline);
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
#[ignore = "slice timing"]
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

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn no_process_of_a_command_outlives_its_lease() {
    // A child, a child in a process group of its own, and a daemon.
    const FAMILY: &str = r#"sleep 600 & a=$!; timeout 600 sleep 600 & b=$!; setsid sleep 600 &
        echo $$ $a $b $! >"$0.new"; mv "$0.new" "$0"; wait"#;
    const ALL_ENDED: &str = r#"for pid in $(cat "$0"); do ! kill -0 $pid || exit 1; done"#;
    let cluster = Cluster::of(1).await;
    let start = |line: &str, script: &str, file: &str| {
        let mut command = run("env".as_ref());
        command.arg("--default-signal=HUP").arg(binary_path()).args(line.split(' '));
        command.args(["--", "sh", "-c", script, file]).current_dir(cluster.root());
        command.env("TRIVET_ENDPOINTS", cluster.endpoints().join(",")).env("T", binary_path());
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("trivet starts")
    };
    let early_shell = wait(start("lease run l", "(sleep 0.5; $T lease show l) & exit 7", "sh"), HEALTHY_WITHIN);
    assert!(early_shell.code == 7 && early_shell.out.contains("holds the lease"), "{early_shell:?}");

    let mut runs = Vec::new();
    let leases = [Signal::HUP, Signal::TERM, Signal::KILL, Signal::STOP].map(|signal| (false, signal));
    for (is_queue, signal) in leases.into_iter().chain([(true, Signal::KILL), (true, Signal::STOP)]) {
        let name = format!("n{}", runs.len());
        let line = if is_queue {
            cluster.trivet(&["queue", "put", &name, "k"]).ok();
            format!("queue work {name} --lease 5s --until-empty")
        } else {
            format!("lease run {name} --lease 5s --wait 1m")
        };
        let holder = start(&line, FAMILY, &name);
        eventually("the command runs", || std::future::ready(cluster.root().join(&name).metadata())).await;
        kill_process(Pid::from_child(&holder), signal).expect("signalled");
        runs.push((start(&line, ALL_ENDED, &name), holder, line, signal));
    }
    for (successor, mut holder, line, signal) in runs {
        let successor = wait(successor, HEALTHY_WITHIN);
        holder.kill().expect("killed");
        wait(holder, HEALTHY_WITHIN);
        assert!(successor.code == 0 && !successor.err.contains("exit code"), "{line}, {signal:?}: {successor:?}");
    }
}
