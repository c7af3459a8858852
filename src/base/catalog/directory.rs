//! A node's catalog cache: a copy of the rows of the system table, and lookups in it.

mod applying;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use super::rows::{
    BalancingRow, ClusterRow, Counter, HistoryRow, HoldRow, LeftRow, LevelRow, LocalityRow, NameHistoryRow, NodeRow,
    RecoveryRow, RowKey,
};
use super::zones::ZonesRow;
use crate::access::{Approvals, Policy};
use crate::keyspace::{Layout, ShardMap};
use crate::types::{
    ClusterId, Incarnation, LinkRow, MirrorRow, NodeId, ReplicaDescriptor, ReplicaRole, Rule, SeenRequests,
    ShardDescriptor, ShardId, TableDescriptor, TableId, TableState, Takeovers, Timestamp, WriteFloor,
};

/// One state of the catalog cache: all rows with their versions, and indexes derived from them. It never changes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Directory {
    revision: Timestamp,
    cluster: Option<VersionedRow<ClusterRow>>,
    nodes: BTreeMap<NodeId, VersionedRow<NodeRow>>,
    left: BTreeMap<NodeId, VersionedRow<LeftRow>>,
    balancing: Option<VersionedRow<BalancingRow>>,
    zones: Option<VersionedRow<ZonesRow>>,
    mirror: Option<VersionedRow<MirrorRow>>,
    takeovers: Option<VersionedRow<Takeovers>>,
    recovery: Option<VersionedRow<RecoveryRow>>,
    level: Option<VersionedRow<LevelRow>>,
    holds: BTreeMap<String, VersionedRow<HoldRow>>,
    links: BTreeMap<String, VersionedRow<LinkRow>>,
    rules: BTreeMap<String, VersionedRow<Rule>>,
    settings: BTreeMap<String, VersionedRow<String>>,
    policy: Policy,
    approvals: Approvals,
    /// The versions of the policy's rows.
    access: BTreeMap<String, Timestamp>,
    descriptors: BTreeMap<TableId, VersionedRow<TableDescriptor>>,
    names: BTreeMap<String, VersionedRow<TableId>>,
    histories: BTreeMap<TableId, VersionedRow<HistoryRow>>,
    localities: BTreeMap<TableId, VersionedRow<LocalityRow>>,
    fences: BTreeMap<TableId, Timestamp>,
    former_requests: BTreeMap<String, VersionedRow<Arc<SeenRequests>>>,
    name_histories: BTreeMap<String, VersionedRow<NameHistoryRow>>,
    shards: BTreeMap<ShardId, VersionedRow<Arc<ShardDescriptor>>>,
    counters: BTreeMap<Counter, VersionedRow<u64>>,
    /// Derived from the rows above: the tables that serve requests.
    tables: BTreeMap<TableId, Arc<TableEntry>>,
    by_name: HashMap<String, Arc<TableEntry>>,
    /// Derived from `links`: the name of the link that feeds each table.
    fed: BTreeMap<TableId, String>,
    /// The same for links with several tables, whose rows have only the id of the first one.
    fed_by_name: BTreeMap<String, String>,
}

/// A table that serves requests, with everything needed to find the shard of a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TableEntry {
    /// The table's catalog row.
    pub descriptor: TableDescriptor,
    /// How the table's keys are encoded.
    pub layout: Layout,
    /// The table's shards.
    pub shards: ShardMap,
}

/// Numbers of replicas and leaderships that the catalog assigns to a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Load {
    /// Replicas of any role.
    pub replicas: u32,
    /// Shards whose preferred leader is on the node.
    pub leaders: u32,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct VersionedRow<T> {
    version: Timestamp,
    row: T,
}

impl Directory {
    /// The catalog of a cluster that is not bootstrapped yet.
    pub fn empty() -> Directory {
        Directory::default()
    }

    /// The newest version of all applied rows. It grows with every change.
    pub fn revision(&self) -> Timestamp {
        self.revision
    }

