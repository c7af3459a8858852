//! Table files that do not match their checksums.

use trivet_storage::{Engine, Options, Rocks};

use super::{check_often, gets_a_new_store, reports, run};
use crate::harness::{Cluster, Entry, eventually, put};

/// Bytes that cannot be compressed, so that a table file contains them unchanged.
pub fn noise(seed: u64, bytes: usize) -> Vec<u8> {
    let mut state = 0x9E37_79B9_7F4A_7C15_u64.wrapping_mul(seed + 1);
    let word = |_| {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        state.to_le_bytes()
    };
    (0..bytes / 8).flat_map(word).collect()
}

/// Creates the table `t`, and restarts node 3 with one flipped bit in the file that has its rows.
pub async fn flip_in_file(cluster: &mut Cluster) {
    run(cluster, "table create t --range");
    for number in 0..9 {
        let request = put("t", format!("row-{number}"), noise(number, 64 << 10));
        eventually("a write", || async { cluster.kv(1).put(request.clone()).await }).await;
    }
    cluster.checksums_equal("t").await;
    assert_eq!(cluster.stop(3), 0);
    let store = Rocks::open(&Options::new(cluster.node(3).directory.join("store"))).expect("the store opens");
    store.compact(&[0], &[0xFF; 16]).expect("compacted");
    drop(store);
    // The log has the value too, but the compaction has written the newest file.
    let value = noise(4, 1_024);
    let found = cluster.node(3).files("sst").into_iter().rev().find_map(|file| {
        let bytes = std::fs::read(&file).expect("readable");
        let at = bytes.windows(24).position(|part| part == &value[1_000..])?;
        Some((file, bytes, at))
    });
    let (file, mut bytes, at) = found.expect("a table file has the value");
    bytes[at] ^= 1;
    std::fs::write(file, bytes).expect("written");
    // The node must find its cluster without `--found` or `--join`.
    cluster.node_mut(3).entry = Entry::Join(String::new());
    cluster.start(3);
    cluster.healthy().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_store_with_a_flipped_bit_is_replaced_once_every_shard_can_do_without_it() {
    let mut cluster = Cluster::relaxed(3).await;
    flip_in_file(&mut cluster).await;
    assert_eq!(cluster.stop(2), 0);

    check_often(&cluster);
    reports(&cluster, "REPLICA_DAMAGED", "on node 2 is not healthy").await;
    run(&cluster, "put t needs-both-nodes v");
    assert!(!cluster.node(3).directory.join("store.damaged").exists());

    cluster.start(2);
    gets_a_new_store(&cluster).await;
    cluster.checksums_equal("t").await;
    assert_eq!(cluster.stop(3), 0, "the process still handles signals");
}
