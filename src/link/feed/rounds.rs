//! Reads rows of the sources so that they can be compared with the table while the logs flow.
//!
//! 1. Take a snapshot of Trivet's table, and note how much of each log it can contain.
//! 2. Wait until readers of the source see all that, and read.
//! 3. Ask the source for the end of its log. The sweep compares when the log is applied up to there.
//!
//! If a key then has no version after the snapshot, its row has not changed between steps 1 and 3. So the row that was
//! read is the one that the table must have.
//!
//! A deletion that an applied cascade implies needs no step 3.

use std::collections::{HashMap, HashSet};

use bytes::Bytes;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::Timestamp;
use trivet_client::bulk::PageReader;

use super::compare::{KeyProbe, RowFinding};
use super::deletions::{DELETIONS_MIN, test_look_ups};
use super::feeder::Feeder;
use super::position::{SweepStep, SweepTally, TableSet};
use super::recent::{ChangedRows, RecentChanges};
use crate::context::Failure;
use crate::source::{CHUNK_BYTES_MAX, CHUNK_ROWS_MAX, Cursor, SourceKey, SourceRow};

/// How often a sweep reads a key again that other tables keep inserting and deleting.
const REREADS_MAX: usize = 16;
/// The reason in the dead letter of a key that the source cannot look up.
const UNKNOWN_KEY: &str = "the database cannot look up this key, so its row may have been deleted";

/// The rows that are read after one snapshot.
pub struct SweepRound<'a, 'link> {
    feeder: &'a Feeder<'link>,
    /// For each server that the round has not read yet, the part of its log that the snapshot can contain.
    unread: Vec<Option<Cursor>>,
    /// The timestamp of the snapshot of Trivet's table.
    pub seen: Timestamp,
    /// The writer's count of changed rows, at the snapshot.
    changes: u64,
    /// What the round has read.
    pub findings: Vec<RowFinding>,
    /// The keys that their tables cannot look up.
    pub unknown: Vec<(usize, SourceKey)>,
    /// Whether [`SweepRound::write`] waits for the logs.
    needs_logs: bool,
    /// The number of Trivet's keys that it has looked up.
    checked: u64,
}

impl<'a, 'link> SweepRound<'a, 'link> {
    /// Takes the snapshot.
    pub async fn begin(feeder: &'a Feeder<'link>) -> Result<SweepRound<'a, 'link>, Failure> {
        let seen = feeder.client.snapshot(&[feeder.context.link.table()]).await?;
        let writer = feeder.writer.lock().await;
        let unread = writer.position.cursors.iter().zip(&writer.ahead).map(|(all, some)| Some(all.union(some)));

        Ok(SweepRound {
            feeder,
            unread: unread.collect(),
            seen,
            changes: writer.recent.count(),
            findings: vec![],
            unknown: vec![],
            needs_logs: true,
            checked: 0,
        })
    }

    /// Takes a step of a sweep over these tables, and returns the next one.
    pub async fn read(&mut self, tables: &TableSet, step: SweepStep) -> Result<SweepStep, Failure> {
        match step {
            SweepStep::Rows(table, after) => self.read_rows(tables, table, after).await,
            SweepStep::Keys(cursor) => self.read_keys(tables, cursor).await,
            SweepStep::End => Ok(SweepStep::End),
        }
    }

    /// Writes the differences, and returns their number. Returns `None` if the set of stale tables differs from
    /// `stale`, because the round may then have rows that a truncation has removed.
    pub async fn write(mut self, stale: &TableSet, tally: &mut SweepTally) -> Result<Option<u64>, Failure> {
        let feeder = self.feeder;
        tally.read += self.findings.iter().filter(|finding| finding.value != Ok(None)).count() as u64;
        tally.checked += self.checked;

        let mut corrected = 0;
        for rereads in 0.. {
            if self.needs_logs {
                feeder.catch_up(|server| self.unread[server].is_none()).await?;
            }
            let mut writer = feeder.writer.lock().await;
            if writer.position.plan.stale != *stale {
                return Ok(None);
            }

            writer.delay = None;
            let changed = self.forget_changed_bad_rows(&writer.recent);
            writer.check_bad_rows(&self.findings, tally).await?;
            for (table, key) in self.unknown.iter().filter(|(table, key)| !changed.contains(*table, key.as_bytes())) {
                writer.add_letter(*table, key, UNKNOWN_KEY)?;
            }

            let (written, mut probes) = writer.repair(self.findings, self.seen).await?;
            writer.position.plan.counts.rows += written;
            corrected += written;
            drop(writer);

            // The log of a row's own table has brought its present state.
            probes.retain(|probe| probe.table.is_none_or(|table| !changed.contains(table, &probe.key)));
            if probes.is_empty() || rereads == REREADS_MAX {
                break;
            }
            self = SweepRound::begin(feeder).await?;
            self.look_up(probes).await?;
        }
        Ok(Some(corrected))
    }

    /// Makes the round write only its deletions, without waiting for the logs. Applied cascades must imply them all.
    pub fn only_confirm_cascades(&mut self) {
        self.findings.retain(|finding| finding.value == Ok(None));
        self.needs_logs = false;
    }

