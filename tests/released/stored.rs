//! Data stored by each release: the nodes open it, accept writes, and answer every command as the release did.

use std::collections::BTreeSet;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::dialogue::{Same, ask, difference, parse, print};
use crate::harness::{Cluster, finish};
use crate::record::{read, recording, releases, still_offered};

/// Data directories of the stopped nodes.
const ARCHIVE: &str = "data.tar.gz";
/// The stored nodes know each other by these ports of 127.44.7.1 to 127.44.7.3, which no other test uses.
const GRPC: u16 = 7611;
const HTTP: u16 = 7711;

/// Three nodes with the addresses of the stored ones, not started yet.
fn nodes() -> Cluster {
    Cluster::of_nodes(3, |node| {
        (node.host, node.grpc, node.http) = (format!("127.44.7.{}", node.id), GRPC, HTTP);
        for port in [GRPC, HTTP] {
            if let Err(error) = TcpListener::bind((node.host.as_str(), port)) {
                panic!(
                    "{}:{port} is in use ({error}): stop what listens there, perhaps another run of this test",
                    node.host
                );
            }
        }
    })
}

async fn start(cluster: &mut Cluster) {
    for id in cluster.ids() {
        cluster.start(id);
    }
    cluster.healthy().await;
}

fn stop(cluster: &mut Cluster) {
    for id in cluster.ids() {
        assert_eq!(cluster.stop(id), 0, "node {id} must stop cleanly:\n{}", cluster.node(id).log_tail(20));
    }
}

/// Fills a cluster with the binary under test and stores its data directories in the record of a release.
async fn store(release: &Path) {
    let mut cluster = nodes();
    start(&mut cluster).await;
    let fill = crate::harness::root().join("tests/released/fill");
    let said = ask(&cluster, &format!("{} 2>&1", fill.display()));
    assert!(!said.contains("exit "), "{said}");
    stop(&mut cluster);
    let archive = release.join(ARCHIVE);
    let _ = std::fs::remove_file(&archive);
    let directories = ["--exclude=LOG*", "node1", "node2", "node3"];
    finish(Command::new("tar").arg("-C").arg(cluster.root()).arg("-czf").arg(archive).args(directories)).ok();
}

/// Runs the recorded commands in order and returns those that get a different response. While a release is being
/// recorded, stores the responses instead.
fn converse(cluster: &Cluster, release: &Path, file: &str, same: Same) -> Vec<String> {
    let mut dialogue = parse(&read(release, file));
    let mut differences = Vec::new();
    for exchange in &mut dialogue {
        let answer = ask(cluster, &exchange.command);
        if recording().is_some() {
            exchange.answer = answer;
        } else if let Some(difference) = difference(&exchange.answer, &answer, same) {
            differences.push(format!("$ {}\n    {difference}", exchange.command));
        }
    }
    if recording().is_some() {
        std::fs::write(release.join(file), print(&dialogue)).expect("a record can be written");
    }
    differences
}

#[tokio::test(flavor = "multi_thread")]
async fn data_of_earlier_releases_can_be_read_and_command_output_keeps_all_fields() {
    let mut tested: Vec<PathBuf> = releases();
    if let Some(release) = recording() {
        store(&release).await;
        tested = vec![release];
    }
    let mut metrics: BTreeSet<String> = described();
    for release in &tested {
        let mut cluster = nodes();
        finish(Command::new("tar").arg("-C").arg(cluster.root()).arg("-xzf").arg(release.join(ARCHIVE))).ok();
        start(&mut cluster).await;
        let mut differences = converse(&cluster, release, "data.txt", Same::Values);
        differences.extend(converse(&cluster, release, "answers.txt", Same::Fields));
        for id in cluster.ids() {
            metrics.extend(shown(&cluster.metrics(id).await));
        }
        stop(&mut cluster);
        differences.extend(converse(&cluster, release, "stopped.txt", Same::Fields));
        let name = release.file_name().expect("a name").to_string_lossy();
        assert!(differences.is_empty(), "release {name} responds differently:\n{}", differences.join("\n"));
    }
    still_offered("metrics.txt", &metrics);
}

/// Type and name of every metric that a node can have. A unit test of `server` keeps the list complete.
fn described() -> BTreeSet<String> {
    let path = crate::harness::root().join("src/server/testdata/metrics");
    let text = std::fs::read_to_string(&path).expect("the list of metrics is there");
    text.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect()
}

/// Metrics with labels that a node shows, each as `name{label}`.
fn shown(metrics: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for line in metrics.lines().filter(|line| !line.starts_with('#')) {
        let Some((name, rest)) = line.split_once('{') else { continue };
        // A label name ends with `="`, which no label value contains.
        let labels = rest.split("=\"").filter_map(|part| part.rsplit(['"', ',']).next());
        found.extend(
            labels.filter(|label| !label.is_empty() && !label.contains('}')).map(|label| format!("{name}{{{label}}}")),
        );
    }
    found
}

#[test]
fn metric_labels_are_parsed() {
    let text = "# TYPE a gauge\na 1\ntrivet_calls_total{method=\"get\",reason=\"ok\"} 3\nb_bucket{le=\"0.5\"} 1\n";
    let expected = ["b_bucket{le}", "trivet_calls_total{method}", "trivet_calls_total{reason}"];
    assert_eq!(shown(text).iter().map(String::as_str).collect::<Vec<_>>(), expected);
}
