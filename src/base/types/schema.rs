//! Descriptors of tables, views, shards and replicas in the catalog.

use std::time::Duration;

use super::{
    Edition, Epoch, Error, Incarnation, Migration, NodeId, Reason, ReplicaId, Result, SetMember, ShardId, TableId,
};

/// Longest table name, in bytes.
pub const TABLE_NAME_BYTES_MAX: usize = 128;
/// The name of the table of a queue begins with this.
pub const QUEUE_TABLE_PREFIX: &str = "queue.";

/// Retry delay for clients that read a retired view.
const RETIRED_RETRY: Duration = Duration::from_secs(1);

/// Checks a table name: 1 to [`TABLE_NAME_BYTES_MAX`] characters of `a-z A-Z 0-9 _ - .`, the first a letter or a digit.
/// Other characters would be awkward in a shell, a URL, a path or a metric label.
pub fn check_table_name(name: &str) -> Result<()> {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-' | b'.');
    let begins_well = name.bytes().next().is_some_and(|byte| byte.is_ascii_alphanumeric());
    if begins_well && name.len() <= TABLE_NAME_BYTES_MAX && name.bytes().all(plain) {
        return Ok(());
    }
    Err(Error::invalid(format!(
        "a table's name is 1 to {TABLE_NAME_BYTES_MAX} letters, digits, '_', '-' or '.', and begins with a letter or a \
         digit"
    )))
}

/// The table that a request names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TableRef<'a> {
    /// The table's name.
    pub name: &'a str,
    /// The table's id, if known. It distinguishes the table from a dropped one with the same name.
    pub id: Option<TableId>,
}

impl<'a> From<&'a str> for TableRef<'a> {
    fn from(name: &'a str) -> TableRef<'a> {
        TableRef { name, id: None }
    }
}

/// How a table's keys are ordered and divided into shards.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Partitioning {
    /// The tag of a key determines its slot, one of 65,536. Shards own ranges of slots.
    Hash,
    /// Keys are stored in their own order. Shards own ranges of keys.
    Range {
        /// If set, keys that agree up to this delimiter form a group. A group always lies in one shard, so a batch can
        /// change several of its keys atomically.
        group_delimiter: Option<String>,
    },
}

/// Whether a table serves requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum TableState {
    /// The table serves requests.
    Ready,
    /// Being dropped: its shards are being removed. Its id is never reused.
    Dropping,
}

/// A table's row in the catalog.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct TableDescriptor {
    /// The table's id, never reused.
    pub id: TableId,
    /// The table's name, unique among the tables that serve requests.
    pub name: String,
    /// How the table's keys are ordered and divided into shards.
    pub partitioning: Partitioning,
    /// Number of voters that each shard was created with. More are added when nodes join, up to `desired_replication`.
    /// Only those additional voters can be removed without a replacement.
    pub replication: u32,
    /// Desired number of voters per shard, reached once there are enough nodes. None in rows written by a build without
    /// this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub desired_replication: Option<u32>,
    /// Learners per shard, which serve reads and do not vote.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub read_replicas: u32,
    /// Preferred zone of the read replicas. Nodes of other zones are used if that zone has too few nodes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub read_replica_zone: Option<String>,
    /// How long replaced versions stay readable, in milliseconds.
    pub history_ms: u64,
    /// Time to live, in milliseconds, of the puts and new counters that name none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub default_ttl_ms: Option<u64>,
    /// Whether the table serves requests or is being dropped.
    pub state: TableState,
    /// Definition and state of the view, if the table is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub view: Option<ViewDescriptor>,
    /// The set that the table or view belongs to, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set: Option<SetMember>,
}

/// The field in which a view with `with_changed_ms` reads when a document was written.
pub const CHANGED_FIELD: &str = "trivet_changed_ms";

/// Definition and state of a view. Only view maintenance writes to its rows.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ViewDescriptor {
    /// The definition in its canonical form.
    pub definition: String,
    /// The view's source tables in the order of the definition, and then the other tables that it joins or fetches.
    pub sources: Vec<TableId>,
    /// Whether the view is complete: it was built, then compared with its sources, and matched them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ready: bool,
    /// Whether the view is being rebuilt because changes that it needed were trimmed from the history of its sources.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub rebuilding: bool,
    /// Whether an operator has paused the maintenance of the view.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub paused: bool,
    /// The view that this one replaces. This view takes the name of the replaced one when it is ready.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<TableId>,
    /// Edition of the rules by which documents become rows of the view.
    #[serde(default, skip_serializing_if = "Edition::is_first")]
    pub edition: Edition,
    /// The state of the view's migration to a newer edition, if it has had one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub migration: Option<Migration>,
    /// Whether the view has cuts by default, although its definition does not ask for them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub default_cuts: bool,
}

impl ViewDescriptor {
    /// Whether the view follows its sources: it is neither paused nor of a retired edition.
    pub fn is_maintained(&self) -> bool {
        !self.paused && !self.edition.is_retired()
    }

