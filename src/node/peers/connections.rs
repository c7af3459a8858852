//! The other nodes: their addresses, and one stream to each of them for the messages of all Raft groups.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use parking_lot::{Mutex, RwLock};
use tokio::sync::{mpsc, oneshot};
use tonic::transport::Endpoint;
use trivet_base::runtime::{Clock, Instant, Live, spawn};
use trivet_base::types::{ClusterId, Error, Level, NodeId, Result, ShardId};
use trivet_raft::{Cut, Outgoing, Transport, TransportError};
use trivet_wire::proto::internal::peer_client::PeerClient;
use trivet_wire::proto::internal::{Frame, SnapshotHeader, Vote};
use trivet_wire::{Channel, Credentials};

use super::addresses::Addresses;
use super::ask::{Answers, LevelAsk};
use super::frames::{LastReceived, QUEUE_FRAMES_MAX, QueuedFrame, maintain_connection};
use super::snapshots;

/// Timeout of a connection attempt.
pub(super) const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// Interval and timeout of HTTP/2 pings. They detect a half-open connection, caused by a partition or a lost machine.
const PING_INTERVAL: Duration = Duration::from_secs(2);
const PING_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum size of a message between nodes. It has to hold a full flush, or one log entry with the largest batch of
/// writes.
pub const MESSAGE_BYTES_MAX: usize = 64 << 20;
/// The kind of a frame that contains a step of a transaction. The kinds of Raft messages have lower numbers.
pub const STEP_FRAME: u32 = 64;
/// A peer counts as alive for this long after its last message.
const ALIVE_WITHIN: Duration = Duration::from_secs(3);

/// Settings of every connection between nodes.
pub fn endpoint(address: &str) -> Result<Endpoint> {
    let endpoint = Endpoint::from_shared(format!("http://{address}"))
        .map_err(|_| Error::invalid(format!("'{address}' is not an address of the form host:port")))?;
    Ok(endpoint
        .connect_timeout(CONNECT_TIMEOUT)
        .tcp_nodelay(true)
        .http2_keep_alive_interval(PING_INTERVAL)
        .keep_alive_timeout(PING_TIMEOUT)
        .keep_alive_while_idle(true)
        .initial_stream_window_size(4 << 20)
        .initial_connection_window_size(8 << 20))
}

/// A client of the peer service, over this channel.
pub(super) fn peer_client(channel: Channel) -> PeerClient<Channel> {
    PeerClient::new(channel).max_decoding_message_size(MESSAGE_BYTES_MAX).max_encoding_message_size(MESSAGE_BYTES_MAX)
}

/// The other nodes, as seen from this one.
pub struct Peers {
    pub(super) me: NodeId,
    /// The address at which others reach this node.
    address: String,
    pub(super) clock: Clock,
    pub(super) credentials: Credentials,
    /// The cluster that every message names; 0 until this node is a member.
    pub(super) cluster: AtomicU64,
    /// See [`Peers::mark`].
    mark: AtomicU32,
    addresses: RwLock<HashMap<NodeId, Addresses>>,
    connections: RwLock<HashMap<NodeId, Arc<PeerConnection>>>,
    /// When each node last answered the request that all nodes send regularly. Followers exchange no frames.
    answered: Mutex<HashMap<NodeId, Instant>>,
    /// Connections for frequent requests, each with its address.
    pub(super) kept: Mutex<HashMap<NodeId, (String, Channel)>>,
    /// Reports that a connection broke or that a node has started again.
    signs: mpsc::Sender<Sign>,
    /// Answers the requests that this node sends to itself.
    own_answers: OnceLock<Weak<dyn Answers>>,
    /// The rate limit of each snapshot that this node sends, in bytes per second.
    pub snapshot_rate: Live<u64>,
}

trivet_base::thread_safe!(
    Peers: me, address, clock, credentials, cluster, mark, addresses, connections, answered, kept, signs, own_answers,
    snapshot_rate
);

/// A reason to check whether a node is gone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sign {
    /// The connection to the node broke.
    LinkBroke(NodeId),
    /// The node announced a start that was not known here, so it no longer leads the shards that it led before.
    StartedAgain(NodeId),
}

/// The response to a frame, once it arrives.
type FrameAnswer = oneshot::Receiver<Result<Bytes, TransportError>>;

/// The handle of the task that connects to one peer and sends it frames.
struct PeerConnection {
    queue: mpsc::Sender<QueuedFrame>,
    last_received: Arc<LastReceived>,
}

