//! The open connections of the gRPC port, and how each of them ends.
//!
//! A connection is *dismissed* with GOAWAY: its calls continue, and its client opens another connection for new ones.
//! Its streams of jobs and of changes end with NOT_READY.

use std::collections::HashMap;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::Context;
use std::time::Duration;

use metrics::gauge;
use parking_lot::Mutex;
use tokio::sync::mpsc;
use tokio_util::sync::{CancellationToken, WaitForCancellationFutureOwned};
use tonic::codegen::http::HeaderMap;
use tonic::transport::server::Connected;
use trivet_base::runtime::{self, Clock, Guard, Guarded};
use trivet_base::types;
use trivet_node::security::{Gatekeeper, MaybeTls, Peer};
use trivet_wire::channel::FORWARDING_HEADER;

use super::limit::{ConnectionLimit, ConnectionSlot};
use super::refusals::RefusalLog;
use crate::service::authority::AuthorityRewriter;
use crate::service::coalescing::Coalescing;
use crate::service::metrics::CONNECTIONS;
use crate::service::outbound::{Recipient, Watched};
use crate::service::parts::Caller;

/// How often open connections are checked for expired certificates and forbidden plaintext.
const CHECK_EVERY: Duration = Duration::from_millis(500);

/// The methods whose streams end only when the node stops.
const ENDLESS_METHODS: [&str; 2] = ["/trivet.v1.Kv/Pipeline", "/trivet.internal.Peer/Frames"];
/// The prefix of the methods that only nodes call.
const METHODS_OF_NODES: &str = "/trivet.internal.";
/// The prefix of the methods that probes call.
const METHODS_OF_PROBES: &str = "/grpc.health.v1.";

/// The open connections of a port.
#[derive(Clone)]
pub struct GrpcConnections {
    open: Arc<Mutex<OpenConnections>>,
    pub(super) limit: Arc<ConnectionLimit>,
    pub(super) refusals: Arc<RefusalLog>,
    /// Cancelling this token dismisses all connections, including those that arrive later.
    dismissal: CancellationToken,
    /// Accepts TLS handshakes, and decides which connections may stay open. `None` on a node without TLS.
    pub(super) keeper: Option<Arc<Gatekeeper>>,
}

#[derive(Default)]
struct OpenConnections {
    next: u64,
    switches: HashMap<u64, Arc<ConnectionSwitch>>,
    /// Alive while the port listens, or a connection has not finished its handshake.
    arrivals: Option<mpsc::WeakSender<io::Result<Connection>>>,
}

/// Ends one connection, and knows what it is used for.
pub struct ConnectionSwitch {
    slot: Arc<ConnectionSlot>,
    refusals: Arc<RefusalLog>,
    /// Fires when the connection is dismissed or has ended.
    dismissal: CancellationToken,
    peer: Arc<Peer>,
    /// Whether the connection had no right to stay open at the last check. Only the loss of this right aborts it,
    /// because a connection that never had the right has no streams.
    barred: AtomicBool,
    /// Whether the connection has carried a stream of a node or of a Rust client. Such streams never end by themselves.
    has_endless_stream: AtomicBool,
    /// Whether another node has sent requests on the connection.
    is_of_node: AtomicBool,
}

impl ConnectionSwitch {
    /// The switch of this connection.
    pub fn of(connection: &Connection) -> Arc<ConnectionSwitch> {
        connection.stream().guard().switch.clone()
    }

