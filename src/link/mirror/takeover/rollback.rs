//! Returns the rows, tables and views of a claimed cluster to a cut.
//!
//! The changes after the cut name the keys, and reads as of the cut give their values. So the client reads only changed
//! rows. A key that has its value already is skipped, so a repeated rollback needs no checkpoint. Views get the
//! restored rows like any other changes.
//!
//! A refused change of a table or view is only a warning: a cluster must be able to take over during a disaster.

use std::time::Duration;

use bytes::Bytes;
use futures::future::try_join;
use futures::{StreamExt, TryStreamExt, stream};
use serde::Serialize;
use trivet_base::runtime::sleep;
use trivet_base::types::{
    Kind, MirrorCut, MirrorRow, ReadLevel, Reason, Result, Row, ScanBounds, Timestamp, Versioned,
};
use trivet_client::Client;
use trivet_client::bulk::is_history_gone;

use super::steps::{ClaimedCluster, as_conflict, claim_all, refused};
use super::timeouts;
use crate::mirror::rows::TableSnapshot;
use crate::mirror::schema::ClusterSchema;
use crate::mirror::tables;
use crate::mirror::writer::MirrorWriter;

/// Maximum number of tables that are rolled back at once.
const TABLES_MAX: usize = 16;
/// The number of keys of the first read of a table, and of the largest one.
const KEYS_FIRST: usize = 32;
const KEYS_MAX: usize = 1_024;
/// A read has about this many bytes if its values are as large as the largest one of the read before.
const READ_BYTES: usize = 4 << 20;
/// How often the schema is compared before a refusal counts. Another process may be making the same changes.
const SCHEMA_ATTEMPTS_MAX: usize = 10;
/// The pause between two attempts to restore the schema.
const SCHEMA_PAUSE: Duration = Duration::from_millis(20);

/// What one run of a rollback has changed.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Undone {
    /// The number of writes that have restored or deleted a row.
    pub rows: u64,
    /// The tables that were dropped because the cut lacks them.
    pub dropped: Vec<String>,
    /// The tables that have got their names back: the later name, and the name at the cut.
    pub renamed: Vec<(String, String)>,
}

/// The rollback of a cluster that is being promoted or is fenced.
pub struct Rollback<'a> {
    /// A client of the cluster.
    pub client: &'a Client,
    /// Its row. No change takes effect once that role has ended.
    pub row: &'a MirrorRow,
    /// The state to which the cluster returns.
    pub cut: &'a MirrorCut,
    /// Whether the timeouts of checkouts come back as held ones.
    pub holds_timeouts: bool,
    /// The changes so far.
    pub undone: Undone,
}

