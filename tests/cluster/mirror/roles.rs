//! The mirror row of a real cluster. The test takes the steps of the runner and of the peer itself.

use trivet_base::types::{
    ClusterId, LINKS_TABLE, MirrorChange, MirrorCut, MirrorRole, MirrorRow, MirrorState, Reason, Timestamp,
};

use super::pair::Region;
use crate::harness::{Cluster, eventually};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_cancellation_and_a_handover_exclude_each_other_and_the_role_survives_a_crash() {
    let mut east = Region::new("east", Cluster::unstarted(3)).await;
    east.cluster.create_hash_table("t", 1).await;
    let admin = east.client.admin();
    let schema = admin.mirror_schema(None).await.expect("a schema");
    let mut peer = MirrorRow { pair: 7, peer: Some(schema.cluster), term: 1, ..MirrorRow::default() };
    let mut row = admin.accept_mirror(ClusterId(!schema.cluster.0), &peer).await.expect("a primary");
    assert_eq!(admin.mirror().await.expect("needs no table of links").expect("a report").lag(), None);
    assert_eq!(admin.mirror_schema(Some(schema.fingerprint)).await.expect("a schema").tables, None);
    east.cluster.create_hash_table(LINKS_TABLE, 1).await;

    let cut = MirrorCut { source: Timestamp(5), local: Timestamp(9), ..MirrorCut::default() };
    while row.is_primary() {
        (peer.switches, peer.switch_requested_ms) = (peer.switches + 1, Some(1));
        let stopped = admin.change_mirror(&row, MirrorChange::HandOver(peer.clone().into())).await.expect("stopped");
        let send = |change| admin.change_mirror(&stopped, change);
        let (cancelled, yielded) = (send(MirrorChange::Cancel), send(MirrorChange::Yield(cut.clone())));
        let outcomes = match peer.switches {
            1 => (cancelled.await, yielded.await),
            2 => tokio::join!(cancelled, yielded),
            _ => (yielded.await, cancelled.await),
        };
        row = match outcomes {
            (Ok(row), Err(error)) | (Err(error), Ok(row)) if error.reason == Reason::PreconditionFailed => row,
            outcomes => panic!("exactly one must succeed: {outcomes:?}"),
        };
    }

    let status = r#"{"state": "stopped", "error": "a\u001bb"}"#;
    east.client.table(LINKS_TABLE).put(row.status_key(), status).await.expect("written");
    east.kill();
    east.cluster.start(2);
    east.cluster.start(3);
    let report = eventually("two nodes report", || admin.mirror()).await.expect("a report");
    assert_eq!((report.row.role, report.row.term, report.row.link), (MirrorRole::Mirror, 2, row.link));
    assert_eq!(report.cut.map(|cut| cut.local), Some(cut.source));
    assert_eq!((report.status.state, report.status.error.as_deref()), (MirrorState::Stopped, Some(r"a\u{1b}b")));

    assert_eq!(admin.drop_mirror(&row, true).await.expect_err("may be torn").reason, Reason::PreconditionFailed);
    for _ in 0..2 {
        admin.discard_mirror(&row).await.expect("discarded");
    }
    let left = admin.mirror_schema(Some(schema.fingerprint)).await.expect("a schema");
    assert_eq!((left.row, left.tables), (None, Some(Vec::new())));
}
