//! Fuzzes the rows of the system table, and the directory (the copy of the catalog) that every node builds from them.
//!
//! An input is a list of changes with keys and values as they might be in the table. No row may make the directory
//! inconsistent, and a bad row is refused with an error that names the row. A change that is applied twice has no
//! second effect. The shards of every listed table cover all its keys. Rows stay the same when they are encoded and
//! decoded.
#![no_main]

mod support;

use std::fmt::Debug;

use bytes::Bytes;
use libfuzzer_sys::fuzz_target;
use serde::Serialize;
use serde::de::DeserializeOwned;
use trivet_base::catalog::{ClusterRow, Counter, Directory, NodeRow, RowKey, decode_row, encode_row};
use trivet_base::types::{NodeId, Reason, ShardDescriptor, ShardId, TableDescriptor, TableId, Timestamp};

fuzz_target!(|data: &[u8]| support::with_memory_limit(data, 1 << 20, check));

/// Maximum number of changes in one input.
const CHANGES_MAX: usize = 12;

fn check(data: &[u8]) {
    let mut input = support::Pieces(data);
    let mut changes = Vec::new();
    while !input.0.is_empty() && changes.len() < CHANGES_MAX {
        let choices = input.byte();
        let id = u64::from(input.byte() % 4);
        // The highest id has no successor, so the range of that table is empty.
        let table = TableId([0, 1, 2, u32::MAX][id as usize]);
        let key = match choices % 8 {
            0 => RowKey::Cluster.encode(),
            1 => RowKey::Node(NodeId(id)).encode(),
            2 | 3 => RowKey::Table(table).encode(),
            4 => RowKey::TableName(["", "a", "b", "orders"][id as usize].to_owned()).encode(),
            5 => RowKey::Shard(table, ShardId(id)).encode(),
            6 => RowKey::Counter(Counter::ALL[id as usize % 3]).encode(),
            _ => Bytes::copy_from_slice(input.piece()),
        };
        let version = Timestamp(u64::from(input.byte()));
        let value = (choices & 0x80 == 0).then(|| Bytes::copy_from_slice(input.piece()));
        if let Some(value) = &value {
            row::<ClusterRow>(value);
            row::<NodeRow>(value);
            row::<TableDescriptor>(value);
            row::<ShardDescriptor>(value);
        }
        changes.push((key, version, value));
    }

    let mut directory = Directory::empty();
    for change in &changes {
        match directory.apply([change.clone()]) {
            Ok(next) => {
                assert!(next.revision() >= directory.revision());
                assert_eq!(next.apply([change.clone()]).expect("it was just applied"), next, "applied twice");
                directory = next;
                consistent(&directory);
            }
            Err(error) => assert_eq!(error.reason, Reason::Corruption, "{error}"),
        }
    }
    if let Ok(directory) = Directory::empty().apply(changes) {
        consistent(&directory);
    }
}

/// Checks that the listed tables and shards are complete and can be used.
fn consistent(directory: &Directory) {
    for table in directory.tables() {
        assert_eq!(table.layout.table, table.descriptor.id);
        let (start, end) = table.layout.table_range();
        let shards: Vec<_> = table.shards.iter().collect();
        assert_eq!((&shards[0].start[..], &shards[shards.len() - 1].end[..]), (&start[..], &end[..]));
        assert!(shards.windows(2).all(|pair| pair[0].end == pair[1].start));
        assert_eq!(directory.table(table.descriptor.id), Some(table));
    }
    for shard in directory.shards() {
        assert_eq!(directory.shard(shard.id), Some(shard));
    }
    let loads = directory.loads();
    let replicas: usize = directory.shards().map(|shard| shard.replicas.len()).sum();
    assert!(loads.values().map(|load| load.replicas as usize).sum::<usize>() <= replicas);
    let stale = directory.stale_replicas().count();
    assert!(stale <= replicas);
    for counter in Counter::ALL {
        directory.next_id(counter);
    }
}

fn row<T: Serialize + DeserializeOwned + PartialEq + Debug>(value: &[u8]) {
    if let Ok(row) = decode_row::<T>(&RowKey::Cluster, value) {
        assert_eq!(decode_row::<T>(&RowKey::Cluster, &encode_row(&row)).expect("it was just encoded"), row);
    }
}
