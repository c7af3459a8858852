//! Delivery of jobs on a stream. `security/identities.rs` revokes the token of a stream.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Write};
use std::process::Stdio;

use futures::channel::mpsc::{UnboundedSender, unbounded};
use futures::future::try_join_all;
use tonic::transport::Endpoint;
use tonic::{Request, Status, Streaming};
use trivet_client::queue::{NewJob, Queue, Receipt};
use trivet_wire::admin::RulesChange;
use trivet_wire::proto::queue::v1::{self, ReceiveRequest, ReceiveResponse, queue_client::QueueClient};

use crate::harness::{Cluster, HEALTHY_WITHIN, command_line, eventually, reason, refused, wait};
use crate::queues::start;

const HOUR_MS: u64 = 3_600_000;

/// Both directions of a stream.
#[derive(Debug)]
struct Worker {
    requests: UnboundedSender<ReceiveRequest>,
    responses: Streaming<ReceiveResponse>,
}

impl Worker {
    async fn open(cluster: &Cluster, node: u64, queue: &str, credit: u32, lease_ms: u64) -> Result<Worker, Status> {
        let (requests, sent) = unbounded();
        requests.unbounded_send(ReceiveRequest { queue: queue.into(), lease_ms, credit }).expect("open");
        let mut request = Request::new(sent);
        request.metadata_mut().insert("trivet-user", "worker".parse().expect("ASCII"));
        let responses = QueueClient::new(cluster.bare(node)).receive(request).await?.into_inner();
        Ok(Worker { requests, responses })
    }

    fn grant(&self, credit: u32) {
        self.requests.unbounded_send(ReceiveRequest { credit, ..Default::default() }).expect("open");
    }

    async fn next(&mut self) -> ReceiveResponse {
        self.responses.message().await.expect("no failure").expect("a response")
    }

    /// Reads exactly this many jobs.
    async fn jobs(&mut self, count: usize) -> Vec<v1::Job> {
        let mut jobs = Vec::new();
        let read = async {
            while jobs.len() < count {
                jobs.extend(self.next().await.jobs);
            }
        };
        tokio::time::timeout(HEALTHY_WITHIN, read).await.expect("the jobs arrive");
        assert_eq!(jobs.len(), count);
        jobs
    }

    /// Reads to the end of the stream, which must have no further job. Returns the reason of its error.
    async fn end(mut self) -> Option<String> {
        let read = async {
            while let Some(response) = self.responses.message().await? {
                assert_eq!(response.jobs, []);
            }
            Ok::<(), Status>(())
        };
        tokio::time::timeout(HEALTHY_WITHIN, read).await.expect("the stream ends").err().map(|status| reason(&status))
    }
}

