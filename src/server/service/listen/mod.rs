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
//! `limit` bounds the open connections, and `connections` lists them. A client beyond the limit gets an error for its
//! first call.
//!
//! When the port closes, it still serves the connections in the kernel's queue, because their callers may have sent
//! a request. It then waits until its connections have ended. [`GrpcConnections::abort`] ends those that take too long.

mod connections;
mod limit;
mod refusals;

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use trivet_base::runtime;
use trivet_node::security::{MaybeTls, Peer, Port, is_handshake};

pub use self::connections::{Connection, ConnectionSwitch, GrpcConnections};
use self::limit::ConnectionSlot;
use super::outbound::show_progress;

/// How long a connection may take to send its first bytes.
const PREFACE_TIMEOUT: Duration = Duration::from_secs(5);
/// The preface, with which every HTTP/2 connection begins.
const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
/// Pause after a failed accept, so that the loop does not spin. The usual cause is a lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);
/// Maximum number of bytes of a refused HTTP/1 request that are read and discarded. If the request is not read, the
/// client may not receive the response.
const REFUSED_BYTES_MAX: u64 = 64 << 10;

const NOT_HTTP1: &str = "This port speaks gRPC (HTTP/2). Metrics and health are served on the node's HTTP port.\n";

/// Accepts connections until `closing` fires. The returned stream contains those that speak HTTP/2.
pub fn accept(
    listener: TcpListener,
    connections: GrpcConnections,
    closing: CancellationToken,
) -> ReceiverStream<io::Result<Connection>> {
    // Passes the accepted connections to the server. The server takes them at once, so a capacity of one is enough.
    let (sender, receiver) = mpsc::channel(1);
    connections.note_arrivals(&sender);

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

#[cfg(test)]
mod tests {
    use futures::StreamExt;
    use trivet_base::runtime::Clock;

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
        assert!(connections.switches().is_empty());

        closing.cancel();
        assert!(incoming.next().await.is_none());
        assert!(TcpStream::connect(address).await.is_err());
    }
}
