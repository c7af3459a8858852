//! Imports files into tables and exports tables to files, with the command line.

use std::fs;
use std::io::Write;
use std::process::{Command, Stdio};
use std::time::Duration;

use crate::harness::{Cluster, Shim, binary, binary_path, eventually, finish, get, wait};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn an_import_resumed_after_an_error_includes_rows_corrected_in_the_file() {
    // The check of a file accepts a value within the default limit, so only the node refuses this row.
    let mut cluster = Cluster::unstarted(1);
    cluster.node_mut(1).settings.push("limits.value_bytes_max=100000".to_owned());
    cluster.start(1);
    cluster.healthy().await;
    cluster.create_hash_table("t", 1).await;
    let too_long = format!("600,{}", "x".repeat(100_000));
    let path = cluster.root().join("prices.csv");
    let file = path.to_str().expect("text");
    let write = |price: &str, last: &str| {
        let rows: String = (1..600).map(|id| format!("{id},{}\n", if id == 300 { price } else { "0100" })).collect();
        fs::write(&path, format!("id,price\n{rows}{last}\n")).expect("written");
    };
    let import = || cluster.trivet(&["import", "t", file, "--key", "{id}", "--text", "price"]);
    let price = |id: &str| cluster.trivet(&["get", "t", id]).ok();

    write("0100", &too_long);
    let cut_short = import();
    assert!(cut_short.code == 1 && cut_short.err.contains("line 601: VALUE_TOO_LARGE"), "{cut_short:?}");
    write("0100", "600,01000");
    assert!(import().ok().contains("continued after row 599"), "unchanged rows must not be written again");
    assert_eq!(price("600"), "{\"id\":600,\"price\":\"01000\"}\n");

    write("0100", &too_long);
    assert_eq!(import().code, 1);
    write("0999", "600,01000");
    let corrected = import();
    assert!(corrected.err.contains("have changed in the file"), "{corrected:?}");
    assert_eq!(price("300"), "{\"id\":300,\"price\":\"0999\"}\n");

    // A checkpoint is ignored if it belongs to an import into another table.
    write("0100", &too_long);
    let checkpoint = cluster.root().join("checkpoint");
    let into = |table: &str| {
        let checkpoint = checkpoint.to_str().expect("text");
        cluster.trivet(&["import", table, file, "--key", "{id}", "--checkpoint", checkpoint])
    };
    assert_eq!(into("t").code, 1);
    cluster.create_hash_table("other", 1).await;
    write("0100", "600,01000");
    let other = into("other");
    assert!(other.err.contains("importing from the beginning"), "{other:?}");
    assert!(other.ok().starts_with("imported 600 rows into other in"));

    // A new table with the same name has none of the rows, so the import must start from the beginning.
    write("0100", &too_long);
    assert_eq!(import().code, 1);
    cluster.trivet(&["table", "drop", "t", "--yes"]).ok();
    cluster.create_hash_table("t", 1).await;
    write("0100", "600,01000");
    assert!(import().ok().starts_with("imported 600 rows into t in"));
    assert_eq!(price("300"), "{\"id\":300,\"price\":\"0100\"}\n");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn an_import_from_a_pipe_gives_each_column_one_type() {
    let cluster = Cluster::with_table(1).await;
    let rows: String = (0..5_000).map(|id| format!("{id},80331\n")).collect();
    let path = cluster.root().join("rows");
    fs::write(&path, format!("id,zip\n{rows}5000,01067\nTotal,401655000\n")).expect("written");
    for source in ["-", "/dev/stdin"] {
        let script = format!(
            "cat \"$1\" | \"$2\" import t {source} --key '{{id}}' --endpoints {}",
            cluster.endpoints().join(",")
        );
        let mut command = Command::new("sh");
        command.args(["-c", &script, "sh"]).arg(&path).arg(binary_path());
        assert!(finish(&mut command).ok().starts_with("imported 5001 rows into t in"));
        assert_eq!(cluster.trivet(&["scan", "t", "--count"]).ok().trim(), "5001");
        assert_eq!(cluster.trivet(&["get", "t", "0"]).ok(), "{\"id\":0,\"zip\":\"80331\"}\n");
        cluster.trivet(&["del", "t", "0"]).ok();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_from_a_pipe_stops_at_a_bad_row_without_waiting_for_more_input() {
    let cluster = Cluster::with_table(1).await;
    let mut command = binary();
    command.args(["import", "t", "-", "--key", "{id}", "--endpoints", &cluster.endpoints().join(",")]);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("trivet starts");
    let mut pipe = child.stdin.take().expect("a pipe");
    pipe.write_all(b"id,n\n1,2\n3\n").expect("written");
    let ended = wait(child, Duration::from_secs(60));
    assert!(ended.code == 1 && ended.err.contains("line 3: the row has 1 field, but the header has 2"), "{ended:?}");
    assert_eq!(cluster.trivet(&["get", "t", "1"]).code, 3, "a refused file changes nothing");
    drop(pipe);
}

#[tokio::test(flavor = "multi_thread")]
async fn importing_an_export_restores_values_and_expiry_times() {
    let cluster = Cluster::with_table(1).await;
    cluster.create_hash_table("copy", 1).await;
    let values = [("=1+1", "a, \"b\"\r\nc"), ("''+x", " 1.10 "), ("long", "12345678901234567890123"), ("Müller", "")];
    for (key, value) in values {
        cluster.trivet(&["put", "t", key, value]).ok();
    }
    let found =
        async |table: &str, key: &str| cluster.kv(1).get(get(table, key)).await.expect("a read").into_inner().found;
    cluster.trivet(&["put", "t", "token", "x", "--ttl", "1h"]).ok();
    cluster.trivet(&["put", "t", "brief", "x", "--ttl", "2s"]).ok();
    let exports = [("t.jsonl", None), ("t.csv", None), ("hex.csv", Some("--hex"))].map(|(name, option)| {
        let path = cluster.root().join(name).to_str().expect("text").to_owned();
        cluster.trivet(&["export", "t", &path].into_iter().chain(option).collect::<Vec<_>>()).ok();
        (path, option)
    });
    let end = found("t", "token").await.expect("it is there").expires_ms.expect("an expiry time");
    eventually("the short-lived value has expired", || async {
        found("t", "brief").await.map_or(Ok(()), |found| Err(found.version))
    })
    .await;
    for (file, option) in exports {
        cluster.trivet(&["import", "copy", &file].into_iter().chain(option).collect::<Vec<_>>()).ok();
        for (key, value) in values {
            assert_eq!(found("copy", key).await.expect("imported").value, value, "{key} by {file}");
            cluster.trivet(&["del", "copy", key]).ok();
        }
        // The expiry time of the copy depends on the clocks of the client and of the leader, so it may differ a little.
        let copied = found("copy", "token").await.expect("imported").expires_ms.expect("an expiry time");
        assert!(copied.abs_diff(end) < 10_000, "{copied} instead of {end}");
        assert_eq!(found("copy", "brief").await, None);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn an_import_fails_if_another_table_gets_the_name() {
    let cluster = Cluster::with_table(1).await;
    let mut command = binary();
    command.args(["import", "t", "-", "--key", "{id}", "--format", "jsonl", "--concurrency", "8"]);
    command.env("TRIVET_ENDPOINTS", cluster.endpoints().join(","));
    let mut import =
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("started");
    let mut input = import.stdin.take().expect("a pipe");
    // A pipe holds less, so the write ends only after the import has found its table and begun to read.
    let rows: String = (0..300).map(|id| format!("{{\"id\":{id},\"pad\":\"{:8000}\"}}\n", "")).collect();
    input.write_all(rows.as_bytes()).expect("written");
    cluster.trivet(&["table", "rename", "t", "old"]).ok();
    cluster.create_hash_table("t", 1).await;
    drop(input);
    let ended = wait(import, Duration::from_secs(60));
    assert!(ended.code != 0 && ended.out.is_empty(), "{ended:?}");
    assert!(ended.err.contains("run the import again") || ended.err.contains("UNKNOWN_TABLE"), "{ended:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn imports_and_restores_keep_expiry_times_although_the_local_clock_is_wrong() {
    // Nodes refuse the writes of a client whose clock is wrong by over 15 minutes.
    for minutes in [-10, 10] {
        let mut cluster = Cluster::unstarted(1);
        let Some(shim) = Shim::of_node(&mut cluster, 1) else { return };
        shim.shift_clock_ms(minutes * 60_000);
        cluster.start(1);
        cluster.healthy().await;
        cluster.create_hash_table("t", 1).await;
        cluster.create_hash_table("imported", 1).await;
        cluster.trivet(&["put", "t", "token", "x", "--ttl", "5m"]).ok();

        let [file, place] = ["t.jsonl", "place"].map(|name| cluster.root().join(name).display().to_string());
        cluster.trivet(&["export", "t", &file]).ok();
        cluster.trivet(&["import", "imported", &file]).ok();
        cluster.trivet(&["backup", &place]).ok();
        cluster.trivet(&["restore", &place, "--table", "t=restored"]).ok();

        let end_in = async |table: &str| {
            let found = cluster.kv(1).get(get(table, "token")).await.expect("a read").into_inner().found;
            found.expect(table).expires_ms.expect("an expiry time")
        };
        for copy in ["imported", "restored"] {
            assert!(end_in(copy).await.abs_diff(end_in("t").await) < 120_000, "{copy}, {minutes} minutes");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn an_import_refuses_different_rows_with_one_key_and_offers_the_line_number() {
    let cluster = Cluster::with_table(1).await;
    let path = cluster.root().join("sold.csv");
    fs::write(&path, "invoice,product\n1,tea\n1,cup\n1,tea\n1,cup\n1,tea\n").expect("written");
    let import = |options: &[&str]| {
        cluster.trivet(&[&["import", "t", path.to_str().expect("text"), "-o", "json", "--key"], options].concat())
    };

    let count = || cluster.trivet(&["scan", "t", "--count"]).ok();

    for ended in [import(&["{invoice}", "--dry-run"]), import(&["{invoice}"])] {
        let is_explained = ended.err.contains("first '1' on lines 2 and 3") && ended.err.contains("{#line}");
        assert!(ended.code == 1 && is_explained, "{ended:?}");
    }
    assert_eq!(count().trim(), "0");

    assert_eq!(import(&["{product}"]).json()["repeated"], 3, "equal rows lose nothing");
    assert_eq!(import(&["{invoice}/{#line}"]).json()["repeated"], 0);
    assert_eq!(count().trim(), "7");
}
