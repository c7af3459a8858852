//! Receives frames, snapshots and requests from peers.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use tokio::sync::{mpsc, oneshot};
use tokio_stream::wrappers::ReceiverStream;
use tonic::codegen::BoxStream;
use tonic::codegen::http::HeaderMap;
use tonic::metadata::MetadataMap;
use tonic::{Request, Response, Status, Streaming};
use trivet_base::runtime::{spawn, timeout};
use trivet_base::types::{Error, Level, NodeId, Reason, Release, ReplicaId, ShardId, Timestamp};
use trivet_raft::{self as raft, Kind, SnapshotError};
use trivet_shard::Summary;
use trivet_wire::proto::internal::peer_server::{Peer, PeerServer};
use trivet_wire::proto::internal::{
    AskRequest, AskResponse, Frame, FrameBatch, SnapshotChunk, SnapshotDone, SnapshotHeader, Vote,
};
use trivet_wire::{self as wire, version};

use super::node::Node;
use crate::peers::ask::{Answers, Introduction, Question, open_to_strangers};
use crate::peers::{MESSAGE_BYTES_MAX, PendingResponses, STEP_FRAME, Sign, metrics, receive_header, stage};

/// How long to hold a frame whose replica does not exist on this node. The replica may be about to be created.
const UNKNOWN_REPLICA_HELD: Duration = Duration::from_millis(500);
/// Maximum number of flushes (batches of responses) that wait until HTTP/2 can send them.
const FLUSHES_IN_FLIGHT_MAX: usize = 2;
/// Maximum number of frames of one connection that are processed at the same time. At this limit the connection is not
/// read any further, and the sender's queue fills up.
const FRAMES_IN_PROGRESS_MAX: usize = 16_384;

/// The gRPC service that other nodes call.
#[derive(Clone)]
pub struct PeerService {
    node: Arc<Node>,
}

impl PeerService {
    /// The service of a node, to be added to the gRPC server that also has the public services.
    pub fn server(node: Arc<Node>) -> PeerServer<PeerService> {
        PeerServer::new(PeerService { node })
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX)
    }

    fn check(&self, cluster: u64, to: Option<NodeId>) -> Result<(), Error> {
        let identity = self.node.member().identity().ok_or_else(|| {
            Error::new(Reason::NotReady, "this node is not a member of a cluster yet; try again in a moment")
        })?;

        if cluster != identity.cluster.0 {
            ::metrics::counter!(metrics::FRAMES_REFUSED).increment(1);
            return Err(Error::new(
                Reason::WrongCluster,
                format!(
                    "this node belongs to cluster {}, but the message is for cluster {cluster:016x}",
                    identity.cluster
                ),
            ));
        }

        if let Some(to) = to.filter(|&to| to != identity.node) {
            ::metrics::counter!(metrics::FRAMES_REFUSED).increment(1);
            return Err(Error::new(
                Reason::UnknownNode,
                format!("this is {}, but the message is for {to}", identity.node),
            ));
        }
        Ok(())
    }

    /// The release of the node that sent a call, unless this node refuses that release.
    fn accepted_release(&self, metadata: &MetadataMap) -> Result<Release, Status> {
        let release = version::stated(metadata.as_ref()).map_err(|error| wire::to_status(&error))?;
        self.node.member().check_peer(release).map_err(|error| wire::to_status(&error))?;
        Ok(release)
    }

    /// Checks a batch of an open stream, and takes over the mark of the sender's store.
    fn accept_batch(&self, batch: &FrameBatch, sender: Release) -> Result<(), Error> {
        self.check(batch.cluster, Some(NodeId(batch.to_node)))?;
        self.node.member().check_peer(sender)?;
        self.node.member().mark(Level(batch.mark))
    }
}

