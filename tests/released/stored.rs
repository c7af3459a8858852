//! Data stored by each release: the nodes open it, accept writes, and answer every command as the release did.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::archive::Stored;
use crate::dialogue::{Same, converse};
use crate::record::{name, recording, releases, still_offered};

/// Data directories of three stopped nodes, and backups of their tables.
pub const ARCHIVE: &str = "data.tar.gz";

/// Fills a cluster with the binary under test and stores it in the record of a release.
async fn store(release: &Path) {
    let mut stored = Stored::empty(3).await;
    stored.start();
    stored.cluster.healthy().await;
    stored.fill("fill", "");
    stored.stop();
    stored.pack(&["node1", "node2", "node3", "backups"], &release.join(ARCHIVE));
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
        let mut stored = Stored::unpack(3, &release.join(ARCHIVE)).await;
        stored.start();
        stored.cluster.healthy().await;
        let mut differences = converse(&stored.cluster, release, "data.txt", Same::Values);
        differences.extend(converse(&stored.cluster, release, "answers.txt", Same::Fields));
        for id in stored.cluster.ids() {
            metrics.extend(shown(&stored.cluster.metrics(id).await));
        }
        stored.stop();
        differences.extend(converse(&stored.cluster, release, "stopped.txt", Same::Fields));
        assert!(differences.is_empty(), "release {} responds differently:\n{}", name(release), differences.join("\n"));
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
