//! The cluster map: the nodes, tables and shards that a client knows. The client uses it to route calls.
//!
//! A [`ClusterMap`] is immutable and is replaced by a newer one. The leader of a shard, and the number of callers that wait
//! for it, change more often. They are stored in a [`ShardState`], which the next map inherits.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use tokio::sync::Notify;
use trivet_base::keyspace::{ChangesCursor, Layout, ScanCursor, ShardMap, scanned_in_view};
use trivet_base::types::{
    ChangesRequest, ClusterId, Header, Level, NodeId, Result, ScanBounds, ScanRequest, ShardDescriptor, ShardId,
    TableId,
};
use trivet_wire::admin::{TableDetails, Topology};

use crate::Connection;
use crate::fallback::outage::Outages;
use crate::routing::pool::ConnectionPool;

/// Value of `leader` when no leader is known. Operators number nodes upwards from 1, so no node has this id.
const NO_LEADER: u64 = u64::MAX;

/// One version of what the client knows about the cluster.
pub(crate) struct ClusterMap {
    /// Sequence number of this map. The client's first map has number 1.
    pub(crate) fetch: u64,
    pub(crate) cluster: ClusterId,
    pub(crate) revision: u64,
    pub(crate) level: Level,
    pub(crate) nodes: HashMap<NodeId, Connection>,
    /// The client's endpoints that are not the address of a node.
    pub(crate) unlisted_endpoints: Vec<String>,
    /// The zone of each node that has one.
    pub(crate) zones: HashMap<NodeId, String>,
    tables: BTreeMap<String, Arc<MappedTable>>,
}

/// A table of the cluster map. All its shards are known.
pub(crate) struct MappedTable {
    pub(crate) id: TableId,
    pub(crate) is_view: bool,
    pub(crate) layout: Layout,
    pub(crate) shards: ShardMap,
    states: BTreeMap<ShardId, Arc<ShardState>>,
}

/// What the client has learned about a shard from responses.
pub(crate) struct ShardState {
    leader: AtomicU64,
    /// Number of responses from the leader.
    pub(crate) responses: AtomicU64,
    /// Round-robin counter over the replicas, used when no leader is known and to spread reads.
    pub(crate) turn: AtomicUsize,
    /// Number of callers that pause before they retry.
    pub(crate) pausing: AtomicUsize,
    /// Wakes the pausing callers when the shard's leader has responded to any caller.
    pub(crate) recovered: Notify,
    /// Whether reads with a fallback should avoid the shard.
    pub(crate) outages: Outages,
}

