//! The cluster at one moment, as the pages show it. The ranges of shards are left out, because their bounds are keys.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::Serialize;
use trivet_base::catalog::Directory;
use trivet_base::types::{Incarnation, MirrorRole, NodeId, Problem, TableId, ViewDescriptor};
use trivet_control::without_key;
use trivet_wire::admin::{ClusterStatus, ShardDetails, TableDetails};

/// The name under which the shard of the system table is shown. No table can have it.
const CATALOG: &str = "the catalog";
/// A rate over a longer time would not describe the present.
const RATE_SPAN_MS_MAX: u64 = 10_000;
/// How long a leader counts as new. The legend of the map names this time.
const NEW_LEADER_MS: u64 = 30_000;

/// Nodes, tables, shards and problems.
#[derive(Default, Serialize)]
pub(super) struct Picture {
    pub at_ms: u64,
    pub cluster: String,
    /// The node that took the picture.
    pub node: u64,
    pub healthy: bool,
    pub problems: Vec<Problem>,
    pub notes: Vec<String>,
    pub nodes: Vec<NodePicture>,
    pub tables: Vec<TablePicture>,
    pub shards: Vec<ShardPicture>,
    preferred_zone: Option<String>,
    pub mirror: Option<Pairing>,
}

/// The cluster's part in a pair of a primary and its mirror.
#[derive(Serialize)]
pub(super) struct Pairing {
    pub role: MirrorRole,
    /// The id of the other cluster, once it is known.
    peer: Option<String>,
    lag_ms: Option<u64>,
}

/// A node of the cluster, whether it responds or not.
#[derive(Serialize)]
pub(super) struct NodePicture {
    pub id: u64,
    pub alive: bool,
    pub standing: String,
    pub version: String,
    address: String,
    http_address: String,
    zone: String,
    replicas: Option<u32>,
    leaders: Option<u32>,
    evacuated: bool,
    #[serde(skip)]
    pub incarnation: Incarnation,
}

/// A table or view.
#[derive(Serialize)]
pub(super) struct TablePicture {
    pub id: TableId,
    pub name: String,
    pub shards: usize,
    copies: u32,
    pub view: Option<ViewPicture>,
}

/// A view, without its definition, which can contain values.
#[derive(Serialize)]
pub(super) struct ViewPicture {
    pub state: &'static str,
    sources: Vec<TableId>,
}

/// Whether a shard serves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum ShardState {
    Healthy,
    /// It moves, splits or merges.
    Changing,
    /// It serves, but one of its nodes does not respond.
    Reduced,
    /// A majority of its voters responds, and none leads.
    Electing,
    /// No majority of its voters responds.
    Stopped,
}

/// A shard. Its replicas are named by their nodes.
#[derive(Serialize)]
pub(super) struct ShardPicture {
    pub id: u64,
    table: String,
    pub state: ShardState,
    pub leader: Option<u64>,
    /// The predecessor of a new leader.
    pub former_leader: Option<u64>,
    voters: Vec<u64>,
    read_replicas: Vec<u64>,
    /// Whether it is the guest of a carrier, and so has the same leader as other shards.
    shares_log: bool,
    bytes: Option<u64>,
    pub requests_per_second: Option<f32>,
    /// The leader, or during an election the last one.
    #[serde(skip)]
    pub last_leader: Option<u64>,
    #[serde(skip)]
    led_since_ms: u64,
    /// The nodes whose replicas respond.
    #[serde(skip)]
    responding: Vec<u64>,
    /// The sum of the request counters of these replicas.
    #[serde(skip)]
    requests: Option<u64>,
}

impl Picture {
    /// The picture of a status. Rates and new leaders follow from the comparison with the `last` picture.
    pub fn new(status: ClusterStatus, at_ms: u64, last: &Picture) -> Picture {
        let alive = status.nodes.iter().filter(|node| node.alive).map(|node| node.id.0).collect();
        let known: BTreeMap<u64, &ShardPicture> = last.shards.iter().map(|shard| (shard.id, shard)).collect();
        let named = status.tables.iter().flat_map(|table| table.shards.iter().map(|shard| (&*table.table.name, shard)));
        let shards = named.chain(status.system.iter().map(|shard| (CATALOG, shard))).map(|(table, details)| {
            let mut shard = ShardPicture::new(table, details, &alive);
            if let Some(was) = known.get(&shard.id) {
                shard.compare(was, last.at_ms, at_ms);
            }
            shard
        });

        let nodes = status.nodes.into_iter().map(|node| NodePicture {
            id: node.id.0,
            alive: node.alive,
            standing: node.standing,
            version: node.version,
            address: node.address,
            http_address: node.http_address,
            zone: node.zone,
            replicas: node.replicas,
            leaders: node.leaders,
            evacuated: false,
            incarnation: node.incarnation,
        });

        let is_no_problem = |note: &&String| status.findings.iter().all(|problem| problem.sentence != **note);
        Picture {
            at_ms,
            cluster: status.cluster.to_string(),
            node: status.node.0,
            healthy: status.healthy,
            notes: status.notes.iter().filter(is_no_problem).map(|note| without_key(note)).collect(),
            problems: status.findings,
            nodes: nodes.collect(),
            tables: status.tables.iter().map(TablePicture::new).collect(),
            shards: shards.collect(),
            preferred_zone: None,
            mirror: None,
        }
    }

