//! Selects the node that a request is sent to.
//!
//! Order of preference
//! 1. the leader, if the request needs it
//! 2. for the client of a node, the replica on that node
//! 3. the replica that [`ReadFrom`] selects
//! 4. any other replica of the shard, those on evacuated nodes last
//! 5. any other node, which forwards the request
//! 6. an endpoint that the topology does not list; while one is open, only nodes with open connections precede it
//!
//! An unhealthy node, or the node at which the previous attempt failed, is only used if no other is left. The choice
//! does not affect correctness, because a replica answers only if it can prove the requested freshness.

use std::sync::atomic::Ordering;

use trivet_base::types::{NodeId, ReadLevel, ShardDescriptor};

use crate::routing::endpoints::{NODE_BEHIND_ENDPOINT, UnlistedEndpoints};
use crate::routing::known_rules::KnownRules;
use crate::routing::map::{ClusterMap, ShardState};
use crate::routing::retry::RetryState;
use crate::{Connection, ReadFrom};

/// One of this many reads goes to the next replica in turn instead of the nearest one, to measure the latency of all
/// replicas.
const EXPLORE_EVERY: usize = 64;

/// What a call requires of the replica that answers it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Requirements {
    /// How fresh the response must be.
    pub(crate) level: ReadLevel,
    /// The replica that should answer. For requests other than reads, this is always the leader.
    pub(crate) read_from: ReadFrom,
}

/// Where a client runs.
#[derive(Clone, Copy)]
pub(crate) struct ClientPlace<'a> {
    /// The zone in the client's options.
    pub(crate) zone: Option<&'a str>,
    /// The client's ways to the cluster besides the nodes' own addresses.
    pub(crate) endpoints: UnlistedEndpoints<'a>,
}

/// Selects a node. None if the cluster map has no nodes.
pub(crate) fn choose(
    map: &ClusterMap,
    shard: &ShardDescriptor,
    state: &ShardState,
    requirements: Requirements,
    ClientPlace { zone, endpoints }: ClientPlace<'_>,
    rules: &KnownRules,
    retries: &RetryState,
) -> Option<(NodeId, Connection)> {
    let named = |node: NodeId| map.nodes.get(&node).map(|connection| (node, connection.clone()));
    let is_reachable = |connection: &Connection| connection.is_healthy() && !endpoints.bypass(connection);
    let is_usable = |target: &(NodeId, Connection)| retries.avoid != Some(target.0) && is_reachable(&target.1);

    // A read goes to the leader, unless its level or the client's choice of replica allows others.
    let any_will_do = matches!(requirements.level, ReadLevel::Any | ReadLevel::MaxAge(_))
        || requirements.read_from != ReadFrom::Leader;
    let spread = any_will_do && !retries.leader_only;
    let leader = state.leader().and_then(named);
    if !spread && let Some(leader) = leader.clone().filter(is_usable) {
        return Some(leader);
    }

    let count = shard.replicas.len();
    let taken = if count == 0 { 0 } else { state.turn.fetch_add(1, Ordering::Relaxed) };
    let turn = if count == 0 { 0 } else { taken % count };
    let replicas = || shard.replicas.iter().cycle().skip(turn).take(count).filter_map(|replica| named(replica.node));
    let evacuated = rules.evacuated();
    let serving = || replicas().filter(is_usable).filter(|(node, _)| !evacuated.contains(node));

    // Among equally good replicas, the first one is selected. `replicas` starts with a different one each time.
    let best = match requirements.read_from {
        ReadFrom::Nearest if spread => {
            let elsewhere = |node: &NodeId| zone.is_some() && map.zones.get(node).map(String::as_str) != zone;
            let explore = taken.is_multiple_of(EXPLORE_EVERY);
            let latency_us = |connection: &Connection| if explore { 0 } else { connection.latency_us() };
            serving().min_by_key(|(node, connection)| (elsewhere(node), latency_us(connection)))
        }
        ReadFrom::LeastLoaded if spread => serving().min_by_key(|(_, there)| there.calls_in_flight()),
        _ => serving().next(),
    };
    let best = best.or_else(|| replicas().find(is_usable));
    if best.is_some() {
        return best;
    }

    // No replica is usable, so any other node must forward the request.
    let nodes = || map.nodes.iter().map(|(&node, connection)| (node, connection.clone()));
    let endpoints = || endpoints.connections(taken).map(|connection| (NODE_BEHIND_ENDPOINT, connection));
    let has_open_node = || map.nodes.values().any(Connection::is_open);
    nodes()
        .find(is_usable)
        .or_else(|| endpoints().find(|target| target.1.is_healthy()))
        // No healthy node is left, except perhaps the one to avoid. Try that one if it is healthy, then the unhealthy
        // ones.
        .or_else(|| nodes().find(|target| target.1.is_healthy()))
        .or_else(|| endpoints().find(|target| target.1.is_open()))
        .or_else(|| endpoints().next().filter(|_| !has_open_node()))
        .or_else(|| replicas().find(|target| retries.avoid != Some(target.0)))
        .or(leader)
        .or_else(|| nodes().next())
}
