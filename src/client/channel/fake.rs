//! A fake node for tests: a real gRPC server on a network in memory. A closure determines its answers.
//!
//! The server is a simulated process, so its tests need `start_paused`. A test can kill it (all connections close at
//! once), or freeze it (connections are still accepted, but nothing responds).

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::mpsc;
use tokio_stream::StreamExt;
use tokio_stream::wrappers::UnboundedReceiverStream;
use tonic::codegen::BoxStream;
use tonic::transport::Server;
use tonic::{Code, Request as Message, Response as Reply, Status, Streaming};
use trivet_base::runtime::simulation::Scope;
use trivet_base::types::{
    Answer, ClusterId, Epoch, Header, Limits, NodeId, Outcome, Rank, Request, Response, Result, Role, ShardId,
    Timestamp,
};
use trivet_wire::admin::{
    ChecksumReport, ClusterStatus, NewTable, TableDetails, Topology, ViewDetails, ViewState, ViewVerification,
};
use trivet_wire::proto::v1;
use trivet_wire::proto::v1::cluster_server::{Cluster, ClusterServer};
use trivet_wire::proto::v1::kv_server::{Kv, KvServer};
use trivet_wire::proto::v1::table_server::{Table, TableServer};
use trivet_wire::proto::v1::view_server::{View, ViewServer};
use trivet_wire::{self as wire, CLASS_HEADER, Question, USER_HEADER, to_status};

use super::fake_network::{free_address, listen, start_process};

/// A fake node's reaction to a call.
pub(crate) enum Act {
    /// Returns this response or error at once.
    Answer(Result<Response>),
    /// Returns this response or error after a delay.
    Later(Duration, Result<Response>),
    /// Never responds.
    Hang,
    /// Fails the unary call, or ends the stream, with this status code. The status has no Trivet reason, like one from
    /// a gRPC library or a proxy.
    Break(Code),
}

impl Act {
    /// Fails the call or the stream in the same way as a broken connection.
    pub(crate) fn broken() -> Act {
        Act::Break(Code::Unavailable)
    }
}

/// A call as received by a fake node.
#[derive(Clone, Debug)]
pub(crate) struct ReceivedCall {
    pub(crate) request: Request,
    pub(crate) forwarded: bool,
    pub(crate) timeout: Option<Duration>,
    pub(crate) importance: Importance,
}

/// How important the caller says that a call is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Importance {
    /// The rank of a pipelined call.
    Rank(Option<Rank>),
    /// The class and the user in the metadata of a unary call.
    Metadata(Option<String>, Option<String>),
}

type Handler = Arc<dyn Fn(&ReceivedCall) -> Act + Send + Sync>;

/// State that survives a restart of the node.
#[derive(Clone)]
struct SharedState {
    handler: Handler,
    topology: Arc<Mutex<Option<Topology>>>,
    seen: Arc<Mutex<Vec<ReceivedCall>>>,
    messages: Arc<Mutex<Vec<usize>>>,
    topologies: Arc<Mutex<usize>>,
}

pub(crate) struct FakeNode {
    pub(crate) address: String,
    state: SharedState,
    process: Scope,
}

impl FakeNode {
    pub(crate) fn start(handler: impl Fn(&ReceivedCall) -> Act + Send + Sync + 'static) -> FakeNode {
        let state = SharedState {
            handler: Arc::new(handler),
            topology: Arc::default(),
            seen: Arc::default(),
            messages: Arc::default(),
            topologies: Arc::default(),
        };
        let node = FakeNode { address: free_address(), state, process: start_process() };
        node.serve();
        node
    }

    fn serve(&self) {
        let server = Server::builder()
            .add_service(KvServer::new(self.state.clone()))
            .add_service(ClusterServer::new(self.state.clone()))
            .add_service(TableServer::new(self.state.clone()))
            .add_service(ViewServer::new(self.state.clone()));
        self.process.spawn(server.serve_with_incoming(listen(&self.address, self.process)));
    }

    /// Starts the node again at its address.
    pub(crate) fn restart(&mut self) {
        self.kill();
        self.process = start_process();
        self.serve();
    }

    /// Stops the node like `kill -9`.
    pub(crate) fn kill(&mut self) {
        self.process.end();
    }

