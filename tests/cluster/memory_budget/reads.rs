//! A thousand simultaneous large reads of any kind keep each node within its budget plus a tenth.
//!
//! The tables have one replica in a cluster of two nodes, and each node gets each burst. So one node reads the rows,
//! and the other forwards.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use futures::future::{BoxFuture, join_all};
use futures::{FutureExt, StreamExt, stream};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use serde_json::{Value, json};
use tonic::transport::Channel;
use tonic::{Code, Request, Response, Status, Streaming};
use trivet_base::types::{Error, Reason};
use trivet_client::Client;
use trivet_wire::proto::orders::v1::{self as orders, orders_client::OrdersClient};
use trivet_wire::proto::queue::v1::{self as queue, queue_client::QueueClient};
use trivet_wire::proto::v1::answer::Answer;
use trivet_wire::proto::v1::call::Call;
use trivet_wire::proto::v1::kv_client::KvClient;
use trivet_wire::proto::v1::{self, read_level};
use trivet_wire::to_status;

use crate::harness::{Cluster, eventually, get, reason};
use crate::http::client::{Connection, ask};
use crate::load::connect;

const BUDGET_MB: u64 = 384;
const READS: usize = 1_000;
/// The number of gRPC connections of a burst.
const CONNECTIONS: usize = 8;
/// The size of a large value, and about that of a page.
const LARGE_BYTES: usize = 1_000_000;
/// Pages consist of this many rows.
const ROWS: usize = 64;
const ROW_BYTES: usize = LARGE_BYTES / ROWS;
/// A multi-get of this many large values fits into a message.
const LARGE_KEYS: [&str; 3] = ["a", "b", "c"];
/// The reader of a pipeline is slower than the node, so answers would pile up there.
const PIPELINE_PAUSE: Duration = Duration::from_millis(5);
const VIEW: &str = "name = 'fetching'\nkind = 'rekeyed'\nshards = 1\n[[sources]]\ntable = 'lines'\n\
                    partition_by = 'user'\norder_by = ['row']\n\
                    fetch.page = { table = 'rows', key = '{row}', include = ['text'] }";

/// The timeout of each read.
const TIMEOUT_MS: u32 = 30_000;
/// A node refuses a read with the first of these reasons. A busy machine causes the others.
const TEMPORARY: [&str; 5] = ["OVERLOADED", "DEADLINE_EXCEEDED", "NO_QUORUM", "NOT_READY", "VIEW_BEHIND"];
const ANSWERED: &str = "answered";

/// How a read has ended: [`ANSWERED`], or the reason of its failure.
type Outcome = String;

/// Two nodes with large data of all kinds.
struct LargeShop {
    cluster: Cluster,
    client: Client,
    /// A version after the last write.
    version: u64,
}

impl LargeShop {
    async fn open() -> LargeShop {
        let descriptors = getrlimit(Resource::Nofile).maximum;
        setrlimit(Resource::Nofile, Rlimit { current: descriptors, maximum: descriptors }).expect("the limit rises");
        let mut cluster = Cluster::of_nodes(2, |node| {
            node.relax_timers();
            node.settings.extend([format!("memory_mb={BUDGET_MB}"), "http_data=on".into()]);
        });
        cluster.ids().into_iter().for_each(|id| cluster.start(id));
        cluster.healthy().await;

        for (table, shards) in [("large", "4"), ("rows", "1"), ("lines", "1")] {
            cluster.trivet(&["table", "create", table, "--hash", "--shards", shards, "--replication", "1"]).ok();
        }
        let client = connect(&cluster).await;
        // JSON needs six bytes for this control character.
        for key in LARGE_KEYS {
            client.table("large").put(key, vec![1; LARGE_BYTES]).await.expect("written");
        }
        let document = json!({"text": "x".repeat(ROW_BYTES)}).to_string();
        for row in (0..ROWS).map(|row| format!("r{row}")) {
            client.table("rows").put(row.clone(), document.clone()).await.expect("written");
            let line = json!({"user": "u", "row": row}).to_string();
            client.table("lines").put(row, line).await.expect("written");
        }
        let version = client.table("rows").put("small", "{}").await.expect("written").header.as_of.0;

        let file = cluster.root().join("view.toml");
        std::fs::write(&file, VIEW).expect("a file is written");
        cluster.trivet(&["view", "create", &file.to_string_lossy(), "--replication", "1", "--wait"]).ok();
        LargeShop { cluster, client, version }
    }

