//! A name changes hands only behind a fence in the shards of its table.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use futures::future::join_all;
use parking_lot::Mutex;
use tokio::net::TcpListener;
use tokio_stream::StreamExt;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::codegen::BoxStream;
use tonic::transport::{Channel, Server};
use tonic::{Request, Response, Status, Streaming};
use trivet_base::types::Reason;
use trivet_client::Client;
use trivet_wire::proto::v1::cluster_client::ClusterClient;
use trivet_wire::proto::v1::cluster_server::{self, ClusterServer};
use trivet_wire::proto::v1::kv_client::KvClient;
use trivet_wire::proto::v1::kv_server::{self, KvServer};
use trivet_wire::proto::v1::table_client::TableClient;
use trivet_wire::proto::v1::table_server::{self, TableServer};
use trivet_wire::proto::v1::{
    DropTableRequest, PipelineRequest, PipelineResponse, RequestId, TableInfo, TopologyRequest, TopologyResponse,
    TruncateTableRequest,
};

use crate::harness::{
    Cluster, Finished, client_options, count_reaches, eventually, fresh_id, get, increment, now_ms, put, refused,
    with_long_deadline,
};

fn run(cluster: &Cluster, line: &str) -> Finished {
    cluster.trivet(&line.split(' ').collect::<Vec<_>>())
}

