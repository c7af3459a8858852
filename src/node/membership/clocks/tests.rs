//! A node reuses its TLS connections when it compares clocks.

use std::sync::atomic::{AtomicUsize, Ordering};

use trivet_base::catalog::{Directory, NodeRow, change};
use trivet_base::runtime::Clock;
use trivet_base::types::{ClusterId, Incarnation, Timestamp};
use trivet_storage::Memory;
use trivet_wire::Tls;
use trivet_wire::pem::Pem;
use trivet_wire::tls::NODE_NAME;

use super::*;
use crate::membership::{Bootstrap, MemberOptions};
use crate::peers::fake;

const CLUSTER: ClusterId = ClusterId(7);
const COMPARISONS_MAX: usize = 100;

/// Starts a member that reports its clock. Returns its address and its count of handshakes.
async fn start_other(node: NodeId) -> (String, Arc<AtomicUsize>) {
    let answer = move || IdentityAnswer {
        node,
        cluster: Some(CLUSTER),
        incarnation: Incarnation(1),
        address: String::new(),
        others: Vec::new(),
        machine_ms: Some(Clock::system().machine_ms()),
        wall_ms: None,
    };
    fake::start(node, move || ask::encode(&answer())).await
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

/// Compares the clocks until the other member has answered `answers` times. Returns the number of comparisons that
/// lacked its answer, as happens on a busy machine.
async fn compare_until(answers: usize, clocks: &MemberClocks) -> usize {
    let mut answered = 0;
    for comparisons in 1..=COMPARISONS_MAX {
        clocks.compare().await;
        answered += usize::from(clocks.off_ms().is_some());
        if answered == answers {
            return comparisons - answers;
        }
    }
    panic!("only {answered} of {COMPARISONS_MAX} comparisons got an answer");
}

#[tokio::test]
async fn comparisons_of_the_clocks_share_one_handshake() {
    let (address, handshakes) = start_other(NodeId(2)).await;
    let unanswered = compare_until(10, &clocks_beside(address)).await;
    let handshakes = handshakes.load(Ordering::Relaxed);
    assert!((1..=1 + unanswered).contains(&handshakes), "{handshakes} handshakes, {unanswered} timeouts");
}

#[tokio::test]
async fn the_clock_of_a_member_at_the_address_of_another_one_counts() {
    let (address, _) = start_other(NodeId(3)).await;
    let clocks = clocks_beside(address);
    compare_until(1, &clocks).await;
    assert!(clocks.off_ms().is_some());
}