    /// Pauses the node like SIGSTOP.
    pub(crate) fn freeze(&self) {
        self.process.pause();
    }

    /// Resumes the node like SIGCONT.
    pub(crate) fn thaw(&self) {
        self.process.resume();
    }

    pub(crate) fn set_topology(&self, topology: Topology) {
        *self.state.topology.lock() = Some(topology);
    }

    pub(crate) fn seen(&self) -> Vec<ReceivedCall> {
        self.state.seen.lock().clone()
    }

    /// Number of calls in each pipelined message.
    pub(crate) fn messages(&self) -> Vec<usize> {
        self.state.messages.lock().clone()
    }

    /// Number of topology requests received.
    pub(crate) fn topologies(&self) -> usize {
        *self.state.topologies.lock()
    }
}

impl Drop for FakeNode {
    fn drop(&mut self) {
        self.kill();
    }
}

/// The header of a response from `node`, which leads `shard`.
pub(crate) fn header(node: u64, shard: u64) -> Header {
    Header {
        cluster: ClusterId(1),
        node: NodeId(node),
        shard: ShardId(shard),
        epoch: Epoch(1),
        role: Role::Leader,
        as_of: Timestamp(1),
        age: None,
        degraded: false,
        source_age: None,
    }
}

/// A valid response to any request: no value, a write that was applied, or an empty page.
pub(crate) fn plain_answer(header: Header, request: &Request) -> Response {
    match request {
        Request::Read(read) => {
            let value = Answer { header, body: None };
            Response::Values(vec![value; read.keys.len()])
        }
        Request::Transact(_) => plain_answer(header, &Request::Write(Default::default())),
        Request::Write(write) => {
            let integers = vec![None; write.operations.len()];
            let body = Outcome { applied: true, timestamp: header.as_of, integers, observed: None };
            Response::Written(Answer { header, body })
        }
        Request::Scan(_) | Request::History { .. } => Response::Page(Answer { header, body: Default::default() }),
        Request::Claim(_) => Response::Claimed(Answer { header, body: Default::default() }),
        Request::Feed(_) => Response::Fed(Answer { header, body: Default::default() }),
        Request::Changes(_) => Response::Changes(Answer { header, body: Default::default() }),
    }
}

impl SharedState {
    fn act(&self, seen: ReceivedCall) -> Act {
        let act = (self.handler)(&seen);
        self.seen.lock().push(seen);
        act
    }

    async fn unary<Q: Question, A: TryFrom<Response, Error = trivet_base::types::Error>>(
        &self,
        question: Message<Q>,
    ) -> Result<Reply<A>, Status> {
        let text = |name| question.metadata().get(name).and_then(|value| value.to_str().ok()).map(str::to_owned);
        let importance = Importance::Metadata(text(CLASS_HEADER), text(USER_HEADER));
        let decoded = question.into_inner().decode(&Limits::default());
        let (_, request) = decoded.map_err(|error| to_status(&error))?;

        let result = match self.act(ReceivedCall { request, forwarded: false, timeout: None, importance }) {
            Act::Answer(result) => result,
            Act::Later(pause, result) => {
                trivet_base::runtime::sleep(pause).await;
                result
            }
            Act::Hang => std::future::pending().await,
            Act::Break(code) => return Err(Status::new(code, "broken")),
        };
        result.and_then(TryInto::try_into).map(Reply::new).map_err(|error| to_status(&error))
    }
}

#[tonic::async_trait]
impl Kv for SharedState {
    async fn get(&self, question: Message<v1::GetRequest>) -> Result<Reply<v1::GetResponse>, Status> {
        self.unary(question).await
    }

    async fn batch_get(&self, question: Message<v1::BatchGetRequest>) -> Result<Reply<v1::BatchGetResponse>, Status> {
        self.unary(question).await
    }

    async fn put(&self, question: Message<v1::PutRequest>) -> Result<Reply<v1::WriteResponse>, Status> {
        self.unary(question).await
    }

    async fn delete(&self, question: Message<v1::DeleteRequest>) -> Result<Reply<v1::WriteResponse>, Status> {
        self.unary(question).await
    }

    async fn increment(&self, question: Message<v1::IncrementRequest>) -> Result<Reply<v1::WriteResponse>, Status> {
        self.unary(question).await
    }

