//! Keys and values of the system table's rows.

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::types::{
    ClusterId, Error, Incarnation, Level, NodeId, Reason, ReplicaId, Result, ShardId, TableId, Timestamp,
};

/// Names a row of the system table.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum RowKey {
    /// The cluster itself: [`ClusterRow`].
    Cluster,
    /// One node: [`NodeRow`].
    Node(NodeId),
    /// A node that was decommissioned: [`LeftRow`].
    Left(NodeId),
    /// Whether automatic balancing is paused: [`BalancingRow`].
    Balancing,
    /// The last recovery from a lost quorum: [`RecoveryRow`].
    Recovery,
    /// The feature level of the cluster: [`LevelRow`].
    Level,
    /// History that is kept for the backups in one place: [`HoldRow`].
    Hold(String),
    /// One [`Rule`](crate::types::Rule).
    Rule(String),
    /// A part of the [`Policy`](crate::access::Policy): `settings`, or `role/`, `user/` or `token/` with a name.
    Access(String),
    /// One table: [`TableDescriptor`](crate::types::TableDescriptor).
    Table(TableId),
    /// The name of a table that serves requests. The row contains the id.
    TableName(String),
    /// Where the history of a table begins: [`HistoryRow`].
    History(TableId),
    /// One shard of a table: [`ShardDescriptor`](crate::types::ShardDescriptor).
    Shard(TableId, ShardId),
    /// The next free id of a kind: a number.
    Counter(Counter),
    /// One link: [`LinkRow`](crate::types::LinkRow).
    Link(String),
    /// The evacuations and the preferred zone: [`ZonesRow`](super::ZonesRow).
    Zones,
    /// The value of one configuration key for all nodes: a string.
    Setting(String),
    /// The cluster's part in a pair of clusters: [`MirrorRow`](crate::types::MirrorRow).
    Mirror,
    /// The bounds from the last takeover, and the times as a mirror: [`Takeovers`](crate::types::Takeovers).
    WriteFloor,
    /// A table is about to give up its name. The row contains that name, and its version is the fence of the shards.
    Fence(TableId),
    /// The request ids that the former tables of a name have seen: [`SeenRequests`](super::SeenRequests).
    FormerRequests(String),
    /// The family and the owner of a table.
    Locality(TableId),
    /// The last table that had a name, and since when.
    NameHistory(String),
}

/// Kinds of ids that the catalog allocates. No id is allocated twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Counter {
    /// Ids of tables.
    Table,
    /// Ids of shards.
    Shard,
    /// Ids of replicas, shared by all groups.
    Replica,
}

impl Counter {
    /// All kinds.
    pub const ALL: [Counter; 3] = [Counter::Table, Counter::Shard, Counter::Replica];

    fn name(self) -> &'static str {
        match self {
            Counter::Table => "table",
            Counter::Shard => "shard",
            Counter::Replica => "replica",
        }
    }
}

impl RowKey {
    /// The key in the system table.
    pub fn encode(&self) -> Bytes {
        // Numbers are padded to their full width, so that keys are ordered by id.
        Bytes::from(match self {
            RowKey::Cluster => "cluster".to_owned(),
            RowKey::Node(id) => format!("node/{:020}", id.0),
            RowKey::Left(id) => format!("left/{:020}", id.0),
            RowKey::Balancing => "balancing".to_owned(),
            RowKey::Zones => "zones".to_owned(),
            RowKey::Mirror => "mirror".to_owned(),
            RowKey::WriteFloor => "write_floor".to_owned(),
            RowKey::Recovery => "recovery".to_owned(),
            RowKey::Level => "level".to_owned(),
            RowKey::Hold(place) => format!("hold/{place}"),
            RowKey::Link(name) => format!("link/{name}"),
            RowKey::Rule(name) => format!("rule/{name}"),
            RowKey::Setting(key) => format!("setting/{key}"),
            RowKey::Access(path) => format!("access/{path}"),
            RowKey::Table(id) => format!("table/{:010}", id.0),
            RowKey::TableName(name) => format!("table_name/{name}"),
            RowKey::Fence(id) => format!("fence/{:010}", id.0),
            RowKey::FormerRequests(name) => format!("former_requests/{name}"),
            RowKey::NameHistory(name) => format!("name_history/{name}"),
            RowKey::History(id) => format!("history/{:010}", id.0),
            RowKey::Locality(id) => format!("locality/{:010}", id.0),
            RowKey::Shard(table, id) => format!("shard/{:010}/{:020}", table.0, id.0),
            RowKey::Counter(counter) => format!("counter/{}", counter.name()),
        })
    }

