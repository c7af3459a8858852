//! Stops the writes of a former primary.
//!
//! The role alone does not stop a node with an outdated catalog. So a cluster counts as fenced only after all its
//! shards are claimed.

use futures::FutureExt;
use trivet_base::types::{MirrorChange, MirrorRole, MirrorRow, Result};
use trivet_client::Client;

use super::steps::{claim_all, read_row, repeat_on_conflict};

/// Stops all writes of a primary. Returns false if it was fenced already.
///
/// Errors: `PRECONDITION_FAILED` on a mirror.
pub async fn fence(local: &Client) -> Result<bool> {
    let row = read_row(local).await?;
    let fenced = local.admin().change_mirror(&row, MirrorChange::Fence).await?;
    repeat_on_conflict(|| claim_all(local, &fenced).boxed()).await?;
    Ok(row.role != MirrorRole::Fenced)
}

/// Whether the cluster with the row `new` is a later primary than the row `old` knows of.
pub fn supersedes(new: &MirrorRow, old: &MirrorRow) -> bool {
    new.term > old.term && !(new.role.reads_at_cut() || new.superseded || new.discarding || old.discarding)
}

/// Fences a cluster because its peer has the row `new`. Returns the cluster's next row.
pub async fn supersede(client: &Client, old: &MirrorRow, new: &MirrorRow) -> Result<MirrorRow> {
    let fenced = client.admin().change_mirror(old, MirrorChange::Supersede(Box::new(new.clone()))).await?;
    claim_all(client, &fenced).await?;
    Ok(fenced)
}

/// Fences the old primary, and records this in the promoted cluster.
pub async fn fence_peer(local: &Client, peer: &Client, ours: &MirrorRow, mut theirs: MirrorRow) -> Result<()> {
    // The process that has superseded the peer may have ended before its claims.
    if supersedes(ours, &theirs) || (theirs.superseded && !theirs.rejoining && !theirs.discarding) {
        theirs = supersede(peer, &theirs, ours).await?;
    }
    local.admin().change_mirror(ours, MirrorChange::ConfirmFence(Box::new(theirs))).await.map(drop)
}
