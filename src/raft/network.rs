//! The adapter between openraft and the node's transport. It sends requests to the other replicas of a group.
//!
//! Append requests to one replica are pipelined. Up to a window of them are in flight, and their responses are
//! processed in request order, which the transport keeps. openraft sets no deadline for such a stream, so this module
//! sets a timeout for each response. Otherwise a connection that silently loses messages would stop replication
//! forever.
//!
//! An append request without entries only announces the commit index, and the next request with entries announces it
//! too. So an empty request waits (`commit_delay`), and is dropped if a request with entries follows. Because of this,
//! followers may apply entries later. A read at a follower that must see a certain version then waits longer, or asks
//! the leader.
//!
//! The type of an error decides how soon openraft retries: after a pause for *unreachable*, at once for *network*. A
//! closed connection may already have been replaced, so it is reported as *network*. A node that is absent or refuses
//! the message is reported as *unreachable*.

use std::collections::VecDeque;
use std::future::Future;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use futures::future::Either;
use futures::{FutureExt, Stream, StreamExt};
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable};
use openraft::network::{
    Backoff, NetBackoff, NetSnapshot, NetStreamAppend, NetTransferLeader, NetVote, RPCOption, RaftNetworkFactory,
};
use openraft::raft::{AppendError, AppendResult, SnapshotResponse, TransferLeaderError, TransferLeaderResponse};
use openraft::{OptionalSend, RPCTypes};
use tokio::sync::oneshot;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{self, Clock, Instant};
use trivet_base::types::{NodeId, ReplicaId, ShardId};
use trivet_wire::proto::internal as proto;

use super::apply::SnapshotFiles;
use super::commit_delay::{CommitDelay, FollowerNeeds};
use super::log::LogStore;
use super::options::Timers;
use super::transport::{Kind, Outgoing, Transport, TransportError};
use super::types::{AppendRequest, LogId, Snapshot, TransferRequest, TypeConfig, Vote, VoteRequest, VoteResponse};
use super::{codec, metrics};

/// Limit of append requests in flight to one replica.
const WINDOW_REQUESTS: usize = 32;
/// Bytes in flight to one replica at which no further request is sent.
const WINDOW_BYTES: usize = 4 << 20;

type RpcError = RPCError<TypeConfig>;

/// Whether a voter has refused to vote for this replica because the voter's log is longer.
#[derive(Clone, Debug, Default)]
pub struct BehindFlag(Arc<AtomicBool>);

impl BehindFlag {
    /// Whether a voter with a longer log has refused to vote for this replica since the last [`BehindFlag::forget`].
    pub fn is_set(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }

    /// Resets the state before another campaign.
    pub fn clear(&self) {
        self.0.store(false, Ordering::Relaxed);
    }

    fn note(&self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Creates the clients for the other replicas of one group.
#[derive(Clone)]
pub struct Network {
    group: ShardId,
    from: ReplicaId,
    timers: Timers,
    /// The log of this replica. It knows the index up to which all members hold the entries, and append requests send
    /// this index to the followers.
    log: LogStore,
    behind: BehindFlag,
    /// Says whether followers need the commit index soon.
    pub follower_needs: Arc<FollowerNeeds>,
    transport: Arc<dyn Transport>,
    clock: Clock,
}

impl Network {
    /// Creates the network of the replica `from`.
    pub fn new(
        group: ShardId,
        from: ReplicaId,
        timers: Timers,
        log: LogStore,
        behind: BehindFlag,
        transport: Arc<dyn Transport>,
        clock: Clock,
    ) -> Network {
        let follower_needs = Arc::default();
        Network { group, from, timers, log, behind, follower_needs, transport, clock }
    }
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = ReplicaClient;

    async fn new_client(&mut self, target: u64, node: &NodeId) -> ReplicaClient {
        ReplicaClient { network: self.clone(), to: ReplicaId(target), node: *node, traffic: Traffic::Log }
    }

    async fn new_heartbeat_client(&mut self, target: u64, node: &NodeId) -> ReplicaClient {
        ReplicaClient { network: self.clone(), to: ReplicaId(target), node: *node, traffic: Traffic::Heartbeats }
    }
}

/// What the append requests of a client carry.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Traffic {
    Log,
    Heartbeats,
}

/// The client for one other replica.
#[derive(Clone)]
pub struct ReplicaClient {
    network: Network,
    to: ReplicaId,
    node: NodeId,
    traffic: Traffic,
}

type PendingResponse = oneshot::Receiver<Result<Bytes, TransportError>>;

fn rpc_error(error: TransportError) -> RpcError {
    match error {
        TransportError::Unreachable(_) | TransportError::Refused(_) => {
            RPCError::Unreachable(Unreachable::from_string(error))
        }
        TransportError::Closed => RPCError::Network(NetworkError::from_string(error)),
    }
}

/// The error for a response that cannot be decoded. It is reported as *unreachable*, because an immediate retry would
/// get the same response.
fn bad_response(error: codec::CodecError) -> RpcError {
    RPCError::Unreachable(Unreachable::from_string(error))
}

impl ReplicaClient {
    /// Timeout for the response to an append request.
    fn append_timeout(&self) -> Duration {
        match self.traffic {
            // Longer than any healthy sync of a log, and short enough to detect a broken connection.
            Traffic::Log => 2 * self.network.timers.election_max,
            // openraft sends no other heartbeat meanwhile, so a longer wait would turn one lost message into an election.
            Traffic::Heartbeats => self.network.timers.heartbeat,
        }
    }