    /// The row that a key of the system table names; `None` for a kind of row that this version does not know.
    ///
    /// Errors: `CORRUPTION` for a key of a known kind whose format differs from that of [`RowKey::encode`].
    pub fn parse(key: &[u8]) -> Result<Option<RowKey>> {
        let broken = || {
            let key = key.escape_ascii();
            Error::new(
                Reason::Corruption,
                format!("the system table holds a key that no version of Trivet writes: {key}"),
            )
        };

        let Ok(text) = std::str::from_utf8(key) else {
            return Ok(None);
        };
        let (kind, rest) = text.split_once('/').unwrap_or((text, ""));
        let parsed = match kind {
            "cluster" => Some(RowKey::Cluster),
            "node" => rest.parse().ok().map(|id| RowKey::Node(NodeId(id))),
            "left" => rest.parse().ok().map(|id| RowKey::Left(NodeId(id))),
            "balancing" => Some(RowKey::Balancing),
            "zones" => Some(RowKey::Zones),
            "mirror" => Some(RowKey::Mirror),
            "write_floor" => Some(RowKey::WriteFloor),
            "recovery" => Some(RowKey::Recovery),
            "level" => Some(RowKey::Level),
            "hold" => Some(RowKey::Hold(rest.to_owned())),
            "link" => Some(RowKey::Link(rest.to_owned())),
            "rule" => Some(RowKey::Rule(rest.to_owned())),
            "setting" => Some(RowKey::Setting(rest.to_owned())),
            "access" => Some(RowKey::Access(rest.to_owned())),
            "table" => rest.parse().ok().map(|id| RowKey::Table(TableId(id))),
            "table_name" => Some(RowKey::TableName(rest.to_owned())),
            "fence" => rest.parse().ok().map(|id| RowKey::Fence(TableId(id))),
            "former_requests" => Some(RowKey::FormerRequests(rest.to_owned())),
            "name_history" => Some(RowKey::NameHistory(rest.to_owned())),
            "history" => rest.parse().ok().map(|id| RowKey::History(TableId(id))),
            "locality" => rest.parse().ok().map(|id| RowKey::Locality(TableId(id))),
            "shard" => rest.split_once('/').and_then(|(table, shard)| {
                Some(RowKey::Shard(TableId(table.parse().ok()?), ShardId(shard.parse().ok()?)))
            }),
            "counter" => match Counter::ALL.into_iter().find(|counter| counter.name() == rest) {
                Some(counter) => Some(RowKey::Counter(counter)),
                None => return Ok(None),
            },
            _ => return Ok(None),
        };

        // Only the canonical form is valid, so that no row has two keys.
        let parsed = parsed.ok_or_else(broken)?;
        if parsed.encode() == key { Ok(Some(parsed)) } else { Err(broken()) }
    }
}

/// The identity of the cluster, written once at the bootstrap.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ClusterRow {
    /// A random id, drawn when the cluster was bootstrapped.
    pub id: ClusterId,
    /// When the cluster was bootstrapped, in milliseconds since 1970.
    pub created_ms: u64,
}

/// A member of the cluster. The node updates its addresses, zone and version when it joins again.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct NodeRow {
    /// The node's id, chosen by its operator.
    pub id: NodeId,
    /// Identifies the node's data directory.
    pub incarnation: Incarnation,
    /// Address of the node's gRPC server, host:port.
    pub address: String,
    /// Address of the node's HTTP server, host:port.
    pub http_address: String,
    /// The node's failure zone. The replicas of a shard are placed in distinct zones if there are enough zones.
    pub zone: String,
    /// The version of Trivet that the node runs.
    pub version: String,
    /// When this data directory joined, in milliseconds since 1970.
    pub joined_ms: u64,
    /// The state that the operator requested.
    #[serde(default, skip_serializing_if = "NodeState::is_serving")]
    pub standing: NodeState,
}

