//! Runs cluster/up with the demo, which is the README's first command, twice, then cluster/sale and cluster/down.
//! Also runs cluster/mysql, and the scripts that measure a cluster.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use crate::harness::{Finished, binary_path, finish, free_port, free_ports};

const ORDERS: &str = "69659";
/// Sum of the quantities in the demo orders. Each order has one item, the product `cd`.
const PIECES: &str = "167881";

/// Base ports of three nodes, for gRPC and for HTTP. Node N uses the base plus N.
fn free_bases() -> (u16, u16) {
    (free_ports(4), free_ports(4))
}

/// A local cluster that is managed by the project's own scripts.
struct Local {
    data: PathBuf,
    bases: (u16, u16),
}

impl Local {
    fn script(&self, name: &str, arguments: &[&str]) -> Finished {
        let path = crate::harness::root().join("cluster").join(name);
        finish(
            Command::new(path)
                .arg("--data")
                .arg(&self.data)
                .args(arguments)
                .env("TRIVET_BIN", binary_path())
                .env("CLUSTER_GRPC_BASE", self.bases.0.to_string())
                .env("CLUSTER_HTTP_BASE", self.bases.1.to_string())
                // Turns off the automatic comparison of views with their sources. It runs every ten minutes, so it
                // would disturb some measurements and not others.
                .env("CLUSTER_SERVE_ARGUMENTS", "--set views.scrub_percent=0"),
        )
    }
}

/// Stops the nodes, even if the test fails.
impl Drop for Local {
    fn drop(&mut self) {
        if self.data.exists() {
            self.script("down", &[]);
        }
    }
}

/// The row cache of `cluster/up`, which the new orders of the demo fill.
const ROW_CACHE_BYTES: u64 = 64 << 20;
/// Maximum resident memory of a node with the demo loaded.
const RESIDENT_BYTES_MAX: u64 = (300 << 20) + ROW_CACHE_BYTES;
/// Maximum CPU time of three idle nodes together, in hundredths of a core. One task that spins exceeds it. Idle nodes
/// need about a tenth of a core, depending on the machine and its load. The test prints the measured value, and
/// `cluster/benchmark idle` measures it too.
const IDLE_PERCENT_MAX: u64 = 60;
const IDLE_OVER: Duration = Duration::from_secs(10);
/// Number of measurements until the nodes must be idle. During the first ones, they may still compact the imported
/// data.
const IDLE_WINDOWS: usize = 6;

/// Checks that nodes with the demo loaded and without requests use little memory and little CPU time.
fn frugal(data: &Path) {
    let pids: Vec<String> = (1..=3)
        .map(|n| std::fs::read_to_string(data.join(format!("node{n}/pid"))).expect("a pid file").trim().to_owned())
        .collect();
    for pid in &pids {
        let resident = resident_bytes(pid);
        println!("  node with pid {pid}: {} MiB resident", resident >> 20);
        assert!(resident < RESIDENT_BYTES_MAX, "{resident} bytes resident");
    }
    let quiet = (0..IDLE_WINDOWS).any(|_| {
        let before: u64 = pids.iter().map(|pid| cpu_ticks(pid)).sum();
        std::thread::sleep(IDLE_OVER);
        let after: u64 = pids.iter().map(|pid| cpu_ticks(pid)).sum();
        // A tick is a hundredth of a second, so ticks per second are hundredths of a core.
        let percent = (after - before) / IDLE_OVER.as_secs();
        println!("  three idle nodes: {percent} % of a core");
        percent < IDLE_PERCENT_MAX
    });
    assert!(quiet, "three idle nodes use {IDLE_PERCENT_MAX} % of a core or more, {IDLE_WINDOWS} times");
}

fn resident_bytes(pid: &str) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).expect("the node runs");
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).expect("a line of resident memory");
    line.trim().trim_end_matches(" kB").parse::<u64>().expect("kibibytes") << 10
}

/// CPU time used so far, user and system, in hundredths of a second.
fn cpu_ticks(pid: &str) -> u64 {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).expect("the node runs");
    let after_name = stat.rsplit_once(')').expect("a name in parentheses").1;
    let fields: Vec<&str> = after_name.split_whitespace().collect();
    fields[11].parse::<u64>().expect("user time") + fields[12].parse::<u64>().expect("system time")
}

