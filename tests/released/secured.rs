//! A secured node stored by each release: its certificates, passwords and tokens still work, with the same rights.

use std::path::Path;

use crate::archive::Stored;
use crate::dialogue::{Same, converse};
use crate::record::{name, newest, recording, releases};

/// Data directory of the stopped node, with the certificates, passwords and tokens of its callers.
const ARCHIVE: &str = "secured.tar.gz";
const FILL: &str = "fill-secured";

/// Starts the node with its certificate and waits until it is healthy.
fn start(stored: &mut Stored) {
    let certificate = stored.cluster.root().join("keys/node").display().to_string();
    stored.cluster.node_mut(1).settings = vec![format!("tls.dir={certificate}")];
    stored.start();
    stored.cluster.trivet(&["--cert", &certificate, "cluster", "status", "--wait", "60s"]).ok();
}

/// Fills a node with the binary under test and stores it in the record of a release.
async fn store(release: &Path) {
    let mut stored = Stored::empty(1).await;
    stored.fill(FILL, "certificates");
    start(&mut stored);
    stored.fill(FILL, "identities");
    stored.stop();
    stored.pack(&["node1", "keys"], &release.join(ARCHIVE));
}

#[tokio::test(flavor = "multi_thread")]
async fn users_roles_and_tokens_of_earlier_releases_keep_their_rights() {
    let mut tested = releases();
    if let Some(release) = recording() {
        store(&release).await;
        tested = vec![release];
    }
    // Release 0.1.0 has no security.
    tested.retain(|release| release.join(ARCHIVE).exists());
    assert!(tested.contains(&newest()), "the newest release has no {ARCHIVE}");
    for release in &tested {
        let mut stored = Stored::unpack(1, &release.join(ARCHIVE)).await;
        let refused = stored.cluster.node(1).start_refused();
        assert!(refused.code != 0 && refused.err.contains("--tls"), "the node must not start open: {refused:?}");
        start(&mut stored);
        let mut differences = converse(&stored.cluster, release, "secured-data.txt", Same::Values);
        differences.extend(converse(&stored.cluster, release, "secured-answers.txt", Same::Fields));
        stored.stop();
        assert!(differences.is_empty(), "release {} responds differently:\n{}", name(release), differences.join("\n"));
    }
}
