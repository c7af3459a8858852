//! Nodes that fail by half: a slow disk, a broken link, a log that is not read. The cluster keeps serving.

use std::fs::{File, OpenOptions};
use std::io::{Read, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::process::Command;
use std::time::Duration;

use rustix::fs::{CWD, FileType, Mode, OFlags, mknodat};
use trivet_wire::proto::v1::TransferLeaderRequest;

use crate::harness::{Cluster, Shim, eventually, get, http, put, root};

/// The duration of a sync on a slow disk. A stalled one takes a second.
const SLOW_SYNC: Duration = Duration::from_millis(400);
const GIVES_WAY: &str = "trivet_node_gives_way";
const LEADERS: &str = "trivet_node_leaders";

async fn start_with_table(cluster: &mut Cluster) {
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
    cluster.create_hash_table("t", 1).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn a_leader_gives_way_only_while_its_disk_is_slower_than_the_others() {
    let mut cluster = Cluster::unstarted(3);
    let shims: Option<Vec<Shim>> = (1..=3).map(|id| Shim::of_node(&mut cluster, id)).collect();
    let Some(shims) = shims else { return };
    start_with_table(&mut cluster).await;
    cluster.transfer("t", "k", 3).await;
    let write = async || cluster.kv(3).put(put("t", "k", "v")).await.map_err(|status| status.to_string());

    // These writes take three times as long as a node needs for its verdict.
    shims.iter().for_each(|shim| shim.delay_syncs(SLOW_SYNC / 2));
    for _ in 0..50 {
        eventually("a write succeeds", write).await;
    }
    for id in cluster.ids() {
        let log = cluster.node(id).log_tail(1_000);
        assert!(!log.contains("transferring leaderships"), "all disks are equally slow: {log}");
    }

    shims[..2].iter().for_each(|shim| shim.delay_syncs(Duration::ZERO));
    shims[2].delay_syncs(SLOW_SYNC);
    eventually("the slow node leads nothing", || async {
        write().await?;
        let state = (cluster.leader("t", "k").await.0 == 3, cluster.metric(3, LEADERS).await);
        if state == (false, 0.0) { Ok(()) } else { Err(format!("{state:?}")) }
    })
    .await;

    let status = cluster.trivet(&["cluster", "status"]).said();
    assert!(status.contains("node 3: the disk has been much slower"), "{status}");
    assert_eq!(http(cluster.node(3).http, "/readyz").await.0, 200, "the node still forwards calls");
    let (leader, shard) = cluster.leader("t", "k").await;
    let refusal = cluster.cluster(leader).transfer_leader(TransferLeaderRequest { shard, to_node: 3 }).await;
    assert!(refusal.as_ref().is_err_and(|status| status.message().contains("slow disk")), "{refusal:?}");

    shims[2].delay_syncs(Duration::ZERO);
    eventually("the node has recovered", || async {
        write().await?;
        if cluster.metric(3, GIVES_WAY).await == 0.0 { Ok(()) } else { Err("it gives way".to_owned()) }
    })
    .await;
    cluster.transfer("t", "k", 3).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn the_ends_of_a_broken_link_give_way_to_the_node_that_reaches_both() {
    let mut cluster = Cluster::unstarted(3);
    let library = cluster.root().join("broken_link.so");
    let mut compiler = Command::new("cc");
    compiler.args(["-shared", "-fPIC", "-o"]).arg(&library).arg(root().join("tests/cluster/harness/broken_link.c"));
    if !compiler.status().is_ok_and(|status| status.success()) {
        return println!("skipped: a broken link (its library needs a C compiler)");
    }

    let links = cluster.root().join("links");
    std::fs::create_dir(&links).expect("a directory");
    for id in [1, 2] {
        cluster.node_mut(id).environment = vec![("LD_PRELOAD", library.clone()), ("BROKEN_LINKS", links.clone())];
    }
    start_with_table(&mut cluster).await;
    cluster.transfer("t", "k", 1).await;

    let ends = [1, 2].map(|id| links.join(cluster.node(id).grpc.to_string()));
    ends.iter().for_each(|end| std::fs::write(end, "").expect("written"));
    eventually("node 3 leads, and all nodes are ready and serve", || async {
        for id in cluster.ids() {
            let read = cluster.kv(id).get(get("t", "k")).await.map_err(|status| status.to_string())?;
            let leader = read.into_inner().header.expect("a header").node;
            let (code, text) = http(cluster.node(id).http, "/readyz").await;
            if (leader, code) != (3, 200) {
                return Err(format!("node {id}: node {leader} leads; {code} {text}"));
            }
            cluster.kv(id).put(put("t", "k", "v")).await.map_err(|status| status.to_string())?;
        }
        Ok(())
    })
    .await;

    eventually("the status names the link, and no node as down", || async {
        let seen = cluster.unhealthy().await.unwrap_or_default();
        let names_link = seen.contains("node 1 cannot reach node 2, although node 3 can");
        if names_link && !seen.contains("does not respond") { Ok(()) } else { Err(seen) }
    })
    .await;

    ends.iter().for_each(|end| std::fs::remove_file(end).expect("removed"));
    cluster.healthy().await;
}

/// Fills a pipe to its last byte.
fn fill(mut pipe: &File) {
    while pipe.write(b"\n").is_ok() {}
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn a_log_that_is_not_read_blocks_neither_calls_nor_the_stop() {
    let mut cluster = Cluster::unstarted(1);
    let path = cluster.node(1).directory.with_extension("log");
    mknodat(CWD, &path, FileType::Fifo, Mode::RUSR | Mode::WUSR, 0).expect("a named pipe");
    let without_waiting = OFlags::NONBLOCK.bits().cast_signed();
    let pipe = OpenOptions::new().read(true).write(true).custom_flags(without_waiting).open(&path).expect("a pipe");
    // The report of a failed test reads the log, and would wait for the end of a pipe.
    cluster.start(1);
    std::fs::remove_file(&path).expect("removed");
    cluster.healthy().await;

    // The node logs the leadership of the new shard.
    fill(&pipe);
    cluster.create_hash_table("t", 1).await;
    cluster.kv(1).put(put("t", "k", "v")).await.expect("written");
    assert_eq!(http(cluster.node(1).http, "/livez").await.0, 200);

    eventually("the lines arrive once the log is read", || async {
        let mut bytes = Vec::new();
        let _ = (&pipe).read_to_end(&mut bytes);
        let text = String::from_utf8_lossy(&bytes).into_owned();
        if text.contains("leaderships changed") { Ok(()) } else { Err(text) }
    })
    .await;

    fill(&pipe);
    assert_eq!(cluster.stop(1), 0);
}
