//! Backups with the command line: under load and faults, in an S3 bucket, and around a development cluster.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};
use trivet_base::types::{ReadLevel, ScanBounds, Timestamp};
use trivet_client::Client;
use trivet_client::orders::{Amount, NewOrder, Orders, Submission};

use crate::harness::{
    Cluster, HEALTHY_WITHIN, binary, command_line, count_reaches, eventually, finish, free_port, python_environment,
    rounds, wait,
};
use crate::load::{Load, connect};
use crate::splits::{fill, split_one};

/// All rows of a table.
async fn rows(client: &Client, table: &str, level: ReadLevel) -> BTreeMap<Vec<u8>, Vec<u8>> {
    let scan = || client.table(table).at(level).scan(ScanBounds::All).collect();
    let rows = eventually("the table can be scanned", scan).await;
    rows.into_iter().map(|row| (row.key.to_vec(), row.value.unwrap_or_default().to_vec())).collect()
}

/// The backups begin when this many orders exist.
const ORDERS_MIN: u64 = 21;
/// A backup may end before its kill. At most this many further rounds run until one was interrupted.
const EXTRA_ROUNDS_MAX: u32 = 20;

/// Submits orders until `stopping` is set, and counts them.
async fn submit_orders(orders: Orders, stopping: Arc<AtomicBool>, count: Arc<AtomicU64>) {
    while !stopping.load(Ordering::Relaxed) {
        let submitted = count.load(Ordering::Relaxed);
        let request_id = format!("cart-{submitted}");
        let submission = Submission {
            business_key: request_id.clone(),
            user_id: format!("user-{}", submitted % 7),
            amount: Amount::parse("1.50").expect("an amount"),
            items: Vec::new(),
            created_ms: None,
        };
        let order = NewOrder { request_id, submission };
        eventually("the order is submitted", || orders.create(&order)).await;
        count.fetch_add(1, Ordering::Relaxed);
    }
}

