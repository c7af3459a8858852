//! Data stored by each release: the nodes open it, accept writes, and answer every command as the release did.

use std::collections::BTreeSet;
use std::path::Path;

use crate::archive::Stored;
use crate::dialogue::{Same, assert_same, converse};
use crate::harness::{Cluster, eventually};
use crate::record::{missing, newest, read, recording, releases_with, still_offered};
use crate::runner::Runner;

/// Data directories of three stopped nodes, the backups of their tables, and the files of their links.
pub const ARCHIVE: &str = "data.tar.gz";
/// The dialogue that reads the files of the links. Records that have it also have zones and `http.txt`.
const LINKS: &str = "links.txt";

fn assign_zones(stored: &mut Stored) {
    for id in stored.cluster.ids() {
        stored.cluster.node_mut(id).settings.push(format!("zone=zone-{id}"));
    }
}

/// Fills a cluster with the binary under test and stores it in the record of a release.
async fn store(release: &Path) {
    let mut stored = Stored::empty(3).await;
    assign_zones(&mut stored);
    stored.start();
    stored.cluster.healthy().await;

    let runner = Runner::start(&stored.cluster, 1).await;
    stored.fill("fill-links", "sent");
    runner.stop();
    stored.fill("fill-links", "unsent");

    stored.fill("fill", "");
    stored.stop();
    stored.pack(&["node1", "node2", "node3", "backups", "lake"], &release.join(ARCHIVE));
}

#[tokio::test(flavor = "multi_thread")]
async fn data_of_earlier_releases_can_be_read_and_command_output_keeps_all_fields() {
    if let Some(release) = recording() {
        store(&release).await;
    }
    let mut metrics: BTreeSet<String> = described();
    for release in &releases_with(ARCHIVE) {
        let has_links = releases_with(LINKS).contains(release);
        let mut stored = Stored::unpack(3, &release.join(ARCHIVE)).await;
        if has_links {
            assign_zones(&mut stored);
        }
        stored.start();
        stored.cluster.healthy().await;

        let mut differences = converse(&stored.cluster, release, "data.txt", Same::Values);
        let mut runner = None;
        if has_links {
            runner = Some(Runner::start(&stored.cluster, 1).await);
            differences.extend(converse(&stored.cluster, release, LINKS, Same::Values));
            differences.extend(converse(&stored.cluster, release, "http.txt", Same::Values));
        }
        differences.extend(converse(&stored.cluster, release, "answers.txt", Same::Fields));
        metrics.extend(shown_by_all(&stored.cluster).await);
        if *release == newest() && recording().is_none() {
            await_periodic_metrics(&stored.cluster, release, &mut metrics).await;
        }

        drop(runner);
        stored.stop();
        differences.extend(converse(&stored.cluster, release, "stopped.txt", Same::Fields));
        assert_same(release, &differences);
    }
    still_offered("metrics.txt", &metrics);
}

/// The leader of the catalog samples the metrics of links and queues periodically, and a new leader has none at first.
async fn await_periodic_metrics(cluster: &Cluster, release: &Path, metrics: &mut BTreeSet<String>) {
    let recorded = read(release, "metrics.txt");
    let complete = eventually("the nodes show the recorded metrics", || async {
        let offered = &*metrics | &shown_by_all(cluster).await;
        let lacking = missing(&recorded, &offered);
        if lacking.is_empty() { Ok(offered) } else { Err(lacking) }
    });
    *metrics = complete.await;
}

async fn shown_by_all(cluster: &Cluster) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for id in cluster.ids() {
        found.extend(shown(&cluster.metrics(id).await));
    }
    found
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
