//! A secured node stored by each release: its certificates, passwords and tokens still work, with the same rights.

use std::path::Path;

use crate::archive::Stored;
use crate::binary::previous_binary;
use crate::dialogue::{ask, assert_same, converse};
use crate::harness::binary_path;
use crate::record::{newest, recording, releases_with};

/// Data directory of the stopped node, with the certificates, passwords and tokens of its callers.
const ARCHIVE: &str = "secured.tar.gz";
const FILL: &str = "fill-secured";

/// Starts the node with its certificate and waits until it is healthy.
fn start(stored: &mut Stored) {
    let certificate = stored.cluster.root().join("keys/node").display().to_string();
    stored.cluster.node_mut(1).settings.push(format!("tls.dir={certificate}"));
    stored.start();
    stored.cluster.trivet(&["--cert", &certificate, "cluster", "status", "--wait", "60s"]).ok();
}

/// Fills a node with the binary under test and stores it in the record of a release.
async fn store(release: &Path) {
    let mut stored = Stored::empty(1).await;
    stored.run_script(FILL, "certificates");
    start(&mut stored);
    stored.run_script(FILL, "identities");
    stored.stop();
    stored.pack(&["node1", "keys"], &release.join(ARCHIVE));
}

#[tokio::test(flavor = "multi_thread")]
async fn users_roles_and_tokens_of_earlier_releases_keep_their_rights() {
    if let Some(release) = recording() {
        store(&release).await;
    }
    for release in &releases_with(ARCHIVE) {
        let mut stored = Stored::unpack(1, &release.join(ARCHIVE)).await;
        let refused = stored.cluster.node(1).start_refused();
        assert!(refused.code != 0 && refused.err.contains("--tls"), "the node must not start open: {refused:?}");
        start(&mut stored);
        let differences = converse(&stored.cluster, release, "secured-data.txt");
        stored.stop();
        assert_same(release, &differences);
    }
}

/// Plans expire after a day, so the binary of the release must store a new one.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice upgrades"]
async fn a_plan_that_was_approved_before_an_upgrade_can_be_carried_out() {
    let Some(released) = previous_binary() else { return };
    let mut stored = Stored::unpack(1, &newest().join(ARCHIVE)).await;
    stored.cluster.node_mut(1).program = released;
    start(&mut stored);
    let change = "table truncate prices --yes";
    let approve = format!("log_in bob && log_in cleo && as_user cleo approve $(propose bob {change}) --yes >/dev/null");
    assert_eq!(ask(&stored.cluster, &approve), "");
    stored.stop();

    stored.cluster.node_mut(1).program = binary_path();
    start(&mut stored);
    let carry_out = format!("as_user bob {change} >/dev/null && as_user bob scan prices --count");
    assert_eq!(ask(&stored.cluster, &carry_out), "0\n");
}
