//! Connections to the gRPC port: which ones are accepted, and how they end.
//!
//! Programs that do not speak gRPC may connect too, such as browsers, scanners, or a monitoring agent with the wrong
//! port number. So a connection is accepted only if its first bytes arrive within [`PREFACE_TIMEOUT`] and match the
//! HTTP/2 preface. A plain HTTP/1 request gets a response that says in one line what this port is for. All other
//! connections are closed without a response. Refused connections are counted, and logged at most once a minute.
//!
//! A node with TLS also accepts a handshake. It still accepts HTTP/2 in plaintext, for health checks and to tell
//! callers that they need TLS. [`GrpcConnections::watch`] closes connections that lose their right to stay open.
//!
//! A [`ConnectionLimit`] bounds the open connections. A client beyond it gets an error for its first call.
//!
//! A connection is *dismissed* with GOAWAY: its calls continue, and its client opens another connection for new ones.
//! Its streams of jobs and of changes end with NOT_READY.
//!
//! When the port closes, it still serves the connections in the kernel's queue, because their callers may have sent
//! a request. It then waits until its connections have ended. [`GrpcConnections::abort`] ends those that take too long.

use std::collections::HashMap;
use std::fmt::Display;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::Context;
use std::time::Duration;

use metrics::{counter, gauge};
use parking_lot::Mutex;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::{CancellationToken, WaitForCancellationFutureOwned};
use tonic::codegen::http::HeaderMap;
use tonic::transport::server::Connected;
use trivet_base::runtime::{self, Clock, Guard, Guarded, Instant};
use trivet_base::types;
use trivet_node::security::{Gatekeeper, MaybeTls, Peer, Port, is_handshake};
use trivet_wire::channel::FORWARDING_HEADER;

use super::authority::AuthorityRewriter;
use super::coalescing::Coalescing;
use super::connection_limit::{ConnectionLimit, ConnectionSlot};
use super::metrics::{CONNECTIONS, CONNECTIONS_REFUSED};
use super::outbound::{Recipient, Watched, show_progress};
use super::parts::Caller;

/// How long a connection may take to send its first bytes.
const PREFACE_TIMEOUT: Duration = Duration::from_secs(5);
/// The preface, with which every HTTP/2 connection begins.
const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
/// Pause after a failed accept, so that the loop does not spin. The usual cause is a lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);
/// How often open connections are checked for expired certificates and forbidden plaintext.
const CHECK_EVERY: Duration = Duration::from_millis(500);
/// Shortest time between two log lines about refused connections.
const LOG_INTERVAL: Duration = Duration::from_secs(60);
/// Maximum number of bytes of a refused HTTP/1 request that are read and discarded. If the request is not read, the
/// client may not receive the response.
const REFUSED_BYTES_MAX: u64 = 64 << 10;

/// The methods whose streams end only when the node stops.
const ENDLESS_METHODS: [&str; 2] = ["/trivet.v1.Kv/Pipeline", "/trivet.internal.Peer/Frames"];
/// The prefix of the methods that only nodes call.
const METHODS_OF_NODES: &str = "/trivet.internal.";
/// The prefix of the methods that probes call.
const METHODS_OF_PROBES: &str = "/grpc.health.v1.";

const NOT_HTTP1: &str = "This port speaks gRPC (HTTP/2). Metrics and health are served on the node's HTTP port.\n";

