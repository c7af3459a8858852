//! Stores the cut of a mirror and the progress towards the next one, in the table of links.
//!
//! ```text
//! {ID}/owner          the greatest token of a lease; the greatest number once a promotion has begun
//! {ID}/cut            MirrorCut
//! {ID}/progress       MirrorProgress
//! {ID}/status         MirrorStatus
//! ```
//!
//! Each term has its own id. As for a link, each write requires the version at which its runner has claimed the rows.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use trivet_base::types::{Class, LINKS_TABLE, MirrorCut, MirrorRow, MirrorStatus, Result, TableId, Timestamp};
use trivet_client::Client;

use super::compare::KeySpan;
use crate::progress::{Claim, OWNER, set, to_json};

/// The name of the row with the [`MirrorProgress`].
pub const PROGRESS: &str = "progress";

/// What the next runner must know besides the cut.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MirrorProgress {
    /// How far each local table has come since the cut.
    pub copies: BTreeMap<TableId, TableCopy>,
    /// The local tables whose sources were dropped. A new table of the same name does not overwrite them.
    pub dropped: BTreeSet<TableId>,
    /// Whether the next cut needs a comparison of all tables.
    pub is_sweeping: bool,
    /// The last request for such a comparison.
    pub sweeps: u64,
    /// The recoveries of the primary up to this time are handled.
    pub source_recovered_ms: u64,
    /// The recoveries of the mirror up to this time are handled.
    pub local_recovered_ms: u64,
    /// The newest value of the witness that the primary has acknowledged.
    pub witness: i64,
    /// After the primary has lost writes, the mirror stays stopped while its row counts this many resumes.
    pub stopped_at: Option<u64>,
}

impl MirrorProgress {
    /// Adopts a smaller witness, and begins a comparison of all tables. The comparison also handles the primary's
    /// recoveries up to this time, so they cause no further stop.
    pub fn note_loss(&mut self, witness: i64, recoveries_until_ms: u64) {
        self.witness = witness;
        self.source_recovered_ms = self.source_recovered_ms.max(recoveries_until_ms);
        self.copies.clear();
        self.is_sweeping = true;
    }
}

/// A copy of a whole table. Outside of `pending`, the local table lacks only the changes after `at`.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TableCopy {
    /// The table of the primary.
    pub source: TableId,
    /// A version of the primary.
    pub at: Timestamp,
    /// The keys that are not compared yet.
    pub pending: Vec<KeySpan>,
}

/// Writes the rows of a term, until they are claimed again or frozen.
pub struct MirrorStore {
    claim: Claim,
    row: MirrorRow,
}

impl MirrorStore {
    /// Claims the rows for the holder of this lease.
    ///
    /// Errors: `PRECONDITION_FAILED` after a later lease or a promotion.
    pub async fn claim(client: &Client, row: &MirrorRow, lease: u64) -> Result<MirrorStore> {
        Ok(MirrorStore {
            claim: Claim::new(&client.class(Class::Critical), row.rows_id(), lease).await?,
            row: row.clone(),
        })
    }

    /// The token for the claims of tables. Each later store has a greater one.
    pub fn token(&self) -> u64 {
        self.claim.version().0
    }

    /// Reads the newest cut and the progress.
    pub async fn load(&self) -> Result<(Option<MirrorCut>, MirrorProgress)> {
        let cut: Option<MirrorCut> = self.claim.read(self.row.cut_key()).await?.or_else(|| self.row.cut.clone());
        let progress = self.claim.read(self.row.rows_id().key(PROGRESS)).await?.unwrap_or_else(|| MirrorProgress {
            source_recovered_ms: cut.as_ref().map_or(0, |cut| cut.source.millis()),
            local_recovered_ms: cut.as_ref().map_or(0, |cut| cut.local.millis()),
            ..MirrorProgress::default()
        });
        Ok((cut, progress))
    }

    /// Saves the progress, and with it a new cut if there is one. After an error, the rows need a new claim.
    pub async fn save(&self, progress: &MirrorProgress, cut: Option<&MirrorCut>) -> Result<()> {
        let mut rows = vec![set(self.row.rows_id().key(PROGRESS), Some(progress))];
        rows.extend(cut.map(|cut| set(self.row.cut_key(), Some(cut))));
        self.claim.write(rows).await.map(drop)
    }

    /// Saves the status. Fails once another claim has replaced this one.
    pub async fn report(&self, status: &MirrorStatus) -> Result<()> {
        self.claim.write(vec![set(self.row.status_key(), Some(status))]).await.map(drop)
    }
}

/// Prevents all further cuts of this term. Returns a token for claims, which grows with each call.
pub async fn freeze(client: &Client, row: &MirrorRow) -> Result<u64> {
    let table = client.class(Class::Critical).table(LINKS_TABLE);
    Ok(table.put(row.rows_id().key(OWNER), to_json(&u64::MAX)).await?.body.timestamp.0)
}
