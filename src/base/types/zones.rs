//! Evacuations and the preferred zone, as requests and reports describe them.
//!
//! An *evacuation* takes a zone or one node out of service. Its replicas stay and vote, but other nodes lead and
//! receive the calls. Evacuations, drains and the preference together give each node a [`LeaderPriority`].

use std::fmt;

use serde::{Deserialize, Serialize};

use super::ids::{NodeId, ShardId};

/// The nodes that an evacuation concerns.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Site {
    /// All nodes of a zone, including those that join later.
    Zone(String),
    /// One node, regardless of its zone.
    Node(NodeId),
}

impl Site {
    /// Whether the node with this id and zone belongs to the site.
    pub fn contains(&self, node: NodeId, zone: &str) -> bool {
        match self {
            Site::Zone(name) => name == zone,
            Site::Node(id) => *id == node,
        }
    }

    /// The command that ends the evacuation of the site.
    pub fn serve_command(&self) -> String {
        match self {
            Site::Zone(name) => format!("trivet zone serve {}", name.escape_debug()),
            Site::Node(id) => format!("trivet zone serve --node {}", id.0),
        }
    }
}

impl fmt::Display for Site {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Site::Zone(name) => write!(f, "zone {}", name.escape_debug()),
            Site::Node(id) => write!(f, "node {}", id.0),
        }
    }
}

/// A zone or a node that is out of service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Evacuation {
    /// The zone or node.
    pub site: Site,
    /// When the evacuation began, in milliseconds since 1970.
    pub since_ms: u64,
    /// When it ends automatically, in milliseconds since 1970.
    pub until_ms: Option<u64>,
    /// The id of the drill that requested it. `None` if an operator did.
    pub drill: Option<u64>,
}

impl Evacuation {
    /// Whether the evacuation has not ended at this time.
    pub fn is_active(&self, now_ms: u64) -> bool {
        self.until_ms.is_none_or(|until_ms| now_ms < until_ms)
    }
}

/// How much a node should lead, lowest first. A leader transfers its leadership to a voter with a higher priority.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LeaderPriority {
    /// The node is evacuated.
    Evacuated,
    /// The node drains.
    Draining,
    /// The node is in service.
    Normal,
    /// The node is in service, in the preferred zone.
    Preferred,
}

/// A change of the evacuations or of the preferred zone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ZoneChange {
    /// Takes a site out of service, or sets a new end for its evacuation.
    Evacuate {
        /// The zone or node.
        site: Site,
        /// How long the evacuation lasts from now, in milliseconds. A drill must set it.
        for_ms: Option<u64>,
        /// The id of the requesting drill. A drill cannot replace the evacuation of an operator or of another drill.
        drill: Option<u64>,
    },
    /// Ends the evacuation of a site. For a zone, it also ends those of its single nodes.
    Serve {
        /// The zone or node.
        site: Site,
        /// Ends only the evacuations of the drill with this id.
        drill: Option<u64>,
    },
    /// Sets the zone whose nodes should lead.
    Prefer {
        /// The zone. `None` clears the preference.
        zone: Option<String>,
    },
}

/// The nodes with their zones and leaderships, the evacuations and the preferred zone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ZoneReport {
    /// All nodes, by id.
    pub nodes: Vec<ZoneNode>,
    /// The evacuations that have not ended.
    pub evacuations: Vec<Evacuation>,
    /// The zone whose nodes should lead.
    pub preferred: Option<String>,
    /// The time of the reporting node, in milliseconds since 1970.
    pub now_ms: u64,
    /// Whether the request changed anything, or would in a dry run.
    pub changed: bool,
    /// The shards with an evacuated voter that would have no quorum if all evacuated nodes stopped.
    pub at_risk: Vec<ShardId>,
    /// Number of shards that have a quorum, but no leader at the moment.
    pub electing: u32,
}

impl ZoneReport {
    /// The reported nodes that belong to `site`, including those that are down.
    pub fn nodes_of<'a>(&'a self, site: &'a Site) -> impl Iterator<Item = &'a ZoneNode> {
        self.nodes.iter().filter(|node| site.contains(node.id, &node.zone))
    }

    /// Number of shards whose leadership still has to move, or is moving.
    pub fn moving(&self) -> u32 {
        self.nodes.iter().map(|node| node.misplaced).fold(self.electing, u32::saturating_add)
    }
}

/// One node of a [`ZoneReport`]. The counts include the catalog.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ZoneNode {
    /// The node's id.
    pub id: NodeId,
    /// The node's zone. Empty: none.
    pub zone: String,
    /// Whether the node responds.
    pub alive: bool,
    /// Whether the node or its zone is evacuated.
    pub evacuated: bool,
    /// Whether the node drains.
    pub draining: bool,
    /// Number of replicas that the catalog places on the node.
    pub replicas: u32,
    /// Number of shards that the node leads.
    pub leaders: u32,
    /// Number of these shards that have a live voter with a higher priority.
    pub misplaced: u32,
}