    /// Adds a page of orders of the user `u`, and a page of dead letters to the queue `q`.
    async fn add_orders_and_jobs(&self) {
        self.cluster.trivet(&["order", "setup", "--shards", "1"]).ok();
        for number in 0..ROWS {
            let order = orders::CreateOrderRequest {
                request_id: number.to_string(),
                business_key: number.to_string(),
                user_id: "u".into(),
                amount: "5".into(),
                items: vec![orders::Item { product_id: "tea".into(), quantity: 1, ..Default::default() }],
                fields: json!({"note": "x".repeat(ROW_BYTES)}).to_string(),
                ..Default::default()
            };
            let create = || async { OrdersClient::new(self.cluster.bare(1)).create_order(order.clone()).await };
            eventually("the order is created", create).await;
        }

        let mut queues = QueueClient::new(self.cluster.bare(1));
        for key in ["0", "1", "2", "3"].map(String::from) {
            let body = vec![b'x'; LARGE_BYTES / 4].into();
            let put =
                queue::PutRequest { queue: "q".into(), key: key.clone(), body, attempts_max: 1, ..Default::default() };
            queues.put(put).await.expect("put");
            let take = queue::TakeRequest { queue: "q".into(), wait_ms: 20_000, ..Default::default() };
            let token = queues.take(take).await.expect("taken").into_inner().jobs[0].token;
            let fail = queue::FailRequest { queue: "q".into(), key, token, ..Default::default() };
            queues.fail(fail).await.expect("failed");
        }
    }