    /// The cluster's id; `None` until the cluster is bootstrapped.
    pub fn cluster(&self) -> Option<ClusterId> {
        self.cluster_row().map(|row| row.id)
    }

    /// The cluster's row; `None` until the cluster is bootstrapped.
    pub fn cluster_row(&self) -> Option<&ClusterRow> {
        self.cluster.as_ref().map(|stored| &stored.row)
    }

    /// The row of a member of the cluster. `None` for an unknown or decommissioned node.
    pub fn node(&self, id: NodeId) -> Option<&NodeRow> {
        self.nodes.get(&id).map(|stored| &stored.row)
    }

    /// All nodes by id.
    pub fn nodes(&self) -> impl Iterator<Item = &NodeRow> {
        self.nodes.values().map(|stored| &stored.row)
    }

    /// The data directory that was last decommissioned under this node id, if any.
    pub fn left(&self, id: NodeId) -> Option<&LeftRow> {
        self.left.get(&id).map(|stored| &stored.row)
    }

    /// Whether automatic balancing is paused.
    pub fn balancing_is_paused(&self) -> bool {
        self.balancing.as_ref().is_some_and(|stored| stored.row.paused)
    }

    /// The evacuations and the preferred zone.
    pub fn zones(&self) -> &ZonesRow {
        static EMPTY: ZonesRow = ZonesRow { evacuations: Vec::new(), preferred: None };
        self.zones.as_ref().map_or(&EMPTY, |stored| &stored.row)
    }

    /// A copy with other evacuations and another preference, for a dry run.
    pub fn with_zones(&self, row: ZonesRow) -> Directory {
        Directory { zones: Some(VersionedRow { version: self.revision, row }), ..self.clone() }
    }

    /// The last recovery from a lost quorum, if there was one.
    pub fn recovery(&self) -> Option<&RecoveryRow> {
        self.recovery.as_ref().map(|stored| &stored.row)
    }

    /// The feature level of the cluster.
    pub fn level(&self) -> LevelRow {
        self.level.as_ref().map(|stored| stored.row).unwrap_or_default()
    }

    /// The history that is kept for backups, with the place of each.
    pub fn holds(&self) -> impl Iterator<Item = (&str, &HoldRow)> {
        self.holds.iter().map(|(place, stored)| (place.as_str(), &stored.row))
    }

    /// All links, by name.
    pub fn links(&self) -> impl Iterator<Item = (&str, &LinkRow)> {
        self.links.iter().map(|(name, stored)| (name.as_str(), &stored.row))
    }

    /// `None` if no link has this name.
    pub fn link(&self, name: &str) -> Option<&LinkRow> {
        self.links.get(name).map(|stored| &stored.row)
    }

    /// The source link that feeds a table, with its name. No other writer may change such a table.
    pub fn feeding_link(&self, table: TableId) -> Option<(&str, &LinkRow)> {
        let by_name = || {
            let fed = Some(&self.fed_by_name).filter(|fed| !fed.is_empty())?;
            fed.get(&self.descriptor(table)?.name)
        };
        let name = self.fed.get(&table).or_else(by_name)?;
        Some((name, self.link(name)?))
    }

    /// The cluster's part in a pair of a primary and its mirror.
    pub fn mirror(&self) -> Option<&MirrorRow> {
        self.mirror.as_ref().map(|stored| &stored.row)
    }

    /// The bounds from the last takeover. They are zero if there was none.
    pub fn write_floor(&self) -> WriteFloor {
        self.takeovers().floor
    }

    /// The bounds and the copied history that the takeovers of this cluster have left.
    pub fn takeovers(&self) -> &Takeovers {
        self.takeovers.as_ref().map_or(const { &Takeovers::NONE }, |stored| &stored.row)
    }

    /// All rules, by name.
    pub fn rules(&self) -> impl Iterator<Item = (&str, &Rule)> {
        self.rules.iter().map(|(name, stored)| (name.as_str(), &stored.row))
    }

    /// The settings of the cluster, by configuration key.
    pub fn settings(&self) -> impl Iterator<Item = (&str, &str)> {
        self.settings.iter().map(|(key, stored)| (key.as_str(), stored.row.as_str()))
    }

