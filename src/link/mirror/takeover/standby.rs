//! The duties of a runner whose cluster is no mirror: it completes what other processes have left, and fences the
//! earlier of two primaries.

use std::time::Duration;

use trivet_base::runtime::{Clock, timeout};
use trivet_base::types::{MirrorCause, MirrorChange, MirrorRole, Result};
use trivet_client::Client;

use super::fence::{fence_peer, supersede, supersedes};
use super::handover::PAUSE_MAX;
use super::promote;
use super::steps::{find_peer_row, not_paired, refused};
use crate::mirror::failure::MirrorFailure;

/// How long a runner leaves a promotion to its command.
const PROMOTION_WAIT: Duration = Duration::from_secs(3);
/// How long a runner waits for the peer's row. A silent peer must not prolong the pause of a switch.
const PEER_WAIT_MAX: Duration = Duration::from_secs(3);

/// Does what is due. `peer` is `None` while the other cluster is unreachable.
pub async fn attend(local: &Client, peer: Option<&Client>, clock: &Clock) -> Result<(), MirrorFailure> {
    let schema = local.admin().mirror_schema(None).await?;
    let Some(ours) = schema.row else { return Ok(()) };
    let age = Duration::from_millis(schema.now_ms.abs_diff(ours.since_ms));
    if ours.role == MirrorRole::Promoting && age > PROMOTION_WAIT {
        for warning in promote::finish(local, clock, &ours).await?.warnings {
            tracing::warn!("the runner has completed a promotion, but {warning}");
        }
        return Ok(());
    }

    let mut result = Ok(());
    if let Some(peer) = peer {
        let silent = || Err(refused("the other cluster does not respond: check it and the connection"));
        let found = timeout(PEER_WAIT_MAX, find_peer_row(peer, &ours)).await.unwrap_or_else(silent);
        let has_left = || MirrorFailure::stop(MirrorCause::PeerLeft, not_paired(peer));
        match found.map_err(MirrorFailure::from).and_then(|row| row.ok_or_else(has_left)) {
            Ok(theirs) if supersedes(&theirs, &ours) => return Ok(supersede(local, &ours, &theirs).await.map(drop)?),
            // The promotion would lose all further writes of this cluster.
            Ok(theirs) if theirs.role == MirrorRole::Promoting => return Ok(()),
            // A recovery from a lost quorum can return a fenced peer to its earlier term.
            Ok(theirs) if ours.peer_may_write || supersedes(&ours, &theirs) => {
                return Ok(fence_peer(local, peer, &ours, theirs).await?);
            }
            read => result = read.map(drop),
        }
    }

    if ours.role == MirrorRole::HandingOver && age > PAUSE_MAX {
        local.admin().change_mirror(&ours, MirrorChange::Cancel).await?;
        tracing::warn!("the mirror has not completed its switch, so this cluster accepts writes again");
    }
    result
}