/// The desired state of a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NodeState {
    /// The node holds its share of the replicas.
    #[default]
    Serving,
    /// The node holds no replicas until one is needed to replace a replica on a lost or draining node.
    Spare,
    /// The node's replicas move to other nodes.
    Draining,
}

impl NodeState {
    /// Whether this is the ordinary state.
    pub fn is_serving(&self) -> bool {
        *self == NodeState::Serving
    }

    /// The state with this name; `INVALID_REQUEST` if there is none.
    pub fn named(name: &str) -> Result<NodeState> {
        let all = [NodeState::Serving, NodeState::Spare, NodeState::Draining];
        all.into_iter()
            .find(|state| state.as_str() == name)
            .ok_or_else(|| Error::invalid(format!("'{name}' is not a state of a node: use serving, spare or draining")))
    }

    /// The name in commands and reports.
    pub fn as_str(self) -> &'static str {
        match self {
            NodeState::Serving => "serving",
            NodeState::Spare => "spare",
            NodeState::Draining => "draining",
        }
    }
}

/// A node that was decommissioned: its data directory must not come back.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct LeftRow {
    /// Identifies the node's data directory.
    pub incarnation: Incarnation,
    /// When the node was decommissioned, in milliseconds since 1970.
    pub left_ms: u64,
}

/// Whether automatic balancing is paused. Without this row, it is not paused.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct BalancingRow {
    /// True while automatic balancing is paused.
    pub paused: bool,
}

/// The feature level of the cluster. Without this row, it is the first one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct LevelRow {
    /// The level whose features the cluster may use.
    pub level: Level,
    /// The level to which the cluster is being raised. Nodes whose builds do not know it cannot join any more.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<Level>,
}

impl LevelRow {
    /// The level that the build of every node has to know.
    pub fn required(&self) -> Level {
        self.next.unwrap_or(self.level)
    }
}

/// Where the history of a table begins. Tables that builds up to 0.3.0 created have no such row.
///
/// The row is written again when the table takes the place of another one. So the version of the row says since when
/// the table's name stands for it. It is no field of the table's row, which older builds would write without it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct HistoryRow {
    /// When the table was created. All its versions are later.
    pub created: Timestamp,
    /// Whether the table has taken the place of another one at the version of this row: it was restored or rebuilt, or
    /// truncated at a moment that `created` does not tell.
    #[serde(default)]
    pub replaces: bool,
}

/// The last table that has taken or given up a name behind a fence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(super) struct NameHistoryRow {
    /// The table.
    pub table: TableId,
    /// Before this version, the name stood for another table. Zero if the table's whole history counts for the name.
    pub since: Timestamp,
}

/// The family and the owner of a hash table. The row stays until the table is dropped, also without either: a shard of
/// such a table may still have local views.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[non_exhaustive]
pub struct LocalityRow {
    /// Tables with the same value form a family. The value comes from the ids of tables, but no table has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub family: Option<TableId>,
    /// The path of the field that names the owner of a document, such as `user_id`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<String>,
}

/// History that is kept beyond the history windows of tables, because a backup still needs it.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct HoldRow {
    /// The tables that the backup copies.
    pub tables: Vec<TableId>,
    /// The version from which the history is kept.
    pub from: Timestamp,
    /// The hold has no effect after this time, in milliseconds since 1970.
    pub until_ms: u64,
    /// Whether a next backup is expected before `until_ms`.
    pub awaits_next: bool,
}

/// A recovery from a lost quorum: the nodes that were given up, and the steps that are still open. Every node that took
/// part in the recovery also stores this row.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct RecoveryRow {
    /// Id of the recovery.
    pub id: u64,
    /// When the recovery was planned, in milliseconds since 1970.
    pub made_ms: u64,
    /// The data directories given up in this recovery and in former ones. None of them may come back.
    pub lost: Vec<LostNode>,
    /// The recovered shards whose rows do not name the surviving replica yet.
    pub shards: Vec<RecoveredShard>,
    /// The shards without any surviving replica, from this recovery and former ones. They need no further step.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gone: Vec<ShardId>,
    /// The lowest ids of tables, shards and replicas that may be allocated from now on. The lost part of the catalog
    /// may have allocated lower ones.
    pub next_ids: NextIds,
}