    /// The value that the cluster stores for a configuration key.
    pub fn setting(&self, key: &str) -> Option<&str> {
        self.settings.get(key).map(|stored| stored.row.as_str())
    }

    /// All roles, users and tokens.
    pub fn policy(&self) -> &Policy {
        &self.policy
    }

    /// Whether changes need approval, and the stored plans.
    pub fn approvals(&self) -> &Approvals {
        &self.approvals
    }

    /// The oldest version of a table that a backup, a link or a mirror still needs. `None` if none needs any.
    pub fn held_from(&self, table: TableId, now_ms: u64) -> Option<Timestamp> {
        let holds = self.holds().map(|(_, hold)| hold);
        let holds = holds.filter(|hold| hold.until_ms > now_ms && hold.tables.contains(&table));
        let descriptor = self.descriptor(table);
        let links = self.links().filter(|(_, row)| descriptor.map_or(row.table == table, |it| row.uses(it)));
        let mirror = self.mirror().filter(|_| self.has_mirrored_rows(table)).map(|row| row.held_from(now_ms));
        holds.map(|hold| hold.from).chain(links.map(|(_, row)| row.keep_from)).chain(mirror).min()
    }

    /// When a table was created; zero if the catalog does not say.
    pub fn created(&self, table: TableId) -> Timestamp {
        self.histories.get(&table).map_or(Timestamp::ZERO, |stored| stored.row.created)
    }

    /// When a table took the place of another one, if it did.
    pub fn replaced_at(&self, table: TableId) -> Option<Timestamp> {
        self.histories.get(&table).filter(|stored| stored.row.replaces).map(|stored| stored.version)
    }

    /// The version before which a name stood for another table than it does now. `None` if the catalog knows no such
    /// version, apart from the table's creation.
    #[doc(hidden)]
    pub fn named_since(&self, name: &str) -> Option<Timestamp> {
        let NameHistoryRow { table, since } = self.name_history(name)?;
        (self.named(name) == Some(table) && since != Timestamp::ZERO).then_some(since)
    }

    pub(super) fn name_history(&self, name: &str) -> Option<NameHistoryRow> {
        self.name_histories.get(name).map(|stored| stored.row)
    }

    /// The names whose recorded table has given them up before this time.
    #[doc(hidden)]
    pub fn names_released_before(&self, time_ms: u64) -> impl Iterator<Item = &str> {
        let older = self.name_histories.iter().filter(move |(_, stored)| stored.version.millis() < time_ms);
        older.filter(move |(name, stored)| self.named(name) != Some(stored.row.table)).map(|(name, _)| name.as_str())
    }

    /// The family and the owner of a table. `None` if it has never had either.
    #[doc(hidden)]
    pub fn locality(&self, table: TableId) -> Option<&LocalityRow> {
        self.localities.get(&table).map(|stored| &stored.row)
    }

    /// The tables whose drop, truncation, rename or replacement is in progress.
    pub fn fenced_tables(&self) -> impl Iterator<Item = TableId> {
        self.fences.keys().copied()
    }

    /// The request ids that earlier tables with this name may have applied. The catalog keeps them until they have expired.
    pub fn former_requests(&self, name: &str) -> Option<&SeenRequests> {
        self.former_requests.get(name).map(|stored| &*stored.row)
    }

    /// The names whose summary of former requests was written before this time.
    pub fn former_requests_before(&self, time_ms: u64) -> impl Iterator<Item = &str> {
        let older = self.former_requests.iter().filter(move |(_, stored)| stored.version.millis() < time_ms);
        older.map(|(name, _)| name.as_str())
    }

    /// Looks up a table that serves requests by its id.
    pub fn table(&self, id: TableId) -> Option<&Arc<TableEntry>> {
        self.tables.get(&id)
    }

    /// Looks up a table that serves requests by its name.
    pub fn table_by_name(&self, name: &str) -> Option<&Arc<TableEntry>> {
        self.by_name.get(name)
    }

