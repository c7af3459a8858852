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
/// With the default timers, unoptimised nodes on a busy machine cannot keep the leaders of dozens of Raft groups.
const SLOW_TIMERS: [&str; 3] =
    ["timers.heartbeat_ms=1000", "timers.election_min_ms=2000", "timers.election_max_ms=4000"];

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

/// Starts the stored cluster of a release with these further settings.
async fn open(release: &Path, settings: &[&str]) -> Stored {
    let mut stored = Stored::unpack(3, &release.join(ARCHIVE)).await;
    if has_links(release) {
        assign_zones(&mut stored);
    }
    for id in stored.cluster.ids() {
        stored.cluster.node_mut(id).settings.extend(settings.iter().map(ToString::to_string));
    }
    stored.start();
    stored.cluster.healthy().await;
    stored
}

fn has_links(release: &Path) -> bool {
    releases_with(LINKS).iter().any(|other| other == release)
}

/// Compares the stored data with the record. Returns the runner that continues the release's links, if it has any.
async fn assert_same_data(cluster: &Cluster, release: &Path) -> Option<Runner> {
    let mut differences = converse(cluster, release, "data.txt", Same::Values);
    let mut runner = None;
    if has_links(release) {
        runner = Some(Runner::start(cluster, 1).await);
        differences.extend(converse(cluster, release, LINKS, Same::Values));
        differences.extend(converse(cluster, release, "http.txt", Same::Values));
    }
    assert_same(release, &differences);
    runner
}

/// Unoptimised nodes need up to a minute for each record, so only the next test opens those of all releases.
#[tokio::test(flavor = "multi_thread")]
async fn data_backups_and_links_of_the_first_and_the_newest_release_keep_their_values() {
    // The next test writes the record.
    if recording().is_some() {
        return;
    }
    for release in [&releases_with(ARCHIVE)[0], &newest()] {
        let stored = open(release, &SLOW_TIMERS).await;
        assert_same_data(&stored.cluster, release).await;
    }
}

/// The commands create dozens of shards and run benchmarks, so this test needs the optimised binary.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice released"]
async fn data_of_earlier_releases_can_be_read_and_command_output_keeps_all_fields() {
    if let Some(release) = recording() {
        store(&release).await;
    }
    let mut metrics: BTreeSet<String> = described();
    for release in &releases_with(ARCHIVE) {
        let mut stored = open(release, &[]).await;
        let runner = assert_same_data(&stored.cluster, release).await;

        let mut differences = converse(&stored.cluster, release, "answers.txt", Same::Fields);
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