    async fn increment_at_least(
        &self,
        question: Message<v1::IncrementAtLeastRequest>,
    ) -> Result<Reply<v1::WriteResponse>, Status> {
        self.unary(question).await
    }

    async fn compare_and_swap(
        &self,
        question: Message<v1::CompareAndSwapRequest>,
    ) -> Result<Reply<v1::WriteResponse>, Status> {
        self.unary(question).await
    }

    async fn claim(&self, question: Message<v1::ClaimRequest>) -> Result<Reply<v1::ClaimResponse>, Status> {
        self.unary(question).await
    }

    async fn feed(&self, question: Message<v1::FeedRequest>) -> Result<Reply<v1::FeedResponse>, Status> {
        self.unary(question).await
    }

    async fn transact(&self, question: Message<v1::TransactRequest>) -> Result<Reply<v1::WriteResponse>, Status> {
        self.unary(question).await
    }

    async fn batch(&self, question: Message<v1::WriteRequest>) -> Result<Reply<v1::WriteResponse>, Status> {
        self.unary(question).await
    }

    async fn scan_page(&self, question: Message<v1::ScanRequest>) -> Result<Reply<v1::ScanResponse>, Status> {
        self.unary(question).await
    }

    async fn lookup(&self, question: Message<v1::LookupRequest>) -> Result<Reply<v1::LookupResponse>, Status> {
        self.unary(question).await
    }

    async fn history(&self, question: Message<v1::HistoryRequest>) -> Result<Reply<v1::ScanResponse>, Status> {
        self.unary(question).await
    }

    async fn changes_page(&self, question: Message<v1::ChangesRequest>) -> Result<Reply<v1::ChangesResponse>, Status> {
        self.unary(question).await
    }

    async fn snapshot(&self, _: Message<v1::SnapshotRequest>) -> Result<Reply<v1::SnapshotResponse>, Status> {
        Err(Status::unimplemented("a fake node does not support this call"))
    }

    async fn rollback(&self, question: Message<v1::RollbackRequest>) -> Result<Reply<v1::WriteResponse>, Status> {
        self.unary(question).await
    }

    async fn pipeline(
        &self,
        stream: Message<Streaming<v1::PipelineRequest>>,
    ) -> Result<Reply<BoxStream<v1::PipelineResponse>>, Status> {
        let (answers, outgoing) = mpsc::unbounded_channel();
        let state = self.clone();
        let mut stream = stream.into_inner();

        trivet_base::runtime::spawn(async move {
            while let Some(Ok(message)) = stream.next().await {
                state.messages.lock().push(message.calls.len());
                let mut ready = Vec::new();
                for call in message.calls {
                    let call = wire::call(call, &Limits::default());
                    let id = call.id;
                    let single = call.single;
                    let act = match call.question {
                        Ok((_, request)) => state.act(ReceivedCall {
                            request,
                            forwarded: call.forwarded,
                            timeout: call.patience,
                            importance: Importance::Rank(call.rank),
                        }),
                        Err(error) => Act::Answer(Err(error)),
                    };

                    match act {
                        Act::Answer(result) => ready.push(wire::answer(id, single, result)),
                        Act::Later(pause, result) => {
                            let answers = answers.clone();
                            trivet_base::runtime::spawn(async move {
                                trivet_base::runtime::sleep(pause).await;
                                let message = v1::PipelineResponse {
                                    answers: vec![wire::answer(id, single, result)],
                                    ..Default::default()
                                };
                                let _ = answers.send(Ok(message));
                            });
                        }
                        Act::Hang => {}
                        Act::Break(code) => {
                            let _ = answers.send(Err(Status::new(code, "broken")));
                            return;
                        }
                    }
                }

                if !ready.is_empty() {
                    let _ = answers.send(Ok(v1::PipelineResponse { answers: ready, ..Default::default() }));
                }
            }
        });
        Ok(Reply::new(Box::pin(UnboundedReceiverStream::new(outgoing))))
    }
}

#[tonic::async_trait]
impl Cluster for SharedState {
    async fn topology(&self, _: Message<v1::TopologyRequest>) -> Result<Reply<v1::TopologyResponse>, Status> {
        *self.topologies.lock() += 1;
        let topology = self.topology.lock().clone();
        topology.map(|topology| Reply::new(topology.into())).ok_or_else(|| Status::unavailable("no topology yet"))
    }

