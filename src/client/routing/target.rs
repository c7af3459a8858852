//! Finds the shard and the node for one attempt of a call, also for a table that the cluster map lacks yet.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::future::{Either, select};
use trivet_base::runtime::{self, Instant};
use trivet_base::types::{Error, NodeId, Reason, Result, ShardId, TableId};
use trivet_wire::proto::v1;

use crate::Connection;
use crate::routing::core::Core;
use crate::routing::map::{Anchor, ShardState};
use crate::routing::replicas::{ClientPlace, Requirements, choose};
use crate::routing::retry::RetryState;

/// How long one node may take to say whether a table exists. Then the client asks the next one.
const DESCRIBE_TIMEOUT: Duration = Duration::from_secs(2);

/// The node and shard that an attempt is sent to.
pub(super) struct AttemptTarget {
    pub node: NodeId,
    pub connection: Connection,
    pub state: Arc<ShardState>,
    pub shard: ShardId,
    pub table: TableId,
    /// Number of responses from the shard's leader when this target was selected.
    responses_seen: u64,
    /// Number of topology fetches that had ended when this target was selected. A retry can wait for a later fetch.
    pub seen: u64,
}

impl AttemptTarget {
    /// Whether this is the shard's leader and has responded to other calls since this target was selected. If a call
    /// times out nevertheless, the node is busy.
    pub fn is_leader_alive(&self) -> bool {
        self.state.leader() == Some(self.node) && self.state.responses.load(Ordering::Relaxed) != self.responses_seen
    }

    /// Waits for the given time, or until another caller gets a response from the shard's leader.
    pub async fn pause(&self, pause: Duration) {
        struct Pausing<'a>(&'a ShardState);
        impl Drop for Pausing<'_> {
            fn drop(&mut self) {
                self.0.pausing.fetch_sub(1, Ordering::Relaxed);
            }
        }

        self.state.pausing.fetch_add(1, Ordering::Relaxed);
        let _counted = Pausing(&self.state);
        let sleep = std::pin::pin!(runtime::sleep(pause));
        let recovered = std::pin::pin!(self.state.recovered.notified());
        match select(sleep, recovered).await {
            Either::Left(_) | Either::Right(_) => {}
        }
    }
}

impl Core {
    /// Selects the target of the next attempt from the newest cluster map. None if the map lacks the table.
    pub(super) fn target(
        &self,
        table: &str,
        anchor: Anchor<'_>,
        requirements: Requirements,
        retries: &RetryState,
    ) -> Result<Option<AttemptTarget>> {
        let seen = self.topologies.ended();
        let current = self.topologies.current();
        let map = current.as_ref().ok_or_else(|| Error::internal("the client has no topology of the cluster"))?;
        let Some(entry) = map.table(table) else { return Ok(None) };
        let (shard, state) = entry.locate(anchor).map_err(|error| retries.last_word(error))?;

        let own_node = self.own_node.get().map(|own| own.id);
        let endpoints = self.topologies.unlisted_endpoints(map);
        let endpoints = if own_node.is_some() { endpoints.none() } else { endpoints };
        let place = ClientPlace { zone: self.options.zone.as_deref(), own_node, endpoints };

        let nobody = || Error::new(Reason::NotReady, "the cluster's topology names no node: try again later");
        let (node, connection) = choose(map, shard, state, requirements, place, self.topologies.rules(), retries)
            .ok_or_else(|| retries.last_word(nobody()))?;

        let responses_seen = state.responses.load(Ordering::Relaxed);
        Ok(Some(AttemptTarget {
            node,
            connection,
            state: state.clone(),
            shard: shard.id,
            table: shard.table,
            responses_seen,
            seen,
        }))
    }

    /// Sends an attempt through this node, if it is known and healthy.
    pub(super) fn redirect(&self, target: &mut AttemptTarget, node: NodeId) {
        let map = self.topologies.current();
        let connection = map.as_ref().and_then(|map| map.nodes.get(&node));
        if let Some(connection) = connection.filter(|connection| connection.is_healthy()) {
            target.node = node;
            target.connection = connection.clone();
        }
    }

    /// Fetches newer cluster maps until one contains the table, and selects the target from it. Fails if a node confirms
    /// that the table does not exist. A map alone does not prove that, because its node may lag or be cut off.
    pub(super) async fn target_of_new_table(
        &self,
        table: &str,
        anchor: Anchor<'_>,
        requirements: Requirements,
        retries: &RetryState,
        deadline: Instant,
    ) -> Result<AttemptTarget> {
        loop {
            let seen = self.topologies.ended();
            self.topologies.newer(seen, deadline).await;
            if let Some(target) = self.target(table, anchor, requirements, retries)? {
                return Ok(target);
            }

            let cause = match self.exists(table, deadline).await {
                Ok(false) => return Err(retries.no_such_table(table)),
                Ok(true) => Error::new(Reason::NotReady, format!("the nodes do not serve \"{table}\" yet: try again")),
                Err(error) if error.is_outage() => {
                    let message = format!("no node can confirm that \"{table}\" exists: {}", error.message);
                    Error { message, ..error }
                }
                // For example, a secured cluster leaves out the tables that this client may not see.
                Err(error) => return Err(retries.last_word(error)),
            };
            if retries.is_late(self.clock.now()) {
                return Err(retries.last_word(cause));
            }
        }
    }

    /// Asks one node whether the newest catalog has a table.
    async fn exists(&self, table: &str, deadline: Instant) -> Result<bool> {
        let node = self.topologies.connections().into_iter().next().expect("a client has an endpoint");
        let request = v1::DescribeTableRequest { name: table.to_owned() };
        let until = deadline.min(self.clock.now() + DESCRIBE_TIMEOUT);

        match node.read_if_known(request, until).await {
            Ok(described) => Ok(described.is_some()),
            Err(error) if matches!(error.reason, Reason::UnknownTable | Reason::InvalidRequest) => Ok(false),
            Err(error) => {
                self.topologies.note_failure(&node, &error);
                Err(error)
            }
        }
    }
}