#[tonic::async_trait]
impl Peer for PeerService {
    async fn frames(&self, request: Request<Streaming<FrameBatch>>) -> Result<Response<BoxStream<FrameBatch>>, Status> {
        let (metadata, _, mut incoming) = request.into_parts();
        let hello = incoming
            .message()
            .await?
            .ok_or_else(|| Status::invalid_argument("the link was closed before its first batch"))?;
        self.check(hello.cluster, Some(NodeId(hello.to_node))).map_err(|error| wire::to_status(&error))?;
        let sender = self.accepted_release(&metadata)?;

        let (flushes, outgoing) = mpsc::channel(FLUSHES_IN_FLIGHT_MAX);
        let service = self.clone();
        spawn(async move { service.answer_frames(hello, sender, incoming, flushes).await });

        let mut headers = HeaderMap::new();
        version::state(&mut headers);
        let batches: BoxStream<FrameBatch> = Box::pin(ReceiverStream::new(outgoing));
        Ok(Response::from_parts(MetadataMap::from_headers(headers), batches, Default::default()))
    }

    async fn snapshot(&self, request: Request<Streaming<SnapshotChunk>>) -> Result<Response<SnapshotDone>, Status> {
        let (metadata, _, mut chunks) = request.into_parts();
        let header = receive_header(&mut chunks).await?;
        self.check(header.cluster, None).map_err(|error| wire::to_status(&error))?;
        self.accepted_release(&metadata)?;

        let space = self.node.fitness().space();
        if space.takes_no_more_of(ShardId(header.group)) {
            space.check().map_err(|error| wire::to_status(&error))?;
        }

        let vote = self.receive_snapshot(header, chunks).await?;
        ::metrics::counter!(metrics::SNAPSHOTS_RECEIVED).increment(1);
        Ok(Response::new(SnapshotDone { vote: Some(vote) }))
    }

    async fn ask(&self, request: Request<AskRequest>) -> Result<Response<AskResponse>, Status> {
        let (metadata, _, question) = request.into_parts();

        // Cluster 0 means that the sender is a new node, which does not know its cluster yet. It may only send identity
        // and join requests.
        if question.cluster != 0 {
            self.check(question.cluster, None).map_err(|error| wire::to_status(&error))?;
            if question.to_node != 0 && question.to_node != self.node.id().0 {
                let text =
                    format!("this is {}, not the requested node, whose address must have changed", self.node.id());
                return Err(wire::to_status(&Error::new(Reason::NotReady, text)));
            }
        } else if !open_to_strangers(&question.kind) {
            return Err(wire::to_status(&Error::new(Reason::WrongCluster, "the request names no cluster")));
        }

        // A node of an earlier release must find this one, to get the refusal that tells its operator what to do.
        if question.kind != Introduction::KIND {
            self.accepted_release(&metadata)?;
        }

        let body = self.node.answer(&question.kind, question.body).await.map_err(|error| wire::to_status(&error))?;
        Ok(Response::new(AskResponse { body }))
    }
}

impl PeerService {
    /// Stages the files of a snapshot and has the replica install them.
    async fn receive_snapshot(&self, header: SnapshotHeader, chunks: Streaming<SnapshotChunk>) -> Result<Vote, Status> {
        let to_status = |error| match error {
            SnapshotError::Refused(why) => Status::failed_precondition(why),
            SnapshotError::Stopped => Status::unavailable("the replica has stopped"),
        };

        let host = self.node.host().clone();
        let hosted = host.receiver_of(&header).map_err(to_status)?;
        let staged = stage(&self.node.member().engine().staging(), hosted.id(), chunks).await?;
        let summary =
            Summary::decode(header.summary.clone()).map_err(|error| Status::invalid_argument(error.message))?;

        // The installation runs in its own task: it continues even if the sender gives up.
        let installed = spawn(async move { host.install(&hosted, header, &summary, staged).await });
        installed.await.map_err(|_| Status::unavailable("the installation was cancelled"))?.map_err(to_status)
    }