    async fn status(&self, _: Message<v1::StatusRequest>) -> Result<Reply<v1::StatusResponse>, Status> {
        let topology = self.topology.lock().clone().ok_or_else(|| Status::unavailable("no topology yet"))?;
        let status = ClusterStatus {
            cluster: topology.cluster,
            node: NodeId(1),
            healthy: true,
            problems: vec![],
            findings: vec![],
            notes: vec![],
            nodes: topology.nodes,
            tables: topology.tables,
            system: None,
        };
        Ok(Reply::new(status.into()))
    }

    async fn describe_shard(&self, _: Message<v1::DescribeShardRequest>) -> Result<Reply<v1::ShardInfo>, Status> {
        Err(to_status(&trivet_base::types::Error::new(trivet_base::types::Reason::UnknownShard, "no such shard")))
    }

    async fn checksum(&self, asked: Message<v1::ChecksumRequest>) -> Result<Reply<v1::ChecksumResponse>, Status> {
        let shard = ShardId(asked.into_inner().shard);
        Ok(Reply::new(ChecksumReport { shard, equal: true, replicas: vec![] }.into()))
    }

    async fn transfer_leader(
        &self,
        _: Message<v1::TransferLeaderRequest>,
    ) -> Result<Reply<v1::TransferLeaderResponse>, Status> {
        Ok(Reply::new(v1::TransferLeaderResponse {}))
    }

    async fn split_shard(&self, _: Message<v1::SplitShardRequest>) -> Result<Reply<v1::SplitShardResponse>, Status> {
        Err(Status::unimplemented("a fake node does not support this call"))
    }

    async fn balance(&self, _: Message<v1::BalanceRequest>) -> Result<Reply<v1::BalanceResponse>, Status> {
        Err(Status::unimplemented("a fake node does not support this call"))
    }

    async fn set_balancing(
        &self,
        _: Message<v1::SetBalancingRequest>,
    ) -> Result<Reply<v1::SetBalancingResponse>, Status> {
        Err(Status::unimplemented("a fake node does not support this call"))
    }

    async fn set_standing(&self, _: Message<v1::SetStandingRequest>) -> Result<Reply<v1::BalanceResponse>, Status> {
        Err(Status::unimplemented("a fake node does not support this call"))
    }

    async fn decommission(
        &self,
        _: Message<v1::DecommissionRequest>,
    ) -> Result<Reply<v1::DecommissionResponse>, Status> {
        Err(Status::unimplemented("a fake node does not support this call"))
    }

    async fn upgrade(&self, _: Message<v1::UpgradeRequest>) -> Result<Reply<v1::UpgradeResponse>, Status> {
        Err(Status::unimplemented("a fake node does not support this call"))
    }

    async fn slow_calls(&self, _: Message<v1::SlowCallsRequest>) -> Result<Reply<v1::SlowCallsResponse>, Status> {
        Err(Status::unimplemented("a fake node does not support this call"))
    }

    async fn capacity(&self, _: Message<v1::CapacityRequest>) -> Result<Reply<v1::CapacityResponse>, Status> {
        Err(Status::unimplemented("a fake node does not support this call"))
    }

    async fn table_loads(&self, _: Message<v1::TableLoadsRequest>) -> Result<Reply<v1::TableLoadsResponse>, Status> {
        Err(Status::unimplemented("a fake node does not support this call"))
    }

    async fn probe(&self, _: Message<v1::ProbeRequest>) -> Result<Reply<v1::ProbeResponse>, Status> {
        Err(Status::unimplemented("a fake node does not support this call"))
    }

    async fn hold_history(&self, _: Message<v1::HoldHistoryRequest>) -> Result<Reply<v1::HoldHistoryResponse>, Status> {
        Err(Status::unimplemented("a fake node does not support this call"))
    }

    async fn merge_shards(&self, _: Message<v1::MergeShardsRequest>) -> Result<Reply<v1::MergeShardsResponse>, Status> {
        Err(Status::unimplemented("a fake node does not support this call"))
    }

    async fn move_shard(&self, _: Message<v1::MoveShardRequest>) -> Result<Reply<v1::MoveShardResponse>, Status> {
        Err(Status::unimplemented("a fake node does not support this call"))
    }
}

