//! Resolves doubts: reads the doubted rows from the sources, and corrects the table.
//!
//! An inquiry never overlaps with a round of a sweep. That round could write a row that it has read before the cascade.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use trivet_base::runtime::sleep;
use trivet_base::types::{ScanBounds, Template};
use trivet_client::bulk::PageReader;

use super::budget::{DocumentBudget, slice_rows};
use super::compare::{KeyProbe, RowFinding};
use super::doubts::{DoubtList, DoubtedRow};
use super::feeder::{Feeder, StartedLink};
use super::position::{SweepStep, SweepTally, TableSet};
use super::references::References;
use super::rounds::SweepRound;
use super::sweep::take_turn;
use super::writer::FeedWriter;
use crate::context::Failure;
use crate::source::{CHUNK_BYTES_MAX, CHUNK_ROWS_MAX, ParentKey};

/// How often a waiting inquiry checks the cursor, or the table of the parents.
const POLL_EVERY: Duration = Duration::from_millis(5);
/// Maximum number of prefixes that are read at once, and of the rows in each of their pages.
const SCANS_MAX: usize = 16;
const PREFIX_ROWS_MAX: usize = CHUNK_ROWS_MAX / SCANS_MAX;

/// Resolves the doubts so far. Returns false if a table has become stale, so that its copy comes first.
pub async fn inquire(link: &StartedLink<'_>, feeder: &Feeder<'_>) -> Result<bool, Failure> {
    // A round waits until the source shows the transactions of the cursor. Without that, it would still find the children.
    let begun = loop {
        let mut writer = feeder.writer.lock().await;
        if writer.doubts.ahead_of_cursor.is_empty() {
            break writer.doubts.begin();
        }
        drop(writer);
        sleep(POLL_EVERY).await;
    };

    for key in begun.ancestors.keys() {
        let parents = take_removed_parents(link, key).await;
        feeder.writer.lock().await.doubts.name_parents(key, parents);
    }
    let doubts = feeder.writer.lock().await.doubts.begin();
    let mut inquiry = Inquiry { feeder, doubts: &doubts, budget: &link.inquiry_budget, tally: SweepTally::default() };

    let rows = doubts.rows.iter().filter(|((table, _), _)| !doubts.tables.contains(*table));
    let probe = |((table, key), row): (&(usize, Bytes), &DoubtedRow)| KeyProbe {
        table: Some(*table),
        key: key.clone(),
        document: row.primary_key.clone(),
    };
    if !inquiry.look_up(rows.map(probe).collect()).await? {
        return Ok(false);
    }

    let has_parents = |(table, parents): &(&usize, &References)| {
        !doubts.tables.contains(**table) && parents.by_key().next().is_some()
    };
    let parents: Vec<_> = doubts.references.iter().filter(has_parents).collect();
    if !parents.is_empty() && !inquiry.find_children(&parents).await? {
        return Ok(false);
    }
    if !doubts.tables.is_empty() && !inquiry.compare_tables(link, &doubts.tables).await? {
        return Ok(false);
    }

    let writer = &mut *feeder.writer.lock().await;
    writer.doubts.end();
    writer.position.plan.doubted = writer.doubts.tables();
    Ok(true)
}

/// Waits for the parent rows that cascades have deleted so far. `None` if any row may be gone.
async fn take_removed_parents(link: &StartedLink<'_>, key: &ParentKey) -> Option<References> {
    let parent = &link.feeders[link.servers.scopes[0].part_of(key.parent)];
    let mut awaited = None;
    loop {
        // Between two batches, both tables have the same events.
        let no_events = link.cutter.suspend().await;
        let mut writer = parent.writer.lock().await;
        let doubts = *awaited.get_or_insert(writer.doubts.raised());
        if !writer.position.plan.is_complete() || writer.delay.is_some() {
            return None;
        }

        if writer.doubts.have_resolved(doubts) {
            return writer.removed_parents.take(key);
        }
        drop((writer, no_events));
        sleep(POLL_EVERY).await;
    }
}