    /// Passes frames to their groups in order, and returns the responses in batches as they become ready.
    async fn answer_frames(
        &self,
        hello: FrameBatch,
        sender: Release,
        mut incoming: Streaming<FrameBatch>,
        flushes: mpsc::Sender<Result<FrameBatch, Status>>,
    ) {
        let mut in_progress = PendingResponses::new();

        // The responses travel in the opposite direction.
        let from_node = hello.to_node;
        let to_node = hello.from_node;
        let cluster = hello.cluster;
        let clock = self.node.member().clock();

        // A node that has stopped closes its side of the connection. Otherwise its port would stay open until the other
        // side closes.
        let stopped = self.node.member().life().stopped();
        tokio::pin!(stopped);
        let mut open = true;
        while open || in_progress.count() > 0 {
            tokio::select! {
                biased;
                first = in_progress.next_ready() => {
                    let Ok(permit) = flushes.reserve().await else { return };
                    let frames = in_progress.flush_with(first).await;
                    let seen = clock.newest_seen().0;
                    permit.send(Ok(FrameBatch { cluster, from_node, to_node, frames, seen, ..FrameBatch::default() }));
                }
                batch = incoming.message(), if open && in_progress.count() < FRAMES_IN_PROGRESS_MAX => match batch {
                    Ok(Some(batch)) => {
                        if self.accept_batch(&batch, sender).is_err() {
                            return;
                        }
                        clock.observe(Timestamp(batch.seen));
                        for frame in batch.frames {
                            in_progress.push(self.dispatch(frame));
                        }
                    }
                    Ok(None) | Err(_) => {
                        open = false;
                        // The end of this stream may be the only sign that the other node is gone. This node opens a
                        // connection of its own only if it has requests for that node. It has none, for example, if its
                        // replicas only follow leaders there.
                        self.node.member().peers().report_sign(Sign::LinkBroke(NodeId(to_node)));
                    }
                },
                () = &mut stopped, if open => open = false,
            }
        }
    }

    /// Passes a frame to its group immediately, because the order matters, and returns a future with its response.
    fn dispatch(&self, frame: Frame) -> impl Future<Output = Frame> + Send + use<> {
        let (answer, answered) = oneshot::channel();
        let to = ReplicaId(frame.to_replica);
        let shard = ShardId(frame.group);

        let mut held = None;
        let mut responding: Option<BoxFuture<'static, ()>> = None;
        // A guest may be about to leave its carrier, so a frame for its new group is held too.
        let hosted = self.node.replicas().get(shard).filter(|hosted| hosted.carrier().is_none());
        match (hosted, Kind::from_number(frame.kind)) {
            (Some(_), Some(kind))
                if self.node.fitness().space().takes_no_more_of(shard)
                    && raft::carries_entries(kind, &frame.payload) =>
            {
                let _ = answer.send(Err("the disk of this node is full; free some disk space".to_owned()));
            }
            (Some(hosted), Some(Kind::Append)) => {
                let from = ReplicaId(frame.from_replica);
                responding = hosted.group().receive_inline(from, to, Kind::Append, frame.payload, answer);
            }
            // A transfer of leadership must go on after its sender has closed the connection, so it needs a task.
            (Some(hosted), Some(kind)) => {
                hosted.receive(ReplicaId(frame.from_replica), to, kind, frame.payload, answer);
            }
            (None, Some(kind)) => held = Some((self.node.clone(), kind, frame.payload, answer)),
            (_, None) if frame.kind == STEP_FRAME => {
                let transactions = self.node.router().transactions().clone();
                let payload = frame.payload;
                responding = Some(Box::pin(async move {
                    let _ = answer.send(Ok(transactions.answer(shard, payload).await));
                }));
            }
            (_, None) => {
                let _ = answer.send(Err(
                    "this version does not know the kind of the frame; check that all nodes run compatible versions"
                        .to_owned(),
                ));
            }
        }

        let group = frame.group;
        let from = frame.from_replica;
        let kind = frame.kind;
        let correlation = frame.correlation;
        async move {
            if let Some(responding) = responding {
                responding.await;
            }
            if let Some((node, kind, payload, answer)) = held {
                let appeared = timeout(UNKNOWN_REPLICA_HELD, node.replicas().wait_for(shard)).await;
                match appeared {
                    Some(shard) => shard.receive(ReplicaId(from), to, kind, payload, answer),
                    None => {
                        ::metrics::counter!(metrics::FRAMES_REFUSED).increment(1);
                        let _ = answer.send(Err(format!("this node hosts no replica of {shard}")));
                    }
                }
            }

            let (payload, refused) = match answered.await {
                Ok(Ok(payload)) => (payload, None),
                Ok(Err(why)) => (Bytes::new(), Some(why)),
                Err(_) => (Bytes::new(), Some("the replica stopped".to_owned())),
            };
            Frame { group, from_replica: to.0, to_replica: from, kind, correlation, answer: true, payload, refused }
        }
    }
}
