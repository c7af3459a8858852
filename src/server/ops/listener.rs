//! Accepts the connections of the HTTP port, in plaintext or with TLS, and limits their number.
//!
//! When the limit is reached, a new connection replaces the one that has been idle longest. So connection pools and
//! machines that have vanished cannot block the probes.

use std::collections::HashMap;
use std::io;
use std::net::Shutdown;
use std::os::fd::AsFd;
use std::sync::Arc;
use std::task::Context;
use std::time::Duration;

use axum::extract::connect_info::Connected;
use axum::serve::{IncomingStream, Listener};
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt};
use parking_lot::Mutex;
use tokio::net::{TcpListener, TcpStream};
use trivet_base::runtime::{self, Guard, Guarded};
use trivet_node::security::{Certificates, MaybeTls, Peer, Port, is_handshake};

/// Maximum number of open connections: enough for scrapers, probes and browsers. It limits the file descriptors that
/// slow readers can hold.
pub(super) const CONNECTIONS_MAX: usize = 256;
/// Pause after a failed accept, so that the loop does not spin. The usual cause is that no file descriptor is left.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// How long a connection to a node with TLS may take to send its first bytes and to complete its handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);

type Accepted = (Guarded<MaybeTls, Place>, Visitor);

/// The other end of a connection.
#[derive(Clone, Debug)]
pub(super) struct Visitor(pub(super) Arc<Peer>);

impl Connected<IncomingStream<'_, Bounded>> for Visitor {
    fn connect_info(stream: IncomingStream<'_, Bounded>) -> Visitor {
        stream.remote_addr().clone()
    }
}

/// The open connections.
#[derive(Default)]
struct Open {
    /// Counts accepts and reads. It gives connections their ids, and orders them by their last use.
    ticks: u64,
    /// The tick of each connection's last use, and a second handle of its socket. A shutdown through this handle ends
    /// the connection in every state: in the handshake, in a read, and in a blocked write.
    sockets: HashMap<u64, (u64, std::net::TcpStream)>,
}

/// The entry of a connection in [`Open`]. Dropping it removes the entry.
pub(super) struct Place {
    id: u64,
    open: Arc<Mutex<Open>>,
}

impl Place {
    fn take(shared: &Arc<Mutex<Open>>, stream: &TcpStream) -> io::Result<Place> {
        let socket = stream.as_fd().try_clone_to_owned()?.into();
        let mut open = shared.lock();
        if open.sockets.len() >= CONNECTIONS_MAX
            && let Some(idlest) = open.sockets.iter().min_by_key(|(_, (used, _))| *used).map(|(id, _)| *id)
            && let Some((_, socket)) = open.sockets.remove(&idlest)
        {
            // An error means that the connection has just ended.
            let _ = socket.shutdown(Shutdown::Both);
        }
        open.ticks += 1;
        let id = open.ticks;
        open.sockets.insert(id, (id, socket));
        Ok(Place { id, open: shared.clone() })
    }
}

impl Guard for Place {
    fn may_read(&self, _: &mut Context<'_>) -> io::Result<()> {
        let open = &mut *self.open.lock();
        open.ticks += 1;
        open.sockets.get_mut(&self.id).ok_or(io::ErrorKind::ConnectionAborted)?.0 = open.ticks;
        Ok(())
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        self.open.lock().sockets.remove(&self.id);
    }
}

/// A listener that limits the number of connections.
pub(super) struct Bounded {
    listener: TcpListener,
    certificates: Option<Arc<Certificates>>,
    open: Arc<Mutex<Open>>,
    handshakes: FuturesUnordered<BoxFuture<'static, Option<Accepted>>>,
}

impl Bounded {
    pub(super) fn new(listener: TcpListener, certificates: Option<Arc<Certificates>>) -> Bounded {
        Bounded { listener, certificates, open: Arc::default(), handshakes: FuturesUnordered::new() }
    }
}

impl Listener for Bounded {
    type Io = Guarded<MaybeTls, Place>;
    type Addr = Visitor;

    async fn accept(&mut self) -> Accepted {
        loop {
            tokio::select! {
                Some(ended) = self.handshakes.next() => if let Some(accepted) = ended { return accepted },
                next = self.listener.accept() => {
                    match next.and_then(|(stream, _)| Ok((Place::take(&self.open, &stream)?, stream))) {
                        Ok((place, stream)) => {
                            self.handshakes.push(Box::pin(greet(stream, place, self.certificates.clone())));
                        }
                        Err(_) => runtime::sleep(ACCEPT_PAUSE).await,
                    }
                }
            }
        }
    }

    fn local_addr(&self) -> io::Result<Visitor> {
        Ok(Visitor(Arc::new(Peer::plaintext(self.listener.local_addr()?.ip()))))
    }
}

async fn greet(stream: TcpStream, place: Place, certificates: Option<Arc<Certificates>>) -> Option<Accepted> {
    let greeting = async {
        stream.set_nodelay(true)?;
        let (mut head, peer) = ([0], Peer::plaintext(stream.peer_addr()?.ip()));
        if let Some(certificates) = certificates
            && stream.peek(&mut head).await? > 0
            && is_handshake(&head)
        {
            return certificates.accept(Port::Http, stream).await;
        }
        Ok((MaybeTls::Left(stream), peer))
    };
    let (stream, peer) = runtime::timeout(HANDSHAKE_TIMEOUT, greeting).await?.ok()?;
    Some((Guarded::new(stream, place), Visitor(Arc::new(peer))))
}
