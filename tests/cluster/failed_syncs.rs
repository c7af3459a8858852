//! A sync of one chosen file fails. The node ends if the file belongs to its store, whichever thread made the sync. It
//! continues if the file belongs to a snapshot in transit.

use std::time::Duration;

use crate::harness::{Cluster, Shim, eventually};
use crate::load::Load;
use crate::rejoining::{fill_until_trimmed, write_large};

/// Many times what a node needs, but less than the half minute between two writes of an idle node.
const ENDS_WITHIN: Duration = Duration::from_secs(15);

/// Three nodes and their shims, with a table `t` of one shard. `None` if the shim cannot be compiled.
async fn with_shims() -> Option<(Cluster, Vec<Shim>)> {
    // A node must notice a failed sync without further writes, so it sends no canaries.
    let mut cluster = Cluster::of_nodes(3, |node| node.settings.push("checks.canary_every_ms=0".to_owned()));
    let shims = cluster.ids().into_iter().map(|id| Shim::of_node(&mut cluster, id)).collect::<Option<_>>()?;
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
    cluster.create_hash_table("t", 1).await;
    Some((cluster, shims))
}

/// Expects node 3 to end because of the failed sync of `file`, and starts it again.
async fn ends_and_recovers(cluster: &mut Cluster, shim: &Shim, file: &str) {
    eventually("the sync has failed", || async { if shim.sync_has_failed() { Ok(()) } else { Err(file) } }).await;
    let ended = tokio::task::block_in_place(|| cluster.node_mut(3).ended(ENDS_WITHIN));
    let log = cluster.node(3).log_tail(20);
    assert!(ended.is_some(), "the node continues after a failed sync of {file}: {log}");
    assert!(log.contains("cannot make the log durable"), "{file}: {log}");
    cluster.start(3);
    cluster.healthy().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn a_failed_sync_of_any_file_of_the_store_ends_the_node_and_no_call_fails() {
    let Some((mut cluster, shims)) = with_shims().await else { return };
    cluster.create_hash_table("large", 1).await;
    let load = Load::through(cluster.default_client().await, "t", 4).await;
    // Only a flush syncs the last two.
    for (file, needs_flush) in [("*.log", false), ("*/SYNCED", false), ("*/db/*.sst", true), ("*/MANIFEST-*", true)] {
        shims[2].fail_sync_of(file);
        if needs_flush {
            write_large(&cluster, "large").await;
        }
        ends_and_recovers(&mut cluster, &shims[2], file).await;
    }
    load.assert_flawless(200).await;
    cluster.checksums_equal("t").await;
    cluster.checksums_equal("large").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn a_failed_sync_during_the_installation_of_a_snapshot_ends_the_node() {
    let Some((mut cluster, shims)) = with_shims().await else { return };
    fill_until_trimmed(&cluster, "t").await;
    // The installation writes the first file itself. RocksDB syncs the second one when it ingests it.
    for file in ["*.deletion-*", "*/db/*.sst"] {
        cluster.wipe(3);
        shims[2].fail_sync_of(file);
        cluster.start(3);
        ends_and_recovers(&mut cluster, &shims[2], file).await;
    }
    cluster.checksums_equal("t").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_failed_sync_of_a_snapshot_in_transit_only_repeats_the_transfer() {
    let Some((mut cluster, shims)) = with_shims().await else { return };
    fill_until_trimmed(&cluster, "t").await;
    cluster.wipe(3);
    shims[0].fail_sync_of("*/staging/cut-*");
    shims[1].fail_sync_of("*/staging/cut-*");
    shims[2].fail_sync_of("*/staging/in-*");
    cluster.start(3);
    eventually("a sender and the receiver have met a failed sync", || async {
        let failed: Vec<bool> = shims.iter().map(Shim::sync_has_failed).collect();
        if (failed[0] || failed[1]) && failed[2] { Ok(()) } else { Err(failed) }
    })
    .await;
    cluster.healthy().await;
    cluster.checksums_equal("t").await;
}