    /// All tables that serve requests, ordered by id; the system table is the first.
    pub fn tables(&self) -> impl Iterator<Item = &Arc<TableEntry>> {
        self.tables.values()
    }

    /// Whether a table has this name. The table need not serve requests yet.
    pub fn name_is_taken(&self, name: &str) -> bool {
        self.names.contains_key(name)
    }

    /// The row of a table, in any state.
    pub fn descriptor(&self, id: TableId) -> Option<&TableDescriptor> {
        self.descriptors.get(&id).map(|stored| &stored.row)
    }

    /// The tables that are being dropped.
    pub fn dropping(&self) -> impl Iterator<Item = &TableDescriptor> {
        self.descriptors.values().map(|stored| &stored.row).filter(|table| table.state == TableState::Dropping)
    }

    /// The row of a shard.
    pub fn shard(&self, id: ShardId) -> Option<&Arc<ShardDescriptor>> {
        self.shards.get(&id).map(|stored| &stored.row)
    }

    /// The row of a shard whose table serves requests.
    pub fn serving(&self, id: ShardId) -> Option<&Arc<ShardDescriptor>> {
        self.shard(id)
            .filter(|shard| self.descriptor(shard.table).is_some_and(|table| table.state == TableState::Ready))
    }

    fn rows(&self) -> impl Iterator<Item = &Arc<ShardDescriptor>> {
        self.shards.values().map(|stored| &stored.row)
    }

    /// All shards of tables by id, including those of tables that do not serve requests. Carriers are left out.
    pub fn shards(&self) -> impl Iterator<Item = &Arc<ShardDescriptor>> {
        self.rows().filter(|shard| !shard.is_carrier())
    }

    /// All carriers by id.
    pub fn carriers(&self) -> impl Iterator<Item = &Arc<ShardDescriptor>> {
        self.rows().filter(|shard| shard.is_carrier())
    }

    /// The guests of a carrier by id.
    pub fn guests_of(&self, carrier: ShardId) -> impl Iterator<Item = &Arc<ShardDescriptor>> {
        self.rows().filter(move |shard| shard.carrier == Some(carrier))
    }

    /// The shards that have a Raft group by id: carriers, and shards that are not guests.
    pub fn groups(&self) -> impl Iterator<Item = &Arc<ShardDescriptor>> {
        self.rows().filter(|shard| shard.carrier.is_none())
    }

    /// The shards of one table by id, in any state of the table.
    pub fn shards_of(&self, table: TableId) -> impl Iterator<Item = &Arc<ShardDescriptor>> {
        self.shards().filter(move |shard| shard.table == table)
    }

    /// Whether the shard was dropped, or absorbed by a merge: its id was allocated, and it has no row. This is final. A
    /// shard that has no row yet does not count as dropped: it may be newer than this directory, or the child of a
    /// split that is not recorded yet.
    pub fn was_dropped(&self, shard: ShardId) -> bool {
        let is_parent = |parent: &Arc<ShardDescriptor>| parent.split.as_ref().is_some_and(|split| split.child == shard);
        shard.0 < self.next_id(Counter::Shard) && !self.shards.contains_key(&shard) && !self.shards().any(is_parent)
    }

    /// The replicas that the catalog places on a node's data directory, each with its shard. Guests have none of
    /// their own.
    pub fn shards_on(
        &self,
        node: NodeId,
        incarnation: Incarnation,
    ) -> impl Iterator<Item = (&Arc<ShardDescriptor>, ReplicaDescriptor)> {
        self.groups().flat_map(move |shard| {
            let here = move |replica: &&ReplicaDescriptor| replica.node == node && replica.incarnation == incarnation;
            shard.replicas.iter().filter(here).map(move |replica| (shard, *replica))
        })
    }