/// A node that was given up in a recovery.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct LostNode {
    /// The id that the node had.
    pub node: NodeId,
    /// Identifies the node's data directory.
    pub incarnation: Incarnation,
    /// The node's last known address.
    pub address: String,
}

/// A shard that continues from one replica.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct RecoveredShard {
    /// The shard, which keeps its id.
    pub shard: ShardId,
    /// The surviving replica, under its new id: the only member of the group.
    pub heir: RecoveredReplica,
    /// For shard 0 only: the empty replicas created on the other surviving nodes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub others: Vec<RecoveredReplica>,
    /// Whether the shard was being merged into a left neighbour of which no replica survives. The shard then continues
    /// on its own, even if it was sealed for the merge.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub released: bool,
}

/// A replica created in a recovery.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct RecoveredReplica {
    /// The replica's id. No other replica has ever had it.
    pub id: ReplicaId,
    /// The surviving node that hosts the replica.
    pub node: NodeId,
    /// Identifies the node's data directory.
    pub incarnation: Incarnation,
}

/// The lowest ids that may be allocated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct NextIds {
    /// The next table id.
    pub table: u64,
    /// The next shard id.
    pub shard: u64,
    /// The next replica id.
    pub replica: u64,
}

impl RecoveryRow {
    /// Returns this recovery with the entries of the previous one added: its lost nodes, its shards without a replica,
    /// and its open shards.
    pub fn after(&self, before: &RecoveryRow) -> RecoveryRow {
        let mut merged = self.clone();
        let forgotten = before.lost.iter().filter(|lost| !self.lost.contains(lost));
        merged.lost.extend(forgotten.cloned());

        let done = |shard: &RecoveredShard| self.shards.iter().any(|mine| mine.shard == shard.shard);
        merged
            .shards
            .extend(before.shards.iter().filter(|shard| !done(shard) && !self.gone.contains(&shard.shard)).cloned());
        merged.gone.extend(before.gone.iter().filter(|shard| !self.gone.contains(shard)));

        let mine = self.next_ids;
        let theirs = before.next_ids;
        merged.next_ids = NextIds {
            table: mine.table.max(theirs.table),
            shard: mine.shard.max(theirs.shard),
            replica: mine.replica.max(theirs.replica),
        };
        merged
    }

    /// The open entry of a shard whose row does not name the surviving replica yet. `None` if there is no such entry.
    pub fn of(&self, shard: ShardId) -> Option<&RecoveredShard> {
        self.shards.iter().find(|recovered| recovered.shard == shard)
    }

    /// Whether the recovery matters for a shard: the shard continues from one replica that its row does not name yet,
    /// or no replica of it survives.
    pub fn concerns(&self, shard: ShardId) -> bool {
        self.of(shard).is_some() || self.gone.contains(&shard)
    }

    /// Whether a data directory was given up.
    pub fn has_lost(&self, node: NodeId, incarnation: Incarnation) -> bool {
        self.lost.iter().any(|lost| lost.node == node && lost.incarnation == incarnation)
    }
}

/// Encodes the value of a row.
pub fn encode_row<T: Serialize>(row: &T) -> Bytes {
    Bytes::from(serde_json::to_vec(row).expect("rows are plain data with text keys, which JSON always holds"))
}

/// Decodes a row.
///
/// Errors: `CORRUPTION` if the value is not valid; the message names the key.
pub fn decode_row<T: DeserializeOwned>(key: &RowKey, value: &[u8]) -> Result<T> {
    serde_json::from_slice(value).map_err(|error| corrupt(key, &error.to_string()))
}

