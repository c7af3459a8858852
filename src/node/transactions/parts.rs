//! Divides encoded keys, and transactions on them, among the shards of the catalog cache.

use std::sync::Arc;

use bytes::Bytes;
use trivet_base::catalog::Directory;
use trivet_base::types::{Error, Reason, Result, ShardDescriptor, TableId, Write};
use trivet_shard::transactions::Places;

/// The conditions and operations of a transaction that lie in one shard.
pub(super) struct TransactionPart {
    pub shard: Arc<ShardDescriptor>,
    pub write: Write,
    pub places: Places,
}

/// The table of an encoded key.
pub(super) fn table_of(encoded: &[u8]) -> TableId {
    TableId(encoded.first_chunk().map_or(0, |id| u32::from_be_bytes(*id)))
}

/// The shard that owns an encoded key.
pub(super) fn locate<'a>(directory: &'a Directory, encoded: &[u8]) -> Result<&'a Arc<ShardDescriptor>> {
    let dropped = || Error::new(Reason::UnknownTable, "a table of the transaction was dropped; nothing was changed");
    Ok(directory.table(table_of(encoded)).ok_or_else(dropped)?.shards.locate(encoded))
}

/// Groups encoded keys by their shards, in the order in which the shards first appear.
pub(super) fn by_shard<'a>(
    directory: &Directory,
    keys: impl Iterator<Item = &'a Bytes>,
) -> Result<Vec<(Arc<ShardDescriptor>, Vec<Bytes>)>> {
    let mut groups: Vec<(Arc<ShardDescriptor>, Vec<Bytes>)> = Vec::new();
    for key in keys {
        let shard = locate(directory, key)?;
        match groups.iter_mut().find(|(known, _)| known.id == shard.id) {
            Some((_, keys)) => keys.push(key.clone()),
            None => groups.push((shard.clone(), vec![key.clone()])),
        }
    }
    Ok(groups)
}

/// Whether an encoded key lies in a shard.
pub(super) fn lies_in(shard: &ShardDescriptor, encoded: &[u8]) -> bool {
    shard.start[..] <= *encoded && *encoded < shard.end[..]
}

/// The part of a transaction that lies in one shard.
pub(super) fn part(shard: Arc<ShardDescriptor>, whole: &Write) -> TransactionPart {
    let owns = |key: &Bytes| lies_in(&shard, key);
    let conditions = whole.conditions.len() as u32;
    let operations = whole.operations.len() as u32;

    let mut write = Write::default();
    let mut indexes = Vec::new();
    for (condition, index) in whole.conditions.iter().zip(0..).filter(|(condition, _)| owns(&condition.key)) {
        write.conditions.push(condition.clone());
        indexes.push(index);
    }
    for (operation, index) in whole.operations.iter().zip(conditions..).filter(|(operation, _)| owns(&operation.key)) {
        write.operations.push(operation.clone());
        indexes.push(index);
    }

    TransactionPart { shard, write, places: Places { indexes, conditions, operations } }
}
