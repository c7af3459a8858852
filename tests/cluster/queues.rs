//! Job queues through the Rust client, gRPC and the command line. `scripts.rs` kills workers and nodes (`cluster/jobs`).

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::try_join_all;
use trivet_base::runtime::Clock;
use trivet_base::types::{Reason, Result, ScanBounds};
use trivet_client::Client;
use trivet_client::queue::{BODY_BYTES_MAX, Job, LEASE_MIN, NewJob, Queue, Receipt, State, TAKE_MAX, Take, Work};
use trivet_wire::proto::queue::v1::{self, queue_client::QueueClient};

use crate::harness::{Cluster, HEALTHY_WITHIN, client_options, eventually, finish, now_ms, refused, wait};

pub const HOUR: Duration = Duration::from_secs(3_600);

pub async fn start(nodes: u64) -> (Cluster, Client, Queue) {
    let cluster = if nodes == 1 { Cluster::of(1).await } else { Cluster::relaxed(nodes).await };
    let client = Client::connect(&cluster.endpoints(), client_options()).await.expect("connected");
    let queue = client.queue("q").expect("a valid name");
    (cluster, client, queue)
}

async fn next(queue: &Queue, lease: Duration) -> Job {
    queue.take(&Take { limit: 1, lease, wait: HEALTHY_WITHIN }).await.expect("taken").pop().expect("a job")
}

async fn due(queue: &Queue) -> Vec<Job> {
    queue.take(&Take { limit: TAKE_MAX, lease: HOUR, ..Take::default() }).await.expect("taken")
}