/// The part of a request that determines its shard.
#[derive(Clone, Copy)]
pub(crate) enum Anchor<'a> {
    /// A user key.
    Key(&'a [u8]),
    /// An encoded key. A key outside the table selects the first shard.
    Encoded(&'a [u8]),
    /// The position at which this page of a scan starts.
    Page(&'a ScanRequest),
    /// The position at which this page of changes starts.
    Changes(&'a ChangesRequest),
}

impl ClusterMap {
    /// Whether any table of the map has this shard.
    pub(crate) fn has_shard(&self, shard: ShardId) -> bool {
        self.tables.values().any(|table| table.states.contains_key(&shard))
    }

    /// Builds the cluster map from a topology. Tables with missing shards are omitted. The shard states, and the
    /// connections of the nodes that are still in the cluster, are taken over from the previous map.
    pub(crate) fn new(
        fetch: u64,
        topology: Topology,
        before: Option<&ClusterMap>,
        pool: &ConnectionPool,
        seeds: &[String],
    ) -> ClusterMap {
        let nodes: HashMap<_, _> =
            topology.nodes.iter().map(|node| (node.id, pool.connection(&node.address))).collect();
        let zones = topology.nodes.iter().filter(|node| !node.zone.is_empty());
        let zones = zones.map(|node| (node.id, node.zone.clone())).collect();

        let is_listed = |address: &str| topology.nodes.iter().any(|node| node.address == address);
        let unlisted_endpoints = seeds.iter().filter(|seed| !is_listed(seed)).cloned().collect();
        pool.retain(|address| seeds.iter().any(|seed| seed == address) || is_listed(address));

        let known = |shard| {
            before.into_iter().flat_map(|map| map.tables.values()).find_map(|table| table.states.get(&shard).cloned())
        };
        let tables = topology.tables.into_iter().filter_map(|table| {
            let name = table.table.name.clone();
            MappedTable::new(table, known).map(|entry| (name, Arc::new(entry)))
        });
        let tables = tables.collect();
        ClusterMap {
            fetch,
            cluster: topology.cluster,
            revision: topology.revision,
            level: topology.level,
            nodes,
            unlisted_endpoints,
            zones,
            tables,
        }
    }

    pub(crate) fn table(&self, name: &str) -> Option<&Arc<MappedTable>> {
        self.tables.get(name)
    }

    /// Whether the map has the node that has answered, and its shard of this table with the present range.
    pub(crate) fn knows_sender(&self, table: &str, header: &Header) -> bool {
        let has_shard = |entry: &Arc<MappedTable>| {
            entry.shards.by_id(header.shard).is_some_and(|shard| shard.epoch >= header.epoch)
        };
        self.nodes.contains_key(&header.node) && self.table(table).is_some_and(has_shard)
    }
}

impl MappedTable {
    fn new(details: TableDetails, known: impl Fn(ShardId) -> Option<Arc<ShardState>>) -> Option<MappedTable> {
        let layout = Layout::of(&details.table);
        let states = details.shards.iter().map(|shard| {
            let state = known(shard.id).unwrap_or_else(|| Arc::new(ShardState::new()));
            // Keep a leader that was learned from a response: it is more recent than the one in a topology.
            if state.leader().is_none() {
                state.set_leader(shard.leader);
            }
            (shard.id, state)
        });
        let states = states.collect();

        let shards = ShardMap::new(details.shards.iter().map(|shard| shard.descriptor()), &layout).ok()?;
        Some(MappedTable { id: details.table.id, is_view: details.table.view.is_some(), layout, shards, states })
    }

    /// The shard that a request is sent to.
    ///
    /// Errors: `INVALID_REQUEST` for invalid scan bounds, `INVALID_CURSOR`.
    pub(crate) fn locate(&self, anchor: Anchor<'_>) -> Result<(&Arc<ShardDescriptor>, &Arc<ShardState>)> {
        let shard = match anchor {
            Anchor::Key(key) => self.shards.locate(&self.layout.encode(key)),
            Anchor::Encoded(key) => {
                let (start, end) = self.layout.table_range();
                self.shards.locate(if (&start[..]..&end[..]).contains(&key) { key } else { &start })
            }
            Anchor::Page(scan) => self.first_of(scan)?,
            Anchor::Changes(ChangesRequest { bounds, cursor: Some(cursor), .. }) => {
                let cursor = ChangesCursor::decode(cursor, &self.layout, bounds)?;
                let first = cursor.parts.first().map(|part| part.start.clone());
                self.shards.locate(&first.unwrap_or_else(|| self.layout.table_range().0))
            }
            Anchor::Changes(ChangesRequest { bounds, .. }) => {
                let first = self.layout.scan_range(bounds)?.ranges.first().map(|range| range.0.clone());
                self.shards.locate(&first.unwrap_or_else(|| self.layout.table_range().0))
            }
        };

        // This does not fail, because every shard of the cluster map has a state.
        let state = self.states.get(&shard.id).ok_or_else(|| {
            trivet_base::types::Error::internal(format!(
                "the client's shard map has no routing state for shard {}",
                shard.id
            ))
        })?;
        Ok((shard, state))
    }

    /// The shard in which a page of a scan starts.
    fn first_of(&self, scan: &ScanRequest) -> Result<&Arc<ShardDescriptor>> {
        let start = || self.layout.table_range().0;
        let end = || self.layout.table_range().1;
        let ScanRequest { bounds, reverse, cursor, .. } = scan;
        let bounds = bounds.unfiltered();
        if let ScanBounds::Lookup(_) = bounds {
            // All rows of a partition lie in one shard.
            let scanned = self.layout.scan_range(&scanned_in_view(bounds))?;
            return Ok(self.shards.locate(&scanned.ranges.into_iter().next().map_or_else(start, |range| range.0)));
        }

        let position = match cursor {
            Some(cursor) => Some(ScanCursor::decode(cursor, &self.layout, bounds, *reverse)?.next),
            None if *bounds == ScanBounds::All => None,
            None => {
                let scanned = self.layout.scan_range(bounds)?;
                if *reverse {
                    scanned.ranges.into_iter().next_back().map(|range| range.1)
                } else {
                    scanned.ranges.into_iter().next().map(|range| range.0)
                }
            }
        };

        let first = if *reverse {
            // A descending page starts with the last key before its position.
            self.shards.overlapping(&start(), &position.unwrap_or_else(end)).next_back()
        } else {
            Some(self.shards.locate(&position.unwrap_or_else(start)))
        };
        Ok(first.unwrap_or_else(|| self.shards.locate(&start())))
    }
}

impl ShardState {
    pub(super) fn new() -> ShardState {
        ShardState {
            leader: AtomicU64::new(NO_LEADER),
            responses: AtomicU64::new(0),
            turn: AtomicUsize::new(0),
            pausing: AtomicUsize::new(0),
            recovered: Notify::new(),
            outages: Outages::default(),
        }
    }

    /// The last known leader of the shard.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        Some(self.leader.load(Ordering::Relaxed)).filter(|&node| node != NO_LEADER).map(NodeId)
    }

    pub(crate) fn set_leader(&self, leader: Option<NodeId>) {
        let leader = leader.map_or(NO_LEADER, |node| node.0);
        // Most calls confirm the known leader. Storing it again would invalidate the cache line on every core.
        if self.leader.load(Ordering::Relaxed) != leader {
            self.leader.store(leader, Ordering::Relaxed);
        }
    }

    /// Forgets the known leader if that is `node`.
    pub(crate) fn forget_leader(&self, node: NodeId) {
        let _ = self.leader.compare_exchange(node.0, NO_LEADER, Ordering::Relaxed, Ordering::Relaxed);
    }

    /// Stores the leader, which has just responded, and wakes the pausing callers.
    pub(crate) fn note_response(&self, leader: NodeId) {
        self.set_leader(Some(leader));
        self.responses.fetch_add(1, Ordering::Relaxed);
        if self.pausing.load(Ordering::Relaxed) > 0 {
            self.recovered.notify_waiters();
        }
    }
}