    /// Forgets the bad rows that the logs have changed since the snapshot, because the logs decide on their dead letters.
    /// Returns all rows that have changed.
    pub fn forget_changed_bad_rows(&mut self, recent: &RecentChanges) -> ChangedRows {
        let changed = recent.since(self.changes);
        self.findings.retain(|it| it.value.is_ok() || !changed.contains(it.table, it.key.as_bytes()));
        changed
    }

    /// Before the first read of a server, waits until its readers see all that the snapshot can contain.
    async fn open(&mut self, table: usize) -> Result<(), Failure> {
        let server = self.feeder.sources.server_of(table);
        if let Some(applied) = self.unread[server].take().filter(|_| !planted::is(Bug::SweepBeforeVisible)) {
            self.feeder.sources.wait_until_visible(server, &applied).await?;
        }
        Ok(())
    }

    /// Reads one chunk, or several small tables.
    async fn read_rows(
        &mut self,
        tables: &TableSet,
        first: usize,
        after: Option<String>,
    ) -> Result<SweepStep, Failure> {
        let schemas = self.feeder.writer.lock().await.schemas.clone();
        let mut rows = Vec::new();
        let mut bytes = 0;
        let mut next = SweepStep::Keys(Vec::new());
        for table in tables.iter().filter(|table| *table >= first && schemas[*table].is_some()).collect::<Vec<_>>() {
            if rows.len() >= CHUNK_ROWS_MAX || bytes >= CHUNK_BYTES_MAX {
                next = SweepStep::Rows(table, None);
                break;
            }

            self.open(table).await?;
            let chunk = self.feeder.sources.read(table, after.as_deref().filter(|_| table == first)).await?;
            bytes += chunk.rows.iter().map(SourceRow::bytes).sum::<usize>();
            rows.extend(chunk.rows.into_iter().map(|row| (table, row)));
            if chunk.next.is_some() {
                next = SweepStep::Rows(table, chunk.next);
                break;
            }
        }

        let writer = self.feeder.writer.lock().await;
        self.findings.extend(rows.into_iter().map(|(table, row)| writer.finding(table, row)));

        // A table that was empty has no extra rows, so its keys need no look-up.
        Ok(if matches!(next, SweepStep::Keys(_)) && writer.position.plan.was_empty { SweepStep::End } else { next })
    }

    /// Finds the rows of one page of Trivet's table that their source tables lack.
    async fn read_keys(&mut self, tables: &TableSet, cursor: Vec<u8>) -> Result<SweepStep, Failure> {
        let cursor = Some(Bytes::from(cursor)).filter(|cursor| !cursor.is_empty());
        let reader = PageReader::new(self.feeder.client.table(self.feeder.context.link.table()));
        let (rows, next) = reader.rows_max(CHUNK_ROWS_MAX).page(cursor).await?;

        self.checked += rows.len() as u64;
        let writer = self.feeder.writer.lock().await;
        let mut probes = Vec::new();
        for row in rows {
            let holders = writer.origins.holders(row.value.as_ref());
            let probe =
                |table| KeyProbe { table, key: row.key.clone(), document: row.value.clone().unwrap_or_default() };
            probes.extend(holders.is_empty().then(|| probe(None)));
            probes.extend(holders.into_iter().filter(|table| tables.contains(*table)).map(Some).map(probe));
        }
        drop(writer);

        self.look_up(probes).await?;
        let probed = self.findings.len();
        self.findings.retain(|finding| finding.value == Ok(None));

        // If most keys seem to be deleted, first test that look-ups work at all.
        if self.findings.len() as u64 >= DELETIONS_MIN && 2 * self.findings.len() > probed {
            let table = self.findings[self.findings.len() / 2].table;
            let schemas = self.feeder.writer.lock().await.schemas.clone();
            if let Some(schema) = &schemas[table] {
                test_look_ups(&self.feeder.sources, table, schema).await?;
            }
        }
        Ok(next.map_or(SweepStep::End, |cursor| SweepStep::Keys(cursor.to_vec())))
    }

    /// Finds what the source tables have under these keys.
    pub async fn look_up(&mut self, mut probes: Vec<KeyProbe>) -> Result<(), Failure> {
        let schemas = self.feeder.writer.lock().await.schemas.clone();
        let mut rows = HashMap::new();
        let mut unknown = HashSet::new();
        probes.sort_by_key(|probe| probe.table);
        for group in probes.chunk_by(|one, other| one.table == other.table).collect::<Vec<_>>() {
            let Some((table, Some(schema))) = group[0].table.map(|table| (table, &schemas[table])) else { continue };
            self.open(table).await?;
            let documents = group.iter().map(|probe| &probe.document).collect();
            let found = self.feeder.sources.look_up(table, schema, documents).await?;
            unknown.extend(found.unknown.into_iter().map(|index| (table, group[index].key.clone())));
            rows.insert(Some(table), found.rows);
        }

        let writer = self.feeder.writer.lock().await;
        for KeyProbe { table, key, .. } in probes {
            let row = rows.get(&table).and_then(|rows| rows.get(&key)).cloned();
            // The absence from any table removes a row that belongs to none.
            let table = table.unwrap_or_default();
            match row {
                Some(row) => self.findings.push(writer.finding(table, row)),
                None if unknown.contains(&(table, key.clone())) => self.unknown.push((table, SourceKey::Valid(key))),
                None => self.findings.push(RowFinding { table, key: SourceKey::Valid(key), value: Ok(None) }),
            }
        }
        Ok(())
    }
}