    /// The large reads of rows, each with its name.
    fn row_reads(&self) -> [(&'static str, Call); 7] {
        let keys = LARGE_KEYS.map(Bytes::from).to_vec();
        let level = Some(v1::ReadLevel { level: Some(read_level::Level::AsOf(self.version)), ..Default::default() });
        let history = v1::HistoryRequest { table: "large".into(), key: "a".into(), ..Default::default() };
        let lookup =
            v1::LookupRequest { table: "fetching".into(), partition: vec!["\"u\"".into()], ..Default::default() };
        [
            ("get", Call::Get(get("large", "a"))),
            ("multi-get", Call::BatchGet(v1::BatchGetRequest { table: "large".into(), keys, ..Default::default() })),
            ("scan", Call::ScanPage(v1::ScanRequest { limit: 100, ..scan() })),
            ("snapshot scan", Call::ScanPage(v1::ScanRequest { level, ..scan() })),
            ("lookup", Call::Lookup(lookup)),
            ("history", Call::History(history)),
            ("changes", Call::Changes(changes())),
        ]
    }

    /// Sends a burst to each node in turn, and checks its outcomes and the memory of both nodes.
    async fn check<F: Future<Output = Vec<Outcome>>>(&self, name: &str, burst: impl Fn(u64) -> F) {
        for node in self.cluster.ids() {
            let table = self.client.table("rows");
            let (outcomes, small) = tokio::join!(burst(node), table.get("small"));
            small.expect("a small read passes");

            let mut counts = BTreeMap::<Outcome, usize>::new();
            outcomes.into_iter().for_each(|outcome| *counts.entry(outcome).or_default() += 1);
            let peaks_mb =
                Vec::from_iter(self.cluster.ids().iter().map(|&id| self.cluster.node(id).peak_bytes() >> 20));
            let report = format!("{name} through node {node}: {counts:?}, peaks of {peaks_mb:?} MiB");
            println!("{report}");

            assert!(peaks_mb.iter().all(|&peak| peak <= BUDGET_MB + BUDGET_MB / 10), "{report}");
            assert!(counts.remove(ANSWERED).is_some(), "{report}");
            assert!(counts.keys().all(|reason| TEMPORARY.contains(&reason.as_str())), "{report}");
        }
    }

    /// Makes all reads of a burst at once, on a few connections.
    async fn over_grpc<T, F: Future<Output = Result<T, Status>>>(
        &self,
        node: u64,
        read: impl Fn(Channel) -> F,
    ) -> Vec<Outcome> {
        let channels = Vec::from_iter((0..CONNECTIONS).map(|_| self.cluster.bare(node)));
        // The results stay until the end, so that streams remain open.
        let results = join_all(channels.into_iter().cycle().take(READS).map(read)).await;
        let outcome = |result: &Result<T, Status>| match result {
            Ok(_) => ANSWERED.into(),
            // The timer of the client has ended the call.
            Err(status) if status.code() == Code::Cancelled => "DEADLINE_EXCEEDED".into(),
            Err(status) => reason(status),
        };
        results.iter().map(outcome).collect()
    }

    async fn over_pipeline(&self, node: u64, read: &Call) -> Vec<Outcome> {
        let calls = (0..READS as u64).map(|id| v1::Call {
            id,
            deadline_ms: TIMEOUT_MS,
            call: Some(read.clone()),
            ..Default::default()
        });
        let requests = stream::iter([v1::PipelineRequest { calls: calls.collect() }]);
        let mut responses = self.cluster.kv(node).pipeline(requests).await.expect("a stream").into_inner();

        let mut outcomes = Vec::new();
        while let Some(response) = responses.message().await.expect("the stream does not fail") {
            outcomes.extend(response.answers.into_iter().map(|answer| match answer.answer {
                Some(Answer::Failure(failure)) => failure.reason,
                _ => ANSWERED.into(),
            }));
            tokio::time::sleep(PIPELINE_PAUSE).await;
        }
        assert_eq!(outcomes.len(), READS);
        outcomes
    }

    /// Opens a connection for each read first, so that all requests arrive together.
    async fn http_connections(&self, node: u64) -> Vec<Connection> {
        let port = self.cluster.node(node).http;
        let open = |_| async move { Connection::open(port).await.expect("connected") };
        let connections = stream::iter(0..READS).then(open).collect().await;
        assert_eq!(ask(port, "GET /livez", &[], &[]).await.status, 200);
        connections
    }

    async fn over_http(&self, node: u64, request: &str, body: &Value) -> Vec<Outcome> {
        let body = &if body.is_null() { String::new() } else { body.to_string() };
        let read = |mut connection: Connection| async move {
            let timeout = format!("trivet-timeout: {TIMEOUT_MS}ms");
            let reply = connection.send(request, &["content-type: application/json", &timeout], body.as_bytes()).await;
            match reply.expect("a response") {
                reply if reply.status == 200 => ANSWERED.into(),
                reply => reply.json()["reason"].as_str().expect("a reason").to_owned(),
            }
        };
        join_all(self.http_connections(node).await.into_iter().map(read)).await
    }

    /// Reads the first event of each stream.
    async fn over_events(&self, node: u64) -> Vec<Outcome> {
        let read = |mut connection: Connection| async move {
            let request = b"GET /v1/tables/large/changes?after=0 HTTP/1.0\r\nhost: localhost\r\n\r\n";
            connection.write(request).await.expect("written");
            match connection.head().await.expect("a response").status {
                200 => connection.event().await.map(|_| ANSWERED.to_owned()).expect("an event"),
                429 => "OVERLOADED".to_owned(),
                status => status.to_string(),
            }
        };
        join_all(self.http_connections(node).await.into_iter().map(read)).await
    }
}

fn timed<T>(message: T) -> Request<T> {
    let mut request = Request::new(message);
    request.set_timeout(Duration::from_millis(TIMEOUT_MS.into()));
    request
}

fn scan() -> v1::ScanRequest {
    v1::ScanRequest { table: "rows".into(), ..Default::default() }
}

fn changes() -> v1::ChangesRequest {
    v1::ChangesRequest { table: "large".into(), after: Some(0), wait_ms: 5_000, ..Default::default() }
}

fn unary(channel: Channel, read: Call) -> BoxFuture<'static, Result<(), Status>> {
    let mut kv = KvClient::new(channel);
    async move {
        match read {
            Call::Get(request) => kv.get(timed(request)).await.map(drop),
            Call::BatchGet(request) => kv.batch_get(timed(request)).await.map(drop),
            Call::ScanPage(request) => kv.scan_page(timed(request)).await.map(drop),
            Call::Lookup(request) => kv.lookup(timed(request)).await.map(drop),
            Call::History(request) => kv.history(timed(request)).await.map(drop),
            Call::Changes(request) => kv.changes_page(timed(request)).await.map(drop),
            other => panic!("{other:?} is no read of this test"),
        }
    }
    .boxed()
}