    /// Replicas placed on data directories that no longer exist, because the node now has a different one or was
    /// removed. Shards of tables that are being dropped are left out, because their replicas need no replacement.
    pub fn stale_replicas(&self) -> impl Iterator<Item = (&Arc<ShardDescriptor>, ReplicaDescriptor)> {
        let is_kept = |shard: &&Arc<ShardDescriptor>| {
            self.descriptor(shard.table).is_none_or(|table| table.state != TableState::Dropping)
        };
        self.groups().filter(is_kept).flat_map(|shard| {
            let stale = |replica: &&ReplicaDescriptor| {
                self.node(replica.node).is_none_or(|node| node.incarnation != replica.incarnation)
            };
            shard.replicas.iter().filter(stale).map(move |replica| (shard, *replica))
        })
    }

    /// Numbers of replicas and leaderships assigned to each node, including nodes without any.
    pub fn loads(&self) -> BTreeMap<NodeId, Load> {
        let mut loads: BTreeMap<NodeId, Load> = self.nodes.keys().map(|&id| (id, Load::default())).collect();
        for shard in self.shards() {
            for replica in &shard.replicas {
                loads.entry(replica.node).or_default().replicas += 1;
            }
            if let Some(leader) = shard.replicas.iter().find(|replica| replica.role == ReplicaRole::Voter) {
                loads.entry(leader.node).or_default().leaders += 1;
            }
        }
        loads
    }

    /// Whether a table was dropped. A table that this directory merely does not list may be new.
    pub fn is_dropped(&self, table: TableId) -> bool {
        match self.descriptor(table) {
            Some(row) => row.state == TableState::Dropping,
            None => u64::from(table.0) < self.next_id(Counter::Table),
        }
    }

    /// The next free id of a kind.
    pub fn next_id(&self, counter: Counter) -> u64 {
        self.counters.get(&counter).map_or(0, |stored| stored.row)
    }

    /// The version of a row; `None` if there is no such row.
    pub fn version(&self, key: &RowKey) -> Option<Timestamp> {
        match key {
            RowKey::Cluster => self.cluster.as_ref().map(|stored| stored.version),
            RowKey::Node(id) => self.nodes.get(id).map(|stored| stored.version),
            RowKey::Left(id) => self.left.get(id).map(|stored| stored.version),
            RowKey::Balancing => self.balancing.as_ref().map(|stored| stored.version),
            RowKey::Zones => self.zones.as_ref().map(|stored| stored.version),
            RowKey::Mirror => self.mirror.as_ref().map(|stored| stored.version),
            RowKey::WriteFloor => self.takeovers.as_ref().map(|stored| stored.version),
            RowKey::Recovery => self.recovery.as_ref().map(|stored| stored.version),
            RowKey::Level => self.level.as_ref().map(|stored| stored.version),
            RowKey::Hold(place) => self.holds.get(place).map(|stored| stored.version),
            RowKey::Link(name) => self.links.get(name).map(|stored| stored.version),
            RowKey::Rule(name) => self.rules.get(name).map(|stored| stored.version),
            RowKey::Setting(name) => self.settings.get(name).map(|stored| stored.version),
            RowKey::Access(path) => self.access.get(path).copied(),
            RowKey::Table(id) => self.descriptors.get(id).map(|stored| stored.version),
            RowKey::TableName(name) => self.names.get(name).map(|stored| stored.version),
            RowKey::Fence(id) => self.fences.get(id).copied(),
            RowKey::FormerRequests(name) => self.former_requests.get(name).map(|stored| stored.version),
            RowKey::NameHistory(name) => self.name_histories.get(name).map(|stored| stored.version),
            RowKey::History(id) => self.histories.get(id).map(|stored| stored.version),
            RowKey::Locality(id) => self.localities.get(id).map(|stored| stored.version),
            RowKey::Shard(_, id) => self.shards.get(id).map(|stored| stored.version),
            RowKey::Counter(counter) => self.counters.get(counter).map(|stored| stored.version),
        }
    }