    /// Adds what the status has only as sentences: evacuations, the preferred zone, the role and the mirror's lag.
    pub fn add_catalog(&mut self, directory: &Directory, lag: Option<Duration>) {
        for node in &mut self.nodes {
            node.evacuated = directory.evacuation_of(NodeId(node.id), self.at_ms).is_some();
        }
        self.preferred_zone.clone_from(&directory.zones().preferred);
        self.mirror = directory.mirror().map(|row| Pairing {
            role: row.role,
            peer: row.peer.map(|peer| peer.to_string()),
            lag_ms: lag.and_then(|lag| u64::try_from(lag.as_millis()).ok()),
        });
    }
}

impl TablePicture {
    fn new(TableDetails { table, shards }: &TableDetails) -> TablePicture {
        let view = table.view.as_ref().map(|view| {
            let state = match view {
                ViewDescriptor { paused: true, .. } => "paused",
                _ if view.edition.is_retired() => "rebuilding",
                ViewDescriptor { ready: true, .. } => "ready",
                ViewDescriptor { rebuilding: true, .. } => "rebuilding",
                _ => "building",
            };
            ViewPicture { state, sources: view.sources.clone() }
        });
        TablePicture { id: table.id, name: table.name.clone(), shards: shards.len(), copies: table.replication, view }
    }
}

impl ShardPicture {
    fn new(table: &str, details: &ShardDetails, alive: &BTreeSet<u64>) -> ShardPicture {
        let nodes = |voter: bool| -> Vec<u64> {
            details.replicas.iter().filter(|replica| replica.voter == voter).map(|replica| replica.node.0).collect()
        };
        let voters = nodes(true);
        let read_replicas = nodes(false);
        let responding: Vec<u64> =
            alive.iter().copied().filter(|node| voters.contains(node) || read_replicas.contains(node)).collect();

        let state = if 2 * voters.iter().filter(|node| alive.contains(node)).count() <= voters.len() {
            ShardState::Stopped
        } else if details.leader.is_none() {
            ShardState::Electing
        } else if details.replicas.iter().any(|replica| !alive.contains(&replica.node.0)) {
            ShardState::Reduced
        } else if details.settled == Some(false) {
            ShardState::Changing
        } else {
            ShardState::Healthy
        };

        // A leader that has lost its majority still claims to lead, but commits nothing.
        let leader = details.leader.map(|node| node.0).filter(|_| state != ShardState::Stopped);
        ShardPicture {
            id: details.id.0,
            table: table.to_owned(),
            state,
            leader,
            former_leader: None,
            voters,
            read_replicas,
            shares_log: details.carrier.is_some(),
            bytes: details.load.map(|load| load.bytes),
            requests_per_second: None,
            last_leader: leader,
            led_since_ms: 0,
            responding,
            requests: details.load.map(|load| load.requests),
        }
    }

    fn compare(&mut self, was: &ShardPicture, then_ms: u64, now_ms: u64) {
        // Only the leader measures the size, and the data does not shrink during an election.
        self.bytes = self.bytes.or(was.bytes);

        self.last_leader = self.leader.or(was.last_leader);
        if self.last_leader != was.last_leader {
            self.former_leader = was.last_leader;
            self.led_since_ms = now_ms;
        } else if now_ms.saturating_sub(was.led_since_ms) < NEW_LEADER_MS {
            self.former_leader = was.former_leader;
            self.led_since_ms = was.led_since_ms;
        }

        let span_ms = now_ms.saturating_sub(then_ms);
        // The sum jumps when a replica leaves or returns.
        if self.responding == was.responding && (1..=RATE_SPAN_MS_MAX).contains(&span_ms) {
            let requests = self.requests.zip(was.requests).and_then(|(now, then)| now.checked_sub(then));
            self.requests_per_second = requests.map(|requests| 1_000.0 * requests as f32 / span_ms as f32);
        }
    }

    /// The nodes that hold a replica.
    pub fn holders(&self) -> impl Iterator<Item = u64> {
        self.voters.iter().chain(&self.read_replicas).copied()
    }
}