async fn restart(cluster: &mut Cluster) {
    assert_eq!(cluster.stop(1), 0);
    cluster.start(1);
    cluster.healthy().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repeat_takes_no_effect_in_the_next_table_of_its_name() {
    let mut cluster = Cluster::of(1).await;
    cluster.create_hash_table("t", 1).await;

    let mut applied = Vec::new();
    for change in ["truncate t --yes", "rename t former", "drop t --yes"] {
        // The second client's clock is ahead.
        for id in [fresh_id(), RequestId { issued_ms: now_ms() + 600_000, ..fresh_id() }] {
            cluster.kv(1).increment(increment("t", "k", 1, id)).await.expect("a new request");
            applied.push(id);
        }
        let unsent = fresh_id();
        // After a restart, the shard knows the ids only from its disk.
        if change.starts_with("drop") {
            restart(&mut cluster).await;
        }

        run(&cluster, &format!("table {change}")).ok();
        if !change.starts_with("truncate") {
            cluster.create_hash_table("t", 1).await;
        }
        cluster.kv(1).increment(increment("t", "k", 1, unsent)).await.expect("an older id that is no repeat");
    }

    restart(&mut cluster).await;
    for id in applied {
        refused(cluster.kv(1).increment(increment("t", "k", 1, id)).await, "REQUEST_EXPIRED");
    }
    assert_eq!(run(&cluster, "get t k").ok().trim(), "1");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn clients_with_slow_clocks_write_on_after_a_busy_table_is_emptied() {
    // A shard that moves into a carrier knows its earlier requests only by their dates.
    let mut cluster = Cluster::of_nodes(1, |node| node.settings.push("carriers.gather_after_ms=0".into()));
    cluster.start(1);
    cluster.healthy().await;
    cluster.create_hash_table("t", 2).await;
    let add = async |id: RequestId| {
        let mut kv = KvClient::with_interceptor(cluster.bare(1), with_long_deadline);
        kv.increment(increment("t", &format!("k{}", id.sequence), 1, id)).await
    };
    let slow = |client, sequence| RequestId { client, sequence, issued_ms: now_ms() - 60_000 };

    // More requests than the catalog lists one by one.
    let applied = [slow(100, 1), RequestId { client: 101, sequence: 1, issued_ms: now_ms() }];
    for id in applied {
        add(id).await.expect("applied");
    }
    join_all((1..=20).map(async |client| {
        for sequence in 1..=60 {
            add(RequestId { client, sequence, issued_ms: now_ms() }).await.expect("applied");
        }
    }))
    .await;
    run(&cluster, "table truncate t --yes").ok();

    add(slow(100, 2)).await.expect("the next write of a slow client");
    add(slow(102, 1)).await.expect("the first write of a slow client");
    for id in applied {
        refused(add(id).await, "REQUEST_EXPIRED");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn no_call_fails_while_its_table_is_emptied() {
    let cluster = Cluster::with_table(3).await;
    let calls = AtomicU64::new(0);
    let is_done = AtomicBool::new(false);

    let call = async |caller: u64| {
        let mut kv = KvClient::with_interceptor(cluster.bare(caller % 3 + 1), with_long_deadline);
        while !is_done.load(Ordering::Relaxed) {
            kv.put(put("t", caller.to_string(), "v")).await.expect("written");
            kv.get(get("t", caller.to_string())).await.expect("read");
            calls.fetch_add(1, Ordering::Relaxed);
        }
    };
    let truncate = async {
        for _ in 0..8 {
            count_reaches(&calls, calls.load(Ordering::Relaxed) + 30).await;
            let request = TruncateTableRequest { name: "t".into(), ..Default::default() };
            cluster.tables(1).truncate(request).await.expect("emptied");
        }
        is_done.store(true, Ordering::Relaxed);
    };
    tokio::join!(join_all((0..6).map(call)), truncate);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_table_without_a_majority_keeps_its_name_unless_the_loss_is_accepted() {
    let mut cluster = Cluster::of(3).await;
    run(&cluster, "cluster pause").ok();
    run(&cluster, "table create copied --hash").ok();
    for table in ["kept", "lost"] {
        run(&cluster, &format!("table create {table} --hash --replication 1 --shards 3")).ok();
    }
    run(&cluster, "put kept k v").ok();
    let (node, _) = cluster.leader("kept", "k").await;
    cluster.kill(node);

    // The election of the catalog's leader can leave the outcome of a change open.
    eventually("a minority blocks nothing", || async {
        let emptied = run(&cluster, "table truncate copied --yes");
        if emptied.code == 0 { Ok(()) } else { Err(emptied) }
    })
    .await;
    for change in ["truncate kept --yes", "rename kept other", "drop kept --yes", "drop kept --dry-run"] {
        let refusal = run(&cluster, &format!("table {change}"));
        assert!(refusal.code != 0 && refusal.err.contains("--accept-loss"), "{refusal:?}");
    }
    run(&cluster, "table drop kept --dry-run --accept-loss").ok();
    run(&cluster, "table drop lost --yes --accept-loss").ok();

    cluster.start(node);
    cluster.healthy().await;
    assert_eq!(run(&cluster, "get kept k").ok().trim(), "v");
    assert_eq!(run(&cluster, "table describe lost").code, 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_late_drop_spares_the_next_table_of_its_name() {
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("t", 1).await;
    let issued = cluster.cluster(1).topology(TopologyRequest {}).await.expect("answered").into_inner().revision;
    let drop_at = async |revision: &str| {
        let mut request = Request::new(DropTableRequest { name: "t".into(), ..Default::default() });
        request.metadata_mut().insert("trivet-revision", revision.parse().expect("ASCII"));
        TableClient::drop(&mut cluster.tables(1), request).await
    };

    refused(drop_at("soon").await, "INVALID_REQUEST");
    drop_at(&issued.to_string()).await.expect("the table that the caller saw");
    cluster.create_hash_table("t", 1).await;
    run(&cluster, "put t k v").ok();

    refused(drop_at(&issued.to_string()).await, "CONFLICT");
    assert_eq!(run(&cluster, "get t k").ok().trim(), "v");
}

/// A proxy that passes truncations on to a node, and loses their answers. Meanwhile another caller writes a row.
#[derive(Clone)]
struct LossyProxy {
    address: String,
    node: Channel,
    /// The truncations that it has passed on, with their metadata.
    truncations: Arc<Mutex<Vec<Request<TruncateTableRequest>>>>,
}

#[tonic::async_trait]
impl cluster_server::Cluster for LossyProxy {
    async fn topology(&self, _: Request<TopologyRequest>) -> Result<Response<TopologyResponse>, Status> {
        let mut topology = ClusterClient::new(self.node.clone()).topology(TopologyRequest {}).await?.into_inner();
        topology.nodes.iter_mut().for_each(|node| node.address.clone_from(&self.address));
        Ok(Response::new(topology))
    }
}

#[tonic::async_trait]
impl kv_server::Kv for LossyProxy {
    /// A client uses only connections on which it can open this stream.
    async fn pipeline(
        &self,
        calls: Request<Streaming<PipelineRequest>>,
    ) -> Result<Response<BoxStream<PipelineResponse>>, Status> {
        let calls = calls.into_inner().map_while(Result::ok);
        let answers = KvClient::new(self.node.clone()).pipeline(calls).await?.into_inner();
        Ok(Response::new(Box::pin(answers)))
    }
}

#[tonic::async_trait]
impl table_server::Table for LossyProxy {
    async fn truncate(&self, request: Request<TruncateTableRequest>) -> Result<Response<TableInfo>, Status> {
        let copy = || Request::from_parts(request.metadata().clone(), Default::default(), request.get_ref().clone());
        TableClient::new(self.node.clone()).truncate(copy()).await?;
        self.truncations.lock().push(copy());

        let key = format!("after-{}", self.truncations.lock().len());
        KvClient::with_interceptor(self.node.clone(), with_long_deadline).put(put("t", key, "v")).await?;
        Err(Status::unavailable("the connection to the node broke"))
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_write_survives_the_repeat_of_a_truncation_whose_answer_was_lost() {
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("t", 1).await;
    run(&cluster, "put t before v").ok();

    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("bound").to_string();
    let proxy = LossyProxy { address: address.clone(), node: cluster.bare(1), truncations: Arc::default() };
    let server = Server::builder().add_service(ClusterServer::new(proxy.clone()));
    let server = server.add_service(KvServer::new(proxy.clone())).add_service(TableServer::new(proxy.clone()));
    tokio::spawn(server.serve_with_incoming(TcpListenerStream::new(listener)));

    // A new attempt of the client would state a newer revision, and so empty the table again.
    let client = Client::connect(&[address], client_options()).await.expect("connected");
    let lost = client.admin().truncate_table("t", false).await.expect_err("the answer is lost");
    assert_eq!((lost.reason, proxy.truncations.lock().len()), (Reason::ResultUndetermined, 1), "{lost}");

    let repeat = proxy.truncations.lock().remove(0);
    refused(cluster.tables(1).truncate(repeat).await, "CONFLICT");
    assert_eq!(run(&cluster, "get t after-1").ok().trim(), "v");
    assert_eq!(run(&cluster, "get t before").code, 3);
}
