//! Reads rows of the sources so that they can be compared with the table while the logs flow.
//!
//! 1. Take a snapshot of Trivet's table, and note how much of each log it can contain.
//! 2. Wait until readers of the source see all that, and read.
//! 3. Ask the source for the end of its log. The sweep compares when the log is applied up to there.
//!
//! If a key then has no version after the snapshot, its row has not changed between steps 1 and 3. So the row that was
//! read is the one that the table must have.

use std::collections::HashMap;

use bytes::Bytes;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::Timestamp;
use trivet_client::bulk::PageReader;

use super::compare::{Finding, Probe};
use super::feeder::Feeder;
use super::position::{Step, TableSet};
use super::recent::{Changed, Recent};
use crate::context::Failure;
use crate::source::{CHUNK_BYTES_MAX, CHUNK_ROWS_MAX, Cursor, SourceKey, SourceRow};

/// The rows that are read after one snapshot.
pub struct Round<'a, 'link> {
    feeder: &'a Feeder<'link>,
    /// For each server that the round has not read yet, the part of its log that the snapshot can contain.
    unread: Vec<Option<Cursor>>,
    /// The snapshot.
    pub seen: Timestamp,
    /// The writer's count of changed rows, at the snapshot.
    changes: u64,
    /// What the round has read.
    pub findings: Vec<Finding>,
}

impl<'a, 'link> Round<'a, 'link> {
    /// Takes the snapshot.
    pub async fn begin(feeder: &'a Feeder<'link>) -> Result<Round<'a, 'link>, Failure> {
        let seen = feeder.client.snapshot(&[feeder.context.link.table()]).await?;
        let writer = feeder.writer.lock().await;
        let unread = writer.position.cursors.iter().zip(&writer.ahead).map(|(all, some)| Some(all.union(some)));
        Ok(Round { feeder, unread: unread.collect(), seen, changes: writer.recent.count(), findings: vec![] })
    }

    /// Takes a step of a sweep over these tables, and returns the next one.
    pub async fn read(&mut self, tables: &TableSet, step: Step) -> Result<Step, Failure> {
        match step {
            Step::Rows(table, after) => self.read_rows(tables, table, after).await,
            Step::Keys(cursor) => self.read_keys(tables, cursor).await,
            Step::End => Ok(Step::End),
        }
    }

    /// Waits until the table has all changes that the reads can have seen.
    pub async fn settle(&self) -> Result<(), Failure> {
        let ends = self.feeder.servers.ends(|server| self.unread[server].is_none()).await?;
        self.feeder.until_applied(&ends).await;
        Ok(())
    }

    /// Forgets the bad rows that the logs have changed since the snapshot, because the logs decide on their dead letters.
    /// Returns all rows that have changed.
    pub fn forget_changed_bad_rows(&mut self, recent: &Recent) -> Changed {
        let changed = recent.since(self.changes);
        self.findings.retain(|it| it.value.is_ok() || !changed.contains(it.table, it.key.as_bytes()));
        changed
    }

    /// Prepares a read of a table. Returns its server, and the index of its name.
    async fn open(&mut self, table: usize) -> Result<(usize, usize), Failure> {
        let servers = &self.feeder.servers;
        let server = table / servers.names;
        if let Some(applied) = self.unread[server].take().filter(|_| !planted::is(Bug::SweepBeforeVisible)) {
            servers.wait_until_visible(server, &applied).await?;
        }
        Ok((server, table % servers.names))
    }

    /// Reads one chunk, or several small tables.
    async fn read_rows(&mut self, tables: &TableSet, first: usize, after: Option<String>) -> Result<Step, Failure> {
        let (servers, schemas) = (&self.feeder.servers, self.feeder.schemas.lock().await.clone());
        let (mut rows, mut bytes, mut next) = (Vec::new(), 0, Step::Keys(Vec::new()));
        for table in tables.iter().filter(|table| *table >= first && schemas[*table].is_some()).collect::<Vec<_>>() {
            if rows.len() >= CHUNK_ROWS_MAX || bytes >= CHUNK_BYTES_MAX {
                next = Step::Rows(table, None);
                break;
            }
            let ((server, name), after) = (self.open(table).await?, after.as_deref().filter(|_| table == first));
            let chunk = servers.named(server, servers.tables(server).read(name, after)).await?;
            bytes += chunk.rows.iter().map(SourceRow::bytes).sum::<usize>();
            rows.extend(chunk.rows.into_iter().map(|row| (table, row)));
            if chunk.next.is_some() {
                next = Step::Rows(table, chunk.next);
                break;
            }
        }
        let writer = self.feeder.writer.lock().await;
        self.findings.extend(rows.into_iter().map(|(table, row)| writer.finding(table, row)));
        Ok(if matches!(next, Step::Keys(_)) && writer.position.plan.was_empty { Step::End } else { next })
    }

    /// Finds the rows of one page of Trivet's table that their source tables lack.
    async fn read_keys(&mut self, tables: &TableSet, cursor: Vec<u8>) -> Result<Step, Failure> {
        let cursor = Some(Bytes::from(cursor)).filter(|cursor| !cursor.is_empty());
        let reader = PageReader::new(self.feeder.client.table(self.feeder.context.link.table()));
        let (rows, next) = reader.rows_max(CHUNK_ROWS_MAX).page(cursor).await?;

        let (writer, mut probes) = (self.feeder.writer.lock().await, Vec::new());
        for row in rows {
            let holders = writer.origins.holders(row.value.as_ref());
            let probe = |table| Probe { table, key: row.key.clone(), document: row.value.clone().unwrap_or_default() };
            probes.extend(holders.is_empty().then(|| probe(None)));
            probes.extend(holders.into_iter().filter(|table| tables.contains(*table)).map(Some).map(probe));
        }
        drop(writer);
        self.look_up(probes).await?;
        self.findings.retain(|finding| finding.value == Ok(None));
        Ok(next.map_or(Step::End, |cursor| Step::Keys(cursor.to_vec())))
    }

    /// Finds what the source tables have under these keys.
    pub async fn look_up(&mut self, mut probes: Vec<Probe>) -> Result<(), Failure> {
        let (servers, schemas) = (&self.feeder.servers, self.feeder.schemas.lock().await.clone());
        let mut rows = HashMap::new();
        probes.sort_by_key(|probe| probe.table);
        for group in probes.chunk_by(|one, other| one.table == other.table).collect::<Vec<_>>() {
            let Some((table, Some(schema))) = group[0].table.map(|table| (table, &schemas[table])) else { continue };
            self.open(table).await?;
            let documents = group.iter().map(|probe| &probe.document).collect();
            rows.insert(Some(table), servers.look_up(table, schema, documents).await?);
        }
        let writer = self.feeder.writer.lock().await;
        for Probe { table, key, .. } in probes {
            // The absence from any table removes a row that belongs to none.
            let (row, table) = (rows.get(&table).and_then(|rows| rows.get(&key)).cloned(), table.unwrap_or_default());
            let absent = Finding { table, key: SourceKey::Valid(key), value: Ok(None) };
            self.findings.push(row.map_or(absent, |row| writer.finding(table, row)));
        }
        Ok(())
    }
}