/// A running inquiry. Each step returns false if a table has become stale.
struct Inquiry<'a, 'link> {
    feeder: &'a Feeder<'link>,
    doubts: &'a DoubtList,
    budget: &'a DocumentBudget,
    tally: SweepTally,
}

impl<'a, 'link> Inquiry<'a, 'link> {
    async fn write(&mut self, round: SweepRound<'a, 'link>) -> Result<bool, Failure> {
        Ok(round.write(&TableSet::default(), &mut self.tally).await?.is_some())
    }

    async fn look_up(&mut self, mut probes: Vec<KeyProbe>) -> Result<bool, Failure> {
        while !probes.is_empty() {
            let largest = self.feeder.writer.lock().await.position.plan.largest;
            let slice = probes.split_off(probes.len().saturating_sub(slice_rows(largest)));
            let _memory = self.budget.reserve(slice.len(), largest).await;

            let mut round = SweepRound::begin(self.feeder).await?;
            round.look_up(slice.clone()).await?;
            if self.has_expected(&round, &slice).await {
                round.only_confirm_cascades();
            }
            if !self.write(round).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Whether a round has found only what the applied cascades imply: their children are gone, and the other rows are
    /// unchanged. A row that the log has changed since may be the child of a new parent with the same id.
    async fn has_expected(&self, round: &SweepRound<'a, 'link>, probes: &[KeyProbe]) -> bool {
        let Some(changes_before) = self.doubts.changes_before else { return false };
        let writer = self.feeder.writer.lock().await;
        let changed = writer.recent.since(changes_before);
        let stored: HashMap<&[u8], &Bytes> = probes.iter().map(|probe| (&probe.key[..], &probe.document)).collect();

        let is_expected = |RowFinding { table, key, value }: &RowFinding| {
            let Some(&document) = stored.get(key.as_bytes()) else { return false };
            let is_child = self.doubts.references.get(table).is_some_and(|parents| parents.imply_deletion(document));
            let is_deleted = is_child && !changed.contains(*table, key.as_bytes());
            let expected = (!is_deleted).then(|| document.clone());
            writer.origins.holders(Some(document)) == [*table] && *value == Ok(expected)
        };
        changed.is_complete && round.unknown.is_empty() && round.findings.iter().all(is_expected)
    }

    /// Looks up the rows that may refer to these parents. It scans the table only if neither the keys nor the index show
    /// these rows.
    async fn find_children(&mut self, parents: &[(&usize, &References)]) -> Result<bool, Failure> {
        let reader = PageReader::new(self.feeder.client.table(self.feeder.context.link.table()));
        if let Some(prefixes) = self.prefixes(parents).await {
            let within = |prefix| reader.clone().within(ScanBounds::Prefix(prefix)).rows_max(PREFIX_ROWS_MAX);
            return self.scan_for_children(prefixes.into_iter().map(within).collect(), parents).await;
        }

        // The index of children exists only if a single source table feeds this table, so only one entry can use it.
        let (_, references) = parents[0];
        let indexed = self.feeder.writer.lock().await.child_index.children(references);
        if let Some(keys) = indexed.filter(|_| parents.len() == 1) {
            return self.read_children(Vec::from_iter(keys), parents).await;
        }

        tracing::debug!(
            table = self.feeder.context.link.table(),
            "the link scans a table for the children of deleted rows"
        );
        self.feeder.writer.lock().await.child_index.begin_scan(references);
        let is_complete = self.scan_for_children(vec![reader.rows_max(CHUNK_ROWS_MAX)], parents).await?;
        if is_complete {
            self.feeder.writer.lock().await.child_index.end_scan();
        }
        Ok(is_complete)
    }

    async fn read_children(
        &mut self,
        mut keys: Vec<Bytes>,
        parents: &[(&usize, &References)],
    ) -> Result<bool, Failure> {
        while !keys.is_empty() {
            let writer = self.feeder.writer.lock().await;
            let slice = keys.split_off(keys.len().saturating_sub(writer.slice_rows()));
            let stored = writer.read(slice.clone()).await?;
            let rows = slice.into_iter().filter_map(|key| stored.get(&key).map(|it| (key, it.value.clone())));
            let probes = candidates(&writer, rows, parents);
            drop(writer);

            if !self.look_up(probes).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    async fn scan_for_children(
        &mut self,
        readers: Vec<PageReader>,
        parents: &[(&usize, &References)],
    ) -> Result<bool, Failure> {
        let mut scans: Vec<(PageReader, Option<Bytes>)> = readers.into_iter().map(|reader| (reader, None)).collect();
        let mut probes = Vec::new();
        let mut probe_bytes = 0;
        while !scans.is_empty() {
            let read = |(reader, cursor): (PageReader, Option<Bytes>)| async move {
                reader.page(cursor).await.map(|(rows, next)| (reader, rows, next))
            };
            let reads: Vec<_> = scans.split_off(scans.len().saturating_sub(SCANS_MAX)).into_iter().map(read).collect();
            let pages: Vec<_> = stream::iter(reads).buffered(SCANS_MAX).try_collect().await?;
            for (reader, rows, next) in pages {
                let rows = Vec::from_iter(rows.into_iter().map(|row| (row.key, row.value.unwrap_or_default())));
                let mut writer = self.feeder.writer.lock().await;
                rows.iter().for_each(|(key, document)| writer.child_index.add(key, document));
                let found = candidates(&writer, rows.into_iter(), parents);
                drop(writer);

                probe_bytes += found.iter().map(|probe| probe.document.len()).sum::<usize>();
                probes.extend(found);
                scans.extend(next.map(|cursor| (reader, Some(cursor))));
            }

            if scans.is_empty() || probes.len() >= CHUNK_ROWS_MAX || probe_bytes >= CHUNK_BYTES_MAX {
                probe_bytes = 0;
                if !self.look_up(std::mem::take(&mut probes)).await? {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    async fn prefixes(&self, parents: &[(&usize, &References)]) -> Option<BTreeSet<Bytes>> {
        let template = Template::parse(self.feeder.context.link.to.key.as_deref()?).ok()?;
        let writer = self.feeder.writer.lock().await;

        let mut all = BTreeSet::new();
        for (table, references) in parents {
            all.extend(references.prefixes(&template, writer.origins.name(**table)?, &writer.ranges.layout)?);
        }
        Some(all)
    }

    async fn compare_tables(&mut self, link: &StartedLink<'_>, tables: &TableSet) -> Result<bool, Failure> {
        let mut step = SweepStep::Rows(0, None);
        self.tally = SweepTally::default();
        while step != SweepStep::End {
            self.feeder.writer.lock().await.inquiry = Some(self.tally);
            let _turn = take_turn(link).await;
            let mut round = SweepRound::begin(self.feeder).await?;
            step = round.read(tables, step).await?;
            if !self.write(round).await? {
                break;
            }
        }

        let mut writer = self.feeder.writer.lock().await;
        writer.inquiry = None;
        Ok(writer.position.plan.is_complete())
    }
}

/// The rows that may be children. A document says nothing about the rows that it hides.
fn candidates(
    writer: &FeedWriter<'_>,
    rows: impl Iterator<Item = (Bytes, Bytes)>,
    parents: &[(&usize, &References)],
) -> Vec<KeyProbe> {
    let mut probes = Vec::new();
    for (key, document) in rows {
        for (place, table) in writer.origins.holders(Some(&document)).into_iter().enumerate() {
            let references = parents.iter().find(|(doubted, _)| **doubted == table);
            if references.is_some_and(|(_, references)| place > 0 || references.may_match(&document)) {
                // A slice would keep its whole page in memory.
                let key = Bytes::copy_from_slice(&key);
                probes.push(KeyProbe { table: Some(table), key, document: Bytes::copy_from_slice(&document) });
            }
        }
    }
    probes
}