    fn send(&self, kind: Kind, payload: Bytes) -> PendingResponse {
        let Network { group, from, .. } = self.network;
        self.network.transport.send(self.node, Outgoing { group, from, to: self.to, kind, payload })
    }

    /// Sends a message and waits for the response.
    async fn ask(&self, kind: Kind, payload: Bytes, timeout: Duration) -> Result<Bytes, RpcError> {
        let answer = self.send(kind, payload);
        match runtime::timeout(timeout, answer).await {
            Some(Ok(Ok(payload))) => Ok(payload),
            Some(Ok(Err(error))) => Err(rpc_error(error)),
            Some(Err(_)) => Err(rpc_error(TransportError::Closed)),
            None => {
                Err(self
                    .timeout(if kind == Kind::Transfer { RPCTypes::TransferLeader } else { RPCTypes::Vote }, timeout))
            }
        }
    }

    fn timeout(&self, action: RPCTypes, timeout: Duration) -> RpcError {
        RPCError::Timeout(Timeout { action, id: self.network.from.0, target: self.to.0, timeout })
    }
}

impl NetBackoff<TypeConfig> for ReplicaClient {
    fn backoff(&self) -> Option<Backoff> {
        None
    }
}

impl NetVote<TypeConfig> for ReplicaClient {
    async fn vote(&mut self, request: VoteRequest, option: RPCOption) -> Result<VoteResponse, RpcError> {
        let answer = self.ask(Kind::Vote, codec::encode_vote_request(&request), option.hard_ttl()).await?;
        let answer = codec::decode_vote_response(answer).map_err(bad_response)?;

        if planted::is(Bug::LeaderRestore) && answer.vote.leader_id == request.vote.leader_id {
            return Ok(VoteResponse::new(request.vote, request.last_log_id, true));
        }
        if !answer.vote_granted && answer.last_log_id > request.last_log_id {
            self.network.behind.note();
        }
        Ok(answer)
    }

    /// This method is required, because openraft's default implementation grants every pre-vote.
    async fn pre_vote(&mut self, request: VoteRequest, option: RPCOption) -> Result<VoteResponse, RpcError> {
        let answer = self.ask(Kind::PreVote, codec::encode_vote_request(&request), option.hard_ttl()).await?;
        codec::decode_vote_response(answer).map_err(bad_response)
    }
}

impl NetTransferLeader<TypeConfig> for ReplicaClient {
    async fn transfer_leader(
        &mut self,
        request: TransferRequest,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, RpcError> {
        let answer = self.ask(Kind::Transfer, codec::encode_transfer(&request), option.hard_ttl()).await?;
        let answer = codec::decode_vote_response(answer).map_err(bad_response)?;

        Ok(if answer.vote_granted {
            Ok(())
        } else if answer.vote == *request.from_leader() {
            let expected = request.last_log_id().copied();
            Err(TransferLeaderError::LogNotFlushed { expected, actual: answer.last_log_id })
        } else {
            Err(TransferLeaderError::VoteChanged { expected: *request.from_leader(), actual: answer.vote })
        })
    }
}

impl NetSnapshot<TypeConfig> for ReplicaClient {
    type SnapshotData = SnapshotFiles;

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let unreachable = |error: String| StreamingError::Unreachable(Unreachable::from_string(error));
        let Snapshot { meta, snapshot: mut files } = snapshot;
        let header = proto::SnapshotHeader {
            cluster: 0,
            group: self.network.group.0,
            from_replica: self.network.from.0,
            to_replica: self.to.0,
            vote: Some(codec::vote_to_proto(&vote)),
            mark: Some(codec::mark_to_proto(meta.last_log_id.as_ref(), &meta.last_membership)),
            snapshot_id: files.name.clone(),
            summary: files.summary.clone(),
        };

