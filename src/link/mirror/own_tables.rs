//! Carries the leases and the daily counts of the primary to its mirror, outside the cuts.
//!
//! Neither table can equal its source, so neither belongs to a cut. The token of a lease is the version of its row, and the
//! copy must spell it out. A mirror counts its own calls too, so its counters are only raised to those of the primary.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};
use trivet_base::types::{
    Action, LEASES_TABLE, LinkId, Operation, QUOTAS_TABLE, Reason, Result, Row, TableDescriptor, TableId, Timestamp,
    Write,
};
use trivet_client::bulk::is_history_gone;
use trivet_client::queue::portable_lease;
use trivet_client::{Client, Table};
use trivet_wire::admin::NewTable;

use super::compare::{Mismatch, compare};
use super::rows::TableSnapshot;
use super::schema::ClusterSchema;
use super::writer::MirrorWriter;

/// Maximum number of counters that are raised at once.
const COUNTERS_MAX: usize = 128;

/// Follows both tables for one role of the mirror.
pub struct OwnTables {
    local: Client,
    link: LinkId,
    /// The token of the runner's lease.
    token: u64,
    /// For each table name: the id of the source, the id of the copy, and the last copied version of the source.
    positions: BTreeMap<&'static str, ([TableId; 2], Timestamp)>,
}

impl OwnTables {
    /// Begins with a comparison of the tables.
    pub fn new(local: &Client, link: LinkId, token: u64) -> OwnTables {
        OwnTables { local: local.clone(), link, token, positions: BTreeMap::new() }
    }

    /// Carries all that the primary has acknowledged before the call. The future may be dropped at any point.
    pub async fn catch_up(&mut self, primary: &Client, theirs: &ClusterSchema, ours: &ClusterSchema) -> Result<()> {
        for name in [LEASES_TABLE, QUOTAS_TABLE] {
            let Some(source) = theirs.own_table(name) else { continue };
            let copy = match ours.own_table(name) {
                Some(copy) => copy.clone(),
                None if name == LEASES_TABLE => self.create_leases().await?,
                // Without a table of counts, the mirror has no rule that needs them.
                None => continue,
            };

            let ids = [source.id, copy.id];
            let after = self.positions.get(name).filter(|(known, _)| *known == ids).map(|&(_, at)| at);
            let source = TableSnapshot::new(primary, source, primary.beyond_cut().snapshot(&[name]).await?);
            match self.carry(&source, &copy, after).await {
                Err(error) if is_history_gone(&error) => self.carry(&source, &copy, None).await?,
                carried => carried?,
            }
            self.positions.insert(name, (ids, source.at));
        }
        Ok(())
    }

    async fn create_leases(&self) -> Result<TableDescriptor> {
        let admin = self.local.admin();
        match admin.create_table(NewTable::hash(LEASES_TABLE, 0)).await {
            Err(error) if error.reason == Reason::TableExists => Ok(admin.table(LEASES_TABLE).await?.table),
            created => Ok(created?.table),
        }
    }

    /// Applies the changes after a version, or else all differences.
    async fn carry(&self, source: &TableSnapshot, copy: &TableDescriptor, after: Option<Timestamp>) -> Result<()> {
        let mut pages = match after {
            Some(after) => source.changes(after),
            None => self.differences(source, copy).await?,
        };
        while let Some(rows) = pages.try_next().await? {
            if copy.name == QUOTAS_TABLE {
                raise_counters(&self.local.beyond_cut().table(QUOTAS_TABLE), rows, source.at).await?;
            } else if !rows.is_empty() {
                let mut writer = MirrorWriter::claim(&self.local, copy, self.link, self.token).await?;
                writer.write(rows.into_iter().map(portable_lease).collect()).await?;
            }
        }
        Ok(())
    }

    /// The writes that remove the differences, except for the counters that only the mirror has.
    async fn differences(
        &self,
        source: &TableSnapshot,
        copy: &TableDescriptor,
    ) -> Result<BoxStream<'static, Result<Vec<Row>>>> {
        let now = self.local.beyond_cut().snapshot(&[&copy.name]).await?;
        let keeps_extra_rows = copy.name == QUOTAS_TABLE;
        let repair = move |mismatch: Mismatch| if keeps_extra_rows { mismatch.wanted } else { Some(mismatch.repair()) };
        let pages = compare(source, &TableSnapshot::new(&self.local, copy, now));
        Ok(pages.map_ok(move |page| page.mismatches.into_iter().filter_map(repair).collect()).boxed())
    }
}

/// Raises the counters to these rows, which the primary had at `at`.
async fn raise_counters(table: &Table, rows: Vec<Row>, at: Timestamp) -> Result<()> {
    // A reset also counts if the user has called again since.
    let reset: BTreeSet<Bytes> = rows.iter().filter(|row| row.value.is_none()).map(|row| row.key.clone()).collect();
    let resets: Vec<_> = reset.into_iter().map(|key| reset_counter(table, key)).collect();
    stream::iter(resets).buffer_unordered(COUNTERS_MAX).try_collect::<()>().await?;

    let newest: BTreeMap<Bytes, Row> = rows.into_iter().map(|row| (row.key.clone(), row)).collect();
    let raises: Vec<_> = newest.into_values().map(|row| raise_counter(table, row, at)).collect();
    stream::iter(raises).buffer_unordered(COUNTERS_MAX).try_collect().await
}

async fn reset_counter(table: &Table, key: Bytes) -> Result<()> {
    table.delete(key).await.map(drop)
}

async fn raise_counter(table: &Table, row: Row, at: Timestamp) -> Result<()> {
    let Some(wanted) = row.value else { return Ok(()) };

    let found = table.get(row.key.clone()).await?.body;
    let delta = count(&wanted).saturating_sub(found.map_or(0, |found| count(&found.value)));
    let ttl_ms = row.expires_ms.map(|ms| ms.saturating_sub(at.millis()));
    if delta <= 0 || ttl_ms == Some(0) {
        return Ok(());
    }

    let operation = Operation { key: row.key, action: Action::Add { delta, min: None, max: None, ttl_ms } };
    table.batch(Write { operations: vec![operation], ..Write::default() }).await.map(drop)
}

fn count(value: &[u8]) -> i64 {
    std::str::from_utf8(value).ok().and_then(|text| text.parse().ok()).unwrap_or(0)
}
