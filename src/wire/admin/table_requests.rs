//! Requests to create a table, with all checks that do not need the cluster's state.

use bytes::Bytes;
use trivet_base::types::{Error, Limits, Partitioning, Reason, Result, SHARDS_MAX, check_table_name};

use super::tables::{decode_partitioning, encode_partitioning};
use crate::proto::v1;

/// Longest group delimiter, in bytes. It is limited because every key is searched for it.
pub const GROUP_DELIMITER_BYTES_MAX: usize = 16;
/// Default time that replaced versions stay readable: one hour.
pub const HISTORY_MS_DEFAULT: u64 = 60 * 60 * 1_000;

/// A request to create a table. [`NewTable::decode`] does all checks that do not need the cluster's state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewTable {
    /// The table's name.
    pub name: String,
    /// How the table's keys are ordered and divided into shards.
    pub partitioning: Partitioning,
    /// Initial number of shards. For a range table, this is one more than the number of split points. For a hash table,
    /// 0 lets the cluster decide: one shard if busy shards are split automatically, otherwise one per node.
    pub shards: u32,
    /// The keys at which the shards of a range table start, except the first shard.
    pub split_points: Vec<Bytes>,
    /// Voters per shard. None means three, or one per node while there are fewer nodes. The missing voters are added
    /// when nodes join.
    pub replication: Option<u32>,
    /// Learners per shard. They serve reads and do not vote.
    pub read_replicas: u32,
    /// The preferred zone for the read replicas.
    pub read_replica_zone: Option<String>,
    /// How long replaced versions stay readable, in milliseconds.
    pub history_ms: u64,
    /// Whether to report only what would be done, and change nothing.
    pub dry_run: bool,
}

impl NewTable {
    /// A hash table with this many shards (0: the cluster decides) and default settings.
    pub fn hash(name: impl Into<String>, shards: u32) -> NewTable {
        NewTable {
            name: name.into(),
            partitioning: Partitioning::Hash,
            shards,
            split_points: Vec::new(),
            replication: None,
            read_replicas: 0,
            read_replica_zone: None,
            history_ms: HISTORY_MS_DEFAULT,
            dry_run: false,
        }
    }

    /// A range table with these split points and default settings.
    pub fn range(name: impl Into<String>, split_points: Vec<Bytes>) -> NewTable {
        let shards = u32::try_from(split_points.len() + 1).unwrap_or(u32::MAX);
        let partitioning = Partitioning::Range { group_delimiter: None };
        NewTable { partitioning, split_points, ..NewTable::hash(name, shards) }
    }

    /// Decodes and checks a request to create a table.
    pub fn decode(request: v1::CreateTableRequest, limits: &Limits) -> Result<NewTable> {
        check_table_name(&request.name)?;
        let partitioning = decode_partitioning(request.partitioning, request.group_delimiter)?;

        let given = request.shards;
        let shards = match partitioning {
            Partitioning::Hash if !request.split_points.is_empty() => {
                return Err(Error::invalid(
                    "split points need a range table; set the number of shards of a hash table",
                ));
            }
            Partitioning::Hash => given,
            Partitioning::Range { .. } => {
                let pieces = u32::try_from(request.split_points.len() + 1).unwrap_or(u32::MAX);
                // A shard count of 0 means that the request leaves it unset.
                if given != 0 && given != pieces {
                    let text = format!(
                        "{given} shards requested, but the split points make {pieces}: leave the number of shards out, or change the split points"
                    );
                    return Err(Error::invalid(text));
                }
                pieces
            }
        };
        if shards > SHARDS_MAX {
            return Err(Error::invalid(format!("{shards} shards; a table can start with at most {SHARDS_MAX}")));
        }

        if request.read_replica_zone.is_some() && request.read_replicas == 0 {
            return Err(Error::invalid(
                "read_replica_zone is set, but read_replicas is 0: set the number of read replicas too",
            ));
        }
        for point in &request.split_points {
            if point.is_empty() {
                return Err(Error::new(Reason::EmptyKey, "a split point needs at least one byte"));
            }
            if point.len() > limits.key_bytes_max {
                let text =
                    format!("a split point of {} bytes; at most {} are allowed", point.len(), limits.key_bytes_max);
                return Err(Error::new(Reason::KeyTooLarge, text));
            }
        }

        Ok(NewTable {
            name: request.name,
            partitioning,
            shards,
            split_points: request.split_points,
            replication: Some(request.replication).filter(|&voters| voters != 0),
            read_replicas: request.read_replicas,
            read_replica_zone: request.read_replica_zone,
            history_ms: request.history_ms.unwrap_or(HISTORY_MS_DEFAULT),
            dry_run: request.dry_run,
        })
    }

