//! The administrative operations on the mirror row. All are linearizable.
//!
//! A change is only one step: it copies and rolls back no rows. `trivet mirror` and the runner take the steps in order.

use std::sync::atomic::{AtomicBool, Ordering};

use trivet_base::types::{
    ClusterId, Error, Kind, LinkId, MirrorChange, MirrorReport, MirrorRow, MirrorSchema, Reason, Result, no_mirror,
};
use trivet_wire::proto::v1;

use crate::admin::{Admin, READ_ATTEMPT_MAX};
use crate::channel::unary::CallKind;

impl Admin {
    /// Returns the cluster's role and what the runners have reported. `None` if the cluster is not part of a pair.
    pub async fn mirror(&self) -> Result<Option<MirrorReport>> {
        self.read(v1::GetMirrorRequest::new(None)).await?.decoded()
    }

    /// Checks that the caller has the rights for a change, and changes nothing.
    ///
    /// Errors: `PERMISSION_DENIED`.
    pub async fn check_mirror_rights(&self, change: &MirrorChange) -> Result<()> {
        self.read(v1::GetMirrorRequest::new(Some(change))).await.map(drop)
    }

    /// Returns the mirror row, and the mirrored tables and views unless their fingerprint is `known`. Needs only the
    /// catalog.
    pub async fn mirror_schema(&self, known: Option<u64>) -> Result<MirrorSchema> {
        self.read(v1::GetMirrorSchemaRequest { known, survey: false }).await?.decoded()
    }

    /// Like [`Admin::mirror_schema`], with [`MirrorSchema::survey`]. Needs all shards of the mirrored tables.
    pub async fn mirror_survey(&self, known: Option<u64>) -> Result<MirrorSchema> {
        self.read(v1::GetMirrorSchemaRequest { known, survey: true }).await?.decoded()
    }

    /// Makes this cluster a mirror. Its runner then pairs it with the cluster behind the connection.
    ///
    /// Errors: `INVALID_REQUEST` if the cluster has tables or is part of a pair, or if no runner has the connection.
    pub async fn create_mirror(&self, connection: &str, hold_ms: u64) -> Result<MirrorRow> {
        let change = MirrorChange::Create { connection: connection.to_owned(), hold_ms };
        self.send_mirror_change(LinkId(0), &change).await?.ok_or_else(no_mirror)
    }

    /// Makes this cluster the primary of the cluster `mirror`, which has this row.
    ///
    /// Errors: `INVALID_REQUEST` if this cluster is that one, or is part of another pair.
    pub async fn accept_mirror(&self, mirror: ClusterId, row: &MirrorRow) -> Result<MirrorRow> {
        let change = MirrorChange::Accept { mirror, pair: row.pair, hold_ms: row.hold_ms };
        self.send_mirror_change(LinkId(0), &change).await?.ok_or_else(no_mirror)
    }

    /// Changes the row that the caller has `seen`, and returns the new one.
    ///
    /// Errors: `PRECONDITION_FAILED` if the role has changed or does not allow the change; `UNKNOWN_DOCUMENT` if there
    /// is no row afterwards; `RESULT_UNDETERMINED`, after which the call can be repeated.
    pub async fn change_mirror(&self, seen: &MirrorRow, change: MirrorChange) -> Result<MirrorRow> {
        self.send_mirror_change(seen.link, &change).await?.ok_or_else(no_mirror)
    }

    /// Removes the row, as [`MirrorChange::Drop`] describes. The peer keeps its own.
    pub async fn drop_mirror(&self, seen: &MirrorRow, force: bool) -> Result<()> {
        self.send_mirror_change(seen.link, &MirrorChange::Drop { force }).await.map(drop)
    }

    /// Drops all mirrored tables and views of a cluster that is no primary, and removes the row.
    pub async fn discard_mirror(&self, seen: &MirrorRow) -> Result<()> {
        self.send_mirror_change(seen.link, &MirrorChange::Discard).await.map(drop)
    }

    /// Repeats a change until a node reports its outcome.
    async fn send_mirror_change(&self, seen: LinkId, change: &MirrorChange) -> Result<Option<MirrorRow>> {
        let is_slow = matches!(change, MirrorChange::Create { .. } | MirrorChange::Discard);
        let may_have_effect = &AtomicBool::new(false);
        let sent = self.ask((!is_slow).then_some(READ_ATTEMPT_MAX), |node, until| async move {
            let response = node.send(v1::ChangeMirrorRequest::new(seen, change), CallKind::Write, until).await;
            match response.and_then(|response| response.decoded()) {
                Err(error) if error.kind() == Kind::Undetermined => {
                    may_have_effect.store(true, Ordering::Relaxed);
                    Err(Error { reason: Reason::NotReady, ..error })
                }
                answer => answer,
            }
        });

        // After an attempt without a response, a later outage does not prove that nothing has changed.
        match sent.await {
            Err(error)
                if may_have_effect.load(Ordering::Relaxed)
                    && !matches!(error.kind(), Kind::Invalid | Kind::NotFound) =>
            {
                Err(Error { reason: Reason::ResultUndetermined, ..error })
            }
            answer => answer,
        }
    }
}