pub(super) fn corrupt(key: &RowKey, what: &str) -> Error {
    let key = key.encode();
    Error::new(Reason::Corruption, format!("the system table's row {} cannot be used: {what}", key.escape_ascii()))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn catalog_row_keys_have_a_fixed_format() {
        for (key, text) in [
            (RowKey::Cluster, "cluster"),
            (RowKey::Node(NodeId(7)), "node/00000000000000000007"),
            (RowKey::Node(NodeId(u64::MAX)), "node/18446744073709551615"),
            (RowKey::Table(TableId(3)), "table/0000000003"),
            (RowKey::TableName("a.b-c".into()), "table_name/a.b-c"),
            (RowKey::History(TableId(7)), "history/0000000007"),
            (RowKey::Locality(TableId(7)), "locality/0000000007"),
            (RowKey::Left(NodeId(7)), "left/00000000000000000007"),
            (RowKey::Balancing, "balancing"),
            (RowKey::Zones, "zones"),
            (RowKey::Mirror, "mirror"),
            (RowKey::WriteFloor, "write_floor"),
            (RowKey::Fence(TableId(7)), "fence/0000000007"),
            (RowKey::FormerRequests("a".into()), "former_requests/a"),
            (RowKey::NameHistory("a".into()), "name_history/a"),
            (RowKey::Recovery, "recovery"),
            (RowKey::Level, "level"),
            (RowKey::Hold("s3://a/b".into()), "hold/s3://a/b"),
            (RowKey::Link("orders-out".into()), "link/orders-out"),
            (RowKey::Rule("new-cart".into()), "rule/new-cart"),
            (RowKey::Setting("split.mb".into()), "setting/split.mb"),
            (RowKey::Shard(TableId(3), ShardId(12)), "shard/0000000003/00000000000000000012"),
            (RowKey::Counter(Counter::Replica), "counter/replica"),
        ] {
            assert_eq!(key.encode(), text);
            assert_eq!(RowKey::parse(text.as_bytes()), Ok(Some(key)));
        }
    }

    #[test]
    fn catalog_rows_of_unknown_kinds_are_ignored_and_malformed_keys_are_refused() {
        for key in [&b"view/7"[..], b"counter/view", b"switch", b"\xFF", b""] {
            assert_eq!(RowKey::parse(key), Ok(None), "{}", key.escape_ascii());
        }
        for key in [
            "node/7",
            "node/",
            "node/-0000000000000000001",
            "cluster/",
            "table/00000000003",
            "shard/0000000003",
            "shard/3/4",
        ] {
            assert_eq!(RowKey::parse(key.as_bytes()).expect_err(key).reason, Reason::Corruption);
        }
    }

    #[test]
    fn catalog_rows_may_have_unknown_fields_but_must_have_all_required_ones() {
        let row: ClusterRow =
            decode_row(&RowKey::Cluster, br#"{"id":1,"created_ms":2,"motto":"hot"}"#).expect("a newer row");
        assert_eq!(row, ClusterRow { id: ClusterId(1), created_ms: 2 });
        let error = decode_row::<ClusterRow>(&RowKey::Cluster, br#"{"id":1}"#).expect_err("incomplete");
        assert_eq!(error.reason, Reason::Corruption);
        assert!(error.message.contains("cluster") && error.message.contains("created_ms"), "{error}");
    }

    fn keys() -> impl Strategy<Value = RowKey> {
        prop_oneof![
            Just(RowKey::Cluster),
            any::<u64>().prop_map(|id| RowKey::Node(NodeId(id))),
            any::<u64>().prop_map(|id| RowKey::Left(NodeId(id))),
            Just(RowKey::Balancing),
            Just(RowKey::Recovery),
            Just(RowKey::Level),
            "[a-z/:.]{1,12}".prop_map(RowKey::Hold),
            "[a-z.-]{1,12}".prop_map(RowKey::Rule),
            "[a-z.-]{1,12}".prop_map(RowKey::Link),
            any::<u32>().prop_map(|id| RowKey::Table(TableId(id))),
            "[a-z0-9_./-]{1,12}".prop_map(RowKey::TableName),
            (any::<u32>(), any::<u64>()).prop_map(|(table, id)| RowKey::Shard(TableId(table), ShardId(id))),
            proptest::sample::select(Counter::ALL.to_vec()).prop_map(RowKey::Counter),
        ]
    }

    proptest! {
        #[test]
        fn catalog_row_keys_survive_encoding_and_parsing(key in keys()) {
            prop_assert_eq!(RowKey::parse(&key.encode())?, Some(key));
        }

        #[test]
        fn catalog_rows_of_the_same_kind_are_sorted_by_id(one: u64, two: u64, table: u32) {
            let node = |id| RowKey::Node(NodeId(id)).encode();
            let shard = |id| RowKey::Shard(TableId(table), ShardId(id)).encode();
            prop_assert_eq!(node(one).cmp(&node(two)), one.cmp(&two));
            prop_assert_eq!(shard(one).cmp(&shard(two)), one.cmp(&two));
        }
    }
}
