//! Accepts the connections of the HTTP port, in plaintext or with TLS. `connections` limits their number.

use std::fmt;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::connect_info::Connected;
use axum::serve::{IncomingStream, Listener};
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt};
use tokio::net::{TcpListener, TcpStream};
use trivet_base::runtime::{self, Clock, Guarded, Instant};
use trivet_node::security::{Certificates, MaybeTls, Peer, Port, is_handshake};

use super::connections::{Activity, ConnectionSlot, HttpConnections};
use crate::service::descriptors;
use crate::service::{Recipient, Watched, show_progress};

/// How often idle connections are closed.
const SWEEP_EVERY: Duration = Duration::from_secs(5);
/// Pause after a failed accept, so that the loop does not spin. The usual cause is that no file descriptor is left.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// How long a connection to a node with TLS may take to send its first bytes and to complete its handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);

type Accepted = (Guarded<Watched<MaybeTls>, ConnectionSlot>, Visitor);

/// The other end of a connection.
#[derive(Clone)]
pub(super) struct Visitor {
    pub(super) peer: Arc<Peer>,
    pub(super) activity: Arc<Activity>,
    pub(super) recipient: Arc<Recipient>,
}

impl fmt::Debug for Visitor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.peer.fmt(f)
    }
}

impl Connected<IncomingStream<'_, BoundedListener>> for Visitor {
    fn connect_info(stream: IncomingStream<'_, BoundedListener>) -> Visitor {
        stream.remote_addr().clone()
    }
}

/// A listener that limits the number of connections.
pub(super) struct BoundedListener {
    listener: TcpListener,
    certificates: Option<Arc<Certificates>>,
    open: Arc<HttpConnections>,
    clock: Clock,
    next_sweep: Instant,
    handshakes: FuturesUnordered<BoxFuture<'static, Option<Accepted>>>,
}

impl BoundedListener {
    pub(super) fn new(listener: TcpListener, certificates: Option<Arc<Certificates>>) -> BoundedListener {
        let clock = Clock::system();
        let open = HttpConnections::new(descriptors::connections_max(), clock.clone());
        let next_sweep = clock.now();
        BoundedListener { listener, certificates, open, clock, next_sweep, handshakes: FuturesUnordered::new() }
    }

    pub(super) fn connections(&self) -> Arc<HttpConnections> {
        self.open.clone()
    }
}

impl Listener for BoundedListener {
    type Io = Guarded<Watched<MaybeTls>, ConnectionSlot>;
    type Addr = Visitor;

    async fn accept(&mut self) -> Accepted {
        loop {
            tokio::select! {
                Some(ended) = self.handshakes.next() => if let Some(accepted) = ended { return accepted },
                () = runtime::sleep_until(self.next_sweep) => {
                    self.open.close_idle();
                    self.next_sweep = self.clock.now() + SWEEP_EVERY;
                }
                next = self.listener.accept() => {
                    match next.and_then(|(stream, _)| Ok((self.open.enter(&stream)?, stream))) {
                        Ok((slot, stream)) => {
                            self.handshakes.push(Box::pin(greet(stream, slot, self.certificates.clone())));
                        }
                        Err(_) => runtime::sleep(ACCEPT_PAUSE).await,
                    }
                }
            }
        }
    }

    fn local_addr(&self) -> io::Result<Visitor> {
        let peer = Arc::new(Peer::plaintext(self.listener.local_addr()?.ip()));
        Ok(Visitor { peer, activity: self.open.new_activity(), recipient: Arc::default() })
    }
}

async fn greet(stream: TcpStream, slot: ConnectionSlot, certificates: Option<Arc<Certificates>>) -> Option<Accepted> {
    let greeting = async {
        stream.set_nodelay(true)?;
        show_progress(&stream);

        // One port serves both TLS and plaintext. The first byte tells them apart.
        let mut head = [0];
        let peer = Peer::plaintext(stream.peer_addr()?.ip());
        if let Some(certificates) = certificates
            && stream.peek(&mut head).await? > 0
            && is_handshake(&head)
        {
            return certificates.accept(Port::Http, stream).await;
        }
        Ok((MaybeTls::Left(stream), peer))
    };

    let (stream, peer) = runtime::timeout(HANDSHAKE_TIMEOUT, greeting).await?.ok()?;
    let visitor = Visitor { peer: Arc::new(peer), activity: slot.activity(), recipient: Arc::default() };
    Some((Guarded::new(Watched::new(stream, visitor.recipient.clone()), slot), visitor))
}