    /// Whether the view is a replacement that the cluster has begun by itself.
    pub fn is_automatic(&self) -> bool {
        self.replaces.is_some() && self.migration == Some(Migration::Automatic)
    }

    /// Whether the view advances from one snapshot of its tables to the next. Each read asks this, so it does not parse.
    pub fn has_cuts(&self) -> bool {
        self.default_cuts || self.definition.ends_with(r#","whole_transactions":true}"#)
    }
}

/// A replica's role in its group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReplicaRole {
    /// Votes and counts for the quorum.
    Voter,
    /// Receives the log but does not vote: a read replica or a future voter.
    Learner,
}

/// A desired member of a shard's group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ReplicaDescriptor {
    /// The replica's id in the group, never reused.
    pub id: ReplicaId,
    /// The node that hosts the replica.
    pub node: NodeId,
    /// Incarnation of the data directory that contains the replica. If the node is wiped, its new directory has a
    /// different incarnation, so it is clear that this replica is gone.
    pub incarnation: Incarnation,
    /// Voter or learner.
    pub role: ReplicaRole,
}

/// Desired state of a shard: a range, an epoch and the members. The shard's own log is authoritative.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ShardDescriptor {
    /// The shard's id, never reused.
    pub id: ShardId,
    /// The shard's table, or [`TableId::CARRIERS`] for a carrier.
    pub table: TableId,
    /// First encoded key of the shard's range.
    #[serde(with = "hex_bytes")]
    pub start: Vec<u8>,
    /// First encoded key after the shard's range.
    #[serde(with = "hex_bytes")]
    pub end: Vec<u8>,
    /// The shard's epoch, which increases with every change of the range.
    pub epoch: Epoch,
    /// The desired members. The first voter is the preferred leader of a new shard.
    pub replicas: Vec<ReplicaDescriptor>,
    /// The members that bootstrap the group. All others join as learners. Empty if a split created the shard, because
    /// its group then starts with all members at once.
    pub founders: Vec<ReplicaId>,
    /// Whether the group has started. From then on, no node bootstraps it, and its members may differ from the
    /// founders.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub founded: bool,
    /// The split in progress, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub split: Option<SplitIntent>,
    /// Whether an automatic split created the shard, so that an automatic merge may undo it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unasked: bool,
    /// The merge with the adjacent shard on the right, if one is in progress.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub merge: Option<MergeIntent>,
    /// The adjacent shard on the left that this one is being merged into, or the carrier that it is joining.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub merging_into: Option<ShardId>,
    /// The carrier whose guest the shard is. A guest has no group of its own: its replicas are those of the carrier.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub carrier: Option<ShardId>,
    /// Number of times that the shard has left a carrier. The shard gets a new Raft group each time.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub generation: u32,
    /// For a carrier: the change of its guests that is in progress, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exchange: Option<ExchangeIntent>,
}

/// A change of a carrier's guests that is in progress.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ExchangeIntent {
    /// The epoch at which the joining shards are sealed, as in [`MergeIntent::sealed`]. The carrier gets this epoch if
    /// the change is aborted, and the next one if it is done.
    pub sealed: Epoch,
    /// The shards that become guests.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub joining: Vec<ShardId>,
    /// The guests that get groups of their own, each with the desired members of its group.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub leaving: Vec<(ShardId, Vec<ReplicaDescriptor>)>,
}

/// A split in progress. It ends when both resulting shards are in the catalog.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct SplitIntent {
    /// The encoded key at which the right part begins.
    #[serde(with = "hex_bytes")]
    pub at: Vec<u8>,
    /// The shard that gets the right part.
    pub child: ShardId,
    /// The child's initial members: one on the node of each member of the parent, with the same role.
    pub replicas: Vec<ReplicaDescriptor>,
    /// Whether the split is automatic.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unasked: bool,
}

/// A merge in progress, of a shard with the adjacent shard on the right. It starts by moving the right shard's replicas
/// to the nodes of the left one. It ends when the left shard owns both ranges in the catalog.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct MergeIntent {
    /// The right shard, which the left one absorbs.
    pub right: ShardId,
    /// The epoch that the right shard gets when it is sealed. It is higher than all earlier epochs of both shards, and
    /// the merged shard gets the next higher one. So if a replica of the left shard has a higher epoch than this, it
    /// has absorbed the right shard.
    pub sealed: Epoch,
}

impl ShardDescriptor {
    /// A shard at epoch 1 that owns the encoded keys `[start, end)`, without a split or merge in progress.
    pub fn new(
        id: ShardId,
        table: TableId,
        (start, end): (Vec<u8>, Vec<u8>),
        replicas: Vec<ReplicaDescriptor>,
    ) -> ShardDescriptor {
        ShardDescriptor {
            id,
            table,
            start,
            end,
            epoch: Epoch(1),
            replicas,
            founders: Vec::new(),
            founded: false,
            split: None,
            unasked: false,
            merge: None,
            merging_into: None,
            carrier: None,
            generation: 0,
            exchange: None,
        }
    }

