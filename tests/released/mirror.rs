//! A primary and its mirror, stored by each release: the mirror serves its last cut, and continues from there.

use std::path::Path;

use crate::archive::Stored;
use crate::dialogue::{assert_same, converse};
use crate::harness::{Entry, command_line, finish};
use crate::record::{recording, releases_with};
use crate::runner::Runner;

/// Data directories of two clusters of one node. Node 1 is the primary, with changes that node 2 lacks. From 0.5.0 on,
/// the archive also has a backup of node 2.
const ARCHIVE: &str = "mirror.tar.gz";
const FILL: &str = "fill-mirror";

/// Starts each node as a cluster of its own, and waits until both are healthy.
fn start(stored: &mut Stored) {
    for id in stored.cluster.ids() {
        let node = stored.cluster.node_mut(id);
        node.entry = Entry::Founder(format!("{id}={}", node.address()));
    }
    stored.start();
    for address in stored.cluster.endpoints() {
        finish(&mut command_line(&["cluster", "status", "--wait", "60s", "--endpoints", &address])).ok();
    }
}

async fn start_runners(stored: &Stored) -> [Runner; 2] {
    [Runner::start(&stored.cluster, 1).await, Runner::start(&stored.cluster, 2).await]
}

/// Pairs two clusters with the binary under test and stores them in the record of a release.
async fn store(release: &Path) {
    let mut stored = Stored::empty(2).await;
    start(&mut stored);
    let runners = start_runners(&stored).await;
    stored.run_script(FILL, "pair");
    runners.into_iter().for_each(Runner::stop);

    stored.run_script(FILL, "unsent");
    stored.stop();
    stored.pack(&["node1", "node2", "mirror-backup"], &release.join(ARCHIVE));
}

/// Compares the stored pair with the record, and lets new runners copy the further changes.
async fn continue_pair(release: &Path) -> (Stored, [Runner; 2]) {
    let mut stored = Stored::unpack(2, &release.join(ARCHIVE)).await;
    start(&mut stored);
    let mut differences = converse(&stored.cluster, release, "mirror-data.txt");

    let runners = start_runners(&stored).await;
    differences.extend(converse(&stored.cluster, release, "mirror-changes.txt"));
    assert_same(release, &differences);
    (stored, runners)
}

#[tokio::test(flavor = "multi_thread")]
async fn mirrors_of_earlier_releases_continue_from_their_last_cut() {
    if let Some(release) = recording() {
        store(&release).await;
    }
    for release in releases_with(ARCHIVE) {
        continue_pair(&release).await;
    }
}

/// A switch is refused if the rounds of the runner are slow, so this test needs the optimised binary.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice released"]
async fn mirrors_of_earlier_releases_can_be_promoted_rejoined_and_switched() {
    for release in releases_with(ARCHIVE).iter().filter(|_| recording().is_none()) {
        let (stored, _runners) = continue_pair(release).await;
        stored.run_script("change-roles", "");
    }
}
