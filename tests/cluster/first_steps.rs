//! The first steps with `trivet dev`.

use std::fs::File;
use std::path::Path;
use std::process::Stdio;

use crate::harness::{Cluster, DEADLINE, binary_path, eventually, finish, run};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn the_next_steps_of_dev_work_in_another_directory_without_trivet_on_the_path() {
    // `cargo run` starts the binary by a relative path. The name of the checkout needs quotes in a shell.
    let checkout = tempfile::TempDir::with_prefix("ana's checkout ").expect("a directory");
    let binary = binary_path().canonicalize().expect("the binary");
    std::os::unix::fs::symlink(binary, checkout.path().join("trivet")).expect("a link");
    let log = checkout.path().join("log");

    let mut dev = tokio::process::Command::from(run(Path::new("./trivet")));
    dev.args(["dev", "--data", "data"]).current_dir(checkout.path()).kill_on_drop(true);
    let mut node = dev.stdout(Stdio::null()).stderr(File::create(&log).expect("a file")).spawn().expect("it starts");

    let printed = eventually("the next steps", || async {
        let text = std::fs::read_to_string(&log).expect("the log");
        if text.contains(" get carts 42\n") { Ok(text) } else { Err(text) }
    });
    let printed = printed.await;
    let steps: Vec<&str> = printed.lines().filter(|line| line.starts_with("  ")).collect();
    let script = steps.join("\n").replace(" carts ", &format!(" --deadline={}s carts ", DEADLINE.as_secs()));

    let mut shell = run(Path::new("/bin/sh"));
    let output = finish(shell.env("PATH", "/nonexistent").current_dir("/").args(["-ec", &script])).ok();
    assert_eq!(output.lines().last(), Some(r#"{"items": 3}"#), "{printed}");
    node.kill().await.expect("the node ends");
}

#[test]
fn a_command_of_dev_finds_trivet_and_a_closed_terminal_leaves_no_data() {
    let temporary = tempfile::tempdir().expect("a directory");
    let name = binary_path().canonicalize().expect("the binary").file_name().expect("a name").to_owned();
    let script = r#""$0" version; trap '' HUP; kill -HUP $PPID; exit 7"#;

    let mut dev = run(&binary_path());
    dev.env("PATH", "/nonexistent").env("TMPDIR", temporary.path()).args(["dev", "--", "/bin/sh", "-c", script]);
    let ended = finish(dev.arg(name));
    assert!(ended.code == 7 && ended.out.starts_with("trivet "), "{ended:?}");
    assert_eq!(std::fs::read_dir(temporary.path()).expect("readable").count(), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_single_node_outside_dev_reports_missing_replicas() {
    let script = r#""$0" table create t --hash && "$0" table describe t && "$0" cluster status --wait 60s"#;
    let printed = finish(run(&binary_path()).args(["dev", "--", "sh", "-c", script]).arg(binary_path())).ok();
    assert!(!printed.contains("note:") && !printed.contains("warning:"), "{printed}");

    let cluster = Cluster::relaxed(1).await;
    assert!(cluster.trivet(&["table", "create", "t", "--hash"]).ok().contains("1 of 3 desired replicas"));
    assert!(cluster.trivet(&["cluster", "status"]).out.contains("REPLICAS_MISSING"));
}