    /// Admits a call of this method, and records what the connection is used for.
    ///
    /// Errors: `NOT_READY` if the port cannot take another client. The connection is then dismissed.
    pub fn admit_call(&self, method: &str, headers: &HeaderMap) -> types::Result<()> {
        // A full port must answer probes, or the node would be restarted.
        if method.starts_with(METHODS_OF_PROBES) {
            return Ok(());
        }

        let is_of_node = method.starts_with(METHODS_OF_NODES) || headers.contains_key(FORWARDING_HEADER);
        if let Err(error) = self.slot.admit(is_of_node) {
            if !self.dismissal.is_cancelled() {
                self.refusals.note(self.peer.address, "grpc", &error.message);
            }
            self.dismissal.cancel();
            return Err(error);
        }

        if ENDLESS_METHODS.contains(&method) {
            self.has_endless_stream.store(true, Ordering::Relaxed);
        }
        if is_of_node {
            self.is_of_node.store(true, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Ends when the connection is dismissed or has ended.
    pub fn dismissed(&self) -> WaitForCancellationFutureOwned {
        self.dismissal.clone().cancelled_owned()
    }
}

impl GrpcConnections {
    /// An empty list for a port with at most `connections_max` open connections.
    pub fn new(keeper: Option<Arc<Gatekeeper>>, connections_max: usize, clock: Clock) -> GrpcConnections {
        GrpcConnections {
            open: Arc::default(),
            limit: ConnectionLimit::new(connections_max),
            refusals: Arc::new(RefusalLog::new(clock)),
            dismissal: CancellationToken::new(),
            keeper,
        }
    }

    /// Aborts all open connections.
    pub fn abort(&self) {
        self.switches().iter().for_each(|switch| switch.slot.abort());
    }

    /// Dismisses all connections, now and from now on.
    pub fn dismiss_all(&self) {
        self.dismissal.cancel();
    }

    /// Dismisses the open connections of clients, so that a load balancer can give them another node.
    ///
    /// Other nodes keep their connections, because they need this particular node. So do Rust clients: a dismissal would
    /// not end their streams, and they reconnect by themselves.
    pub fn dismiss_clients(&self) {
        for switch in self.switches() {
            if !switch.has_endless_stream.load(Ordering::Relaxed) && !switch.is_of_node.load(Ordering::Relaxed) {
                switch.dismissal.cancel();
            }
        }
    }

    /// Whether the port is closed, and only connections with endless streams are left.
    pub fn have_left(&self) -> bool {
        let open = self.open.lock();
        open.arrivals.as_ref().is_none_or(|arrivals| arrivals.strong_count() == 0)
            && open.switches.values().all(|switch| switch.has_endless_stream.load(Ordering::Relaxed))
    }

    /// Aborts each connection when its certificate lapses, or when the cluster forbids plaintext. Never returns.
    pub(super) async fn watch(&self) {
        let Some(keeper) = &self.keeper else { return std::future::pending().await };
        loop {
            runtime::sleep(CHECK_EVERY).await;
            for switch in self.switches() {
                let barred = keeper.must_close(&switch.peer);
                if !switch.barred.swap(barred, Ordering::Relaxed) && barred {
                    switch.slot.abort();
                }
            }
        }
    }

    pub(super) fn switches(&self) -> Vec<Arc<ConnectionSwitch>> {
        self.open.lock().switches.values().cloned().collect()
    }

    /// Records the channel of new connections. The port has not closed while one of its senders exists.
    pub(super) fn note_arrivals(&self, sender: &mpsc::Sender<io::Result<Connection>>) {
        self.open.lock().arrivals = Some(sender.downgrade());
    }

    /// Adds a connection that has finished its handshake.
    pub(super) fn enter(&self, stream: MaybeTls, peer: Peer, slot: Arc<ConnectionSlot>) -> Connection {
        let barred = !peer.tls && self.keeper.as_ref().is_some_and(|keeper| keeper.must_close(&peer));
        let switch = Arc::new(ConnectionSwitch {
            slot,
            refusals: self.refusals.clone(),
            dismissal: self.dismissal.child_token(),
            peer: peer.into(),
            barred: barred.into(),
            has_endless_stream: false.into(),
            is_of_node: false.into(),
        });

        let mut open = self.open.lock();
        let id = open.next;
        open.next += 1;
        open.switches.insert(id, switch.clone());
        gauge!(CONNECTIONS).increment(1);

        let recipient = Arc::new(Recipient::default());
        let stream = Watched::new(stream, recipient.clone());
        let entry = ConnectionEntry { switch, recipient, id, connections: self.clone() };
        AuthorityRewriter::new(Guarded::new(Coalescing::new(stream), entry))
    }
}

/// A connection that speaks HTTP/2.
pub type Connection = AuthorityRewriter<Guarded<Coalescing<Watched<MaybeTls>>, ConnectionEntry>>;

/// The entry of an open connection in [`GrpcConnections`]. Dropping it removes the connection from there.
pub struct ConnectionEntry {
    switch: Arc<ConnectionSwitch>,
    recipient: Arc<Recipient>,
    id: u64,
    connections: GrpcConnections,
}

impl Drop for ConnectionEntry {
    fn drop(&mut self) {
        self.switch.dismissal.cancel();
        self.connections.open.lock().switches.remove(&self.id);
        gauge!(CONNECTIONS).decrement(1);
    }
}

impl Guard for ConnectionEntry {
    fn may_read(&self, context: &mut Context<'_>) -> io::Result<()> {
        let is_aborted = self.switch.slot.poll_aborted(context).is_ready();
        if is_aborted { Err(io::ErrorKind::ConnectionAborted.into()) } else { Ok(()) }
    }
}

impl Connected for Connection {
    /// Information about the client. All calls of the connection share it.
    type ConnectInfo = Caller;

    fn connect_info(&self) -> Caller {
        let entry = self.stream().guard();
        let mut caller = Caller::new(entry.switch.peer.clone());
        caller.recipient = Some(entry.recipient.clone());
        caller.dismissal.0 = Some(entry.switch.dismissal.clone());
        caller
    }
}
