//! The adapter between openraft and the node's transport. It sends requests to the other replicas of a group.
//!
//! The type of an error decides how soon openraft retries: after a pause for *unreachable*, at once for *network*. A
//! closed connection may already have been replaced, so it is reported as *network*. A node that is absent or refuses
//! the message is reported as *unreachable*.

mod appends;
pub mod deferral;

use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::future::Either;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable};
use openraft::network::{Backoff, NetBackoff, NetSnapshot, NetTransferLeader, NetVote, RPCOption, RaftNetworkFactory};
use openraft::raft::{SnapshotResponse, TransferLeaderError, TransferLeaderResponse};
use openraft::{OptionalSend, RPCTypes};
use tokio::sync::oneshot;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{self, Clock};
use trivet_base::types::{NodeId, ReplicaId, ShardId};
use trivet_wire::proto::internal as proto;

use super::apply::SnapshotFiles;
use super::follower_needs::FollowerNeeds;
use super::log::LogStore;
use super::options::Timers;
use super::transport::{Kind, Outgoing, Transport, TransportError};
use super::types::{Snapshot, TransferRequest, TypeConfig, Vote, VoteRequest, VoteResponse};
use super::{codec, metrics};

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
    /// Says how soon followers need entries and the commit index.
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