    /// Whether a split, a merge or a change of guests is in progress.
    pub fn is_changing(&self) -> bool {
        self.split.is_some() || self.merge.is_some() || self.merging_into.is_some() || self.exchange.is_some()
    }

    /// Whether this is the row of a carrier.
    pub fn is_carrier(&self) -> bool {
        self.table == TableId::CARRIERS
    }

    /// Whether the shard owns `encoded`.
    pub fn contains(&self, encoded: &[u8]) -> bool {
        self.start.as_slice() <= encoded && encoded < self.end.as_slice()
    }

    /// The desired replica on `node`, if there is one.
    pub fn replica_on(&self, node: NodeId) -> Option<&ReplicaDescriptor> {
        self.replicas.iter().find(|replica| replica.node == node)
    }

    /// The nodes of the desired voters.
    pub fn voter_nodes(&self) -> impl Iterator<Item = NodeId> {
        self.replicas.iter().filter(|replica| replica.role == ReplicaRole::Voter).map(|replica| replica.node)
    }
}

impl TableDescriptor {
    /// Desired number of voters per shard, reached once there are enough nodes.
    pub fn desired_voters(&self) -> u32 {
        self.desired_replication.unwrap_or(self.replication)
    }

    /// Whether this is a view [with cuts](ViewDescriptor::has_cuts).
    pub fn has_cuts(&self) -> bool {
        self.view.as_ref().is_some_and(ViewDescriptor::has_cuts)
    }

    /// Whether this is an [automatic](ViewDescriptor::is_automatic) replacement of a view.
    pub fn is_automatic(&self) -> bool {
        self.view.as_ref().is_some_and(ViewDescriptor::is_automatic)
    }

    /// Whether this is a view of a [retired](Edition::is_retired) edition.
    pub fn is_retired(&self) -> bool {
        self.view.as_ref().is_some_and(|view| view.edition.is_retired())
    }

    /// Refuses a retired view. Its rows no longer follow their sources, and this build cannot decode all their keys.
    pub fn check_not_retired(&self) -> Result<()> {
        let name = &self.name;
        let text = match self.view.as_ref().filter(|view| view.edition.is_retired()).map(|view| &view.migration) {
            None => return Ok(()),
            Some(Some(Migration::Stopped { .. })) => format!(
                "the view {name} could not be rebuilt after an upgrade: `trivet view describe {name}` names the correction"
            ),
            Some(_) => format!(
                "the view {name} is being rebuilt after an upgrade: try again later; `trivet view describe {name}` shows \
                 its state"
            ),
        };
        Err(Error::new(Reason::ViewBehind, text).with_retry_after(RETIRED_RETRY))
    }

    /// Refuses a view or the system table, which writes and their conditions cannot name.
    pub fn check_writable(&self) -> Result<()> {
        let text = if self.id == TableId::SYSTEM {
            "the system table cannot be written directly: use the commands `trivet table`, `node` and `shard`"
                .to_owned()
        } else if self.view.is_some() {
            format!(
                "{} is a view, which writes and their conditions cannot name: use the tables that it is derived from",
                self.name
            )
        } else {
            return Ok(());
        };
        Err(Error::new(Reason::ReadOnlyTable, text))
    }
}

fn is_zero(number: &u32) -> bool {
    *number == 0
}

/// Serializes byte strings as lower-case hex in JSON.
pub mod hex_bytes {
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    /// The bytes as lower-case hex digits.
    pub fn encode(bytes: &[u8]) -> String {
        let digit = |value: u8| char::from(b"0123456789abcdef"[usize::from(value)]);
        bytes.iter().flat_map(|byte| [digit(byte >> 4), digit(byte & 15)]).collect()
    }

    /// Writes the bytes as hex.
    pub fn serialize<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&encode(bytes))
    }

    /// Reads bytes from hex.
    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u8>, D::Error> {
        let text = String::deserialize(deserializer)?;
        if !text.is_ascii() || text.len() % 2 != 0 {
            return Err(D::Error::custom("expected an even number of hex digits"));
        }
        (0..text.len())
            .step_by(2)
            .map(|at| u8::from_str_radix(&text[at..at + 2], 16).map_err(D::Error::custom))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_table_names_are_refused() {
        for name in ["a", "7", "orders", "x_.y-1", &"a".repeat(TABLE_NAME_BYTES_MAX)] {
            assert!(check_table_name(name).is_ok(), "{name}");
        }
        for name in ["", "_x", "-a", ".a", "a/b", "a b", "é", "a\0", &"a".repeat(TABLE_NAME_BYTES_MAX + 1)] {
            let error = check_table_name(name).expect_err(name);
            assert!(error.message.contains("begins with a letter"), "{error}");
        }
    }
}