    /// Encodes the request without a default time to live, a family, an owner or a set. A caller adds those.
    pub fn encode(self) -> v1::CreateTableRequest {
        let (partitioning, group_delimiter) = encode_partitioning(self.partitioning);
        v1::CreateTableRequest {
            name: self.name,
            partitioning: partitioning.into(),
            shards: self.shards,
            split_points: self.split_points,
            group_delimiter,
            replication: self.replication.unwrap_or(0),
            history_ms: Some(self.history_ms),
            default_ttl_ms: None,
            dry_run: self.dry_run,
            read_replicas: self.read_replicas,
            read_replica_zone: self.read_replica_zone,
            beside: None,
            owner: None,
            set: None,
        }
    }
}

/// A request to change a table or view. `None` keeps a setting.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TableChange {
    /// The current name.
    pub table: String,
    /// The new name. The old one is free at once.
    pub new_name: Option<String>,
    /// Voters per shard.
    pub replication: Option<u32>,
    /// How long replaced versions stay readable, in milliseconds.
    pub history_ms: Option<u64>,
    /// Read replicas per shard.
    pub read_replicas: Option<u32>,
    /// The preferred zone of new read replicas. Empty: any zone.
    pub read_replica_zone: Option<String>,
    /// Whether to check only if the change is possible.
    pub dry_run: bool,
}

impl From<v1::AlterTableRequest> for TableChange {
    fn from(request: v1::AlterTableRequest) -> TableChange {
        TableChange {
            table: request.name,
            new_name: request.new_name,
            replication: Some(request.replication).filter(|&voters| voters != 0),
            history_ms: request.history_ms,
            read_replicas: request.read_replicas,
            read_replica_zone: request.read_replica_zone,
            dry_run: request.dry_run,
        }
    }
}

impl From<TableChange> for v1::AlterTableRequest {
    fn from(change: TableChange) -> v1::AlterTableRequest {
        v1::AlterTableRequest {
            name: change.table,
            new_name: change.new_name,
            replication: change.replication.unwrap_or(0),
            history_ms: change.history_ms,
            default_ttl_ms: None,
            dry_run: change.dry_run,
            read_replicas: change.read_replicas,
            read_replica_zone: change.read_replica_zone,
            beside: None,
            owner: None,
            copies_locality: false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_table_requests_survive_encoding_and_decoding() {
        let limits = Limits::default();
        for table in [
            NewTable::hash("orders", 16),
            NewTable { read_replicas: 2, read_replica_zone: Some("east".to_owned()), ..NewTable::hash("near", 1) },
            NewTable { replication: Some(1), history_ms: 0, dry_run: true, ..NewTable::hash("x_.y-1", 1) },
            NewTable::range("names", vec!["m".into(), "t".into()]),
            NewTable::range("names", vec![]),
        ] {
            assert_eq!(NewTable::decode(table.clone().encode(), &limits), Ok(table));
        }
    }

    #[test]
    fn new_table_requests_get_default_values_and_invalid_requests_are_refused() {
        let limits = Limits::default();
        let hash = || v1::CreateTableRequest {
            name: "orders".to_owned(),
            partitioning: v1::Partitioning::Hash.into(),
            ..Default::default()
        };
        let table = NewTable::decode(hash(), &limits).expect("decodes");
        assert_eq!((table.shards, table.replication, table.history_ms), (0, None, HISTORY_MS_DEFAULT));

        let range = || v1::CreateTableRequest { partitioning: v1::Partitioning::Range.into(), ..hash() };
        for refused in [
            v1::CreateTableRequest { name: String::new(), ..hash() },
            v1::CreateTableRequest { name: "_x".to_owned(), ..hash() },
            v1::CreateTableRequest { partitioning: 0, ..hash() },
            v1::CreateTableRequest { partitioning: 9, ..hash() },
            v1::CreateTableRequest { shards: SHARDS_MAX + 1, ..hash() },
            v1::CreateTableRequest { group_delimiter: Some(":".to_owned()), ..hash() },
            v1::CreateTableRequest { split_points: vec!["m".into()], ..hash() },
            v1::CreateTableRequest { group_delimiter: Some(String::new()), ..range() },
            v1::CreateTableRequest { read_replica_zone: Some("east".to_owned()), ..hash() },
            v1::CreateTableRequest { shards: 3, split_points: vec!["m".into()], ..range() },
            v1::CreateTableRequest { split_points: vec!["".into()], ..range() },
            v1::CreateTableRequest { split_points: vec![vec![b'x'; 5_000].into()], ..range() },
        ] {
            NewTable::decode(refused.clone(), &limits).expect_err(&format!("{refused:?} is refused"));
        }
    }
}
