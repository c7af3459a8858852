//! The endpoints that the topology does not list, such as a load balancer or a forwarded port.
//!
//! The nodes' own addresses may be unreachable from the client, or may even belong to another cluster there. So calls go
//! through such an endpoint, whose node forwards them, until a direct connection to the wanted node is open.
//!
//! A load balancer chooses a node only for a new connection. So the client replaces the connection to an endpoint at
//! which calls fail. The old connection serves until the new one is open, and ends with its last call.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use tokio::sync::Notify;
use trivet_base::runtime::{Clock, jitter, sleep};
use trivet_base::types::{Answer, ChangesPage, ChangesRequest, Error, Kind, NodeId, Reason};

use crate::Connection;
use crate::routing::pool::ConnectionPool;

/// Stands for the node behind an endpoint. Operators number nodes upwards from 1.
pub(crate) const NODE_BEHIND_ENDPOINT: NodeId = NodeId(0);

/// Pause between two replacements of connections, before its jitter.
const REPLACE_PAUSE: Duration = Duration::from_secs(2);
/// How long a new connection may take to open and to answer.
const REPLACE_TIMEOUT: Duration = Duration::from_secs(2);
/// An empty page of changes is stale above this age.
const STALE_AGE: Duration = Duration::from_secs(3);

/// The unlisted endpoints of one cluster map.
#[derive(Clone, Copy)]
pub(crate) struct UnlistedEndpoints<'a> {
    addresses: &'a [String],
    pool: &'a ConnectionPool,
}

impl<'a> UnlistedEndpoints<'a> {
    pub(crate) fn new(addresses: &'a [String], pool: &'a ConnectionPool) -> UnlistedEndpoints<'a> {
        UnlistedEndpoints { addresses, pool }
    }

    /// The connections. `turn` selects the first one.
    pub(crate) fn connections(self, turn: usize) -> impl Iterator<Item = Connection> + 'a {
        let count = self.addresses.len();
        let in_turn = self.addresses.iter().cycle().skip(turn % count.max(1)).take(count);
        in_turn.map(move |address| self.pool.connection(address))
    }

    /// Whether a call should go through an endpoint instead of waiting for this connection. If so, the connection is
    /// opened in the background.
    pub(crate) fn bypass(self, direct: &Connection) -> bool {
        let is_bypassed = !self.addresses.is_empty()
            && !direct.is_open()
            && self.connections(0).any(|endpoint| endpoint.is_open() && endpoint.is_healthy());
        if is_bypassed {
            direct.open_in_background();
        }
        is_bypassed
    }
}

/// The unlisted endpoints whose connections wait for their replacement.
#[derive(Default)]
pub(crate) struct FailingEndpoints {
    addresses: Mutex<BTreeSet<String>>,
    added: Notify,
}

impl FailingEndpoints {
    /// Asks for a new connection to an unlisted endpoint.
    pub(crate) fn add(&self, address: &str) {
        self.addresses.lock().insert(address.to_owned());
        self.added.notify_one();
    }

    /// Replaces the connections of the failing endpoints. Never returns.
    pub(crate) async fn keep_replacing(&self, pool: &ConnectionPool, clock: &Clock) {
        loop {
            self.added.notified().await;
            let failing = self.addresses.lock().clone();
            join_all(failing.iter().map(|address| self.replace(address, pool, clock))).await;
            sleep(jitter(REPLACE_PAUSE)).await;
        }
    }

    async fn replace(&self, address: &str, pool: &ConnectionPool, clock: &Clock) {
        let connection = pool.new_connection(address);
        if connection.topology(clock.now() + REPLACE_TIMEOUT).await.is_ok() {
            pool.replace(connection);
        }

        // The failures up to now were those of the old connection.
        self.addresses.lock().remove(address);
    }
}

/// Whether another node might have served the call that has failed with this error.
pub(crate) fn may_be_fault_of_node(error: &Error) -> bool {
    let is_unserved = matches!(error.kind(), Kind::Redirect | Kind::Unavailable | Kind::Undetermined);
    is_unserved && error.reason != Reason::SourceBehind
}

