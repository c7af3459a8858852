//! A node for tests. It has no replicas, answers every request with one function, and counts TLS handshakes.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use futures::StreamExt;
use tokio::net::TcpListener;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::{Request, Response, Status};
use trivet_base::runtime::spawn;
use trivet_base::types::{Error, NodeId, Reason};
use trivet_wire::proto::internal::peer_server::{Peer, PeerServer};
use trivet_wire::proto::internal::{AskRequest, AskResponse};
use trivet_wire::to_status;

/// The first byte of a TLS connection.
const TLS_HANDSHAKE: u8 = 0x16;

type Reply<T> = Result<Response<T>, Status>;

struct FakePeer {
    node: NodeId,
    answer: Box<dyn Fn() -> Bytes + Send + Sync>,
}

#[tonic::async_trait]
impl Peer for FakePeer {
    async fn ask(&self, request: Request<AskRequest>) -> Reply<AskResponse> {
        if ![0, self.node.0].contains(&request.get_ref().to_node) {
            return Err(to_status(&Error::new(Reason::NotReady, "this is not the requested node")));
        }
        Ok(Response::new(AskResponse { body: (self.answer)() }))
    }
}

/// Starts the node. Returns its address and its count of handshakes. It ends each handshake, and the caller falls
/// back to plaintext, so the tests need no certificates.
pub async fn start(node: NodeId, answer: impl Fn() -> Bytes + Send + Sync + 'static) -> (String, Arc<AtomicUsize>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address").to_string();

    let handshakes = Arc::new(AtomicUsize::new(0));
    let counted = handshakes.clone();
    let plaintext = TcpListenerStream::new(listener).filter_map(move |stream| {
        let counted = counted.clone();
        async move {
            let mut head = [0];
            stream.as_ref().ok()?.peek(&mut head).await.ok()?;
            counted.fetch_add(usize::from(head == [TLS_HANDSHAKE]), Ordering::Relaxed);
            (head != [TLS_HANDSHAKE]).then_some(stream)
        }
    });

    spawn(
        tonic::transport::Server::builder()
            .add_service(PeerServer::new(FakePeer { node, answer: Box::new(answer) }))
            .serve_with_incoming(plaintext),
    );
    (address, handshakes)
}