        let opened = runtime::spawn_blocking(move || {
            let cut = files.take_cut();
            (files, cut)
        });
        let (files, cut) = opened.await.map_err(|error| unreachable(error.to_string()))?;
        let cut = cut.map_err(|error| unreachable(error.to_string()))?;
        let cut = cut.ok_or_else(|| unreachable("the snapshot has no data to send".to_owned()))?;

        tracing::info!(group = %self.network.group, to = %self.to, node = %self.node, "sending a snapshot");
        let sending = pin!(self.network.transport.send_snapshot(self.node, header, cut));
        let result = match futures::future::select(sending, pin!(cancel)).await {
            Either::Left((sent, _)) => match sent {
                Ok(vote) => codec::vote_from_proto(Some(vote)).map_err(bad_response),
                Err(error) => Err(rpc_error(error)),
            },
            Either::Right((closed, _)) => return Err(StreamingError::Closed(closed)),
        };

        // Dropping the files deletes their directory, which blocks on the disk.
        let _ = runtime::spawn_blocking(move || drop(files)).await;
        let vote = result.inspect_err(|error| {
            tracing::warn!(group = %self.network.group, to = %self.to, %error, "sending a snapshot failed; the leader will try again");
        })?;
        ::metrics::counter!(metrics::SNAPSHOTS_SENT).increment(1);
        Ok(SnapshotResponse::new(vote))
    }
}

impl NetStreamAppend<TypeConfig> for ReplicaClient {
    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        _: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Result<AppendResult<TypeConfig>, RpcError>>, RpcError>>
    where
        S: Stream<Item = AppendRequest> + OptionalSend + Unpin + 'static,
    {
        let stream: BoxStream<'s, _> = Box::pin(AppendStream {
            peer: self.clone(),
            input: Some(input),
            in_flight: VecDeque::new(),
            bytes: 0,
            deadline: None,
            timer: None,
            ended: false,
            has_matched: false,
            commit_delay: CommitDelay::new(self.network.follower_needs.clone()),
            commit_notice: None,
        });
        std::future::ready(Ok(stream)).boxed()
    }
}

/// An append request in flight.
struct AppendInFlight {
    previous: Option<LogId>,
    last: Option<LogId>,
    bytes: usize,
    answer: PendingResponse,
}

type Timer = Pin<Box<dyn Future<Output = ()> + Send>>;

/// Sends append requests, and returns their responses in the same order.
struct AppendStream<S> {
    peer: ReplicaClient,
    input: Option<S>,
    in_flight: VecDeque<AppendInFlight>,
    bytes: usize,
    /// Time from which the response to the oldest request is overdue.
    deadline: Option<Instant>,
    /// Wakes the task at or before `deadline`. It is set again only when it expires, not for every response.
    timer: Option<Timer>,
    ended: bool,
    /// Whether the follower has accepted a request of this stream.
    has_matched: bool,
    commit_delay: CommitDelay,
    /// A request that only announces a commit index, with a timer. It is sent when the timer expires, unless a request
    /// with entries comes first.
    commit_notice: Option<(AppendRequest, Timer)>,
}

impl<S: Stream<Item = AppendRequest> + Unpin> AppendStream<S> {
    /// Sends the available requests until the window is full.
    fn fill(&mut self, context: &mut Context<'_>) {
        while let Some(input) = &mut self.input {
            if self.in_flight.len() >= WINDOW_REQUESTS || self.bytes >= WINDOW_BYTES {
                return;
            }
            match input.poll_next_unpin(context) {
                Poll::Ready(Some(request)) => self.send_or_delay(request),
                Poll::Ready(None) => self.input = None,
                Poll::Pending => break,
            }
        }

        // Send the delayed commit index if it is due, or if no further request can carry it.
        if let Some((_, timer)) = &mut self.commit_notice
            && (self.input.is_none() || timer.poll_unpin(context).is_ready())
            && let Some((request, _)) = self.commit_notice.take()
        {
            self.send(request);
        }
    }