impl Peers {
    /// The peers of the node `me`, which is reached at `address`. Each connection is opened when it is first used.
    pub fn new(
        me: NodeId,
        address: &str,
        credentials: Credentials,
        clock: Clock,
        signs: mpsc::Sender<Sign>,
    ) -> Arc<Peers> {
        let mut own = Addresses::default();
        own.list(address);
        Arc::new(Peers {
            me,
            snapshot_rate: Live::new(snapshots::SNAPSHOT_BYTES_PER_SECOND),
            address: address.to_owned(),
            clock,
            credentials,
            cluster: AtomicU64::new(0),
            mark: AtomicU32::new(Level::PREVIOUS.0),
            addresses: RwLock::new(HashMap::from([(me, own)])),
            connections: RwLock::default(),
            answered: Mutex::default(),
            kept: Mutex::default(),
            signs,
            own_answers: OnceLock::new(),
        })
    }

    /// This node's id.
    pub fn me(&self) -> NodeId {
        self.me
    }

    /// The address at which others reach this node.
    pub fn own_address(&self) -> &str {
        &self.address
    }

    /// Sets the handler of the requests that this node sends to itself.
    pub fn set_own_answers(&self, answers: Weak<dyn Answers>) {
        assert!(self.own_answers.set(answers).is_ok(), "the answers of this node are set once");
    }

    pub(super) fn own_answers(&self) -> Option<Arc<dyn Answers>> {
        self.own_answers.get()?.upgrade()
    }

    /// Sets the cluster that every message names, once it is known.
    pub fn set_cluster(&self, cluster: ClusterId) {
        self.cluster.store(cluster.0, Ordering::Relaxed);
    }

    /// The cluster of this node, once it is a member of one.
    pub fn cluster(&self) -> Option<ClusterId> {
        Some(ClusterId(self.cluster.load(Ordering::Relaxed))).filter(|cluster| cluster.0 != 0)
    }

    /// The feature level that a peer must know: the mark of this node's store, and at least the previous release's level.
    pub fn mark(&self) -> Level {
        Level(self.mark.load(Ordering::Acquire))
    }

    /// Notes that the store has this mark.
    pub(crate) fn raise_mark(&self, level: Level) {
        self.mark.fetch_max(level.0, Ordering::AcqRel);
    }

    /// Updates a node's address from the catalog. An existing connection stays open; the next one uses the new address.
    pub fn set_address(&self, node: NodeId, address: &str) {
        // This node knows its own address, and its row in the catalog may be outdated.
        if node != self.me {
            self.addresses.write().entry(node).or_default().list(address);
        }
    }

    /// Sets the address at which another node was seen, whatever the catalog lists.
    pub fn see(&self, node: NodeId, address: &str) {
        if node != self.me {
            self.addresses.write().entry(node).or_default().see(address);
        }
    }

    /// Records that a node could not be reached at this address. The next connection uses its other known address, if
    /// any.
    pub fn miss(&self, node: NodeId, address: &str) {
        if let Some(known) = self.addresses.write().get_mut(&node) {
            known.miss(address);
        }
    }

    /// The address for the next connection to a node.
    pub fn address(&self, node: NodeId) -> Option<String> {
        self.addresses.read().get(&node)?.address().cloned()
    }

    /// All known addresses of the other nodes.
    pub fn addresses(&self) -> Vec<String> {
        let addresses = self.addresses.read();
        addresses.iter().filter(|&(&node, _)| node != self.me).flat_map(|(_, known)| known.all().cloned()).collect()
    }

    /// The nodes whose address is known.
    pub fn known(&self) -> Vec<NodeId> {
        self.addresses.read().keys().copied().collect()
    }

    /// Whether something was received from a node recently.
    pub fn is_alive(&self, node: NodeId) -> bool {
        if node == self.me {
            return true;
        }

        let last_received = self.connections.read().get(&node).and_then(|connection| *connection.last_received.lock());
        let is_recent = |at: Instant| self.clock.now().saturating_duration_since(at) < ALIVE_WITHIN;
        last_received.is_some_and(is_recent) || self.answered.lock().get(&node).is_some_and(|at| is_recent(*at))
    }

    /// Records that a node has just answered a request, so that it counts as alive even if it sends no frames.
    pub fn note_answer(&self, node: NodeId) {
        self.answered.lock().insert(node, self.clock.now());
    }