/// Reads a stream until a page satisfies `is_last`, and returns the stream open.
async fn read_until<T>(opened: Response<Streaming<T>>, is_last: fn(&T) -> bool) -> Result<Streaming<T>, Status> {
    let mut pages = opened.into_inner();
    let late = || to_status(&Error::new(Reason::DeadlineExceeded, "the stream has ended at its deadline"));
    while !is_last(&pages.message().await?.ok_or_else(late)?) {}
    Ok(pages)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice bursts"]
async fn bursts_of_large_unary_reads_stay_within_the_budget() {
    let shop = &LargeShop::open().await;
    for (name, read) in &shop.row_reads() {
        shop.check(name, |node| shop.over_grpc(node, |channel| unary(channel, read.clone()))).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice bursts"]
async fn bursts_of_large_pipelined_reads_stay_within_the_budget() {
    let shop = &LargeShop::open().await;
    let reads = shop.row_reads();
    for (name, read) in &reads {
        shop.check(name, |node| shop.over_pipeline(node, read)).await;
    }

    // Each node holds memory for its own callers while it waits for the other one.
    let keys = (0..ROWS).map(|row| Bytes::from(format!("r{row}"))).collect();
    let rows = &Call::BatchGet(v1::BatchGetRequest { table: "rows".into(), keys, ..Default::default() });
    let large = &reads[1].1;
    let both = |node| async move {
        let (one, other) = tokio::join!(shop.over_pipeline(node, large), shop.over_pipeline(3 - node, rows));
        [one, other].concat()
    };
    shop.check("multi-gets in both directions", both).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice bursts"]
async fn bursts_of_streams_with_large_pages_stay_within_the_budget() {
    let shop = &LargeShop::open().await;
    let scanning = |channel| async move {
        read_until(KvClient::new(channel).scan(timed(scan())).await?, |page| page.cursor.is_none()).await
    };
    shop.check("scan streams", |node| shop.over_grpc(node, scanning)).await;

    let following = |channel| async move {
        let request = v1::ChangesRequest { bounds: Some(v1::changes_request::Bounds::Tag("a".into())), ..changes() };
        read_until(KvClient::new(channel).changes(timed(request)).await?, |page| !page.changes.is_empty()).await
    };
    shop.check("change streams", |node| shop.over_grpc(node, following)).await;
    shop.check("events", |node| shop.over_events(node)).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice bursts"]
async fn bursts_of_large_http_reads_stay_within_the_budget() {
    let shop = &LargeShop::open().await;
    let snapshot = format!("GET /v1/tables/rows/rows?as_of={}", shop.version);
    for (request, body) in [
        ("GET /v1/tables/large/rows/a", Value::Null),
        ("GET /v1/tables/rows/rows?limit=100", Value::Null),
        (snapshot.as_str(), Value::Null),
        ("POST /trivet.v1.Kv/Get?plain=true", json!({"table": "large", "key": "a"})),
        ("POST /trivet.v1.Kv/BatchGet", json!({"table": "large", "keys": ["YQ==", "Yg==", "Yw=="]})),
        ("POST /trivet.v1.Kv/Lookup", json!({"table": "fetching", "partition": ["\"u\""]})),
        ("POST /trivet.v1.Kv/History", json!({"table": "large", "key": "YQ=="})),
        ("POST /trivet.v1.Kv/ChangesPage", json!({"table": "large", "after": "0", "waitMs": 5_000})),
    ] {
        shop.check(request, |node| shop.over_http(node, request, &body)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice bursts"]
async fn bursts_of_large_lists_of_orders_and_jobs_stay_within_the_budget() {
    let shop = &LargeShop::open().await;
    shop.add_orders_and_jobs().await;

    let list = |channel| async move {
        let request = orders::ListUserOrdersRequest { user_id: "u".into(), page_size: 100, ..Default::default() };
        let page = OrdersClient::new(channel).list_user_orders(timed(request)).await?.into_inner();
        assert_eq!(page.orders.len(), ROWS);
        Ok::<_, Status>(())
    };
    shop.check("orders", |node| shop.over_grpc(node, list)).await;

    let dead = |channel| async move {
        let request = queue::ListDeadRequest { queue: "q".into(), ..Default::default() };
        assert_eq!(QueueClient::new(channel).list_dead(timed(request)).await?.into_inner().jobs.len(), 4);
        Ok::<_, Status>(())
    };
    shop.check("dead letters", |node| shop.over_grpc(node, dead)).await;

    for (request, body) in [
        ("POST /trivet.orders.v1.Orders/ListUserOrders", json!({"userId": "u", "pageSize": 100})),
        ("POST /trivet.queue.v1.Queue/ListDead", json!({"queue": "q"})),
    ] {
        shop.check(request, |node| shop.over_http(node, request, &body)).await;
    }
}