/// The open connections of a port.
#[derive(Clone)]
pub struct GrpcConnections {
    open: Arc<Mutex<OpenConnections>>,
    limit: Arc<ConnectionLimit>,
    refusals: Arc<RefusalLog>,
    /// Dismisses all connections, also those that arrive later.
    dismissal: CancellationToken,
    /// The security of the node; `None` without TLS.
    keeper: Option<Arc<Gatekeeper>>,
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
    /// The connections of a node with this security. At most `connections_max` are open.
    pub fn new(keeper: Option<Arc<Gatekeeper>>, connections_max: usize, clock: Clock) -> GrpcConnections {
        GrpcConnections {
            open: Arc::default(),
            limit: ConnectionLimit::new(connections_max),
            refusals: Arc::new(RefusalLog { clock, logged: Mutex::new(None) }),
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

    /// Dismisses the open connections of clients, so that a load balancer can give them another node. Nodes mean this
    /// very node, and a Rust client replaces its connection by itself, because its stream would outlast the dismissal.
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
    async fn watch(&self) {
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

    fn switches(&self) -> Vec<Arc<ConnectionSwitch>> {
        self.open.lock().switches.values().cloned().collect()
    }

    fn enter(&self, stream: MaybeTls, peer: Peer, slot: Arc<ConnectionSlot>) -> Connection {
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

/// Accepts connections until `closing` fires. The returned stream contains those that speak HTTP/2.
pub fn accept(
    listener: TcpListener,
    connections: GrpcConnections,
    closing: CancellationToken,
) -> ReceiverStream<io::Result<Connection>> {
    // Passes the accepted connections to the server. The server takes them at once, so a capacity of one is enough.
    let (sender, receiver) = mpsc::channel(1);
    connections.open.lock().arrivals = Some(sender.downgrade());

    runtime::spawn(async move {
        let greet = |stream, peer, slot| {
            runtime::spawn(NewConnection { stream, peer }.run(slot, connections.clone(), sender.clone()));
        };

        let accept = async {
            loop {
                match listener.accept().await {
                    Ok((stream, peer)) => {
                        let slot = connections.limit.acquire().await;
                        greet(stream, peer, slot);
                    }
                    Err(_) => runtime::sleep(ACCEPT_PAUSE).await,
                }
            }
        };
        tokio::select! {
            () = accept => {}
            () = connections.watch() => {}
            () = closing.cancelled() => {}
        }

        // Closing the socket resets the connections in its queue, so empty the queue right before.
        let Ok(listener) = listener.into_std() else { return };
        let next = || connections.limit.try_acquire().and_then(|slot| Some((listener.accept().ok()?, slot)));
        let queued: Vec<_> = std::iter::from_fn(next).collect();
        drop(listener);
        for ((stream, peer), slot) in queued {
            if let Ok(stream) = stream.set_nonblocking(true).and_then(|()| TcpStream::from_std(stream)) {
                greet(stream, peer, slot);
            }
        }
    });
    ReceiverStream::new(receiver)
}

/// A connection that has not sent anything yet.
struct NewConnection {
    stream: TcpStream,
    peer: SocketAddr,
}

impl NewConnection {
    async fn run(
        self,
        slot: Arc<ConnectionSlot>,
        connections: GrpcConnections,
        sender: mpsc::Sender<io::Result<Connection>>,
    ) {
        let greeted = tokio::select! {
            greeted = self.handshake(&connections) => greeted,
            () = slot.aborted() => None,
        };

        if let Some((stream, peer)) = greeted {
            // Sending fails if the port is closing and the server has already ended.
            let _ = sender.send(Ok(connections.enter(stream, peer, slot))).await;
        }
    }

    /// Returns the stream and its other end if the connection speaks HTTP/2, in plaintext or after a TLS handshake.
    async fn handshake(self, connections: &GrpcConnections) -> Option<(MaybeTls, Peer)> {
        // Disables Nagle's algorithm, which delays small frames until the previous ones are acknowledged.
        let _ = self.stream.set_nodelay(true);
        show_progress(&self.stream);

        let mut head = [0; PREFACE.len()];
        let spoken = match runtime::timeout(PREFACE_TIMEOUT, self.stream.peek(&mut head)).await {
            None => "nothing",
            // The client has only checked whether the port is open.
            Some(Ok(0) | Err(_)) => return None,
            Some(Ok(count)) if PREFACE.starts_with(&head[..count]) => {
                return Some((MaybeTls::Left(self.stream), Peer::plaintext(self.peer.ip())));
            }
            Some(Ok(count)) => guess_protocol(&head[..count]),
        };

        let refusals = &connections.refusals;
        if let ("tls", Some(keeper)) = (spoken, &connections.keeper) {
            match runtime::timeout(PREFACE_TIMEOUT, keeper.certificates().accept(Port::Grpc, self.stream)).await {
                Some(Ok(accepted)) => return Some(accepted),
                Some(Err(error)) => refusals.note(self.peer, spoken, &format!("the TLS handshake failed ({error})")),
                None => refusals.note(self.peer, spoken, "the TLS handshake took too long"),
            }
            return None;
        }

        let why = if spoken == "tls" { "this node runs without TLS" } else { "this port speaks gRPC over HTTP/2" };
        refusals.note(self.peer, spoken, why);
        if spoken == "http1" {
            refuse_http1(self.stream).await;
        }
        None
    }
}

/// Answers an HTTP/1 request with one line that says what this port is for.
async fn refuse_http1(mut stream: TcpStream) {
    let answer = format!(
        "HTTP/1.1 400 Bad Request\r\ncontent-type: text/plain\r\ncontent-length: {}\r\nconnection: close\r\n\r\n{NOT_HTTP1}",
        NOT_HTTP1.len()
    );
    let _ = runtime::timeout(PREFACE_TIMEOUT, async {
        stream.write_all(answer.as_bytes()).await?;
        stream.shutdown().await?;
        tokio::io::copy(&mut stream.take(REFUSED_BYTES_MAX), &mut tokio::io::sink()).await
    })
    .await;
}

/// The protocol that the first bytes of a connection suggest.
fn guess_protocol(head: &[u8]) -> &'static str {
    const METHODS: [&[u8]; 7] = [b"GET ", b"POST ", b"HEAD ", b"PUT ", b"OPTIONS ", b"DELETE ", b"PATCH "];
    match head {
        _ if is_handshake(head) => "tls",
        _ if METHODS.iter().any(|method| head.starts_with(method)) => "http1",
        _ => "other",
    }
}

/// Counts refused connections, and limits the number of log lines about them.
struct RefusalLog {
    clock: Clock,
    logged: Mutex<Option<Instant>>,
}

impl RefusalLog {
    fn note(&self, peer: impl Display, spoken: &'static str, why: &str) {
        counter!(CONNECTIONS_REFUSED, "spoke" => spoken).increment(1);
        let now = self.clock.now();
        let mut logged = self.logged.lock();
        if logged.is_none_or(|last| now - last >= LOG_INTERVAL) {
            *logged = Some(now);
            tracing::warn!(%peer, spoken, "refused a connection: {why}");
        }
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

#[cfg(test)]
mod tests {
    use futures::StreamExt;

    use super::*;

    const CONNECTIONS_MAX: usize = 8;

    async fn port() -> (SocketAddr, GrpcConnections, CancellationToken, ReceiverStream<io::Result<Connection>>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("bound");
        let connections = GrpcConnections::new(None, CONNECTIONS_MAX, Clock::system());
        let closing = CancellationToken::new();
        let incoming = accept(listener, connections.clone(), closing.clone());
        (address, connections, closing, incoming)
    }

    async fn say(address: SocketAddr, words: &[u8]) -> String {
        let mut stream = TcpStream::connect(address).await.expect("it listens");
        stream.write_all(words).await.expect("it accepts");
        let mut answer = Vec::new();
        // Ignore errors, because the server may reset the connection after its response.
        let _ = stream.read_to_end(&mut answer).await;
        String::from_utf8_lossy(&answer).into_owned()
    }

    #[tokio::test]
    async fn only_http2_connections_are_accepted() {
        let (address, _connections, _closing, mut incoming) = port().await;
        let received = say(address, b"GET / HTTP/1.1\r\nhost: x\r\n\r\n").await;
        assert!(received.starts_with("HTTP/1.1 400 ") && received.ends_with(NOT_HTTP1), "{received}");
        assert_eq!(say(address, b"\x16\x03\x01\x02\x00").await, "");
        assert_eq!(say(address, &[0xff; 4096]).await, "");
        drop(TcpStream::connect(address).await.expect("it listens"));

        let mut guest = TcpStream::connect(address).await.expect("it listens");
        guest.write_all(&PREFACE[..5]).await.expect("it accepts");
        let mut connection = incoming.next().await.expect("open").expect("accepted");
        let mut words = [0; 5];
        connection.read_exact(&mut words).await.expect("the first bytes are still there");
        assert_eq!(words, PREFACE[..5]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_connection_is_closed() {
        let (address, _connections, _closing, _incoming) = port().await;
        let said = runtime::timeout(Duration::from_secs(60), say(address, b"")).await;
        assert_eq!(said.expect("the port closes the connection"), "");
    }

    #[tokio::test]
    async fn a_new_connection_replaces_the_oldest_silent_one() {
        let (address, _connections, _closing, mut incoming) = port().await;
        let mut silent = Vec::new();
        for _ in 0..CONNECTIONS_MAX {
            silent.push(TcpStream::connect(address).await.expect("it listens"));
        }

        let mut guest = TcpStream::connect(address).await.expect("it listens");
        guest.write_all(PREFACE).await.expect("it accepts");
        let _connection = incoming.next().await.expect("open").expect("accepted");
        assert_eq!(silent[0].read(&mut [0; 1]).await.expect("closed"), 0);

        silent[1].write_all(PREFACE).await.expect("it accepts");
        let next = runtime::timeout(Duration::from_secs(60), incoming.next()).await;
        assert!(next.is_some(), "the second connection is still open");
    }

    #[tokio::test]
    async fn open_connections_can_be_aborted_and_the_port_can_be_closed() {
        let (address, connections, closing, mut incoming) = port().await;
        let mut guest = TcpStream::connect(address).await.expect("it listens");
        guest.write_all(PREFACE).await.expect("it accepts");
        let mut connection = incoming.next().await.expect("open").expect("accepted");
        let mut preface = [0; PREFACE.len()];
        connection.read_exact(&mut preface).await.expect("the preface");
        let reading = runtime::spawn(async move { connection.read(&mut [0; 1]).await });
        tokio::task::yield_now().await;
        connections.abort();
        let error = reading.await.expect("no panic").expect_err("aborted");
        assert_eq!(error.kind(), io::ErrorKind::ConnectionAborted);
        assert!(connections.open.lock().switches.is_empty());

        closing.cancel();
        assert!(incoming.next().await.is_none());
        assert!(TcpStream::connect(address).await.is_err());
    }
}
