//! Makes a former primary the mirror of the cluster that was promoted.
//!
//! 1. Fence the cluster. Its row then has the cut of the promotion.
//! 2. Save all that came after the cut to a file, and record that in the row. Nothing is destroyed before.
//! 3. Roll back to the cut, and take the role `Mirror` with it.
//!
//! The cut cannot be restored if one of its tables was dropped or truncated, lacks the history, or has lost writes in a
//! recovery. The mirror then begins without a cut, and its runner compares all tables.

use std::path::Path;

use futures::FutureExt;
use serde::Serialize;
use serde_json::json;
use trivet_base::types::{Error, MirrorChange, MirrorCut, MirrorRole, MirrorRow, Result};
use trivet_client::Client;

use super::fence::{supersede, supersedes};
use super::file::{DraftFile, Saved, recognise};
use super::losses::Losses;
use super::rollback::{Rollback, Undone};
use super::steps::{claim_all, read_peer_row, read_row, repeat_on_conflict, role_changed};
use crate::mirror::schema::ClusterSchema;

/// The outcome of a rejoin.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Rejoined {
    /// The term in which the cluster is a mirror.
    pub term: u64,
    /// Whether it had become a mirror without this call.
    pub already: bool,
    /// The totals of the file. `None` if there is no such file, because another rejoin has saved the changes.
    pub saved: Option<Saved>,
    /// What was rolled back.
    pub undone: Undone,
    /// Whether the mirror has a cut. Otherwise it cannot be read or promoted until its runner has compared all tables.
    pub has_cut: bool,
    /// What the operator must check or correct.
    pub warnings: Vec<String>,
}

/// Saves the changes that a promotion of the peer has lost to a new file, undoes them, and makes this cluster a mirror.
/// The `peer` is needed if no runner has fenced the cluster yet, or if a table lacks the history since the cut.
///
/// Errors: `INVALID_REQUEST` if the peer was not promoted, or if the file exists or cannot be written.
pub async fn rejoin(local: &Client, peer: Option<&Client>, save: &Path) -> Result<Rejoined> {
    local.admin().check_mirror_rights(&MirrorChange::BeginRejoin).await?;
    repeat_on_conflict(|| attempt(local, peer, save).boxed()).await
}

async fn attempt(local: &Client, peer: Option<&Client>, path: &Path) -> Result<Rejoined> {
    let row = learn_of_promotion(local, peer).await?;
    let first = json!({
        "type": "begin", "cluster": local.cluster().to_string(), "pair": row.pair.to_string(), "term": row.term,
    });
    let mut rejoined = Rejoined { term: row.term, saved: recognise(path, &first), ..Rejoined::default() };
    if row.role == MirrorRole::Mirror {
        return Ok(Rejoined { already: true, has_cut: row.cut.is_some(), ..rejoined });
    }

    let cut = row.cut.as_ref().ok_or_else(|| Error::internal("the promotion has no cut"))?;
    let mut claimed = claim_all(local, &row).await?;
    let now = claimed.schema.snapshot(local).await?.max(cut.local);

    // The snapshot must not contain the rollback of another rejoin.
    let newest = read_row(local).await?;
    if newest.link != row.link {
        return Err(role_changed());
    }

    if rejoined.saved.is_none() && !newest.rejoining {
        let written = async {
            let mut file = DraftFile::create(path, &first)?;
            Losses { local, peer, cut, file: &mut file }.save(&claimed.schema, now).await?;
            file.finish()
        };
        // A second command may have written the same file meanwhile.
        rejoined.saved = Some(written.await.or_else(|error| recognise(path, &first).ok_or(error))?);
    }
    rejoined.saved = rejoined.saved.or_else(|| recognise(path, &first));
    if rejoined.saved.is_none() {
        let text =
            "was not written, because an earlier rejoin has saved the lost changes: keep the file of that command";
        rejoined.warnings.push(format!("{} {text}", path.display()));
    }

    assert!(rejoined.saved.is_some() || newest.rejoining, "the lost changes are saved before their rollback");
    local.admin().change_mirror(&row, MirrorChange::BeginRejoin).await?;

    let mut rollback = Rollback { client: local, row: &row, cut, holds_timeouts: false, undone: Undone::default() };
    let mut restored = None;
    if has_all_rows(&claimed.schema, cut) && rollback.restore_rows(&mut claimed).await?.is_empty() {
        let refusal = rollback.restore_schema(&claimed.schema).await?;
        rejoined.warnings.extend(refusal.map(|text| format!("{text}; the runner tries again")));
        claimed.schema.refresh(local).await?;
        restored = Some(MirrorCut { local: claimed.schema.snapshot(local).await?, ..cut.clone() });
    }

    let mirror = local.admin().change_mirror(&row, MirrorChange::FinishRejoin(restored)).await?;
    Ok(Rejoined { undone: rollback.undone, has_cut: mirror.cut.is_some(), ..rejoined })
}

/// Returns the row of a cluster that is superseded, or a mirror already. Never fences the only primary.
async fn learn_of_promotion(local: &Client, peer: Option<&Client>) -> Result<MirrorRow> {
    let row = read_row(local).await?;
    if let Some(peer) = peer {
        let theirs = read_peer_row(peer, &row).await?;
        if supersedes(&theirs, &row) {
            return supersede(local, &row, &theirs).await;
        }
    }

    let advice = match peer {
        _ if row.discarding => "its tables are being deleted: finish that with `trivet mirror drop --discard`",
        _ if row.superseded || row.role == MirrorRole::Mirror => return Ok(row),
        Some(_) => "its peer was not promoted: run `trivet mirror rejoin` on the old primary, after a promotion",
        None => "knows of no promotion of its peer: pass --connections, or start a runner that reaches the peer",
    };
    Err(Error::invalid(format!("this cluster is {}, and {advice}", row.role.in_words())))
}

/// Whether no drop, truncation or recovery has removed rows of the cut.
fn has_all_rows(schema: &ClusterSchema, cut: &MirrorCut) -> bool {
    let kept = schema.tables().into_iter().filter(|table| cut.tables.contains_key(&table.id)).count();
    kept == cut.tables.len() && schema.recovered_ms <= cut.local.millis()
}
