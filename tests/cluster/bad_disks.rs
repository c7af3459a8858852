//! Disks that are full or stalled, flip bits, or lose the end of a log. The node detects and reports the fault, and the
//! cluster keeps every guarantee.

mod low_space;

use std::fs::OpenOptions;
use std::io::{Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use crate::harness::{Cluster, HEALTHY_WITHIN, Shim, batch, eventually, get, get_any, http, put, refused, set};
use crate::load::Load;
use crate::rejoining::{fill, fill_until_trimmed, write_large};

/// Size of a small disk: just enough for a node with little data.
const SMALL_DISK: &str = "size=384m";

/// Free space of a nearly full disk: less than half of what a node keeps free on a disk of this size.
const NEARLY_FULL_BYTES: u64 = 12 << 20;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn a_node_with_a_full_disk_transfers_its_leaderships_and_no_call_fails() {
    let Some((cluster, disks)) = on_small_disks(&[3]).await else { return };
    cluster.create_hash_table("t", 4).await;
    cluster.create_hash_table("large", 1).await;
    let keys: Vec<String> = (0..8).map(|number| format!("counter-{number}")).collect();
    for key in &keys {
        cluster.transfer("t", key, 3).await;
    }
    let load = Load::through(cluster.default_client().await, "t", 8).await;
    load.progress().await;

    eventually("the node reports its disk and leads no shard", || async {
        disks[0].fill_but(NEARLY_FULL_BYTES);
        let (code, text) = http(cluster.node(3).http, "/readyz").await;
        let leads = cluster.metric(3, "trivet_node_leaders").await;
        let free_space = cluster.metric(3, "trivet_node_disk_room").await;
        let so = code == 503 && text.contains("disk: ") && leads == 0.0 && free_space == 0.0;
        if so { Ok(()) } else { Err(format!("{code} {text} leads {leads} room {free_space}")) }
    })
    .await;
    let (code, text) = http(cluster.node(3).http, "/readyz?level=any").await;
    assert_eq!(code, 200, "reads at the level any need no free disk space: {text}");
    let seen = cluster.unhealthy().await.expect("a disk that is nearly full is a problem");
    assert!(seen.contains("node 3: the disk is nearly full"), "{seen}");
    crate::monitoring::reported(&cluster, trivet_base::types::ProblemCode::DiskFull).await;
    // A node that leads no shard sends no heartbeats and so receives no answers to them. After this time, it would consider
    // the other nodes dead, and accept entries to keep a majority, if it did not ask them about their disks.
    tokio::time::sleep(Duration::from_secs(4)).await;
    // The other nodes accept more data than the full disk could store. The node with the full disk keeps running,
    // answers reads and forwards writes.
    write_large(&cluster, "large").await;
    assert!(cluster.node(3).is_running(), "{}", cluster.node(3).log_tail(40));
    cluster.kv(3).get(get_any("t", "counter-0")).await.expect("the node still answers reads");
    cluster.kv(3).put(put("t", "through-the-full-node", "v")).await.expect("the node forwards writes");

    disks[0].free();
    cluster.healthy().await;
    load.assert_flawless(200).await;
    cluster.checksums_equal("t").await;
    cluster.checksums_equal("large").await;
    cluster.transfer("t", "k", 3).await;
    cluster.kv(3).put(put("t", "k", "v")).await.expect("the node leads and accepts writes again");
    let log = cluster.node(3).log_tail(1_000);
    assert!(log.contains("the disk has enough free space again") && !log.contains("panicked"), "{log}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn a_node_with_a_full_disk_serves_all_keys_although_it_misses_changes_of_their_shards() {
    let Some((cluster, disks)) = on_small_disks(&[3]).await else { return };
    cluster.create_hash_table("t", 4).await;
    fill(&cluster, "t", 40).await;
    cluster.gathered("t").await;
    cluster.checksums_equal("t").await;
    eventually("the node accepts no entries and leads no shard", || async {
        disks[0].fill_but(NEARLY_FULL_BYTES);
        let leads = cluster.metric(3, "trivet_node_leaders").await;
        let free_space = cluster.metric(3, "trivet_node_disk_room").await;
        if leads == 0.0 && free_space == 0.0 { Ok(()) } else { Err(format!("leads {leads} room {free_space}")) }
    })
    .await;
    cluster.create_hash_table("later", 2).await;
    let epochs = async || cluster.shards("later").await.iter().map(|shard| shard.epoch).collect::<Vec<_>>();
    let created = epochs().await;

    // The shard leaves its carrier and splits. Node 3 sees this in the catalog, but its replica applies neither change.
    let (_, shard) = cluster.leader("t", "row-000000").await;
    cluster.trivet(&["shard", "split", &shard.to_string()]).ok();

    for key in (0..40).map(|number| format!("row-{number:06}")) {
        let answer = cluster.kv(3).get(get_any("t", &key)).await.expect("the node answers reads").into_inner();
        assert_eq!(answer.found.expect("it is there").value, vec![b'x'; 1_024]);
        cluster.kv(3).put(put("t", &key, "new")).await.expect("the node forwards writes");
    }
    // Wait until a newer shard on a healthy node joins a carrier. The planner has then considered "later" too.
    cluster.trivet(&["table", "create", "single", "--hash", "--shards", "6", "--replication", "1"]).ok();
    eventually("a shard with one replica is a guest", || async {
        cluster.shards("single").await.iter().find_map(|shard| shard.carrier).ok_or("none yet")
    })
    .await;
    assert_eq!(epochs().await, created, "no join begins while a member cannot store its seal");

    disks[0].free();
    cluster.healthy().await;
    cluster.gathered("later").await;
    cluster.checksums_equal("t").await;
}

/// Duration of a sync on a stalled disk: several times as long as a node waits before it transfers its leaderships.
const STANDSTILL: Duration = Duration::from_secs(4);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn a_node_with_a_stalled_disk_transfers_its_leaderships_and_no_call_fails() {
    const SHARDS: u32 = 6;
    let mut cluster = Cluster::unstarted(3);
    let Some(shim) = Shim::of_node(&mut cluster, 3) else { return };
    for id in cluster.ids() {
        cluster.start(id);
    }
    cluster.healthy().await;
    cluster.create_hash_table("t", SHARDS).await;
    for number in 0..8 {
        cluster.transfer("t", &format!("counter-{number}"), 3).await;
    }
    let load = Load::through(cluster.default_client().await, "t", 8).await;
    load.progress().await;

    shim.delay_syncs(STANDSTILL);
    eventually("the node reports its disk and the others lead all shards", || async {
        let (code, text) = http(cluster.node(3).http, "/readyz").await;
        let led = cluster.metric(1, "trivet_node_leaders").await + cluster.metric(2, "trivet_node_leaders").await;
        let so = code == 503 && text.contains("the disk is stalled") && led == f64::from(SHARDS + 1);
        if so { Ok(()) } else { Err(format!("{code} {text} the others lead {led}")) }
    })
    .await;
    for number in 0..16 {
        cluster.trivet(&["put", "t", &format!("meanwhile-{number}"), "v"]).ok();
    }
    assert!(cluster.node(3).is_running(), "{}", cluster.node(3).log_tail(40));

    shim.delay_syncs(Duration::ZERO);
    cluster.healthy().await;
    load.assert_flawless(200).await;
    cluster.checksums_equal("t").await;
    cluster.transfer("t", "k", 3).await;
    cluster.kv(3).put(put("t", "k", "v")).await.expect("the node leads and accepts writes again");
    let log = cluster.node(3).log_tail(1_000);
    assert!(log.contains("the disk responds again") && !log.contains("panicked"), "{log}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn full_disks_on_all_nodes_stop_writes_but_not_reads() {
    let Some((cluster, disks)) = on_small_disks(&[1, 2, 3]).await else { return };
    cluster.create_hash_table("t", 4).await;
    cluster.create_hash_table("spare", 1).await;
    fill(&cluster, "t", 200).await;

    eventually("all nodes have noticed the full disks", || async {
        disks.iter().for_each(|disk| disk.fill_but(NEARLY_FULL_BYTES));
        let mut noticed = 0;
        for id in cluster.ids() {
            noticed += u32::from(cluster.metric(id, "trivet_node_disk_room").await == 0.0);
        }
        if noticed == 3 { Ok(()) } else { Err(noticed) }
    })
    .await;
    for id in cluster.ids() {
        refused(cluster.kv(id).put(put("t", "row-000000", "new")).await, "DISK_FULL");
        let answer =
            cluster.kv(id).get(get("t", "row-000000")).await.expect("linearizable reads still work").into_inner();
        assert_eq!(answer.found.expect("it is there").value, vec![b'x'; 1_024]);
    }
    let output = cluster.trivet(&["put", "t", "row-000000", "new", "--deadline", "5s"]);
    assert_eq!(output.code, 4, "{output:?}");
    assert!(
        output.said().contains("free some disk space") || output.said().contains("have enough free disk space"),
        "{output:?}"
    );
    // Dropping a table must still work, because it frees disk space.
    cluster.trivet(&["table", "drop", "spare", "--yes"]).ok();

    for disk in &disks {
        disk.free();
    }
    cluster.healthy().await;
    for id in cluster.ids() {
        cluster.kv(id).put(put("t", format!("after-{id}"), "v")).await.expect("writes work again");
        assert!(cluster.node(id).is_running());
    }
    let rows = cluster.trivet(&["scan", "t", "--count"]).ok();
    assert!(rows.contains("203"), "{rows}");
    cluster.checksums_equal("t").await;
}

/// Dropping a table is the remedy that the manual names, and it must suffice: the test removes nothing else from the
/// disks, restarts no node and writes nothing meanwhile.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn dropping_a_table_on_full_disks_makes_writes_possible_again() {
    let Some((mut cluster, disks)) = on_small_disks(&[1, 2, 3]).await else { return };
    cluster.create_hash_table("t", 4).await;
    fill(&cluster, "t", 200).await;
    cluster.create_hash_table("large", 1).await;
    write_random(&cluster, "large", 64).await;
    // A node writes its newest data from memory to files when it starts. Otherwise it might do so on the full disk, and end.
    for id in cluster.ids() {
        assert_eq!(cluster.stop(id), 0);
        cluster.start(id);
        cluster.healthy().await;
    }

    eventually("writes are refused", || async {
        // Fill the disks each time, because a node may still free space after its restart.
        disks.iter().for_each(|disk| disk.fill_but(NEARLY_FULL_BYTES));
        match cluster.kv(1).put(put("t", "row-000000", "new")).await {
            Err(refusal) if refusal.message().contains("disk") => Ok(()),
            other => Err(format!("{other:?}")),
        }
    })
    .await;
    cluster.trivet(&["table", "drop", "large", "--yes"]).ok();
    cluster.healthy().await;
    for id in cluster.ids() {
        assert!(
            cluster.metric(id, "trivet_node_disk_room").await == 2.0,
            "node {id} reports too little free disk space"
        );
        cluster.kv(id).put(put("t", format!("after-{id}"), "v")).await.expect("writes work again");
    }
    let rows = cluster.trivet(&["scan", "t", "--count"]).ok();
    assert!(rows.contains("203"), "{rows}");
    cluster.checksums_equal("t").await;
}

/// Writes this many MiB of incompressible data to a table of one shard.
async fn write_random(cluster: &Cluster, table: &str, mib: u64) {
    let mut state = 0x9E37_79B9_7F4A_7C15_u64;
    let mut value = || -> Vec<u8> {
        let words = (0..(256 << 10) / 8).map(|_| {
            state ^= state << 13;
            state ^= state >> 7;
            state ^= state << 17;
            state.to_le_bytes()
        });
        words.flatten().collect()
    };
    for part in 0..mib / 2 {
        let operations = (0..8).map(|n| set(format!("{{a}}{part}-{n}"), value())).collect();
        let request = batch(table, Vec::new(), operations);
        eventually("a large batch is written", || async { cluster.kv(1).batch(request.clone()).await }).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn no_acknowledged_write_is_lost_when_a_disk_is_full() {
    let Some((mut cluster, disks)) = on_small_disks(&[3]).await else { return };
    let disk = &disks[0];
    cluster.create_hash_table("t", 8).await;
    cluster.create_hash_table("large", 1).await;
    let load = Load::start(&cluster, "t", 8).await;
    load.progress().await;

    disk.fill();
    // The other nodes accept more data than fits into the preallocated log files on the full disk.
    write_large(&cluster, "large").await;
    eventually("the node notices the full disk", || async {
        let log = cluster.node(3).log_tail(usize::MAX);
        (log.contains("No space left") || log.contains("disk is full")).then_some(()).ok_or("no such line")
    })
    .await;

    // The node either ends because of a failed write, or continues.
    disk.free();
    eventually("the node ends or recovers", || async {
        cluster.unhealthy().await.filter(|_| cluster.node(3).is_running()).map_or(Ok(()), Err)
    })
    .await;
    load.progress().await;
    if !cluster.node(3).is_running() {
        cluster.crash(3);
    }
    let log = cluster.node(3).log_tail(400);
    assert!(!log.contains("panicked"), "{log}");

    cluster.healthy().await;
    load.assert_flawless(200).await;
    cluster.checksums_equal("t").await;
    cluster.checksums_equal("large").await;
    cluster.kill(3);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn damaged_data_files_are_detected_and_damaged_values_are_never_returned() {
    let mut cluster = Cluster::of(3).await;
    cluster.create_hash_table("t", 1).await;
    fill(&cluster, "t", 200).await;
    fill_until_trimmed(&cluster, "t").await;
    // Let node 3 get its data by a snapshot, because a snapshot arrives as table files, in which the test can flip
    // bits.
    cluster.wipe(3);
    cluster.start(3);
    cluster.healthy().await;
    cluster.checksums_equal("t").await;
    cluster.stop(3);
    let files = cluster.node(3).files("sst");
    assert!(!files.is_empty(), "no table files to damage");
    for file in &files {
        flip_bits(file, 0.3);
    }
    cluster.start(3);
    if let Some(code) = cluster.node_mut(3).ended(Duration::from_secs(10)) {
        assert!(code > 0, "refused with an exit code");
        says_corrupt(&cluster);
    } else {
        let mut refusals = 0;
        for number in 0..200 {
            let key = format!("row-{number:06}");
            match cluster.kv(3).get(get_any("t", &key)).await {
                Ok(answer) => {
                    let found = answer.into_inner().found.map(|found| found.value);
                    assert_eq!(found.as_deref(), Some(vec![b'x'; 1_024].as_slice()), "{key}: damaged data was served");
                }
                Err(_) => refusals += 1,
            }
        }
        let equal = cluster.trivet(&["shard", "checksum", &cluster.shards("t").await[0].id.to_string()]);
        assert!(refusals > 0 || equal.code != 0, "the damage was not detected");
        cluster.kill(3);
    }
    recovers_after_a_wipe(&mut cluster).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_node_with_a_damaged_log_refuses_to_start() {
    let mut cluster = Cluster::with_table(3).await;
    fill(&cluster, "t", 400).await;
    cluster.kill(3);
    let newest = newest_wal(&cluster);
    flip_bits(&newest, 0.3);
    cluster.start(3);
    let code = cluster.node_mut(3).ended(HEALTHY_WITHIN).expect("a node whose log shrank does not serve");
    assert!(code > 0);
    says_corrupt(&cluster);
    // The other nodes still accept writes.
    cluster.trivet(&["put", "t", "k", "v"]).ok();
    recovers_after_a_wipe(&mut cluster).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_node_refuses_to_start_with_an_old_copy_of_its_data_directory() {
    let mut cluster = Cluster::with_table(3).await;
    fill(&cluster, "t", 50).await;
    cluster.kill(3);
    let directory = cluster.node(3).directory.clone();
    let copy = cluster.root().join("copy");
    copy_directory(&directory, &copy);
    // Let the node acknowledge entries that the copy of its directory does not contain.
    cluster.start(3);
    cluster.healthy().await;
    fill(&cluster, "t", 50).await;
    cluster.kill(3);
    std::fs::remove_dir_all(&directory).expect("removed");
    copy_directory(&copy, &directory);
    cluster.start(3);
    let code = cluster.node_mut(3).ended(HEALTHY_WITHIN).expect("a node with an old copy does not serve");
    assert!(code > 0);
    let said = cluster.node(3).log_tail(20);
    assert!(said.contains("old copy"), "{said}");
    recovers_after_a_wipe(&mut cluster).await;
}

fn copy_directory(from: &Path, to: &Path) {
    let copied = Command::new("cp").arg("-a").arg(from).arg(to).status().expect("cp runs");
    assert!(copied.success());
}

#[tokio::test(flavor = "multi_thread")]
async fn garbage_after_the_end_of_the_log_is_ignored() {
    let mut cluster = Cluster::relaxed_with_table(3).await;
    fill(&cluster, "t", 30).await;
    cluster.kill(3);
    // Append garbage to the log, as a crash in the middle of an unacknowledged write would.
    let newest = newest_wal(&cluster);
    OpenOptions::new().append(true).open(&newest).and_then(|mut file| file.write_all(&[0xA5; 700])).expect("appended");
    cluster.start(3);
    cluster.healthy().await;
    cluster.checksums_equal("t").await;
}

/// A cluster of three nodes. The given `nodes` have small disks. `None` if such disks cannot be mounted.
async fn on_small_disks(nodes: &[u64]) -> Option<(Cluster, Vec<SmallDisk>)> {
    start_on_small_disks(Cluster::unstarted(3), nodes).await
}

/// Like [`on_small_disks`], for a cluster that is not started yet.
async fn start_on_small_disks(mut cluster: Cluster, nodes: &[u64]) -> Option<(Cluster, Vec<SmallDisk>)> {
    if !rustix::process::geteuid().is_root() {
        println!("skipped: a full disk (mounting a small tmpfs needs root)");
        return None;
    }
    let disks = nodes.iter().map(|&id| SmallDisk::mount(&cluster.node(id).directory)).collect();
    for id in cluster.ids() {
        cluster.start(id);
    }
    cluster.healthy().await;
    Some((cluster, disks))
}

fn newest_wal(cluster: &Cluster) -> PathBuf {
    let files = cluster.node(3).files("log");
    files.into_iter().rfind(|file| std::fs::metadata(file).is_ok_and(|meta| meta.len() > 0)).expect("a write-ahead log")
}

#[track_caller]
fn says_corrupt(cluster: &Cluster) {
    let log = cluster.node(3).log_tail(40).to_lowercase();
    assert!(
        log.contains("corrupt") || log.contains("shrank") || log.contains("shrunk") || log.contains("shorter"),
        "{log}"
    );
    assert!(!log.contains("panicked"), "{log}");
}

async fn recovers_after_a_wipe(cluster: &mut Cluster) {
    cluster.wipe(3);
    cluster.start(3);
    cluster.healthy().await;
    cluster.checksums_equal("t").await;
    cluster.kv(3).put(put("t", "after", "v")).await.expect("the node serves again");
}

/// Flips a bit every 400 bytes, in the 8 KiB that begin at this fraction of a file.
fn flip_bits(path: &Path, at: f64) {
    let mut file = OpenOptions::new().read(true).write(true).open(path).expect("the file is there");
    let length = used_length(path);
    let first = (length as f64 * at) as u64;
    for offset in (first..(first + 8_192).min(length)).step_by(400) {
        let mut byte = [0_u8];
        file.seek(SeekFrom::Start(offset)).and_then(|_| file.read_exact(&mut byte)).expect("readable");
        byte[0] ^= 0x10;
        file.seek(SeekFrom::Start(offset)).and_then(|_| file.write_all(&byte)).expect("writable");
    }
    file.sync_all().expect("synced");
}

/// The length of a file without the zeros or the filler that follow its contents.
fn used_length(path: &Path) -> u64 {
    let bytes = std::fs::read(path).expect("readable");
    bytes.iter().rposition(|byte| !matches!(byte, 0 | 0xFF)).map_or(0, |last| last as u64 + 1)
}

/// A small tmpfs, which is unmounted when this value is dropped.
struct SmallDisk {
    at: PathBuf,
}

impl SmallDisk {
    fn mount(at: &Path) -> SmallDisk {
        std::fs::create_dir_all(at).expect("a mount point");
        let mounted = Command::new("mount").args(["-t", "tmpfs", "-o", SMALL_DISK, "tmpfs"]).arg(at).status();
        assert!(mounted.is_ok_and(|status| status.success()), "tmpfs could not be mounted on {}", at.display());
        SmallDisk { at: at.to_owned() }
    }

    fn ballast(&self) -> PathBuf {
        self.at.join("ballast")
    }

    /// Fills the disk completely.
    fn fill(&self) {
        let mut file = std::fs::File::create(self.ballast()).expect("an empty file can be created");
        for size in [1 << 20, 4 << 10, 1] {
            while file.write_all(&vec![0x5A; size]).is_ok() {}
        }
    }

    /// Fills the disk until at most this many bytes are free. Call this again to fill the space that the node has freed
    /// meanwhile.
    fn fill_but(&self, left: u64) {
        let mut file = std::fs::File::options().create(true).append(true).open(self.ballast()).expect("a file opens");
        let chunk = vec![0x5A; 256 << 10];
        while self.left() > left {
            file.write_all(&chunk).expect("the disk has enough free space");
        }
    }

    fn left(&self) -> u64 {
        let space = rustix::fs::statvfs(&self.at).expect("it is mounted");
        space.f_bavail * space.f_frsize
    }

    fn free(&self) {
        std::fs::remove_file(self.ballast()).expect("removed");
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        // The unmount is lazy, because the node may still run after a failed test.
        let _ = Command::new("umount").arg("-l").arg(&self.at).status();
    }
}