#[tonic::async_trait]
impl Table for SharedState {
    async fn create(&self, asked: Message<v1::CreateTableRequest>) -> Result<Reply<v1::TableInfo>, Status> {
        let table = NewTable::decode(asked.into_inner(), &Limits::default()).map_err(|error| to_status(&error))?;
        let mut topology = self.topology.lock();
        let topology = topology.as_mut().ok_or_else(|| Status::unavailable("no topology yet"))?;
        let details = crate::tests::table(50, &table.name, table.partitioning, &[(500, &[1])]);
        topology.revision += 1;
        topology.tables.push(details.clone());
        Ok(Reply::new(details.into()))
    }

    async fn alter(&self, _: Message<v1::AlterTableRequest>) -> Result<Reply<v1::TableInfo>, Status> {
        Err(Status::unimplemented("a fake node does not support this call"))
    }

    async fn truncate(&self, _: Message<v1::TruncateTableRequest>) -> Result<Reply<v1::TableInfo>, Status> {
        Err(Status::unimplemented("a fake node does not support this call"))
    }

    async fn drop(&self, asked: Message<v1::DropTableRequest>) -> Result<Reply<v1::DropTableResponse>, Status> {
        let name = asked.into_inner().name;
        let mut topology = self.topology.lock();
        let topology = topology.as_mut().ok_or_else(|| Status::unavailable("no topology yet"))?;
        topology.revision += 1;
        topology.tables.retain(|table: &TableDetails| table.table.name != name);
        Ok(Reply::new(v1::DropTableResponse { id: 50 }))
    }

    async fn describe(&self, _: Message<v1::DescribeTableRequest>) -> Result<Reply<v1::TableInfo>, Status> {
        Err(to_status(&trivet_base::types::Error::new(trivet_base::types::Reason::UnknownTable, "no such table")))
    }

    async fn list(&self, _: Message<v1::ListTablesRequest>) -> Result<Reply<v1::ListTablesResponse>, Status> {
        Ok(Reply::new(v1::ListTablesResponse::default()))
    }
}

/// A view with this name. A fake node uses the definition as the name.
fn view(name: &str) -> ViewDetails {
    let table = crate::tests::table(60, name, trivet_base::types::Partitioning::Hash, &[(600, &[1])]);
    let definition = name.to_owned();
    ViewDetails {
        table,
        definition,
        sources: vec!["t".to_owned()],
        state: ViewState::Building,
        lags: None,
        documents: None,
        rebuild: None,
    }
}

#[tonic::async_trait]
impl View for SharedState {
    async fn create(&self, asked: Message<v1::CreateViewRequest>) -> Result<Reply<v1::ViewInfo>, Status> {
        let request = asked.into_inner();
        let view = view(&request.definition);
        if !request.dry_run {
            let mut topology = self.topology.lock();
            let topology = topology.as_mut().ok_or_else(|| Status::unavailable("no topology yet"))?;
            topology.revision += 1;
            topology.tables.push(view.table.clone());
        }
        Ok(Reply::new(view.into()))
    }

    async fn describe(&self, asked: Message<v1::DescribeViewRequest>) -> Result<Reply<v1::ViewInfo>, Status> {
        Ok(Reply::new(ViewDetails { lags: Some(vec![]), ..view(&asked.into_inner().name) }.into()))
    }

    async fn list(&self, _: Message<v1::ListViewsRequest>) -> Result<Reply<v1::ListViewsResponse>, Status> {
        Ok(Reply::new(v1::ListViewsResponse { views: vec![view("v").into()], more: false }))
    }

    async fn pause(&self, asked: Message<v1::PauseViewRequest>) -> Result<Reply<v1::ViewInfo>, Status> {
        let request = asked.into_inner();
        let state = if request.paused { ViewState::Paused } else { ViewState::Ready };
        Ok(Reply::new(ViewDetails { state, ..view(&request.name) }.into()))
    }

    async fn verify(&self, asked: Message<v1::VerifyViewRequest>) -> Result<Reply<v1::VerifyViewResponse>, Status> {
        let request = asked.into_inner();
        let repaired = u64::from(request.repair);
        Ok(Reply::new(
            ViewVerification { rows: request.shard.unwrap_or(9), other: 1, repaired, ..Default::default() }.into(),
        ))
    }
}
