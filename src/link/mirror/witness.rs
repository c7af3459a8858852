//! Notices that a primary has gone back in time, as after a start from old copies of its disks.
//!
//! The *witness* is a counter in the primary's table of links. Each round raises it after its snapshot, and the mirror
//! stores the acknowledged value with its progress. A primary with a smaller value has lost writes.
//!
//! A lost answer or a replaced runner can only make the counter greater, so neither causes a false alarm. A round does
//! not raise a counter that is too small, so the evidence stays until the mirror has stored its stop.

use serde::de::DeserializeOwned;
use trivet_base::types::{Class, Error, LINKS_TABLE, MirrorRow, Reason, Result};
use trivet_client::Client;

use super::store::{MirrorProgress, PROGRESS};
use crate::progress::{create_table, read};

const WITNESS: &str = "witness";

/// The witness that a cluster has for the term of this row.
pub async fn current(client: &Client, row: &MirrorRow) -> Result<i64> {
    read_or_default(client, row, WITNESS).await
}

/// Fails if the witness is smaller than `known`.
pub async fn check(primary: &Client, row: &MirrorRow, known: i64) -> Result<()> {
    if current(primary, row).await? < known { Err(gone_back()) } else { Ok(()) }
}

/// Like [`check`], but also raises the witness. Returns its new value.
pub async fn raise(primary: &Client, row: &MirrorRow, known: i64) -> Result<i64> {
    let table = primary.class(Class::Critical).table(LINKS_TABLE);
    match table.increment_at_least(row.rows_id().key(WITNESS), 1, known.saturating_add(1)).await {
        Ok(answer) => {
            answer.body.integers.first().copied().flatten().filter(|_| answer.body.applied).ok_or_else(gone_back)
        }
        // The mirror must still get the last writes of a primary whose disks are full.
        Err(error) if error.reason == Reason::DiskFull => check(primary, row, known).await.map(|()| known),
        Err(error) => Err(error),
    }
}

/// Whether this mirror may lack writes that its primary has copied from it in the previous term.
pub async fn lacks_own_writes(local: &Client, primary: &Client, row: &MirrorRow) -> Result<bool> {
    let previous = MirrorRow { term: row.term.saturating_sub(1), ..row.clone() };
    let copied: MirrorProgress = read_or_default(primary, &previous, PROGRESS).await?;
    // A runner that has noticed the loss has adopted the smaller witness, and has left a comparison open.
    Ok(copied.is_sweeping || current(local, &previous).await? < copied.witness)
}

async fn read_or_default<T: DeserializeOwned + Default>(client: &Client, row: &MirrorRow, name: &str) -> Result<T> {
    let table = client.class(Class::Critical).table(LINKS_TABLE);
    let key = row.rows_id().key(name);
    match read(&table, key.clone()).await {
        Err(error) if error.reason == Reason::UnknownTable => {}
        found => return Ok(found?.unwrap_or_default().0),
    }
    create_table(client).await?;
    Ok(read(&table, key).await?.unwrap_or_default().0)
}

fn gone_back() -> Error {
    Error::new(Reason::PreconditionFailed, "the primary seems to have lost writes; the mirror checks it again")
}
