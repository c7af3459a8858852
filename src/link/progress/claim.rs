//! Loads and saves the progress of a link.
//!
//! ```text
//! {ID}/owner          the greatest token of a lease
//! {ID}/status         LinkStatus
//! {ID}/position       Position
//! {ID}/tables         the tables that the link has fed, each as a SavedTable
//! {ID}/bad/HASH       DeadLetter
//! ```
//!
//! A runner *claims* these rows by writing its token. Each save requires the version of that write. So a new claim
//! fences a frozen runner, and also an earlier save of the same runner whose outcome is unknown.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;
use trivet_base::runtime::Clock;
use trivet_base::types::{
    Action, Condition, Error, LINKS_TABLE, LinkId, LinkStatus, Operation, Reason, Result, Test, Timestamp, Write,
};
use trivet_client::{Client, Table};

use super::{FedTables, LinkProgress, SavedTable};
use crate::letters::{self, DeadLetter, Letters, dead_letters};
use crate::position::Position;

/// The row with the token.
pub const OWNER: &str = "owner";
const POSITION: &str = "position";
const TABLES: &str = "tables";
/// Maximum number of dead letters in one write.
const LETTERS_PER_WRITE: usize = 100;

/// Saves the progress of a link until another runner claims it.
pub struct Claim {
    client: Client,
    table: Table,
    link: LinkId,
    version: Timestamp,
}

impl Claim {
    /// Claims the rows of a link.
    ///
    /// Errors: `PRECONDITION_FAILED` if a runner with a greater token has claimed them.
    pub async fn new(client: &Client, link: LinkId, token: u64) -> Result<Claim> {
        let table = client.table(LINKS_TABLE);
        let unchanged = match read::<u64>(&table, link.key(OWNER)).await? {
            Some((owner, _)) if owner > token => return Err(replaced()),
            Some((_, version)) => Test::Version(version),
            None => Test::Absent,
        };

        let outcome = table.compare_and_swap(link.key(OWNER), unchanged, Some(to_json(&token))).await?.body;
        if !outcome.applied {
            return Err(replaced());
        }
        Ok(Claim { client: client.clone(), table, link, version: outcome.timestamp })
    }

    /// Reads the saved progress of the link, which was created at `created_ms`.
    pub async fn load(&self, created_ms: u64, clock: &Clock) -> Result<LinkProgress> {
        let now = clock.now();
        let status = read::<LinkStatus>(&self.table, self.link.status_key()).await?;
        let (mut status, written) = status.unwrap_or((LinkStatus::default(), Timestamp::from_millis(created_ms)));

        // The lag has kept growing between the last save and this claim.
        status.lag_ms = status.lag_ms.saturating_add(self.version.millis().saturating_sub(written.millis()));

        let (position, _) = read(&self.table, self.link.key(POSITION)).await?.unwrap_or_default();
        let letters = Letters::new(dead_letters(&self.client, self.link).await?);
        let (tables, _) = read(&self.table, self.link.key(TABLES)).await?.unwrap_or_default();

        let mut progress = LinkProgress::new(status, position, letters, now);
        progress.fed = FedTables::new(tables);
        Ok(progress)
    }

    /// Saves the changed dead letters, and then the position behind them. Returns the version of the position. After an
    /// error, the link needs a new claim.
    pub async fn save(
        &self,
        changed: &[(Vec<u8>, Option<DeadLetter>)],
        position: &Position,
        status: &LinkStatus,
    ) -> Result<Timestamp> {
        for part in changed.chunks(LETTERS_PER_WRITE) {
            let rows = part.iter().map(|(key, letter)| set(letters::row_key(self.link, key), letter.as_ref()));
            self.write(rows.collect()).await?;
        }
        self.write(vec![set(self.link.key(POSITION), Some(position)), set(self.link.status_key(), Some(status))]).await
    }

    /// Saves the tables that the link feeds.
    pub async fn save_tables(&self, tables: &BTreeMap<String, SavedTable>) -> Result<()> {
        self.write(vec![set(self.link.key(TABLES), Some(tables))]).await.map(drop)
    }

    /// The version of the claim. Each later claim has a greater one.
    pub fn version(&self) -> Timestamp {
        self.version
    }

    /// Reads a row of JSON. `None` if it is absent.
    pub async fn read<T: DeserializeOwned>(&self, key: Bytes) -> Result<Option<T>> {
        Ok(read(&self.table, key).await?.map(|(value, _)| value))
    }

    /// Writes claimed rows together, and returns their version.
    pub async fn write(&self, operations: Vec<Operation>) -> Result<Timestamp> {
        let conditions = vec![Condition { key: self.link.key(OWNER), test: Test::Version(self.version) }];
        let outcome = self.table.batch(Write { request: None, conditions, operations }).await?.body;
        if outcome.applied { Ok(outcome.timestamp) } else { Err(replaced()) }
    }
}

/// Reads a row of JSON with its version.
pub async fn read<T: DeserializeOwned>(table: &Table, key: Bytes) -> Result<Option<(T, Timestamp)>> {
    let Some(row) = table.get(key.clone()).await?.body else { return Ok(None) };
    let value = serde_json::from_slice(&row.value).map_err(|_| {
        let key = String::from_utf8_lossy(&key);
        Error::invalid(format!("no runner has written the row {key} of {LINKS_TABLE}: delete it"))
    })?;
    Ok(Some((value, row.timestamp)))
}

/// Puts a row, or deletes it.
pub fn set(key: Bytes, value: Option<&impl Serialize>) -> Operation {
    Operation { key, action: value.map_or(Action::Delete, |value| Action::Put { value: to_json(value), ttl_ms: None }) }
}

/// The value of a row of the table of links.
pub fn to_json(value: &impl Serialize) -> Bytes {
    serde_json::to_vec(value).expect("the rows of links have only text as keys").into()
}

fn replaced() -> Error {
    Error::new(Reason::PreconditionFailed, "another runner has the link now, or the link was dropped")
}