    /// Reports a sign that a node may be gone. The sign is dropped if too many are waiting.
    pub fn report_sign(&self, sign: Sign) {
        let _ = self.signs.try_send(sign);
    }

    /// Records that a node was gone at time `at`. If something was received from the node after `at`, it still counts
    /// as alive; otherwise it counts as gone until its next message.
    pub fn silence(&self, node: NodeId, at: Instant) {
        if let Some(connection) = self.connections.read().get(&node) {
            connection.last_received.lock().take_if(|last_received| *last_received <= at);
        }
        self.answered.lock().retain(|other, answered| *other != node || *answered > at);
    }

    /// Closes all connections.
    pub fn close(&self) {
        self.connections.write().clear();
        self.kept.lock().clear();
    }

    /// Sends a step of a transaction for a shard to another node.
    pub fn send_step(self: &Arc<Peers>, to: NodeId, shard: ShardId, payload: Bytes) -> FrameAnswer {
        self.send(to, Frame { group: shard.0, kind: STEP_FRAME, payload, ..Frame::default() })
    }

    fn send(self: &Arc<Peers>, to: NodeId, frame: Frame) -> FrameAnswer {
        let (answer, answered) = oneshot::channel();
        if let Err(error) = self.connection(to).queue.try_send((frame, answer)) {
            let (_, answer) = error.into_inner();
            let _ = answer.send(Err(TransportError::Unreachable(
                "too many messages wait to be sent to this node; it may be overloaded or unreachable".to_owned(),
            )));
        }
        answered
    }

    fn connection(self: &Arc<Peers>, to: NodeId) -> Arc<PeerConnection> {
        if let Some(connection) = self.connections.read().get(&to) {
            return connection.clone();
        }

        let mut connections = self.connections.write();
        connections
            .entry(to)
            .or_insert_with(|| {
                let (queue, queued) = mpsc::channel(QUEUE_FRAMES_MAX);
                let last_received = Arc::new(LastReceived::new(None));
                spawn(maintain_connection(Arc::downgrade(self), to, last_received.clone(), queued));
                Arc::new(PeerConnection { queue, last_received })
            })
            .clone()
    }
}

/// The last message in a chain of errors, which names the actual cause.
pub(super) fn root_cause(error: &(dyn std::error::Error + 'static)) -> String {
    let mut cause = error;
    while let Some(deeper) = cause.source() {
        cause = deeper;
    }
    cause.to_string()
}

/// Sends the messages of Raft groups to other nodes.
pub struct PeerTransport(pub Arc<Peers>);

impl Transport for PeerTransport {
    fn send(&self, to: NodeId, frame: Outgoing) -> oneshot::Receiver<Result<Bytes, TransportError>> {
        let frame = Frame {
            group: frame.group.0,
            from_replica: frame.from.0,
            to_replica: frame.to.0,
            kind: frame.kind.number(),
            correlation: 0,
            answer: false,
            payload: frame.payload,
            refused: None,
        };
        self.0.send(to, frame)
    }

    fn send_snapshot(
        &self,
        to: NodeId,
        mut header: SnapshotHeader,
        snapshot: Box<dyn Cut>,
    ) -> BoxFuture<'static, Result<Vote, TransportError>> {
        header.cluster = self.0.cluster.load(Ordering::Relaxed);
        let peers = self.0.clone();
        Box::pin(async move {
            // An earlier build would install the snapshot before its response could reveal that build.
            let marked = peers.ask(to, &LevelAsk { mark: Some(peers.mark()) }).await;
            marked.map_err(|error| TransportError::Unreachable(error.message))?;

            let address =
                peers.address(to).ok_or_else(|| TransportError::Unreachable(format!("{to} has no known address")))?;
            snapshots::send(&peers.credentials, &address, header, snapshot, peers.snapshot_rate.clone()).await
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn an_outdated_probe_does_not_mark_a_live_node_as_gone() {
        let clock = Clock::system();
        let (signs, _seen) = mpsc::channel(1);
        let peers = Peers::new(NodeId(1), "one:1", Credentials::default(), clock.clone(), signs);
        let connection = peers.connection(NodeId(2));
        let refused = clock.now();
        let last_received = refused + Duration::from_millis(1);
        *connection.last_received.lock() = Some(last_received);
        peers.silence(NodeId(2), refused);
        assert!(peers.is_alive(NodeId(2)), "it came back since");
        peers.silence(NodeId(2), last_received);
        assert!(!peers.is_alive(NodeId(2)));
        peers.silence(NodeId(3), last_received);
    }
}