#[test]
#[ignore = "slice tools"]
fn a_plain_start_replaces_the_nodes_of_a_quick_one_and_completes_its_demo() {
    let directory = tempfile::tempdir().expect("a directory");
    let local = Local { data: directory.path().join("data"), bases: free_bases() };
    let first_pid = || std::fs::read_to_string(local.data.join("node1/pid")).expect("a pid file");

    let quick = local.script("up", &["--quick"]);
    assert!(quick.code == 0 && quick.err.contains("not for measuring"), "{quick:?}");
    assert!(quick.out.contains("orders_by_user: 2000 rows in 8 shards, all equal"), "{quick:?}");
    let quick_pid = first_pid();

    let plain = local.script("up", &[]);
    assert!(plain.code == 0 && !plain.err.contains("not for measuring"), "{plain:?}");
    assert!(plain.out.contains(&format!("orders_by_user: {ORDERS} rows in 8 shards, all equal")), "{plain:?}");
    assert_ne!(first_pid(), quick_pid);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_startup_script_starts_a_cluster_and_loads_the_demo_data() {
    let directory = tempfile::tempdir().expect("a directory");
    let local = Local { data: directory.path().join("data"), bases: free_bases() };

    let up = local.script("up", &[]);
    assert_eq!(up.code, 0, "{up:?}");
    assert!(up.out.lines().any(|line| line == ORDERS), "the script must count the orders: {up:?}");
    assert!(up.out.contains("ord-000024  completed  37.47"), "a user's orders are listed from the view: {up:?}");
    let sold = [format!(r#""items":{ORDERS}"#), format!(r#""pieces":{PIECES}"#)];
    let is_sold = |line: &str| line.contains("{cd}") && sold.iter().all(|field| line.contains(field.as_str()));
    assert!(up.out.lines().any(is_sold), "the script must print the row of pieces_sold: {up:?}");
    let compared = format!("orders_by_user: {ORDERS} rows in 8 shards, all equal to its sources");
    assert!(up.out.contains(&compared), "the view is compared: {up:?}");

    let again = local.script("up", &[]);
    assert_eq!(again.code, 0, "{again:?}");
    assert!(again.err.contains("already running"), "{}", again.err);
    assert!(again.err.contains("already loaded"), "{}", again.err);

    frugal(&local.data);

    let sale = local.script("sale", &["--buyers", "3000", "--items", "1000", "--time", "6s"]);
    assert!(sale.code == 0 && sale.out.contains("kill -9 of node"), "{sale:?}");
    assert!(sale.out.contains("1000 promised, 1000 orders, stock 0\nproven"), "{sale:?}");
    // A sale without checkouts has the same proof, but keeps its stock in another table.
    let first = format!("127.0.0.1:{}", local.bases.0 + 1);
    let scan = ["scan", "product_stock", "-o", "json", "--deadline", "60s", "--endpoints", &first];
    let stock = finish(crate::harness::binary().args(scan)).json();
    assert_eq!(stock["value"], "0", "checkouts must have taken the stock: {stock}");

    let stopped = local.script("down", &[]);
    assert_eq!(stopped.code, 0, "{stopped:?}");
    assert_eq!(stopped.err.matches(" stopped").count(), 3, "all nodes must exit by themselves: {}", stopped.err);

    let back = local.script("up", &[]);
    assert_eq!(back.code, 0, "{back:?}");
    assert!(back.err.contains("already loaded"), "the orders are still there: {}", back.err);

    let wiped = local.script("down", &["--wipe"]);
    assert_eq!(wiped.code, 0, "{wiped:?}");
    assert!(!local.data.exists(), "the data directory must be removed");
    let nonsense = local.script("up", &["--nodes", "many"]);
    assert_eq!(nonsense.code, 2, "{nonsense:?}");
}

#[test]
#[ignore = "slice tools"]
fn the_sale_is_exact_on_five_nodes_while_the_orders_split() {
    let directory = tempfile::tempdir().expect("a directory");
    let local = Local { data: directory.path().join("data"), bases: (free_ports(6), free_ports(6)) };
    local.script("up", &["--no-demo", "--nodes", "5"]).ok();

    let out = local.script("sale", &["--split", "--buyers", "2000", "--items", "2000", "--time", "15s"]).ok();
    for words in ["of orders has split", "kill -9 of node", "2000 promised, 2000 orders, stock 0\nproven"] {
        assert!(out.contains(words), "{words}: {out}");
    }
}

#[test]
#[ignore = "slice databases"]
fn the_mysql_demo_survives_its_kills_and_finds_no_difference() {
    let scripts = crate::harness::root().join("cluster");
    let found = Command::new(scripts.join("databases.py")).args(["find", "mariadb"]).output();
    if !found.is_ok_and(|found| found.status.success()) {
        println!("skipped: cluster/mysql (it needs MariaDB and python3)");
        return;
    }
    let (grpc, http) = free_bases();
    let mut command = Command::new(scripts.join("mysql"));
    command.env("CLUSTER_GRPC_BASE", grpc.to_string()).env("CLUSTER_HTTP_BASE", http.to_string());
    let out = finish(command.args(["--orders", "500"]).env("TRIVET_BIN", binary_path())).ok();
    for words in ["ord-000024  refunded", "SOURCE_BEHIND", "kill -9 of node", "compared 500 rows, no differences"] {
        assert!(out.contains(words), "{words}: {out}");
    }
    assert!(out.contains("Customer 00005   39.97  3 x Album, 1 x Gift box"), "{out}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_debian_package_contains_a_node_that_runs_with_its_own_settings() {
    let programs = ["dpkg-deb", "dpkg-shlibdeps", "strip"];
    if programs.iter().any(|program| Command::new(program).arg("--version").output().is_err()) {
        println!("skipped: the Debian package (dpkg-dev is missing here)");
        return;
    }
    let directory = tempfile::tempdir().expect("a directory");
    let script = crate::harness::root().join("cluster/package");
    let built =
        finish(Command::new(script).arg("--output").arg(directory.path()).env("TRIVET_BIN", binary_path())).ok();
    let tree = directory.path().join("tree");
    finish(Command::new("dpkg-deb").args(["--extract", built.trim()]).arg(&tree)).ok();

    for file in ["man/man1/trivet-put.1.gz", "bash-completion/completions/trivet", "zsh/vendor-completions/_trivet"] {
        let path = tree.join("usr/share").join(file);
        assert!(std::fs::metadata(&path).is_ok_and(|file| file.len() > 100), "{}", path.display());
    }

    let depends = finish(Command::new("dpkg-deb").args(["--field", built.trim(), "Depends"])).ok();
    assert!(depends.split(',').any(|name| name.trim() == "ca-certificates"), "backups to S3 need it: {depends}");
    assert!(depends.contains("libssl") && depends.contains("zlib1g"), "links with Kafka need them: {depends}");
    let notices = std::fs::read_to_string(tree.join("usr/share/doc/trivet/copyright.librdkafka")).expect("notices");
    assert!(notices.contains("Redistributions in binary form"), "{notices}");
    let postrm = finish(Command::new("dpkg-deb").args(["--info", built.trim(), "postrm"])).ok();
    assert!(postrm.contains("systemctl daemon-reload"), "{postrm}");
    for (file, key, word) in [
        ("usr/lib/systemd/system/trivet.service", "StartLimitIntervalSec=", "0"),
        ("usr/lib/systemd/system/trivet-backup.service", "After=", "trivet.service"),
        ("usr/lib/systemd/system/trivet-backup.service", "Restart=", "on-failure"),
        ("usr/lib/systemd/system/trivet-backup.service", "ExecStart=", "$OPTIONS"),
        ("etc/trivet/backup.env", "OPTIONS=", "--keep"),
    ] {
        let text = std::fs::read_to_string(tree.join(file)).expect(file);
        let mut words = text.lines().filter_map(|line| line.strip_prefix(key)).flat_map(str::split_whitespace);
        assert!(words.any(|found| found == word), "{file} lacks {word} in {key}");
    }

    // The settings work unchanged, except that the test needs a directory and ports of its own.
    let (grpc, http) = (format!("127.0.0.1:{}", free_port()), format!("127.0.0.1:{}", free_port()));
    let trivet = tree.join("usr/bin/trivet");
    let mut node = crate::harness::run(&trivet)
        .args(["serve", "--config"])
        .arg(tree.join("etc/trivet/trivet.toml"))
        .args(["--listen", &grpc, "--http", &http, "--found", &format!("1={grpc}"), "--data"])
        .arg(directory.path().join("data"))
        .stderr(std::process::Stdio::null())
        .spawn()
        .expect("it starts");
    let run = |arguments: &[&str]| {
        finish(crate::harness::run(&trivet).args(arguments).args(["--deadline", "30s"]).env("TRIVET_ENDPOINTS", &grpc))
    };
    run(&["cluster", "status", "--wait", "30s"]).ok();
    run(&["table", "create", "t", "--hash"]).ok();
    run(&["put", "t", "k", "v"]).ok();
    assert_eq!(run(&["get", "t", "k"]).ok().trim(), "v");
    node.kill().expect("killed");
    node.wait().expect("ended");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn a_secured_local_cluster_stays_secured_until_it_is_wiped() {
    let directory = tempfile::tempdir().expect("a directory");
    let local = Local { data: directory.path().join("data"), bases: free_bases() };
    local.script("up", &["--no-demo", "--nodes", "1", "--secure"]).ok();
    local.script("down", &[]).ok();
    local.script("up", &["--no-demo", "--nodes", "2"]).ok();
    let second = format!("127.0.0.1:{}", local.bases.0 + 2);
    assert_eq!(finish(crate::harness::binary().args(["table", "list", "--endpoints", &second])).code, 7);
    local.script("down", &["--wipe"]).ok();
    assert!(!local.data.exists());
}
