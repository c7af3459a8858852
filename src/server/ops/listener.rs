//! Accepts the connections of the HTTP port, in plaintext or with TLS, and limits their number.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::connect_info::Connected;
use axum::serve::{IncomingStream, Listener};
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use trivet_base::runtime::{self, Guarded};
use trivet_node::security::{Certificates, MaybeTls, Peer, Port, is_handshake};

/// Maximum number of open connections: enough for scrapers, probes and browsers. It limits the file descriptors that
/// slow readers can hold. Further connections wait in the kernel's queue.
const CONNECTIONS_MAX: usize = 256;
/// Pause after a failed accept, so that the loop does not spin. The usual cause is that no file descriptor is left.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// How long a connection to a node with TLS may take to send its first bytes and to complete its handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);

type Accepted = (Guarded<MaybeTls, OwnedSemaphorePermit>, Visitor);

/// The other end of a connection.
#[derive(Clone, Debug)]
pub(super) struct Visitor(pub(super) Arc<Peer>);

impl Connected<IncomingStream<'_, Bounded>> for Visitor {
    fn connect_info(stream: IncomingStream<'_, Bounded>) -> Visitor {
        stream.remote_addr().clone()
    }
}

/// A listener that limits the number of connections.
pub(super) struct Bounded {
    listener: TcpListener,
    certificates: Option<Arc<Certificates>>,
    places: Arc<Semaphore>,
    handshakes: FuturesUnordered<BoxFuture<'static, Option<Accepted>>>,
}

impl Bounded {
    pub(super) fn new(listener: TcpListener, certificates: Option<Arc<Certificates>>) -> Bounded {
        Bounded {
            listener,
            certificates,
            places: Arc::new(Semaphore::new(CONNECTIONS_MAX)),
            handshakes: FuturesUnordered::new(),
        }
    }
}

impl Listener for Bounded {
    type Io = Guarded<MaybeTls, OwnedSemaphorePermit>;
    type Addr = Visitor;

    async fn accept(&mut self) -> Accepted {
        loop {
            let next = async {
                let place = self.places.clone().acquire_owned().await.expect("the semaphore is never closed");
                (self.listener.accept().await, place)
            };
            tokio::select! {
                Some(ended) = self.handshakes.next() => if let Some(accepted) = ended { return accepted },
                (stream, place) = next => match stream {
                    Ok((stream, _)) => self.handshakes.push(Box::pin(greet(stream, place, self.certificates.clone()))),
                    Err(_) => runtime::sleep(ACCEPT_PAUSE).await,
                },
            }
        }
    }

    fn local_addr(&self) -> io::Result<Visitor> {
        Ok(Visitor(Arc::new(Peer::plaintext(self.listener.local_addr()?.ip()))))
    }
}

async fn greet(
    stream: TcpStream,
    place: OwnedSemaphorePermit,
    certificates: Option<Arc<Certificates>>,
) -> Option<Accepted> {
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