    /// The id of the table with this name, whether or not the table serves requests yet.
    pub(super) fn named(&self, name: &str) -> Option<TableId> {
        self.names.get(name).map(|stored| stored.row)
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::super::rows::{NodeState, encode_row};
    use super::*;
    use crate::types::{Partitioning, Reason, ReplicaId};

    fn table(state: TableState) -> TableDescriptor {
        TableDescriptor {
            id: TableId(1),
            name: "orders".into(),
            partitioning: Partitioning::Hash,
            replication: 1,
            desired_replication: None,
            read_replicas: 0,
            read_replica_zone: None,
            view: None,
            set: None,
            history_ms: 0,
            default_ttl_ms: None,
            state,
        }
    }

    fn shard(number: u64, of: u32, node: u64) -> ShardDescriptor {
        let ranges = Layout::of(&table(TableState::Ready)).initial_ranges(of, &[]).expect("ranges");
        let (start, end) = &ranges[number as usize];
        let id = ReplicaId(100 + number);
        let replica =
            ReplicaDescriptor { id, node: NodeId(node), incarnation: Incarnation(node * 10), role: ReplicaRole::Voter };
        let range = (start.to_vec(), end.to_vec());
        ShardDescriptor {
            founders: vec![id],
            ..ShardDescriptor::new(ShardId(10 + number), TableId(1), range, vec![replica])
        }
    }

    type RowUpdate = (Bytes, Timestamp, Option<Bytes>);

    fn put<T: serde::Serialize>(key: RowKey, version: u64, row: &T) -> RowUpdate {
        (key.encode(), Timestamp(version), Some(encode_row(row)))
    }

    fn put_shard(version: u64, shard: &ShardDescriptor) -> RowUpdate {
        put(RowKey::Shard(shard.table, shard.id), version, shard)
    }

    fn two_shards() -> Directory {
        let changes = [
            put(RowKey::Table(TableId(1)), 1, &table(TableState::Ready)),
            put(RowKey::TableName("orders".into()), 1, &TableId(1)),
            put_shard(1, &shard(0, 2, 1)),
            put_shard(1, &shard(1, 2, 2)),
        ];
        Directory::empty().apply(changes).expect("a table")
    }

    #[test]
    fn a_table_serves_requests_only_after_all_its_shards_are_known() {
        let rows = [
            put(RowKey::Table(TableId(1)), 1, &table(TableState::Ready)),
            put_shard(1, &shard(0, 2, 1)),
            put(RowKey::TableName("orders".into()), 1, &TableId(1)),
        ];
        let partial = Directory::empty().apply(rows).expect("rows");
        assert!(partial.table(TableId(1)).is_none() && partial.table_by_name("orders").is_none());
        assert!(partial.name_is_taken("orders"));
        let whole = partial.apply([put_shard(2, &shard(1, 2, 2))]).expect("rows");
        let entry = whole.table_by_name("orders").expect("offered");
        assert_eq!(entry.shards.len(), 2);
        assert_eq!(whole.table(TableId(1)), Some(entry));
        assert_eq!(whole.tables().count(), 1);
        assert_eq!(whole.revision(), Timestamp(2));
        assert!(partial.table(TableId(1)).is_none(), "a directory never changes");
    }

    #[test]
    fn a_table_keeps_its_previous_shard_map_while_shard_rows_are_inconsistent() {
        let directory = two_shards();
        let gone = (RowKey::Shard(TableId(1), ShardId(11)).encode(), Timestamp(2), None);
        let torn = directory.apply([gone]).expect("rows");
        assert_eq!(torn.table(TableId(1)).expect("still offered").shards.len(), 2);
        assert!(torn.shard(ShardId(11)).is_none());
        let repaired = torn.apply([put_shard(3, &shard(0, 1, 1))]).expect("rows");
        assert_eq!(repaired.table_by_name("orders").expect("offered").shards.len(), 1);
    }

    #[test]
    fn a_table_being_dropped_refuses_requests_but_keeps_its_shards() {
        let dropped = [
            put(RowKey::Table(TableId(1)), 2, &table(TableState::Dropping)),
            (RowKey::TableName("orders".into()).encode(), Timestamp(2), None),
        ];
        let directory = two_shards().apply(dropped).expect("rows");
        assert!(directory.table(TableId(1)).is_none() && directory.table_by_name("orders").is_none());
        assert!(!directory.name_is_taken("orders"));
        assert_eq!(directory.dropping().map(|table| table.id).collect::<Vec<_>>(), [TableId(1)]);
        assert_eq!(directory.shards_of(TableId(1)).count(), 2);
        assert_eq!(directory.stale_replicas().count(), 0, "they need no replacement");
    }

    #[test]
    fn the_catalog_cache_ignores_outdated_and_repeated_changes() {
        let directory = two_shards().apply([put_shard(5, &shard(1, 2, 3))]).expect("rows");
        let again = directory.apply([put_shard(1, &shard(1, 2, 2)), put_shard(5, &shard(1, 2, 9))]).expect("rows");
        assert_eq!(again.shard(ShardId(11)).expect("known").replicas[0].node, NodeId(3));
        let deleted_before = (RowKey::Shard(TableId(1), ShardId(11)).encode(), Timestamp(4), None);
        assert!(again.apply([deleted_before]).expect("rows").shard(ShardId(11)).is_some());
        assert_eq!(again.version(&RowKey::Shard(TableId(1), ShardId(11))), Some(Timestamp(5)));
    }

    #[test]
    fn errors_about_invalid_catalog_rows_name_the_key() {
        for (change, what) in [
            (put(RowKey::Node(NodeId(1)), 2, &7), "node/00000000000000000001"),
            (put(RowKey::Table(TableId(2)), 2, &table(TableState::Ready)), "table/0000000002"),
            (put(RowKey::Shard(TableId(1), ShardId(1)), 2, &shard(0, 2, 1)), "shard/0000000001"),
            ((Bytes::from_static(b"node/x"), Timestamp(2), None), "node/x"),
        ] {
            let error = two_shards().apply([change]).expect_err(what);
            assert_eq!(error.reason, Reason::Corruption);
            assert!(error.message.contains(what), "{error}");
        }
        let unknown = put_shard(2, &shard(0, 2, 1));
        let directory =
            two_shards().apply([(Bytes::from_static(b"view/1"), Timestamp(9), unknown.2)]).expect("newer kind");
        assert_eq!(directory.revision(), Timestamp(9));
    }

    #[test]
    fn a_shard_missing_in_the_catalog_counts_as_dropped_only_if_its_id_was_allocated() {
        let directory = two_shards().apply([put(RowKey::Counter(Counter::Shard), 2, &12u64)]).expect("rows");
        assert!(directory.was_dropped(ShardId(9)));
        assert!(!directory.was_dropped(ShardId(11)), "it is there");
        assert!(!directory.was_dropped(ShardId(12)), "its row may not have arrived yet");
        assert!(!Directory::empty().was_dropped(ShardId(0)));
    }

    #[test]
    fn replacing_the_data_directory_of_a_node_makes_its_replicas_stale() {
        let node = |incarnation| NodeRow {
            id: NodeId(1),
            incarnation: Incarnation(incarnation),
            address: String::new(),
            http_address: String::new(),
            zone: String::new(),
            version: String::new(),
            joined_ms: 0,
            standing: NodeState::Serving,
        };
        let directory = two_shards().apply([put(RowKey::Node(NodeId(1)), 2, &node(10))]).expect("rows");
        let on = |node, incarnation| -> Vec<ShardId> {
            directory.shards_on(NodeId(node), Incarnation(incarnation)).map(|(shard, _)| shard.id).collect()
        };
        assert_eq!(on(1, 10), [ShardId(10)]);
        assert_eq!(on(1, 11), []);
        assert_eq!(directory.loads()[&NodeId(1)], Load { replicas: 1, leaders: 1 });
        // Node 2 has no row, so its replica is stale.
        let stale = |directory: &Directory| -> Vec<NodeId> {
            directory.stale_replicas().map(|(_, replica)| replica.node).collect()
        };
        assert_eq!(stale(&directory), [NodeId(2)]);
        let wiped = directory.apply([put(RowKey::Node(NodeId(1)), 3, &node(11))]).expect("rows");
        assert_eq!(stale(&wiped), [NodeId(1), NodeId(2)]);
    }
}