impl Rollback<'_> {
    /// Restores the rows of the tables of the cut. Returns the names of those that lack the history for this.
    pub async fn restore_rows(&mut self, claimed: &mut ClaimedCluster) -> Result<Vec<String>> {
        let now = claimed.schema.snapshot(self.client).await.map_err(as_conflict)?;
        let then = self.cut.local;
        let mut jobs = Vec::new();
        for (table, writer) in &mut claimed.tables {
            if self.cut.tables.contains_key(&table.id) {
                let side = TableSnapshot::new(self.client, table, now.max(then));
                let holds = self.holds_timeouts && timeouts::has_timeouts(self.cut, table);
                jobs.push(async move { (restore_table(&side, then, holds, writer).await, side.table.name) });
            }
        }

        let mut results = stream::iter(jobs).buffer_unordered(TABLES_MAX);
        let mut trimmed = Vec::new();
        while let Some((result, name)) = results.next().await {
            match result {
                Ok(rows) => self.undone.rows += rows,
                Err(error) if is_history_gone(&error) => trimmed.push(name),
                Err(error) => return Err(as_conflict(error)),
            }
        }
        Ok(trimmed)
    }

    /// Restores names, settings and views, and drops the tables that the cut lacks. Returns a warning after a refusal.
    pub async fn restore_schema(&mut self, before: &ClusterSchema) -> Result<Option<String>> {
        let mut schema = before.clone();
        let mut refusal = None;
        for _ in 0..SCHEMA_ATTEMPTS_MAX {
            refusal = self.align(&mut schema).await.err();
            let Some(error) = &refusal else { break };
            if error.reason == Reason::PreconditionFailed || !matches!(error.kind(), Kind::Invalid | Kind::NotFound) {
                return Err(error.clone());
            }

            // Another attempt cannot bring a missing right or approval.
            if matches!(error.reason, Reason::ApprovalRequired | Reason::PermissionDenied) {
                break;
            }
            sleep(SCHEMA_PAUSE).await;
        }

        if let Some(error) = refusal {
            return Ok(Some(format!(
                "some changes of tables or views after the cut remain{}; the cluster has refused to undo them: {}",
                self.empty_later_tables().await?,
                error.message
            )));
        }

        for table in before.tables() {
            match self.cut.schema.names.get(&table.id) {
                None => self.undone.dropped.push(table.name.clone()),
                Some(name) if *name != table.name => self.undone.renamed.push((table.name.clone(), name.clone())),
                Some(_) => {}
            }
        }
        Ok(None)
    }

    async fn align(&self, schema: &mut ClusterSchema) -> Result<()> {
        tables::align(self.client, self.row.link, schema, &self.cut.schema).await?;
        tables::drop_outgoing(self.client, self.row.link, schema, &self.cut.tables).await
    }

    /// Deletes the rows of the tables that the cut lacks. Describes each table that differs from the cut.
    async fn empty_later_tables(&mut self) -> Result<String> {
        let mut text = String::new();
        for (table, mut writer) in claim_all(self.client, self.row).await?.tables {
            if let Some(name) = self.cut.schema.names.get(&table.id) {
                text.extend((*name != table.name).then(|| format!("; {name} has the name {}", table.name)));
                continue;
            }

            let mut scan = self.client.beyond_cut().table_with_id(&table.name, table.id).await?.scan(ScanBounds::All);
            while let Some(page) = scan.next_page().await? {
                self.undone.rows += page.body.rows.len() as u64;
                writer.write(page.body.rows.into_iter().map(|row| to_row(row.key, None)).collect()).await?;
            }
            text += &format!("; {} stays as an empty table", table.name);
        }
        Ok(text)
    }
}

/// Gives each key that has changed after `then` its value of that version. Returns the number of writes.
async fn restore_table(
    side: &TableSnapshot,
    then: Timestamp,
    holds_timeouts: bool,
    writer: &mut MirrorWriter,
) -> Result<u64> {
    let table = side.client.table_with_id(&side.table.name, side.table.id).await?;
    let past = table.at(ReadLevel::AsOf(then));
    let mut pages = side.changes(then);
    let mut written = 0;
    let mut schema = ClusterSchema::default();
    let mut count = KEYS_FIRST;

    while let Some(page) = pages.try_next().await? {
        let mut keys: Vec<Bytes> = page.into_iter().map(|row| row.key).collect();
        keys.sort_unstable();
        keys.dedup();

        while !keys.is_empty() {
            let keys = &keys.split_off(keys.len().saturating_sub(count));
            let (wanted, found) = try_join(past.batch_get(keys), table.batch_get(keys)).await?;
            let sizes = wanted.iter().chain(&found).filter_map(|answer| Some(answer.body.as_ref()?.value.len()));
            count = (READ_BYTES / sizes.fold(1, usize::max)).clamp(1, KEYS_MAX);

            let mut rows = Vec::new();
            for ((key, wanted), found) in keys.iter().zip(wanted).zip(found) {
                let row = to_row(key.clone(), wanted.body);
                if row != to_row(key.clone(), found.body) {
                    rows.extend(if holds_timeouts { timeouts::keeping_held(row) } else { Some(row) });
                }
            }

            // Gets name their table, and another rollback may have given that name to another table.
            schema.refresh(&side.client).await?;
            if schema.named(table.name()).is_none_or(|named| named.id != side.table.id) {
                return Err(refused(format!("{} was renamed meanwhile: try again", table.name())));
            }

            written += rows.len() as u64;
            writer.write(rows).await?;
        }
    }
    Ok(written)
}

/// The write that gives a key this state.
pub fn to_row(key: Bytes, state: Option<Versioned>) -> Row {
    let expires_ms = state.as_ref().and_then(|state| state.expires_ms);
    Row { key, timestamp: Timestamp::ZERO, value: state.map(|state| state.value), expires_ms }
}