/// Starts a backup, and kills its process as soon as it has begun to write.
fn interrupt_a_backup(cluster: &Cluster, place: &Path) {
    let has_begun = || {
        let folders = std::fs::read_dir(place).into_iter().flatten().flatten();
        folders.into_iter().any(|folder| folder.path().join("progress.json").exists())
    };
    let mut process = cluster.spawn(&["backup", place.to_str().expect("text")]);
    let deadline = Instant::now() + Duration::from_secs(30);
    while !has_begun() && process.try_wait().expect("a process").is_none() && Instant::now() < deadline {
        std::thread::yield_now();
    }
    process.kill().expect("killed");
    wait(process, HEALTHY_WITHIN);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn backups_taken_under_load_and_faults_equal_the_state_at_their_version() {
    let mut cluster = Cluster::with_table(3).await;
    fill(&cluster, "t").await;
    let client = connect(&cluster).await;
    cluster.trivet(&["order", "setup", "--shards", "2"]).ok();
    let load = Load::start(&cluster, "t", 8).await;
    let stopping = Arc::new(AtomicBool::new(false));
    let submitted = Arc::new(AtomicU64::new(0));
    let orders = tokio::spawn(submit_orders(Orders::new(client.clone()), stopping.clone(), submitted.clone()));
    count_reaches(&submitted, ORDERS_MIN).await;

    let place = cluster.root().join("backups");
    let text = place.to_str().expect("text").to_owned();
    let mut continued = 0;
    for round in 0..u64::from(rounds(4) + EXTRA_ROUNDS_MAX) {
        if round >= u64::from(rounds(4)) && continued > 0 {
            break;
        }

        interrupt_a_backup(&cluster, &place);
        match round % 3 {
            0 => cluster.crash(1 + round / 3 % 3),
            1 => drop(split_one(&cluster, "t").await),
            _ => {
                let leader = cluster.leader("t", "counter-0").await.0;
                cluster.transfer("t", "counter-0", leader % 3 + 1).await;
            }
        }
        let taken = cluster.trivet(&["backup", &text, "-o", "json", "--deadline", "30s"]);
        continued += u32::from(taken.err.contains("continuing the backup"));
        let version = taken.json()["version"].as_str().expect("a version").parse().expect("a number");
        // The restored view is built from the restored orders.
        let names = ["t", "orders", "orders_by_user"].map(|name| format!("{name}={name}_{round}"));
        let mut restore = vec!["restore", &text, "--deadline", "60s"];
        names.iter().for_each(|name| restore.extend(["--table", name]));
        cluster.trivet(&restore).ok();
        for name in ["t", "orders"] {
            let expected = rows(&client, name, ReadLevel::AsOf(Timestamp(version))).await;
            let restored = rows(&client, &format!("{name}_{round}"), ReadLevel::Linearizable).await;
            assert!(restored == expected, "{name}: {} rows, not {}", restored.len(), expected.len());
        }
        cluster.trivet(&["view", "verify", &format!("orders_by_user_{round}")]).ok();
        for name in ["orders_by_user", "orders", "t"] {
            cluster.trivet(&["table", "drop", &format!("{name}_{round}"), "--yes"]).ok();
        }
    }
    stopping.store(true, Ordering::Relaxed);
    orders.await.expect("no panic");
    assert!(continued > 0, "no interrupted backup was continued");
    load.assert_flawless(100).await;
    let checked = cluster.trivet(&["backup", "verify", &text, "--restore", "-o", "json"]).json();
    assert!(checked["restored_rows"].as_u64().is_some_and(|rows| rows > 0), "{checked}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_backup_keeps_the_history_that_the_next_one_needs() {
    let cluster = Cluster::of(1).await;
    let place = |name: &str| cluster.root().join(name).to_str().expect("text").to_owned();
    for table in ["held", "free"] {
        cluster.trivet(&["table", "create", table, "--hash", "--history", "1s"]).ok();
        cluster.trivet(&["put", table, "k", "1"]).ok();
        cluster.trivet(&["put", table, "other", "1"]).ok();
    }
    cluster.trivet(&["backup", &place("held"), "--table", "held"]).ok();
    let version =
        cluster.trivet(&["backup", &place("free"), "--table", "free", "--hold", "0s", "-o", "json"]).json()["version"]
            .clone();
    for table in ["held", "free"] {
        cluster.trivet(&["put", table, "k", "2"]).ok();
    }
    let version = version.as_str().expect("a version").to_owned();
    eventually("the history of the other table is trimmed", || async {
        let read = cluster.trivet(&["get", "free", "k", "--as-of", &version]);
        if read.err.contains("HISTORY_TRIMMED") || read.err.contains("history") { Ok(()) } else { Err(read) }
    })
    .await;
    let rows = |table: &str| {
        let taken = cluster.trivet(&["backup", &place(table), "--table", table, "-o", "json"]);
        (taken.err.contains("no longer reaches back"), taken.json()["rows"].clone())
    };
    assert_eq!(rows("held"), (false, 1.into()), "only the change");
    assert_eq!(rows("free"), (true, 2.into()), "all rows");

    // A place has one hold, however it is written.
    let overdue = || async { cluster.trivet(&["cluster", "status", "-o", "json"]).out.contains("BACKUP_OVERDUE") };
    cluster.trivet(&["backup", &place("held/"), "--table", "held", "--hold", "1ms"]).ok();
    eventually("the next backup is overdue", || async { overdue().await.then_some(()).ok_or("no note") }).await;
    cluster.trivet(&["backup", &place("free/../held"), "--table", "held", "--hold", "1h"]).ok();
    eventually("no backup is overdue", || async { (!overdue().await).then_some(()).ok_or("a note") }).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn backups_in_an_s3_bucket_can_be_listed_verified_and_restored() {
    let Some(python) = python_environment("moto") else { return };
    let port = free_port();
    let mut server = Command::new(python)
        .args(["-m", "moto.server", "-H", "127.0.0.1", "-p", &port.to_string()])
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .expect("the server starts");
    let endpoint = format!("http://127.0.0.1:{port}");
    let create = "import sys, urllib.request as u; u.urlopen(u.Request(sys.argv[1], method='PUT'))";
    eventually("the bucket is created", || async {
        let created = finish(Command::new("python3").args(["-c", create, &format!("{endpoint}/backups")]));
        if created.code == 0 { Ok(()) } else { Err(created) }
    })
    .await;

    let cluster = Cluster::with_table(1).await;
    let bare = |arguments: &[&str]| {
        let mut command = command_line(arguments);
        command.env("TRIVET_ENDPOINTS", cluster.endpoints().join(","));
        for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("AWS_")) {
            command.env_remove(name);
        }
        command.env("AWS_ENDPOINT", &endpoint).env("AWS_REGION", "us-east-1");
        command
    };
    let trivet = |arguments: &[&str]| {
        finish(bare(arguments).env("AWS_ACCESS_KEY_ID", "test").env("AWS_SECRET_ACCESS_KEY", "test"))
    };
    let place = "s3://backups/shop/daily";
    cluster.trivet(&["put", "t", "k", "v"]).ok();
    assert!(trivet(&["backup", place]).ok().starts_with("backed up 1 table as of"));
    cluster.trivet(&["put", "t", "k", "w"]).ok();
    trivet(&["backup", place]).ok();
    assert_eq!(trivet(&["backup", "list", place]).ok().lines().count(), 3);
    assert!(trivet(&["backup", "verify", place]).ok().starts_with("2 backups: 2 files with 2 rows"));
    trivet(&["restore", place, "--table", "t=again"]).ok();
    assert_eq!(cluster.trivet(&["get", "again", "k"]).ok().trim(), "w");

    let refused = finish(&mut bare(&["backup", place]));
    assert!(refused.code == 1 && refused.err.contains("AWS_ACCESS_KEY_ID"), "{refused:?}");
    server.kill().expect("killed");
    server.wait().expect("ended");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_development_cluster_runs_as_long_as_its_command() {
    let script = r#"t() { "$0" --deadline 60s "$@"; }
        t table create t --hash >/dev/null && t put t k v >/dev/null && t get t k; exit 7"#;
    let path = crate::harness::binary_path();
    let ran = finish(binary().args(["dev", "--", "sh", "-c", script]).arg(&path));
    assert_eq!((ran.code, ran.out.trim()), (7, "v"), "{ran:?}");
    let missing = finish(binary().args(["dev", "--", "no-such-program"]));
    assert!(missing.code == 1 && missing.err.contains("cannot run no-such-program"), "{missing:?}");

    // Without a command, it runs until a signal, and continues with its data at the next start.
    let data = tempfile::tempdir().expect("a directory");
    for round in 0..2 {
        let mut command = binary();
        command.args(["dev", "-o", "json", "--data"]).arg(data.path());
        let mut process = command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().expect("it starts");
        let mut line = String::new();
        let output = process.stdout.take().expect("a pipe");
        std::io::BufRead::read_line(&mut std::io::BufReader::new(output), &mut line).expect("a line");
        let said: serde_json::Value = serde_json::from_str(&line).expect("JSON");
        let endpoint = said["endpoints"].as_str().expect("an address").to_owned();
        let trivet = |arguments: &[&str]| finish(command_line(arguments).env("TRIVET_ENDPOINTS", &endpoint));
        if round == 0 {
            trivet(&["table", "create", "t", "--hash"]).ok();
            trivet(&["put", "t", "k", "v"]).ok();
        }
        assert_eq!(trivet(&["get", "t", "k"]).ok().trim(), "v");
        let pid = rustix::process::Pid::from_child(&process);
        rustix::process::kill_process(pid, rustix::process::Signal::TERM).expect("signalled");
        assert_eq!(wait(process, Duration::from_secs(30)).code, 0);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_snapshot_shows_all_tables_at_one_version() {
    let cluster = Cluster::relaxed_with_table(3).await;
    cluster.create_hash_table("other", 3).await;
    cluster.trivet(&["put", "t", "k", "1"]).ok();
    cluster.trivet(&["put", "other", "k", "1"]).ok();
    for snapshot in [&["snapshot"][..], &["snapshot", "t", "other"]] {
        let version = cluster.trivet(snapshot).ok().trim().to_owned();
        cluster.trivet(&["put", "t", "k", "2"]).ok();
        cluster.trivet(&["put", "other", "k", "2"]).ok();
        for table in ["t", "other"] {
            let found = cluster.trivet(&["get", table, "k", "--as-of", &version]).ok();
            assert_eq!(found.trim(), if snapshot.len() == 1 { "1" } else { "2" });
        }
        if snapshot.len() > 1 {
            continue;
        }
        // Every node can choose a snapshot for clients in other languages.
        for node in cluster.ids() {
            let request =
                trivet_wire::proto::v1::SnapshotRequest { tables: vec!["t".into(), "other".into()], beyond_cut: false };
            let chosen = cluster.kv(node).snapshot(request).await.expect("a version").into_inner().version;
            assert!(chosen > version.parse().expect("a number"));
        }
    }
    assert_eq!(cluster.trivet(&["snapshot", "none"]).code, 3);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_backup_that_waits_for_a_majority_shows_progress_and_frees_its_place_at_sigterm() {
    let mut cluster = Cluster::with_table(3).await;
    let place = cluster.root().join("backups");
    let at = place.to_str().expect("text");
    cluster.kill(2);
    cluster.kill(3);
    let mut process = cluster.spawn(&["backup", at]);
    // The command ends at its deadline, so these reads end too.
    let mut lines = BufReader::new(process.stderr.take().expect("a pipe")).lines().map(|line| line.expect("text"));
    let progress = tokio::task::block_in_place(|| lines.find(|line| line.ends_with(" s)")));
    assert!(progress.as_ref().is_some_and(|line| line.contains("backup")), "{progress:?}");
    let entries = || std::fs::read_dir(&place).expect("a directory").flatten();
    let claims = || entries().filter(|entry| entry.path().is_file()).count();
    assert_eq!(claims(), 1);
    kill_process(Pid::from_child(&process), Signal::TERM).expect("the process runs");
    let ended = wait(process, Duration::from_secs(30));
    let said: String = lines.collect();
    assert!(ended.code == 1 && said.contains("the backup was interrupted"), "{ended:?}: {said}");
    assert_eq!(claims(), 0);

    // Only a long run waits the half minute after which the command gives up.
    if rounds(1) > 1 {
        let failed = wait(cluster.spawn(&["backup", at]), Duration::from_secs(180));
        assert!(failed.code == 4 && failed.err.contains("no majority is left"), "{failed:?}");
    }
    cluster.start(2);
    cluster.start(3);
    cluster.healthy().await;
    cluster.trivet(&["backup", at]).ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_backup_says_that_the_catalog_has_no_majority_and_copies_the_tables_that_serve() {
    let mut cluster = Cluster::of(3).await;
    cluster.trivet(&["cluster", "pause"]).ok();
    cluster.trivet(&["table", "create", "lone", "--hash", "--shards", "1", "--replication", "1"]).ok();
    cluster.trivet(&["put", "lone", "k", "v"]).ok();
    let (_, survivor) = cluster.leader("lone", "k").await;
    for node in cluster.ids().into_iter().filter(|node| *node != survivor) {
        cluster.kill(node);
    }

    let ended = cluster.trivet(&["backup", &cluster.root().join("place").to_string_lossy(), "-o", "json"]);
    assert!(ended.err.contains("note: the catalog does not answer"), "{ended:?}");
    assert_eq!(ended.json()["rows"], 1);
}
