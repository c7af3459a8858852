//! Counts the TLS handshakes that comparisons of the clocks begin.

use std::sync::atomic::{AtomicUsize, Ordering};

use futures::StreamExt;
use tokio::net::TcpListener;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::{Request, Response, Status, Streaming};
use trivet_base::catalog::{Directory, NodeRow, change};
use trivet_base::runtime::{Clock, spawn};
use trivet_base::types::{ClusterId, Incarnation, Timestamp};
use trivet_storage::Memory;
use trivet_wire::pem::Pem;
use trivet_wire::proto::internal::peer_server::{Peer, PeerServer};
use trivet_wire::proto::internal::{AskRequest, AskResponse, FrameBatch, SnapshotChunk, SnapshotDone};
use trivet_wire::tls::NODE_NAME;
use trivet_wire::{Tls, to_status};

use super::*;
use crate::membership::{Bootstrap, MemberOptions};
use crate::security::is_handshake;

const CLUSTER: ClusterId = ClusterId(7);

type Reply<T> = std::result::Result<Response<T>, Status>;

/// A member that only reports its clock.
struct Other(NodeId);

#[tonic::async_trait]
impl Peer for Other {
    type FramesStream = futures::stream::Empty<std::result::Result<FrameBatch, Status>>;

    async fn frames(&self, _: Request<Streaming<FrameBatch>>) -> Reply<Self::FramesStream> {
        Err(Status::unimplemented("no replicas"))
    }

    async fn snapshot(&self, _: Request<Streaming<SnapshotChunk>>) -> Reply<SnapshotDone> {
        Err(Status::unimplemented("no replicas"))
    }

    async fn ask(&self, request: Request<AskRequest>) -> Reply<AskResponse> {
        if ![0, self.0.0].contains(&request.get_ref().to_node) {
            return Err(to_status(&Error::new(Reason::NotReady, "this is not the requested node")));
        }
        let answer = IdentityAnswer {
            node: self.0,
            cluster: Some(CLUSTER),
            incarnation: Incarnation(1),
            address: String::new(),
            others: Vec::new(),
            machine_ms: Some(Clock::system().machine_ms()),
            wall_ms: None,
        };
        Ok(Response::new(AskResponse { body: ask::encode(&answer) }))
    }
}

/// Starts another member. Returns its address and its count of handshakes. It ends each handshake, and the caller falls
/// back to plaintext, so the tests need no certificates.
async fn start_other(node: NodeId) -> (String, Arc<AtomicUsize>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    let handshakes = Arc::new(AtomicUsize::new(0));
    let counted = handshakes.clone();
    let plaintext = TcpListenerStream::new(listener).filter_map(move |stream| {
        let counted = counted.clone();
        async move {
            let mut head = [0];
            stream.as_ref().ok()?.peek(&mut head).await.ok()?;
            counted.fetch_add(usize::from(is_handshake(&head)), Ordering::Relaxed);
            (!is_handshake(&head)).then_some(stream)
        }
    });
    spawn(tonic::transport::Server::builder().add_service(PeerServer::new(Other(node))).serve_with_incoming(plaintext));
    (address, handshakes)
}

/// The clocks of node 1, which uses TLS and whose catalog lists node 2 at this address.
fn clocks_beside(address: String) -> MemberClocks {
    let pem = Pem { authorities: Vec::new(), roots: Arc::new(rustls::RootCertStore::empty()), own: None };
    let tls = Tls::of_node(pem, NODE_NAME).expect("a valid name");
    tls.fall_back(true);
    let options = MemberOptions {
        id: NodeId(1),
        address: String::new(),
        http_address: String::new(),
        zone: String::new(),
        version: String::new(),
        bootstrap: Bootstrap::Join { addresses: Vec::new() },
        credentials: tls.into(),
        clock: Clock::steady(),
    };
    let (signs, _) = tokio::sync::mpsc::channel(1);
    let member = Member::load(options, Memory::new().expect("a directory"), signs).expect("a member");
    let nodes = [member.row(), NodeRow { id: NodeId(2), address, ..member.row() }];
    let write = change::bootstrap_cluster(CLUSTER, 0, &nodes).expect("a cluster");
    let rows = change::rows_of(&write).map(|(key, value)| (key, Timestamp(1), value));
    member.set_directory(Arc::new(Directory::from_rows(Timestamp(1), rows).expect("valid rows")));
    MemberClocks::new(member)
}

/// Compares the clocks repeatedly. Returns the number of comparisons that lacked the other member's answer, as happens
/// on a busy machine.
async fn unanswered_of(comparisons: usize, clocks: &MemberClocks) -> usize {
    let mut unanswered = 0;
    for _ in 0..comparisons {
        clocks.compare().await;
        unanswered += usize::from(clocks.off_ms().is_none());
    }
    unanswered
}

#[tokio::test]
async fn comparisons_of_the_clocks_share_one_handshake() {
    let (address, handshakes) = start_other(NodeId(2)).await;
    let unanswered = unanswered_of(10, &clocks_beside(address)).await;
    let handshakes = handshakes.load(Ordering::Relaxed);
    assert!(
        unanswered < 5 && (1..=1 + unanswered).contains(&handshakes),
        "{handshakes} handshakes, {unanswered} timeouts"
    );
}

#[tokio::test]
async fn the_clock_of_a_member_at_the_address_of_another_one_counts() {
    let (address, _) = start_other(NodeId(3)).await;
    assert!(unanswered_of(3, &clocks_beside(address)).await < 3);
}
