//! This node as a member of its cluster. All higher modules reach the node's storage, replicas and connections through
//! [`Member`].

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use arc_swap::ArcSwap;
use tokio::sync::{mpsc, watch};
use trivet_base::catalog::{Directory, NodeRow, NodeState, RecoveryRow};
use trivet_base::runtime::{Clock, Lifecycle, random_u64};
use trivet_base::types::{Error, Incarnation, NodeId, Reason, Result, ShardId, Timestamp};
use trivet_shard::{Registry, Shard};
use trivet_storage::Engine;

use super::damage::Damage;
use super::feed_times::FeedTimes;
use super::identity::Identity;
use super::leader_hints::LeaderHints;
use super::options::MemberOptions;
use super::quiet_spans::WorkerBoards;
use super::recovery;
use crate::peers::{Peers, Sign};

/// This node, with its storage, its replicas, its catalog cache and its connections.
pub struct Member {
    options: MemberOptions,
    incarnation: Incarnation,
    identity: OnceLock<Identity>,
    /// The last recovery from a lost quorum that this data directory took part in.
    recovery: Option<RecoveryRow>,
    engine: Arc<dyn Engine>,
    peers: Arc<Peers>,
    replicas: Registry,
    directory: ArcSwap<Directory>,
    directory_changed: watch::Sender<Timestamp>,
    /// See [`Member::has_loaded_catalog`].
    has_loaded_catalog: AtomicBool,
    life: Lifecycle,
    damage: Arc<Damage>,
    pub(super) feed_times: FeedTimes,
    pub(crate) view_boards: WorkerBoards,
    pub(crate) leader_hints: LeaderHints,
}

trivet_base::thread_safe!(
    Member: options, incarnation, identity, recovery, engine, peers, replicas, directory, directory_changed, life,
    damage, feed_times, view_boards, leader_hints, has_loaded_catalog
);

impl Member {
    /// Loads the identity from the data directory, if it has one. `signs` receives a message whenever another node may
    /// have stopped or restarted.
    ///
    /// Errors: the data directory belongs to another node.
    pub fn load(options: MemberOptions, engine: Arc<dyn Engine>, signs: mpsc::Sender<Sign>) -> Result<Arc<Member>> {
        let stored = Identity::load(&*engine)?;
        if let Some(identity) = &stored {
            identity.check(options.id)?;
        }

        let member = Arc::new(Member {
            incarnation: stored.map_or_else(|| Incarnation(random_u64()), |identity| identity.incarnation),
            identity: OnceLock::new(),
            recovery: recovery::load(&*engine)?,
            damage: Arc::new(Damage::load(engine.clone())?),
            engine,
            peers: Peers::new(options.id, &options.address, options.credentials.clone(), options.clock.clone(), signs),
            replicas: Registry::default(),
            directory: ArcSwap::from_pointee(Directory::empty()),
            directory_changed: watch::Sender::new(Timestamp::ZERO),
            has_loaded_catalog: AtomicBool::new(false),
            life: Lifecycle::default(),
            feed_times: FeedTimes::default(),
            view_boards: WorkerBoards::default(),
            leader_hints: LeaderHints::default(),
            options,
        });

        member.peers.raise_mark(member.engine.level());
        if let Some(identity) = stored {
            member.adopt(identity);
        }
        Ok(member)
    }

    /// Makes the node a member of a cluster. From now on, every message that the node sends names this cluster.
    pub fn adopt(&self, identity: Identity) {
        self.peers.set_cluster(identity.cluster);
        let known = self.identity.get_or_init(|| identity);
        assert_eq!(*known, identity, "the identity of a node never changes");
    }

    /// The id that the operator has given this node. It survives a wiped data directory.
    pub fn id(&self) -> NodeId {
        self.options.id
    }

    /// The node's start options.
    pub fn options(&self) -> &MemberOptions {
        &self.options
    }

    /// Random id of the node's data directory. A wiped node gets a new one.
    pub fn incarnation(&self) -> Incarnation {
        self.incarnation
    }

    /// The identity of the node, once it is a member of a cluster.
    pub fn identity(&self) -> Option<&Identity> {
        self.identity.get()
    }