async fn fill(queue: &Queue, count: u32) {
    try_join_all((0..count).map(|number| queue.put(NewJob::new(number.to_string(), "")))).await.expect("put");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn a_stream_holds_no_more_jobs_than_its_credit_and_loses_none_with_its_node() {
    let (mut cluster, _, queue) = start(3).await;
    refused(Worker::open(&cluster, 1, "a b", 1, 0).await, "INVALID_REQUEST");
    refused(Worker::open(&cluster, 1, "q", u32::MAX, 0).await, "INVALID_REQUEST");
    refused(Worker::open(&cluster, 1, "q", 1, 1).await, "INVALID_REQUEST");

    let mut slow = Worker::open(&cluster, 1, "q", 3, HOUR_MS).await.expect("opened");
    assert!(slow.next().await.queue_missing && queue.exists().await == Ok(false));
    fill(&queue, 20).await;
    let mut held = slow.jobs(3).await;
    slow.grant(2);
    held.extend(slow.jobs(2).await);
    let counts = queue.count(None).await.expect("counted");
    assert_eq!((counts.leased, counts.ready), (5, 15));
    slow.requests.close_channel();
    assert_eq!(slow.end().await, None);

    let greedy = Worker::open(&cluster, 1, "q", 0, HOUR_MS).await.expect("opened");
    greedy.grant(u32::MAX);
    assert_eq!(greedy.end().await.as_deref(), Some("INVALID_REQUEST"));

    // This worker never reports a result. Its jobs return when their leases end.
    let mut lost = Worker::open(&cluster, 2, "q", 4, 500).await.expect("opened");
    let mut survivor = Worker::open(&cluster, 3, "q", 0, HOUR_MS).await.expect("opened");
    lost.jobs(4).await;
    cluster.kill(2);
    assert!(lost.responses.message().await.is_err());
    survivor.grant(15);
    held.extend(survivor.jobs(15).await);
    assert_eq!(held.iter().map(|job| &job.key).collect::<BTreeSet<_>>().len(), 20);
    assert_eq!(held.iter().filter(|job| job.attempts == 2).count(), 4);
    for job in held {
        queue.ack(&Receipt::new(job.key, job.token)).await.expect("acknowledged");
    }
    assert_eq!(queue.is_empty().await, Ok(true));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_rule_pauses_a_stream_and_a_stopping_node_ends_it() {
    let (mut cluster, client, queue) = start(1).await;
    the_command_line_prints_one_more_job_for_each_line(&cluster, &client.queue("cli").expect("a valid name")).await;

    fill(&queue, 1).await;
    let mut worker = Worker::open(&cluster, 1, "q", 0, HOUR_MS).await.expect("opened");
    assert_eq!(worker.next().await, ReceiveResponse::default());
    let definitions = "[block]\nmatch = { user = \"worker\" }\nrefuse = true".to_owned();
    client.admin().apply_rules(RulesChange { definitions, ..RulesChange::default() }).await.expect("applied");
    eventually("the rule refuses new streams", || async {
        let opened = Worker::open(&cluster, 1, "q", 0, HOUR_MS).await.map(drop).map_err(|status| reason(&status));
        if opened == Err("REFUSED_BY_RULE".to_owned()) { Ok(()) } else { Err(opened) }
    })
    .await;
    worker.grant(2);
    assert_eq!(worker.next().await, ReceiveResponse::default(), "only a heartbeat arrives");
    cluster.trivet(&["rule", "drop", "block"]).ok();
    worker.jobs(1).await;

    // The stream is waiting with credit when this rule arrives. It does not concern the node's own address.
    let (requests, sent) = unbounded();
    requests.unbounded_send(ReceiveRequest { queue: "far".into(), lease_ms: HOUR_MS, credit: 1 }).expect("open");
    let endpoint = Endpoint::from_shared(format!("http://{}", cluster.node(1).address())).expect("an address");
    let channel = endpoint.local_address(Some([127, 0, 0, 9].into())).connect_lazy();
    let responses = QueueClient::new(channel).receive(sent).await.expect("opened").into_inner();
    let mut far = Worker { requests, responses };
    assert!(far.next().await.queue_missing);
    let definitions = "[block]\nmatch = { address = \"127.0.0.9\" }\nrefuse = true".to_owned();
    client.admin().apply_rules(RulesChange { definitions, ..RulesChange::default() }).await.expect("applied");
    fill(&client.queue("far").expect("a valid name"), 1).await;
    assert_eq!(far.next().await.jobs, [], "only a heartbeat arrives");
    cluster.trivet(&["rule", "drop", "block"]).ok();
    far.jobs(1).await;

    assert_eq!(cluster.stop(1), 0);
    assert_eq!(worker.end().await.as_deref(), Some("NOT_READY"));
}

async fn the_command_line_prints_one_more_job_for_each_line(cluster: &Cluster, queue: &Queue) {
    fill(queue, 5).await;
    let mut command = command_line(&Vec::from_iter("queue take cli --follow --limit 2 --lease 1h -o jsonl".split(' ')));
    command.env("TRIVET_ENDPOINTS", cluster.endpoints().join(",")).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = command.spawn().expect("trivet starts");
    let mut lines = BufReader::new(child.stdout.take().expect("piped")).lines();
    let leased = async |count| {
        eventually("the command takes jobs", || async {
            let leased = queue.count(None).await.expect("counted").leased;
            if leased == count { Ok(()) } else { Err(leased) }
        })
        .await;
    };
    leased(2).await;
    child.stdin.take().expect("piped").write_all(b"done\n").expect("written");
    wait(child, HEALTHY_WITHIN).ok();
    leased(3).await;
    assert_eq!(lines.by_ref().map_while(Result::ok).filter(|line| line.contains("\"leased\"")).count(), 3);
}