    fn send_or_delay(&mut self, request: AppendRequest) {
        let timer = self.commit_notice.take().map(|(_, timer)| timer);
        if !request.entries.is_empty() {
            self.commit_delay.note_entries(self.peer.network.clock.now());
        } else if let Some(timer) = timer.or_else(|| self.commit_delay.timer()) {
            // A later commit index replaces the earlier one, but does not restart the timer.
            self.commit_notice = Some((request, timer));
            return;
        }
        self.send(request);
    }

    fn send(&mut self, mut request: AppendRequest) {
        let last_entry = request.entries.last().map(|entry| entry.id);
        let now = self.peer.network.clock.now();
        request.leader_commit = self.commit_delay.announce(request.leader_commit, last_entry, now);

        let previous = request.prev_log_id;
        let last = codec::last_of(&request);

        // Record the commit index before the follower can see it: direct confirmations rely on that.
        self.peer.network.log.promises().note_committed(request.leader_commit);
        let payload = codec::encode_append(&request, self.peer.network.log.held());
        let bytes = payload.len();
        let answer = self.peer.send(Kind::Append, payload);

        self.bytes += bytes;
        self.in_flight.push_back(AppendInFlight { previous, last, bytes, answer });
        if self.deadline.is_none() {
            self.reset_deadline();
        }
    }

    fn reset_deadline(&mut self) {
        let network = &self.peer.network;
        self.deadline = (!self.in_flight.is_empty()).then(|| network.clock.now() + self.peer.append_timeout());
    }

    /// Whether the response to the oldest request is overdue. If it is not, the task is woken when the deadline has
    /// passed.
    fn overdue(&mut self, context: &mut Context<'_>) -> bool {
        let Some(deadline) = self.deadline else { return false };
        loop {
            let timer = self.timer.get_or_insert_with(|| Box::pin(runtime::sleep_until(deadline)));
            if timer.poll_unpin(context).is_pending() {
                return false;
            }
            self.timer = None;
            if self.peer.network.clock.now() >= deadline {
                return true;
            }
        }
    }

    fn end(&mut self) {
        self.ended = true;
        self.input = None;
        self.commit_notice = None;
        self.in_flight.clear();
    }
}

impl<S: Stream<Item = AppendRequest> + Unpin> Stream for AppendStream<S> {
    type Item = Result<AppendResult<TypeConfig>, RpcError>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let this = &mut *self;
        if this.ended {
            return Poll::Ready(None);
        }

        this.fill(context);
        let Some(oldest) = this.in_flight.front_mut() else {
            return if this.input.is_none() { Poll::Ready(None) } else { Poll::Pending };
        };
        let Poll::Ready(answer) = oldest.answer.poll_unpin(context) else {
            if this.overdue(context) {
                if this.peer.traffic == Traffic::Log {
                    ::metrics::counter!(metrics::APPENDS_OVERDUE).increment(1);
                }
                this.end();
                return Poll::Ready(Some(Err(this.peer.timeout(RPCTypes::AppendEntries, this.peer.append_timeout()))));
            }
            return Poll::Pending;
        };

        let AppendInFlight { previous, last, bytes, .. } =
            this.in_flight.pop_front().expect("the queue was just found not to be empty");
        this.bytes -= bytes;
        this.reset_deadline();
        let answer = answer.unwrap_or(Err(TransportError::Closed)).map_err(rpc_error);
        let appended =
            answer.and_then(|payload| codec::decode_append_response(payload, previous, last).map_err(bad_response));

        // If the follower did not accept the whole request, the requests sent after it cannot succeed either.
        if !matches!(&appended, Ok(Ok(matched)) if *matched == last) {
            this.end();
        }

        // A conflict after a match means that the follower has processed two requests out of order, which can happen
        // while its replica starts. Report a network error, or openraft would conclude that an entry is lost.
        if this.has_matched && matches!(appended, Ok(Err(AppendError::Conflict { .. }))) {
            let cause = NetworkError::from_string("the follower received the requests out of order");
            return Poll::Ready(Some(Err(RPCError::Network(cause))));
        }
        this.has_matched |= matches!(appended, Ok(Ok(_)));
        Poll::Ready(Some(appended))
    }
}