/// Whether a page of changes may come from a node that is cut off. Such a node reports no error, but finds no changes.
pub(crate) fn is_stale_page(request: &ChangesRequest, page: &Answer<ChangesPage>) -> bool {
    let has_waited = request.until.is_none() && !request.wait.is_zero();
    has_waited && page.body.changes.is_empty() && page.header.age.is_none_or(|age| age > STALE_AGE)
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use trivet_base::types::{Header, Request, Response, ScanBounds};

    use super::*;
    use crate::channel::fake::{Act, FakeNode, header};
    use crate::channel::fake_network::forward;
    use crate::routing::map::Anchor;
    use crate::tests::{fail, ok, one_shard};
    use crate::{Client, Options};

    const BALANCER: &str = "balancer:7401";

    async fn connect_through(node: &FakeNode) -> Client {
        forward(BALANCER, &node.address);
        Client::connect(&[BALANCER.to_owned()], Options::default()).await.expect("connected")
    }

    /// Nodes that list the addresses of `listed` as their own.
    fn behind_balancer(nodes: &[&FakeNode], listed: &[&FakeNode]) {
        nodes.iter().for_each(|node| node.set_topology(one_shard(listed)));
    }

    #[tokio::test(start_paused = true)]
    async fn calls_go_through_the_endpoint_until_the_leader_is_reachable() {
        let entry = FakeNode::start(|seen| ok(1, seen));
        let listed = [1, 2, 3].map(|id| FakeNode::start(move |seen| ok(id, seen)));
        behind_balancer(&[&entry], &listed.each_ref());
        listed.iter().for_each(FakeNode::freeze);

        // The call has no time to wait for a node that does not answer.
        let table = connect_through(&entry).await.table("t").within(Duration::from_millis(100));
        for _ in 0..5 {
            table.put("k", "v").await.expect("written through the endpoint");
            sleep(Duration::from_millis(700)).await;
        }
        assert_eq!(entry.seen().len(), 5);

        listed[0].thaw();
        sleep(Duration::from_secs(5)).await;
        table.put("k", "v").await.expect("written");
        assert_eq!((entry.seen().len(), listed[0].seen().len()), (5, 1));
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_leaves_a_node_that_is_cut_off() {
        let cut_off = FakeNode::start(|_| fail(Reason::NoQuorum));
        let ready = FakeNode::start(|seen| ok(1, seen));
        let mut unreachable = FakeNode::start(|seen| ok(1, seen));
        behind_balancer(&[&cut_off, &ready], &[&unreachable]);
        unreachable.kill();

        let table = connect_through(&cut_off).await.table("t");
        let error = table.put("k", "v").await.expect_err("the balancer has no other node");
        assert_eq!(error.reason, Reason::NoQuorum, "{error}");

        forward(BALANCER, &ready.address);
        table.put("k", "v").await.expect("written through the ready node");
        assert_eq!(ready.seen().len(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn a_consumer_of_changes_leaves_a_node_whose_pages_have_no_age() {
        let [cut_off, ready] = [None, Some(Duration::ZERO)].map(|age| {
            FakeNode::start(move |_| {
                let body = ChangesPage { changes: Vec::new(), cursor: Bytes::from_static(b"c") };
                Act::Answer(Ok(Response::Changes(Answer { header: Header { age, ..header(1, 1) }, body })))
            })
        });
        let mut unreachable = FakeNode::start(|seen| ok(1, seen));
        behind_balancer(&[&cut_off, &ready], &[&unreachable]);
        unreachable.kill();

        let table = connect_through(&cut_off).await.table("t");
        forward(BALANCER, &ready.address);
        let request = ChangesRequest {
            bounds: ScanBounds::All,
            cursor: None,
            after: None,
            with_previous: false,
            only: None,
            changes_max: 10,
            wait: Duration::from_millis(500),
            until: None,
        };
        for _ in 0..2 {
            table.execute(&Request::Changes(request.clone()), Anchor::Changes(&request)).await.expect("a page");
            sleep(Duration::from_secs(1)).await;
        }
        assert_eq!((cut_off.seen().len(), ready.seen().len()), (1, 1));
    }
}