    /// The last recovery from a lost quorum that the data directory took part in.
    pub fn recovery(&self) -> Option<&RecoveryRow> {
        self.recovery.as_ref()
    }

    /// When the last recovery from a lost quorum was planned, in milliseconds since 1970; 0 if there was none.
    #[doc(hidden)]
    pub fn last_recovery_ms(&self) -> u64 {
        let noted = self.directory().recovery().map(|row| row.made_ms);
        noted.max(self.recovery().map(|row| row.made_ms)).unwrap_or(0)
    }

    /// The source of this node's monotonic time, wall time and timestamps.
    pub fn clock(&self) -> &Clock {
        &self.options.clock
    }

    /// The one store that holds the logs and rows of all replicas on this node.
    pub fn engine(&self) -> &Arc<dyn Engine> {
        &self.engine
    }

    /// The other nodes, with their addresses and the connections to them.
    pub fn peers(&self) -> &Arc<Peers> {
        &self.peers
    }

    /// The damage that is known in this node's data.
    pub fn damage(&self) -> &Arc<Damage> {
        &self.damage
    }

    /// The replicas hosted here.
    pub fn replicas(&self) -> &Registry {
        &self.replicas
    }

    /// The node's lifecycle: shows when it begins to stop and when it has stopped.
    pub fn life(&self) -> &Lifecycle {
        &self.life
    }

    /// Whether this node has recently received a message from `node`.
    pub fn is_alive(&self, node: NodeId) -> bool {
        self.peers.is_alive(node)
    }

    /// This node's catalog cache. It is empty or partial until [`Member::has_loaded_catalog`].
    pub fn directory(&self) -> Arc<Directory> {
        self.directory.load_full()
    }

    /// Whether the catalog cache has been at least as new as this node's membership. Before that, it says nothing about
    /// the cluster: a node that has restarted has not read it yet, and a new node replays its older states.
    pub fn has_loaded_catalog(&self) -> bool {
        self.has_loaded_catalog.load(Ordering::Acquire)
    }

    /// Whether this state of the catalog lists this node with its present data directory.
    pub(crate) fn is_listed_in(&self, directory: &Directory) -> bool {
        directory.node(self.id()).is_some_and(|row| row.incarnation == self.incarnation)
    }

    /// Reports the revision of each update of the catalog cache.
    pub fn directory_changes(&self) -> watch::Receiver<Timestamp> {
        self.directory_changed.subscribe()
    }

    /// Waits until this node's catalog cache has at least this revision.
    pub async fn wait_for_revision(&self, revision: Timestamp) {
        let mut changes = self.directory_changes();
        // `wait_for` cannot fail, because `self` owns the sender.
        let _ = changes.wait_for(|&seen| seen >= revision).await;
    }

    pub(super) fn set_directory(&self, directory: Arc<Directory>) {
        let revision = directory.revision();
        // The versions of a new table must be later than its creation.
        self.clock().observe(revision);
        for row in directory.nodes() {
            self.peers.set_address(row.id, &row.address);
        }

        let is_listed = self.is_listed_in(&directory);
        self.directory.store(directory);
        self.has_loaded_catalog.fetch_or(is_listed, Ordering::Release);
        self.directory_changed.send_replace(revision);
    }

    /// The row that the catalog should contain for this node.
    pub fn row(&self) -> NodeRow {
        let MemberOptions { id, address, http_address, zone, version, clock, .. } = &self.options;
        NodeRow {
            id: *id,
            incarnation: self.incarnation,
            address: address.clone(),
            http_address: http_address.clone(),
            zone: zone.clone(),
            version: version.clone(),
            joined_ms: clock.wall_ms(),
            // The catalog keeps the state of a node that it lists already.
            standing: NodeState::default(),
        }
    }

    /// The local replica of a shard.
    pub fn hosted(&self, shard: ShardId) -> Result<Arc<Shard>> {
        self.replicas
            .get(shard)
            .ok_or_else(|| Error::new(Reason::ShardNotHere, format!("{} hosts no replica of {shard}", self.id())))
    }
}