fn state(result: Result<Job>) -> Result<State, Reason> {
    result.map(|job| job.state).map_err(|error| error.reason)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_is_delivered_until_the_holder_of_its_newest_token_acknowledges_it() {
    let (mut cluster, _, queue) = start(3).await;
    let puts = try_join_all((0..8).map(|_| queue.put(NewJob::new("k", "body")))).await.expect("put");
    assert_eq!(puts.iter().filter(|created| **created).count(), 1, "all callers race to create the table and the job");

    let first = next(&queue, LEASE_MIN).await;
    let (leader, _) = cluster.leader("queue.q", "k").await;
    cluster.kill(leader);
    let second = next(&queue, HOUR).await;
    assert_eq!((second.attempts, &second.body[..]), (2, &b"body"[..]));
    assert!(second.token > first.token && due(&queue).await.is_empty());

    for old in [first.receipt(), Receipt::new("k", first.token), Receipt::new("k", 0)] {
        assert_eq!(state(queue.ack(&old).await), Err(Reason::PreconditionFailed));
        assert_eq!(state(queue.fail(&old, "", None).await), Err(Reason::PreconditionFailed));
        assert_eq!(state(queue.renew(&old, HOUR).await), Err(Reason::PreconditionFailed));
    }
    assert_eq!(queue.renew(&second.receipt(), HOUR).await.expect("renewed").token, second.token);
    for _ in 0..2 {
        assert_eq!(state(queue.ack(&second.receipt()).await), Ok(State::Done));
    }
    assert_eq!(state(queue.cancel("k").await), Err(Reason::PreconditionFailed));
    assert_eq!((queue.put(NewJob::new("k", "body")).await, queue.is_empty().await), (Ok(false), Ok(true)));
    assert_eq!(queue.put(NewJob::new("k", "again")).await.map_err(|error| error.reason), Err(Reason::KeyTaken));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn jobs_wait_for_their_time_and_become_dead_letters() {
    let (cluster, _, queue) = start(1).await;
    let due_ms = now_ms() + 1_500;
    queue.put(NewJob::new("soon", "").after(Duration::from_millis(1_500))).await.expect("put");
    queue.put(NewJob::new("late", "").after(HOUR)).await.expect("put");
    assert!(next(&queue, HOUR).await.key == "soon" && now_ms() >= due_ms);

    let keys: BTreeSet<String> = (0..40).map(|number| format!("é/{number}")).collect();
    try_join_all(keys.iter().map(|key| queue.put(NewJob::new(key, "").attempts(2)))).await.expect("put");
    for expected in [State::Waiting, State::Dead] {
        let jobs = due(&queue).await;
        assert_eq!(jobs.len(), keys.len());
        for job in jobs {
            assert_eq!(state(queue.fail(&job.receipt(), "no", Some(Duration::ZERO)).await), Ok(expected));
        }
    }
    let (mut listed, mut after) = (Vec::new(), None);
    while listed.is_empty() || after.is_some() {
        let page = queue.dead(after.as_deref(), 3).await.expect("listed");
        assert!(!page.jobs.is_empty() && page.jobs.iter().all(|job| job.error == "no"));
        listed.extend(page.jobs.into_iter().map(|job| job.key));
        after = page.next;
    }
    listed.sort();
    assert_eq!(listed, Vec::from_iter(keys));

    assert_eq!(state(queue.revive("é/1").await), Ok(State::Waiting));
    assert_eq!(state(queue.revive("late").await), Err(Reason::PreconditionFailed));
    assert_eq!(state(queue.cancel("é/2").await), Ok(State::Cancelled));
    let counts = queue.count(None).await.expect("counted");
    assert_eq!((counts.ready, counts.leased, counts.delayed, counts.dead, counts.partial), (1, 1, 1, 38, false));
    assert!(queue.count(Some(1)).await.expect("counted").partial);
    eventually("the node reports the dead letters", || async {
        cluster
            .metrics(1)
            .await
            .contains(r#"trivet_queue_jobs{queue="q",state="dead"} 38"#)
            .then_some(())
            .ok_or("not yet")
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_head_of_a_queue_advances_and_wrong_clocks_lose_no_job() {
    let (cluster, client, queue) = start(1).await;
    let with_clock = async |wall_ms| {
        let client = Client::connect_with(&cluster.endpoints(), client_options(), Clock::manual(wall_ms).0).await;
        client.expect("connected").queue("q").expect("a valid name")
    };
    let (begun_ms, fast) = (now_ms(), with_clock(now_ms() + 600_000).await);
    queue.put(NewJob::new("first", "")).await.expect("put");
    assert_eq!((due(&fast).await.len(), due(&fast).await.len(), due(&fast).await.len()), (1, 0, 0));
    let heads = client.table("queue.q").scan(ScanBounds::Prefix("head/".into())).collect().await.expect("scanned");
    assert_eq!(heads.len(), 16);
    for head in heads {
        let head: serde_json::Value = serde_json::from_slice(&head.value.expect("a value")).expect("JSON");
        assert!(
            (begun_ms - 1_000..now_ms() + 1_000).contains(&head["from"]["due_ms"].as_u64().expect("a time")),
            "{head}"
        );
    }
    with_clock(now_ms() - 600_000).await.put(NewJob::new("slow", "")).await.expect("put");
    assert_eq!(next(&queue, HOUR).await.key, "slow");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_job_wakes_a_waiting_worker() {
    let (cluster, _, queue) = start(1).await;
    // The worker's clock stands still, so it never looks at a lane again unless the change stream names it.
    let clock = Clock::manual(now_ms() + 600_000).0;
    let client = Client::connect_with(&cluster.endpoints(), client_options(), clock).await.expect("connected");
    let (worker, take) = (client.queue("q").expect("a valid name"), Take { wait: HOUR, ..Take::default() });
    for number in 0..5 {
        let key = format!("{{lane}}{number}");
        let both = futures::future::try_join(worker.take(&take), queue.put(NewJob::new(&*key, "")));
        assert_eq!(tokio::time::timeout(HEALTHY_WITHIN, both).await.expect("woken").expect("taken").0[0].key, key);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn a_worker_renews_its_lease_and_drops_a_cancelled_job() {
    let (_cluster, _, queue) = start(1).await;
    let work = Work { concurrency: 1, lease: Duration::from_secs(2), ..Work::default() };
    let (sender, mut started) = tokio::sync::mpsc::unbounded_channel();
    let worker = queue.work(&work, |job| {
        sender.send(job).expect("the test listens");
        std::future::pending::<Result<()>>()
    });
    let operator = async {
        queue.put(NewJob::new("k", "")).await.expect("put");
        let taken = started.recv().await.expect("a job");
        work.stop.cancel();
        eventually("the worker renews the lease", || async {
            let job = queue.get("k").await.expect("read");
            if job.token == taken.token && job.due_ms > taken.due_ms + 2_500 { Ok(()) } else { Err(job) }
        })
        .await;
        queue.cancel("k").await.expect("cancelled");
    };
    let ended = tokio::time::timeout(HEALTHY_WITHIN, futures::future::join(worker, operator)).await;
    assert_eq!(ended.expect("the worker drops the handler").0, Ok(()));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn any_grpc_client_uses_a_queue_through_any_node() {
    let mut cluster = Cluster::of(3).await;
    let channels = [1, 2, 3].map(|id| cluster.bare(id));
    let node = |id: usize| QueueClient::new(channels[id - 1].clone());
    let (queue, key) = (|| "q".to_owned(), || "k".to_owned());
    let put = v1::PutRequest { queue: queue(), key: key(), body: "b".into(), attempts_max: 1, ..Default::default() };
    let take = v1::TakeRequest { queue: queue(), wait_ms: u64::MAX, limit: 64, lease_ms: 3_600_000, existing: false };
    let named = v1::JobRequest { queue: queue(), key: key() };
    refused(node(1).get(named.clone()).await, "UNKNOWN_TABLE");
    refused(node(1).put(v1::PutRequest { queue: "a b".into(), ..put.clone() }).await, "INVALID_REQUEST");
    refused(node(1).put(v1::PutRequest { delay_ms: u64::MAX, ..put.clone() }).await, "INVALID_REQUEST");
    refused(node(1).take(v1::TakeRequest { limit: 65, ..take.clone() }).await, "INVALID_REQUEST");
    refused(node(1).take(v1::TakeRequest { lease_ms: u64::MAX, ..take.clone() }).await, "INVALID_REQUEST");

    assert!(node(1).put(put.clone()).await.expect("put").into_inner().created);
    let token = node(2).take(take.clone()).await.expect("taken").into_inner().jobs[0].token;
    node(3).renew(v1::RenewRequest { queue: queue(), key: key(), token, lease_ms: 0 }).await.expect("renewed");
    let fail = v1::FailRequest { queue: queue(), key: key(), token, error: "no".into(), retry_after_ms: None };
    let dead = node(1).fail(fail).await.expect("reported").into_inner();
    assert_eq!((dead.state(), &dead.body[..]), (v1::JobState::Dead, &b"b"[..]));
    let listed = node(2).list_dead(v1::ListDeadRequest { queue: queue(), ..Default::default() }).await;
    assert_eq!(listed.expect("listed").into_inner().jobs, [dead]);
    node(3).revive(named.clone()).await.expect("revived");
    assert_eq!(
        node(1).count(v1::CountRequest { queue: queue(), limit: 0 }).await.expect("counted").into_inner().ready,
        1
    );
    let newer = node(1).take(take.clone()).await.expect("taken").into_inner().jobs[0].token;
    refused(node(2).ack(v1::AckRequest { queue: queue(), key: key(), token }).await, "PRECONDITION_FAILED");
    node(2).ack(v1::AckRequest { queue: queue(), key: key(), token: newer }).await.expect("acknowledged");
    refused(node(3).cancel(named).await, "PRECONDITION_FAILED");

    // Together, these jobs exceed the size of a batch and of a response.
    for number in 0..20 {
        let (key, body) = (format!("{{large}}{number}"), vec![7; BODY_BYTES_MAX].into());
        node(1).put(v1::PutRequest { key, body, ..put.clone() }).await.expect("put");
    }
    assert_eq!(node(2).take(take).await.expect("taken").into_inner().jobs.len(), 4);
    assert_eq!(cluster.stop(2), 0);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn the_command_line_runs_a_command_for_each_job() {
    let cluster = Cluster::of(1).await;
    let run = |line: &str| cluster.trivet(&line.split(' ').collect::<Vec<_>>());
    for line in ["good hello", "bad x --attempts 2", "slow x --attempts 1"] {
        assert!(run(&format!("queue put q {line}")).ok().starts_with("added job"));
    }
    assert_eq!(run("queue put q good hello -o json").json()["created"], false);
    let other = run("queue put q good other");
    assert!(other.code == 1 && other.err.contains("KEY_TAKEN"), "{other:?}");
    let script = r#"case $TRIVET_JOB_KEY in bad) exit 9;; slow) sleep 600;; esac; echo "$TRIVET_JOB_ATTEMPT $(cat)""#;
    let line =
        ["queue", "work", "q", "--until-empty", "--retry-after", "1ms", "--timeout", "3s", "--", "sh", "-c", script];
    assert_eq!(cluster.trivet(&line).ok(), "1 hello\n");
    let dead = run("queue dead q").ok();
    assert!(dead.contains("2/2") && dead.contains("exit code 9") && dead.contains("exceeded --timeout"), "{dead}");
    assert_eq!(run("queue show -o json").json()[0]["dead"], 2);

    run("queue cancel q slow").ok();
    assert_eq!(run("queue revive q --all").ok(), "revived 1 job\n");
    let mistyped = run("queue work q --retry-after 1ms -- ./no-such-program");
    assert!(mistyped.code == 1 && mistyped.err.contains("cannot run"), "{mistyped:?}");
    assert_eq!(run("queue show q bad -o json").json()["attempts"], 0);
    let job = run("queue take q --wait 1m -o jsonl").json();
    assert_eq!(run("queue put q bad --replace").code, 3, "a worker has the job");
    assert_eq!((run("queue take q").code, run("queue ack q bad 1").code, run("queue show q other").code), (3, 3, 3));
    run(&format!("queue ack q bad {}", job["token"].as_str().expect("a string"))).ok();

    // The command sends SIGTERM to its worker, which must finish the job first.
    let worker = cluster.spawn(&["queue", "work", "q", "--", "sh", "-c", "kill $PPID; sleep 0.3"]);
    run("queue put q last").ok();
    wait(worker, HEALTHY_WITHIN).ok();
    assert_eq!(run("queue show q last -o json").json()["state"], "done");

    run("queue put q last --after 1h --replace").ok();
    let cancelled = run("queue cancel q last").ok();
    assert_eq!(cancelled.lines().last().and_then(|row| row.split_whitespace().nth(2)), Some("-"), "{cancelled}");
    run("queue put q last again --replace").ok();
    assert_eq!(run("queue take q -o jsonl").json()["body"], "again");

    // Only a put creates a queue. A worker that starts first waits for it.
    let early = cluster.spawn(&["queue", "work", "new", "--", "sh", "-c", "cat; kill $PPID"]);
    for (line, code) in
        [("take new --wait 200ms", 3), ("work new --until-empty -- true", 0), ("dead new", 3), ("show new", 3)]
    {
        let missing = run(&format!("queue {line}"));
        assert!(missing.code == code && missing.err.contains("there is no queue new"), "{line}: {missing:?}");
    }
    run("queue put new k first").ok();
    assert_eq!(wait(early, HEALTHY_WITHIN).ok(), "first");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_worker_stops_if_its_command_signals_it_and_ends_at_once() {
    let cluster = Cluster::of(1).await;
    cluster.trivet(&["queue", "put", "q", "k"]).ok();
    // The supervisor is suspended, so that it finds the signal and the end of the command together.
    let file = cluster.root().join("pids");
    let script = format!("kill -STOP $PPID; kill $PPID; echo $PPID $$ >{}", file.display());
    let worker = cluster.spawn(&["queue", "work", "q", "--", "sh", "-c", &script]);
    let supervisor = eventually("the command has ended", || async {
        let pids = std::fs::read_to_string(&file).unwrap_or_default();
        let (supervisor, command) = pids.trim().split_once(' ').unwrap_or_default();
        let stat = std::fs::read_to_string(format!("/proc/{command}/stat")).unwrap_or_default();
        if stat.contains(") Z ") { Ok(supervisor.to_owned()) } else { Err(pids.clone()) }
    })
    .await;
    finish(std::process::Command::new("sh").args(["-c", &format!("kill -CONT {supervisor}")])).ok();
    wait(worker, HEALTHY_WITHIN).ok();
    assert_eq!(cluster.trivet(&["queue", "show", "q", "k", "-o", "json"]).json()["state"], "done");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_queue_whose_jobs_add_jobs_is_never_empty() {
    let (_cluster, _, queue) = start(1).await;
    queue.put(NewJob::new("0", "")).await.expect("put");
    let chain = async {
        for number in 0..200 {
            queue.put(NewJob::new((number + 1).to_string(), "")).await.expect("put");
            queue.cancel(&number.to_string()).await.expect("cancelled");
        }
    };
    let emptied = async { while !queue.is_empty().await.expect("read") {} };
    tokio::select! {
        () = chain => {}
        () = emptied => panic!("the queue was reported as empty"),
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn results_and_waiting_callers_outlast_an_outage() {
    let (mut cluster, _, queue) = start(1).await;
    queue.put(NewJob::new("late", "").attempts(1)).await.expect("put");
    let late = next(&queue, LEASE_MIN).await;
    eventually("the last lease expires", || async {
        due(&queue).await;
        queue.get("late").await.ok().filter(|job| job.state == State::Dead).ok_or("not yet")
    })
    .await;
    assert_eq!(state(queue.renew(&late.receipt(), HOUR).await), Err(Reason::PreconditionFailed));
    assert_eq!(state(queue.ack(&late.receipt()).await), Ok(State::Done));
    assert_eq!(queue.count(None).await.expect("counted").dead, 0);

    // The outage is longer than the lease, and than several timeouts of a report.
    let (hasty, outage) = (queue.within(Duration::from_millis(400)), Duration::from_secs(4));
    let work = Work { lease: Duration::from_secs(2), ..Work::default() };
    let (sender, mut started) = tokio::sync::mpsc::unbounded_channel();
    let node_is_down = tokio::sync::Semaphore::new(0);
    let worker = hasty.work(&work, |job| {
        sender.send(job).expect("the test listens");
        async { node_is_down.acquire().await.map(drop) }
    });
    let operator = async {
        queue.put(NewJob::new("k", "")).await.expect("put");
        let taken = started.recv().await.expect("a job");
        cluster.kill(1);
        node_is_down.add_permits(1);
        let waiting = cluster.spawn(&["lease", "run", "l", "--wait", "5m", "--deadline", "1s", "--", "echo", "ran"]);
        tokio::time::sleep(outage).await;
        cluster.start(1);
        let done = eventually("the result arrives", || async {
            queue.get("k").await.ok().filter(|job| job.state == State::Done).ok_or("not yet")
        });
        assert_eq!(done.await.token, taken.token, "the job has run once");
        work.stop.cancel();
        waiting
    };
    let (worked, waiting) = futures::future::join(worker, operator).await;
    assert_eq!((worked, wait(waiting, 2 * HEALTHY_WITHIN).ok()), (Ok(()), "ran\n".to_owned()));
}
